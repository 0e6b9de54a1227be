//! `lanemesh terminal`: a simulated card terminal, for testing how a lane handles declined cards and lost
//! responses.

use std::io::Write;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use clap::Args;
use devices::nexo::{PaymentBehavior, PaymentScript, Simulator};
use parking_lot::Mutex;
use serde_json::{Value, json};

use crate::report::Report;

/// The interval for polling the simulator's charges and display.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The commands that the terminal accepts on stdin, one per line.
const USAGE: &str = "Type a command to choose how the terminal handles subsequent payments:\n  approve         \
 charge the card\n  tip CENTS       charge with a tip, if the lane asks for one\n  \
 cashback CENTS  charge, and add cash back\n  sign            charge, and ask the cardholder to sign\n  offline         charge without \
 contacting the acquirer\n  decline         decline the card\n  unreachable     approve \
 offline until the next command\n  delay SECONDS   charge after a delay\n  \
 drop-before     disconnect without charging\n  drop-after      charge, then disconnect\n  \
 unresponsive    never respond";

/// A command that sets the simulated terminal's behavior.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum TerminalMode {
    Payments(PaymentBehavior),
    Unreachable,
    Unresponsive,
}

impl std::str::FromStr for TerminalMode {
    type Err = String;

    fn from_str(line: &str) -> Result<TerminalMode, String> {
        let words = Vec::from_iter(line.split_whitespace());
        let behavior = match words[..] {
            ["approve"] => PaymentBehavior::Approve,
            ["sign"] => PaymentBehavior::RequireSignature,
            ["offline"] => PaymentBehavior::ApproveOffline,
            ["decline"] => PaymentBehavior::Decline,
            ["drop-before"] => PaymentBehavior::DisconnectBeforeCharge,
            ["drop-after"] => PaymentBehavior::DisconnectAfterCharge,
            ["unreachable"] => return Ok(TerminalMode::Unreachable),
            ["unresponsive"] => return Ok(TerminalMode::Unresponsive),
            ["tip", cents] => match cents.parse() {
                Ok(cents @ 1..=100_000_i64) => PaymentBehavior::Tip(cents),
                _ => return Err("A tip is 1 to 100000 cents, such as: tip 150".to_owned()),
            },
            ["cashback", cents] => match cents.parse() {
                Ok(cents @ 1..=100_000_i64) => PaymentBehavior::CashBack(cents),
                _ => {
                    return Err("Cash back is 1 to 100000 cents, such as: cashback 2000".to_owned());
                }
            },
            ["delay", seconds] => match seconds.parse() {
                Ok(seconds @ 0..=600_u64) => PaymentBehavior::Delay(Duration::from_secs(seconds)),
                _ => return Err("A delay is 0 to 600 seconds, such as: delay 20".to_owned()),
            },
            _ => return Err(format!("Unknown command '{}'.\n{USAGE}", line.trim())),
        };
        Ok(TerminalMode::Payments(behavior))
    }
}

#[derive(Args)]
pub struct TerminalArgs {
    /// The local port to listen on. Use 0 for any free port.
    #[arg(long, default_value_t = 10_000)]
    port: u16,
    /// Use HTTPS like an Adyen terminal, and write the key for the lane's --terminal-key to this new file.
    #[arg(long, value_name = "FILE")]
    adyen: Option<std::path::PathBuf>,
}

fn start(args: &TerminalArgs, script: PaymentScript) -> anyhow::Result<Simulator> {
    let listen_error = || format!("cannot listen on port {}", args.port);
    let Some(file) = &args.adyen else {
        return Simulator::start(args.port, script).with_context(listen_error);
    };
    let (simulator, config) =
        adyen::start_simulated_terminal(args.port, "POI-1", script).with_context(listen_error)?;
    // Never overwrite an existing file, which may contain a real key.
    std::fs::File::create_new(file)
        .with_context(|| format!("cannot create {}: specify a new file", file.display()))?
        .write_all(toml::to_string(&config)?.as_bytes())?;
    Ok(simulator)
}

