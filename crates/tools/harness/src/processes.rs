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

use anyhow::{Context, bail};
use api::API_ADDRESS_FILE;
use lane_http::LaneClient;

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
        #[cfg(unix)]
        {
            use rustix::process::{Pid, Signal, kill_process};
            let signal = if is_frozen {
                Signal::STOP
            } else {
                Signal::CONT
            };
            Ok(kill_process(Pid::from_child(&self.child), signal)?)
        }
        #[cfg(not(unix))]
        Err(io::Error::other("only Unix can freeze a process"))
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
        let started = Instant::now();
        while self.exit_status().is_none() {
            if started.elapsed() >= limit {
                return self.kill();
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Returns the process ids of the windows that this process has opened, oldest first. The ids are read
    /// from its `--json` output.
    pub fn window_pids(&self) -> Vec<u64> {
        let output = self.output();
        let lines = output
            .lines()
            .filter_map(|line| line.parse::<serde_json::Value>().ok());
        lines
            .filter(|line| line["window"] == true)
            .filter_map(|line| line["pid"].as_u64())
            .collect()
    }

    /// Returns the ids of this process and its children.
    fn process_tree(&self) -> Vec<u32> {
        let pid = self.pid();
        let children =
            std::fs::read_to_string(format!("/proc/{pid}/task/{pid}/children")).unwrap_or_default();
        children
            .split_whitespace()
            .flat_map(str::parse)
            .chain([pid])
            .collect()
    }

    /// Returns the resident memory of this process and its children, in bytes.
    pub fn resident_bytes(&self) -> Option<u64> {
        match self.process_tree()[..] {
            [only] => resident_bytes_of(only),
            // The processes share one executable, so use the proportional set size (PSS), which counts shared
            // pages only once.
            ref all => all
                .iter()
                .map(|pid| bytes_in(&format!("/proc/{pid}/smaps_rollup"), "Pss:"))
                .sum(),
        }
    }

    /// Returns the CPU time used so far by this process and its children.
    pub fn cpu_time(&self) -> Option<Duration> {
        self.process_tree().into_iter().map(cpu_time_of).sum()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
    }
}

/// Returns a command that runs the current executable.
pub fn current_exe_command() -> anyhow::Result<Command> {
    let program = std::env::current_exe().context("cannot find the current executable")?;
    Ok(Command::new(program))
}

/// A lane process and a client for its API.
pub struct LaneProcess {
    pub dir: PathBuf,
    pub process: Process,
    pub client: LaneClient,
    /// The time from starting the process to its first API response.
    pub ready_after: Duration,
}

impl LaneProcess {
    /// Runs `program lane DIR …` and waits until its API responds. Output goes to `DIR.out`. Fails if the
    /// process exits or does not respond within `limit`.
    pub async fn start(
        mut program: Command,
        dir: &Path,
        extra_args: &[&str],
        limit: Duration,
    ) -> anyhow::Result<LaneProcess> {
        // A killed lane leaves a stale address file behind.
        let _ = std::fs::remove_file(dir.join(API_ADDRESS_FILE));
        program.arg("lane").arg(dir).args(extra_args);
        let mut process = Process::start(program, &dir.with_extension("out"))?;
        loop {
            if let Ok(client) = LaneClient::from_dir(dir)
                && client.status().await.is_ok()
            {
                return Ok(LaneProcess {
                    dir: dir.to_owned(),
                    ready_after: process.uptime(),
                    process,
                    client: client.with_authorization(crate::sample::manager_credentials()),
                });
            }
            if process.exit_status().is_some() || process.uptime() > limit {
                bail!(
                    "the lane in {} did not start: {}",
                    dir.display(),
                    process.output()
                );
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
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
    let mut bytes = Vec::new();
    let read = File::open(path).and_then(|mut file| {
        file.seek(SeekFrom::Start(from))?;
        file.read_to_end(&mut bytes)
    });
    match read {
        Ok(_) => String::from_utf8_lossy(&bytes).into_owned(),
        Err(_) => String::new(),
    }
}

fn exit_of(status: ExitStatus) -> ProcessExit {
    #[cfg(unix)]
    if let Some(signal) = std::os::unix::process::ExitStatusExt::signal(&status) {
        return ProcessExit::Killed(signal);
    }
    match status.code() {
        Some(0) => ProcessExit::Closed,
        code => ProcessExit::Failed(code.unwrap_or(-1)),
    }
}

/// Returns a process's resident memory in bytes, or `None` if the OS does not report it.
pub fn resident_bytes_of(pid: u32) -> Option<u64> {
    bytes_in(&format!("/proc/{pid}/status"), "VmRSS:")
}

fn bytes_in(file: &str, name: &str) -> Option<u64> {
    let status = std::fs::read_to_string(file).ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix(name))?;
    let kib: u64 = line.split_whitespace().next()?.parse().ok()?;
    Some(kib * 1024)
}

/// Returns the CPU time that a process has used so far.
pub fn cpu_time_of(pid: u32) -> Option<Duration> {
    /// Clock ticks per second, as Linux reports them to user space.
    const TICKS: u64 = 100;
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    // The command name in parentheses may contain any character, so parse only what follows it.
    let fields: Vec<&str> = stat.rsplit_once(')')?.1.split_whitespace().collect();
    let user: u64 = fields.get(11)?.parse().ok()?;
    let system: u64 = fields.get(12)?.parse().ok()?;
    Some(Duration::from_millis((user + system) * 1000 / TICKS))
}
