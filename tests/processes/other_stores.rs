//! Tests two stores that share a head office. Items sold in one store can be returned in the other, and
//! nothing is refunded twice.

use std::assert_matches;
use std::time::Duration;

use model::{Receipt, Refusal};

use super::closing_time::run;
use crate::common::*;

/// Enough time for head office to respond, even on a busy machine.
const HQ_RESPONSE_TIME: Duration = Duration::from_secs(4);

/// Starts head office and two stores with one lane each. The first store owns head office.
async fn start_chain() -> (Store, Store) {
    let home = start_store(1, true).await;
    let branch = home.start_branch().await;
    (home, branch)
}

fn publish(store: &Store, name: &str, content: &str) {
    success(run_hq_command(
        store,
        &["publish", &store.write(name, content)],
    ));
}

fn return_units(receipt: &str, pieces: i64) -> String {
    format!("return {receipt} 1 x {pieces}")
}

/// Sells `pieces` units, and waits until head office has the sale.
async fn sold(lane: &Lane, item: &str, pieces: u32) -> Receipt {
    let sold = lane
        .complete_sale(&format!("scan {item} x {pieces} / cash"))
        .await;
    lane.wait_uploaded().await;
    sold
}

/// Waits until the returned quantity on a receipt's first line equals `returned_milli`. Returns the quantity
/// that is still returnable.
async fn remaining_after_return(lane: &Lane, receipt: &str, returned_milli: i64) -> Value {
    let path = format!("/v1/receipts/{receipt}");
    let response = lane
        .wait_for_json(&path, |it| {
            it["returns"][0]["returned_milli"] == returned_milli
        })
        .await;
    response["returns"][0]["returnable_milli"].clone()
}

