//! The prelude of the end-to-end tests. It connects the harness to the binary under test.

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output};
use std::sync::LazyLock;

use api::{CommandOutput, LaneProblem};
use catalog::EmployeeId;
use devices::nexo::{PaymentBehavior, Simulator};
use harness::Launcher;
use harness::processes::Process;
use hq_http::HttpHqLink;
pub use hq_http::now_ms;
use lane_http::{Authorization, LaneClient};
use model::{Event, Pin, Receipt, Refusal};
use testkit::printer::PrinterSimulator;
use tokio::runtime::Runtime;

pub use catalog::Role;
pub use harness::commands::{CARD, CASH, scan};
pub use harness::wait::{
    POLL_INTERVAL, SLOW_POLL_INTERVAL, TIMEOUT, poll, poll_blocking, wait_for, wait_until,
};
pub use harness::{Lane, Store, api_address, json_output, path_str, sample, stdout_of};
pub use platform::process::Signal;
pub use serde_json::{Value, json};
pub use testkit::overrides;
pub use testkit::syntax::command;

pub const LANEMESH: &str = env!("CARGO_BIN_EXE_lanemesh");
/// An item that can be scanned without a prompt: a small avocado for 0.99.
pub const ITEM: &str = "10003";

/// The runtime for tests that are not async themselves.
pub static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| Runtime::new().expect("a runtime"));

pub fn block_on<T>(future: impl Future<Output = T>) -> T {
    RUNTIME.block_on(future)
}

/// Returns a launcher for the binary under test, with short timeouts and no back office.
pub fn launcher() -> Launcher {
    launcher_via(&[])
}

/// Like [`launcher`], but passes the command line to another program, such as `ip netns exec NAME`.
pub fn launcher_via(wrapper: &[&str]) -> Launcher {
    let words = Vec::from_iter(wrapper.iter().copied().chain([LANEMESH]).map(String::from));
    let launcher = Launcher::new(move || {
        let mut command = Command::new(&words[0]);
        command.args(&words[1..]);
        Ok(command)
    });
    launcher
        .office(false)
        .env(overrides::ENV_VAR, overrides::FAST)
}

/// Starts a store with the default fixture, which is a small part of the sample data.
pub async fn start_store(lanes: usize, with_hq: bool) -> Store {
    start_store_with(lanes, with_hq, overrides::FAST).await
}

/// Like [`start_store`], with other test overrides.
pub async fn start_store_with(lanes: usize, with_hq: bool, overrides: &str) -> Store {
    let launcher = launcher().env(overrides::ENV_VAR, overrides);
    Store::start(launcher, sample::small(), lanes, with_hq).await
}

/// Starts a store with all of the sample data, which takes much longer to import.
pub async fn start_full_store(lanes: usize, with_hq: bool) -> Store {
    Store::start(launcher(), sample::full(), lanes, with_hq).await
}

/// Starts a store of one lane that has no data, not even employees.
pub async fn start_empty_store() -> Store {
    let mut store = Store::new(launcher(), Vec::new(), &std::env::temp_dir());
    store.create(None).await;
    store.leader_index().await;
    store
}

pub async fn start_lane(dir: &Path, options: &[&str]) -> Lane {
    Lane::start(&launcher(), dir, options).await
}

/// Starts the lane in `dir` and adds it to the store's lanes.
pub async fn add_lane(store: &mut Store, dir: &Path) {
    store.lanes.push(start_lane(dir, &[]).await);
}

pub fn first_lanes<const N: usize>(store: &Store) -> &[Lane; N] {
    store.lanes.first_chunk().expect("enough lanes")
}

pub async fn sign_in_and_sell(lane: &Lane) {
    lane.sign_in().await;
    lane.sell(ITEM).await;
}

/// Joins a lane in `dir` to the store of `member`, without starting it.
pub async fn join(member: &Lane, dir: &Path, options: &[&str]) {
    let invitation = member.invite().await;
    let joined = launcher()
        .join(dir, &invitation.code, &invitation.addresses, options)
        .await;
    joined.expect("the lane joins");
}

