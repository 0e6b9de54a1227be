//! Suspends carts and resumes them, at the same lane or another one.

use api::CommandOutput;
use model::{Cart, CartPhase, Event, Refusal, SaleEvent};

use super::SimCashier;
use super::reservations::lacks_reservation;
use crate::checks::Check;
use crate::commands::{SUSPEND, resume_sale, scan};
use crate::cost::StoreRequest;
use crate::customers::{JournalPosition, SimJournalHeads, SimTicket, Visit};

/// The maximum number of items that a customer adds after resuming.
const EXTRA_ITEMS_MAX: u64 = 3;

/// Returns the cash already paid on a cart, in cents. The lane that resumes the cart counts it as paid.
pub(super) fn cash_paid_minor(open: &Cart) -> i64 {
    open.tenders
        .iter()
        .filter(|tender| tender.is_cash())
        .map(|tender| tender.amount().minor())
        .sum()
}

impl SimCashier {
    /// Suspends the open cart and queues its customer to come back at any lane. Returns whether the cart was
    /// suspended.
    pub(super) async fn suspend(&mut self) -> bool {
        let Some(done) = self.expect_ok(SUSPEND).await else {
            return false;
        };
        let lane = self.lane_id();
        let seq = done.seq;
        let suspended = done.events.into_iter().find_map(|event| match event {
            Event::Sale(SaleEvent::Suspended { ticket, open, .. }) => Some((ticket, open)),
            _ => None,
        });
        let (Some(lane), Some((number, open))) = (lane, suspended) else {
            return true;
        };
        self.check_suspended_cart(&number, &open);
        self.store
            .accounts
            .record_suspend(&number, self.observed_response());
        self.slot
            .record_event(format!("suspends a cart, ticket {number}"));
        let ticket = SimTicket {
            number,
            open: *open,
            at: JournalPosition { lane, seq },
            heads_at_payment: self.heads_at_payment.clone(),
            tries: 0,
        };
        self.store
            .cost
            .record_issue(ticket.at, self.store.timeline.elapsed_ms());
        self.maybe_send_to_another_lane(|| Visit::Resume(Box::new(ticket.clone())));
        self.store.customers.add_ticket(ticket);
        true
    }

    /// Checks that a suspended cart has exactly the acknowledged lines.
    fn check_suspended_cart(&self, number: &str, open: &Cart) {
        let kept = open
            .live_lines()
            .map(|line| (line.number, (line.item.clone(), line.quantity)));
        self.slot.require(
            Check::ReceiptMatchesCart,
            kept.eq(self.lines.clone()),
            || {
                format!(
                    "the cart with ticket {number} is {open:?}, but the acknowledged lines were \
                     {:?}",
                    self.lines
                )
            },
        );
    }

    /// Serves a customer with a suspend ticket by resuming the cart and finishing the sale.
    pub(super) async fn resume(&mut self, ticket: SimTicket) {
        // The previous customer's sale may still be open if the lane did not void it. In that case, try this
        // ticket again later. The store does not post the tickets on a fork, so twins handle none (`unseen-clone`).
        if self.has_cart || self.slot.has_twin() {
            return self.store.customers.retry_ticket(ticket);
        }
        // If this ticket is already a copy or a retry, don't send it to another lane as well.
        if ticket.tries == 0 {
            self.maybe_send_to_another_lane(|| {
                Visit::Resume(Box::new(SimTicket {
                    tries: 1,
                    ..ticket.clone()
                }))
            });
        }

        // The cashier either types the ticket's number or scans its barcode.
        let scan = scan(&ticket.open.ticket_barcode(&ticket.number));
        let command = self.rng.either(resume_sale(&ticket.number), scan);
        let held = self.journal_heads();
        self.store.customers.begin_resume(&ticket.number);
        self.store.accounts.begin_resume(&ticket.number);
        self.lines.clear();
        let response = self.request_with_reservation(&command).await;
        let paid = response
            .is_ok()
            .then(|| (cash_paid_minor(&ticket.open), self.observed_response()));
        self.store.accounts.finish_resume(&ticket.number, paid);
        match response {
            Ok(done) => {
                self.track(&done);
                if let Some(lane) = self.lane_id() {
                    let place = JournalPosition {
                        lane,
                        seq: done.seq,
                    };
                    let wrong = self
                        .store
                        .customers
                        .record_resume(&ticket.number, place, &held);
                    self.slot.judge(Check::ClaimedOnce, wrong);
                }
                self.slot
                    .record_event(format!("resumes the cart with ticket {}", ticket.number));
                self.heads_at_payment.clone_from(&ticket.heads_at_payment);
                self.check_resumed_cart(&ticket, &done);
                self.continue_sale(&ticket.open).await;
            }
            Err(refusal @ (Refusal::UnknownTicket { .. } | Refusal::CannotCheck { .. })) => {
                self.reject_ticket(ticket, &held, &refusal)
            }
            Err(refusal) => {
                self.store.customers.abort_resume(&ticket.number);
                if lacks_reservation(&refusal) {
                    self.store.customers.retry_ticket(ticket);
                } else {
                    self.report_refusal(&command, &refusal);
                }
            }
        }
    }

    /// Handles a ticket that the lane does not know. `held` contains the lane's journal heads.
    fn reject_ticket(&self, ticket: SimTicket, held: &SimJournalHeads, refusal: &Refusal) {
        self.record_if_unreplicated(StoreRequest::SuspendedSale, ticket.at, held, refusal);
        let customers = &self.store.customers;
        let wrong = customers.check_resume_refusal(&ticket.number, ticket.at, held);
        self.slot.judge(Check::CartSurvives, wrong);
        self.slot
            .record_event(format!("does not know ticket {}", ticket.number));
        customers.retry_ticket(ticket);
    }

    /// Checks that a cart resumed exactly as it was suspended, apart from the business day.
    fn check_resumed_cart(&self, ticket: &SimTicket, done: &CommandOutput) {
        let resumed = done.events.iter().find_map(|event| match event {
            Event::Sale(SaleEvent::Resumed { open, .. }) => Some(Cart {
                day: ticket.open.day,
                ..Cart::clone(open)
            }),
            _ => None,
        });
        self.slot.require(
            Check::CartSurvives,
            resumed.as_ref() == Some(&ticket.open),
            || {
                format!(
                    "ticket {} was suspended as {:?} but resumed as {resumed:?}",
                    ticket.number, ticket.open
                )
            },
        );
    }

    /// Adds a few more items if payment has not begun, then finishes the sale.
    async fn continue_sale(&mut self, open: &Cart) {
        if matches!(open.phase, CartPhase::Selling) {
            for _ in 0..self.rng.between(0, EXTRA_ITEMS_MAX) {
                self.scan(None).await;
            }
        }
        self.finish().await;
    }
}
