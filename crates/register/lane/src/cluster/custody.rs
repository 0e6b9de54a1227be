//! Tracks who holds the store's vote while lanes are switched off.
//!
//! The last lane to close is the only voter. It leaves its vote at head office (see [`WitnessRecord`]). The
//! next morning, one of two things happens:
//!
//! - That lane opens and takes its vote back, either from head office or with the consent of every other
//!   lane. It grants nothing before then, and works at a capped, recorded risk if it cannot.
//! - Another lane opens first, downloads the journals, claims the vote and starts a new epoch.
//!
//! In any other case without a quorum, the lane names the registers to switch on.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use consensus::RaftStatus;
use futures::future::join_all;
use ledger::{
    ClosingRecord, Epoch, EpochCause, LaneRecord, Promises, StoreView, WitnessRecord,
    WitnessRequest,
};
use providers::{DiskError, PeerId, SharedDisk, StreamClass, timeout};
use tokio::sync::watch;
use wire::{ClusterReport, HelloResponse, LaneRequest, LaneResponse};

use crate::cluster::heartbeat::MembershipFault;
use crate::cluster::replay;
use crate::lock;
use crate::repair::raft_log::replace_outdated_voter;
use crate::replication::fork_rescue::has_foreign_entries;
use crate::{Core, LaneError};

pub const CUSTODY_FILE: &str = "vote.json";
const WITNESS_TIMEOUT: Duration = Duration::from_secs(3);
const PEER_TIMEOUT: Duration = Duration::from_secs(1);
/// How often the lane's situation is reviewed, with and without a quorum.
const REVIEW_INTERVAL: Duration = Duration::from_secs(1);
const URGENT_REVIEW_INTERVAL: Duration = Duration::from_millis(250);
/// How often a lane with a quorum asks head office whether an absent lane has started a newer epoch.
const EPOCH_CHECK_INTERVAL: Duration = Duration::from_secs(10);
/// How long a lane goes without a quorum before it names the registers to switch on. This is longer than an
/// election or a restart takes.
const WAITING_DELAY: Duration = Duration::from_secs(4);
/// How long a lane goes without a quorum, although no voter is absent, before it names every absent lane. This
/// lets a manager continue the store whatever has gone wrong.
const STUCK_DELAY: Duration = Duration::from_secs(15);

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CustodyStatus {
    /// Whether head office has been asked since this process started, successfully or not.
    pub has_asked: bool,
    /// Whether this lane or a peer left the vote at head office and has not been able to take it back.
    pub is_vote_unconfirmed: bool,
    /// The numbers of the absent lanes that the store needs in order to commit.
    pub waiting_for: Vec<u32>,
}

pub struct Custody {
    pub disk: SharedDisk,
    promises: Mutex<Promises>,
    /// The applied index and the report of each peer that answered the last hello.
    peers: Mutex<BTreeMap<PeerId, (u64, ClusterReport)>>,
    /// The last response from head office.
    witness: Mutex<WitnessRecord>,
    /// Held for reading while the vote is taken back, and for writing while an epoch is started.
    /// The value is true once the lane is closing.
    pub transfer: tokio::sync::RwLock<bool>,
    pub status: watch::Sender<CustodyStatus>,
}

impl Custody {
    /// Reads the lane's promises. If they are unreadable, the lane assumes that it made all of them.
    pub fn open(disk: SharedDisk, applied: u64) -> Result<Arc<Custody>, DiskError> {
        let promises = match storage::read_checked(disk.as_ref(), CUSTODY_FILE)? {
            None => Promises::default(),
            Some(bytes) => serde_json::from_slice(&bytes).unwrap_or(Promises::assume_all(applied)),
        };
        Ok(Arc::new(Custody {
            disk,
            promises: Mutex::new(promises),
            peers: Mutex::default(),
            witness: Mutex::default(),
            transfer: tokio::sync::RwLock::default(),
            status: watch::Sender::default(),
        }))
    }

    pub fn promises(&self) -> Promises {
        lock(&self.promises).clone()
    }

    /// Changes the promises durably if `change` returns `true`. Returns whether the change is in effect.
    fn promise(&self, change: impl FnOnce(&mut Promises) -> bool) -> bool {
        let mut promises = lock(&self.promises);
        let mut changed = promises.clone();
        if !change(&mut changed) {
            return false;
        }
        if changed != *promises {
            let bytes = serde_json::to_vec(&changed).expect("plain data always encodes");
            if let Err(error) = storage::write_checked(self.disk.as_ref(), CUSTODY_FILE, &bytes) {
                tracing::debug!(%error, "failed to record who holds the vote");
                return false;
            }
            *promises = changed;
        }
        true
    }

