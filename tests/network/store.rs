//! A test store in which head office and each lane run on separate hosts. Lanes discover each other by
//! multicast only.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::time::{Duration, Instant};

use api::API_ADDRESS_FILE;
use api::{LaneStatus, Mode};
use harness::processes::Process;
use harness::sample;
use lane_http::LaneClient;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::Value;
use tempfile::TempDir;
use testkit::overrides;

use crate::lan::{Host, INITIAL_NETWORK, Lan, lan};
use crate::robots::Robots;

/// The timeout for any single wait, generous enough for a busy machine.
pub const TIMEOUT: Duration = Duration::from_secs(90);
pub const POLL_INTERVAL: Duration = Duration::from_millis(50);
const HQ_PORT: u16 = 7800;
const LANEMESH: &str = env!("CARGO_BIN_EXE_lanemesh");
/// The number of log lines to show when a test fails. They are taken from the end of the lane's log.
const LOG_LINES_SHOWN: usize = 30;

pub fn path_str(path: &Path) -> &str {
    path.to_str().expect("temporary paths are valid UTF-8")
}

pub fn runtime() -> tokio::runtime::Runtime {
    tokio::runtime::Runtime::new().expect("a runtime")
}

fn run_checked(mut command: Command) -> Output {
    let output = command
        .stdin(Stdio::null())
        .output()
        .expect("the binary runs");
    assert!(output.status.success(), "{command:?}: {output:?}");
    output
}

/// Runs a `lanemesh` command that does not need the network.
pub fn run_lanemesh(arguments: &[&str]) -> Output {
    let mut command = Command::new(LANEMESH);
    command.args(arguments);
    run_checked(command)
}

/// Starts `lanemesh` on a host. It exits automatically when this process does.
fn start(host: &Host, dir: &Path, arguments: &[&str], overrides: &str) -> Process {
    let mut program = host.command(LANEMESH);
    program.env(overrides::ENV_VAR, overrides);
    program.envs(overrides::NO_OFFICE);
    program.args(arguments).arg("--until-stdin-closes");
    Process::start(program, &dir.with_extension("out")).expect("the binary runs")
}

fn send_signal(process: &Process, signal: Signal) {
    // `ip netns exec` execs the program, so the child process is the lane itself.
    let pid = i32::try_from(process.pid()).expect("a process id");
    kill(Pid::from_raw(pid), signal).expect("a child can be sent signals");
}

/// A running lane.
pub struct Lane {
    // Declared before `host`, so that the process is dropped before its namespace.
    pub process: Process,
    pub host: Host,
    pub number: u64,
    pub dir: PathBuf,
    /// The lane's API client. It must be used on the lane's host, because the API listens on loopback.
    pub client: LaneClient,
}

impl Lane {
    pub async fn start(
        host: Host,
        number: u64,
        dir: PathBuf,
        options: &[&str],
        overrides: &str,
    ) -> Lane {
        let process = start(
            &host,
            &dir,
            &[&["lane", path_str(&dir)], options].concat(),
            overrides,
        );
        let client = Lane::wait_for_api(&host, &dir, &process).await;
        Lane {
            process,
            host,
            number,
            dir,
            client,
        }
    }

