//! Continues a store without absent lanes.

use ledger::{Epoch, ExceptionKind, LaneId};

use super::{SimProcess, Store};
use crate::fixtures;

impl Store {
    /// Simulates a manager continuing the store without the lanes that this process is waiting for. Returns
    /// whether the lane agreed to.
    pub async fn continue_on(&self, process: &SimProcess) -> bool {
        let lanes = process.view().status.lanes.clone();
        // The new epoch starts to grant before the manager gets a response.
        self.allow_missing_except(process.lane_id());
        let request = async |lane: lane::Lane| {
            lane.decisions
                .continue_without_absent_lanes(fixtures::MANAGER_ID)
                .await
        };
        let Some(Ok(numbers)) = process.run_in_process(request).await else {
            return false;
        };
        // The decision is lost with this machine's branch of the journal, if its twin keeps the lane.
        if !self.may_have_forked(process.lane_id()) {
            let mut missing = self.missing.lock();
            for lane in lanes.iter().filter(|lane| !lane.this_lane) {
                *missing.entry(lane.lane).or_default() |= numbers.contains(&lane.number);
            }
        }
        true
    }

    /// Simulates a manager lifting the limit that missing lanes cause, in the way that the status bar describes.
    /// Returns whether the lane agreed to.
    pub async fn lift_limit(&self, process: &SimProcess) -> bool {
        let missing = process
            .lane
            .store
            .view_committed(|view| view.missing_lanes());
        self.confirm_off(process, missing.into_iter().flatten());

        let request = async |lane: lane::Lane| {
            let manager = fixtures::MANAGER_ID;
            let status = lane.store.view().borrow().status.clone();
            if status.can_continue() {
                lane.decisions
                    .continue_without_absent_lanes(manager)
                    .await?;
            }

            let exceptions = lane.store.view_committed(|view| view.exception_list())?;
            for open in exceptions
                .iter()
                .filter(|it| it.kind == ExceptionKind::LaneMissing && it.settled.is_none())
            {
                lane.decisions
                    .settle_exception(manager.to_owned(), open.number, "it is off", false)
                    .await?;
            }
            Ok::<_, api::LaneProblem>(())
        };
        matches!(process.run_in_process(request).await, Some(Ok(())))
    }

    /// Records that a manager at this process has confirmed that `lanes` are off.
    pub fn confirm_off(&self, process: &SimProcess, lanes: impl IntoIterator<Item = LaneId>) {
        let epoch = Epoch::of(process.view().status.applied_index);
        let lanes = lanes.into_iter().map(|lane| (lane, epoch));
        self.confirmed_off.lock().extend(lanes);
    }

    /// Returns whether a manager has confirmed that a lane is off, and the store has yet to hear what it had spent.
    /// The manager then answers for every grant.
    pub fn has_lane_confirmed_off(&self) -> bool {
        let mut lanes = self.confirmed_off.lock();
        if lanes.is_empty() {
            return false;
        }

        for (_, process) in self.running_lanes() {
            let status = &process.view().status;
            let is_back = status.mode == api::Mode::Connected && status.unreplicated_entries == 0;
            lanes.retain(|lane, epoch| {
                !(*lane == process.lane_id()
                    && is_back
                    && Epoch::of(status.applied_index) >= *epoch)
            });
        }
        !lanes.is_empty()
    }

    /// Lets every lane but an epoch's founder count as missing. The founder may learn of a lane during its replay.
    fn allow_missing_except(&self, founder: LaneId) {
        let mut lanes = Vec::from_iter(self.lost_lanes().iter().map(|lost| lost.lane));
        lanes.extend(self.slots().iter().filter_map(|slot| slot.lane()));
        let mut missing = self.missing.lock();
        for lane in lanes.into_iter().filter(|lane| *lane != founder) {
            missing.entry(lane).or_default();
        }
    }
}
