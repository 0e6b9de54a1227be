//! Budgets for the work that three lanes and head office do per sale and per idle minute.
//!
//! The work is counted in the simulator's trace, so it does not depend on the machine. To see the counts, run
//! `cargo test -p simulations --lib budgets -- --nocapture`. Each budget is about 15% above its count.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use catalog::Record;
use itertools::Itertools;
use ledger::Edit;
use model::Command;
use tokio::time::sleep;

use crate::commands::{CASH, scan, sign_in_as};
use crate::disk::statement_count;
use crate::fixtures;
use crate::processes::with_three_lanes_of;
use crate::store::{SimProcess, Store};
use crate::trace::{self, TraceDetail};

const SALE_BUDGET: Work = Work {
    statements: 1_380,
    bytes_written: 490_000,
    fsyncs: 26,
    lan_messages: 224,
    hq_requests: 2,
    wakeups: 2_170,
};
/// A minute can contain three long polls, each of which head office records. The lanes write nothing.
const IDLE_MINUTE_BUDGET: Work = Work {
    statements: 1_170,
    bytes_written: 25_000,
    fsyncs: 3,
    lan_messages: 3_000,
    hq_requests: 3,
    wakeups: 24_000,
};

/// A scenario of a whole hour uses the lanes' real checkpoint interval.
const SCENARIO: &str =
    "name = 'budgets'\ndescription = ''\nlanes = 3\nduration = '1h'\nexpect.settles_within = '20s'";
const SALES: u64 = 15;
const SALE_LINES: u64 = 11;
const IDLE_MINUTES: u64 = 1;
/// The pause after each command, which is long enough for its entry to be replicated on its own.
const COMMAND_PAUSE: Duration = Duration::from_millis(200);
const SETTLE_TIME: Duration = Duration::from_secs(10);
/// The time after which lanes have made the writes that they defer after a sale.
const DEFERRED_WRITES_TIME: Duration = Duration::from_secs(30);
const TASKS_SHOWN: usize = 15;

/// The work of all processes together.
#[derive(Default)]
struct Work {
    statements: u64,
    bytes_written: u64,
    fsyncs: u64,
    lan_messages: u64,
    hq_requests: u64,
    /// The number of times that a lane's task was polled.
    wakeups: u64,
}

/// The work in one period, and its wake-ups by the place where the task was spawned.
#[derive(Default)]
struct Period {
    work: Work,
    wakeups: BTreeMap<String, u64>,
}

#[derive(Default)]
struct Meter {
    spawn_locations: BTreeMap<String, String>,
    statements: u64,
    hq_requests: u64,
}

impl Meter {
    /// Returns the work since the last call.
    fn read(&mut self, store: &Store) -> Period {
        let mut period = Period::default();
        let work = &mut period.work;
        work.statements = statement_count() - self.statements;
        work.hq_requests = store.office.request_count() - self.hq_requests;
        self.statements += work.statements;
        self.hq_requests += work.hq_requests;

        for line in trace::end().text.lines() {
            match line.split_whitespace().skip(1).collect_vec()[..] {
                ["Spawn", .., task, "at", location] => {
                    self.spawn_locations
                        .insert(task.to_owned(), location.to_owned());
                }
                ["Poll", "process", process, "task", task] if process != "0" => {
                    work.wakeups += 1;
                    *period
                        .wakeups
                        .entry(self.spawn_locations[task].clone())
                        .or_default() += 1;
                }
                ["Frame", ..] => work.lan_messages += 1,
                ["Disk", _, "written", _, length] => {
                    work.bytes_written += length.parse::<u64>().unwrap()
                }
                ["Disk", _, "synced", ..] => work.fsyncs += 1,
                ["Disk", _, "replaced", _, length] => {
                    // A replacement syncs the file and its directory.
                    work.bytes_written += length.parse::<u64>().unwrap();
                    work.fsyncs += 2;
                }
                _ => {}
            }
        }

        trace::begin(TraceDetail::Text);
        period
    }
}

impl Period {
    /// Prints the work per unit, and returns whether it is within the budget.
    fn check(&self, unit: &str, units: u64, budget: &Work) -> bool {
        let work = &self.work;
        let rows = [
            ("SQL statements", work.statements, budget.statements),
            ("bytes written", work.bytes_written, budget.bytes_written),
            ("fsyncs", work.fsyncs, budget.fsyncs),
            ("LAN messages", work.lan_messages, budget.lan_messages),
            ("head office requests", work.hq_requests, budget.hq_requests),
            ("wake-ups", work.wakeups, budget.wakeups),
        ];
        for (name, count, limit) in rows {
            println!(
                "{:>10.1} {name} per {unit} (budget: {limit})",
                count as f64 / units as f64
            );
        }
        if rows.iter().all(|(_, count, limit)| *count <= limit * units) {
            return true;
        }

        let tasks = self.wakeups.iter().sorted_by_key(|it| Reverse(*it.1));
        for (location, count) in tasks.take(TASKS_SHOWN) {
            println!("{:>16} of the tasks from {location}", count / units);
        }
        false
    }
}

async fn execute(lane: &SimProcess, command: Command) {
    lane.execute_command(command).await.unwrap().unwrap();
    sleep(COMMAND_PAUSE).await;
}

async fn sell(lane: &SimProcess, sale: u64) {
    for line in 0..SALE_LINES {
        execute(lane, scan(&format!("X{}", line * SALES + sale))).await;
    }

    execute(lane, CASH).await;
}

#[test]
fn sales_and_idle_minutes_stay_within_their_budgets() {
    let scenario = crate::scenario::parse("budgets.toml", SCENARIO).unwrap();
    trace::begin(TraceDetail::Text);

    with_three_lanes_of(scenario, 1, async |store| {
        let lanes = Vec::from_iter(store.running_lanes().into_iter().map(|(_, lane)| lane));
        let items = (0..SALES * SALE_LINES)
            .map(|n| Record::Item(fixtures::item(&format!("X{n}"), 199, "standard")));
        let edit = Edit::new("manager", items.collect());
        lanes[0].edit(edit).await.unwrap().unwrap();
        for lane in &lanes {
            execute(lane, sign_in_as(fixtures::MANAGER_ID)).await;
        }
        sleep(SETTLE_TIME).await;

        let mut meter = Meter::default();
        meter.read(&store);
        for sale in 0..SALES {
            sell(&lanes[sale as usize % lanes.len()], sale).await;
        }
        sleep(SETTLE_TIME).await;
        let selling = meter.read(&store);

        sleep(DEFERRED_WRITES_TIME).await;
        meter.read(&store);

        // The flight recorder's files are not on the simulated disk.
        let mut pulses = BTreeSet::new();
        for _ in 0..IDLE_MINUTES * 60 {
            sleep(Duration::from_secs(1)).await;
            pulses.insert(store.recorders.files_of(1).read("pulse", 100));
        }
        let idle = meter.read(&store);

        let is_selling_cheap = selling.check("sale", SALES, &SALE_BUDGET);
        let is_idling_cheap = idle.check("idle minute", IDLE_MINUTES, &IDLE_MINUTE_BUDGET);
        assert!(is_selling_cheap && is_idling_cheap, "a budget is exceeded");
        assert!(pulses.len() <= 2, "an idle lane keeps writing its pulse");

        let work = selling.work;
        let counts = [
            work.statements,
            work.bytes_written,
            work.fsyncs,
            work.lan_messages,
            work.wakeups,
        ];
        assert!(!counts.contains(&0), "the meter misses a kind of work");
    });
    trace::end();
}
