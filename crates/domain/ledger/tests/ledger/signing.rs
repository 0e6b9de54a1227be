//! Tests for the signed text and for locating a receipt's signature.

use ledger::{Entry, Fact, text_to_sign};
use model::{
    CartId, Event, FiscalEvent, SaleEvent, SessionEvent, SignatureLink, SigningEvent, TaxTotal,
};
use money::Rate;

use crate::fixtures::{DAY, Journal, TestStore, completed_fact, fixed_time, lane, receipt, usd};

fn event_of(entry: &Entry) -> Event {
    match entry.body().unwrap().fact {
        Fact::Register { event, .. } => event,
        other => panic!("{other:?} is not a register event"),
    }
}

fn register_fact(event: Event) -> Fact {
    Fact::Register {
        event,
        request: None,
    }
}

#[test]
fn the_signed_text_describes_the_sale_and_chains_to_the_previous_code() {
    let mut journal = Journal::for_lane('a');
    let cart = CartId {
        lane: lane('a'),
        number: 2,
    };
    let mut sold = receipt(cart, DAY, &[("milk", 1000, 199), ("wine", 1000, 1200)]);
    let tax = |rate, minor| TaxTotal {
        tax: "a tax".into(),
        name: "A tax".to_owned(),
        rate: Rate::parse_percent(rate).unwrap(),
        included: true,
        taxable: usd(0),
        amount: usd(minor),
        exempt: false,
        parts: Vec::new(),
    };
    sold.totals.taxes = vec![tax("7", 13), tax("19.5", 196)];
    let first = journal.write(completed_fact(sold));
    let voided = Event::Sale(SaleEvent::CartVoided {
        cart,
        reason: "no money".to_owned(),
        at: fixed_time(),
    });
    let second = journal.write(register_fact(voided));

    let text = text_to_sign(&first, &event_of(&first), None).unwrap();
    let begin = "LM1_1_receipt_1-000002_2026-11-27T05:00:00-05:00_USD13.99_7%:0.13,19.5%:1.96_";
    let hashes = text.strip_prefix(begin).expect(&text);
    let (entry, before) = hashes.split_once('_').unwrap();
    assert_eq!((entry.len(), before.len()), (43, 22));
    let link = SignatureLink {
        number: 1,
        entry: 1,
        receipt: None,
        text,
        signature: "s".to_owned(),
    };
    let next =
        |link: &SignatureLink| text_to_sign(&second, &event_of(&second), Some(link)).unwrap();
    let text = next(&link);
    let begin = "LM1_2_void_2_2026-11-27T05:00:00-05:00___";
    assert!(text.starts_with(begin), "{text}");
    let mut other = link.clone();
    other.signature = "t".to_owned();
    assert_ne!(
        next(&other),
        text,
        "the text depends on the previous signature"
    );

    let started = journal.write(Fact::LaneClosed);
    assert_eq!(
        text_to_sign(
            &started,
            &Event::Session(SessionEvent::SignedOut { at: fixed_time() }),
            None
        ),
        None
    );
}

#[test]
fn records_the_signature_of_a_receipt() {
    let mut store = TestStore::with_lanes("a");
    let mut journal = Journal::for_lane('a');
    let entry = journal.sell(DAY, &[("milk", 1000, 199)]);
    let signed = |number, receipt: &str| {
        let link = Box::new(SignatureLink {
            number,
            entry: 1,
            receipt: Some(receipt.into()),
            text: "text".to_owned(),
            signature: "s".to_owned(),
        });
        let event = SigningEvent::Signed { link };
        register_fact(Event::Fiscal(FiscalEvent::Signing {
            event,
            at: fixed_time(),
        }))
    };
    let entries = vec![
        entry,
        journal.write(signed(1, "1-000001")),
        journal.write(signed(2, "T1-000001")),
    ];
    store.ingest_signed(entries);
    let record = store.view().receipt("1-000001").unwrap().unwrap();
    assert!(matches!(
        record.signature,
        Some(model::Signature::Signed(_))
    ));
    assert_eq!(store.view().receipt("T1-000001").unwrap(), None);
    store.seal_all();
    assert_eq!(store.view().receipt("1-000001").unwrap(), None);
    let (_, sealed) = ledger::receipts_in(&journal.entries).remove(0);
    assert_eq!(sealed.detail.signature, record.signature);
    assert_eq!(store.exceptions(), []);
}
