//! A node in the Raft group.

mod handover;
pub mod lost_log;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use ledger::{Epoch, Lineage};
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{ClientWriteError, InitializeError, RaftError};
use openraft::type_config::TypeConfigExt;
use openraft::{ChangeMembers, Raft, ServerState};
use providers::{SharedClock, SharedDisk, timeout};
use storage::{DamageRecord, Snapshots, StateDb, StorageError, WriteRetry};
use tokio::sync::watch;

use crate::autopilot_task::{Control, silent_for};
use crate::codec::{decode, encode};
use crate::epochs::{ElectionGate, GateState, first_membership, first_vote, read_voters};
use crate::failure_detector::{Elections, end_expired_lease};
use crate::liveness::Liveness;
use crate::network::ConnectionFactory;
use crate::replay::replay_committed;
use crate::rpc::{FollowerLogEnd, RaftRequest, RaftResponse, Request};
use crate::snapshots::{SnapshotActor, to_openraft_snapshot};
use crate::state_machine::StateMachine;
use crate::status::{self, RaftStatus};
use crate::types::{LogId, Payload, Types, Vote};
use crate::{Applier, ConsensusConfig, Member, NodeId, Transport, autopilot_task};

/// The delay before retrying a membership change while another is in progress.
const CHANGE_RETRY_DELAY: Duration = Duration::from_millis(50);
/// How often to poll for a successor when transferring leadership.
const SUCCESSOR_POLL_INTERVAL: Duration = Duration::from_millis(10);

#[derive(Debug, Clone, thiserror::Error)]
pub enum ConsensusError {
    #[error(transparent)]
    Storage(#[from] StorageError),
    #[error("invalid consensus configuration: {reason}")]
    Config { reason: String },
    #[error("this lane already belongs to a store")]
    AlreadyCreated,
    #[error("only the leader can do this{}", leader_hint(.leader.as_ref()))]
    NotLeader { leader: Option<Member> },
    #[error("no quorum: too few lanes can be reached")]
    NoQuorum,
    #[error("the last voting lane cannot be removed: no other lane is reachable to replace it")]
    LastVoter,
    #[error("consensus has stopped: {reason}")]
    Stopped { reason: String },
    #[error("{0}")]
    Other(String),
}

fn leader_hint(leader: Option<&Member>) -> String {
    leader.map_or_else(String::new, |leader| {
        format!("; the leader is {}", leader.name)
    })
}

/// The reason a proposal failed. After `NoQuorum` or a leader change, the proposal may still be committed, so
/// proposals must be idempotent.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ProposeError {
    /// Retry on the leader. If the leader is `None`, an election is in progress, so retry shortly.
    #[error("this lane is not the leader{}", leader_hint(.leader.as_ref()))]
    NotLeader { leader: Option<Member> },
    #[error("the proposal timed out: too few lanes can be reached")]
    NoQuorum,
    #[error("consensus has stopped: {reason}")]
    Stopped { reason: String },
}

/// The progress of taking the vote away from a lane that has closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VoteRelease {
    /// The lane neither votes nor leads, and will not be promoted. It can stop.
    Released,
    /// The lane is the only voter, because no other lane is ready to take over.
    OnlyVoter,
    Pending,
}

/// A response, or the reason for refusing the request.
type Handled = Result<RaftResponse, Box<dyn std::error::Error + Send + Sync>>;

pub type RaftNode = Raft<Types, StateMachine>;

/// A handle to this lane's Raft node. Clones share the node, which stops on [`Consensus::shutdown`] or when
/// the last clone is dropped.
#[derive(Clone)]
pub struct Consensus {
    inner: Arc<Inner>,
}

struct Inner {
    started_blank: bool,
    damage_detector: DamageRecord,
    raft: RaftNode,
    group: String,
    me: NodeId,
    clock: SharedClock,
    liveness: Arc<Liveness>,
    snapshot_actor: SnapshotActor,
    control: Arc<Control>,
    status: watch::Receiver<RaftStatus>,
    applied: watch::Receiver<u64>,
    free_space: WriteRetry,

    stop: watch::Sender<()>,
    is_stopped: AtomicBool,
    /// Whether something has been proposed since the node was frozen.
    is_vote_wanted: watch::Sender<bool>,
}

