//! Fills this lane's replicas with the entries that their own lane cannot send, with or without a quorum.
//!
//! A background task compares each replica's head with those of the committed state, the peers and head office.
//! It sends nothing in a healthy store. Head office's heads come with the responses to uploads, and peers are asked
//! only without a quorum, because they otherwise offer their replicas to the Raft log. The journal of an unknown
//! lane starts with its certificate, so its first page makes that lane known.
//!
//! Another copy of a journal may be a clone's branch. The task therefore leaves a journal alone while its lane is
//! connected, and downloads only entries that continue the committed ones.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use async_trait::async_trait;
use futures::future::{join_all, try_join_all};
use ledger::{Entry, LaneId, LaneRecord, Seq};
use providers::PeerId;
use tokio::sync::watch;
use wire::Heads;

use crate::base::error::LaneError;
use crate::context::Core;
use crate::replication::fork_rescue::has_diverged;
use crate::replication::hq_sync::HqSync;
use crate::services::download::{Sink, Source};

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The delay after a round that left entries missing.
const RETRY_DELAY: Duration = Duration::from_secs(5);
const HEADS_TIMEOUT: Duration = Duration::from_secs(1);

/// This lane's replicas of other lanes' journals.
pub struct Replicas<'a>(pub &'a Core);

#[async_trait]
impl Sink for Replicas<'_> {
    fn next_seq(&self, lane: LaneId) -> Seq {
        self.0.journal.head(lane).next_seq
    }

    async fn store(&mut self, page: Vec<Entry>) -> Result<(), LaneError> {
        self.0.store_replicas(page).await.map(drop)
    }
}

/// Downloads the entries of `lane` before `until` from the nearest sources that have them. `until` is `Seq::MAX`
/// if the end of the journal is unknown.
pub async fn fetch_journal(core: &Core, lane: LaneId, until: Seq) -> Result<(), LaneError> {
    if lane == core.identity.lane {
        return Ok(());
    }

    let mut sources = vec![Source::committed(&core.state)];
    for peer in core.network.connected_peers() {
        sources.push(Source::Peer(core.rpc.clone(), peer));
    }
    sources.extend(core.hq.link().map(Source::HeadOffice));

    if until == Seq::MAX {
        fill_replica(core, lane, until, &sources).await?;
    } else {
        fill_with_progress(core, lane, until, &sources).await?;
    }
    Ok(())
}

/// Copies into the replicas every applied entry that arrived only through Raft or a snapshot. This lane can then
/// upload those entries, and keeps them if the committed state is replaced.
pub async fn copy_applied(core: &Core) -> Result<(), LaneError> {
    for record in core.lanes()? {
        if record.lane != core.identity.lane {
            copy_applied_of(core, &record).await?;
        }
    }
    Ok(())
}

/// Returns `false` if entries are still missing, because the replica is on a fork or must first catch up from
/// sealed segments.
async fn copy_applied_of(core: &Core, record: &LaneRecord) -> Result<bool, LaneError> {
    let sources = [Source::committed(&core.state)];
    fill_replica(core, record.lane, record.head.next_seq, &sources).await
}

/// Returns whether the replica has reached `until`.
async fn fill_replica(
    core: &Core,
    lane: LaneId,
    until: Seq,
    sources: &[Source],
) -> Result<bool, LaneError> {
    debug_assert!(
        lane != core.identity.lane,
        "only the register extends this lane's journal"
    );

    let downloader = core.downloader();
    downloader
        .fill(lane, until, sources, &mut Replicas(core))
        .await?;
    Ok(core.journal.head(lane).next_seq >= until)
}

/// Like [`fill_replica`], but counts for [`crate::Replica::is_downloading`].
async fn fill_with_progress(
    core: &Core,
    lane: LaneId,
    until: Seq,
    sources: &[Source],
) -> Result<bool, LaneError> {
    let _running = core.downloads.begin(lane);
    let result = fill_replica(core, lane, until, sources).await;

    let next = core.journal.head(lane).next_seq;
    let stalled_at = (next < until).then_some(next);
    core.downloads
        .with(lane, |progress| progress.stalled_at = stalled_at);
    result
}

/// The task that keeps the replicas of absent lanes up to date.
pub struct Backfill {
    pub core: Core,
    pub hq_sync: watch::Receiver<Option<HqSync>>,
}

impl Backfill {
    pub async fn run(self) {
        let mut wakeups = self.core.wakeups();
        let mut lane_count = 0;
        let mut uncertified = BTreeSet::new();
        loop {
            let lanes = self.core.known_lanes();
            let Ok(lanes) = lanes else {
                tracing::warn!(?lanes, "failed to read the lanes whose replicas to fill");
                self.core.clock.sleep(RETRY_DELAY).await;
                continue;
            };
            if std::mem::replace(&mut lane_count, lanes.len()) != lanes.len() {
                uncertified.clear();
            }

            let is_complete = self
                .round(&lanes, &mut uncertified)
                .await
                .unwrap_or_else(|error| {
                    tracing::warn!(%error, "failed to fill the replicas of absent lanes");
                    false
                });
            if !is_complete {
                self.core.clock.sleep(RETRY_DELAY).await;
                continue;
            }

            // Strangers, and peers without a quorum, have to be asked for their news.
            let is_known = |peer: &PeerId| lanes.iter().any(|record| record.peer == peer.0);
            let is_informed =
                self.core.has_quorum() && self.core.network.connected_peers().iter().all(is_known);
            wakeups.next_turn(POLL_INTERVAL, !is_informed).await;
        }
    }

