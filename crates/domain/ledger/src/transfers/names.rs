//! The names under which balances move between stores.

use model::{Account, DatedPostings, Posting, StoreId};

/// Something that lives in one store of a chain at a time. `Display` gives its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, derive_more::Display)]
pub enum ChainBalance<'a> {
    #[display("{currency}/gift:{number}")]
    GiftCard { currency: &'a str, number: &'a str },
    #[display("{currency}/points:{customer}")]
    Points {
        currency: &'a str,
        customer: &'a str,
    },
    /// A negative points balance. Cumulative amounts only grow, so a debt moves under a name of its own.
    #[display("{currency}/owed:{customer}")]
    PointsOwed {
        currency: &'a str,
        customer: &'a str,
    },
    /// The amount that a customer owes on account.
    #[display("{currency}/account:{customer}")]
    Account {
        currency: &'a str,
        customer: &'a str,
    },
    /// The one use of a coupon or voucher. The key is one of [`model::Receipt::single_use_ids`].
    #[display("once/{_0}")]
    SingleUse(&'a str),
    /// The right to refund the unreturned units of the receipt with this full code, from its remaining funding.
    #[display("receipt/{_0}")]
    Receipt(&'a str),
}

impl<'a> ChainBalance<'a> {
    pub fn parse(name: &'a str) -> Option<ChainBalance<'a>> {
        Some(match name.split_once('/')? {
            ("once", key) => ChainBalance::SingleUse(key),
            ("receipt", code) => ChainBalance::Receipt(code),
            (currency, _) if currency.len() != 3 || !currency.is_ascii() => return None,
            (currency, key) => match key.split_once(':')? {
                ("gift", number) => ChainBalance::GiftCard { currency, number },
                ("points", customer) => ChainBalance::Points { currency, customer },
                ("owed", customer) => ChainBalance::PointsOwed { currency, customer },
                ("account", customer) => ChainBalance::Account { currency, customer },
                _ => return None,
            },
        })
    }

    /// Returns the currency code of the stores that share this balance, if it is money or points.
    pub fn currency(self) -> Option<&'a str> {
        match self {
            ChainBalance::GiftCard { currency, .. }
            | ChainBalance::Points { currency, .. }
            | ChainBalance::PointsOwed { currency, .. }
            | ChainBalance::Account { currency, .. } => Some(currency),
            ChainBalance::SingleUse(_) | ChainBalance::Receipt(_) => None,
        }
    }

    /// Returns the posting of a store that receives `units` from `other`, if the balance is money or points. For
    /// the sender, `units` is negative.
    pub fn posting(self, other: StoreId, units: i64) -> Option<Posting> {
        let points = |customer: &str, units| {
            let own = Account::Points(customer.into());
            Posting::new(own, Account::OtherStorePoints(other), units)
        };
        Some(match self {
            ChainBalance::GiftCard { number, .. } => {
                let own = Account::GiftCard(number.into());
                Posting::new(own, Account::OtherStore(other), units)
            }
            ChainBalance::Account { customer, .. } => {
                let own = Account::Receivable(customer.into());
                Posting::new(own, Account::OtherStoreDebts(other), units.saturating_neg())
            }
            ChainBalance::Points { customer, .. } => points(customer, units),
            ChainBalance::PointsOwed { customer, .. } => points(customer, units.saturating_neg()),
            ChainBalance::SingleUse(_) | ChainBalance::Receipt(_) => return None,
        })
    }
}

/// Returns the names of the balances that these postings change, with the amounts added. A name may occur more
/// than once. A store can hand over no more than the positive amounts plus what it has received.
pub fn balance_changes(dated: &DatedPostings) -> Vec<(String, i64)> {
    let Some(currency) = dated.currency.as_ref().map(|currency| currency.code()) else {
        return Vec::new();
    };

    let debits = dated.postings.iter().flat_map(Posting::debits);
    let changes = debits.filter_map(|(account, debit)| {
        let balance = match account {
            Account::GiftCard(number) => ChainBalance::GiftCard {
                currency,
                number: number.expose(),
            },
            // The write-off of erased customers belongs to none of them.
            Account::Points(id) | Account::Receivable(id) if id.0.is_empty() => return None,
            Account::Points(id) if debit < 0 => ChainBalance::Points {
                currency,
                customer: &id.0,
            },
            Account::Points(id) if debit > 0 => ChainBalance::PointsOwed {
                currency,
                customer: &id.0,
            },
            Account::Receivable(id) => ChainBalance::Account {
                currency,
                customer: &id.0,
            },
            _ => return None,
        };
        let added = match balance {
            ChainBalance::PointsOwed { .. } => debit,
            _ => account.class().balance_of(debit),
        };
        (added != 0).then(|| (balance.to_string(), added))
    });
    changes.collect()
}
