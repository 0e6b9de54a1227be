//! Tests of commands that need external data. The data is fetched and the command is decided again. If the
//! data is unavailable, the command is refused or proceeds without it.

use money::{Quantity, Unit};
use sale::Need;

use crate::fixture::Lane;
use crate::other_stores::{OTHER_STORE_RECEIPT, remote_receipt};
use crate::returns::SOLD;
use crate::terms::outcome;

#[test]
fn command_reports_the_data_it_needs() {
    let receipt = |code: &str| Need::Receipt(code.to_owned());
    let check = |before: &str, text: &str, expected: &[Need]| {
        let mut lane = Lane::after(&format!("{SOLD} / {before}"));
        lane.fetched.clear();
        // Head office is unreachable and the scale is empty, so most of these commands are refused.
        let _ = lane.submit(text);
        assert_eq!(lane.fetched, expected, "{before} / {text}");
    };
    check("", "scan 4006381333931", &[]);
    check("", "scan 4011", &[Need::Weight]);
    check("", "scan 4011 x 0.5", &[]);
    check("", "scan 1-000042-K7QF", &[]);
    check("", "scan 1-000042-k7qg", &[receipt("1-000042-K7QG")]);
    // A store needs nobody's help with a receipt that it has issued and still holds.
    check("", "return 3-000001 3", &[]);
    check("", "void receipt 3-000001 wrong sale", &[]);
    check("return 3-000001 3", "cash", &[]);
    check("", "return 2-000001 3", &[receipt("2-000001-K7QF")]);
    check(
        "",
        &format!("return {OTHER_STORE_RECEIPT} 3"),
        &[receipt(OTHER_STORE_RECEIPT)],
    );
    check("", "return milk 3", &[]);
    check("scan book", "cash", &[]);
    check("train / return 3-000001 3", "cash", &[]);
    check("scan book", "with credit C1-000042", &[]);
    check("scan book", "with credit C1-000042-K7QF", &[]);
    let credit = format!("with credit C{OTHER_STORE_RECEIPT}");
    check("scan book", &credit, &[receipt(OTHER_STORE_RECEIPT)]);
}

#[test]
fn fetches_needed_data_or_refuses() {
    // Checks the result of the last command, first when all data is available and then when none is.
    let check = |commands: &str, fetched: &str, unavailable: &str| {
        for (is_available, expected) in [(true, fetched), (false, unavailable)] {
            let mut lane = Lane::after(SOLD);
            if is_available {
                lane.on_scale = Some(Quantity::from_milli(455, Unit::Kilogram));
                lane.head_office
                    .insert(OTHER_STORE_RECEIPT.to_owned(), remote_receipt());
            }

            let mut output = String::new();
            for text in commands.split(" / ") {
                output = outcome(&mut lane, text);
            }
            assert!(output.contains(expected), "{commands}: {output}");
        }
    };
    check("scan 4011", "0.455 kg", "bananas is sold by weight");
    let unknown = format!("Receipt {OTHER_STORE_RECEIPT} is from another store.");
    let scanned = format!("That is receipt {OTHER_STORE_RECEIPT}.");
    check("scan 3R1K7QG00000000", &scanned, &unknown);
    check(&format!("return {OTHER_STORE_RECEIPT} 3"), "book", &unknown);
    // This store's own items can be returned whether or not head office is reachable.
    check(
        "return 3-000001 3 / cash",
        "receipt 3-000002",
        "receipt 3-000002",
    );
    let credit = format!("scan book / with credit C{OTHER_STORE_RECEIPT}");
    check(&credit, "Harbour Street Market", "another store: K7QG");
}
