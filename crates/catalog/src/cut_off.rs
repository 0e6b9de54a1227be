//! What a lane does with scarce things while it cannot ask the other lanes.

use std::collections::BTreeMap;

use money::Currency;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A kind of thing that must not be spent twice.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum RightKind {
    /// A promotion with a limit for the whole store.
    Offer,
    /// A promotion with a limit per customer.
    CustomerLimit,
    /// A single-use coupon.
    Coupon,
    Voucher,
    /// A gift card or a credit note.
    StoredValue,
    Points,
    /// Credit on a customer's account, if debts are limited.
    Account,
    /// The refund of goods on a receipt.
    Refund,
    /// A person's daily limit for refunds without a receipt.
    UnreceiptedRefund,
    /// A piece with a serial number.
    Serial,
    /// Stock of an item that a customer has ordered.
    Stock,
    /// What cards may pay while the acquirer cannot be reached. No manager can be asked for it.
    OfflineCards,
    /// A suspended sale that is partly paid, or another lane's open sale.
    Sale,
}

/// What a lane does once it has spent its own share.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CutOffRule {
    Refuse,
    /// Refuse, unless a manager takes the risk.
    Manager,
    /// The store takes the risk.
    Accept,
}

/// The risks that a store takes while a lane is cut off.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CutOffPolicy {
    /// By default offers are refused; customer limits, vouchers, serial numbers, stock and offline cards are
    /// accepted; the rest needs a manager.
    pub rules: BTreeMap<RightKind, CutOffRule>,
    /// The most that one lane risks on a business day, in minor units. The default is about 1,000 dollars.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub risk_max_minor: Option<u32>,
    /// Whether a single-use coupon is refused while head office cannot say that no other store has it. By default it is
    /// accepted, and counts as a risk.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub coupons_need_head_office: bool,
}

impl CutOffPolicy {
    pub fn is_default(&self) -> bool {
        *self == CutOffPolicy::default()
    }

    pub fn rule(&self, kind: RightKind) -> CutOffRule {
        self.rules.get(&kind).copied().unwrap_or(match kind {
            RightKind::Offer => CutOffRule::Refuse,
            // Little is at stake, or the cashier has the thing in hand.
            RightKind::CustomerLimit
            | RightKind::Voucher
            | RightKind::Serial
            | RightKind::Stock
            | RightKind::OfflineCards => CutOffRule::Accept,
            _ => CutOffRule::Manager,
        })
    }

    pub fn risk_max(&self, currency: Currency) -> i64 {
        self.risk_max_minor
            .map_or_else(|| currency.like_dollars(1000), i64::from)
    }
}
