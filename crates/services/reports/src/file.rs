//! A lane's `reports.db`. It is only a cache, so it is replaced whenever it is damaged or outdated.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use ledger::{CLUSTER_VERSION, Ed25519Verifier, Entry, EntryHash, LaneKeys, LaneRecord};
use model::{LaneId, StoreId};
use parking_lot::{Mutex, RwLock};
use rusqlite::{Connection, ErrorCode};

use crate::db::{Result, insert};
use crate::value::SqlValue;
use crate::{ReportBatch, ReportCursor, ReportDb, ReportError, SCHEMA, params, pruning, sqlite};

/// Raise this when the same entries give different rows. Head office then needs a migration that empties the tables.
const DERIVATION_VERSION: u32 = 2;
/// The number of connections that are kept open between calls.
const IDLE_CONNECTIONS_MAX: usize = 3;
/// The columns of head office's table that queries use.
const STORE_TABLE: &str =
    "CREATE TABLE store (store BLOB PRIMARY KEY, name TEXT NOT NULL, region TEXT NOT NULL)";
/// Commits are not synced. A power cut can lose the latest rows, but it loses their cursors with them.
/// Checkpoints are synced, which on macOS takes `fullfsync`.
const SETTINGS: &str =
    "PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA cache_size = -6000;
                        PRAGMA wal_autocheckpoint = 8000; PRAGMA journal_size_limit = 67108864;
                        PRAGMA fullfsync = ON;";

/// One store's reports in a SQLite file. Readers do not wait for the writer or for each other.
pub struct ReportFile {
    path: PathBuf,
    store: StoreId,
    name: String,
    idle: Mutex<Vec<Connection>>,
    /// Every transaction shares this lock. Replacing the file takes it exclusively.
    in_use: RwLock<()>,
    writing: Mutex<()>,
    is_damaged: AtomicBool,
}

struct Transaction<'a>(&'a ReportFile, &'a Connection);

impl ReportDb for Transaction<'_> {
    fn run(&self, sql: &str, params: Vec<Vec<SqlValue>>) -> Result<Vec<Vec<SqlValue>>> {
        self.0.check(sqlite::query_each(self.1, sql, &params))
    }
}

impl ReportFile {
    /// Opens the file. Starts a new one if it is missing, unreadable, outdated or another store's.
    pub fn open(path: &Path, store: StoreId, name: &str) -> Result<ReportFile> {
        let file = ReportFile {
            path: path.to_owned(),
            store,
            name: name.to_owned(),
            idle: Mutex::default(),
            in_use: RwLock::default(),
            writing: Mutex::default(),
            is_damaged: AtomicBool::new(false),
        };
        let is_current = file.transact("BEGIN IMMEDIATE", |db| {
            db.run("UPDATE store SET name = $1", vec![params![name]])?;
            Ok(db.run("PRAGMA user_version", vec![params![]])? == [params![file.version()]])
        });
        let marker = format!("{}{}", path.display(), checksums::BROKEN_LOG_SUFFIX);
        if !is_current.unwrap_or(false) || Path::new(&marker).exists() {
            file.clear()?;
        }
        Ok(file)
    }

    /// Includes the cluster version, because a later release can read entries that this one skips.
    fn version(&self) -> i32 {
        let text = format!(
            "{DERIVATION_VERSION} {CLUSTER_VERSION} {} {SCHEMA}",
            self.store
        );
        let [a, b, c, d, ..] = EntryHash::compute(text.as_bytes()).0;
        i32::from_be_bytes([a >> 1, b, c, d])
    }

    fn check<T>(&self, result: rusqlite::Result<T>) -> Result<T> {
        result.map_err(|error| {
            if let Some(ErrorCode::DatabaseCorrupt | ErrorCode::NotADatabase) =
                error.sqlite_error_code()
            {
                self.is_damaged.store(true, Ordering::Relaxed);
            }
            ReportError(error.to_string())
        })
    }

    fn connect(&self) -> Result<Connection> {
        let connection = self.check(checksums::open(&self.path, Default::default(), None))?;
        self.check(connection.execute_batch(SETTINGS))?;
        connection.set_prepared_statement_cache_capacity(64);
        Ok(connection)
    }

    /// After a failure, the connection is dropped, which rolls back.
    fn transact<T>(&self, begin: &str, body: impl FnOnce(&dyn ReportDb) -> Result<T>) -> Result<T> {
        let _shared = self.in_use.read();
        let idle = self.idle.lock().pop();
        let connection = idle.map_or_else(|| self.connect(), Ok)?;
        self.check(connection.execute_batch(begin))?;
        let value = body(&Transaction(self, &connection))?;
        self.check(connection.execute_batch("COMMIT"))?;
        let mut idle = self.idle.lock();
        if idle.len() < IDLE_CONNECTIONS_MAX {
            idle.push(connection);
        }
        Ok(value)
    }

    /// Replaces the file with an empty one.
    pub fn clear(&self) -> Result<()> {
        let _exclusive = self.in_use.write();
        self.is_damaged.store(true, Ordering::Relaxed);
        self.idle.lock().clear();
        for suffix in ["", "-wal", "-shm", checksums::BROKEN_LOG_SUFFIX] {
            let mut path = self.path.clone().into_os_string();
            path.push(suffix);
            if let Err(error) = std::fs::remove_file(&path)
                && error.kind() != std::io::ErrorKind::NotFound
            {
                return Err(ReportError(format!(
                    "cannot remove {}: {error}",
                    path.display()
                )));
            }
        }
        let connection = self.connect()?;
        let schema = sqlite::translate(SCHEMA);
        let version = self.version();
        let create = format!("BEGIN; {schema} {STORE_TABLE}; PRAGMA user_version = {version}");
        self.check(connection.execute_batch(&create))?;
        insert(
            &Transaction(self, &connection),
            "store",
            "",
            vec![params![self.store, self.name, ""]],
        )?;
        self.check(connection.execute_batch("COMMIT"))?;
        self.is_damaged.store(false, Ordering::Relaxed);
        Ok(())
    }

    /// See [`crate::cursors`]. If any call has found the file damaged, this replaces it first.
    pub fn cursors(&self) -> Result<BTreeMap<LaneId, ReportCursor>> {
        if self.is_damaged.load(Ordering::Relaxed) {
            self.clear()?;
        }
        self.transact("BEGIN", |db| crate::cursors(db, self.store))
    }

    /// See [`ReportBatch::apply`]. Any order of journals works, but timestamp order is the fastest.
    /// Salvaged receipts are verified with the keys of `lanes`.
    pub fn apply(&self, lanes: &[LaneRecord], entries: &[Entry]) -> Result<()> {
        let keys = LaneKeys::of_lanes(self.store, lanes);
        let batch = ReportBatch::new(&keys, &Ed25519Verifier, entries.to_vec());
        let _writing = self.writing.lock();
        self.transact("BEGIN IMMEDIATE", |db| {
            let before = pruning::first_kept_day(db, self.store)?;
            batch.apply(db)?;
            match pruning::first_kept_day(db, self.store)? {
                Some(day) if Some(day) > before => pruning::delete_lines(db, self.store, day),
                _ => Ok(()),
            }
        })
    }

    /// Runs `query` on a snapshot.
    pub fn read(&self, query: &mut dyn FnMut(&dyn ReportDb)) -> Result<()> {
        self.transact("BEGIN", |db| {
            query(db);
            Ok(())
        })
    }
}
