//! Tests a store of real processes: selling while connected, while offline, through crashes, and next to
//! another store.

use crate::common::{
    Lane, Store, path_str, plain_items, run_json, run_lanemesh, runtime, scan, stop,
};
use api::Mode;

#[test]
fn three_lanes_sell_replicate_and_survive_a_leader_crash() {
    runtime().block_on(async {
        let mut store = Store::start(3, true).await;
        let items = plain_items(10);
        for lane in &store.lanes {
            lane.sign_in().await;
            for item in &items {
                lane.sell(item).await;
            }
        }
        let leader = store.leader_index().await;
        store.lanes[leader].process.kill();
        for (index, lane) in store.lanes.iter().enumerate() {
            if index != leader {
                lane.sell(&items[0]).await;
            }
        }
        let dir = store.lanes[leader].dir.clone();
        store.lanes[leader] = Lane::start(&dir).await;
        store.lanes[leader].sell(&items[1]).await;
        store.wait_uploaded().await;
        store.assert_verified();
        assert_eq!(store.receipt_count().await, 33);
    });
}

#[test]
fn scans_are_committed_with_their_receipt() {
    runtime().block_on(async {
        let store = Store::start(1, false).await;
        let lane = &store.lanes[0];
        lane.sign_in().await;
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
    });
}

#[test]
fn an_offline_lane_keeps_selling_and_replicates_later() {
    runtime().block_on(async {
        let mut store = Store::start(3, true).await;
        let items = plain_items(5);
        store.lanes[2].sign_in().await;
        store.lanes[0].process.kill();
        store.lanes[1].process.kill();
        let (mut hq, url) = store.hq.take().expect("a head office");
        stop(&mut hq);
        let offline = &store.lanes[2];
        offline
            .wait_for_status("the lane is offline", |status| {
                matches!(status.mode, Mode::Offline { .. })
            })
            .await;
        for item in &items {
            offline.sell(item).await;
        }
        offline
            .wait_for_status("the lane reports its unreplicated sales", |status| {
                status.mode
                    == Mode::Offline {
                        unreplicated: 5,
                        since: offline_since(&status.mode),
                    }
            })
            .await;
        store.hq = Some((hq, url));
        store.start_hq().await;
        for index in 0..2 {
            let dir = store.lanes[index].dir.clone();
            store.lanes[index] = Lane::start(&dir).await;
        }
        store.wait_connected().await;
        store.wait_uploaded().await;
        assert_eq!(store.lanes[2].status().await.mode, Mode::Connected);
        store.assert_verified();
    });
}

#[test]
fn the_view_reflects_every_acknowledged_command() {
    runtime().block_on(async {
        let store = Store::start(1, false).await;
        let [item] = plain_items(1).try_into().expect("an item");
        let lane = &store.lanes[0];
        lane.sign_in().await;
        for scanned in 1..=100 {
            let seq = lane.execute(scan(&item)).await.seq;
            let status = lane.status().await;
            assert!(status.journal_seq >= seq, "{scanned}: {status:#?}");
            let view = lane.client.view().await.expect("a view");
            let pieces = view.register.cart.expect("a sale").live_lines().count();
            assert_eq!(pieces, scanned);
            let priced = view.totals.map(|totals| totals.lines.len());
            assert_eq!(priced, Some(scanned));
        }
    });
}

fn offline_since(mode: &Mode) -> Option<model::LocalTime> {
    match mode {
        Mode::Offline { since, .. } => *since,
        _ => None,
    }
}

#[test]
fn two_stores_on_one_network_never_mix() {
    runtime().block_on(async {
        let one = Store::start(1, false).await;
        let other = Store::start(1, false).await;
        let code = one.lanes[0].client.invite().await.expect("a code");
        // Try to join with an invitation code from the first store, while contacting only the other store's
        // lane.
        let invited = other.lanes[0].client.invite().await.expect("a code");
        let dir = other.dir.path().join("lane-2");
        let joined = run_lanemesh(&[
            "join",
            path_str(&dir),
            "--code",
            &code.code,
            "--peer",
            &invited.addresses[0],
            "--no-mdns",
            "--wait",
            "5",
        ]);
        assert_eq!(joined.status.code(), Some(1));
        let stderr = String::from_utf8_lossy(&joined.stderr).into_owned();
        assert!(
            stderr.contains("no open invitation with that code"),
            "{stderr}"
        );
        for store in [&one, &other] {
            store.lanes[0].sign_in().await;
            store.lanes[0].sell(&plain_items(1)[0]).await;
            store.wait_uploaded().await;
            assert_eq!(store.lanes[0].status().await.lanes.len(), 1);
            store.assert_verified();
        }
        let mixed = [one.lane_dir(1), other.lane_dir(1)];
        let (exit, report) = run_json(&["verify", path_str(&mixed[0]), path_str(&mixed[1])]);
        assert_eq!(exit, 1, "{report}");
    });
}

#[test]
fn a_command_sent_twice_counts_once_even_across_a_crash() {
    runtime().block_on(async {
        let mut store = Store::start(1, false).await;
        let lane = &mut store.lanes[0];
        lane.sign_in().await;
        let item = plain_items(1)[0].clone();
        let request = api::CommandRequest {
            id: Some("one".to_owned()),
            command: scan(&item),
        };
        let first = lane.client.execute(&request).await.expect("a response");
        let again = lane.client.execute(&request).await.expect("a response");
        assert_eq!(first, again);
        lane.crash_and_restart().await;
        let after = lane.client.execute(&request).await.expect("a response");
        assert_eq!(first, after);
        let view = lane.client.view().await.expect("a view");
        assert_eq!(view.register.cart.expect("an open cart").lines.len(), 1);
    });
}
