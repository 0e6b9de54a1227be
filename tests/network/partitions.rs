//! Tests network partitions, both symmetric and one-way.

use api::Mode;

use super::robots::Robots;
use super::store::{KETTLE, LanStore, NO_EXCEPTIONS, open_exceptions};
use crate::common::*;

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn a_partition_heals() {
    let Some(store) = LanStore::start(3).await else {
        return;
    };
    let robots = Robots::start(&store);
    robots.wait_for_sales().await;

    let leader_index = store.leader_index().await;
    store.partition_lane(leader_index);
    store.cut_wan(&[leader_index]);
    store.wait_partitioned(leader_index).await;
    robots.wait_for_sales().await;

    store.lan.heal();
    store.wait_for_one_quorum().await;
    robots.wait_for_sales().await;
    store.assert_all_counted(robots).await;
}

/// Starts three lanes, of which lane 1 is the leader.
///
/// Only lane 3 uses the production election timeout, so it starts an election as soon as it stops hearing from
/// the leader. Elections are disabled on the other two lanes, so that a stall on a busy machine cannot change
/// the leader.
async fn start_with_fixed_leader() -> Option<LanStore> {
    let mut store = LanStore::start_with(2, overrides::NO_ELECTIONS, sample::small()).await?;
    store.add_lane(3, overrides::NONE).await;
    store.wait_connected().await;
    Some(store)
}

/// Case A14. Without the leader's grant, each payment would need a manager's approval, which nobody gives.
#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn a_gift_card_works_at_a_lane_whose_link_to_the_leader_is_broken() {
    let Some(store) = start_with_fixed_leader().await else {
        return;
    };
    let [leader, _, lane] = first_lanes(&store);
    leader.import("items", KETTLE).await;
    leader
        .complete_sale("in 101 4071 / sell 20160 no GC-1 / cash")
        .await;
    leader.complete_sale("sell 20160 no GC-2 / cash").await;
    lane.run_commands("in 101 4071").await;
    store.wait_settled().await;
    let term = leader.status().await.term;

    // Break the link in one direction first, and then in both.
    for (from, to, card) in [(0, 2, "GC-1"), (2, 0, "GC-2")] {
        store.lan.cut_one_way(&store.hosts[from], &store.hosts[to]);
        lane.complete_sale(&format!("scan kettle / with gift-card {card}"))
            .await;
        lane.wait_for_status("the lane is part of the store", |status| {
            status.mode == Mode::Connected
                && status.unreplicated_entries == 0
                && status.lanes[0].reachable
        })
        .await;
    }
    let status = leader.status().await;
    assert!(status.is_leader && status.term == term, "{status:#?}");
    store.lan.heal();
    store.assert_consistent().await;
    assert_eq!(open_exceptions(lane), NO_EXCEPTIONS);
}

/// Packets from the leader to one lane are dropped, but the leader and that lane can both still reach a third
/// lane. The affected lane must not trigger a new election, and its sales must reach the store through the
/// third lane.
#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn a_lane_that_cannot_hear_the_leader_replicates_through_a_peer() {
    let Some(store) = start_with_fixed_leader().await else {
        return;
    };
    let robots = Robots::start(&store);
    let leader = &store.lanes[0];
    let term = leader.status().await.term;

    store.lan.cut_one_way(&store.hosts[0], &store.hosts[2]);
    let before = robots.sale_counts()[2] as i64;
    robots.wait_for_sales().await;
    let description = "the store has the sales that the isolated lane made in the meantime";
    wait_until(description, async || {
        leader.total("receipts", Some(3)).await > before
    })
    .await;

    store.lan.heal();
    store.assert_all_counted(robots).await;
    assert!(leader.status().await.is_leader);
    for lane in &store.lanes {
        assert_eq!(lane.status().await.term, term, "nobody was elected");
    }
}

/// If the leader can receive but not send, the other lanes elect a new leader.
#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn a_leader_that_cannot_send_is_replaced() {
    let Some(store) = LanStore::start(3).await else {
        return;
    };
    let robots = Robots::start(&store);
    let leader_index = store.leader_index().await;
    let rest = store.other_indexes(&[leader_index]);
    for other in &rest {
        let from = &store.hosts[leader_index];
        let to = &store.hosts[*other];
        store.lan.cut_one_way(from, to);
    }
    store.wait_for_leader_among(&rest).await;
    robots.wait_for_sales().await;

    store.lan.heal();
    store.assert_all_counted(robots).await;
}
