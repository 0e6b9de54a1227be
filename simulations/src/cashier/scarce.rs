//! What a cashier does when a lane cannot give something scarce, and whether the lane had a reason.

use std::time::Duration;

use api::Done;
use sale::{Command, Receipt, Refusal};
use tokio::time::sleep;

use super::SimCashier;
use super::asking::approved;
use crate::checks::Check;
use crate::customers::JournalPosition;
use crate::goods;

/// Before the cashier tries again what the other lanes have not confirmed yet.
const AGAIN_AFTER: Duration = Duration::from_millis(300);
/// How long after a fault lanes may still be finding each other.
const MENDS_WITHIN_MS: u64 = 30_000;

/// Whether a refusal says that the lane lacks a right.
pub(super) fn lacks_right(refusal: &Refusal) -> bool {
    is_unconfirmed(refusal)
        || matches!(refusal, Refusal::InUse { .. } | Refusal::InUseOnSlip { .. })
}

fn is_unconfirmed(refusal: &Refusal) -> bool {
    matches!(
        refusal,
        Refusal::NotConfirmed { .. }
            | Refusal::CutOff { .. }
            | Refusal::RiskNeeded { .. }
            | Refusal::RiskLimit { .. }
            | Refusal::CouponUnconfirmed { .. }
    )
}

impl SimCashier {
    /// Asks for something that may need a right, and follows the hints.
    pub(super) async fn ask_for_scarce(&mut self, command: &Command) -> Result<Done, Refusal> {
        let mut answer = self.ask(command.clone()).await;
        for _ in 0..2 {
            if let Err(Refusal::NotConfirmed { .. }) = answer {
                sleep(AGAIN_AFTER).await;
                answer = self.ask(command.clone()).await;
            }
        }
        if let Err(Refusal::RiskNeeded { .. }) = answer
            && self.store.scenario.takes_risks
        {
            let at_risk = Command::AtRisk {
                command: Box::new(command.clone()),
                reason: "a regular".to_owned(),
            };
            answer = self.ask(approved(goods::MANAGER, at_risk)).await;
        }
        if let Err(refusal) = &answer
            && lacks_right(refusal)
        {
            self.store
                .timeline
                .note(&self.slot.name, format!("refuses: {refusal}"));
            let is_whole = !self.store.timeline.was_struck_within(MENDS_WITHIN_MS)
                && self.store.gone().is_empty()
                && self.store.copies_met().is_empty();
            if is_whole && is_unconfirmed(refusal) {
                self.refused(command, refusal);
            }
        }
        answer
    }

    /// The customer takes back the goods and coupons that the lane cannot accept.
    pub(super) async fn does_without(&mut self) {
        self.give_goods_back().await;
        for _ in 0..self.coupons {
            self.must(Command::VoidCoupon { number: 1 }).await;
        }
    }

    /// The lane has given what this receipt says.
    pub(super) fn was_given(&self, receipt: &Receipt, place: JournalPosition) {
        let store = &self.store;
        if store.scenario.limited_promotions && !self.slot.is_apart() {
            let held = &self.held_at_paying;
            let wrong = store.given.add(receipt, place, held, &store.customers);
            self.wrong_if(Check::Limits, wrong);
        }
    }
}
