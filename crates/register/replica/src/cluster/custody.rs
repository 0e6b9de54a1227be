//! Tracks who holds the store's vote while lanes are switched off.
//!
//! The last lane to close is the only voter. It leaves its vote at head office (see [`WitnessRecord`]). The
//! next morning, one of two things happens:
//!
//! - That lane opens and takes its vote back. It grants nothing before then.
//! - Another lane opens first, downloads the journals, claims the vote and starts a new epoch.
//!
//! If neither is possible, see [`super::opening`]. A lane that loses its quorum during the day names the registers
//! that it needs.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use consensus::RaftStatus;
use ledger::{
    ClosingRecord, Epoch, EpochCause, LaneRecord, Lineage, Promises, StoreView, WitnessRecord,
    WitnessRequest,
};
use providers::{DiskError, PeerId, SharedDisk, timeout};
use tokio::sync::watch;
use wire::{ClusterReport, HelloResponse};

use crate::cluster::heartbeat::MembershipFault;
use crate::cluster::replay;
use crate::lock;
use crate::repair::raft_log::replace_outdated_voter;
use crate::replication::fork_rescue::has_foreign_entries;
use crate::{Core, LaneError};

pub const CUSTODY_FILE: &str = "vote.json";
const WITNESS_TIMEOUT: Duration = Duration::from_secs(3);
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
    /// Whether this lane needs the vote that it left at head office, and has failed to take it back.
    pub is_vote_stranded: bool,
    /// Whether this lane is about to claim the vote at head office, or is downloading the journals for that.
    pub is_claiming: bool,
    /// Whether the store is opening, so that a missing quorum is expected within seconds.
    pub is_opening: bool,
    /// See [`ClusterReport::candidacy`].
    pub candidacy: Option<Lineage>,
    /// The numbers of the absent lanes that the store needs in order to commit.
    pub waiting_for: Vec<u32>,
}

