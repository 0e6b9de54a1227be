//! Incremental, compressed and encrypted backups of a store.
//!
//! A [`Vault`] holds the backups of one [`RecoveryKey`] at one destination, as three kinds of blobs:
//!
//! | Name | Contents |
//! |---|---|
//! | `g-LANE-NUMBER` | The [`BackupManifest`] of one *generation*. |
//! | `c-LANE-ID` | A *chunk* of state rows, journal entries or customers. Generations share unchanged chunks. |
//! | `s-ID` | A sealed segment, shared by all lanes. |
//!
//! Invariants:
//! - A manifest is written after its blobs are durable and have been read back, and is removed before them.
//! - Segments are never removed, because retention may have made the backup their only copy.
//! - A lane never removes the blobs of another member, so lanes share a vault without locks or clocks.
//! - Every blob is authenticated together with its name. Ids are keyed hashes, which reveal no contents.
//!
//! All calls block, so a lane makes them on a disk worker.

mod blobs;
mod chunks;
mod claims;
mod folder;
mod key;
mod prune;
mod vault;
mod writer;

pub use blobs::{BlobStore, MemoryBlobs};
pub use chunks::{BackupChunker, BackupRow};
pub use folder::{BACKUP_FOLDER, FolderBlobs};
pub use key::{RecoveryKey, RecoveryKeyError};
pub use vault::{BackupCheck, BackupHeader, BackupListing, BackupManifest, Vault, segment_address};
pub use writer::{BackupWriter, WrittenBackup};

type Result<T, E = BackupError> = std::result::Result<T, E>;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BackupError {
    #[error("{0} is not available: plug in the drive or connect the folder, and try again")]
    Absent(String),
    #[error("there is no backup for this recovery key here: check the key and the location")]
    NoBackup,
    #[error(
        "the destination is full. Earlier backups were kept: free some space or choose another"
    )]
    Full,
    #[error("the backup file {0} is missing or damaged")]
    Damaged(String),
    #[error("the backup was made by a later release: install the latest one")]
    Newer,
    #[error("{0}")]
    Failed(String),
}

impl BackupError {
    pub fn failed(reason: impl ToString) -> BackupError {
        BackupError::Failed(reason.to_string())
    }
}

#[cfg(test)]
mod tests;
