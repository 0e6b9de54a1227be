//! Opens a lane's databases and distinguishes damage from other errors.
//!
//! Invariant: a database that may contain data is never overwritten. A damaged one is quarantined together
//! with its write-ahead log. A small status file next to the database records, in a crash-safe way, whether
//! it has been created, needs checking, or is being quarantined.
//!
//! Opening is fast, because the whole file is read only if damage was detected earlier.

use std::ops::Deref;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use checksums::BROKEN_LOG_SUFFIX;
use parking_lot::Mutex;
use providers::{Disk, SharedDisk, SqliteLocation};
use rusqlite::config::DbConfig;
use rusqlite::types::FromSql;
use rusqlite::{Connection, ErrorCode, OpenFlags, OptionalExtension, Params, ffi};
use tokio::sync::mpsc;

use crate::migrations::{self, Migration};
use crate::{QuarantinedFile, Result, StorageError};

/// How long a connection waits for another one's lock. Locks are held for milliseconds.
const BUSY_TIMEOUT: Duration = Duration::from_secs(5);
/// The number of prepared statements cached per connection.
const CACHED_STATEMENTS_MAX: usize = 32;
/// The size limit for the write-ahead log, in bytes. A larger log is truncated to this size after a
/// checkpoint.
const WAL_SIZE_LIMIT_BYTES: i64 = 64 * 1024 * 1024;

/// The number of bytes to preallocate for the write-ahead log when every commit must be durable. This is
/// about the size that the log reaches between checkpoints.
const WAL_PREALLOCATED_BYTES: u64 = 3 * 1024 * 1024;

/// The point at which a commit becomes durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Durability {
    /// A commit is durable before it returns.
    EachCommit,
    /// A commit is durable at the next checkpoint. A power failure may roll back the most recent commits, but
    /// never part of one.
    AtCheckpoint,
}

/// The file name, schema and settings of one kind of database.
#[derive(Debug)]
pub struct DatabaseKind {
    pub file: &'static str,
    /// SQLite's `application_id`, which prevents mistaking another program's file for ours.
    pub application_id: i64,
    /// The SQL that initializes a new database at version 1. It is frozen.
    pub schema: &'static str,
    /// The steps to each later version. SQLite's `user_version` holds the current one.
    pub migrations: &'static [Migration],
    pub durability: Durability,
    /// The size of the write-ahead log, in pages, at which SQLite checkpoints during a commit. 0 disables
    /// automatic checkpoints.
    pub auto_checkpoint_pages: u32,
    /// Whether every page has a checksum. Other programs can then read the database, but not change it.
    pub has_page_checksums: bool,
    /// The size of the writer's page cache in KiB.
    pub cache_kib: u32,
    /// Scans the database for corruption that SQLite cannot detect, and describes any that it finds. It runs
    /// when corruption is suspected.
    pub verify: fn(&Connection) -> rusqlite::Result<Option<String>>,
}

/// A [`DatabaseKind::verify`] function for databases that have no integrity checks of their own.
pub fn skip_verification(_: &Connection) -> rusqlite::Result<Option<String>> {
    Ok(None)
}

/// An open database. It creates connections and classifies errors.
#[derive(Clone)]
pub struct Database {
    disk: SharedDisk,
    kind: &'static DatabaseKind,
    location: Arc<SqliteLocation>,
    damage: DamageRecord,
    /// Whether the disk was too full to restart the write-ahead log when the database was opened. The log must
    /// then be restarted before the first write.
    must_restart_wal: Arc<AtomicBool>,
    /// A lock that ensures that the database's connections close one at a time.
    closing: Arc<Mutex<()>>,
}

/// A connection to a [`Database`].
///
/// Connections close one at a time, because SQLite checkpoints the write-ahead log when the last one closes.
/// If two closed concurrently, both would skip the checkpoint.
pub struct DatabaseConnection {
    connection: Option<Connection>,
    pub(crate) database: Database,
}

impl DatabaseConnection {
    /// Runs statements, and classifies their error as a failure to `action`.
    pub(crate) fn attempt<T>(
        &self,
        action: &'static str,
        work: impl FnOnce(&Connection) -> rusqlite::Result<T>,
    ) -> Result<T> {
        work(self).map_err(|error| self.database.classify_error(action, &error))
    }

