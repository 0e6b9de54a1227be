//! A cashier who is faster than the lane, or presses once too often.

use ui::message::{Message, Part};

use crate::bench::Bench;

/// What a supervisor enters, and what the window must then say.
#[rustfmt::skip]
const CASES: &[(&str, &str)] = &[
    ("@hold {10001} <Enter> <F3> 3 <Enter> @release", "> 3 Whole wheat"),
    ("@hold {10001} <Enter> <F12> 20 <Enter> @release", "change 17.15"),
    ("{10001} <Enter> @hold 777 <Enter> 3 <F3> <F4> @release", "> 1 Whole wheat"),
    ("{10001} <Enter> @hold 20 <F12> 6* @release {10002} <Enter>", "> 6 Milk"),
    ("{10001} <Enter> <F6> <Enter> 10% <Enter> <Enter>", "due 2.57"),
    ("{10001} <Enter> 2 <F6> <Enter> <F4> <F4>", "Enter it again"),
    ("{10001} <Enter> <F12> <F12> <F8> 1-000001 <Enter>", "receipt 1-000001, back"),
    ("!CountDrawer 12.50 <Enter>", "$100.00"),
    ("{10001} <Enter> <F12> <F12> 1-000001 <F8> {10002} <Enter>", "receipt 1-000001, back"),
];

#[test]
fn keys_mean_the_same_however_fast_they_come() {
    for (script, expected) in CASES {
        let mut bench = Bench::supervisor();
        bench.run(script);
        assert!(
            bench.told().contains(expected),
            "{script}: {}",
            bench.told()
        );
    }
}

#[test]
fn a_card_payment_can_be_stopped_while_scans_wait() {
    let mut bench = Bench::signed_in();
    bench.run("{10001} <Enter> <F11> {10002} <Enter> <Esc>");
    assert!(bench.handle.0.borrow().asked_for.contains(&"cancel-card"));
}

#[test]
fn removing_another_line_does_not_bring_the_first_back() {
    let mut bench = Bench::signed_in();
    bench.run("{10001} <Enter> {10002} <Enter> <F4>");
    bench.take(Message::MarkLine(1));
    bench.run("<F4>");
    assert!(bench.model.lines().is_empty(), "{}", bench.told());
}

#[test]
fn a_touched_row_keeps_the_typed_quantity() {
    let mut bench = Bench::signed_in();
    bench.run("3*cola");
    bench.take(Message::Pick(0));
    assert!(bench.told().contains("> 3 Cola"), "{}", bench.told());
}

#[test]
fn a_double_tap_gives_one_part_back() {
    let mut bench = Bench::signed_in();
    bench.run("{10001} <Enter> 1 <F12> 0.50 <F12> @hold");
    bench.take(Message::TakeBack(Part::Tender(1)));
    bench.take(Message::TakeBack(Part::Tender(1)));
    bench.run("@release");
    assert!(bench.told().contains("due 2.35"), "{}", bench.told());
}
