//! Builders, queries and assertions that several test modules share.

use catalog::{BookVersion, Employee, Item, Record, Reference, Role, Settings};
use ledger::{
    Edit, Entry, ExceptionKind, ExceptionRecord, Fact, Grant, Outcome, Proposal, StoreView, Tables,
    apply, compute_hash, stored_hash,
};
use model::{CardEvent, CardRequest, CardResponse, Event, Receipt, Tender};
use money::Money;

use crate::fixtures::{TestStore, employee, fixed_time, item, usd};

pub fn priced(id: &str, cents: i64) -> Record {
    Record::Item(item(id, cents, &[]))
}

pub fn person(id: &str, role: Role) -> Record {
    Record::Employee(Employee {
        role,
        ..employee(id)
    })
}

/// Returns the default settings with one change.
pub fn settings(change: impl FnOnce(&mut Settings)) -> Record {
    let mut settings = Settings::default();
    change(&mut settings);
    Record::Settings(settings)
}

pub fn stock_record(item: &str, milli: i64) -> Record {
    Record::Stock {
        item: item.into(),
        milli: Some(milli),
        cost: None,
    }
}

pub fn change_fact(store: &TestStore, edit: Edit, lane: u32, now_ms: u64) -> Fact {
    let set = store.view().prepare_change_set(edit, lane, now_ms);
    Fact::ChangeSet(Box::new(set.unwrap().unwrap()))
}

pub fn voucher(number: &str, face: i64, minor: i64) -> Tender {
    Tender::Voucher {
        number: number.into(),
        face: usd(face),
        amount: usd(minor),
    }
}

/// Replaces a receipt's payment with one tender and no change.
pub fn paid_with(receipt: Receipt, tender: Tender) -> Receipt {
    Receipt {
        tenders: vec![tender],
        change: usd(0),
        ..receipt
    }
}

pub fn card_requested(request: &CardRequest) -> Event {
    Event::Card(CardEvent::CardRequested {
        request: Box::new(request.clone()),
    })
}

pub fn card_responded(request: &CardRequest, response: CardResponse, late: bool) -> Event {
    Event::Card(CardEvent::CardResponded {
        request: Box::new(request.clone()),
        response,
        late,
        at: fixed_time(),
    })
}

pub fn replay(entries: Vec<Entry>) -> Proposal {
    Proposal::Replay {
        entries,
        proof: Vec::new(),
    }
}

/// Applies each entry as a separate command.
pub fn ingest_each(store: &mut TestStore, entries: impl IntoIterator<Item = Entry>) {
    for entry in entries {
        store.ingest(&[entry]);
    }
}

/// Applies entries without the fixture's check of the state hash, which would dominate the run time.
pub fn ingest_unchecked(store: &mut TestStore, entries: Vec<Entry>) {
    store.index += 1;
    apply(
        &mut store.tables,
        store.index,
        &Proposal::Ingest { entries },
    )
    .unwrap();
}

/// Applies a claim for one share, and returns the store's response.
pub fn grant(store: &mut TestStore, claim: &Proposal) -> Grant {
    match store.apply(claim) {
        Outcome::Granted { mut grants, .. } => grants.remove(0),
        other => panic!("{other:?}"),
    }
}

pub fn stored_item(store: &TestStore, id: &str) -> Item {
    store.view().item(&id.into()).unwrap()
}

pub fn price_at(store: &TestStore, id: &str, version: BookVersion) -> Money {
    store
        .view()
        .price_at(&stored_item(store, id), version)
        .ceiling
}

pub fn credit(store: &TestStore, key: &str) -> Option<i64> {
    store.view().credit_minor(key).unwrap()
}

pub fn receipt_count(tables: &dyn Tables) -> u64 {
    let totals = StoreView::new(tables).daily_totals().unwrap();
    totals.iter().map(|(.., total)| total.receipts).sum()
}

pub fn sales_minor(store: &TestStore) -> i64 {
    let totals = store.view().daily_totals().unwrap();
    totals
        .iter()
        .map(|(.., day)| day.figures().sales.total)
        .sum()
}

pub fn raised_count(store: &TestStore, kind: ExceptionKind) -> usize {
    store.exceptions().iter().filter(|it| it.0 == kind).count()
}

pub fn open_count(store: &TestStore) -> u64 {
    store.view().open_exception_count().unwrap()
}

pub fn open_exceptions(store: &TestStore) -> Vec<ExceptionRecord> {
    let mut list = store.exception_list();
    list.retain(|it| it.settled.is_none());
    list
}

pub fn open_kinds(store: &TestStore) -> Vec<ExceptionKind> {
    open_exceptions(store).iter().map(|it| it.kind).collect()
}

pub fn contains_text(entry: &Entry, text: &str) -> bool {
    String::from_utf8_lossy(&entry.bytes).contains(text)
}

#[track_caller]
pub fn assert_contains(message: impl ToString, words: &str) {
    let message = message.to_string();
    assert!(message.contains(words), "{message}");
}

#[track_caller]
pub fn assert_first_exception_says(store: &TestStore, words: &str) {
    assert_contains(store.first_exception_message(), words);
}

pub fn assert_hash_is_current(store: &TestStore) {
    assert_eq!(
        stored_hash(&store.tables).unwrap(),
        compute_hash(&store.tables).unwrap()
    );
}