/// Returns a command for the binary under test, with the shipped timeouts and no back office.
pub fn lanemesh_command() -> Command {
    let mut command = Command::new(LANEMESH);
    command.envs(overrides::NO_OFFICE);
    command
}

/// Starts a command in the background, writing its output to `<dir>.out`.
pub fn spawn(program: Command, dir: &Path) -> Process {
    Process::start(program, &dir.with_extension("out")).expect("the binary runs")
}

/// Runs a command to completion.
pub fn run_lanemesh(arguments: &[&str]) -> Output {
    launcher().output(arguments)
}

/// Runs a command that must succeed, and returns its output.
pub fn run_ok(arguments: &[&str]) -> String {
    stdout_of(&run_lanemesh(arguments))
}

/// Runs a command with `--json`, and returns its exit code and the object that it printed.
pub fn run_json(arguments: &[&str]) -> (i32, Value) {
    json_output(&run_lanemesh(&[arguments, &["--json"]].concat()))
}

/// Runs a command that must exit with 1, and returns its standard error.
#[track_caller]
pub fn run_failing(arguments: &[&str]) -> String {
    let output = run_lanemesh(arguments);
    assert_eq!(output.status.code(), Some(1));
    stderr_of(&output)
}

/// Asserts that a command succeeded, and returns its report.
#[track_caller]
pub fn success((code, report): (i32, Value)) -> Value {
    assert_eq!(code, 0, "{report:#}");
    report
}

#[track_caller]
pub fn assert_fails((code, report): (i32, Value), words: &str) {
    let error = report["error"].as_str().unwrap_or_default();
    assert!(code == 1 && error.contains(words), "{code}: {report}");
}

/// Runs a command line such as `printer --cancel 2` with `--json`, passing the lane's directory after its first word.
pub fn run_at_lane(lane: &Lane, line: &str) -> (i32, Value) {
    let mut arguments = Vec::from_iter(line.split(' '));
    arguments.insert(1, path_str(&lane.dir));
    run_json(&arguments)
}

/// Runs `lanemesh COMMAND DIR OPTIONS --json` as the sample store's first manager.
pub fn run_as_manager(lane: &Lane, command: &str, options: &[&str]) -> (i32, Value) {
    let arguments = [&[command, path_str(&lane.dir)], options].concat();
    run_json(&with_manager_auth(&arguments))
}

/// Runs `lanemesh hq … --json` at the store's head office.
pub fn run_hq_command(store: &Store, arguments: &[&str]) -> (i32, Value) {
    run_json(&[&["hq"], arguments, &["--dir", path_str(&store.hq_dir())]].concat())
}

/// Returns a file with which head office makes [`ITEM`] the chain's.
pub fn chain_item_file() -> String {
    let rows = Vec::from_iter(sample::file_text("items").lines());
    let row = rows.iter().find(|row| row.split(',').next() == Some(ITEM));
    format!("{}\n{}\n", rows[0], row.expect("a sample item"))
}

/// Waits until a store has merged its own [`ITEM`] into the chain's.
pub async fn wait_for_chain_item(lane: &Lane) {
    lane.wait_for_json(&format!("/v1/items/{ITEM}"), |item| item["id"] == ITEM)
        .await;
}

/// Appends the credentials of the sample store's first manager to `arguments`. `arguments[1]` must be a
/// lane's data directory.
pub fn with_manager_auth<'a>(arguments: &[&'a str]) -> Vec<&'a str> {
    with_manager_pin(arguments, &sample::employee(Role::Manager).pin)
}

/// Like [`with_manager_auth`], with a PIN that may be wrong.
pub fn with_manager_pin<'a>(arguments: &[&'a str], pin: &str) -> Vec<&'a str> {
    let file = Path::new(arguments[1]).with_extension("manager-pin");
    let manager = sample::employee(Role::Manager);
    write_file(&file, pin);

    let number: &str = manager.number.leak();
    let file: &str = path_str(&file).to_owned().leak();
    [arguments, &["--manager", number, "--pin-file", file]].concat()
}

