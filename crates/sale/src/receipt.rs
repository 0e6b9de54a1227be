//! A receipt: everything about a paid sale, complete without any other data.

use catalog::{BookVersion, CustomerId, EmployeeId};
use money::Money;
use promotions::TrackedPromotions;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::terms::is_plain;
use crate::{
    BusinessDay, CartId, HandedCoupon, Line, LocalTime, OverrideReason, PostVoid, PrintedCoupon,
    Refund, Signature, Tender, Terms, Totals,
};

/// A receipt, complete: it can be printed without a catalog.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Receipt {
    /// `<lane number>-<running number>`, unique in the store: a lane number is never used again.
    pub id: String,
    pub cart: CartId,
    pub lane_name: String,
    pub store_name: String,
    pub cashier: EmployeeId,
    pub cashier_name: String,
    pub customer: Option<CustomerId>,
    pub day: BusinessDay,
    pub opened_at: LocalTime,
    /// The moment that prices were computed for.
    pub priced_at: LocalTime,
    pub book: BookVersion,
    /// The caller's own reference, if the cart was opened with one.
    pub reference: Option<String>,
    /// Lines that were not voided, in order.
    pub lines: Vec<Line>,
    pub totals: Totals,
    pub tenders: Vec<Tender>,
    pub change: Money,
    #[serde(default, skip_serializing_if = "ReceiptDetail::is_plain")]
    pub detail: ReceiptDetail,
}

/// Data that few receipts have.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ReceiptDetail {
    /// Four letters that tell the papers of its store apart from those of others.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub store: String,
    /// The secret letters in its barcode; none in training.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secret: Option<String>,
    /// Notes on the sale.
    pub notes: Vec<String>,
    /// What affected its price besides its lines.
    #[serde(skip_serializing_if = "is_plain")]
    pub terms: Terms,
    /// The coupons that it used up; the customer keeps the others.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub coupons_used: Vec<HandedCoupon>,
    /// The coupons for next time that it issued.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub coupons_printed: Vec<PrintedCoupon>,
    /// The stamp cards and allowances that it counts towards.
    #[serde(skip_serializing_if = "is_plain")]
    pub tracked: TrackedPromotions,
    /// Refunds to tenders of earlier receipts other than cards, whose tenders say it themselves.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub refunds: Vec<Refund>,
    /// The points that customers lose because goods of another store came back. For its own, a store has the receipt.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub points_lost: Vec<(CustomerId, i64)>,
    /// Who allowed a refund in another way than it was paid.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refund_otherwise: Option<OverrideReason>,
    /// The receipt that it voids.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub voids: Option<Box<PostVoid>>,
    /// The number of the receipt that voided this one. Not set in this receipt's own journal entry.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub voided_by: Option<String>,
    /// Whether it was made in training, and is not a real receipt.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub training: bool,
    /// Its signature, if the lane has a signing device. In the journal it is always due, because the signature
    /// follows the receipt.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub signature: Option<Signature>,
}

impl ReceiptDetail {
    pub fn is_plain(&self) -> bool {
        *self == ReceiptDetail::default()
    }
}
