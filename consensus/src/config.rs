//! Timing and log size settings for a Raft node.

use std::time::Duration;

use openraft::{Config, SnapshotPolicy};

use crate::{ConsensusError, NodeId};

/// The longest round trip that the timeouts follow.
const ROUND_TRIP_MAX: Duration = Duration::from_millis(600);

/// The configuration of a Raft node.
#[derive(Clone, Debug)]
pub struct ConsensusConfig {
    /// The group's identity (the store id). Messages from any other group are rejected.
    pub group: String,
    /// The id that the node takes if its log is new. It must be nonzero, and no node may have had it before.
    pub unused_id: NodeId,
    pub timing: Timing,
    pub limits: LogLimits,
    /// The newest epoch that the lane knew of when it last ran.
    pub newest_epoch: ledger::Epoch,
    /// If true, the node follows and votes but does not start elections until
    /// [`crate::Consensus::enable_elections`] is called.
    pub defer_elections: bool,
    /// Also defers elections if the log or the state makes this node the only voter.
    pub defer_if_only_voter: bool,
}

/// Limits on how far the log grows before it is compacted into a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogLimits {
    /// A snapshot is built after this many new entries.
    pub snapshot_after_entries: u64,
    /// The number of entries to keep in the log even though a snapshot covers them. This lets a lane catch up
    /// from the log after a brief absence.
    pub entries_retained: u64,
}

impl Default for LogLimits {
    /// A ten-line sale adds one or two entries and about 10 kB. The log therefore stays below about 50 MB, and
    /// the state is copied once per 2,000 to 4,000 sales.
    fn default() -> LogLimits {
        LogLimits {
            snapshot_after_entries: 4_000,
            entries_retained: 1_000,
        }
    }
}

impl ConsensusConfig {
    /// Returns the production configuration.
    pub fn new(group: String, unused_id: NodeId) -> ConsensusConfig {
        ConsensusConfig {
            group,
            unused_id,
            timing: Timing::default(),
            limits: LogLimits::default(),
            newest_epoch: ledger::Epoch::FIRST,
            defer_elections: false,
            defer_if_only_voter: false,
        }
    }

    pub(crate) fn to_openraft(&self) -> Result<Config, ConsensusError> {
        let ms = |duration: Duration| duration.as_millis() as u64;
        let timing = &self.timing;
        if timing.rpc_timeout >= timing.election_min {
            let reason = "the RPC timeout must be shorter than the election timeout".to_owned();
            return Err(ConsensusError::Config { reason });
        }

        if timing.election_min >= timing.election_max || timing.heartbeat >= timing.election_min {
            let reason = "the heartbeat and the two election timeouts must increase".to_owned();
            return Err(ConsensusError::Config { reason });
        }

        // openraft's timeouts cannot change, so they suit the slowest network. See `failure_detector`.
        let slowest = timing.for_round_trip(ROUND_TRIP_MAX);
        let config = Config {
            cluster_name: self.group.clone(),
            heartbeat_interval: ms(timing.heartbeat),
            election_timeout_min: ms(slowest.election_min),
            election_timeout_max: ms(slowest.election_max),
            install_snapshot_timeout: ms(timing.snapshot_chunk_timeout),
            max_payload_entries: 512,
            max_append_entries: Some(4096),
            snapshot_policy: SnapshotPolicy::LogsSinceLast(self.limits.snapshot_after_entries),
            max_in_snapshot_log_to_keep: self.limits.entries_retained,
            api_channel_size: Some(4096),
            notification_channel_size: Some(16_384),
            state_machine_channel_size: Some(256),
            backoff: Some("50ms 100ms 200ms ...500ms".to_owned()),
            // The node enables elections once it has compared its log with the newest epoch.
            enable_elect: false,
            enable_pre_vote: Some(true),
            // Followers then write an entry while the leader does.
            broadcast_submitted_on_append: Some(true),
            allow_log_reversion: Some(false),
            // A restarted leader must be reelected like any other node. It may have lost commit information
            // that was stored only in the state machine.
            enable_leader_restore: Some(false),
            ..Config::default()
        };

        config.validate().map_err(|error| ConsensusError::Config {
            reason: error.to_string(),
        })
    }
}

