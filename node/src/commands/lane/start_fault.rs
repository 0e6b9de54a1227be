//! Tells the window why its lane cannot start.
//!
//! The lane leaves the reason in a file, which outlasts its restarts. If it cannot write that file, the window
//! examines the directory itself.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use api::StartFault;
use lane::{IdentityError, LaneError};
use mesh::MeshError;
use providers::DiskError;
use storage::StorageError;

use crate::production::StartError;

const FAULT_FILE: &str = "start-fault.json";

pub fn record(dir: &Path, error: &StartError) {
    // The launcher is about to roll back, and the window must keep taking scans until the lane has returned.
    if crate::releases::Releases::of_lane(dir).is_on_trial() {
        return;
    }

    let fault = examine_disk(dir).unwrap_or_else(|| classify(error));
    let json = serde_json::to_vec(&fault).expect("plain data always encodes");

    // The window locks the directory while it recovers from an earlier fault.
    let is_news = read(dir).is_none_or(|known| known != fault && fault != StartFault::InUse);
    if is_news
        && let Err(error) = storage::borrow_reserve(dir, || fs::write(dir.join(FAULT_FILE), &json))
    {
        tracing::warn!(%error, "cannot tell the window why the lane does not start");
    }
}

pub fn clear(dir: &Path) {
    // The file exists only after a failed start.
    let _ = fs::remove_file(dir.join(FAULT_FILE));
}

pub fn read(dir: &Path) -> Option<StartFault> {
    serde_json::from_slice(&fs::read(dir.join(FAULT_FILE)).ok()?).ok()
}

/// Returns the reason why nothing can be written to `dir`, if there is one.
pub fn examine_disk(dir: &Path) -> Option<StartFault> {
    if storage::is_disk_full(dir) {
        return Some(StartFault::DiskFull);
    }

    let probe = fs::create_dir_all(dir).and_then(|()| tempfile::tempfile_in(dir));
    probe.is_err().then_some(StartFault::DiskUnusable)
}

fn classify(error: &StartError) -> StartFault {
    match error {
        StartError::Disk(error) => classify_disk(error),
        StartError::Lane(error) | StartError::Repairable(error) => classify_lane(error),
        StartError::Mesh(MeshError::BadKey { .. }) => StartFault::Damaged,
        StartError::ApiPort { .. }
        | StartError::Terminal(_)
        | StartError::Mesh(
            MeshError::PortInUse { .. } | MeshError::Listen { .. } | MeshError::Transport(_),
        ) => StartFault::Network,
        StartError::Mesh(MeshError::NoAddress)
        | StartError::NotAnAddress(_)
        | StartError::TestOverride(_) => StartFault::Options,
    }
}

fn classify_lane(error: &LaneError) -> StartFault {
    match error {
        LaneError::Outdated { .. } => StartFault::Outdated,
        LaneError::Disk(error) | LaneError::Identity(IdentityError::Disk(error)) => {
            classify_disk(error)
        }
        LaneError::Storage(error) | LaneError::Consensus(lane::ConsensusError::Storage(error)) => {
            classify_storage(error)
        }
        LaneError::Consensus(_) | LaneError::IdentityDoubted => StartFault::NotResponding,
        LaneError::Identity(IdentityError::NoLane | IdentityError::Unreadable(_))
        | LaneError::Entry(_)
        | LaneError::Table(_)
        | LaneError::StateLost => StartFault::Damaged,
    }
}

fn classify_storage(error: &StorageError) -> StartFault {
    match error {
        StorageError::Newer { .. } => StartFault::Outdated,
        StorageError::NotDurable { .. } | StorageError::Io { .. } | StorageError::Closed { .. } => {
            StartFault::DiskUnusable
        }
        StorageError::Damaged { .. }
        | StorageError::Refused(_)
        | StorageError::Table(_)
        | StorageError::BadSnapshot { .. }
        | StorageError::BadSegment { .. }
        | StorageError::SegmentMissing(_) => StartFault::Damaged,
    }
}

fn classify_disk(error: &DiskError) -> StartFault {
    match error.source.kind() {
        ErrorKind::ResourceBusy => StartFault::InUse,
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => StartFault::DiskFull,
        ErrorKind::InvalidData => StartFault::Damaged,
        _ => StartFault::DiskUnusable,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_window_learns_each_reason() {
        let root = tempfile::tempdir().unwrap();
        let dir = root.path();
        let _lock = storage::FileDisk::new(dir).unwrap();
        let locked = storage::FileDisk::new(dir).err().unwrap();
        let newer = StorageError::Newer {
            file: String::new(),
            found: 2,
            known: 1,
        };

        for (error, expected) in [
            (StartError::Disk(locked), StartFault::InUse),
            (
                LaneError::Consensus(newer.into()).into(),
                StartFault::Outdated,
            ),
            (LaneError::StateLost.into(), StartFault::Damaged),
            (MeshError::PortInUse { port: 1 }.into(), StartFault::Network),
            (MeshError::NoAddress.into(), StartFault::Options),
        ] {
            record(dir, &error);
            assert_eq!(read(dir), Some(expected));
        }

        let below_a_file = dir.join(FAULT_FILE).join("lane");
        assert_eq!(examine_disk(&below_a_file), Some(StartFault::DiskUnusable));
    }
}
