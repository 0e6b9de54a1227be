//! The store's applied state: the ledger's tables at one applied index.
//!
//! Invariants: the applied index and other consensus metadata are written in the same transaction as the rows
//! they describe, and a reader never sees part of a transaction. A power failure may roll back the latest
//! transactions, which are then reapplied from the Raft log. A corrupted row is never returned (see
//! [`crate::checksums`]).
//!
//! There is one writer. Any number of readers can run without waiting for it.

use std::cell::RefCell;
use std::ops::ControlFlow;
use std::sync::Arc;

use ledger::{Row, StoreView, Table, TableError, Tables};
use parking_lot::Mutex;
use providers::SharedDisk;
use rusqlite::{Connection, params};

use crate::checksums::{self, row_checksum};
use crate::database::{
    self, Database, DatabaseConnection, DatabaseKind, DatabaseLimits, Durability, run_cached,
};
use crate::gaps::Gaps;
use crate::snapshot::{RowKey, RowRange};
use crate::{QuarantinedFile, SnapshotFile, StorageError};

/// The maximum number of idle read connections. More are opened as needed for concurrent reads.
const IDLE_READERS_MAX: usize = 4;

/// The table number for rows that do not belong to the ledger. No [`Table`] uses it.
pub(crate) const PRIVATE_TABLE: u8 = 0;
/// The key of the row that holds the applied index, a big-endian u64.
pub(crate) const APPLIED_INDEX_KEY: &str = "applied-index";

pub(crate) const STATE: DatabaseKind = DatabaseKind {
    file: "store.db",
    application_id: 0x4c4e_4d53, // "LNMS" in ASCII.
    schema_version: 1,
    schema: "CREATE TABLE kv (
        tbl INTEGER NOT NULL, key BLOB NOT NULL, value BLOB NOT NULL, checksum INTEGER NOT NULL,
        PRIMARY KEY (tbl, key)
    ) WITHOUT ROWID",
    durability: Durability::AtCheckpoint,
    auto_checkpoint_pages: 2000,
    has_page_checksums: true,
    cache_kib: 16 * 1024,
    verify: find_corrupted_row,
};

/// The state database's single writer and a cloneable reader.
pub struct StateDb {
    pub writer: StateWriter,
    pub reader: StateReader,
}

impl StateDb {
    /// Opens or creates the state in a lane's data directory. A damaged state is quarantined, and consensus
    /// rebuilds it from the last snapshot and the log.
    pub fn open(disk: SharedDisk) -> Result<(StateDb, Option<QuarantinedFile>), StorageError> {
        let (database, connection, quarantined) =
            database::open(&disk, &STATE, DatabaseLimits::default())?;
        let reader = StateReader(Arc::new(Pool {
            database: database.clone(),
            idle: Mutex::new(Vec::new()),
        }));
        let writer = StateWriter {
            database,
            connection,
        };
        Ok((StateDb { writer, reader }, quarantined))
    }

    pub fn reader(&self) -> StateReader {
        self.reader.clone()
    }
}

/// The state's only writer.
pub struct StateWriter {
    database: Database,
    connection: DatabaseConnection,
}

