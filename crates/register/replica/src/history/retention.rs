//! Makes the segments on this lane match the setting `history_days`: fetches those that are missing, and drops
//! those that have expired.
//!
//! Invariant: a segment is dropped only just after head office or a backup has shown that it holds it. A peer's
//! copy does not count, because that peer may be dropping it too.

use std::collections::BTreeMap;

use catalog::Reference;
use ledger::{LaneId, Seq};
use providers::timeout;
use storage::SegmentId;
use storage::SegmentPresence::{self, Dropped, Held, Missing};
use tokio::sync::watch;

use crate::base::error::LaneError;
use crate::context::Core;
use crate::history::{PAGE_SEGMENTS, POLL_INTERVAL, SEGMENT_PAUSE};
use crate::services::download::Source;

/// The interval between reviews, as a multiple of the sealer's.
const REVIEW_ROUNDS: u32 = 10;

/// Reviews the segments periodically, and whenever `missing` changes.
pub async fn run(core: Core, mut missing: watch::Receiver<()>) {
    let interval = core.timeouts.seal_interval * REVIEW_ROUNDS;
    let mut pause = POLL_INTERVAL;
    loop {
        match timeout(core.clock.as_ref(), pause.min(interval), missing.changed()).await {
            Some(Err(_)) => return,
            Some(Ok(())) => pause = POLL_INTERVAL,
            None => {}
        }
        if let Err(error) = drop_expired(&core).await {
            tracing::warn!(%error, "failed to drop old segments");
        }

        // After a failure, as after an incomplete round, the next round comes early.
        pause = match fetch_missing(&core).await {
            Ok(true) => interval,
            Ok(false) | Err(_) => (pause * 2).min(interval),
        };
    }
}

async fn list(core: &Core, presence: SegmentPresence) -> Result<Vec<SegmentId>, LaneError> {
    let mut ids = Vec::new();
    loop {
        let page = core
            .journal
            .list_segments(presence, ids.last().copied(), PAGE_SEGMENTS)?;
        ids.extend(&page);
        if page.len() < PAGE_SEGMENTS {
            return Ok(ids);
        }
        core.clock.sleep(SEGMENT_PAUSE).await;
    }
}

/// Fetches the missing segments, newest first, and returns whether this lane now holds all of them.
async fn fetch_missing(core: &Core) -> Result<bool, LaneError> {
    let mut ids = list(core, Missing).await?;
    let heads = core.journal.heads();
    ids.sort_by_key(|id| {
        heads
            .get(&id.lane)
            .map(|head| head.next_seq.saturating_sub(id.first_seq))
    });
    let mut fetched = 0;
    for id in &ids {
        if core.obtain_segment(*id).await.is_ok() {
            if core.journal.segment_presence(id)? == Some(Missing) {
                // The disk is full or failing.
                break;
            }
            fetched += 1;
        }
        core.clock.sleep(SEGMENT_PAUSE).await;
    }
    if fetched > 0 {
        tracing::info!("fetched {fetched} of {} missing segments", ids.len());
    }
    Ok(fetched == ids.len())
}

/// Returns the end of each journal's expired segments.
fn expired_ends(core: &Core, days: u32) -> Result<BTreeMap<LaneId, Seq>, LaneError> {
    let age_ms = core.timeouts.history_day.as_millis() as u64 * u64::from(days);
    let cutoff_ms = core.clock.wall_ms().saturating_sub(age_ms);
    let mut ends = BTreeMap::new();
    for lane in core.journal.heads().into_keys() {
        let end = ends.entry(lane).or_insert(1);
        loop {
            let page = core
                .state
                .view(|store| store.segments_from(lane, *end, PAGE_SEGMENTS))?;
            match page
                .iter()
                .take_while(|segment| segment.last_ms < cutoff_ms)
                .last()
            {
                Some(last) => *end = last.end.next_seq,
                None => break,
            }
        }
    }
    Ok(ends)
}

async fn drop_expired(core: &Core) -> Result<(), LaneError> {
    let days = core.state.view(|store| Ok(store.settings().history_days))?;
    if days == 0 {
        return core.set_presence(list(core, Dropped).await?, Missing).await;
    }
    let ends = core
        .on_history_worker(|core| async move { expired_ends(&core, days) })
        .await?;
    let is_expired = |id: &SegmentId| {
        ends.get(&id.lane)
            .is_some_and(|end| id.end.next_seq <= *end)
    };
    let mut wanted_again = list(core, Dropped).await?;
    wanted_again.retain(|id| !is_expired(id));
    core.set_presence(wanted_again, Missing).await?;
    for presence in [Missing, Held] {
        let mut expired = list(core, presence).await?;
        expired.retain(is_expired);
        for ids in expired.chunk_by(|one, next| one.lane == next.lane) {
            let count = count_held_elsewhere(core, ids).await;
            core.set_presence(ids[..count].to_vec(), Dropped).await?;
        }
    }
    Ok(())
}

/// Returns how many of one journal's segments, from the first on, are at head office or in a backup.
async fn count_held_elsewhere(core: &Core, ids: &[SegmentId]) -> usize {
    let downloader = core.downloader();

    // Head office stores unbroken chains, so the last entry stands for all earlier ones.
    if let Some(last) = ids.last()
        && let Some(hq) = core.hq.link().map(Source::HeadOffice)
        && let Some(page) = downloader.page(&hq, last.lane, last.end.next_seq - 1).await
        && page.first().map(ledger::Entry::hash) == Some(last.end.hash)
    {
        return ids.len();
    }
    for (count, id) in ids.iter().enumerate() {
        if core.backed_up_segment(*id).await.is_none() {
            return count;
        }
        core.clock.sleep(SEGMENT_PAUSE).await;
    }
    ids.len()
}
