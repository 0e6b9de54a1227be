//! Tests of items with special rules: open prices, serial numbers, linked items, kits and tare weights.

use model::{CartEvent, Command, Event, ItemCommand, Refusal};
use testkit::totals::assert_receipt_balances;

use crate::commands::refuse;
use crate::fixture::Lane;

/// Runs `commands`, then asserts that `last` produces the expected events.
#[track_caller]
fn check(commands: &str, last: &str, expected: &[&str]) {
    let mut lane = Lane::after(&format!("in 102 7391 / open / {commands}"));
    let shown = lane.events_of(last);
    assert_eq!(shown, expected, "{commands} / {last}");
}

#[track_caller]
fn refused(commands: &str, last: &str, expected: &str) {
    refuse(&format!("in 102 7391 / open / {commands}"), last, expected);
}

#[test]
fn prompts_for_an_open_price() {
    let mut lane = Lane::after("in 101 7391");
    let refusal = lane.submit("scan gift").unwrap_err();
    let expected = Refusal::PriceNeeded {
        scanned: "gift".to_owned(),
        description: "gift".to_owned(),
    };
    assert_eq!(refusal, expected);
    assert_eq!(refusal.hint(), "Enter the price.");
    check("", "sell gift at 4.50", &["line 1: 1 gift at 4.50"]);
    check("", "sell gift x 3 at 4.50", &["line 1: 3 gift at 4.50"]);
    check(
        "",
        "sell cheese x 0.200 at 19.90",
        &["line 1: 0.200 kg cheese at 19.90"],
    );
    refused("", "sell cheese at 19.90", "sold by weight");
    refused("", "sell gift at 0", "The charge cannot be zero");
    refused("", "sell gift at -1", "negative");
    refused("", "sell gift at much", "not an amount");
    refused(
        "",
        "sell gift at 10000000001",
        "over the maximum amount for one line",
    );
    refused("", "sell yogurt at 1.00", "yogurt has a fixed price");
    refused("", "sell 2112345006789 at 1.00", "ham has a fixed price");
    // Otherwise `sell` behaves like `scan`.
    check("", "sell yogurt x 2", &["line 1: 2 yogurt at 1.00"]);
    refused("", "sell nothing at 1", "No item has the code");
    refused("", "sell SPRING at 1", "one at a time");
}

#[test]
fn prompts_for_and_records_a_serial_number() {
    refused("", "scan phone", "needs its serial number");
    refused("", "sell phone x 2 no SN-1", "one at a time");
    refused("", "sell phone no S*1", "cannot be stored");
    refused("", "sell phone no 4111111111111111", "cannot be stored");
    refused(
        "sell phone no SN-1",
        "sell phone no SN-1",
        "already in this sale",
    );
    refused("sell phone no SN-1", "line 1 x 2", "one at a time");
    check(
        "sell phone no SN-1",
        "sell phone no SN-2",
        &["line 2: 1 phone at 299.00"],
    );
    check(
        "sell phone no SN-1 / void 1",
        "sell phone no SN-1",
        &["line 2: 1 phone at 299.00"],
    );
    // A phone's IMEI looks like a card number but is accepted.
    check(
        "",
        "sell phone no 356938035643809",
        &["line 1: 1 phone at 299.00"],
    );
    let mut lane = Lane::after("in 102 7391 / sell phone no SN-1 / cash");
    let receipt = lane.receipt().clone();
    let serial = receipt.lines[0].detail.marks.serial.as_deref();
    assert_eq!(serial, Some("SN-1"));
    for (command, expected) in [
        ("return 3-000001 1", "needs its serial number"),
        ("return 3-000001 1 no SN-2", "a different serial number"),
    ] {
        lane.assert_refusal_says(command, expected);
    }
    lane.run("return 3-000001 1 no SN-1 / cash");
    let back = lane.receipt().clone();
    assert_eq!(back.lines[0].detail.marks.serial.as_deref(), Some("SN-1"));
    assert_eq!(back.totals.total, -receipt.totals.total);
}

