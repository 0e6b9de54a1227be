//! The list of receipts and the short sheets, against real lanes.

use super::driver::TestStore;
use crate::common::*;

#[test]
fn a_receipt_from_another_register_is_found_and_voided() {
    let store = TestStore::start(2);
    let mut first = store.window(1);
    let mut second = store.window(2);
    first.sign_in(Role::Manager).type_text("500002").key("F5");
    first.wait_until("the customer is added", |model| model.customer.is_some());
    let customer = first.model().customer.clone().unwrap().found;
    for number in 1..=33 {
        first
            .scan(if number == 1 { "4225" } else { "4046" })
            .key("F12")
            .key("F12");
        first.wait_until("the sale is paid", |model| {
            model
                .view
                .as_ref()
                .is_some_and(|view| view.register.receipts == number)
        });
    }
    block_on(store.processes.wait_replicated());

    second
        .sign_in(Role::Manager)
        .key("F8")
        .tap("Receipts")
        .wait_for("1-000033");
    assert!(!second.sees("1-000001"), "{}", second.text());
    second.key("Tab").key("End").screenshot("receipts");
    second.type_text(customer.field(catalog::CustomerField::Name));
    second.wait_for("1-000001").wait_until_gone("1-000033");
    second
        .tap("Void receipt")
        .tap("Rung up by mistake")
        .tap("Void receipt");
    second.wait_until("the sheets close", |model| model.sheets.is_empty());
    second
        .key("F8")
        .tap("Receipts")
        .wait_for("2-000001")
        .type_text("1-000001")
        .wait_for("Voided");
}

#[test]
fn customers_are_created_edited_and_merged_on_sheets() {
    let store = TestStore::start(1);
    let mut window = store.window(1);
    window
        .sign_in(Role::Manager)
        .key("F5")
        .type_text("zzz")
        .tap("New customer");
    window
        .scan("Ines Quimby")
        .key("Enter")
        .scan("ines@example.com");
    window.wait_until("the customer is added", |model| model.customer.is_some());
    window
        .key("F5")
        .tap("Edit customer")
        .key("Enter")
        .scan("555-0150")
        .key("Enter");
    window.wait_for("The customer was saved.");
    window
        .key("F5")
        .tap("Edit customer")
        .wait_for("555-0150")
        .key("Escape");
    window.key("F5").tap("Merge").type_text("500004");
    window.wait_until("the duplicate is listed", |model| {
        model
            .sheet_page()
            .is_some_and(|page| page.find("500004").is_some())
    });
    window
        .key("ArrowDown")
        .key("Enter")
        .tap("Merge")
        .wait_until_gone("Choose the duplicate");
}
