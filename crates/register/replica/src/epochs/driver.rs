//! The task that runs the vote's state machine. It makes no decisions: see [`crate::vote`] for those.

use std::sync::Arc;
use std::time::Duration;

use consensus::VoteRelease;
use futures::FutureExt;
use futures::future::{BoxFuture, OptionFuture, try_join_all};
use ledger::{
    ClosingRecord, Epoch, EpochCause, Lineage, Proposal, Seq, StoreEnrollment, StoreView,
    WitnessRequest,
};
use providers::{PeerId, StreamClass, timeout};
use tokio::sync::{mpsc, oneshot, watch};
use wire::{LaneRequest, LaneResponse};

use crate::base::error::LaneError;
use crate::context::Core;
use crate::epochs::replay;
use crate::epochs::standing::{Standing, has_closed};
use crate::replication::backfill::fetch_journal;
use crate::replication::fork_rescue::has_foreign_entries;
use crate::replication::hq_sync::HqSync;
use crate::services::custody::VoteRequest;
use crate::services::host::JournalWriter;
use crate::vote::{Action, Cause, Job, Machine, Observation, Outcome, Start, State};

/// The time between steps while the store works, and while it does not.
const IDLE_INTERVAL: Duration = Duration::from_millis(500);
const BUSY_INTERVAL: Duration = Duration::from_millis(250);
const WITNESS_TIMEOUT: Duration = Duration::from_secs(3);
/// The slowest rate at which a closing record may travel: half of a 64 kbit/s line.
const BYTES_PER_MS_MIN: u64 = 4;
/// How often a lane with a quorum asks head office whether an absent lane has started a newer epoch.
/// It does not ask while the store is idle and its long poll shows that the witness has not changed.
const EPOCH_CHECK_INTERVAL: Duration = Duration::from_secs(10);
/// How long a closing lane waits for its register to finish.
const FINISH_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a lane may take to upload the rest of the journals.
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(8);
/// The timeout for a request to the leader.
const LEADER_TIMEOUT: Duration = Duration::from_secs(1);
/// The pause before a closing lane asks again to be released.
const RELEASE_PAUSE: Duration = Duration::from_millis(20);

/// The parts of the lane that the jobs use.
#[derive(Clone)]
pub struct Worker {
    pub core: Core,
    pub register: JournalWriter,
    /// Holds `None` until the store is enrolled.
    pub hq_sync: watch::Receiver<Option<HqSync>>,
}

/// What a report tells head office, and what its response depends on.
#[derive(Clone, PartialEq)]
struct Reported {
    group: (Epoch, Lineage, Vec<u32>, Option<StoreEnrollment>),
    /// The version of the witness's record according to the long poll, and the applied index.
    versions: Option<((u64, u64), u64)>,
}

struct Driver {
    worker: Worker,
    machine: Machine,
    standing: Standing,
    has_started: watch::Receiver<Option<ledger::Head>>,
    stepped_at: Duration,
    job: Option<BoxFuture<'static, Result<Outcome, LaneError>>>,
    /// The report that the running job sends, if it sends one.
    reporting: Option<Reported>,
    /// The last report that head office has answered, and when.
    reported: Option<(Reported, Duration)>,
    manager: Option<(String, oneshot::Sender<Result<bool, LaneError>>)>,
    diverged: Option<Epoch>,
    /// These are dropped once the lane has closed.
    closers: Vec<oneshot::Sender<()>>,
}

/// Runs until the lane has closed. `has_started` is set once this process has journaled its start.
pub async fn run(
    worker: Worker,
    start: Start,
    has_started: watch::Receiver<Option<ledger::Head>>,
    mut requests: mpsc::Receiver<VoteRequest>,
) {
    let core = worker.core.clone();
    let mut driver = Driver {
        worker,
        machine: Machine::new(start),
        standing: Standing::default(),
        has_started,
        stepped_at: core.clock.monotonic_time(),
        job: None,
        reporting: None,
        reported: None,
        manager: None,
        diverged: None,
        closers: Vec::new(),
    };
    let mut raft = core.consensus.watch_status();
    let mut is_wanted = core.consensus.watch_vote_wanted();
    let mut is_accepted = core.custody.is_accepted.subscribe();

    let mut outcome = None;
    loop {
        let had_quorum = driver.advance(outcome.take());
        let interval = match driver.machine.state() {
            State::Closed => return,
            State::Working | State::Resting { .. } => IDLE_INTERVAL,
            _ => BUSY_INTERVAL,
        };

        tokio::select! {
            biased;
            Some(result) = OptionFuture::from(driver.job.as_mut()) => outcome = Some(driver.finish(result)),
            Some(request) = requests.recv() => driver.accept(request),
            true = raft.wait_for(|raft| raft.has_quorum != had_quorum).map(|seen| seen.is_ok()) => {}
            Ok(()) = is_wanted.changed() => {}
            Ok(()) = is_accepted.changed() => {}
            () = providers::next_tick(core.clock.as_ref(), interval) => {}
        }
    }
}

