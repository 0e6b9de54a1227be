//! Scenarios for the simulator.
//!
//! A scenario describes a store, which faults to inject and when, and any expectations beyond the guarantees
//! that always apply. Each scenario is a TOML file (see `node/docs/simulator/scenarios.md`). The seed picks
//! times, lanes and durations from the ranges in that file.
//!
//! Parsing is strict. An unknown key or value is an error that gives the line number and suggests a similar
//! valid word.

mod amount;
mod customer;
mod fault;
mod generator;
mod hours;
mod offer_hours;
mod pointless;
mod recorded;
mod risk;
mod store_files;
mod tuning;

use std::collections::BTreeMap;
use std::fmt;
use std::num::NonZeroU64;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::ensure;
use lane::{LaneTimeouts, LogLimits};
use serde::{Deserialize, Serialize};
use toml::Spanned;
use workload::scenario::read_file;

use crate::own_store::OwnStore;

pub use amount::Cents;
pub use customer::{CustomerSpec, ScriptedAction};
pub use fault::{FaultKind, FaultSpec};
pub use generator::{GeneratorExclusion, GeneratorSpec};
pub use hours::{HoursSpec, ScenarioSize};
pub use offer_hours::OfferHours;
pub(crate) use pointless::needs_duration;
pub use recorded::{RecordedSpec, VisitSpec};
pub use risk::RiskPolicy;
pub use tuning::{Errand, TimeoutName};
pub(crate) use workload::scenario::parse_minute_of_day;
pub use workload::scenario::{
    CountRange, FaultTarget, Link, ScenarioError, Span, SpanRange, StartTime,
};

macro_rules! scenarios {
    ($($file:literal,)*) => {
        &[$(($file, include_str!(concat!("../../scenarios/", $file, ".toml"))),)*]
    };
}

/// The name and text of each built-in scenario.
const FILES: &[(&str, &str)] = scenarios![
    "calm",
    "split-in-two",
    "doorbusters",
    "all-tenders",
    "same-instant",
    "double-spend",
    "takeover",
    "devices",
    "offline-risk",
    "leader-disk-full",
    "swarm",
    "last-fifty",
    "sold-out",
    "two-stores",
    "returns-across-stores",
    "closed-store",
    "books",
    "leader-flaps",
    "leader-killed",
    "lane-crash",
    "crash-midway",
    "power-cut-all",
    "frozen-leader",
    "rolling-update",
    "isolate-all",
    "two-lane-store",
    "clock-jump",
    "dead-battery",
    "late-join",
    "shelf-labels",
    "short-logs",
    "sealed-days",
    "sealed-returns",
    "sealed-epochs",
    "cloned-disk",
    "clone-offline",
    "spare-machine",
    "split-brain",
    "wiped-disk",
    "voters-change",
    "night-shutdown",
    "closing-time",
    "wall-switches",
    "next-morning",
    "night-after-partition",
    "spare-opens-first",
    "three-nights",
    "three-nights-standalone",
    "two-epochs",
    "month",
    "month-standalone",
    "busy-days",
    "month-wall-switches",
    "broken-path",
    "leader-without-wan",
    "slow-line",
    "recover",
    "wan-flap-sync",
    "bad-disks",
    "bit-rot",
    "bad-sectors",
    "bad-links",
    "big-day",
    "machine-sleep",
    "long-sleep",
    "voter-disk-full",
    "voter-disk-stays-full",
    "saturday-register",
    "wifi",
    "slow-wifi",
    "tenders-in-failover",
    "cards-spare",
    "offline-receipts",
    "cards-clone",
    "hq-restarts",
    "hq-catalog",
    "edits-in-partitions",
    "counts-in-partitions",
    "black-friday",
    "black-friday-minute",
    "quiet-week",
    "mixed",
    "normal",
    "playground",
    "tutorial",
    "drill",
    "four-hour-outage",
    "twelve-lanes",
    "thirty-lanes",
    "fifty-lanes",
];

/// An inclusive range.
pub type Range = (u64, u64);

