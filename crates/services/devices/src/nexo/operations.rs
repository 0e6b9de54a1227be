//! Executes a sale's card requests on the terminal.
//!
//! Each message that moves money has an id that is derived from the journaled request. If the response is lost,
//! the terminal is asked for the outcome of that id, so nothing is charged or refunded twice.

use std::time::Instant;

use i18n::terminal;
use model::{CardOperation, CardRequest, CardResponse, CardTransaction, DeclineCause};
use money::Money;
use serde_json::{Value, json};

use super::message::{TIP_PROMPT_OPTION, decimal, derived_id};
use super::response::{error_condition, failure_reason, payment_outcome, reversal_outcome};
use super::terminal::{Terminal, TerminalError};

/// The reason why a transaction has no response.
enum NoResponse {
    NeverReceived,
    InDoubt(String),
}

/// What to do with a request's messages.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Attempt {
    Send,
    /// Send them without asking for a card, because the customer has left.
    SendOwed,
    Query,
}

/// Returns the service id of a payment request, such as `0057QKXWMA` for request 57.
///
/// A lane that runs from an older copy of its disk repeats its numbers, and the terminal would answer with the approval
/// of an earlier customer. The letters therefore come from the reference, which never repeats.
pub fn payment_id(request: &CardRequest) -> String {
    let reference = failpoints::instead("charge-pays-two-sales", "", &request.reference);
    format!("{:04}{}", request.number % 10_000, derived_id(reference, 6))
}

fn sale_data(request: &CardRequest, time: &str) -> Value {
    json!({ "SaleTransactionID": { "TransactionID": request.reference, "TimeStamp": time } })
}

fn original_transaction(original: &CardTransaction, terminal: &str) -> Value {
    json!({
        // An offline payment has only a tender reference, which identifies it together with its terminal.
        "POIID": terminal,
        "POITransactionID": { "TransactionID": original.original_id(), "TimeStamp": original.time },
    })
}

fn payment_body(request: &CardRequest, total: Money, kind: &str, time: &str) -> Value {
    let amounts = json!({
        "Currency": total.currency().to_string(),
        "RequestedAmount": decimal(total),
    });
    json!({
        "SaleData": sale_data(request, time),
        "PaymentTransaction": { "AmountsReq": amounts },
        "PaymentData": { "PaymentType": kind },
    })
}

fn with_tip(amount: Money, tip: Option<Money>) -> Money {
    tip.map_or(amount, |tip| amount + tip)
}

impl Terminal {
    /// Executes a new request on the terminal. The caller must first store the request durably. `time` is in
    /// ISO 8601 format.
    pub fn execute_request(
        &self,
        request: &CardRequest,
        time: &str,
        release: &str,
    ) -> CardResponse {
        self.execute(request, time, release, Attempt::Send)
    }

    fn execute(
        &self,
        request: &CardRequest,
        time: &str,
        release: &str,
        attempt: Attempt,
    ) -> CardResponse {
        let is_owed = attempt == Attempt::SendOwed;
        let terminal = self.charging_terminal(request);
        if let Err(error) = terminal.login(time, release) {
            let reason = error.localize(self.language());
            let cause = match error {
                TerminalError::Connection(_) => DeclineCause::Unreachable,
                TerminalError::InvalidResponse(_) | TerminalError::Refused(_) => {
                    DeclineCause::Other
                }
            };
            return if is_owed || request.operation.is_unattended() {
                CardResponse::Unknown { reason }
            } else {
                CardResponse::Declined { reason, cause }
            };
        }

        match terminal.run(request, time, attempt) {
            Err(NoResponse::NeverReceived) if is_owed || request.operation.reversed().is_some() => {
                let reason = self.localize(terminal::NEVER_RECEIVED);
                CardResponse::Unknown { reason }
            }
            result => self.conclude(result),
        }
    }

    /// Determines the outcome of a request that the terminal may have received. Only a full reversal that it has
    /// never received is sent again.
    pub fn recover_outcome(
        &self,
        request: &CardRequest,
        time: &str,
        release: &str,
    ) -> CardResponse {
        let resend = request.operation.reversed().map(|_| Attempt::Send);
        self.recover(request, time, release, resend)
    }

