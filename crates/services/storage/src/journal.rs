//! The journal: this lane's own entries and replicas of its peers' entries, with one hash chain per lane.
//!
//! Invariant: once [`Journal::append`] or [`Journal::store_replicas`] succeeds, the entries are on disk. Each
//! lane's entries form an unbroken chain from its first entry. The chain heads are derived from the entries,
//! so the two are always consistent.
//!
//! The register's worker writes this lane's entries directly. A separate journal worker writes replicas, and
//! groups all waiting batches into one commit. Only one of the two writes at a time.
//!
//! Replicas keep the signatures that they arrived with. The caller must verify them first.
//!
//! This module does not decode facts or merge lanes. If two machines wrote under the same lane id, their
//! chain has two branches. The journal keeps the branch that it received first, until it is told that the
//! store has the other one.

pub(crate) mod salvage;
pub(crate) mod sealed;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use ledger::{
    ENTRY_BYTES_MAX, Entry, EntryError, Head, LaneSignature, LaneSigner, Seq, sign_entries,
};
use model::{LaneId, StoreId};
use parking_lot::Mutex;
use providers::SharedDisk;
use rusqlite::types::Type;
use rusqlite::{Connection, OptionalExtension, Row, params};
use tokio::sync::{Notify, mpsc, oneshot, watch};
use wire::Heads;

use crate::database::{self, Checkpointer, Database, DatabaseConnection, DatabaseKind, Durability};
use crate::journal_tails::JournalTails;
use crate::{QuarantinedFile, Result, SegmentId, Segments, StorageError};
use sealed::{PageLimits, SegmentCache};

/// The capacity of the queue of replica batches. When it is full, callers wait.
const QUEUE_REQUESTS_MAX: usize = 1024;
/// The maximum number of replica batches in one commit.
const GROUP_REQUESTS_MAX: usize = 256;

pub(crate) const JOURNAL: DatabaseKind = DatabaseKind {
    file: "journal.db",
    application_id: 0x4c4e_4d4a, // "LNMJ" in ASCII.
    migrations: &[],
    // In a table `WITHOUT ROWID`, a search would read the whole of each large entry that it passes.
    schema: "CREATE TABLE entry (
        lane BLOB NOT NULL, seq INTEGER NOT NULL, bytes BLOB NOT NULL, signature BLOB,
        PRIMARY KEY (lane, seq)
    );
    CREATE TABLE segment (
        lane BLOB NOT NULL, next_seq INTEGER NOT NULL, hash BLOB NOT NULL, first_seq INTEGER NOT NULL,
        presence INTEGER NOT NULL, PRIMARY KEY (lane, next_seq)
    ) WITHOUT ROWID",
    durability: Durability::EachCommit,
    auto_checkpoint_pages: 0,
    has_page_checksums: true,
    cache_kib: 2048,
    verify: find_broken_chain,
};

/// A cloneable handle to the journal. The worker stops when the last handle is dropped.
#[derive(Clone)]
pub struct Journal {
    replicas: mpsc::Sender<ReplicaBatch>,
    writer: Arc<tokio::sync::Mutex<Writer>>,
    shared: Arc<Shared>,
}

struct Shared {
    store: StoreId,
    database: Database,
    heads: Mutex<Heads>,
    /// Lanes whose local replica may have forked from the store's version.
    unverified: Mutex<BTreeSet<LaneId>>,
    reader: Mutex<DatabaseConnection>,
    tails: Mutex<JournalTails>,
    files: Segments,
    cache: SegmentCache,
    /// The missing segments that readers wait for.
    wanted: Mutex<VecDeque<SegmentId>>,
    has_wanted: Notify,
    /// Counts durable commits.
    commits: watch::Sender<u64>,
}

/// The next expected sequence number for each lane that appears in a batch of replicas.
type NextSeqs = BTreeMap<LaneId, Seq>;

