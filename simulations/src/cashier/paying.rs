//! Paying: with cash, and with what else customers carry; and money that goes back to them.
//!
//! What is not cash a lane may refuse, because it is cut off or nothing is left: the customer then pays the
//! rest in cash. Money that goes back takes the ways that the lane asks for.

use std::collections::BTreeMap;

use api::Done;
use catalog::{CustomerField, CustomerId};
use sale::{Command, Event, PayWith, Reason, Receipt, Refusal, Tender};

use super::SimCashier;
use super::cards::question;
use super::scarce::lacks_right;
use crate::checks::Check;
use crate::customers::{JournalEnds, JournalPosition};
use crate::goods;

/// Between two tenders of a customer who pays in parts.
const NEXT_TENDER_MS: (u64, u64) = (600, 12_000);
/// Tenders that a customer tries; far more than any needs.
const TENDERS_MAX: usize = 20;

/// Customers with a number who have it only since now.
const NEW_PERMILLE: u64 = 150;

/// What came of a tender.
pub(super) enum Tendered {
    All,
    /// Something is left to pay.
    Part,
    Refused(Refusal),
}

pub(super) fn cash(amount: Option<&str>) -> Command {
    Command::TenderCash {
        amount: amount.map(str::to_owned),
    }
}

pub(super) fn paid_with(with: PayWith) -> Command {
    Command::Tender { with, amount: None }
}

/// A credit note that has yet to be written: the lane gives it a number.
fn new_note() -> PayWith {
    PayWith::StoreCredit {
        number: String::new(),
    }
}

impl SimCashier {
    /// Whether customers have more than cash here: a copy of a lane is soon to stop.
    fn knows_credit(&self) -> bool {
        !self.slot.is_copy()
    }

    /// Some customers have a number.
    pub(super) async fn shows_number(&mut self) {
        let permille = self.store.scenario.work.customers_permille;
        if self.customer.is_some() || !self.knows_credit() || !self.dice.chance(permille) {
            return;
        }
        let customer = match self.dice.chance(NEW_PERMILLE) {
            true => self.signs_up().await,
            false => Some(CustomerId::from(*self.dice.pick(&goods::CUSTOMERS))),
        };
        if let Some(customer) = customer {
            self.must(Command::SetCustomer { customer }).await;
        }
    }

    /// Somebody wants a number; the lane gives one.
    pub(super) async fn signs_up(&mut self) -> Option<CustomerId> {
        let name = format!("Customer of {}", self.slot.name);
        let command = Command::CreateCustomer {
            customer: None,
            fields: BTreeMap::from([(CustomerField::Name, name)]),
        };
        let done = self.must(command).await?;
        done.events.into_iter().find_map(|event| match event {
            Event::CustomerKept { customer, .. } => Some(customer),
            _ => None,
        })
    }

    /// Some customers want a gift card, or pay what they owe.
    pub(super) async fn buys_credit(&mut self) {
        let permille = self.store.scenario.work.credit_permille;
        if !self.knows_credit() || !self.dice.chance(permille) {
            return;
        }
        let command = match self.customer.is_some() && self.dice.chance(500) {
            true => Command::PayAccount { amount: None },
            false => goods::gift_card_sale(&format!("G-{}-{}", self.slot.name, self.commands)),
        };
        match self.ask(command.clone()).await {
            Ok(done) => self.note(&done),
            Err(Refusal::NothingOwed) => {}
            Err(refusal) => self.refused(&command, &refusal),
        }
    }

    /// What the customer hands over before paying the rest in cash, the last first.
    fn hands_over(&mut self) -> Vec<Command> {
        let permille = self.store.scenario.work.credit_permille;
        let has_credit = self.knows_credit() && self.dice.chance(permille);
        if self.is_paying {
            return Vec::new();
        }
        if !self.returns.is_empty() {
            // Whoever buys nothing is given money.
            let only_returns = self.returns.len() == self.lines.len();
            let note = (only_returns && has_credit).then(new_note);
            return note.map(paid_with).into_iter().collect();
        }
        let mut tenders = match self.dice.between(1, 10) {
            1 | 2 => vec![cash(Some("0.50"))],
            3..=5 => vec![cash(Some("1000.00"))],
            _ => Vec::new(),
        };
        if has_credit {
            let other = self.card_or_voucher();
            tenders.extend(other.or_else(|| self.credit().map(paid_with)));
        }
        tenders
    }

    fn credit(&mut self) -> Option<PayWith> {
        let customer = self.customer.as_ref();
        match self.dice.between(1, 4) {
            1 if customer.is_some() => Some(PayWith::Points),
            2 if customer.is_some_and(goods::may_owe) => Some(PayWith::Account),
            _ => self.store.customers.credit(&mut self.dice),
        }
    }

    /// The customer pays, or is paid for what comes back.
    pub(super) async fn pay(&mut self) {
        let mut tenders = self.hands_over();
        for _ in 0..TENDERS_MAX {
            let rest = cash(None);
            let command = tenders.pop().unwrap_or_else(|| rest.clone());
            let held = self.holds();
            if !self.is_paying {
                self.held_at_paying.clone_from(&held);
            }
            match self.tender(&command, &held).await {
                Tendered::All => return,
                Tendered::Part if command == rest => break,
                Tendered::Part => {
                    let may_wait = self.returns.is_empty();
                    if may_wait && self.may_suspend() && self.suspend().await {
                        return;
                    }
                    self.pause(NEXT_TENDER_MS).await;
                }
                Tendered::Refused(refusal) if self.is_about_basket(&refusal) => {
                    self.does_without().await;
                    return match self.lines.is_empty() {
                        true => self.void_sale().await,
                        false => Box::pin(self.pay()).await,
                    };
                }
                Tendered::Refused(Refusal::RefundFirst { tender, .. }) => {
                    tenders.extend(self.goes_back_to(&tender).await.map(paid_with));
                }
                Tendered::Refused(refusal) if self.is_usual(&command, &refusal, &held) => {}
                Tendered::Refused(refusal) => return self.refused(&command, &refusal),
            }
        }
        let what = "the sale was paid in full and not completed".to_owned();
        self.wrong(Check::ReceiptIsCart, what);
    }

