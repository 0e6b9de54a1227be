//! openraft's log and vote storage, implemented on [`storage::RaftLogDb`].
//!
//! Invariant: an entry is readable as soon as `append` returns, but durable only once its callback fires. The
//! newest entries, including all that are not yet durable, are cached in memory, so replication and apply
//! rarely read from disk.

use std::collections::{BTreeMap, VecDeque};
use std::fmt::Debug;
use std::io;
use std::ops::{Bound, Range, RangeBounds};
use std::sync::Arc;

use futures::{Stream, stream};
use openraft::entry::RaftEntry;
use openraft::storage::{IOFlushed, RaftLogReader, RaftLogStorage};
use openraft::{LogState, OptionalSend};
use parking_lot::Mutex;
use providers::SharedDisk;
use storage::{DamageRecord, QuarantinedFile, RaftLogDb, RaftWrite, StorageError, WriteRetry};
use tokio::sync::oneshot;

use crate::codec::{decode, encode};
use crate::types::{LogEntry, LogId, NodeId, Types, Vote};

/// The cache size above which durable entries are evicted.
const CACHE_BYTES_MAX: usize = 8 * 1024 * 1024;
/// The maximum number of bytes per disk read, although a single entry may exceed it. This limit also applies
/// to append requests, so that a slow link can deliver a request before it times out.
const READ_BYTES_MAX: usize = 256 * 1024;
/// The maximum number of entries per disk read.
const READ_ENTRIES_MAX: u64 = 512;

const NODE_KEY: &str = "node";
const VOTE_KEY: &str = "vote";
const COMMITTED_KEY: &str = "committed";
const PURGED_KEY: &str = "purged";

/// A handle to the log; clones share it.
#[derive(Clone)]
pub struct LogStore {
    db: RaftLogDb,
    log: Arc<Mutex<Log>>,
}

/// The in-memory state of the log.
#[derive(Default)]
struct Log {
    vote: Option<Vote>,
    committed: Option<LogId>,
    purged: Option<LogId>,
    /// The last entry, or the last purged entry if the log is empty.
    last: Option<LogId>,
    recent: TailCache,
}

/// A cache of the newest entries: a contiguous tail of the log, with each entry's encoded size.
#[derive(Default)]
struct TailCache {
    entries: BTreeMap<u64, (LogEntry, usize)>,
    bytes: usize,
    /// Entries up to this index are durable.
    durable: Option<u64>,
}

impl TailCache {
    fn push(&mut self, entry: LogEntry, bytes: usize) {
        self.bytes += bytes;
        self.entries.insert(entry.log_id.index(), (entry, bytes));
    }

    /// Marks all entries up to `last` as durable, then evicts the oldest entries until the cache is within
    /// its size limit.
    fn set_durable(&mut self, last: &LogId) {
        // If the entry has since been overwritten, its replacement is not necessarily durable.
        let is_same = |(entry, _): &(LogEntry, usize)| entry.log_id == *last;
        if !self.entries.get(&last.index()).is_some_and(is_same) {
            return;
        }

        self.durable = self.durable.max(Some(last.index()));
        while self.bytes > CACHE_BYTES_MAX
            && let Some(first) = self.entries.first_entry()
            && Some(*first.key()) <= self.durable
        {
            self.bytes -= first.remove().1;
        }
    }

    fn truncate_from(&mut self, index: u64) {
        for (_, bytes) in self.entries.split_off(&index).into_values() {
            self.bytes -= bytes;
        }
        self.durable = self.durable.min(index.checked_sub(1));
    }

    fn purge_to(&mut self, index: u64) {
        let kept = self.entries.split_off(&(index + 1));
        let purged = std::mem::replace(&mut self.entries, kept);
        self.bytes -= purged.values().map(|(_, bytes)| bytes).sum::<usize>();
    }
}

impl LogStore {
    /// Hides the saved commit index from openraft, which then does not apply anything at startup.
    pub fn forget_committed(&self) {
        self.log.lock().committed = None;
    }

    /// Opens the log, and reports whether a corrupt log file was quarantined.
    pub fn open(
        disk: SharedDisk,
        free_space: WriteRetry,
    ) -> Result<(LogStore, Option<QuarantinedFile>), StorageError> {
        let (db, quarantined) = RaftLogDb::open(disk, free_space)?;
        let log = Log {
            vote: read_value(&db, VOTE_KEY)?,
            committed: read_value(&db, COMMITTED_KEY)?,
            purged: read_value(&db, PURGED_KEY)?,
            ..Log::default()
        };
        let store = LogStore {
            db,
            log: Arc::new(Mutex::new(log)),
        };

        let last_entry = match store.db.last_index()? {
            Some(last) => store.read_disk(last..last + 1, usize::MAX)?.pop(),
            None => None,
        };
        let mut log = store.log.lock();
        log.last = last_entry.map(|entry| entry.log_id).or(log.purged);
        drop(log);
        Ok((store, quarantined))
    }

