//! Reports conflicts, in which head office and the store have both changed a field of a record. The store's
//! [`ConflictRule`] decides which value is used (see `slots`).
//!
//! If a rule holds back the published value, both versions are stored with the exception, so that a manager can
//! still accept it.

use catalog::{ConflictRule, Record, RecordId, RecordKind, Settings};
use i18n::{Note, exception, record};
use model::LocalTime;
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::reference::publish::summarize;
use crate::reference::slots::{RecordHistory, Writer};
use crate::{ExceptionKind, RecordChange, Result, Revision, Settlement, StoreView, Table};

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

fn held_key(exception: u64) -> Vec<u8> {
    [b"held/".as_slice(), &exception.to_be_bytes()].concat()
}

impl Conflict {
    fn describe(&self) -> Note {
        let by = &self.by;
        let name = match (&self.versions.theirs, &self.versions.ours) {
            (Record::Item(theirs), Record::Item(ours)) => {
                return exception::PriceConflict {
                    item: theirs.id.number(),
                    description: &theirs.description,
                    theirs: theirs.exact_price().to_string(),
                    ours: ours.exact_price().to_string(),
                    by,
                }
                .note()
                .followed_by(self.outcome());
            }
            (Record::Tax(theirs), Record::Tax(ours)) if theirs.rate != ours.rate => {
                return exception::RateConflict {
                    name: &theirs.name,
                    theirs: theirs.rate,
                    ours: ours.rate,
                    by,
                }
                .note()
                .followed_by(self.outcome());
            }
            (Record::Tax(tax), _) => record::Tax { name: &tax.name }.note(),
            (Record::Department(one), _) => record::Department { name: &one.name }.note(),
            (Record::Employee(one), _) => record::Employee {
                number: one.id.number(),
            }
            .note(),
            (Record::Recall(one), _) => record::Recall {
                item: one.item.number(),
            }
            .note(),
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

/// A field in which a published change meets another value of the store's own.
pub(crate) struct Contest<'a> {
    field: &'a str,
    own: Revision,
    rule: ConflictRule,
}

impl<'a> Contest<'a> {
    /// Finds the contests of a change that has not been merged into `old` and its history yet.
    pub fn find(
        change: &'a RecordChange,
        old: &Record,
        history: &RecordHistory,
        settings: &Settings,
    ) -> Vec<Contest<'a>> {
        let Some(published) = &change.published else {
            return Vec::new();
        };

        let contests = published.fields.iter().filter_map(|field| {
            let rule = settings.conflict_rule(RecordKind::of(old, field)?);
            let own = history.writer(field, rule)?.revision();
            let is_contested = own.is_local
                && history.published_writer(field) != Some(published.writer())
                && old.field_value(field) != change.record.field_value(field);
            is_contested.then_some(Contest { field, own, rule })
        });
        contests.collect()
    }

    /// Returns whether the store's value was meant to overrule `change`, which had been published but not received.
    pub fn is_foreseen(&self, change: &RecordChange) -> bool {
        let published = change.published.as_ref();
        self.own.publication == u64::MAX && published.is_some_and(|it| it.slot.ms <= self.own.ms)
    }
}

impl StoreView<'_> {
    /// Returns the conflict to report for a published change that turned `old` into `new`, if any.
    pub(crate) fn find_conflict(
        &self,
        old: &Record,
        new: &Record,
        history: &RecordHistory,
        change: &RecordChange,
        contests: Vec<Contest<'_>>,
    ) -> Result<Option<Conflict>> {
        let Some(published) = &change.published else {
            return Ok(None);
        };

        let mut found = None;
        for Contest { field, own, rule } in contests {
            let is_held_back = history.writer(field, rule) == Some(Writer::Own(own));
            // Replacing an older local value is routine.
            let is_notable = is_held_back || own.ms > published.slot.ms;
            if is_notable && history.published_writer(field) == Some(published.writer()) {
                let by = self.author_of(own)?;
                let conflict = found.get_or_insert_with(|| Conflict {
                    versions: Versions {
                        ours: new.clone(),
                        theirs: new.clone(),
                    },
                    by,
                    rule,
                    is_held_back,
                });
                conflict.versions.ours.copy_field(old, field);
                conflict.versions.theirs.copy_field(&change.record, field);
                conflict.is_held_back |= is_held_back;
            }
        }
        Ok(found)
    }

    /// Returns the store's records with the head office values that are waiting for a manager's decision on
    /// `exception`. Fields that the store has changed again since the conflict are excluded.
    pub fn held_back_records(&self, exception: u64) -> Result<Vec<Record>> {
        let held: Vec<Versions> = self.row_or_default(Table::Meta, held_key(exception))?;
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

impl Rules<'_> {
    /// Raises exceptions for the conflicts in one publication.
    pub fn report_conflicts(&mut self, conflicts: Vec<Conflict>, published_ms: u64) -> Result<()> {
        let (kept, open): (Vec<_>, Vec<_>) = conflicts
            .into_iter()
            .partition(|one| one.rule == ConflictRule::Store);

        if let Some(message) = summarize(kept.iter().map(Conflict::describe)) {
            let number =
                self.raise_exception(ExceptionKind::RecordConflict, None, None, message)?;
            let at = LocalTime::utc(published_ms);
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
            return self.raise_for_store(ExceptionKind::RecordConflict, message);
        }

        let message = message.followed_by(exception::KEEP_OR_TAKE.note());
        let number = self.raise_exception(ExceptionKind::RecordConflict, None, None, message)?;
        self.put_row(Table::Meta, held_key(number), &held)
    }

    /// Deletes the head office records that were waiting for a decision on `exception`.
    pub fn discard_held_back(&mut self, exception: u64) -> Result<()> {
        self.remove_row(Table::Meta, held_key(exception))
    }
}
