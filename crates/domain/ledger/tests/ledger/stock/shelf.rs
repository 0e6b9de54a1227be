//! Random days with partitions and wrong clocks, compared with a simulated shelf.
//!
//! Set `LANEMESH_STOCK_RUNS` to change the number of runs.

use ledger::{Fact, Hlc, Seq, StockVariance};
use model::{BusinessDay, Event, StockDayTotals, StockEvent};

use super::{MINUTE_MS, cost, counted, delivered, register_fact, sold, time};
use crate::common::ingest_unchecked;
use crate::fixtures::{Journal, TestStore, fixed_time};

const RUNS_DEFAULT: u64 = 40;
const STEPS: u64 = 30;
const LANES: usize = 3;

struct ShelfLane {
    journal: Journal,
    /// Lanes on the same side of the partition can reach each other.
    side: u64,
    skew_ms: i64,
    hlc: Hlc,
    /// The number of entries of each journal that this lane holds.
    held: [usize; LANES],
}

struct World {
    random: fastrand::Rng,
    now_ms: u64,
    lanes: [ShelfLane; LANES],
    shelf_milli: i64,
    lot: Option<&'static str>,
    has_wrong_clocks: bool,
    /// The daily values after the first order of application.
    days: Option<Vec<(BusinessDay, StockDayTotals)>>,
}

impl World {
    fn new(seed: u64) -> World {
        let mut random = fastrand::Rng::with_seed(seed);
        let lanes = ['a', 'b', 'c'].map(|letter| ShelfLane {
            journal: Journal::for_lane(letter),
            side: 0,
            skew_ms: random.u64(..4 * MINUTE_MS) as i64 - 2 * MINUTE_MS as i64,
            hlc: Hlc::default(),
            held: [0; LANES],
        });
        World {
            now_ms: fixed_time().unix_ms,
            lanes,
            shelf_milli: 500_000,
            lot: (random.u64(..4) == 0).then_some("L1"),
            has_wrong_clocks: random.u64(..3) == 0,
            days: None,
            random,
        }
    }

    fn wall_ms(&self, lane: usize) -> u64 {
        self.now_ms.saturating_add_signed(self.lanes[lane].skew_ms)
    }

    /// Writes an entry, and copies all journals between the lanes that can reach each other.
    fn write(&mut self, at: usize, fact: Fact) {
        let wall_ms = self.wall_ms(at);
        let lane = &mut self.lanes[at];
        lane.hlc = lane.hlc.tick(wall_ms);
        lane.journal.write_at(lane.hlc, fact);
        lane.held[at] += 1;
        self.replicate();
    }

    fn replicate(&mut self) {
        for (to, from) in itertools::iproduct!(0..LANES, 0..LANES) {
            let ShelfLane {
                side, hlc, held, ..
            } = self.lanes[from];
            let wall_ms = self.wall_ms(to);
            let lane = &mut self.lanes[to];
            if lane.side == side {
                lane.hlc = lane.hlc.merge(hlc, wall_ms);
                lane.held = std::array::from_fn(|at| lane.held[at].max(held[at]));
            }
        }
    }

    fn count(&mut self, at: usize) {
        // A third of the counts follow a theft. It is less than one unit, so that no misplaced sale can hide it.
        self.shelf_milli -= i64::from(self.random.u64(..3) == 0);
        let held = self.lanes.iter().zip(self.lanes[at].held);
        let seen = held
            .clone()
            .map(|(lane, held)| (lane.journal.lane, held as Seq + 1));
        let known = held.flat_map(|(lane, held)| &lane.journal.entries[..held]);
        let ranks = known.filter_map(|entry| match entry.event()? {
            Event::Stock(StockEvent::StockCounted { count, .. }) => {
                Some(entry.timestamp().ok()?.wall_ms.max(count.replaces_ms + 1))
            }
            _ => None,
        });
        let mut event = counted(
            "milk",
            self.lot,
            self.shelf_milli,
            seen.collect(),
            time(self.wall_ms(at)),
        );
        if let Event::Stock(StockEvent::StockCounted { count, .. }) = &mut event {
            count.replaces_ms = ranks.max().unwrap_or(0);
        }
        self.write(at, register_fact(event));
    }

    /// Corrects a lane's clock if it is hours off, as its peers or a person would.
    fn correct_clock(&mut self, at: usize) {
        if self.lanes[at].skew_ms.unsigned_abs() > 5 * MINUTE_MS {
            let machine_ms = self.wall_ms(at);
            let now_ms = self.now_ms;
            self.lanes[at].skew_ms = 0;
            self.write(at, Fact::ClockCorrected { machine_ms, now_ms });
        }
    }

