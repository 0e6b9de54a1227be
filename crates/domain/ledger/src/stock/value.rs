//! The daily totals of the changes in the value of stock, and the replay that an undo needs.
//!
//! Invariant: the changes of all days add up to the value of all items, to the minor unit. The cost of sales is
//! only ever a sum of amounts that lanes have recorded, so that the reports find the same one in the journals.

use std::collections::{BTreeMap, BTreeSet};

use catalog::ItemId;
use model::{BusinessDay, LaneId, LocalTime, ReplayedStock, StockDayTotals, StockValue};
use money::UnitCost;
use serde::{Deserialize, Serialize};

use super::position::{Movement, PastMovement, Place, lane_tag};
use crate::log::apply::Rules;
use crate::state::store::{LISTING_ROWS_MAX, decode};
use crate::{Result, Seq, StoreView, Table, accumulate};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Cause {
    /// A sale or a restocked return.
    Sale,
    Delivery,
    Shrinkage,
    /// The first count of an item that was never received.
    Opening,
    TransferIn,
    TransferOut,
    /// Makes up for a sale from before the item was tracked.
    Untracked,
}

/// The details that a replay needs of a movement that does not move at the stock's own cost.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) enum Step {
    /// The stock before the delivery, and the cost that came with it.
    Delivery(StockValue, Option<UnitCost>),
    /// The value that came back, and the lane's tag and the sequence number of the sale.
    Return(i64, (u64, Seq)),
    /// The value of a sale from before the item was tracked, as far as the store knew then.
    Excused(i64),
    /// A supplier's new price, which moves nothing.
    Price(UnitCost),
    /// The lane's tag and the sequence number of the delivery that is taken back, and the change in shrinkage.
    Undo(u64, Seq, i64),
    /// The value that an adjustment booked. It is negative for a write-off.
    Loss(i64),
}

/// The changes in value that one entry makes, until [`Rules::close_books`] adds them to the days' totals.
pub(super) struct Books {
    pub at: LocalTime,
    pub day: BusinessDay,
    changes: BTreeMap<BusinessDay, StockDayTotals>,
    applied_ends: Option<BTreeMap<u64, Seq>>,
}

fn subtract(total: &mut i64, minor: i64) {
    *total = total.saturating_sub(minor);
}

impl Books {
    pub fn new(at: LocalTime, day: BusinessDay) -> Books {
        Books {
            at,
            day,
            changes: BTreeMap::new(),
            applied_ends: None,
        }
    }

    /// Returns a lower bound on each lane's next sequence number. It is read once, because an import counts
    /// thousands of items.
    pub fn applied_ends(&mut self, store: &StoreView<'_>) -> Result<&BTreeMap<u64, Seq>> {
        if self.applied_ends.is_none() {
            let lanes = store.lanes()?.into_iter();
            let ends = lanes.map(|lane| (lane_tag(lane.lane), lane.head.next_seq));
            self.applied_ends = Some(ends.collect());
        }
        Ok(self.applied_ends.get_or_insert_default())
    }

    /// Books a movement of an item, and returns its value.
    pub fn record(&mut self, movement: &Movement<'_>, stock: &mut StockValue) -> i64 {
        debug_assert!(
            movement.place.lot.is_none(),
            "stock is valued by item, so that a lot is not counted twice"
        );

        let totals = self.changes.entry(movement.day).or_default();
        if let Some(cost) = movement.cost {
            accumulate(&mut totals.opening, stock.set_cost(cost));
        }

        let minor = match movement.minor {
            Some(minor) => minor,
            None if movement.cause == Cause::Sale => {
                totals.uncosted_lines += 1;
                0
            }
            None => stock.value_of(movement.milli).unwrap_or(0),
        };
        stock.add(movement.milli, minor);

        match movement.cause {
            Cause::Sale => subtract(&mut totals.cost_of_sales, minor),
            Cause::Delivery => accumulate(&mut totals.received, minor),
            Cause::Shrinkage => subtract(&mut totals.shrinkage, minor),
            Cause::Opening => accumulate(&mut totals.opening, minor),
            Cause::TransferIn => accumulate(&mut totals.transferred_in, minor),
            Cause::TransferOut => subtract(&mut totals.transferred_out, minor),
            Cause::Untracked => accumulate(&mut totals.untracked, minor),
        }

        if let Some(booked) = movement.booked {
            let sign = if movement.is_derived { -1 } else { 1 };
            let correction = booked.correction.saturating_mul(sign);
            let opening = booked
                .undoes
                .map_or(0, |it| it.opening.saturating_mul(sign));
            accumulate(&mut totals.cost_of_sales, correction);
            accumulate(&mut totals.opening, opening);
            stock.add(0, opening.saturating_sub(correction));
            if let Some(undone) = booked.undoes {
                let shrinkage = undone.shrinkage.saturating_mul(sign);
                accumulate(&mut totals.shrinkage, shrinkage);
                stock.add(0, shrinkage.saturating_neg());
                stock.cost = booked.cost;
            }
        }
        minor
    }

