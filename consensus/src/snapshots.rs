//! Builds, sends and receives snapshots on a dedicated worker, so that applying entries is never blocked.
//!
//! A transfer consists of a seal, which describes the complete snapshot, and the chunks that the receiver
//! requests. It requests only the rows that its state lacks, and an interrupted transfer resumes where it stopped.

use std::io;

use openraft::storage::{RaftSnapshotBuilder, Snapshot};
use providers::SharedDisk;
use storage::{
    ChunkRequest, IncomingSnapshot, SnapshotFile, SnapshotSeal, Snapshots, StateReader,
    StorageError, WriteRetry,
};
use tokio::sync::{mpsc, oneshot};

use crate::codec::{decode, encode};
use crate::types::{LogId, RaftSnapshot, SnapshotMeta, StoredMembership, Types};

/// The capacity of the worker's queue. Callers wait when it is full.
const QUEUE_MAX: usize = 64;

/// The keys for openraft's metadata in the state database: the last applied log id and the membership.
pub const APPLIED_KEY: &str = "applied";
pub const MEMBERSHIP_KEY: &str = "membership";
/// The key for the proposal that begins an epoch. It is part of the epoch's first snapshot, and is applied
/// together with the first leader's first entry. The value is empty afterward.
pub const EPOCH_PROPOSAL_KEY: &str = "epoch-proposal";

/// The chunk that the receiver needs next, or `None` if it has the whole snapshot.
pub type TransferProgress = Option<ChunkRequest>;

type Job = Box<dyn FnOnce(&mut Worker) + Send>;

/// A handle to the worker; clones share it.
#[derive(Clone)]
pub struct SnapshotActor {
    jobs: mpsc::Sender<Job>,
    pub snapshots: Snapshots,
    free_space: WriteRetry,
}

impl SnapshotActor {
    pub fn start(
        disk: &SharedDisk,
        snapshots: Snapshots,
        state: StateReader,
        free_space: WriteRetry,
    ) -> SnapshotActor {
        let (jobs, mut queue) = mpsc::channel::<Job>(QUEUE_MAX);
        let mut worker = Worker {
            snapshots: snapshots.clone(),
            state,
            receiving: None,
        };

        disk.spawn_worker(
            "snapshots",
            Box::pin(async move {
                while let Some(job) = queue.recv().await {
                    job(&mut worker);
                }
            }),
        );

        SnapshotActor {
            jobs,
            snapshots,
            free_space,
        }
    }

    /// Builds the first snapshot of an epoch from the current state.
    pub async fn build_epoch(
        &self,
        id: LogId,
        membership: &StoredMembership,
        proposal: Vec<u8>,
    ) -> Result<SnapshotFile, StorageError> {
        let values = [
            (APPLIED_KEY, encode(&id)),
            (MEMBERSHIP_KEY, encode(membership)),
            (EPOCH_PROPOSAL_KEY, proposal),
        ];
        self.request(move |worker| {
            worker
                .snapshots
                .build_relabeled(&worker.state, id.index(), &values)
        })
        .await
    }

    /// Runs `work` on the worker.
    pub async fn request<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Worker) -> Result<T, StorageError> + Send + 'static,
    ) -> Result<T, StorageError> {
        let closed = || StorageError::Closed {
            file: "the snapshots".to_owned(),
        };
        let (reply, answer) = oneshot::channel();
        // The caller may be gone. The worker keeps its progress in case the request is repeated.
        let job: Job = Box::new(move |worker: &mut Worker| drop(reply.send(work(worker))));
        self.jobs.send(job).await.map_err(|_| closed())?;
        answer.await.map_err(|_| closed())?
    }
}

pub struct Worker {
    snapshots: Snapshots,
    state: StateReader,
    receiving: Option<IncomingSnapshot>,
}

