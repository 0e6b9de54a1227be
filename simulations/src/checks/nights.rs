//! Checks that a night changes nothing (P14), and tells the other checks whether a day has been ordinary.
//!
//! A lane's figures are read just before it is switched off. The newest reading from a lane that misses no other lane
//! is the *evening*. Every lane that has caught up with it is compared with it, once per process and epoch, and again
//! when it closes. Until the store has applied new business, every figure must be equal. After that, the evening's
//! exceptions, settlements and closed books must remain, and a day with no new receipt must keep its cost of sales.
//!
//! A day that ended with a lane missing is compared too, by every lane that has applied its entries. That lane's history
//! may come first in a later epoch, so costs and exceptions may then differ, but receipts, tallies and balances may not.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use lane::Lane;
use ledger::{
    DayBooks, Entry, Epoch, ExceptionRecord, Fact, LaneId, StoreView, TableError, Tables,
};
use model::{BusinessDay, Event, StockDayTotals, Tally};
use parking_lot::Mutex;
use tokio::time::Instant;

use super::final_state::credits;
use super::{Check, Excuse};
use crate::scenario::FaultKind;
use crate::store::{LaneSlot, Store};
use crate::timeline::InjectedFault;

/// The timeline's name for a lane that is switched off after its End of day.
pub const END_OF_DAY: &str = "end-of-day";
/// An upper bound on the entries that lanes write when they only close and open.
const IDLE_ENTRIES_MAX: usize = 200;
/// The highest WAN latency at which an opening lane must get its vote from head office in time, in milliseconds.
const FAST_WAN_MS: u64 = 100;

#[derive(Clone, Debug, PartialEq)]
struct DayReports {
    books: DayBooks,
    stock: StockDayTotals,
    tallies: Vec<(LaneId, Tally)>,
}

/// The reports, balances and exceptions in one lane's committed state.
#[derive(Clone, Default)]
struct Figures {
    index: u64,
    entries: u64,
    /// The next sequence number of each journal.
    ends: BTreeMap<LaneId, u64>,
    misses_a_lane: bool,
    days: BTreeMap<BusinessDay, DayReports>,
    balances: BTreeMap<String, i64>,
    exceptions: Vec<ExceptionRecord>,
}

impl Figures {
    /// Returns `None` if the state is still being replayed.
    fn read(tables: &dyn Tables, index: u64) -> Result<Option<Figures>, TableError> {
        let view = StoreView::new(tables);
        if view.replay_in_progress()?.is_some() {
            return Ok(None);
        }

        let mut days = BTreeMap::new();
        for books in view.books(None, None)?.into_iter().flat_map(|it| it.days) {
            let stock = view.stock_day(&books.day)?;
            let tallies = view.tallies(&books.day)?;
            days.insert(
                books.day,
                DayReports {
                    books,
                    stock,
                    tallies,
                },
            );
        }

        Ok(Some(Figures {
            index,
            entries: view.entry_count()?,
            ends: view
                .lanes()?
                .iter()
                .map(|it| (it.lane, it.head.next_seq))
                .collect(),
            misses_a_lane: !view.missing_lanes()?.is_empty(),
            days,
            balances: credits(tables)?,
            exceptions: view.exception_list()?,
        }))
    }

    /// Describes a figure that has changed since `evening`. `is_idle` means that no business has been applied since.
    fn change_since(&self, evening: &Figures, is_idle: bool) -> Option<String> {
        for (day, before) in &evening.days {
            let after = self.days.get(day);
            let is_kept = after.is_some_and(|after| {
                if is_idle {
                    after == before
                } else {
                    after.continues(before)
                }
            });
            if !is_kept {
                return Some(format!(
                    "the reports of {day} were {before:?}, but are now {after:?}"
                ));
            }
        }

        if is_idle && self.balances != evening.balances {
            return Some(format!(
                "the balances were {:?}, but are now {:?}",
                evening.balances, self.balances
            ));
        }

        for before in &evening.exceptions {
            let is_kept = self.exceptions.iter().any(|after| {
                let is_same =
                    (after.kind, after.lane, after.seq) == (before.kind, before.lane, before.seq);
                is_same && (before.settled.is_none() || after.settled == before.settled)
            });
            if !is_kept {
                return Some(format!(
                    "this exception or its settlement is gone: {before:?}"
                ));
            }
        }
        None
    }

    fn covers(&self, evening: &Figures) -> bool {
        evening
            .ends
            .iter()
            .all(|(lane, end)| self.ends.get(lane) >= Some(end))
    }

