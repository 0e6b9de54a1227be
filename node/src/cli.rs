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

use crate::commands::{
    self, access, backup, block_on, diagnose, employee, enroll, exceptions, gift_cards, hq, import,
    invite, join, lane, office, printer, promotions, recover, restore, retire, scale, schema,
    status, store, stripe, terminal, verify, window,
};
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
        &["demo", "terminal", "stripe", "scale"],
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

#[derive(Parser)]
#[command(name = "lanemesh", version = releases::BUILD, about = "A point of sale in which every register is a peer", after_help = EXIT_CODES)]
struct Cli {
    /// Print one JSON object to stdout, and all other output to stderr.
    #[arg(long, global = true)]
    json: bool,
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Subcommand)]
enum Command {
    /// Run a demo store on this machine, with lanes, head office and robot cashiers.
    ///
    /// With a display, a checkout window opens, and keys in the terminal cut the internet, partition a lane
    /// or kill it. Without one, the demo plays Black Friday, checks the result and exits, unless --robots,
    /// --baskets or --seconds asks for something else.
    Demo(DemoArgs),
    /// Create a store.
    #[command(subcommand)]
    Store(store::StoreCommand),
    /// Generate a one-time code that lets a new lane join the store.
    Invite {
        /// The data directory of a running lane.
        dir: PathBuf,
        #[command(flatten)]
        auth: access::AuthArgs,
    },
    /// Join a store as a new lane, using a code from `lanemesh invite`.
    Join(join::JoinArgs),
    /// Enroll a running store with head office, or change head office's address.
    Enroll(enroll::EnrollStoreArgs),
    /// Run a lane.
    Lane(lane::LaneArgs),
    /// Open the checkout window for a running lane.
    Window(window::WindowArgs),
    /// Run the lane or the window of a register that updates itself, and roll back a release that fails.
    Launch(launcher::LaunchArgs),
    /// Download and verify the release that the store has chosen.
    Update(fetch::UpdateArgs),
    /// Print the trusted comment for this program's signature.
    #[command(hide = true)]
    DescribeRelease,
    /// Sign in to a store's back office, and control access to it.
    #[command(subcommand)]
    Office(office::OfficeCommand),
    /// Permanently remove a lane from the store.
    Retire(retire::RetireArgs),
    /// Change an employee's PIN, or record that they have left.
    Employee(employee::EmployeeArgs),
    /// Issue or revoke an employee's sign-in badge.
    Badge(access::BadgeArgs),
    /// Issue or revoke an API token for imports or invitations.
    Token(access::TokenArgs),
    /// Generate unguessable gift card numbers. A card has no value until it is sold.
    GiftCards {
        /// The number of cards.
        count: u16,
    },
    /// Continue without the lanes that the store is waiting for. Shows the risk first.
    Recover(recover::RecoverArgs),
    /// Run head office, or publish data to its stores.
    Hq(Box<hq::HqArgs>),
    /// Import items, people, taxes, promotions or settings into a running store.
    Import(import::ImportArgs),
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
    Diagnose(diagnose::DiagnoseArgs),
    /// List or resolve exceptions that need review.
    Exceptions(exceptions::ExceptionsArgs),
    /// Show the receipt printer's status, and reprint, redirect or cancel print jobs.
    Printer(printer::PrinterArgs),
    /// Run a simulated card terminal, to test declined payments and lost responses.
    Terminal(terminal::TerminalArgs),
    /// Check the integration against a Stripe test account, or simulate one.
    Stripe(stripe::StripeArgs),
    /// Run a simulated scale.
    Scale(scale::ScaleArgs),
    /// Back up the store, or list or check its backups.
    Backup(backup::StoreBackupArgs),
    /// Restore a store that has lost every lane from a backup.
    Restore(restore::StoreRestoreArgs),
    /// Verify that no data was lost, duplicated or altered, using hash chains, state hashes and head office.
    Verify(VerifyArgs),
    /// Export journals, receipts, accounting entries or liabilities.
    Export(ExportArgs),
    /// Price a basket from files and explain the result, without a running lane.
    Price(Box<promotions::PriceArgs>),
    /// Test promotions before they go live.
    #[command(subcommand)]
    Promotions(promotions::PromotionsCommand),
    /// Print the JSON Schema of a file format.
    Schema {
        #[arg(value_enum)]
        file: schema::SchemaKind,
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
    let Cli { json, command } =
        Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());

