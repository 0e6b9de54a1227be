//! A fault in which a lane restarts from an older copy of its disk.
//!
//! The copy is taken when the fault starts, and may miss whatever the other faults cause. It is restored once those
//! are over and the lane's journal is safe elsewhere, so nothing may be lost. The faults with clones cover a copy
//! that finds nobody to ask.

use std::time::Duration;

use tokio::time::{Instant, sleep, sleep_until};

use super::FaultDriver;
use super::members::REPLACEMENT_TIMEOUT;
use super::recovery::wait_until;
use crate::checks::{Check, Excuse};
use crate::disk::SimDevice;
use crate::store::{CrashKind, LaneSlot, SimProcess};
use crate::switches::ClosedLane;

const RESTORING_TIME: Duration = Duration::from_secs(1);
/// How long the store stays open afterward, to show that no receipt number is reused.
const SELLING_TIME: Duration = Duration::from_secs(4);

impl FaultDriver {
    pub(super) async fn restore_older_copy(&mut self, end: Instant) {
        let Some((slot, process)) = self.pick_target() else {
            return;
        };
        let store = self.store.clone();
        let lane = process.lane_id();
        let image = self.take_image(&slot);
        let copied = process.journal_length(lane);
        let was_alone = process.view().status.lanes.len() == 1;
        let is_damaged = slot.device.lock().has_rot;
        drop(process);

        sleep_until(end).await;
        store.timeline.excuse(Excuse::SafeOlderCopy);
        let _alone = store.fault_lock.write().await;
        let closed = ClosedLane::close(store.clone(), slot.clone()).await;
        let is_safe = |process| self.is_safe_elsewhere(&process);
        if is_damaged
            || slot.is_gone()
            || !wait_until(REPLACEMENT_TIMEOUT, || slot.process().is_some_and(is_safe)).await
            || slot.lane() != Some(lane)
        {
            return;
        }

        let fault_id = self.record_start(&[&slot]);
        // The image may already hold an entry that was being written.
        let is_behind = slot
            .process()
            .is_some_and(|it| it.journal_length(lane) > copied + 8);
        store.kill_lane(&slot, CrashKind::PowerCut);
        sleep(RESTORING_TIME).await;

        // A lane that suspects nothing does not wait long enough for a distant head office.
        let is_visible = was_alone || self.rng.chance_permille(500);
        store.install_image(&slot, &image, is_visible);
        slot.record_event("is restored from an older copy");
        if was_alone {
            store.openings.record_closed(&slot);
        }
        store.start_lane(&slot).await;
        self.wait_for_identities(&[&slot]).await;

        let wrong = (is_behind && slot.lane() == Some(lane))
            .then(|| "it kept its identity on an older copy of its journal".to_owned());
        slot.judge(Check::Recovers, wrong);
        drop(closed);
        self.record_end(fault_id);
        sleep(SELLING_TIME).await;
    }

    /// Copies a running lane's files, with or without the data that is not durable yet.
    fn take_image(&mut self, slot: &LaneSlot) -> SimDevice {
        let image = slot.device.copy_files(self.rng.fork("image"));
        if self.rng.fork("only durable data").chance_permille(500) {
            image.clone_from_device(&slot.device);
        }
        image
    }

    /// Returns whether the lane's disk holds nothing that a rollback would lose.
    fn is_safe_elsewhere(&self, process: &SimProcess) -> bool {
        let store = &self.store;
        let lane = process.lane_id();
        let last = process.journal_length(lane);
        store.office.acknowledged_of_lane(lane) >= last
            && store
                .running_lanes()
                .iter()
                .all(|(_, peer)| peer.journal_length(lane) >= last)
            && store.unfinished_receipt().is_none()
    }
}
