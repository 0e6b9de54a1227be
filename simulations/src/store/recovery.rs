//! Recovers a store that has lost its majority, starting from a single lane. Former lanes can then rejoin
//! with their existing disks.

use std::sync::{Arc, PoisonError};
use std::time::Duration;

use lane::{PinCheck, RecoverySurvey, confirm_recovery, survey_recovery};
use ledger::LaneId;
use model::Pin;

use super::{LaneSlot, SimProcess, Store};
use crate::checks::{CloneStatus, LostLane};
use crate::fixtures;

/// How long a recovery searches for the other lanes.
const SURVEY_DURATION: Duration = Duration::from_secs(2);

impl Store {
    /// Simulates a manager recovering the store on this lane, which must not be running. Returns the survey
    /// that the manager was shown.
    pub async fn recover_on_lane(
        self: &Arc<Self>,
        slot: &Arc<LaneSlot>,
    ) -> Result<RecoverySurvey, String> {
        let world = self.prepare_process(slot);
        let providers = world.providers.clone();
        let result = async move {
            let found = survey_recovery(&providers, SURVEY_DURATION).await?;
            let pin = Pin(fixtures::PIN.to_owned());
            let check: PinCheck = Arc::new(|employee, pin| employee.pin_hash == pin.0);
            confirm_recovery(&providers, &check, Some((fixtures::MANAGER_ID, &pin)))?;
            Ok::<_, lane::RecoverError>(found)
        };
        let result = self.executor.run_in_process(world.id, result).await;
        self.terminate(slot, "is recovered as the only lane");
        if matches!(result, Some(Ok(_))) {
            self.mark_others_missing(slot);
        }
        match result {
            Some(result) => result.map_err(|error| error.to_string()),
            None => Err("the process exited".to_owned()),
        }
    }

    /// Marks every lane except this one as missing.
    fn mark_others_missing(&self, survivor: &Arc<LaneSlot>) {
        let mut others = self.slots();
        others.retain(|slot| !Arc::ptr_eq(slot, survivor));
        let lanes = others.iter().filter_map(|slot| slot.state().lane);
        let mut missing = self.missing.lock().unwrap_or_else(PoisonError::into_inner);
        missing.extend(lanes);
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
