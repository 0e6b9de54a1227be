//! Finds the change sets in the local journals that the store has not applied yet, and keeps the
//! [`TentativeBook`] that they produce.
//!
//! Invariant: a reader sees each change set completely or not at all, because it only ever combines a book
//! with the committed reference data that the book was built on.
//!
//! A book is built without holding a lock, usually by the worker or by the task that made the edit. Scans
//! keep using the previous book in the meantime.

use std::collections::BTreeMap;
use std::sync::Arc;

use ledger::{Entry, Head, LaneId, LaneRecord, Seq, TableError, Tables, TentativeBook};
use storage::{Journal, StorageError};
use tokio::sync::watch;

use crate::tentative::{JournalLookup, PAGE_BYTES, known_lanes};

/// The number of journal entries read at once.
const PAGE_ENTRIES: usize = 1000;

/// The current pending changes. Subscribers are notified whenever the book is rebuilt.
#[derive(Default)]
pub struct PendingChangesCell(watch::Sender<Arc<PendingChanges>>);

/// The pending change sets as of one committed state.
#[derive(Default)]
pub struct PendingChanges {
    applied_index: u64,
    /// The journal heads just before the journals were searched.
    heads: BTreeMap<LaneId, Head>,
    searched: BTreeMap<LaneId, SearchedRange>,
    pub(super) book: Arc<TentativeBook>,
}

/// The entries of one journal that have been searched, and those among them that affect the book.
#[derive(Clone)]
struct SearchedRange {
    from: Seq,
    end: Head,
    found: Vec<Entry>,
}

impl PendingChangesCell {
    pub fn subscribe(&self) -> watch::Receiver<Arc<PendingChanges>> {
        self.0.subscribe()
    }

    /// Returns whether [`PendingChangesCell::refresh`] may have anything to do.
    pub fn may_be_outdated(&self, journal: &Journal) -> bool {
        let current = self.0.borrow().clone();
        current.heads != journal.heads() || current.found().next().is_some()
    }

    /// Returns pending changes that can be combined with `applied`.
    pub fn get(
        &self,
        journal: &Journal,
        applied_index: u64,
        applied: &dyn Tables,
    ) -> Result<Arc<PendingChanges>, TableError> {
        let current = self.0.borrow().clone();
        if current.book.is_based_on(applied)? {
            return Ok(current);
        }
        self.refresh(journal, applied_index, applied)
    }

    /// Like [`PendingChangesCell::get`], but includes every change set that the journals hold.
    pub fn refresh(
        &self,
        journal: &Journal,
        applied_index: u64,
        applied: &dyn Tables,
    ) -> Result<Arc<PendingChanges>, TableError> {
        loop {
            let before = self.0.borrow().clone();
            let after = Arc::new(before.updated(journal, applied_index, applied)?);
            let mut has_raced = false;
            self.0.send_if_modified(|current| {
                if current.applied_index > applied_index {
                    return false;
                }
                // Another thread may have found a change set that this one has not seen.
                has_raced = !Arc::ptr_eq(current, &before);
                if !has_raced {
                    *current = after.clone();
                }
                !has_raced && !Arc::ptr_eq(&before.book, &after.book)
            });
            if !has_raced {
                return Ok(after);
            }
        }
    }
}

impl PendingChanges {
    fn found(&self) -> impl Iterator<Item = &Entry> {
        self.searched.values().flat_map(|range| &range.found)
    }

    fn updated(
        &self,
        journal: &Journal,
        applied_index: u64,
        applied: &dyn Tables,
    ) -> Result<PendingChanges, TableError> {
        let mut new = PendingChanges {
            applied_index,
            heads: journal.heads(),
            searched: BTreeMap::new(),
            book: self.book.clone(),
        };
        for lane in known_lanes(journal, applied, None)? {
            let before = self.searched.get(&lane.lane);
            let range = search(journal, &lane, before).unwrap_or_else(|error| {
                // The store gets the entries from the lane that wrote them or from another replica.
                tracing::debug!(%error, lane = %lane.lane, "skipped unreadable entries");
                None
            });
            new.searched.extend(range.map(|range| (lane.lane, range)));
        }
        if !new.found().eq(self.found()) || !self.book.is_based_on(applied)? {
            let entries = Vec::from_iter(new.found().cloned());
            new.book = Arc::new(TentativeBook::build(
                applied,
                &JournalLookup(journal),
                &entries,
            )?);
        }
        Ok(new)
    }
}

/// Searches a lane's pending entries, continuing after `before` if possible. Returns `None` if there are
/// none, or if the local replica has forked from the store's copy.
fn search(
    journal: &Journal,
    lane: &LaneRecord,
    before: Option<&SearchedRange>,
) -> Result<Option<SearchedRange>, StorageError> {
    let from = lane.head.next_seq;
    let end = journal.head(lane.lane);
    let continues = |head: &Head| {
        if head.next_seq >= end.next_seq {
            return Ok(*head == end);
        }
        let next = journal
            .read_cached(lane.lane, head.next_seq, 1, PAGE_BYTES)?
            .pop();
        let follows = |entry: Entry| entry.check_follows(entry.store_id()?, head);
        Ok::<_, StorageError>(next.is_some_and(|entry| follows(entry).is_ok()))
    };
    if end.next_seq <= from || !continues(&lane.head)? {
        return Ok(None);
    }
    let mut range = match before {
        Some(before)
            if (before.from..=before.end.next_seq).contains(&from) && continues(&before.end)? =>
        {
            before.clone()
        }
        _ => SearchedRange {
            from,
            end: lane.head,
            found: Vec::new(),
        },
    };
    range.from = from;
    range.found.retain(|entry| entry.seq >= from);
    while range.end.next_seq < end.next_seq {
        let mut page =
            journal.read_cached(lane.lane, range.end.next_seq, PAGE_ENTRIES, PAGE_BYTES)?;
        // Entries at or after the head are not durable yet.
        page.retain(|entry| entry.seq < end.next_seq);
        let Some(last) = page.last() else {
            break;
        };
        range.end = last.head();
        let is_change = |entry: &Entry| {
            entry
                .body()
                .is_ok_and(|body| TentativeBook::is_affected_by(&body.fact))
        };
        range.found.extend(page.into_iter().filter(is_change));
    }
    Ok(Some(range))
}
