//! Signed updates that cannot strand a store (P16).
//!
//! Three processes share the folder `DIR.releases`, next to a lane's data directory:
//!
//! - The updater ([`fetch`]) verifies a release and *stages* it.
//! - The lane ([`schedule`]) switches to the staged release between sales, which starts its *trial*.
//! - The [`launcher`] runs the current release, and rolls back if it keeps failing.
//!
//! Invariants:
//!
//! - A program is durable before the state names it, and the state is replaced atomically. If either is missing
//!   or the state is unreadable, the packaged program runs.
//! - During a trial, the lane announces the previous release's cluster version. No format can change until the
//!   trial has durably ended, so a rollback never touches data.
//! - Updates never replace the launcher, so [`State`] is frozen. A later release keeps any additions in other files.

pub mod fetch;
pub mod launcher;
pub mod schedule;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use catalog::Settings;
use ledger::{CLUSTER_VERSION, UpdateProblem};
use platform::files;
use semver::Version;
use serde::{Deserialize, Serialize};

use crate::production::RELEASE_VERSION;
use launcher::Part;

/// This build's version, commit and date.
pub const BUILD: &str = concat!(env!("CARGO_PKG_VERSION"), " (", env!("LANEMESH_BUILD"), ")");

const STATE_FILE: &str = "state.json";
/// A copy of the store's `release` setting, which the updater can read while the lane is down.
const SETTING_FILE: &str = "setting";
/// Locked while the window needs the lane's directory for a recovery.
const RECOVERY_LOCK: &str = "recovery.lock";
/// The number of failed starts in a row after which a release is abandoned.
const STARTS_MAX: u32 = 3;
/// The number of refused files that are reported until the setting changes.
const REFUSALS_MAX: usize = 100;

/// Returns the length of a minute for all schedules and timeouts. Tests shorten it, which only debug builds allow.
fn minute() -> Duration {
    match std::env::var("LANEMESH_UPDATE_MINUTE_MS").map(|text| text.parse()) {
        Ok(Ok(ms)) if cfg!(debug_assertions) => Duration::from_millis(ms),
        _ => Duration::from_secs(60),
    }
}

fn own_version() -> Version {
    RELEASE_VERSION.parse().expect("Cargo checks the version")
}

/// The releases of one register. A version of `None` stands for the packaged program.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct State {
    current: Option<Version>,
    /// The release of the window. It follows `current` once that release's lane works.
    window: Option<Version>,
    staged: Option<Version>,
    /// Whether someone is waiting for the staged release.
    is_urgent: bool,
    /// The site's stable release, when it was last seen.
    stable: Option<Version>,
    trial: Option<Trial>,
    /// The cluster version that the lane last announced outside a trial.
    supports: Option<u16>,
    /// The number of starts that ended in neither a long run nor a clean stop.
    starts: BTreeMap<Part, u32>,
    /// The time that the lane's last successful start took.
    #[serde(default)]
    startup: Duration,
    failures: Vec<(Version, UpdateProblem)>,
    /// The number of `failures` that are in the journal.
    reported: usize,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Trial {
    /// The last release that passed its trial, or the packaged one.
    previous: Version,
    /// Whether the previous release could no longer start.
    is_rescue: bool,
    /// The days on which the store has sold since the switch.
    days: BTreeSet<model::BusinessDay>,
}

impl State {
    fn version(&self) -> Version {
        self.current.clone().unwrap_or_else(own_version)
    }

    fn previous(&self) -> Option<&Version> {
        self.trial.as_ref().map(|trial| &trial.previous)
    }

    /// Returns the newer releases that have failed on this register.
    fn rolled_back(&self) -> impl Iterator<Item = &Version> {
        self.failures.iter().filter_map(|(version, problem)| {
            (*problem == UpdateProblem::RolledBack && *version > self.version()).then_some(version)
        })
    }

    /// Returns whether the current release keeps failing, with none to go back to.
    fn is_stranded(&self) -> bool {
        self.trial.is_none() && self.starts.values().any(|&starts| starts >= STARTS_MAX)
    }

    /// Returns whether the way to the release `chosen` starts by going back.
    fn must_go_back(&self, chosen: &Version) -> bool {
        let is_reachable = |trial: &Trial| !trial.is_rescue && trial.previous <= *chosen;
        *chosen < self.version() && self.trial.as_ref().is_some_and(is_reachable)
    }

    /// Makes the staged release the current one, on trial.
    fn switch(&mut self) {
        let Some(staged) = self.staged.take() else {
            return;
        };

        self.supports.get_or_insert(CLUSTER_VERSION);
        self.trial = Some(Trial {
            previous: self.previous().cloned().unwrap_or(self.version()),
            is_rescue: self.is_stranded(),
            days: BTreeSet::new(),
        });
        self.current = Some(staged);
        self.starts.clear();
    }