/// A node's timeouts and intervals.
///
/// A follower starts an election when it stops hearing from the leader. It first waits for `election_max`,
/// and then for a random time between `election_min` and `election_max`. It skips the second wait if the
/// leader has been punctual for the last minute. These are the values for a fast network.
#[derive(Clone, Debug)]
pub struct Timing {
    pub heartbeat: Duration,
    pub election_min: Duration,
    pub election_max: Duration,
    /// The timeout for a vote or heartbeat. Must be less than `election_min`.
    pub rpc_timeout: Duration,
    /// The timeout for an append. It is not used for failure detection, so it can be long. A slow link needs
    /// time for a full batch, and timing out only to resend the batch would flood the link with duplicates.
    pub append_timeout: Duration,
    /// The timeout for sending one chunk of a snapshot.
    pub snapshot_chunk_timeout: Duration,
    /// The timeout for installing a received snapshot.
    pub snapshot_install_timeout: Duration,
    /// How long a proposal waits to be committed.
    pub propose_timeout: Duration,
    /// How long a lane must be caught up and responsive before it becomes a voter.
    pub stable_for: Duration,
    /// How long a voter must be silent before it is demoted.
    pub dead_after: Duration,
    /// How often the leader checks whether the membership should change.
    pub autopilot_interval: Duration,
}

impl Timing {
    /// Returns the timeouts for a network with this round trip. They are unchanged up to 45 ms.
    ///
    /// Heartbeats are sent one at a time, so they are a round trip apart. A lost one takes up to three more.
    #[must_use]
    pub fn for_round_trip(&self, round_trip: Duration) -> Timing {
        let round_trip = round_trip.min(ROUND_TRIP_MAX);
        Timing {
            election_min: self.election_min.max(4 * round_trip),
            election_max: self.election_max.max(4 * round_trip + self.heartbeat),
            rpc_timeout: self.rpc_timeout.max(3 * round_trip),
            ..self.clone()
        }
    }
}

impl Default for Timing {
    /// With these defaults, a new leader is elected within 0.4 s of the old leader's last message, or within
    /// 0.7 s if heartbeats have recently been late.
    ///
    /// More frequent heartbeats would not be safer. They share one stream, so a late heartbeat delays all
    /// later heartbeats. They would also cost CPU time, because heartbeats are most of an idle lane's work.
    fn default() -> Timing {
        Timing {
            heartbeat: Duration::from_millis(150),
            election_min: Duration::from_millis(180),
            election_max: Duration::from_millis(330),
            rpc_timeout: Duration::from_millis(170),
            append_timeout: Duration::from_secs(10),
            snapshot_chunk_timeout: Duration::from_secs(5),
            snapshot_install_timeout: Duration::from_secs(60),
            propose_timeout: Duration::from_secs(5),
            stable_for: Duration::from_secs(2),
            dead_after: Duration::from_secs(10),
            autopilot_interval: Duration::from_millis(500),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_the_defaults_and_rejects_invalid_timing() {
        ConsensusConfig::new("store".into(), 1)
            .to_openraft()
            .unwrap();
        let check = |change: fn(&mut Timing)| {
            let mut config = ConsensusConfig::new("store".into(), 1);
            change(&mut config.timing);
            assert!(matches!(
                config.to_openraft(),
                Err(ConsensusError::Config { .. })
            ));
        };
        check(|timing| timing.rpc_timeout = timing.election_min);
        check(|timing| timing.election_min = timing.election_max);
        check(|timing| timing.heartbeat = timing.election_max);
    }

    #[test]
    fn timeouts_follow_the_round_trip_and_keep_their_order() {
        let wired = Timing::default();
        for (round_trip_ms, election_ms) in [(0, 330), (45, 330), (240, 1_110), (9_000, 2_550)] {
            let timing = wired.for_round_trip(Duration::from_millis(round_trip_ms));
            assert_eq!(timing.election_max.as_millis(), election_ms);
            assert!(timing.rpc_timeout < timing.election_min);
            assert!(timing.election_min < timing.election_max);
        }
    }
}
