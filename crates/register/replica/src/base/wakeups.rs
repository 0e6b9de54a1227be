//! Paces a background task, so that it runs soon after a change and not at all while the lane is idle.

use std::time::Duration;

use providers::{SharedClock, next_tick};
use tokio::sync::watch;

/// A subscription to changes in the journals, the committed state, the Raft group, the links to peers, the upload
/// status and the minute on the clock.
pub struct Wakeups {
    pub(crate) clock: SharedClock,
    pub(crate) changes: watch::Receiver<()>,
}

impl Wakeups {
    /// Waits for a change that this subscription has not seen yet.
    pub async fn changed(&mut self) {
        if self.changes.changed().await.is_err() {
            std::future::pending().await
        }
    }

    /// Waits for the task's next turn, which comes at most once per `interval`. A task that has unfinished work
    /// gets every turn, and any other only the turn after a change.
    pub async fn next_turn(&mut self, interval: Duration, has_work: bool) {
        if !has_work {
            self.changed().await;
        }
        next_tick(self.clock.as_ref(), interval).await;
        self.changes.mark_unchanged();
    }
}