#[test]
fn linked_items_are_added_and_voided_together() {
    check(
        "",
        "scan water x 3",
        &["line 1: 3 water at 0.90", "line 2: 3 bottle at 0.25"],
    );
    check(
        "scan water",
        "line 1 x 4",
        &["line 1 now 4", "line 2 now 4"],
    );
    check(
        "scan water / scan yogurt",
        "void 1",
        &["line 1 void", "line 2 void"],
    );
    check(
        "scan water / void 1",
        "scan water",
        &["line 3: 1 water at 0.90", "line 4: 1 bottle at 0.25"],
    );
    refused("scan water", "void 2", "together with line 1");
    refused("scan water", "line 2 x 2", "together with line 1");
    refused(
        "",
        "scan broken",
        "together with item nowhere, which cannot be sold this way",
    );
    // A linked item gets the same checks as if it had been scanned.
    refused("", "scan crate", "wine: the customer must be 21 or older");
    check(
        "age 21",
        "scan crate",
        &[
            "line 1: 1 crate at 9.00",
            "line 2: 1 bottle at 0.25",
            "line 3: 1 wine at 12.00",
        ],
    );
    let mut lane = Lane::after("in 102 7391 / scan water x 2 / cash");
    assert_receipt_balances(lane.receipt());
    // The bottle can be returned separately.
    lane.run("return 3-000001 2 x 1 / cash");
    let back = lane.receipt();
    assert_eq!(back.totals.total.minor(), -25);
}

#[test]
fn linked_items_count_toward_the_line_limit() {
    let mut lane = Lane::after("in 102 7391");
    for _ in 0..model::CART_LINES_MAX - 1 {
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
    let parts: Vec<(&str, i64)> = receipt.lines[0]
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
fn subtracts_tare_from_an_entered_weight() {
    check("", "scan nuts x 0.250", &["line 1: 0.230 kg nuts at 10.00"]);
    check(
        "scan nuts x 0.250",
        "line 1 x 0.100",
        &["line 1 now 0.080 kg"],
    );
    refused("", "scan nuts x 0.020", "not more than the tare of 20 g");
    refused(
        "scan nuts x 0.250",
        "line 1 x 0.010",
        "not more than the tare of 20 g",
    );
    // No tare is subtracted if the item has none, or if the weight comes from a label.
    check(
        "",
        "scan 4011 x 0.250",
        &["line 1: 0.250 kg bananas at 1.29"],
    );
    check("", "scan 2312345004550", &["line 1: 0.455 kg ham at 8.99"]);
}

#[test]
fn refuses_to_return_a_non_returnable_item() {
    refuse(
        "in 102 7391 / scan razor / cash",
        "return 3-000001 1",
        "razor cannot be returned",
    );
}

#[test]
fn checks_age_once_per_sale() {
    refused(
        "",
        "scan 96385074",
        "wine: the customer must be 21 or older",
    );
    // Today is 2026-11-27.
    refused(
        "born 2005-11-28",
        "scan 96385074",
        "wine: the customer must be 21 or older",
    );
    check(
        "born 2005-11-27",
        "scan 96385074",
        &["line 1: 1 wine at 12.00"],
    );
    check(
        "born 1999-12-31 / scan 96385074",
        "scan 96385074",
        &["line 2: 1 wine at 12.00"],
    );
    check("", "born 1999-12-31", &["age 26 seen by 102"]);
    refused("", "born 2027-01-01", "not a date of birth");
    refused("", "born 31.12.1999", "not a date of birth");
    refused(
        "age 21 / scan 96385074 / cash / open",
        "scan 96385074",
        "must be 21 or older",
    );
}

#[test]
fn sell_command_can_be_approved() {
    let command = Command::Item(ItemCommand::Sell {
        code: "gift".to_owned(),
        quantity: None,
        price: Some("4.50".to_owned()),
        serial: None,
        chosen: Vec::new(),
        lot: None,
    });
    assert_eq!(command.name(), "sell");
    check(
        "",
        "103: sell gift at 4.50",
        &["103 approved sell", "line 1: 1 gift at 4.50"],
    );
}
