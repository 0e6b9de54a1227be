//! The exception inbox. Problems that no rule can resolve stay here until a manager settles them.

use catalog::Reference;
use i18n::{Locale, Note, TEXTS};
use model::{LaneId, LocalTime, SYSTEM_EMPLOYEE_ID};
use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::history::reviews::Culprit;
use crate::log::apply::Rules;
use crate::state::store::{EXCEPTION_COUNT_KEY, encode};
use crate::{Entry, ExceptionKind, ExceptionRecord, Result, Seq, StoreView, Table, short_digest};

const SETTLED_KEY: &[u8] = b"exceptions-settled";

/// A decision on an exception. A settlement never moves money: any correction needs a separate payout or
/// sale.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Settlement {
    /// Who settled the exception. This is a manager's employee number, the lane whose entry settled it, or
    /// the string `rule`.
    pub by: String,
    pub at: LocalTime,
    /// A free-text description of the decision.
    pub decision: String,
}

impl Settlement {
    pub const BY_RULE: &str = SYSTEM_EMPLOYEE_ID;

    pub(crate) fn by_rule(at: LocalTime, decision: &str) -> Settlement {
        Settlement {
            by: Settlement::BY_RULE.to_owned(),
            at,
            decision: decision.to_owned(),
        }
    }
}

/// A hash of the thing that an exception is about, such as a gift card, or a day and a lane. Unlike the
/// exception's number and the lane that it blames, it does not depend on the order of the entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Subject(#[serde(with = "serde_bytes")] [u8; 8]);

impl Subject {
    pub(crate) fn of(value: impl Serialize) -> Subject {
        Subject(short_digest(&encode(&value)).to_be_bytes())
    }
}

/// Appends the amount at stake to an exception's message, unless there is none.
pub(crate) fn with_amount_at_stake(message: Note, amount: Option<Money>) -> Note {
    match amount.filter(|amount| !amount.is_zero()) {
        Some(amount) => message.followed_by(i18n::exception::AtStake { amount }.note()),
        None => message,
    }
}

impl ExceptionRecord {
    /// Returns the old lane, if this exception asks whether its successor replaces it.
    pub fn predecessor(&self) -> Option<LaneId> {
        if self.kind == ExceptionKind::LaneCloned {
            self.lane
        } else {
            None
        }
    }
}

impl ExceptionKind {
    pub fn headline(self, locale: Locale) -> String {
        TEXTS.format(locale, &format!("headline-{self}"), [])
    }
}

impl StoreView<'_> {
    pub(crate) fn exception(&self, number: u64) -> Result<Option<ExceptionRecord>> {
        self.row(Table::Exception, number.to_be_bytes())
    }

    /// Returns all exceptions for display, with employees' names in place of their numbers.
    pub fn named_exceptions(&self) -> Result<Vec<ExceptionRecord>> {
        let name_of = |number: &str| Some(self.employee(&number.into())?.name);

        let mut records = self.exception_list()?;
        for record in &mut records {
            if let Some(name) = record.message.argument("by").and_then(name_of) {
                record.message.replace_argument("by", &name);
            }
            if let Some(settled) = &mut record.settled
                && let Some(name) = name_of(&settled.by)
            {
                settled.by = name;
            }
        }
        Ok(records)
    }

    pub fn is_exception_open(&self, number: u64) -> Result<bool> {
        let record = self.exception(number)?;
        Ok(record.is_some_and(|record| record.settled.is_none()))
    }

    pub fn open_exception_count(&self) -> Result<u64> {
        Ok(self
            .exception_count()?
            .saturating_sub(self.counter(SETTLED_KEY)?))
    }
}

