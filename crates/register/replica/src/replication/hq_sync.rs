//! Uploads the journals to head office on demand.

use std::time::Duration;

use providers::timeout;
use sync::{UploadStatus, UploaderHandle};
use tokio::sync::watch;

use crate::context::Core;
use crate::replication::backfill;

/// A handle to this lane's synchronization with head office.
#[derive(Clone)]
pub struct HqSync {
    pub(crate) core: Core,
    pub(crate) uploader: UploaderHandle,
    pub enrollment: ledger::StoreEnrollment,
}

impl HqSync {
    /// Returns an entry at or before the fork, if head office counts another branch of `lane`'s journal.
    pub(crate) fn fork_start(&self, lane: ledger::LaneId) -> Option<ledger::Seq> {
        let status = self.uploader.status.borrow();
        if status.problem != Some(sync::SyncProblem::Forked(lane)) {
            return None;
        }
        status.missing_from.get(&lane).copied()
    }

    /// Returns the branches that head office keeps but does not count.
    pub(crate) fn forks(&self) -> Vec<(ledger::LaneId, wire::HqFork)> {
        let status = self.uploader.status.borrow();
        let journals = status.forks.iter();
        let forks = journals.flat_map(|(lane, forks)| forks.iter().map(|fork| (*lane, *fork)));
        forks.collect()
    }

    pub fn status(&self) -> watch::Receiver<UploadStatus> {
        self.uploader.status.clone()
    }

    /// Makes this lane upload now, whatever its role. Returns `true` once head office holds everything that
    /// this lane holds or has applied. Returns `false` if `limit` passes, head office is unreachable, or a
    /// journal is forked or stuck.
    ///
    /// This does not need Raft, but it must be called before the lane's tasks are aborted.
    pub(crate) async fn flush(&self, limit: Duration) -> bool {
        let core = &self.core;
        let flushed = async {
            // Upload what this lane holds even if it cannot copy the rest, for example on a full disk.
            let is_copied = backfill::copy_applied(core).await;
            // Without the lanes, the upload still happens but is not reported as complete.
            let lanes = core.lanes().unwrap_or_default();
            if !self.uploader.flush().await || lanes.is_empty() {
                return false;
            }
            let has_all = || {
                let status = self.uploader.status.borrow();
                let mut lanes = lanes.iter();
                lanes.all(|lane| status.missing_entries(lane.lane, lane.head.next_seq) == 0)
            };
            // More entries may have been applied while the others were being copied.
            is_copied.is_ok()
                && (has_all()
                    || (backfill::copy_applied(core).await.is_ok()
                        && self.uploader.flush().await
                        && has_all()))
        };
        timeout(core.clock.as_ref(), limit, Box::pin(flushed)).await == Some(true)
    }
}
