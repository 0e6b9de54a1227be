//! Customer accounts.

use catalog::CustomerId;

use crate::{CustomerEvent, Event, Line, Receipt, Tender};

/// Distinguishes account keys from store credit numbers, which never start with this prefix.
const KEY_PREFIX: &str = "account:";

/// The value used as the item id, department and code on an account payment line. No real item uses this
/// value.
pub const ACCOUNT_PAYMENT_ID: &str = "account";

/// Returns the key of a customer's account balance, for use with `sale::StoreQueries::credit_minor`.
pub fn account_balance_key(customer: &CustomerId) -> String {
    format!("{KEY_PREFIX}{customer}")
}

impl Receipt {
    /// Returns the changes this receipt makes to customers' debts, in minor units. Payments are negative.
    pub fn account_changes(&self) -> impl Iterator<Item = (&CustomerId, i64)> {
        let bought = self.tenders.iter().filter_map(|tender| match tender {
            Tender::Account { customer, amount } => Some((customer, amount.minor())),
            _ => None,
        });
        let paid = self.lines.iter().filter_map(|line| {
            let customer = line.detail.account.as_ref()?;
            Some((customer, line.loaded_minor().saturating_neg()))
        });
        bought.chain(paid)
    }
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
        unreceipted.is_some_and(|of| of.from == crate::Returner::BottleReturn)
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

impl Event {
    /// Whether this event changes customer data, which every lane needs.
    pub fn changes_customers(&self) -> bool {
        matches!(
            self,
            Event::Customer(CustomerEvent::CustomerSaved { .. })
                | Event::Customer(CustomerEvent::CustomersMerged { .. })
                | Event::Customer(CustomerEvent::CustomerErased { .. })
        )
    }
}
