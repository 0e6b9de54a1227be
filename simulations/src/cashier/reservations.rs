//! Handles refusals caused by a missing reservation, and checks that each refusal was justified.

use std::time::Duration;

use api::CommandOutput;
use model::{Command, PricingCommand, Receipt, Refusal, SessionCommand};
use tokio::time::sleep;

use super::SimCashier;
use super::requests::with_approval;
use crate::checks::Check;
use crate::customers::JournalPosition;
use crate::fixtures;

/// The delay before retrying a command whose reservation is not yet confirmed.
const RETRY_DELAY: Duration = Duration::from_millis(300);
/// How long lanes may take to reconnect after a fault.
const RECOVERY_MS: u64 = 30_000;

/// Returns whether a refusal means that the lane lacks a reservation.
pub(super) fn lacks_reservation(refusal: &Refusal) -> bool {
    is_unconfirmed(refusal)
        || matches!(
            refusal,
            Refusal::InUse { .. } | Refusal::InUseBySuspendedSale { .. }
        )
}

fn is_unconfirmed(refusal: &Refusal) -> bool {
    matches!(
        refusal,
        Refusal::NotConfirmed { .. }
            | Refusal::Offline { .. }
            | Refusal::RiskNeeded { .. }
            | Refusal::RiskLimit { .. }
            | Refusal::CouponUnconfirmed { .. }
    )
}

impl SimCashier {
    /// Sends a command that may need a reservation. Depending on the refusal, this retries the command or
    /// asks a manager to accept the offline risk.
    pub(super) async fn request_with_reservation(
        &mut self,
        command: &Command,
    ) -> Result<CommandOutput, Refusal> {
        let mut response = self.send_command(command.clone()).await;
        for _ in 0..2 {
            if let Err(Refusal::NotConfirmed { .. }) = response {
                sleep(RETRY_DELAY).await;
                response = self.send_command(command.clone()).await;
            }
        }
        if let Err(Refusal::RiskNeeded { .. }) = response
            && self.store.scenario.allows_offline_risk
        {
            let at_risk = Command::Session(SessionCommand::AtRisk {
                command: Box::new(command.clone()),
                reason: "a regular".to_owned(),
            });
            response = self
                .send_command(with_approval(fixtures::MANAGER_ID, at_risk))
                .await;
        }
        if let Err(refusal) = &response
            && lacks_reservation(refusal)
        {
            self.store
                .timeline
                .record_event(&self.slot.name, format!("refuses: {refusal}"));
            let is_healthy = !self.store.timeline.had_fault_within_ms(RECOVERY_MS)
                && self.store.lost_lanes().is_empty()
                && self.store.clone_statuses().is_empty();
            if is_healthy && is_unconfirmed(refusal) {
                self.report_refusal(command, refusal);
            }
        }
        response
    }

    /// Removes the cart's returns and coupons after the lane has refused them.
    pub(super) async fn remove_refused_lines(&mut self) {
        self.void_returns().await;
        for _ in 0..self.coupons {
            self.expect_ok(Command::Pricing(PricingCommand::VoidCoupon { number: 1 }))
                .await;
        }
    }

    /// Records the limited promotions redeemed on a receipt and checks their limits.
    pub(super) fn record_redemptions(&self, receipt: &Receipt, place: JournalPosition) {
        let store = &self.store;
        if store.scenario.limited_promotions && !self.slot.is_superseded() {
            let held = &self.heads_at_payment;
            let wrong = store
                .redemptions
                .record_receipt(receipt, place, held, &store.customers);
            self.report_if_some(Check::Limits, wrong);
        }
    }
}
