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
    let mut window = TestWindow::signed_in();
    window.set(|lane| lane.auto_approve_cards = true);
    window.play("{10001}, 10, F12, +Change due, -No change");
    assert!(text_height(&window, "$7.15") > 150.0);
    for payment in ["[Exact cash]", "F11"] {
        window.play(&format!(
            "{{10001}}, {payment}, +No change, +Paid $2.85, -Change due"
        ));
        assert!(text_height(&window, "$2.85") < 50.0);
    }
}

#[test]
fn any_cash_amount_can_be_tendered_by_touch() {
    let mut window = TestWindow::signed_in();
    window.play("{10001}, [Cash], [7], [.], [5], [Cash $7.50], +Change due, +$4.65");
    window.play("{10001}, [1 2 3], [5], [0], [Exact cash], -No change, [Cash $50.00], +$47.15");
}

#[test]
fn a_decline_and_an_unknown_outcome_say_what_to_do() {
    let mut window = TestWindow::signed_in();
    window.play("{10001}, F11");
    window.set(|lane| lane.answer_card(false));
    window.play("+Declined, +$2.85 was not charged, F12, -No change, +Amount due, F11");
    window.set(|lane| lane.lose_card_response());
    window.play("+This card may have been charged, +Do not charge $2.85 again, +Resolve later, -Declined, -os error");
}

#[test]
fn a_canceled_card_payment_is_not_a_decline() {
    let mut window = TestWindow::signed_in();
    window.play("{10001}, F11, Escape");
    window.set(|lane| lane.answer_card(false));
    window.play("+was canceled, -Declined");
}

#[test]
fn every_refused_scan_can_be_seen() {
    let mut window = TestWindow::signed_in();
    window.play("{10001}");
    for code in 771..=776 {
        window.play(&format!("{code}, Enter"));
    }
    window.play("+Item not found: 776, -Item not found: 771, [Show 3 more], +Item not found: 771");
}

#[test]
fn a_price_change_shows_its_kind_and_both_prices() {
    let mut window = TestWindow::signed_in();
    window.play(
        "{10001}, 2.50, F6, +New price, +from $2.79 to $2.50, Escape, 10%, F6, +10% off $2.79",
    );
}

#[test]
fn foreign_cash_shows_the_amount_due_in_its_currency() {
    let mut window = TestWindow::signed_in();
    window.play("{10001}, Insert, -Foreign cash, -EBT, Escape");
    window.set(|lane| lane.accept_euros());
    window.play("Insert, [Foreign cash], +2.64, 2.64, Enter, +No change");
}

#[test]
fn a_receipt_line_shows_its_quantity() {
    let mut window = TestWindow::signed_in();
    window.play("3*4225, Enter, F12, F12, F8, [Last receipt], +3 × Avocado");
}
