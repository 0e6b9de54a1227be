//! Faults that suspend a machine, delay its startup or skew its clock.

use std::time::Duration;

use tokio::time::{Instant, sleep, sleep_until};

use super::recovery::wait_until;
use super::{FaultDriver, links_between};
use crate::checks::Check;
use crate::scenario::FaultKind;
use crate::store::{CrashKind, LaneSlot};
use crate::timeline::InjectedFault;

/// The default maximum clock drift, in parts per million (5%).
const DRIFT_PPM_MAX: u64 = 50_000;
/// The maximum wall clock error after a suspend, in milliseconds.
const WAKE_OFFSET_MS_MAX: u64 = 5_000;
/// The probability that a sleeping machine is a paused virtual machine, whose monotonic clock stops.
const PAUSED_VM_PERMILLE: u64 = 500;
/// How long a long suspend waits for the lane to hold a share.
const SHARE_TIMEOUT: Duration = Duration::from_secs(60);
const DAY_MS: i64 = 24 * 60 * 60 * 1000;
/// The maximum time that a slow-starting process runs before it stalls, in milliseconds.
const STALL_AFTER_MS_MAX: u64 = 20;

impl FaultDriver {
    /// Suspends a lane's machine and wakes it at `end`.
    pub(super) async fn suspend(&mut self, end: Instant) {
        let Some((slot, _)) = self.pick_target() else {
            return;
        };
        let end = end + self.wait_for_share_to_outlast(&slot, end).await;
        let off_ms = self
            .spec
            .by_ms
            .unwrap_or_else(|| self.rng.around_zero(WAKE_OFFSET_MS_MAX));
        let fault_id = self.store.timeline.begin_fault(InjectedFault {
            by_ms: Some(off_ms),
            ..self.describe(&[&slot])
        });
        let begun = Instant::now();
        let links = links_between(&slot.location, &self.store.locations());
        self.store.freeze_lane(&slot);
        self.store.fabric.cut_all(&links);
        sleep_until(end).await;
        self.store.fabric.heal_all(&links);
        // Another fault may have let the process run in the meantime. Count only the time that it was frozen,
        // so that its monotonic clock does not go backward.
        let lasted = begun.elapsed().min(slot.frozen_duration());
        if self.rng.chance_permille(PAUSED_VM_PERMILLE) {
            slot.clock.record_pause(lasted);
        } else {
            slot.clock.record_suspend(lasted);
        }
        slot.clock.jump_by_ms(off_ms);
        self.check_leases_expired(&slot, lasted);
        self.store.thaw_lane(&slot);
        self.store.repeat_announcements();
        self.record_end(fault_id);
    }

    /// If a suspend until `end` would outlast the lease on an offer, waits for a while for the lane to hold a
    /// share. Returns the time spent waiting.
    async fn wait_for_share_to_outlast(&self, slot: &LaneSlot, end: Instant) -> Duration {
        let began = Instant::now();
        let lease = Duration::from_millis(ledger::lease_expiry_ms(catalog::ResourceKind::Offer));
        if self.store.scenario.limited_promotions && end > began + lease {
            let has_share = || {
                slot.process()
                    .is_some_and(|process| !process.lane.store.spendable_shares().is_empty())
            };
            wait_until(SHARE_TIMEOUT, has_share).await;
        }
        began.elapsed()
    }

    /// Checks that a lane that has just woken up cannot spend a share that the store may have written off.
    fn check_leases_expired(&self, slot: &LaneSlot, slept: Duration) {
        // A paused machine measures the pause by its wall clock, which can be off.
        let slept = slept.saturating_sub(Duration::from_millis(WAKE_OFFSET_MS_MAX));
        let shares = slot
            .process()
            .map(|process| process.lane.store.spendable_shares());
        for share in shares.into_iter().flatten() {
            let lease_ms = ledger::lease_expiry_ms(share.reservation.resource.kind());
            if slept >= Duration::from_millis(lease_ms) {
                let message = format!("can still spend {share:?} after sleeping for {slept:?}");
                slot.record_violation(Check::NeverOverspent, message);
            }
        }
    }

    /// Kills a lane's process and restarts it. The new process stalls during startup until `end`.
    pub(super) async fn stall_startup(&mut self, end: Instant) {
        let Some((slot, fault_id)) = self.start_at_target() else {
            return;
        };
        self.store.kill_lane(&slot, CrashKind::Killed);
        let stall_after = self.rng.millis((0, STALL_AFTER_MS_MAX));
        let stall = async {
            sleep(stall_after).await;
            self.store.freeze_lane(&slot);
            sleep_until(end).await;
            self.store.thaw_lane(&slot);
        };
        futures::join!(self.store.start_lane(&slot), stall);
        self.record_end(fault_id);
    }

    pub(super) async fn inject_clock_drift(&mut self, end: Instant) {
        let Some(slot) = self.pick_machine() else {
            return;
        };
        let drawn_ppm = self.rng.around_zero(DRIFT_PPM_MAX);
        let ppm = self.spec.ppm.unwrap_or(drawn_ppm);
        let fault_id = self.record_start(&[&slot]);
        let before = slot.clock.set_drift_ppm(ppm);
        slot.record_event(format!("its clocks drift by {ppm} ppm"));
        sleep_until(end).await;
        slot.clock.set_drift_ppm(before);
        slot.record_event("its clock drift is back to normal");
        self.record_end(fault_id);
    }

    /// Sets head office's clock to a different day from the lanes' clocks.
    pub(super) async fn set_wrong_hq_day(&mut self, end: Instant) {
        debug_assert_eq!(self.spec.kind, FaultKind::WrongDay);
        let drawn_ms = self.rng.either(DAY_MS, -DAY_MS);
        let by_ms = self.spec.by_ms.unwrap_or(drawn_ms);
        let fault_id = self.store.timeline.begin_fault(InjectedFault {
            by_ms: Some(by_ms),
            ..self.describe(&[])
        });
        let clock = &self.store.office.clock;
        clock.jump_by_ms(by_ms);
        self.record_hq_event(format!("its wall clock is {by_ms} ms off"));
        sleep_until(end).await;
        clock.jump_by_ms(-by_ms);
        self.record_hq_event("its wall clock is correct again");
        self.record_end(fault_id);
    }
}
