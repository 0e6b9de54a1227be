//! The store's applied state: the ledger's tables at one applied index.
//!
//! Invariants: the applied index and other consensus metadata are written in the same transaction as the rows
//! they describe, and a reader never sees part of a transaction. A power failure may roll back the latest
//! transactions, which are then reapplied from the Raft log.
//!
//! There is one writer. Any number of readers can run without waiting for it. See [`recent`] for how rows are stored.

pub(crate) mod recent;

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::sync::{Arc, OnceLock};

use itertools::Itertools;
use ledger::{LaneRecord, Row, StoreView, Table, TableError, Tables};
use parking_lot::Mutex;
use providers::SharedDisk;
use rusqlite::{Connection, params};

use crate::database::{
    self, Database, DatabaseConnection, DatabaseKind, Durability, corruption_error, query_value,
    run_cached,
};
use crate::snapshot::{RowKey, RowRange};
use crate::{QuarantinedFile, Result, SnapshotFile, StorageError};
use recent::RecentRows;

/// The maximum number of idle read connections. More are opened as needed for concurrent reads.
const IDLE_READERS_MAX: usize = 4;

/// The table number for rows that do not belong to the ledger. No [`Table`] uses it.
pub(crate) const PRIVATE_TABLE: u8 = 0;
/// The key of the row that holds the applied index, a big-endian u64.
pub(crate) const APPLIED_INDEX_KEY: &str = "applied-index";

pub(crate) const STATE: DatabaseKind = DatabaseKind {
    file: "store.db",
    application_id: 0x4c4e_4d53, // "LNMS" in ASCII.
    // Snapshots share this schema, so only the rows may change.
    migrations: &[],
    schema: "CREATE TABLE kv (
        tbl INTEGER NOT NULL, key BLOB NOT NULL, value BLOB NOT NULL, PRIMARY KEY (tbl, key)
    ) WITHOUT ROWID;
    CREATE TABLE recent (position INTEGER PRIMARY KEY, rows BLOB NOT NULL);
    INSERT INTO recent (rows) VALUES (x'')",
    durability: Durability::AtCheckpoint,
    auto_checkpoint_pages: 2000,
    has_page_checksums: true,
    cache_kib: 16 * 1024,
    verify: |connection| RecentRows::load(connection).map(|_| None),
};

/// The state database's single writer and a cloneable reader.
pub struct StateDb {
    pub writer: StateWriter,
    pub reader: StateReader,
}

impl StateDb {
    /// Opens or creates the state in a lane's data directory. A damaged state is quarantined, and consensus
    /// rebuilds it from the last snapshot and the log.
    pub fn open(disk: SharedDisk) -> Result<(StateDb, Option<QuarantinedFile>)> {
        match StateDb::load(&disk) {
            // The damage has been recorded, so this attempt checks the file.
            Err(error) if error.is_damaged() => StateDb::load(&disk),
            opened => opened,
        }
    }

    fn load(disk: &SharedDisk) -> Result<(StateDb, Option<QuarantinedFile>)> {
        let (database, connection, quarantined) = database::open(disk, &STATE, None)?;
        let committed = Arc::new(Committed {
            recent: Mutex::new(connection.attempt("read", RecentRows::load)?),
            lanes: Mutex::new(Some(Arc::default())),
        });

        let reader = StateReader(Arc::new(Pool {
            committed: committed.clone(),
            database,
            idle: Mutex::default(),
        }));
        let writer = StateWriter {
            committed,
            write_back_bytes: connection.attempt("read", recent::write_back_bytes)?,
            connection,
        };
        Ok((StateDb { writer, reader }, quarantined))
    }

    pub fn reader(&self) -> StateReader {
        self.reader.clone()
    }
}

/// What the writer shares with the readers about its last transaction.
struct Committed {
    recent: Mutex<RecentRows>,
    /// The decoded list of lanes, which many tasks read after every write.
    ///
    /// Each state of the database has its own cell, and there is none during a write. A list is therefore never older
    /// than what another read has already seen.
    lanes: Mutex<Option<Arc<OnceLock<Vec<LaneRecord>>>>>,
}

