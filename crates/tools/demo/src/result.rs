//! The demo's final report, which compares the sales totals from the lanes, head office and the baskets file.

use std::collections::BTreeMap;
use std::process::Stdio;

use anyhow::{Result, bail};
use itertools::Itertools;
use ledger::{DayFigures, LaneId};
use money::Money;
use serde::Deserialize;
use serde_json::{Value, json};

use super::board::{format_amount, format_thousands};
use super::demo_dir::DemoDir;
use super::fleet::{Fleet, FleetMember};
use super::monitor::{DemoTotals, FleetMonitor};
use super::process::self_command;
use super::story::StoryOutcome;
use crate::DemoSummary;
use harness::robots::{RobotReport, SalesBaseline};

/// The work that the demo was given and how much of it was done.
#[derive(Default)]
pub struct DemoStats {
    /// The sum of all baskets in the baskets file, or `None` if there is no file.
    pub expected: Option<Money>,
    pub baskets: usize,
    pub lines: usize,
    /// The number of scans. A line whose total is not divisible by its quantity needs two scans, at different
    /// unit prices.
    pub scans: usize,
    pub baseline: SalesBaseline,
    /// The number of unfinished baskets in the file.
    pub left: Option<usize>,
    pub robots: RobotReport,
    /// Whether the demo was asked to stop.
    pub stopped: bool,
    pub seconds: f64,
    /// The results of the Black Friday story, if it was played to the end.
    pub story: Option<StoryOutcome>,
}

struct LaneOutcome {
    number: u32,
    lane: String,
    mode: String,
    counted: DemoTotals,
}

/// The totals at the end of the demo.
pub struct DemoResult {
    store: String,
    lanes: Vec<LaneOutcome>,
    all_lanes: DemoTotals,
    hq: DemoTotals,
    settled: bool,
    stats: DemoStats,
}

/// Returns the sales totals of every lane, according to the first lane in `lanes` that responds.
pub async fn fetch_lane_totals(lanes: &[FleetMember]) -> Result<BTreeMap<LaneId, DemoTotals>> {
    #[derive(Deserialize)]
    struct Row {
        lane: LaneId,
        total: DayFigures,
    }
    for client in lanes.iter().filter_map(FleetMember::client) {
        let manager = client
            .clone()
            .with_authorization(harness::sample::manager_credentials());
        let Ok(totals) = manager.totals().await else {
            continue;
        };
        let rows: Vec<Row> = serde_json::from_value(totals)?;
        let mut counted: BTreeMap<LaneId, DemoTotals> = BTreeMap::new();
        for row in rows {
            counted
                .entry(row.lane)
                .or_default()
                .add_day_total(&row.total);
        }
        return Ok(counted);
    }
    bail!("no lane is responding")
}

/// Returns the whole store's sales according to one lane.
pub async fn fetch_store_totals(lane: &FleetMember) -> Result<DemoTotals> {
    let lanes = fetch_lane_totals(std::slice::from_ref(lane)).await?;
    Ok(DemoTotals::sum(lanes.values()))
}

/// Runs `lanemesh verify` on every lane and head office. Returns whether it passed, and its output.
pub async fn run_verify(folder: &DemoDir, fleet: &Fleet) -> Result<(bool, String)> {
    let mut command = tokio::process::Command::from(self_command()?);
    command.arg("verify").arg("--hq").arg(folder.hq_dir());
    command.args(fleet.lanes.iter().map(|lane| &lane.dir));
    let output = command
        .stdin(Stdio::null())
        .kill_on_drop(true)
        .output()
        .await?;
    let printed = [output.stdout, output.stderr].concat();
    Ok((
        output.status.success(),
        String::from_utf8_lossy(&printed).into_owned(),
    ))
}

impl DemoResult {
    /// Reads the totals from the running processes.
    pub async fn read(fleet: &Fleet, watch: &FleetMonitor, stats: DemoStats) -> Result<DemoResult> {
        let totals = fetch_lane_totals(&fleet.lanes).await?;
        let mut lanes = Vec::new();
        let mut store = String::new();
        for (place, member) in fleet.lanes.iter().enumerate() {
            let Some(client) = member.client() else {
                continue;
            };
            let Ok(view) = client.view().await else {
                continue;
            };
            store = view.store.to_string();
            lanes.push(LaneOutcome {
                number: member.number,
                lane: view.lane.to_string(),
                mode: watch
                    .lane_status(place)
                    .map_or("down".to_owned(), |status| status.mode.to_string()),
                counted: totals.get(&view.lane).copied().unwrap_or_default(),
            });
        }
        let all_lanes = DemoTotals::sum(totals.values());
        Ok(DemoResult {
            store,
            lanes,
            all_lanes,
            hq: watch.hq.fetch_totals().await.unwrap_or_default(),
            settled: watch.is_settled(),
            stats,
        })
    }

    /// Returns the summary for a demo that was stopped during setup.
    pub fn stopped_early_summary() -> DemoSummary {
        DemoSummary {
            totals_match: true,
            text: "Stopped. The next run will finish the setup. Add --fresh to get the sample sales too.".to_owned(),
            json: json!({ "ok": true, "stopped": true, "lanes": [] }),
        }
    }

