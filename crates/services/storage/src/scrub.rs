//! Checks database pages that nothing else reads, and keeps notes about repairs until the lane reports them.

use std::path::Path;

use checksums::{CORRECTED_SUFFIX, PageCondition, check_page};
use providers::Disk;
use rusqlite::{Connection, OpenFlags};

use crate::StorageError;
use crate::database::{find_damage, inspection_error};
use crate::state::STATE;

/// The number of pages that one step reads.
const STEP_PAGES: u32 = 64;

/// Opens one of a lane's databases so that SQL can change it without breaking its page checksums.
pub fn open_checked(path: impl AsRef<Path>) -> rusqlite::Result<Connection> {
    checksums::open(path.as_ref(), OpenFlags::default(), None)
}

/// Leaves a note about a repair. `what` continues a sentence that starts with the file's name.
pub fn note_repair(disk: &dyn Disk, file: &str, what: &str) {
    if let Err(error) = disk.write(&format!("{file}{CORRECTED_SUFFIX}"), what.as_bytes()) {
        tracing::warn!(%error, "{file} {what}");
    }
}

/// Removes and returns the note about the latest repair of `file`.
pub fn take_repair_note(disk: &dyn Disk, file: &str) -> Option<String> {
    let marker = format!("{file}{CORRECTED_SUFFIX}");
    let what = disk.read(&marker).ok()??;
    disk.remove(&marker).ok()?;
    Some(if what.is_empty() {
        format!("{file} had a damaged byte, which was corrected from its checksum")
    } else {
        format!("{file} {}", String::from_utf8_lossy(&what))
    })
}

/// The progress of a pass over one database file. A new pass starts when one ends.
#[derive(Default)]
pub struct PageScrub {
    next: u32,
    /// Whether SQLite has confirmed, during this pass, that no page in use is damaged.
    is_confirmed: bool,
}

impl PageScrub {
    /// Checks the next pages, and corrects those that can be corrected. Blocks on the disk.
    pub fn step(&mut self, disk: &dyn Disk, file: &str) -> Result<(), StorageError> {
        match self.find_damage(disk, file) {
            Ok(None) => Ok(()),
            Ok(Some(reason)) => Err(StorageError::damaged(file, reason)),
            Err(error) => Err(inspection_error("check", file, &error)),
        }
    }

    fn find_damage(&mut self, disk: &dyn Disk, file: &str) -> rusqlite::Result<Option<String>> {
        // Every database with page checksums is opened like the state.
        let connection = STATE.connect(
            &disk.sqlite_location(file),
            OpenFlags::SQLITE_OPEN_READ_WRITE,
        )?;
        for index in self.next..self.next + STEP_PAGES {
            self.next = index + 1;
            match check_page(&connection, index)? {
                PageCondition::PastEnd => {
                    *self = PageScrub::default();
                    break;
                }
                PageCondition::Damaged if !self.is_confirmed => {
                    if find_damage(&connection, "quick_check")?.is_some() {
                        return Ok(Some(format!("page {} fails its checksum", index + 1)));
                    }
                    self.is_confirmed = true;
                }
                PageCondition::Good | PageCondition::Damaged => {}
            }
        }

        Ok(None)
    }
}
