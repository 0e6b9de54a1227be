//! The back office's process, which every lane starts and restarts.
//!
//! The lane writes the key of its link to the process's stdin and keeps that pipe open. The process exits
//! when the pipe closes, which happens however the lane ends.

use std::net::Ipv4Addr;
use std::path::Path;
use std::process::{ExitStatus, Stdio};
use std::time::Instant;

use anyhow::Context;
use api::link::LinkKey;
use lane::Lane;
use platform::process::{self, current_exe_command};
use providers::Random;
use serde_json::Value;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpListener;
use tokio::process::Command;

use crate::commands::{runtime, shut_down_on_stdin_eof, shutdown_requested};
use crate::production::{RestartBackoff, SystemRandom, log_to_files, restart_process};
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
    let mut backoff = RestartBackoff::default();
    loop {
        let started = Instant::now();
        let ended = run_once(lane.clone(), dir).await;
        tracing::warn!(?ended, "restarting the back office");
        backoff = backoff.after_failure(started.elapsed());

        // Without a back office, no manager could go back, so the launcher has to.
        if backoff.is_persistent() && is_launched() && Releases::of_lane(dir).is_on_trial() {
            restart_process("the back office keeps failing");
        }
        tokio::time::sleep(backoff.delay()).await;
    }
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
    command.stdin(Stdio::piped()).stdout(Stdio::null());
    process::use_own_group(command.as_std_mut());
    let mut child = command.kill_on_drop(true).spawn()?;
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
