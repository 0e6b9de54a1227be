//! Lanes that the staff switches off, and the effect of closed lanes on a manager's work.

use std::fmt::Display;
use std::sync::Arc;

use tokio::sync::OwnedRwLockReadGuard;
use tokio::time::{Instant, sleep, sleep_until};

use super::FaultDriver;
use crate::cost::StoreRequest;
use crate::scenario::{FaultKind, SpanRange};
use crate::store::{LaneSlot, SimProcess};
use crate::switches::{ClosedLane, WARM_UP};

impl FaultDriver {
    /// Switches a lane off until `end`. If the fault has no duration, the lane stays off for the rest of the
    /// selling period.
    pub(super) async fn switch_lane_off(&mut self, end: Instant) {
        let Some((slot, _)) = self.pick_target() else {
            return;
        };
        let is_permanent = self.spec.duration == SpanRange::default();
        let lane = ClosedLane::close(self.store.clone(), slot).await;
        let fault_id = self.record_start(&[&lane.slot]);
        lane.switch_off(self.spec.kind == FaultKind::WallSwitch)
            .await;
        sleep_until(if is_permanent { self.until } else { end }).await;
        lane.switch_on().await;
        self.record_end(fault_id);
        sleep(WARM_UP).await;
    }

    /// Picks the target lane for a manager, unless it is closed. The guard keeps it from being switched off.
    pub(super) fn pick_open_lane(
        &mut self,
    ) -> Option<(Arc<LaneSlot>, SimProcess, OwnedRwLockReadGuard<()>)> {
        let (slot, process) = self.pick_target()?;
        let in_use = self.store.switches.try_use_lane(&slot)?;
        Some((slot, process, in_use))
    }

    pub(super) fn record_price_change_cost(&self, slot: &LaneSlot, failure: Option<&impl Display>) {
        self.store.cost.record_request();
        if let Some(failure) = failure {
            self.store
                .record_refusal(slot, StoreRequest::PriceChange, failure);
        }
    }
}