    /// Returns the node's id. A log that has none takes `unused`.
    pub async fn node_id(&self, unused: NodeId) -> Result<NodeId, StorageError> {
        if let Some(id) = read_value(&self.db, NODE_KEY)? {
            return Ok(id);
        }

        // The id becomes durable with the node's first promise, so a full disk does not hold up the start.
        let write = RaftWrite::SetLazily(NODE_KEY, encode(&unused));
        self.db.submit(write, |_| ()).await;
        Ok(unused)
    }

    /// Whether the log is unused, meaning that no vote or entry has ever been written.
    pub fn is_pristine(&self) -> bool {
        let log = self.log.lock();
        log.vote.is_none() && log.last.is_none()
    }

    /// Returns the index of the last entry, including purged ones, or 0 if there has never been one.
    pub fn last_index(&self) -> u64 {
        self.log.lock().last.map_or(0, |last| last.index())
    }

    /// Returns the term of the stored vote, or 0 if there is none.
    pub fn term(&self) -> u64 {
        self.log.lock().vote.map_or(0, |vote| vote.leader_id.term)
    }

    /// Returns the handle that records the first corruption found in the log.
    pub fn damage_detector(&self) -> DamageRecord {
        self.db.damage_record()
    }

    /// Returns the index of the last entry that was purged.
    pub fn purged_index(&self) -> Option<u64> {
        self.log.lock().purged.map(|purged| purged.index())
    }

    fn read_disk(
        &self,
        range: Range<u64>,
        bytes_max: usize,
    ) -> Result<Vec<LogEntry>, StorageError> {
        let entries = self.db.read(range, bytes_max)?;
        entries
            .into_iter()
            .map(|(index, bytes)| {
                decode(&bytes).map_err(|error| unreadable(format!("entry {index}: {error}")))
            })
            .collect()
    }

    /// Reads entries from the start of `range`, stopping early if the disk read would exceed `bytes_max`.
    fn read(&self, range: Range<u64>, bytes_max: usize) -> io::Result<Vec<LogEntry>> {
        let (recent, recent_from): (Vec<LogEntry>, u64) = {
            let log = self.log.lock();
            let entries = &log.recent.entries;
            let from = entries.keys().next().copied().unwrap_or(u64::MAX);
            let wanted = range.start.max(from)..range.end.max(from).max(range.start);
            let recent = entries.range(wanted);
            (recent.map(|(_, (entry, _))| entry.clone()).collect(), from)
        };

        let disk_end = range.end.min(recent_from);
        if range.start >= disk_end {
            return Ok(recent);
        }

        let older = self.read_disk(range.start..disk_end, bytes_max);
        let mut entries = older.map_err(io::Error::other)?;
        let is_partial = entries
            .last()
            .is_some_and(|entry| entry.log_id.index() + 1 < disk_end);
        if !is_partial {
            entries.extend(recent);
        }
        Ok(entries)
    }

    /// Reads a bounded batch from the start of `range`. Returns at least one entry if any exists.
    fn read_some(&self, range: Range<u64>) -> io::Result<Vec<LogEntry>> {
        let end = range.end.min(range.start.saturating_add(READ_ENTRIES_MAX));
        let mut entries = self.read(range.start..end, READ_BYTES_MAX)?;

        let mut bytes = 0;
        let fitting = entries.iter().position(|entry| {
            bytes += payload_bytes(entry);
            bytes > READ_BYTES_MAX
        });
        entries.truncate(fitting.unwrap_or(entries.len()).max(1));
        Ok(entries)
    }

    /// Submits a write and waits until it and all earlier writes are durable.
    async fn write(&self, write: RaftWrite) -> io::Result<()> {
        let (done, outcome) = oneshot::channel();
        let report = |result| {
            // The receiver is gone if the node is shutting down.
            let _ = done.send(result);
        };
        self.db.submit(write, report).await;
        let outcome = outcome.await.map_err(io::Error::other)?;
        outcome.map_err(io::Error::other)
    }
}

fn unreadable(reason: String) -> StorageError {
    StorageError::Damaged {
        file: "raft.db".to_owned(),
        reason,
    }
}

