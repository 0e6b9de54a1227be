//! `lanemesh hq`: runs head office until it is stopped, or publishes data through a running one.

mod preview;
mod publish;

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use hq_http::{HqConfig, serve};
use serde_json::json;

use crate::production::{log_to_files, restart_on_panic};
use crate::report::Report;
use publish::{HeadOfficeArgs, PublishArgs};

#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
pub struct HqArgs {
    #[command(subcommand)]
    pub command: Option<HqCommand>,
    /// The data directory for head office.
    #[arg(required = true)]
    pub dir: Option<PathBuf>,
    /// The address and port to listen on.
    #[arg(long, default_value = "127.0.0.1:7800")]
    pub listen: SocketAddr,
    /// Exit when stdin is closed. Use this when running head office as a child process.
    #[arg(long, hide = true)]
    pub until_stdin_closes: bool,
}

#[derive(Debug, Subcommand)]
pub enum HqCommand {
    /// Publish items, prices, people, taxes, promotions or settings to the stores.
    Publish(PublishArgs),
    /// List publications and each store's progress in applying them.
    Publications(HeadOfficeArgs),
}

pub fn run(args: &HqArgs, json: bool) -> anyhow::Result<Report> {
    match (&args.command, &args.dir) {
        (Some(HqCommand::Publish(args)), _) => publish::publish(args),
        (Some(HqCommand::Publications(office)), _) => publish::publications(office),
        (None, Some(dir)) => serve_until_stopped(args, dir, json),
        (None, None) => anyhow::bail!("specify the data directory for head office"),
    }
}

fn serve_until_stopped(args: &HqArgs, dir: &Path, json: bool) -> anyhow::Result<Report> {
    if args.until_stdin_closes {
        super::shut_down_on_stdin_eof();
    }
    restart_on_panic();
    let _log = log_to_files(dir, "hq");
    super::runtime()?.block_on(async {
        let running = serve(HqConfig {
            dir: dir.to_owned(),
            listen: args.listen,
        })
        .await?;
        let url = format!("http://{}", running.local_addr());
        if json {
            eprintln!("{}", json!({ "running": true, "url": url }));
        } else {
            eprintln!(
                "Head office is running on {url}. Its token for stores is in {}. Press \
                 Ctrl-C to stop.",
                dir.join(::hq::TOKEN_FILE).display(),
            );
        }
        if let Some(note) = running.quarantined() {
            eprintln!("{note}");
        }
        super::shutdown_requested().await;
        running.shutdown().await;
        Ok(Report::success("Closed.", json!({ "ok": true })))
    })
}
