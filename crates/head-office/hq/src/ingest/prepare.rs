//! The part of ingestion that needs no database: unpacking, checking signatures and hash chains, decoding and
//! compressing.

use std::collections::BTreeMap;

use ledger::{Entry, EntryBody, EntryError, Fact, Head, Hlc, LaneId, Seq, StoreId};
use model::{BusinessDay, Event};
use wire::{HQ_PROBES_MAX, HqBatch, PackedEntries};

use crate::segments::{Segment, fits_segment};
use crate::{HqError, JournalKeys, Result, bail};

/// A valid entry that was just added to the main branch of its journal.
#[derive(Clone)]
pub(crate) struct NewEntry {
    pub lane: LaneId,
    pub seq: Seq,
    pub body: EntryBody,
}

impl NewEntry {
    pub fn event(&self) -> Option<&Event> {
        match &self.body.fact {
            Fact::Register { event, .. } => Some(event),
            _ => None,
        }
    }
}

/// Returns the register event in an entry, with the business day of its postings, if it may have any.
pub(super) fn posted_event(body: &EntryBody) -> Option<(&Event, BusinessDay)> {
    match &body.fact {
        Fact::Register { event, .. } => Some((event, event.posting_day()?)),
        _ => None,
    }
}

/// A batch that is ready to be committed. Preparing is pure and takes most of an upload's processor time, so
/// it can run on any thread.
pub struct PreparedBatch {
    /// The batch. It keeps its entries only if some were rejected or invalid, so that it can be prepared again.
    pub(super) header: HqBatch,
    pub(super) entries: PreparedEntries,
    /// The first entry of each journal that no valid signature covers.
    pub(super) rejected: Vec<Entry>,
    pub(super) keys: JournalKeys,
}

impl PreparedBatch {
    /// Fails with [`HqError::BadBatch`] if the batch exceeds a limit or its entries cannot be unpacked.
    pub fn new(mut batch: HqBatch, keys: &JournalKeys) -> Result<PreparedBatch> {
        if batch.probes.len().max(batch.committed.len()) > HQ_PROBES_MAX {
            bail!(
                BadBatch,
                "it asks about more than {HQ_PROBES_MAX} positions"
            );
        }
        let entries = batch.entries.unpack(batch.store);
        let entries = entries.map_err(|error| HqError::BadBatch(error.to_string()))?;

        let mut is_intact = true;
        let checked = ledger::authenticate_entries(entries, |entry| {
            let is_signed = keys.is_signed(entry);
            is_intact &= is_signed;
            is_signed
        });
        let packed = (is_intact && checked.rejected.is_empty()).then_some(&batch.entries);
        let entries = PreparedEntries::new(keys, checked.authentic, packed)?;

        if checked.rejected.is_empty() && entries.invalid.is_empty() {
            batch.entries = PackedEntries::default();
        }
        Ok(PreparedBatch {
            entries,
            rejected: checked.rejected.into_values().collect(),
            keys: keys.clone(),
            header: batch,
        })
    }

    pub fn entry_count(&self) -> usize {
        self.entries.runs.iter().map(|run| run.entries.len()).sum()
    }
}

/// Entries of one journal that form a hash chain and fit in one segment. Whether the first one continues a
/// stored branch is for the writer to check.
pub(super) struct Run {
    pub lane: LaneId,
    pub entries: Vec<Entry>,
    /// The position after each entry.
    pub heads: Vec<Head>,
    pub segment: Segment,
}

/// The index of an entry's run, and its index in that run.
pub(super) type Place = (usize, usize);

#[derive(Default)]
pub(super) struct PreparedEntries {
    pub runs: Vec<Run>,
    /// The valid entries. The journals are merged by timestamp, so that a return follows its sale.
    pub valid: Vec<NewEntry>,
    /// The place of each entry in `valid`.
    pub places: Vec<Place>,
    pub invalid: Vec<(Place, EntryError)>,
}

impl PreparedEntries {
    /// If `packed` is given, it must unpack to exactly `entries`.
    pub fn new(
        keys: &JournalKeys,
        entries: Vec<Entry>,
        packed: Option<&PackedEntries>,
    ) -> Result<PreparedEntries> {
        let store = keys.lanes.store;
        let mut prepared = PreparedEntries::default();
        let mut run = Vec::<Entry>::new();
        let mut heads = Vec::new();
        let mut bytes = 0;
        // Use each lane's latest timestamp so far, so that a wrong timestamp cannot reorder a journal.
        let mut latest: BTreeMap<LaneId, Hlc> = BTreeMap::new();
        let mut timed = Vec::with_capacity(entries.len());
        for entry in entries {
            let body = entry.verified_body(&keys.lanes, keys.verifier.as_ref());
            if let (Some(last), Some(head)) = (run.last(), heads.last())
                && !(last.lane == entry.lane
                    && fits_segment(run.len() + 1, bytes + entry.bytes.len())
                    && follows(store, &entry, body.as_ref().ok(), head))
            {
                prepared.push_run(
                    store,
                    std::mem::take(&mut run),
                    std::mem::take(&mut heads),
                    None,
                )?;
                bytes = 0;
            }
            let place = (prepared.runs.len(), run.len());
            let lane = entry.lane;
            let seq = entry.seq;
            match body {
                Ok(body) => {
                    let time = latest.entry(lane).or_default();
                    *time = body.hlc.max(*time);
                    timed.push((*time, place, NewEntry { lane, seq, body }));
                }
                Err(error) => prepared.invalid.push((place, error)),
            }
            bytes += entry.bytes.len();
            heads.push(entry.head());
            run.push(entry);
        }

        // A batch with one run is stored as it arrived, unless its sender has padded it.
        let packed = packed
            .filter(|it| prepared.runs.is_empty() && it.len().max(it.decompressed_len()) <= bytes);
        prepared.push_run(store, run, heads, packed)?;

        timed.sort_by_cached_key(|(time, ..)| *time);
        (prepared.places, prepared.valid) = timed.into_iter().map(|(_, at, new)| (at, new)).unzip();
        Ok(prepared)
    }

    fn push_run(
        &mut self,
        store: StoreId,
        entries: Vec<Entry>,
        heads: Vec<Head>,
        packed: Option<&PackedEntries>,
    ) -> Result<()> {
        debug_assert_eq!(entries.len(), heads.len(), "each entry has its head");
        debug_assert!(entries.iter().all(|entry| entry.lane == entries[0].lane));

        if let Some(first) = entries.first() {
            self.runs.push(Run {
                lane: first.lane,
                segment: match packed {
                    Some(packed) => Segment::new(&entries, packed.clone()),
                    None => Segment::pack(store, &entries)?,
                },
                entries,
                heads,
            });
        }
        Ok(())
    }
}

/// Like [`Entry::check_follows`], but does not parse or hash the entry again if its body is known.
fn follows(store: StoreId, entry: &Entry, body: Option<&EntryBody>, head: &Head) -> bool {
    entry.seq == head.next_seq
        && entry.seq < Seq::MAX
        && match body {
            Some(body) => {
                (body.store, body.lane, body.seq, body.prev)
                    == (store, entry.lane, entry.seq, head.hash)
            }
            None => entry.check_follows(store, head).is_ok(),
        }
}
