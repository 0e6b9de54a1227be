//! `lanemesh lane --window`: runs the lane and its window as two processes, and restarts whichever one
//! crashes.
//!
//! The lane holds the sale and the window holds the current input, so each survives a crash of the other.

use std::io;
use std::process::{ExitStatus, Stdio};
use std::time::{Duration, Instant};

use anyhow::Context;
use platform::process::{current_exe_command, use_own_group};
use serde_json::Value;
use tokio::process::{Child, Command};
use tokio::sync::watch;

use super::{LaneArgs, first_run};
use crate::commands::shutdown_requested;
use crate::production::{PANIC_EXIT_CODE, RestartBackoff};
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
        let ended = keep_running("lane", lane, &stop).await;
        stop.send_replace(true);
        ended
    };
    let mut is_shut_down = false;
    let window = async {
        let ended = keep_running("window", window, &stop).await;
        is_shut_down = ended.is_ok_and(|status| status.success()) && !*stop.borrow();
        let closed = is_shut_down || *stop.borrow();
        if !closed && !first_run::has_no_lane(&args.dir) {
            eprintln!("no window: the lane keeps running without one.");
            return true;
        }
        stop.send_replace(true);
        closed
    };
    let (window, lane) = tokio::join!(window, lane);
    let lane = lane.context("cannot start the lane's process")?;
    if is_shut_down && args.power_off {
        crate::commands::window::power_off()?;
    }

    // Each child has already printed its own report.
    Ok(Report::from_check(
        lane.success() && window,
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

/// Runs a process, restarting it after crashes, until it exits on its own or `stop` is set. Repeated crashes
/// delay the restart but never end the attempts, because nobody may be there to start the register.
async fn keep_running(
    name: &str,
    mut command: Command,
    stop: &watch::Sender<bool>,
) -> io::Result<ExitStatus> {
    let mut stop = stop.subscribe();
    let mut backoff = RestartBackoff::default();
    loop {
        let started = Instant::now();
        let mut child = spawn(&mut command)?;
        let lifeline = child.stdin.take();
        let ended = tokio::select! {
            status = child.wait() => Some(status?),
            _ = stop.wait_for(|stop| *stop) => None,
        };
        let Some(status) = ended else {
            drop(lifeline);
            return close(child).await;
        };
        let crashed = status.code().is_none_or(|code| code == PANIC_EXIT_CODE);
        if !crashed {
            return Ok(status);
        }
        eprintln!("The {name} exited ({status}) and is being restarted.");
        backoff = backoff.after_failure(started.elapsed());
        let stopped = stop.wait_for(|stop| *stop);
        if tokio::time::timeout(backoff.delay(), stopped).await.is_ok() {
            return Ok(status);
        }
    }
}
