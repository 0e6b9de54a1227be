//! The `replay` command.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use model::ModeKind;
use recording::{DAY_MS, FlightBundle, FlightPeriod};
use serde_json::json;
use simulations::outage_replay::{
    OutageReplay, ReplayComparison, ReplayedCost, find_outages, format_utc, read_bundles,
    record_run, recorded_period,
};
use simulations::scenario::{self, Cents, Span};

const OUTAGES_SHOWN: usize = 10;

#[derive(Args)]
pub struct ReplayBundleArgs {
    /// One or more files that `lanemesh diagnose` wrote in the same store.
    #[arg(required = true, value_name = "BUNDLE")]
    bundles: Vec<PathBuf>,
    /// Start at this time, such as 2026-11-27T09:47:00Z, instead of at the outage with the most refusals.
    #[arg(long, requires = "duration")]
    from: Option<jiff::Timestamp>,
    /// How much to replay, such as 90s or 4h. The default is the whole outage, up to a day.
    #[arg(long, value_parser = crate::parse_duration_arg)]
    duration: Option<Duration>,
    /// The scenario file to write. The store's offline settings are written beside it.
    #[arg(long, default_value = "replay.toml")]
    out: PathBuf,
    /// Also run the outage with these settings on top of the recorded ones. May be repeated.
    #[arg(long, value_name = "PATH")]
    store: Vec<PathBuf>,
    #[arg(long, default_value_t = 1)]
    seed: u64,
}

fn as_options(window: &FlightPeriod) -> String {
    let duration = Span(
        window
            .end
            .saturating_sub(window.start)
            .next_multiple_of(1000),
    );
    format!("--from {} --duration {duration}", format_utc(window.start))
}

impl ReplayBundleArgs {
    fn choose_window(&self, bundle: &FlightBundle) -> Result<FlightPeriod> {
        let outages = find_outages(bundle);
        let all = recorded_period(bundle);
        eprintln!("outages in the recording: {}", outages.len());
        for (window, refusals) in outages.iter().take(OUTAGES_SHOWN) {
            eprintln!("  {}  ({refusals} refusals)", as_options(window));
        }
        let chosen = match self.from {
            Some(from) => from.as_millisecond().max(0).unsigned_abs()..all.end,
            None => outages
                .first()
                .context(
                    "there is no outage to replay; choose a period with --from and --duration",
                )?
                .0
                .clone(),
        };
        let end = self
            .duration
            .map_or(chosen.end.min(chosen.start + DAY_MS), |it| {
                chosen.start + it.as_millis() as u64
            });
        Ok(chosen.start.max(all.start)..end.min(all.end))
    }

    /// Returns whether the replay matches the recording and violates no guarantee.
    pub fn run(&self, json: bool) -> Result<bool> {
        let out = self.out.display().to_string();
        ensure!(out.ends_with(".toml"), "--out must name a .toml file");
        let bundle = read_bundles(&self.bundles)?;
        let window = self.choose_window(&bundle)?;
        let replay = OutageReplay::new(&bundle, window.clone())?;
        replay.write_scenario(&self.out)?;
        let scenario = scenario::load_by_name(&out)?.remove(0);
        let varied = scenario::load_for_store(&out, &self.store)?.remove(0);
        let notes = [&replay.notes(), varied.store_notes()].concat();
        notes.iter().for_each(|note| eprintln!("note: {note}"));
        eprintln!("wrote {out}; replaying {}", as_options(&window));
        let run = record_run(&scenario, self.seed)?;
        let what_if = (!self.store.is_empty())
            .then(|| record_run(&varied, self.seed))
            .transpose()?;
        let runs = std::iter::once(&run).chain(&what_if);
        let violations = Vec::from_iter(runs.flat_map(|run| &run.report.violations));
        let comparison = replay.compare(&run);
        let what_if = what_if.as_ref().map(|run| replay.compare(run).replayed);
        let ok = comparison.matches() && violations.is_empty();
        if json {
            let report = json!({
                "ok": ok, "scenario": out, "from_ms": window.start, "until_ms": window.end, "notes": notes,
                "comparison": comparison, "what_if": what_if, "violations": violations,
            });
            println!("{report}");
        } else {
            print_comparison(&comparison, what_if);
            violations
                .iter()
                .for_each(|violation| println!("  VIOLATION  {violation}"));
        }
        Ok(ok)
    }
}

fn print_comparison(comparison: &ReplayComparison, what_if: Option<ReplayedCost>) {
    let name = |mode: Option<ModeKind>| {
        mode.map_or("down".to_owned(), |mode| format!("{mode:?}").to_lowercase())
    };
    for lane in &comparison.modes {
        print!(
            "lane {}: {} mode changes, longest difference {} ms",
            lane.lane, lane.changes, lane.longest_ms
        );
        if lane.longest_ms > 0 {
            print!(
                " ({} instead of {} at {})",
                name(lane.replayed),
                name(lane.recorded),
                format_utc(lane.at_ms)
            );
        }
        println!();
    }
    println!(
        "\n{:>42}{:>12}{}",
        "recorded",
        "replayed",
        what_if.map_or("", |_| "     what if")
    );
    let row = |label: &str, cell: fn(ReplayedCost) -> String| {
        let sides = [comparison.recorded, comparison.replayed]
            .into_iter()
            .chain(what_if);
        println!(
            "{label:<30}{}",
            String::from_iter(sides.map(|side| format!("{:>12}", cell(side))))
        );
    };
    row("sales", |side| side.sales.to_string());
    row("requests that need the store", |side| {
        side.requests.to_string()
    });
    row("refusals", |side| side.refusals.to_string());
    row("manager approvals", |side| side.approvals.to_string());
    row("money put at risk", |side| {
        Cents(side.risked_minor).to_string()
    });
    row("  offline cards", |side| {
        Cents(side.offline_cards_minor).to_string()
    });
    let verdict = if comparison.matches() {
        "matches"
    } else {
        "DOES NOT MATCH"
    };
    println!("\nThe replay {verdict} the recording (modes within 1 s, refusals within 10%).");
}
