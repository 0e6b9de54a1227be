//! Continues a store without absent lanes, and lets machines rejoin with their existing disks.

use std::sync::{Arc, PoisonError};
use std::time::Duration;

use ledger::LaneId;
use tokio::time::Instant;

use super::{LanePhase, LaneSlot, SimProcess, Store};
use crate::checks::{CloneStatus, LostLane};
use crate::disk::{SimDevice, SimDisk, WorkerMode};
use crate::fixtures;

/// How long a lane that has lost its Raft log must leave the others to elect a leader.
const OWN_EPOCH_DELAY_MIN: Duration = Duration::from_secs(7);

impl Store {
    /// Simulates a manager continuing the store without the lanes that this process is waiting for. Returns
    /// whether the lane agreed to.
    pub async fn continue_on(&self, process: &SimProcess) -> bool {
        let lanes = process.lane.view().borrow().status.lanes.clone();
        // The new epoch starts to grant before the manager gets a response.
        self.allow_missing_except(Some(process.lane.identity().lane));
        let lane = process.lane.clone();
        let request = async move {
            lane.continue_without_absent_lanes(fixtures::MANAGER_ID)
                .await
        };
        let Some(Ok(numbers)) = self.executor.run_in_process(process.id, request).await else {
            return false;
        };
        // The decision is lost with this machine's branch of the journal, if its rival wins.
        if !self.is_contested(process.lane.identity().lane) {
            let mut missing = self.missing.lock().unwrap_or_else(PoisonError::into_inner);
            for lane in lanes.iter().filter(|lane| !lane.this_lane) {
                *missing.entry(lane.lane).or_default() |= numbers.contains(&lane.number);
            }
        }
        true
    }

    /// Records that a lane is waiting to replace its Raft log.
    pub fn observe_lost_log(&self, slot: &LaneSlot) {
        slot.state().log_lost_at = Some(Instant::now());
        self.observe_outdated_log(slot);
    }

    /// Records that a machine with a lost or cloned Raft log has no leader. After a while, it or a peer may start an
    /// epoch automatically. The other lanes then count as missing until they have joined.
    pub fn observe_outdated_log(&self, slot: &LaneSlot) {
        if matches!(slot.phase(), LanePhase::Open { since } if since.elapsed() >= OWN_EPOCH_DELAY_MIN)
        {
            self.slots().iter().for_each(|it| self.allow_own_epoch(it));
        }
    }

    /// Records that a lane may start an epoch without a manager.
    pub fn allow_own_epoch(&self, slot: &LaneSlot) {
        let founder = slot.state().lane;
        self.allow_missing_except(founder);
    }

    /// Lets every lane but an epoch's founder count as missing. The founder may learn of a lane during its replay.
    fn allow_missing_except(&self, founder: Option<LaneId>) {
        let mut lanes = Vec::from_iter(self.lost_lanes().iter().map(|lost| lost.lane));
        lanes.extend(self.slots().iter().filter_map(|slot| slot.state().lane));
        let mut missing = self.missing.lock().unwrap_or_else(PoisonError::into_inner);
        for lane in lanes.into_iter().filter(|lane| Some(*lane) != founder) {
            missing.entry(lane).or_default();
        }
    }

    /// Kills a clone of `lane` during a card payment, which it may complete after its cashier has left.
    pub fn kill_clone_in_payment(&self, copy: &Arc<LaneSlot>, lane: LaneId) {
        let killed = self.killed_in_payment.lock();
        killed.unwrap_or_else(PoisonError::into_inner).push(lane);
        self.kill_lane(copy, super::CrashKind::Killed);
    }

    pub fn was_clone_killed_in_payment(&self, lane: LaneId) -> bool {
        let killed = self.killed_in_payment.lock();
        killed
            .unwrap_or_else(PoisonError::into_inner)
            .contains(&lane)
    }

    /// Returns whether two machines have run as `lane`, and the original has not won.
    pub fn is_contested(&self, lane: LaneId) -> bool {
        self.slots_lock()
            .iter()
            .any(|slot| slot.may_be_fenced() && slot.state().lane == Some(lane))
            || self
                .lost_lanes_lock()
                .iter()
                .any(|lost| lost.forked && lost.lane == lane)
    }