    /// Returns whether this lane now holds every entry of an absent lane that it knows of.
    async fn round(
        &self,
        lanes: &[LaneRecord],
        uncertified: &mut BTreeSet<LaneId>,
    ) -> Result<bool, LaneError> {
        // Without any state, this lane can verify nothing.
        if lanes.is_empty() {
            return Ok(true);
        }

        let core = &self.core;
        let (linked, absent): (Vec<_>, Vec<_>) = lanes
            .iter()
            .filter(|record| record.lane != core.identity.lane)
            .partition(|record| core.has_link_to(record));

        // A peer that this lane does not know yet may not know this lane either, and then sends it nothing.
        let mut asked = core.network.connected_peers();
        asked.retain(|peer| lanes.iter().all(|record| record.peer != peer.0));
        if !self.core.has_quorum() {
            asked.extend(linked.iter().map(|record| PeerId(record.peer.clone())));
        }
        let requests = Vec::from_iter(asked.into_iter().map(|peer| self.peer_heads(peer)));
        let peers = join_all(requests).await;

        let mut unknown = BTreeSet::from_iter(self.ends_at_head_office().into_keys());
        unknown.extend(peers.iter().flat_map(|(_, heads)| heads.keys()));
        unknown.retain(|lane| lanes.iter().all(|record| record.lane != *lane));
        for lane in &unknown - &*uncertified {
            if lane != core.identity.lane && self.fetch_certificate(lane, &peers).await? {
                uncertified.insert(lane);
            }
        }

        let fills = Vec::from_iter(absent.iter().map(|record| self.catch_up(record, &peers)));
        let are_complete = try_join_all(fills).await?;
        Ok(!are_complete.contains(&false))
    }

    /// Returns whether every source answered, so that there is no point in asking again.
    async fn fetch_certificate(
        &self,
        lane: LaneId,
        peers: &[(PeerId, Heads)],
    ) -> Result<bool, LaneError> {
        let (sources, _) = self.sources_after(lane, 1, peers);
        let downloader = self.core.downloader();
        let have_answered = downloader
            .fill(lane, 2, &sources, &mut Replicas(&self.core))
            .await?;
        Ok(have_answered && !sources.is_empty())
    }

    /// Returns the sources that hold `lane`'s entry `from`, and the end of their longest copy.
    fn sources_after(
        &self,
        lane: LaneId,
        from: Seq,
        peers: &[(PeerId, Heads)],
    ) -> (Vec<Source>, Seq) {
        let mut until = from;
        let mut sources = Vec::new();
        for (peer, heads) in peers {
            if let Some(head) = heads.get(&lane)
                && head.next_seq > from
            {
                until = until.max(head.next_seq);
                sources.push(Source::Peer(self.core.rpc.clone(), peer.clone()));
            }
        }

        if let Some(&end) = self.ends_at_head_office().get(&lane)
            && end > from
            && !failpoints::is("handover-without-journals")
        {
            until = until.max(end);
            sources.extend(self.core.hq.link().map(Source::HeadOffice));
        }
        (sources, until)
    }

    async fn catch_up(
        &self,
        record: &LaneRecord,
        peers: &[(PeerId, Heads)],
    ) -> Result<bool, LaneError> {
        let core = &self.core;
        let lane = record.lane;
        if !copy_applied_of(core, record).await? {
            return Ok(false);
        }
        core.store_buffered(lane).await?;

        let from = core.journal.head(lane).next_seq;
        let (sources, until) = self.sources_after(lane, from, peers);

        // A second download of the same journal would halve the speed of a slow line.
        let is_running = core.downloads.with(lane, |progress| progress.running > 0);
        if sources.is_empty() || is_running || has_diverged(&core.journal, lane, record.head)? {
            return Ok(true);
        }

        tracing::debug!(
            lane = record.number,
            from,
            until,
            "downloading an absent lane's entries"
        );
        tokio::select! {
            biased;
            () = self.wait_until_supplied(record) => Ok(true),
            result = fill_with_progress(core, lane, until, &sources) => result,
        }
    }

    /// Waits until a lane's entries arrive without a download: from that lane itself, or through Raft.
    async fn wait_until_supplied(&self, record: &LaneRecord) {
        while !self.core.has_link_to(record)
            && (!self.core.has_quorum() || self.ends_at_head_office().contains_key(&record.lane))
        {
            self.core.clock.sleep(POLL_INTERVAL).await;
        }
    }

    /// Returns no heads if the peer does not answer.
    async fn peer_heads(&self, peer: PeerId) -> (PeerId, Heads) {
        let heads = self.core.rpc.heads(&peer, HEADS_TIMEOUT).await;
        (peer, heads.unwrap_or_default())
    }

    /// Returns the ends of head office's journals, if this lane syncs for the store. Its peers get the
    /// entries from this lane, so that each entry crosses the WAN once.
    fn ends_at_head_office(&self) -> BTreeMap<LaneId, Seq> {
        let status = self.hq_sync.borrow().as_ref().map(HqSync::status);
        if let Some(status) = status
            && status.borrow().syncing_lane == Some(self.core.identity.lane)
        {
            return status.borrow().missing_from.clone();
        }
        BTreeMap::new()
    }
}
