//! Store-and-forward: charges cards that were read while the acquirer was unreachable.
//!
//! Only the terminal that read a card can charge it, because that terminal holds the card data. The charge
//! refers to the earlier payment instead of a card, and any lane can request it.
//!
//! Payment numbers are derived from the original request's number and lane. The terminal therefore recognizes
//! a repeated payment no matter which lane sends it.
//!
//! An attempt can fail because the acquirer is unreachable again. The next attempt then needs a new number,
//! which is used only after the terminal confirms that nothing was charged under the previous number.

use std::net::SocketAddr;

use i18n::terminal;
use model::{CardResponse, OfflineCardPayment};
use money::Money;

use super::message::{
    Category, DiagnosisRequest, HostStatus, PaymentResponse, TerminalResponse,
    TransactionConditions,
};
use super::response::{is_final_refusal, payment_outcome};
use super::terminal::{
    PaymentNumber, PaymentOutcome, Terminal, TerminalError, original_transaction,
};

/// The maximum number of attempts. An attempt is used up if the acquirer becomes unreachable between the
/// readiness check and the payment.
const ATTEMPTS_MAX: u8 = 99;

/// The result of one attempt.
enum Attempt {
    Final(CardResponse),
    /// Nothing was charged, and the payment can be retried.
    Retryable(String),
}

impl Terminal {
    /// Returns the route by which any lane can reach this terminal: `SALE/POI@ADDRESS:PORT`.
    pub fn route(&self) -> String {
        let settings = &self.settings;
        format!(
            "{}/{}@{}",
            settings.sale_id, settings.poi_id, settings.address
        )
    }

    /// If the request reverses a charge made on another terminal, returns a client for that terminal. The
    /// client uses this lane's sale id.
    pub(super) fn charging_terminal(&self, request: &model::CardRequest) -> Option<Terminal> {
        if !matches!(request.operation, model::CardOperation::Reverse { .. }) {
            return None;
        }

        let mut remote = self.with_route(request.route.as_deref()?)?;
        remote.settings.sale_id.clone_from(&self.settings.sale_id);
        (remote.route() != self.route()).then_some(remote)
    }

    /// Returns whether `other` has the same terminal id and loopback address as this terminal.
    ///
    /// A loopback address does not identify a machine, so `other` may be a different terminal on another
    /// machine. A request meant for `other` would then reach this terminal, which would wrongly report that
    /// the charge does not exist.
    pub(super) fn has_ambiguous_address(&self, other: &Terminal) -> bool {
        self.settings.address.ip().is_loopback()
            && (self.settings.address, &self.settings.poi_id)
                == (other.settings.address, &other.settings.poi_id)
    }

    /// Returns a client for the terminal with the given route.
    pub(super) fn with_route(&self, route: &str) -> Option<Terminal> {
        let (sale_id, terminal) = route.split_once('/')?;
        let (poi_id, address) = terminal.rsplit_once('@')?;
        let address: SocketAddr = address.parse().ok()?;
        let mut remote = self.clone();
        remote.settings.sale_id = sale_id.to_owned();
        remote.settings.poi_id = poi_id.to_owned();
        remote.settings.address = address;
        Some(remote)
    }

    /// Charges a stored card on the terminal that read it, unless the card was already charged. `time` is in
    /// ISO 8601 format. If the outcome is in doubt, call this method again.
    pub fn charge_stored_card(
        &self,
        stored: &OfflineCardPayment,
        time: &str,
        release: &str,
    ) -> CardResponse {
        let route = stored.card.approval.charge_at.as_deref();
        // Only terminals on plain TCP support store-and-forward.
        let Some(terminal) =
            route.and_then(|route| self.clone().with_transport(None).with_route(route))
        else {
            return CardResponse::Declined {
                reason: self.localize(terminal::UNKNOWN_READER),
            };
        };
        for attempt in 0..ATTEMPTS_MAX {
            let number = PaymentNumber::for_stored_card(stored.card.number, attempt);
            let result = match terminal.recorded_response(&number) {
                Ok(Some(response)) => terminal.classify_attempt(&response, stored),
                Ok(None) => {
                    return terminal.attempt_charge(&number, stored, time, release);
                }
                Err(reason) => return CardResponse::Unknown { reason },
            };
            if let Attempt::Final(answer) = result {
                return answer;
            }
        }
        CardResponse::Declined {
            reason: terminal::Tried {
                times: ATTEMPTS_MAX,
            }
            .localize(self.language()),
        }
    }

    /// Charges a stored card under a new payment number.
    fn attempt_charge(
        &self,
        number: &PaymentNumber,
        stored: &OfflineCardPayment,
        time: &str,
        release: &str,
    ) -> CardResponse {
        if let Err(reason) = self.check_ready(time, release) {
            return CardResponse::Unknown { reason };
        }
        let approval = &stored.card.approval;
        let amount = approval.amount;
        let Some(mut request) = self.payment_request(number, amount, time, "Normal") else {
            return CardResponse::Declined {
                reason: terminal::NoAmount { amount }.localize(self.language()),
            };
        };
        if let Some(payment) = &mut request.payment_request {
            let transaction = &mut payment.payment_transaction;
            let read = original_transaction(&approval.transaction, true);
            transaction.original_poi_transaction = Some(read);
            transaction.transaction_conditions = Some(TransactionConditions {
                force_online_flag: Some(true),
            });
        }
        // Another lane may be requesting the same charge at the same time, so a failure response is not
        // conclusive. After a failure, ask the terminal which outcome it recorded.
        let response = match self.exchange(request) {
            Ok(TerminalResponse {
                payment_response: Some(response),
                ..
            }) if response.response.result != "Failure" => Ok(Some(response)),
            Ok(_) | Err(_) => self.recorded_response(number),
        };
        match response {
            Ok(Some(response)) => match self.classify_attempt(&response, stored) {
                Attempt::Final(answer) => answer,
                Attempt::Retryable(reason) => CardResponse::Unknown { reason },
            },
            Ok(None) => CardResponse::Unknown {
                reason: self.localize(terminal::NOT_ACCEPTED),
            },
            Err(reason) => CardResponse::Unknown { reason },
        }
    }

    fn classify_attempt(&self, response: &PaymentResponse, stored: &OfflineCardPayment) -> Attempt {
        let requested: Money = stored.card.approval.amount;
        match payment_outcome(response, requested.currency(), self.language()) {
            PaymentOutcome::AcquirerUnreachable { reason, .. } => Attempt::Retryable(reason),
            PaymentOutcome::NotCharged { reason } if !is_final_refusal(response) => {
                Attempt::Retryable(reason)
            }
            outcome => Attempt::Final(self.to_card_response(outcome, requested)),
        }
    }

    /// Checks that the terminal responds and reports that it can reach an acquirer.
    pub fn check_ready(&self, time: &str, release: &str) -> Result<(), String> {
        let text = |error: TerminalError| error.localize(self.language());
        self.login(&PaymentNumber::new(0), time, release)
            .map_err(text)?;
        let mut request = self.new_request(Category::Diagnosis, "d000000000");
        request.diagnosis_request = Some(DiagnosisRequest {
            host_diagnosis_flag: true,
        });
        let hosts = self.exchange(request).map_err(text)?.diagnosis_response;
        let hosts = hosts.map_or(Vec::new(), |response| response.host_status);
        let is_unreachable = |host: &HostStatus| host.is_reachable_flag == Some(false);
        if !hosts.is_empty() && hosts.iter().all(is_unreachable) {
            Err(self.localize(terminal::BANK_UNREACHABLE))
        } else {
            Ok(())
        }
    }
}
