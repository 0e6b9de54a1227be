//! Tests that a payment is taken only for the sale and the amount that the cashier intended.

use itertools::Itertools;
use ui::commands::Action;
use ui::message::Message;
use ui::state::NoticeKind;

use super::harness::{SALE, TestCheckout, as_cashier};

fn after(script: &str) -> TestCheckout {
    as_cashier(SALE).after(script)
}

impl TestCheckout {
    fn has_sent_a_tender(&self) -> bool {
        let received = &self.lane().received;
        received.iter().any(|name| name.starts_with("tender"))
    }

    pub fn card_amount(&self) -> String {
        let open = self.model.pending_card_request().unwrap();
        open.request.operation.amount().to_string()
    }

    /// Returns the tenders of the open sale, or else of the receipt.
    fn tenders(&self) -> String {
        let open = self.model.cart().map(|cart| &cart.tenders);
        let tenders = open.or(self.model.receipt.as_ref().map(|receipt| &receipt.tenders));
        let tenders = tenders.into_iter().flatten();
        tenders
            .map(|tender| format!("{} {}", tender.kind(), tender.amount()))
            .join(", ")
    }
}

#[test]
fn only_scans_wait_for_a_lane_that_is_down() {
    for payment in [
        "<Shift+F12>",
        "20.00 <F12>",
        "<F11>",
        "!Account",
        "!Check 7 <Enter> <Ctrl+Enter>",
        "<Ctrl+Del>",
    ] {
        let mut checkout = after("1.00 <F12> <Ctrl+Del>");
        checkout.lane().received.clear();
        checkout.run_script(&format!("@down {{10002}} <Enter> {payment}"));
        checkout.dispatch(Message::Do(Action::ExactCash));
        let notice = checkout.model.notice.as_ref().map(|notice| notice.kind);
        assert_eq!(notice, Some(NoticeKind::Failed), "{payment}");
        assert_eq!(checkout.model.outbox.len(), 1, "{payment}");
        checkout.then("@show", "Milk");
        assert!(!checkout.has_sent_a_tender(), "{payment}");
    }
}

#[test]
fn a_queued_payment_is_dropped_if_the_lane_dies_or_stalls() {
    for failure in ["@down", "@later"] {
        // The note does not change the total, so nothing else would stop the payment.
        let mut checkout = after("@hold !Note ripe <Enter> 20.00 <F12>").after(failure);
        checkout.then("@release @show", "was not recorded");
        assert!(!checkout.has_sent_a_tender());
    }
}

#[test]
fn a_payment_applies_only_to_the_total_on_screen() {
    let mut checkout = after("@hold {10002} <Enter> <F11> <F11> @release");
    checkout.then("", "TotalChanged: card 13.16?");
    assert!(
        !checkout
            .then("<F11> <Shift+F12>", "TotalChanged")
            .has_sent_a_tender()
    );
    checkout.run_script("<Ctrl+Y>");
    assert_eq!(checkout.card_amount(), "13.16");
}

#[test]
fn a_typed_amount_survives_every_warning() {
    let mut checkout = after("77000071 <Enter>");
    checkout
        .then("5.00 <F11>", "each red scan")
        .run_script("<Ctrl+N> <F11>");
    assert_eq!(checkout.card_amount(), "5.00");

    // The soap costs less in cash.
    let mut checkout = after("{10014} <Enter>");
    checkout
        .then("200.00 <F12>", "Confirm ($200.00 for")
        .then("<Ctrl+Y>", "TotalChanged: cash 200.00?");
    assert_eq!(
        checkout.then("<Ctrl+Y>", "ChangeDue").tenders(),
        "cash 200.00"
    );
}

#[test]
fn a_typed_amount_applies_to_other_payment_methods() {
    assert_eq!(
        after("5.00 !Voucher V-1 <Enter> <Ctrl+Enter>").tenders(),
        "voucher 5.00"
    );
    assert_eq!(after("5.00 <Ins> <F12>").tenders(), "cash 5.00");
}

