//! nexo terminals as a card provider.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use cards::{
    CardProvider, CardTerminal, DeliveryState, FieldKind, SetupField, TerminalPreferences,
    TerminalSite, TerminalValues,
};
use catalog::Language;
use futures::channel::oneshot;
use futures::future::BoxFuture;
use i18n::{Text, device};
use model::{CardRequest, CardResponse};

use super::{Terminal, TerminalError, TerminalSettings, TerminalTransport};

/// The port of a terminal whose address has none.
const TCP_PORT: u16 = 10_000;
const NAME_CHARS_MAX: usize = 40;

/// Any terminal that speaks nexo over plain TCP.
pub struct Nexo;

impl Nexo {
    pub const ADDRESS: SetupField =
        SetupField::new(TerminalValues::ADDRESS, FieldKind::Text, device::ADDRESS)
            .with_hint(device::TERMINAL_HELP);
    pub const NAME: SetupField =
        SetupField::new(TerminalValues::NAME, FieldKind::Text, device::TERMINAL_ID);
}

impl CardProvider for Nexo {
    fn id(&self) -> &'static str {
        "nexo"
    }

    fn title(&self) -> Text {
        device::NEXO
    }

    fn fields(&self) -> &'static [SetupField] {
        &[Nexo::ADDRESS, Nexo::NAME]
    }

    fn connect(
        &self,
        values: &TerminalValues,
        site: &TerminalSite,
    ) -> Result<Arc<dyn CardTerminal>, Text> {
        Ok(Arc::new(NexoTerminal::new(values, TCP_PORT, None, site)?))
    }
}

/// A nexo card terminal. Each request runs on a detached thread.
pub struct NexoTerminal {
    name: String,
    release: &'static str,
    terminal: Terminal,
    /// The same terminal with a shorter timeout, for requests that do not wait for a customer.
    quick: Terminal,
    /// The same terminal with very short timeouts, for display updates that nobody waits for.
    display: Terminal,
}

impl NexoTerminal {
    /// Returns the terminal with the name and the address in `values`. `port` applies if the address has none.
    pub fn new(
        values: &TerminalValues,
        port: u16,
        transport: Option<Arc<dyn TerminalTransport>>,
        site: &TerminalSite,
    ) -> Result<NexoTerminal, Text> {
        let name = values.text(TerminalValues::NAME);
        if !(1..=NAME_CHARS_MAX).contains(&name.chars().count()) {
            return Err(device::INVALID_TERMINAL);
        }
        let address = values.text(TerminalValues::ADDRESS);
        let address = match address.parse::<IpAddr>() {
            Ok(ip) => SocketAddr::new(ip, port),
            Err(_) => address.parse().map_err(|_| device::INVALID_TERMINAL)?,
        };

        let settings = TerminalSettings {
            address,
            // Include the lane id to keep requests unique, because a lane that rejoins the store restarts its
            // request numbers at 1.
            sale_id: format!("{}-{}", site.lane_number, site.lane.short()),
            poi_id: name.to_owned(),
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
        Ok(NexoTerminal {
            name: name.to_owned(),
            release: site.release,
            terminal: Terminal::new(settings).with_transport(transport.clone()),
            quick: Terminal::new(quick).with_transport(transport.clone()),
            display: Terminal::new(display).with_transport(transport),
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

    fn check(&self, now_ms: u64, language: Language) -> BoxFuture<'static, Result<(), String>> {
        let terminal = self.quick.with_preferences(TerminalPreferences {
            language,
            ..TerminalPreferences::default()
        });
        let release = self.release;
        let failed = i18n::terminal::NO_RESULT.localize(language).to_owned();
        spawn_request(Err(failed), move || {
            terminal.check_ready(&iso_8601(now_ms), release)
        })
    }

    fn is_reachable(&self, now_ms: u64) -> BoxFuture<'static, bool> {
        let terminal = self.quick.clone();
        let release = self.release;
        spawn_request(false, move || {
            !matches!(
                terminal.login(&iso_8601(now_ms), release),
                Err(TerminalError::Connection(_))
            )
        })
    }

    fn send_request(
        &self,
        request: &CardRequest,
        delivery: DeliveryState,
        style: TerminalPreferences,
    ) -> BoxFuture<'static, CardResponse> {
        let terminal = self.terminal.with_preferences(style);
        let request = request.clone();
        let at = iso_8601(request.at.unix_ms);
        let release = self.release;
        let reason = "the request's thread ended".to_owned();

        spawn_request(CardResponse::Unknown { reason }, move || match delivery {
            DeliveryState::NotSent => terminal.execute_request(&request, &at, release),
            DeliveryState::MaybeSent => terminal.recover_outcome(&request, &at, release),
            DeliveryState::Owed => terminal.complete_request(&request, &at, release),
            DeliveryState::OnHold => terminal.query_outcome(&request, &at, release),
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

fn iso_8601(unix_ms: u64) -> String {
    jiff::Timestamp::from_millisecond(i64::try_from(unix_ms).unwrap_or(i64::MAX))
        .unwrap_or_default()
        .to_string()
}
