//! The state machine that decides what a lane does about the store's vote: when it opens, starts an epoch, leaves the
//! vote at head office, takes it from there, and closes.
//!
//! [`Machine::step`] is pure. It reads an [`Observation`] and returns [`Action`]s, and its only clock is the time
//! that has elapsed since the previous step. A lane runs it in one task, and the simulator runs the same function
//! against a model of Raft. `node/docs/concepts/protocol.md` has the diagram.
//!
//! Invariants:
//!
//! - At most one [`Job`] runs at a time. Every state that waits for one has a timeout.
//! - A lane does not lead while it may have left its vote at head office.
//! - An epoch is provisional unless its founder holds the vote, has claimed it, or acts for a manager.
//! - A lane that was cut off while the store was selling starts no epoch by itself, unless every lane is present or
//!   it meets lanes that already have.

mod closing;
mod custody;
mod founding;
mod observation;
mod status;

use std::time::Duration;

use ledger::{Epoch, Lineage};

pub use closing::{Exit, Stage};
pub use founding::Reason;
pub use observation::{Node, Observation, Outcome, Peer, Store};
pub use status::CustodyStatus;

/// How long proposals may go without a commit before the store counts as not working.
const STALL_TIMEOUT: Duration = Duration::from_secs(3);
/// How long they may do so before the lane proposes something itself. Their senders may have given up.
const PROBE_DELAY: Duration = Duration::from_secs(1);
/// How long a lane looks for absent peers before it acts without them. This allows for two refused dials.
const SEARCH_DELAY: Duration = Duration::from_secs(3);
/// The pause after an attempt to start an epoch or to move the vote.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// How long a closing lane waits for an epoch that it is starting.
const CLOSING_PATIENCE: Duration = Duration::from_secs(10);
/// The timeout for a job whose duration depends on the store's size or the line's speed. No timer counts further.
pub const LONGEST_WAIT: Duration = Duration::from_mins(10);

/// How a process found its lane.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Start {
    /// The lane stopped in the middle of the day.
    Restart,
    /// It was shut down, had closed its day, or has been idle for a night.
    Morning,
    /// It has been off for longer than a night, so other lanes may have sold without it.
    AfterAbsence,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum State {
    /// The process has not journaled its start.
    Starting,
    Working,
    /// The lane is part of a quorum, but its proposals are not committed.
    Stalled,
    /// The lane has no quorum, and may start a provisional epoch.
    Opening,
    /// The lane has no quorum, and needs another lane or a manager.
    CutOff,
    /// The day is over, and the lane has put its vote aside at the log index `index`.
    Resting {
        index: u64,
        is_confirmed: bool,
    },
    /// The lane has left the store, or doubts its identity.
    Left,
    /// The lane fetches its peers' last entries in order to start the epoch after `from`.
    Collecting {
        reason: Reason,
        from: Epoch,
    },
    /// The lane fetches the journals that the closing record at `index` names.
    Downloading {
        index: u64,
        epoch: Epoch,
    },
    /// The leader becomes the only voter, and stops committing.
    Freezing(Purpose),
    /// The lane asks head office for the vote that was left at `index`.
    Claiming {
        index: u64,
        epoch: Epoch,
        is_handover: bool,
    },
    /// The lane starts an epoch.
    Beginning {
        is_forced: bool,
    },
    /// The day is over, and the lane uploads the journals up to the log index `index`.
    Uploading {
        index: u64,
    },
    Closing(Stage),
    Closed,
}

/// What a leader does once it has stopped committing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Purpose {
    /// It takes its vote into an epoch that the lanes which opened without it can join.
    Reunion,
    /// It ends its provisional epoch by claiming the vote that was left at this index.
    Claim(u64),
    /// It leaves its vote at head office, which holds the journals up to this index.
    Deposit(u64),
}

