//! Checks the exceptions that the store must raise for cloned disks and missing lanes.
//!
//! When two machines run copies of the same disk, a lane that sees both makes the store fence one of them.
//! The ledger must then list only that incarnation as fenced, with one exception for it. Alternatively, a
//! clone may notice that its own journal has forked, and stop before any other lane detects the clone. The
//! ledger need not mention such a clone.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use lane::MembershipFault;
use ledger::{Incarnation, LaneId};

use crate::store::{LanePhase, LaneSlot, SimProcess, Store};

/// A machine that ran a clone of a lane's disk alongside the original.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CloneStatus {
    pub lane: LaneId,
    pub run: Incarnation,
    /// Whether the clone was told that the store has fenced it.
    pub is_fenced: bool,
}

impl CloneStatus {
    /// Returns the current status of a clone, or `None` if its process has exited.
    pub fn from_slot(copy: &LaneSlot) -> Option<CloneStatus> {
        let process = copy.process()?;
        let view = process.lane.view().borrow().clone();
        let is_fenced = match &view.status.mode {
            api::Mode::Stopped { reason } => {
                *reason == MembershipFault::Cloned.localize(view.locale())
            }
            _ => false,
        };
        Some(CloneStatus {
            lane: process.lane.identity().lane,
            run: process.lane.incarnation(),
            is_fenced,
        })
    }
}

/// Returns whether a machine is the only voter while no other lane can have answered it. It cannot tell
/// that from a store whose other lanes are off, so it must commit (P10), even if its twin does too.
pub fn leads_unseen(store: &Store, slot: &LaneSlot, process: &SimProcess) -> bool {
    const REDIAL_TIME: Duration = Duration::from_secs(3);
    let raft = process.lane.raft_status();
    let is_absent = |other: &LaneSlot| {
        let ends = [&slot.location, &other.location];
        let mut cuts = store.fabric.cuts_within(REDIAL_TIME).into_iter();
        !matches!(other.phase(), LanePhase::Open { since } if since.elapsed() >= REDIAL_TIME)
            || other.was_frozen_within(REDIAL_TIME)
            || slot.was_frozen_within(REDIAL_TIME)
            || cuts.any(|cut| ends.contains(&&cut.from) && ends.contains(&&cut.to))
    };
    // It need not lead now, because it may have been fenced or killed since the last poll.
    raft.voters.iter().eq([&raft.me])
        && !slot.is_new_hardware()
        && store
            .slots()
            .iter()
            .all(|other| other.peer == slot.peer || is_absent(other))
}

/// Returns whether a clone that cannot tell that it is one holds a vote while a link between two lanes is cut. The
/// clone and the original can then each form a quorum, which Raft cannot prevent.
pub fn may_vote_twice(store: &Store) -> bool {
    let has_vote = |copy: &std::sync::Arc<LaneSlot>| {
        let raft = copy.process().map(|it| it.lane.raft_status());
        !copy.is_new_hardware()
            && !copy.shows_fork()
            && raft.is_some_and(|raft| raft.voters.contains(&raft.me))
    };
    let is_lane = |end| store.slots().iter().any(|slot| slot.location == end);
    store.clones().iter().any(has_vote)
        && store
            .fabric
            .cuts_within(Duration::from_secs(1))
            .into_iter()
            .any(|cut| is_lane(cut.from) && is_lane(cut.to))
}

