//! A simulated cashier who rings up carts, suspends some of them, manages the drawer and remembers what the
//! lane acknowledged.
//!
//! The lane's responses are compared with what it later prints and counts. A receipt must contain exactly the
//! acknowledged scans, the drawer must reflect all cash paid in and out, and a suspended cart must resume
//! unchanged.

mod cards;
mod checkout;
mod drawer;
mod errands;
mod mornings;
mod outages;
mod payment;
mod recorded;
mod remedies;
mod requests;
mod reservations;
mod returns;
mod risks;
mod scripted;
mod stock;
mod suspend;
mod takeover;

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use api::CommandOutput;
use catalog::{CustomerId, ItemId};
use ledger::{LaneId, Seq};
use model::{
    CardEvent, CartCommand, CartEvent, CartPhase, Command, Event, ItemCommand, LineCommand,
    Receipt, Refusal, SaleEvent, SessionCommand,
};
use money::Quantity;
use tokio::sync::{Notify, mpsc, watch};
use tokio::time::{Instant, sleep, sleep_until};

use crate::baskets;
use crate::checks::Check;
use crate::commands::{CANCEL_TENDER, CASH, sign_in_as, void_cart};
use crate::customers::{JournalPosition, ReturnSource, SimJournalHeads, Visit};
use crate::fixtures::{
    self, AGE_MIN, CASHIER_IDS, MANAGER_ID, SUPERVISOR_ID, UNKNOWN_CODE, is_merchandise,
};
use crate::random::SimRng;
use crate::scenario::{Range, WorkloadSpec};
use crate::store::{AcknowledgedSale, LaneSlot, SimProcess, Store};
pub use checkout::LaneCheckout;
use drawer::CashTracker;
use requests::with_approval;

/// How often a waiting cashier polls the lane.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The probability that the next customer resumes a suspended cart, if there is one.
const RESUME_PERMILLE: u64 = 500;
/// The time between customers on a normal day, in milliseconds.
const NEXT_CUSTOMER_MS: (u64, u64) = (6_000, 48_000);
/// The average time that serving a customer takes on a normal day, in milliseconds.
const SERVICE_MS: f64 = 18_000.0;
/// The time between scans, in milliseconds. Scans in a burst have no delay.
const NEXT_ITEM_MS: (u64, u64) = (1_200, 10_800);

pub struct SimCashier {
    store: Arc<Store>,
    slot: Arc<LaneSlot>,
    workload: WorkloadSpec,
    /// The random stream of the current customer, so that what happens to one does not change the next.
    rng: SimRng,
    /// Seeds the stream of each of the lane's own customers.
    arrivals: SimRng,
    /// Seeds the stream of each customer from `queue`.
    visitors: SimRng,
    process: watch::Receiver<Option<SimProcess>>,
    closing: watch::Receiver<bool>,
    /// Is notified when the cashier stops for good, because the run was halted.
    halted: Arc<Notify>,
    commands: u64,
    /// The acknowledged lines of the open cart.
    lines: BTreeMap<u32, (ItemId, Quantity)>,
    /// The return lines in the open cart. Each holds the original receipt line and the quantity, in
    /// thousandths of a unit.
    returns: BTreeMap<u32, (ReturnSource, i64)>,
    has_cart: bool,
    /// The customer attached to the open cart.
    customer: Option<CustomerId>,
    /// Whether the open cart is partly paid.
    is_paying: bool,
    /// The lane's journal heads at the time payment began.
    heads_at_payment: SimJournalHeads,
    /// The number of coupons on the open cart.
    coupons: usize,
    /// Whether the current customer is scripted. Other customers never use a scripted customer's resources.
    is_scripted: bool,
    /// The last receipt that the lane printed.
    printed: Option<Receipt>,
    /// When the most recent command was first sent.
    requested_at: Instant,
    /// When the lane received the catalog, until it has found one of the store's initial customers.
    new_since_ms: Option<u64>,
    cash: CashTracker,
    risks: risks::OpenRisks,
    /// The offers that the lane withheld from the open cart because it was offline when payment began.
    withheld_offers: Vec<String>,
    /// The queue of customers arriving from other lanes. `None` once the store has closed.
    queue: Option<mpsc::Receiver<Visit>>,
}