/// The maximum number of lanes in a store.
const LANES_MAX: u64 = 50;

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Scenario {
    pub name: String,
    pub description: String,
    /// The initial number of lanes. More may join later.
    pub lanes: Spanned<CountRange>,
    /// Whether the scenario is too slow to be included in `all`.
    #[serde(default, skip_serializing_if = "is_default")]
    pub long_running: bool,
    /// The time of day at which the store opens, such as `9:40`. If this is set, the `at` field of a fault or
    /// customer can be a time of day.
    pub opening_time: Option<Spanned<String>>,
    /// The times of day at which eggs are half price, such as `10:00-11:00`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub timed_offers: Vec<OfferHours>,
    /// The times of day at which the store-wide `limited_promotions` apply. By default, they apply all day.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub doorbuster_hours: Vec<OfferHours>,
    /// The store's limit for offline card payments, if it is not the default.
    pub offline_cards_max: Option<Cents>,
    /// Whether each lane first runs a fictional old release, and upgrades at its next restart.
    #[serde(default, skip_serializing_if = "is_default")]
    pub starts_on_old_release: bool,
    /// Whether some promotions have a store-wide or per-customer redemption limit.
    #[serde(default, skip_serializing_if = "is_default")]
    pub limited_promotions: bool,
    /// Whether customers also use cards, vouchers and single-use coupons, and have a credit limit.
    #[serde(default, skip_serializing_if = "is_default")]
    pub all_tenders: bool,
    /// Whether lanes have printers.
    #[serde(default)]
    pub peripherals: bool,
    /// Whether the store has no head office.
    #[serde(default, skip_serializing_if = "is_default")]
    pub standalone: bool,
    /// Whether the first lane has a backup drive.
    #[serde(default, skip_serializing_if = "is_default")]
    pub backups: bool,
    /// The folders and files of a real store, relative to the scenario file. They are absolute once loaded.
    #[serde(default, skip_serializing_if = "is_default")]
    store: Vec<PathBuf>,
    /// The paths that the command line added to `store`.
    #[serde(skip)]
    store_arguments: Vec<PathBuf>,
    #[serde(skip)]
    pub(crate) own_store: Option<Arc<OwnStore>>,
    /// The risks that offline lanes may take, unless the store has its own settings.
    #[serde(default)]
    pub offline_policy: RiskPolicy,
    /// Makes each seed draw a scenario of its own. See [`Scenario::for_seed`].
    pub generator: Option<GeneratorSpec>,
    #[serde(default)]
    pub errands: Vec<Errand>,
    /// Overrides of the built-in store's settings.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) settings: toml::Table,
    #[serde(default, skip_serializing_if = "is_default")]
    timeouts: BTreeMap<TimeoutName, Span>,
    /// Whether there is a second store. Unless there are shoppers, both stores share one gift card and one
    /// points balance, and every customer spends from one or the other.
    #[serde(default, skip_serializing_if = "is_default")]
    pub second_store: bool,
    /// Whether the customers are shoppers who return, exchange and void, and try to turn EBT, vouchers and
    /// gift cards into cash. They replace the workload.
    #[serde(default, skip_serializing_if = "is_default")]
    pub shoppers: bool,
    /// Whether both stores work through a day whose figures a bookkeeper checks. That replaces the workload.
    #[serde(default, skip_serializing_if = "is_default")]
    pub bookkeeper: bool,
    /// Whether the store changes prices and labels under the shelf price guarantee. That replaces the workload.
    #[serde(default, skip_serializing_if = "is_default")]
    pub shelf_labels: bool,
    /// Whether one customer takes a gift card, a voucher, a coupon and a debt to the second store, and the first
    /// store then closes for a while. That replaces the workload.
    #[serde(default, skip_serializing_if = "is_default")]
    pub closed_store: bool,
    /// The age in seconds at which entries are sealed, instead of a week.
    pub seal_after_s: Option<std::num::NonZeroU32>,
    #[serde(default, rename = "customer", skip_serializing_if = "Vec::is_empty")]
    pub customers: Vec<Spanned<CustomerSpec>>,
    /// The length of the selling period, during which cashiers work and faults are injected.
    pub duration: Span,
    /// Overrides the number of log entries after which a lane takes a snapshot. After a snapshot, the log
    /// keeps half this number of entries.
    pub snapshot_after: Option<u64>,
    #[serde(default)]
    pub expect: ScenarioExpectations,
    pub hours: Option<HoursSpec>,
    #[serde(skip_serializing)]
    pub recorded: Option<RecordedSpec>,
    #[serde(default)]
    pub network: NetworkSpec,
    #[serde(default)]
    pub clocks: ClockSpec,
    #[serde(default)]
    pub wan: WanSpec,
    #[serde(default)]
    pub workload: WorkloadSpec,
    #[serde(default, rename = "fault", skip_serializing)]
    spanned_faults: Vec<Spanned<FaultSpec>>,
    /// The faults, without their positions in the scenario file.
    #[serde(
        rename = "fault",
        skip_deserializing,
        skip_serializing_if = "Vec::is_empty"
    )]
    pub faults: Vec<FaultSpec>,
    /// The file that the scenario was read from, or `None` for a built-in scenario.
    #[serde(skip)]
    file: Option<String>,
    /// The command line options that resized the scenario.
    #[serde(skip)]
    size: ScenarioSize,
}

