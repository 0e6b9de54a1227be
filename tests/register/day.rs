//! The end of day, the reports and refunds of prepayments, on real lanes.

use super::driver::{TestDevices, TestStore, TestWindow};
use crate::common::*;

fn open_store(registers: usize) -> (TestStore, TestDevices) {
    let (store, devices) = TestStore::start_with_devices(registers);
    store.change_settings(|settings| {
        // Keep the start of the business day twelve hours away.
        settings.time_zone = "UTC".to_owned();
        settings.day_starts_at_hour = u8::try_from((now_ms() / 3_600_000 + 12) % 24).unwrap();
    });
    let items = "item_id,description,price,tax\nMUG,Mug,10,none\nPEN,Pen,2,none\n";
    store.import("items", items);
    store.import("promotions", "schema = 1\npromotion = []");
    (store, devices)
}

fn sell(window: &mut TestWindow, code: &str) {
    let before = window.view().register.receipts;
    window.scan(code).wait_for("1 item").key("Shift+F12");
    window.wait_for_view("a receipt", |view| view.register.receipts > before);
}

/// Counts $60 in the drawer of a register at which nobody has entered starting cash.
fn count(window: &mut TestWindow) {
    window.key("F9").tap("End of day");
    window.wait_for("No open sales").tap("Continue");
    window.tap("$10 ×").type_by_touch("6").tap("Review");
    window
        .tap("Starting cash")
        .type_by_touch("5000")
        .tap("Confirm count");
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn two_registers_end_a_day_that_nobody_opened() {
    let (mut store, devices) = open_store(2);
    let mut first = store.window(1);
    let mut second = store.window(2);
    sell(first.sign_in(Role::Manager), "MUG");
    sell(&mut first, "PEN");
    sell(second.sign_in(Role::Manager), "MUG");

    count(&mut second);
    second
        .wait_for("The drawer is balanced.")
        .wait_for("sales are synced");
    second
        .tap("Close register and run Z report")
        .wait_for("Z report 1 is saved");
    second
        .tap("Continue")
        .wait_for("at the last register")
        .tap("Done")
        .wait_for("first switch on the register that closes last");

    count(&mut first);
    first
        .wait_for("The cash is $2.00 short.")
        .wait_for("sales are synced");
    drop((first, second));
    block_on(store.lane(2).wait_replicated());
    block_on(store.lane(1).wait_caught_up_with(store.lane(2)));
    store.kill(2);
    store.attach(1, &devices);
    let mut first = store.window(1);
    first.tap("End of day");
    first
        .wait_for("counted and closed")
        .tap("Continue")
        .wait_for("The cash is $2.00 short.");
    first
        .tap("Close register and run Z report")
        .wait_for("Z report 1 was sent");
    assert_contains!(devices.wait_for_printout("Z report 1"), "-2.00");
    first
        .screenshot("day-z-report")
        .tap("Continue")
        .wait_for("No other register is still open");
    first
        .tap("Close store's day")
        .wait_for("The store's day is closed.")
        .wait_for("$22.00");
    assert_contains!(devices.wait_for_printout("Store Z report"), "22.00");
    first.screenshot("day-store-closed").tap("Print");
    assert_contains!(devices.wait_for_printout("REPRINT"), "Store Z report");
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_refunded_prepayment_is_printed_and_reported() {
    let (store, devices) = open_store(1);
    let mut window = store.window(1);
    window.sign_in(Role::Manager).scan("MUG").wait_for("1 item");
    window.type_text("4.00").key("F12");
    window.wait_until("a payment", |model| model.has_tenders());
    window.key("F7").wait_for("On hold").key("F7");
    window.wait_until("the sale", |model| model.has_tenders());
    window.key("Insert").tap("Cancel payments");
    assert_contains!(
        devices.wait_for_printout("Refund of prepayment"),
        "-4.00",
        "Approved by"
    );
    window.open_from_manager_menu("Print X report");
    assert_contains!(
        devices.wait_for_printout("X report"),
        "PREPAYMENTS REFUNDED"
    );
}
