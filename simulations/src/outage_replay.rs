//! Turns a real store's flight recordings into a scenario, and compares the run with the recordings.
//!
//! The scenario holds only causes: when processes and links failed, and what customers presented. The simulated
//! lanes work out their modes and refusals, and have flight recorders too, so both sides are measured alike.

mod compare;
mod faults;

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use anyhow::{Context as _, Result, ensure};
use catalog::ResourceKind;
use itertools::Itertools;
use model::{LocalTime, ModeKind};
use parking_lot::Mutex;
use recording::{
    BUNDLE_FORMAT, DAY_MS, FlightBundle, FlightEvent, FlightFiles, FlightOutcome, FlightPeriod,
    FlightPolicy, FlightState, LaneRecording, MemoryFlightFiles, merge_periods,
};

use crate::scenario::{Cents, RecordedSpec, Scenario, Span, VisitSpec};
use crate::simulation::{Options, RunReport, simulate_observed};
use crate::store::Store;
pub use compare::{ModeDifference, ReplayComparison, ReplayedCost};

/// Trouble that is closer together than this belongs to one outage.
const OUTAGE_GAP_MS: u64 = 60_000;
/// Shorter trouble, such as an election or a lane's start, is an outage only if a customer was refused.
const OUTAGE_MS_MIN: u64 = 3_000;
/// The time that is replayed before and after an outage.
const MARGIN_MS: u64 = 5_000;
/// The time that the simulated store gets to form, and again to adapt to faults that began earlier.
const SETTLE_MS: u64 = 20_000;
/// The time that a cashier gets to issue one customer's resource.
const ISSUE_MS: u64 = 100;
/// The year 9000.
const TIME_MS_MAX: u64 = 221_845_392_000_000;

/// The flight recorders of the simulated lanes, by lane number.
#[derive(Clone, Default)]
pub struct SimRecorders(Arc<Mutex<BTreeMap<usize, Arc<MemoryFlightFiles>>>>);

impl SimRecorders {
    pub fn files_of(&self, lane: usize) -> Arc<dyn FlightFiles> {
        self.0.lock().entry(lane).or_default().clone()
    }
}

/// A run of a scenario that has a `[recorded]` section.
pub struct RecordedRun {
    pub report: RunReport,
    pub bundle: FlightBundle,
    /// The Unix time at which the simulated store opened.
    opened_ms: u64,
}

pub fn record_run(scenario: &Scenario, seed: u64) -> Result<RecordedRun> {
    let seen = Arc::new(OnceLock::new());
    let shared = seen.clone();
    let observer = Box::new(move |store: &Store| {
        shared.get_or_init(|| (store.recorders.clone(), crate::clock::start_unix_ms()));
        ControlFlow::Continue(())
    });
    let report = simulate_observed(scenario, seed, Options::default(), observer)?;
    let (report, (recorders, start_ms)) =
        report.zip(seen.get()).context("the store did not start")?;
    let opened_ms = start_ms + report.marks.opened_ms;
    let lanes = (1..=report.lanes).map(|lane| {
        recording::read_stopped(
            recorders.files_of(lane).as_ref(),
            lane as u32,
            opened_ms + scenario.duration.0,
            u64::MAX,
        )
    });
    let bundle = FlightBundle::new(lanes.collect());
    Ok(RecordedRun {
        report,
        bundle,
        opened_ms,
    })
}

/// Reads and combines bundles. If several cover a lane, the first one wins.
pub fn read_bundles(paths: &[PathBuf]) -> Result<FlightBundle> {
    let mut lanes = Vec::new();
    for path in paths {
        let name = path.display();
        let bytes = std::fs::read(path).with_context(|| format!("cannot read {name}"))?;
        let bundle: FlightBundle = serde_json::from_slice(&bytes)
            .with_context(|| format!("{name} is not a bundle from `lanemesh diagnose`"))?;
        ensure!(
            bundle.format == BUNDLE_FORMAT,
            "{name} needs the simulator of release {}",
            bundle.release
        );
        for lane in &bundle.lanes {
            let times = lane
                .records
                .iter()
                .map(|record| record.at_ms)
                .chain([lane.until_ms, TIME_MS_MAX]);
            let times = [LocalTime::EARLIEST_MS - DAY_MS].into_iter().chain(times);
            ensure!(
                times.is_sorted(),
                "{name} has impossible times for lane {}; write it again",
                lane.number
            );
        }
        lanes.extend(bundle.lanes);
    }
    Ok(FlightBundle::new(lanes).with_deaths_dated_by_peers())
}

