//! Shuts a lane down. It gets its last entries committed and gives up its vote, so that the lanes that stay open are
//! a working store. The last lane leaves its vote at head office.

use std::time::Duration;

use super::custody::{has_witness, may_deposit, reclaim, report};
use super::{
    Action, Errand, Job, LONGEST_WAIT, Machine, Observation, Outcome, Peer, State, Witness,
};

/// How long a closing lane tries to give up its vote.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(8);
/// How long a closing lane waits for a quorum. This is longer than an election takes on a wired network.
const QUORUM_TIMEOUT: Duration = Duration::from_secs(1);
/// How long the only voter waits for an open lane to catch up and take over.
const SUCCESSOR_TIMEOUT: Duration = Duration::from_secs(5);
/// How long the last lane stays, so that lanes that close with it learn that they can stop.
const LINGER: Duration = Duration::from_millis(200);

/// What a closing lane is doing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Stage {
    /// It asks head office whether it may lead. `reclaimed` is the index with which it takes its vote back.
    Asking {
        reclaimed: Option<u64>,
    },
    /// It waits for its register.
    Finishing,
    /// It gives up its vote. The times are those before this attempt: in all, and as the only voter.
    Releasing {
        spent: Duration,
        alone: Duration,
    },
    /// It is the only voter, and stops committing.
    Freezing {
        spent: Duration,
    },
    Stopping(Exit),
    Uploading(Exit),
    Depositing,
}

/// How a lane has left the Raft group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Exit {
    /// The store continues without this lane.
    Released,
    /// This lane is the only voter, and no other lane is open.
    Last,
    /// The store could not commit, so this lane keeps its vote, if it has one.
    Unconfirmed,
}

impl Stage {
    pub(super) fn timeout(self) -> Duration {
        match self {
            Stage::Asking { .. } => Duration::from_secs(4),
            Stage::Finishing => Duration::from_secs(3),
            Stage::Releasing { spent, .. } => RELEASE_TIMEOUT.saturating_sub(spent),
            Stage::Freezing { spent } => RELEASE_TIMEOUT.saturating_sub(spent).max(QUORUM_TIMEOUT),
            Stage::Uploading(_) => Duration::from_secs(10),
            Stage::Stopping(_) | Stage::Depositing => LONGEST_WAIT,
        }
    }
}

impl Machine {
    pub(super) fn begin_closing(&mut self, seen: &Observation) -> Vec<Action> {
        if seen.has_left {
            return self.stop(Exit::Released);
        }

        // A vote that was left at End of day stays at head office, unless this lane can take it back now.
        let question = match seen.deposited {
            Some(deposited) if seen.node.is_frozen => {
                let (index, job) = reclaim(deposited, seen);
                Some((Some(index), job))
            }
            None if self.witness == Witness::Unasked && seen.has_started && has_witness(seen) => {
                Some((None, report(seen)))
            }
            _ => None,
        };

        match question {
            Some((reclaimed, job)) => self.run(State::Closing(Stage::Asking { reclaimed }), job),
            None => {
                if self.witness == Witness::Unasked {
                    self.witness = Witness::Asked;
                }
                self.run(State::Closing(Stage::Finishing), Job::Finish)
            }
        }
    }

    pub(super) fn continue_closing(
        &mut self,
        stage: Stage,
        outcome: Outcome,
        seen: &Observation,
    ) -> Vec<Action> {
        let is_done = outcome == Outcome::Done;
        let waited = self.timers.state;

        match stage {
            Stage::Asking { reclaimed } => {
                let errand = reclaimed.map_or(Errand::Report, Errand::Reclaim);
                let mut actions = self.hear_witness(errand, is_done, seen);
                actions.extend(self.run(State::Closing(Stage::Finishing), Job::Finish));
                actions
            }
            // Without a working disk or its vote, the lane cannot announce that it has closed.
            Stage::Finishing
                if !is_done
                    || !seen.has_started
                    || (seen.node.is_frozen && seen.deposited.is_some()) =>
            {
                self.stop(Exit::Unconfirmed)
            }
            Stage::Finishing => {
                let mut actions = Vec::from_iter(seen.node.is_frozen.then_some(Action::Thaw));
                actions.extend(self.release(Duration::ZERO, Duration::ZERO));
                actions
            }
            Stage::Releasing { .. } if is_done => self.stop(Exit::Released),
            Stage::Releasing { spent, alone } => {
                let alone = (outcome == Outcome::OnlyVoter).then_some(alone + waited);
                self.after_refused_release(spent + waited, alone, seen)
            }
            Stage::Freezing { .. } if is_done => self.stop(Exit::Last),
            Stage::Freezing { spent } if spent + waited < RELEASE_TIMEOUT => {
                self.release(spent + waited, Duration::ZERO)
            }
            Stage::Freezing { .. } => self.stop(Exit::Unconfirmed),
            Stage::Stopping(exit) if exit != Exit::Released && seen.has_head_office => {
                self.run(State::Closing(Stage::Uploading(exit)), Job::Upload)
            }
            Stage::Uploading(Exit::Last)
                if (is_done || failpoints::is("deposit-before-upload"))
                    && may_deposit(seen)
                    && seen.is_current() =>
            {
                let index = seen.node.applied;
                self.run(State::Closing(Stage::Depositing), Job::Deposit { index })
            }
            Stage::Stopping(_) | Stage::Uploading(_) | Stage::Depositing => {
                self.enter(State::Closed);
                Vec::new()
            }
        }
    }

    /// `alone` is how long this lane has been the only voter, if it is.
    fn after_refused_release(
        &mut self,
        spent: Duration,
        alone: Option<Duration>,
        seen: &Observation,
    ) -> Vec<Action> {
        let is_overdue = spent >= RELEASE_TIMEOUT;
        let is_cut_off = !seen.node.has_quorum && spent.min(self.timers.outage) >= QUORUM_TIMEOUT;
        if (is_overdue || is_cut_off) && !seen.can_lead_alone() {
            return self.stop(Exit::Unconfirmed);
        }

        let wait_for = |peer: &Peer| {
            if peer.has_closed {
                LINGER
            } else {
                SUCCESSOR_TIMEOUT
            }
        };
        let present = seen.peers.iter().filter(|peer| peer.is_present);
        let patience = present.map(wait_for).max().unwrap_or_default();

        // The closing record covers whatever is unfinished, so the only voter can always leave its vote.
        if is_overdue || alone.is_some_and(|alone| alone >= patience) {
            return self.run(State::Closing(Stage::Freezing { spent }), Job::Freeze);
        }
        self.release(spent, alone.unwrap_or_default())
    }

    fn release(&mut self, spent: Duration, alone: Duration) -> Vec<Action> {
        self.run(
            State::Closing(Stage::Releasing { spent, alone }),
            Job::Release,
        )
    }

    fn stop(&mut self, exit: Exit) -> Vec<Action> {
        self.run(State::Closing(Stage::Stopping(exit)), Job::Stop)
    }
}
