//! A test store of real processes in a temporary directory, driven through the lanes' API.

use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use api::{CommandOutput, CommandRequest, LaneProblem, LaneStatus, LaneView, Mode};
use catalog::{EmployeeId, Role};
use harness::processes::{LaneProcess, Process};
use harness::sample;
use lane_http::LaneClient;
use model::{ItemCommand, Pin, SessionCommand, TenderCommand};
use serde_json::Value;
use tempfile::TempDir;
use testkit::overrides;

/// The timeout for any single wait, generous enough for a busy machine.
pub const TIMEOUT: Duration = Duration::from_secs(60);
/// Options for a `join` that is given addresses. Over multicast, it would spend its time on other tests' stores.
pub const JOIN_OPTIONS: [&str; 3] = ["--no-mdns", "--wait", "120"];
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Returns a command for the binary under test.
pub fn lanemesh_command() -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_lanemesh"));
    // Only the back office's own tests pay for its process.
    if env!("CARGO_CRATE_NAME") != "office" {
        command.envs(overrides::NO_OFFICE);
    }
    command
}

/// Runs a command to completion.
pub fn run_lanemesh(arguments: &[&str]) -> Output {
    lanemesh_command()
        .args(arguments)
        .stdin(Stdio::null())
        .output()
        .expect("the binary runs")
}

/// Runs a command with `--json`, and returns its exit code and the object that it printed.
pub fn run_json(arguments: &[&str]) -> (i32, Value) {
    let output = run_lanemesh(&[arguments, &["--json"]].concat());
    let stdout = String::from_utf8_lossy(&output.stdout).into_owned();
    let value = serde_json::from_str(&stdout).unwrap_or_else(|error| {
        let printed = String::from_utf8_lossy(&output.stderr);
        panic!("{arguments:?} printed no JSON ({error}): {stdout}\n{printed}")
    });
    (output.status.code().unwrap_or(-1), value)
}

/// Appends the credentials of the sample store's first manager to `arguments`. `arguments[1]` must be a
/// lane's data directory.
pub fn with_manager_auth<'a>(arguments: &[&'a str]) -> Vec<&'a str> {
    let file = Path::new(arguments[1]).with_extension("manager-pin");
    let manager = sample::employees().swap_remove(0);
    std::fs::write(&file, manager.pin).expect("the temporary folder can be written");
    let number: &str = manager.number.leak();
    let file: &str = path_str(&file).to_owned().leak();
    [arguments, &["--manager", number, "--pin-file", file]].concat()
}

pub fn runtime() -> tokio::runtime::Runtime {
    tokio::runtime::Runtime::new().expect("a runtime")
}

pub fn path_str(path: &Path) -> &str {
    path.to_str().expect("temporary paths are valid UTF-8")
}

/// Starts `lanemesh`, writing its output to `<dir>.out`.
pub fn start(dir: &Path, arguments: &[&str]) -> Process {
    let mut program = lanemesh_command();
    program.args(arguments);
    Process::start(program, &dir.with_extension("out")).expect("the binary runs")
}

/// Returns an unused address for a server that will be restarted. Its port is below the ephemeral range, so the
/// system cannot give it to another process while the server is down.
fn reusable_address() -> String {
    static TAKEN: AtomicU32 = AtomicU32::new(0);
    loop {
        // Test programs that run at the same time start at different ports.
        let offset = std::process::id() % 47 * 250 + TAKEN.fetch_add(1, Ordering::Relaxed);
        let address = format!("127.0.0.1:{}", 20_000 + offset % 12_000);
        if std::net::TcpStream::connect(&address).is_err() {
            return address;
        }
    }
}

/// Sends SIGTERM and waits for the process to exit.
pub fn stop(process: &mut Process) {
    let pid = process.pid().to_string();
    let _ = Command::new("kill").args(["-TERM", &pid]).status();
    wait_for_exit(process);
}

