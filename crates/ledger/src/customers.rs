//! Rules for merging customer changes from different lanes, in whatever order they reach the store.
//!
//! - For each field, the last write wins. Writes are ordered by timestamp ([`Hlc`]) and then by lane id. If
//!   two lanes changed a field from the same value to different values, an exception is raised.
//! - An import or a head office publication writes fields in the same way, ordered by [`Revision`].
//! - If two lanes created different customers with the same number, the fields are merged as above and an
//!   exception is raised.
//! - Merging one customer into another permanently makes the first number an alias of the second. The alias
//!   also applies to imports and to changes from lanes that have not seen the merge. The first customer's
//!   purchases and redemptions move to the second. If the second customer lacks contact details or a
//!   birthday, they are copied from the first. Fields that affect prices are never copied.
//! - Erasing a customer also deletes their purchases and redemptions. The store then ignores earlier changes,
//!   changes from lanes that have not seen the erasure, and later imports. A lane can reuse the number for a
//!   new customer.
//!
//! The original entries remain in the lanes' journals, because removing them would break the hash chains.

use std::collections::BTreeMap;

use catalog::{Customer, CustomerField, CustomerId, Record};
use i18n::{Note, exception};
use model::{
    CustomerEvent, Event, LaneId, PurchaseHistory, Receipt, account_balance_key, points_key,
};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::apply::Rules;
use crate::limits::redemption_key;
use crate::purchases::customer_prefix;
use crate::store::{decode, encode, row};
use crate::{
    Entry, ExceptionKind, Hlc, RedemptionRecord, Revision, Revisions, StoreView, Table, TableError,
    Tables,
};

/// The timestamp and lane of a write. Together, they determine the order of concurrent writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct WriteVersion {
    at: Hlc,
    lane: LaneId,
}

impl WriteVersion {
    /// Returns the revision that orders this write among those of change sets.
    fn revision(self) -> Revision {
        Revision {
            ms: self.at.wall_ms,
            step: self.at.counter,
            lane: u32::MAX,
            publication: 0,
            is_local: true,
        }
    }
}

/// Replication metadata for a customer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct CustomerMetadata {
    /// The most recent write that any lane made to each field.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    last_write: BTreeMap<CustomerField, WriteVersion>,
    /// The value of each field before the write recorded in `last_write`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    base: BTreeMap<CustomerField, String>,
    /// The customer that this one was merged into.
    #[serde(skip_serializing_if = "Option::is_none")]
    merged_into: Option<CustomerId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    erased: Option<WriteVersion>,
}

/// The fields that a merge copies if the surviving customer has no value for them.
const MERGED_FIELDS: [CustomerField; 3] = [
    CustomerField::Phone,
    CustomerField::Email,
    CustomerField::Birthday,
];

/// Follows merges and returns the current id of `customer`.
pub(crate) fn resolve_merged(
    tables: &dyn Tables,
    customer: &CustomerId,
) -> Result<CustomerId, TableError> {
    let mut id = customer.clone();
    // This terminates because a merge never creates a cycle.
    while let Some(other) = notes(tables, &id)?.merged_into {
        id = other;
    }
    Ok(id)
}

/// Returns the customer who is credited with activity under this id, or `None` if that customer was erased.
pub(crate) fn attributed_customer(
    tables: &dyn Tables,
    customer: &CustomerId,
) -> Result<Option<CustomerId>, TableError> {
    let id = resolve_merged(tables, customer)?;
    let erased = notes(tables, &id)?.erased.is_some();
    Ok((!erased).then_some(id))
}

fn notes(tables: &dyn Tables, id: &CustomerId) -> Result<CustomerMetadata, TableError> {
    Ok(row(tables, Table::CustomerMetadata, id.0.as_bytes())?.unwrap_or_default())
}

struct Customers<'a>(&'a mut dyn Tables);

type Fields = BTreeMap<CustomerField, String>;

/// The message of an exception to raise, if any.
type Conflict = Option<Note>;

