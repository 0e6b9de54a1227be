//! Tests the explanation given for each promotion.

use promotions::Explanation;

use crate::common::{basket, book, explain_at_noon};

fn check(promotion: &str, lines: &str, expected: &str) {
    let explained = explain_at_noon(&book(&[promotion]), &basket(lines));
    assert_eq!(explained.verdicts[0].why.to_string(), expected);
}

#[test]
fn an_applied_promotion_lists_its_units() {
    check(
        r#"pens: n_for = { units = 3, price = "2.50" }; items = ["pen"]"#,
        "pen 4 100",
        "applied, 0.50 off 3 of line 1",
    );
    check(
        "all: total_percent_off = 10",
        "tea 1 1000, pen 2 500, mug 1 500, cup 1 500",
        "applied, 3.00 off 4 lines",
    );
}

#[test]
fn a_capped_promotion_reports_the_withheld_amount() {
    check(
        r#"tenth: total_percent_off = 10; cap = "5.00""#,
        "tea 2 4000, mug 1 1000",
        "applied, 5.00 off 2 of line 1, 1 of line 2, 4.00 more withheld by a cap or a floor price",
    );
}

#[test]
fn losers_beyond_the_repricing_limit_are_reported_as_not_chosen() {
    let promotions: Vec<String> = (0..1_010)
        .map(|number| format!("p{number:04}: percent_off = {}", 10 + number / 1_009))
        .map(|keys| keys + r#"; items = ["tea"]"#)
        .collect();
    let explained = explain_at_noon(&book(&promotions), &basket("tea 1 1000"));
    let count = |is: fn(&Explanation) -> bool| {
        let explanations = explained.verdicts.iter().map(|verdict| &verdict.why);
        explanations.filter(|why| is(why)).count()
    };
    assert_eq!(count(|why| matches!(why, Explanation::Applied { .. })), 1);
    assert_eq!(
        count(|why| matches!(why, Explanation::Beaten { .. })),
        1_000
    );
    assert_eq!(count(|why| *why == Explanation::NotChosen), 9);
}
