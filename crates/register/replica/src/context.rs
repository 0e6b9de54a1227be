//! The context that the replica's tasks share, and the queries that most of them need.

use std::sync::Arc;

use catalog::Locale;
use consensus::{Consensus, RaftStatus};
use ledger::{AppliedOrder, Entry, Epoch, Incarnation, LaneRecord, sign_entries};
use parking_lot::Mutex;
use providers::{PeerId, SharedClock, SharedDisk, SharedNetwork};
use storage::{CustomerDb, Journal, StateReader};
use tokio::sync::{mpsc, watch};

use crate::base::clock::LaneClock;
use crate::base::error::LaneError;
use crate::base::fault::{MembershipFault, publish_fault, record_departure};
use crate::base::flush_signal::FlushSignal;
use crate::base::hybrid_clock::HybridClock;
use crate::base::identity::Identity;
use crate::base::timeouts::LaneTimeouts;
use crate::base::wakeups::Wakeups;
use crate::rpc::address_book::AddressBook;
use crate::rpc::incarnations::IncarnationRegistry;
use crate::rpc::relay::Router;
use crate::rpc::rpc_client::RpcClient;
use crate::services::cart_buffers::CartBuffers;
use crate::services::custody::{Custody, VoteRequest};
use crate::services::download::Downloader;
use crate::services::download_progress::Downloads;
use crate::services::head_office::{HqConnector, HqSlot, HqTarget};
use crate::services::host::SegmentBackups;
use crate::services::propose::Proposer;
use crate::services::repair_log::RepairLog;
use crate::tentative::TentativeReader;

/// The services shared by the replica's tasks. Clones refer to the same services.
#[derive(Clone)]
pub struct Core {
    pub identity: Arc<Identity>,
    /// Identifies this process. A process started from a clone of the disk has a different incarnation.
    pub incarnation: Incarnation,
    pub clock: SharedClock,
    /// The same clock as `clock`, with methods to correct it and to check whether it can be trusted.
    pub time: Arc<LaneClock>,
    pub network: SharedNetwork,
    pub disk: SharedDisk,
    pub journal: Journal,
    pub key: Arc<dyn ledger::LaneSigner>,
    /// The orders that were collected for the last epoch that this process founded, newest state first.
    pub peer_orders: Arc<Mutex<(Epoch, Vec<AppliedOrder>)>>,
    /// A cache of the keys that verify replicas.
    pub lane_keys: Arc<Mutex<ledger::LaneKeys>>,
    pub cart_buffers: Arc<CartBuffers>,
    pub downloads: Arc<Downloads>,
    /// The committed state, as far as this lane has applied it.
    pub state: StateReader,
    /// The committed state plus the local journal entries that are not yet committed.
    pub tentative: TentativeReader,
    pub customers: CustomerDb,
    pub hybrid_clock: Arc<HybridClock>,
    pub rpc: Arc<RpcClient>,
    pub router: Arc<Router>,
    pub repairs: Arc<RepairLog>,
    pub custody: Arc<Custody>,
    pub vote_requests: mpsc::Sender<VoteRequest>,
    pub hq: Arc<HqSlot>,
    pub hq_connector: Arc<dyn HqConnector>,
    pub address_book: Arc<AddressBook>,
    pub incarnations: Arc<IncarnationRegistry>,
    pub fault: watch::Sender<Option<MembershipFault>>,
    pub changes: watch::Sender<()>,
    pub flush_signal: FlushSignal,
    pub consensus: Consensus,
    pub proposer: Proposer,
    pub timeouts: Arc<LaneTimeouts>,
    pub backups: Arc<dyn SegmentBackups>,
}

impl Core {
    /// Returns the store's locale, or the default if the state cannot be read.
    pub fn locale(&self) -> Locale {
        self.tentative.locale()
    }

    pub fn lanes(&self) -> Result<Vec<LaneRecord>, LaneError> {
        Ok(self.state.lanes()?)
    }

    pub fn wakeups(&self) -> Wakeups {
        Wakeups {
            clock: self.clock.clone(),
            changes: self.changes.subscribe(),
        }
    }

    /// Returns the end of this lane's own journal.
    pub fn own_head(&self) -> ledger::Head {
        self.journal.head(self.identity.lane)
    }

    /// Whether this lane has left the store or doubts its identity.
    pub fn has_fault(&self) -> bool {
        self.fault.borrow().is_some()
    }

    /// Publishes a fault that a peer has revealed, and remembers a departure across restarts.
    pub(crate) fn accept_verdict(&self, fault: MembershipFault) {
        if let MembershipFault::Left(reason) = &fault
            && !self.has_fault()
            && let Err(error) =
                record_departure(self.custody.disk.as_ref(), self.identity.lane, reason)
        {
            tracing::warn!(%error, "failed to record that this lane has left the store");
        }
        publish_fault(&self.fault, fault);
    }

    pub fn has_quorum(&self) -> bool {
        self.consensus.watch_status().borrow().has_quorum
    }

    pub fn applied_index(&self) -> u64 {
        *self.consensus.watch_applied_index().borrow()
    }

    pub fn raft_status(&self) -> RaftStatus {
        self.consensus.watch_status().borrow().clone()
    }

    /// Like [`Core::lanes`], but includes the lanes whose certificates have not been committed yet.
    pub fn known_lanes(&self) -> Result<Vec<LaneRecord>, LaneError> {
        let committed = self.lanes()?;
        let mut held = self.journal.heads().into_keys().chain([self.identity.lane]);
        if held.all(|lane| committed.iter().any(|record| record.lane == lane)) {
            return Ok(committed);
        }

        let own = self.identity.certificate.as_ref();
        Ok(self
            .state
            .read(|tables| crate::tentative::known_lanes(&self.journal, tables, own))??)
    }

    /// Whether a peer is connected and was heard from in the last few seconds.
    pub fn has_link_to(&self, lane: &LaneRecord) -> bool {
        let peer = PeerId(lane.peer.clone());
        lane.is_member()
            && self.network.connected_peers().contains(&peer)
            && self.incarnations.live_process(&peer).is_some()
    }

    /// Whether a peer was heard from in the last few seconds, directly or through another lane.
    pub fn can_reach(&self, lane: &LaneRecord) -> bool {
        let is_relayed = || self.router.is_relayed(&PeerId(lane.peer.clone()));
        self.has_link_to(lane) || (lane.is_member() && is_relayed())
    }

    pub fn downloader(&self) -> Downloader {
        Downloader::new(self.identity.store, self.clock.clone())
    }

    pub fn sign_own_entries(&self, entries: &mut [Entry]) {
        let Identity { store, lane, .. } = *self.identity;
        sign_entries(store, lane, self.key.as_ref(), entries);
    }

    /// Switches to the latest enrollment that this lane knows of, and returns it.
    pub fn refresh_head_office(&self) -> Option<HqTarget> {
        let committed = self.state.view(|store| store.enrollment());
        // The enrollment only ever advances, so a failed read leaves the link as it is until the next call.
        let committed = committed.ok().flatten();
        let enrollment = committed.max(self.identity.hq.clone())?;
        let mut slot = self.hq.target.lock();
        if slot
            .as_ref()
            .is_none_or(|known| known.enrollment < enrollment)
        {
            match self.hq_connector.connect(&enrollment.address) {
                Ok(link) => *slot = Some(HqTarget { enrollment, link }),
                Err(error) => tracing::error!(%error, "cannot use head office's address"),
            }
        }
        slot.clone()
    }
}
