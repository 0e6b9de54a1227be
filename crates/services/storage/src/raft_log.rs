//! On-disk storage for the Raft log and vote: numbered blobs and a few named values, which only `consensus`
//! interprets.
//!
//! Invariants: writes take effect in submission order, and a write is acknowledged only when it and all
//! earlier writes are durable. A write that the disk rejects, for example because it is full, is retried
//! until it succeeds. After any other failure, all writes fail until the log is reopened, so the log never
//! has a hole.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use parking_lot::Mutex;
use providers::SharedDisk;
use rusqlite::{Connection, params};
use tokio::sync::mpsc;

use crate::database::{
    self, Checkpointer, DamageRecord, Database, DatabaseConnection, DatabaseKind, Durability,
    corruption_error, query_value, run_cached,
};
use crate::{QuarantinedFile, Result, StorageError, WriteRetry};

/// The capacity of the write queue. When it is full, callers wait.
const QUEUE_WRITES_MAX: usize = 4096;
/// The maximum number of writes in one commit.
const GROUP_WRITES_MAX: usize = 512;
/// The maximum number of purged entries to delete in one transaction. An entry holds a whole sale, whose pages
/// must be read from the disk to free them. Appends and heartbeats wait meanwhile, so a long wait causes an election.
const PURGE_ENTRIES_MAX: u64 = 32;

pub(crate) const RAFT_LOG: DatabaseKind = DatabaseKind {
    file: "raft.db",
    application_id: 0x4c4e_4d52, // "LNMR" in ASCII.
    migrations: &[],
    schema: "CREATE TABLE log (idx INTEGER PRIMARY KEY, bytes BLOB NOT NULL);
        CREATE TABLE value (name TEXT PRIMARY KEY, bytes BLOB NOT NULL) WITHOUT ROWID",
    durability: Durability::EachCommit,
    auto_checkpoint_pages: 0,
    has_page_checksums: true,
    cache_kib: 2048,
    verify: find_hole,
};

/// The name of the stored value that holds the index up to which the log has been purged.
const PURGED_TO: &str = "purged-to";

