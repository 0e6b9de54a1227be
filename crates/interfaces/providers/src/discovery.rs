//! Discovery of other lanes on the local network. The results are unauthenticated hints.

use async_trait::async_trait;

use crate::PeerId;

/// The information that a lane advertises on the network.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Announcement {
    /// A prefix of the store id. It is long enough to distinguish stores and is not secret.
    pub store: String,
    pub peer: PeerId,
    pub lane_name: String,
    /// The lane's addresses, as multiaddr strings without the peer id.
    pub addresses: Vec<String>,
}

/// A lane discovered on the network. This data is unauthenticated: only the network handshake verifies a
/// peer's identity.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DiscoveredLane {
    /// Empty for a lane whose address was configured by hand.
    pub store: String,
    pub peer: PeerId,
    pub lane_name: String,
    pub addresses: Vec<String>,
}

impl DiscoveredLane {
    /// Returns whether the lane announced this store, or its store is unknown.
    pub fn may_belong_to(&self, store: &str) -> bool {
        self.store.is_empty() || self.store == store
    }
}

#[async_trait]
pub trait Discovery: Send + Sync + 'static {
    /// Starts advertising this lane, replacing any earlier announcement.
    fn announce(&self, announcement: Announcement);
    /// Waits for the next lane to be discovered or rediscovered, ignoring this lane's own announcements.
    /// Returns `None` once discovery has stopped; `unavailable_reason` then explains why.
    async fn next_lane(&self) -> Option<DiscoveredLane>;
    /// Returns a human-readable reason why discovery does not work on this machine, or `None` if it works.
    fn unavailable_reason(&self) -> Option<String>;
    /// Returns whether this machine has an address at which another machine could reach it.
    fn has_lan_address(&self) -> bool {
        true
    }
}
