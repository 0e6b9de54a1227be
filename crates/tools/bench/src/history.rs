//! `bench history`: compares a store after five years with the same store after one month, on real lanes.

mod generate;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use harness::Lane;
use harness::commands::CASH;
use ledger::StoreView;
use node::{JoinArgs, NetworkOptions, Report};
use serde_json::Value;
use storage::{FileDisk, Snapshots, StateDb};
use workload::measurements::Measurement;

use crate::promotions::Dataset;
use crate::sale::InMemoryCatalog;
use crate::store::{self, execute, print_stage, time_command};

const SALE_LINES: u32 = 10;

#[derive(Debug, Args)]
pub struct BenchHistoryArgs {
    /// A directory for the stores. Histories from an earlier run in it are reused [default: a temporary one].
    #[arg(long)]
    dir: Option<PathBuf>,
    /// A directory with catalog.csv.gz and baskets-week20.csv.gz [default: $LANEMESH_DATA, or else synthetic
    /// data].
    #[arg(long)]
    data: Option<PathBuf>,
    /// The ages of the stores, in days. The first is the baseline, and the last is also backed up and restored.
    #[arg(long, value_delimiter = ',', default_value = "30,1826", value_parser = clap::value_parser!(u64).range(1..=10_000))]
    days: Vec<u64>,
    /// The maximum number of items to take from the data [default: all].
    #[arg(long, value_parser = clap::value_parser!(u32).range(100..))]
    items: Option<u32>,
    /// The number of 10-line sales on each day.
    #[arg(long, default_value_t = 500)]
    sales: usize,
    /// The number of starts, snapshots and new lanes for each store. Each start is followed by 100 scans.
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,
}

/// One store's samples, by name and unit.
#[derive(Default)]
struct Samples(BTreeMap<(&'static str, &'static str), Vec<f64>>);

impl Samples {
    fn add(&mut self, name: &'static str, unit: &'static str, value: f64) {
        self.0.entry((name, unit)).or_default().push(value);
    }

    fn time(&mut self, name: &'static str, time: Duration) {
        self.add(name, "ms", time.as_secs_f64() * 1000.0);
    }
}

pub async fn run(args: &BenchHistoryArgs) -> Result<Report> {
    let mut data = crate::promotions::store(args.data.clone())?;
    let temporary = tempfile::tempdir()?;
    if let Some(items) = args.items {
        data.products.truncate(items as usize);
        let kept = BTreeSet::from_iter(data.products.iter().map(|product| &product.id));
        for basket in &mut data.baskets {
            basket.retain(|line| kept.contains(&line.item.0));
        }
    }
    let root = args.dir.as_deref().unwrap_or(temporary.path());
    let mut stores = Vec::new();
    for days in &args.days {
        let dir = root.join(format!("{days}-days-of-{}-sales", args.sales));
        if !dir.join("complete").exists() {
            print_stage(&format!("building {days} days of history"));
            Box::pin(build(&dir.join("lane"), &data, *days, args.sales)).await?;
            fs::write(dir.join("complete"), "")?;
        }
        // The first start after the history was added begins a new epoch, which is not measured.
        let lane = start_and_sell(&dir.join("lane")).await?;
        stop(lane).await?;
        stores.push((dir.join("lane"), Samples::default()));
    }
    // The stores take turns, so that the machine's drift affects all alike.
    for round in 1..=args.rounds {
        print_stage(&format!("round {round} of {}", args.rounds));
        for (dir, samples) in &mut stores {
            Box::pin(measure_lane(dir, samples)).await?;
            measure_files(dir, samples)?;
        }
    }
    let (dir, samples) = stores.last_mut().context("no store")?;
    Box::pin(measure_restore(dir, samples)).await?;
    let mut measurements = Vec::new();
    let mut baselines = BTreeMap::new();
    for (days, (_, samples)) in args.days.iter().zip(stores) {
        for ((name, unit), values) in samples.0 {
            let label = format!("{days} days: {name}");
            let measured = Measurement::from_samples(label, unit, values)
                .against(baselines.get(name).copied());
            baselines.entry(name).or_insert(measured.p50);
            measurements.push(measured);
        }
    }
    let text = format!("{}\nbaseline: the first store\n\n", data.source);
    Ok(store::report("history", &text, &measurements))
}

