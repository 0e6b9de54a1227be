//! Continues a store without absent lanes.

use ledger::LaneId;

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
