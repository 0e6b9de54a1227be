//! Binds a lane's data directory to its location, so that a file-by-file copy of it refuses to start.
//!
//! Two processes with the same key and journal would act as one lane with two conflicting histories. To
//! detect a copy, the lane records the identity of an empty file: its inode number and creation time.
//! Copying creates a new file, whereas moving the directory within its file system does not. Device numbers
//! are ignored, because some machines reassign them on every boot.
//!
//! A directory counts as a copy only if every available attribute differs. Some file systems have unstable
//! inode numbers, and a false alarm would keep a lane from selling.
//!
//! A block-level clone of the whole disk has the same files, so the lane also records the computer's permanent MAC
//! addresses. If all of them have changed, the disk was cloned or moved, or the network adapter was replaced. The
//! lane cannot tell which, so it sells but gives up its vote. Without such addresses, only peers detect a clone.

use std::collections::BTreeSet;
use std::fs::Metadata;
use std::path::Path;
use std::time::UNIX_EPOCH;

use clap::Args;
use platform::files::{change_time, inode};
use platform::machine::permanent_mac_addresses;
use providers::{DiskError, SharedDisk};
use serde::{Deserialize, Serialize};

/// An empty file that is never rewritten, not even by a repair.
const ANCHOR_FILE: &str = "place.anchor";

/// The file that records the identity of the anchor file when the directory was bound.
pub const BINDING_FILE: &str = "place.json";

/// Specifies whether a data directory is expected to be in its original location.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum DirCheck {
    #[default]
    Original,
    /// The user has confirmed that the directory was moved here and that the old copy is no longer in use.
    Moved,
}

#[derive(Clone, Copy, Debug, Default, Args)]
pub struct MovedArg {
    /// Confirm that the data directory was moved here from another disk and that the old copy will never be
    /// used again. Only needed once.
    #[arg(long)]
    moved: bool,
}

impl From<MovedArg> for DirCheck {
    fn from(arg: MovedArg) -> DirCheck {
        if arg.moved {
            DirCheck::Moved
        } else {
            DirCheck::Original
        }
    }
}

#[derive(Debug, thiserror::Error)]
pub enum DirBindingError {
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error(
        "this directory is a copy of a lane's data directory, and two registers must not \
         run as the same lane. Nothing was changed. If the lane was moved here and the old \
         directory will never be started again, add --moved once. To make this machine a new \
         lane, run `lanemesh invite` on one of the store's lanes, then run `lanemesh join` \
         here with another directory. An older copy catches up from head office or another lane. \
         Without either it would reuse receipt numbers, so use `lanemesh restore` instead"
    )]
    Copied,
}

/// The contents of [`BINDING_FILE`].
#[derive(PartialEq, Serialize, Deserialize)]
struct Binding {
    #[serde(flatten)]
    anchor: FileIdentity,
    mac_addresses: BTreeSet<String>,
}

/// The attributes that distinguish one file from another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct FileIdentity {
    /// The format version. This release reads and writes version 1.
    format: u32,
    /// The inode number, if the file system has them.
    inode: Option<u64>,
    /// The creation time in milliseconds since the Unix epoch, if the file system records it.
    created_ms: Option<u64>,
    /// The time of the inode's last change. It shows that a copy may have been written over the directory.
    changed: Option<(i64, i64)>,
}

impl FileIdentity {
    fn from_metadata(metadata: &Metadata) -> FileIdentity {
        let created = metadata.created().ok();
        let created = created.and_then(|created| created.duration_since(UNIX_EPOCH).ok());
        FileIdentity {
            format: 1,
            inode: inode(metadata),
            changed: change_time(metadata),
            created_ms: created.and_then(|since| u64::try_from(since.as_millis()).ok()),
        }
    }

    /// Returns whether the files differ in every attribute that is known for both. Returns `false` if no
    /// attribute is known for both.
    fn is_different_file(self, other: FileIdentity) -> bool {
        let differ = |a: Option<u64>, b: Option<u64>| a.zip(b).map(|(a, b)| a != b);
        let comparisons = [
            differ(self.inode, other.inode),
            differ(self.created_ms, other.created_ms),
        ];
        let mut comparisons = comparisons.into_iter().flatten().peekable();
        comparisons.peek().is_some() && comparisons.all(|differs| differs)
    }
}

/// Checks that `dir` is in its original location, and binds it if it is not bound yet.
pub fn check(dir: &Path, disk: &SharedDisk, dir_check: DirCheck) -> Result<(), DirBindingError> {
    bind(dir, disk, dir_check, permanent_mac_addresses())
}

