//! Head office storage on embedded SQLite. One worker owns the database and processes requests from a queue.
//!
//! Invariant: a response is sent only after its commit is on disk. A database found damaged at startup is
//! quarantined, never overwritten, and the stores then upload everything again.

mod forks;
mod ingest;
mod publish;
mod read;
mod receipts;
mod reservations;
mod witness;

use async_trait::async_trait;
use ledger::{LaneId, Seq, StoreId};
use providers::{SharedDisk, WorkerHandle};
use rusqlite::Connection;
use storage::{
    Database, DatabaseConnection, DatabaseKind, DatabaseLimits, Durability, QuarantinedFile,
    open_database, skip_verification, transact,
};
use tokio::sync::{mpsc, oneshot};
use wire::{
    HoldReturnRequest, HoldReturnResponse, HqAck, HqBatch, HqPublication, HqPublishRequest,
    HqReceipt, HqReservationRequest, HqReservationResponse,
};

use crate::{
    EntryPage, HqError, HqStore, Publications, QuarantinedEntry, StoreSummary, TotalRow,
    TotalsFilter,
};

pub(crate) use read::Reader;

/// The capacity of the request queue. When it is full, callers wait.
const QUEUE_CAPACITY: usize = 64;

/// The head office schema. Lanes get local integer ids, so that entry rows do not repeat long ids. Lanes in
/// different stores get separate rows even if they have the same lane id.
pub(crate) const HQ_DATABASE: DatabaseKind = DatabaseKind {
    file: "hq.db",
    application_id: 0x4c4d_4851,
    schema_version: 1,
    schema: "
        CREATE TABLE store (
            id INTEGER PRIMARY KEY,
            store BLOB NOT NULL UNIQUE,
            name TEXT NOT NULL,
            last_seen_ms INTEGER NOT NULL
        ) STRICT;
        CREATE TABLE lane (
            id INTEGER PRIMARY KEY,
            store INTEGER NOT NULL REFERENCES store (id),
            lane BLOB NOT NULL,
            number INTEGER NOT NULL,
            name TEXT NOT NULL,
            -- The head of the stored hash chain.
            next_seq INTEGER NOT NULL,
            hash BLOB NOT NULL,
            UNIQUE (store, lane)
        ) STRICT;
        CREATE TABLE entry (
            lane INTEGER NOT NULL REFERENCES lane (id),
            seq INTEGER NOT NULL,
            hash BLOB NOT NULL,
            bytes BLOB NOT NULL,
            PRIMARY KEY (lane, seq)
        ) STRICT;
        -- Branches of a journal other than the one in the entry table. See wire::HqFork.
        CREATE TABLE fork (
            id INTEGER PRIMARY KEY,
            lane INTEGER NOT NULL REFERENCES lane (id),
            is_displaced INTEGER NOT NULL
        ) STRICT;
        CREATE INDEX fork_by_lane ON fork (lane);
        CREATE TABLE fork_entry (
            fork INTEGER NOT NULL REFERENCES fork (id),
            seq INTEGER NOT NULL,
            hash BLOB NOT NULL,
            is_sale INTEGER NOT NULL,
            bytes BLOB NOT NULL,
            PRIMARY KEY (fork, seq)
        ) STRICT;
        CREATE TABLE total (
            lane INTEGER NOT NULL REFERENCES lane (id),
            day TEXT NOT NULL,
            -- A ledger::DayTotal as CBOR.
            total BLOB NOT NULL,
            PRIMARY KEY (lane, day)
        ) STRICT, WITHOUT ROWID;
        CREATE TABLE quarantine (
            id INTEGER PRIMARY KEY,
            lane INTEGER NOT NULL REFERENCES lane (id),
            seq INTEGER NOT NULL,
            hash BLOB NOT NULL,
            reason TEXT NOT NULL,
            is_stored INTEGER NOT NULL,
            bytes BLOB NOT NULL,
            UNIQUE (lane, seq, hash)
        ) STRICT;
        CREATE TABLE publication (
            number INTEGER PRIMARY KEY,
            author TEXT NOT NULL,
            published_ms INTEGER NOT NULL,
            records INTEGER NOT NULL,
            -- Whether it targets only the stores listed in publication_store.
            is_targeted INTEGER NOT NULL,
            -- A wire::HqPublication as CBOR.
            body BLOB NOT NULL
        ) STRICT;
        CREATE TABLE publication_store (
            number INTEGER NOT NULL REFERENCES publication (number),
            store BLOB NOT NULL,
            PRIMARY KEY (number, store)
        ) STRICT, WITHOUT ROWID;
        -- The last publication that each store reports having applied.
        CREATE TABLE publication_progress (
            store BLOB PRIMARY KEY,
            number INTEGER NOT NULL,
            requested_ms INTEGER NOT NULL
        ) STRICT, WITHOUT ROWID;
        CREATE TABLE witness (
            store BLOB PRIMARY KEY,
            -- A ledger::WitnessRecord as CBOR.
            record BLOB NOT NULL
        ) STRICT, WITHOUT ROWID;
        CREATE TABLE receipt (
            store INTEGER NOT NULL REFERENCES store (id),
            -- The receipt number, such as 1-000042.
            id TEXT NOT NULL,
            lane INTEGER NOT NULL REFERENCES lane (id),
            seq INTEGER NOT NULL,
            PRIMARY KEY (store, id)
        ) STRICT, WITHOUT ROWID;
        -- Returns and refunds against each receipt, by the store that processed them.
        CREATE TABLE returned (
            -- The receipt barcode, such as 1-000042-K7QF.
            receipt TEXT NOT NULL,
            store BLOB NOT NULL,
            -- If set, number and amount refer to a tender, in minor units. Otherwise a line, in thousandths.
            is_tender INTEGER NOT NULL,
            number INTEGER NOT NULL,
            amount INTEGER NOT NULL,
            PRIMARY KEY (receipt, store, is_tender, number)
        ) STRICT, WITHOUT ROWID;
        -- Receipt lines held for returns in progress.
        CREATE TABLE return_hold (
            store BLOB NOT NULL,
            -- The id of the lane that opened the sale, followed by the cart number.
            cart BLOB NOT NULL,
            receipt TEXT NOT NULL,
            line INTEGER NOT NULL,
            milli INTEGER NOT NULL,
            held_ms INTEGER NOT NULL,
            PRIMARY KEY (store, cart, receipt, line)
        ) STRICT, WITHOUT ROWID;
        -- The stores that have ever held part of a gift card or points balance.
        CREATE TABLE holder (
            balance TEXT NOT NULL,
            store BLOB NOT NULL,
            PRIMARY KEY (balance, store)
        ) STRICT, WITHOUT ROWID;
        CREATE TABLE transfer (
            balance TEXT NOT NULL,
            receiver BLOB NOT NULL,
            sender BLOB NOT NULL,
            -- When the receiver requested the balance, or 0 once the sender has responded.
            requested_ms INTEGER NOT NULL,
            -- The cumulative amount sent, and how much of it has been received.
            total INTEGER NOT NULL,
            received INTEGER NOT NULL,
            PRIMARY KEY (balance, receiver, sender)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX transfer_to_send ON transfer (sender) WHERE requested_ms > 0;
        CREATE INDEX transfer_to_receive ON transfer (receiver) WHERE total > received;
        -- Single-use coupons that a store has used, or reserved.
        CREATE TABLE coupon (
            code TEXT NOT NULL,
            store BLOB NOT NULL,
            receipt TEXT,
            held_ms INTEGER NOT NULL,
            PRIMARY KEY (code, store)
        ) STRICT, WITHOUT ROWID",
    durability: Durability::EachCommit,
    auto_checkpoint_pages: 1_000,
    cache_kib: 16 * 1024,
    verify: skip_verification,
};

type Job = Box<dyn FnOnce(&WorkerState) + Send>;

struct WorkerState {
    database: Database,
    connection: DatabaseConnection,
}

/// An [`HqStore`] backed by a single SQLite file.
pub struct SqliteStore {
    jobs: mpsc::Sender<Job>,
}

/// The result of [`SqliteStore::open`].
pub struct OpenedStore {
    pub store: SqliteStore,
    /// The damaged database that was quarantined, if any. In that case `store` is empty.
    pub quarantined: Option<QuarantinedFile>,
    /// Completes once `store` has been dropped, the worker has exited and the data directory is unlocked.
    pub closed: WorkerHandle,
}

impl SqliteStore {
    /// Opens the database in a data directory, creating a new one if it is missing or damaged.
    pub fn open(disk: SharedDisk) -> Result<OpenedStore, HqError> {
        let (database, connection, quarantined) =
            open_database(&disk, &HQ_DATABASE, DatabaseLimits::default())?;
        let state = WorkerState {
            database,
            connection,
        };
        let (jobs, queue) = mpsc::channel(QUEUE_CAPACITY);
        let closed = disk.spawn_worker(HQ_DATABASE.file, Box::pin(run_worker(state, queue)));
        Ok(OpenedStore {
            store: SqliteStore { jobs },
            quarantined,
            closed,
        })
    }

    async fn run<T: Send + 'static>(
        &self,
        job: impl FnOnce(&WorkerState) -> Result<T, HqError> + Send + 'static,
    ) -> Result<T, HqError> {
        let (sender, receiver) = oneshot::channel();
        let job: Job = Box::new(move |state| {
            // The caller may have dropped the receiver. The job's changes are committed regardless.
            let _ = sender.send(job(state));
        });
        self.jobs.send(job).await.map_err(|_| HqError::Closed)?;
        receiver.await.map_err(|_| HqError::Closed)?
    }

    /// Runs `write` in a single transaction.
    async fn write<T: Send + 'static>(
        &self,
        write: impl FnOnce(&Connection) -> rusqlite::Result<T> + Send + 'static,
    ) -> Result<T, HqError> {
        self.run(move |state| {
            transact(&state.database, &state.connection, |connection| {
                let failed = |error| HqError::from(state.database.classify_error("write", &error));
                write(connection).map_err(failed)
            })
        })
        .await
    }

    async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Reader<'_>) -> Result<T, HqError> + Send + 'static,
    ) -> Result<T, HqError> {
        self.run(move |state| {
            let error = |error: &rusqlite::Error| state.database.classify_error("read", error);
            read(&Reader {
                connection: &state.connection,
                error: &error,
            })
        })
        .await
    }
}

