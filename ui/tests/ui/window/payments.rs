//! Tests of what the window shows during and after a payment.

use egui_kittest::kittest::Queryable;

use super::*;

/// Returns the height of the tallest text on screen that contains `text`.
fn text_height(window: &TestWindow, text: &str) -> f32 {
    let labels = window.screen.query_all_by_label_contains(text);
    labels.map(|node| node.rect().height()).fold(0.0, f32::max)
}

#[test]
fn only_cash_to_hand_over_is_huge() {
    let mut window = TestWindow::after("{10001}, 10.00, F12, +Change due, -Paid");
    assert!(text_height(&window, "$7.15") > 150.0);
    for payment in ["[Exact cash $2.85]", "F11, @approved"] {
        window.play(&format!(
            "{{10001}}, {payment}, +Paid, +no change, -Change due"
        ));
        assert!(text_height(&window, "$2.85") < 50.0);
    }
}

plays! {
    TestWindow::signed_in();
    any_cash_amount_can_be_tendered_by_touch:
        "{10001}, [Cash], [7], [.], [5], [Take $7.50, change $4.65], +Change due, +$4.65, \
         {10001}, [1 2 3], [5], [0], [0], [0], [Exact cash $2.85], -Paid, [Take $50.00, change $47.15], +$47.15";
    a_decline_and_an_unknown_outcome_say_what_to_do:
        "{10001}, F11, @declined, +Declined, +$2.85 was not charged, F12, -Paid, +Amount due, F11, @in-doubt, \
         +This card may have been charged, +Do not charge $2.85 again, +Resolve later, -Declined, -os error";
    a_restarted_terminal_is_not_a_decline: "{10001}, F11, @terminal-restarted, +Not completed, -Declined, -another card";
    an_offline_approval_is_shown_in_the_result_and_the_bar: "{10001}, F11, @approved-offline, +approved offline, \
        +Cards are offline";
    a_weight_is_sold_by_a_key_that_states_it: "4011, Enter, 45, Enter, -1 item, [Sell 45.000 kg, $89.55], +1 item";
    a_gift_card_is_loaded_by_a_key_that_names_it: "@gift-cards, 20160, Enter, 6035710000005671, Enter, \
        [Load $25.00 on **** 5671], +1 item, +5671";
    a_canceled_card_payment_is_not_a_decline:
        "{10001}, F11, Escape, @declined, +was canceled, -Declined";
    a_card_payment_can_be_canceled_and_retried_by_touch:
        "{10001}, [Card $2.85], +Insert or tap the card, [Cancel], +Canceling the card payment, @declined, \
         [Card $2.85], @approved, +Paid";
    an_offline_approval_over_the_limit_is_reversed_and_not_called_a_decline:
        "90*10001, Enter, 90*10001, Enter, F11, @approved-offline, -Declined, -Paid, @approved, -Declined, \
         +$513.50 was not charged, +No card can pay more than $500.00, +Raise card limit";
    a_price_change_shows_its_kind_and_both_prices:
        "{10001}, 2.50, F6, +New price, +$2.50, +2.79, Ctrl+Enter, +Supervisor approval";
    foreign_cash_shows_the_amount_due_in_its_currency:
        "{10001}, Insert, -Foreign cash, -EBT, Escape, @euros, Insert, [Foreign cash], +2.64, 2.64, Ctrl+Enter, +Paid";
    ebt_states_the_eligible_amount_before_it_is_taken:
        "@points-and-ebt, {10001}, {10010}, Insert, [EBT], +Eligible, +Take $2.79: EBT, Ctrl+Enter, +$9.19, Ctrl+Delete, \
         5.00, F12, Insert, [EBT], +Take $2.79: EBT, Ctrl+Enter, +$4.19";
    a_receipt_line_shows_its_quantity:
        "3*4225, Enter, Shift+F12, F8, [Last receipt], +3 × Avocado";
    a_return_takes_a_scan_and_two_touches:
        "{10001}, {10002}, Shift+F12, 1-000001, F8, +Refund to: Cash, [Milk 1 l], [Changed their mind], \
         +Supervisor approval, +Milk 1 l";
}

#[test]
fn every_refused_scan_can_be_seen() {
    let mut window = TestWindow::after("{10001}");
    for digits in 7_700_001..=7_700_006 {
        let code = digits * 10 + u64::from(catalog::Gtin::check_digit(digits));
        window.play(&format!("{code}, Enter"));
    }
    window.play("+Item not found: 77000064, -Item not found: 77000019, [Show 3 more], +Item not found: 77000019");
}

#[test]
fn a_tender_that_waits_for_the_store_shows_progress() {
    for payment in ["5.00, F12", "F11"] {
        let mut window = TestWindow::after(&format!("{{10001}}, @hold, {payment}"));
        // Each step advances the window's clock by a quarter of a second.
        window.screen.run_steps(3);
        window.play("+Waiting for confirmation");
    }
}
