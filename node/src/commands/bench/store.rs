//! `lanemesh bench store`: a store of three lane processes on this machine.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context, bail};
use api::{CommandRequest, Done, LaneStatus, Mode};
use catalog::EmployeeId;
use clap::{Args, ValueEnum};
use demo::processes::{LaneProcess, Process, program};
use demo::sample;
use figures::{Figure, machine, table};
use lane_http::LaneClient;
use money::Unit;
use sale::{Command, Pin};
use serde_json::json;
use tokio::task::JoinSet;

use super::pending::{LIMITED_PROMOTION, figures_with_pending};
use super::selling::{figures_inside, figures_over_http};
use crate::commands::join::JoinArgs;
use crate::commands::{join, store};
use crate::production::NetworkOptions;
use crate::report::Report;

const LANES: usize = 3;
/// Facts in flight, each a figure of its own.
const IN_FLIGHT: [usize; 3] = [1, 16, 128];
/// How long each throughput figure runs.
const THROUGHPUT_FOR: Duration = Duration::from_secs(5);
/// How long the lanes are left alone to see what they use at rest.
pub(super) const IDLE_FOR: Duration = Duration::from_secs(10);
/// Lines of a cart before the bench begins a new one.
pub(super) const CART_LINES: u32 = 20;
/// The longest wait for the lanes to settle.
pub(super) const SETTLE_LIMIT: Duration = Duration::from_secs(60);
/// How long a lane may take to answer, or to show its window, after its start.
const READY_LIMIT: Duration = Duration::from_secs(30);
const WINDOW_LOOK: Duration = Duration::from_millis(5);
/// How long a window stays on the screen before it is measured.
const WINDOW_RESTS: Duration = Duration::from_secs(1);
const LOOK_EVERY: Duration = Duration::from_millis(20);

#[derive(Debug, Args)]
pub struct BenchStoreArgs {
    /// Folder on the disk to measure [default: a temporary one].
    #[arg(long)]
    pub dir: Option<PathBuf>,
    /// Items to import first (CSV, gzip or plain) [default: the sample store's].
    #[arg(long)]
    pub catalog: Option<PathBuf>,
    /// Scans to time for each figure.
    #[arg(long, default_value_t = 2000)]
    pub scans: u32,
    /// Times the leader is killed.
    #[arg(long, default_value_t = 5)]
    pub kills: u32,
    /// Entries that a lane makes alone before it is measured how it sells on.
    #[arg(long, default_value_t = 10_000)]
    pub pending: u64,
    /// Measure this part alone; may be given several times [default: all].
    #[arg(long, value_enum)]
    pub only: Vec<BenchPart>,
}

/// What `lanemesh bench store` measures, in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum BenchPart {
    /// Scans, and receipts until the store agrees on them.
    Selling,
    /// Facts that the store commits in a second.
    Throughput,
    /// What a lane uses while nobody sells.
    Rest,
    /// What the leader's death costs the others.
    Failover,
    /// From the start of a lane to its first answer, and to its window.
    Start,
    /// What a lane asks of its store, with nothing and with many entries pending there.
    Pending,
}

pub async fn run(args: &BenchStoreArgs) -> anyhow::Result<Report> {
    let temporary = tempfile::Builder::new()
        .prefix("lanemesh-bench")
        .tempdir()?;
    let folder = args.dir.clone().unwrap_or(temporary.path().to_owned());
    make_folder(&folder)?;
    say("a store of three lanes");
    let mut lanes = start_store(&folder, args.catalog.as_deref()).await?;
    let items = sample_codes();
    let mut figures = Vec::new();
    for part in BenchPart::value_variants() {
        if args.only.is_empty() || args.only.contains(part) {
            figures.extend(measure(*part, &folder, &mut lanes, &items, args).await?);
        }
    }
    let json = json!({ "ok": true, "bench": "store", "machine": machine(), "figures": figures });
    Ok(Report::done(table(&figures), json))
}

async fn measure(
    part: BenchPart,
    folder: &Path,
    lanes: &mut [LaneProcess],
    items: &[String],
    args: &BenchStoreArgs,
) -> anyhow::Result<Vec<Figure>> {
    match part {
        BenchPart::Selling => {
            let inside = figures_inside(folder, &mut lanes[0], items, args.scans).await?;
            let (mut figures, raw_p50) = inside;
            figures.extend(figures_over_http(folder, lanes, items, args.scans, raw_p50).await?);
            Ok(figures)
        }
        BenchPart::Throughput => throughputs(lanes, items).await,
        BenchPart::Rest => at_rest(lanes).await,
        BenchPart::Failover => failovers(lanes, items, args.kills).await,
        BenchPart::Start => starts(&mut lanes[0]).await,
        BenchPart::Pending => figures_with_pending(lanes, items, args).await,
    }
}

