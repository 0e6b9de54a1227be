//! Rules for card payments whose outcome is unknown or arrives late.
//!
//! The ledger counts only payments that appear on receipts. Any other charge or refund raises an exception
//! for review.

use i18n::{Note, exception};
use model::{
    CardEvent, CardOperation, CardRequest, CardResponse, Event, LaneId, LocalTime, Receipt,
};

use crate::log::apply::Rules;
use crate::sales::takeovers::Cause;
use crate::state::store::encode;
use crate::{Entry, ExceptionKind, ExceptionRecord, Result, Settlement, StoreView, Subject, Table};

/// Returns the key of the warning that is due if a manager also settles a deferred request that has gone through.
fn late_approval_key(subject: Subject) -> Vec<u8> {
    [b"late-approval/".as_slice(), &encode(&subject)].concat()
}

/// Returns the key of the marker for a receipt that has been paid back more than once.
fn paid_twice_key(receipt: &str) -> Vec<u8> {
    [b"paid-back-twice/".as_slice(), receipt.as_bytes()].concat()
}

impl StoreView<'_> {
    fn card_in_doubt(&self, request: &CardRequest) -> Result<Vec<ExceptionRecord>> {
        let subject = Subject::of(&request.reference);
        let mut records = self.exception_list()?;
        records.retain(|it| it.kind == ExceptionKind::CardInDoubt && it.subject == subject);
        Ok(records)
    }

    /// Returns whether a request refunds an offline payment that the store never received.
    pub(crate) fn refunds_declined_charge(&self, request: &CardRequest) -> Result<bool> {
        let CardOperation::Refund {
            source: Some(source),
            ..
        } = &request.operation
        else {
            return Ok(false);
        };
        Ok(self
            .offline_card_of(source)?
            .is_some_and(|it| it.is_declined()))
    }

    /// Returns whether someone must see to a refund or reversal that was deferred and could not be made.
    fn is_left_to_manager(&self, request: &CardRequest) -> Result<bool> {
        let operation = &request.operation;
        Ok(operation.pays_back()
            && !operation.is_unattended()
            && !self.refunds_declined_charge(request)?)
    }

    /// Returns whether a late response matters only as a part of its sale's [`super::contest::Contest`].
    fn is_left_to_contest(&self, request: &CardRequest) -> Result<bool> {
        match request.operation {
            CardOperation::Pay { .. } => self.is_card_shared(request),
            _ if request.operation.is_unattended() => Ok(false),
            _ => self.was_copied(request.cart),
        }
    }

    /// Returns whether `lane` must still make a refund that it has deferred. It must not once a manager has settled the
    /// matter, or another lane has taken the sale over or paid it back too, because the customer may have their money already.
    /// Nor does it refund a payment that was declined.
    pub fn is_refund_owed(&self, lane: LaneId, request: &CardRequest) -> Result<bool> {
        let raised = self.card_in_doubt(request)?;
        let is_settled = raised.iter().any(|it| it.settled.is_some());

        let is_paid_twice = match request.operation.source() {
            Some(source) => {
                self.has_row(Table::Meta, paid_twice_key(&source.receipt))?
                    || !self.contest(request.cart)?.allows_deferred_refunds()
            }
            None => false,
        };
        if is_settled || is_paid_twice || self.refunds_declined_charge(request)? {
            return Ok(false);
        }

        // A charge can be reversed only once, whoever asks.
        let is_reversal = request.operation.reversed().is_some();
        Ok(is_reversal || !self.was_card_handed_over(lane, request.cart)?)
    }
}

