//! The interface through which the rest of a lane uses its replica.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use consensus::RaftStatus;
use futures::future::BoxFuture;
use ledger::{
    Entry, Epoch, Head, Incarnation, LaneId, LaneRecord, Outcome, Proposal, Seq, StoreEnrollment,
};
use model::{BusinessDay, Receipt};
use providers::{PeerId, Random};
use storage::{CustomerDb, Journal, Segment, SegmentId, StateReader, StorageError};
use tokio::sync::{oneshot, watch};

use crate::base::clock::LaneClock;
use crate::base::error::LaneError;
use crate::base::fault::MembershipFault;
use crate::base::hybrid_clock::HybridClock;
use crate::base::identity::Identity;
use crate::base::tasks::Tasks;
use crate::base::timeouts::MANAGER_TIMEOUT;
use crate::base::wakeups::Wakeups;
use crate::context::Core;
use crate::directory::DataDir;
use crate::directory::journal::record_end;
use crate::directory::succession::{self, evidence};
use crate::history::receipts::SealedReceiptCache;
use crate::membership::invitation::{self, InvitationCode};
use crate::membership::{changes, time_check};
use crate::participant::{self, Host, Participant, Voter};
use crate::repair;
use crate::replication::backfill::Backfill;
use crate::replication::fork_rescue::ForkRescue;
use crate::replication::hq_sync::HqSync;
use crate::replication::journal_mirror::{JournalMirror, ReplicaWatch};
use crate::replication::{self, absent_lanes};
use crate::rpc::rpc_client::RpcClient;
use crate::services::custody::VoteRequest;
use crate::services::head_office::{HqSlot, HqTarget};
use crate::services::host::ReplicaDeps;
use crate::services::propose::ProposeFailure;
use crate::tentative::TentativeReader;
use crate::vote::CustodyStatus;

/// With 3,000 sales a day at about 10 kB each, this much space lasts two weeks.
const FREE_BYTES_MIN: u64 = 500_000_000;
/// How long a stranger's refusal is shown. The stranger is asked again every few seconds.
const DISOWNED_LIFETIME: Duration = Duration::from_secs(30);

/// A lane's replica of its store. Cloning returns another handle to the same replica.
#[derive(Clone)]
pub struct Replica {
    core: Arc<Core>,
    mirror: Arc<JournalMirror>,
}

/// A replica that does not talk to its peers yet, and the services that it shares with its lane.
pub struct OpenedReplica {
    pub replica: Replica,
    pub identity: Arc<Identity>,
    pub time: Arc<LaneClock>,
    pub hybrid_clock: Arc<HybridClock>,
    pub journal: Journal,
    pub state: StateReader,
    pub tentative: TentativeReader,
    pub customers: CustomerDb,
    pub were_customers_damaged: bool,
    pub rpc: Arc<RpcClient>,
    pub hq: Arc<HqSlot>,
    participant: Participant,
    voter: Voter,
}

impl OpenedReplica {
    /// Starts the replica's tasks. Returns a channel that reports this lane's last committed sequence number.
    pub fn start(self, host: Host, tasks: &mut Tasks) -> watch::Receiver<Seq> {
        let core = self.participant.core.clone();
        let mirror = self.replica.mirror;
        let register = host.journal.clone();

        tasks.spawn(succession::record_doubt(core.clone()));
        tasks.spawn(evidence::watch_head_office(
            core.clone(),
            host.hq_sync.clone(),
        ));
        tasks.spawn(time_check::report(core.clone(), register.clone()));
        repair::start(&core, tasks);
        tasks.spawn(changes::publish(core.clone(), host.hq_sync.clone()));

        self.voter.spawn(&core, &host, tasks);
        start_cluster(self.participant, host.clone(), tasks);

        let committed_seq = replication::start(&core, &mirror, &register, tasks);
        let rescue = ForkRescue {
            core: core.clone(),
            register,
        };
        tasks.spawn(rescue.watch_head_office(host.hq_sync.clone()));
        let backfill = Backfill {
            core,
            hq_sync: host.hq_sync,
        };
        tasks.spawn(backfill.run());
        committed_seq
    }
}