async fn run_worker(state: WorkerState, mut queue: mpsc::Receiver<Job>) {
    while let Some(job) = queue.recv().await {
        job(&state);
    }
}

#[async_trait]
impl HqStore for SqliteStore {
    async fn ingest(&self, batch: HqBatch, now_ms: u64) -> Result<HqAck, HqError> {
        let entries = ingest::unpack_batch(&batch)?;
        self.write(move |connection| ingest::ingest(connection, &batch, &entries, now_ms))
            .await
    }

    async fn stores(&self) -> Result<Vec<StoreSummary>, HqError> {
        self.read(|reader| reader.stores()).await
    }

    async fn totals(&self, filter: TotalsFilter) -> Result<Vec<TotalRow>, HqError> {
        self.read(move |reader| reader.totals(&filter)).await
    }

    async fn lane_entries(
        &self,
        store: StoreId,
        lane: LaneId,
        from: Seq,
        limit: usize,
    ) -> Result<EntryPage, HqError> {
        self.read(move |reader| reader.lane_entries(store, lane, from, limit))
            .await
    }

    async fn fork_entries(
        &self,
        store: StoreId,
        lane: LaneId,
        fork: i64,
        from: Seq,
    ) -> Result<EntryPage, HqError> {
        self.read(move |reader| reader.fork_entries(store, lane, fork, from))
            .await
    }

