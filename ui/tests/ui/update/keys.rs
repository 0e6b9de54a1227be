//! Tests of the keys: which are shown and enabled, double taps, exchanges and empty sales.

use ui::commands::Action;
use ui::double_tap::DOUBLE_TAP_MS;
use ui::message::{Message, VoidTarget};

use super::harness::{SALE, as_cashier, as_manager, as_supervisor};

/// Sells bread, starts a sale of coffee, and opens the receipt of the bread.
const EXCHANGE: &str = "{10001} <Enter> <F12> <F12> {10010} <Enter> 1-000001 <F8>";

/// The second press changes nothing, whatever the first one did, and however soon it follows.
#[test]
fn the_second_half_of_a_double_tap_does_nothing() {
    let cash = || Message::Do(Action::Total);
    let bill = |amount: &str| Message::Cash(Some(amount.to_owned()));
    let void = |number| Message::Void(VoidTarget::Tender(number));
    let milk = || Message::Sell("10002".to_owned());
    let twice = |action| (Message::Do(action), Message::Do(action));
    let repeats = [
        ("5.00", twice(Action::Total)),
        ("", twice(Action::Total)),
        ("3000.00", twice(Action::Total)),
        ("<F12> 3000.00", twice(Action::Submit)),
        ("77000071 <Enter>", twice(Action::Card)),
        ("", twice(Action::VoidLine)),
        ("4011", twice(Action::Quantity)),
        ("120", (milk(), milk())),
        ("!CustomAmount 600.00", twice(Action::Submit)),
        ("", twice(Action::SuspendOrResume)),
        ("1.00 <F12> 2.00 <F12>", twice(Action::VoidLast)),
        ("", (bill("5.00"), bill("10.00"))),
        ("1.00 <F12> 2.00 <F12>", (void(2), void(1))),
    ];
    let on_next_screen = [
        ("3000.00", (cash(), Message::Pick(0))),
        ("", (cash(), Message::Cash(None))),
        ("", (bill("20.00"), Message::Do(Action::Back))),
        ("", (Message::Do(Action::OtherTenders), Message::Pick(0))),
        ("<F9>", (Message::Do(Action::Back), milk())),
        (
            "@cardigan cardigan <Enter>",
            (Message::Pick(0), Message::Pick(0)),
        ),
    ];
    let by_key = repeats.iter().map(|case| (case, false));
    let by_touch = repeats
        .iter()
        .chain(&on_next_screen)
        .map(|case| (case, true));

    for ((before, (first, second)), by_touch) in by_key.chain(by_touch) {
        for gap_ms in [0, 250, DOUBLE_TAP_MS - 1] {
            let mut checkout = as_cashier(SALE).after(before);
            checkout.wait(1_000);
            checkout.model.by_touch = by_touch;
            checkout.dispatch_now(first.clone());
            let expected = checkout.describe();

            checkout.wait(gap_ms);
            checkout.dispatch_now(second.clone());
            assert_eq!(checkout.describe(), expected, "{before} {first:?}");
        }
    }
}

#[test]
fn a_double_tap_on_review_does_not_confirm_the_count() {
    let mut checkout =
        as_manager("{10001} <Enter> <F12> <F12> !CountDrawer 1 @later @touch [review]");
    checkout.wait(DOUBLE_TAP_MS - 1);
    let commit = ui::sheet::script_messages(&checkout.model, "commit").unwrap();
    assert!(checkout.model.is_double_tap(&commit[0]));
}

#[test]
fn a_tile_confirms_its_own_large_quantity() {
    for (second, expected) in [("10002", "> 120 Milk"), ("10001", "> 1 Whole")] {
        let mut checkout = as_cashier("120");
        checkout.dispatch(Message::Sell("10002".to_owned()));
        checkout.dispatch(Message::Sell(second.to_owned()));
        checkout.then("<Enter>", expected);
    }
}

#[test]
fn an_item_that_is_half_chosen_cannot_be_paid_past() {
    for script in ["milk", "@cardigan cardigan <Enter> 1 <Enter>"] {
        for key in [Message::Cash(None), Message::Do(Action::Card)] {
            let mut checkout = as_cashier(SALE).after(script);
            checkout.dispatch(key);
            checkout.assert_texts(&["Refused", "due 12.05"]);
        }
    }
}

#[test]
fn an_item_number_after_a_failed_card_is_not_cash() {
    as_cashier(SALE)
        .then("<F11> @declined 4225 <Enter>", "Choose a payment method")
        .then("20.00 <F12>", "change 7.95");

    let mut checkout = as_cashier(SALE);
    checkout.set(|lane| lane.has_terminal = false);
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
