//! Remembers the hash of each entry when it is first seen, and records any database whose copy differs.
//!
//! Sealed entries are only sampled. Each hash covers all earlier entries, so copies that differ are still found.

use std::collections::{BTreeMap, BTreeSet, btree_map};

use ledger::{Entry, EntryHash, LaneId, Seq};

/// The maximum number of differing entries to report individually.
const DIFFERENCES_MAX: usize = 1_000;

/// The distance between the sealed entries whose hashes are remembered.
const SAMPLE_INTERVAL: Seq = 1_000;

struct SeenEntry {
    hash: EntryHash,
    location: u16,
}

/// The databases that hold each version of an entry, keyed by the version's hash.
type Versions = BTreeMap<EntryHash, Vec<String>>;

/// The hashes of all entries seen in any database.
#[derive(Default)]
pub struct SeenEntries {
    locations: Vec<String>,
    lanes: BTreeMap<LaneId, BTreeMap<Seq, SeenEntry>>,
    /// The entries whose copies differ between databases.
    pub differences: BTreeMap<(LaneId, Seq), Versions>,
    /// The number of entries that were compared with a copy in another database.
    pub compared: u64,
    sales: BTreeMap<LaneId, BTreeSet<Seq>>,
    /// The last sealed entry of each lane.
    sealed: BTreeMap<LaneId, Seq>,
    pinned: BTreeSet<Seq>,
}

impl SeenEntries {
    /// Remembers the entries with these sequence numbers even if they are sealed.
    pub fn pin(&mut self, seqs: impl Iterator<Item = Seq>) {
        self.pinned.extend(seqs);
    }

    /// Records that a lane's entries are sealed up to `last`.
    pub fn mark_sealed(&mut self, lane: LaneId, last: Seq) {
        self.pinned.insert(last);
        self.sealed.insert(lane, last);
    }

    /// Records that the database at `location` holds an entry.
    pub fn record(&mut self, location: &str, entry: &Entry, is_sale: bool) {
        if is_sale {
            self.sales.entry(entry.lane).or_default().insert(entry.seq);
        }
        if self
            .sealed
            .get(&entry.lane)
            .is_some_and(|last| entry.seq < *last)
            && !entry.seq.is_multiple_of(SAMPLE_INTERVAL)
            && !self.pinned.contains(&entry.seq)
        {
            return;
        }
        let location = self.intern_location(location);
        let hash = entry.hash();
        let held = match self.lanes.entry(entry.lane).or_default().entry(entry.seq) {
            btree_map::Entry::Vacant(new) => {
                new.insert(SeenEntry { hash, location });
                return;
            }
            btree_map::Entry::Occupied(held) => held.into_mut(),
        };
        self.compared += 1;
        if held.hash == hash {
            return;
        }
        let key = (entry.lane, entry.seq);
        if self.differences.len() == DIFFERENCES_MAX && !self.differences.contains_key(&key) {
            return;
        }
        let first = self.locations[usize::from(held.location)].clone();
        let versions = self
            .differences
            .entry(key)
            .or_insert_with(|| [(held.hash, vec![first])].into());
        let holders = versions.entry(hash).or_default();
        holders.push(self.locations[usize::from(location)].clone());
    }

    /// Interns a database's location. There are only a few per data directory, so a linear search is enough.
    fn intern_location(&mut self, name: &str) -> u16 {
        let known = self.locations.iter().position(|known| known == name);
        let index = known.unwrap_or_else(|| {
            self.locations.push(name.to_owned());
            self.locations.len() - 1
        });
        u16::try_from(index).unwrap_or(u16::MAX)
    }

    /// Returns the lanes for which any entry has been seen.
    pub fn lanes(&self) -> impl Iterator<Item = LaneId> {
        self.lanes.keys().copied()
    }

    /// Returns the hash of the first copy of an entry that was seen.
    pub fn hash(&self, lane: LaneId, seq: Seq) -> Option<EntryHash> {
        Some(self.lanes.get(&lane)?.get(&seq)?.hash)
    }

    /// Returns the highest sequence number seen for a lane, or 0 if there is none.
    pub fn last_seq(&self, lane: LaneId) -> Seq {
        let entries = self.lanes.get(&lane);
        entries
            .and_then(|entries| entries.last_key_value())
            .map_or(0, |(seq, _)| *seq)
    }

    /// Returns the number of entries seen after `seq`, and how many of them are sales.
    pub fn count_after(&self, lane: LaneId, seq: Seq) -> (u64, u64) {
        let sales = self
            .sales
            .get(&lane)
            .map_or(0, |sales| sales.range(seq.saturating_add(1)..).count());
        (self.last_seq(lane).saturating_sub(seq), sales as u64)
    }
}
