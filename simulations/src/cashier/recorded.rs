//! Serves the customers of a `[recorded]` section. Each gets a resource of their own when the store opens, and
//! presents it at the recorded time. The lane decides the outcome.

use std::time::Duration;

use api::CommandOutput;
use catalog::ResourceKind;
use model::{CartCommand, Command, PaymentMethod, Refusal};
use tokio::time::sleep;

use super::SimCashier;
use super::requests::{approve_risk, with_approval};
use super::reservations::lacks_reservation;
use crate::commands::{
    CARD, CASH, pay_part_in_cash, pay_part_with, pay_with, resume_sale, sell_item, set_customer,
    single_use_coupon,
};
use crate::cost::StoreRequest;
use crate::fixtures;
use crate::scenario::{Cents, RecordedSpec, Span, VisitSpec};

/// How long before paying a customer's item is scanned, in milliseconds.
const SCAN_AHEAD_MS: u64 = 100;
/// The least time in which a person responds to a refusal. An election is usually over by then.
const REACTION_MS: u64 = 500;

impl SimCashier {
    pub(super) async fn serve_recorded(&mut self, recorded: &RecordedSpec) {
        self.is_scripted = true;
        let mut visits = Vec::new();
        let lane = self.slot.number();
        for (index, visit) in recorded
            .visits
            .iter()
            .enumerate()
            .filter(|(_, it)| it.lane == lane)
        {
            let name = format!("R-{index}");
            visits.push((
                visit,
                self.issue_resource(visit, &name).await.unwrap_or(name),
            ));
        }
        visits.sort_by_key(|(visit, _)| visit.at);
        for (visit, number) in visits {
            self.wait_until(Span(visit.at.0.saturating_sub(SCAN_AHEAD_MS)))
                .await;
            if *self.closing.borrow() {
                break;
            }
            self.serve_visit(visit, number).await;
        }
        drop(self.closing.wait_for(|closing| *closing).await);
    }

    async fn wait_until(&mut self, at: Span) {
        let timeline = &self.store.timeline;
        let left_ms =
            (timeline.opened_ms().unwrap_or(0) + at.0).saturating_sub(timeline.elapsed_ms());
        tokio::select! {
            biased;
            _ = self.closing.wait_for(|closing| *closing) => {}
            () = sleep(Duration::from_millis(left_ms)) => {}
        }
    }

    /// Creates what the customer will present, and returns its number if the lane chose one.
    async fn issue_resource(&mut self, visit: &VisitSpec, name: &str) -> Option<String> {
        use ResourceKind::*;
        let kind = visit
            .spends
            .filter(|kind| matches!(kind, StoredValue | Points | Refund | Sale))?;
        self.expect_ok(sell_item(
            visit.item(true).0,
            (kind == StoredValue).then(|| name.to_owned()),
        ))
        .await;
        if kind == Sale {
            if visit.amount.0 > 0 {
                self.try_tender(pay_part_in_cash(visit.amount)).await;
            }
            return self.suspend_for_later().await;
        }
        let mut number = None;
        if kind == Points {
            let customer = self.sign_up_customer().await?.0;
            self.expect_ok(set_customer(&customer)).await;
            number = Some(customer);
        }
        self.try_tender(CASH).await;
        let receipt = self.printed.take();
        if kind != Refund {
            return number;
        }
        Some(receipt?.id.to_string())
    }

    async fn serve_visit(&mut self, visit: &VisitSpec, number: String) {
        self.returns.clear();
        self.coupons = 0;
        let is_refund = visit.spends == Some(ResourceKind::Refund);
        if !is_refund && visit.spends != Some(ResourceKind::Sale) {
            self.expect_ok(sell_item(visit.item(false).0, None)).await;
        }
        let (before, command) = commands_of(visit, number);
        if let Some(before) = before {
            self.expect_ok(before).await;
        }
        self.wait_until(visit.at).await;
        let held = self.journal_heads();
        self.heads_at_payment.clone_from(&held);
        self.begin_returns();
        if let Some(done) = self.attempt(visit, &command).await {
            if let Command::Cart(CartCommand::Resume { ticket }) = &command {
                let paid = Some((visit.amount.0, self.observed_response()));
                self.store.accounts.finish_resume(ticket, paid);
            }
            self.await_outcome(done, &held).await;
        } else {
            self.abort_returns();
            self.remove_refused_lines().await;
        }
        if self.has_cart && !is_refund {
            self.try_tender(CASH).await;
        }
        self.void_sale().await;
    }

    async fn attempt(&mut self, visit: &VisitSpec, command: &Command) -> Option<CommandOutput> {
        let request = self
            .store_request(command)
            .inspect(|_| self.store.cost.record_request());
        let request = request.unwrap_or(StoreRequest::Offer);
        let mut response = self.send_command(command.clone()).await;
        if response.is_err() {
            self.wait_until(visit.retry_at.unwrap_or(Span(visit.at.0 + REACTION_MS)))
                .await;
            response = self.send_command(command.clone()).await;
        }
        if let Err(refusal @ Refusal::RiskNeeded { .. }) = &response
            && !visit.no_manager
        {
            self.store.record_approval(&self.slot, request, refusal);
            response = self.send_command(approve_risk(command)).await;
        }
        if let Err(refusal) = &response
            && lacks_reservation(refusal)
        {
            self.store.record_refusal(&self.slot, request, refusal);
        }
        self.handle_response(command, response, lacks_reservation)
    }
}

/// Returns the command that prepares the cart, if any, and the one that spends the resource.
fn commands_of(visit: &VisitSpec, number: String) -> (Option<Command>, Command) {
    match visit.spends {
        Some(ResourceKind::StoredValue) => (None, pay_with(PaymentMethod::GiftCard { number })),
        Some(ResourceKind::Points) => {
            (Some(set_customer(&number)), pay_with(PaymentMethod::Points))
        }
        Some(ResourceKind::Account) => {
            let customer = fixtures::CUSTOMER_IDS[visit.lane % fixtures::CUSTOMER_IDS.len()];
            (
                Some(set_customer(customer)),
                pay_with(PaymentMethod::Account),
            )
        }
        Some(ResourceKind::Voucher) => {
            let with = PaymentMethod::Voucher { number };
            (None, pay_part_with(with, Cents(visit.price_minor())))
        }
        Some(ResourceKind::Coupon) => {
            (Some(single_use_coupon(&visit.coupon_code(), &number)), CASH)
        }
        Some(ResourceKind::Refund) => {
            let command = with_approval(fixtures::MANAGER_ID, fixtures::return_first_line(&number));
            (Some(command), CASH)
        }
        Some(ResourceKind::OfflineCards) => (None, CARD),
        Some(ResourceKind::Sale) => (None, resume_sale(&number)),
        _ => (None, CASH),
    }
}
