//! Remembers the back office's forms and what their change sets replaced, so that any lane can recognize a
//! resubmitted form and undo a change.
//!
//! The old values are recorded when a change set takes effect, which for a scheduled one is long after it
//! was written. An undo is an ordinary change set.

use catalog::Record;
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::state::store::encode;
use crate::{ChangeSet, RecordChange, Result, Revision, StoreView, Table};

const LIST_KEY: &[u8] = b"list";
/// The number of changes that can be undone.
const CHANGES_KEPT: usize = 200;
/// Older changes are also dropped once the kept ones have this many records.
const RECORDS_KEPT: usize = 200_000;
const RECORDS_PER_ROW: usize = 50;

/// The form that a change set came from.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FormOrigin {
    pub id: String,
    /// The change set that this one is the inverse of.
    pub undoes: Option<Revision>,
    /// A scheduled change set that must not start. This has no effect if the store has already started it.
    pub cancels: Option<Revision>,
}

/// A change from the back office that is in effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UndoableChange {
    pub id: Revision,
    pub author: String,
    /// The number of records that it changed.
    pub records: usize,
    pub is_undone: bool,
}

/// A record before and after a change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplacedRecord {
    /// This is `None` if the change created the record.
    pub before: Option<Record>,
    pub after: Record,
}

fn form_key(form: &str) -> Vec<u8> {
    [b"form/", form.as_bytes()].concat()
}

fn records_key(id: Revision, number: usize) -> Vec<u8> {
    [b"records/".as_slice(), &encode(&(id, number))].concat()
}

impl StoreView<'_> {
    /// Returns whether a form was journaled, as [`crate::AuditAction::SubmittedForm`] or with its change set.
    pub fn is_form_submitted(&self, form: &str) -> Result<bool> {
        Ok(self.has_row(Table::Form, form)? || self.change_set_of_form(form)?.is_some())
    }

    /// Returns the id of the change set that a form produced.
    pub fn change_set_of_form(&self, form: &str) -> Result<Option<Revision>> {
        self.row(Table::Undo, form_key(form))
    }

    /// Returns the latest changes from the back office, oldest first.
    pub fn undoable_changes(&self) -> Result<Vec<UndoableChange>> {
        self.row_or_default(Table::Undo, LIST_KEY)
    }

    /// Returns up to `limit` of the records that an [`UndoableChange`] changed.
    pub fn replaced_records(&self, id: Revision, limit: usize) -> Result<Vec<ReplacedRecord>> {
        let mut all = Vec::new();
        for number in 0..limit.div_ceil(RECORDS_PER_ROW) {
            match self.row::<Vec<ReplacedRecord>>(Table::Undo, records_key(id, number))? {
                Some(part) => all.extend(part),
                None => break,
            }
        }
        all.truncate(limit);
        Ok(all)
    }

    /// Returns the records that revert a change. Fields that have been changed again keep their value.
    pub fn inverse_records(&self, id: Revision) -> Result<Vec<Record>> {
        let mut inverse = Vec::new();
        for ReplacedRecord { before, after } in self.replaced_records(id, usize::MAX)? {
            let before = before.unwrap_or_else(|| after.clone().withdrawn());
            // A lifted recall has no row.
            let now = self.undoable_part(&after)?.unwrap_or_else(|| after.clone());

            let since = after.compare_fields(&now);
            let mut reverted = now.clone();
            for (field, differs) in before.compare_fields(&after) {
                if differs && !since.contains(&(field.clone(), true)) {
                    reverted.copy_field(&before, &field);
                }
            }

            // A PIN may have been replaced because somebody else knows it, so it never comes back.
            if let (Record::Employee(reverted), Record::Employee(now)) = (&mut reverted, &now) {
                reverted.pin_hash.clone_from(&now.pin_hash);
            }

            if reverted != now {
                inverse.push(reverted);
            }
        }
        Ok(inverse)
    }

    /// Returns the stored version of a record. Of stock, this is only the cost, because a count is an
    /// observation that only another count can correct.
    fn undoable_part(&self, record: &Record) -> Result<Option<Record>> {
        let Record::Stock { item, .. } = record else {
            return self.stored_record(record);
        };
        let cost = self.stock_level(item)?.and_then(|level| level.stock.cost);
        Ok(cost.is_some().then(|| Record::Stock {
            item: item.clone(),
            milli: None,
            cost,
        }))
    }
}

impl Rules<'_> {
    pub fn record_form(&mut self, form: &FormOrigin, id: Revision) -> Result<()> {
        let key = form_key(&form.id);
        if !self.has_row(Table::Undo, &key)? {
            self.put_row(Table::Undo, &key, &id)?;
        }
        Ok(())
    }

    /// Records what a change set from a form is about to replace.
    pub fn record_replaced(&mut self, set: &ChangeSet, changes: &[&RecordChange]) -> Result<()> {
        let Some(form) = &set.form else {
            return Ok(());
        };

        let store = self.view();
        let mut replaced = Vec::new();
        for change in changes {
            let before = store.undoable_part(&change.record)?;
            let after = match &change.record {
                Record::Stock { item, cost, .. } => {
                    (cost.is_some() && before.is_some()).then(|| Record::Stock {
                        item: item.clone(),
                        milli: None,
                        cost: *cost,
                    })
                }
                _ => store.preview_changes(std::slice::from_ref(*change))?.pop(),
            };

            let after = after.filter(|after| Some(after) != before.as_ref());
            replaced.extend(after.map(|after| ReplacedRecord { before, after }));
        }

        if replaced.is_empty() {
            return Ok(());
        }

        let mut list = store.undoable_changes()?;
        for change in &mut list {
            change.is_undone |= form.undoes == Some(change.id);
        }

        let total = |list: &[UndoableChange]| list.iter().map(|it| it.records).sum::<usize>();
        while list.len() >= CHANGES_KEPT || total(&list) > RECORDS_KEPT {
            let oldest = list.remove(0);
            for number in 0..oldest.records.div_ceil(RECORDS_PER_ROW) {
                self.remove_row(Table::Undo, records_key(oldest.id, number))?;
            }
        }

        for (number, part) in replaced.chunks(RECORDS_PER_ROW).enumerate() {
            self.put_row(Table::Undo, records_key(set.id, number), &part)?;
        }
        list.push(UndoableChange {
            id: set.id,
            author: model::truncate_text(&set.author),
            records: replaced.len(),
            is_undone: false,
        });
        debug_assert!(list.len() <= CHANGES_KEPT, "the undo list is bounded");
        self.put_row(Table::Undo, LIST_KEY, &list)
    }
}
