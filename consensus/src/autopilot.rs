//! Decides which lanes are voters. The leader makes one membership change at a time.
//!
//! [`decide`] is a pure function that returns the next step, if any. More voters make commits slower, but the
//! group needs enough of them to survive the loss of a lane. The number of voters is odd, because one more
//! would add no fault tolerance. To replace a dead voter, another lane is promoted before the dead one is
//! demoted.
//!
//! A lane that closed for the night is not considered dead. It remains a voter, so the lanes that open in the
//! morning can form a quorum. An open lane replaces the closed lane only if losing one more voter would leave
//! the group without a quorum.
//!
//! A store grows from one voter to three in a single joint-consensus step. It never has exactly two voters,
//! because every commit would then need both. During the step, a quorum consists of the first voter and
//! either new voter.
//!
//! One risk is unavoidable. Until the step commits, only the first voter is known to have the complete log.
//! If that voter is permanently lost during the step, the store must start a new epoch.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::NodeId;

/// The number of entries by which a lane may lag and still count as caught up. This allows for entries in
/// flight.
pub const CAUGHT_UP_ENTRIES_MAX: u64 = 256;

/// Returns the target number of voters for a store with `lanes` lanes.
pub fn target_voter_count(lanes: usize) -> usize {
    match lanes {
        0..=2 => 1,
        3..=4 => failpoints::instead("too-few-voters", 1, 3),
        5..=14 => 5,
        _ => 7,
    }
}

/// The leader's view of another lane's health.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PeerHealth {
    /// Time since the lane last responded.
    pub silent_for: Duration,
    /// How long the lane has been caught up and responsive, or `None` if it is currently behind or
    /// unresponsive.
    pub caught_up_for: Option<Duration>,
}

/// The group as its leader sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupView {
    pub me: NodeId,
    /// The voters. There are two sets during a joint-consensus change.
    pub voters: Vec<BTreeSet<NodeId>>,
    pub learners: BTreeSet<NodeId>,
    /// Whether the latest membership is committed.
    pub is_committed: bool,
    /// Lanes that announced a clean shutdown.
    pub closed: BTreeSet<NodeId>,
    pub health: BTreeMap<NodeId, PeerHealth>,
}

/// A single membership change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MembershipStep {
    /// Completes an interrupted joint-consensus change, leaving these nodes as the voters.
    Finish(BTreeSet<NodeId>),
    Promote(BTreeSet<NodeId>),
    Demote(BTreeSet<NodeId>),
}

/// Returns the next membership change, if one is needed.
pub fn decide(
    view: &GroupView,
    stable_for: Duration,
    dead_after: Duration,
) -> Option<MembershipStep> {
    if !view.is_committed {
        return None;
    }
    let (voters, interrupted) = match view.voters.as_slice() {
        [] => return None,
        [voters] => (voters, false),
        [.., goal] => (goal, true),
    };
    if interrupted {
        let is_left = failpoints::is("joint-change-left-half-way");
        return (!is_left).then(|| MembershipStep::Finish(voters.clone()));
    }
    let wanted = target_voter_count(voters.union(&view.learners).count());
    if voters.len() > wanted {
        let demoted = voters_to_demote(view, voters, dead_after, voters.len() - wanted);
        return (!demoted.is_empty()).then_some(MembershipStep::Demote(demoted));
    }
    let dead = voters
        .iter()
        .filter(|node| view.is_dead(**node, dead_after));
    let dead = dead.count();
    let away = voters
        .iter()
        .filter(|node| view.is_away(**node, dead_after));
    let live = voters.len() - dead - away.count();
    let spare = live.saturating_sub(voters.len() / 2 + 1);
    let missing = match spare {
        // The quorum cannot survive losing another voter, so replace closed voters as well as dead ones.
        0 => wanted.saturating_sub(live),
        _ => wanted - (voters.len() - dead),
    };
    let ready = view
        .learners
        .iter()
        .filter(|node| view.is_ready(**node, stable_for));
    let mut promoted: BTreeSet<NodeId> = ready.take(missing).copied().collect();
    let grown = voters.len() + promoted.len();
    // Avoid an even number of voters, which tolerates no more failures than having one voter fewer. An even
    // number above the target is fine, because the next step demotes the dead voters.
    if grown <= wanted && grown.is_multiple_of(2) {
        promoted.pop_last();
    }
    (!promoted.is_empty()).then_some(MembershipStep::Promote(promoted))
}

