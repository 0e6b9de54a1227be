//! A lane's status, including its connections to peers and head office.

use model::{LaneId, LocalTime};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The lane's connectivity, as shown in the status bar. A lane can sell in every mode except `Stopped`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, derive_more::Display)]
#[serde(tag = "mode", rename_all = "kebab-case")]
// `Display` formats the mode as one line for command-line output.
pub enum Mode {
    /// The lane is part of a quorum, so its sales are being committed.
    #[display("connected")]
    Connected,
    /// The lane's sales are not being committed, although some peers are reachable. Either there are too few
    /// for a quorum, or this lane has lagged behind the quorum for several seconds. The counts include this
    /// lane.
    #[display("partial: {reachable} of {lanes} lanes")]
    Partial {
        reachable: u32,
        #[serde(rename = "of_lanes")]
        lanes: u32,
    },
    /// No peer is reachable and the lane has no quorum. `unreplicated` is the number of sales that exist only on this lane.
    #[display("offline: selling, {unreplicated} sales not yet replicated{}", since_suffix(*since))]
    Offline {
        unreplicated: u64,
        since: Option<LocalTime>,
    },
    /// The journal cannot be made durable. This lane must not sell.
    #[display("STOP: {reason}")]
    Stopped { reason: String },
}

fn since_suffix(since: Option<LocalTime>) -> String {
    since.map_or_else(String::new, |at| format!(", since {}", at.format_time()))
}

/// The status of one of the store's lanes, as seen from this lane.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PeerStatus {
    pub lane: LaneId,
    pub number: u32,
    pub name: String,
    /// The lane that issued this one's invitation code, or else the one that admitted it or that its machine was before.
    pub sponsor: Option<LaneId>,
    pub this_lane: bool,
    pub reachable: bool,
    /// Whether the lane was shut down cleanly and the store does not need it.
    pub switched_off: bool,
    /// Whether the store opened without the lane and has not heard from it since, so that balances are accepted only up
    /// to the daily limit. A manager can end that by continuing without it.
    pub unheard: bool,
    pub leader: bool,
    pub voter: bool,
}

/// The status of synchronization with head office. It covers every entry that this lane holds or has applied,
/// committed or not.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HqStatus {
    pub configured: bool,
    /// The URL of head office, or `None` if the store is not enrolled.
    pub address: Option<String>,
    /// The number of entries that head office lacks. While `problem` is set, this counts from head office's
    /// last known position.
    pub lag_entries: u64,
    /// The number of receipts among those entries.
    pub lag_sales: u64,
    /// The time of the oldest of those entries, ignoring open sales.
    pub lag_since: Option<LocalTime>,
    /// The name of the lane that is syncing for the store, or `None` if no lane is known to succeed.
    pub syncing_lane: Option<String>,
    /// The names of the lanes whose journals forked. Head office keeps the other branches as evidence.
    pub forked_lanes: Vec<String>,
    /// The number of the store's entries that head office has quarantined for review.
    pub quarantined_entries: u64,
    /// The latest head office publication that this store has applied, or 0 if there is none.
    #[serde(default)]
    pub published: u64,
    /// Why entries are not reaching head office, or why this lane cannot tell. `None` only if a lane is known
    /// to be syncing successfully, or if there is no head office.
    pub problem: Option<String>,
}

/// The status of the receipt printer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PrinterStatus {
    /// The printer's name or address. `None` if jobs are queued but the lane has no printer.
    pub name: Option<String>,
    /// The number of queued print jobs.
    pub waiting: u64,
    /// The current error, if any. It is set when the last job failed, when some characters could not be
    /// printed, or when the drawer did not open.
    pub error: Option<String>,
}

/// The status of a lane, including its view of its peers and head office.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LaneStatus {
    #[serde(flatten)]
    pub mode: Mode,
    pub term: u64,
    pub leader: Option<String>,
    pub is_leader: bool,
    pub applied_index: u64,
    pub committed_index: u64,
    /// The state hash at `applied_index`, in hexadecimal.
    pub state_hash: String,
    /// The sequence number of this lane's latest journal entry.
    pub journal_seq: u64,
    /// The number of this lane's journal entries that the store has not applied yet. It is 0 if they are all
    /// scans of the open cart that enough peers hold, because those are applied with the receipt.
    pub unreplicated_entries: u64,
    /// The number of this lane's receipts that no other lane holds. Those that the store has applied count only
    /// while the only voter has lost touch with its peers.
    pub unreplicated_sales: u64,
    /// The number of receipts this lane has issued.
    pub receipts: u64,
    pub book_version: u64,
    pub items: u64,
    /// The number of exceptions that need manual review.
    pub exceptions: u64,
    /// The total of the store's offline card payments that have no result yet, in minor units.
    pub offline_cards_minor: i64,
    /// The number of new managers, tokens and lanes that the manager at this lane has not reviewed. It is 0 if no
    /// manager is signed in.
    pub access_changes: u64,
    pub lanes: Vec<PeerStatus>,
    /// The numbers of the lanes that keep the store from committing. If they cannot be switched on or
    /// repaired, a manager can continue without them. This is empty while the store works.
    pub waiting_for: Vec<u32>,
    /// Whether this lane has left the store, and needs a code to join it again.
    pub has_left: bool,
    pub hq: HqStatus,
    /// `None` if the lane has no printer and no queued print jobs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub printer: Option<PrinterStatus>,
    /// Human-readable warnings about features that do not work on this machine, and about the fallbacks used
    /// instead.
    pub warnings: Vec<String>,
}

/// Returns a label that fits in a dot: the lane's number, or the end of its name if that number is a random series.
pub fn lane_badge(number: u32, name: &str) -> String {
    if !model::RECEIPT_SERIES.contains(&number) {
        return number.to_string();
    }

    // Registers with the same name have their numbers appended.
    let name = name.trim_end_matches(&format!(" (#{number})"));
    let last_word = name.rsplit([' ', '-']).next().unwrap_or_default();
    if last_word.parse() == Ok(number) {
        // All random numbers start alike.
        return format!("{:02}", number % 100);
    }
    last_word.chars().take(2).collect()
}

impl LaneStatus {
    /// Returns the names of the lanes that are [`PeerStatus::unheard`].
    pub fn unheard_lane_names(&self) -> Vec<String> {
        let unheard = self.lanes.iter().filter(|lane| lane.unheard);
        unheard.map(|lane| lane.name.clone()).collect()
    }

    /// Whether a manager can continue without some lanes, either to make the store work or to lift its limit.
    pub fn can_continue(&self) -> bool {
        let is_capped = self.mode == Mode::Connected && self.lanes.iter().any(|lane| lane.unheard);
        is_capped || !self.waiting_for.is_empty()
    }

    /// Whether the lanes in `waiting_for` are on, but do not do their part.
    pub fn awaits_running_lanes(&self) -> bool {
        let is_on = |number: &u32| {
            self.lanes
                .iter()
                .any(|lane| lane.number == *number && lane.reachable)
        };
        !self.waiting_for.is_empty() && self.waiting_for.iter().all(is_on)
    }

    /// Returns the names of the lanes in `waiting_for`. A lane that joined while this one was switched off is
    /// known only by its number.
    pub fn awaited_lane_names(&self) -> Vec<String> {
        let name = |number: &u32| {
            let lane = self.lanes.iter().find(|lane| lane.number == *number);
            lane.map_or_else(|| format!("#{number}"), |lane| lane.name.clone())
        };
        self.waiting_for.iter().map(name).collect()
    }
}
