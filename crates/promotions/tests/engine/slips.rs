//! What a merchandiser is told about typical mistakes.

use money::Currency;
use promotions::{CheckItem, PromotionFile, check};

use crate::common::usd;

#[track_caller]
fn told(keys: &str, expected: &[&str]) {
    let lager = CheckItem {
        item: "lager".into(),
        department: "beer-wine".into(),
        brand: None,
        price: usd(1299),
        cost: None,
        floor: None,
        attributes: Default::default(),
        fee: false,
    };
    let text = format!(
        "schema = 1\n[[promotion]]\nid = 'a'\nname = 'a'\n{}",
        keys.replace("; ", "\n")
    );
    let said: Vec<String> = match PromotionFile::parse(&text) {
        Ok(file) => check(&file, Currency::USD, &[lager])
            .iter()
            .map(ToString::to_string)
            .collect(),
        Err(problems) => problems.iter().map(ToString::to_string).collect(),
    };
    assert_eq!(said.len(), expected.len(), "{said:?}");
    assert!(
        said.iter()
            .zip(expected)
            .all(|(said, part)| said.contains(part)),
        "{said:?}"
    );
}

#[test]
fn r1_every_name_that_matches_nothing_is_reported() {
    told("percent_off = 5; departments = ['Beer & Wine']", &[]);
    told(
        "total_percent_off = 5; except = { items = ['99999'], brands = ['Fizz'] }",
        &["brand 'Fizz'", "item '99999'"],
    );
    told(
        "points = 5; needs = [{ units = 1, departments = ['Produce'] }]",
        &["department 'Produce'"],
    );
    told(
        "prices = { ale = 1 }; who.bought.items = ['stout']",
        &["item 'ale'", "item 'stout'"],
    );
}

#[test]
fn r8_slips_get_the_right_advice() {
    told(
        "total_percent_off = 5; exclude = ['lager']",
        &["did you mean except?"],
    );
    told(
        "discount = 20; everything = true",
        &["did you mean percent_off?"],
    );
    told(
        "percent_off = 20; category = ['a']",
        &["did you mean departments?"],
    );
    told(
        "n_for = { units = 3, price = 2 }; everything = true",
        &["3 for 2.00?"],
    );
    told(
        "n_for = { units = 3, price = '2.00' }; everything = true",
        &[],
    );
    told("points = 1; coupon = “BIG SALE”", &["typographic quotes"]);
    told("points = 1; zone = 'EST'", &["no summer time"]);
    told("total_percent_off = 0.2", &["less than 1%"]);
}

#[test]
fn what_would_silently_mean_something_else_is_told() {
    told(
        "total_percent_off = 10; items = []",
        &["the list of goods is empty"],
    );
    told(
        "total_percent_off = 2; tender = 'Credit Card'",
        &["did you mean 'card'"],
    );
    told(
        "total_percent_off = 2; tender = 'giftcard'",
        &["did you mean 'gift-card'"],
    );
    told("total_percent_off = 2; tender = 'Cash'", &[]);
    told(
        "total_percent_off = 2; funded_by = 'manufactuer'",
        &["did you mean 'manufacturer'"],
    );
    told(
        "items = ['lager']; steps = [{ units = 3, percent_off = 20 }, { units = 5, percent_off = 10 }]",
        &["gets 10% off instead of 20%"],
    );
}