/// Scenario-specific expectations, in addition to the guarantees.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ScenarioExpectations {
    /// How long the store may take to settle after the last fault.
    #[serde(default = "settles_within")]
    pub settles_within: Span,
    /// The longest that a cashier's command may take. A tender, refund or takeover gets at least 3 s.
    #[serde(default = "latency_max")]
    pub latency_max: Span,
    /// The maximum time from losing a leader until the next fact is committed. This applies only when the
    /// remaining lanes can form a quorum.
    pub failover_max: Option<Span>,
    /// The minimum number of completed sales.
    #[serde(default)]
    pub sales_min: u64,
    /// The minimum number of sales that must be made on clones.
    #[serde(default)]
    pub clone_sales_min: u64,
    /// The maximum total overpayment from gift cards, store credit, refunds and other limited resources.
    /// Overpayments that a recorded risk explains do not count.
    #[serde(default)]
    pub overpaid_max: Cents,
    /// This field and the following ones bound the [cost of outages](crate::OutageCost).
    pub refusals_max: Option<u64>,
    pub approvals_max: Option<u64>,
    pub risked_max: Option<Cents>,
    pub risk_losses_max: Option<Cents>,
    pub exceptions_max: Option<u64>,
    pub hq_lag_p50_max: Option<Span>,
    pub hq_lag_max: Option<Span>,
    /// The most bytes that the store may send to head office, on average, for each sale.
    pub hq_bytes_per_sale_max: Option<u64>,
    /// Whether every offer with a store-wide limit must be fully redeemed.
    #[serde(default)]
    pub sells_out: bool,
}

impl Default for ScenarioExpectations {
    fn default() -> ScenarioExpectations {
        toml::from_str("").expect("every expectation has a default")
    }
}

fn settles_within() -> Span {
    Span(60_000)
}

fn latency_max() -> Span {
    Span(100)
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct NetworkSpec {
    /// The one-way latency between lanes, in milliseconds.
    pub delay_ms: Range,
    /// Replaces the wired network.
    pub wifi: Option<WifiSpec>,
}

/// A network on which every link is slow and lossy.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct WifiSpec {
    /// The one-way latency, in milliseconds.
    pub delay_ms: Range,
    /// The fraction of frames that must be retransmitted.
    pub lost_permille: u64,
    /// The extra latency of a lane's frames during a stall, which it has for 1 to 2 seconds about every 10.
    pub spike_ms: Option<Range>,
}

impl NetworkSpec {
    /// Returns the longest round trip between two lanes, not counting retransmissions.
    pub(crate) fn round_trip_max(&self) -> Duration {
        let one_way_ms = match self.wifi {
            Some(wifi) => wifi.delay_ms.1 + wifi.spike_ms.map_or(0, |spike| spike.1),
            None => self.delay_ms.1,
        };
        Duration::from_millis(2 * one_way_ms)
    }
}

