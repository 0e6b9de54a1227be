//! The acquirer's final results of card payments that a terminal approved offline.

use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::card::escape_transaction_id;
use crate::{BusinessDay, truncate_text};

/// The outcome of the payment with this merchant reference.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CardResult {
    pub reference: String,
    pub outcome: CardOutcome,
}

/// The outcome of an offline payment. Each variant supersedes the earlier ones, so outcomes may be repeated and
/// may arrive in any order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CardOutcome {
    /// No result has arrived within a day.
    Overdue,
    /// The issuer declined the payment. The acquirer may still retry it.
    Declined { reason: String },
    Approved {
        /// The acquirer's id for the payment.
        psp_reference: String,
        amount: Money,
    },
    /// The payment was canceled, has expired or could not be captured, whether or not it had been approved.
    Withdrawn { reason: String },
}

impl CardOutcome {
    /// Returns the position among the variants. An outcome supersedes those with a lower one.
    pub fn precedence(&self) -> u32 {
        match self {
            CardOutcome::Overdue => 0,
            CardOutcome::Declined { .. } => 1,
            CardOutcome::Approved { .. } => 2,
            CardOutcome::Withdrawn { .. } => 3,
        }
    }

    pub fn supersedes(&self, earlier: Option<&CardOutcome>) -> bool {
        Some(self.precedence()) > earlier.map(CardOutcome::precedence)
    }

    /// Removes anything that looks like a card number and truncates long text.
    pub fn sanitized(mut self) -> CardOutcome {
        match &mut self {
            CardOutcome::Overdue => {}
            CardOutcome::Declined { reason } | CardOutcome::Withdrawn { reason }
                if catalog::code_contains_card_data(reason) =>
            {
                *reason = "Refused".to_owned();
            }
            CardOutcome::Declined { reason } | CardOutcome::Withdrawn { reason } => {
                *reason = truncate_text(reason)
            }
            CardOutcome::Approved { psp_reference, .. } => {
                *psp_reference = escape_transaction_id(psp_reference);
            }
        }
        self
    }
}

/// A change in what is known about an offline payment. Negative amounts reverse earlier ones.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CardWriteOff {
    pub reference: String,
    pub terminal: String,
    /// The business day of the payment.
    pub paid_on: BusinessDay,
    /// The amount to write off.
    pub amount: Money,
    /// The amount that is no longer pending, because it was charged, declined or refunded. It is in minor units.
    pub resolved_minor: i64,
}

/// The number and the total of a store's offline payments that have no result yet.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OfflineExposure {
    pub payments: u32,
    pub minor: i64,
}
