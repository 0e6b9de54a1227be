//! The sealed part of each journal, whose entries have moved from rows to segments.
//!
//! The table `segment` lists the segments of each journal, whether or not this lane holds their files. The end
//! of the last one is the journal's *base*.
//!
//! Invariants:
//! - The listed segments cover every entry before the base, and rows cover every entry from there on.
//! - A row is deleted only after a segment with the same entry has been stored and read back.
//! - The list does not depend on the store's state, which a new epoch can replace with an older one.

use std::collections::{BTreeMap, VecDeque};

use ledger::{Entry, EntryHash, Head, Seq};
use model::{LaneId, StoreId};
use parking_lot::Mutex;
use rusqlite::{Connection, OptionalExtension, Row, params};

use super::{Journal, Shared, Writer, head_in};
use crate::database::query_value;
use crate::{Result, Segment, SegmentId, Segments, StorageError};

/// The number of decompressed segments that are kept for sequential reads.
const CACHED_SEGMENTS_MAX: usize = 4;
/// The number of missing segments that can wait to be fetched for a reader.
const WANTED_SEGMENTS_MAX: usize = 64;

/// Whether a lane holds the file of a listed segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SegmentPresence {
    /// The segment has yet to be fetched.
    Missing = 0,
    Held = 1,
    /// The retention setting leaves the segment to head office or a backup.
    Dropped = 2,
}

/// The segments that were read most recently.
#[derive(Default)]
pub(crate) struct SegmentCache(Mutex<VecDeque<Segment>>);

impl SegmentCache {
    pub fn get_or_load(
        &self,
        id: &SegmentId,
        load: impl FnOnce() -> Result<Segment>,
    ) -> Result<Segment> {
        if let Some(cached) = self.0.lock().iter().find(|cached| cached.id() == *id) {
            return Ok(cached.clone());
        }

        let segment = load()?;
        debug_assert_eq!(segment.id(), *id, "a segment matches its address");
        let mut cache = self.0.lock();
        cache.retain(|cached| cached.id().lane != id.lane);
        cache.truncate(CACHED_SEGMENTS_MAX - 1);
        cache.push_front(segment.clone());
        Ok(segment)
    }
}

impl Shared {
    /// Reads a segment's file. If there is none, asks for it to be fetched.
    fn load_segment(&self, id: &SegmentId) -> Result<Segment> {
        self.files.get(id)?.ok_or_else(|| {
            let mut wanted = self.wanted.lock();
            if wanted.len() < WANTED_SEGMENTS_MAX && !wanted.contains(id) {
                wanted.push_back(*id);
                self.has_wanted.notify_one();
            }
            StorageError::SegmentMissing(*id)
        })
    }
}

/// The limits on one read. The first entry may exceed `bytes_max`.
#[derive(Clone, Copy)]
pub(crate) struct PageLimits {
    pub from: Seq,
    pub entries_max: usize,
    pub bytes_max: usize,
}

/// The place where the entry at the start of a read was found.
pub(crate) enum PageSource {
    Rows(Vec<Entry>),
    Sealed(Segment),
}

/// Assembles a page from segments and rows. It ends early at a missing segment.
pub(crate) fn read_through(
    mut left: PageLimits,
    find: &dyn Fn(PageLimits) -> Result<PageSource>,
) -> Result<Vec<Entry>> {
    let mut page = Vec::new();
    while left.entries_max > 0 {
        let source = match find(left) {
            Ok(PageSource::Rows(rows)) if page.is_empty() => return Ok(rows),
            Err(StorageError::SegmentMissing(_) | StorageError::BadSegment { .. })
                if !page.is_empty() =>
            {
                break;
            }
            source => source?,
        };

        let entries = match &source {
            PageSource::Rows(rows) => rows,
            PageSource::Sealed(segment) => {
                &segment.entries()[(left.from - segment.id().first_seq) as usize..]
            }
        };

        for entry in entries.iter().take(left.entries_max) {
            if entry.bytes.len() > left.bytes_max && !page.is_empty() {
                return Ok(page);
            }
            left.bytes_max = left.bytes_max.saturating_sub(entry.bytes.len());
            left.from = entry.seq + 1;
            left.entries_max -= 1;
            page.push(entry.clone());
        }

        if matches!(source, PageSource::Rows(_)) {
            break;
        }
    }

    Ok(page)
}

/// Packs the result of reading a segment's range. Returns `None` unless it has exactly that segment's entries.
pub(crate) fn repack(
    store: StoreId,
    id: &SegmentId,
    entries: Vec<Entry>,
) -> Result<Option<Segment>> {
    let is_whole =
        entries.len() == id.entry_count() && entries.last().map(Entry::head) == Some(id.end);
    is_whole.then(|| Segment::pack(store, entries)).transpose()
}

