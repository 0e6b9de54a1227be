//! The lowest layer of a lane: the replica, the providers, and the state that several tasks report into.

pub mod directory;
pub mod health;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use catalog::Locale;
use consensus::RaftStatus;
use providers::{SharedClock, SharedDisk, SharedNetwork};
use replica::{
    HqSlot, HybridClock, Identity, LaneClock, LaneTimeouts, MembershipFault, Replica, RpcClient,
    TentativeReader,
};
use storage::{Journal, StateReader};
use tokio::sync::watch;

use crate::flight::FlightRecorder;
use directory::Directory;
use health::HealthCollector;

/// This lane's copy of the store, and its links to peers and head office. Clones refer to the same ones.
#[derive(Clone)]
pub(crate) struct Core {
    pub replica: Replica,
    /// The Raft status, which shows whether the store has a quorum and whether this lane is keeping up.
    pub raft: watch::Receiver<RaftStatus>,
    /// This lane's membership fault, if any.
    pub fault: watch::Receiver<Option<MembershipFault>>,
    pub random: Arc<dyn providers::Random>,
    pub identity: Arc<Identity>,
    pub clock: SharedClock,
    /// The same clock as `clock`, with methods to correct it and to check whether it can be trusted.
    pub time: Arc<LaneClock>,
    pub network: SharedNetwork,
    pub disk: SharedDisk,
    pub journal: Journal,
    pub key: Arc<dyn ledger::LaneSigner>,
    /// The committed state, as far as this lane has applied it.
    pub state: StateReader,
    /// The committed state plus the local journal entries that are not yet committed.
    pub tentative: TentativeReader,
    pub customers: Arc<Directory>,
    /// The photos that this process has seen intact on its disk.
    pub photos: watch::Sender<BTreeSet<catalog::PhotoDigest>>,
    pub hybrid_clock: Arc<HybridClock>,
    pub rpc: Arc<RpcClient>,
    pub hq: Arc<HqSlot>,
    pub timeouts: Arc<LaneTimeouts>,
    /// What the peers have reported about syncing with head office.
    pub hq_reports: watch::Sender<sync::PeerSyncReports>,
    /// The revocations that the store lacked, as of the last report that named any.
    pub revoked_lanes: watch::Sender<Vec<ledger::Revocation>>,
    pub health: Arc<HealthCollector>,
    /// Set when the lane closes only to restart with another release.
    pub stays_unlocked: Arc<std::sync::OnceLock<()>>,
    pub flight: Arc<FlightRecorder>,
}

impl Core {
    /// Returns the end of this lane's own journal.
    pub fn own_head(&self) -> ledger::Head {
        self.journal.head(self.identity.lane)
    }

    /// Runs `work` for at most `limit`. Returns `None` if it times out.
    pub fn timeout<T>(
        &self,
        limit: Duration,
        work: impl Future<Output = T>,
    ) -> impl Future<Output = Option<T>> {
        providers::timeout(self.clock.as_ref(), limit, work)
    }

    pub fn has_quorum(&self) -> bool {
        self.raft.borrow().has_quorum
    }

    /// Whether this lane is the leader and has a quorum.
    pub fn is_leading(&self) -> bool {
        let raft = self.raft.borrow();
        raft.is_leader && raft.has_quorum
    }

    pub fn is_offline(&self) -> bool {
        self.replica.is_offline()
    }

    pub fn connected_members(&self) -> BTreeSet<providers::PeerId> {
        &self.network.connected_peers() & &self.replica.members()
    }

    pub fn locale(&self) -> Locale {
        self.replica.locale()
    }
}

/// Returns a future that completes once an entry has been stored or applied after this call.
pub(crate) fn next_entry(core: &Core) -> impl Future<Output = ()> + use<> {
    let mut stored = core.journal.subscribe();
    let mut applied = core.replica.watch_applied_index();
    stored.mark_unchanged();
    applied.mark_unchanged();
    async move {
        tokio::select! {
            biased;
            Ok(()) = stored.changed() => {}
            Ok(()) = applied.changed() => {}
            else => std::future::pending().await,
        }
    }
}

/// The result of a request.
pub type Answer<T> = Result<T, api::LaneProblem>;