impl Customers<'_> {
    fn put<T: Serialize>(&mut self, table: Table, key: &[u8], value: &T) -> Result<(), TableError> {
        self.0.set(table, key, Some(&encode(value)))
    }

    fn load(&self, id: &CustomerId) -> Result<Option<Customer>, TableError> {
        row(self.0, Table::Customer, id.0.as_bytes())
    }

    fn revisions(&self, id: &CustomerId) -> Result<Revisions, TableError> {
        let record = Record::Customer(Customer::new(id.clone()));
        Ok(StoreView::new(self.0).record_history(&record)?.revisions)
    }

    fn put_revisions(&mut self, id: &CustomerId, revisions: Revisions) -> Result<(), TableError> {
        let record = Record::Customer(Customer::new(id.clone()));
        Rules::new(self.0, 0).put_history(&record, &revisions.into())
    }

    /// Applies a customer event. Other events are ignored.
    fn apply(&mut self, event: &Event, version: WriteVersion) -> Result<Conflict, TableError> {
        match event {
            Event::Customer(CustomerEvent::CustomerSaved {
                customer,
                created,
                fields,
                base,
                ..
            }) => self.save(customer, *created, (base, fields), version),
            Event::Customer(CustomerEvent::CustomersMerged { from, into, .. }) => {
                self.merge(from, into)
            }
            Event::Customer(CustomerEvent::CustomerErased { customer, .. }) => {
                self.erase(customer, version).map(|()| None)
            }
            _ => Ok(None),
        }
    }

    fn save(
        &mut self,
        customer: &CustomerId,
        created: bool,
        (base, fields): (&Fields, &Fields),
        version: WriteVersion,
    ) -> Result<Conflict, TableError> {
        let id = resolve_merged(self.0, customer)?;
        let mut notes = notes(self.0, &id)?;
        match notes.erased {
            Some(erased) if created && version > erased => notes = CustomerMetadata::default(),
            Some(erased) if version > erased => {
                let erased = exception::CustomerErased { customer: id };
                return Ok(Some(erased.note()));
            }
            Some(_) => return Ok(None),
            None => {}
        }
        let known = self.load(&id)?;
        let twice = || exception::CustomerTwice { customer: &id }.note();
        let mut conflict = (created && known.is_some()).then(twice);
        let mut known = known.unwrap_or_else(|| Customer::new(id.clone()));
        let mut written = self.revisions(&id)?;
        for (field, text) in fields {
            if let Some(other) = notes
                .last_write
                .get(field)
                .filter(|other| other.lane != version.lane)
                && base
                    .get(field)
                    .is_some_and(|base| notes.base.get(field) == Some(base))
                && known.field_text(*field) != *text
            {
                let number = |lane| {
                    StoreView::new(self.0)
                        .lane(lane)
                        .map(|lane| lane.map_or(0, |lane| lane.number))
                };
                let twice = exception::CustomerChangedTwice {
                    first: number(other.lane)?,
                    second: number(version.lane)?,
                    field: field.name(),
                    customer: &id,
                };
                conflict.get_or_insert(twice.note());
            }
            let is_newest = notes
                .last_write
                .get(field)
                .is_none_or(|before| *before < version)
                && written.of(field.name()) <= version.revision();
            // Skip a value that this release cannot parse. A newer release may have written it.
            if is_newest && known.set_field(*field, text).is_ok() {
                written.raise(field.name(), version.revision());
                notes.last_write.insert(*field, version);
                notes.base.remove(field);
                notes
                    .base
                    .extend(base.get(field).map(|base| (*field, base.clone())));
            }
        }
        self.put(Table::Customer, id.0.as_bytes(), &known)?;
        self.put(Table::CustomerMetadata, id.0.as_bytes(), &notes)?;
        self.put_revisions(&id, written)?;
        Ok(conflict)
    }

    fn merge(&mut self, from: &CustomerId, into: &CustomerId) -> Result<Conflict, TableError> {
        let (from, into) = (resolve_merged(self.0, from)?, resolve_merged(self.0, into)?);
        if from == into {
            return Ok(None);
        }
        let mut from_notes = notes(self.0, &from)?;
        let mut into_notes = notes(self.0, &into)?;
        if into_notes.erased.is_some() || from_notes.erased.is_some() {
            return Ok(Some(exception::MergedErased { from, into }.note()));
        }
        let mut known = self
            .load(&into)?
            .unwrap_or_else(|| Customer::new(into.clone()));
        if let Some(old) = self.load(&from)? {
            for field in MERGED_FIELDS {
                if known.field_text(field).is_empty()
                    && known.set_field(field, &old.field_text(field)).is_ok()
                {
                    let version = from_notes.last_write.get(&field).copied();
                    into_notes
                        .last_write
                        .extend(version.map(|version| (field, version)));
                }
            }
            if known.name.is_empty() {
                known.name = old.name;
            }
        }
        self.put(Table::Customer, into.0.as_bytes(), &known)?;
        self.put(Table::CustomerMetadata, into.0.as_bytes(), &into_notes)?;
        from_notes = CustomerMetadata {
            merged_into: Some(into.clone()),
            ..CustomerMetadata::default()
        };
        self.put(Table::CustomerMetadata, from.0.as_bytes(), &from_notes)?;
        self.0.set(Table::Customer, from.0.as_bytes(), None)?;
        let taken = self.take_history(&from)?;
        self.add_history(&into, taken)?;
        Ok(None)
    }

    fn erase(&mut self, customer: &CustomerId, version: WriteVersion) -> Result<(), TableError> {
        let id = resolve_merged(self.0, customer)?;
        self.0.set(Table::Customer, id.0.as_bytes(), None)?;
        let erased = CustomerMetadata {
            erased: Some(version),
            ..CustomerMetadata::default()
        };
        self.put(Table::CustomerMetadata, id.0.as_bytes(), &erased)?;
        self.take_history(&id)?;
        // If the number is reused, an older import must not bring the erased details back.
        self.put_revisions(&id, Revisions::of_all_fields(version.revision()))
    }

    /// Removes and returns a balance from the credit table.
    fn take_credit(&mut self, key: &str) -> Result<i64, TableError> {
        let held = row(self.0, Table::Credit, key.as_bytes())?.unwrap_or(0);
        self.0.set(Table::Credit, key.as_bytes(), None)?;
        Ok(held)
    }

    /// Removes and returns a customer's balances and purchase history.
    fn take_history(&mut self, id: &CustomerId) -> Result<CustomerActivity, TableError> {
        let key = id.0.as_bytes();
        let history: PurchaseHistory = row(self.0, Table::History, key)?.unwrap_or_default();
        self.0.set(Table::History, key, None)?;
        let mut redemptions = BTreeMap::new();
        for promotion in history.redemptions.keys() {
            let key = redemption_key(promotion, Some(id));
            if let Some(record) = row::<RedemptionRecord>(self.0, Table::Redemptions, &key)? {
                self.0.set(Table::Redemptions, &key, None)?;
                redemptions.insert(promotion.clone(), record);
            }
        }
        Ok(CustomerActivity {
            points: self.take_credit(&points_key(id))?,
            owed: self.take_credit(&account_balance_key(id))?,
            history,
            redemptions,
            bought: self.take_rows(Table::Bought, id)?,
            purchases: self.take_rows(Table::Purchase, id)?,
        })
    }

    /// Removes and returns a customer's rows in `table`. The customer prefix is stripped from the returned
    /// keys.
    fn take_rows<T: DeserializeOwned>(
        &mut self,
        table: Table,
        id: &CustomerId,
    ) -> Result<BTreeMap<Vec<u8>, T>, TableError> {
        let prefix = customer_prefix(id);
        let mut taken = BTreeMap::new();
        loop {
            let page = self.0.scan(table, &prefix, PAGE_SIZE)?;
            let of_this = page.into_iter().filter(|(key, _)| key.starts_with(&prefix));
            let of_this: Vec<_> = of_this.collect();
            for (key, value) in &of_this {
                self.0.set(table, key, None)?;
                taken.insert(key[prefix.len()..].to_vec(), decode(value)?);
            }
            if of_this.len() < PAGE_SIZE {
                return Ok(taken);
            }
        }
    }

    fn add_history(&mut self, id: &CustomerId, more: CustomerActivity) -> Result<(), TableError> {
        let key = id.0.as_bytes();
        let mut history: PurchaseHistory = row(self.0, Table::History, key)?.unwrap_or_default();
        history.merge(more.history);
        if history != PurchaseHistory::default() {
            self.put(Table::History, key, &history)?;
        }
        for (key, added) in [
            (points_key(id), more.points),
            (account_balance_key(id), more.owed),
        ] {
            if added != 0 {
                let before: i64 = row(self.0, Table::Credit, key.as_bytes())?.unwrap_or(0);
                self.put(Table::Credit, key.as_bytes(), &before.saturating_add(added))?;
            }
        }
        for (promotion, record) in more.redemptions {
            let key = redemption_key(&promotion, Some(id));
            let sum = row::<RedemptionRecord>(self.0, Table::Redemptions, &key)?;
            let mut sum = sum.unwrap_or_default();
            sum.merge(record);
            self.put(Table::Redemptions, &key, &sum)?;
        }
        for (item, pieces) in more.bought {
            let key = [customer_prefix(id), item].concat();
            let before: i64 = row(self.0, Table::Bought, &key)?.unwrap_or(0);
            self.put(Table::Bought, &key, &before.saturating_add(pieces))?;
        }
        for (place, global) in more.purchases {
            let key = [customer_prefix(id), place].concat();
            self.put(Table::Purchase, &key, &global)?;
        }
        Ok(())
    }
}