fn read_value<T: serde::de::DeserializeOwned>(
    db: &RaftLogDb,
    name: &str,
) -> Result<Option<T>, StorageError> {
    let Some(bytes) = db.read_value(name)? else {
        return Ok(None);
    };
    decode(&bytes)
        .map(Some)
        .map_err(|error| unreadable(format!("{name}: {error}")))
}

fn payload_bytes(entry: &LogEntry) -> usize {
    match &entry.payload {
        openraft::EntryPayload::Normal(payload) => payload.0.len(),
        openraft::EntryPayload::Blank | openraft::EntryPayload::Membership(_) => 0,
    }
}

fn to_range(bounds: &impl RangeBounds<u64>) -> Range<u64> {
    let start = match bounds.start_bound() {
        Bound::Included(start) => *start,
        Bound::Excluded(before) => before + 1,
        Bound::Unbounded => 0,
    };
    let end = match bounds.end_bound() {
        Bound::Included(last) => last + 1,
        Bound::Excluded(end) => *end,
        Bound::Unbounded => u64::MAX,
    };
    start..end
}

impl RaftLogReader<Types> for LogStore {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> io::Result<Vec<LogEntry>> {
        self.read(to_range(&range), usize::MAX)
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> io::Result<Vec<LogEntry>> {
        self.read_some(start..end)
    }

    async fn entries_stream<RB>(
        &mut self,
        range: RB,
    ) -> impl Stream<Item = io::Result<LogEntry>> + OptionalSend
    where
        RB: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        let state = (self.clone(), to_range(&range), VecDeque::new());
        stream::try_unfold(state, |(store, mut range, mut read)| async move {
            if read.is_empty() && !range.is_empty() {
                read.extend(store.read_some(range.clone())?);
            }
            let Some(entry): Option<LogEntry> = read.pop_front() else {
                return Ok(None);
            };
            range.start = entry.log_id.index() + 1;
            Ok(Some((entry, (store, range, read))))
        })
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(self.log.lock().vote)
    }
}

impl RaftLogStorage<Types> for LogStore {
    type LogReader = LogStore;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let log = self.log.lock();
        Ok(LogState {
            last_purged_log_id: log.purged,
            last_log_id: log.last,
        })
    }

    async fn get_log_reader(&mut self) -> LogStore {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        if !failpoints::is("vote-not-persisted") {
            self.write(RaftWrite::Set(VOTE_KEY, encode(vote))).await?;
        }
        self.log.lock().vote = Some(*vote);
        Ok(())
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        self.log.lock().committed = committed;
        // The commit index needs no fsync of its own. If a power failure loses it, the leader sends it again.
        if let Some(committed) = committed {
            let write = RaftWrite::SetLazily(COMMITTED_KEY, encode(&committed));
            self.db.submit(write, |_| ()).await;
        }
        Ok(())
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        Ok(self.log.lock().committed)
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<Types>) -> io::Result<()>
    where
        I: IntoIterator<Item = LogEntry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let mut encoded = Vec::new();
        {
            let mut log = self.log.lock();
            for entry in entries {
                let bytes = if failpoints::every(7, "log-entry-without-payload") {
                    encode(&LogEntry::new_blank(entry.log_id()))
                } else {
                    encode(&entry)
                };
                log.last = Some(entry.log_id());
                let index = entry.log_id.index();
                log.recent.push(entry, bytes.len());
                encoded.push((index, bytes));
            }
        }

        let last = self.log.lock().last;
        let log = self.log.clone();
        let done = move |result: Result<(), StorageError>| {
            if result.is_ok()
                && let Some(last) = last
            {
                log.lock().recent.set_durable(&last);
            }
            callback.io_completed(result.map_err(io::Error::other));
        };

        if failpoints::every(9, "append-not-persisted") {
            done(Ok(()));
            return Ok(());
        }
        self.db.submit(RaftWrite::Append(encoded), done).await;
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        let from = last.map_or(0, |last| last.index() + 1);
        {
            let mut log = self.log.lock();
            log.recent.truncate_from(from);
            // Truncating past the last entry removes nothing, so `log.last` must stay unchanged in that case.
            if log.last.is_some_and(|end| end.index() >= from) {
                log.last = last.or(log.purged);
            }
        }

        let from = from + u64::from(failpoints::is("truncated-too-little"));
        self.write(RaftWrite::TruncateFrom(from)).await
    }

    async fn purge(&mut self, purged: LogId) -> io::Result<()> {
        {
            let mut log = self.log.lock();
            log.recent.purge_to(purged.index());
            log.purged = Some(purged);
            log.last = log.last.max(Some(purged));
        }
        let write = RaftWrite::PurgeTo(purged.index(), PURGED_KEY, encode(&purged));
        self.write(write).await
    }
}