/// What the peers' reports mean for a lane that could start a provisional epoch.
#[derive(Default)]
pub struct PeerSurvey {
    /// A peer is part of a quorum that this lane can join.
    pub has_working_store: bool,
    /// A peer lost its quorum while the store was selling.
    pub has_cut_off_lane: bool,
    pub has_better_founder: bool,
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
    pub fn promise(&self, change: impl FnOnce(&mut Promises) -> bool) -> bool {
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

    pub fn update_status(&self, change: impl FnOnce(&mut CustodyStatus)) {
        self.status.send_if_modified(|status| {
            let before = status.clone();
            change(status);
            *status != before
        });
    }

    /// Compares the peers with this lane, whose epoch would have the lineage `own`.
    pub(crate) fn survey_peers(&self, core: &Core, own: &Lineage) -> PeerSurvey {
        let me = core.network.local_peer();
        let newest = core.consensus.newest_epoch();

        let mut survey = PeerSurvey::default();
        for (peer, (applied, report)) in lock(&self.peers).iter() {
            match (&report.voters, &report.candidacy) {
                (None, _) => survey.has_working_store |= report.epoch == newest,
                (_, None) => survey.has_cut_off_lane |= *applied > 0,
                (_, Some(theirs)) => survey.has_better_founder |= (theirs, peer) > (own, &me),
            }
        }
        survey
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
            && self.custody.promises().deposited.is_none()
    }

    /// Returns this lane's part of a hello response.
    pub(crate) fn cluster_report(&self) -> ClusterReport {
        let has_quorum = self.consensus.watch_status().borrow().has_quorum;
        let voters = || voter_numbers(&self.raft_status(), &self.lanes().unwrap_or_default());
        let candidacy = self.custody.status.borrow().candidacy.clone();
        ClusterReport {
            epoch: self.consensus.newest_epoch(),
            voters: (!has_quorum).then(voters),
            lineage: self.consensus.lineage(),
            candidacy,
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
        // A provisional epoch already counts on others granting, so news of them need not stop it.
        if !self.consensus.lineage().is_provisional() {
            self.consensus.observe_epoch(Epoch::of(record.index));
        }
        lock(&self.custody.witness).clone_from(&record);
        Some(record)
    }

    /// Takes back the vote that this lane left at head office, by reporting an index beyond its closing record.
    pub(crate) async fn reclaim_vote(&self) {
        let is_closing = self.custody.transfer.read().await;
        let Some(deposited) = self.custody.promises().deposited else {
            return;
        };
        if *is_closing {
            return;
        }

        let index = deposited.max(self.raft_status().last_log) + 1;
        let voters = vec![self.identity.number];
        let record = self
            .ask_witness(WitnessRequest::Report { index, voters })
            .await;

        let is_returned = record.is_some_and(|record| record.returns_vote(index));
        if is_returned
            && self
                .custody
                .promise(|promises| promises.deposited.take().is_some())
        {
            tracing::info!("took the store's vote back");
            self.consensus.thaw();
        }

        self.record_newest_epoch();
        let is_stranded = self.custody.promises().deposited.is_some();
        self.custody
            .status
            .send_modify(|status| status.is_vote_stranded = is_stranded);
    }

    /// Remembers the newest epoch across restarts. A vote from an earlier epoch is worthless.
    pub(crate) fn record_newest_epoch(&self) {
        let newest = self.consensus.newest_epoch();
        let is_new = self.custody.promise(|promises| {
            let before = promises.clone();
            promises.learn(newest);
            *promises != before
        });

        if is_new {
            tracing::info!("the store is now in epoch {newest}");
            self.custody
                .status
                .send_modify(|status| status.is_vote_stranded = false);
        }
    }

    /// Returns the numbers of the voters, according to whoever knows most.
    fn latest_voters(&self, raft: &RaftStatus, lanes: &[LaneRecord]) -> Vec<u32> {
        let newest = self.consensus.newest_epoch();
        let witness = lock(&self.custody.witness).clone();
        let peers = lock(&self.custody.peers).clone();

        let reported = peers
            .into_values()
            .filter_map(|(applied, peer)| Some((applied, peer.voters?)));
        let known = reported.chain([
            (newest.base(), vec![newest.founder()]),
            (witness.index, witness.voters),
            (raft.applied, voter_numbers(raft, lanes)),
        ]);
        let current = known.filter(|(index, _)| Epoch::of(*index) == newest);
        current
            .max_by_key(|(index, _)| *index)
            .unwrap_or_default()
            .1
    }

    fn is_present(&self, number: u32, lanes: &[LaneRecord]) -> bool {
        number == self.identity.number
            || lanes
                .iter()
                .any(|lane| lane.number == number && self.can_reach(lane))
    }

    /// Whether enough voters are present to elect a leader.
    pub(crate) fn reaches_majority(&self, raft: &RaftStatus, lanes: &[LaneRecord]) -> bool {
        let voters = self.latest_voters(raft, lanes);
        let present = voters
            .iter()
            .filter(|voter| self.is_present(**voter, lanes));
        2 * present.count() > voters.len()
    }

    /// Leaves the store's only vote at head office. Raft must be frozen, and head office must hold every
    /// entry that this lane has applied.
    pub(crate) async fn deposit_vote(&self) -> Result<bool, LaneError> {
        let lineage = self
            .state
            .read(|tables| StoreView::new(tables).lineage())??;
        if lineage.is_provisional() || failpoints::is("vote-not-deposited") {
            return Ok(false);
        }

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
        let mut is_wanted = core.consensus.watch_vote_wanted();
        loop {
            let raft = core.raft_status();
            let now = core.clock.monotonic_time();
            let peers = core.address_book.members();
            let hq = core.hq.enrollment();
            let group = Some((
                Epoch::of(raft.applied),
                core.consensus.lineage(),
                raft.voters.clone(),
                hq.clone(),
            ));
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
            let is_member = self.fault.borrow().is_none();
            let is_resting = !*is_wanted.borrow_and_update()
                && core.consensus.is_frozen()
                && core.consensus.outranked_epoch().is_none();
            if core.custody.promises().deposited.is_some() {
                if is_member && !is_resting && !raft.members.is_empty() {
                    core.reclaim_vote().await;
                }
            } else if is_due && is_member && raft.members.len() > 1 && hq.is_some() {
                match self.consult_once(&raft, rounds_without_quorum).await {
                    Ok(true) => {
                        reported = group;
                        reported_at = now;
                    }
                    Ok(false) => {}
                    Err(error) => tracing::warn!(%error, "failed to take over the store's vote"),
                }
            }
            // By the third round, the lane has had its turn to claim.
            if !(1..=2).contains(&rounds_without_quorum) {
                core.custody
                    .update_status(|status| status.is_claiming = false);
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
            timeout(core.clock.as_ref(), pause, is_wanted.changed()).await;
        }
    }

    /// Returns whether head office responded.
    async fn consult_once(&self, raft: &RaftStatus, rounds: u32) -> Result<bool, LaneError> {
        let core = &self.core;
        let lineage = core
            .state
            .read(|tables| StoreView::new(tables).lineage())??;
        if lineage.is_provisional() || core.consensus.lineage().is_provisional() {
            return self.confirm_opening(raft, &lineage).await;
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
        let is_claiming = rounds > 0 && record.unclaimed().is_some();
        core.custody
            .update_status(|status| status.is_claiming = is_claiming);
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

    /// Ends a provisional epoch by claiming the vote, if nobody else has since the store closed. Head office is
    /// never told of the provisional epoch itself, because that would stop lanes that do hold the vote.
    async fn confirm_opening(
        &self,
        raft: &RaftStatus,
        lineage: &Lineage,
    ) -> Result<bool, LaneError> {
        let core = &self.core;
        let query = WitnessRequest::Report {
            index: 0,
            voters: Vec::new(),
        };
        let Some(record) = core.ask_witness(query).await else {
            return Ok(false);
        };
        // The response to an earlier claim by this lane may have been lost.
        let claimed_before = record.claimed_for(core.next_epoch());
        let Some(closing) = record.unclaimed().or(claimed_before) else {
            return Ok(true);
        };
        if !raft.is_leader || !lineage.follows_directly(closing.index) {
            return Ok(true);
        }

        let is_closing = core.custody.transfer.write().await;
        let is_current = Epoch::of(raft.applied) == core.consensus.newest_epoch();
        if *is_closing || !is_current || !core.consensus.freeze_as_only_voter().await {
            return Ok(false);
        }

        let epoch = core.next_epoch();
        let index = closing.index;
        let claimed = core
            .ask_witness(WitnessRequest::Claim { index, epoch })
            .await;
        let begun = if claimed.is_some_and(|record| record.claimed_for(epoch) == Some(closing)) {
            replay::begin_epoch(core, epoch, EpochCause::Reunion).await
        } else {
            Ok(())
        };
        core.consensus.thaw();
        begun.map(|()| true)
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
            && applied() <= closing.index;
        if !is_eligible || !replay::fetch_closing_journals(core, closing).await? {
            return Ok(());
        }
        let is_closing = core.custody.transfer.write().await;
        let index = closing.index;
        let is_outdated = || applied() > index || core.consensus.newest_epoch() > epoch;
        if *is_closing || is_outdated() {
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

    /// Keeps [`CustodyStatus`] up to date.
    pub async fn watch(self) {
        let core = &self.core;
        let mut worked_at = core.clock.monotonic_time();
        let mut outdated_since = None;
        loop {
            core.record_newest_epoch();
            if self.fault.borrow().is_none() {
                outdated_since = replace_outdated_voter(core, outdated_since).await;
            }
            let raft = core.raft_status();
            let now = core.clock.monotonic_time();
            let status = core.custody.status.borrow().clone();
            let mut waiting_for = Vec::new();
            if raft.has_quorum || core.custody.transfer.try_read().is_err() {
                worked_at = now;
            } else if !status.is_opening
                && !status.is_claiming
                && let Ok(lanes) = core.lanes()
            {
                let stuck_for = now.saturating_sub(worked_at);
                if stuck_for >= WAITING_DELAY {
                    waiting_for = self.absent_voters(&raft, &lanes, false);
                }
                if stuck_for >= STUCK_DELAY && waiting_for.is_empty() {
                    waiting_for = self.absent_voters(&raft, &lanes, true);
                    self.repeat_interrupted_epoch(&raft, &lanes).await;
                }
            }
            core.custody
                .update_status(|status| status.waiting_for = waiting_for);
            let pause = if raft.has_quorum {
                REVIEW_INTERVAL
            } else {
                URGENT_REVIEW_INTERVAL
            };
            core.clock.sleep(pause).await;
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

        let mut needed = BTreeSet::from_iter(core.latest_voters(raft, lanes));
        if needs_all {
            needed.extend(
                lanes
                    .iter()
                    .filter(|lane| lane.is_member())
                    .map(|lane| lane.number),
            );
        }
        needed
            .into_iter()
            .filter(|number| *number > 0 && !core.is_present(*number, lanes))
            .collect()
    }
}
