//! `lanemesh bench`: benchmarks this machine, reporting each measurement next to a baseline from the same
//! run.

mod failover;
mod import;
mod pending;
mod promotions;
mod reservations;
mod sale;
mod selling;
mod store;
mod ui;

use clap::Subcommand;

use crate::report::Report;
use failover::BenchFailoverArgs;
use promotions::BenchPromotionsArgs;
use sale::BenchSaleArgs;
use store::BenchStoreArgs;
use ui::BenchUiArgs;

#[derive(Debug, Subcommand)]
pub enum BenchCommand {
    /// Measure the time from killing the leader to the next commit.
    Failover(BenchFailoverArgs),
    /// Measure importing a large catalog into three lanes while they keep selling.
    Import(import::BenchImportArgs),
    /// Measure pricing realistic baskets against 10 to 10,000 promotions.
    Promotions(BenchPromotionsArgs),
    /// Measure reservations: spending from a share, requesting a grant, and selling one limited item on many
    /// lanes.
    Reservations(reservations::BenchReservationsArgs),
    /// Measure the register logic without I/O: scan-to-price latency and commands per second.
    Sale(BenchSaleArgs),
    /// Measure a store of three lane processes: scans, commits, failover, startup and memory.
    Store(BenchStoreArgs),
    /// Measure the window: key-to-screen latency, search as you type, startup and memory.
    Ui(BenchUiArgs),
}

pub fn run(command: BenchCommand) -> anyhow::Result<Report> {
    match command {
        BenchCommand::Failover(args) => super::runtime()?.block_on(failover::run(&args)),
        BenchCommand::Promotions(args) => promotions::run(&args),
        BenchCommand::Import(args) => super::runtime()?.block_on(import::run(&args)),
        BenchCommand::Reservations(args) => super::runtime()?.block_on(reservations::run(&args)),
        BenchCommand::Sale(args) => sale::run(&args),
        BenchCommand::Store(args) => super::runtime()?.block_on(store::run(&args)),
        BenchCommand::Ui(args) => ui::run(&args),
    }
}