/// Issues a token to the program "erp".
pub fn issue_token(lane: &Lane, scopes: &[&str]) -> String {
    let mut options = vec!["erp"];
    options.extend(scopes.iter().flat_map(|scope| ["--scope", scope]));
    let issued = success(run_as_manager(lane, "token", &options));
    json_str(&issued["secret"]).to_owned()
}

#[track_caller]
pub fn write_file(path: impl AsRef<Path>, content: impl AsRef<[u8]>) {
    std::fs::write(path, content).expect("the file can be written");
}

#[track_caller]
pub fn read_text(path: impl AsRef<Path>) -> String {
    std::fs::read_to_string(path).expect("a text file")
}

/// Lists the contents of a directory.
pub fn paths_in(dir: &Path) -> impl Iterator<Item = PathBuf> {
    let entries = dir.read_dir().expect("a folder");
    entries.flatten().map(|entry| entry.path())
}

#[track_caller]
pub fn json_str(value: &Value) -> &str {
    value.as_str().expect("a string")
}

#[track_caller]
/// Returns the number in a record's id, or nothing if the value is not text.
pub fn json_number(id: &Value) -> &str {
    catalog::number_in(id.as_str().unwrap_or_default())
}

pub fn json_items(value: &Value) -> std::slice::Iter<'_, Value> {
    value.as_array().expect("an array").iter()
}

pub fn secret_key(dir: &Path) -> Vec<u8> {
    std::fs::read(dir.join("lane.key")).expect("a key")
}

pub fn client_as(lane: &Lane, authorization: Authorization) -> LaneClient {
    lane.client.clone().with_authorization(authorization)
}

/// Connects to head office with a lane's key.
pub fn hq_link_as(store: &Store, lane: &Lane) -> HttpHqLink {
    let address = store.hq_url().parse().expect("an address");
    HttpHqLink::new(&address, &secret_key(&lane.dir)).expect("a link")
}

pub fn json_command(json: &Value) -> model::Command {
    serde_json::from_value(json.clone()).expect("a command")
}

/// A source of randomness that repeats one byte.
pub struct FixedRandom(pub u8);

impl providers::Random for FixedRandom {
    fn fill(&self, bytes: &mut [u8]) {
        bytes.fill(self.0);
    }
}

/// Returns the number and PIN of the first sample employee with this role.
pub fn credentials(role: Role) -> (EmployeeId, Pin) {
    let person = sample::employee(role);
    (EmployeeId(person.number), Pin(person.pin))
}

/// Returns `count` items of the default fixture that can be scanned without a prompt.
pub fn plain_items(count: usize) -> Vec<String> {
    sample::PLAIN_ITEMS[..count]
        .iter()
        .map(u32::to_string)
        .collect()
}

/// Returns a client for plain HTTP, which needs no CA certificates.
pub fn http() -> reqwest::Client {
    let builder = reqwest::Client::builder().no_proxy().tls_certs_only([]);
    builder.timeout(TIMEOUT).build().expect("a client")
}

pub fn http_client() -> reqwest::ClientBuilder {
    let builder = reqwest::Client::builder().no_proxy().timeout(TIMEOUT);
    builder.redirect(reqwest::redirect::Policy::none())
}

pub fn http_without_redirects() -> reqwest::Client {
    http_client().tls_certs_only([]).build().unwrap()
}

/// Lists the method, in uppercase, and the path of each operation in an OpenAPI description.
pub fn api_operations(description: &Value) -> Vec<(String, &str)> {
    let mut all = Vec::new();
    for (path, methods) in description["paths"].as_object().unwrap() {
        for method in methods.as_object().unwrap().keys() {
            all.push((method.to_uppercase(), path.as_str()));
        }
    }
    all
}

