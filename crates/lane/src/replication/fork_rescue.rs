//! Salvages journal entries that were written by a clone of a lane.
//!
//! Two machines can run from the same disk image, either one after the other or on opposite sides of a
//! partition. They then write two journal branches under the same lane id, with a common prefix. The first
//! branch to have an entry applied by the store after that prefix becomes the lane's real journal.
//!
//! The other branch is detected by comparing hashes at the same sequence numbers. A lane may hold that branch
//! as a replica, or as its old journal after rejoining. That lane copies the entries unchanged into its own
//! journal ([`Fact::Salvaged`](ledger::Fact::Salvaged)) and only then deletes the branch. The branch's sales
//! therefore reach all lanes and head office. They are flagged for review and are never counted twice.
//!
//! This module never salvages the lane's own journal. A lane whose journal differs from the store's reports
//! [`MembershipFault::Forked`](crate::cluster::heartbeat::MembershipFault) and must rejoin.

use std::collections::BTreeMap;
use std::time::Duration;

use ledger::{ENTRY_BYTES_MAX, Entry, Head, LaneId, Seq, StoreView, TableError};
use storage::{Journal, StateReader, StorageError};

use crate::Core;
use crate::register::RegisterHandle;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The number of applied entries read at once.
const PAGE_ENTRIES: u64 = 500;
/// The maximum number of entries salvaged in one commit.
const SALVAGE_ENTRIES_MAX: usize = 100;
const SALVAGE_BYTES_MAX: usize = 1024 * 1024;
/// The space reserved for the entry that wraps a salvaged entry.
const WRAPPER_BYTES_MAX: usize = 1024;

#[derive(Debug, thiserror::Error)]
enum BranchError {
    #[error(transparent)]
    Storage(#[from] StorageError),
    #[error(transparent)]
    Table(#[from] TableError),
    #[error("entry {0:?} is too large to salvage; it is left in place")]
    TooLarge(Box<Entry>),
    #[error("this lane is closing")]
    Closing,
}

/// The result of comparing a replica with the store.
enum ReplicaStatus {
    /// The replica holds exactly the entries that the store has applied.
    Matches,
    /// The replica must be checked again later.
    Undecided,
}

pub struct ForkRescue {
    pub core: Core,
    pub register: RegisterHandle,
}

/// Returns whether `journal` and the store have different entries for `lane`. Entries are compared up to
/// `applied`, the head that the store has applied. Returns `false` if the journal does not reach `applied`
/// yet.
pub fn has_diverged(journal: &Journal, lane: LaneId, applied: Head) -> Result<bool, StorageError> {
    let held = last_before(journal, lane, applied)?;
    Ok(held.is_some_and(|entry| entry.hash() != applied.hash))
}

/// Whether the store has applied entries for `lane` that the lane's own `journal` never contained.
pub fn has_foreign_entries(
    journal: &Journal,
    lane: LaneId,
    applied: Head,
) -> Result<bool, StorageError> {
    // Read from the file, because an entry is written there before the journal's head advances.
    let held = last_before(journal, lane, applied)?;
    Ok(applied.next_seq > 1 && held.is_none_or(|entry| entry.hash() != applied.hash))
}

/// Returns the last entry before `end`, if the journal holds it.
fn last_before(journal: &Journal, lane: LaneId, end: Head) -> Result<Option<Entry>, StorageError> {
    let Some(last) = end.next_seq.checked_sub(1).filter(|last| *last > 0) else {
        return Ok(None);
    };
    Ok(journal.read(lane, last, 1, 1)?.pop())
}

/// Returns a function that detects a forked journal. The function compares an incarnation's starting head
/// with the store's entry at that position, if this lane has applied that entry.
pub fn new_fork_check(
    journal: Journal,
    state: StateReader,
) -> impl Fn(LaneId, Head) -> bool + Send + Sync + 'static {
    move |lane, started| match starts_on_fork(&journal, &state, lane, started) {
        Ok(is_forked) => is_forked,
        Err(error) => {
            tracing::error!(lane = %lane.short(), %error, "failed to check a peer's starting position for a fork");
            false
        }
    }
}

fn starts_on_fork(
    journal: &Journal,
    state: &StateReader,
    lane: LaneId,
    started: Head,
) -> Result<bool, BranchError> {
    let applied = state.read(|tables| StoreView::new(tables).lane(lane))??;
    let Some(applied) = applied.map(|record| record.head) else {
        return Ok(false);
    };
    if applied.next_seq < started.next_seq {
        return Ok(false);
    }
    // If the local replica matches the store, a single lookup is enough.
    let is_held = journal.head(lane).next_seq >= applied.next_seq;
    if is_held && !has_diverged(journal, lane, applied)? {
        return Ok(has_diverged(journal, lane, started)?);
    }
    let mut before: Seq = state.read(|tables| StoreView::new(tables).entry_count())?? + 1;
    while before > 1 {
        let page = page_before(state, before)?;
        let mut of_lane = page.iter().filter(|(_, entry)| entry.lane == lane);
        let found = of_lane.find(|(_, entry)| entry.seq + 1 == started.next_seq);
        if let Some((_, entry)) = found {
            return Ok(entry.hash() != started.hash);
        }
        before = page.first().map_or(1, |(global, _)| *global);
    }
    Ok(false)
}

/// Returns the page of applied entries that ends just before global sequence number `before`. The entries are
/// in order.
fn page_before(state: &StateReader, before: Seq) -> Result<Vec<(Seq, Entry)>, BranchError> {
    let after = before.saturating_sub(PAGE_ENTRIES + 1);
    let count = usize::try_from(before - after - 1).unwrap_or(usize::MAX);
    Ok(state.read(|tables| StoreView::new(tables).entries_after(after, count))??)
}

impl ForkRescue {
    /// Periodically checks the replicas of other lanes for forks. Runs until the lane closes.
    pub async fn run(self) {
        let mut settled = BTreeMap::new();
        loop {
            self.core.clock.sleep(POLL_INTERVAL).await;
            let doubted = self.core.journal.unverified_lanes();
            for (lane, end) in self.core.journal.heads() {
                let is_settled = settled.get(&lane) == Some(&end) && !doubted.contains(&lane);
                if lane == self.core.identity.lane || is_settled {
                    continue;
                }
                match self.check_replica(lane, end).await {
                    Ok(ReplicaStatus::Matches) => drop(settled.insert(lane, end)),
                    Ok(ReplicaStatus::Undecided) => {}
                    Err(error) => {
                        tracing::warn!(lane = %lane.short(), %error, "failed to salvage a forked branch");
                    }
                }
            }
        }
    }

