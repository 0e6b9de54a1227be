//! Journals and states for unit tests.

use std::sync::Arc;

use ledger::{CLUSTER_VERSION, Entry, Fact, Head, Hlc, LaneId, Proposal, StoreId};
use providers::SharedDisk;
use storage::{FileDisk, StateDb};
use tempfile::TempDir;

use crate::base::error::LaneError;

pub const STORE: StoreId = StoreId([1; 16]);
pub const OWN: LaneId = LaneId([2; 16]);
pub const PEER: LaneId = LaneId([3; 16]);

pub fn temporary_disk() -> (TempDir, SharedDisk) {
    let folder = tempfile::tempdir().unwrap();
    let disk = FileDisk::new(folder.path().join("lane")).unwrap();
    (folder, Arc::new(disk))
}

/// Builds the entry that follows `head`, and advances `head` past it.
pub fn next_entry(lane: LaneId, head: &mut Head, hlc: Hlc, fact: Fact) -> Entry {
    head.append(CLUSTER_VERSION, STORE, lane, hlc, fact)
}

/// Returns the proposal that creates a store with the lane [`OWN`].
pub fn create_store() -> Proposal {
    Proposal::CreateStore {
        store: STORE,
        name: "Corner shop".to_owned(),
        lane: OWN,
        lane_name: "Lane 1".to_owned(),
        peer: "peer-1".to_owned(),
        supports: CLUSTER_VERSION,
    }
}

pub fn commit(state: &mut StateDb, index: u64, command: &Proposal) {
    let applied = state.writer.transaction(|tables| {
        ledger::apply(tables, index, command)?;
        tables.set_applied_index(index)?;
        Ok::<_, LaneError>(())
    });
    applied.unwrap();
}
