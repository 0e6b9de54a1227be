//! Refunds, and the tenders that they go back to.

use money::Money;
use schemars::JsonSchema;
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

/// A tender that the open sale can be refunded to now.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RefundOption {
    /// See [`crate::Tender::kind`].
    pub kind: String,
    /// The amount that is refunded unless the cashier enters another. Always positive.
    pub amount: Money,
}
