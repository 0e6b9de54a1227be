//! `lanemesh bench`: measures this machine, each figure beside a baseline of the same run.

mod failover;
mod import;
mod pending;
mod promotions;
mod rights;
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
    /// The time from the leader's death to the next committed fact, again and again.
    Failover(BenchFailoverArgs),
    /// A large catalog into three lanes that go on selling.
    Import(import::BenchImportArgs),
    /// How long baskets of real size take to price, against books of 10 to 10,000 promotions.
    Promotions(BenchPromotionsArgs),
    /// Scarce things: spending from a share, asking the store, and many lanes that sell one limited item.
    Rights(rights::BenchRightsArgs),
    /// The pure core of a register: from a scan to the priced basket, and commands a second.
    Sale(BenchSaleArgs),
    /// A store of three lane processes: scans, commits, failover, start, memory.
    Store(BenchStoreArgs),
    /// The window: from a key to its line on the screen, names while they are typed, start, memory.
    Ui(BenchUiArgs),
}

pub fn run(command: BenchCommand) -> anyhow::Result<Report> {
    match command {
        BenchCommand::Failover(args) => super::runtime()?.block_on(failover::run(&args)),
        BenchCommand::Promotions(args) => promotions::run(&args),
        BenchCommand::Import(args) => super::runtime()?.block_on(import::run(&args)),
        BenchCommand::Rights(args) => super::runtime()?.block_on(rights::run(&args)),
        BenchCommand::Sale(args) => sale::run(&args),
        BenchCommand::Store(args) => super::runtime()?.block_on(store::run(&args)),
        BenchCommand::Ui(args) => ui::run(&args),
    }
}
