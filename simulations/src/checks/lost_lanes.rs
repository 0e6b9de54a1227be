//! Checks which of a lane's entries must survive the permanent loss of its disk.
//!
//! A sale must survive if a surviving peer acknowledged its replica. What remains of a lost lane's journal is
//! therefore a prefix, at least as long as the longest replica at the time of the loss. All of that prefix
//! must be applied, because any peer with a replica offers it to the store. Every lane's applied state and
//! head office are checked against the prefix just as they are against a live lane's journal. The journal is
//! no longer replicated, so a lane's own replica of it may be shorter.

use std::collections::BTreeMap;

use lane::{Lane, LaneError};
use ledger::{Entry, LaneId, Seq, StoreView};
use model::Receipt;

use super::Check;
use super::final_state::{applied_entries, journal, receipt_of};
use crate::store::{AcknowledgedSale, LaneSlot, SimProcess, Store};

/// A lane whose disk was lost.
#[derive(Clone, Debug)]
pub struct LostLane {
    pub name: String,
    pub lane: LaneId,
    /// The lane's journal at the time of the loss.
    entries: Vec<Entry>,
    /// The number of entries that each surviving peer had replicated at the time of the loss.
    replicated: BTreeMap<String, Seq>,
    /// The number of receipts shown to the cashier as replicated. Reset to zero if a peer is lost too.
    shown_replicated: u64,
    /// Whether two machines forked this lane's journal. The branch that the store applied is authoritative.
    forked: bool,
}

type Journals = BTreeMap<LaneId, Vec<Entry>>;

/// Returns how many entries of lane `of` the store has applied, as far as `lane` knows.
pub fn applied(lane: &Lane, of: LaneId) -> Result<Seq, LaneError> {
    let record = lane.read(|tables| StoreView::new(tables).lane(of))?;
    Ok(record.map_or(0, |record| record.head.next_seq - 1))
}

/// Returns the sales that must have survived, and the surviving journal prefixes of lost lanes. Acknowledged
/// sales that had no replica were lost with the disk.
pub fn surviving_sales(
    store: &Store,
    acknowledged: &[AcknowledgedSale],
) -> anyhow::Result<(Vec<AcknowledgedSale>, Journals)> {
    let mut must_be_there = acknowledged.to_vec();
    let mut journals = Journals::new();
    for mut gone in store.lost_lanes() {
        if gone.forked {
            gone.entries = applied_of_lane(store, gone.lane)?;
        }
        gone.check_acknowledged(store, acknowledged);
        let applied = match store.running().first() {
            Some((_, process)) => applied(&process.lane, gone.lane)?,
            None => 0,
        };
        let kept = gone.surviving_entries(store, applied);
        must_be_there.retain(|given| given.lane != gone.lane);
        must_be_there.extend(gone.receipts(kept));
        if !kept.is_empty() {
            journals.insert(gone.lane, kept.to_vec());
        }
    }
    Ok((must_be_there, journals))
}

/// Returns the entries of a lane's journal that the first running lane has applied.
fn applied_of_lane(store: &Store, lane: LaneId) -> anyhow::Result<Vec<Entry>> {
    let Some((_, process)) = store.running().into_iter().next() else {
        return Ok(Vec::new());
    };
    let entries = process
        .lane
        .read(|tables| applied_entries(&StoreView::new(tables)))?;
    let entries = entries.into_iter().map(|(_, entry)| entry);
    Ok(entries.filter(|entry| entry.lane == lane).collect())
}

impl LostLane {
    /// Captures the state of a lane that is about to lose its disk. Returns `None` if the lane is not running
    /// or its journal cannot be read.
    pub fn of(store: &Store, slot: &LaneSlot) -> Option<LostLane> {
        let process = slot.process().filter(|_| !slot.is_frozen())?;
        let lane = process.lane.identity().lane;
        let entries = journal(&process.lane, lane).ok()?;
        let peers = store.running().into_iter();
        let held = peers
            .filter(|(peer, _)| peer.name != slot.name)
            .map(|(peer, process)| {
                let head = process.lane.journal().head(lane);
                (peer.name.clone(), head.next_seq - 1)
            });
        let view = process.lane.view().borrow().clone();
        let shown_replicated = if store.lost_lanes().is_empty() {
            view.status
                .receipts
                .saturating_sub(view.status.unreplicated_sales)
        } else {
            // Receipts replicated only to a lane that was lost earlier are still shown as replicated.
            0
        };
        Some(LostLane {
            name: slot.name.clone(),
            lane,
            entries,
            replicated: held.collect(),
            shown_replicated,
            forked: false,
        })
    }

