//! The value of stock at its moving weighted average cost, and the daily totals of its changes.
//!
//! Invariant: the changes of all days add up to the value of all items, to the minor unit. Each change is
//! computed as the difference between an item's rounded value before and after, so no rounding error can
//! accumulate. An item without a cost has no value, and its sales are counted separately.

use std::collections::BTreeMap;

use model::{BusinessDay, LocalTime, StockDayTotals, StockOperation};
use money::UnitCost;

use super::position::{Movement, lane_tag};
use crate::log::apply::Rules;
use crate::state::store::{LISTING_ROWS_MAX, decode};
use crate::{Result, Seq, StoreView, Table};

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
}

/// The changes in value that one entry makes, until [`Rules::close_books`] adds them to the days' totals.
pub(super) struct Books {
    pub(super) at: LocalTime,
    pub(super) day: BusinessDay,
    changes: BTreeMap<BusinessDay, StockDayTotals>,
    applied_ends: Option<BTreeMap<u64, Seq>>,
}

fn add(total: &mut i64, minor: i64) {
    *total = total.saturating_add(minor);
}

fn subtract(total: &mut i64, minor: i64) {
    *total = total.saturating_sub(minor);
}

impl Books {
    pub(super) fn new(at: LocalTime, day: BusinessDay) -> Books {
        Books {
            at,
            day,
            changes: BTreeMap::new(),
            applied_ends: None,
        }
    }

    /// Returns a lower bound on each lane's next sequence number. It is read once, because an import counts
    /// thousands of items.
    pub(super) fn applied_ends(&mut self, store: &StoreView<'_>) -> Result<&BTreeMap<u64, Seq>> {
        if self.applied_ends.is_none() {
            let lanes = store.lanes()?.into_iter();
            let ends = lanes.map(|lane| (lane_tag(lane.lane), lane.head.next_seq));
            self.applied_ends = Some(ends.collect());
        }
        Ok(self.applied_ends.get_or_insert_default())
    }

    /// Values a movement of an item that had `before_milli` in stock, and updates its average cost.
    pub(super) fn record(
        &mut self,
        movement: &Movement<'_>,
        before_milli: i64,
        average: &mut Option<UnitCost>,
    ) {
        debug_assert!(
            movement.place.lot.is_none(),
            "stock is valued by item, so that a lot is not counted twice"
        );

        if average.is_none()
            && let Some(cost) = movement.cost
        {
            self.revalue(before_milli, average, cost);
        }

        let totals = self.changes.entry(movement.day).or_default();
        let Some(average) = average else {
            totals.uncosted_lines += u64::from(movement.cause == Cause::Sale);
            return;
        };

        let before = average.value_minor(before_milli);
        if let Some(cost) = movement.cost
            && movement.milli > 0
        {
            *average = average.average(before_milli, cost, movement.milli);
        } else if let Some(cost) = movement.cost
            && movement.cause == Cause::Delivery
        {
            *average =
                StockOperation::average_after_undo(*average, before_milli, cost, movement.milli);
        }

        let after = average.value_minor(before_milli.saturating_add(movement.milli));
        let change = after.saturating_sub(before);
        let minor = (movement.cost).map_or(change, |cost| cost.value_minor(movement.milli));
        add(&mut totals.cost_adjustments, minor.saturating_sub(change));

        match movement.cause {
            Cause::Sale => subtract(&mut totals.cost_of_sales, minor),
            Cause::Delivery => add(&mut totals.received, minor),
            Cause::Shrinkage => subtract(&mut totals.shrinkage, minor),
            Cause::Opening => add(&mut totals.opening, minor),
            Cause::TransferIn => add(&mut totals.transferred_in, minor),
            Cause::TransferOut => subtract(&mut totals.transferred_out, minor),
        }
    }

    /// Replaces the average cost of an item that has `milli` in stock.
    pub(super) fn revalue(&mut self, milli: i64, average: &mut Option<UnitCost>, cost: UnitCost) {
        let totals = self.changes.entry(self.day).or_default();
        let value = cost.value_minor(milli);
        match average.replace(cost) {
            None if milli >= 0 => add(&mut totals.opening, value),
            old => {
                let old = old.map_or(0, |old| old.value_minor(milli));
                add(&mut totals.cost_adjustments, old.saturating_sub(value));
            }
        }
    }
}

impl StoreView<'_> {
    /// Returns the changes in the value of stock on a business day. A late sale can still change them.
    pub fn stock_day(&self, day: &BusinessDay) -> Result<StockDayTotals> {
        let key = day.to_string();
        Ok(self
            .row(Table::StockDay, key.as_bytes())?
            .unwrap_or_default())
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

impl Rules<'_, '_> {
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
            self.put_row(Table::StockDay, day.to_string().as_bytes(), &totals)?;
        }
        Ok(())
    }
}
