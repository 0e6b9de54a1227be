//! Small files that repair themselves.
//!
//! The file stays plain, so that people and other programs can read it. Beside it, `FILE.copy` holds the same
//! contents in checksummed pages. The copy is written first, and wins if the two differ. A file that
//! has no copy is accepted as it is, and a file that was deleted stays deleted.

use std::path::Path;

use checksums::{from_pages, to_pages};
use parking_lot::RwLock;
use providers::{Disk, DiskError};

use crate::scrub::note_repair;

/// The files that people may edit. In these, only a change to a single bit counts as damage.
const EDITABLE: [&str; 4] = ["mail-login.json", "devices.json", "api-token", "port"];

/// Writes share this lock and a repair holds it exclusively, so that it never undoes a concurrent write.
static WRITING: RwLock<()> = RwLock::new(());

fn copy_name(file: &str) -> String {
    format!("{file}.copy")
}

fn checksum(bytes: &[u8]) -> [u8; 4] {
    crc32fast::hash(bytes).to_be_bytes()
}

/// Writes the checksum of the contents being replaced, followed by the new contents.
fn write_copy(disk: &dyn Disk, file: &str, before: &[u8], bytes: &[u8]) -> Result<(), DiskError> {
    let body = [&checksum(before), bytes].concat();
    disk.write(&copy_name(file), &to_pages(&body))
}

enum Comparison {
    Same,
    /// A person created or edited the file.
    Edited,
    /// Only the copy was written, with these contents.
    Interrupted(Vec<u8>),
    /// The file should have these contents.
    Damaged(Vec<u8>),
    CopyDamaged,
}

fn compare(file: &str, found: &[u8], copy: Option<&[u8]>) -> Comparison {
    let Some(copy) = copy else {
        return Comparison::Edited;
    };
    let body = from_pages(copy).unwrap_or_default();
    let Some((before, bytes)) = body.split_first_chunk::<4>() else {
        return Comparison::CopyDamaged;
    };

    let flipped = found.iter().zip(bytes).map(|(a, b)| (a ^ b).count_ones());
    if found == bytes && to_pages(&body) != copy {
        Comparison::CopyDamaged
    } else if found == bytes {
        Comparison::Same
    } else if found.len() == bytes.len() && flipped.sum::<u32>() == 1 {
        Comparison::Damaged(bytes.to_vec())
    } else if EDITABLE.contains(&file) {
        Comparison::Edited
    } else if checksum(found) == *before {
        Comparison::Interrupted(bytes.to_vec())
    } else {
        Comparison::Damaged(bytes.to_vec())
    }
}

/// Like [`Disk::write`]. A write that fails may still take effect.
pub fn write_checked(disk: &dyn Disk, file: &str, bytes: &[u8]) -> Result<(), DiskError> {
    let _shared = WRITING.read();
    // An unreadable file must still be replaceable. It is only needed to tell an interrupted write from damage.
    let before = disk.read(file).ok().flatten();
    write_copy(disk, file, before.as_deref().unwrap_or(bytes), bytes)?;
    disk.write(file, bytes)
}

/// Like [`Disk::read`], but repairs the file or its copy if either is damaged.
pub fn read_checked(disk: &dyn Disk, file: &str) -> Result<Option<Vec<u8>>, DiskError> {
    let mut exclusive = None;
    loop {
        let Some(found) = disk.read(file)? else {
            return Ok(None);
        };
        let copy = disk.read(&copy_name(file))?;

        let (repaired, bytes) = match compare(file, &found, copy.as_deref()) {
            Comparison::Same => return Ok(Some(found)),
            _ if exclusive.is_none() => {
                exclusive = Some(WRITING.write());
                continue;
            }
            Comparison::Edited => (write_copy(disk, file, &found, &found), found),
            Comparison::Interrupted(bytes) => (disk.write(file, &bytes), bytes),
            Comparison::Damaged(bytes) => {
                note_repair(
                    disk,
                    file,
                    "was damaged, and was restored from its second copy",
                );
                (disk.write(file, &bytes), bytes)
            }
            Comparison::CopyDamaged => {
                note_repair(disk, file, "had a damaged second copy, which was replaced");
                (write_copy(disk, file, &found, &found), found)
            }
        };

        debug_assert!(exclusive.is_some(), "a repair excludes concurrent writes");
        if let Err(error) = repaired {
            tracing::warn!(%error, "failed to repair {file}");
        }
        return Ok(Some(bytes));
    }
}

/// Like [`read_checked`], for a directory that must not be locked or changed.
pub fn read_checked_offline(dir: &Path, file: &str) -> std::io::Result<Vec<u8>> {
    let found = std::fs::read(dir.join(file))?;
    // The copy only serves to repair the file, which is normally intact.
    let copy = std::fs::read(dir.join(copy_name(file))).ok();
    Ok(match compare(file, &found, copy.as_deref()) {
        Comparison::Interrupted(bytes) | Comparison::Damaged(bytes) => bytes,
        Comparison::Same | Comparison::Edited | Comparison::CopyDamaged => found,
    })
}

/// Removes a file and its copy.
pub fn remove_checked(disk: &dyn Disk, file: &str) -> Result<(), DiskError> {
    let _shared = WRITING.read();
    disk.remove(&copy_name(file))?;
    disk.remove(file)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{FileDisk, take_repair_note};

    #[test]
    fn tells_damage_from_edits_and_interrupted_writes() {
        let check = |file: &str, changed: &str, to: &str, expected: &str, is_reported: bool| {
            let dir = tempfile::tempdir().unwrap();
            let disk = FileDisk::new(dir.path()).unwrap();
            write_checked(&disk, file, b"old").unwrap();
            write_checked(&disk, file, b"3").unwrap();
            disk.write(changed, to.as_bytes()).unwrap();
            assert_eq!(
                read_checked_offline(dir.path(), file).unwrap(),
                expected.as_bytes()
            );
            for is_reported in [is_reported, false] {
                assert_eq!(
                    read_checked(&disk, file).unwrap().unwrap(),
                    expected.as_bytes()
                );
                assert_eq!(take_repair_note(&disk, file).is_some(), is_reported, "{to}");
            }
        };
        check("key", "key", "2", "3", true);
        check("key", "key", "", "3", true);
        check("key", "key.copy", "garbage", "3", true);
        check("key", "key", "old", "3", false);
        check("port", "port", "2", "3", true);
        check("port", "port", "4000", "4000", false);
    }
}
