//! The effects of the shelf price guarantee (P17) on sales, and the labels that a store has yet to put up.

use catalog::ItemId;
use money::{Money, UnitPrice};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The ways in which a line's shelf label differs from the price book.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ShelfTerms {
    /// The price in the price book, if the label holds the line below it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub waiting_price: Option<Money>,
    /// The sale price on the label. It applies even if its promotion no longer does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sale_price: Option<Money>,
    /// The name of the discount that makes up for that promotion.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub discount_name: String,
}

impl ShelfTerms {
    /// The promotion id of the discount that honors a sale label.
    pub const PROMOTION_ID: &str = "shelf-price";
}

/// An item that sells for less than it should, until its new label is scanned.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WaitingLabel {
    pub item: ItemId,
    pub description: String,
    /// The price that the registers charge because of the label on the shelf.
    pub charged: UnitPrice,
    /// The price on the new label.
    pub due: UnitPrice,
    /// Whether the regular price has risen above the label's.
    pub is_raised: bool,
    /// The ids of the label's promotions, if its sale has been ended or reduced.
    pub promotions: Vec<String>,
    /// The item's part of [`WaitingLabels::cost`].
    pub cost: Money,
}

/// A store's waiting labels at one moment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WaitingLabels {
    /// The moment by the store's clock, in Unix milliseconds.
    pub at_ms: u64,
    /// The last publication that the store had applied.
    pub publication: u64,
    /// Whether the store has the guarantee in any category.
    pub is_guaranteed: bool,
    pub count: usize,
    /// The labels, starting with those that have cost the most. A report has at most [`WaitingLabels::REPORTED_MAX`].
    pub labels: Vec<WaitingLabel>,
    /// How much less customers have paid in the last [`WaitingLabels::COST_DAYS`] days because labels were waiting.
    pub cost: Money,
}

impl WaitingLabels {
    pub const COST_DAYS: i32 = 28;
    pub const REPORTED_MAX: usize = 1000;
}
