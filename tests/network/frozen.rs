//! Tests a lane that freezes, like a hung machine, and later resumes as if no time had passed.

use std::time::Duration;

use crate::robots::Robots;
use crate::store::{Store, runtime};

const SALES: usize = 5;
/// Longer than any mesh or Raft timeout.
const FROZEN_FOR: Duration = Duration::from_secs(6);

#[test]
fn a_frozen_lane_wakes_up() {
    check_freeze(|store, leader| store.others(&[leader])[0]);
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
        robots.wait_sold(&[0, 1, 2], SALES).await;
        let frozen_index = choose(&store, store.leader().await);
        let rest = store.others(&[frozen_index]);
        store.lanes[frozen_index].freeze();
        store.leader_among(&rest).await;
        robots.wait_sold(&rest, SALES).await;
        tokio::time::sleep(FROZEN_FOR).await;
        let leader_index = store.leader_among(&rest).await;

        let term = store.lanes[leader_index].status().await.term;
        store.lanes[frozen_index].thaw();
        let woken = &store.lanes[frozen_index];
        let what = "the resumed lane follows the new leader";
        woken
            .wait(what, |status| status.term >= term && !status.is_leader)
            .await;
        robots.wait_sold(&[0, 1, 2], SALES).await;
        store.assert_all_counted(robots).await;
    });
}