impl StateWriter {
    /// Runs `write` in a single transaction, which is rolled back on error.
    pub fn transaction<T, E: From<StorageError>>(
        &mut self,
        write: impl FnOnce(&mut StateTransaction<'_>) -> Result<T, E>,
    ) -> Result<T, E> {
        let database = &self.database;
        database::transact(database, &self.connection, |connection| {
            let mut transaction = StateTransaction {
                view: View::new(database, connection),
            };
            let outcome = write(&mut transaction);
            match transaction.view.failed.into_inner() {
                Some(error) => Err(error.into()),
                None => outcome,
            }
        })
    }

    /// Sets whether each commit makes itself and all earlier ones durable. Unlike
    /// [`StateWriter::make_durable`], this never waits for a reader.
    pub fn set_sync_on_commit(&self, is_enabled: bool) -> Result<(), StorageError> {
        let level = if is_enabled { "FULL" } else { "NORMAL" };
        self.connection
            .pragma_update(None, "synchronous", level)
            .map_err(|error| self.database.classify_error("write", &error))
    }

    /// Returns the last applied log index, or 0 if nothing has been applied.
    pub fn applied_index(&self) -> Result<u64, StorageError> {
        self.view().applied_index()
    }

    /// Makes all earlier writes durable, so that a power failure cannot roll them back. Call this only when
    /// no reader is active.
    pub fn make_durable(&self) -> Result<(), StorageError> {
        let checkpoint = "PRAGMA wal_checkpoint(FULL)";
        let done = self.connection.query_row(checkpoint, [], |row| {
            Ok((
                row.get::<_, i64>("log")?,
                row.get::<_, i64>("checkpointed")?,
            ))
        });

        match done {
            Ok((pages, done)) if pages == done => Ok(()),
            Ok(_) => Err(self
                .database
                .io_error("checkpoint", "another connection is reading it")),
            Err(error) => Err(self.database.classify_error("checkpoint", &error)),
        }
    }

    /// Reads a value that is stored outside the ledger's tables. See [`StateTransaction::set_private`].
    pub fn read_private(&self, name: &str) -> Result<Option<Vec<u8>>, StorageError> {
        self.view().read_private(name)
    }

    fn view(&self) -> View<'_> {
        View::new(&self.database, &self.connection)
    }

