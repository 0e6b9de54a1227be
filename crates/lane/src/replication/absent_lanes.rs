//! What this lane does for siblings that are gone: it collects their last entries, and as the leader it reports
//! what they left behind.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use ledger::{Holder, LaneId, LaneRecord, Proposal, Seq, StoreView, TableError, fence_ms};
use providers::{PeerId, StreamClass};
use sale::ShareId;
use wire::{LaneRequest, LaneResponse};

use crate::{Core, LaneError};

/// How long a lane must be away before a person is told: longer than a restart takes.
const AWAY_FOR: Duration = Duration::from_secs(20);
const LOOK_EVERY: Duration = Duration::from_secs(5);
/// How long a take-over waits for siblings, among which may be a frozen one.
const COLLECT_LIMIT: Duration = Duration::from_millis(25);

impl Core {
    /// Whether a sibling is connected, and was heard from in the last seconds.
    pub(crate) fn reaches(&self, lane: &LaneRecord) -> bool {
        lane.is_member()
            && self
                .network
                .connected()
                .contains(&PeerId(lane.peer.clone()))
            && self.run_registry.seen(lane.lane).is_some()
    }
}

/// Fetches what any sibling has of a lane's journal beyond the copy here.
pub async fn collect(core: &Core, number: u32) -> Result<(), LaneError> {
    let lanes = core.state.read(|tables| StoreView::new(tables).lanes())??;
    let other = lanes
        .iter()
        .find(|lane| lane.number == number && lane.lane != core.identity.lane);
    let Some(lane) = other.map(|record| record.lane) else {
        return Ok(());
    };
    let (from, peers) = (core.journal.head(lane).next_seq, core.network.connected());
    let asked = peers.iter().map(|peer| {
        core.links.ask(
            peer,
            StreamClass::Copies,
            LaneRequest::Entries { lane, from },
            COLLECT_LIMIT,
        )
    });
    let answers = join_all(asked)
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
        core.stamps.see(&entries);
        core.journal.store_copies(entries).await?;
    }
    Ok(())
}

pub async fn report(core: Core) {
    let mut away = BTreeMap::new();
    loop {
        core.clock.sleep(LOOK_EVERY).await;
        if !core.consensus.status().borrow().is_leader {
            away.clear();
            continue;
        }
        match overdue(&core, &mut away) {
            Ok(reports) => {
                for report in reports {
                    planted::sometimes!("a lane is away with a sale or rights");
                    // If it fails, it is tried again with the next look.
                    drop(core.proposer.propose(&report, LOOK_EVERY).await);
                }
            }
            Err(error) => tracing::warn!(%error, "lanes that are away were not looked at"),
        }
    }
}

/// The end of a lane's journal and its newest share.
type LastHeard = (Seq, Option<ShareId>);

/// `away` has what was last heard of each absent lane, and since when.
fn overdue(
    core: &Core,
    away: &mut BTreeMap<LaneId, (LastHeard, Duration)>,
) -> Result<Vec<Proposal>, LaneError> {
    let now = core.clock.monotonic();
    let before = std::mem::take(away);
    Ok(core.state.read(|tables| {
        let (store, mut reports) = (StoreView::new(tables), Vec::new());
        for record in store.lanes()? {
            let (lane, next_seq) = (record.lane, record.head.next_seq);

            if lane == core.identity.lane || core.reaches(&record) {
                continue;
            }
            let (mut newest, mut fence) = (None, AWAY_FOR);
            for escrow in store.escrows()? {
                for holder in escrow.parts.keys() {
                    if let Holder::Share(of, id) = holder
                        && *of == lane
                    {
                        newest = newest.max(Some(*id));
                        fence = fence.max(Duration::from_millis(fence_ms(escrow.what.kind())));
                    }
                }
            }
            let since = before
                .get(&lane)
                .filter(|(heard, _)| *heard == (next_seq, newest))
                .map_or(now, |(_, since)| *since);
            away.insert(lane, ((next_seq, newest), since));
            let is_fenced = now - since >= fence;
            if now - since >= AWAY_FOR && !store.stranded(&record, is_fenced)?.is_empty() {
                reports.push(Proposal::Away {
                    lane,
                    next_seq,
                    is_fenced,
                });
            }
        }
        Ok::<_, TableError>(reports)
    })??)
}
