//! Checks which of a lane's entries must survive the permanent loss of its disk.
//!
//! A sale must survive if a surviving peer acknowledged a replica of it. A prefix of the lost lane's journal
//! therefore remains. That prefix is at least as long as the longest replica at the time of the loss. The
//! store must apply the whole prefix, because every peer offers its replica to the store.
//!
//! The state of every lane and of head office is checked against the prefix, as it would be against a running
//! lane's journal. An individual peer's replica may be shorter than the prefix, because a lost lane's journal
//! is no longer replicated.

use std::borrow::Cow;
use std::collections::BTreeMap;

use lane::{Lane, LaneError};
use ledger::{Entry, LaneId, Seq, StoreView};
use model::{CardEvent, Event, Receipt};

use super::final_state::{read_journal, receipt_of};
use super::sealed::applied_entries;
use super::{Check, Excuse};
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
    pub forked: bool,
    /// Whether the original machine continued its clone's journal, so that two cashiers left a sale unfinished.
    pub returned: bool,
}

type Journals = BTreeMap<LaneId, Vec<Entry>>;

/// Returns how many of `owner`'s entries the store has applied, as far as `lane` knows.
pub fn applied_entry_count(lane: &Lane, owner: LaneId) -> Result<Seq, LaneError> {
    let record = lane.read_committed(|tables| StoreView::new(tables).lane(owner))?;
    Ok(record.map_or(0, |record| record.head.next_seq - 1))
}

/// Returns the sales that must have survived, and the surviving journal prefixes of lost lanes. Acknowledged
/// sales that had no replica were lost with the disk.
pub fn surviving_sales<'a>(
    store: &Store,
    acknowledged: &'a [AcknowledgedSale],
) -> anyhow::Result<(Cow<'a, [AcknowledgedSale]>, Journals)> {
    let mut required = Cow::Borrowed(acknowledged);
    let mut journals = Journals::new();
    for mut lost in store.lost_lanes() {
        if lost.forked {
            lost.entries = applied_of_lane(store, lost.lane)?;
        }
        lost.check_acknowledged(store, acknowledged);
        let applied = match store.running_lanes().first() {
            Some((_, process)) => applied_entry_count(&process.lane, lost.lane)?,
            None => 0,
        };
        let kept = lost.surviving_entries(store, applied);
        required.to_mut().retain(|given| given.lane != lost.lane);
        required.to_mut().extend(lost.receipts(kept));
        if !kept.is_empty() {
            journals.insert(lost.lane, kept.to_vec());
        }
    }
    Ok((required, journals))
}

/// Returns the entries in `lane`'s journal that the store has applied, according to the first running lane.
fn applied_of_lane(store: &Store, lane: LaneId) -> anyhow::Result<Vec<Entry>> {
    let Some((_, process)) = store.running_lanes().into_iter().next() else {
        return Ok(Vec::new());
    };
    let entries = applied_entries(&process.lane)?;
    let entries = entries.into_iter().map(|(_, entry)| entry);
    Ok(entries.filter(|entry| entry.lane == lane).collect())
}

impl LostLane {
    /// Captures the state of a lane that is about to lose its disk. Returns `None` if the lane is not running
    /// or its journal cannot be read.
    pub fn capture(store: &Store, slot: &LaneSlot) -> Option<LostLane> {
        if slot.is_frozen() {
            return None;
        }

        let process = slot.process()?;
        let lane = process.lane.identity().lane;
        let entries = read_journal(&process.lane, lane).ok()?;
        let peers = store.running_lanes().into_iter();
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
            // The lane's count includes receipts whose only replica was on a lane that was lost earlier, so
            // it cannot be trusted.
            store.timeline.excuse(Excuse::StaleReplicaCount);
            0
        };
        Some(LostLane {
            name: slot.name.clone(),
            lane,
            entries,
            replicated: held.collect(),
            shown_replicated,
            forked: false,
            returned: false,
        })
    }

    /// Returns the card transactions whose requests were only on the lost disk.
    pub fn lost_card_transactions(&self, store: &Store) -> Vec<String> {
        let lanes = store.running_lanes().into_iter();
        let applied = lanes.filter_map(|(_, it)| applied_entry_count(&it.lane, self.lane).ok());
        let kept = applied.fold(self.entries_min() as Seq, Seq::max);
        let lost = self.entries.iter().filter(|entry| entry.seq > kept);
        let ids = lost.filter_map(|entry| match entry.event()? {
            Event::Card(CardEvent::CardRequested { request }) if request.inherited.is_none() => {
                Some(format!("{}/{}", request.terminal, request.number))
            }
            _ => None,
        });
        ids.collect()
    }

    /// Describes the loss for the timeline.
    pub fn describe_loss(&self) -> String {
        let kept = self.entries_min();
        let all = self.entries.len();
        format!("loses its disk; peers hold {kept} of its {all} entries")
    }

    /// Stops counting the replicas on a peer that was also lost.
    pub fn forget_peer(&mut self, peer: &str) {
        self.replicated.remove(peer);
        self.shown_replicated = 0;
    }

    /// Creates the record for a lane that rejoined as `successor` on the same machine. Its whole journal
    /// survives.
    pub fn from_rejoin(
        machine: &LaneSlot,
        lane: LaneId,
        successor: &LaneSlot,
        process: &SimProcess,
    ) -> Option<LostLane> {
        let entries = read_journal(&process.lane, lane).ok()?;
        let replicated = BTreeMap::from([(successor.name.clone(), entries.len() as Seq)]);
        Some(LostLane {
            name: machine.name.clone(),
            lane,
            entries,
            replicated,
            shown_replicated: 0,
            forked: false,
            returned: false,
        })
    }

    /// Creates the record for a lane whose journal forked because a second machine later ran a clone of its
    /// disk.
    pub fn from_fork(name: &str, lane: LaneId, returned: bool) -> LostLane {
        LostLane {
            name: name.to_owned(),
            lane,
            entries: Vec::new(),
            replicated: BTreeMap::new(),
            shown_replicated: 0,
            forked: true,
            returned,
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

    /// Returns the surviving prefix of the journal, given that the store applied its first `applied` entries.
    /// Reports a violation if the prefix is too short.
    fn surviving_entries(&self, store: &Store, applied: Seq) -> &[Entry] {
        let applied = usize::try_from(applied).unwrap_or(usize::MAX);
        let kept = applied.min(self.entries.len());
        store
            .timeline
            .excuse_if(Excuse::LostDisk, kept < self.entries.len());
        let least = self.entries_min();
        if kept < least {
            let message = format!(
                "{kept} entries of its journal survived, but its peers held {least} of {}",
                self.entries.len()
            );
            let check = Check::NothingLost;
            store.timeline.record_violation(check, &self.name, message);
        }
        &self.entries[..kept]
    }

    /// Returns the receipts in the surviving prefix `kept`. The last receipt may be unacknowledged if the
    /// lane was lost before it responded.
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
        let wrong =
            |check, message: String| store.timeline.record_violation(check, &self.name, message);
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
        let was_killed = self.forked && store.was_clone_killed_in_payment(self.lane);
        if unacknowledged.len() > 1 + usize::from(self.returned) + usize::from(was_killed) {
            let message = format!("receipts {unacknowledged:?} were never given to a customer");
            wrong(Check::NoPhantomReceipts, message);
        }
    }
}
