//! The status of the Raft group, as exposed to the rest of the lane.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::metrics::{RaftDataMetrics, RaftServerMetrics};
use openraft::type_config::TypeConfigExt;
use openraft::{Instant, ServerState};
use providers::SharedClock;
use tokio::sync::watch;

use crate::liveness::Liveness;
use crate::node::RaftNode;
use crate::types::{LogId, Types};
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

pub fn index_or_zero(id: Option<&LogId>) -> u64 {
    id.map_or(0, |id| id.index())
}

/// Sets `field`, and returns whether that changed it.
fn set<T: PartialEq>(field: &mut T, value: T) -> bool {
    let is_new = *field != value;
    *field = value;
    is_new
}

impl RaftStatus {
    fn update_group(&mut self, group: &RaftServerMetrics<Types>) {
        let membership = &group.membership_config;
        self.members = membership
            .nodes()
            .map(|(node, member)| (*node, member.clone()))
            .collect();
        self.voters = membership.voter_ids().collect();
        self.learners = self
            .members
            .keys()
            .copied()
            .filter(|node| !self.voters.contains(node))
            .collect();
        self.is_changing = membership.get_joint_config().len() > 1
            || *membership != group.committed_membership_config;

        self.me = group.id;
        self.term = group.vote.leader_id.term;
        self.is_leader = group.state == ServerState::Leader;
        self.leader = group
            .current_leader
            .and_then(|leader| self.members.get(&leader).cloned());
    }

    /// Returns whether anything has changed, which can happen merely because time passes.
    fn update_progress(
        &mut self,
        log: &RaftDataMetrics<Types>,
        liveness: &Liveness,
        timing: &Timing,
    ) -> bool {
        let mut is_new = set(&mut self.applied, index_or_zero(log.last_applied.as_ref()));
        is_new |= set(
            &mut self.committed,
            index_or_zero(log.local_committed.as_ref()),
        );
        is_new |= set(&mut self.last_log, index_or_zero(log.last_log.as_ref()));
        is_new |= set(&mut self.purged, index_or_zero(log.purged.as_ref()));

        // This window is long enough to tolerate one lost heartbeat, but shorter than an election.
        let span = timing.election_max + timing.heartbeat;
        let is_in_contact = if self.is_leader {
            self.voters.iter().eq([&self.me])
                || log
                    .last_quorum_acked
                    .is_some_and(|at| at.into_inner().elapsed() <= span)
                || failpoints::is("stale-leader-read")
        } else {
            liveness.has_recent_leader_contact(span)
        };
        is_new |= set(
            &mut self.has_quorum,
            is_in_contact && !liveness.gate.is_superseded(self.term),
        );
        is_new |= set(
            &mut self.is_behind,
            liveness.is_behind(self.applied) && !self.is_leader,
        );

        liveness.set_leads_quorum(self.is_leader && self.has_quorum);
        is_new
    }
}

/// Spawns the task that keeps the status up to date until openraft stops or the node is shut down.
pub fn publish(
    raft: &RaftNode,
    liveness: Arc<Liveness>,
    timing: Timing,
    clock: SharedClock,
    mut stop: watch::Receiver<()>,
) -> watch::Receiver<RaftStatus> {
    // `all` is updated after every message. The other two are updated only when their values change.
    let all = raft.metrics();
    let mut group = raft.server_metrics();
    let mut log = raft.data_metrics();

    let mut known_group = group.borrow_watched().clone();
    let mut initial = RaftStatus::default();
    initial.update_group(&known_group);
    initial.update_progress(&log.borrow_watched(), &liveness, &timing);
    let (sender, status) = watch::channel(initial);

    Types::spawn(async move {
        let mut tick = clock.sleep(POLL_INTERVAL);
        let mut is_running = true;
        while is_running && all.borrow_watched().running_state.is_ok() {
            sender.send_if_modified(|status| {
                let is_new = set(&mut known_group, group.borrow_watched().clone());
                if is_new {
                    status.update_group(&known_group);
                }
                status.update_progress(&log.borrow_watched(), &liveness, &timing) || is_new
            });

            tokio::select! {
                biased;
                _ = stop.changed() => break,
                changed = group.changed() => is_running = changed.is_ok(),
                changed = log.changed() => is_running = changed.is_ok(),
                () = &mut tick => tick = clock.sleep(POLL_INTERVAL),
            }
        }

        let failure = all.borrow_watched().running_state.clone().err();
        sender.send_modify(|status| {
            status.is_leader = false;
            status.has_quorum = false;
            status.failed =
                Some(failure.map_or("it was shut down".to_owned(), |fatal| fatal.to_string()));
        });
    });
    status
}