    /// Like [`Terminal::recover_outcome`], for a request that is [owed](cards::DeliveryState::Owed).
    pub fn complete_request(
        &self,
        request: &CardRequest,
        time: &str,
        release: &str,
    ) -> CardResponse {
        self.recover(request, time, release, Some(Attempt::SendOwed))
    }

    /// Like [`Terminal::recover_outcome`], but never sends anything again.
    pub fn query_outcome(&self, request: &CardRequest, time: &str, release: &str) -> CardResponse {
        self.recover(request, time, release, None)
    }

    /// `resend` says how to send a request that the terminal has never received.
    fn recover(
        &self,
        request: &CardRequest,
        time: &str,
        release: &str,
        resend: Option<Attempt>,
    ) -> CardResponse {
        if let Some(first) = &request.inherited {
            let remote = request
                .route
                .as_deref()
                .and_then(|route| self.with_route(route));
            let Some(remote) = remote.filter(|remote| !self.has_ambiguous_address(remote)) else {
                let reason = self.localize(terminal::UNKNOWN_READER);
                return CardResponse::Unknown { reason };
            };

            // This request was taken over from another lane. The customer has left that lane's terminal, so
            // cancel the request there. If it is too late to cancel, the query below reports the outcome.
            let request = CardRequest {
                number: first.number,
                inherited: None,
                ..request.clone()
            };
            drop(remote.cancel_request(&request));
            return remote.recover(&request, time, release, resend);
        }

        match self
            .charging_terminal(request)
            .run(request, time, Attempt::Query)
        {
            Err(NoResponse::NeverReceived) if let Some(attempt) = resend => {
                self.execute(request, time, release, attempt)
            }
            result => self.conclude(result),
        }
    }

    /// Asks the terminal to cancel a payment in progress. The outcome is reported in the response to the payment.
    pub fn cancel_request(&self, request: &CardRequest) -> Result<(), TerminalError> {
        let service_id = payment_id(request);
        let body = json!({
            "MessageReference": self.message_reference("Payment", &service_id),
            "AbortReason": "MerchantAbort",
        });
        self.notify("Abort", &format!("a{}", &service_id[1..]), body)
    }

    /// Returns the client for the terminal that must execute the request. A full reversal goes to the terminal
    /// that made the charge, which may still have it in store.
    fn charging_terminal(&self, request: &CardRequest) -> Terminal {
        let route = request.operation.reversed().and(request.route.as_deref());
        let remote = route.and_then(|route| self.with_route(route));
        remote.unwrap_or_else(|| self.clone())
    }

    fn conclude(&self, result: Result<CardResponse, NoResponse>) -> CardResponse {
        result.unwrap_or_else(|missing| match missing {
            NoResponse::NeverReceived => CardResponse::Declined {
                reason: self.localize(terminal::NEVER_RECEIVED),
                cause: DeclineCause::Other,
            },
            NoResponse::InDoubt(reason) => CardResponse::Unknown { reason },
        })
    }

