//! Collects the health of this lane and its peers for the heartbeat to head office.
//!
//! Peers return their vitals in response to the syncing lane's reports, so this needs no messages of its own.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use api::{LaneView, Mode};
use ledger::{LaneId, StoreView};
use parking_lot::Mutex;
use tokio::sync::watch;
use wire::{HqException, HqHeartbeat, LaneFault, LanePresence, LaneVitals};

use crate::{Core, Shared};

/// How long a peer's vitals stay valid. Peers are asked at least every five seconds.
const VITALS_LIFETIME: Duration = Duration::from_secs(12);
/// The number of exceptions that are kept up to date at head office.
const EXCEPTIONS_MAX: usize = 1000;

/// The parts of a lane that report on its health.
struct VitalsSources {
    release: String,
    view: watch::Receiver<Arc<LaneView>>,
}

#[derive(Default)]
pub struct HealthCollector {
    /// Set once the lane has started.
    sources: OnceLock<VitalsSources>,
    pub release_status: Mutex<wire::ReleaseStatus>,
    /// The latest vitals of each peer, with the monotonic time at which they arrived.
    pub(super) peers: Mutex<BTreeMap<LaneId, (Duration, LaneVitals)>>,
}

/// Starts reporting the health of a lane that has finished starting.
pub fn connect(shared: &Shared, release: String) {
    shared.core.health.sources.get_or_init(|| VitalsSources {
        release,
        view: shared.view.clone(),
    });
}

/// Returns this lane's vitals, or `None` while it is starting.
pub fn vitals(core: &Core) -> Option<LaneVitals> {
    let sources = core.health.sources.get()?;
    let view = sources.view.borrow().clone();
    let is_stopped = matches!(view.status.mode, Mode::Stopped { .. });
    // A member stops selling only if it cannot write to its journal.
    let is_disk_failing = (is_stopped && core.fault.borrow().is_none())
        || core.replica.recent_repairs(core.clock.wall_ms()).is_some()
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

/// Returns the open exceptions and then the latest decisions. Only committed ones have their final numbers.
fn exceptions(core: &Core) -> Option<Vec<HqException>> {
    let list = core
        .state
        .read_with_index(|_, tables| StoreView::new(tables).named_exceptions());
    let mut records = list.ok()?.ok()?;
    records.sort_by_key(|record| {
        let settled_ms = record.settled.as_ref().map_or(u64::MAX, |it| it.at.unix_ms);
        Reverse((settled_ms, record.number))
    });

    let encoded = records.iter().take(EXCEPTIONS_MAX).flat_map(wire::encode);
    Some(
        encoded
            .filter(|it| it.len() <= HqException::BYTES_MAX)
            .map(HqException)
            .collect(),
    )
}

/// Returns the store's heartbeat, or `None` while this lane is starting or cannot read its state.
pub fn heartbeat(core: &Core) -> Option<HqHeartbeat> {
    let own = vitals(core)?;
    let view = core.health.sources.get()?.view.borrow().clone();
    let settings = core.tentative.settings().ok()?;
    let now = core.clock.monotonic_time();
    let exceptions = exceptions(core).unwrap_or_default();
    let peers = core.health.peers.lock();
    let lanes = view.status.lanes.iter().map(|lane| {
        let presence = match peers.get(&lane.lane) {
            _ if lane.this_lane => LanePresence::Running(own.clone()),
            _ if lane.switched_off => LanePresence::SwitchedOff,
            Some((at, vitals)) if now < *at + VITALS_LIFETIME => {
                LanePresence::Running(vitals.clone())
            }
            _ => LanePresence::Unreachable,
        };
        (lane.number, presence)
    });
    let currency = (view.status.items > 0).then(|| settings.currency.code().to_owned());
    Some(HqHeartbeat {
        time_zone: settings.time_zone.clone(),
        currency: currency.unwrap_or_default(),
        day_starts_at_hour: settings.day_starts_at_hour,
        unsent_sales: view.status.hq.lag_sales,
        open_exceptions: view.status.exceptions,
        exceptions,
        lanes: lanes.collect(),
    })
    .filter(|heartbeat| !heartbeat.lanes.is_empty())
}