/// The state's only writer.
pub struct StateWriter {
    committed: Arc<Committed>,
    connection: DatabaseConnection,
    /// See [`recent::write_back_bytes`].
    write_back_bytes: usize,
}

impl StateWriter {
    /// Runs `write` in a single transaction, which is rolled back on error.
    pub fn transaction<T, E: From<StorageError>>(
        &mut self,
        write: impl FnOnce(&mut StateTransaction<'_>) -> Result<T, E>,
    ) -> Result<T, E> {
        let mut transaction = StateTransaction {
            view: View::new(&self.connection, self.committed.recent.lock().clone()),
            changed: BTreeSet::new(),
            changed_bytes: 0,
            write_back_bytes: self.write_back_bytes,
            has_written_back: false,
        };

        *self.committed.lanes.lock() = None;
        let outcome = database::transact(&self.connection, || {
            let outcome = write(&mut transaction);
            transaction.view.check()?;
            let value = outcome?;
            transaction.finish()?;
            Ok(value)
        });

        if outcome.is_ok() {
            self.write_back_bytes = transaction.write_back_bytes;
            *self.committed.recent.lock() = transaction.view.recent;
        }
        *self.committed.lanes.lock() = Some(Arc::default());
        outcome
    }

    /// Sets whether each commit makes itself and all earlier ones durable. Unlike
    /// [`StateWriter::make_durable`], this never waits for a reader.
    pub fn set_sync_on_commit(&self, is_enabled: bool) -> Result<()> {
        let level = if is_enabled { "FULL" } else { "NORMAL" };
        self.connection
            .attempt("write", |it| it.pragma_update(None, "synchronous", level))
    }

    /// Returns the last applied log index, or 0 if nothing has been applied.
    pub fn applied_index(&self) -> Result<u64> {
        self.view().applied_index()
    }

    /// Makes all earlier writes durable, so that a power failure cannot roll them back. Call this only when
    /// no reader is active.
    pub fn make_durable(&self) -> Result<()> {
        let checkpoint = "PRAGMA wal_checkpoint(FULL)";
        let (pages, done): (i64, i64) = self.connection.attempt("checkpoint", |connection| {
            connection.query_row(checkpoint, [], |row| {
                Ok((row.get("log")?, row.get("checkpointed")?))
            })
        })?;

        if pages != done {
            return Err(self
                .connection
                .database
                .io_error("checkpoint", "another connection is reading it"));
        }
        Ok(())
    }

    /// Reads a value that is stored outside the ledger's tables. See [`StateTransaction::set_private`].
    pub fn read_private(&self, name: &str) -> Result<Option<Vec<u8>>> {
        self.view().read_private(name)
    }

    fn view(&self) -> View<'_> {
        View::new(&self.connection, self.committed.recent.lock().clone())
    }

    /// Replaces the whole state with a snapshot's rows, provided that they match its seal. Only the
    /// ranges that differ are written.
    ///
    /// This is a single transaction, so readers and crash recovery see either the old state or the new one.
    /// Open readers stay valid and are never waited for.
    ///
    /// The change becomes durable at a later checkpoint. If power fails before that, the state is restored
    /// from the snapshot again.
    pub fn replace_with(&mut self, snapshot: &SnapshotFile) -> Result<()> {
        self.transaction(|transaction| {
            transaction.attempt(RecentRows::discard)?;
            transaction.has_written_back = true;
            snapshot.copy_into(transaction.view.connection)
        })
    }
}

/// A write transaction on the state.
///
/// After any failure, all further reads and writes fail and the transaction is not committed, even if the
/// caller ignores the error. This is necessary because SQLite rolls back automatically after some errors, and
/// later statements would then run outside the transaction.
pub struct StateTransaction<'a> {
    view: View<'a>,
    /// The rows that have been changed only in memory, and about how much that has written.
    changed: BTreeSet<recent::Key>,
    changed_bytes: usize,
    write_back_bytes: usize,
    has_written_back: bool,
}