    pub fn take_vote_back(&self) {
        if self.promise(Promises::take_back) {
            tracing::info!("took the store's vote back");
            self.status
                .send_modify(|status| status.is_vote_unconfirmed = false);
        }
    }

    /// Handles [`LaneRequest::ReclaimVote`].
    pub fn waive_claim(&self, index: u64, newest: Epoch) -> bool {
        self.promise(|promises| promises.waive(index, newest))
    }

    pub fn record_hello(&self, peer: &PeerId, response: Option<&HelloResponse>) {
        let mut peers = lock(&self.peers);
        match response {
            Some(response) => {
                peers.insert(peer.clone(), (response.applied, response.cluster.clone()))
            }
            None => peers.remove(peer),
        };
    }

    /// Starts over in the first epoch. Only a lane that never had a peer may do this.
    pub fn forget_promises(&self) -> Result<(), DiskError> {
        *lock(&self.promises) = Promises::default();
        storage::remove_checked(self.disk.as_ref(), CUSTODY_FILE)
    }

    /// Whether `peer` answered the last hello.
    pub fn has_answered(&self, peer: &PeerId) -> bool {
        lock(&self.peers).contains_key(peer)
    }

    /// Whether a peer has applied an entry beyond `index`, in the same epoch.
    pub fn is_peer_ahead_of(&self, index: u64) -> bool {
        lock(&self.peers)
            .values()
            .any(|(applied, _)| *applied > index && Epoch::of(*applied) == Epoch::of(index))
    }

    /// Whether a voter has applied less than this lane, and disagrees with it about who votes.
    pub fn has_outdated_voter(&self, raft: &RaftStatus, lanes: &[LaneRecord]) -> bool {
        let peers = lock(&self.peers);
        let ours = voter_numbers(raft, lanes);
        let voters = lanes.iter().filter(|lane| ours.contains(&lane.number));
        voters
            .filter_map(|lane| peers.get(&PeerId(lane.peer.clone())))
            .any(|(applied, report)| {
                *applied < raft.applied
                    && report.voters.as_ref().is_some_and(|theirs| *theirs != ours)
            })
    }

    /// Whether head office knows of an entry beyond `index`, in the same epoch.
    pub fn is_witness_ahead_of(&self, index: u64) -> bool {
        let witness = lock(&self.witness);
        // A lane takes its vote back by reporting the next index before it has written that entry.
        let known = witness
            .index
            .saturating_sub(witness.closing.is_none().into());
        known > index && Epoch::of(witness.index) == Epoch::of(index)
    }

    /// Whether head office names a voter that is not among `lanes`.
    pub fn has_witness_seen_other_voters(&self, lanes: &[LaneRecord]) -> bool {
        let is_unknown = |voter: &u32| lanes.iter().all(|lane| lane.number != *voter);
        lock(&self.witness).voters.iter().any(is_unknown)
    }

    pub fn peers_with_quorum(&self) -> Vec<PeerId> {
        let peers = lock(&self.peers);
        let working = peers
            .iter()
            .filter(|(_, (_, report))| report.voters.is_none());
        working.map(|(peer, _)| peer.clone()).collect()
    }

    /// Waits until this lane may lead the store as its only voter.
    pub async fn wait_until_vote_is_held(&self) {
        let is_held =
            |status: &CustodyStatus| status.has_asked && self.promises().deposited.is_none();
        drop(self.status.subscribe().wait_for(is_held).await);
    }
}

impl Core {
    pub(crate) fn lanes(&self) -> Result<Vec<LaneRecord>, LaneError> {
        Ok(self.state.read(|tables| StoreView::new(tables).lanes())??)
    }

    pub(crate) fn raft_status(&self) -> RaftStatus {
        self.consensus.watch_status().borrow().clone()
    }

    /// Whether this lane is the store's only voter and can elect itself, or will be able to in a moment.
    pub(crate) fn can_lead_alone(&self, raft: &RaftStatus) -> bool {
        raft.voters.iter().eq([&raft.me])
            && raft.failed.is_none()
            && !self.consensus.has_lost_log()
            && Epoch::of(raft.applied) >= self.consensus.newest_epoch()
            && !self.custody.status.borrow().is_vote_unconfirmed
    }

    /// Returns this lane's part of a hello response.
    pub(crate) fn cluster_report(&self) -> ClusterReport {
        let has_quorum = self.consensus.watch_status().borrow().has_quorum;
        let voters = || voter_numbers(&self.raft_status(), &self.lanes().unwrap_or_default());
        let has_asked = self.custody.status.borrow().has_asked;
        ClusterReport {
            epoch: self.consensus.newest_epoch(),
            voters: (!has_quorum).then(voters),
            is_vote_unconfirmed: has_asked && self.custody.promises().deposited.is_some(),
            detours: self.router.detours(&self.address_book.members()),
        }
    }

