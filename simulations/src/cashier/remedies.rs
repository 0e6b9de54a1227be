//! Checks what a cashier gets once the lanes that are on can talk: a good card or refund pays, or the screen names a
//! remedy. The manager follows that remedy, and it must work.

use std::time::Duration;

use api::CommandOutput;
use model::{Command, Refusal};

use super::SimCashier;
use crate::checks::Check;
use crate::scenario::FaultKind;
use crate::store::SimProcess;

/// How long a store may take to work again or to name a remedy, after anything has changed in it.
const SERVICE_TIME: Duration = Duration::from_secs(20);

/// Whether a refusal blames the other lanes.
fn blames_store(refusal: &Refusal) -> bool {
    matches!(
        refusal,
        Refusal::NotConfirmed { .. }
            | Refusal::Offline { .. }
            | Refusal::RiskNeeded { .. }
            | Refusal::RiskLimit { .. }
            | Refusal::LanesMissing { .. }
    )
}

impl SimCashier {
    /// Returns this lane's process if the lanes that are on have been able to talk for [`SERVICE_TIME`], and nothing
    /// has started or ended since.
    fn steady_process(&self) -> Option<SimProcess> {
        let store = &self.store;
        let since_ms = store
            .timeline
            .elapsed_ms()
            .checked_sub(SERVICE_TIME.as_millis() as u64)?;

        // These faults slow a lane down by an amount that has no bound.
        let is_erratic = |kind: &str| {
            [FaultKind::SlowDisk, FaultKind::DiskErrors]
                .iter()
                .any(|it| it.name() == kind)
        };
        let mut faults = store.timeline.faults_within(SERVICE_TIME).into_iter();
        let is_steady =
            faults.all(|it| it.from_ms <= since_ms && it.to_ms.is_none() && !is_erratic(&it.kind));

        let can_talk =
            store.fabric.cuts_within(SERVICE_TIME).is_empty() && !store.fabric.has_degraded_link();
        let mut lanes = store.running_lanes().into_iter();
        let are_ready = lanes.all(|(slot, _)| slot.is_open_for(SERVICE_TIME) && !slot.has_twin());

        let is_judged = is_steady && can_talk && are_ready && !self.slot.may_be_stopped();
        if is_judged { self.slot.process() } else { None }
    }

    /// Returns the response to `command` after the manager has followed the screen's remedy for `response`.
    pub(super) async fn follow_remedy(
        &mut self,
        command: &Command,
        response: Result<CommandOutput, Refusal>,
    ) -> Result<CommandOutput, Refusal> {
        let Some(process) = self.steady_process() else {
            return response;
        };
        let refusal = match &response {
            Err(refusal) if blames_store(refusal) => refusal,
            _ => {
                self.store
                    .timeline
                    .record_judged(Check::PaysOrNamesRemedy, 1);
                return response;
            }
        };

        // The first decision makes the store work at a capped risk, and the second one ends that.
        let mut refusal = refusal.clone();
        for _ in 0..2 {
            let is_capped = matches!(refusal, Refusal::LanesMissing { .. });
            let is_followed = if is_capped {
                self.store.lift_limit(&process).await
            } else {
                !process.view().status.waiting_for.is_empty()
                    && self.store.continue_on(&process).await
            };
            self.slot
                .record_event(format!("a manager follows the remedy for: {refusal}"));

            // Another lane's manager may have been faster.
            let response = self.send_until_confirmed(command).await;
            match response {
                Err(next) if blames_store(&next) => {
                    let is_progress =
                        is_followed && !is_capped && matches!(next, Refusal::LanesMissing { .. });
                    refusal = next;
                    if !is_progress {
                        break;
                    }
                }
                _ => {
                    self.store
                        .timeline
                        .record_judged(Check::PaysOrNamesRemedy, 1);
                    return response;
                }
            }
        }

        if self.steady_process().is_some() {
            let status = process.view().status.clone();
            let message = format!(
                "no remedy helped with \"{refusal}\"; the lane is {}, and waits for {:?}",
                status.mode, status.waiting_for
            );
            self.report_violation(Check::PaysOrNamesRemedy, message);
        }
        Err(refusal)
    }
}
