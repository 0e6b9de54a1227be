//! Leaves the store's vote at head office after End of day, and takes it from there.
//!
//! The last lane to close is the only voter, and leaves its vote at head office (see [`ledger::WitnessRecord`]). The
//! next morning, either that lane takes its vote back, or another lane downloads the journals and claims it.

use std::time::Duration;

use ledger::Epoch;

use super::{
    Absence, Action, Cause, Errand, Job, Machine, Observation, Outcome, PROBE_DELAY, Purpose,
    State, Witness,
};

/// The pause between requests to head office.
const REPORT_INTERVAL: Duration = Duration::from_secs(1);
/// After an outage this long, the pause is three times as long.
const LONG_OUTAGE: Duration = Duration::from_secs(30);
/// How long the lane that closed last gets to take its vote back, which avoids a new epoch. A lane waits twice as
/// long if a peer has a newer state.
const CLAIM_DELAY: Duration = Duration::from_secs(1);
/// How long nothing must have been committed after End of day before the vote is left at head office.
const QUIET_PERIOD: Duration = Duration::from_millis(500);

/// Whether the lane shares a vote with other lanes, and has a head office to tell about it.
pub(super) fn has_witness(seen: &Observation) -> bool {
    seen.has_head_office && seen.node.group_size > 1
}

/// Returns the request that takes the vote back, by reporting an index beyond its closing record.
pub(super) fn reclaim(deposited: u64, seen: &Observation) -> (u64, Job) {
    let index = deposited.max(seen.node.last_log) + 1;
    let voters = vec![seen.me];
    (index, Job::Report { index, voters })
}

/// Head office is never told of a provisional epoch, because that would stop lanes that do hold the vote.
pub(super) fn report(seen: &Observation) -> Job {
    let (index, voters) = if seen.is_provisional() && !failpoints::is("provisional-epoch-reported")
    {
        (0, Vec::new())
    } else {
        (seen.node.applied, seen.node.voters.clone())
    };
    Job::Report { index, voters }
}

impl Machine {
    pub(super) fn next_errand(&mut self, seen: &Observation) -> Option<(Errand, Job)> {
        let interval = if self.timers.outage < LONG_OUTAGE {
            REPORT_INTERVAL
        } else {
            3 * REPORT_INTERVAL
        };
        let is_turn = self.errand.is_none() && self.timers.report >= interval;

        if let State::Resting {
            index,
            is_confirmed,
        } = self.state
        {
            return (is_turn && !is_confirmed).then_some((Errand::Deposit, Job::Deposit { index }));
        }

        if seen.node.group_size == 0 {
            return None;
        }

        // A customer may be waiting, so the first attempt goes ahead of any other errand.
        if let Some(deposited) = seen.deposited {
            let is_first = self.witness != Witness::Withholding
                && !matches!(self.errand, Some(Errand::Reclaim(_)));
            let (index, job) = reclaim(deposited, seen);
            return (is_first || is_turn).then_some((Errand::Reclaim(index), job));
        }

        if !has_witness(seen) {
            self.witness = Witness::Asked;
        }
        let has_question =
            !seen.node.has_quorum || seen.is_report_due || vote_that_ends_doubt(seen).is_some();
        if is_turn && has_witness(seen) && has_question {
            return Some((Errand::Report, report(seen)));
        }

        let is_idle = self.errand.is_none();
        let needs_probe = seen.node.has_quorum && seen.unanswered_for >= PROBE_DELAY;
        (is_idle && needs_probe).then_some((Errand::Probe, Job::Probe))
    }

    pub(super) fn finish_errand(
        &mut self,
        errand: Errand,
        outcome: Outcome,
        seen: &Observation,
    ) -> Vec<Action> {
        let is_done = outcome == Outcome::Done;
        if !is_done && matches!(errand, Errand::Probe | Errand::Deposit) {
            self.timers.attempt = Duration::ZERO;
        }
        if errand == Errand::Probe {
            return Vec::new();
        }

        let mut actions = self.hear_witness(errand, is_done, seen);
        if errand == Errand::Report && is_done && !seen.is_closing && !seen.has_left {
            actions.extend(self.consider_claim(seen));
        }
        actions
    }

