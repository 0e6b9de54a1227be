//! Two stores under one head office: goods of one come back in the other, and nothing is paid back twice.

use std::time::{Duration, Instant};

use api::{Done, Problem};
use sale::{Command, Event, Receipt, Refusal};
use serde_json::Value;

use crate::common::{LIMIT, Lane, Store, plain_items, runtime, scan};

fn back(receipt: &str, pieces: i64) -> Command {
    Command::Return {
        receipt: receipt.to_owned(),
        line: 1,
        quantity: Some(pieces.to_string()),
        reason: "does not fit".to_owned(),
        restock: true,
        serial: None,
    }
}

const CASH: Command = Command::TenderCash { amount: None };

fn receipt(done: Done) -> Receipt {
    let receipt = done.events.into_iter().find_map(|event| match event {
        Event::Completed { receipt, .. } => Some(*receipt),
        _ => None,
    });
    receipt.expect("cash settles it")
}

/// Sells so many pieces; head office has heard of it then.
async fn sold(lane: &Lane, item: &str, pieces: u32) -> Receipt {
    let goods = Command::Scan {
        code: item.to_owned(),
        quantity: Some(pieces.to_string()),
    };
    lane.done(goods).await;
    let sold = receipt(lane.done(CASH).await);
    wait_shipped(lane).await;
    sold
}

async fn wait_shipped(lane: &Lane) {
    lane.wait_shared().await;
    let what = "head office has all of it";
    lane.wait(what, |status| status.hq.lag_entries == 0).await;
}

/// What a lane says is left of the first line of a receipt, once so much of it came back.
async fn left_once_returned(lane: &Lane, receipt: &str, returned_milli: i64) -> Value {
    let started = Instant::now();
    loop {
        let path = format!("/v1/receipts/{receipt}");
        let told = lane.client.json(&path).await.expect("a receipt");
        if told["returns"][0]["returned_milli"] == returned_milli {
            return told["returns"][0]["left_milli"].clone();
        }
        assert!(started.elapsed() < LIMIT, "{told}");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

async fn refused(lane: &Lane, command: Command) -> Refusal {
    match lane.try_do(command).await {
        Err(Problem::Refused { refusal, .. }) => refusal,
        other => panic!("{other:?}"),
    }
}

fn is_returned(refusal: &Refusal) -> bool {
    matches!(refusal, Refusal::AlreadyReturned { .. })
}

#[test]
fn goods_come_back_in_another_store_once_head_office_has_the_sale() {
    runtime().block_on(async {
        let mut home = Store::start(1, true).await;
        let branch = home.branch().await;
        let (sells, takes) = (&home.lanes[0], &branch.lanes[0]);
        for lane in [sells, takes] {
            lane.sign_in().await;
        }
        let item = &plain_items(1).remove(0);
        let three = sold(sells, item, 3).await;
        // The other store has a receipt of the same number.
        assert_eq!(sold(takes, item, 1).await.id, three.id);

        let code = three.code();
        let scanned = refused(takes, scan(&three.barcode())).await;
        assert!(matches!(scanned, Refusal::ReceiptScanned { receipt } if receipt == code));
        assert_eq!(left_once_returned(takes, &code, 0).await, 3000);
        takes.done(back(&code, 1)).await;
        let first = receipt(takes.done(CASH).await).totals.total;
        wait_shipped(takes).await;

        assert_eq!(left_once_returned(sells, &three.id, 1000).await, 2000);
        assert!(is_returned(&refused(sells, back(&three.id, 3)).await));
        sells.done(back(&three.id, 2)).await;
        let rest = receipt(sells.done(CASH).await).totals.total;
        assert_eq!(-(first + rest), three.totals.total);
        wait_shipped(sells).await;
        assert!(is_returned(&refused(takes, back(&code, 1)).await));

        // Without head office nobody knows what came back where. A store takes its own goods back all the same.
        let last = sold(sells, item, 1).await;
        let (mut office, _) = home.hq.take().expect("there is a head office");
        office.kill();
        let alone = refused(takes, back(&last.code(), 1)).await;
        let receipt = last.code();
        assert_eq!(alone, Refusal::NoHeadOffice { receipt });
        sells.done(back(&last.id, 1)).await;
        sells.done(CASH).await;
    });
}

#[test]
fn two_stores_that_take_the_same_goods_back_at_once_do_not_both_pay() {
    runtime().block_on(async {
        let home = Store::start(1, true).await;
        let mut branch = home.branch().await;
        let sells = &home.lanes[0];
        for lane in [sells, &branch.lanes[0]] {
            lane.sign_in().await;
        }
        let one = sold(sells, &plain_items(1).remove(0), 1).await;
        branch.lanes[0].done(back(&one.code(), 1)).await;
        sells.done(back(&one.id, 1)).await;
        // What head office says later than a command waits for is there by the time the money is given back.
        tokio::time::sleep(Duration::from_secs(1)).await;
        assert!(is_returned(&refused(sells, CASH).await));

        // The goods are kept for the sale, also where its lane crashes before it pays.
        branch.lanes[0].crash_and_restart().await;
        assert!(is_returned(&refused(sells, CASH).await));
        let takes = &branch.lanes[0];
        let reason = "the customer keeps it".to_owned();
        takes.done(Command::VoidCart { reason }).await;
        wait_shipped(takes).await;
        let started = Instant::now();
        while let Err(problem) = sells.try_do(CASH).await {
            assert!(started.elapsed() < LIMIT, "{problem:?}");
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    });
}
