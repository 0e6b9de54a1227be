//! Compares the solver with a brute-force search on small random baskets, for every kind of set.
//!
//! The reference implementation tries every way to assign units to offers and to divide them into sets. It
//! shares no code with the engine except percentage rounding.

use itertools::Itertools;
use money::{Rate, Rounding};
use proptest::prelude::*;

use crate::common::{basket, book, dollars, list, price_and_check, usd};

/// A promotion over some of the items i0 … i4.
#[derive(Clone, Debug)]
pub enum Deal {
    /// An amount off each unit.
    Less(i64, Vec<u8>),
    Percent(u32, Vec<u8>),
    Limited(u32, u32, Vec<u8>),
    NFor(usize, i64, Vec<u8>),
    Cheapest(usize, usize, u32, Vec<u8>),
    /// The cheapest units each get a fixed price.
    CheapestFor(usize, usize, i64, Vec<u8>),
    /// The cheapest unit gets a fixed amount off.
    CheapestLess(usize, i64, Vec<u8>),
    MostExpensive(usize, u32, Vec<u8>),
    /// A fixed price for one unit from each part.
    Bundle(i64, Vec<Vec<u8>>),
    /// Buying enough units from the first list earns a percentage off one unit from the second.
    BuyGet(usize, Vec<u8>, u32, Vec<u8>),
    /// Percentages off for two and for three distinct items.
    Different(u32, u32, Vec<u8>),
    /// A number of distinct items for a fixed price.
    DifferentFor(usize, i64, Vec<u8>),
    AmountOff(usize, i64, Vec<u8>),
}

fn items() -> impl Strategy<Value = Vec<u8>> {
    prop::sample::subsequence(vec![0, 1, 2, 3, 4], 1..=4)
}

fn deal() -> impl Strategy<Value = Deal> {
    prop_oneof![
        (1..=60_u32, items()).prop_map(|(p, i)| Deal::Percent(p, i)),
        (1..=80_u32, 1..=2_u32, items()).prop_map(|(p, n, i)| Deal::Limited(p, n, i)),
        (2..=3_usize, 50..300_i64, items()).prop_map(|(n, p, i)| Deal::NFor(n, p, i)),
        (2..=3_usize, 1..=2_usize, 30..=100_u32, items())
            .prop_map(|(of, free, p, i)| Deal::Cheapest(of, free.min(of - 1), p, i)),
        (2..=3_usize, 1..=2_usize, 1..150_i64, items())
            .prop_map(|(of, free, p, i)| Deal::CheapestFor(of, free.min(of - 1), p, i)),
        (2..=3_usize, 1..150_i64, items()).prop_map(|(of, p, i)| Deal::CheapestLess(of, p, i)),
        (2..=3_usize, 10..=60_u32, items()).prop_map(|(of, p, i)| Deal::MostExpensive(of, p, i)),
        (50..350_i64, prop::collection::vec(items(), 2..=3)).prop_map(|(p, i)| Deal::Bundle(p, i)),
        (1..=2_usize, items(), 20..=100_u32, items())
            .prop_map(|(n, a, p, b)| Deal::BuyGet(n, a, p, b)),
        (5..=20_u32, 21..=50_u32, items()).prop_map(|(a, b, i)| Deal::Different(a, b, i)),
        (2..=3_usize, 50..300_i64, items()).prop_map(|(n, p, i)| Deal::DifferentFor(n, p, i)),
        (2..=3_usize, 1..=40_i64, items()).prop_map(|(n, off, i)| Deal::AmountOff(n, off, i)),
    ]
}

impl Deal {
    fn text(&self) -> String {
        match self {
            Deal::Less(off, i) => format!("amount_off = {}; {}", dollars(*off), list(i)),
            Deal::Percent(p, i) => format!("percent_off = {p}; {}", list(i)),
            Deal::Limited(p, n, i) => {
                format!("percent_off = {p}; limit = {{ basket = {n} }}; {}", list(i))
            }
            Deal::NFor(n, p, i) => format!(
                "n_for = {{ units = {n}, price = {} }}; {}",
                dollars(*p),
                list(i)
            ),
            Deal::Cheapest(of, free, p, i) => format!(
                "cheapest = {{ of = {of}, units = {free}, percent_off = {p} }}; {}",
                list(i)
            ),
            Deal::CheapestFor(of, free, price, i) => format!(
                "cheapest = {{ of = {of}, units = {free}, price = {} }}; {}",
                dollars(*price),
                list(i)
            ),
            Deal::CheapestLess(of, off, i) => format!(
                "cheapest = {{ of = {of}, amount_off = {} }}; {}",
                dollars(*off),
                list(i)
            ),
            Deal::MostExpensive(of, p, i) => {
                format!(
                    "most_expensive = {{ of = {of}, percent_off = {p} }}; {}",
                    list(i)
                )
            }
            Deal::Bundle(p, parts) => {
                let parts = parts
                    .iter()
                    .map(|part| format!("{{ {} }}", list(part)))
                    .join(", ");
                format!("set = {{ price = {}, parts = [{parts}] }}", dollars(*p))
            }
            Deal::BuyGet(n, a, p, b) => format!(
                "set = {{ parts = [{{ units = {n}, {} }}, {{ percent_off = {p}, {} }}] }}",
                list(a),
                list(b)
            ),
            Deal::Different(a, b, i) => format!(
                "different = [{{ titles = 2, percent_off = {a} }}, {{ titles = 3, percent_off = {b} }}]; {}",
                list(i)
            ),
            Deal::DifferentFor(n, price, i) => format!(
                "different = [{{ titles = {n}, price = {} }}]; {}",
                dollars(*price),
                list(i)
            ),
            Deal::AmountOff(n, off, i) => format!(
                "set = {{ amount_off = {}, parts = [{{ units = {n}, {} }}] }}",
                dollars(*off),
                list(i)
            ),
        }
    }