pub(super) fn make_folder(folder: &Path) -> anyhow::Result<()> {
    std::fs::create_dir_all(folder)
        .with_context(|| format!("{} cannot be used as a folder", folder.display()))
}

pub(super) fn say(what: &str) {
    eprintln!("measuring: {what} …");
}

/// Starts a lane of this program in `folder`.
pub(super) async fn start_process(folder: &Path, more: &[&str]) -> anyhow::Result<LaneProcess> {
    LaneProcess::start(program()?, folder, more, READY_LIMIT).await
}

/// Kills a lane and starts it again in its folder.
pub(super) async fn restart(lane: &mut LaneProcess, more: &[&str]) -> anyhow::Result<()> {
    lane.process.kill();
    let folder = lane.folder.clone();
    *lane = start_process(&folder, more).await?;
    Ok(())
}

pub(super) async fn start_store(
    folder: &Path,
    catalog: Option<&Path>,
) -> anyhow::Result<Vec<LaneProcess>> {
    let first = folder.join("lane-1");
    store::create(
        &first,
        "Bench store".to_owned(),
        "Lane 1".to_owned(),
        None,
        None,
    )?;
    let mut lanes = vec![start_process(&first, &[]).await?];
    import(&lanes[0].client, catalog).await?;
    while lanes.len() < LANES {
        add_lane(folder, &mut lanes).await?;
    }
    for lane in &lanes {
        let voting = |status: &LaneStatus| {
            status.lanes.iter().filter(|lane| lane.voter).count() == LANES
                && status.lanes.iter().all(|lane| lane.reachable)
                && status.leader.is_some()
        };
        wait_for(&lane.client, voting).await?;
        sign_in(&lane.client).await?;
    }
    Ok(lanes)
}

pub(super) async fn add_lane(folder: &Path, lanes: &mut Vec<LaneProcess>) -> anyhow::Result<()> {
    let (number, invitation) = (lanes.len() + 1, lanes[0].client.invite().await?);
    let joined = folder.join(format!("lane-{number}"));
    join::join_store(&JoinArgs {
        dir: joined.clone(),
        code: invitation.code,
        lane_name: format!("Lane {number}"),
        again: false,
        wait: 30,
        network: NetworkOptions {
            peers: invitation.addresses,
            ..NetworkOptions::default()
        },
    })
    .await?;
    lanes.push(start_process(&joined, &[]).await?);
    Ok(())
}

async fn import(client: &LaneClient, catalog: Option<&Path>) -> anyhow::Result<()> {
    for file in sample::FILES {
        let mut text = file.text.to_owned();
        if file.kind == "promotions" {
            text.push_str(LIMITED_PROMOTION);
        }
        client
            .import(Some(file.kind), text.into_bytes(), &mut |_| ())
            .await?;
    }
    if let Some(catalog) = catalog {
        let bytes = std::fs::read(catalog)
            .with_context(|| format!("{} cannot be read", catalog.display()))?;
        client.import(Some("items"), bytes, &mut |_| ()).await?;
    }
    Ok(())
}

/// Items of the sample store that can be scanned without a question.
pub(super) fn sample_codes() -> Vec<String> {
    const CODES: usize = 200;
    let items = sample::items(sample::text_of("items").as_bytes()).into_iter();
    let by_the_piece = items.filter(|item| item.sold_by == Unit::Each && item.age_min.is_none());
    let plain = by_the_piece.filter(|item| item.selling.is_plain());
    plain.take(CODES).map(|item| item.id.0).collect()
}

pub(super) async fn sign_in(client: &LaneClient) -> anyhow::Result<()> {
    let people = sample::people();
    let person = people.first().context("the sample store has employees")?;
    let command = Command::SignIn {
        employee: EmployeeId(person.number.clone()),
        pin: Pin(person.pin.clone()),
    };
    if client.view().await?.register.cashier.is_none() {
        done(client, command).await?;
    }
    Ok(())
}

pub(super) async fn wait_for(
    client: &LaneClient,
    settled: impl Fn(&LaneStatus) -> bool,
) -> anyhow::Result<()> {
    let started = Instant::now();
    loop {
        if client.status().await.is_ok_and(|status| settled(&status)) {
            return Ok(());
        }
        if started.elapsed() > SETTLE_LIMIT {
            bail!("the lanes did not settle within {SETTLE_LIMIT:?}");
        }
        tokio::time::sleep(LOOK_EVERY).await;
    }
}

/// Waits until every lane votes, reaches every other and has had all it journalled applied.
pub(super) async fn wait_together(lanes: &[LaneProcess]) -> anyhow::Result<()> {
    let together = |status: &LaneStatus| {
        status.mode == Mode::Together
            && status.leader.is_some()
            && status.unshared_entries == 0
            && status.lanes.iter().all(|lane| lane.reachable && lane.voter)
    };
    for lane in lanes {
        wait_for(&lane.client, together).await?;
    }
    Ok(())
}

