//! Storage errors, with messages written for the person operating the lane.

use std::fmt;

use ledger::{EntryError, TableError};
use providers::DiskError;

use crate::state::STATE;

/// An error from a database operation. If several requests shared a failed commit, each receives a clone.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error, strum::EnumIs)]
pub enum StorageError {
    /// A commit failed and its data counts as not written. Everything acknowledged earlier is safe, and later
    /// commits are still attempted.
    #[error("{file} could not be made durable: {reason}")]
    NotDurable {
        file: String,
        reason: String,
        /// Whether retrying the write can make it durable. This is true if the disk is full or rejected the
        /// write outright.
        is_retryable: bool,
    },
    /// The database contains corrupted data. The next start checks the whole file and quarantines it if the
    /// damage is confirmed.
    #[error(
        "{file} is damaged: {reason}. None of the damaged data was used, shown or sent{}. \
         The next start will quarantine the file{}",
        if_state(.file, ", and no sales were lost"),
        if_state(.file, " and rebuild it from local data and its peers")
    )]
    Damaged { file: String, reason: String },
    #[error(
        "{file} was written by a newer release (format {found}, but this release supports \
         {known}): upgrade this lane"
    )]
    Newer {
        file: String,
        found: i64,
        known: i64,
    },
    #[error("cannot {action} {file}: {reason}")]
    Io {
        action: &'static str,
        file: String,
        reason: String,
    },
    /// An entry does not continue its lane's hash chain. No part of the request was written.
    #[error("refused: {0}")]
    Refused(#[from] EntryError),
    /// A row of the state cannot be decoded.
    #[error(transparent)]
    Table(#[from] TableError),
    /// A snapshot is unreadable or does not match its recorded hash and row count.
    #[error("snapshot {file} cannot be used: {reason}")]
    BadSnapshot { file: String, reason: String },
    /// A segment does not match its address or the journal.
    #[error("segment {file} cannot be used: {reason}")]
    BadSegment { file: String, reason: String },
    /// This lane does not hold a sealed part of a journal. A running lane fetches it, so a retry may succeed.
    #[error(
        "{0} are not on this lane; they must be fetched from another lane, head office or a backup"
    )]
    SegmentMissing(crate::SegmentId),
    /// The database's worker has stopped.
    #[error("{file} is closed")]
    Closed { file: String },
}

impl StorageError {
    pub(crate) fn damaged(file: &str, reason: impl ToString) -> StorageError {
        StorageError::Damaged {
            file: file.to_owned(),
            reason: reason.to_string(),
        }
    }

    pub(crate) fn io(
        action: &'static str,
        file: impl ToString,
        reason: impl ToString,
    ) -> StorageError {
        StorageError::Io {
            action,
            file: file.to_string(),
            reason: reason.to_string(),
        }
    }

    /// Returns whether this is a failed write that can succeed once the disk has space.
    pub fn is_retryable(&self) -> bool {
        matches!(
            self,
            StorageError::NotDurable {
                is_retryable: true,
                ..
            }
        )
    }
}

/// Returns a part of the damage message that applies only to the state, which can be rebuilt.
fn if_state(file: &str, note: &'static str) -> &'static str {
    if file.ends_with(STATE.file) { note } else { "" }
}

impl From<DiskError> for StorageError {
    fn from(error: DiskError) -> StorageError {
        StorageError::io(error.action, error.file, error.source)
    }
}

/// A report about a damaged database that was quarantined.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuarantinedFile {
    pub file: String,
    /// The new file name, or `None` if the file no longer existed.
    pub moved_to: Option<String>,
    /// The same for its write-ahead log.
    pub log_moved_to: Option<String>,
    pub reason: String,
}

impl QuarantinedFile {
    /// See [`crate::note_repair`].
    pub fn leave_note(&self, disk: &dyn providers::Disk) {
        crate::note_repair(disk, &self.file, &self.to_string()[self.file.len() + 1..]);
    }
}

impl fmt::Display for QuarantinedFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} could not be used ({})", self.file, self.reason)?;
        match &self.moved_to {
            Some(name) => write!(
                f,
                "; it was quarantined as {name} and a new one was created"
            ),
            None => write!(f, "; a new one was created"),
        }
    }
}
