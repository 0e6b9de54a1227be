//! Faults around the core: a full leader, a dead clock, a replaced lane, a copied disk, changes on both sides of a split.

use std::process::Command;
use std::time::Instant;

use api::Mode;

use crate::store::{LIMIT, LOOK_EVERY, Lane, Store, runtime, text};
use crate::till::listed;

fn run(program: &str, arguments: &[&str]) {
    let status = Command::new(program).args(arguments).status();
    assert!(
        status.is_ok_and(|status| status.success()),
        "{program} {arguments:?}"
    );
}

#[test]
fn a_leader_that_cannot_write_hands_over() {
    runtime().block_on(async {
        let Some(mut store) = Store::with_kettles().await else {
            return;
        };
        for index in 0..3 {
            store.lanes[index].close();
            store.lanes[index].open().await;
            store.settle().await;
        }
        let full = store.leader().await;
        let (pid, rest) = (
            store.lanes[full].process.pid().to_string(),
            store.others(&[full]),
        );
        run("prlimit", &["--pid", &pid, "--fsize=1:"]);
        let other = &store.lanes[rest[0]];
        other.sells("scan kettle / cash").await;
        store.leader_among(&rest).await;
        other.imports("items", "item_id,price\nkettle,8.00\n").await;
        assert_eq!(
            other.sells("scan kettle / cash").await.totals.total.minor(),
            800
        );
        run("prlimit", &["--pid", &pid, "--fsize=unlimited:"]);
        store.assert_sound().await;
    });
}

#[test]
fn a_lane_with_a_dead_battery_sells_on_the_right_day_and_says_so() {
    let library = format!(
        "/usr/lib/{}-linux-gnu/faketime/libfaketimeMT.so.1",
        std::env::consts::ARCH
    );
    if !std::path::Path::new(&library).exists() {
        assert!(
            std::env::var_os("CI").is_none(),
            "the package libfaketime is missing"
        );
        return eprintln!("skipped: the package libfaketime is missing");
    }
    runtime().block_on(async {
        let Some(mut store) = Store::with_kettles().await else {
            return;
        };
        for (index, off) in [(1, "FAKETIME=-2400d"), (2, "FAKETIME=+3600d")] {
            store.lanes[index].close();
            let variables = [
                &format!("LD_PRELOAD={library}"),
                off,
                "FAKETIME_DONT_FAKE_MONOTONIC=1",
            ];
            store.lanes[index].open_with(&variables, &[]).await;
            store.lanes[0]
                .is_told(&format!("The computer of lane {} said", index + 1))
                .await;
            let right = store.lanes[0].sells("scan kettle / cash").await.priced_at;
            let sold = store.lanes[index]
                .sells("scan kettle / cash")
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
fn changes_on_both_sides_of_a_split_are_settled_in_the_open() {
    runtime().block_on(async {
        let Some(store) = Store::with_kettles().await else {
            return;
        };
        let (one, other) = (&store.lanes[0], &store.lanes[2]);
        store.lan.split(
            &[&store.hq_host],
            &Vec::from_iter(store.lanes.iter().map(|lane| &lane.host)),
        );
        store.publish("prices.csv", "item_id,price\nkettle,12.00\n");
        one.imports("items", "item_id,price,stock\nkettle,8.00,1\n")
            .await;
        store.settle().await;
        store.cut(2);
        store.wait_apart(2).await;
        one.sells("edit customer 500002 phone=555-0001 name=Amir_King / scan kettle / cash")
            .await;
        other
            .sells(
                "edit customer 500002 phone=555-0002 email=amir@example.org / scan kettle / cash",
            )
            .await;
        store.lan.heal();
        one.is_told("head office sent a price of 12.00, and 101 had set 8.00 here")
            .await;
        store.assert_sound().await;
        let told = one.to_look_at().await;
        assert!(
            told.contains("Lanes 1 and 3 both changed the phone of customer 500002"),
            "{told}"
        );
        assert!(
            told.contains("The last Kettle (item kettle) was sold twice"),
            "{told}"
        );
        assert_eq!(listed(&told), 3, "{told}");
        assert_eq!(
            other.sells("scan kettle / cash").await.totals.total.minor(),
            800
        );
        let customer = one.json("/v1/customers/500002").await.to_string();
        assert!(
            ["555-0002", "Amir King", "amir@example.org"]
                .iter()
                .all(|field| customer.contains(field)),
            "{customer}"
        );
    });
}

#[test]
fn a_copy_of_a_disk_loses_to_its_original_and_a_new_lane_exports_every_receipt() {
    runtime().block_on(async {
        let Some(mut store) = Store::with_kettles().await else {
            return;
        };
        let mut receipts = vec![store.lanes[2].sells("scan kettle / cash").await.id];
        store.lanes[2].close();
        let (original, copy) = (
            store.lanes[2].folder.clone(),
            store.lanes[2].folder.with_file_name("copy"),
        );
        run("cp", &["-a", text(&original), text(&copy)]);
        let host = store.lan.plug_in();
        // The copy starts as soon as the original has sold something.
        store.lanes[2].open().await;
        receipts.push(store.lanes[2].sells("scan kettle / cash").await.id);
        let twin = Lane::start(host, 3, copy, &["--moved"]).await;
        twin.wait("the copy is stopped", |status| {
            matches!(status.mode, Mode::Stop { .. })
        })
        .await;
        receipts.push(store.lanes[2].sells("scan kettle / cash").await.id);
        drop(twin);
        store.settle().await;

        // The lane is lost for good, and the one that replaces it never had a copy of its journal.
        store.lanes.pop();
        store.leader().await;
        store.join(4).await;
        let (new, started) = (&store.lanes[2], Instant::now());
        while new.receipts_applied().await.get(&3) != Some(&3) {
            assert!(
                started.elapsed() < LIMIT,
                "the new lane counts the receipts"
            );
            tokio::time::sleep(LOOK_EVERY).await;
        }
        assert_eq!(store.journalled(new), receipts);
    });
}