/// Picks the voters to demote: dead ones first, then closed ones, then the newest. Never picks the leader.
fn voters_to_demote(
    view: &GroupView,
    voters: &BTreeSet<NodeId>,
    dead_after: Duration,
    count: usize,
) -> BTreeSet<NodeId> {
    let mut others: Vec<NodeId> = voters.iter().copied().filter(|n| *n != view.me).collect();
    others.sort_by_key(|node| {
        let is_dead = view.is_dead(*node, dead_after);
        let is_closed = view.closed.contains(node);
        (!is_dead, !is_closed, std::cmp::Reverse(*node))
    });
    others.into_iter().take(count).collect()
}

impl GroupView {
    fn is_silent(&self, node: NodeId, dead_after: Duration) -> bool {
        let is_silent = |contact: &PeerHealth| contact.silent_for >= dead_after;
        node != self.me && self.health.get(&node).is_some_and(is_silent)
    }

    fn is_dead(&self, node: NodeId, dead_after: Duration) -> bool {
        let is_closed = self.closed.contains(&node) && !failpoints::is("closed-treated-as-dead");
        !is_closed && self.is_silent(node, dead_after)
    }

    /// Whether the lane shut down cleanly and has been silent for longer than a restart would take.
    fn is_away(&self, node: NodeId, dead_after: Duration) -> bool {
        self.closed.contains(&node) && self.is_silent(node, dead_after)
    }

    fn is_ready(&self, node: NodeId, stable_for: Duration) -> bool {
        let is_stable = |contact: &PeerHealth| {
            failpoints::is("promoted-at-once") || contact.caught_up_for >= Some(stable_for)
        };
        !self.closed.contains(&node) && self.health.get(&node).is_some_and(is_stable)
    }
}

/// Tracks how long each lane has been caught up.
#[derive(Debug, Default)]
pub struct CatchUpTracker {
    caught_up_since: BTreeMap<NodeId, Duration>,
}