    /// Takes note of the end of a request to head office.
    pub(super) fn hear_witness(
        &mut self,
        errand: Errand,
        is_answered: bool,
        seen: &Observation,
    ) -> Vec<Action> {
        self.timers.report = Duration::ZERO;
        self.witness = match errand {
            // This ends as soon as the promise does, which news of a later epoch may have done already.
            Errand::Reclaim(_) if seen.deposited.is_some() => Witness::Withholding,
            _ => Witness::Asked,
        };
        if !is_answered {
            return Vec::new();
        }

        self.absence = Absence::Explained;
        if let (State::Resting { is_confirmed, .. }, Errand::Deposit) = (&mut self.state, errand) {
            *is_confirmed = true;
        }

        let mut actions = Vec::from_iter(news(seen));
        if let Errand::Reclaim(index) = errand
            && seen.witness.returns_vote(index)
        {
            actions.push(Action::TakeVoteBack);
        }
        actions
    }

    /// Claims the vote that head office holds, if it is this lane's turn.
    fn consider_claim(&mut self, seen: &Observation) -> Vec<Action> {
        let witness = &seen.witness;
        // The lane could not start the epoch, and the claim would keep every other lane from doing so.
        if seen.node.is_disk_full {
            return Vec::new();
        }

        if seen.is_provisional() {
            return match vote_that_ends_doubt(seen) {
                Some(index) => self.run(State::Freezing(Purpose::Claim(index)), Job::Freeze),
                None => Vec::new(),
            };
        }

        let Some(index) = witness.closing.as_ref().map(|closing| closing.index) else {
            return Vec::new();
        };
        let epoch = Epoch::of(index).next(seen.me);
        let is_offered = witness.unclaimed().is_some() && !seen.node.has_quorum;

        let mut peers = seen.peers.iter().filter_map(|peer| peer.report.as_ref());
        let has_fresher_peer = peers.any(|(applied, _)| *applied > seen.node.applied);
        let delay = CLAIM_DELAY * if has_fresher_peer { 2 } else { 1 };
        if is_offered && self.timers.outage < delay {
            self.witness = Witness::Offering;
            return Vec::new();
        }

        let was_interrupted = witness.claimed_for(epoch).is_some();
        if !(is_offered || was_interrupted) || seen.node.applied > index {
            return Vec::new();
        }
        if failpoints::is("claim-skips-download") {
            return self.after_download(index, epoch, seen);
        }
        self.run(State::Downloading { index, epoch }, Job::Download)
    }

    pub(super) fn after_download(
        &mut self,
        index: u64,
        epoch: Epoch,
        seen: &Observation,
    ) -> Vec<Action> {
        if seen.is_closing || seen.has_left || is_overtaken(index, epoch, seen) {
            return self.pause(seen);
        }
        self.claim(index, epoch, true)
    }

    fn claim(&mut self, index: u64, epoch: Epoch, is_handover: bool) -> Vec<Action> {
        let state = State::Claiming {
            index,
            epoch,
            is_handover,
        };
        self.run(state, Job::Claim { index, epoch })
    }

    pub(super) fn after_claim(
        &mut self,
        index: u64,
        epoch: Epoch,
        is_handover: bool,
        seen: &Observation,
    ) -> Vec<Action> {
        let mut actions = Vec::from_iter(news(seen));
        let claimed = seen.witness.claimed_for(epoch);
        let is_granted = claimed.is_some_and(|closing| closing.index == index)
            || failpoints::is("claim-not-checked");

        actions.extend(
            if !is_granted || (is_handover && is_overtaken(index, epoch, seen)) {
                self.pause(seen)
            } else if is_handover {
                failpoints::sometimes!("a lane claims the vote from head office");
                self.begin(epoch, Cause::Handover)
            } else {
                self.begin(epoch, Cause::Reunion)
            },
        );
        actions
    }