/// Work that takes time. It ends with an [`Outcome`], and it is safe to abandon.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Job {
    /// See [`ledger::WitnessRequest::Report`]. It is done once head office has responded.
    Report {
        index: u64,
        voters: Vec<u32>,
    },
    /// See [`ledger::WitnessRequest::Claim`].
    Claim {
        index: u64,
        epoch: Epoch,
    },
    /// Promises not to lead, and then sends head office the closing record for the applied index `index`.
    Deposit {
        index: u64,
    },
    /// Uploads every entry that this lane has applied.
    Upload,
    /// Downloads the journals of the closing record in head office's last response, if this lane may claim it.
    Download,
    /// Downloads what can be had of every journal.
    Collect,
    /// See [`consensus::Consensus::freeze_as_only_voter`].
    Freeze,
    Begin {
        epoch: Epoch,
        cause: Cause,
    },
    /// Proposes a command that changes nothing.
    Probe,
    /// Waits for the register's last entry. It fails if the register cannot write one.
    Finish,
    /// Asks the leader to take this lane's vote away.
    Release,
    /// Stops the Raft node.
    Stop,
}

/// See [`ledger::EpochCause`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Cause {
    /// The closing record is in head office's last response.
    Handover,
    Opening(Lineage),
    Reunion,
    Manager,
}

/// What a lane must do after a step. It takes the next step right away, unless there was nothing to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Starts a job, and abandons the running one.
    Run(Job),
    /// Abandons the running job.
    Cancel,
    /// See [`consensus::Consensus::observe_epoch`].
    Learn(Epoch),
    /// Ends the promise not to lead, because head office has returned the vote.
    TakeVoteBack,
    Thaw,
    AllowElections,
    /// Tells the waiting manager whether an epoch was started.
    Answer(bool),
}

/// A job that runs without holding up the lane.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Errand {
    Report,
    /// The lane has reported this index in order to take its vote back.
    Reclaim(u64),
    Deposit,
    Probe,
}

/// The result of asking head office about the vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Witness {
    Unasked,
    /// It has no vote for this lane, cannot be reached, or does not exist.
    Asked,
    /// It holds a vote that this lane is about to claim.
    Offering,
    /// It has not returned the vote that this lane left there.
    Withholding,
}

/// What a lane knows about the days on which it was off.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Absence {
    /// There were none, or head office, a peer or a manager has accounted for them.
    Explained,
    Unexplained,
    /// Nobody has accounted for them, so the lane has started this provisional epoch.
    Capped(Epoch),
}

/// The time since various events. Each timer stops at [`LONGEST_WAIT`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Timers {
    process: Duration,
    state: Duration,
    /// Since the store last worked, or this lane started an epoch.
    outage: Duration,
    /// Since the lane last had a reason not to repair its Raft group.
    deadlock: Duration,
    /// Since the applied index changed.
    quiet: Duration,
    /// Since a request to head office ended.
    report: Duration,
    /// Since the last attempt ended.
    attempt: Duration,
}

/// One lane's part in passing on the store's vote.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Machine {
    state: State,
    errand: Option<Errand>,
    witness: Witness,
    absence: Absence,
    /// Whether the process has opened, and has not been part of a working store yet.
    is_morning: bool,
    /// Whether the lane may start a provisional epoch, so that its outage should end within seconds.
    is_expecting: bool,
    /// Whether its Raft log is an older copy. It then elects nobody until it has followed a leader.
    is_rolled_back: bool,
    /// The applied index and the newest epoch at the previous step.
    position: (u64, Epoch),
    timers: Timers,
}

impl State {
    /// Returns how long the state waits for its job, or `None` if it does not wait for one.
    fn timeout(self) -> Option<Duration> {
        match self {
            State::Starting
            | State::Working
            | State::Stalled
            | State::Opening
            | State::CutOff
            | State::Resting { .. }
            | State::Left
            | State::Closed => None,
            State::Collecting { reason, .. } => Some(reason.collect_timeout()),
            State::Freezing(_) | State::Uploading { .. } => Some(Duration::from_secs(10)),
            State::Downloading { .. } | State::Claiming { .. } | State::Beginning { .. } => {
                Some(LONGEST_WAIT)
            }
            State::Closing(stage) => Some(stage.timeout()),
        }
    }
}

