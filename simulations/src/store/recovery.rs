//! Continues a store without absent lanes, and lets machines rejoin with their existing disks.

use std::sync::{Arc, PoisonError};

use ledger::LaneId;

use super::{LaneSlot, SimProcess, Store};
use crate::checks::{CloneStatus, LostLane};
use crate::fixtures;

impl Store {
    /// Simulates a manager continuing the store without the lanes that this process is waiting for. Returns
    /// whether the lane agreed to.
    pub async fn continue_on(&self, process: &SimProcess) -> bool {
        let lanes = process.lane.view().borrow().status.lanes.clone();
        let record = |numbers: &[u32]| {
            let mut missing = self.missing.lock().unwrap_or_else(PoisonError::into_inner);
            for lane in lanes.iter().filter(|lane| !lane.this_lane) {
                *missing.entry(lane.lane).or_default() |= numbers.contains(&lane.number);
            }
        };
        // The new epoch starts to grant before the manager gets a response.
        record(&[]);
        let lane = process.lane.clone();
        let request = async move {
            lane.continue_without_absent_lanes(fixtures::MANAGER_ID)
                .await
        };
        let Some(Ok(numbers)) = self.executor.run_in_process(process.id, request).await else {
            return false;
        };
        record(&numbers);
        true
    }

    /// Starts treating a clone as a regular lane. Call this before the clone joins with a new lane id. From
    /// now on, its sales must eventually reach all lanes.
    pub fn adopt_clone(&self, copy: &Arc<LaneSlot>, lane: LaneId) {
        self.clones_lock().retain(|other| !Arc::ptr_eq(other, copy));
        self.adopted_lock().extend(CloneStatus::from_slot(copy));
        self.adopt_clone_receipts(lane);
    }

    /// Removes a spare machine that ran in place of `original`. The lane's journal has forked, and the
    /// store's copy ends with the last entry that the spare wrote.
    pub async fn remove_spare(
        self: &Arc<Self>,
        spare: &Arc<LaneSlot>,
        original: &LaneSlot,
        lane: LaneId,
    ) {
        original.superseded.send_replace(true);
        self.close_lane(spare).await;
        spare.gone.send_replace(true);
        self.clones_lock()
            .retain(|other| !Arc::ptr_eq(other, spare));
        self.adopt_clone_receipts(lane);
        self.lost_lanes_lock()
            .push(LostLane::from_fork(&original.name, lane));
    }

    /// Rejoins a machine as a new lane, keeping its old journal. The machine's former lane, `lane`, must
    /// already be closed and removed from the store. Returns `None` if joining failed, in which case it can
    /// be retried.
    pub async fn rejoin(
        self: &Arc<Self>,
        machine: &Arc<LaneSlot>,
        lane: LaneId,
        inviter: &(Arc<LaneSlot>, SimProcess),
    ) -> Option<Arc<LaneSlot>> {
        machine.gone.send_replace(true);
        let code = inviter.1.create_invitation().await.ok()?;
        let slot = self.new_slot_on(Some(machine));
        let slot = self.join_as(slot, inviter, code).await?;
        // If the disk is a clone, the lane's journal belongs to another machine.
        let is_known = machine.is_clone() || self.lost_lanes().iter().any(|gone| gone.lane == lane);
        let gone = slot.process().filter(|_| !is_known);
        let gone = gone.and_then(|process| LostLane::from_rejoin(machine, lane, &slot, &process));
        self.slots_lock()
            .retain(|other| !Arc::ptr_eq(other, machine));
        self.lost_lanes_lock().extend(gone);
        Some(slot)
    }
}