/// Returns the period from the first record until the first recording ends.
pub fn recorded_period(bundle: &FlightBundle) -> FlightPeriod {
    let starts = bundle
        .lanes
        .iter()
        .filter_map(|lane| Some(lane.records.first()?.at_ms));
    starts.min().unwrap_or(u64::MAX)
        ..bundle
            .lanes
            .iter()
            .map(|lane| lane.until_ms)
            .min()
            .unwrap_or(0)
}

/// Returns the periods in which the internet was down, judging by head office and by offline card approvals.
fn wan_outages(bundle: &FlightBundle, window: &FlightPeriod) -> Vec<FlightPeriod> {
    let visits = bundle.lanes.iter().flat_map(|lane| lane.visits(window));
    let cards = visits.filter(|it| it.last.kind == Some(ResourceKind::OfflineCards));
    let cards = cards.map(|it| window.start.max(it.first_ms - MARGIN_MS)..it.last_ms + MARGIN_MS);

    let mut periods = bundle.hq_outages(window);
    periods.retain(|it| it.end - it.start >= OUTAGE_MS_MIN);
    periods.extend(merge_periods(cards.collect(), OUTAGE_GAP_MS));
    merge_periods(periods, 0)
}

/// Returns the outages with their refusals. The one with the most refusals, or else the longest, is first.
pub fn find_outages(bundle: &FlightBundle) -> Vec<(FlightPeriod, usize)> {
    let all = recorded_period(bundle);
    let mut periods = bundle.anywhere(&all, &|it| {
        it.mode != ModeKind::Connected || !it.lost.is_empty()
    });
    periods.extend(wan_outages(bundle, &all));
    periods.retain(|it| it.end - it.start >= OUTAGE_MS_MIN);
    for lane in &bundle.lanes {
        let refused = lane
            .visits(&all)
            .into_iter()
            .filter(|it| it.last.outcome.is_refusal());
        periods.extend(refused.map(|it| it.first_ms..it.last_ms));
        // A lane that is switched off at the wall stays dead all night, so only the beginning counts.
        let dead = lane.periods(&all, &|it| {
            matches!(it, FlightState::Dead | FlightState::Paused)
        });
        periods.extend(
            dead.iter()
                .map(|it| it.start..it.end.min(it.start + OUTAGE_GAP_MS)),
        );
    }
    let outages = merge_periods(periods, OUTAGE_GAP_MS).into_iter().map(|it| {
        let window =
            all.start.max((it.start - MARGIN_MS) / 1000 * 1000)..all.end.min(it.end + MARGIN_MS);
        let refusals = bundle
            .lanes
            .iter()
            .map(|lane| lane.refusals(&window))
            .sum::<usize>();
        (window, refusals)
    });
    outages
        .sorted_by_key(|(window, refusals)| {
            std::cmp::Reverse((*refusals, window.end - window.start))
        })
        .collect()
}

/// Formats a Unix time as `2026-11-27T09:47:00Z`.
pub fn format_utc(unix_ms: u64) -> String {
    jiff::Timestamp::from_second((unix_ms / 1000).cast_signed())
        .unwrap_or_default()
        .to_string()
}

/// One period of a bundle, and how it maps to a scenario.
pub struct OutageReplay<'a> {
    bundle: &'a FlightBundle,
    window: FlightPeriod,
    /// The real number of each simulated lane. The voters come first, because the first lanes to join vote.
    numbers: Vec<u32>,
    /// The scenario's time at the start of the window.
    lead_ms: u64,
}

