//! The lane's client for a card terminal.
//!
//! All calls block, so make them on a thread that is allowed to block.

use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use cards::TerminalPreferences;
use catalog::Language;
use i18n::{Text, terminal};
use parking_lot::Mutex;
use serde_json::{Value, json};

use super::frame;
use super::message::{self, REQUEST, RESPONSE, flag, list, text, text_content};
use super::response::check_success;

/// The service id of the requests that move no money. Card requests are numbered from 1.
const UNNUMBERED: &str = "0000000000";

/// A login waits for no customer, so a terminal that hangs is noticed before the payment starts.
const LOGIN_TIMEOUT: Duration = Duration::from_secs(10);

/// The port that HTTPS terminals listen on.
const TLS_PORT: u16 = 8443;

/// A transport for terminals that do not accept plain TCP.
pub trait TerminalTransport: fmt::Debug + Send + Sync {
    /// Sends a request and blocks until the response arrives. Fails with `PermissionDenied` if the key or
    /// certificate is wrong, and with `InvalidData` if the response cannot be understood.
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
        let text = match self {
            TerminalError::Connection(reason)
                if reason.kind() == io::ErrorKind::PermissionDenied =>
            {
                terminal::UNTRUSTED
            }
            TerminalError::Connection(_) => terminal::UNREACHABLE,
            TerminalError::InvalidResponse(_) => terminal::UNEXPECTED_RESPONSE,
            TerminalError::Refused(reason) => {
                return terminal::Refused { reason }.localize(language);
            }
        };
        text.localize(language).to_owned()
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
        match error.kind() {
            io::ErrorKind::InvalidData => TerminalError::InvalidResponse("no readable message"),
            _ => TerminalError::Connection(error),
        }
    }
}

/// A client for one terminal. It opens a new connection for every request, so stale data from a broken
/// connection is never mistaken for a response.
#[derive(Clone, Debug)]
pub struct Terminal {
    pub(super) settings: TerminalSettings,
    pub(super) preferences: TerminalPreferences,
    transport: Option<Arc<dyn TerminalTransport>>,
    /// The current cashier prompt, shared between clones.
    prompt: Arc<Mutex<Option<String>>>,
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

    /// Returns the language of messages to staff.
    pub(super) fn language(&self) -> Language {
        self.preferences.language
    }

    pub(super) fn localize(&self, text: Text) -> String {
        text.localize(self.preferences.language).to_owned()
    }

    /// Returns the route by which any lane can reach this terminal: `SALE/POI@ADDRESS:PORT`.
    pub fn route(&self) -> String {
        let settings = &self.settings;
        format!(
            "{}/{}@{}",
            settings.sale_id, settings.poi_id, settings.address
        )
    }

    /// Returns a client for the terminal with the given route.
    pub(super) fn with_route(&self, route: &str) -> Option<Terminal> {
        let (sale_id, terminal) = route.split_once('/')?;
        let (poi_id, address) = terminal.rsplit_once('@')?;

        let mut remote = self.clone();
        remote.settings.sale_id = sale_id.to_owned();
        remote.settings.poi_id = poi_id.to_owned();
        remote.settings.address = address.parse().ok()?;
        Some(remote)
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

    fn new_request(&self, category: &str, service_id: &str, body: Value) -> Value {
        let header = json!({
            "ProtocolVersion": "3.1",
            "MessageClass": if category == "Display" { "Device" } else { "Service" },
            "MessageCategory": category,
            "ServiceID": service_id,
            "SaleID": self.settings.sale_id,
            "POIID": self.settings.poi_id,
        });
        message::request(header, body)
    }

    fn connect(&self) -> io::Result<TcpStream> {
        let settings = &self.settings;
        let stream = TcpStream::connect_timeout(&settings.address, settings.connect_timeout)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(settings.response_timeout))?;
        stream.set_write_timeout(Some(settings.connect_timeout))?;
        Ok(stream)
    }

    /// Sends a request that has no response.
    pub(super) fn notify(
        &self,
        category: &str,
        service_id: &str,
        body: Value,
    ) -> Result<(), TerminalError> {
        let request = self.new_request(category, service_id, body);
        match &self.transport {
            Some(transport) => drop(transport.exchange(&self.settings, &request)?),
            None => frame::write_message(&mut self.connect()?, &request)?,
        }
        Ok(())
    }