    /// Records a supplier's price.
    pub fn set_cost(&mut self, stock: &mut StockValue, cost: UnitCost) {
        let totals = self.changes.entry(self.day).or_default();
        accumulate(&mut totals.opening, stock.set_cost(cost));

        if failpoints::is("new-price-revalues") {
            let gain = cost.value_minor(stock.milli) - stock.minor;
            stock.add(0, gain);
            subtract(&mut totals.cost_of_sales, gain);
        }
    }
}

/// Values movements again, except for some deliveries.
fn replay(
    mut stock: StockValue,
    movements: &[PastMovement],
    left_out: &BTreeSet<(u64, Seq)>,
) -> ReplayedStock {
    let mut opening = 0;
    let mut shrinkage = 0;
    let mut before_sales = BTreeMap::<_, StockValue>::new();
    for &(stamp, milli, step) in movements {
        let entry = (stamp.lane, stamp.seq);
        match step {
            Some(Step::Excused(_)) => {}
            Some(Step::Undo(.., corrected)) => subtract(&mut shrinkage, corrected),
            Some(Step::Loss(booked)) => {
                let minor = stock.adjust(milli).unwrap_or(0);
                accumulate(&mut shrinkage, booked.saturating_sub(minor));
            }
            Some(Step::Delivery(..)) if left_out.contains(&entry) => {}
            Some(Step::Delivery(_, cost)) => {
                accumulate(&mut opening, cost.map_or(0, |cost| stock.set_cost(cost)));
                stock.receive(milli);
            }
            Some(Step::Price(cost)) => accumulate(&mut opening, stock.set_cost(cost)),
            Some(Step::Return(booked, sale)) => {
                // A sale that was replayed has a new cost, which its return takes back.
                let then = before_sales.get(&sale);
                let replayed = then.map(|then| then.value_of(milli.saturating_neg()).unwrap_or(0));
                stock.add(milli, replayed.map_or(booked, i64::saturating_neg));
            }
            None => {
                before_sales.entry(entry).or_insert(stock);
                stock.adjust(milli);
            }
        }
    }
    ReplayedStock {
        stock,
        opening,
        shrinkage,
    }
}

impl StoreView<'_> {
    /// See [`sale::StoreQueries::stock_without`].
    pub(crate) fn replay_stock(
        &self,
        item: &ItemId,
        entries: &[(LaneId, Seq)],
    ) -> Result<Option<ReplayedStock>> {
        let place = Place::new(item, None);
        let position = self.position(place)?.unwrap_or_default();
        let tagged = |(lane, seq): &(LaneId, Seq)| (lane_tag(*lane), *seq);

        // Go back to the earliest delivery that is left out. A later one's stock may include one that was undone.
        let mut left_out = BTreeSet::from_iter(entries.iter().map(tagged));
        let mut unseen = left_out.clone();
        let mut later = Vec::new();
        let mut start = None;
        self.walk_history(place, &position, |movements, _| {
            for movement @ (stamp, _, step) in movements.iter().rev() {
                later.push(*movement);
                match *step {
                    Some(Step::Undo(lane, seq, _)) if left_out.insert((lane, seq)) => {
                        unseen.insert((lane, seq));
                    }
                    Some(Step::Delivery(before, _))
                        if unseen.remove(&(stamp.lane, stamp.seq)) && unseen.is_empty() =>
                    {
                        start = Some(before);
                        return false;
                    }
                    _ => {}
                }
            }
            true
        })?;
        let Some((start, last)) = start.zip(entries.last()) else {
            return Ok(None);
        };

        later.reverse();
        let mut replayed = replay(start, &later, &left_out);
        left_out.remove(&tagged(last));
        let booked = replay(start, &later, &left_out);
        subtract(&mut replayed.opening, booked.opening);
        Ok(Some(replayed))
    }

    /// Returns the changes in the value of stock on a business day. A late sale can still change them.
    pub fn stock_day(&self, day: &BusinessDay) -> Result<StockDayTotals> {
        self.row_or_default(Table::StockDay, day.to_string())
    }

    /// Returns every business day on which stock moved, oldest first.
    pub fn stock_days(&self) -> Result<Vec<(BusinessDay, StockDayTotals)>> {
        let rows = self.tables.scan(Table::StockDay, &[], LISTING_ROWS_MAX)?;
        let days = rows.iter().filter_map(|(key, value)| {
            let day = str::from_utf8(key).ok()?.parse().ok()?;
            Some(decode(value).map(|totals| (day, totals)))
        });
        days.collect()
    }

    /// Returns the value of all stock at the end of a business day, at cost and in minor units.
    pub fn inventory_value_minor(&self, day: &BusinessDay) -> Result<i64> {
        let days = self.stock_days()?.into_iter().filter(|(of, _)| of <= day);
        let changes = days.map(|(_, totals)| totals.inventory_change());
        Ok(changes.fold(0, i64::saturating_add))
    }
}

impl Rules<'_> {
    pub(super) fn close_books(&mut self, books: Books) -> Result<()> {
        if failpoints::is("replay-forgets-costs") && self.is_replaying()? {
            return Ok(());
        }

        for (day, change) in books.changes {
            if change == StockDayTotals::default() {
                continue;
            }
            let mut totals = self.view().stock_day(&day)?;
            totals.add(&change);
            self.put_row(Table::StockDay, day.to_string(), &totals)?;
        }
        Ok(())
    }
}
