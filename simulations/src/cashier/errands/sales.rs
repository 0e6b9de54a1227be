//! Errands that are unusual sales.

use std::time::Duration;

use ledger::ExceptionKind;
use model::{CardEvent, Command, Event, PaymentMethod, Refusal};
use serde_json::json;
use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};

use super::{SimCashier, approved, bare, command};
use crate::cashier::cards::card_request_number;
use crate::cashier::payment::TenderOutcome;
use crate::cashier::reservations::lacks_reservation;
use crate::cashier::{NEXT_ITEM_MS, POLL_INTERVAL};
use crate::commands::{
    CARD, CASH, pay_part_in_cash, pay_part_with, resume_sale, scan, scan_quantity, set_customer,
};
use crate::customers::Visit;
use crate::fixtures::{
    CONTESTED_ITEM, CUSTOMER_IDS, DELIVERED_ITEM, LIMITED_OFFERS, RARE_ITEM, SERIAL_ITEM,
    UNKNOWN_CODE,
};
use crate::terminal::transaction_id;

/// How long a customer waits for another lane to take over their sale.
const TAKEOVER_PATIENCE: Duration = Duration::from_secs(4);

impl SimCashier {
    /// Makes corrections and takes them back, so the receipt must have the ordinary prices.
    pub(super) async fn correct_sale(&mut self) {
        let reason = "damaged";
        let refused = json!({ "code": UNKNOWN_CODE, "reason": "unknown" });
        self.expect_all(vec![
            scan("MILK"),
            approved(
                "override-price",
                json!({ "line": 1, "unit_price": "1.00", "reason": reason }),
            ),
            approved(
                "override-tax",
                json!({ "line": 1, "tax": "standard", "reason": reason }),
            ),
            command("custom-amount", json!({ "price": "2.00", "tax": "none" })),
            command("confirm-birth-date", json!({ "born": "1960-01-31" })),
            scan("WINE"),
            scan("WINE"),
            command("merge-row", json!({ "line": 2 })),
            approved("discount", json!({ "percent": "10", "reason": reason })),
            set_customer(CUSTOMER_IDS[0]),
            command("record-refused-scan", json!({ "scan": refused })),
            command("note", json!({ "text": "gift wrap" })),
            command("quote", json!({ "tender": "cash" })),
        ])
        .await;
        self.pause(NEXT_ITEM_MS).await;
        self.try_unless(bare("reprice"), |it| *it == Refusal::NoNewerPrices)
            .await;
        if self.customer.take().is_some() {
            self.expect_ok(bare("unset-customer")).await;
        }
        self.expect_all(vec![
            bare("quote"),
            bare("dismiss-scan"),
            command("void-discount", json!({ "number": 1 })),
            command("void-line", json!({ "line": 1 })),
            command("void-row", json!({ "line": 2 })),
        ])
        .await;
        self.finish().await;
    }

    pub(super) async fn save_and_resume_quote(&mut self) {
        self.scan_eggs(2).await;
        let save = command("save-document", json!({ "kind": "quote" }));
        let Some(ticket) = self.expect_ticket(save).await else {
            return;
        };
        self.pause(NEXT_ITEM_MS).await;
        let resume = resume_sale(&ticket);
        let response = self.request_with_reservation(&resume).await;
        self.handle_response(&resume, response, lacks_reservation);
        self.finish().await;
    }

    pub(super) async fn sell_serial_number(&mut self) {
        let is_taken =
            |it: &Refusal| matches!(it, Refusal::SerialSold { .. }) || lacks_reservation(it);
        self.provoke(ExceptionKind::SerialSoldTwice);
        let serial = format!("SN{}", self.store.timeline.elapsed_ms() / 5_000);
        let sell = command("sell", json!({ "code": SERIAL_ITEM, "serial": serial }));
        if self.try_unless(sell, is_taken).await && !self.tender_unless(CASH, is_taken).await {
            self.void_sale().await;
        }
    }

