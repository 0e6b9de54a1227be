//! Combines mDNS and a list of known addresses into one discovery source.

use async_trait::async_trait;
use mesh::{MdnsDiscovery, StaticDiscovery};
use providers::{Announcement, DiscoveredLane, Discovery, PeerId};

pub struct CombinedDiscovery {
    mdns: Option<MdnsDiscovery>,
    known: StaticDiscovery,
}

impl CombinedDiscovery {
    pub fn start(
        local: &PeerId,
        known: Vec<(PeerId, Vec<String>)>,
        multicast: bool,
    ) -> CombinedDiscovery {
        CombinedDiscovery {
            mdns: multicast.then(|| MdnsDiscovery::start(local.clone())),
            known: StaticDiscovery::new(local, known),
        }
    }
}

#[async_trait]
impl Discovery for CombinedDiscovery {
    fn announce(&self, announcement: Announcement) {
        if let Some(mdns) = &self.mdns {
            mdns.announce(announcement);
        }
    }

    async fn next_lane(&self) -> Option<DiscoveredLane> {
        let Some(mdns) = &self.mdns else {
            return self.known.next_lane().await;
        };
        tokio::select! {
            found = self.known.next_lane() => found,
            found = mdns.next_lane() => match found {
                Some(found) => Some(found),
                // If mDNS has stopped, continue with the known addresses only.
                None => self.known.next_lane().await,
            },
        }
    }

    fn has_lan_address(&self) -> bool {
        mesh::lan_address().is_some()
    }

    fn unavailable_reason(&self) -> Option<String> {
        match &self.mdns {
            Some(mdns) => mdns.unavailable_reason(),
            None => Some(
                "Multicast is turned off: lanes find each other only by their known addresses."
                    .to_owned(),
            ),
        }
    }
}
