//! Tests of the keys: which are shown and enabled, exchanges and empty sales.

use ui::commands::Action;
use ui::message::Message;

use super::harness::{SALE, as_cashier, as_manager, as_supervisor};

/// Sells bread, starts a sale of coffee, and opens the receipt of the bread.
const EXCHANGE: &str =
    "{10001} <Enter> <Shift+F12> {10010} <Enter> 1-000001 <F8> <F8> {10001} <Enter>";

#[test]
fn a_large_quantity_before_a_tile_is_questioned() {
    let mut checkout = as_cashier("120");
    checkout.dispatch(Message::Sell("10002".to_owned()));
    checkout
        .then("<Enter>", "Quantity 120?")
        .then("<Ctrl+Y>", "> 120 Milk");
}

#[test]
fn an_item_that_is_half_chosen_cannot_be_paid_past() {
    for script in ["milk", "@cardigan cardigan <Enter>"] {
        for key in [Message::Do(Action::ExactCash), Message::Do(Action::Card)] {
            let mut checkout = as_cashier(SALE).after(script);
            checkout.dispatch(key);
            checkout.assert_texts(&["Refused", "due 12.05"]);
        }
    }
}

#[test]
fn an_item_number_after_a_failed_card_is_not_cash() {
    as_cashier(SALE)
        .then("<F11> @declined 4225 <Enter>", "> 1 Avocado")
        .then("20.00 <F12>", "change 6.74");

    let mut checkout = as_cashier(SALE);
    checkout.set(|lane| lane.store().attach_terminal(None));
    checkout
        .then("<F11>", "Refused")
        .then("4225 <Enter>", "> 1 Avocado");
}

#[test]
fn an_exchange_is_never_charged_in_full() {
    let mut checkout = as_supervisor(EXCHANGE);
    checkout.then("", "due 6.34").run_script("<F11>");
    assert_eq!(checkout.card_amount(), "6.34");

    as_supervisor(EXCHANGE).then("5.00 <F12>", "due 1.34");

    // A cashier's selection needs an approval first.
    let mut checkout = as_cashier(EXCHANGE);
    for key in ["<F11>", "<F12>", "20.00 <F12> <Del>", "<Ins>"] {
        checkout.then(key, "Choose a reason");
    }
    assert!(!checkout.model.is_enabled(Action::Card));
    checkout.then("<Enter> 201 <Enter> 2222 <Enter>", "due 6.34");
}

#[test]
fn a_selected_line_can_be_deselected_or_given_another_reason() {
    let mut checkout = as_supervisor(EXCHANGE);
    checkout
        .then("1 <Enter>", "due 9.19")
        .then("<F11>", "Select the items")
        .then("1 <Enter> <Right> <Right> <Enter>", "due 6.34");

    let lines = checkout.model.lines();
    let origin = lines[1].detail.returned.as_ref().unwrap();
    assert_eq!(
        (origin.reason.as_str(), origin.restock),
        ("Defective", false)
    );
}

#[test]
fn a_disabled_key_gives_the_lanes_reason_before_any_question() {
    for (before, action, reason) in [
        ("", Action::VoidSale, "no open sale"),
        (SALE, Action::NoSale, "A sale is open"),
        (SALE, Action::SaveOrder, "customer"),
        (SALE, Action::Account, "account"),
        (
            "{10001} <Enter> 1.00 <F12>",
            Action::Price,
            "Payment has started",
        ),
    ] {
        let mut checkout = as_supervisor(before);
        assert!(!checkout.model.is_enabled(action), "{action:?}");
        checkout.dispatch(Message::Do(action));
        checkout.assert_texts(&["Refused", reason]);
        assert!(checkout.model.sheets.is_empty(), "{action:?}");
    }
}

#[test]
fn keys_for_goods_that_the_store_does_not_sell_are_hidden() {
    let mut checkout = as_supervisor("");
    assert!(checkout.model.is_offered(Action::BottleReturn));
    checkout.model.tiles.goods = api::StoreGoods::default();
    assert!(!checkout.model.is_offered(Action::BottleReturn));
    checkout.then("!ReturnWithoutReceipt", "!Spoiled");
}

#[test]
fn an_empty_sale_blocks_nothing() {
    let empty = || as_manager("{10001} <Enter> <F4>");
    empty().then("!SignOut", "SignIn");
    empty().then("!CountDrawer 1 [review] [commit]", "!Refused");
    empty().then("<F7>", "!On hold");

    let checkout = empty().after("@failed-register @later");
    assert!(checkout.model.takeover_offer().is_some());
}

#[test]
fn a_manager_can_exceed_the_limit_on_returns_without_a_receipt() {
    as_manager("!ReturnWithoutReceipt [code={10010}] [quantity=8] [reason=reason-wrong-item] [document=ID-7]")
        .then("[submit]", "no more than")
        .then("[reason=Other]", "due -73.");
}