/// Starts talking to peers as soon as this process's startup is journaled. Peers tell processes apart by that
/// entry, so a lane that starts with a full disk stays out of the mesh until it has space.
fn start_cluster(participant: Participant, mut host: Host, tasks: &mut Tasks) {
    let head = *host.started.borrow();
    if let Some(head) = head {
        return participant::start(participant, head, host, tasks);
    }

    let mut later = tasks.clone();
    tasks.spawn(async move {
        let head = host
            .started
            .wait_for(Option::is_some)
            .await
            .map(|head| *head);
        if let Ok(Some(head)) = head {
            participant::start(participant, head, host, &mut later);
        }
    });
}

/// Opening, repair and closing.
impl Replica {
    /// Opens the data directory, repairs it if necessary, and starts the Raft node.
    pub fn open(mut parts: ReplicaDeps) -> BoxFuture<'static, Result<OpenedReplica, LaneError>> {
        Box::pin(async move {
            let dir = Box::pin(DataDir::open(&parts)).await?;
            parts.providers.clock = dir.time.clone();
            let (participant, voter) = participant::connect(&parts, dir).await?;

            let core = participant.core.clone();
            let replica = Replica {
                core: Arc::new(core.clone()),
                mirror: participant.mirror.clone(),
            };
            Ok(OpenedReplica {
                replica,
                identity: core.identity,
                time: core.time,
                hybrid_clock: core.hybrid_clock,
                journal: core.journal,
                state: core.state,
                tentative: core.tentative,
                customers: core.customers,
                rpc: core.rpc,
                hq: core.hq,
                were_customers_damaged: participant.were_customers_damaged,
                participant,
                voter,
            })
        })
    }

    /// Waits briefly until two clocks agree on the time.
    pub fn wait_for_witnesses(&self) -> BoxFuture<'_, ()> {
        Box::pin(time_check::wait_for_witnesses(&self.core))
    }

    pub fn wakeups(&self) -> Wakeups {
        self.core.wakeups()
    }

    /// Whether this lane's time may differ from its peers' without being corrected, because the vote is tied or
    /// nobody has witnessed a jump. That stops no sale, but a count cannot be ordered by such a time.
    pub fn is_time_unconfirmed(&self) -> bool {
        self.core.has_peers() && self.core.time.may_differ()
    }

    pub fn locale(&self) -> catalog::Locale {
        self.core.locale()
    }

    /// Returns damage that only a restart can repair.
    pub fn unrepaired_damage(&self) -> Option<StorageError> {
        self.core.unrepaired_damage()
    }

    /// Whether the free space will last only days, even after making room.
    pub fn is_disk_filling(&self) -> bool {
        let disk = &self.core.disk;
        let is_low = || {
            disk.free_bytes()
                .is_some_and(|bytes| bytes < FREE_BYTES_MIN)
        };
        is_low() && {
            disk.make_room();
            is_low()
        }
    }

    pub fn recent_repairs(&self, now_ms: u64) -> Option<String> {
        self.core.repairs.recent(now_ms)
    }

    /// Completes with the reason once the lane has to be closed and started again.
    pub fn restart_needed(&self) -> BoxFuture<'_, String> {
        Box::pin(async move {
            tokio::select! {
                biased;
                reason = succession::restart_needed(&self.core) => reason,
                reason = repair::restart_needed(&self.core) => reason,
            }
        })
    }

    /// Gives up this lane's vote and stops its Raft node. The register must have been told to close.
    pub async fn leave(&self) {
        self.store_open_carts().await;

        let (closed, has_closed) = oneshot::channel();
        // Both fail only if the lane has closed already.
        drop(
            self.core
                .vote_requests
                .send(VoteRequest::Close(closed))
                .await,
        );
        drop(has_closed.await);
    }

    /// Stops replicating, after the lane's tasks have been aborted.
    pub fn close(&self, has_register_finished: bool) {
        self.mirror.close();
        if has_register_finished {
            record_end(&self.core);
        }
    }
}

/// Membership.
impl Replica {
    pub fn incarnation(&self) -> Incarnation {
        self.core.incarnation
    }

    pub fn node_id(&self) -> u64 {
        self.core.consensus.node_id()
    }

    pub fn watch_fault(&self) -> watch::Receiver<Option<MembershipFault>> {
        self.core.fault.subscribe()
    }

