//! The services that a replica needs from the rest of its lane.

use std::sync::Arc;

use async_trait::async_trait;
use consensus::LogLimits;
use ledger::{Fact, LaneId, LaneRecord, Seq, StoreEnrollment};
use providers::{Discovery, PeerId, Providers};
use storage::{SegmentId, StorageError};
use wire::{LaneRequest, LaneResponse};

use crate::base::timeouts::LaneTimeouts;
use crate::rpc::rpc_client::RpcClient;
use crate::services::head_office::HqConnector;

/// The print queue, which refers to positions in the lane's own journal.
pub const PRINT_QUEUE_FILE: &str = "print-queue.json";
/// The store's secrets. A lane's own keys are left out, because a restored store gets a new lane.
pub const SECRET_FILES: [&str; 3] = ["backup.key", "office-certificates", "mail-login.json"];

/// The only writer of this lane's own journal, which is its register.
#[async_trait]
pub trait OwnJournal: Send + Sync {
    /// Appends facts in one write and returns the last entry's sequence number once it is durable. Returns
    /// `None` if the lane closes first.
    async fn write_facts(&self, facts: Vec<Fact>) -> Option<Result<Seq, StorageError>>;

    /// Like [`OwnJournal::write_facts`], but fails instead of waiting if the writer has stopped.
    async fn append_facts(&self, facts: Vec<Fact>) -> Result<Seq, String>;

    fn is_stopped(&self) -> bool;

    /// Completes once a closing lane has written its last entry.
    async fn finished(&self);
}

pub type JournalWriter = Arc<dyn OwnJournal>;

/// Answers the requests that are not about replication, such as print jobs and approvals.
#[async_trait]
pub trait Application: Send + Sync {
    /// The sender has been authenticated.
    async fn answer(&self, peer: PeerId, lane: LaneId, request: LaneRequest) -> LaneResponse;
}

#[async_trait]
pub trait SegmentBackups: Send + Sync {
    /// Reads a segment from the backups of this lane or of one of `peers`. The caller verifies it.
    async fn read(
        &self,
        id: SegmentId,
        hq: Option<StoreEnrollment>,
        rpc: &RpcClient,
        peers: Vec<LaneRecord>,
    ) -> Option<Vec<u8>>;
}

/// The dependencies needed to open a replica.
#[derive(Clone)]
pub struct ReplicaDeps {
    pub providers: Providers,
    pub discovery: Arc<dyn Discovery>,
    pub hq: Arc<dyn HqConnector>,
    pub key: Arc<dyn ledger::LaneSigner>,
    pub log_limits: LogLimits,
    pub timeouts: LaneTimeouts,
    /// The newest supported cluster version.
    pub supports: u16,
    pub backups: Arc<dyn SegmentBackups>,
}
