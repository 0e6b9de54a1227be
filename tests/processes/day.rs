//! Tests the parts of a cashier's day that involve more than one lane. The tests drive real lanes through
//! their API.

use catalog::Role;
use model::{
    CartCommand, CartEvent, Command, CountedCash, DocumentKind, DrawerCommand, DrawerEvent, Event,
    LaneDayStatus, LineCommand, SaleEvent, SessionCommand,
};

use crate::common::{Lane, Store, plain_items, scan};

fn text(text: &str) -> String {
    text.to_owned()
}

/// Starts tomorrow's business day early, so that a test stays in one day even if it runs at midnight.
async fn open_tomorrow(lane: &Lane) -> model::BusinessDay {
    let day = lane
        .client
        .view()
        .await
        .expect("a view")
        .now
        .business_day()
        .next();
    let command = DrawerCommand::OpenDay {
        day: Some(day.to_string()),
    };
    lane.execute(Command::Drawer(command)).await;
    day
}

fn runtime() -> tokio::runtime::Runtime {
    tokio::runtime::Runtime::new().expect("a runtime")
}

#[test]
fn a_sale_suspended_on_one_lane_resumes_on_another() {
    runtime().block_on(async {
        let store = Store::start(2, false).await;
        let first = &store.lanes[0];
        let second = &store.lanes[1];
        first.sign_in().await;
        second.sign_in().await;
        first.scan(&plain_items(1)[0]).await;
        let note = text("for Grace");
        first
            .execute(Command::Line(LineCommand::Note {
                line: None,
                text: note,
            }))
            .await;
        let done = first.execute(Command::Cart(CartCommand::Suspend)).await;
        let Some(Event::Sale(SaleEvent::Suspended { ticket, open, .. })) = done.events.first() else {
            panic!("{done:?}");
        };
        let path = format!("/v1/tickets/{ticket}?format=text");
        let document = first.client.get_text(&path).await.expect("a ticket");
        assert!(document.contains("NOT A RECEIPT"), "{document}");
        let barcode = open.ticket_barcode(ticket);
        assert!(document.contains(&format!("*{ticket}*")), "the secret is masked: {document}");
        first.wait_replicated().await;
        second.wait_caught_up_with(first).await;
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
        second.wait_replicated().await;
        first.wait_caught_up_with(second).await;
        let again = first.try_execute(Command::Cart(CartCommand::Resume { ticket: ticket.clone() })).await;
        assert!(again.is_err(), "{again:?}");
    });
}

#[test]
fn a_quote_from_one_lane_is_listed_and_sold_at_another() {
    runtime().block_on(async {
        let store = Store::start(2, false).await;
        let first = &store.lanes[0];
        let second = &store.lanes[1];
        first.sign_in().await;
        second.sign_in().await;
        let listed = |lane: &Lane| {
            let client = lane.client.clone();
            async move { client.get_json("/v1/tickets").await.expect("rows") }
        };
        first.scan(&plain_items(1)[0]).await;
        let keep = Command::Cart(CartCommand::SaveDocument {
            kind: DocumentKind::Quote,
            until: Some(text("2099-12-24")),
        });
        let done = first.execute(keep).await;
        let Some(Event::Sale(SaleEvent::Suspended { ticket, open, .. })) = done.events.first()
        else {
            panic!("{done:?}");
        };
        let path = format!("/v1/tickets/{ticket}?format=text");
        let document = first.client.get_text(&path).await.expect("a ticket");
        for words in ["QUOTE - NOT A RECEIPT", "Valid until 12/24/2099", "TOTAL"] {
            assert!(document.contains(words), "{document}");
        }
        assert_eq!(listed(first).await[0]["kind"], "quote");
        first.wait_replicated().await;
        second.wait_caught_up_with(first).await;
        let rows = listed(second).await;
        assert_eq!(rows.as_array().map(Vec::len), Some(1), "{rows}");
        assert_eq!(rows[0]["ticket"], ticket.as_str());
        second.execute(scan(&open.ticket_barcode(ticket))).await;
        assert_eq!(listed(second).await, serde_json::json!([]));
        second.pay_cash().await;
    });
}

#[test]
fn a_drawer_and_a_day_from_open_to_close() {
    runtime().block_on(async {
        let mut store = Store::start(1, false).await;
        let item = &plain_items(1)[0];
        let lane = &mut store.lanes[0];
        lane.sign_in_as(Role::Manager).await;
        let day = open_tomorrow(lane).await;
        let float = text("100");
        lane.execute(Command::Drawer(DrawerCommand::OpenDrawer { float }))
            .await;
        lane.sell(item).await;
        let amount = text("50");
        lane.execute(Command::Drawer(DrawerCommand::CashDrop {
            amount,
            kind: None,
        }))
        .await;
        lane.crash_and_restart().await;
        let report = lane
            .client
            .get_json("/v1/reports/x")
            .await
            .expect("a report");
        assert_eq!(report["receipts"]["count"], 1);
        assert_eq!(report["drops"]["amount"], 5000);
        let taken = report["tenders"]["cash"]["amount"].as_i64().expect("cash");
        let counted = vec![CountedCash {
            value: text("0.01"),
            pieces: 4000,
            kind: None,
        }];
        let done = lane
            .execute(Command::Drawer(DrawerCommand::CountDrawer { counted }))
            .await;
        let Event::Drawer(DrawerEvent::DrawerCounted { expected, .. }) = &done.events[0] else {
            panic!("{done:?}");
        };
        assert_eq!(expected.minor(), 10_000 + taken - 5000);
        lane.execute(Command::Drawer(DrawerCommand::ReportZ)).await;
        lane.execute(Command::Drawer(DrawerCommand::CloseDay)).await;
        lane.wait_replicated().await;
        let path = &format!("/v1/reports/day?day={day}");
        let report = lane.client.get_json(path).await.expect("a report");
        assert_eq!(report["sum"]["receipts"]["amount"], taken);
        assert_eq!(report["lanes"][0]["closed"], true);
        let document = lane.client.get_text("/v1/reports/x?format=text").await;
        let document = document.expect("paper");
        assert!(document.contains("X report"), "{document}");
    });
}