    /// Sends a request, and returns the body of its response.
    pub(super) fn exchange(
        &self,
        category: &str,
        service_id: &str,
        body: Value,
    ) -> Result<Value, TerminalError> {
        let request = self.new_request(category, service_id, body);
        let response = match &self.transport {
            Some(transport) => transport.exchange(&self.settings, &request)?,
            None => {
                let response = self.exchange_over_tcp(&request);
                *self.prompt.lock() = None;
                response.map_err(|error| self.explain_hangup(error))?
            }
        };

        let body = &response[RESPONSE][format!("{category}Response")];
        if !body.is_object() {
            return Err(TerminalError::InvalidResponse("no response"));
        }
        Ok(body.clone())
    }

    fn explain_hangup(&self, error: io::Error) -> io::Error {
        let hangups = [io::ErrorKind::ConnectionReset, io::ErrorKind::UnexpectedEof];
        if self.settings.address.port() == TLS_PORT && hangups.contains(&error.kind()) {
            frame::tls_expected_error()
        } else {
            error
        }
    }

    /// Sends a request over TCP and waits for its response.
    ///
    /// The terminal may send other messages first. Print requests are added to the payment's slips, display
    /// requests update the prompt, and the rest are ignored.
    fn exchange_over_tcp(&self, request: &Value) -> io::Result<Value> {
        /// The maximum number of other messages to accept before the response.
        const OTHER_MESSAGES_MAX: usize = 100;

        let mut stream = self.connect()?;
        frame::write_message(&mut stream, request)?;

        let expected = &request[REQUEST]["MessageHeader"];
        let mut slips = Vec::new();
        let mut has_stray_response = false;
        for _ in 0..OTHER_MESSAGES_MAX {
            let mut received = match frame::read_message(&mut stream) {
                Err(_) if has_stray_response => break,
                received => received?,
            };

            let header = &received[RESPONSE]["MessageHeader"];
            let matches = |key: &str| text(&header[key]) == text(&expected[key]);
            if matches("ServiceID") && matches("MessageCategory") {
                if let Some(Value::Object(payment)) = received[RESPONSE].get_mut("PaymentResponse")
                {
                    let own = payment.entry("PaymentReceipt").or_insert(Value::Null);
                    *own = json!([list(own), &slips].concat());
                }
                return Ok(received);
            }

            let asked = &received[REQUEST];
            has_stray_response |= !asked.is_object();
            if let Some(display) = asked.get("DisplayRequest") {
                *self.prompt.lock() = message::prompt_text(display);
            }
            slips.extend(asked["PrintRequest"].get("PrintOutput").cloned());
            if let Some(response) = message::acknowledgment(&received) {
                frame::write_message(&mut stream, &response)?;
            }
        }
        Err(io::ErrorKind::InvalidData.into())
    }

    /// Logs the lane in to the terminal. `time` is in ISO 8601 format.
    pub fn login(&self, time: &str, release: &str) -> Result<(), TerminalError> {
        let body = json!({
            "DateTime": time,
            "OperatorLanguage": self.language().code(),
            "SaleSoftware": {
                "ManufacturerID": "Lanemesh",
                "ApplicationName": "Lanemesh",
                "SoftwareVersion": release,
                "CertificationCode": "0",
            },
        });

        let mut quick = self.clone();
        quick.settings.response_timeout = self.settings.response_timeout.min(LOGIN_TIMEOUT);
        check_success(&quick.exchange("Login", UNNUMBERED, body)?, self.language())
    }

    /// Checks that the terminal responds and reports that it can reach an acquirer.
    pub fn check_ready(&self, time: &str, release: &str) -> Result<(), String> {
        let localize = |error: TerminalError| error.localize(self.language());
        self.login(time, release).map_err(localize)?;

        let body = json!({ "HostDiagnosisFlag": true });
        let diagnosis = self
            .exchange("Diagnosis", "d000000000", body)
            .map_err(localize)?;
        let hosts = list(&diagnosis["HostStatus"]);
        let is_unreachable = |host: &Value| flag(&host["IsReachableFlag"]) == Some(false);
        if !hosts.is_empty() && hosts.iter().all(is_unreachable) {
            return Err(self.localize(terminal::BANK_UNREACHABLE));
        }
        Ok(())
    }

    pub fn show_to_customer(&self, rows: &[String]) -> Result<(), TerminalError> {
        let body = json!({ "DisplayOutput": [{
            "Device": "CustomerDisplay",
            "InfoQualify": "Display",
            "OutputContent": text_content(&rows.join("\n")),
        }] });
        let response = self.exchange("Display", UNNUMBERED, body)?;
        let mut results = list(&response["OutputResult"]).iter();
        results.try_for_each(|result| check_success(result, self.language()))
    }
}
