//! Worked examples from other promotion engines, each run with the settings that match that engine. Engines
//! differ in how they allocate remainders, whether percentages compound or add, and which exclusive promotion
//! wins. Each test names the cases from `case_list` that it covers.

use crate::case_list::{assert_case, tax_and_total};
use crate::common::{
    basket, book, book_with, explain_at_noon, net_total, price_and_check, summarize, unit_prices,
    usd,
};
use itertools::Itertools;
use promotions::{Explanation, Pricing};

fn check_in(keys: &str, promotions: &[&str], lines: &str, expected: &str) -> Pricing {
    let basket = basket(lines);
    let pricing = price_and_check(&book_with(keys, promotions), &basket);
    assert_eq!(summarize(&pricing), expected, "{promotions:?} {lines:?}");
    assert!(pricing.proven, "{promotions:?} {lines:?}");
    pricing
}

fn check(promotions: &[&str], lines: &str, expected: &str) -> Pricing {
    check_in("", promotions, lines, expected)
}

/// Like `check`, but also compares the result with a listed case.
fn check_case(id: &str, promotions: &[&str], lines: &str, expected: &str) -> Pricing {
    let pricing = check(promotions, lines, expected);
    assert_case(id, &basket(lines), &pricing);
    pricing
}

const DESK_PROMOTIONS: [&str; 2] = [
    r#"bogo: cheapest = { of = 2 }; items = ["keyboard", "mouse"]"#,
    r#"simple: percent_off = 40; items = ["keyboard", "mouse"]"#,
];

#[test]
fn the_best_deal_is_found_among_competing_offers() {
    check_case(
        "opt-01",
        &DESK_PROMOTIONS,
        "keyboard 2 2000",
        "bogo 2000: 1=2000",
    );
    check_case(
        "opt-03",
        &DESK_PROMOTIONS,
        "keyboard 1 2000, mouse 1 1000",
        "simple 1200: 1=800 2=400",
    );
    check_case(
        "opt-04",
        &DESK_PROMOTIONS,
        "keyboard 2 2000, mouse 1 1000",
        "bogo 2000: 1=2000, simple 400: 2=400",
    );
}

#[test]
fn the_largest_saving_first_is_not_always_best() {
    let meal = r#"meal: set = { price = "4.50", parts = [{ items = ["coke"] }, { items = ["sandwich"] }, { items = ["bar"] }] }"#;
    let coke = r#"coke: cheapest = { of = 2 }; items = ["coke"]"#;
    let lines = "coke 2 200, sandwich 2 300, bar 2 100";
    let expected = "meal 300: 1=100 2=150 3=50";
    check_case("opt-07", &[meal, coke], lines, expected);
}

#[test]
fn distinct_titles_are_grouped_optimally() {
    let books = r#"books: different = [{ titles = 2, percent_off = 5 }, { titles = 3, percent_off = 10 }, { titles = 4, percent_off = 20 }, { titles = 5, percent_off = 25 }]; attributes = { kind = ["book"] }"#;
    let check = |copies: &[i64], expected: i64| {
        let lines = copies
            .iter()
            .zip(1..)
            .map(|(copies, title)| format!("book{title} {copies} 800 kind=book"))
            .join(", ");
        let basket = basket(&lines);
        let pricing = price_and_check(&book(&[books]), &basket);
        assert_eq!(net_total(&pricing, &basket), expected, "{copies:?}");
        assert!(pricing.proven);
        (basket, pricing)
    };
    let (basket, pricing) = check(&[2, 2, 2, 1, 1], 5120);
    assert_case("potter-01", &basket, &pricing);
    let (basket, pricing) = check(&[1, 1], 1520);
    assert_case("potter-02", &basket, &pricing);
    check(&[3], 2400);
    check(&[1, 1, 1, 1, 1], 3000);
    check(&[5, 5, 4, 5, 4], 14_120);
}

#[test]
fn total_discounts_apply_in_priority_order() {
    let ten = r#"ten: total_amount_off = "10.00"; priority = 1"#;
    let fifth = "fifth: total_percent_off = 20; priority = 4";
    check_case(
        "stack-01",
        &[ten, fifth],
        "mug 1 10000",
        "fifth 2000: 1=2000, ten 1000: 1=1000",
    );
}

