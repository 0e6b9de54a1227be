//! The lane's networked card terminal.

use std::net::SocketAddr;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use catalog::Language;
use devices::nexo::{Terminal, TerminalPreferences, TerminalSettings, TerminalTransport};
use futures::future::BoxFuture;
use lane::{CardTerminal, DeliveryState, Identity};
use model::{CardRequest, CardResponse, LocalTime};
use tokio::sync::oneshot;

use super::RELEASE_VERSION;

/// The name and address of a lane's terminal, written as `NAME@ADDRESS:PORT`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TerminalAddress {
    /// The name configured on the terminal.
    pub name: String,
    pub address: SocketAddr,
}

impl FromStr for TerminalAddress {
    type Err = String;

    fn from_str(text: &str) -> Result<TerminalAddress, String> {
        let wrong = || "write it as POI-1@192.168.1.20:10000".to_owned();
        let (name, address) = text.rsplit_once('@').ok_or_else(wrong)?;
        let name_fits = !name.is_empty() && name.chars().count() <= 40;
        match address.parse() {
            Ok(address) if name_fits => Ok(TerminalAddress {
                name: name.to_owned(),
                address,
            }),
            _ => Err(wrong()),
        }
    }
}

/// Reads the `--terminal-key` file. Errors never quote the file, because it contains the passphrase.
pub fn read_key(file: &str) -> Result<Arc<dyn TerminalTransport>, String> {
    let text = std::fs::read_to_string(file).map_err(|error| error.to_string())?;
    let config = toml::from_str(&text).map_err(|error| error.message().to_owned())?;
    let transport = adyen::AdyenTransport::new(&config).map_err(|error| error.to_string())?;
    Ok(Arc::new(transport))
}

/// A nexo card terminal. Each request runs on a detached thread.
pub struct NexoTerminal {
    name: String,
    terminal: Terminal,
    /// The same terminal with a shorter timeout, for requests that do not wait for a customer.
    quick: Terminal,
    /// The same terminal with very short timeouts, for display updates that nobody waits for.
    display: Terminal,
}

impl NexoTerminal {
    pub fn new(
        at: &TerminalAddress,
        transport: Option<Arc<dyn TerminalTransport>>,
        lane: &Identity,
    ) -> NexoTerminal {
        let settings = TerminalSettings {
            address: at.address,
            // Include the lane id to keep requests unique, because a lane that rejoins the store restarts its
            // request numbers at 1.
            sale_id: format!("{}-{}", lane.number, lane.lane.short()),
            poi_id: at.name.clone(),
            connect_timeout: Duration::from_secs(3),
            response_timeout: Duration::from_secs(150),
            recovery_timeout: Duration::from_secs(15),
            poll_interval: Duration::from_secs(2),
        };
        let quick = TerminalSettings {
            response_timeout: Duration::from_secs(20),
            ..settings.clone()
        };
        let display = TerminalSettings {
            connect_timeout: Duration::from_millis(300),
            response_timeout: Duration::from_millis(500),
            ..settings.clone()
        };
        NexoTerminal {
            name: at.name.clone(),
            terminal: Terminal::new(settings).with_transport(transport.clone()),
            quick: Terminal::new(quick).with_transport(transport.clone()),
            display: Terminal::new(display).with_transport(transport),
        }
    }

    /// Checks that the terminal responds and can reach its acquirer. The error is a localized message.
    pub fn check(
        &self,
        now: LocalTime,
        language: Language,
    ) -> BoxFuture<'static, Result<(), String>> {
        let terminal = self.quick.with_preferences(TerminalPreferences {
            language,
            ..TerminalPreferences::default()
        });
        let failed = i18n::terminal::NO_RESULT.localize(language).to_owned();
        spawn_request(Err(failed), move || {
            terminal.check_ready(&iso_8601(now), RELEASE_VERSION)
        })
    }
}

/// Runs a terminal request on its own thread. Returns `fallback` if the thread ends without a result.
fn spawn_request<T: Send + 'static>(
    fallback: T,
    request: impl FnOnce() -> T + Send + 'static,
) -> BoxFuture<'static, T> {
    let (sender, response) = oneshot::channel();
    std::thread::spawn(move || {
        // The receiver is gone if the lane is closing. The lane then queries the outcome at its next start.
        let _ = sender.send(request());
    });
    Box::pin(async move { response.await.unwrap_or(fallback) })
}

impl CardTerminal for NexoTerminal {
    fn name(&self) -> &str {
        &self.name
    }

    fn route(&self) -> String {
        self.terminal.route()
    }

    fn send_request(
        &self,
        request: &CardRequest,
        delivery: DeliveryState,
        style: TerminalPreferences,
    ) -> BoxFuture<'static, CardResponse> {
        let terminal = self.terminal.with_preferences(style);
        let request = request.clone();
        let at = iso_8601(request.at);
        let reason = "the request's thread ended".to_owned();

        spawn_request(CardResponse::Unknown { reason }, move || match delivery {
            DeliveryState::NotSent => terminal.execute_request(&request, &at, RELEASE_VERSION),
            DeliveryState::MaybeSent => terminal.recover_outcome(&request, &at, RELEASE_VERSION),
        })
    }

    fn prompt(&self) -> Option<String> {
        self.terminal.prompt()
    }

    fn show_text(&self, rows: Vec<String>) -> BoxFuture<'static, bool> {
        let terminal = self.display.clone();
        spawn_request(false, move || terminal.show_to_customer(&rows).is_ok())
    }

    fn abort_request(&self, request: &CardRequest) {
        let terminal = self.terminal.clone();
        let request = request.clone();
        std::thread::spawn(move || {
            if let Err(error) = terminal.cancel_request(&request) {
                tracing::warn!(%error, "cannot send the abort request to the card terminal");
            }
        });
    }
}

fn iso_8601(at: LocalTime) -> String {
    jiff::Timestamp::from_millisecond(i64::try_from(at.unix_ms).unwrap_or(i64::MAX))
        .unwrap_or_default()
        .to_string()
}