impl Worker {
    /// Reads a chunk for a receiver. A damaged snapshot is replaced, so that the next transfer can succeed.
    pub fn read_chunk(
        &self,
        file: &SnapshotFile,
        request: &ChunkRequest,
    ) -> Result<Vec<u8>, StorageError> {
        let chunk = file.read_chunk(request);
        if chunk.is_err() {
            self.snapshots.replace_if_damaged(&self.state)?;
        }
        chunk
    }

    /// Starts or resumes receiving the snapshot that `seal` describes.
    pub fn begin(&mut self, seal: SnapshotSeal) -> Result<TransferProgress, StorageError> {
        let current = self.snapshots.current();
        if current.is_some_and(|current| current.seal() == seal) {
            return Ok(None);
        }

        if self.receiving.as_ref().map(IncomingSnapshot::seal) != Some(seal) {
            // Drop the abandoned transfer first, so that the new transfer can reuse its snapshot file.
            self.receiving = None;
            self.receiving = Some(self.snapshots.start_receiving(seal)?);
        }
        Ok(self
            .receiving
            .as_ref()
            .and_then(IncomingSnapshot::next_request))
    }

    /// Stores the chunk that was sent in response to `request`.
    pub fn receive(
        &mut self,
        seal: SnapshotSeal,
        request: ChunkRequest,
        chunk: &[u8],
    ) -> Result<TransferProgress, StorageError> {
        // A duplicate or out-of-order chunk is ignored, and the response reports the current progress.
        if self.begin(seal)? == Some(request)
            && let Some(mut incoming) = self.receiving.take()
        {
            incoming.receive(chunk, &self.state)?;
            self.receiving = Some(incoming);
        }
        self.begin(seal)
    }

    /// Verifies the fully received snapshot, makes it durable and returns it.
    pub fn finish(&mut self, seal: SnapshotSeal) -> Result<SnapshotFile, StorageError> {
        if let Some(current) = self.snapshots.current()
            && current.seal() == seal
        {
            return Ok(current);
        }
        match self.receiving.take() {
            Some(incoming) if incoming.seal() == seal => incoming.finish(),
            _ => Err(StorageError::BadSnapshot {
                file: "a snapshot".to_owned(),
                reason: "its rows were not sent".to_owned(),
            }),
        }
    }
}

/// Reads the last applied log id and the membership from the private values of a state or a snapshot.
pub fn read_position(
    read: impl Fn(&str) -> Result<Option<Vec<u8>>, StorageError>,
) -> io::Result<(Option<LogId>, StoredMembership)> {
    let private = |name| read(name).map_err(io::Error::other);
    let applied = private(APPLIED_KEY)?
        .map(|bytes| decode(&bytes))
        .transpose()?;
    let membership = private(MEMBERSHIP_KEY)?
        .map(|bytes| decode(&bytes))
        .transpose()?
        .unwrap_or_default();
    Ok((applied, membership))
}

/// Reads openraft's snapshot metadata from the snapshot file.
pub fn to_openraft_snapshot(file: SnapshotFile) -> io::Result<RaftSnapshot> {
    let (applied, last_membership) = read_position(|name| Ok(file.private_value(name)))?;
    let meta = SnapshotMeta {
        last_log_id: failpoints::instead(
            "snapshot-lacks-its-last-entries",
            applied.map(|id| LogId::new(*id.committed_leader_id(), id.index() + 2)),
            applied,
        ),
        last_membership,
    };
    Ok(Snapshot {
        meta,
        snapshot: file,
    })
}

impl RaftSnapshotBuilder<Types> for SnapshotActor {
    type SnapshotData = SnapshotFile;

    async fn build_snapshot(&mut self) -> io::Result<RaftSnapshot> {
        loop {
            let build = self.request(|worker| worker.snapshots.build(&worker.state));
            match build.await {
                Err(error) if self.free_space.wait_to_retry(&error).await => {}
                built => return to_openraft_snapshot(built.map_err(io::Error::other)?),
            }
        }
    }
}
