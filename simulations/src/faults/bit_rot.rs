//! A fault that flips a bit in data that has long been on disk.
//!
//! A lane must never show, apply or send corrupted data. It reports that the file is damaged, and on restart
//! quarantines and rebuilds the file. Until then it may refuse commands. Many flips are harmless because they
//! hit free space or a page that has a newer version in the write-ahead log.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep, sleep_until};

use super::FaultDriver;
use super::members::POLL_INTERVAL;
use crate::store::LaneSlot;

/// The file to corrupt. It holds the store's state, which a lane can rebuild from its log and its peers.
const FILE: &str = "store.db";
/// How long a running lane may take to detect corruption by scrubbing its rows.
const DETECTION_TIMEOUT: Duration = Duration::from_secs(180);
/// Text that the lane's warning about the damaged file must contain.
const WARNING_TEXT: &str = "store.db is damaged";

impl FaultDriver {
    /// Flips one bit while a lane is running, and restarts the lane once it reports the damage.
    pub(super) async fn inject_bit_rot(&mut self, end: Instant) {
        let Some((slot, _)) = self.pick_target() else {
            return;
        };
        let count_before = quarantined_files(&slot);
        let Some(place) = slot.device.flip_random_bit(FILE) else {
            return;
        };
        slot.device.set_corrupted(true);
        let fault_id = self.record_start(&[&slot], Vec::new());
        let note = |message: String| self.store.timeline.record_event(&slot.name, message);
        note(format!("a bit flips in byte {place} of its {FILE}"));
        let deadline = Instant::now() + DETECTION_TIMEOUT;
        let is_repaired = || quarantined_files(&slot) > count_before;
        while !is_repaired() && Instant::now() < deadline {
            if shows_warning(&slot) {
                self.store.close_lane(&slot).await;
                self.store.start_lane(&slot).await;
            }
            sleep(POLL_INTERVAL).await;
        }
        note(if is_repaired() {
            format!("has quarantined its {FILE}")
        } else {
            format!("found no damage in its {FILE}")
        });
        sleep_until(end).await;
        slot.device.set_corrupted(false);
        self.store.timeline.end_fault(fault_id);
    }
}

fn quarantined_files(slot: &LaneSlot) -> usize {
    let files = slot.device.file_names().into_iter();
    let prefix = format!("{FILE}.damaged-");
    files.filter(|name| name.starts_with(&prefix)).count()
}

fn shows_warning(slot: &Arc<LaneSlot>) -> bool {
    slot.process().is_some_and(|process| {
        let view = process.lane.view().borrow().clone();
        let warnings = &view.status.warnings;
        warnings
            .iter()
            .any(|warning| warning.contains(WARNING_TEXT))
    })
}
