//! Applies the decisions of [`crate::autopilot`] while this node is the leader.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::metrics::RaftMetrics;
use openraft::type_config::TypeConfigExt;
use openraft::type_config::alias::InstantOf;
use openraft::{ChangeMembers, Instant, ServerState};
use parking_lot::Mutex;
use providers::{SharedClock, timeout};
use tokio::sync::{Notify, watch};

use crate::NodeId;
use crate::autopilot::{CAUGHT_UP_ENTRIES_MAX, CatchUpTracker, GroupView, PeerHealth, decide};
use crate::liveness::Liveness;
use crate::node::{RaftNode, to_consensus_error};
use crate::types::Types;

pub struct Autopilot {
    pub raft: RaftNode,
    pub clock: SharedClock,
    pub liveness: Arc<Liveness>,
    pub control: Arc<Control>,
}

/// The autopilot's state that the rest of the node can influence.
#[derive(Default)]
pub struct Control {
    /// The lanes that have shut down cleanly, and the applied index as of which they had.
    pub closed: Mutex<(u64, BTreeSet<NodeId>)>,
    /// Held during a membership change, so that only one runs at a time.
    pub changing: tokio::sync::Mutex<()>,
    /// See [`crate::Consensus::freeze_as_only_voter`].
    pub is_frozen: AtomicBool,
    /// Makes the autopilot decide now rather than at its next interval.
    pub wake: Notify,
}

impl Control {
    pub fn closed_lanes(&self) -> BTreeSet<NodeId> {
        self.closed.lock().1.clone()
    }
}

/// State that is kept only while this node remains the leader in the same term.
struct LeaderTerm {
    term: u64,
    since: Duration,
    tracker: CatchUpTracker,
}

impl Autopilot {
    pub async fn run(self, mut stop: watch::Receiver<()>) {
        let mut leader_term: Option<LeaderTerm> = None;
        loop {
            let timing = self.liveness.timing();
            tokio::select! {
                biased;
                _ = stop.changed() => return,
                () = providers::next_tick(self.clock.as_ref(), timing.autopilot_interval) => {}
                () = self.control.wake.notified() => {}
            }

            // Decide under the lock, so that a lane that was told it may leave is never promoted afterward.
            let _turn = self.control.changing.lock().await;
            let is_frozen = self.control.is_frozen.load(Ordering::SeqCst);
            let metrics = self.raft.metrics().borrow_watched().clone();
            let is_superseded = self.liveness.gate.is_superseded(metrics.current_term);
            if metrics.state != ServerState::Leader || is_superseded || is_frozen {
                leader_term = None;
                continue;
            }

            let now = self.clock.monotonic_time();
            let term = metrics.current_term;
            let current = leader_term
                .take()
                .filter(|leader_term| leader_term.term == term);
            let leader_term = leader_term.insert(current.unwrap_or_else(|| LeaderTerm {
                term,
                since: now,
                tracker: CatchUpTracker::default(),
            }));

            let view = self.view(&metrics, leader_term, now);
            let mut nodes = metrics.membership_config.nodes();
            let rolled_back =
                nodes.find(|(node, _)| self.liveness.acknowledged.is_rolled_back(**node, term));

            if let Some(successor) = successor(&view) {
                debug_assert!(successor != view.me, "a leader hands over to another node");
                // This fails only if the node has stopped.
                drop(self.raft.trigger().transfer_leader(successor).await);
            } else if let Some((node, member)) = rolled_back {
                Box::pin(self.readmit(*node, member)).await;
            } else if let Some(next) = decide(&view, timing.stable_for, timing.dead_after)
                && self.probe(&next & &view.learners).await
            {
                self.change_voters(next).await;
            }
        }
    }

    fn view(
        &self,
        metrics: &RaftMetrics<Types>,
        leader_term: &mut LeaderTerm,
        now: Duration,
    ) -> GroupView {
        debug_assert_eq!(
            metrics.state,
            ServerState::Leader,
            "only the leader chooses the voters"
        );

        let membership = &metrics.membership_config;
        let voters: BTreeSet<NodeId> = membership.voter_ids().collect();
        let nodes: BTreeSet<NodeId> = membership.nodes().map(|(node, _)| *node).collect();
        let silence_max = 2 * self.liveness.timing().election_max;
        let time_as_leader = now.saturating_sub(leader_term.since);

        // A new leader has not heard from any node yet, so silence is measured from the start of its term.
        let silent_for: BTreeMap<NodeId, Duration> = nodes
            .iter()
            .map(|node| {
                let silent = silent_for(metrics, *node).unwrap_or(time_as_leader);
                (*node, silent.min(time_as_leader))
            })
            .collect();

        let caught_up = nodes
            .iter()
            .copied()
            .filter(|node| silent_for[node] <= silence_max && has_caught_up(metrics, *node))
            .collect();
        let spans = leader_term.tracker.observe(now, &caught_up);

        let contact = |node: &NodeId| PeerHealth {
            silent_for: silent_for[node],
            caught_up_for: spans.get(node).copied(),
            is_responsive: self::silent_for(metrics, *node)
                .is_some_and(|silent| silent <= silence_max),
            has_whole_log: entries_behind(metrics, *node) == Some(0),
        };
        GroupView {
            me: metrics.id,
            voters: membership.get_joint_config().clone(),
            learners: &nodes - &voters,
            is_committed: metrics.membership_config == metrics.committed_membership_config,
            closed: self.control.closed_lanes(),
            health: nodes.iter().map(|node| (*node, contact(node))).collect(),
        }
    }

