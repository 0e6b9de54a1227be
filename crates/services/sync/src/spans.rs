//! Ends each journal in a batch at a signed entry, because head office stores nothing after the last one.

use std::collections::BTreeMap;

use ledger::{Entry, LaneId, Seq, end_at_signature, take_unsigned_tails, thin_signatures};
use wire::HQ_BATCH_ENTRIES_MAX;

use crate::{CommittedStateError, UploadSource};

/// The limits on one read while looking for a signature.
const PAGE_ENTRIES_MAX: usize = 50;
const PAGE_BYTES_MAX: usize = 64 * 1024;

/// Signs this lane's entries, and shortens or extends each replica to a signed entry. `entries` starts with
/// the oldest one.
///
/// If the batch `is_full`, only the oldest replica is extended, and only if it would otherwise be left out.
/// Returns the journals that cannot be sent.
pub fn end_at_signatures(
    source: &dyn UploadSource,
    entries: &mut Vec<Entry>,
    is_full: bool,
) -> Vec<(LaneId, CommittedStateError)> {
    source.sign(entries);
    let oldest = entries.first().map(|entry| entry.lane);
    let mut tails: BTreeMap<LaneId, Vec<Entry>> = BTreeMap::new();
    for entry in take_unsigned_tails(entries) {
        tails.entry(entry.lane).or_default().push(entry);
    }
    let starved = oldest.filter(|lane| entries.iter().all(|entry| entry.lane != *lane));
    let mut failed = Vec::new();
    for (lane, tail) in tails {
        let is_starved = Some(lane) == starved;
        if is_full && !is_starved {
            continue;
        }
        match complete_span(source, lane, tail) {
            Ok(span) if entries.len() + span.len() <= HQ_BATCH_ENTRIES_MAX => entries.extend(span),
            Ok(span) if is_starved => *entries = span,
            Ok(_) => {}
            Err(error) => failed.push((lane, error)),
        }
    }
    thin_signatures(entries);
    failed
}

fn complete_span(
    source: &dyn UploadSource,
    lane: LaneId,
    tail: Vec<Entry>,
) -> Result<Vec<Entry>, CommittedStateError> {
    let first = tail.first().map_or(0, |entry| entry.seq);
    let read = |from: Seq| source.read(lane, from, PAGE_ENTRIES_MAX, PAGE_BYTES_MAX);
    let span = end_at_signature(tail, read)?;
    if span.is_empty() {
        let reason = format!("this lane holds no signature for entry {first}");
        return Err(CommittedStateError(reason));
    }
    Ok(span)
}
