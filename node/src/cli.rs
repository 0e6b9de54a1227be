//! The command line: subcommands, output of results and errors, and exit codes. Each subcommand's arguments
//! are defined in its own module.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use audit::{ExportArgs, VerifyArgs};
use clap::{ArgMatches, CommandFactory, FromArgMatches, Parser, Subcommand};
use demo::DemoArgs;
use lane_http::ClientError;
use serde_json::json;

use crate::commands;
use crate::commands::access::{AuthArgs, BadgeArgs, TokenArgs};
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
use crate::commands::schema::SchemaKind;
use crate::commands::store::StoreCommand;
use crate::commands::terminal::TerminalArgs;
use crate::commands::window::WindowArgs;
use crate::releases::{self, Releases, fetch, launcher};
use crate::report::{Exit, Report};

/// The description of the exit codes in `--help`.
const EXIT_CODES: &str = "Exit codes:\n  0  Success\n  1  The command failed; the reason is printed\n  2  The \
 command line is invalid\n  3  The lane is not running or does not respond\n  4  Some rows \
 of an import or of past baskets were skipped; the valid rows took effect\n\nWithout a \
 command, `lanemesh demo` is run.";

/// The sections of `--help`. A test checks that every command is in exactly one.
const COMMAND_GROUPS: [(&str, &[&str]); 5] = [
    (
        "Commands for trying Lanemesh",
        &["demo", "terminal", "scale"],
    ),
    (
        "Commands for installers",
        &[
            "store", "invite", "join", "enroll", "lane", "window", "launch", "update", "retire",
        ],
    ),
    (
        "Commands for store managers",
        &[
            "office",
            "import",
            "employee",
            "badge",
            "gift-cards",
            "exceptions",
            "printer",
            "price",
            "promotions",
            "export",
        ],
    ),
    (
        "Commands for support staff",
        &[
            "status", "diagnose", "recover", "backup", "restore", "verify",
        ],
    ),
    (
        "Commands for head office and integrators",
        &["hq", "token", "schema"],
    ),
];

#[derive(Debug, Parser)]
#[command(name = "lanemesh", version = releases::BUILD, about = "A point of sale in which every register is a peer", after_help = EXIT_CODES)]
struct Cli {
    /// Print one JSON object to stdout, and all other output to stderr.
    #[arg(long, global = true)]
    json: bool,
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run a demo store on this machine, with lanes, head office and robot cashiers.
    ///
    /// With a display, a checkout window opens, and keys in the terminal cut the internet, partition a lane
    /// or kill it. Without one, the demo plays Black Friday, checks the result and exits, unless --robots,
    /// --baskets or --seconds asks for something else.
    Demo(DemoArgs),
    /// Create a store.
    Store {
        #[command(subcommand)]
        command: StoreCommand,
    },
    /// Generate a one-time code that lets a new lane join the store.
    Invite {
        /// The data directory of a running lane.
        dir: PathBuf,
        #[command(flatten)]
        auth: AuthArgs,
    },
    /// Join a store as a new lane, using a code from `lanemesh invite`.
    Join(JoinArgs),
    /// Enroll a running store with head office, or change head office's address.
    Enroll(commands::enroll::EnrollStoreArgs),
    /// Run a lane.
    Lane(LaneArgs),
    /// Open the checkout window for a running lane.
    Window(WindowArgs),
    /// Run the lane or the window of a register that updates itself, and roll back a release that fails.
    Launch(launcher::LaunchArgs),
    /// Download and verify the release that the store has chosen.
    Update(fetch::UpdateArgs),
    /// Print the trusted comment for this program's signature.
    #[command(hide = true)]
    DescribeRelease,
    /// Sign in to a store's back office, and control access to it.
    Office {
        #[command(subcommand)]
        command: commands::office::OfficeCommand,
    },
    /// Permanently remove a lane from the store.
    Retire(RetireArgs),
    /// Change an employee's PIN, or record that they have left.
    Employee(EmployeeArgs),
    /// Issue or revoke an employee's sign-in badge.
    Badge(BadgeArgs),
    /// Issue or revoke an API token for imports or invitations.
    Token(TokenArgs),
    /// Generate unguessable gift card numbers. A card has no value until it is sold.
    GiftCards {
        /// The number of cards.
        count: u16,
    },
    /// Continue without the lanes that the store is waiting for. Shows the risk first.
    Recover(RecoverArgs),
    /// Run head office, or publish data to its stores.
    Hq(Box<HqArgs>),
    /// Import items, people, taxes, promotions or settings into a running store.
    Import(ImportArgs),
    /// Show a lane's status.
    Status {
        /// The data directory of a running lane.
        dir: PathBuf,
        /// Show the lane's outages and other status changes instead.
        #[arg(long)]
        history: bool,
        /// The number of days that the history covers.
        #[arg(long, default_value_t = 7, requires = "history")]
        days: u32,
    },
    /// Write the lanes' flight recordings to a bundle without personal data or secrets.
    Diagnose(commands::diagnose::DiagnoseArgs),
    /// List or resolve exceptions that need review.
    Exceptions(commands::exceptions::ExceptionsArgs),
    /// Show the receipt printer's status, and reprint, redirect or cancel print jobs.
    Printer(PrinterArgs),
    /// Run a simulated card terminal, to test declined payments and lost responses.
    Terminal(TerminalArgs),
    /// Run a simulated scale.
    Scale(ScaleArgs),
    /// Back up the store, or list or check its backups.
    Backup(commands::backup::StoreBackupArgs),
    /// Restore a store that has lost every lane from a backup.
    Restore(commands::restore::StoreRestoreArgs),
    /// Verify that no data was lost, duplicated or altered, using hash chains, state hashes and head office.
    Verify(VerifyArgs),
    /// Export journals, receipts, accounting entries or liabilities.
    Export(ExportArgs),
    /// Price a basket from files and explain the result, without a running lane.
    Price(Box<PriceArgs>),
    /// Test promotions before they go live.
    Promotions {
        #[command(subcommand)]
        command: PromotionsCommand,
    },
    /// Print the JSON Schema of a file format.
    Schema {
        #[arg(value_enum)]
        file: SchemaKind,
    },
}

