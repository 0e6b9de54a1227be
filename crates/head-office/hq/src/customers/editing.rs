//! Searches and edits the chain's customers on behalf of an operator. The audit log gets only their numbers.

use std::collections::{BTreeMap, BTreeSet};

use admin::{Access, Actor, AdminRefusal, customer_rules};
use catalog::{Customer, CustomerField, CustomerId, RecordId};
use itertools::Itertools;
use ledger::CustomerRecord;
use model::{PurchaseHistory, Refusal};
use money::Currency;

use super::{Directory, Stored, decode, load, not_found};
use crate::access::{RequestOrigin, require_access};
use crate::sharing::balances::record_merge;
use crate::sharing::holdings::erasure_refusal;
use crate::sql::{Cbor, Tx, params};
use crate::{HeadOffice, HqError, Result};

/// The store under which head office records its own merges, which no store has journaled yet.
const HEAD_OFFICE: ledger::StoreId = ledger::StoreId([0; 16]);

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
    let record_of = |number: &CustomerId| load(tx, number).map(|found| found.map(|it| it.record));
    let found = load(tx, &ledger::survivor(&with_number(tx, id)?, record_of)?)?;
    Ok(found.filter(|it| !it.record.is_erased()))
}

/// Returns an id as it is, and turns a mere number into the id of the only store's customer who has it.
pub(super) fn with_number(tx: &Tx<'_>, number: &CustomerId) -> Result<CustomerId> {
    if number.is_from_a_store() || !number.is_valid() || load(tx, number)?.is_some() {
        return Ok(number.clone());
    }

    let in_stores = NumberedInStores::load(tx, [number])?;
    let only = in_stores.with(number).iter().exactly_one();
    Ok(only.unwrap_or(number).clone())
}

/// Returns whether a store has issued a card with a number. Other stores would take it for a new customer's.
fn is_on_a_stores_card(tx: &Tx<'_>, number: &CustomerId) -> Result<bool> {
    if !number.is_valid() {
        return Ok(false);
    }

    let in_stores = NumberedInStores::load(tx, [number])?;
    Ok(!in_stores.with(number).is_empty())
}

/// The customers to whom stores have given some numbers.
pub(super) struct NumberedInStores(BTreeMap<String, Vec<CustomerId>>);

impl NumberedInStores {
    /// Reads them in one pass over the directory, because no index finds a prefix in every database.
    pub fn load<'a>(
        tx: &Tx<'_>,
        numbers: impl IntoIterator<Item = &'a CustomerId>,
    ) -> Result<NumberedInStores> {
        let wanted = BTreeSet::from_iter(numbers.into_iter().map(|it| it.0.as_str()));
        let pattern = CustomerId::prefix_for(wanted.iter().exactly_one().unwrap_or(&"%")) + "%";

        let sql = "SELECT customer FROM customer WHERE customer LIKE $1";
        let mut ids = tx.query(sql, params![pattern], CustomerId)?;
        ids.retain(|id| wanted.contains(id.number()));

        let numbered = ids
            .into_iter()
            .into_group_map_by(|id| id.number().to_owned());
        Ok(NumberedInStores(numbered.into_iter().collect()))
    }

    pub fn with(&self, number: &CustomerId) -> &[CustomerId] {
        self.0.get(&number.0).map_or(&[], Vec::as_slice)
    }
}

/// Returns a customer's number, followed by the numbers that were merged into it.
pub(crate) fn numbers_of(tx: &Tx<'_>, id: &CustomerId) -> Result<Vec<CustomerId>> {
    let sql = "SELECT DISTINCT a.customer FROM merged_customer a
               JOIN merged_customer b ON b.store = a.store AND b.family = a.family
               WHERE b.customer = $1 AND a.customer <> $1";
    id.with_aliases(|number| {
        let mut aliases = Vec::new();
        for alias in tx.query(sql, params![number], CustomerId)? {
            if resolve(tx, &alias)?.is_some_and(|it| it.record.id == *id) {
                aliases.push(alias.0);
            }
        }
        Ok(aliases)
    })
}

fn refused(refusal: Refusal) -> HqError {
    HqError::Refused(Box::new(AdminRefusal::rule("", refusal)))
}

/// Returns whether a customer has these values, and no others.
fn has_only(customer: &Customer, fields: &BTreeMap<CustomerField, String>) -> bool {
    let wanted = |field| fields.get(field).map_or("", String::as_str);
    CustomerField::ALL
        .iter()
        .all(|field| customer.field_text(*field) == wanted(field))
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
            tx.fetch(sql, params![after, limit])?
                .into_iter()
                .map(decode)
                .collect()
        })
        .await
    }

    /// Looks up a customer, following merges. Only purchases in `currency` are counted.
    pub async fn chain_customer(
        &self,
        id: CustomerId,
        currency: Currency,
    ) -> Result<Option<ChainCustomer>> {
        self.read(move |tx| {
            let Some(customer) = resolve(tx, &id)?.and_then(|it| it.record.customer()) else {
                return Ok(None);
            };

            let id = &customer.id;
            let numbers = numbers_of(tx, id)?;
            let sql = "SELECT history FROM customer_total WHERE customer = $1 AND currency = $2";
            let mut history = PurchaseHistory::default();
            for Cbor(part) in tx.fetch(sql, params![id.0, currency])? {
                history.merge(part);
            }
            Ok(Some(ChainCustomer {
                customer,
                numbers,
                history,
            }))
        })
        .await
    }

    /// Records that an operator is about to see or export customers' details.
    pub async fn audit_customer_access(
        &self,
        action: &'static str,
        detail: String,
        actor: Actor,
        now_ms: u64,
    ) -> Result<()> {
        require_access(&actor, Access::CUSTOMERS)?;

        self.write(move |tx| tx.audit(&actor.name, action, &detail, now_ms))
            .await
    }
}

