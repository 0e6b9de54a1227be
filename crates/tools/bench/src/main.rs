//! Benchmarks this machine, reporting each measurement next to a baseline from the same run.
//!
//! `cargo run --profile dist -p bench -- store`
//!
//! This executable links the whole `lanemesh` program and runs it when [`RUN_AS_LANEMESH`] is set. The lanes
//! that a benchmark starts therefore need no separate build, and always match its sources and profile.

mod all;
mod commits;
mod costs;
mod etcd;
mod head_office;
mod history;
mod import;
mod office;
mod pending;
mod promotions;
mod reservations;
mod sale;
mod selling;
mod store;
mod ui;

use std::process::ExitCode;

use clap::{Parser, Subcommand};
use node::Report;

use promotions::BenchPromotionsArgs;
use sale::BenchSaleArgs;
use store::BenchStoreArgs;
use ui::BenchUiArgs;

/// The environment variable that makes this executable act as `lanemesh`. Unlike a flag, the variable is
/// inherited by the processes that a lane starts, such as its window.
const RUN_AS_LANEMESH: &str = "BENCH_RUN_AS_LANEMESH";

/// Run Lanemesh's benchmarks on this machine.
#[derive(Debug, Parser)]
struct Cli {
    /// Print one JSON object to stdout, and all other output to stderr.
    #[arg(long, global = true)]
    json: bool,
    #[command(subcommand)]
    command: BenchCommand,
}

#[derive(Debug, Subcommand)]
enum BenchCommand {
    /// Run the benchmarks that have a target, and rewrite the manual's table.
    All(all::BenchAllArgs),
    /// Measure a store with five years of history against one with a month, and restore it from a backup.
    History(history::BenchHistoryArgs),
    /// Measure head office: backlogs, live stores and storage, on SQLite or PostgreSQL.
    Hq(head_office::BenchHqArgs),
    /// Measure importing a large catalog into three lanes while they keep selling.
    Import(import::BenchImportArgs),
    /// Measure the back office: its pages with a year of receipts, and the chain's with many stores.
    Office(office::BenchOfficeArgs),
    /// Measure pricing realistic baskets against 10 to 10,000 promotions.
    Promotions(BenchPromotionsArgs),
    /// Measure reservations: spending from a share, requesting a grant, and selling one limited item on many
    /// lanes.
    Reservations(reservations::BenchReservationsArgs),
    /// Measure the register logic without I/O: scan-to-price latency and commands per second.
    Sale(BenchSaleArgs),
    /// Measure a store of three lane processes: scans, commits, failover, startup and running costs.
    Store(BenchStoreArgs),
    /// Measure the window: key-to-screen latency, search as you type, startup and memory.
    Ui(BenchUiArgs),
}

fn main() -> ExitCode {
    if std::env::var_os(RUN_AS_LANEMESH).is_some() {
        return node::run();
    }
    platform::files::set_private_umask();
    let cli = Cli::parse();
    node::print_result(run(cli.command), cli.json)
}

fn run(command: BenchCommand) -> anyhow::Result<Report> {
    match command {
        BenchCommand::All(args) => all::run(&args),
        BenchCommand::History(args) => node::runtime()?.block_on(history::run(&args)),
        BenchCommand::Hq(args) => node::runtime()?.block_on(head_office::run(&args)),
        BenchCommand::Office(args) => node::runtime()?.block_on(office::run(&args)),
        BenchCommand::Promotions(args) => promotions::run(&args),
        BenchCommand::Import(args) => node::runtime()?.block_on(import::run(&args)),
        BenchCommand::Reservations(args) => node::runtime()?.block_on(reservations::run(&args)),
        BenchCommand::Sale(args) => sale::run(&args),
        BenchCommand::Store(args) => node::runtime()?.block_on(store::run(&args)),
        BenchCommand::Ui(args) => ui::run(&args),
    }
}
