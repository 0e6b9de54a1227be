//! Restoring a store from a backup during first-time setup.

use catalog::Language;
use model::LocalTime;
use serde::{Deserialize, Serialize};

use crate::{BackupDestination, RecoveryKeyText};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreRequest {
    pub source: BackupDestination,
    pub key: RecoveryKeyText,
    /// A new enrollment code, with which head office accepts the new lane.
    pub hq_code: Option<model::Pin>,
    /// Whether a store that has a head office may be restored without a code.
    pub without_hq: bool,
    /// The language of the new lane's default name.
    pub language: Language,
}

/// A summary of the restored data and of any data that may be missing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreSummary {
    pub store_name: String,
    /// The new lane's number.
    pub number: u32,
    pub backup_at: LocalTime,
    /// The number of damaged backups that were passed over.
    pub damaged_backups: u64,
    /// The number of sealed segments that the backup could not supply.
    pub missing_segments: u64,
    /// The number of newer receipts that head office supplied, or `None` if it was not asked.
    pub receipts_from_hq: Option<u64>,
    /// Whether the store has a head office that does not accept the new lane yet.
    pub needs_enrollment: bool,
    pub lanes: Vec<RestoredJournal>,
}

/// A replaced lane. Anything that it did after `known_until` may be missing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoredJournal {
    pub number: u32,
    pub name: String,
    /// The time of its last recovered entry, if it has a readable one.
    pub known_until: Option<LocalTime>,
}

/// The reason why a restore failed. It can always be repeated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RestoreFault {
    /// The recovery key is mistyped.
    Key,
    /// The source is unavailable or has no backup for this key.
    NotFound,
    Damaged,
    /// The backup needs a later release.
    Newer,
    HqCodeNeeded,
    HqCodeRefused,
    HqUnreachable,
    /// The data could not be written. The log has the cause.
    NotSaved,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreProgress {
    /// The connected drives that hold backups.
    pub drives: Vec<String>,
    pub percent_done: u8,
}
