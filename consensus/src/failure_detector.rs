//! Starts an election as soon as a punctual leader's lease has expired.
//!
//! openraft waits for the lease and then for a random election timeout. The second wait keeps candidates
//! apart and tolerates stalls. Here, voters take turns by node id instead, and skip that wait unless the leader
//! or this machine has stalled recently. An overloaded store therefore falls back to openraft's timeouts. The
//! idea of adapting to the observed delays is from Hayashibara et al., "The φ Accrual Failure Detector", 2004.
//!
//! Safety does not depend on this module. It only starts a pre-vote, which every voter that still hears from
//! the leader refuses.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use providers::SharedClock;
use tokio::sync::watch;

use crate::liveness::Liveness;
use crate::node::RaftNode;
use crate::{NodeId, RaftStatus, Timing};

/// The time for the other voters' leases to expire too.
const LEASE_MARGIN: Duration = Duration::from_millis(5);
/// The time between two voters' turns.
const TURN: Duration = Duration::from_millis(15);
/// A timer that is later than this shows that the machine is overloaded.
const TIMER_DELAY_MAX: Duration = Duration::from_millis(40);
/// How long a stall prevents early elections.
const CAUTION_TIME: Duration = Duration::from_secs(60);

/// The recent history of messages from the leader. Times are on the lane's monotonic clock.
#[derive(Default)]
pub struct FailureDetector(Mutex<History>);

#[derive(Default)]
struct History {
    /// The term and the node of the leader that was heard last.
    leader: (u64, NodeId),
    heard_at: Duration,
    /// Whether a leader has been heard since the last election began.
    is_armed: bool,
    cautious_until: Duration,
}

impl FailureDetector {
    /// Records an append or a heartbeat from `leader`, which is a term and a node.
    pub fn record_message(&self, leader: (u64, NodeId), now: Duration, timing: &Timing) {
        let mut history = self.0.lock();
        let is_late = now > history.heard_at + (timing.heartbeat + timing.election_max) / 2;
        // A message from a deposed leader shows that it had only stalled.
        if leader < history.leader || (leader == history.leader && is_late) {
            history.cautious_until = now + CAUTION_TIME;
        }
        if leader >= history.leader {
            history.leader = leader;
            history.heard_at = now;
            history.is_armed = true;
        }
    }

    /// Records that another node has started an election, which this node must not disturb.
    pub fn record_candidate(&self) {
        self.0.lock().is_armed = false;
    }

    /// Returns when it is this node's turn to replace the leader, unless it must leave that to openraft.
    fn deadline(&self, status: &RaftStatus, timing: &Timing) -> Option<Duration> {
        let history = self.0.lock();
        let (term, leader) = history.leader;
        // The highest id goes first, because it would win a tie.
        let mut candidates = status.voters.iter().rev().filter(|node| **node != leader);
        let rank = u32::try_from(candidates.position(|node| *node == status.me)?).ok()?;
        let is_trusted = history.is_armed && history.heard_at >= history.cautious_until;
        (is_trusted && term == status.term)
            .then(|| history.heard_at + timing.election_max + LEASE_MARGIN + rank * TURN)
    }
}

/// The task that acts on the [`FailureDetector`].
pub struct EarlyElections {
    pub raft: RaftNode,
    pub timing: Timing,
    pub clock: SharedClock,
    pub liveness: Arc<Liveness>,
    pub status: watch::Receiver<RaftStatus>,
}

impl EarlyElections {
    pub async fn run(self, mut stop: watch::Receiver<()>) {
        let detector = &self.liveness.detector;
        loop {
            let now = self.clock.monotonic_time();
            let deadline = detector.deadline(&self.status.borrow(), &self.timing);
            let wake_at = deadline.unwrap_or(now + self.timing.election_max);

            if wake_at <= now {
                detector.record_candidate();
                let applied = self.status.borrow().applied;
                let may_elect = self.liveness.gate.lock().may_elect(applied);
                if may_elect && self.raft.trigger().elect(true).await.is_err() {
                    return;
                }
                continue;
            }

            tokio::select! {
                biased;
                _ = stop.changed() => return,
                () = self.clock.sleep((wake_at - now).max(Duration::from_millis(1))) => {}
            }

            let now = self.clock.monotonic_time();
            if now > wake_at + TIMER_DELAY_MAX {
                detector.0.lock().cautious_until = now + CAUTION_TIME;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn voters_take_turns_unless_the_leader_has_stalled_recently() {
        // Each message from node 2 has a term and a time.
        let check = |me, messages: &[(u64, u64)], expected_ms: Option<u64>| {
            let detector = FailureDetector::default();
            let timing = Timing::default();
            for (term, at_ms) in messages {
                detector.record_message((*term, 2), Duration::from_millis(*at_ms), &timing);
            }
            let status = RaftStatus {
                me,
                term: 5,
                voters: [1, 2, 3].into(),
                ..RaftStatus::default()
            };
            assert_eq!(
                detector.deadline(&status, &timing),
                expected_ms.map(Duration::from_millis)
            );
            detector.record_candidate();
            assert_eq!(detector.deadline(&status, &timing), None);
        };
        check(3, &[], None);
        check(3, &[(5, 820), (5, 1000)], Some(1335));
        check(1, &[(5, 820), (5, 1000)], Some(1350));
        check(4, &[(5, 820), (5, 1000)], None);
        check(3, &[(4, 100), (5, 1000)], Some(1335));
        check(3, &[(5, 700), (5, 1000), (5, 1100)], None);
        check(3, &[(5, 900), (4, 950), (5, 1000)], None);
        check(3, &[(4, 700), (4, 1000), (5, 61_000)], Some(61_335));
    }
}
