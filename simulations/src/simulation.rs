//! Runs one simulation: one scenario with one seed, on one thread, in virtual time.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::panic;
use std::sync::{Arc, Once};
use std::time::Duration;

use anyhow::{Context as _, Result};
use futures::future::join_all;
use providers::JoinHandle;
use serde::Serialize;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep, sleep_until, timeout};

use crate::accounts::Overpayment;
use crate::bookkeeping::BookkeeperRun;
use crate::cashier::SimCashier;
use crate::cause::FailureCause;
use crate::chain::TwoStores;
use crate::checks::{
    Check, Discrepancies, Excuse, JudgedCases, Monitor, check, unsettled_reason, voter_mismatch,
};
use crate::cost::{OutageCost, TimelineException};
use crate::executor::Executor;
use crate::faults::spawn_faults;
use crate::hours::OpeningHours;
use crate::random::SimRng;
use crate::scenario::{Cents, Scenario};
use crate::shelf_labels::LabelRun;
use crate::shoppers::stores::ShopperRun;
use crate::steering::RunObserver;
use crate::store::{CrashKind, LaneSlot, RunCounters, Store};
use crate::timeline::{Timeline, TimelineData, TimelineEvent, Violation};
use crate::trace::{self, Trace, TraceDetail};
use crate::{baskets, log, mutants, own_store, script};

/// How often the monitor polls the lanes.
pub const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// How long cashiers may take to finish their open sales once all lanes are up. This applies at the workload
/// rate [`FINISH_RATE`], and is scaled up for lower rates.
const FINISH_MAX: Duration = Duration::from_secs(60);
const FINISH_RATE: f64 = 12.0;
/// How long a store of any size may take until its last lane has started. The liveness check gives that lane
/// another 5 s to catch up.
const CREATE_MAX: Duration = Duration::from_secs(55);
/// The extra time that a run with several stores gets for opening the other stores and finishing their sales.
const CHAIN_EXTRA_MAX: Duration = Duration::from_secs(120);

/// Options for a run that are not part of the scenario.
#[derive(Clone, Copy, Debug, Default)]
pub struct Options {
    /// Whether to include the lanes' log output in the timeline.
    pub with_log: bool,
    /// How much of the trace to keep.
    pub trace_detail: TraceDetail,
}

/// The results of one simulation.
#[derive(Clone, Debug, Default, Serialize)]
pub struct RunReport {
    pub scenario: String,
    pub seed: u64,
    /// The file that basket shapes came from, or `None` if they were random.
    pub baskets: Option<&'static str>,
    /// The command that reproduces this run.
    pub replay: String,
    pub ok: bool,
    /// The first few violations.
    pub violations: Vec<Violation>,
    /// When the failure became inevitable, if that was [searched for](crate::cause).
    pub cause: Option<FailureCause>,
    /// The number of cases that each check judged, including the checks that judged none.
    pub judged: JudgedCases,
    pub excuses: BTreeSet<Excuse>,
    pub virtual_ms: u64,
    pub lanes: usize,
    pub sales: u64,
    pub nights: u64,
    pub commands: u64,
    /// The highest latency of a cashier's command, in virtual milliseconds.
    pub latency_ms_max: u64,
    /// The longest that an entry waited while the store had to commit promptly, in virtual milliseconds.
    pub stalled_ms_max: u64,
    /// The time from the end of the faults until the store settled, or `None` if it never did.
    pub settled_after_ms: Option<u64>,
    pub kills: u64,
    /// The number of commands rejected because the lane's disk was faulty.
    pub rejected_commands: u64,
    /// The number of sales on machines that started with a clone of a lane's disk.
    pub clone_sales: u64,
    /// For each loss of a leader, the time until the next fact was committed, in milliseconds. Recorded only
    /// if the scenario measures failovers.
    pub failovers_ms: Vec<u64>,
    pub lost: u64,
    pub duplicated: u64,
    /// The total paid out beyond the resources' balances without a recorded risk, in cents.
    pub overpaid_minor: i64,
    pub overpaid: Vec<Overpayment>,
    /// The number of exceptions that report something that did not happen.
    pub false_exceptions: u64,
    pub cost: OutageCost,
    #[serde(skip)]
    pub exceptions: Vec<TimelineException>,
    /// A hash of all events in the run. Identical runs have identical hashes.
    pub trace_hash: u64,
    pub trace_events: u64,
    /// The rare branches from [`crate::COVERAGE_MARKS`] that the run reached.
    pub reached: BTreeSet<&'static str>,
    /// The commands that were executed, and the pairs of a fault with a kind of work that occurred.
    #[serde(skip)]
    pub work: BTreeSet<String>,
    #[serde(skip)]
    pub trace: Trace,
    #[serde(skip)]
    pub timeline: Vec<TimelineEvent>,
    #[serde(skip)]
    pub marks: TimelineData,
}

