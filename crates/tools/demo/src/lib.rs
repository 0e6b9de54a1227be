//! `lanemesh demo`: runs a whole store on this machine for a person to explore and break. This crate also
//! contains the sample store and the robot cashiers, which the tests and benchmarks use too.
//!
//! Head office and each lane run as separate processes. The demo starts them, restarts them when they die,
//! and has robots ring up baskets. It either shows their status while a person triggers failures from the
//! keyboard, plays the scripted Black Friday story in `story`, or runs a scenario file in `drill`. The demo accesses
//! a lane only through its API, through its data directory, and through the file that partitions it.

mod board;
mod console;
mod demo_dir;
mod drill;
mod fleet;
mod history;
mod keys;
mod monitor;
mod process;
mod result;
mod setup;
mod story;
mod terminal;
mod wan;

pub use harness::sample::employees;

use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use catalog::{Item, Role};
use clap::Parser;
use clap::builder::ArgPredicate;
use futures::future::{LocalBoxFuture, OptionFuture};
use serde_json::Value;
use tokio::sync::watch as channel;
use tokio::time::{Instant, sleep, sleep_until};
use workload::baskets::{BasketFile, read_baskets};

use board::format_thousands;
use console::{DemoConsole, NO_MULTICAST_MESSAGE, STATUS_LINE_INTERVAL};
use demo_dir::DemoDir;
use drill::DrillPlan;
use fleet::Fleet;
use harness::robots::{
    BasketSource, Pace, RobotCashier, RobotCrew, RobotReport, SalesBaseline, TripGenerator,
    WorkQueue,
};
use harness::sample;
use keys::DemoKeys;
use monitor::FleetMonitor;
use result::{DemoResult, DemoStats};
use setup::set_up_store;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How long robots may take to finish their current baskets.
const ROBOTS_TIMEOUT: Duration = Duration::from_secs(5);
/// How long all sales may take to reach head office after the last basket is rung up.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(300);
/// The shorter time limit used when a person is waiting for the demo to exit.
const SHORT_SETTLE_TIMEOUT: Duration = Duration::from_secs(10);
/// The seed for the sample store's generated shoppers, and the default seed of a drill.
const SEED: u64 = 1;
const LANES_MAX: i64 = 16;

/// The number of times the demo has been asked to stop.
type StopRequests = channel::Receiver<u32>;

#[derive(Clone, Debug, Parser)]
pub struct DemoArgs {
    /// Directory for the demo's store. The next run continues from it.
    #[arg(
        long,
        default_value = "lanemesh-demo",
        default_value_if("scenario", ArgPredicate::IsPresent, "lanemesh-drill")
    )]
    pub dir: PathBuf,
    /// Start with a new store, and rename the old directory.
    #[arg(long)]
    pub fresh: bool,
    /// Number of lanes to run.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..=LANES_MAX))]
    pub lanes: u32,
    /// Number of robot cashiers, at most one per lane [default: one at every lane without a window].
    #[arg(long)]
    pub robots: Option<u32>,
    /// Items to import instead of the sample store's (CSV, gzip or plain).
    #[arg(long)]
    pub catalog: Option<PathBuf>,
    /// Baskets for the robots to ring up once each (CSV, gzip or plain).
    #[arg(long)]
    pub baskets: Option<PathBuf>,
    /// Days of sample sales that a new store with several lanes starts with [default: 7, or 0 with --baskets].
    #[arg(long, conflicts_with = "catalog", value_parser = clap::value_parser!(u16).range(0..=366))]
    pub history_days: Option<u16>,
    /// Stop after this many seconds. With --baskets, the demo also stops when all are rung up.
    #[arg(long)]
    pub seconds: Option<u64>,
    /// Do not open a window.
    #[arg(long)]
    pub headless: bool,
    /// Keep the store running after the Black Friday story, instead of exiting.
    #[arg(long, conflicts_with_all = ["robots", "baskets"])]
    pub keep_running: bool,
    /// Run the network and process faults of a scenario file, and check that no sale is lost or counted twice. This
    /// implies --fresh and --headless, and the default directory is lanemesh-drill.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["lanes", "robots", "baskets", "history_days", "seconds", "keep_running"])]
    pub scenario: Option<PathBuf>,
    /// Seed that picks times and lanes from the scenario's ranges [default: 1].
    #[arg(long, requires = "scenario")]
    pub seed: Option<u64>,
}

