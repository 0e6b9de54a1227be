//! Tracks who holds the store's vote while lanes are switched off.
//!
//! The last lane to close is the only voter. It leaves its vote at head office (see [`WitnessRecord`]). The
//! next morning, one of two things happens:
//!
//! - That lane opens and takes its vote back. It grants nothing before then.
//! - Another lane opens first, downloads the journals, claims the vote and starts a new epoch.
//!
//! If neither is possible, see [`crate::epochs::opening`]. A lane that loses its quorum during the day names the registers
//! that it needs.

use std::collections::BTreeSet;
use std::time::Duration;

use consensus::RaftStatus;
use ledger::{
    ClosingRecord, Epoch, EpochCause, LaneRecord, Lineage, StoreView, WitnessRecord, WitnessRequest,
};
use providers::{PeerId, timeout};
use wire::ClusterReport;

use crate::base::error::LaneError;
use crate::context::Core;
use crate::epochs::opening::Standing;
use crate::epochs::replay;
use crate::replication::fork_rescue::has_foreign_entries;
use crate::services::custody::find_voter;

const WITNESS_TIMEOUT: Duration = Duration::from_secs(3);
/// The slowest rate at which a closing record may travel: half of a 64 kbit/s line.
const BYTES_PER_MS_MIN: u64 = 4;
/// How often a lane without a quorum asks head office for the vote.
const REVIEW_INTERVAL: Duration = Duration::from_secs(1);
/// How often a lane with a quorum asks head office whether an absent lane has started a newer epoch.
/// It does not ask while the store is idle and its long poll shows that the witness has not changed.
const EPOCH_CHECK_INTERVAL: Duration = Duration::from_secs(10);
/// How long a lane goes without a quorum before it names the registers to switch on. This is longer than an
/// election or a restart takes.
const WAITING_DELAY: Duration = Duration::from_secs(4);
/// How long a lane goes without a quorum, although no voter is absent, before it names every absent lane. This
/// lets a manager continue the store whatever has gone wrong.
const STUCK_DELAY: Duration = Duration::from_secs(15);

impl Core {
    /// Whether this lane is the store's only voter and can elect itself, or will be able to in a moment.
    pub(crate) fn can_lead_alone(&self, raft: &RaftStatus) -> bool {
        raft.voters.iter().eq([&raft.me])
            && raft.failed.is_none()
            && !self.is_log_rolled_back(raft)
            && Epoch::of(raft.applied) >= self.consensus.newest_epoch()
            && self.custody.promises().deposited.is_none()
    }

    /// Whether this lane has started as the only voter, but others are ahead. Nothing is committed without that voter,
    /// so its disk must be an older copy.
    pub(crate) fn is_log_rolled_back(&self, raft: &RaftStatus) -> bool {
        let last = raft.last_log.max(raft.applied);
        self.consensus.defers_elections()
            && raft.voters.iter().eq([&raft.me])
            && (self.custody.is_peer_ahead_of(last) || self.custody.is_witness_ahead_of(last))
    }