    pub(super) async fn sell_last_unit(&mut self) {
        self.receive_or_count(RARE_ITEM, 1, false).await;
        self.expect_ok(scan(RARE_ITEM)).await;
        self.finish().await;
    }

    pub(super) async fn receive_and_sell(&mut self) {
        let units = self.rng.between(2, 5) as i64;
        let cost = format!("{}.00", self.rng.between(1, 9));
        let operation = model::StockOperation::Receive { reference: None };
        let fields = json!({ "code": DELIVERED_ITEM, "quantity": units.to_string(), "operation": operation, "cost": cost, "confirm": true });
        let request = self.request_id(self.commands + 1);
        let store = self.store.clone();
        self.requested_at = tokio::time::Instant::now();
        store.shelf.restock(
            DELIVERED_ITEM,
            units * 1000,
            request.clone(),
            self.observed_response(),
        );
        self.expect_ok(approved("stock", fields)).await;
        store.shelf.finish(
            DELIVERED_ITEM,
            &request,
            request.clone(),
            self.observed_response(),
        );

        self.expect_ok(scan(DELIVERED_ITEM)).await;
        self.finish().await;
    }

    pub(super) async fn sell_doorbusters(&mut self) {
        let offer = self.rng.pick(&LIMITED_OFFERS);
        let quantity = offer.times * 2 / 3;
        self.expect_ok(scan_quantity(offer.item, quantity)).await;
        self.finish().await;
    }

    pub(super) async fn sell_on_account(&mut self) {
        let turn = self.store.timeline.elapsed_ms() as usize / 5_000;
        self.charge_account(CUSTOMER_IDS[turn % CUSTOMER_IDS.len()])
            .await;
        self.finish().await;
    }

    /// Starts a sale of 36.00, and tries to charge 30.00 of it to a customer's account.
    async fn charge_account(&mut self, customer: &str) {
        self.expect_all(vec![
            set_customer(customer),
            scan_quantity(CONTESTED_ITEM, "3"),
        ])
        .await;
        if self.customer.is_some() {
            let tender = pay_part_with(PaymentMethod::Account, "30.00");
            let is_used_up =
                |it: &Refusal| matches!(it, Refusal::AccountLimit { .. }) || lacks_reservation(it);
            self.tender_unless(tender, is_used_up).await;
        }
    }

    pub(super) async fn sell_to_erased_customer(&mut self) {
        let customer = format!("E{}-{}", self.slot.number(), self.commands);
        let fields = json!({ "name": "Leaving", "on_account": "yes" });
        self.expect_ok(approved(
            "create-customer",
            json!({ "customer": customer, "fields": fields }),
        ))
        .await;
        self.charge_account(&customer).await;
        self.pause(NEXT_ITEM_MS).await;
        let mut lanes = self.store.running_lanes().into_iter();
        if let Some((_, other)) = lanes.find(|(slot, _)| slot.name != self.slot.name) {
            let erase = approved(
                "erase-customer",
                json!({ "customer": customer, "reason": "asked to" }),
            );
            // The other lane may be frozen, or may not know the customer yet.
            drop(timeout(POLL_INTERVAL, other.execute_command(erase)).await);
        }
        self.pause(NEXT_ITEM_MS).await;
        self.tender_unless(CASH, |_| false).await;
    }

    pub(super) async fn refund_without_receipt(&mut self) {
        let is_over =
            |it: &Refusal| matches!(it, Refusal::ReturnLimit { .. }) || lacks_reservation(it);
        let document = format!("ID {}", self.store.timeline.elapsed_ms() / 5_000);
        let fields = json!({ "restock": false, "code": "CARD", "quantity": "2", "document": document, "reason": "a gift" });
        let refund = approved("return-unreceipted", fields);
        if self.try_unless(refund, is_over).await && !self.tender_unless(CASH, is_over).await {
            self.void_sale().await;
        }
    }

