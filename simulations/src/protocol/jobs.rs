//! Carries out the state machine's jobs in the model, and plays head office.

use std::time::Duration;

use ledger::{ClosingRecord, Epoch, Lineage, WitnessRecord, WitnessRequest};
use replica::vote::{Cause, Job, Outcome};

use super::world::{Books, Lanes, Log, World, each, has, numbers};

/// What happens to a job's request to head office. Other jobs ignore it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delivery {
    Answered,
    /// The request is lost.
    Lost,
    /// The request times out, and may still arrive at any time.
    Late,
}

/// A closing record, and the state that it describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Closing {
    index: u64,
    books: Books,
}

/// The fields of a [`WitnessRecord`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Witness {
    pub index: u64,
    voters: Lanes,
    closing: Option<Closing>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Request {
    Report(u64, Lanes),
    Deposit(Closing, u32),
    Claim(u64, Epoch),
}

fn lanes_of(numbers: &[u32]) -> Lanes {
    numbers
        .iter()
        .fold(0, |set, number| set | 1 << (number - 1))
}

fn closing_record(closing: Closing) -> ClosingRecord {
    ClosingRecord {
        index: closing.index,
        ..ClosingRecord::default()
    }
}

impl Witness {
    pub fn record(&self) -> WitnessRecord {
        WitnessRecord {
            index: self.index,
            voters: numbers(self.voters),
            closing: self.closing.map(closing_record),
        }
    }

    fn apply(&mut self, request: Request) {
        let mut record = self.record();
        record.apply(match request {
            Request::Report(index, voters) => WitnessRequest::Report {
                index,
                voters: numbers(voters),
            },
            Request::Deposit(closing, voter) => WitnessRequest::Deposit {
                record: closing_record(closing),
                voter,
            },
            Request::Claim(index, epoch) => WitnessRequest::Claim { index, epoch },
        });

        let closing = match request {
            Request::Deposit(closing, _) if closing.index == record.index => Some(closing),
            _ => self.closing,
        };
        *self = Witness {
            index: record.index,
            voters: lanes_of(&record.voters),
            closing: record.closing.and(closing),
        };
    }
}

impl World {
    pub fn late_request_count(&self) -> usize {
        self.late.len()
    }

    pub(super) fn late_deposit_count(&self) -> usize {
        let is_deposit = |request: &&Request| matches!(request, Request::Deposit(..));
        self.late.iter().filter(is_deposit).count()
    }

    pub fn deliver_late_request(&mut self, position: usize) {
        let request = self.late.remove(position);
        self.witness.apply(request);
    }

    /// Returns what a lane's job asks head office.
    fn request(&self, at: usize, job: &Job) -> Option<Request> {
        let lane = &self.lanes[at];
        match *job {
            _ if !self.has_head_office => None,
            Job::Report { index, ref voters } => Some(Request::Report(index, lanes_of(voters))),
            Job::Claim { index, epoch } => Some(Request::Claim(index, epoch)),
            Job::Deposit { index } if lane.promises.deposited == Some(index) => {
                let books = lane.log.books;
                Some(Request::Deposit(Closing { index, books }, at as u32 + 1))
            }
            _ => None,
        }
    }

    fn delay(&mut self, request: Request) {
        // The witness's index never decreases, so such a report could never have an effect.
        let is_void = matches!(request, Request::Report(index, _) if index <= self.witness.index);
        if !is_void && !self.late.contains(&request) {
            self.late.push(request);
        }
    }

    pub(super) fn start_job(&mut self, at: usize, job: Job) {
        let lane = &mut self.lanes[at];
        match job {
            Job::Deposit { index } if index == lane.log.index && !lane.is_disk_full => {
                lane.promises.deposited = Some(index);
            }
            Job::Report { index, .. } => {
                let is_provisional = lane.log.absent != 0;
                self.require(
                    index == 0 || !is_provisional,
                    "head office hears of a provisional epoch",
                );
            }
            _ => {}
        }
        self.process(at).job = Some(job);
    }

    pub(super) fn abandon_job(&mut self, at: usize) {
        let job = self.lanes[at].process.as_mut().and_then(|it| it.job.take());
        if let Some(request) = job.and_then(|job| self.request(at, &job)) {
            self.delay(request);
        }
    }

    /// Ends a lane's job, and takes the steps that follow. `elapsed` has passed since the lane's last step.
    pub fn finish_job(&mut self, at: usize, delivery: Delivery, elapsed: Duration) {
        let outcome = self
            .process(at)
            .job
            .take()
            .map(|job| self.work(at, &job, delivery));
        self.advance(at, elapsed, outcome);
    }

