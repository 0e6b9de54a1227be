//! Finds the entries of sealed segments, which a state lists but does not hold.

use std::collections::BTreeMap;

use ledger::{Entry, LaneId, Seq, StoreId};
use storage::{OfflineJournal, SegmentId, SegmentPresence};

use super::head_office::HqReader;
use super::lane_dirs::LaneDataDir;

/// The places that were given to the verification and that may hold a segment.
pub struct SealedSources<'a> {
    journals: Vec<OfflineJournal>,
    hq: Option<&'a HqReader>,
    /// For each lane, the end of the last segment that the retention setting has dropped.
    dropped: BTreeMap<LaneId, Seq>,
}

impl<'a> SealedSources<'a> {
    /// Opens the journals. Errors are ignored here, because the check of each journal reports them.
    pub fn open(lanes: &[LaneDataDir], hq: Option<&'a HqReader>) -> SealedSources<'a> {
        let journals = Vec::from_iter(
            lanes
                .iter()
                .flat_map(|lane| OfflineJournal::open(&lane.path)),
        );
        let mut dropped = BTreeMap::new();
        for id in journals
            .iter()
            .flat_map(|journal| journal.list_segments(SegmentPresence::Dropped))
            .flatten()
        {
            let end = dropped.entry(id.lane).or_default();
            *end = id.end.next_seq.max(*end);
        }
        SealedSources {
            journals,
            hq,
            dropped,
        }
    }

    /// Returns the sequence number at which each copy of each journal ends.
    pub fn last_seqs(&self) -> impl Iterator<Item = Seq> {
        let heads = self
            .journals
            .iter()
            .flat_map(OfflineJournal::heads)
            .flatten();
        heads.map(|(_, head)| head.next_seq - 1)
    }

    pub fn is_dropped(&self, id: &SegmentId) -> bool {
        self.dropped
            .get(&id.lane)
            .is_some_and(|end| id.first_seq < *end)
    }

    /// Returns the first copy of a segment that ends with the right entry. The caller checks the chain.
    pub fn entries(&self, store: StoreId, id: &SegmentId) -> Option<Vec<Entry>> {
        let is_whole = |entries: &Vec<Entry>| {
            entries
                .last()
                .is_some_and(|last| last.hash() == id.end.hash)
        };
        let mut copies = self
            .journals
            .iter()
            .flat_map(|journal| journal.segment(id))
            .flatten();
        match copies.next() {
            Some(segment) => Some(segment.entries().to_vec()),
            None => self.hq_entries(store, id).filter(is_whole),
        }
    }

    fn hq_entries(&self, store: StoreId, id: &SegmentId) -> Option<Vec<Entry>> {
        let mut entries = Vec::new();
        while entries.len() < id.entry_count() {
            let page = self
                .hq?
                .read_entries(store, id.lane, id.first_seq + entries.len() as u64);
            let page = page.ok().filter(|page| !page.entries.is_empty())?;
            entries.extend(page.entries.iter().map(|held| held.to_entry(id.lane)));
        }
        entries.truncate(id.entry_count());
        Some(entries)
    }
}
