//! One lane's replica of its store: membership, epochs, replication, tentative state, history and repair.
//!
//! The rest of the lane uses it through [`Replica`], and serves it through [`OwnJournal`], [`Application`] and
//! [`SegmentBackups`]. It reaches the outside world only through the provider traits.
//!
//! The modules form layers, and each imports only from earlier ones:
//!
//! 1. Services that know nothing of the tasks: `vote`, `base`, `rpc`, `tentative`, `services`.
//! 2. `context`, which holds those services.
//! 3. Tasks: `history`, `replication`, `epochs`, `repair`, `membership`.
//! 4. Startup and the interface: `directory`, `participant`, `handle`.
//!
//! `node/docs/concepts/protocol.md` describes the protocol.

mod base;
mod context;
mod directory;
mod epochs;
mod handle;
mod history;
mod membership;
mod participant;
mod repair;
mod replication;
mod rpc;
mod services;
mod tentative;
pub mod vote;

pub use base::clock::{LaneClock, Witness};
pub use base::error::LaneError;
pub use base::fault::MembershipFault;
pub use base::flush_signal::{FlushSignal, is_deferrable};
pub use base::hybrid_clock::HybridClock;
pub use base::identity::{Identity, IdentityError, LANE_FILE};
pub use base::store_time::StoreTime;
pub use base::tasks::Tasks;
pub use base::timeouts::{LaneTimeouts, MANAGER_TIMEOUT};
pub use base::wakeups::Wakeups;
pub use directory::join::{JoinDeps, JoinError, join, reset_for_rejoin};
pub use directory::restore::{
    RestoreDeps, RestoreError, check_restorable, discard_unfinished_restore, restore_store,
};
pub use directory::succession::{appoint_successor, doubt_identity, is_identity_doubted};
pub use handle::{OpenedReplica, Replica};
pub use history::receipts::SealedReceiptCache;
pub use membership::invitation::{InvitationCode, VALID_FOR_MINUTES as INVITATION_MINUTES};
pub use participant::Host;
pub use repair::is_repair_pending;
pub use replication::hq_sync::HqSync;
pub use replication::journal_mirror::{ReplicaWatch, has_majority_of_copies};
pub use replication::signed_entries::sign_before_rejoin;
pub use rpc::rpc_client::{RpcClient, RpcError};
pub use services::head_office::{EnrollAttempt, EnrollError, HqConnector, HqSlot, HqTarget};
pub use services::host::{
    Application, OwnJournal, PRINT_QUEUE_FILE, ReplicaDeps, SECRET_FILES, SegmentBackups,
};
pub use services::propose::ProposeFailure;
pub use tentative::pending_changes::PendingChanges;
pub use tentative::{LaneTables, TentativeReader};
pub use vote::CustodyStatus;
