//! Handles peers that are offline. Any lane can collect their last entries, and the leader reports the sales
//! and reservations they left stranded.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use ledger::{Holder, LaneId, LaneRecord, Proposal, Seq, StoreView, TableError, fence_ms};
use model::ShareId;
use providers::{PeerId, StreamClass};
use wire::{LaneRequest, LaneResponse};

use crate::{Core, LaneError};

/// How long a lane must be offline before it is reported. This is longer than a restart takes.
const REPORT_AFTER: Duration = Duration::from_secs(20);
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// How long a takeover waits for peers, one of which may be frozen.
const COLLECT_TIMEOUT: Duration = Duration::from_millis(25);

impl Core {
    /// Whether a peer is connected and was heard from in the last few seconds.
    pub(crate) fn can_reach(&self, lane: &LaneRecord) -> bool {
        lane.is_member()
            && self
                .network
                .connected()
                .contains(&PeerId(lane.peer.clone()))
            && self.incarnations.seen(lane.lane).is_some()
    }
}

/// Fetches from peers any entries of a lane's journal that the local replica lacks.
pub async fn collect(core: &Core, number: u32) -> Result<(), LaneError> {
    let lanes = core.state.read(|tables| StoreView::new(tables).lanes())??;
    let other = lanes
        .iter()
        .find(|lane| lane.number == number && lane.lane != core.identity.lane);
    let Some(lane) = other.map(|record| record.lane) else {
        return Ok(());
    };
    let (from, peers) = (core.journal.head(lane).next_seq, core.network.connected());
    let requests = peers.iter().map(|peer| {
        core.rpc.call(
            peer,
            StreamClass::Replication,
            LaneRequest::Entries { lane, from },
            COLLECT_TIMEOUT,
        )
    });
    let answers = join_all(requests)
        .await
        .into_iter()
        .filter_map(|answer| match answer {
            Ok(LaneResponse::Entries(entries))
                if !entries.is_empty() && entries.iter().all(|entry| entry.lane == lane) =>
            {
                Some(entries)
            }
            _ => None,
        });
    if let Some(entries) = answers.max_by_key(Vec::len) {
        core.hybrid_clock.observe_entries(&entries);
        core.journal.store_replicas(entries).await?;
    }
    Ok(())
}

pub async fn report(core: Core) {
    let mut away = BTreeMap::new();
    loop {
        core.clock.sleep(POLL_INTERVAL).await;
        if !core.consensus.status().borrow().is_leader {
            away.clear();
            continue;
        }
        match overdue(&core, &mut away) {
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

/// Returns the reports that are due. `away` holds each offline lane's last known state and the time since
/// which it has not changed.
fn overdue(
    core: &Core,
    away: &mut BTreeMap<LaneId, (LastKnownState, Duration)>,
) -> Result<Vec<Proposal>, LaneError> {
    let now = core.clock.monotonic();
    let before = std::mem::take(away);
    Ok(core.state.read(|tables| {
        let (store, mut reports) = (StoreView::new(tables), Vec::new());
        for record in store.lanes()? {
            let (lane, next_seq) = (record.lane, record.head.next_seq);

            if lane == core.identity.lane || core.can_reach(&record) {
                continue;
            }
            let (mut newest, mut fence) = (None, REPORT_AFTER);
            for escrow in store.escrows()? {
                for holder in escrow.holdings.keys() {
                    if let Holder::Share(of, id) = holder
                        && *of == lane
                    {
                        newest = newest.max(Some(*id));
                        fence = fence.max(Duration::from_millis(fence_ms(escrow.resource.kind())));
                    }
                }
            }
            let since = before
                .get(&lane)
                .filter(|(heard, _)| *heard == (next_seq, newest))
                .map_or(now, |(_, since)| *since);
            away.insert(lane, ((next_seq, newest), since));
            let leases_expired = now - since >= fence;
            if now - since >= REPORT_AFTER && !store.stranded(&record, leases_expired)?.is_empty() {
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
