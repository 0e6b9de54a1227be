//! Reports card payments in sales that their lane may never finish.
//!
//! A lane normally records or reverses its own charges after a restart. It cannot do that once its machine is
//! lost or has joined as a new lane. The store does not reverse such a charge, because it cannot know whether
//! the customer left with the items. It raises an exception that identifies the payment at the terminal.

use i18n::{Note, exception};
use model::{CardEvent, CardRequest, CardResponse, Event, LocalTime, SaleEvent, Tender};

use crate::log::apply::Rules;
use crate::sales::cards::in_doubt_note;
use crate::{Entry, ExceptionKind, Result, Settlement, Table};

/// Identifies a request whose outcome is unknown.
pub(crate) fn request_note(request: &CardRequest) -> Note {
    let first = request.inherited.as_ref();
    let identified = exception::CardRequest {
        request: first.map_or(request.number, |first| first.number),
        terminal: &request.terminal,
    };
    in_doubt_note(request).followed_by(identified.note())
}

/// Identifies the transaction behind a tender. Returns `None` unless money has moved to or from a card.
pub(crate) fn transaction_note(tender: &Tender) -> Option<Note> {
    let card = tender.card()?;
    let identified = exception::CardTransaction {
        amount: tender.amount(),
        transaction: card.approval.transaction.original_id(),
        terminal: &card.terminal,
    };
    Some(identified.note())
}

/// Returns the key for the number of the exception about a request in a forked journal. Two clones of one
/// lane use the same request numbers, so the key includes the terminal.
fn salvaged_request_key(original: &Entry, terminal: &str, number: u64) -> Vec<u8> {
    let prefix = b"salvaged-card/".as_slice();
    let lane = &original.lane.0;
    [prefix, lane, &number.to_be_bytes(), terminal.as_bytes()].concat()
}

impl Rules<'_> {
    /// Tracks the card requests in a forked journal. `entry` salvages the entry `original`.
    ///
    /// The store cannot tell where a fork ends, so every request raises an exception. The exception is
    /// settled if a later entry of the fork shows that the request was declined or is on a receipt. A
    /// salvaged receipt has its own exception, and its offline payments are tracked like any others.
    pub fn track_salvaged_cards(
        &mut self,
        entry: &Entry,
        original: &Entry,
        event: &Event,
    ) -> Result<()> {
        match event {
            Event::Card(CardEvent::CardResponded {
                request,
                response: CardResponse::Declined { .. },
                at,
                ..
            }) => {
                let key = salvaged_request_key(original, &request.terminal, request.number);
                self.settle_salvaged_request(&key, *at, "it was declined")
            }
            // The request may be from before the fork, so a response also raises the exception.
            Event::Card(
                CardEvent::CardRequested { request } | CardEvent::CardResponded { request, .. },
            ) => {
                let key = salvaged_request_key(original, &request.terminal, request.number);
                let details = request_note(request).followed_by(exception::CARD_LOOK_UP.note());
                self.report_salvaged_card(entry, original, &key, details)
            }
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                let decision = format!("it is on receipt {}", receipt.id);
                for card in receipt.tenders.iter().filter_map(Tender::card) {
                    let key = salvaged_request_key(original, &card.terminal, card.number);
                    self.settle_salvaged_request(&key, receipt.priced_at, &decision)?;
                }
                Ok(())
            }
            Event::Card(CardEvent::CardSettled {
                payment,
                outcome,
                at,
            }) => self.settle_offline_card(entry, payment, outcome, *at),
            _ => Ok(()),
        }
    }

    /// Raises an exception and stores its number under `key`, unless that key already has one.
    fn report_salvaged_card(
        &mut self,
        entry: &Entry,
        original: &Entry,
        key: &[u8],
        details: Note,
    ) -> Result<()> {
        if self.has_row(Table::Meta, key)? || failpoints::is("salvaged-card-unreported") {
            return Ok(());
        }

        let lane = self.lane_number(original.lane)?;
        let message = exception::CardOnCopy { lane }.note().followed_by(details);
        let number = self.raise_exception(
            ExceptionKind::CardInDoubt,
            Some(entry.lane),
            Some(entry.seq),
            message,
        )?;
        self.put_row(Table::Meta, key, &number)
    }

    fn settle_salvaged_request(&mut self, key: &[u8], at: LocalTime, decision: &str) -> Result<()> {
        let Some(number) = self.row(Table::Meta, key)? else {
            return Ok(());
        };
        let settlement = Settlement::by_rule(at, decision);
        self.record_settlement(number, &settlement)?;
        self.remove_row(Table::Meta, key)
    }
}
