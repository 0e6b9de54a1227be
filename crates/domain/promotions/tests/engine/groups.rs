//! Tests how the promotions in a group are applied. Either they all stack, or only one applies. That one may
//! be a per-unit discount or a discount on a total.

use itertools::Itertools;
use proptest::prelude::*;

use crate::brute_force::words;
use crate::common::{basket, book_with, discount, dollars, explain_at_noon, list, price_and_check};

/// Checks the discount of each promotion in a group, written like `ten 100, spend 50`.
fn check(group: &str, promotions: &[&str], lines: &str, expected: &str) {
    let group = format!("[[group]]\nid = \"g\"\n{}\n", group.replace("; ", "\n"));
    let in_group = promotions
        .iter()
        .map(|keys| format!("{keys}; group = \"g\""))
        .collect_vec();
    let pricing = price_and_check(&book_with(&group, &in_group), &basket(lines));
    let shown = pricing.applied.iter();
    let shown = shown
        .map(|applied| format!("{} {}", applied.promotion, applied.amount.minor()))
        .join(", ");
    assert_eq!(shown, expected, "{group}{promotions:?} {lines:?}");
    assert!(pricing.proven, "{group}{promotions:?} {lines:?}");
}

#[test]
fn a_best_group_chooses_between_unit_and_total_discounts() {
    let shirts = r#"shirts: percent_off = 20; items = ["shirt"]"#;
    let basket = r#"tenth: total_percent_off = 10"#;
    let best = r#"within = "best""#;
    for across in ["combine", "compete"] {
        let best = format!("{best}; across = \"{across}\"");
        let check = |lines, expected| check(&best, &[shirts, basket], lines, expected);
        check("shirt 1 5000", "shirts 1000");
        check("shirt 1 5000, mug 1 4000", "shirts 1000");
        check("shirt 1 5000, mug 1 6000", "tenth 1100");
    }
    // A discount on the total of some items does not stop other promotions from applying to the remaining
    // items.
    let mugs = r#"mugs: total_amount_off = "3.00"; items = ["mug"]"#;
    check(
        best,
        &[shirts, mugs],
        "shirt 1 5000, mug 1 4000",
        "mugs 300, shirts 1000",
    );
    // A coupon does not stack with another promotion in the group either.
    let coupons = [
        basket,
        r#"five: total_amount_off = "5.00"; phase = "coupon""#,
    ];
    check(best, &coupons, "mug 1 4000", "five 500");
    check(best, &coupons, "mug 1 6000", "tenth 600");
}

#[test]
fn a_first_group_chooses_between_unit_and_total_discounts() {
    let first = r#"within = "first""#;
    let shirts = r#"shirts: percent_off = 20; items = ["shirt"]; priority = 2"#;
    let basket = r#"tenth: total_percent_off = 10; needs = [{ spend = "50.00" }]; priority"#;
    let before = format!("{basket} = 3");
    let after = format!("{basket} = 1");
    let lines = "shirt 1 5000, mug 1 1000";
    check(first, &[shirts, &before], lines, "tenth 600");
    check(first, &[shirts, &after], lines, "shirts 1000");
    // If the first promotion gives nothing, the next one applies.
    check(first, &[shirts, &before], "shirt 1 4000", "shirts 800");
    check(first, &[shirts, &after], "mug 1 6000", "tenth 600");
}

