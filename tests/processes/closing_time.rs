//! Tests that the lanes that are switched on are a working store after the others have shut down cleanly
//! (guarantee P10). Commands use the syntax of `testkit::syntax`.

use model::{Receipt, Refusal};

use super::employees::deactivate;
use crate::common::*;

const ITEMS: &str = "item_id,description,department,price,tax
kettle,Kettle,Household,9.60,none
lamp,Lamp,Household,20.00,none
tv,Television,Household,99.00,none
";
const PROMOTIONS: &str = r#"schema = 1
promotion = [
  { id = "points", name = "Points", points_per = { points = 1, spend = "1.00" }, tiers = ["basic", "silver", "gold"] },
  { id = "save", name = "Save", total_amount_off = "1.00", coupon = "SAVE" },
  { id = "first", name = "The first fifty", price = "1.00", items = ["tv"], limit = { store = 50 } },
]"#;
/// The sample store's first manager. Signing in as a manager does not approve any offline risk.
const SIGN_IN: &str = "in 101 4071";
/// The number and PIN of the cashier who leaves the store in each round of a test.
const LEAVERS: [(&str, &str); 2] = [("303", "8642"), ("304", "6093")];

/// Executes commands that are separated by ` / `, and returns the receipt if they complete a sale. Unlike
/// [`Lane::execute`], this fails if the lane is offline or asks for a manager.
pub async fn run(lane: &Lane, commands: &str) -> Option<Receipt> {
    receipt_in(lane.try_commands(commands).await.expect(commands).events)
}

/// Like [`run`], and then pays anything that is still due in cash.
async fn sell(lane: &Lane, commands: &str) -> Receipt {
    match run(lane, commands).await {
        Some(receipt) => receipt,
        None => run(lane, "cash").await.expect("a receipt"),
    }
}

/// Sells an item until it has this price. On a busy machine, a price or a reservation can arrive late.
async fn assert_sells_for(lane: &Lane, item: &str, minor: i64) {
    let total = async || {
        sell(lane, &format!("scan {item}"))
            .await
            .totals
            .total
            .minor()
    };
    wait_for(item, total, |total| *total == minor).await;
}

async fn open_store(count: usize) -> Store {
    let store = start_store(count, true).await;
    store.lanes[0].import("items", ITEMS).await;
    store.lanes[0].import("promotions", PROMOTIONS).await;
    for lane in &store.lanes {
        run(lane, SIGN_IN).await;
        lane.wait_for_json("/v1/customers/500002", Value::is_object)
            .await;
    }
    store.wait_replicated().await;
    store
}

/// Starts the lanes with these numbers, and waits until they work as a store.
async fn open(store: &mut Store, numbers: &[usize]) {
    for number in numbers {
        store.lanes[number - 1].restart().await;
    }
    for number in numbers {
        store.lanes[number - 1].wait_connected().await;
    }
}

/// Sells a gift card and a returnable item, and earns points. Returns the id of the item's receipt.
async fn sell_before_closing(lane: &Lane, round: usize) -> String {
    sell(lane, &format!("sell 20160 no OLD-{round}")).await;
    sell(lane, "scan kettle x 11 / customer 500002").await;
    sell(lane, "scan kettle").await.id.to_string()
}

/// Does everything that needs the store's agreement, using what [`sell_before_closing`] sold.
async fn assert_everything_works(lane: &Lane, round: usize, receipt: &str) {
    sell(lane, &format!("scan kettle / with gift-card OLD-{round}")).await;
    let refund = sell(lane, &format!("return {receipt} 1")).await;
    assert_eq!(refund.totals.total.minor(), -960);
    sell(lane, "scan kettle / customer 500002 / with points").await;
    let discounted = sell(lane, &format!("scan kettle / coupon SAVE:{round}")).await;
    assert_eq!(discounted.totals.total.minor(), 860);
    assert_sells_for(lane, "tv", 100).await;
    sell(lane, &format!("sell 20160 no NEW-{round}")).await;
    sell(lane, &format!("scan kettle / with gift-card NEW-{round}")).await;

    let price = [11, 12][round];
    lane.import("items", &format!("item_id,price\nlamp,{price}.00\n"))
        .await;
    assert_sells_for(lane, "lamp", price * 100).await;

    let (leaver, pin) = LEAVERS[round];
    deactivate(lane, &leaver.into()).await;
    let sign_in = format!("in {leaver} {pin}");
    wait_until("the cashier can no longer sign in", async || {
        lane.run_commands("out").await;
        lane.try_commands(&sign_in).await.is_err()
    })
    .await;
    run(lane, SIGN_IN).await;
}

/// Asserts that all lanes reach the same state, that nothing was overspent, and that `verify` passes.
async fn assert_converges(store: &Store) {
    store.wait_connected().await;
    store.wait_uploaded().await;
    assert_eq!(store.lanes[0].status().await.exceptions, 0);
    store.assert_verified();
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn either_of_two_lanes_works_after_the_other_has_closed() {
    let mut store = open_store(2).await;
    for (round, (closed, remaining)) in [(1, 2), (2, 1)].into_iter().enumerate() {
        let receipt = sell_before_closing(&store.lanes[closed - 1], round).await;
        store.lanes[closed - 1].stop();
        let lane = &store.lanes[remaining - 1];
        lane.wait_connected().await;
        assert_everything_works(lane, round, &receipt).await;
        open(&mut store, &[closed]).await;
        assert_converges(&store).await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn any_lanes_work_in_the_morning_without_the_last_lane_to_close() {
    // Each night has the order in which the lanes close, and the lanes that open first in the morning.
    let nights: [([usize; 4], &[usize]); 2] = [([1, 4, 2, 3], &[1, 4]), ([1, 2, 3, 4], &[1])];
    let mut store = open_store(4).await;
    for (round, (closing, opening)) in nights.into_iter().enumerate() {
        let [earlier @ .., last] = closing;
        let spent = format!("gift-card SPENT-{round}");
        sell(&store.lanes[0], &format!("sell 20160 no SPENT-{round}")).await;
        for number in earlier {
            store.lanes[number - 1].stop();
        }
        // The lanes that open in the morning have seen the full gift card, but none of these sales.
        let lane = &mut store.lanes[last - 1];
        lane.wait_connected().await;
        let receipt = sell_before_closing(lane, round).await;
        sell(lane, &format!("scan kettle x 3 / with {spent}")).await;
        lane.stop();

        open(&mut store, opening).await;
        for number in opening {
            let lane = &store.lanes[number - 1];
            run(lane, "scan kettle").await;
            let refusal = lane.refusal(&format!("with {spent}")).await;
            let is_unsure = matches!(
                refusal,
                Refusal::RiskNeeded { .. }
                    | Refusal::Offline { .. }
                    | Refusal::UnknownGiftCard { .. }
                    | Refusal::CannotCheck { .. }
            );
            assert!(!is_unsure, "lane {number}: {refusal:?}");
            run(lane, "void sale").await;
        }
        let number = opening.last().expect("a lane opens");
        assert_everything_works(&store.lanes[number - 1], round, &receipt).await;

        let rest = Vec::from_iter((1..=4).filter(|number| !opening.contains(number)));
        open(&mut store, &rest).await;
        assert_converges(&store).await;
    }
}
