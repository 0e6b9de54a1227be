//! Customers who return items bought at any lane. Some try to return the same items at two lanes at once.

use model::{
    CartEvent, Command, Event, Line, LineCommand, Receipt, Refusal, ReturnCommand, SaleEvent,
    TenderCommand,
};

use super::SimCashier;
use super::requests::approved;
use crate::checks::Check;
use crate::customers::{JournalEnds, JournalPosition, ReturnSource, ReturnedItems, Visit};
use crate::fixtures;

/// Returns the original receipt id, line number and quantity in thousandths of each return line on a receipt.
fn returned(receipt: &Receipt) -> Vec<(String, u32, i64)> {
    let lines = receipt.lines.iter();
    let returned = lines.filter_map(|line| {
        let (receipt, number, milli) = line.receipted_return()?;
        Some((receipt.to_string(), number, milli))
    });
    returned.collect()
}

impl SimCashier {
    /// Returns part of an earlier purchase. The customer may then buy something else.
    pub(super) async fn start_return(&mut self) {
        let Some(sale) = self.store.random_recent_sale(&mut self.rng) else {
            return;
        };
        let sold = sale.receipt.lines.iter();
        let is_returnable =
            |line: &&Line| line.detail.returned.is_none() && !line.is_non_merchandise();
        let sold: Vec<&Line> = sold.filter(is_returnable).collect();
        if sold.is_empty() {
            return;
        }
        let line = *self.rng.pick(&sold);
        let pieces = line.quantity.pieces().unwrap_or(1);
        let some = self.rng.between(1, pieces.max(1).unsigned_abs());
        let goods = ReturnedItems {
            receipt: sale.receipt.id.to_string(),
            at: JournalPosition {
                lane: sale.lane,
                seq: sale.seq,
            },
            line: line.number,
            sold_milli: line.quantity.milli(),
            quantity: (pieces > 1 && self.rng.chance(700)).then(|| some.to_string()),
        };
        self.maybe_send_to_another_lane(|| Visit::Return(goods.clone()));
        self.add_return(&goods).await;
    }

    /// Serves a customer who only wants to return items.
    pub(super) async fn serve_return_only(&mut self, goods: &ReturnedItems) {
        self.add_return(goods).await;
        if self.has_cart {
            self.finish().await;
        }
    }

    async fn add_return(&mut self, goods: &ReturnedItems) {
        let command = Command::Return(ReturnCommand::Return {
            receipt: goods.receipt.clone(),
            line: goods.line,
            quantity: goods.quantity.clone(),
            reason: "the customer does not like it".to_owned(),
            restock: self.rng.chance(700),
            serial: None,
        });
        let command = approved(fixtures::SUPERVISOR, command);
        let held = self.journal_heads();
        match self.request(command.clone()).await {
            Ok(done) => self.track(&done),
            Err(Refusal::UnknownReceipt { .. }) => {
                let wrong = goods.at.is_in(&held).then(|| {
                    let receipt = &goods.receipt;
                    format!("receipt {receipt} is unknown to a lane that has its journal entry")
                });
                self.report_if_some(Check::ReturnedOnce, wrong);
            }
            Err(Refusal::AlreadyReturned { .. }) => {
                let wrong = self.check_already_returned(goods);
                self.report_if_some(Check::ReturnedOnce, wrong);
            }
            Err(refusal) => self.report_refusal(&command, &refusal),
        }
    }

    /// Checks a lane's claim that these items were already returned. Returns an error message if the claim is
    /// unjustified.
    fn check_already_returned(&self, goods: &ReturnedItems) -> Option<String> {
        let of = (goods.receipt.clone(), goods.line);
        let asked = goods.quantity.as_ref();
        // A request without a quantity returns everything that is left, so any remainder is enough.
        let milli = asked.map_or(1, |pieces| 1000 * pieces.parse().unwrap_or(0));
        let in_basket = self.returns.values().filter(|(source, _)| *source == of);
        let in_basket = in_basket.map(|(_, milli)| milli).sum();
        let customers = &self.store.customers;
        customers.check_return_refusal(&of, milli, in_basket, goods.sold_milli)
    }

    /// Marks the cart's returns as in flight, because another lane may be refunding the same lines
    /// concurrently.
    pub(super) fn begin_returns(&self) {
        for (of, milli) in self.returns.values() {
            self.store.customers.begin_return(of, *milli);
        }
    }

    /// Clears the in-flight mark after the lane did not refund the cart's returns.
    pub(super) fn abort_returns(&self) {
        for (of, milli) in self.returns.values() {
            self.store.customers.abort_return(of, *milli);
        }
    }

    /// Checks a lane's claim that another lane already refunded the returns in the cart.
    pub(super) fn check_refund_refusal(&self) {
        let customers = &self.store.customers;
        let own = |of: &ReturnSource| -> i64 {
            let lines = self.returns.values().filter(|(source, _)| source == of);
            lines.map(|(_, milli)| milli).sum()
        };
        let mut sources = self.returns.values().map(|(of, _)| of);
        let has_reason = sources.any(|of| customers.is_claimed_by_others(of, own(of)));
        let wrong = (!has_reason).then(|| {
            let returns = &self.returns;
            format!("the refund of {returns:?} was refused, but nobody else has returned any of it")
        });
        self.report_if_some(Check::ReturnedOnce, wrong);
    }

    /// Records and checks the returns on a receipt. `held` is the lane's journal heads at the time of the
    /// request.
    pub(super) fn record_returns(
        &self,
        receipt: &Receipt,
        place: JournalPosition,
        held: &JournalEnds,
    ) {
        let customers = &self.store.customers;
        for (of, line, milli) in returned(receipt) {
            let sold = self.store.sold_milli(&of, line);
            let wrong = customers.record_return((of, line), milli, sold, place, held);
            self.report_if_some(Check::ReturnedOnce, wrong);
        }
    }

    /// Voids the cart's return lines after another lane refunded them first. The rest of the cart is kept.
    pub(super) async fn void_returns(&mut self) {
        if self.is_paying {
            self.expect_ok(Command::Tender(TenderCommand::CancelTender))
                .await;
        }
        let lines: Vec<u32> = self.returns.keys().copied().collect();
        for line in lines {
            self.expect_ok(Command::Line(LineCommand::VoidLine { line }))
                .await;
        }
    }

    /// Tracks the return lines of the open cart.
    pub(super) fn track_returns(&mut self, event: &Event) {
        match event {
            Event::Cart(CartEvent::LineAdded { line, .. }) => self.track_return(line),
            Event::Cart(CartEvent::LineVoided { line, .. }) => {
                self.returns.remove(line);
            }
            Event::Sale(SaleEvent::Resumed { open, .. }) => {
                self.returns.clear();
                open.live_lines().for_each(|line| self.track_return(line));
            }
            Event::Sale(SaleEvent::CartOpened { .. }) => self.returns.clear(),
            _ => {}
        }
    }

    fn track_return(&mut self, line: &Line) {
        if let Some((of, number, _)) = line.receipted_return() {
            let source = (of.to_string(), number);
            self.returns
                .insert(line.number, (source, line.quantity.milli()));
        }
    }
}
