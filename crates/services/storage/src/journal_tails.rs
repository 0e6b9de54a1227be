//! A cache of each journal's newest durable entries.
//!
//! A new entry is read once for each peer, once for the log, and again for the tentative state. Reading it
//! from memory saves a query and a check of the hash chain each time.
//!
//! Invariant: a tail is used only while it ends at its journal's head, so it needs no invalidation.

use std::collections::{BTreeMap, VecDeque};

use ledger::{Entry, Head, Seq};
use model::LaneId;

/// The size limit of one lane's tail, which holds a few sales.
const TAIL_BYTES_MAX: usize = 64 * 1024;

#[derive(Default)]
pub(crate) struct JournalTails(BTreeMap<LaneId, Tail>);

#[derive(Default)]
struct Tail {
    entries: VecDeque<Entry>,
    bytes: usize,
    end: Head,
}

impl JournalTails {
    /// Adds the entries of a commit that moved the heads from `before` to `after`.
    pub fn extend(
        &mut self,
        before: &BTreeMap<LaneId, Head>,
        entries: Vec<Entry>,
        after: &BTreeMap<LaneId, Head>,
    ) {
        self.0
            .retain(|lane, tail| before.get(lane) == Some(&tail.end));

        for entry in entries {
            let tail = self.0.entry(entry.lane).or_default();
            tail.end = after[&entry.lane];
            tail.bytes += entry.bytes.len();
            tail.entries.push_back(entry);
            while tail.bytes > TAIL_BYTES_MAX
                && let Some(oldest) = tail.entries.pop_front()
            {
                tail.bytes -= oldest.bytes.len();
            }
        }
    }

    /// Returns a lane's entries from `from` up to its `head`, or `None` if the entry `from` is not cached.
    pub fn get(&self, lane: LaneId, from: Seq, head: Head) -> Option<impl Iterator<Item = &Entry>> {
        let tail = self.0.get(&lane).filter(|tail| tail.end == head)?;
        let first = tail.entries.binary_search_by_key(&from, |entry| entry.seq);
        Some(tail.entries.range(first.ok()?..))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tail_is_bounded_and_never_returns_a_deleted_branch() {
        let lane = LaneId([1; 16]);
        let head = |next_seq| Head {
            next_seq,
            ..Head::default()
        };
        let add = |tails: &mut JournalTails, seq, branch| {
            let bytes = vec![branch; TAIL_BYTES_MAX / 3];
            let entry = Entry {
                lane,
                seq,
                bytes,
                signature: None,
            };
            tails.extend(
                &[(lane, head(seq))].into(),
                vec![entry],
                &[(lane, head(seq + 1))].into(),
            );
        };
        let branches = |tails: &JournalTails, from, end| {
            Some(Vec::from_iter(
                tails
                    .get(lane, from, head(end))?
                    .map(|entry| entry.bytes[0]),
            ))
        };
        let mut tails = JournalTails::default();
        (1..=4).for_each(|seq| add(&mut tails, seq, 7));
        assert_eq!(branches(&tails, 1, 5), None);
        assert_eq!(branches(&tails, 2, 5), Some(vec![7, 7, 7]));
        assert_eq!(branches(&tails, 2, 3), None);
        add(&mut tails, 3, 8);
        assert_eq!(branches(&tails, 3, 4), Some(vec![8]));
    }
}
