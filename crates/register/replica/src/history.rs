//! Sealed history: moves closed days out of the state and the journal's rows, into segments.
//!
//! 1. The leader proposes a seal ([`sealer`]). The state then lists a segment in place of its entries.
//! 2. Each lane packs that segment from its own rows, or fetches it ([`sources`]), and deletes the rows. A lane
//!    that has none of its entries only lists it, so a new lane reaches the end of every journal at once.
//! 3. Listed segments are fetched in the background, unless the retention setting drops them ([`retention`]).
//!
//! Every step follows from what is on disk, so it is simply repeated after a crash.

pub mod receipts;
mod retention;
mod sealer;
mod sources;

use std::time::Duration;

use ledger::{LaneId, Seq};
use providers::run_on_worker;
use storage::{Segment, SegmentId, SegmentPresence, StorageError};
use tokio::sync::watch;

use crate::base::error::LaneError;
use crate::base::tasks::Tasks;
use crate::context::Core;

/// The number of its own newest entries that a lane keeps as rows even if they are sealed. Startup reads
/// fewer, so it does not depend on a segment.
const OWN_ROWS_MIN: Seq = 5_000;
/// The number of segments that are listed at once.
const PAGE_SEGMENTS: usize = 500;
/// The minimum interval between checks for new seals.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// After failures, the interval grows up to this multiple.
const RETRY_INTERVALS_MAX: u32 = 8;
/// The pause after each segment, which leaves the disk and the network to sales.
const SEGMENT_PAUSE: Duration = Duration::from_millis(10);

pub fn start(core: &Core, tasks: &mut Tasks) {
    let (missing, missing_seen) = watch::channel(());
    tasks.spawn(receipts::supply_reviews(core.clone()));
    tasks.spawn(sealer::run(core.clone()));
    tasks.spawn(follow_seals(core.clone(), missing.clone()));
    tasks.spawn(fetch_wanted(core.clone(), missing));
    tasks.spawn(retention::run(core.clone(), missing_seen));
}

impl Core {
    /// Runs work that blocks on the disk or compresses data, away from the lane's other tasks.
    async fn on_history_worker<T, F>(&self, work: impl FnOnce(Core) -> F) -> Result<T, LaneError>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, LaneError>> + Send + 'static,
    {
        let work = work(self.clone());
        let result = run_on_worker(&self.disk, "history", work);
        let file = storage::SEGMENTS_FOLDER.to_owned();
        result.await.map_err(|_| StorageError::Closed { file })?
    }

    /// Returns the segments that the store has sealed, starting with the one that holds the entry `from`.
    pub(crate) fn sealed_from(
        &self,
        lane: LaneId,
        from: Seq,
        limit: usize,
    ) -> Result<Vec<SegmentId>, LaneError> {
        let sealed = self
            .state
            .view(|store| store.segments_from(lane, from, limit))?;
        Ok(sealed.iter().map(SegmentId::from).collect())
    }

    /// Stores a segment and deletes the rows that it replaces.
    async fn keep_segment(&self, segment: Segment) -> Result<(), LaneError> {
        let lane = segment.id().lane;
        let keep_from = if lane == self.identity.lane {
            self.own_head().next_seq.saturating_sub(OWN_ROWS_MIN)
        } else {
            Seq::MAX
        };
        self.on_history_worker(
            |core| async move { Ok(core.journal.seal(&segment, keep_from).await?) },
        )
        .await
    }

    async fn set_presence(
        &self,
        ids: Vec<SegmentId>,
        presence: SegmentPresence,
    ) -> Result<(), LaneError> {
        if ids.is_empty() {
            return Ok(());
        }
        self.on_history_worker(|core| async move {
            Ok(core.journal.set_segment_presence(&ids, presence).await?)
        })
        .await
    }
}

/// Seals each local journal as far as the store has. Notifies `missing` of segments that must be fetched.
async fn follow_seals(core: Core, missing: watch::Sender<()>) {
    let mut applied = core.consensus.watch_applied_index();
    let mut failures = 0;
    loop {
        applied.mark_unchanged();
        let lanes = core.lanes();
        let mut is_done = lanes.is_ok();
        for record in lanes.into_iter().flatten() {
            if let Err(error) = follow_lane(&core, record.lane, &missing).await {
                is_done = false;
                if failures == 0 {
                    tracing::warn!(lane = record.number, %error, "a journal cannot be sealed yet");
                }
            }
        }
        failures = if is_done {
            0
        } else {
            RETRY_INTERVALS_MAX.min(failures + 1)
        };
        core.clock.sleep(POLL_INTERVAL * failures.max(1)).await;
        if is_done && applied.changed().await.is_err() {
            return;
        }
    }
}

async fn follow_lane(
    core: &Core,
    lane: LaneId,
    missing: &watch::Sender<()>,
) -> Result<(), LaneError> {
    loop {
        let base = core.journal.base(lane)?;
        let head = core.journal.head(lane);
        let Some(next) = core.sealed_from(lane, base.next_seq, 1)?.pop() else {
            return Ok(());
        };
        // Only the register extends this lane's journal. The heartbeat reports that a clone has written more.
        if lane == core.identity.lane && head.next_seq < next.end.next_seq {
            return Ok(());
        }
        // Rows could be a clone's, so a journal that has any must be compared with the segment.
        if head == base && skip_ahead(core, lane, base).await? {
            missing.send_replace(());
        } else {
            core.keep_segment(core.obtain_segment(next).await?).await?;
        }
        core.clock.sleep(SEGMENT_PAUSE).await;
    }
}

/// Lists the next segments without fetching them, if the store's segments continue exactly at `base`.
async fn skip_ahead(core: &Core, lane: LaneId, base: ledger::Head) -> Result<bool, LaneError> {
    core.on_history_worker(|core| async move {
        let ids = core.sealed_from(lane, (base.next_seq - 1).max(1), PAGE_SEGMENTS)?;
        let next = match &ids[..] {
            all if base.next_seq == 1 => all,
            [previous, next @ ..] if previous.end == base => next,
            _ => return Ok(false),
        };
        Ok(core.journal.skip_sealed(base, next).await?)
    })
    .await
}

/// Fetches the segments that a reader or the scrubber did not find.
async fn fetch_wanted(core: Core, missing: watch::Sender<()>) {
    loop {
        let id = core.journal.next_wanted_segment().await;
        let Err(error) = core.obtain_segment(id).await else {
            continue;
        };
        if core.journal.segment_presence(&id) == Ok(Some(SegmentPresence::Held)) {
            tracing::warn!(%error, "a segment is lost or damaged, and no other copy is reachable");
            drop(core.set_presence(vec![id], SegmentPresence::Missing).await);
            missing.send_replace(());
        }
        core.clock.sleep(POLL_INTERVAL).await;
    }
}
