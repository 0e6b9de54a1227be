//! Checks that the store makes progress while a majority of its voters are healthy and connected.
//!
//! A lane's health is determined from the faults that the simulator injected, not from the lane's own status.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use api::{LaneStatus, Mode};
use tokio::time::Instant;

use super::Check;
use crate::scenario::FaultKind;
use crate::store::Store;
use crate::timeline::InjectedFault;

/// The longest that a healthy lane's entry may wait to be committed.
const COMMIT_MAX: Duration = Duration::from_secs(2);
/// The longest that head office's backlog may go without shrinking.
const BACKLOG_MAX: Duration = Duration::from_secs(10);
/// The time allowed after a fault for a lane or link to start, dial and catch up. After this time, it counts
/// as healthy.
const RECOVERY_TIME: Duration = Duration::from_secs(10);
/// The recovery time for the link to head office, which is longer because retries back off while it is down.
const WAN_RECOVERY_TIME: Duration = Duration::from_secs(45);

/// The part of the system that a fault takes out of service.
#[derive(PartialEq)]
enum Impact {
    None,
    HeadOffice,
    /// Only the lanes and links listed in the fault.
    Named,
    /// The fault changes the voters, or slows down the whole store without stopping anything.
    Everything,
}

fn impact(kind: FaultKind) -> Impact {
    use FaultKind::*;
    match kind {
        ClockDrift | ClockJump | WrongDay | NewPrices | HqPublishes => Impact::None,
        WanDown | HqCrash | HqSlow => Impact::HeadOffice,
        Split | IsolateAll | OneWay | Isolate | Crash | CrashMidway | PowerCut | PowerCutTorn
        | PowerCutAll | Freeze | Restart | RollingRestart | DiskFull | Suspend | SlowStart => {
            Impact::Named
        }
        SlowDisk | DiskErrors | BitRot | SlowLink | JitteryLink | ThrottledLink | LossyLink
        | Join | WipedDisk | DeadVoter | CrashDuringReconfig | MajorityLost | NightShutdown
        | ClonedDisk | CloneJoins | CloneOffline | SpareMachine => Impact::Everything,
    }
}

fn impact_of(store: &Store, fault: &InjectedFault) -> Impact {
    let part = store
        .scenario
        .faults
        .get(fault.spec_index)
        .filter(|part| part.kind.name() == fault.kind);
    part.map_or(Impact::Named, |part| impact(part.kind))
}

/// Returns a predicate that tells whether two lanes can reach each other despite these faults.
fn connectivity<'s>(
    faults: impl Iterator<Item = &'s InjectedFault>,
) -> impl Fn(usize, usize) -> bool {
    let cuts = BTreeSet::from_iter(faults.flat_map(|fault| fault.links.iter().copied()));
    move |one, other| !cuts.contains(&(one, other)) && !cuts.contains(&(other, one))
}

/// Returns whether a lane can reach the leader only indirectly, through another voter. Such a lane counts as
/// partitioned.
fn is_cut_off_from_leader(
    faults: &[InjectedFault],
    (lane, heard): (usize, &[usize]),
    leader: usize,
) -> bool {
    // A lane can be elected before its links count as healthy again. So check twice: once with all recent
    // faults, and once with only the active faults.
    [false, true].into_iter().any(|only_now| {
        let can_reach = connectivity(
            faults
                .iter()
                .filter(|fault| !only_now || fault.to_ms.is_none()),
        );
        !can_reach(lane, leader) && heard.iter().any(|voter| can_reach(*voter, leader))
    })
}