    fn work(&mut self, at: usize, job: &Job, delivery: Delivery) -> Outcome {
        let has_line = self.has_head_office && delivery == Delivery::Answered;
        let can_write = !self.lanes[at].is_disk_full;

        let is_done = match job {
            Job::Report { .. } | Job::Claim { .. } | Job::Deposit { .. } => {
                self.ask(at, job, delivery)
            }
            Job::Upload => {
                let lane = &self.lanes[at];
                self.uploaded |= if has_line { lane.journals } else { 0 };
                has_line
            }
            Job::Download => {
                let closing = self.process(at).witness.closing;
                let lane = &mut self.lanes[at];
                lane.journals |= if has_line && can_write {
                    self.uploaded
                } else {
                    0
                };
                closing.is_some_and(|it| it.books.spent & !lane.journals == 0)
            }
            Job::Collect => {
                let held =
                    each(self.reachable(at)).fold(0, |all, it| all | self.lanes[it].journals);
                self.lanes[at].journals |= if can_write { held } else { 0 };
                true
            }
            Job::Freeze => self.freeze(at),
            Job::Begin { epoch, cause } => can_write && self.begin(at, *epoch, cause),
            Job::Probe => self.process(at).unanswered_for.is_none(),
            Job::Finish => can_write,
            Job::Release => return self.release(at),
            Job::Stop => {
                self.process(at).is_stopped = true;
                self.process(at).is_leader = false;
                true
            }
        };
        if is_done {
            Outcome::Done
        } else {
            Outcome::Failed
        }
    }

    fn ask(&mut self, at: usize, job: &Job, delivery: Delivery) -> bool {
        let Some(request) = self.request(at, job) else {
            return false;
        };

        match delivery {
            Delivery::Lost => {}
            Delivery::Late => self.delay(request),
            Delivery::Answered => {
                self.witness.apply(request);
                self.process(at).witness = self.witness;
                if matches!(request, Request::Report(..)) {
                    self.process(at).reported = Some(self.group(at));
                }
            }
        }
        delivery == Delivery::Answered
    }

    fn freeze(&mut self, at: usize) -> bool {
        let [old, new] = self.lanes[at].log.voters;
        let is_frozen = self.process(at).is_frozen;
        let leads = is_frozen || self.committing_leader(at) == Some(at);
        if !leads || old != new || !has(old, at) {
            return false;
        }

        if old != 1 << at {
            self.commit(at, |log| log.voters = [1 << at; 2]);
        }
        self.process(at).is_frozen = true;
        self.process(at).is_vote_wanted = false;
        true
    }

    fn begin(&mut self, at: usize, epoch: Epoch, cause: &Cause) -> bool {
        if self.process(at).newest > epoch {
            return false;
        }

        let others = self.all() & !(1 << at);
        let closing = self.process(at).witness.closing;
        let mut log = Log {
            index: epoch.base() + 1,
            voters: [1 << at; 2],
            lineage: Lineage::default(),
            absent: 0,
            needs_second_round: false,
            is_replaying: true,
            ..self.lanes[at].log.clone()
        };

        match cause {
            // What was spent comes from the journals, and everything else from the closing record.
            Cause::Handover => {
                let books = closing.map_or(log.books, |closing| closing.books);
                log.books = Books {
                    spent: log.books.spent,
                    held: books.held & !books.spent,
                    ..books
                };
            }
            Cause::Opening(lineage) if others != 0 => {
                log.lineage.clone_from(lineage);
                log.absent = others;
                log.needs_second_round = self.has_head_office;
            }
            Cause::Opening(_) | Cause::Reunion => {}
            Cause::Manager => log.books.missing |= others,
        }

        let process = self.process(at);
        process.learn(epoch, &log.lineage);
        process.may_elect = true;
        process.is_leader = false;
        self.lanes[at].log = log;
        true
    }

    fn release(&mut self, at: usize) -> Outcome {
        let Some(leader) = self.leader_of(at) else {
            return Outcome::Failed;
        };

        let log = &self.lanes[leader].log;
        let [old, new] = log.voters;
        if !has(log.closed, at) || old != new {
            Outcome::Failed
        } else if old == 1 << at {
            Outcome::OnlyVoter
        } else if has(old, at) || leader == at {
            Outcome::Failed
        } else {
            Outcome::Done
        }
    }
}
