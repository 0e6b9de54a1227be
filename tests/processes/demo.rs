//! Runs `lanemesh demo` as a user would, with real processes, and checks what is left behind afterward.

use std::collections::BTreeSet;
use std::fs;
use std::io::Write;
use std::net::{Ipv4Addr, TcpListener};
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use api::{LaneStatus, Mode};
use lane_http::LaneClient;
use testkit::display::HeadlessDisplay;

use crate::common::*;

/// The timeout for any single wait, generous enough for a machine that is busy with other tests. The longest wait
/// covers a store's whole setup, plus up to a minute for its low-priority back office to start.
const WAIT_TIMEOUT: Duration = Duration::from_secs(300);

fn lanemesh(args: &[&str]) -> Command {
    let mut command = Command::new(LANEMESH);
    command.args(args).stdin(Stdio::null());
    command
}

fn run_to_success(command: &mut Command) -> Value {
    let report = success(json_output(&command.output().unwrap()));
    assert_eq!(report["ok"], true, "{report:#}");
    report
}

/// Polls until `probe` returns a value.
fn wait_long<T>(description: &str, probe: impl FnMut() -> Option<T>) -> T {
    poll_blocking(WAIT_TIMEOUT, probe).expect(description)
}

fn wait_until_true(description: &str, holds: impl Fn() -> bool) {
    wait_long(description, || holds().then_some(()));
}

/// A demo's directory, inside a temporary directory.
pub struct Demo {
    _root: tempfile::TempDir,
    pub dir: PathBuf,
}

impl Demo {
    pub fn new() -> Demo {
        let root = tempfile::tempdir().unwrap();
        Demo {
            dir: root.path().join("store"),
            _root: root,
        }
    }

    fn command(&self, args: &[&str]) -> Command {
        let mut command = lanemesh(&["demo", "--headless", "--json", "--dir"]);
        command
            .arg(&self.dir)
            .args(args)
            .args(["--history-days", "0"]);
        command
    }

    fn run(&self, args: &[&str]) -> Value {
        run_to_success(&mut self.command(args))
    }

    fn lane_dir(&self, number: u32) -> PathBuf {
        self.dir.join(format!("lane-{number}"))
    }

    /// Returns the process id of a running lane.
    pub fn pid(&self, number: u32) -> Option<u32> {
        Some(api_address(&self.lane_dir(number))?.pid)
    }

    pub fn status(&self, number: u32) -> Option<LaneStatus> {
        let client = LaneClient::from_dir(&self.lane_dir(number)).ok()?;
        block_on(client.status()).ok()
    }

    fn wait_for_status(&self, number: u32, description: &str, holds: impl Fn(&LaneStatus) -> bool) {
        wait_long(description, || self.status(number).filter(&holds));
    }

    /// Returns whether the leader reports that it cannot reach head office.
    fn uploads_fail(&self) -> bool {
        let mut statuses = (1..=3).filter_map(|number| self.status(number));
        let is_unreachable = |problem: String| problem.contains("cannot be reached");
        statuses.any(|status| status.is_leader && status.hq.problem.is_some_and(is_unreachable))
    }

    /// Returns the entries of a lane's own journal, as JSON lines.
    fn journal(&self, number: impl ToString) -> String {
        run_ok(&[
            "export",
            "--lane",
            &number.to_string(),
            path_str(&self.lane_dir(1)),
        ])
    }

    /// Waits until the robots have finished `count` baskets from a file.
    fn wait_for_baskets(&self, count: usize) {
        wait_long("the first baskets", || {
            let entries = fs::read_dir(self.dir.join("robots")).ok()?;
            let progress: String = entries
                .flatten()
                .filter(|file| file.file_name() != "made-up.jsonl")
                .filter_map(|file| fs::read_to_string(file.path()).ok())
                .collect();
            (progress.matches("done").count() >= count).then_some(())
        });
    }

    fn kill(&self, mut process: Child) {
        process.kill().unwrap();
        process.wait().unwrap();
        wait_until_true("all lanes to exit", || self.processes().is_empty());
    }

