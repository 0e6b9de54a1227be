//! Opens and validates the data directory.
//!
//! If running with this data or this release would produce wrong totals or entries, startup fails with an
//! error that explains what to do.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use consensus::LogLimits;
use ledger::StoreView;
use providers::{AbortHandle, Discovery, Providers};
use storage::{Journal, StateDb, StateReader};

use crate::clock::{LaneClock, last_event_time_ms};
use crate::replication::fork_rescue;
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
            parent.handles().push(handle.clone());
        }
        self.handles().push(handle);
    }

    /// Returns a group whose tasks can be aborted separately, and are also aborted with this group's.
    pub fn subgroup(&self) -> Tasks {
        Tasks {
            handles: Arc::default(),
            parent: Some(Box::new(self.clone())),
        }
    }

    pub fn abort_all(&self) {
        self.handles().iter().for_each(AbortHandle::abort);
    }

    fn handles(&self) -> MutexGuard<'_, Vec<AbortHandle>> {
        self.handles.lock().unwrap_or_else(PoisonError::into_inner)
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
        refuse_lost_journal(&dir.identity, &dir.journal, &reader)?;
        let last_ms = last_event_time_ms(&dir.journal, dir.identity.lane)?;
        dir.time = LaneClock::new(parts.providers.clock.clone(), last_ms);
        Ok(dir)
    }
}

/// Refuses to start if the journal lacks entries that the store already has. The lane would otherwise reuse
/// their sequence numbers.
fn refuse_lost_journal(
    identity: &Identity,
    journal: &Journal,

    state: &StateReader,
) -> Result<(), LaneError> {
    let applied = state.read(|tables| StoreView::new(tables).lane(identity.lane))??;
    let applied_next = applied.as_ref().map_or(1, |record| record.head.next_seq);
    let held_next = journal.head(identity.lane).next_seq;
    if held_next < applied_next {
        let reason = format!(
            "its journal ends at entry {}, but the store has its entries up to {}",
            held_next - 1,
            applied_next - 1
        );
        return Err(LaneError::Damaged { reason });
    }
    if let Some(applied) = applied
        && fork_rescue::has_foreign_entries(journal, identity.lane, applied.head)?
    {
        let reason = format!(
            "the store's entry {} for this lane differs from its journal: another machine \
             worked with a copy of this disk",
            applied.head.next_seq - 1
        );
        return Err(LaneError::Damaged { reason });
    }
    Ok(())
}

/// Refuses to start if this release is older than the store's cluster version. An older release cannot read
/// newer entries, so its totals would differ from the other lanes'.
fn refuse_older_release(supports: u16, state: &StateReader) -> Result<(), LaneError> {
    let store = state.read(|tables| StoreView::new(tables).cluster_version())??;
    if supports < store {
        Err(LaneError::Outdated { supports, store })
    } else {
        Ok(())
    }
}
