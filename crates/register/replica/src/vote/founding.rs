//! Decides when a lane starts an epoch without a closing record.
//!
//! Without the vote, the lane with the most history starts a provisional epoch. If a lane with more history
//! appears later, it starts the next epoch from its own state, so the evening's order survives. See [`Lineage`].

use std::time::Duration;

use ledger::{Epoch, Lineage};

use super::{
    Absence, Action, Cause, Job, Machine, Observation, Peer, Purpose, SEARCH_DELAY, State, Witness,
    is_stalled,
};

/// How long an opening lane leaves it to an election, or to a peer with more history.
pub(super) const PATIENCE: Duration = Duration::from_secs(12);
/// How long lanes that are all present get to elect a leader.
const LEADER_TIMEOUT: Duration = Duration::from_secs(10);
/// How much longer a lane waits for each peer with a newer state.
const TURN_DELAY: Duration = Duration::from_secs(2);

/// Why a lane starts an epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Reason {
    /// The store is opening without its vote.
    Opening,
    /// The leader has met lanes that opened without it, or was off while others may have.
    Reunion,
    /// Every lane is present, but they elect no leader. The cause does not matter: a voter may have lost its log,
    /// run from an older copy or appointed a successor, or the founder of an epoch may have crashed.
    Deadlock,
    /// Two lanes have different states at the same log index.
    Divergence,
    Manager,
}

impl Reason {
    /// Returns how long the founder waits for the entries that it lacks. Any others are applied after the replay.
    pub(super) fn collect_timeout(self) -> Duration {
        match self {
            Reason::Opening | Reason::Reunion => Duration::from_secs(2),
            Reason::Deadlock | Reason::Divergence | Reason::Manager => Duration::from_secs(4),
        }
    }
}

impl Machine {
    pub(super) fn review_absence(&mut self, seen: &Observation) {
        let has_witness = seen.reports().any(|report| !report.was_away);
        let is_explained =
            has_witness || seen.are_all_present() || failpoints::is("absence-ignored");

        self.absence = match self.absence {
            _ if is_explained => Absence::Explained,
            Absence::Capped(epoch) if epoch != seen.node.newest => Absence::Unexplained,
            Absence::Capped(_) if !seen.is_provisional() => Absence::Explained,
            unchanged => unchanged,
        };
    }

    /// Whether the lanes that are present wait for this one, because it has the vote or the longer history.
    fn must_act(&self, seen: &Observation) -> bool {
        self.witness == Witness::Withholding || seen.node.outranked.is_some()
    }

    /// Whether a lane without a quorum is opening, rather than cut off.
    pub(super) fn may_open(&self, seen: &Observation) -> bool {
        // A lane that opens later may bring news of an epoch whose voters are off. The opening then starts over.
        let is_peer_opening = seen
            .reports()
            .any(|report| report.epoch == seen.node.newest && report.candidacy.is_some());
        let is_overtaken =
            !seen.is_current() && (seen.store.lineage.is_provisional() || is_peer_opening);
        let is_morning =
            self.is_morning || seen.store.is_day_over || failpoints::is("cut-off-lane-opens");

        seen.can_take_part() && (is_morning || is_overtaken || self.must_act(seen))
    }

    /// A peer that was cut off from selling lanes shows that the store may be working elsewhere.
    pub(super) fn has_right_to_open(&self, seen: &Observation) -> bool {
        // A peer whose epoch is over opens too, once it hears that this lane does.
        let mut answers = seen.peers.iter().filter_map(|peer| peer.report.as_ref());
        let has_cut_off_peer = answers.any(|(applied, report)| {
            report.voters.is_some()
                && report.candidacy.is_none()
                && Epoch::of(*applied) >= report.epoch.max(seen.node.newest)
        });
        self.must_act(seen) || !has_cut_off_peer
    }

    /// Returns how long an opening lane waits before it starts an epoch, or `None` if it waits for something else.
    fn opening_delay(&self, seen: &Observation) -> Option<Duration> {
        let is_stranded = self.witness == Witness::Withholding;
        let can_elect = !is_stranded && seen.reaches_majority();
        // The other lanes take a frozen leader for a working one.
        let can_join = !seen.node.is_frozen && seen.has_working_peer();
        if !self.is_expecting
            || matches!(self.witness, Witness::Unasked | Witness::Offering)
            || can_join
            || (can_elect && seen.node.outranked.is_none())
        {
            return None;
        }

        let own = seen.candidacy();
        let is_better_founder = |peer: &Peer| {
            let report = peer.report.as_ref().filter(|(_, it)| it.voters.is_some());
            report.is_some_and(|(_, it)| {
                (it.candidacy.as_ref(), peer.goes_first) > (Some(&own), false)
            })
        };

        // The peers of a lane whose vote is stranded are waiting for it to elect itself.
        Some(
            if can_elect || (!is_stranded && seen.peers.iter().any(is_better_founder)) {
                PATIENCE
            } else if self.must_act(seen) && seen.are_all_present() {
                Duration::ZERO
            } else {
                SEARCH_DELAY
            },
        )
    }