impl StateTransaction<'_> {
    /// Records the last log index that this transaction applies.
    pub fn set_applied_index(&mut self, index: u64) -> Result<()> {
        self.set_private(APPLIED_INDEX_KEY, &index.to_be_bytes())
    }

    /// Stores a value outside the ledger's tables. It is included in snapshots but not in the state hash.
    pub fn set_private(&mut self, name: &str, value: &[u8]) -> Result<()> {
        self.write(PRIVATE_TABLE, name.as_bytes(), Some(value))
    }

    fn write(&mut self, table: u8, key: &[u8], value: Option<&[u8]>) -> Result<()> {
        self.view.check()?;

        let key = recent::key_of(table, key);
        self.changed_bytes += key.len() + value.map_or(0, <[u8]>::len);
        self.view.recent.set(key.clone(), value);
        self.changed.insert(key);

        if self.view.recent.bytes() + self.changed_bytes >= self.write_back_bytes {
            self.write_back()?;
        }
        Ok(())
    }

    fn write_back(&mut self) -> Result<()> {
        self.changed.clear();
        self.changed_bytes = 0;
        self.has_written_back = true;
        self.attempt(RecentRows::write_back)
    }

    /// Writes the rows that are only in memory.
    fn finish(&mut self) -> Result<()> {
        if self.has_written_back {
            // A reader of the new generation may see no recent rows, so `kv` needs the whole transaction.
            self.write_back()?;
            self.write_back_bytes =
                self.attempt(|_, connection| recent::write_back_bytes(connection))?;
        } else if !self.changed.is_empty() {
            let changed = std::mem::take(&mut self.changed);
            self.attempt(|recent, connection| recent.append(connection, &changed))?;
        }
        Ok(())
    }

    fn attempt<T>(
        &mut self,
        write: impl FnOnce(&mut RecentRows, &Connection) -> rusqlite::Result<T>,
    ) -> Result<T> {
        self.view.check()?;
        write(&mut self.view.recent, self.view.connection)
            .map_err(|error| self.view.failed("write", &error))
    }
}

/// Converts a storage error to a [`TableError`]. The conversion keeps only the message, so the transaction
/// also saves the original error.
fn to_table_error(action: &'static str) -> impl FnOnce(StorageError) -> TableError {
    move |error| TableError {
        action,
        reason: error.to_string(),
    }
}

impl Tables for StateTransaction<'_> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, TableError> {
        self.view.check().map_err(to_table_error("read"))?;
        self.view.get(table, key)
    }

    fn set(&mut self, table: Table, key: &[u8], value: Option<&[u8]>) -> Result<(), TableError> {
        debug_assert_ne!(table as u8, PRIVATE_TABLE, "the ledger has no private rows");
        self.write(table as u8, key, value)
            .map_err(to_table_error("written"))
    }

    fn scan(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Row>, TableError> {
        self.view.check().map_err(to_table_error("read"))?;
        self.view.scan(table, from, limit)
    }
}

pub(crate) fn put(
    connection: &Connection,
    table: u8,
    key: &[u8],
    value: Option<&[u8]>,
) -> rusqlite::Result<()> {
    match value {
        Some(value) => run_cached(
            connection,
            "INSERT INTO kv (tbl, key, value) VALUES (?1, ?2, ?3)
                 ON CONFLICT (tbl, key) DO UPDATE SET value = excluded.value",
            params![table, key, value],
        ),
        None => run_cached(
            connection,
            "DELETE FROM kv WHERE tbl = ?1 AND key = ?2",
            params![table, key],
        ),
    }
}

/// A view of the state through one connection. It is consistent if the connection is in a transaction.
struct View<'a> {
    connection: &'a DatabaseConnection,
    recent: RecentRows,
    /// The first error, saved in case the caller ignores it.
    failed: RefCell<Option<StorageError>>,
}

