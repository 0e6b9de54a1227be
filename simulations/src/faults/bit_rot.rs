//! Faults that damage a random file on a lane's disk, while the lane is running, crashed or closed.
//!
//! A flipped bit excuses nothing, so every check applies as if the disk were healthy. After a bad sector, the
//! lane may refuse commands until it has restarted, but must never show, apply or send damaged data.

use std::time::Duration;

use tokio::time::{Instant, sleep_until, timeout};

use super::FaultDriver;
use crate::checks::Excuse;
use crate::disk::device::DiskDamage;
use crate::store::{CrashKind, LaneSlot};

/// How long a running lane may take to find a bad sector.
const DETECTION_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a lane may take to rebuild a file, before the next one is damaged.
const REBUILD_TIMEOUT: Duration = Duration::from_secs(20);

impl FaultDriver {
    fn damage(&self, slot: &LaneSlot, damage: DiskDamage) {
        let damaged = slot.device.lock().damage_random_file(damage);
        if let Some((file, at)) = damaged {
            if damage == DiskDamage::Sector {
                slot.record_damage(&file);
            }
            slot.record_event(format!("{damage} at byte {at} of its {file}"));
        }
    }

    pub(super) async fn inject_bit_rot(&mut self, end: Instant) {
        let Some((slot, fault_id)) = self.start_at_target() else {
            return;
        };
        match self.rng.pick_index(8) {
            0 => self.store.kill_lane(&slot, CrashKind::Killed),
            1 => self.store.kill_lane(&slot, CrashKind::PowerCut),
            2 => self.store.close_lane(&slot).await,
            _ => {}
        }
        self.damage(&slot, DiskDamage::Bit);
        if slot.is_off() {
            sleep_until(end).await;
            self.store.start_lane(&slot).await;
        }
        self.record_end(fault_id);
    }

    pub(super) async fn inject_bad_sector(&mut self) {
        // See `Scenario::scrub_interval`.
        self.store.timeline.excuse(Excuse::FastScrubber);

        let Some((slot, fault_id)) = self.start_at_target() else {
            return;
        };
        slot.device.set_corrupted(true);
        if let Some(files) = &self.spec.lost_files {
            self.store.kill_lane(&slot, CrashKind::PowerCut);
            slot.device.lock().lose_files(files);
            for file in files {
                slot.record_damage(file);
            }
        } else if self.rng.chance_permille(500) {
            self.damage(&slot, DiskDamage::Sector);
            wait_for_restarts(&slot, DETECTION_TIMEOUT).await;
            // Closing reads the write-ahead logs, so no damage stays hidden in them.
            self.store.close_lane(&slot).await;
        } else {
            self.store.close_lane(&slot).await;
            self.damage(&slot, DiskDamage::Sector);
        }
        self.store.start_lane(&slot).await;
        wait_for_repair(&slot).await;
        self.record_end(fault_id);
    }
}

/// Gives a lane time to find and repair its damage. Its disk then counts as healthy.
pub(super) async fn wait_for_repair(slot: &LaneSlot) {
    wait_for_restarts(slot, REBUILD_TIMEOUT).await;
    slot.device.set_corrupted(false);
}

/// Waits until a lane has neither stopped nor started for `quiet`.
async fn wait_for_restarts(slot: &LaneSlot, quiet: Duration) {
    let mut process = slot.watch_process();
    while let Ok(Ok(())) = timeout(quiet, process.changed()).await {}
}
