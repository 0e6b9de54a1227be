//! `lanemesh diagnose`: writes the lanes' flight recordings to one file.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use clap::Args;
use lane::{Identity, LANE_FILE};
use lane_http::LaneClient;
use recording::{DAY_MS, FlightBundle, LaneRecording, RECORDED_DAYS};
use serde_json::json;

use crate::production::flight_folder::FlightFolder;
use crate::report::Report;

/// How long a lane may take to show that it is not frozen, and to collect the recordings.
const PROBE_TIMEOUT: Duration = Duration::from_secs(10);
const COLLECT_TIMEOUT: Duration = Duration::from_secs(180);

#[derive(Args)]
pub struct DiagnoseArgs {
    /// The data directories of one or more lanes of a store. A running lane also collects the recordings of
    /// the peers that it reaches.
    #[arg(required = true)]
    dirs: Vec<PathBuf>,
    /// The file to write.
    #[arg(long, default_value = "lanemesh-bundle.json")]
    out: PathBuf,
    /// The number of days to cover.
    #[arg(long, default_value_t = RECORDED_DAYS, value_parser = clap::value_parser!(u64).range(1..=RECORDED_DAYS))]
    days: u64,
}

async fn ask_lane(dir: &Path, days: u64) -> Result<FlightBundle> {
    let client = LaneClient::from_dir(dir)?;
    tokio::time::timeout(PROBE_TIMEOUT, client.status()).await??;
    Ok(tokio::time::timeout(COLLECT_TIMEOUT, client.recordings(days)).await??)
}

async fn collect(args: &DiagnoseArgs) -> Result<FlightBundle> {
    let mut stores = BTreeSet::new();
    let mut lanes: Vec<LaneRecording> = Vec::new();
    for dir in &args.dirs {
        let identity = storage::read_checked_offline(dir, LANE_FILE).with_context(|| {
            format!(
                "{} cannot be read as a lane's data directory",
                dir.display()
            )
        })?;
        let Identity { store, number, .. } = Identity::parse(identity)?;
        stores.insert(store);
        ensure!(
            stores.len() == 1,
            "{} belongs to another store: write one bundle for each store",
            dir.display()
        );
        eprintln!("Collecting recordings at lane {number}…");
        if let Ok(bundle) = ask_lane(dir, args.days).await {
            lanes.extend(bundle.lanes);
        }
        if lanes.iter().all(|lane| lane.number != number) {
            eprintln!("Lane {number} does not respond, so its recording is read from its files.");
            let now_ms = jiff::Timestamp::now().as_millisecond().unsigned_abs();
            lanes.push(recording::read_stopped(
                &FlightFolder::of_lane(dir),
                number,
                now_ms,
                args.days * DAY_MS,
            ));
        }
    }
    lanes.retain(|lane| !lane.records.is_empty());
    ensure!(
        !lanes.is_empty(),
        "nothing was recorded in this period, so no bundle was written: try another lane"
    );
    Ok(FlightBundle::new(lanes))
}

pub async fn run(args: &DiagnoseArgs) -> Result<Report> {
    let bundle = collect(args).await?;
    let out = args.out.display();
    let always = 0..u64::MAX;
    let bytes = serde_json::to_vec(&bundle)?;
    std::fs::write(&args.out, &bytes)
        .with_context(|| format!("cannot write {out}; choose another file with --out"))?;
    let mut text = format!(
        "Wrote {out} ({} kB). It holds no personal data or secrets.\n",
        bytes.len().div_ceil(1000)
    );
    let mut lanes = Vec::new();
    for lane in &bundle.lanes {
        let number = lane.number;
        let records = lane.records.len();
        let refusals = lane.refusals(&always);
        let damaged = lane.damaged_bytes;
        text += &format!("  lane {number}: {records} records, {refusals} refusals");
        text.extend((damaged > 0).then(|| format!(", {damaged} damaged bytes left out")));
        text.push('\n');
        lanes.push(json!({ "number": number, "records": records, "refusals": refusals, "damaged_bytes": damaged }));
    }
    let mut missing = bundle.members(&always);
    missing.retain(|number| bundle.lane(*number).is_none());
    for number in &missing {
        text += &format!(
            "  lane {number}: no recording. Try again while it is connected, or run this command on it too.\n"
        );
    }
    text += &format!("To replay an outage, run `simulations replay {out}`.");
    let json = json!({ "bundle": out.to_string(), "bytes": bytes.len(), "lanes": lanes, "missing": missing });
    Ok(Report::ok(text, json))
}
