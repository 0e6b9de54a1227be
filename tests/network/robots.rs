//! Simulated cashiers, one per lane, that sell continuously and record every receipt they are given.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use api::{CommandOutput, CommandRequest};
use catalog::{EmployeeId, Role};
use harness::sample;
use lane_http::LaneClient;
use model::{Command, Event, ItemCommand, Pin, SaleEvent, SessionCommand, TenderCommand};
use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::store::{Lane, Store, TIMEOUT};

/// The number of lines per sale.
const SALE_LINES: usize = 3;
/// The pause between commands. It is much shorter than a human cashier's, but still leaves enough CPU time
/// for the lanes.
const PAUSE: Duration = Duration::from_millis(40);
/// The pause between commands when simulating a fast human cashier.
pub const HUMAN_PAUSE: Duration = Duration::from_millis(400);
const ITEM_COUNT: usize = 20;

/// The results that a robot has received from its lane.
#[derive(Default)]
struct RobotLog {
    receipts: Vec<String>,
    longest_wait: Duration,
}

fn lock(log: &Mutex<RobotLog>) -> MutexGuard<'_, RobotLog> {
    log.lock().unwrap_or_else(PoisonError::into_inner)
}

struct Robot {
    log: Arc<Mutex<RobotLog>>,
    task: JoinHandle<()>,
}

impl Robot {
    fn sale_count(&self) -> usize {
        lock(&self.log).receipts.len()
    }
}

/// One robot per lane, in lane order.
pub struct Robots {
    robots: Vec<Robot>,
    stop: watch::Sender<bool>,
}

impl Robots {
    pub fn start(store: &Store) -> Robots {
        Robots::start_with_pause(store, PAUSE)
    }

    pub fn start_with_pause(store: &Store, pause: Duration) -> Robots {
        let (stop, stopping) = watch::channel(false);
        let start = |lane: &Lane| {
            let log = Arc::<Mutex<RobotLog>>::default();
            let work =
                sell_until_stopped(lane.client.clone(), log.clone(), pause, stopping.clone());
            let task = lane.host.spawn(work);
            Robot { log, task }
        };
        let robots = store.lanes.iter().map(start).collect();
        Robots { robots, stop }
    }

    /// Waits until each of these lanes has completed `count` more sales, which shows that it can sell under
    /// the current conditions.
    pub async fn wait_for_sales(&self, indexes: &[usize], count: usize) {
        let wanted: Vec<(usize, usize)> = indexes
            .iter()
            .map(|index| (*index, self.robots[*index].sale_count() + count))
            .collect();
        let started = Instant::now();
        for (index, wanted) in wanted {
            let robot = &self.robots[index];
            while robot.sale_count() < wanted {
                assert!(
                    started.elapsed() < TIMEOUT && !robot.task.is_finished(),
                    "the robot on lane {} does not sell",
                    index + 1
                );
                tokio::time::sleep(PAUSE).await;
            }
        }
    }

    /// Returns the number of sales completed by each lane's robot.
    pub fn sale_counts(&self) -> Vec<usize> {
        self.robots.iter().map(Robot::sale_count).collect()
    }

    /// Lets every robot finish its current sale, and returns all receipts.
    pub async fn finish(self) -> Vec<String> {
        self.stop.send_replace(true);
        let mut receipts = Vec::new();
        for (index, robot) in self.robots.into_iter().enumerate() {
            robot.task.await.expect("the robot does not fail");
            let mut log = lock(&robot.log);
            println!(
                "lane {}: {} receipts, longest response time {:?}",
                index + 1,
                log.receipts.len(),
                log.longest_wait
            );
            receipts.append(&mut log.receipts);
        }
        receipts
    }
}

/// Signs in and sells until `stop` is set. Stops only between sales.
async fn sell_until_stopped(
    client: LaneClient,
    log: Arc<Mutex<RobotLog>>,
    pause: Duration,
    stop: watch::Receiver<bool>,
) {
    let robot = RobotSession { client, log };
    robot.sign_in().await;
    let items = plain_items();
    let mut codes = items.iter().cycle();
    while !*stop.borrow() {
        for code in codes.by_ref().take(SALE_LINES) {
            robot.command(scan(code)).await;
            tokio::time::sleep(pause).await;
        }
        let paid = robot
            .command(Command::Tender(TenderCommand::TenderCash {
                amount: None,
                expect: None,
            }))
            .await;
        for event in paid.events {
            if let Event::Sale(SaleEvent::Completed { receipt, .. }) = event {
                lock(&robot.log).receipts.push(receipt.id.to_string());
            }
        }
        tokio::time::sleep(pause).await;
    }
}

struct RobotSession {
    client: LaneClient,
    log: Arc<Mutex<RobotLog>>,
}

impl RobotSession {
    async fn sign_in(&self) {
        let people = sample::employees();
        let person = people.iter().find(|p| p.role == Role::Supervisor);
        let person = person.expect("the sample store has a supervisor");
        let view = self.client.view().await.expect("the lane answers");
        if view.register.cashier.is_none() {
            self.command(Command::Session(SessionCommand::SignIn {
                employee: EmployeeId(person.number.clone()),
                pin: Pin(person.pin.clone()),
            }))
            .await;
        }
    }

    async fn command(&self, command: Command) -> CommandOutput {
        let description = format!("{command:?}");
        let request = CommandRequest { id: None, command };
        let started = Instant::now();
        let response = self.client.execute(&request).await;
        let waited = started.elapsed();
        let mut log = lock(&self.log);
        log.longest_wait = log.longest_wait.max(waited);
        let response = response.unwrap_or_else(|error| panic!("{description}: {error}"));
        response.unwrap_or_else(|problem| panic!("{description}: {problem:?}"))
    }
}

fn scan(code: &str) -> Command {
    Command::Item(ItemCommand::Scan {
        code: code.to_owned(),
        quantity: None,
    })
}

/// Returns sample items that can be scanned without a prompt.
fn plain_items() -> Vec<String> {
    let items = sample::parse_items(sample::file_text("items").as_bytes()).into_iter();
    let by_the_piece = items.filter(|i| i.sold_by == money::Unit::Each && i.age_min.is_none());
    let plain = by_the_piece.filter(|item| item.selling.is_default());
    plain.take(ITEM_COUNT).map(|item| item.id.0).collect()
}
