//! Decides which lanes must be able to commit, from the state of the simulated machines and links alone.
//!
//! The model never asks the product for its voters. It tracks the lanes that *may* hold a vote, and requires
//! a group of healthy, connected lanes to commit in these cases:
//!
//! - The group includes every lane that may hold a vote. A lane gives up its vote by shutting down cleanly
//!   while another lane stays open, or by being silent for [`DEMOTED_AFTER`] while the others can commit.
//! - The lanes lost since the store was last steady are a strict minority of the voters that it had then.
//! - The group has no contact with any other lane, and has already committed since the last change. This
//!   covers new epochs, and failures that happened to spare the voters.
//! - The group includes every running lane, and since the night no lane has stopped and no link has been cut.

use std::collections::BTreeSet;
use std::time::Duration;

use tokio::time::Instant;

/// How long lanes must be healthy together before they are assumed to have their full number of voters.
const PROMOTED_AFTER: Duration = Duration::from_secs(10);
/// How long a lane must be silent before it is assumed to have lost its vote. The product takes about 10 s.
const DEMOTED_AFTER: Duration = Duration::from_secs(20);

/// A set of lane numbers.
pub type LaneSet = BTreeSet<usize>;
/// A set of links. Each link is a pair of lane numbers, lowest first.
pub type LinkSet = BTreeSet<(usize, usize)>;

/// The state of a store's machines and links at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StoreHealth {
    /// The lanes whose processes are running and not frozen.
    pub running: LaneSet,
    /// The running lanes that have no fault and have had time to recover from the last one.
    pub healthy: LaneSet,
    /// The running lanes that are shutting down.
    pub closing: LaneSet,
    /// The lanes that have shut down cleanly.
    pub closed: LaneSet,
    /// The links that are cut in at least one direction.
    pub cut: LinkSet,
    /// The links that are cut, or have not had time to recover.
    pub recently_cut: LinkSet,
    /// Whether a fault may slow the store down without stopping any of its lanes.
    pub is_impaired: bool,
}

/// Returns the lanes in `lanes` that are connected to `from` by links that are not cut.
fn reachable(from: &LaneSet, lanes: &LaneSet, cut: &LinkSet) -> LaneSet {
    let mut found = from.clone();
    let mut queue = Vec::from_iter(from.clone());
    while let Some(one) = queue.pop() {
        for &other in lanes {
            if !cut.contains(&(one.min(other), one.max(other))) && found.insert(other) {
                queue.push(other);
            }
        }
    }
    found
}

/// Returns how many voters a steady store with this many open lanes can lose at once.
fn tolerated_losses(lanes: usize) -> usize {
    match lanes {
        0..=2 => 0,
        3..=4 => 1,
        5..=14 => 2,
        _ => 3,
    }
}

impl StoreHealth {
    /// Returns the connected groups of healthy lanes.
    fn groups(&self) -> Vec<LaneSet> {
        let mut left = self.healthy.clone();
        let mut groups = Vec::new();
        while let Some(first) = left.pop_first() {
            let group = reachable(&[first].into(), &left, &self.recently_cut);
            left = &left - &group;
            groups.push(group);
        }
        groups
    }

    /// Returns a group's lanes, and all other lanes that may be responding to it.
    fn in_contact_with(&self, group: &LaneSet) -> LaneSet {
        reachable(group, &self.running, &self.cut)
    }

    /// Returns the lanes in a group that depend on a relay to reach another of its lanes.
    fn relayed_in(&self, group: &LaneSet) -> LaneSet {
        self.recently_cut
            .iter()
            .filter(|(one, other)| group.contains(one) && group.contains(other))
            .flat_map(|(one, other)| [*one, *other])
            .collect()
    }
}

/// Tracks which lanes may hold a vote.
#[derive(Default)]
pub struct QuorumModel {
    /// The state that was observed last.
    pub health: StoreHealth,
    /// The lanes that must be able to commit. Empty if there is no such guarantee.
    group: LaneSet,
    /// The lanes that may hold a vote.
    electorate: LaneSet,
    /// The open lanes when the store was last steady, without those that have closed cleanly since.
    steady: LaneSet,
    /// The lanes in `steady` that have been in trouble since then, and so may have been demoted.
    lost: LaneSet,
    /// When the group or its contacts last changed.
    changed_at: Option<Instant>,
    contacts: LaneSet,
    /// Whether nothing has happened since the night, except that lanes were switched on.
    is_morning: bool,
}

