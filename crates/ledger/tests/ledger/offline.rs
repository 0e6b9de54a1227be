//! Cards that were taken while the acquirer could not be reached, in the store's books.

use ledger::{ExceptionKind, Fact, Proposal};
use sale::{
    CardAnswer, CardApproval, CardPaid, CardStored, CardTransaction, CartId, Event, Receipt, Tender,
};

use crate::shop::{DAY, Journal, Shop, at, completed, lane, receipt, usd};

pub fn approval(minor: i64, id: &str, charge_at: Option<&str>) -> CardApproval {
    CardApproval {
        amount: usd(minor),
        tip: None,
        transaction: CardTransaction {
            id: id.to_owned(),
            time: "2026-11-27T10:00:00Z".to_owned(),
        },
        brand: Some("VISA".to_owned()),
        last_four: Some("0119".to_owned()),
        token: None,
        approval_code: None,
        offline: charge_at.is_some(),
        charge_at: charge_at.map(str::to_owned),
        slip: vec!["MERCHANT COPY".to_owned()],
        customer_slip: Vec::new(),
        signature: false,
    }
}

/// A receipt of 1.98 that a card paid which was only read.
pub fn paid_offline() -> Receipt {
    let cart = CartId {
        lane: lane('a'),
        number: 1,
    };
    let mut receipt = receipt(cart, DAY, &[("milk", 2000, 198)]);
    receipt.id = "1-000001".to_owned();
    receipt.tenders = vec![Tender::Card {
        amount: usd(198),
        card: Box::new(CardPaid {
            route: None,
            number: 7,
            terminal: "POI-1".to_owned(),
            approval: approval(198, "read-1", Some("1-a/POI-1@192.0.2.1:10000")),
            refund_of: None,
        }),
    }];
    receipt
}

pub fn charged(stored: CardStored, answer: CardAnswer) -> Event {
    Event::CardCharged {
        stored: Box::new(stored),
        answer,
        at: at(),
    }
}

pub fn charge(minor: i64) -> CardAnswer {
    CardAnswer::Approved {
        approval: Box::new(approval(minor, "12", None)),
    }
}

#[test]
fn a_card_that_was_only_read_is_charged_once_or_goes_to_a_person() {
    let reason = || "no funds".to_owned();
    let declined = || CardAnswer::Declined { reason: reason() };
    let doubtful = || CardAnswer::Doubtful { reason: reason() };
    // Both lanes say what the terminal told them.
    let check = |answers: &[CardAnswer], waits: bool, told: &[&str]| {
        let mut shop = Shop::with_lanes("ab");
        let (mut a, mut b) = (Journal::of('a'), Journal::of('b'));
        let receipt = paid_offline();
        let stored = receipt.cards_stored().next().unwrap();
        let mut entries = vec![a.write(completed(receipt))];
        for answer in answers {
            let event = charged(stored.clone(), answer.clone());
            for journal in [&mut b, &mut a] {
                let (event, request) = (event.clone(), None);
                entries.push(journal.write(Fact::Register { event, request }));
            }
        }
        shop.apply(&Proposal::Ingest { entries });
        let waiting = shop.view().cards_stored().unwrap();
        assert_eq!(!waiting.is_empty(), waits, "{answers:?}");
        assert!(waiting.iter().all(|record| record.lane == lane('a')));
        let list = shop.view().exception_list().unwrap();
        assert_eq!(list.len(), told.len(), "{answers:?}: {list:?}");
        for (exception, words) in list.iter().zip(told) {
            assert_eq!(exception.kind, ExceptionKind::CardUnpaid);
            assert!(
                exception.message.to_string().contains(words),
                "{}",
                exception.message
            );
        }
        let record = shop.view().receipt("1-000001").unwrap().unwrap();
        record.charged.get(&1).map(|charge| charge.id.clone())
    };
    assert_eq!(check(&[], true, &[]), None);
    assert_eq!(check(&[charge(198)], false, &[]), Some("12".to_owned()));
    let part = "VISA **** 0119 while the acquirer could not be reached. The card was now charged 1.00 of 1.98.";
    assert_eq!(check(&[charge(100)], false, &[part]), Some("12".to_owned()));
    let no = "The card was now declined for 1.98 (no funds). Ask the customer";
    assert_eq!(check(&[declined()], false, &[no]), None);
    let long = "For a day it could not be charged 1.98 (no funds)";
    assert_eq!(check(&[doubtful()], true, &[long]), None);
    assert_eq!(check(&[doubtful(), declined()], false, &[long, no]), None);
}