impl Default for DemoArgs {
    fn default() -> DemoArgs {
        DemoArgs::parse_from(["demo"])
    }
}

impl DemoArgs {
    /// Returns the number of days of history for a new store.
    fn days_of_history(&self) -> u16 {
        match self.history_days {
            _ if self.lanes == 1 || self.catalog.is_some() => 0,
            Some(days) => days,
            None if self.baskets.is_some() => 0,
            None => history::DAYS_DEFAULT,
        }
    }

    /// Returns whether the scripted story can be played. It needs enough lanes and no conflicting options.
    fn allows_story(&self) -> bool {
        self.lanes >= story::LANES_MIN
            && self.scenario.is_none()
            && self.robots.is_none()
            && self.baskets.is_none()
            && (self.seconds.is_none() || self.keep_running)
    }
}

/// The result of a demo, as text and as JSON.
pub struct DemoSummary {
    /// Whether the totals of the lanes, head office and the baskets file match.
    pub totals_match: bool,
    pub text: String,
    pub json: Value,
}

/// Runs the demo until the story ends, the time is up, all baskets are rung up, or `stop` is signaled. If `json` is set,
/// standard output is left to the caller.
pub fn run(
    args: &DemoArgs,
    json: bool,
    stop: StopRequests,
) -> LocalBoxFuture<'_, Result<DemoSummary>> {
    Box::pin(open_and_run(args, json, stop))
}

async fn open_and_run(args: &DemoArgs, json: bool, mut stop: StopRequests) -> Result<DemoSummary> {
    let console = &DemoConsole::new(json);
    let plan = args.scenario.as_deref().map(DrillPlan::load).transpose()?;
    let args = &match &plan {
        Some(plan) => DemoArgs {
            fresh: true,
            headless: true,
            lanes: plan.lane_count() as u32,
            history_days: Some(0),
            ..args.clone()
        },
        None => args.clone(),
    };
    let loaded = args.baskets.as_deref().map(load_baskets).transpose()?;
    if let Some(catalog) = &args.catalog {
        std::fs::metadata(catalog)
            .with_context(|| format!("cannot read the catalog {}", catalog.display()))?;
    }
    let (mut folder, moved) = DemoDir::open(&args.dir, args.fresh)?;
    console.print_line(&format!(
        "Lanemesh demo in {}",
        folder.display_path().display()
    ));
    if let Some(moved) = moved {
        console.print_line(&format!(
            "The old directory was renamed to {}.",
            moved.display()
        ));
    }

    let window = window(args);
    let plays_story = window.is_err() && args.allows_story();
    console.print_line(&match &plan {
        Some(plan) => plan.introduction(),
        None => opening_line(window, plays_story),
    });
    if plays_story && !args.keep_running {
        console.print_line(story::PROLOGUE);
    }

    let mut fleet = Fleet::new(&folder, args.lanes, window.is_ok())?;
    let set_up = tokio::select! {
        set_up = set_up_store(&mut folder, &mut fleet, args, console) => set_up.map(Some),
        _ = stop.wait_for(|requests| *requests > 0) => Ok(None),
    };
    let done = match set_up {
        Ok(Some(watch)) => {
            let mut show = RunningDemo {
                args,
                folder: &folder,
                fleet: &mut fleet,
                watch,
                console,
                has_window: window.is_ok(),
                plays_story,
                keys: None,
                stop: stop.clone(),
                warned: BTreeSet::new(),
                custom_items: OnceCell::new(),
            };
            match &plan {
                Some(plan) => Ok(Some(Box::pin(drill::run(&mut show, plan)).await)),
                None => show.run(loaded).await.map(|it| Some(it.summary(&folder))),
            }
        }
        Ok(None) => Ok(None),
        Err(error) => Err(error),
    };
    console.clear_progress();
    console.show_progress("Closing …");
    tokio::select! {
        () = fleet.close() => {}
        _ = stop.wait_for(|requests| *requests > 1) => fleet.kill(),
    }
    console.clear_progress();
    let Some(mut summary) = done? else {
        ensure!(plan.is_none(), "stopped before the drill began");
        return Ok(DemoResult::stopped_early_summary());
    };
    if plays_story && !args.keep_running && summary.totals_match && *stop.borrow() == 0 {
        // The story has already shown the totals.
        story::EPILOGUE.clone_into(&mut summary.text);
    }
    Ok(summary)
}

