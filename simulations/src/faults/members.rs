//! Membership faults: permanently lost lanes and their replacements, interrupted membership changes, and
//! overnight shutdowns.

use std::sync::Arc;
use std::time::Duration;

use ledger::LaneId;
use tokio::time::{Instant, sleep, sleep_until};

use super::FaultDriver;
use super::recovery::wait_until;
use crate::checks::{Check, planned_voter_count, voter_mismatch};
use crate::scenario::{FaultTarget, Range};
use crate::store::{CrashKind, LaneSlot, RunningLane, SimProcess};

/// How long a newly opened store may take to reach its planned number of voters.
const VOTERS_READY_TIMEOUT: Duration = Duration::from_secs(20);
/// How long the store may take to replace a dead voter. A voter counts as dead after 30 s, and a leader
/// change restarts that timer.
const VOTER_REPLACEMENT_TIMEOUT: Duration = Duration::from_secs(60);

/// How long to wait for the store to reach a state in which it can permanently lose a lane.
const DISPENSABLE_TIMEOUT: Duration = Duration::from_secs(20);
/// How often to poll while waiting for a condition.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// The delay before retrying a proposal that was not committed.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// How long replacing a lane may take, allowing for other concurrent faults.
pub(super) const REPLACEMENT_TIMEOUT: Duration = Duration::from_secs(120);

/// How often to poll for a membership change in progress. Each change takes only a few milliseconds.
const CHANGE_POLL_INTERVAL: Duration = Duration::from_millis(1);
/// How far into a membership change the leader is killed, in milliseconds.
const INTO_CHANGE_MS: Range = (0, 8);
/// The probability of waiting for a change to the set of voters, rather than for any membership change. Most
/// membership changes only add a lane.
const VOTERS_ONLY_PERMILLE: u64 = 700;
/// The delay between one lane and the next when the store closes or reopens, in milliseconds.
const NEXT_LANE_MS: Range = (0, 2_000);
/// How long a store may be leaderless after its leader shuts down. An election takes longer, so only a
/// leadership transfer can meet this limit.
const HANDOVER_TIMEOUT: Duration = Duration::from_millis(150);

impl FaultDriver {
    /// Kills the leader partway through the next membership or voter change.
    pub(super) async fn crash_during_reconfig(&mut self, duration: Duration) {
        let voters_only = self.rng.chance_permille(VOTERS_ONLY_PERMILLE);
        let mut settled = None;
        while Instant::now() < self.until {
            if let Some((slot, process)) = self.store.leader() {
                let raft = process.lane.store.raft_status();
                if !raft.is_changing {
                    settled = Some(raft.voters);
                } else if !voters_only
                    || settled
                        .as_ref()
                        .is_some_and(|settled| *settled != raft.voters)
                {
                    sleep(self.rng.millis(INTO_CHANGE_MS)).await;
                    // Another fault may have killed the process first.
                    if slot.is_current_incarnation(process.run) {
                        let end = (Instant::now() + duration).min(self.until);
                        self.crash(slot, process, CrashKind::Killed, end).await;
                    }
                    return;
                }
            }
            sleep(CHANGE_POLL_INTERVAL).await;
        }
    }

    /// Kills a voter that the quorum can spare. Keeps it down until `end`, and until it has lost its vote.
    pub(super) async fn kill_voter(&mut self, end: Instant) {
        wait_until(VOTERS_READY_TIMEOUT, || {
            voter_mismatch(&self.store).is_none()
        })
        .await;
        let Some((slot, process)) = self.pick_voter() else {
            return;
        };
        if !self.can_tolerate_loss_of(&slot, &process) {
            return;
        }
        let began = Instant::now();
        let node = process.node();
        let fault_id = self.record_start(&[&slot]);
        let crash_kind = self.pick_crash_kind();
        self.store.kill_lane(&slot, crash_kind);
        let is_replaced = || {
            let planned = planned_voter_count(self.store.running_lanes().len());
            self.store.leader().is_some_and(|(_, leader)| {
                let raft = leader.lane.store.raft_status();
                !raft.is_changing && !raft.voters.contains(&node) && raft.voters.len() == planned
            })
        };
        self.store.timeline.record_judged(Check::VotersAsPlanned, 1);
        if !wait_until(VOTER_REPLACEMENT_TIMEOUT, is_replaced).await
            && !self.was_disturbed_since(began)
        {
            let message = format!(
                "is dead, but was not replaced as a voter within {VOTER_REPLACEMENT_TIMEOUT:?}"
            );
            slot.record_violation(Check::VotersAsPlanned, message);
        }
        sleep_until(end).await;
        self.store.start_lane(&slot).await;
        self.record_end(fault_id);
    }

    /// Picks a running voter: the one that the scenario names, or a random one.
    fn pick_voter(&mut self) -> Option<RunningLane> {
        let (_, leader) = self.store.leader()?;
        let voters = leader.lane.store.raft_status().voters;
        let votes = |process: &SimProcess| voters.contains(&process.node());
        if self.spec.lane != FaultTarget::Any {
            return self.pick_target().filter(|(_, process)| votes(process));
        }
        let mut running = self.store.running_lanes();
        running.retain(|(_, process)| votes(process));
        self.rng.take_one(running)
    }

