//! Damage to a lane's files, judged from outside: the lane keeps its number, never reuses a receipt number, and
//! never exports anything but what was sold.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use lane_http::LaneClient;

use crate::common::*;

/// A store whose last lane has a bad disk.
struct Patient {
    store: Store,
    index: usize,
    dir: PathBuf,
    receipts: BTreeSet<String>,
    /// The lane's receipts, as exported after the last sale.
    exported: String,
}

const BIT: &[u8] = &[1];
/// More damage than a checksum can correct.
const BURST: &[u8] = &[0x55; 16];

impl Patient {
    async fn start(lanes: usize, with_hq: bool) -> Patient {
        let overrides = format!(
            "{},scrub_interval_ms=300,checkpoint_entries=2",
            overrides::FAST
        );
        let store = start_store_with(lanes, with_hq, &overrides).await;
        store.lanes[lanes - 1].sign_in().await;
        let mut patient = Patient {
            dir: store.lane_dir(lanes),
            store,
            index: lanes - 1,
            receipts: BTreeSet::new(),
            exported: String::new(),
        };
        patient.sell().await;
        patient
    }

    fn export(&self) -> Option<String> {
        super::segments::export(&self.store.lanes[self.index]).ok()
    }

    /// Makes a sale, checks it and all earlier ones, and returns its receipt number.
    async fn sell(&mut self) -> String {
        let lane = &self.store.lanes[self.index];
        let id = lane.sell(ITEM).await.id.to_string();
        assert!(id.starts_with(&format!("{}-", self.index + 1)), "{id}");
        assert!(self.receipts.insert(id.clone()), "{id} was reused");
        self.store.wait_uploaded().await;
        assert_eq!(self.store.receipt_count().await, self.receipts.len() as u64);
        let exported = self.export().expect("an export");
        assert!(
            exported.starts_with(&self.exported) && exported.contains(&id),
            "{exported}"
        );
        self.exported = exported;
        id
    }

    fn stop(&mut self) {
        self.store.lanes[self.index].stop();
        // The process may exit before its last checkpoint. A write-ahead log would hide damage to the file.
        for file in ["journal.db", "raft.db", "store.db", "customers.db"] {
            let database = storage::open_checked(self.dir.join(file)).expect("a database");
            database
                .query_row("PRAGMA wal_checkpoint(TRUNCATE)", [], |_| Ok(()))
                .expect("a checkpoint");
        }
    }

    fn kill(&mut self) {
        self.store.lanes[self.index].kill();
    }

    async fn restart(&mut self) {
        self.store.lanes[self.index].restart().await;
    }

    fn xor(&self, file: impl AsRef<Path>, at: usize, bits: &[u8]) {
        let file = fs::File::options()
            .read(true)
            .write(true)
            .open(self.dir.join(file))
            .expect("the file exists");
        for (bits, at) in bits.iter().zip(at as u64..) {
            let mut byte = [0];
            if file.read_exact_at(&mut byte, at).is_ok() {
                file.write_all_at(&[byte[0] ^ bits], at).expect("a write");
            }
        }
    }

    /// Damages the byte after `text`, once in every page of `file` that contains it.
    fn damage_after(&self, file: &str, text: &str, bits: &[u8]) {
        let bytes = fs::read(self.dir.join(file)).expect("the file exists");
        let mut places: Vec<_> = (0..bytes.len())
            .filter(|at| bytes[..*at].ends_with(text.as_bytes()))
            .collect();
        places.dedup_by(|at, earlier| {
            if file.ends_with("-wal") {
                *at - *earlier < 4200
            } else {
                *at / 4096 == *earlier / 4096
            }
        });
        assert!(!places.is_empty(), "{file} does not contain {text}");
        for at in places {
            self.xor(file, at, bits);
        }
    }