impl Journal {
    fn query<T>(&self, query: impl FnOnce(&Connection) -> rusqlite::Result<T>) -> Result<T> {
        self.shared.reader.lock().attempt("read", query)
    }

    pub(super) fn find_page(&self, lane: LaneId, limits: PageLimits) -> Result<PageSource> {
        let from = limits.from;

        let locate = || self.query(|reader| locate_pruned(reader, lane, from));
        let id = match locate()? {
            Some(id) => id,
            None => {
                let (rows, flaw) = self.query(|reader| {
                    let rows =
                        super::read(reader, lane, from, limits.entries_max, limits.bytes_max)?;
                    let flaw = self.shared.find_damage(reader, &rows, lane, from)?;
                    Ok((rows, flaw))
                })?;
                let Some(flaw) = flaw else {
                    return Ok(PageSource::Rows(rows));
                };
                // The rows may have been pruned during the read.
                locate()?.ok_or_else(|| self.shared.database.record_damage(flaw))?
            }
        };

        self.shared
            .cache
            .get_or_load(&id, || self.shared.load_segment(&id))
            .map(PageSource::Sealed)
    }

    pub fn segment_files(&self) -> &Segments {
        &self.shared.files
    }

    /// Returns the end of the sealed part of a lane's journal.
    pub fn base(&self, lane: LaneId) -> Result<Head> {
        self.base_until(lane, Seq::MAX)
    }

    /// Returns the last boundary between segments that is not after the entry `next_seq`.
    pub fn base_until(&self, lane: LaneId, next_seq: Seq) -> Result<Head> {
        self.query(|reader| base_until(reader, lane, next_seq))
    }

    /// Returns the hash of the entry before `next_seq`, if the journal has one. At the end of a segment, this
    /// works without the segment's file.
    pub fn hash_before(&self, lane: LaneId, next_seq: Seq) -> Result<Option<EntryHash>> {
        if next_seq <= 1 {
            return Ok(None);
        }

        let head = self.head(lane);
        let known = if head.next_seq == next_seq {
            head
        } else {
            self.base_until(lane, next_seq)?
        };
        if known.next_seq == next_seq {
            return Ok(Some(known.hash));
        }

        Ok(self
            .read_cached(lane, next_seq - 1, 1, 1)?
            .first()
            .map(Entry::hash))
    }

    /// Returns a segment from its file, or packs it from the journal. Returns `None` if this lane lacks some of
    /// its entries.
    pub fn segment(&self, id: &SegmentId) -> Result<Option<Segment>> {
        self.segment_signed_with(id, &|_| {})
    }

    /// Like [`Journal::segment`], but lets `sign` add signatures to entries that are about to be packed.
    pub fn segment_signed_with(
        &self,
        id: &SegmentId,
        sign: &dyn Fn(&mut [Entry]),
    ) -> Result<Option<Segment>> {
        if let Some(segment) = self.segment_files().get(id)? {
            return Ok(Some(segment));
        }

        let is_in_range = id.first_seq > 0 && id.end.next_seq <= self.head(id.lane).next_seq;
        if !is_in_range
            || !(1..=wire::HQ_BATCH_ENTRIES_MAX).contains(&id.entry_count())
            || self.query(|reader| locate_pruned(reader, id.lane, id.first_seq))? == Some(*id)
        {
            return Ok(None);
        }

        let mut entries = match self.read(
            id.lane,
            id.first_seq,
            id.entry_count(),
            wire::MESSAGE_BYTES_MAX,
        ) {
            Err(StorageError::SegmentMissing(_)) => return Ok(None),
            entries => entries?,
        };

        sign(&mut entries);
        repack(self.shared.store, id, entries)
    }

    /// Lists the segments after `after` that have this presence, by lane and position.
    pub fn list_segments(
        &self,
        presence: SegmentPresence,
        after: Option<SegmentId>,
        limit: usize,
    ) -> Result<Vec<SegmentId>> {
        self.query(|reader| list(reader, presence, after, limit))
    }

    /// Returns whether this lane holds a segment, or `None` if the segment is not listed.
    pub fn segment_presence(&self, id: &SegmentId) -> Result<Option<SegmentPresence>> {
        let sql = "SELECT presence FROM segment WHERE lane = ?1 AND next_seq = ?2 AND hash = ?3 AND first_seq = ?4";
        let key = (id.lane.0, id.end.next_seq, id.end.hash.0, id.first_seq);
        let stored = self.query(|reader| query_value(reader, sql, key))?;

        Ok(stored.map(|stored: u8| match stored {
            1 => SegmentPresence::Held,
            2 => SegmentPresence::Dropped,
            _ => SegmentPresence::Missing,
        }))
    }

