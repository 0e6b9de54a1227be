//! Payments and refunds, in cash and with other tenders.
//!
//! A lane may refuse a non-cash tender because it is offline or the balance is used up. The customer then
//! pays the rest in cash. Refunds go to whichever tenders the lane requires.

use std::collections::BTreeMap;

use api::CommandOutput;
use catalog::{CustomerField, CustomerId};
use model::{
    Command, CustomerCommand, CustomerEvent, Event, PaymentMethod, Reason, Receipt, Refusal,
    TenderCommand, TenderKind,
};

use super::SimCashier;
use super::cards::card_request_number;
use super::reservations::lacks_reservation;
use crate::checks::Check;
use crate::commands::{CARD, CASH, find_receipt, pay_part_in_cash, pay_with, set_customer};
use crate::customers::{JournalPosition, SimJournalHeads};
use crate::fixtures;

/// The time between the tenders of a split payment, in milliseconds.
const NEXT_TENDER_MS: (u64, u64) = (600, 12_000);
/// The maximum number of tenders that a customer tries. This is far more than any sale needs.
const TENDERS_MAX: usize = 20;

/// The fraction of loyalty customers who sign up during the sale.
const SIGN_UP_PERMILLE: u64 = 150;

/// The result of submitting a tender.
pub(super) enum TenderOutcome {
    PaidInFull,
    /// A balance remains due.
    Partial,
    Refused(Refusal),
}

/// Returns a payment method that issues new store credit. The lane assigns the credit's number.
fn new_store_credit() -> PaymentMethod {
    PaymentMethod::StoreCredit {
        number: String::new(),
    }
}

impl SimCashier {
    /// Attaches a loyalty customer to some sales.
    pub(super) async fn maybe_identify_customer(&mut self) {
        let permille = self.workload.loyalty_permille;
        if self.customer.is_some() || !self.rng.chance_permille(permille) {
            return;
        }
        let customer = if self.rng.chance_permille(SIGN_UP_PERMILLE) {
            self.sign_up_customer().await
        } else {
            Some(CustomerId::from(*self.rng.pick(&fixtures::CUSTOMER_IDS)))
        };
        if let Some(customer) = customer {
            self.expect_ok(set_customer(&customer.0)).await;
        }
    }

    /// Signs up a new customer and returns the id that the lane assigned.
    pub(super) async fn sign_up_customer(&mut self) -> Option<CustomerId> {
        let name = format!("Customer of {}", self.slot.name);
        let command = CustomerCommand::CreateCustomer {
            customer: None,
            fields: BTreeMap::from([(CustomerField::Name, name)]),
        };
        let done = self.expect_ok(command).await?;
        done.events.into_iter().find_map(|event| match event {
            Event::Customer(CustomerEvent::CustomerSaved { customer, .. }) => Some(customer),
            _ => None,
        })
    }

    /// Sometimes sells a gift card or takes a payment on account.
    pub(super) async fn maybe_buy_credit(&mut self) {
        let permille = self.workload.credit_permille;
        if !self.rng.chance_permille(permille) {
            return;
        }
        let command = if self.customer.is_some() && self.rng.chance_permille(500) {
            Command::Tender(TenderCommand::PayAccount { amount: None })
        } else {
            fixtures::gift_card_sale(&format!("G-{}-{}", self.slot.name, self.commands))
        };
        self.try_unless(command, |it| *it == Refusal::NothingOwed)
            .await;
    }

    /// Chooses the tenders that the customer tries before paying the rest in cash. The list is in reverse
    /// order, so that the caller can pop from it.
    fn choose_tenders(&mut self) -> Vec<Command> {
        let permille = self.workload.credit_permille;
        let has_credit = self.rng.chance_permille(permille);
        if self.is_paying {
            return Vec::new();
        }
        if !self.returns.is_empty() {
            // Store credit is only issued when the cart contains nothing but returns.
            let only_returns = self.returns.len() == self.lines.len();
            let store_credit = (only_returns && has_credit).then(new_store_credit);
            return store_credit.map(pay_with).into_iter().collect();
        }
        let mut tenders = match self.rng.between(1, 10) {
            1 | 2 => vec![pay_part_in_cash("0.50")],
            3..=5 => vec![pay_part_in_cash("1000.00")],
            _ => Vec::new(),
        };
        if has_credit {
            let other = self.pick_card_or_voucher();
            tenders.extend(other.or_else(|| self.pick_credit_method().map(pay_with)));
        } else if self.store.scenario.all_tenders && (self.slot.is_clone() || self.prefers_card()) {
            tenders.push(CARD);
        }
        tenders
    }