fn bind(
    dir: &Path,
    disk: &SharedDisk,
    dir_check: DirCheck,
    mac_addresses: BTreeSet<String>,
) -> Result<(), DirBindingError> {
    if disk.read(ANCHOR_FILE)?.is_none() {
        disk.write(ANCHOR_FILE, &[])?;
    }
    let failed = |source| DiskError {
        action: "stat",
        file: ANCHOR_FILE.to_owned(),
        source,
    };
    let metadata = std::fs::metadata(dir.join(ANCHOR_FILE)).map_err(failed)?;
    let anchor = FileIdentity::from_metadata(&metadata);
    let mut found = Binding {
        anchor,
        mac_addresses,
    };
    let bound = storage::read_checked(disk.as_ref(), BINDING_FILE)?;
    // A binding file that cannot be parsed is no evidence of a copy, so it is overwritten.
    if let Some(bound) = bound.and_then(|bytes| serde_json::from_slice::<Binding>(&bytes).ok()) {
        let is_copy = bound.anchor.is_different_file(anchor);
        let is_expected = dir_check == DirCheck::Moved;
        if is_copy && !is_expected {
            return Err(DirBindingError::Copied);
        }
        // The network adapter may be unplugged, or its driver may not be loaded yet.
        if found.mac_addresses.is_empty() {
            found.mac_addresses.clone_from(&bound.mac_addresses);
        }
        if bound == found {
            return Ok(());
        }
        let is_new_hardware = !bound.mac_addresses.is_empty()
            && bound.mac_addresses.is_disjoint(&found.mac_addresses);
        if is_new_hardware && !is_expected && disk.read(lane::LANE_FILE)?.is_some() {
            tracing::warn!(
                "this disk last ran in another computer: the lane will not vote until the store has accepted it"
            );
            lane::mark_new_hardware(disk)?;
        } else if is_copy || is_new_hardware || bound.anchor.changed != anchor.changed {
            lane::mark_copied(disk)?;
        }
    }
    let mark = serde_json::to_vec(&found).unwrap_or_default();
    Ok(storage::write_checked(disk.as_ref(), BINDING_FILE, &mark)?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Arc;
    use storage::FileDisk;

    #[test]
    fn files_differ_only_if_all_known_attributes_differ() {
        let mark = |(inode, created_ms)| FileIdentity {
            format: 1,
            inode,
            created_ms,
            changed: None,
        };
        let check = |bound, found, expected| {
            assert_eq!(
                mark(bound).is_different_file(mark(found)),
                expected,
                "{bound:?} {found:?}"
            );
        };
        check((Some(1), Some(10)), (Some(1), Some(10)), false);
        check((Some(1), Some(10)), (Some(2), Some(20)), true);
        check((Some(1), Some(10)), (Some(1), Some(20)), false);
        check((Some(1), Some(10)), (Some(2), Some(10)), false);
        check((Some(1), None), (Some(2), Some(20)), true);
        check((None, Some(10)), (Some(2), Some(20)), true);
        check((None, None), (Some(2), Some(20)), false);
        check((Some(1), None), (None, Some(20)), false);
    }

    #[test]
    fn a_lane_gives_up_its_vote_if_every_mac_address_changes() {
        // Each start is a string with one character for each address.
        for (starts, dir_check, loses_vote) in [
            (&["ab", "bc", "c"][..], DirCheck::Original, false),
            (&["", "a", "", "a"], DirCheck::Original, false),
            (&["a", "b"], DirCheck::Moved, false),
            (&["ab", "cd"], DirCheck::Original, true),
            (&["a", "", "b"], DirCheck::Original, true),
        ] {
            let dir = tempfile::tempdir().unwrap();
            let disk: SharedDisk = Arc::new(FileDisk::new(dir.path()).unwrap());
            disk.write(lane::LANE_FILE, &[]).unwrap();
            for addresses in starts {
                let addresses = addresses.chars().map(String::from).collect();
                bind(dir.path(), &disk, dir_check, addresses).unwrap();
            }
            assert_eq!(
                dir.path().join("raft.lost").exists(),
                loses_vote,
                "{starts:?}"
            );
        }
    }

    #[test]
    fn distinguishes_a_copied_directory_from_a_moved_one() {
        let root = tempfile::tempdir().unwrap();
        let open = |name: &str, dir_check| {
            let dir = root.path().join(name);
            let disk: SharedDisk = Arc::new(FileDisk::new(&dir).unwrap());
            check(&dir, &disk, dir_check)
        };
        let path = |name: &str| root.path().join(name);
        open("lane", DirCheck::Original).unwrap();
        open("lane", DirCheck::Original).unwrap();
        std::fs::rename(path("lane"), path("renamed")).unwrap();
        open("renamed", DirCheck::Original).unwrap();
        // File timestamps come from a clock that ticks only every few milliseconds.
        std::thread::sleep(std::time::Duration::from_millis(30));
        std::fs::create_dir(path("copy")).unwrap();
        for file in [ANCHOR_FILE, BINDING_FILE] {
            std::fs::copy(path("renamed").join(file), path("copy").join(file)).unwrap();
        }
        let refused = open("copy", DirCheck::Original).unwrap_err();
        assert!(matches!(refused, DirBindingError::Copied));
        open("copy", DirCheck::Moved).unwrap();
        open("copy", DirCheck::Original).unwrap();
        open("renamed", DirCheck::Original).unwrap();
    }
}
