//! `bench store`: benchmarks a store of three lane processes on this machine.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use api::{CommandOutput, CommandRequest, LaneStatus, Mode};
use catalog::Role;
use clap::{Args, ValueEnum};
use harness::processes::Process;
use harness::wait::{POLL_INTERVAL, poll};
use harness::{Lane, Launcher, Store, commands, sample};
use lane_http::LaneClient;
use model::{CartCommand, Command, LineCommand};
use node::{Report, wait_until_released};
use serde_json::json;
use tokio::task::JoinSet;
use tokio::time::sleep;
use workload::measurements::{Measurement, format_table, machine_info};

use super::commits::{compare_with_etcd, soak};
use super::pending::{LIMITED_PROMOTION, measure_with_pending};
use super::selling::{measure_in_process, measure_over_http};
use crate::RUN_AS_LANEMESH;

pub(super) const LANES: usize = 3;
/// The numbers of concurrent facts at which throughput is measured.
const IN_FLIGHT: [usize; 3] = [1, 16, 128];
/// The number of lines after which the benchmark starts a new cart.
pub(super) const CART_LINES: u32 = 20;
/// The maximum time to wait for the lanes to settle.
pub(super) const SETTLE_LIMIT: Duration = Duration::from_secs(60);
/// The maximum time from a lane's start until it responds or shows its window.
const READY_LIMIT: Duration = Duration::from_secs(30);
const WINDOW_POLL_INTERVAL: Duration = Duration::from_millis(5);
/// The time that a window stays on the screen before it is measured.
const WINDOW_SETTLE_TIME: Duration = Duration::from_secs(1);

#[derive(Debug, Args)]
pub struct BenchStoreArgs {
    /// A directory on the disk to benchmark [default: a temporary directory].
    #[arg(long)]
    pub dir: Option<PathBuf>,
    /// The items to import first, as plain or gzipped CSV [default: the sample store's items].
    #[arg(long)]
    pub catalog: Option<PathBuf>,
    /// The number of scans per measurement.
    #[arg(long, default_value_t = 2000)]
    pub scans: u32,
    /// The number of sales over which disk writes are averaged.
    #[arg(long, default_value_t = 90, value_parser = clap::value_parser!(u32).range(1..))]
    pub sales: u32,
    /// The number of times to kill the leader.
    #[arg(long, default_value_t = 5)]
    pub kills: u32,
    /// The number of entries that an offline lane accumulates before its latency is measured.
    #[arg(long, default_value_t = 10_000)]
    pub pending: u64,
    /// The duration of each throughput measurement, in milliseconds.
    #[arg(long, default_value_t = 5_000)]
    pub throughput_ms: u64,
    /// How long all lanes sell while elections are counted, in seconds.
    #[arg(long, default_value_t = 10)]
    pub soak_s: u64,
    #[command(flatten)]
    pub process: ProcessBenchArgs,
    /// Run only this part. Can be repeated [default: all parts].
    #[arg(long, value_enum)]
    pub only: Vec<BenchPart>,
}

/// The options that control how many starts and how much idle time are measured.
#[derive(Debug, Args)]
pub struct ProcessBenchArgs {
    /// The number of starts per startup measurement.
    #[arg(long, default_value_t = 5)]
    pub starts: usize,
    /// The duration of the idle measurement, in milliseconds.
    #[arg(long, default_value_t = 10_000, value_parser = clap::value_parser!(u64).range(1..))]
    idle_ms: u64,
}

impl ProcessBenchArgs {
    pub fn idle_time(&self) -> Duration {
        Duration::from_millis(self.idle_ms)
    }
}

/// The parts of `bench store`, in the order in which they run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum BenchPart {
    /// The latency of scans, and of committing receipts.
    Selling,
    /// The latency of committing receipts, next to a put on etcd if that is installed.
    Commits,
    /// The number of facts committed per second.
    Throughput,
    /// The number of elections while all lanes sell and none fails.
    Soak,
    /// The impact of killing the leader on the other lanes.
    Failover,
    /// The time from starting a lane to its first response, and to its window.
    Start,
    /// The latency of store queries, with no pending entries and with many.
    Pending,
    /// The disk writes per sale, and the CPU, memory, disk and WAN use of an idle store.
    Costs,
}

