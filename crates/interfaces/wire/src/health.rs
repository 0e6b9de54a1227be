//! The health reports that lanes send to the syncing lane, and that it sends to head office.
//!
//! A store sends thousands of these a day, possibly over a metered line, so the field names are abbreviated
//! and default values are omitted.

use model::is_default;
use serde::{Deserialize, Serialize};

/// A store's health, as far as the syncing lane knows it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct HqHeartbeat {
    /// The store's IANA time zone.
    #[serde(rename = "z")]
    pub time_zone: String,
    /// The store's currency. It is empty until the store has items, because it can still change.
    #[serde(rename = "c", skip_serializing_if = "is_default")]
    pub currency: String,
    #[serde(rename = "h", skip_serializing_if = "is_default")]
    pub day_starts_at_hour: u8,
    /// The number of sales that the sender holds and head office lacks.
    #[serde(rename = "u", skip_serializing_if = "is_default")]
    pub unsent_sales: u64,
    #[serde(rename = "x", skip_serializing_if = "is_default")]
    pub open_exceptions: u64,
    /// The exceptions that are new to head office or have changed.
    #[serde(rename = "e", skip_serializing_if = "is_default")]
    pub exceptions: Vec<HqException>,
    /// Every member of the store, with its lane number.
    #[serde(rename = "l")]
    pub lanes: Vec<(u32, LanePresence)>,
}

/// An encoded [`ledger::ExceptionRecord`]. It is opaque, so that a kind of exception that head office does not
/// know cannot hold up the batch.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct HqException(#[serde(with = "serde_bytes")] pub Vec<u8>);

impl HqException {
    pub const PER_HEARTBEAT_MAX: usize = 16;
    pub const BYTES_MAX: usize = 16 * 1024;
}

/// One lane's health, as reported by the syncing lane.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LanePresence {
    #[serde(rename = "on")]
    Running(LaneVitals),
    /// The lane shut down cleanly, and the store has all of its entries.
    #[serde(rename = "off")]
    SwitchedOff,
    /// The lane does not answer. It may be selling on its own.
    #[serde(rename = "lost")]
    Unreachable,
}

/// A running lane's report about itself.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LaneVitals {
    #[serde(rename = "r")]
    pub release: String,
    #[serde(rename = "s", skip_serializing_if = "is_default")]
    pub release_status: ReleaseStatus,
    /// The sequence number of the lane's next journal entry.
    #[serde(rename = "n")]
    pub next_seq: u64,
    /// The number of sales that exist only on this lane.
    #[serde(rename = "u", skip_serializing_if = "is_default")]
    pub unreplicated_sales: u64,
    #[serde(rename = "f", skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<LaneFault>,
}

/// The age of a lane's release, and the outcome of its latest update.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ReleaseStatus {
    /// The date of the release's commit.
    #[serde(skip_serializing_if = "is_default")]
    pub date: Option<model::BusinessDay>,
    /// The version that the lane can still go back to.
    #[serde(skip_serializing_if = "is_default")]
    pub previous: Option<String>,
    /// The version that the lane is about to switch to.
    #[serde(skip_serializing_if = "is_default")]
    pub staged: Option<String>,
    /// A newer version that failed on this lane.
    #[serde(skip_serializing_if = "is_default")]
    pub rolled_back: Option<String>,
}

/// A problem that a lane has detected in itself or its peripherals.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LaneFault {
    /// The lane cannot sell.
    Stopped,
    /// The disk is full, fails to write, or holds corrupt data.
    Disk,
    /// The machine's clock is wrong, or the lane cannot tell whether it is right.
    Clock,
    Printer,
}
