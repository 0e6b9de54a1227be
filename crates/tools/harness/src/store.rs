//! A store of real processes in a temporary directory, which is kept after a panic.

use std::net::{TcpStream, UdpSocket};
use std::path::{Path, PathBuf};

use api::{LaneStatus, Mode};
use serde_json::Value;
use tempfile::TempDir;

use crate::processes::Process;
use crate::sample::DataFiles;
use crate::wait::wait_for;
use crate::{Lane, Launcher, json_output, path_str};

const NAME: &str = "Test store";

pub struct Store {
    pub lanes: Vec<Lane>,
    /// Head office's process and URL.
    pub hq: Option<(Process, String)>,
    /// The launcher for the next process.
    pub launcher: Launcher,
    /// Whether a joining lane must find the store by multicast, instead of being given addresses.
    pub uses_multicast: bool,
    files: DataFiles,
    reserved_ports: Vec<UdpSocket>,
    // Declared last, so that the processes are killed before their files are deleted.
    pub dir: TempDir,
}

impl Store {
    /// Prepares a directory inside `parent`, without starting anything.
    pub fn new(launcher: Launcher, files: DataFiles, parent: &Path) -> Store {
        Store {
            lanes: Vec::new(),
            hq: None,
            launcher,
            uses_multicast: false,
            files,
            reserved_ports: Vec::new(),
            dir: tempfile::tempdir_in(parent).expect("a temporary folder"),
        }
    }

    /// Starts a store of `count` lanes, and waits until they are connected and have nothing left to send.
    pub async fn start(launcher: Launcher, files: DataFiles, count: usize, with_hq: bool) -> Store {
        let mut store = Store::new(launcher, files, &std::env::temp_dir());
        let mut code = None;
        if with_hq {
            store.start_hq().await;
            code = Some(store.enrollment_code(&[]).await);
        }

        store.create(code.as_deref()).await;
        for number in 2..=count {
            store.join_lane(number).await;
        }
        store.wait_connected().await;
        store.wait_uploaded().await;
        store
    }

    /// Starts a second store, which has one lane and shares this store's head office.
    pub async fn start_branch(&self) -> Store {
        let mut branch = Store::new(
            self.launcher.clone(),
            self.files.clone(),
            &std::env::temp_dir(),
        );
        branch.create(Some(&self.enrollment_code(&[]).await)).await;
        branch.wait_connected().await;
        branch.lanes[0].wait_uploaded().await;
        branch
    }

    /// Returns a code with which one store can enroll at this store's head office.
    pub async fn enrollment_code(&self, options: &[&str]) -> String {
        let options = [&["--name", NAME], options].concat();
        let code = self
            .launcher
            .enrollment_code(&self.hq_dir(), &options)
            .await;
        code.expect("a code")
    }

    /// Creates the store with its first lane, and imports its data files.
    pub async fn create(&mut self, hq_code: Option<&str>) {
        let dir = self.lane_dir(1);
        let created = self.launcher.create_store(&dir, NAME, hq_code).await;
        created.expect("a store");

        let lane = Lane::start(&self.launcher, &dir, &[]).await;
        for (kind, text) in &self.files {
            lane.import(kind, text).await;
        }
        self.lanes.push(lane);
    }

    /// Joins a new lane to the store and starts it.
    pub async fn join_lane(&mut self, number: usize) {
        let mut invitation = self.lanes[0].invite().await;
        if self.uses_multicast {
            invitation.addresses.clear();
        }

        let dir = self.lane_dir(number);
        let name = format!("Lane {number}");
        let options = ["--lane-name", &name];
        let joined = self
            .launcher
            .join(&dir, &invitation.code, &invitation.addresses, &options)
            .await;
        joined.expect("the lane joins");

        self.lanes
            .push(Lane::start(&self.launcher, &dir, &[]).await);
    }

    /// Returns a path inside the store's directory.
    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    pub fn lane_dir(&self, number: usize) -> PathBuf {
        self.path(&format!("lane-{number}"))
    }

    pub fn hq_dir(&self) -> PathBuf {
        self.path("hq")
    }

    /// Writes a file in the store's directory, and returns its path.
    pub fn write(&self, name: &str, content: &str) -> String {
        let file = self.path(name);
        std::fs::write(&file, content).expect("the folder is writable");
        path_str(&file).to_owned()
    }

    /// Returns an address that stays free while its server is down.
    ///
    /// The port is below the ephemeral range, so the system never hands it out. Other stores, in any process, skip
    /// it because this one holds the UDP port with the same number.
    pub fn reserve_address(&mut self) -> String {
        for port in 20_000 + std::process::id() % 10_000..32_000 {
            let address = format!("127.0.0.1:{port}");
            if let Ok(reservation) = UdpSocket::bind(&address)
                && TcpStream::connect(&address).is_err()
            {
                self.reserved_ports.push(reservation);
                return address;
            }
        }
        panic!("no port is free");
    }