#[test]
fn an_exclusive_promotion_excludes_all_others() {
    let ten = r#"ten: total_amount_off = "10.00"; priority = 5"#;
    let fifth = r#"fifth: total_percent_off = 20; priority = 1; exclusive = "always""#;
    let lines = "mug 1 10000";
    check_case("stack-03", &[ten, fifth], lines, "fifth 2000: 1=2000");
    // An exclusive promotion wins even if the others would save more, unless it has `exclusive =
    // "if-better"`.
    let half = "half: total_percent_off = 50";
    check(&[half, fifth], "mug 1 10000", "fifth 2000: 1=2000");
    let better = fifth.replace("always", "if-better");
    check(&[half, &better], "mug 1 10000", "half 5000: 1=5000");
    check(&[ten, &better], "mug 1 10000", "fifth 2000: 1=2000");
}

#[test]
fn groups_compound_within_and_compete_across() {
    let groups = "[[group]]\nid = \"ninety-nine\"\nwithin = \"chain\"\nacross = \"compete\"\n\
                  [[group]]\nid = \"zero\"\nwithin = \"chain\"\nacross = \"compete\"\n";
    let pricing = check_in(
        groups,
        &[
            r#"a: percent_off = 10; items = ["p"]; group = "ninety-nine""#,
            r#"b: percent_off = 20; items = ["p"]; group = "ninety-nine""#,
            r#"c: percent_off = 15; items = ["p"]; group = "zero""#,
        ],
        "p 1 10000",
        "a 1000: 1=1000, b 1800: 1=1800",
    );
    assert_case("concur-01", &basket("p 1 10000"), &pricing);
}

#[test]
fn percentages_chain_or_add() {
    let promotions = [
        r#"five: percent_off = 5; items = ["p"]; group = "g""#,
        r#"ten: percent_off = 10; items = ["p"]; priority = 1; group = "g""#,
    ];
    let group = |within: &str| format!("[[group]]\nid = \"g\"\nwithin = \"{within}\"\n");
    // Discounts on totals are applied one after another, unless their group has `within = "add"`.
    let totals = [
        r#"five: total_percent_off = 5; group = "g""#,
        r#"ten: total_percent_off = 10; priority = 1; group = "g""#,
    ];

    let lines = "p 1 10000";
    for (id, within, expected) in [
        ("chain-01", "chain", "five 450: 1=450, ten 1000: 1=1000"),
        ("chain-02", "add", "five 500: 1=500, ten 1000: 1=1000"),
    ] {
        let pricing = check_in(&group(within), &promotions, lines, expected);
        assert_case(id, &basket(lines), &pricing);
        check_in(&group(within), &totals, lines, expected);
    }
    check_in(&group("first"), &promotions, lines, "ten 1000: 1=1000");
}

#[test]
fn a_threshold_uses_the_running_total_and_reports_the_shortfall() {
    let promotions = [
        "first: total_percent_off = 10; priority = 2",
        r#"second: total_percent_off = 20; priority = 1; needs = [{ spend_over = "100.00", of = "running" }]"#,
    ];
    let lines = "cart 1 10500";
    check_case("thresh-order", &promotions, lines, "first 1050: 1=1050");
    let book = book(&promotions);
    let explained = explain_at_noon(&book, &basket(lines));
    let second = &explained.verdicts[1];
    // The running total is 94.50, so the customer must spend another 5.51 to exceed 100.00.
    assert_eq!(second.why, Explanation::ShortOfAmount { amount: usd(551) });
    // Based on the list price, the threshold is reached.
    let on_list = promotions[1].replace(", of = \"running\"", "");
    check(
        &[promotions[0], &on_list],
        lines,
        "first 1050: 1=1050, second 1890: 1=1890",
    );
}

#[test]
fn the_highest_reached_step_applies_regardless_of_file_order() {
    let fifty = r#"{ spend = "50.00", amount_off = "5.00" }"#;
    let hundred = r#"{ spend = "100.00", percent_off = 15 }"#;
    for steps in [[fifty, hundred], [hundred, fifty]] {
        let steps = format!("a: total_steps = [{}]", steps.join(", "));
        check(&[&steps], "coat 1 10000", "a 1500: 1=1500");
        check(&[&steps], "coat 1 6000", "a 500: 1=500");
    }
}

#[test]
fn one_item_qualifies_and_another_is_rewarded() {
    check_case(
        "cross-01",
        &[
            r#"jackets: percent_off = 10; items = ["jacket"]; needs = [{ units = 1, items = ["trousers"] }]"#,
        ],
        "trousers 1 8000, jacket 1 10000",
        "jackets 1000: 2=1000",
    );
}

