//! The keys that a register would accept now. `sale::keys` computes them, and the window draws them.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{RefundOption, Refusal};

/// What the register would refuse in its current state. A key that is not listed is accepted, or leads to a
/// question or an approval.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Keys {
    pub refused: Vec<RefusedKey>,
    /// The tenders that the open sale can be refunded to. Empty unless it owes the customer money.
    pub refunds: Vec<RefundOption>,
    /// Whether any promotion depends on the tender.
    pub has_tender_prices: bool,
    /// The amount that an EBT payment would cover now, if the store accepts EBT.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ebt_eligible: Option<money::Money>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RefusedKey {
    /// The name of a command, the kind of a tender, `save-quote` or `save-order`.
    pub key: String,
    /// Set if the key is refused for this line only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<u32>,
    pub refusal: Refusal,
}

impl Keys {
    /// Returns the reason why a key is refused while `line` is selected.
    pub fn refusal(&self, key: &str, line: Option<u32>) -> Option<&Refusal> {
        let applies =
            |one: &&RefusedKey| one.key == key && (one.line.is_none() || one.line == line);
        self.refused.iter().find(applies).map(|one| &one.refusal)
    }
}
