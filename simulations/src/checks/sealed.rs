//! Gives the checks a lane's whole history, including the entries that its state has sealed.

use anyhow::{Context as _, Result, ensure};
use lane::Lane;
use ledger::{Entry, SegmentRef, StoreView, TableError};

use super::final_state::read_journal;
use crate::store::Store;

/// An upper bound on the rows of one table. A simulation has far fewer.
const ROWS_MAX: usize = 100_000_000;

fn segments(view: &StoreView<'_>) -> Result<Vec<SegmentRef>, TableError> {
    let mut segments = Vec::new();
    for record in view.lanes()? {
        segments.extend(view.segments_from(record.lane, 1, ROWS_MAX)?);
    }
    Ok(segments)
}

/// Returns all entries that the store has applied, in order. Sealed ones come from this lane's own disk.
pub fn applied_entries(lane: &Lane) -> Result<Vec<(u64, Entry)>> {
    let (mut applied, segments) = lane
        .store
        .view_committed(|view| Ok((view.entries_after(0, ROWS_MAX)?, segments(view)?)))?;
    for segments in segments.chunk_by(|one, next| one.lane == next.lane) {
        let journal = read_journal(lane, segments[0].lane)?;
        for segment in segments {
            let range = segment.first_seq as usize - 1..segment.end.next_seq as usize - 1;
            let entries = journal
                .get(range)
                .with_context(|| format!("the journal lacks {segment:?}"))?;
            ensure!(
                entries.last().map(Entry::hash) == Some(segment.end.hash),
                "the journal differs from {segment:?}"
            );
            applied.extend(segment.globals().into_iter().zip(entries.iter().cloned()));
        }
    }
    applied.sort_by_key(|(global, _)| *global);
    Ok(applied)
}

/// Returns the entries that the first running lane has applied.
pub fn applied_by_store(store: &Store) -> Result<Vec<(u64, Entry)>> {
    match store.running_lanes().first() {
        Some((_, process)) => applied_entries(&process.lane),
        None => Ok(Vec::new()),
    }
}

/// Describes a review that is still waiting, or a segment that this lane has not stored yet.
pub fn pending_work(lane: &Lane) -> Option<String> {
    let read = lane
        .store
        .view_committed(|view| Ok((view.receipts_to_review(1)?, segments(view)?)));
    let (reviews, segments) = read.ok()?;
    if let Some(receipt) = reviews.first() {
        return Some(format!("sealed receipt {receipt} has not been reviewed"));
    }
    let journal = lane.store.journal();
    let is_behind = |one: &&SegmentRef| {
        journal
            .base(one.lane)
            .is_ok_and(|base| base.next_seq < one.end.next_seq)
    };
    let behind = segments
        .iter()
        .find(is_behind)
        .map(storage::SegmentId::from);
    let missing = journal.list_segments(storage::SegmentPresence::Missing, None, 1);
    behind
        .or(missing.ok()?.pop())
        .map(|id| format!("a lane has not stored {id}"))
}