    /// Verifies a segment's file. One that is missing or damaged goes to [`Journal::next_wanted_segment`].
    pub fn check_segment(&self, id: &SegmentId) -> Result<()> {
        self.shared.load_segment(id).map(drop)
    }

    /// Waits until a read has failed for lack of a segment, and returns that segment.
    pub async fn next_wanted_segment(&self) -> SegmentId {
        loop {
            if let Some(id) = self.shared.wanted.lock().pop_front() {
                return id;
            }
            self.shared.has_wanted.notified().await;
        }
    }

    /// Frees the memory of the segments that were read recently.
    pub fn clear_segment_cache(&self) {
        self.shared.cache.0.lock().clear();
    }

    /// Stores a segment, and deletes its rows except those from `keep_from` on. The segment must be listed
    /// already, or continue the base. A journal that ends before the segment's end is extended.
    ///
    /// Fails with [`StorageError::BadSegment`] if the journal is on another branch. Blocks like
    /// [`Journal::append`].
    pub async fn seal(&self, segment: &Segment, keep_from: Seq) -> Result<()> {
        let id = segment.id();
        if !failpoints::is("segment-not-stored") {
            self.segment_files().put(segment)?;
        }
        self.shared.database.wait_for_flush().await;

        if self.segment_presence(&id)?.is_some() {
            return self
                .set_segment_presence(&[id], SegmentPresence::Held)
                .await;
        }

        let mut writer = self.writer.lock().await;
        let head = head_in(&writer.heads, id.lane);
        if !(id.first_seq..id.end.next_seq).contains(&self.base(id.lane)?.next_seq) {
            return Err(id.unusable("it does not continue the sealed part of the journal"));
        }

        let (is_same_branch, prune_to) = match segment.entry(head.next_seq) {
            Some(next) => (
                next.check_follows(self.shared.store, &head).is_ok(),
                id.end.next_seq,
            ),
            None => (
                self.hash_before(id.lane, id.end.next_seq)? == Some(id.end.hash),
                keep_from.min(id.end.next_seq),
            ),
        };
        if !is_same_branch {
            self.shared.unverified.lock().insert(id.lane);
            return Err(id.unusable("this lane holds another branch of its journal"));
        }

        writer
            .extend_base(&[id], SegmentPresence::Held, prune_to)
            .await
    }

    /// Extends a journal with consecutive segments whose files will be fetched later. `from` is the position
    /// before the first one. Returns `false` and does nothing unless the journal ends there and is fully sealed.
    pub async fn skip_sealed(&self, from: Head, ids: &[SegmentId]) -> Result<bool> {
        let Some(first) = ids.first() else {
            return Ok(true);
        };

        let mut writer = self.writer.lock().await;
        let head = head_in(&writer.heads, first.lane);
        let is_consecutive = first.first_seq == from.next_seq
            && ids.is_sorted_by(|one, next| {
                (one.lane, one.end.next_seq) == (next.lane, next.first_seq)
            });
        if !is_consecutive || head != from || self.base(first.lane)? != from {
            return Ok(false);
        }

        writer
            .extend_base(ids, SegmentPresence::Missing, from.next_seq)
            .await?;
        Ok(true)
    }

    /// Records whether this lane holds some listed segments. Dropping a segment deletes its file, so the caller
    /// must know of another copy. Blocks like [`Journal::append`].
    pub async fn set_segment_presence(
        &self,
        ids: &[SegmentId],
        presence: SegmentPresence,
    ) -> Result<()> {
        // After a crash in between, the segment is dropped again. In the other order, its file would stay.
        if presence == SegmentPresence::Dropped {
            ids.iter()
                .try_for_each(|id| self.segment_files().remove(id))?;
        }

        self.writer.lock().await.write_index(0, &|connection| {
            let mut update = connection.prepare_cached(
                "UPDATE segment SET presence = ?3 WHERE lane = ?1 AND next_seq = ?2",
            )?;
            ids.iter().try_for_each(|id| {
                update
                    .execute(params![id.lane.0, id.end.next_seq, presence as u8])
                    .map(drop)
            })
        })
    }
}

impl Writer {
    /// Commits a change that rewrites about `bytes` of the database.
    fn write_index(
        &mut self,
        bytes: usize,
        write: &dyn Fn(&Connection) -> rusqlite::Result<()>,
    ) -> Result<()> {
        self.connection.write(write)?;
        self.checkpointer.record_commit(bytes, &self.connection);
        Ok(())
    }