pub async fn run(args: &BenchStoreArgs) -> Result<Report> {
    let items = sample_codes();
    let mut store = None;
    let mut measurements = Vec::new();

    for part in BenchPart::value_variants() {
        if args.only.is_empty() || args.only.contains(part) {
            measurements.extend(measure(*part, &mut store, &items, args).await?);
        }
    }
    Ok(report("store", "", &measurements))
}

/// Runs one part. The parts share the store in `slot`, which is started when it is first needed.
async fn measure(
    part: BenchPart,
    slot: &mut Option<Store>,
    items: &[String],
    args: &BenchStoreArgs,
) -> Result<Vec<Measurement>> {
    match part {
        BenchPart::Selling => {
            let store = shared_store(slot, args).await?;
            let dir = store.dir.path();
            let mut measurements =
                measure_in_process(dir, &mut store.lanes[0], items, args.scans).await?;

            // The lane that ran in this process was shut down, which locked the register.
            sign_in(&store.lanes[0].client).await?;
            measurements.extend(measure_over_http(dir, &store.lanes, items, args.scans).await?);
            Ok(measurements)
        }
        BenchPart::Commits => {
            compare_with_etcd(shared_store(slot, args).await?, items, args.scans / 10).await
        }
        BenchPart::Soak => {
            let duration = Duration::from_secs(args.soak_s);
            soak(&shared_store(slot, args).await?.lanes, items, duration).await
        }
        BenchPart::Throughput => {
            let duration = Duration::from_millis(args.throughput_ms);
            throughputs(&shared_store(slot, args).await?.lanes, items, duration).await
        }
        BenchPart::Failover => failovers(shared_store(slot, args).await?, items, args.kills).await,
        BenchPart::Start => {
            let store = shared_store(slot, args).await?;
            measure_startup(&mut store.lanes[0], args.process.starts).await
        }
        BenchPart::Pending => {
            measure_with_pending(&mut shared_store(slot, args).await?.lanes, items, args).await
        }
        BenchPart::Costs => {
            // This part starts its own store, which has a head office.
            *slot = None;
            super::costs::measure(args).await
        }
    }
}

async fn shared_store<'a>(
    slot: &'a mut Option<Store>,
    args: &BenchStoreArgs,
) -> Result<&'a mut Store> {
    let store = match slot.take() {
        Some(store) => store,
        None => start_store(args.dir.as_deref(), args.catalog.as_deref()).await?,
    };
    Ok(slot.insert(store))
}

pub(super) fn create_dir(dir: &Path) -> Result<()> {
    std::fs::create_dir_all(dir)
        .with_context(|| format!("cannot create the directory {}", dir.display()))
}

pub(super) fn print_stage(label: &str) {
    eprintln!("measuring: {label} …");
}

/// Returns a launcher that runs this executable as `lanemesh`, without a back office.
pub(super) fn launcher() -> Launcher {
    let launcher = Launcher::new(|| Ok(platform::process::current_exe_command()?));
    launcher.office(false).env(RUN_AS_LANEMESH, "1")
}

/// Returns a benchmark's report. The text for people is `heading`, followed by a table.
pub(super) fn report(name: &str, heading: &str, measurements: &[Measurement]) -> Report {
    report_with(name, heading, measurements, json!({}))
}

/// Like [`report`], with more fields in the JSON.
pub(super) fn report_with(
    name: &str,
    heading: &str,
    measurements: &[Measurement],
    mut json: serde_json::Value,
) -> Report {
    json["ok"] = true.into();
    json["bench"] = name.into();
    json["machine"] = machine_info();
    json["measurements"] = json!(measurements);
    Report::success(format!("{heading}{}", format_table(measurements)), json)
}

/// Starts a lane process in `dir`, using this executable. The lane exits when this process does.
pub(super) async fn start_process(dir: &Path) -> Result<Lane> {
    Lane::launch(&launcher(), dir, &[]).await
}

/// Creates a store of one lane with the sample files and `items`.
pub(super) async fn create_lane(dir: &Path, items: Vec<u8>) -> Result<Lane> {
    node::create_store(dir, "Bench store".to_owned(), "Lane 1".to_owned())?;
    let lane = start_process(dir).await?;
    import(&lane.client, None).await?;
    lane.client
        .import(Some("items"), items, &mut |_| ())
        .await?;
    Ok(lane)
}

/// Waits until another lane can be started in `dir`.
pub(super) async fn wait_for_dir(dir: &Path) -> Result<()> {
    tokio::time::timeout(SETTLE_LIMIT, wait_until_released(dir))
        .await
        .context("the lane did not release its data directory")
}

