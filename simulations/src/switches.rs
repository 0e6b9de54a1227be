//! Switches lanes off and on the way that a store's staff does.
//!
//! Unlike a crash, switching off waits until the lane's current customer has been served. The lane then gets
//! no customers until [`WARM_UP`] after it is switched on again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::{OwnedRwLockReadGuard, OwnedRwLockWriteGuard, RwLock, watch};
use tokio::time::{sleep, sleep_until, timeout};

use crate::store::{CrashKind, LaneSlot, Store};

/// The time from switching a lane on until its first customer.
pub const WARM_UP: Duration = Duration::from_secs(10);
/// The time from the last receipt until the cashier has reached the wall switch.
const REACH_SWITCH: Duration = Duration::from_secs(1);
/// The time that the staff spends on the Z report and the cash after End of day.
const PUT_CASH_AWAY: Duration = Duration::from_secs(5);
/// How long the staff waits for a lane's last customer.
const LAST_CUSTOMER_MAX: Duration = Duration::from_secs(300);

/// Tracks which lanes are open for business.
#[derive(Default)]
pub struct Switches {
    /// One lock per lane name. The people who use a lane hold its read lock, and a closed lane is write-locked.
    locks: Mutex<BTreeMap<String, Arc<RwLock<()>>>>,
    is_night: watch::Sender<bool>,
    /// The names of the lanes whose cashiers have been asked to perform End of day.
    ending_day: watch::Sender<BTreeSet<String>>,
}

impl Switches {
    fn lock_of(&self, slot: &LaneSlot) -> Arc<RwLock<()>> {
        let mut locks = self.locks.lock();
        locks.entry(slot.name.clone()).or_default().clone()
    }

    /// Waits until a lane is open, and keeps it open until the guard is dropped.
    pub async fn use_lane(&self, slot: &LaneSlot) -> OwnedRwLockReadGuard<()> {
        self.lock_of(slot).read_owned().await
    }

    /// Like [`Switches::use_lane`], but returns `None` if the lane is closed or about to close.
    pub fn try_use_lane(&self, slot: &LaneSlot) -> Option<OwnedRwLockReadGuard<()>> {
        self.lock_of(slot).try_read_owned().ok()
    }

    /// Completes once the lane's cashier has been asked to perform End of day.
    pub async fn end_of_day_requested(&self, slot: &LaneSlot) {
        let mut ending = self.ending_day.subscribe();
        drop(ending.wait_for(|names| names.contains(&slot.name)).await);
    }

    pub fn finish_end_of_day(&self, slot: &LaneSlot) {
        self.ending_day
            .send_if_modified(|names| names.remove(&slot.name));
    }

    /// Sleeps until `morning`. Every lane must be off, because the monitor sleeps too.
    pub async fn pass_night(&self, morning: tokio::time::Instant) {
        // Let the monitor see that the last lane is off.
        sleep(Duration::from_secs(1)).await;
        self.is_night.send_replace(true);
        sleep_until(morning).await;
        self.is_night.send_replace(false);
    }

    pub async fn wait_for_day(&self) {
        drop(self.is_night.subscribe().wait_for(|night| !night).await);
    }
}

/// A lane that takes no customers.
pub struct ClosedLane {
    store: Arc<Store>,
    pub slot: Arc<LaneSlot>,
    /// `None` if the cashier could not finish the last sale.
    guard: Option<OwnedRwLockWriteGuard<()>>,
}

impl ClosedLane {
    /// Turns away new customers, and waits until the current one has been served. The lane keeps running.
    pub async fn close(store: Arc<Store>, slot: Arc<LaneSlot>) -> ClosedLane {
        let guard = timeout(
            LAST_CUSTOMER_MAX,
            store.switches.lock_of(&slot).write_owned(),
        )
        .await;
        let guard = guard.ok();
        ClosedLane { store, slot, guard }
    }

    /// Has the cashier perform End of day, and waits until the staff is ready to switch the lane off.
    pub async fn end_day(&self) {
        let switches = &self.store.switches;
        let name = &self.slot.name;
        self.store.timeline.record_event(name, "ends its day");

        let mut ending = switches.ending_day.subscribe();
        switches
            .ending_day
            .send_if_modified(|names| names.insert(name.clone()));
        drop(
            timeout(
                LAST_CUSTOMER_MAX,
                ending.wait_for(|names| !names.contains(name)),
            )
            .await,
        );
        switches.finish_end_of_day(&self.slot);

        sleep(PUT_CASH_AWAY).await;
    }

    /// Shuts the lane down cleanly, or cuts its power if `at_wall` is set.
    pub async fn switch_off(&self, at_wall: bool) {
        if at_wall {
            sleep(REACH_SWITCH).await;
            self.store.kill_lane(&self.slot, CrashKind::PowerCut);
        } else {
            self.store.close_lane(&self.slot).await;
        }
    }

    /// Starts the lane. Its customers return after [`WARM_UP`].
    pub async fn switch_on(self) {
        self.store.start_lane(&self.slot).await;
        providers::spawn(async move {
            sleep(WARM_UP).await;
            drop(self.guard);
        });
    }
}