/// A change to the Raft log.
#[derive(Clone, Debug, PartialEq, Eq, strum::EnumIs)]
pub enum RaftWrite {
    /// Appends entries, given as index and bytes. They must directly follow the existing entries.
    Append(Vec<(u64, Vec<u8>)>),
    /// Removes all entries from this index on.
    TruncateFrom(u64),
    /// Purges all entries up to and including this index, and sets a named value in the same atomic write.
    /// The space is reclaimed incrementally.
    PurgeTo(u64, &'static str, Vec<u8>),
    /// Sets a named value.
    Set(&'static str, Vec<u8>),
    /// Sets a named value that does not have to be durable immediately. It is stored with the next write.
    SetLazily(&'static str, Vec<u8>),
}

type Callback = Box<dyn FnOnce(Result<()>) + Send>;

/// A cloneable handle to the Raft log. The worker stops when the last handle is dropped.
#[derive(Clone)]
pub struct RaftLogDb {
    writes: mpsc::Sender<(RaftWrite, Callback)>,
    database: Database,
    reader: Arc<Mutex<DatabaseConnection>>,
}

impl RaftLogDb {
    /// Opens or creates the Raft log in a lane's data directory.
    ///
    /// A damaged log is quarantined and reported to the caller. The node has then lost its vote, so it must
    /// never vote again under the same id.
    pub fn open(
        disk: SharedDisk,
        retry: WriteRetry,
    ) -> Result<(RaftLogDb, Option<QuarantinedFile>)> {
        RaftLogDb::open_with_limits(disk, retry, None)
    }

    pub(crate) fn open_with_limits(
        disk: SharedDisk,
        retry: WriteRetry,
        pages_max: Option<u32>,
    ) -> Result<(RaftLogDb, Option<QuarantinedFile>)> {
        let (database, connection, quarantined) = database::open(&disk, &RAFT_LOG, pages_max)?;
        let reader = Arc::new(Mutex::new(database.connect_reader()?));
        let (writes, mut queue) = mpsc::channel(QUEUE_WRITES_MAX);
        let mut writer = Writer {
            checkpointer: Checkpointer::start(&database)?,
            purging: connection.attempt("read", has_purged_entries)?,
            connection,
            lazy: BTreeMap::new(),
            failed: None,
            retry,
        };

        disk.spawn_worker(
            "raft-log",
            Box::pin(async move {
                let mut group = Vec::with_capacity(GROUP_WRITES_MAX);
                loop {
                    writer.purge_while(|| queue.is_empty() && !queue.is_closed());
                    if queue.recv_many(&mut group, GROUP_WRITES_MAX).await == 0 {
                        break;
                    }
                    writer.commit(&mut group).await;
                }
                writer.flush();
            }),
        );

        Ok((
            RaftLogDb {
                writes,
                database,
                reader,
            },
            quarantined,
        ))
    }

    /// Queues a write. `done` is called when the write is durable or has failed.
    pub async fn submit(&self, write: RaftWrite, done: impl FnOnce(Result<()>) + Send + 'static) {
        if let Err(mpsc::error::SendError((_, done))) =
            self.writes.send((write, Box::new(done))).await
        {
            done(Err(self.database.closed_error()));
        }
    }

    /// Returns a named value as of the last durable write.
    pub fn read_value(&self, name: &str) -> Result<Option<Vec<u8>>> {
        self.reader
            .lock()
            .attempt("read", |reader| value(reader, name))
    }

    /// Returns the index of the last entry, or `None` if the log is empty.
    pub fn last_index(&self) -> Result<Option<u64>> {
        self.reader.lock().attempt("read", |reader| {
            let last = query_value(reader, "SELECT idx FROM log ORDER BY idx DESC LIMIT 1", [])?;
            let purged = purged_to(reader)?;
            Ok(last.filter(|index| Some(*index) > purged))
        })
    }

    /// Returns the shared record of the first damage detected in the log.
    pub fn damage_record(&self) -> DamageRecord {
        self.database.damage_record()
    }

    /// Returns the durable, unpurged entries in `range`, in order, up to `bytes_max` bytes. The first entry
    /// is returned even if it is larger.
    pub fn read(&self, range: Range<u64>, bytes_max: usize) -> Result<Vec<(u64, Vec<u8>)>> {
        self.reader.lock().attempt("read", |reader| {
            let purged = purged_to(reader)?.map_or(0, |index| index + 1);
            let end = range.end.min(i64::MAX as u64);
            let mut select = reader.prepare_cached(
                "SELECT idx, bytes FROM log WHERE idx >= ?1 AND idx < ?2 ORDER BY idx",
            )?;
            let mut rows = select.query(params![range.start.max(purged), end])?;

            let mut entries: Vec<(u64, Vec<u8>)> = Vec::new();
            let mut bytes_total = 0;
            while let Some(row) = rows.next()? {
                let index: u64 = row.get(0)?;
                let bytes: Vec<u8> = row.get(1)?;
                if entries
                    .last()
                    .is_some_and(|(before, _)| index != before + 1)
                {
                    return Err(corruption_error(format!(
                        "its entries before {index} are missing"
                    )));
                }

                bytes_total += bytes.len();
                if bytes_total > bytes_max && !entries.is_empty() {
                    break;
                }
                entries.push((index, bytes));
            }

            Ok(entries)
        })
    }
}

fn value(connection: &Connection, name: &str) -> rusqlite::Result<Option<Vec<u8>>> {
    query_value(
        connection,
        "SELECT bytes FROM value WHERE name = ?1",
        [name],
    )
}

/// Describes the first hole in the log, if any.
fn find_hole(connection: &Connection) -> rusqlite::Result<Option<String>> {
    let purged = purged_to(connection)?;
    let mut entries = connection.prepare("SELECT idx FROM log ORDER BY idx")?;
    let mut rows = entries.query([])?;

    let mut before: Option<u64> = None;
    while let Some(row) = rows.next()? {
        let index: u64 = row.get(0)?;
        // Some purged entries may already have been deleted, so gaps among them are expected.
        let before = before
            .replace(index)
            .filter(|before| Some(*before) > purged);
        if before.is_some_and(|before| index != before + 1) {
            return Ok(Some(format!("its entries before {index} are missing")));
        }
    }

    Ok(None)
}

fn purged_to(connection: &Connection) -> rusqlite::Result<Option<u64>> {
    let index = value(connection, PURGED_TO)?.map(|bytes| bytes.try_into().map(u64::from_be_bytes));
    let unreadable = |_| corruption_error("its purged index is unreadable".to_owned());
    index.transpose().map_err(unreadable)
}

fn has_purged_entries(connection: &Connection) -> rusqlite::Result<bool> {
    let Some(purged) = purged_to(connection)? else {
        return Ok(false);
    };
    connection.query_row(
        "SELECT EXISTS (SELECT 1 FROM log WHERE idx <= ?1)",
        [purged],
        |row| row.get(0),
    )
}

/// The log's only writer, which runs on the worker.
struct Writer {
    connection: DatabaseConnection,
    checkpointer: Checkpointer,
    /// Whether purged entries remain to be deleted.
    purging: bool,
    /// Values to store with the next write.
    lazy: BTreeMap<&'static str, Vec<u8>>,
    /// The error that stopped all further writes.
    failed: Option<StorageError>,
    retry: WriteRetry,
}

impl Writer {
    /// Writes the whole group in one commit, then calls the callbacks in order.
    async fn commit(&mut self, group: &mut Vec<(RaftWrite, Callback)>) {
        let mut writes = Vec::with_capacity(group.len());
        let mut callbacks = Vec::with_capacity(group.len());
        for (write, done) in group.drain(..) {
            match write {
                RaftWrite::SetLazily(name, bytes) => {
                    self.lazy.insert(name, bytes);
                }
                write => writes.push(write),
            }
            callbacks.push(done);
        }

        let outcome = match &self.failed {
            Some(error) => Err(error.clone()),
            None if writes.is_empty() => Ok(()),
            None => self.write_with_retry(&writes).await,
        };
        self.failed = outcome.clone().err();

        if !writes.is_empty() {
            self.connection.database.wait_for_flush().await;
        }
        for done in callbacks {
            done(outcome.clone());
        }

        if !writes.is_empty() {
            let bytes = writes.iter().map(write_size_bytes).sum();
            self.checkpointer.record_commit(bytes, &self.connection);
        }
    }

    async fn write_with_retry(&mut self, writes: &[RaftWrite]) -> Result<()> {
        loop {
            match self.write(writes) {
                Err(error) if self.retry.wait_to_retry(&error).await => {}
                written => return written,
            }
        }
    }

    fn write(&mut self, writes: &[RaftWrite]) -> Result<()> {
        debug_assert!(
            self.failed.is_none(),
            "a write after a failure would leave a hole in the log"
        );

        self.connection.write(|connection| {
            for (name, bytes) in &self.lazy {
                set_value(connection, name, bytes)?;
            }
            writes.iter().try_for_each(|write| apply(connection, write))
        })?;

        self.lazy.clear();
        self.purging |= writes.iter().any(RaftWrite::is_purge_to);
        Ok(())
    }

    /// Deletes purged entries in batches for as long as `idle` returns true.
    fn purge_while(&mut self, idle: impl Fn() -> bool) {
        while self.purging && self.failed.is_none() && idle() {
            match self.connection.write(remove_some_purged) {
                Ok(removed) => self.purging = removed > 0,
                Err(error) => {
                    // The deletion is retried after the next purge. Until then, the leftover entries only
                    // waste space.
                    tracing::warn!("could not delete purged log entries: {error}");
                    self.purging = false;
                }
            }
        }
    }

    /// Writes any pending lazy values before the worker exits.
    fn flush(&mut self) {
        if self.failed.is_none()
            && !self.lazy.is_empty()
            && let Err(error) = self.write(&[])
        {
            tracing::warn!("{error}");
        }
    }
}

fn write_size_bytes(write: &RaftWrite) -> usize {
    match write {
        RaftWrite::Append(entries) => entries.iter().map(|(_, bytes)| bytes.len()).sum(),
        RaftWrite::TruncateFrom(_) => 0,
        RaftWrite::PurgeTo(_, _, bytes)
        | RaftWrite::Set(_, bytes)
        | RaftWrite::SetLazily(_, bytes) => bytes.len(),
    }
}

fn apply(connection: &Connection, write: &RaftWrite) -> rusqlite::Result<()> {
    match write {
        RaftWrite::Append(entries) => {
            let mut insert =
                connection.prepare_cached("INSERT INTO log (idx, bytes) VALUES (?1, ?2)")?;
            entries
                .iter()
                .try_for_each(|(index, bytes)| insert.execute(params![index, bytes]).map(drop))
        }
        RaftWrite::TruncateFrom(index) => {
            run_cached(connection, "DELETE FROM log WHERE idx >= ?1", [index])
        }
        RaftWrite::PurgeTo(index, name, bytes) => {
            set_value(connection, PURGED_TO, &index.to_be_bytes())?;
            set_value(connection, name, bytes)
        }
        RaftWrite::Set(name, bytes) | RaftWrite::SetLazily(name, bytes) => {
            set_value(connection, name, bytes)
        }
    }
}

fn set_value(connection: &Connection, name: &str, bytes: &[u8]) -> rusqlite::Result<()> {
    run_cached(
        connection,
        "INSERT INTO value (name, bytes) VALUES (?1, ?2)
             ON CONFLICT (name) DO UPDATE SET bytes = excluded.bytes",
        params![name, bytes],
    )
}

/// Deletes the oldest purged entries and returns how many were deleted.
fn remove_some_purged(connection: &Connection) -> rusqlite::Result<usize> {
    let Some(purged) = purged_to(connection)? else {
        return Ok(0);
    };
    let first: Option<u64> =
        connection.query_row("SELECT min(idx) FROM log", [], |row| row.get(0))?;
    let Some(first) = first.filter(|first| *first <= purged) else {
        return Ok(0);
    };
    let end = purged.min(first + PURGE_ENTRIES_MAX - 1);
    connection.execute("DELETE FROM log WHERE idx <= ?1", [end])
}