/// The number of rows read per scan.
const PAGE_SIZE: usize = 1000;

/// A customer's balances and purchase history.
struct CustomerActivity {
    points: i64,
    /// The amount owed on account, in minor units.
    owed: i64,
    history: PurchaseHistory,
    redemptions: BTreeMap<String, RedemptionRecord>,
    /// The number of units bought, by encoded item id.
    bought: BTreeMap<Vec<u8>, i64>,
    /// The global sequence numbers of receipts, by encoded [`crate::ReceiptPosition`].
    purchases: BTreeMap<Vec<u8>, u64>,
}

impl Rules<'_, '_> {
    /// Applies an event that creates, changes, merges or erases a customer.
    pub(crate) fn apply_customer_event(
        &mut self,
        entry: &Entry,
        event: &Event,
    ) -> Result<(), TableError> {
        if !event.changes_customers() {
            return Ok(());
        }
        // An entry with a readable body always has a timestamp.
        let version = WriteVersion {
            at: entry.timestamp().unwrap_or_default(),
            lane: entry.lane,
        };
        let conflict = Customers(self.tables).apply(event, version)?;
        if let Event::Customer(CustomerEvent::CustomerSaved { by, .. }) = event {
            self.record_author(version.revision(), &by.0)?;
        }
        if let Event::Customer(CustomerEvent::CustomersMerged { .. }) = event {
            self.merge_escrows()?;
        }
        match conflict {
            Some(message) => {
                self.raise_for_entry(ExceptionKind::CustomerConflict, Some(entry), message)
            }
            None => Ok(()),
        }
    }

