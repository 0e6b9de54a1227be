//! Shopper behaviors other than scanning and paying, such as voids, suspends and returns.
//!
//! Anything that the lane refuses, such as returning a non-returnable item, is skipped.

use api::CommandOutput;
use model::{
    CartCommand, Command, Event, LineCommand, PricingCommand, Receipt, ReturnCommand, SaleEvent,
};
use money::Money;
use workload::baskets::{ShopperBehavior, ShoppingTrip};

use super::cashier::{BasketError, Shift, find_receipt};
use super::retrying_client::{RobotError, unless_refused};
use crate::commands::{CASH, void_cart};

const RETURN_REASON: &str = "not as expected";
/// The discount for damaged packaging. It exceeds the cashier's limit, so it requires approval.
const DAMAGED_PERCENT: &str = "10";

impl Shift<'_> {
    /// Simulates the shopper's behavior between the last scan and payment. Returns the ticket number if the
    /// sale was suspended.
    pub(super) async fn act_before_payment(
        &mut self,
        basket: &ShoppingTrip,
        lines: &[u32],
    ) -> Result<Option<String>, BasketError> {
        match (basket.behavior, lines) {
            (ShopperBehavior::ChangesMind, [_, .., last]) => {
                let void = LineCommand::VoidLine { line: *last };
                self.try_step("mind", void).await?;
            }
            (ShopperBehavior::FindsDamage, [.., last]) => {
                let discount = PricingCommand::Discount {
                    line: Some(*last),
                    percent: Some(DAMAGED_PERCENT.to_owned()),
                    amount: None,
                    reason: "damaged packaging".to_owned(),
                };
                self.try_step("damage", discount).await?;
            }
            (ShopperBehavior::SuspendsSale, [_, ..]) => return self.suspend().await,
            (ShopperBehavior::ReturnsBottles, [_, ..]) => self.return_bottles(basket).await?,
            _ => {}
        }
        Ok(None)
    }

    /// Rings up a bottle return for the first item that has a deposit.
    async fn return_bottles(&mut self, basket: &ShoppingTrip) -> Result<(), BasketError> {
        for (place, line) in basket.lines.iter().enumerate() {
            let bottle_return = ReturnCommand::BottleReturn {
                code: line.code.clone(),
                quantity: None,
            };
            let step = format!("empties-{place}");
            let taken = self.try_step(&step, bottle_return).await?;
            if taken.is_some() {
                break;
            }
        }
        Ok(())
    }

    /// Suspends the sale, as if the shopper forgot something, and returns the ticket number.
    async fn suspend(&mut self) -> Result<Option<String>, BasketError> {
        let done = self.try_step("aside", CartCommand::Suspend).await?;
        let events = done.into_iter().flat_map(|done| done.events);
        let mut tickets = events.filter_map(|event| match event {
            Event::Sale(SaleEvent::Suspended { ticket, .. }) => Some(ticket),
            _ => None,
        });
        Ok(tickets.next())
    }

    /// Returns the first item on the receipt for a refund, if the shopper's behavior calls for it. The result
    /// is the item's price after discounts, as a negative amount.
    pub(super) async fn act_after_payment(
        &mut self,
        basket: &ShoppingTrip,
        receipt: &Receipt,
    ) -> Result<Option<Money>, BasketError> {
        if basket.behavior != ShopperBehavior::ReturnsItem {
            return Ok(None);
        }
        let Some(line) = receipt.lines.iter().find(|line| !line.voided) else {
            return Ok(None);
        };
        // Set `reference` to mark this as a robot's cart. If the cart is left open, a later robot will then
        // void it.
        let open = Command::Cart(CartCommand::OpenCart {
            reference: Some(format!("{}-back", basket.id)),
        });
        let return_item = Command::Return(ReturnCommand::Return {
            receipt: receipt.id.to_string(),
            line: line.number,
            quantity: None,
            reason: RETURN_REASON.to_owned(),
            restock: true,
            serial: None,
        });
        let mut done = None;
        for (step, command) in [("back-open", open), ("back", return_item), ("refund", CASH)] {
            done = self.try_step(step, command).await?;
            if done.is_none() {
                self.try_step("back-void", void_cart(RETURN_REASON)).await?;
                break;
            }
        }
        let refunded = done.as_ref().and_then(find_receipt);
        Ok(refunded.map(|receipt| receipt.totals.gross - receipt.totals.discount))
    }

    /// Executes a step, and returns `None` if the lane refuses it.
    pub(super) async fn try_step(
        &mut self,
        step: &str,
        command: impl Into<Command>,
    ) -> Result<Option<CommandOutput>, RobotError> {
        unless_refused(self.run_step(step, command).await)
    }
}
