//! Tests two stores that share a head office. Items sold in one store can be returned in the other, and
//! nothing is refunded twice.

use std::time::{Duration, Instant};

use api::{CommandOutput, LaneProblem};
use model::{
    Command, Event, ItemCommand, Receipt, Refusal, ReturnCommand, SaleEvent, TenderCommand,
};
use serde_json::Value;

use crate::common::{Lane, Store, TIMEOUT, path_str, plain_items, runtime, scan};
use crate::publications::run_hq_command;

/// Enough time for head office to respond, even on a busy machine.
const HQ_RESPONSE_TIME: Duration = Duration::from_secs(4);

fn return_units(receipt: &str, pieces: i64) -> Command {
    Command::Return(ReturnCommand::Return {
        receipt: receipt.to_owned(),
        line: 1,
        quantity: Some(pieces.to_string()),
        reason: "does not fit".to_owned(),
        restock: true,
        serial: None,
    })
}

const CASH: Command = Command::Tender(TenderCommand::TenderCash {
    amount: None,
    expect: None,
});

fn receipt(done: CommandOutput) -> Receipt {
    let receipt = done.events.into_iter().find_map(|event| match event {
        Event::Sale(SaleEvent::Completed { receipt, .. }) => Some(*receipt),
        _ => None,
    });
    receipt.expect("the cash payment completes the sale")
}

/// Sells `pieces` units, and waits until head office has the sale.
async fn sold(lane: &Lane, item: &str, pieces: u32) -> Receipt {
    let scan_command = Command::Item(ItemCommand::Scan {
        code: item.to_owned(),
        quantity: Some(pieces.to_string()),
    });
    lane.execute(scan_command).await;
    let sold = receipt(lane.execute(CASH).await);
    wait_uploaded(lane).await;
    sold
}

async fn wait_uploaded(lane: &Lane) {
    lane.wait_replicated().await;
    let description = "head office has all entries";
    lane.wait_for_status(description, |status| status.hq.lag_entries == 0)
        .await;
}