impl Inner {
    /// Spawns the tasks that replace a failed leader and choose the voters.
    fn spawn_supervisors(&self, stopping: watch::Receiver<()>) {
        let elections = Elections {
            raft: self.raft.clone(),
            clock: self.clock.clone(),
            liveness: self.liveness.clone(),
            status: self.status.clone(),
        };
        Types::spawn(elections.run(stopping.clone()));

        let autopilot = autopilot_task::Autopilot {
            raft: self.raft.clone(),
            clock: self.clock.clone(),
            liveness: self.liveness.clone(),
            control: self.control.clone(),
        };
        Types::spawn(autopilot.run(stopping));
    }
}

impl Consensus {
    /// Starts the node from the state on disk. A node that has never been in a group stays idle until it
    /// creates a group or a leader adds it.
    pub fn start(
        mut config: ConsensusConfig,
        disk: SharedDisk,
        clock: SharedClock,
        state: StateDb,
        applier: Box<dyn Applier>,
        transport: Arc<dyn Transport>,
    ) -> BoxFuture<'static, Result<Consensus, ConsensusError>> {
        Box::pin(async move {
            let openraft_config = config.to_openraft()?;
            let snapshots = Snapshots::open(disk.clone())?;
            let free_space = WriteRetry::new(clock.clone());
            let mut log = lost_log::open_log(&disk, &free_space, &state, &snapshots)?;
            let damage_detector = log.damage_detector();
            let me = log.node_id(config.unused_id).await?;
            let was_only_voter = read_voters(&state)?.iter().eq([&me]);

            let (mut machine, applied) =
                StateMachine::start(&disk, state, applier, snapshots, free_space.clone())?;
            let snapshot_actor = machine.snapshot_actor.clone();

            let is_only_voter = replay_committed(me, &mut log, &mut machine, &free_space).await;
            config.defer_elections |=
                (was_only_voter || is_only_voter) && config.defer_if_only_voter;
            let started_blank = log.is_pristine() && *applied.borrow() == 0;
            let gate = ElectionGate::new(&config, log.term().max(*applied.borrow()));
            let liveness = Arc::new(Liveness::new(clock.clone(), config.timing, gate));

            let group = config.group;
            let connections = ConnectionFactory {
                group: group.clone(),
                me,
                transport,
                liveness: liveness.clone(),
                snapshots: snapshot_actor.clone(),
            };
            let raft = RaftNode::new(me, Arc::new(openraft_config), connections, log, machine)
                .await
                .map_err(stopped)?;

            let (stop, stopping) = watch::channel(());
            let status = status::publish(&raft, liveness.clone(), clock.clone(), stopping.clone());
            let inner = Inner {
                raft,
                group,
                me,
                clock,
                liveness,
                snapshot_actor,
                control: Arc::default(),
                status,
                applied,
                free_space,
                started_blank,
                damage_detector,
                stop,
                is_stopped: AtomicBool::new(false),
                is_vote_wanted: watch::Sender::new(false),
            };

            inner.update_gate(|_| ());
            inner.spawn_supervisors(stopping);

            let inner = Arc::new(inner);
            let weak = Arc::downgrade(&inner);
            let waiting = inner.free_space.waiting();
            Types::spawn(step_down_while_disk_is_full(weak, waiting));
            Ok(Consensus { inner })
        })
    }

    pub fn node_id(&self) -> NodeId {
        self.inner.me
    }

    /// Whether the node had neither a log nor a state when it started.
    pub fn started_blank(&self) -> bool {
        self.inner.started_blank
    }

    pub fn snapshots(&self) -> Snapshots {
        self.inner.snapshot_actor.snapshots.clone()
    }

    /// Creates a group whose only voter is this node.
    pub fn create_group(&self, me: Member) -> BoxFuture<'_, Result<(), ConsensusError>> {
        Box::pin(async move {
            if self.started_blank() {
                self.inner.update_gate(|gate| gate.newest = Epoch::FIRST);
            }

            let members = BTreeMap::from([(self.inner.me, me)]);
            match self.inner.raft.initialize(members).await {
                Ok(()) => Ok(()),
                Err(RaftError::APIError(InitializeError::NotAllowed(_))) => {
                    Err(ConsensusError::AlreadyCreated)
                }
                Err(error) => Err(stopped(error)),
            }
        })
    }

    /// Returns a receiver for the number of writes that the disk has rejected and that are waiting to be
    /// retried. It is nonzero while the disk is full.
    pub fn watch_rejected_writes(&self) -> watch::Receiver<usize> {
        self.inner.free_space.waiting()
    }

    /// Returns the first corruption found in the log since startup.
    pub fn first_corruption(&self) -> Option<StorageError> {
        self.inner.damage_detector.first_error()
    }

    /// Returns the error that stopped this node, if there was one. A shutdown is not an error.
    pub fn fatal_error(&self) -> Option<String> {
        let failed = self.inner.status.borrow().failed.clone();
        if self.inner.is_stopped.load(Ordering::SeqCst) {
            None
        } else {
            failed
        }
    }

    /// Whether a follower has refused this node's log in the newest epoch. Only another epoch can repair that.
    pub fn has_diverged(&self) -> bool {
        let gate = self.inner.liveness.gate.lock();
        gate.diverged == Some(gate.newest)
    }

    /// Whether this node is waiting for [`Consensus::enable_elections`].
    pub fn defers_elections(&self) -> bool {
        !self.inner.liveness.gate.lock().is_allowed
    }

    /// Allows a node that was started with `defer_elections` to start elections.
    pub fn enable_elections(&self) {
        self.inner.update_gate(|gate| gate.is_allowed = true);
    }

    /// Returns the newest epoch that this node knows of. Its own log may belong to an earlier one.
    pub fn newest_epoch(&self) -> Epoch {
        self.inner.liveness.gate.lock().newest
    }

    /// Tells this node that `epoch` exists. If its log is from an earlier epoch, the node commits nothing
    /// more until a leader from the newest epoch has contacted it.
    pub fn observe_epoch(&self, epoch: Epoch) {
        self.inner.observe_epoch(epoch, Lineage::default());
    }

    /// Starts `epoch` from this node's state, with this node as the only voter. `proposal` is applied before
    /// any other in that epoch. Entries that this node has not applied are lost, so the caller must have the
    /// authority to discard them. If this fails, it can be called again with the same epoch.
    pub fn begin_epoch(
        &self,
        me: Member,
        epoch: Epoch,
        lineage: Lineage,
        proposal: Vec<u8>,
    ) -> BoxFuture<'_, Result<(), ConsensusError>> {
        Box::pin(async move {
            let inner = &self.inner;

            let current = inner
                .raft
                .with_raft_state(|state| state.membership_state.effective().clone());
            let current = current.await.map_err(stopped)?;
            let members = current
                .nodes()
                .map(|(node, member)| (*node, member.clone()));
            let mut members = BTreeMap::from_iter(members);
            members.retain(|_, member| member.lane != me.lane);
            members.insert(inner.me, me);

            let (id, membership) = first_membership(epoch, inner.me, members);
            let file = inner.snapshot_actor.build_epoch(id, &membership, proposal);
            let snapshot = to_openraft_snapshot(file.await?).map_err(other_error)?;

            inner.observe_epoch(epoch, lineage);
            if self.newest_epoch() > epoch {
                return Err(other_error("another lane has started a newer epoch"));
            }

            let vote = first_vote(epoch);
            let installed = inner.raft.install_full_snapshot(vote, snapshot).await;
            installed.map_err(stopped)?;

            self.enable_elections();
            Ok(())
        })
    }

    /// Adds a lane as a learner. It can become a voter only after it has caught up. This is idempotent.
    pub fn add_lane(
        &self,
        node: NodeId,
        member: Member,
    ) -> BoxFuture<'_, Result<(), ConsensusError>> {
        Box::pin(async move {
            if self.watch_status().borrow().members.get(&node) == Some(&member) {
                return Ok(());
            }
            self.change_membership([ChangeMembers::AddNodes(BTreeMap::from([(node, member)]))])
                .await
        })
    }

    /// Permanently removes a lane. Its node id is never reused. This is idempotent.
    ///
    /// If the lane is the only voter, the most up-to-date learner replaces it first. If the leader removes
    /// itself, the removal is complete once another node is the leader.
    pub fn remove_lane(&self, node: NodeId) -> BoxFuture<'_, Result<(), ConsensusError>> {
        Box::pin(async move {
            let status = self.watch_status().borrow().clone();
            if !status.members.contains_key(&node) {
                return Ok(());
            }

            let nodes = BTreeSet::from([node]);
            let mut changes = Vec::new();
            if status.voters == nodes {
                let successor = self.inner.wait_for_successor(&status.learners).await;
                changes.push(ChangeMembers::ReplaceAllVoters(
                    [successor.ok_or(ConsensusError::LastVoter)?].into(),
                ));
            } else if status.voters.contains(&node) {
                changes.push(ChangeMembers::RemoveVoters(nodes.clone()));
            }

            changes.push(ChangeMembers::RemoveNodes(nodes));
            self.change_membership(changes).await
        })
    }

    /// Applies the membership changes in order. The autopilot is blocked in the meantime, so that it cannot
    /// promote a lane that is about to be removed.
    ///
    /// Demoted lanes always remain learners, so an interrupted change never removes a lane by accident.
    async fn change_membership(
        &self,
        changes: impl IntoIterator<Item = ChangeMembers<NodeId, Member>>,
    ) -> Result<(), ConsensusError> {
        let clock = &self.inner.clock;
        let timing = self.inner.liveness.timing();
        let carried_out = async {
            let _turn = self.inner.control.changing.lock().await;
            if self.inner.needs_vote() {
                return Err(ConsensusError::NoQuorum);
            }
            for change in changes {
                self.change_until_done(change).await?;
            }
            Ok(())
        };

        let outcome = timeout(clock.as_ref(), timing.propose_timeout, carried_out).await;
        outcome.unwrap_or(Err(ConsensusError::NoQuorum))
    }

    async fn change_until_done(
        &self,
        change: ChangeMembers<NodeId, Member>,
    ) -> Result<(), ConsensusError> {
        loop {
            let changed = self.inner.raft.change_membership(change.clone(), true);
            match changed.await {
                Ok(_) => return Ok(()),
                // Only one membership change can run at a time. The current change will finish soon unless
                // there is no quorum.
                Err(RaftError::APIError(ClientWriteError::ChangeMembershipError(_))) => {
                    self.inner.clock.sleep(CHANGE_RETRY_DELAY).await;
                }
                Err(error) => return Err(to_consensus_error(error)),
            }
        }
    }

    /// Makes the timeouts follow the round trip to the slowest peer. See [`crate::Timing::for_round_trip`].
    pub fn set_round_trip(&self, round_trip: Duration) {
        *self.inner.liveness.round_trip.lock() = round_trip;
    }

    /// Returns the value last given to [`Consensus::set_round_trip`].
    pub fn round_trip(&self) -> Duration {
        *self.inner.liveness.round_trip.lock()
    }

    /// Tells the autopilot which lanes had shut down cleanly as of the applied index `index`.
    pub fn set_closed_lanes(&self, index: u64, lanes: BTreeSet<NodeId>) {
        let mut closed = self.inner.control.closed.lock();
        if index >= closed.0 {
            *closed = (index, lanes);
        }
    }

    /// Proposes `payload` and returns the applier's result once the entry is committed and applied on this
    /// node. Concurrent proposals are committed in batches.
    pub fn propose(&self, payload: Vec<u8>) -> BoxFuture<'_, Result<Vec<u8>, ProposeError>> {
        Box::pin(async move {
            let inner = &self.inner;
            inner.check_may_commit()?;
            if inner.status.borrow().is_leader && !inner.liveness.leads_quorum() {
                return Err(ProposeError::NoQuorum);
            }

            let block = Payload(wire::pack_block(&payload).into());
            let write = Box::pin(inner.raft.client_write(block));
            match timeout(
                inner.clock.as_ref(),
                inner.liveness.timing().propose_timeout,
                write,
            )
            .await
            {
                // The lane may already have written its closing record, which must include every grant.
                Some(Ok(response)) => inner.check_may_commit().and(Ok(response.data)),
                Some(Err(RaftError::APIError(
                    ClientWriteError::ForwardToLeader(forward)
                    | ClientWriteError::LogEntryDiscarded(forward),
                ))) => Err(ProposeError::NotLeader {
                    leader: forward.leader_node,
                }),
                Some(Err(error)) => Err(ProposeError::Stopped {
                    reason: error.to_string(),
                }),
                None => Err(ProposeError::NoQuorum),
            }
        })
    }

    /// Handles a request from another node's [`Transport::call`]. Requests from the same stream must be
    /// handled sequentially.
    pub fn handle_request(&self, request: Bytes) -> BoxFuture<'_, Bytes> {
        Box::pin(async move {
            let answer = self
                .dispatch(&request)
                .await
                .unwrap_or_else(|error| RaftResponse::Refused(error.to_string()));
            Bytes::from(encode(&answer))
        })
    }

    async fn dispatch(&self, request: &[u8]) -> Handled {
        let request: Request = decode(request)?;
        let inner = &self.inner;
        if request.group != inner.group {
            return Err("this node belongs to a different store".into());
        }
        if request.to != inner.me {
            return Err(format!("this is node {}", inner.me).into());
        }

        let position = request.ask.position();
        if inner.liveness.gate.is_superseded(position) {
            return Err("the store has started a newer epoch".into());
        }
        if !self.meet_epoch(Epoch::of(position), request.lineage.unwrap_or_default()) {
            return Err("this node has more of the store's history".into());
        }

        let raft = &inner.raft;
        let snapshots = &inner.snapshot_actor;
        Ok(match request.ask {
            RaftRequest::Append(append) => inner.append(append, request.leads_quorum).await?,
            RaftRequest::LogEnd { .. } => RaftResponse::LogEnd(inner.log_end()),
            RaftRequest::Vote(vote) => {
                let now = inner.clock.monotonic_time();
                end_expired_lease(raft, &inner.liveness, now).await?;
                inner.liveness.detector.record_candidate(now);
                RaftResponse::Vote(raft.vote(vote).await?)
            }
            RaftRequest::PreVote(vote) => {
                end_expired_lease(raft, &inner.liveness, inner.clock.monotonic_time()).await?;
                RaftResponse::Vote(raft.pre_vote(vote).await?)
            }
            RaftRequest::TransferLeader(transfer) => {
                RaftResponse::TransferLeader(raft.handle_transfer_leader(transfer).await?)
            }
            RaftRequest::SnapshotBegin(seal) => RaftResponse::SnapshotProgress(
                snapshots.request(move |worker| worker.begin(seal)).await?,
            ),
            RaftRequest::SnapshotChunk {
                seal,
                request,
                chunk,
            } => RaftResponse::SnapshotProgress(
                snapshots
                    .request(move |worker| worker.receive(seal, request, &chunk))
                    .await?,
            ),
            RaftRequest::SnapshotEnd { seal, vote } => Box::pin(inner.install(seal, vote)).await?,
        })
    }

    /// Subscribes to this node's view of the group.
    pub fn watch_status(&self) -> watch::Receiver<RaftStatus> {
        self.inner.status.clone()
    }

    /// Subscribes to the last log index applied on this lane.
    pub fn watch_applied_index(&self) -> watch::Receiver<u64> {
        self.inner.applied.clone()
    }

    /// Works toward taking the vote away from `node`, which has closed (see [`Consensus::set_closed_lanes`]),
    /// and reports the progress. Call this on the leader until the result is no longer `Pending`.
    pub fn release_vote(&self, node: NodeId) -> BoxFuture<'_, VoteRelease> {
        Box::pin(async move {
            let inner = &self.inner;
            let _no_change = inner.control.changing.lock().await;
            inner.control.wake.notify_one();

            let is_closed = inner.control.closed_lanes().contains(&node);
            // A leader stays until its successor has taken over, and then asks that lane.
            let may_leave = node != inner.me || failpoints::is("leadership-not-handed-over");
            if !is_closed {
                return VoteRelease::Pending;
            }

            match inner.settled_voters() {
                Some(voters) if voters.iter().eq([&node]) => VoteRelease::OnlyVoter,
                Some(voters) if !voters.contains(&node) && may_leave => VoteRelease::Released,
                _ => VoteRelease::Pending,
            }
        })
    }

    /// Stops the node. Its state on disk is kept for the next start.
    pub fn shutdown(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            self.inner.is_stopped.store(true, Ordering::SeqCst);
            self.inner.stop.send_replace(());
            self.inner.free_space.give_up();
            if let Err(error) = self.inner.raft.shutdown().await {
                tracing::warn!("consensus did not shut down cleanly: {error}");
            }
        })
    }
}