    /// Takes the vote from a node whose log was rolled back, and restarts its replication. If this fails, the next
    /// round tries again.
    async fn readmit(&self, node: NodeId, member: &crate::Member) {
        tracing::warn!(
            "{} has lost log entries, and rejoins as a learner",
            member.name
        );

        let changes = [
            ChangeMembers::RemoveVoters(BTreeSet::from([node])),
            ChangeMembers::RemoveNodes(BTreeSet::from([node])),
            ChangeMembers::AddNodes(BTreeMap::from([(node, member.clone())])),
        ];
        for change in changes {
            if matches!(change, ChangeMembers::AddNodes(_)) {
                self.liveness.acknowledged.forget(node);
            }
            let changed = Box::pin(self.raft.change_membership(change, true));
            let Some(Ok(_)) = timeout(
                self.clock.as_ref(),
                self.liveness.timing().propose_timeout,
                changed,
            )
            .await
            else {
                return;
            };
        }
    }

    /// Whether all `nodes` acknowledge a message that is sent from now on. A lane still looks responsive for a
    /// moment after it has gone silent, and promoting it then could cost the leader its quorum.
    async fn probe(&self, mut nodes: BTreeSet<NodeId>) -> bool {
        let mut metrics = self.raft.metrics();
        nodes.remove(&metrics.borrow_watched().id);
        if nodes.is_empty() {
            return true;
        }

        let asked_at = Types::now();
        let have_responded = |metrics: &RaftMetrics<Types>| {
            nodes
                .iter()
                .all(|node| last_acknowledged(metrics, *node) >= Some(asked_at))
        };
        let responses = async {
            self.raft.trigger().heartbeat().await.ok()?;
            while !have_responded(&metrics.borrow_watched()) {
                metrics.changed().await.ok()?;
            }
            Some(())
        };

        let limit = 2 * self.liveness.timing().election_max;
        timeout(self.clock.as_ref(), limit, Box::pin(responses))
            .await
            .flatten()
            .is_some()
    }

    async fn change_voters(&self, voters: BTreeSet<NodeId>) {
        tracing::info!("changing the voters to {voters:?}");
        // A demoted lane stays in the group as a learner. Without a quorum, the change stalls until the next
        // leader decides again.
        let members = ChangeMembers::ReplaceAllVoters(voters);
        let changed = Box::pin(self.raft.change_membership(members, true));
        let limit = self.liveness.timing().propose_timeout;
        match timeout(self.clock.as_ref(), limit, changed).await {
            Some(Ok(_)) => {}
            Some(Err(error)) => {
                tracing::warn!("failed to change the voters: {}", to_consensus_error(error));
            }
            None => tracing::warn!("timed out changing the voters"),
        }
    }
}

/// Returns the time since the leader last heard from `node`, or `None` if it never has.
pub fn silent_for(metrics: &RaftMetrics<Types>, node: NodeId) -> Option<Duration> {
    last_acknowledged(metrics, node).map(|at| at.elapsed())
}

/// Returns when the leader sent the latest message that `node` has acknowledged.
fn last_acknowledged(metrics: &RaftMetrics<Types>, node: NodeId) -> Option<InstantOf<Types>> {
    let heard = *metrics.heartbeat.as_ref()?.get(&node)?;
    heard.map(|at| at.into_inner())
}

/// Whether `node` is known to have nearly all of the leader's entries.
fn has_caught_up(metrics: &RaftMetrics<Types>, node: NodeId) -> bool {
    entries_behind(metrics, node).is_some_and(|behind| behind <= CAUGHT_UP_ENTRIES_MAX)
}

/// Returns how many of the leader's entries `node` lacks, or `None` if it has acknowledged no entry.
fn entries_behind(metrics: &RaftMetrics<Types>, node: NodeId) -> Option<u64> {
    let matched = metrics.replication.as_ref()?.get(&node)?.as_ref()?;
    Some(metrics.last_log_index?.saturating_sub(matched.index()))
}

/// Returns the voter that should lead next, if the leader has given up its own vote.
fn successor(view: &GroupView) -> Option<NodeId> {
    let [voters] = view.voters.as_slice() else {
        return None;
    };

    if !view.is_committed
        || voters.contains(&view.me)
        || failpoints::is("leadership-not-handed-over")
    {
        return None;
    }

    let responsive = view
        .health
        .iter()
        .filter(|(node, health)| voters.contains(node) && health.is_responsive);
    let best = responsive.max_by_key(|(_, health)| health.has_whole_log);
    best.map(|(node, _)| *node)
}

#[cfg(test)]
mod tests {
    use openraft::LogId;
    use openraft::impls::leader_id_adv::LeaderId;
    use openraft::vote::RaftLeaderIdExt as _;

    use super::*;

    /// Regression test for a bug that `leader-flaps` found with seed 90012. A lane that joined a new store
    /// was promoted before it had received any log entries.
    #[test]
    fn a_lane_that_acknowledged_no_entries_is_not_caught_up() {
        let log_id = |index| LogId::new(LeaderId::new_committed(1, 1), index);
        let check = |last: u64, matched: Option<u64>, expected: bool| {
            let mut metrics = RaftMetrics::<Types>::new_initial(1);
            metrics.last_log_index = Some(last);
            let replication = BTreeMap::from([(7, matched.map(log_id))]);
            metrics.replication = Some(replication);
            assert_eq!(
                has_caught_up(&metrics, 7),
                expected,
                "{matched:?} of {last}"
            );
        };
        check(20, None, false);
        check(20, Some(0), true);
        check(20, Some(20), true);
        check(CAUGHT_UP_ENTRIES_MAX + 9, Some(9), true);
        check(CAUGHT_UP_ENTRIES_MAX + 9, Some(8), false);
        // The leader's metrics have no data yet for a newly admitted lane.
        assert!(!has_caught_up(&RaftMetrics::new_initial(1), 7));
    }
}
