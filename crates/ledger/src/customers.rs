//! The rules about what lanes say of customers, whatever order it reaches the store in.
//!
//! - Of each field holds what was said of it last, by the lanes' clocks ([`Hlc`]); of two lanes at the
//!   same moment, what the one with the greater id said. Where two lanes changed a field from the same
//!   value to different ones, a person is told.
//! - A file, or a publication of head office, that names a customer replaces all that was known; what
//!   reaches the store after it holds from then on.
//! - Two lanes that made different people known under one number: the fields are settled as above, and
//!   a person looks at it.
//! - Two customers that were found to be one: the first one's number stands for the second from then
//!   on, for good, also in files and on lanes that have not heard of it. What the first bought and was
//!   given counts as the second's. Where it was not known how the second is reached, or when they have
//!   their birthday, what was known of the first holds; what decides on prices stays the second's own.
//! - A customer who was erased is gone, and so is what they bought and were given. What was said of
//!   them before, or by somebody who did not know it, is not kept; files that still name them change
//!   nothing. The number can be given anew at a lane.
//!
//! The entries that say it remain in the lanes' journals, whose chains would not hold without them.

use std::collections::BTreeMap;

use catalog::{Customer, CustomerField, CustomerId};
use i18n::{Note, exception};
use sale::{Event, LaneId, PurchaseHistory, Receipt, account_key, points_key};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::apply::Rules;
use crate::limits::given_key;
use crate::purchases::customer_prefix;
use crate::store::{decode, encode, row};
use crate::{Entry, ExceptionKind, GivenRecord, Hlc, StoreView, Table, TableError, Tables};

/// When something was said, and on which lane.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Said {
    at: Hlc,
    on: LaneId,
}

/// What a store notes of a customer besides what is known of them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct CustomerNotes {
    /// When each field was last said at a lane.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    said: BTreeMap<CustomerField, Said>,
    /// What each field was before that.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    base: BTreeMap<CustomerField, String>,
    /// The customer for whom the number stands.
    #[serde(skip_serializing_if = "Option::is_none")]
    stands_for: Option<CustomerId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    erased: Option<Said>,
}

/// The fields that are taken over from a customer who was found to be another one.
const TAKEN_OVER: [CustomerField; 3] = [
    CustomerField::Phone,
    CustomerField::Email,
    CustomerField::Birthday,
];

/// The customer for whom a number stands: itself, unless it was found to be another one's.
pub(crate) fn stands_for(
    tables: &dyn Tables,
    customer: &CustomerId,
) -> Result<CustomerId, TableError> {
    let mut id = customer.clone();
    // Ends: a number stands for another only where that one did not stand for it.
    while let Some(other) = notes(tables, &id)?.stands_for {
        id = other;
    }
    Ok(id)
}

/// The customer to whom counts what happened under a number; none where they were erased.
pub(crate) fn counts_to(
    tables: &dyn Tables,
    customer: &CustomerId,
) -> Result<Option<CustomerId>, TableError> {
    let id = stands_for(tables, customer)?;
    let erased = notes(tables, &id)?.erased.is_some();
    Ok((!erased).then_some(id))
}

fn notes(tables: &dyn Tables, id: &CustomerId) -> Result<CustomerNotes, TableError> {
    Ok(row(tables, Table::CustomerNotes, id.0.as_bytes())?.unwrap_or_default())
}

/// The rules, over any tables.
struct Customers<'a>(&'a mut dyn Tables);

type Fields = BTreeMap<CustomerField, String>;

/// What a person should look at.
type Conflict = Option<Note>;