pub fn run(args: &TerminalArgs, json: bool) -> anyhow::Result<Report> {
    let behavior = Arc::new(Mutex::new(PaymentBehavior::Approve));
    let script = behavior.clone();
    let script = move |_| *script.lock();
    let simulator = Arc::new(start(args, Box::new(script))?);
    let printer = EventPrinter { json };

    let address = simulator.address();
    let text = format!(
        "The simulated terminal is listening. Start a lane with --terminal \
             POI-1@{address}\n{USAGE}\nPress Ctrl-C to stop."
    );
    printer.print_line(json!({ "listening": address }), &text);

    let controlled = simulator.clone();
    // Use a dedicated thread, because a blocked read would prevent this process from exiting.
    std::thread::spawn(move || {
        for line in std::io::stdin().lines().map_while(Result::ok) {
            let line = line.trim();
            if line.is_empty() {
                continue;
            }
            match line.parse() {
                Ok(mode) => {
                    controlled.set_offline(mode == TerminalMode::Unresponsive);
                    controlled.set_unreachable(mode == TerminalMode::Unreachable);
                    if let TerminalMode::Payments(mode) = mode {
                        *behavior.lock() = mode;
                    }
                    printer.print_line(json!({ "mode": line }), &format!("From now on: {line}"));
                }
                Err(error) => printer.print_line(json!({ "unknown_command": line }), &error),
            }
        }
    });
    super::runtime()?.block_on(async {
        let mut cursor = EventCursor::default();
        let stop = super::shutdown_requested();
        tokio::pin!(stop);
        loop {
            tokio::select! {
                () = &mut stop => break,
                () = tokio::time::sleep(POLL_INTERVAL) => cursor.poll(&simulator, printer),
            }
        }
        cursor.poll(&simulator, printer);
    });
    let charges = simulator.charges().len();
    let text = format!("{charges} charges. Closed.");
    Ok(Report::ok(text, json!({ "charges": charges })))
}

/// Tracks which of the simulator's events have already been printed.
#[derive(Default)]
struct EventCursor {
    shown: usize,
    charges: usize,
    reversed: Vec<String>,
}

impl EventCursor {
    fn poll(&mut self, simulator: &Simulator, printer: EventPrinter) {
        let shown = simulator.displayed_texts();
        for text in shown.iter().skip(self.shown) {
            printer.print_line(json!({ "display": text }), &format!("Display: {text}"));
        }
        self.shown = shown.len();
        let charges = simulator.charges();
        for (index, charge) in charges.iter().enumerate() {
            let number = &charge.service_id;
            let amount = charge.amount.to_string();
            if index >= self.charges {
                let name = if charge.refund_of.is_some() {
                    "refunded"
                } else {
                    "charged"
                };
                let value = json!({ name: amount, "payment": number });
                printer.print_line(value, &format!("Payment {number}: {amount} {name}"));
            }
            if charge.reversed && !self.reversed.contains(number) {
                self.reversed.push(number.clone());
                let value = json!({ "reversed": amount, "payment": number });
                printer.print_line(value, &format!("Payment {number}: {amount} reversed"));
            }
        }
        self.charges = charges.len();
    }
}

/// Prints one line per event: JSON on stderr, or human-readable text on stdout.
#[derive(Clone, Copy)]
pub(super) struct EventPrinter {
    pub json: bool,
}

impl EventPrinter {
    pub fn print_line(self, value: Value, text: &str) {
        // Ignore write errors, which mean that the reader has closed our output.
        let _ = if self.json {
            writeln!(std::io::stderr(), "{value}")
        } else {
            writeln!(std::io::stdout(), "{text}")
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_commands_and_rejects_unknown_ones() {
        let pays = |behavior| Some(TerminalMode::Payments(behavior));
        let check = |line: &str, expected: Option<TerminalMode>| {
            assert_eq!(line.parse::<TerminalMode>().ok(), expected, "{line}");
        };
        check("approve", pays(PaymentBehavior::Approve));
        check("sign", pays(PaymentBehavior::RequireSignature));
        check(" decline ", pays(PaymentBehavior::Decline));
        let slow = PaymentBehavior::Delay(Duration::from_secs(20));
        check("delay 20", pays(slow));
        check("unreachable", Some(TerminalMode::Unreachable));
        check("unresponsive", Some(TerminalMode::Unresponsive));
        check("tip 150", pays(PaymentBehavior::Tip(150)));
        for bad in ["tip -1", "delay", "delay 601", "delay x", "approve all", ""] {
            check(bad, None);
        }
        let mode = "pay".parse::<TerminalMode>().unwrap_err();
        assert!(
            mode.contains("'pay'") && mode.contains("drop-after"),
            "{mode}"
        );
    }
}