impl Inner {
    fn update_gate(&self, change: impl FnOnce(&mut GateState)) {
        let mut gate = self.liveness.gate.lock();
        change(&mut gate);
        let may_elect = gate.may_elect(*self.applied.borrow());
        self.raft.runtime_config().elect(may_elect);
    }

    fn check_may_commit(&self) -> Result<(), ProposeError> {
        if self.is_stopped.load(Ordering::SeqCst) {
            return Err(ProposeError::Stopped {
                reason: "it was shut down".to_owned(),
            });
        }
        if self.is_superseded() || self.needs_vote() {
            return Err(ProposeError::NoQuorum);
        }
        Ok(())
    }

    /// Also enables elections again once a snapshot from the newest epoch has been installed.
    fn observe_epoch(&self, epoch: Epoch, lineage: Lineage) {
        self.update_gate(|gate| {
            if epoch > gate.newest {
                gate.newest = epoch;
                gate.lineage = lineage;
                self.control.is_frozen.store(false, Ordering::SeqCst);
            }
        });
    }

    /// Whether this node's term belongs to an epoch that has ended.
    fn is_superseded(&self) -> bool {
        let term = self.status.borrow().term;
        self.liveness.gate.is_superseded(term)
    }

    /// Returns the voters if this node is the leader and no membership change is in progress.
    fn settled_voters(&self) -> Option<BTreeSet<NodeId>> {
        let metrics = self.raft.metrics().borrow_watched().clone();
        let membership = &metrics.membership_config;
        let is_settled = metrics.state == ServerState::Leader
            && *membership == metrics.committed_membership_config
            && membership.get_joint_config().len() == 1
            && !self.is_superseded();
        is_settled.then(|| membership.voter_ids().collect())
    }