    /// Runs statements on the writer in one transaction.
    pub(crate) fn write<T>(
        &self,
        write: impl FnOnce(&Connection) -> rusqlite::Result<T>,
    ) -> Result<T> {
        transact(self, || {
            write(self).map_err(|error| self.database.commit_error(&error))
        })
    }
}

impl Deref for DatabaseConnection {
    type Target = Connection;

    fn deref(&self) -> &Connection {
        self.connection.as_ref().expect("open until it is dropped")
    }
}

impl Drop for DatabaseConnection {
    fn drop(&mut self) {
        let _turn = self.database.closing.lock();
        self.connection = None;
    }
}

/// A shared record of the first damage detected since a database was opened. It is used to show the error to
/// the user, and does not keep the database open.
#[derive(Clone, Default)]
pub struct DamageRecord(Arc<Mutex<Option<StorageError>>>);

impl DamageRecord {
    pub fn first_error(&self) -> Option<StorageError> {
        self.0.lock().clone()
    }
}

/// The contents of a database's status file.
#[derive(derive_more::Display)]
enum Status {
    /// The database has not been created yet.
    #[display("created")]
    New,
    #[display("created")]
    Created,
    /// A read or write detected damage, so the whole file must be checked.
    #[display("check: {_0}")]
    Check(String),
    /// The database is being quarantined, and some of its files may already have been renamed.
    #[display("quarantine: {_0}")]
    Quarantining(String),
}

impl Status {
    fn read(disk: &dyn Disk, file: &str) -> Result<Status> {
        let Some(bytes) = disk.read(&format!("{file}.status"))? else {
            return Ok(Status::New);
        };

        Ok(match String::from_utf8_lossy(&bytes).split_once(": ") {
            Some(("check", reason)) => Status::Check(reason.to_owned()),
            Some(("quarantine", reason)) => Status::Quarantining(reason.to_owned()),
            _ => Status::Created,
        })
    }

    fn write(&self, disk: &dyn Disk, file: &str) -> Result<()> {
        Ok(disk.write(&format!("{file}.status"), self.to_string().as_bytes())?)
    }
}

enum OpenOutcome {
    Valid(Connection),
    /// A database with no header or tables: either a new file or one that was emptied.
    Empty(Connection),
    Absent,
    Damaged(String),
}

/// Opens the database of `kind`, creating a new one if it is missing or damaged. The returned connection is
/// the writer. Tests set `pages_max` to simulate a disk that is full at this number of pages.
pub fn open(
    disk: &SharedDisk,
    kind: &'static DatabaseKind,
    pages_max: Option<u32>,
) -> Result<(Database, DatabaseConnection, Option<QuarantinedFile>)> {
    let database = Database {
        disk: disk.clone(),
        kind,
        location: Arc::new(disk.sqlite_location(kind.file)),
        damage: DamageRecord::default(),
        must_restart_wal: Arc::default(),
        closing: Arc::default(),
    };

    let mut opened = database.open_or_create();
    if opened.is_err() {
        disk.retry_with_reserve(&mut || opened = database.open_or_create());
    }
    let (connection, quarantined) = opened?;

    let connection = database.attach(connection);
    database.prepare_writer(&connection, pages_max)?;
    if kind.durability == Durability::EachCommit {
        match database.restart_wal(&connection) {
            Err(error) if error.is_retryable() => {
                database.must_restart_wal.store(true, Ordering::Relaxed)
            }
            restarted => restarted?,
        }
    }

    if let Some(quarantined) = &quarantined {
        tracing::error!("{quarantined}");
    }

    match migrations::run(&**disk, &connection, kind.migrations) {
        // The lane can sell without the migration, and tries again at its next start.
        Err(error) if error.is_retryable() => tracing::warn!("a migration was postponed: {error}"),
        migrated => migrated?,
    }
    Ok((database, connection, quarantined))
}

