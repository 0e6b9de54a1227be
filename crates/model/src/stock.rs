//! Stock movements.

use catalog::{ItemId, Permission};
use money::Quantity;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Event, Line, Receipt, SaleEvent, StockEvent};

/// The item id of lines that were sold as a custom amount.
pub const CUSTOM_AMOUNT_ID: &str = "custom-amount";

/// A stock movement other than a sale.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum StockOperation {
    /// A delivery.
    Receive {
        /// A reference such as the delivery note number.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        reference: Option<String>,
    },
    /// A physical count. The quantity is the total on hand, and may be 0.
    Count,
    /// A manual adjustment. A negative quantity reduces stock.
    Adjust { reason: String },
    TransferIn {
        /// The store that sent the items.
        from: String,
    },
    TransferOut {
        /// The store that receives the items.
        to: String,
    },
}

impl StockOperation {
    pub fn permission(&self) -> Permission {
        match self {
            StockOperation::Receive { .. } => Permission::ReceiveStock,
            StockOperation::Count => Permission::CountStock,
            StockOperation::Adjust { .. } => Permission::AdjustStock,
            StockOperation::TransferIn { .. } | StockOperation::TransferOut { .. } => {
                Permission::TransferStock
            }
        }
    }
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
        match detail.kit.as_slice() {
            [] => vec![StockMove {
                item: &self.item,
                lot: detail.marks.lot.as_deref().filter(|_| detail.by_lot),
                milli,
            }],
            parts => parts
                .iter()
                .map(|part| StockMove {
                    item: &part.item,
                    lot: None,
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
}

impl Event {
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
            _ => Vec::new(),
        }
    }
}