    /// Returns whether `lane`, whose figures these are, has applied no business beyond the evening's entries.
    fn has_same_business(&self, evening: &Figures, lane: &Lane) -> bool {
        self.ends.iter().all(|(id, end)| {
            let from = evening.ends.get(id).copied().unwrap_or(1);
            let count = (end - from) as usize;
            let later =
                lane.store
                    .journal()
                    .read(*id, from, count.min(IDLE_ENTRIES_MAX), usize::MAX);
            count == 0
                || later.is_ok_and(|later| later.len() == count && !later.iter().any(is_business))
        })
    }

    /// Returns whether another order of the evening's entries could have led to these figures.
    fn is_reordering_of(&self, evening: &Figures, is_idle: bool) -> bool {
        let keeps_days = evening.days.iter().all(|(day, before)| {
            self.days.get(day).is_some_and(|after| {
                after.books.receipts >= before.books.receipts
                    && (!is_idle || after.tallies == before.tallies)
            })
        });
        keeps_days && (!is_idle || self.balances == evening.balances)
    }
}

impl DayReports {
    /// Returns whether entries that arrived late could have turned `before` into these reports.
    fn continues(&self, before: &DayReports) -> bool {
        let stays_closed =
            before.books.closed.is_none() || self.books.closed == before.books.closed;
        let has_late_receipts = self.books.receipts > before.books.receipts;
        let keeps_cost = self.books.receipts == before.books.receipts
            && self.stock.cost_of_sales == before.stock.cost_of_sales;
        stays_closed && (has_late_receipts || keeps_cost)
    }
}

/// Returns whether an entry may change a report or a balance.
fn is_business(entry: &Entry) -> bool {
    match entry.body().map(|body| body.fact) {
        Ok(Fact::Register { event, .. }) => {
            Tally::counts(&event) || !matches!(event, Event::Session(_))
        }
        Ok(Fact::Salvaged { .. }) => true,
        _ => false,
    }
}

/// Returns whether a lane has applied no business after its first `entries` entries.
fn is_idle_since(lane: &Lane, entries: u64) -> bool {
    let is_idle = lane.store.view_committed(|view| {
        let later = view.entries_after(entries, IDLE_ENTRIES_MAX)?;
        let is_complete = entries + later.len() as u64 >= view.entry_count()?;
        Ok(is_complete && !later.iter().any(|(_, entry)| is_business(entry)))
    });
    is_idle.unwrap_or(false)
}

/// Remembers the last evening, and counts the nights.
#[derive(Default)]
pub struct Nights(Mutex<Inner>);

#[derive(Default)]
struct Inner {
    count: u64,
    morning_at: Option<Instant>,
    /// The newest figures of a lane that was switched off. They become the evening's when the night has passed.
    /// Both are keyed by whether a lane was missing.
    newest: BTreeMap<bool, Figures>,
    evenings: BTreeMap<bool, Figures>,
    /// The lane names, process numbers and epochs that have been compared, and whether a lane was missing.
    compared: BTreeSet<(String, u32, Epoch, bool)>,
}

impl Inner {
    /// Compares a lane with the evenings and returns its figures, unless it is behind or cannot be read.
    fn compare(&self, store: &Store, slot: &LaneSlot, lane: &Lane) -> Option<Figures> {
        let index = lane.store.raft_status().applied;
        let is_behind = self
            .evenings
            .get(&false)
            .is_some_and(|evening| index < evening.index);
        // The first entries of an epoch precede the one that starts its replay.
        if is_behind || Epoch::offset_of(index) <= 1 {
            return None;
        }

        let figures = lane
            .store
            .read_committed(|tables| Figures::read(tables, index))
            .ok()??;
        for evening in self.evenings.values() {
            let is_idle =
                if evening.misses_a_lane && figures.covers(evening) && index >= evening.index {
                    figures.has_same_business(evening, lane)
                } else if !evening.misses_a_lane && !figures.misses_a_lane {
                    is_idle_since(lane, evening.entries)
                } else {
                    continue;
                };

            // After a manager or a repair has forced an epoch, only one side's order can survive.
            let is_forced = !store.missing_lanes().is_empty();
            let is_reordered = evening.misses_a_lane
                && Epoch::of(index) != Epoch::of(evening.index)
                && figures.is_reordering_of(evening, is_idle);

            let change = figures.change_since(evening, is_idle);
            if change.is_some() && (is_forced || is_reordered) {
                store.timeline.excuse(Excuse::TwoEpochs);
            } else if change.is_some() && store.has_lane_confirmed_off() {
                store.timeline.excuse(Excuse::ConfirmedOff);
            } else {
                slot.judge(Check::NightChangesNothing, change);
            }
        }
        Some(figures)
    }
}