    /// Sends a request to the witness and takes note of the epoch in its response.
    pub(crate) async fn ask_witness(&self, request: WitnessRequest) -> Option<WitnessRecord> {
        // The vote must be left at the address from which this lane will take it back after a restart.
        let link = self.refresh_head_office()?.link;
        let response = link.witness(self.identity.store, request);
        let record = timeout(self.clock.as_ref(), WITNESS_TIMEOUT, response).await?;
        let record = record.ok()?;
        self.consensus.observe_epoch(Epoch::of(record.index));
        lock(&self.custody.witness).clone_from(&record);
        Some(record)
    }

    /// Leaves the store's only vote at head office. Raft must have stopped, and head office must hold every
    /// entry that this lane has applied.
    pub(crate) async fn deposit_vote(&self) -> Result<bool, LaneError> {
        *self.custody.transfer.write().await = true;
        let read =
            |index, tables: &dyn ledger::Tables| StoreView::new(tables).closing_record(index);
        let record = self.state.read_with_index(read)??;
        let index = record.index;
        // Head office may accept the vote even if its response is lost, so record the deposit first.
        let is_recorded = self.custody.promise(|promises| {
            promises.deposited = Some(index);
            true
        });
        if !is_recorded {
            return Ok(false);
        }
        let voter = self.identity.number;
        let response = self.ask_witness(WitnessRequest::Deposit { record, voter });
        Ok(response
            .await
            .is_some_and(|record| record.index == index && record.closing.is_some()))
    }
}

fn voter_numbers(raft: &RaftStatus, lanes: &[LaneRecord]) -> Vec<u32> {
    let voters = lanes.iter().filter(|lane| raft.voters.contains(&lane.node));
    voters.map(|lane| lane.number).collect()
}

/// The tasks that talk to the witness and keep [`CustodyStatus`] up to date.
#[derive(Clone)]
pub struct Custodian {
    pub core: Core,
    pub fault: watch::Receiver<Option<MembershipFault>>,
}

impl Custodian {
    /// Reports the store's progress to head office, and takes back or claims the vote that is kept there.
    pub async fn consult_witness(self) {
        let core = &self.core;
        let mut reported = None;
        let mut reported_at = Duration::ZERO;
        let mut rounds_without_quorum = 0_u32;
        loop {
            let raft = core.raft_status();
            let now = core.clock.monotonic_time();
            let peers = core.address_book.members();
            let hq = core.hq.enrollment();
            let group = Some((Epoch::of(raft.applied), raft.voters.clone(), hq.clone()));
            let is_absent = |peer: &PeerId| {
                *peer != core.network.local_peer() && !lock(&core.custody.peers).contains_key(peer)
            };
            let is_due = !raft.has_quorum
                || reported != group
                || (now.saturating_sub(reported_at) >= EPOCH_CHECK_INTERVAL
                    && peers.iter().any(is_absent));
            rounds_without_quorum = if raft.has_quorum {
                0
            } else {
                rounds_without_quorum + 1
            };
            let has_others = raft.members.len() > 1 || core.custody.promises().deposited.is_some();
            if is_due && has_others && hq.is_some() && self.fault.borrow().is_none() {
                match self.consult_once(&raft, rounds_without_quorum).await {
                    Ok(true) => {
                        reported = group;
                        reported_at = now;
                    }
                    Ok(false) => {}
                    Err(error) => tracing::warn!(%error, "failed to take over the store's vote"),
                }
            }
            // The Raft status is empty for a moment after startup.
            if !raft.members.is_empty() {
                let status = &core.custody.status;
                status.send_if_modified(|status| !std::mem::replace(&mut status.has_asked, true));
            }
            let pause = match rounds_without_quorum {
                _ if raft.members.is_empty() => URGENT_REVIEW_INTERVAL / 5,
                0..=30 => REVIEW_INTERVAL,
                _ => 3 * REVIEW_INTERVAL,
            };
            rounds_without_quorum *= u32::from(!raft.members.is_empty());
            core.clock.sleep(pause).await;
        }
    }

