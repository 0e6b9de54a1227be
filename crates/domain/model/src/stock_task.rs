//! Stock work that is requested in the back office.

use catalog::{DepartmentId, Item, ItemId, Permission};
use money::UnitCost;
use serde::{Deserialize, Serialize};

use crate::{
    BusinessDay, LaneId, OrderStage, StockOperation, StockTransferAction, SupplierInvoice,
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WorksheetKind {
    /// A count of whichever items are entered.
    ShelfCount,
    /// A count of every item in a department, or in the store.
    FullCount(Option<DepartmentId>),
    Delivery,
    SupplierReturn,
    /// A return to a supplier of goods that have already left stock.
    SupplierCredit,
    /// A purchase order, which moves no stock.
    Order,
    Transfer(StockTransferAction),
}

impl WorksheetKind {
    pub fn permission(&self) -> Permission {
        match self {
            Self::ShelfCount | Self::FullCount(_) => Permission::CountStock,
            Self::Delivery | Self::Order => Permission::ReceiveStock,
            Self::SupplierReturn | Self::SupplierCredit => Permission::AdjustStock,
            Self::Transfer(_) => Permission::TransferStock,
        }
    }

    /// Returns whether this is a count that is incomplete without the item.
    pub fn covers(&self, item: &Item) -> bool {
        matches!(self, Self::FullCount(only) if only.as_ref().is_none_or(|id| *id == item.department))
    }

    /// Returns the operation that posts the lines, if goods go between the store and a supplier.
    pub fn supplier_operation(&self, reference: Option<String>) -> Option<StockOperation> {
        match self {
            Self::Delivery => Some(StockOperation::Receive { reference }),
            Self::SupplierReturn => Some(StockOperation::ReturnToSupplier { reference }),
            Self::SupplierCredit => Some(StockOperation::SupplierCredit { reference }),
            Self::ShelfCount | Self::FullCount(_) | Self::Order | Self::Transfer(_) => None,
        }
    }

    /// Returns whether the lines have a supplier's costs.
    pub fn has_costs(&self) -> bool {
        matches!(
            self,
            Self::Delivery | Self::SupplierReturn | Self::SupplierCredit | Self::Order
        )
    }

    pub fn is_count(&self) -> bool {
        matches!(self, Self::ShelfCount | Self::FullCount(_))
    }
}

/// A request from the back office to a lane.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StockTask {
    /// Receives, counts or adjusts one item at once.
    Move(StockOperation, StockTaskLine),
    /// Starts a worksheet. One that answers a transfer starts with that transfer's lines.
    Start {
        kind: WorksheetKind,
        name: String,
    },
    /// Starts a count or a delivery with the lines of a file.
    Fill {
        kind: WorksheetKind,
        name: String,
        lines: Vec<StockTaskLine>,
    },
    /// Starts the draft of a purchase order.
    Order {
        supplier: String,
        lines: Vec<StockTaskLine>,
    },
    SetOrderStage {
        sheet: String,
        stage: OrderStage,
    },
    /// Emails the order on this worksheet to its supplier.
    EmailOrder(String),
    /// Starts a delivery for an order.
    Receive {
        order: String,
    },
    /// Records or removes the invoice of a delivery, or the credit note of a return.
    SetInvoice {
        sheet: String,
        invoice: Option<SupplierInvoice>,
    },
    /// Replaces the lines of some items on a worksheet. A quantity of zero removes an item.
    Set {
        sheet: String,
        lines: Vec<StockTaskLine>,
    },
    /// Adds lines to a worksheet, and keeps those that it has.
    Extend {
        sheet: String,
        lines: Vec<StockTaskLine>,
    },
    /// Adds a line to a worksheet. `replaces` removes the earlier lines of the same item and lot.
    Add {
        sheet: String,
        line: StockTaskLine,
        replaces: bool,
    },
    SetRemoved {
        sheet: String,
        line: String,
        is_removed: bool,
    },
    SetDiscarded {
        sheet: String,
        is_discarded: bool,
    },
    Post {
        sheet: String,
        zeroes_uncounted: bool,
        /// The day on which a delivery arrived or a return left, if it was not today.
        day: Option<BusinessDay>,
    },
    /// Makes the barcodes of these labels known to all registers, before the labels are printed.
    RegisterLabels(Vec<catalog::ShelfLabel>),
    /// Records that these labels are on the shelves. Guaranteed items are left out, because theirs must be scanned.
    MarkLabels(Vec<catalog::ShelfLabel>),
    /// Records that the label with this barcode has been scanned at its shelf.
    HangLabel(catalog::Gtin),
    /// Restates deliveries, returns to suppliers or adjustments.
    Correct(Vec<StockCorrection>),
    /// Compensates for the movements that one task wrote to a lane's journal.
    Undo {
        lane: LaneId,
        first: u64,
        last: u64,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StockTaskLine {
    pub item: ItemId,
    pub lot: Option<String>,
    /// The quantity in thousandths of the item's unit.
    pub milli: i64,
    pub cost: Option<UnitCost>,
    /// The ordered item instead of which this one was delivered.
    #[serde(default)]
    pub substitutes: Option<ItemId>,
}

impl StockTaskLine {
    /// Creates a line without a lot.
    pub fn new(item: ItemId, milli: i64, cost: Option<UnitCost>) -> StockTaskLine {
        StockTaskLine {
            item,
            lot: None,
            milli,
            cost,
            substitutes: None,
        }
    }
}

/// The true figures of a [`crate::StockMovement`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StockCorrection {
    pub document: String,
    /// The quantity in thousandths of the item's unit, without a sign. The movement keeps its direction.
    pub milli: i64,
    pub cost: Option<UnitCost>,
    pub day: BusinessDay,
}
