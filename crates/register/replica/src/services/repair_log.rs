//! The record of recent repairs and restarts.

use parking_lot::Mutex;
use providers::SharedDisk;
use serde::{Deserialize, Serialize};
use storage::{StorageError, read_checked, write_checked};

const REPAIRS_FILE: &str = "repairs.json";
const REPAIRS_KEPT: usize = 20;
/// How long a repair is shown as a warning.
const SHOWN_FOR_MS: u64 = 12 * 60 * 60 * 1000;
/// The most restarts in one window. If restarting does not help, the lane sells as well as it can in between.
const RESTARTS_MAX: usize = 5;
/// The pause between restarts of a stopped Raft node, which doubles with each one.
const RESTART_PAUSE_MS: u64 = 2_000;
const RESTART_WINDOW_MS: u64 = 10 * 60 * 1000;

#[derive(Default, Serialize, Deserialize)]
struct History {
    /// The time and description of each repair, newest first.
    repairs: Vec<(u64, String)>,
    restarts_ms: Vec<u64>,
}

/// The lane's recent repairs, and the damage that the scrubber has found.
pub struct RepairLog {
    disk: SharedDisk,
    history: Mutex<History>,
    pub found: Mutex<Option<StorageError>>,
}

impl RepairLog {
    pub fn open(disk: &SharedDisk) -> RepairLog {
        // Losing the history of repairs must not prevent the start of a lane whose disk is failing.
        let bytes = read_checked(&**disk, REPAIRS_FILE).ok().flatten();
        let history = serde_json::from_slice(&bytes.unwrap_or_default());
        RepairLog {
            disk: disk.clone(),
            history: Mutex::new(history.unwrap_or_default()),
            found: Mutex::default(),
        }
    }

    fn save(&self, history: &History) {
        let bytes = serde_json::to_vec(history).expect("plain data always encodes");
        if let Err(error) = write_checked(&*self.disk, REPAIRS_FILE, &bytes) {
            tracing::warn!(%error, "failed to save the list of repairs");
        }
    }

    pub fn record(&self, now_ms: u64, description: String) {
        tracing::warn!("repaired: {description}");
        let mut history = self.history.lock();
        history
            .repairs
            .retain(|(_, earlier)| *earlier != description);
        history.repairs.insert(0, (now_ms, description));
        history.repairs.truncate(REPAIRS_KEPT);
        self.save(&history);
    }

    /// Describes the recent repairs, if there were any.
    pub fn recent(&self, now_ms: u64) -> Option<String> {
        let history = self.history.lock();
        let recent =
            (history.repairs.iter()).filter(|(at_ms, _)| at_ms.abs_diff(now_ms) < SHOWN_FOR_MS);
        let recent: Vec<&str> = recent.map(|(_, text)| text.as_str()).collect();
        (!recent.is_empty()).then(|| recent.join(". "))
    }

    /// Whether the last restart was long enough ago. A disk that fails for a few seconds must not use up all restarts.
    pub fn has_backed_off(&self, now_ms: u64) -> bool {
        let history = self.history.lock();
        let pause_ms = RESTART_PAUSE_MS << history.restarts_ms.len().min(RESTARTS_MAX);
        history
            .restarts_ms
            .last()
            .is_none_or(|at_ms| at_ms.abs_diff(now_ms) >= pause_ms)
    }

    pub fn claim_restart(&self, now_ms: u64) -> bool {
        let mut history = self.history.lock();
        (history.restarts_ms).retain(|at_ms| at_ms.abs_diff(now_ms) < RESTART_WINDOW_MS);
        let is_allowed = history.restarts_ms.len() < RESTARTS_MAX;
        if is_allowed {
            history.restarts_ms.push(now_ms);
            self.save(&history);
        }
        is_allowed
    }
}
