//! Rules for card payments whose outcome is unknown or arrives late.
//!
//! The ledger counts only payments that appear on receipts. Any other charge or refund raises an exception
//! for review.

use i18n::{Note, exception};
use model::{
    CardEvent, CardOperation, CardPayment, CardRequest, CardResponse, Event, OfflineCardPayment,
};

use crate::log::apply::Rules;
use crate::state::store::offline_card_key;
use crate::{Entry, ExceptionKind, OfflineCardRecord, Result, Table};

impl Rules<'_, '_> {
    pub(crate) fn apply_card_event(&mut self, entry: &Entry, event: &Event) -> Result<()> {
        match event {
            Event::Card(CardEvent::CardDeferred {
                request,
                unknown_reason,
                reason,
                by,
                ..
            }) => {
                let left = exception::CardLeft {
                    doubt: unknown_reason,
                    by,
                    reason,
                    request: request.number,
                    lane: self.lane_number(entry.lane)?,
                    terminal: &request.terminal,
                };
                let message = in_doubt_note(request).followed_by(left.note());
                self.raise_for_entry(ExceptionKind::CardInDoubt, Some(entry), message)
            }
            Event::Card(CardEvent::CardResponded {
                request,
                response,
                late: true,
                at,
            }) => {
                if self.record_reversal_response(entry.lane, request, response, *at)? {
                    return Ok(());
                }

                let is_shared = self.view().is_card_shared(request)?;
                let Some(found) = resolution_note(request, response, is_shared) else {
                    return Ok(());
                };

                let answered = exception::CardAnswered {
                    request: request.number,
                    lane: self.lane_number(entry.lane)?,
                    terminal: &request.terminal,
                };
                let message = in_doubt_note(request)
                    .followed_by(answered.note())
                    .followed_by(found);
                self.raise_for_entry(ExceptionKind::CardResolved, Some(entry), message)
            }
            Event::Card(CardEvent::CardRequested { request }) => {
                self.record_reversal_request(entry.lane, request)
            }
            Event::Card(CardEvent::CardCharged {
                payment, response, ..
            }) => self.record_offline_charge(entry, payment, response),
            _ => Ok(()),
        }
    }

    /// Writes or removes an uncharged payment, and updates their total. Every reservation needs that total, and
    /// a long outage leaves too many payments to add them up each time.
    pub(crate) fn set_offline_card(
        &mut self,
        key: &[u8],
        record: Option<&OfflineCardRecord>,
    ) -> Result<()> {
        let minor = |record: &OfflineCardRecord| record.payment.card.approval.amount.minor();
        let before: Option<OfflineCardRecord> = self.row(Table::OfflineCard, key)?;
        let total = self
            .row(Table::OfflineCardTotal, b"total")?
            .unwrap_or(0_i64)
            .wrapping_sub(before.as_ref().map_or(0, minor))
            .wrapping_add(record.map_or(0, minor));
        match total {
            0 => self.remove_row(Table::OfflineCardTotal, b"total")?,
            _ => self.put_row(Table::OfflineCardTotal, b"total", &total)?,
        }

        match record {
            Some(record) => self.put_row(Table::OfflineCard, key, record),
            None => self.remove_row(Table::OfflineCard, key),
        }
    }

    /// Records the final result of an offline card payment. Several lanes may report it. Only the first
    /// report counts, because the terminal gives every lane the same result.
    fn record_offline_charge(
        &mut self,
        entry: &Entry,
        stored: &OfflineCardPayment,
        response: &CardResponse,
    ) -> Result<()> {
        let key = offline_card_key(&stored.source);
        let record: Option<OfflineCardRecord> = self.row(Table::OfflineCard, &key)?;
        let Some(mut record) = record else {
            return Ok(());
        };

        if let Some(message) = unpaid_note(&record.payment, response) {
            self.raise_for_entry(ExceptionKind::CardUnpaid, Some(entry), message)?;
        }

        match response {
            CardResponse::Approved { approval } => {
                let receipt = &stored.source.receipt;
                let tender = stored.source.tender;
                let mut sold = self.receipt_record(receipt)?;
                sold.charged.insert(tender, approval.transaction.clone());
                self.put_row(Table::Receipt, receipt.as_bytes(), &sold)?;
                self.set_offline_card(&key, None)
            }
            CardResponse::Declined { .. } => self.set_offline_card(&key, None),
            CardResponse::Unknown { .. } => {
                record.payment.reported = true;
                self.set_offline_card(&key, Some(&record))
            }
        }
    }
}

