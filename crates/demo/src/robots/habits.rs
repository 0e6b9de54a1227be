//! What robots' shoppers do besides putting goods down and paying.
//!
//! Whatever of it the lane refuses is left out, such as bringing back what is not taken back.

use api::Done;
use baskets::{Habit, ShoppingTrip};
use money::Money;
use sale::{Command, Event, Receipt};

use super::cashier::{AtLane, Broken, receipt_of};
use super::patience::Trouble;

const BROUGHT_BACK: &str = "not as expected";
/// What is taken off for a damaged packing: more than a cashier may give alone.
const DAMAGED_PERCENT: &str = "10";

impl AtLane<'_> {
    /// What happens once everything is rung up; gives the number of the slip where the sale was put aside.
    pub(super) async fn before_paying(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
        lines: &[u32],
    ) -> Result<Option<String>, Broken> {
        match (basket.habit, lines) {
            (Habit::ChangesMind, [_, .., last]) => {
                let void = Command::VoidLine { line: *last };
                self.tried(basket, attempt, "mind", void).await?;
            }
            (Habit::FindsDamage, [.., last]) => {
                let discount = Command::Discount {
                    line: Some(*last),
                    percent: Some(DAMAGED_PERCENT.to_owned()),
                    amount: None,
                    reason: "damaged packing".to_owned(),
                };
                self.tried(basket, attempt, "damage", discount).await?;
            }
            (Habit::SetsAside, [_, ..]) => return self.set_aside(basket, attempt).await,
            (Habit::BringsEmpties, [_, ..]) => self.bring_empties(basket, attempt).await?,
            _ => {}
        }
        Ok(None)
    }

    /// Hands an empty in of the first thing that has a deposit.
    async fn bring_empties(&mut self, basket: &ShoppingTrip, attempt: u32) -> Result<(), Broken> {
        for (place, line) in basket.lines.iter().enumerate() {
            let empties = Command::ReturnEmpties {
                code: line.code.clone(),
                quantity: None,
            };
            let step = format!("empties-{place}");
            let taken = self.tried(basket, attempt, &step, empties).await?;
            if taken.is_some() {
                break;
            }
        }
        Ok(())
    }

    /// Forgot something, and lets the next one go first; gives the number of the slip.
    async fn set_aside(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
    ) -> Result<Option<String>, Broken> {
        let aside = self.tried(basket, attempt, "aside", Command::Suspend);
        let done = aside.await?;
        let events = done.into_iter().flat_map(|done| done.events);
        let mut slips = events.filter_map(|event| match event {
            Event::Suspended { slip, .. } => Some(slip),
            _ => None,
        });
        Ok(slips.next())
    }

    /// Brings the first thing back; gives what the second receipt comes to.
    pub(super) async fn after_paying(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
        receipt: &Receipt,
    ) -> Result<Option<Money>, Broken> {
        let line = receipt.lines.iter().find(|line| !line.voided);
        let Some(line) = line.filter(|_| basket.habit == Habit::BringsBack) else {
            return Ok(None);
        };
        // Under a reference, so that a robot which comes later voids what this one left open.
        let open = Command::OpenCart {
            reference: Some(format!("{}-back", basket.id)),
        };
        let back = Command::Return {
            receipt: receipt.id.clone(),
            line: line.number,
            quantity: None,
            reason: BROUGHT_BACK.to_owned(),
            restock: true,
            serial: None,
        };
        let refund = Command::TenderCash { amount: None };
        let mut done = None;
        for (step, command) in [("back-open", open), ("back", back), ("refund", refund)] {
            done = self.tried(basket, attempt, step, command).await?;
            if done.is_none() {
                let reason = BROUGHT_BACK.to_owned();
                let void = Command::VoidCart { reason };
                self.tried(basket, attempt, "back-void", void).await?;
                break;
            }
        }
        let refunded = done.as_ref().and_then(receipt_of);
        Ok(refunded.map(|receipt| receipt.totals.gross))
    }

    /// A step that the lane may refuse.
    pub(super) async fn tried(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
        step: &str,
        command: Command,
    ) -> Result<Option<Done>, Broken> {
        match self.step(basket, attempt, step, command).await {
            Ok(done) => Ok(Some(done)),
            Err(Trouble::Refused { .. }) => Ok(None),
            Err(trouble) => Err(trouble.into()),
        }
    }
}
