//! Tests of the register's fiscal signing state.

use model::{Event, SessionEvent, Signature, SignatureLink, SigningEvent, TrainingEvent};
use sale::{evolve, signing_events};

use crate::fixture::{Lane, at};

const SELL: &str = "scan 4006381333931 / cash";

fn started(key: &str) -> SigningEvent {
    SigningEvent::Started {
        signer: "A device".to_owned(),
        key: key.to_owned(),
        after: 9,
    }
}

fn signed(number: u64, entry: u64, receipt: Option<&str>) -> SigningEvent {
    let link = Box::new(SignatureLink {
        number,
        entry,
        receipt: receipt.map(Into::into),
        text: format!("text {number}"),
        signature: "s".to_owned(),
    });
    SigningEvent::Signed { link }
}

/// Applies a signing event and returns whether it was accepted.
fn apply(lane: &mut Lane, signing_event: SigningEvent) -> bool {
    let events = signing_events(&lane.register, signing_event, at(60));
    for event in &events {
        evolve(&mut lane.register, event);
    }
    !events.is_empty()
}

fn last(lane: &Lane) -> Option<Signature> {
    let receipt = lane.register.active_register().last_receipt.as_ref();
    receipt.expect("a receipt").detail.signature.clone()
}

#[test]
fn signs_receipts_in_order_and_only_once() {
    let mut lane = Lane::after("in 103 7391");
    lane.run(SELL);
    assert_eq!(last(&lane), None, "without a device nothing is signed");
    assert!(apply(&mut lane, started("a")));
    assert!(
        !apply(&mut lane, started("a")),
        "signing has already started"
    );
    let state = |lane: &Lane| {
        let known = &lane.register.signatures;
        (
            known.next_link_number(),
            known.signed_through,
            known.pending,
        )
    };
    assert_eq!(
        state(&lane),
        (1, 9, 1),
        "the start of signing is signed too"
    );
    lane.run(SELL);
    assert_eq!(last(&lane), Some(Signature::Pending));
    lane.run("scan 4006381333931 / void sale");
    assert_eq!(state(&lane), (1, 9, 3));
    assert!(apply(&mut lane, signed(1, 10, None)));
    assert!(!apply(&mut lane, signed(1, 12, Some("3-000002"))));
    assert!(!apply(&mut lane, signed(3, 12, Some("3-000002"))));
    assert_eq!(last(&lane), Some(Signature::Pending));
    let id = lane.register.last_receipt.as_ref().unwrap().id.clone();
    assert!(apply(&mut lane, signed(2, 14, Some(&id))));
    let Some(Signature::Signed(link)) = last(&lane) else {
        panic!("the receipt is signed");
    };
    assert_eq!(link.qr_code_text(), "text 2_s");
    assert!(apply(&mut lane, signed(3, 17, None)));
    assert_eq!(state(&lane), (4, 17, 0));
    assert!(
        !apply(&mut lane, signed(4, 18, None)),
        "no entry is waiting for a signature"
    );
}

#[test]
fn new_device_signs_entries_left_by_the_old_one() {
    let mut lane = Lane::after("in 103 7391");
    assert!(!apply(&mut lane, SigningEvent::Ended));
    apply(&mut lane, started("a"));
    lane.run(SELL);
    assert!(apply(&mut lane, SigningEvent::Ended));
    lane.run(SELL);
    assert_eq!(last(&lane), None);
    let again = SigningEvent::Started {
        signer: "Another".to_owned(),
        key: "b".to_owned(),
        after: 99,
    };
    assert!(apply(&mut lane, again));
    let known = &lane.register.signatures;
    assert_eq!((known.signed_through, known.pending), (9, 3));
}

#[test]
fn training_receipts_are_signed_and_marked() {
    let mut lane = Lane::after("in 103 7391");
    apply(&mut lane, started("a"));
    lane.run("train");
    lane.run(SELL);
    assert_eq!(last(&lane), Some(Signature::Pending));
    let paid = lane.journal.last().expect("events");
    let to_sign = paid.signing_input().expect("a training receipt is signed");
    assert_eq!(to_sign.kind, "training");
    assert_eq!(lane.register.signatures.pending, 2);
    apply(&mut lane, signed(1, 10, None));
    apply(&mut lane, signed(2, 14, Some("T3-000001")));
    let id = lane
        .register
        .active_register()
        .last_receipt
        .as_ref()
        .unwrap();
    assert_eq!(id.id, "T3-000001");
    assert!(matches!(last(&lane), Some(Signature::Signed(_))));
    let scanned = Event::Training(TrainingEvent::Training {
        event: Box::new(Event::Session(SessionEvent::SignedOut { at: at(0) })),
    });
    assert!(scanned.signing_input().is_none());
}
