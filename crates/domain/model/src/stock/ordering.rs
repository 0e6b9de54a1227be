//! Purchase orders, and the quantities to suggest for them.

use catalog::{Item, ItemCode, ItemId};
use money::{Money, Unit, UnitCost};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The number of days whose sales a suggested order is based on.
pub const DEMAND_DAYS: u32 = 42;

/// An item's sales over the last [`DEMAND_DAYS`] days.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecentDemand {
    /// The quantity sold less returns, in thousandths of the item's unit.
    pub sold_milli: i64,
    /// The number of those days on which the item could be bought.
    pub days_in_stock: u32,
}

impl RecentDemand {
    /// Adds the demand for an item that this one has replaced.
    pub fn after(self, former: RecentDemand) -> RecentDemand {
        RecentDemand {
            sold_milli: self.sold_milli.saturating_add(former.sold_milli),
            days_in_stock: self
                .days_in_stock
                .saturating_add(former.days_in_stock)
                .min(DEMAND_DAYS),
        }
    }
}

/// The figures from which an order of one item follows. Quantities are in thousandths of its unit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct OrderSuggestion {
    pub demand: RecentDemand,
    /// The number of days until the delivery after this one arrives.
    pub days: u32,
    /// The stock that should be left by then.
    pub minimum_milli: i64,
    /// The stock on hand that is not held for a customer. Negative stock counts as none.
    pub available_milli: i64,
    /// The quantity that is on order, or in transit from another store.
    pub incoming_milli: i64,
    /// The number of units in a case, if the item comes in cases.
    pub case_size: Option<u32>,
}

impl OrderSuggestion {
    /// Returns the quantity that is expected to sell in [`OrderSuggestion::days`].
    pub fn expected_milli(&self) -> i64 {
        let RecentDemand {
            sold_milli,
            days_in_stock,
        } = self.demand;
        let scaled = sold_milli.saturating_mul(self.days.into());
        scaled.checked_div(days_in_stock.into()).unwrap_or(0)
    }

    /// Returns the quantity to order, in whole cases or units.
    pub fn order_milli(&self) -> i64 {
        let needed = self.expected_milli().saturating_add(self.minimum_milli);
        let supply = self
            .available_milli
            .max(0)
            .saturating_add(self.incoming_milli);
        let missing = needed.saturating_sub(supply).clamp(0, money::MILLI_MAX);

        let step = i64::from(self.case_size.unwrap_or(1).max(1)) * 1000;
        (missing + step - 1) / step * step
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum OrderStage {
    Draft,
    /// The order has been placed, and goods are still expected.
    Placed,
    /// Nothing more is expected, whether or not everything has arrived.
    Closed,
}

/// An order to a supplier, with what has arrived for it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PurchaseOrder {
    /// Identifies the order in its store.
    pub id: String,
    /// The number that the supplier sees, such as `PO-K7QF-1-12`.
    pub number: String,
    pub supplier: String,
    /// The time at which the order was placed, or else started, in Unix milliseconds.
    pub at_ms: u64,
    pub stage: OrderStage,
    /// The ordered items, followed by any others that were delivered.
    pub lines: Vec<PurchaseOrderLine>,
}

/// One item of a [`PurchaseOrder`]. Quantities are in thousandths of `unit`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PurchaseOrderLine {
    pub item: ItemId,
    /// The item's name. It is empty until the store has recognized the item.
    pub description: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub supplier_code: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub barcode: Option<String>,
    pub unit: Unit,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub case_size: Option<u32>,
    pub ordered_milli: i64,
    pub received_milli: i64,
    /// The quantity of other items that were accepted instead.
    pub substituted_milli: i64,
    /// The expected cost of one unit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cost: Option<UnitCost>,
}

impl PurchaseOrderLine {
    /// Creates a line without any quantities or details.
    pub fn new(item: ItemId) -> PurchaseOrderLine {
        PurchaseOrderLine {
            item,
            description: String::new(),
            supplier_code: None,
            barcode: None,
            unit: Unit::Each,
            case_size: None,
            ordered_milli: 0,
            received_milli: 0,
            substituted_milli: 0,
            cost: None,
        }
    }

    /// Adds the details by which a supplier knows the item.
    pub fn describe(&mut self, item: &Item, supplier: &str) {
        let is_usual = item.is_supplied_by(supplier);
        self.description.clone_from(&item.description);
        self.supplier_code = item.selling.supplier_code.clone().filter(|_| is_usual);
        self.barcode = item
            .codes
            .iter()
            .find(|it| it.is_universal())
            .map(ItemCode::to_printed);
        self.unit = item.sold_by;
        self.case_size = item.selling.case_size.filter(|_| is_usual);
    }

    pub fn outstanding_milli(&self) -> i64 {
        let arrived = self.received_milli.saturating_add(self.substituted_milli);
        self.ordered_milli.saturating_sub(arrived).max(0)
    }

    /// Returns the number of cases and their size, if the ordered quantity is whole cases.
    pub fn cases(&self) -> Option<(i64, u32)> {
        let size = self.case_size?;
        let milli = i64::from(size) * 1000;
        (self.ordered_milli.checked_rem(milli)? == 0).then(|| (self.ordered_milli / milli, size))
    }

    /// Returns the expected cost of the ordered quantity.
    pub fn amount(&self) -> Option<Money> {
        let cost = self.cost?;
        Some(Money::from_minor(
            cost.value_minor(self.ordered_milli),
            cost.currency,
        ))
    }
}

impl PurchaseOrder {
    /// The maximum number of items on an order.
    pub const LINES_MAX: usize = 1000;

    pub fn ordered_lines(&self) -> impl Iterator<Item = &PurchaseOrderLine> {
        self.lines.iter().filter(|line| line.ordered_milli > 0)
    }

    pub fn line(&self, item: &ItemId) -> Option<&PurchaseOrderLine> {
        self.lines.iter().find(|line| line.item == *item)
    }

    pub fn is_complete(&self) -> bool {
        self.lines.iter().all(|line| line.outstanding_milli() == 0)
    }

    /// Returns the expected cost of the lines that have one, in minor units.
    pub fn total_minor(&self) -> i64 {
        let amounts = self.lines.iter().filter_map(PurchaseOrderLine::amount);
        amounts.fold(0, |sum, amount| sum.saturating_add(amount.minor()))
    }
}

/// A supplier's bill or credit note, as far as it is compared with the goods.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SupplierInvoice {
    pub number: String,
    pub total: Money,
    /// The part of the total that is not for goods, such as tax and freight.
    pub charges: Money,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_suggestion_covers_the_days_in_whole_cases() {
        let sold = OrderSuggestion {
            demand: RecentDemand {
                sold_milli: 50_000,
                days_in_stock: 32,
            },
            days: 10,
            ..OrderSuggestion::default()
        };
        let check = |suggestion: OrderSuggestion, units: i64| {
            assert_eq!(suggestion.order_milli(), units * 1000)
        };

        check(sold, 16);
        check(
            OrderSuggestion {
                available_milli: 4000,
                incoming_milli: 6000,
                ..sold
            },
            6,
        );
        check(
            OrderSuggestion {
                available_milli: -9000,
                ..sold
            },
            16,
        );
        check(
            OrderSuggestion {
                available_milli: 16_000,
                ..sold
            },
            0,
        );
        check(
            OrderSuggestion {
                case_size: Some(12),
                ..sold
            },
            24,
        );
        check(
            OrderSuggestion {
                minimum_milli: 3000,
                ..OrderSuggestion::default()
            },
            3,
        );
    }
}
