//! Voids of completed receipts, including duplicates.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{OverrideReason, PresentedCoupon, Receipt, ReceiptId};

/// A second receipt for the same sale.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DuplicateReceipt {
    pub receipt: ReceiptId,
    /// The receipt that remains.
    pub first: ReceiptId,
    /// The 1-based positions of the tenders other than cash that brought no money of their own, because the other receipt
    /// has them too, or they were handed back.
    pub unpaid: Vec<u32>,
    /// The part of the cash for which the same is true, in minor units.
    pub missing_cash_minor: i64,
}

/// A copy of a sale that is on hold, although another lane has taken the sale over or completed it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObsoleteTicket {
    pub ticket: String,
    /// The number of the lane that has continued the sale.
    pub to: u32,
    /// The number of lines that the two copies share.
    pub lines_taken: usize,
}

impl Receipt {
    /// Whether this receipt voids a duplicate. Such a void does not affect the drawer.
    pub fn voids_duplicate(&self) -> bool {
        self.detail
            .voids
            .as_ref()
            .is_some_and(|voids| voids.duplicate_of.is_some())
    }

    /// Whether this is a void, or has returns other than bottles. Such a receipt cannot be voided.
    pub fn is_void_or_return(&self) -> bool {
        let mut lines = self.lines.iter();
        self.detail.voids.is_some()
            || lines.any(|line| line.detail.returned.is_some() && !line.is_bottle_return())
    }
}

/// The details of a void, including the receipt being voided.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PostVoid {
    /// The number of the original receipt.
    pub receipt: ReceiptId,
    pub reason: OverrideReason,
    /// The single-use coupons and vouchers redeemed on the original receipt. The void makes them usable
    /// again.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub released: Vec<String>,
    /// The coupons issued on the original receipt. The void revokes them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub coupons: Vec<PresentedCoupon>,
    /// If the voided receipt was a duplicate, the receipt that it duplicated. Such a void moves no money. See
    /// `sale::void_duplicate`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub duplicate_of: Option<ReceiptId>,
}
