//! Runs stores through random days, and judges what their cashiers get.
//!
//! A store has 1 to 8 lanes, some of which are spares that stay off for weeks. A quarter of the stores have no faults.
//! The others lose power, their network, their line to head office and their disk space at random moments.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use replica::vote::{Start, State};
use serde::Serialize;

use super::world::{Lanes, each, has};
use super::{Cards, Delivery, World};
use crate::random::SimRng;

/// Each day uses two of the cards.
const DAYS_PER_STORE: u32 = Cards::BITS / 2;
const TICK: Duration = Duration::from_millis(500);
/// A job ends within this many ticks.
const JOB_TICKS_MAX: u64 = 3;
/// Within this many ticks, a lane works or names a remedy, and a remedy has worked.
const SETTLE_TICKS_MAX: u64 = 60;
const CLOSING_TICKS_MAX: u64 = 80;

#[derive(Debug, Default, Serialize)]
pub struct ProtocolReport {
    pub days: u64,
    /// How often each situation that a check needs has occurred.
    pub reached: BTreeMap<&'static str, u64>,
    /// The first failure: the seed, the day and the guarantee.
    pub failure: Option<(u64, u32, &'static str)>,
}

/// Runs one store for each seed, and stops at the first failure. `is_verbose` prints every tick.
pub fn simulate(seeds: Range<u64>, is_verbose: bool) -> ProtocolReport {
    let mut report = ProtocolReport::default();
    for seed in seeds {
        let mut store = Store::new(seed, is_verbose, &mut report.reached);
        for day in 0..DAYS_PER_STORE {
            store.run_day(day);
            report.days += 1;
            if let Some(violation) = store.world.violation {
                report.failure = Some((seed, day, violation));
                return report;
            }
        }
    }
    report
}

struct Store<'a> {
    world: World,
    rng: SimRng,
    is_verbose: bool,
    reached: &'a mut BTreeMap<&'static str, u64>,
    /// The chance of a fault in each tick while the store is opening or closing.
    fault_permille: u64,
    spares: Lanes,
    is_wan_up: bool,
    /// The last day on which each lane was on.
    last_days: Vec<u32>,
    day: u32,
    ticks: u64,
    /// Whether a lane, its disk or the store's network has failed today.
    had_fault: bool,
}

