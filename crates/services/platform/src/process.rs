//! Starts, signals, limits and measures processes.
//!
//! Measurements come from Linux's `/proc`. They are `None` on other systems, and for a process that is gone.

use std::fs;
use std::io;
#[cfg(unix)]
use std::os::unix::process::{CommandExt, ExitStatusExt};
#[cfg(windows)]
use std::os::windows::process::CommandExt;
use std::process::{Command, ExitStatus};
use std::time::Duration;

#[cfg(unix)]
use rustix::process as unix;

/// The path at which Linux keeps a process's program, whatever happens to its file.
const OWN_IMAGE: &str = "/proc/self/exe";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signal {
    Terminate,
    Kill,
    Stop,
    Continue,
}

/// Sends a signal to one process. Fails with `Unsupported` on Windows.
pub fn signal(pid: u32, signal: Signal) -> io::Result<()> {
    cfg_select! {
        unix => {
            let pid = i32::try_from(pid).ok().and_then(unix::Pid::from_raw);
            let pid = pid.ok_or(io::ErrorKind::InvalidInput)?;

            let signal = match signal {
                Signal::Terminate => unix::Signal::TERM,
                Signal::Kill => unix::Signal::KILL,
                Signal::Stop => unix::Signal::STOP,
                Signal::Continue => unix::Signal::CONT,
            };
            Ok(unix::kill_process(pid, signal)?)
        }
        _ => Err(io::Error::new(io::ErrorKind::Unsupported, "only Unix can signal a process")),
    }
}

/// Returns the number of the signal that ended a process, if one did.
pub fn exit_signal(status: ExitStatus) -> Option<i32> {
    cfg_select! {
        unix => status.signal(),
        _ => None,
    }
}

/// Returns a command that runs the current executable, even if its file has been replaced since it started.
pub fn current_exe_command() -> io::Result<Command> {
    let program = std::env::current_exe().map_err(|error| {
        io::Error::other(format!("cannot find the current executable: {error}"))
    })?;

    if cfg!(target_os = "linux") && !program.exists() {
        return Ok(Command::new(OWN_IMAGE));
    }
    Ok(Command::new(program))
}

pub fn is_root() -> bool {
    cfg_select! {
        unix => unix::geteuid().is_root(),
        _ => false,
    }
}

/// Returns a command that runs the current executable as the owner of `path`, or of its nearest ancestor that
/// exists. Returns `None` if that is root, and outside Linux.
pub fn current_exe_as_owner(path: &std::path::Path) -> Option<Command> {
    cfg_select! {
        target_os = "linux" => {
            use std::os::unix::fs::MetadataExt;

            let path = std::path::absolute(path).ok()?;
            let owner = path.ancestors().find_map(|path| path.metadata().ok())?;

            let mut command = Command::new(OWN_IMAGE);
            command.arg0("lanemesh").uid(owner.uid()).gid(owner.gid());
            (owner.uid() != 0).then_some(command)
        }
        _ => None,
    }
}

/// Makes `command` start in a process group of its own, where it does not receive the terminal's Ctrl-C.
pub fn use_own_group(command: &mut Command) {
    #[cfg(unix)]
    command.process_group(0);
    #[cfg(windows)]
    command.creation_flags(windows_sys::Win32::System::Threading::CREATE_NEW_PROCESS_GROUP);
}

/// Replaces this process with `command`. Returns only if that fails, which it always does on Windows.
pub fn exec(command: &mut Command) -> io::Error {
    cfg_select! {
        unix => command.exec(),
        _ => io::ErrorKind::Unsupported.into(),
    }
}

/// Gives the calling thread, and the threads that it starts later, about a tenth of a contended core and a
/// lower disk priority. Does nothing outside Linux, where niceness would apply to the whole process.
pub fn lower_thread_priority() -> io::Result<()> {
    #[cfg(target_os = "linux")]
    unix::nice(10)?;
    Ok(())
}

/// Asks Linux to end this process before any other if memory runs out.
pub fn prefer_for_oom_kill() {
    let _ = fs::write("/proc/self/oom_score_adj", "1000");
}

/// Raises the open-file limit as far toward `needed` as allowed. Returns the resulting limit, if there is one.
pub fn raise_open_file_limit(needed: u64) -> Option<u64> {
    cfg_select! {
        unix => {
            let mut limit = unix::getrlimit(unix::Resource::Nofile);
            if limit.current? < needed {
                limit.current = Some(limit.maximum.map_or(needed, |maximum| maximum.min(needed)));
                // A failure shows in the limit that is returned.
                let _ = unix::setrlimit(unix::Resource::Nofile, limit);
            }

            unix::getrlimit(unix::Resource::Nofile).current
        }
        _ => None,
    }
}

/// Returns the direct children of a process, whichever thread started them. The list is empty outside Linux.
pub fn children(pid: u32) -> Vec<u32> {
    let threads = fs::read_dir(format!("/proc/{pid}/task"));

    let mut children = Vec::new();
    for thread in threads.into_iter().flatten().flatten() {
        let list = fs::read_to_string(thread.path().join("children")).unwrap_or_default();
        children.extend(list.split_whitespace().flat_map(str::parse::<u32>));
    }
    children
}

/// Returns a process's resident set size (RSS).
pub fn resident_bytes(pid: u32) -> Option<u64> {
    read_number(pid, "status", "VmRSS:").map(|kib| kib * 1024)
}

/// Returns a process's proportional set size (PSS), which divides each shared page among its users.
pub fn proportional_bytes(pid: u32) -> Option<u64> {
    read_number(pid, "smaps_rollup", "Pss:").map(|kib| kib * 1024)
}

/// Returns the number of bytes that a process has caused to be written to a disk.
pub fn written_bytes(pid: u32) -> Option<u64> {
    read_number(pid, "io", "write_bytes:")
}

fn read_number(pid: u32, file: &str, label: &str) -> Option<u64> {
    let text = fs::read_to_string(format!("/proc/{pid}/{file}")).ok()?;
    let line = text.lines().find_map(|line| line.strip_prefix(label))?;
    line.split_whitespace().next()?.parse().ok()
}

/// Returns the CPU time that a process has used so far, without that of its children.
pub fn cpu_time(pid: u32) -> Option<Duration> {
    /// The length of a clock tick, as Linux reports them to user space.
    const TICK_MS: u64 = 10;

    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    // The command name in parentheses may contain any character, so parse only what follows it.
    let fields: Vec<&str> = stat.rsplit_once(')')?.1.split_whitespace().collect();

    let user: u64 = fields.get(11)?.parse().ok()?;
    let system: u64 = fields.get(12)?.parse().ok()?;
    Some(Duration::from_millis((user + system) * TICK_MS))
}
