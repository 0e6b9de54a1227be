//! Opens the store, backup and head office that each release has left in `data`. Those archives never change.

use std::path::{Path, PathBuf};

use crate::common::*;

fn data_dir() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/releases/data")
}

/// Runs a short day with this release, and archives its data. The second lane is killed in the middle of a sale.
async fn record(archive: &Path) {
    let mut store = start_store(2, true).await;
    for lane in &store.lanes {
        lane.sign_in_as(Role::Manager).await;
        lane.sell(ITEM).await;
    }
    store.lanes[0].run_commands("close day").await;
    store.lanes[1].scan(ITEM).await;
    store.wait_replicated().await;

    let (_, shown) = run_as_manager(&store.lanes[0], "backup", &["--show-key"]);
    store.write(
        "recovery-key",
        shown["recovery_key"].as_str().expect("a key"),
    );
    let backup = run_as_manager(
        &store.lanes[0],
        "backup",
        &["--to", path_str(&store.path("usb"))],
    );
    assert_eq!(backup.0, 0, "{backup:?}");
    store.assert_complete().await;

    // Lane 2 uploads the last entries of lane 1.
    store.lanes[0].stop();
    let first = store.lane_dir(1);
    let second = store.lane_dir(2);
    let hq = store.hq_dir();
    let verify = [
        "verify",
        path_str(&first),
        path_str(&second),
        "--hq",
        path_str(&hq),
    ];
    wait_until("head office has everything", async || {
        run_json(&verify).0 == 0
    })
    .await;
    store.lanes[1].process.kill();
    store.hq_process().stop();

    // Leave out the files that describe this machine.
    let excluded =
        ["place.json*", "logs", "*.out", "*reserve*"].map(|name| format!("--exclude={name}"));
    let mut arguments = Vec::from_iter(excluded.iter().map(String::as_str));
    arguments.extend([
        "-czf",
        path_str(archive),
        "-C",
        path_str(store.dir.path()),
        ".",
    ]);
    assert!(succeeds("tar", &arguments));
}

async fn check(archive: &Path) {
    let mut store = Store::new(launcher(), Vec::new(), &std::env::temp_dir());
    assert!(succeeds(
        "tar",
        &[
            "--no-same-owner",
            "-xzf",
            path_str(archive),
            "-C",
            path_str(store.dir.path())
        ]
    ));

    let [first, second] = [1, 2].map(|number| store.lane_dir(number));
    run_ok(&[
        "verify",
        path_str(&first),
        path_str(&second),
        "--hq",
        path_str(&store.hq_dir()),
    ]);

    store.start_hq().await;
    store.lanes.push(start_lane(&first, &[]).await);
    store.lanes.push(start_lane(&second, &[]).await);
    store.wait_connected().await;
    run_ok(&with_manager_auth(&[
        "enroll",
        path_str(&first),
        &store.hq_url(),
    ]));

    assert_eq!(store.lanes[1].pay_cash().await.lines.len(), 1);
    store.assert_complete().await;
    assert_eq!(store.receipt_count().await, 3);
    for mut lane in store.lanes.drain(..) {
        lane.stop();
        assert!(!lane.log().contains("damaged"), "{}", lane.log());
    }

    let [dir, usb, key] = ["restored", "usb", "recovery-key"].map(|name| store.path(name));
    run_ok(&[
        "restore",
        path_str(&dir),
        "--without-hq",
        "--from",
        path_str(&usb),
        "--key-file",
        path_str(&key),
    ]);
    run_ok(&["verify", path_str(&dir)]);
    assert_eq!(start_lane(&dir, &[]).await.total("receipts", None).await, 2);
}

#[tokio::test]
async fn the_data_of_every_release_opens_and_verifies() {
    let own = data_dir().join(concat!(env!("CARGO_PKG_VERSION"), ".tar.gz"));
    if !own.exists() {
        assert!(
            std::env::var_os("UPDATE_EXPECT").is_some(),
            "record this release's data with UPDATE_EXPECT=1"
        );
        record(&own).await;
    }

    for archive in data_dir().read_dir().unwrap() {
        check(&archive.unwrap().path()).await;
    }
}
