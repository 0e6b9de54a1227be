//! Decides which lanes are voters. The leader makes one membership change at a time.
//!
//! The voters follow the lanes that are open, down to a single voter (dynamic voting: Jajodia and Mutchler,
//! 1990). A lane that shuts down cleanly gives up its vote first. A voter that falls silent is demoted while
//! a quorum remains, and lanes that open are promoted once they have caught up.
//!
//! [`decide`] is a pure function that returns the next set of voters. Their number is odd, because one more
//! would slow down commits and add no fault tolerance. Every change is a single joint-consensus step, so a
//! store never has exactly two voters.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::NodeId;

/// The number of entries by which a lane may lag and still count as caught up. This allows for entries in
/// flight.
pub const CAUGHT_UP_ENTRIES_MAX: u64 = 256;

/// Returns the target number of voters for a store with `lanes` open lanes.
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
    /// Whether the lane responded within the last few heartbeats.
    pub is_responsive: bool,
    /// Whether the lane has acknowledged the leader's whole log.
    pub has_whole_log: bool,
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

/// Returns the next set of voters, if it should change.
pub fn decide(
    view: &GroupView,
    stable_for: Duration,
    dead_after: Duration,
) -> Option<BTreeSet<NodeId>> {
    let voters = match view.voters.as_slice() {
        _ if !view.is_committed => return None,
        [] => return None,
        [voters] => voters,
        // Complete an interrupted joint-consensus change.
        [.., goal] => return (!failpoints::is("joint-change-left-half-way")).then(|| goal.clone()),
    };

    let candidates = view.candidates(voters, stable_for);
    let wanted = target_voter_count(candidates.len());
    debug_assert!(!wanted.is_multiple_of(2), "the number of voters is odd");
    debug_assert!(
        wanted <= candidates.len().max(1),
        "there are enough candidates for the target"
    );

    let is_gone = |node: &NodeId| view.is_closed(*node) || view.is_dead(*node, dead_after);
    let must_change = voters.iter().any(is_gone)
        || voters.len().is_multiple_of(2)
        || voters.len() > target_voter_count(voters.len() + view.learners.len());
    if !must_change && wanted <= voters.len() {
        return None;
    }

    let next = if wanted == 1 {
        BTreeSet::from([view.sole_voter()])
    } else {
        candidates.into_iter().take(wanted).collect()
    };
    (next != *voters).then_some(next)
}

impl GroupView {
    fn is_closed(&self, node: NodeId) -> bool {
        self.closed.contains(&node) && !failpoints::is("closed-lane-keeps-its-vote")
    }

    fn is_dead(&self, node: NodeId, dead_after: Duration) -> bool {
        let is_silent = |health: &PeerHealth| health.silent_for >= dead_after;
        node != self.me
            && self.health.get(&node).is_some_and(is_silent)
            && !failpoints::is("silent-voter-not-demoted")
    }

    /// Returns the lanes that could vote, best first: the leader, the other voters, then the learners.
    fn candidates(&self, voters: &BTreeSet<NodeId>, stable_for: Duration) -> Vec<NodeId> {
        let is_ready = |node: &NodeId| {
            self.health.get(node).is_some_and(|health| {
                let is_stable =
                    health.caught_up_for >= Some(stable_for) || failpoints::is("promoted-at-once");
                health.is_responsive && (is_stable || voters.contains(node))
            })
        };

        let others = voters
            .iter()
            .chain(&self.learners)
            .copied()
            .filter(|node| *node != self.me && is_ready(node));
        let all = [self.me].into_iter().chain(others);
        all.filter(|node| !self.is_closed(*node)).collect()
    }

