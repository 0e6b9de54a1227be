//! The back office's process, which every lane starts and restarts.
//!
//! The lane writes the key of its link to the process's stdin and keeps that pipe open. The process exits
//! when the pipe closes, which happens however the lane ends.

use std::net::Ipv4Addr;
use std::path::Path;
use std::process::{ExitStatus, Stdio};

use anyhow::Context;
use api::link::LinkKey;
use lane::Lane;
use platform::process::{self, current_exe_command};
use providers::Random;
use serde_json::Value;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpListener;
use tokio::process::Command;
use tokio::sync::watch;

use crate::commands::lane::supervisor::spawn;
use crate::commands::{runtime, shut_down_on_stdin_eof, shutdown_requested};
use crate::production::{
    RestartBackoff, RunOutcome, SystemRandom, keep_running, log_to_files, restart_process,
};
use crate::releases::Releases;
use crate::releases::launcher::is_launched;
use crate::report::Report;

/// If this environment variable is `off`, the lane serves no back office.
const SWITCH_VARIABLE: &str = "LANEMESH_OFFICE";

/// Keeps the back office of a lane running. Dropping the future ends the process.
pub async fn supervise(lane: Lane, dir: &Path) {
    if std::env::var_os(SWITCH_VARIABLE).is_some_and(|value| value == "off") {
        return std::future::pending().await;
    }

    let run = async |backoff: RestartBackoff| {
        // Without a back office, no manager could go back, so the launcher has to.
        if backoff.is_persistent() && is_launched() && Releases::of_lane(dir).is_on_trial() {
            restart_process("the back office keeps failing");
        }

        let ended = run_once(lane.clone(), dir).await;
        tracing::warn!(?ended, "restarting the back office");
        RunOutcome::Failed
    };
    let never = watch::Sender::new(false);
    keep_running::<()>(never.subscribe(), run).await;
}

async fn run_once(lane: Lane, dir: &Path) -> anyhow::Result<ExitStatus> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let key = LinkKey {
        port: listener.local_addr()?.port(),
        client_secret: SystemRandom.next_id(),
        lane_secret: SystemRandom.next_id(),
    };
    let mut command = Command::from(current_exe_command()?);
    command.args(["office", "serve", "--"]).arg(dir);
    let mut child = spawn(command.stdout(Stdio::null()))?;
    let mut lifeline = child.stdin.take().context("the process has no stdin")?;
    let line = serde_json::to_string(&key)? + "\n";
    lifeline.write_all(line.as_bytes()).await?;
    tokio::select! {
        status = child.wait() => Ok(status?),
        () = office_lane::serve_link(lane, listener, key) => anyhow::bail!("the link closed"),
    }
}

pub fn serve(dir: &Path) -> anyhow::Result<Report> {
    // Threads inherit the priority, so this comes before any are started.
    if let Err(error) = process::lower_thread_priority() {
        eprintln!("cannot lower the back office's priority: {error}");
    }
    // If memory runs out, Linux should end this process rather than the lane.
    process::prefer_for_oom_kill();
    let mut line = String::new();
    std::io::stdin().read_line(&mut line)?;
    let key = serde_json::from_str(&line).context("only a lane can start this command")?;
    shut_down_on_stdin_eof();
    let _log = log_to_files(dir, "office");
    let runtime = runtime()?;
    let served = runtime.block_on(async {
        tokio::select! {
            served = office_lane::run(dir, key) => served,
            () = shutdown_requested() => Ok(()),
        }
    });
    runtime.shutdown_background();
    served.context("cannot serve the back office")?;
    Ok(Report::success("", Value::Null))
}
