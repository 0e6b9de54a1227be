//! Records that both head office and the store have changed, settled by the store's [`ConflictRule`].
//!
//! A record is the store's own from a change in the store until a publication of it takes effect. What a rule holds
//! back stays with its exception, so that a manager can still take it.

use catalog::{BookVersion, ConflictRule, Record, RecordKind, Reference};
use i18n::{Note, exception, record};
use sale::LocalTime;
use serde::{Deserialize, Serialize};

use crate::apply::Rules;
use crate::publish::listed;
use crate::store::{BOOK, row};
use crate::{ExceptionKind, Settlement, StoreView, Table, TableError};

/// Who made a change in the store, and when.
type Change = (String, u64);

/// Both versions of one record.
#[derive(Serialize, Deserialize)]
struct Versions {
    ours: Record,
    theirs: Record,
}

pub(crate) struct Conflict {
    versions: Versions,
    by: String,
    rule: ConflictRule,
    is_held_back: bool,
}

/// Where the change is kept that made a book version. Prices know their version, so they need no row each.
fn version_key(version: BookVersion) -> Vec<u8> {
    [b"changed/".as_slice(), &version.0.to_be_bytes()].concat()
}

/// The kind of a stored record, and where the store's last change of it is kept.
fn place_of(record: &Record) -> Option<(RecordKind, Vec<u8>)> {
    let (kind, id) = match record {
        Record::Item(item) => return Some((RecordKind::Prices, version_key(item.price_since))),
        Record::Promotions(_) => (RecordKind::Promotions, ""),
        Record::Settings(_) => (RecordKind::Settings, ""),
        Record::Tax(tax) => (RecordKind::Taxes, tax.id.0.as_str()),
        Record::Department(department) => (RecordKind::Departments, department.id.0.as_str()),
        Record::Employee(employee) => (RecordKind::Employees, employee.id.0.as_str()),
        Record::Customer(customer) => (RecordKind::Customers, customer.id.0.as_str()),
        Record::Recall(recall) => (RecordKind::Recalls, recall.item.0.as_str()),
        Record::Stock { .. } | Record::Row(_) | Record::SomeSettings(_) => return None,
    };
    Some((
        kind,
        [b"own/".as_slice(), &[kind as u8], id.as_bytes()].concat(),
    ))
}

fn held_key(exception: u64) -> Vec<u8> {
    [b"held/".as_slice(), &exception.to_be_bytes()].concat()
}

/// Whether two versions conflict. Of an item only the price counts.
fn differ(one: &Record, other: &Record) -> bool {
    match (one, other) {
        (Record::Item(one), Record::Item(other)) => one.price != other.price,
        _ => one != other,
    }
}

/// `other`; for items, `base` with the price of `other`.
fn combined(base: &Record, other: &Record) -> Record {
    match (base, other) {
        (Record::Item(base), Record::Item(other)) => Record::Item(catalog::Item {
            price: other.price,
            ..base.clone()
        }),
        _ => other.clone(),
    }
}

impl Conflict {
    /// What takes effect in place of the published record.
    pub(crate) fn in_force(&self) -> Option<Record> {
        let Versions { ours, theirs } = &self.versions;
        match theirs {
            _ if !self.is_held_back => Some(theirs.clone()),
            Record::Item(_) => Some(combined(theirs, ours)),
            _ => None,
        }
    }

    fn in_words(&self) -> Note {
        let by = &self.by;
        let name = match (&self.versions.theirs, &self.versions.ours) {
            (Record::Item(theirs), Record::Item(ours)) => {
                let (item, description) = (&theirs.id, &theirs.description);
                let (theirs, ours) = (theirs.price, ours.price);
                return exception::PriceConflict {
                    item,
                    description,
                    theirs,
                    ours,
                    by,
                }
                .note()
                .and(self.outcome());
            }
            (Record::Tax(tax), _) => record::Tax { name: &tax.name }.note(),
            (Record::Department(one), _) => record::Department { name: &one.name }.note(),
            (Record::Employee(one), _) => record::Employee { number: &one.id }.note(),
            (Record::Customer(one), _) => record::Customer { number: &one.id }.note(),
            (Record::Recall(one), _) => record::Recall { item: &one.item }.note(),
            (Record::Promotions(_), _) => record::PROMOTIONS.note(),
            _ => record::SETTINGS.note(),
        };
        name.and(exception::RecordConflict { by }.note())
            .and(self.outcome())
    }

    fn outcome(&self) -> Note {
        let rule = self.rule.name();
        match self.is_held_back {
            true => exception::OursStays { rule }.note(),
            false => exception::TheirsStands { rule }.note(),
        }
    }
}

