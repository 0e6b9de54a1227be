//! `bench store`: benchmarks a store of three lane processes on this machine.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use api::{CommandOutput, CommandRequest};
use catalog::Role;
use clap::{Args, ValueEnum};
use harness::processes::Process;
use harness::{Lane, Launcher, Store, commands, sample};
use lane_http::LaneClient;
use model::{Command, LineCommand};
use node::{Report, wait_until_released};
use serde_json::json;
use tokio::task::JoinSet;
use tokio::time::sleep;
use workload::measurements::{Measurement, format_table, machine_info};

use super::commits::{compare_with_etcd, soak};
use super::pending::{LIMITED_PROMOTION, measure_with_pending};
use super::selling::measure_selling;
use crate::RUN_AS_LANEMESH;

pub const LANES: usize = 3;
/// The numbers of concurrent facts at which throughput is measured.
const IN_FLIGHT: [usize; 3] = [1, 16, 128];
/// The number of lines after which the benchmark starts a new cart.
pub const CART_LINES: u32 = 20;
/// The maximum time to wait for the lanes to settle.
pub const SETTLE_LIMIT: Duration = Duration::from_secs(60);
/// The maximum time from a lane's start until it shows its window.
const READY_LIMIT: Duration = Duration::from_secs(30);
const WINDOW_POLL_INTERVAL: Duration = Duration::from_millis(5);
/// The time that a window stays on the screen before it is measured.
const WINDOW_SETTLE_TIME: Duration = Duration::from_secs(1);

/// The codes of sample items that can be scanned without a prompt.
pub static SAMPLE_CODES: LazyLock<Vec<String>> =
    LazyLock::new(|| sample::plain_items().take(200).collect());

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
    /// The number of sales over which disk writes are averaged. The default includes several write-backs of the state.
    #[arg(long, default_value_t = 300, value_parser = clap::value_parser!(u32).range(1..))]
    pub sales: u32,
    /// The pause after each command of those sales, in milliseconds. The default is long enough for each entry to be
    /// replicated on its own. A person takes about 1,500.
    #[arg(long, default_value_t = 50)]
    pub pause_ms: u64,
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
    let mut parts = BenchPart::value_variants().to_vec();
    parts.retain(|part| args.only.is_empty() || args.only.contains(part));

    let mut store = prepare_store(args.dir.as_deref())?;
    if parts != [BenchPart::Costs] {
        start_lanes(&mut store, args.catalog.as_deref(), None).await?;
    }

    let mut measurements = Vec::new();
    for part in parts {
        measurements.extend(match part {
            BenchPart::Selling => measure_selling(&mut store, args.scans).await?,
            BenchPart::Commits => compare_with_etcd(&mut store, args.scans / 10).await?,
            BenchPart::Throughput => {
                throughput(&store.lanes, Duration::from_millis(args.throughput_ms)).await?
            }
            BenchPart::Soak => soak(&store, Duration::from_secs(args.soak_s)).await?,
            BenchPart::Failover => failovers(&mut store, args.kills).await?,
            BenchPart::Start => measure_startup(&mut store.lanes[0], args.process.starts).await?,
            BenchPart::Pending => measure_with_pending(&mut store, args).await?,
            BenchPart::Costs => {
                // This part starts its own store, which has a head office.
                store.lanes.clear();
                super::costs::measure(args).await?
            }
        });
    }
    Ok(report("store", "", &measurements))
}

pub fn create_dir(dir: &Path) -> Result<()> {
    std::fs::create_dir_all(dir)
        .with_context(|| format!("cannot create the directory {}", dir.display()))
}

pub fn print_stage(label: &str) {
    eprintln!("measuring: {label} …");
}

/// Returns a launcher that runs this executable as `lanemesh`, without a back office.
pub fn launcher() -> Launcher {
    let launcher = Launcher::new(|| Ok(platform::process::current_exe_command()?));
    launcher.office(false).env(RUN_AS_LANEMESH, "1")
}

/// Returns a benchmark's report. The text for people is `heading`, followed by a table.
pub fn report(name: &str, heading: &str, measurements: &[Measurement]) -> Report {
    report_with(name, heading, measurements, json!({}))
}

