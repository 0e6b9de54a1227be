//! Tests assorted faults: a leader with a full disk, a wrong clock, a replaced lane, a cloned disk, and
//! changes on both sides of a partition.

use std::process::Command;
use std::time::Instant;

use api::Mode;

use crate::cashier::count_exceptions;
use crate::store::{Lane, POLL_INTERVAL, Store, TIMEOUT, path_str, runtime};

fn run(program: &str, arguments: &[&str]) {
    let status = Command::new(program).args(arguments).status();
    assert!(
        status.is_ok_and(|status| status.success()),
        "{program} {arguments:?}"
    );
}

#[test]
fn a_leader_that_cannot_write_steps_down() {
    runtime().block_on(async {
        let Some(mut store) = Store::start_with_kettles().await else {
            return;
        };
        for index in 0..3 {
            store.lanes[index].close();
            store.lanes[index].restart().await;
            store.wait_replicated().await;
        }
        let full = store.leader_index().await;
        let pid = store.lanes[full].process.pid().to_string();
        let rest = store.other_indexes(&[full]);
        run("prlimit", &["--pid", &pid, "--fsize=1:"]);
        let other = &store.lanes[rest[0]];
        other.complete_sale("scan kettle / cash").await;
        store.wait_for_leader_among(&rest).await;
        other.import("items", "item_id,price\nkettle,8.00\n").await;
        assert_eq!(
            other
                .complete_sale("scan kettle / cash")
                .await
                .totals
                .total
                .minor(),
            800
        );
        run("prlimit", &["--pid", &pid, "--fsize=unlimited:"]);
        store.assert_consistent().await;
    });
}

/// Returns the environment variable that loads libfaketime, or `None` if the test must be skipped.
fn preload_faketime() -> Option<String> {
    let library = format!(
        "/usr/lib/{}-linux-gnu/faketime/libfaketimeMT.so.1",
        std::env::consts::ARCH
    );
    if !std::path::Path::new(&library).exists() {
        assert!(
            std::env::var_os("CI").is_none(),
            "the package libfaketime is missing"
        );
        eprintln!("skipped: the package libfaketime is missing");
        return None;
    }
    Some(format!("LD_PRELOAD={library}"))
}

/// Restarts a lane with its wall clock shifted, for example by `+1d`.
async fn restart_with_clock(lane: &mut Lane, preload: &str, shift: &str) {
    lane.close();
    let shift = format!("FAKETIME={shift}");
    let variables = [preload, &shift, "FAKETIME_DONT_FAKE_MONOTONIC=1"];
    lane.restart_with(&variables, &[]).await;
}

#[test]
fn the_first_sale_after_starting_with_a_wrong_clock_has_the_right_date() {
    let Some(preload) = preload_faketime() else {
        return;
    };
    runtime().block_on(async {
        let Some(mut store) = Store::start_with_kettles().await else {
            return;
        };
        // A lane that is switched off and an unreachable head office must not delay the correction.
        store.join_lane(4).await;
        store.wait_replicated().await;
        store.lanes[3].close();
        let hosts = Vec::from_iter(store.lanes.iter().map(|lane| &lane.host));
        store.lan.partition(&[&store.hq_host], &hosts);
        restart_with_clock(&mut store.lanes[2], &preload, "+1d").await;
        let sold = store.lanes[2].complete_sale("scan kettle / cash").await;
        let right = store.lanes[0].complete_sale("scan kettle / cash").await;
        let sold = sold.priced_at;
        let right = right.priced_at;
        assert!(
            sold.unix_ms.abs_diff(right.unix_ms) < 5 * 60_000,
            "{sold} and {right}"
        );

        // A lane that opens alone after a weekend trusts its own clock.
        store.lanes[0].close();
        store.lanes[1].close();
        restart_with_clock(&mut store.lanes[2], &preload, "+3d").await;
        let sold = store.lanes[2].complete_sale("scan kettle / cash").await;
        assert_eq!((sold.priced_at.unix_ms - right.unix_ms) / 86_400_000, 3);
    });
}

#[test]
fn a_lane_with_a_wrong_clock_uses_the_right_date_and_reports_it() {
    let Some(preload) = preload_faketime() else {
        return;
    };
    runtime().block_on(async {
        let Some(mut store) = Store::start_with_kettles().await else {
            return;
        };
        for (index, shift) in [(1, "-2400d"), (2, "+3600d")] {
            restart_with_clock(&mut store.lanes[index], &preload, shift).await;
            store.lanes[0]
                .wait_for_exception(&format!("The computer at register {} showed", index + 1))
                .await;
            let right = store.lanes[0]
                .complete_sale("scan kettle / cash")
                .await
                .priced_at;
            let sold = store.lanes[index]
                .complete_sale("scan kettle / cash")
                .await
                .priced_at;
            assert!(
                sold.unix_ms.abs_diff(right.unix_ms) < 5 * 60_000,
                "{sold} and {right}"
            );
        }
    });
}