impl Driver {
    /// Takes steps until there is nothing to do, and publishes the status. Returns whether the node had a quorum.
    fn advance(&mut self, mut outcome: Option<Outcome>) -> bool {
        loop {
            let seen = self.observe(outcome.take());
            let before = self.machine.state();
            let actions = self.machine.step(&seen);
            let state = self.machine.state();
            if std::mem::discriminant(&before) != std::mem::discriminant(&state) {
                tracing::debug!(lane = seen.me, ?state, "the vote's state has changed");
            }

            if actions.is_empty() && seen.outcome.is_none() {
                let status = self.machine.status(&seen);
                let published = &self.worker.core.custody.status;
                published.send_if_modified(|old| std::mem::replace(old, status) != *old);
                return seen.node.has_quorum;
            }
            for action in actions {
                self.perform(action, &seen);
            }
        }
    }

    fn observe(&mut self, outcome: Option<Outcome>) -> Observation {
        let core = &self.worker.core;
        // An unreadable state restarts the lane, and the steps until then work from the last one.
        if let Err(error) = self.standing.refresh(core) {
            tracing::debug!(%error, "failed to read the store's state");
        }
        core.record_newest_epoch();

        let now = core.clock.monotonic_time();
        let seen = self.standing.observe(core);
        Observation {
            elapsed: now.saturating_sub(std::mem::replace(&mut self.stepped_at, now)),
            outcome,
            has_started: self.has_started.borrow().is_some(),
            is_closing: !self.closers.is_empty(),
            is_manager_waiting: self.manager.is_some(),
            has_diverged: self.diverged == Some(seen.node.newest),
            is_report_due: self.is_report_due(&seen, now),
            ..seen
        }
    }

    fn report_of(&self, seen: &Observation) -> Reported {
        let hq = &self.worker.core.hq;
        let node = &seen.node;
        let news = hq.news();
        Reported {
            group: (
                Epoch::of(node.applied),
                node.lineage.clone(),
                node.voters.clone(),
                hq.enrollment(),
            ),
            versions: news.map(|news| (news.version(wire::HqTopic::Witness), node.applied)),
        }
    }

    fn is_report_due(&self, seen: &Observation, now: Duration) -> bool {
        let Some((last, at)) = &self.reported else {
            return true;
        };

        let current = self.report_of(seen);
        let misses_peer = seen
            .peers
            .iter()
            .any(|it| it.is_member && it.report.is_none());
        let may_have_news = current.versions.is_none() || current.versions != last.versions;
        current.group != last.group
            || (now >= *at + EPOCH_CHECK_INTERVAL && misses_peer && may_have_news)
    }

    fn accept(&mut self, request: VoteRequest) {
        match request {
            VoteRequest::Close(closed) => self.closers.push(closed),
            VoteRequest::Repair(epoch) => self.diverged = Some(epoch),
            // A second manager is told that there is nothing left to decide.
            VoteRequest::Continue(by, reply) => drop(self.manager.get_or_insert((by, reply))),
        }
    }

    fn finish(&mut self, result: Result<Outcome, LaneError>) -> Outcome {
        self.job = None;
        if let (Some(report), Ok(Outcome::Done)) = (self.reporting.take(), &result) {
            self.reported = Some((report, self.worker.core.clock.monotonic_time()));
        }

        result.unwrap_or_else(|error| {
            tracing::warn!(%error, state = ?self.machine.state(), "failed to pass on the store's vote");
            if self.machine.state() == (State::Beginning { is_forced: true }) {
                self.answer(Err(error));
            }
            Outcome::Failed
        })
    }