    /// Atomically lists segments of one lane and deletes its rows before `prune_to`.
    async fn extend_base(
        &mut self,
        ids: &[SegmentId],
        presence: SegmentPresence,
        prune_to: Seq,
    ) -> Result<()> {
        /// An estimate of the size of a row.
        const ROW_BYTES: usize = 512;

        let last @ SegmentId { lane, end, .. } = ids[ids.len() - 1];
        debug_assert!(
            ids.iter().all(|id| id.lane == lane),
            "the segments belong to one journal"
        );
        debug_assert!(
            presence != SegmentPresence::Held || prune_to <= end.next_seq,
            "sealing deletes only rows that a segment covers"
        );

        self.write_index(last.entry_count() * ROW_BYTES, &|connection| {
            let mut insert =
                connection.prepare_cached("INSERT INTO segment VALUES (?1, ?2, ?3, ?4, ?5)")?;
            for id in ids {
                insert.execute(params![
                    lane.0,
                    id.end.next_seq,
                    id.end.hash.0,
                    id.first_seq,
                    presence as u8
                ])?;
            }
            connection
                .execute(
                    "DELETE FROM entry WHERE lane = ?1 AND seq < ?2",
                    params![lane.0, prune_to],
                )
                .map(drop)
        })?;

        let head = self.heads.entry(lane).or_default();
        let is_extended = head.next_seq < end.next_seq;
        if is_extended {
            *head = end;
        }

        self.shared.database.wait_for_flush().await;
        if is_extended {
            self.shared.heads.lock().insert(lane, end);
            self.shared.commits.send_modify(|commits| *commits += 1);
        }
        Ok(())
    }
}

fn id_from_row(row: &Row<'_>) -> rusqlite::Result<SegmentId> {
    let end = Head {
        next_seq: row.get(1)?,
        hash: EntryHash(row.get(2)?),
    };
    Ok(SegmentId {
        lane: LaneId(row.get(0)?),
        first_seq: row.get(3)?,
        end,
    })
}

/// Returns the segment that holds an entry, unless the entry has a row.
pub(crate) fn locate_pruned(
    connection: &Connection,
    lane: LaneId,
    seq: Seq,
) -> rusqlite::Result<Option<SegmentId>> {
    let mut select = connection.prepare_cached(
        "SELECT * FROM segment WHERE lane = ?1 AND next_seq > ?2
         AND NOT EXISTS (SELECT 1 FROM entry WHERE lane = ?1 AND seq = ?2) ORDER BY next_seq LIMIT 1",
    )?;
    let id = select
        .query_row(params![lane.0, seq], id_from_row)
        .optional()?;
    Ok(id.filter(|id| id.first_seq <= seq))
}

pub(crate) fn base_until(
    connection: &Connection,
    lane: LaneId,
    next_seq: Seq,
) -> rusqlite::Result<Head> {
    let mut select = connection.prepare_cached(
        "SELECT * FROM segment WHERE lane = ?1 AND next_seq <= ?2 ORDER BY next_seq DESC LIMIT 1",
    )?;
    let until = i64::try_from(next_seq).unwrap_or(i64::MAX);
    let last = select
        .query_row(params![lane.0, until], id_from_row)
        .optional()?;
    Ok(last.map_or(Head::default(), |id| id.end))
}

/// Reads the base of each journal that has one, with one lookup per lane.
pub(super) fn bases(connection: &Connection) -> rusqlite::Result<BTreeMap<LaneId, Head>> {
    let mut last = connection.prepare(
        "SELECT * FROM segment WHERE lane < ?1 ORDER BY lane DESC, next_seq DESC LIMIT 1",
    )?;
    let mut bases = BTreeMap::new();
    let mut before = vec![u8::MAX; 17];
    while let Some(id) = last.query_row([&before], id_from_row).optional()? {
        bases.insert(id.lane, id.end);
        before = id.lane.0.to_vec();
    }
    Ok(bases)
}

pub(crate) fn list(
    connection: &Connection,
    presence: SegmentPresence,
    after: Option<SegmentId>,
    limit: usize,
) -> rusqlite::Result<Vec<SegmentId>> {
    let mut select = connection.prepare_cached(
        "SELECT * FROM segment WHERE presence = ?1 AND (lane, next_seq) > (?2, ?3) ORDER BY lane, next_seq",
    )?;
    let (lane, next_seq) = after.map_or(([0; 16], 0), |id| (id.lane.0, id.end.next_seq));
    let ids = select.query_map(params![presence as u8, lane, next_seq], id_from_row)?;
    ids.take(limit).collect()
}
