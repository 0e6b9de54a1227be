//! How fast an item sells: its recent sales by day, and the days on which it could be bought.

use model::{BusinessDay, CostCause, CostEntry, DEMAND_DAYS, RecentDemand, Valuation};
use serde::{Deserialize, Serialize};

const DAY_MS: u64 = 24 * 60 * 60 * 1000;
/// The number of weeks, including the current one, over which the stock pages average sales.
const RATE_WEEKS: u64 = 4;

/// The number of the latest day with a movement, and one bit for that day and each of the 63 before it. A bit is set
/// if the item was in stock or was sold at any time of its day.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct StockedDays(i32, u64);

/// An item whose stock nobody tracks counts as available from its first sale on.
fn is_available(valuation: &Valuation, days: StockedDays) -> bool {
    if valuation.is_tracked {
        valuation.stock.milli > 0
    } else {
        days.1 != 0
    }
}

impl StockedDays {
    /// Moves on to a later day, given the stock in the meantime.
    fn advanced(self, day: i32, stock: &Valuation) -> StockedDays {
        let StockedDays(latest, bits) = self;
        let Ok(days) = u32::try_from(day.saturating_sub(latest)) else {
            return self;
        };

        let passed = if is_available(stock, self) {
            !u64::MAX.unbounded_shl(days)
        } else {
            0
        };
        StockedDays(day, bits.unbounded_shl(days) | passed)
    }

    /// Adds the next movement, given the stock before and after it.
    pub fn add(&mut self, entry: &CostEntry, before: &Valuation, after: &Valuation) {
        let day = entry.day.number();
        *self = self.advanced(day, before);

        if after.stock.milli > 0 || matches!(entry.cause, CostCause::Sale(_)) {
            self.1 |= 1_u64.unbounded_shl(self.0.abs_diff(day));
        }
    }

    /// Counts the days in stock among the [`DEMAND_DAYS`] that end with `last`.
    fn count_until(self, last: i32, stock: &Valuation) -> u32 {
        let StockedDays(latest, bits) = self.advanced(last, stock);
        let bits = bits.unbounded_shr(latest.abs_diff(last));
        (bits & !(u64::MAX << DEMAND_DAYS)).count_ones()
    }
}

/// The time of the first sale, and the quantity sold on each of the latest days that had sales.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct RecentSales(Option<u64>, Vec<(i32, i64)>);

impl RecentSales {
    pub fn add(&mut self, ms: u64, day: BusinessDay, milli: i64) {
        let RecentSales(first_ms, days) = self;
        *first_ms = Some(first_ms.map_or(ms, |first| first.min(ms)));

        match days.binary_search_by_key(&day.number(), |(day, _)| *day) {
            Ok(at) => days[at].1 = days[at].1.saturating_add(milli),
            Err(at) => days.insert(at, (day.number(), milli)),
        }
        // Dropping by number instead of by age keeps one sale with a wrong date from erasing the others.
        if days.len() > DEMAND_DAYS as usize + 1 {
            days.remove(0);
        }
    }

    fn sold_milli(&self, days: impl std::ops::RangeBounds<i32>) -> i64 {
        let sold = self.1.iter().filter(|(day, _)| days.contains(day));
        sold.fold(0_i64, |sum, (_, milli)| sum.saturating_add(*milli))
            .max(0)
    }

    /// See [`super::StockLevel::daily_sales_milli`].
    pub fn daily_milli(&self, now_ms: u64) -> i64 {
        let today = now_ms / DAY_MS;
        let first_day = (today / 7).saturating_sub(RATE_WEEKS - 1) * 7;
        let since = (self.0.unwrap_or(now_ms) / DAY_MS).max(first_day);

        let days = today.saturating_sub(since) + 1;
        let sold = self.sold_milli(i32::try_from(first_day).unwrap_or(i32::MAX)..);
        sold / i64::try_from(days).unwrap_or(i64::MAX)
    }

    /// See [`super::StockLevel::demand`].
    pub fn demand(
        &self,
        stocked: StockedDays,
        stock: &Valuation,
        today: BusinessDay,
    ) -> RecentDemand {
        let until = |last: i32| RecentDemand {
            sold_milli: self.sold_milli(last - DEMAND_DAYS as i32 + 1..=last),
            days_in_stock: stocked.count_until(last, stock),
        };

        // Today is incomplete, so it counts only for an item that has no other history.
        let earlier = until(today.number() - 1);
        if earlier.days_in_stock > 0 {
            earlier
        } else {
            until(today.number())
        }
    }
}