impl Machine {
    pub fn new(start: Start) -> Machine {
        Machine {
            state: State::Starting,
            errand: None,
            witness: Witness::Unasked,
            absence: match start {
                Start::AfterAbsence => Absence::Unexplained,
                Start::Restart | Start::Morning => Absence::Explained,
            },
            is_morning: start >= Start::Morning,
            is_expecting: start >= Start::Morning,
            is_rolled_back: false,
            position: (0, Epoch::FIRST),
            timers: Timers {
                report: LONGEST_WAIT,
                attempt: LONGEST_WAIT,
                ..Timers::default()
            },
        }
    }

    pub fn state(&self) -> State {
        self.state
    }

    /// Takes one step. Call this when a job ends, when an input changes, and a few times per second.
    pub fn step(&mut self, seen: &Observation) -> Vec<Action> {
        self.observe(seen);

        let mut actions = Vec::new();
        if self.may_elect(seen) {
            actions.push(Action::AllowElections);
        }

        let mut outcome = seen.outcome;
        if outcome.is_none() && self.is_overdue(seen) {
            actions.push(Action::Cancel);
            outcome = Some(Outcome::Failed);
        }

        let is_done = outcome == Some(Outcome::Done);
        actions.extend(match (self.state, outcome) {
            (State::Closed, _) => Vec::new(),
            (state, _) if state.timeout().is_none() => self.decide(seen),
            (_, None) => Vec::new(),
            (State::Collecting { reason, from }, _) => self.after_collecting(reason, from, seen),
            (State::Downloading { index, epoch }, _) if is_done => {
                self.after_download(index, epoch, seen)
            }
            (State::Freezing(purpose), _) if is_done => self.after_freezing(purpose, seen),
            (
                State::Claiming {
                    index,
                    epoch,
                    is_handover,
                },
                _,
            ) if is_done => self.after_claim(index, epoch, is_handover, seen),
            (State::Beginning { is_forced }, _) => self.after_beginning(is_forced, is_done, seen),
            (State::Uploading { index }, _) => self.after_upload(index, is_done, seen),
            (State::Closing(stage), Some(outcome)) => self.continue_closing(stage, outcome, seen),
            (_, Some(_)) => self.pause(seen),
        });

        debug_assert!(
            self.errand.is_none() || self.state.timeout().is_none(),
            "only one job runs at a time"
        );
        actions
    }

    /// Advances the timers, and remembers what later observations may no longer show.
    fn observe(&mut self, seen: &Observation) {
        let (applied, newest) =
            std::mem::replace(&mut self.position, (seen.node.applied, seen.node.newest));
        if seen.deposited.is_none() && self.witness == Witness::Withholding {
            self.witness = Witness::Asked;
        }
        if seen.node.has_quorum && self.witness == Witness::Offering {
            self.witness = Witness::Asked;
        }
        self.is_rolled_back |= seen.is_log_rolled_back();
        self.review_absence(seen);

        let works = self.has_quorum(seen) && !is_stalled(seen);
        let is_deadlocked = newest == seen.node.newest && self.repair_delay(seen).is_some();
        let timers = &mut self.timers;
        for (timer, keeps_running) in [
            (&mut timers.process, seen.has_started),
            (&mut timers.state, true),
            (&mut timers.outage, seen.has_started && !works),
            (&mut timers.deadlock, is_deadlocked),
            (&mut timers.quiet, applied == seen.node.applied),
            (&mut timers.report, true),
            (&mut timers.attempt, true),
        ] {
            *timer = if keeps_running {
                LONGEST_WAIT.min(*timer + seen.elapsed)
            } else {
                Duration::ZERO
            };
        }
    }