impl Rules<'_> {
    pub fn apply_card_event(&mut self, entry: &Entry, event: &Event) -> Result<()> {
        let Event::Card(event) = event else {
            return Ok(());
        };

        self.check_refunded_card(entry, event)?;
        if let CardEvent::CardResponded {
            request,
            response: CardResponse::Approved { approval },
            ..
        } = event
            && let CardOperation::Refund {
                source: Some(source),
                ..
            } = &request.operation
        {
            self.record_sent_refund(entry, source, approval.amount)?;
        }

        self.apply_card_outcome(entry, event)?;
        self.record_contested_card(entry, event)
    }

    fn apply_card_outcome(&mut self, entry: &Entry, event: &CardEvent) -> Result<()> {
        match event {
            CardEvent::CardDeferred {
                request,
                unknown_reason,
                reason,
                by,
                at,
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
                let mut message = in_doubt_note(request).followed_by(left.note());
                let original = request.operation.original().map(|it| &it.id);
                if let Some(id) = request.intent.as_ref().or(original) {
                    message = message.followed_by(exception::CardIntent { id }.note());
                }
                if request.operation.pays_back() {
                    message = message.followed_by(exception::REFUND_COUNTED.note());
                } else if matches!(request.operation, CardOperation::Pay { .. }) {
                    message = message.followed_by(exception::CHARGE_WILL_BE_REVERSED.note());
                }

                let (lane, seq) = entry.id();
                let subject = Subject::of(&request.reference);
                self.raise_about(
                    ExceptionKind::CardInDoubt,
                    subject,
                    Some(lane),
                    Some(seq),
                    message,
                )?;

                if self.view().was_copied(request.cart)? {
                    self.defer_to_contest(request, *at)?;
                }
                Ok(())
            }
            CardEvent::CardResponded {
                request,
                response,
                late: true,
                at,
            } => {
                if matches!(response, CardResponse::Approved { .. }) {
                    self.record_late_approval(request)?;

                    if let Some(charge) = request.operation.reversed() {
                        self.settle_card_exception(ExceptionKind::CardResolved, &charge.id, *at)?;
                    }
                }

                if !matches!(response, CardResponse::Unknown { .. }) {
                    self.settle_card_exception(
                        ExceptionKind::CardInDoubt,
                        &request.reference,
                        *at,
                    )?;
                }

                if self.report_stray_reversal(request, response)?
                    || self.view().is_left_to_contest(request)?
                {
                    return Ok(());
                }

                let is_owed = self.view().is_left_to_manager(request)?;
                let Some(found) = resolution_note(request, response, is_owed) else {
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
                self.report_late_outcome(entry, (request, response), message, *at)
            }
            CardEvent::CardSettled {
                payment,
                outcome,
                at,
            } => {
                self.settle_offline_card(entry, payment, outcome, *at)?;

                let by = entry.id();
                self.reassess_contests(Cause { by, at: *at })
            }
            CardEvent::CardWrittenOff { write_off, .. } => self.add_due_write_off(write_off, -1),
            CardEvent::GiftCardReclaimed { number, amount, .. } => {
                self.record_reclaim(number, *amount)
            }
            _ => Ok(()),
        }
    }

    /// Records that a receipt has been paid back more than once. That stops its deferred refunds.
    pub fn mark_paid_back_twice(&mut self, receipt: &str) -> Result<()> {
        self.put_row(Table::Meta, paid_twice_key(receipt), &true)
    }

    /// Withdraws the advice on a deferred refund or reversal of a sale that was taken over, because the other lane may have
    /// paid the customer in another way.
    pub fn defer_to_contest(&mut self, request: &CardRequest, at: LocalTime) -> Result<()> {
        if !request.operation.pays_back() || request.operation.is_unattended() {
            return Ok(());
        }

        for raised in self.view().card_in_doubt(request)? {
            self.add_to_exception(raised.number, exception::SEE_TAKEOVER.note())?;
        }
        self.settle_card_exception(ExceptionKind::CardResolved, &request.reference, at)
    }

    /// Records that a deferred request has gone through. A manager may have corrected it by hand as well.
    fn record_late_approval(&mut self, request: &CardRequest) -> Result<()> {
        let risk = match request.operation {
            CardOperation::Pay { .. } => exception::MAYBE_REVERSED_TWICE,
            CardOperation::Refund { .. } | CardOperation::Reverse { .. } => {
                exception::MAYBE_REFUNDED_TWICE
            }
            CardOperation::Reject { .. } => return Ok(()),
        };
        let warning = in_doubt_note(request)
            .followed_by(exception::CARD_DONE.note())
            .followed_by(risk.note());

        for raised in self.view().card_in_doubt(request)? {
            self.put_row(Table::Meta, late_approval_key(raised.subject), &warning)?;

            let settled = raised.settled.as_ref();
            if settled.is_some_and(|settled| settled.by != Settlement::BY_RULE) {
                self.warn_of_second_correction(&raised)?;
            }
        }
        Ok(())
    }

    /// Reports that a manager has settled `raised`, if it is about a card request that has also gone through.
    pub fn warn_of_second_correction(&mut self, raised: &ExceptionRecord) -> Result<()> {
        if raised.kind != ExceptionKind::CardInDoubt {
            return Ok(());
        }
        let key = late_approval_key(raised.subject);
        let Some(warning) = self.row(Table::Meta, &key)? else {
            return Ok(());
        };

        self.remove_row(Table::Meta, &key)?;
        let kind = ExceptionKind::CardResolved;
        self.raise_about(kind, Subject::of(&key), raised.lane, raised.seq, warning)
            .map(drop)
    }

    /// Reports the outcome of a deferred request. The exception is settled once a receipt or a reversal accounts for the
    /// money that has moved.
    fn report_late_outcome(
        &mut self,
        entry: &Entry,
        (request, response): (&CardRequest, &CardResponse),
        message: Note,
        at: LocalTime,
    ) -> Result<()> {
        let kind = ExceptionKind::CardResolved;
        let subject = match (&request.operation, response) {
            (CardOperation::Pay { .. }, CardResponse::Approved { approval }) => {
                &approval.transaction.id
            }
            _ => &request.reference,
        };
        let (lane, seq) = entry.id();
        self.raise_about(kind, Subject::of(subject), Some(lane), Some(seq), message)?;

        if is_as_counted(request, response) {
            self.settle_card_exception(kind, subject, at)?;
        }
        Ok(())
    }

    fn settle_card_exception(
        &mut self,
        kind: ExceptionKind,
        subject: &str,
        at: LocalTime,
    ) -> Result<()> {
        let subject = Subject::of(subject);
        let settlement = Settlement::by_rule(at, "the card payment is accounted for");
        self.settle_matching(&settlement, |raised| {
            raised.kind == kind && raised.subject == subject
        })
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
        }
        | CardOperation::Reverse {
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

/// Whether a deferred request has ended as its sale assumed: a payment without a charge, and a refund or reversal in full.
fn is_as_counted(request: &CardRequest, response: &CardResponse) -> bool {
    match (&request.operation, response) {
        (CardOperation::Pay { .. }, CardResponse::Declined { .. }) => true,
        (refund @ CardOperation::Refund { .. }, CardResponse::Approved { approval }) => {
            approval.amount >= refund.total()
        }
        (operation, CardResponse::Approved { .. }) => operation.reversed().is_some(),
        _ => false,
    }
}

/// Describes the late outcome of a card request and any action that is still needed.
fn resolution_note(request: &CardRequest, response: &CardResponse, is_owed: bool) -> Option<Note> {
    let is_reversal = matches!(
        request.operation,
        CardOperation::Reverse { .. } | CardOperation::Reject { .. }
    );

    Some(match response {
        CardResponse::Unknown { .. } => return None,
        CardResponse::Approved { approval }
            if is_owed && !is_reversal && !is_as_counted(request, response) =>
        {
            let refunded = approval.amount;
            exception::PartlyRefunded { refunded }.note()
        }
        CardResponse::Approved { .. } => {
            let action = match request.operation {
                CardOperation::Pay { .. } => exception::CHARGE_NOT_COUNTED,
                CardOperation::Refund { .. }
                | CardOperation::Reverse { .. }
                | CardOperation::Reject { .. } => exception::NOTHING_LEFT,
            };
            exception::CARD_DONE.note().followed_by(action.note())
        }
        CardResponse::Declined { reason, .. } if is_owed => {
            exception::NotRefunded { reason }.note()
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
