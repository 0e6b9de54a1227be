//! The latest edits of the peers' open carts, which this lane keeps in memory instead of syncing each one.
//!
//! A peer sends them again with its next entry of another kind, which is normally the payment. They are needed before that
//! only if the peer fails, or if someone asks for them. They are then stored like any other replica.
//!
//! Invariant: nothing reads a buffered entry, so a lane acts only on entries that are verified and durable.

use std::collections::BTreeMap;

use ledger::{Entry, LaneId, Seq};
use parking_lot::Mutex;

use crate::base::flush_signal::DEFERRED_ENTRIES_MAX;

/// For each peer, consecutive entries of its journal.
#[derive(Default)]
pub struct CartBuffers(Mutex<BTreeMap<LaneId, Vec<Entry>>>);

impl CartBuffers {
    /// Adds entries of `lane`, whose replica ends before `stored`, and returns the next sequence number. Returns `None`
    /// if they do not continue the buffer, or if there is no room.
    pub fn extend(&self, lane: LaneId, stored: Seq, entries: Vec<Entry>) -> Option<Seq> {
        let mut buffers = self.0.lock();
        let buffer = buffers.entry(lane).or_default();
        buffer.retain(|entry| entry.seq >= stored);

        let next = buffer.last().map_or(stored, |last| last.seq + 1);
        let end = next + entries.len() as Seq;
        let ids = (next..end).map(|seq| (lane, seq));
        if end - stored > DEFERRED_ENTRIES_MAX || !entries.iter().map(Entry::id).eq(ids) {
            return None;
        }

        buffer.extend(entries);
        Some(end)
    }

    /// Returns the sequence number that follows a lane's buffered entries, if it has any.
    pub fn end(&self, lane: LaneId) -> Option<Seq> {
        Some(self.0.lock().get(&lane)?.last()?.seq + 1)
    }

    pub fn lanes(&self) -> Vec<LaneId> {
        self.0.lock().keys().copied().collect()
    }

    /// Returns a copy, so that a second caller waits for the same entries to be stored.
    pub fn entries_from(&self, lane: LaneId, from: Seq) -> Vec<Entry> {
        let buffers = self.0.lock();
        let entries = buffers.get(&lane).into_iter().flatten();
        entries.filter(|entry| entry.seq >= from).cloned().collect()
    }

    pub fn remove_before(&self, lane: LaneId, end: Seq) {
        if let Some(buffer) = self.0.lock().get_mut(&lane) {
            buffer.retain(|entry| entry.seq >= end);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use super::*;
    use crate::base::fixtures::{OWN, PEER};

    fn entries(lane: LaneId, seqs: Range<Seq>) -> Vec<Entry> {
        let entry = |seq| Entry {
            lane,
            seq,
            bytes: Vec::new(),
            signature: None,
        };
        seqs.map(entry).collect()
    }

    #[test]
    fn a_buffer_takes_only_a_few_entries_that_continue_its_own_journal() {
        let buffers = CartBuffers::default();
        let extend = |stored, lane, seqs| buffers.extend(PEER, stored, entries(lane, seqs));

        assert_eq!(extend(5, PEER, 6..7), None);
        assert_eq!(extend(5, OWN, 5..7), None);
        assert_eq!(extend(5, PEER, 5..7), Some(7));
        assert_eq!(extend(5, PEER, 6..8), None);
        assert_eq!(extend(5, PEER, 7..6 + DEFERRED_ENTRIES_MAX), None);
        assert_eq!(extend(5, PEER, 7..8), Some(8));
        assert_eq!(buffers.entries_from(PEER, 6), entries(PEER, 6..8));

        // The replica has overtaken the buffer.
        assert_eq!(extend(20, PEER, 20..21), Some(21));
        assert_eq!(buffers.entries_from(PEER, 1), entries(PEER, 20..21));
    }
}