    /// Returns the possible sizes of this deal's sets.
    fn sizes(&self) -> Vec<usize> {
        match self {
            Deal::Less(..) | Deal::Percent(..) | Deal::Limited(..) => vec![1],
            Deal::NFor(n, ..) | Deal::AmountOff(n, ..) | Deal::DifferentFor(n, ..) => vec![*n],
            Deal::Cheapest(of, ..)
            | Deal::CheapestFor(of, ..)
            | Deal::CheapestLess(of, ..)
            | Deal::MostExpensive(of, ..) => vec![*of],
            Deal::Bundle(_, parts) => vec![parts.len()],
            Deal::BuyGet(n, ..) => vec![n + 1],
            Deal::Different(..) => vec![2, 3, 4, 5],
        }
    }

    fn sets_max(&self) -> usize {
        match self {
            Deal::Limited(_, n, _) => *n as usize,
            _ => usize::MAX,
        }
    }

    /// Returns the discount on a set, or `None` if the set is not valid. The units are (item, price) pairs,
    /// sorted most expensive first.
    fn off(&self, set: &[(u8, i64)]) -> Option<i64> {
        let all = |items: &[u8]| set.iter().all(|(item, _)| items.contains(item));
        let whole: i64 = set.iter().map(|(_, price)| price).sum();
        match self {
            Deal::Percent(p, i) | Deal::Limited(p, _, i) => all(i).then(|| percent(whole, *p)),
            Deal::NFor(_, price, i) => (all(i) && whole > *price).then(|| whole - price),
            Deal::Less(off, i) | Deal::AmountOff(_, off, i) => all(i).then(|| *off.min(&whole)),
            Deal::Cheapest(of, free, p, i) => all(i).then(|| {
                let cheapest = &set[of - free..];
                cheapest.iter().map(|(_, price)| percent(*price, *p)).sum()
            }),
            Deal::CheapestFor(of, free, fixed, i) => all(i).then(|| {
                let cheapest = &set[of - free..];
                cheapest
                    .iter()
                    .map(|(_, price)| (price - fixed).max(0))
                    .sum()
            }),
            Deal::CheapestLess(of, off, i) => all(i).then(|| *off.min(&set[of - 1].1)),
            Deal::MostExpensive(_, p, i) => all(i).then(|| percent(set[0].1, *p)),
            Deal::Bundle(price, parts) => {
                (fits(set, parts) && whole > *price).then(|| whole - price)
            }
            Deal::BuyGet(_, a, p, b) => {
                let rewarded = (0..set.len()).filter(|&get| {
                    let mut buys = set.iter().enumerate().filter(|(at, _)| *at != get);
                    b.contains(&set[get].0) && buys.all(|(_, (item, _))| a.contains(item))
                });
                rewarded.map(|get| percent(set[get].1, *p)).max()
            }
            Deal::Different(two, three, i) => {
                let rate = if set.len() > 2 { *three } else { *two };
                (all(i) && are_different(set)).then(|| percent(whole, rate))
            }
            Deal::DifferentFor(_, price, i) => {
                (all(i) && are_different(set) && whole > *price).then(|| whole - price)
            }
        }
    }
}

fn percent(minor: i64, percent: u32) -> i64 {
    let share = usd(minor).share(Rate::from_percent(percent), Rounding::HalfUp);
    share.minor()
}

fn are_different(set: &[(u8, i64)]) -> bool {
    set.iter().map(|(item, _)| item).all_unique()
}

/// Whether each part can be matched to a different unit.
fn fits(set: &[(u8, i64)], parts: &[Vec<u8>]) -> bool {
    let Some((first, rest)) = parts.split_first() else {
        return true;
    };
    (0..set.len()).any(|at| {
        let mut left = set.to_vec();
        let (item, _) = left.remove(at);
        first.contains(&item) && fits(&left, rest)
    })
}

