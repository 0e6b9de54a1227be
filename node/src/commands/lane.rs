//! `lanemesh lane`: runs a lane until it is stopped or its window is closed.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::Context;
use clap::Args;
use futures::FutureExt;
use futures::future::maybe_done;
use serde_json::json;
use tokio::task::coop::unconstrained;

use crate::production::{
    LaneOptions, RunningLane, StartError, log_to_files, restart_on_panic, restart_process,
    start_lane_with, stop_restarting,
};
use crate::report::Report;

/// Enough file descriptors for every connection budget to be full, with about half left for the lane itself. The
/// back office inherits the limit.
const OPEN_FILES_NEEDED: u64 = 4096;

pub(super) mod first_run;
pub(super) mod start_fault;
pub mod supervisor;
mod window_server;

pub use window_server::WindowServer;

#[derive(Clone, Debug, Default, Args)]
pub struct LaneArgs {
    /// The lane's data directory. With --window it may be empty, and the window then starts first-time setup.
    pub dir: PathBuf,
    /// Open the checkout window, and restart the window or the lane if either crashes.
    #[arg(long)]
    pub window: bool,
    /// Show the window in full screen, without a frame.
    #[arg(long, requires = "window")]
    pub fullscreen: bool,
    /// Power off the computer after someone shuts down the register in the window.
    #[arg(long, requires = "window")]
    pub power_off: bool,
    /// Exit when stdin is closed. Use this when running a lane as a child process.
    #[arg(long, hide = true)]
    pub until_stdin_closes: bool,
    /// Run for a window in another process: wait for first-time setup, and keep trying if the lane cannot start.
    #[arg(long, hide = true)]
    pub supervised: bool,
    #[command(flatten)]
    pub options: LaneOptions,
}

pub fn run(args: &LaneArgs, json: bool) -> anyhow::Result<Report> {
    if args.until_stdin_closes || args.supervised {
        super::shut_down_on_stdin_eof();
    }
    let runtime = super::runtime()?;
    if args.window && !args.supervised {
        return runtime.block_on(supervisor::run(args, json));
    }
    // When a login session ends, systemd sends SIGHUP right after SIGTERM. That must not cut the shutdown
    // short. A child process needs no hangup signal, because it exits with its parent.
    if args.until_stdin_closes || args.supervised {
        let _context = runtime.enter();
        platform::signals::ignore_hangup().context("cannot handle SIGHUP")?;
    }
    restart_on_panic();
    let _log = log_to_files(&args.dir, "lane");
    if let Some(limit) = platform::process::raise_open_file_limit(OPEN_FILES_NEEDED)
        && limit < OPEN_FILES_NEEDED
    {
        tracing::warn!(
            limit,
            "a flood of connections could use up the open-file limit: raise it to {OPEN_FILES_NEEDED}"
        );
    }

    // If this start hangs, an outdated "in use" would hide the recoveries.
    if start_fault::read(&args.dir) == Some(api::StartFault::InUse) {
        start_fault::clear(&args.dir);
    }

    let needs_setup = args.supervised && first_run::is_unused(&args.dir);
    let mut shutdown = Box::pin(maybe_done(super::shutdown_requested()));
    let mut running = Ok(None);
    if !needs_setup {
        // The first poll installs the signal handlers, so a lane that has answered a request always closes cleanly.
        let mut handle_signals = || {
            let _ = unconstrained(shutdown.as_mut()).now_or_never();
        };
        let started = runtime.block_on(start_lane_with(
            &args.dir,
            &args.options,
            &mut handle_signals,
        ));
        running = match started {
            Ok(started) => {
                announce(&started, json);
                Ok(Some(started))
            }
            Err(error) => Err(handle_start_error(args, error)?),
        };
    }

    let restart = runtime.block_on(async {
        let server = match running {
            Ok(running) => WindowServer::start(args, running).await,
            Err(reason) => WindowServer::failed(args, reason),
        };
        let office =
            async { super::office::supervise(server.started_lane().await, &args.dir).await };
        let restart = tokio::select! {
            biased;
            () = shutdown => None,
            () = office => None,
            () = crate::releases::schedule::restart_due(&args.dir, &server) => None,
            reason = server.restart_needed() => Some(reason),
        };
        server.close().await;
        restart
    });
    if let Some(reason) = restart {
        restart_process(&reason);
    }
    stop_restarting();
    drop(runtime);
    wait_for_databases(&args.dir);
    Ok(Report::done("Closed."))
}

/// Restarts at once if that may help. Otherwise, a supervised lane gets the reason for a later restart, and any
/// other lane fails.
fn handle_start_error(args: &LaneArgs, error: StartError) -> anyhow::Result<String> {
    let dir = args.dir.display();
    let is_disk_full = storage::is_disk_full(&args.dir);
    let is_repairable = matches!(error, StartError::Repairable(_)) && !is_disk_full;
    if !args.supervised && !is_disk_full && !is_repairable {
        return Err(error).context(format!("cannot start the lane in {dir}"));
    }

    let reason = if is_disk_full {
        format!("the disk is full: free up space in {dir} ({error})")
    } else {
        error.to_string()
    };
    eprintln!("error: {reason}");
    if is_repairable || !args.supervised {
        restart_process(&reason);
    }

    start_fault::record(&args.dir, &error);
    Ok(reason)
}

/// Gives the databases' threads time to merge and remove their write-ahead logs. If the process exits first,
/// the next start has to recover those logs, as it does after a crash.
fn wait_for_databases(dir: &Path) {
    const TIMEOUT: Duration = Duration::from_secs(5);
    let started = Instant::now();
    // Each of these threads holds the directory's lock until it ends.
    while dir.exists() && storage::FileDisk::new(dir).is_err() {
        if started.elapsed() > TIMEOUT {
            return tracing::warn!("exiting before the databases have closed");
        }
        std::thread::sleep(Duration::from_millis(10));
    }
}

fn announce(running: &RunningLane, json: bool) {
    let identity = running.lane.store.identity();
    let network = &running.lane.providers().network;
    if json {
        let line = json!({
            "running": true,
            "lane": identity.lane,
            "api": running.api_url,
            "peer": network.local_peer().0,
            "addresses": network.local_addresses(),
        });
        // Use a single write, because the window may be printing to the same file.
        let line = format!("{line}\n");
        eprint!("{line}");
        return;
    }
    eprintln!(
        "{} of '{}' is running. Local API: {} (token in {}/api-token). Press Ctrl-C to stop.",
        identity.lane_name,
        identity.store_name,
        running.api_url,
        running.dir.display(),
    );
}