/// Checks that only clones were fenced and that each fenced clone has one exception. Returns a description of
/// any mismatch.
///
/// `fenced` lists the fenced incarnations in the ledger, and `reported` lists the lane that each exception
/// refers to.
pub fn check_fenced(
    clones: &[CloneStatus],
    fenced: &BTreeMap<LaneId, Vec<Incarnation>>,
    mut reported: Vec<Option<LaneId>>,
) -> Option<String> {
    let named = fenced.iter();
    let named = named.flat_map(|(lane, runs)| runs.iter().map(|run| (*lane, *run)));
    let named: BTreeSet<(LaneId, Incarnation)> = named.collect();
    let is_copy = |(lane, run): &(LaneId, Incarnation)| {
        let mut clones = clones.iter();
        clones.any(|copy| (copy.lane, copy.run) == (*lane, *run))
    };
    if let Some(innocent) = named.iter().find(|named| !is_copy(named)) {
        return Some(format!("it fenced {innocent:?}, which is not a clone"));
    }
    let mut stopped = clones.iter().filter(|copy| copy.is_fenced);
    if let Some(copy) = stopped.find(|copy| !named.contains(&(copy.lane, copy.run))) {
        return Some(format!(
            "{copy:?} was fenced, but the ledger does not record it"
        ));
    }

    let mut lanes = Vec::new();
    lanes.extend(named.iter().map(|(lane, _)| Some(*lane)));
    reported.sort();
    lanes.sort();
    (reported != lanes)
        .then(|| format!("it fenced clones of {lanes:?}, but raised exceptions for {reported:?}"))
}

/// Checks that there is an exception for each lane that a manager was asked to continue without, and none for
/// any lane that cannot have been missing. See [`crate::store::Store::missing_lanes`].
///
/// `reported` lists the lane that each exception refers to.
pub fn check_missing(
    missing: &BTreeMap<LaneId, bool>,
    reported: &[Option<LaneId>],
) -> Option<String> {
    let is_known = |lane: &Option<LaneId>| lane.is_some_and(|lane| missing.contains_key(&lane));
    let mut asked = missing.iter().filter(|(_, was_asked)| **was_asked);
    let is_right =
        reported.iter().all(is_known) && asked.all(|(lane, _)| reported.contains(&Some(*lane)));
    (!is_right).then(|| {
        format!("the store continued without {missing:?}, but raised exceptions for {reported:?}")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const ONE: LaneId = LaneId([1; 16]);
    const TWO: LaneId = LaneId([2; 16]);

    #[test]
    fn only_clones_are_fenced_and_each_is_reported_once() {
        let copy = |run, is_fenced| CloneStatus {
            lane: ONE,
            run: Incarnation(run),
            is_fenced,
        };
        let check =
            |copied: &[CloneStatus], fenced: &[u64], reported: &[LaneId], is_right: bool| {
                let runs = fenced.iter().map(|run| Incarnation(*run)).collect();
                let fenced = BTreeMap::from([(ONE, runs), (TWO, Vec::new())]);
                let reported = reported.iter().copied().map(Some).collect();
                let mismatch = check_fenced(copied, &fenced, reported);
                assert_eq!(mismatch.is_none(), is_right, "{mismatch:?}");
            };
        check(&[], &[], &[], true);
        check(&[copy(7, true)], &[7], &[ONE], true);
        // The clone stopped by itself, before or after the store fenced it.
        check(&[copy(7, false)], &[], &[], true);
        check(&[copy(7, false)], &[7], &[ONE], true);
        check(&[copy(7, true), copy(8, true)], &[7, 8], &[ONE, ONE], true);
        // These cases fail because the original was fenced, or because the exception is missing, duplicated
        // or for the wrong lane.
        check(&[copy(7, true)], &[6], &[ONE], false);
        check(&[copy(7, true)], &[], &[], false);
        check(&[copy(7, true)], &[7], &[], false);
        check(&[copy(7, true)], &[7], &[ONE, ONE], false);
        check(&[copy(7, true)], &[7], &[TWO], false);
        check(&[], &[], &[ONE], false);
    }

    #[test]
    fn each_missing_lane_is_reported_once() {
        let check = |missing: &[(LaneId, bool)], reported: &[LaneId], is_right: bool| {
            let reported: Vec<_> = reported.iter().copied().map(Some).collect();
            let wrong = check_missing(&missing.iter().copied().collect(), &reported);
            assert_eq!(wrong.is_none(), is_right, "{missing:?} {reported:?}");
        };
        check(&[], &[], true);
        check(&[], &[ONE], false);
        check(&[(ONE, true), (TWO, false)], &[ONE], true);
        check(&[(ONE, true), (TWO, false)], &[ONE, TWO], true);
        check(&[(ONE, true), (TWO, false)], &[TWO], false);
    }
}
