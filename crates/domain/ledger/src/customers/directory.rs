//! The customer directory: one mergeable record per customer, kept outside the journals and the Raft log.
//!
//! A hash chain cannot forget anything, so it never holds a customer's details. Lanes exchange these records
//! directly with their peers and with head office. [`CustomerRecord::merge`] is commutative, associative and
//! idempotent, so all copies converge in any order and without a quorum.
//!
//! - For each field, the last write wins.
//! - An erasure removes all fields and wins over every write, even a later one. The number is never reused.
//! - The buyers on a customer's invoices never change, and outlive an erasure, because tax law requires keeping them.
//! - Stores may merge the same customers in different directions. They all settle on the same [`survivor`].
//!
//! A lane serves its directory as [`Table::Customer`] of the tentative state. The committed state has no such
//! rows, so `apply` cannot depend on them.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{Customer, CustomerField, CustomerId, Record, RecordId, Reference};
use model::{CustomerEvent, InvoiceParty, KeptBuyer, PurchaseHistory};
use serde::{Deserialize, Serialize};

use crate::state::store::{decode, encode};
use crate::state::tables::key_after;
use crate::{Edit, Result, StoreId, StoreView, Table};

/// The maximum size of an encoded record.
pub const CUSTOMER_RECORD_BYTES_MAX: usize = 64 * 1024;
const NUMBER_BYTES_MAX: usize = 256;
/// The maximum number of customers that one number is recorded as merged into. More than one is possible only
/// if the merges were concurrent.
const MERGES_MAX: usize = 8;
/// The maximum number of customers that are visited when following merges.
const VISITED_MAX: usize = 64;
/// How far in the future a write may be dated. Any wrong clock passes, but a later write can always win.
const CLOCK_ERROR_MS_MAX: u64 = 1000 * 365 * 24 * 3_600_000;
/// The fields that a merge copies if the surviving customer has no value for them. Fields that affect prices
/// are never copied.
const MERGED_FIELDS: [CustomerField; 6] = [
    CustomerField::BillingAddress,
    CustomerField::BillingCountry,
    CustomerField::TaxNumber,
    CustomerField::Phone,
    CustomerField::Email,
    CustomerField::Birthday,
];

/// A position in head office's list of customer changes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct CustomerCursor {
    /// Increases whenever head office starts over, with an empty database or from a backup.
    pub generation: u64,
    pub change: u64,
}

/// A customer as head office last described them to this store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct ChainView {
    at: CustomerCursor,
    /// The [`CustomerRecord::content_digest`] of head office's copy.
    digest: u64,
    /// The purchases in all other stores.
    elsewhere: PurchaseHistory,
}

/// Everything that is known about one customer number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CustomerRecord {
    pub id: CustomerId,
    /// The store that created the customer, or `None` for head office.
    pub origin: Option<StoreId>,
    /// Each value with the time of its write, in Unix milliseconds. Equal times are ordered by value.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    fields: BTreeMap<CustomerField, (u64, String)>,
    /// The customers that this number is an alias of.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    merged_into: BTreeSet<CustomerId>,
    /// The customers that this number was merged into while they were merged into it. It is not their alias.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    outlived: BTreeSet<CustomerId>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_erased: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    chain: Option<ChainView>,
    /// The details with which this customer was invoiced, by [`model::Invoice::buyer_key`].
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    buyers: BTreeMap<String, KeptBuyer>,
}

/// Returns the first eight bytes of the BLAKE3 hash of `bytes`.
pub fn short_digest(bytes: &[u8]) -> u64 {
    let hash = blake3::hash(bytes);
    u64::from_be_bytes(std::array::from_fn(|at| hash.as_bytes()[at]))
}

/// Returns the key under which a record keeps a buyer.
pub fn buyer_key(buyer: &KeptBuyer) -> String {
    blake3::hash(&encode(buyer)).to_hex()[..32].to_owned()
}