    /// Replaces the whole state with a snapshot's rows, provided that they match its seal. Only the
    /// ranges that differ are written.
    ///
    /// This is a single transaction, so readers and crash recovery see either the old state or the new one.
    /// Open readers stay valid and are never waited for.
    ///
    /// The change becomes durable at a later checkpoint. If power fails before that, the state is restored
    /// from the snapshot again.
    pub fn replace_with(&mut self, snapshot: &SnapshotFile) -> Result<(), StorageError> {
        let database = &self.database;
        database::transact(database, &self.connection, |connection| {
            snapshot.copy_into(database, connection)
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
}

impl StateTransaction<'_> {
    /// Records the last log index that this transaction applies.
    pub fn set_applied_index(&mut self, index: u64) -> Result<(), StorageError> {
        self.set_private(APPLIED_INDEX_KEY, &index.to_be_bytes())
    }

    /// Stores a value outside the ledger's tables. It is included in snapshots but not in the state hash.
    pub fn set_private(&mut self, name: &str, value: &[u8]) -> Result<(), StorageError> {
        self.attempt("write", |connection| {
            put(connection, PRIVATE_TABLE, name.as_bytes(), Some(value))
        })
    }

    fn attempt<T>(
        &self,
        action: &'static str,
        work: impl FnOnce(&Connection) -> rusqlite::Result<T>,
    ) -> Result<T, StorageError> {
        if let Some(error) = &*self.view.failed.borrow() {
            return Err(error.clone());
        }
        work(self.view.connection).map_err(|error| self.view.failed(action, &error))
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
        self.attempt("read", |connection| {
            get_with_gaps(
                &mut self.view.gaps.borrow_mut(),
                connection,
                NeighborCheck::BothSides,
                table as u8,
                key,
            )
        })
        .map_err(to_table_error("read"))
    }

    fn set(&mut self, table: Table, key: &[u8], value: Option<&[u8]>) -> Result<(), TableError> {
        debug_assert_ne!(table as u8, PRIVATE_TABLE, "the ledger has no private rows");
        self.view.gaps.get_mut().record_write(table as u8, key);
        self.attempt("write", |connection| {
            put(connection, table as u8, key, value)
        })
        .map_err(to_table_error("written"))
    }

    fn scan(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Row>, TableError> {
        self.attempt("read", |connection| {
            scan(
                connection,
                NeighborCheck::BothSides,
                table as u8,
                from,
                limit,
            )
        })
        .map_err(to_table_error("read"))
    }
}

pub(crate) fn put(
    connection: &Connection,
    table: u8,
    key: &[u8],
    value: Option<&[u8]>,
) -> rusqlite::Result<()> {
    match value {
        Some(value) => connection
            .prepare_cached(
                "INSERT INTO kv (tbl, key, value, checksum) VALUES (?1, ?2, ?3, ?4)
                 ON CONFLICT (tbl, key) DO UPDATE SET value = excluded.value, checksum = excluded.checksum",
            )?
            .execute(params![table, key, value, row_checksum(table, key, value)])?,
        None => connection
            .prepare_cached("DELETE FROM kv WHERE tbl = ?1 AND key = ?2")?
            .execute(params![table, key])?,
    };
    Ok(())
}

/// A view of the state through one connection. It is consistent if the connection is in a transaction.
pub(crate) struct View<'a> {
    pub database: &'a Database,
    pub connection: &'a Connection,
    /// The first error, saved in case the caller ignores it.
    failed: RefCell<Option<StorageError>>,
    gaps: RefCell<Gaps>,
}

impl<'a> View<'a> {
    pub fn new(database: &'a Database, connection: &'a Connection) -> View<'a> {
        View {
            database,
            connection,
            failed: RefCell::new(None),
            gaps: RefCell::default(),
        }
    }

    fn failed(&self, action: &'static str, error: &rusqlite::Error) -> StorageError {
        let error = self.database.classify_error(action, error);
        self.failed.borrow_mut().get_or_insert(error).clone()
    }

    fn read_error(&self, error: &rusqlite::Error) -> TableError {
        to_table_error("read")(self.failed("read", error))
    }

    pub fn read_private(&self, name: &str) -> Result<Option<Vec<u8>>, StorageError> {
        get(self.connection, PRIVATE_TABLE, name.as_bytes())
            .map_err(|error| self.failed("read", &error))
    }

    pub fn applied_index(&self) -> Result<u64, StorageError> {
        applied_index(self.connection).map_err(|error| self.failed("read", &error))
    }
}

/// When a key is not found, these reads verify only the following row. Also verifying the preceding row would
/// need a second lookup and slow down the register. See [`crate::checksums`].
impl Tables for View<'_> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, TableError> {
        get_with_gaps(
            &mut self.gaps.borrow_mut(),
            self.connection,
            NeighborCheck::After,
            table as u8,
            key,
        )
        .map_err(|error| self.read_error(&error))
    }

    fn scan(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Row>, TableError> {
        scan(
            self.connection,
            NeighborCheck::After,
            table as u8,
            from,
            limit,
        )
        .map_err(|error| self.read_error(&error))
    }
}

/// Verifies the checksum of a `kv` row and returns its table, key and value.
fn verify_kv_row<'a>(row: &'a rusqlite::Row<'_>) -> rusqlite::Result<(u8, &'a [u8], &'a [u8])> {
    let table = row.get(0)?;
    let key = checksums::blob_column(row, 1)?;
    let value = checksums::blob_column(row, 2)?;
    checksums::verify_row(table, key, value, row.get_ref(3)?)?;
    Ok((table, key, value))
}

/// Passes each row from `from` in `table` onward to `visit`, in order, until `visit` breaks.
pub(crate) fn for_each_row(
    connection: &Connection,
    table: u8,
    from: &[u8],
    mut visit: impl FnMut(u8, &[u8], &[u8]) -> rusqlite::Result<ControlFlow<()>>,
) -> rusqlite::Result<()> {
    let mut select = connection.prepare_cached(
        "SELECT tbl, key, value, checksum FROM kv WHERE (tbl, key) >= (?1, ?2) ORDER BY tbl, key",
    )?;
    let mut rows = select.query((table, from))?;
    while let Some(row) = rows.next()? {
        let (table, key, value) = verify_kv_row(row)?;
        if visit(table, key, value)?.is_break() {
            break;
        }
    }
    Ok(())
}