/// Returns the parser with its commands grouped in `--help`. clap has only one heading for subcommands, so each
/// group is rendered as the help of a separate command.
fn grouped_parser() -> clap::Command {
    let parser = Cli::command();
    let mut template = "{about}\n\n{usage-heading} {usage}\n\n".to_owned();

    for (heading, names) in COMMAND_GROUPS {
        let mut group = clap::Command::new("group")
            .subcommand_help_heading(heading)
            .disable_help_flag(true)
            .disable_help_subcommand(true)
            .help_template("{all-args}");
        for &name in names {
            let about = parser
                .find_subcommand(name)
                .and_then(clap::Command::get_about);
            group = group
                .subcommand(clap::Command::new(name).about(about.cloned().unwrap_or_default()));
        }
        template += &format!("{}\n", group.render_help().ansi());
    }

    let style = parser.get_styles().get_header();
    template += &format!("{style}Options:{style:#}\n{{options}}{{after-help}}");
    parser.help_template(template)
}

/// Returns the data directory that a command works on, if any.
fn data_dir(matches: &ArgMatches) -> Option<&PathBuf> {
    let inner = matches.subcommand().and_then(|(_, inner)| data_dir(inner));
    let argument = |name| matches.try_get_one(name).ok().flatten();
    inner.or(argument("dir")).or(argument("dirs"))
}

/// Returns the program that must run a command in place of this process.
///
/// Root hands over to the directory's owner, who could not read the files that root creates. The packaged program
/// hands over to the register's current release, whose data it may not understand.
fn replacement(matches: &ArgMatches) -> Option<std::process::Command> {
    const HANDED_OVER: &str = "LANEMESH_HANDED_OVER";
    const PACKAGED_DIR: &str = "/var/lib/lanemesh/lane";
    let dir = data_dir(matches)?;

    match matches.subcommand_name()? {
        "demo" => None,
        _ if platform::process::is_root() => platform::process::current_exe_as_owner(dir),
        "launch" => None,
        // Any other directory may have come from a stranger, together with a program.
        _ if dir.canonicalize().ok()? != Path::new(PACKAGED_DIR) => None,
        _ if launcher::is_launched() || std::env::var_os(HANDED_OVER).is_some() => None,
        _ => {
            let mut program = std::process::Command::new(
                Releases::of_lane(PACKAGED_DIR.as_ref()).current_program()?,
            );
            program.env(HANDED_OVER, "1");
            Some(program)
        }
    }
}

