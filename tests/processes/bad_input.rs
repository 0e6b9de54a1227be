//! Tests invalid input, corrupted files and ports that are in use. Each failure must produce an actionable
//! message, lose no data, and affect nothing else.

use std::fs::{self, File};
use std::io::{Read, Seek, Write};
use std::net::TcpListener;
use std::path::Path;

use api::LaneProblem;

use crate::common::*;

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn invalid_scans_files_and_codes_get_actionable_errors() {
    let store = start_store(1, false).await;
    let lane = &store.lanes[0];
    lane.sign_in().await;
    let refused = async |code: &str| match lane.try_execute(scan(code)).await {
        Err(LaneProblem::Refused { message, hint, .. }) => format!("{message} {hint}"),
        other => panic!("{other:?}"),
    };
    let unknown = refused("4006381333931").await;
    assert_contains!(unknown, "No item has the code 4006381333931");
    let digit = refused("4006381333932").await;
    assert_contains!(digit, "check digit", "enter the number under the barcode");

    check_malformed_csv(&store);
    check_currency_change(&store);
    check_wrong_token(&store).await;
    check_missing_ca_certificates(&store);

    lane.scan(ITEM).await;
    let problem = lane.try_execute(CARD).await.unwrap_err();
    assert_eq!(json!(problem)["code"], "no-terminal");

    // None of these errors affected the lane.
    lane.pay_cash().await;
    store.assert_complete().await;
}

fn check_missing_ca_certificates(store: &Store) {
    let output = lanemesh_command()
        .args(["status", path_str(&store.lane_dir(1))])
        .env("SSL_CERT_FILE", "/dev/null")
        .env_remove("SSL_CERT_DIR")
        .output()
        .expect("the binary runs");
    assert!(output.status.success(), "{}", stderr_of(&output));
}

/// Checks that valid rows are imported, and that invalid ones are reported by row and column.
fn check_malformed_csv(store: &Store) {
    let rows = "item_id,description,department,price,tax\n\
                X1,Good,grocery,1.00,none\n\
                X2,Bad price,grocery,one,none\n\
                X3,\"never closed,grocery,1.00,none\n\
                X4,Good again,grocery,2.00,none\n";
    let file = store.write("items.csv", rows);
    let (exit, report) = run_as_manager(&store.lanes[0], "import", &[&file]);
    assert_eq!(exit, 4, "{report}");
    let problems = report["problems"].as_array().expect("problems");
    assert!(
        problems
            .iter()
            .any(|p| p["row"] == 3 && p["column"] == "price"),
        "{report}"
    );
    assert!(problems.iter().any(|p| p["row"] == 4), "{report}");
    assert!(report["imported"].as_u64() >= Some(2), "{report}");
}

/// Checks that a store's currency cannot be changed once the store has prices.
fn check_currency_change(store: &Store) {
    let file = store.write("settings.toml", "currency = \"EUR\"\n");
    assert_contains!(
        run_failing(&with_manager_auth(&[
            "import",
            path_str(&store.lane_dir(1)),
            &file,
        ])),
        "prices are in USD"
    );
}

/// Checks that the API rejects every request that lacks the token stored in the lane's data directory.
async fn check_wrong_token(store: &Store) {
    let dir = store.path("no-token");
    fs::create_dir_all(&dir).expect("a folder");
    fs::copy(store.lane_dir(1).join("api.json"), dir.join("api.json")).expect("a copy");
    write_file(dir.join("api-token"), "guess");
    let status = run_lanemesh(&["status", path_str(&dir)]);
    assert_eq!(status.status.code(), Some(1));
    assert_contains!(stderr_of(&status), "401");
}

#[test]
fn reports_a_port_that_is_in_use() {
    let taken = TcpListener::bind("0.0.0.0:0").expect("a port");
    let port = taken.local_addr().expect("an address").port().to_string();
    let dir = tempfile::tempdir().expect("a folder");
    let lane = dir.path().join("lane");
    run_ok(&["store", "create", path_str(&lane)]);
    assert_contains!(
        run_failing(&["lane", path_str(&lane), "--port", &port]),
        &port,
        "--port"
    );
    assert_contains!(
        run_failing(&["lane", path_str(&lane), "--api-port", &port]),
        "--api-port"
    );
}

/// The store database is rebuilt from the data on this lane and its peers.
#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_damaged_store_database_is_quarantined_and_rebuilt() {
    let mut store = start_store(3, false).await;
    for lane in &store.lanes {
        sign_in_and_sell(lane).await;
    }
    store.wait_uploaded().await;
    let dir = store.lane_dir(3);
    for damage in [truncate, overwrite] {
        store.lanes[2].stop();
        // Remove the write-ahead log, which could otherwise repair the file.
        for file in ["store.db-wal", "store.db-shm"] {
            let _ = fs::remove_file(dir.join(file));
        }
        damage(&dir.join("store.db"));

        store.lanes[2].restart().await;
        let lane = &store.lanes[2];
        lane.wait_for_status("the lane reports the quarantined file", |status| {
            let warned = |w: &String| w.contains("store.db") && w.contains("was quarantined as");
            status.warnings.iter().any(warned)
        })
        .await;
        store.wait_connected().await;
        lane.sell(ITEM).await;
        store.assert_complete().await;
    }

    let quarantined = paths_in(&dir).filter(|path| path_str(path).contains("store.db.damaged"));
    assert_eq!(quarantined.count(), 2);
    assert_eq!(store.receipt_count().await, 5);
}

fn truncate(file: &Path) {
    let bytes = fs::metadata(file).expect("a journal").len();
    let file = File::options().write(true).open(file);
    file.expect("a journal")
        .set_len(bytes / 2 + 7)
        .expect("cut");
}

fn overwrite(file: &Path) {
    let mut file = File::options()
        .read(true)
        .write(true)
        .open(file)
        .expect("a file");
    let mut header = [0; 16];
    file.read_exact(&mut header).expect("a header");
    file.rewind().expect("seek");
    file.write_all(&[0xAA; 4096]).expect("write");
}
