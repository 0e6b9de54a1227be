//! A per-transaction cache of key ranges that are known to be empty.
//!
//! A lookup that finds nothing stops at the next row, which proves that the range in between is empty. An
//! import looks up many consecutive new keys, and most of them fall into a gap found by an earlier lookup.

use std::collections::VecDeque;

const GAPS_MAX: usize = 16;

struct Gap {
    table: u8,
    from: Vec<u8>,
    /// The key of the next row, or `None` at the end of the table.
    until: Option<Vec<u8>>,
}

impl Gap {
    fn contains(&self, table: u8, key: &[u8]) -> bool {
        self.table == table
            && *self.from <= *key
            && self.until.as_deref().is_none_or(|until| key < until)
    }
}

/// The known gaps, newest first.
#[derive(Default)]
pub(crate) struct Gaps(VecDeque<Gap>);

impl Gaps {
    pub fn contains(&self, table: u8, key: &[u8]) -> bool {
        self.0.iter().any(|gap| gap.contains(table, key))
    }

    pub fn insert(&mut self, table: u8, from: &[u8], until: Option<Vec<u8>>) {
        self.0.truncate(GAPS_MAX - 1);
        let from = from.to_vec();
        self.0.push_front(Gap { table, from, until });
    }

    /// Records that a row was written. Any gap that contains `key` shrinks to the part after it.
    pub fn record_write(&mut self, table: u8, key: &[u8]) {
        for gap in self.0.iter_mut().filter(|gap| gap.contains(table, key)) {
            key.clone_into(&mut gap.from);
            gap.from.push(0);
        }
        debug_assert!(!self.contains(table, key), "no gap hides a written row");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gap_never_contains_a_written_row() {
        let mut gaps = Gaps::default();
        gaps.insert(1, b"c", Some(b"f".to_vec()));
        gaps.insert(1, b"b", Some(b"f".to_vec()));
        gaps.insert(2, b"a", None);
        gaps.record_write(1, b"d");
        let keys = ["a", "d", "da", "e", "f", "g"].into_iter();
        assert_eq!(
            Vec::from_iter(keys.filter(|key| gaps.contains(1, key.as_bytes()))),
            ["da", "e"]
        );
        assert!(gaps.contains(2, b"d") && !gaps.contains(3, b"d"));
    }
}