/// Starts an authenticated request to a lane's API, for tests that look at the HTTP response itself.
pub fn api_request(lane: &Lane, method: reqwest::Method, path: &str) -> reqwest::RequestBuilder {
    let address = api_address(&lane.dir).expect("the lane runs");
    let token = read_text(lane.dir.join(api::TOKEN_FILE));
    http()
        .request(method, address.url + path)
        .bearer_auth(token.trim())
}

/// Asserts that a value's text contains every part, and shows the text if not.
macro_rules! assert_contains {
    ($value:expr, $($part:expr),+) => {{
        let text = ToString::to_string(&$value);
        $(assert!(text.contains($part), "{:?} is not in: {text}", $part);)+
    }};
}

/// Asserts that the text of a value contains none of the parts.
macro_rules! assert_lacks {
    ($value:expr, $($part:expr),+) => {{
        let text = ToString::to_string(&$value);
        $(assert!(!text.contains($part), "{:?} is in: {text}", $part);)+
    }};
}

/// Asserts that a value matches a pattern, and prints the value if it does not.
macro_rules! assert_matches {
    ($value:expr, $pattern:pat $(if $guard:expr)?) => {
        match &$value {
            $pattern $(if $guard)? => {}
            other => panic!("unexpected {other:?}"),
        }
    };
}

pub(crate) use {assert_contains, assert_lacks, assert_matches};

pub fn stderr_of(output: &Output) -> String {
    String::from_utf8(output.stderr.clone()).expect("UTF-8")
}

pub fn identity(dir: &Path) -> lane::Identity {
    let bytes = std::fs::read(dir.join(lane::LANE_FILE)).expect("an identity");
    lane::Identity::parse(bytes).expect("an identity")
}

/// Returns the options with which a lane finds its store without multicast.
pub fn peer_options(addresses: &[String]) -> Vec<&str> {
    Vec::from_iter(addresses.iter().flat_map(|address| ["--peer", address]))
}

pub fn approving_terminal() -> Simulator {
    scripted_terminal(&[])
}

/// Starts a terminal that treats its first payments as listed, and approves the rest.
pub fn scripted_terminal(behaviors: &[PaymentBehavior]) -> Simulator {
    let behaviors = behaviors.to_vec();
    let script = Box::new(move |before| {
        *behaviors
            .get(before as usize)
            .unwrap_or(&PaymentBehavior::Approve)
    });
    Simulator::start(0, script).expect("a free port")
}

pub fn start_printer() -> PrinterSimulator {
    PrinterSimulator::start(0).expect("a free port")
}

pub async fn restart_with_printer(lane: &mut Lane, printer: &PrinterSimulator) {
    lane.reopen(&["--printer", &printer.address().to_string()])
        .await;
}

pub fn send_signal(pid: u32, signal: Signal) {
    platform::process::signal(pid, signal).expect("the process runs");

    // Other threads keep running until the main thread has handled a stop.
    if matches!(signal, Signal::Stop) {
        let stopped = || {
            std::fs::read_to_string(format!("/proc/{pid}/stat"))
                .ok()?
                .find(") T ")
        };
        poll_blocking(TIMEOUT, stopped).expect("the process stops");
    }
}

/// Returns whether a program is installed. If not, reports that the test is skipped.
pub fn has_program(name: &str) -> bool {
    let is_installed = Command::new(name).arg("--version").output().is_ok();
    if !is_installed {
        testkit::skip(name);
    }
    is_installed
}

/// Runs a program other than `lanemesh`, and returns whether it succeeded.
pub fn succeeds(program: &str, arguments: &[&str]) -> bool {
    let ran = Command::new(program).args(arguments).output();
    ran.is_ok_and(|output| output.status.success())
}

/// Copies the contents of a directory, keeping their times and permissions.
pub fn copy_dir(from: &Path, to: &Path) {
    assert!(succeeds(
        "cp",
        &["-a", path_str(&from.join(".")), path_str(to)]
    ));
}

