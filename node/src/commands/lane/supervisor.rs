//! `lanemesh lane --window`: runs the lane and its window as two processes, and restarts whichever one
//! crashes.
//!
//! The lane holds the sale and the window holds the current input, so each survives a crash of the other.

use std::io;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use anyhow::Context;
use platform::process::{current_exe_command, use_own_group};
use serde_json::Value;
use tokio::process::{Child, Command};
use tokio::sync::watch;

use super::{LaneArgs, first_run};
use crate::commands::shutdown_requested;
use crate::production::{PANIC_EXIT_CODE, RunOutcome, keep_running};
use crate::report::Report;

/// The time that a process has to exit before it is killed. A lane may need 32 s to hand over its vote.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(35);

pub async fn run(args: &LaneArgs, json: bool) -> anyhow::Result<Report> {
    let mut lane = Command::from(current_exe_command()?);
    lane.args(std::env::args_os().skip(1)).arg("--supervised");
    let mut window = Command::from(current_exe_command()?);
    window
        .arg("window")
        .arg(&args.dir)
        .arg("--until-stdin-closes")
        .args(args.fullscreen.then_some("--fullscreen"))
        .args(json.then_some("--json"))
        .stdout(io::stderr());
    let stop = stop_on_shutdown();
    let lane = async {
        let ended = supervise("lane", lane, &stop).await;
        stop.send_replace(true);
        ended
    };
    let mut is_shut_down = false;
    let window = async {
        let ended = supervise("window", window, &stop).await;
        is_shut_down = matches!(ended, Ok(true)) && !*stop.borrow();
        let closed = is_shut_down || *stop.borrow();
        if !closed && !first_run::has_no_lane(&args.dir) {
            eprintln!("no window: the lane keeps running without one.");
            return true;
        }
        stop.send_replace(true);
        closed
    };
    let (window, lane) = tokio::join!(window, lane);
    let is_lane_closed = lane.context("cannot start the lane's process")?;
    if is_shut_down && args.power_off {
        crate::commands::window::power_off()?;
    }

    // Each child has already printed its own report.
    Ok(Report::from_check(
        is_lane_closed && window,
        String::new(),
        Value::Null,
    ))
}

/// Returns a flag that is set when this process is asked to stop.
pub fn stop_on_shutdown() -> watch::Sender<bool> {
    let stop = watch::Sender::new(false);
    let sender = stop.clone();
    tokio::spawn(async move {
        shutdown_requested().await;
        sender.send_replace(true);
    });
    stop
}

/// Starts a child that stops when its input closes. It has its own process group, so Ctrl-C reaches only this
/// process.
pub fn spawn(command: &mut Command) -> io::Result<Child> {
    use_own_group(command.as_std_mut());
    command.stdin(Stdio::piped()).kill_on_drop(true).spawn()
}

/// Closes a child's input, and kills the child unless it exits in time.
pub async fn close(mut child: Child) -> io::Result<ExitStatus> {
    tokio::time::timeout(CLOSE_TIMEOUT, child.wait()).await?
}

/// Runs a process, restarting it after crashes, until it exits on its own or `stop` is set. Returns whether it
/// exited successfully.
async fn supervise(
    name: &str,
    mut command: Command,
    stop: &watch::Sender<bool>,
) -> io::Result<bool> {
    let is_crash = |status: ExitStatus| status.code().is_none_or(|code| code == PANIC_EXIT_CODE);
    let run = async |_| match run_once(&mut command, stop.subscribe()).await {
        Ok(status) if is_crash(status) && !*stop.borrow() => {
            eprintln!("The {name} exited ({status}) and is being restarted.");
            RunOutcome::Failed
        }
        ended => RunOutcome::Finished(ended.map(|status| status.success())),
    };

    // A process that is stopped while it waits for a restart has crashed.
    keep_running(stop.subscribe(), run)
        .await
        .unwrap_or(Ok(false))
}

async fn run_once(
    command: &mut Command,
    mut stop: watch::Receiver<bool>,
) -> io::Result<ExitStatus> {
    let mut child = spawn(command)?;
    let lifeline = child.stdin.take();
    tokio::select! {
        status = child.wait() => return status,
        _ = stop.wait_for(|stop| *stop) => drop(lifeline),
    }
    close(child).await
}
