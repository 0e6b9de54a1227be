//! Tracks the hash of each lane's entries as first seen, and records where other sources differ.

use std::collections::{BTreeMap, btree_map};

use ledger::{Entry, EntryHash, LaneId, Seq};

/// The maximum number of differing entries to report individually.
const DIFFERENCES_MAX: usize = 1_000;

struct SeenEntry {
    hash: EntryHash,
    location: u16,
    is_sale: bool,
}

/// An entry that differs between sources.
pub struct Difference {
    pub lane: LaneId,
    pub seq: Seq,
    /// The sources that hold each version, keyed by the version's hash.
    pub versions: BTreeMap<EntryHash, Vec<String>>,
}

/// The hashes of all entries seen in any source.
#[derive(Default)]
pub struct SeenEntries {
    locations: Vec<String>,
    lanes: BTreeMap<LaneId, BTreeMap<Seq, SeenEntry>>,
    differences: BTreeMap<(LaneId, Seq), Difference>,
    compared: u64,
}

impl SeenEntries {
    /// Records that a source holds an entry.
    pub fn record(&mut self, location: &str, entry: &Entry, is_sale: bool) {
        let location = self.location(location);
        let hash = entry.hash();
        let held = match self.lanes.entry(entry.lane).or_default().entry(entry.seq) {
            btree_map::Entry::Vacant(new) => {
                new.insert(SeenEntry {
                    hash,
                    location,
                    is_sale,
                });
                return;
            }
            btree_map::Entry::Occupied(held) => held.into_mut(),
        };
        self.compared += 1;
        held.is_sale |= is_sale;
        if held.hash == hash {
            return;
        }
        let key = (entry.lane, entry.seq);
        if self.differences.len() == DIFFERENCES_MAX && !self.differences.contains_key(&key) {
            return;
        }
        let first = self.locations[usize::from(held.location)].clone();
        let difference = self.differences.entry(key).or_insert_with(|| Difference {
            lane: entry.lane,
            seq: entry.seq,
            versions: BTreeMap::from([(held.hash, vec![first])]),
        });
        let holders = difference.versions.entry(hash).or_default();
        holders.push(self.locations[usize::from(location)].clone());
    }

    /// Interns a source's name. Each data directory contributes only a few.
    fn location(&mut self, name: &str) -> u16 {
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

    /// Returns the highest sequence number seen for a lane, or 0 if there is none.
    pub fn last(&self, lane: LaneId) -> Seq {
        let entries = self.lanes.get(&lane);
        entries
            .and_then(|entries| entries.last_key_value())
            .map_or(0, |(seq, _)| *seq)
    }

    /// Returns the number of entries seen after `seq`, and how many of them are sales.
    pub fn count_after(&self, lane: LaneId, seq: Seq) -> (u64, u64) {
        let Some(entries) = self.lanes.get(&lane) else {
            return (0, 0);
        };
        entries
            .range(seq.saturating_add(1)..)
            .fold((0, 0), |(entries, sales), (_, held)| {
                (entries + 1, sales + u64::from(held.is_sale))
            })
    }

    /// Returns the number of entries that were compared with another source's.
    pub fn compared(&self) -> u64 {
        self.compared
    }

    pub fn differences(&self) -> impl Iterator<Item = &Difference> {
        self.differences.values()
    }
}