impl SimCashier {
    /// Keeps a cashier at a machine until the store closes. Each lane that the machine becomes gets a new one.
    pub fn staff(
        store: Arc<Store>,
        slot: Arc<LaneSlot>,
        rng: SimRng,
        closing: watch::Receiver<bool>,
    ) -> impl Future<Output = ()> {
        let machine = slot.clone();
        let hire = move || {
            let rng = rng.fork(&format!("cashier of {}", slot.label()));
            SimCashier::new(store.clone(), slot.clone(), rng, closing.clone())
        };

        // The first cashier's queue must exist before a script sends anyone there.
        let mut cashier = hire();
        let mut generation = machine.watch_generation();
        async move {
            loop {
                tokio::select! {
                    biased;
                    () = machine.wait_gone() => return,
                    _ = generation.changed() => {}
                    () = cashier.run_shift() => return,
                }
                cashier = hire();
            }
        }
    }

    pub fn new(
        store: Arc<Store>,
        slot: Arc<LaneSlot>,
        rng: SimRng,
        closing: watch::Receiver<bool>,
    ) -> SimCashier {
        SimCashier {
            queue: Some(store.customers.open_queue(&slot.name)),
            commands: slot.command_count(),
            process: slot.watch_process(),
            workload: store.scenario.workload.clone(),
            store,
            slot,
            arrivals: rng.fork("arrivals"),
            visitors: rng.fork("visitors"),
            rng,
            closing,
            halted: Arc::default(),
            lines: BTreeMap::new(),
            returns: BTreeMap::new(),
            has_cart: false,
            customer: None,
            is_paying: false,
            heads_at_payment: SimJournalHeads::new(),
            coupons: 0,
            is_scripted: false,
            printed: None,
            requested_at: Instant::now(),
            new_since_ms: None,
            cash: CashTracker::default(),
            risks: Vec::new(),
            withheld_offers: Vec::new(),
        }
    }

    /// Works until the store closes, then finishes the open sale and counts the drawer.
    async fn run_shift(self) {
        let halted = self.halted.clone();
        tokio::select! {
            biased;
            () = halted.notified() => {}
            () = Box::pin(self.work()) => {}
        }
    }

    async fn work(mut self) {
        self.wait_for_catalog().await;
        self.new_since_ms = Some(self.store.timeline.elapsed_ms());
        if *self.closing.borrow() {
            return;
        }
        if self.slot.is_clone() && self.slot.generation() == 0 {
            self.excuse_cloned_reservations();
            Box::pin(self.reset_cloned_register()).await;
        } else {
            self.sign_in().await;
        }
        if self.cash.drawer.is_none() {
            self.open_drawer().await;
        }

        if let Some(recorded) = &self.store.clone().scenario.recorded {
            Box::pin(self.serve_recorded(recorded)).await;
        }
        while !*self.closing.borrow() {
            let ControlFlow::Continue(visit) = self.next_visit().await else {
                break;
            };
            let _in_use = Box::pin(self.wait_until_open()).await;
            match visit {
                Some(Visit::Resume(ticket)) => self.resume(*ticket).await,
                Some(Visit::Return(items)) => self.serve_return_only(&items).await,
                Some(Visit::Scripted(request)) => self.serve_scripted(request).await,
                Some(Visit::ContestedSale(command, done)) => {
                    Box::pin(self.take_contested_sale(&command, done)).await
                }
                Some(Visit::Takeover(free)) => self.take_over_sale(free).await,
                None if self.rng.chance_permille(self.workload.takeovers_permille) => {
                    self.run_interrupted_sale().await
                }
                None => self.ring_up_sale().await,
            }
            self.between_customers().await;
        }
        self.queue = None;
        self.count_drawer().await;
    }

    async fn sign_in(&mut self) {
        let employee = *self.rng.pick(&CASHIER_IDS);
        self.expect_ok(sign_in_as(employee)).await;
    }

    /// Waits for the next customer. Returns a visit if the customer comes from another lane or has a suspend
    /// ticket, or `None` for an ordinary sale. Breaks if the store has closed and nobody is about to pay.
    async fn next_visit(&mut self) -> ControlFlow<(), Option<Visit>> {
        let mut arrivals = self.arrivals.clone();
        self.rng = SimRng::new(arrivals.next_u64());
        let due = Instant::now() + self.arrival_delay();

        let visitor = async {
            match &mut self.queue {
                Some(queue) => queue.recv().await,
                None => std::future::pending().await,
            }
        };
        let closed = async {
            drop(self.closing.wait_for(|closing| *closing).await);
            // A customer who is already in the store is still served.
            if due <= Instant::now() + Duration::from_millis(NEXT_CUSTOMER_MS.1) {
                std::future::pending::<()>().await;
            }
        };
        tokio::select! {
            biased;
            visit = visitor => {
                self.rng = SimRng::new(self.visitors.next_u64());
                return ControlFlow::Continue(visit);
            }
            () = sleep_until(due) => self.arrivals = arrivals,
            () = self.store.switches.end_of_day_requested(&self.slot) => self.arrivals = arrivals,
            () = closed => return ControlFlow::Break(()),
        }

        let mut ticket = None;
        if !self.slot.has_twin() && self.rng.chance_permille(RESUME_PERMILLE) {
            ticket = self
                .store
                .customers
                .take_ticket(&mut self.rng.fork("ticket"));
        }
        ControlFlow::Continue(ticket.map(|ticket| Visit::Resume(Box::new(ticket))))
    }