    fn answer(&mut self, answer: Result<bool, LaneError>) {
        if let Some((_, reply)) = self.manager.take() {
            // The manager may have stopped waiting.
            drop(reply.send(answer));
        }
    }

    fn perform(&mut self, action: Action, seen: &Observation) {
        let core = &self.worker.core;
        match action {
            Action::Run(job) => {
                self.reporting = matches!(job, Job::Report { .. }).then(|| self.report_of(seen));
                if matches!(job, Job::Begin { .. }) {
                    self.diverged = None;
                }

                let manager = self.manager.as_ref().map(|(by, _)| by.clone());
                self.job = Some(Box::pin(self.worker.clone().work(job, manager)));
            }
            Action::Cancel => self.job = None,
            Action::Learn(epoch) => core.consensus.observe_epoch(epoch),
            Action::TakeVoteBack => {
                if core.custody.promise(|promises| promises.deposited = None) {
                    tracing::info!("took the store's vote back");
                    core.consensus.thaw();
                }
            }
            Action::Thaw => core.consensus.thaw(),
            Action::AllowElections => core.consensus.enable_elections(),
            Action::Answer(is_begun) => self.answer(Ok(is_begun)),
        }
    }
}

impl Worker {
    async fn work(self, job: Job, manager: Option<String>) -> Result<Outcome, LaneError> {
        let core = &self.core;
        let is_done = match job {
            Job::Report { index, voters } => {
                self.ask_witness(WitnessRequest::Report { index, voters }, 0)
                    .await
            }
            Job::Claim { index, epoch } => {
                let bytes = self
                    .offered_record()
                    .map_or(0, |closing| closing.order_bytes);
                self.ask_witness(WitnessRequest::Claim { index, epoch }, bytes)
                    .await
            }
            Job::Deposit { index } => self.deposit(index).await?,
            Job::Upload => {
                let hq_sync = self.hq_sync.borrow().clone();
                match hq_sync {
                    Some(hq_sync) => hq_sync.flush(UPLOAD_TIMEOUT).await,
                    None => false,
                }
            }
            Job::Download => self.download().await?,
            Job::Collect => {
                let lanes = core.known_lanes()?;
                try_join_all(
                    lanes
                        .iter()
                        .map(|it| fetch_journal(core, it.lane, Seq::MAX)),
                )
                .await?;
                true
            }
            Job::Freeze => core.consensus.freeze_as_only_voter().await,
            Job::Begin { epoch, cause } => match self.epoch_cause(cause, manager)? {
                Some(cause) => replay::begin_epoch(core, epoch, cause)
                    .await
                    .map(|()| true)?,
                None => false,
            },
            Job::Probe => {
                let nothing = Proposal::Ingest {
                    entries: Vec::new(),
                };
                core.proposer
                    .propose(&nothing, LEADER_TIMEOUT)
                    .await
                    .is_ok()
            }
            Job::Finish => {
                timeout(
                    core.clock.as_ref(),
                    FINISH_TIMEOUT,
                    self.register.finished(),
                )
                .await;
                core.flush_signal.flush(core.own_head().next_seq - 1);
                !self.register.is_stopped()
            }
            Job::Release => return Ok(self.release().await),
            Job::Stop => {
                core.consensus.shutdown().await;
                if !core.has_fault() {
                    core.address_book.save();
                }
                true
            }
        };
        Ok(if is_done {
            Outcome::Done
        } else {
            Outcome::Failed
        })
    }

    /// Returns the closing record in head office's last response.
    fn offered_record(&self) -> Option<ClosingRecord> {
        self.core.custody.witness.lock().closing.clone()
    }

    /// Exchanges about `bytes` with the witness. Returns whether it responded.
    async fn ask_witness(&self, request: WitnessRequest, bytes: u64) -> bool {
        let core = &self.core;
        // The vote must be left at the address from which this lane will take it back after a restart.
        let Some(target) = core.refresh_head_office() else {
            return false;
        };

        let response = target.link.witness(core.identity.store, request);
        let limit = WITNESS_TIMEOUT + Duration::from_millis(bytes / BYTES_PER_MS_MIN);
        let Some(Ok(record)) = timeout(core.clock.as_ref(), limit, response).await else {
            return false;
        };
        *core.custody.witness.lock() = Arc::new(record);
        true
    }

