//! The lane's client for a card terminal.
//!
//! The lane assigns each payment a number and stores the number durably before sending the request. If the
//! connection fails, the lane queries the terminal for the outcome of that number. A payment is therefore
//! never repeated under a different number, and a lost response never causes a double charge.
//!
//! All calls block, so make them on a thread that is allowed to block.

use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;
use std::time::{Duration, Instant};
use std::{fmt, io};

use catalog::Language;
use i18n::{Text, terminal};
use model::CardTransaction;
use money::{Currency, Money};
use parking_lot::Mutex;
use serde_json::Value;

use super::frame;
use super::message::TerminalResponse;
use super::message::{
    AbortRequest, AmountsReq, Category, DisplayRequest, Header, LoginRequest, MessageReference,
    OriginalPoiTransaction, Output, OutputContent, OutputText, PROTOCOL_VERSION, PaymentData,
    PaymentRequest, PaymentResponse, PaymentTransaction, ReversalRequest, SaleData, SaleSoftware,
    StatusRequest, TerminalMessage, TerminalRequest, TransactionId,
};
use super::response::{check_success, failure_reason, payment_outcome};

/// The option that makes a terminal prompt the customer for a tip. nexo has no field for this, so the value
/// comes from Adyen's Terminal API.
pub(super) const TIP_PROMPT_OPTION: &str = "tenderOption=AskGratuity";

/// The port that HTTPS terminals listen on.
const TLS_PORT: u16 = 8443;

/// A transport for terminals that do not accept plain TCP.
pub trait TerminalTransport: fmt::Debug + Send + Sync {
    /// Sends a request and blocks until the response arrives. Fails with `PermissionDenied` if the key or
    /// certificate is wrong.
    fn exchange(&self, to: &TerminalSettings, request: &Value) -> io::Result<Value>;
}

/// The address, ids and timeouts for a terminal.
#[derive(Clone, Debug)]
pub struct TerminalSettings {
    pub address: SocketAddr,
    /// The id that identifies the lane to the terminal.
    pub sale_id: String,
    /// The terminal's id.
    pub poi_id: String,
    pub connect_timeout: Duration,
    /// How long to wait for a response. This must allow time for the customer to find their card.
    pub response_timeout: Duration,
    /// How long to keep polling for the outcome of a payment whose response was lost.
    pub recovery_timeout: Duration,
    /// The interval between polls for the outcome of a payment whose response was lost.
    pub poll_interval: Duration,
}

/// The store's preferences for its terminals.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TerminalPreferences {
    /// The language of the terminal's messages to staff.
    pub language: Language,
    /// Whether the terminal prompts the customer for a tip if the request does not include one.
    pub prompt_for_tip: bool,
}

/// The card details reported by the terminal. They include only the last four digits of the card number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CardDetails {
    /// The terminal's id for the payment, which is needed to reverse it or to charge the card again.
    pub transaction: CardTransaction,
    pub brand: Option<String>,
    pub last_four: Option<String>,
    /// The acquirer's token for the card.
    pub token: Option<String>,
}

/// An approved payment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Approval {
    /// The amount including any tip and cash back.
    pub amount: Money,
    pub tip: Option<Money>,
    pub cash_back: Option<Money>,
    pub card: CardDetails,
    pub approval_code: Option<String>,
    /// Whether the terminal approved the payment itself because it could not reach the acquirer.
    pub offline: bool,
    /// The store's copy of the terminal's slip, line by line.
    pub slip: Vec<String>,
    /// The customer's copy of the slip.
    pub customer_slip: Vec<String>,
    /// Whether the cardholder must sign the store's copy.
    pub requires_signature: bool,
}

impl Approval {
    /// Returns a provisional approval for a card that was read while the acquirer was unreachable.
    pub(super) fn provisional(amount: Money, card: CardDetails) -> Approval {
        Approval {
            amount,
            tip: None,
            cash_back: None,
            card,
            approval_code: None,
            offline: true,
            slip: Vec::new(),
            customer_slip: Vec::new(),
            requires_signature: false,
        }
    }
}

/// The outcome of a payment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PaymentOutcome {
    Approved(Approval),
    /// Nothing was charged.
    NotCharged {
        reason: String,
    },
    /// Nothing was charged because the terminal could not reach the acquirer. If the terminal read the card,
    /// it can be charged later with [`Terminal::charge_stored_card`].
    AcquirerUnreachable {
        reason: String,
        card: Option<CardDetails>,
    },
    /// The outcome could not be determined in time, so the card may have been charged. Query again with
    /// [`Terminal::poll_outcome`], or let a person decide.
    InDoubt {
        reason: String,
    },
}