    /// Whether the leader with this `vote`, whose log includes `ids`, contradicts a commit that this node knows of.
    ///
    /// A voter and a clone of its disk can each form a quorum. openraft asserts that this never happens, so it must
    /// not see such a message.
    fn is_contradicted(&self, vote: &Vote, ids: impl Iterator<Item = LogId> + Clone) -> bool {
        let metrics = self.raft.metrics();
        let own = metrics.borrow_watched();

        // A deposed leader may hold anything. openraft rejects it by its vote.
        if vote.leader_id < own.vote.leader_id {
            return false;
        }

        // A node that is catching up has heard of commits beyond its own log.
        let mut commits = own.local_committed.iter().chain(&own.cluster_committed);
        commits.any(|committed| {
            // Within one log, ids and indexes have the same order.
            let is_out_of_order =
                |id: LogId| id.cmp(committed) != id.index().cmp(&committed.index());
            vote.leader_id < committed.leader_id || ids.clone().any(is_out_of_order)
        })
    }

    async fn append(
        &self,
        append: openraft::raft::AppendEntriesRequest<Types>,
        leads_quorum: bool,
    ) -> Handled {
        let entries = append.entries.iter().map(|entry| entry.log_id);
        let ids = entries
            .chain(append.prev_log_id)
            .chain(append.leader_commit);
        if self.is_contradicted(&append.vote, ids) {
            return Ok(RaftResponse::Diverged);
        }

        let committed = status::index_or_zero(append.leader_commit.as_ref());
        let leader = (append.vote.leader_id.term, append.vote.leader_id.node_id);
        let response = self.raft.append_entries(append).await?;

        let now = self.clock.monotonic_time();
        self.liveness
            .detector
            .record_message(leader, leads_quorum, now, &self.liveness.timing());

        let is_from_leader = !matches!(response, Err(openraft::raft::AppendError::HigherVote(_)));
        if is_from_leader {
            self.liveness.record_leader_contact(leads_quorum, committed);
        }
        Ok(RaftResponse::Append(response.map_err(Into::into)))
    }