pub fn wait_for_exit(process: &mut Process) {
    let started = Instant::now();
    while process.exit_status().is_none() {
        let pid = process.pid();
        assert!(started.elapsed() < TIMEOUT, "{pid}: {}", process.output());
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// A running lane.
pub struct Lane {
    pub dir: PathBuf,
    pub process: Process,
    pub client: LaneClient,
}

impl Lane {
    pub async fn start(dir: &Path) -> Lane {
        Lane::start_with(dir, &[]).await
    }

    pub async fn start_with(dir: &Path, options: &[&str]) -> Lane {
        Lane::start_with_overrides(dir, options, overrides::FAST).await
    }

    pub async fn start_with_overrides(dir: &Path, options: &[&str], overrides: &str) -> Lane {
        let mut program = lanemesh_command();
        program.env(overrides::ENV_VAR, overrides);
        Lane::spawn(program, dir, options).await
    }

    /// Starts a lane that ignores SIGXFSZ, so that exceeding a file size limit does not kill it.
    pub async fn start_ignoring_file_size_signal(dir: &Path, options: &[&str]) -> Lane {
        let mut shell = Command::new("sh");
        shell.args(["-c", "trap '' XFSZ; exec \"$0\" \"$@\""]);
        shell.arg(env!("CARGO_BIN_EXE_lanemesh"));
        shell.envs(overrides::NO_OFFICE);
        shell.env(overrides::ENV_VAR, overrides::FAST);
        Lane::spawn(shell, dir, options).await
    }

    async fn spawn(program: Command, dir: &Path, options: &[&str]) -> Lane {
        let started = LaneProcess::start(program, dir, options, TIMEOUT).await;
        let LaneProcess {
            dir,
            process,
            client,
            ..
        } = started.expect("the lane starts");
        sample::unlock(&client).await;
        Lane {
            dir,
            process,
            client,
        }
    }

    /// Sends SIGTERM and waits for the lane to exit.
    pub fn stop(&mut self) {
        stop(&mut self.process);
    }

    /// Kills the lane with SIGKILL and restarts it.
    pub async fn crash_and_restart(&mut self) {
        self.process.kill();
        *self = Lane::start(&self.dir.clone()).await;
    }

    pub async fn status(&self) -> LaneStatus {
        self.client.status().await.expect("the lane answers")
    }

    /// Sends a command, retrying while the lane reports that a reservation is not yet confirmed. On a busy
    /// machine, the confirmation may arrive late.
    pub async fn try_execute(&self, command: model::Command) -> Result<CommandOutput, LaneProblem> {
        let request = CommandRequest { id: None, command };
        let started = Instant::now();
        loop {
            match self
                .client
                .execute(&request)
                .await
                .expect("the lane answers")
            {
                Err(LaneProblem::Refused {
                    refusal: model::Refusal::NotConfirmed { .. },
                    ..
                }) if started.elapsed() < TIMEOUT => {}
                // A lane that started with a full disk could not be unlocked at the time.
                Err(LaneProblem::Refused {
                    refusal: model::Refusal::Locked,
                    ..
                }) if sample::unlock(&self.client).await => {}
                response => return response,
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    pub async fn execute(&self, command: model::Command) -> CommandOutput {
        let description = format!("{command:?}");
        let started = Instant::now();
        loop {
            match self.try_execute(command.clone()).await {
                // On a busy machine, a lane may briefly lose contact with its leader.
                Err(LaneProblem::Refused {
                    refusal: model::Refusal::RiskNeeded { .. } | model::Refusal::Offline { .. },
                    ..
                }) if started.elapsed() < TIMEOUT => tokio::time::sleep(POLL_INTERVAL).await,
                response => {
                    return response.unwrap_or_else(|problem| panic!("{description}: {problem:?}"));
                }
            }
        }
    }

    /// Signs in the sample store's first supervisor.
    pub async fn sign_in(&self) {
        self.sign_in_as(Role::Supervisor).await;
    }

    /// Signs in the first sample employee with this role.
    pub async fn sign_in_as(&self, role: Role) {
        let people = sample::employees();
        let person = people.iter().find(|p| p.role == role);
        let person = person.expect("the sample store has an employee with each role");
        self.execute(model::Command::Session(SessionCommand::SignIn {
            employee: EmployeeId(person.number.clone()),
            pin: Pin(person.pin.clone()),
        }))
        .await;
    }

    pub async fn scan(&self, code: &str) -> CommandOutput {
        self.execute(scan(code)).await
    }

    /// Pays the exact amount due in cash, and returns the sequence number of the receipt's journal entry.
    pub async fn pay_cash(&self) -> u64 {
        let paid = self
            .execute(model::Command::Tender(TenderCommand::TenderCash {
                amount: None,
                expect: None,
            }))
            .await;
        paid.seq
    }

    /// Rings up one item and pays.
    pub async fn sell(&self, code: &str) -> u64 {
        self.scan(code).await;
        self.pay_cash().await
    }

    pub async fn wait_for_status(&self, description: &str, settled: impl Fn(&LaneStatus) -> bool) {
        let started = Instant::now();
        loop {
            let status = self.status().await;
            if settled(&status) {
                return;
            }
            assert!(started.elapsed() < TIMEOUT, "{description}: {status:#?}");
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Waits until the lane's view satisfies `condition`, and returns that view.
    pub async fn wait_for_view(
        &self,
        description: &str,
        condition: impl Fn(&LaneView) -> bool,
    ) -> LaneView {
        let started = Instant::now();
        loop {
            let view = self.client.view().await.expect("the lane answers");
            if condition(&view) {
                return view;
            }
            assert!(started.elapsed() < TIMEOUT, "{description}: {view:#?}");
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Waits until this lane has applied every log entry that `other` has applied.
    pub async fn wait_caught_up_with(&self, other: &Lane) {
        let index = other.status().await.applied_index;
        let description = "the lane has caught up with the other lane";
        self.wait_for_status(description, |status| status.applied_index >= index)
            .await;
    }

    /// Waits until the store has all of this lane's entries.
    pub async fn wait_replicated(&self) {
        let description = "the store has all of this lane's entries";
        self.wait_for_status(description, |status| status.unreplicated_entries == 0)
            .await;
    }
}

pub fn scan(code: &str) -> model::Command {
    model::Command::Item(ItemCommand::Scan {
        code: code.to_owned(),
        quantity: None,
    })
}

/// Returns `count` sample items that can be scanned without triggering a prompt.
pub fn plain_items(count: usize) -> Vec<String> {
    static ITEMS: LazyLock<Vec<catalog::Item>> =
        LazyLock::new(|| sample::parse_items(sample::file_text("items").as_bytes()));
    let items = ITEMS.iter();
    let by_the_piece = items.filter(|i| i.sold_by == money::Unit::Each && i.age_min.is_none());
    let plain = by_the_piece.filter(|item| item.selling.is_default());
    plain.take(count).map(|item| item.id.0.clone()).collect()
}

/// A store in a temporary directory.
pub struct Store {
    pub dir: TempDir,
    pub hq: Option<(Process, String)>,
    pub lanes: Vec<Lane>,
    /// The test overrides (such as shorter timeouts) with which new lanes start.
    overrides: String,
}

impl Store {
    /// Starts a store of `count` lanes with the sample data, and waits until they are connected.
    pub async fn start(count: usize, with_hq: bool) -> Store {
        Store::start_with_overrides(count, with_hq, overrides::FAST).await
    }

    pub async fn start_with_overrides(count: usize, with_hq: bool, overrides: &str) -> Store {
        let dir = tempfile::tempdir().expect("a temporary folder");
        let mut store = Store {
            dir,
            hq: None,
            lanes: Vec::new(),
            overrides: overrides.to_owned(),
        };
        if with_hq {
            store.start_hq().await;
        }
        let code = with_hq.then(|| store.enrollment_code());
        store.create(code).await;
        for number in 2..=count {
            store.join_lane(number).await;
        }
        store.wait_connected().await;
        store
    }

    /// Starts a second store, which has one lane and shares this store's head office.
    pub async fn start_branch(&self) -> Store {
        let mut branch = Store {
            dir: tempfile::tempdir().expect("a temporary folder"),
            hq: None,
            lanes: Vec::new(),
            overrides: self.overrides.clone(),
        };
        let code = self.hq.is_some().then(|| self.enrollment_code());
        branch.create(code).await;
        branch.wait_connected().await;
        branch
    }

    /// Returns a code with which one store can enroll at this store's head office.
    pub fn enrollment_code(&self) -> String {
        let dir = self.hq_dir();
        let issued = run_lanemesh(&[
            "hq",
            "enroll",
            "--dir",
            path_str(&dir),
            "--name",
            "Test store",
        ]);
        assert!(issued.status.success(), "{issued:?}");
        String::from_utf8_lossy(&issued.stdout).trim().to_owned()
    }

    /// Creates the store with its first lane, and imports the sample store's data.
    async fn create(&mut self, hq_code: Option<String>) {
        let first = self.lane_dir(1);
        let mut create = vec!["store", "create", path_str(&first), "--name", "Test store"];
        if let Some(code) = &hq_code {
            create.extend(["--hq-code", code]);
        }
        let created = run_lanemesh(&create);
        assert!(created.status.success(), "{created:?}");
        self.lanes.push(self.start_lane(&first).await);
        for file in sample::SAMPLE_FILES {
            let bytes = file.text.as_bytes().to_vec();
            let client = &self.lanes[0].client;
            let report = client.import(Some(file.kind), bytes, &mut |_| ()).await;
            let report = report.expect("the sample store imports");
            assert_eq!(report["problem_count"], 0, "{report}");
        }
    }

    /// Starts a lane with this store's overrides.
    pub async fn start_lane(&self, dir: &Path) -> Lane {
        Lane::start_with_overrides(dir, &[], &self.overrides).await
    }

    pub fn lane_dir(&self, number: usize) -> PathBuf {
        self.dir.path().join(format!("lane-{number}"))
    }

    pub fn hq_dir(&self) -> PathBuf {
        self.dir.path().join("hq")
    }

    /// Starts head office, reusing its port if it ran before.
    pub async fn start_hq(&mut self) {
        let dir = self.hq_dir();
        let listen = match &self.hq {
            Some((_, url)) => url.trim_start_matches("http://").to_owned(),
            None => reusable_address(),
        };
        let arguments = ["hq", path_str(&dir), "--listen", &listen, "--json"];
        let process = start(&dir, &arguments);
        let started = Instant::now();
        loop {
            let printed = process.output();
            let printed = printed
                .lines()
                .find_map(|l| serde_json::from_str::<Value>(l).ok());
            if let Some(url) =
                printed.and_then(|printed| printed["url"].as_str().map(str::to_owned))
            {
                self.hq = Some((process, url));
                return;
            }
            assert!(
                started.elapsed() < TIMEOUT,
                "no head office: {}",
                process.output()
            );
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Joins a new lane to the store and starts it.
    pub async fn join_lane(&mut self, number: usize) {
        let dir = self.lane_dir(number);
        let invitation = self.lanes[0].client.invite().await.expect("a code");
        let name = format!("Lane {number}");
        let mut arguments = vec!["join", path_str(&dir), "--code", &invitation.code];
        arguments.extend(["--lane-name", &name]);
        arguments.extend(JOIN_OPTIONS);
        for address in &invitation.addresses {
            arguments.extend(["--peer", address]);
        }
        let joined = run_lanemesh(&arguments);
        assert!(joined.status.success(), "{joined:?}");
        self.lanes.push(self.start_lane(&dir).await);
    }

    /// Waits until every lane can reach every peer, has a quorum, and has received the items.
    pub async fn wait_connected(&self) {
        let count = self.lanes.len();
        let voters = match count {
            0..=2 => 1,
            3..=4 => 3,
            _ => 5,
        };
        for lane in &self.lanes {
            lane.wait_for_status("the lanes are connected", |status| {
                status.lanes.len() == count
                    && status.lanes.iter().all(|lane| lane.reachable)
                    && status.lanes.iter().filter(|lane| lane.voter).count() == voters
                    && status.mode == Mode::Connected
                    && status.items > 0
            })
            .await;
        }
    }

    pub async fn leader_index(&self) -> usize {
        let started = Instant::now();
        loop {
            for (index, lane) in self.lanes.iter().enumerate() {
                if lane.client.status().await.is_ok_and(|s| s.is_leader) {
                    return index;
                }
            }
            assert!(started.elapsed() < TIMEOUT, "no lane is the leader");
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Waits until every lane has applied every other lane's entries.
    pub async fn wait_replicated(&self) {
        for lane in &self.lanes {
            lane.wait_replicated().await;
            for other in &self.lanes {
                other.wait_caught_up_with(lane).await;
            }
        }
    }

    /// Waits until every lane's entries have reached both the store and head office.
    pub async fn wait_uploaded(&self) {
        for lane in &self.lanes {
            lane.wait_replicated().await;
        }
        if self.hq.is_some() {
            let leader = &self.lanes[self.leader_index().await];
            let description = "head office has everything";
            leader
                .wait_for_status(description, |status| status.hq.lag_entries == 0)
                .await;
        }
    }

    /// Returns the number of receipts in the store's totals.
    pub async fn receipt_count(&self) -> u64 {
        let totals = self.lanes[0].client.totals().await.expect("totals");
        let rows = totals.as_array().expect("rows").iter();
        rows.map(|row| row["total"]["receipts"].as_u64().expect("a count"))
            .sum()
    }

    /// Runs `verify` on all data directories, and returns its exit code and report.
    pub fn verify(&self) -> (i32, Value) {
        let dirs: Vec<PathBuf> = (1..=self.lanes.len()).map(|n| self.lane_dir(n)).collect();
        let mut arguments = vec!["verify"];
        arguments.extend(dirs.iter().map(|dir| path_str(dir)));
        let hq = self.hq_dir();
        if self.hq.is_some() {
            arguments.extend(["--hq", path_str(&hq)]);
        }
        run_json(&arguments)
    }

    pub fn assert_verified(&self) {
        let (code, report) = self.verify();
        assert_eq!((code, &report["ok"]), (0, &Value::Bool(true)), "{report:#}");
    }
}
