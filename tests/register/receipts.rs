//! The list of receipts, against real lanes.

use super::driver::TestStore;
use crate::common::*;

#[test]
#[ignore = "slow; run with --include-ignored"]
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
            .key("Shift+F12");
        first.wait_for_view("the sale is paid", |view| view.register.receipts == number);
    }
    store.wait_replicated();

    second
        .sign_in(Role::Manager)
        .key("F8")
        .tap("Receipts")
        .wait_for("1-000033");
    assert_lacks!(second.text(), "1-000001");
    second.key("Tab").key("End").screenshot("receipts");
    second.type_text(customer.field(catalog::CustomerField::Name));
    second.wait_for("1-000001").wait_until_gone("1-000033");
    second
        .tap("Void receipt")
        .tap("Rung up by mistake")
        .key("Ctrl+Enter");
    second.wait_until("the sheets close", |model| model.sheets.is_empty());
    second
        .key("F8")
        .tap("Receipts")
        .wait_for("2-000001")
        .type_text("1-000001")
        .wait_for("Voided");
}