    pub(super) async fn take_bad_card(&mut self) {
        if !self.store.scenario.all_tenders {
            return;
        }
        self.scan_eggs(1).await;
        if let Some(requested) = self.expect_ok(CARD).await {
            let id = requested.events.iter().find_map(|event| match event {
                Event::Card(CardEvent::CardRequested { request }) => {
                    Some(transaction_id(&request.terminal, request))
                }
                _ => None,
            });
            self.store
                .accounts
                .with_charges(|it| it.bad_cards.extend(id));
            self.await_outcome(requested, &self.journal_heads()).await;
        }
        self.finish().await;
    }

    pub(in crate::cashier) async fn tender_unless(
        &mut self,
        tender: Command,
        is_expected: fn(&Refusal) -> bool,
    ) -> bool {
        let TenderOutcome::Refused(refusal) =
            self.submit_tender(&tender, &self.journal_heads()).await
        else {
            return true;
        };
        if !is_expected(&refusal) {
            self.report_refusal(&tender, &refusal);
        }
        false
    }

    pub(super) async fn cancel_card(&mut self) {
        if !self.store.scenario.all_tenders {
            return;
        }
        self.scan_eggs(1).await;
        let Some(requested) = self.expect_ok(CARD).await else {
            return;
        };
        let is_answered = |it: &Refusal| *it == Refusal::NoCardRequest;
        self.try_unless(bare("cancel-card"), is_answered).await;
        let mut is_deferred = false;
        if self
            .is_outcome_unknown(card_request_number(&requested))
            .await
        {
            self.provoke(ExceptionKind::CardInDoubt);
            self.provoke(ExceptionKind::CardResolved);
            let defer = approved("defer-card", json!({ "reason": "the customer is waiting" }));
            is_deferred = self.try_unless(defer, is_answered).await;
        }
        if !is_deferred {
            self.await_outcome(requested, &self.journal_heads()).await;
        }
        if self.has_cart {
            self.pay().await;
        }
    }

    /// Waits for the terminal's first response, and returns whether it left the outcome unknown.
    async fn is_outcome_unknown(&self, number: Option<u64>) -> bool {
        loop {
            if let Some(process) = self.slot.process() {
                let in_flight = process.lane.store.working_register().cards.in_flight;
                match in_flight.filter(|it| Some(it.request.number) == number) {
                    None => return false,
                    Some(card) if card.unknown_reason.is_some() => return true,
                    Some(_) => {}
                }
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    pub(super) async fn race_takeover(&mut self) {
        self.expect_ok(scan(CONTESTED_ITEM)).await;
        let take_over = self.slot.process().and_then(|process| {
            let lane = process.lane.store.identity().number;
            let cart = process.lane.store.working_register().cart?.id;
            Some(command("take-over", json!({ "lane": lane, "cart": cart })))
        });
        if let Some(take_over) = take_over {
            let (done, taken) = oneshot::channel();
            let visit = Visit::ContestedSale(Box::new(take_over), done);
            self.store
                .customers
                .send_to_another_lane(&self.slot.name, &mut self.rng, visit);
            drop(timeout(TAKEOVER_PATIENCE, taken).await);
        }
        let is_gone = |it: &Refusal| matches!(it, Refusal::TakenOver { .. } | Refusal::NoSale);
        if self.tender_unless(pay_part_in_cash("1.00"), is_gone).await {
            self.pause(NEXT_ITEM_MS).await;
            self.tender_unless(CASH, is_gone).await;
        }
        self.forget_sale();
    }

    /// Takes over a sale from a lane that may still be working on it.
    pub(in crate::cashier) async fn take_contested_sale(
        &mut self,
        take_over: &Command,
        done: oneshot::Sender<()>,
    ) {
        if done.is_closed() || self.has_cart {
            return;
        }
        self.provoke(ExceptionKind::FinishedTwice);
        self.provoke(ExceptionKind::PaymentsDiffer);
        match self.request_with_reservation(take_over).await {
            Ok(taken) => self.track(&taken),
            Err(Refusal::NoSaleAtLane { .. }) => return,
            Err(refusal) if lacks_reservation(&refusal) => return,
            Err(refusal) => return self.report_refusal(take_over, &refusal),
        }
        drop(done);
        self.tender_unless(CASH, |_| false).await;
    }
}
