//! How a shopper pays, asks for a refund, and gives up on a sale.

use model::{CartCommand, Command, DocumentKind, PaymentMethod, TenderCommand};

use super::{SimCheckout, SimShopper};
use crate::commands::{self, CANCEL_TENDER, SUSPEND, void_cart};
use crate::money_trail::TracedKind::{
    self, Account, Card, Cash, Ebt, GiftCard, Other, Points, StoreCredit, Voucher,
};
use crate::money_trail::TrailVerdict;
use crate::scenario::Cents;

/// The maximum number of tenders with which a shopper tries to finish one sale.
const TENDERS_MAX: usize = 40;

/// The refund methods, from the most to the least like cash.
const REFUND_ORDER: [TracedKind; 7] = [Cash, Card, GiftCard, StoreCredit, Account, Points, Ebt];

/// The tenders that shoppers pay with. The ones that appear twice are twice as likely.
const PAYMENTS: [TracedKind; 11] = [
    Cash,
    Card,
    Card,
    Ebt,
    Ebt,
    GiftCard,
    GiftCard,
    StoreCredit,
    Voucher,
    Account,
    Points,
];

impl<C: SimCheckout> SimShopper<'_, C> {
    /// Pays or is refunded with a few random tenders. Then either suspends the sale or finishes it.
    pub(super) async fn pay(&mut self) {
        let is_suspended = self.chance(180);
        for _ in 0..self.rng.between(1, 3) {
            let Some(cart) = &self.cart else {
                return;
            };
            let due = cart.due_minor - cart.tenders.iter().sum::<i64>();
            // Whatever a refund's default amount is, a shopper also asks for amounts of their own.
            let is_first_refund = due < 0 && cart.tenders.is_empty() && self.chance(600);
            let kind = match *self.rng.pick(&PAYMENTS) {
                _ if is_first_refund => Cash,
                kind => kind,
            };
            let step = if kind == Points { 50 } else { 1 };
            let part = self.rng.between(1, due.unsigned_abs().max(1)) as i64 / step * step;
            let part = (due < 0 || is_suspended || self.chance(600)).then_some(part);
            self.tender(kind, part, due > 0).await;
        }
        if self.cart.is_some() && is_suspended {
            self.household().count("suspended sales");
            let order = Command::Cart(CartCommand::SaveDocument {
                kind: DocumentKind::Order,
                until: None,
            });
            if self.attempt(order).await || self.attempt(SUSPEND).await {
                return;
            }
        }
        self.finish().await;
    }

    /// Pays the rest in cash, or takes the rest of a refund. After each tender, asks for cash again.
    pub(super) async fn finish(&mut self) {
        for _ in 0..TENDERS_MAX {
            let mut is_accepted = false;
            for kind in REFUND_ORDER {
                if self.cart.is_none() || is_accepted {
                    break;
                }
                // Asking for a tender that never paid is almost always a waste of time.
                if self.household().has_used(kind) || self.chance(100) {
                    is_accepted = self.tender(kind, None, false).await;
                }
            }
            if !is_accepted {
                return;
            }
        }
    }

    async fn tender(&mut self, kind: TracedKind, minor: Option<i64>, is_payment: bool) -> bool {
        let amount = minor.map(|minor| Cents(minor).to_string());
        let with = match kind {
            Cash | Other => {
                return self.attempt(commands::tender_cash(amount)).await;
            }
            Card => PaymentMethod::Card {
                tip: (is_payment && self.chance(100)).then(|| "0.25".to_owned()),
            },
            Ebt => PaymentMethod::Ebt,
            Account => PaymentMethod::Account,
            Points => PaymentMethod::Points,
            GiftCard => PaymentMethod::GiftCard {
                number: self.pick_number(kind).unwrap_or_default(),
            },
            StoreCredit => PaymentMethod::StoreCredit {
                number: match self.pick_number(kind) {
                    Some(number) if is_payment => number,
                    _ => String::new(),
                },
            },
            Voucher => {
                let number = match self.pick_number(kind) {
                    Some(used) if self.chance(300) => used,
                    _ => self.household().new_number("V"),
                };
                PaymentMethod::Voucher { number }
            }
        };
        self.attempt(commands::tender(with, amount)).await
    }

    /// Picks a gift card, store credit or voucher that appears on a receipt.
    fn pick_number(&mut self, wanted: TracedKind) -> Option<String> {
        let household = self.household();
        let held = household.trail.balances().into_keys();
        let numbers = Vec::from_iter(held.filter(|(kind, _)| *kind == wanted));
        Some(self.rng.take_one(numbers)?.1.to_owned())
    }

    /// Cancels the open sale, if there is one, or else suspends it. Fails if the register allows neither.
    pub(super) async fn leave(&mut self, is_canceled: bool) -> TrailVerdict {
        let Some(cart) = &self.cart else {
            return Ok(());
        };
        for number in (1..=cart.tenders.len() as u32).rev() {
            let void = Command::Tender(TenderCommand::VoidTender { number });
            self.attempt(void).await;
        }
        self.attempt(CANCEL_TENDER).await;
        self.attempt(void_cart("the customer left")).await;
        if self.cart.is_none() {
            return Ok(());
        }
        if !self.attempt(SUSPEND).await {
            return Err(self.with_refusals("a sale cannot be finished, canceled or suspended"));
        }
        if let Some(ticket) = self.household().tickets.last_mut() {
            ticket.is_canceled = is_canceled;
        }
        Ok(())
    }
}