impl<'a> View<'a> {
    fn new(connection: &'a DatabaseConnection, recent: RecentRows) -> Self {
        View {
            connection,
            recent,
            failed: RefCell::new(None),
        }
    }

    /// Returns the first error.
    fn check(&self) -> Result<()> {
        self.failed.borrow().clone().map_or(Ok(()), Err)
    }

    fn failed(&self, action: &'static str, error: &rusqlite::Error) -> StorageError {
        let error = self.connection.database.classify_error(action, error);
        self.failed.borrow_mut().get_or_insert(error).clone()
    }

    fn read_error(&self, error: &rusqlite::Error) -> TableError {
        to_table_error("read")(self.failed("read", error))
    }

    pub fn read_private(&self, name: &str) -> Result<Option<Vec<u8>>> {
        self.recent
            .get(self.connection, PRIVATE_TABLE, name.as_bytes())
            .map_err(|error| self.failed("read", &error))
    }

    pub fn applied_index(&self) -> Result<u64> {
        applied_index(self.connection, &self.recent).map_err(|error| self.failed("read", &error))
    }
}

impl Tables for View<'_> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, TableError> {
        let value = self.recent.get(self.connection, table as u8, key);
        value.map_err(|error| self.read_error(&error))
    }

    fn scan(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Row>, TableError> {
        self.recent.scan(&WrittenBack(self), table, from, limit)
    }
}

/// A view without its recent rows.
struct WrittenBack<'a>(&'a View<'a>);

impl Tables for WrittenBack<'_> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, TableError> {
        get(self.0.connection, table as u8, key).map_err(|error| self.0.read_error(&error))
    }

    fn scan(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Row>, TableError> {
        scan(self.0.connection, table as u8, from, limit).map_err(|error| self.0.read_error(&error))
    }
}

/// Borrows the blob in a column. Any other type indicates corruption, because only blobs are written.
fn blob_column<'a>(row: &'a rusqlite::Row<'_>, column: usize) -> rusqlite::Result<&'a [u8]> {
    let blob = row.get_ref(column)?.as_blob();
    blob.map_err(|_| corruption_error("it contains a value that is not a blob".to_owned()))
}

/// Passes each row from `from` in `table` onward to `visit`, in order, until `visit` breaks.
pub(crate) fn for_each_row(
    connection: &Connection,
    table: u8,
    from: &[u8],
    mut visit: impl FnMut(u8, &[u8], &[u8]) -> ControlFlow<()>,
) -> rusqlite::Result<()> {
    let mut select = connection.prepare_cached(
        "SELECT tbl, key, value FROM kv WHERE (tbl, key) >= (?1, ?2) ORDER BY tbl, key",
    )?;
    let mut rows = select.query((table, from))?;
    while let Some(row) = rows.next()? {
        if visit(row.get(0)?, blob_column(row, 1)?, blob_column(row, 2)?).is_break() {
            break;
        }
    }
    Ok(())
}

pub(crate) fn get(
    connection: &Connection,
    table: u8,
    key: &[u8],
) -> rusqlite::Result<Option<Vec<u8>>> {
    query_value(
        connection,
        "SELECT value FROM kv WHERE tbl = ?1 AND key = ?2",
        (table, key),
    )
}

pub(crate) fn scan(
    connection: &Connection,
    table: u8,
    from: &[u8],
    limit: usize,
) -> rusqlite::Result<Vec<Row>> {
    let mut select = connection
        .prepare_cached("SELECT key, value FROM kv WHERE tbl = ?1 AND key >= ?2 ORDER BY key")?;
    let rows = select.query_map((table, from), |row| Row::try_from(row))?;
    let rows: Vec<Row> = rows.take(limit).try_collect()?;

    // SQLite does not verify the order of the rows in a page.
    if !rows.is_sorted_by(|(before, _), (after, _)| before < after) {
        return Err(corruption_error(format!(
            "its table {table} is out of order"
        )));
    }
    Ok(rows)
}

