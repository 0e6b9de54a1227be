//! What a lane asks of its terminal, in terms of the sale.

use i18n::terminal;
use money::Money;
use sale::{CardAnswer, CardApproval, CardAsk, CardTransaction, CardWork};

use super::terminal::{Approval, PaymentNumber, PaymentOutcome, Terminal, TerminalError};

/// The number of a lane's login; its requests count from 1.
const INTRODUCTION: u64 = 0;

impl Terminal {
    /// Has the terminal carry out a new request. The request must be durable before this is called; `time` is
    /// ISO 8601.
    pub fn carry_out(&self, ask: &CardAsk, time: &str, release: &str) -> CardAnswer {
        if let Some(there) = self.that_charged(ask) {
            return there.carry_out(ask, time, release);
        }
        if let Err(error) = self.login(&PaymentNumber::new(INTRODUCTION), time, release) {
            let reason = error.said(self.language());
            return match ask.work {
                // No sale waits for it, and it still has to be done.
                CardWork::Reverse {
                    tender: None,
                    of: None,
                    ..
                } => CardAnswer::Doubtful { reason },
                // It never reached the terminal, so it was not done.
                _ => CardAnswer::Declined { reason },
            };
        }
        let number = PaymentNumber::new(ask.number);
        match &ask.work {
            CardWork::Pay { amount, tip } => {
                let outcome = self.pay(&number, *amount, *tip, time);
                self.told(outcome, with_tip(*amount, *tip))
            }
            CardWork::Refund {
                amount,
                tip,
                original,
                charged_at,
                ..
            } => {
                let (all, charged_at) = (with_tip(*amount, *tip), charged_at.as_deref());
                let outcome = self.refund(&number, all, original, charged_at, time);
                self.told(outcome, all)
            }
            CardWork::Reverse {
                amount, original, ..
            } => self.take_back(&number, *amount, original),
        }
    }

    /// The outcome of a request that the terminal may have received. A reversal is simply repeated, which
    /// changes nothing.
    pub fn what_became_of(&self, ask: &CardAsk) -> CardAnswer {
        if let Some(first) = &ask.inherited {
            let there = ask.route.as_deref().and_then(|route| self.at(route));
            let Some(there) = there.filter(|there| !self.may_be_taken_for(there)) else {
                return CardAnswer::Doubtful {
                    reason: self.say(terminal::UNKNOWN_READER),
                };
            };
            // The customer has left that terminal. If it cannot stop, it says below what it did.
            drop(there.give_up(first.number));
            return there.what_became_of(&CardAsk {
                number: first.number,
                inherited: None,
                ..ask.clone()
            });
        }
        if let Some(there) = self.that_charged(ask) {
            return there.what_became_of(ask);
        }
        let number = PaymentNumber::new(ask.number);
        match &ask.work {
            CardWork::Pay { amount, tip } => {
                let outcome = self.resolve(&number, amount.currency());
                self.told(outcome, with_tip(*amount, *tip))
            }
            CardWork::Refund { amount, tip, .. } => {
                let outcome = self.resolve(&number, amount.currency());
                self.told(outcome, with_tip(*amount, *tip))
            }
            CardWork::Reverse {
                amount, original, ..
            } => self.take_back(&number, *amount, original),
        }
    }

    /// Shows rows to the customer.
    pub fn show(&self, rows: &[String]) -> Result<(), TerminalError> {
        self.display(&PaymentNumber::new(INTRODUCTION), &rows.join("\n"))
    }

    /// Asks the terminal to cancel a request.
    pub fn give_up(&self, number: u64) -> Result<(), TerminalError> {
        self.abort(&PaymentNumber::new(number))
    }

    /// Translates an outcome for the register, which asked for `asked`.
    pub(super) fn told(&self, outcome: PaymentOutcome, asked: Money) -> CardAnswer {
        let (approval, charge_at) = match outcome {
            // A sale that counted it would count nothing, or would owe more than before.
            PaymentOutcome::Approved(approval) if approval.amount.minor() <= 0 => {
                let amount = approval.amount;
                return CardAnswer::Doubtful {
                    reason: terminal::Approved { amount }.said(self.language()),
                };
            }
            PaymentOutcome::Approved(approval) => (approval, None),
            PaymentOutcome::Unreached {
                card: Some(card), ..
            } => (Approval::of_nobody(asked, card), Some(self.place())),
            PaymentOutcome::NotCharged { reason } | PaymentOutcome::Unreached { reason, .. } => {
                return CardAnswer::Declined { reason };
            }
            PaymentOutcome::Doubtful { reason } => return CardAnswer::Doubtful { reason },
        };
        let card = approval.card;
        CardAnswer::Approved {
            approval: Box::new(CardApproval {
                amount: approval.amount,
                tip: approval.tip,
                transaction: card.transaction,
                brand: card.brand,
                last_four: card.last_four,
                token: card.token,
                approval_code: approval.approval_code,
                offline: approval.offline,
                charge_at,
                slip: approval.slip,
                customer_slip: approval.customer_slip,
                signature: approval.signature,
            }),
        }
    }

    fn take_back(
        &self,
        number: &PaymentNumber,
        amount: Money,
        original: &CardTransaction,
    ) -> CardAnswer {
        match self.reverse(number, original) {
            Ok(()) => CardAnswer::Approved {
                approval: Box::new(CardApproval {
                    amount,
                    tip: None,
                    transaction: original.clone(),
                    brand: None,
                    last_four: None,
                    token: None,
                    approval_code: None,
                    offline: false,
                    charge_at: None,
                    slip: Vec::new(),
                    customer_slip: Vec::new(),
                    signature: false,
                }),
            },
            Err(TerminalError::Refused(reason)) => CardAnswer::Declined { reason },
            Err(error) => CardAnswer::Doubtful {
                reason: error.said(self.language()),
            },
        }
    }
}

fn with_tip(amount: Money, tip: Option<Money>) -> Money {
    tip.map_or(amount, |tip| amount + tip)
}
