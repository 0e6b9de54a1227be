//! Tests invariants that hold for every basket, with promotions of every kind.

use itertools::Itertools;
use promotions::{Basket, CompiledBook, Instant, PromotionFile, Shopper, changes_between};
use proptest::prelude::*;

use crate::case_list::tax_and_total;
use crate::common::{
    NOON, assert_invariants, basket, book, discount, dollars, explain_at_noon, price_and_check,
    price_at_noon,
};

/// One promotion of each kind, over the items i0 … i4.
const KINDS: [&str; 15] = [
    r#"percent_off = 13; items = ["i0", "i1", "i2"]"#,
    r#"amount_off = "0.31"; items = ["i2", "i3"]"#,
    r#"price = "0.75"; items = ["i4"]"#,
    r#"steps = [{ units = 2, percent_off = 5 }, { units = 4, percent_off = 17 }]; items = ["i1", "i4"]"#,
    r#"n_for = { units = 3, price = "2.00" }; items = ["i0", "i1", "i2", "i3"]"#,
    r#"cheapest = { of = 3 }; items = ["i1", "i2", "i3", "i4"]"#,
    r#"cheapest = { of = 2, percent_off = 45 }; items = ["i0", "i4"]"#,
    r#"most_expensive = { of = 4, percent_off = 60 }; everything = true"#,
    r#"set = { price = "2.10", parts = [{ items = ["i0"] }, { units = 2, items = ["i1", "i3"] }] }"#,
    r#"set = { parts = [{ units = 2, items = ["i3"] }, { percent_off = 50, items = ["i4", "i0"] }] }; spread_over = "reward""#,
    r#"different = [{ titles = 2, percent_off = 6 }, { titles = 4, percent_off = 21 }]; everything = true"#,
    r#"total_amount_off = "1.11"; needs = [{ spend = "6.00" }]"#,
    r#"total_percent_off = 7; cap = "0.50""#,
    r#"percent_off = 90; items = ["i2"]; limit = { basket = 2 }"#,
    r#"cheapest = { of = 2, percent_off = 80, among = "all" }; items = ["i0", "i2", "i3"]"#,
];

type Line = (u8, i64, i64, bool);

fn lines() -> impl Strategy<Value = Vec<Line>> {
    prop::collection::vec((0..5_u8, 1..=3_i64, 1..300_i64, any::<bool>()), 0..=5)
}

fn kinds() -> impl Strategy<Value = Vec<usize>> {
    prop::sample::subsequence((0..KINDS.len()).collect_vec(), 0..=7)
}

fn promotions(kinds: &[usize]) -> Vec<String> {
    kinds
        .iter()
        .map(|kind| format!("p{kind:02}: {}", KINDS[*kind]))
        .collect()
}

fn words(lines: &[Line]) -> String {
    let word = |(item, pieces, price, floor): &Line| {
        if *floor {
            format!("i{item} {pieces} {price} floor:{}", price * 3 / 4)
        } else {
            format!("i{item} {pieces} {price}")
        }
    };
    lines.iter().map(word).join(", ")
}