impl Database {
    pub fn file(&self) -> &'static str {
        self.kind.file
    }

    fn attach(&self, connection: Connection) -> DatabaseConnection {
        DatabaseConnection {
            connection: Some(connection),
            database: self.clone(),
        }
    }

    fn open_or_create(&self) -> Result<(Connection, Option<QuarantinedFile>)> {
        let status = Status::read(&*self.disk, self.file())?;
        let reason = match status {
            Status::Quarantining(reason) => reason,
            Status::New => match self.try_open(OpenFlags::SQLITE_OPEN_CREATE)? {
                OpenOutcome::Valid(connection) => {
                    self.set_status(Status::Created)?;
                    return Ok((connection, None));
                }
                OpenOutcome::Empty(connection) => return Ok((self.initialize(connection)?, None)),
                OpenOutcome::Absent => {
                    return Err(self.io_error("open", "it cannot be created here"));
                }
                OpenOutcome::Damaged(reason) => reason,
            },
            Status::Created | Status::Check(_) if self.has_lost_commits()? => {
                "its write-ahead log is damaged".to_owned()
            }
            Status::Created | Status::Check(_) => match self.try_open(OpenFlags::empty())? {
                OpenOutcome::Valid(connection) => {
                    match self.check_if_suspect(&connection, &status)? {
                        None => return Ok((connection, None)),
                        Some(reason) => reason,
                    }
                }
                OpenOutcome::Empty(_) => "it was emptied".to_owned(),
                OpenOutcome::Absent => "it was deleted".to_owned(),
                OpenOutcome::Damaged(reason) => reason,
            },
        };

        let quarantined = self.quarantine(reason)?;
        match self.try_open(OpenFlags::SQLITE_OPEN_CREATE)? {
            OpenOutcome::Empty(connection) => Ok((self.initialize(connection)?, Some(quarantined))),
            _ => Err(self.io_error("begin", "another process is writing to this directory")),
        }
    }

    /// Returns whether SQLite would silently drop durable commits while it recovers from a crash.
    fn has_lost_commits(&self) -> Result<bool> {
        if self
            .disk
            .read(&format!("{}{BROKEN_LOG_SUFFIX}", self.file()))?
            .is_some()
        {
            return Ok(true);
        }

        if !self.kind.has_page_checksums || self.kind.durability != Durability::EachCommit {
            return Ok(false);
        }
        let log = self.disk.read(&format!("{}-wal", self.file()))?;
        Ok(log.is_some_and(checksums::has_lost_commits))
    }

    /// Checks the whole file if damage was detected earlier, and returns a description of any damage found.
    fn check_if_suspect(&self, connection: &Connection, status: &Status) -> Result<Option<String>> {
        let Status::Check(seen) = status else {
            return Ok(None);
        };

        let damage = find_damage(connection, "integrity_check").and_then(|verdict| match verdict {
            None => (self.kind.verify)(connection),
            // The first line only names the database.
            Some(verdict) => Ok(verdict.lines().last().map(str::to_owned)),
        });
        match damage {
            Ok(None) => {
                tracing::warn!(
                    "{} passed its integrity check; the earlier error was: {seen}",
                    self.file()
                );
                self.set_status(Status::Created)?;
                Ok(None)
            }
            Ok(damage) => Ok(damage),
            Err(error) if is_damage(&error) => Ok(Some(error.to_string())),
            Err(error) => Err(self.io_error("check", describe(&self.location, &error))),
        }
    }

    fn try_open(&self, create: OpenFlags) -> Result<OpenOutcome> {
        let flags = OpenFlags::SQLITE_OPEN_READ_WRITE | create;
        let found = self
            .kind
            .connect(&self.location, flags)
            .and_then(|connection| {
                let header = |name| connection.pragma_query_value(None, name, |row| row.get(0));
                let application_id: i64 = header("application_id")?;
                let version: i64 = header("user_version")?;
                let tables: i64 =
                    connection
                        .query_row("SELECT count(*) FROM sqlite_schema", [], |row| row.get(0))?;
                Ok((connection, application_id, version, tables))
            });

        let known = self.kind.newest_version();
        match found {
            Ok((connection, 0, 0, 0)) => Ok(OpenOutcome::Empty(connection)),
            Ok((_, id, _, _)) if id != self.kind.application_id => Ok(OpenOutcome::Damaged(
                "its header does not match this kind of database".to_owned(),
            )),
            Ok((_, _, version, _)) if version > known => Err(StorageError::Newer {
                file: self.file().to_owned(),
                found: version,
                known,
            }),
            Ok((_, _, version, _)) if version < 1 => Ok(OpenOutcome::Damaged(format!(
                "its format {version} is unknown"
            ))),
            Ok((connection, ..)) => Ok(OpenOutcome::Valid(connection)),
            Err(error) if is_damage(&error) => Ok(OpenOutcome::Damaged(error.to_string())),
            // An existing file that cannot be opened (permissions, too many open files) is not damaged.
            Err(error)
                if error.sqlite_error_code() == Some(ErrorCode::CannotOpen)
                    && self.disk.read(self.file())?.is_none() =>
            {
                Ok(OpenOutcome::Absent)
            }
            Err(error) => Err(self.io_error("open", error)),
        }
    }

    /// Atomically writes the schema into an empty database.
    ///
    /// Switching to WAL mode uses a rollback journal, and `synchronous = EXTRA` makes the deletion of that
    /// journal durable. Otherwise, the journal could reappear after a power failure and roll back everything
    /// written since.
    fn initialize(&self, connection: Connection) -> Result<Connection> {
        let DatabaseKind {
            application_id,
            schema,
            ..
        } = self.kind;

        connection
            .pragma_update(None, "synchronous", "EXTRA")
            .and_then(|()| connection.pragma_update(None, "journal_mode", "WAL"))
            .and_then(|()| {
                connection.execute_batch(&format!(
                    "BEGIN IMMEDIATE; {schema};
                     PRAGMA application_id = {application_id};
                     PRAGMA user_version = 1; COMMIT"
                ))
            })
            .map_err(|error| self.commit_error(&error))?;

        self.set_status(Status::Created)?;
        Ok(connection)
    }

    fn prepare_writer(&self, connection: &Connection, pages_max: Option<u32>) -> Result<()> {
        let synchronous = match self.kind.durability {
            Durability::EachCommit => failpoints::instead("commits-not-synced", "OFF", "FULL"),
            Durability::AtCheckpoint => "NORMAL",
        };

        let prepare = || -> rusqlite::Result<String> {
            connection.pragma_update(None, "synchronous", synchronous)?;
            connection.pragma_update(None, "cache_size", -i64::from(self.kind.cache_kib))?;
            connection.pragma_update(None, "journal_size_limit", WAL_SIZE_LIMIT_BYTES)?;
            let pages = self.kind.auto_checkpoint_pages;
            connection.pragma_update(None, "wal_autocheckpoint", pages)?;
            if let Some(pages) = pages_max {
                connection.pragma_update(None, "max_page_count", pages)?;
            }
            connection.pragma_query_value(None, "journal_mode", |row| row.get(0))
        };

        match prepare() {
            Ok(mode) if mode == "wal" => {
                if self.kind.durability == Durability::EachCommit {
                    let log = format!("{}-wal", self.file());
                    self.disk.preallocate(&log, WAL_PREALLOCATED_BYTES);
                }
                Ok(())
            }
            Ok(mode) => Err(self.io_error("open", format!("its journal mode is {mode}, not wal"))),
            Err(error) => Err(self.classify_error("open", &error)),
        }
    }

    /// Durably checkpoints any write-ahead log left by an earlier process, and restarts the log.
    ///
    /// After a failed fsync, the operating system still serves the written data from its cache but never
    /// writes it to disk. Appending after that data would leave a hole in the log, and a power failure would
    /// then lose everything after the hole, even if it was synced.
    fn restart_wal(&self, connection: &Connection) -> Result<()> {
        let checkpoint = || -> rusqlite::Result<()> {
            let pages: i64 =
                connection.query_row("PRAGMA wal_checkpoint(FULL)", [], |row| row.get("log"))?;
            if pages <= 0 {
                return Ok(());
            }
            // The first commit after a full checkpoint restarts the log, so make a commit that changes
            // nothing.
            let version = migrations::schema_version(connection)?;
            connection.pragma_update(None, "user_version", version)
        };
        checkpoint().map_err(|error| self.classify_error("checkpoint", &error))
    }

    /// Checkpoints the write-ahead log and truncates it, so that it holds no earlier version of any page. Call
    /// this on the writer, outside a transaction. Fails if a reader still needs the log.
    pub fn empty_log(&self, writer: &Connection) -> Result<()> {
        match writer.query_row("PRAGMA wal_checkpoint(TRUNCATE)", [], |row| row.get(0)) {
            Ok(0_i64) => Ok(()),
            Ok(_) => Err(self.io_error("checkpoint", "a long read is in progress")),
            Err(error) => Err(self.classify_error("checkpoint", &error)),
        }
    }

    /// Opens an additional connection, for reading or for checkpoints.
    pub fn connect(&self) -> Result<DatabaseConnection> {
        let connection = self
            .kind
            .connect(&self.location, OpenFlags::SQLITE_OPEN_READ_WRITE)
            .map_err(|error| self.classify_error("open", &error))?;
        let connection = self.attach(connection);
        // Disable automatic checkpoints on this connection. They are left to the writer and the checkpointer.
        connection.attempt("open", |it| it.pragma_update(None, "wal_autocheckpoint", 0))?;
        Ok(connection)
    }

    /// Opens an additional read-only connection.
    pub fn connect_reader(&self) -> Result<DatabaseConnection> {
        let connection = self.connect()?;
        connection
            .pragma_update(None, "query_only", true)
            // Use a small cache: every write invalidates a reader's cache, and the operating system caches
            // the pages anyway.
            .and_then(|()| connection.pragma_update(None, "cache_size", -2048))
            .map_err(|error| self.classify_error("open", &error))?;
        Ok(connection)
    }

    /// Runs SQLite's `quick_check` on a new connection, so that every page is read again.
    pub fn check_pages(&self) -> Result<()> {
        let connection = self.connect_reader()?;
        match connection.attempt("check", |it| find_damage(it, "quick_check"))? {
            None => Ok(()),
            Some(damage) => Err(self.record_damage(damage)),
        }
    }

    /// Converts the error of a failed statement to a [`StorageError`]. Corruption is also recorded, so that
    /// the next start checks the whole file.
    pub fn classify_error(&self, action: &'static str, error: &rusqlite::Error) -> StorageError {
        if is_damage(error) || DiskFault::from_error(error).is_some_and(DiskFault::is_retryable) {
            return self.commit_error(error);
        }
        self.io_error(action, describe(&self.location, error))
    }

    /// Converts the error of a failed commit to [`StorageError::Damaged`] or [`StorageError::NotDurable`].
    pub fn commit_error(&self, error: &rusqlite::Error) -> StorageError {
        if is_damage(error) {
            return self.record_damage(error.to_string());
        }
        not_durable_error(&self.location, self.file(), error)
    }

    /// Records damage, so that the next start checks the whole file.
    pub fn record_damage(&self, reason: String) -> StorageError {
        tracing::error!("{} is damaged: {reason}", self.file());
        if let Err(error) = self.set_status(Status::Check(reason.clone())) {
            tracing::error!("the next start will not check {}: {error}", self.file());
        }
        let error = StorageError::damaged(self.file(), reason);
        self.damage.0.lock().get_or_insert(error.clone());
        error
    }

    pub fn damage_record(&self) -> DamageRecord {
        self.damage.clone()
    }

    pub fn io_error(&self, action: &'static str, reason: impl ToString) -> StorageError {
        StorageError::io(action, self.location.path.display(), reason)
    }

    /// Waits until the device has finished the last commit.
    pub async fn wait_for_flush(&self) {
        self.disk.flushed().await;
    }

    pub fn closed_error(&self) -> StorageError {
        StorageError::Closed {
            file: self.file().to_owned(),
        }
    }

    fn set_status(&self, status: Status) -> Result<()> {
        status.write(&*self.disk, self.file())
    }

    /// Quarantines the database file and its write-ahead log. The order of the renames does not matter. If
    /// the process crashes partway through, the status file tells the lane to finish them at the next start.
    fn quarantine(&self, reason: String) -> Result<QuarantinedFile> {
        if self.file() == crate::journal::JOURNAL.file {
            crate::journal::salvage::announce_quarantine(&*self.disk)?;
        }
        self.set_status(Status::Quarantining(reason.clone()))?;

        let quarantine_file = |suffix: &str| {
            let file = format!("{}{suffix}", self.file());
            match self.disk.quarantine(&file) {
                Ok(name) => Ok(Some(name)),
                Err(error) if error.source.kind() == std::io::ErrorKind::NotFound => Ok(None),
                Err(error) => Err(error),
            }
        };

        let moved_to = quarantine_file("")?;
        let log_moved_to = quarantine_file("-wal")?;
        quarantine_file("-shm")?;
        self.disk
            .remove(&format!("{}{BROKEN_LOG_SUFFIX}", self.file()))?;

        Ok(QuarantinedFile {
            file: self.file().to_owned(),
            moved_to,
            log_moved_to,
            reason,
        })
    }
}