impl Default for NetworkSpec {
    fn default() -> NetworkSpec {
        NetworkSpec {
            delay_ms: (1, 4),
            wifi: None,
        }
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ClockSpec {
    /// The maximum initial offset of a lane's wall clock in either direction, in milliseconds.
    pub offset_ms_max: u64,
    /// The maximum drift of a lane's clocks in either direction, in parts per million.
    pub drift_ppm_max: u64,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct WanSpec {
    pub delay_ms: Range,
    pub lost_requests_permille: u64,
    pub lost_responses_permille: u64,
    /// The bandwidth in each direction, shared by all lanes. It is unlimited by default.
    pub bits_per_s: Option<NonZeroU64>,
}

impl Default for WanSpec {
    fn default() -> WanSpec {
        WanSpec {
            delay_ms: (20, 80),
            lost_requests_permille: 0,
            lost_responses_permille: 0,
            bits_per_s: None,
        }
    }
}

/// The behavior of cashiers and customers.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct WorkloadSpec {
    /// The load as a multiple of a normal day's load. On a normal day, each lane has a customer every 45
    /// seconds.
    pub rate: f64,
    /// The number of scans per cart.
    pub scans: CountRange,
    /// The fraction of customers who abandon their cart.
    pub abandoned_carts_permille: u64,
    /// The fraction of scans after which the cashier changes a quantity or voids a line.
    pub corrections_permille: u64,
    /// The fraction of responses that are lost between a lane and its UI, causing a retry.
    pub lost_responses_permille: u64,
    /// The fraction of unpaid or partly paid carts that are suspended, to be resumed at any lane.
    pub suspends_permille: u64,
    /// The fraction of customers who return items bought at any lane.
    pub returns_permille: u64,
    /// The fraction of suspend tickets and returns that are presented at a second lane at the same time.
    pub duplicates_permille: u64,
    /// The fraction of sales that are followed by a drawer operation, such as a count or a cash movement.
    pub drawer_permille: u64,
    /// The fraction of sales that are followed by a change of cashier.
    pub cashier_changes_permille: u64,
    /// The fraction of customers with a loyalty number. They earn points and may pay on account.
    pub loyalty_permille: u64,
    /// The fraction of customers who pay on account, or with points, a gift card or store credit. The same
    /// fraction of customers buy a gift card or pay off their account.
    pub credit_permille: u64,
    /// The fraction of sales during which the lane crashes or freezes and another lane takes over.
    pub takeovers_permille: u64,
    /// The fraction of sales after which a supervisor counts an item. The first one receives the items.
    pub counts_permille: u64,
    /// The fraction of the remaining customers, after `credit_permille`, who pay by card. Needs `all_tenders`.
    pub cards_permille: u64,
}

impl Default for WorkloadSpec {
    fn default() -> WorkloadSpec {
        WorkloadSpec {
            rate: 12.0,
            scans: CountRange(1, 12),
            abandoned_carts_permille: 40,
            corrections_permille: 100,
            lost_responses_permille: 20,
            suspends_permille: 60,
            returns_permille: 80,
            duplicates_permille: 250,
            drawer_permille: 100,
            cashier_changes_permille: 40,
            loyalty_permille: 200,
            credit_permille: 150,
            takeovers_permille: 0,
            counts_permille: 0,
            cards_permille: 0,
        }
    }
}

impl Scenario {
    /// Returns whether a run of its own replaces the workload.
    pub(crate) fn has_own_customers(&self) -> bool {
        self.second_store || self.shoppers || self.shelf_labels
    }

    /// Returns the default timeouts, with shorter days if `seal_after_s` is set.
    pub fn sealing_timeouts(&self) -> LaneTimeouts {
        let mut timeouts = LaneTimeouts::default();
        if let Some(seconds) = self.seal_after_s {
            let age = Duration::from_secs(seconds.get().into());
            timeouts.seal_interval = age.min(timeouts.seal_interval);
            timeouts.history_day = age / catalog::Settings::default().working_days;
        }
        timeouts
    }

    /// Returns the name or path that selects this scenario on the command line.
    pub fn cli_name(&self) -> &str {
        self.file.as_deref().unwrap_or(&self.name)
    }

    /// Returns the minimum and maximum number of lanes that the store starts with.
    pub fn lane_count_range(&self) -> Range {
        let CountRange(low, high) = *self.lanes.get_ref();
        (low, high)
    }

    /// Returns the delay between the scrubber's steps. A run that damages files needs several whole passes.
    pub fn scrub_interval(&self) -> Duration {
        if self
            .faults
            .iter()
            .any(|fault| fault.kind == FaultKind::BadSector)
        {
            Duration::from_millis(500)
        } else {
            LaneTimeouts::default().scrub_interval
        }
    }

    /// Returns the size limits of a lane's Raft log.
    pub fn log_limits(&self) -> LogLimits {
        match self.snapshot_after {
            None => LogLimits::default(),
            Some(entries) => LogLimits {
                snapshot_after_entries: entries,
                entries_retained: entries / 2,
            },
        }
    }

    /// Limits the selling period to the given number of virtual milliseconds.
    pub fn limit_duration_ms(&mut self, limit_ms: u64) {
        self.duration = Span(self.duration.0.min(limit_ms));
        self.expect.sales_min = 0;
        self.expect.sells_out = false;
        let mut customers = std::mem::take(&mut self.customers);
        customers.retain(|customer| self.start_range_ms(customer.get_ref().at).1 < limit_ms);
        self.customers = customers;
        if let Some(RecordedSpec { visits }) = &mut self.recorded {
            visits.retain(|it| it.at.max(it.retry_at.unwrap_or_default()) < self.duration);
        }
    }

    pub fn set_lane_count_range(&mut self, (low, high): Range) {
        *self.lanes.get_mut() = CountRange(low, high);
    }

    /// Returns a copy of the scenario with the given lane count and faults.
    pub fn with_faults(&self, lanes: u64, faults: Vec<FaultSpec>) -> Scenario {
        let mut scenario = self.clone();
        scenario.set_lane_count_range((lanes, lanes));
        scenario.faults = faults;
        scenario
    }

    /// Returns the store's opening time in minutes since midnight.
    pub fn opening_minute(&self) -> Option<u64> {
        parse_minute_of_day(self.opening_time.as_ref()?.get_ref())
    }

    /// Converts a start time to a range of virtual milliseconds after opening.
    pub fn start_range_ms(&self, at: StartTime) -> Range {
        at.after_opening(self.opening_minute()).ms()
    }

    /// Fails if a fault cannot refer to this lane number.
    fn check_lane_number(&self, number: usize) -> anyhow::Result<()> {
        let (_, most) = self.lane_count_range();
        let grows = self
            .spanned_faults
            .iter()
            .map(Spanned::get_ref)
            .chain(&self.faults)
            .any(|fault| fault.kind.adds_lane());
        ensure!(
            number > 0 && (number as u64 <= most || grows),
            "there is no lane {number} in a store of {most}"
        );
        Ok(())
    }

    /// Fails if `size` leaves too few lanes for one of the faults to happen.
    pub fn check_size(&self, size: ScenarioSize) -> anyhow::Result<()> {
        if size
            .lanes
            .is_some_and(|lanes| lanes < self.lane_count_range().0)
        {
            let resized = self.clone().resized(size);
            for fault in &self.faults {
                fault.validate(&resized)?;
                pointless::check_links(fault, &resized)?;
            }
        }
        Ok(())
    }

    /// Checks the constraints that serde cannot check. An error points to a line of `text`.
    fn validate(&self, file: &str, text: &str) -> Result<(), ScenarioError> {
        let invalid = |at, reason: &str| Err(ScenarioError::at_offset(file, text, at, reason));
        let check =
            |at, result: anyhow::Result<()>| result.or_else(|it| invalid(at, &it.to_string()));
        let section = |header: &str| text.find(header).unwrap_or(0);

        if let Some(hours) = &self.hours {
            check(section("[hours]"), hours.validate(self))?;
        }
        check(section("[settings"), self.validate_settings())?;
        if let Some(generator) = &self.generator {
            check(section("[generator"), generator.validate())?;
        }
        if let Some(recorded) = &self.recorded {
            check(section("[recorded]"), recorded.validate(self))?;
        }

        let (fewest, most) = self.lane_count_range();
        if fewest == 0 || most > LANES_MAX {
            return invalid(self.lanes.span().start, "a store must have 1 to 50 lanes");
        }
        if let Some(opens) = &self.opening_time
            && self.opening_minute().is_none()
        {
            return invalid(opens.span().start, "expected a time of day such as 9:40");
        }

        for fault in &self.spanned_faults {
            check(fault.span().start, fault.get_ref().validate(self))?;
        }
        for customer in &self.customers {
            check(customer.span().start, customer.get_ref().validate(self))?;
        }
        pointless::find_error(self, text).map_or(Ok(()), |(at, reason)| invalid(at, &reason))
    }
}

/// Formats the scenario in scenario file syntax.
impl fmt::Display for Scenario {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&toml::to_string(self).map_err(|_| fmt::Error)?)?;
        // Serde would give each of the many visits a section of its own.
        self.recorded.iter().try_for_each(|it| write!(f, "{it}"))
    }
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Returns all built-in scenarios, in list order.
pub fn load_built_in() -> Result<Vec<Scenario>, ScenarioError> {
    FILES.iter().map(|(name, text)| parse(name, text)).collect()
}

/// Returns the scenarios selected by `name`, which is one of:
///
/// - the name of a built-in scenario
/// - `all`, for every built-in scenario that is not long-running
/// - `everything`, for every built-in scenario
/// - the path of a `.toml` file
pub fn load_by_name(name: &str) -> Result<Vec<Scenario>, ScenarioError> {
    load_for_store(name, &[])
}

/// Loads a built-in scenario.
///
/// # Panics
///
/// Panics if no scenario has this name.
pub fn built_in(name: &str) -> Scenario {
    load_by_name(name)
        .expect("the scenario is built in")
        .remove(0)
}

/// Like [`load_by_name`], but applies the folders and files of a real store to each scenario.
pub fn load_for_store(name: &str, store: &[PathBuf]) -> Result<Vec<Scenario>, ScenarioError> {
    if name.ends_with(".toml") {
        let mut scenario = parse_for_store(name, &read_file(name.as_ref())?, store)?;
        scenario.file = Some(name.to_owned());
        return Ok(vec![scenario]);
    }

    let mut scenarios = Vec::new();
    for (file, text) in FILES {
        let is_selected = match name {
            "everything" => true,
            "all" => !parse(file, text)?.long_running,
            _ => name == *file,
        };
        if is_selected {
            scenarios.push(parse_for_store(file, text, store)?);
        }
    }
    if scenarios.is_empty() {
        let names = Vec::from_iter(FILES.iter().map(|(name, _)| *name));
        return Err(ScenarioError::unknown_scenario(name, &names));
    }
    Ok(scenarios)
}

/// Parses a scenario. `file` is the name used in error messages.
pub fn parse(file: &str, text: &str) -> Result<Scenario, ScenarioError> {
    parse_for_store(file, text, &[])
}

fn parse_for_store(file: &str, text: &str, store: &[PathBuf]) -> Result<Scenario, ScenarioError> {
    let mut scenario: Scenario =
        toml::from_str(text).map_err(|error| ScenarioError::from_toml(file, text, &error))?;
    scenario
        .load_store(Path::new(file), store)
        .map_err(|error| ScenarioError(format!("cannot simulate this store: {error:#}")))?;
    scenario.validate(file, text)?;

    let faults = std::mem::take(&mut scenario.spanned_faults).into_iter();
    scenario.faults = faults.map(Spanned::into_inner).collect();
    Ok(scenario)
}

#[cfg(test)]
mod tests {
    use super::*;

