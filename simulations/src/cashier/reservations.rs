//! Handles refusals caused by a missing reservation, and checks that each refusal was justified.

use std::time::Duration;

use api::CommandOutput;
use model::{Command, PricingCommand, Receipt, Refusal};
use tokio::time::sleep;

use super::SimCashier;
use super::requests::approve_risk;
use crate::checks::Check;
use crate::cost::StoreRequest;
use crate::customers::JournalPosition;

/// The delay before retrying a command whose reservation is not yet confirmed.
const RETRY_DELAY: Duration = Duration::from_millis(300);
/// How long a manager takes to come to the lane on a normal day, in milliseconds.
const MANAGER_ARRIVES_MS: (u64, u64) = (3_000, 12_000);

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
            | Refusal::LanesMissing { .. }
            | Refusal::CouponUnconfirmed { .. }
            | Refusal::OtherStoreUnreachable { .. }
    )
}

impl SimCashier {
    /// Sends a command that may need a reservation. Depending on the refusal, this retries the command or
    /// asks a manager to accept the offline risk.
    pub(super) async fn request_with_reservation(
        &mut self,
        command: &Command,
    ) -> Result<CommandOutput, Refusal> {
        let request = self.store_request(command);
        // If the cart spends nothing else, only an offer can need a reservation.
        let kind = request.unwrap_or(StoreRequest::Offer);
        let mut response = self.send_until_confirmed(command).await;
        if let Err(refusal) = &response {
            self.check_refusal_after_night(command, refusal);
        }
        if request.is_some() {
            response = Box::pin(self.follow_remedy(command, response)).await;
        }
        if let Err(refusal @ Refusal::RiskNeeded { .. }) = &response {
            self.check_outage_is_real(command, refusal);
            self.store.record_approval(&self.slot, kind, refusal);
            self.pause(MANAGER_ARRIVES_MS).await;
            response = self.send_until_confirmed(&approve_risk(command)).await;
        }
        if request.is_some() {
            self.store.cost.record_request();
        }
        if let Err(refusal) = &response
            && lacks_reservation(refusal)
        {
            if is_unconfirmed(refusal) {
                self.check_outage_is_real(command, refusal);
            }
            if is_unconfirmed(refusal) || self.is_held_by_absent_lane(refusal) {
                self.store.record_refusal(&self.slot, kind, refusal);
            } else {
                self.slot.record_event(format!("refuses: {refusal}"));
            }
        }
        response
    }

    /// Sends a command, and tries twice more if the lane asks the cashier to.
    pub(super) async fn send_until_confirmed(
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
        response
    }

    /// Removes the cart's returns and coupons after the lane has refused them.
    pub(super) async fn remove_refused_lines(&mut self) {
        self.void_returns().await;
        for _ in 0..self.coupons {
            self.expect_ok(PricingCommand::VoidCoupon { number: 1 })
                .await;
        }
    }

    /// Records the limited promotions redeemed on a receipt and checks their limits.
    pub(super) fn record_redemptions(&self, receipt: &Receipt, place: JournalPosition) {
        let store = &self.store;
        if store.scenario.limited_promotions {
            let held = &self.heads_at_payment;
            let wrong = store
                .redemptions
                .record_receipt(receipt, place, held, &store.customers);
            self.slot.judge(Check::Limits, wrong);
        }
    }
}
