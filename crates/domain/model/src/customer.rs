//! Customer accounts, and the parts of a customer that journals may hold.

use std::collections::BTreeMap;

use catalog::{CustomerField, CustomerId, WITHHELD};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize, Serializer};

use crate::{Event, Line, Returner};

/// Distinguishes account keys from store credit numbers, which never start with this prefix.
const KEY_PREFIX: &str = "account:";

/// The value used as the item id, department and code on an account payment line. No real item uses this
/// value.
pub const ACCOUNT_PAYMENT_ID: &str = "account";

/// Returns the key of a customer's account balance, for use with `sale::StoreQueries::credit_minor`.
pub fn account_balance_key(customer: &CustomerId) -> String {
    format!("{KEY_PREFIX}{customer}")
}

/// Returns the customer id in a key created by [`account_balance_key`].
pub fn parse_account_balance_key(key: &str) -> Option<&str> {
    key.strip_prefix(KEY_PREFIX)
}

impl Line {
    /// Whether this line is a gift card load or an account payment. Such lines cannot be discounted, changed
    /// or returned.
    pub fn is_non_merchandise(&self) -> bool {
        self.detail.gift_card.is_some() || self.detail.account.is_some()
    }

    /// Whether this line refunds a deposit for returned bottles.
    pub fn is_bottle_return(&self) -> bool {
        let unreceipted = self.unreceipted_return();
        unreceipted.is_some_and(|of| of.from == Returner::BottleReturn)
    }

    /// Returns the amount this line adds to a gift card or account, in minor units. Negative when voiding a
    /// receipt.
    pub fn loaded_minor(&self) -> i64 {
        let price = self.unit_price.minor();
        match self.detail.returned {
            None => price,
            Some(_) => price.saturating_neg(),
        }
    }
}

/// A reason to review a customer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CustomerConcern {
    /// This other customer is probably the same person.
    DuplicateOf(CustomerId),
}

/// Serializes a customer's fields without the personal details. Doing this here means that no code path can
/// write them to a journal.
pub(crate) fn withhold_details<S: Serializer>(
    fields: &BTreeMap<CustomerField, String>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_map(fields.iter().map(|(field, text)| {
        let is_withheld = field.is_personal() && !text.is_empty();
        (field, if is_withheld { WITHHELD } else { text })
    }))
}

impl Event {
    /// Whether this event changes customer data, which every lane needs.
    pub fn changes_customers(&self) -> bool {
        matches!(self, Event::Customer(_))
    }
}
