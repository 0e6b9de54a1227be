//! Updates real lanes. The releases are signed shell scripts, except when `next-release.sh` supplies a second build.

use std::env::consts::ARCH;
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use api::{LaneProblem, Update};
use model::{Command, Refusal};
use platform::process::{Signal, children, signal};

use crate::common::*;

const NEXT: &str = "100.0.0";
const WORKS: &str = concat!(
    "#!/bin/sh\nexec '",
    env!("CARGO_BIN_EXE_lanemesh"),
    "' \"$@\""
);

/// A folder of releases, and the key that signs them.
struct Publisher(tempfile::TempDir);

impl Publisher {
    fn new() -> Option<Publisher> {
        let publisher = Publisher(tempfile::tempdir().expect("a folder"));
        has_program("minisign").then(|| {
            publisher
                .shell("minisign -GW -p public -s secret && minisign -GW -p spare -s spare-secret");
            publisher
        })
    }

    fn shell(&self, script: &str) {
        let script = format!("cd '{}' && {script}", self.0.path().display());
        assert!(succeeds("sh", &["-ec", &script]), "{script}");
    }

    /// Replaces the folder's release. Its signature names `architecture`, and its file name names this machine's.
    fn publish(&self, version: &str, architecture: &str, program: impl AsRef<[u8]>) {
        let file = format!("lanemesh-{version}-{ARCH}.gz");
        let comment = json!({ "version": version, "architecture": architecture });

        fs::write(self.0.path().join("program"), program).expect("a file");
        self.shell(&format!("rm -f lanemesh-*; gzip -1 <program >{file}; minisign -Ss secret -m {file} -t '{comment}'"));
    }

    fn update_command(&self, dir: &Path) -> std::process::Command {
        self.command_from(dir, path_str(self.0.path()))
    }

    /// Serves the folder over a line that drops every connection after 50 bytes of a file. Returns the URL.
    fn serve(&self) -> String {
        let folder = self.0.path().to_owned();
        let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
        let url = format!("http://{}", listener.local_addr().expect("an address"));

        let respond = move |mut stream: &std::net::TcpStream| {
            let lines = BufReader::new(stream).lines().map_while(Result::ok);
            let request: String = lines.take_while(|line| !line.is_empty()).collect();
            let name = request.split([' ', '/']).nth(2)?;
            let start: usize = request
                .split_once("bytes=")?
                .1
                .split('-')
                .next()?
                .parse()
                .ok()?;

            let file = fs::read(folder.join(name)).ok()?;
            let rest = &file[start..];
            write!(
                stream,
                "HTTP/1.1 206 Partial Content\r\ncontent-length: {}\r\n\r\n",
                rest.len()
            )
            .ok()?;
            stream.write_all(rest.chunks(50).next()?).ok()
        };
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                respond(&stream);
            }
        });
        url
    }

    fn command_from(&self, dir: &Path, source: &str) -> std::process::Command {
        let keys = ["spare", "public"].map(|name| {
            let text = fs::read_to_string(self.0.path().join(name)).expect("a key");
            text.lines().last().expect("a key").to_owned()
        });

        let mut command = lanemesh_command();
        command.args(["update", path_str(dir), "--now", "--from", source]);
        command.env("LANEMESH_RELEASE_KEYS", keys.join(" "));
        command
    }

    /// Runs the updater, and returns its error.
    fn update(&self, dir: &Path) -> Option<String> {
        let output = self.update_command(dir).output().expect("the binary runs");
        (!output.status.success()).then(|| stderr_of(&output))
    }
}

fn state_file(dir: &Path) -> PathBuf {
    dir.with_added_extension("releases").join("state.json")
}

fn state(dir: &Path) -> Value {
    serde_json::from_slice(&fs::read(state_file(dir)).unwrap_or_default()).unwrap_or_default()
}

/// Restarts a lane under the launcher, with minutes of the given length.
fn launch(lane: &mut Lane, minute_ms: &str) {
    lane.stop();
    let mut command = lane
        .launcher
        .command(&["launch", "lane", path_str(&lane.dir)])
        .expect("the binary exists");
    command.env("LANEMESH_UPDATE_MINUTE_MS", minute_ms);
    lane.process = spawn(command, &lane.dir);
}

/// Waits until a lane works with a release, or with the packaged program, and reconnects to it.
async fn wait_for_release(lane: &mut Lane, release: Option<&str>) {
    let probe = async || {
        let state = state(&lane.dir);
        let client = lane_http::LaneClient::from_dir(&lane.dir).ok()?;
        lane.client = client.with_authorization(harness::sample::manager_credentials());
        lane.client.status().await.ok()?;
        Some(json!([state["current"], state["window"]]))
    };
    let expected = Some(json!([release, release]));
    wait_for("the release runs", probe, |found| *found == expected).await;
}

