//! Payments against real lanes, including lanes that are killed or frozen.

use std::time::Duration;

use super::driver::{TestStore, TestWindow};
use crate::common::*;

/// A small avocado, which costs $0.99.
const AVOCADO: &str = "4046";

fn receipt_of(window: &TestWindow) -> &model::Receipt {
    window.model().receipt.as_ref().expect("a receipt")
}

fn signal(store: &TestStore, lane: usize, signal: Signal) {
    send_signal(store.lane(lane).process.pid(), signal);
}

#[track_caller]
fn assert_unpaid(window: &TestWindow) {
    let register = &window.view().register;
    assert_eq!(
        (register.receipts, window.model().has_tenders()),
        (0, false),
        "{}",
        window.text()
    );
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_payment_at_a_dead_register_is_never_replayed() {
    let mut store = TestStore::start(2);
    let mut first = store.window(1);
    let mut second = store.window(2);
    first.sign_in(Role::Supervisor);
    second
        .sign_in(Role::Cashier)
        .scan(AVOCADO)
        .scan("77000071")
        .wait_for("Item not found: 77000071");
    store.kill_once_copied(2);
    second.wait_for("This register is down");
    assert!(!second.sees("Connected"));
    second
        .tap("Exact cash")
        .wait_for("Not accepted")
        .screenshot("register-down");

    // The refused scan comes along with the sale.
    first
        .wait_for("Take over")
        .key("F7")
        .wait_for("Item not found: 77000071");
    first.tap("Dismiss").tap("Exact cash").wait_for("Paid");
    store.restart(2, &[]);
    second.wait_until("the lane to give up the sale", |model| {
        !model.disconnected && model.cart().is_none()
    });
    assert_unpaid(&second);
    store.wait_replicated();
    assert_eq!(block_on(store.receipt_count()), 1);
    assert_eq!(block_on(store.lane(1).status()).exceptions, 0);
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_payment_in_flight_is_looked_up_but_never_executed_late() {
    let mut store = TestStore::start(1);
    let mut window = store.window(1);
    window
        .sign_in(Role::Cashier)
        .scan(AVOCADO)
        .wait_for("1 item");
    // The lane is killed with the payment in its socket. Only the scan that follows is rung up.
    signal(&store, 1, Signal::Stop);
    window.tap("Exact cash");
    store.kill(1);
    window.wait_for("will not be repeated").scan(AVOCADO);
    store.restart(1, &[]);
    window.wait_for("was not recorded").wait_for("2 items");
    assert_unpaid(&window);

    // The lane is frozen, and finds the payment when it wakes up.
    signal(&store, 1, Signal::Stop);
    window.tap("Exact cash");
    std::thread::sleep(Duration::from_secs(4));
    signal(&store, 1, Signal::Continue);
    window.wait_until("the response", |model| model.in_flight.is_none());
    assert_unpaid(&window);
    window
        .tap("Exact cash")
        .wait_for("may have been a double tap");
    window.tap("Exact cash").wait_for("Paid");
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_hung_register_looks_down_and_lists_the_scans_that_a_takeover_missed() {
    let mut store = TestStore::start(2);
    let mut first = store.window(1);
    let mut second = store.window(2);
    first.sign_in(Role::Cashier);
    second
        .sign_in(Role::Cashier)
        .scan(AVOCADO)
        .wait_for("1 item");

    signal(&store, 2, Signal::Stop);
    let stopped = std::time::Instant::now();
    second.wait_for("This register is down");
    // The link's limit is below three seconds. The rest is for a busy machine.
    assert!(stopped.elapsed() < api::link::SILENCE_MAX * 2);
    assert!(!second.model().is_enabled(ui::commands::Action::Card));
    signal(&store, 2, Signal::Continue);
    second.wait_until_gone("This register is down");

    store.kill_once_copied(2);
    second.wait_for("This register is down").scan("4225");
    second.wait_for("The last scans are not in the saved sale");
    first.tap("Take over").wait_for("1 item");
    first.tap("Exact cash").wait_for("Paid");
    store.restart(2, &[]);
    second.wait_for("Not in the sale that another register took over");
    assert!(second.model().lines().is_empty());
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn refused_scans_survive_the_window_and_the_lane() {
    let mut store = TestStore::start(1);
    store
        .window(1)
        .sign_in(Role::Cashier)
        .scan("77000071")
        .scan(AVOCADO)
        .wait_for("1 item");
    store.restart(1, &[]);
    let mut window = store.window(1);
    window
        .wait_for("Item not found: 77000071")
        .key("F7")
        .wait_until_gone("77000071");
    window.scan(AVOCADO).scan(AVOCADO).key("F7").key("F7");
    window
        .wait_for("1.98")
        .screenshot("on-hold")
        .scan("1")
        .wait_for("Item not found: 77000071");
}

#[test]
fn a_refund_offers_only_the_tender_that_paid() {
    let (store, _devices) = TestStore::start_with_devices(1);
    let mut window = store.window(1);
    window
        .sign_in(Role::Supervisor)
        .scan("16328")
        .key("F11")
        .wait_for("Paid");
    let receipt = receipt_of(&window);
    let total = receipt.totals.total;
    let receipt = receipt.barcode();
    window
        .scan(&receipt)
        .tap("Return items")
        .wait_for("Changed their mind")
        .screenshot("return-receipt");
    window
        .key("Enter")
        .wait_for(&format!("Card refund ${total}"))
        .screenshot("refund-due");
    assert_lacks!(window.text(), "Cash refund $", "saved");
    assert!(!window.model().is_enabled(ui::commands::Action::ExactCash));
    window
        .key("F11")
        .wait_for(&format!("Refunded ${total}"))
        .screenshot("refunded");
    assert_lacks!(window.text(), "Paid", "−");
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn stored_value_can_be_scanned_during_payment() {
    let store = TestStore::start(1);
    let mut window = store.window(1);
    window
        .sign_in(Role::Supervisor)
        .scan("20160")
        .scan("G-1001")
        .tap("Load $25.00")
        .tap("Exact cash");
    window.wait_for("Paid").scan(&format!("10*{AVOCADO}"));
    window
        .type_text("2.00")
        .key("F12")
        .scan("G-1001")
        .wait_for("Gift card balance")
        .screenshot("gift-card");
    assert!(window.model().refused_scans().is_empty());
    window.key("Ctrl+Enter").wait_for("Paid");

    window.scan(AVOCADO).tap("Exact cash").wait_for("Paid");
    let receipt = receipt_of(&window).barcode();
    window
        .scan(&receipt)
        .key("F8")
        .tap("Changed their mind")
        .tap("Other payment")
        .tap("Store credit")
        .key("Ctrl+Enter");
    window.wait_for("Refunded");
    let tenders = &receipt_of(&window).tenders;
    let [model::Tender::StoreCredit { number, .. }] = &tenders[..] else {
        panic!("no store credit was issued");
    };
    let number = number.expose().to_owned();
    window
        .scan(AVOCADO)
        .scan(&number)
        .wait_for("Store credit")
        .key("Ctrl+Enter")
        .wait_for("Paid");
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_store_takes_and_refunds_a_standalone_card_and_its_own_tender() {
    let store = TestStore::start(1);
    let mut window = store.window(1);
    store.change_settings(|settings| {
        settings.standalone_terminal = true;
        settings.custom_tenders = vec!["Venmo".to_owned()];
    });
    window.sign_in(Role::Manager);
    window.wait_for_view("the new tenders", |view| {
        view.tenders.types.standalone_terminal
    });
    window
        .scan(&format!("2*{AVOCADO}"))
        .type_text("1.00")
        .tap("Card")
        .wait_for("Enter $1.00 on the card terminal");
    window
        .tap("Approved")
        .tap("Other payment")
        .tap("Venmo")
        .tap("Take $0.98")
        .wait_for("Venmo $0.98");
    window.tap("Void receipt").tap("Other").key("Ctrl+Enter");
    window
        .wait_for("Now refund this where it was paid: Card (standalone) $1.00, Venmo $0.98")
        .screenshot("voided");
    store.wait_replicated();
    store.assert_verified();
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_sale_that_was_rung_up_as_cash_is_corrected_to_a_card() {
    let store = TestStore::start(1);
    let mut window = store.window(1);
    store.change_settings(|settings| settings.standalone_terminal = true);
    window.sign_in(Role::Manager);
    window.wait_for_view("the new tenders", |view| {
        view.tenders.types.standalone_terminal
    });
    window.scan(AVOCADO).tap("Exact cash").wait_for("Paid");

    let receipt = receipt_of(&window).barcode();
    window
        .scan(&receipt)
        .tap("Change payment type")
        .tap("Record $0.99")
        .wait_for("is now recorded as Card");
    window.scan(&receipt).wait_for("Refund to: Card");
    store.wait_replicated();
    store.assert_verified();
}
