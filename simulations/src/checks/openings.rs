//! Checks that a store continues without a lane only if it is opening, if a manager decided to, or for the
//! moment that the lanes take to join an epoch that repairs their Raft group.
//!
//! A lane is *opening* from the time that it shuts down cleanly, closes its day or spends a night switched off, until
//! it works again in a store that misses no lane. A minority that is cut off from selling lanes is not opening.

use std::collections::BTreeSet;
use std::time::Duration;

use lane::Lane;
use ledger::Epoch;
use parking_lot::Mutex;
use tokio::time::Instant;

use super::{Check, Excuse};
use crate::store::{LaneSlot, Store};

/// How long the lanes may take to start an epoch, or to learn that the last missing lane has returned.
const TRANSITION_TIME: Duration = Duration::from_secs(10);

/// How long a lane may consider a peer to be present after it has gone.
const PRESENCE_TIME: Duration = Duration::from_secs(2);

/// Tracks which lanes are opening, and whether the store is in doubt about an absent lane.
#[derive(Default)]
pub struct Openings(Mutex<Inner>);

#[derive(Default)]
struct Inner {
    /// The names of the lanes that are opening.
    opening: BTreeSet<String>,
    /// The names of the lanes that have made no sale since they closed their day.
    day_closed: BTreeSet<String>,
    /// When an opening lane was last seen running.
    opening_at: Option<Instant>,
    /// When every machine was last seen running, with no link cut.
    complete_at: Option<Instant>,
    /// When a lane was last seen to miss another one.
    doubted_at: Option<Instant>,
    /// The epochs that have been seen to miss a lane.
    judged: BTreeSet<Epoch>,
}

fn epoch_of(lane: &Lane) -> Epoch {
    Epoch::of(lane.store.raft_status().applied)
}

/// Returns whether a lane's state lists an absent lane that may have granted something.
pub fn misses_a_lane(lane: &Lane) -> bool {
    if epoch_of(lane) == Epoch::FIRST {
        return false;
    }

    let missing = lane.store.view_committed(|view| view.missing_lanes());
    missing.is_ok_and(|missing| !missing.is_empty())
}

fn is_within(at: Option<Instant>, window: Duration) -> bool {
    at.is_some_and(|at| at.elapsed() < window)
}

impl Openings {
    /// Records that a lane is shutting down cleanly, or has been off for a night.
    pub fn record_closed(&self, slot: &LaneSlot) {
        self.0.lock().opening.insert(slot.name.clone());
    }

    /// Records that a clone is opening if its original is.
    pub fn inherit(&self, copy: &LaneSlot, original: &LaneSlot) {
        let mut inner = self.0.lock();
        if inner.opening.contains(&original.name) {
            inner.opening.insert(copy.name.clone());
        }
    }

    pub fn record_day_closed(&self, slot: &LaneSlot) {
        self.record_closed(slot);
        self.0.lock().day_closed.insert(slot.name.clone());
    }

    pub fn record_sale(&self, lane_name: &str) {
        self.0.lock().day_closed.remove(lane_name);
    }

    pub(super) fn poll(&self, store: &Store) {
        let mut inner = self.0.lock();
        let mut unjudged = Vec::new();
        for (slot, process) in store.running_lanes() {
            if inner.opening.contains(&slot.name) {
                inner.opening_at = Some(Instant::now());
            }

            let has_started = slot.is_open_for(TRANSITION_TIME);
            let is_working = has_started && process.lane.store.raft_status().has_quorum;
            if misses_a_lane(&process.lane) {
                inner.doubted_at = Some(Instant::now());
                let epoch = epoch_of(&process.lane);
                if inner.judged.insert(epoch) {
                    unjudged.push((slot, epoch));
                }
            } else if is_working && !inner.day_closed.contains(&slot.name) {
                inner.opening.remove(&slot.name);
            }
        }

        let slots = store.slots();
        let are_present = slots.iter().all(|slot| !slot.is_off() && !slot.is_frozen());
        if are_present && store.fabric.cuts_within(Duration::ZERO).is_empty() {
            inner.complete_at = Some(Instant::now());
        }
        let has_twin = slots.iter().any(|slot| slot.has_twin());

        let is_allowed = is_within(inner.complete_at, PRESENCE_TIME)
            || is_within(inner.opening_at, TRANSITION_TIME)
            || !store.missing_lanes().is_empty();
        for (slot, epoch) in unjudged {
            let objection =
                if !is_allowed && !store.timeline.excuse_if(Excuse::EpochWithTwin, has_twin) {
                    Some("no lane was opening")
                } else if store.could_always_hand_over() {
                    Some("head office should have had the vote")
                } else {
                    None
                };
            let wrong = objection
                .map(|reason| format!("epoch {epoch} continues without a lane, although {reason}"));
            slot.judge(Check::Recovers, wrong);
        }
    }
}

impl Store {
    /// Returns whether a running lane misses another one, or did so a moment ago. Grants are then at a capped risk.
    pub(crate) fn is_in_doubt(&self) -> bool {
        let doubted_at = self.openings.0.lock().doubted_at;
        is_within(doubted_at, TRANSITION_TIME)
            || self
                .running_lanes()
                .iter()
                .any(|(_, process)| misses_a_lane(&process.lane))
    }
}