#[test]
fn only_a_signed_newer_release_for_this_machine_is_staged() {
    let Some(publisher) = Publisher::new() else {
        return;
    };
    let dir = publisher.0.path().join("lane");

    let unsigned = "incomplete, altered or not signed";
    let rename = |from: &str, to: &str| {
        format!("for f in lanemesh-*; do mv $f $(echo $f | sed s/{from}/{to}/); done")
    };
    let cases = [
        (
            NEXT,
            ARCH,
            "printf x | dd of=$(ls *.gz) bs=1 seek=9 conv=notrunc",
            unsigned,
        ),
        (NEXT, ARCH, "truncate -s -1 *.gz", unsigned),
        (NEXT, ARCH, "truncate -s 0 *.gz", unsigned),
        (NEXT, ARCH, "truncate -s 150 *.minisig", unsigned),
        (NEXT, ARCH, "rm *.minisig", unsigned),
        (
            NEXT,
            "m68k",
            &format!("sed -i s/m68k/{ARCH}/ *.minisig"),
            unsigned,
        ),
        ("0.0.1", ARCH, &rename("0.0.1", NEXT), unsigned),
        ("0.0.1", ARCH, "true", "older than the installed one"),
        (NEXT, "m68k", "true", "another type of processor"),
        (
            NEXT,
            "m68k",
            &rename(ARCH, "m68k"),
            "another type of processor",
        ),
        (NEXT, ARCH, "rm lanemesh-*", "has no release"),
        (NEXT, ARCH, "minisign -GWf -p public -s secret", unsigned),
    ];
    for (version, architecture, change, expected) in cases {
        publisher.publish(version, architecture, WORKS);
        publisher.shell(change);
        assert_contains!(publisher.update(&dir).expect(change), expected);
        assert_eq!(state(&dir)["staged"], Value::Null, "{change}");
    }

    publisher.shell("cp spare-secret secret");
    publisher.publish(NEXT, ARCH, WORKS);
    assert_eq!(publisher.update(&dir), None);
    assert_eq!(state(&dir)["staged"], NEXT);
}

