//! The self-contained record of a paid sale.

use catalog::pricing::TrackedPromotions;
use catalog::{BookVersion, CustomerId, EmployeeId};
use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    BusinessDay, CartId, Fund, Line, LocalTime, OverrideReason, PostVoid, PresentedCoupon,
    PrintedCoupon, ReceiptId, Tender, Terms, Totals, is_default,
};

/// A self-contained receipt that can be printed without the catalog.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Receipt {
    /// `<lane number>-<sequence number>`. Unique in the store, because lane numbers are never reused.
    pub id: ReceiptId,
    pub cart: CartId,
    pub lane_name: String,
    pub store_name: String,
    pub cashier: EmployeeId,
    pub cashier_name: String,
    pub customer: Option<CustomerId>,
    pub day: BusinessDay,
    pub opened_at: LocalTime,
    /// The time at which prices were computed.
    pub priced_at: LocalTime,
    pub book: BookVersion,
    /// The caller's own reference, if the cart was opened with one.
    pub reference: Option<String>,
    /// Lines that were not voided, in order.
    pub lines: Vec<Line>,
    pub totals: Totals,
    pub tenders: Vec<Tender>,
    pub change: Money,
    #[serde(default, skip_serializing_if = "is_default")]
    pub detail: ReceiptDetail,
}

impl Receipt {
    /// Returns a line's price after discounts, excluding added tax and deposit.
    pub fn line_price(&self, number: u32) -> Option<Money> {
        let total = self
            .totals
            .lines
            .iter()
            .find(|total| total.line == number)?;
        let minor = total
            .extended
            .minor()
            .saturating_sub(total.discount.minor());
        Some(Money::from_minor(minor, total.extended.currency()))
    }
}

/// Optional receipt data that most receipts do not have.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ReceiptDetail {
    /// The store mark: four characters that identify the issuing store.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub store: String,
    /// The secret part of the barcode. `None` in training mode.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secret: Option<String>,
    /// Notes on the sale.
    pub notes: Vec<String>,
    /// Everything that affected the price, other than the lines.
    #[serde(skip_serializing_if = "is_default")]
    pub terms: Terms,
    /// The coupons that were redeemed. The customer keeps any others.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub coupons_used: Vec<PresentedCoupon>,
    /// The coupons issued for a future purchase.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub coupons_printed: Vec<PrintedCoupon>,
    /// The stamp cards and allowances that this receipt counts toward.
    #[serde(skip_serializing_if = "is_default")]
    pub tracked: TrackedPromotions,
    /// The funds that paid for the sold lines, unless they are simply the receipt's own payments. Read them
    /// with [`Receipt::funding`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub funding: Option<Vec<Fund>>,
    /// The positions of the tenders that another drawer took, or this one before its last count. They count from 1.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub in_other_drawers: Vec<u32>,
    /// The points that the returned items had earned, by the customer who earned them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub points_lost: Vec<(CustomerId, i64)>,
    /// What is left of each store credit that was spent, by the index of its last tender.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub credit_left: Vec<(usize, Money)>,
    /// See [`Receipt::line_costs`]. The local API omits it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub costs: Vec<(u32, Vec<Option<i64>>)>,
    /// Set if someone allowed a refund to a tender other than the original one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refund_override: Option<OverrideReason>,
    /// Set if this receipt voids another one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub voids: Option<Box<PostVoid>>,
    /// The number of the receipt that voided this one. Not set in this receipt's own journal entry.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub voided_by: Option<ReceiptId>,
    /// Whether this is a training receipt rather than a real one.
    #[serde(skip_serializing_if = "is_default")]
    pub training: bool,
}

impl Receipt {
    /// Returns the item and the quantity of each line that was sold.
    pub fn sold_quantities(&self) -> Vec<(catalog::ItemId, money::Quantity)> {
        let sold = self
            .lines
            .iter()
            .filter(|line| line.detail.returned.is_none());
        sold.map(|line| (line.item.clone(), line.quantity))
            .collect()
    }
}
