//! Runs all robots and aggregates their reports.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::task::JoinSet;

use super::cashier::RobotCashier;
use super::work::WorkQueue;

/// The maximum number of problems kept in a report. Further problems are only counted.
const PROBLEMS_MAX: usize = 20;

/// Statistics about the robots' work.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RobotReport {
    pub baskets: u64,
    /// The number of receipts that the robots were handed, including refunds.
    pub receipts: u64,
    /// The ids of those receipts, without the refunds.
    pub sale_receipts: Vec<String>,
    pub lines: u64,
    /// The sum of the receipts' gross totals, in minor units.
    pub gross_minor: i64,
    /// The number of requests that were retried because the lane was unavailable.
    pub retries: u64,
    /// How often each activity occurred. The keys are the tender kinds from [`model::Tender::kind`], plus
    /// `approvals`, `drawers-counted` and `sales-resumed`.
    pub mix: BTreeMap<String, u64>,
    pub problems: Vec<String>,
    pub problem_count: u64,
}

impl RobotReport {
    pub fn record_problem(&mut self, text: String) {
        self.problem_count += 1;
        if self.problems.len() < PROBLEMS_MAX {
            self.problems.push(text);
        }
    }

    pub(super) fn count_activity(&mut self, activity: &str) {
        *self.mix.entry(activity.to_owned()).or_default() += 1;
    }

    fn add(&mut self, other: RobotReport) {
        self.baskets += other.baskets;
        self.receipts += other.receipts;
        self.sale_receipts.extend(other.sale_receipts);
        self.lines += other.lines;
        self.gross_minor += other.gross_minor;
        self.retries += other.retries;
        for (activity, times) in other.mix {
            *self.mix.entry(activity).or_default() += times;
        }
        self.problem_count += other.problem_count;
        self.problems.extend(other.problems);
        self.problems.truncate(PROBLEMS_MAX);
    }
}

/// All robots of a demo.
pub struct RobotCrew {
    stop: watch::Sender<bool>,
    robots: JoinSet<RobotReport>,
}

impl RobotCrew {
    pub fn start(cashiers: Vec<RobotCashier>, work: &Arc<WorkQueue>) -> RobotCrew {
        let (stop, stopping) = watch::channel(false);
        let robots = cashiers
            .into_iter()
            .map(|cashier| cashier.run_shift(work.clone(), stopping.clone()))
            .collect();
        RobotCrew { stop, robots }
    }

    /// Returns whether all robots have finished.
    pub fn is_idle(&mut self) -> bool {
        self.robots.is_empty()
    }

    /// Adds the reports of the robots that have finished so far.
    pub fn collect_reports(&mut self, report: &mut RobotReport) {
        while let Some(ended) = self.robots.try_join_next() {
            add(report, ended);
        }
    }

    /// Asks the robots to finish their current baskets, without waiting for them.
    pub fn request_stop(&self) {
        self.stop.send_replace(true);
    }

    /// Asks the robots to finish their current baskets, and aborts any robot that takes longer than `limit`.
    ///
    /// If an aborted robot leaves a sale open, the next robot on its lane finishes that sale. A sale that had
    /// been resumed is voided instead.
    pub async fn finish(mut self, limit: Duration, report: &mut RobotReport) {
        self.request_stop();
        let all = async {
            while let Some(ended) = self.robots.join_next().await {
                add(report, ended);
            }
        };
        if tokio::time::timeout(limit, all).await.is_err() {
            self.robots.shutdown().await;
        }
    }
}

fn add(report: &mut RobotReport, ended: Result<RobotReport, tokio::task::JoinError>) {
    match ended {
        Ok(one) => report.add(one),
        Err(error) => report.record_problem(format!("a robot failed: {error}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reports_add_up() {
        let mut one = RobotReport {
            baskets: 1,
            lines: 4,
            gross_minor: 1000,
            retries: 2,
            ..RobotReport::default()
        };
        (0..25).for_each(|n| one.record_problem(n.to_string()));
        one.count_activity("card");
        let mut sum = one.clone();
        sum.add(one);
        assert_eq!(
            (sum.baskets, sum.lines, sum.gross_minor, sum.retries),
            (2, 8, 2000, 4)
        );
        assert_eq!(sum.mix, BTreeMap::from([("card".to_owned(), 2)]));
        assert_eq!((sum.problems.len(), sum.problem_count), (PROBLEMS_MAX, 50));
    }
}
