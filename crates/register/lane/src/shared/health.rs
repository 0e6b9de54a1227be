//! This lane's vitals, and the latest ones of its peers.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use api::{LaneView, Mode};
use ledger::LaneId;
use parking_lot::Mutex;
use tokio::sync::watch;
use wire::{LaneFault, LaneVitals};

use super::Core;

/// The parts of a lane that report on its health.
pub struct VitalsSources {
    release: String,
    pub view: watch::Receiver<Arc<LaneView>>,
}

#[derive(Default)]
pub struct HealthCollector {
    /// Set once the lane has started.
    pub sources: OnceLock<VitalsSources>,
    pub release_status: Mutex<wire::ReleaseStatus>,
    /// The latest vitals of each peer, with the monotonic time at which they arrived.
    pub peers: Mutex<BTreeMap<LaneId, (Duration, LaneVitals)>>,
}

/// Starts reporting the health of a lane that has finished starting.
pub fn connect(core: &Core, view: watch::Receiver<Arc<LaneView>>, release: String) {
    core.health
        .sources
        .get_or_init(|| VitalsSources { release, view });
}

/// Returns this lane's vitals, or `None` while it is starting.
pub fn vitals(core: &Core) -> Option<LaneVitals> {
    let sources = core.health.sources.get()?;
    let view = sources.view.borrow().clone();
    let is_stopped = matches!(view.status.mode, Mode::Stopped { .. });
    // A member stops selling only if it cannot write to its journal.
    let is_disk_failing = (is_stopped && core.fault.borrow().is_none())
        || core.replica.recent_repairs(core.clock.wall_ms()).is_some()
        || core.replica.is_disk_filling()
        || core.replica.unrepaired_damage().is_some();
    let printer = view.status.printer.as_ref();
    let faults = [
        (LaneFault::Stopped, is_stopped),
        (LaneFault::Disk, is_disk_failing),
        (LaneFault::Clock, core.time.warning(view.language).is_some()),
        (
            LaneFault::Printer,
            printer.is_some_and(|it| it.error.is_some()),
        ),
    ];
    let faults = faults.into_iter().filter(|(_, is_present)| *is_present);
    Some(LaneVitals {
        release: sources.release.clone(),
        release_status: core.health.release_status.lock().clone(),
        next_seq: core.own_head().next_seq,
        unreplicated_sales: view.status.unreplicated_sales,
        faults: faults.map(|(fault, _)| fault).collect(),
    })
}