/// Returns the largest possible discount. Tries placing the first unit in every possible set, as well as
/// leaving it out, and recurses on the remaining units.
fn brute_force_best(deals: &[Deal], units: &[(u8, i64)], made: &mut Vec<usize>) -> i64 {
    let Some((&first, rest)) = units.split_first() else {
        return 0;
    };
    let mut best = brute_force_best(deals, rest, made);
    for (at, deal) in deals.iter().enumerate() {
        if made[at] >= deal.sets_max() {
            continue;
        }
        for size in deal.sizes().into_iter().filter(|size| *size <= units.len()) {
            for others in (0..rest.len()).combinations(size - 1) {
                let mut set = vec![first];
                set.extend(others.iter().map(|at| rest[*at]));
                let Some(off) = deal.off(&set) else { continue };
                let left = (0..rest.len())
                    .filter(|at| !others.contains(at))
                    .map(|at| rest[at])
                    .collect_vec();
                made[at] += 1;
                best = best.max(off + brute_force_best(deals, &left, made));
                made[at] -= 1;
            }
        }
    }
    best
}

pub fn texts(deals: &[Deal]) -> Vec<String> {
    deals
        .iter()
        .zip(0..)
        .map(|(deal, number)| format!("p{number}: {}", deal.text()))
        .collect()
}

/// An item, its number of pieces and its unit price.
pub type Line = (u8, i64, i64);

pub fn words(lines: &[Line]) -> String {
    lines
        .iter()
        .map(|(item, pieces, price)| format!("i{item} {pieces} {price}"))
        .join(", ")
}

pub fn check(deals: &[Deal], lines: &[Line]) -> Result<(), TestCaseError> {
    let texts = texts(deals);
    let words = words(lines);
    let pricing = price_and_check(&book(&texts), &basket(&words));

    let mut units: Vec<(u8, i64)> = lines
        .iter()
        .flat_map(|&(item, pieces, price)| vec![(item, price); pieces as usize])
        .collect();
    units.sort_by_key(|(item, price)| (-price, *item));
    let best = brute_force_best(deals, &units, &mut vec![0; deals.len()]);
    prop_assert!(pricing.proven);
    prop_assert_eq!(pricing.total().minor(), best, "{:?} {:?}", texts, words);
    Ok(())
}

/// Regression test for a distinct-item set with one item at two prices. The solver referred to unfinished
/// sets by position, but reordered them before using those positions.
#[test]
fn one_title_at_two_prices_is_one_title() {
    let titles = [Deal::Different(5, 21, vec![3, 4])];
    check(&titles, &[(3, 2, 50), (3, 2, 100), (4, 1, 100)]).unwrap();
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(300))]

    #[test]
    fn the_cheapest_of_all_are_rewarded(
        (of, free) in (2..=5_usize).prop_flat_map(|of| (Just(of), 1..of)),
        limit in prop::option::of(1..=2_usize),
        lines in prop::collection::vec((1..=4_i64, 20..200_i64), 1..=5),
    ) {
        let limited = limit.map_or(String::new(), |limit| format!("; limit = {{ basket = {limit} }}"));
        let text = format!(
            "a: cheapest = {{ of = {of}, units = {free}, among = \"all\" }}; everything = true{limited}"
        );
        let words = lines.iter().zip(0..);
        let words = words
            .map(|((pieces, price), item)| format!("i{item} {pieces} {price}")).join(", ");
        let pricing = price_and_check(&book(&[&text]), &basket(&words));
        let units = lines.iter();
        let mut units: Vec<i64> = units
            .flat_map(|&(pieces, price)| vec![price; pieces as usize])
            .collect();
        units.sort_unstable();
        let sets = (units.len() / of).min(limit.unwrap_or(usize::MAX));
        let expected: i64 = units.iter().take(sets * free).sum();
        prop_assert_eq!(pricing.total().minor(), expected, "{:?} {:?}", text, words);
        prop_assert!(pricing.proven);
    }

    #[test]
    fn matches_brute_force(
        deals in prop::collection::vec(deal(), 1..=3),
        lines in prop::collection::vec((0..5_u8, 1..=2_i64, 20..200_i64), 1..=4),
    ) {
        check(&deals, &lines)?;
    }

    /// Uses enough offers that the solver enumerates whole sets.
    #[test]
    fn matches_brute_force_with_many_offers(
        deals in prop::collection::vec(deal(), 10..=16),
        lines in prop::collection::vec((0..5_u8, 1..=2_i64, 20..200_i64), 2..=3),
    ) {
        check(&deals, &lines)?;
    }

    #[test]
    fn matches_brute_force_with_tied_prices(
        deals in prop::collection::vec(deal(), 2..=3),
        lines in prop::collection::vec((0..5_u8, 1..=3_i64, prop::sample::select(vec![50_i64, 100])), 1..=3),
    ) {
        check(&deals, &lines)?;
    }
}