    fn log_end(&self) -> FollowerLogEnd {
        let metrics = self.raft.data_metrics();
        let log = metrics.borrow_watched();
        FollowerLogEnd {
            last: log.last_log,
            applied: log.last_applied,
        }
    }

    async fn install(&self, seal: storage::SnapshotSeal, vote: Vote) -> Handled {
        let file = self
            .snapshot_actor
            .request(move |worker| worker.finish(seal))
            .await?;
        let snapshot = to_openraft_snapshot(file)?;
        if self.is_contradicted(&vote, snapshot.meta.last_log_id.into_iter()) {
            return Ok(RaftResponse::Diverged);
        }

        let installed = self.raft.install_full_snapshot(vote, snapshot).await?;
        Ok(RaftResponse::SnapshotInstalled(installed))
    }

    /// Like [`Inner::best_successor`], but waits briefly for a candidate. Right after a membership change,
    /// the leader has not heard from any node yet.
    async fn wait_for_successor(&self, nodes: &BTreeSet<NodeId>) -> Option<NodeId> {
        if nodes.iter().all(|node| *node == self.me) {
            return None;
        }

        let found = async {
            loop {
                match self.best_successor(nodes) {
                    Some(successor) => return successor,
                    None => self.clock.sleep(SUCCESSOR_POLL_INTERVAL).await,
                }
            }
        };
        timeout(
            self.clock.as_ref(),
            self.liveness.timing().election_max,
            found,
        )
        .await
    }