fn is_returned(refusal: &Refusal) -> bool {
    matches!(refusal, Refusal::AlreadyReturned { .. })
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn items_can_be_returned_in_another_store_once_head_office_has_the_sale() {
    let (mut home, branch) = start_chain().await;
    let seller = &home.lanes[0];
    let refunder = &branch.lanes[0];
    for lane in [seller, refunder] {
        lane.sign_in().await;
    }
    let three = sold(seller, ITEM, 3).await;
    // The other store has a receipt with the same number.
    assert_eq!(sold(refunder, ITEM, 1).await.id, three.id);

    let code = three.full_code();
    let scanned = refunder.refusal(&format!("scan {}", three.barcode())).await;
    assert_matches!(scanned, Refusal::ReceiptScanned { receipt } if receipt == code);
    assert_eq!(remaining_after_return(refunder, &code, 0).await, 3000);
    refunder.run_commands(&return_units(&code, 1)).await;
    let first = refunder.pay_cash().await.totals.total;
    refunder.wait_uploaded().await;

    assert_eq!(remaining_after_return(seller, &three.id, 1000).await, 2000);
    assert!(is_returned(
        &seller.refusal(&return_units(&three.id, 3)).await
    ));
    seller.run_commands(&return_units(&three.id, 2)).await;
    let rest = seller.pay_cash().await.totals.total;
    assert_eq!(-(first + rest), three.totals.total);
    seller.wait_uploaded().await;
    assert!(is_returned(
        &refunder.refusal(&return_units(&code, 1)).await
    ));

    // Without head office, a store cannot know what was returned elsewhere. It still accepts returns for
    // items that it sold itself.
    let last = sold(seller, ITEM, 1).await;
    home.hq.take().expect("there is a head office").0.kill();
    let without_hq = refunder.refusal(&return_units(&last.full_code(), 1)).await;
    let receipt = last.full_code();
    assert_eq!(without_hq, Refusal::HeadOfficeUnreachable { receipt });
    seller.run_commands(&return_units(&last.id, 1)).await;
    seller.execute(CASH).await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn concurrent_returns_in_two_stores_are_refunded_only_once() {
    let (home, mut branch) = start_chain().await;
    let seller = &home.lanes[0];
    for lane in [seller, &branch.lanes[0]] {
        lane.sign_in().await;
    }
    let one = sold(seller, ITEM, 1).await;
    branch.lanes[0]
        .run_commands(&return_units(&one.full_code(), 1))
        .await;
    seller.run_commands(&return_units(&one.id, 1)).await;
    let void = format!("suspend / void receipt {} mistake", one.id);
    let refusal = seller.refusal(&void).await;
    assert_matches!(refusal, Refusal::ReceiptAtOtherStore { .. });

    // The receipt stays in the other store, even if its lane crashes before paying the refund.
    branch.lanes[0].restart().await;
    let refunder = &branch.lanes[0];
    execute_with_retry(refunder, "cash").await;
    run(seller, "resume S1-1").await;
    wait_for(
        "the return is known",
        async || seller.refusal("cash").await,
        is_returned,
    )
    .await;
}

/// Repeats commands until the balance has arrived from the other store.
pub(super) async fn execute_with_retry(lane: &Lane, commands: &str) {
    let attempt = async || lane.try_commands(commands).await;
    let done = poll(TIMEOUT, Duration::from_secs(1), attempt, Result::is_ok).await;
    assert!(done.is_ok(), "{commands}: {done:?}");
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn gift_cards_points_and_coupons_are_spent_once_in_the_whole_chain() {
    let (mut store, other) = start_chain().await;
    let home = &store.lanes[0];
    let branch = &other.lanes[0];
    publish(
        &store,
        "items.csv",
        "item_id,description,department,price,tax\nkettle,Kettle,Household,10.00,none\n",
    );
    publish(
        &store,
        "customers.csv",
        "customer_id,name,tier\n900,Grace,basic\n",
    );
    for lane in [home, branch] {
        lane.sign_in().await;
        lane.wait_for_status("the lane has the item", |status| status.hq.published == 1)
            .await;
        lane.wait_for_json("/v1/customers/900", Value::is_object)
            .await;
    }
    let sales =
        "sell 20160 no GC-1 / cash / scan kettle x 30 / customer 900 / coupon LANTERN:7 / cash";
    run(home, sales).await;
    // Only this store has issued the card.
    run(
        home,
        "new customer 7700 name=Ida / scan kettle x 20 / customer 7700 / cash",
    )
    .await;
    home.wait_uploaded().await;

    run(branch, "scan kettle x 4").await;
    execute_with_retry(branch, "with gift-card GC-1 10.00").await;
    run(branch, "cash / scan kettle / customer 900").await;
    execute_with_retry(branch, "with points 1.00").await;
    branch
        .wait_for_json("/v1/customers/7700", Value::is_object)
        .await;
    run(branch, "cash / scan kettle / customer 7700").await;
    execute_with_retry(branch, "with points 1.00").await;
    run(branch, "cash").await;
    // Head office may respond after the scan but before the payment.
    let scanned = branch
        .try_commands("scan kettle x 3 / coupon LANTERN:7")
        .await;
    tokio::time::sleep(HQ_RESPONSE_TIME).await;
    let refusal = match scanned {
        Ok(_) => branch.refusal("cash").await,
        Err(refusal) => refusal,
    };
    assert_matches!(refusal, Refusal::CouponAtOtherStore { .. });
    run(branch, "void sale").await;
    branch.wait_uploaded().await;

    // The gift card's remaining balance moves back to the first store. That store can then accept the
    // card without head office, but no other store can.
    run(home, "scan kettle x 4").await;
    execute_with_retry(home, "with gift-card GC-1 5.00").await;
    store.hq_process().kill();
    let home = &store.lanes[0];
    let paid = run(home, "with gift-card GC-1 / cash")
        .await
        .expect("a receipt");
    assert_eq!(paid.tenders[1].amount().minor(), 1000);
    home.refusal("scan kettle / customer 900 / with points")
        .await;
    let refusal = branch.refusal("scan kettle / with gift-card GC-1").await;
    assert_matches!(refusal, Refusal::BalanceAtOtherStore { .. });
    run(branch, "customer 900 / with points / cash").await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_coupon_that_head_office_cannot_check_is_a_recorded_risk_or_refused() {
    let (mut store, other) = start_chain().await;
    let lane = &other.lanes[0];
    lane.sign_in().await;
    lane.import(
        "items",
        "item_id,description,department,price,tax\nkettle,Kettle,Household,10.00,none\n",
    )
    .await;
    store.lanes[0].wait_uploaded().await;
    store.hq_process().kill();
    run(lane, "scan kettle x 3 / coupon LANTERN:7 / cash").await;
    lane.wait_replicated().await;
    let reservations = lane.get_json("/v1/reservations").await;
    assert!(
        reservations["kinds"]["coupon"]["risked_minor"].as_i64() > Some(0),
        "{reservations}"
    );

    lane.import("settings", "[offline]\ncoupons_need_head_office = true\n")
        .await;
    let refusal = lane
        .refusal("scan kettle x 3 / coupon LANTERN:8 / cash")
        .await;
    assert_matches!(refusal, Refusal::CouponUnconfirmed { .. });
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn points_are_reversed_when_another_store_refunds_the_items() {
    let (store, other) = start_chain().await;
    let home = &store.lanes[0];
    let branch = &other.lanes[0];
    publish(&store, "customers.csv", "customer_id,name\n900,Grace\n");
    for lane in [home, branch] {
        lane.sign_in().await;
        lane.wait_for_json("/v1/customers/900", Value::is_object)
            .await;
    }
    let sale = format!("scan {ITEM} x 20 / customer 900 / cash");
    let sold = run(home, &sale).await.expect("a receipt");
    assert!(sold.totals.points_total() > 0);
    home.wait_uploaded().await;
    execute_with_retry(branch, &format!("return {} 1", sold.full_code())).await;
    branch.execute(CASH).await;
    for lane in [home, branch] {
        lane.wait_for_json("/v1/customers/900", |customer| customer["points"] == 0)
            .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_books_of_two_stores_agree_and_a_return_at_a_risk_reaches_the_seller() {
    let (mut store, other) = start_chain().await;
    let home = &store.lanes[0];
    let branch = &other.lanes[0];
    for lane in [home, branch] {
        lane.sign_in_as(Role::Manager).await;
    }
    let two = sold(home, ITEM, 2).await;
    let sales =
        format!("sell 20160 no GC-1 / cash / scan {ITEM} x 20 / with voucher V-2200 1 / cash");
    run(home, &sales).await;
    home.wait_uploaded().await;
    run(branch, &format!("scan {ITEM} x 20")).await;
    execute_with_retry(branch, "with gift-card GC-1 1.00").await;
    let strict = "[offline]\ncoupons_need_head_office = true\n";
    branch.import("settings", strict).await;
    let refusal = branch.refusal("with voucher V-2200 1").await;
    assert_matches!(refusal, Refusal::VoucherAtOtherStore { .. });
    run(branch, "cash").await;
    run(home, "close store").await;
    home.wait_uploaded().await;
    store.lanes[0].stop();

    branch
        .run_commands(&return_units(&two.full_code(), 1))
        .await;
    let refusal = branch.refusal("cash").await;
    assert_matches!(refusal, Refusal::OtherStoreRiskNeeded { .. });
    run(branch, "risk cash").await;
    branch.wait_uploaded().await;

    let hq_dir = store.hq_dir();
    let export_at_hq = |format| run_ok(&["export", "--format", format, "--hq", path_str(&hq_dir)]);
    let entry = store.lanes[0].run_cli("export", &["--format", "journal"]);
    assert_contains!(entry, ",closed,1300,Due from Other Stores,other-store:");
    // Head office uses the name under which the store was enrolled.
    let entry = entry.replace("Lantern Street Market", "Test store");
    assert_eq!(export_at_hq("journal"), entry);
    let owed = export_at_hq("liabilities");
    assert_contains!(owed, ",In transit,USD,0.00,", ",All stores,USD,24.00,");
    let settlement = success(run_hq_command(&store, &["settlement"]));
    assert_eq!(settlement["pairs"][0]["received"], 2_500);

    store.lanes[0].restart().await;
    assert_eq!(
        remaining_after_return(&store.lanes[0], &two.id, 1000).await,
        1000
    );
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_debt_is_paid_once_after_two_stores_merge_in_opposite_directions() {
    let (mut store, other) = start_chain().await;
    let items = "item_id,description,department,price,tax\nkettle,Kettle,Household,20.00,none\n";
    publish(&store, "items.csv", items);
    let customers = "customer_id,name,on_account\n901,Grace,yes\n902,Grace H,yes\n";
    publish(&store, "customers.csv", customers);

    let branch = &other.lanes[0];
    for (lane, number) in [(&store.lanes[0], 901), (branch, 902)] {
        lane.sign_in_as(Role::Manager).await;
        lane.wait_for_json("/v1/customers/902", Value::is_object)
            .await;
        execute_with_retry(lane, "scan kettle").await;
        lane.complete_sale(&format!("customer {number} / with account"))
            .await;
        lane.wait_uploaded().await;
    }

    store.hq_process().kill();
    store.lanes[0]
        .run_commands("merge 901 into 902 twice")
        .await;
    branch.run_commands("merge 902 into 901 twice").await;
    store.start_hq().await;

    let home = &store.lanes[0];
    let owes = |minor: i64| {
        move |it: &Value| json_number(&it["customer"]) == "901" && it["owed"]["minor"] == minor
    };
    for lane in [home, branch] {
        lane.wait_for_json("/v1/customers/902", owes(4000)).await;
    }
    let paid = home
        .complete_sale("open / customer 902 / pay account / cash")
        .await;
    assert_eq!(paid.totals.total.minor(), 4000);
    branch.wait_for_json("/v1/customers/902", owes(0)).await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_return_in_a_store_that_never_had_the_item_brings_back_its_cost_and_its_stock() {
    let (home, branch) = start_chain().await;
    let [seller, refunder] = [&home.lanes[0], &branch.lanes[0]];
    seller
        .import(
            "items",
            "item_id,description,price,tax,cost,stock\ncoat,Coat,40.00,none,24.00,3\n",
        )
        .await;
    for lane in [seller, refunder] {
        lane.sign_in().await;
    }
    let code = sold(seller, "coat", 2).await.full_code();
    let is_reported = async || {
        run_hq_command(&home, &["stock", "coat"])
            .1
            .to_string()
            .contains("1000")
    };
    wait_until("head office has the stock", is_reported).await;

    remaining_after_return(refunder, &code, 0).await;
    refunder
        .wait_for_status("the item has arrived", |status| status.hq.published > 0)
        .await;
    let receipt = run(refunder, &format!("{} / cash", return_units(&code, 1)))
        .await
        .expect("a receipt");

    let coat = refunder
        .call(refunder.client.check_price("coat"))
        .await
        .expect("the coat is known");
    assert_eq!(coat.stock_milli, Some(1000));
    let books = refunder
        .get_json(&format!("/v1/stock-days/{}", receipt.day))
        .await;
    assert_eq!(books["cost_of_sales"], -2400, "{books}");
}
