//! Tests that limited resources are spent only once, even during a partition.

use futures::future::join_all;
use model::{Event, Refusal, SaleEvent};

use super::store::{
    LanStore, NO_EXCEPTIONS, count_exceptions, open_exceptions, wait_for_exception, write_off,
};
use crate::common::*;

const PROMOTIONS: &str = r#"schema = 1
promotion = [
  { id = "points", name = "Points", points_per = { points = 1, spend = "1.00" }, tiers = ["basic", "silver", "gold"] },
  { id = "save", name = "Save", total_amount_off = "1.00", coupon = "SAVE" },
  { id = "last", name = "The last one", price = "1.00", items = ["tv"], limit = { store = 1 } },
]"#;
const TV: &str = "item_id,description,department,price,tax\ntv,Television,Household,99.00,none\n";

async fn store() -> Option<LanStore> {
    let store = LanStore::start_with_kettles().await?;
    store.lanes[0].import("items", TV).await;
    store.lanes[0].import("promotions", PROMOTIONS).await;
    Some(store)
}

/// Runs commands that end by suspending the sale, and returns its ticket.
async fn suspend(lane: &Lane, commands: &str) -> String {
    match lane.run_commands(commands).await.pop() {
        Some(Event::Sale(SaleEvent::Suspended { ticket, .. })) => ticket,
        _ => panic!("no ticket"),
    }
}

/// Creates a limited resource of each kind. Returns a pair per resource: the commands that prepare a sale,
/// and the command that spends the resource.
async fn create_limited_resources(lane: &Lane) -> Vec<(String, String)> {
    lane.complete_sale("sell 20160 no GC-1 / cash").await;
    let receipt = lane.sell("kettle").await.id;
    lane.complete_sale("scan kettle x 11 / customer 500002 / cash")
        .await;
    let ticket = suspend(lane, "scan kettle x 2 / cash 9.60 / suspend").await;
    let resources = [
        ("scan kettle x 3", "with gift-card GC-1"),
        (&format!("return {receipt} 1"), "cash"),
        ("scan kettle / customer 500002", "with points"),
        ("scan kettle / coupon SAVE:17", "cash"),
        ("", &format!("resume {ticket}")),
    ];
    resources
        .map(|(ready, spend)| (ready.to_owned(), spend.to_owned()))
        .into()
}

/// Sells the item with the limited offer, and returns whether the offer applied.
async fn gets_doorbuster(lane: &Lane) -> bool {
    lane.sell("tv").await.totals.total.minor() == 100
}

