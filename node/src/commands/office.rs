//! `lanemesh office`: gives access to a store's back office, and runs the process that serves it.

mod access;
mod process;

use std::path::PathBuf;

use clap::Subcommand;

use crate::report::Report;

pub use process::supervise;

#[derive(Subcommand)]
pub enum OfficeCommand {
    #[command(flatten)]
    Access(access::OfficeAccessCommand),
    /// Serve the pages. Every lane starts this process by itself.
    #[command(hide = true)]
    Serve { dir: PathBuf },
}

pub fn run(command: &OfficeCommand) -> anyhow::Result<Report> {
    match command {
        OfficeCommand::Access(command) => super::block_on(access::run(command)),
        OfficeCommand::Serve { dir } => process::serve(dir),
    }
}