    fn pick_credit_method(&mut self) -> Option<PaymentMethod> {
        let customer = self.customer.as_ref();
        match self.rng.between(1, 4) {
            1 if customer.is_some() => Some(PaymentMethod::Points),
            2 if customer.is_some_and(fixtures::has_account) => Some(PaymentMethod::Account),
            _ => self.store.customers.pick_credit(&mut self.rng),
        }
    }

    /// Takes payment for the cart, or refunds the customer for returned items.
    pub(super) async fn pay(&mut self) {
        self.note_withheld_offers();
        let mut tenders = self.choose_tenders();
        let mut is_card_unknown = false;
        for _ in 0..TENDERS_MAX {
            let command = tenders.pop().unwrap_or(CASH);
            let held = self.journal_heads();
            if !self.is_paying {
                self.heads_at_payment.clone_from(&held);
            }
            match self.submit_tender(&command, &held).await {
                TenderOutcome::PaidInFull => return,
                // Cash may cover only part of a refund.
                TenderOutcome::Partial if command == CASH && self.returns.is_empty() => break,
                TenderOutcome::Partial => {
                    let may_wait = self.returns.is_empty();
                    if may_wait && self.should_suspend() && self.suspend().await {
                        return;
                    }
                    self.pause(NEXT_TENDER_MS).await;
                }
                TenderOutcome::Refused(refusal) if self.is_caused_by_cart(&refusal) => {
                    self.remove_refused_lines().await;
                    return if self.lines.is_empty() {
                        self.void_sale().await
                    } else {
                        Box::pin(self.pay()).await
                    };
                }
                TenderOutcome::Refused(
                    refusal @ (Refusal::CustomersNotSynced | Refusal::UnknownCustomer { .. }),
                ) => {
                    self.report_refusal(&command, &refusal);
                    if !self.returns.is_empty() {
                        self.allow_cash_refund("the account is missing").await;
                    }
                }
                TenderOutcome::Refused(Refusal::RefundFirst { tender, .. }) => {
                    let with = self.refund_tender_for(&tender, is_card_unknown).await;
                    tenders.extend(with.map(pay_with));
                }
                TenderOutcome::Refused(refusal)
                    if self.is_expected_refusal(&command, &refusal, &held) =>
                {
                    is_card_unknown |= matches!(
                        refusal,
                        Refusal::UnknownGiftCard { .. }
                            | Refusal::CannotCheck { .. }
                            | Refusal::TooManyWrongNumbers { .. }
                    );
                }
                TenderOutcome::Refused(refusal) => return self.report_refusal(&command, &refusal),
            }
        }
        let message = "the sale was paid in full but not completed";
        self.report_violation(Check::ReceiptMatchesCart, message);
    }

    /// Submits one tender. `held` contains the lane's journal heads from before the request.
    pub(super) async fn submit_tender(
        &mut self,
        command: &Command,
        held: &SimJournalHeads,
    ) -> TenderOutcome {
        self.begin_returns();
        let done = match self.request_with_reservation(command).await {
            Ok(done) => done,
            Err(refusal) => {
                if matches!(refusal, Refusal::AlreadyReturned { .. }) && !self.returns.is_empty() {
                    self.check_refund_refusal();
                }
                self.abort_returns();
                return TenderOutcome::Refused(refusal);
            }
        };
        self.track(&done);
        self.await_outcome(done, held).await
    }

    /// Waits for the outcome of a command that may have started a card request or completed the sale.
    pub(super) async fn await_outcome(
        &mut self,
        mut done: CommandOutput,
        held: &SimJournalHeads,
    ) -> TenderOutcome {
        if card_request_number(&done).is_some() {
            done = self.wait_for_terminal(done.seq).await;
            self.track(&done);
            Box::pin(self.handle_acquirer_outage(&done)).await;
        }

        match find_receipt(&done.events) {
            Some(receipt) => {
                self.record_receipt(receipt.clone(), done.seq, held);
                TenderOutcome::PaidInFull
            }
            None => {
                self.abort_returns();
                TenderOutcome::Partial
            }
        }
    }

