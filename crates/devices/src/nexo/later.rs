//! Cards that were read while the acquirer could not be reached, and are charged once it can.
//!
//! Only the terminal that read a card can charge it: it keeps the card's data, and is given the earlier payment
//! instead of a card. Any lane can ask it to. The payment numbers follow from the original request's number and
//! lane, so the terminal recognises a payment whoever asks, and however often. If an attempt fails because the
//! acquirer is gone again, the next number is used only after the terminal confirms that nothing was charged
//! under the last one.

use std::net::SocketAddr;

use i18n::terminal;
use money::Money;
use sale::{CardAnswer, CardStored};

use super::answer::{is_final, outcome};
use super::message::{
    Category, DiagnosisRequest, HostStatus, PaymentResponse, TerminalAnswer, TransactionConditions,
};
use super::terminal::{PaymentNumber, PaymentOutcome, Terminal, TerminalError, of_transaction};

/// How often the acquirer may disappear between the check and the payment.
const ATTEMPTS_MAX: u8 = 99;

/// The result of one attempt.
enum Attempt {
    Ended(CardAnswer),
    /// Nothing was charged, and it can be tried again.
    Vain(String),
}

impl Terminal {
    /// The address by which any lane reaches this terminal: `SALE/POI@ADDRESS:PORT`.
    pub fn place(&self) -> String {
        let settings = &self.settings;
        format!(
            "{}/{}@{}",
            settings.sale_id, settings.poi_id, settings.address
        )
    }

    /// The terminal that has to reverse a charge, if it is another one. It is asked in this lane's name.
    pub(super) fn that_charged(&self, ask: &sale::CardAsk) -> Option<Terminal> {
        let is_reversal = matches!(ask.work, sale::CardWork::Reverse { .. });
        let mut there = self.at(ask.route.as_deref().filter(|_| is_reversal)?)?;
        there.settings.sale_id.clone_from(&self.settings.sale_id);
        (there.place() != self.place()).then_some(there)
    }

    /// Whether another machine's terminal has this one's name on its own loopback address. Asking it from here would
    /// reach this one, which would deny a charge that was made.
    pub(super) fn may_be_taken_for(&self, other: &Terminal) -> bool {
        self.settings.address.ip().is_loopback()
            && (self.settings.address, &self.settings.poi_id)
                == (other.settings.address, &other.settings.poi_id)
    }

    /// The terminal at an address.
    pub(super) fn at(&self, place: &str) -> Option<Terminal> {
        let (sale_id, terminal) = place.split_once('/')?;
        let (poi_id, address) = terminal.rsplit_once('@')?;
        let address: SocketAddr = address.parse().ok()?;
        let mut there = self.clone();
        there.settings.sale_id = sale_id.to_owned();
        there.settings.poi_id = poi_id.to_owned();
        there.settings.address = address;
        Some(there)
    }

    /// Has the terminal that read a card charge it, unless it already did. `time` is ISO
    /// 8601. If the answer is in doubt, ask again.
    pub fn charge_later(&self, stored: &CardStored, time: &str, release: &str) -> CardAnswer {
        let place = stored.card.approval.charge_at.as_deref();
        // Only terminals on plain TCP keep cards for later.
        let Some(terminal) = place.and_then(|place| self.clone().over(None).at(place)) else {
            return CardAnswer::Declined {
                reason: self.say(terminal::UNKNOWN_READER),
            };
        };
        for attempt in 0..ATTEMPTS_MAX {
            let number = PaymentNumber::later(stored.card.number, attempt);
            let made = match terminal.recorded(&number) {
                Ok(Some(response)) => terminal.meant(&response, stored),
                Ok(None) => {
                    return terminal.charge_read_card(&number, stored, time, release);
                }
                Err(reason) => return CardAnswer::Doubtful { reason },
            };
            if let Attempt::Ended(answer) = made {
                return answer;
            }
        }
        CardAnswer::Declined {
            reason: terminal::Tried {
                times: ATTEMPTS_MAX,
            }
            .said(self.language()),
        }
    }

    /// Charges a card under a new number.
    fn charge_read_card(
        &self,
        number: &PaymentNumber,
        stored: &CardStored,
        time: &str,
        release: &str,
    ) -> CardAnswer {
        if let Err(reason) = self.is_ready(time, release) {
            return CardAnswer::Doubtful { reason };
        }
        let approval = &stored.card.approval;
        let amount = approval.amount;
        let Some(mut request) = self.payment(number, amount, time, "Normal") else {
            return CardAnswer::Declined {
                reason: terminal::NoAmount { amount }.said(self.language()),
            };
        };
        if let Some(payment) = &mut request.payment_request {
            let transaction = &mut payment.payment_transaction;
            let read = of_transaction(&approval.transaction, true);
            transaction.original_poi_transaction = Some(read);
            transaction.transaction_conditions = Some(TransactionConditions {
                force_online_flag: Some(true),
            });
        }
        // Another lane may be asking for the same, so a refusal only counts once it is on record.
        let response = match self.ask(request) {
            Ok(TerminalAnswer {
                payment_response: Some(response),
                ..
            }) if response.response.result != "Failure" => Ok(Some(response)),
            Ok(_) | Err(_) => self.recorded(number),
        };
        match response {
            Ok(Some(response)) => match self.meant(&response, stored) {
                Attempt::Ended(answer) => answer,
                Attempt::Vain(reason) => CardAnswer::Doubtful { reason },
            },
            Ok(None) => CardAnswer::Doubtful {
                reason: self.say(terminal::NOT_TAKEN),
            },
            Err(reason) => CardAnswer::Doubtful { reason },
        }
    }

    fn meant(&self, response: &PaymentResponse, stored: &CardStored) -> Attempt {
        let asked: Money = stored.card.approval.amount;
        match outcome(response, asked.currency(), self.language()) {
            PaymentOutcome::Unreached { reason, .. } => Attempt::Vain(reason),
            PaymentOutcome::NotCharged { reason } if !is_final(response) => Attempt::Vain(reason),
            outcome => Attempt::Ended(self.told(outcome, asked)),
        }
    }

    /// Whether the terminal answers, and can reach an acquirer as far as it knows.
    fn is_ready(&self, time: &str, release: &str) -> Result<(), String> {
        let text = |error: TerminalError| error.said(self.language());
        self.login(&PaymentNumber::new(0), time, release)
            .map_err(text)?;
        let mut request = self.request(Category::Diagnosis, "d000000000");
        request.diagnosis_request = Some(DiagnosisRequest {
            host_diagnosis_flag: true,
        });
        let hosts = self.ask(request).map_err(text)?.diagnosis_response;
        let hosts = hosts.map_or(Vec::new(), |said| said.host_status);
        let is_away = |host: &HostStatus| host.is_reachable_flag == Some(false);
        match !hosts.is_empty() && hosts.iter().all(is_away) {
            true => Err(self.say(terminal::BANK_UNREACHABLE)),
            false => Ok(()),
        }
    }
}
