//! Tests network partitions, both symmetric and one-way.

use api::{LaneStatus, Mode};
use testkit::overrides;

use crate::robots::Robots;
use crate::store::{Lane, POLL_INTERVAL, Store, TIMEOUT, runtime};

/// The number of sales that shows that a lane is still selling.
const SALES: usize = 5;

#[test]
fn a_partition_heals() {
    runtime().block_on(async {
        let Some(store) = Store::start(3).await else {
            return;
        };
        let robots = Robots::start(&store);
        robots.wait_sold(&[0, 1, 2], SALES).await;

        let leader_index = store.leader().await;
        let rest = store.others(&[leader_index]);
        let offline = &store.lanes[leader_index];
        let others = [
            &store.lanes[rest[0]].host,
            &store.lanes[rest[1]].host,
            &store.hq_host,
        ];
        store.lan.split(&[&offline.host], &others);
        store.leader_among(&rest).await;
        let what = "the old leader detects that it is offline";
        let is_offline = |status: &LaneStatus| matches!(status.mode, Mode::Offline { .. });
        offline.wait(what, is_offline).await;
        robots.wait_sold(&[0, 1, 2], SALES).await;

        store.lan.heal();
        store.wait_connected().await;
        robots.wait_sold(&[0, 1, 2], SALES).await;
        store.assert_all_counted(robots).await;
    });
}

/// The leader can reach a lane only indirectly, because its own packets to that lane are dropped. The lane
/// must not depose the leader, and its sales must reach the store through the peer that both can talk to.
#[test]
fn a_lane_that_cannot_hear_the_leader_replicates_through_a_peer() {
    runtime().block_on(async {
        // Only the third lane has the shipped election timeout. It campaigns as soon as it is cut off, while
        // a stall on a busy machine gives the other two no reason to elect a new leader.
        let Some(mut store) = Store::start_with_overrides(2, overrides::NO_ELECTIONS).await else {
            return;
        };
        store.overrides = overrides::NONE;
        store.join(3).await;
        store.wait_connected().await;
        let robots = Robots::start(&store);
        let (leader, lane) = (&store.lanes[0], &store.lanes[2]);
        let term = leader.status().await.term;

        store.lan.cut_one_way(&leader.host, &lane.host);
        let what = "both ends detect that the link is down";
        for (one, other) in [(leader, lane), (lane, leader)] {
            one.wait(what, |status| !reaches(status, other)).await;
        }
        let before = robots.sold()[2] as u64;
        robots.wait_sold(&[0, 1, 2], SALES).await;
        let what = "the store has the sales that the isolated lane made in the meantime";
        let started = std::time::Instant::now();
        while leader.receipts_applied().await.get(&lane.number).copied() <= Some(before) {
            assert!(
                started.elapsed() < TIMEOUT,
                "not within {TIMEOUT:?}: {what}"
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
        let leader_index = store.leader().await;
        let rest = store.others(&[leader_index]);
        for other in &rest {
            let (from, to) = (&store.lanes[leader_index].host, &store.lanes[*other].host);
            store.lan.cut_one_way(from, to);
        }
        store.leader_among(&rest).await;
        robots.wait_sold(&[0, 1, 2], SALES).await;

        store.lan.heal();
        store.assert_all_counted(robots).await;
    });
}

fn reaches(status: &LaneStatus, lane: &Lane) -> bool {
    let mut lanes = status.lanes.iter();
    lanes.any(|other| u64::from(other.number) == lane.number && other.reachable)
}
