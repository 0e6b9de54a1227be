//! The store's backups: where they go, when they last succeeded, and the recovery key.

use model::LocalTime;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A place to which one lane backs up the whole store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum BackupDestination {
    /// The absolute path of a folder or a mounted drive.
    Folder(String),
    HeadOffice,
}

impl BackupDestination {
    /// Returns the folder's path, or else the given name for head office.
    pub fn name<'a>(&'a self, head_office: &'a str) -> &'a str {
        match self {
            BackupDestination::Folder(path) => path,
            BackupDestination::HeadOffice => head_office,
        }
    }
}

/// A manager's request about backups.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "type", rename_all = "kebab-case", deny_unknown_fields)]
pub enum BackupRequest {
    Status,
    /// Starts a backup to each of this lane's destinations.
    Start,
    /// Adds a destination to this lane and starts a backup.
    Add {
        destination: BackupDestination,
    },
    /// Stops using a destination. Its backups are not deleted.
    Remove {
        destination: BackupDestination,
    },
    ShowKey,
    /// Encrypts future backups with a new recovery key. Earlier backups still need the earlier key.
    ReplaceKey,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum BackupReply {
    Status(BackupStatus),
    Key(RecoveryKeyText),
}

/// The key that decrypts the store's backups and resets a manager's PIN, as a person writes it down.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct RecoveryKeyText(pub String);

impl std::fmt::Debug for RecoveryKeyText {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("RecoveryKeyText(…)")
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BackupStatus {
    /// The time of the last backup that any lane is known to have made.
    pub last: Option<LocalTime>,
    /// Whether the store has gone three days without a backup.
    pub is_overdue: bool,
    /// The progress of this lane's backup in percent, or `None` if it is not making one.
    pub percent_done: Option<u8>,
    /// The destinations of all lanes.
    pub destinations: Vec<DestinationStatus>,
    /// The drives that are plugged into this lane's machine.
    pub drives: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DestinationStatus {
    pub destination: BackupDestination,
    pub lane_name: String,
    pub this_lane: bool,
    pub last: Option<LocalTime>,
    /// The number of bytes that the last backup added.
    pub bytes_written: u64,
    /// The reason why the last attempt failed or was incomplete, in the store's language.
    pub problem: Option<String>,
}
