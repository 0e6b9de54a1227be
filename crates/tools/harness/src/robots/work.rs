//! The queue of baskets to ring up, shared by all robots.

use std::collections::VecDeque;
use std::io;
use std::sync::{Mutex, MutexGuard, PoisonError};

use workload::baskets::ShoppingTrip;

use super::generate::TripGenerator;
use super::progress::ProgressFile;

/// How many times a robot skips a sale that it suspended itself, to give another robot a chance to resume it.
const OWN_SKIPS_MAX: u32 = 2;
/// How many times a lane may fail to find a suspended sale before the robots give up on it.
const UNKNOWN_MAX: u32 = 20;

/// The source of the robots' baskets.
pub enum BasketSource {
    /// A fixed list of baskets, each rung up once.
    Fixed(Vec<ShoppingTrip>),
    /// An endless sequence of generated baskets.
    Generated(TripGenerator),
}

/// A basket assigned to one robot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RobotJob {
    pub basket: ShoppingTrip,
    /// The attempt number, starting from 1.
    pub attempt: u32,
    /// Whether an earlier robot may have rung up part of the basket.
    pub is_started: bool,
}

/// A sale that a robot suspended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SuspendedJob {
    pub basket: ShoppingTrip,
    pub attempt: u32,
    /// The number of the suspend ticket.
    pub ticket: String,
    /// The lane that suspended the sale.
    lane: String,
    skips: u32,
    unknown: u32,
}

impl SuspendedJob {
    pub fn new(basket: &ShoppingTrip, attempt: u32, ticket: String, lane: &str) -> SuspendedJob {
        SuspendedJob {
            basket: basket.clone(),
            attempt,
            ticket,
            lane: lane.to_owned(),
            skips: 0,
            unknown: 0,
        }
    }
}

/// The work queue that all robots share. Each basket is handed out once.
pub struct WorkQueue {
    state: Mutex<State>,
}

struct State {
    source: BasketSource,
    /// The index of the next fixed basket, or the number of the last generated shopper.
    position: u64,
    progress: ProgressFile,
    /// Suspended sales, oldest first. Any that remain when the robots stop are left for a person.
    suspended: VecDeque<SuspendedJob>,
}