/// Reads the applied index, which is 0 if nothing has been applied.
pub(crate) fn applied_index(connection: &Connection, recent: &RecentRows) -> rusqlite::Result<u64> {
    let Some(bytes) = recent.get(connection, PRIVATE_TABLE, APPLIED_INDEX_KEY.as_bytes())? else {
        return Ok(0);
    };
    bytes
        .try_into()
        .map(u64::from_be_bytes)
        .map_err(|_| corruption_error("its applied index is unreadable".to_owned()))
}

/// A cloneable reader for the state. Clones share a small connection pool.
#[derive(Clone)]
pub struct StateReader(Arc<Pool>);

struct Pool {
    committed: Arc<Committed>,
    database: Database,
    idle: Mutex<Vec<DatabaseConnection>>,
}

impl StateReader {
    /// Runs `read` on a consistent view of the state, blocking until it returns.
    pub fn read<T>(&self, read: impl FnOnce(&dyn Tables) -> T) -> Result<T> {
        self.with_view(|view| Ok(read(view)))
    }

    /// Like [`StateReader::read`], for typed queries.
    pub fn view<T>(&self, read: impl FnOnce(&StoreView<'_>) -> Result<T, TableError>) -> Result<T> {
        Ok(self.read(|tables| StoreView::query(tables, read))??)
    }

    /// Returns [`StoreView::lanes`], which is read and decoded only once after each write.
    pub fn lanes(&self) -> Result<Vec<LaneRecord>> {
        let cell = self.0.committed.lanes.lock().clone().unwrap_or_default();
        if let Some(lanes) = cell.get() {
            return Ok(lanes.clone());
        }

        let lanes = self.view(|store| store.lanes())?;
        Ok(cell.get_or_init(|| lanes).clone())
    }

    /// Like [`StateReader::read`], but also passes the view's applied index.
    pub fn read_with_index<T>(&self, read: impl FnOnce(u64, &dyn Tables) -> T) -> Result<T> {
        self.with_view(|view| Ok(read(view.applied_index()?, view)))
    }

    /// Returns the last applied log index, or 0 if nothing has been applied.
    pub fn applied_index(&self) -> Result<u64> {
        self.with_view(|view| view.applied_index())
    }

    /// Returns the first damage detected since the state was opened.
    pub fn first_damage(&self) -> Option<StorageError> {
        self.0.database.damage_record().first_error()
    }

    /// Reads the rows with which to compare a range of a snapshot, so that only a range that differs is transferred.
    pub(crate) fn read_range(&self, start: &RowKey) -> Result<RowRange> {
        self.with_view(|view| {
            RowRange::read_with(view.connection, &view.recent, start)
                .map_err(|error| view.failed("read", &error))
        })
    }

    pub(crate) fn database(&self) -> &Database {
        &self.0.database
    }

    fn with_view<T>(&self, read: impl FnOnce(&View<'_>) -> Result<T>) -> Result<T> {
        let mut read = Some(read);
        let mut outcome = None;
        self.with_view_dyn(&mut |view| outcome = read.take().map(|read| read(view)))?;
        outcome.expect("the closure is called exactly once")
    }

    /// The body of [`StateReader::with_view`]. This method is not generic, so it is compiled only once.
    fn with_view_dyn(&self, read: &mut dyn FnMut(&View<'_>)) -> Result<()> {
        let database = &self.0.database;
        let idle = self.0.idle.lock().pop();
        let connection = match idle {
            Some(connection) => connection,
            None => database.connect_reader()?,
        };

        let recent = self.0.committed.recent.lock().clone();
        let mut outcome = Ok(());
        recent
            .read_consistently(&connection, |recent| {
                let view = View::new(&connection, recent);
                read(&view);
                outcome = view.check();
            })
            .map_err(|error| database.classify_error("read", &error))?;

        // If any read failed, return its error instead of the closure's result. Do not reuse the connection,
        // because SQLite may have ended its transaction.
        outcome?;

        let mut idle = self.0.idle.lock();
        if idle.len() < IDLE_READERS_MAX {
            idle.push(connection);
        }
        Ok(())
    }
}
