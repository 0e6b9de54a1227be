//! `bench import`: imports a large catalog into three lanes while a cashier sells at the importing
//! lane.

use std::cell::Cell;
use std::time::{Duration, Instant};

use catalog::Gtin;
use clap::Args;
use harness::Lane;
use harness::commands::CASH;
use node::Report;
use workload::measurements::Measurement;

use super::store::{
    execute, print_stage, report, resident_mb, scan_command, start_store, time_command,
};

const SCAN_EVERY: Duration = Duration::from_millis(50);
const PROGRESS_EVERY: u64 = 100_000;

#[derive(Debug, Args)]
pub struct BenchImportArgs {
    /// The number of items in the catalog.
    #[arg(long, default_value_t = 1_000_000)]
    pub items: u64,
    /// The number of scans to run before the import, as a baseline.
    #[arg(long, default_value_t = 100)]
    pub scans: u32,
}

pub async fn run(args: &BenchImportArgs) -> anyhow::Result<Report> {
    let store = start_store().await?;
    let lanes = &store.lanes;
    let (before, _) = sell(lanes, |scans| scans >= args.scans).await?;
    let file = catalog(args.items);
    let is_done = Cell::new(false);
    let wanted = lanes[0].status().await.items + args.items;
    let import = async {
        let started = Instant::now();
        let mut next = PROGRESS_EVERY;
        let mut progress = |done| {
            if done >= next {
                next += PROGRESS_EVERY;
                print_stage(&format!("{done} items after {:.1?}", started.elapsed()));
            }
        };
        lanes[0].client.import(None, file, &mut progress).await?;
        for lane in lanes {
            lane.wait_for_status("the lane has the items", |status| status.items == wanted)
                .await;
        }
        is_done.set(true);
        anyhow::Ok(started.elapsed())
    };
    let (took, (during, memory)) = tokio::try_join!(import, sell(lanes, |_| is_done.get()))?;
    let before = Measurement::from_durations("scan, before", &before);
    let measurements = [
        Measurement::single(
            format!("{} items at all lanes", args.items),
            "s",
            took.as_secs_f64(),
        ),
        Measurement::single("peak resident memory of a lane", "MB", memory),
        Measurement::from_durations("scan, during the import", &during).against(before.p50),
        before,
    ];
    Ok(report("import", "", &measurements))
}

/// Sells carts of ten items. Returns the scan latencies and the peak resident megabytes of any lane.
async fn sell(
    lanes: &[Lane],
    is_enough: impl Fn(u32) -> bool,
) -> anyhow::Result<(Vec<Duration>, f64)> {
    let mut times = Vec::new();
    let mut memory = 0.0;
    for n in (0..).take_while(|scans| !is_enough(*scans)) {
        times.push(time_command(&lanes[0].client, scan_command(n)).await?);
        if n % 10 == 9 {
            execute(&lanes[0].client, CASH).await?;
        }
        memory = lanes.iter().filter_map(resident_mb).fold(memory, f64::max);
        tokio::time::sleep(SCAN_EVERY).await;
    }
    Ok((times, memory))
}

/// Generates a catalog sorted by item number, with runs of 100 consecutive barcodes per manufacturer.
fn catalog(items: u64) -> Vec<u8> {
    let mut file = "item_id,gtin,description,department,price,tax\n".to_owned();
    for n in 0..items {
        let digits = 500_000_000_000 + n / 100 * 7_919 % 1_000_003 * 100 + n % 100;
        let check = Gtin::check_digit(digits);
        let aisle = n % 40;
        let price = n % 30;
        file += &format!(
            "B{n:07},{digits}{check},Article {n} of the range,Aisle {aisle},{price}.99,standard\n"
        );
    }
    file.into_bytes()
}
