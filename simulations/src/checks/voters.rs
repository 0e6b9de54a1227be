//! Checks that the store has the planned number of voters. That number is computed here, independently of the
//! code under test.

use std::collections::BTreeSet;

use ledger::StoreView;

use super::Check;
use crate::store::Store;

/// Returns the planned number of voters for a store with this many lanes. The number is small to keep commits
/// fast, and odd because an even number adds no fault tolerance.
fn planned_voter_count(lanes: usize) -> usize {
    match lanes {
        0..=2 => 1,
        3..=4 => 3,
        5..=14 => 5,
        _ => 7,
    }
}

/// Describes how the voters differ from the plan, or returns `None` if they match. Assumes that all lanes are
/// running.
pub fn voter_mismatch(store: &Store) -> Option<String> {
    let Some((slot, leader)) = store.leader() else {
        return Some("there is no leader".to_owned());
    };
    let raft = leader.lane.raft_status();
    if raft.is_changing {
        return Some(format!("{} is in the middle of a voter change", slot.name));
    }
    let (voters, lanes) = (raft.voters.len(), raft.members.len());
    let wanted = planned_voter_count(lanes);
    (voters != wanted)
        .then(|| format!("{voters} of {lanes} lanes are voters, but {wanted} should be"))
}

/// Monitors the voter set while the store is selling.
#[derive(Default)]
pub struct VoterChecker {
    before: BTreeSet<u64>,
    lanes: usize,
}

impl VoterChecker {
    /// Checks that a lane that shut down cleanly remains a voter, as long as the store can tolerate another
    /// failure. Only dead lanes are replaced immediately.
    pub fn poll(&mut self, store: &Store) {
        let Some((slot, leader)) = store.leader() else {
            return;
        };
        let raft = leader.lane.raft_status();
        if raft.is_changing {
            return;
        }
        let lanes = std::mem::replace(&mut self.lanes, raft.members.len());
        let before = std::mem::replace(&mut self.before, raft.voters.clone());
        let wanted = planned_voter_count(lanes);
        let exceeds = raft.voters.len() > wanted && before.len() == wanted;
        if !exceeds || lanes != raft.members.len() {
            return;
        }
        let Ok(records) = leader
            .lane
            .read_committed(|tables| StoreView::new(tables).lanes())
        else {
            return;
        };
        let running = store.running_lanes().into_iter();
        let running: BTreeSet<u64> = running
            .map(|(_, process)| process.lane.identity().node)
            .collect();
        let closed = |node: &u64| records.iter().any(|lane| lane.node == *node && lane.closed);
        let away: Vec<u64> = before.difference(&running).copied().collect();
        let can_lose_one = before.len() - away.len() > before.len() / 2 + 1;
        if !away.is_empty() && away.iter().all(closed) && can_lose_one {
            let message = format!("treats {away:?} as dead although they closed cleanly");
            let check = Check::VotersAsPlanned;
            store.timeline.record_violation(check, &slot.name, message);
        }
    }
}
