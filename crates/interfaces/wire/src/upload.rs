//! Messages for uploading journals. Head office answers each batch with its head of every journal, and the
//! next batch starts there.

use std::collections::BTreeMap;

use ledger::{EntryHash, Epoch, Head, LaneId, StoreId};
use serde::{Deserialize, Serialize};

use crate::{Heads, HqHeartbeat, HqNews, PackedEntries, encode};

/// The maximum number of entries in one batch.
pub const HQ_BATCH_ENTRIES_MAX: usize = 2_000;

/// The maximum number of probes in one batch.
pub const HQ_PROBES_MAX: usize = 256;

/// A lane's id, number and name, for head office reports, and the key that signs its journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqLane {
    pub lane: LaneId,
    pub number: u32,
    pub name: String,
    /// The lane's peer id. Head office ignores it if it already knows the lane's key.
    pub peer: String,
}

/// The names of a store and of all its lanes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqRoster {
    pub store_name: String,
    pub lanes: Vec<HqLane>,
}

/// Journal entries for head office, committed or not. An empty batch queries head office's heads.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqBatch {
    pub store: StoreId,
    /// Omitted if head office already has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub roster: Option<HqRoster>,
    #[serde(default, skip_serializing_if = "PackedEntries::is_empty")]
    pub entries: PackedEntries,
    /// Positions in the sender's journals for head office to look up. See [`HqAck::found`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub probes: Vec<(LaneId, Head)>,
    /// The heads that the store has committed for forked journals, each with its epoch. Head office switches to the
    /// fork that contains such a head. A lane never lists its own journal, because it could be the clone.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub committed: BTreeMap<LaneId, (Epoch, Head)>,
    /// The [`journals_digest`] of what the sender expects head office to hold after this batch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected: Option<u64>,
    /// The store's health. Lanes send it in an [`crate::HqPoll`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub heartbeat: Option<HqHeartbeat>,
}

impl HqBatch {
    pub fn empty(store: StoreId) -> HqBatch {
        HqBatch {
            store,
            roster: None,
            entries: PackedEntries::default(),
            probes: Vec::new(),
            committed: BTreeMap::new(),
            expected: None,
            heartbeat: None,
        }
    }
}

/// The part of one journal that head office has stored durably.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqJournal {
    /// The head of the main branch, which is the only one that counts in the totals.
    pub head: Head,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub forks: Vec<HqFork>,
    /// The number of entries that head office has quarantined for review.
    #[serde(default, skip_serializing_if = "model::is_default")]
    pub quarantined: u64,
}

/// Another branch of a journal, which head office keeps as evidence. Journals fork when two machines run
/// from copies of the same disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqFork {
    /// Identifies the fork within its journal, starting at 1.
    pub id: i64,
    /// The position just after the first entry that differs from the main branch.
    pub first: Head,
    pub head: Head,
    /// If this was the main branch, the epoch in which the store committed another one.
    pub displaced_in: Option<Epoch>,
}

impl HqFork {
    /// Whether a store in `epoch` can make this the main branch. A displaced branch returns only in a later epoch,
    /// because two diverged halves of a store would otherwise take turns forever.
    pub fn is_eligible(&self, epoch: Epoch) -> bool {
        self.displaced_in
            .is_none_or(|displaced_in| displaced_in < epoch)
    }
}

/// Every journal of which head office holds at least one entry.
pub type HqJournals = BTreeMap<LaneId, HqJournal>;

/// Returns a short hash of `journals`.
pub fn journals_digest(journals: &HqJournals) -> u64 {
    let hash = EntryHash::compute(&encode(journals).unwrap_or_default());
    u64::from_be_bytes(std::array::from_fn(|index| hash.0[index]))
}

/// The response to a batch, sent once its entries are durable.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqAck {
    /// The store's journals at head office. Omitted if they match [`HqBatch::expected`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub journals: Option<HqJournals>,
    /// For each lane, the furthest probe or duplicate entry in the batch that head office holds on any
    /// branch. This lets the sender find the point at which its journal forked.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub found: Heads,
    /// Set while head office is overloaded. See [`HqAck::pause`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pause_ms: Option<u16>,
}

impl HqAck {
    /// Returns the least time from sending this batch to sending the next, unless this one was full. It is limited,
    /// so that the lane's peers do not conclude that it has stalled.
    pub fn pause(&self) -> std::time::Duration {
        const PAUSE_MS_MAX: u16 = 2_000;
        std::time::Duration::from_millis(self.pause_ms.unwrap_or(0).min(PAUSE_MS_MAX).into())
    }
}

/// A lane's state of synchronization with head office, which it sends to its peers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqSyncReport {
    /// Whether the sender is syncing for the store and its uploads succeed.
    pub is_syncing: bool,
    pub is_leader: bool,
    /// Whether the sender is working through a backlog of more than one batch.
    pub is_draining: bool,
    /// What head office holds, as far as the sender knows.
    pub journals: HqJournals,
    /// The time since head office reported `journals`, or `None` if that was before the sender started.
    pub age_ms: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub news: Option<HqNews>,
}
