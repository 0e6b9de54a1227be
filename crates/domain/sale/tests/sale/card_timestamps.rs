//! A terminal's timestamp is stored with the payment, so it must not carry card data.

use model::{CardApproval, CardTransaction};
use money::{Currency, Money};

#[test]
fn a_card_number_in_a_timestamp_is_discarded() {
    let stored = |time: &str| {
        let approval = CardApproval {
            amount: Money::from_minor(100, Currency::USD),
            tip: None,
            transaction: CardTransaction {
                id: "7".to_owned(),
                time: time.to_owned(),
            },
            brand: None,
            last_four: None,
            token: None,
            approval_code: None,
            offline: false,
            charge_at: None,
            slip: Vec::new(),
            customer_slip: Vec::new(),
            signature: false,
            cash_back: None,
        };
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