impl Rules<'_> {
    /// Raises an exception about one journal entry.
    pub fn raise_for_entry(
        &mut self,
        kind: ExceptionKind,
        entry: &Entry,
        message: Note,
    ) -> Result<()> {
        self.raise_exception(kind, Some(entry.lane), Some(entry.seq), message)
            .map(drop)
    }

    /// Raises an exception that concerns no particular lane.
    pub fn raise_for_store(&mut self, kind: ExceptionKind, message: Note) -> Result<()> {
        self.raise_exception(kind, None, None, message).map(drop)
    }

    /// Raises an exception for entries that break a rule together. Another order would blame another one of them.
    pub fn raise_conflict(
        &mut self,
        kind: ExceptionKind,
        subject: impl Serialize,
        (lane, seq): Culprit,
        message: Note,
    ) -> Result<()> {
        self.raise_about(kind, Subject::of(subject), Some(lane), Some(seq), message)
            .map(drop)
    }

    /// Raises an exception about an entry or a lane, and returns its number. Without either, the message blames
    /// nobody and names the subject itself.
    pub fn raise_exception(
        &mut self,
        kind: ExceptionKind,
        lane: Option<LaneId>,
        seq: Option<Seq>,
        message: Note,
    ) -> Result<u64> {
        let subject = match lane {
            Some(lane) => Subject::of((lane, seq)),
            None => Subject::of(&message),
        };
        self.raise_about(kind, subject, lane, seq, message)
    }

    /// Records an exception and returns its number.
    pub fn raise_about(
        &mut self,
        kind: ExceptionKind,
        subject: Subject,
        lane: Option<LaneId>,
        seq: Option<Seq>,
        message: Note,
    ) -> Result<u64> {
        let cause = if lane.is_some() {
            lane.zip(seq)
        } else {
            self.current_entry()?
        };

        let number = self.increment_counter(EXCEPTION_COUNT_KEY)?;
        let record = ExceptionRecord {
            number,
            kind,
            subject,
            cause,
            index: self.index,
            lane,
            seq,
            message,
            settled: None,
        };
        self.put_row(Table::Exception, number.to_be_bytes(), &record)?;
        self.apply_early_settlements(&record)?;
        Ok(number)
    }

    /// Returns the position of the entry that is being applied, or that was applied last.
    pub fn current_entry(&self) -> Result<Option<Culprit>> {
        let global = self.view().entry_count()?;
        let current: Option<Entry> = self.row(Table::Entry, global.to_be_bytes())?;
        Ok(current.map(|entry| entry.id()))
    }

    /// Appends a follow-up note to an exception.
    pub fn add_to_exception(&mut self, number: u64, more: Note) -> Result<()> {
        let Some(mut record) = self.view().exception(number)? else {
            return Ok(());
        };
        record.message = record.message.followed_by(more);
        self.put_row(Table::Exception, number.to_be_bytes(), &record)
    }

    pub fn exceptions_about(
        &self,
        kind: ExceptionKind,
        lane: LaneId,
    ) -> Result<Vec<ExceptionRecord>> {
        let mut records = self.view().exception_list()?;
        records.retain(|record| record.kind == kind && record.lane == Some(lane));
        Ok(records)
    }

    /// Reports a forged entry, unless its lane has more than `earlier` such reports.
    pub fn raise_forgery(&mut self, lane: LaneId, earlier: usize) -> Result<()> {
        let kind = ExceptionKind::Forged;
        if self.exceptions_about(kind, lane)?.len() <= earlier {
            let message = i18n::exception::Forged {
                lane: self.lane_number(lane)?,
            };
            self.raise_exception(kind, Some(lane), None, message.note())?;
        }
        Ok(())
    }

    /// Reports an entry that breaks its hash chain. Returns `false` if it was reported before.
    pub fn raise_broken_chain(&mut self, lane: LaneId, seq: Seq, reason: &str) -> Result<bool> {
        let kind = ExceptionKind::BrokenChain;
        let known = self.exceptions_about(kind, lane)?;
        if known.iter().any(|record| record.seq == Some(seq)) {
            return Ok(false);
        }

        let message = i18n::exception::BrokenChain {
            lane: self.lane_number(lane)?,
            reason,
        };
        self.raise_exception(kind, Some(lane), Some(seq), message.note())?;
        Ok(true)
    }

    /// Reports a wrong clock, unless the lane already has an open exception for it.
    pub fn report_wrong_clock(
        &mut self,
        entry: &Entry,
        machine_ms: u64,
        now_ms: u64,
    ) -> Result<()> {
        let known = self.exceptions_about(ExceptionKind::ClockWrong, entry.lane)?;
        if known.iter().any(|record| record.settled.is_none()) {
            return Ok(());
        }

        let [machine, now] = [machine_ms, now_ms].map(|unix_ms| {
            let at = LocalTime::utc(unix_ms);
            format!("{} {}", at.business_day(), at.format_time())
        });

        let lane = self.lane_number(entry.lane)?;
        let message = i18n::exception::ClockWrong { lane, machine, now };
        self.raise_for_entry(ExceptionKind::ClockWrong, entry, message.note())
    }

    /// Marks an exception as settled, unless it already is.
    pub fn record_settlement(&mut self, number: u64, settlement: &Settlement) -> Result<()> {
        let record = self.view().exception(number)?;
        let Some(mut record) = record.filter(|record| record.settled.is_none()) else {
            return Ok(());
        };

        record.settled = Some(settlement.clone());
        self.increment_counter(SETTLED_KEY)?;
        self.put_row(Table::Exception, number.to_be_bytes(), &record)
    }

    /// Settles every open exception that `matches`.
    pub fn settle_matching(
        &mut self,
        settlement: &Settlement,
        matches: impl Fn(&ExceptionRecord) -> bool,
    ) -> Result<()> {
        for raised in self.view().exception_list()?.into_iter().filter(matches) {
            self.record_settlement(raised.number, settlement)?;
        }
        Ok(())
    }

    /// Returns the lane number printed on receipts, for use in messages.
    pub(crate) fn lane_number(&self, lane: LaneId) -> Result<String> {
        let record = self.lane(lane)?;
        Ok(record.map_or_else(|| lane.short(), |record| record.number.to_string()))
    }
}

#[cfg(test)]
mod tests {
    use itertools::Itertools;
    use strum::VariantNames;

    use super::*;

    #[test]
    fn kinds_and_headlines_match_one_to_one() {
        let lines = TEXTS.fluent_source(i18n::Language::English).lines();
        let names = lines.filter_map(|line| line.strip_prefix("headline-")?.split(' ').next());
        let kinds = ExceptionKind::VARIANTS.iter().copied();
        itertools::assert_equal(names.sorted(), kinds.sorted());
    }
}
