//! Tests network partitions, both symmetric and one-way.

use api::{LaneStatus, Mode};
use testkit::overrides;

use crate::cashier::NO_EXCEPTIONS;
use crate::robots::Robots;
use crate::store::{Lane, POLL_INTERVAL, Store, TIMEOUT, runtime};

/// The number of sales that a lane must complete to count as still selling.
const SALE_COUNT: usize = 5;

#[test]
fn a_partition_heals() {
    runtime().block_on(async {
        let Some(store) = Store::start(3).await else {
            return;
        };
        let robots = Robots::start(&store);
        robots.wait_for_sales(&[0, 1, 2], SALE_COUNT).await;

        let leader_index = store.leader_index().await;
        let rest = store.other_indexes(&[leader_index]);
        let offline = &store.lanes[leader_index];
        let others = [
            &store.lanes[rest[0]].host,
            &store.lanes[rest[1]].host,
            &store.hq_host,
        ];
        store.lan.partition(&[&offline.host], &others);
        store.wait_for_leader_among(&rest).await;
        let description = "the old leader detects that it is offline";
        let is_offline = |status: &LaneStatus| matches!(status.mode, Mode::Offline { .. });
        offline.wait_for_status(description, is_offline).await;
        robots.wait_for_sales(&[0, 1, 2], SALE_COUNT).await;

        store.lan.heal();
        store.wait_connected().await;
        robots.wait_for_sales(&[0, 1, 2], SALE_COUNT).await;
        store.assert_all_counted(robots).await;
    });
}

/// Starts three lanes, of which lane 1 is the leader.
///
/// Only lane 3 uses the production election timeout, so it starts an election as soon as it stops hearing from
/// the leader. Elections are disabled on the other two lanes, so that a stall on a busy machine cannot change
/// the leader.
async fn start_with_fixed_leader() -> Option<Store> {
    let mut store = Store::start_with_overrides(2, overrides::NO_ELECTIONS).await?;
    store.overrides = overrides::NONE;
    store.join_lane(3).await;
    store.wait_connected().await;
    Some(store)
}

/// Case A14. Without the leader's grant, each payment would need a manager's approval, which nobody gives.
#[test]
fn a_gift_card_works_at_a_lane_whose_link_to_the_leader_is_broken() {
    runtime().block_on(async {
        let Some(store) = start_with_fixed_leader().await else {
            return;
        };
        let leader = &store.lanes[0];
        let lane = &store.lanes[2];
        let items = "item_id,description,department,price,tax\nkettle,Kettle,Household,9.60,none\n";
        leader.import("items", items).await;
        leader
            .complete_sale("in 101 4071 / sell 20160 no GC-1 / cash")
            .await;
        leader.complete_sale("sell 20160 no GC-2 / cash").await;
        lane.run_commands("in 101 4071").await;
        store.wait_replicated().await;
        let term = leader.status().await.term;

        // Break the link in one direction first, and then in both.
        for (from, to, card) in [(leader, lane, "GC-1"), (lane, leader, "GC-2")] {
            store.lan.cut_one_way(&from.host, &to.host);
            lane.complete_sale(&format!("scan kettle / with gift-card {card}"))
                .await;
            lane.wait_for_status("the lane is part of the store", |status| {
                status.mode == Mode::Connected
                    && status.unreplicated_entries == 0
                    && reaches(status, leader)
            })
            .await;
        }
        let status = leader.status().await;
        assert!(status.is_leader && status.term == term, "{status:#?}");
        store.lan.heal();
        store.assert_consistent().await;
        assert_eq!(lane.open_exceptions().await, NO_EXCEPTIONS);
    });
}

/// Packets from the leader to one lane are dropped, but the leader and that lane can both still reach a third
/// lane. The affected lane must not trigger a new election, and its sales must reach the store through the
/// third lane.
#[test]
fn a_lane_that_cannot_hear_the_leader_replicates_through_a_peer() {
    runtime().block_on(async {
        let Some(store) = start_with_fixed_leader().await else {
            return;
        };
        let robots = Robots::start(&store);
        let leader = &store.lanes[0];
        let lane = &store.lanes[2];
        let term = leader.status().await.term;

        store.lan.cut_one_way(&leader.host, &lane.host);
        let before = robots.sale_counts()[2] as u64;
        robots.wait_for_sales(&[0, 1, 2], SALE_COUNT).await;
        let description = "the store has the sales that the isolated lane made in the meantime";
        let started = std::time::Instant::now();
        while leader
            .applied_receipt_counts()
            .await
            .get(&lane.number)
            .copied()
            <= Some(before)
        {
            assert!(
                started.elapsed() < TIMEOUT,
                "not within {TIMEOUT:?}: {description}"
            );
            tokio::time::sleep(POLL_INTERVAL).await;
        }

        store.lan.heal();
        store.assert_all_counted(robots).await;
        assert!(leader.status().await.is_leader);
        for lane in &store.lanes {
            assert_eq!(lane.status().await.term, term, "nobody was elected");
        }
    });
}

/// If the leader can receive but not send, the other lanes elect a new leader.
#[test]
fn a_leader_that_cannot_send_is_replaced() {
    runtime().block_on(async {
        let Some(store) = Store::start(3).await else {
            return;
        };
        let robots = Robots::start(&store);
        let leader_index = store.leader_index().await;
        let rest = store.other_indexes(&[leader_index]);
        for other in &rest {
            let from = &store.lanes[leader_index].host;
            let to = &store.lanes[*other].host;
            store.lan.cut_one_way(from, to);
        }
        store.wait_for_leader_among(&rest).await;
        robots.wait_for_sales(&[0, 1, 2], SALE_COUNT).await;

        store.lan.heal();
        store.assert_all_counted(robots).await;
    });
}

fn reaches(status: &LaneStatus, lane: &Lane) -> bool {
    let mut lanes = status.lanes.iter();
    lanes.any(|other| u64::from(other.number) == lane.number && other.reachable)
}