    /// Returns whether head office responded.
    async fn consult_once(&self, raft: &RaftStatus, rounds: u32) -> Result<bool, LaneError> {
        let core = &self.core;
        if let Some(index) = core.custody.promises().deposited {
            return Ok(self
                .reclaim_from_witness(index.max(raft.last_log) + 1)
                .await);
        }
        let index = raft.applied;
        let voters = voter_numbers(raft, &core.lanes()?);
        let Some(record) = core
            .ask_witness(WitnessRequest::Report { index, voters })
            .await
        else {
            return Ok(false);
        };
        let latest = Epoch::of(record.index);
        let me = core.identity.number;
        // Give the lane that closed last a moment to take its vote back, which avoids a new epoch. Among the
        // other lanes, the one with the newest state goes first.
        let is_freshest =
            (lock(&core.custody.peers).values()).all(|(applied, _)| *applied <= index);
        let may_claim = rounds > if is_freshest { 1 } else { 2 };
        if may_claim && let Some(closing) = record.unclaimed() {
            self.claim(closing, latest.next(me)).await?;
        } else if let Some(closing) = record.claimed_for(latest)
            && latest == Epoch::of(closing.index).next(me)
        {
            // This lane claimed the vote earlier, but was interrupted.
            self.claim(closing, latest).await?;
        }
        Ok(true)
    }

    /// Takes the vote back by reporting `index`, which is beyond the closing record.
    async fn reclaim_from_witness(&self, index: u64) -> bool {
        let core = &self.core;
        let is_closing = core.custody.transfer.read().await;
        if *is_closing {
            return false;
        }
        let voters = vec![core.identity.number];
        let report = WitnessRequest::Report { index, voters };
        let record = core.ask_witness(report).await;
        if record
            .as_ref()
            .is_some_and(|record| record.returns_vote(index))
        {
            core.custody.take_vote_back();
        }
        self.record_newest_epoch();
        record.is_some()
    }

    /// Downloads the journals that `closing` names, claims its vote and starts `epoch`.
    async fn claim(&self, closing: &ClosingRecord, epoch: Epoch) -> Result<(), LaneError> {
        let core = &self.core;
        let me = self.core.identity.lane;
        let own_head = closing.heads.get(&me).copied().unwrap_or_default();
        let applied = || *core.consensus.watch_applied_index().borrow();
        let is_eligible = closing.members.contains(&me)
            && core.lanes()?.iter().any(|lane| lane.lane == me)
            && !has_foreign_entries(&core.journal, me, own_head)?
            && applied() <= closing.index
            && core.custody.promises().waived < closing.index;
        if !is_eligible || !replay::fetch_closing_journals(core, closing).await? {
            return Ok(());
        }
        let is_closing = core.custody.transfer.write().await;
        let index = closing.index;
        let may_claim = |promises: &mut Promises| promises.claim(index);
        let is_outdated = || applied() > index || core.consensus.newest_epoch() > epoch;
        if *is_closing || is_outdated() || !core.custody.promise(may_claim) {
            return Ok(());
        }
        let record = core
            .ask_witness(WitnessRequest::Claim { index, epoch })
            .await;
        if record.is_some_and(|record| record.claimed_for(epoch) == Some(closing)) && !is_outdated()
        {
            failpoints::sometimes!("a lane claims the vote from head office");
            replay::begin_epoch(core, epoch, EpochCause::Handover(closing.clone())).await?;
        }
        Ok(())
    }

    /// Remembers the newest epoch across restarts. A vote from an earlier epoch is worthless.
    fn record_newest_epoch(&self) {
        let custody = &self.core.custody;
        let newest = self.core.consensus.newest_epoch();
        let is_new = custody.promise(|promises| {
            let before = promises.clone();
            promises.learn(newest);
            *promises != before
        });
        if is_new {
            tracing::info!("the store is now in epoch {newest}");
            custody
                .status
                .send_modify(|status| status.is_vote_unconfirmed = false);
        }
    }

    /// Keeps [`CustodyStatus`] up to date.
    pub async fn watch(self) {
        let core = &self.core;
        let mut worked_at = core.clock.monotonic_time();
        let mut outdated_since = None;
        loop {
            self.record_newest_epoch();
            if self.fault.borrow().is_none() {
                outdated_since = replace_outdated_voter(core, outdated_since).await;
            }
            let raft = core.raft_status();
            let now = core.clock.monotonic_time();
            let mut is_unconfirmed = false;
            let mut waiting_for = Vec::new();
            if raft.has_quorum || core.custody.transfer.try_read().is_err() {
                worked_at = now;
            } else if let Ok(lanes) = core.lanes() {
                self.reclaim_from_peers(&lanes).await;
                is_unconfirmed = core.cluster_report().is_vote_unconfirmed
                    || (lock(&core.custody.peers).values()).any(|(_, peer)| {
                        peer.is_vote_unconfirmed && peer.epoch >= core.consensus.newest_epoch()
                    });
                let stuck_for = now.saturating_sub(worked_at);
                if stuck_for >= WAITING_DELAY {
                    waiting_for = self.absent_voters(&raft, &lanes, is_unconfirmed);
                }
                if stuck_for >= STUCK_DELAY && waiting_for.is_empty() {
                    waiting_for = self.absent_voters(&raft, &lanes, true);
                    self.repeat_interrupted_epoch(&raft, &lanes).await;
                }
            }
            core.custody.status.send_if_modified(|status| {
                let before = status.clone();
                status.is_vote_unconfirmed = is_unconfirmed;
                status.waiting_for = waiting_for;
                *status != before
            });
            let pause = if raft.has_quorum {
                REVIEW_INTERVAL
            } else {
                URGENT_REVIEW_INTERVAL
            };
            core.clock.sleep(pause).await;
        }
    }

