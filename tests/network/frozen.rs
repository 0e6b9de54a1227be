//! Tests a lane that freezes, like a hung machine, and later resumes as if no time had passed.

use std::time::Duration;

use crate::robots::Robots;
use crate::store::{Store, runtime};

const SALE_COUNT: usize = 5;
/// How long the lane stays frozen. This is longer than any mesh or Raft timeout.
const FREEZE_DURATION: Duration = Duration::from_secs(6);

#[test]
fn a_frozen_lane_wakes_up() {
    check_freeze(|store, leader| store.other_indexes(&[leader])[0]);
}

#[test]
fn a_frozen_leader_steps_down_when_it_wakes_up() {
    check_freeze(|_, leader| leader);
}

fn check_freeze(choose: impl Fn(&Store, usize) -> usize) {
    runtime().block_on(async {
        let Some(store) = Store::start(3).await else {
            return;
        };
        let robots = Robots::start(&store);
        robots.wait_for_sales(&[0, 1, 2], SALE_COUNT).await;
        let frozen_index = choose(&store, store.leader_index().await);
        let rest = store.other_indexes(&[frozen_index]);
        store.lanes[frozen_index].freeze();
        store.wait_for_leader_among(&rest).await;
        robots.wait_for_sales(&rest, SALE_COUNT).await;
        tokio::time::sleep(FREEZE_DURATION).await;
        let leader_index = store.wait_for_leader_among(&rest).await;

        let term = store.lanes[leader_index].status().await.term;
        store.lanes[frozen_index].thaw();
        let woken = &store.lanes[frozen_index];
        let description = "the resumed lane follows the new leader";
        woken
            .wait_for_status(description, |status| {
                status.term >= term && !status.is_leader
            })
            .await;
        robots.wait_for_sales(&[0, 1, 2], SALE_COUNT).await;
        store.assert_all_counted(robots).await;
    });
}
