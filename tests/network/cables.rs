//! Tests interfaces going down, unplugged cables and changing addresses.

use api::{LaneStatus, Mode};

use crate::robots::Robots;
use crate::store::{Lane, Store, runtime};

const SALE_COUNT: usize = 5;
/// The /24 network prefix that the lanes move to, as if the router had been replaced.
const NEXT_NETWORK: &str = "10.78.0";

async fn wait_offline(lane: &Lane) {
    let is_offline = |status: &LaneStatus| matches!(status.mode, Mode::Offline { .. });
    lane.wait_for_status("the lane detects that it is offline", is_offline)
        .await;
}

#[test]
fn an_interface_goes_down_and_comes_back() {
    runtime().block_on(async {
        let Some(store) = Store::start(3).await else {
            return;
        };
        let robots = Robots::start(&store);
        let leader_index = store.leader_index().await;
        // Take down the leader's interface first, and then a follower's.
        for disconnected in [leader_index, store.other_indexes(&[leader_index])[0]] {
            let lane = &store.lanes[disconnected];
            lane.host.disable_interface();
            store
                .wait_for_leader_among(&store.other_indexes(&[disconnected]))
                .await;
            wait_offline(lane).await;
            robots.wait_for_sales(&[0, 1, 2], SALE_COUNT).await;
            lane.host.enable_interface();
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
        robots.wait_for_sales(&[0, 1, 2], SALE_COUNT).await;
        for lane in &store.lanes {
            lane.host.replug();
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
            lane.host.disable_interface();
        }
        for lane in &store.lanes {
            wait_offline(lane).await;
        }
        for lane in &store.lanes {
            lane.host.set_network(NEXT_NETWORK);
            lane.host.enable_interface();
            // Head office keeps its address.
            lane.host.add_route_to(&store.hq_host);
        }
        store.hq_host.add_network(NEXT_NETWORK);
        store.wait_connected().await;
        robots.wait_for_sales(&[0, 1, 2], SALE_COUNT).await;
        store.assert_all_counted(robots).await;
    });
}
