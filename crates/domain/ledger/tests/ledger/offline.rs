//! Tests for card payments accepted while the acquirer was unreachable.

use ledger::ExceptionKind;
use model::{
    CardApproval, CardEvent, CardPayment, CardResponse, Event, OfflineCardPayment, Receipt, Tender,
};

use crate::fixtures::{
    DAY, card_approval, cart_id, fixed_time, lane, receipt, register_fact, two_lanes, usd,
};

pub fn approval(minor: i64, id: &str, charge_at: Option<&str>) -> CardApproval {
    CardApproval {
        brand: Some("VISA".to_owned()),
        last_four: Some("0119".to_owned()),
        offline: charge_at.is_some(),
        charge_at: charge_at.map(str::to_owned),
        slip: vec!["MERCHANT COPY".to_owned()],
        ..card_approval(minor, id)
    }
}

/// Returns a receipt for 1.98 paid with an offline card payment.
pub fn offline_receipt() -> Receipt {
    let mut receipt = receipt(cart_id('a', 1), DAY, &[("milk", 2000, 198)]);
    receipt.id = "1-000001".into();
    receipt.tenders = vec![Tender::Card {
        amount: usd(198),
        card: Box::new(CardPayment {
            route: None,
            number: 7,
            terminal: "POI-1".to_owned(),
            approval: approval(198, "read-1", Some("1-a/POI-1@192.0.2.1:10000")),
            refund_of: None,
        }),
    }];
    receipt.change = usd(0);
    receipt
}

pub fn charged_event(stored: OfflineCardPayment, response: CardResponse) -> Event {
    Event::Card(CardEvent::CardCharged {
        payment: Box::new(stored),
        response,
        write_off_on: Some(fixed_time().business_day()),
        at: fixed_time(),
    })
}

pub fn approved_response(minor: i64) -> CardResponse {
    CardResponse::Approved {
        approval: Box::new(approval(minor, "12", None)),
    }
}

#[test]
fn an_offline_card_is_charged_once_or_raises_an_exception() {
    let reason = || "no funds".to_owned();
    let declined = || CardResponse::Declined { reason: reason() };
    let doubtful = || CardResponse::Unknown { reason: reason() };
    // Both lanes report each terminal response.
    let check = |responses: &[CardResponse], waits: bool, messages: &[&str]| {
        let (mut store, mut a, mut b) = two_lanes();
        let receipt = offline_receipt();
        let stored = receipt.offline_card_payments().next().unwrap();
        let mut entries = vec![a.complete(receipt)];
        for response in responses {
            let event = charged_event(stored.clone(), response.clone());
            for journal in [&mut b, &mut a] {
                let event = event.clone();
                entries.push(journal.write(register_fact(event)));
            }
        }
        store.ingest(&entries);
        let waiting = store.view().offline_cards().unwrap();
        assert_eq!(!waiting.is_empty(), waits, "{responses:?}");
        assert!(waiting.iter().all(|record| record.lane == lane('a')));
        let list = store.view().exception_list().unwrap();
        assert_eq!(list.len(), messages.len(), "{responses:?}: {list:?}");
        for (exception, words) in list.iter().zip(messages) {
            assert_eq!(exception.kind, ExceptionKind::CardUnpaid);
            assert!(
                exception.message.to_string().contains(words),
                "{}",
                exception.message
            );
        }
        let record = store.view().receipt("1-000001").unwrap().unwrap();
        record.charged.get(&1).map(|charge| charge.id.clone())
    };
    assert_eq!(check(&[], true, &[]), None);
    assert_eq!(
        check(&[approved_response(198)], false, &[]),
        Some("12".to_owned())
    );
    let part = "VISA **** 0119 while the card processor could not be reached. The card has now been charged 1.00 of 1.98.";
    assert_eq!(
        check(&[approved_response(100)], false, &[part]),
        Some("12".to_owned())
    );
    let no = "The card has now been declined for 1.98 (no funds). Ask the customer";
    assert_eq!(check(&[declined()], false, &[no]), None);
    let long = "The charge of 1.98 has been failing for a day (no funds)";
    assert_eq!(check(&[doubtful()], true, &[long]), None);
    assert_eq!(check(&[doubtful(), declined()], false, &[long, no]), None);
}
