//! Reports partly paid sales and reservations that are stranded on an unreachable lane.
//!
//! Both raise exceptions, which are settled automatically when the lane reconnects or its sale is taken over.
//! A reservation is reported only after the lane's lease on it has expired. It counts as spent unless a
//! manager writes it off.

use std::collections::BTreeMap;

use catalog::Reference;
use i18n::{Note, exception, resource};
use model::{LaneId, LocalTime, Share};
use money::Money;

use crate::log::apply::Rules;
use crate::sales::abandoned_cards::{request_note, transaction_note};
use crate::{Entry, ExceptionKind, LaneRecord, Result, Seq, Settlement, StoreView, Subject, Table};

/// Returns the key that stores the numbers of the exceptions raised for an unreachable lane.
fn unreachable_key(lane: LaneId) -> Vec<u8> {
    [b"away/".as_slice(), &lane.0].concat()
}

impl StoreView<'_> {
    /// Returns the exceptions that were raised because this lane is unreachable.
    fn stranded_exceptions(&self, lane: LaneId) -> Result<BTreeMap<ExceptionKind, u64>> {
        self.row_or_default(Table::Meta, unreachable_key(lane))
    }

    /// Whether a manager has written off a lane's reservations since its last entry.
    pub(crate) fn is_written_off(&self, lane: LaneId) -> Result<bool> {
        match self
            .stranded_exceptions(lane)?
            .get(&ExceptionKind::ReservationsStranded)
        {
            Some(number) => Ok(!self.is_exception_open(*number)?),
            None => Ok(false),
        }
    }

    /// Returns the exceptions to raise for the open sale and reservations of an unreachable lane, excluding
    /// any that were already raised.
    pub fn unreported_stranded_sales(
        &self,
        record: &LaneRecord,
        leases_expired: bool,
    ) -> Result<Vec<(ExceptionKind, Note)>> {
        let mut found = Vec::new();
        let lane = record.number;
        let currency = self.settings().currency;

        if let Some(open) = self.open_sale_of(record)?
            && (open.card.is_some() || !open.cart.tenders.is_empty())
        {
            let paid = open.cart.amount_paid().unwrap_or(Money::zero(currency));
            let reported = exception::SaleStranded { lane, paid }.note();
            let charges = open.cart.tenders.iter().filter_map(transaction_note);
            let cards = charges.chain(open.card.iter().map(request_note));
            found.push((
                ExceptionKind::SaleStranded,
                cards.fold(reported, Note::followed_by),
            ));
        }

        if let Some(message) = self.cards_after_takeover(record)? {
            found.push((ExceptionKind::CardInDoubt, message));
        }

        let mut held = Vec::new();
        for escrow in self.escrows()? {
            let own = escrow
                .holdings
                .iter()
                .filter(|(holder, _)| holder.lane() == Some(record.lane));
            let units = own.fold(0_i64, |sum, (_, units)| sum.saturating_add(*units));
            if units > 0 {
                let count = escrow.resource.shown_count(units);
                let size = match escrow.resource.money_value(units, currency) {
                    Some(amount) => resource::Amount { amount }.note(),
                    None => resource::Count { count }.note(),
                };
                held.push(escrow.resource.display_name().followed_by(size));
            }
        }

        if leases_expired && !held.is_empty() {
            let reported = held
                .into_iter()
                .fold(exception::RightsStranded { lane }.note(), Note::followed_by);
            found.push((
                ExceptionKind::ReservationsStranded,
                reported.followed_by(exception::WRITE_OFF.note()),
            ));
        }

        let reported = self.stranded_exceptions(record.lane)?;
        found.retain(|(kind, _)| !reported.contains_key(kind));
        Ok(found)
    }
}

impl Rules<'_> {
    /// Raises exceptions for an unreachable lane. Does nothing if its journal has advanced past `next_seq`.
    pub fn report_unreachable(
        &mut self,
        lane: LaneId,
        next_seq: Seq,
        leases_expired: bool,
        shares: &[Share],
    ) -> Result<()> {
        let record = self.lane(lane)?;
        let Some(record) = record.filter(|record| record.head.next_seq == next_seq) else {
            return Ok(());
        };

        let mut numbers = self.view().stranded_exceptions(lane)?;
        if self.is_replaying()? {
            for share in shares {
                self.restore_share(lane, share)?;
            }
        }

        let subject = Subject::of(("unreachable", lane, next_seq));
        let found = self
            .view()
            .unreported_stranded_sales(&record, leases_expired)?;
        for (kind, message) in found {
            let number = self.raise_about(kind, subject, Some(lane), None, message)?;
            numbers.insert(kind, number);
            self.put_row(Table::Meta, unreachable_key(lane), &numbers)?;
        }
        Ok(())
    }

    /// Settles the exceptions that were raised because `lane` was unreachable. `entry` comes from that lane
    /// or from the lane that took over its sale.
    pub fn settle_stranded(&mut self, lane: LaneId, entry: &Entry) -> Result<()> {
        let numbers = self.view().stranded_exceptions(lane)?;
        if numbers.is_empty() {
            return Ok(());
        }

        let stamped = LocalTime::utc(entry.written_ms());
        let settlement = Settlement {
            by: format!("lane {}", self.lane_number(entry.lane)?),
            at: entry
                .event()
                .as_ref()
                .and_then(crate::event_time)
                .unwrap_or(stamped),
            decision: if entry.lane == lane {
                "reconnected"
            } else {
                "took over the sale"
            }
            .to_owned(),
        };

        for number in numbers.into_values() {
            self.record_settlement(number, &settlement)?;
        }
        self.remove_row(Table::Meta, unreachable_key(lane))
    }
}