/// Follows the directory's merges from `id`, and returns the number that survives them.
///
/// Concurrent merges can lead to several customers, or back to where they began. The lowest number from which no
/// merge leads further then survives, so every store and head office choose the same one.
pub fn survivor<E>(
    id: &CustomerId,
    mut load: impl FnMut(&CustomerId) -> Result<Option<CustomerRecord>, E>,
) -> Result<CustomerId, E> {
    let mut merges = BTreeMap::new();
    let mut pending = vec![id.clone()];
    while let Some(number) = pending.pop() {
        if !merges.contains_key(&number) && merges.len() < VISITED_MAX {
            let into = load(&number)?.map_or_else(BTreeSet::new, |record| record.merged_into);
            pending.extend(into.iter().cloned());
            merges.insert(number, into);
        }
    }

    let reach = |from: &CustomerId| {
        let mut reached = BTreeSet::new();
        let mut pending = Vec::from_iter(merges.get_key_value(from));
        while let Some((number, into)) = pending.pop() {
            if reached.insert(number) {
                pending.extend(into.iter().filter_map(|it| merges.get_key_value(it)));
            }
        }
        reached
    };
    let is_final = |number: &&CustomerId| reach(number).iter().all(|it| reach(it).contains(number));
    Ok(merges
        .keys()
        .find(is_final)
        .expect("merges end somewhere")
        .clone())
}

impl CustomerRecord {
    /// Creates a record without any fields.
    pub fn new(id: CustomerId, origin: Option<StoreId>) -> CustomerRecord {
        CustomerRecord {
            id,
            origin,
            fields: BTreeMap::new(),
            merged_into: BTreeSet::new(),
            outlived: BTreeSet::new(),
            is_erased: false,
            chain: None,
            buyers: BTreeMap::new(),
        }
    }

    pub fn to_bytes(&self) -> Vec<u8> {
        encode(self)
    }

    pub fn from_bytes(bytes: &[u8]) -> Result<CustomerRecord> {
        decode(bytes)
    }

    /// Returns whether a record from another machine is within the limits that a correct one keeps.
    pub fn is_valid(&self, now_ms: u64) -> bool {
        let is_number = |id: &CustomerId| {
            (1..=NUMBER_BYTES_MAX).contains(&id.0.len()) && !id.0.contains(char::is_control)
        };
        let mut scratch = Customer::new(self.id.clone());
        let are_fields_valid = self.fields.iter().all(|(field, (at_ms, text))| {
            *at_ms <= now_ms.saturating_add(CLOCK_ERROR_MS_MAX)
                && scratch.set_field(*field, text).is_ok()
                && scratch.field_text(*field) == *text
        });

        are_fields_valid
            && self
                .buyers
                .iter()
                .all(|(key, buyer)| *key == buyer_key(buyer))
            && (!self.is_erased || self.fields.is_empty())
            && self.merged_into.len().max(self.outlived.len()) <= MERGES_MAX
            && self.merged_into.is_disjoint(&self.outlived)
            && self
                .merged_into
                .union(&self.outlived)
                .chain([&self.id])
                .all(is_number)
            && self.to_bytes().len() <= CUSTOMER_RECORD_BYTES_MAX
    }

    /// Returns the customer's fields, or `None` if the customer was erased.
    pub fn customer(&self) -> Option<Customer> {
        let mut customer = Customer::new(self.id.clone());
        for (field, (_, text)) in &self.fields {
            // Values are validated when they are written or received.
            let _ = customer.set_field(*field, text);
        }
        (!self.is_erased).then_some(customer)
    }

    pub fn buyer(&self, key: &str) -> Option<&InvoiceParty> {
        self.buyers.get(key).map(|kept| &kept.party)
    }

    /// Returns the key under which this record has exactly these details.
    pub fn key_of_buyer(&self, buyer: &InvoiceParty) -> Option<&String> {
        self.buyers
            .iter()
            .find(|(_, known)| known.party == *buyer)
            .map(|(key, _)| key)
    }

    /// Whether more details could make the record too large, once those that other lanes add are merged into it.
    pub fn is_full(&self) -> bool {
        self.to_bytes().len() > CUSTOMER_RECORD_BYTES_MAX / 2
    }

    pub fn is_erased(&self) -> bool {
        self.is_erased
    }

    pub fn merged_into(&self) -> &BTreeSet<CustomerId> {
        &self.merged_into
    }

