//! A fault in which the store loses its majority, recovers on one lane, and later readmits the others.

use std::sync::Arc;
use std::time::Duration;

use lane::RecoverySurvey;
use tokio::time::{Instant, sleep, sleep_until};

use super::FaultDriver;
use super::members::{POLL_INTERVAL, REPLACEMENT_TIMEOUT, RETRY_DELAY};
use crate::checks::Check;
use crate::scenario::Range;
use crate::store::{CrashKind, LaneSlot, SimProcess};

/// The delay between the loss and the manager's decision to recover, in milliseconds.
const DECISION_DELAY_MS: Range = (500, 5_000);
/// How long the surviving lane may take to form a quorum by itself.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a returning lane may take to learn that the store recovered without it.
const WARNING_TIMEOUT: Duration = Duration::from_secs(30);
/// Text that the returning lane's warning must contain.
const WARNING_TEXT: &str = "recovered on another register";
/// How long a returning machine keeps running after it shows the warning, in milliseconds.
const OPERATOR_DELAY_MS: Range = (0, 4_000);
/// The probability that a lane is left running, if the store would lose its quorum even with that lane up.
const SPARED_PERMILLE: u64 = 400;

type Running = (Arc<LaneSlot>, SimProcess);

impl FaultDriver {
    /// Kills enough voters that the store loses its quorum, then has a manager recover the store on one lane.
    /// At `end` the other lanes return, learn of the recovery, and rejoin, keeping their sales.
    pub(super) async fn inject_majority_loss(&mut self, end: Instant) {
        let Some((survivor, others)) = self.pick_survivor() else {
            return;
        };
        let hit: Vec<&LaneSlot> = others.iter().map(|(slot, _)| slot.as_ref()).collect();
        let fault_id = self.record_start(&hit, Vec::new());
        self.lose_majority(&survivor, &others);
        sleep(self.random_duration(DECISION_DELAY_MS)).await;
        self.store.close_lane(&survivor).await;
        match self.store.recover_on_lane(&survivor).await {
            Ok(survey) => self.check_survey(&survivor, &survey),
            Err(reason) => self.report_violation(&survivor, format!("recovery failed: {reason}")),
        }
        self.store.start_lane(&survivor).await;
        let leads = |process: &SimProcess| {
            let raft = process.lane.raft_status();
            raft.is_leader && raft.has_quorum
        };
        if !wait_until(RECOVERY_TIMEOUT, || {
            survivor.process().is_some_and(|p| leads(&p))
        })
        .await
        {
            self.report_violation(
                &survivor,
                format!("did not become the leader within {RECOVERY_TIMEOUT:?}"),
            );
        }
        sleep_until(end).await;
        for (slot, _) in &others {
            self.store.start_lane(slot).await;
        }
        for (slot, process) in &others {
            self.readmit(slot, process, &survivor).await;
        }
        self.store.timeline.end_fault(fault_id);
    }

    /// Picks the lane on which to recover the store. Returns that lane and a list of all the others.
    fn pick_survivor(&mut self) -> Option<(Arc<LaneSlot>, Vec<Running>)> {
        let (survivor, _) = self.pick_target()?;
        let mut others = self.store.running_lanes();
        others.retain(|(slot, _)| !Arc::ptr_eq(slot, &survivor));
        self.rng.shuffle(&mut others);
        (!others.is_empty()).then_some((survivor, others))
    }

    /// Kills enough lanes that the store loses its quorum, plus a random subset of the rest.
    fn lose_majority(&mut self, survivor: &LaneSlot, others: &[Running]) {
        let voters = others[0].1.lane.raft_status().voters;
        let votes = |process: &SimProcess| voters.contains(&process.lane.identity().node);
        let mut left = usize::from(survivor.process().is_some_and(|process| votes(&process)));
        for (slot, process) in others {
            let stays = left + usize::from(votes(process));
            if stays <= voters.len() / 2 && self.rng.chance_permille(SPARED_PERMILLE) {
                left = stays;
                continue;
            }
            let crash_kind = if self.rng.chance_permille(500) {
                CrashKind::Killed
            } else {
                CrashKind::PowerCut
            };
            self.store.kill_lane(slot, crash_kind);
        }
    }

    /// Checks that the recovery survey lists every other lane and correctly shows which ones are reachable.
    fn check_survey(&self, survivor: &LaneSlot, survey: &RecoverySurvey) {
        let running = self.store.running_lanes();
        let mut running: Vec<_> = running
            .iter()
            .map(|(_, process)| process.lane.identity().lane)
            .collect();
        let found = survey.others.iter().filter(|lane| lane.reachable);
        let mut found: Vec<_> = found.map(|lane| lane.lane).collect();
        running.sort();
        found.sort();
        let shown = survey.others.len() + 1;
        if found != running || shown != self.store.slots().len() {
            let message = format!(
                "the survey of {shown} lanes shows {found:?} as reachable, but {running:?} are \
             running"
            );
            self.report_violation(survivor, message);
        }
    }

    /// Lets a returning machine sell until it warns that the store recovered without it, then has it rejoin
    /// the store.
    async fn readmit(
        &mut self,
        slot: &Arc<LaneSlot>,
        before: &SimProcess,
        survivor: &Arc<LaneSlot>,
    ) {
        let is_warned = || {
            let process = slot.process();
            process.is_some_and(|process| {
                let view = process.lane.view().borrow().clone();
                view.status
                    .warnings
                    .iter()
                    .any(|warning| warning.contains(WARNING_TEXT))
            })
        };
        if !wait_until(WARNING_TIMEOUT, is_warned).await {
            let message = format!("returned, but showed no warning within {WARNING_TIMEOUT:?}");
            self.report_violation(slot, message);
        }
        sleep(self.random_duration(OPERATOR_DELAY_MS)).await;
        let lane = before.lane.identity().lane;
        self.store.close_lane(slot).await;
        let deadline = Instant::now() + REPLACEMENT_TIMEOUT;
        while Instant::now() < deadline {
            if let Some(process) = survivor.process() {
                let inviter = (survivor.clone(), process);
                if let Some(successor) = self.store.rejoin(slot, lane, &inviter).await {
                    // The receiver is gone once the store has closed.
                    drop(self.joined.send(successor));
                    return;
                }
            }
            sleep(RETRY_DELAY).await;
        }
    }

    fn report_violation(&self, slot: &LaneSlot, message: String) {
        let timeline = &self.store.timeline;
        timeline.record_violation(Check::Recovers, &slot.name, message);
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