/// The baskets from a file, with a name derived from the file's content hash.
struct LoadedBaskets {
    file: BasketFile,
    name: String,
}

fn load_baskets(path: &Path) -> Result<LoadedBaskets> {
    let bytes = std::fs::read(path)
        .with_context(|| format!("cannot read the baskets file {}", path.display()))?;
    match read_baskets(&bytes, sample::CURRENCY) {
        Ok(file) => Ok(LoadedBaskets {
            file,
            name: blake3::hash(&bytes).to_hex()[..16].to_owned(),
        }),
        Err(problems) => bail!(
            "invalid baskets file {}:\n  {}",
            path.display(),
            problems.join("\n  ")
        ),
    }
}

/// Tells the user what kind of demo to expect.
fn opening_line(window: Result<(), &str>, plays_story: bool) -> String {
    match window {
        Ok(()) => {
            "The checkout window is lane 1. Sign in there once the store is ready.".to_owned()
        }
        Err(reason) if plays_story => {
            format!("{reason}, so the demo plays Black Friday in this terminal.")
        }
        Err(reason) => format!("{reason}, so no checkout window opens."),
    }
}

/// Checks whether the checkout window can be opened, and returns the reason if not.
fn window(args: &DemoArgs) -> Result<(), &'static str> {
    if args.headless {
        return Err("You chose --headless");
    }
    if !platform::machine::has_display() {
        if !platform::machine::has_wayland_display() {
            return Err("No display was found");
        }
        if !cfg!(feature = "wayland") {
            return Err("This build lacks `--features wayland`");
        }
    }
    Ok(())
}

/// A running demo.
struct RunningDemo<'a> {
    args: &'a DemoArgs,
    folder: &'a DemoDir,
    fleet: &'a mut Fleet,
    watch: FleetMonitor,
    console: &'a DemoConsole,
    has_window: bool,
    plays_story: bool,
    /// Set while the board is shown, if keys can be read.
    keys: Option<DemoKeys>,
    stop: StopRequests,
    /// The lane warnings that have already been shown.
    warned: BTreeSet<String>,
    /// The items of the user's catalog, which can take long to parse.
    custom_items: OnceCell<Vec<Item>>,
}

