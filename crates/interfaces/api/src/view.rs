//! The state that the checkout window displays.

use catalog::{Language, Locale, Permission, Role};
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
    #[serde(flatten)]
    pub settings: catalog::WindowSettings,
    /// Whether the store has a mail server for receipts.
    pub can_email: bool,
    /// The language of printed documents.
    #[serde(default)]
    pub language: Language,
    /// The store's country, which determines the formats of dates, times and amounts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub country: Option<catalog::CountryCode>,
    pub lane: LaneId,
    pub lane_number: u32,
    pub lane_name: String,
    pub currency: Currency,
    /// The most that this lane may accept per business day without the store's confirmation.
    pub daily_risk_limit: Money,
    pub now: LocalTime,
    pub register: Register,
    /// The name of the open cart's customer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customer_name: Option<String>,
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
    /// How this lane's most recent approval request ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub closed_approval: Option<Box<model::ClosedApproval>>,
    /// The foreign currencies that the store accepts as cash.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub foreign_cash: Vec<Currency>,
    pub tenders: crate::TenderOptions,
    /// What is left of the store's limit on offline card payments. It is set only while this lane's terminal cannot
    /// reach the bank.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub offline_cards_left: Option<Money>,
    #[serde(default)]
    pub has_scale: bool,
    /// The keys that the register would refuse now, with the reasons.
    #[serde(default)]
    pub keys: model::Keys,
    /// The names of the tax categories.
    pub taxes: std::collections::BTreeMap<catalog::TaxId, String>,
    pub status: LaneStatus,
}

impl LaneView {
    /// Returns the minimum role for an action in this store.
    pub fn required_role(&self, action: Permission) -> Role {
        let changed = self.settings.permissions.get(&action).copied();
        changed.unwrap_or_else(|| action.default_role())
    }

    pub fn locale(&self) -> Locale {
        Locale::new(self.language, self.country)
    }

    pub fn has_printer(&self) -> bool {
        let printer = self.status.printer.as_ref();
        printer.is_some_and(|printer| printer.name.is_some())
    }
}
