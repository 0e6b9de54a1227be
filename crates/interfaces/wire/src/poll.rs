//! The long poll, which is the only request of an idle store. It takes the store's heartbeat to head office, and
//! returns when head office has news. The field names are abbreviated, as in the heartbeat.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::HqHeartbeat;

/// The time between two heartbeats, and therefore the longest that head office holds a poll.
pub const HQ_HEARTBEAT_INTERVAL: Duration = Duration::from_secs(28);

/// A kind of news. Each has its own request, with which the store fetches the details.
///
/// The order matters: head office reports the topics before `Stores` at once, and `CardResults` must be last.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HqTopic {
    Publications,
    Balances,
    Stock,
    Keys,
    Witness,
    Stores,
    Customers,
    CardResults,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqVersions {
    /// The number of changes to each [`HqTopic`]. It goes down if head office is restored.
    #[serde(rename = "t")]
    pub topics: [u64; HqTopic::CardResults as usize + 1],
    /// Whether the transfer of a balance is unfinished. It may become possible without a new version, after
    /// a delay or another store's upload.
    #[serde(rename = "o")]
    pub has_open_transfers: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqPoll {
    /// The versions in the previous response.
    #[serde(rename = "s")]
    pub seen: HqVersions,
    /// How long to wait for other versions.
    #[serde(rename = "w")]
    pub wait_ms: u64,
    /// Whether [`HqTopic::CardResults`] ends the wait. It changes with every card payment in the chain.
    #[serde(rename = "c")]
    pub awaits_card_results: bool,
    /// If this is set, head office first handles the poll as an empty batch. See [`crate::HqBatch::expected`].
    #[serde(rename = "e")]
    pub expected: Option<u64>,
    #[serde(rename = "h")]
    pub heartbeat: Option<HqHeartbeat>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqPollResponse {
    #[serde(rename = "v")]
    pub versions: HqVersions,
    /// Whether head office's journals differ from [`HqPoll::expected`].
    #[serde(rename = "j")]
    pub has_other_journals: bool,
    /// Head office's time, if it is available.
    #[serde(rename = "t")]
    pub unix_ms: Option<u64>,
}

/// The result of the syncing lane's last poll, which it shares with its peers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqNews {
    /// A random number for one unbroken series of polls. Versions from different sessions cannot be compared,
    /// because head office may have been restored in between.
    pub session: u64,
    pub versions: HqVersions,
}

impl HqNews {
    /// Returns a value that changes whenever there may be news about `topic`.
    pub fn version(&self, topic: HqTopic) -> (u64, u64) {
        (self.session, self.versions.topics[topic as usize])
    }
}
