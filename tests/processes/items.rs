//! Tests returns, price checks, stock and gift cards on real lanes through their API.

use api::{LaneProblem, LaneView};
use catalog::{EmployeeId, Role};
use harness::sample;
use model::{
    CartEvent, Command, Event, ItemCommand, Pin, Refusal, ReturnCommand, SaleEvent, SessionCommand,
    SessionEvent, StockCommand, StockEvent, StockOperation, TenderCommand,
};
use serde_json::Value;

use crate::common::{Store, plain_items, runtime, scan};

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
    let people = sample::employees();
    let manager = people.iter().find(|p| p.role == Role::Manager);
    let manager = manager.expect("the sample store has a manager");
    Command::Session(SessionCommand::Approved {
        employee: EmployeeId(manager.number.clone()),
        pin: Pin(manager.pin.clone()),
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

#[test]
fn a_return_without_a_receipt_records_the_customer() {
    runtime().block_on(async {
        let store = Store::start(2, false).await;
        let lane = &store.lanes[0];
        let item = &plain_items(1)[0];
        lane.sign_in_as(Role::Cashier).await;
        let unknown = lane
            .try_execute(approved(unreceipted_return(item, None)))
            .await;
        assert_eq!(refusal(unknown), Refusal::NotIdentified);
        let unapproved = lane
            .try_execute(unreceipted_return(item, Some("ID 7")))
            .await;
        let needs = Role::Manager;
        assert_eq!(refusal(unapproved), Refusal::NotAllowed { needs });
        let done = lane
            .execute(approved(unreceipted_return(item, Some("ID 7"))))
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
        let credit = Command::Tender(TenderCommand::Tender {
            with: model::PaymentMethod::StoreCredit {
                number: String::new(),
            },
            amount: None,
            expect: None,
        });
        let tender = refusal(lane.try_execute(credit).await);
        assert!(matches!(tender, Refusal::RefundLimit { .. }), "{tender:?}");
        lane.pay_cash().await;
        let response = lane.client.check_price(item).await.expect("an answer");
        assert_eq!(response.expect("a price").stock_milli, Some(1000));
        // The stock level shown on another lane includes the item that was returned on this lane.
        lane.wait_replicated().await;
        let second = &store.lanes[1];
        second.wait_caught_up_with(lane).await;
        let response = second.client.check_price(item).await.expect("an answer");
        assert_eq!(response.expect("a price").stock_milli, Some(1000));
    });
}

#[test]
fn a_price_check_does_not_change_the_sale() {
    runtime().block_on(async {
        let store = Store::start(1, false).await;
        let lane = &store.lanes[0];
        let items = plain_items(2);
        // Check a price before anyone has signed in, as a price checker would.
        let response = lane.client.check_price(&items[1]).await.expect("an answer");
        let response = response.expect("a price");
        assert_eq!(response.stock_milli, None);
        lane.sign_in_as(Role::Cashier).await;
        lane.scan(&items[0]).await;
        let lines = |count| {
            move |view: &LaneView| view.totals.as_ref().is_some_and(|t| t.lines.len() == count)
        };
        let before = lane.wait_for_view("one line", lines(1)).await.register;
        let again = lane.client.check_price(&items[1]).await.expect("an answer");
        assert_eq!(again.expect("a price").totals, response.totals);
        let after = lane.client.view().await.expect("a view").register;
        assert_eq!(after, before);
        lane.scan(&items[1]).await;
        let shown = lane.wait_for_view("two lines", lines(2)).await.totals;
        let shown = shown.expect("an open sale");
        assert_eq!(shown.lines[1].net(), response.totals.lines[0].net());
        lane.pay_cash().await;
        // A sale affects stock immediately, whether or not it has been committed.
        let response = lane.client.check_price(&items[1]).await.expect("an answer");
        assert_eq!(response.expect("a price").stock_milli, Some(-1000));
        let unknown = lane
            .client
            .check_price("4006381333948")
            .await
            .expect("an answer");
        let scanned = "4006381333948".to_owned();
        assert_eq!(refusal(unknown), Refusal::UnknownCode { scanned });
    });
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

#[test]
fn stock_is_moved_on_one_lane_and_seen_on_another() {
    runtime().block_on(async {
        let store = Store::start(2, false).await;
        let first = &store.lanes[0];
        let second = &store.lanes[1];
        let items = plain_items(2);
        let row = |lane: &crate::common::Lane, code: &str| {
            let client = lane.client.clone();
            let path = format!("/v1/stock/{code}");
            async move { client.get_json(&path).await.expect("a row")["stock_milli"].clone() }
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
        first.wait_replicated().await;
        second.wait_caught_up_with(first).await;
        second.sell(&items[0]).await;
        assert_eq!(row(second, &items[0]).await, 4000);
        second.wait_replicated().await;
        first.wait_caught_up_with(second).await;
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
        first.wait_replicated().await;
        second.wait_caught_up_with(first).await;
        let all = second
            .client
            .get_json("/v1/stock?limit=10")
            .await
            .expect("rows");
        let rows = all.as_array().expect("rows");
        assert_eq!(rows.len(), 1, "{all}");
        assert_eq!(rows[0]["stock_milli"], 7000);
        let item = rows[0]["item"].as_str().expect("an item");
        let rest = format!("/v1/stock?after={item}");
        let rest = second.client.get_json(&rest).await.expect("rows");
        assert_eq!(rest, Value::Array(Vec::new()));
        assert!(
            second
                .client
                .get_json("/v1/stock/4006381333948")
                .await
                .is_err()
        );
        store.assert_verified();
    });
}

/// Pays the amount due with gift card G-1, up to the card's balance.
fn gift_card() -> Command {
    Command::Tender(TenderCommand::Tender {
        with: model::PaymentMethod::GiftCard {
            number: "G-1".to_owned(),
        },
        amount: None,
        expect: None,
    })
}

#[test]
fn a_gift_card_loaded_at_one_lane_pays_at_another() {
    runtime().block_on(async {
        let store = Store::start(2, false).await;
        let lane = &store.lanes[0];
        let card = "item_id,description,department,price,tax,gift_card\n\
                    GC25,Gift card 25.00,Gift cards,25.00,none,yes\n";
        let bytes = card.as_bytes().to_vec();
        let report = lane.client.import(Some("items"), bytes, &mut |_| ()).await;
        assert_eq!(report.expect("a report")["problem_count"], 0);
        lane.sign_in().await;
        let response = refusal(lane.try_execute(scan("GC25")).await);
        assert!(
            matches!(response, Refusal::GiftCardNeeded { .. }),
            "{response:?}"
        );
        let sell = Command::Item(ItemCommand::Sell {
            code: "GC25".to_owned(),
            quantity: None,
            price: None,
            serial: Some("G-1".to_owned()),
            chosen: Vec::new(),
            lot: None,
        });
        lane.execute(sell).await;
        let before = lane.client.get_json("/v1/gift-cards/G-1").await;
        assert!(before.is_err(), "the card is not paid for yet: {before:?}");
        lane.pay_cash().await;
        lane.wait_replicated().await;
        let second = &store.lanes[1];
        second.wait_caught_up_with(lane).await;
        second.sign_in().await;
        second.scan(&plain_items(1)[0]).await;
        let done = second.execute(gift_card()).await;
        let balance = done.events.iter().find_map(|event| match event {
            Event::Sale(SaleEvent::Completed { receipt, .. }) => match &receipt.tenders[..] {
                [model::Tender::GiftCard { balance, .. }] => Some(*balance),
                other => panic!("{other:?}"),
            },
            _ => None,
        });
        let balance = balance.expect("a receipt");
        assert!(balance.minor() < 2500, "{balance}");
        second.wait_replicated().await;
        lane.wait_caught_up_with(second).await;
        for lane in &store.lanes {
            let holds = lane.client.get_json("/v1/gift-cards/G-1").await;
            let holds = holds.expect("the card was loaded");
            assert_eq!(holds["balance"], serde_json::json!(balance));
        }
        store.assert_verified();
    });
}
