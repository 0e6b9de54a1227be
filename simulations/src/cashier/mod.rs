//! A cashier: rings up baskets, puts some aside, handles the drawer, and remembers what was
//! acknowledged.
//!
//! What the lane answered is held against what it prints and counts later: a scan that was
//! acknowledged is on the receipt, and nothing else is; cash that went in or out is in the drawer or
//! is not; a basket that was put aside is taken up as it was.

mod asking;
mod cards;
mod drawer;
mod errands;
mod paying;
mod rescue;
mod returns;
mod scarce;
mod slips;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use api::Done;
use catalog::{CustomerId, EmployeeId, ItemId};
use ledger::{LaneId, Seq};
use money::Quantity;
use sale::{CartPhase, Command, Event, Pin, Receipt, Refusal};
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep};

use crate::baskets;
use crate::checks::Check;
use crate::customers::{JournalEnds, JournalPosition, ReturnSource, Visit};
use crate::goods::{self, is_goods};
use crate::random::Dice;
use crate::scenario::{Range, WorkPart};
use crate::store::{Acknowledged, SimProcess, Slot, Store};
use asking::approved;
use drawer::Cash;

/// How often a cashier without anything to sell looks again.
const LOOK_EVERY: Duration = Duration::from_millis(500);
/// Customers who come with a slip, where some have one.
const BACK_PERMILLE: u64 = 500;
/// Between two customers of a normal day, in milliseconds.
const NEXT_CUSTOMER_MS: (u64, u64) = (6_000, 48_000);
/// Between two scans, where the next item is not in the hand already.
const NEXT_ITEM_MS: (u64, u64) = (1_200, 10_800);

pub struct SimCashier {
    store: Arc<Store>,
    slot: Arc<Slot>,
    dice: Dice,
    process: watch::Receiver<Option<SimProcess>>,
    closing: watch::Receiver<bool>,
    commands: u64,
    /// Lines of the open cart as they were acknowledged.
    lines: BTreeMap<u32, (ItemId, Quantity)>,
    /// Those of them that take goods back: of what, and how much in thousandths.
    returns: BTreeMap<u32, (ReturnSource, i64)>,
    has_cart: bool,
    /// Whose number is on the open cart.
    customer: Option<CustomerId>,
    /// Whether some of the open cart was paid.
    is_paying: bool,
    /// What the lane held as that began.
    held_at_paying: JournalEnds,
    /// Coupons of the open cart.
    coupons: usize,
    /// Whether the customer is a scripted one, whose things nobody else uses.
    is_scripted: bool,
    /// The last receipt that the lane printed.
    printed: Option<Receipt>,
    /// When the lane was last asked for something new.
    asked_at: Instant,
    cash: Cash,
    /// Customers who come from another lane; nobody comes to a copy of one.
    counter: Option<mpsc::Receiver<Visit>>,
}

impl SimCashier {
    pub fn new(
        store: Arc<Store>,
        slot: Arc<Slot>,
        dice: Dice,
        closing: watch::Receiver<bool>,
    ) -> SimCashier {
        let counter = (!slot.is_copy()).then(|| store.customers.open(&slot.name));
        SimCashier {
            process: slot.watch(),
            store,
            slot,
            dice,
            closing,
            commands: 0,
            lines: BTreeMap::new(),
            returns: BTreeMap::new(),
            has_cart: false,
            customer: None,
            is_paying: false,
            held_at_paying: JournalEnds::new(),
            coupons: 0,
            is_scripted: false,
            printed: None,
            asked_at: Instant::now(),
            cash: Cash::default(),
            counter,
        }
    }

    /// Works until the store closes; then finishes the open sale and counts the drawer.
    pub async fn work(mut self) {
        self.wait_for_goods().await;
        if self.slot.is_copy() {
            return self.work_at_a_copy().await;
        }
        if *self.closing.borrow() {
            return;
        }
        self.sign_in().await;
        self.open_drawer().await;
        while !*self.closing.borrow() {
            match self.next_visit().await {
                Some(Visit::Slip(slip)) => self.resume(*slip).await,
                Some(Visit::Goods(goods)) => self.only_take_back(&goods).await,
                Some(Visit::Scripted(errand)) => self.run_errand(errand).await,
                Some(Visit::Rescue(free)) => self.rescue(free).await,
                None if self
                    .dice
                    .chance(self.store.scenario.work.take_overs_permille) =>
                {
                    self.doomed_sale().await
                }
                None => self.sale().await,
            }
            self.between_customers().await;
        }
        self.counter = None;
        self.count_drawer().await;
    }

    async fn sign_in(&mut self) {
        let employee = EmployeeId::from(*self.dice.pick(&goods::CASHIERS));
        let pin = Pin(goods::PIN.to_owned());
        self.must(Command::SignIn { employee, pin }).await;
    }