    /// Takes the vote back without head office, if every other lane promises never to claim it.
    async fn reclaim_from_peers(&self, lanes: &[LaneRecord]) {
        let core = &self.core;
        let Some(index) = core.custody.promises().deposited else {
            return;
        };
        let Ok(is_closing) = core.custody.transfer.try_read() else {
            return;
        };
        if *is_closing {
            return;
        }
        let others = lanes
            .iter()
            .filter(|lane| lane.is_member() && lane.lane != core.identity.lane);
        let (present, absent): (Vec<_>, Vec<_>) = others.partition(|lane| core.can_reach(lane));
        if !absent.is_empty() {
            return;
        }
        let requests = present.iter().map(|lane| async move {
            let peer = PeerId(lane.peer.clone());
            let request = LaneRequest::ReclaimVote { index };
            let response = core
                .rpc
                .call(&peer, StreamClass::Control, request, PEER_TIMEOUT);
            matches!(response.await, Ok(LaneResponse::Agreed(true)))
        });
        let has_consent = join_all(requests).await.into_iter().all(|agreed| agreed);
        if has_consent {
            failpoints::sometimes!("a lane takes its vote back from its peers");
            core.custody.take_vote_back();
        }
    }

    /// Starts another epoch if this lane announced one and crashed before it began, or if a copy that the peers
    /// ignore announced it. Nobody can lead such an epoch.
    ///
    /// No manager is needed if every lane is present, because then no journal is missing.
    async fn repeat_interrupted_epoch(&self, raft: &RaftStatus, lanes: &[LaneRecord]) {
        let core = &self.core;
        let newest = self.core.consensus.newest_epoch();
        // A lane that answers but is not accepted has forked, and only a working store can tell it so.
        let is_present = |lane: &LaneRecord| {
            lane.lane == core.identity.lane
                || core.can_reach(lane)
                || core.custody.has_answered(&PeerId(lane.peer.clone()))
        };
        if newest.founder() == core.identity.number
            && raft.applied < newest.base()
            && lanes.iter().filter(|lane| lane.is_member()).all(is_present)
            && let Err(error) = replay::force_epoch(core, model::SYSTEM_EMPLOYEE_ID).await
        {
            tracing::warn!(%error, "failed to start an epoch");
        }
    }

    /// Returns the numbers of the unreachable lanes that the store needs, according to whoever knows most.
    /// With `needs_all`, those are all unreachable lanes, because any of them may have claimed the vote.
    fn absent_voters(&self, raft: &RaftStatus, lanes: &[LaneRecord], needs_all: bool) -> Vec<u32> {
        let core = &self.core;
        let newest = core.consensus.newest_epoch();
        let peers = lock(&core.custody.peers).clone();
        if peers
            .values()
            .any(|(_, peer)| peer.voters.is_none() && peer.epoch >= newest)
        {
            return Vec::new();
        }
        let witness = lock(&core.custody.witness).clone();
        let known = peers
            .into_values()
            .filter_map(|(applied, peer)| Some((applied, peer.voters?)));
        let known = known.chain([
            (newest.base(), vec![newest.founder()]),
            (witness.index, witness.voters),
            (raft.applied, voter_numbers(raft, lanes)),
        ]);
        let mut needed =
            BTreeSet::from_iter(known.max_by_key(|(index, _)| *index).unwrap_or_default().1);
        if needs_all {
            needed.extend(
                lanes
                    .iter()
                    .filter(|lane| lane.is_member())
                    .map(|lane| lane.number),
            );
        }
        let is_present = |number: &u32| {
            *number == core.identity.number
                || lanes
                    .iter()
                    .any(|lane| lane.number == *number && core.can_reach(lane))
        };
        needed
            .into_iter()
            .filter(|number| *number > 0 && !is_present(number))
            .collect()
    }
}
