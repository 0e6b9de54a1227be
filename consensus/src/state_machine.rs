//! openraft's state machine. A worker owns the state and passes committed entries to the applier, one batch
//! per transaction.
//!
//! Invariant: the rows that an entry writes are committed in the same transaction as the last applied log id
//! and the membership. Responses are sent only after that transaction commits.
//!
//! Most transactions are not synced, because the log can repeat them. Those that create the store or change its
//! members are, so that a node that loses its log still has a state from which to start an epoch.

use std::borrow::Cow;
use std::io;

use futures::{Stream, StreamExt};
use itertools::Itertools;
use ledger::{Epoch, TableError, Tables};
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::{EntryPayload, OptionalSend};
use providers::SharedDisk;
use storage::{
    SnapshotFile, Snapshots, StateDb, StateTransaction, StateWriter, StorageError, WriteRetry,
};
use tokio::sync::{mpsc, oneshot, watch};

use crate::codec::encode;
use crate::snapshots::{
    APPLIED_KEY, EPOCH_PROPOSAL_KEY, MEMBERSHIP_KEY, SnapshotActor, read_position,
    to_openraft_snapshot,
};
use crate::types::{
    ApplyResult, LogEntry, LogId, RaftSnapshot, SnapshotMeta, StoredMembership, Types,
};

/// The maximum number of entries applied in one transaction.
const BATCH_ENTRIES_MAX: usize = 512;
/// The capacity of the worker's queue, in batches. openraft waits when it is full.
const QUEUE_MAX: usize = 4;

/// Applies committed proposals to the store's state.
pub trait Applier: Send + 'static {
    /// Applies the proposal at `index` and returns the response for its proposer. This must be deterministic:
    /// the same proposals in the same order must produce the same state and responses on every lane. An error
    /// means that the tables could not be read or written, and stops consensus on this lane.
    fn apply(
        &mut self,
        tables: &mut dyn Tables,
        index: u64,
        payload: &[u8],
    ) -> Result<Vec<u8>, TableError>;
}

type Reply<T> = oneshot::Sender<io::Result<T>>;

enum Job {
    State(Reply<(Option<LogId>, StoredMembership)>),
    Apply(Vec<EntryResponder<Types>>, Reply<()>),
    Install(SnapshotFile, Reply<()>),
}

/// The handle that openraft calls. It forwards work to the worker.
pub struct StateMachine {
    jobs: mpsc::Sender<Job>,
    pub snapshot_actor: SnapshotActor,
}

impl StateMachine {
    pub fn start(
        disk: &SharedDisk,
        StateDb { writer, reader }: StateDb,
        applier: Box<dyn Applier>,
        snapshots: Snapshots,
        free_space: WriteRetry,
    ) -> Result<(StateMachine, watch::Receiver<u64>), StorageError> {
        let snapshot_actor =
            SnapshotActor::start(disk, snapshots.clone(), reader, free_space.clone());

        let (jobs, mut queue) = mpsc::channel(QUEUE_MAX);
        let (applied, applied_seen) = watch::channel(writer.applied_index()?);
        let mut worker = Worker {
            writer,
            applier,
            snapshots,
            applied,
            free_space,
            has_synced_proposal: false,
        };

        disk.spawn_worker(
            "apply",
            Box::pin(async move {
                while let Some(job) = queue.recv().await {
                    worker.run(job).await;
                }
            }),
        );

        Ok((
            StateMachine {
                jobs,
                snapshot_actor,
            },
            applied_seen,
        ))
    }

    async fn request<T>(&self, job: impl FnOnce(Reply<T>) -> Job) -> io::Result<T> {
        let closed = || io::Error::other("the state is closed");
        let (reply, answer) = oneshot::channel();
        self.jobs.send(job(reply)).await.map_err(|_| closed())?;
        answer.await.map_err(|_| closed())?
    }
}

/// The sole writer of the state.
struct Worker {
    writer: StateWriter,
    applier: Box<dyn Applier>,
    snapshots: Snapshots,
    applied: watch::Sender<u64>,
    free_space: WriteRetry,
    /// Whether this process has durably applied a proposal. Its first one may be the store's creation.
    has_synced_proposal: bool,
}

