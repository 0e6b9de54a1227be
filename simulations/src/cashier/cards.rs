//! Card payments, and the other tenders that only some scenarios enable: vouchers and single-use coupons.
//!
//! A lane responds as soon as it has sent the request to its terminal. The result appears in the lane's
//! journal later, even if the process restarts in between.

use std::time::Duration;

use api::CommandOutput;
use ledger::Fact;
use model::{CardEvent, CardOperation, CardResponse, Command, Event, PaymentMethod, Refusal};
use tokio::time::sleep;

use super::SimCashier;
use crate::commands::{CARD, pay_part_with, single_use_coupon};
use crate::cost::StoreRequest;
use crate::fixtures;
use crate::store::SimProcess;
use crate::terminal::NO_ACQUIRER;

/// How often to poll for the terminal's response.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Returns the number of the card request that a command sent to the terminal, if any.
pub(super) fn card_request_number(done: &CommandOutput) -> Option<u64> {
    done.events.iter().find_map(|event| match event {
        Event::Card(CardEvent::CardRequested { request }) => Some(request.number),
        _ => None,
    })
}

/// Returns the events that a lane journaled after `seq`, or `None` if the journal cannot be read right now.
fn events_after(process: &SimProcess, seq: u64) -> Option<CommandOutput> {
    let lane = process.lane_id();
    let journal = process.lane.store.journal();
    // After an outage, hundreds of the acquirer's results can lie between a request and its response.
    let entries = journal.read(lane, seq + 1, usize::MAX, usize::MAX).ok()?;
    let mut result = CommandOutput {
        seq,
        events: Vec::new(),
    };
    for entry in entries {
        if let Fact::Register { event, .. } = entry.decode().ok()?.fact {
            result.seq = entry.seq;
            let is_over = event.receipt().is_some();
            result.events.push(event);
            if is_over {
                break;
            }
        }
    }
    Some(result)
}

impl SimCashier {
    /// Waits for the card request at `request_seq`, and for any requests that the lane follows it with.
    pub(super) async fn wait_for_terminal(&self, request_seq: u64) -> CommandOutput {
        loop {
            sleep(POLL_INTERVAL).await;
            let process = self.slot.process();
            let answered = process.filter(|p| !p.awaits_terminal());
            if let Some(result) = answered.and_then(|process| events_after(&process, request_seq)) {
                return result;
            }
        }
    }

    /// Returns whether the next customer pays by card. Makes no random draw if the workload has no such share.
    pub(super) fn prefers_card(&mut self) -> bool {
        let permille = self.workload.cards_permille;
        permille > 0 && self.rng.chance_permille(permille)
    }

    /// Records the cost of a card request.
    pub(super) async fn handle_acquirer_outage(&mut self, result: &CommandOutput) {
        self.store.cost.record_request();
        for event in &result.events {
            if let Event::Card(CardEvent::CardResponded {
                request, response, ..
            }) = event
                && let CardResponse::Declined { reason, .. } = &request.outcome(response)
            {
                if matches!(request.operation, CardOperation::Reject { .. }) {
                    self.store
                        .record_refusal(&self.slot, StoreRequest::Card, reason);
                } else if reason == NO_ACQUIRER {
                    self.allow_cash_refund(reason).await;
                }
            }
        }
    }

    /// Has a manager allow a cash refund for a card that cannot be refunded.
    pub(super) async fn allow_cash_refund(&mut self, reason: &str) {
        self.store
            .record_approval(&self.slot, StoreRequest::Card, &reason);
        self.override_refund_method(reason).await;
    }

    pub(super) async fn override_refund_method(&mut self, reason: &str) {
        let reason = reason.to_owned();
        let command = model::ReturnCommand::OverrideRefundMethod { reason };
        self.expect_approved(fixtures::MANAGER_ID, command).await;
    }

    /// Returns a serial number for a single-use voucher or coupon. Sometimes this reuses another customer's
    /// number.
    fn serial_number(&mut self) -> String {
        let new = format!("{}-{}", self.slot.name, self.commands);
        self.store.customers.pick_serial_number(&mut self.rng, new)
    }

    /// Sometimes presents a coupon.
    pub(super) async fn maybe_present_coupon(&mut self) {
        let permille = self.workload.credit_permille;
        if !self.store.scenario.all_tenders || !self.has_cart || !self.rng.chance_permille(permille)
        {
            return;
        }
        let command = single_use_coupon(fixtures::COUPON_CODE, &self.serial_number());
        self.try_unless(command, |it| {
            matches!(
                it,
                Refusal::CouponUsed { .. } | Refusal::DuplicateCoupon { .. }
            )
        })
        .await;
    }

    /// Randomly picks a card or voucher tender, or neither.
    pub(super) fn pick_card_or_voucher(&mut self) -> Option<Command> {
        if !self.store.scenario.all_tenders {
            return None;
        }
        match self.rng.between(1, 5) {
            1 => Some(pay_part_with(
                PaymentMethod::Voucher {
                    number: self.serial_number(),
                },
                "5.00",
            )),
            2 | 3 => Some(CARD),
            _ => None,
        }
    }
}