    /// Returns how long this lane leaves it to an election, or `None` if it has no reason or no right to repair one.
    pub(super) fn repair_delay(&self, seen: &Observation) -> Option<Duration> {
        let node = &seen.node;
        let is_able = node.applied > 0 && !node.has_failed && !node.is_disk_full && !seen.has_left;
        if node.has_quorum
            || !is_able
            || !seen.store.is_complete
            || self.witness == Witness::Offering
            || seen.has_working_peer()
        {
            return None;
        }

        let turn = seen.count_newer_peers();
        if seen.members().next().is_none() && turn == 0 && !node.is_voter {
            return Some(Duration::ZERO);
        }
        Some(LEADER_TIMEOUT + TURN_DELAY * turn)
    }

    fn should_reunite(&self, seen: &Observation) -> bool {
        let has_searched = self.witness != Witness::Unasked && self.timers.process >= SEARCH_DELAY;
        let is_in_doubt = self.absence == Absence::Unexplained && has_searched;

        (seen.node.outranked.is_some() || is_in_doubt)
            && seen.node.is_leader
            && seen.deposited.is_none()
            && !seen.store.is_replaying
    }

    pub(super) fn reason_for_epoch(&self, seen: &Observation) -> Option<Reason> {
        let is_due = |delay: Option<Duration>, waited| delay.is_some_and(|delay| waited >= delay);

        if self.has_quorum(seen) && self.should_reunite(seen) {
            Some(Reason::Reunion)
        } else if self.state == State::Opening
            && is_due(self.opening_delay(seen), self.timers.outage)
        {
            Some(Reason::Opening)
        } else if is_due(self.repair_delay(seen), self.timers.deadlock) {
            Some(Reason::Deadlock)
        } else {
            seen.has_diverged.then_some(Reason::Divergence)
        }
    }

    pub(super) fn hear_manager(&mut self, seen: &Observation) -> Vec<Action> {
        match self.state {
            State::Stalled if failpoints::is("manager-needs-lost-quorum") => {
                vec![Action::Answer(false)]
            }
            State::Stalled | State::Opening | State::CutOff => self.collect(Reason::Manager, seen),
            _ => vec![Action::Answer(false)],
        }
    }

    pub(super) fn collect(&mut self, reason: Reason, seen: &Observation) -> Vec<Action> {
        let from = seen.node.newest;
        self.run(State::Collecting { reason, from }, Job::Collect)
    }

    /// Starts the epoch, unless its reason has gone in the meantime.
    pub(super) fn after_collecting(
        &mut self,
        reason: Reason,
        from: Epoch,
        seen: &Observation,
    ) -> Vec<Action> {
        let is_unchanged = seen.node.newest == from;
        let cause = match reason {
            _ if seen.is_closing || seen.has_left => None,
            Reason::Reunion if self.should_reunite(seen) => {
                return self.run(State::Freezing(Purpose::Reunion), Job::Freeze);
            }
            Reason::Opening if is_unchanged && !self.has_quorum(seen) => {
                failpoints::sometimes!("lanes open without the store's vote");
                let cause = Cause::Opening(seen.candidacy());
                Some(failpoints::instead(
                    "opening-not-capped",
                    Cause::Reunion,
                    cause,
                ))
            }
            Reason::Deadlock if is_unchanged && self.repair_delay(seen).is_some() => {
                Some(Cause::Opening(seen.candidacy()))
            }
            // The lineage is empty, so that no lane refuses the epoch for having a longer history.
            Reason::Divergence if is_unchanged => Some(Cause::Opening(Lineage::default())),
            Reason::Manager if !self.has_quorum(seen) || is_stalled(seen) => Some(Cause::Manager),
            _ => None,
        };

        match cause {
            // A provisional epoch ignores head office's news, but a manager's would give way to it.
            Some(Cause::Manager) => {
                let after_news = Epoch::of(seen.witness.index).next(seen.me);
                self.begin(after_news.max(seen.next_epoch()), Cause::Manager)
            }
            Some(cause) => self.begin(seen.next_epoch(), cause),
            None => {
                self.settle(seen);
                Vec::new()
            }
        }
    }

    /// Takes the leader's vote into the next epoch. That ends any doubt but its own.
    pub(super) fn reunite(&mut self, seen: &Observation) -> Vec<Action> {
        let is_in_doubt = seen.store.lineage.is_provisional();
        let cause = if is_in_doubt || self.absence == Absence::Unexplained {
            Cause::Opening(seen.candidacy())
        } else {
            Cause::Reunion
        };
        self.begin(seen.next_epoch(), cause)
    }

    pub(super) fn begin(&mut self, epoch: Epoch, cause: Cause) -> Vec<Action> {
        let is_forced = cause == Cause::Manager;
        self.run(State::Beginning { is_forced }, Job::Begin { epoch, cause })
    }

    pub(super) fn after_beginning(
        &mut self,
        is_forced: bool,
        is_done: bool,
        seen: &Observation,
    ) -> Vec<Action> {
        self.timers.outage = Duration::ZERO;
        self.timers.deadlock = Duration::ZERO;
        if is_done && self.absence == Absence::Unexplained {
            self.absence = Absence::Capped(seen.node.newest);
        }

        self.pause(seen);
        Vec::from_iter(is_forced.then_some(Action::Answer(is_done)))
    }
}