/// Returns the command that reproduces a run. `scenario` is a name or a file path.
pub fn replay(scenario: &str, seed: u64) -> String {
    let baskets = baskets::replay_argument();
    let (features, bug) = mutants::injected().map_or(("", String::new()), |name| {
        (" --features failpoints", format!(" --inject {name}"))
    });
    format!(
        "cargo run -p simulations{features} -- run --scenario {scenario} --seed {seed}{baskets}{bug} --verbose"
    )
}

/// Runs a scenario. Violations are returned in the report, so an error means that the simulator itself
/// failed.
pub fn simulate(scenario: &Scenario, seed: u64, options: Options) -> Result<RunReport> {
    let observer = Box::new(|_: &Store| ControlFlow::Continue(()));
    simulate_observed(scenario, seed, options, observer)?.context("the run was abandoned")
}

/// Like [`simulate`], but describes the run's progress once per `interval` of real time.
pub fn simulate_with_progress(
    scenario: &Scenario,
    seed: u64,
    options: Options,
    interval: Duration,
    mut report: impl FnMut(String) + Send + 'static,
) -> Result<RunReport> {
    let total_ms = scenario.hours.map_or(scenario.duration.0, |hours| {
        u64::from(hours.days) * 86_400_000
    });
    let begun = std::time::Instant::now();
    let mut due = interval;
    let observer = Box::new(move |store: &Store| {
        if begun.elapsed() >= due {
            due = begun.elapsed() + interval;
            let timeline = &store.timeline;
            let now_ms = timeline
                .opened_ms()
                .map_or(0, |opened_ms| timeline.elapsed_ms() - opened_ms);
            report(format!(
                "{:>3}%: {} virtual minutes in {} s, {} sales, {} violations",
                (now_ms * 100 / total_ms.max(1)).min(100),
                now_ms / 60_000,
                begun.elapsed().as_secs(),
                store.sale_count(),
                store.timeline.violations().len()
            ));
        }
        ControlFlow::Continue(())
    });
    simulate_observed(scenario, seed, options, observer)?.context("the run was abandoned")
}

/// Like [`simulate`], but returns `None` if `observer` abandons the run.
pub fn simulate_observed(
    scenario: &Scenario,
    seed: u64,
    options: Options,
    observer: RunObserver,
) -> Result<Option<RunReport>> {
    catch_panics();
    PANICS.with_borrow_mut(Vec::clear);
    let rng = SimRng::new(seed);
    let executor = Executor::new(&rng);
    let scenario = scenario.for_seed(seed)?;
    failpoints::take_reached();
    // Some bugs strike on every nth call, so restart that count.
    if let Some(name) = mutants::injected() {
        failpoints::inject(name);
    }
    own_store::set_current(scenario.own_store.clone());
    crate::clock::set_opening_minute(scenario.opening_minute());
    let report = executor.clone().run(async move {
        trace::begin(options.trace_detail);
        let timeline = Arc::new(Timeline::start());
        let _log = options
            .with_log
            .then(|| log::forward_to_timeline(timeline.clone()));
        let store = Store::new(&scenario, rng.clone(), executor, timeline.clone());
        let run = Run {
            scenario,
            seed,
            rng,
            store,
            timeline,
        };
        run.store.steering.schedule(&run.scenario.faults);
        tokio::select! {
            biased;
            () = run.store.steering.abandoned.notified() => {}
            report = run.run(observer) => return report.map(Some),
        }
        for slot in &run.store.slots() {
            run.store.kill_lane(slot, CrashKind::Killed);
        }
        Ok(None)
    });
    let trace = trace::end();
    own_store::set_current(None);
    crate::clock::set_opening_minute(None);
    Ok(report?.map(|report| RunReport {
        trace_hash: trace.hash,
        trace_events: trace.events,
        reached: failpoints::take_reached(),
        trace,
        ..report
    }))
}

