//! Products that come in variants, such as a shirt in several colors and sizes.
//!
//! Each variant is an item with its own codes, price and stock. A product has no record of its own.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::item::text_id;

text_id!(
    /// The id that all variants of a product share.
    ProductId
);

/// An item's place in a product.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Variant {
    pub product: ProductId,
    /// The product's name.
    pub name: String,
    /// Each option's name and value, such as `Size` and `XL`. A name is empty if an import did not state it.
    pub options: Vec<(String, String)>,
    /// Variants are listed in this order.
    pub position: u32,
}

impl Variant {
    /// Returns the options' values: `Blue, XL`.
    pub fn label(&self) -> String {
        Vec::from_iter(self.options.iter().map(|(_, value)| value.as_str())).join(", ")
    }

    /// Returns the item's default name: `Shirt, Blue, XL`.
    pub fn description(&self) -> String {
        format!("{}, {}", self.name, self.label())
    }
}
