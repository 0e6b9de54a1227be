//! Stores each branch of a journal as compressed segments of consecutive entries.
//!
//! A live store uploads a few entries at a time, which makes many small segments. Compaction merges them
//! later, away from the upload path.

use ledger::{Entry, Head, LaneId, Seq, StoreId};
use wire::PackedEntries;

use crate::sql::{Cbor, Params, Tx, params};
use crate::{HeadOffice, HqError, Result};

/// The maximum number of entries in a segment.
const SEGMENT_ENTRIES_MAX: usize = 1_000;
/// The maximum size of a segment before compression, unless it has only one entry. Reading one entry
/// decompresses its whole segment.
const SEGMENT_BYTES_MAX: usize = 256 * 1024;
/// The number of entries that a journal must gain before it is compacted again.
const COMPACTED_ENTRIES_MIN: u64 = 128;
/// The maximum number of segments that one query fetches.
const FETCHED_SEGMENTS_MAX: usize = 64;

pub(crate) fn fits_segment(entries: usize, bytes: usize) -> bool {
    entries <= SEGMENT_ENTRIES_MAX && bytes <= SEGMENT_BYTES_MAX
}

/// One branch of a journal.
#[derive(Clone, Copy)]
pub(crate) struct Branch {
    pub store: StoreId,
    pub lane: LaneId,
    /// 0 for the main branch, or the id of a fork.
    pub id: i64,
}

impl Branch {
    pub fn main(store: StoreId, lane: LaneId) -> Branch {
        Branch { store, lane, id: 0 }
    }

    pub fn fork(self, id: i64) -> Branch {
        Branch { id, ..self }
    }

    /// Returns up to `limit` entries from `from` on. Stops after the entry that reaches `bytes_max`.
    pub fn read(
        self,
        tx: &Tx<'_>,
        mut from: Seq,
        limit: usize,
        bytes_max: usize,
    ) -> Result<Vec<Entry>> {
        let Branch { store, lane, id } = self;
        let mut entries = Vec::new();
        let mut bytes = 0;
        let mut fetched = 1;

        loop {
            let segments: Vec<(Seq, Cbor<PackedEntries>)> = tx.fetch(
                "SELECT next_seq, packed FROM segment
                 WHERE store = $1 AND lane = $2 AND branch = $3 AND next_seq > $4
                 ORDER BY next_seq LIMIT $5",
                params![store, lane, id, from, fetched],
            )?;

            for (next_seq, Cbor(packed)) in &segments {
                let unpacked = packed.unpack(store).map_err(|error| {
                    HqError::Database(format!(
                        "the segment before entry {next_seq} of lane {lane} in store {store} is damaged ({error})"
                    ))
                })?;
                for entry in unpacked.into_iter().filter(|entry| entry.seq >= from) {
                    bytes += entry.bytes.len();
                    entries.push(entry);
                    if entries.len() >= limit || bytes >= bytes_max {
                        return Ok(entries);
                    }
                }
                from = *next_seq;
            }

            if segments.len() < fetched {
                return Ok(entries);
            }
            fetched = FETCHED_SEGMENTS_MAX.min(fetched * 4);
        }
    }

    /// Visits the entries from `from` up to but not including `to`, a page at a time.
    pub fn for_each_page(
        self,
        tx: &Tx<'_>,
        (mut from, to): (Seq, Seq),
        mut visit: impl FnMut(Vec<Entry>) -> Result<()>,
    ) -> Result<()> {
        while from < to {
            let limit = (to - from).min(SEGMENT_ENTRIES_MAX as u64) as usize;
            let page = self.read(tx, from, limit, SEGMENT_BYTES_MAX)?;
            let Some(last) = page.last() else { break };
            from = last.seq + 1;
            visit(page)?;
        }
        Ok(())
    }

    /// Returns the position just before entry `next_seq`, if the branch has the entry before it.
    pub fn position(self, tx: &Tx<'_>, next_seq: Seq) -> Result<Option<Head>> {
        let seq = next_seq.saturating_sub(1);
        let found = self.read(tx, seq, 1, usize::MAX)?.pop();
        Ok(found.filter(|entry| entry.seq == seq).map(|entry| Head {
            next_seq,
            hash: entry.hash(),
        }))
    }

    /// Stores consecutive entries as one segment.
    pub fn append(self, tx: &Tx<'_>, entries: &[Entry]) -> Result<()> {
        let segment = Segment::pack(self.store, entries)?;
        insert(tx, vec![segment.row(self)])
    }

    /// Deletes the entries from `from` on.
    pub fn truncate(self, tx: &Tx<'_>, from: Seq) -> Result<()> {
        let key = params![self.store, self.lane, self.id, from];
        let first: Option<Seq> = tx.fetch_opt(
            "SELECT first_seq FROM segment
             WHERE store = $1 AND lane = $2 AND branch = $3 AND next_seq > $4
             ORDER BY next_seq LIMIT 1",
            key.clone(),
        )?;
        let kept = match first {
            Some(first) if first < from => {
                self.read(tx, first, (from - first) as usize, usize::MAX)?
            }
            _ => Vec::new(),
        };
        tx.execute(
            "DELETE FROM segment WHERE store = $1 AND lane = $2 AND branch = $3 AND next_seq > $4",
            key,
        )?;
        if kept.is_empty() {
            return Ok(());
        }
        self.append(tx, &kept)
    }
}

/// Consecutive entries of one journal, compressed.
pub(crate) struct Segment {
    first_seq: Seq,
    next_seq: Seq,
    plain_bytes: usize,
    packed: PackedEntries,
}

impl Segment {
    /// Packs at least one entry.
    pub fn pack(store: StoreId, entries: &[Entry]) -> Result<Segment> {
        let packed = PackedEntries::pack_fast(store, entries).map_err(HqError::Unpackable)?;
        Ok(Segment::new(entries, packed))
    }

