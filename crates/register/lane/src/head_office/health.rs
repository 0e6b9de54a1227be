//! Collects the health of this lane and its peers for the heartbeat to head office.
//!
//! Peers return their vitals in response to the syncing lane's reports, so this needs no messages of its own.

use std::cmp::Reverse;
use std::time::Duration;

use ledger::StoreView;
use wire::{HqException, HqHeartbeat, LanePresence};

use crate::shared::Core;
use crate::shared::health::vitals;

/// How long a peer's vitals stay valid. Peers are asked at least every five seconds.
const VITALS_LIFETIME: Duration = Duration::from_secs(12);
/// The number of exceptions that are kept up to date at head office.
const EXCEPTIONS_MAX: usize = 1000;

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
    // Head office keeps the exceptions that a heartbeat omits, and it must still learn of a failing disk.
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