    /// Returns the time of the last write to a field, or 0 if it was never written.
    pub fn written_ms(&self, field: CustomerField) -> u64 {
        self.fields.get(&field).map_or(0, |(at_ms, _)| *at_ms)
    }

    /// Writes a field, so that it wins over the current value even if the clock is behind. Returns `false`
    /// if the value is invalid or the customer was erased.
    pub fn write(&mut self, field: CustomerField, text: &str, now_ms: u64) -> bool {
        let mut scratch = Customer::new(self.id.clone());
        if self.is_erased || scratch.set_field(field, text).is_err() {
            return false;
        }
        let at_ms = now_ms.max(self.written_ms(field).saturating_add(1));
        self.fields
            .insert(field, (at_ms, scratch.field_text(field)));
        true
    }

    pub fn erase(&mut self) {
        self.is_erased = true;
        self.fields.clear();
        if let Some(chain) = &mut self.chain {
            chain.elsewhere = PurchaseHistory::default();
        }
    }

    /// Records that this number is an alias of `into`.
    pub fn make_alias(&mut self, into: CustomerId) {
        self.add_merges([into], []);
    }

    /// Records that this number is the [`survivor`] of the merges that lead back to it.
    pub fn outlive_merges(&mut self) {
        self.add_merges([], self.merged_into.clone());
    }

    fn add_merges(
        &mut self,
        into: impl IntoIterator<Item = CustomerId>,
        outlived: impl IntoIterator<Item = CustomerId>,
    ) {
        self.outlived.extend(outlived);
        self.merged_into.extend(into);
        self.merged_into.retain(|id| !self.outlived.contains(id));

        for numbers in [&mut self.merged_into, &mut self.outlived] {
            while numbers.len() > MERGES_MAX {
                numbers.pop_last();
            }
        }
    }

    /// Makes another customer an alias of this one, and takes the contact details that this one lacks.
    pub fn absorb(&mut self, alias: &mut CustomerRecord, now_ms: u64) {
        for field in MERGED_FIELDS {
            let is_empty = self.fields.get(&field).is_none_or(|it| it.1.is_empty());
            if is_empty && let Some((_, text)) = alias.fields.get(&field) {
                self.write(field, text, now_ms);
            }
        }
        alias.make_alias(self.id.clone());
    }

    /// Adds everything that another copy of this record knows.
    pub fn merge(&mut self, other: CustomerRecord) {
        for (field, write) in other.fields {
            if self.fields.get(&field).is_none_or(|own| *own < write) {
                self.fields.insert(field, write);
            }
        }

        self.buyers.extend(other.buyers);

        self.add_merges(other.merged_into, other.outlived);

        // Head office decides the origin.
        let rank = |chain: &Option<ChainView>, origin| (chain.as_ref().map(|view| view.at), origin);
        if rank(&self.chain, self.origin) < rank(&other.chain, other.origin) {
            self.chain = other.chain;
            self.origin = other.origin;
        }

        if self.is_erased || other.is_erased {
            self.erase();
        }
    }

    /// Returns a digest of the parts that are the same in all stores.
    fn content_digest(&self) -> u64 {
        let merges = (&self.merged_into, &self.outlived);
        short_digest(&encode(&(
            &self.fields,
            merges,
            self.is_erased,
            &self.buyers,
        )))
    }

    /// Returns the generation of head office that has all of this record, or 0 if it has yet to be sent.
    pub fn sent_generation(&self) -> u64 {
        match &self.chain {
            Some(view) if view.digest == self.content_digest() => view.at.generation,
            _ => 0,
        }
    }

    /// Returns a store's record as head office keeps it. The store's idea of other stores' purchases is
    /// dropped, so that it cannot speak for them.
    pub fn into_shared(self, origin: Option<StoreId>) -> CustomerRecord {
        CustomerRecord {
            origin,
            chain: None,
            ..self
        }
    }

    /// Returns head office's record as it is sent to a store.
    pub fn for_store(mut self, at: CustomerCursor, elsewhere: PurchaseHistory) -> CustomerRecord {
        self.chain = Some(ChainView {
            at,
            digest: self.content_digest(),
            elsewhere,
        });
        self
    }
}

