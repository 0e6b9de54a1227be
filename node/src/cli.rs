//! The command line: the commands, how answers and errors are printed, what the exit codes mean. What a
//! command takes stands in its module.

use std::io::Write;
use std::path::PathBuf;
use std::process::ExitCode;

use audit::{ExportArgs, VerifyArgs};
use clap::{Parser, Subcommand};
use demo::DemoArgs;
use lane_http::ClientError;
use serde_json::json;

use crate::commands;
use crate::commands::access::{AuthorArgs, BadgeArgs, TokenArgs};
use crate::commands::bench::BenchCommand;
use crate::commands::employee::EmployeeArgs;
use crate::commands::hq::HqArgs;
use crate::commands::import::ImportArgs;
use crate::commands::join::JoinArgs;
use crate::commands::lane::LaneArgs;
use crate::commands::printer::PrinterArgs;
use crate::commands::promotions::{PriceArgs, PromotionsCommand};
use crate::commands::recover::RecoverArgs;
use crate::commands::retire::RetireArgs;
use crate::commands::scale::ScaleArgs;
use crate::commands::schema::SchemaOf;
use crate::commands::store::StoreCommand;
use crate::commands::terminal::TerminalArgs;
use crate::commands::window::WindowArgs;
use crate::report::{Exit, Report};

/// Meaning of the exit codes, shown by `--help`.
const EXIT_CODES: &str = "Exit codes:
  0  done
  1  it could not be done; what was found wrong is printed
  2  the command line was not understood
  3  no lane is running there, or it does not answer
  4  rows were left out, of an import or of past baskets; the good rows took effect

Without a command, `lanemesh demo` is run.";

#[derive(Debug, Parser)]
#[command(name = "lanemesh", version, about = "A point of sale in which every register is a peer", after_help = EXIT_CODES)]
struct Cli {
    /// Print one JSON object on standard output; everything else goes to standard error.
    #[arg(long, global = true)]
    json: bool,
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run a whole store on this machine: lanes, head office, a checkout window, a live board.
    Demo(DemoArgs),
    /// Create a store.
    Store {
        #[command(subcommand)]
        command: StoreCommand,
    },
    /// Show a one-time code with which one more lane can join the store of a running lane.
    Invite {
        /// The running lane's folder.
        dir: PathBuf,
        #[command(flatten)]
        author: AuthorArgs,
    },
    /// Make this machine a lane of a store, with a code shown by `lanemesh invite`.
    Join(JoinArgs),
    /// Run a lane.
    Lane(LaneArgs),
    /// Open the checkout window of a lane that runs without one.
    Window(WindowArgs),
    /// Take a lane that will not come back out of the store.
    Retire(RetireArgs),
    /// Choose another PIN, or note that somebody has left.
    Employee(EmployeeArgs),
    /// Issue or revoke a badge, which an employee scans instead of typing a number and PIN.
    Badge(BadgeArgs),
    /// Issue or revoke a token, with which a program imports or invites.
    Token(TokenArgs),
    /// Make numbers for new gift cards that cannot be guessed. A card is worth nothing until it is sold.
    GiftCards {
        /// How many.
        count: u16,
    },
    /// Go on with one lane after most of the lanes were lost for good. Shows what is missing first.
    Recover(RecoverArgs),
    /// Run a head office, or publish at one.
    Hq(HqArgs),
    /// Bring items, people, taxes, promotions or settings into a running store.
    Import(ImportArgs),
    /// Show how a running lane stands.
    Status {
        /// The running lane's folder.
        dir: PathBuf,
    },
    /// List what a person has to look at, or settle it.
    Exceptions(commands::exceptions::ExceptionsArgs),
    /// Show how a running lane's receipt printer stands, and have papers printed or taken back.
    Printer(PrinterArgs),
    /// Run a card terminal that charges no card, to try out declined payments and lost answers.
    Terminal(TerminalArgs),
    /// Run a scale on which goods are put by typing their weight, to try out what is weighed.
    Scale(ScaleArgs),
    /// Check that nothing is lost, doubled or changed: hash chains, state hashes, head office.
    Verify(VerifyArgs),
    /// Write a lane's journal as JSON lines.
    Export(ExportArgs),
    /// Price a basket from files, and say why; no lane need run.
    Price(Box<PriceArgs>),
    /// Try promotions out before they go live.
    Promotions {
        #[command(subcommand)]
        command: PromotionsCommand,
    },
    /// Print the JSON Schema of a file, for editors and for programs that write one.
    Schema {
        #[arg(value_enum)]
        file: SchemaOf,
    },
    /// Measure this machine.
    Bench {
        #[command(subcommand)]
        command: BenchCommand,
    },
}

/// Runs the command line of this process.
pub fn run() -> ExitCode {
    let cli = Cli::parse();
    let command = cli
        .command
        .unwrap_or_else(|| Command::Demo(DemoArgs::default()));
    let json = cli.json;
    let done = match command {
        Command::Demo(args) => commands::demo::run(&args, json),
        Command::Store { command } => commands::store::run(command),
        Command::Invite { dir, author } => commands::invite::run(&dir, &author),
        Command::Badge(args) => commands::access::badge(&args),
        Command::Token(args) => commands::access::token(&args),
        Command::GiftCards { count } => Ok(commands::gift_cards::run(count)),
        Command::Join(args) => commands::join::run(args),
        Command::Lane(args) => commands::lane::run(&args, json),
        Command::Window(args) => commands::window::run(&args, json),
        Command::Retire(args) => commands::retire::run(&args),
        Command::Employee(args) => commands::employee::run(&args),
        Command::Recover(args) => commands::recover::run(&args, json),
        Command::Hq(args) => commands::hq::run(&args, json),
        Command::Import(args) => commands::import::run(&args),
        Command::Status { dir } => commands::status::run(&dir),
        Command::Exceptions(args) => commands::exceptions::run(&args),
        Command::Printer(args) => commands::printer::run(&args),
        Command::Terminal(args) => commands::terminal::run(&args, json),
        Command::Scale(args) => commands::scale::run(&args),
        Command::Verify(args) => commands::verify::run(&args),
        Command::Export(args) => commands::export::run(&args),
        Command::Price(args) => commands::promotions::price(&args),
        Command::Promotions { command } => commands::promotions::run(&command),
        Command::Schema { file } => commands::schema::run(file),
        Command::Bench { command } => commands::bench::run(command),
    };
    let report = done.unwrap_or_else(|error| failure(&error));
    print(&report, json);
    ExitCode::from(report.exit as u8)
}

/// An error as a report: what happened and what to do, in one sentence chain.
fn failure(error: &anyhow::Error) -> Report {
    let message = format!("{error:#}");
    let exit = match error.downcast_ref::<ClientError>() {
        Some(ClientError::Import(_)) | None => Exit::Failed,
        Some(_) => Exit::NotRunning,
    };
    Report {
        text: format!("error: {message}"),
        json: json!({ "ok": false, "error": message }),
        exit,
    }
}

fn print(report: &Report, json: bool) {
    // Whoever closed our output does not want the rest.
    let _ = match (json, report.exit) {
        // The command wrote to standard output itself.
        (true, _) if report.json.is_null() => Ok(()),
        (true, _) => writeln!(std::io::stdout(), "{}", report.json),
        (false, _) if report.text.is_empty() => Ok(()),
        (false, Exit::Done | Exit::RowsLeftOut) => writeln!(std::io::stdout(), "{}", report.text),
        (false, _) => writeln!(std::io::stderr(), "{}", report.text),
    };
}
