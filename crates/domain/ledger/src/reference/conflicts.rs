//! Reports conflicts, in which head office and the store have both changed a field of a record. The store's
//! [`ConflictRule`] decides which value is used when the publication is journaled (see `change_set`).
//!
//! A field counts as locally modified from the time the store changes it until a published value takes
//! effect. If a rule holds back the published value, that value is stored with the exception so that a
//! manager can still accept it.

use catalog::{ConflictRule, Record, RecordKind, Reference};
use i18n::{Note, exception, record};
use model::LocalTime;
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::reference::publish::summarize;
use crate::{
    ExceptionKind, RecordChange, Result, Revision, Revisions, Settlement, StoreView, Table,
};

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

/// Returns the kind of rule that applies to a field, or `None` if the published value always wins.
pub(crate) fn rule_kind(record: &Record, field: &str) -> Option<RecordKind> {
    match record {
        Record::Item(_) => (field == Record::PRICE).then_some(RecordKind::Prices),
        Record::Promotion(_) | Record::Promotions(_) => Some(RecordKind::Promotions),
        Record::Settings(_) => Some(RecordKind::Settings),
        Record::Tax(_) => Some(RecordKind::Taxes),
        Record::Department(_) => Some(RecordKind::Departments),
        Record::Employee(_) => Some(RecordKind::Employees),
        Record::Recall(_) => Some(RecordKind::Recalls),
        Record::Photo(_) => None,
        Record::Stock { .. } | Record::Customer(_) | Record::Row(_) | Record::SettingsPatch(_) => {
            None
        }
    }
}

fn held_key(exception: u64) -> Vec<u8> {
    [b"held/".as_slice(), &exception.to_be_bytes()].concat()
}

impl Conflict {
    fn describe(&self) -> Note {
        let by = &self.by;
        let name = match (&self.versions.theirs, &self.versions.ours) {
            (Record::Item(theirs), Record::Item(ours)) => {
                let item = &theirs.id;
                let description = &theirs.description;
                let theirs = theirs.exact_price().to_string();
                let ours = ours.exact_price().to_string();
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
            (Record::Recall(one), _) => record::Recall { item: &one.item }.note(),
            (Record::Promotion(one), _) => record::Promotion { name: one.name() }.note(),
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
    /// Returns the conflict to report for a published change that turned `old` into `new`, if any. `known`
    /// holds the revisions of `old`.
    pub(crate) fn find_conflict(
        &self,
        (old, new): (&Record, &Record),
        known: &Revisions,
        change: &RecordChange,
        published_ms: u64,
    ) -> Result<Option<Conflict>> {
        let mut ours = new.clone();
        let mut theirs = new.clone();
        let mut found = None;
        let mut is_held_back = false;

        for (field, differs) in old.compare_fields(&change.record) {
            let local = known.of(&field);
            let published = change.revisions.of(&field);
            // Replacing an older local value is routine.
            let is_notable = published < local || local.ms > published_ms;
            if differs
                && local.is_local
                && published != Revision::default()
                && is_notable
                && let Some(kind) = rule_kind(old, &field)
            {
                ours.copy_field(old, &field);
                theirs.copy_field(&change.record, &field);
                is_held_back |= published < local;
                found = Some((kind, local));
            }
        }

        let Some((kind, local)) = found else {
            return Ok(None);
        };
        Ok(Some(Conflict {
            versions: Versions { ours, theirs },
            by: self.author_of(local)?,
            rule: self.settings().conflict_rule(kind),
            is_held_back,
        }))
    }

    /// Returns the store's records with the head office values that are waiting for a manager's decision on
    /// `exception`. Fields that the store has changed again since the conflict are excluded.
    pub fn held_back_records(&self, exception: u64) -> Result<Vec<Record>> {
        let held: Vec<Versions> = self
            .row(Table::Meta, &held_key(exception))?
            .unwrap_or_default();
        let mut records = Vec::new();
        for Versions { ours, theirs } in held {
            let Some(now) = self.stored_record(&theirs)? else {
                continue;
            };

            let changed_again = ours.compare_fields(&now);
            let mut accepted = now.clone();
            for (field, differs) in ours.compare_fields(&theirs) {
                if differs && !changed_again.contains(&(field.clone(), true)) {
                    accepted.copy_field(&theirs, &field);
                }
            }

            if accepted != now {
                records.push(accepted);
            }
        }
        Ok(records)
    }
}

impl Rules<'_, '_> {
    /// Raises exceptions for the conflicts in one publication.
    pub(crate) fn report_conflicts(
        &mut self,
        conflicts: Vec<Conflict>,
        published_ms: u64,
    ) -> Result<()> {
        let (kept, open): (Vec<_>, Vec<_>) = conflicts
            .into_iter()
            .partition(|one| one.rule == ConflictRule::Store);

        if let Some(message) = summarize(kept.iter().map(Conflict::describe)) {
            let number =
                self.raise_exception(ExceptionKind::RecordConflict, None, None, message)?;
            let at = LocalTime {
                unix_ms: published_ms,
                offset_minutes: 0,
            };
            let settlement = Settlement::by_rule(at, ConflictRule::Store.name());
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

    /// Deletes the head office records that were waiting for a decision on `exception`.
    pub(crate) fn discard_held_back(&mut self, exception: u64) -> Result<()> {
        self.remove_row(Table::Meta, &held_key(exception))
    }
}