    /// Sends the request's messages, or queries their outcome.
    fn run(
        &self,
        request: &CardRequest,
        time: &str,
        attempt: Attempt,
    ) -> Result<CardResponse, NoResponse> {
        let is_new = attempt != Attempt::Query;
        let language = self.language();
        let pay = |body: Value, total: Money| {
            let response = self.transact("Payment", payment_id(request), is_new.then_some(body))?;
            Ok(payment_outcome(&response, total.currency(), language))
        };
        // Several lanes send reversals to one terminal under its own lane's sale id, so their request numbers
        // would collide.
        let reverse = |mut body: Value| {
            body["ReversalReason"] = json!("MerchantCancel");
            self.transact(
                "Reversal",
                derived_id(&request.reference, 10),
                is_new.then_some(body),
            )
        };
        let reverse_in_full = |original: &CardTransaction| {
            let named = original_transaction(original, &self.settings.poi_id);
            let response = reverse(json!({ "OriginalPOITransaction": named }))?;

            // A terminal may still be busy with the approval. A decline would let that stand over the limit, so
            // the lane queries the reversal, and sends it again unless the terminal has recorded its failure.
            let is_over_limit = matches!(request.operation, CardOperation::Reject { .. });
            if is_new && is_over_limit && error_condition(&response) == "Busy" {
                return Err(NoResponse::InDoubt(failure_reason(&response, language)));
            }

            let amount = request.operation.amount();
            Ok(reversal_outcome(&response, amount, original, language))
        };

        match &request.operation {
            CardOperation::Pay { amount, tip } => {
                let total = with_tip(*amount, *tip);
                let mut body = payment_body(request, total, "Normal", time);
                if let Some(tip) = tip {
                    body["PaymentTransaction"]["AmountsReq"]["TipAmount"] = decimal(*tip);
                } else if self.preferences.prompt_for_tip {
                    body["SaleData"]["SaleToAcquirerData"] = json!(TIP_PROMPT_OPTION);
                }
                pay(body, total)
            }
            CardOperation::Refund {
                amount,
                tip,
                original,
                charged_at,
                ..
            } => {
                let total = with_tip(*amount, *tip);
                let charged_at = charged_at.as_ref().unwrap_or(&self.settings.poi_id);
                let mut named = original_transaction(original, charged_at);

                // `ReversedAmount` has no currency, so Adyen takes it from the acquirer data.
                let mut sale = sale_data(request, time);
                sale["SaleToAcquirerData"] = json!(format!("currency={}", total.currency()));
                let response = reverse(json!({
                    "OriginalPOITransaction": named,
                    "ReversedAmount": decimal(total),
                    "SaleData": sale,
                }))?;
                if error_condition(&response) != "UnavailableService"
                    || attempt == Attempt::SendOwed
                {
                    return Ok(reversal_outcome(&response, total, original, language));
                }

                // This terminal cannot refund by reference, so the customer must present a card.
                let mut body = payment_body(request, total, "Refund", time);
                named["ReuseCardDataFlag"] = json!(false);
                body["PaymentTransaction"]["OriginalPOITransaction"] = named;
                pay(body, total)
            }
            CardOperation::Reverse { original, .. } => reverse_in_full(original),
            CardOperation::Reject { card, .. } => reverse_in_full(&card.approval.transaction),
        }
    }

    /// Returns the body of a transaction's response. If that is lost, polls for it until the recovery timeout
    /// expires. `category` is `Payment` or `Reversal`. `body` is `None` if the message may have been sent before, so
    /// that only its outcome is queried.
    fn transact(
        &self,
        category: &str,
        service_id: String,
        body: Option<Value>,
    ) -> Result<Value, NoResponse> {
        if let Some(body) = body
            && let Ok(response) = self.exchange(category, &service_id, body)
        {
            return Ok(response);
        }

        let started = Instant::now();
        let mut had_no_record = false;
        loop {
            let status = self.query_status(category, &service_id);
            let has_no_record = matches!(status, Err(NoResponse::NeverReceived));
            let reason = match status {
                Err(NoResponse::InDoubt(reason)) => reason,
                // The message may still have been in flight when the connection broke, so ask once more.
                Err(NoResponse::NeverReceived) if !had_no_record => {
                    self.localize(terminal::NO_RECORD)
                }
                known => return known,
            };
            had_no_record = has_no_record;

            if started.elapsed() >= self.settings.recovery_timeout {
                return Err(NoResponse::InDoubt(reason));
            }
            std::thread::sleep(self.settings.poll_interval);
        }
    }

    fn query_status(&self, category: &str, service_id: &str) -> Result<Value, NoResponse> {
        // The status request needs its own id, which only has to differ from the transaction's.
        let body = json!({ "MessageReference": self.message_reference(category, service_id) });
        let status = self
            .exchange("TransactionStatus", &format!("s{}", &service_id[1..]), body)
            .map_err(|error| NoResponse::InDoubt(error.localize(self.language())))?;

        let repeated = &status["RepeatedMessageResponse"]["RepeatedResponseMessageBody"];
        let repeated = &repeated[format!("{category}Response")];
        if repeated.is_object() {
            return Ok(repeated.clone());
        }
        Err(match error_condition(&status) {
            "NotFound" => NoResponse::NeverReceived,
            "" => NoResponse::InDoubt(self.localize(terminal::UNEXPECTED_RESPONSE)),
            _ => NoResponse::InDoubt(failure_reason(&status, self.language())),
        })
    }

    fn message_reference(&self, category: &str, service_id: &str) -> Value {
        json!({
            "MessageCategory": category,
            "SaleID": self.settings.sale_id,
            "ServiceID": service_id,
        })
    }
}
