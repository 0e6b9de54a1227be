//! A fault in which a lane restarts from an older copy of its disk.
//!
//! The copy is taken when the fault starts, and may miss whatever the other faults cause. It is restored once those
//! are over and the lane's journal is safe elsewhere, so nothing may be lost. The faults with clones cover a copy
//! that finds nobody to ask.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use ledger::{ExceptionKind, LaneId, StoreView};
use tokio::time::{Instant, sleep, sleep_until};

use super::FaultDriver;
use super::members::REPLACEMENT_TIMEOUT;
use super::recovery::wait_until;
use crate::checks::{Check, Excuse, LostLane, unsettled_reason};
use crate::disk::SimDevice;
use crate::fixtures;
use crate::store::{CrashKind, LaneSlot, SimProcess};
use crate::switches::ClosedLane;

const GOSSIP_TIME: Duration = Duration::from_secs(3);
const RESTORING_TIME: Duration = Duration::from_secs(1);
/// How long the store stays open afterward, to show that no receipt number is reused.
const SELLING_TIME: Duration = Duration::from_secs(4);

impl FaultDriver {
    pub(super) async fn restore_older_copy(&mut self, end: Instant) {
        let Some((mut slot, process)) = self.pick_target() else {
            return;
        };
        let store = self.store.clone();
        let lane = process.lane.identity().lane;
        let written = |process: &SimProcess| process.lane.journal().head(lane).next_seq - 1;
        let image = self.take_image(&slot);
        let copied = written(&process);
        let mut known_peers = store.slots();
        known_peers.retain(|other| other.peer != slot.peer);
        let was_alone = known_peers.is_empty();
        let is_damaged = slot.device.is_corrupted();
        // A peer may still be joining.
        let members = process.lane.read_committed(|it| StoreView::new(it).lanes());
        let was_only_member = was_alone || members.is_ok_and(|lanes| lanes.len() == 1);
        drop(process);
        sleep_until(end).await;
        store.timeline.excuse(Excuse::ContestedIdentity);
        let _alone = store.fault_lock.write().await;
        let closed = ClosedLane::close(store.clone(), slot.clone()).await;
        let is_safe = |process| self.is_safe_elsewhere(&process);
        // A copy that knows none of the store's lanes has to join again, unless its own journal admits one.
        let is_stranded = !was_alone && known_peers.iter().all(|peer| peer.is_gone());
        if is_damaged
            || slot.is_gone()
            || !wait_until(REPLACEMENT_TIMEOUT, || slot.process().is_some_and(is_safe)).await
        {
            return;
        }
        let fault_id = self.record_start(&[&slot], Vec::new());
        // The image may already hold an entry that was being written.
        let is_behind = slot.process().is_some_and(|it| written(&it) > copied + 8);
        let is_offline = was_alone && store.slots().len() == 1 && self.rng.chance_permille(500);
        let former = if is_offline { slot.process() } else { None };
        let former = former.and_then(|it| LostLane::from_rejoin(&slot, lane, &slot, &it));
        let before = slot.process().map(|it| it.lane.raft_status().voters);
        store.kill_lane(&slot, CrashKind::PowerCut);
        sleep(RESTORING_TIME).await;
        if let Some(former) = former {
            slot = store.succeed(&slot, former);
            store.roll_back(&slot, &image, true);
            self.continue_as_new_lane(&slot).await;
        } else if is_stranded {
            store.roll_back(&slot, &image, true);
            store.work.provoke(ExceptionKind::CaughtUp);
            store.start_lane(&slot).await;
            if self.rejoin_if_asked(&slot, lane).await {
                self.retire_lane(lane).await;
            } else {
                self.wait_until_connected(&slot, before).await;
                drop(closed);
            }
        } else {
            if was_only_member {
                store.allow_own_epoch(&slot);
            }
            // A lane that suspects nothing does not wait long enough for a distant head office.
            store.roll_back(&slot, &image, was_alone || self.rng.chance_permille(500));
            store.work.provoke(ExceptionKind::CaughtUp);
            store.start_lane(&slot).await;
            self.wait_until_connected(&slot, before).await;
            drop(closed);
            if is_behind {
                self.expect_exception(&slot, ExceptionKind::CaughtUp).await;
            }
        }
        store.timeline.end_fault(fault_id);
        sleep(SELLING_TIME).await;
    }

