//! Prices small baskets and compares the results with manual calculations.

use catalog::Tier;
use itertools::Itertools;
use money::Currency;
use promotions::{Basket, CompiledBook, Instant, Pricing, Shopper, evaluate};

use crate::common::{NOON, basket, book, line_discount, price_at_noon, summarize, usd};

fn check(promotions: &[&str], lines: &str, expected: &str) {
    let pricing = price_at_noon(&book(promotions), &basket(lines));
    assert_eq!(summarize(&pricing), expected, "{promotions:?} {lines:?}");
    assert!(pricing.proven);
}

#[test]
fn percent_off_is_rounded_per_unit() {
    let tenth = r#"a: percent_off = 10; departments = ["fruit"]"#;
    check(&[tenth], "apple 1 100 in:fruit, soap 1 100", "a 10: 1=10");
    // The discount of 33.3 cents is rounded to 33 for each of the three units.
    check(&[tenth], "apple 3 333 in:fruit", "a 99: 1=99");
    check(&[tenth], "apple 3 5 in:fruit", "a 3: 1=3");
    check(&[tenth], "apple 3 4 in:fruit", "");
    // A weighed line is one unit. Here, 0.455 kg at 3.99 per kg costs 1.82.
    check(&[tenth], "apple 455g 399 in:fruit", "a 18: 1=18");
    let eighth = r#"a: percent_off = 12.5; items = ["apple"]"#;
    check(&[eighth], "apple 1 200 in:fruit", "a 25: 1=25");
}

#[test]
fn amount_off_goes_to_zero_and_not_below() {
    let off = r#"a: amount_off = "0.40"; brands = ["Hill"]"#;
    check(&[off], "jam 2 100 by:Hill, jam 2 100", "a 80: 1=80");
    check(&[off], "jam 2 30 by:Hill", "a 60: 1=60");
    check(&[off], "ham 500g 1000 by:Hill", "a 20: 1=20");
    check(&[off], "ham 500g 30 by:Hill", "a 15: 1=15");
    let huge = r#"a: amount_off = "10000000000000.00"; brands = ["Hill"]"#;
    check(
        &[huge],
        "ham 100000000g 1000 by:Hill",
        "a 100000000: 1=100000000",
    );
}

#[test]
fn n_for_a_price_mixes_lines_and_takes_the_most_expensive_units() {
    let three = r#"a: n_for = { units = 3, price = "2.50" }; departments = ["fruit"]"#;
    check(&[three], "apple 2 100 in:fruit", "");
    check(
        &[three],
        "apple 2 100 in:fruit, pear 1 110 in:fruit",
        "a 60: 1=39 2=21",
    );
    // The fourth and cheapest unit stays out of the set.
    check(
        &[three],
        "apple 3 100 in:fruit, plum 1 90 in:fruit",
        "a 50: 1=50",
    );
    check(&[three], "apple 7 100 in:fruit", "a 100: 1=100");
    // A set is not formed if it would cost more than its units.
    check(&[three], "plum 3 80 in:fruit", "");
    // Weighed lines are never part of a set.
    check(&[three], "apple 2 100 in:fruit, pear 900g 300 in:fruit", "");
    let one = r#"a: n_for = { units = 1, price = "0.75" }; items = ["apple"]"#;
    check(&[one], "apple 2 100 in:fruit", "a 50: 1=50");
}

#[test]
fn a_unit_gets_only_the_better_of_two_promotions() {
    let tenth = r#"ten: percent_off = 10; departments = ["fruit"]"#;
    let fifth = r#"twenty: percent_off = 20; items = ["pear"]"#;
    let three = r#"three: n_for = { units = 3, price = "2.50" }; departments = ["fruit"]"#;
    check(
        &[tenth, fifth],
        "apple 1 100 in:fruit, pear 1 100 in:fruit",
        "ten 10: 1=10, twenty 20: 2=20",
    );
    // On three units, "three for 2.50" saves 0.50, whereas 10% off saves only 0.30. The fourth unit gets 10%
    // off.
    check(
        &[tenth, three],
        "apple 4 100 in:fruit",
        "ten 10: 1=10, three 50: 1=50",
    );
    // Cheap units save more with the percentage.
    check(&[tenth, three], "plum 3 90 in:fruit", "ten 27: 1=27");
    // Pears already get 20% off, so the set takes the apples.
    check(
        &[three, fifth],
        "pear 3 100 in:fruit, apple 3 100 in:fruit",
        "three 50: 2=50, twenty 60: 1=60",
    );
    // On a tie, the id that sorts first wins.
    let other = r#"eleven: percent_off = 10; departments = ["fruit"]"#;
    check(&[tenth, other], "apple 1 100 in:fruit", "eleven 10: 1=10");
}