struct ReplicaBatch {
    entries: Vec<Entry>,
    reply: oneshot::Sender<Result<NextSeqs>>,
}

impl Journal {
    /// Opens or creates the journal in a lane's data directory.
    ///
    /// A damaged journal is quarantined and reported to the caller. In that case, the lane must not keep
    /// using its lane id unless its entries are recovered.
    pub fn open(disk: SharedDisk, store: StoreId) -> Result<(Journal, Option<QuarantinedFile>)> {
        Journal::open_with_limits(disk, store, None)
    }

    pub(crate) fn open_with_limits(
        disk: SharedDisk,
        store: StoreId,
        pages_max: Option<u32>,
    ) -> Result<(Journal, Option<QuarantinedFile>)> {
        let (database, connection, quarantined) = database::open(&disk, &JOURNAL, pages_max)?;
        let heads = connection.attempt("read", heads)?;
        let shared = Arc::new(Shared {
            store,
            reader: Mutex::new(database.connect_reader()?),
            heads: Mutex::new(heads.clone()),
            unverified: Mutex::new(heads.keys().copied().collect()),
            tails: Mutex::default(),
            files: Segments::new(disk.clone(), store),
            cache: SegmentCache::default(),
            wanted: Mutex::default(),
            has_wanted: Notify::new(),
            commits: watch::Sender::new(0),
            database,
        });

        let (replicas, mut queue) = mpsc::channel(QUEUE_REQUESTS_MAX);
        let writer = Arc::new(tokio::sync::Mutex::new(Writer {
            connection,
            heads,
            checkpointer: Checkpointer::start(&shared.database)?,
            shared: shared.clone(),
        }));

        let replica_writer = writer.clone();
        disk.spawn_worker(
            "journal",
            Box::pin(async move {
                let mut group = Vec::with_capacity(GROUP_REQUESTS_MAX);
                while queue.recv_many(&mut group, GROUP_REQUESTS_MAX).await > 0 {
                    replica_writer
                        .lock()
                        .await
                        .write_replicas(group.drain(..))
                        .await;
                }
            }),
        );

        let journal = Journal {
            replicas,
            writer,
            shared,
        };
        Ok((journal, quarantined))
    }

    /// Atomically appends entries to their lanes' chains and returns once they are durable. After
    /// [`StorageError::NotDurable`], no entry counts as written and the journal remains usable.
    ///
    /// This blocks the calling thread while it writes. If other tasks share that thread, call it from a disk
    /// worker.
    pub async fn append(&self, entries: Vec<Entry>) -> Result<()> {
        let mut writer = self.writer.lock().await;
        let mut group = writer.new_group();
        for entry in entries {
            writer.stage(&mut group, entry)?;
        }

        writer.commit(group).await
    }

    /// Stores replicas of other lanes' entries. Entries that are already present or do not continue their
    /// chain are skipped. Once the write is durable, returns the next expected sequence number of each lane
    /// in the request.
    pub async fn store_replicas(&self, entries: Vec<Entry>) -> Result<NextSeqs> {
        let closed = || self.shared.database.closed_error();
        let (reply, receiver) = oneshot::channel();
        let sent = self.replicas.send(ReplicaBatch { entries, reply }).await;
        sent.map_err(|_| closed())?;
        receiver.await.map_err(|_| closed())?
    }

    /// Returns the durable head of every chain.
    pub fn heads(&self) -> Heads {
        self.shared.heads.lock().clone()
    }

    /// Returns the durable head of one lane's chain.
    pub fn head(&self, lane: LaneId) -> Head {
        head_in(&self.shared.heads.lock(), lane)
    }