#[test]
fn text_that_is_not_an_amount_never_pays_the_total() {
    for script in ["5* <F11>", "<F12> 5x <F12>", "{10002} <F11>", "5* <Ins>"] {
        assert!(!after("").then(script, "not an amount").has_sent_a_tender());
    }
    let mut checkout = after("50");
    checkout.dispatch(Message::Do(Action::ExactCash));
    assert!(!checkout.then("", "typed 50").has_sent_a_tender());
}

#[test]
fn an_implausible_weight_or_price_must_be_confirmed() {
    let mut checkout = as_cashier("");
    checkout
        .then(
            "4011 <Enter> 4046 <Ctrl+Enter>",
            "That entry is not valid here",
        )
        .assert_lines(0);
    checkout
        .then("<Esc> 1.5 <Ctrl+Enter>", "> 1.500 kg Bananas")
        .then(
            "4131 <Enter> 300 <Ctrl+Enter> <Ctrl+Enter>",
            "Is 300.000 kg correct?",
        )
        .then("<Ctrl+Y>", "> 300.000 kg Apples")
        .then("{10016} <Enter> 4046.00 <Ctrl+Enter>", "046.00 correct?")
        .assert_lines(2);
}

#[test]
fn paying_during_an_approval_asks_first() {
    let mut checkout = after("10% <F6> <Ctrl+Enter>");
    checkout
        .then("<F11>", "UnfinishedChange: card 12.05?")
        .then("<Esc> 201 <Enter> 2222 <Enter>", "due 11.12");
    assert!(!checkout.has_sent_a_tender());

    // Part of a PIN is not an amount.
    let mut checkout = after("10% <F6> <Ctrl+Enter> 201 <Enter> 22.00 <F11> <Ctrl+Y>");
    assert_eq!(checkout.card_amount(), "12.05");
    assert!(
        checkout
            .then("", "Paying")
            .model
            .approval_requests()
            .is_empty()
    );
}

#[test]
fn no_tender_passes_a_refused_scan() {
    for payment in [
        "<Shift+F12>",
        "<F11>",
        "!GiftCard G-1 <Enter> <Ctrl+Enter>",
        "!Voucher V-1 <Enter> <Ctrl+Enter>",
        "!Check 7 <Enter> <Ctrl+Enter>",
        "!StoreCredit C-1 <Enter> <Ctrl+Enter>",
    ] {
        let mut checkout = after("77000071 <Enter>");
        assert!(
            !checkout
                .then(payment, "not sold: 77000071")
                .has_sent_a_tender()
        );
    }
}

#[test]
fn dismissing_the_only_scan_leaves_no_sale_open() {
    for key in ["<F4>", "<Ctrl+N>"] {
        let mut checkout = as_cashier("");
        checkout
            .then("77000071 <Enter>", "not sold: 77000071")
            .run_script(key);
        assert!(checkout.model.cart().is_none());
    }
}

#[test]
fn a_card_number_is_never_kept_as_a_refused_scan() {
    let digits = format!("4{}", "1".repeat(15));
    let checkout = after(&format!("{digits} <Enter>"));
    assert!(!checkout.describe().contains(&digits));
    assert!(checkout.model.notice.is_some());
}

#[test]
fn an_item_scanned_after_a_partial_payment_is_not_forgotten() {
    let mut checkout = after("5.00 <F12> {10002} <Enter>");
    assert_eq!(checkout.model.refused_scans().len(), 1);
    checkout
        .then("<Shift+F12>", "each red scan")
        .then("!CancelPayment {10002} <Enter>", "Milk");
    assert_eq!(checkout.model.refused_scans(), []);
}

