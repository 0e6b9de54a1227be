//! The lane's card terminal on the network.

use std::net::SocketAddr;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use devices::nexo::{Terminal, TerminalSettings, TerminalStyle, TerminalTransport};
use futures::future::BoxFuture;
use lane::{CardTerminal, Identity, TerminalReach};
use sale::{CardAnswer, CardAsk, CardStored, LocalTime};
use tokio::sync::oneshot;

use super::RELEASE;

/// Which terminal a lane has: `NAME@ADDRESS:PORT`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TerminalAt {
    /// The terminal's own name.
    pub name: String,
    pub address: SocketAddr,
}

impl FromStr for TerminalAt {
    type Err = String;

    fn from_str(text: &str) -> Result<TerminalAt, String> {
        let wrong = || "write it as POI-1@192.168.1.20:10000".to_owned();
        let (name, address) = text.rsplit_once('@').ok_or_else(wrong)?;
        let name_fits = !name.is_empty() && name.chars().count() <= 40;
        match address.parse() {
            Ok(address) if name_fits => Ok(TerminalAt {
                name: name.to_owned(),
                address,
            }),
            _ => Err(wrong()),
        }
    }
}

/// Reads the file of `--terminal-key`. An error does not quote its lines, which hold the passphrase.
pub fn read_key(file: &str) -> Result<Arc<dyn TerminalTransport>, String> {
    let text = std::fs::read_to_string(file).map_err(|error| error.to_string())?;
    let config = toml::from_str(&text).map_err(|error| error.message().to_owned())?;
    let transport = adyen::AdyenTransport::new(&config).map_err(|error| error.to_string())?;
    Ok(Arc::new(transport))
}

/// A terminal that speaks nexo. Each question has a thread of its own, which ends with the process.
pub struct NexoTerminal {
    name: String,
    terminal: Terminal,
    /// The same where no customer looks for a card.
    quick: Terminal,
    /// The same as a display, which nobody waits for.
    display: Terminal,
}

impl NexoTerminal {
    pub fn new(
        at: &TerminalAt,
        transport: Option<Arc<dyn TerminalTransport>>,
        lane: &Identity,
    ) -> NexoTerminal {
        let settings = TerminalSettings {
            address: at.address,
            // A lane that joins anew counts its questions from 1 again.
            sale_id: format!("{}-{}", lane.number, lane.lane.short()),
            poi_id: at.name.clone(),
            connect_limit: Duration::from_secs(3),
            answer_limit: Duration::from_secs(150),
            doubt_limit: Duration::from_secs(15),
            ask_again_every: Duration::from_secs(2),
        };
        let quick = TerminalSettings {
            answer_limit: Duration::from_secs(20),
            ..settings.clone()
        };
        let display = TerminalSettings {
            connect_limit: Duration::from_millis(300),
            answer_limit: Duration::from_millis(500),
            ..settings.clone()
        };
        NexoTerminal {
            name: at.name.clone(),
            terminal: Terminal::new(settings).over(transport.clone()),
            quick: Terminal::new(quick).over(transport.clone()),
            display: Terminal::new(display).over(transport),
        }
    }
}

/// Has a terminal do something on a thread of its own; `lost` is the answer where that thread ends.
fn on_a_thread<T: Send + 'static>(
    lost: T,
    ask: impl FnOnce() -> T + Send + 'static,
) -> BoxFuture<'static, T> {
    let (said, answer) = oneshot::channel();
    std::thread::spawn(move || {
        // Nobody waits for it any more where the lane closes: it is asked for at the next start.
        let _ = said.send(ask());
    });
    Box::pin(async move { answer.await.unwrap_or(lost) })
}

fn thread_ended() -> CardAnswer {
    CardAnswer::Doubtful {
        reason: "the question's thread ended".to_owned(),
    }
}

impl CardTerminal for NexoTerminal {
    fn name(&self) -> &str {
        &self.name
    }

    fn route(&self) -> String {
        self.terminal.place()
    }

    fn ask(
        &self,
        ask: &CardAsk,
        heard: TerminalReach,
        style: TerminalStyle,
    ) -> BoxFuture<'static, CardAnswer> {
        let (terminal, ask) = (self.terminal.in_style(style), ask.clone());
        on_a_thread(thread_ended(), move || match heard {
            TerminalReach::Never => terminal.carry_out(&ask, &iso_8601(ask.at), RELEASE),
            TerminalReach::Perhaps => terminal.what_became_of(&ask),
        })
    }

    fn prompt(&self) -> Option<String> {
        self.terminal.prompt()
    }

    fn show(&self, rows: Vec<String>) -> BoxFuture<'static, bool> {
        let terminal = self.display.clone();
        on_a_thread(false, move || terminal.show(&rows).is_ok())
    }

    fn charge(&self, stored: &CardStored) -> BoxFuture<'static, CardAnswer> {
        let (terminal, stored) = (self.quick.clone(), stored.clone());
        on_a_thread(thread_ended(), move || {
            terminal.charge_later(&stored, &iso_8601(stored.at), RELEASE)
        })
    }

    fn give_up(&self, number: u64) {
        let terminal = self.terminal.clone();
        std::thread::spawn(move || {
            if let Err(error) = terminal.give_up(number) {
                tracing::warn!(%error, "the card terminal was not asked to give up");
            }
        });
    }
}

fn iso_8601(at: LocalTime) -> String {
    jiff::Timestamp::from_millisecond(i64::try_from(at.unix_ms).unwrap_or(i64::MAX))
        .unwrap_or_default()
        .to_string()
}