#[test]
fn conflicting_changes_during_a_partition_are_resolved_and_reported() {
    runtime().block_on(async {
        let Some(store) = Store::start_with_kettles().await else {
            return;
        };
        let one = &store.lanes[0];
        let other = &store.lanes[2];
        store.lan.partition(
            &[&store.hq_host],
            &Vec::from_iter(store.lanes.iter().map(|lane| &lane.host)),
        );
        store.publish("prices.csv", "item_id,price\nkettle,12.00\n");
        one.import("items", "item_id,price,stock\nkettle,8.00,1\n")
            .await;
        store.wait_replicated().await;
        store.partition_lane(2);
        store.wait_partitioned(2).await;
        one.complete_sale(
            "edit customer 500002 phone=555-0001 name=Amir_King / scan kettle / cash",
        )
        .await;
        other
            .complete_sale(
                "edit customer 500002 phone=555-0002 email=amir@example.org / scan kettle / cash",
            )
            .await;
        store.lan.heal();
        one.wait_for_exception("head office sent a price of 12.00, and 101 had set 8.00 here")
            .await;
        store.assert_consistent().await;
        let exceptions = one.open_exceptions().await;
        assert!(
            exceptions.contains("Registers 1 and 3 both changed the phone of customer 500002"),
            "{exceptions}"
        );
        assert!(
            exceptions.contains("The last Kettle (item kettle) was sold twice"),
            "{exceptions}"
        );
        assert_eq!(count_exceptions(&exceptions), 3, "{exceptions}");
        assert_eq!(
            other
                .complete_sale("scan kettle / cash")
                .await
                .totals
                .total
                .minor(),
            800
        );
        let customer = one.get_json("/v1/customers/500002").await.to_string();
        assert!(
            ["555-0002", "Amir King", "amir@example.org"]
                .iter()
                .all(|field| customer.contains(field)),
            "{customer}"
        );
    });
}

#[test]
fn a_cloned_disk_is_fenced_and_a_new_lane_exports_every_receipt() {
    runtime().block_on(async {
        let Some(mut store) = Store::start_with_kettles().await else {
            return;
        };
        let mut receipts = vec![store.lanes[2].complete_sale("scan kettle / cash").await.id];
        store.lanes[2].close();
        let original = store.lanes[2].dir.clone();
        let copy = store.lanes[2].dir.with_file_name("copy");
        run("cp", &["-a", path_str(&original), path_str(&copy)]);
        let host = store.lan.add_host();
        // Start the clone right after the original has made a sale.
        store.lanes[2].restart().await;
        receipts.push(store.lanes[2].complete_sale("scan kettle / cash").await.id);
        let clone_lane = Lane::start(host, 3, copy, &["--moved"], store.overrides).await;
        clone_lane
            .wait_for_status("the clone is stopped", |status| {
                matches!(status.mode, Mode::Stopped { .. })
            })
            .await;
        receipts.push(store.lanes[2].complete_sale("scan kettle / cash").await.id);
        drop(clone_lane);
        store.wait_replicated().await;

        // Lose lane 3 permanently, and replace it with a new lane that has never held a replica of lane 3's
        // journal.
        store.lanes.pop();
        store.leader_index().await;
        store.join_lane(4).await;
        let new = &store.lanes[2];
        let started = Instant::now();
        while new.applied_receipt_counts().await.get(&3) != Some(&3) {
            assert!(
                started.elapsed() < TIMEOUT,
                "the new lane counts the receipts"
            );
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        assert_eq!(receipts, store.journaled_receipts(new));
    });
}

#[test]
fn the_original_outlives_a_clone_of_its_disk_after_a_crash() {
    runtime().block_on(async {
        let Some(mut store) = Store::start_with_kettles().await else {
            return;
        };
        let host = store.lan.add_host();
        let copy = store.lanes[2].dir.with_file_name("copy");
        // Both processes start from the same journal position, while the peers still accept the killed one.
        store.lanes[2].process.kill();
        let original = &mut store.lanes[2];
        run("cp", &["-a", path_str(&original.dir), path_str(&copy)]);
        std::fs::remove_file(copy.join(api::API_ADDRESS_FILE)).expect("the lane was running");
        original.restart().await;
        original.complete_sale("scan kettle / cash").await;
        let clone_lane = Lane::start(host, 3, copy, &["--moved"], store.overrides).await;
        let started = Instant::now();
        while !matches!(clone_lane.status().await.mode, Mode::Stopped { .. }) {
            let mode = original.status().await.mode;
            assert!(!matches!(mode, Mode::Stopped { .. }), "{mode:?}");
            assert!(started.elapsed() < TIMEOUT, "the clone keeps running");
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        original.complete_sale("scan kettle / cash").await;
        drop(clone_lane);
        store.assert_consistent().await;
        let counts = store.lanes[0].applied_receipt_counts().await;
        assert_eq!(counts.get(&3), Some(&2));
    });
}
