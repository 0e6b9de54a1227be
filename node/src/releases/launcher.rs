//! `lanemesh launch`: runs the lane or the window of the current release, and abandons a release that fails.
//!
//! A process shows that it works by printing heartbeats. A slow start counts as a failure only if there is
//! another release to run, so a long repair or migration can always finish.

use std::ffi::OsString;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Instant;

use clap::{Args, ValueEnum};
use semver::Version;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::{Child, Command};
use tokio::sync::watch;

use super::{Releases, State, minute, send_heartbeat};
use crate::commands::lane::supervisor::{close, spawn, stop_on_shutdown};
use crate::commands::window::link;
use crate::production::{RunOutcome, keep_running};
use crate::report::Report;

pub(super) const HEARTBEAT: &str = "lanemesh: working";
/// The environment variable that is set for the launcher's children.
const LAUNCHED_VARIABLE: &str = "LANEMESH_LAUNCHED";
/// A process that has worked for this long has recovered from its earlier failures.
const PROVEN_MINUTES: u32 = 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Part {
    Lane,
    Window,
}

#[derive(Debug, Args)]
pub struct LaunchArgs {
    /// The part of the register to run.
    part: Part,
    /// The lane's data directory.
    dir: PathBuf,
    /// The options for `lanemesh lane` or `lanemesh window`.
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    options: Vec<OsString>,
}

/// Returns whether the launcher started this process.
pub fn is_launched() -> bool {
    std::env::var_os(LAUNCHED_VARIABLE).is_some()
}

/// Sends heartbeats for as long as the window draws the frames that it is asked for.
pub async fn report_frames(dir: PathBuf, context: ui::Context) {
    // A new release's window must also understand its lane. After the trial, it may be explaining why there is none.
    let releases = Releases::of_lane(&dir);
    while is_launched() && releases.is_on_trial() && hear_from_lane(&dir).await.is_err() {
        tokio::time::sleep(minute() / 600).await;
    }

    // The old window closes at the first heartbeat, so that one must not be late.
    let first_frame_poll = minute() / 600;
    let heartbeat_interval = minute() / 6;

    let mut frames = 0;
    while is_launched() {
        let drawn = context.cumulative_frame_nr();
        if drawn > frames {
            send_heartbeat();
        }

        frames = drawn;
        context.request_repaint();

        let pause = if drawn == 0 {
            first_frame_poll
        } else {
            heartbeat_interval
        };
        tokio::time::sleep(pause).await;
    }
}

async fn hear_from_lane(dir: &Path) -> io::Result<()> {
    let (mut reader, _writer) = link::connect(dir).await?;
    while let api::Update::Heartbeat = reader.receive_update().await? {}
    Ok(())
}

pub fn run(args: LaunchArgs) -> anyhow::Result<Report> {
    crate::commands::runtime()?.block_on(async {
        platform::signals::ignore_hangup()?;

        let launcher = Launcher {
            releases: Releases::of_lane(&args.dir),
            args,
            stop: stop_on_shutdown().subscribe(),
            old_window: None,
        };
        launcher.run().await;
        Ok(Report::done(""))
    })
}

struct Launcher {
    args: LaunchArgs,
    releases: Releases,
    stop: watch::Receiver<bool>,
    /// The previous release's window, which takes scans until the new one is on the screen.
    old_window: Option<Child>,
}

impl Launcher {
    async fn run(mut self) {
        let part = self.args.part;
        self.change(|state| state.forgive_power_cuts(part));

        keep_running(self.stop.clone(), async |_| self.run_counted().await).await;
    }

    /// Runs the process once. The start stays counted unless the run ends without a failure.
    async fn run_counted(&mut self) -> RunOutcome<()> {
        let part = self.args.part;
        if self.must_yield() {
            tokio::time::sleep(minute() / 600).await;
            return RunOutcome::Replaced;
        }

        self.change(|state| {
            state.count_start(part);
            self.releases.forget_unusable(state);
        });

        match self.run_once().await {
            Ok(ending) => {
                self.change(|state| {
                    let starts = state.starts.entry(part).or_default();
                    *starts = starts.saturating_sub(1);
                });
                ending
            }
            Err(error) => {
                log(&format!("{part:?} failed, and is being restarted: {error}"));
                RunOutcome::Failed
            }
        }
    }

