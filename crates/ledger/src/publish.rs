//! Taking what head office publishes: each publication once, in head office's order, and all of it that
//! this store can use.
//!
//! Invariant: what a store has taken is written with what it changed, so that no publication is taken
//! twice or left out, whoever proposes it however often. A record that cannot be used is before a
//! person and blocks neither the others of its publication nor the publications behind it. What
//! the store has changed itself is settled in `conflicts`.

use std::slice;

use catalog::{BookVersion, Record};
use i18n::{Note, exception};

use crate::apply::{Rules, refused};
use crate::store::{BOOK, PUBLISHED};
use crate::{
    ExceptionKind, Outcome, PublishedRecord, StoreView, Table, TableError, TakenPublication,
};

/// Publications of which a store remembers the book version.
pub const PUBLICATIONS_KEPT: usize = 64;

/// Reasons that one exception names; more are only counted.
const REASONS_SHOWN: usize = 10;

impl Rules<'_, '_> {
    /// Takes publication `number` where `after` is what the store took last.
    pub(crate) fn publish(
        &mut self,
        (number, after): (u64, u64),
        at_ms: u64,
        records: &[Record],
        left_out: &[String],
    ) -> Result<Outcome, TableError> {
        let published = StoreView::new(self.tables).published()?;
        if after != published.last || number <= after {
            return refused(format!(
                "The store has taken head office's publications up to {}.",
                published.last
            ));
        }
        let version = BookVersion(self.count(BOOK)?);
        self.note_taken(published, TakenPublication { number, version })?;
        let (mut reasons, mut conflicts) = (left_out.to_vec(), Vec::new());
        // A new manager comes before the old one goes.
        let (last, first): (Vec<_>, Vec<_>) = records
            .iter()
            .partition(|record| matches!(record, Record::Employee(one) if !one.manages()));
        for record in first.into_iter().chain(last) {
            match self.objection(slice::from_ref(record))? {
                None => {
                    if let Record::Customer(customer) = record {
                        self.note_published(&customer.id)?;
                    }
                    match StoreView::new(self.tables).conflict(record, at_ms)? {
                        None => self.published_record(record, version)?,
                        Some(conflict) => {
                            if let Some(settled) = conflict.in_force() {
                                self.published_record(&settled, version)?;
                            }
                            conflicts.push(conflict);
                        }
                    }
                }
                Some(reason) => reasons.push(reason),
            }
        }
        self.report(conflicts, at_ms)?;
        if !reasons.is_empty() {
            let of = records.len() + left_out.len();
            self.exception(
                ExceptionKind::NotPublished,
                None,
                in_words(number, of, &reasons),
            )?;
        }
        Ok(Outcome::Changed { version })
    }

    fn note_taken(
        &mut self,
        mut published: PublishedRecord,
        taken: TakenPublication,
    ) -> Result<(), TableError> {
        let is_first = !published.recent.iter().any(|t| t.number == taken.number);
        if !(is_first && planted::is("publication-taken-twice")) {
            published.last = taken.number;
        }
        published.recent.push(taken);
        let surplus = published.recent.len().saturating_sub(PUBLICATIONS_KEPT);
        published.recent.drain(..surplus);
        self.put(Table::Meta, PUBLISHED, &published)
    }
}

/// The first few notes, and how many more there are.
pub(crate) fn listed(notes: impl ExactSizeIterator<Item = Note>) -> Option<Note> {
    let count = notes.len().saturating_sub(REASONS_SHOWN);
    let more = (count > 0).then(|| exception::AndMore { count }.note());
    notes.take(REASONS_SHOWN).chain(more).reduce(Note::and)
}

fn in_words(number: u64, of: usize, reasons: &[String]) -> Note {
    let count = reasons.len();
    let reasons = listed(reasons.iter().map(|words| exception::Told { words }.note()));
    let told = exception::NotPublished { number, count, of }.note();
    reasons
        .into_iter()
        .fold(told, Note::and)
        .and(exception::PUBLISH_AGAIN.note())
}
