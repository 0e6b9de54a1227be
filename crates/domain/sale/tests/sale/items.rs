//! Tests of items with special rules: open prices, serial numbers, linked items, kits and tare weights.

use model::{CART_LINES_MAX, CartEvent, Event, Refusal};

use crate::commands::refuse;
use crate::fixture::Lane;

/// Runs `commands`, then asserts that `last` produces the expected events.
#[track_caller]
fn check(commands: &str, last: &str, expected: &str) {
    crate::commands::check(&format!("in 102 7391 / open / {commands}"), last, expected);
}

#[track_caller]
fn refused(commands: &str, last: &str, expected: &str) {
    refuse(&format!("in 102 7391 / open / {commands}"), last, expected);
}

#[test]
fn prompts_for_an_open_price() {
    let mut lane = Lane::after("in 101 7391");

    let expected = Refusal::PriceNeeded {
        scanned: "gift".to_owned(),
        description: "gift".to_owned(),
    };
    lane.assert_refuses("scan gift", expected);
    refused("", "sell cheese at 19.90", "sold by weight");
    refused("", "sell gift at -1", "negative");
    refused("", "sell gift at much", "not an amount");
    refused(
        "",
        "sell gift at 10000000001",
        "over the maximum amount for one line",
    );
    refused("", "sell 2112345006789 at 1.00", "ham has a fixed price");
    // Otherwise `sell` behaves like `scan`.
    check("", "sell yogurt x 2", "line 1: 2 yogurt at 1.00");
    refused("", "sell nothing at 1", "No item has the code");
    refused("", "sell SPRING at 1", "one at a time");
}

#[test]
fn accepts_only_valid_serial_numbers_that_are_not_in_the_sale() {
    refused("", "sell phone no S*1", "cannot be stored");
    check(
        "sell phone no SN-1",
        "sell phone no SN-2",
        "line 2: 1 phone at 299.00",
    );
    check(
        "sell phone no SN-1 / void 1",
        "sell phone no SN-1",
        "line 2: 1 phone at 299.00",
    );
}

#[test]
fn linked_items_are_added_and_voided_together() {
    check(
        "scan water / scan yogurt",
        "void 1",
        "line 1 void / line 2 void",
    );
    check(
        "scan water / void 1",
        "scan water",
        "line 3: 1 water at 0.90 / line 4: 1 bottle at 0.25",
    );
    check(
        "age 21",
        "scan crate",
        "line 1: 1 crate at 9.00 / line 2: 1 bottle at 0.25 / line 3: 1 wine at 12.00",
    );
}

#[test]
fn linked_items_count_toward_the_line_limit() {
    let mut lane = Lane::after("in 102 7391");
    for _ in 0..CART_LINES_MAX - 1 {
        lane.run("scan yogurt");
    }
    lane.assert_refusal_says("scan water", "the most a sale can have");
    lane.run("scan yogurt");
}

#[test]
fn kit_line_records_its_components() {
    let mut lane = Lane::after("in 102 7391 / scan hamper x 2 / cash");
    let receipt = lane.receipt().clone();
    assert_eq!(receipt.lines.len(), 1);
    let parts: Vec<_> = receipt.lines[0]
        .detail
        .kit
        .iter()
        .map(|part| (part.item.0.as_str(), part.milli))
        .collect();
    assert_eq!(parts, [("milk", 2000), ("bananas", 500)]);
    // A return uses the components that were sold, even if the kit has changed since.
    for item in &mut lane.reference.items {
        item.selling.kit.clear();
    }
    let events = lane.submit("return 3-000001 1 x 1").unwrap();
    let Some(Event::Cart(CartEvent::LineAdded { line, .. })) = events.last() else {
        panic!("{events:?}")
    };
    assert_eq!(line.detail.kit, receipt.lines[0].detail.kit);
}

#[test]
fn a_corrected_weight_must_exceed_the_tare() {
    refused(
        "scan nuts x 0.250",
        "line 1 x 0.010",
        "not more than the tare of 20 g",
    );
}

#[test]
fn checks_a_date_of_birth() {
    // Today is 2026-11-27.
    check(
        "born 2005-11-27",
        "scan 96385074",
        "line 1: 1 wine at 12.00",
    );
    check("", "born 1999-12-31", "age 26 seen by 102");
    refused("", "born 2027-01-01", "not a date of birth");
}

#[test]
fn sell_command_can_be_approved() {
    check(
        "",
        "103: sell gift at 4.50",
        "103 approved sell / line 1: 1 gift at 4.50",
    );
}