impl QuorumModel {
    /// Creates the model of a store in which any of these lanes may hold a vote.
    pub fn new(electorate: LaneSet) -> QuorumModel {
        QuorumModel {
            electorate,
            ..QuorumModel::default()
        }
    }

    /// Records that every lane has been off for a night.
    pub fn begin_morning(&mut self) {
        self.is_morning = true;
        self.forget_voter_count();
    }

    /// Records that the store may have reduced its voters, as it does when a day is closed.
    pub fn forget_voter_count(&mut self) {
        self.steady.clear();
        self.changed_at = None;
    }

    /// Updates the model and returns the lanes that must be able to commit. `is_committing` says whether a lane
    /// has written and committed an entry since `health` last changed.
    pub fn observe(
        &mut self,
        health: StoreHealth,
        is_committing: impl Fn(&usize) -> bool,
    ) -> &LaneSet {
        self.release_votes_of_closed_lanes(&health);
        self.is_morning &= self.health.running.is_subset(&health.running) && health.cut.is_empty();

        let groups = health.groups();
        let required = groups.iter().find(|it| self.must_commit(it, &health));
        let is_working = |group: &&LaneSet| {
            group.iter().any(&is_committing) && health.in_contact_with(group) == **group
        };
        let group = required.or_else(|| groups.iter().find(is_working));
        let group = group.cloned().unwrap_or_default();
        let contacts = health.in_contact_with(&group);
        // If no group is known to work, any running lane may be getting a vote.
        self.electorate.extend(if group.is_empty() {
            &health.running
        } else {
            &contacts
        });
        let relayed = health.relayed_in(&group);
        self.lost.extend(&(&self.steady - &group) | &relayed);
        if health.is_impaired {
            // A slow lane may be demoted, so the number of voters is unknown.
            self.steady.clear();
        }
        let is_calm =
            !group.is_empty() && contacts == group && relayed.is_empty() && !health.is_impaired;
        if !is_calm || group != self.group || contacts != self.contacts {
            self.changed_at = None;
        }
        let calm_for = self.changed_at.get_or_insert_with(Instant::now).elapsed();
        let needed = if self.electorate == group {
            PROMOTED_AFTER
        } else {
            DEMOTED_AFTER
        };
        if calm_for >= needed {
            self.electorate = group.clone();
            self.steady = group.clone();
            self.lost.clear();
        }
        self.health = health;
        self.group = group;
        self.contacts = contacts;
        &self.group
    }

    /// Removes the lanes that have just closed from the electorate, if they were able to hand over.
    fn release_votes_of_closed_lanes(&mut self, now: &StoreHealth) {
        let stays_open = |lane| now.healthy.contains(lane) && !now.closing.contains(lane);
        let could_hand_over = self.group.iter().any(stays_open)
            && self.electorate.is_subset(&(&now.running | &now.closed))
            && self.electorate.is_subset(&self.contacts)
            && now.recently_cut.is_empty()
            && !now.is_impaired;
        if could_hand_over {
            for lane in self.group.intersection(&now.closed) {
                self.electorate.remove(lane);
                self.steady.remove(lane);
            }
        }
    }