#[test]
fn a_download_survives_a_bad_line() {
    let Some(publisher) = Publisher::new() else {
        return;
    };
    let dir = publisher.0.path().join("lane");
    let mut update = publisher.command_from(&dir, &publisher.serve());
    publisher.publish(NEXT, ARCH, WORKS);

    for (change, expected) in [
        ("true", "check the internet connection"),
        (
            "echo 1.0.0 >stable; minisign -Ss secret -m stable; echo 100.0.0 >stable",
            "not signed",
        ),
        ("minisign -Ss secret -m stable", ""),
    ] {
        publisher.shell(change);
        assert_contains!(stderr_of(&update.output().unwrap()), expected);
        assert_eq!(state(&dir)["staged"] == NEXT, expected.is_empty());
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_hung_lane_is_restarted_after_the_package_was_replaced() {
    let mut store = start_store(1, false).await;
    let lane = &mut store.lanes[0];
    let program = lane.dir.with_added_extension("program");
    assert!(succeeds(
        "cp",
        &[env!("CARGO_BIN_EXE_lanemesh"), path_str(&program)]
    ));

    let copy = program.clone();
    lane.launcher = harness::Launcher::new(move || Ok(std::process::Command::new(&copy)));
    launch(lane, "2000");
    wait_until("the first heartbeat", async || {
        state(&lane.dir)["startup"]["nanos"].as_u64() > Some(0)
    })
    .await;

    fs::remove_file(program).unwrap();
    send_signal(children(lane.process.pid())[0], Signal::Stop);
    wait_until("the second start", async || {
        lane.process.output().matches("is running").count() > 1
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_release_that_fails_is_rolled_back_and_reported() {
    let Some(publisher) = Publisher::new() else {
        return;
    };
    let mut store = start_store(1, false).await;
    let lane = &mut store.lanes[0];
    lane.sign_in().await;
    launch(lane, "2000");

    let scripts = [
        "kill -SEGV $$",
        "exit 0",
        "exec sleep 1000",
        "echo 'lanemesh: working'; exec sleep 1000",
    ];
    for (script, number) in scripts.into_iter().zip(1..) {
        let version = format!("100.0.{number}");
        publisher.publish(&version, ARCH, format!("#!/bin/sh\n{script}"));
        assert_eq!(publisher.update(&lane.dir), None);

        wait_until(script, async || state(&lane.dir)["reported"] == number).await;
        wait_for_release(lane, None).await;
        lane.sell(ITEM).await;

        let report = format!("Version {version} kept failing");
        lane.wait_for_json("/v1/exceptions", |list| list.to_string().contains(&report))
            .await;
        assert_contains!(publisher.update(&lane.dir).expect("a refusal"), &report);
    }
    store.assert_complete().await;
    assert_eq!(store.receipt_count().await, 4);
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_failing_window_rolls_the_lane_back_without_locking_it() {
    let Some(publisher) = Publisher::new() else {
        return;
    };
    let mut store = start_store(1, false).await;
    let lane = &mut store.lanes[0];
    publisher.publish(NEXT, ARCH, WORKS);
    assert_eq!(publisher.update(&lane.dir), None);
    launch(lane, "10000");
    wait_for_release(lane, Some(NEXT)).await;
    lane.sign_in().await;
    lane.scan(ITEM).await;

    let mut window = lanemesh_command();
    window.args(["launch", "window", path_str(&lane.dir), "--unknown"]);
    let window = spawn(window, &publisher.0.path().join("window"));
    wait_until("the rollback", async || {
        state(&lane.dir)["current"].is_null()
    })
    .await;
    drop(window);

    wait_until("the third start", async || {
        lane.process.output().matches("is running").count() == 3
    })
    .await;
    wait_for_release(lane, None).await;
    let register = lane.view().await.register;
    assert!(register.has_sale() && !register.locked);
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_register_starts_after_a_kill_or_a_lost_file_at_any_step() {
    let Some(publisher) = Publisher::new() else {
        return;
    };
    let mut store = start_store(1, false).await;
    let lane = &mut store.lanes[0];
    lane.sign_in().await;
    let mut random = seeded_rng();

    for round in 0..12 {
        let version = format!("100.0.{round}");
        publisher.publish(&version, ARCH, WORKS);
        launch(lane, "3000");
        let mut updater = spawn(
            publisher.update_command(&lane.dir),
            &publisher.0.path().join("update"),
        );

        tokio::time::sleep(Duration::from_millis(random.u64(..1 << round))).await;
        updater.kill();
        send_signal(lane.process.pid(), Signal::Stop);
        for child in children(lane.process.pid()) {
            let _ = signal(child, Signal::Kill);
        }
        lane.process.kill();

        let file = state_file(&lane.dir);
        match round {
            10 => fs::write(file, "{").unwrap(),
            11 => drop(fs::remove_dir_all(file.with_file_name(&version))),
            _ => {}
        }

        launch(lane, "10000");
        wait_until("the lane starts", async || {
            lane.process.output().contains("is running")
        })
        .await;
        assert_eq!(publisher.update(&lane.dir), None);
        wait_for_release(lane, Some(&version)).await;
        lane.sell(ITEM).await;
    }
    store.assert_complete().await;
    assert_eq!(store.receipt_count().await, 12);
}

/// Sells through a window's connection until nobody else holds `shift`. Each scan is sent once. Returns the number
/// of sales and the longest wait for the lane.
fn run_robot(dir: &Path, shift: &Arc<()>) -> (u64, Duration) {
    let mut port = node::connect_window(&RUNTIME, dir, None, &egui::Context::default());
    let mut request_id = 0;
    let mut longest = Duration::ZERO;
    let mut send = |command: Command| {
        let started = Instant::now();
        request_id += 1;
        port.submit(request_id, command);

        let result = poll_blocking(TIMEOUT, || {
            port.poll_updates()
                .into_iter()
                .find_map(|update| match update {
                    Update::CommandResult { result, .. } => Some(result),
                    _ => None,
                })
        });
        longest = longest.max(started.elapsed());
        result.expect("the lane answers")
    };

    let items = plain_items(3);
    let mut random = fastrand::Rng::with_seed(1);
    let mut sales = 0;
    while Arc::strong_count(shift) > 1 {
        for item in &items {
            send(harness::commands::scan(item)).expect("the scan is sold");
        }

        let mut paid = send(harness::commands::CASH);
        if matches!(
            paid,
            Err(LaneProblem::Refused {
                refusal: Refusal::NotExecuted,
                ..
            })
        ) {
            paid = send(harness::commands::CASH);
        }
        let receipt = receipt_in(paid.expect("the payment is taken").events);
        assert_eq!(receipt.expect("a receipt").lines.len(), items.len());

        sales += 1;
        std::thread::sleep(Duration::from_millis(random.u64(300..600)));
    }
    (sales, longest)
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_store_updates_and_goes_back_while_it_sells() {
    const MINUTE_MS: &str = "9000";
    let Some(publisher) = Publisher::new() else {
        return;
    };
    let second_build = std::env::var_os("LANEMESH_NEXT_RELEASE");
    match &second_build {
        Some(path) => publisher.publish(NEXT, ARCH, fs::read(path).unwrap()),
        None => publisher.publish(NEXT, ARCH, WORKS),
    }

    let mut store = start_store_with(4, false, "").await;
    let mut spare = store.lanes.pop().unwrap();
    spare.stop();

    let mut robots = Vec::new();
    for lane in &mut store.lanes {
        launch(lane, MINUTE_MS);
        wait_for_release(lane, None).await;
        lane.sign_in().await;

        let dir = lane.dir.clone();
        let shift = Arc::new(());
        robots.push((
            shift.clone(),
            std::thread::spawn(move || run_robot(&dir, &shift)),
        ));
    }

    for release in [Some(NEXT), None, Some(NEXT)] {
        let version = release.unwrap_or(env!("CARGO_PKG_VERSION"));
        store.lanes[0]
            .import("settings", &format!("release = '{version}'"))
            .await;
        for lane in &store.lanes {
            follow_setting(&publisher, lane, version).await;
        }
        for lane in &mut store.lanes {
            wait_for_release(lane, release).await;
        }
    }

    launch(&mut spare, MINUTE_MS);
    follow_setting(&publisher, &spare, NEXT).await;
    wait_for_release(&mut spare, Some(NEXT)).await;
    store.lanes.push(spare);

    let mut sales = 0;
    for (shift, robot) in robots {
        drop(shift);
        let (sold, longest) = robot.join().unwrap();
        println!("{sold} sales; the longest wait for the lane was {longest:?}");
        sales += sold;
    }
    // The old program reads everything that the new one wrote during its trial.
    store.assert_complete().await;
    assert_eq!(store.receipt_count().await, sales);

    if let Some(program) = second_build {
        store.launcher = harness::Launcher::new(move || Ok(std::process::Command::new(&program)));
        finish_trial(&mut store).await;
        assert_eq!(store.receipt_count().await, sales + 1);
    }
}

/// Does the job of the systemd unit that runs the updater when the setting changes.
async fn follow_setting(publisher: &Publisher, lane: &Lane, version: &str) {
    let file = state_file(&lane.dir).with_file_name("setting");
    wait_until("the setting arrives", async || {
        fs::read_to_string(&file).is_ok_and(|text| text == version)
    })
    .await;

    if version == NEXT {
        assert_eq!(publisher.update(&lane.dir), None);
    }
}

/// Skips to the end of the trial, after which the setting and the migration of `next-release.patch` take effect.
async fn finish_trial(store: &mut Store) {
    let file = store.write("new.toml", "greeting = 'Hello'");
    let dir = store.lane_dir(1);
    let import = with_manager_auth(&["import", path_str(&dir), &file]);
    assert_contains!(stderr_of(&store.launcher.output(&import)), "trial");

    for lane in &mut store.lanes {
        assert!(!lane.log().contains("migrating"));
        lane.stop();

        let mut state = state(&lane.dir);
        state["trial"]["days"] = (1..=7).map(|day| format!("2020-01-0{day}")).collect();
        fs::write(state_file(&lane.dir), state.to_string()).expect("a file");
        launch(lane, "1000");
    }
    for lane in &mut store.lanes {
        wait_until("the lane migrates", async || {
            lane.log().contains("migrating")
        })
        .await;
        wait_for_release(lane, Some(NEXT)).await;
    }

    assert!(store.launcher.output(&import).status.success());
    store.lanes[0].sell(ITEM).await;
    store.assert_complete().await;
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn root_acts_as_the_owner_of_a_data_directory() {
    if !platform::process::is_root() {
        return testkit::skip("root");
    }
    let home = tempfile::tempdir().unwrap();
    let dir = home.path().join("lane");
    assert!(succeeds("chown", &["nobody", path_str(home.path())]));

    run_ok(&["store", "create", path_str(&dir), "--name", "Owned"]);
    start_lane(&dir, &[]).await.stop();
    run_ok(&["verify", path_str(&dir)]);

    assert!(succeeds(
        "find",
        &[path_str(&dir), "-user", "root", "-exec", "false", "{}", "+"]
    ));
}
