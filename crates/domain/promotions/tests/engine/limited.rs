//! Tests that a limited discount goes to the units on which it saves the most, taking floor prices and
//! weights into account.

use promotions::workload::SplitMix;

use crate::common::{basket, book, discount, price_and_check, price_at_noon};

#[test]
fn the_heaviest_line_gets_an_amount_off_each_kilogram() {
    let offer = "p: amount_off = '1.00'; everything = true; limit = { basket = 1 }";
    assert_eq!(discount(&[offer], "ham 500g 2000, melon 3000g 200"), 300);
}

#[test]
fn a_cap_with_floors_is_optimal_or_marked_unproven() {
    let book =
        book(&["p: percent_off = 50; everything = true; cap = '20.00'; limit = { basket = 1 }"]);
    let pricing = price_and_check(&book, &basket("gin 1 2000 floor:1900, wine 1 1000"));
    assert!(pricing.total().minor() == 500 || !pricing.proven);
}

#[test]
fn limited_discounts_are_optimal_with_floors() {
    let mut rng = SplitMix(5);
    for _ in 0..300 {
        let limit = [1, 2, 3, 1_000][rng.next_below(4)];
        let tenths = 1 + rng.next_below(4) as i64;
        let limited =
            format!("half: percent_off = 50; everything = true; limit = {{ basket = {limit} }}");
        let plain = format!("plain: percent_off = {tenths}0; items = ['a']");
        let mut lines = Vec::new();
        let mut best = 0;
        let mut gains = Vec::new();
        for _ in 0..2 + rng.next_below(4) {
            let item = ["a", "b"][rng.next_below(2)];
            let pieces = 1 + rng.next_below(2);
            let price = 100 * (1 + rng.next_below(9) as i64);
            let floor = price * [0, 0, 7, 9, 10][rng.next_below(5)] / 10;
            lines.push(format!("{item} {pieces} {price} floor:{floor}"));
            let plain = if item == "a" { price * tenths / 10 } else { 0 };
            let [plain, half] = [plain, price / 2].map(|off| off.min(price - floor));
            best += plain * pieces as i64;
            gains.extend(vec![half - plain; pieces]);
        }
        gains.sort_unstable();
        best += gains.iter().rev().take(limit).sum::<i64>();
        let found = discount(&[&limited, &plain], &lines.join(", "));
        assert_eq!(found, best, "{limited} {plain} {lines:?}");
    }
}

#[test]
fn units_name_the_limited_offers_that_they_redeemed() {
    let first = r#"first: percent_off = 50; items = ["tie"]; limit = { customer = 2 }"#;
    let book = book(&[first, "tenth: total_percent_off = 10"]);
    let pricing = price_at_noon(&book, &basket("tie 5 1000"));

    let units = pricing
        .units
        .iter()
        .map(|units| (units.count, units.offers.len()));
    assert_eq!(Vec::from_iter(units), [(3, 0), (2, 1)]);
}
