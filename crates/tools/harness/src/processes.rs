//! Runs lanes and head offices as child processes, for the demo, the benchmarks and the tests.
//!
//! A child's standard input stays open for as long as this process lives. A child started with
//! `--until-stdin-closes` therefore shuts down cleanly no matter how this process exits. A child is killed
//! when its [`Process`] is dropped.

use std::fs::{File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use anyhow::Context;
use platform::process::{self, Signal};

use crate::wait::{TIMEOUT, poll, poll_blocking, wait_for};

/// How often to poll a child while waiting for it.
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// How long to wait for a killed process to exit.
const KILL_TIMEOUT: Duration = Duration::from_secs(5);
const KILL_POLL_INTERVAL: Duration = Duration::from_millis(1);

/// The way in which a process exited.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProcessExit {
    Closed,
    /// The process exited with this nonzero code.
    Failed(i32),
    /// The process was killed by this signal.
    Killed(i32),
}

#[derive(Debug)]
pub struct Process {
    child: Child,
    since: Instant,
    output_path: PathBuf,
    /// The offset in the output file at which this process's output starts.
    output_offset: u64,
    is_frozen: bool,
}

impl Process {
    /// Starts `command` and appends its output to the file `output_path`.
    pub fn start(mut command: Command, output_path: &Path) -> anyhow::Result<Process> {
        let (output, output_offset) =
            open(output_path).with_context(|| format!("cannot write {}", output_path.display()))?;
        let child = command
            .stdin(Stdio::piped())
            .stdout(output.try_clone()?)
            .stderr(output)
            .spawn()
            .with_context(|| format!("cannot start {:?}", command.get_program()))?;
        Ok(Process {
            child,
            since: Instant::now(),
            output_path: output_path.to_owned(),
            output_offset,
            is_frozen: false,
        })
    }

    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Returns the time since the process started.
    pub fn uptime(&self) -> Duration {
        self.since.elapsed()
    }

    /// Returns the exit status, or `None` if the process is still running.
    pub fn exit_status(&mut self) -> Option<ProcessExit> {
        self.child.try_wait().ok().flatten().map(exit_of)
    }

    /// Returns the process's output so far.
    pub fn output(&self) -> String {
        read_text_from_offset(&self.output_path, self.output_offset)
    }

    /// Waits until a process that was started with `--json` reports that it is running.
    pub async fn wait_running(&self) {
        let output = async || self.output();
        wait_for("the process runs", output, |text| {
            text.contains("\"running\":true")
        })
        .await;
    }

    /// Simulates a power cut by sending SIGKILL, and waits for the process to exit. Gives up silently if the
    /// OS cannot terminate the process.
    pub fn kill(&mut self) {
        // This fails only if the process has already exited.
        let _ = self.child.kill();
        let started = Instant::now();
        while self.exit_status().is_none() && started.elapsed() < KILL_TIMEOUT {
            std::thread::sleep(KILL_POLL_INTERVAL);
        }
    }

    /// Stops the process with SIGSTOP, or lets it continue.
    pub fn set_frozen(&mut self, is_frozen: bool) -> io::Result<()> {
        if std::mem::replace(&mut self.is_frozen, is_frozen) == is_frozen {
            return Ok(());
        }
        let signal = if is_frozen {
            Signal::Stop
        } else {
            Signal::Continue
        };
        process::signal(self.pid(), signal)
    }

    /// Sends SIGTERM and waits for the process to exit. Panics if it does not.
    pub fn stop(&mut self) {
        if self.exit_status().is_none() {
            process::signal(self.pid(), Signal::Terminate).expect("a child accepts signals");
        }

        let exit = poll_blocking(TIMEOUT, || self.exit_status());
        assert!(
            exit.is_some(),
            "the process did not exit: {}",
            self.output()
        );
    }

    /// Closes the process's standard input, which asks it to exit.
    pub fn request_close(&mut self) {
        drop(self.child.stdin.take());
    }

    /// Closes the process's standard input and waits for it to exit. Kills it after `limit`.
    pub async fn close(&mut self, limit: Duration) {
        self.request_close();
        if self.set_frozen(false).is_err() {
            return self.kill();
        }
        let exit = poll(
            limit,
            POLL_INTERVAL,
            async || self.exit_status(),
            Option::is_some,
        )
        .await;
        if exit.is_err() {
            self.kill();
        }
    }

    /// Returns the process ids of the windows that this process has opened, oldest first. The ids are read
    /// from its `--json` output.
    pub fn window_pids(&self) -> Vec<u32> {
        let output = self.output();
        let lines = output
            .lines()
            .filter_map(|line| line.parse::<serde_json::Value>().ok());
        lines
            .filter(|line| line["window"] == true)
            .filter_map(|line| u32::try_from(line["pid"].as_u64()?).ok())
            .collect()
    }

    /// Returns the ids of this process and its children.
    fn process_tree(&self) -> Vec<u32> {
        let mut pids = process::children(self.pid());
        pids.push(self.pid());
        pids
    }

    /// Returns the resident memory of this process and its children, in bytes.
    pub fn resident_bytes(&self) -> Option<u64> {
        match self.process_tree()[..] {
            [only] => process::resident_bytes(only),
            // The processes share one executable, so use the proportional set size (PSS), which counts shared
            // pages only once.
            ref all => all
                .iter()
                .map(|pid| process::proportional_bytes(*pid))
                .sum(),
        }
    }

    /// Returns the CPU time used so far by this process and its children.
    pub fn cpu_time(&self) -> Option<Duration> {
        self.process_tree().into_iter().map(process::cpu_time).sum()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
    }
}

fn open(output_path: &Path) -> io::Result<(File, u64)> {
    if let Some(dir) = output_path.parent() {
        std::fs::create_dir_all(dir)?;
    }
    let file = OpenOptions::new()
        .create(true)
        .append(true)
        .open(output_path)?;
    let length = file.metadata()?.len();
    Ok((file, length))
}

/// Returns a file's text starting at byte `from`, or an empty string if it cannot be read.
pub fn read_text_from_offset(path: &Path, from: u64) -> String {
    let read = File::open(path).and_then(|mut file| {
        let mut bytes = Vec::new();
        file.seek(SeekFrom::Start(from))?;
        file.read_to_end(&mut bytes)?;
        Ok(bytes)
    });
    String::from_utf8_lossy(&read.unwrap_or_default()).into_owned()
}

fn exit_of(status: ExitStatus) -> ProcessExit {
    if let Some(signal) = process::exit_signal(status) {
        return ProcessExit::Killed(signal);
    }
    match status.code() {
        Some(0) => ProcessExit::Closed,
        code => ProcessExit::Failed(code.unwrap_or(-1)),
    }
}