thread_local! {
    static PANICS: RefCell<Vec<String>> = const { RefCell::new(Vec::new()) };
}

/// Installs a panic hook that records panics. A panic in a lane's task ends only that task and would
/// otherwise go unnoticed.
fn catch_panics() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let before = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            PANICS.with_borrow_mut(|panics| panics.push(info.to_string()));
            before(info);
        }));
    });
}

struct Run {
    scenario: Scenario,
    seed: u64,
    rng: SimRng,
    store: Arc<Store>,
    timeline: Arc<Timeline>,
}

impl Run {
    /// Records a violation by the store as a whole.
    fn fail(&self, check: Check, message: String) {
        self.timeline.record_violation(check, "store", message);
    }

    async fn run(&self, observer: RunObserver) -> Result<RunReport> {
        let (stop_monitor, monitor_stop) = watch::channel(false);
        let monitor = run_monitor(self.store.clone(), self.rng.clone(), observer, monitor_stop);
        let monitor_task = providers::spawn(monitor);
        let created = timeout(CREATE_MAX, self.create()).await;
        let mut settled_after_ms = None;
        let mut tally = Discrepancies::default();
        match created {
            Ok(Ok(())) if self.scenario.has_own_customers() => {
                (settled_after_ms, tally) = self.sell_in_chain().await.unwrap_or_default();
                self.check_expectations();
            }
            Ok(Ok(())) => {
                self.sell().await;
                settled_after_ms = self.settle().await;
                tally = self.check();
                if self.scenario.backups {
                    self.store.check_backup().await;
                }
                self.check_expectations();
            }
            Ok(Err(error)) => self.fail(Check::Starts, format!("{error:#}")),
            Err(_) => {
                let message = format!("the store did not start within {CREATE_MAX:?}");
                self.fail(Check::Starts, message);
            }
        }
        stop_monitor.send_replace(true);
        monitor_task.await?;
        let lanes = self.store.slots().len();
        let cost = self.store.judge_cost();
        self.store.close_lanes().await;
        Ok(self.report(lanes, settled_after_ms, tally, cost))
    }

    /// Creates the store with a random number of lanes.
    async fn create(&self) -> Result<()> {
        let first = self.store.create_first_lane().await?;

        let lanes = self
            .rng
            .fork("lanes")
            .within(self.scenario.lane_count_range());
        for number in 2..=lanes {
            // The store opens while its last lane is still catching up, so that every run covers that state.
            if number == lanes {
                self.store
                    .steering
                    .until_halted(self.wait_for_group())
                    .await;
            }
            if self.store.steering.is_halted() {
                break;
            }
            let process = first.process().context("the first lane is not running")?;
            let joined = self.store.join_new_lane(&(first.clone(), process)).await;
            joined.context("a lane could not join a healthy store")?;
        }
        Ok(())
    }

