//! A terminal's timestamp is stored with the payment, so it must not carry card data.

use testkit::journals::card_approval;

#[test]
fn a_card_number_in_a_timestamp_is_discarded() {
    let stored = |time: &str| {
        let mut approval = card_approval(100, "7");
        approval.transaction.time = time.to_owned();
        approval.sanitized().transaction.time
    };
    // Exactly one of the ten check digits makes a card number.
    let times = (0..10).map(|digit| stored(&format!("2026-11-27T411111111111111{digit}")));
    assert_eq!(times.filter(String::is_empty).count(), 1);
    assert_eq!(
        stored("2026-11-27T09:47:05.123-05:00"),
        "2026-11-27T09:47:05.123-05:00"
    );
}
