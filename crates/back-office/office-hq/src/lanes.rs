//! The state of a store's lanes, according to its latest heartbeat.

use office::host::LanesHost;
use office::pages::lanes::LaneOverview;
use office::{Cx, OfficeResult};
use reports::ReportScope;

use crate::{ChainOffice, now_ms, wait};

impl LanesHost for ChainOffice {
    fn backups(&self, _: &Cx) -> OfficeResult<Option<api::BackupStatus>> {
        Ok(None)
    }

    fn lanes(&self, cx: &Cx) -> OfficeResult<Vec<LaneOverview>> {
        let ReportScope::Store(store) = cx.site.scope else {
            return Ok(Vec::new());
        };
        let lanes = wait(self.hq.health_of_lanes(store, now_ms()))?;
        let lanes = lanes.into_iter().map(|lane| LaneOverview {
            lane: lane.lane,
            number: lane.number,
            name: lane.name,
            state: lane.state,
            is_serving: false,
            release: lane.release,
            release_status: lane.release_status,
            unreplicated_sales: lane.unreplicated_sales,
            faults: lane.faults,
        });
        Ok(lanes.collect())
    }
}
