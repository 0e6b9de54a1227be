//! A drill: runs the network and process faults of a simulator scenario against the demo's real lanes.
//!
//! The verdict comes from outside the store. The robots add up the receipts that they were handed, every lane and
//! head office must report exactly that, and `lanemesh verify` must accept their files. A drill therefore starts
//! with a new store, in which nobody else sells.

mod faults;
mod plan;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use api::Mode;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep, timeout};

use crate::monitor::DemoTotals;
use crate::result::{fetch_store_totals, run_verify};
use crate::{DemoSummary, RunningDemo};
use faults::DrillSchedule;
use harness::robots::{Pace, RobotCashier, RobotCrew, RobotReport};
pub use plan::DrillPlan;

const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// How long a process may take to report its totals.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

struct Drill<'a, 'b> {
    demo: &'a mut RunningDemo<'b>,
    plan: &'a DrillPlan,
    schedule: DrillSchedule<'a>,
    began: Instant,
    /// The state last shown for each lane, by its index in the fleet.
    states: BTreeMap<usize, &'static str>,
    events: Vec<Value>,
    robots: RobotReport,
    /// The whole store's sales according to each process, if it responded.
    totals: Vec<(String, Option<DemoTotals>)>,
}

/// Runs the drill on a new store, and returns its verdict.
pub(crate) async fn run(demo: &mut RunningDemo<'_>, plan: &DrillPlan) -> DemoSummary {
    let mut stop = demo.stop.clone();
    let mut drill = Drill {
        schedule: DrillSchedule::new(plan, demo.args.seed.unwrap_or(crate::SEED)),
        demo,
        plan,
        began: Instant::now(),
        states: BTreeMap::new(),
        events: Vec::new(),
        robots: RobotReport::default(),
        totals: Vec::new(),
    };
    let verdict = tokio::select! {
        verdict = async { drill.sell().await?; drill.judge().await } => verdict,
        _ = stop.wait_for(|requests| *requests > 0) => Err(anyhow::anyhow!("stopped before the verdict")),
    };
    let restored = drill.demo.fleet.reconnect().map_err(anyhow::Error::from);
    drill.summary(verdict.and(restored))
}

impl Drill<'_, '_> {
    fn now_ms(&self) -> u64 {
        self.began.elapsed().as_millis() as u64
    }

    fn record(&mut self, text: &str) {
        let at_ms = self.now_ms();
        let line = format!("{:>7.1} s  {text}", at_ms as f64 / 1000.0);
        self.demo.console.print_line(&line);
        self.events.push(json!({ "at_ms": at_ms, "text": text }));
    }

    /// Applies the faults that are due, and then watches the lanes for a moment.
    async fn tick(&mut self) -> Result<()> {
        let now_ms = self.now_ms();
        let leader = self.demo.watch.leader_index();
        let changes =
            self.schedule
                .advance(now_ms, leader.map(|index| index + 1), self.demo.fleet)?;
        changes.iter().for_each(|change| self.record(change));
        let next_ms = self.schedule.next_change_ms(now_ms);
        let limit = next_ms.map_or(RESPONSE_TIMEOUT, |ms| Duration::from_millis(ms - now_ms));
        let watch = async {
            self.demo.watch.poll(self.demo.fleet).await;
            self.record_states();
            sleep(POLL_INTERVAL).await;
        };
        // A lane that does not respond must not delay the next fault.
        let _ = timeout(limit, watch).await;
        Ok(())
    }

    fn record_states(&mut self) {
        for index in 0..self.demo.fleet.lanes.len() {
            let status = self.demo.watch.lane_status(index);
            let state = status.map_or("not responding", |status| match status.mode {
                Mode::Connected if status.is_leader => "connected, leader",
                Mode::Connected => "connected",
                Mode::Partial { .. } => "partial",
                Mode::Offline { .. } => "offline",
                Mode::Stopped { .. } => "stopped",
            });
            if self.states.insert(index, state) != Some(state) {
                self.record(&format!("  lane {}: {state}", index + 1));
            }
        }
    }

    /// Lets a robot sell at every lane until the time is up and every fault has ended.
    async fn sell(&mut self) -> Result<()> {
        let work = Arc::new(self.demo.generated_work()?);
        self.wait_for_voters().await?;
        let cashiers = self.demo.fleet.lanes.iter().map(|lane| RobotCashier {
            pace: Pace::rushed(),
            ..self.demo.cashier(lane.number)
        });
        let mut crew = RobotCrew::start(cashiers.collect(), &work);
        self.began = Instant::now();
        while self.now_ms() < self.plan.duration.0 || !self.schedule.is_done() {
            self.tick().await?;
            crew.collect_reports(&mut self.robots);
            ensure!(
                self.robots.problem_count == 0,
                "a robot had to stop selling"
            );
        }
        self.record("the robots finish their last sales");
        crew.request_stop();
        let limit = self.plan.expect.settles_within;
        let since_ms = self.now_ms();
        while !crew.is_idle() {
            ensure!(
                self.now_ms() - since_ms < limit.0,
                "a robot could not finish its sale within {limit}"
            );
            self.tick().await?;
            crew.collect_reports(&mut self.robots);
        }
        Ok(())
    }