    fn go_back(&mut self) {
        if let Some(trial) = self.trial.take() {
            self.current = Some(trial.previous);
            self.starts.clear();
        }
    }

    /// Counts a start before it happens, so that a release that freezes the computer is counted too. A release
    /// that has had all its attempts is abandoned, if there is another.
    fn count_start(&mut self, part: Part) {
        if part == Part::Window && self.window != self.current {
            return;
        }

        if self.starts.get(&part) >= Some(&STARTS_MAX) {
            if self.trial.is_some() {
                self.failures
                    .push((self.version(), UpdateProblem::RolledBack));
                self.go_back();
            } else {
                // This release fails too, so the ones that were rolled back may not have been at fault.
                self.failures.clear();
                self.reported = 0;
                self.switch();
            }

            // A window that works is kept until its lane is back, because it holds the scans.
            if part == Part::Window {
                self.window.clone_from(&self.current);
            }
        }

        *self.starts.entry(part).or_default() += 1;
    }

    /// Returns how long a process may be silent, or `None` if it may take any time to start.
    fn patience(&self, has_worked: bool) -> Option<Duration> {
        match (&self.trial, has_worked) {
            (Some(_), true) => Some(minute()),
            // A large store on a slow computer starts slowly under any release.
            (Some(_), false) => Some(minute() + self.startup.min(minute() * 5) * 2),
            (None, true) => Some(minute() * 2),
            // This is enough for a repair.
            (None, false) => self.staged.is_some().then(|| minute() * 30),
        }
    }

    /// Forgets the starts before this boot. Only a release on trial is suspected of freezing the computer.
    fn forgive_power_cuts(&mut self, part: Part) {
        if self.trial.is_none() {
            self.starts.remove(&part);
        }
    }

    fn record_refusal(&mut self, version: &Version, problem: UpdateProblem) {
        let failure = (version.clone(), problem);
        if self.failures.len() < REFUSALS_MAX && !self.failures.contains(&failure) {
            self.failures.push(failure);
        }
    }
}

/// The folder that holds a lane's releases.
#[derive(Clone)]
pub struct Releases(PathBuf);

impl Releases {
    pub fn of_lane(dir: &Path) -> Releases {
        Releases(dir.with_added_extension("releases"))
    }

    /// Returns the current release's program, unless that is the packaged one.
    pub fn current_program(&self) -> Option<PathBuf> {
        self.installed(self.state().current.as_ref())
    }

    /// Returns a release's program, if it exists and is newer than this one.
    fn installed(&self, version: Option<&Version>) -> Option<PathBuf> {
        let version = version?;
        let program = self.0.join(version.to_string()).join("lanemesh");
        (*version > own_version() && program.exists()).then_some(program)
    }

    /// Falls back to this program if the current release is missing, or is no newer than this one. Only the packaged
    /// program may call this.
    fn forget_unusable(&self, state: &mut State) {
        if self.installed(state.current.as_ref()).is_none() {
            state.current = None;
            state.trial = None;
        }
        for version in [&mut state.staged, &mut state.window] {
            version.take_if(|version| self.installed(Some(version)).is_none());
        }
    }

    /// Returns the cluster version that a starting lane must announce.
    pub fn supported_cluster_version(&self) -> u16 {
        let state = self.state();
        match (state.trial, state.supports) {
            (Some(_), Some(held)) => held.min(CLUSTER_VERSION),
            _ => CLUSTER_VERSION,
        }
    }

    pub fn is_on_trial(&self) -> bool {
        self.state().trial.is_some()
    }

    /// Gives up the previous release, if there is one.
    pub fn end_trial(&self) -> io::Result<()> {
        if self.is_on_trial() {
            self.change(|state| state.trial = None)?;
        }
        Ok(())
    }

    pub fn status(&self) -> wire::ReleaseStatus {
        let state = self.state();
        let date = env!("LANEMESH_BUILD").split_once(' ');
        let previous = state.previous().filter(|it| state.must_go_back(it));

        wire::ReleaseStatus {
            date: date.and_then(|(_, date)| date.parse().ok()),
            previous: previous.map(Version::to_string),
            staged: state.staged.as_ref().map(Version::to_string),
            rolled_back: state.rolled_back().max().map(Version::to_string),
        }
    }