    /// Returns the node in `nodes` that has the most up-to-date log. Only nodes that responded recently are
    /// considered.
    fn best_successor(&self, nodes: &BTreeSet<NodeId>) -> Option<NodeId> {
        let metrics = self.raft.metrics().borrow_watched().clone();
        let replication = metrics.replication.as_ref()?;
        let closed = self.control.closed_lanes();
        let max_silence = 2 * self.liveness.timing().election_max;
        let is_heard =
            |node: &NodeId| silent_for(&metrics, *node).is_some_and(|silent| silent <= max_silence);
        nodes
            .iter()
            .copied()
            .filter(|node| *node != self.me && !closed.contains(node) && is_heard(node))
            .max_by_key(|node| replication.get(node).cloned().flatten())
    }
}

/// Whether the proposal that begins the epoch of `applied` has been applied.
fn has_begun(applied: u64) -> bool {
    applied > Epoch::of(applied).base()
}

pub fn other_error(error: impl ToString) -> ConsensusError {
    ConsensusError::Other(error.to_string())
}

fn stopped(error: impl ToString) -> ConsensusError {
    ConsensusError::Stopped {
        reason: error.to_string(),
    }
}

pub fn to_consensus_error(error: RaftError<Types, ClientWriteError<Types>>) -> ConsensusError {
    match error {
        RaftError::APIError(
            ClientWriteError::ForwardToLeader(forward)
            | ClientWriteError::LogEntryDiscarded(forward),
        ) => ConsensusError::NotLeader {
            leader: forward.leader_node,
        },
        RaftError::APIError(error) => other_error(error),
        RaftError::Fatal(error) => stopped(error),
    }
}

/// Transfers leadership to another node while this node's disk rejects writes. A leader that cannot write can
/// commit little or nothing.
async fn step_down_while_disk_is_full(node: Weak<Inner>, mut waiting: watch::Receiver<usize>) {
    while waiting.wait_for(|writes| *writes > 0).await.is_ok() {
        let Some(inner) = node.upgrade() else { return };
        let status = inner.status.borrow().clone();
        if status.is_leader
            && !failpoints::is("full-leader-stays")
            && let Some(heir) = inner.best_successor(&status.voters)
        {
            failpoints::sometimes!("a leader that cannot write hands over");
            tracing::warn!(
                heir,
                "this lane cannot write to its disk and is transferring leadership"
            );
            // This fails only if the node has stopped.
            drop(inner.raft.trigger().transfer_leader(heir).await);
        }

        let pause = inner.clock.sleep(inner.liveness.timing().election_max);
        drop(inner);
        pause.await;
    }
}