    /// Whether a lane that started as the only voter may now elect itself. It first gives its peers the chance to
    /// refuse it, because a process that runs from a clone of the voter's disk could otherwise commit on its own.
    fn may_elect(&self, seen: &Observation) -> bool {
        let holds_vote = seen.deposited.is_none() || failpoints::is("vote-not-reclaimed");
        seen.node.defers_elections
            && !seen.has_left
            && (seen.is_accepted || self.timers.process >= SEARCH_DELAY)
            && self.witness != Witness::Unasked
            && holds_vote
            && (!self.is_rolled_back || seen.node.has_quorum)
    }

    fn is_overdue(&self, seen: &Observation) -> bool {
        let Some(timeout) = self.state.timeout() else {
            return false;
        };

        let limit = match self.state {
            // Its peers would take a lane that is still uploading for one that is cut off.
            State::Uploading { .. } if !custody::holds_idle_vote(seen) => Duration::ZERO,
            _ if !seen.is_closing => timeout,
            State::Closing(_) => timeout,
            State::Collecting { .. } | State::Downloading { .. } | State::Uploading { .. } => {
                Duration::ZERO
            }
            // A vote that has been claimed must not be lost.
            _ => CLOSING_PATIENCE,
        };
        self.timers.state >= limit
    }

    /// Chooses what to do next, in a state that waits for no job.
    fn decide(&mut self, seen: &Observation) -> Vec<Action> {
        if let Some(outcome) = seen.outcome
            && let Some(errand) = self.errand.take()
        {
            let actions = self.finish_errand(errand, outcome, seen);
            if !actions.is_empty() {
                return actions;
            }
        }

        let holds_vote = seen.deposited.is_none() || failpoints::is("deposited-vote-thaws");
        if seen.node.is_frozen && holds_vote && self.errand != Some(Errand::Deposit) {
            return vec![Action::Thaw];
        }
        if seen.is_closing {
            return self.begin_closing(seen);
        }

        self.settle(seen);
        if seen.is_manager_waiting {
            return self.hear_manager(seen);
        }
        if matches!(self.state, State::Starting | State::Left) || self.timers.attempt < RETRY_DELAY
        {
            return Vec::new();
        }

        if let Some(reason) = self.reason_for_epoch(seen) {
            return self.collect(reason, seen);
        }
        if self.may_rest(seen) {
            let index = seen.node.applied;
            return self.run(State::Uploading { index }, Job::Upload);
        }
        if let Some((errand, job)) = self.next_errand(seen) {
            self.errand = Some(errand);
            return vec![Action::Run(job)];
        }
        Vec::new()
    }

    /// Enters the state that the observation calls for, among those that wait for no job.
    fn settle(&mut self, seen: &Observation) {
        let state = if seen.has_left {
            State::Left
        } else if !seen.has_started {
            State::Starting
        } else if self.keeps_resting(seen) {
            self.state
        } else if self.has_quorum(seen) && is_stalled(seen) {
            State::Stalled
        } else if self.has_quorum(seen) {
            State::Working
        } else if self.may_open(seen) {
            State::Opening
        } else {
            State::CutOff
        };

        self.is_morning &= state != State::Working;
        self.is_expecting = match state {
            State::Starting | State::Stalled => self.is_expecting,
            State::Opening => self.has_right_to_open(seen),
            // A new epoch's state can arrive before its leader has a quorum, and the outage is still the opening's.
            State::CutOff => self.is_expecting && seen.can_take_part(),
            _ => false,
        };
        if state != self.state {
            self.enter(state);
        }
    }

    /// A frozen leader has a quorum, but only for as long as it can get its vote back.
    fn has_quorum(&self, seen: &Observation) -> bool {
        seen.node.has_quorum && !(seen.node.is_frozen && self.witness == Witness::Withholding)
    }

    fn enter(&mut self, state: State) {
        self.state = state;
        self.timers.state = Duration::ZERO;
    }