impl CatchUpTracker {
    /// Records which lanes are caught up at `now`. Returns how long each of those lanes has been continuously
    /// caught up.
    pub fn observe(
        &mut self,
        now: Duration,
        caught_up: &BTreeSet<NodeId>,
    ) -> BTreeMap<NodeId, Duration> {
        self.caught_up_since
            .retain(|node, _| caught_up.contains(node));
        for node in caught_up {
            self.caught_up_since.entry(*node).or_insert(now);
        }
        let spans = self.caught_up_since.iter();
        spans
            .map(|(node, since)| (*node, now.saturating_sub(*since)))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const STABLE: Duration = Duration::from_secs(2);
    const DEAD: Duration = Duration::from_secs(30);

    fn set(nodes: &[NodeId]) -> BTreeSet<NodeId> {
        nodes.iter().copied().collect()
    }

    /// Returns a stable group of healthy lanes, led by node 1.
    fn group(voters: &[NodeId], learners: &[NodeId]) -> GroupView {
        let healthy = PeerHealth {
            silent_for: Duration::from_millis(50),
            caught_up_for: Some(STABLE),
        };
        let nodes = voters.iter().chain(learners);
        GroupView {
            me: 1,
            voters: vec![set(voters)],
            learners: set(learners),
            is_committed: true,
            closed: BTreeSet::new(),
            health: nodes.map(|node| (*node, healthy)).collect(),
        }
    }

    fn dead(mut view: GroupView, nodes: &[NodeId]) -> GroupView {
        for node in nodes {
            let contact = PeerHealth {
                silent_for: DEAD,
                caught_up_for: None,
            };
            view.health.insert(*node, contact);
        }
        view
    }

    fn behind(mut view: GroupView, nodes: &[NodeId]) -> GroupView {
        for node in nodes {
            let contact = view.health.get_mut(node).unwrap();
            contact.caught_up_for = Some(STABLE - Duration::from_millis(1));
        }
        view
    }

    fn closed(mut view: GroupView, nodes: &[NodeId]) -> GroupView {
        view.closed = set(nodes);
        dead(view, nodes)
    }

    fn check(view: GroupView, expected: Option<MembershipStep>) {
        assert_eq!(decide(&view, STABLE, DEAD), expected, "{view:?}");
    }

    fn promote(nodes: &[NodeId]) -> Option<MembershipStep> {
        Some(MembershipStep::Promote(set(nodes)))
    }

    fn demote(nodes: &[NodeId]) -> Option<MembershipStep> {
        Some(MembershipStep::Demote(set(nodes)))
    }

    #[test]
    fn target_voter_count_grows_with_the_store() {
        let wanted: Vec<usize> = (1..=16).map(target_voter_count).collect();
        assert_eq!(wanted, [1, 1, 3, 3, 5, 5, 5, 5, 5, 5, 5, 5, 5, 5, 7, 7]);
    }

    #[test]
    fn promotes_voters_in_pairs() {
        check(group(&[1], &[]), None);
        check(group(&[1], &[2]), None);
        check(group(&[1], &[2, 3]), promote(&[2, 3]));
        check(behind(group(&[1], &[2, 3]), &[3]), None);
        check(behind(group(&[1], &[2, 3, 4]), &[2]), promote(&[3, 4]));
        check(group(&[1, 2, 3], &[4]), None);
        check(group(&[1, 2, 3], &[4, 5]), promote(&[4, 5]));
        check(group(&[1], &[2, 3, 4, 5]), promote(&[2, 3, 4, 5]));
        check(behind(group(&[1], &[2, 3, 4, 5]), &[5]), promote(&[2, 3]));
        check(group(&[1, 2], &[3]), promote(&[3]));
    }

    #[test]
    fn demotes_surplus_voters() {
        check(group(&[1, 2], &[]), demote(&[2]));
        check(group(&[1, 2, 3, 4, 5], &[]), None);
        check(group(&[1, 2, 3, 4], &[]), demote(&[4]));
        check(dead(group(&[1, 2, 3, 4], &[]), &[2]), demote(&[2]));
        check(closed(group(&[1, 2, 3, 4], &[]), &[3]), demote(&[3]));
    }

    #[test]
    fn a_dead_voter_is_replaced_by_promoting_before_demoting() {
        check(dead(group(&[1, 2, 3], &[4]), &[2]), promote(&[4]));
        check(dead(group(&[1, 2, 3, 4], &[]), &[2]), demote(&[2]));
        check(dead(group(&[1, 3, 4], &[2]), &[2]), None);
        check(dead(group(&[1, 2, 3], &[]), &[2]), None);
        check(dead(group(&[1, 2, 3], &[4]), &[2, 4]), None);
        check(
            dead(group(&[1, 2, 3, 4, 5], &[6, 7]), &[2, 3]),
            promote(&[6, 7]),
        );
        check(
            dead(group(&[1, 2, 3, 4, 5, 6, 7], &[]), &[2, 3]),
            demote(&[2, 3]),
        );
        check(dead(group(&[1, 2, 3, 4, 5], &[6]), &[2, 3]), promote(&[6]));
    }

    #[test]
    fn a_lane_that_closed_is_not_dead_and_not_promoted() {
        check(closed(group(&[1, 2, 3, 4, 5], &[6]), &[2]), None);
        check(closed(group(&[1], &[2, 3]), &[3]), None);
        check(closed(group(&[1, 2, 3], &[]), &[2]), None);
        check(closed(group(&[1, 2, 3], &[4]), &[2, 4]), None);
        let all_but_one = closed(group(&[1, 2, 3, 4, 5], &[6, 7]), &[2, 3, 4, 5, 6, 7]);
        check(all_but_one, None);
    }

    #[test]
    fn replaces_a_closed_voter_when_the_quorum_is_at_risk() {
        check(closed(group(&[1, 2, 3], &[4]), &[2]), promote(&[4]));
        check(closed(group(&[1, 2, 3, 4], &[]), &[2]), demote(&[2]));
        let two = || closed(group(&[1, 2, 3, 4, 5], &[6, 7]), &[2, 3]);
        check(two(), promote(&[6, 7]));
        check(
            closed(group(&[1, 2, 3, 4, 5, 6, 7], &[]), &[2, 3]),
            demote(&[2, 3]),
        );
        // A lane that closed a moment ago may just be restarting.
        let mut just_now = two();
        just_now.health.get_mut(&2).unwrap().silent_for = Duration::ZERO;
        check(just_now, None);
    }

    #[test]
    fn an_interrupted_change_is_finished_once_it_is_committed() {
        let mut view = group(&[1, 2, 3], &[]);
        view.voters = vec![set(&[1]), set(&[1, 2, 3])];
        check(view.clone(), Some(MembershipStep::Finish(set(&[1, 2, 3]))));
        view.is_committed = false;
        check(view, None);
    }

    #[test]
    fn caught_up_time_resets_when_a_lane_falls_behind() {
        let mut tracker = CatchUpTracker::default();
        let mut check = |now: u64, caught_up: &[NodeId], expected: &[(NodeId, u64)]| {
            let spans = tracker.observe(Duration::from_secs(now), &set(caught_up));
            let expected: BTreeMap<NodeId, Duration> = expected
                .iter()
                .map(|(node, s)| (*node, Duration::from_secs(*s)))
                .collect();
            assert_eq!(spans, expected);
        };
        check(10, &[2], &[(2, 0)]);
        check(12, &[2, 3], &[(2, 2), (3, 0)]);
        check(13, &[3], &[(3, 1)]);
        check(14, &[2, 3], &[(2, 0), (3, 2)]);
    }
}
