//! Taking what head office publishes: each publication once, in head office's order, and all of it that
//! this store can use.
//!
//! Invariant: what a store has taken is written with what it changed, so that no publication is taken
//! twice or left out, whoever proposes it however often. A record that cannot be used is before a
//! person and blocks neither the others of its publication nor the publications behind it. A price
//! that a manager set after head office had published another is settled by the store's rule, in the open.

use std::slice;

use catalog::{BookVersion, PriceConflictRule, Record, Reference};
use i18n::{Note, exception};

use crate::apply::{Rules, refused};
use crate::store::{BOOK, PUBLISHED, row};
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
        for record in records {
            match self.mixed_currencies(slice::from_ref(record))? {
                None => {
                    if let Record::Customer(customer) = record {
                        self.note_published(&customer.id)?;
                    }
                    let settled = self.settle_price(record.clone(), at_ms, &mut conflicts)?;
                    self.record(&settled, version)?;
                }
                Some(reason) => reasons.push(reason),
            }
        }
        let count = conflicts.len().saturating_sub(REASONS_SHOWN);
        let more = (count > 0).then(|| exception::AndMore { count }.note());
        if let Some(told) = conflicts
            .into_iter()
            .take(REASONS_SHOWN)
            .chain(more)
            .reduce(Note::and)
        {
            self.exception(ExceptionKind::PriceConflict, None, told)?;
        }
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

    /// A published record as it takes effect.
    fn settle_price(
        &self,
        mut record: Record,
        published_ms: u64,
        conflicts: &mut Vec<Note>,
    ) -> Result<Record, TableError> {
        if let Record::Item(item) = &mut record
            && let Some(old) = row::<catalog::Item>(self.tables, Table::Item, item.id.0.as_bytes())?
            && old.price != item.price
            && let Some((by, at_ms)) =
                row::<(String, u64)>(self.tables, Table::Meta, &changed_key(old.price_since))?
            && at_ms > published_ms
        {
            let theirs = item.price;
            if StoreView::new(self.tables).settings().price_conflicts == PriceConflictRule::Newest {
                item.price = old.price;
            }
            conflicts.push(
                exception::PriceConflict {
                    item: &item.id,
                    description: &item.description,
                    theirs,
                    ours: old.price,
                    by,
                    price: item.price,
                }
                .note(),
            );
        }
        Ok(record)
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

fn in_words(number: u64, of: usize, reasons: &[String]) -> Note {
    let count = reasons.len();
    let words = reasons[..count.min(REASONS_SHOWN)].join(" ");
    let told = exception::NotPublished { number, count, of }.note();
    let told = told.and(exception::Told { words }.note());
    let told = match count.saturating_sub(REASONS_SHOWN) {
        0 => told,
        count => told.and(exception::AndMore { count }.note()),
    };
    told.and(exception::PUBLISH_AGAIN.note())
}

/// Where it is kept who made a book version in the store, and when.
pub(crate) fn changed_key(version: BookVersion) -> Vec<u8> {
    [b"changed/".as_slice(), &version.0.to_be_bytes()].concat()
}