/// Makes the next start check the whole of a database, and quarantine it if it is damaged.
pub fn request_check(disk: &dyn Disk, file: &str, reason: &str) -> Result<()> {
    Status::Check(reason.to_owned()).write(disk, file)
}

/// Makes the next start quarantine a database. Returns the error with which this start should fail.
pub fn request_quarantine(disk: &dyn Disk, file: &str, reason: &str) -> StorageError {
    let written = Status::Quarantining(reason.to_owned()).write(disk, file);

    written.err().unwrap_or(StorageError::damaged(file, reason))
}

/// Returns whether the next start will check or quarantine a database.
pub fn is_suspect(disk: &dyn Disk, file: &str) -> bool {
    matches!(
        Status::read(disk, file),
        Ok(Status::Check(_) | Status::Quarantining(_))
    )
}

impl DatabaseKind {
    pub(crate) fn newest_version(&self) -> i64 {
        1 + self.migrations.len() as i64
    }

    pub(crate) fn connect(
        &self,
        location: &SqliteLocation,
        flags: OpenFlags,
    ) -> rusqlite::Result<Connection> {
        let SqliteLocation { path, vfs } = location;
        let flags = flags | OpenFlags::SQLITE_OPEN_NO_MUTEX;
        let connection = match vfs.as_deref() {
            vfs if self.has_page_checksums => checksums::open(path, flags, vfs),
            Some(vfs) => Connection::open_with_flags_and_vfs(path, flags, vfs),
            None => Connection::open_with_flags(path, flags),
        }?;

        // These settings are common to all databases.
        connection.busy_timeout(BUSY_TIMEOUT)?;
        connection.set_prepared_statement_cache_capacity(CACHED_STATEMENTS_MAX);
        // Avoid recompiling a cached statement when a different LIMIT is bound.
        connection.set_db_config(DbConfig::SQLITE_DBCONFIG_ENABLE_QPSG, true)?;
        // Detect damaged cells when a page is read, before they can misdirect a search.
        connection.pragma_update(None, "cell_size_check", true)?;
        connection.pragma_update(None, "temp_store", "MEMORY")?;
        // On macOS, a plain fsync leaves commits and checkpoints in the drive's cache. Other systems ignore this.
        connection.pragma_update(None, "fullfsync", true)?;
        Ok(connection)
    }
}

