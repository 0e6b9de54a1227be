//! Tests assorted faults: a leader with a full disk, a wrong clock, a replaced lane, and
//! changes on both sides of a partition.

use super::store::{LanStore, count_exceptions, wait_for_exception};
use crate::common::*;

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn a_leader_that_cannot_write_steps_down() {
    let Some(store) = LanStore::start_with_kettles().await else {
        return;
    };
    let full = store.leader_index().await;
    let rest = store.other_indexes(&[full]);
    limit_files(&store.lanes[full], "1:");
    let other = &store.lanes[rest[0]];
    other.sell("kettle").await;
    store.wait_for_leader_among(&rest).await;
    other.import("items", "item_id,price\nkettle,8.00\n").await;
    assert_eq!(other.sell("kettle").await.totals.total.minor(), 800);
    limit_files(&store.lanes[full], "unlimited:");
    store.assert_consistent().await;
}

/// Restarts a lane with its wall clock shifted, for example by `+1d`.
async fn restart_with_clock(store: &mut LanStore, index: usize, preload: &str, shift: &str) {
    let shift = format!("FAKETIME={shift}");
    let variables = [preload, &shift, "FAKETIME_DONT_FAKE_MONOTONIC=1"];
    store.lanes[index].launcher = store.hosts[index].launcher(&variables);
    store.lanes[index].reopen(&[]).await;
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn the_first_sale_after_starting_with_a_wrong_clock_has_the_right_date() {
    let Some(preload) = preload_faketime() else {
        return;
    };
    let Some(mut store) = LanStore::start_with_kettles().await else {
        return;
    };
    // A lane that is switched off and an unreachable head office must not delay the correction.
    store.add_lane(4, overrides::FAST).await;
    store.wait_settled().await;
    store.lanes[3].stop();
    store.cut_wan(&[0, 1, 2, 3]);
    restart_with_clock(&mut store, 2, &preload, "+1d").await;
    let sold = store.lanes[2].sell("kettle").await.priced_at;
    let right = store.lanes[0].sell("kettle").await.priced_at;
    assert!(
        sold.unix_ms.abs_diff(right.unix_ms) < 5 * 60_000,
        "{sold} and {right}"
    );

    // A lane that opens alone after a weekend trusts its own clock.
    store.lanes[0].stop();
    store.lanes[1].stop();
    restart_with_clock(&mut store, 2, &preload, "+3d").await;
    let sold = store.lanes[2].sell("kettle").await;
    assert_eq!((sold.priced_at.unix_ms - right.unix_ms) / 86_400_000, 3);
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn a_lane_with_a_wrong_clock_uses_the_right_date_and_reports_it() {
    let Some(preload) = preload_faketime() else {
        return;
    };
    let Some(mut store) = LanStore::start_with_kettles().await else {
        return;
    };
    for (index, shift) in [(1, "-2400d"), (2, "+3600d")] {
        restart_with_clock(&mut store, index, &preload, shift).await;
        wait_for_exception(
            &store.lanes[0],
            &format!("The computer at register {} showed", index + 1),
        )
        .await;
        let right = store.lanes[0].sell("kettle").await.priced_at;
        let sold = store.lanes[index].sell("kettle").await.priced_at;
        assert!(
            sold.unix_ms.abs_diff(right.unix_ms) < 5 * 60_000,
            "{sold} and {right}"
        );
    }
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn conflicting_changes_during_a_partition_are_resolved_and_reported() {
    let Some(store) = LanStore::start_with_kettles().await else {
        return;
    };
    let [one, _, other] = first_lanes(&store);
    store.cut_wan(&[0, 1, 2]);
    store.publish("prices.csv", "item_id,price\nkettle,12.00\n");
    one.import("prices", "item_id,price\nkettle,8.00\n").await;
    one.import("count", "item_id,stock\nkettle,1\n").await;
    store.isolate(2).await;
    one.complete_sale("edit customer 500002 phone=555-0001 name=Amir_King / scan kettle / cash")
        .await;
    other
        .complete_sale(
            "edit customer 500002 phone=555-0002 email=amir@example.org / scan kettle / cash",
        )
        .await;
    store.lan.heal();
    wait_for_exception(
        one,
        "head office sent a price of 12.00, and 101 had set 8.00 here",
    )
    .await;
    store.assert_consistent().await;
    let exceptions = wait_for_exception(one, "both changed the phone").await;
    assert_contains!(
        exceptions,
        "Registers 1 and 3 both changed the phone of customer 500002",
        "The last Kettle (item kettle) was sold twice"
    );
    assert_eq!(count_exceptions(&exceptions), 3, "{exceptions}");
    assert_eq!(other.sell("kettle").await.totals.total.minor(), 800);
    let customer = one.get_json("/v1/customers/500002").await.to_string();
    assert_contains!(customer, "555-0002", "Amir King", "amir@example.org");
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn a_new_lane_exports_the_receipts_of_a_lost_one() {
    let Some(mut store) = LanStore::start_with_kettles().await else {
        return;
    };
    let receipts = vec![store.lanes[2].sell("kettle").await.id];
    store.wait_settled().await;

    // Lose lane 3 permanently, and replace it with a new lane that has never held a replica of lane 3's
    // journal.
    store.lanes.pop();
    store.hosts.pop();
    store.leader_index().await;
    store.add_lane(4, overrides::FAST).await;
    let new = &store.lanes[2];
    wait_until("the new lane counts the receipts", async || {
        new.total("receipts", Some(3)).await == 1
    })
    .await;
    assert_eq!(receipts, new.journaled_receipts());
}
