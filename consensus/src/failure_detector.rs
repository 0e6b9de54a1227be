//! Starts elections, after timeouts that follow the network's round trip.
//!
//! openraft's timeouts are fixed, so they are set for the slowest network and serve only as a fallback. This module
//! keeps a shorter lease of its own, and ends openraft's when that one has expired.
//!
//! A voter waits for the lease and then for a random time, which keeps candidates apart and tolerates stalls. If
//! neither the leader nor this machine has stalled recently, the voters take turns by node id instead. The idea of
//! adapting to the observed delays is from Hayashibara et al., "The φ Accrual Failure Detector", 2004.
//!
//! Safety does not depend on this module, because nothing is read under a lease. It only starts a pre-vote, which
//! every voter that still hears from the leader refuses.

use std::sync::Arc;
use std::time::Duration;

use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::Fatal;
use openraft::raft::TransferLeaderRequest;
use parking_lot::Mutex;
use providers::SharedClock;
use rand_core::TryRng;
use tokio::sync::watch;

use crate::liveness::Liveness;
use crate::node::RaftNode;
use crate::runtime::RaftRng;
use crate::types::Types;
use crate::{NodeId, RaftStatus, Timing};

/// The time for the other voters' leases to expire too.
const LEASE_MARGIN: Duration = Duration::from_millis(5);
/// The time between two voters' turns on a fast network.
const TURN_MIN: Duration = Duration::from_millis(15);
/// A timer that is later than this shows that the machine is overloaded.
const TIMER_DELAY_MAX: Duration = Duration::from_millis(40);
/// How long a stall keeps the voters from taking turns.
const CAUTION_TIME: Duration = Duration::from_secs(60);
/// No node has this id.
const NOBODY: NodeId = 0;

/// The recent history of messages from the leader. Times are on the lane's monotonic clock.
#[derive(Default)]
pub struct FailureDetector(Mutex<History>);

#[derive(Default)]
struct History {
    /// The term and the node of the leader that was heard last.
    leader: (u64, NodeId),
    heard_at: Duration,
    /// When that leader was first heard, or last had a quorum.
    led_at: Duration,
    /// When the last election began, unless a leader has been heard since.
    campaign_at: Option<Duration>,
    cautious_until: Duration,
}

impl FailureDetector {
    /// Records an append or a heartbeat from `leader`, which is a term and a node.
    pub fn record_message(
        &self,
        leader: (u64, NodeId),
        leads_quorum: bool,
        now: Duration,
        timing: &Timing,
    ) {
        let mut history = self.0.lock();
        let is_late = now > history.heard_at + (timing.heartbeat + timing.election_max) / 2;
        // A message from a deposed leader shows that it had only stalled.
        if leader < history.leader || (leader == history.leader && is_late) {
            history.cautious_until = now + CAUTION_TIME;
        }
        if leader < history.leader {
            return;
        }

        if leads_quorum || leader > history.leader {
            history.led_at = now;
        }
        history.leader = leader;

        // A leader that has lost its quorum is replaced, even by nodes that still hear from it.
        if now <= history.led_at + timing.election_max {
            history.heard_at = now;
            history.campaign_at = None;
        }
    }

    /// Records that a node has started an election, which the next one must not disturb.
    pub fn record_candidate(&self, now: Duration) {
        self.0.lock().campaign_at = Some(now);
    }

    /// Returns when this node stands for election, if it may. `random_delay` applies unless the voters take turns.
    fn deadline(
        &self,
        status: &RaftStatus,
        timing: &Timing,
        turn: Duration,
        random_delay: Duration,
    ) -> Option<Duration> {
        // A node that is being demoted may be the only one that can finish the change.
        if status.is_leader || !(status.voters.contains(&status.me) || status.is_changing) {
            return None;
        }

        let history = self.0.lock();
        let (term, leader) = history.leader;
        let lease_end = history.heard_at + timing.election_max;
        if let Some(campaign_at) = history.campaign_at {
            return Some(lease_end.max(campaign_at) + random_delay);
        }
        if term != status.term || history.heard_at < history.cautious_until {
            return Some(lease_end + random_delay);
        }

        // The highest id goes first, because it would win a tie.
        let is_earlier = |node: &&NodeId| **node > status.me && **node != leader;
        let rank = status.voters.iter().filter(is_earlier).count() as u32;
        Some(lease_end + LEASE_MARGIN + rank * turn)
    }
}

/// Lets a follower vote and stand for election, if it has not heard from its leader in time.
pub async fn end_expired_lease(
    raft: &RaftNode,
    liveness: &Liveness,
    now: Duration,
) -> Result<(), Fatal<Types>> {
    let heard_at = liveness.detector.0.lock().heard_at;
    if now < heard_at + liveness.timing().election_max {
        return Ok(());
    }

    // openraft ends a lease early only for a transfer of leadership.
    let vote = raft.server_metrics().borrow_watched().vote;
    let transfer = TransferLeaderRequest::new(vote, NOBODY, None);
    raft.handle_transfer_leader(transfer).await.map(drop)
}

