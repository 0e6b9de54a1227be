//! Keeps one bad entry or command from stopping the store.
//!
//! An entry that fails validation is *quarantined*: it is stored and uploaded, it raises an exception, and it
//! changes nothing else. Its lane's head advances, so later entries apply as usual.
//!
//! Validation should leave nothing that makes a rule fail. As a last line of defense, rules also run in
//! isolation. If one panics or reads a row that it cannot decode, its writes are discarded and the entry is
//! quarantined. Every lane does the same, because the rules are pure and all lanes have the same rows. A
//! failure of the disk is local to one lane, so it is never treated this way.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};

use catalog::Reference;
use i18n::exception;
use model::truncate_text;
use money::Currency;

use crate::log::apply::Rules;
use crate::state::overlay::Overlay;
use crate::{Entry, ExceptionKind, Fact, LaneRecord, Result, StoreView};

/// The reason given when a rule failed. It has no details, because they may differ between builds and the
/// reason becomes part of the replicated state. The details are in the log.
pub const RULE_FAILED: &str = "an internal error occurred while applying it";

thread_local! {
    static IS_CONTAINED: Cell<bool> = const { Cell::new(false) };
}

/// Runs a computation that changes no shared state. Returns `None` if it panics.
pub fn contain_panic<T>(compute: impl FnOnce() -> T) -> Option<T> {
    let outer = IS_CONTAINED.replace(true);
    let result = catch_unwind(AssertUnwindSafe(compute));
    IS_CONTAINED.set(outer);
    result.ok()
}

/// Returns whether this thread is inside [`contain_panic`]. A panic hook must then let the panic unwind.
pub fn is_panic_contained() -> bool {
    IS_CONTAINED.get()
}

impl Rules<'_> {
    /// Runs `rule` atomically. Returns `None` and changes nothing if the rule fails.
    pub fn isolate<T>(
        &mut self,
        rule: impl FnOnce(&mut Rules<'_>) -> Result<T>,
    ) -> Result<Option<T>> {
        let mut overlay = Overlay::new(self.tables);
        let mut rules = Rules {
            tables: &mut overlay,
            ..*self
        };
        let result = contain_panic(|| rule(&mut rules));

        let changed = overlay.into_changes()?;
        let Some(Ok(value)) = result else {
            return Ok(None);
        };

        for (table, key, row) in changed.into_rows() {
            self.tables.set(table, &key, row.as_deref())?;
        }
        Ok(Some(value))
    }

    /// Applies the next entry of `lane`, or quarantines it if a rule fails.
    pub fn apply_in_isolation(&mut self, entry: &Entry, lane: &mut LaneRecord) -> Result<()> {
        debug_assert!(
            entry.seq < lane.head.next_seq,
            "the head advances even if the entry is quarantined"
        );

        let mut updated = lane.clone();
        let applied = self.isolate(|rules| {
            rules.settle_stranded(entry.lane, entry)?;
            rules.apply_entry(entry, &mut updated)
        })?;
        if applied.is_some() {
            *lane = updated;
            return Ok(());
        }

        self.store_entry(entry)?;
        self.quarantine(entry, RULE_FAILED)
    }

    /// Raises the exception for an entry that is stored but not applied.
    pub fn quarantine(&mut self, entry: &Entry, reason: &str) -> Result<()> {
        // The sale has ended even if its receipt is invalid, so no lane may take it over and charge it again.
        self.isolate(|rules| match entry.decode() {
            Ok(body) if body.receipt().is_some() => rules.discard_open_sale(entry.lane),
            _ => Ok(()),
        })?;

        let message = exception::Quarantined {
            entry: entry.seq,
            lane: self.lane_number(entry.lane)?,
            reason,
        };
        self.raise_for_entry(ExceptionKind::Quarantined, entry, message.note())
    }

    /// Returns a reason to quarantine an event whose postings are in a currency other than the store's. It
    /// would otherwise change balances, and set the currency of its day's totals.
    pub fn foreign_currency_reason(&self, fact: &Fact) -> Result<Option<String>> {
        let Fact::Register { event, .. } = fact else {
            return Ok(None);
        };
        let Some(found) = event.posting_currency() else {
            return Ok(None);
        };

        let expected = self.view().fixed_currency()?;
        Ok(expected.filter(|it| *it != found).map(|expected| {
            let reason = format!("it is in {found}, not in {expected}");
            match event.receipt() {
                Some(receipt) => {
                    format!("receipt {}: {reason}", truncate_text(&receipt.id))
                }
                None => reason,
            }
        }))
    }
}

impl StoreView<'_> {
    /// Returns the store's currency once the store has items, after which it cannot change.
    pub fn fixed_currency(&self) -> Result<Option<Currency>> {
        Ok((self.item_count()? > 0).then(|| self.settings().currency))
    }
}
