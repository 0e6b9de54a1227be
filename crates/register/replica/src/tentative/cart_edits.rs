//! Detects that the only pending entries are edits of open carts, which is the normal state of a connected store.
//!
//! Such entries change none of the tables that a scan reads, so the scan can skip the overlay. It would
//! otherwise reapply every lane's open cart after each commit.

use std::collections::BTreeMap;

use ledger::{Head, LaneId, StoreView, TableError, Tables};
use storage::Journal;

use crate::base::flush_signal::is_deferrable;

/// The number of a journal's pending entries beyond which they are not examined.
const PENDING_ENTRIES_MAX: u64 = 1000;

#[derive(Default)]
pub struct CartEdits {
    applied_index: u64,
    lanes: BTreeMap<LaneId, EditRun>,
}

/// The entries between two heads of a journal, which are all cart edits.
struct EditRun {
    applied: Head,
    end: Head,
    /// Whether the entry after `end` is known to be something else.
    is_complete: bool,
}

impl CartEdits {
    /// Returns `true` only if every entry that `journal` holds beyond `applied` is a cart edit.
    pub fn are_all_that_is_pending(
        &mut self,
        journal: &Journal,
        applied_index: u64,
        applied: &dyn Tables,
    ) -> Result<bool, TableError> {
        if self.applied_index != applied_index {
            let records = StoreView::new(applied).lanes()?;
            let mut before = std::mem::take(&mut self.lanes);
            for record in records {
                let applied = record.head;
                let run = match before.remove(&record.lane) {
                    Some(run)
                        if (run.applied.next_seq..run.end.next_seq).contains(&applied.next_seq) =>
                    {
                        EditRun { applied, ..run }
                    }
                    _ => EditRun {
                        applied,
                        end: applied,
                        is_complete: false,
                    },
                };
                self.lanes.insert(record.lane, run);
            }
            self.applied_index = applied_index;
        }
        let are_edits = self
            .lanes
            .iter_mut()
            .all(|(lane, run)| run.extend(journal, *lane));
        // A lane that the committed state does not know has not been checked.
        Ok(are_edits
            && journal
                .heads()
                .keys()
                .all(|lane| self.lanes.contains_key(lane)))
    }
}

impl EditRun {
    /// Extends the run as far as possible, and returns whether it covers the lane's pending entries.
    fn extend(&mut self, journal: &Journal, lane: LaneId) -> bool {
        let head = journal.head(lane);
        if self.is_complete || head.next_seq > self.applied.next_seq + PENDING_ENTRIES_MAX {
            return false;
        }
        while self.end.next_seq < head.next_seq {
            let next = journal.read_cached(lane, self.end.next_seq, 1, 1);
            // An unreadable entry ends the run, so it counts as an entry that must be applied.
            let edit = next.unwrap_or_default().pop().filter(|entry| {
                let body = entry.decode();
                body.is_ok_and(|body| body.prev == self.end.hash && is_deferrable(&body.fact))
            });
            let Some(edit) = edit else {
                self.is_complete = true;
                return false;
            };
            self.end = edit.head();
        }
        self.end == head || head.next_seq <= self.applied.next_seq
    }
}
