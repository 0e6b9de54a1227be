//! A lane's durable storage on SQLite: the journal, the Raft log and vote, the applied state and its
//! snapshots, and the data directory that holds them.
//!
//! Invariants:
//! - Each database has one writer, and concurrent requests share a commit.
//! - Acknowledged writes are on disk.
//! - A corrupted row or entry is never returned.
//! - A damaged database is quarantined, never overwritten.
//! - A file from a newer release is refused.
//!
//! This crate does not interpret entries or state rows, depend on consensus types, or use the network.

mod checked_files;
mod customers;
mod database;
mod error;
mod file_disk;
mod journal;
mod journal_tails;
mod migrations;
mod offline;
mod photos;
mod raft_log;
mod reserve;
mod scrub;
mod segments;
mod snapshot;
mod state;
mod write_retry;

pub use checked_files::{read_checked, read_checked_offline, remove_checked, write_checked};
pub use customers::{CUSTOMER_BUCKETS, CustomerDb};
pub use database::{
    DamageRecord, Database, DatabaseConnection, DatabaseKind, Durability, is_suspect,
    open as open_database, request_check, request_quarantine, skip_verification, transact,
};
pub use error::{QuarantinedFile, StorageError};
pub use file_disk::FileDisk;
pub use journal::salvage::{JOURNAL_REBUILD_FILE, JournalRemains};
pub use journal::sealed::SegmentPresence;
pub use journal::{Journal, sign_stored_journal};
pub use migrations::{Migration, allow_migrations, migration_limit};
pub use offline::{OfflineJournal, OfflineState, ReadOnly as ReadOnlyDatabase, check_databases};
pub use photos::{read_photo, write_photo};
pub use raft_log::{RaftLogDb, RaftWrite};
pub use reserve::{borrow_reserve, fill_reserve, is_disk_full};
pub use scrub::{PageScrub, note_repair, open_checked, take_repair_note};
pub use segments::{SEGMENTS_FOLDER, Segment, SegmentId, Segments};
pub use snapshot::transfer::{ChunkRequest, IncomingSnapshot};
pub use snapshot::{RowKey, SLOTS as SNAPSHOT_FILES, SnapshotFile, SnapshotSeal, Snapshots};
pub use state::{StateDb, StateReader, StateTransaction, StateWriter};
pub use write_retry::WriteRetry;

type Result<T, E = StorageError> = std::result::Result<T, E>;

#[cfg(test)]
mod tests;
