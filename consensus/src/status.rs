//! The status of the Raft group, as exposed to the rest of the lane.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::metrics::{RaftDataMetrics, RaftMetrics, RaftServerMetrics};
use openraft::type_config::alias::WatchReceiverOf;
use openraft::{Instant, ServerState};
use providers::SharedClock;
use tokio::sync::watch;

use crate::liveness::Liveness;
use crate::types::{LogId, StoredMembership, Types};
use crate::{Member, NodeId, Timing};

/// How often the status is recomputed while the metrics are unchanged, so that timeouts are noticed.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The Raft group as this node sees it. A log index field is 0 if there is no such entry yet.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RaftStatus {
    pub me: NodeId,
    pub term: u64,
    pub leader: Option<Member>,
    pub is_leader: bool,
    /// The last index applied to this lane's state.
    pub applied: u64,
    /// The last index known to be committed.
    pub committed: u64,
    /// The last index in this lane's log.
    pub last_log: u64,
    /// Entries up to this index have been purged from this lane's log and exist only in a snapshot.
    pub purged: u64,
    pub voters: BTreeSet<NodeId>,
    pub learners: BTreeSet<NodeId>,
    /// Whether a membership change is in progress, as far as this node knows.
    pub is_changing: bool,
    pub members: BTreeMap<NodeId, Member>,
    /// Whether the group can currently commit, as far as this node knows. This is true for a leader that has
    /// recently heard from a quorum, and for a node that has recently heard from such a leader.
    pub has_quorum: bool,
    /// Whether this node has trailed the leader's commit index for several seconds.
    pub is_behind: bool,
    /// The reason this node stopped, if it has. A stopped node must be restarted.
    pub failed: Option<String>,
}

impl RaftStatus {
    /// Whether a node of `lane` is a voter.
    pub fn has_voter(&self, lane: ledger::LaneId) -> bool {
        self.members
            .iter()
            .any(|(node, member)| member.lane == lane && self.voters.contains(node))
    }
}

/// openraft's metrics channels. `all` is updated after every message, even if nothing has changed.
/// `group` and `log` are updated only when their values change, which is rare on a follower.
pub struct Metrics {
    pub all: WatchReceiverOf<Types, RaftMetrics<Types>>,
    pub group: WatchReceiverOf<Types, RaftServerMetrics<Types>>,
    pub log: WatchReceiverOf<Types, RaftDataMetrics<Types>>,
}

pub fn index_or_zero(id: Option<&LogId>) -> u64 {
    id.map_or(0, |id| id.index())
}

/// The inputs from which the status is derived. A leader's metrics change with every heartbeat response, so
/// these values are cached to detect relevant changes cheaply.
struct StatusInputs {
    term: u64,
    state: ServerState,
    leader: Option<NodeId>,
    applied: Option<LogId>,
    committed: Option<LogId>,
    last_log: Option<LogId>,
    purged: Option<LogId>,
    membership: Arc<StoredMembership>,
    committed_membership: Arc<StoredMembership>,
    is_only_voter: bool,
}

impl StatusInputs {
    fn new(group: &RaftServerMetrics<Types>, log: &RaftDataMetrics<Types>) -> StatusInputs {
        let mut voters = group.membership_config.voter_ids();
        let is_only_voter = voters.next() == Some(group.id) && voters.next().is_none();
        StatusInputs {
            term: group.vote.leader_id().term,
            state: group.state,
            leader: group.current_leader,
            applied: log.last_applied,
            committed: log.local_committed,
            last_log: log.last_log,
            purged: log.purged,
            membership: group.membership_config.clone(),
            committed_membership: group.committed_membership_config.clone(),
            is_only_voter,
        }
    }

    fn is_unchanged(&self, group: &RaftServerMetrics<Types>, log: &RaftDataMetrics<Types>) -> bool {
        self.term == group.vote.leader_id().term
            && self.state == group.state
            && self.leader == group.current_leader
            && self.applied == log.last_applied
            && self.committed == log.local_committed
            && self.last_log == log.last_log
            && self.purged == log.purged
            && Arc::ptr_eq(&self.membership, &group.membership_config)
            && Arc::ptr_eq(
                &self.committed_membership,
                &group.committed_membership_config,
            )
    }

