//! Tests interfaces going down, unplugged cables and changing addresses.

use super::lan::INITIAL_NETWORK;
use super::robots::Robots;
use super::store::LanStore;

/// The /24 network prefix that the lanes move to, as if the router had been replaced.
const NEXT_NETWORK: &str = "10.78.0";
const LINK_LOCAL_NETWORK: &str = "169.254.7";

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn an_interface_goes_down_and_comes_back() {
    let Some(store) = LanStore::start(3).await else {
        return;
    };
    let robots = Robots::start(&store);
    let leader_index = store.leader_index().await;
    // Take down the leader's interface first, and then a follower's.
    for disconnected in [leader_index, store.other_indexes(&[leader_index])[0]] {
        let host = &store.hosts[disconnected];
        host.disable_interface();
        store.wait_partitioned(disconnected).await;
        robots.wait_for_sales().await;
        host.enable_interface();
        store.wait_for_one_quorum().await;
    }
    store.assert_all_counted(robots).await;
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn lanes_keep_selling_with_every_cable_unplugged() {
    let Some(store) = LanStore::start(3).await else {
        return;
    };
    let robots = Robots::start(&store);
    // With all cables unplugged, nothing can be committed but every lane keeps selling.
    for host in &store.hosts {
        host.unplug();
    }
    for lane in &store.lanes {
        lane.wait_offline().await;
    }
    robots.wait_for_sales().await;
    for host in &store.hosts {
        host.replug();
    }
    store.assert_all_counted(robots).await;
}

/// All previously known addresses become invalid, so the lanes can reconnect only by announcing their new
/// addresses over multicast.
#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn lanes_reconnect_after_all_addresses_change() {
    let Some(store) = LanStore::start(3).await else {
        return;
    };
    let robots = Robots::start(&store);
    for host in &store.hosts {
        host.disable_interface();
    }
    for lane in &store.lanes {
        lane.wait_offline().await;
    }
    for host in &store.hosts {
        host.set_network(NEXT_NETWORK);
        host.enable_interface();
        // Head office keeps its address.
        host.add_route_to(&store.hq_host);
    }
    store.hq_host.add_network(NEXT_NETWORK);
    store.wait_for_one_quorum().await;
    robots.wait_for_sales().await;
    store.assert_all_counted(robots).await;
}

/// The package gives every interface a link-local address, which is all that is left while the router is off.
#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn lanes_without_an_address_say_so_and_meet_at_link_local_ones() {
    let Some(store) = LanStore::start(2).await else {
        return;
    };
    let robots = Robots::start(&store);
    for host in &store.hosts {
        host.remove_addresses();
    }
    for lane in &store.lanes {
        lane.wait_for_warning("has no network address").await;
    }

    for host in &store.hosts {
        host.add_network(LINK_LOCAL_NETWORK);
    }
    store.wait_for_one_quorum().await;
    robots.wait_for_sales().await;

    for host in &store.hosts {
        host.add_network(INITIAL_NETWORK);
    }
    store.assert_all_counted(robots).await;
}