/// The task that acts on the [`FailureDetector`].
pub struct Elections {
    pub raft: RaftNode,
    pub clock: SharedClock,
    pub liveness: Arc<Liveness>,
    pub status: watch::Receiver<RaftStatus>,
}

impl Elections {
    pub async fn run(self, mut stop: watch::Receiver<()>) {
        let detector = &self.liveness.detector;
        let mut term = self.status.borrow().term;
        let mut share = random_share();
        detector.record_candidate(self.clock.monotonic_time());

        loop {
            let now = self.clock.monotonic_time();
            let timing = self.liveness.timing();
            let random_delay =
                timing.election_min + (timing.election_max - timing.election_min).mul_f64(share);
            let turn = TURN_MIN.max(*self.liveness.round_trip.lock());

            let deadline = {
                let status = self.status.borrow();
                let is_new_term = std::mem::replace(&mut term, status.term) != status.term;
                if is_new_term && status.leader.is_none() && status.voters.len() > 1 {
                    detector.record_candidate(now);
                }
                detector.deadline(&status, &timing, turn, random_delay)
            };

            if deadline.is_some_and(|deadline| deadline <= now) {
                detector.record_candidate(now);
                share = random_share();
                if self.stand(now).await.is_err() {
                    return;
                }
                continue;
            }

            // The timeouts and the voters may change in the meantime.
            let pause = deadline.map_or(timing.election_max, |deadline| deadline - now);
            let pause = pause.clamp(Duration::from_millis(1), timing.election_max);
            tokio::select! {
                biased;
                _ = stop.changed() => return,
                () = self.clock.sleep(pause) => {}
            }

            let woke_at = self.clock.monotonic_time();
            if woke_at > now + pause + TIMER_DELAY_MAX {
                detector.0.lock().cautious_until = woke_at + CAUTION_TIME;
            }
        }
    }

    async fn stand(&self, now: Duration) -> Result<(), Fatal<Types>> {
        let (applied, is_only_voter) = {
            let status = self.status.borrow();
            (status.applied, status.voters.iter().eq([&status.me]))
        };
        let may_elect = self.liveness.gate.lock().may_elect(applied);

        // The only voter wins as soon as its disk has saved its vote, however long that takes.
        let state = self.raft.server_metrics().borrow_watched().state;
        if !may_elect || (is_only_voter && state == ServerState::Candidate) {
            return Ok(());
        }

        end_expired_lease(&self.raft, &self.liveness, now).await?;
        self.raft.trigger().elect(true).await
    }
}

/// Returns a random number from 0 to 1.
fn random_share() -> f64 {
    let Ok(drawn) = RaftRng.try_next_u32();
    f64::from(drawn) / f64::from(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    const RANDOM_DELAY: Duration = Duration::from_millis(200);

    fn deadline_ms(detector: &FailureDetector, me: NodeId) -> Option<u128> {
        let status = RaftStatus {
            me,
            term: 5,
            voters: [1, 2, 3].into(),
            ..RaftStatus::default()
        };
        let deadline = detector.deadline(&status, &Timing::default(), TURN_MIN, RANDOM_DELAY);
        deadline.map(|deadline| deadline.as_millis())
    }

    /// Each message is from node 2, and has a term and a time.
    fn detector_after(messages: &[(u64, u64)], leads_quorum: bool) -> FailureDetector {
        let detector = FailureDetector::default();
        for (term, at_ms) in messages {
            let at = Duration::from_millis(*at_ms);
            detector.record_message((*term, 2), leads_quorum, at, &Timing::default());
        }
        detector
    }

    #[test]
    fn voters_take_turns_unless_the_leader_has_stalled_recently() {
        let check = |me, messages: &[(u64, u64)], expected_ms| {
            let detector = detector_after(messages, true);
            assert_eq!(deadline_ms(&detector, me), expected_ms, "{messages:?}");
        };
        check(3, &[], Some(530));
        check(3, &[(5, 820), (5, 1000)], Some(1335));
        check(1, &[(5, 820), (5, 1000)], Some(1350));
        check(4, &[(5, 820), (5, 1000)], None);
        check(3, &[(4, 100), (5, 1000)], Some(1335));
        check(3, &[(5, 700), (5, 1000), (5, 1100)], Some(1630));
        check(3, &[(5, 900), (4, 950), (5, 1000)], Some(1530));
        check(3, &[(4, 700), (4, 1000), (5, 61_000)], Some(61_335));
    }

    #[test]
    fn an_election_gets_time_to_finish() {
        let detector = detector_after(&[(5, 1000)], true);
        detector.record_candidate(Duration::from_millis(1335));
        assert_eq!(deadline_ms(&detector, 1), Some(1535));
    }

    #[test]
    fn a_leader_without_a_quorum_stops_renewing_its_lease() {
        let detector = detector_after(&[(5, 1000), (5, 1150), (5, 1300), (5, 1450)], false);
        assert_eq!(deadline_ms(&detector, 3), Some(1635));
    }
}