impl<'a> OutageReplay<'a> {
    pub fn new(bundle: &'a FlightBundle, window: FlightPeriod) -> Result<Self> {
        let mut numbers = Vec::from_iter(bundle.members(&window));
        let states = bundle.lanes.iter().flat_map(|lane| lane.states(&window));
        let statuses = states.filter_map(|(period, state)| Some((period.start, state.status()?)));
        let (_, first) = statuses
            .min_by_key(|(at_ms, status)| (*at_ms, status.mode != ModeKind::Connected))
            .context("no lane was recording in this period; choose another with --from")?;
        numbers.sort_by_key(|number| !first.voters.contains(number));
        let visits = bundle
            .lanes
            .iter()
            .map(|lane| lane.visits(&window).len() as u64);
        let lead_ms =
            (2 * SETTLE_MS + ISSUE_MS * visits.max().unwrap_or(0)).next_multiple_of(60_000);
        Ok(OutageReplay {
            bundle,
            window,
            numbers,
            lead_ms,
        })
    }

    fn simulated_number(&self, real: u32) -> usize {
        self.numbers
            .iter()
            .take_while(|number| **number != real)
            .count()
            + 1
    }

    fn scenario_time(&self, unix_ms: u64) -> Span {
        Span(self.lead_ms + unix_ms.saturating_sub(self.window.start))
    }