    /// Waits until every running lane has received the Raft membership that includes all of them.
    async fn wait_for_group(&self) {
        let is_formed = || {
            let lanes = self.store.running_lanes();
            lanes
                .iter()
                .all(|(_, process)| process.lane.store.raft_status().members.len() >= lanes.len())
        };
        while !is_formed() {
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Runs the selling period, with cashiers and faults. All faults are undone by the end.
    async fn sell(&self) {
        self.timeline.record_event("store", "opens");
        self.timeline.record_opening(self.store.slots().len());
        let selling_ms = self.scenario.duration.0;
        let until = Instant::now() + Duration::from_millis(selling_ms);
        let (close, closing) = watch::channel(false);
        let (joined, mut joining) = mpsc::unbounded_channel();
        let mut cashiers = Vec::new();
        let mut spawn_cashier = |slot| {
            let shifts =
                SimCashier::staff(self.store.clone(), slot, self.rng.clone(), closing.clone());
            cashiers.push(providers::spawn(shifts));
        };
        for slot in self.store.slots() {
            spawn_cashier(slot);
        }
        let mut faults = self.spawn_faults(until, joined);
        let store = self.store.clone();
        let script = script::run_script(store.clone(), self.rng.fork("script"));
        faults.push(providers::spawn(async move {
            store.steering.until_halted(script).await;
        }));
        while let Some(slot) = joining.recv().await {
            spawn_cashier(slot);
        }
        join_all(faults).await;
        self.store.steering.until_halted(sleep_until(until)).await;
        self.store.steering.wait_for_faults().await;
        self.timeline.record_faults_ended();
        self.timeline.record_event(
            "store",
            "faults have ended; cashiers are finishing their sales",
        );
        close.send_replace(true);
        let speed = self.scenario.workload.rate.clamp(1.0, FINISH_RATE);
        let finish_max = FINISH_MAX.mul_f64(FINISH_RATE / speed);
        if timeout(finish_max, join_all(cashiers)).await.is_err() {
            let message = format!("a cashier could not finish a sale within {finish_max:?}");
            self.fail(Check::NeverBlocked, message);
        }
    }

    /// Starts the faults, or the opening hours, which inject the faults every day.
    fn spawn_faults(
        &self,
        until: Instant,
        joined: mpsc::UnboundedSender<Arc<LaneSlot>>,
    ) -> Vec<JoinHandle<()>> {
        let Some(spec) = self.scenario.hours else {
            return spawn_faults(&self.store, &self.rng, until, &joined);
        };
        let hours = OpeningHours::new(self.store.clone(), spec, self.rng.fork("hours"));
        vec![providers::spawn(hours.run(joined))]
    }

    /// Like [`Run::sell`], but with customers supplied by [`TwoStores`], [`LabelRun`] or [`ShopperRun`]. Faults affect the
    /// first store and head office. Returns how long the first store took to settle, and the results of the
    /// final checks.
    async fn sell_in_chain(&self) -> Option<(Option<u64>, Discrepancies)> {
        let selling = Duration::from_millis(self.scenario.duration.0);
        let limit = CHAIN_EXTRA_MAX
            + selling
            + Duration::from_millis(self.scenario.expect.settles_within.0);
        let run = async {
            if self.scenario.shoppers {
                let mut shoppers = ShopperRun::open(self.store.clone(), &self.rng).await?;
                let (until, faults) = self.open_chain(selling);
                shoppers.shop_until(until).await;
                self.wait_for_faults(faults).await;

                let results = (
                    self.settle().await,
                    shoppers.finish_and_check(&self.rng).await?,
                );
                shoppers.close().await;
                return Ok(results);
            }
            if self.scenario.shelf_labels {
                let mut store = LabelRun::open(self.store.clone(), &self.rng).await?;
                let (until, faults) = self.open_chain(selling);
                store.work_until(until).await?;
                self.wait_for_faults(faults).await;
                return Ok((self.settle().await, store.finish_and_check().await?));
            }
            if self.scenario.bookkeeper {
                let mut stores = BookkeeperRun::open(self.store.clone(), &self.rng).await?;
                let (until, faults) = self.open_chain(selling);
                stores.work_until(until).await?;
                self.wait_for_faults(faults).await;
                return Ok((self.settle().await, stores.finish_and_check().await?));
            }
            let chain = TwoStores::open(self.store.clone()).await?;
            if self.scenario.closed_store {
                self.timeline.record_opening(self.store.slots().len());
                chain.carry_value_between_stores().await?;
                chain.close().await;
                return Ok((self.settle().await, Discrepancies::default()));
            }
            let (until, faults) = self.open_chain(selling);
            chain.sell_until(&self.rng, until).await;
            self.wait_for_faults(faults).await;
            chain.finish_sales().await;
            let results = (self.settle().await, chain.drain_and_check().await?);
            chain.close().await;
            anyhow::Ok(results)
        };
        match timeout(limit, run).await {
            Ok(Ok(results)) => return Some(results),
            Ok(Err(error)) => {
                self.timeline
                    .record_violation(Check::Starts, "chain", format!("{error:#}"))
            }
            Err(_) => self.timeline.record_violation(
                Check::Settles,
                "chain",
                format!("the run did not finish within {limit:?}"),
            ),
        }
        None
    }

    /// Records the opening and starts the faults. Returns closing time and the faults' tasks.
    fn open_chain(&self, selling: Duration) -> (Instant, Vec<JoinHandle<()>>) {
        self.timeline.record_opening(self.store.slots().len());
        let until = Instant::now() + selling;
        (until, self.spawn_faults(until, mpsc::unbounded_channel().0))
    }

    async fn wait_for_faults(&self, faults: Vec<JoinHandle<()>>) {
        join_all(faults).await;
        self.store.steering.wait_for_faults().await;
        self.timeline.record_faults_ended();
    }

    /// Waits for the store to settle and returns how long that took, in milliseconds.
    async fn settle(&self) -> Option<u64> {
        let begun = Instant::now();
        let mut limit = Duration::from_millis(self.scenario.expect.settles_within.0);
        if self.store.steering.is_halted() {
            // Carts are left open, and lanes defer committing their scans.
            limit += FINISH_MAX;
        }
        let mut settled_after_ms = None;
        self.timeline.record_judged(Check::Settles, 1);
        loop {
            let waits = match unsettled_reason(&self.store) {
                Some(reason) => {
                    settled_after_ms = None;
                    Some((Check::Settles, reason))
                }
                None => {
                    settled_after_ms.get_or_insert(begun.elapsed().as_millis() as u64);
                    voter_mismatch(&self.store).map(|reason| (Check::VotersAsPlanned, reason))
                }
            };
            let Some((check, reason)) = waits else {
                self.timeline.record_judged(Check::VotersAsPlanned, 1);
                self.timeline.record_event("store", "has settled");
                return settled_after_ms;
            };
            if begun.elapsed() > limit {
                let message = format!("the store did not settle within {limit:?}: {reason}");
                self.fail(check, message);
                return None;
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    fn check(&self) -> Discrepancies {
        match check(&self.store, &self.store.acknowledged_sales()) {
            Ok(tally) => tally,
            Err(error) => {
                let message = format!("cannot read the final state: {error:#}");
                self.fail(Check::HashMatchesRows, message);
                Discrepancies::default()
            }
        }
    }

    /// Checks that card charges match the receipts, and that overpayments do not exceed what the scenario
    /// allows.
    fn check_overpayments(&self) {
        let timeline = &self.timeline;
        let accounts = &self.store.accounts;
        timeline.record_judged(Check::ChargedOnce, accounts.with_charges(|it| it.count()));
        timeline.record_judged(Check::NeverOverspent, accounts.payout_count());
        for message in accounts.with_charges(|it| it.mismatches()) {
            self.fail(Check::ChargedOnce, message);
        }
        let overpaid = accounts.overpayments();
        let sum = Cents(overpaid.iter().map(|overpaid| overpaid.minor).sum());
        let accepted = self.scenario.expect.overpaid_max;
        for overpaid in overpaid {
            let message = format!("{overpaid}");
            if sum > accepted {
                self.fail(Check::NeverOverspent, message)
            } else {
                timeline.record_event("store", message)
            }
        }
    }

    /// Counts the cases behind each expectation that the scenario sets, and fails those that have none.
    fn check_exercised(&self) {
        let expect = &self.scenario.expect;
        let judged = self.timeline.judged();
        let failovers = self.store.counters().failovers_ms.len();
        let limits = [
            (
                expect.failover_max.is_some(),
                failovers as u64,
                "failover_max: no leader was lost while the other lanes had to replace it",
            ),
            (
                true,
                judged[&Check::NeverBlocked],
                "latency_max: no healthy lane answered a command",
            ),
            (
                expect.overpaid_max.0 > 0,
                judged[&Check::NeverOverspent],
                "overpaid_max: nothing was paid out",
            ),
        ];
        for (_, cases, reason) in limits.into_iter().filter(|(is_set, ..)| *is_set) {
            let wrong = (cases == 0).then(|| format!("nothing was judged for {reason}"));
            self.timeline.judge(Check::Exercised, "scenario", wrong);
        }
        let minimums = [
            expect.sales_min > 0,
            expect.clone_sales_min > 0,
            expect.sells_out,
        ];
        let minimums = minimums.into_iter().filter(|is_set| *is_set).count();
        self.timeline
            .record_judged(Check::Expected, failovers + minimums);
    }

    fn check_expectations(&self) {
        // The money trail keeps the accounts of shoppers.
        if !self.scenario.shoppers {
            self.check_overpayments();
        }
        self.check_exercised();
        let left = self.store.accounts.balances();
        for limit in crate::fixtures::limited_offers()
            .iter()
            .filter(|limit| limit.is_store_wide && self.scenario.expect.sells_out)
        {
            let offer = crate::accounts::TrackedResource::Offer(limit.promotion, None);
            if left.get(&offer).is_none_or(|left| *left > 0) {
                self.fail(Check::Expected, format!("{offer} is not sold out"));
            }
        }

        let counters = self.store.counters();
        let expect = &self.scenario.expect;
        let sales = self.store.sale_count() + counters.sales_in_chain;
        for (made, min, place) in [
            (sales, expect.sales_min, ""),
            (counters.clone_sales, expect.clone_sales_min, " on clones"),
        ] {
            if made < min {
                let message =
                    format!("{made} sales were made{place}, but at least {min} were expected");
                self.fail(Check::Expected, message);
            }
        }
    }

    fn report(
        &self,
        lanes: usize,
        settled_after_ms: Option<u64>,
        tally: Discrepancies,
        cost: OutageCost,
    ) -> RunReport {
        for panic in PANICS.with_borrow_mut(std::mem::take) {
            self.timeline.record_violation(
                Check::NoPanic,
                "lane",
                format!("a task panicked: {panic}"),
            );
        }
        let violations = self.timeline.violations();
        let overpaid = self.store.accounts.overpayments();
        let RunCounters {
            commands,
            latency_ms_max,
            stalled_ms_max,
            kills,
            rejected_commands,
            clone_sales,
            sales_in_chain,
            failovers_ms,
        } = self.store.counters();
        RunReport {
            scenario: self.scenario.name.clone(),
            seed: self.seed,
            baskets: baskets::loaded_file_path(),
            replay: replay(&self.scenario.cli_arguments(), self.seed),
            ok: violations.is_empty(),
            violations,
            judged: self.timeline.judged(),
            excuses: self.timeline.excuses(),
            virtual_ms: self.timeline.elapsed_ms(),
            lanes,
            sales: self.store.sale_count() + sales_in_chain,
            nights: self.store.nights.count(),
            commands,
            latency_ms_max,
            stalled_ms_max,
            settled_after_ms,
            kills,
            rejected_commands,
            clone_sales,
            failovers_ms,
            lost: tally.lost,
            duplicated: tally.duplicated,
            overpaid_minor: overpaid.iter().map(|overpaid| overpaid.minor).sum(),
            overpaid,
            false_exceptions: tally.false_exceptions,
            cost,
            exceptions: self.store.cost.exceptions(),
            work: self.store.work.reached(&self.timeline.all_faults()),
            timeline: self.timeline.events(),
            marks: self.timeline.marks(),
            ..RunReport::default()
        }
    }
}

async fn run_monitor(
    store: Arc<Store>,
    rng: SimRng,
    mut observer: RunObserver,
    mut stop: watch::Receiver<bool>,
) {
    let mut monitor = Monitor::default();
    let mut leader = None;
    loop {
        tokio::select! {
            biased;
            _ = stop.changed() => return monitor.check_final_state(&store).await,
            () = sleep(POLL_INTERVAL) => {}
        }
        store.switches.wait_for_day().await;
        store.poll_hq_lag();
        monitor.poll(&store);
        let leads = store.leader().map(|(slot, process)| {
            let term = process.view().status.term;
            (slot.name.clone(), term)
        });
        if leads != leader
            && let Some((name, term)) = &leads
        {
            store
                .timeline
                .record_event(name, format!("is the leader in term {term}"));
            leader = leads;
        }
        if observer(&store).is_break() {
            return store.steering.abandoned.notify_one();
        }
        store.steering.start_due_faults(&store, &rng);
    }
}