#[test]
fn a_promotion_can_have_two_benefits() {
    let jackets = r#"jackets: needs = [{ spend = "500.00" }]; [[promotion.gives]]; percent_off = 20; items = ["jacket"]; [[promotion.gives]]; total_amount_off = "50.00""#;
    let lines = "jacket 7 10000";
    check_case("cross-02", &[jackets], lines, "jackets 19000: 1=19000");
    // The 20% off the jackets accounts for 140.00 of the 190.00 discount.
    let line_alone =
        r#"jackets: percent_off = 20; items = ["jacket"]; needs = [{ spend = "500.00" }]"#;
    check(&[line_alone], lines, "jackets 14000: 1=14000");
    // Two percentages in the same promotion add up.
    let shirts = r#"shirts: [[promotion.gives]]; percent_off = 20; price_from = "30.00"; price_to = "150.00"; [[promotion.gives]]; percent_off = 10; items = ["shirt"]"#;
    let lines = "shirt 1 10000, mug 1 2000";
    check_case("multi-02", &[shirts], lines, "shirts 3000: 1=3000");
}

#[test]
fn sets_repeat_and_need_the_free_unit_in_the_basket() {
    // "Buy three, get one free" makes one unit in every four free. With 75 units, there are 18 complete sets
    // and three units left over.
    let of_four = r#"cabinets: cheapest = { of = 4 }; items = ["cabinet"]"#;
    let pricing = check(&[of_four], "cabinet 75 32000", "cabinets 576000: 1=576000");
    assert_eq!(pricing.applied[0].times, 18);
    // With 100 units, the customer pays for 75 and gets 25 free.
    let lines = "cabinet 100 32000";
    let pricing = check_case("bxgy-02", &[of_four], lines, "cabinets 800000: 1=800000");
    assert_eq!(pricing.applied[0].times, 25);

    // If one unit in every three is free, 25 of the 75 units are free.
    let of_three =
        r#"cabinets: cheapest = { of = 3 }; items = ["cabinet"]; spread_over = "reward""#;
    let pricing = check(&[of_three], "cabinet 75 32000", "cabinets 800000: 1=800000");
    let free = unit_prices(&pricing, 1)
        .iter()
        .filter(|price| **price == 0)
        .count();
    assert_eq!(free, 25);
    let table = r#"table: set = { parts = [{ items = ["drawer"] }, { items = ["table"], percent_off = 100 }] }; spread_over = "reward""#;
    let pricing = check_case(
        "bxgy-04",
        &[table],
        "drawer 3 2500, table 1 4000000",
        "table 4000000: 2=4000000",
    );
    assert_eq!(pricing.applied[0].times, 1);
    let explained = explain_at_noon(&book(&[table]), &basket("drawer 3 2500"));
    assert_eq!(
        explained.verdicts[0].why,
        Explanation::ShortOfUnits { units: 1 }
    );
}

#[test]
fn tax_is_computed_on_the_discounted_price() {
    let check = |promotion: &str, line: &str, expected: (i64, i64)| {
        let basket = basket(line);
        let pricing = price_and_check(&book(&[promotion]), &basket);
        assert_eq!(
            tax_and_total(&pricing, &basket),
            expected,
            "{promotion} {line}"
        );
        (basket, pricing)
    };
    let fifth = r#"fifth: percent_off = 20; items = ["cabinet"]; needs = [{ spend = "320.00", tax = "net" }]"#;
    let (basket, pricing) = check(fifth, "cabinet 1 32000 tax:15", (3840, 29_440));
    assert_case("tax-01", &basket, &pricing);
    check(fifth, "cabinet 1 36800 vat:15", (0, 29_440));
    check(fifth, "cabinet 1 36799 vat:15", (0, 36_799));
    let ten = r#"ten: total_amount_off = "10.00""#;
    let (basket, pricing) = check(ten, "item 1 5000 tax:20", (800, 4800));
    assert_case("tax-04", &basket, &pricing);
    let (basket, pricing) = check(ten, "item 1 6000 vat:20", (0, 5000));
    assert_case("tax-05", &basket, &pricing);
    let gross = r#"fifth: percent_off = 20; items = ["cabinet"]; needs = [{ spend = "368.00", tax = "gross" }]"#;
    check(gross, "cabinet 1 32000 tax:15", (3840, 29_440));
}