    pub(crate) fn receipt_customer(
        &self,
        receipt: &Receipt,
    ) -> Result<Option<CustomerId>, TableError> {
        match &receipt.customer {
            Some(customer) => attributed_customer(self.tables, customer),
            None => Ok(None),
        }
    }

    /// Returns whether imports and publications must ignore this customer number.
    pub(crate) fn is_merged_or_erased(&self, id: &CustomerId) -> Result<bool, TableError> {
        let notes = notes(self.tables, id)?;
        Ok(notes.merged_into.is_some() || notes.erased.is_some())
    }
}

impl StoreView<'_> {
    /// Looks up a customer by number, following merges.
    pub fn resolve_customer(&self, number: &CustomerId) -> Result<Option<Customer>, TableError> {
        let id = resolve_merged(self.tables, number)?;
        row(self.tables, Table::Customer, id.0.as_bytes())
    }

    /// Returns the customer who is credited with activity under this number, or `None` if that customer was
    /// erased.
    pub fn attributed_customer(
        &self,
        number: &CustomerId,
    ) -> Result<Option<CustomerId>, TableError> {
        attributed_customer(self.tables, number)
    }

    /// Returns up to `limit` customers whose numbers come after `after`, in order.
    pub fn customers_after(
        &self,
        after: Option<&CustomerId>,
        limit: usize,
    ) -> Result<Vec<Customer>, TableError> {
        let from = match after {
            Some(id) => [id.0.as_bytes(), &[0]].concat(),
            None => Vec::new(),
        };
        let rows = self.tables.scan(Table::Customer, &from, limit)?;
        rows.iter().map(|(_, value)| decode(value)).collect()
    }
}
