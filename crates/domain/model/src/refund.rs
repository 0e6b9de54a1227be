//! Refunds, and the tenders that they go back to.

use catalog::TenderKind;
use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A tender that the open sale can be refunded to now.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RefundOption {
    pub kind: TenderKind,
    /// The amount that is refunded unless the cashier enters another. Always positive.
    pub amount: Money,
}
