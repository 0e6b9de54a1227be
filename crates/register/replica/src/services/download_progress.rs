//! Tracks the downloads that are running.

use std::collections::BTreeMap;

use ledger::{LaneId, Seq};
use parking_lot::Mutex;

/// The downloads of entries that are known to exist.
#[derive(Default)]
pub struct Downloads(Mutex<BTreeMap<LaneId, Progress>>);

#[derive(Default)]
pub struct Progress {
    pub running: usize,
    /// The entry that the last download failed to get. A retry counts as progress only once it has that entry.
    pub stalled_at: Option<Seq>,
}

/// Counts a download as running until it ends or is canceled.
pub struct RunningDownload<'a>(&'a Downloads, LaneId);

impl Drop for RunningDownload<'_> {
    fn drop(&mut self) {
        self.0.with(self.1, |progress| progress.running -= 1);
    }
}

impl Downloads {
    pub fn with<T>(&self, lane: LaneId, access: impl FnOnce(&mut Progress) -> T) -> T {
        access(self.0.lock().entry(lane).or_default())
    }

    pub fn begin(&self, lane: LaneId) -> RunningDownload<'_> {
        self.with(lane, |progress| progress.running += 1);
        RunningDownload(self, lane)
    }

    pub fn is_making_progress(&self, journal: &storage::Journal) -> bool {
        self.0.lock().iter().any(|(lane, progress)| {
            progress.running > 0 && progress.stalled_at != Some(journal.head(*lane).next_seq)
        })
    }
}
