//! Tests returns, price checks, stock and gift cards on real lanes through their API.

use api::{LaneProblem, LaneView};
use model::{
    CartEvent, Command, Event, Refusal, ReturnCommand, SessionCommand, SessionEvent, StockCommand,
    StockEvent, StockOperation,
};

use crate::common::*;

fn unreceipted_return(code: &str, document: Option<&str>) -> Command {
    Command::Return(ReturnCommand::ReturnUnreceipted {
        code: code.to_owned(),
        quantity: None,
        price: None,
        serial: None,
        document: document.map(str::to_owned),
        reason: "does not fit".to_owned(),
        restock: true,
    })
}

/// Wraps a command in an approval by the sample store's manager.
fn approved(command: Command) -> Command {
    let (employee, pin) = credentials(Role::Manager);
    Command::Session(SessionCommand::Approved {
        employee,
        pin,
        command: Box::new(command),
        reason: String::new(),
        request: None,
    })
}

#[track_caller]
fn refusal<T: std::fmt::Debug>(result: Result<T, LaneProblem>) -> Refusal {
    match result {
        Err(LaneProblem::Refused { refusal, hint, .. }) => {
            assert!(!hint.is_empty());
            refusal
        }
        other => panic!("{other:?}"),
    }
}

async fn price_check(lane: &Lane, code: &str) -> model::PriceCheck {
    lane.call(lane.client.check_price(code))
        .await
        .expect("a price")
}

#[tokio::test]
async fn a_return_without_a_receipt_records_the_customer() {
    let store = start_store(2, false).await;
    let lane = &store.lanes[0];
    lane.sign_in_as(Role::Cashier).await;
    let unknown = lane
        .try_execute(approved(unreceipted_return(ITEM, None)))
        .await;
    assert_eq!(refusal(unknown), Refusal::NotIdentified);
    let unapproved = lane
        .try_execute(unreceipted_return(ITEM, Some("ID 7")))
        .await;
    let needs = Role::Manager;
    assert_eq!(refusal(unapproved), Refusal::NotAllowed { needs });
    let done = lane
        .execute(approved(unreceipted_return(ITEM, Some("ID 7"))))
        .await;
    assert!(
        matches!(
            done.events[0],
            Event::Session(SessionEvent::Approved { .. })
        ),
        "{done:?}"
    );
    let line = done.events.iter().find_map(|event| match event {
        Event::Cart(CartEvent::LineAdded { line, .. }) => Some(line),
        _ => None,
    });
    let line = line.expect("a line");
    let from = line
        .unreceipted_return()
        .expect("the line is a return without a receipt");
    assert_eq!(from.from.key(), "document/ID7");
    let tender = refusal(lane.try_execute(command("with credit")).await);
    assert!(matches!(tender, Refusal::RefundLimit { .. }), "{tender:?}");
    lane.pay_cash().await;
    assert_eq!(price_check(lane, ITEM).await.stock_milli, Some(1000));
    // The stock level shown on another lane includes the item that was returned on this lane.
    lane.wait_replicated().await;
    let second = &store.lanes[1];
    second.wait_caught_up_with(lane).await;
    assert_eq!(price_check(second, ITEM).await.stock_milli, Some(1000));
}

#[tokio::test]
async fn a_price_check_does_not_change_the_sale() {
    let store = start_store(1, false).await;
    let lane = &store.lanes[0];
    let items = plain_items(2);
    // Check a price before anyone has signed in, as a price checker would.
    let response = price_check(lane, &items[1]).await;
    assert_eq!(response.stock_milli, None);
    lane.sign_in_as(Role::Cashier).await;
    lane.scan(&items[0]).await;
    let lines =
        |count| move |view: &LaneView| view.totals.as_ref().is_some_and(|t| t.lines.len() == count);
    let before = lane.wait_for_view("one line", lines(1)).await.register;
    assert_eq!(price_check(lane, &items[1]).await.totals, response.totals);
    let after = lane.view().await.register;
    assert_eq!(after, before);
    lane.scan(&items[1]).await;
    let shown = lane.wait_for_view("two lines", lines(2)).await.totals;
    let shown = shown.expect("an open sale");
    assert_eq!(shown.lines[1].net(), response.totals.lines[0].net());
    lane.pay_cash().await;
    // A sale affects stock immediately, whether or not it has been committed.
    assert_eq!(price_check(lane, &items[1]).await.stock_milli, Some(-1000));
    let unknown = lane
        .client
        .check_price("4006381333948")
        .await
        .expect("an answer");
    let scanned = "4006381333948".to_owned();
    assert_eq!(refusal(unknown), Refusal::UnknownCode { scanned });
}

