//! Customers who return items bought at any lane. Some try to return the same items at two lanes at once.

use model::{Line, LineCommand, Receipt, Refusal, ReturnCommand};

use super::SimCashier;
use super::requests::with_approval;
use crate::checks::Check;
use crate::cost::StoreRequest;
use crate::customers::{JournalPosition, ReturnSource, ReturnedItems, SimJournalHeads, Visit};
use crate::fixtures;

impl SimCashier {
    /// Starts a return for part of an earlier purchase. The customer may then buy something else.
    pub(super) async fn start_return(&mut self) {
        let Some(sale) = self.store.random_recent_sale(&mut self.rng) else {
            return;
        };
        let is_returnable = |line: &&Line| {
            line.detail.returned.is_none()
                && !line.is_non_merchandise()
                && ![
                    fixtures::SERIAL_ITEM,
                    fixtures::CONTESTED_ITEM,
                    fixtures::RARE_ITEM,
                ]
                .contains(&line.item.0.as_str())
        };
        let sold = sale.receipt.lines.iter().filter(is_returnable);
        let Some(line) = self.rng.take_one(sold.collect()) else {
            return;
        };
        let pieces = line.quantity.pieces().unwrap_or(1);
        let count = self.rng.between(1, pieces.max(1).unsigned_abs());
        let items = ReturnedItems {
            receipt: sale.receipt.id.to_string(),
            at: JournalPosition {
                lane: sale.lane,
                seq: sale.seq,
            },
            line: line.number,
            sold_milli: line.quantity.milli(),
            quantity: (pieces > 1 && self.rng.chance_permille(700)).then(|| count.to_string()),
        };
        self.maybe_send_to_another_lane(|| Visit::Return(items.clone()));
        self.add_return(&items).await;
    }

    /// Serves a customer who only wants to return items.
    pub(super) async fn serve_return_only(&mut self, items: &ReturnedItems) {
        self.add_return(items).await;
        if self.has_cart {
            self.finish().await;
        }
    }

    async fn add_return(&mut self, items: &ReturnedItems) {
        let command = ReturnCommand::Return {
            receipt: items.receipt.clone(),
            line: items.line,
            quantity: items.quantity.clone(),
            reason: "the customer does not like it".to_owned(),
            restock: self.rng.chance_permille(700),
            serial: None,
        };
        let command = with_approval(fixtures::SUPERVISOR_ID, command);
        let held = self.journal_heads();
        match self.send_until_confirmed(&command).await {
            Ok(done) => self.track(&done),
            // The lane has not fetched the receipt's segment, or applied its replica, yet.
            Err(refusal @ Refusal::NotConfirmed { .. }) => {
                self.check_outage_is_real(&command, &refusal);
                self.store.cost.record_request();
                self.store
                    .record_refusal(&self.slot, StoreRequest::Refund, &refusal);
            }
            Err(refusal @ (Refusal::UnknownReceipt { .. } | Refusal::CannotCheck { .. })) => {
                self.store.cost.record_request();
                self.record_if_unreplicated(StoreRequest::Refund, items.at, &held, &refusal);
                self.slot
                    .require(Check::ReturnedOnce, !items.at.is_covered_by(&held), || {
                        format!(
                            "receipt {} is unknown to a lane that has its journal entry",
                            items.receipt
                        )
                    });
            }
            Err(Refusal::AlreadyReturned { .. }) => {
                let wrong = self.check_already_returned(items);
                self.slot.judge(Check::ReturnedOnce, wrong);
            }
            Err(refusal) => self.report_refusal(&command, &refusal),
        }
    }

    /// Checks a lane's claim that these items were already returned. Returns an error message if the claim is
    /// unjustified.
    fn check_already_returned(&self, items: &ReturnedItems) -> Option<String> {
        let of = (items.receipt.clone(), items.line);
        let requested = items.quantity.as_ref();
        // A request without a quantity asks to return everything that is left. It should succeed if anything
        // remains, so check it with the smallest possible quantity.
        let milli = requested.map_or(1, |pieces| 1000 * pieces.parse().unwrap_or(0));
        let in_cart = self.milli_in_cart(&of);
        self.store
            .customers
            .check_return_refusal(&of, milli, in_cart, items.sold_milli)
    }

    fn milli_in_cart(&self, of: &ReturnSource) -> i64 {
        self.returns
            .values()
            .filter(|(source, _)| source == of)
            .map(|(_, milli)| milli)
            .sum()
    }

    /// Marks the cart's returns as in flight, because another lane may be refunding the same lines
    /// concurrently.
    pub(super) fn begin_returns(&self) {
        for (of, milli) in self.returns.values() {
            self.store.customers.begin_return(of, *milli);
        }
    }

    /// Records that the cart's returns are no longer in flight, because the lane did not refund them.
    pub(super) fn abort_returns(&self) {
        for (of, milli) in self.returns.values() {
            self.store.customers.abort_return(of, *milli);
        }
    }

    /// Checks a lane's claim that another lane already refunded the returns in the cart.
    pub(super) fn check_refund_refusal(&self) {
        let customers = &self.store.customers;
        let mut sources = self.returns.values().map(|(of, _)| of);
        let has_reason =
            sources.any(|of| customers.is_claimed_by_others(of, self.milli_in_cart(of)));
        self.slot.require(Check::ReturnedOnce, has_reason, || {
            let returns = &self.returns;
            format!("the refund of {returns:?} was refused, but nobody else has returned any of it")
        });
    }

    /// Records and checks the returns on a receipt. `held` contains the lane's journal heads at the time of
    /// the request.
    pub(super) fn record_returns(
        &self,
        receipt: &Receipt,
        place: JournalPosition,
        held: &SimJournalHeads,
    ) {
        let customers = &self.store.customers;
        for (of, line, milli) in receipt.lines.iter().filter_map(Line::receipted_return) {
            let sold = self.store.sold_milli(of, line);
            let wrong = customers.record_return((of.to_string(), line), milli, sold, place, held);
            self.slot.judge(Check::ReturnedOnce, wrong);
        }
    }

    /// Voids the cart's return lines after another lane refunded them first. The rest of the cart is kept.
    pub(super) async fn void_returns(&mut self) {
        if self.is_paying {
            self.cancel_tenders().await;
        }
        for line in self.returns.clone().into_keys() {
            self.expect_ok(LineCommand::VoidLine { line }).await;
        }
    }
}
