//! Faults in which a machine runs a clone of a lane's disk, either alongside that lane or in its place.

use std::sync::Arc;
use std::time::Duration;

use ledger::LaneId;
use tokio::time::{Instant, sleep, sleep_until};

use super::members::{REPLACEMENT_TIMEOUT, RETRY_DELAY};
use super::recovery::wait_until;
use super::{FaultDriver, links_between};
use crate::checks::Check;
use crate::scenario::Range;
use crate::store::{CrashKind, LaneSlot};

/// How long a machine may run without showing a warning after its journal has forked from the store's copy.
const WARNING_TIMEOUT: Duration = Duration::from_secs(30);
/// Text that the warning must contain.
const WARNING_TEXT: &str = "with a copy of";
/// How long the machine keeps running after it shows the warning, in milliseconds.
const OPERATOR_DELAY_MS: Range = (0, 4_000);
/// How long a fault waits for a card payment to interrupt.
const CARD_PAYMENT_TIMEOUT: Duration = Duration::from_secs(20);

impl FaultDriver {
    /// Starts a second machine with a clone of a lane's disk, alongside the original.
    pub(super) async fn inject_cloned_disk(&mut self, end: Instant) {
        let Some((slot, _)) = self.pick_target() else {
            return;
        };
        let fault_id = self.record_start(&[&slot], Vec::new());
        let copy = self.store.start_clone(&slot).await;
        // The receiver is gone once the store has closed.
        drop(self.joined.send(copy));
        sleep_until(end).await;
        self.store.timeline.end_fault(fault_id);
    }

    /// Starts a clone and waits for it to be detected. The clone then joins the store as a new lane, keeping
    /// its sales.
    pub(super) async fn inject_clone_join(&mut self) {
        let Some((slot, process)) = self.pick_target() else {
            return;
        };
        let lane = process.lane.identity().lane;
        let fault_id = self.record_start(&[&slot], Vec::new());
        let copy = self.store.start_clone(&slot).await;
        drop(self.joined.send(copy.clone()));
        self.join_after_warning(&copy, lane).await;
        self.store.timeline.end_fault(fault_id);
    }

    /// Like `inject_clone_join`, but the clone sells while partitioned from all other lanes until `end`.
    pub(super) async fn inject_offline_clone(&mut self, end: Instant) {
        let Some((slot, process)) = self.pick_target() else {
            return;
        };
        let lane = process.lane.identity().lane;
        let fault_id = self.record_start(&[&slot], Vec::new());
        let copy = self.store.create_clone(&slot);
        let cuts = links_between(&copy.location, &self.peers());
        for (from, to) in &cuts {
            self.store.fabric.cut(from, to);
        }
        self.store.start_lane(&copy).await;
        drop(self.joined.send(copy.clone()));
        sleep_until(end).await;
        // A lane that restarts during a payment contacts its peers first, so the clone never finishes it.
        if self.wait_for_card_payment(&copy).await {
            self.store.kill_lane(&copy, CrashKind::Killed);
            self.store.start_lane(&copy).await;
        }
        for (from, to) in &cuts {
            self.store.fabric.heal(from, to);
        }
        let note = |message| self.store.timeline.record_event(&copy.name, message);
        note("is no longer partitioned".to_owned());
        self.store.repeat_announcements();
        self.join_after_warning(&copy, lane).await;
        self.store.timeline.end_fault(fault_id);
    }

    async fn join_after_warning(&mut self, copy: &Arc<LaneSlot>, lane: LaneId) {
        if self.wait_for_warning(copy).await {
            self.store.adopt_clone(copy, lane);
            self.join_as_new_lane(copy, lane).await;
        }
    }

    /// Takes down a lane's machine and runs a spare machine from an image of its disk until `end`. The
    /// original machine then returns with a forked journal. It shows a warning and joins as a new lane,
    /// keeping its sales.
    pub(super) async fn inject_spare_machine(&mut self, end: Instant) {
        let Some((slot, process)) = self.pick_target() else {
            return;
        };
        let lane = process.lane.identity().lane;
        drop(process);
        let began = Instant::now();
        self.wait_for_card_payment(&slot).await;
        let end = end + began.elapsed();
        let fault_id = self.record_start(&[&slot], Vec::new());
        let crash_kind = if self.rng.chance_permille(500) {
            CrashKind::Killed
        } else {
            CrashKind::PowerCut
        };
        self.store.kill_lane(&slot, crash_kind);
        let spare = self.store.start_clone(&slot).await;
        drop(self.joined.send(spare.clone()));
        sleep_until(end).await;
        self.wait_for_card_payment(&spare).await;
        self.store.remove_spare(&spare, &slot, lane).await;
        self.store.start_lane(&slot).await;
        if self.wait_for_warning(&slot).await {
            self.join_as_new_lane(&slot, lane).await;
            self.retire_lane(lane).await;
        }
        self.store.timeline.end_fault(fault_id);
    }

    /// If the scenario uses cards, waits for a while for a card payment to be in flight at this machine, so
    /// that the next step interrupts it. Returns whether there is one.
    async fn wait_for_card_payment(&self, slot: &LaneSlot) -> bool {
        let is_paying = || {
            let register = slot
                .process()
                .map(|process| process.lane.working_register());
            register.is_some_and(|register| register.cards.in_flight.is_some())
        };
        self.store.scenario.all_tenders && wait_until(CARD_PAYMENT_TIMEOUT, is_paying).await
    }

    async fn wait_for_warning(&mut self, slot: &Arc<LaneSlot>) -> bool {
        let shows_warning = || {
            let process = slot.process();
            process.is_some_and(|process| {
                let view = process.lane.view().borrow().clone();
                let warnings = &view.status.warnings;
                warnings
                    .iter()
                    .any(|warning| warning.contains(WARNING_TEXT))
            })
        };
        let was_warned = wait_until(WARNING_TIMEOUT, shows_warning).await;
        if !was_warned {
            let message =
                format!("runs on a cloned disk, but showed no warning within {WARNING_TIMEOUT:?}");
            let timeline = &self.store.timeline;
            timeline.record_violation(Check::Starts, &slot.name, message);
        }
        sleep(self.random_duration(OPERATOR_DELAY_MS)).await;
        was_warned
    }

    async fn join_as_new_lane(&mut self, machine: &Arc<LaneSlot>, lane: LaneId) {
        self.store.close_lane(machine).await;
        let deadline = Instant::now() + REPLACEMENT_TIMEOUT;
        while Instant::now() < deadline {
            let mut running = self.store.running_lanes();
            if !running.is_empty() {
                let inviter = running.swap_remove(self.rng.pick_index(running.len()));
                let joined = self.store.rejoin(machine, lane, &inviter).await;
                if let Some(successor) = joined {
                    drop(self.joined.send(successor));
                    return;
                }
            }
            sleep(RETRY_DELAY).await;
        }
    }
}