    /// Copies a running lane's files, with or without the data that is not durable yet.
    fn take_image(&mut self, slot: &LaneSlot) -> SimDevice {
        let image = slot.device.copy_files(self.rng.fork("image"));
        if self.rng.fork("only durable data").chance_permille(500) {
            image.clone_from_device(&slot.device);
        }
        image
    }

    /// Returns whether the lane's disk holds nothing that a rollback would lose.
    fn is_safe_elsewhere(&self, process: &SimProcess) -> bool {
        let store = &self.store;
        let lane = process.lane.identity().lane;
        let written = |process: &SimProcess| process.lane.journal().head(lane).next_seq - 1;
        let last = written(process);
        store.office.acknowledged_of_lane(lane) >= last
            && store
                .running_lanes()
                .iter()
                .all(|(_, peer)| written(peer) >= last)
            && process.lane.working_register().cards.uncharged.is_empty()
            && store.unfinished_receipt().is_none()
    }

    /// Checks that a copy that knows none of the store's lanes either connects to one or asks to join again.
    /// Returns whether it had to join again.
    async fn rejoin_if_asked(&mut self, slot: &Arc<LaneSlot>, lane: LaneId) -> bool {
        let has_peer = || {
            let process = slot.process();
            process.is_some_and(|it| !it.lane.providers().network.connected_peers().is_empty())
        };
        let is_decided = || has_peer() || slot.shows_unknown_peers();
        let wrong = (!wait_until(REPLACEMENT_TIMEOUT, is_decided).await)
            .then(|| "knows none of the store's lanes, but does not say so".to_owned());
        self.store
            .timeline
            .judge(Check::Recovers, &slot.name, wrong);
        if has_peer() {
            return false;
        }
        self.join_as_new_lane(slot, lane).await;
        true
    }

    /// Waits until the lane knows again what its cashier remembers, such as new customers. `before` holds
    /// the voters before the rollback.
    async fn wait_until_connected(&mut self, slot: &LaneSlot, before: Option<BTreeSet<u64>>) {
        let is_connected = || {
            let raft = slot
                .process()
                .map(|it| it.lane.raft_status())
                .unwrap_or_default();
            // A voter that has forgotten who votes has lost its log, even if it cannot tell.
            if !raft.has_quorum
                && before
                    .as_ref()
                    .is_some_and(|it| it.contains(&raft.me) && *it != raft.voters)
            {
                self.store.observe_lost_log(slot);
            }
            raft.has_quorum
        };
        // The copy may be waiting for a lane that has been retired since.
        if !wait_until(REPLACEMENT_TIMEOUT / 5, is_connected).await
            && !self.store.lost_lanes().is_empty()
        {
            self.continue_where_waiting().await;
        }
        sleep(GOSSIP_TIME).await;
    }

    /// Starts the only lane without head office. Once the old journal is back, a manager settles the exception.
    async fn continue_as_new_lane(&self, slot: &Arc<LaneSlot>) {
        let store = &self.store;
        store.work.provoke(ExceptionKind::Restored);
        store.office.cut_wan();
        store.start_lane(slot).await;
        store.office.restore_wan();
        let number = self.expect_exception(slot, ExceptionKind::Restored).await;
        wait_until(REPLACEMENT_TIMEOUT, || unsettled_reason(store).is_none()).await;
        if let Some((number, process)) = number.zip(slot.process()) {
            let settle = async move |lane: lane::Lane| {
                let manager = fixtures::MANAGER_ID.to_owned();
                lane.settle_exception(manager, number, "no sale is missing", false)
                    .await
            };
            // If this fails, the cashier reports the refusals that follow.
            drop(process.run_in_process(settle).await);
        }
        drop(self.joined.send(slot.clone()));
    }

    /// Waits for an exception that the store must raise, and returns its number.
    async fn expect_exception(&self, slot: &LaneSlot, kind: ExceptionKind) -> Option<u64> {
        let find = || {
            let all = slot
                .process()?
                .lane
                .read_committed(|tables| StoreView::new(tables).exception_list());
            Some(all.ok()?.iter().find(|it| it.kind == kind)?.number)
        };
        let is_raised = wait_until(REPLACEMENT_TIMEOUT, || find().is_some()).await;
        let wrong =
            (!is_raised).then(|| format!("ran from an older copy, but {kind:?} was not raised"));
        self.store
            .timeline
            .judge(Check::Reported, &slot.name, wrong);
        find()
    }
}
