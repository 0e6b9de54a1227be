//! Searches and edits the chain's customers on behalf of an operator. The audit log gets only their numbers.

use std::collections::BTreeMap;

use catalog::{Customer, CustomerField, CustomerId};
use ledger::CustomerRecord;
use model::PurchaseHistory;
use money::Currency;

use super::{Directory, Stored, decode, load, not_found};
use crate::sql::{Cbor, Tx, params};
use crate::{HeadOffice, HqError, Result};

/// The number of merges that are followed. Concurrent merges can form a cycle.
const MERGE_DEPTH_MAX: usize = 16;

/// A customer, with their purchases in all stores.
#[derive(Clone, Debug)]
pub struct ChainCustomer {
    pub customer: Customer,
    /// The customer's number, followed by the numbers that were merged into it.
    pub numbers: Vec<CustomerId>,
    pub history: PurchaseHistory,
}

/// Loads a customer, following merges. Returns `None` if the number is unknown or erased.
fn resolve(tx: &Tx<'_>, id: &CustomerId) -> Result<Option<Stored>> {
    let mut found = load(tx, id)?;
    for _ in 0..MERGE_DEPTH_MAX {
        match found
            .as_ref()
            .and_then(|it| it.record.merged_into().first())
        {
            Some(into) => found = load(tx, into)?,
            None => break,
        }
    }
    Ok(found.filter(|it| !it.record.is_erased()))
}

fn describe(tx: &Tx<'_>, id: &CustomerId, currency: Currency) -> Result<Option<ChainCustomer>> {
    let Some(customer) = resolve(tx, id)?.and_then(|it| it.record.customer()) else {
        return Ok(None);
    };
    let id = &customer.id;
    let sql = "SELECT DISTINCT a.customer FROM merged_customer a
               JOIN merged_customer b ON b.store = a.store AND b.family = a.family
               WHERE b.customer = $1 AND a.customer <> $1";
    let mut numbers = vec![id.clone()];
    for alias in tx.query(sql, params![id.0], |row| row.get(0).map(CustomerId))? {
        if resolve(tx, &alias)?.is_some_and(|it| it.record.id == *id) {
            numbers.push(alias);
        }
    }
    let sql = "SELECT history FROM customer_total WHERE customer = $1 AND currency = $2";
    let mut history = PurchaseHistory::default();
    for Cbor(part) in tx.fetch(sql, params![id.0, currency.code()])? {
        history.merge(part);
    }
    Ok(Some(ChainCustomer {
        customer,
        numbers,
        history,
    }))
}

impl HeadOffice {
    /// Returns up to `limit` records whose numbers follow `after`, including aliases and erased customers.
    pub async fn customer_records_after(
        &self,
        after: String,
        limit: usize,
    ) -> Result<Vec<CustomerRecord>> {
        let sql = "SELECT v.record FROM customer c JOIN customer_version v ON v.version = c.version
                   WHERE c.customer > $1 ORDER BY c.customer LIMIT $2";
        self.read(move |tx| {
            tx.query(sql, params![after, limit], |row| {
                decode(&row.get::<Vec<u8>>(0)?)
            })
        })
        .await
    }

    /// Looks up a customer, following merges. Only purchases in `currency` are counted.
    pub async fn chain_customer(
        &self,
        id: CustomerId,
        currency: Currency,
    ) -> Result<Option<ChainCustomer>> {
        self.read(move |tx| describe(tx, &id, currency)).await
    }

    /// Writes some of a customer's fields. Returns `false` if the number of a new customer is already in use.
    /// It is safe to repeat.
    pub async fn save_customer(
        &self,
        id: CustomerId,
        is_new: bool,
        fields: BTreeMap<CustomerField, String>,
        actor: String,
        now_ms: u64,
    ) -> Result<bool> {
        self.write(move |tx| {
            Directory::write(tx, now_ms, |directory| {
                let old = load(tx, &id)?;
                let known = old.as_ref().and_then(|it| it.record.customer());
                if known.is_some_and(|it| {
                    fields
                        .iter()
                        .all(|(field, text)| it.field_text(*field) == *text)
                }) {
                    return Ok(true);
                }
                let mut record = match &old {
                    Some(_) if is_new => return Ok(false),
                    Some(old) => old.record.clone(),
                    None if is_new => CustomerRecord::new(id.clone(), None),
                    None => return Err(not_found(&id)),
                };
                if !fields
                    .iter()
                    .all(|(field, text)| record.write(*field, text, now_ms))
                {
                    return Err(HqError::Invalid(
                        "a field is invalid, or the customer was erased".to_owned(),
                    ));
                }
                directory.save(old.as_ref(), &record)?;
                crate::audit::record(tx, &actor, "save-customer", &id.0, now_ms).map(|()| true)
            })
        })
        .await
    }

    /// Makes `from` an alias of `into`. Stores move the purchases and balances as they connect. It is safe to
    /// repeat.
    pub async fn merge_customers(
        &self,
        from: CustomerId,
        into: CustomerId,
        actor: String,
        now_ms: u64,
    ) -> Result<()> {
        self.write(move |tx| {
            Directory::write(tx, now_ms, |directory| {
                let find = |id| resolve(tx, id)?.ok_or_else(|| not_found(id));
                let from = find(&from)?;
                let into = find(&into)?;
                let mut alias = from.record.clone();
                let mut kept = into.record.clone();
                if alias.id == kept.id {
                    return Ok(());
                }
                kept.absorb(&mut alias, now_ms);
                directory.save(Some(&from), &alias)?;
                directory.save(Some(&into), &kept)?;
                let detail = format!("{} into {}", alias.id, kept.id);
                crate::audit::record(tx, &actor, "merge-customers", &detail, now_ms)
            })
        })
        .await
    }

    /// Records that an operator is about to see or export customers' details.
    pub async fn audit_customer_access(
        &self,
        action: &'static str,
        detail: String,
        actor: String,
        now_ms: u64,
    ) -> Result<()> {
        self.write(move |tx| crate::audit::record(tx, &actor, action, &detail, now_ms))
            .await
    }
}
