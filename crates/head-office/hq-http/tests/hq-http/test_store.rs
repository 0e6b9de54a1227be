//! A test fixture that generates a store's journal entries.

use ledger::{Ed25519LaneKey, Entry, Fact, Head, Hlc, LaneId, StoreId};
use model::{CartId, ClosedBooks, DrawerEvent, Event, LocalTime, Receipt, Tender};
use testkit::journals::{completed_fact, usd};
use wire::{HqBatch, HqLane, HqRoster, PackedEntries};

use crate::office::{lane_key, secret_key};

pub const TIME: LocalTime = LocalTime::utc(1_795_773_600_000);
pub const DAY: &str = "2026-11-27";

/// A test store, with its lanes and its committed entries in global order.
#[derive(Clone)]
pub struct TestStore {
    pub store: StoreId,
    pub lanes: Vec<(HqLane, Head)>,
    pub committed: Vec<Entry>,
}

pub fn receipt(lane: LaneId, number: u64, day: &str, minor: i64) -> Receipt {
    let mut receipt = testkit::journals::receipt(CartId { lane, number }, day, &[]);
    receipt.opened_at = TIME;
    receipt.priced_at = TIME;
    receipt.totals.gross = usd(minor);
    receipt.totals.total = usd(minor);
    receipt.tenders = vec![Tender::Cash {
        amount: usd(minor + 5),
    }];
    receipt.change = usd(5);
    receipt
}

/// Returns the event that closes the store's books for [`DAY`].
pub fn store_closed(books: ClosedBooks) -> Event {
    Event::Drawer(DrawerEvent::StoreClosed {
        day: DAY.parse().unwrap(),
        lanes: Vec::new(),
        unreplicated_receipts: 0,
        books: Some(Box::new(books)),
        by: "101".into(),
        at: TIME,
    })
}

impl TestStore {
    /// Creates a store with `lanes` lanes. Unlike in production, all stores use the same lane ids.
    pub fn new(id: u8, lanes: u8) -> TestStore {
        let lane = |number: u8| HqLane {
            lane: LaneId([number; 16]),
            number: number.into(),
            name: format!("Lane {number}"),
            peer: lane_key(StoreId([id; 16]), LaneId([number; 16])).peer,
        };
        TestStore {
            store: StoreId([id; 16]),
            lanes: (1..=lanes).map(|n| (lane(n), Head::default())).collect(),
            committed: Vec::new(),
        }
    }

    pub fn with_sales(id: u8, lanes: u8, sales: usize) -> TestStore {
        let mut store = TestStore::new(id, lanes);
        store.sell_some(sales);
        store
    }

    pub fn lane(&self, lane: usize) -> LaneId {
        self.lanes[lane].0.lane
    }

    /// Writes a fact on a lane and commits it.
    pub fn commit(&mut self, lane: usize, fact: Fact) {
        self.commit_with_version(lane, 1, fact);
    }

    /// Like [`TestStore::commit`], but with the cluster version `v`.
    pub fn commit_with_version(&mut self, lane: usize, v: u16, fact: Fact) {
        let now_ms = TIME.unix_ms + self.committed.len() as u64;
        self.commit_at(lane, v, now_ms, fact);
    }

    /// Like [`TestStore::commit_with_version`], but with the timestamp `now_ms`.
    pub fn commit_at(&mut self, lane: usize, v: u16, now_ms: u64, fact: Fact) {
        let (lane, head) = &mut self.lanes[lane];
        let entry = head.append(v, self.store, lane.lane, Hlc::default().tick(now_ms), fact);
        self.committed.push(entry);
    }

    /// Commits a sale of `minor` cents on a lane.
    pub fn sell_on(&mut self, lane: usize, day: &str, minor: i64) {
        let number = self.committed.len() as u64;
        let receipt = receipt(self.lane(lane), number, day, minor);
        self.commit(lane, completed_fact(receipt));
    }

    /// Commits a sale on [`DAY`].
    pub fn sell(&mut self, lane: usize, minor: i64) {
        self.sell_on(lane, DAY, minor);
    }

    /// Commits `count` sales, rotating through the lanes. The amounts are $1.00, $1.01 and so on.
    pub fn sell_some(&mut self, count: usize) {
        for n in 0..count {
            self.sell(n % self.lanes.len(), 100 + n as i64);
        }
    }

    /// Returns a batch of the committed entries with the global sequence numbers `from..=to`.
    pub fn batch(&self, from: u64, to: u64) -> HqBatch {
        let numbered = (1..).zip(&self.committed);
        let selected = numbered.filter(|(global, _)| (from..=to).contains(global));
        self.batch_of(&Vec::from_iter(selected.map(|(_, entry)| entry.clone())))
    }

    /// Returns a batch in which each lane has signed its entries.
    pub fn batch_of(&self, entries: &[Entry]) -> HqBatch {
        let mut entries = entries.to_vec();
        for lane in std::collections::BTreeSet::from_iter(entries.iter().map(|entry| entry.lane)) {
            ledger::sign_entries(self.store, lane, &self.key(lane), &mut entries);
        }
        self.raw_batch(&entries)
    }

    pub fn key(&self, lane: LaneId) -> Ed25519LaneKey {
        Ed25519LaneKey::from_secret(&secret_key(self.store, lane)).unwrap()
    }

    /// Returns a batch of entries with the signatures that they already have.
    pub fn raw_batch(&self, entries: &[Entry]) -> HqBatch {
        HqBatch {
            roster: Some(HqRoster {
                store_name: format!("Shop {}", self.store.short()),
                lanes: self.lanes.iter().map(|(lane, _)| lane.clone()).collect(),
            }),
            entries: PackedEntries::pack(self.store, entries).unwrap(),
            ..HqBatch::empty(self.store)
        }
    }

    pub fn full_batch(&self) -> HqBatch {
        self.batch(1, u64::MAX)
    }

    /// Returns a full batch that names this copy of the first lane's journal as committed.
    pub fn confirming_batch(&self, epoch: ledger::Epoch) -> HqBatch {
        HqBatch {
            committed: [(self.lane(0), (epoch, self.lanes[0].1))].into(),
            ..self.full_batch()
        }
    }

    /// Returns the sequence numbers and bytes that head office should hold for a lane.
    pub fn journal(&self, lane: usize) -> Vec<(u64, Vec<u8>)> {
        let lane = self.lane(lane);
        let own = self.committed.iter().filter(|e| e.lane == lane);
        own.map(|e| (e.seq, e.bytes.clone())).collect()
    }
}