    /// Hands one tender over, at a lane that holds so much.
    pub(super) async fn tender(&mut self, command: &Command, held: &JournalEnds) -> Tendered {
        self.begins_to_return();
        let done = match self.ask_for_scarce(command).await {
            Ok(done) => done,
            Err(refusal) => {
                if matches!(refusal, Refusal::AlreadyReturned { .. }) && !self.returns.is_empty() {
                    self.refused_to_pay_back();
                }
                self.gives_up_returning();
                return Tendered::Refused(refusal);
            }
        };
        self.note(&done);
        self.settled(done, held).await
    }

    /// What came of a command that may have asked the card terminal or finished the sale.
    pub(super) async fn settled(&mut self, done: Done, held: &JournalEnds) -> Tendered {
        let done = match question(&done) {
            None => done,
            Some(number) => {
                let said = self.terminal_says(number, done.seq).await;
                self.note(&said);
                said
            }
        };
        let seq = done.seq;
        let receipt = done.events.into_iter().find_map(|event| match event {
            Event::Completed { receipt, .. } => Some(receipt),
            _ => None,
        });
        match receipt {
            Some(receipt) => {
                self.received(*receipt, seq, held);
                Tendered::All
            }
            None => {
                self.gives_up_returning();
                Tendered::Part
            }
        }
    }

    /// How money goes back that was paid in this way; `None` where a manager lets it go back in cash, for the
    /// card that paid is not there.
    async fn goes_back_to(&mut self, tender: &str) -> Option<PayWith> {
        let with = match tender {
            "card" => Some(PayWith::Card { tip: None }),
            "account" => Some(PayWith::Account),
            "points" => Some(PayWith::Points),
            "store-credit" => Some(new_note()),
            _ => {
                let mut receipts = self.returns.values().map(|((receipt, _), _)| receipt);
                let number = receipts.find_map(|receipt| self.store.card_that_paid(receipt));
                number.map(|number| PayWith::GiftCard { number })
            }
        };
        if with.is_none() {
            let reason = "the card is lost".to_owned();
            let command = Command::RefundOtherwise { reason };
            self.approved(goods::MANAGER, command).await;
        }
        with
    }

    /// Whether a refusal may be about the returns or coupons in the basket, not about the tender.
    fn is_about_basket(&self, refusal: &Refusal) -> bool {
        match refusal {
            Refusal::AlreadyReturned { .. } => !self.returns.is_empty(),
            Refusal::CouponUsed { .. } => self.coupons > 0,
            _ => lacks_right(refusal) && (self.coupons > 0 || !self.returns.is_empty()),
        }
    }

    /// Whether that may be refused: the customer then pays in another way.
    fn is_usual(&self, refused: &Command, refusal: &Refusal, held: &JournalEnds) -> bool {
        let Command::Tender { with, .. } = refused else {
            return false;
        };
        match (with, refusal) {
            _ if lacks_right(refusal) => true,
            // Nothing is due, as in an even exchange.
            (_, Refusal::BadAmount { reason }) => matches!(
                **reason,
                Reason::NothingHandedOver | Reason::NothingToCharge
            ),
            (PayWith::Points, Refusal::PointsTooFew { .. })
            | (PayWith::Account, Refusal::AccountByAccount | Refusal::AccountLimit { .. })
            | (
                PayWith::Voucher { .. },
                Refusal::VoucherUsed { .. } | Refusal::VoucherTwice { .. },
            )
            | (_, Refusal::TooManyWrongNumbers { .. }) => true,
            (
                PayWith::GiftCard { number } | PayWith::StoreCredit { number },
                Refusal::UnknownGiftCard { .. }
                | Refusal::GiftCardTooSmall { .. }
                | Refusal::UnknownCredit { .. }
                | Refusal::CreditTooSmall { .. },
            ) => {
                let wrong = self.store.customers.is_worthless(number, held);
                // A bit that flipped may hide it.
                self.wrong_if(Check::Credit, wrong.filter(|_| !self.slot.may_be_stopped()));
                true
            }
            _ => false,
        }
    }

    /// The customer leaves with gift cards and credit notes.
    pub(super) fn carries_away(&self, receipt: &Receipt, place: JournalPosition) {
        // What the store has no place for nobody else will know.
        if self.slot.is_apart() || self.is_scripted {
            return;
        }
        let customers = &self.store.customers;
        for line in &receipt.lines {
            if let Some(number) = line.detail.gift_card.clone() {
                customers.carry(PayWith::GiftCard { number }, place);
            }
        }
        for tender in &receipt.tenders {
            if let Tender::StoreCredit { number, amount } = tender
                && amount.is_negative()
            {
                let number = number.clone();
                customers.carry(PayWith::StoreCredit { number }, place);
            }
        }
    }
}
