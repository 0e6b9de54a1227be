//! The baskets that are still to be rung up, shared by all robots.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Mutex, PoisonError};

use baskets::ShoppingTrip;

use super::generate::Shoppers;
use super::progress::ProgressFile;

/// How often a robot passes a sale by that it put aside itself, so that another one takes it up.
const OWN_PASSED_BY: u32 = 2;
/// How often a lane may not know of a sale that was put aside before nobody asks for it any more.
const UNKNOWN_MAX: u32 = 20;

/// Where baskets come from.
pub enum BasketSource {
    /// Each of these once.
    Given(Vec<ShoppingTrip>),
    /// One shopper after the other, without end.
    MadeUp(Shoppers),
}

/// A basket for one robot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RobotJob {
    pub basket: ShoppingTrip,
    /// From 1.
    pub attempt: u32,
    /// Some of it may have been rung up by an earlier robot.
    pub begun: bool,
}

/// A sale that a robot put aside.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Aside {
    pub basket: ShoppingTrip,
    pub attempt: u32,
    /// The number of its slip.
    pub slip: String,
    /// The lane that put it aside.
    lane: String,
    passed_by: u32,
    unknown: u32,
}

impl Aside {
    pub fn new(basket: &ShoppingTrip, attempt: u32, slip: String, lane: &str) -> Aside {
        Aside {
            basket: basket.clone(),
            attempt,
            slip,
            lane: lane.to_owned(),
            passed_by: 0,
            unknown: 0,
        }
    }
}

/// The work that robots share. Every basket is handed out once.
pub struct Work {
    state: Mutex<State>,
}

struct State {
    source: Baskets,
    progress: ProgressFile,
    /// Sales that were put aside, the oldest first. What is here when the robots end waits for a person.
    aside: VecDeque<Aside>,
}

enum Baskets {
    Given {
        baskets: BTreeMap<String, ShoppingTrip>,
        /// Ids in the order of the file, the next one last.
        waiting: Vec<String>,
    },
    MadeUp {
        shoppers: Shoppers,
        next: u64,
    },
}

impl Work {
    /// The work that is left of a source.
    pub fn new(source: BasketSource, progress: ProgressFile) -> Work {
        let source = match source {
            BasketSource::Given(given) => {
                let untouched = given.iter().filter(|b| !progress.is_taken(&b.id)).rev();
                Baskets::Given {
                    waiting: untouched.map(|basket| basket.id.clone()).collect(),
                    baskets: given.into_iter().map(|b| (b.id.clone(), b)).collect(),
                }
            }
            BasketSource::MadeUp(shoppers) => {
                let last = progress.taken().filter_map(Shoppers::number).max();
                let next = last.unwrap_or(0) + 1;
                Baskets::MadeUp { shoppers, next }
            }
        };
        Work {
            state: Mutex::new(State {
                source,
                progress,
                aside: VecDeque::new(),
            }),
        }
    }