    /// Describes each mismatch between the totals. Empty if they match or cannot be compared yet.
    fn mismatches(&self) -> Vec<String> {
        let mut mismatches = Vec::new();
        let lanes = self.all_lanes.gross_minor;
        let hq = self.hq.gross_minor;
        if self.settled && lanes != hq {
            let lanes = self.all_lanes.format_gross();
            let hq = self.hq.format_gross();
            mismatches.push(format!(
                "The lanes counted {lanes}, but head office counted {hq}."
            ));
        }
        let Some(expected) = self.stats.expected else {
            return mismatches;
        };
        if let Some(left @ 1..) = self.stats.left {
            if !self.stats.stopped {
                mismatches.push(format!("{left} baskets were not rung up."));
            }
            return mismatches;
        }
        if !self.settled {
            mismatches.push("Not everything has reached head office yet.".to_owned());
        }
        let begin = self.stats.baseline;
        let sold = [
            ("the lanes", lanes - begin.lanes_gross),
            ("head office", hq - begin.hq_gross),
        ];
        for (who, minor) in sold {
            if minor != expected.minor() {
                let sold = Money::from_minor(minor, expected.currency());
                mismatches.push(format!(
                    "The total at {who} is {sold}, but the file adds up to {expected}."
                ));
            }
        }
        mismatches
    }

    pub fn summary(&self, demo_root: &DemoDir) -> DemoSummary {
        let mismatches = self.mismatches();
        DemoSummary {
            totals_match: mismatches.is_empty(),
            text: self.text(demo_root, &mismatches),
            json: self.json(demo_root, &mismatches),
        }
    }

    fn text(&self, demo_root: &DemoDir, mismatches: &[String]) -> String {
        let stats = &self.stats;
        let robots = &stats.robots;
        let mut lines = Vec::new();
        for lane in &self.lanes {
            let title = format!("Lane {}", lane.number);
            lines.push(format_totals_line(&title, &lane.counted));
        }
        lines.push(format_totals_line("All lanes", &self.all_lanes));
        lines.push(format_totals_line("Head office", &self.hq));
        if let Some(expected) = stats.expected {
            let rung = stats.baskets - stats.left.unwrap_or(0);
            lines.push(format!(
                "{:<12} {:>16}  {} lines in {} baskets, {} of them rung up in {} scans",
                "The file",
                format_amount(&expected.to_string()),
                format_thousands(stats.lines as u64),
                format_thousands(stats.baskets as u64),
                format_thousands(rung as u64),
                format_thousands(stats.scans as u64),
            ));
        }
        if robots.baskets > 0 {
            lines.push(format!(
                "Robots rang up {} baskets in {:.0} s and retried {} requests.",
                format_thousands(robots.baskets),
                stats.seconds,
                format_thousands(robots.retries),
            ));
        }
        if !robots.mix.is_empty() {
            // Show how often the robots used each tender and operation.
            let mut mix = robots.mix.iter().map(|(activity, times)| {
                format!(
                    "{} {}",
                    activity.replace('-', " "),
                    format_thousands(*times)
                )
            });
            lines.push(format!("  {}", mix.join(", ")));
        }
        for problem in &robots.problems {
            lines.push(format!("  note: {problem}"));
        }
        match (mismatches.is_empty(), self.settled) {
            (true, true) => lines.push("The totals match to the cent.".to_owned()),
            (true, false) => {
                lines.push("Pending sales will be replicated in the next run.".to_owned())
            }
            (false, _) => lines.extend_from_slice(mismatches),
        }

        let dir = demo_root.display_path().display();
        let lanes = (1..=self.lanes.len())
            .map(|n| format!("{dir}/lane-{n}"))
            .join(" ");
        lines.push(format!(
            "Check every entry: lanemesh verify {lanes} --hq {dir}/hq"
        ));
        lines.join("\n")
    }

    fn json(&self, demo_root: &DemoDir, mismatches: &[String]) -> Value {
        let stats = &self.stats;
        let robots = &stats.robots;
        let lanes = self.lanes.iter().map(|lane| {
            let mut value = counted_json(&lane.counted);
            value["folder"] = json!(demo_root.lane_dir(lane.number));
            value["lane"] = json!(lane.lane);
            value["number"] = json!(lane.number);
            value["mode"] = json!(lane.mode);
            value
        });
        let mut hq = counted_json(&self.hq);
        hq["folder"] = json!(demo_root.hq_dir());
        let mut value = json!({
            "ok": mismatches.is_empty(),
            "problems": mismatches,
            "store": self.store,
            "lanes": lanes.collect_vec(),
            "all_lanes": counted_json(&self.all_lanes),
            "hq": hq,
            "settled": self.settled,
            "baskets": robots.baskets,
            "robots": {
                "baskets": robots.baskets,
                "lines": robots.lines,
                "gross_minor": robots.gross_minor,
                "retries": robots.retries,
                "mix": robots.mix,
                "problem_count": robots.problem_count,
                "problems": robots.problems,
            },
            "stopped": stats.stopped,
            "seconds": stats.seconds,
        });
        if let Some(story) = &stats.story {
            value["story"] = json!(story);
        }
        if let Some(expected) = stats.expected {
            value["file"] = json!({
                "baskets": stats.baskets,
                "lines": stats.lines,
                "gross": expected.to_string(),
                "gross_minor": expected.minor(),
                "left": stats.left,
                "before": stats.baseline,
            });
        }
        value
    }
}

fn counted_json(counted: &DemoTotals) -> Value {
    json!({
        "receipts": counted.receipts,
        "lines": counted.lines,
        "gross": counted.format_gross(),
        "gross_minor": counted.gross_minor,
    })
}

pub fn format_totals_line(title: &str, counted: &DemoTotals) -> String {
    let receipts = format_thousands(counted.receipts);
    let lines = format_thousands(counted.lines);
    format!(
        "{title:<12} {:>16}  {lines} lines in {receipts} receipts",
        counted.format_gross_grouped()
    )
}