    /// `packed` must unpack to exactly `entries`.
    pub fn new(entries: &[Entry], packed: PackedEntries) -> Segment {
        let first_seq = entries[0].seq;
        Segment {
            first_seq,
            next_seq: first_seq.saturating_add(entries.len() as u64),
            plain_bytes: entries.iter().map(|entry| entry.bytes.len()).sum(),
            packed,
        }
    }

    /// Returns the row for [`insert`].
    pub fn row(&self, branch: Branch) -> Params {
        params![
            branch.store,
            branch.lane,
            branch.id,
            self.first_seq,
            self.next_seq,
            self.plain_bytes,
            Cbor(&self.packed)
        ]
    }
}

pub(crate) fn insert(tx: &Tx<'_>, rows: Vec<Params>) -> Result<()> {
    let columns = [
        "store",
        "lane",
        "branch",
        "first_seq",
        "next_seq",
        "plain_bytes",
        "packed",
    ];
    tx.insert_rows("segment", &columns, rows)
}

/// The columns of a journal's row that change whenever its stored segments are replaced: `compacted_seq` and
/// `forks`.
type Revision = (Seq, Option<Vec<u8>>);

fn revision(tx: &Tx<'_>, main: Branch) -> Result<Revision> {
    tx.fetch_one(
        "SELECT compacted_seq, forks FROM lane WHERE store = $1 AND lane = $2",
        params![main.store, main.lane],
    )
}

/// One step in the compaction of a journal.
struct Merge {
    based_on: Revision,
    compacted_seq: Seq,
    /// The replacement for the segments in its range, unless they are large enough already.
    segment: Option<Segment>,
}

/// Merges the first group of small segments that has not been compacted. Returns `None` if there is no work.
fn plan_merge(tx: &Tx<'_>, main: Branch) -> Result<Option<Merge>> {
    let based_on = revision(tx, main)?;
    let sizes: Vec<(Seq, Seq, usize)> = tx.fetch(
        "SELECT first_seq, next_seq, plain_bytes FROM segment
         WHERE store = $1 AND lane = $2 AND branch = 0 AND next_seq > $3
         ORDER BY next_seq LIMIT $4",
        params![main.store, main.lane, based_on.0, SEGMENT_ENTRIES_MAX],
    )?;

    let mut from = based_on.0;
    let mut to = based_on.0;
    let mut bytes = 0;
    let mut count = 0;
    let mut is_full = false;
    for (first_seq, next_seq, plain_bytes) in sizes {
        let entries = next_seq.saturating_sub(from) as usize;
        if count > 0 && first_seq == to && fits_segment(entries, bytes + plain_bytes) {
            to = next_seq;
            bytes += plain_bytes;
            count += 1;
        } else if count > 1 {
            is_full = true;
            break;
        } else {
            from = first_seq;
            to = next_seq;
            bytes = plain_bytes;
            count = 1;
        }
    }

    let is_large = is_full || to.saturating_sub(from) >= COMPACTED_ENTRIES_MIN;
    let segment = if is_large && count > 1 {
        let mut entries = main.read(tx, from, (to - from) as usize, usize::MAX)?;
        ledger::thin_signatures(&mut entries);
        Some(Segment::pack(main.store, &entries)?)
    } else {
        None
    };

    let compacted_seq = if is_large { to } else { from };
    Ok((compacted_seq > based_on.0).then_some(Merge {
        based_on,
        compacted_seq,
        segment,
    }))
}

/// Applies a merge, unless another process or a change of branch has made it stale. Returns the number of
/// segments that it saved.
fn apply_merge(tx: &Tx<'_>, main: Branch, merge: &Merge) -> Result<u64> {
    tx.lock_store(main.store)?;
    if revision(tx, main)? != merge.based_on {
        return Ok(0);
    }
    tx.execute(
        "UPDATE lane SET compacted_seq = $3 WHERE store = $1 AND lane = $2",
        params![main.store, main.lane, merge.compacted_seq],
    )?;
    let Some(segment) = &merge.segment else {
        return Ok(0);
    };
    let deleted = tx.execute(
        "DELETE FROM segment
         WHERE store = $1 AND lane = $2 AND branch = 0 AND next_seq > $3 AND next_seq <= $4",
        params![main.store, main.lane, segment.first_seq, segment.next_seq],
    )?;
    insert(tx, vec![segment.row(main)])?;
    Ok(deleted.saturating_sub(1))
}

impl HeadOffice {
    /// Merges small segments, and returns by how much their number shrank. Call this periodically. It is safe
    /// during uploads, and in several processes at once.
    ///
    /// A journal that cannot be compacted does not hold up the others. The first such error is returned.
    pub async fn compact(&self) -> Result<u64> {
        let due = self.read(|tx| {
            tx.query(
                "SELECT store, lane FROM lane WHERE next_seq - compacted_seq >= $1
                 ORDER BY store, lane",
                params![COMPACTED_ENTRIES_MIN],
                |(store, lane)| Branch::main(store, lane),
            )
        });
        let mut total = Ok(0);
        for main in due.await? {
            let saved = self.compact_journal(main).await;
            if matches!(saved, Err(HqError::Unavailable(_) | HqError::Closed)) {
                return saved;
            }
            total = total.and_then(|total| Ok(total + saved?));
        }
        total
    }

    async fn compact_journal(&self, main: Branch) -> Result<u64> {
        let mut saved = 0;
        while let Some(merge) = self.read(move |tx| plan_merge(tx, main)).await? {
            saved += self.write(move |tx| apply_merge(tx, main, &merge)).await?;
        }
        Ok(saved)
    }
}
