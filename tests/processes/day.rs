//! Tests the reports and the end of day through the API of real lanes.

use model::{DrawerEvent, Event, LaneDayStatus};

use crate::common::*;

#[tokio::test]
async fn the_store_is_closed_from_any_lane_and_its_z_report_never_changes() {
    let store = start_store(2, false).await;
    for lane in &store.lanes {
        lane.sign_in_as(Role::Manager).await;
        lane.sell(ITEM).await;
        lane.wait_replicated().await;
    }
    let [first, second] = first_lanes(&store);
    store.wait_replicated().await;
    let sold = second.last_receipt().await;
    let path = &format!("/v1/reports/day?day={}", sold.day);
    let open = first.get_json(path).await;
    assert_eq!(open["closed"], Value::Null);
    assert_eq!(open["sum"]["receipts"]["count"], 2);
    assert_eq!(open["sum"]["receipts"]["amount"], 198);

    first.run_commands("close day").await;
    first.wait_replicated().await;
    assert_eq!(first.get_json(path).await["lanes"][0]["closed"], true);
    let events = first
        .run_commands(&format!("close store {}", sold.day))
        .await;
    let Event::Drawer(DrawerEvent::StoreClosed { lanes, .. }) = &events[0] else {
        panic!("{events:?}");
    };
    let states: Vec<_> = lanes.iter().map(|lane| lane.status).collect();
    assert_eq!(states, [LaneDayStatus::Closed, LaneDayStatus::Open]);

    store.wait_replicated().await;
    second.sell(ITEM).await;
    assert_eq!(second.last_receipt().await.day, sold.day.next());
    store.wait_replicated().await;
    let closed = first.get_json(path).await;
    assert_eq!(closed["closed"]["lanes"][1]["status"], "open");
    assert_eq!(closed["sum"], open["sum"]);
    let document = first.get_text(&format!("{path}&format=text")).await;
    assert_contains!(document, "Store Z report", "Lane 2: NOT CLOSED");
    assert_lacks!(document, "REPRINT");
}

#[tokio::test]
async fn reports_are_printed_once_and_then_reprinted() {
    let mut store = start_store(1, false).await;
    let lane = &mut store.lanes[0];
    lane.sign_in_as(Role::Manager).await;
    async fn check(lane: &Lane, path: &str, title: &str, reprint: bool) {
        let path = format!("/v1/reports/{path}?format=text");
        let document = lane.get_text(&path).await;
        assert_contains!(document, title);
        assert_eq!(document.contains("*** REPRINT ***"), reprint, "{document}");
    }
    lane.run_commands("drawer 100 / drop 50 / count 10x5").await;
    assert_eq!(
        lane.get_json("/v1/reports/x").await["drops"]["amount"],
        5000
    );
    lane.sell(ITEM).await;
    check(lane, "x", "X report", false).await;
    check(lane, "x", "X report", true).await;
    lane.sell(ITEM).await;
    check(lane, "x", "X report", false).await;
    lane.run_commands("z").await;
    // Reading a report as JSON does not count as printing it.
    let report = lane.get_json("/v1/reports/z/1").await;
    assert_eq!(report["number"], 1);
    assert_eq!(report["report"]["receipts"]["count"], 2);
    check(lane, "z/1", "Z report 1", false).await;
    check(lane, "z/1", "Z report 1", true).await;
    let head = json_str(&report["journal_head"]);
    check(lane, "z/1", &head[head.len() - 19..], true).await;
    let verified = success(run_json(&["verify", path_str(&lane.dir), "--head", head]));
    assert_contains!(verified["journals"], "Nobody else");
    lane.run_commands("z").await;
    lane.restart().await;
    check(lane, "z/2", "Z report 2", true).await;
    lane.assert_get_fails("/v1/reports/z/3").await;
    lane.run_commands("out").await;
    lane.sign_in_as(Role::Supervisor).await;
    lane.assert_get_fails("/v1/reports/z/1").await;
    // The expected drawer contents are hidden until the drawer is counted.
    let day = "/v1/reports/day?day=2026-11-27";
    let tenders = async || {
        let rows = lane.client.totals().await.expect("rows");
        rows[0]["total"]["tenders"].clone()
    };
    lane.get_json(day).await;
    assert!(tenders().await["cash"].is_i64());
    lane.run_commands("out").await;
    lane.assert_get_fails(day).await;
    assert_eq!(tenders().await, json!({}));
}
