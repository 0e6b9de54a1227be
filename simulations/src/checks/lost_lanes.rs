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

use itertools::Itertools;
use lane::{Lane, LaneError};
use ledger::{Entry, LaneId, Seq};
use model::{CardEvent, Event};

use super::final_state::{read_journal, receipt_of, sale_of};
use super::sealed::applied_by_store;
use super::{Check, Excuse};
use crate::store::{AcknowledgedSale, ForkedLane, LaneSlot, Store};
use crate::terminal::transaction_id;

/// A lane whose disk was lost, or whose machine has become another lane.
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
    /// Whether `entries` is unknown, so that the branch that the store applied is authoritative.
    forked: bool,
}

type Journals = BTreeMap<LaneId, Vec<Entry>>;

/// Returns how many of `owner`'s entries the store has applied, as far as `lane` knows.
pub fn applied_entry_count(lane: &Lane, owner: LaneId) -> Result<Seq, LaneError> {
    let record = lane.store.view_committed(|view| view.lane(owner))?;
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
    let mut lanes = store.lost_lanes();
    for (lane, forked) in store.forked_lanes() {
        if store.machine_count(lane) > 0 {
            lanes.push(LostLane::from_fork(lane, &forked));
        }
    }

    for mut lost in lanes {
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
        // The last receipt may be unacknowledged if the lane was lost before it responded.
        required.to_mut().extend(kept.iter().filter_map(sale_of));
        if !kept.is_empty() && store.machine_count(lost.lane) == 0 {
            journals.insert(lost.lane, kept.to_vec());
        }
    }
    Ok((required, journals))
}

/// Returns the entries in `lane`'s journal that the store has applied, according to the first running lane.
fn applied_of_lane(store: &Store, lane: LaneId) -> anyhow::Result<Vec<Entry>> {
    let entries = applied_by_store(store)?.into_iter().map(|(_, entry)| entry);
    Ok(entries.filter(|entry| entry.lane == lane).collect())
}

/// Describes a replica on the losing branch of a forked journal, if a lane has yet to salvage one.
pub fn unsalvaged_branch(store: &Store) -> Option<String> {
    for (lane, forked) in store.forked_lanes() {
        let applied = applied_of_lane(store, lane).ok()?;
        for (slot, process) in store.running_lanes() {
            let head = process.lane.store.journal().head(lane);
            let last = applied.iter().find(|entry| entry.seq + 1 == head.next_seq);
            if last.is_some_and(|entry| entry.hash() != head.hash) {
                return Some(format!(
                    "{} holds a fork of the journal of {}",
                    slot.name, forked.name
                ));
            }
        }
    }
    None
}

impl LostLane {
    /// Captures the state of a lane that is about to lose its disk. Returns `None` if the lane is not running
    /// or its journal cannot be read.
    pub fn capture(store: &Store, slot: &LaneSlot) -> Option<LostLane> {
        if slot.is_frozen() {
            return None;
        }

        let process = slot.process()?;
        let lane = process.lane_id();
        let entries = read_journal(&process.lane, lane).ok()?;
        let held = store
            .running_lanes()
            .into_iter()
            .filter(|(peer, _)| peer.name != slot.name)
            .map(|(peer, process)| (peer.name.clone(), process.journal_length(lane)));
        let view = process.view();
        // A lane cannot tell a destroyed disk from a peer that is switched off, until that peer is retired.
        let is_listed = |lost: &LostLane| view.status.lanes.iter().any(|it| it.lane == lost.lane);
        let shown_replicated = if store.lost_lanes().iter().any(is_listed) {
            store.timeline.excuse(Excuse::LostDisk);
            0
        } else {
            view.status
                .receipts
                .saturating_sub(view.status.unreplicated_sales)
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

    /// Returns the card transactions whose requests were only on the lost disk.
    pub fn lost_card_transactions(&self, store: &Store) -> Vec<String> {
        let applied = store
            .running_lanes()
            .into_iter()
            .filter_map(|(_, it)| applied_entry_count(&it.lane, self.lane).ok());
        let kept = applied.fold(self.entries_min() as Seq, Seq::max);
        let lost = self.entries.iter().filter(|entry| entry.seq > kept);
        let ids = lost.filter_map(|entry| match entry.event()? {
            Event::Card(CardEvent::CardRequested { request }) if request.inherited.is_none() => {
                Some(transaction_id(&request.terminal, &request))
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

    /// Creates the record for a lane whose journal may have forked.
    pub fn from_fork(lane: LaneId, forked: &ForkedLane) -> LostLane {
        LostLane {
            name: forked.name.clone(),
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
        let mut receipts = self.entries.iter().positions(|it| it.receipt().is_some());
        let last_shown = (self.shown_replicated as usize).checked_sub(1);
        let shown = last_shown.and_then(|last| receipts.nth(last));
        (held as usize).max(shown.map_or(0, |index| index + 1))
    }

    /// Returns the surviving prefix of the journal, given that the store applied its first `applied` entries.
    /// Reports a violation if the prefix is too short.
    fn surviving_entries(&self, store: &Store, applied: Seq) -> &[Entry] {
        let kept = self.entries.len().min(applied as usize);
        store
            .timeline
            .excuse_if(Excuse::LostDisk, kept < self.entries.len());
        let least = self.entries_min();
        if kept < least {
            let message = format!(
                "{kept} entries of its journal survived, but its peers held {least} of {}",
                self.entries.len()
            );
            store
                .timeline
                .record_violation(Check::NothingLost, &self.name, message);
        }
        &self.entries[..kept]
    }

    /// Checks the receipts that the lane's cashier received against its journal.
    fn check_acknowledged(&self, store: &Store, given: &[AcknowledgedSale]) {
        let wrong = |check, message| store.timeline.record_violation(check, &self.name, message);
        let had = self.entries.iter().filter_map(receipt_of).collect_vec();
        let forked = store.forked_lanes().remove(&self.lane).unwrap_or_default();
        let is_destroyed = |sale: &AcknowledgedSale| {
            let is_past_end = forked.is_truncated && sale.seq > self.entries.len() as Seq;
            store.timeline.excuse_if(Excuse::LostDisk, is_past_end)
        };

        let given = given
            .iter()
            .filter(|given| given.lane == self.lane && !is_destroyed(given))
            .map(|given| &given.receipt)
            .collect_vec();
        for receipt in &given {
            if !had.contains(receipt) {
                let message = format!("receipt {} was not in its journal", receipt.id);
                wrong(Check::NothingLost, message);
            }
        }
        let unacknowledged = had
            .iter()
            .filter(|receipt| !given.contains(receipt))
            .map(|receipt| receipt.id.as_str())
            .collect_vec();
        if unacknowledged.len() > forked.interruptions + usize::from(!self.forked) {
            let message = format!("receipts {unacknowledged:?} were never given to a customer");
            wrong(Check::NoPhantomReceipts, message);
        }
    }
}
