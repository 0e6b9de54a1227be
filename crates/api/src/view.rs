//! Everything a checkout window shows, as one value.

use catalog::Language;
use money::{Currency, Money};

use sale::{ApprovalAsked, Hint, LaneId, LocalTime, Register, StoreId, Totals, UsedUp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::LaneStatus;

/// Everything that the window of a lane shows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LaneView {
    pub store: StoreId,
    pub store_name: String,
    /// Rows under the store's name on a receipt.
    pub address: Vec<String>,
    /// Words at the end of a receipt; empty for none.
    pub receipt_footer: String,
    /// The text of a receipt's QR code, with `{receipt}` for its number; empty for none.
    pub receipt_qr: String,
    /// The language of papers.
    #[serde(default)]
    pub language: Language,
    pub lane: LaneId,
    pub lane_number: u32,
    pub lane_name: String,
    pub currency: Currency,
    pub now: LocalTime,
    pub register: Register,
    /// What the open cart costs now; none while no cart is open.
    pub totals: Option<Totals>,
    /// What the customer could still get for a little more, the nearest first.
    #[serde(default)]
    pub hints: Vec<Hint>,
    /// Promotions that the open cart would have but for their limits.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub used_up: Vec<UsedUp>,
    /// What the open cart would cost with the newest prices and promotions, where it has older ones.
    /// It gets them by itself as paying begins where that is less, and otherwise when it is asked for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub newest_total: Option<Money>,
    /// What the card terminal says about the payment in progress, such as "Enter PIN".
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub terminal_prompt: Option<String>,
    /// What cashiers ask others to approve, here first, then at other lanes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub approvals: Vec<ApprovalAsked>,
    /// The currencies of which cash is taken, besides the store's own.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub foreign_cash: Vec<Currency>,
    /// The names of the tax categories.
    pub taxes: std::collections::BTreeMap<catalog::TaxId, String>,
    pub status: LaneStatus,
}
