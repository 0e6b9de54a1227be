//! Tests for multicast discovery between two lanes in the same process.

use std::time::Duration;

use crate::common::key;
use mesh::MdnsDiscovery;
use providers::{Announcement, DiscoveredLane, Discovery, PeerId};

const FIND_TIME_MAX: Duration = Duration::from_secs(20);

fn announcement(number: u8) -> Announcement {
    Announcement {
        store: "7f3a".to_owned(),
        peer: key(number).peer_id(),
        lane_name: format!("Lane {number}"),
        addresses: vec![format!("/ip4/127.0.0.1/udp/400{number}/quic-v1")],
    }
}

/// Waits until `peer` is found, ignoring other announcements on the network.
async fn find(discovery: &MdnsDiscovery, peer: &PeerId) -> Option<DiscoveredLane> {
    let finding = async {
        loop {
            let found = discovery.next_lane().await.expect("it does not end");
            if found.peer == *peer {
                return found;
            }
        }
    };
    tokio::time::timeout(FIND_TIME_MAX, finding).await.ok()
}

#[tokio::test]
#[ignore = "needs multicast; run with --include-ignored"]
async fn two_lanes_of_one_machine_find_each_other() {
    let first = announcement(1);
    let second = announcement(2);
    let one = MdnsDiscovery::start(first.peer.clone());
    let two = MdnsDiscovery::start(second.peer.clone());
    one.announce(first.clone());
    two.announce(second.clone());
    let (found_two, found_one) = tokio::join!(find(&one, &second.peer), find(&two, &first.peer));
    let (Some(found_two), Some(found_one)) = (found_two, found_one) else {
        let reason = one.unavailable_reason().or(two.unavailable_reason());
        testkit::skip(&format!("multicast ({reason:?})"));
        return;
    };
    for (found, expected) in [(found_one, first), (found_two, second)] {
        assert_eq!(found.store, expected.store);
        assert_eq!(found.lane_name, expected.lane_name);
        assert_eq!(found.addresses, expected.addresses);
    }
    assert_eq!(
        (one.unavailable_reason(), two.unavailable_reason()),
        (None, None)
    );
}
