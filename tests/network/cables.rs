//! Tests interfaces going down, unplugged cables and changing addresses.

use api::{LaneStatus, Mode};

use crate::robots::Robots;
use crate::store::{Lane, Store, runtime};

const SALES: usize = 5;
/// The /24 prefix that a new router assigns.
const NEXT_NETWORK: &str = "10.78.0";

async fn wait_offline(lane: &Lane) {
    let is_offline = |status: &LaneStatus| matches!(status.mode, Mode::Offline { .. });
    lane.wait("the lane detects that it is offline", is_offline)
        .await;
}

#[test]
fn an_interface_goes_down_and_comes_back() {
    runtime().block_on(async {
        let Some(store) = Store::start(3).await else {
            return;
        };
        let robots = Robots::start(&store);
        let leader_index = store.leader().await;
        // Take down the leader's interface first, and then a follower's.
        for disconnected in [leader_index, store.others(&[leader_index])[0]] {
            let lane = &store.lanes[disconnected];
            lane.host.interface_down();
            store.leader_among(&store.others(&[disconnected])).await;
            wait_offline(lane).await;
            robots.wait_sold(&[0, 1, 2], SALES).await;
            lane.host.interface_up();
            store.wait_connected().await;
        }
        store.assert_all_counted(robots).await;
    });
}

#[test]
fn lanes_keep_selling_with_every_cable_unplugged() {
    runtime().block_on(async {
        let Some(store) = Store::start(3).await else {
            return;
        };
        let robots = Robots::start(&store);
        // With all cables unplugged, nothing can be committed but every lane keeps selling.
        for lane in &store.lanes {
            lane.host.unplug();
        }
        for lane in &store.lanes {
            wait_offline(lane).await;
        }
        robots.wait_sold(&[0, 1, 2], SALES).await;
        for lane in &store.lanes {
            lane.host.plug_in_again();
        }
        store.assert_all_counted(robots).await;
    });
}

/// All previously known addresses become invalid, so the lanes can reconnect only by announcing their new
/// addresses over multicast.
#[test]
fn lanes_reconnect_after_all_addresses_change() {
    runtime().block_on(async {
        let Some(store) = Store::start(3).await else {
            return;
        };
        let robots = Robots::start(&store);
        for lane in &store.lanes {
            lane.host.interface_down();
        }
        for lane in &store.lanes {
            wait_offline(lane).await;
        }
        for lane in &store.lanes {
            lane.host.set_network(NEXT_NETWORK);
            lane.host.interface_up();
            // Head office keeps its address.
            lane.host.route_to(&store.hq_host);
        }
        store.hq_host.add_network(NEXT_NETWORK);
        store.wait_connected().await;
        robots.wait_sold(&[0, 1, 2], SALES).await;
        store.assert_all_counted(robots).await;
    });
}
