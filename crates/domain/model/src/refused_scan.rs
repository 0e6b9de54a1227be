//! Scans that did not add an item to the sale.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The maximum number of refused scans that a cart keeps.
pub const REFUSED_SCANS_MAX: usize = 99;

/// A scan that was refused, although the customer may still have the item. A sale cannot be paid until each
/// of these is sold or dismissed. Every scan is an entry of its own, even if its code repeats.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RefusedScan {
    /// The code of an item, or a product barcode. Any other text may be a secret, so the lane keeps neither it nor
    /// the reason, and this is empty.
    pub code: String,
    /// The explanation that the cashier was shown.
    pub reason: String,
    /// Whether the code is missing from the catalog.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unknown: bool,
    /// Whether the cashier chose a product and then moved on without choosing its variant. `code` is then that of any
    /// variant, and selling any of them settles the scan.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_variant: bool,
}