#[test]
fn discounts_never_exceed_the_total_and_skip_fees() {
    let ten = r#"ten: total_amount_off = "10.00""#;
    let lines = "item 1 100 tax:20, shipping 1 500 fee";
    let pricing = check_case("floor-01", &[ten], lines, "ten 100: 1=100");
    assert_eq!(tax_and_total(&pricing, &basket(lines)), (0, 500));
    // Fees are discounted only by promotions that select fees.
    let free = r#"free-delivery: percent_off = 100; fees = true; items = ["shipping"]; needs = [{ spend = "1.00" }]"#;
    check(&[free], lines, "free-delivery 500: 2=500");
}

#[test]
fn the_remainder_follows_the_remainder_rule() {
    let off = |amount: &str, more: &str| format!("off: total_amount_off = \"{amount}\"{more}");
    check_case(
        "prorate-01",
        &[&off("2.99", "")],
        "a 1 4300, b 1 1400, c 1 2300",
        "off 299: 1=161 2=52 3=86",
    );
    let lines = "a 1 200, b 1 200, c 1 200";
    let needs = "; needs = [{ units = 2 }]";
    check(&[&off("4.00", needs)], lines, "off 400: 1=134 2=133 3=133");
    let last = format!("{needs}; remainder = \"last\"");
    check_case(
        "prorate-07",
        &[&off("4.00", &last)],
        lines,
        "off 400: 1=133 2=133 3=134",
    );
    let first = format!("{needs}; remainder = \"first\"");
    check(&[&off("4.00", &first)], lines, "off 400: 1=134 2=133 3=133");
    let three = r#"three: n_for = { units = 3, price = "1.00" }; items = ["item"]"#;
    let last = format!("{three}; remainder = \"last\"");
    let lines = "item 3 50";
    let pricing = check_case("group-01", &[&last], lines, "three 50: 1=50");
    assert_eq!(unit_prices(&pricing, 1), [34, 34, 32]);
    let pricing = check(&[three], "item 3 50", "three 50: 1=50");
    assert_eq!(unit_prices(&pricing, 1), [34, 33, 33]);
}

#[test]
fn discount_blocked_by_a_floor_moves_to_other_lines() {
    let pricing = check_case(
        "floor-03",
        &[r#"off: total_amount_off = "25.00""#],
        "shirt 1 5000 floor:4500, mug 3 2000",
        "off 2500: 1=500 2=2000",
    );
    assert_eq!(unit_prices(&pricing, 1), [4500]);
    assert_eq!(unit_prices(&pricing, 2), [1334, 1333, 1333]);
}

#[test]
fn a_set_discount_is_spread_over_qualifying_and_rewarded_units() {
    let ties = r#"ties: set = { parts = [{ units = 2, items = ["shirt"] }, { units = 1, items = ["tie"], percent_off = 10 }] }"#;
    let lines = "shirt 5 1000, tie 3 1000";
    let pricing = check_case("return-00", &[ties], lines, "ties 200: 1=132 2=68");
    assert_eq!(unit_prices(&pricing, 1), [1000, 967, 967, 967, 967]);
    assert_eq!(unit_prices(&pricing, 2), [1000, 966, 966]);
    // Each set saves 100 cents, of which 66 cents go to its two shirts.
    assert_case("return-01", &basket(lines), &pricing);
    assert_eq!(pricing.total_paid(), usd(7800));
    // Alternatively, only the rewarded units carry the discount.
    let kept = format!("{ties}; spread_over = \"reward\"");
    let pricing = check(&[&kept], lines, "ties 200: 2=200");
    assert_eq!(unit_prices(&pricing, 2), [1000, 900, 900]);
}

#[test]
fn buy_two_get_one_free() {
    let free = r#"free: cheapest = { of = 3 }; items = ["a"]"#;
    let lines = "a 3 1399";
    let pricing = check_case("return-04", &[free], lines, "free 1399: 1=1399");
    assert_eq!(unit_prices(&pricing, 1), [933, 933, 932]);
    assert_eq!(pricing.total_paid(), usd(2798));
}

#[test]
fn a_brand_matches_in_any_case() {
    let book = book(&[r#"sale: percent_off = 10; brands = ["ACME"]"#]);
    for (brand, off) in [("ACME", 100), ("Acme", 100), ("Acne", 0)] {
        let pricing = price_and_check(&book, &basket(&format!("coat 1 1000 by:{brand}")));
        assert_eq!(pricing.total().minor(), off, "{brand}");
    }
}
