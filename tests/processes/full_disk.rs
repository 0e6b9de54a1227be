//! Tests a full disk. The lane must report the problem and how to fix it, lose nothing that it acknowledged,
//! and resume automatically once there is free space.

use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};

use api::{LaneProblem, Mode};

use crate::common::*;

/// The maximum number of commands to send. This is enough to use up the space that is already allocated to
/// the databases.
const COMMANDS_MAX: usize = 5_000;
/// Runs a lane so that exceeding a file size limit makes the write fail instead of killing the lane.
const IGNORE_XFSZ: [&str; 3] = ["sh", "-c", "trap '' XFSZ; exec \"$0\" \"$@\""];

/// A way to exhaust a lane's disk space and to restore it.
enum SpaceLimit {
    /// A dedicated disk that the test fills up with one large file. Requires root.
    Disk { mount: PathBuf },
    /// A resource limit that sets the process's maximum file size to one byte.
    FileSize,
}

impl SpaceLimit {
    /// Moves a stopped process's data directory to a small disk. Returns `None` if this user cannot mount one.
    fn mount_small_disk(dir: &Path, copy: fn(&Path, &Path)) -> Option<SpaceLimit> {
        let away = dir.with_extension("away");
        std::fs::rename(dir, &away).expect("a folder");
        std::fs::create_dir(dir).expect("a folder");
        let mounted = succeeds(
            "mount",
            &["-t", "tmpfs", "-o", "size=64m", "tmpfs", path_str(dir)],
        );
        copy(&away, dir);
        mounted.then(|| SpaceLimit::Disk {
            mount: dir.to_owned(),
        })
    }

    fn fill(&self, lane: &Lane) {
        match self {
            SpaceLimit::Disk { mount } => fill_disk(mount),
            SpaceLimit::FileSize => limit_files(lane, "1:"),
        }
    }

    fn restore(&self, lane: &Lane) {
        match self {
            SpaceLimit::Disk { mount } => {
                write_file(mount.join("filler"), "");
            }
            SpaceLimit::FileSize => limit_files(lane, "unlimited:"),
        }
    }
}

impl Drop for SpaceLimit {
    fn drop(&mut self) {
        if let SpaceLimit::Disk { mount } = self {
            succeeds("umount", &["-l", path_str(mount)]);
        }
    }
}

fn fill_disk(mount: &Path) {
    let mut file = File::create(mount.join("filler")).expect("a file");
    for block in [&[0; 65536][..], &[0; 512], &[0; 1]] {
        while file.write_all(block).is_ok() {}
    }
}

/// Sells on lane `full` until it runs out of space, then sells on lane `other`. After restoring the space,
/// checks that no acknowledged data was lost.
async fn check(store: &Store, full: usize, other: usize, space: &SpaceLimit) {
    let lane = &store.lanes[full];
    for lane in [lane, &store.lanes[other]] {
        sign_in_and_sell(lane).await;
    }
    space.fill(lane);
    let mut receipts = 2;
    let mut lines = 0;
    let mut stopped = None;
    for _ in 0..COMMANDS_MAX {
        let command = match lines {
            0 => scan(ITEM),
            _ => CASH,
        };
        match lane.try_execute(command).await {
            Ok(_) => (receipts, lines) = (receipts + lines, 1 - lines),
            Err(LaneProblem::Stopped { message }) => {
                stopped = Some(message);
                break;
            }
            Err(other) => panic!("{other:?}"),
        }
    }
    let message = stopped.expect("the disk is full");
    assert_contains!(
        message,
        "free up space in",
        path_str(&lane.dir),
        "no acknowledged data was lost"
    );
    lane.wait_for_status(
        "the lane reports why it cannot sell",
        |status| matches!(&status.mode, Mode::Stopped { reason } if reason.contains("free up space in")),
    )
    .await;
    store.lanes[other].sell(ITEM).await;

    space.restore(lane);
    lane.wait_for_status("the lane resumes automatically", |status| {
        !matches!(status.mode, Mode::Stopped { .. })
    })
    .await;
    let view = lane.view().await;
    let kept = view.register.cart.map_or(0, |cart| cart.lines.len());
    assert_eq!(kept, lines, "the cart has exactly the acknowledged scans");
    if lines == 0 {
        lane.scan(ITEM).await;
    }
    lane.pay_cash().await;
    store.wait_connected().await;
    store.assert_complete().await;
    assert_eq!(store.receipt_count().await, receipts as u64 + 2);
}

#[tokio::test]
#[ignore = "needs prlimit; run with --include-ignored"]
async fn a_lane_with_a_full_disk_stops_and_resumes_when_space_is_freed() {
    if !has_program("prlimit") {
        return;
    }

    let mut store = start_store(3, true).await;
    store.lanes[2].stop();
    let dir = store.lane_dir(3);
    let space = SpaceLimit::mount_small_disk(&dir, clone_disk);
    store.lanes[2] = Lane::start(&launcher_via(&IGNORE_XFSZ), &dir, &[]).await;
    store.wait_connected().await;
    let space = space.unwrap_or_else(|| {
        testkit::notice("cannot mount a disk here: limiting the file size instead");
        SpaceLimit::FileSize
    });
    check(&store, 2, 0, &space).await;
    store.lanes[2].stop();
}