    /// Returns the processes that have this demo's directory on their command line.
    fn processes(&self) -> Vec<String> {
        let dir = path_str(&self.dir);
        let all = fs::read_dir("/proc").into_iter().flatten().flatten();
        all.filter_map(|entry| fs::read(entry.path().join("cmdline")).ok())
            .map(|line| String::from_utf8_lossy(&line).replace('\0', " "))
            .filter(|line| line.contains(dir))
            .collect()
    }

    fn assert_ended_cleanly(&self) {
        self.assert_nothing_is_left();
        self.verify();
    }

    fn assert_nothing_is_left(&self) {
        // A lane kills its back office process, but does not wait for it to exit.
        let mut others = self.processes();
        others.retain(|line| !line.contains(" office serve "));
        assert!(others.is_empty(), "{others:?}");
        wait_until_true("the back office to exit", || self.processes().is_empty());

        let noted: Value = read_text(self.dir.join("demo.json")).parse().unwrap();
        let lanes = (1..=3).map(|number| read_text(self.lane_dir(number).join("port")));
        for port in lanes.chain([noted["hq_port"].to_string()]) {
            let port: u16 = port.trim().parse().unwrap();
            // Another test may borrow the port as soon as it is free.
            wait_long(&format!("port {port} to be free"), || {
                TcpListener::bind((Ipv4Addr::LOCALHOST, port)).ok()
            });
        }
    }

    /// Asserts that `lanemesh verify` passes for the three lanes and head office.
    pub fn verify(&self) {
        let mut command = lanemesh(&[
            "verify", "--json", "lane-1", "lane-2", "lane-3", "--hq", "hq",
        ]);
        run_to_success(command.current_dir(&self.dir));
    }
}

fn lane_values(report: &Value, field: &str) -> Vec<u64> {
    json_items(&report["lanes"])
        .map(|lane| lane[field].as_u64().unwrap())
        .collect()
}

/// Writes baskets of sample items to `path` and returns the grand total in cents. Each line has a custom
/// total, which is not always divisible by the line's quantity.
fn write_baskets(path: &Path, baskets: RangeInclusive<u64>) -> u64 {
    let mut text = String::from("basket_id,product_id,quantity,sales_value,retail_disc\n");
    let mut cents = 0;
    for basket in baskets {
        for line in 1..=1 + basket % 9 {
            let item = 11001 + (basket * 7 + line * 3) % 60;
            let paid = 100 + basket * 13 + line;
            let off = line % 3 * 25;
            let pieces = 1 + (basket + line) % 4;
            cents += paid + off;
            text.push_str(&format!(
                "{basket},{item},{pieces},{}.{:02},0.{off:02}\n",
                paid / 100,
                paid % 100
            ));
        }
    }
    write_file(path, text);
    cents
}

