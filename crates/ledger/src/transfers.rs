//! Balances that move between the stores in a chain: gift card balances, and the points of any customer whose
//! record was published by head office.
//!
//! A balance lives in one store at a time, which lets that store spend it without an internet connection.
//! When another store requests the balance, head office arranges a transfer. Both stores track the cumulative
//! amount transferred, as in the bounded counters of Balegas et al. A late, lost or repeated message can
//! therefore neither create nor destroy value.

use catalog::{CustomerId, Reference};
use model::{
    LimitedResource, Receipt, StoreId, gift_card_key, parse_gift_card_key, parse_points_key,
    points_key,
};
use money::Currency;
use serde::{Deserialize, Serialize};

use crate::apply::Rules;
use crate::customers::resolve_merged;
use crate::store::{encode, row};
use crate::{Outcome, StoreView, Table, TableError};

/// The cumulative amount transferred to or from another store for one balance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transfer {
    /// The balance's chain-wide name. See [`StoreView::chain_wide_name`].
    pub balance: String,
    pub store: StoreId,
    /// The amount in minor units or points.
    pub total: i64,
}

#[derive(Serialize)]
enum Key<'a> {
    Sent(&'a str, StoreId),
    Received(&'a str, StoreId),
    /// Marks a customer whose number was assigned by head office. Only such numbers identify the same person
    /// in every store.
    Published(&'a CustomerId),
}

fn qualified_name(currency: Currency, key: &str) -> String {
    format!("{currency}/{key}")
}

/// Returns the chain-wide names of the balances that a receipt increases, with the amounts added. A name may
/// occur more than once. Receipts and transfers are the only sources of a balance.
pub fn credited_balances(receipt: &Receipt) -> Vec<(String, i64)> {
    let cards = receipt.credit_changes().into_iter();
    let cards = cards.filter(|(key, _)| parse_gift_card_key(key).is_some());
    let earned = (receipt.customer.iter()).map(|earner| (earner, receipt.totals.points_total()));
    let lost = (receipt.detail.points_lost.iter()).map(|(customer, points)| (customer, *points));
    let restored = (receipt.points_spent().chain(lost))
        .map(|(customer, points)| (customer, points.saturating_neg()));
    let points = (earned.chain(restored)).map(|(customer, points)| (points_key(customer), points));
    let credited = cards.chain(points).filter(|(_, added)| *added > 0);
    credited
        .map(|(key, added)| (qualified_name(receipt.change.currency(), &key), added))
        .collect()
}

impl StoreView<'_> {
    /// Returns the name that identifies a balance across all stores that use the same currency, or `None` if
    /// the balance is local to this store.
    pub fn chain_wide_name(
        &self,
        resource: &LimitedResource,
    ) -> Result<Option<String>, TableError> {
        let key = match resource {
            LimitedResource::GiftCard(number) => gift_card_key(number),
            LimitedResource::Points(customer) => {
                let published = self
                    .tables
                    .get(Table::Transfer, &encode(&Key::Published(customer)))?;
                if published.is_none()
                    || self.attributed_customer(customer)?.as_ref() != Some(customer)
                {
                    return Ok(None);
                }
                points_key(customer)
            }
            _ => return Ok(None),
        };
        Ok(Some(qualified_name(self.settings().currency, &key)))
    }

    /// Resolves a chain-wide balance name to the local resource and its balance key.
    fn resolve_balance(
        &self,
        balance: &str,
    ) -> Result<Option<(LimitedResource, String)>, TableError> {
        let Some(key) = balance.strip_prefix(&qualified_name(self.settings().currency, "")) else {
            return Ok(None);
        };
        Ok(match (parse_gift_card_key(key), parse_points_key(key)) {
            (Some(number), _) => Some((LimitedResource::GiftCard(number.into()), key.to_owned())),
            (_, Some(id)) => {
                let key = points_key(&resolve_merged(self.tables, &id.into())?);
                Some((LimitedResource::Points(id.into()), key))
            }
            _ => None,
        })
    }
}

impl Rules<'_, '_> {
    pub(crate) fn mark_published(&mut self, customer: &CustomerId) -> Result<(), TableError> {
        self.put_row(Table::Transfer, &encode(&Key::Published(customer)), &true)
    }

    /// Credits any new amounts in `incoming`, then sends the unreserved part of each balance in `outgoing`.
    pub(crate) fn transfer(
        &mut self,
        incoming: &[Transfer],
        outgoing: &[Transfer],
    ) -> Result<Outcome, TableError> {
        self.restore_transfers(incoming, &[])?;
        let sent = outgoing.iter().map(|one| self.send_balance(one));
        let sent: Vec<Transfer> = sent.collect::<Result<_, _>>()?;
        if incoming.iter().chain(&sent).any(|one| one.total > 0) {
            self.record_decision(crate::Decision::Transferred {
                received: incoming.to_vec(),
                sent: sent.clone(),
            })?;
        }
        Ok(Outcome::Transferred(sent))
    }

    /// Raises the cumulative amounts to these totals, and adjusts each balance by the increase.
    pub(crate) fn restore_transfers(
        &mut self,
        received: &[Transfer],
        sent: &[Transfer],
    ) -> Result<(), TableError> {
        let received = received
            .iter()
            .map(|one| (one, Key::Received(&one.balance, one.store), 1));
        let sent = sent
            .iter()
            .map(|one| (one, Key::Sent(&one.balance, one.store), -1));
        for (one, counter, sign) in received.chain(sent) {
            let counter = encode(&counter);
            let before: i64 = row(self.tables, Table::Transfer, &counter)?.unwrap_or(0);
            if let Some((_, key)) = StoreView::new(self.tables).resolve_balance(&one.balance)?
                && one.total > before
            {
                let before = failpoints::instead("transfer-credited-twice", 0, before);
                self.add_credit(&key, one.total.saturating_sub(before) * sign)?;
                self.put_row(Table::Transfer, &counter, &one.total)?;
            }
        }
        Ok(())
    }

    fn send_balance(&mut self, request: &Transfer) -> Result<Transfer, TableError> {
        let store = StoreView::new(self.tables);
        let counter = encode(&Key::Sent(&request.balance, request.store));
        let mut total: i64 = row(self.tables, Table::Transfer, &counter)?.unwrap_or(0);
        if let Some((resource, key)) = store.resolve_balance(&request.balance)?
            && store.chain_wide_name(&resource)?.is_some()
            // A missing lane may have spent the balance, and another store would not know to cap that risk.
            && store.missing_lanes()?.is_empty()
        {
            let units = store.available_units(&store.escrow(&resource)?)?;
            if units > 0 {
                total = total.saturating_add(units);
                self.add_credit(&key, failpoints::instead("transfer-not-debited", 0, -units))?;
                self.put_row(Table::Transfer, &counter, &total)?;
            }
        }
        Ok(Transfer {
            total,
            ..request.clone()
        })
    }

    fn add_credit(&mut self, key: &str, units: i64) -> Result<(), TableError> {
        let held: i64 = row(self.tables, Table::Credit, key.as_bytes())?.unwrap_or(0);
        self.put_row(Table::Credit, key.as_bytes(), &held.saturating_add(units))
    }
}