    /// Enters a state that waits for `job`.
    fn run(&mut self, state: State, job: Job) -> Vec<Action> {
        debug_assert!(state.timeout().is_some(), "{state:?} has no way out");
        self.enter(state);
        self.errand = None;
        vec![Action::Run(job)]
    }

    /// Ends an attempt, and pauses before the next one.
    fn pause(&mut self, seen: &Observation) -> Vec<Action> {
        self.timers.attempt = Duration::ZERO;
        self.settle(seen);
        Vec::new()
    }
}

fn is_stalled(seen: &Observation) -> bool {
    seen.unanswered_for >= STALL_TIMEOUT && !failpoints::is("stall-ignored")
}

#[cfg(test)]
mod tests {
    use wire::ClusterReport;

    use super::*;

    /// Returns a machine that works, and what it sees as the only voter of a store with a head office.
    fn only_voter() -> (Machine, Observation) {
        let seen = Observation {
            elapsed: Duration::from_secs(1),
            me: 1,
            has_started: true,
            has_head_office: true,
            node: Node {
                applied: 10,
                newest: Epoch::FIRST,
                voters: vec![1],
                is_leader: true,
                is_voter: true,
                is_only_voter: true,
                has_quorum: true,
                group_size: 2,
                ..Node::default()
            },
            store: Store {
                is_member: true,
                ..Store::default()
            },
            ..Observation::default()
        };

        let mut machine = Machine::new(Start::Morning);
        machine.step(&seen);
        assert_eq!(machine.state(), State::Working);
        (machine, seen)
    }

    /// Lets the lane hear of an epoch whose voter is off.
    fn end_epoch(seen: &mut Observation) {
        seen.node.newest = Epoch::FIRST.next(9);
        seen.node.has_quorum = false;
    }

    #[test]
    fn a_lane_stops_uploading_when_its_epoch_ends() {
        let (mut machine, mut seen) = only_voter();
        seen.store.is_day_over = true;
        seen.store.is_at_rest = true;
        machine.step(&seen);
        assert_eq!(machine.state(), State::Uploading { index: 10 });

        end_epoch(&mut seen);
        assert_eq!(machine.step(&seen), [Action::Cancel]);
        assert_eq!(machine.state(), State::Opening);
    }

    #[test]
    fn an_opening_lasts_until_the_store_works_or_patience_ends() {
        for is_leader_heard in [false, true] {
            let (mut machine, mut seen) = only_voter();
            seen.store.lineage = Lineage::default().forked_at(10);
            seen.node.is_only_voter = false;
            seen.unanswered_for = STALL_TIMEOUT;
            end_epoch(&mut seen);
            seen.elapsed = Duration::from_millis(2_500);
            machine.step(&seen);
            assert_eq!(machine.state(), State::Opening);

            seen.elapsed = Duration::from_millis(1);
            seen.node.has_quorum = is_leader_heard;
            machine.step(&seen);

            seen.node.applied = seen.node.newest.base();
            seen.node.has_quorum = false;
            machine.step(&seen);
            assert_eq!(machine.state(), State::CutOff);
            assert!(!machine.status(&seen).is_offline);

            seen.elapsed = founding::PATIENCE;
            machine.step(&seen);
            assert!(machine.status(&seen).is_offline);
        }
    }

    #[test]
    fn a_peer_that_has_yet_to_hear_of_an_epoch_does_not_hold_up_the_opening() {
        let (mut machine, mut seen) = only_voter();
        seen.store.is_day_over = true;
        end_epoch(&mut seen);

        let report = ClusterReport {
            epoch: Epoch::FIRST,
            voters: Some(vec![1]),
            ..ClusterReport::default()
        };
        seen.peers.push(Peer {
            number: 2,
            is_member: true,
            is_present: true,
            report: Some((10, report)),
            ..Peer::default()
        });

        seen.elapsed = Duration::from_millis(2_500);
        machine.step(&seen);
        assert!(!machine.status(&seen).is_offline);
    }
}