#[derive(Debug)]
pub enum TerminalError {
    Connection(io::Error),
    /// The response is malformed. The value says what is missing.
    InvalidResponse(&'static str),
    /// The terminal refused the request, for the given human-readable reason.
    Refused(String),
}

impl TerminalError {
    pub fn localize(&self, language: Language) -> String {
        match self {
            TerminalError::Connection(reason)
                if reason.kind() == io::ErrorKind::PermissionDenied =>
            {
                terminal::UNTRUSTED.localize(language).to_owned()
            }
            TerminalError::Connection(_) => terminal::UNREACHABLE.localize(language).to_owned(),
            TerminalError::InvalidResponse(_) => {
                terminal::UNEXPECTED_RESPONSE.localize(language).to_owned()
            }
            TerminalError::Refused(reason) => terminal::Refused { reason }.localize(language),
        }
    }
}

/// Formats the error for a log. Unlike [`TerminalError::localize`], this includes the technical cause.
impl fmt::Display for TerminalError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.localize(Language::English))?;
        match self {
            TerminalError::Connection(reason) => write!(f, " ({reason})"),
            TerminalError::InvalidResponse(missing) => write!(f, " ({missing})"),
            TerminalError::Refused(_) => Ok(()),
        }
    }
}

impl std::error::Error for TerminalError {}

impl From<io::Error> for TerminalError {
    fn from(error: io::Error) -> TerminalError {
        TerminalError::Connection(error)
    }
}

/// A client for one terminal. It opens a new connection for every request, so stale data from a broken
/// connection is never mistaken for a response.
#[derive(Clone, Debug)]
pub struct Terminal {
    pub(super) settings: TerminalSettings,
    preferences: TerminalPreferences,
    transport: Option<Arc<dyn TerminalTransport>>,
    /// The current cashier prompt, shared between clones.
    prompt: Arc<Mutex<Option<String>>>,
}

/// A payment number. It has at most ten characters and is unique among a lane's payments.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PaymentNumber(String);

impl PaymentNumber {
    /// Returns the payment number for a lane's `n`th terminal request, where `n` starts at 1. Numbers repeat
    /// after 10^10 requests.
    pub fn new(n: u64) -> PaymentNumber {
        PaymentNumber(format!("{:010}", n % 10_000_000_000))
    }

