//! The lists that the back office and the HTTP API show.

use catalog::ItemId;
use model::{ChainStore, StockTransfer};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum StockListKind {
    /// The chain's other stores and the open transfers.
    Transfers,
    /// The items and lots whose latest count cannot be trusted.
    Recounts,
    /// The items at or below their minimum stock level.
    Low,
}

/// One of the lists in [`StockListKind`]. The fields of the other lists are empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StockList {
    pub stores: Vec<ChainStore>,
    pub outgoing: Vec<StockTransfer>,
    pub incoming: Vec<StockTransfer>,
    pub items: Vec<ListedStock>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ListedStock {
    pub item: ItemId,
    pub description: String,
    pub lot: Option<String>,
    /// The stock on hand and the minimum stock level, in thousandths of the item's unit.
    pub milli: i64,
    pub min_milli: Option<i64>,
}
