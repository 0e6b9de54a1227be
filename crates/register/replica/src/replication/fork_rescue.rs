//! Salvages journal entries that were written by a clone of a lane.
//!
//! Two machines can run from the same disk image, either one after the other or on opposite sides of a
//! partition. They then write two journal branches under the same lane id, with a common prefix. The first
//! branch to have an entry applied by the store after that prefix becomes the lane's real journal.
//!
//! The other branch is detected by comparing hashes at the same sequence numbers. A lane may hold that branch
//! as a replica, or as its old journal after rejoining. That lane copies the entries unchanged into its own
//! journal ([`Fact::Salvaged`]) and only then deletes the branch. The branch's sales
//! therefore reach all lanes and head office. They count once, and are flagged for review.
//!
//! The leader does the same for the branches that head office keeps. A lane whose own journal differs from the
//! store's appoints a successor, which salvages it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use ledger::{ENTRY_BYTES_MAX, Entry, Fact, Head, LaneId, Seq, SignedHead, end_at_signature};
use storage::{Journal, StateReader, StorageError};
use tokio::sync::watch;
use wire::HqFork;

use crate::base::error::LaneError;
use crate::context::Core;
use crate::replication::hq_sync::HqSync;
use crate::services::download::Source;
use crate::services::host::JournalWriter;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The number of applied entries read at once.
const PAGE_ENTRIES: u64 = 500;
/// The maximum number of entries salvaged in one commit, unless their span is longer.
const SALVAGE_ENTRIES_MAX: usize = 100;
const SALVAGE_BYTES_MAX: usize = 1024 * 1024;
/// The space reserved for the entry that wraps a salvaged entry.
const WRAPPER_BYTES_MAX: usize = 1024;

