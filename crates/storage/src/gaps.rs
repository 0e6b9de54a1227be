//! Stretches of keys that are known to have no row, within one transaction.
//!
//! A search that finds nothing ends at the next row, and so shows that nothing lies between. An import asks for many
//! new keys in a row, and most of them fall into a gap that an earlier search has found.

use std::collections::VecDeque;

const GAPS_MAX: usize = 16;

struct Gap {
    table: u8,
    from: Vec<u8>,
    /// The key of the next row; none at the end of the table.
    until: Option<Vec<u8>>,
}

impl Gap {
    fn holds(&self, table: u8, key: &[u8]) -> bool {
        self.table == table
            && *self.from <= *key
            && self.until.as_deref().is_none_or(|until| key < until)
    }
}

/// The newest first.
#[derive(Default)]
pub(crate) struct Gaps(VecDeque<Gap>);

impl Gaps {
    pub fn hold(&self, table: u8, key: &[u8]) -> bool {
        self.0.iter().any(|gap| gap.holds(table, key))
    }

    pub fn note(&mut self, table: u8, from: &[u8], until: Option<Vec<u8>>) {
        self.0.truncate(GAPS_MAX - 1);
        let from = from.to_vec();
        self.0.push_front(Gap { table, from, until });
    }

    /// A row is written: of a gap around it, what comes after it remains.
    pub fn fill(&mut self, table: u8, key: &[u8]) {
        for gap in self.0.iter_mut().filter(|gap| gap.holds(table, key)) {
            key.clone_into(&mut gap.from);
            gap.from.push(0);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gap_never_holds_a_row() {
        let mut gaps = Gaps::default();
        gaps.note(1, b"c", Some(b"f".to_vec()));
        gaps.note(1, b"b", Some(b"f".to_vec()));
        gaps.note(2, b"a", None);
        gaps.fill(1, b"d");
        let keys = ["a", "d", "da", "e", "f", "g"].into_iter();
        assert_eq!(
            Vec::from_iter(keys.filter(|key| gaps.hold(1, key.as_bytes()))),
            ["da", "e"]
        );
        assert!(gaps.hold(2, b"d") && !gaps.hold(3, b"d"));
    }
}