/// Like [`Database::classify_error`], for a file that is only being inspected.
pub(crate) fn inspection_error(
    action: &'static str,
    file: &str,
    error: &rusqlite::Error,
) -> StorageError {
    if is_damage(error) {
        StorageError::damaged(file, error)
    } else {
        StorageError::io(action, file, error)
    }
}

/// Runs one of SQLite's checks, and describes the first damage that it finds.
pub(crate) fn find_damage(
    connection: &Connection,
    check: &str,
) -> rusqlite::Result<Option<String>> {
    let verdict: String =
        connection.query_row(&format!("PRAGMA {check}(1)"), [], |row| row.get(0))?;
    Ok((verdict != "ok").then_some(verdict))
}

/// Builds a `SQLITE_CORRUPT` error for damage that SQLite itself does not detect.
pub(crate) fn corruption_error(reason: String) -> rusqlite::Error {
    rusqlite::Error::SqliteFailure(ffi::Error::new(ffi::SQLITE_CORRUPT), Some(reason))
}

pub(crate) fn is_damage(error: &rusqlite::Error) -> bool {
    let code = error.sqlite_error_code();
    let is_seen = matches!(
        code,
        Some(ErrorCode::DatabaseCorrupt | ErrorCode::NotADatabase)
    );
    // SQLite stores each value with its type, so a type mismatch indicates corruption.
    is_seen || {
        use rusqlite::Error::{IntegralValueOutOfRange, InvalidColumnType, Utf8Error};
        matches!(
            error,
            InvalidColumnType(..) | IntegralValueOutOfRange(..) | Utf8Error(..)
        )
    }
}