    /// Waits until the new store has promoted its lanes, so that the faults hit a store in its normal state.
    async fn wait_for_voters(&mut self) -> Result<()> {
        let wanted = match self.plan.lane_count() {
            ..3 => 1,
            3..5 => 3,
            5.. => 5,
        };
        let watch = &mut self.demo.watch;
        while self.began.elapsed() < crate::SETTLE_TIMEOUT {
            watch.poll(self.demo.fleet).await;
            let leader = watch.leader_index().and_then(|it| watch.lane_status(it));
            if leader.is_some_and(|it| it.lanes.iter().filter(|lane| lane.voter).count() >= wanted)
            {
                return Ok(());
            }
            sleep(POLL_INTERVAL).await;
        }
        bail!("the new store did not reach {wanted} voters")
    }

    async fn judge(&mut self) -> Result<()> {
        ensure!(
            self.robots.receipts > 0,
            "nothing was sold, so there is nothing to judge"
        );
        self.record("waiting for every lane and head office to have every sale");
        let limit = self.plan.expect.settles_within;
        let since_ms = self.now_ms();
        loop {
            self.tick().await?;
            self.read_totals().await;
            let mut rows = self.totals.iter();
            let problem = match rows.find(|(_, totals)| !agrees(&self.robots, *totals)) {
                Some((title, _)) => format!("{title} does not report what the robots sold"),
                None if self.demo.watch.is_settled() => break,
                None => "some entries have not been replicated".to_owned(),
            };
            ensure!(
                self.now_ms() - since_ms < limit.0,
                "{problem} after {limit}"
            );
        }
        self.record("`lanemesh verify` audits their files");
        let (is_valid, printed) = run_verify(self.demo.folder, self.demo.fleet).await?;
        ensure!(is_valid, "`lanemesh verify` found a problem:\n{printed}");
        Ok(())
    }

    async fn read_totals(&mut self) {
        self.totals.clear();
        for lane in &self.demo.fleet.lanes {
            let read = timeout(RESPONSE_TIMEOUT, fetch_store_totals(lane));
            let store = read.await.ok().and_then(Result::ok);
            self.totals.push((lane.process.title.clone(), store));
        }
        let hq = self.demo.watch.hq.fetch_totals().await.ok();
        self.totals.push(("Head office".to_owned(), hq));
    }

    fn summary(mut self, verdict: Result<()>) -> DemoSummary {
        if !self.totals.is_empty() {
            let sold = DemoTotals {
                receipts: self.robots.receipts,
                gross_minor: self.robots.gross_minor,
                ..DemoTotals::default()
            };
            self.totals.insert(0, ("Robots".to_owned(), Some(sold)));
        }
        let mut lines = Vec::new();
        let mut totals = BTreeMap::new();
        for (title, row) in &self.totals {
            let Some(row) = row else {
                lines.push(format!("{title:<12} does not respond"));
                continue;
            };
            let gross = row.format_gross_grouped();
            let receipts = row.receipts;
            lines.push(format!("{title:<12} {gross:>12} in {receipts} receipts"));
            totals.insert(
                title,
                json!({ "receipts": receipts, "gross_minor": row.gross_minor }),
            );
        }
        lines.extend(
            self.robots
                .problems
                .iter()
                .map(|it| format!("  note: {it}")),
        );
        let problem = verdict.err().map(|error| format!("{error:#}"));
        let dir = self.demo.folder.display_path().display();
        lines.push(match &problem {
            None => "ok: no sale was lost or counted twice.".to_owned(),
            Some(problem) => {
                format!("FAILED: {problem}\nThe store and its logs are kept in {dir}.")
            }
        });
        DemoSummary {
            totals_match: problem.is_none(),
            text: lines.join("\n"),
            json: json!({
                "ok": problem.is_none(),
                "problem": problem,
                "scenario": self.plan.name,
                "unused_keys": self.plan.unused_keys,
                "events": self.events,
                "totals": totals,
                "notes": self.robots.problems,
            }),
        }
    }
}

/// Returns whether a process reports exactly what the robots sold.
fn agrees(robots: &RobotReport, totals: Option<DemoTotals>) -> bool {
    totals.is_some_and(|it| (it.receipts, it.gross_minor) == (robots.receipts, robots.gross_minor))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_receipt_or_one_cent_fails_the_verdict() {
        let robots = RobotReport {
            receipts: 2,
            gross_minor: 500,
            ..RobotReport::default()
        };
        let check = |receipts, gross_minor| {
            agrees(
                &robots,
                Some(DemoTotals {
                    receipts,
                    gross_minor,
                    ..DemoTotals::default()
                }),
            )
        };
        assert!(check(2, 500));
        assert!(!check(1, 500) && !check(3, 500) && !check(2, 501));
        assert!(!agrees(&robots, None));
    }
}
