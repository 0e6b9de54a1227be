//! Fills this lane's replicas with the entries that their own lane cannot send.
//!
//! Entries that arrived only through Raft or a snapshot are copied from the committed state. The journal can
//! then upload them, and keeps them if the committed state is replaced. If a lane has left the store, its
//! last entries may exist only at head office. They are downloaded, so that the store counts them too.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use ledger::{Entry, LaneId, LaneRecord, Seq, StoreView, take_unsigned_tails};
use sync::{HqLink, UploaderHandle};

use crate::head_office::upload::lane_records;
use crate::{Core, LaneError};

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// While nothing is applied, the state is read only once in this many rounds.
const IDLE_ROUNDS: u64 = 5;
/// The delay after an attempt that left entries missing.
const RETRY_DELAY: Duration = Duration::from_secs(5);
/// The number of applied entries read at once, and the pause that lets other tasks run between reads.
const PAGE_ENTRIES: u64 = 200;
const PAGE_PAUSE: Duration = Duration::from_millis(1);

/// Keeps copying the applied entries of lanes without a direct link. Any other lane sends its entries itself.
pub async fn run_copy(core: Core) {
    let mut applied = core.consensus.watch_applied_index();
    for round in 0_u64.. {
        if !applied.has_changed().unwrap_or(false) && !round.is_multiple_of(IDLE_ROUNDS) {
            core.clock.sleep(POLL_INTERVAL).await;
            continue;
        }
        applied.mark_unchanged();
        let pause = match copy_applied(&core, |lane| !core.has_link_to(lane)).await {
            Ok(true) => POLL_INTERVAL,
            Ok(false) => RETRY_DELAY,
            Err(error) => {
                tracing::warn!(%error, "failed to copy applied entries into the journal");
                RETRY_DELAY
            }
        };
        core.clock.sleep(pause).await;
    }
}

/// Copies the selected lanes' applied entries that the journal lacks. Returns `false` if some are still
/// missing, because a replica is on a fork or the committed state was replaced in the meantime.
pub async fn copy_applied(
    core: &Core,
    select: impl Fn(&LaneRecord) -> bool,
) -> Result<bool, LaneError> {
    let held = |lane: LaneId| core.journal.head(lane).next_seq;
    let mut lanes = core.state.read(|tables| StoreView::new(tables).lanes())??;
    lanes.retain(|lane| {
        lane.lane != core.identity.lane && held(lane.lane) < lane.head.next_seq && select(lane)
    });
    // The state no longer has sealed entries. Such a replica first catches up from the segments.
    let behind = lanes.len();
    lanes.retain(|lane| {
        core.sealed_from(lane.lane, held(lane.lane), 1)
            .is_ok_and(|ids| ids.is_empty())
    });
    if lanes.is_empty() {
        return Ok(behind == 0);
    }
    let read = |after: u64| {
        core.state
            .read(|tables| StoreView::new(tables).entries_after(after, PAGE_ENTRIES as usize))
    };
    // Applied entries are stored in global order, so search backward for each lane's first missing entry.
    let end = core
        .state
        .read(|tables| StoreView::new(tables).entry_count())??;
    let mut wanted: BTreeMap<LaneId, Seq> = lanes
        .iter()
        .map(|lane| (lane.lane, held(lane.lane)))
        .collect();
    let mut after = end;
    while after > 0 && !wanted.is_empty() {
        after = after.saturating_sub(PAGE_ENTRIES);
        let page = read(after)??;
        for (_, entry) in &page {
            wanted.retain(|lane, seq| *lane != entry.lane || *seq < entry.seq);
        }
        // Few entries are left before a gap that seals have made.
        if page
            .first()
            .is_none_or(|(global, _)| *global > after + PAGE_ENTRIES)
        {
            after = 0;
        }
        core.clock.sleep(PAGE_PAUSE).await;
    }
    // Entries wait here until a page brings the signature that covers them.
    let mut unsigned = Vec::new();
    while after < end {
        let is_wanted = |entry: &Entry| {
            lanes.iter().any(|lane| lane.lane == entry.lane) && entry.seq >= held(entry.lane)
        };
        let mut entries = unsigned;
        let page = read(after)??;
        after = page.last().map_or(end, |(global, _)| *global);
        entries.extend(page.into_iter().map(|(_, entry)| entry).filter(is_wanted));
        unsigned = take_unsigned_tails(&mut entries);
        core.store_replicas(entries).await?;
        core.clock.sleep(PAGE_PAUSE).await;
    }
    Ok(lanes.len() == behind
        && lanes
            .iter()
            .all(|lane| held(lane.lane) >= lane.head.next_seq))
}

/// While this lane is syncing, downloads the entries of former and missing lanes that only head office
/// holds. They are then offered to the store like any other replica.
pub async fn run_download(core: Core, link: Arc<dyn HqLink>, mut uploader: UploaderHandle) {
    while uploader
        .is_syncing
        .wait_for(|is_syncing| *is_syncing)
        .await
        .is_ok()
    {
        let mut pause = RETRY_DELAY;
        let missing = core
            .state
            .read(|tables| StoreView::new(tables).missing_lanes());
        let missing = missing.ok().and_then(Result::ok).unwrap_or_default();
        for record in lane_records(&core) {
            let lane = record.lane;
            let from = core.journal.head(record.lane).next_seq;
            let at_hq = uploader.status.borrow().missing_from.get(&lane).copied();
            let is_absent =
                (!record.is_member() || missing.contains(&lane)) && lane != core.identity.lane;
            if !is_absent || from < record.head.next_seq || at_hq <= Some(from) {
                continue;
            }
            let entries = link.fetch_entries(core.identity.store, lane, from).await;
            let mut entries = entries.unwrap_or_default();
            entries.retain(|entry| entry.lane == lane);
            let stored = core.store_replicas(entries).await;
            if stored.is_ok_and(|next| next.get(&lane) > Some(&from)) {
                tracing::info!(lane = %lane.short(), from, "restored an absent lane's entries from head office");
                pause = PAGE_PAUSE;
            }
        }
        core.clock.sleep(pause).await;
    }
}
