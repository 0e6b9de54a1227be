//! Matches a manager's settlement with its exception, in whatever order the journals are applied.
//!
//! A settlement closes at most one exception, and never one caused by an entry that the manager's lane had not
//! applied. If it arrives before its exception, it waits.

use std::collections::BTreeMap;

use model::LaneId;
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::{ExceptionKind, ExceptionRecord, Result, Seq, Settlement, StoreView, Subject, Table};

const EARLY_KEY: &[u8] = b"early-settlements";
/// The number of settlements that may wait. Another order of the entries may never raise their exceptions.
const EARLY_SETTLEMENTS_MAX: usize = 256;

/// Identifies an exception in any epoch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExceptionKey {
    /// The number that the manager saw. It is used only in messages.
    pub(crate) number: u64,
    kind: ExceptionKind,
    subject: Subject,
    /// The end of each journal that the settlement covers. It is empty if no entry caused the exception.
    ends: BTreeMap<LaneId, Seq>,
    /// The number of earlier exceptions that also match.
    occurrence: usize,
}

impl ExceptionKey {
    fn matches(&self, record: &ExceptionRecord) -> bool {
        let is_covered = record
            .cause
            .is_none_or(|(lane, seq)| self.ends.get(&lane) > Some(&seq));
        record.kind == self.kind && record.subject == self.subject && is_covered
    }
}

type EarlySettlement = (ExceptionKey, Settlement);

impl StoreView<'_> {
    /// Returns the key with which to settle an exception, or `None` if there is no such exception.
    pub fn exception_key(&self, number: u64) -> Result<Option<ExceptionKey>> {
        let Some(record) = self.exception(number)? else {
            return Ok(None);
        };

        let mut ends: BTreeMap<LaneId, Seq> = BTreeMap::new();
        if let Some((lane, seq)) = record.cause {
            ends.extend(self.lanes()?.iter().map(|it| (it.lane, it.head.next_seq)));
            // A rejected entry lies beyond its journal's applied head.
            let end = ends.entry(lane).or_default();
            *end = (*end).max(seq.saturating_add(1));
        }

        let mut key = ExceptionKey {
            number,
            kind: record.kind,
            subject: record.subject,
            ends,
            occurrence: 0,
        };
        debug_assert!(key.matches(&record), "a key covers its own exception");

        let all = self.exception_list()?;
        key.occurrence = all
            .iter()
            .filter(|it| it.number < number && key.matches(it))
            .count();
        Ok(Some(key))
    }

    pub(crate) fn find_exception(&self, key: &ExceptionKey) -> Result<Option<ExceptionRecord>> {
        let all = self.exception_list()?.into_iter();
        Ok(all.filter(|record| key.matches(record)).nth(key.occurrence))
    }
}

impl Rules<'_> {
    /// Applies a manager's settlement. The first one is final. If the exception reports reservations held by an
    /// unreachable lane, those reservations are written off.
    pub fn settle(&mut self, key: &ExceptionKey, settlement: &Settlement) -> Result<()> {
        let Some(record) = self.view().find_exception(key)? else {
            let mut early = self.early_settlements()?;
            early.push((key.clone(), settlement.clone()));
            return self.put_early_settlements(early);
        };
        if record.settled.is_some() {
            return self.warn_of_second_correction(&record);
        }

        if record.kind == ExceptionKind::ReservationsStranded
            && let Some(lane) = record.lane
        {
            self.write_off_holdings(lane)?;
        }
        if record.kind == ExceptionKind::CardUnpaid {
            self.close_claims(record.subject)?;
        }
        self.discard_held_back(record.number)?;
        self.record_settlement(record.number, settlement)
    }

    /// Retries the settlements that may be waiting for a new exception.
    pub fn apply_early_settlements(&mut self, raised: &ExceptionRecord) -> Result<()> {
        let early = self.early_settlements()?.into_iter();
        let (due, waiting): (Vec<_>, Vec<_>) = early.partition(|(key, _)| key.matches(raised));
        if due.is_empty() {
            return Ok(());
        }

        self.put_early_settlements(waiting)?;
        due.iter()
            .try_for_each(|(key, settlement)| self.settle(key, settlement))
    }

    /// Drops the settlements that could wait only until the end of the replay.
    pub fn expire_early_settlements(&mut self) -> Result<()> {
        self.put_early_settlements(self.early_settlements()?)
    }

    fn early_settlements(&self) -> Result<Vec<EarlySettlement>> {
        self.row_or_default(Table::Meta, EARLY_KEY)
    }

    fn put_early_settlements(&mut self, mut early: Vec<EarlySettlement>) -> Result<()> {
        // Outside a replay, an exception that no entry caused is new, so no manager has seen it.
        if !self.is_replaying()? {
            early.retain(|(key, _)| !key.ends.is_empty());
        }
        early.drain(..early.len().saturating_sub(EARLY_SETTLEMENTS_MAX));

        self.put_or_remove_row(Table::Meta, EARLY_KEY, &early, !early.is_empty())
    }
}