pub(super) async fn done(client: &LaneClient, command: Command) -> anyhow::Result<Done> {
    let request = CommandRequest { id: None, command };
    match client.command(&request).await? {
        Ok(done) => Ok(done),
        Err(problem) => bail!("a command was not carried out: {problem:?}"),
    }
}

pub(super) fn scan(items: &[String], n: u32) -> Command {
    Command::Scan {
        code: items[n as usize % items.len()].clone(),
        quantity: None,
    }
}

pub(super) fn void() -> Command {
    Command::VoidCart {
        reason: "bench".to_owned(),
    }
}

async fn throughputs(lanes: &[LaneProcess], items: &[String]) -> anyhow::Result<Vec<Figure>> {
    let mut figures = Vec::new();
    for in_flight in IN_FLIGHT {
        say(&format!("facts/s with {in_flight} in flight"));
        let rate = throughput(lanes, items, in_flight).await?;
        let what = format!("facts committed, {in_flight} in flight over 3 lanes");
        figures.push(Figure::of(what, "facts/s", vec![rate], None));
    }
    Ok(figures)
}

/// Commands kept in flight over all lanes; each is a fact. Counts until the last is committed.
async fn throughput(
    lanes: &[LaneProcess],
    items: &[String],
    in_flight: usize,
) -> anyhow::Result<f64> {
    let before = journal_ends(lanes).await?;
    for lane in lanes {
        done(&lane.client, scan(items, 0)).await?;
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
                let command = Command::SetQuantity {
                    line: 1,
                    quantity,
                    reason: None,
                };
                done(&client, command).await?;
            }
            anyhow::Ok(())
        });
    }
    tokio::time::sleep(THROUGHPUT_FOR).await;
    stop.store(true, Ordering::Relaxed);
    while let Some(worker) = workers.join_next().await {
        worker??;
    }
    let after = journal_ends(lanes).await?;
    for (lane, end) in lanes.iter().zip(&after) {
        while lane.client.shared(*end).await? < *end {}
    }
    let elapsed = started.elapsed();
    for lane in lanes {
        done(&lane.client, void()).await?;
    }
    let facts: u64 = after.iter().zip(&before).map(|(a, b)| a - b).sum();
    Ok(facts as f64 / elapsed.as_secs_f64())
}

async fn journal_ends(lanes: &[LaneProcess]) -> anyhow::Result<Vec<u64>> {
    let mut ends = Vec::new();
    for lane in lanes {
        ends.push(lane.client.status().await?.journal_seq);
    }
    Ok(ends)
}

async fn at_rest(lanes: &[LaneProcess]) -> anyhow::Result<Vec<Figure>> {
    say("lanes at rest");
    let cpu = |lane: &LaneProcess| lane.process.cpu_time().unwrap_or_default();
    let before: Vec<Duration> = lanes.iter().map(cpu).collect();
    tokio::time::sleep(IDLE_FOR).await;
    let used = lanes
        .iter()
        .zip(before)
        .map(|(lane, before)| 100.0 * (cpu(lane) - before).as_secs_f64() / IDLE_FOR.as_secs_f64());
    let used = used.collect();
    let memory = lanes
        .iter()
        .filter_map(|lane| lane.process.resident_bytes());
    let memory = memory.map(|bytes| bytes as f64 / 1e6).collect();
    Ok(vec![
        Figure::of("processor used by a lane at rest", "% core", used, None),
        Figure::of(
            "resident memory of a lane without a window",
            "MB",
            memory,
            None,
        ),
    ])
}

/// Kills the leader again and again: the times to the next committed fact, and the longest wait for an
/// answer that a cashier on a surviving lane had meanwhile.
async fn failovers(
    lanes: &mut [LaneProcess],
    items: &[String],
    kills: u32,
) -> anyhow::Result<Vec<Figure>> {
    say("the leader is killed");
    let mut recoveries = Vec::new();
    let mut gaps = Vec::new();
    for _ in 0..kills {
        let leader = leader(lanes).await?;
        let others: Vec<usize> = (0..lanes.len()).filter(|i| *i != leader).collect();
        let stop = Arc::new(AtomicBool::new(false));
        let cashier = tokio::spawn(longest_wait(
            lanes[others[1]].client.clone(),
            items.to_vec(),
            stop.clone(),
        ));
        tokio::time::sleep(Duration::from_millis(500)).await;
        lanes[leader].process.kill();
        let killed = Instant::now();
        let witness = &lanes[others[0]].client;
        let fact = done(witness, scan(items, 0)).await?;
        while witness.shared(fact.seq).await? < fact.seq {}
        recoveries.push(killed.elapsed());
        tokio::time::sleep(Duration::from_millis(500)).await;
        stop.store(true, Ordering::Relaxed);
        gaps.push(cashier.await??);
        done(witness, void()).await?;
        restart(&mut lanes[leader], &[]).await?;
        let together = |status: &LaneStatus| {
            status.leader.is_some() && status.lanes.iter().all(|lane| lane.reachable)
        };
        for lane in lanes.iter() {
            wait_for(&lane.client, together).await?;
            sign_in(&lane.client).await?;
        }
    }
    let recovered = "leader killed → next committed fact";
    let waited = "longest wait of another lane's cashier meanwhile";
    Ok(vec![
        Figure::times(recovered, &recoveries, None),
        Figure::times(waited, &gaps, None),
    ])
}