/// Changes the order of the promotions and of the basket's lines.
pub fn reorder(promotions: &mut [String], basket: &mut Basket, turn: prop::sample::Index) {
    promotions.rotate_left(turn.index(promotions.len().max(1)));

    let by = turn.index(basket.lines.len().max(1));
    basket.lines.rotate_left(by);
    basket.lines[..by].reverse();
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(120))]

    /// The result is exact except for the rounding of each line's tax.
    #[test]
    fn a_gross_amount_off_reduces_the_total_by_that_amount(
        lines in prop::collection::vec((1..=3_i64, 100..5_000_i64, 0..30_u32, any::<bool>()), 1..=5),
        off in 1..6_000_i64,
    ) {
        let line = |((pieces, price, rate, contained), item): (&(i64, i64, u32, bool), usize)| {
            let tax = if *contained { "vat" } else { "tax" };
            format!("i{item} {pieces} {price} {tax}:{rate}")
        };
        let words = lines.iter().zip(0..).map(line).join(", ");
        let basket = basket(&words);
        let text = format!("off: total_amount_off = {}; tax = \"gross\"", dollars(off));
        let (_, before) = tax_and_total(&price_and_check(&book(&[""; 0]), &basket), &basket);
        let (_, after) = tax_and_total(&price_and_check(&book(&[&text]), &basket), &basket);
        let away = (before - after - off.min(before)).unsigned_abs() as usize;
        prop_assert!(away <= lines.len() + 1, "{words:?} {off}: {before} {after}");
    }

    #[test]
    fn explain_and_evaluate_give_the_same_valid_pricing(kinds in kinds(), lines in lines()) {
        let book = book(&promotions(&kinds));
        let basket = basket(&words(&lines));
        let pricing = price_and_check(&book, &basket);
        let explained = explain_at_noon(&book, &basket);
        assert_invariants(&explained.pricing, &basket);
        prop_assert_eq!(explained.pricing, pricing);
    }

    #[test]
    fn the_order_of_promotions_and_lines_does_not_matter(
        kinds in kinds(), lines in lines(), turn in any::<prop::sample::Index>(),
    ) {
        let basket = basket(&words(&lines));
        let expected = price_and_check(&book(&promotions(&kinds)), &basket);
        let mut turned = promotions(&kinds);
        let mut moved = basket.clone();
        reorder(&mut turned, &mut moved, turn);
        prop_assert_eq!(price_and_check(&book(&turned), &moved), expected);
    }

    #[test]
    fn no_single_promotion_is_better(kinds in kinds(), lines in lines()) {
        // Leave out the discounts on totals. They apply afterward, and are not optimized together with the
        // promotions that compete for units.
        let kinds: Vec<usize> = kinds.into_iter().filter(|kind| ![11, 12].contains(kind)).collect();
        let lines: Vec<Line> = lines.into_iter().map(|(i, n, p, _)| (i, n, p, false)).collect();
        let lines = words(&lines);
        let all = discount(&promotions(&kinds), &lines);
        for kind in kinds {
            let alone = discount(&promotions(&[kind]), &lines);
            prop_assert!(alone <= all, "p{kind} gives {alone} alone, all give {all}");
        }
    }

    #[test]
    fn a_promotion_for_other_items_changes_nothing(
        kinds in kinds(), lines in lines(), other in 0..KINDS.len(),
    ) {
        let other = KINDS[other].replace("\"i", "\"other").replace("everything = true", "items = [\"z\"]");
        prop_assume!(!other.contains("total_"));
        let basket = basket(&words(&lines));
        let mut more = promotions(&kinds);
        let expected = price_and_check(&book(&more), &basket);
        more.push(format!("a: {other}"));
        prop_assert_eq!(price_and_check(&book(&more), &basket), expected);
    }

    #[test]
    fn no_text_makes_the_reader_panic(
        at in any::<prop::sample::Index>(), with in "[\\[\\]{}\"=,.0-9a-z\n-]{0,12}", cut in 0..30_usize,
    ) {
        let whole = format!("schema = 1\n[[group]]\nid = \"g\"\n[[promotion]]\nid = \"a\"\nname = \"a\"\n{}\nfrom = 2026-05-01\ntimes = [\"1:00-2:00\"]\nlimit = {{ basket = 1 }}\n", KINDS[8]);
        let from = at.index(whole.len());
        let until = (from + cut).min(whole.len());
        let text = format!("{}{with}{}", &whole[..from], &whole[until..]);
        if let Ok(file) = PromotionFile::parse(&text)
            && let Ok(book) = CompiledBook::compile(&file, money::Currency::USD)
        {
            price_at_noon(&book, &basket("1 3 100, i0 2 99"));
        }
    }
}

/// Hashes the pricings of ten thousand generated baskets. Every lane must compute the same hash.
#[test]
fn ten_thousand_baskets_price_the_same_everywhere() {
    // Each book has four kinds of promotion, and every kind is in some book.
    let of_four = |first: usize| {
        let kinds = [0, 3, 7, 11].map(|step| (first + step) % KINDS.len());
        book(&promotions(&kinds))
    };
    let books: Vec<CompiledBook> = (0..KINDS.len()).map(of_four).collect();
    let mut state = 1_u64;
    let mut roll = |below: u64| {
        state = state
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1_442_695_040_888_963_407);
        (state >> 33) % below
    };
    let mut hash = 0xcbf2_9ce4_8422_2325_u64;
    for number in 0..10_000 {
        let lines: Vec<Line> = (0..roll(4))
            .map(|_| {
                (
                    roll(5) as u8,
                    1 + roll(2) as i64,
                    1 + roll(300) as i64,
                    roll(4) == 0,
                )
            })
            .collect();
        let basket = basket(&words(&lines));
        let book = &books[number % books.len()];
        let pricing = price_at_noon(book, &basket);
        let text = serde_json::to_string(&pricing).unwrap();
        hash = crate::golden::hash(hash, text.as_bytes());
    }
    assert_eq!(format!("{hash:016x}"), "39233fc135899094");
}