    if let Some(mut program) = replacement(&matches) {
        program.args(std::env::args_os().skip(1));
        let error = anyhow::Error::from(platform::process::exec(&mut program));
        return print_result(
            Err(error.context("cannot run the register's program")),
            json,
        );
    }

    let command = command.unwrap_or_else(|| Command::Demo(DemoArgs::default()));
    let result = match command {
        Command::Demo(args) => block_on(commands::demo::run(&args, json)),
        Command::Store(command) => store::run(command),
        Command::Invite { dir, auth } => block_on(invite::run(&dir, &auth)),
        Command::Badge(args) => block_on(access::badge(&args)),
        Command::Token(args) => block_on(access::token(&args)),
        Command::GiftCards { count } => Ok(gift_cards::run(count)),
        Command::Join(args) => block_on(join::run(args)),
        Command::Enroll(args) => block_on(enroll::run(&args)),
        Command::Lane(args) => lane::run(&args, json),
        Command::Window(args) => window::run(&args, json),
        Command::Launch(args) => launcher::run(args),
        Command::Update(args) => fetch::run(&args),
        Command::DescribeRelease => Ok(fetch::describe()),
        Command::Office(command) => office::run(&command),
        Command::Retire(args) => block_on(retire::run(&args)),
        Command::Employee(args) => block_on(employee::run(&args)),
        Command::Recover(args) => block_on(recover::run(&args, json)),
        Command::Hq(args) => hq::run(&args, json),
        Command::Import(args) => import::run(&args),
        Command::Status { dir, history, days } if history => block_on(status::history(&dir, days)),
        Command::Status { dir, .. } => block_on(status::run(&dir)),
        Command::Diagnose(args) => block_on(diagnose::run(&args)),
        Command::Exceptions(args) => block_on(exceptions::run(&args)),
        Command::Printer(args) => block_on(printer::run(&args)),
        Command::Stripe(args) => stripe::run(&args, json),
        Command::Terminal(args) => terminal::run(&args, json),
        Command::Scale(args) => scale::run(&args),
        Command::Backup(args) => backup::run(&args),
        Command::Restore(args) => restore::run(args),
        Command::Verify(args) => verify::run(&args),
        Command::Export(args) => audit::export(&args).map(|json| Report::success("", json)),
        Command::Price(args) => promotions::price(&args),
        Command::Promotions(command) => promotions::run(&command),
        Command::Schema { file } => Ok(schema::run(file)),
    };
    print_result(result, json)
}

/// Prints a command's report or error, and returns the exit code.
pub fn print_result(result: anyhow::Result<Report>, json: bool) -> ExitCode {
    let report = result.unwrap_or_else(|error| error_report(&error));

    // Ignore write errors, which mean that the reader has closed our output.
    let _ = match (json, report.exit) {
        // The command has already written its own output to stdout.
        (true, _) if report.json.is_null() => Ok(()),
        (true, _) => writeln!(std::io::stdout(), "{}", report.json),
        (false, _) if report.text.is_empty() => Ok(()),
        (false, Exit::Done | Exit::RowsSkipped) => writeln!(std::io::stdout(), "{}", report.text),
        (false, _) => writeln!(std::io::stderr(), "{}", report.text),
    };
    ExitCode::from(report.exit as u8)
}

/// Converts an error and its causes into a one-line report.
fn error_report(error: &anyhow::Error) -> Report {
    let message = format!("{error:#}");
    let exit = match error.downcast_ref::<ClientError>() {
        Some(ClientError::Import(_)) | None => Exit::Failed,
        Some(ClientError::Failed { status, .. }) if status.is_client_error() => Exit::Failed,
        Some(_) => Exit::NotRunning,
    };
    Report {
        text: format!("error: {message}"),
        json: json!({ "ok": false, "error": message }),
        exit,
    }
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
