//! One lane's replica of its store: membership, epochs, replication, tentative state, history and repair.
//!
//! The rest of the lane uses it through [`Replica`], and serves it through [`OwnJournal`], [`Application`] and
//! [`SegmentBackups`]. It reaches the outside world only through the provider traits.

mod clock;
mod close;
mod cluster;
mod handle;
mod head_office;
mod history;
mod host;
mod identity;
#[cfg(test)]
mod manual_clock;
mod repair;
mod replication;
mod restore;
mod start;
mod store_time;
mod succession;
mod tentative;
mod timeouts;

use std::sync::Arc;
use std::time::Duration;

use catalog::{Locale, Reference};
use consensus::{Consensus, ConsensusError};
use ledger::{Incarnation, StoreView, TableError};
use parking_lot::Mutex;
use providers::{DiskError, Random, SharedClock, SharedDisk, SharedNetwork};
use storage::{CustomerDb, Journal, StateReader, StorageError};

pub use clock::{LaneClock, Witness};
pub use cluster::custody::CustodyStatus;
pub use cluster::heartbeat::MembershipFault;
pub use cluster::invitation::{InvitationCode, VALID_FOR_MINUTES as INVITATION_MINUTES};
pub use cluster::join::{JoinDeps, JoinError, join, reset_for_rejoin};
pub use cluster::propose::ProposeFailure;
pub use cluster::rpc_client::{RpcClient, RpcError};
pub use handle::{Host, OpenedReplica, Replica};
pub use head_office::{EnrollAttempt, EnrollError, HqConnector, HqSlot, HqSync, HqTarget};
pub use history::receipts::SealedReceiptCache;
pub use host::{Application, OwnJournal, PRINT_QUEUE_FILE, SECRET_FILES, SegmentBackups};
pub use identity::{Identity, IdentityError, LANE_FILE};
pub use repair::is_repair_pending;
pub use replication::flush_signal::{FlushSignal, is_deferrable};
pub use replication::hybrid_clock::HybridClock;
pub use replication::journal_mirror::{ReplicaWatch, has_majority_of_copies};
pub use replication::signed_entries::sign_before_rejoin;
pub use restore::{
    RestoreDeps, RestoreError, check_restorable, discard_unfinished_restore, restore_store,
};
pub use start::{ReplicaDeps, Tasks};
pub use store_time::StoreTime;
pub use succession::{appoint_successor, doubt_identity, is_identity_doubted};
pub use tentative::pending_changes::PendingChanges;
pub use tentative::{LaneTables, TentativeReader};
pub use timeouts::LaneTimeouts;

use cluster::address_book::AddressBook;
use cluster::incarnations::IncarnationRegistry;
use cluster::propose::Proposer;

/// How long a manager's command may wait to be committed.
pub const MANAGER_TIMEOUT: Duration = Duration::from_secs(15);

#[derive(Debug, thiserror::Error)]
pub enum LaneError {
    #[error(transparent)]
    Identity(#[from] IdentityError),
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error(transparent)]
    Storage(#[from] StorageError),
    #[error(transparent)]
    Consensus(#[from] ConsensusError),
    #[error("the journal of this lane cannot be read: {0}")]
    Entry(#[from] ledger::EntryError),
    #[error(transparent)]
    Table(#[from] TableError),
    #[error("this lane cannot keep its number, and continues as a new lane. Its sales are kept")]
    IdentityDoubted,
    #[error(
        "store.db and its snapshot are both damaged, and the store has no other lane. Its sales are \
         kept, and `lanemesh export` can read them. Run `lanemesh restore` with a new directory"
    )]
    StateLost,
    #[error(
        "this lane runs an older release than its store: it supports version {supports}, \
         but the store uses version {store}. Nothing was changed. Install the same release \
         as on the other lanes and start it again; its sales are kept"
    )]
    Outdated { supports: u16, store: u16 },
}

impl From<LaneError> for api::LaneProblem {
    fn from(error: LaneError) -> Self {
        Self::unavailable(i18n::details(error.to_string()))
    }
}

/// The services shared by the replica's tasks. Clones refer to the same services.
#[derive(Clone)]
struct Core {
    identity: Arc<Identity>,
    /// Identifies this process. A process started from a clone of the disk has a different incarnation.
    incarnation: Incarnation,
    clock: SharedClock,
    /// The same clock as `clock`, with methods to correct it and to check whether it can be trusted.
    time: Arc<clock::LaneClock>,
    network: SharedNetwork,
    disk: SharedDisk,
    journal: Journal,
    key: Arc<dyn ledger::LaneSigner>,
    peer_orders: Arc<cluster::peer_order::PeerOrders>,
    /// A cache of the keys that verify replicas.
    lane_keys: Arc<Mutex<ledger::LaneKeys>>,
    downloads: Arc<replication::backfill::Downloads>,
    /// The committed state, as far as this lane has applied it.
    state: StateReader,
    /// The committed state plus the local journal entries that are not yet committed.
    tentative: TentativeReader,
    customers: CustomerDb,
    hybrid_clock: Arc<HybridClock>,
    rpc: Arc<RpcClient>,
    router: Arc<cluster::relay::Router>,
    repairs: Arc<repair::RepairLog>,
    custody: Arc<cluster::custody::Custody>,
    hq: Arc<head_office::HqSlot>,
    hq_connector: Arc<dyn HqConnector>,
    address_book: Arc<AddressBook>,
    incarnations: Arc<IncarnationRegistry>,
    consensus: Consensus,
    proposer: Proposer,
    timeouts: Arc<LaneTimeouts>,
    backups: Arc<dyn SegmentBackups>,
}

impl Core {
    /// Returns the store's locale, or the default if the state cannot be read.
    fn locale(&self) -> Locale {
        let locale = self
            .tentative
            .read(|tables| StoreView::new(tables).settings().locale());
        locale.unwrap_or_default()
    }
}

/// Generates a random id for this process. The id distinguishes this process from one started from a clone of
/// its disk.
fn new_incarnation(random: &dyn Random) -> Incarnation {
    let mut bytes = [0; 8];
    random.fill(&mut bytes);
    Incarnation(u64::from_be_bytes(bytes))
}