    /// Reads a lane's entries starting at `from`, up to `entries_max` entries and `bytes_max` bytes. The
    /// first entry is returned even if it exceeds `bytes_max`. Blocks briefly.
    ///
    /// Each entry is verified against the hash stored in its successor, or against the chain head if it is
    /// the last one. A mismatch returns [`StorageError::Damaged`]. Sealed entries are read from their segment,
    /// which fails with [`StorageError::SegmentMissing`] until this lane has fetched it.
    pub fn read(
        &self,
        lane: LaneId,
        from: Seq,
        entries_max: usize,
        bytes_max: usize,
    ) -> Result<Vec<Entry>> {
        let limits = PageLimits {
            from,
            entries_max,
            bytes_max,
        };
        sealed::read_through(limits, &|limits| self.find_page(lane, limits))
    }

    /// Like [`Journal::read`], but takes the newest entries from memory, so it may not notice damage to them.
    pub fn read_cached(
        &self,
        lane: LaneId,
        from: Seq,
        entries_max: usize,
        bytes_max: usize,
    ) -> Result<Vec<Entry>> {
        let head = self.head(lane);
        if let Some(tail) = self.shared.tails.lock().get(lane, from, head) {
            let mut bytes = 0;
            let fitting = tail.take(entries_max).take_while(|entry| {
                bytes += entry.bytes.len();
                bytes <= bytes_max || entry.seq == from
            });
            return Ok(fitting.cloned().collect());
        }

        self.read(lane, from, entries_max, bytes_max)
    }

    /// Returns the first damage detected since the journal was opened.
    pub fn first_damage(&self) -> Option<StorageError> {
        self.shared.database.damage_record().first_error()
    }

    /// Returns the lanes whose replicas may have forked from the store's version.
    ///
    /// The set starts with every lane in the journal when it is opened. A lane is added when one of its
    /// replicas breaks the hash chain, and removed by [`Journal::mark_verified`].
    pub fn unverified_lanes(&self) -> BTreeSet<LaneId> {
        self.shared.unverified.lock().clone()
    }

    /// Records that a lane's replica matches the store's version.
    pub fn mark_verified(&self, lane: LaneId) {
        self.shared.unverified.lock().remove(&lane);
    }

    /// Deletes another lane's entries after `keep`, provided that the lane's head is still `end`. Waits until
    /// the deletion is durable, and returns whether the entries were deleted.
    ///
    /// Use this to discard a forked branch after its entries have been salvaged. If `keep` is inside a segment, the
    /// journal is cut back to the end of the previous one. Segment files are not deleted.
    pub async fn delete_branch(&self, lane: LaneId, keep: Head, end: Head) -> Result<bool> {
        let mut writer = self.writer.lock().await;
        let is_sealed = keep.next_seq < self.base(lane)?.next_seq;
        let keep = if is_sealed {
            self.base_until(lane, keep.next_seq)?
        } else {
            keep
        };

        if writer.heads.get(&lane) != Some(&end) || keep.next_seq >= end.next_seq {
            return Ok(false);
        }

        let mut heads = writer.heads.clone();
        if keep == Head::default() {
            heads.remove(&lane)
        } else {
            heads.insert(lane, keep)
        };
        // Update the heads first, so that they never refer to entries missing from the file. See
        // `Shared::is_missing`.
        *self.shared.heads.lock() = heads.clone();

        let forgotten = writer.connection.write(|connection| {
            let position = params![lane.0, keep.next_seq];
            connection.execute("DELETE FROM entry WHERE lane = ?1 AND seq >= ?2", position)?;
            connection.execute(
                "DELETE FROM segment WHERE lane = ?1 AND next_seq > ?2",
                position,
            )
        });
        if let Err(error) = forgotten {
            *self.shared.heads.lock() = writer.heads.clone();
            return Err(error);
        }

        writer.heads = heads;
        self.shared.database.wait_for_flush().await;
        self.shared.commits.send_modify(|commits| *commits += 1);
        Ok(true)
    }

    /// Returns a receiver that is notified after each durable commit.
    pub fn subscribe(&self) -> watch::Receiver<u64> {
        self.shared.commits.subscribe()
    }
}