impl RunningDemo<'_> {
    async fn run(&mut self, loaded: Option<LoadedBaskets>) -> Result<DemoResult> {
        let began = Instant::now();
        let mut stats = DemoStats::default();
        let work = self.prepare_work(loaded, &mut stats).await?.map(Arc::new);
        if self.plays_story
            && let Some(work) = &work
        {
            let mut stop = self.stop.clone();
            stats.story = tokio::select! {
                facts = Box::pin(story::play(self, work, &mut stats.robots)) => Some(facts?),
                _ = stop.wait_for(|requests| *requests > 0) => None,
            };
            self.console.clear_progress();
        }
        let left = || work.as_ref().and_then(|work| work.remaining_count());
        let is_finished = stats.story.is_some() && !self.args.keep_running;
        if !is_finished {
            if *self.stop.borrow() == 0 {
                self.keep_selling(&work, &mut stats.robots).await;
            }
            self.fleet.reconnect()?;
            self.settle(left()).await;
            self.console.finish_board();
        }
        stats.left = left();
        stats.stopped = *self.stop.borrow() > 0;
        stats.seconds = began.elapsed().as_secs_f64();
        DemoResult::read(self.fleet, &self.watch, stats).await
    }

    async fn print_office_links(&mut self) {
        tokio::select! {
            links = setup::office_links(self.folder, self.fleet) => self.console.print_line(&links),
            _ = self.stop.wait_for(|requests| *requests > 0) => {}
        }
    }

    /// Lets the robots sell, and shows the status board, until the demo ends.
    async fn keep_selling(&mut self, work: &Option<Arc<WorkQueue>>, report: &mut RobotReport) {
        self.console
            .print_introduction(!self.folder.has_custom_catalog());
        let robots = work
            .as_deref()
            .map_or(Vec::new(), |work| self.robot_lanes(work));
        let mut crew = work.as_ref().map(|work| {
            let cashiers = robots.iter().map(|number| self.cashier(*number));
            RobotCrew::start(cashiers.collect(), work)
        });
        // A replay of baskets is timed, so it does not wait for the back office to start.
        if self.args.baskets.is_none() {
            self.print_office_links().await;
        }
        self.keys = DemoKeys::open(self.fleet);
        self.show_board(work, &mut crew, &robots, report).await;
        self.keys = None;
        if let Some(crew) = crew {
            crew.finish(ROBOTS_TIMEOUT, report).await;
        }
    }

    /// Returns the baskets for the robots to ring up, or `None` if there are no robots.
    async fn prepare_work(
        &self,
        loaded: Option<LoadedBaskets>,
        stats: &mut DemoStats,
    ) -> Result<Option<WorkQueue>> {
        if let Some(LoadedBaskets { file, name }) = loaded {
            let mut progress = self.folder.open_progress(&name)?;
            if progress.baseline().is_none() {
                progress.record_baseline(self.sold_so_far().await?)?;
            }
            stats.baseline = progress.baseline().unwrap_or_default();
            stats.expected = Some(file.expected_total);
            stats.baskets = file.baskets.len();
            stats.lines = file.lines;
            stats.scans = file.baskets.iter().map(|b| b.scans().len()).sum();
            return Ok(Some(WorkQueue::new(
                BasketSource::Fixed(file.baskets),
                progress,
            )));
        }
        if self.args.robots == Some(0) {
            return Ok(None);
        }
        self.generated_work().map(Some)
    }

    fn generated_work(&self) -> Result<WorkQueue> {
        let shoppers = TripGenerator::new(self.items()?, sample::customers(), SEED)
            .context("the catalog has no item that robots could buy")?;
        Ok(WorkQueue::new(
            BasketSource::Generated(shoppers),
            self.folder.open_progress("made-up")?,
        ))
    }

    fn items(&self) -> Result<Vec<Item>> {
        if !self.folder.has_custom_catalog() {
            return Ok(sample::items());
        }

        let bytes = self.folder.read_catalog()?;
        let parse = || sample::parse_items_file(&bytes);
        Ok(self.custom_items.get_or_init(parse).clone())
    }

    async fn sold_so_far(&self) -> Result<SalesBaseline> {
        let lanes = result::fetch_lane_totals(&self.fleet.lanes).await?;
        Ok(SalesBaseline {
            lanes_gross: lanes.values().map(|counted| counted.gross_minor).sum(),
            hq_gross: self.watch.hq.fetch_totals().await?.gross_minor,
        })
    }

    /// Chooses the lanes that get a robot. Lanes with an unfinished basket come first, then the rest from the
    /// highest lane number down. The lane with the checkout window always comes last, so that it stays free
    /// for a person.
    fn robot_lanes(&self, work: &WorkQueue) -> Vec<u32> {
        let wanted = match (self.args.robots, &self.args.baskets) {
            (None | Some(0), Some(_)) => self.args.lanes,
            (None, None) => self.args.lanes - u32::from(self.has_window),
            (Some(robots), _) => robots.min(self.args.lanes),
        };
        let pending = work.pending_lanes();
        let mut lanes: Vec<u32> = (1..=self.args.lanes).rev().collect();
        lanes.sort_by_key(|number| {
            let has_window = self.has_window && *number == 1;
            (
                has_window,
                !pending.contains(&DemoDir::lane_dir_name(*number)),
            )
        });
        lanes.truncate(wanted as usize);
        lanes
    }

    fn cashier(&self, number: u32) -> RobotCashier {
        // Baskets from a file need price overrides. A supervisor can make them without approval.
        let (role, pace) = match self.args.baskets {
            Some(_) => (Role::Supervisor, Pace::fastest()),
            None => (Role::Cashier, Pace::human()),
        };
        let mut people = sample::employees();
        people.retain(|person| person.role == role);
        let place = number as usize % people.len();
        RobotCashier {
            dir: self.folder.lane_dir(number),
            lane: DemoDir::lane_dir_name(number),
            person: people.swap_remove(place),
            pace,
            manages_drawer: self.args.baskets.is_none(),
        }
    }

    /// Shows the status board until the time is up, the work is done or the demo is asked to stop.
    async fn show_board(
        &mut self,
        work: &Option<Arc<WorkQueue>>,
        crew: &mut Option<RobotCrew>,
        robots: &[u32],
        report: &mut RobotReport,
    ) {
        let limit = self.args.seconds.map(Duration::from_secs);
        let deadline = limit.map(|limit| Instant::now() + limit);
        let mut next_line = Instant::now();
        loop {
            self.supervise();
            self.watch.poll(self.fleet).await;
            let left = work.as_ref().and_then(|work| work.remaining_count());
            self.draw(&mut next_line, robots, left);
            if let Some(crew) = crew {
                let reported = report.problems.len();
                crew.collect_reports(report);
                for problem in &report.problems[reported..] {
                    self.fleet.add_note(problem.clone());
                }
                if crew.is_idle() && left.is_some() {
                    return;
                }
            }
            let next_poll = Instant::now() + POLL_INTERVAL;
            let next = deadline.unwrap_or(next_poll).min(next_poll);
            let mut pressed = None;
            tokio::select! {
                () = sleep_until(next) => {}
                _ = self.stop.wait_for(|requests| *requests > 0) => return,
                Some(key) = OptionFuture::from(self.keys.as_mut().map(DemoKeys::next_key)) => pressed = Some(key),
            }
            match pressed {
                Some(b'q') => return,
                Some(key) => self.press(key),
                None => {}
            }
            if deadline.is_some_and(|deadline| Instant::now() >= deadline) {
                return;
            }
        }
    }

    fn press(&mut self, key: u8) {
        if let Some(keys) = &mut self.keys
            && let Some(note) = keys.handle_key(key, self.fleet)
        {
            if !self.console.is_terminal {
                self.console.print_line(&note);
            }
            self.fleet.add_note(note);
        }
    }

    fn supervise(&mut self) {
        let mut events = self.fleet.supervise();
        for warning in self.watch.warnings() {
            if self.warned.insert(warning.to_owned()) {
                let note = if warning.contains("multicast") {
                    NO_MULTICAST_MESSAGE
                } else {
                    warning
                };
                self.fleet.add_note(note.to_owned());
                events.push(note.to_owned());
            }
        }
        if !self.console.is_terminal {
            events.iter().for_each(|note| self.console.print_line(note));
        }
    }

    /// Draws the board. When the output is not a terminal, no status line is printed before `next_line`.
    fn draw(&self, next_line: &mut Instant, robots: &[u32], left: Option<usize>) {
        let work = left.map(|left| match left {
            0 => "all baskets are rung up".to_owned(),
            1 => "1 basket to go".to_owned(),
            _ => format!("{} baskets to go", format_thousands(left as u64)),
        });
        if self.console.is_terminal || Instant::now() >= *next_line {
            *next_line = Instant::now() + STATUS_LINE_INTERVAL;
            let mut board = self.watch.build_board(self.fleet, robots, work);
            board.keys = self.keys.as_ref().map(|keys| keys.help_line(self.fleet));
            self.console.draw_board(&board);
        }
    }

    /// Waits until every lane has replicated all of its entries and head office has received them.
    async fn settle(&mut self, left: Option<usize>) {
        let limit = match left {
            Some(0) => SETTLE_TIMEOUT,
            _ => SHORT_SETTLE_TIMEOUT,
        };
        let deadline = Instant::now() + limit;
        let earlier_stops = *self.stop.borrow();
        let mut next_line = Instant::now();
        loop {
            self.watch.poll(self.fleet).await;
            self.draw(&mut next_line, &[], left);
            let impatient = *self.stop.borrow() > earlier_stops;
            if self.watch.is_settled() || impatient || Instant::now() >= deadline {
                return;
            }
            sleep(POLL_INTERVAL / 4).await;
            self.supervise();
        }
    }
}
