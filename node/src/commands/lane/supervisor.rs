//! `lanemesh lane --window`: runs the lane and its window as two processes, and restarts whichever crashes.
//!
//! The sale lives in the lane and what is being typed in the window, so each survives the other's death.

use std::io;
use std::process::{ExitStatus, Stdio};
use std::time::{Duration, Instant};

use anyhow::Context;
use demo::processes::program;
use serde_json::Value;
use tokio::process::Command;
use tokio::sync::watch;

use super::{LaneArgs, first_run};
use crate::commands::asked_to_stop;
use crate::report::Report;

/// A process that crashes this soon after its start, this many times in a row, is given up.
const SHORT_LIFE: Duration = Duration::from_secs(1);
const SHORT_LIVES_MAX: u32 = 10;
/// The exit code of a Rust program that panicked.
const PANICKED: i32 = 101;
/// How long a process may take to close before it is killed, which loses nothing.
const CLOSE_LIMIT: Duration = Duration::from_secs(20);

pub async fn run(args: &LaneArgs, json: bool) -> anyhow::Result<Report> {
    let mut lane = Command::from(program()?);
    lane.args(std::env::args_os().skip(1)).arg("--supervised");
    let mut window = Command::from(program()?);
    window
        .arg("window")
        .arg(&args.dir)
        .arg("--until-stdin-closes")
        .args(args.fullscreen.then_some("--fullscreen"))
        .args(json.then_some("--json"))
        .stdout(io::stderr());
    let stop = watch::Sender::new(false);
    let asked = stop.clone();
    tokio::spawn(async move {
        asked_to_stop().await;
        asked.send_replace(true);
    });
    let lane = async {
        let ended = keep_running("lane", lane, &stop).await;
        stop.send_replace(true);
        ended
    };
    let window = async {
        let ended = keep_running("window", window, &stop).await;
        let closed = ended.is_ok_and(|status| status.success()) || *stop.borrow();
        if !closed && !first_run::is_empty(&args.dir) {
            eprintln!("no window: the lane goes on without one.");
            return true;
        }
        stop.send_replace(true);
        closed
    };
    let (lane, window) = tokio::join!(lane, window);
    let lane = lane.context("the lane's process was not started")?;
    // Each has printed its own report.
    Ok(Report::checked(
        lane.success() && window,
        String::new(),
        Value::Null,
    ))
}

/// Runs a process until it ends of its own accord, keeps crashing, or `stop` is set.
async fn keep_running(
    name: &str,
    mut command: Command,
    stop: &watch::Sender<bool>,
) -> io::Result<ExitStatus> {
    command.stdin(Stdio::piped()).kill_on_drop(true);
    // Ctrl-C is for this process, which closes the others.
    #[cfg(unix)]
    command.process_group(0);
    let mut stop = stop.subscribe();
    let mut short_lives = 0;
    loop {
        let (started, mut child) = (Instant::now(), command.spawn()?);
        let lifeline = child.stdin.take();
        let ended = tokio::select! {
            status = child.wait() => Some(status?),
            _ = stop.wait_for(|stop| *stop) => None,
        };
        let Some(status) = ended else {
            drop(lifeline);
            return tokio::time::timeout(CLOSE_LIMIT, child.wait()).await?;
        };
        short_lives = if started.elapsed() < SHORT_LIFE {
            short_lives + 1
        } else {
            0
        };
        let crashed = status.code().is_none_or(|code| code == PANICKED);
        if !crashed || short_lives == SHORT_LIVES_MAX {
            return Ok(status);
        }
        eprintln!("The {name} ended ({status}) and is being restarted.");
    }
}
