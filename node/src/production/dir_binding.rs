//! Detects that a lane's data directory was copied, or that its disk is in another computer.
//!
//! The lane records the inode number and creation time of an empty *anchor* file. Copying creates a new file,
//! whereas moving the directory within its file system does not. The creation time decides where it is known,
//! because file systems reuse inode numbers, and some change them.
//!
//! The anchor is renamed at every start, so an older copy that is written over the directory adds a second one.
//!
//! A block-level clone has the same files, so the lane also records the computer's permanent MAC addresses. Without
//! such addresses, only peers and head office detect a clone.

use std::collections::BTreeSet;
use std::fs::{self, Metadata};
use std::io;
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use ledger::SuccessionCause;
use platform::files::inode;
use providers::{DiskError, Random, SharedDisk};
use serde::{Deserialize, Serialize};

use super::SystemRandom;

const ANCHOR_EXTENSION: &str = "anchor";
pub const BINDING_FILE: &str = "place.json";

/// The contents of [`BINDING_FILE`].
#[derive(PartialEq, Serialize, Deserialize)]
struct Binding {
    #[serde(flatten)]
    anchor: FileIdentity,
    mac_addresses: BTreeSet<String>,
}

/// The attributes that distinguish one file from another.
#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
struct FileIdentity {
    /// The inode number, if the file system has them.
    inode: Option<u64>,
    /// The creation time in milliseconds since the Unix epoch, if the file system records it.
    created_ms: Option<u64>,
}

impl FileIdentity {
    fn from_metadata(metadata: &Metadata) -> FileIdentity {
        let created = metadata.created().ok();
        let created = created.and_then(|created| created.duration_since(UNIX_EPOCH).ok());
        FileIdentity {
            inode: inode(metadata),
            created_ms: created.and_then(|since| u64::try_from(since.as_millis()).ok()),
        }
    }

    /// Returns `false` if no attribute is known for both files.
    fn is_different_file(self, other: FileIdentity) -> bool {
        let differ = |a: Option<u64>, b: Option<u64>| a.zip(b).map(|(a, b)| a != b);
        differ(self.created_ms, other.created_ms)
            .or(differ(self.inode, other.inode))
            .unwrap_or(false)
    }
}

fn find_anchors(dir: &Path) -> io::Result<Vec<PathBuf>> {
    let mut anchors = Vec::new();
    for entry in dir.read_dir()? {
        let path = entry?.path();
        if path.extension().is_some_and(|it| it == ANCHOR_EXTENSION) {
            anchors.push(path);
        }
    }
    Ok(anchors)
}

/// Binds `dir` to its location and to this computer. If it was bound elsewhere, its identity is doubted first.
pub fn bind(
    dir: &Path,
    disk: &SharedDisk,
    mac_addresses: BTreeSet<String>,
) -> Result<(), DiskError> {
    let failed = |source| DiskError {
        action: "check the location of",
        file: dir.display().to_string(),
        source,
    };

    let name = format!("{}.{ANCHOR_EXTENSION}", hex::encode(SystemRandom.next_id()));
    let mut other_anchors = find_anchors(dir).map_err(failed)?;
    match other_anchors.pop() {
        Some(anchor) => fs::rename(anchor, dir.join(&name)).map_err(failed)?,
        None => disk.write(&name, &[])?,
    }
    let metadata = fs::metadata(dir.join(&name)).map_err(failed)?;
    let mut found = Binding {
        anchor: FileIdentity::from_metadata(&metadata),
        mac_addresses,
    };

    // A binding file that cannot be parsed is no evidence of a copy, so it is overwritten.
    let bound = storage::read_checked(disk.as_ref(), BINDING_FILE)?;
    let bound = bound.and_then(|bytes| serde_json::from_slice::<Binding>(&bytes).ok());
    if let Some(bound) = &bound {
        let is_copy = !other_anchors.is_empty() || bound.anchor.is_different_file(found.anchor);
        let is_new_hardware = !bound.mac_addresses.is_empty()
            && !found.mac_addresses.is_empty()
            && bound.mac_addresses.is_disjoint(&found.mac_addresses);

        if is_copy || is_new_hardware {
            lane::doubt_identity(disk, SuccessionCause::Copied)?;
        } else {
            // An adapter may be missing only because its driver is not loaded yet.
            found.mac_addresses.extend(bound.mac_addresses.clone());
        }
    }

    for anchor in other_anchors {
        fs::remove_file(anchor).map_err(failed)?;
    }
    if bound.as_ref() != Some(&found) {
        let bytes = serde_json::to_vec(&found).expect("plain data always encodes");
        storage::write_checked(disk.as_ref(), BINDING_FILE, &bytes)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_creation_time_outranks_the_inode_number() {
        let mark = |(inode, created_ms)| FileIdentity { inode, created_ms };
        let check = |bound, found, expected| {
            assert_eq!(
                mark(bound).is_different_file(mark(found)),
                expected,
                "{bound:?} {found:?}"
            );
        };
        check((Some(1), Some(10)), (Some(1), Some(10)), false);
        check((Some(1), Some(10)), (Some(2), Some(20)), true);
        check((Some(1), Some(10)), (Some(1), Some(20)), true);
        check((Some(1), Some(10)), (Some(2), Some(10)), false);
        check((Some(1), None), (Some(2), Some(20)), true);
        check((None, Some(10)), (Some(2), Some(20)), true);
        check((None, None), (Some(2), Some(20)), false);
        check((Some(1), None), (None, Some(20)), false);
    }

    /// Returns whether the lane doubts its identity after a start. Each character is one MAC address.
    fn start(dir: &Path, addresses: &str) -> bool {
        if !dir.exists() {
            crate::commands::store::create(dir, "Shop".to_owned(), "Lane".to_owned()).unwrap();
        }
        let disk = super::super::lock_dir(dir).unwrap();
        bind(dir, &disk, addresses.chars().map(String::from).collect()).unwrap();
        lane::is_identity_doubted(&disk)
    }

    #[test]
    fn only_a_computer_with_no_known_mac_address_is_new() {
        for (earlier, last, is_new) in [
            (&["ab", "bc"][..], "c", false),
            (&["ab", "a"], "b", false),
            (&["", "a", ""], "a", false),
            (&["ab"], "cd", true),
            (&["a", ""], "b", true),
        ] {
            let root = tempfile::tempdir().unwrap();
            let dir = root.path().join("lane");
            assert!(!earlier.iter().any(|addresses| start(&dir, addresses)));
            assert_eq!(start(&dir, last), is_new, "{earlier:?} {last}");
        }
    }

    #[test]
    fn distinguishes_a_copied_directory_from_a_moved_one() {
        let root = tempfile::tempdir().unwrap();
        let path = |name: &str| root.path().join(name);
        let copy = |from: &str, to: &str| {
            fs::create_dir_all(path(to)).unwrap();
            for file in path(from).read_dir().unwrap().flatten() {
                fs::copy(file.path(), path(to).join(file.file_name())).unwrap();
            }
        };

        assert!(!start(&path("lane"), ""));
        fs::rename(path("lane"), path("renamed")).unwrap();
        assert!(!start(&path("renamed"), ""));

        // File timestamps come from a clock that ticks only every few milliseconds.
        std::thread::sleep(std::time::Duration::from_millis(30));
        copy("renamed", "copy");
        copy("renamed", "older");
        assert!(start(&path("copy"), ""));
        assert!(!start(&path("renamed"), ""));

        copy("older", "renamed");
        assert!(start(&path("renamed"), ""));
    }
}
