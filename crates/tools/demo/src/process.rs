//! A restartable demo process, which is either a lane or head office.
//!
//! Each process runs in its own process group, so it does not receive the terminal's Ctrl-C. This lets the
//! demo control the shutdown order.

use std::ffi::{OsStr, OsString};
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result};
use harness::processes::{Process, ProcessExit, read_text_from_offset};

/// How many bytes at the end of the log to search for a process's last error.
const LOG_TAIL_BYTES: u64 = 16 * 1024;
/// The flag that makes a child process exit when the demo does.
const UNTIL_STDIN_CLOSES: &str = "--until-stdin-closes";

/// A process that can be started and restarted with the same arguments.
pub struct RestartableProcess {
    /// The display name, such as `Lane 2` or `Head office`.
    pub title: String,
    pub args: Vec<OsString>,
    pub log: PathBuf,
    running: Option<Process>,
}

impl RestartableProcess {
    /// Creates a process without starting it. Its output is appended to `log`.
    pub fn new(title: &str, args: &[&dyn AsRef<OsStr>], log: PathBuf) -> RestartableProcess {
        RestartableProcess {
            title: title.to_owned(),
            args: args
                .iter()
                .map(|arg| arg.as_ref().to_owned())
                .chain([UNTIL_STDIN_CLOSES.into()])
                .collect(),
            log,
            running: None,
        }
    }

    pub fn start(&mut self) -> Result<()> {
        let mut command = self_command()?;
        command.args(&self.args);
        let started = Process::start(command, &self.log);
        self.running = Some(started.context(self.title.clone())?);
        Ok(())
    }

    pub fn pid(&self) -> Option<u32> {
        self.running.as_ref().map(Process::pid)
    }

    /// Returns the process's run time and exit status if it has exited since the last call.
    pub fn poll_exit(&mut self) -> Option<(Duration, ProcessExit)> {
        let running = self.running.as_mut()?;
        let end = running.exit_status()?;
        let lived = running.uptime();
        self.running = None;
        Some((lived, end))
    }

    /// Asks the process to exit and waits for it. If it is still running after `limit`, it is killed. Killing
    /// it skips the clean shutdown but loses no data.
    pub async fn close(&mut self, limit: Duration) {
        if let Some(mut running) = self.running.take() {
            running.close(limit).await;
        }
    }

    /// Asks the process to exit, without waiting for it.
    pub fn request_close(&mut self) {
        if let Some(running) = &mut self.running {
            running.request_close();
        }
    }

    pub fn set_frozen(&mut self, is_frozen: bool) -> std::io::Result<()> {
        (self.running.as_mut()).map_or(Ok(()), |running| running.set_frozen(is_frozen))
    }

    pub fn kill(&mut self) {
        self.running = None;
    }

    /// Returns the log line that best explains why the process exited.
    pub fn last_error(&self) -> String {
        let length = std::fs::metadata(&self.log).map_or(0, |meta| meta.len());
        last_error(&read_text_from_offset(
            &self.log,
            length.saturating_sub(LOG_TAIL_BYTES),
        ))
    }
}

/// Extracts the error that a process exited with, falling back to its last line of output.
fn last_error(printed: &str) -> String {
    let filled = printed
        .lines()
        .map(str::trim)
        .filter(|line| !line.is_empty());
    let lines: Vec<&str> = filled.collect();
    let error = lines.iter().rfind(|line| line.starts_with("error: "));
    // A panic message is on the line after the panic's location.
    let panic = lines
        .iter()
        .rposition(|line| line.contains(" panicked at "))
        .and_then(|place| lines.get(place + 1));
    let last = error.or(panic).or(lines.last());
    last.copied().unwrap_or("it printed nothing").to_owned()
}

/// Returns a command that runs this executable in its own process group.
pub fn self_command() -> Result<Command> {
    let mut command = platform::process::current_exe_command()?;
    platform::process::use_own_group(&mut command);
    Ok(command)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn last_error_finds_the_reason_for_the_exit() {
        let check = |printed: &str, expected: &str| assert_eq!(last_error(printed), expected);
        check("", "it printed nothing");
        check("Lane 1 is running.\nClosed.\n\n", "Closed.");
        check("error: no port\nsee the log\n", "error: no port");
        check(
            "thread 'main' panicked at src/x.rs:1:2:\nno display\nstack backtrace:\n   0: main\n",
            "no display",
        );
    }
}