/// Copies a lane's directory so that the lane cannot tell, as a disk image does.
pub fn clone_disk(from: &Path, to: &Path) {
    copy_dir(from, to);
    std::fs::remove_file(to.join("place.json")).expect("the directory is bound");
}

/// Starts a lane that must continue as a new one, and follows it through its restart.
pub async fn start_successor(launcher: &Launcher, dir: &Path) -> Lane {
    let old = identity(dir);
    let mut lane = Lane::launch(launcher, dir, &[])
        .await
        .expect("the lane starts");

    let connect = async || {
        let client = LaneClient::from_dir(dir).ok()?;
        lane.client = client.with_authorization(sample::manager_credentials());
        Some(lane.client.view().await.ok()?.lane_number)
    };
    wait_for("a new number", connect, |number| {
        number.is_some_and(|number| number != old.number)
    })
    .await;

    assert_eq!(identity(dir).lane_name, old.lane_name);
    lane
}

/// Sets the size limit for a lane's files, such as `1:` or `unlimited:`.
pub fn limit_files(lane: &Lane, limit: &str) {
    let pid = lane.process.pid().to_string();
    assert!(succeeds(
        "prlimit",
        &["--pid", &pid, &format!("--fsize={limit}")]
    ));
}

/// Returns a generator whose seed is `LANEMESH_SEED`, or else the time.
pub fn seeded_rng() -> fastrand::Rng {
    let seed = match std::env::var("LANEMESH_SEED") {
        Ok(text) => text.parse().expect("a number"),
        Err(_) => jiff::Timestamp::now().as_microsecond().unsigned_abs(),
    };
    println!("repeat with LANEMESH_SEED={seed}");
    fastrand::Rng::with_seed(seed)
}

/// A child process that does not outlive a failed test.
pub struct KillOnDrop(pub Child);

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Returns the refusal that a problem must be.
pub fn into_refusal(problem: LaneProblem) -> Refusal {
    match problem {
        LaneProblem::Refused { refusal, .. } => refusal,
        other => panic!("{other:?}"),
    }
}

/// Returns the last receipt that these events completed.
pub fn receipt_in(events: Vec<Event>) -> Option<Receipt> {
    let receipt = events.into_iter().rev().find_map(Event::into_receipt)?;
    Some(*receipt)
}

/// Operates a lane with commands in the syntax of [`testkit::syntax`], separated by ` / `.
pub trait Script {
    /// Stops at the first refusal, or returns the output of the last command.
    async fn try_commands(&self, commands: &str) -> Result<CommandOutput, Refusal>;

    /// Executes commands that must succeed, and returns their events.
    async fn run_commands(&self, commands: &str) -> Vec<Event>;

    /// Executes commands that complete a sale.
    async fn complete_sale(&self, commands: &str) -> Receipt {
        receipt_in(self.run_commands(commands).await).expect("a receipt")
    }

    /// Executes commands, one of which must be refused.
    async fn refusal(&self, commands: &str) -> Refusal {
        self.try_commands(commands).await.expect_err(commands)
    }
}

impl Script for Lane {
    async fn try_commands(&self, commands: &str) -> Result<CommandOutput, Refusal> {
        let mut last = None;
        for words in commands.split(" / ") {
            last = Some(
                self.try_execute(command(words))
                    .await
                    .map_err(into_refusal)?,
            );
        }
        Ok(last.expect("a command"))
    }

    async fn run_commands(&self, commands: &str) -> Vec<Event> {
        let mut events = Vec::new();
        for words in commands.split_terminator(" / ") {
            events.extend(self.execute(command(words)).await.events);
        }
        events
    }
}

/// Returns the environment variable that loads libfaketime, or `None` if the test must be skipped.
pub fn preload_faketime() -> Option<String> {
    let library = format!(
        "/usr/lib/{}-linux-gnu/faketime/libfaketimeMT.so.1",
        std::env::consts::ARCH
    );
    if !Path::new(&library).exists() {
        testkit::skip("libfaketime");
        return None;
    }
    Some(format!("LD_PRELOAD={library}"))
}