impl Customers<'_> {
    fn put<T: Serialize>(&mut self, table: Table, key: &[u8], value: &T) -> Result<(), TableError> {
        self.0.set(table, key, Some(&encode(value)))
    }

    fn known(&self, id: &CustomerId) -> Result<Option<Customer>, TableError> {
        row(self.0, Table::Customer, id.0.as_bytes())
    }

    /// Applies what was said at a lane; other events change nothing.
    fn apply(&mut self, event: &Event, said: Said) -> Result<Conflict, TableError> {
        match event {
            Event::CustomerKept {
                customer,
                created,
                fields,
                base,
                ..
            } => self.keep(customer, *created, (base, fields), said),
            Event::CustomersMerged { from, into, .. } => self.merge(from, into),
            Event::CustomerErased { customer, .. } => self.erase(customer, said).map(|()| None),
            _ => Ok(None),
        }
    }

    fn keep(
        &mut self,
        customer: &CustomerId,
        created: bool,
        (base, fields): (&Fields, &Fields),
        said: Said,
    ) -> Result<Conflict, TableError> {
        let id = stands_for(self.0, customer)?;
        let mut notes = notes(self.0, &id)?;
        match notes.erased {
            Some(erased) if created && said > erased => notes = CustomerNotes::default(),
            Some(erased) if said > erased => {
                let erased = exception::CustomerErased { customer: id };
                return Ok(Some(erased.note()));
            }
            Some(_) => return Ok(None),
            None => {}
        }
        let known = self.known(&id)?;
        let twice = || exception::CustomerTwice { customer: &id }.note();
        let mut conflict = (created && known.is_some()).then(twice);
        let mut known = known.unwrap_or_else(|| Customer::new(id.clone()));
        for (field, text) in fields {
            if let Some(other) = notes.said.get(field).filter(|other| other.on != said.on)
                && base
                    .get(field)
                    .is_some_and(|base| notes.base.get(field) == Some(base))
                && known.text(*field) != *text
            {
                let number = |lane| {
                    StoreView::new(self.0)
                        .lane(lane)
                        .map(|lane| lane.map_or(0, |lane| lane.number))
                };
                let twice = exception::CustomerChangedTwice {
                    first: number(other.on)?,
                    second: number(said.on)?,
                    field: field.name(),
                    customer: &id,
                };
                conflict.get_or_insert(twice.note());
            }
            let is_newest = notes.said.get(field).is_none_or(|before| *before < said);
            // What a later release lets be said is left out.
            if is_newest && known.set(*field, text).is_ok() {
                notes.said.insert(*field, said);
                notes.base.remove(field);
                notes
                    .base
                    .extend(base.get(field).map(|base| (*field, base.clone())));
            }
        }
        self.put(Table::Customer, id.0.as_bytes(), &known)?;
        self.put(Table::CustomerNotes, id.0.as_bytes(), &notes)?;
        Ok(conflict)
    }

    fn merge(&mut self, from: &CustomerId, into: &CustomerId) -> Result<Conflict, TableError> {
        let (from, into) = (stands_for(self.0, from)?, stands_for(self.0, into)?);
        if from == into {
            return Ok(None);
        }
        let mut from_notes = notes(self.0, &from)?;
        let mut into_notes = notes(self.0, &into)?;
        if into_notes.erased.is_some() || from_notes.erased.is_some() {
            return Ok(Some(exception::MergedErased { from, into }.note()));
        }
        let mut known = self
            .known(&into)?
            .unwrap_or_else(|| Customer::new(into.clone()));
        if let Some(old) = self.known(&from)? {
            for field in TAKEN_OVER {
                if known.text(field).is_empty() && known.set(field, &old.text(field)).is_ok() {
                    let said = from_notes.said.get(&field).copied();
                    into_notes.said.extend(said.map(|said| (field, said)));
                }
            }
            if known.name.is_empty() {
                known.name = old.name;
            }
        }
        self.put(Table::Customer, into.0.as_bytes(), &known)?;
        self.put(Table::CustomerNotes, into.0.as_bytes(), &into_notes)?;
        from_notes = CustomerNotes {
            stands_for: Some(into.clone()),
            ..CustomerNotes::default()
        };
        self.put(Table::CustomerNotes, from.0.as_bytes(), &from_notes)?;
        self.0.set(Table::Customer, from.0.as_bytes(), None)?;
        let taken = self.take_history(&from)?;
        self.add_history(&into, taken)?;
        Ok(None)
    }

    fn erase(&mut self, customer: &CustomerId, said: Said) -> Result<(), TableError> {
        let id = stands_for(self.0, customer)?;
        self.0.set(Table::Customer, id.0.as_bytes(), None)?;
        let erased = CustomerNotes {
            erased: Some(said),
            ..CustomerNotes::default()
        };
        self.put(Table::CustomerNotes, id.0.as_bytes(), &erased)?;
        self.take_history(&id)?;
        Ok(())
    }

    /// Takes away what is kept with what credit notes hold.
    fn take_credit(&mut self, key: &str) -> Result<i64, TableError> {
        let held = row(self.0, Table::Credit, key.as_bytes())?.unwrap_or(0);
        self.0.set(Table::Credit, key.as_bytes(), None)?;
        Ok(held)
    }

    /// Takes away what is counted of a customer.
    fn take_history(&mut self, id: &CustomerId) -> Result<Counted, TableError> {
        let key = id.0.as_bytes();
        let history: PurchaseHistory = row(self.0, Table::History, key)?.unwrap_or_default();
        self.0.set(Table::History, key, None)?;
        let mut given = BTreeMap::new();
        for promotion in history.given.keys() {
            let key = given_key(promotion, Some(id));
            if let Some(record) = row::<GivenRecord>(self.0, Table::Given, &key)? {
                self.0.set(Table::Given, &key, None)?;
                given.insert(promotion.clone(), record);
            }
        }
        Ok(Counted {
            points: self.take_credit(&points_key(id))?,
            owed: self.take_credit(&account_key(id))?,
            history,
            given,
            bought: self.take_rows(Table::Bought, id)?,
            purchases: self.take_rows(Table::Purchase, id)?,
        })
    }

    /// Takes away a customer's rows of a table in which they have several: by the rest of the key.
    fn take_rows<T: DeserializeOwned>(
        &mut self,
        table: Table,
        id: &CustomerId,
    ) -> Result<BTreeMap<Vec<u8>, T>, TableError> {
        let prefix = customer_prefix(id);
        let mut taken = BTreeMap::new();
        loop {
            let page = self.0.scan(table, &prefix, PAGE)?;
            let of_this = page.into_iter().filter(|(key, _)| key.starts_with(&prefix));
            let of_this: Vec<_> = of_this.collect();
            for (key, value) in &of_this {
                self.0.set(table, key, None)?;
                taken.insert(key[prefix.len()..].to_vec(), decode(value)?);
            }
            if of_this.len() < PAGE {
                return Ok(taken);
            }
        }
    }

    fn add_history(&mut self, id: &CustomerId, more: Counted) -> Result<(), TableError> {
        let key = id.0.as_bytes();
        let mut history: PurchaseHistory = row(self.0, Table::History, key)?.unwrap_or_default();
        history.merge(more.history);
        if history != PurchaseHistory::default() {
            self.put(Table::History, key, &history)?;
        }
        for (key, added) in [(points_key(id), more.points), (account_key(id), more.owed)] {
            if added != 0 {
                let before: i64 = row(self.0, Table::Credit, key.as_bytes())?.unwrap_or(0);
                self.put(Table::Credit, key.as_bytes(), &before.saturating_add(added))?;
            }
        }
        for (promotion, record) in more.given {
            let key = given_key(&promotion, Some(id));
            let sum = row::<GivenRecord>(self.0, Table::Given, &key)?;
            let mut sum = sum.unwrap_or_default();
            sum.join(record);
            self.put(Table::Given, &key, &sum)?;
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

/// Rows read at once.
const PAGE: usize = 1000;

/// What is counted of a customer.
struct Counted {
    points: i64,
    /// On account, in minor units.
    owed: i64,
    history: PurchaseHistory,
    given: BTreeMap<String, GivenRecord>,
    /// Pieces by item, as in its key.
    bought: BTreeMap<Vec<u8>, i64>,
    /// Global sequences of receipts by their places, as in its key.
    purchases: BTreeMap<Vec<u8>, u64>,
}

impl Rules<'_, '_> {
    /// Applies what was said of customers.
    pub(crate) fn customers(&mut self, entry: &Entry, event: &Event) -> Result<(), TableError> {
        if !event.is_about_customers() {
            return Ok(());
        }
        // An entry whose body can be read has a stamp.
        let said = Said {
            at: entry.stamp().unwrap_or_default(),
            on: entry.lane,
        };
        let conflict = Customers(self.tables).apply(event, said)?;
        if let Event::CustomerKept { customer, by, .. } = event
            && let Some(changed) = StoreView::new(self.tables).customer_of(customer)?
        {
            self.own_record(
                &catalog::Record::Customer(changed),
                (&by.0, said.at.wall_ms),
            )?;
        }
        if let Event::CustomersMerged { .. } = event {
            self.merge_escrows()?;
        }
        match conflict {
            Some(told) => self.exception(ExceptionKind::CustomerConflict, Some(entry), told),
            None => Ok(()),
        }
    }

    /// The customer to whom a receipt counts.
    pub(crate) fn customer_on(&self, receipt: &Receipt) -> Result<Option<CustomerId>, TableError> {
        match &receipt.customer {
            Some(customer) => counts_to(self.tables, customer),
            None => Ok(None),
        }
    }

    /// A customer as a file or head office has them.
    pub(crate) fn customer(&mut self, customer: &Customer) -> Result<(), TableError> {
        let key = customer.id.0.as_bytes();
        let notes = notes(self.tables, &customer.id)?;
        if notes.stands_for.is_some() || notes.erased.is_some() {
            return Ok(());
        }
        if notes != CustomerNotes::default() {
            self.tables.set(Table::CustomerNotes, key, None)?;
        }
        self.put(Table::Customer, key, customer)
    }
}

impl StoreView<'_> {
    /// The customer for whom a number stands.
    pub fn customer_of(&self, number: &CustomerId) -> Result<Option<Customer>, TableError> {
        let id = stands_for(self.tables, number)?;
        row(self.tables, Table::Customer, id.0.as_bytes())
    }

    /// The customer to whom counts what happened under a number; none where they were erased.
    pub fn counts_to(&self, number: &CustomerId) -> Result<Option<CustomerId>, TableError> {
        counts_to(self.tables, number)
    }

    /// Customers after a number, in order of numbers, at most `limit`: a page of all of them.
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