/// Makes all `lanes` try to spend the same resource at once and then finish their sales. Returns each lane's
/// refusal, if any.
async fn race(lanes: &[&Lane], (ready, spend): &(String, String)) -> Vec<Option<Refusal>> {
    join_all(lanes.iter().map(|lane| lane.run_commands(ready))).await;
    let results = join_all(lanes.iter().map(|lane| lane.try_commands(spend))).await;
    for (lane, result) in lanes.iter().zip(&results) {
        if lane.view().await.register.cart.is_some() {
            lane.run_commands(if result.is_ok() { "cash" } else { "void sale" })
                .await;
        }
    }
    results.into_iter().map(Result::err).collect()
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn only_the_majority_gets_a_resource_during_a_partition() {
    let Some(store) = store().await else { return };
    let resources = create_limited_resources(&store.lanes[0]).await;
    store.wait_settled().await;
    // Cut the leader off from the other lanes. At first, it does not know that it is offline.
    let cut = store.leader_index().await;
    let offline = &store.lanes[cut];
    let other = &store.lanes[store.other_indexes(&[cut])[0]];
    store.partition_lane(cut);
    for resource in &resources {
        let refusals = race(&[offline], resource).await;
        assert!(
            matches!(refusals[..], [Some(Refusal::RiskNeeded { .. })]),
            "{resource:?}: {refusals:?}"
        );
        store.wait_partitioned(cut).await;
        assert_eq!(race(&[other], resource).await, [None], "{resource:?}");
    }
    offline.scan("tv").await;
    assert_eq!(
        offline.view().await.unavailable_promotions[0].to_string(),
        "The last one: unavailable while this lane is offline"
    );
    assert_eq!(offline.pay_cash().await.totals.discount.minor(), 0);

    // A gift card sold at the offline lane can be used elsewhere as soon as that lane reconnects, without
    // raising an exception.
    offline.complete_sale("sell 20160 no GC-2 / cash").await;
    other.run_commands("scan kettle").await;
    store.lan.heal();
    let started = std::time::Instant::now();
    while other.get_json("/v1/view").await["register"]["cart"].is_object() {
        assert!(started.elapsed() < TIMEOUT, "the card is never accepted");
        let status = other.status().await;
        if status.lanes.iter().all(|lane| lane.reachable)
            && other.try_commands("with gift-card GC-2").await.is_ok()
        {
            break;
        }
        tokio::time::sleep(10 * POLL_INTERVAL).await;
    }
    store.assert_consistent().await;
    assert_eq!(open_exceptions(other), NO_EXCEPTIONS);
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn risks_are_recorded_and_a_manager_settles_the_resulting_exceptions() {
    let Some(store) = store().await else { return };
    let [other, _, offline] = first_lanes(&store);
    other
        .import(
            "settings",
            "[offline]\nrisk_max_minor = 13000\nrules = { offer = 'accept' }",
        )
        .await;
    other.complete_sale("sell 20160 no GC-1 / cash").await;
    let receipt = other.sell("kettle").await.id;
    store.isolate(2).await;
    while !gets_doorbuster(other).await {}
    other
        .complete_sale("scan kettle x 3 / with gift-card GC-1 / cash")
        .await;
    // Once a payment that was accepted at risk is reversed, it no longer counts toward the daily risk
    // limit.
    offline
        .run_commands("scan kettle x 3 / risk with gift-card GC-1 / take back")
        .await;
    offline
        .complete_sale("risk with gift-card GC-1 / cash")
        .await;
    assert!(gets_doorbuster(offline).await);
    offline.run_commands(&format!("return {receipt} 1")).await;
    let refusal = offline
        .try_commands("risk cash")
        .await
        .expect_err("98.00 and 25.00 are already at risk");
    assert_matches!(refusal, Refusal::RiskLimit { left, .. } if left.minor() == 700);
    offline.run_commands("void sale").await;

    other
        .complete_sale("scan kettle / coupon SAVE:17 / cash")
        .await;
    offline
        .complete_sale("scan kettle / coupon SAVE:17 / risk cash")
        .await;

    store.lan.heal();
    store.assert_consistent().await;

    let exceptions = wait_for_exception(other, "SAVE:17 was used twice").await;
    assert_contains!(
        exceptions,
        "The amount at stake is 1.00",
        "Offer last exceeded its limit of 1 by 1",
        "was overspent by 25.00"
    );
    assert_eq!(count_exceptions(&exceptions), 3, "{exceptions}");

    for number in 1..=3 {
        write_off(other, number).await;
    }
    store.wait_settled().await;
    assert_eq!(open_exceptions(offline), NO_EXCEPTIONS);
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn ordered_and_serialized_items_are_sold_once() {
    let Some(store) = store().await else { return };
    let [one, other] = first_lanes(&store);
    one.import("count", "item_id,stock\nkettle,3\n").await;
    let ticket = suspend(one, "scan kettle x 2 / customer 500002 / keep order").await;
    one.import("items", "item_id,ask_serial\ntv,yes\n").await;
    // By default, if the reservation for an item with a serial number arrives late, the lane sells the
    // item at the store's own risk. That can happen on a busy machine, so configure the lanes to refuse
    // the sale instead.
    one.import("settings", "[offline]\nrules = { serial = 'refuse' }")
        .await;
    store.wait_settled().await;
    other.sell("kettle").await;
    other.run_commands("scan kettle").await;
    let refusal = other
        .try_commands("cash")
        .await
        .expect_err("the last two are ordered");
    assert_eq!(
        refusal,
        Refusal::ReservedForOrder {
            item: other
                .view()
                .await
                .store
                .tag()
                .id::<catalog::ItemId>("kettle")
                .0,
            slip: ticket.clone()
        }
    );
    other
        .complete_sale(&format!("void sale / resume {ticket} / cash"))
        .await;

    let serial = ("sell tv no SN-1".to_owned(), "cash".to_owned());
    assert_eq!(
        race(&[one, other], &serial).await.iter().flatten().count(),
        1
    );
    store.assert_consistent().await;
    assert_eq!(open_exceptions(other), NO_EXCEPTIONS);
    other.complete_sale("sell tv no SN-1 / risk cash").await;
    let exceptions =
        wait_for_exception(other, "Serial number SN-1 of item tv was sold twice").await;
    assert_contains!(exceptions, "The amount at stake is");
}