/// Verifies the checksum of the row just before `key`.
///
/// If a corrupted key misdirects a search, the search ends next to the corrupted row. Verifying both
/// neighbors therefore confirms that `key` really is absent.
fn check_before(connection: &Connection, table: u8, key: &[u8]) -> rusqlite::Result<()> {
    let mut select = connection.prepare_cached(
        "SELECT tbl, key, value, checksum FROM kv WHERE (tbl, key) < (?1, ?2) \
         ORDER BY tbl DESC, key DESC LIMIT 1",
    )?;
    let mut rows = select.query(params![table, key])?;
    match rows.next()? {
        Some(row) => verify_kv_row(row).map(|_| ()),
        None => Ok(()),
    }
}

/// The neighboring rows that are verified to confirm that a key is absent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NeighborCheck {
    /// Only the next row, which the search reads anyway.
    After,
    /// The rows on both sides, which requires a second search.
    BothSides,
}

/// Reads a row, if it exists, and verifies its checksum.
pub(crate) fn get(
    connection: &Connection,
    table: u8,
    key: &[u8],
) -> rusqlite::Result<Option<Vec<u8>>> {
    get_with_gaps(
        &mut Gaps::default(),
        connection,
        NeighborCheck::BothSides,
        table,
        key,
    )
}

/// Like [`get`], but skips the search if `gaps` shows that the key is absent.
fn get_with_gaps(
    gaps: &mut Gaps,
    connection: &Connection,
    neighbors: NeighborCheck,
    table: u8,
    key: &[u8],
) -> rusqlite::Result<Option<Vec<u8>>> {
    if gaps.contains(table, key) {
        return Ok(None);
    }

    let mut found = None;
    let mut next = None;
    let visit = |in_table: u8, at: &[u8], value: &[u8]| {
        if (in_table, at) == (table, key) {
            found = Some(value.to_vec());
        } else if in_table == table {
            next = Some(at.to_vec());
        }
        Ok::<_, rusqlite::Error>(ControlFlow::Break(()))
    };
    for_each_row(connection, table, key, visit)?;

    if found.is_none() {
        if neighbors == NeighborCheck::BothSides {
            check_before(connection, table, key)?;
        }
        gaps.insert(table, key, next);
    }
    Ok(found)
}

/// Scans rows and verifies their checksums. The row that follows the last returned row is also verified.
pub(crate) fn scan(
    connection: &Connection,
    neighbors: NeighborCheck,
    table: u8,
    from: &[u8],
    limit: usize,
) -> rusqlite::Result<Vec<Row>> {
    if neighbors == NeighborCheck::BothSides {
        check_before(connection, table, from)?;
    }

    let mut rows: Vec<Row> = Vec::new();
    let visit = |in_table: u8, key: &[u8], value: &[u8]| {
        if in_table != table || rows.len() >= limit {
            return Ok(ControlFlow::Break(()));
        }

        // SQLite does not verify the order of the rows in a page.
        if rows.last().is_some_and(|(last, _)| last.as_slice() >= key) {
            return Err(checksums::corruption_error(format!(
                "its table {table} is out of order"
            )));
        }
        rows.push((key.to_vec(), value.to_vec()));
        Ok::<_, rusqlite::Error>(ControlFlow::Continue(()))
    };
    for_each_row(connection, table, from, visit)?;
    Ok(rows)
}

/// Verifies the checksum of every row. Damage is reported as an error.
fn find_corrupted_row(connection: &Connection) -> rusqlite::Result<Option<String>> {
    let visit = |_: u8, _: &[u8], _: &[u8]| Ok(ControlFlow::Continue(()));
    for_each_row(connection, 0, &[], visit).map(|()| None)
}