impl WorkQueue {
    /// Creates a queue from `source`, leaving out the baskets that `progress` lists as finished.
    pub fn new(source: BasketSource, progress: ProgressFile) -> WorkQueue {
        let position = match source {
            BasketSource::Fixed(_) => 0,
            BasketSource::Generated(_) => progress
                .claimed
                .iter()
                .filter_map(|id| TripGenerator::parse_shopper_number(id))
                .max()
                .unwrap_or(0),
        };
        WorkQueue {
            state: Mutex::new(State {
                source,
                position,
                progress,
                suspended: VecDeque::new(),
            }),
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Claims the next basket for the robot on `lane`, or returns `None` if none are left. A basket that an
    /// earlier robot left unfinished on that lane comes first. The claim is written to disk before this
    /// returns.
    pub fn claim_next(&self, lane: &str) -> io::Result<Option<RobotJob>> {
        let mut state = self.state();
        if let Some(job) = state.unfinished_job(lane) {
            return Ok(Some(job));
        }
        let Some(basket) = state.next_unclaimed() else {
            return Ok(None);
        };
        state.progress.record_claim(&basket.id, lane, 1)?;
        Ok(Some(RobotJob {
            basket,
            attempt: 1,
            is_started: false,
        }))
    }

    /// Records a new attempt at a basket on the same lane.
    pub fn record_retry(&self, lane: &str, basket: &str, attempt: u32) -> io::Result<()> {
        self.state().progress.record_claim(basket, lane, attempt)
    }

    /// Queues a suspended sale for the next robot.
    pub fn push_suspended(&self, suspended: SuspendedJob) {
        self.state().suspended.push_back(suspended);
    }

    /// Requeues a suspended sale that could not be resumed because it had not been replicated to the resuming
    /// lane yet.
    pub fn requeue_suspended(&self, mut suspended: SuspendedJob) {
        suspended.unknown += 1;
        if suspended.unknown < UNKNOWN_MAX {
            self.push_suspended(suspended);
        }
    }

    /// Takes a suspended sale for the robot on `lane` to resume. A sale suspended on that same lane is
    /// skipped a few times first, to give other robots a chance.
    pub fn take_suspended(&self, lane: &str) -> Option<SuspendedJob> {
        let mut state = self.state();
        let place = state.suspended.iter_mut().position(|suspended| {
            suspended.skips += u32::from(suspended.lane == lane);
            suspended.lane != lane || suspended.skips > OWN_SKIPS_MAX
        });
        state.suspended.remove(place?)
    }

    /// Returns the oldest suspended sale, from any lane.
    pub fn take_any_suspended(&self) -> Option<SuspendedJob> {
        self.state().suspended.pop_front()
    }

    pub fn mark_finished(&self, basket: &str) -> io::Result<()> {
        self.state().progress.record_finished(basket)
    }

    /// Returns the number of unfinished baskets, or `None` if the source is endless.
    pub fn remaining_count(&self) -> Option<usize> {
        let state = self.state();
        match &state.source {
            BasketSource::Fixed(baskets) => {
                Some(baskets.len().saturating_sub(state.progress.finished_count))
            }
            BasketSource::Generated(_) => None,
        }
    }

    /// Returns the lanes that have an unfinished basket.
    pub fn pending_lanes(&self) -> Vec<String> {
        self.state().progress.pending.keys().cloned().collect()
    }
}

impl State {
    fn unfinished_job(&self, lane: &str) -> Option<RobotJob> {
        let pending = self.progress.pending.get(lane)?;
        let basket = match &self.source {
            BasketSource::Fixed(baskets) => {
                baskets.iter().find(|it| it.id == pending.basket)?.clone()
            }
            BasketSource::Generated(shoppers) => {
                shoppers.generate_trip(TripGenerator::parse_shopper_number(&pending.basket)?)
            }
        };
        Some(RobotJob {
            basket,
            attempt: pending.attempt,
            is_started: true,
        })
    }

    fn next_unclaimed(&mut self) -> Option<ShoppingTrip> {
        match &self.source {
            BasketSource::Fixed(baskets) => loop {
                let basket = baskets.get(self.position as usize)?;
                self.position += 1;
                if !self.progress.claimed.contains(&basket.id) {
                    return Some(basket.clone());
                }
            },
            BasketSource::Generated(shoppers) => {
                self.position += 1;
                Some(shoppers.generate_trip(self.position))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample;
    use std::path::Path;

    fn basket(id: &str) -> ShoppingTrip {
        ShoppingTrip {
            id: id.to_owned(),
            ..ShoppingTrip::default()
        }
    }

    fn given(path: &Path) -> WorkQueue {
        let baskets = ["a", "b", "c"].map(basket).to_vec();
        WorkQueue::new(
            BasketSource::Fixed(baskets),
            ProgressFile::open(path).unwrap(),
        )
    }

    #[track_caller]
    fn check_claim(work: &WorkQueue, lane: &str, id: &str, is_started: bool) {
        let job = work.claim_next(lane).unwrap().unwrap();
        assert_eq!((job.basket.id.as_str(), job.is_started), (id, is_started));
    }

    #[test]
    fn baskets_are_handed_out_once_and_stay_on_their_lane() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("p.jsonl");
        let first = given(&path);
        assert_eq!(first.remaining_count(), Some(3));
        check_claim(&first, "lane-1", "a", false);
        check_claim(&first, "lane-2", "b", false);
        first.mark_finished("a").unwrap();
        drop(first);

        let second = given(&path);
        assert_eq!(second.remaining_count(), Some(2));
        assert_eq!(second.pending_lanes(), ["lane-2"]);
        check_claim(&second, "lane-1", "c", false);
        check_claim(&second, "lane-2", "b", true);
        second.record_retry("lane-2", "b", 2).unwrap();
        second.mark_finished("c").unwrap();
        second.mark_finished("b").unwrap();
        assert_eq!(second.claim_next("lane-1").unwrap(), None);
        assert_eq!(second.remaining_count(), Some(0));
    }

    #[test]
    fn a_suspended_sale_goes_to_another_lane_first() {
        let dir = tempfile::tempdir().unwrap();
        let work = given(&dir.path().join("p.jsonl"));
        let put = |ticket: &str| {
            work.push_suspended(SuspendedJob::new(
                &basket("a"),
                1,
                ticket.to_owned(),
                "lane-1",
            ));
        };
        put("S1-1");
        assert_eq!(work.take_suspended("lane-1"), None);
        let suspended = work.take_suspended("lane-2").unwrap();
        assert_eq!(suspended.ticket, "S1-1");
        // The sale had not reached the other lane yet.
        work.requeue_suspended(suspended);
        assert_eq!(work.take_suspended("lane-2").unwrap().ticket, "S1-1");
        // No other robot takes the sale.
        put("S1-2");
        for _ in 0..2 {
            assert_eq!(work.take_suspended("lane-1"), None);
        }
        assert_eq!(work.take_suspended("lane-1").unwrap().ticket, "S1-2");
        put("S1-3");
        assert_eq!(work.take_any_suspended().unwrap().ticket, "S1-3");
        assert_eq!(work.take_any_suspended(), None);
    }

    #[test]
    fn generated_baskets_continue_from_the_last_number() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("p.jsonl");
        let items = sample::items();
        let shoppers = TripGenerator::new(items, Vec::new(), 1).unwrap();
        let open = || {
            let progress = ProgressFile::open(&path).unwrap();
            WorkQueue::new(BasketSource::Generated(shoppers.clone()), progress)
        };
        let first = open();
        check_claim(&first, "lane-1", "robot-000001", false);
        first.mark_finished("robot-000001").unwrap();
        check_claim(&first, "lane-1", "robot-000002", false);
        drop(first);

        let second = open();
        check_claim(&second, "lane-1", "robot-000002", true);
        check_claim(&second, "lane-2", "robot-000003", false);
    }
}