    /// Whether a stranger or a former member says that this lane has left it, as after a restore.
    pub fn is_disowned(&self) -> bool {
        let at = *self.core.custody.disowned_at.lock();
        let now = self.core.clock.monotonic_time();
        !self.core.has_fault() && at.is_some_and(|at| now < at + DISOWNED_LIFETIME)
    }

    /// Returns the lanes in the committed state, including those that have left.
    pub fn lanes(&self) -> Result<Vec<LaneRecord>, LaneError> {
        self.core.lanes()
    }

    /// Like [`Replica::lanes`], but includes the lanes whose certificates have not been committed yet.
    pub fn known_lanes(&self) -> Result<Vec<LaneRecord>, LaneError> {
        self.core.known_lanes()
    }

    pub fn members(&self) -> BTreeSet<PeerId> {
        self.core.address_book.members()
    }

    pub fn contacts(&self) -> Vec<wire::LaneContact> {
        self.core.address_book.contacts()
    }

    /// Whether a peer was heard from in the last few seconds, directly or through another lane.
    pub fn can_reach(&self, lane: &LaneRecord) -> bool {
        self.core.can_reach(lane)
    }

    /// Whether a lane may have opened and closed while this one was off, with no head office to tell of it.
    pub fn may_have_missed(&self, lane: &LaneRecord) -> bool {
        let peer = PeerId(lane.peer.clone());
        self.core.hq.link().is_none() && !self.core.incarnations.has_met(&peer)
    }

    pub fn is_relayed(&self, peer: &PeerId) -> bool {
        self.core.router.is_relayed(peer)
    }

    /// Returns the journal head at which a peer's running process started.
    pub fn live_process(&self, peer: &PeerId) -> Option<Head> {
        self.core.incarnations.live_process(peer)
    }

    /// Opens an invitation that lets one new lane join the store.
    pub async fn invite(
        &self,
        random: &dyn Random,
        issuer: Option<&str>,
    ) -> Result<InvitationCode, ProposeFailure> {
        let fingerprint = issuer.map_or(0, |name| {
            match self.core.tentative.view(invitation::issuers) {
                Ok(all) if all.is_empty() => 0,
                // The invitation of an issuer who has just lost access, or cannot be checked, can never be found.
                all => all
                    .ok()
                    .and_then(|mut all| all.remove(name))
                    .unwrap_or(u32::MAX),
            }
        });

        let code = InvitationCode::new(random);
        let now_ms = self.core.clock.wall_ms();
        let command = Proposal::Invite {
            invitation: code.id() ^ fingerprint,
            code_hash: code.derive_key(),
            expires_ms: now_ms + invitation::VALID_FOR_MS,
            by: self.core.identity.lane,
        };
        self.propose(&command, MANAGER_TIMEOUT).await?;
        Ok(code)
    }
}

/// Consensus and epochs.
impl Replica {
    /// Commits a command through Raft.
    pub fn propose<'a>(
        &'a self,
        command: &'a Proposal,
        limit: Duration,
    ) -> BoxFuture<'a, Result<Outcome, ProposeFailure>> {
        Box::pin(self.core.proposer.propose(command, limit))
    }

    pub fn watch_status(&self) -> watch::Receiver<RaftStatus> {
        self.core.consensus.watch_status()
    }

    pub fn watch_applied_index(&self) -> watch::Receiver<u64> {
        self.core.consensus.watch_applied_index()
    }

    pub fn watch_custody(&self) -> watch::Receiver<CustodyStatus> {
        self.core.custody.status.subscribe()
    }

    pub fn watch_rejected_writes(&self) -> watch::Receiver<usize> {
        self.core.consensus.watch_rejected_writes()
    }

    pub fn fatal_error(&self) -> Option<String> {
        self.core.consensus.fatal_error()
    }

    pub fn newest_epoch(&self) -> Epoch {
        self.core.consensus.newest_epoch()
    }

    pub fn lineage(&self) -> ledger::Lineage {
        self.core.consensus.lineage()
    }

    /// Whether this lane leads the newest epoch as its only voter, and has not put its vote aside.
    pub fn is_leading_alone(&self) -> bool {
        let raft = self.core.raft_status();
        raft.is_leader
            && raft.voters.iter().eq([&raft.me])
            && Epoch::of(raft.applied) >= self.newest_epoch()
            && !self.core.consensus.is_frozen()
    }

    /// Whether the store has not worked for a few seconds. If so, it cannot grant this lane reservations.
    pub fn is_offline(&self) -> bool {
        self.core.custody.status.borrow().is_offline
    }

    /// Starts an epoch without the store's vote. Returns `false` if the store works again, or the lane closes first.
    pub async fn force_epoch(&self, by: &str) -> Result<bool, LaneError> {
        let (reply, answer) = oneshot::channel();
        let request = VoteRequest::Continue(by.to_owned(), reply);
        drop(self.core.vote_requests.send(request).await);
        answer.await.unwrap_or(Ok(false))
    }
}