    const SAMPLE: &str = include_str!("../../scenarios/split-in-two.toml");

    pub(super) fn assert_rejected(text: &str, expected: &str) {
        let error = parse("mine.toml", text).unwrap_err().to_string();
        assert!(error.contains(expected), "{expected}: {error}");
    }

    #[test]
    fn built_in_scenarios_are_valid_and_named_after_their_files() {
        for (scenario, (name, _)) in load_built_in().unwrap().iter().zip(FILES) {
            assert_eq!(scenario.name, *name);
        }
    }

    #[test]
    fn an_invalid_scenario_is_rejected_with_a_line_number_and_hint() {
        let check = |change: &str, with: &str, expected: &[&str]| {
            let text = SAMPLE.replacen(change, with, 1);
            assert_ne!(text, SAMPLE, "{change}");
            let line = 1 + text
                .lines()
                .position(|line| line.contains(with.trim()))
                .unwrap();
            for part in expected {
                assert_rejected(&text, part);
            }
            assert_rejected(&text, &format!("mine.toml, line {line}"));
        };
        check("lanes = [2, 5]", "lanes = 0", &["1 to 50 lanes"]);
        check(
            "lanes = [2, 5]",
            "lanes = [5, 2]",
            &["ends before it begins"],
        );
        check("lanes = [2, 5]", "lanes = \"two\"", &["not an integer"]);
        check(
            "duration",
            "durtion",
            &["unknown field", "did you mean `duration`?"],
        );
        check(
            "\"60s\"",
            "\"60\"",
            &["'60' is not a duration", "3s, 5min or 4h"],
        );
        check(
            "\"split\"",
            "\"spilt\"",
            &["unknown variant", "did you mean `split`?"],
        );
        check(
            "repeat_after",
            "repeat_afte",
            &["did you mean `repeat_after`?"],
        );
    }

