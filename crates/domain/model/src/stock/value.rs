//! The value of an item's stock. This is the only arithmetic of costs.
//!
//! The lane that moves stock works out the amounts, and records them on its event. The ledger and the reports
//! add up those amounts, so they agree in any order. See `node/docs/owners/stock.md`.

use catalog::DepartmentId;
use money::{UnitCost, pro_rata};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{BusinessDay, LaneId, is_default};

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

    /// Takes in a delivery at the last cost. Returns its value, and the correction to the cost of the units
    /// that were sold before it was entered.
    pub fn receive(&mut self, milli: i64) -> (i64, i64) {
        let value = |milli| self.cost.map_or(0, |cost| cost.value_minor(milli));
        let minor = value(milli);
        let left = value(self.milli.saturating_add(milli));
        let was_empty = self.milli <= 0;
        self.add(milli, minor);

        let excess = self.minor.saturating_sub(left);
        let correction = if was_empty { excess } else { 0 };
        self.add(0, correction.saturating_neg());
        (minor, correction)
    }
}

/// The amounts that one movement other than a sale books, in minor units.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StockBooking {
    pub day: BusinessDay,
    pub department: DepartmentId,
    /// The value of the units. It is negative if they leave.
    pub minor: i64,
    /// The value that moves from the stock to the cost of sales, because earlier sales had the wrong cost.
    #[serde(default, skip_serializing_if = "is_default")]
    pub correction: i64,
    /// The item's last cost before the movement.
    pub previous: Option<UnitCost>,
    /// The item's last cost after the movement.
    pub cost: Option<UnitCost>,
    /// Identifies a movement that two disconnected lanes may both record. Only the earliest copy counts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub document: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub undoes: Option<UndoneDelivery>,
}

/// The delivery that a movement takes back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct UndoneDelivery {
    pub lane: LaneId,
    pub seq: u64,
    /// The time of the delivery in Unix milliseconds.
    pub at_ms: u64,
    /// The change in the value of opening stock, if the delivery had given the item its first cost.
    pub opening: i64,
    /// The change in shrinkage, if the delivery had given write-offs the wrong cost.
    pub shrinkage: i64,
}

/// The result of valuing an item's movements again.
#[derive(Clone, Copy, Debug, Default)]
pub struct ReplayedStock {
    pub stock: StockValue,
    /// The value that is added to opening stock.
    pub opening: i64,
    /// The value of the losses, less the shrinkage that has been booked for them.
    pub shrinkage: i64,
}