/// Replication to peers and head office.
impl Replica {
    pub fn replica_watch(&self) -> ReplicaWatch {
        ReplicaWatch {
            progress: self.mirror.progress(),
            flush_signal: self.core.flush_signal.clone(),
            core: self.core.clone(),
        }
    }

    /// Whether a reachable source holds entries that this lane lacks, and their download is making progress.
    pub fn is_downloading(&self) -> bool {
        self.core.downloads.is_making_progress(&self.core.journal)
    }

    /// Makes the latest edits of the peers' open carts durable, so that the tentative state includes them.
    pub fn store_open_carts(&self) -> BoxFuture<'_, ()> {
        Box::pin(self.core.store_all_buffered())
    }

    /// Returns the end of the edits of a peer's open cart that this lane has only in memory.
    pub fn buffered_end(&self, lane: LaneId) -> Option<Seq> {
        self.core.cart_buffers.end(lane)
    }

    /// Briefly asks the peers for the last entries of the lane with this number.
    pub fn collect_entries(&self, number: u32) -> BoxFuture<'_, Result<(), LaneError>> {
        Box::pin(absent_lanes::collect_entries(&self.core, number))
    }

    /// Reads durable entries for sending. The last one is signed.
    pub fn read_signed(
        &self,
        lane: LaneId,
        from: Seq,
        entries_max: usize,
        bytes_max: usize,
    ) -> Result<Vec<Entry>, StorageError> {
        self.core.read_signed(lane, from, entries_max, bytes_max)
    }

    pub fn sign_own_entries(&self, entries: &mut [Entry]) {
        self.core.sign_own_entries(entries);
    }

    pub fn refresh_head_office(&self) -> Option<HqTarget> {
        self.core.refresh_head_office()
    }

    /// Copies an enrollment to the identity file.
    pub fn remember_enrollment(&self, enrollment: &StoreEnrollment) {
        let identity = Identity {
            hq: Some(enrollment.clone()),
            ..Identity::clone(&self.core.identity)
        };
        if identity != *self.core.identity
            && let Err(error) = identity.write(&self.core.disk)
        {
            tracing::warn!(%error, "failed to save head office's address");
        }
    }

    pub fn hq_sync(&self, uploader: sync::UploaderHandle, enrollment: StoreEnrollment) -> HqSync {
        *self.core.hq.news.lock() = Some(uploader.news.clone());
        HqSync {
            core: Core::clone(&self.core),
            uploader,
            enrollment,
        }
    }
}

/// History. These methods fetch any sealed segment that this lane lacks.
impl Replica {
    pub fn obtain_segment(&self, id: SegmentId) -> BoxFuture<'_, Result<Segment, LaneError>> {
        Box::pin(self.core.obtain_segment(id))
    }

    pub fn any_receipt<'a>(
        &'a self,
        id: &'a str,
    ) -> BoxFuture<'a, Result<Option<Receipt>, LaneError>> {
        Box::pin(self.core.any_receipt(id))
    }

    pub fn cache_receipt<'a>(
        &'a self,
        cache: &'a SealedReceiptCache,
        code: &'a str,
    ) -> BoxFuture<'a, Result<(), LaneError>> {
        Box::pin(cache.load(&self.core, code))
    }

    pub fn list_receipts<'a>(
        &'a self,
        day: Option<BusinessDay>,
        after: Option<&'a Receipt>,
        limit: usize,
    ) -> BoxFuture<'a, Result<Vec<Receipt>, LaneError>> {
        Box::pin(self.core.list_receipts(day, after, limit))
    }
}
