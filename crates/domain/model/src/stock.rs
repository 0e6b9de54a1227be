//! Stock movements, counts and their value.

mod delivery_note;
mod transfer;
mod value;

use catalog::{DepartmentId, ItemId, Permission, TaxId};
use money::{InvalidData, Money, Quantity, UnitCost};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::accumulate::{Accumulate, accumulate_fields};
use crate::{Event, LaneId, Line, LineTax, LocalTime, Receipt, SaleEvent, StockEvent};
pub use delivery_note::DeliveryNoteScans;
pub use transfer::{
    ChainStore, StockInStore, StockTransfer, StockTransferDifference, StockTransferLine,
    StockTransferStage, StockTransferStep, TransferMove,
};
pub use value::{ReplayedStock, StockBooking, StockValue, UndoneDelivery};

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
            StockOperation::Adjust { .. } => Permission::AdjustStock,
        }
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
    /// The cost of the items sold, less those that were returned to stock. It includes later corrections.
    pub cost_of_sales: i64,
    /// Losses found by counts, adjustments and short transfers. Gains are negative.
    pub shrinkage: i64,
    /// The cost of the items that were sold while their stock was not tracked. No delivery had brought them in.
    pub untracked: i64,
    /// Deliveries from suppliers.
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
        let detail = &self.detail;
        let sign = match &detail.returned {
            _ if detail.fee || detail.account.is_some() || self.is_custom_amount() => {
                return Vec::new();
            }
            None => -1,
            Some(of) if of.restock => 1,
            Some(_) => return Vec::new(),
        };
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

    /// Returns the value of each of a line's [`Line::stock_moves`] in minor units. It is negative for a sale,
    /// and missing if the item had no cost. A return that is not restocked has one value of 0, if it has a cost.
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
                item, lot, milli, ..
            }) => vec![StockMove {
                item,
                lot: lot.as_deref(),
                milli: i128::from(*milli),
            }],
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
        | StockEvent::TransferRecorded { at, .. }) = self;
        *at
    }

    pub(crate) fn validate(&self) -> Result<(), InvalidData> {
        let (cost, bookings) = match self {
            StockEvent::StockMoved { cost, booked, .. } => {
                (*cost, Vec::from_iter(booked.as_deref()))
            }
            StockEvent::StockCounted {
                count,
                stock_before,
                ..
            } => {
                let is_in_range = count.milli >= 0 && count.seen.len() <= COUNT_LANES_MAX;
                InvalidData::unless(is_in_range, "a count is out of range")?;
                (stock_before.and_then(|stock| stock.cost), Vec::new())
            }
            StockEvent::TransferRecorded {
                transfer, booked, ..
            } => {
                transfer.validate()?;
                (None, Vec::from_iter(booked))
            }
        };

        let booked = bookings.iter().flat_map(|one| [one.previous, one.cost]);
        let are_valid = booked.chain([cost]).flatten().all(UnitCost::is_valid);
        InvalidData::unless(are_valid, "a cost is out of range")
    }
}