    #[test]
    fn an_invalid_fault_is_rejected() {
        let check = |fault: &str, expected: &str| {
            let text = format!("{SAMPLE}\n[[fault]]\n{fault}\n");
            assert_rejected(&text, expected);
        };
        check("kind = \"crash\"\nat = \"9:47\"", "opening_time = ");
        check(
            "kind = \"crash\"\nat = \"1s\"\nlane = 9",
            "there is no lane 9 in a store of 5",
        );
        check(
            "kind = \"split\"\nat = \"1s\"\ngroups = [[1], [9]]",
            "there is no lane 9",
        );
        check(
            "kind = \"crash\"\nat = \"1s\"\nrepeat_after = \"0s\"",
            "some time in between",
        );
        check(
            "kind = \"crash\"\nat = \"1s\"\nlinks = [\"1>2\"]",
            "takes no links",
        );
        check(
            "kind = \"split\"\nat = \"1s\"\nlinks = [\"1-2\"]",
            "like 1>2",
        );
        check("kind = \"crash\"\nat = \"1s\"\nlane = \"last\"", "`leader`");
        check(
            "kind = \"wan-down\"\nat = \"1s\"\nlane = 2",
            "takes no lane",
        );
    }

    #[test]
    fn a_store_cannot_be_made_too_small_for_its_faults() {
        let scenario = parse("mine.toml", SAMPLE).unwrap();
        let size = ScenarioSize {
            lanes: Some(1),
            days: None,
        };
        assert!(scenario.check_size(size).is_err());
    }

    #[test]
    fn scenarios_round_trip_through_text() {
        for scenario in load_built_in().unwrap() {
            let text = scenario.to_string();
            let back = parse("written.toml", &text).unwrap();
            assert_eq!(back.to_string(), text);
            assert_eq!(back.faults.len(), scenario.faults.len());
        }
    }

    #[test]
    fn an_unknown_name_suggests_a_similar_one() {
        let error = load_by_name("split-in-too").unwrap_err().to_string();
        assert!(error.contains("did you mean `split-in-two`?"), "{error}");
    }
}