#[derive(Debug, thiserror::Error)]
enum ApplyError {
    #[error(transparent)]
    Storage(#[from] StorageError),
    #[error(transparent)]
    Table(#[from] TableError),
}

impl Worker {
    async fn run(&mut self, job: Job) {
        // The caller is openraft. If it has stopped, the reply is no longer needed.
        match job {
            Job::State(reply) => drop(reply.send(self.state())),
            Job::Apply(batch, reply) => drop(reply.send(self.apply(batch).await)),
            Job::Install(file, reply) => drop(reply.send(self.install(&file).await)),
        }
    }

    fn state(&self) -> io::Result<(Option<LogId>, StoredMembership)> {
        read_position(|name| self.writer.read_private(name))
    }

    async fn apply(&mut self, batch: Vec<EntryResponder<Types>>) -> io::Result<()> {
        debug_assert!(batch.len() <= BATCH_ENTRIES_MAX, "a transaction is bounded");

        let answers = loop {
            match self.apply_and_sync(&batch) {
                Err(ApplyError::Storage(error)) if self.free_space.wait_to_retry(&error).await => {}
                applied => break applied.map_err(io::Error::other)?,
            }
        };
        debug_assert_eq!(
            answers.len(),
            batch.len(),
            "every entry has exactly one response"
        );

        let last = batch.last().map(|(entry, _)| entry.log_id.index());
        for ((_, responder), answer) in batch.into_iter().zip(answers) {
            if let Some(responder) = responder {
                responder.send(answer);
            }
        }

        if let Some(last) = last {
            self.applied.send_replace(last);
        }
        Ok(())
    }

    /// Applies a batch, durably if it may create the store or change its members.
    fn apply_and_sync(
        &mut self,
        batch: &[EntryResponder<Types>],
    ) -> Result<Vec<ApplyResult>, ApplyError> {
        let payloads = || batch.iter().map(|(entry, _)| &entry.payload);
        let is_first =
            !self.has_synced_proposal && payloads().any(|it| matches!(it, EntryPayload::Normal(_)));
        if !is_first && !payloads().any(|it| matches!(it, EntryPayload::Membership(_))) {
            return self.apply_all(batch);
        }

        self.writer.set_sync_on_commit(true)?;
        let answers = self.apply_all(batch);
        self.has_synced_proposal |= is_first && answers.is_ok();

        // Returning this error could make the caller apply the batch twice.
        if let Err(error) = self.writer.set_sync_on_commit(false) {
            tracing::warn!(%error, "failed to stop syncing every commit of the state");
        }
        answers
    }

    /// Applies a batch atomically in one transaction.
    fn apply_all(
        &mut self,
        batch: &[EntryResponder<Types>],
    ) -> Result<Vec<ApplyResult>, ApplyError> {
        let applier = &mut self.applier;
        let starts_epoch = |index: &u64| *index == Epoch::of(*index).base() + 1;
        let first = batch.first().map(|(entry, _)| entry.log_id.index());
        let opening = match first.filter(starts_epoch) {
            Some(index) => (self.writer.read_private(EPOCH_PROPOSAL_KEY)?).map(|it| (index, it)),
            None => None,
        };

        self.writer.transaction(|state| {
            if let Some((index, proposal)) = &opening {
                applier.apply(state, *index, proposal)?;
                state.set_private(EPOCH_PROPOSAL_KEY, &[])?;
            }

            let answers: Vec<_> = batch
                .iter()
                .map(|(entry, _)| apply(state, applier.as_mut(), entry))
                .try_collect()?;

            if let Some((last, _)) = batch.last()
                && !failpoints::is("applied-index-not-persisted")
            {
                state.set_private(APPLIED_KEY, &encode(&last.log_id))?;
                state.set_applied_index(last.log_id.index())?;
            }
            Ok(answers)
        })
    }

    async fn install(&mut self, file: &SnapshotFile) -> io::Result<()> {
        loop {
            // Make the snapshot current before replacing the state. If the lane crashes between the two
            // steps, the next start installs the snapshot again.
            let adopted = self.snapshots.adopt(file);
            match adopted.and_then(|()| self.writer.replace_with(file)) {
                Err(error) if self.free_space.wait_to_retry(&error).await => {}
                installed => break installed.map_err(io::Error::other)?,
            }
        }
        self.applied.send_replace(file.seal().applied_index);
        Ok(())
    }
}

fn apply(
    state: &mut StateTransaction<'_>,
    applier: &mut dyn Applier,
    entry: &LogEntry,
) -> Result<ApplyResult, ApplyError> {
    let answer = match &entry.payload {
        EntryPayload::Blank => Vec::new(),
        EntryPayload::Normal(_) if failpoints::every(40, "apply-skips-an-entry") => Vec::new(),
        EntryPayload::Normal(block) => {
            // The applier refuses an empty payload like any other that it cannot decode, and does so on every lane.
            let payload = wire::unpack_block(&block.0).unwrap_or_else(|error| {
                tracing::error!(%error, index = entry.log_id.index(), "a log entry is malformed");
                Cow::Borrowed(&[])
            });
            applier.apply(state, entry.log_id.index(), &payload)?
        }
        EntryPayload::Membership(membership) => {
            let stored = StoredMembership::new(Some(entry.log_id), membership.clone());
            state.set_private(MEMBERSHIP_KEY, &encode(&stored))?;
            Vec::new()
        }
    };
    Ok(answer)
}

impl RaftStateMachine<Types> for StateMachine {
    type SnapshotData = SnapshotFile;
    type SnapshotBuilder = SnapshotActor;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        self.request(Job::State).await
    }

    async fn apply<Strm>(&mut self, entries: Strm) -> io::Result<()>
    where
        Strm: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + OptionalSend,
    {
        let mut batches = entries.ready_chunks(BATCH_ENTRIES_MAX);
        while let Some(batch) = batches.next().await {
            let batch = batch.into_iter().try_collect()?;
            self.request(|reply| Job::Apply(batch, reply)).await?;
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotActor {
        self.snapshot_actor.clone()
    }

    async fn install_snapshot(
        &mut self,
        _meta: &SnapshotMeta,
        snapshot: SnapshotFile,
    ) -> io::Result<()> {
        self.request(|reply| Job::Install(snapshot, reply)).await
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<RaftSnapshot>> {
        self.snapshot_actor
            .snapshots
            .current()
            .map(to_openraft_snapshot)
            .transpose()
    }
}
