//! A card terminal as a lane uses it.
//!
//! The lane gives each payment a number and makes it durable before it asks. Whatever happens to the
//! connection, the terminal can then be asked for the outcome of that number, so a payment is never repeated
//! under another one, and a lost answer charges nobody twice. Calls block: use a thread that may wait.

use std::net::{SocketAddr, TcpStream};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use std::{fmt, io};

use catalog::Language;
use i18n::{Text, terminal};
use money::{Currency, Money};
use sale::CardTransaction;
use serde_json::Value;

use super::answer::{outcome, words, worked};
use super::frame;
use super::message::TerminalAnswer;
use super::message::{
    AbortRequest, AmountsReq, Category, DisplayRequest, Header, LoginRequest, MessageReference,
    OriginalPoiTransaction, Output, OutputContent, OutputText, PROTOCOL_VERSION, PaymentData,
    PaymentRequest, PaymentResponse, PaymentTransaction, ReversalRequest, SaleData, SaleSoftware,
    StatusRequest, TerminalMessage, TerminalRequest, TransactionId,
};

/// Has a terminal ask its customer for a tip. The protocol has no field for that; what terminals understand
/// instead is from Adyen's Terminal API.
pub(super) const ASK_FOR_TIP: &str = "tenderOption=AskGratuity";

/// Where terminals that speak HTTPS listen.
const TLS_PORT: u16 = 8443;

/// Carries messages to a terminal that does not take them over plain TCP.
pub trait TerminalTransport: fmt::Debug + Send + Sync {
    /// Sends a request and blocks for its response. `PermissionDenied` means a wrong key or certificate.
    fn exchange(&self, to: &TerminalSettings, request: &Value) -> io::Result<Value>;
}

/// The address of a terminal, and time limits.
#[derive(Clone, Debug)]
pub struct TerminalSettings {
    pub address: SocketAddr,
    /// The lane's name towards the terminal.
    pub sale_id: String,
    /// The terminal's name.
    pub poi_id: String,
    pub connect_limit: Duration,
    /// How long a payment may take: the customer may have to look for a card.
    pub answer_limit: Duration,
    /// How long to keep asking for the outcome of a payment whose answer was lost.
    pub doubt_limit: Duration,
    /// Between two such questions.
    pub ask_again_every: Duration,
}

/// The store's preferences for its terminals.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TerminalStyle {
    /// The language in which the terminal talks to staff.
    pub language: Language,
    /// Whether the terminal asks customers for a tip, unless one is given.
    pub tips: bool,
}

/// A card as the terminal describes it. Never the whole number: only the last four digits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReadCard {
    /// The terminal's own id of the payment, with which it can be reversed, or the card charged again.
    pub transaction: CardTransaction,
    pub brand: Option<String>,
    pub last_four: Option<String>,
    /// The acquirer's token for the card.
    pub token: Option<String>,
}

/// A payment that was approved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Approval {
    /// The tip included.
    pub amount: Money,
    pub tip: Option<Money>,
    pub card: ReadCard,
    pub approval_code: Option<String>,
    /// The terminal could not reach the acquirer and took the risk itself.
    pub offline: bool,
    /// The store's copy of the terminal's slip, line by line.
    pub slip: Vec<String>,
    /// The customer's copy.
    pub customer_slip: Vec<String>,
    /// Whether the cardholder signs the store's copy.
    pub signature: bool,
}

impl Approval {
    /// A card that was read for an amount while the acquirer could not be reached.
    pub(super) fn of_nobody(amount: Money, card: ReadCard) -> Approval {
        Approval {
            amount,
            tip: None,
            card,
            approval_code: None,
            offline: true,
            slip: Vec::new(),
            customer_slip: Vec::new(),
            signature: false,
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
    /// Nothing was charged: the terminal did not reach the acquirer. The card that it read can be charged
    /// later, see [`Terminal::charge_later`].
    Unreached {
        reason: String,
        card: Option<ReadCard>,
    },
    /// The terminal could not be asked in time. It may have charged the card: ask again with
    /// [`Terminal::resolve`], or let a person decide.
    Doubtful {
        reason: String,
    },
}

#[derive(Debug)]
pub enum TerminalError {
    Connection(io::Error),
    /// What the answer lacks.
    Answer(&'static str),
    /// In words.
    Refused(String),
}

impl TerminalError {
    pub fn said(&self, language: Language) -> String {
        match self {
            TerminalError::Connection(reason)
                if reason.kind() == io::ErrorKind::PermissionDenied =>
            {
                terminal::Untrusted { reason }.said(language)
            }
            TerminalError::Connection(reason) => terminal::Unreachable { reason }.said(language),
            TerminalError::Answer(lacks) => terminal::OddAnswer { lacks }.said(language),
            TerminalError::Refused(reason) => terminal::Refused { reason }.said(language),
        }
    }
}

impl fmt::Display for TerminalError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.said(Language::English))
    }
}