impl Nights {
    pub fn count(&self) -> u64 {
        self.0.lock().count
    }

    /// Reads the figures of a lane that is about to be switched off.
    pub fn record_closing(&self, store: &Store, slot: &LaneSlot) {
        let Some(process) = slot.process() else {
            return;
        };

        let mut inner = self.0.lock();
        if let Some(figures) = inner.compare(store, slot, &process.lane) {
            let newest = inner.newest.entry(figures.misses_a_lane).or_default();
            if figures.index >= newest.index {
                *newest = figures;
            }
        }
    }

    pub fn begin_morning(&self) {
        let mut inner = self.0.lock();
        inner.count += 1;
        inner.morning_at = Some(Instant::now());
        inner.evenings = inner.newest.clone();
        inner.compared.clear();
    }

    pub(super) fn poll(&self, store: &Store) {
        let mut inner = self.0.lock();
        if inner.evenings.is_empty() {
            return;
        }

        for (slot, process) in store.running_lanes() {
            let epoch = Epoch::of(process.lane.store.raft_status().applied);
            let key = (
                slot.name.clone(),
                process.run,
                epoch,
                super::misses_a_lane(&process.lane),
            );
            if !inner.compared.contains(&key)
                && inner.compare(store, &slot, &process.lane).is_some()
            {
                inner.compared.insert(key);
            }
        }
    }
}

/// Returns whether this entry of the timeline is part of the staff's routine, and not a failure.
fn is_routine(fault: &InjectedFault) -> bool {
    let routine = [FaultKind::SwitchOff, FaultKind::NewPrices].map(FaultKind::name);
    fault.kind == END_OF_DAY || routine.contains(&fault.kind)
}

impl Store {
    /// Returns when this morning began on the timeline, if at most the internet has failed since. Any cost of an
    /// outage between the lanes is then a cost of the night.
    pub(crate) fn ordinary_morning_ms(&self) -> Option<u64> {
        let morning_at = self.nights.0.lock().morning_at?;
        let morning_ms = (morning_at - self.timeline.started_at()).as_millis() as u64;

        let faults = self.timeline.faults_within(morning_at.elapsed());
        let is_ordinary = faults.iter().all(|fault| {
            fault.from_ms < morning_ms
                || is_routine(fault)
                || fault.kind == FaultKind::WanDown.name()
        });
        is_ordinary.then_some(morning_ms)
    }

    /// Returns whether the store has had a fast and reliable line to head office throughout the past `window`.
    pub(crate) fn had_head_office_for(&self, window: Duration) -> bool {
        let wan = &self.scenario.wan;
        let is_fast = wan.delay_ms.1 <= FAST_WAN_MS && wan.bits_per_s.is_none();
        is_fast && super::liveness::was_hq_reachable_for(self, window)
    }

    /// Returns whether nothing can have kept the last lane of any evening from leaving the vote at head office.
    pub(super) fn could_always_hand_over(&self) -> bool {
        let run = self.timeline.started_at().elapsed();
        self.scenario.hours.is_some()
            && self.had_head_office_for(run)
            && self.timeline.faults_within(run).iter().all(is_routine)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn figures(receipts: u64, cost_of_sales: i64, balance: i64) -> Figures {
        let day: BusinessDay = "2026-11-27".parse().unwrap();
        let reports = DayReports {
            books: DayBooks {
                receipts,
                ..DayBooks::new(day)
            },
            stock: StockDayTotals {
                cost_of_sales,
                ..StockDayTotals::default()
            },
            tallies: Vec::new(),
        };
        Figures {
            days: [(day, reports)].into(),
            balances: [("card".to_owned(), balance)].into(),
            ..Figures::default()
        }
    }

    #[test]
    fn only_new_business_explains_a_change() {
        let evening = figures(3, 3_695, 400);
        let passes = |morning: Figures| {
            [true, false].map(|is_idle| morning.change_since(&evening, is_idle).is_none())
        };

        assert_eq!(passes(figures(3, 3_695, 400)), [true, true]);
        assert_eq!(passes(figures(3, 3_695, 0)), [false, true]);
        assert_eq!(passes(figures(4, 3_895, 400)), [false, true]);
        assert_eq!(passes(figures(3, 1_800, 400)), [false, false]);
        assert_eq!(passes(figures(2, 3_695, 400)), [false, false]);
        assert_eq!(passes(Figures::default()), [false, false]);
    }
}
