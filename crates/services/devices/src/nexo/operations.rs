//! Executes a sale's card requests on the terminal and translates the outcomes.

use i18n::terminal;
use model::{CardApproval, CardOperation, CardRequest, CardResponse, CardTransaction};
use money::Money;

use super::terminal::{Approval, PaymentNumber, PaymentOutcome, Terminal, TerminalError};

/// The number used for login and display requests. Card requests are numbered from 1.
const LOGIN_NUMBER: u64 = 0;

impl Terminal {
    /// Executes a new request on the terminal. The caller must first store the request durably. `time` is in
    /// ISO 8601 format.
    pub fn execute_request(
        &self,
        request: &CardRequest,
        time: &str,
        release: &str,
    ) -> CardResponse {
        if let Some(remote) = self.charging_terminal(request) {
            return remote.execute_request(request, time, release);
        }
        if let Err(error) = self.login(&PaymentNumber::new(LOGIN_NUMBER), time, release) {
            let reason = error.localize(self.language());
            return match request.operation {
                // The login failed, and no sale is waiting for this reversal. The charge must still be
                // reversed, so report the outcome as unknown to trigger a retry.
                CardOperation::Reverse {
                    tender: None,
                    source: None,
                    ..
                } => CardResponse::Unknown { reason },
                // The request never reached the terminal, so it was not executed.
                _ => CardResponse::Declined { reason },
            };
        }
        let number = PaymentNumber::new(request.number);
        match &request.operation {
            CardOperation::Pay { amount, tip } => {
                let outcome = self.pay(&number, *amount, *tip, time);
                self.to_card_response(outcome, with_tip(*amount, *tip))
            }
            CardOperation::Refund {
                amount,
                tip,
                original,
                charged_at,
                ..
            } => {
                let total = with_tip(*amount, *tip);
                let charged_at = charged_at.as_deref();
                let outcome = self.refund(&number, total, original, charged_at, time);
                self.to_card_response(outcome, total)
            }
            CardOperation::Reverse {
                amount, original, ..
            } => self.execute_reversal(&number, *amount, original),
        }
    }

    /// Determines the outcome of a request that the terminal may have received. A reversal is simply
    /// repeated, because it is idempotent.
    pub fn recover_outcome(&self, request: &CardRequest) -> CardResponse {
        if let Some(first) = &request.inherited {
            let remote = request
                .route
                .as_deref()
                .and_then(|route| self.with_route(route));
            let Some(remote) = remote.filter(|remote| !self.has_ambiguous_address(remote)) else {
                return CardResponse::Unknown {
                    reason: self.localize(terminal::UNKNOWN_READER),
                };
            };
            // This request was taken over from another lane. The customer has left that lane's terminal, so
            // cancel the request there. If it is too late to cancel, the query below reports the outcome.
            drop(remote.cancel_request(first.number));
            return remote.recover_outcome(&CardRequest {
                number: first.number,
                inherited: None,
                ..request.clone()
            });
        }
        if let Some(remote) = self.charging_terminal(request) {
            return remote.recover_outcome(request);
        }
        let number = PaymentNumber::new(request.number);
        match &request.operation {
            CardOperation::Pay { amount, tip } => {
                let outcome = self.poll_outcome(&number, amount.currency());
                self.to_card_response(outcome, with_tip(*amount, *tip))
            }
            CardOperation::Refund { amount, tip, .. } => {
                let outcome = self.poll_outcome(&number, amount.currency());
                self.to_card_response(outcome, with_tip(*amount, *tip))
            }
            CardOperation::Reverse {
                amount, original, ..
            } => self.execute_reversal(&number, *amount, original),
        }
    }

    pub fn show_to_customer(&self, rows: &[String]) -> Result<(), TerminalError> {
        self.display_text(&PaymentNumber::new(LOGIN_NUMBER), &rows.join("\n"))
    }

    /// Asks the terminal to cancel a request.
    pub fn cancel_request(&self, number: u64) -> Result<(), TerminalError> {
        self.abort_payment(&PaymentNumber::new(number))
    }

    /// Converts an outcome to the register's response type. `requested` is the amount that the register asked
    /// for.
    pub(super) fn to_card_response(
        &self,
        outcome: PaymentOutcome,
        requested: Money,
    ) -> CardResponse {
        let (approval, charge_at) = match outcome {
            // Accepting a zero or negative amount would pay nothing or increase the balance due.
            PaymentOutcome::Approved(approval) if approval.amount.minor() <= 0 => {
                let amount = approval.amount;
                return CardResponse::Unknown {
                    reason: terminal::Approved { amount }.localize(self.language()),
                };
            }
            PaymentOutcome::Approved(approval) => (approval, None),
            PaymentOutcome::AcquirerUnreachable {
                card: Some(card), ..
            } => (Approval::provisional(requested, card), Some(self.route())),
            PaymentOutcome::NotCharged { reason }
            | PaymentOutcome::AcquirerUnreachable { reason, .. } => {
                return CardResponse::Declined { reason };
            }
            PaymentOutcome::InDoubt { reason } => return CardResponse::Unknown { reason },
        };
        let card = approval.card;
        CardResponse::Approved {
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
                signature: approval.requires_signature,
                cash_back: approval.cash_back,
            }),
        }
    }

    fn execute_reversal(
        &self,
        number: &PaymentNumber,
        amount: Money,
        original: &CardTransaction,
    ) -> CardResponse {
        match self.reverse_payment(number, original) {
            Ok(()) => CardResponse::Approved {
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
                    cash_back: None,
                }),
            },
            Err(TerminalError::Refused(reason)) => CardResponse::Declined { reason },
            Err(error) => CardResponse::Unknown {
                reason: error.localize(self.language()),
            },
        }
    }
}

fn with_tip(amount: Money, tip: Option<Money>) -> Money {
    tip.map_or(amount, |tip| amount + tip)
}