    async fn wait_for_api(host: &Host, dir: &Path, process: &Process) -> LaneClient {
        let started = Instant::now();
        loop {
            if let Ok(client) = LaneClient::from_dir(dir) {
                let probe = client.clone();
                if host.run(async move { probe.status().await }).await.is_ok() {
                    return client.with_authorization(sample::manager_credentials());
                }
            }
            let waited = started.elapsed();
            assert!(waited < TIMEOUT, "no response: {}", process.output());
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Shuts the lane down cleanly and waits for it to exit.
    pub fn close(&mut self) {
        send_signal(&self.process, Signal::SIGTERM);
        let started = Instant::now();
        while self.process.exit_status().is_none() {
            let output = self.process.output();
            assert!(
                started.elapsed() < TIMEOUT,
                "the lane did not exit: {output}"
            );
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Suspends the process, simulating a hung machine.
    pub fn freeze(&self) {
        send_signal(&self.process, Signal::SIGSTOP);
    }

    pub fn thaw(&self) {
        send_signal(&self.process, Signal::SIGCONT);
    }

    /// Returns the lane's resident memory.
    pub fn resident_bytes(&self) -> u64 {
        let bytes = self.process.resident_bytes();
        bytes.expect("the process runs")
    }

    /// Restarts the lane after it was closed.
    pub async fn restart(&mut self) {
        self.restart_with(&[], &[]).await;
    }

    /// Like `restart`, but with environment variables (`NAME=value`) and command-line options.
    pub async fn restart_with(&mut self, variables: &[&str], options: &[&str]) {
        let _ = std::fs::remove_file(self.dir.join(API_ADDRESS_FILE));
        // Ignore SIGXFSZ, so that exceeding a file size limit makes the write fail instead of killing the
        // lane.
        let mut program = self.host.command("env");
        program.env(overrides::ENV_VAR, overrides::FAST);
        program.envs(overrides::NO_OFFICE);
        program.arg("--ignore-signal=XFSZ").args(variables);
        program
            .args([
                LANEMESH,
                "lane",
                path_str(&self.dir),
                "--until-stdin-closes",
            ])
            .args(options);
        self.process =
            Process::start(program, &self.dir.with_extension("out")).expect("the binary runs");
        self.client = Lane::wait_for_api(&self.host, &self.dir, &self.process).await;
        let client = self.client.clone();
        self.host
            .run(async move { sample::unlock(&client).await })
            .await;
    }

    pub async fn status(&self) -> LaneStatus {
        let client = self.client.clone();
        let status = self.host.run(async move { client.status().await }).await;
        status.expect("the lane answers")
    }

    pub async fn wait_for_status(&self, description: &str, settled: impl Fn(&LaneStatus) -> bool) {
        let started = Instant::now();
        loop {
            let status = self.status().await;
            if settled(&status) {
                return;
            }
            assert!(
                started.elapsed() < TIMEOUT,
                "not within {TIMEOUT:?}: {description}\n{status:#?}\n{}",
                self.log()
            );
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Returns the end of the lane's log.
    fn log(&self) -> String {
        let files = std::fs::read_dir(self.dir.join("logs"))
            .into_iter()
            .flatten()
            .flatten();
        let texts = files.filter_map(|file| std::fs::read_to_string(file.path()).ok());
        let text: String = texts.collect();
        let lines: Vec<&str> = text.lines().collect();
        lines[lines.len().saturating_sub(LOG_LINES_SHOWN)..].join("\n")
    }

    /// Returns how many receipts this lane has applied, grouped by the lane that issued them.
    pub async fn applied_receipt_counts(&self) -> BTreeMap<u64, u64> {
        let client = self.client.clone();
        let totals = self.host.run(async move { client.totals().await }).await;
        let totals = totals.expect("the lane answers");
        let rows = totals.as_array().expect("rows").iter();
        rows.map(|row| {
            let number = row["lane_number"].as_u64().expect("a lane's number");
            (number, row["total"]["receipts"].as_u64().expect("a count"))
        })
        .collect()
    }
}

/// A store with lanes 1, 2, … and a head office, each on its own host.
pub struct Store {
    pub lanes: Vec<Lane>,
    hq: Process,
    pub hq_host: Host,
    pub lan: Lan,
    dir: TempDir,
    /// The test overrides (such as shorter timeouts) with which new lanes start.
    pub overrides: &'static str,
}

impl Store {
    /// Starts a store with the sample data and waits until its lanes are connected. Returns `None` if this
    /// machine cannot create the network.
    pub async fn start(count: usize) -> Option<Store> {
        Store::start_with_overrides(count, overrides::FAST).await
    }

    pub async fn start_with_overrides(count: usize, overrides: &'static str) -> Option<Store> {
        let mut lan = lan()?;
        let dir = tempfile::tempdir().expect("a temporary folder");
        let hq_host = lan.add_host();
        let hq = start_hq(&hq_host, &dir.path().join("hq"));
        let mut store = Store {
            lanes: Vec::new(),
            hq,
            hq_host,
            lan,
            dir,
            overrides,
        };
        store.create().await;
        for number in 2..=count as u64 {
            store.join_lane(number).await;
        }
        store.wait_connected().await;
        Some(store)
    }

    fn lane_dir(&self, number: u64) -> PathBuf {
        self.dir.path().join(format!("lane-{number}"))
    }

    /// Creates the first lane and imports the sample data.
    async fn create(&mut self) {
        let dir = self.lane_dir(1);
        let address = self.hq_host.address_in(INITIAL_NETWORK);
        let hq = self.dir.path().join("hq");
        let url = format!("https://{address}:{HQ_PORT}");
        let mut enroll = self.hq_host.command(LANEMESH);
        enroll.args(["hq", "enroll", "--dir", path_str(&hq)]);
        enroll.args(["--name", "Test store", "--url", &url]);
        let code = String::from_utf8(run_checked(enroll).stdout).expect("a code");
        let host = self.lan.add_host();
        let mut create = host.command(LANEMESH);
        create.args(["store", "create", path_str(&dir), "--name", "Test store"]);
        create.args(["--hq-code", code.trim()]);
        run_checked(create);
        let lane = Lane::start(host, 1, dir, &[], self.overrides).await;
        for file in sample::SAMPLE_FILES {
            let client = lane.client.clone();
            let bytes = file.text.as_bytes().to_vec();
            let imported = lane.host.run(async move {
                let imported = client.import(Some(file.kind), bytes, &mut |_| ()).await;
                imported.map_err(|error| error.to_string())
            });
            let report = imported.await.expect("the sample store imports");
            assert_eq!(report["problem_count"], 0, "{report}");
        }
        self.lanes.push(lane);
    }

    /// Publishes a file at head office.
    pub fn publish(&self, name: &str, content: &str) {
        let file = self.dir.path().join(name);
        let office = self.dir.path().join("hq");
        std::fs::write(&file, content).expect("the folder can be written");
        let mut publish = self.hq_host.command(LANEMESH);
        publish.args(["hq", "publish", path_str(&file), "--dir", path_str(&office)]);
        run_checked(publish);
    }

    /// Creates an invitation and returns its code.
    pub async fn invite(&self) -> String {
        let first = &self.lanes[0];
        let client = first.client.clone();
        let invited = first.host.run(async move { client.invite().await });
        invited.await.expect("a code").code
    }

    /// Returns the name under which the lanes announce the store.
    pub async fn announced_name(&self) -> String {
        let first = &self.lanes[0];
        let client = first.client.clone();
        let view = first.host.run(async move { client.view().await });
        view.await.expect("the lane answers").store.short()
    }

    /// Adds a lane, giving it only the invitation code.
    pub async fn join_lane(&mut self, number: u64) {
        let dir = self.lane_dir(number);
        let code = self.invite().await;
        let host = self.lan.add_host();
        let mut join = host.command(LANEMESH);
        join.args(["join", path_str(&dir), "--code", &code]);
        join.args(["--lane-name", &format!("Lane {number}")]);
        run_checked(join);
        self.lanes
            .push(Lane::start(host, number, dir, &[], self.overrides).await);
    }

    /// Waits until every lane can reach every peer and has a quorum.
    pub async fn wait_connected(&self) {
        let count = self.lanes.len();
        let voters = match count {
            0..=2 => 1,
            3..=4 => 3,
            _ => 5,
        };
        for lane in &self.lanes {
            lane.wait_for_status("the lanes are connected", |status| {
                status.mode == Mode::Connected
                    && status.lanes.len() == count
                    && status.lanes.iter().all(|lane| lane.reachable)
                    && status.lanes.iter().filter(|lane| lane.voter).count() == voters
                    && status.leader.is_some()
                    && status.items > 0
            })
            .await;
        }
    }

    /// Returns the index of the leader.
    pub async fn leader_index(&self) -> usize {
        let all: Vec<usize> = (0..self.lanes.len()).collect();
        self.wait_for_leader_among(&all).await
    }

    /// Waits until one of these lanes is a leader with a quorum, and returns its index.
    pub async fn wait_for_leader_among(&self, indexes: &[usize]) -> usize {
        let started = Instant::now();
        loop {
            for index in indexes {
                let status = self.lanes[*index].status().await;
                if status.is_leader && status.mode == Mode::Connected {
                    return *index;
                }
            }
            assert!(
                started.elapsed() < TIMEOUT,
                "none of {indexes:?} is the leader"
            );
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Returns the indexes of all lanes except those in `excluded`.
    pub fn other_indexes(&self, excluded: &[usize]) -> Vec<usize> {
        let all = 0..self.lanes.len();
        all.filter(|index| !excluded.contains(index)).collect()
    }

    /// Stops the robots and waits for the lanes to reconnect. Then asserts that each receipt appears exactly
    /// once in the journal, in the totals and at head office. Call this at the end of a test, after all
    /// faults have ended.
    pub async fn assert_all_counted(&self, robots: Robots) {
        self.assert_counted(robots.finish().await).await;
    }

    /// Like `assert_all_counted`, but for receipts that were already collected from the robots.
    pub async fn assert_counted(&self, mut receipts: Vec<String>) {
        receipts.sort();
        self.wait_connected().await;
        for lane in &self.lanes {
            let description = "the store has all of this lane's entries";
            lane.wait_for_status(description, |status| status.unreplicated_entries == 0)
                .await;
        }
        let leader = &self.lanes[self.leader_index().await];
        let description = "head office has everything";
        leader
            .wait_for_status(description, |status| status.hq.lag_entries == 0)
            .await;
        self.assert_verified();
        let counted: u64 = leader.applied_receipt_counts().await.values().sum();
        assert_eq!(counted, receipts.len() as u64, "receipts in the totals");
        for lane in &self.lanes {
            // Journal replicas are sent separately from the Raft log, and can lag behind it after a fault.
            let started = Instant::now();
            while self.journaled_receipts(lane) != receipts && started.elapsed() < TIMEOUT {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
            assert_eq!(
                self.journaled_receipts(lane),
                receipts,
                "{}",
                lane.dir.display()
            );
        }
        println!("{} receipts, each counted once", receipts.len());
    }

    pub fn assert_verified(&self) {
        let hq = self.dir.path().join("hq");
        let mut arguments = vec!["verify", "--json", "--hq", path_str(&hq)];
        arguments.extend(self.lanes.iter().map(|lane| path_str(&lane.dir)));
        let mut verify = Command::new(LANEMESH);
        let output = verify.args(arguments).output().expect("the binary runs");
        let report = serde_json::from_slice::<Value>(&output.stdout).expect("JSON");
        assert_eq!(report["ok"], true, "{report:#}");
        assert!(output.status.success(), "{output:?}");
    }

    /// Returns the receipts from all lanes in sorted order. They are read from the journals stored on `lane`.
    pub fn journaled_receipts(&self, lane: &Lane) -> Vec<String> {
        let out = lane.dir.with_extension("jsonl");
        run_lanemesh(&["export", path_str(&lane.dir), "--out", path_str(&out)]);
        let journal = std::fs::read_to_string(out).expect("the export is text");
        let mut receipts: Vec<String> = journal
            .lines()
            .filter_map(|line| {
                let entry: Value = serde_json::from_str(line).expect("JSON lines");
                let id = entry["fact"]["Register"]["event"]["completed"]["receipt"]["id"].as_str();
                id.map(str::to_owned)
            })
            .collect();
        receipts.sort();
        receipts
    }
}

impl Drop for Store {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.dir.disable_cleanup(true);
            eprintln!("the store is kept: {}", self.dir.path().display());
            eprintln!("head office output: {}", self.hq.output());
        }
    }
}

fn start_hq(host: &Host, dir: &Path) -> Process {
    let listen = format!("0.0.0.0:{HQ_PORT}");
    let process = start(
        host,
        dir,
        &["hq", path_str(dir), "--listen", &listen, "--json"],
        overrides::NONE,
    );
    let started = Instant::now();
    while !process.output().contains("\"running\":true") {
        let waited = started.elapsed();
        assert!(waited < TIMEOUT, "no head office: {}", process.output());
        std::thread::sleep(POLL_INTERVAL);
    }
    process
}
