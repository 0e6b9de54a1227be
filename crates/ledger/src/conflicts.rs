//! Resolves conflicts when head office and the store have both changed a record. The store's [`ConflictRule`]
//! decides which version is used.
//!
//! A record counts as locally modified from the time the store changes it until a published version takes
//! effect. If a rule holds back the published version, that version is stored with the exception so that a
//! manager can still accept it.

use catalog::{BookVersion, ConflictRule, Record, RecordKind, Reference};
use i18n::{Note, exception, record};
use model::LocalTime;
use serde::{Deserialize, Serialize};

use crate::apply::Rules;
use crate::publish::summarize;
use crate::store::{BOOK_VERSION_KEY, row};
use crate::{ExceptionKind, Settlement, StoreView, Table, TableError};

/// The author and time of a local change.
type Change = (String, u64);

/// The store's and head office's versions of a record.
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

/// Returns the key under which the author and time of a price book version are stored. Each price records its
/// version, so this key also finds the author of a price.
fn version_key(version: BookVersion) -> Vec<u8> {
    [b"changed/".as_slice(), &version.0.to_be_bytes()].concat()
}

/// Returns a record's kind and the key under which its last local change is stored.
fn local_change_key(record: &Record) -> Option<(RecordKind, Vec<u8>)> {
    let (kind, id) = match record {
        Record::Item(item) => return Some((RecordKind::Prices, version_key(item.price_since))),
        Record::Promotions(_) => (RecordKind::Promotions, ""),
        Record::Settings(_) => (RecordKind::Settings, ""),
        Record::Tax(tax) => (RecordKind::Taxes, tax.id.0.as_str()),
        Record::Department(department) => (RecordKind::Departments, department.id.0.as_str()),
        Record::Employee(employee) => (RecordKind::Employees, employee.id.0.as_str()),
        Record::Customer(customer) => (RecordKind::Customers, customer.id.0.as_str()),
        Record::Recall(recall) => (RecordKind::Recalls, recall.item.0.as_str()),
        Record::Stock { .. } | Record::Row(_) | Record::SettingsPatch(_) => return None,
    };
    Some((
        kind,
        [b"own/".as_slice(), &[kind as u8], id.as_bytes()].concat(),
    ))
}

fn held_key(exception: u64) -> Vec<u8> {
    [b"held/".as_slice(), &exception.to_be_bytes()].concat()
}

/// Returns whether two versions of a record conflict. For items, only the price is compared.
fn is_conflicting(one: &Record, other: &Record) -> bool {
    match (one, other) {
        (Record::Item(one), Record::Item(other)) => one.price != other.price,
        _ => one != other,
    }
}

/// Returns `base` with the price of `other` if both are items. Otherwise returns `other`.
fn merge_versions(base: &Record, other: &Record) -> Record {
    match (base, other) {
        (Record::Item(base), Record::Item(other)) => Record::Item(catalog::Item {
            price: other.price,
            ..base.clone()
        }),
        _ => other.clone(),
    }
}

impl Conflict {
    /// Returns the record to apply instead of the published one, if any.
    pub(crate) fn effective_record(&self) -> Option<Record> {
        let Versions { ours, theirs } = &self.versions;
        match theirs {
            _ if !self.is_held_back => Some(theirs.clone()),
            Record::Item(_) => Some(merge_versions(theirs, ours)),
            _ => None,
        }
    }

    fn describe(&self) -> Note {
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
                .followed_by(self.outcome());
            }
            (Record::Tax(tax), _) => record::Tax { name: &tax.name }.note(),
            (Record::Department(one), _) => record::Department { name: &one.name }.note(),
            (Record::Employee(one), _) => record::Employee { number: &one.id }.note(),
            (Record::Customer(one), _) => record::Customer { number: &one.id }.note(),
            (Record::Recall(one), _) => record::Recall { item: &one.item }.note(),
            (Record::Promotions(_), _) => record::PROMOTIONS.note(),
            _ => record::SETTINGS.note(),
        };
        name.followed_by(exception::RecordConflict { by }.note())
            .followed_by(self.outcome())
    }

    fn outcome(&self) -> Note {
        let rule = self.rule.name();
        if self.is_held_back {
            exception::OursStays { rule }.note()
        } else {
            exception::TheirsStands { rule }.note()
        }
    }
}

