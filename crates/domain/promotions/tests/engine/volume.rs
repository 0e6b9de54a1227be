//! Compares volume discounts that compete with other offers against a brute-force search.

use itertools::{Itertools, iproduct};
use promotions::workload::SplitMix;

use crate::common::{basket, book, price_and_check};

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_step_counts_only_its_own_units_and_the_result_is_optimal() {
    let mut rng = SplitMix(3);
    // The second discount's items overlap with the first discount's in four ways: partly, exactly, as a
    // subset and as a superset.
    let seconds = ["['b', 'c']", "['a', 'b']", "['b']", "['a', 'b', 'c']"];
    for second in seconds.into_iter().cycle().take(200) {
        let mut steps = |items| {
            let from = 2 + rng.next_below(2);
            let rate = 10 + rng.next_below(20);
            format!(
                "steps = [{{ units = {from}, percent_off = {rate} }}, {{ units = 4, percent_off = 30 }}]\nitems = {items}"
            )
        };
        let all = [
            steps("['a', 'b']"),
            steps(second),
            format!("percent_off = {}\nitems = ['a']", 1 + rng.next_below(40)),
            format!(
                "set = {{ price = {}, parts = [{{ items = ['a', 'b'] }}, {{ items = ['c'] }}] }}",
                3 + rng.next_below(8)
            ),
        ];
        let all = [0, 1, 2, 3].map(|id| format!("p{id}: {}", all[id]));
        let units: Vec<String> = (0..7)
            .map(|_| {
                format!(
                    "{} 1 {}00",
                    ["a", "b", "c"][rng.next_below(3)],
                    3 + rng.next_below(6)
                )
            })
            .collect();
        let some = |mask: usize| {
            let picked = (0..7).filter(|unit| mask >> unit & 1 == 1);
            basket(&picked.map(|unit| &units[unit]).join(", "))
        };
        let [first, second, rest] = [&all[..1], &all[1..2], &all[2..]].map(|promotions| {
            let book = book(promotions);
            (0..128)
                .map(|mask| price_and_check(&book, &some(mask)).total().minor())
                .collect_vec()
        });
        let splits = iproduct!(0..128_usize, 0..128_usize).filter(|(a, b)| a & b == 0);
        let best = splits
            .map(|(a, b)| first[a] + second[b] + rest[127 - a - b])
            .max();
        let pricing = price_and_check(&book(&all), &some(127));
        assert_eq!(
            (Some(pricing.total().minor()), pricing.proven),
            (best, true),
            "{all:?} {units:?}"
        );
    }
}
