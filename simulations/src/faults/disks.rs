//! Faults that make a disk fail or fill up.
//!
//! A lane that cannot make its journal durable must stop selling and say so, then resume once it can. A lane
//! may therefore be stopped while its disk is faulty and briefly afterward. Everything it acknowledged
//! earlier must still survive.

use tokio::time::{Instant, sleep_until};

use super::FaultDriver;
use crate::disk::DiskErrorRates;

/// The default failure rate of disk operations, per thousand.
const DEFAULT_ERRORS_PERMILLE: u64 = 30;
/// The maximum free space left on a disk that has been filled, in bytes.
const FREE_BYTES_MAX: u64 = 64 * 1024;

impl FaultDriver {
    /// Makes some disk operations fail.
    pub(super) async fn inject_disk_errors(&mut self, end: Instant) {
        let Some((slot, fault_id)) = self.start_at_target() else {
            return;
        };
        let permille = self
            .spec
            .io_errors_permille
            .unwrap_or(DEFAULT_ERRORS_PERMILLE);
        slot.device.set_error_rates(DiskErrorRates {
            reads_permille: permille,
            writes_permille: permille,
            syncs_permille: self.spec.sync_errors_permille.unwrap_or(0),
        });
        slot.record_event("its disk fails intermittently");
        sleep_until(end).await;
        slot.device.set_error_rates(DiskErrorRates::default());
        slot.record_event("its disk has recovered");
        self.record_end(fault_id);
    }

    /// Leaves only enough free space for a few more writes.
    pub(super) async fn fill_disk(&mut self, end: Instant) {
        let Some((slot, fault_id)) = self.start_at_target() else {
            return;
        };
        let left = self.rng.between(0, FREE_BYTES_MAX) as usize;
        slot.device.limit_free_space(Some(left));
        slot.record_event(format!("its disk has {left} bytes free"));
        if self.store.scenario.expect.failover_max.is_some() && self.store.is_led_by(&slot) {
            // A full disk may not stop the leader, because the Raft log's file may still have unused pages.
            // Make every write fail as well.
            slot.device.set_error_rates(DiskErrorRates {
                writes_permille: 1000,
                ..DiskErrorRates::default()
            });
            self.check_progress_without(&slot, end).await;
            slot.device.set_error_rates(DiskErrorRates::default());
        }
        sleep_until(end).await;
        slot.device.limit_free_space(None);
        slot.record_event("its disk has free space again");
        self.record_end(fault_id);
    }
}
