//! Balances that move between the stores of a chain: gift cards, and the points of customers whom head office has
//! published.
//!
//! A balance is in one store at a time, so that store spends it without the internet. When another store asks for
//! it, head office has it handed over. Both sides count all that ever went from one to the other, as the bounded
//! counters of Balegas et al. do: a message that is late, lost or repeated then creates nothing and loses nothing.

use catalog::{CustomerId, Reference};
use money::Currency;
use sale::{Receipt, Scarce, StoreId, customer_of_points, gift_card_key, gift_card_of, points_key};
use serde::{Deserialize, Serialize};

use crate::apply::Rules;
use crate::customers::stands_for;
use crate::store::{encode, row};
use crate::{Outcome, StoreView, Table, TableError};

/// All that has gone to or come from another store of one balance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transfer {
    /// See [`StoreView::chain_name`].
    pub balance: String,
    pub store: StoreId,
    /// In minor units or points.
    pub total: i64,
}

#[derive(Serialize)]
enum Key<'a> {
    Given(&'a str, StoreId),
    Taken(&'a str, StoreId),
    /// Numbers that a store gives out itself mean other people elsewhere.
    Published(&'a CustomerId),
}

fn name(currency: Currency, key: &str) -> String {
    format!("{currency}/{key}")
}

/// The chain's names of the balances that a receipt adds to.
pub fn balances_raised(receipt: &Receipt) -> Vec<String> {
    let cards = receipt.credit_moves().into_iter();
    let cards = cards.filter(|(key, added)| *added > 0 && gift_card_of(key).is_some());
    let earner = receipt
        .customer
        .iter()
        .filter(|_| receipt.totals.points_total() > 0);
    let refunded = receipt.points_spent().filter(|(_, points)| *points < 0);
    let points = earner
        .chain(refunded.map(|(customer, _)| customer))
        .map(points_key);
    let keys = cards.map(|(key, _)| key).chain(points);
    keys.map(|key| name(receipt.change.currency(), &key))
        .collect()
}

impl StoreView<'_> {
    /// The name by which all stores with this currency know a balance; `None` if it is this store's alone.
    pub fn chain_name(&self, what: &Scarce) -> Result<Option<String>, TableError> {
        let key = match what {
            Scarce::GiftCard(number) => gift_card_key(number),
            Scarce::Points(customer) => {
                let published = self
                    .tables
                    .get(Table::Transfer, &encode(&Key::Published(customer)))?;
                if published.is_none() || self.counts_to(customer)?.as_ref() != Some(customer) {
                    return Ok(None);
                }
                points_key(customer)
            }
            _ => return Ok(None),
        };
        Ok(Some(name(self.settings().currency, &key)))
    }

    /// What a name of the chain means here, and the key of its balance.
    fn named(&self, balance: &str) -> Result<Option<(Scarce, String)>, TableError> {
        let Some(key) = balance.strip_prefix(&name(self.settings().currency, "")) else {
            return Ok(None);
        };
        Ok(match (gift_card_of(key), customer_of_points(key)) {
            (Some(number), _) => Some((Scarce::GiftCard(number.to_owned()), key.to_owned())),
            (_, Some(id)) => {
                let key = points_key(&stands_for(self.tables, &id.into())?);
                Some((Scarce::Points(id.into()), key))
            }
            _ => None,
        })
    }
}

impl Rules<'_, '_> {
    pub(crate) fn note_published(&mut self, customer: &CustomerId) -> Result<(), TableError> {
        self.put(Table::Transfer, &encode(&Key::Published(customer)), &true)
    }

    /// Adds what is new in `take`, then gives away whatever no lane holds of the balances in `give`.
    pub(crate) fn transfer(
        &mut self,
        take: &[Transfer],
        give: &[Transfer],
    ) -> Result<Outcome, TableError> {
        for one in take {
            let counter = encode(&Key::Taken(&one.balance, one.store));
            let before: i64 = row(self.tables, Table::Transfer, &counter)?.unwrap_or(0);
            if let Some((_, key)) = StoreView::new(self.tables).named(&one.balance)?
                && one.total > before
            {
                self.add_credit(
                    &key,
                    one.total - planted::instead("balance-taken-twice", 0, before),
                )?;
                self.put(Table::Transfer, &counter, &one.total)?;
            }
        }
        let given = give.iter().map(|one| self.give(one));
        Ok(Outcome::Given(given.collect::<Result<_, _>>()?))
    }

    fn give(&mut self, asked: &Transfer) -> Result<Transfer, TableError> {
        let store = StoreView::new(self.tables);
        let counter = encode(&Key::Given(&asked.balance, asked.store));
        let mut total: i64 = row(self.tables, Table::Transfer, &counter)?.unwrap_or(0);
        if let Some((what, key)) = store.named(&asked.balance)?
            && store.chain_name(&what)?.is_some()
        {
            let units = store.free(&store.escrow(&what)?)?;
            if units > 0 {
                total = total.saturating_add(units);
                self.add_credit(&key, planted::instead("balance-given-and-kept", 0, -units))?;
                self.put(Table::Transfer, &counter, &total)?;
            }
        }
        Ok(Transfer {
            total,
            ..asked.clone()
        })
    }

    fn add_credit(&mut self, key: &str, units: i64) -> Result<(), TableError> {
        let held: i64 = row(self.tables, Table::Credit, key.as_bytes())?.unwrap_or(0);
        self.put(Table::Credit, key.as_bytes(), &held.saturating_add(units))
    }
}