pub(super) async fn leader(lanes: &[LaneProcess]) -> anyhow::Result<usize> {
    let started = Instant::now();
    loop {
        for (index, lane) in lanes.iter().enumerate() {
            if lane.client.status().await?.is_leader {
                return Ok(index);
            }
        }
        if started.elapsed() > SETTLE_LIMIT {
            bail!("no lane led within {SETTLE_LIMIT:?}");
        }
        tokio::time::sleep(LOOK_EVERY).await;
    }
}

/// A cashier who scans every 10 ms until told to stop.
async fn longest_wait(
    client: LaneClient,
    items: Vec<String>,
    stop: Arc<AtomicBool>,
) -> anyhow::Result<Duration> {
    let mut longest = Duration::ZERO;
    let mut n = 0;
    while !stop.load(Ordering::Relaxed) {
        let started = Instant::now();
        done(&client, scan(&items, n)).await?;
        longest = longest.max(started.elapsed());
        n += 1;
        if n.is_multiple_of(CART_LINES) {
            done(&client, void()).await?;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    if !n.is_multiple_of(CART_LINES) {
        done(&client, void()).await?;
    }
    Ok(longest)
}

/// Starts of a lane after which each figure is taken.
const STARTS: usize = 5;

async fn starts(lane: &mut LaneProcess) -> anyhow::Result<Vec<Figure>> {
    say("start of a lane");
    let starts = start_times(lane).await?;
    let mut figures = vec![Figure::times("start → first answer", &starts, None)];
    say("start of a lane with its window");
    match first_frames(lane).await {
        Ok((frames, memory)) => {
            let what = "start → first frame on the screen";
            figures.push(Figure::times(what, &frames, None));
            let what = "resident memory of a lane with its window";
            figures.push(Figure::of(what, "MB", memory, None));
        }
        Err(error) => eprintln!("not measured: {error:#}"),
    }
    Ok(figures)
}

/// From the start of the process to its window being on the screen, and what it then uses in MB.
/// Needs a display.
pub(super) async fn first_frames(
    lane: &mut LaneProcess,
) -> anyhow::Result<(Vec<Duration>, Vec<f64>)> {
    let (mut times, mut memory) = (Vec::new(), Vec::new());
    for _ in 0..STARTS {
        lane.process.kill();
        tokio::time::timeout(READY_LIMIT, crate::production::released(&lane.folder)).await?;
        restart(lane, &["--window", "--json", "--until-stdin-closes"]).await?;
        window_shown(&lane.process, 0).await?;
        times.push(lane.process.age());
        tokio::time::sleep(WINDOW_RESTS).await;
        memory.extend(
            lane.process
                .resident_bytes()
                .map(|bytes| bytes as f64 / 1e6),
        );
    }
    Ok((times, memory))
}

/// From killing the window to the next one being on the screen.
pub(super) async fn window_returns(process: &Process) -> anyhow::Result<Vec<Duration>> {
    let mut times = Vec::new();
    for nth in 0..STARTS {
        let pid = window_shown(process, nth).await?.to_string();
        let killed = Instant::now();
        std::process::Command::new("kill")
            .args(["-KILL", &pid])
            .status()?;
        window_shown(process, nth + 1).await?;
        times.push(killed.elapsed());
        tokio::time::sleep(WINDOW_RESTS).await;
    }
    Ok(times)
}

/// Waits for the process's window with this number, from 0; answers its process id.
async fn window_shown(process: &Process, nth: usize) -> anyhow::Result<u64> {
    let started = Instant::now();
    loop {
        if let Some(pid) = process.windows().get(nth) {
            return Ok(*pid);
        }
        let said = process.said();
        if started.elapsed() > READY_LIMIT || said.contains("no window") {
            bail!("{}", said.lines().last().unwrap_or_default());
        }
        tokio::time::sleep(WINDOW_LOOK).await;
    }
}

async fn start_times(lane: &mut LaneProcess) -> anyhow::Result<Vec<Duration>> {
    let mut times = Vec::new();
    for _ in 0..STARTS {
        restart(lane, &[]).await?;
        times.push(lane.ready_after);
    }
    Ok(times)
}
