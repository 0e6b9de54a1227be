//! Restarts child processes when they fail, and this process after a panic. Both use [`RestartBackoff`].
//!
//! A panic normally ends only its own thread or task, which would leave a lane that reports no problem but
//! cannot sell. The process instead replaces itself with a new instance of the program. To the lane's data,
//! this is the same as a crash. The process id and the standard streams stay the same, so a restart needs no
//! supervisor and does not disturb one. Windows cannot replace a process, so there it exits and needs a supervisor.

use std::io::Write;
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use platform::process::{current_exe_command, exec};
use tokio::sync::watch;

use super::logs;

/// The exit code of a Rust program that panicked.
pub const PANIC_EXIT_CODE: i32 = 101;
/// The environment variable that passes the number of consecutive failures to the next instance.
const FAILURES_VARIABLE: &str = "LANEMESH_FAILURES";
/// A process that ran for this long has recovered from its earlier failures.
const RECOVERED_AFTER: Duration = Duration::from_secs(60);
const DELAY_FIRST: Duration = Duration::from_millis(250);
const DELAY_MAX: Duration = Duration::from_secs(10);

static STARTED: LazyLock<Instant> = LazyLock::new(Instant::now);

/// The number of consecutive failures of a process, which determines the delay before its next start.
#[derive(Clone, Copy, Default)]
pub struct RestartBackoff(u32);

impl RestartBackoff {
    fn inherited() -> RestartBackoff {
        let failures = std::env::var(FAILURES_VARIABLE).unwrap_or_default();
        RestartBackoff(failures.parse().unwrap_or(0))
    }

    /// Counts the failure of a process that ran for `uptime`.
    fn after_failure(self, uptime: Duration) -> RestartBackoff {
        let earlier = if uptime < RECOVERED_AFTER { self.0 } else { 0 };
        RestartBackoff(earlier.saturating_add(1))
    }

    pub fn is_persistent(self) -> bool {
        self.0 >= 5
    }

    /// Returns no delay after a single failure, and a delay that doubles with each further one.
    fn delay(self) -> Duration {
        self.0.checked_sub(2).map_or(Duration::ZERO, |doublings| {
            DELAY_MAX.min(DELAY_FIRST * (1 << doublings.min(16)))
        })
    }
}

/// The way in which one run of a child process ended.
pub enum RunOutcome<T> {
    /// The process is not started again.
    Finished(T),
    /// The process is started again at once, and its earlier failures are forgotten.
    Replaced,
    Failed,
}

/// Calls `run` until it finishes, or returns `None` once `stop` is set. Repeated failures delay the next run but
/// never end the attempts, because nobody may be there to start the register.
pub async fn keep_running<T>(
    mut stop: watch::Receiver<bool>,
    mut run: impl AsyncFnMut(RestartBackoff) -> RunOutcome<T>,
) -> Option<T> {
    let mut backoff = RestartBackoff::default();
    while !*stop.borrow() {
        let started = Instant::now();
        backoff = match run(backoff).await {
            RunOutcome::Finished(value) => return Some(value),
            RunOutcome::Replaced => RestartBackoff::default(),
            RunOutcome::Failed => backoff.after_failure(started.elapsed()),
        };

        let _ = tokio::time::timeout(backoff.delay(), stop.changed()).await;
    }
    None
}

/// Makes a panic in any thread restart this process. If the process has been failing repeatedly, this first
/// waits for the backoff delay.
pub fn restart_on_panic() {
    std::thread::sleep(RestartBackoff::inherited().delay());
    LazyLock::force(&STARTED);
    let print = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        print(panic);
        if ledger::is_panic_contained() {
            tracing::error!("an operation failed and was discarded: {panic}");
        } else {
            let thread = std::thread::current();
            let name = thread.name().unwrap_or("unnamed");
            restart_process(&format!("thread '{name}' {panic}"));
        }
    }));
}

/// Undoes [`restart_on_panic`] after the lane has closed. A worker thread that outlives the runtime panics on
/// its next timer, which must not bring back a lane that was asked to stop.
pub fn stop_restarting() {
    std::panic::set_hook(Box::new(|panic| {
        tracing::debug!("a thread ended during shutdown: {panic}");
    }));
}

/// Logs `reason` and replaces this process with a new instance. If that fails, exits so that a supervisor can
/// restart it.
pub fn restart_process(reason: &str) -> ! {
    let backoff = RestartBackoff::inherited().after_failure(STARTED.elapsed());
    let delay_ms = backoff.delay().as_millis();
    tracing::error!("restarting in {delay_ms} ms: {reason}");
    logs::flush();
    // Unlike `eprintln!`, this does not panic if the output is on a full disk.
    let _ = writeln!(std::io::stderr(), "Restarting in {delay_ms} ms.");
    // The launcher must see each failure, so that it can roll back.
    if !crate::releases::launcher::is_launched()
        && let Ok(mut command) = current_exe_command()
    {
        command.args(std::env::args_os().skip(1));
        // This returns only if it fails.
        let _ = exec(command.env(FAILURES_VARIABLE, backoff.0.to_string()));
    }
    std::process::exit(PANIC_EXIT_CODE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_delay_grows_to_a_limit_and_resets_after_a_long_run() {
        let mut backoff = RestartBackoff::default();
        let delays_ms = [0, 0, 0, 0, 0, 0, 0, 0, 0, 60, 0].map(|uptime_s| {
            backoff = backoff.after_failure(Duration::from_secs(uptime_s));
            backoff.delay().as_millis()
        });
        let expected = [0, 250, 500, 1000, 2000, 4000, 8000, 10_000, 10_000, 0, 250];
        assert_eq!(delays_ms, expected);
    }

    #[tokio::test]
    async fn a_process_is_restarted_until_it_finishes_or_is_stopped() {
        use RunOutcome::{Failed, Finished, Replaced};

        let stop = watch::Sender::new(false);
        let mut outcomes = [Failed, Failed, Replaced, Failed, Finished(7)].into_iter();
        let mut failures = Vec::new();
        let run = async |backoff: RestartBackoff| {
            failures.push(backoff.0);
            outcomes.next().unwrap()
        };
        assert_eq!(keep_running(stop.subscribe(), run).await, Some(7));
        assert_eq!(failures, [0, 1, 2, 0, 1]);

        let run = async |_| {
            assert!(!stop.send_replace(true), "it was started after the stop");
            Failed::<()>
        };
        assert_eq!(keep_running(stop.subscribe(), run).await, None);
    }
}