    async fn between_customers(&mut self) {
        if self.has_cart {
            return;
        }
        Box::pin(self.maybe_run_errand()).await;
        self.maybe_count_stock().await;
        if self.rng.chance_permille(self.workload.drawer_permille) {
            self.run_random_drawer_operation().await;
        }
        if self
            .rng
            .chance_permille(self.workload.cashier_changes_permille)
        {
            self.expect_ok(SessionCommand::SignOut).await;
            self.sign_in().await;
        }
    }

    /// Returns the id of the lane, if its process is running.
    fn lane_id(&self) -> Option<LaneId> {
        self.slot.process().map(|p| p.lane_id())
    }

    /// Forgets a sale that another lane has taken over.
    fn forget_sale(&mut self) {
        self.cash.paid = 0;
        self.has_cart = false;
        self.is_paying = false;
    }

    /// Picks the time until the next customer. Below a rate of 1, serving takes no longer than usual, so the wait
    /// makes up the difference.
    fn arrival_delay(&mut self) -> Duration {
        let normal_ms = self.rng.within(NEXT_CUSTOMER_MS) as f64;
        let rate = self.workload.rate;
        let idle_ms = (SERVICE_MS / rate - SERVICE_MS).max(0.0);
        Duration::from_millis((normal_ms / rate + idle_ms) as u64)
    }

    /// Pauses within a sale. A high rate shortens the pause, but a low rate does not lengthen it.
    async fn pause(&mut self, range_ms: Range) {
        let normal_ms = self.rng.within(range_ms) as f64;
        let speed = self.workload.rate.max(1.0);
        sleep(Duration::from_millis((normal_ms / speed) as u64)).await;
    }

    /// Checks that a lane that is still receiving the store does not call a correct PIN wrong.
    async fn try_signing_in_early(&mut self) {
        let process = self.slot.process();
        if process.is_none_or(|it| it.view().status.book_version > 0) {
            return;
        }

        let sign_in = sign_in_as(CASHIER_IDS[0]);
        match self.send_command(sign_in.clone()).await {
            Ok(_) => drop(
                self.send_command(Command::Session(SessionCommand::SignOut))
                    .await,
            ),
            Err(Refusal::NotReady) => self.slot.record_event("is not ready for a sign-in"),
            Err(refusal) => self.report_refusal(&sign_in, &refusal),
        }
    }