impl Shared {
    /// Returns whether the entry `seq` is missing from the file even though the lane's head is past it.
    fn is_missing(&self, reader: &Connection, lane: LaneId, seq: Seq) -> rusqlite::Result<bool> {
        let once = || {
            let end = head_in(&self.heads.lock(), lane);
            if seq >= end.next_seq {
                return Ok(false);
            }
            let found = read(reader, lane, seq, 1, 1)?.pop();
            Ok::<_, rusqlite::Error>(found.is_none_or(|found| found.seq != seq))
        };
        // Check twice, because a branch may have been deleted after the heads were first read.
        Ok(once()? && once()?)
    }

    /// Verifies entries that were read starting at `from`, and describes any damage.
    fn find_damage(
        &self,
        reader: &Connection,
        entries: &[Entry],
        lane: LaneId,
        from: Seq,
    ) -> rusqlite::Result<Option<String>> {
        let missing = |from: Seq| Ok(Some(format!("entry {from} of lane {lane} is missing")));
        let Some(last) = entries.last() else {
            return if self.is_missing(reader, lane, from)? {
                missing(from)
            } else {
                Ok(None)
            };
        };

        if entries
            .iter()
            .zip(from..)
            .any(|(entry, seq)| entry.seq != seq)
        {
            return missing(from);
        }

        // The last entry is verified against its successor, or against the lane's head if it has none.
        let end = self.heads.lock().get(&last.lane).copied();
        let end = end.filter(|end| end.next_seq == last.seq + 1);
        let next = match end {
            Some(_) => None,
            None => read(reader, last.lane, last.seq + 1, 1, 1)?.pop(),
        };
        let next = next.filter(|next| next.seq == last.seq + 1);
        if end.is_none() && next.is_none() && self.is_missing(reader, lane, last.seq + 1)? {
            return missing(last.seq + 1);
        }

        let followers = entries[1..].iter().chain(&next);
        let mut pairs = entries.iter().zip(followers);
        let flaw = pairs
            .find_map(|(entry, follower)| follower.check_follows(self.store, &entry.head()).err());
        Ok(match flaw {
            Some(flaw) => Some(flaw.to_string()),
            // The last entry can be checked only against an up-to-date head. A new entry reaches the file
            // before the head is updated, so skip the check if the head has not caught up yet.
            None if end.is_some_and(|end| end != last.head()) => {
                Some(format!("the last entry {last:?} is corrupted"))
            }
            None => None,
        })
    }
}

/// Verifies every chain in the journal and describes the first break, if any.
fn find_broken_chain(connection: &Connection) -> rusqlite::Result<Option<String>> {
    let mut select =
        connection.prepare("SELECT seq, bytes, signature, lane FROM entry ORDER BY lane, seq")?;
    let mut rows = select.query([])?;
    let mut before: Option<Entry> = None;
    let bases = sealed::bases(connection)?;

    while let Some(row) = rows.next()? {
        let entry = entry_from_row(LaneId(row.get(3)?), row)?;
        let previous = before.take().filter(|previous| previous.lane == entry.lane);
        let base = head_in(&bases, entry.lane);
        let end = previous.as_ref().map_or(base, Entry::head);
        // The rows of a lane's own journal can start inside a segment.
        if previous.is_none() && entry.seq < base.next_seq {
            before = Some(entry);
            continue;
        }

        let follows = entry
            .store_id()
            .and_then(|store| entry.check_follows(store, &end));
        if let Err(flaw) = follows {
            return Ok(Some(flaw.to_string()));
        }
        before = Some(entry);
    }

    Ok(None)
}

fn head_in(heads: &Heads, lane: LaneId) -> Head {
    heads.get(&lane).copied().unwrap_or_default()
}

/// The journal's only writer.
struct Writer {
    connection: DatabaseConnection,
    heads: Heads,
    checkpointer: Checkpointer,
    shared: Arc<Shared>,
}

