//! Tests a lane that freezes, like a hung machine, and later resumes as if no time had passed.

use std::time::Duration;

use super::robots::{Robots, SALE_COUNT};
use super::store::LanStore;
use crate::common::*;

/// How long the lane stays frozen. This is longer than any mesh or Raft timeout.
const FREEZE_DURATION: Duration = Duration::from_secs(6);

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn a_frozen_lane_wakes_up() {
    check_freeze(|store, leader| store.other_indexes(&[leader])[0]).await;
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn a_frozen_leader_steps_down_when_it_wakes_up() {
    check_freeze(|_, leader| leader).await;
}

async fn check_freeze(choose: impl Fn(&LanStore, usize) -> usize) {
    let Some(store) = LanStore::start(3).await else {
        return;
    };
    let mut robots = Robots::start(&store);
    robots.wait_for_sales().await;
    let frozen_index = choose(&store, store.leader_index().await);
    let rest = store.other_indexes(&[frozen_index]);
    let pid = store.lanes[frozen_index].process.pid();
    robots.frozen = Some(frozen_index);
    send_signal(pid, Signal::Stop);
    store.wait_for_leader_among(&rest).await;
    robots.wait_for_sales_at(&rest, SALE_COUNT).await;
    tokio::time::sleep(FREEZE_DURATION).await;
    let leader_index = store.wait_for_leader_among(&rest).await;

    let term = store.lanes[leader_index].status().await.term;
    send_signal(pid, Signal::Continue);
    let woken = &store.lanes[frozen_index];
    let description = "the resumed lane follows the new leader";
    woken
        .wait_for_status(description, |status| {
            status.term >= term && !status.is_leader
        })
        .await;
    robots.wait_for_sales().await;
    store.assert_all_counted(robots).await;
}
