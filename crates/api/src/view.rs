//! The state that the checkout window displays.

use catalog::Language;
use money::{Currency, Money};

use model::{
    ApprovalRequest, Hint, LaneId, LocalTime, Register, StoreId, Totals, UnavailablePromotion,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::LaneStatus;

/// A snapshot of everything a lane's window displays.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LaneView {
    pub store: StoreId,
    pub store_name: String,
    /// The lines printed under the store's name on a receipt.
    pub address: Vec<String>,
    /// The text at the end of a receipt. May be empty.
    pub receipt_footer: String,
    /// The template for a receipt's QR code. `{receipt}` is replaced with its barcode value. If the template
    /// is empty, no QR code is printed.
    pub receipt_qr: String,
    /// The language of printed documents.
    #[serde(default)]
    pub language: Language,
    pub lane: LaneId,
    pub lane_number: u32,
    pub lane_name: String,
    pub currency: Currency,
    /// The most that this lane may accept per business day without the store's confirmation.
    pub daily_risk_limit: Money,
    pub now: LocalTime,
    pub register: Register,
    /// The open cart's current totals, or `None` if no cart is open.
    pub totals: Option<Totals>,
    /// Promotions that the customer could get by buying a little more, closest first.
    #[serde(default)]
    pub hints: Vec<Hint>,
    /// Promotions that match the open cart but cannot be applied because of their limits.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unavailable_promotions: Vec<UnavailablePromotion>,
    /// What the open cart would cost with the latest prices and promotions. Set only if the cart uses older
    /// prices.
    ///
    /// At payment, a lower total is applied automatically. A higher total is applied only on request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub newest_total: Option<Money>,
    /// The card terminal's current prompt, such as "Enter PIN".
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub terminal_prompt: Option<String>,
    /// Pending approval requests. This lane's requests come first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub approvals: Vec<ApprovalRequest>,
    /// The foreign currencies that the store accepts as cash.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub foreign_cash: Vec<Currency>,
    /// The names of the tax categories.
    pub taxes: std::collections::BTreeMap<catalog::TaxId, String>,
    pub status: LaneStatus,
}
