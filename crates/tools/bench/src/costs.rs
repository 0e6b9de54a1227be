//! Measures what a store costs to run: its disk writes per sale, and its CPU, disk and WAN use while idle.
//!
//! The store is enrolled at a head office process, which it reaches through a proxy that counts bytes.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use harness::commands::{CASH, scan};
use harness::{Lane, Store, sample};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::sleep;
use workload::measurements::Measurement;

use super::store::{
    BenchStoreArgs, SETTLE_LIMIT, execute, prepare_store, print_stage, resident_mb, start_lanes,
};

const SALE_LINES: u32 = 11;
/// A prime that spreads consecutive scans over the whole catalog.
const ITEM_STRIDE: usize = 7_919;
/// A store has settled once no lane writes more than [`QUIET_BYTES`] in this time.
const QUIET_TIME: Duration = Duration::from_secs(5);
const QUIET_BYTES: f64 = 100_000.0;
/// The longest that a lane defers a write that a sale causes, which is that of head office's heads.
const DEFERRED_WRITES_TIME: Duration = Duration::from_secs(30);
const SECONDS_PER_DAY: f64 = 86_400.0;

/// The bytes that have passed through the proxy.
#[derive(Default)]
struct WanBytes {
    sent: AtomicU64,
    received: AtomicU64,
}

impl WanBytes {
    /// Returns the bytes that were sent to head office and received from it since the last call.
    fn take(&self) -> [f64; 2] {
        [&self.sent, &self.received].map(|bytes| bytes.swap(0, Ordering::Relaxed) as f64)
    }
}

pub async fn measure(args: &BenchStoreArgs) -> Result<Vec<Measurement>> {
    print_stage("a store of three lanes with a head office");
    let mut store = prepare_store(args.dir.as_deref())?;
    let hq_address = store.reserve_address();
    store.start_hq_at(&hq_address).await;

    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let url = format!("http://{}", listener.local_addr()?);
    let wan_bytes = Arc::new(WanBytes::default());
    tokio::spawn(run_proxy(listener, hq_address, wan_bytes.clone()));

    let code = store.enrollment_code(&["--url", &url]).await;
    start_lanes(&mut store, args.catalog.as_deref(), Some(&code)).await?;
    let items = match &args.catalog {
        Some(catalog) => sample::parse_items_file(&std::fs::read(catalog)?),
        None => sample::items(),
    };
    let items = Vec::from_iter(sample::plain_ids(items));
    settle(&store).await?;
    ensure!(wan_bytes.take() != [0.0; 2], "the store bypassed the proxy");

    let mut measurements = Vec::from(measure_sales(&store, &items, args, &wan_bytes).await?);
    measurements.extend(measure_idle(&store.lanes, &wan_bytes, args.process.idle_time()).await);
    Ok(measurements)
}

/// Sells at each lane in turn. The writes that follow the last sale count too.
async fn measure_sales(
    store: &Store,
    items: &[String],
    args: &BenchStoreArgs,
    wan_bytes: &WanBytes,
) -> Result<[Measurement; 3]> {
    print_stage("disk writes per sale");
    let sales = args.sales;
    let growth = watch_counters(&store.lanes, written_bytes);

    for (sale, lane) in (0..sales).zip(store.lanes.iter().cycle()) {
        let lines = sale * SALE_LINES..(sale + 1) * SALE_LINES;
        let scans = lines.map(|line| scan(&items[line as usize * ITEM_STRIDE % items.len()]));
        for command in scans.chain([CASH]) {
            execute(&lane.client, command).await?;
            sleep(Duration::from_millis(args.pause_ms)).await;
        }
    }

    sleep(DEFERRED_WRITES_TIME).await;
    settle(store).await?;
    ensure!(
        store.receipt_count().await == u64::from(sales),
        "a sale was not completed"
    );

    let written = growth(1e-3 / f64::from(sales));
    let label = format!("written per {SALE_LINES}-line sale, per lane");
    let [sent, received] = wan_bytes.take().map(|bytes| bytes / f64::from(sales));
    Ok([
        Measurement::from_samples(label, "kB", written),
        Measurement::single("WAN traffic per sale", "bytes", sent + received),
        Measurement::single("sent to head office per sale", "bytes", sent),
    ])
}

