//! The messages about stock between a store and head office.
//!
//! The store reports the results of its ledger, so head office repeats none of its rules.

use catalog::ItemId;
use model::{
    BusinessDay, ChainStore, PurchaseOrder, RecentDemand, StockDayTotals, StockInStore,
    StockTransfer,
};
use money::Unit;
use serde::{Deserialize, Serialize};

/// The maximum number of levels, and of days, in one report.
pub const HQ_STOCK_ROWS_MAX: usize = 1000;
/// The maximum number of transfers in one message.
pub const HQ_STOCK_TRANSFERS_MAX: usize = 8;
/// The maximum number of purchase orders in one message.
pub const HQ_STOCK_ORDERS_MAX: usize = 2;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HqStockRequest {
    /// Reports changes, and asks for the transfers in which another store has taken a step.
    Report(HqStockReport),
    /// Asks for the chain's other stores.
    Stores,
    /// Asks for an item's stock in other stores.
    LookUp(ItemId),
}

/// The rows that have changed since the store's previous report.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqStockReport {
    /// Identifies everything that the lane has reported so far. It is below 2^63.
    pub token: u64,
    pub levels: Vec<HqStockLevel>,
    pub days: Vec<(BusinessDay, StockDayTotals)>,
    pub transfers: Vec<StockTransfer>,
    pub orders: Vec<PurchaseOrder>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub labels: Option<Box<model::WaitingLabels>>,
    /// For each day that was closed twice, the lane whose close the store kept. The order of the store's log decides
    /// this, and the journals do not show it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub valid_closes: Vec<(model::BusinessDay, model::LaneId)>,
    /// Whether the lane has no further changes to report.
    pub is_complete: bool,
}

/// An item's stock. Quantities are in thousandths of `unit`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqStockLevel {
    pub item: ItemId,
    pub unit: Unit,
    pub stock: model::StockValue,
    /// The average quantity sold per day in recent weeks.
    pub daily_milli: i64,
    pub demand: RecentDemand,
}

/// The response to an [`HqStockRequest`]. Fields that the request did not ask for are empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqStockResponse {
    /// The token of the store's previous report, or 0. If the lane did not send that token, then another lane
    /// has reported since or head office was restored, and the lane reports everything again.
    pub previous_token: u64,
    pub transfers: Vec<StockTransfer>,
    /// The orders that head office has placed, until the store reports them.
    pub orders: Vec<PurchaseOrder>,
    pub stores: Vec<ChainStore>,
    pub levels: Vec<StockInStore>,
}