impl StoreView<'_> {
    /// Returns the directory's record for exactly this number.
    pub fn customer_record(&self, id: &CustomerId) -> Result<Option<CustomerRecord>> {
        self.row(Table::Customer, &id.0)
    }

    /// Returns the [`survivor`] of a number according to the directory. The journals may not agree yet.
    fn directory_survivor(&self, id: &CustomerId) -> Result<CustomerId> {
        survivor(id, |number| self.customer_record(number))
    }

    /// If the merges from `id` end in a cycle, returns the record of its survivor, which is no longer an alias.
    pub fn survivor_of_cycle(&self, id: &CustomerId) -> Result<Option<CustomerRecord>> {
        let record = self.customer_record(&self.directory_survivor(id)?)?;
        let mut record = record.filter(|it| !it.merged_into.is_empty());
        record.iter_mut().for_each(CustomerRecord::outlive_merges);
        Ok(record)
    }

    /// Returns an id as it is. Turns a mere number into the id of the store's own customer, or else of the only other
    /// one who has it.
    fn customer_with_number(&self, number: &CustomerId) -> Result<CustomerId> {
        if number.is_from_a_store() || self.has_row(Table::Customer, &number.0)? {
            return Ok(number.clone());
        }

        let own = (self as &dyn Reference).new_id::<CustomerId>(&number.0);
        if self.has_row(Table::Customer, &own.0)? {
            return Ok(own);
        }

        let following: Vec<CustomerRecord> = self.values_from(
            Table::Customer,
            CustomerId::prefix_for(&number.0).as_bytes(),
            2,
        )?;
        let mut others = following
            .into_iter()
            .map(|it| it.id)
            .filter(|id| id.number() == number.0);
        Ok(others
            .next()
            .filter(|_| others.next().is_none())
            .unwrap_or_else(|| number.clone()))
    }

    /// Looks up a customer by id or number, following merges. The tier includes upgrades by spend.
    pub fn resolve_customer(&self, number: &CustomerId) -> Result<Option<Customer>> {
        let Some(id) = self.attributed_customer(&self.customer_with_number(number)?)? else {
            return Ok(None);
        };
        let Some(mut customer) = self.customer_record(&id)?.and_then(|it| it.customer()) else {
            return Ok(None);
        };

        let tiers = &self.settings().tiers;
        if *tiers != catalog::TierThresholds::default() {
            let earned = tiers.tier_for(self.chain_history(&id)?.spent_minor);
            customer.tier = customer.tier.max(earned);
        }
        Ok(Some(customer))
    }

    /// Returns whether the customer with this number was erased, in this store or in another one.
    pub fn is_erased(&self, number: &CustomerId) -> Result<bool> {
        Ok(match self.attributed_customer(number)? {
            Some(id) => self.customer_record(&id)?.is_some_and(|it| it.is_erased),
            None => true,
        })
    }

    /// Returns a customer's purchases in this store, plus the last known ones in all other stores.
    pub fn chain_history(&self, id: &CustomerId) -> Result<PurchaseHistory> {
        let mut history = self.history(id)?;
        if let Some(view) = self.customer_record(id)?.and_then(|record| record.chain) {
            history.merge(view.elsewhere);
        }
        Ok(history)
    }

    /// Returns up to `limit` records whose numbers come after `after`, in order. They include aliases and
    /// erased customers.
    pub fn customer_records_after(
        &self,
        after: Option<&CustomerId>,
        limit: usize,
    ) -> Result<Vec<CustomerRecord>> {
        let from = after.map_or(Vec::new(), |id| key_after(&id.0));
        self.values_from(Table::Customer, &from, limit)
    }

    fn record_or_new(&self, id: &CustomerId, own: StoreId) -> Result<CustomerRecord> {
        let new = || CustomerRecord::new(id.clone(), Some(own));
        Ok(self.customer_record(id)?.unwrap_or_else(new))
    }

    /// Returns the records that carry out an event of the store `own`, and notes in the event which writes it
    /// replaces.
    pub fn records_for_event(
        &self,
        event: &mut CustomerEvent,
        own: StoreId,
        now_ms: u64,
    ) -> Result<Vec<CustomerRecord>> {
        Ok(match event {
            CustomerEvent::CustomerSaved {
                customer,
                created,
                fields,
                base,
                ..
            } => {
                let mut record = self.record_or_new(customer, own)?;
                for (field, text) in fields.iter() {
                    if !*created {
                        base.insert(*field, record.written_ms(*field));
                    }
                    record.write(*field, text, now_ms);
                }
                vec![record]
            }
            CustomerEvent::CustomersMerged { from, into, .. } => {
                let mut alias = self.record_or_new(from, own)?;
                let mut kept = self.record_or_new(into, own)?;
                kept.absorb(&mut alias, now_ms);
                vec![alias, kept]
            }
            CustomerEvent::CustomerErased { customer, .. } => {
                let mut record = self.record_or_new(customer, own)?;
                record.erase();
                vec![record]
            }
            CustomerEvent::InvoiceIssued { invoice, buyer } => {
                let mut record = self.record_or_new(&invoice.customer, own)?;
                record.buyers.extend(
                    buyer
                        .take()
                        .map(|buyer| (invoice.buyer_key.clone(), *buyer)),
                );
                vec![record]
            }
            CustomerEvent::CustomerFlagged { .. } => Vec::new(),
        })
    }

    /// Returns the changed records for the customers in an edit of the store `own`. Merged and erased numbers
    /// are ignored. The inner error is the reason for refusing the edit.
    pub fn records_for_edit(
        &self,
        edit: &Edit,
        own: StoreId,
        now_ms: u64,
    ) -> Result<Result<Vec<CustomerRecord>, String>> {
        let mut records = BTreeMap::new();
        for write in &edit.writes {
            let Some(Record::Customer(new)) = write.as_whole() else {
                continue;
            };

            if edit.starts_ms.is_some() {
                let reason = "Customers cannot be scheduled. Import them without a start time.";
                return Ok(Err(reason.to_owned()));
            }
            if self.is_erased(&new.id)? || self.resolve_merged(&new.id)? != new.id {
                continue;
            }

            let known = self.resolve_customer(&new.id)?;
            let mut stored = self.record_or_new(&new.id, own)?;

            let old = known.clone().unwrap_or(Customer::new(new.id.clone()));
            let mut is_changed = known.is_none();
            for field in CustomerField::ALL {
                let text = new.field_text(field);
                if text != old.field_text(field) {
                    is_changed |= stored.write(field, &text, now_ms);
                }
            }

            if is_changed {
                records.insert(new.id.clone(), stored);
            }
        }

        Ok(Ok(records.into_values().collect()))
    }

    /// Returns the merges, from the first number into the second, that make the journals agree with a record.
    /// Balances move between stores by number, so every store must keep the same one.
    pub fn merges_behind_directory(
        &self,
        record: &CustomerRecord,
    ) -> Result<BTreeSet<(CustomerId, CustomerId)>> {
        let survivor = self.directory_survivor(&record.id)?;
        let Some(kept) = self.attributed_customer(&survivor)? else {
            return Ok(BTreeSet::new());
        };

        let mut merges = BTreeSet::new();
        for number in record.merged_into.iter().chain([&record.id]) {
            let Some(from) = self.attributed_customer(number)? else {
                continue;
            };

            // The journals may have a later merge, which has yet to reach the directory.
            let is_ahead = from == kept && self.directory_survivor(&kept)? != survivor;
            if from != survivor && !is_ahead {
                merges.insert((from, survivor.clone()));
            }
        }
        Ok(merges)
    }

    /// Returns the record that makes the directory agree with a merge or an erasure in the journals, if it
    /// does not yet. This happens if the lane that made the change was lost before it passed on its records.
    pub fn record_behind_journals(
        &self,
        id: &CustomerId,
        own: StoreId,
    ) -> Result<Option<CustomerRecord>> {
        let current = self.attributed_customer(id)?;
        if current.as_ref() == Some(id) {
            return Ok(None);
        }

        let mut record = self.record_or_new(id, own)?;
        match current {
            _ if record.is_erased => return Ok(None),
            None => record.erase(),
            Some(into) if self.directory_survivor(id)? != self.directory_survivor(&into)? => {
                record.make_alias(into)
            }
            Some(_) => return Ok(None),
        }
        Ok(Some(record))
    }
}
