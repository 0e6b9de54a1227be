//! Uploads by a thief who holds the key of a store's first lane, in the name of its second lane.

use ledger::{Entry, sign_entries};
use sync::HqLink;
use wire::{HqBatch, HqLaneKey};

use crate::office::{TestHq, active_keys};
use crate::test_store::TestStore;

/// Returns a batch of the victim's entries that the thief has signed, with the thief's key in the roster.
fn forge(store: &TestStore, entries: &[Entry]) -> HqBatch {
    let mut entries = entries.to_vec();
    let key = store.key(store.lane(0));
    sign_entries(store.store, store.lane(1), &key, &mut entries);
    let mut batch = store.raw_batch(&entries);
    batch.roster.as_mut().unwrap().lanes[1].peer = key.peer().to_owned();
    batch
}

#[tokio::test]
async fn a_receipt_that_its_lane_did_not_sign_is_quarantined_and_not_counted() {
    let office = TestHq::open().await;
    let mut store = TestStore::new(1, 2);
    store.sell(1, 500);
    assert_eq!(office.upload(&store).await, 1);

    let mut thief = store.clone();
    thief.sell(1, 1_000_000);
    let forged = &thief.committed[1..];
    assert_eq!(office.deliver(forge(&store, forged)).await, 1);
    assert_eq!(office.deliver(store.raw_batch(forged)).await, 1);
    let entry = office.only_quarantined().await;
    assert!(entry.reason.contains("did not sign") && !entry.stored);

    store.sell(1, 700);
    assert_eq!(office.deliver(store.batch(2, 2)).await, 2);
    assert_eq!(office.totals("").await[0].total.sales.total, 1_200);
    assert_eq!(office.stores().await[0].lanes[1].forks, []);
}

#[tokio::test]
async fn no_report_hands_a_journal_to_another_key() {
    let office = TestHq::open().await;
    let mut store = TestStore::new(1, 2);
    store.sell(1, 500);
    // The victim's key is unendorsed, so it does not dispute the thief's claim to its lane.
    assert_eq!(office.upload(&store).await, 1);
    let other = store.key(ledger::LaneId([9; 16]));
    let claim = HqLaneKey {
        lane: store.lane(1),
        peer: other.peer().to_owned(),
    };
    let mut report = active_keys(store.store, &[store.lane(0)]);
    report.active.push(claim);
    let link = office.link(store.store).await;
    link.report_lanes(store.store, report).await.unwrap();

    store.sell(1, 1_000_000);
    let mut forged = store.committed[1..].to_vec();
    sign_entries(store.store, store.lane(1), &other, &mut forged);
    assert_eq!(office.deliver(store.raw_batch(&forged)).await, 1);
}

#[tokio::test]
async fn a_lane_that_is_endorsed_later_is_accepted_at_once_and_can_be_downloaded() {
    let office = TestHq::open().await;
    let mut store = TestStore::new(1, 2);
    for _ in 0..3 {
        store.sell(1, 500);
    }
    let batch = HqBatch {
        roster: None,
        ..store.full_batch()
    };
    assert_eq!(office.deliver(batch.clone()).await, 0);
    office.assert_no_quarantine().await;
    let link = office.lane_link(store.store, store.lane(1)).await;
    assert_eq!(office.deliver(batch).await, 3);

    let entries = link
        .fetch_entries(store.store, store.lane(1), 2)
        .await
        .unwrap();
    let key = store.key(store.lane(1));
    assert_eq!(entries, store.committed[1..]);
    assert!(entries[1].is_signed_by(store.store, key.peer(), &key));
}
