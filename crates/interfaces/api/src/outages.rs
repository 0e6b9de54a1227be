//! A lane's outage history.

use model::{LocalTime, StatusChange};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The recent changes to a lane's mode, leader, voter set and links.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OutageHistory {
    /// The records, oldest first.
    pub records: Vec<OutageRecord>,
    /// Whether records may be missing, because there were too many or the period exceeds 30 days.
    pub truncated: bool,
}

/// One line of a lane's outage history.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OutageRecord {
    pub at: LocalTime,
    /// A one-line description in English.
    pub summary: String,
    /// The change, or `None` if this lane started or shut down.
    pub change: Option<StatusChange>,
}
