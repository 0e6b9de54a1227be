//! Tracks the head office publications that the store has applied.
//!
//! Any lane may journal a publication, so copies can arrive repeatedly and out of order. A second copy changes
//! no record (see `change_set`) and raises no exception. A publication counts as applied only once all earlier
//! ones are, so that a lane downloads a missing one again.
//!
//! An unusable record raises an exception. It does not block the rest of its publication or any later
//! publication.

use i18n::{Note, exception};

use crate::log::apply::Rules;
use crate::state::store::PUBLISHED_KEY;
use crate::{AppliedPublication, Result, Table};

/// The number of applied publications that are remembered.
pub const PUBLICATIONS_KEPT: usize = 64;

/// The maximum number of reasons listed in one exception. Any others are only counted.
const REASONS_SHOWN: usize = 10;

impl Rules<'_, '_> {
    /// Records that a publication was applied. Returns `false` if it had been applied before.
    pub(crate) fn record_publication(&mut self, number: u64, after: u64) -> Result<bool> {
        let mut published = self.view().applied_publications()?;
        let is_known = published.recent.iter().any(|one| one.number == number);
        let is_buggy = failpoints::is("publication-applied-twice");
        if number <= published.last || (is_known && !is_buggy) {
            return Ok(false);
        }

        published.recent.push(AppliedPublication { number, after });
        published.recent.sort_by_key(|one| one.number);
        for one in &published.recent {
            if one.after <= published.last && (is_known || !is_buggy) {
                published.last = published.last.max(one.number);
            }
        }

        let complete = published
            .recent
            .partition_point(|one| one.number <= published.last);
        published
            .recent
            .drain(..complete.saturating_sub(PUBLICATIONS_KEPT));
        self.put_row(Table::Book, PUBLISHED_KEY, &published)?;
        Ok(true)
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

pub(crate) fn rejection_note(number: u64, total: usize, reasons: &[String]) -> Note {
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
