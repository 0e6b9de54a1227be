//! Shopper behaviors other than scanning and paying, such as voids, suspends and returns.
//!
//! Anything that the lane refuses, such as returning a non-returnable item, is skipped.

use api::CommandOutput;
use baskets::{ShopperBehavior, ShoppingTrip};
use model::{
    CartCommand, Command, Event, LineCommand, PricingCommand, Receipt, ReturnCommand, SaleEvent,
    TenderCommand,
};
use money::Money;

use super::cashier::{BasketError, Shift, receipt_of};
use super::retrying_client::RobotError;

const RETURN_REASON: &str = "not as expected";
/// The discount for damaged packaging, which is more than a cashier may give without approval.
const DAMAGED_PERCENT: &str = "10";

impl Shift<'_> {
    /// Applies the shopper's habit after all items are scanned. Returns the ticket number if the sale was
    /// suspended.
    pub(super) async fn before_paying(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
        lines: &[u32],
    ) -> Result<Option<String>, BasketError> {
        match (basket.behavior, lines) {
            (ShopperBehavior::ChangesMind, [_, .., last]) => {
                let void = Command::Line(LineCommand::VoidLine { line: *last });
                self.try_step(basket, attempt, "mind", void).await?;
            }
            (ShopperBehavior::FindsDamage, [.., last]) => {
                let discount = Command::Pricing(PricingCommand::Discount {
                    line: Some(*last),
                    percent: Some(DAMAGED_PERCENT.to_owned()),
                    amount: None,
                    reason: "damaged packaging".to_owned(),
                });
                self.try_step(basket, attempt, "damage", discount).await?;
            }
            (ShopperBehavior::SuspendsSale, [_, ..]) => return self.suspend(basket, attempt).await,
            (ShopperBehavior::ReturnsBottles, [_, ..]) => {
                self.return_bottles(basket, attempt).await?
            }
            _ => {}
        }
        Ok(None)
    }

    /// Returns an empty bottle for the first item that has a deposit.
    async fn return_bottles(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
    ) -> Result<(), BasketError> {
        for (place, line) in basket.lines.iter().enumerate() {
            let empties = Command::Return(ReturnCommand::BottleReturn {
                code: line.code.clone(),
                quantity: None,
            });
            let step = format!("empties-{place}");
            let taken = self.try_step(basket, attempt, &step, empties).await?;
            if taken.is_some() {
                break;
            }
        }
        Ok(())
    }

    /// Suspends the sale, as if the shopper forgot something, and returns the ticket number.
    async fn suspend(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
    ) -> Result<Option<String>, BasketError> {
        let aside = self.try_step(
            basket,
            attempt,
            "aside",
            Command::Cart(CartCommand::Suspend),
        );
        let done = aside.await?;
        let events = done.into_iter().flat_map(|done| done.events);
        let mut slips = events.filter_map(|event| match event {
            Event::Sale(SaleEvent::Suspended { ticket, .. }) => Some(ticket),
            _ => None,
        });
        Ok(slips.next())
    }

    /// Returns the first item if the shopper has that habit. The result is the gross total of the refund
    /// receipt.
    pub(super) async fn after_paying(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
        receipt: &Receipt,
    ) -> Result<Option<Money>, BasketError> {
        let line = receipt.lines.iter().find(|line| !line.voided);
        let Some(line) = line.filter(|_| basket.behavior == ShopperBehavior::ReturnsItem) else {
            return Ok(None);
        };
        // Use a reference so that a later robot voids the cart if this one leaves it open.
        let open = Command::Cart(CartCommand::OpenCart {
            reference: Some(format!("{}-back", basket.id)),
        });
        let back = Command::Return(ReturnCommand::Return {
            receipt: receipt.id.to_string(),
            line: line.number,
            quantity: None,
            reason: RETURN_REASON.to_owned(),
            restock: true,
            serial: None,
        });
        let refund = Command::Tender(TenderCommand::TenderCash { amount: None });
        let mut done = None;
        for (step, command) in [("back-open", open), ("back", back), ("refund", refund)] {
            done = self.try_step(basket, attempt, step, command).await?;
            if done.is_none() {
                let reason = RETURN_REASON.to_owned();
                let void = Command::Cart(CartCommand::VoidCart { reason });
                self.try_step(basket, attempt, "back-void", void).await?;
                break;
            }
        }
        let refunded = done.as_ref().and_then(receipt_of);
        Ok(refunded.map(|receipt| receipt.totals.gross))
    }

    /// Executes a step, and returns `None` if the lane refuses it.
    pub(super) async fn try_step(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
        step: &str,
        command: Command,
    ) -> Result<Option<CommandOutput>, BasketError> {
        match self.step(basket, attempt, step, command).await {
            Ok(done) => Ok(Some(done)),
            Err(RobotError::Refused { .. }) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }
}