/// Waits until the returned quantity on a receipt's first line equals `returned_milli`. Returns the quantity
/// that is still returnable.
async fn remaining_after_return(lane: &Lane, receipt: &str, returned_milli: i64) -> Value {
    let started = Instant::now();
    loop {
        let path = format!("/v1/receipts/{receipt}");
        let response = lane.client.get_json(&path).await.expect("a receipt");
        if response["returns"][0]["returned_milli"] == returned_milli {
            return response["returns"][0]["returnable_milli"].clone();
        }
        assert!(started.elapsed() < TIMEOUT, "{response}");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

async fn expect_refusal(lane: &Lane, command: Command) -> Refusal {
    match lane.try_execute(command).await {
        Err(LaneProblem::Refused { refusal, .. }) => refusal,
        other => panic!("{other:?}"),
    }
}

fn is_returned(refusal: &Refusal) -> bool {
    matches!(refusal, Refusal::AlreadyReturned { .. })
}

#[test]
fn items_can_be_returned_in_another_store_once_head_office_has_the_sale() {
    runtime().block_on(async {
        let mut home = Store::start(1, true).await;
        let branch = home.start_branch().await;
        let seller = &home.lanes[0];
        let refunder = &branch.lanes[0];
        for lane in [seller, refunder] {
            lane.sign_in().await;
        }
        let item = &plain_items(1).remove(0);
        let three = sold(seller, item, 3).await;
        // The other store has a receipt with the same number.
        assert_eq!(sold(refunder, item, 1).await.id, three.id);

        let code = three.full_code();
        let scanned = expect_refusal(refunder, scan(&three.barcode())).await;
        assert!(matches!(scanned, Refusal::ReceiptScanned { receipt } if receipt == code));
        assert_eq!(remaining_after_return(refunder, &code, 0).await, 3000);
        refunder.execute(return_units(&code, 1)).await;
        let first = receipt(refunder.execute(CASH).await).totals.total;
        wait_uploaded(refunder).await;

        assert_eq!(remaining_after_return(seller, &three.id, 1000).await, 2000);
        assert!(is_returned(
            &expect_refusal(seller, return_units(&three.id, 3)).await
        ));
        seller.execute(return_units(&three.id, 2)).await;
        let rest = receipt(seller.execute(CASH).await).totals.total;
        assert_eq!(-(first + rest), three.totals.total);
        wait_uploaded(seller).await;
        assert!(is_returned(
            &expect_refusal(refunder, return_units(&code, 1)).await
        ));

        // Without head office, a store cannot know what was returned elsewhere. It still accepts returns for
        // items that it sold itself.
        let last = sold(seller, item, 1).await;
        let (mut office, _) = home.hq.take().expect("there is a head office");
        office.kill();
        let without_hq = expect_refusal(refunder, return_units(&last.full_code(), 1)).await;
        let receipt = last.full_code();
        assert_eq!(without_hq, Refusal::HeadOfficeUnreachable { receipt });
        seller.execute(return_units(&last.id, 1)).await;
        seller.execute(CASH).await;
    });
}

#[test]
fn concurrent_returns_in_two_stores_are_refunded_only_once() {
    runtime().block_on(async {
        let home = Store::start(1, true).await;
        let mut branch = home.start_branch().await;
        let seller = &home.lanes[0];
        for lane in [seller, &branch.lanes[0]] {
            lane.sign_in().await;
        }
        let one = sold(seller, &plain_items(1).remove(0), 1).await;
        branch.lanes[0]
            .execute(return_units(&one.full_code(), 1))
            .await;
        seller.execute(return_units(&one.id, 1)).await;
        let void = format!("suspend / void receipt {} mistake", one.id);
        let refusal = execute(seller, &void).await.unwrap_err();
        assert!(
            matches!(refusal, Refusal::ReceiptAtOtherStore { .. }),
            "{refusal:?}"
        );

        // The receipt stays in the other store, even if its lane crashes before paying the refund.
        branch.lanes[0].crash_and_restart().await;
        let refunder = &branch.lanes[0];
        execute_with_retry(refunder, "cash").await;
        execute(seller, "resume S1-1")
            .await
            .expect("the sale resumes");
        let started = Instant::now();
        while !is_returned(&expect_refusal(seller, CASH).await) {
            assert!(started.elapsed() < TIMEOUT);
        }
    });
}

/// Executes commands in `testkit` syntax, separated by ` / `.
async fn execute(lane: &Lane, commands: &str) -> Result<CommandOutput, Refusal> {
    let mut last = None;
    for words in commands.split(" / ") {
        match lane.try_execute(testkit::syntax::command(words)).await {
            Ok(done) => last = Some(done),
            Err(LaneProblem::Refused { refusal, .. }) => return Err(refusal),
            Err(other) => panic!("{other:?}"),
        }
    }
    Ok(last.expect("there is a command"))
}

/// Like `execute`, but retries until the balance has arrived from the other store.
async fn execute_with_retry(lane: &Lane, commands: &str) -> CommandOutput {
    let started = Instant::now();
    loop {
        match execute(lane, commands).await {
            Ok(done) => return done,
            Err(refusal) => assert!(started.elapsed() < TIMEOUT, "{commands}: {refusal}"),
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

#[test]
fn gift_cards_points_and_coupons_are_spent_once_in_the_whole_chain() {
    runtime().block_on(async {
        let mut store = Store::start(1, true).await;
        let other = store.start_branch().await;
        let home = &store.lanes[0];
        let branch = &other.lanes[0];
        let files = [
            (
                "items.csv",
                "item_id,description,department,price,tax\nkettle,Kettle,Household,10.00,none\n",
            ),
            ("customers.csv", "customer_id,name,tier\n900,Grace,basic\n"),
        ];
        for (name, content) in files {
            let file = store.dir.path().join(name);
            std::fs::write(&file, content).expect("a file");
            assert_eq!(run_hq_command(&store, &["publish", path_str(&file)]).0, 0);
        }
        for lane in [home, branch] {
            lane.sign_in().await;
            lane.wait_for_status("the lane has the item", |status| status.hq.published == 1)
                .await;
            crate::customers::wait_for_json(lane, "/v1/customers/900", Value::is_object).await;
        }
        let sales =
            "sell 20160 no GC-1 / cash / scan kettle x 30 / customer 900 / coupon LANTERN:7 / cash";
        execute(home, sales).await.expect("the sales complete");
        // Both stores have imported this customer.
        execute(home, "scan kettle x 20 / customer 500002 / cash")
            .await
            .expect("the sale completes");
        wait_uploaded(home).await;

        execute(branch, "scan kettle x 4")
            .await
            .expect("the scan succeeds");
        execute_with_retry(branch, "with gift-card GC-1 10.00").await;
        execute(branch, "cash / scan kettle / customer 900")
            .await
            .expect("the scan succeeds");
        execute_with_retry(branch, "with points 1.00").await;
        execute(branch, "cash / scan kettle / customer 500002")
            .await
            .expect("the scan succeeds");
        execute_with_retry(branch, "with points 1.00").await;
        execute(branch, "cash").await.expect("the sale completes");
        // Head office may respond after the scan but before the payment.
        let scanned = execute(branch, "scan kettle x 3 / coupon LANTERN:7").await;
        tokio::time::sleep(HQ_RESPONSE_TIME).await;
        let refusal = match scanned {
            Ok(_) => execute(branch, "cash").await.unwrap_err(),
            Err(refusal) => refusal,
        };
        assert!(
            matches!(refusal, Refusal::CouponAtOtherStore { .. }),
            "{refusal:?}"
        );
        execute(branch, "void sale")
            .await
            .expect("the sale is voided");
        wait_uploaded(branch).await;

        // The gift card's remaining balance moves back to the first store. That store can then accept the
        // card without head office, but no other store can.
        execute(home, "scan kettle x 4")
            .await
            .expect("the scan succeeds");
        execute_with_retry(home, "with gift-card GC-1 5.00").await;
        if let Some((office, _)) = &mut store.hq {
            office.kill();
        }
        let home = &store.lanes[0];
        let paid = receipt(
            execute(home, "with gift-card GC-1 / cash")
                .await
                .expect("this store holds the card's balance"),
        );
        assert_eq!(paid.tenders[1].amount().minor(), 1000);
        assert!(
            execute(home, "scan kettle / customer 900 / with points")
                .await
                .is_err()
        );
        let refusal = execute(branch, "scan kettle / with gift-card GC-1")
            .await
            .unwrap_err();
        assert!(
            matches!(refusal, Refusal::BalanceAtOtherStore { .. }),
            "{refusal:?}"
        );
        execute(branch, "customer 900 / with points / cash")
            .await
            .expect("this store holds the points");
    });
}

#[test]
fn a_coupon_that_head_office_cannot_check_is_a_recorded_risk_or_refused() {
    runtime().block_on(async {
        let mut store = Store::start(1, true).await;
        let other = store.start_branch().await;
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
        wait_uploaded(&store.lanes[0]).await;
        store.hq.as_mut().expect("head office").0.kill();
        execute(lane, "scan kettle x 3 / coupon LANTERN:7 / cash")
            .await
            .expect("the coupon is accepted");
        lane.wait_replicated().await;
        let reservations = lane
            .client
            .get_json("/v1/reservations")
            .await
            .expect("rights");
        assert!(
            reservations["kinds"]["coupon"]["risked_minor"].as_i64() > Some(0),
            "{reservations}"
        );

        import("settings", "[offline]\ncoupons_need_head_office = true\n").await;
        let refusal = execute(lane, "scan kettle x 3 / coupon LANTERN:8 / cash")
            .await
            .unwrap_err();
        assert!(
            matches!(refusal, Refusal::CouponUnconfirmed { .. }),
            "{refusal:?}"
        );
    });
}

#[test]
fn points_are_reversed_when_another_store_refunds_the_items() {
    runtime().block_on(async {
        let store = Store::start(1, true).await;
        let other = store.start_branch().await;
        let home = &store.lanes[0];
        let branch = &other.lanes[0];
        let file = store.dir.path().join("customers.csv");
        std::fs::write(&file, "customer_id,name\n900,Grace\n").expect("a file");
        assert_eq!(run_hq_command(&store, &["publish", path_str(&file)]).0, 0);
        for lane in [home, branch] {
            lane.sign_in().await;
            crate::customers::wait_for_json(lane, "/v1/customers/900", Value::is_object).await;
        }
        let sale = format!("scan {} x 20 / customer 900 / cash", plain_items(1)[0]);
        let sold = receipt(execute(home, &sale).await.expect("the sale completes"));
        assert!(sold.totals.points_total() > 0);
        wait_uploaded(home).await;
        execute_with_retry(branch, &format!("return {} 1", sold.full_code())).await;
        branch.execute(CASH).await;
        let started = Instant::now();
        for lane in [home, branch] {
            loop {
                let response = lane
                    .client
                    .get_json("/v1/customers/900")
                    .await
                    .expect("the customer");
                if response["points"] == 0 {
                    break;
                }
                assert!(started.elapsed() < TIMEOUT, "{response}");
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        }
    });
}

/// Runs `lanemesh export` and returns its output.
fn export(source: &[&str], format: &str) -> String {
    let output = crate::common::run_lanemesh(&[&["export", "--format", format], source].concat());
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).expect("text")
}

#[test]
fn the_books_of_two_stores_agree_and_a_return_at_a_risk_reaches_the_seller() {
    runtime().block_on(async {
        let mut store = Store::start(1, true).await;
        let other = store.start_branch().await;
        let home = &store.lanes[0];
        let branch = &other.lanes[0];
        for lane in [home, branch] {
            lane.sign_in_as(catalog::Role::Manager).await;
        }
        let item = &plain_items(1).remove(0);
        let two = sold(home, item, 2).await;
        let sales =
            format!("sell 20160 no GC-1 / cash / scan {item} x 20 / with voucher V-2200 1 / cash");
        execute(home, &sales).await.expect("the sales complete");
        wait_uploaded(home).await;
        execute(branch, &format!("scan {item} x 20"))
            .await
            .expect("the scan succeeds");
        execute_with_retry(branch, "with gift-card GC-1 1.00").await;
        let strict = "[offline]\ncoupons_need_head_office = true\n";
        let imported = branch
            .client
            .import(Some("settings"), strict.into(), &mut |_| ())
            .await;
        assert_eq!(imported.expect("a report")["problem_count"], 0);
        let refusal = execute(branch, "with voucher V-2200 1").await.unwrap_err();
        assert!(
            matches!(refusal, Refusal::VoucherAtOtherStore { .. }),
            "{refusal:?}"
        );
        execute(branch, "cash").await.expect("the sale completes");
        execute(home, "close store").await.expect("the day closes");
        wait_uploaded(home).await;
        store.lanes[0].stop();

        branch.execute(return_units(&two.full_code(), 1)).await;
        let refusal = expect_refusal(branch, CASH).await;
        assert!(
            matches!(refusal, Refusal::OtherStoreRiskNeeded { .. }),
            "{refusal:?}"
        );
        execute(branch, "risk cash")
            .await
            .expect("the manager accepts the risk");
        wait_uploaded(branch).await;

        let lane_dir = store.lane_dir(1);
        let hq_dir = store.hq_dir();
        let at_lane = [path_str(&lane_dir)];
        let at_hq = ["--hq", path_str(&hq_dir)];
        let entry = export(&at_lane, "journal");
        assert!(
            entry.contains(",closed,1300,Due from Other Stores,other-store:"),
            "{entry}"
        );
        // Head office uses the name under which the store was enrolled.
        let entry = entry.replace("Lantern Street Market", "Test store");
        assert_eq!(export(&at_hq, "journal"), entry);
        let owed = export(&at_hq, "liabilities");
        assert!(
            owed.contains(",In transit,USD,0.00,") && owed.contains(",All stores,USD,24.00,"),
            "{owed}"
        );
        let (code, settlement) = run_hq_command(&store, &["settlement"]);
        assert_eq!(
            (code, &settlement["pairs"][0]["received"]),
            (0, &Value::from(2_500))
        );

        let home = store.start_lane(&lane_dir).await;
        assert_eq!(remaining_after_return(&home, &two.id, 1000).await, 1000);
    });
}