async fn build(dir: &Path, data: &Dataset, days: u64, sales: usize) -> Result<()> {
    let inventory = InMemoryCatalog::new(&data.products, 0);
    // Stock and costs would be dated today, after all of the history.
    let mut file = "item_id,description,department,price,tax\n".to_owned();
    for (id, item) in &inventory.items {
        let catalog::Item {
            description,
            department,
            price,
            ..
        } = item;
        // The generated history uses these ids, without the store's tag.
        let id = catalog::RecordId::exact_code(id);
        file += &format!("{id},{description},\"{department}\",{price},standard\n");
    }
    let lane = store::create_lane(dir, file.into_bytes()).await?;
    let id = lane.view().await.store;
    stop(lane).await?;
    generate::write(dir, id, data, &inventory, days, sales).await?;
    store::wait_for_dir(dir).await?;
    // The log and the snapshots no longer lead to the state. A lane that has lost them makes new ones.
    for entry in fs::read_dir(dir)?.flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        if name.starts_with("raft.db") || name.starts_with("snapshot") {
            fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}

async fn stop(mut lane: Lane) -> Result<()> {
    lane.wait_connected().await;
    lane.wait_replicated().await;
    lane.process.close(store::SETTLE_LIMIT).await;
    store::wait_for_dir(&lane.dir).await
}

/// Makes a sale as soon as the lane has the store's items. Returns the time of each scan.
async fn sell(lane: &Lane) -> Result<Vec<Duration>> {
    lane.wait_for_status("the lane has items", |status| status.items > 0)
        .await;
    store::sign_in(&lane.client).await?;
    let mut times = Vec::new();
    for n in 0..SALE_LINES {
        let scan = store::scan_command(n);
        times.push(time_command(&lane.client, scan).await?);
    }
    execute(&lane.client, CASH).await?;
    Ok(times)
}

async fn measure_lane(dir: &Path, samples: &mut Samples) -> Result<()> {
    let started = Instant::now();
    let first = start_and_sell(dir).await?;
    samples.time("start → first sale", started.elapsed());
    first.wait_replicated().await;
    for _ in 0..10 {
        for time in sell(&first).await? {
            samples.time("durable scan", time);
        }
    }
    let scratch = tempfile::tempdir_in(dir.join(".."))?;
    let started = Instant::now();
    let second = add_lane(&first, &scratch.path().join("lane-2")).await?;
    samples.time("new lane → first sale", started.elapsed());
    if let Some(memory) = store::resident_mb(&first) {
        samples.add("resident memory", "MB", memory);
    }
    stop(second).await?;
    stop(first).await
}

/// Joins a lane and makes a sale on it. Joining runs in this process, so that the time includes only one process start.
async fn add_lane(member: &Lane, dir: &Path) -> Result<Lane> {
    let invitation = member.invite().await;
    node::join_store(&JoinArgs {
        dir: dir.to_owned(),
        code: invitation.code,
        lane_name: "Lane 2".to_owned(),
        wait: 30,
        network: NetworkOptions {
            peers: invitation.addresses,
            ..NetworkOptions::default()
        },
    })
    .await?;
    start_and_sell(dir).await
}

async fn start_and_sell(dir: &Path) -> Result<Lane> {
    let lane = store::start_process(dir).await?;
    sell(&lane).await?;
    Ok(lane)
}

fn bytes_in(path: &Path) -> u64 {
    match fs::read_dir(path) {
        Ok(entries) => entries.flatten().map(|entry| bytes_in(&entry.path())).sum(),
        Err(_) => path
            .metadata()
            .map_or(0, |it| it.len().next_multiple_of(4096)),
    }
}

fn measure_files(dir: &Path, samples: &mut Samples) -> Result<()> {
    let (state, _) = StateDb::open(Arc::new(FileDisk::new(dir)?))?;
    let scratch = tempfile::tempdir_in(dir.join(".."))?;
    let snapshots = Snapshots::open(Arc::new(FileDisk::new(scratch.path())?))?;
    let started = Instant::now();
    snapshots.build(&state.reader)?;
    samples.time("snapshot", started.elapsed());
    let sealed = state.reader.read(|tables| {
        let store = StoreView::new(tables);
        let mut count = 0;
        for lane in store.lanes()? {
            let segments = store.segments_from(lane.lane, 1, 1_000_000)?;
            let numbers = segments.iter().filter_map(|segment| segment.receipts);
            count += numbers.map(|(first, last)| last + 1 - first).sum::<u64>();
        }
        anyhow::Ok(count)
    })??;
    ensure!(
        sealed > 0,
        "no receipt is old enough to be sealed: use more days"
    );
    samples.add("sealed receipts", "", sealed as f64);
    samples.add("state", "MB", bytes_in(&dir.join("store.db")) as f64 / 1e6);
    for (name, path) in [
        ("disk per sealed receipt, all files", ""),
        (
            "disk per sealed receipt, segments",
            storage::SEGMENTS_FOLDER,
        ),
        ("disk per sealed receipt, reports", "reports.db"),
    ] {
        samples.add(
            name,
            "bytes",
            bytes_in(&dir.join(path)) as f64 / sealed as f64,
        );
    }
    Ok(())
}

/// Runs a `lanemesh` command on the lane in `dir`, with `scratch` as the working directory.
fn lanemesh(scratch: &Path, command: &str, dir: &Path, options: &str) -> Result<Value> {
    let mut program = store::launcher().command(&[command, "--json"])?;
    program.current_dir(scratch).arg(std::path::absolute(dir)?);
    let output = program.args(options.split_whitespace()).output()?;
    let text = String::from_utf8_lossy(&output.stdout);
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{command} failed: {text}{errors}");
    Ok(serde_json::from_str(&text)?)
}

async fn measure_restore(dir: &Path, samples: &mut Samples) -> Result<()> {
    print_stage("backup and restore");
    let scratch = tempfile::tempdir_in(dir.join("..").canonicalize()?)?;
    let scratch = scratch.path();
    let manager = harness::sample::employees().swap_remove(0);
    store::create_dir(&scratch.join("drive"))?;
    fs::write(scratch.join("pin"), manager.pin)?;
    let auth = format!("--manager {} --pin-file pin", manager.number);
    let back_up = |options| lanemesh(scratch, "backup", dir, &format!("{options} {auth}"));
    for name in ["first backup", "next backup"] {
        let lane = start_and_sell(dir).await?;
        let started = Instant::now();
        back_up("--to drive")?;
        samples.time(name, started.elapsed());
        stop(lane).await?;
    }
    back_up("--to drive --stop")?;
    let shown = back_up("--show-key")?;
    fs::write(
        scratch.join("key"),
        shown["recovery_key"].as_str().context("no key")?,
    )?;
    let restored = scratch.join("restored");
    let started = Instant::now();
    lanemesh(scratch, "restore", &restored, "--from drive --key-file key")?;
    let lane = start_and_sell(&restored).await?;
    samples.time("restore → first sale", started.elapsed());
    stop(lane).await?;
    print_stage("verifying the restored store");
    let started = Instant::now();
    lanemesh(scratch, "verify", &restored, "")?;
    samples.time("verify after the restore", started.elapsed());
    Ok(())
}
