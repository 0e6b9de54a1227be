//! What a lane that is away leaves behind: a sale that is partly paid, and rights that nobody else can use.
//!
//! Both go to a person, and settle themselves when the lane returns or the sale is taken over. Rights are reported
//! only once their shares have expired, and count as spent unless a manager writes them off.

use std::collections::BTreeMap;

use catalog::Reference;
use i18n::{Note, exception, scarce};
use money::Money;
use sale::{LaneId, LocalTime};

use crate::apply::Rules;
use crate::store::row;
use crate::{
    Entry, ExceptionKind, LaneRecord, Outcome, Seq, Settlement, StoreView, Table, TableError,
};

/// Where the numbers of a lane's exceptions are kept while it is away.
fn away_key(lane: LaneId) -> Vec<u8> {
    [b"away/".as_slice(), &lane.0].concat()
}

impl StoreView<'_> {
    /// The exceptions that were raised because a lane is away.
    fn told_of(&self, lane: LaneId) -> Result<BTreeMap<ExceptionKind, u64>, TableError> {
        Ok(row(self.tables, Table::Meta, &away_key(lane))?.unwrap_or_default())
    }

    /// What a person has yet to be told if this lane is away.
    pub fn stranded(
        &self,
        record: &LaneRecord,
        is_fenced: bool,
    ) -> Result<Vec<(ExceptionKind, Note)>, TableError> {
        let mut found = Vec::new();
        let (lane, currency) = (record.number, self.settings().currency);
        if let Some(open) = self.open_sale_of(record)?
            && (open.card.is_some() || !open.cart.tenders.is_empty())
        {
            let paid = open.cart.paid().unwrap_or(Money::zero(currency));
            let told = exception::SaleStranded { lane, paid }.note();
            found.push((
                ExceptionKind::SaleStranded,
                open.card
                    .iter()
                    .map(crate::cards::asked)
                    .fold(told, Note::and),
            ));
        }
        let mut held = Vec::new();
        for escrow in self.escrows()? {
            let own = escrow
                .parts
                .iter()
                .filter(|(holder, _)| holder.lane() == Some(record.lane));
            let units = own.fold(0_i64, |sum, (_, units)| sum.saturating_add(*units));
            if units > 0 {
                held.push(
                    escrow.what.name().and(
                        scarce::Amount {
                            amount: escrow.what.amount(units, currency),
                        }
                        .note(),
                    ),
                );
            }
        }
        if is_fenced && !held.is_empty() {
            let told = held
                .into_iter()
                .fold(exception::RightsStranded { lane }.note(), Note::and);
            found.push((
                ExceptionKind::RightsStranded,
                told.and(exception::WRITE_OFF.note()),
            ));
        }
        let told = self.told_of(record.lane)?;
        found.retain(|(kind, _)| !told.contains_key(kind));
        Ok(found)
    }
}

impl Rules<'_, '_> {
    /// Changes nothing if the lane was heard from after `next_seq`.
    pub(crate) fn away(
        &mut self,
        lane: LaneId,
        next_seq: Seq,
        is_fenced: bool,
    ) -> Result<Outcome, TableError> {
        let store = StoreView::new(self.tables);
        let Some(record) = store
            .lane(lane)?
            .filter(|record| record.head.next_seq == next_seq)
        else {
            return Ok(Outcome::Done);
        };
        let mut numbers = store.told_of(lane)?;
        for (kind, message) in store.stranded(&record, is_fenced)? {
            numbers.insert(kind, self.raise(kind, Some(lane), None, message)?);
            self.put(Table::Meta, &away_key(lane), &numbers)?;
        }
        Ok(Outcome::Done)
    }

    /// Settles what was reported of a lane, because of an entry of its own or of the lane that took its sale over.
    pub(crate) fn no_longer_stranded(
        &mut self,
        lane: LaneId,
        entry: &Entry,
    ) -> Result<(), TableError> {
        let numbers = StoreView::new(self.tables).told_of(lane)?;
        if numbers.is_empty() {
            return Ok(());
        }
        let stamped = LocalTime {
            unix_ms: entry.stamp().unwrap_or_default().wall_ms,
            offset_minutes: 0,
        };
        let settlement = Settlement {
            by: format!("lane {}", self.lane_number(entry.lane)?),
            at: entry
                .event()
                .as_ref()
                .and_then(crate::time_of)
                .unwrap_or(stamped),
            decision: if entry.lane == lane {
                "came back"
            } else {
                "took the sale over"
            }
            .to_owned(),
        };
        for number in numbers.into_values() {
            self.record_settlement(number, &settlement)?;
        }
        self.tables.set(Table::Meta, &away_key(lane), None)
    }
}