/// A disk failure that caused a SQLite operation to fail.
#[derive(Clone, Copy)]
enum DiskFault {
    Full,
    /// A write failed for a reason that SQLite does not report, such as a hardware fault, a quota or a file
    /// size limit.
    WriteFailed,
    /// An fsync failed, so data that was already written may be lost.
    SyncFailed,
    ReadFailed,
}

impl DiskFault {
    /// Returns the disk fault behind a SQLite error, if any.
    fn from_error(error: &rusqlite::Error) -> Option<DiskFault> {
        let code = error.sqlite_error()?;
        match (code.code, code.extended_code.get()) {
            (ErrorCode::DiskFull, _) => Some(DiskFault::Full),
            // The WAL index is created when a database is opened and grows later, so resizing it counts as a
            // write.
            (_, ffi::SQLITE_IOERR_WRITE | ffi::SQLITE_IOERR_SHMSIZE) => {
                Some(DiskFault::WriteFailed)
            }
            (_, ffi::SQLITE_IOERR_FSYNC | ffi::SQLITE_IOERR_DIR_FSYNC) => {
                Some(DiskFault::SyncFailed)
            }
            (_, ffi::SQLITE_IOERR_READ | ffi::SQLITE_IOERR_SHORT_READ) => {
                Some(DiskFault::ReadFailed)
            }
            _ => None,
        }
    }

