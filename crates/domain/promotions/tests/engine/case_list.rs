//! Lists the worked examples that the tests in `cases` are based on, and checks that each one has a test.
//!
//! The examples come from a third-party file, `cases.json`. The list is checked against that file if it is
//! available, either in the `LANEMESH_DATA` directory or in a sibling directory named `promotions`.

use std::path::PathBuf;

use money::Rounding;
use promotions::{Basket, Pricing};
use serde_json::Value;

/// The source of the tests, which is searched for case ids.
const TESTS: &str = include_str!("cases.rs");

/// Each case's id, its discount, and its total including tax and fees, in cents.
const CASES: [(&str, i64, i64); 28] = [
    ("opt-01", 2000, 2000),
    ("opt-03", 1200, 1800),
    ("opt-04", 2400, 2600),
    ("opt-07", 300, 900),
    ("potter-01", 1280, 5120),
    ("potter-02", 80, 1520),
    ("stack-01", 3000, 7000),
    ("stack-03", 2000, 8000),
    ("concur-01", 2800, 7200),
    ("chain-01", 1450, 8550),
    ("chain-02", 1500, 8500),
    ("thresh-order", 1050, 9450),
    ("cross-01", 1000, 17_000),
    ("cross-02", 19_000, 51_000),
    ("multi-02", 3000, 9000),
    ("bxgy-02", 800_000, 2_400_000),
    ("bxgy-04", 4_000_000, 7500),
    ("tax-01", 6400, 29_440),
    ("tax-04", 1000, 4800),
    ("tax-05", 1000, 5000),
    ("floor-01", 100, 500),
    ("prorate-01", 299, 7701),
    ("prorate-07", 400, 200),
    ("floor-03", 2500, 8500),
    ("group-01", 50, 100),
    ("return-00", 200, 7800),
    ("return-01", 200, 7800),
    ("return-04", 1399, 2798),
];

/// Asserts that a pricing has the discount and total listed for the case.
pub fn assert_case(id: &str, basket: &Basket, pricing: &Pricing) {
    let listed = CASES.iter().find(|(listed, ..)| *listed == id);
    let (_, discount, total) = listed.unwrap_or_else(|| panic!("the case {id} is not listed"));
    assert_eq!(pricing.total().minor(), *discount, "{id}");
    assert_eq!(tax_and_total(pricing, basket).1, *total, "{id}");
}

/// Returns the tax on the discounted lines and the total including that tax. The tax is computed the same way
/// as on the register.
pub fn tax_and_total(pricing: &Pricing, basket: &Basket) -> (i64, i64) {
    let mut tax = 0;
    let mut total = 0;
    for line in &basket.lines {
        let net = line.extended - crate::common::line_discount(pricing, line.line);
        total += net.minor();
        if let Some((rate, false)) = line.tax {
            tax += net.share(rate, Rounding::HalfUp).minor();
        }
    }
    (tax, total + tax)
}

#[test]
fn every_case_has_a_test() {
    let (_, tests) = TESTS.split_once("#[test]").unwrap();
    for (id, ..) in CASES {
        let named = format!("\"{id}\",");
        assert!(tests.contains(&named), "no test covers {id}");
    }
}

/// Loads `cases.json`, or returns `None` if it is not available.
fn cases_file() -> Option<Value> {
    let dir = PathBuf::from(std::env::var_os("LANEMESH_DATA")?);
    let beside = dir.join("../promotions");
    let found = [dir, beside].map(|dir| std::fs::read(dir.join("cases.json")));
    let bytes = found.into_iter().find_map(Result::ok)?;
    Some(serde_json::from_slice(&bytes).unwrap())
}

#[test]
fn the_list_matches_the_cases_file() {
    let Some(file) = cases_file() else {
        testkit::notice(
            "SKIPPED, because promotions/cases.json is not in or next to LANEMESH_DATA",
        );
        return;
    };
    let cases = file["cases"].as_array().unwrap();
    let ids: Vec<&str> = cases
        .iter()
        .map(|case| case["id"].as_str().unwrap())
        .collect();
    assert_eq!(ids, CASES.map(|(id, ..)| id));
    let mut compared = 0;
    for (case, (id, discount, total)) in cases.iter().zip(CASES) {
        let expected = &case["expected"];
        for (key, ours) in [
            ("discount_cents", discount),
            ("total_cents", total),
            ("sale_total_cents", total),
        ] {
            if let Some(theirs) = expected[key].as_i64() {
                assert_eq!(theirs, ours, "{id} {key}");
                compared += 1;
            }
        }
    }
    assert!(compared >= CASES.len() / 2, "{compared}");
}