#[test]
fn explanations_name_the_winner_and_the_margin() {
    let check = |keys: &str, priorities: [i32; 2], lines: &str, expected: [&str; 2]| {
        let [one, other] = priorities;
        let book = book_with(
            &format!("[[group]]\nid = \"g\"\nwithin = \"{keys}\""),
            &[
                &format!(
                    "shirts: percent_off = 20; items = [\"shirt\"]; group = \"g\"; priority = {one}"
                ),
                &format!("tenth: total_percent_off = 10; group = \"g\"; priority = {other}"),
                // This promotion is outside the group and always applies, so no explanation names it as the
                // winner.
                "two: total_amount_off = \"2.00\"",
            ],
        );
        let explained = explain_at_noon(&book, &basket(lines));
        let explanations = [0, 1].map(|at| explained.verdicts[at].why.to_string());
        assert_eq!(explanations, expected, "{keys} {priorities:?} {lines:?}");
    };
    let few = "shirt 1 5000, mug 1 4000";
    let many = "shirt 1 5000, mug 1 6000";
    check(
        "best",
        [0, 0],
        few,
        ["applied, 10.00 off 1 of line 1", "shirts is better by 1.20"],
    );
    check(
        "best",
        [0, 0],
        many,
        [
            "tenth is better by 0.80",
            "applied, 10.80 off 1 of line 1, 1 of line 2",
        ],
    );
    check(
        "first",
        [2, 1],
        many,
        ["applied, 10.00 off 1 of line 1", "blocked by shirts"],
    );
    check(
        "first",
        [1, 2],
        many,
        [
            "tenth is better by 0.80",
            "applied, 10.80 off 1 of line 1, 1 of line 2",
        ],
    );
}

#[test]
fn a_coupon_applies_to_items_without_a_better_discount() {
    let tea = r#"sale: percent_off = 10; items = ["tea"]"#;
    let coupon = r#"coupon: percent_off = 20; items = ["tea", "mug"]; phase = "coupon""#;
    for within in ["best", "first"] {
        let within = format!("within = \"{within}\"");
        check(
            &within,
            &[coupon, tea],
            "tea 1 1000, mug 1 1000",
            "coupon 400",
        );
        let half = tea.replace("10", "50") + "; priority = 1";
        check(
            &within,
            &[coupon, &half],
            "tea 1 1000, mug 1 1000",
            "coupon 200, sale 500",
        );
    }
}

#[test]
fn limited_promotions_stack_with_the_rest_of_their_group() {
    let ten = r#"ten: percent_off = 10; items = ["tea"]"#;
    let five = r#"five: percent_off = 5; items = ["tea"]; limit = { basket = 1 }"#;
    let capped = r#"five: percent_off = 5; items = ["tea"]; cap = "0.80""#;
    let lines = "tea 3 1000";
    for across in ["combine", "compete"] {
        let group = |within: &str| format!("within = \"{within}\"; across = \"{across}\"");
        check(&group("add"), &[ten, five], lines, "five 50, ten 300");
        check(&group("add"), &[ten, capped], lines, "five 80, ten 300");
        // The first promotion in a chain sees the full price and leaves less for the next.
        check(&group("chain"), &[ten, five], lines, "five 50, ten 295");
        check(&group("chain"), &[ten, capped], lines, "five 80, ten 292");
        // One unit gets the first promotion, and the other units get the next.
        check(&group("first"), &[ten, five], lines, "five 50, ten 200");
    }
    // The limited discount goes to the most expensive unit.
    let lines = "tea 1 1000, tea 2 2000";
    check(
        r#"within = "add""#,
        &[ten, five],
        lines,
        "five 100, ten 500",
    );
    // Discounts add up only until the unit is free.
    let most = r#"most: percent_off = 95; items = ["tea"]"#;
    check(
        r#"within = "add""#,
        &[most, ten, five],
        "tea 1 1000",
        "most 950, ten 50",
    );
}

#[test]
fn a_cap_covers_all_benefits_of_a_promotion() {
    let both = r#"both: cap = "6.00"; [[promotion.gives]]; percent_off = 10; items = ["tea"]; [[promotion.gives]]; total_amount_off = "5.00""#;
    assert_eq!(discount(&[both], "tea 1 500"), 450 + 50);
    assert_eq!(discount(&[both], "tea 1 4000"), 600);
    assert_eq!(discount(&[both], "tea 1 9000"), 600);
    let twice = both.replace(
        "percent_off = 10; items = [\"tea\"]",
        "total_percent_off = 10",
    );
    assert_eq!(discount(&[twice], "tea 1 4000"), 600);
}