async fn measure_idle(
    lanes: &[Lane],
    wan_bytes: &WanBytes,
    duration: Duration,
) -> [Measurement; 4] {
    print_stage("idle lanes");
    let cpu_growth = watch_counters(lanes, cpu_seconds);
    let written_growth = watch_counters(lanes, written_bytes);
    wan_bytes.take();
    sleep(duration).await;

    let to_percent = 100.0 / duration.as_secs_f64();
    let to_daily_mb = 1e-6 * SECONDS_PER_DAY / duration.as_secs_f64();
    let cpu = cpu_growth(to_percent);
    let written = written_growth(to_daily_mb);
    let wan = vec![wan_bytes.take().iter().sum::<f64>() * to_daily_mb];
    let memory = lanes.iter().filter_map(resident_mb).collect();

    [
        Measurement::from_samples("CPU use of an idle lane", "% core", cpu),
        Measurement::from_samples("disk writes of an idle lane", "MB/day", written),
        Measurement::from_samples("WAN traffic of an idle store", "MB/day", wan),
        Measurement::from_samples("resident memory of a lane without a window", "MB", memory),
    ]
}

/// Waits until everything is uploaded, and the lanes have finished their background writes.
async fn settle(store: &Store) -> Result<()> {
    store.wait_uploaded().await;

    let started = Instant::now();
    loop {
        let growth = watch_counters(&store.lanes, written_bytes);
        sleep(QUIET_TIME).await;
        let written = growth(1.0);
        if written.iter().all(|bytes| *bytes <= QUIET_BYTES) {
            return Ok(());
        }
        ensure!(
            started.elapsed() < SETTLE_LIMIT,
            "the idle lanes keep writing: {written:?} bytes"
        );
    }
}

/// Reads a counter of each lane, and returns a function that gives each counter's increase since then, multiplied
/// by a scale. The result is empty if the operating system does not provide the counter.
fn watch_counters(lanes: &[Lane], read: fn(&Lane) -> Option<f64>) -> impl Fn(f64) -> Vec<f64> {
    let before = Vec::from_iter(lanes.iter().filter_map(read));
    move |scale| {
        lanes
            .iter()
            .filter_map(read)
            .zip(&before)
            .map(|(after, before)| (after - before) * scale)
            .collect()
    }
}

fn cpu_seconds(lane: &Lane) -> Option<f64> {
    Some(lane.process.cpu_time()?.as_secs_f64())
}

fn written_bytes(lane: &Lane) -> Option<f64> {
    Some(platform::process::written_bytes(lane.process.pid())? as f64)
}

/// Forwards connections to `target`, and adds the payload of both directions to `bytes`.
async fn run_proxy(listener: TcpListener, target: String, bytes: Arc<WanBytes>) -> Result<()> {
    loop {
        let (from_lane, to_lane) = listener.accept().await?.0.into_split();
        let (from_hq, to_hq) = TcpStream::connect(&target).await?.into_split();
        tokio::spawn(forward(from_lane, to_hq, bytes.clone(), |it| &it.sent));
        tokio::spawn(forward(from_hq, to_lane, bytes.clone(), |it| &it.received));
    }
}

async fn forward(
    mut from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    bytes: Arc<WanBytes>,
    direction: fn(&WanBytes) -> &AtomicU64,
) -> Result<()> {
    let mut buffer = vec![0; 1 << 16];
    loop {
        let length = from.read(&mut buffer).await?;
        if length == 0 {
            return Ok(());
        }

        direction(&bytes).fetch_add(length as u64, Ordering::Relaxed);
        to.write_all(&buffer[..length]).await?;
    }
}