#[test]
fn competing_sets_are_optimized_together() {
    // The best single set is two units of y for 2.90, which saves 1.10 but leaves x unpaired. Pairing one y
    // with x and the other with z saves 1.30.
    let a = r#"a: n_for = { units = 2, price = "3.00" }; items = ["x", "y"]"#;
    let b = r#"b: n_for = { units = 2, price = "2.90" }; items = ["y", "z"]"#;
    check(
        &[a, b],
        "x 1 200, y 2 200, z 1 120",
        "a 100: 1=50 2=50, b 30: 2=19 3=11",
    );
    check(&[a, b], "x 1 200, y 1 200, z 1 200", "b 110: 2=55 3=55");
}

#[test]
fn customer_and_time_conditions_are_enforced() {
    let lines = "apple 1 100 in:fruit";
    let check = |limits: &str, tier: Option<Tier>, hours_later: u64, expected: bool| {
        let promotion = format!(r#"a: percent_off = 10; departments = ["fruit"]; {limits}"#);
        let customer = Shopper {
            tier,
            ..Shopper::default()
        };
        let at = Instant {
            unix_ms: NOON.unix_ms + hours_later * 3_600_000,
            ..NOON
        };
        let pricing = evaluate(&book(&[&promotion]), &basket(lines), &customer, at);
        assert_eq!(
            pricing.total() == usd(10),
            expected,
            "{limits} {tier:?} {hours_later}"
        );
    };
    let silver = r#"tiers = ["silver", "gold"]"#;
    check(silver, None, 0, false);
    check(silver, Some(Tier::Basic), 0, false);
    check(silver, Some(Tier::Gold), 0, true);
    check(r#"weekdays = ["fri"]"#, None, 11, true);
    check(r#"weekdays = ["fri"]"#, None, 12, false);
    check(r#"times = ["12:00-13:00"]"#, None, 0, true);
    check(r#"times = ["12:00-13:00"]"#, None, 1, false);
    check("until = 2026-05-01", None, 11, true);
    check("until = 2026-05-01", None, 12, false);
    check(r#"exclude_items = ["apple"]"#, None, 0, false);
}

#[test]
fn ineligible_lines_and_baskets_get_no_discount() {
    let tenth = r#"a: percent_off = 10; departments = ["fruit"]"#;
    check(&[tenth], "apple 1 0 in:fruit", "");
    check(&[tenth], "apple -1 100 in:fruit", "");
    check(&[], "apple 1 100 in:fruit", "");
    let lines = basket("apple 1 100 in:fruit");
    let empty = price_at_noon(&CompiledBook::empty(), &lines);
    assert_eq!(empty, Pricing::no_discounts(Currency::USD));
    let euros = Basket::new(Currency::EUR, Vec::new());
    let pricing = price_at_noon(&book(&[tenth]), &euros);
    assert_eq!(pricing, Pricing::no_discounts(Currency::EUR));
}

#[test]
fn a_line_whose_price_does_not_divide_keeps_its_sum() {
    // The line costs 1.00 in total, so its three units cost 34, 33 and 33 cents.
    let mut lines = basket("apple 3 33 in:fruit");
    lines.lines[0].extended = usd(100);
    let half = book(&[r#"a: percent_off = 50; departments = ["fruit"]"#]);
    let pricing = price_at_noon(&half, &lines);
    assert_eq!(line_discount(&pricing, 1), usd(17 + 17 + 17));
    let all = book(&[r#"a: percent_off = 100; departments = ["fruit"]"#]);
    let pricing = price_at_noon(&all, &lines);
    assert_eq!(line_discount(&pricing, 1), usd(100));
    assert_eq!(line_discount(&pricing, 2), usd(0));
}

/// Prices a very large basket in which every promotion competes. The search stays within its budget and
/// returns a valid pricing that is no worse than any single promotion.
#[test]
fn a_truncated_search_returns_a_valid_unproven_pricing() {
    let promotions: Vec<String> = (0..20)
        .map(|i| {
            let items = (0..9)
                .map(|k| format!("\"i{}\"", (i * 3 + k * 7) % 40))
                .join(", ");
            let units = 2 + i % 4;
            let price = 110 * units + 7 * i;
            format!(
                "p{i:02}: n_for = {{ units = {units}, price = {}.{:02} }}; items = [{items}]",
                price / 100,
                price % 100
            )
        })
        .collect();
    let lines = (0..160)
        .map(|l| format!("i{} {} {}", l % 40, 1 + l % 5, 120 + l * 37 % 90))
        .join(", ");
    let basket = basket(&lines);

    let pricing = price_at_noon(&book(&promotions), &basket);
    assert!(!pricing.proven);
    for single in &promotions {
        let alone = price_at_noon(&book(&[single]), &basket);
        assert!(alone.proven && alone.total() <= pricing.total());
    }
    for line in &basket.lines {
        let off = line_discount(&pricing, line.line);
        assert!(!off.is_negative() && off <= line.extended);
    }
}
