//! Tests for a cashier who is faster than the lane or presses a key too many times.

use ui::message::{Message, VoidTarget};

use super::harness::{as_cashier, as_supervisor};

/// Pairs of a script and the text that the resulting state must contain. Each script runs with a supervisor
/// signed in.
#[rustfmt::skip]
const CASES: &[(&str, &str)] = &[
    ("@hold {10001} <Enter> <F3> 3 <Ctrl+Enter> @release", "> 3 Whole wheat"),
    ("@hold {10001} <Enter> <F12> 20.00 <F12> @release <Ctrl+Y>", "change 17.15"),
    ("{10001} <Enter> @hold 77000071 <Enter> 3 <F3> <F4> @release", "> 1 Whole wheat"),
    ("{10001} <Enter> @hold 20.00 <F12> 6* @release {10002} <Enter>", "> 6 Milk"),
    ("{10001} <Enter> <F6> 10% <Ctrl+Enter>", "due 2.57"),
    ("{10001} <Enter> 2.00 <F6> <Ctrl+Enter> <F4> <Ctrl+Z>", "Enter it again"),
    ("{10001} <Enter> <Shift+F12> <F8> 1-000001 <Enter>", "looking at receipt 1-000001"),
    ("!CountDrawer 12 <Enter> 3", "350.00"),
    ("{10001} <Enter> 4225 <Enter> <Shift+F12> @hold 1-000001 <F8> <F8> {10002} <Enter> @release", "receipt 1-000001, back"),
];

#[test]
fn keys_behave_the_same_regardless_of_timing() {
    for (script, expected) in CASES {
        as_supervisor(script).assert_shows(expected);
    }
}

#[test]
fn a_card_payment_can_be_canceled_while_scans_are_queued() {
    let checkout = as_cashier("{10001} <Enter> <F11> {10002} <Enter> <Esc>");
    assert!(checkout.lane().received.contains(&"cancel-card"));
}

#[test]
fn voiding_another_line_does_not_restore_the_first() {
    let mut checkout = as_cashier("{10001} <Enter> {10002} <Enter> <F4>");
    checkout.dispatch(Message::SelectLine(1));
    checkout.run_script("<F4>");
    checkout.assert_lines(0);
}

#[test]
fn a_touched_row_keeps_the_typed_quantity() {
    let mut checkout = as_cashier("3*cola");
    checkout.dispatch(Message::Pick(0));
    checkout.assert_shows("> 3 Cola");
}

#[test]
fn a_double_tap_voids_only_one_tender() {
    let mut checkout = as_cashier("{10001} <Enter> 1.00 <F12> 0.50 <F12> @hold");
    checkout.dispatch(Message::Void(VoidTarget::Tender(1)));
    checkout.dispatch(Message::Void(VoidTarget::Tender(1)));
    checkout.then("@release", "due 2.35");
}