/// Like [`report`], with more fields in the JSON.
pub fn report_with(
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
pub async fn start_process(dir: &Path) -> Result<Lane> {
    Lane::launch(&launcher(), dir, &[]).await
}

/// Creates a store of one lane with the sample files and `items`.
pub async fn create_lane(dir: &Path, items: Vec<u8>) -> Result<Lane> {
    node::create_store(dir, "Bench store".to_owned(), "Lane 1".to_owned())?;
    let lane = start_process(dir).await?;
    import(&lane.client, None).await?;
    lane.client
        .import(Some("items"), items, &mut |_| ())
        .await?;
    Ok(lane)
}

/// Waits until another lane can be started in `dir`.
pub async fn wait_for_dir(dir: &Path) -> Result<()> {
    tokio::time::timeout(SETTLE_LIMIT, wait_until_released(dir))
        .await
        .context("the lane did not release its data directory")
}

/// Kills a lane and restarts it in the same data directory.
pub async fn restart_lane(lane: &mut Lane) -> Result<()> {
    lane.process.kill();
    // With `--window`, the killed process is only the supervisor. The lane is its child, and holds the
    // directory until it has shut down.
    wait_for_dir(&lane.dir).await?;
    *lane = start_process(&lane.dir).await?;
    Ok(())
}

/// Starts a store in a temporary directory, and signs in at every lane.
pub async fn start_store() -> Result<Store> {
    let mut store = prepare_store(None)?;
    start_lanes(&mut store, None, None).await?;
    Ok(store)
}

pub fn prepare_store(parent: Option<&Path>) -> Result<Store> {
    let parent = parent.map_or_else(std::env::temp_dir, Path::to_owned);
    create_dir(&parent)?;
    Ok(Store::new(launcher(), Vec::new(), &parent))
}

pub async fn start_lanes(
    store: &mut Store,
    catalog: Option<&Path>,
    hq_code: Option<&str>,
) -> Result<()> {
    // Parse the items before any clock runs.
    LazyLock::force(&SAMPLE_CODES);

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

pub async fn import(client: &LaneClient, catalog: Option<&Path>) -> Result<()> {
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

pub async fn sign_in(client: &LaneClient) -> Result<()> {
    let register = client.view().await?.register;
    if register.cashier.is_none() || register.locked {
        execute(client, sample::employee(Role::Manager).sign_in()).await?;
    }
    Ok(())
}

/// Sends a command that must succeed. Unlike [`Lane::execute`], this never retries.
pub async fn execute(client: &LaneClient, command: Command) -> Result<CommandOutput> {
    let request = CommandRequest { id: None, command };
    match client.execute(&request).await? {
        Ok(result) => Ok(result),
        Err(problem) => bail!("a command failed: {problem:?}"),
    }
}

/// Returns how long `work` takes. It must not start before it is polled.
pub async fn time<T>(work: impl Future<Output = Result<T>>) -> Result<Duration> {
    let started = Instant::now();
    work.await?;
    Ok(started.elapsed())
}

pub async fn time_command(client: &LaneClient, command: Command) -> Result<Duration> {
    time(execute(client, command)).await
}

pub fn resident_mb(lane: &Lane) -> Option<f64> {
    Some(lane.process.resident_bytes()? as f64 / 1e6)
}

pub fn scan_command(n: u32) -> Command {
    commands::scan(&SAMPLE_CODES[n as usize % SAMPLE_CODES.len()])
}

/// Sets the quantity of the first line.
pub fn quantity_command(quantity: u32) -> Command {
    Command::Line(LineCommand::SetQuantity {
        line: 1,
        quantity: quantity.to_string(),
        reason: None,
    })
}

pub fn void_command() -> Command {
    commands::void_cart("bench")
}

/// Measures facts per second with each number of concurrent commands across all lanes. Each command produces one
/// fact. The clock runs until the last fact is committed.
async fn throughput(lanes: &[Lane], duration: Duration) -> Result<Vec<Measurement>> {
    let mut measurements = Vec::new();
    for in_flight in IN_FLIGHT {
        print_stage(&format!("facts/s with {in_flight} in flight"));
        let before = journal_ends(lanes).await;
        for lane in lanes {
            execute(&lane.client, scan_command(0)).await?;
        }

        let started = Instant::now();
        let mut workers = JoinSet::new();
        for lane in lanes.iter().cycle().take(in_flight) {
            let client = lane.client.clone();
            workers.spawn(async move {
                let mut n = 0_u32;
                while started.elapsed() < duration {
                    n += 1;
                    execute(&client, quantity_command(n % 9 + 1)).await?;
                }
                anyhow::Ok(())
            });
        }
        while let Some(worker) = workers.join_next().await {
            worker??;
        }

        let after = journal_ends(lanes).await;
        for (lane, end) in lanes.iter().zip(&after) {
            while lane.client.wait_until_committed(*end).await? < *end {}
        }
        let facts: u64 = after.iter().zip(&before).map(|(a, b)| a - b).sum();
        let rate = facts as f64 / started.elapsed().as_secs_f64();
        let label = format!("facts committed, {in_flight} in flight over 3 lanes");
        measurements.push(Measurement::single(label, "facts/s", rate));

        for lane in lanes {
            execute(&lane.client, void_command()).await?;
        }
    }
    Ok(measurements)
}

async fn journal_ends(lanes: &[Lane]) -> Vec<u64> {
    let mut ends = Vec::new();
    for lane in lanes {
        ends.push(lane.status().await.journal_seq);
    }
    ends
}

/// Kills the leader repeatedly. Measures the time to the next committed fact, and the longest response time
/// that a cashier on a surviving lane sees during the failover.
async fn failovers(store: &mut Store, kills: u32) -> Result<Vec<Measurement>> {
    print_stage("killing the leader");
    let mut recoveries = Vec::new();
    let mut gaps = Vec::new();
    for kill in 0..kills {
        // A lane that was restarted may not be a voter again yet.
        store.wait_connected().await;
        let leader = store.leader_index().await;

        // Alternate between the survivors, because the new leader and its follower have different timings.
        let mut others = store.other_indexes(&[leader]);
        others.rotate_left(kill as usize % 2);
        let lanes = &mut store.lanes;
        let stop = Arc::new(AtomicBool::new(false));
        let cashier = tokio::spawn(longest_wait(lanes[others[1]].client.clone(), stop.clone()));
        sleep(Duration::from_millis(500)).await;

        let killed = Instant::now();
        lanes[leader].process.kill();
        let witness = &lanes[others[0]].client;
        let fact = execute(witness, scan_command(0)).await?;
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

        store.wait_connected().await;
        for lane in &store.lanes {
            sign_in(&lane.client).await?;
        }
    }

    // A fast failover is meaningless if it loses data.
    store.wait_connected().await;
    store.assert_verified();

    let recovered = "leader killed → next committed fact";
    let waited = "longest wait at another lane during failover";
    Ok(vec![
        Measurement::from_durations(recovered, &recoveries),
        Measurement::from_durations(waited, &gaps),
    ])
}

/// Scans every 10 ms until `stop` is set, and returns the longest response time.
async fn longest_wait(client: LaneClient, stop: Arc<AtomicBool>) -> Result<Duration> {
    let mut longest = Duration::ZERO;
    let mut n = 0;
    while !stop.load(Ordering::Relaxed) {
        longest = longest.max(time_command(&client, scan_command(n)).await?);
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
            measurements.push(frames);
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
pub async fn measure_first_frames(
    lane: &mut Lane,
    starts: usize,
) -> Result<(Measurement, Vec<f64>)> {
    let mut times = Vec::new();
    let mut memory = Vec::new();
    for _ in 0..starts {
        // `restart_lane` would wait for the lane, which the first frame does not.
        lane.process.kill();
        wait_for_dir(&lane.dir).await?;
        lane.process = launcher().spawn("lane", &lane.dir, &["--window", "--json"])?;
        wait_for_window(&lane.process, 0).await?;
        times.push(lane.process.uptime());

        lane.process.wait_running().await;
        sleep(WINDOW_SETTLE_TIME).await;
        memory.extend(resident_mb(lane));
    }

    let label = "start → first frame on the screen";
    Ok((Measurement::from_durations(label, &times), memory))
}

/// Measures the time from killing the window until its replacement is on the screen.
pub async fn window_restart_times(process: &Process, starts: usize) -> Result<Vec<Duration>> {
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