/// Reads the applied index, which is 0 if nothing has been applied.
pub(crate) fn applied_index(connection: &Connection) -> rusqlite::Result<u64> {
    let Some(bytes) = get(connection, PRIVATE_TABLE, APPLIED_INDEX_KEY.as_bytes())? else {
        return Ok(0);
    };
    bytes
        .try_into()
        .map(u64::from_be_bytes)
        .map_err(|_| checksums::corruption_error("its applied index is unreadable".to_owned()))
}

/// Returns the applied index if this is the row that stores it.
pub(crate) fn parse_applied_index(table: u8, key: &[u8], value: &[u8]) -> Option<u64> {
    if table != PRIVATE_TABLE || key != APPLIED_INDEX_KEY.as_bytes() {
        return None;
    }
    value.try_into().ok().map(u64::from_be_bytes)
}

/// A cloneable reader for the state. Clones share a small connection pool.
#[derive(Clone)]
pub struct StateReader(Arc<Pool>);

struct Pool {
    database: Database,
    idle: Mutex<Vec<DatabaseConnection>>,
}

impl StateReader {
    /// Runs `read` on a consistent view of the state, blocking until it returns.
    pub fn read<T>(&self, read: impl FnOnce(&dyn Tables) -> T) -> Result<T, StorageError> {
        self.with_view(|view| Ok(read(view)))
    }

    /// Like [`StateReader::read`], for typed queries.
    pub fn view<T>(
        &self,
        read: impl FnOnce(&StoreView<'_>) -> Result<T, TableError>,
    ) -> Result<T, StorageError> {
        Ok(self.read(|tables| read(&StoreView::new(tables)))??)
    }

    /// Like [`StateReader::read`], but also passes the view's applied index.
    pub fn read_with_index<T>(
        &self,
        read: impl FnOnce(u64, &dyn Tables) -> T,
    ) -> Result<T, StorageError> {
        self.with_view(|view| Ok(read(view.applied_index()?, view)))
    }

    /// Returns the last applied log index, or 0 if nothing has been applied.
    pub fn applied_index(&self) -> Result<u64, StorageError> {
        self.with_view(|view| view.applied_index())
    }

    /// Returns the first damage detected since the state was opened.
    pub fn first_damage(&self) -> Option<StorageError> {
        self.0.database.damage_record().first_error()
    }

    pub(crate) fn read_range(&self, start: &RowKey) -> Result<RowRange, StorageError> {
        self.with_view(|view| {
            RowRange::read(view.connection, start).map_err(|error| view.failed("read", &error))
        })
    }

    pub(crate) fn database(&self) -> &Database {
        &self.0.database
    }

    fn with_view<T>(
        &self,
        read: impl FnOnce(&View<'_>) -> Result<T, StorageError>,
    ) -> Result<T, StorageError> {
        let mut read = Some(read);
        let mut outcome = None;
        self.with_view_dyn(&mut |view| outcome = read.take().map(|read| read(view)))?;
        outcome.expect("the closure is called exactly once")
    }

    /// The body of [`StateReader::with_view`]. This method is not generic, so it is compiled only once.
    fn with_view_dyn(&self, read: &mut dyn FnMut(&View<'_>)) -> Result<(), StorageError> {
        let database = &self.0.database;
        let idle = self.0.idle.lock().pop();
        let connection = match idle {
            Some(connection) => connection,
            None => database.connect_reader()?,
        };

        let failed = |error: rusqlite::Error| database.classify_error("read", &error);
        run_cached(&connection, "BEGIN").map_err(failed)?;
        let view = View::new(database, &connection);
        read(&view);

        // If any read failed, return its error instead of the closure's result. Do not reuse the connection,
        // because SQLite may have ended its transaction.
        if let Some(error) = view.failed.into_inner() {
            return Err(error);
        }
        run_cached(&connection, "COMMIT").map_err(failed)?;

        let mut idle = self.0.idle.lock();
        if idle.len() < IDLE_READERS_MAX {
            idle.push(connection);
        }
        Ok(())
    }
}