fn stock(code: &str, quantity: &str, operation: StockOperation) -> Command {
    Command::Stock(StockCommand::Stock {
        code: code.to_owned(),
        quantity: quantity.to_owned(),
        operation,
        lot: None,
        cost: None,
    })
}

#[tokio::test]
async fn stock_is_moved_on_one_lane_and_seen_on_another() {
    let store = start_store(2, false).await;
    let first = &store.lanes[0];
    let second = &store.lanes[1];
    let items = plain_items(2);
    let row = async |lane: &Lane, code: &str| {
        lane.get_json(&format!("/v1/stock/{code}")).await["stock_milli"].take()
    };
    assert_eq!(row(first, &items[0]).await, Value::Null);
    first.sign_in_as(Role::Manager).await;
    second.sign_in_as(Role::Cashier).await;
    let reference = Some("D-1".to_owned());
    let receive = StockOperation::Receive { reference };
    first.execute(stock(&items[0], "10", receive)).await;
    let adjust = StockOperation::Adjust {
        reason: "broken".to_owned(),
    };
    first.execute(stock(&items[0], "-5", adjust)).await;
    assert_eq!(row(first, &items[0]).await, 5000);
    store.wait_replicated().await;
    second.sell(&items[0]).await;
    assert_eq!(row(second, &items[0]).await, 4000);
    store.wait_replicated().await;
    let done = first
        .execute(stock(&items[0], "7", StockOperation::Count))
        .await;
    assert!(
        matches!(
            done.events[..],
            [Event::Stock(StockEvent::StockCounted {
                before_milli: Some(4000),
                ..
            })]
        ),
        "{done:?}"
    );
    let needs = Role::Supervisor;
    let refused = second
        .try_execute(stock(&items[0], "7", StockOperation::Count))
        .await;
    assert_eq!(refusal(refused), Refusal::NotAllowed { needs });
    store.wait_replicated().await;
    let all = second.get_json("/v1/stock?limit=10").await;
    let rows = all.as_array().expect("rows");
    assert_eq!(rows.len(), 1, "{all}");
    assert_eq!(rows[0]["stock_milli"], 7000);
    let item = rows[0]["item"].as_str().expect("an item");
    let rest = format!("/v1/stock?after={item}");
    let rest = second.get_json(&rest).await;
    assert_eq!(rest, Value::Array(Vec::new()));
    assert!(
        second
            .client
            .get_json("/v1/stock/4006381333948")
            .await
            .is_err()
    );
    store.assert_verified();
}

#[tokio::test]
async fn a_gift_card_loaded_at_one_lane_pays_at_another() {
    let store = start_store(2, false).await;
    let lane = &store.lanes[0];
    let card = "item_id,description,department,price,tax,gift_card\n\
                GC25,Gift card 25.00,Gift cards,25.00,none,yes\n";
    lane.import("items", card).await;
    lane.sign_in().await;
    let response = refusal(lane.try_execute(scan("GC25")).await);
    assert!(
        matches!(response, Refusal::GiftCardNeeded { .. }),
        "{response:?}"
    );
    lane.run_commands("sell GC25 no G-1").await;
    let before = lane.client.get_json("/v1/gift-cards/G-1").await;
    assert!(before.is_err(), "the card is not paid for yet: {before:?}");
    lane.pay_cash().await;
    lane.wait_replicated().await;
    let second = &store.lanes[1];
    second.wait_caught_up_with(lane).await;
    second.sign_in().await;
    second.scan(ITEM).await;
    let receipt = second.complete_sale("with gift-card G-1").await;
    let [model::Tender::GiftCard { balance, .. }] = receipt.tenders[..] else {
        panic!("{receipt:?}");
    };
    assert!(balance.minor() < 2500, "{balance}");
    store.wait_replicated().await;
    for lane in &store.lanes {
        let holds = lane.client.get_json("/v1/gift-cards/G-1").await;
        let holds = holds.expect("the card was loaded");
        assert_eq!(holds["balance"], json!(balance));
    }
    store.assert_verified();
}