impl std::error::Error for TerminalError {}

impl From<io::Error> for TerminalError {
    fn from(error: io::Error) -> TerminalError {
        TerminalError::Connection(error)
    }
}

/// A client for one terminal. It connects anew for every request, so leftovers of a broken connection are never
/// mistaken for an answer.
#[derive(Clone, Debug)]
pub struct Terminal {
    pub(super) settings: TerminalSettings,
    style: TerminalStyle,
    transport: Option<Arc<dyn TerminalTransport>>,
    /// Shared by its clones.
    prompt: Arc<Mutex<Option<String>>>,
}

/// The number of a payment: at most ten characters, unique among all payments of a lane.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PaymentNumber(String);

impl PaymentNumber {
    /// The number of a lane's `n`th request to its terminal, from 1; it repeats after 10^10 of them.
    pub fn new(n: u64) -> PaymentNumber {
        PaymentNumber(format!("{:010}", n % 10_000_000_000))
    }

    /// The number under which the card of the `n`th request is charged later, from attempt 0; it repeats after
    /// 10^7 requests.
    pub(super) fn later(n: u64, attempt: u8) -> PaymentNumber {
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
            style: TerminalStyle::default(),
            transport: None,
            prompt: Arc::default(),
        }
    }

    /// The same terminal with the store's preferences.
    pub fn in_style(&self, style: TerminalStyle) -> Terminal {
        Terminal {
            style,
            ..self.clone()
        }
    }

    /// The same terminal over another transport; `None` is plain TCP.
    pub fn over(self, transport: Option<Arc<dyn TerminalTransport>>) -> Terminal {
        Terminal { transport, ..self }
    }

    /// What the terminal wants the cashier to see about the request in progress.
    pub fn prompt(&self) -> Option<String> {
        self.prompt.lock().ok()?.clone()
    }

    fn set_prompt(&self, prompt: Option<String>) {
        *self.prompt.lock().unwrap_or_else(PoisonError::into_inner) = prompt;
    }

    /// The language for staff.
    pub(super) fn language(&self) -> Language {
        self.style.language
    }

    pub(super) fn say(&self, text: Text) -> String {
        text.said(self.style.language).to_owned()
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

    pub(super) fn request(&self, category: Category, service_id: &str) -> TerminalRequest {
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
        let stream = TcpStream::connect_timeout(&settings.address, settings.connect_limit)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(settings.answer_limit))?;
        stream.set_write_timeout(Some(settings.connect_limit))?;
        Ok(stream)
    }

    /// Sends a request and reads its answer.
    pub(super) fn ask(&self, request: TerminalRequest) -> Result<TerminalAnswer, TerminalError> {
        if let Some(transport) = &self.transport {
            let request = serde_json::json!(TerminalMessage::Request(Box::new(request)));
            let response = transport.exchange(&self.settings, &request)?;
            return match serde_json::from_value(response).map_err(io::Error::from)? {
                TerminalMessage::Answer(answer) => Ok(*answer),
                TerminalMessage::Request(_) => Err(TerminalError::Answer("no response")),
            };
        }
        let answer = self.ask_over_tcp(request);
        self.set_prompt(None);
        match answer {
            Err(TerminalError::Connection(error))
                if self.settings.address.port() == TLS_PORT
                    && matches!(
                        error.kind(),
                        io::ErrorKind::ConnectionReset | io::ErrorKind::UnexpectedEof
                    ) =>
            {
                Err(frame::expects_tls().into())
            }
            answer => answer,
        }
    }

    /// Print requests that arrive before the answer are added to the payment's slips, and display requests
    /// become the prompt; other messages are ignored.
    fn ask_over_tcp(&self, request: TerminalRequest) -> Result<TerminalAnswer, TerminalError> {
        /// The most other messages before the answer.
        const OTHERS_MAX: usize = 100;
        let expected = request.message_header.clone();
        let mut stream = self.connect()?;
        frame::write(&mut stream, &TerminalMessage::Request(Box::new(request)))?;
        let mut printed = Vec::new();
        for _ in 0..OTHERS_MAX {
            match frame::read(&mut stream)? {
                TerminalMessage::Answer(mut answer) => {
                    let header = &answer.message_header;
                    if header.service_id == expected.service_id
                        && header.message_category == expected.message_category
                    {
                        if let Some(payment) = &mut answer.payment_response {
                            payment.payment_receipt.append(&mut printed);
                        }
                        return Ok(*answer);
                    }
                }
                TerminalMessage::Request(request) => {
                    if let Some(display) = &request.display_request {
                        self.set_prompt(display.prompt());
                        if let Some(answer) = display.shown(&request.message_header) {
                            frame::write(&mut stream, &TerminalMessage::Answer(Box::new(answer)))?;
                        }
                    }
                    let Some(print) = request.print_request else {
                        continue;
                    };
                    if let Some(answer) = print.taken(&request.message_header) {
                        frame::write(&mut stream, &TerminalMessage::Answer(Box::new(answer)))?;
                    }
                    printed.extend(print.print_output.paper());
                }
            }
        }
        Err(TerminalError::Answer("no answer among its messages"))
    }

    /// Logs the lane in. `time` is ISO 8601.
    pub fn login(
        &self,
        number: &PaymentNumber,
        time: &str,
        release: &str,
    ) -> Result<(), TerminalError> {
        let mut request = self.request(Category::Login, number.as_str());
        request.login_request = Some(LoginRequest {
            date_time: time.to_owned(),
            operator_language: self.style.language.code().to_owned(),
            sale_software: SaleSoftware {
                manufacturer_id: "Lanemesh".to_owned(),
                application_name: "Lanemesh".to_owned(),
                software_version: release.to_owned(),
                certification_code: "0".to_owned(),
            },
        });
        let answer = self.ask(request)?.login_response;
        let answer = answer.ok_or(TerminalError::Answer("no login"))?;
        worked(&answer.response, self.language())
    }

    /// Charges a card with an amount, and a tip besides. The number must be durable before this is called, and
    /// never be used for another payment. When the answer is lost, the terminal is asked what became of it.
    pub fn pay(
        &self,
        number: &PaymentNumber,
        amount: Money,
        tip: Option<Money>,
        time: &str,
    ) -> PaymentOutcome {
        let all = tip.map_or(amount, |tip| amount + tip);
        let request = self.payment(number, all, time, "Normal");
        let request = request.map(|mut request| {
            if let Some(payment) = &mut request.payment_request {
                let amounts = &mut payment.payment_transaction.amounts_req;
                amounts.tip_amount = tip.and_then(|tip| tip.to_string().parse().ok());
                let asks = self.style.tips && tip.is_none();
                payment.sale_data.sale_to_acquirer_data = asks.then(|| ASK_FOR_TIP.to_owned());
            }
            request
        });
        self.charge(number, request, all)
    }

    /// Refunds an earlier payment, made at this terminal or the one named, to a card that the customer
    /// presents.
    pub fn refund(
        &self,
        number: &PaymentNumber,
        amount: Money,
        original: &CardTransaction,
        charged_at: Option<&str>,
        time: &str,
    ) -> PaymentOutcome {
        let request = self.payment(number, amount, time, "Refund");
        let request = request.map(|mut request| {
            if let Some(payment) = &mut request.payment_request {
                let mut original = of_transaction(original, false);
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
                reason: terminal::NoAmount { amount }.said(self.language()),
            };
        };
        match self.ask(request) {
            Ok(TerminalAnswer {
                payment_response: Some(response),
                ..
            }) => outcome(&response, amount.currency(), self.language()),
            Ok(_) | Err(_) => self.resolve(number, amount.currency()),
        }
    }

    /// The request for a payment; `None` if the amount is not valid.
    pub(super) fn payment(
        &self,
        number: &PaymentNumber,
        amount: Money,
        time: &str,
        kind: &str,
    ) -> Option<TerminalRequest> {
        let requested_amount = amount.to_string().parse().ok()?;
        let mut request = self.request(Category::Payment, number.as_str());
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

    /// Asks for the outcome of a payment, repeatedly for as long as the settings allow.
    ///
    /// If the terminal does not know the payment, it is asked once more after a pause: the request may have
    /// been on its way when the connection broke.
    pub fn resolve(&self, number: &PaymentNumber, currency: Currency) -> PaymentOutcome {
        let began = Instant::now();
        let mut unheard_of = false;
        loop {
            let found = match self.status(number, currency) {
                Some(found) => {
                    unheard_of = false;
                    found
                }
                None if unheard_of => {
                    return PaymentOutcome::NotCharged {
                        reason: self.say(terminal::NEVER_GOT_IT),
                    };
                }
                None => {
                    unheard_of = true;
                    PaymentOutcome::Doubtful {
                        reason: self.say(terminal::NOT_HEARD_OF_IT),
                    }
                }
            };
            let asked_long_enough = began.elapsed() >= self.settings.doubt_limit;
            if asked_long_enough || !matches!(found, PaymentOutcome::Doubtful { .. }) {
                return found;
            }
            std::thread::sleep(self.settings.ask_again_every);
        }
    }

    /// Asks once for the outcome of a payment; `None` if the terminal does not know it.
    pub fn status(&self, number: &PaymentNumber, currency: Currency) -> Option<PaymentOutcome> {
        match self.recorded(number) {
            Ok(Some(response)) => Some(outcome(&response, currency, self.language())),
            Ok(None) => None,
            Err(reason) => Some(PaymentOutcome::Doubtful { reason }),
        }
    }

    /// The terminal's record of a payment, if it knows it. The error says why that cannot be found out.
    pub(super) fn recorded(
        &self,
        number: &PaymentNumber,
    ) -> Result<Option<PaymentResponse>, String> {
        // The request's own number only has to differ from the payment's.
        let service_id = format!("s{}", &number.as_str()[1..]);
        let mut request = self.request(Category::TransactionStatus, &service_id);
        request.transaction_status_request = Some(StatusRequest {
            message_reference: self.reference(number),
        });
        let answer = self.ask(request);
        let answer = answer.map_err(|error| error.said(self.language()))?;
        let status = answer.transaction_status_response;
        let status = status.ok_or_else(|| self.say(terminal::SAID_NOTHING))?;
        let repeated = status.repeated_message_response;
        let repeated = repeated.and_then(|r| r.repeated_response_message_body.payment_response);
        match (status.response.error_condition.as_deref(), repeated) {
            (_, Some(response)) => Ok(Some(response)),
            (Some("NotFound"), None) => Ok(None),
            (_, None) => Err(words(&status.response, self.language())),
        }
    }

    fn reference(&self, number: &PaymentNumber) -> MessageReference {
        MessageReference {
            message_category: "Payment".to_owned(),
            sale_id: self.settings.sale_id.clone(),
            service_id: number.as_str().to_owned(),
        }
    }

    /// Reverses a whole payment. Repeating a reversal changes nothing.
    pub fn reverse(
        &self,
        number: &PaymentNumber,
        original: &CardTransaction,
    ) -> Result<(), TerminalError> {
        let mut request = self.request(Category::Reversal, number.as_str());
        request.reversal_request = Some(ReversalRequest {
            original_poi_transaction: of_transaction(original, true),
            reversal_reason: "MerchantCancel".to_owned(),
        });
        let answer = self.ask(request)?.reversal_response;
        let answer = answer.ok_or(TerminalError::Answer("no reversal"))?;
        worked(&answer.response, self.language())
    }

    /// Asks the terminal to cancel a payment in progress. There is no answer: the payment's own answer says how
    /// it ended.
    pub fn abort(&self, number: &PaymentNumber) -> Result<(), TerminalError> {
        let service_id = format!("a{}", &number.as_str()[1..]);
        let mut request = self.request(Category::Abort, &service_id);
        request.abort_request = Some(AbortRequest {
            message_reference: self.reference(number),
            abort_reason: "MerchantAbort".to_owned(),
        });
        let message = TerminalMessage::Request(Box::new(request));
        match &self.transport {
            Some(transport) => {
                drop(transport.exchange(&self.settings, &serde_json::json!(message))?)
            }
            None => frame::write(&mut self.connect()?, &message)?,
        }
        Ok(())
    }

    /// Shows text to the customer.
    pub fn display(&self, number: &PaymentNumber, text: &str) -> Result<(), TerminalError> {
        let mut request = self.request(Category::Display, number.as_str());
        request.display_request = Some(DisplayRequest {
            display_output: vec![Output {
                response_required_flag: None,
                device: Some("CustomerDisplay".to_owned()),
                info_qualify: Some("Display".to_owned()),
                output_content: content(text),
            }],
        });
        let answer = self.ask(request)?.display_response;
        let answer = answer.ok_or(TerminalError::Answer("no display"))?;
        answer
            .output_result
            .iter()
            .try_for_each(|one| worked(&one.response, self.language()))
    }
}

/// Refers to an earlier transaction, and says whether to use its card.
pub(super) fn of_transaction(
    original: &CardTransaction,
    same_card: bool,
) -> OriginalPoiTransaction {
    OriginalPoiTransaction {
        poi_id: None,
        poi_transaction_id: TransactionId {
            transaction_id: original.at_terminal(),
            time_stamp: original.time.clone(),
        },
        reuse_card_data_flag: Some(same_card),
    }
}

pub(super) fn content(text: &str) -> OutputContent {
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
