//! Repairs damaged files without a person, and reports the repairs afterward.
//!
//! `storage` corrects a damaged byte or small file as it reads it. A database with worse damage makes the lane
//! ask for a restart, which quarantines the file. The lane then rebuilds it and keeps its number.

pub mod divergence;
pub mod raft_log;
mod scrub;

use std::time::Duration;

use providers::SharedDisk;
use storage::StorageError;

use crate::base::error::LaneError;
use crate::base::tasks::Tasks;
use crate::context::Core;

/// Holds the lane's next sequence number from a clean shutdown until the next start.
pub const END_FILE: &str = "journal.end";
const POLL_INTERVAL: Duration = Duration::from_secs(1);

impl Core {
    /// Returns damage that only a restart can repair.
    pub(crate) fn unrepaired_damage(&self) -> Option<StorageError> {
        (self.journal.first_damage())
            .or_else(|| self.state.first_damage())
            .or_else(|| self.customers.first_damage())
            .or_else(|| self.consensus.first_corruption())
            .or_else(|| self.repairs.found.lock().clone())
    }
}

/// Starts the repair tasks.
pub fn start(core: &Core, tasks: &mut Tasks) {
    scrub::collect_notes(core);
    tasks.spawn(scrub::run(core.clone()));
}

/// Whether a lane that failed to start has found damage that its next start can repair.
pub fn is_repair_pending(disk: &SharedDisk, error: &LaneError) -> bool {
    match error {
        LaneError::IdentityDoubted => true,
        LaneError::Outdated { .. } => false,
        _ => (scrub::DATABASES.iter()).any(|file| storage::is_suspect(&**disk, file)),
    }
}

/// Completes with the reason once the lane has to be closed and started again to repair a database.
pub async fn restart_needed(core: &Core) -> String {
    let mut wakeups = core.wakeups();
    loop {
        let is_broken =
            core.unrepaired_damage().is_some() || core.consensus.fatal_error().is_some();
        if !is_broken {
            wakeups.changed().await;
        }
        core.clock.sleep(POLL_INTERVAL).await;

        if let Some(damage) = core.unrepaired_damage()
            && core.repairs.claim_restart(core.clock.wall_ms())
        {
            return damage.to_string();
        }

        if let Some(reason) = core.consensus.fatal_error()
            && core.repairs.has_backed_off(core.clock.wall_ms())
            && core.repairs.claim_restart(core.clock.wall_ms())
        {
            return reason;
        }
    }
}