/// Returns the lanes that have been healthy and connected to a healthy quorum for at least `duration`, keyed
/// by lane number.
pub fn healthy_lanes(store: &Store, duration: Duration) -> BTreeMap<usize, LaneStatus> {
    let mut faults = store.timeline.faults_within(duration + RECOVERY_TIME);
    faults.retain(|fault| matches!(impact_of(store, fault), Impact::Named | Impact::Everything));
    let is_plain = store.lost_lanes().is_empty()
        && store.clone_statuses().is_empty()
        && store.missing_lanes().is_empty();
    if !is_plain
        || !store.timeline.is_store_open()
        || faults
            .iter()
            .any(|fault| impact_of(store, fault) == Impact::Everything)
    {
        return BTreeMap::new();
    }
    let mut lanes = BTreeMap::new();
    for (slot, process) in store.running_lanes() {
        if !faults
            .iter()
            .any(|fault| fault.lanes.contains(&slot.number()))
        {
            lanes.insert(slot.number(), process.lane.view().borrow().status.clone());
        }
    }
    let can_reach = connectivity(faults.iter());
    let number = |name: &str| name.trim_start_matches("lane-").parse().unwrap_or(0);
    let leader = store.leader().map(|(slot, _)| slot.number());
    let groups = lanes.iter().filter(|(lane, status)| {
        let voters = Vec::from_iter(
            status
                .lanes
                .iter()
                .filter(|peer| peer.voter)
                .map(|peer| number(&peer.name)),
        );
        let heard = Vec::from_iter(
            voters
                .iter()
                .copied()
                .filter(|voter| lanes.contains_key(voter) && can_reach(**lane, *voter)),
        );
        let is_group = heard
            .iter()
            .all(|one| heard.iter().all(|other| can_reach(*one, *other)));
        is_group
            && 2 * heard.len() > voters.len()
            && !leader
                .is_some_and(|leader| is_cut_off_from_leader(&faults, (**lane, &heard), leader))
            && !matches!(status.mode, Mode::Stopped { .. })
    });
    groups
        .map(|(lane, status)| (*lane, status.clone()))
        .collect()
}

/// Tracks how long commits and the head office backlog have been stalled.
#[derive(Default)]
pub struct StallDetector {
    /// For each lane, its last committed sequence number and the time at which that number was first seen.
    entries: BTreeMap<usize, (u64, Instant)>,
    /// Head office's cursor and the time at which that value was first seen.
    backlog: Option<(u64, Instant)>,
}

/// Pairs a count with the time at which it first had its current value.
fn unchanged_since(count: u64, before: Option<(u64, Instant)>) -> (u64, Instant) {
    before
        .filter(|(then, _)| *then == count)
        .unwrap_or((count, Instant::now()))
}

impl StallDetector {
    pub fn poll(&mut self, store: &Store) {
        let (lanes, before) = (
            healthy_lanes(store, Duration::ZERO),
            std::mem::take(&mut self.entries),
        );
        for (lane, status) in lanes
            .iter()
            .filter(|(_, status)| status.unreplicated_entries > 0)
        {
            let progress = unchanged_since(
                status
                    .journal_seq
                    .saturating_sub(status.unreplicated_entries),
                before.get(lane).copied(),
            );
            let waited = progress.1.elapsed();
            store.update_counters(|counts| {
                counts.stalled_ms_max = counts.stalled_ms_max.max(waited.as_millis() as u64)
            });
            if waited > COMMIT_MAX {
                let message = format!(
                    "a majority is healthy, but none of this lane's entries were committed \
                     for {waited:?}"
                );
                store.timeline.record_violation(
                    Check::MakesProgress,
                    &format!("lane-{lane}"),
                    message,
                );
            } else {
                self.entries.insert(*lane, progress);
            }
        }
        let wan = &store.scenario.wan;
        let is_hq_reachable = wan.lost_requests_permille + wan.lost_responses_permille == 0
            && !store
                .timeline
                .faults_within(WAN_RECOVERY_TIME)
                .iter()
                .any(|fault| impact_of(store, fault) == Impact::HeadOffice);
        let before = self.backlog.take();
        if is_hq_reachable && lanes.values().any(|status| status.hq.lag_entries > 0) {
            let progress = unchanged_since(store.office.acknowledged_cursor(store.id), before);
            if progress.1.elapsed() > BACKLOG_MAX {
                store.timeline.record_violation(
                    Check::MakesProgress,
                    "hq",
                    "a majority is healthy, but the backlog is not shrinking",
                )
            } else {
                self.backlog = Some(progress)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lane_that_cannot_reach_a_newly_elected_leader_is_cut_off() {
        let cut = |links: &[(usize, usize)], to_ms| InjectedFault {
            links: links.to_vec(),
            to_ms,
            ..InjectedFault::default()
        };
        let (was_alone, is_alone) = (
            cut(&[(3, 1), (3, 2)], Some(5)),
            cut(&[(3, 1), (3, 2)], None),
        );
        let is_apart = |faults: &[InjectedFault]| is_cut_off_from_leader(faults, (1, &[1, 2]), 3);
        assert!(is_apart(&[was_alone.clone(), cut(&[(3, 1)], None)]));
        // Lane 1 does not count as cut off in these cases. Lanes 1 and 2 must make progress, whether lane 3
        // remains the leader or they elect a new one.
        assert!(!is_apart(&[was_alone]));
        assert!(!is_apart(&[is_alone]));
    }
}