/// In a two-lane store the leader is the only voter, so nothing is committed while its disk is full.
#[tokio::test]
#[ignore = "needs prlimit; run with --include-ignored"]
async fn a_leader_with_a_full_disk_resumes_when_space_is_freed() {
    if !has_program("prlimit") {
        return;
    }

    let mut store = start_store(2, false).await;
    // A clean shutdown would hand the vote to lane 2.
    store.lanes[0].kill();
    let dir = store.lane_dir(1);
    store.lanes[0] = Lane::start(&launcher_via(&IGNORE_XFSZ), &dir, &[]).await;
    store.wait_connected().await;
    assert_eq!(store.leader_index().await, 0);
    check(&store, 0, 1, &SpaceLimit::FileSize).await;
}

#[tokio::test]
#[ignore = "needs prlimit; run with --include-ignored"]
async fn a_manager_continues_without_a_voter_whose_disk_stays_full() {
    if !has_program("prlimit") {
        return;
    }

    let mut store = start_store(2, false).await;
    store.lanes[0].kill();
    store.lanes[0] = Lane::start(&launcher_via(&IGNORE_XFSZ), &store.lane_dir(1), &[]).await;
    store.wait_connected().await;
    let [voter, other] = first_lanes(&store);
    other.sign_in_as(Role::Manager).await;
    other.complete_sale("sell 20160 no GC-1 / cash").await;
    store.wait_replicated().await;

    limit_files(voter, "1:");
    other.sell(ITEM).await;
    other
        .wait_for_status("the lane names the voter", |status| {
            status.mode != Mode::Connected && status.waiting_for == [1]
        })
        .await;
    success(run_as_manager(other, "recover", &["--yes"]));
    other.scan(ITEM).await;
    let paid = other.try_commands("with gift-card GC-1").await;
    paid.expect("the card needs no approval");

    limit_files(voter, "unlimited:");
    store.wait_connected().await;
    other.wait_for_exceptions(0).await;
    store.assert_complete().await;
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn a_lane_starts_on_a_full_disk_and_resumes_when_space_is_freed() {
    let mut store = start_store(2, false).await;
    let dir = store.lane_dir(2);
    store.lanes[1].stop();
    let Some(space) = SpaceLimit::mount_small_disk(&dir, clone_disk) else {
        return testkit::skip("permission to mount a disk");
    };
    store.lanes[1].reopen(&[]).await;
    store.lanes[1].sign_in().await;
    for is_clean in [true, false] {
        let lane = &mut store.lanes[1];
        lane.sell(ITEM).await;
        if is_clean {
            lane.stop();
        } else {
            lane.kill();
        }
        space.fill(lane);
        lane.restart().await;
        // After a crash, the write-ahead log may still have room for a few entries.
        if is_clean {
            assert_contains!(lane.status().await.mode, "the disk is full");
            let refused = lane.try_execute(scan(ITEM)).await;
            assert_matches!(refused, Err(LaneProblem::Stopped { .. }));
        }
        space.restore(lane);
        store.wait_connected().await;
        assert_lacks!(store.lanes[1].process.output(), "no window can reach");
    }
    store.lanes[1].sell(ITEM).await;
    store.wait_replicated().await;
    store.assert_verified();
    assert_eq!(store.receipt_count().await, 3);
    store.lanes[1].stop();
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn head_office_revokes_every_kind_of_access_on_a_full_disk() {
    let mut store = start_store(2, true).await;
    store.hq_process().kill();
    let Some(_space) = SpaceLimit::mount_small_disk(&store.hq_dir(), copy_dir) else {
        return testkit::skip("permission to mount a disk");
    };
    store.start_hq().await;

    let run = |store: &Store, line: &str| run_hq_command(store, &Vec::from_iter(line.split(' ')));
    let password = store.write("password", "a long enough password");
    let add_user = format!("user add eve --role admin --password-file {password}");
    success(run(&store, &add_user));
    let issued = success(run(&store, "token create erp --scope read"));
    let stolen = identity(&store.lane_dir(2));

    let revocations = [
        format!("token revoke {}", json_str(&issued["token"]["id"])),
        "user remove eve".to_owned(),
        format!("revoke --store {} --lane {}", stolen.store, stolen.lane),
        format!("revoke --store {} --all-lanes", stolen.store),
    ];
    for revocation in revocations {
        // Other writes use up the room that the write-ahead log still has.
        fill_disk(&store.hq_dir());
        let refused = (0..COMMANDS_MAX)
            .map(|_| run(&store, "token create filler --scope read"))
            .find(|(code, _)| *code != 0);
        assert_fails(refused.expect("the disk is full"), "the disk is full");

        success(run(&store, &revocation));
    }

    // Head office needs space to start.
    store.hq_process().kill();
    write_file(store.hq_dir().join("filler"), "");
    store.start_hq().await;

    let request = http().get(format!("{}/v1/stores", store.hq_url()));
    let response = request.bearer_auth(json_str(&issued["secret"])).send();
    assert_eq!(response.await.expect("a response").status(), 401);

    let users = success(run(&store, "user list"));
    assert_eq!(json_items(&users["users"]).count(), 0);

    let keys = success(run(&store, &format!("keys --store {}", stolen.store)));
    let standings = json_items(&keys["keys"]).map(|key| json_str(&key["standing"]));
    assert_eq!(Vec::from_iter(standings), ["revoked"; 2]);
}
