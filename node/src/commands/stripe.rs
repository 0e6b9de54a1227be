//! `lanemesh stripe`: checks the integration against a Stripe test account, or simulates an account.

use std::io::IsTerminal;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use clap::{Args, Subcommand};
use money::Currency;
use serde_json::json;
use stripe::simulator::{Cardholder, Delivery, Simulator};

use super::terminal::{EventPrinter, POLL_INTERVAL};
use crate::report::Report;

const USAGE: &str = "Type a command to choose what happens to subsequent payments:\n  \
 approve        charge the card\n  \
 tip CENTS      charge with a tip, if the lane asks for one\n  \
 decline        decline the card\n  \
 delay SECONDS  charge after a delay\n  \
 drop-after     charge or refund, then lose the internet until the next command\n  \
 unreachable    lose the internet until the next command\n  \
 unresponsive   switch the readers off until the next command";

#[derive(Args)]
pub struct StripeArgs {
    #[command(subcommand)]
    command: StripeCommand,
}

#[derive(Subcommand)]
enum StripeCommand {
    /// Try payments, cancellations and refunds in your Stripe test account. Asks for its key. No money moves.
    Check {
        /// The currency of the account's country.
        #[arg(long, default_value = "USD")]
        currency: Currency,
        /// The name of a Terminal location, if the account has several.
        #[arg(long, default_value = "")]
        location: String,
    },
    /// Run a simulated Stripe account with readers, for the lanes on this machine.
    Simulate {
        /// The local port to listen on. Use 0 for any free port.
        #[arg(long, default_value_t = 12_111)]
        port: u16,
    },
}

pub fn run(args: &StripeArgs, json: bool) -> Result<Report> {
    let printer = EventPrinter { json };
    match &args.command {
        StripeCommand::Check { currency, location } => check(*currency, location, printer),
        StripeCommand::Simulate { port } => simulate(*port, printer),
    }
}

fn check(currency: Currency, location: &str, printer: EventPrinter) -> Result<Report> {
    let key = if std::io::stdin().is_terminal() {
        rpassword::prompt_password("Your test account's key: ")?
    } else {
        std::io::stdin()
            .lines()
            .next()
            .context("pass the test account's key on standard input")??
    };

    let now = model::LocalTime::utc(jiff::Timestamp::now().as_millisecond().unsigned_abs());
    let mut passed = |step: &str| printer.print_line(json!({ "passed": step }), step);
    let checked = stripe::check_account(key.trim(), location, currency, now, &mut passed);
    super::runtime()?
        .block_on(checked)
        .map_err(anyhow::Error::msg)?;

    Ok(Report::ok(
        "Stripe behaves as Lanemesh expects.",
        json!({ "passed": true }),
    ))
}

fn simulate(port: u16, printer: EventPrinter) -> Result<Report> {
    let simulator =
        Simulator::start(port).with_context(|| format!("cannot listen on port {port}"))?;
    let simulator = Arc::new(simulator);

    let (key, reader) = (simulator.key(), simulator.add_reader());
    let text = format!(
        "The simulated account is listening. Under Devices, enter the key {key} and the pairing code \
         sepia-cerulean-aqua. On the command line, use the reader {reader}.\n{USAGE}\nPress Ctrl-C to stop."
    );
    printer.print_line(json!({ "key": key, "reader": reader }), &text);

    let controlled = simulator.clone();
    // Use a dedicated thread, because a blocked read would prevent this process from exiting.
    std::thread::spawn(move || {
        for line in std::io::stdin().lines().map_while(Result::ok) {
            match set_mode(&controlled, &line) {
                Some(()) => {
                    printer.print_line(json!({ "mode": line }), &format!("From now on: {line}"))
                }
                None => printer.print_line(json!({ "unknown_command": line }), USAGE),
            }
        }
    });

    let mut printed = 0;
    super::runtime()?.block_on(async {
        let stop = super::shutdown_requested();
        tokio::pin!(stop);

        while tokio::time::timeout(POLL_INTERVAL, &mut stop)
            .await
            .is_err()
        {
            for movement in &simulator.movements()[printed..] {
                let name = if movement.amount.is_negative() {
                    "refunded"
                } else {
                    "charged"
                };
                let (payment, amount) = (&movement.intent, movement.amount.abs().to_string());
                printer.print_line(
                    json!({ name: amount, "payment": payment }),
                    &format!("Payment {payment}: {amount} {name}"),
                );
                printed += 1;
            }
        }
    });
    Ok(Report::ok(
        format!("{printed} charges and refunds. Closed."),
        json!({ "charges": printed }),
    ))
}

/// Carries out a line of [`USAGE`], or returns `None` if it is not one.
fn set_mode(simulator: &Simulator, line: &str) -> Option<()> {
    let words = Vec::from_iter(line.split_whitespace());
    let mut cardholder = Cardholder::default();
    match words[..] {
        ["approve" | "drop-after" | "unreachable" | "unresponsive"] => {}
        ["decline"] => cardholder.is_declined = true,
        ["tip", cents] => cardholder.tip_minor = cents.parse::<u16>().ok()?.into(),
        ["delay", seconds] => {
            cardholder.delay = Duration::from_secs(seconds.parse::<u16>().ok()?.into())
        }
        _ => return None,
    }
    simulator.set_cardholder(cardholder);
    simulator.set_readers_offline(words == ["unresponsive"]);

    let drops = words == ["drop-after"];
    let mut is_down = words == ["unreachable"];
    simulator.set_network(move |request| {
        let moves_money = request.method == "POST"
            && ["process_payment_intent", "refunds"]
                .iter()
                .any(|end| request.path.ends_with(end));
        if is_down {
            Delivery::RequestLost
        } else if drops && moves_money {
            is_down = true;
            Delivery::ResponseLost
        } else {
            Delivery::Complete
        }
    });
    Some(())
}