    /// Whoever comes from another lane, or with a slip; `None`: somebody with a basket.
    async fn next_visit(&mut self) -> Option<Visit> {
        let normal_ms = self.draw(NEXT_CUSTOMER_MS);
        let counter = self.counter.as_mut()?;
        tokio::select! {
            biased;
            visit = counter.recv() => return visit,
            () = sleep(normal_ms) => {}
        }
        match self.dice.chance(BACK_PERMILLE) {
            true => {
                let slip = self.store.customers.take(&mut self.dice)?;
                Some(Visit::Slip(Box::new(slip)))
            }
            false => None,
        }
    }

    async fn between_customers(&mut self) {
        let WorkPart {
            drawer_permille,
            sign_offs_permille,
            ..
        } = self.store.scenario.work;
        if self.has_cart {
            return;
        }
        if self.dice.chance(drawer_permille) {
            self.drawer_work().await;
        }
        if self.dice.chance(sign_offs_permille) {
            self.must(Command::SignOut).await;
            self.sign_in().await;
        }
    }

    /// Sells at a copy of a lane's disk until somebody stops it.
    async fn work_at_a_copy(&mut self) {
        self.take_over().await;
        while !*self.closing.borrow() {
            self.sale().await;
            self.pause(NEXT_CUSTOMER_MS).await;
        }
    }

    /// The lane that the process behind the window is.
    fn lane_id(&self) -> Option<LaneId> {
        self.slot.process().map(|p| p.lane.identity().lane)
    }

    /// What takes a normal day's cashier that long takes this one less, or more.
    fn draw(&mut self, (from_ms, to_ms): Range) -> Duration {
        let normal_ms = self.dice.between(from_ms, to_ms) as f64;
        let rate = self.store.scenario.work.rate;
        Duration::from_millis((normal_ms / rate) as u64)
    }

    async fn pause(&mut self, normal_ms: Range) {
        sleep(self.draw(normal_ms)).await;
    }

    /// A lane that has just joined sells once the catalog has reached it.
    async fn wait_for_goods(&mut self) {
        while !*self.closing.borrow() {
            let process = self.slot.process();
            if process.is_some_and(|p| p.lane.view().borrow().status.book_version > 0) {
                return;
            }
            sleep(LOOK_EVERY).await;
        }
    }

    /// Begins anew at a machine that has the register of another lane, as its disk had it: some of
    /// what is asked is refused there.
    async fn take_over(&mut self) {
        let reason = "this is not the customer's register".to_owned();
        let void = approved(goods::SUPERVISOR, Command::VoidCart { reason });
        let sign_in = Command::SignIn {
            employee: EmployeeId::from(goods::CASHIERS[0]),
            pin: Pin(goods::PIN.to_owned()),
        };
        for command in [void, Command::TenderCash { amount: None }, sign_in] {
            drop(self.ask(command).await);
        }
    }

    async fn sale(&mut self) {
        self.lines.clear();
        if self.dice.chance(300) && !self.has_cart {
            let reference = Some(format!("{}/{}", self.slot.name, self.commands));
            self.must(Command::OpenCart { reference }).await;
        }
        let WorkPart {
            scans,
            corrections_permille,
            returns_permille,
            ..
        } = self.store.scenario.work;
        if !self.slot.is_copy() && self.dice.chance(returns_permille) {
            self.customer_brings_back().await;
            if self.has_cart && self.dice.chance(500) {
                return self.finish().await;
            }
        }
        self.shows_number().await;
        for pieces in baskets::next(&mut self.dice, scans) {
            self.scan(pieces).await;
            if self.dice.chance(corrections_permille) {
                match self.dice.chance(500) {
                    true => self.change_quantity().await,
                    false => self.void_a_line().await,
                }
            }
            // A burst now and then: the next code is under the scanner already.
            if self.dice.chance(700) {
                self.pause(NEXT_ITEM_MS).await;
            }
        }
        self.buys_credit().await;
        self.hands_coupon().await;
        if self.may_suspend() && self.suspend().await {
            return;
        }
        self.finish().await;
    }

    /// Some customers are at another lane at the same moment.
    fn also_elsewhere(&mut self, visit: impl FnOnce() -> Visit) {
        let twice = self.store.scenario.work.twice_permille;
        if self.dice.chance(twice) {
            let customers = &self.store.customers;
            customers.send_elsewhere(&self.slot.name, &mut self.dice, visit());
        }
    }

    /// Whether the open basket is put aside now.
    fn may_suspend(&mut self) -> bool {
        let permille = self.store.scenario.work.suspends_permille;
        self.has_cart && !self.slot.is_copy() && self.dice.chance(permille)
    }

    /// The customer pays, or has left.
    async fn finish(&mut self) {
        let walks_away = self.store.scenario.work.walk_aways_permille;
        if self.dice.chance(walks_away) || self.lines.is_empty() {
            self.void_sale().await;
        }
        if self.has_cart && !self.lines.is_empty() {
            self.pay().await;
        }
    }

    /// The customer has left: what was paid is given back, and a supervisor voids the sale.
    async fn void_sale(&mut self) {
        if self.is_paying {
            self.must(Command::CancelTender).await;
        }
        if self.has_cart {
            let reason = "the customer left".to_owned();
            self.approved(goods::SUPERVISOR, Command::VoidCart { reason })
                .await;
        }
    }