/// Returns the exception message for an offline card payment that was not charged in full.
pub(crate) fn unpaid_note(stored: &OfflineCardPayment, response: &CardResponse) -> Option<Note> {
    let CardPayment {
        approval, terminal, ..
    } = &stored.card;
    let amount = approval.amount;

    let now = match response {
        CardResponse::Approved { approval } if approval.amount >= amount => return None,
        CardResponse::Approved { approval } => {
            let charged = approval.amount;
            exception::ChargedLess { charged, amount }.note()
        }
        CardResponse::Declined { reason } => exception::DeclinedLater { amount, reason }.note(),
        CardResponse::Unknown { .. } if stored.reported => return None,
        CardResponse::Unknown { reason } => {
            let not_yet = exception::NotChargedYet {
                amount,
                reason,
                terminal,
            };
            not_yet.note()
        }
    };

    let paid = exception::PaidOffline {
        receipt: &stored.source.receipt,
        brand: approval.brand.as_deref().unwrap_or("a card"),
        digits: approval.last_four.as_deref().unwrap_or("????"),
    };
    Some(paid.note().followed_by(now))
}

/// Describes a card request whose outcome is unknown.
pub(crate) fn in_doubt_note(request: &CardRequest) -> Note {
    match &request.operation {
        CardOperation::Pay { amount, tip: None } => exception::MaybeCharged { amount }.note(),
        CardOperation::Pay {
            amount,
            tip: Some(tip),
        } => exception::MaybeChargedWithTip { amount, tip }.note(),
        CardOperation::Refund {
            amount,
            source: Some(source),
            ..
        } => {
            let receipt = &source.receipt;
            exception::MaybeRefunded { amount, receipt }.note()
        }
        CardOperation::Refund { amount, .. } | CardOperation::Reverse { amount, .. } => {
            exception::MaybeReversed { amount }.note()
        }
    }
}

/// Describes the late outcome of a card request and any action that is still needed.
fn resolution_note(
    request: &CardRequest,
    response: &CardResponse,
    is_shared: bool,
) -> Option<Note> {
    let done = exception::CARD_DONE.note();
    Some(match (&request.operation, response) {
        (_, CardResponse::Unknown { .. }) => return None,
        (_, CardResponse::Approved { .. }) if is_shared => {
            done.followed_by(exception::CARD_SHARED.note())
        }
        (CardOperation::Pay { .. }, CardResponse::Approved { .. }) => {
            done.followed_by(exception::CHARGE_NOT_COUNTED.note())
        }
        (
            CardOperation::Refund { .. }
            | CardOperation::Reverse {
                source: Some(_), ..
            },
            CardResponse::Approved { .. },
        ) => done.followed_by(exception::REFUND_NOT_COUNTED.note()),
        (CardOperation::Reverse { .. }, CardResponse::Approved { .. }) => {
            done.followed_by(exception::NOTHING_LEFT.note())
        }
        (CardOperation::Reverse { .. }, CardResponse::Declined { reason }) => {
            exception::NotReversed { reason }.note()
        }
        (
            CardOperation::Pay { .. } | CardOperation::Refund { .. },
            CardResponse::Declined { reason },
        ) => {
            let not_done = exception::CardNotDone { reason }.note();
            not_done.followed_by(exception::NOTHING_LEFT.note())
        }
    })
}