    /// Describes the loss for the timeline.
    pub fn describe(&self) -> String {
        let (kept, all) = (self.entries_min(), self.entries.len());
        format!("loses its disk; peers hold {kept} of its {all} entries")
    }

    /// Discounts the replicas of a peer that was also lost.
    pub fn forget_peer(&mut self, peer: &str) {
        self.replicated.remove(peer);
        self.shown_replicated = 0;
    }

    /// Records a lane that rejoined as `successor` on the same machine, so its whole journal survives.
    pub fn rejoined(
        machine: &LaneSlot,
        lane: LaneId,
        successor: &LaneSlot,
        process: &SimProcess,
    ) -> Option<LostLane> {
        let entries = journal(&process.lane, lane).ok()?;
        let replicated = BTreeMap::from([(successor.name.clone(), entries.len() as Seq)]);
        Some(LostLane {
            name: machine.name.clone(),
            lane,
            entries,
            replicated,
            shown_replicated: 0,
            forked: false,
        })
    }

    /// Records a lane that ran on two machines in turn, the second with a clone of its disk.
    pub fn forked(name: &str, lane: LaneId) -> LostLane {
        LostLane {
            name: name.to_owned(),
            lane,
            entries: Vec::new(),
            replicated: BTreeMap::new(),
            shown_replicated: 0,
            forked: true,
        }
    }

    /// The minimum number of entries that must survive.
    fn entries_min(&self) -> usize {
        let held = self.replicated.values().copied().max().unwrap_or(0);
        let receipts = (1..).zip(&self.entries);
        let receipts = receipts.filter(|(_, entry)| receipt_of(entry).is_some());
        let shared = (self.shown_replicated as usize).checked_sub(1);
        let shown = shared.and_then(|last| receipts.map(|(seq, _)| seq).nth(last));
        usize::try_from(held)
            .unwrap_or(usize::MAX)
            .max(shown.unwrap_or(0))
    }

    /// Returns the surviving prefix of the journal, given that the store applied `applied` entries, and
    /// checks that it is long enough.
    fn surviving_entries(&self, store: &Store, applied: Seq) -> &[Entry] {
        let applied = usize::try_from(applied).unwrap_or(usize::MAX);
        let (kept, least) = (applied.min(self.entries.len()), self.entries_min());
        if kept < least {
            let message = format!(
                "{kept} entries of its journal survived, but its peers held {least} of {}",
                self.entries.len()
            );
            let check = Check::NothingLost;
            store.timeline.violation(check, &self.name, message);
        }
        &self.entries[..kept]
    }

    /// Returns the receipts in the surviving prefix `kept`. One may be unacknowledged if the lane was lost
    /// before it responded.
    fn receipts(&self, kept: &[Entry]) -> Vec<AcknowledgedSale> {
        let receipts = kept.iter().filter_map(|entry| {
            Some(AcknowledgedSale {
                lane: self.lane,
                seq: entry.seq,
                receipt: receipt_of(entry)?,
            })
        });
        receipts.collect()
    }

    /// Checks the receipts that the lane's cashier received against its journal.
    fn check_acknowledged(&self, store: &Store, given: &[AcknowledgedSale]) {
        let wrong = |check, message: String| store.timeline.violation(check, &self.name, message);
        let had: Vec<Receipt> = self.entries.iter().filter_map(receipt_of).collect();
        let given = given.iter().filter(|given| given.lane == self.lane);
        let given: Vec<&Receipt> = given.map(|given| &given.receipt).collect();
        for receipt in &given {
            if !had.contains(receipt) {
                let message = format!("receipt {} was not in its journal", receipt.id);
                wrong(Check::NothingLost, message);
            }
        }
        let unacknowledged = had.iter().filter(|receipt| !given.contains(receipt));
        let unacknowledged: Vec<&str> = unacknowledged.map(|receipt| receipt.id.as_str()).collect();
        if unacknowledged.len() > 1 {
            let message = format!("receipts {unacknowledged:?} were never given to a customer");
            wrong(Check::NoPhantomReceipts, message);
        }
    }
}