#[test]
fn a_standalone_terminal_is_paid_only_when_the_cashier_confirms() {
    let mut checkout = after("@standalone");
    checkout
        .then("20.00 <F11>", "No more than")
        .then("5.00 <F11> <F11> <F12>", "terminal 5.00?")
        .then("<Esc>", "Sale\n");
    assert_eq!(checkout.tenders(), "");
    checkout
        .then("5.00 <F11> <Ctrl+Enter>", "due 7.05")
        .then("<Ctrl+Del>", "Refund $5.00 (Card (standalone))");
    assert_eq!(
        checkout.then("<F11> <Ctrl+Enter>", "ChangeDue").tenders(),
        "standalone-card 12.05"
    );
}

#[test]
fn the_question_about_a_standalone_charge_outlasts_every_interruption() {
    for interruption in [
        "@down <Ctrl+Enter> @show",
        "!Lock 1234 <Enter>",
        "{10002} <Enter> !Lock 1234 <Enter>",
        "<F7>",
        "<F9> <Esc>",
        "<F4> <F12> <Shift+F12>",
        "@restart",
    ] {
        let mut checkout = after("@standalone <F11>");
        checkout
            .then(interruption, "terminal 12.05?")
            .run_script("<Ctrl+Enter>");

        let receipt = checkout.lane().register().last_receipt.expect(interruption);
        assert_eq!(receipt.tenders.len(), 1, "{interruption}");
    }
}

#[test]
fn a_standalone_terminal_is_used_only_after_every_check() {
    let cards = (1..=9)
        .map(|number| format!("20160 <Enter> 603571000000567{number} <Enter> <Ctrl+Enter>"))
        .join(" ");
    as_cashier("@standalone @gift-cards")
        .check_texts(&format!("{cards} <F11>"), &["!terminal"])
        .then("<Enter> 401 <Enter> 4444 <Enter>", "terminal 225.00?")
        .then("<Ctrl+Enter>", "receipt 1-000001");

    // A refund that is on hold has already paid back the card.
    let refund = "1-000001 <F8> <F8> <Enter> <F11>";

    as_cashier("@manager @standalone {10010} <Enter> 2.00 <F12> <F11> <Ctrl+Enter>")
        .then(refund, "terminal -7.19?")
        .then("<Ctrl+Enter> <F7>", "On hold")
        .check_texts(refund, &["!terminal", "Refused"]);
}

#[test]
fn a_manager_approves_a_refund_above_the_limit_on_unverified_value() {
    let mut checkout = as_cashier(&"!BottleReturn 99*cola <Enter> ".repeat(9));
    checkout.then("<Shift+F12> <Enter>", "PIN of a Manager?");

    checkout.run_script("401 <Enter> 4444 <Enter>");
    assert_eq!(checkout.tenders(), "cash -222.75");
}

#[test]
fn a_scan_waits_for_the_standalone_terminal() {
    after("@standalone")
        .then("<F11> {10002} <Enter>", "terminal 12.05?")
        .then("<Ctrl+Enter>", "due 1.11");
}

#[test]
fn only_the_stores_payment_types_are_offered() {
    let mut checkout = as_cashier("@manager @venmo-for-checks");
    let methods = "methods: Gift card, Voucher, Store credit, On account, Venmo, Price by tender\n";
    checkout.then(&format!("{SALE} <Ins>"), methods);
    assert_eq!(
        checkout
            .then("5 <Enter> <Ctrl+Enter>", "ChangeDue")
            .tenders(),
        "custom:Venmo 12.05"
    );
}

#[test]
fn money_to_hand_over_stays_on_screen_whatever_is_scanned_next() {
    for next in [
        "{10002}",
        "{10007}",
        "4011",
        "{10017}",
        "77000071",
        "{10016} <Enter> <Esc>",
    ] {
        let next = format!("{next} <Enter>");
        after("20.00 <F12>").then(&next, "Last sale: change $7.95");
        after(&format!("<F11> {next}")).then("@cash-back", "$20.00");
        after("5.00 <F12> <Ctrl+Del>").then(&next, "Refund $5.00");
    }
}

#[test]
fn the_key_that_voids_a_receipt_states_all_that_the_card_gets_back() {
    after("<F11> @cash-back !VoidReceipt").assert_texts(&["refund $32.05", "$20.00 cash back"]);
}
