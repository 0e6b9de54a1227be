//! Two stores under one head office: goods of one come back in the other, and nothing is paid back twice.

use std::time::{Duration, Instant};

use api::{Done, Problem};
use sale::{Command, Event, Receipt, Refusal};
use serde_json::Value;

use crate::common::{LIMIT, Lane, Store, plain_items, runtime, scan, text};
use crate::publications::office;

/// Time enough for head office to answer, also on a busy machine.
const ANSWERED_WITHIN: Duration = Duration::from_secs(4);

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
        tokio::time::sleep(ANSWERED_WITHIN).await;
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

/// Carries out commands in the words of `testkit`, separated by ` / `.
async fn does(lane: &Lane, commands: &str) -> Result<Done, Refusal> {
    let mut last = None;
    for words in commands.split(" / ") {
        match lane.try_do(testkit::words::command(words)).await {
            Ok(done) => last = Some(done),
            Err(Problem::Refused { refusal, .. }) => return Err(refusal),
            Err(other) => panic!("{other:?}"),
        }
    }
    Ok(last.expect("there is a command"))
}

/// The same until the balance has come from the other store.
async fn does_at_last(lane: &Lane, commands: &str) -> Done {
    let started = Instant::now();
    loop {
        match does(lane, commands).await {
            Ok(done) => return done,
            Err(refusal) => assert!(started.elapsed() < LIMIT, "{commands}: {refusal}"),
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

#[test]
fn gift_cards_points_and_coupons_are_spent_once_in_the_whole_chain() {
    runtime().block_on(async {
        let mut store = Store::start(1, true).await;
        let other = store.branch().await;
        let (home, branch) = (&store.lanes[0], &other.lanes[0]);
        let files = [
            (
                "items.csv",
                "item_id,description,department,price,tax\nkettle,Kettle,Household,10.00,none\n",
            ),
            ("customers.csv", "customer_id,name,tier\n900,Grace,basic\n"),
        ];
        for (name, content) in files {
            let file = store.folder.path().join(name);
            std::fs::write(&file, content).expect("a file");
            assert_eq!(office(&store, &["publish", text(&file)]).0, 0);
        }
        for lane in [home, branch] {
            lane.sign_in().await;
            lane.wait("it has the customer", |status| status.hq.published == 2)
                .await;
        }
        let sales =
            "sell 20160 no GC-1 / cash / scan kettle x 30 / customer 900 / coupon LANTERN:7 / cash";
        does(home, sales).await.expect("they are sold");
        // A number that both stores gave out by themselves is not one customer.
        does(home, "scan kettle x 20 / customer 500002 / cash")
            .await
            .expect("it is sold");
        wait_shipped(home).await;

        does(branch, "scan kettle x 4")
            .await
            .expect("it is scanned");
        does_at_last(branch, "with gift-card GC-1 10.00").await;
        does(branch, "cash / scan kettle / customer 900")
            .await
            .expect("it is scanned");
        does_at_last(branch, "with points 1.00").await;
        let refusal = does(branch, "cash / scan kettle / customer 500002 / with points")
            .await
            .unwrap_err();
        assert!(
            matches!(refusal, Refusal::PointsTooFew { points: 0, .. }),
            "{refusal:?}"
        );
        // Head office may answer after the scan, and before the payment.
        let scanned = does(branch, "scan kettle x 3 / coupon LANTERN:7").await;
        tokio::time::sleep(ANSWERED_WITHIN).await;
        let refusal = match scanned {
            Ok(_) => does(branch, "cash").await.unwrap_err(),
            Err(refusal) => refusal,
        };
        assert!(
            matches!(refusal, Refusal::CouponElsewhere { .. }),
            "{refusal:?}"
        );
        does(branch, "void sale").await.expect("it is voided");
        wait_shipped(branch).await;

        // What is left goes back, and is spent there without head office, and nowhere else.
        does(home, "scan kettle x 4").await.expect("it is scanned");
        does_at_last(home, "with gift-card GC-1 5.00").await;
        if let Some((office, _)) = &mut store.hq {
            office.kill();
        }
        let home = &store.lanes[0];
        let paid = receipt(
            does(home, "with gift-card GC-1 / cash")
                .await
                .expect("the card is here"),
        );
        assert_eq!(paid.tenders[1].amount().minor(), 1000);
        assert!(
            does(home, "scan kettle / customer 900 / with points")
                .await
                .is_err()
        );
        let refusal = does(branch, "scan kettle / with gift-card GC-1")
            .await
            .unwrap_err();
        assert!(
            matches!(refusal, Refusal::BalanceElsewhere { .. }),
            "{refusal:?}"
        );
        does(branch, "customer 900 / with points / cash")
            .await
            .expect("the points are here");
    });
}

#[test]
fn a_coupon_that_head_office_cannot_check_is_a_recorded_risk_or_refused() {
    runtime().block_on(async {
        let mut store = Store::start(1, true).await;
        let other = store.branch().await;
        let lane = &other.lanes[0];
        lane.sign_in().await;
        let import = async |kind, text: &str| {
            let report = lane
                .client
                .import(Some(kind), text.into(), &mut |_| ())
                .await;
            assert_eq!(report.expect("a report")["problem_count"], 0);
        };
        import(
            "items",
            "item_id,description,department,price,tax\nkettle,Kettle,Household,10.00,none\n",
        )
        .await;
        wait_shipped(&store.lanes[0]).await;
        store.hq.as_mut().expect("head office").0.kill();
        does(lane, "scan kettle x 3 / coupon LANTERN:7 / cash")
            .await
            .expect("it is accepted");
        lane.wait_shared().await;
        let rights = lane.client.json("/v1/rights").await.expect("rights");
        assert!(
            rights["kinds"]["coupon"]["risked_minor"].as_i64() > Some(0),
            "{rights}"
        );

        import("settings", "[cut_off]\ncoupons_need_head_office = true\n").await;
        let refusal = does(lane, "scan kettle x 3 / coupon LANTERN:8 / cash")
            .await
            .unwrap_err();
        assert!(
            matches!(refusal, Refusal::CouponUnconfirmed { .. }),
            "{refusal:?}"
        );
    });
}

#[test]
fn points_go_back_with_goods_that_another_store_refunds() {
    runtime().block_on(async {
        let store = Store::start(1, true).await;
        let other = store.branch().await;
        let (home, branch) = (&store.lanes[0], &other.lanes[0]);
        let file = store.folder.path().join("customers.csv");
        std::fs::write(&file, "customer_id,name\n900,Grace\n").expect("a file");
        assert_eq!(office(&store, &["publish", text(&file)]).0, 0);
        for lane in [home, branch] {
            lane.sign_in().await;
            lane.wait("it has the customer", |status| status.hq.published == 1)
                .await;
        }
        let sale = format!("scan {} x 20 / customer 900 / cash", plain_items(1)[0]);
        let sold = receipt(does(home, &sale).await.expect("it is sold"));
        assert!(sold.totals.points_total() > 0);
        wait_shipped(home).await;
        does_at_last(branch, &format!("return {} 1", sold.code())).await;
        branch.done(CASH).await;
        let started = Instant::now();
        for lane in [home, branch] {
            loop {
                let told = lane
                    .client
                    .json("/v1/customers/900")
                    .await
                    .expect("the customer");
                if told["points"] == 0 {
                    break;
                }
                assert!(started.elapsed() < LIMIT, "{told}");
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        }
    });
}
