//! The handle through which all requests reach the database.

use std::sync::Arc;

use ledger::{Ed25519Verifier, LaneVerifier};
use providers::{SharedDisk, WorkerHandle};
use storage::QuarantinedFile;

use crate::journal_keys::JournalKeyCache;
use crate::sql::SqlConnection;
use crate::workers::{self, Queues};
use crate::{HqError, Result, migrate, sqlite};

/// Head office. Clones share the database workers, which exit when the last clone is dropped.
#[derive(Clone)]
pub struct HeadOffice {
    pub(crate) queues: Queues,
    pub(crate) verifier: Arc<dyn LaneVerifier>,
    pub(crate) key_cache: Arc<JournalKeyCache>,
    /// Held while the reports are brought up to date, because a second pass would repeat the work of the first.
    pub(crate) report_turn: Arc<tokio::sync::Mutex<()>>,
}

/// The connections of one head office process. Each one gets a worker.
pub struct HqConnections {
    /// At least one connection for the lookups that authenticate callers.
    pub lookups: Vec<Box<dyn SqlConnection>>,
    /// At least one connection for other reads.
    pub readers: Vec<Box<dyn SqlConnection>>,
    /// At least one connection for writes.
    pub writers: Vec<Box<dyn SqlConnection>>,
    /// Connections for uploads, if the engine runs write transactions concurrently. Every other write then
    /// gets its own transaction, because a group would take row locks in no fixed order. If this is empty,
    /// the writers commit uploads and other writes together.
    pub uploaders: Vec<Box<dyn SqlConnection>>,
}

impl HqConnections {
    /// Every engine opens at least this many [readers](Self::readers).
    pub const READERS_MIN: usize = 3;
}

/// The result of [`HeadOffice::open`].
pub struct OpenedHq {
    pub hq: HeadOffice,
    /// The damaged database that was quarantined, if any. In that case `hq` is empty.
    pub quarantined: Option<QuarantinedFile>,
    pub closed: HqWorkerHandles,
}

/// The running database workers.
pub struct HqWorkerHandles(Vec<WorkerHandle>);

impl HqWorkerHandles {
    /// Waits until every [`HeadOffice`] has been dropped and the workers have released the data directory.
    pub async fn wait(self) {
        for worker in self.0 {
            worker.wait().await;
        }
    }
}

impl HeadOffice {
    /// Opens the SQLite database in a data directory, creating a new one if it is missing or damaged.
    pub fn open(disk: SharedDisk) -> Result<OpenedHq> {
        let (connections, quarantined) = sqlite::open(&disk)?;
        Ok(OpenedHq {
            quarantined,
            ..HeadOffice::open_with(&disk, connections)?
        })
    }

    /// Migrates the database, which blocks, and lets `disk` spawn the workers.
    pub fn open_with(disk: &SharedDisk, connections: HqConnections) -> Result<OpenedHq> {
        let writer = connections.writers.first().ok_or(HqError::Closed)?;
        migrate(writer.as_ref())?;
        crate::copies::check_in_service(writer.as_ref())?;

        let (queues, workers) = workers::start(connections, disk);
        let hq = HeadOffice {
            queues,
            verifier: Arc::new(Ed25519Verifier),
            key_cache: Arc::default(),
            report_turn: Arc::default(),
        };
        let spawn = |worker| disk.spawn_worker("hq database", worker);
        Ok(OpenedHq {
            hq,
            quarantined: None,
            closed: HqWorkerHandles(workers.into_iter().map(spawn).collect()),
        })
    }
}
