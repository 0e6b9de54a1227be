//! The flight recorder's records, files and timeline.
//!
//! A record consists of numbers and fixed words. No type in a [`FlightRecord`] has a string field, so a
//! recording cannot hold a name, a card number or a secret.

mod chart;
mod log;
mod spans;
#[cfg(test)]
mod tests;

use catalog::{OfflinePolicy, ResourceKind};
use model::{ModeKind, is_default};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use chart::{ChartWord, FlightChart};
pub use log::{
    DAY_MS, FlightFiles, FlightLog, IDLE_PULSE_MS, MemoryFlightFiles, PULSE_MS, RECORDED_DAYS,
    read_day, read_stopped, recorded_days,
};
pub use spans::{FlightPeriod, FlightState, FlightVisit, NOTICE_MS, NOTICE_MS_MAX, merge_periods};

/// The version of the bundle's format.
pub const BUNDLE_FORMAT: u32 = 1;

/// The flight recordings of a store's lanes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FlightBundle {
    pub format: u32,
    /// The release that collected the recordings.
    pub release: String,
    pub lanes: Vec<LaneRecording>,
}

impl FlightBundle {
    pub fn new(mut lanes: Vec<LaneRecording>) -> FlightBundle {
        lanes.sort_by_key(|lane| lane.number);
        lanes.dedup_by_key(|lane| lane.number);
        FlightBundle {
            format: BUNDLE_FORMAT,
            release: env!("CARGO_PKG_VERSION").to_owned(),
            lanes,
        }
    }
}

/// One lane's flight recording. Times are Unix milliseconds on the clock of the lane that collected it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LaneRecording {
    pub number: u32,
    /// When the recording was collected.
    pub until_ms: u64,
    /// The number of bytes that failed their checksum and were left out.
    pub damaged_bytes: u64,
    /// The records, oldest first.
    pub records: Vec<FlightRecord>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FlightRecord {
    pub at_ms: u64,
    /// The number of earlier events that were dropped for lack of space.
    #[serde(default, skip_serializing_if = "is_default")]
    pub skipped: u32,
    pub event: FlightEvent,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum FlightEvent {
    /// The lane began a clean shutdown.
    Closed,
    /// The process ended without shutting down.
    Died,
    /// The process was frozen, or its machine slept, until the next status.
    Paused,
    /// The lane is running, with this status.
    Status(FlightStatus),
    /// These offline settings are in effect.
    Policy(FlightPolicy),
    /// A receipt was issued.
    Sale,
    Request(FlightRequest),
}

/// The settings that decide what a lane accepts during an outage.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FlightPolicy {
    #[serde(flatten)]
    pub offline: OfflinePolicy,
    /// The store's limit on offline card payments.
    pub cards_max_minor: Option<i64>,
}

/// A lane's view of the store's status. Lanes are identified by number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FlightStatus {
    pub mode: ModeKind,
    pub leader: Option<u32>,
    pub voters: Vec<u32>,
    /// The peers that are reachable, directly or through a relay.
    pub up: Vec<u32>,
    /// The peers that should be reachable, but are not.
    #[serde(default, skip_serializing_if = "is_default")]
    pub lost: Vec<u32>,
    /// The peers that shut down cleanly.
    #[serde(default, skip_serializing_if = "is_default")]
    pub off: Vec<u32>,
    /// Whether entries are failing to reach head office.
    #[serde(default, skip_serializing_if = "is_default")]
    pub hq_down: bool,
}

/// One attempt to spend a limited resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FlightRequest {
    /// `None` if the command and the cart do not reveal it.
    pub kind: Option<ResourceKind>,
    /// The value at stake in minor units. It is an estimate if the lane did not state it.
    pub minor: u32,
    pub outcome: FlightOutcome,
    /// Whether this repeats the previous attempt, which failed.
    #[serde(default, skip_serializing_if = "is_default")]
    pub retry: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum FlightOutcome {
    Granted,
    /// The settings accepted the risk.
    Risked,
    /// A manager accepted the risk.
    Approved,
    NeedsManager,
    Refused,
}

impl FlightOutcome {
    pub fn is_refusal(self) -> bool {
        matches!(self, FlightOutcome::NeedsManager | FlightOutcome::Refused)
    }
}