/// Checks that the journals record a takeover. The killed lane must have opened and surrendered the sale, and
/// only the other lane may have completed it.
fn assert_taken_over(demo: &Demo, story: &Value) {
    let count = |lane: &str, event: &str| {
        let journal = demo.journal(&story[lane]);
        let reference = format!("\"{}\"", json_str(&story["reference"]));
        let event = format!("\"{event}\"");
        journal
            .lines()
            .filter(|entry| entry.contains(&reference) && entry.contains(&event))
            .count()
    };
    let events = ["cart-opened", "surrendered", "resumed", "completed"];
    assert_eq!(
        events.map(|event| count("killed_lane", event)),
        [1, 1, 0, 0]
    );
    assert_eq!(
        events.map(|event| count("taken_over_by", event)),
        [0, 0, 1, 1]
    );
    assert!(story["lines_before_kill"].as_u64().unwrap() > 0);
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn without_a_display_the_demo_plays_black_friday() {
    let demo = Demo::new();
    let printed = demo.dir.with_file_name("printed");
    let mut command = lanemesh(&["demo", "--json", "--history-days", "2", "--dir"]);
    command
        .arg(&demo.dir)
        .env_remove("DISPLAY")
        .env_remove("WAYLAND_DISPLAY")
        .stdout(Stdio::piped())
        .stderr(fs::File::create(&printed).unwrap());
    let mut process = KillOnDrop(command.spawn().unwrap());

    // Observe the lanes directly while the demo runs, instead of trusting its output.
    let mut leaders = BTreeSet::new();
    let mut uploads_failed = false;
    while process.0.try_wait().unwrap().is_none() {
        let leads = |number: &u32| demo.status(*number).is_some_and(|status| status.is_leader);
        leaders.extend((1..=3).filter(leads).filter_map(|number| demo.pid(number)));
        uploads_failed = uploads_failed || demo.uploads_fail();
        std::thread::sleep(Duration::from_millis(100));
    }
    let narration = read_text(&printed);
    let report: Value = serde_json::from_reader(process.0.stdout.take().unwrap()).unwrap();
    assert!(process.0.wait().unwrap().success(), "{narration}{report:#}");
    let story = &report["story"];
    assert!(uploads_failed, "{narration}");
    assert!(
        leaders.iter().any(|pid| story["killed_pid"] == *pid),
        "{story}"
    );
    assert_contains!(
        narration,
        "No display was found",
        "SIGKILL",
        "Nothing was lost"
    );

    let (opening, _) = narration.split_once("Chain    http://").expect(&narration);
    assert_contains!(opening, "--keep-running");
    assert_lacks!(opening, "incomplete", "Skipped");
    let history = demo.journal(3);
    assert_eq!(history.matches("\"store-closed\"").count(), 2);

    // Some lane has journaled the acquirer's approval, which only a verified webhook can have brought.
    let journals = String::from_iter((1..=3).map(|lane| demo.journal(lane)));
    let reference = json_str(&story["offline_payment"]);
    let words = [
        reference,
        "\"card-settled\"",
        "\"approved\"",
        "\"offline\":true",
        "200000",
    ];
    let is_settled = |entry: &str| words.iter().all(|word| entry.contains(word));
    assert!(journals.lines().any(is_settled), "{narration}");
    assert_contains!(narration, "2,000.00");

    assert_taken_over(&demo, story);
    assert_eq!(report["all_lanes"]["gross"], report["hq"]["gross"]);
    demo.assert_ended_cleanly();

    // Run the demo's Black Friday story again on the same store. This time, the store keeps selling
    // afterward.
    let output = demo
        .command(&["--keep-running", "--seconds", "1"])
        .output()
        .unwrap();
    let again = success(json_output(&output));
    assert!(again["story"]["receipt"].is_string());
    assert_ne!(again["story"]["receipt"], story["receipt"]);
    let narration = stderr_of(&output);
    let (_, afterward) = narration.split_once("Nothing was lost").unwrap();
    assert_contains!(afterward, "sales/min");
    demo.assert_nothing_is_left();
}

#[test]
#[ignore = "needs a display; run with --include-ignored"]
fn the_window_shows_progress_and_then_a_healthy_store() {
    let Some(display) = HeadlessDisplay::start() else {
        return;
    };

    let demo = Demo::new();
    for run in ["first", "second"] {
        let file = demo.dir.with_file_name(run);
        let mut command = lanemesh(&["demo", "--history-days", "1", "--dir"]);
        command
            .arg(&demo.dir)
            .env("DISPLAY", &display)
            .env("LANEMESH_SCREEN_FILE", &file)
            .envs(overrides::NO_OFFICE);
        let mut process = spawn(command, &file);

        // On a busy machine, the window draws its first frame before it has heard of any progress.
        let has_news = |text: &String| !text.contains("\"Starting …\"");
        let screen = || fs::read_to_string(&file).ok().filter(has_news);
        let is_progress = |text: &str| text.contains("Preparing the demo store");
        let first = wait_long("the window", screen);
        // An existing store can be ready before the window is.
        assert!(is_progress(&first) || run == "second", "{first}");

        let next = wait_long("the store", || screen().filter(|text| !is_progress(text)));
        assert_contains!(next, "Sign in", "Connected");
        assert_lacks!(next, "cannot be reached");
        let lanes = demo.status(1).unwrap().lanes;
        assert_eq!(lanes.iter().filter(|lane| lane.reachable).count(), 3);

        process.stop();
    }
}

/// Runs the demo in a pseudoterminal, using the `script` program from util-linux.
#[cfg(target_os = "linux")]
#[test]
#[ignore = "needs the script program; run with --include-ignored"]
fn keys_cut_the_internet_partition_a_lane_and_kill_it() {
    if !has_program("script") {
        return;
    }

    let demo = Demo::new();
    let printed = demo.dir.with_file_name("printed");
    let screen = || String::from_utf8_lossy(&fs::read(&printed).unwrap()).into_owned();
    let shell = r#"stty -g; "$LANEMESH" demo --headless --robots 3 --history-days 0 --dir "$DIR" && stty -g"#;
    let mut command = Command::new("script");
    command
        .args(["-qefc", shell, "/dev/null"])
        .env("SHELL", "/bin/sh")
        .env("LANEMESH", LANEMESH)
        .env("DIR", &demo.dir);
    command
        .stdin(Stdio::piped())
        .stdout(fs::File::create(&printed).unwrap());
    let mut process = KillOnDrop(command.spawn().unwrap());
    let mut keyboard = process.0.stdin.take().unwrap();
    let mut press = |keys: &str| keyboard.write_all(keys.as_bytes()).unwrap();
    wait_until_true("the board", || screen().contains("[q] quit"));

    press("w");
    wait_until_true("uploads to fail", || demo.uploads_fail());
    press("w");
    wait_until_true("uploads to work", || !demo.uploads_fail());

    let pid = demo.pid(2).unwrap();
    press("2p");
    demo.wait_for_status(
        2,
        "offline sales",
        |status| matches!(status.mode, Mode::Offline { unreplicated, .. } if unreplicated > 0),
    );
    demo.wait_for_status(1, "lane 1 to lose lane 2", |status| {
        let lost = status.lanes.iter().filter(|peer| !peer.reachable);
        lost.map(|peer| peer.number).eq([2])
    });
    press("p");
    demo.wait_for_status(2, "the partition to heal", |status| {
        status.mode == Mode::Connected && status.unreplicated_sales == 0
    });
    assert_eq!(demo.pid(2), Some(pid));

    press("k");
    wait_long("a restart", || demo.pid(2).filter(|new| *new != pid));
    assert!(!Path::new(&format!("/proc/{pid}")).exists());
    demo.wait_for_status(2, "lane 2 to rejoin", |status| {
        status.mode == Mode::Connected
    });

    press("q");
    let exit = wait_long("the demo to exit", || process.0.try_wait().unwrap());
    let screen = screen();
    assert!(exit.success(), "{screen}");
    assert_eq!(
        screen.lines().next(),
        screen.lines().last(),
        "the terminal's settings changed"
    );
    demo.assert_ended_cleanly();
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn the_demo_sells_and_resumes_after_it_or_a_lane_is_killed() {
    let demo = Demo::new();
    let silent = |args: &[&str]| {
        let mut command = demo.command(args);
        command.stdout(Stdio::null()).stderr(Stdio::null());
        command.spawn().unwrap()
    };

    // Kill the demo during setup.
    let interrupted = silent(&["--fresh", "--robots", "0"]);
    wait_long("lane 2", || demo.pid(2));
    let refused = demo.command(&["--fresh"]).output().unwrap();
    assert_fails(json_output(&refused), "is running on");
    demo.kill(interrupted);

    let first = demo.run(&["--robots", "2", "--seconds", "8"]);
    assert_eq!(lane_values(&first, "number"), [1, 2, 3]);
    for lane in json_items(&first["lanes"]) {
        assert_eq!(lane["mode"], "connected", "{first:#}");
    }
    let receipts = lane_values(&first, "receipts");
    // There are only two robots for three lanes, so lane 1 stays free for the user.
    assert!(
        receipts[0] == 0 && receipts[1] > 0 && receipts[2] > 0,
        "{first:#}"
    );
    assert_eq!(first["all_lanes"]["gross"], first["hq"]["gross"]);
    demo.assert_ended_cleanly();

    // Reuse the directory, replay baskets from a file, and kill a lane in the middle of a basket.
    let file = demo.dir.with_file_name("baskets.csv");
    let cents = write_baskets(&file, 1..=90);
    let args = ["--baskets", path_str(&file)];
    let command = demo.command(&args).stdout(Stdio::piped()).spawn().unwrap();
    demo.wait_for_baskets(15);
    let victim = demo.pid(2).unwrap();
    send_signal(victim, Signal::Kill);
    let output = command.wait_with_output().unwrap();
    let second = json_output(&output).1;
    assert_eq!(second["ok"], true, "{second:#}");
    assert_eq!(second["file"]["gross_minor"], cents);
    assert_eq!(second["file"]["left"], 0);
    assert_eq!(second["robots"]["gross_minor"], cents);
    assert_eq!(second["robots"]["problem_count"], 0, "{second:#}");
    assert!(second["robots"]["retries"].as_u64().unwrap() > 0);
    let before = first["all_lanes"]["gross_minor"].as_u64().unwrap();
    assert_eq!(second["all_lanes"]["gross_minor"], before + cents);
    demo.assert_ended_cleanly();

    // All baskets have been rung up, so replaying the same file sells nothing.
    let third = demo.run(&args);
    assert_eq!(third["baskets"], 0);
    assert_eq!(third["all_lanes"], second["all_lanes"]);

    // Kill the demo while the robots are in the middle of another file's baskets.
    let more_cents = write_baskets(&file, 91..=150);
    let interrupted = silent(&args);
    demo.wait_for_baskets(90 + 15);
    demo.kill(interrupted);

    let last = demo.run(&args);
    let receipts = third["all_lanes"]["receipts"].as_u64().unwrap();
    assert_eq!(last["file"]["left"], 0);
    assert_eq!(last["all_lanes"]["receipts"], receipts + 60);
    assert_eq!(
        last["all_lanes"]["gross_minor"],
        before + cents + more_cents
    );
    assert_eq!(last["hq"]["gross"], last["all_lanes"]["gross"]);
    demo.assert_ended_cleanly();
}

#[test]
fn invalid_baskets_are_reported_before_anything_starts() {
    let demo = Demo::new();
    let file = demo.dir.with_file_name("baskets.csv");
    write_file(
        &file,
        "basket_id,product_id,quantity,sales_value,retail_disc\n1,2,x,1.00,0\n",
    );
    let output = demo
        .command(&["--baskets", path_str(&file)])
        .output()
        .unwrap();
    assert_contains!(json_output(&output).1["error"], "line 2, quantity: 'x'");
    assert!(!demo.dir.exists());
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_simulator_scenario_runs_on_real_lanes() {
    let demo = Demo::new();
    let file = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../simulations/scenarios/drill.toml"
    );
    let mut command = lanemesh(&["demo", "--json", "--scenario", file, "--dir"]);
    command
        .env(overrides::ENV_VAR, overrides::FAST)
        .envs(overrides::NO_OFFICE);
    let report = run_to_success(command.arg(&demo.dir));
    let events = report["events"].to_string();
    let totals = &report["totals"];
    for kind in ["wan-down", "crash", "split", "freeze"] {
        assert!(events.contains(&format!("{kind} ends")), "{report:#}");
    }
    assert!(totals["Robots"]["receipts"].as_u64() > Some(0));
    for title in ["Lane 1", "Lane 2", "Lane 3", "Head office"] {
        assert_eq!(totals[title], totals["Robots"], "{report:#}");
    }
    // The killed lane has started twice.
    let starts = |lane: u32| demo.journal(lane).matches("LaneStarted").count();
    assert_eq!((1..=3).map(starts).sum::<usize>(), 4);
    demo.assert_nothing_is_left();
}