impl api::request::directory::Handler for HeadOffice {
    type Caller = RequestOrigin;
    type Error = HqError;

    /// Adds or edits a customer, by the same rules as a register. It is safe to repeat.
    async fn save(
        &self,
        origin: &RequestOrigin,
        id: CustomerId,
        is_new: bool,
        fields: BTreeMap<CustomerField, String>,
    ) -> Result<()> {
        let RequestOrigin { actor, now_ms } = origin.clone();
        self.write(move |tx| {
            Directory::write(tx, now_ms, |directory| {
                let id = if is_new {
                    id.clone()
                } else {
                    with_number(tx, &id)?
                };
                let old = load(tx, &id)?;
                let known = old.as_ref().and_then(|it| it.record.customer());
                let decided = if is_new {
                    // A repeated request finds exactly the customer that it would create.
                    let is_taken = match &known {
                        Some(known) => !has_only(known, &fields),
                        None => is_on_a_stores_card(tx, &id)?,
                    };
                    let is_erased = old.is_some() && known.is_none();
                    customer_rules::new_customer_fields(&id, is_taken, is_erased, &fields)
                } else {
                    customer_rules::changed_customer_fields(
                        known.as_ref().ok_or_else(|| not_found(&id))?,
                        &fields,
                    )
                };
                let values = decided.map_err(refused)?;
                if values.is_empty() || (is_new && known.is_some()) {
                    return Ok(());
                }

                let new = || CustomerRecord::new(id.clone(), None);
                let mut record = old.as_ref().map_or_else(new, |old| old.record.clone());
                for (field, text) in &values {
                    let is_written = record.write(*field, text, now_ms);
                    debug_assert!(is_written, "the fields were validated");
                }
                directory.save(old.as_ref(), &record)?;
                tx.audit(&actor.name, "save-customer", &id.0, now_ms)
            })
        })
        .await
    }

    /// Makes `from` an alias of `into`. Stores move the purchases and balances as they connect. It is safe to
    /// repeat.
    async fn merge(
        &self,
        origin: &RequestOrigin,
        from: CustomerId,
        into: CustomerId,
    ) -> Result<()> {
        let RequestOrigin { actor, now_ms } = origin.clone();
        self.write(move |tx| {
            Directory::write(tx, now_ms, |directory| {
                let find = |id| resolve(tx, id)?.ok_or_else(|| not_found(id));
                let from = find(&from)?;
                let into = find(&into)?;
                let mut alias = from.record.clone();
                let mut kept = into.record.clone();
                match customer_rules::check_merge(&alias.id, &kept.id) {
                    // The request was repeated.
                    Err(Refusal::SameCustomer { .. }) => return Ok(()),
                    decided => decided.map_err(refused)?,
                }

                kept.absorb(&mut alias, now_ms);
                directory.save(Some(&from), &alias)?;
                directory.save(Some(&into), &kept)?;
                record_merge(tx, HEAD_OFFICE, &alias.id.0, &kept.id.0)?;

                let detail = format!("{} into {}", alias.id, kept.id);
                tx.audit(&actor.name, "merge-customers", &detail, now_ms)
            })
        })
        .await
    }

    /// Erases a customer here and, as they connect, in all stores, unless they owe money. It is safe to repeat.
    async fn erase(&self, origin: &RequestOrigin, id: CustomerId) -> Result<()> {
        let RequestOrigin { actor, now_ms } = origin.clone();
        self.write(move |tx| {
            let id = with_number(tx, &id)?;
            Directory::write(tx, now_ms, |directory| {
                // A merged number keeps its own copy of the details.
                let mut numbers = Vec::new();
                if let Some(current) = resolve(tx, &id)? {
                    if let Some(refusal) = erasure_refusal(tx, None, &current.record.id)? {
                        return Err(refused(refusal));
                    }
                    numbers = numbers_of(tx, &current.record.id)?;
                }
                if !numbers.contains(&id) {
                    numbers.push(id.clone());
                }

                for number in &numbers {
                    let old = load(tx, number)?.ok_or_else(|| not_found(number))?;
                    let mut record = old.record.clone();
                    record.erase();
                    directory.save(Some(&old), &record)?;
                }
                Ok(())
            })?;
            tx.audit(&actor.name, "erase-customer", &id.0, now_ms)
        })
        .await
    }
}
