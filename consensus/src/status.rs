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
use crate::{Member, NodeId};

/// How often the status is recomputed once a heartbeat is overdue, so that timeouts are noticed.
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
    /// The sets that each need a majority. There are two during a joint-consensus change.
    pub voter_sets: Vec<BTreeSet<NodeId>>,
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

pub fn index_or_zero(id: Option<&LogId>) -> u64 {
    id.map_or(0, |id| id.index())
}

impl RaftStatus {
    fn update_group(&mut self, group: &RaftServerMetrics<Types>) {
        let membership = &group.membership_config;
        self.members = membership
            .nodes()
            .map(|(node, member)| (*node, member.clone()))
            .collect();
        self.voters = membership.voter_ids().collect();
        self.voter_sets.clone_from(membership.get_joint_config());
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

    /// The result can change merely because time passes.
    fn update_progress(&mut self, log: &RaftDataMetrics<Types>, liveness: &Liveness) {
        self.applied = index_or_zero(log.last_applied.as_ref());
        self.committed = index_or_zero(log.local_committed.as_ref());
        self.last_log = index_or_zero(log.last_log.as_ref());
        self.purged = index_or_zero(log.purged.as_ref());

        // This window is long enough to tolerate one lost heartbeat, but shorter than an election.
        let timing = liveness.timing();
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
        self.has_quorum = is_in_contact && !liveness.gate.is_superseded(self.term);
        self.is_behind = liveness.is_behind(self.applied) && !self.is_leader;

        liveness.set_leads_quorum(self.is_leader && self.has_quorum);
    }
}

/// Spawns the task that keeps the status up to date until openraft stops or the node is shut down.
pub fn publish(
    raft: &RaftNode,
    liveness: Arc<Liveness>,
    clock: SharedClock,
    mut stop: watch::Receiver<()>,
) -> watch::Receiver<RaftStatus> {
    // `all` is updated after every message. The other two are updated only when their values change.
    let all = raft.metrics();
    let mut group = raft.server_metrics();
    let mut log = raft.data_metrics();

    let mut initial = RaftStatus::default();
    initial.update_group(&group.borrow_watched());
    initial.update_progress(&log.borrow_watched(), &liveness);
    let (sender, status) = watch::channel(initial);

    Types::spawn(async move {
        let mut is_overdue = true;
        let mut is_running = true;
        while is_running && all.borrow_watched().running_state.is_ok() {
            sender.send_if_modified(|status| {
                // The group's metrics also change with heartbeats, which must not wake the subscribers.
                let mut updated = RaftStatus::default();
                updated.update_group(&group.borrow_watched());
                updated.update_progress(&log.borrow_watched(), &liveness);
                std::mem::replace(status, updated) != *status
            });

            let mut pause = POLL_INTERVAL;
            if !std::mem::take(&mut is_overdue) || sender.borrow().members.len() == 1 {
                pause += liveness.timing().heartbeat;
            }
            tokio::select! {
                biased;
                _ = stop.changed() => break,
                changed = group.changed() => is_running = changed.is_ok(),
                changed = log.changed() => is_running = changed.is_ok(),
                () = liveness.contact.notified() => {}
                () = clock.sleep(pause) => is_overdue = true,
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