    /// Returns the payment number for an attempt to charge the card that was stored during request `n`.
    /// Attempts are numbered from 0. Payment numbers repeat after 10^7 requests.
    pub(super) fn for_stored_card(n: u64, attempt: u8) -> PaymentNumber {
        PaymentNumber(format!("f{attempt:02}{:07}", n % 10_000_000))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl Terminal {
    pub fn new(settings: TerminalSettings) -> Terminal {
        Terminal {
            settings,
            preferences: TerminalPreferences::default(),
            transport: None,
            prompt: Arc::default(),
        }
    }

    /// Returns a copy of this client that uses the store's preferences.
    pub fn with_preferences(&self, preferences: TerminalPreferences) -> Terminal {
        Terminal {
            preferences,
            ..self.clone()
        }
    }

    /// Sets the transport. `None` means plain TCP.
    pub fn with_transport(self, transport: Option<Arc<dyn TerminalTransport>>) -> Terminal {
        Terminal { transport, ..self }
    }

    /// Returns the message that the terminal currently has for the cashier, if any. It concerns the request
    /// in progress.
    pub fn prompt(&self) -> Option<String> {
        self.prompt.lock().clone()
    }

    fn set_prompt(&self, prompt: Option<String>) {
        *self.prompt.lock() = prompt;
    }

    /// Returns the language of messages to staff.
    pub(super) fn language(&self) -> Language {
        self.preferences.language
    }

    pub(super) fn localize(&self, text: Text) -> String {
        text.localize(self.preferences.language).to_owned()
    }

    fn header(&self, category: Category, service_id: &str) -> Header {
        Header {
            protocol_version: Some(PROTOCOL_VERSION.to_owned()),
            message_class: match category {
                Category::Display => "Device",
                _ => "Service",
            }
            .to_owned(),
            message_category: category,
            message_type: "Request".to_owned(),
            service_id: Some(service_id.to_owned()),
            device_id: None,
            sale_id: self.settings.sale_id.clone(),
            poi_id: self.settings.poi_id.clone(),
        }
    }

    pub(super) fn new_request(&self, category: Category, service_id: &str) -> TerminalRequest {
        TerminalRequest {
            message_header: self.header(category, service_id),
            login_request: None,
            payment_request: None,
            reversal_request: None,
            transaction_status_request: None,
            diagnosis_request: None,
            abort_request: None,
            display_request: None,
            print_request: None,
        }
    }

    fn connect(&self) -> io::Result<TcpStream> {
        let settings = &self.settings;
        let stream = TcpStream::connect_timeout(&settings.address, settings.connect_timeout)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(settings.response_timeout))?;
        stream.set_write_timeout(Some(settings.connect_timeout))?;
        Ok(stream)
    }

    /// Sends a request and waits for its response.
    pub(super) fn exchange(
        &self,
        request: TerminalRequest,
    ) -> Result<TerminalResponse, TerminalError> {
        if let Some(transport) = &self.transport {
            let request = serde_json::json!(TerminalMessage::Request(Box::new(request)));
            let response = transport.exchange(&self.settings, &request)?;
            return match serde_json::from_value(response).map_err(io::Error::from)? {
                TerminalMessage::Response(answer) => Ok(*answer),
                TerminalMessage::Request(_) => Err(TerminalError::InvalidResponse("no response")),
            };
        }
        let answer = self.exchange_over_tcp(request);
        self.set_prompt(None);
        match answer {
            Err(TerminalError::Connection(error))
                if self.settings.address.port() == TLS_PORT
                    && matches!(
                        error.kind(),
                        io::ErrorKind::ConnectionReset | io::ErrorKind::UnexpectedEof
                    ) =>
            {
                Err(frame::tls_expected_error().into())
            }
            answer => answer,
        }
    }

    /// Sends a request over TCP and waits for its response.
    ///
    /// The terminal may send other messages first. Print requests are added to the payment's slips, display
    /// requests update the prompt, and the rest are ignored.
    fn exchange_over_tcp(
        &self,
        request: TerminalRequest,
    ) -> Result<TerminalResponse, TerminalError> {
        /// The maximum number of other messages to accept before the response.
        const OTHER_MESSAGES_MAX: usize = 100;
        let expected = request.message_header.clone();
        let mut stream = self.connect()?;
        frame::write_message(&mut stream, &TerminalMessage::Request(Box::new(request)))?;
        let mut printed = Vec::new();
        for _ in 0..OTHER_MESSAGES_MAX {
            match frame::read_message(&mut stream)? {
                TerminalMessage::Response(mut response) => {
                    let header = &response.message_header;
                    if header.service_id == expected.service_id
                        && header.message_category == expected.message_category
                    {
                        if let Some(payment) = &mut response.payment_response {
                            payment.payment_receipt.append(&mut printed);
                        }
                        return Ok(*response);
                    }
                }
                TerminalMessage::Request(request) => {
                    if let Some(display) = &request.display_request {
                        self.set_prompt(display.prompt_text());
                        if let Some(response) =
                            display.build_acknowledgment(&request.message_header)
                        {
                            frame::write_message(
                                &mut stream,
                                &TerminalMessage::Response(Box::new(response)),
                            )?;
                        }
                    }
                    let Some(print) = request.print_request else {
                        continue;
                    };
                    if let Some(response) = print.build_acknowledgment(&request.message_header) {
                        frame::write_message(
                            &mut stream,
                            &TerminalMessage::Response(Box::new(response)),
                        )?;
                    }
                    printed.extend(print.print_output.into_receipt());
                }
            }
        }
        Err(TerminalError::InvalidResponse(
            "no response among its messages",
        ))
    }

    /// Logs the lane in to the terminal. `time` is in ISO 8601 format.
    pub fn login(
        &self,
        number: &PaymentNumber,
        time: &str,
        release: &str,
    ) -> Result<(), TerminalError> {
        let mut request = self.new_request(Category::Login, number.as_str());
        request.login_request = Some(LoginRequest {
            date_time: time.to_owned(),
            operator_language: self.preferences.language.code().to_owned(),
            sale_software: SaleSoftware {
                manufacturer_id: "Lanemesh".to_owned(),
                application_name: "Lanemesh".to_owned(),
                software_version: release.to_owned(),
                certification_code: "0".to_owned(),
            },
        });
        let response = self.exchange(request)?.login_response;
        let response = response.ok_or(TerminalError::InvalidResponse("no login"))?;
        check_success(&response.response, self.language())
    }

    /// Charges an amount plus an optional tip to a card. If the response is lost, the terminal is queried for
    /// the outcome.
    ///
    /// The caller must store `number` durably before this call and must never reuse it for another payment.
    pub fn pay(
        &self,
        number: &PaymentNumber,
        amount: Money,
        tip: Option<Money>,
        time: &str,
    ) -> PaymentOutcome {
        let total = tip.map_or(amount, |tip| amount + tip);
        let request = self.payment_request(number, total, time, "Normal");
        let request = request.map(|mut request| {
            if let Some(payment) = &mut request.payment_request {
                let amounts = &mut payment.payment_transaction.amounts_req;
                amounts.tip_amount = tip.and_then(|tip| tip.to_string().parse().ok());
                let prompt_for_tip = self.preferences.prompt_for_tip && tip.is_none();
                payment.sale_data.sale_to_acquirer_data =
                    prompt_for_tip.then(|| TIP_PROMPT_OPTION.to_owned());
            }
            request
        });
        self.charge(number, request, total)
    }

    /// Refunds an earlier payment to a card that the customer presents. If a different terminal took the
    /// payment, `charged_at` is that terminal's id.
    pub fn refund(
        &self,
        number: &PaymentNumber,
        amount: Money,
        original: &CardTransaction,
        charged_at: Option<&str>,
        time: &str,
    ) -> PaymentOutcome {
        let request = self.payment_request(number, amount, time, "Refund");
        let request = request.map(|mut request| {
            if let Some(payment) = &mut request.payment_request {
                let mut original = original_transaction(original, false);
                original.poi_id = charged_at.map(str::to_owned);
                payment.payment_transaction.original_poi_transaction = Some(original);
            }
            request
        });
        self.charge(number, request, amount)
    }

    fn charge(
        &self,
        number: &PaymentNumber,
        request: Option<TerminalRequest>,
        amount: Money,
    ) -> PaymentOutcome {
        let Some(request) = request else {
            return PaymentOutcome::NotCharged {
                reason: terminal::NoAmount { amount }.localize(self.language()),
            };
        };
        match self.exchange(request) {
            Ok(TerminalResponse {
                payment_response: Some(response),
                ..
            }) => payment_outcome(&response, amount.currency(), self.language()),
            Ok(_) | Err(_) => self.poll_outcome(number, amount.currency()),
        }
    }

    /// Builds a payment request, or returns `None` if the amount is invalid.
    pub(super) fn payment_request(
        &self,
        number: &PaymentNumber,
        amount: Money,
        time: &str,
        kind: &str,
    ) -> Option<TerminalRequest> {
        let requested_amount = amount.to_string().parse().ok()?;
        let mut request = self.new_request(Category::Payment, number.as_str());
        request.payment_request = Some(PaymentRequest {
            sale_data: SaleData {
                sale_transaction_id: TransactionId {
                    transaction_id: number.as_str().to_owned(),
                    time_stamp: time.to_owned(),
                },
                sale_to_acquirer_data: None,
            },
            payment_transaction: PaymentTransaction {
                amounts_req: AmountsReq {
                    currency: amount.currency().to_string(),
                    requested_amount,
                    tip_amount: None,
                },
                original_poi_transaction: None,
                transaction_conditions: None,
            },
            payment_data: Some(PaymentData {
                payment_type: kind.to_owned(),
            }),
        });
        Some(request)
    }

    /// Polls for the outcome of a payment until the outcome is known or the recovery timeout expires.
    ///
    /// If the terminal has no record of the payment, the request may still have been in flight when the
    /// connection broke. The terminal is therefore queried once more after a pause.
    pub fn poll_outcome(&self, number: &PaymentNumber, currency: Currency) -> PaymentOutcome {
        let started = Instant::now();
        let mut was_unknown = false;
        loop {
            let found = match self.query_outcome(number, currency) {
                Some(found) => {
                    was_unknown = false;
                    found
                }
                None if was_unknown => {
                    return PaymentOutcome::NotCharged {
                        reason: self.localize(terminal::NEVER_RECEIVED),
                    };
                }
                None => {
                    was_unknown = true;
                    PaymentOutcome::InDoubt {
                        reason: self.localize(terminal::NO_RECORD),
                    }
                }
            };
            let timed_out = started.elapsed() >= self.settings.recovery_timeout;
            if timed_out || !matches!(found, PaymentOutcome::InDoubt { .. }) {
                return found;
            }
            std::thread::sleep(self.settings.poll_interval);
        }
    }

    /// Queries the outcome of a payment once. Returns `None` if the terminal does not know the payment.
    pub fn query_outcome(
        &self,
        number: &PaymentNumber,
        currency: Currency,
    ) -> Option<PaymentOutcome> {
        match self.recorded_response(number) {
            Ok(Some(response)) => Some(payment_outcome(&response, currency, self.language())),
            Ok(None) => None,
            Err(reason) => Some(PaymentOutcome::InDoubt { reason }),
        }
    }

    /// Returns the terminal's recorded response for a payment, if it has one. The error explains why the
    /// query failed.
    pub(super) fn recorded_response(
        &self,
        number: &PaymentNumber,
    ) -> Result<Option<PaymentResponse>, String> {
        // The status request needs its own id, which only has to differ from the payment's id.
        let service_id = format!("s{}", &number.as_str()[1..]);
        let mut request = self.new_request(Category::TransactionStatus, &service_id);
        request.transaction_status_request = Some(StatusRequest {
            message_reference: self.payment_reference(number),
        });
        let answer = self.exchange(request);
        let answer = answer.map_err(|error| error.localize(self.language()))?;
        let status = answer.transaction_status_response;
        let status = status.ok_or_else(|| self.localize(terminal::NO_RESULT))?;
        let repeated = status.repeated_message_response;
        let repeated = repeated.and_then(|r| r.repeated_response_message_body.payment_response);
        match (status.response.error_condition.as_deref(), repeated) {
            (_, Some(response)) => Ok(Some(response)),
            (Some("NotFound"), None) => Ok(None),
            (_, None) => Err(failure_reason(&status.response, self.language())),
        }
    }

    fn payment_reference(&self, number: &PaymentNumber) -> MessageReference {
        MessageReference {
            message_category: "Payment".to_owned(),
            sale_id: self.settings.sale_id.clone(),
            service_id: number.as_str().to_owned(),
        }
    }

    /// Reverses a payment in full. Reversals are idempotent.
    pub fn reverse_payment(
        &self,
        number: &PaymentNumber,
        original: &CardTransaction,
    ) -> Result<(), TerminalError> {
        let mut request = self.new_request(Category::Reversal, number.as_str());
        request.reversal_request = Some(ReversalRequest {
            original_poi_transaction: original_transaction(original, true),
            reversal_reason: "MerchantCancel".to_owned(),
        });
        let response = self.exchange(request)?.reversal_response;
        let response = response.ok_or(TerminalError::InvalidResponse("no reversal"))?;
        check_success(&response.response, self.language())
    }

    /// Asks the terminal to cancel a payment in progress. The terminal does not respond to this request. The
    /// outcome is reported in the response to the payment instead.
    pub fn abort_payment(&self, number: &PaymentNumber) -> Result<(), TerminalError> {
        let service_id = format!("a{}", &number.as_str()[1..]);
        let mut request = self.new_request(Category::Abort, &service_id);
        request.abort_request = Some(AbortRequest {
            message_reference: self.payment_reference(number),
            abort_reason: "MerchantAbort".to_owned(),
        });
        let message = TerminalMessage::Request(Box::new(request));
        match &self.transport {
            Some(transport) => {
                drop(transport.exchange(&self.settings, &serde_json::json!(message))?)
            }
            None => frame::write_message(&mut self.connect()?, &message)?,
        }
        Ok(())
    }

    /// Shows text to the customer.
    pub fn display_text(&self, number: &PaymentNumber, text: &str) -> Result<(), TerminalError> {
        let mut request = self.new_request(Category::Display, number.as_str());
        request.display_request = Some(DisplayRequest {
            display_output: vec![Output {
                response_required_flag: None,
                device: Some("CustomerDisplay".to_owned()),
                info_qualify: Some("Display".to_owned()),
                output_content: text_content(text),
            }],
        });
        let response = self.exchange(request)?.display_response;
        let response = response.ok_or(TerminalError::InvalidResponse("no display"))?;
        response
            .output_result
            .iter()
            .try_for_each(|one| check_success(&one.response, self.language()))
    }
}

/// Builds a reference to an earlier transaction. `same_card` says whether to reuse its card data.
pub(super) fn original_transaction(
    original: &CardTransaction,
    same_card: bool,
) -> OriginalPoiTransaction {
    OriginalPoiTransaction {
        poi_id: None,
        poi_transaction_id: TransactionId {
            transaction_id: original.original_id(),
            time_stamp: original.time.clone(),
        },
        reuse_card_data_flag: Some(same_card),
    }
}

pub(super) fn text_content(text: &str) -> OutputContent {
    OutputContent {
        output_format: "Text".to_owned(),
        output_text: text
            .lines()
            .map(|line| OutputText {
                text: line.to_owned(),
            })
            .collect(),
    }
}

#[cfg(test)]
mod tests;