    /// Returns whether retrying the write can make it durable.
    fn is_retryable(self) -> bool {
        matches!(self, DiskFault::Full | DiskFault::WriteFailed)
    }

    /// Explains to the user what happened, whether data was lost, and what to do.
    fn describe(self, dir: &Path) -> String {
        let dir = dir.display();
        match self {
            DiskFault::Full => {
                format!("the disk is full: free up space in {dir}; no acknowledged data was lost")
            }
            DiskFault::WriteFailed => format!(
                "the disk rejected a write (hardware fault, quota or file size limit): no \
                 acknowledged data was lost, and the write will be retried. If this \
                 continues, check the system log, then replace the disk or free up space in \
                 {dir}"
            ),
            DiskFault::SyncFailed => format!(
                "the disk failed to sync a write: no acknowledged data was lost, and the \
                 write was discarded. Check the system log, back up {dir} and replace the \
                 disk"
            ),
            DiskFault::ReadFailed => format!(
                "the disk failed a read: nothing was changed. Restart this lane; if it \
                 happens again, check the system log, back up {dir} and replace the disk"
            ),
        }
    }
}

/// Describes a SQLite error, with advice for the user if it was caused by a disk fault.
fn describe(location: &SqliteLocation, error: &rusqlite::Error) -> String {
    match (DiskFault::from_error(error), location.path.parent()) {
        (Some(fault), Some(dir)) => fault.describe(dir),
        _ => error.to_string(),
    }
}

/// Builds the error for a failed write to `file` at `location`.
pub(crate) fn not_durable_error(
    location: &SqliteLocation,
    file: &str,
    error: &rusqlite::Error,
) -> StorageError {
    StorageError::NotDurable {
        file: file.to_owned(),
        reason: describe(location, error),
        is_retryable: DiskFault::from_error(error).is_some_and(DiskFault::is_retryable),
    }
}

/// Runs `write` in a single atomic transaction.
pub fn transact<T, E: From<StorageError>>(
    connection: &DatabaseConnection,
    write: impl FnOnce() -> Result<T, E>,
) -> Result<T, E> {
    let mut write = Some(write);
    let mut outcome = None;
    transact_dyn(connection, &mut || {
        outcome = write.take().map(|write| write());
        matches!(outcome, Some(Ok(_)))
    })?;
    outcome.expect("the closure is called exactly once")
}