impl StoreView<'_> {
    /// The record that another one would replace.
    fn replaced_by(&self, new: &Record) -> Result<Option<Record>, TableError> {
        let old = match new {
            Record::Item(item) => self.item(&item.id).map(Record::Item),
            Record::Promotions(_) => self.promotions_at(self.version())?.map(Record::Promotions),
            Record::Settings(_) => Some(Record::Settings(self.settings().as_ref().clone())),
            Record::Tax(tax) => self.tax(&tax.id).map(Record::Tax),
            Record::Department(one) => self.department(&one.id).map(Record::Department),
            Record::Employee(one) => self.employee(&one.id).map(Record::Employee),
            Record::Customer(one) => {
                row(self.tables, Table::Customer, one.id.0.as_bytes())?.map(Record::Customer)
            }
            Record::Recall(one) => self.recall(&one.item).map(Record::Recall),
            Record::Stock { .. } | Record::Row(_) | Record::SomeSettings(_) => None,
        };
        self.check()?;
        Ok(old)
    }

    /// `None` if a published record simply takes effect.
    pub(crate) fn conflict(
        &self,
        theirs: &Record,
        published_ms: u64,
    ) -> Result<Option<Conflict>, TableError> {
        let ours = self
            .replaced_by(theirs)?
            .filter(|ours| differ(ours, theirs));
        let Some(((kind, key), ours)) = ours.as_ref().and_then(place_of).zip(ours) else {
            return Ok(None);
        };
        let Some((by, at_ms)) = row::<Change>(self.tables, Table::Meta, &key)? else {
            return Ok(None);
        };
        let rule = self.settings().conflict_rule(kind);
        let is_held_back = match rule {
            ConflictRule::HeadOffice | ConflictRule::Newest if at_ms <= published_ms => {
                return Ok(None);
            }
            ConflictRule::HeadOffice => false,
            ConflictRule::Newest | ConflictRule::Store | ConflictRule::Ask => true,
        };
        let versions = Versions {
            ours,
            theirs: theirs.clone(),
        };
        Ok(Some(Conflict {
            versions,
            by,
            rule,
            is_held_back,
        }))
    }

    /// What would take effect of published records.
    pub fn as_published(
        &self,
        records: &[Record],
        published_ms: u64,
    ) -> Result<Vec<Record>, TableError> {
        let each = records.iter().map(|record| {
            let conflict = self.conflict(record, published_ms)?;
            Ok(conflict.map_or_else(|| Some(record.clone()), |conflict| conflict.in_force()))
        });
        each.filter_map(Result::transpose).collect()
    }

    /// What an open exception has held back of a publication, but for records that have changed again since.
    pub fn held_back(&self, exception: u64) -> Result<Vec<Record>, TableError> {
        let held: Vec<Versions> =
            row(self.tables, Table::Meta, &held_key(exception))?.unwrap_or_default();
        let mut records = Vec::new();
        for Versions { ours, theirs } in held {
            let now = self.replaced_by(&theirs)?.filter(|now| !differ(now, &ours));
            records.extend(now.map(|now| combined(&now, &theirs)));
        }
        Ok(records)
    }
}

impl Rules<'_, '_> {
    /// Notes who is about to change records in the store.
    pub(crate) fn own_version(
        &mut self,
        version: BookVersion,
        by: (&str, u64),
        records: &[Record],
    ) -> Result<(), TableError> {
        self.put(Table::Meta, &version_key(version), &by)?;
        for record in records
            .iter()
            .filter(|record| !matches!(record, Record::Item(_)))
        {
            if StoreView::new(self.tables).replaced_by(record)?.as_ref() != Some(record) {
                self.own_record(record, by)?;
            }
        }
        Ok(())
    }

    pub(crate) fn own_record(
        &mut self,
        record: &Record,
        by: (&str, u64),
    ) -> Result<(), TableError> {
        place_of(record).map_or(Ok(()), |(_, key)| self.put(Table::Meta, &key, &by))
    }

    /// Puts a record of head office in force.
    pub(crate) fn published_record(
        &mut self,
        record: &Record,
        version: BookVersion,
    ) -> Result<(), TableError> {
        if let Some((kind, key)) = place_of(record)
            && kind != RecordKind::Prices
        {
            self.tables.set(Table::Meta, &key, None)?;
        }
        self.record(record, version)
    }

    /// Records the conflicts of one publication.
    pub(crate) fn report(
        &mut self,
        conflicts: Vec<Conflict>,
        published_ms: u64,
    ) -> Result<(), TableError> {
        let (kept, open): (Vec<_>, Vec<_>) = conflicts
            .into_iter()
            .partition(|one| one.rule == ConflictRule::Store);
        if let Some(told) = listed(kept.iter().map(Conflict::in_words)) {
            let number = self.raise(ExceptionKind::RecordConflict, None, None, told)?;
            let settlement = Settlement {
                by: Settlement::BY_RULE.to_owned(),
                at: LocalTime {
                    unix_ms: published_ms,
                    offset_minutes: 0,
                },
                decision: ConflictRule::Store.name().to_owned(),
            };
            self.record_settlement(number, &settlement)?;
        }
        let Some(told) = listed(open.iter().map(Conflict::in_words)) else {
            return Ok(());
        };
        let held = Vec::from_iter(
            open.into_iter()
                .filter(|one| one.is_held_back)
                .map(|one| one.versions),
        );
        if held.is_empty() {
            return self.exception(ExceptionKind::RecordConflict, None, told);
        }
        let told = told.and(exception::KEEP_OR_TAKE.note());
        let number = self.raise(ExceptionKind::RecordConflict, None, None, told)?;
        self.put(Table::Meta, &held_key(number), &held)
    }

    /// Puts these records in force, and forgets what an exception has held back.
    pub(crate) fn release(&mut self, exception: u64, records: &[Record]) -> Result<(), TableError> {
        if !records.is_empty() {
            let version = BookVersion(self.count(BOOK)?);
            records
                .iter()
                .try_for_each(|record| self.published_record(record, version))?;
        }
        self.tables.set(Table::Meta, &held_key(exception), None)
    }
}