/// The entries of one commit and the resulting chain heads.
struct Group {
    heads: Heads,
    entries: Vec<Entry>,
}

impl Writer {
    fn new_group(&self) -> Group {
        Group {
            heads: self.heads.clone(),
            entries: Vec::new(),
        }
    }

    /// Writes all waiting batches in one commit, then responds to each.
    async fn write_replicas(&mut self, requests: impl Iterator<Item = ReplicaBatch>) {
        let mut group = self.new_group();
        let replies: Vec<_> = requests
            .map(|ReplicaBatch { entries, reply }| {
                let held = self.stage_contiguous(&mut group, entries);
                (reply, held)
            })
            .collect();

        let written = self.commit(group).await;
        // The caller may have dropped the receiver.
        for (reply, held) in replies {
            drop(reply.send(written.clone().map(|()| held)));
        }
    }

    async fn commit(&mut self, group: Group) -> Result<()> {
        let Group { heads, entries } = group;
        if entries.is_empty() {
            return Ok(());
        }
        debug_assert!(
            entries
                .iter()
                .all(|entry| entry.seq < heads[&entry.lane].next_seq),
            "the heads cover every committed entry"
        );

        if !failpoints::every(9, "journal-acknowledged-unwritten") {
            self.write(&entries)?;
        }

        // Update the writer's heads before awaiting, because the entries are already in the file and this
        // future may be canceled.
        let before = std::mem::replace(&mut self.heads, heads.clone());
        self.shared.database.wait_for_flush().await;

        let bytes = entries.iter().map(|entry| entry.bytes.len()).sum();
        self.shared.tails.lock().extend(&before, entries, &heads);
        *self.shared.heads.lock() = heads;
        self.shared.commits.send_modify(|commits| *commits += 1);

        self.checkpointer.record_commit(bytes, &self.connection);
        Ok(())
    }

    /// Adds an entry to a group, provided that it continues its chain.
    fn stage(&self, group: &mut Group, entry: Entry) -> Result<(), EntryError> {
        if entry.bytes.len() > ENTRY_BYTES_MAX {
            return Err(EntryError::Unreadable {
                lane: entry.lane,
                seq: entry.seq,
                reason: format!(
                    "its {} bytes exceed the limit of {ENTRY_BYTES_MAX}",
                    entry.bytes.len()
                ),
            });
        }

        let head = entry.check_follows(self.shared.store, &head_in(&group.heads, entry.lane))?;
        group.heads.insert(entry.lane, head);
        group.entries.push(entry);
        Ok(())
    }

    fn stage_contiguous(&self, group: &mut Group, entries: Vec<Entry>) -> NextSeqs {
        let mut wanted = BTreeMap::new();
        for mut entry in entries {
            let lane = entry.lane;
            if entry.seq == head_in(&group.heads, lane).next_seq {
                if failpoints::is("signature-not-stored") {
                    entry.signature = None;
                }
                if let Err(error) = self.stage(group, entry) {
                    tracing::warn!("skipping a replica: {error}");
                    self.shared.unverified.lock().insert(lane);
                }
            }
            wanted.insert(lane, head_in(&group.heads, lane).next_seq);
        }
        wanted
    }

    fn write(&self, entries: &[Entry]) -> Result<()> {
        self.connection.write(|connection| {
            let mut insert = connection.prepare_cached(
                "INSERT INTO entry (lane, seq, bytes, signature) VALUES (?1, ?2, ?3, ?4)",
            )?;
            entries.iter().try_for_each(|entry| {
                let signature = entry.signature.map(with_checksum);
                let row = params![entry.lane.0, entry.seq, &entry.bytes, signature];
                insert.execute(row).map(drop)
            })
        })
    }
}

