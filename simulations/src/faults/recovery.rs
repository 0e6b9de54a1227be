//! A fault in which the store loses its majority, a manager continues without it, and the lost lanes return.

use std::sync::Arc;
use std::time::Duration;

use api::Mode;
use ledger::Epoch;
use tokio::time::{Instant, sleep, sleep_until};

use super::FaultDriver;
use super::members::POLL_INTERVAL;
use crate::checks::Check;
use crate::scenario::Range;
use crate::store::{LaneSlot, RunningLane, SimProcess};

/// How long the surviving lane may take to name the registers that it is waiting for.
const NOTICE_TIMEOUT: Duration = Duration::from_secs(10);
/// The delay between that notice and the manager's decision, in milliseconds.
const DECISION_DELAY_MS: Range = (0, 3_000);
/// How long a returning lane may take to join the new epoch.
const RETURN_TIMEOUT: Duration = Duration::from_secs(40);
/// The probability that a lane is left running, if the store would lose its quorum even with that lane up.
const SPARED_PERMILLE: u64 = 400;

impl FaultDriver {
    /// Kills enough voters that the store loses its quorum, then has a manager continue without them. At `end`
    /// those lanes return, and must join the new epoch by themselves.
    pub(super) async fn inject_majority_loss(&mut self, end: Instant) {
        // A lane that has just joined has no copy of the store to continue with.
        let has_store = |(_, it): &RunningLane| it.view().status.book_version > 0;
        wait_until(NOTICE_TIMEOUT, || {
            self.store.running_lanes().iter().all(has_store)
        })
        .await;
        let began = Instant::now();
        let Some(((survivor, process), others)) = self.pick_survivor() else {
            return;
        };
        let hit: Vec<&LaneSlot> = others.iter().map(|(slot, _)| slot.as_ref()).collect();
        let fault_id = self.record_start(&hit);
        self.store.timeline.record_judged(Check::Recovers, 1);
        self.lose_majority(&survivor, &others);
        if !wait_until(NOTICE_TIMEOUT, || {
            !process.view().status.waiting_for.is_empty()
        })
        .await
            && !self.was_disturbed_since(began)
        {
            survivor.record_violation(Check::Recovers, "does not say which register to switch on");
        }
        sleep(self.rng.millis(DECISION_DELAY_MS)).await;
        let continues =
            self.store.continue_on(&process).await && process.lane.store.raft_status().has_quorum;
        if !continues && !self.was_disturbed_since(began) {
            survivor.record_violation(Check::Recovers, "cannot continue without the lost lanes");
        }
        let epoch = Epoch::of(process.view().status.applied_index);
        sleep_until(end).await;
        for (slot, _) in &others {
            self.store.start_lane(slot).await;
        }
        for (slot, _) in &others {
            let has_joined = || {
                let status = slot.process().map(|it| it.view().status.clone());
                slot.is_gone()
                    || status.is_some_and(|status| {
                        status.mode == Mode::Connected && Epoch::of(status.applied_index) >= epoch
                    })
            };
            if !wait_until(RETURN_TIMEOUT, has_joined).await {
                slot.record_violation(
                    Check::Recovers,
                    format!("returned, but did not join epoch {epoch}"),
                );
            }
        }
        self.record_end(fault_id);
    }

    /// Has a manager continue on a random lane that is waiting for absent lanes, if there is one.
    pub(super) async fn continue_where_waiting(&mut self) {
        let mut waiting = self.store.running_lanes();
        waiting.retain(|(_, process)| !process.view().status.waiting_for.is_empty());
        self.rng.shuffle(&mut waiting);
        if let Some((slot, process)) = waiting.first() {
            let fault_id = self.record_start(&[slot]);
            self.store.continue_on(process).await;
            self.record_end(fault_id);
        }
    }

    /// Picks the lane on which to recover the store. Returns that lane and a list of all the others.
    fn pick_survivor(&mut self) -> Option<(RunningLane, Vec<RunningLane>)> {
        let mut survivor = self.pick_target()?;
        let mut others = self.store.running_lanes();
        others.retain(|(slot, _)| !Arc::ptr_eq(slot, &survivor.0));
        self.rng.shuffle(&mut others);
        // The only voter of a small store is a majority by itself.
        let raft = survivor.1.lane.store.raft_status();
        if raft.voters.iter().eq([&raft.me]) {
            std::mem::swap(&mut survivor, others.first_mut()?);
        }
        (!others.is_empty()).then_some((survivor, others))
    }

    /// Kills enough lanes that the store loses its quorum, plus a random subset of the rest.
    fn lose_majority(&mut self, survivor: &LaneSlot, others: &[RunningLane]) {
        let voters = others[0].1.lane.store.raft_status().voters;
        let votes = |process: &SimProcess| voters.contains(&process.node());
        let mut left = usize::from(survivor.process().is_some_and(|process| votes(&process)));
        for (slot, process) in others {
            let stays = left + usize::from(votes(process));
            if stays <= voters.len() / 2 && self.rng.chance_permille(SPARED_PERMILLE) {
                left = stays;
                continue;
            }
            let crash_kind = self.pick_crash_kind();
            self.store.kill_lane(slot, crash_kind);
        }
    }
}

/// Polls a condition and returns whether it became true within `limit`.
pub(super) async fn wait_until(limit: Duration, mut holds: impl FnMut() -> bool) -> bool {
    let deadline = Instant::now() + limit;
    while Instant::now() < deadline {
        if holds() {
            return true;
        }
        sleep(POLL_INTERVAL).await;
    }
    false
}