/// Many sets compete for a few units, so the budget runs out before optimality is proven. The result must
/// still be no worse than any single promotion, or than the greedy solution.
#[test]
fn an_unproven_result_is_no_worse_than_greedy() {
    let mut unproven = 0;
    for seed in 1..=6_u64 {
        let mut rng = fastrand::Rng::with_seed(seed);
        let mut roll = |below: u64| rng.u64(..below);
        let bundle = |number: usize| {
            let mut item = || format!("\"i{}\"", roll(12));
            let a = item();
            let b = item();
            let c = item();
            let percent = 20 + roll(40);
            match roll(3) {
                0 => format!(
                    "p{number:02}: cheapest = {{ of = 3, percent_off = {percent} }}; items = [{a}, {b}, {c}]"
                ),
                1 => format!(
                    "p{number:02}: set = {{ price = \"{}.00\", parts = [{{ items = [{a}] }}, {{ items = [{b}, {c}] }}] }}",
                    2 + roll(3)
                ),
                _ => format!(
                    "p{number:02}: set = {{ percent_off = {percent}, parts = [{{ units = 2, items = [{a}, {b}] }}, {{ items = [{c}] }}] }}"
                ),
            }
        };
        let mut promotions: Vec<String> = (0..150).map(bundle).collect();
        // A cap rules out set packing, which proves all of these baskets.
        if seed > 3 {
            let capped = "capped: cheapest = { of = 3 }; everything = true; cap = \"1.00\"";
            promotions.push(capped.to_owned());
        }
        let lines: Vec<String> = (0..12)
            .map(|item| format!("i{item} {} {}", 1 + roll(4), 150 + roll(300)))
            .collect();
        let basket = basket(&lines.join(", "));
        let all = price_and_check(&book(&promotions), &basket);
        assert_invariants(&all, &basket);
        unproven += usize::from(!all.proven);
        for promotion in &promotions {
            let alone = price_and_check(&book(&[promotion]), &basket).total();
            assert!(
                alone <= all.total(),
                "seed {seed}: {promotion} gives {alone} alone"
            );
        }
        let first = greedy_discount(&promotions, lines);
        assert!(
            first <= all.total().minor(),
            "seed {seed}: one by one gives {first}"
        );
    }
    assert!(
        unproven > 0,
        "every search finished, so this test checks nothing"
    );
}

/// A greedy reference: repeatedly applies the promotion with the largest discount and removes the lines that
/// it used.
fn greedy_discount(promotions: &[String], mut left: Vec<String>) -> i64 {
    let mut sum = 0;
    loop {
        let on_left = basket(&left.join(", "));
        let offers = promotions
            .iter()
            .map(|p| price_and_check(&book(&[p]), &on_left));
        let best = offers.max_by_key(|pricing| pricing.total().minor());
        let Some(best) = best.filter(|best| best.total().minor() > 0) else {
            return sum;
        };
        sum += best.total().minor();
        let touched: Vec<u32> = best.applied[0].per_line.iter().map(|(l, _)| *l).collect();
        let mut number = 0;
        left.retain(|_| {
            number += 1;
            !touched.contains(&number)
        });
    }
}

/// `may_change_between` may report false positives, but never misses a change that affects a basket.
#[test]
fn may_change_between_has_no_false_negatives() {
    let timed = "a: percent_off = 10; everything = true; times = [\"09:00-13:00\"]";
    let birthday = "b: percent_off = 10; everything = true; who = { birthday_days = 0 }";
    let many: Vec<String> = (10..80)
        .map(|day| {
            let month = 1 + day / 10;
            let day = 10 + day % 10;
            format!(
                "p{month}{day}: percent_off = 10; items = [\"x\"]; from = 2027-{month:02}-{day}"
            )
        })
        .collect();
    let many = many.iter().map(String::as_str).collect_vec();
    let basket = basket("apple 1 100");
    let nobody = Shopper::default();
    let later = |hours: u64| Instant {
        unix_ms: NOON.unix_ms + hours * 3_600_000,
        ..NOON
    };
    for (promotions, hours, book_may, basket_does) in [
        (&[timed][..], 0, false, false),
        (&[timed], 2, true, true),
        (&[timed], 24, false, false),
        (
            &["a: percent_off = 10; everything = true"],
            24,
            false,
            false,
        ),
        (&[birthday], 1, true, false),
        (&many, 1, true, false),
        (&many[..20], 1, false, false),
    ] {
        let book = book(promotions);
        let now = later(hours);
        let actual = (
            book.may_change_between(NOON, now),
            changes_between(&book, (&basket, &nobody), (NOON, now)),
        );
        assert_eq!(
            actual,
            (book_may, basket_does),
            "{promotions:?} after {hours} h"
        );
    }
}
