//! Opens and validates the data directory.
//!
//! If running with this data or this release would produce wrong totals or entries, startup fails with an
//! error that explains what to do.

pub mod join;
pub mod journal;
pub mod restore;
pub mod succession;

use std::sync::Arc;

use ledger::SuccessionCause;
use storage::{Journal, StateDb};

use crate::base::clock::{LaneClock, last_event_time_ms};
use crate::base::error::LaneError;
use crate::base::identity::Identity;
use crate::directory::succession::{doubt_identity, evidence, read_doubt};
use crate::services::host::ReplicaDeps;

/// A lane's opened and validated data directory.
pub struct DataDir {
    pub identity: Identity,
    pub journal: Journal,
    pub state: StateDb,
    pub time: Arc<LaneClock>,
}

impl DataDir {
    pub async fn open(parts: &ReplicaDeps) -> Result<DataDir, LaneError> {
        let disk = &parts.providers.disk;
        let identity = Identity::read(disk)?;
        if read_doubt(disk, identity.lane)?.is_some() {
            return Err(LaneError::IdentityDoubted);
        }
        restore::discard_unfinished_restore(disk)?;

        let (state, state_damaged) = StateDb::open(disk.clone())?;
        state_damaged.inspect(|quarantined| quarantined.leave_note(&**disk));
        let store = state.reader.view(|store| store.cluster_version())?;
        let supports = parts.supports;
        if supports < store {
            // This release cannot read newer entries, so its totals would differ from the other lanes'.
            return Err(LaneError::Outdated { supports, store });
        }
        storage::allow_migrations(&**disk, store)?;

        let (journal, _) = Journal::open(disk.clone(), identity.store)?;
        let mut dir = DataDir {
            time: LaneClock::new(parts.providers.clock.clone(), None),
            identity,
            journal,
            state,
        };

        Box::pin(journal::rebuild_if_needed(parts, &mut dir)).await?;
        if Box::pin(evidence::is_overtaken(parts, &mut dir)).await? {
            doubt_identity(disk, SuccessionCause::Overtaken)?;
            return Err(LaneError::IdentityDoubted);
        }

        let last_ms = last_event_time_ms(&dir.journal, dir.identity.lane)?;
        dir.time = LaneClock::new(parts.providers.clock.clone(), last_ms);
        Ok(dir)
    }
}