    fn with<T>(&self, act: impl FnOnce(&mut State) -> T) -> T {
        act(&mut self.state.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// The next basket for the robot on a lane: what an earlier robot began there, or an untouched
    /// one. `None` when all are handed out. Noted on disk before it is answered.
    pub fn take(&self, lane: &str) -> std::io::Result<Option<RobotJob>> {
        self.with(|state| {
            if let Some(job) = state.begun(lane) {
                return Ok(Some(job));
            }
            let Some(basket) = state.untouched() else {
                return Ok(None);
            };
            state.progress.note_taken(&basket.id, lane, 1)?;
            Ok(Some(RobotJob {
                basket,
                attempt: 1,
                begun: false,
            }))
        })
    }

    /// Notes that a basket is begun anew on its lane.
    pub fn begin_again(&self, lane: &str, basket: &str, attempt: u32) -> std::io::Result<()> {
        self.with(|state| state.progress.note_taken(basket, lane, attempt))
    }

    /// Leaves a sale that was put aside to the next robot.
    pub fn put_aside(&self, aside: Aside) {
        self.with(|state| state.aside.push_back(aside));
    }

    /// Puts a sale back of which the lane that was to take it up had not heard yet.
    pub fn put_back(&self, mut aside: Aside) {
        aside.unknown += 1;
        if aside.unknown < UNKNOWN_MAX {
            self.put_aside(aside);
        }
    }

    /// A sale that the robot on a lane is to take up: one of another lane's, or one of its own that nobody else
    /// wanted.
    pub fn take_up(&self, lane: &str) -> Option<Aside> {
        self.with(|state| {
            let place = state.aside.iter_mut().position(|aside| {
                aside.passed_by += u32::from(aside.lane == lane);
                aside.lane != lane || aside.passed_by > OWN_PASSED_BY
            });
            state.aside.remove(place?)
        })
    }

    /// The sale that has been put aside for the longest, whoever's it is.
    pub fn take_up_any(&self) -> Option<Aside> {
        self.with(|state| state.aside.pop_front())
    }

    pub fn done(&self, basket: &str) -> std::io::Result<()> {
        self.with(|state| state.progress.note_done(basket))
    }

    /// Baskets that are not finished; `None` where there is no end of them.
    pub fn left(&self) -> Option<usize> {
        self.with(|state| match &state.source {
            Baskets::Given { baskets, .. } => {
                Some(baskets.len().saturating_sub(state.progress.done()))
            }
            Baskets::MadeUp { .. } => None,
        })
    }

    /// Lanes on which a robot has a basket under way, or had one when it was stopped.
    pub fn pending_lanes(&self) -> Vec<String> {
        self.with(|state| state.progress.pending_lanes().map(str::to_owned).collect())
    }
}

impl State {
    fn begun(&self, lane: &str) -> Option<RobotJob> {
        let pending = self.progress.pending(lane)?;
        let basket = match &self.source {
            Baskets::Given { baskets, .. } => baskets.get(&pending.basket)?.clone(),
            Baskets::MadeUp { shoppers, .. } => shoppers.basket(Shoppers::number(&pending.basket)?),
        };
        Some(RobotJob {
            basket,
            attempt: pending.attempt,
            begun: true,
        })
    }

    fn untouched(&mut self) -> Option<ShoppingTrip> {
        match &mut self.source {
            Baskets::Given { baskets, waiting } => baskets.get(&waiting.pop()?).cloned(),
            Baskets::MadeUp { shoppers, next } => {
                let basket = shoppers.basket(*next);
                *next += 1;
                Some(basket)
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
            customer: None,
            lines: Vec::new(),
            habit: Default::default(),
        }
    }

    fn given(path: &Path) -> Work {
        let baskets = ["a", "b", "c"].map(basket).to_vec();
        Work::new(
            BasketSource::Given(baskets),
            ProgressFile::open(path).unwrap(),
        )
    }

    fn take(work: &Work, lane: &str) -> Option<(String, bool)> {
        let job = work.take(lane).unwrap();
        job.map(|job| (job.basket.id, job.begun))
    }

    #[test]
    fn every_basket_is_handed_out_once_and_what_was_begun_stays_on_its_lane() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("p.jsonl");
        let first = given(&path);
        assert_eq!(first.left(), Some(3));
        assert_eq!(take(&first, "lane-1"), Some(("a".to_owned(), false)));
        assert_eq!(take(&first, "lane-2"), Some(("b".to_owned(), false)));
        first.done("a").unwrap();
        drop(first);

        let second = given(&path);
        assert_eq!(second.left(), Some(2));
        assert_eq!(second.pending_lanes(), ["lane-2"]);
        assert_eq!(take(&second, "lane-1"), Some(("c".to_owned(), false)));
        assert_eq!(take(&second, "lane-2"), Some(("b".to_owned(), true)));
        second.begin_again("lane-2", "b", 2).unwrap();
        second.done("c").unwrap();
        second.done("b").unwrap();
        assert_eq!(take(&second, "lane-1"), None);
        assert_eq!(second.left(), Some(0));
    }

    #[test]
    fn a_sale_that_is_put_aside_goes_to_another_lane_first() {
        let folder = tempfile::tempdir().unwrap();
        let work = given(&folder.path().join("p.jsonl"));
        let slip = |aside: Option<Aside>| aside.map(|aside| aside.slip);
        let put = |slip: &str| {
            work.put_aside(Aside::new(&basket("a"), 1, slip.to_owned(), "lane-1"));
        };
        put("S1-1");
        assert_eq!(slip(work.take_up("lane-1")), None);
        let aside = work.take_up("lane-2").unwrap();
        assert_eq!(aside.slip, "S1-1");
        // The other lane had not heard of it.
        work.put_back(aside);
        assert_eq!(slip(work.take_up("lane-2")), Some("S1-1".to_owned()));
        // Nobody else is there.
        put("S1-2");
        let own = (0..3).map(|_| slip(work.take_up("lane-1")));
        assert_eq!(
            own.collect::<Vec<_>>(),
            [None, None, Some("S1-2".to_owned())]
        );
        put("S1-3");
        assert_eq!(slip(work.take_up_any()), Some("S1-3".to_owned()));
        assert_eq!(work.take_up_any(), None);
    }

    #[test]
    fn made_up_baskets_go_on_from_the_last_number() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("p.jsonl");
        let items = sample::items(sample::text_of("items").as_bytes());
        let shoppers = Shoppers::new(items, Vec::new(), 1).unwrap();
        let open = || {
            let progress = ProgressFile::open(&path).unwrap();
            Work::new(BasketSource::MadeUp(shoppers.clone()), progress)
        };
        let first = open();
        let (id, _) = take(&first, "lane-1").unwrap();
        first.done(&id).unwrap();
        let (begun, _) = take(&first, "lane-1").unwrap();
        assert_eq!(
            (id.as_str(), begun.as_str()),
            ("robot-000001", "robot-000002")
        );
        drop(first);

        let second = open();
        assert_eq!(take(&second, "lane-1"), Some((begun, true)));
        assert_eq!(
            take(&second, "lane-2"),
            Some(("robot-000003".to_owned(), false))
        );
    }
}