/// The body of [`transact`]. This function is not generic, so it is compiled only once. `write` returns
/// whether to commit.
fn transact_dyn(connection: &DatabaseConnection, write: &mut dyn FnMut() -> bool) -> Result<()> {
    let database = &connection.database;
    if database.must_restart_wal.load(Ordering::Relaxed) {
        database.restart_wal(connection)?;
        database.must_restart_wal.store(false, Ordering::Relaxed);
    }

    connection.attempt("write", |it| run_cached(it, "BEGIN IMMEDIATE", []))?;
    let outcome = if !write() {
        Ok(())
    } else if connection.is_autocommit() {
        // The caller ignored a failure, and SQLite has rolled back the transaction.
        Err(database.io_error(
            "continue using",
            "an operation in a transaction failed, most likely a disk read; the transaction \
             was rolled back and nothing was changed. Check the system log",
        ))
    } else {
        run_cached(connection, "COMMIT", []).map_err(|error| database.commit_error(&error))
    };

    // Roll back if the transaction is still open. After some errors, such as a full disk, SQLite has already
    // rolled it back.
    if !connection.is_autocommit() {
        connection.attempt("undo", |it| run_cached(it, "ROLLBACK", []))?;
    }
    debug_assert!(connection.is_autocommit(), "no transaction is left open");
    outcome
}

pub(crate) fn run_cached(
    connection: &Connection,
    sql: &str,
    params: impl Params,
) -> rusqlite::Result<()> {
    connection.prepare_cached(sql)?.execute(params).map(drop)
}

/// Returns the first column of a query's first row, if there is one.
pub(crate) fn query_value<T: FromSql>(
    connection: &Connection,
    sql: &str,
    params: impl Params,
) -> rusqlite::Result<Option<T>> {
    connection
        .prepare_cached(sql)?
        .query_row(params, |row| row.get(0))
        .optional()
}

/// The number of pages written to the write-ahead log between checkpoints.
const CHECKPOINT_PAGES: u64 = 1000;
/// The number of pages after which the writer runs a checkpoint itself, delaying one commit. This bounds the
/// log when continuous commits keep the background checkpoint from finishing.
const CHECKPOINT_WAIT_PAGES: u64 = 16 * CHECKPOINT_PAGES;
pub(crate) const PAGE_BYTES: u64 = 4096;
/// The estimated number of extra pages that a commit writes for the B-tree path to its rows.
const COMMIT_PAGES: u64 = 3;

/// Checkpoints the write-ahead log on a separate worker, so that commits do not wait for it. SQLite allows
/// commits during a passive checkpoint.
pub(crate) struct Checkpointer {
    wake: mpsc::Sender<()>,
    /// The estimated number of pages written since the checkpointer was last woken.
    pages: u64,
    /// The estimated number of pages written since the writer last ran a checkpoint itself.
    pages_since_sync_checkpoint: u64,
}

impl Checkpointer {
    pub fn start(database: &Database) -> Result<Checkpointer> {
        let connection = database.connect()?;
        let (wake, mut woken) = mpsc::channel(1);

        database.disk.spawn_worker(
            &format!("{} checkpoints", database.file()),
            Box::pin(async move {
                while woken.recv().await.is_some() {
                    checkpoint_passively(&connection);
                }
            }),
        );

        Ok(Checkpointer {
            wake,
            pages: 0,
            pages_since_sync_checkpoint: 0,
        })
    }

    /// Records a commit whose rows total `bytes` bytes, and triggers a checkpoint if one is due. Call this
    /// after responding to the commit's requests.
    pub fn record_commit(&mut self, bytes: usize, writer: &DatabaseConnection) {
        let pages = COMMIT_PAGES + bytes as u64 / PAGE_BYTES;
        self.pages += pages;
        self.pages_since_sync_checkpoint += pages;
        if self.pages_since_sync_checkpoint >= CHECKPOINT_WAIT_PAGES {
            // No writes can happen during this checkpoint, so it completes and the log restarts.
            checkpoint_passively(writer);
            self.pages_since_sync_checkpoint = 0;
            self.pages = 0;
        } else if self.pages >= CHECKPOINT_PAGES && self.wake.try_send(()).is_ok() {
            self.pages = 0;
        }
    }
}

fn checkpoint_passively(connection: &DatabaseConnection) {
    let done = connection.query_row("PRAGMA wal_checkpoint(PASSIVE)", [], |_| Ok(()));
    // No data is lost: the write-ahead log keeps growing until a checkpoint succeeds.
    if let Err(error) = done {
        let error = connection.database.classify_error("checkpoint", &error);
        tracing::warn!("{error}");
    }
}
