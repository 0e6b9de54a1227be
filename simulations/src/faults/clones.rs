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

/// How long a machine whose journal has forked from the store's may run before it must show a warning.
const WARNING_TIMEOUT: Duration = Duration::from_secs(30);
/// Text that the warning must contain.
const WARNING_TEXT: &str = "with a copy of";
/// How long the machine keeps running after it shows the warning, in milliseconds.
const OPERATOR_DELAY_MS: Range = (0, 4_000);

impl FaultDriver {
    /// Starts a second machine with a clone of a lane's disk, alongside the original.
    pub(super) async fn cloned_disk(&mut self, end: Instant) {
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

    /// Starts a clone, waits for it to be detected, then joins it as a new lane with its sales.
    pub(super) async fn clone_joins(&mut self) {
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

    /// Like `clone_joins`, but the clone sells while partitioned from all other lanes until `end`.
    pub(super) async fn clone_offline(&mut self, end: Instant) {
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
        self.store.start(&copy).await;
        drop(self.joined.send(copy.clone()));
        sleep_until(end).await;
        for (from, to) in &cuts {
            self.store.fabric.heal(from, to);
        }
        let note = |message| self.store.timeline.note(&copy.name, message);
        note("is no longer partitioned".to_owned());
        self.store.announce_again();
        self.join_after_warning(&copy, lane).await;
        self.store.timeline.end_fault(fault_id);
    }

    async fn join_after_warning(&mut self, copy: &Arc<LaneSlot>, lane: LaneId) {
        if self.wait_for_warning(copy).await {
            self.store.adopt(copy, lane);
            self.join_as_new_lane(copy, lane).await;
        }
    }

    /// Fails a lane's machine and runs a spare with an image of its disk until `end`. The original then
    /// returns with a forked journal, is warned, and joins as a new lane with its sales.
    pub(super) async fn spare_machine(&mut self, end: Instant) {
        let Some((slot, process)) = self.pick_target() else {
            return;
        };
        let lane = process.lane.identity().lane;
        let fault_id = self.record_start(&[&slot], Vec::new());
        let death = if self.rng.chance(500) {
            CrashKind::Killed
        } else {
            CrashKind::PowerCut
        };
        self.store.kill(&slot, death);
        let spare = self.store.start_clone(&slot).await;
        drop(self.joined.send(spare.clone()));
        sleep_until(end).await;
        self.store.remove_spare(&spare, &slot, lane).await;
        self.store.start(&slot).await;
        if self.wait_for_warning(&slot).await {
            self.join_as_new_lane(&slot, lane).await;
            self.retire(lane).await;
        }
        self.store.timeline.end_fault(fault_id);
    }

    async fn wait_for_warning(&mut self, slot: &Arc<LaneSlot>) -> bool {
        let shows_it = || {
            let process = slot.process();
            process.is_some_and(|process| {
                let view = process.lane.view().borrow().clone();
                let warnings = &view.status.warnings;
                warnings
                    .iter()
                    .any(|warning| warning.contains(WARNING_TEXT))
            })
        };
        let was_warned = wait_until(WARNING_TIMEOUT, shows_it).await;
        if !was_warned {
            let message =
                format!("runs on a cloned disk, but showed no warning within {WARNING_TIMEOUT:?}");
            let timeline = &self.store.timeline;
            timeline.violation(Check::Starts, &slot.name, message);
        }
        sleep(self.random_duration(OPERATOR_DELAY_MS)).await;
        was_warned
    }

    async fn join_as_new_lane(&mut self, machine: &Arc<LaneSlot>, lane: LaneId) {
        self.store.close(machine).await;
        let deadline = Instant::now() + REPLACEMENT_TIMEOUT;
        while Instant::now() < deadline {
            let mut running = self.store.running();
            if !running.is_empty() {
                let inviter = running.swap_remove(self.rng.index(running.len()));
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
