//! The state of synchronization with head office, as one lane sees it.

use std::collections::BTreeMap;

use ledger::{LaneId, Seq};
use wire::HqFork;

use crate::HqLinkError;

/// What head office lacks of the journals on this lane, and why.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UploadStatus {
    /// For each journal, the first entry that head office does not count. It is 1 for an unlisted journal.
    /// While `problem` is set, this is the last known position.
    pub missing_from: BTreeMap<LaneId, Seq>,
    /// The number of sales among the missing entries.
    pub sales: u64,
    /// This lane's own sales from this entry on are too new to be included in `sales`.
    pub uncounted_from: Seq,
    /// The time of the oldest missing entry that is not part of an open sale, in Unix milliseconds.
    pub since_ms: Option<u64>,
    /// The lane that is syncing for the store, or `None` if no lane is known to succeed.
    pub syncing_lane: Option<LaneId>,
    /// The other branches of each journal of which head office holds more than one.
    pub forks: BTreeMap<LaneId, Vec<HqFork>>,
    /// The number of the store's entries that head office has quarantined for review.
    pub quarantined_entries: u64,
    pub problem: Option<SyncProblem>,
}

impl UploadStatus {
    /// Returns how many of `lane`'s entries before `end` head office lacks.
    pub fn missing_entries(&self, lane: LaneId, end: Seq) -> u64 {
        end.saturating_sub(self.missing_from.get(&lane).copied().unwrap_or(1))
    }
}

/// The reason why entries are not reaching head office, or why this lane cannot tell whether they are.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SyncProblem {
    /// No peer is syncing, and this lane has no response from head office yet.
    NotContacted,
    Link(HqLinkError),
    /// Head office counts a different branch of this journal, and keeps this lane's branch as evidence.
    Forked(LaneId),
    /// This journal cannot be read, or head office does not store its entries. Other journals continue.
    Stuck {
        lane: LaneId,
        reason: String,
    },
}
