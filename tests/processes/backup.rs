//! Tests backups of real lanes to a folder and to head office.

use std::path::Path;
use std::sync::Arc;

use backup::{FolderBlobs, RecoveryKey, Vault};
use testkit::files_under;

use crate::common::*;

pub fn run_backup(lane: &Lane, options: &[&str], expected_exit: i32) -> Value {
    let (exit, output) = run_as_manager(lane, "backup", options);
    assert_eq!(exit, expected_exit, "{options:?}: {output}");
    output
}

async fn wait_for_backup(lane: &Lane, is_done: impl Fn(&api::BackupStatus) -> bool) {
    let status = async || lane.call(lane.client.backup_status()).await;
    wait_for("a backup is reported", status, is_done).await;
}

fn assert_damage_is_reported_and_repaired(lane: &Lane, drive: &Path) {
    for file in files_under(drive.to_owned()) {
        if path_str(&file).contains("/c-") {
            write_file(file, "rot");
        }
    }
    let intact = |output: Value| output["destinations"][0]["generations"][0]["intact"].clone();
    assert_eq!(intact(run_backup(lane, &["--check"], 1)), false);
    run_backup(lane, &[], 0);
    // Around midnight, a damaged generation from the day before remains.
    assert_eq!(intact(run_at_lane(lane, "backup --check").1), true);
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_lane_backs_up_the_store_after_any_end_of_day_and_while_it_is_stopped() {
    let mut store = start_store(2, true).await;
    let [first, second] = first_lanes(&store);
    let drive = first.dir.with_file_name("usb");
    assert!(
        client_as(first, lane_http::Authorization::None)
            .backup_request(&api::BackupRequest::ShowKey)
            .await
            .is_err()
    );
    let key: RecoveryKey =
        serde_json::from_value(run_backup(first, &["--show-key"], 0)["recovery_key"].take())
            .expect("a key");
    run_backup(first, &["--to-hq"], 0);
    run_backup(first, &["--check"], 0);
    wait_for_backup(second, |status| status.last.is_some()).await;
    run_backup(second, &["--to", path_str(&second.dir.join("inside"))], 1);
    run_backup(second, &["--to", path_str(&drive)], 0);

    let before = second
        .client
        .backup_status()
        .await
        .expect("a status")
        .destinations[0]
        .last;
    first.sign_in_as(Role::Manager).await;
    first.sell(ITEM).await;
    let closed = first.execute(command("close day")).await;
    wait_for_backup(second, |status| status.destinations[0].last != before).await;
    let vault = Vault::new(
        Arc::new(FolderBlobs::open(&drive, &key).expect("a vault")),
        &key,
    );
    let entries = vault
        .entries(&vault.list().expect("a list").generations[0])
        .expect("entries");
    let lane = first.view().await.lane;
    assert!(
        entries
            .iter()
            .any(|entry| (entry.lane, entry.seq) == (lane, closed.seq))
    );

    store.lanes[1].stop();
    let stopped = &store.lanes[1];
    assert_damage_is_reported_and_repaired(stopped, &drive);
    std::fs::remove_dir_all(drive.join(backup::BACKUP_FOLDER)).expect("the drive is writable");
    assert_contains!(
        run_backup(stopped, &["--to", path_str(&drive)], 1),
        "not found"
    );
    assert!(files_under(drive).is_empty());
    for file in [store.lane_dir(1), store.hq_dir()]
        .into_iter()
        .flat_map(files_under)
    {
        let text = String::from_utf8_lossy(&std::fs::read(&file).unwrap_or_default()).into_owned();
        assert_eq!(
            text.contains(&key.reveal()),
            path_str(&file).contains("backup.key"),
            "{file:?}"
        );
    }
}
