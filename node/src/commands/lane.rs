//! `lanemesh lane`: runs a lane until it is asked to stop or its window is closed.

use std::path::PathBuf;

use anyhow::Context;
use clap::Args;
use serde_json::json;

use crate::production::{LaneOptions, RunningLane, log_to_files, start_lane};
use crate::report::Report;

mod first_run;
mod goods;
mod supervisor;
mod window_server;

pub use window_server::WindowServer;

#[derive(Clone, Debug, Default, Args)]
pub struct LaneArgs {
    /// The lane's folder. With --window it may be empty: the window then asks what is to begin there.
    pub dir: PathBuf,
    /// Open the checkout window, and restart it or the lane after a crash.
    #[arg(long)]
    pub window: bool,
    /// The window fills the screen, without a frame.
    #[arg(long, requires = "window")]
    pub fullscreen: bool,
    /// Close when standard input ends, for whoever runs lanes as child processes.
    #[arg(long, hide = true)]
    pub until_stdin_closes: bool,
    /// This is the lane's own process under `--window`.
    #[arg(long, hide = true)]
    pub supervised: bool,
    #[command(flatten)]
    pub options: LaneOptions,
}

pub fn run(args: &LaneArgs, json: bool) -> anyhow::Result<Report> {
    if args.until_stdin_closes || args.supervised {
        super::close_with_stdin();
    }
    let runtime = super::runtime()?;
    if args.window && !args.supervised {
        return runtime.block_on(supervisor::run(args, json));
    }
    let _log = log_to_files(&args.dir, "lane");
    let begins = args.window && first_run::is_empty(&args.dir);
    let mut running = None;
    if !begins {
        let started = runtime.block_on(start_lane(&args.dir, &args.options));
        let started = started
            .with_context(|| format!("the lane in {} was not started", args.dir.display()))?;
        announce(&started, json);
        running = Some(started);
    }
    runtime.block_on(async {
        let server = WindowServer::start(args, running).await;
        super::asked_to_stop().await;
        server.close().await;
    });
    Ok(Report::done("Closed.", json!({ "ok": true })))
}

fn announce(running: &RunningLane, json: bool) {
    let identity = running.lane.identity();
    let network = &running.lane.providers().network;
    if json {
        let line = json!({
            "running": true,
            "lane": identity.lane,
            "api": running.api_url,
            "peer": network.local_peer().0,
            "addresses": network.local_addresses(),
        });
        // One write: the window may be printing to the same file.
        let line = format!("{line}\n");
        eprint!("{line}");
        return;
    }
    eprintln!(
        "{} of '{}' is running. Local API: {} (token in {}/api-token). Ctrl-C closes it.",
        identity.lane_name,
        identity.store_name,
        running.api_url,
        running.folder.display(),
    );
}