    /// Picks the only voter. This is the leader, unless the leader is closing and an open lane can take over.
    fn sole_voter(&self) -> NodeId {
        let mut others = self.health.iter().filter(|(node, health)| {
            !self.is_closed(**node) && health.is_responsive && health.has_whole_log
        });
        match others.next() {
            Some((successor, _)) if self.is_closed(self.me) => *successor,
            _ => self.me,
        }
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
        debug_assert_eq!(
            self.caught_up_since.len(),
            caught_up.len(),
            "a lane that falls behind starts over"
        );
        self.caught_up_since
            .iter()
            .map(|(node, since)| (*node, now.saturating_sub(*since)))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const STABLE: Duration = Duration::from_secs(2);
    const DEAD: Duration = Duration::from_secs(10);

    fn set(nodes: &[NodeId]) -> BTreeSet<NodeId> {
        nodes.iter().copied().collect()
    }

    const HEALTHY: PeerHealth = PeerHealth {
        silent_for: Duration::from_millis(50),
        caught_up_for: Some(STABLE),
        is_responsive: true,
        has_whole_log: true,
    };

    /// Returns a stable group of healthy voters, led by node 1.
    fn group(voters: &[NodeId]) -> GroupView {
        GroupView {
            me: 1,
            voters: vec![set(voters)],
            learners: set(&[]),
            is_committed: true,
            closed: BTreeSet::new(),
            health: voters.iter().map(|node| (*node, HEALTHY)).collect(),
        }
    }

    /// Each case lists the state of nodes 1, 2, 3 and so on, and the expected voters (none for no change).
    /// Node 1 is the leader. `V` is a voter and `L` a learner. The modifiers are `c` for closed, `d` for dead,
    /// `s` for silent but not yet dead, `n` for newly caught up, and `b` for missing the last entries.
    #[test]
    fn the_voters_follow_the_open_lanes() {
        let cases: &[(&str, &[NodeId])] = &[
            ("V", &[]),
            ("V L", &[]),
            ("V L L", &[1, 2, 3]),
            ("V L Ln", &[]),
            ("V Ln L L", &[1, 3, 4]),
            ("V V V L", &[]),
            ("V V V L L", &[1, 2, 3, 4, 5]),
            ("V L L L Ln", &[1, 2, 3]),
            ("V V", &[1]),
            ("V V V V", &[1, 2, 3]),
            // A short silence changes nothing.
            ("V Vs V", &[]),
            ("V Vs V L", &[]),
            ("V Vd V", &[1]),
            ("V Vd V L", &[1, 3, 4]),
            ("V Vd Vd V V", &[1, 4, 5]),
            ("V Vd Vd V V L L", &[1, 4, 5, 6, 7]),
            ("V Vc V", &[1]),
            ("V Vc V L", &[1, 3, 4]),
            ("V Vc V Lc", &[1]),
            ("V Vc Vs V V", &[1, 4, 5]),
            ("V L Lc", &[]),
            // The leader closes.
            ("Vc L", &[2]),
            ("Vc Ln", &[2]),
            ("Vc Lb", &[]),
            ("Vc Ls", &[]),
            ("Vc Lc", &[]),
            ("Vc V V", &[2]),
            ("Vc V V L", &[2, 3, 4]),
            ("Vc Vc Vc", &[1]),
            ("Vc Vc Vs", &[1]),
        ];
        for (nodes, expected) in cases {
            let mut view = group(&[]);
            for (node, state) in (1..).zip(nodes.split(' ')) {
                let mut health = HEALTHY;
                match &state[1..] {
                    "c" => drop(view.closed.insert(node)),
                    "d" => {
                        health.silent_for = DEAD;
                        health.is_responsive = false;
                    }
                    "s" => {
                        health.silent_for = DEAD / 2;
                        health.is_responsive = false;
                    }
                    "n" => health.caught_up_for = Some(STABLE / 2),
                    "b" => health.has_whole_log = false,
                    _ => {}
                }
                view.health.insert(node, health);
                if state.starts_with('V') {
                    view.voters[0].insert(node);
                } else {
                    view.learners.insert(node);
                }
            }
            let next = decide(&view, STABLE, DEAD).unwrap_or_default();
            assert_eq!(next, set(expected), "{nodes}");
        }
    }

    #[test]
    fn target_voter_count_grows_with_the_store() {
        let wanted: Vec<usize> = (1..=16).map(target_voter_count).collect();
        assert_eq!(wanted, [1, 1, 3, 3, 5, 5, 5, 5, 5, 5, 5, 5, 5, 5, 7, 7]);
    }

    #[test]
    fn an_interrupted_change_is_finished_once_it_is_committed() {
        let mut view = group(&[1, 2, 3]);
        view.voters = vec![set(&[1]), set(&[1, 2, 3])];
        assert_eq!(decide(&view, STABLE, DEAD), Some(set(&[1, 2, 3])));
        view.is_committed = false;
        assert_eq!(decide(&view, STABLE, DEAD), None);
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
