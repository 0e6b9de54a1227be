//! Asks about a delivery, a count or an adjustment whose effect is large.

use catalog::Item;
use i18n::{Note, admin};
use model::StockOperation;
use money::{Money, UnitCost};

/// A cost that is this many times higher or lower than the last one is pointed out.
const COST_FACTOR: i64 = 2;
/// The retail value from which a loss or a find is pointed out.
const LARGE_DIFFERENCE_USD: i64 = 1000;
/// The retail value from which one line of a delivery is pointed out.
const LARGE_DELIVERY_USD: i64 = 20_000;

/// What the asker knows about an item's stock before a command. A question never quotes the cost.
#[derive(Clone, Copy, Debug, Default)]
pub struct KnownStock {
    /// The stock on hand, in thousandths of the item's unit.
    pub milli: Option<i64>,
    pub cost: Option<UnitCost>,
}

/// Reviews a stock command. `milli` is the counted quantity, or else the change, which is negative for a write-off.
pub fn review_stock(
    item: &Item,
    operation: &StockOperation,
    milli: i64,
    cost: Option<UnitCost>,
    before: KnownStock,
) -> Vec<Note> {
    let name = &item.description;
    let quantity = |milli: i64| model::format_milli(milli.saturating_abs());
    let mut notes = Vec::from_iter(cost.and_then(|cost| review_margin(item, cost)));

    notes.extend(
        cost.zip(before.cost)
            .and_then(|(new, old)| review_cost_jump(item, new, old)),
    );

    let (change, limit_usd) = match operation {
        // A first count only opens the stock.
        StockOperation::Count => (
            before.milli.map_or(0, |old| milli.saturating_sub(old)),
            LARGE_DIFFERENCE_USD,
        ),
        StockOperation::Adjust { .. }
        | StockOperation::ReturnToSupplier { .. }
        | StockOperation::SupplierCredit { .. } => (milli, LARGE_DIFFERENCE_USD),
        StockOperation::Receive { .. } => (milli, LARGE_DELIVERY_USD),
    };
    let minor = money::pro_rata(item.price.minor(), change.saturating_abs(), 1000);
    let value = Money::from_minor(minor, item.price.currency());

    let on_hand = before
        .milli
        .filter(|old| operation.changes_stock() && change < 0 && old.saturating_add(change) < 0);
    if let Some(old) = on_hand {
        notes.push(
            admin::MoreThanOnHand {
                name,
                quantity: quantity(change),
                stock: quantity(old.max(0)),
            }
            .note(),
        );
    } else if value.minor() >= value.currency().approx_minor_for_usd(limit_usd) {
        notes.push(
            admin::LargeStockChange {
                name,
                quantity: quantity(change),
                value,
            }
            .note(),
        );
    }
    notes
}

/// Asks about a unit cost that is a multiple or a fraction of the last one.
pub fn review_cost_jump(item: &Item, new: UnitCost, old: UnitCost) -> Option<Note> {
    let is_far = new.scaled / COST_FACTOR >= old.scaled || new.scaled <= old.scaled / COST_FACTOR;
    let question = admin::CostFarFromLast {
        name: &item.description,
        cost: cost_of_one(new),
    };
    (old.scaled > 0 && is_far).then(|| question.note())
}

/// Asks about a unit cost that is above the item's price.
pub fn review_margin(item: &Item, cost: UnitCost) -> Option<Note> {
    let question = admin::CostAbovePrice {
        name: &item.description,
        cost: cost_of_one(cost),
        price: item.price,
    };
    item.sells_below(cost).then(|| question.note())
}

/// Returns the cost of one unit, rounded for display.
pub fn cost_of_one(cost: UnitCost) -> Money {
    Money::from_minor(cost.value_minor(1000), cost.currency)
}
