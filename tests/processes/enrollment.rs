//! Tests enrolling a running store, moving head office, and the keys of lanes that join and leave.

use std::time::Duration;

use lane_http::Authorization;
use sync::{HqLink, HqLinkError};

use crate::common::*;

/// The longest that head office may accept the key of a retired lane.
const RETIREMENT_TIME_MAX: Duration = Duration::from_secs(5);

fn enroll(lane: &Lane, code: &str) -> (i32, Value) {
    run_as_manager(lane, "enroll", &[code])
}

async fn wait_until_syncing(store: &Store) {
    let url = store.hq_url();
    for lane in &store.lanes {
        lane.wait_for_status("the lane syncs with head office", |status| {
            let hq = &status.hq;
            hq.address.as_ref() == Some(&url) && hq.problem.is_none() && hq.lag_entries == 0
        })
        .await;
    }
}

/// Checks that neither a cashier nor a program with every scope can choose head office.
async fn assert_only_a_manager_enrolls(lane: &Lane, code: &str) {
    let token = issue_token(
        lane,
        &[
            "catalog",
            "customers",
            "employees",
            "promotions",
            "settings",
            "invite",
        ],
    );
    let cashier = Authorization::Manager("301".into(), model::Pin("1357".to_owned()));
    for authorization in [Authorization::None, cashier, Authorization::Token(token)] {
        let client = client_as(lane, authorization);
        assert_contains!(
            client.enroll(code, true).await.expect_err("it is refused"),
            "manager"
        );
    }
    assert!(!lane.status().await.hq.configured);
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_running_store_enrolls_at_any_lane_and_follows_head_office_when_it_moves() {
    let mut store = start_store(2, false).await;
    sign_in_and_sell(&store.lanes[0]).await;
    store.start_hq().await;
    let code = store.enrollment_code(&[]).await;
    assert_only_a_manager_enrolls(&store.lanes[1], &code).await;
    assert_fails(
        enroll(&store.lanes[1], &code[..code.len() - 2]),
        "incomplete",
    );
    success(enroll(&store.lanes[1], &code));
    wait_until_syncing(&store).await;

    let (mut old, old_url) = store.hq.take().expect("a head office");
    old.kill();
    store.start_hq().await;
    assert_fails(enroll(&store.lanes[0], &old_url), "cannot be reached");
    success(enroll(&store.lanes[0], &store.hq_url()));
    store.lanes[0].sell(ITEM).await;
    store.lanes[1].restart().await;
    store.wait_replicated().await;
    wait_until_syncing(&store).await;
    store.assert_verified();
}

#[tokio::test]
async fn head_office_accepts_a_lane_that_joins_until_it_is_retired() {
    let mut store = start_store(2, true).await;
    let stolen = &mut store.lanes[1];
    let view = stolen.view().await;
    stolen.stop();
    let thief = hq_link_as(&store, &store.lanes[1]);
    let read = || thief.fetch_entries(view.store, view.lane, 1);
    wait_until("the first lane has endorsed the second", async || {
        read().await.is_ok()
    })
    .await;

    success(run_as_manager(&store.lanes[0], "retire", &["2"]));
    let refused = poll(
        RETIREMENT_TIME_MAX,
        POLL_INTERVAL,
        async || read().await,
        |result| matches!(result, Err(HqLinkError::Refused(_))),
    );
    assert!(refused.await.is_ok(), "the key still works");
    store.lanes.truncate(1);
    wait_until_syncing(&store).await;
}

#[tokio::test]
async fn a_lane_that_head_office_revokes_is_retired_and_its_tokens_end() {
    let mut store = start_store(2, true).await;
    let token = issue_token(&store.lanes[1], &["invite"]);
    let token_works = async |lane: &Lane| {
        let client = client_as(lane, Authorization::Token(token.clone()));
        client.invite().await.is_ok()
    };
    store.wait_uploaded().await;
    assert!(token_works(&store.lanes[0]).await);

    let view = store.lanes[1].view().await;
    let store_id = view.store.to_string();
    let lane_id = view.lane.to_string();
    let revoke = ["revoke", "--store", &store_id, "--lane", &lane_id];
    success(run_hq_command(&store, &revoke));

    // A lane reports to head office when it starts, which saves waiting for its next report.
    store.lanes[0].restart().await;
    let honest = &store.lanes[0];
    honest
        .wait_for_status("the revoked lane is retired", |status| {
            status.mode == api::Mode::Connected && status.lanes.len() == 1
        })
        .await;
    assert!(honest.client.invite().await.is_ok());
    assert!(!token_works(honest).await);
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn revoking_an_old_id_names_the_lane_that_its_machine_has_become() {
    let mut store = start_store(2, true).await;
    let mut stolen = store.lanes.remove(1);
    let old = identity(&stolen.dir);
    stolen.stop();
    join(&store.lanes[0], &stolen.dir, &["--lane-name", "Decoy"]).await;
    let rejoined = start_lane(&stolen.dir, &[]).await;
    let new = identity(&rejoined.dir);

    let hq_dir = store.hq_dir();
    let [store_id, lane_id] = [old.store.to_string(), old.lane.to_string()];
    let revoke = [
        "hq",
        "revoke",
        "--dir",
        path_str(&hq_dir),
        "--store",
        &store_id,
        "--lane",
        &lane_id,
    ];
    let expected = format!("{}  register 3 (Decoy)", new.lane);
    wait_until("head office names the new lane", async || {
        run_ok(&revoke).contains(&expected)
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_lane_that_a_thief_adds_after_a_revocation_leaves_with_the_revoked_one() {
    for covers_tracks in [false, true] {
        let mut store = start_store(2, true).await;
        store.wait_uploaded().await;
        store.lanes[0].stop();

        let stolen = identity(&store.lane_dir(2));
        let [store_id, lane_id] = [stolen.store.to_string(), stolen.lane.to_string()];
        let revoke = ["revoke", "--store", &store_id, "--lane", &lane_id];
        success(run_hq_command(&store, &revoke));

        let dir = store.lane_dir(3);
        join(&store.lanes[1], &dir, &[]).await;
        let added = start_lane(&dir, &[]).await;
        added.wait_connected().await;
        if covers_tracks {
            added.wait_replicated().await;
            run_ok(&with_manager_auth(&["retire", path_str(&dir), "2"]));
        }

        store.lanes[0].restart().await;
        added
            .wait_for_status("the thief's lane has left", |status| status.has_left)
            .await;
        store.lanes[0]
            .wait_for_status("the honest lane is alone", |status| {
                status.mode == api::Mode::Connected && status.lanes.len() == 1
            })
            .await;
    }
}

/// This suspends the keys of all other lanes.
#[tokio::test]
async fn revoking_the_lane_that_enrolled_the_store_retires_it_too() {
    let mut store = start_store(3, true).await;
    let stolen = identity(&store.lane_dir(1));
    store.lanes[0].kill();

    let [store_id, lane_id] = [stolen.store.to_string(), stolen.lane.to_string()];
    let revoke = ["revoke", "--store", &store_id, "--lane", &lane_id];
    let revoked = success(run_hq_command(&store, &revoke));
    assert!(json_items(&revoked["keys"]).all(|key| key["standing"] != "active"));

    // A lane reports to head office when it starts, which saves waiting for its next report.
    store.lanes[1].restart().await;
    for honest in &store.lanes[1..] {
        honest
            .wait_for_status("the revoked lane is retired", |status| {
                status.mode == api::Mode::Connected && status.lanes.len() == 2
            })
            .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_store_that_joins_keeps_its_goods_its_stock_and_its_manager() {
    const BARCODE: &str = "4006381333931";
    let mut store = start_store(1, false).await;
    let own = store.write(
        "own.csv",
        &format!("item_id,description,price,gtin\n77,Pen,1.00,{BARCODE}\n78,Jacket,90.00,\n"),
    );
    success(run_as_manager(&store.lanes[0], "import", &[&own]));
    store.lanes[0].sign_in_as(Role::Manager).await;
    store.lanes[0]
        .run_commands("stock receive 77 x 10 at 0.40")
        .await;

    store.start_hq().await;
    let (manager, _) = credentials(Role::Manager);
    let items = store.write(
        "items.csv",
        &format!("item_id,description,price,gtin\n5,Pen,1.10,{BARCODE}\n78,Socks,4.00,\n"),
    );
    let staff = store.write(
        "staff.csv",
        &format!("employee_id,name,role\n{manager},Somebody Else,cashier\n"),
    );
    success(run_hq_command(
        &store,
        &["publish", &items, &staff, "--yes"],
    ));
    let code = store.enrollment_code(&[]).await;

    let lane = &store.lanes[0];
    assert_fails(enroll(lane, &code), "same barcode");
    assert!(!lane.status().await.hq.configured);
    success(run_as_manager(lane, "enroll", &[&code, "--yes"]));

    let stock = lane
        .wait_for_json("/v1/stock/5", |level| level["stock_milli"] == 10_000)
        .await;
    assert_eq!(stock["cost"]["scaled"], 4000, "{stock}");
    for (code, minor) in [(BARCODE, 110), ("77", 110), ("78", 9000), ("78~", 400)] {
        let item = lane.get_json(&format!("/v1/items/{code}")).await;
        assert_eq!(item["price"]["minor"], minor, "{code}");
    }

    lane.run_commands("out").await;
    lane.sign_in_as(Role::Manager).await;
    lane.sell(BARCODE).await;
    store.assert_complete().await;
}