    async fn deposit(&self, index: u64) -> Result<bool, LaneError> {
        let core = &self.core;
        let read =
            |index, tables: &dyn ledger::Tables| StoreView::new(tables).closing_record(index);
        let record = core.state.read_with_index(read)??;
        if record.index != index
            || !core
                .custody
                .promise(|promises| promises.deposited = Some(index))
        {
            return Ok(false);
        }

        let bytes = record.order_bytes;
        let voter = core.identity.number;
        let is_answered = self
            .ask_witness(WitnessRequest::Deposit { record, voter }, bytes)
            .await;
        if !is_answered {
            tracing::debug!("head office has not confirmed that it has the vote");
        } else if core.custody.witness.lock().closing.is_some() {
            tracing::info!("left the store's vote at head office: any register can open next");
        }
        Ok(is_answered)
    }

    async fn download(&self) -> Result<bool, LaneError> {
        let core = &self.core;
        let me = core.identity.lane;
        let Some(closing) = self.offered_record() else {
            return Ok(false);
        };

        let own_head = closing.heads.get(&me).copied().unwrap_or_default();
        let is_eligible = closing.members.contains(&me)
            && core.lanes()?.iter().any(|lane| lane.lane == me)
            && !has_foreign_entries(&core.journal, me, own_head)?;
        Ok(is_eligible && replay::fetch_closing_journals(core, &closing).await?)
    }

    fn epoch_cause(
        &self,
        cause: Cause,
        manager: Option<String>,
    ) -> Result<Option<EpochCause>, LaneError> {
        let founder = self.core.identity.lane;
        Ok(match cause {
            Cause::Handover => self.offered_record().map(EpochCause::Handover),
            Cause::Opening(lineage) => Some(EpochCause::Opening { founder, lineage }),
            Cause::Reunion => Some(EpochCause::Reunion),
            // Every other lane counts as missing until it has joined the epoch, because any of them may get the old
            // vote before it hears of the new epoch.
            Cause::Manager => {
                let mut others = self.core.known_lanes()?;
                others.retain(|lane| lane.is_member() && lane.lane != founder);
                let missing = others.iter().map(|lane| lane.lane).collect();
                manager.map(|by| EpochCause::Manager { by, missing })
            }
        })
    }

    /// Asks the leader to take this lane's vote, once the store has applied its whole journal.
    async fn release(&self) -> Outcome {
        let core = &self.core;
        let raft = core.raft_status();
        // Without the lanes, the release stays pending until the next attempt reads them.
        let lanes = core.publish_closed_lanes().unwrap_or_default();
        let is_applied = lanes
            .iter()
            .any(|lane| lane.lane == core.identity.lane && has_closed(core, lane));

        let release = match &raft.leader {
            _ if !is_applied => VoteRelease::Pending,
            _ if raft.is_leader => core.consensus.release_vote(raft.me).await,
            Some(leader) => {
                let leader = PeerId(leader.peer.clone());
                let request = LaneRequest::ReleaseVote;
                let response =
                    core.router
                        .call(&leader, StreamClass::Replication, request, LEADER_TIMEOUT);
                match response.await {
                    Ok(LaneResponse::Agreed(true)) => VoteRelease::Released,
                    _ => VoteRelease::Pending,
                }
            }
            None => VoteRelease::Pending,
        };

        let outcome = match release {
            VoteRelease::Released => return Outcome::Done,
            VoteRelease::OnlyVoter => Outcome::OnlyVoter,
            VoteRelease::Pending => Outcome::Failed,
        };
        core.clock.sleep(RELEASE_PAUSE).await;
        outcome
    }
}

impl Core {
    /// Remembers the newest epoch across restarts. A vote from an earlier epoch is worthless.
    pub(crate) fn record_newest_epoch(&self) {
        let newest = self.consensus.newest_epoch();
        let is_new = newest > self.custody.promises().newest;
        let is_recorded = self.custody.promise(|promises| {
            promises.learn(newest);
            promises.lineage = self.consensus.lineage();
        });

        if is_new && is_recorded {
            tracing::info!("the store is now in epoch {newest}");
        }
    }
}