    fn lanes(&self) -> impl Iterator<Item = &'a LaneRecording> {
        self.numbers
            .iter()
            .filter_map(|number| self.bundle.lane(*number))
    }

    /// Returns the offline settings that applied to the first customer.
    fn policy(&self) -> FlightPolicy {
        let records = self.lanes().flat_map(|lane| &lane.records);
        let policies = records.filter_map(|record| match &record.event {
            FlightEvent::Policy(policy) => Some((record.at_ms, policy)),
            _ => None,
        });
        let visits = self.lanes().flat_map(|lane| lane.visits(&self.window));
        let start_ms = visits
            .map(|it| it.first_ms)
            .min()
            .unwrap_or(self.window.start);
        let nearest =
            policies.min_by_key(|(at_ms, _)| (*at_ms > start_ms, at_ms.abs_diff(start_ms)));
        nearest
            .map(|(_, policy)| policy.clone())
            .unwrap_or_default()
    }

    fn visits_of(&self, recording: &LaneRecording) -> Vec<VisitSpec> {
        let lane = self.simulated_number(recording.number);
        let mut sales = recording.sales(&self.window);
        let mut requests = recording.visits(&self.window);
        requests.retain(|visit| visit.last.kind.is_some_and(VisitSpec::can_spend));
        let mut visits = Vec::new();
        for visit in requests {
            use ResourceKind::{Refund, Sale};
            // Unless the customer leaves, the visit ends in a sale, which stands for the next recorded one.
            let leaves =
                visit.last.outcome.is_refusal() && matches!(visit.last.kind, Some(Refund | Sale));
            let next = sales.partition_point(|at_ms| *at_ms < visit.last_ms);
            if !leaves && next < sales.len() {
                sales.remove(next);
            }
            visits.push(VisitSpec {
                at: self.scenario_time(visit.first_ms),
                lane,
                spends: visit.last.kind,
                amount: Cents(visit.last.minor.into()).min(VisitSpec::AMOUNT_MAX),
                retry_at: (visit.last_ms > visit.first_ms || visit.last.outcome.is_refusal())
                    .then(|| self.scenario_time(visit.last_ms)),
                no_manager: visit.last.outcome == FlightOutcome::NeedsManager,
            });
        }
        visits.extend(sales.into_iter().map(|at_ms| VisitSpec {
            at: self.scenario_time(at_ms),
            lane,
            ..VisitSpec::default()
        }));
        visits
    }

    /// Writes the scenario to `path`, and the store's offline settings to a file beside it.
    pub fn write_scenario(&self, path: &Path) -> Result<()> {
        let settings_path = path.with_extension("settings.toml");
        let policy = self.policy();
        let cards = catalog::OfflineCards {
            sum_max_minor: policy.cards_max_minor,
        };
        let settings = format!(
            "# These two let every recorded customer pay. The other settings are the store's own.\n\
             account_limit_minor = 100000000\npoints = {{ step = 1, value_minor = {} }}\n\n{}\n{}",
            VisitSpec::POINT_MINOR,
            toml::to_string(&BTreeMap::from([("offline", policy.offline)]))?,
            toml::to_string(&BTreeMap::from([("offline_cards", cards)]))?
        );
        let visits = self
            .lanes()
            .flat_map(|lane| self.visits_of(lane))
            .sorted_by_key(|visit| visit.at)
            .collect();
        let notes = String::from_iter(self.notes().iter().map(|note| format!("# Note: {note}.\n")));
        let scenario = format!(
            "{notes}name = \"replay\"\ndescription = \"A recorded outage. {} after opening is {}.\"\nlanes = {}\n\
             store = [{}]\nall_tenders = true\nduration = \"{}\"\n\n[expect]\nsettles_within = \"10min\"\n{}{}",
            Span(self.lead_ms),
            format_utc(self.window.start),
            self.numbers.len(),
            toml::Value::from(
                settings_path
                    .file_name()
                    .unwrap_or_default()
                    .to_string_lossy()
                    .as_ref()
            ),
            self.scenario_time(self.window.end + MARGIN_MS),
            self.fault_sections(),
            RecordedSpec { visits }
        );
        for (path, text) in [(path, scenario), (&settings_path, settings)] {
            std::fs::write(path, text)
                .with_context(|| format!("cannot write {}", path.display()))?;
        }
        Ok(())
    }

    /// Describes where the scenario is known to depart from what happened.
    pub fn notes(&self) -> Vec<String> {
        let window = &self.window;
        let mut notes = Vec::new();
        if !self
            .numbers
            .iter()
            .copied()
            .eq(1..=self.numbers.len() as u32)
        {
            notes.push(format!(
                "the scenario's lanes, counted from 1, are the store's lanes {:?}",
                self.numbers
            ));
        }
        for number in self
            .numbers
            .iter()
            .filter(|number| self.bundle.lane(**number).is_none())
        {
            notes.push(format!(
                "lane {number} has no recording, so it has no customers and is not compared"
            ));
        }
        for lane in self.lanes() {
            if !lane.running(window, &|it| it.voters.is_empty()).is_empty() {
                let number = lane.number;
                notes.push(format!(
                    "lane {number} had to fetch the store's data, which is replayed as a restart"
                ));
            }
        }
        if self.bundle.has_gaps(window) || self.lanes().any(|lane| lane.damaged_bytes > 0) {
            notes.push(
                "some events were dropped or damaged, and are missing from the scenario".to_owned(),
            );
        }
        let visits = self.lanes().flat_map(|lane| lane.visits(window));
        let left_out = visits
            .filter(|it| !it.last.kind.is_some_and(VisitSpec::can_spend))
            .count();
        if left_out > 0 {
            notes.push(format!("{left_out} refusals of limited offers, other stores' receipts and the like are not replayed"));
        }
        let mut earlier = self
            .lanes()
            .flat_map(|lane| lane.visits(&(window.start - DAY_MS..window.start)));
        if earlier.any(|it| {
            matches!(
                it.last.outcome,
                FlightOutcome::Risked | FlightOutcome::Approved
            )
        }) {
            notes.push("risks from the previous 24 hours do not count toward the daily limit; include them with --from".to_owned());
        }
        let policy = self.policy();
        let mut records = self.lanes().flat_map(|lane| lane.records_in(window));
        if records.any(|it| matches!(&it.event, FlightEvent::Policy(other) if *other != policy)) {
            notes.push(
                "the offline settings changed in this period, but the scenario keeps them fixed"
                    .to_owned(),
            );
        }
        notes
    }
}