    fn setting(&self) -> String {
        // This is a copy of the store's setting, which a running lane rewrites before it switches releases.
        let text = fs::read_to_string(self.0.join(SETTING_FILE));
        text.unwrap_or_else(|_| Settings::STABLE_RELEASE.to_owned())
    }

    /// Returns the version that the store has chosen, or `None` if it follows the stable release.
    fn pinned(&self) -> Option<Version> {
        self.setting().trim().parse().ok()
    }

    fn state(&self) -> State {
        // The launcher must start some release, so an unreadable state is rebuilt like a damaged one.
        let bytes = fs::read(self.0.join(STATE_FILE)).unwrap_or_default();
        serde_json::from_slice(&bytes).unwrap_or_else(|_| {
            // The data may need the newest program, which was verified when it arrived.
            let complete = self
                .versions()
                .filter(|it| self.installed(Some(it)).is_some());
            State {
                staged: complete.max(),
                ..State::default()
            }
        })
    }

    /// Returns the versions that have a folder.
    fn versions(&self) -> impl Iterator<Item = Version> {
        let entries = fs::read_dir(&self.0).into_iter().flatten().flatten();
        entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok())
    }

    /// Changes the state durably, excluding other processes in the meantime.
    fn change(&self, change: impl FnOnce(&mut State)) -> io::Result<()> {
        let _lock = self.lock("state.lock")?;
        let before = self.state();
        let mut state = before.clone();
        change(&mut state);

        if state == before {
            return Ok(());
        }
        let bytes = serde_json::to_vec_pretty(&state)?;
        replace(&self.0, STATE_FILE, &mut &bytes[..], files::private_file())
    }

    /// Makes the launcher end a lane that is not working, and hold back the next one, until the file is dropped.
    pub fn begin_recovery(&self) -> io::Result<File> {
        self.lock(RECOVERY_LOCK)
    }

    fn is_recovering(&self) -> bool {
        File::open(self.0.join(RECOVERY_LOCK)).is_ok_and(|file| file.try_lock_shared().is_err())
    }

    fn lock(&self, name: &str) -> io::Result<File> {
        create_dir(&self.0)?;
        let file = files::private_file().open(self.0.join(name))?;
        file.lock()?;
        Ok(file)
    }
}

fn create_dir(dir: &Path) -> io::Result<()> {
    if dir.exists() {
        return Ok(());
    }

    fs::create_dir_all(dir)?;
    files::sync_dir(&dir.join(".."))
}

/// Writes a file atomically and durably.
fn replace(
    dir: &Path,
    name: &str,
    contents: &mut dyn Read,
    mut options: fs::OpenOptions,
) -> io::Result<()> {
    create_dir(dir)?;
    let partial = dir.join(format!("{name}.partial"));
    let mut file = options.truncate(true).open(&partial)?;
    io::copy(contents, &mut file)?;
    file.sync_all()?;
    drop(file);

    fs::rename(partial, dir.join(name))?;
    files::sync_dir(dir)
}

/// Tells the launcher that this process works.
fn send_heartbeat() {
    // If the launcher is gone, this process is about to stop.
    let _ = writeln!(io::stdout(), "{}", launcher::HEARTBEAT);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failing_release_is_left_for_the_best_other_one() {
        // A digit stages that version, `s` switches, `h` is the lane's heartbeat and `e` ends the trial. `l` and `w`
        // are starts of the lane and the window, and `b` is a boot. The result is the lane's version, the window's,
        // and the failures.
        let cases = [
            ("2shlll", (2, 2, 0)),
            ("2shllll", (1, 2, 1)),
            ("2shwwww", (1, 1, 1)),
            ("2swwwww", (2, 1, 0)),
            ("2sh3shllllh", (1, 1, 1)),
            ("2shellllll", (2, 2, 0)),
            ("2shellll3l", (3, 2, 0)),
            ("2shewww3w", (3, 3, 0)),
            ("2slllllll", (1, 1, 0)),
            ("2shelblblb3l", (2, 2, 0)),
            ("2shlblblbl", (1, 2, 1)),
        ];
        for (steps, expected) in cases {
            let mut state = State::default();
            for step in "1she".chars().chain(steps.chars()) {
                match step {
                    's' => state.switch(),
                    'h' => state.window = state.current.clone(),
                    'e' => state.trial = None,
                    'b' => state.forgive_power_cuts(Part::Lane),
                    'l' => state.count_start(Part::Lane),
                    'w' => state.count_start(Part::Window),
                    digit => state.staged = format!("{digit}.0.0").parse().ok(),
                }
            }

            let found = (
                state.version().major,
                state.window.unwrap().major,
                state.failures.len(),
            );
            assert_eq!(found, expected, "{steps}");
        }
    }
}