    /// Scans something, as many pieces as a real basket says.
    async fn scan(&mut self, pieces: Option<u32>) {
        let (code, quantity) = goods::pick(&mut self.dice, pieces);
        let scan = Command::Scan {
            code: code.clone(),
            quantity,
        };
        match self.ask(scan.clone()).await {
            Ok(done) => self.note(&done),
            Err(Refusal::AgeCheck { .. }) => {
                let years = goods::AGE_MIN;
                self.must(Command::ConfirmAge { years }).await;
                self.must(scan).await;
            }
            Err(Refusal::UnknownCode { .. }) if code == goods::UNKNOWN_CODE => {}
            Err(refusal) => self.refused(&scan, &refusal),
        }
    }

    async fn change_quantity(&mut self) {
        if let Some(line) = self.any_line() {
            let quantity = self.dice.between(1, 9).to_string();
            let reason = None;
            self.must(Command::SetQuantity {
                line,
                quantity,
                reason,
            })
            .await;
        }
    }

    async fn void_a_line(&mut self) {
        if let Some(line) = self.any_line() {
            self.must(Command::VoidLine { line }).await;
        }
    }

    fn any_line(&mut self) -> Option<u32> {
        let goods = self.lines.iter().filter(|(_, (item, _))| is_goods(&item.0));
        let sold = goods.map(|(number, _)| *number);
        let sold = sold.filter(|number| !self.returns.contains_key(number));
        let lines: Vec<u32> = sold.collect();
        (!lines.is_empty()).then(|| *self.dice.pick(&lines))
    }

    fn wrong_if(&self, check: Check, wrong: Option<String>) {
        if let Some(what) = wrong {
            self.wrong(check, what);
        }
    }

    fn received(&mut self, receipt: Receipt, seq: Seq, held: &JournalEnds) {
        let printed: BTreeMap<u32, (ItemId, Quantity)> = receipt
            .lines
            .iter()
            .map(|line| (line.number, (line.item.clone(), line.quantity)))
            .collect();
        if printed != self.lines {
            let what = format!(
                "receipt {} has {printed:?}, and acknowledged was {:?}",
                receipt.id, self.lines
            );
            self.wrong(Check::ReceiptIsCart, what);
        }
        let Some(lane) = self.lane_id() else {
            let what = "a receipt came from a lane that does not run".to_owned();
            return self.wrong(Check::NothingInvented, what);
        };
        let place = JournalPosition { lane, seq };
        self.store.accounts.receipt(&receipt, self.answer());
        self.took_back(&receipt, place, held);
        self.was_given(&receipt, place);
        self.carries_away(&receipt, place);
        self.printed = Some(receipt.clone());
        self.store.timeline.holds(&self.slot.name, held);
        let sale = Acknowledged { lane, seq, receipt };
        self.store.acknowledge(&self.slot.name, sale);
    }

    /// Remembers the cart as it was acknowledged.
    fn note(&mut self, done: &Done) {
        for event in &done.events {
            self.cash.note(event);
            self.note_returns(event);

            match event {
                Event::CouponTaken { .. } => self.coupons += 1,
                Event::CouponReturned { .. } => self.coupons -= 1,
                Event::Tendered {
                    cart,
                    tender: sale::Tender::Points { .. },
                } if !self.store.scenario.takes_risks => {
                    self.is_paying = true;
                    self.store.accounts.points_handed(*cart, self.answer());
                }
                Event::CartOpened { .. } => {
                    self.coupons = 0;
                    self.has_cart = true;
                    self.lines.clear();
                }
                Event::CartVoided { .. } | Event::Completed { .. } | Event::Suspended { .. } => {
                    self.has_cart = false;
                    self.is_paying = false;
                    self.customer = None;
                }
                Event::CustomerSet { customer, .. } => self.customer = Some(customer.clone()),
                Event::Resumed { open, .. } => {
                    self.coupons = open.terms.coupons.len();
                    self.has_cart = true;
                    self.is_paying = matches!(open.phase, CartPhase::Paying { .. });
                    self.customer = open.customer.as_ref().map(|(id, _, _)| id.clone());
                    let lines = open.live_lines();
                    self.lines = lines
                        .map(|line| (line.number, (line.item.clone(), line.quantity)))
                        .collect();
                }
                Event::Tendered { .. } | Event::CardAsked { .. } => self.is_paying = true,
                Event::TendersReturned { .. } => self.is_paying = false,
                Event::LineAdded { line, .. } => {
                    self.lines
                        .insert(line.number, (line.item.clone(), line.quantity));
                }
                Event::QuantityChanged { line, quantity, .. } => {
                    if let Some((_, known)) = self.lines.get_mut(line) {
                        *known = *quantity;
                    }
                }
                Event::LineVoided { line, .. } => {
                    self.lines.remove(line);
                }
                _ => {}
            }
        }
    }
}