impl StoreView<'_> {
    /// Returns the existing record that `new` would replace.
    fn existing_record(&self, new: &Record) -> Result<Option<Record>, TableError> {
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
            Record::Stock { .. } | Record::Row(_) | Record::SettingsPatch(_) => None,
        };
        self.check_read_errors()?;
        Ok(old)
    }

    /// Returns the conflict between a published record and a local change, or `None` if the record can simply
    /// be applied.
    pub(crate) fn find_conflict(
        &self,
        theirs: &Record,
        published_ms: u64,
    ) -> Result<Option<Conflict>, TableError> {
        let ours = self
            .existing_record(theirs)?
            .filter(|ours| is_conflicting(ours, theirs));
        let Some(((kind, key), ours)) = ours.as_ref().and_then(local_change_key).zip(ours) else {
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

    /// Returns the records that would take effect if `records` were published at `published_ms`.
    pub fn preview_publication(
        &self,
        records: &[Record],
        published_ms: u64,
    ) -> Result<Vec<Record>, TableError> {
        let each = records.iter().map(|record| {
            let conflict = self.find_conflict(record, published_ms)?;
            Ok(conflict.map_or_else(
                || Some(record.clone()),
                |conflict| conflict.effective_record(),
            ))
        });
        each.filter_map(Result::transpose).collect()
    }

    /// Returns the head office records that are waiting for a manager's decision on `exception`. Records that
    /// the store has changed again since the conflict are excluded.
    pub fn held_back_records(&self, exception: u64) -> Result<Vec<Record>, TableError> {
        let held: Vec<Versions> =
            row(self.tables, Table::Meta, &held_key(exception))?.unwrap_or_default();
        let mut records = Vec::new();
        for Versions { ours, theirs } in held {
            let now = self
                .existing_record(&theirs)?
                .filter(|now| !is_conflicting(now, &ours));
            records.extend(now.map(|now| merge_versions(&now, &theirs)));
        }
        Ok(records)
    }
}

impl Rules<'_, '_> {
    /// Records the author of a local change. Must be called before the change is applied.
    pub(crate) fn record_local_version(
        &mut self,
        version: BookVersion,
        by: (&str, u64),
        records: &[Record],
    ) -> Result<(), TableError> {
        self.put_row(Table::Meta, &version_key(version), &by)?;
        for record in records
            .iter()
            .filter(|record| !matches!(record, Record::Item(_)))
        {
            if StoreView::new(self.tables)
                .existing_record(record)?
                .as_ref()
                != Some(record)
            {
                self.record_local_change(record, by)?;
            }
        }
        Ok(())
    }

    pub(crate) fn record_local_change(
        &mut self,
        record: &Record,
        by: (&str, u64),
    ) -> Result<(), TableError> {
        local_change_key(record).map_or(Ok(()), |(_, key)| self.put_row(Table::Meta, &key, &by))
    }

    pub(crate) fn apply_published_record(
        &mut self,
        record: &Record,
        version: BookVersion,
    ) -> Result<(), TableError> {
        if let Some((kind, key)) = local_change_key(record)
            && kind != RecordKind::Prices
        {
            self.tables.set(Table::Meta, &key, None)?;
        }
        self.apply_record(record, version)
    }

    /// Raises exceptions for the conflicts in one publication.
    pub(crate) fn report_conflicts(
        &mut self,
        conflicts: Vec<Conflict>,
        published_ms: u64,
    ) -> Result<(), TableError> {
        let (kept, open): (Vec<_>, Vec<_>) = conflicts
            .into_iter()
            .partition(|one| one.rule == ConflictRule::Store);
        if let Some(message) = summarize(kept.iter().map(Conflict::describe)) {
            let number =
                self.raise_exception(ExceptionKind::RecordConflict, None, None, message)?;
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
        let Some(message) = summarize(open.iter().map(Conflict::describe)) else {
            return Ok(());
        };
        let held = Vec::from_iter(
            open.into_iter()
                .filter(|one| one.is_held_back)
                .map(|one| one.versions),
        );
        if held.is_empty() {
            return self.raise_for_entry(ExceptionKind::RecordConflict, None, message);
        }
        let message = message.followed_by(exception::KEEP_OR_TAKE.note());
        let number = self.raise_exception(ExceptionKind::RecordConflict, None, None, message)?;
        self.put_row(Table::Meta, &held_key(number), &held)
    }

    /// Applies `records`, then deletes the head office records that were waiting for a decision on
    /// `exception`.
    pub(crate) fn release_held_back(
        &mut self,
        exception: u64,
        records: &[Record],
    ) -> Result<(), TableError> {
        if !records.is_empty() {
            let version = BookVersion(self.increment_counter(BOOK_VERSION_KEY)?);
            records
                .iter()
                .try_for_each(|record| self.apply_published_record(record, version))?;
        }
        self.tables.set(Table::Meta, &held_key(exception), None)
    }
}