/// Reads the head of each chain, with one lookup per lane.
pub(crate) fn heads(connection: &Connection) -> rusqlite::Result<Heads> {
    let mut next_lane =
        connection.prepare("SELECT lane FROM entry WHERE lane > ?1 ORDER BY lane LIMIT 1")?;
    let mut last = connection
        .prepare("SELECT seq, bytes, NULL FROM entry WHERE lane = ?1 ORDER BY seq DESC LIMIT 1")?;

    let mut heads = sealed::bases(connection)?;
    let mut after = Vec::new();
    while let Some(lane) = next_lane.query_row([&after], |row| row.get(0)).optional()? {
        let lane = LaneId(lane);
        let entry = last.query_row([lane.0], |row| entry_from_row(lane, row))?;
        heads.insert(lane, entry.head());
        after = lane.0.to_vec();
    }

    Ok(heads)
}

pub(crate) fn read(
    connection: &Connection,
    lane: LaneId,
    from: Seq,
    entries_max: usize,
    bytes_max: usize,
) -> rusqlite::Result<Vec<Entry>> {
    let mut select = connection.prepare_cached(
        "SELECT seq, bytes, signature FROM entry WHERE lane = ?1 AND seq >= ?2 ORDER BY seq LIMIT ?3",
    )?;
    let limit = i64::try_from(entries_max).unwrap_or(i64::MAX);
    let mut rows = select.query(params![lane.0, from, limit])?;

    let mut entries = Vec::new();
    let mut bytes_total = 0;
    while let Some(row) = rows.next()? {
        let entry = entry_from_row(lane, row)?;
        bytes_total += entry.bytes.len();
        if bytes_total > bytes_max && !entries.is_empty() {
            break;
        }
        entries.push(entry);
    }

    Ok(entries)
}

/// Returns a signature in stored form. The hash chain does not cover it, so it needs a checksum of its own.
fn with_checksum(signature: LaneSignature) -> Vec<u8> {
    let checksum = crc32fast::hash(&signature.0).to_be_bytes();
    [&signature.0[..], &checksum].concat()
}

/// Reads an entry from the columns `seq`, `bytes` and `signature`.
fn entry_from_row(lane: LaneId, row: &Row<'_>) -> rusqlite::Result<Entry> {
    let parse = |stored: Vec<u8>| {
        let signature = stored.first_chunk().copied().map(LaneSignature);
        let intact = signature.filter(|signature| with_checksum(*signature) == stored);
        // This kind of error counts as damage.
        intact.ok_or_else(|| rusqlite::Error::InvalidColumnType(2, "signature".into(), Type::Blob))
    };
    Ok(Entry {
        lane,
        seq: row.get(0)?,
        bytes: row.get(1)?,
        signature: row.get::<_, Option<Vec<u8>>>(2)?.map(parse).transpose()?,
    })
}

/// Stores signatures in a lane's own journal, which normally has none. The journal must not be open.
pub fn sign_stored_journal(
    disk: &SharedDisk,
    store: StoreId,
    lane: LaneId,
    signer: &dyn LaneSigner,
) -> Result<()> {
    const PAGE_ENTRIES: usize = 10_000;
    const PAGE_BYTES: usize = 4 * 1024 * 1024;

    let (_, connection, _) = database::open(disk, &JOURNAL, None)?;
    let mut from = 1;
    loop {
        let mut page =
            connection.attempt("read", |it| read(it, lane, from, PAGE_ENTRIES, PAGE_BYTES))?;
        let Some(next) = page.last().and_then(|last| last.seq.checked_add(1)) else {
            return Ok(());
        };
        from = next;

        sign_entries(store, lane, signer, &mut page);
        connection.write(|connection| {
            let update = "UPDATE entry SET signature = ?3 WHERE lane = ?1 AND seq = ?2";
            for entry in page.iter().filter(|entry| entry.signature.is_some()) {
                let row = params![lane.0, entry.seq, entry.signature.map(with_checksum)];
                connection.execute(update, row)?;
            }
            Ok(())
        })?;
    }
}