/// Kills a lane and restarts it in the same data directory.
pub(super) async fn restart_lane(lane: &mut Lane) -> Result<()> {
    lane.process.kill();
    // With `--window`, the killed process is only the supervisor. The lane is its child, and holds the
    // directory until it has shut down.
    wait_for_dir(&lane.dir).await?;
    *lane = start_process(&lane.dir).await?;
    Ok(())
}

/// Starts a store in a new directory inside `parent`, and signs in at every lane.
pub(super) async fn start_store(parent: Option<&Path>, catalog: Option<&Path>) -> Result<Store> {
    let mut store = prepare_store(parent)?;
    start_lanes(&mut store, catalog, None).await?;
    Ok(store)
}

pub(super) fn prepare_store(parent: Option<&Path>) -> Result<Store> {
    let parent = parent.map_or_else(std::env::temp_dir, Path::to_owned);
    create_dir(&parent)?;
    Ok(Store::new(launcher(), Vec::new(), &parent))
}

pub(super) async fn start_lanes(
    store: &mut Store,
    catalog: Option<&Path>,
    hq_code: Option<&str>,
) -> Result<()> {
    store.create(hq_code).await;
    import(&store.lanes[0].client, catalog).await?;
    for number in 2..=LANES {
        store.join_lane(number).await;
    }

    store.wait_connected().await;
    for lane in &store.lanes {
        sign_in(&lane.client).await?;
    }
    Ok(())
}

pub(super) async fn import(client: &LaneClient, catalog: Option<&Path>) -> Result<()> {
    for (kind, mut text) in sample::full() {
        if kind == "promotions" {
            text.push_str(LIMITED_PROMOTION);
        }
        client
            .import(Some(kind), text.into_bytes(), &mut |_| ())
            .await?;
    }
    if let Some(catalog) = catalog {
        let bytes =
            std::fs::read(catalog).with_context(|| format!("cannot read {}", catalog.display()))?;
        client.import(Some("items"), bytes, &mut |_| ()).await?;
    }
    Ok(())
}

/// Returns the codes of sample items that can be scanned without a prompt.
pub(super) fn sample_codes() -> Vec<String> {
    sample::plain_items().take(200).collect()
}

pub(super) async fn sign_in(client: &LaneClient) -> Result<()> {
    let register = client.view().await?.register;
    if register.cashier.is_none() || register.locked {
        execute(client, sample::employee(Role::Manager).sign_in()).await?;
    }
    Ok(())
}

pub(super) async fn wait_for_status(
    client: &LaneClient,
    settled: impl Fn(&LaneStatus) -> bool,
) -> Result<()> {
    let probe = async || client.status().await.is_ok_and(|status| settled(&status));
    let outcome = poll(SETTLE_LIMIT, POLL_INTERVAL, probe, |is_settled| *is_settled).await;
    ensure!(
        outcome.is_ok(),
        "the lanes did not settle within {SETTLE_LIMIT:?}"
    );
    Ok(())
}

/// Waits until every lane is a voter, can reach every peer, and has had its entire journal applied.
pub(super) async fn wait_until_connected(lanes: &[Lane]) -> Result<()> {
    let connected = |status: &LaneStatus| {
        status.mode == Mode::Connected
            && status.leader.is_some()
            && status.unreplicated_entries == 0
            && status.lanes.iter().all(|lane| lane.reachable && lane.voter)
    };
    for lane in lanes {
        wait_for_status(&lane.client, connected).await?;
    }
    Ok(())
}

pub(super) async fn execute(client: &LaneClient, command: Command) -> Result<CommandOutput> {
    let request = CommandRequest { id: None, command };
    match client.execute(&request).await? {
        Ok(result) => Ok(result),
        Err(problem) => bail!("a command failed: {problem:?}"),
    }
}

pub(super) async fn time_command(client: &LaneClient, command: Command) -> Result<Duration> {
    let started = Instant::now();
    execute(client, command).await?;
    Ok(started.elapsed())
}

pub(super) fn resident_mb(lane: &Lane) -> Option<f64> {
    Some(lane.process.resident_bytes()? as f64 / 1e6)
}

pub(super) fn scan_command(items: &[String], n: u32) -> Command {
    commands::scan(&items[n as usize % items.len()])
}

pub(super) fn void_command() -> Command {
    Command::Cart(CartCommand::VoidCart {
        reason: "bench".to_owned(),
    })
}

