//! Tells the cashier and the peers how the lane is doing.
//!
//! There is one rule for health. If the store has not worked for a few seconds, whatever the reason, the lane says so,
//! and names the registers without which a manager can continue.

use std::time::Duration;

use ledger::Lineage;

use super::founding::{PATIENCE, Reason};
use super::{Absence, Machine, Observation, State, Witness, is_stalled};

/// How long a tender waits for the store to work again before the offline rules apply. Together with the time that it
/// takes to notice an outage, this is within the three seconds that a tender may take.
const GRACE_PERIOD: Duration = Duration::from_secs(2);
/// How long an outage lasts before the lane names the voters that it needs. This is longer than an election or a
/// restart takes.
const WAITING_DELAY: Duration = Duration::from_secs(4);
/// How long it lasts, although no voter is absent, before the lane names other lanes.
const STUCK_DELAY: Duration = Duration::from_secs(15);

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct CustodyStatus {
    /// Whether the lane's proposals have not been committed for a few seconds.
    pub is_stalled: bool,
    /// Whether the store does not work and is not about to, so that the offline rules apply.
    pub is_offline: bool,
    /// Whether this lane is about to claim the vote at head office, or is downloading the journals for that.
    pub is_claiming: bool,
    /// Whether this lane is starting an epoch, or is about to.
    pub is_founding: bool,
    /// See [`wire::ClusterReport::was_away`].
    pub was_away: bool,
    /// Whether other lanes may have sold while this one was off, and it has not started a provisional epoch for that.
    pub is_unsure: bool,
    /// See [`wire::ClusterReport::candidacy`].
    pub candidacy: Option<Lineage>,
    /// The numbers of the lanes that keep the store from committing. A manager can continue without them.
    pub waiting_for: Vec<u32>,
}

impl Machine {
    /// Returns the status after a step that had nothing to do.
    pub fn status(&self, seen: &Observation) -> CustodyStatus {
        let outage = self.timers.outage;
        let is_expected = self.is_expecting && outage < PATIENCE;
        let elects_itself = !seen.node.has_quorum && seen.can_lead_alone();
        let is_claiming = self.witness == Witness::Offering
            || matches!(
                self.state,
                State::Downloading { .. } | State::Claiming { .. }
            );
        let is_opening = matches!(
            self.state,
            State::Opening
                | State::Collecting {
                    reason: Reason::Opening,
                    ..
                }
                | State::Downloading { .. }
        );

        let can_continue = matches!(
            self.state,
            State::Stalled | State::Opening | State::CutOff | State::Collecting { .. }
        );
        let is_waiting = can_continue && outage >= WAITING_DELAY && !is_expected && !is_claiming;

        CustodyStatus {
            is_stalled: is_stalled(seen),
            // A lane that has left may still lead an epoch of its own, but the store knows nothing of its grants.
            is_offline: self.state == State::Left
                || (outage >= GRACE_PERIOD && !is_expected && !elects_itself),
            is_claiming,
            is_founding: matches!(
                self.state,
                State::Freezing(_) | State::Claiming { .. } | State::Beginning { .. }
            ),
            was_away: self.absence != Absence::Explained,
            is_unsure: self.absence == Absence::Unexplained,
            candidacy: ((is_opening || self.is_expecting)
                && self.may_open(seen)
                && !self.has_quorum(seen))
            .then(|| seen.candidacy()),
            waiting_for: if is_waiting {
                self.awaited(seen)
            } else {
                Vec::new()
            },
        }
    }

    /// Returns the lanes that are most likely to be the reason for the outage.
    fn awaited(&self, seen: &Observation) -> Vec<u32> {
        let others = |numbers: &mut dyn Iterator<Item = u32>| {
            let mut numbers =
                Vec::from_iter(numbers.filter(|number| ![0, seen.me].contains(number)));
            numbers.sort_unstable();
            numbers.dedup();
            numbers
        };
        let voters = seen.latest_voters();

        if self.has_quorum(seen) {
            return match seen.node.leader {
                Some(leader) if leader != seen.me => vec![leader],
                _ => others(&mut voters.into_iter()),
            };
        }

        // This lane only has to catch up.
        let is_working =
            |it: &wire::ClusterReport| it.voters.is_none() && it.epoch >= seen.node.newest;
        if seen.reports().any(is_working) {
            return Vec::new();
        }

        let absent = others(&mut voters.into_iter().filter(|voter| !seen.is_present(*voter)));
        if !absent.is_empty() || self.timers.outage < STUCK_DELAY {
            return absent;
        }

        let is_complete = seen.are_all_present();
        let suspects = seen
            .members()
            .filter(|peer| is_complete || !peer.is_present);
        others(&mut suspects.map(|peer| peer.number))
    }
}