    /// Closes all lanes in turn, waits until `end`, and reopens them in turn.
    pub(super) async fn shut_down_overnight(&mut self, end: Instant) {
        let mut slots = self.store.slots();
        let hit: Vec<&LaneSlot> = slots.iter().map(Arc::as_ref).collect();
        let fault_id = self.record_start(&hit);
        self.rng.shuffle(&mut slots);
        for slot in &slots {
            self.close_for_the_night(slot).await;
            sleep(self.rng.millis(NEXT_LANE_MS)).await;
        }
        self.store
            .timeline
            .record_event("store", "is closed for the night");
        sleep_until(end).await;
        self.rng.shuffle(&mut slots);
        for slot in &slots {
            self.store.start_lane(slot).await;
            sleep(self.rng.millis(NEXT_LANE_MS)).await;
        }
        self.record_end(fault_id);
    }

    /// Closes a lane. If it is the leader and another lane stays open, checks that it transferred leadership.
    async fn close_for_the_night(&self, slot: &Arc<LaneSlot>) {
        let Some(process) = slot.process() else {
            return;
        };
        let raft = process.lane.store.raft_status();
        let others = || {
            let mut running = self.store.running_lanes();
            running.retain(|(other, _)| !Arc::ptr_eq(other, slot));
            running
                .into_iter()
                .map(|(_, other)| other.lane.store.raft_status())
        };
        let must_hand_over =
            raft.is_leader && raft.has_quorum && others().any(|other| other.has_quorum);
        drop(process);
        self.store.close_lane(slot).await;
        if !must_hand_over || self.was_disturbed_since(Instant::now()) {
            return;
        }
        self.store
            .timeline
            .record_judged(Check::LeadershipTransfer, 1);
        let deadline = Instant::now() + HANDOVER_TIMEOUT;
        while !others().any(|other| other.is_leader) {
            if Instant::now() > deadline {
                let message =
                    format!("closed, but there was no new leader within {HANDOVER_TIMEOUT:?}");
                return slot.record_violation(Check::LeadershipTransfer, message);
            }
            sleep(CHANGE_POLL_INTERVAL).await;
        }
    }

    /// Destroys a lane's disk. A replacement machine joins as a new lane and the lost lane is retired, in
    /// either order.
    pub(super) async fn wipe_disk(&mut self, end: Instant) {
        let Some((slot, lane)) = self.wait_for_dispensable_lane().await else {
            return;
        };
        let fault_id = self.record_start(&[&slot]);
        if self.store.destroy_lane(&slot) {
            sleep_until(end).await;
            if self.rng.chance_permille(500) {
                self.replace().await;
                self.retire_lane(lane).await;
            } else {
                self.retire_lane(lane).await;
                self.replace().await;
            }
        }
        self.record_end(fault_id);
    }

    /// Waits until the store can tolerate permanently losing a target lane, and returns that lane.
    async fn wait_for_dispensable_lane(&mut self) -> Option<(Arc<LaneSlot>, LaneId)> {
        let deadline = Instant::now() + DISPENSABLE_TIMEOUT;
        while Instant::now() < deadline.min(self.until) {
            if let Some((slot, process)) = self.pick_target()
                && self.can_tolerate_loss_of(&slot, &process)
            {
                return Some((slot, process.lane_id()));
            }
            sleep(POLL_INTERVAL).await;
        }
        None
    }

    /// Returns whether a quorum of running voters would remain without this lane.
    fn can_tolerate_loss_of(&self, slot: &LaneSlot, process: &SimProcess) -> bool {
        let Some((_, leader)) = self.store.leader() else {
            return false;
        };
        let raft = leader.lane.store.raft_status();
        let node = process.node();
        let running = self.store.running_lanes();
        let survives =
            |voter: u64| voter != node && running.iter().any(|(_, it)| it.node() == voter);
        let left = raft.voters.iter().filter(|voter| survives(**voter)).count();

        !raft.is_changing
            && raft.has_quorum
            && left > raft.voters.len() / 2
            && !slot.is_frozen()
            && !self.store.slots().iter().any(|slot| slot.has_twin())
            && self.store.unsettled_identity().is_none()
            && !slot.may_be_stopped()
    }

    /// Adds a new lane, retrying until the store commits its admission.
    async fn replace(&mut self) {
        let deadline = Instant::now() + REPLACEMENT_TIMEOUT;
        while Instant::now() < deadline {
            if let Some(inviter) = self.rng.take_one(self.store.running_lanes())
                && let Some(slot) = self.store.join_new_lane(&inviter).await
            {
                // The receiver is gone once the store has closed.
                drop(self.joined.send(slot));
                return;
            }
            sleep(RETRY_DELAY).await;
        }
    }

    /// Has a manager retire a lane, retrying until the store commits the change.
    async fn retire_lane(&mut self, lane: LaneId) {
        let deadline = Instant::now() + REPLACEMENT_TIMEOUT;
        while Instant::now() < deadline {
            if let Some((slot, process)) = self.rng.take_one(self.store.running_lanes())
                && process.retire_lane(lane).await.is_ok()
            {
                slot.record_event(format!("a manager retires lane {}", lane.short()));
                return;
            }
            sleep(RETRY_DELAY).await;
        }
    }
}