    /// Checks the replica of a lane's journal and salvages any forked branch. `end` is the replica's head.
    async fn check_replica(&self, lane: LaneId, end: Head) -> Result<ReplicaStatus, BranchError> {
        let applied = self
            .core
            .state
            .read(|tables| StoreView::new(tables).lane(lane))??;
        let Some((applied, peer)) = applied.map(|record| (record.head, record.peer)) else {
            return Ok(ReplicaStatus::Undecided);
        };
        let may_differ = if end.next_seq >= applied.next_seq {
            has_diverged(&self.core.journal, lane, applied)?
                || (end != applied && self.is_forged(lane, end, &peer)?)
        } else {
            self.core.journal.unverified_lanes().contains(&lane)
        };
        if !may_differ && end == applied {
            self.core.journal.mark_verified(lane);
            return Ok(ReplicaStatus::Matches);
        }
        if !may_differ {
            return Ok(ReplicaStatus::Undecided);
        }
        let common = self.common_prefix(lane, end)?;
        if common == end {
            self.core.journal.mark_verified(lane);
            return Ok(ReplicaStatus::Undecided);
        }
        if !failpoints::is("fork-not-salvaged") {
            self.salvage(lane, common, end).await?;
        }
        if self.core.journal.delete_branch(lane, common, end).await? {
            let count = end.next_seq - common.next_seq;
            tracing::warn!(
                lane = %lane.short(),
                count,
                "salvaged entries written by a clone of that lane's disk"
            );
        }
        Ok(ReplicaStatus::Undecided)
    }

    /// Returns whether a replica ends with an invalid signature. This is possible only if it arrived before
    /// its lane's key was known. It is then salvaged like a fork, which keeps it as evidence.
    fn is_forged(&self, lane: LaneId, end: Head, peer: &str) -> Result<bool, BranchError> {
        let (store, key) = (self.core.identity.store, self.core.key.as_ref());
        let last = last_before(&self.core.journal, lane, end)?;
        let signed = last.filter(|entry| entry.signature.is_some());
        Ok(signed.is_some_and(|entry| !entry.is_signed_by(store, peer, key)))
    }

    /// Returns the position up to which the replica matches the store. The result is never past `end`.
    fn common_prefix(&self, lane: LaneId, end: Head) -> Result<Head, BranchError> {
        let mut before: Seq = self
            .core
            .state
            .read(|tables| StoreView::new(tables).entry_count())??
            + 1;
        while before > 1 {
            let page = page_before(&self.core.state, before)?;
            let of_lane = page.iter().rev().map(|(_, entry)| entry);
            for entry in of_lane.filter(|e| e.lane == lane && e.seq < end.next_seq) {
                let head = Head {
                    next_seq: entry.seq + 1,
                    hash: entry.hash(),
                };
                if !has_diverged(&self.core.journal, lane, head)? {
                    return Ok(head);
                }
            }
            before = page.first().map_or(1, |(global, _)| *global);
        }
        Ok(Head::default())
    }

    /// Copies the replica's entries after `common` into this lane's own journal, skipping those that were
    /// already salvaged.
    async fn salvage(&self, lane: LaneId, common: Head, end: Head) -> Result<(), BranchError> {
        let mut next = common.next_seq;
        while next < end.next_seq {
            let page =
                self.core
                    .journal
                    .read(lane, next, SALVAGE_ENTRIES_MAX, SALVAGE_BYTES_MAX)?;
            let Some(last) = page.last() else {
                return Ok(());
            };
            next = last.seq + 1;
            let is_too_large = |e: &&Entry| e.bytes.len() + WRAPPER_BYTES_MAX > ENTRY_BYTES_MAX;
            if let Some(entry) = page.iter().find(is_too_large) {
                return Err(BranchError::TooLarge(Box::new(entry.clone())));
            }
            let salvaged: Vec<bool> = self.core.state.read(|tables| {
                let store = StoreView::new(tables);
                let hashes = page.iter().map(Entry::hash);
                let salvaged = hashes.map(|hash| store.is_salvaged(hash));
                salvaged.collect::<Result<_, _>>()
            })??;
            let new = page.into_iter().zip(salvaged).filter(|(_, known)| !known);
            let new: Vec<Entry> = new.map(|(entry, _)| entry).collect();
            if !new.is_empty() {
                let salvaged = self.register.salvage_entries(new).await;
                salvaged.ok_or(BranchError::Closing)??;
            }
        }
        Ok(())
    }
}