#[derive(Debug, thiserror::Error)]
pub enum BranchError {
    #[error(transparent)]
    Storage(#[from] StorageError),
    #[error(transparent)]
    Lane(#[from] LaneError),
    #[error("entry {0:?} is too large to salvage; it is left in place")]
    TooLarge(Box<Entry>),
    #[error("a new epoch replaced the state during the comparison")]
    StateReplaced,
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
    pub register: JournalWriter,
}

/// Returns whether `journal` and the store have different entries for `lane`. Entries are compared up to
/// `applied`, the head that the store has applied. Returns `false` if the journal does not reach `applied`
/// yet.
pub fn has_diverged(journal: &Journal, lane: LaneId, applied: Head) -> Result<bool, StorageError> {
    let held = journal.hash_before(lane, applied.next_seq)?;
    Ok(held.is_some_and(|hash| hash != applied.hash))
}

/// Whether the store has applied entries for `lane` that the lane's own `journal` never contained.
pub fn has_foreign_entries(
    journal: &Journal,
    lane: LaneId,
    applied: Head,
) -> Result<bool, StorageError> {
    // Read from the file, because an entry is written there before the journal's head advances.
    match journal.hash_before(lane, applied.next_seq) {
        // The state is catching up with entries that the store has sealed.
        Err(StorageError::SegmentMissing(_)) => Ok(false),
        held => Ok(applied.next_seq > 1 && held? != Some(applied.hash)),
    }
}

/// Returns the signed end of the replica of `lane`, if that replica is known to contradict `started`.
pub fn prove_fork(journal: &Journal, lane: LaneId, started: Head) -> Option<SignedHead> {
    if !has_diverged(journal, lane, started).ok()? {
        return None;
    }

    let last_seq = journal.head(lane).next_seq - 1;
    let last = journal.read_cached(lane, last_seq, 1, 1).ok()?.pop()?;
    Some(SignedHead {
        head: last.head(),
        signature: last.signature?,
    })
}

/// Returns the newest position in a lane's applied, unsealed entries that satisfies `is_wanted`.
fn find_applied(
    state: &StateReader,
    lane: LaneId,
    is_wanted: &dyn Fn(Head) -> Result<bool, StorageError>,
) -> Result<Option<Head>, BranchError> {
    let read = |after| state.view(|store| store.entries_after(after, PAGE_ENTRIES as usize));
    // Search backward in ranges of doubling size, which cross the gaps that seals have made in a few steps.
    let mut until = state.view(|store| store.entry_count())?;
    let mut size = PAGE_ENTRIES;
    while until > 0 {
        let start = until.saturating_sub(size);
        let mut after = start;
        let mut heads = Vec::new();
        while after < until {
            let page = read(after)?;
            after = page.last().map_or(until, |(global, _)| *global);
            let own = page
                .iter()
                .filter(|(global, entry)| *global <= until && entry.lane == lane);
            heads.extend(own.map(|(_, entry)| entry.head()));
        }
        for head in heads.into_iter().rev() {
            if is_wanted(head)? {
                return Ok(Some(head));
            }
        }
        until = start;
        size = size.saturating_mul(2);
    }
    Ok(None)
}

impl ForkRescue {
    /// Checks the replicas of other lanes for forks. Runs until the lane closes.
    pub async fn run(self) {
        let mut settled = BTreeMap::new();
        let mut undecided = BTreeMap::new();
        let mut wakeups = self.core.wakeups();
        let mut has_work = true;
        loop {
            wakeups
                .next_turn(POLL_INTERVAL, std::mem::take(&mut has_work))
                .await;
            let index = self.core.applied_index();
            // A new epoch may have applied another branch.
            let epoch = ledger::Epoch::of(index);
            let doubted = self.core.journal.unverified_lanes();
            for (lane, end) in self.core.journal.heads() {
                let is_unchanged = undecided.get(&lane) == Some(&(end, index));
                let is_settled = (is_unchanged || settled.get(&lane) == Some(&(end, epoch)))
                    && !doubted.contains(&lane);
                if lane == self.core.identity.lane || is_settled {
                    continue;
                }

                has_work = true;
                match self.check_replica(lane, end).await {
                    Ok(ReplicaStatus::Matches) => drop(settled.insert(lane, (end, epoch))),
                    Ok(ReplicaStatus::Undecided) => drop(undecided.insert(lane, (end, index))),
                    Err(error) => {
                        tracing::warn!(lane = %lane.short(), %error, "failed to salvage a forked branch");
                    }
                }
            }
        }
    }

    /// Checks the replica of a lane's journal and salvages any forked branch. `end` is the replica's head.
    async fn check_replica(&self, lane: LaneId, end: Head) -> Result<ReplicaStatus, BranchError> {
        let core = &self.core;
        let applied = core.state.view(|store| store.lane(lane))?;
        let Some(applied) = applied.map(|record| record.head) else {
            return Ok(ReplicaStatus::Undecided);
        };
        let may_differ = if end.next_seq >= applied.next_seq {
            has_diverged(&core.journal, lane, applied)?
        } else {
            core.journal.unverified_lanes().contains(&lane)
        };
        if !may_differ && end == applied {
            core.journal.mark_verified(lane);
            return Ok(ReplicaStatus::Matches);
        }
        if !may_differ {
            return Ok(ReplicaStatus::Undecided);
        }
        let common = self.common_prefix(lane, end).await?;
        if common == end {
            core.journal.mark_verified(lane);
            return Ok(ReplicaStatus::Undecided);
        }
        self.salvage(lane, common, end).await?;
        if core.journal.delete_branch(lane, common, end).await? {
            let count = end.next_seq - common.next_seq;
            tracing::warn!(
                lane = %lane.short(),
                count,
                "removed a branch of that lane's journal; its entries were salvaged"
            );
        }
        Ok(ReplicaStatus::Undecided)
    }

    /// Returns the position up to which the replica matches the store. The result is never past `end`.
    async fn common_prefix(&self, lane: LaneId, end: Head) -> Result<Head, BranchError> {
        let core = &self.core;
        let is_common = |head: Head| {
            Ok(head.next_seq <= end.next_seq && !has_diverged(&core.journal, lane, head)?)
        };
        if core.sealed_from(lane, end.next_seq - 1, 1)?.is_empty()
            && let Some(head) = find_applied(&core.state, lane, &is_common)?
        {
            return Ok(head);
        }
        let sealed = core.state.view(|store| store.sealed_head(lane))?;
        let mut last = end.next_seq.min(sealed.next_seq) - 1;
        while last > 0 {
            let id = core.sealed_from(lane, last, 1)?.pop();
            let id = id.ok_or(BranchError::StateReplaced)?;
            if is_common(id.end)? {
                return Ok(id.end);
            }
            for entry in core.obtain_segment(id).await?.entries().iter().rev() {
                if is_common(entry.head())? {
                    return Ok(entry.head());
                }
            }
            last = id.first_seq - 1;
        }
        Ok(Head::default())
    }

    /// Copies the replica's entries after `common` into this lane's own journal, skipping those that were
    /// already salvaged.
    async fn salvage(&self, lane: LaneId, common: Head, end: Head) -> Result<(), BranchError> {
        let journal = &self.core.journal;
        let read = |from| journal.read(lane, from, SALVAGE_ENTRIES_MAX, SALVAGE_BYTES_MAX);
        let first = match journal.read(lane, 1, 1, 1) {
            // If the first entry has been sealed and is not here, its lane has long been known.
            Err(StorageError::SegmentMissing(_) | StorageError::BadSegment { .. }) => Vec::new(),
            first => first?,
        };
        let certificate = first.first().and_then(Entry::certificate);

        let mut next = common.next_seq;
        while next < end.next_seq {
            let mut page = end_at_signature(read(next)?, read)?;
            if page.is_empty() {
                // Unsigned entries do not count, but they are kept for a manager to review.
                page = read(next)?;
            }
            let Some(last) = page.last() else {
                return Ok(());
            };
            next = last.seq + 1;
            self.salvage_page(&page, certificate.as_ref()).await?;
        }
        Ok(())
    }

    async fn salvage_page(
        &self,
        page: &[Entry],
        certificate: Option<&ledger::Certificate>,
    ) -> Result<(), BranchError> {
        let mut facts = Vec::new();
        for (at, entry) in page.iter().enumerate() {
            let is_salvaged = self
                .core
                .state
                .view(|store| store.is_salvaged(entry.hash()))?;
            if is_salvaged {
                continue;
            }

            let fact = Fact::salvage(&page[at..], certificate);
            let bytes = wire::encode(&fact).map_or(usize::MAX, |encoded| encoded.len());
            if bytes > ENTRY_BYTES_MAX - WRAPPER_BYTES_MAX {
                return Err(BranchError::TooLarge(Box::new(entry.clone())));
            }
            facts.push(fact);
        }

        if !facts.is_empty() && !failpoints::is("fork-not-salvaged") {
            let salvaged = self.register.write_facts(facts).await;
            salvaged.ok_or(BranchError::Closing)??;
        }
        Ok(())
    }

    /// Salvages the forks that head office keeps, while this lane leads. The machine that wrote one may be gone, and
    /// no other lane may hold it. Runs until the lane closes.
    pub async fn watch_head_office(self, hq_sync: watch::Receiver<Option<HqSync>>) {
        let mut done = BTreeSet::new();
        let mut wakeups = self.core.wakeups();
        let mut has_work = false;
        loop {
            wakeups
                .next_turn(POLL_INTERVAL, std::mem::take(&mut has_work))
                .await;
            let forks = hq_sync.borrow().as_ref().map(HqSync::forks);
            let Some(forks) = forks.filter(|forks| !forks.is_empty()) else {
                continue;
            };
            if !self.core.raft_status().is_leader {
                continue;
            }

            // A new epoch may have applied another branch.
            let epoch = ledger::Epoch::of(self.core.applied_index());
            for (lane, fork) in forks {
                let key = (epoch, fork.head.hash.0);
                if done.contains(&key) {
                    continue;
                }

                match self.salvage_fork(lane, fork).await {
                    Ok(true) => drop(done.insert(key)),
                    Ok(false) => has_work = true,
                    Err(error) => tracing::warn!(%error, "failed to salvage a fork at head office"),
                }
            }
        }
    }

    /// Returns `false` if head office does not answer, or the store has not chosen between the branches yet.
    async fn salvage_fork(&self, lane: LaneId, fork: HqFork) -> Result<bool, BranchError> {
        let core = &self.core;
        if core.state.view(|store| store.is_salvaged(fork.head.hash))? {
            return Ok(true);
        }

        let applied = core.state.view(|store| store.lane(lane))?;
        let (Some(applied), Some(link)) = (applied.map(|it| it.head), core.hq.link()) else {
            return Ok(false);
        };
        let holds = |head: Head| {
            let hash = core.journal.hash_before(lane, head.next_seq)?;
            Ok::<_, StorageError>(hash == Some(head.hash))
        };
        if applied.next_seq < fork.first.next_seq || !holds(applied)? || holds(fork.head)? {
            return Ok(false);
        }

        let source = Source::Fork(link, fork.id);
        let mut from = fork.first.next_seq - 1;
        let mut has_lost = false;
        while from < fork.head.next_seq {
            let page = core.downloader().page(&source, lane, from).await;
            let Some(page) = page.filter(|page| page.first().is_some_and(|it| it.seq == from))
            else {
                return Ok(false);
            };
            from += page.len() as Seq;

            // The fork's first entries may be the store's own, if there are three branches.
            let mut lost = Vec::new();
            for entry in page {
                if !has_lost && entry.seq >= applied.next_seq {
                    return Ok(false);
                }
                has_lost = has_lost || !holds(entry.head())?;
                lost.extend(has_lost.then_some(entry));
            }
            self.salvage_page(&lost, None).await?;
        }
        Ok(true)
    }
}