    /// Waits until the lane has received the catalog, which takes a moment after joining.
    async fn wait_for_catalog(&mut self) {
        self.try_signing_in_early().await;
        while !*self.closing.borrow() {
            let process = self.slot.process();
            if process.is_some_and(|p| p.view().status.book_version > 0) {
                return;
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Resets the register state that a clone inherited from the original lane's disk. The lane may refuse
    /// some of the commands that this sends.
    async fn reset_cloned_register(&mut self) {
        let void = with_approval(
            SUPERVISOR_ID,
            void_cart("this is not the customer's register"),
        );
        let sign_in = sign_in_as(CASHIER_IDS[0]);
        let end_training = with_approval(MANAGER_ID, SessionCommand::EndTraining);
        let cancel = with_approval(SUPERVISOR_ID, CANCEL_TENDER);
        for command in [void.clone(), CASH, cancel, void, end_training, sign_in] {
            while self.slot.process().is_none_or(|it| it.awaits_terminal()) {
                sleep(POLL_INTERVAL).await;
            }
            drop(self.send_command(command).await);
        }

        if let Some(process) = self.slot.process() {
            self.cash.inherit(&process.lane.store.working_register());
        }
    }

    async fn ring_up_sale(&mut self) {
        self.lines.clear();
        if self.rng.chance_permille(300) && !self.has_cart {
            let reference = Some(format!("{}/{}", self.slot.name, self.commands));
            self.expect_ok(CartCommand::OpenCart { reference }).await;
        }
        if self.rng.chance_permille(self.workload.returns_permille) {
            self.start_return().await;
            if self.has_cart && self.rng.chance_permille(500) {
                return self.finish().await;
            }
        }
        self.maybe_identify_customer().await;
        for pieces in baskets::next_quantities(&mut self.rng, self.workload.scans) {
            self.scan(pieces).await;
            if self.rng.chance_permille(self.workload.corrections_permille) {
                if self.rng.chance_permille(500) {
                    self.change_quantity().await
                } else {
                    self.void_random_line().await
                }
            }
            // Occasionally scan in a burst, with no pause before the next item.
            if self.rng.chance_permille(700) {
                self.pause(NEXT_ITEM_MS).await;
            }
        }
        self.maybe_buy_credit().await;
        self.maybe_present_coupon().await;
        if self.should_suspend() && self.suspend().await {
            return;
        }
        self.finish().await;
    }

    /// Sometimes has the current customer also show up at another lane at the same time.
    fn maybe_send_to_another_lane(&mut self, visit: impl FnOnce() -> Visit) {
        let twice = self.workload.duplicates_permille;
        if self.rng.chance_permille(twice) {
            self.store
                .customers
                .send_to_another_lane(&self.slot.name, &mut self.rng, visit());
        }
    }

    /// Randomly decides whether to suspend the open cart.
    fn should_suspend(&mut self) -> bool {
        let permille = self.workload.suspends_permille;
        self.has_cart && !self.slot.has_twin() && self.rng.chance_permille(permille)
    }

    /// Finishes the sale: the customer either pays or abandons the cart.
    async fn finish(&mut self) {
        let walks_away = self.workload.abandoned_carts_permille;
        if self.rng.chance_permille(walks_away) || self.lines.is_empty() {
            self.void_sale().await;
        }
        if self.has_cart && !self.lines.is_empty() {
            self.pay().await;
        }
    }

    /// Refunds any tenders and has a supervisor void the abandoned sale.
    async fn void_sale(&mut self) {
        if self.is_paying {
            self.cancel_tenders().await;
        }
        if self.has_cart {
            self.expect_approved(SUPERVISOR_ID, void_cart("the customer left"))
                .await;
        }
    }

    /// Scans a random item, using the quantity from a real basket if there is one.
    async fn scan(&mut self, pieces: Option<u32>) {
        let (code, quantity) = fixtures::pick_scan(&mut self.rng, pieces);
        let scan = Command::Item(ItemCommand::Scan {
            code: code.clone(),
            quantity,
            cart: None,
        });
        match self.send_command(scan.clone()).await {
            Ok(done) => self.track(&done),
            Err(Refusal::NotSoldNow { .. }) if self.store.scenario.own_store.is_some() => {}
            Err(Refusal::AgeCheck { years: asked, .. }) => {
                let own = self.store.scenario.own_store.as_ref();
                let years = own.map_or(AGE_MIN, |_| asked);
                self.expect_ok(ItemCommand::ConfirmAge { years }).await;
                self.expect_ok(scan).await;
            }
            Err(Refusal::UnknownCode { .. }) if code == UNKNOWN_CODE => {}
            Err(refusal) => self.report_refusal(&scan, &refusal),
        }
    }

    async fn change_quantity(&mut self) {
        if let Some(line) = self.pick_line() {
            let quantity = self.rng.between(1, 9).to_string();
            let own = self.store.scenario.own_store.as_ref();
            let reason = own.map(|_| "miscounted".to_owned());
            self.expect_ok(LineCommand::SetQuantity {
                line,
                quantity,
                reason,
            })
            .await;
        }
    }

    async fn void_random_line(&mut self) {
        if let Some(line) = self.pick_line() {
            self.expect_ok(LineCommand::VoidLine { line }).await;
        }
    }

    fn pick_line(&mut self) -> Option<u32> {
        let mut lines = Vec::from_iter(self.lines.keys().copied());
        lines.retain(|line| {
            is_merchandise(&self.lines[line].0.0) && !self.returns.contains_key(line)
        });
        self.rng.take_one(lines)
    }

    /// Returns the lane's open cart, if its process is running.
    fn open_cart(&self) -> Option<model::Cart> {
        self.slot.process()?.lane.store.working_register().cart
    }

    /// Notes that the next command may raise an exception of this kind.
    fn provoke(&self, kind: ledger::ExceptionKind) {
        self.store.work.provoke(kind);
    }

    fn record_receipt(&mut self, receipt: Receipt, seq: Seq, held: &SimJournalHeads) {
        let printed: BTreeMap<_, _> = receipt
            .lines
            .iter()
            .map(|line| (line.number, (line.item.clone(), line.quantity)))
            .collect();
        self.slot
            .require(Check::ReceiptMatchesCart, printed == self.lines, || {
                format!(
                    "receipt {} has lines {printed:?}, but the acknowledged lines were {:?}",
                    receipt.id, self.lines
                )
            });
        let Some(lane) = self.lane_id() else {
            let message = "a receipt came from a lane that is not running";
            return self.report_violation(Check::NoPhantomReceipts, message);
        };
        let place = JournalPosition { lane, seq };
        self.store
            .accounts
            .record_receipt(&receipt, self.observed_response());
        self.store
            .shelf
            .record_receipt(&receipt, &self.observed_response());
        self.check_gift_cards_after_night(&receipt);

        // If this machine may lose, no journal head proves that another lane knows of the receipt.
        let mut known_at = place;
        if self.slot.has_twin() {
            known_at.seq = Seq::MAX;
        }
        self.record_returns(&receipt, known_at, held);
        self.record_redemptions(&receipt, known_at);
        self.record_issued_credit(&receipt, known_at);

        self.record_sale_cost(&receipt, place);
        self.printed = Some(receipt.clone());
        let sale = AcknowledgedSale { lane, seq, receipt };
        self.store.record_sale(&self.slot.name, sale);
    }

    fn track_line(&mut self, line: &model::Line) {
        self.lines
            .insert(line.number, (line.item.clone(), line.quantity));
        if let Some((of, number, milli)) = line.receipted_return() {
            let source = (of.to_string(), number);
            self.returns.insert(line.number, (source, milli));
        }
    }

    /// Updates the cashier's copy of the cart from an acknowledged response.
    fn track(&mut self, done: &CommandOutput) {
        for event in &done.events {
            self.cash.apply(event);
            self.track_risks(event);

            match event {
                Event::Cart(CartEvent::CouponAdded { .. }) => self.coupons += 1,
                Event::Cart(CartEvent::CouponRemoved { .. }) => self.coupons -= 1,
                Event::Cart(CartEvent::Tendered {
                    cart,
                    tender: model::Tender::Points { .. },
                }) if !risks::risks_points(done) => {
                    self.is_paying = true;
                    self.store
                        .accounts
                        .record_points_tendered(*cart, self.observed_response());
                }
                Event::Sale(SaleEvent::CartOpened { .. }) => {
                    self.coupons = 0;
                    self.has_cart = true;
                    self.lines.clear();
                    self.returns.clear();
                }
                Event::Sale(
                    SaleEvent::CartVoided { .. }
                    | SaleEvent::Completed { .. }
                    | SaleEvent::Suspended { .. },
                ) => {
                    self.has_cart = false;
                    self.is_paying = false;
                    self.customer = None;
                }
                Event::Cart(CartEvent::CustomerSet { customer, .. }) => {
                    if fixtures::has_account(customer) {
                        self.new_since_ms = None;
                    }
                    self.customer = Some(customer.clone())
                }
                Event::Sale(SaleEvent::Resumed { open, .. }) => {
                    self.coupons = open.terms.coupons.len();
                    self.has_cart = true;
                    self.is_paying = matches!(open.phase, CartPhase::Paying { .. });
                    self.customer = open.customer.as_ref().map(|(id, _)| id.clone());
                    self.lines.clear();
                    self.returns.clear();
                    open.live_lines().for_each(|line| self.track_line(line));
                }
                Event::Cart(CartEvent::Tendered { .. })
                | Event::Card(CardEvent::CardRequested { .. }) => self.is_paying = true,
                Event::Cart(CartEvent::TendersCanceled { .. }) => self.is_paying = false,
                Event::Cart(CartEvent::LineAdded { line, .. }) => self.track_line(line),
                Event::Cart(CartEvent::QuantityChanged { line, quantity, .. }) => {
                    if let Some((_, known)) = self.lines.get_mut(line) {
                        *known = *quantity;
                    }
                }
                Event::Cart(CartEvent::LineVoided { line, .. }) => {
                    self.lines.remove(line);
                    self.returns.remove(line);
                }
                Event::Cart(CartEvent::LinesMerged { lines, into, .. }) => {
                    let merged = lines.iter().filter_map(|line| self.lines.remove(line));
                    let more: i64 = merged.map(|(_, quantity)| quantity.milli()).sum();
                    if let Some((_, known)) = self.lines.get_mut(into) {
                        *known = Quantity::from_milli(known.milli() + more, known.unit());
                    }
                }
                _ => {}
            }
        }
    }
}
