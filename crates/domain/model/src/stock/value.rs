//! An item's quantity and what it is worth.

use money::{UnitCost, pro_rata};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// An item's quantity and what it is worth.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StockValue {
    /// The quantity in thousandths of the item's unit.
    pub milli: i64,
    /// The value in minor units.
    pub minor: i64,
    /// The cost of the latest delivery, or the supplier's price if that was entered later.
    pub cost: Option<UnitCost>,
}

impl StockValue {
    /// Returns the average cost of the units on the shelf, or the last cost if there are none.
    pub fn average(&self) -> Option<UnitCost> {
        let last = self.cost?;
        let average = UnitCost::per_unit(self.minor, self.milli, last.currency);
        let is_known = self.milli > 0 && average.is_valid();
        Some(if is_known { average } else { last })
    }

    /// Returns the value of a change in quantity that brings no cost of its own, or `None` if the item has no
    /// cost. Units that the stock covers take their share of its value, and the others are at the last cost.
    pub fn value_of(&self, milli: i64) -> Option<i64> {
        let covered = if self.milli > 0 {
            milli.max(-self.milli)
        } else {
            milli.clamp(0, self.milli.saturating_neg())
        };
        let beyond = self.cost?.value_minor(milli - covered);
        Some(pro_rata(self.minor, covered, self.milli).saturating_add(beyond))
    }

    pub fn add(&mut self, milli: i64, minor: i64) {
        self.milli = self.milli.saturating_add(milli);
        self.minor = self.minor.saturating_add(minor);
    }

    /// Changes the quantity, and returns the [`StockValue::value_of`] the change.
    pub fn adjust(&mut self, milli: i64) -> Option<i64> {
        let minor = self.value_of(milli);
        self.add(milli, minor.unwrap_or(0));
        minor
    }

    /// Sets the last cost. Only stock that never had a cost is valued at it, and that value is returned.
    pub fn set_cost(&mut self, cost: UnitCost) -> i64 {
        let opening = match self.cost.replace(cost) {
            None => cost.value_minor(self.milli.max(0)),
            Some(_) => 0,
        };
        self.add(0, opening);
        opening
    }
}
