//! Stock movements, counts and their value.

mod delivery_note;
mod movement;
mod ordering;
mod transfer;
mod valuation;
mod value;

use catalog::{DepartmentId, ItemId, Permission, TaxId};
use money::{InvalidData, Money, Quantity, UnitCost};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::accumulate::{Accumulate, accumulate_fields};
use crate::{Event, LaneId, Line, LineTax, LocalTime, Receipt, SaleEvent, StockEvent};
pub use delivery_note::DeliveryNoteScans;
pub use movement::{MovementRank, StockBooking, StockMovement, StockStamp};
pub use ordering::{
    DEMAND_DAYS, OrderStage, OrderSuggestion, PurchaseOrder, PurchaseOrderLine, RecentDemand,
    SupplierInvoice,
};
pub use transfer::{
    ChainStore, StockInStore, StockTransfer, StockTransferDifference, StockTransferLine,
    StockTransferStage, StockTransferStep, TransferMove,
};
pub use valuation::{CostCause, CostEntry, SaleKey, Valuation, Worth, revalue};
pub use value::StockValue;

/// The item id of lines that were sold as a custom amount.
pub const CUSTOM_AMOUNT_ID: &str = "custom-amount";
/// The maximum number of lanes that a count lists as seen.
pub const COUNT_LANES_MAX: usize = 1000;

/// A change to one item's stock, other than a sale or a transfer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum StockOperation {
    /// A delivery.
    Receive {
        /// A reference such as the delivery note number.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        reference: Option<String>,
    },
    /// Goods that go back to their supplier, who credits them. The quantity is entered as a positive number.
    ReturnToSupplier {
        /// A reference such as the number of the supplier's credit note.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        reference: Option<String>,
    },
    /// A supplier's credit for goods that have already left stock, by a write-off or as a customer's faulty return.
    /// The quantity is entered as a positive number, and the stock does not change.
    SupplierCredit {
        /// A reference such as the number of the supplier's credit note.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        reference: Option<String>,
    },
    /// A physical count. The quantity is the total on the shelf, and may be 0.
    Count,
    /// A manual adjustment. A negative quantity reduces stock.
    Adjust { reason: String },
}

impl StockOperation {
    pub fn permission(&self) -> Permission {
        match self {
            StockOperation::Receive { .. } => Permission::ReceiveStock,
            StockOperation::Count => Permission::CountStock,
            StockOperation::Adjust { .. }
            | StockOperation::ReturnToSupplier { .. }
            | StockOperation::SupplierCredit { .. } => Permission::AdjustStock,
        }
    }

    /// Returns whether the goods go between the store and a supplier, and so can have a cost of their own.
    pub fn has_cost(&self) -> bool {
        !matches!(self, StockOperation::Count | StockOperation::Adjust { .. })
    }

    pub fn changes_stock(&self) -> bool {
        !matches!(self, StockOperation::SupplierCredit { .. })
    }
}

/// A step of a transfer that a store takes. Stores are given by name or id.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum StockTransferAction {
    /// Asks another store for the lines.
    Request { from: String },
    /// Ships the lines without a request.
    Ship { to: String },
    /// Ships the lines for a request. An empty list declines it.
    Fulfill { number: String },
    /// Receives a shipment that head office has announced.
    Receive { number: String },
    /// Receives a shipment, given all QR codes on its delivery note. This works offline.
    ReceiveNote { codes: Vec<String> },
}

/// A quantity of an item, as entered for a transfer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EnteredStockLine {
    pub code: String,
    pub quantity: String,
    /// The lot number, for lot-tracked items whose code does not include it.
    #[serde(default)]
    pub lot: Option<String>,
}

/// The quantity that someone found on the shelf, and what their lane knew at that moment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ShelfCount {
    /// The quantity in thousandths of the item's unit.
    pub milli: i64,
    /// The next sequence number of each journal that the lane held. Earlier entries precede the count,
    /// whatever their timestamps say.
    pub seen: Vec<(LaneId, u64)>,
    /// The rank of the latest count that the lane knew of, or 0. This count outranks it.
    pub replaces_ms: u64,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_clock_in_doubt: bool,
    /// The lane and the Unix millisecond at which the shelf was counted, if the count was posted later.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub taken: Option<(LaneId, u64)>,
}

/// The changes in the value of a store's stock on one business day, at cost and in minor units.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct StockDayTotals {
    /// The cost of the items sold, less those that were returned to stock.  
    pub cost_of_sales: i64,
    /// Losses found by counts, adjustments and short transfers. Gains are negative.
    pub shrinkage: i64,
    /// The cost of the items that were sold while their stock was not tracked. No delivery had brought them in.
    pub untracked: i64,
    /// Deliveries from suppliers, less returns to them.
    pub received: i64,
    /// Stock that was counted or given a cost for the first time.
    pub opening: i64,
    pub transferred_in: i64,
    pub transferred_out: i64,
    /// The number of sold or returned lines that are missing from `cost_of_sales`, because their item has no
    /// cost.
    pub uncosted_lines: u64,
}

