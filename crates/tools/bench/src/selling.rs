//! Measures how fast a lane sells, by timing how long it takes to acknowledge a scan and to commit a receipt.
//! Both are measured in-process and over HTTP.

use std::fs::File;
use std::io::Write;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, ensure};
use api::{CommandOutput, CommandRequest};
use harness::Store;
use harness::commands::CASH;
use lane_http::LaneClient;
use model::Command;
use node::{LaneOptions, start_lane};
use workload::measurements::Measurement;

use super::store::{
    CART_LINES, SETTLE_LIMIT, execute, print_stage, restart_lane, scan_command, sign_in, time,
    void_command,
};

/// The approximate size of a scan's journal entry, in bytes.
const ENTRY_BYTES: usize = 512;
/// The interval between paced scans. This pace is several times faster than the fastest cashier.
const SCAN_EVERY: Duration = Duration::from_millis(20);
/// The maximum time to wait for a receipt to be committed.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(10);

/// The transport over which commands reach the lane.
#[derive(Clone, Copy)]
pub enum Transport<'a> {
    /// Direct calls to a lane in this process.
    InProcess(&'a lane::Lane),
    Http(&'a LaneClient),
}

impl Transport<'_> {
    pub async fn execute(self, command: Command) -> Result<CommandOutput> {
        let lane = match self {
            Transport::InProcess(lane) => lane,
            Transport::Http(client) => return execute(client, command).await,
        };
        let response = lane
            .checkout
            .execute(CommandRequest { id: None, command })
            .await;
        response.map_err(|problem| anyhow!("a command failed: {problem:?}"))
    }

    /// Measures how long a receipt takes to be committed. The clock starts when the lane responds to the tender,
    /// at which point the receipt is durable locally.
    pub async fn time_receipt(self, scans: std::ops::Range<u32>) -> Result<Duration> {
        for n in scans {
            self.execute(scan_command(n)).await?;
        }
        let seq = self.execute(CASH).await?.seq;

        let started = Instant::now();
        let applied = match self {
            Transport::InProcess(lane) => {
                lane.store.wait_until_committed(seq, COMMIT_TIMEOUT).await?
            }
            Transport::Http(client) => client.wait_until_committed(seq).await?,
        };
        ensure!(
            applied >= seq,
            "a receipt was not committed within {COMMIT_TIMEOUT:?}"
        );
        Ok(started.elapsed())
    }
}

/// Measures scans and receipts while the first lane runs in this process, and then scans over HTTP, both back to
/// back and at a fixed pace.
pub async fn measure_selling(store: &mut Store, scans: u32) -> Result<Vec<Measurement>> {
    let dir = store.dir.path();
    let lane = &mut store.lanes[0];
    lane.process.kill();
    let inside = start_lane(&lane.dir, &LaneOptions::default()).await?;
    let mut view = inside.lane.store.view();
    let connected = view.wait_for(|view| {
        view.status.leader.is_some() && view.status.lanes.iter().all(|lane| lane.reachable)
    });
    tokio::time::timeout(SETTLE_LIMIT, connected)
        .await
        .context("the lanes did not find each other")??;

    let transport = Transport::InProcess(&inside.lane);
    let mut measurements =
        measure_scans(dir, transport, "in process", scans, Duration::ZERO).await?;
    let raw_p50 = measurements[0].p50;

    let label = "receipt → committed by quorum, in process";
    print_stage(label);
    let mut times = Vec::new();
    for n in 0..scans / 10 {
        times.push(transport.time_receipt(n..n + 1).await?);
    }
    measurements.push(Measurement::from_durations(label, &times).against(raw_p50));

    inside.close().await;
    restart_lane(lane).await?;
    // The lane that ran in this process was shut down, which locked the register.
    sign_in(&lane.client).await?;

    let transport = Transport::Http(&lane.client);
    for (pace, setup) in [(Duration::ZERO, "HTTP"), (SCAN_EVERY, "HTTP, every 20 ms")] {
        measurements.extend(measure_scans(dir, transport, setup, scans, pace).await?);
    }
    Ok(measurements)
}

/// Measures scan latency. As a baseline, raw disk appends of the same size are timed between the scans.
async fn measure_scans(
    dir: &Path,
    transport: Transport<'_>,
    setup: &str,
    count: u32,
    pace: Duration,
) -> Result<Vec<Measurement>> {
    let label = format!("scan → durable → answered, {setup}");
    print_stage(&label);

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
        scans.push(time(transport.execute(scan_command(n))).await?);
        if n % CART_LINES == CART_LINES - 1 || n + 1 == count {
            transport.execute(void_command()).await?;
        }
    }
    std::fs::remove_file(path)?;

    let raw = Measurement::from_durations(format!("raw append + fsync, {setup}"), &raw);
    let scans = Measurement::from_durations(label, &scans).against(raw.p50);
    Ok(vec![raw, scans])
}
