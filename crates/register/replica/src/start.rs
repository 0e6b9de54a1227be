//! Opens and validates the data directory.
//!
//! If running with this data or this release would produce wrong totals or entries, startup fails with an
//! error that explains what to do.

use std::sync::Arc;

use consensus::LogLimits;
use ledger::SuccessionCause;
use parking_lot::Mutex;
use providers::{AbortHandle, Discovery, Providers};
use storage::{Journal, StateDb, StateReader};

use crate::clock::{LaneClock, last_event_time_ms};
use crate::succession::{doubt_identity, evidence, read_doubt};
use crate::{HqConnector, Identity, LaneError, LaneTimeouts, SegmentBackups};

/// The dependencies needed to open a replica.
#[derive(Clone)]
pub struct ReplicaDeps {
    pub providers: Providers,
    pub discovery: Arc<dyn Discovery>,
    pub hq: Arc<dyn HqConnector>,
    pub key: Arc<dyn ledger::LaneSigner>,
    pub log_limits: LogLimits,
    pub timeouts: LaneTimeouts,
    /// The newest supported cluster version.
    pub supports: u16,
    pub backups: Arc<dyn SegmentBackups>,
}

/// The background tasks that run until the lane closes. Clones share the list.
#[derive(Clone, Default)]
pub struct Tasks {
    handles: Arc<Mutex<Vec<AbortHandle>>>,
    parent: Option<Box<Tasks>>,
}

impl Tasks {
    pub fn spawn(&mut self, task: impl Future<Output = ()> + Send + 'static) {
        let handle = providers::spawn(Box::pin(task)).abort_handle();
        if let Some(parent) = &self.parent {
            parent.handles.lock().push(handle.clone());
        }
        self.handles.lock().push(handle);
    }

    /// Returns a group whose tasks can be aborted separately, and are also aborted with this group's.
    pub fn subgroup(&self) -> Tasks {
        Tasks {
            handles: Arc::default(),
            parent: Some(Box::new(self.clone())),
        }
    }

    pub fn abort_all(&self) {
        self.handles.lock().iter().for_each(AbortHandle::abort);
    }
}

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
        crate::discard_unfinished_restore(disk)?;

        let (journal, _) = Journal::open(disk.clone(), identity.store)?;
        let (state, state_damaged) = StateDb::open(disk.clone())?;
        state_damaged.inspect(|quarantined| quarantined.leave_note(&**disk));
        let reader = state.reader();
        refuse_older_release(parts.supports, &reader)?;
        let mut dir = DataDir {
            time: LaneClock::new(parts.providers.clock.clone(), Default::default()),
            identity,
            journal,
            state,
        };

        Box::pin(crate::repair::journal::rebuild_if_needed(parts, &mut dir)).await?;
        if Box::pin(evidence::is_overtaken(parts, &mut dir)).await? {
            doubt_identity(disk, SuccessionCause::Overtaken)?;
            return Err(LaneError::IdentityDoubted);
        }

        let last_ms = last_event_time_ms(&dir.journal, dir.identity.lane)?;
        dir.time = LaneClock::new(parts.providers.clock.clone(), last_ms);
        Ok(dir)
    }
}

/// Refuses to start if this release is older than the store's cluster version. An older release cannot read
/// newer entries, so its totals would differ from the other lanes'.
fn refuse_older_release(supports: u16, state: &StateReader) -> Result<(), LaneError> {
    let store = state.view(|store| store.cluster_version())?;
    if supports < store {
        Err(LaneError::Outdated { supports, store })
    } else {
        Ok(())
    }
}
