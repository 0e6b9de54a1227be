//! Tests the parts of a cashier's day that involve more than one lane. The tests drive real lanes through
//! their API.

use model::{CartEvent, DrawerEvent, Event, LaneDayStatus, SaleEvent};

use crate::common::*;

/// Starts tomorrow's business day early, so that a test stays in one day even if it runs at midnight.
async fn open_tomorrow(lane: &Lane) -> model::BusinessDay {
    let day = lane.view().await.now.business_day().next();
    lane.run_commands(&format!("open day {day}")).await;
    day
}

#[tokio::test]
async fn a_sale_suspended_on_one_lane_resumes_on_another() {
    let store = start_store(2, false).await;
    let first = &store.lanes[0];
    let second = &store.lanes[1];
    first.sign_in().await;
    second.sign_in().await;
    first.scan(ITEM).await;
    first.run_commands("note for Grace").await;
    let done = first.execute(command("suspend")).await;
    let Some(Event::Sale(SaleEvent::Suspended { ticket, open, .. })) = done.events.first() else {
        panic!("{done:?}");
    };
    let path = format!("/v1/tickets/{ticket}?format=text");
    let document = first.get_text(&path).await;
    assert!(document.contains("NOT A RECEIPT"), "{document}");
    let barcode = open.ticket_barcode(ticket);
    assert!(
        document.contains(&format!("*{ticket}*")),
        "the secret is masked: {document}"
    );
    store.wait_replicated().await;
    assert!(second.try_execute(scan(ticket)).await.is_err());
    let resumed = second.execute(scan(&barcode)).await;
    // Only the response that issued the ticket contains its secret.
    let mut open = open.clone();
    open.ticket_secret = None;
    let expected = |event: &Event| matches!(event, Event::Sale(SaleEvent::Resumed { open: o, .. }) if *o == open);
    assert!(
        matches!(&resumed.events[..], [first, Event::Cart(CartEvent::ReservationsHeld { .. })] if expected(first)),
        "{resumed:?}"
    );
    second.pay_cash().await;
    store.wait_replicated().await;
    let again = first
        .try_execute(command(&format!("resume {ticket}")))
        .await;
    assert!(again.is_err(), "{again:?}");
}

#[tokio::test]
async fn a_quote_from_one_lane_is_listed_and_sold_at_another() {
    let store = start_store(2, false).await;
    let first = &store.lanes[0];
    let second = &store.lanes[1];
    first.sign_in().await;
    second.sign_in().await;
    let listed = async |lane: &Lane| lane.get_json("/v1/tickets").await;
    first.scan(ITEM).await;
    let done = first.execute(command("keep quote 2099-12-24")).await;
    let Some(Event::Sale(SaleEvent::Suspended { ticket, open, .. })) = done.events.first() else {
        panic!("{done:?}");
    };
    let path = format!("/v1/tickets/{ticket}?format=text");
    let document = first.get_text(&path).await;
    for words in ["QUOTE - NOT A RECEIPT", "Valid until 12/24/2099", "TOTAL"] {
        assert!(document.contains(words), "{document}");
    }
    assert_eq!(listed(first).await[0]["kind"], "quote");
    store.wait_replicated().await;
    let rows = listed(second).await;
    assert_eq!(rows.as_array().map(Vec::len), Some(1), "{rows}");
    assert_eq!(rows[0]["ticket"], ticket.as_str());
    second.execute(scan(&open.ticket_barcode(ticket))).await;
    assert_eq!(listed(second).await, json!([]));
    second.pay_cash().await;
}