    /// Returns the payment method for refunding a tender of the given type. If the original gift card is
    /// unavailable, this asks a manager to approve a cash refund and returns `None`.
    async fn refund_tender_for(
        &mut self,
        tender: &TenderKind,
        is_card_unknown: bool,
    ) -> Option<PaymentMethod> {
        let with = match tender {
            TenderKind::Card => Some(PaymentMethod::Card { tip: None }),
            TenderKind::Account => Some(PaymentMethod::Account),
            TenderKind::Points => Some(PaymentMethod::Points),
            TenderKind::StoreCredit => Some(new_store_credit()),
            // The lane that sold the gift card may be cut off.
            _ if is_card_unknown => None,
            _ => {
                let mut receipts = self.returns.values().map(|((receipt, _), _)| receipt);
                let number = receipts.find_map(|receipt| self.store.gift_card_for_receipt(receipt));
                number.map(|number| PaymentMethod::GiftCard { number })
            }
        };
        if with.is_none() {
            self.override_refund_method("the card is lost").await;
        }
        with
    }

    /// Returns whether a refusal may be caused by the cart's returns or coupons rather than by the tender.
    fn is_caused_by_cart(&self, refusal: &Refusal) -> bool {
        match refusal {
            Refusal::AlreadyReturned { .. } => !self.returns.is_empty(),
            Refusal::CouponUsed { .. } => self.coupons > 0,
            _ => lacks_reservation(refusal) && (self.coupons > 0 || !self.returns.is_empty()),
        }
    }

    /// Returns whether a refusal is legitimate for this tender, in which case the customer pays another way.
    fn is_expected_refusal(
        &self,
        refused: &Command,
        refusal: &Refusal,
        held: &SimJournalHeads,
    ) -> bool {
        let Command::Tender(TenderCommand::Tender { with, .. }) = refused else {
            return false;
        };
        match (with, refusal) {
            _ if lacks_reservation(refusal) => true,
            // A real store has its own rules for tenders.
            (
                _,
                Refusal::TenderTooSmall { .. }
                | Refusal::TenderTooLarge { .. }
                | Refusal::TenderMustCoverTotal { .. }
                | Refusal::TenderNotAccepted { .. }
                | Refusal::TenderNotEligible { .. }
                | Refusal::OverTender { .. }
                | Refusal::NoPoints,
            ) => self.store.scenario.own_store.is_some(),
            // Nothing is due, as in an even exchange.
            (_, Refusal::BadAmount { reason }) => {
                matches!(**reason, Reason::ZeroTender | Reason::NothingToCharge)
            }
            (PaymentMethod::Points, Refusal::InsufficientPoints { .. })
            | (
                PaymentMethod::Account,
                Refusal::AccountPaymentOnAccount | Refusal::AccountLimit { .. },
            )
            | (
                PaymentMethod::Voucher { .. },
                Refusal::VoucherUsed { .. } | Refusal::DuplicateVoucher { .. },
            )
            | (_, Refusal::TooManyWrongNumbers { .. }) => true,
            (
                PaymentMethod::GiftCard { number } | PaymentMethod::StoreCredit { number },
                Refusal::UnknownGiftCard { .. }
                | Refusal::InsufficientGiftCardBalance { .. }
                | Refusal::UnknownCredit { .. }
                | Refusal::CannotCheck { .. }
                | Refusal::InsufficientCredit { .. },
            ) => {
                if let Some(at) = self.store.customers.credit_position(number)
                    && let Some(request) = self.store_request(refused)
                {
                    self.record_if_unreplicated(request, at, held, refusal);
                }
                let wrong = self.store.customers.check_credit_refusal(number, held);
                // A lane with a corrupted disk may be unable to read the balance, so don't report its
                // refusal.
                let wrong = if self.slot.may_be_stopped() {
                    None
                } else {
                    wrong
                };
                self.slot.judge(Check::Credit, wrong);
                true
            }
            _ => false,
        }
    }

    /// Records the gift cards and store credit that the customer received, so that they can be spent later.
    pub(super) fn record_issued_credit(&self, receipt: &Receipt, place: JournalPosition) {
        if self.is_scripted {
            return;
        }
        let customers = &self.store.customers;
        for line in &receipt.lines {
            if let Some(number) = &line.detail.gift_card {
                let number = number.expose().to_owned();
                customers.add_credit(
                    PaymentMethod::GiftCard {
                        number: number.clone(),
                    },
                    place,
                );
                if receipt.tenders.iter().any(|it| it.is_approved_offline()) {
                    customers.doubt_credit(&number);
                }
            }
        }
        for tender in &receipt.tenders {
            if let Some(number) = tender.issued_credit() {
                let number = number.expose().to_owned();
                customers.add_credit(PaymentMethod::StoreCredit { number }, place);
            }
        }
    }
}