    /// Returns this lane's part of a hello response.
    pub(crate) fn cluster_report(&self) -> ClusterReport {
        let has_quorum = self.consensus.watch_status().borrow().has_quorum;
        // Without the lanes this names no voters, and a peer never finds a majority among none.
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

    async fn report_to_witness(&self, index: u64, voters: Vec<u32>) -> Option<WitnessRecord> {
        self.ask_witness(WitnessRequest::Report { index, voters }, 0)
            .await
    }

    /// Exchanges about `bytes` with the witness, and takes note of the epoch in its response.
    async fn ask_witness(&self, request: WitnessRequest, bytes: u64) -> Option<WitnessRecord> {
        // The vote must be left at the address from which this lane will take it back after a restart.
        let link = self.refresh_head_office()?.link;
        let response = link.witness(self.identity.store, request);
        let limit = WITNESS_TIMEOUT + Duration::from_millis(bytes / BYTES_PER_MS_MIN);
        let record = timeout(self.clock.as_ref(), limit, response).await?.ok()?;

        // A provisional epoch already counts on others granting, so news of them need not stop it.
        if !self.consensus.lineage().is_provisional() {
            self.consensus.observe_epoch(Epoch::of(record.index));
        }
        self.custody.witness.lock().clone_from(&record);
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
        let record = self
            .report_to_witness(index, vec![self.identity.number])
            .await;

        let is_returned = record.is_some_and(|record| record.returns_vote(index));
        if is_returned && self.custody.promise(|promises| promises.deposited = None) {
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
        let is_new = newest > self.custody.promises().newest;
        let is_recorded = self.custody.promise(|promises| {
            promises.learn(newest);
            promises.lineage = self.consensus.lineage();
        });

        if is_new && is_recorded {
            tracing::info!("the store is now in epoch {newest}");
            self.custody
                .status
                .send_modify(|status| status.is_vote_stranded = false);
        }
    }

    /// Returns the numbers of the voters, according to whoever knows most.
    fn latest_voters(&self, raft: &RaftStatus, lanes: &[LaneRecord]) -> Vec<u32> {
        let newest = self.consensus.newest_epoch();
        let witness = self.custody.witness.lock().clone();
        let peers = self.custody.peers.lock().clone();

        let reported = peers
            .into_values()
            .filter_map(|(applied, peer)| Some((applied, peer.voters?)));
        let known = reported.chain([
            (newest.base(), vec![newest.founder()]),
            (witness.index, witness.voters),
            (raft.applied, voter_numbers(raft, lanes)),
        ]);
        let current = known.filter(|(index, _)| Epoch::of(*index) == newest);
        let (_, voters) = current.max_by_key(|(index, _)| *index).unwrap_or_default();

        let full_number = |voter| find_voter(voter, lanes).map_or(voter, |lane| lane.number);
        voters.into_iter().map(full_number).collect()
    }

    fn is_present(&self, number: u32, lanes: &[LaneRecord]) -> bool {
        number == self.identity.number
            || lanes
                .iter()
                .any(|lane| lane.number == number && self.can_reach(lane))
    }

    /// Returns the numbers of the unreachable lanes that the store needs after it has had no quorum for `waited`.
    pub(crate) fn absent_voters(&self, waited: Duration) -> Vec<u32> {
        let newest = self.consensus.newest_epoch();
        let is_working =
            |_: &PeerId, peer: &ClusterReport| peer.voters.is_none() && peer.epoch >= newest;
        if waited < WAITING_DELAY || self.custody.any_peer(is_working) {
            return Vec::new();
        }

        // Without the lanes, no peer counts as present, so nothing that is needed is hidden.
        let lanes = self.lanes().unwrap_or_default();
        let is_absent = |number: &u32| *number > 0 && !self.is_present(*number, &lanes);
        let mut needed = BTreeSet::from_iter(self.latest_voters(&self.raft_status(), &lanes));
        if waited >= STUCK_DELAY && !needed.iter().any(is_absent) {
            let members = lanes.iter().filter(|lane| lane.is_member());
            needed.extend(members.map(|lane| lane.number));
        }
        needed.into_iter().filter(is_absent).collect()
    }

    /// Whether enough voters are present to elect a leader. A voter that has gone on to another epoch does not count.
    pub(crate) fn reaches_majority(&self, raft: &RaftStatus, lanes: &[LaneRecord]) -> bool {
        let newest = self.consensus.newest_epoch();
        let voters = self.latest_voters(raft, lanes);

        let mut current = lanes.to_vec();
        current.retain(|lane| {
            !self
                .custody
                .any_peer(|peer, report| peer.0 == lane.peer && report.epoch > newest)
        });
        let has_majority = |voters: &[u32]| {
            let present = voters
                .iter()
                .filter(|voter| self.is_present(**voter, &current));
            2 * present.count() > voters.len()
        };

        // If the lanes were switched off during a change of voters, the old majority alone can elect nobody.
        let is_interrupted = raft.is_changing && Epoch::of(raft.applied) == newest;
        let mut sets = raft
            .voter_sets
            .iter()
            .map(|set| lane_numbers(set, raft, lanes));
        has_majority(&voters) && (!is_interrupted || sets.all(|set| has_majority(&set)))
    }

    /// Gives up the store's only vote, and returns the record to leave at head office. Raft must be frozen, and head
    /// office must hold every entry that this lane has applied.
    pub(crate) fn put_vote_aside(&self) -> Option<ClosingRecord> {
        let standing = Standing::refresh(self).ok()?;
        if standing.lineage.is_provisional() || failpoints::is("vote-not-deposited") {
            return None;
        }

        let read =
            |index, tables: &dyn ledger::Tables| StoreView::new(tables).closing_record(index);
        let record = self.state.read_with_index(read).ok()?.ok()?;
        let is_recorded = self
            .custody
            .promise(|promises| promises.deposited = Some(record.index));
        is_recorded.then_some(record)
    }

    /// Sends the result of [`Self::put_vote_aside`] to head office. Returns whether it responded.
    pub(crate) async fn deposit_vote(&self, record: ClosingRecord) -> bool {
        let bytes = record.order_bytes;
        let voter = self.identity.number;
        let Some(response) = self
            .ask_witness(WitnessRequest::Deposit { record, voter }, bytes)
            .await
        else {
            return false;
        };

        if response.closing.is_some() {
            tracing::info!("left the store's vote at head office: any register can open next");
        }
        true
    }

    /// Claims the vote that was left with `closing`. Returns the complete record if this lane may start `epoch`.
    async fn claim_vote(&self, closing: &ClosingRecord, epoch: Epoch) -> Option<ClosingRecord> {
        let index = closing.index;
        let response = self
            .ask_witness(WitnessRequest::Claim { index, epoch }, closing.order_bytes)
            .await?;
        response
            .claimed_for(epoch)
            .filter(|claimed| claimed.index == index)
            .cloned()
    }
}

fn voter_numbers(raft: &RaftStatus, lanes: &[LaneRecord]) -> Vec<u32> {
    lane_numbers(&raft.voters, raft, lanes)
}

fn lane_numbers(nodes: &BTreeSet<u64>, raft: &RaftStatus, lanes: &[LaneRecord]) -> Vec<u32> {
    let members = nodes.iter().filter_map(|node| raft.members.get(node));
    let voters = lanes
        .iter()
        .filter(|lane| members.clone().any(|it| it.lane == lane.lane));
    voters.map(|lane| lane.number).collect()
}

/// The task that talks to the witness.
pub struct Custodian {
    pub core: Core,
}

impl Custodian {
    /// Reports the store's progress to head office, and takes back or claims the vote that is kept there.
    pub async fn consult_witness(self) {
        let core = &self.core;
        let mut reported = None;
        let mut reported_at = Duration::ZERO;
        let mut reported_versions = None;
        let mut rounds_without_quorum = 0_u32;
        let mut is_wanted = core.consensus.watch_vote_wanted();

        // The Raft status is empty for a moment after startup.
        drop(
            core.consensus
                .watch_status()
                .wait_for(|raft| !raft.members.is_empty())
                .await,
        );

        loop {
            let raft = core.raft_status();
            let now = core.clock.monotonic_time();
            let hq = core.hq.enrollment();
            let group = Some((
                Epoch::of(raft.applied),
                core.consensus.lineage(),
                raft.voters.clone(),
                hq.clone(),
            ));
            let is_absent = |peer: &PeerId| {
                *peer != core.network.local_peer() && !core.custody.has_answered(peer)
            };
            let news = core.hq.news();
            let versions = news.map(|news| (news.version(wire::HqTopic::Witness), raft.applied));
            let is_due = !raft.has_quorum
                || reported != group
                || (now >= reported_at + EPOCH_CHECK_INTERVAL
                    && (versions.is_none() || versions != reported_versions)
                    && core.address_book.members().iter().any(is_absent));
            rounds_without_quorum = if raft.has_quorum {
                0
            } else {
                rounds_without_quorum + 1
            };

            let is_member = self.core.fault.borrow().is_none();
            let is_resting = !*is_wanted.borrow_and_update()
                && core.consensus.is_frozen()
                && core.consensus.outranked_epoch().is_none();
            if core.custody.promises().deposited.is_some() {
                if is_member && !is_resting {
                    core.reclaim_vote().await;
                }
            } else if is_due && is_member && raft.members.len() > 1 && hq.is_some() {
                match self.consult_once(&raft, rounds_without_quorum).await {
                    Ok(true) => {
                        reported = group;
                        reported_at = now;
                        reported_versions = versions;
                    }
                    Ok(false) => {}
                    Err(error) => tracing::warn!(%error, "failed to take over the store's vote"),
                }
            }

            core.custody.update_status(|status| {
                status.has_asked = true;
                // By the third round, the lane has had its turn to claim.
                status.is_claiming &= (1..=2).contains(&rounds_without_quorum);
            });
            let pause = if rounds_without_quorum <= 30 {
                REVIEW_INTERVAL
            } else {
                3 * REVIEW_INTERVAL
            };
            timeout(core.clock.as_ref(), pause, is_wanted.changed()).await;
        }
    }

    /// Returns whether head office responded.
    async fn consult_once(&self, raft: &RaftStatus, rounds: u32) -> Result<bool, LaneError> {
        let core = &self.core;
        let Standing { lanes, lineage, .. } = Standing::refresh(core)?;
        if lineage.is_provisional() || core.consensus.lineage().is_provisional() {
            return self.confirm_opening(raft, &lineage).await;
        }

        let Some(record) = core
            .report_to_witness(raft.applied, voter_numbers(raft, &lanes))
            .await
        else {
            return Ok(false);
        };
        let is_claiming = rounds > 0 && record.unclaimed().is_some();
        core.custody
            .update_status(|status| status.is_claiming = is_claiming);
        let Some(closing) = &record.closing else {
            return Ok(true);
        };

        // Give the lane that closed last a moment to take its vote back, which avoids a new epoch. Among the
        // other lanes, the one with the newest state goes first.
        let is_freshest = core
            .custody
            .peers
            .lock()
            .values()
            .all(|(applied, _)| *applied <= raft.applied);
        let is_turn = is_claiming && rounds > if is_freshest { 1 } else { 2 };
        let epoch = Epoch::of(closing.index).next(core.identity.number);
        let was_interrupted = record.claimed_for(epoch).is_some();
        if is_turn || was_interrupted {
            self.claim(closing, epoch).await?;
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
        let Some(record) = core.report_to_witness(0, Vec::new()).await else {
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
        let begun = if core.claim_vote(closing, epoch).await.is_some() {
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
        let applied = || core.applied_index();
        let is_eligible = closing.members.contains(&me)
            && core.lanes()?.iter().any(|lane| lane.lane == me)
            && !has_foreign_entries(&core.journal, me, own_head)?
            && applied() <= closing.index;
        if !is_eligible || !replay::fetch_closing_journals(core, closing).await? {
            return Ok(());
        }

        let is_closing = core.custody.transfer.write().await;
        let is_current = || applied() <= closing.index && core.consensus.newest_epoch() <= epoch;
        if !*is_closing
            && is_current()
            && let Some(closing) = core.claim_vote(closing, epoch).await
            && is_current()
        {
            failpoints::sometimes!("a lane claims the vote from head office");
            replay::begin_epoch(core, epoch, EpochCause::Handover(closing)).await?;
        }
        Ok(())
    }
}
