//! Tests the messages that a merchandiser gets for typical mistakes.

use money::Currency;
use promotions::{PromotionFile, check};

use crate::common::messages;

#[track_caller]
fn check_messages(keys: &str, expected: &[&str]) {
    let lager = crate::findings::item("lager", "beer-wine", 1299);
    let text = format!(
        "schema = 1\n[[promotion]]\nid = 'a'\nname = 'a'\n{}",
        keys.replace("; ", "\n")
    );
    let messages = match PromotionFile::parse(&text) {
        Ok(file) => messages(&check(&file, Currency::USD, &[lager])),
        Err(problems) => messages(&problems),
    };
    assert_eq!(messages.len(), expected.len(), "{messages:?}");
    for (message, part) in messages.iter().zip(expected) {
        assert!(message.contains(part), "{messages:?}");
    }
}

#[test]
fn every_unknown_name_is_reported() {
    check_messages("percent_off = 5; departments = ['Beer & Wine']", &[]);
    check_messages(
        "total_percent_off = 5; except = { items = ['99999'], brands = ['Fizz'] }",
        &["brand 'Fizz'", "item '99999'"],
    );
    check_messages(
        "points = 5; needs = [{ units = 1, departments = ['Produce'] }]",
        &["department 'Produce'"],
    );
    check_messages(
        "prices = { ale = 1 }; who.bought.items = ['stout']",
        &["item 'ale'", "item 'stout'"],
    );
}

#[test]
fn common_mistakes_get_helpful_hints() {
    check_messages(
        "total_percent_off = 5; exclude = ['lager']",
        &["did you mean except?"],
    );
    check_messages(
        "discount = 20; everything = true",
        &["did you mean percent_off?"],
    );
    check_messages(
        "percent_off = 20; category = ['a']",
        &["did you mean departments?"],
    );
    check_messages(
        "n_for = { units = 3, price = 2 }; everything = true",
        &["3 for 2.00?", "90% or more off"],
    );
    check_messages(
        "n_for = { units = 3, price = '2.00' }; everything = true",
        &["90% or more off"],
    );
    check_messages("points = 1; coupon = “BIG SALE”", &["typographic quotes"]);
    check_messages("points = 1; zone = 'EST'", &["no daylight saving time"]);
    check_messages("total_percent_off = 0.2", &["less than 1%"]);
}

#[test]
fn a_misspelled_tender_is_refused_and_a_card_brand_is_not() {
    let parse = |tender: &str| {
        let keys = format!("id = 'a'\nname = 'a'\ntotal_percent_off = 2\ntender = '{tender}'");
        PromotionFile::parse(&format!("schema = 1\n[[promotion]]\n{keys}"))
    };
    let check = |tender: &str, meant: &str| {
        let problems = messages(&parse(tender).unwrap_err());
        let hint = format!("did you mean '{meant}'?");
        assert!(
            matches!(&problems[..], [one] if one.contains(&hint)),
            "{problems:?}"
        );
    };

    check("Credit Card", "card");
    check("giftcard", "gift-card");
    check("cheque", "check");
    for kind in catalog::TenderKind::WITH_RULES.map(|kind| kind.id()) {
        assert!(parse(kind).is_ok(), "{kind}");

        let (first, rest) = kind.split_at(1);
        let (second, rest) = rest.split_at(1);
        check(&format!("{first}{rest}"), kind);
        check(&format!("{first}{kind}"), kind);
        check(&format!("{second}{first}{rest}"), kind);
    }

    check_messages("total_percent_off = 2; tender = 'Cash'", &[]);
    for brand in ["visa", "Store Card", "jcb", "amex", "g-cash"] {
        assert!(parse(brand).is_ok(), "{brand}");
    }
}

#[test]
fn valid_but_misleading_values_are_reported() {
    check_messages(
        "total_percent_off = 10; items = []",
        &["the selection list is empty"],
    );
    check_messages(
        "total_percent_off = 2; funded_by = 'manufactuer'",
        &["did you mean 'manufacturer'"],
    );
    check_messages(
        "items = ['lager']; steps = [{ units = 3, percent_off = 20 }, { units = 5, percent_off = 10 }]",
        &["gets 10% off instead of 20%"],
    );
}