accumulate_fields! {
    StockDayTotals::add: cost_of_sales, shrinkage, untracked, received, opening, transferred_in,
    transferred_out, uncosted_lines
}

impl StockDayTotals {
    /// Takes back totals that were added before.
    pub fn subtract(&mut self, other: &StockDayTotals) {
        self.cost_of_sales = self.cost_of_sales.saturating_sub(other.cost_of_sales);
        self.shrinkage = self.shrinkage.saturating_sub(other.shrinkage);
        self.untracked = self.untracked.saturating_sub(other.untracked);
        self.received = self.received.saturating_sub(other.received);
        self.opening = self.opening.saturating_sub(other.opening);
        self.transferred_in = self.transferred_in.saturating_sub(other.transferred_in);
        self.transferred_out = self.transferred_out.saturating_sub(other.transferred_out);
        self.uncosted_lines = self.uncosted_lines.saturating_sub(other.uncosted_lines);
    }

    /// Returns how much the value of the stock grew.
    pub fn inventory_change(&self) -> i64 {
        let gains = [
            self.received,
            self.opening,
            self.untracked,
            self.transferred_in,
        ];
        let losses = [self.transferred_out, self.cost_of_sales, self.shrinkage];
        let gained = gains.into_iter().fold(0, i64::saturating_add);
        losses.into_iter().fold(gained, i64::saturating_sub)
    }
}

/// One of the taxes of a kit whose components are taxed differently.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct KitTax {
    pub tax: LineTax,
    /// The regular price of the components with this tax, in minor units. The kit's price is divided in
    /// proportion to it.
    pub weight: u64,
}

/// A change in an item's stock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StockMove<'a> {
    pub item: &'a ItemId,
    /// The lot, for lot-tracked items.
    pub lot: Option<&'a str>,
    /// The change in thousandths of the item's unit. Negative if stock decreases.
    pub milli: i128,
}

/// A barcode that was sold as a custom amount. The details are those of its latest sale.
/// The ledger stores this type, so its encoding is part of the state hash.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnknownBarcode {
    pub code: String,
    /// The number of receipt lines.
    pub sales: u64,
    pub at: LocalTime,
    pub price: Money,
    pub department: DepartmentId,
    pub tax: TaxId,
}

/// Formats thousandths of a unit as a plain number, such as `12` or `-0.25`.
pub fn format_milli(milli: i64) -> String {
    let sign = if milli < 0 { "-" } else { "" };
    let milli = milli.unsigned_abs();
    let number = format!("{sign}{}.{:03}", milli / 1000, milli % 1000);
    number
        .trim_end_matches('0')
        .trim_end_matches('.')
        .to_owned()
}

impl Line {
    /// Returns whether this line is a custom amount. Its code is the unknown barcode, or empty.
    pub fn is_custom_amount(&self) -> bool {
        self.item.0 == CUSTOM_AMOUNT_ID
    }

    /// Returns this line's stock movements. For a kit, these are movements of its components. Fees, custom
    /// amounts, account payments and returns that are not restocked have no stock movements.
    pub fn stock_moves(&self) -> Vec<StockMove<'_>> {
        if self.detail.returned.as_ref().is_some_and(|it| !it.restock) {
            return Vec::new();
        }
        self.stocked_parts()
    }

    /// Like [`Line::stock_moves`], but a return that is not restocked has movements of zero.
    fn stocked_parts(&self) -> Vec<StockMove<'_>> {
        let detail = &self.detail;
        if detail.fee || detail.account.is_some() || self.is_custom_amount() {
            return Vec::new();
        }

        let sign = detail
            .returned
            .as_ref()
            .map_or(-1, |it| i128::from(it.restock));
        let held_milli = detail.package_quantity.map_or(1000, Quantity::milli);
        let milli = i128::from(self.quantity.milli()) * i128::from(held_milli) / 1000 * sign;
        let lot = if detail.by_lot {
            detail.marks.lot.as_deref()
        } else {
            None
        };
        match detail.kit.as_slice() {
            [] => vec![StockMove {
                item: &self.item,
                lot,
                milli,
            }],
            parts => parts
                .iter()
                .map(|part| StockMove {
                    item: &part.item,
                    lot: detail.kit_lots.get(&part.item).map(String::as_str).or(lot),
                    milli: milli * i128::from(part.milli) / 1000,
                })
                .collect(),
        }
    }
}

