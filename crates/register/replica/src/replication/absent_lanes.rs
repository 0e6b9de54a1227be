//! Handles peers that are offline. Any lane can collect an offline peer's last entries. The leader reports
//! the open sales and reservations that the peer still holds, and retires a peer that never started.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::try_join_all;
use ledger::{
    Decision, Departure, DepartureReason, Fact, Head, LaneId, LaneRecord, Seq, lease_expiry_ms,
};
use model::ShareId;
use providers::PeerId;

use crate::base::error::LaneError;
use crate::context::Core;
use crate::replication::backfill::Replicas;
use crate::services::download::{Downloader, Source};
use crate::services::host::JournalWriter;

/// How long a lane must be offline before it is reported. This is longer than a restart takes.
const REPORT_DELAY: Duration = Duration::from_secs(20);
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// How long a takeover waits for peers to send entries. The timeout is short because a peer may be hung.
const COLLECT_TIMEOUT: Duration = Duration::from_millis(25);
/// An admitted lane is retired if it does not start within this time.
const FIRST_START_MS_MAX: u64 = 7 * 24 * 60 * 60 * 1000;
/// The author that the ledger records when a lane is retired because it never started.
const RETIRE_AUTHOR: &str = "not started within seven days";

/// Asks peers for any entries that are missing from the local replica of a lane's journal.
pub async fn collect_entries(core: &Core, number: u32) -> Result<(), LaneError> {
    let lanes = core.state.lanes()?;
    let other = lanes
        .iter()
        .find(|lane| lane.number == number && lane.lane != core.identity.lane);
    let Some(lane) = other.map(|record| record.lane) else {
        return Ok(());
    };

    core.store_buffered(lane).await?;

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

pub async fn report(core: Core, register: JournalWriter) {
    let mut away = BTreeMap::new();
    let mut written = 0;
    loop {
        providers::next_tick(core.clock.as_ref(), POLL_INTERVAL).await;
        if !core.consensus.watch_status().borrow().is_leader {
            away.clear();
            continue;
        }

        let facts = due_reports(&core, &mut away, written).unwrap_or_else(|error| {
            tracing::warn!(%error, "failed to check for offline lanes");
            Vec::new()
        });
        // Without a quorum, this lane may be the one that is cut off. If the write fails, the next poll retries it.
        let is_due = !facts.is_empty() && core.has_quorum();
        if is_due && let Ok(seq) = register.append_facts(facts).await {
            written = seq;
        }
    }
}

/// Returns the retirement of a lane that was admitted but never started, for example because the machine failed
/// or the join response was lost.
fn unstarted_departure(core: &Core, record: &LaneRecord) -> Option<Decision> {
    let at_ms = core.clock.wall_ms();
    let is_overdue = record.is_member()
        && record.head == Head::default()
        && record.admitted_ms > 0
        && at_ms.saturating_sub(record.admitted_ms) > FIRST_START_MS_MAX;
    let peer = PeerId(record.peer.clone());
    if !is_overdue || core.network.connected_peers().contains(&peer) {
        return None;
    }

    tracing::info!(lane = record.name, "retiring a lane that never started");
    Some(Decision::Departed {
        lane: record.lane,
        departure: Departure::new(DepartureReason::NeverStarted, RETIRE_AUTHOR, at_ms),
    })
}

/// A lane's journal head and its newest share.
type LastKnownState = (Seq, Option<ShareId>);

/// Returns the offline-lane reports that are now due. `away` holds each offline lane's last known state and
/// the time at which that state last changed. Nothing is due until the last report, entry `written`, is applied.
fn due_reports(
    core: &Core,
    away: &mut BTreeMap<LaneId, (LastKnownState, Duration)>,
    written: Seq,
) -> Result<Vec<Fact>, LaneError> {
    let now = core.clock.monotonic_time();
    let before = std::mem::take(away);
    Ok(core.state.view(|store| {
        let mut reports = Vec::new();
        for record in store.lanes()? {
            let lane = record.lane;
            let next_seq = record.head.next_seq;

            if lane == core.identity.lane || core.can_reach(&record) {
                continue;
            }
            reports.extend(unstarted_departure(core, &record).map(Fact::Decided));

            let held = store.shares()?.into_iter().filter(|(of, _)| *of == lane);
            let shares = Vec::from_iter(held.map(|(_, share)| share));
            let newest = shares.iter().map(|share| share.id).max();
            let leases_ms = shares
                .iter()
                .map(|share| lease_expiry_ms(share.reservation.resource.kind()));
            let fence = REPORT_DELAY.max(Duration::from_millis(leases_ms.max().unwrap_or(0)));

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
                failpoints::sometimes!("a lane is away with a sale or reservations");
                reports.push(Fact::Decided(Decision::Unreachable {
                    lane,
                    next_seq,
                    leases_expired,
                    shares,
                }));
            }
        }

        let own = store.lane(core.identity.lane)?;
        if !own.is_some_and(|own| own.is_member() && own.head.next_seq > written) {
            reports.clear();
        }
        Ok(reports)
    })?)
}