async fn throughputs(
    lanes: &[Lane],
    items: &[String],
    duration: Duration,
) -> Result<Vec<Measurement>> {
    let mut measurements = Vec::new();
    for in_flight in IN_FLIGHT {
        print_stage(&format!("facts/s with {in_flight} in flight"));
        let rate = throughput(lanes, items, in_flight, duration).await?;
        let label = format!("facts committed, {in_flight} in flight over 3 lanes");
        measurements.push(Measurement::single(label, "facts/s", rate));
    }
    Ok(measurements)
}

/// Returns facts per second with `in_flight` concurrent commands across all lanes. Each command produces one
/// fact. The clock runs until the last fact is committed.
async fn throughput(
    lanes: &[Lane],
    items: &[String],
    in_flight: usize,
    duration: Duration,
) -> Result<f64> {
    let before = journal_ends(lanes).await?;
    for lane in lanes {
        execute(&lane.client, scan_command(items, 0)).await?;
    }
    let stop = Arc::new(AtomicBool::new(false));
    let started = Instant::now();
    let mut workers = JoinSet::new();
    for worker in 0..in_flight {
        let client = lanes[worker % lanes.len()].client.clone();
        let stop = stop.clone();
        workers.spawn(async move {
            let mut n = 0_u32;
            while !stop.load(Ordering::Relaxed) {
                n += 1;
                let quantity = (n % 9 + 1).to_string();
                let command = Command::Line(LineCommand::SetQuantity {
                    line: 1,
                    quantity,
                    reason: None,
                });
                execute(&client, command).await?;
            }
            anyhow::Ok(())
        });
    }
    sleep(duration).await;
    stop.store(true, Ordering::Relaxed);
    while let Some(worker) = workers.join_next().await {
        worker??;
    }
    let after = journal_ends(lanes).await?;
    for (lane, end) in lanes.iter().zip(&after) {
        while lane.client.wait_until_committed(*end).await? < *end {}
    }
    let elapsed = started.elapsed();
    for lane in lanes {
        execute(&lane.client, void_command()).await?;
    }
    let facts: u64 = after.iter().zip(&before).map(|(a, b)| a - b).sum();
    Ok(facts as f64 / elapsed.as_secs_f64())
}

async fn journal_ends(lanes: &[Lane]) -> Result<Vec<u64>> {
    let mut ends = Vec::new();
    for lane in lanes {
        ends.push(lane.client.status().await?.journal_seq);
    }
    Ok(ends)
}

/// Kills the leader repeatedly. Measures the time to the next committed fact, and the longest response time
/// that a cashier on a surviving lane sees during the failover.
async fn failovers(store: &mut Store, items: &[String], kills: u32) -> Result<Vec<Measurement>> {
    print_stage("killing the leader");
    let mut recoveries = Vec::new();
    let mut gaps = Vec::new();
    for kill in 0..kills {
        // A lane that was restarted may not be a voter again yet.
        wait_until_connected(&store.lanes).await?;
        let leader = store.leader_index().await;

        // Alternate between the survivors, because the new leader and its follower have different timings.
        let mut others = store.other_indexes(&[leader]);
        others.rotate_left(kill as usize % 2);
        let lanes = &mut store.lanes;
        let stop = Arc::new(AtomicBool::new(false));
        let cashier = tokio::spawn(longest_wait(
            lanes[others[1]].client.clone(),
            items.to_vec(),
            stop.clone(),
        ));
        sleep(Duration::from_millis(500)).await;

        let killed = Instant::now();
        lanes[leader].process.kill();
        let witness = &lanes[others[0]].client;
        let fact = execute(witness, scan_command(items, 0)).await?;
        while witness.wait_until_committed(fact.seq).await? < fact.seq {
            ensure!(
                killed.elapsed() < SETTLE_LIMIT,
                "nothing was committed after kill {kill}"
            );
        }
        recoveries.push(killed.elapsed());

        sleep(Duration::from_millis(500)).await;
        stop.store(true, Ordering::Relaxed);
        gaps.push(cashier.await??);
        execute(witness, void_command()).await?;
        restart_lane(&mut lanes[leader]).await?;
        let connected = |status: &LaneStatus| {
            status.leader.is_some() && status.lanes.iter().all(|lane| lane.reachable)
        };
        for lane in lanes.iter() {
            wait_for_status(&lane.client, connected).await?;
            sign_in(&lane.client).await?;
        }
    }

    // A fast failover is meaningless if it loses data.
    wait_until_connected(&store.lanes).await?;
    store.assert_verified();

    let recovered = "leader killed → next committed fact";
    let waited = "longest wait at another lane during failover";
    Ok(vec![
        Measurement::from_durations(recovered, &recoveries),
        Measurement::from_durations(waited, &gaps),
    ])
}

