//! Handles peers that are offline. Any lane can collect an offline peer's last entries. The leader reports
//! the open sales and reservations that the peer still holds.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::try_join_all;
use ledger::{Holder, LaneId, LaneRecord, Proposal, Seq, StoreView, TableError, lease_expiry_ms};
use model::ShareId;
use providers::PeerId;

use super::backfill::Replicas;
use super::download::{Downloader, Source};
use crate::{Core, LaneError};

/// How long a lane must be offline before it is reported. This is longer than a restart takes.
const REPORT_DELAY: Duration = Duration::from_secs(20);
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// How long a takeover waits for peers to send entries. The timeout is short because a peer may be hung.
const COLLECT_TIMEOUT: Duration = Duration::from_millis(25);

impl Core {
    /// Whether a peer is connected and was heard from in the last few seconds.
    pub(crate) fn has_link_to(&self, lane: &LaneRecord) -> bool {
        let peer = PeerId(lane.peer.clone());
        lane.is_member()
            && self.network.connected_peers().contains(&peer)
            && self.incarnations.live_incarnation(lane.lane).is_some()
    }

    /// Whether a peer was heard from in the last few seconds, directly or through another lane.
    pub(crate) fn can_reach(&self, lane: &LaneRecord) -> bool {
        let is_relayed = || self.router.is_relayed(&PeerId(lane.peer.clone()));
        self.has_link_to(lane) || (lane.is_member() && is_relayed())
    }
}

/// Asks peers for any entries that are missing from the local replica of a lane's journal.
pub async fn collect_entries(core: &Core, number: u32) -> Result<(), LaneError> {
    let lanes = core.state.read(|tables| StoreView::new(tables).lanes())??;
    let other = lanes
        .iter()
        .find(|lane| lane.number == number && lane.lane != core.identity.lane);
    let Some(lane) = other.map(|record| record.lane) else {
        return Ok(());
    };

    // A cashier is waiting, so all peers are asked at once, and for one page each.
    let until = core.journal.head(lane).next_seq + 1;
    let downloader = &Downloader {
        peer_timeout: COLLECT_TIMEOUT,
        ..core.downloader()
    };
    let peers = core.network.connected_peers();
    let fills = peers.into_iter().map(|peer| async move {
        let sources = [Source::Peer(core.rpc.clone(), peer)];
        downloader
            .fill(lane, until, &sources, &mut Replicas(core))
            .await
    });
    try_join_all(fills).await?;
    Ok(())
}

pub async fn report(core: Core) {
    let mut away = BTreeMap::new();
    loop {
        core.clock.sleep(POLL_INTERVAL).await;
        if !core.consensus.watch_status().borrow().is_leader {
            away.clear();
            continue;
        }
        match due_reports(&core, &mut away) {
            Ok(reports) => {
                for report in reports {
                    failpoints::sometimes!("a lane is away with a sale or reservations");
                    // If this fails, the next poll retries it.
                    drop(core.proposer.propose(&report, POLL_INTERVAL).await);
                }
            }
            Err(error) => tracing::warn!(%error, "failed to check for offline lanes"),
        }
    }
}

/// A lane's journal head and its newest share.
type LastKnownState = (Seq, Option<ShareId>);

/// Returns the offline-lane reports that are now due. `away` holds each offline lane's last known state and
/// the time at which that state last changed.
fn due_reports(
    core: &Core,
    away: &mut BTreeMap<LaneId, (LastKnownState, Duration)>,
) -> Result<Vec<Proposal>, LaneError> {
    let now = core.clock.monotonic_time();
    let before = std::mem::take(away);
    Ok(core.state.read(|tables| {
        let store = StoreView::new(tables);
        let mut reports = Vec::new();
        for record in store.lanes()? {
            let lane = record.lane;
            let next_seq = record.head.next_seq;

            if lane == core.identity.lane || core.can_reach(&record) {
                continue;
            }
            let mut newest = None;
            let mut fence = REPORT_DELAY;
            for escrow in store.escrows()? {
                for holder in escrow.holdings.keys() {
                    if let Holder::Share(of, id) = holder
                        && *of == lane
                    {
                        newest = newest.max(Some(*id));
                        fence = fence.max(Duration::from_millis(lease_expiry_ms(
                            escrow.resource.kind(),
                        )));
                    }
                }
            }
            let since = before
                .get(&lane)
                .filter(|(heard, _)| *heard == (next_seq, newest))
                .map_or(now, |(_, since)| *since);
            away.insert(lane, ((next_seq, newest), since));
            let leases_expired = now - since >= fence;
            if now - since >= REPORT_DELAY
                && !store
                    .unreported_stranded_sales(&record, leases_expired)?
                    .is_empty()
            {
                reports.push(Proposal::LaneUnreachable {
                    lane,
                    next_seq,
                    leases_expired,
                });
            }
        }
        Ok::<_, TableError>(reports)
    })??)
}
