//! Finds out what other lanes have done while this one was down or cut off, before it acts on an earlier card request.
//!
//! Waiting for the store's log is not enough. A lane that is the only voter has all of that at once, while a takeover or
//! a manager's decision is still only in the journal of a peer. This lane therefore commits its peers' entries itself.

use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use ledger::{LaneId, LaneRecord, Seq};
use replica::LaneError;

use super::freshness::Freshness;
use super::handle::CATCH_UP_INTERVAL;
use super::needs::NeedSources;
use super::queries::LaneQueries;

/// How long a lane that has just started waits for its peers to connect.
const CONNECT_WAIT_MAX: Duration = Duration::from_secs(3);
/// How much longer a lane waits while it is receiving what it has missed, which can be several days.
const BACKLOG_WAIT_MAX: Duration = Duration::from_secs(15);
/// The timeout of [`NeedSources::knows_decisions`], during which the card terminal is not free for a customer.
const CHECK_TIMEOUT: Duration = Duration::from_secs(2);

impl NeedSources {
    /// Waits until this lane has applied what the store and its peers know. A lane that is cut off gives up after `limit`.
    pub(super) async fn catch_up(self: &Arc<Self>, limit: Duration) {
        let apply = async {
            self.wait_until(CONNECT_WAIT_MAX, || self.can_reach_open_lanes())
                .await;
            if let Err(error) = self.apply_journals().await {
                tracing::warn!(%error, "failed to apply the entries of other lanes");
            }
        };
        let give_up = async {
            self.core.clock.sleep(limit).await;
            self.wait_until(BACKLOG_WAIT_MAX, || self.is_cut_off())
                .await;
        };

        tokio::select! {
            biased;
            () = apply => {}
            () = give_up => {}
        }
    }

    /// Returns whether this lane has applied every decision that may have been made about a deferred card request.
    /// See [`model::PendingCardRequest::lanes_off`].
    pub(super) async fn knows_decisions(
        &self,
        lanes_off: &[(LaneId, Seq)],
    ) -> Result<bool, LaneError> {
        let core = &self.core;
        if !core.has_quorum() || !self.can_reach_informed_lanes(lanes_off)? {
            return Ok(false);
        }

        // The peers' journals may show that another lane has been started.
        let applied = core.timeout(CHECK_TIMEOUT, self.apply_journals()).await;
        Ok(applied.transpose()?.is_some() && self.can_reach_informed_lanes(lanes_off)?)
    }

    /// Whether every other lane can be reached, unless it has been off since a card request was deferred.
    fn can_reach_informed_lanes(&self, lanes_off: &[(LaneId, Seq)]) -> Result<bool, LaneError> {
        let core = &self.core;
        // A lane that opens alone can learn of the request from head office, which then has the newer vote.
        let may_lack_starts =
            self.chain.has_head_office() && core.replica.lineage().is_provisional();

        Ok(self.peers()?.iter().all(|peer| {
            let end = (peer.lane, core.journal.head(peer.lane).next_seq);
            core.replica.can_reach(peer) || (lanes_off.contains(&end) && !may_lack_starts)
        }))
    }

    /// Gives up early if the state cannot be read, because waiting would not help.
    async fn wait_until(&self, limit: Duration, is_done: impl Fn() -> Result<bool, LaneError>) {
        let poll = async {
            while matches!(is_done(), Ok(false)) {
                self.core.clock.sleep(CATCH_UP_INTERVAL).await;
            }
        };
        self.core.timeout(limit, poll).await;
    }

    fn peers(&self) -> Result<Vec<LaneRecord>, LaneError> {
        let mut lanes = self.core.replica.lanes()?;
        lanes.retain(|it| it.is_member() && it.lane != self.core.identity.lane);
        Ok(lanes)
    }

    /// Whether every other lane can be reached, has shut down, or has closed its day and may be off at the wall.
    fn can_reach_open_lanes(&self) -> Result<bool, LaneError> {
        for lane in self.peers()? {
            let is_resting = self.core.state.view(|store| store.is_resting(lane.lane))?;
            if !lane.closed && !is_resting && !self.core.replica.can_reach(&lane) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn is_cut_off(self: &Arc<Self>) -> Result<bool, LaneError> {
        let tentative = &self.core.tentative;
        let freshness = tentative.read(|tables| LaneQueries::new(tables, self).freshness())?;
        Ok(!self.core.has_quorum() && freshness != Freshness::CatchingUp)
    }

    /// Applies the store's log, and every other lane's journal as far as the connected peers have it.
    async fn apply_journals(&self) -> Result<(), LaneError> {
        self.reservations.apply_committed(&[]).await;

        let peers = self.peers()?;
        try_join_all(peers.iter().map(|peer| self.apply_journal(peer))).await?;
        Ok(())
    }

    async fn apply_journal(&self, peer: &LaneRecord) -> Result<(), LaneError> {
        let core = &self.core;

        let mut end = 0;
        while end < core.journal.head(peer.lane).next_seq {
            end = core.journal.head(peer.lane).next_seq;
            core.replica.collect_entries(peer.number).await?;
        }

        // The store refuses the entries of a clone, so stop once an offer has no effect.
        let mut before = 0;
        loop {
            let next = self.applied_until(peer.lane)?;
            if next >= end || next == before {
                return Ok(());
            }
            before = next;
            self.reservations.apply_committed(&[peer.lane]).await;
        }
    }

    fn applied_until(&self, lane: LaneId) -> Result<Seq, LaneError> {
        let record = self.core.state.view(|store| store.lane(lane))?;
        Ok(record.map_or(1, |record| record.head.next_seq))
    }
}
