//! Rules for card payments whose outcome is unknown or arrives late.
//!
//! The ledger counts only payments that appear on receipts. Any other charge or refund raises an exception
//! for review.

use i18n::{Note, exception};
use model::{CardEvent, CardOperation, CardRequest, CardResponse, Event, Receipt};

use crate::log::apply::Rules;
use crate::{Entry, ExceptionKind, Result};

impl Rules<'_> {
    pub fn apply_card_event(&mut self, entry: &Entry, event: &Event) -> Result<()> {
        let Event::Card(event) = event else {
            return Ok(());
        };
        self.check_refunded_card(entry, event)?;

        match event {
            CardEvent::CardDeferred {
                request,
                unknown_reason,
                reason,
                by,
                ..
            } => {
                let left = exception::CardLeft {
                    doubt: unknown_reason,
                    by,
                    reason,
                    request: request.number,
                    lane: self.lane_number(entry.lane)?,
                    terminal: &request.terminal,
                };
                let message = in_doubt_note(request).followed_by(left.note());
                self.raise_for_entry(ExceptionKind::CardInDoubt, entry, message)
            }
            CardEvent::CardResponded {
                request,
                response,
                late: true,
                at,
            } => {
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
                self.raise_for_entry(ExceptionKind::CardResolved, entry, message)
            }
            CardEvent::CardRequested { request } => {
                self.record_reversal_request(entry.lane, request)
            }
            CardEvent::CardSettled {
                payment,
                outcome,
                at,
            } => self.settle_offline_card(entry, payment, outcome, *at),
            CardEvent::CardWrittenOff { write_off, .. } => self.add_due_write_off(write_off, -1),
            CardEvent::GiftCardReclaimed { number, amount, .. } => {
                self.record_reclaim(number, amount.minor())
            }
            _ => Ok(()),
        }
    }

    /// Reports the offline payments on a receipt that exceed the store's limit.
    pub fn check_offline_limit(&mut self, entry: &Entry, receipt: &Receipt) -> Result<()> {
        for payment in receipt.offline_card_payments() {
            if payment.card.over_limit {
                let over = exception::CardOverLimit {
                    receipt: &receipt.id,
                    amount: payment.card.approval.amount,
                };
                self.raise_for_entry(ExceptionKind::CardOverLimit, entry, over.note())?;
            }
        }
        Ok(())
    }

    /// Reports a refund for which the customer presented another card than the one that paid.
    fn check_refunded_card(&mut self, entry: &Entry, event: &CardEvent) -> Result<()> {
        if let CardEvent::CardResponded {
            request,
            response: CardResponse::Approved { approval },
            ..
        } = event
            && let CardOperation::Refund {
                last_four: Some(paid),
                ..
            } = &request.operation
            && let Some(refunded) = &approval.last_four
            && refunded != paid
        {
            let differs = exception::CardDiffers {
                amount: approval.amount,
                refunded,
                terminal: &request.terminal,
                paid,
                by: &request.by,
            };
            self.raise_for_entry(ExceptionKind::CardDiffers, entry, differs.note())?;
        }
        Ok(())
    }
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
        operation => {
            let amount = operation.amount();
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
    let is_reversal = matches!(
        request.operation,
        CardOperation::Reverse { .. } | CardOperation::Reject { .. }
    );
    Some(match response {
        CardResponse::Unknown { .. } => return None,
        CardResponse::Approved { .. } => {
            let action = match request.operation {
                _ if is_shared => exception::CARD_SHARED,
                CardOperation::Pay { .. } => exception::CHARGE_NOT_COUNTED,
                CardOperation::Refund { .. }
                | CardOperation::Reverse {
                    source: Some(_), ..
                } => exception::REFUND_NOT_COUNTED,
                CardOperation::Reverse { .. } | CardOperation::Reject { .. } => {
                    exception::NOTHING_LEFT
                }
            };
            exception::CARD_DONE.note().followed_by(action.note())
        }
        CardResponse::Declined { reason, .. } if is_reversal => {
            exception::NotReversed { reason }.note()
        }
        CardResponse::Declined { reason, .. } => {
            let not_done = exception::CardNotDone { reason }.note();
            not_done.followed_by(exception::NOTHING_LEFT.note())
        }
    })
}