    fn must_commit(&self, group: &LaneSet, health: &StoreHealth) -> bool {
        if self.is_morning && *group == health.running {
            return true;
        }

        // A lane that has just made contact may get a vote at any moment.
        let missing = &(&self.electorate | &health.in_contact_with(group)) - group;
        let at_risk = &(&missing | &self.lost) | &health.relayed_in(group);
        missing.is_empty() || at_risk.len() <= tolerated_losses(self.steady.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs steps of the form (seconds, lanes, expected group). There is one character per lane: `+` is
    /// healthy, `*` is healthy and has committed, `?` is recovering, `x` is dead and `z` closed cleanly. Cut
    /// links follow, such as `13`. After a night, every lane is a `-`.
    async fn check(steps: &[(u64, &str, &[usize])]) {
        let mut model = QuorumModel::new((1..=steps[0].1.len()).collect());
        for (seconds, text, expected) in steps {
            let mut words = text.split(' ');
            let lanes = words.next().unwrap();
            let with = |marks: &str| {
                let marked = (1..).zip(lanes.chars()).filter(|(_, c)| marks.contains(*c));
                LaneSet::from_iter(marked.map(|(lane, _)| lane))
            };
            let links = words.map(|link| link.parse::<usize>().unwrap());
            let cut = LinkSet::from_iter(links.map(|link| (link / 10, link % 10)));
            let health = StoreHealth {
                running: with("+*?"),
                healthy: with("+*"),
                closed: with("z"),
                recently_cut: cut.clone(),
                cut,
                ..StoreHealth::default()
            };
            for _ in 0..*seconds {
                let group = model.observe(health.clone(), |lane| with("*").contains(lane));
                assert!(group.iter().eq(*expected), "{text}: {group:?} in {steps:?}");
                tokio::time::advance(Duration::from_secs(1)).await;
            }
            if lanes.contains('-') {
                model.begin_morning();
            }
        }
    }

    const THREE: (u64, &str, &[usize]) = (11, "+++", &[1, 2, 3]);
    const FIVE: (u64, &str, &[usize]) = (11, "+++++", &[1, 2, 3, 4, 5]);

    #[tokio::test(start_paused = true)]
    async fn clean_shutdowns_never_excuse_a_stall() {
        check(&[THREE, (1, "z++", &[2, 3]), (1, "zz+", &[3])]).await;
        // The last lane to close keeps the vote.
        let night = [
            THREE,
            (1, "z++", &[2, 3]),
            (1, "zz+", &[3]),
            (9, "zzz", &[]),
        ];
        check(&[&night[..], &[(1, "zz+", &[3])]].concat()).await;
        check(&[&night[..], &[(30, "+zz", &[]), (1, "+z+", &[1, 3])]].concat()).await;
        // Lanes that close at the same time as the last one may not have handed over.
        check(&[THREE, (1, "zzz", &[]), (1, "++z", &[])]).await;
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_minority_of_the_voters_may_disappear() {
        check(&[THREE, (30, "x++", &[2, 3]), (1, "xx+", &[])]).await;
        check(&[(11, "++", &[1, 2]), (1, "+x", &[])]).await;
        check(&[FIVE, (1, "xx+++", &[3, 4, 5]), (1, "xxx++", &[])]).await;
        check(&[FIVE, (21, "xx+++", &[3, 4, 5]), (1, "xxx++", &[4, 5])]).await;
        check(&[THREE, (1, "z++", &[2, 3]), (1, "zx+", &[])]).await;
        let eight = (11, "++++++++", &[1, 2, 3, 4, 5, 6, 7, 8][..]);
        check(&[eight, (1, "xxx+++++", &[])]).await;
    }

    /// Regression test for `doorbusters` seed 1798304614513, which was split while it had three voters.
    #[tokio::test(start_paused = true)]
    async fn a_new_store_may_not_have_all_of_its_voters_yet() {
        let split = "+++++ 12 13 24 34 25 35";
        check(&[(6, FIVE.1, FIVE.2), (1, split, &[])]).await;
        check(&[FIVE, (1, split, &[1, 4, 5])]).await;
    }

    #[tokio::test(start_paused = true)]
    async fn any_connected_graph_must_commit() {
        check(&[THREE, (30, "+++ 13", &[1, 2, 3]), (1, "+x+ 13", &[])]).await;
        check(&[THREE, (1, "+++ 13 23", &[1, 2])]).await;
    }

    #[tokio::test(start_paused = true)]
    async fn a_recovering_lane_may_hold_a_vote() {
        check(&[THREE, (5, "++x", &[1, 2]), (5, "++?", &[1, 2])]).await;
        check(&[
            THREE,
            (1, "+zz", &[1]),
            (5, "+?z", &[]),
            (1, "++z", &[1, 2]),
        ])
        .await;
    }

    #[tokio::test(start_paused = true)]
    async fn lanes_that_reach_each_other_at_opening_must_commit() {
        let night = (1, "---", &[][..]);
        check(&[
            THREE,
            night,
            (1, "+xx", &[1]),
            (1, "+?x", &[]),
            (1, "++x", &[1, 2]),
        ])
        .await;
        check(&[THREE, night, (1, "++x", &[1, 2]), (1, "+xx", &[])]).await;
    }

    #[tokio::test(start_paused = true)]
    async fn a_group_that_commits_must_keep_committing() {
        check(&[THREE, (5, "xx+", &[]), (21, "xx*", &[3]), (1, "xx+", &[3])]).await;
    }
}
