//! The calls with which the program updates a running lane.

use std::time::Duration;

use ledger::{Fact, UpdateProblem};

use crate::Lane;

impl Lane {
    /// Returns the time since anyone last used the register.
    pub fn idle_time(&self) -> Duration {
        self.idle_lock.idle_time()
    }

    /// Keeps the cashier signed in through [`Lane::close`], so that scans made during a restart are sold.
    pub fn stay_unlocked_at_close(&self) {
        self.core.stays_unlocked.get_or_init(|| ());
    }

    /// Sets the status that the back office and head office show for this lane's release.
    pub fn set_release_status(&self, status: wire::ReleaseStatus) {
        *self.core.health.release_status.lock() = status;
    }

    /// Raises an exception. Fails if the journal cannot be written.
    pub async fn report_failed_update(
        &self,
        release: String,
        problem: UpdateProblem,
    ) -> Result<(), String> {
        let facts = vec![Fact::UpdateFailed { release, problem }];
        self.register.append_and_flush(facts).await.map(drop)
    }
}