    async fn quarantined_entries(
        &self,
        store: Option<StoreId>,
    ) -> Result<Vec<QuarantinedEntry>, HqError> {
        self.read(move |reader| reader.quarantined_entries(store))
            .await
    }

    async fn publish(&self, publish: HqPublishRequest, now_ms: u64) -> Result<u64, HqError> {
        publish::validate_publication(&publish)?;
        self.write(move |connection| publish::publish(connection, publish, now_ms))
            .await
    }

    async fn next_publication(
        &self,
        store: StoreId,
        after: u64,
        now_ms: u64,
    ) -> Result<Option<HqPublication>, HqError> {
        self.write(move |connection| {
            publish::record_progress(connection, store, after, now_ms)?;
            publish::next_publication(connection, store, after)
        })
        .await
    }

    async fn find_receipt(&self, store: StoreId, code: &str) -> Result<Option<HqReceipt>, HqError> {
        let code = code.to_owned();
        self.read(move |reader| reader.receipt(store, &code)).await
    }

    async fn hold_return(
        &self,
        store: StoreId,
        request: HoldReturnRequest,
        now_ms: u64,
    ) -> Result<HoldReturnResponse, HqError> {
        self.write(move |connection| receipts::hold_return(connection, store, &request, now_ms))
            .await
    }

    async fn handle_reservations(
        &self,
        store: StoreId,
        request: HqReservationRequest,
        now_ms: u64,
    ) -> Result<(HqReservationResponse, Vec<StoreId>), HqError> {
        self.write(move |connection| {
            reservations::handle_request(connection, store, &request, now_ms)
        })
        .await
    }

    async fn witness(
        &self,
        store: StoreId,
        request: ledger::WitnessRequest,
    ) -> Result<ledger::WitnessRecord, HqError> {
        self.write(move |connection| witness::handle_request(connection, store, request))
            .await
    }

    async fn publication_after(
        &self,
        store: StoreId,
        after: u64,
    ) -> Result<Option<HqPublication>, HqError> {
        self.write(move |connection| publish::next_publication(connection, store, after))
            .await
    }

    async fn publications(&self) -> Result<Publications, HqError> {
        self.read(|reader| reader.publications()).await
    }
}
