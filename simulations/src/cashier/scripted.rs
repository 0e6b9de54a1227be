//! Serves the scripted customers of a scenario.

use model::{Command, PaymentMethod};
use tokio::time::{Instant, sleep_until};

use super::SimCashier;
use super::requests::with_approval;
use crate::commands::{
    CASH, SUSPEND, pay_part_in_cash, pay_with, resume_sale, scan_quantity, set_customer,
    single_use_coupon,
};
use crate::fixtures;
use crate::scenario::ScriptedAction;
use crate::script::ScriptedRequest;

/// The amount paid on a scripted sale before it is suspended, in cents.
const PAID_MINOR: i64 = 960;

impl SimCashier {
    pub(super) async fn serve_scripted(
        &mut self,
        ScriptedRequest {
            action,
            resource,
            at,
            done,
        }: ScriptedRequest,
    ) {
        self.is_scripted = true;
        let number = match at {
            None => self.create_resource(action, resource).await,
            Some(at) => self
                .spend_resource(action, resource.clone(), at)
                .await
                .then_some(resource),
        };
        self.is_scripted = false;
        if let Some(number) = number {
            // The receiver is gone if the script has ended.
            drop(done.send(number));
        }
    }

    /// Rings up eggs at 4.25 each.
    pub(super) async fn scan_eggs(&mut self, count: u32) {
        self.expect_ok(scan_quantity("EGGS", count)).await;
    }

    /// Submits a tender and returns whether the lane accepted it.
    pub(super) async fn try_tender(&mut self, tender: Command) -> bool {
        self.tender_unless(tender, |_| true).await
    }

    /// Suspends the sale for a customer who will come back, and returns the ticket.
    pub(super) async fn suspend_for_later(&mut self) -> Option<String> {
        let ticket = self.expect_ticket(SUSPEND).await?;
        self.store
            .accounts
            .record_suspend(&ticket, self.observed_response());
        Some(ticket)
    }

    async fn create_resource(&mut self, action: ScriptedAction, name: String) -> Option<String> {
        if action == ScriptedAction::Coupon {
            return Some(name);
        }
        self.scan_eggs(5).await;
        let number = match action {
            ScriptedAction::Redeem | ScriptedAction::Reuse => {
                self.expect_ok(fixtures::gift_card_sale(&name)).await;
                Some(name)
            }
            ScriptedAction::Points => {
                let customer = self.sign_up_customer().await?;
                self.expect_ok(set_customer(&customer.0)).await;
                Some(customer.0)
            }
            ScriptedAction::Resume => {
                self.try_tender(pay_part_in_cash("9.60")).await;
                return self.suspend_for_later().await;
            }
            ScriptedAction::Refund | ScriptedAction::Coupon => None,
        };
        self.try_tender(CASH).await;
        if let (ScriptedAction::Reuse, Some(number)) = (action, number.clone()) {
            self.scan_eggs(12).await;
            self.try_tender(pay_with(PaymentMethod::GiftCard { number }))
                .await;
            self.expect_ok(SUSPEND).await;
        }
        number.or(self.printed.take().map(|receipt| receipt.id.to_string()))
    }

    /// Prepares a sale, then tries to spend the resource at time `at`. Returns whether it succeeded.
    async fn spend_resource(
        &mut self,
        action: ScriptedAction,
        resource: String,
        at: Instant,
    ) -> bool {
        let (eggs, before, tender) = match action {
            ScriptedAction::Resume => return self.resume_ticket(resource, at).await,
            ScriptedAction::Redeem | ScriptedAction::Reuse => (
                5,
                None,
                pay_with(PaymentMethod::GiftCard { number: resource }),
            ),
            ScriptedAction::Points => (
                1,
                Some(set_customer(&resource)),
                pay_with(PaymentMethod::Points),
            ),
            ScriptedAction::Coupon => (
                1,
                Some(single_use_coupon(fixtures::COUPON_CODE, &resource)),
                CASH,
            ),
            ScriptedAction::Refund => (
                0,
                Some(with_approval(
                    fixtures::SUPERVISOR_ID,
                    fixtures::return_first_line(&resource),
                )),
                CASH,
            ),
        };
        if eggs > 0 {
            self.scan_eggs(eggs).await;
        }
        let mut succeeded = true;
        if let Some(command) = before {
            succeeded = self.try_unless(command, |_| true).await;
        }
        sleep_until(at).await;
        succeeded = succeeded && self.try_tender(tender).await;
        if succeeded && self.has_cart {
            self.try_tender(CASH).await;
        }
        self.void_sale().await;
        succeeded
    }

    async fn resume_ticket(&mut self, ticket_number: String, at: Instant) -> bool {
        sleep_until(at).await;
        let Ok(done) = self
            .request_with_reservation(&resume_sale(&ticket_number))
            .await
        else {
            return false;
        };
        self.track(&done);
        self.store
            .accounts
            .finish_resume(&ticket_number, Some((PAID_MINOR, self.observed_response())));
        self.try_tender(CASH).await
    }
}