impl Receipt {
    pub fn stock_moves(&self) -> impl Iterator<Item = StockMove<'_>> {
        self.lines.iter().flat_map(Line::stock_moves)
    }

    /// Returns a line's movements as they are valued. A return that is not restocked has movements of zero, which
    /// tell whether its sale had a cost.
    pub fn cost_entries<'a>(&self, line: &'a Line) -> Vec<(StockMove<'a>, CostEntry)> {
        let mut entries = Vec::new();
        if line.is_bottle_return() && line.stock_moves().is_empty() {
            return entries;
        }

        for (part, moved) in line.stocked_parts().into_iter().enumerate() {
            // Only a corrupt quantity can overflow, and the item then has to be recounted anyway.
            let milli = moved.milli.clamp((-i64::MAX).into(), i64::MAX.into()) as i64;

            let mut cause = CostCause::Sale(SaleKey::new(&self.id, line.number, part));
            let mut cost = None;
            if line.detail.returned.is_some() {
                let elsewhere = self.line_costs(line.number).get(part).copied().flatten();
                let sale = line.receipted_return().filter(|_| elsewhere.is_none());
                cause =
                    CostCause::Return(sale.map(|(id, number, _)| SaleKey::new(id, number, part)));
                cost =
                    elsewhere.map(|minor| UnitCost::per_unit(minor, milli, self.change.currency()));
            }

            let cost = cost.filter(|cost| milli > 0 && cost.is_valid());
            entries.push((moved, CostEntry::new(self.day, cause, milli, cost)));
        }
        entries
    }

    /// Returns the value of each of a line's [`Line::stock_moves`] in minor units, for use between stores. For a sale,
    /// it is the lane's estimate, and negative. For a return, it is the share of another store's sale.
    pub fn line_costs(&self, line: u32) -> &[Option<i64>] {
        let found = self.detail.costs.iter().find(|(number, _)| *number == line);
        found.map_or(&[], |(_, costs)| costs)
    }
}

impl Event {
    /// Returns the event's stock movements. A count has none, because its effect depends on other entries.
    pub fn stock_moves(&self) -> Vec<StockMove<'_>> {
        match self {
            Event::Sale(SaleEvent::Completed { receipt, .. }) => receipt.stock_moves().collect(),
            Event::Stock(StockEvent::StockMoved {
                item,
                lot,
                milli,
                operation,
                ..
            }) if operation.changes_stock() => vec![StockMove {
                item,
                lot: lot.as_deref(),
                milli: i128::from(*milli),
            }],
            Event::Stock(StockEvent::StockCorrected {
                movement,
                replaced_milli,
                ..
            }) if movement.operation.changes_stock() => vec![StockMove {
                item: &movement.item,
                lot: movement.lot.as_deref(),
                milli: i128::from(movement.milli) - i128::from(*replaced_milli),
            }],
            Event::Stock(StockEvent::StockMerged {
                from,
                into,
                lot,
                milli,
                ..
            }) => {
                let moves = [(from, -1), (into, 1)].map(|(item, sign)| StockMove {
                    item,
                    lot: lot.as_deref(),
                    milli: i128::from(*milli) * sign,
                });
                moves.into()
            }
            Event::Stock(StockEvent::TransferRecorded { transfer, .. }) => {
                let moves = transfer.moves().into_iter().map(|moved| StockMove {
                    item: moved.item,
                    lot: moved.lot,
                    milli: i128::from(moved.milli),
                });
                moves.collect()
            }
            _ => Vec::new(),
        }
    }
}

impl StockEvent {
    pub fn at(&self) -> LocalTime {
        let (StockEvent::StockMoved { at, .. }
        | StockEvent::StockCounted { at, .. }
        | StockEvent::StockCorrected { at, .. }
        | StockEvent::StockMerged { at, .. }
        | StockEvent::TransferRecorded { at, .. }) = self;
        *at
    }

    pub(crate) fn validate(&self) -> Result<(), InvalidData> {
        let cost = match self {
            StockEvent::StockMoved { cost, .. } => *cost,
            StockEvent::StockCorrected { movement, .. } => movement.cost,
            StockEvent::StockCounted { count, .. } => {
                let is_in_range = count.milli >= 0 && count.seen.len() <= COUNT_LANES_MAX;
                return InvalidData::unless(is_in_range, "a count is out of range");
            }
            StockEvent::StockMerged { .. } => None,
            StockEvent::TransferRecorded { transfer, .. } => return transfer.validate(),
        };
        InvalidData::unless(
            cost.is_none_or(UnitCost::is_valid),
            "a cost is out of range",
        )
    }
}