impl Store<'_> {
    fn new<'a>(
        seed: u64,
        is_verbose: bool,
        reached: &'a mut BTreeMap<&'static str, u64>,
    ) -> Store<'a> {
        let mut rng = SimRng::new(seed);
        let lanes = *rng.pick(&[1, 2, 2, 2, 3, 3, 3, 4, 4, 5, 6, 7, 8]);
        Store {
            world: World::new(lanes, rng.chance_permille(700)),
            fault_permille: *rng.pick(&[0, 5, 20, 80]),
            spares: (rng.next_u64() & rng.next_u64()) as Lanes,
            is_wan_up: true,
            last_days: vec![0; lanes],
            day: 0,
            ticks: 0,
            had_fault: false,
            rng,
            is_verbose,
            reached,
        }
    }

    fn note(&mut self, situation: &'static str) {
        *self.reached.entry(situation).or_default() += 1;
        if self.is_verbose {
            println!("{situation}");
        }
    }

    fn is_calm(&self) -> bool {
        self.fault_permille == 0
    }

    fn running(&self) -> Lanes {
        self.world.select(|lane| lane.process.is_some())
    }

    /// Returns the lanes that can serve a customer.
    fn selling(&self) -> Lanes {
        let is_selling = |lane: &super::world::Lane| {
            !lane.is_disk_full && lane.process.as_ref().is_some_and(|it| !it.is_closing)
        };
        self.world.select(is_selling)
    }

    fn pick(&mut self, lanes: Lanes) -> Option<usize> {
        let count = lanes.count_ones() as usize;
        each(lanes).nth(self.rng.pick_index(count.max(1)))
    }

    fn run_day(&mut self, day: u32) {
        self.day = day;
        self.had_fault = false;
        self.world.isolate(0);
        for at in each(self.world.all()) {
            self.world.lanes[at].is_disk_full = false;
        }
        self.is_wan_up = self.is_calm() || self.rng.chance_permille(700);
        self.note("days");

        self.open();
        self.judge_service();
        if !self.is_calm() {
            self.trade();
        }
        self.close();
    }

    fn open(&mut self) {
        let mut lanes = Vec::from_iter(each(self.world.all()));
        self.rng.shuffle(&mut lanes);
        let had_line = self.world.has_head_office && self.is_wan_up;

        // A manager's decision splits the store until the lanes have met again.
        self.had_fault |= self
            .world
            .select(|lane| lane.log.books.missing | lane.log.books.excused != 0)
            != 0;

        let mut were_all_away = true;
        for (position, at) in lanes.into_iter().enumerate() {
            let permille = if has(self.spares, at) { 80 } else { 750 };
            let must_open = position == 0 || self.day == 0;
            if has(self.running(), at) || !(must_open || self.rng.chance_permille(permille)) {
                continue;
            }

            let is_away = self.day - self.last_days[at] > 1;
            were_all_away &= is_away;
            self.switch_on(
                at,
                if is_away {
                    Start::AfterAbsence
                } else {
                    Start::Morning
                },
            );
            let ticks = *self.rng.pick(&[0, 0, 1, 3, 8]);
            self.pass_rough_time(ticks);
        }
        self.settle();

        if self.had_fault {
            return;
        }
        let is_unwatched = were_all_away && !had_line && self.running() != self.world.all();
        for at in each(self.running()) {
            let is_capped = self.world.is_capped(at);
            self.world
                .require(self.world.works(at), "an ordinary morning needs a manager");
            self.world.require(
                is_capped || !is_unwatched,
                "lanes that were off for days are not in doubt",
            );
            if self.is_calm() && had_line {
                self.world
                    .require(!is_capped, "head office should have had the vote");
            }
        }
        if is_unwatched {
            self.note("mornings on which every lane had been off for days");
        }
    }

    fn switch_on(&mut self, at: usize, start: Start) {
        self.last_days[at] = self.day;
        self.world.switch_on(at, start);
    }

    fn trade(&mut self) {
        match self.rng.between(0, 5) {
            0 => self.split(),
            1 => {
                // A customer turns up after End of day.
                self.end_day();
                self.inject_fault();
            }
            2 => self.inject_fault(),
            _ => return,
        }

        self.pass_rough_time(2);
        self.judge_service();
    }

    /// Splits a working store, and checks that no side continues by itself.
    fn split(&mut self) {
        let running = self.running();
        let is_sure = |at| self.world.works(at) && !self.world.is_capped(at);
        let is_steady = each(running).all(is_sure) && self.world.isolated == 0;
        let epochs = |world: &World| Vec::from_iter(each(running).map(|at| world.epoch(at)));
        let before = epochs(&self.world);
        let late_deposits = self.world.late_deposit_count();

        self.had_fault = true;
        self.world.isolate(self.rng.next_u64() as Lanes);
        self.settle();

        // Once a late deposit has arrived, a lane on either side may claim that vote.
        let was_offered = self.world.late_deposit_count() < late_deposits;
        if is_steady && !was_offered {
            self.note("splits of a working store");
            self.world.require(
                epochs(&self.world) == before,
                "a lane that was cut off continues by itself",
            );
        }
    }

    fn end_day(&mut self) {
        for at in each(self.selling()) {
            self.world.end_day(at);
        }

        // The staff puts the cash away, for as long as the lanes take to rest if nothing is wrong.
        for _ in 0..30 {
            self.tick();
            let is_resting = |at| {
                matches!(
                    self.world.state(at),
                    Some(State::Resting {
                        is_confirmed: true,
                        ..
                    })
                )
            };
            if each(self.running()).any(is_resting) {
                return self.note("votes left after End of day");
            }
            if !(self.is_calm() && self.world.has_head_office)
                && self.is_quiet()
                && self.rng.chance_permille(200)
            {
                return;
            }
        }
    }

    fn close(&mut self) {
        if !self.is_calm() && self.rng.chance_permille(200) {
            self.is_wan_up = !self.is_wan_up;
        }

        if self.rng.chance_permille(400) {
            self.serve(self.evening_card());
            self.end_day();
        } else if self.is_calm() || self.rng.chance_permille(900) {
            self.shut_down();
        }

        for at in each(self.running()) {
            self.world.cut_power(at);
        }
    }

    fn shut_down(&mut self) {
        let open = |store: &Store<'_>| {
            store
                .world
                .select(|it| it.process.as_ref().is_some_and(|it| !it.is_closing))
        };
        while let Some(at) = self.pick(open(self)) {
            // The last customer leaves a trace that the lanes which are off cannot have.
            if open(self).count_ones() == 1 {
                self.serve(self.evening_card());
            }
            self.world.shut_down(at);
            let ticks = *self.rng.pick(&[0, 1, 4]);
            self.pass_rough_time(ticks);
        }

        for _ in 0..CLOSING_TICKS_MAX {
            if self.running() == 0 {
                return;
            }
            self.tick();
        }
        self.world.require(false, "a lane does not shut down");
    }

    fn evening_card(&self) -> Cards {
        2 << (2 * self.day)
    }

    /// Has a customer pay with a card. The sale may still be open when the next thing happens.
    fn serve(&mut self, card: Cards) {
        if let Some(at) = self.pick(self.selling()) {
            self.world.request_card(at, card);
            if self.is_calm() || self.rng.chance_permille(800) {
                self.world.spend(at);
            }
        }
    }

    /// Has customers try today's first card, and those of the two days before.
    fn serve_customers(&mut self) {
        for back in 0..=4.min(2 * self.day) {
            self.serve(1 << (2 * self.day - back));
        }
        for at in each(self.selling()) {
            self.world.spend(at);
        }
    }

    fn inject_fault(&mut self) {
        let at = self.rng.pick_index(self.world.lanes.len());
        let is_on = has(self.running(), at);
        self.had_fault = true;

        match self.rng.between(0, 7) {
            0 if is_on => self.world.cut_power(at),
            1 if is_on => {
                self.world.cut_power(at);
                self.switch_on(at, Start::Restart);
            }
            0..=2 if !is_on && self.day - self.last_days[at] <= 1 => {
                self.switch_on(at, Start::Morning)
            }
            2 if self.world.is_open(at) => self.world.shut_down(at),
            3 => self.world.isolate(self.rng.next_u64() as Lanes),
            4 => self.world.isolate(0),
            5 => self.world.lanes[at].is_disk_full ^= true,
            _ => self.is_wan_up = !self.is_wan_up,
        }
        self.note("faults");
    }

    fn pass_rough_time(&mut self, ticks: u64) {
        for _ in 0..ticks {
            if self.rng.chance_permille(self.fault_permille) {
                self.inject_fault();
            }
            if self.rng.chance_permille(300) {
                self.serve_customers();
            }
            self.tick();
        }
    }

    /// Whether every lane works, and has nothing to do.
    fn is_quiet(&self) -> bool {
        each(self.running()).all(|at| {
            let log = &self.world.lanes[at].log;
            self.world.state(at) == Some(State::Working)
                && self.world.works(at)
                && self.world.job(at).is_none()
                && log.voters[0] == log.voters[1]
                && self.world.status(at).is_some_and(|it| !it.is_unsure)
        })
    }

    fn settle(&mut self) {
        let mut quiet_ticks = 0;
        for _ in 0..SETTLE_TICKS_MAX {
            self.tick();
            quiet_ticks = if self.is_quiet() { quiet_ticks + 1 } else { 0 };
            // This is longer than the pause between two attempts.
            if quiet_ticks > 3 {
                return;
            }
        }
    }

    /// Checks that each lane gets a card, or names a remedy that works.
    fn judge_service(&mut self) {
        self.serve_customers();
        // A cashier whose lane does not work keeps trying.
        for at in each(self.selling()) {
            self.world.request_card(at, 0);
        }
        if !self.is_quiet() {
            self.settle();
        }

        let first = self.rng.pick_index(self.world.lanes.len());
        for at in each(self.selling())
            .map(|at| (at + first) % Lanes::BITS as usize)
            .chain(each(self.selling()))
        {
            if has(self.selling(), at) && !self.world.works(at) {
                self.follow_remedy(at);
            }
        }

        if let Some(at) = self.pick(self.selling()) {
            self.judge_doubt(at);
        }
        self.serve_customers();
    }

    fn follow_remedy(&mut self, at: usize) {
        // Another manager's decision may have stopped this lane a moment ago.
        self.world.request_card(at, 0);
        self.settle();
        if self.world.works(at) {
            return;
        }
        let Some(status) = self.world.status(at) else {
            return;
        };

        let is_named = status.is_offline && !status.waiting_for.is_empty();
        let is_stalled = self.world.state(at) == Some(State::Stalled);
        self.world
            .require(is_named, "a lane neither works nor names a remedy");
        if self.rng.chance_permille(500) {
            return;
        }

        self.note(if is_stalled {
            "managers at a stalled lane"
        } else {
            "managers at a lane without a quorum"
        });
        self.world.continue_without(at);

        // A lane on the other side of a partition may start a higher epoch later, and head office may tell of it.
        let mut has_worked = false;
        for _ in 0..SETTLE_TICKS_MAX {
            self.tick();
            has_worked = self.world.works(at);
            if has_worked {
                break;
            }
        }
        self.world.require(
            has_worked,
            "a manager's decision does not make the store work",
        );
        self.settle();
    }

    fn judge_doubt(&mut self, at: usize) {
        let is_provisional = |world: &World| world.works(at) && world.lanes[at].log.absent != 0;
        if !is_provisional(&self.world) {
            return;
        }

        let is_claimable = |world: &World| {
            let record = world.witness.record();
            let continues = |closing: &ledger::ClosingRecord| {
                world.lanes[at].log.lineage.continues(closing.index)
            };
            is_provisional(world) && record.unclaimed().is_some_and(continues)
        };
        if self.is_wan_up && is_claimable(&self.world) {
            for _ in 0..SETTLE_TICKS_MAX {
                self.tick();
                if !is_claimable(&self.world) {
                    return;
                }
            }
            return self.world.require(
                false,
                "the store stays in doubt, although its vote is at head office",
            );
        }

        if self.rng.chance_permille(150) {
            self.note("doubts that a manager ended");
            self.world.end_doubt(at);
            self.settle();
        }
    }

    fn tick(&mut self) {
        self.ticks += 1;
        if self.world.late_request_count() > 0 && self.rng.chance_permille(50) {
            let position = self.rng.pick_index(self.world.late_request_count());
            self.world.deliver_late_request(position);
        }

        let first = self.rng.pick_index(self.world.lanes.len());
        for at in (first..self.world.lanes.len()).chain(0..first) {
            if self.world.state(at).is_none() {
                continue;
            }

            self.world.exchange_hellos(at);
            self.world.run_raft(at);
            self.world.run_autopilot(at);

            let is_slow = !self.is_calm()
                && !self.ticks.is_multiple_of(JOB_TICKS_MAX)
                && self.rng.chance_permille(300);
            if is_slow {
                self.world.advance(at, TICK, None);
            } else {
                let delivery = match self.is_wan_up {
                    true => Delivery::Answered,
                    false if self.rng.chance_permille(100) => Delivery::Late,
                    false => Delivery::Lost,
                };
                if matches!(
                    self.world.state(at),
                    Some(State::Claiming {
                        is_handover: false,
                        ..
                    })
                ) {
                    self.note("claims that end a doubt");
                }
                self.world.finish_job(at, delivery, TICK);
            }
        }

        if self.is_verbose {
            self.print();
        }
    }

    fn print(&self) {
        let World {
            witness, isolated, ..
        } = &self.world;
        println!(
            "day {}, tick {}: WAN {}, isolated {isolated:b}, {witness:x?}",
            self.day, self.ticks, self.is_wan_up
        );
        for at in each(self.running()) {
            let lane = &self.world.lanes[at];
            let disk = if lane.is_disk_full { ", disk full" } else { "" };
            let state = self.world.state(at);
            println!(
                "  lane {}: {state:x?}, {:x?}{disk}, {:x?}, {:x?}",
                at + 1,
                self.world.job(at),
                lane.promises,
                lane.log
            );
        }
    }
}
