//! Tracks whether this node is in contact with a leader or a quorum.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use providers::SharedClock;

use crate::Timing;
use crate::epochs::ElectionGate;
use crate::failure_detector::FailureDetector;
use crate::rollback::AcknowledgedLogs;

/// How long a node may trail the leader's reported commit index before it counts as behind. This is longer
/// than it takes to resend a lost append.
const BEHIND_TIMEOUT: Duration = Duration::from_secs(3);

/// What a follower knows about its leader.
#[derive(Default)]
struct Following {
    /// When this node last heard from the leader, unless the leader had no quorum then.
    heard_at: Option<Duration>,
    /// The last result of [`Liveness::has_recent_leader_contact`].
    is_in_contact: bool,
    applied: u64,
    /// The commit index that this node is trying to reach. A newer report replaces it only once it is applied.
    target: u64,
    target_since: Duration,
}

/// Liveness state shared by the outgoing connections, the request handler and the status task. Times are
/// on the lane's monotonic clock.
pub struct Liveness {
    clock: SharedClock,
    timing: Timing,
    /// See [`crate::Consensus::set_round_trip`].
    pub round_trip: Mutex<Duration>,
    pub gate: ElectionGate,
    pub detector: FailureDetector,
    pub acknowledged: AcknowledgedLogs,
    /// Notified when the leader gains or loses its quorum, or is heard after a silence.
    pub contact: tokio::sync::Notify,
    /// Whether this node is the leader and has recently heard from a quorum.
    leads_quorum: AtomicBool,
    following: Mutex<Following>,
}

impl Liveness {
    pub fn new(clock: SharedClock, timing: Timing, gate: ElectionGate) -> Liveness {
        Liveness {
            clock,
            timing,
            round_trip: Mutex::default(),
            gate,
            detector: FailureDetector::default(),
            acknowledged: AcknowledgedLogs::default(),
            contact: Default::default(),
            leads_quorum: AtomicBool::new(false),
            following: Mutex::default(),
        }
    }

    /// Returns the timeouts for the network as it is now.
    pub fn timing(&self) -> Timing {
        self.timing.for_round_trip(*self.round_trip.lock())
    }

    pub fn leads_quorum(&self) -> bool {
        self.leads_quorum.load(Ordering::Relaxed)
    }

    pub fn set_leads_quorum(&self, leads_quorum: bool) {
        self.leads_quorum.store(leads_quorum, Ordering::Relaxed);
    }

    /// Records an accepted append from the leader, along with the leader's commit index.
    pub fn record_leader_contact(&self, has_quorum: bool, committed: u64) {
        let now = self.clock.monotonic_time();
        let mut following = self.following.lock();
        if following.is_in_contact != has_quorum {
            self.contact.notify_one();
        }
        following.heard_at = has_quorum.then_some(now);
        if following.applied >= following.target {
            following.target = committed;
            following.target_since = now;
        }
    }

    /// Whether this node has heard from a leader with a quorum in the last `span`.
    pub fn has_recent_leader_contact(&self, span: Duration) -> bool {
        let mut following = self.following.lock();
        following.is_in_contact = following
            .heard_at
            .is_some_and(|at| self.clock.monotonic_time() <= at + span);
        following.is_in_contact
    }

    /// Records the applied index, and returns whether it has trailed the leader's commit index for longer
    /// than [`BEHIND_TIMEOUT`].
    ///
    /// A node can fall behind on a bad link that delivers only small messages, such as heartbeats.
    pub fn is_behind(&self, applied: u64) -> bool {
        let mut following = self.following.lock();
        following.applied = applied;
        applied < following.target
            && self.clock.monotonic_time() > following.target_since + BEHIND_TIMEOUT
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::AtomicU64;

    use futures::future::BoxFuture;
    use providers::Clock;

    use super::*;

    /// A clock that the test advances manually, in milliseconds.
    #[derive(Default)]
    struct ManualClock(AtomicU64);

    impl Clock for ManualClock {
        fn wall_ms(&self) -> u64 {
            self.0.load(Ordering::Relaxed)
        }

        fn monotonic_time(&self) -> Duration {
            Duration::from_millis(self.wall_ms())
        }

        fn sleep(&self, _: Duration) -> BoxFuture<'static, ()> {
            Box::pin(std::future::pending())
        }
    }

    #[test]
    fn a_node_that_trails_the_reported_commit_index_is_behind() {
        // Columns: time, reported commit index (if any), applied index, whether the node is behind.
        let steps: &[(u64, Option<u64>, u64, bool)] = &[
            (0, None, 0, false),
            (100, Some(5), 0, false),
            // The reported index keeps growing, but lag is measured against the first report.
            (2_000, Some(7), 4, false),
            (3_100, Some(9), 4, false),
            (3_101, None, 4, true),
            // The node has caught up with the first report, so the timer restarts with the next one.
            (3_200, None, 5, false),
            (9_000, Some(12), 5, false),
            (12_000, None, 6, false),
            (12_001, None, 6, true),
            (12_002, Some(12), 12, false),
            (99_000, None, 12, false),
        ];
        let clock = Arc::new(ManualClock::default());
        let config = crate::ConsensusConfig::new("store".into(), 1);
        let gate = ElectionGate::new(&config, 0);
        let liveness = Liveness::new(clock.clone(), config.timing, gate);
        for &(at_ms, reported, applied, expected) in steps {
            clock.0.store(at_ms, Ordering::Relaxed);
            if let Some(committed) = reported {
                liveness.record_leader_contact(true, committed);
            }
            assert_eq!(liveness.is_behind(applied), expected, "at {at_ms} ms");
        }
    }
}
