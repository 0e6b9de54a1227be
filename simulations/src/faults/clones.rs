//! Faults in which a second machine runs a clone of a lane's disk. Both machines stay in the store, so at least one
//! of them must become a new lane.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep, sleep_until};

use super::bit_rot::wait_for_repair;
use super::members::REPLACEMENT_TIMEOUT;
use super::recovery::wait_until;
use super::{FaultDriver, LANES_MAX, links_between};
use crate::checks::Check;
use crate::scenario::Range;
use crate::store::{CrashKind, LaneSlot};

/// How long two machines that reach the store may run as one lane.
const DETECTION_TIMEOUT: Duration = Duration::from_secs(10);
/// The same in a store with one lane, where only head office can tell them. It first waits for a peer's word.
const LONE_DETECTION_TIMEOUT: Duration = Duration::from_secs(30);
/// How long it takes to set up a machine, in milliseconds.
const SETUP_MS: Range = (0, 1_500);
/// How long a fault waits for a card payment to interrupt.
const CARD_PAYMENT_TIMEOUT: Duration = Duration::from_secs(20);
/// How long the lanes may take to exchange their customers and to notice a fork, once they are connected.
const GOSSIP_TIME: Duration = Duration::from_secs(3);

impl FaultDriver {
    fn pick_original(&mut self) -> Option<Arc<LaneSlot>> {
        let (slot, _) = self.pick_target()?;
        self.can_be_cloned(&slot).then_some(slot)
    }

    fn can_be_cloned(&self, slot: &LaneSlot) -> bool {
        let lanes = self.store.slots().len();
        // Nobody could ever tell the two machines apart.
        let is_unwatched = lanes == 1 && self.store.scenario.standalone;
        slot.process().is_some() && !slot.has_twin() && lanes < LANES_MAX && !is_unwatched
    }

    fn create_clone(&self, original: &LaneSlot) -> Arc<LaneSlot> {
        let copy = self
            .store
            .create_clone(original, self.spec.new_hardware == Some(true));
        if original.device.lock().has_rot {
            copy.device.set_corrupted(true);
            let copy = copy.clone();
            providers::spawn(async move { wait_for_repair(&copy).await });
        }
        copy
    }

    /// Starts a clone and its cashier.
    async fn start_clone(&mut self, copy: &Arc<LaneSlot>) {
        sleep(self.rng.millis(SETUP_MS)).await;
        self.store.start_lane(copy).await;
        // The receiver is gone once the store has closed.
        drop(self.joined.send(copy.clone()));
    }

    /// Starts a second machine with a clone of a lane's disk, alongside the original.
    pub(super) async fn inject_cloned_disk(&mut self, end: Instant) {
        let Some(slot) = self.pick_original() else {
            return;
        };
        let fault_id = self.record_start(&[&slot]);

        let copy = self.create_clone(&slot);
        self.start_clone(&copy).await;
        self.expect_separation(&slot, &copy).await;

        sleep_until(end).await;
        self.record_end(fault_id);
    }

    /// Like `inject_cloned_disk`, but the clone reaches neither the store nor head office until `end`.
    pub(super) async fn inject_offline_clone(&mut self, end: Instant) {
        let Some(slot) = self.pick_original() else {
            return;
        };
        let store = self.store.clone();
        let fault_id = self.record_start(&[&slot]);

        let copy = self.create_clone(&slot);
        let mut side = vec![copy.location.clone()];
        if let Some(companion) = self.spec.companion.and_then(|number| store.slot(number))
            && companion.name != slot.name
        {
            side.push(companion.location.clone());
        }
        let mut others = store.locations();
        others.retain(|peer| !side.contains(peer));
        let cuts = Vec::from_iter(side.iter().flat_map(|it| links_between(it, &others)));
        store.fabric.cut_all(&cuts);
        store.office.cut_wan_at(&copy.location);

        self.start_clone(&copy).await;
        sleep_until(end).await;
        // A lane that restarts during a payment contacts its peers first, so the clone never finishes it.
        if self.wait_for_card_payment(&copy).await {
            store.kill_lane(&copy, CrashKind::Killed);
            store.start_lane(&copy).await;
        }

        store.fabric.heal_all(&cuts);
        store.office.restore_wan_at(&copy.location);
        copy.record_event("is no longer partitioned");
        store.repeat_announcements();

        self.expect_separation(&slot, &copy).await;
        self.record_end(fault_id);
    }

    /// Takes down a lane's machine and runs a spare from an image of its disk until `end`. The original then returns
    /// while the spare is off, and the spare is set up as another register.
    pub(super) async fn inject_spare_machine(&mut self, end: Instant) {
        let Some(slot) = self.pick_original() else {
            return;
        };
        let began = Instant::now();
        self.wait_for_card_payment(&slot).await;
        if !self.can_be_cloned(&slot) {
            return;
        }
        let end = end + began.elapsed();
        let fault_id = self.record_start(&[&slot]);

        let crash_kind = *self.rng.pick(&[CrashKind::Killed, CrashKind::PowerCut]);
        self.store.kill_lane(&slot, crash_kind);
        slot.set_away(true);
        let spare = self.create_clone(&slot);
        self.start_clone(&spare).await;

        sleep_until(end).await;
        self.wait_for_card_payment(&spare).await;
        self.store.close_lane(&spare).await;
        slot.set_away(false);
        self.store.start_lane(&slot).await;

        sleep(self.rng.millis(SETUP_MS)).await;
        self.store.start_lane(&spare).await;
        self.expect_separation(&slot, &spare).await;
        self.record_end(fault_id);
    }

    /// If the scenario uses cards, waits for a while for a card payment to be in flight at this machine, so
    /// that the next step interrupts it. Returns whether there is one.
    async fn wait_for_card_payment(&self, slot: &LaneSlot) -> bool {
        let is_paying = || slot.process().is_some_and(|it| it.awaits_terminal());
        self.store.scenario.all_tenders && wait_until(CARD_PAYMENT_TIMEOUT, is_paying).await
    }

    /// Checks that two machines soon stop running as one lane, and waits until both have their place in the store.
    async fn expect_separation(&self, original: &LaneSlot, copy: &LaneSlot) {
        let began = Instant::now();
        let limit = if self.store.slots().len() == 2 {
            LONE_DETECTION_TIMEOUT
        } else {
            DETECTION_TIMEOUT
        };

        let are_separate = wait_until(limit, || original.lane() != copy.lane()).await;
        if !self.was_disturbed_since(began) {
            copy.require(Check::Recovers, are_separate, || {
                format!("it still runs as {} after {limit:?}", original.name)
            });
        }

        self.wait_for_identities(&[original, copy]).await;
    }

    /// Waits until each machine commits as a lane of its own. From then on, it has no reason to doubt its identity.
    /// If that never happens, the store does not settle.
    pub(super) async fn wait_for_identities(&self, machines: &[&LaneSlot]) {
        let is_connected = |slot: &LaneSlot| {
            slot.process()
                .is_some_and(|it| it.view().status.mode == api::Mode::Connected)
        };
        let mut unsettled_at = Instant::now();
        let has_settled = || {
            if self.store.unsettled_identity().is_some()
                || !machines.iter().copied().all(is_connected)
            {
                unsettled_at = Instant::now();
            }
            unsettled_at.elapsed() >= GOSSIP_TIME
        };

        if wait_until(REPLACEMENT_TIMEOUT, has_settled).await {
            for slot in machines {
                slot.set_has_twin(false);
            }
        }
    }
}