    /// Waits until the lane reports a repair, following it through its own restarts.
    async fn wait_for_report(&mut self, text: &str) {
        let lane = &mut self.store.lanes[self.index];
        let warnings = async || {
            lane.client = LaneClient::from_dir(&lane.dir).ok()?;
            Some(lane.client.status().await.ok()?.warnings)
        };
        wait_for(text, warnings, |warnings| {
            warnings
                .iter()
                .flatten()
                .any(|it| it.contains("repaired it") && it.contains(text))
        })
        .await;
    }

    /// Damages the headers of databases while the lane is stopped, and checks that it recovers.
    async fn check_rebuilds(&mut self, files: &[&str], bits: &[u8]) {
        self.stop();
        for file in files {
            self.xor(file, 3, bits);
        }
        self.check_recovers(files).await;
    }

    /// Starts the stopped lane, and checks that it reports these repairs and works again.
    async fn check_recovers(&mut self, reports: &[&str]) -> String {
        let _ = fs::remove_file(self.dir.join("repairs.json"));
        self.restart().await;
        for report in reports {
            self.wait_for_report(report).await;
        }
        self.store.wait_connected().await;
        self.sell().await
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_lane_on_its_own_rebuilds_every_database() {
    let mut lane = Patient::start(1, false).await;
    for (files, bits) in [
        (&["raft.db"][..], BIT),
        (&["raft.db", "store.db"], BURST),
        (&["raft.db"], BURST),
        // This time there is a snapshot.
        (&["raft.db", "store.db"], BURST),
        (&["journal.db"], BURST),
    ] {
        lane.check_rebuilds(files, bits).await;
    }
    // Only the journal is left, although the store is no longer in its first epoch.
    lane.stop();
    for file in storage::SNAPSHOT_FILES.into_iter().chain(["store.db"]) {
        let _ = fs::remove_file(lane.dir.join(file));
    }
    lane.check_recovers(&["store.db", "raft.db"]).await;
    lane.store.assert_verified();
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn flipped_bits_change_no_number_and_no_total() {
    let mut lane = Patient::start(3, false).await;
    lane.sell().await;
    lane.stop();
    lane.damage_after("lane.toml", "number = ", BIT);
    lane.xor("lane.key", 9, BIT);
    lane.damage_after("register.checkpoint", "receipts", &[2]);
    lane.damage_after("journal.db", "total", BIT);
    // The receipt may be in a compressed record, so damage every page.
    let state = fs::metadata(lane.dir.join("store.db")).expect("the file exists");
    for at in (2000..state.len() as usize).step_by(4096) {
        lane.xor("store.db", at, BIT);
    }
    assert_eq!(lane.export().as_ref(), Some(&lane.exported));
    let id = lane
        .check_recovers(&[
            "lane.toml",
            "register.checkpoint",
            "lane.key",
            "journal.db",
            "store.db",
        ])
        .await;
    // After a crash, the newest receipt is only in the write-ahead log.
    lane.kill();
    lane.damage_after("journal.db-wal", &id[..5], BIT);
    lane.xor("raft.db-wal", 17, BIT);
    assert_eq!(lane.export().as_ref(), Some(&lane.exported));
    assert_eq!(
        lane.check_recovers(&["journal.db", "raft.db"]).await,
        "3-000004"
    );
    lane.store.assert_verified();
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_lane_repairs_worse_damage_from_its_peers() {
    let mut lane = Patient::start(3, false).await;
    lane.stop();
    lane.damage_after("journal.db", "3-000001", BURST);
    assert!(lane.export().is_none_or(|export| export == lane.exported));
    lane.check_recovers(&["journal.db"]).await;
    // The lane crashes as a voter.
    lane.kill();
    lane.xor("raft.db-wal", 100, BURST);
    lane.check_recovers(&["raft.db"]).await;
    // The scrubber finds this, and the lane restarts itself.
    lane.damage_after("store.db", &plain_items(9)[8], BURST);
    lane.wait_for_report("store.db").await;
    lane.store.wait_connected().await;
    lane.check_rebuilds(
        &["journal.db", "raft.db", "store.db", "customers.db"],
        BURST,
    )
    .await;
    lane.store.assert_verified();
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_lane_without_peers_gets_its_journal_back_from_head_office() {
    let mut lane = Patient::start(1, true).await;
    lane.check_rebuilds(&["journal.db", "raft.db", "store.db"], BURST)
        .await;
    lane.store.assert_verified();

    // Without a clean shutdown, more than one damaged page can hide the end of the journal.
    lane.stop();
    fs::remove_file(lane.dir.join("journal.end")).expect("a clean shutdown");
    for page in 0..3 {
        lane.xor("journal.db", page * 4096 + 3, BURST);
    }
    let store = &mut lane.store;
    store.lanes[0] = start_successor(&store.launcher, &lane.dir).await;
    sign_in_and_sell(&store.lanes[0]).await;
    store.wait_connected().await;
    store.assert_complete().await;
    assert_eq!(store.receipt_count().await, 3);
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_unsent_sales_on_a_damaged_copy_of_a_disk_count() {
    let mut lane = Patient::start(3, false).await;
    lane.store.lanes[..2].iter_mut().for_each(Lane::kill);
    lane.store.lanes[2].wait_offline().await;
    lane.store.lanes[2].sell(ITEM).await;
    lane.stop();
    lane.xor("journal.db", 3, BURST);

    let store = &mut lane.store;
    let copy = store.path("copy");
    copy_dir(&lane.dir, &copy);
    store.lanes[2] = start_successor(&store.launcher, &copy).await;
    for peer in &mut store.lanes[..2] {
        peer.restart().await;
    }

    let receipts = async || store.lanes[0].total("receipts", Some(3)).await;
    wait_for("both sales count", receipts, |count| *count == 2).await;
}

/// `LANEMESH_BIT_FLIPS` sets the number of flips, and `LANEMESH_SEED` varies them.
#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn random_bit_flips_do_no_harm() {
    let setting =
        |name, default| std::env::var(name).map_or(default, |text| text.parse().expect("a number"));
    let flips = setting("LANEMESH_BIT_FLIPS", 6_u64);
    let mut rng = fastrand::Rng::with_seed(setting("LANEMESH_SEED", 1));
    for lanes in [1, 3] {
        let mut lane = Patient::start(lanes, false).await;
        for flip in 0..flips / 2 {
            // Every third flip hits a running lane, which is killed after its next sale.
            match flip % 3 {
                0 => lane.stop(),
                1 => lane.kill(),
                _ => {}
            }
            let files = stored_files(&lane.dir, flip % 3 == 2);
            let (file, len) = files.iter().nth(rng.usize(..files.len())).expect("a file");
            let at = rng.usize(..*len);
            let bit = rng.usize(..8);
            println!("flip {flip}: bit {bit} of byte {at} in {}", file.display());
            lane.xor(file, at, &[1 << bit]);
            assert_eq!(lane.export().as_ref(), Some(&lane.exported));
            if flip % 3 == 2 {
                lane.sell().await;
                lane.kill();
            }
            lane.restart().await;
            lane.sell().await;
        }
        lane.store.assert_verified();
    }
}

/// Returns each file that holds data, with its length up to the last byte that is not zero.
fn stored_files(dir: &Path, is_running: bool) -> BTreeMap<PathBuf, usize> {
    // While the lane runs, these are shared memory or about to disappear.
    let is_transient = |path: &PathBuf| {
        ["-shm", ".new", "-corrected"]
            .iter()
            .any(|end| path_str(path).ends_with(end))
    };
    let stored = paths_in(dir).filter(|path| !(is_running && is_transient(path)));
    let sized = stored.filter_map(|path| {
        let last = fs::read(&path).ok()?.iter().rposition(|byte| *byte != 0)?;
        Some((path, last + 1))
    });
    sized.collect()
}