#[tokio::test]
async fn a_drawer_and_a_day_from_open_to_close() {
    let mut store = start_store(1, false).await;
    let lane = &mut store.lanes[0];
    lane.sign_in_as(Role::Manager).await;
    let day = open_tomorrow(lane).await;
    lane.run_commands("drawer 100").await;
    lane.sell(ITEM).await;
    lane.run_commands("drop 50").await;
    lane.restart().await;
    let report = lane.get_json("/v1/reports/x").await;
    assert_eq!(report["receipts"]["count"], 1);
    assert_eq!(report["drops"]["amount"], 5000);
    let taken = report["tenders"]["cash"]["amount"].as_i64().expect("cash");
    let done = lane.execute(command("count 0.01x4000")).await;
    let Event::Drawer(DrawerEvent::DrawerCounted { expected, .. }) = &done.events[0] else {
        panic!("{done:?}");
    };
    assert_eq!(expected.minor(), 10_000 + taken - 5000);
    lane.run_commands("z").await;
    lane.run_commands("close day").await;
    lane.wait_replicated().await;
    let path = &format!("/v1/reports/day?day={day}");
    let report = lane.get_json(path).await;
    assert_eq!(report["sum"]["receipts"]["amount"], taken);
    assert_eq!(report["lanes"][0]["closed"], true);
    let document = lane.get_text("/v1/reports/x?format=text").await;
    assert!(document.contains("X report"), "{document}");
}

#[tokio::test]
async fn the_store_is_closed_from_any_lane_and_its_z_report_never_changes() {
    let store = start_store(2, false).await;
    for lane in &store.lanes {
        lane.sign_in_as(Role::Manager).await;
        lane.sell(ITEM).await;
        lane.wait_replicated().await;
    }
    let first = &store.lanes[0];
    let second = &store.lanes[1];
    first.wait_caught_up_with(second).await;
    let sold = second.last_receipt().await;
    let path = &format!("/v1/reports/day?day={}", sold.day);
    let open = first.get_json(path).await;
    assert_eq!(open["closed"], Value::Null);
    assert_eq!(open["sum"]["receipts"]["count"], 2);
    first.run_commands("close day").await;
    let done = first
        .execute(command(&format!("close store {}", sold.day)))
        .await;
    let Event::Drawer(DrawerEvent::StoreClosed { lanes, .. }) = &done.events[0] else {
        panic!("{done:?}");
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
    for words in ["Store Z report", "Lane 2: NOT CLOSED"] {
        assert!(document.contains(words), "{document}");
    }
    assert!(!document.contains("REPRINT"), "{document}");
}

#[tokio::test]
async fn reports_are_printed_once_and_then_reprinted() {
    let mut store = start_store(1, false).await;
    let lane = &mut store.lanes[0];
    lane.sign_in_as(Role::Manager).await;
    async fn check(lane: &Lane, path: &str, title: &str, reprint: bool) {
        let path = format!("/v1/reports/{path}?format=text");
        let document = lane.get_text(&path).await;
        assert!(document.contains(title), "{document}");
        assert_eq!(document.contains("*** REPRINT ***"), reprint, "{document}");
    }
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
    let head = report["journal_head"].as_str().expect("a head");
    check(lane, "z/1", &head[head.len() - 19..], true).await;
    let verify = ["verify", path_str(&lane.dir), "--head", head];
    let (code, verified) = run_json(&verify);
    let is_alone = verified["journals"].to_string().contains("Nobody else");
    assert!(code == 0 && is_alone, "{verified:#}");
    lane.run_commands("z").await;
    lane.restart().await;
    check(lane, "z/2", "Z report 2", true).await;
    let none = lane.client.get_json("/v1/reports/z/3").await;
    assert!(none.is_err(), "{none:?}");
    lane.run_commands("out").await;
    lane.sign_in_as(Role::Supervisor).await;
    let refused = lane.client.get_json("/v1/reports/z/1").await;
    assert!(refused.is_err(), "{refused:?}");
    // The expected drawer contents are hidden until the drawer is counted.
    let day = "/v1/reports/day?day=2026-11-27";
    let tenders = async |lane: &Lane| {
        let rows = lane.client.totals().await.expect("rows");
        rows[0]["total"]["tenders"].clone()
    };
    lane.get_json(day).await;
    assert!(tenders(lane).await["cash"].is_i64());
    lane.run_commands("out").await;
    let response = lane.client.get_json(day).await;
    assert!(response.is_err(), "{response:?}");
    assert_eq!(tenders(lane).await, json!({}));
}
