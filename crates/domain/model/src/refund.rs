//! Refunds, and the tenders that they go back to.

use money::Money;
use serde::{Deserialize, Serialize};

/// The refund methods, in order of precedence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum RefundMethod {
    Ebt,
    Card,
    StandaloneCard,
    Custom,
    Account,
    GiftCard,
    StoreCredit,
    Points,
    Cash,
}

impl RefundMethod {
    /// Returns the tender kind used for this refund method. See [`crate::Tender::kind`].
    pub fn tender_kind(self) -> &'static str {
        self.into()
    }

    /// Whether this method is tied to a specific person or card. If so, each original tender needs its own
    /// refund.
    pub fn is_personal(self) -> bool {
        matches!(
            self,
            RefundMethod::Ebt
                | RefundMethod::Card
                | RefundMethod::StandaloneCard
                | RefundMethod::Custom
                | RefundMethod::Account
                | RefundMethod::Points
        )
    }
}

/// A tender that the open sale can be refunded to now.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefundOption {
    /// See [`crate::Tender::kind`].
    pub kind: String,
    /// The amount that is refunded unless the cashier enters another. Always positive.
    pub amount: Money,
}
