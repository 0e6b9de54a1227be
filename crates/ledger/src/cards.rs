//! The rules about card payments: of which nobody knows what became of them, and what did in the end.
//!
//! The books count only what is on receipts, so what a card was charged or given besides goes to a
//! person.

use i18n::{Note, exception};
use sale::{CardAnswer, CardAsk, CardPaid, CardStored, CardWork, Event};

use crate::apply::Rules;
use crate::store::{row, stored_key};
use crate::{Entry, ExceptionKind, StoredRecord, Table, TableError};

impl Rules<'_, '_> {
    pub(crate) fn card(&mut self, entry: &Entry, event: &Event) -> Result<(), TableError> {
        match event {
            Event::CardLeft {
                ask,
                doubt,
                reason,
                by,
                ..
            } => {
                let left = exception::CardLeft {
                    doubt,
                    by,
                    reason,
                    request: ask.number,
                    lane: self.lane_number(entry.lane)?,
                    terminal: &ask.terminal,
                };
                let message = asked(ask).and(left.note());
                self.exception(ExceptionKind::CardInDoubt, Some(entry), message)
            }
            Event::CardAnswered {
                ask,
                answer,
                late: true,
                at,
            } => {
                if self.stray_answered(entry.lane, ask, answer, *at)? {
                    return Ok(());
                }
                let is_shared = crate::StoreView::new(self.tables).is_card_shared(ask)?;
                let Some(found) = found(ask, answer, is_shared) else {
                    return Ok(());
                };
                let answered = exception::CardAnswered {
                    request: ask.number,
                    lane: self.lane_number(entry.lane)?,
                    terminal: &ask.terminal,
                };
                let message = asked(ask).and(answered.note()).and(found);
                self.exception(ExceptionKind::CardFound, Some(entry), message)
            }
            Event::CardAsked { ask } => self.stray_asked(entry.lane, ask),
            Event::CardCharged { stored, answer, .. } => self.charged(entry, stored, answer),
            _ => Ok(()),
        }
    }

    /// Notes what became of a card payment that was taken while the acquirer could not be reached. Several
    /// lanes may say it; the first one counts, for the terminal tells them all the same.
    fn charged(
        &mut self,
        entry: &Entry,
        stored: &CardStored,
        answer: &CardAnswer,
    ) -> Result<(), TableError> {
        let key = stored_key(&stored.of);
        let record: Option<StoredRecord> = row(self.tables, Table::CardStored, &key)?;
        let Some(mut record) = record else {
            return Ok(());
        };
        if let Some(message) = unpaid(&record.stored, answer) {
            self.exception(ExceptionKind::CardUnpaid, Some(entry), message)?;
        }
        match answer {
            CardAnswer::Approved { approval } => {
                let (receipt, tender) = (&stored.of.receipt, stored.of.tender);
                let mut sold = self.receipt_record(receipt)?;
                sold.charged.insert(tender, approval.transaction.clone());
                self.put(Table::Receipt, receipt.as_bytes(), &sold)?;
                self.tables.set(Table::CardStored, &key, None)
            }
            CardAnswer::Declined { .. } => self.tables.set(Table::CardStored, &key, None),
            CardAnswer::Doubtful { .. } => {
                record.stored.told = true;
                self.put(Table::CardStored, &key, &record)
            }
        }
    }
}

/// What a person has to know of a card that was charged later, or was not.
fn unpaid(stored: &CardStored, answer: &CardAnswer) -> Option<Note> {
    let CardPaid {
        approval, terminal, ..
    } = &stored.card;
    let amount = approval.amount;
    let now = match answer {
        CardAnswer::Approved { approval } if approval.amount >= amount => return None,
        CardAnswer::Approved { approval } => {
            let charged = approval.amount;
            exception::ChargedLess { charged, amount }.note()
        }
        CardAnswer::Declined { reason } => exception::DeclinedLater { amount, reason }.note(),
        CardAnswer::Doubtful { .. } if stored.told => return None,
        CardAnswer::Doubtful { reason } => {
            let not_yet = exception::NotChargedYet {
                amount,
                reason,
                terminal,
            };
            not_yet.note()
        }
    };
    let paid = exception::PaidOffline {
        receipt: &stored.of.receipt,
        brand: approval.brand.as_deref().unwrap_or("a card"),
        digits: approval.last_four.as_deref().unwrap_or("????"),
    };
    Some(paid.note().and(now))
}

/// What a request was for, whose outcome was not known.
pub(crate) fn asked(ask: &CardAsk) -> Note {
    match &ask.work {
        CardWork::Pay { amount, tip: None } => exception::MaybeCharged { amount }.note(),
        CardWork::Pay {
            amount,
            tip: Some(tip),
        } => exception::MaybeChargedWithTip { amount, tip }.note(),
        CardWork::Refund { amount, of, .. } => {
            let receipt = &of.receipt;
            exception::MaybeRefunded { amount, receipt }.note()
        }
        CardWork::Reverse { amount, .. } => exception::MaybeReversed { amount }.note(),
    }
}

/// Its outcome, and what is left to do.
fn found(ask: &CardAsk, answer: &CardAnswer, is_shared: bool) -> Option<Note> {
    let done = exception::CARD_DONE.note();
    Some(match (&ask.work, answer) {
        (_, CardAnswer::Doubtful { .. }) => return None,
        (_, CardAnswer::Approved { .. }) if is_shared => done.and(exception::CARD_SHARED.note()),
        (CardWork::Pay { .. }, CardAnswer::Approved { .. }) => {
            done.and(exception::CHARGE_NOT_COUNTED.note())
        }
        (
            CardWork::Refund { .. } | CardWork::Reverse { of: Some(_), .. },
            CardAnswer::Approved { .. },
        ) => done.and(exception::REFUND_NOT_COUNTED.note()),
        (CardWork::Reverse { .. }, CardAnswer::Approved { .. }) => {
            done.and(exception::NOTHING_LEFT.note())
        }
        (CardWork::Reverse { .. }, CardAnswer::Declined { reason }) => {
            exception::NotReversed { reason }.note()
        }
        (CardWork::Pay { .. } | CardWork::Refund { .. }, CardAnswer::Declined { reason }) => {
            let not_done = exception::CardNotDone { reason }.note();
            not_done.and(exception::NOTHING_LEFT.note())
        }
    })
}
