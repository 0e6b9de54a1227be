//! Page checksums for SQLite, which has none of its own.
//!
//! A layer between SQLite and another VFS adds a trailer to every page, in the database and in its write-ahead
//! log, and verifies it on every read. This covers rows, keys, B-tree pointers, the schema and the header.
//!
//! Invariants:
//! - A page with one damaged byte is corrected. A connection that can write also corrects the file.
//! - Reading any other damaged or misplaced page fails with `SQLITE_CORRUPT`.
//! - The files remain ordinary SQLite files, which other programs can read and checkpoint. A page that such a
//!   program changes counts as damaged.
//!
//! The log's index (`-shm`) is not covered. It is shared memory, and SQLite rebuilds it at startup.

mod blob;
mod page;
mod salvage;
mod vfs;
mod wal;

pub use blob::{from_pages, to_pages};
pub use salvage::{SalvagedValue, salvage_records};
pub use vfs::{PageCondition, check_page, open};
pub use wal::has_lost_commits;

/// The suffix of an empty file that appears beside a database when a byte has been corrected. Whoever reports
/// the repair deletes the file.
pub const CORRECTED_SUFFIX: &str = "-corrected";
/// The suffix of an empty file that appears when a page in the log is beyond correction. The database must then
/// be replaced, because a checkpoint may have copied only part of the log and recovery would drop the rest.
pub const BROKEN_LOG_SUFFIX: &str = "-broken";

#[cfg(test)]
mod tests;