/// Generates a subset of the items i0 … i4.
fn items() -> impl Strategy<Value = Vec<u8>> {
    prop::sample::subsequence(vec![0, 1, 2, 3, 4], 1..=5)
}

fn unit_discount() -> impl Strategy<Value = String> {
    prop_oneof![
        (1..=60_u32).prop_map(|percent| format!("percent_off = {percent}")),
        (60..200_i64)
            .prop_map(|price| format!("n_for = {{ units = 2, price = {} }}", dollars(price))),
        (30..=100_u32)
            .prop_map(|percent| format!("cheapest = {{ of = 2, percent_off = {percent} }}")),
    ]
}

fn total_discount() -> impl Strategy<Value = String> {
    let off = prop_oneof![
        (1..=50_u32).prop_map(|percent| format!("total_percent_off = {percent}")),
        (10..=99_i64).prop_map(|off| format!("total_amount_off = \"0.{off}\"")),
    ];
    (off, 0..=3_u32).prop_map(|(off, spend)| match spend {
        0 => off,
        spend => format!("{off}; needs = [{{ spend = \"{spend}.00\" }}]"),
    })
}

type Deals = Vec<(String, Vec<u8>)>;

/// Returns the total discount from these promotions without any group.
fn off(deals: &Deals, lines: &str) -> i64 {
    let deals = deals
        .iter()
        .zip(0..)
        .filter(|((_, items), _)| !items.is_empty());
    let deals = deals.map(|((keys, items), number)| format!("p{number}: {keys}; {}", list(items)));
    discount(&deals.collect_vec(), lines)
}

/// Checks the total discount from these promotions in one group that has the keys `group`.
fn check_total(group: &str, deals: &Deals, lines: &str, expected: i64) {
    let all: Vec<String> = deals
        .iter()
        .zip(0..)
        .map(|((keys, items), number)| format!("p{number}: {keys}; {}; group = \"g\"", list(items)))
        .collect();
    let book = book_with(&format!("[[group]]\nid = \"g\"\n{group}"), &all);

    let pricing = price_and_check(&book, &basket(lines));
    assert!(pricing.proven);
    assert_eq!(pricing.total().minor(), expected, "{all:?} {lines:?}");
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(150))]

    /// The reference implementation tries each discount on a total in turn, and applies the per-unit
    /// discounts to the items outside that total.
    #[test]
    fn a_best_group_matches_brute_force(
        units in prop::collection::vec((unit_discount(), items()), 1..=3),
        totals in prop::collection::vec((total_discount(), items()), 1..=3),
        lines in prop::collection::vec((0..5_u8, 1..=2_i64, 20..200_i64), 1..=4),
    ) {
        let lines = words(&lines);
        let mut best = off(&units, &lines);
        for total in &totals {
            let mut deals = units.clone();
            deals.iter_mut().for_each(|(_, items)| items.retain(|item| !total.1.contains(item)));
            deals.push(total.clone());
            best = best.max(off(&deals, &lines));
        }
        check_total("", &[units, totals].concat(), &lines, best);
    }

    /// In an additive group, each discount is independent of the others, so the total is the sum of the
    /// individual discounts.
    #[test]
    fn an_additive_group_gives_the_sum_of_its_promotions(
        deals in prop::collection::vec((1..=30_u32, items(), 0..=3_u32, 0..=1_u32), 1..=3),
        lines in prop::collection::vec((0..5_u8, 1..=3_i64, 20..200_i64), 1..=4),
    ) {
        let lines = words(&lines);
        let deals = deals.into_iter().map(|(percent, items, limit, capped)| {
            let limit = match (limit, capped) {
                (0, 0) => String::new(),
                (limit, 1) => format!("; cap = \"0.{}5\"", limit),
                (limit, _) => format!("; limit = {{ basket = {limit} }}"),
            };
            (format!("percent_off = {percent}{limit}"), items)
        });
        let deals: Deals = deals.collect();
        let each = deals.iter().map(|deal| off(&vec![deal.clone()], &lines));
        check_total(r#"within = "add""#, &deals, &lines, each.sum());
    }
}