    /// Whether this lane is the only voter of a store that has closed its day. Many stores then switch their
    /// registers off at the wall.
    pub(super) fn may_rest(&self, seen: &Observation) -> bool {
        self.state == State::Working && self.timers.quiet >= QUIET_PERIOD && holds_idle_vote(seen)
    }

    pub(super) fn after_upload(
        &mut self,
        index: u64,
        is_done: bool,
        seen: &Observation,
    ) -> Vec<Action> {
        let is_uploaded = is_done || failpoints::is("deposit-before-upload");
        if !is_uploaded || seen.is_closing || !holds_idle_vote(seen) {
            return self.pause(seen);
        }
        self.run(State::Freezing(Purpose::Deposit(index)), Job::Freeze)
    }

    pub(super) fn after_freezing(&mut self, purpose: Purpose, seen: &Observation) -> Vec<Action> {
        match purpose {
            // A new epoch thaws the node.
            _ if !seen.node.is_frozen => self.pause(seen),
            Purpose::Reunion => self.reunite(seen),
            Purpose::Claim(index) => self.claim(index, seen.next_epoch(), false),
            // Head office must hold every entry that the closing record names.
            Purpose::Deposit(index) if index != seen.node.applied => self.pause(seen),
            Purpose::Deposit(index) => {
                debug_assert!(seen.deposited.is_none(), "a vote is put aside once");
                let is_confirmed = false;
                self.enter(State::Resting {
                    index,
                    is_confirmed,
                });
                self.errand = Some(Errand::Deposit);
                vec![Action::Run(Job::Deposit { index })]
            }
        }
    }

    /// The first proposal ends the rest, and so does a lane that has opened without this one.
    pub(super) fn keeps_resting(&self, seen: &Observation) -> bool {
        let is_needed = (seen.node.is_vote_wanted && !failpoints::is("rest-never-ends"))
            || seen.node.outranked.is_some();
        matches!(self.state, State::Resting { .. }) && seen.node.is_frozen && !is_needed
    }
}

/// Returns the index of a vote at head office that this lane can claim as the leader of a provisional epoch.
fn vote_that_ends_doubt(seen: &Observation) -> Option<u64> {
    // A leader that is cut off could not freeze, and each attempt would hide the remedy from the cashier.
    let leads = seen.node.is_leader && seen.node.has_quorum;
    if !leads || !seen.is_current() || failpoints::is("doubt-never-claims") {
        return None;
    }

    // The response to an earlier claim by this lane may have been lost.
    let witness = &seen.witness;
    let closing = witness
        .unclaimed()
        .or(witness.claimed_for(seen.next_epoch()))?;
    let lineage = &seen.store.lineage;
    let is_shortcut = lineage.is_provisional() && failpoints::is("any-history-claims");
    (lineage.continues(closing.index) || is_shortcut).then_some(closing.index)
}

/// Returns the epoch that head office has revealed. A provisional epoch already counts on others granting, so news of
/// them need not stop it.
fn news(seen: &Observation) -> Option<Action> {
    let epoch = Epoch::of(seen.witness.index);
    (epoch > seen.node.newest && !seen.node.lineage.is_provisional())
        .then_some(Action::Learn(epoch))
}

/// Whether this lane knows of more than the closing record at `index`, or of a later epoch than `epoch`.
fn is_overtaken(index: u64, epoch: Epoch, seen: &Observation) -> bool {
    seen.node.applied > index || seen.node.newest > epoch
}

/// Whether this lane may leave its vote at head office, once that has every entry.
pub(super) fn may_deposit(seen: &Observation) -> bool {
    let is_provisional = seen.is_provisional() && !failpoints::is("provisional-vote-deposited");
    has_witness(seen) && !is_provisional && !failpoints::is("vote-not-deposited")
}

pub(super) fn holds_idle_vote(seen: &Observation) -> bool {
    seen.store.is_at_rest && seen.can_lead_alone() && may_deposit(seen)
}