/// Scans every 10 ms until `stop` is set, and returns the longest response time.
async fn longest_wait(
    client: LaneClient,
    items: Vec<String>,
    stop: Arc<AtomicBool>,
) -> Result<Duration> {
    let mut longest = Duration::ZERO;
    let mut n = 0;
    while !stop.load(Ordering::Relaxed) {
        longest = longest.max(time_command(&client, scan_command(&items, n)).await?);
        n += 1;
        if n.is_multiple_of(CART_LINES) {
            execute(&client, void_command()).await?;
        }
        sleep(Duration::from_millis(10)).await;
    }
    if !n.is_multiple_of(CART_LINES) {
        execute(&client, void_command()).await?;
    }
    Ok(longest)
}

/// Measures startup without and with a window. Leaves the lane running without a window.
async fn measure_startup(lane: &mut Lane, starts: usize) -> Result<Vec<Measurement>> {
    print_stage("lane startup");
    let mut times = Vec::new();
    for _ in 0..starts {
        restart_lane(lane).await?;
        times.push(lane.ready_after);
    }

    let mut measurements = vec![Measurement::from_durations(
        "start → first response",
        &times,
    )];
    print_stage("lane startup with a window");
    match measure_first_frames(lane, starts).await {
        Ok((frames, memory)) => {
            let label = "start → first frame on the screen";
            measurements.push(Measurement::from_durations(label, &frames));
            let label = "resident memory of a lane with its window";
            measurements.push(Measurement::from_samples(label, "MB", memory));
        }
        Err(error) => eprintln!("not measured: {error:#}"),
    }
    restart_lane(lane).await?;
    Ok(measurements)
}

/// Measures the time from process start until the window is on the screen, and the memory use in MB at that
/// point. Requires a display.
pub(super) async fn measure_first_frames(
    lane: &mut Lane,
    starts: usize,
) -> Result<(Vec<Duration>, Vec<f64>)> {
    let mut times = Vec::new();
    let mut memory = Vec::new();
    for _ in 0..starts {
        // `restart_lane` would wait for the lane, which the first frame does not.
        lane.process.kill();
        wait_for_dir(&lane.dir).await?;
        let mut command = launcher().command(&["lane", "--until-stdin-closes"])?;
        command.arg(&lane.dir).args(["--window", "--json"]);
        lane.process = Process::start(command, &lane.dir.with_extension("out"))?;
        wait_for_window(&lane.process, 0).await?;
        times.push(lane.process.uptime());

        while !lane.process.output().contains(r#""running":true"#) {
            ensure!(
                lane.process.uptime() < READY_LIMIT,
                "the lane did not start"
            );
            sleep(WINDOW_POLL_INTERVAL).await;
        }
        sleep(WINDOW_SETTLE_TIME).await;
        memory.extend(resident_mb(lane));
    }
    Ok((times, memory))
}

/// Measures the time from killing the window until its replacement is on the screen.
pub(super) async fn window_restart_times(
    process: &Process,
    starts: usize,
) -> Result<Vec<Duration>> {
    let mut times = Vec::new();
    for nth in 0..starts {
        let pid = wait_for_window(process, nth).await?;
        let killed = Instant::now();
        platform::process::signal(pid, platform::process::Signal::Kill)?;
        wait_for_window(process, nth + 1).await?;
        times.push(killed.elapsed());
        sleep(WINDOW_SETTLE_TIME).await;
    }
    Ok(times)
}

/// Waits for the lane's `nth` window (counting from 0) and returns that window's process id.
async fn wait_for_window(process: &Process, nth: usize) -> Result<u32> {
    let started = Instant::now();
    loop {
        if let Some(pid) = process.window_pids().get(nth) {
            return Ok(*pid);
        }
        let output = process.output();
        if started.elapsed() > READY_LIMIT || output.contains("no window") {
            bail!("{}", output.lines().last().unwrap_or_default());
        }
        sleep(WINDOW_POLL_INTERVAL).await;
    }
}
