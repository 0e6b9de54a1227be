//! Measures a data directory, and how much of the store's sealed history it holds.

use std::fmt;
use std::path::Path;

use serde::Serialize;
use storage::{OfflineJournal, SEGMENTS_FOLDER, SegmentPresence, StorageError};

#[derive(Serialize)]
pub struct DataDirUse {
    total_bytes: u64,
    segment_bytes: u64,
    segments_held: usize,
    /// The segments that the lane has yet to fetch.
    segments_missing: usize,
    /// The segments that the retention setting leaves to head office or a backup.
    segments_dropped: usize,
}

impl DataDirUse {
    pub fn measure(dir: &Path) -> Result<DataDirUse, StorageError> {
        let journal = OfflineJournal::open(dir)?;
        let count = |presence| journal.list_segments(presence).map(|ids| ids.len());
        Ok(DataDirUse {
            total_bytes: folder_bytes(dir),
            segment_bytes: folder_bytes(&dir.join(SEGMENTS_FOLDER)),
            segments_held: count(SegmentPresence::Held)?,
            segments_missing: count(SegmentPresence::Missing)?,
            segments_dropped: count(SegmentPresence::Dropped)?,
        })
    }
}

/// Adds up the sizes of the files in a folder and its subfolders, without following links.
fn folder_bytes(folder: &Path) -> u64 {
    // This is an estimate, and a running lane removes files while they are counted.
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let sizes = entries.map(|entry| match entry.metadata() {
        Ok(metadata) if metadata.is_dir() => folder_bytes(&entry.path()),
        metadata => metadata.map_or(0, |metadata| metadata.len()),
    });
    sizes.sum()
}

impl fmt::Display for DataDirUse {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let megabytes = |bytes: u64| {
            let tenths = bytes.div_ceil(100_000);
            format!("{}.{} MB", tenths / 10, tenths % 10)
        };
        let total = megabytes(self.total_bytes);
        let sealed = megabytes(self.segment_bytes);
        let held = self.segments_held;
        write!(
            f,
            "storage {total} · sealed history {sealed} in {held} segments"
        )?;
        if self.segments_dropped > 0 {
            write!(
                f,
                " · {} more are at head office or in a backup",
                self.segments_dropped
            )?;
        }
        if self.segments_missing > 0 {
            let wanted = held + self.segments_missing;
            write!(
                f,
                "\nfetching history from other lanes, head office or a backup: {held} of {wanted} segments are here"
            )?;
        }
        Ok(())
    }
}