    /// Starts treating a clone as a regular lane. Call this before the clone joins with a new lane id. From
    /// now on, its sales must eventually reach all lanes.
    pub fn adopt_clone(&self, copy: &Arc<LaneSlot>, lane: LaneId) {
        self.clones_lock().retain(|other| !Arc::ptr_eq(other, copy));
        self.adopted_lock().extend(CloneStatus::from_slot(copy));
        self.record_contested_runs(copy, lane);
        self.adopt_clone_receipts(lane);
    }

    /// Records that the store may have fenced any process that a machine has run as `lane`.
    fn record_contested_runs(&self, machine: &LaneSlot, lane: LaneId) {
        let runs = std::mem::take(&mut machine.state().contested_runs);
        let statuses = runs.into_iter().map(|run| CloneStatus {
            lane,
            run,
            is_fenced: false,
        });
        self.adopted_lock().extend(statuses);
    }

    /// Records that the store has chosen a clone over `original`. The lane's journal has forked, and the branch
    /// that the store applies is authoritative.
    pub fn supersede(&self, original: &LaneSlot, lane: LaneId) {
        self.record_contested_runs(original, lane);
        if !original.superseded.send_replace(true) {
            self.lost_lanes_lock().push(LostLane::from_fork(
                &original.name,
                lane,
                original.state().follows_rival,
            ));
        }
    }

    /// Decides whether a clone that has not started yet can tell that it runs on another computer.
    pub fn set_clone_hardware(&self, copy: &LaneSlot, is_new: bool) {
        copy.state().is_new_hardware = is_new;
        if is_new {
            let disk = SimDisk::new(
                "image",
                &copy.device,
                WorkerMode::Manual(Arc::default()),
                || {},
            );
            lane::mark_new_hardware(&(Arc::new(disk) as _)).expect("the image has no faults");
        }
    }

    /// Notices that an original has continued its clone's journal at startup, so that the clone's branch has won.
    /// The cashier's shift ends, because the register now holds another cashier's sale and drawer.
    pub(super) fn observe_catch_up(&self, slot: &LaneSlot, lane: &lane::Lane) {
        let Some(ledger::Head {
            next_seq: seq,
            hash,
        }) = slot.state().rival_start
        else {
            return;
        };
        if lane
            .journal()
            .hash_before(lane.identity().lane, seq)
            .is_ok_and(|own| own == Some(hash))
        {
            self.timeline
                .record_event(&slot.name, "has continued its clone's journal");
            slot.state().follows_rival = true;
            // The clone wrote those entries from an image, which may lack timestamps that the original had seen.
            slot.state().was_rolled_back = true;
            for lost in self.lost_lanes_lock().iter_mut() {
                lost.returned |= lost.name == slot.name;
            }
            slot.mark_gone();
        }
    }

    /// Replaces a stopped lane's disk with an image. If `is_visible`, the lane can see that its files were copied.
    pub fn roll_back(&self, slot: &LaneSlot, image: &SimDevice, is_visible: bool) {
        if is_visible {
            let disk = SimDisk::new("image", image, WorkerMode::Manual(Arc::default()), || {});
            lane::mark_copied(&(Arc::new(disk) as _)).expect("the image has no faults");
        }
        slot.device.clone_from_device(image);
        slot.state().was_rolled_back = true;
        let kind = if is_visible {
            "copy of its files"
        } else {
            "image of its disk"
        };
        self.timeline
            .record_event(&slot.name, format!("is restored from an older {kind}"));
    }

    /// Returns the slot in which a stopped machine continues as a new lane with the same key.
    pub fn succeed(&self, machine: &Arc<LaneSlot>, former: LostLane) -> Arc<LaneSlot> {
        machine.mark_gone();
        let successor = Arc::new(LaneSlot {
            name: format!("lane-{}", machine.number() + 1),
            peer: machine.peer.clone(),
            location: machine.location.clone(),
            clock: machine.clock.clone(),
            device: machine.device.clone(),
            process: Default::default(),
            gone: Default::default(),
            superseded: Default::default(),
            state: Default::default(),
        });
        *self.slots_lock() = vec![successor.clone()];
        self.lost_lanes_lock().push(former);
        successor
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
        let gone = if is_known { None } else { slot.process() };
        let gone = gone.and_then(|process| LostLane::from_rejoin(machine, lane, &slot, &process));
        self.slots_lock()
            .retain(|other| !Arc::ptr_eq(other, machine));
        self.lost_lanes_lock().extend(gone);
        Some(slot)
    }
}