    /// Whether the group can currently commit, as far as this node knows. The result can change merely
    /// because time passes.
    fn has_quorum(
        &self,
        log: &RaftDataMetrics<Types>,
        liveness: &Liveness,
        timing: &Timing,
    ) -> bool {
        // This window is long enough to tolerate one lost heartbeat, but shorter than an election.
        let span = timing.election_max + timing.heartbeat;
        let is_leader = self.state == ServerState::Leader;
        let has_heard = || {
            if failpoints::is("stale-leader-read") {
                return true;
            }
            let acked = log.last_quorum_acked;
            acked.is_some_and(|at| at.into_inner().elapsed() <= span)
        };

        let is_current = !liveness.gate.is_superseded(self.term);
        let leads_quorum = is_current && is_leader && (self.is_only_voter || has_heard());
        liveness.set_leads_quorum(leads_quorum);
        leads_quorum || (is_current && !is_leader && liveness.has_recent_leader_contact(span))
    }

    /// Whether this node trails the leader's commit index. The result can change merely because time passes.
    fn is_behind(&self, liveness: &Liveness) -> bool {
        let lags = liveness.is_behind(index_or_zero(self.applied.as_ref()));
        lags && self.state != ServerState::Leader
    }
}

/// Builds the status from openraft's metrics and the liveness state.
fn build_status(
    group: &RaftServerMetrics<Types>,
    log: &RaftDataMetrics<Types>,
    liveness: &Liveness,
    timing: &Timing,
) -> RaftStatus {
    let source = StatusInputs::new(group, log);
    let has_quorum = source.has_quorum(log, liveness, timing);

    let membership = &group.membership_config;
    let voters: BTreeSet<NodeId> = membership.voter_ids().collect();
    let members: BTreeMap<NodeId, Member> = membership
        .nodes()
        .map(|(node, member)| (*node, member.clone()))
        .collect();

    RaftStatus {
        me: group.id,
        term: source.term,
        leader: group
            .current_leader
            .and_then(|leader| members.get(&leader).cloned()),
        is_leader: group.state == ServerState::Leader,
        applied: index_or_zero(log.last_applied.as_ref()),
        committed: index_or_zero(log.local_committed.as_ref()),
        last_log: index_or_zero(log.last_log.as_ref()),
        purged: index_or_zero(log.purged.as_ref()),
        learners: members
            .keys()
            .copied()
            .filter(|node| !voters.contains(node))
            .collect(),
        voters,
        is_changing: membership.get_joint_config().len() > 1
            || group.membership_config != group.committed_membership_config,
        members,
        has_quorum,
        is_behind: source.is_behind(liveness),
        failed: None,
    }
}

impl Metrics {
    pub fn current_status(&self, liveness: &Liveness, timing: &Timing) -> RaftStatus {
        let group = self.group.borrow_watched();
        let log = self.log.borrow_watched();
        build_status(&group, &log, liveness, timing)
    }

    fn publish(
        &self,
        source: &mut Option<StatusInputs>,
        liveness: &Liveness,
        timing: &Timing,
        status: &watch::Sender<RaftStatus>,
    ) {
        let group = self.group.borrow_watched();
        let log = self.log.borrow_watched();

        if let Some(source) = source
            .as_ref()
            .filter(|source| source.is_unchanged(&group, &log))
        {
            let has_quorum = source.has_quorum(&log, liveness, timing);
            let is_behind = source.is_behind(liveness);
            status.send_if_modified(|published| {
                let before = (published.has_quorum, published.is_behind);
                published.has_quorum = has_quorum;
                published.is_behind = is_behind;
                before != (has_quorum, is_behind)
            });
            return;
        }

        *source = Some(StatusInputs::new(&group, &log));
        let now = build_status(&group, &log, liveness, timing);
        status.send_if_modified(|published| {
            let is_new = *published != now;
            *published = now;
            is_new
        });
    }

    /// Returns the reason openraft stopped, if it has.
    fn failure(&self) -> Option<String> {
        let all = self.all.borrow_watched();
        all.running_state.as_ref().err().map(ToString::to_string)
    }
}

/// Keeps the status up to date until openraft stops or the node is shut down.
pub async fn publish_updates(
    mut metrics: Metrics,
    liveness: Arc<Liveness>,
    timing: Timing,
    clock: SharedClock,
    status: watch::Sender<RaftStatus>,
    mut stop: watch::Receiver<()>,
) {
    let mut source = None;
    let mut tick = clock.sleep(POLL_INTERVAL);

    while metrics.failure().is_none() {
        metrics.publish(&mut source, &liveness, &timing, &status);
        tokio::select! {
            biased;
            _ = stop.changed() => break,
            changed = metrics.group.changed() => {
                if changed.is_err() {
                    break;
                }
            }
            changed = metrics.log.changed() => {
                if changed.is_err() {
                    break;
                }
            }
            () = &mut tick => tick = clock.sleep(POLL_INTERVAL),
        }
    }

    status.send_modify(|status| {
        status.is_leader = false;
        status.has_quorum = false;
        let failure = metrics.failure();
        status.failed = Some(failure.unwrap_or_else(|| "it was shut down".to_owned()));
    });
}
