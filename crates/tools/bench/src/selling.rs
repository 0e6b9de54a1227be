//! Measures how fast a lane sells, by timing how long it takes to acknowledge a scan and to commit a receipt.
//! Both are measured in-process and over HTTP.

use std::fs::File;
use std::io::Write;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, bail};
use api::{CommandOutput, CommandRequest};
use harness::Lane;
use harness::commands::CASH;
use lane_http::LaneClient;
use model::Command;
use node::{LaneOptions, start_lane};
use workload::measurements::Measurement;

use super::store::{
    CART_LINES, SETTLE_LIMIT, execute, print_stage, scan_command, start_process, void_command,
    wait_for_dir,
};

/// The approximate size of a scan's journal entry, in bytes.
const ENTRY_BYTES: usize = 512;
/// The interval between paced scans. This pace is several times faster than the fastest cashier.
const SCAN_EVERY: Duration = Duration::from_millis(20);
/// The maximum time to wait for a receipt to be committed.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(10);

/// The transport over which commands reach the lane.
pub(super) enum Transport {
    /// Direct calls to a lane in this process.
    InProcess(lane::Lane),
    Http(LaneClient),
}

impl Transport {
    async fn execute(&self, command: Command) -> Result<CommandOutput> {
        let lane = match self {
            Transport::InProcess(lane) => lane,
            Transport::Http(client) => return execute(client, command).await,
        };
        let response = lane.execute(CommandRequest { id: None, command }).await;
        response.map_err(|problem| anyhow!("a command failed: {problem:?}"))
    }

    /// Waits until the store has applied the lane's journal up to `seq`.
    async fn wait_committed(&self, seq: u64) -> Result<()> {
        let applied = match self {
            Transport::InProcess(lane) => lane.wait_until_committed(seq, COMMIT_TIMEOUT).await?,
            Transport::Http(client) => client.wait_until_committed(seq).await?,
        };
        if applied >= seq {
            Ok(())
        } else {
            bail!("a receipt was not committed within {COMMIT_TIMEOUT:?}")
        }
    }
}

/// Measures scans and receipts on a lane that runs in this process.
pub(super) async fn measure_in_process(
    dir: &Path,
    lane: &mut Lane,
    items: &[String],
    scans: u32,
) -> Result<Vec<Measurement>> {
    lane.process.kill();
    let inside = start_lane(&lane.dir, &LaneOptions::default()).await?;
    let mut view = inside.lane.view();
    let connected = view.wait_for(|view| {
        view.status.leader.is_some() && view.status.lanes.iter().all(|lane| lane.reachable)
    });
    tokio::time::timeout(SETTLE_LIMIT, connected)
        .await
        .context("the lanes did not find each other")??;
    let transport = Transport::InProcess(inside.lane.clone());
    let measured = async {
        let mut measurements =
            measure_scans(dir, &transport, "in process", items, scans, Duration::ZERO).await?;
        let raw_p50 = measurements[0].p50;

        let label = "receipt → committed by quorum, in process";
        print_stage(label);
        let mut times = Vec::new();
        for n in 0..scans / 10 {
            times.push(time_receipt(&transport, items, n..n + 1).await?);
        }
        measurements.push(Measurement::from_durations(label, &times).against(raw_p50));
        anyhow::Ok(measurements)
    };
    let measured = measured.await;
    // Drop the lane handle, because it keeps the data directory locked.
    drop(transport);
    inside.close().await;
    wait_for_dir(&lane.dir).await?;
    *lane = start_process(&lane.dir.clone()).await?;
    measured
}

/// Measures scans over HTTP, both back to back and at a fixed pace.
pub(super) async fn measure_over_http(
    dir: &Path,
    lanes: &[Lane],
    items: &[String],
    scans: u32,
) -> Result<Vec<Measurement>> {
    let mut measurements = Vec::new();
    let transport = Transport::Http(lanes[0].client.clone());
    for (pace, setup) in [(Duration::ZERO, "HTTP"), (SCAN_EVERY, "HTTP, every 20 ms")] {
        measurements.extend(measure_scans(dir, &transport, setup, items, scans, pace).await?);
    }
    Ok(measurements)
}

/// Measures scan latency. As a baseline, raw disk appends of the same size are timed between the scans.
async fn measure_scans(
    dir: &Path,
    transport: &Transport,
    setup: &str,
    items: &[String],
    count: u32,
    pace: Duration,
) -> Result<Vec<Measurement>> {
    print_stage(&format!("scan → durable → answered, {setup}"));

    let path = dir.join("raw");
    let mut file = File::create(&path)?;
    let mut raw = Vec::new();
    let mut scans = Vec::new();
    for n in 0..count {
        tokio::time::sleep(pace / 2).await;
        let started = Instant::now();
        file.write_all(&[7; ENTRY_BYTES])?;
        file.sync_data()?;
        raw.push(started.elapsed());
        tokio::time::sleep(pace / 2).await;
        let started = Instant::now();
        transport.execute(scan_command(items, n)).await?;
        scans.push(started.elapsed());
        if n % CART_LINES == CART_LINES - 1 {
            transport.execute(void_command()).await?;
        }
    }
    if !count.is_multiple_of(CART_LINES) {
        transport.execute(void_command()).await?;
    }
    std::fs::remove_file(path)?;

    let raw = Measurement::from_durations(format!("raw append + fsync, {setup}"), &raw);
    let label = format!("scan → durable → answered, {setup}");
    let p50 = raw.p50;
    Ok(vec![
        raw,
        Measurement::from_durations(label, &scans).against(p50),
    ])
}

/// Measures how long a receipt takes to be committed. The clock starts when the lane responds to the tender,
/// at which point the receipt is durable locally.
pub(super) async fn time_receipt(
    transport: &Transport,
    items: &[String],
    scans: std::ops::Range<u32>,
) -> Result<Duration> {
    for n in scans {
        transport.execute(scan_command(items, n)).await?;
    }
    let paid = transport.execute(CASH).await?;
    let started = Instant::now();
    transport.wait_committed(paid.seq).await?;
    Ok(started.elapsed())
}
