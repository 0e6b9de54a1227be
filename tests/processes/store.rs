//! Tests a store of real processes: selling while connected, while offline, through crashes, and next to
//! another store.

use api::Mode;

use crate::common::*;

#[tokio::test]
async fn three_lanes_sell_replicate_and_survive_a_leader_crash() {
    let mut store = start_store(3, true).await;
    let items = plain_items(10);
    for lane in &store.lanes {
        lane.sign_in().await;
        for item in &items {
            lane.sell(item).await;
        }
    }
    let leader = store.leader_index().await;
    store.lanes[leader].kill();
    for index in store.other_indexes(&[leader]) {
        store.lanes[index].sell(&items[0]).await;
    }
    store.lanes[leader].restart().await;
    store.lanes[leader].sell(&items[1]).await;
    store.assert_complete().await;
    assert_eq!(store.receipt_count().await, 33);
}

async fn check_batching(lane: &Lane) {
    lane.wait_replicated().await;
    let before = lane.status().await.applied_index;
    for item in plain_items(12) {
        lane.scan(&item).await;
        lane.wait_replicated().await;
    }
    lane.pay_cash().await;
    lane.wait_replicated().await;
    // A lane that has just started also commits a few entries of its own accord.
    let entries = lane.status().await.applied_index - before;
    assert!((1..=6).contains(&entries), "{entries} Raft entries");
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn an_offline_lane_keeps_selling_and_replicates_later() {
    let mut store = start_store(3, true).await;
    let items = plain_items(5);
    store.lanes[2].sign_in().await;
    store.lanes[0].kill();
    store.lanes[1].kill();
    store.hq_process().stop();
    let offline = &store.lanes[2];
    offline.wait_offline().await;
    for item in &items {
        offline.sell(item).await;
    }
    offline
        .wait_for_status("the lane reports its unreplicated sales", |status| {
            matches!(
                status.mode,
                Mode::Offline {
                    unreplicated: 5,
                    ..
                }
            )
        })
        .await;
    store.start_hq().await;
    for lane in &mut store.lanes[..2] {
        lane.restart().await;
    }
    store.wait_connected().await;
    store.assert_complete().await;
}

async fn check_view(lane: &Lane) {
    for scanned in 1..=100 {
        let seq = lane.scan(ITEM).await.seq;
        let status = lane.status().await;
        assert!(status.journal_seq >= seq, "{scanned}: {status:#?}");
        let view = lane.view().await;
        let pieces = view.register.cart.expect("a sale").live_lines().count();
        assert_eq!(pieces, scanned);
        let priced = view.totals.map(|totals| totals.lines.len());
        assert_eq!(priced, Some(scanned));
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn two_stores_on_one_network_never_mix() {
    let one = start_store(1, false).await;
    let other = start_store(1, false).await;
    let code = one.lanes[0].invite().await;
    // Try to join with an invitation code from the first store, while contacting only the other store's
    // lane.
    let invited = other.lanes[0].invite().await;
    let dir = other.path("lane-2");
    assert_contains!(
        run_failing(&[
            "join",
            path_str(&dir),
            "--code",
            &code.code,
            "--peer",
            &invited.addresses[0],
            "--no-mdns",
            "--wait",
            "5",
        ]),
        "no open invitation with that code"
    );
    for store in [&one, &other] {
        sign_in_and_sell(&store.lanes[0]).await;
        store.wait_uploaded().await;
        assert_eq!(store.lanes[0].status().await.lanes.len(), 1);
        store.assert_verified();
    }
    let mixed = [one.lane_dir(1), other.lane_dir(1)];
    let (exit, report) = run_json(&["verify", path_str(&mixed[0]), path_str(&mixed[1])]);
    assert_eq!(exit, 1, "{report}");
}

#[tokio::test]
async fn commands_are_batched_shown_at_once_and_counted_once() {
    let mut store = start_store(1, false).await;
    let lane = &mut store.lanes[0];
    lane.sign_in().await;
    check_batching(lane).await;
    check_view(lane).await;
    lane.pay_cash().await;

    let request = api::CommandRequest {
        id: Some("one".to_owned()),
        command: scan(ITEM),
    };
    let send = async |lane: &Lane| lane.client.execute(&request).await.expect("a response");
    let first = send(lane).await;
    assert_eq!(send(lane).await, first);
    lane.restart().await;
    assert_eq!(send(lane).await, first);
    let view = lane.view().await;
    assert_eq!(view.register.cart.expect("an open cart").lines.len(), 1);
}