/// Parses this process's arguments and runs the command.
pub fn run() -> ExitCode {
    let matches = grouped_parser().get_matches();
    let cli = Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());

    if let Some(mut program) = replacement(&matches) {
        program.args(std::env::args_os().skip(1));
        let error = anyhow::Error::from(platform::process::exec(&mut program));
        return print_result(
            Err(error.context("cannot run the register's program")),
            cli.json,
        );
    }

    let command = cli
        .command
        .unwrap_or_else(|| Command::Demo(DemoArgs::default()));
    let json = cli.json;
    let result = match command {
        Command::Demo(args) => commands::demo::run(&args, json),
        Command::Store { command } => commands::store::run(command),
        Command::Invite { dir, auth } => commands::invite::run(&dir, &auth),
        Command::Badge(args) => commands::access::badge(&args),
        Command::Token(args) => commands::access::token(&args),
        Command::GiftCards { count } => Ok(commands::gift_cards::run(count)),
        Command::Join(args) => commands::join::run(args),
        Command::Enroll(args) => commands::enroll::run(&args),
        Command::Lane(args) => commands::lane::run(&args, json),
        Command::Window(args) => commands::window::run(&args, json),
        Command::Launch(args) => launcher::run(args),
        Command::Update(args) => fetch::run(&args),
        Command::DescribeRelease => Ok(fetch::describe()),
        Command::Office { command } => commands::office::run(&command),
        Command::Retire(args) => commands::retire::run(&args),
        Command::Employee(args) => commands::employee::run(&args),
        Command::Recover(args) => commands::recover::run(&args, json),
        Command::Hq(args) => commands::hq::run(&args, json),
        Command::Import(args) => commands::import::run(&args),
        Command::Status { dir, history, days } if history => commands::status::history(&dir, days),
        Command::Status { dir, .. } => commands::status::run(&dir),
        Command::Diagnose(args) => commands::diagnose::run(&args),
        Command::Exceptions(args) => commands::exceptions::run(&args),
        Command::Printer(args) => commands::printer::run(&args),
        Command::Terminal(args) => commands::terminal::run(&args, json),
        Command::Scale(args) => commands::scale::run(&args),
        Command::Backup(args) => commands::backup::run(&args),
        Command::Restore(args) => commands::restore::run(args),
        Command::Verify(args) => commands::verify::run(&args),
        Command::Export(args) => audit::export(&args).map(|json| Report::success("", json)),
        Command::Price(args) => commands::promotions::price(&args),
        Command::Promotions { command } => commands::promotions::run(&command),
        Command::Schema { file } => Ok(commands::schema::run(file)),
    };
    print_result(result, json)
}

/// Prints a command's report or error, and returns the exit code.
pub fn print_result(result: anyhow::Result<Report>, json: bool) -> ExitCode {
    let report = result.unwrap_or_else(|error| error_report(&error));
    print(&report, json);
    ExitCode::from(report.exit as u8)
}

/// Converts an error and its causes into a one-line report.
fn error_report(error: &anyhow::Error) -> Report {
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
    // Ignore write errors, which mean that the reader has closed our output.
    let _ = match (json, report.exit) {
        // The command has already written its own output to stdout.
        (true, _) if report.json.is_null() => Ok(()),
        (true, _) => writeln!(std::io::stdout(), "{}", report.json),
        (false, _) if report.text.is_empty() => Ok(()),
        (false, Exit::Done | Exit::RowsSkipped) => writeln!(std::io::stdout(), "{}", report.text),
        (false, _) => writeln!(std::io::stderr(), "{}", report.text),
    };
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_command_is_in_exactly_one_group() {
        let parser = Cli::command();
        let shown = parser.get_subcommands().filter(|it| !it.is_hide_set());
        let mut commands = Vec::from_iter(shown.map(clap::Command::get_name));
        let mut grouped = COMMAND_GROUPS.map(|(_, names)| names).concat();

        commands.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, commands);
    }
}
