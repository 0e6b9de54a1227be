//! Keeps a robot cashier selling for cash on every lane's host.

use std::sync::Arc;

use harness::robots::{BasketSource, Pace, ProgressFile, RobotCashier, RobotReport, WorkQueue};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use workload::baskets::{LineAmount, ShopperBehavior, ShoppingTrip, TripLine};

use super::store::LanStore;
use crate::common::*;

/// More baskets than a robot rings up in any test.
const BASKET_COUNT: usize = 5_000;
const BASKET_LINES: usize = 3;
/// The pause between commands. It is much shorter than a human cashier's, but still leaves enough CPU time
/// for the lanes.
const PAUSE_MS: u64 = 40;
/// The number of sales that a lane must complete to count as still selling.
pub const SALE_COUNT: usize = 5;

/// One robot per lane, in lane order.
pub struct Robots {
    queues: Vec<Arc<WorkQueue>>,
    shifts: Vec<JoinHandle<RobotReport>>,
    stop: watch::Sender<bool>,
    /// The index of a lane that the test freezes. Every other lane must answer every command the first time.
    pub frozen: Option<usize>,
}

impl Robots {
    pub fn start(store: &LanStore) -> Robots {
        Robots::start_with_pause(store, PAUSE_MS)
    }

    pub fn start_with_pause(store: &LanStore, pause_ms: u64) -> Robots {
        let lines = Vec::from_iter(plain_items(BASKET_LINES).into_iter().map(|code| TripLine {
            code,
            quantity: LineAmount::Pieces(1),
            extended: None,
        }));
        let mut robots = Robots {
            queues: Vec::new(),
            shifts: Vec::new(),
            stop: watch::Sender::new(false),
            frozen: None,
        };

        for (index, lane) in store.lanes.iter().enumerate() {
            let baskets = (0..BASKET_COUNT).map(|number| ShoppingTrip {
                id: format!("robot-{index}-{number}"),
                customer: None,
                lines: lines.clone(),
                behavior: ShopperBehavior::Plain,
            });
            let progress = ProgressFile::open(&lane.dir.with_extension("robot")).expect("a file");
            let queue = Arc::new(WorkQueue::new(
                BasketSource::Fixed(baskets.collect()),
                progress,
            ));

            let cashier = RobotCashier {
                dir: lane.dir.clone(),
                lane: index.to_string(),
                person: sample::employee(Role::Supervisor),
                pace: Pace {
                    between_scans_ms: pause_ms..pause_ms + 1,
                    between_baskets_ms: pause_ms..pause_ms + 1,
                },
                manages_drawer: false,
            };
            let shift = cashier.run_shift(queue.clone(), robots.stop.subscribe());
            robots.shifts.push(store.hosts[index].spawn(shift));
            robots.queues.push(queue);
        }
        robots
    }

    /// Returns the number of sales that robots have completed on each lane.
    pub fn sale_counts(&self) -> Vec<usize> {
        let remaining = self
            .queues
            .iter()
            .filter_map(|queue| queue.remaining_count());
        remaining.map(|count| BASKET_COUNT - count).collect()
    }

    /// Waits until every lane has completed several more sales, which shows that it can sell under the current
    /// conditions.
    pub async fn wait_for_sales(&self) {
        self.wait_for_sales_at(&Vec::from_iter(0..self.queues.len()), SALE_COUNT)
            .await;
    }

    pub async fn wait_for_sales_at(&self, indexes: &[usize], count: usize) {
        let before = self.sale_counts();
        wait_for(
            "the robots sell",
            async || self.sale_counts(),
            |now| {
                indexes
                    .iter()
                    .all(|&index| now[index] >= before[index] + count)
            },
        )
        .await;
    }

    /// Lets every robot finish its current sale, and returns all receipts.
    pub async fn finish(self) -> Vec<String> {
        self.stop.send_replace(true);

        let mut receipts = Vec::new();
        for (index, shift) in self.shifts.into_iter().enumerate() {
            let ended = tokio::time::timeout(TIMEOUT, shift)
                .await
                .expect("the robot stops");
            let report = ended.expect("the robot does not panic");
            assert_eq!(report.problem_count, 0, "{report:?}");
            assert!(
                report.retries == 0 || self.frozen == Some(index),
                "{report:?}"
            );
            receipts.extend(report.sale_receipts);
        }
        receipts
    }
}