    /// Returns whether the lane must stay out of its directory.
    fn must_yield(&self) -> bool {
        self.args.part == Part::Lane && self.releases.is_recovering()
    }

    /// Changes the state if possible. A full disk must not keep the register from starting.
    fn change(&self, change: impl Fn(&mut State)) {
        let changed = storage::borrow_reserve(&self.args.dir, || self.releases.change(&change));
        if let Err(error) = changed {
            log(&format!(
                "cannot write to {}: {error}",
                self.releases.0.display()
            ));
        }
    }

    fn release<'a>(&self, state: &'a State) -> Option<&'a Version> {
        match self.args.part {
            Part::Lane => state.current.as_ref(),
            Part::Window => state.window.as_ref(),
        }
    }

    fn start(&self, release: Option<&Version>) -> io::Result<Child> {
        let mut command = match self.releases.installed(release) {
            Some(program) => Command::new(program),
            None => platform::process::current_exe_command()?.into(),
        };

        match self.args.part {
            Part::Lane => command.args(["lane", "--supervised"]),
            Part::Window => command.args(["window", "--until-stdin-closes"]),
        };
        command.arg(&self.args.dir).args(&self.args.options);
        spawn(command.env(LAUNCHED_VARIABLE, "1").stdout(Stdio::piped()))
    }

    /// Runs the current release until it ends or is replaced. A process that fails is killed.
    async fn run_once(&mut self) -> io::Result<RunOutcome<()>> {
        let part = self.args.part;
        let initial = self.releases.state();
        let release = self.release(&initial);

        let mut child = self.start(release)?;
        // Waiting for a child would otherwise close its input, which asks it to stop.
        let lifeline = child.stdin.take();
        let output = child.stdout.take().expect("the output is a pipe");
        let mut lines = BufReader::new(output).lines();

        let started = Instant::now();
        let mut heard_at = None;
        let mut checks = tokio::time::interval(minute() / 60);
        let ending = loop {
            tokio::select! {
                biased;
                _ = self.stop.changed() => break RunOutcome::Finished(()),
                Ok(Some(line)) = lines.next_line() => {
                    if line == HEARTBEAT {
                        let is_first = heard_at.replace(Instant::now()).is_none();
                        self.record_heartbeat(release, started, is_first);
                    }
                }
                status = child.wait() => {
                    let status = status?;
                    if !status.success() || heard_at.is_none() {
                        return Err(io::Error::other(status.to_string()));
                    }

                    // A lane exits to switch releases, and a window when someone shuts the register down.
                    return Ok(if part == Part::Lane { RunOutcome::Replaced } else { RunOutcome::Finished(()) });
                }
                _ = checks.tick() => {
                    let state = self.releases.state();
                    if self.release(&state) != release {
                        break RunOutcome::Replaced;
                    }

                    let silence = heard_at.unwrap_or(started).elapsed();
                    let is_hung = state.patience(heard_at.is_some()).is_some_and(|limit| silence > limit);
                    let is_working = heard_at.is_some() && silence < minute() / 4;
                    if is_hung || (!is_working && self.must_yield()) {
                        // Wait for the exit, which releases the data directory.
                        child.kill().await?;
                        return Err(io::Error::other("it does not respond"));
                    }
                }
            }
        };

        child.stdin = lifeline;
        if part == Part::Window && matches!(ending, RunOutcome::Replaced) {
            self.old_window = Some(child);
        } else {
            close(child).await?;
        }
        Ok(ending)
    }

    fn record_heartbeat(&mut self, release: Option<&Version>, started: Instant, is_first: bool) {
        if let Some(window) = self.old_window.take() {
            tokio::spawn(async {
                // The new window has the keyboard. Let the old one deliver its last scans.
                tokio::time::sleep(minute() / 12).await;
                close(window).await
            });
        }

        self.change(|state| {
            if state.current.as_ref() == release {
                state.window = release.cloned();
            }
            if is_first && self.args.part == Part::Lane {
                state.startup = started.elapsed();
            }
            if started.elapsed() > minute() * PROVEN_MINUTES {
                state.starts.remove(&self.args.part);
            }
        });
    }
}

/// Unlike `eprintln!`, this does not panic if the output is on a full disk.
fn log(message: &str) {
    let _ = writeln!(io::stderr(), "{message}");
}