#[test]
fn the_store_is_closed_from_any_lane_and_its_z_report_never_changes() {
    runtime().block_on(async {
        let store = Store::start(2, false).await;
        let item = &plain_items(1)[0];
        for lane in &store.lanes {
            lane.sign_in_as(Role::Manager).await;
            lane.sell(item).await;
            lane.wait_replicated().await;
        }
        let first = &store.lanes[0];
        let second = &store.lanes[1];
        first.wait_caught_up_with(second).await;
        let last_receipt = async || {
            let view = second.client.view().await.expect("a view");
            view.register.last_receipt.expect("a receipt")
        };
        let sold = last_receipt().await;
        let path = &format!("/v1/reports/day?day={}", sold.day);
        let open = first.client.get_json(path).await.expect("a report");
        assert_eq!(open["closed"], serde_json::Value::Null);
        assert_eq!(open["sum"]["receipts"]["count"], 2);
        first
            .execute(Command::Drawer(DrawerCommand::CloseDay))
            .await;
        let day = Some(sold.day.to_string());
        let done = first
            .execute(Command::Drawer(DrawerCommand::CloseStore { day }))
            .await;
        let Event::Drawer(DrawerEvent::StoreClosed { lanes, .. }) = &done.events[0] else {
            panic!("{done:?}");
        };
        let states: Vec<_> = lanes.iter().map(|lane| lane.status).collect();
        assert_eq!(states, [LaneDayStatus::Closed, LaneDayStatus::Open]);

        first.wait_replicated().await;
        second.wait_caught_up_with(first).await;
        second.sell(item).await;
        assert_eq!(last_receipt().await.day, sold.day.next());
        second.wait_replicated().await;
        first.wait_caught_up_with(second).await;
        let closed = first.client.get_json(path).await.expect("a report");
        assert_eq!(closed["closed"]["lanes"][1]["status"], "open");
        assert_eq!(closed["sum"], open["sum"]);
        let document = first.client.get_text(&format!("{path}&format=text")).await;
        let document = document.expect("paper");
        for words in ["Store Z report", "Lane 2: NOT CLOSED"] {
            assert!(document.contains(words), "{document}");
        }
        assert!(!document.contains("REPRINT"), "{document}");
    });
}

#[test]
fn reports_are_printed_once_and_then_reprinted() {
    runtime().block_on(async {
        let mut store = Store::start(1, false).await;
        let lane = &mut store.lanes[0];
        lane.sign_in_as(Role::Manager).await;
        async fn check(lane: &Lane, path: &str, title: &str, reprint: bool) {
            let path = format!("/v1/reports/{path}?format=text");
            let document = lane.client.get_text(&path).await.expect("paper");
            assert!(document.contains(title), "{document}");
            assert_eq!(document.contains("*** REPRINT ***"), reprint, "{document}");
        }
        lane.sell(&plain_items(1)[0]).await;
        check(lane, "x", "X report", false).await;
        check(lane, "x", "X report", true).await;
        lane.sell(&plain_items(1)[0]).await;
        check(lane, "x", "X report", false).await;
        lane.execute(Command::Drawer(DrawerCommand::ReportZ)).await;
        // Reading a report as JSON does not count as printing it.
        let report = lane
            .client
            .get_json("/v1/reports/z/1")
            .await
            .expect("a report");
        assert_eq!(report["number"], 1);
        assert_eq!(report["report"]["receipts"]["count"], 2);
        check(lane, "z/1", "Z report 1", false).await;
        check(lane, "z/1", "Z report 1", true).await;
        let head = report["journal_head"].as_str().expect("a head");
        check(lane, "z/1", &head[head.len() - 19..], true).await;
        let verify = ["verify", crate::common::path_str(&lane.dir), "--head", head];
        let (code, verified) = crate::common::run_json(&verify);
        let is_alone = verified["journals"].to_string().contains("Nobody else");
        assert!(code == 0 && is_alone, "{verified:#}");
        lane.execute(Command::Drawer(DrawerCommand::ReportZ)).await;
        lane.crash_and_restart().await;
        check(lane, "z/2", "Z report 2", true).await;
        let none = lane.client.get_json("/v1/reports/z/3").await;
        assert!(none.is_err(), "{none:?}");
        lane.execute(Command::Session(SessionCommand::SignOut))
            .await;
        lane.sign_in_as(Role::Supervisor).await;
        let refused = lane.client.get_json("/v1/reports/z/1").await;
        assert!(refused.is_err(), "{refused:?}");
        // The expected drawer contents are hidden until the drawer is counted.
        let day = "/v1/reports/day?day=2026-11-27";
        let tenders = async |lane: &Lane| {
            let rows = lane.client.totals().await.expect("rows");
            rows[0]["total"]["tenders"].clone()
        };
        lane.client.get_json(day).await.expect("a report");
        assert!(tenders(lane).await["cash"].is_i64());
        lane.execute(Command::Session(SessionCommand::SignOut))
            .await;
        let response = lane.client.get_json(day).await;
        assert!(response.is_err(), "{response:?}");
        assert_eq!(tenders(lane).await, serde_json::json!({}));
    });
}
