//! Applies head office publications exactly once and in order.
//!
//! Invariant: no publication is repeated or skipped, no matter how often it is proposed. This holds because a
//! publication's number is written together with its changes.
//!
//! An unusable record raises an exception. It does not block the rest of its publication or any later
//! publication. Conflicts with local changes are resolved in `conflicts`.

use std::slice;

use catalog::{BookVersion, Record};
use i18n::{Note, exception};

use crate::apply::{Rules, refused};
use crate::store::{BOOK_VERSION_KEY, PUBLISHED_KEY};
use crate::{
    AppliedPublication, ExceptionKind, Outcome, PublishedRecord, StoreView, Table, TableError,
};

/// The number of recent publications whose price book version is remembered.
pub const PUBLICATIONS_KEPT: usize = 64;

/// The maximum number of reasons listed in one exception. Any others are only counted.
const REASONS_SHOWN: usize = 10;

impl Rules<'_, '_> {
    /// Applies publication `number` if `after` is the last publication that the store applied.
    pub(crate) fn publish(
        &mut self,
        (number, after): (u64, u64),
        at_ms: u64,
        records: &[Record],
        skipped: &[String],
    ) -> Result<Outcome, TableError> {
        let published = StoreView::new(self.tables).applied_publications()?;
        if after != published.last || number <= after {
            return refused(format!(
                "The store has applied head office's publications up to {}.",
                published.last
            ));
        }
        let version = BookVersion(self.increment_counter(BOOK_VERSION_KEY)?);
        self.record_applied(published, AppliedPublication { number, version })?;
        let (mut reasons, mut conflicts) = (skipped.to_vec(), Vec::new());
        // Add new managers before removing old ones.
        let (last, first): (Vec<_>, Vec<_>) = records.iter().partition(
            |record| matches!(record, Record::Employee(one) if !one.is_active_manager()),
        );
        for record in first.into_iter().chain(last) {
            match self.refusal_reason(slice::from_ref(record))? {
                None => {
                    if let Record::Customer(customer) = record {
                        self.mark_published(&customer.id)?;
                    }
                    match StoreView::new(self.tables).find_conflict(record, at_ms)? {
                        None => self.apply_published_record(record, version)?,
                        Some(conflict) => {
                            if let Some(settled) = conflict.effective_record() {
                                self.apply_published_record(&settled, version)?;
                            }
                            conflicts.push(conflict);
                        }
                    }
                }
                Some(reason) => reasons.push(reason),
            }
        }
        self.report_conflicts(conflicts, at_ms)?;
        if !reasons.is_empty() {
            let of = records.len() + skipped.len();
            self.raise_for_entry(
                ExceptionKind::RecordsRejected,
                None,
                rejection_note(number, of, &reasons),
            )?;
        }
        Ok(Outcome::Changed { version })
    }

    fn record_applied(
        &mut self,
        mut published: PublishedRecord,
        applied: AppliedPublication,
    ) -> Result<(), TableError> {
        let is_first = !published.recent.iter().any(|t| t.number == applied.number);
        if !(is_first && failpoints::is("publication-applied-twice")) {
            published.last = applied.number;
        }
        published.recent.push(applied);
        let surplus = published.recent.len().saturating_sub(PUBLICATIONS_KEPT);
        published.recent.drain(..surplus);
        self.put_row(Table::Meta, PUBLISHED_KEY, &published)
    }
}

/// Joins the first few notes and appends the number of remaining ones.
pub(crate) fn summarize(notes: impl ExactSizeIterator<Item = Note>) -> Option<Note> {
    let count = notes.len().saturating_sub(REASONS_SHOWN);
    let more = (count > 0).then(|| exception::AndMore { count }.note());
    notes
        .take(REASONS_SHOWN)
        .chain(more)
        .reduce(Note::followed_by)
}

fn rejection_note(number: u64, total: usize, reasons: &[String]) -> Note {
    let count = reasons.len();
    let reasons = summarize(reasons.iter().map(|words| exception::Told { words }.note()));
    let message = exception::NotPublished {
        number,
        count,
        of: total,
    }
    .note();
    reasons
        .into_iter()
        .fold(message, Note::followed_by)
        .followed_by(exception::PUBLISH_AGAIN.note())
}