    fn step(&mut self) {
        let pause_ms = [MINUTE_MS, 20 * MINUTE_MS, 120 * MINUTE_MS][self.random.usize(..LANES)];
        self.now_ms += 1 + self.random.u64(..pause_ms);
        let at = self.random.usize(..LANES);
        let lot = self.lot;
        let now = time(self.wall_ms(at));
        match self.random.u64(..40) {
            0..18 => {
                let milli = self.random.i64(1..=4) * 1000;
                self.shelf_milli -= milli;
                self.write(at, sold(&self.lanes[at].journal, lot, milli, now));
            }
            18..22 => {
                let milli = self.random.i64(1..=12) * 1000;
                let cents = self.random.u64(..100);
                self.shelf_milli += milli;
                self.write(
                    at,
                    delivered(lot, milli, Some(cost(&format!("1.{cents}7"))), now),
                );
            }
            22..28 => self.count(at),
            28..36 => self.lanes[at].side = self.random.u64(..LANES as u64),
            36 if self.has_wrong_clocks
                && self.lanes[at].skew_ms.unsigned_abs() <= 5 * MINUTE_MS =>
            {
                let hours = [-30, -2, 2, 30][self.random.usize(..4)];
                self.lanes[at].skew_ms = hours * 60 * MINUTE_MS as i64;
            }
            _ => self.correct_clock(at),
        }
    }

    /// Applies all entries in a random order. Returns the stock, the latest count and whether one is needed.
    fn outcome(&mut self) -> (i64, Option<StockVariance>, bool) {
        let mut left = self
            .lanes
            .each_ref()
            .map(|lane| lane.journal.entries.iter());
        let mut entries = Vec::new();
        while left.iter().any(|entries| entries.len() > 0) {
            let run = 1 + self.random.usize(..12);
            entries.extend(left[self.random.usize(..LANES)].by_ref().take(run).cloned());
        }
        let mut store = TestStore::with_lanes("abc");
        ingest_unchecked(&mut store, entries);
        let view = store.view();
        let milk = "milk".into();
        let level = view.stock_level(&milk).unwrap().unwrap();
        let booked = view
            .stock_days()
            .unwrap()
            .into_iter()
            .map(|(_, day)| day.inventory_change());
        assert_eq!(
            booked.sum::<i64>(),
            level.stock.minor,
            "the days add up to the value"
        );

        let mut days = view.stock_days().unwrap();
        days.retain(|(_, totals)| *totals != StockDayTotals::default());
        assert_eq!(
            *self.days.get_or_insert_with(|| days.clone()),
            days,
            "the order of application changes a value"
        );

        if let Some(lot) = self.lot {
            assert_eq!(view.lot_milli(&milk, lot).unwrap(), level.milli);
        }
        let needs_recount = !view.recounts(1).unwrap().is_empty();
        (
            level.milli.unwrap(),
            view.latest_count(&milk, self.lot).unwrap(),
            needs_recount,
        )
    }
}

#[test]
fn stock_equals_the_shelf_in_any_order_or_a_recount_is_requested() {
    let runs =
        std::env::var("LANEMESH_STOCK_RUNS").map_or(RUNS_DEFAULT, |runs| runs.parse().unwrap());
    let mut recounts = 0;
    let mut wrong = 0;
    for seed in 0..runs {
        let mut world = World::new(seed);
        let opened = time(world.wall_ms(0));
        world.write(
            0,
            delivered(world.lot, world.shelf_milli, Some(cost("1")), opened),
        );
        // The stock is older than any clock is wrong, so no count can be mistaken for the opening one.
        world.now_ms += 48 * 60 * MINUTE_MS;
        (0..STEPS).for_each(|_| world.step());
        (0..LANES).for_each(|lane| world.correct_clock(lane));
        let outcome = world.outcome();
        assert_eq!(
            world.outcome(),
            outcome,
            "seed {seed}: the order of application matters"
        );
        let (milli, _, needs_recount) = outcome;
        assert!(
            needs_recount || milli == world.shelf_milli,
            "seed {seed}: {outcome:?}, shelf {}",
            world.shelf_milli
        );
        recounts += u64::from(needs_recount);
        wrong += u64::from(milli != world.shelf_milli);
    }
    println!(
        "{runs} runs: {recounts} requested a recount, and {wrong} of those differed from the shelf"
    );
    assert!(
        recounts <= runs / 2,
        "asking for a recount of everything would pass trivially"
    );
}