    /// Starts head office, reusing its port if it ran before.
    pub async fn start_hq(&mut self) {
        let address = match self.hq.take() {
            Some((_, url)) => url.replace("http://", ""),
            None => self.reserve_address(),
        };
        self.start_hq_at(&address).await;
    }

    pub async fn start_hq_at(&mut self, address: &str) {
        let process = self
            .launcher
            .spawn("hq", &self.hq_dir(), &["--listen", address, "--json"])
            .expect("the binary runs");
        process.wait_running().await;
        self.hq = Some((process, format!("http://{address}")));
    }

    pub fn hq_url(&self) -> String {
        self.hq.as_ref().expect("a head office").1.clone()
    }

    pub fn hq_process(&mut self) -> &mut Process {
        &mut self.hq.as_mut().expect("a head office").0
    }

    /// Waits until `condition` holds for every lane in the same round. Its second argument is the first lane's status.
    async fn wait_for_all(
        &self,
        description: &str,
        condition: impl Fn(&LaneStatus, &LaneStatus) -> bool,
    ) {
        let statuses = async || {
            let mut all = Vec::new();
            for lane in &self.lanes {
                all.push(lane.status().await);
            }
            all
        };
        wait_for(description, statuses, |all| {
            all.iter().all(|status| condition(status, &all[0]))
        })
        .await;
    }

    /// Waits until the lanes are one quorum and have the same state, in which each of them has started. Any lane
    /// can then be stopped. While robots are selling, use [`Store::wait_for_one_quorum`] instead.
    pub async fn wait_connected(&self) {
        self.wait_replicated().await;
        self.wait_for_one_quorum().await;
    }

    /// Waits until every lane can reach every peer, follows the same leader, and has received the items.
    pub async fn wait_for_one_quorum(&self) {
        let count = self.lanes.len();
        let voters = match count {
            0..=2 => 1,
            3..=4 => 3,
            _ => 5,
        };

        self.wait_for_all("the lanes are connected", |status, first| {
            status.mode == Mode::Connected
                && status.lanes.len() == count
                && status.lanes.iter().all(|lane| lane.reachable)
                && status.lanes.iter().filter(|lane| lane.voter).count() == voters
                && status.leader.is_some()
                && status.term == first.term
                && status.items > 0
                && !status.warnings.concat().contains("working without")
        })
        .await;
    }

    /// Returns the indexes of all lanes except those in `excluded`.
    pub fn other_indexes(&self, excluded: &[usize]) -> Vec<usize> {
        let all = 0..self.lanes.len();
        all.filter(|index| !excluded.contains(index)).collect()
    }

    pub async fn leader_index(&self) -> usize {
        self.wait_for_leader_among(&self.other_indexes(&[])).await
    }

    /// Waits until one of these lanes is a leader with a quorum, and returns its index.
    pub async fn wait_for_leader_among(&self, indexes: &[usize]) -> usize {
        let find = async || {
            for &index in indexes {
                let lane = &self.lanes[index];
                let status = lane.launcher.call(lane.client.status()).await;
                if status.is_ok_and(|status| status.is_leader && status.mode == Mode::Connected) {
                    return Some(index);
                }
            }
            None
        };
        wait_for("a lane leads", find, Option::is_some)
            .await
            .expect("a leader")
    }

    /// Waits until every lane has applied every other lane's entries.
    pub async fn wait_replicated(&self) {
        self.wait_for_all("the lanes have the same state", |status, first| {
            status.unreplicated_entries == 0
                && status.applied_index == first.applied_index
                && status.state_hash == first.state_hash
        })
        .await;
    }

    /// Waits until every lane's entries have reached both its peers and head office.
    pub async fn wait_uploaded(&self) {
        self.wait_replicated().await;
        if self.hq.is_some() {
            self.lanes[self.leader_index().await].wait_uploaded().await;
        }
    }

    /// Returns the number of receipts in the store's totals.
    pub async fn receipt_count(&self) -> u64 {
        self.lanes[0].total("receipts", None).await.cast_unsigned()
    }

    /// Runs `verify` on all data directories, and returns its exit code and report.
    pub fn verify(&self) -> (i32, Value) {
        let hq = self.hq_dir();
        let mut arguments = vec!["verify", "--json"];
        arguments.extend(self.lanes.iter().map(|lane| path_str(&lane.dir)));
        if self.hq.is_some() {
            arguments.extend(["--hq", path_str(&hq)]);
        }
        json_output(&self.launcher.output(&arguments))
    }

    pub fn assert_verified(&self) {
        let (code, report) = self.verify();
        assert!(code == 0 && report["ok"] == true, "{report:#}");
    }

    /// Waits until all entries are uploaded, and then verifies the store.
    pub async fn assert_complete(&self) {
        self.wait_uploaded().await;
        self.assert_verified();
    }
}

impl Drop for Store {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.dir.disable_cleanup(true);
            eprintln!(
                "the store and its logs are kept in {}",
                self.dir.path().display()
            );
        }
    }
}
