//! Discovery from a static list, for networks without multicast.

use std::collections::VecDeque;
use std::time::Duration;

use async_trait::async_trait;
use providers::{Announcement, DiscoveredLane, Discovery, PeerId};
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep_until};

/// How often the list of lanes is yielded again, in case some lanes were offline the last time.
const REPEAT_INTERVAL: Duration = Duration::from_secs(10);

/// Yields every lane in a list immediately, and again every 10 seconds. The store and lane names in each
/// result are empty, because the list does not include them.
pub struct StaticDiscovery {
    list: VecDeque<DiscoveredLane>,
    interval: Duration,
    round: Mutex<Round>,
}

/// The lanes remaining in the current round, and the start time of the next round.
struct Round {
    left: VecDeque<DiscoveredLane>,
    next: Instant,
}

impl StaticDiscovery {
    /// `list` holds each lane's addresses as multiaddr strings. The entry for `local` (this lane) is skipped,
    /// so all lanes of a store can use the same list.
    pub fn new(local: &PeerId, list: Vec<(PeerId, Vec<String>)>) -> StaticDiscovery {
        let others = list.into_iter().filter(|(peer, _)| peer != local);
        let list = others.map(|(peer, addresses)| DiscoveredLane {
            store: String::new(),
            peer,
            lane_name: String::new(),
            addresses,
        });
        StaticDiscovery {
            list: list.collect(),
            interval: REPEAT_INTERVAL,
            round: Mutex::new(Round {
                left: VecDeque::new(),
                next: Instant::now(),
            }),
        }
    }
}

#[async_trait]
impl Discovery for StaticDiscovery {
    /// Does nothing, because the other lanes already have this lane in their static lists.
    fn announce(&self, _announcement: Announcement) {}

    async fn next_lane(&self) -> Option<DiscoveredLane> {
        let mut round = self.round.lock().await;
        loop {
            if let Some(found) = round.left.pop_front() {
                return Some(found);
            }
            sleep_until(round.next).await;
            round.next = Instant::now() + self.interval;
            round.left = self.list.clone();
        }
    }

    fn unavailable_reason(&self) -> Option<String> {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn repeats_the_list_and_skips_the_local_lane() {
        let peer = |name: &str| PeerId(name.to_owned());
        let address = |port: u16| vec![format!("/ip4/10.0.0.7/tcp/{port}")];
        let list = vec![
            (peer("one"), address(1)),
            (peer("me"), address(2)),
            (peer("three"), address(3)),
        ];
        let discovery = StaticDiscovery {
            interval: Duration::from_millis(1),
            ..StaticDiscovery::new(&peer("me"), list)
        };
        for (name, port) in [("one", 1), ("three", 3)].repeat(2) {
            let found = discovery.next_lane().await.expect("never ends");
            assert!(found.may_belong_to("any store"));
            assert_eq!((found.peer, found.addresses), (peer(name), address(port)));
        }
        assert_eq!(discovery.unavailable_reason(), None);
    }
}
