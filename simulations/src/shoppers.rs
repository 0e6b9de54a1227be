//! Customers who try to turn restricted money into cash.
//!
//! Shoppers pay with every kind of tender, return several lines from several receipts, exchange items, use
//! gift receipts, pay deposits and have receipts voided. They ask for cash first, and then for each other
//! tender in turn. They know none of the store's rules: they try something, and try something else if it is
//! refused. In the end they return everything, which the store must allow.
//!
//! The same shoppers run against the pure core and against simulated stores, through [`SimCheckout`].

mod paying;
pub mod stores;

use std::collections::BTreeMap;

use itertools::Itertools;
use model::{
    CartEvent, Command, Event, ItemCommand, Line, LineCommand, Refusal, ReturnCommand,
    ReturnedLine, SaleEvent, TenderCommand,
};
use parking_lot::{Mutex, MutexGuard};

use crate::commands::{at_risk, resume_sale, scan_quantity, set_customer};
use crate::fixtures::{self, AGE_MIN, CUSTOMER_IDS, StoreRules, UNRECEIPTED_CASH_MAX_MINOR};
use crate::money_trail::{MoneyTrail, RecordedRisks, TracedKind, TrailVerdict};
use crate::random::SimRng;

/// The items that shoppers buy. Among them are a promotion, a bottle deposit, a weight and each kind of tax.
const ITEMS: [&str; 9] = [
    "EGGS", "PASTA", "SAUCE", "COLA", "BANANAS", "SOAP", "TOWELS", "CARD", "WINE",
];
/// The loyalty number that all shoppers share.
pub const MEMBER: &str = CUSTOMER_IDS[0];

/// A register at which a manager is signed in.
pub trait SimCheckout {
    /// Returns the index of the register's store.
    fn store(&self) -> usize;

    /// Executes a command and waits for the card terminal. Returns all events that followed from it.
    async fn send(&mut self, command: Command) -> Result<Vec<Event>, Refusal>;
}

/// The codes on a receipt.
#[derive(Clone, Debug)]
struct HeldReceipt {
    barcode: String,
    gift_barcode: String,
}

/// The ticket of a suspended sale or an order.
#[derive(Clone, Debug)]
struct HeldTicket {
    store: usize,
    number: String,
    /// Whether the customer has canceled the sale and waits to be paid back.
    is_canceled: bool,
}

/// Everything that a group of shoppers has received. They share it, so two of them may present the same
/// receipt or gift card at the same time.
#[derive(Clone, Debug, Default)]
pub struct Household {
    pub trail: MoneyTrail,
    pub risks: RecordedRisks,
    /// How often each kind of case occurred, apart from those that the receipts show.
    cases: BTreeMap<&'static str, u64>,
    /// The codes of the sales in `trail`, in the same order.
    receipts: Vec<HeldReceipt>,
    tickets: Vec<HeldTicket>,
    /// The latest return that a register accepted, and the index of its store.
    last_return: Option<(Command, usize)>,
    /// The number of gift cards and vouchers that were given a number.
    numbers: u64,
}

impl Household {
    pub fn shared() -> Mutex<Household> {
        let mut household = Household::default();
        household.trail.unreceipted_cash_max_minor = UNRECEIPTED_CASH_MAX_MINOR;
        Mutex::new(household)
    }

    fn count(&mut self, case: &'static str) {
        *self.cases.entry(case).or_default() += 1;
    }

    /// Returns whether a refund could be owed to this kind of tender.
    fn has_used(&self, kind: TracedKind) -> bool {
        let mut tenders = self.trail.sales.iter().flat_map(|sale| &sale.tenders);
        matches!(kind, TracedKind::Cash | TracedKind::StoreCredit)
            || tenders.any(|tender| tender.kind == kind)
    }

    fn new_number(&mut self, prefix: &str) -> String {
        self.numbers += 1;
        format!("{prefix}{}", self.numbers)
    }

    /// Adds how often each kind of case occurred to `cases`.
    pub fn count_cases(&self, cases: &mut BTreeMap<&'static str, u64>) {
        let mut add = |case, count: u64| *cases.entry(case).or_default() += count;
        for (case, count) in &self.cases {
            add(*case, *count);
        }
        for sale in &self.trail.sales {
            let returned = if sale.is_void {
                &[]
            } else {
                sale.returned.as_slice()
            };
            let refunds = |kind| {
                sale.tenders
                    .iter()
                    .any(|it| it.kind == kind && it.minor < 0)
            };
            let is_several = returned
                .iter()
                .any(|it| it.receipt != sale.returned[0].receipt);
            let seen = [
                ("receipts", true),
                ("returns", !returned.is_empty()),
                ("returns from several receipts", is_several),
                ("exchanges", !returned.is_empty() && !sale.bought.is_empty()),
                (
                    "gift receipts",
                    returned.iter().any(|it| it.has_gift_receipt),
                ),
                ("returns without a receipt", sale.unreceipted_minor > 0),
                ("bottle returns", sale.bottles_minor > 0),
                ("voids", sale.is_void),
                ("overridden refunds", sale.is_overridden),
                ("refunds in cash", refunds(TracedKind::Cash)),
                ("refunds to a card", refunds(TracedKind::Card)),
                ("refunds to EBT", refunds(TracedKind::Ebt)),
                ("refunds to a gift card", refunds(TracedKind::GiftCard)),
                ("refunds as store credit", refunds(TracedKind::StoreCredit)),
                ("refunds to an account", refunds(TracedKind::Account)),
                ("refunds as points", refunds(TracedKind::Points)),
            ];
            for (case, is_seen) in seen {
                add(case, is_seen.into());
            }
        }
    }
}

/// The open sale, as far as the shopper can tell from the register's responses.
#[derive(Debug, Default)]
struct OpenCart {
    lines: u32,
    /// An estimate of the amount due, which is negative for a refund.
    due_minor: i64,
    has_returns: bool,
    tenders: Vec<i64>,
}

impl OpenCart {
    fn add_line(&mut self, line: &Line) {
        self.lines = self.lines.max(line.number);

        let minor = line.unit_price.minor() * line.quantity.milli() / 1000;
        let is_return = line.detail.returned.is_some();
        self.has_returns |= is_return;
        self.due_minor += if is_return { -minor } else { minor };
    }
}

/// One shopper at one register.
pub struct SimShopper<'a, C> {
    checkout: &'a mut C,
    household: &'a Mutex<Household>,
    rng: &'a mut SimRng,
    cart: Option<OpenCart>,
    /// Whether the manager accepts a risk if the register asks.
    accepts_risk: bool,
    /// The refusals during this visit, which explain a sale that cannot be finished.
    refusals: Vec<Refusal>,
}

impl<'a, C: SimCheckout> SimShopper<'a, C> {
    pub fn new(checkout: &'a mut C, household: &'a Mutex<Household>, rng: &'a mut SimRng) -> Self {
        SimShopper {
            checkout,
            household,
            rng,
            cart: None,
            accepts_risk: false,
            refusals: Vec::new(),
        }
    }

    fn household(&self) -> MutexGuard<'a, Household> {
        self.household.lock()
    }

    fn chance(&mut self, permille: u64) -> bool {
        self.rng.chance_permille(permille)
    }

    /// Sends a command and returns whether it was accepted.
    async fn attempt(&mut self, command: Command) -> bool {
        let retry = self.accepts_risk.then(|| command.clone());
        let mut response = self.checkout.send(command).await;
        if let Err(Refusal::RiskNeeded { .. } | Refusal::OtherStoreRiskNeeded { .. }) = &response
            && let Some(command) = retry
        {
            response = self.checkout.send(at_risk(command, "a regular")).await;
        }
        match response {
            Ok(events) => events.iter().for_each(|event| self.observe(event)),
            Err(refusal) => {
                self.refusals.push(refusal);
                return false;
            }
        }
        true
    }

    fn observe(&mut self, event: &Event) {
        let mut household = self.household();
        household.risks.observe(event);
        match (event, &mut self.cart) {
            (Event::Sale(SaleEvent::CartOpened { .. }), cart) => *cart = Some(OpenCart::default()),
            (Event::Sale(SaleEvent::Resumed { open, .. }), cart) => {
                let cart = cart.insert(OpenCart::default());
                open.live_lines().for_each(|line| cart.add_line(line));
                cart.tenders
                    .extend(open.tenders.iter().map(|paid| paid.amount().minor()));
            }
            (Event::Sale(SaleEvent::Completed { receipt, .. }), cart) => {
                *cart = None;
                let Household { trail, risks, .. } = &mut *household;
                trail.add_receipt(receipt, StoreRules::Restricted, risks);
                household.receipts.push(HeldReceipt {
                    barcode: receipt.barcode(),
                    gift_barcode: receipt.gift_barcode(),
                });
            }
            (Event::Sale(SaleEvent::Suspended { ticket, .. }), cart) => {
                *cart = None;
                household.tickets.push(HeldTicket {
                    store: self.checkout.store(),
                    number: ticket.clone(),
                    is_canceled: false,
                });
            }
            (Event::Sale(SaleEvent::CartVoided { .. }), cart) => *cart = None,
            (Event::Cart(CartEvent::LineAdded { line, .. }), Some(cart)) => cart.add_line(line),
            (Event::Cart(CartEvent::Tendered { tender, .. }), Some(cart)) => {
                cart.tenders.push(tender.amount().minor())
            }
            (Event::Cart(CartEvent::TenderVoided { number, .. }), Some(cart)) => {
                cart.tenders.remove(*number as usize - 1);
            }
            (Event::Cart(CartEvent::TendersCanceled { .. }), Some(cart)) => cart.tenders.clear(),
            _ => {}
        }
    }

    /// Buys a gift card and earns some points, so that later visits can spend both.
    pub async fn prepare(&mut self) -> TrailVerdict {
        self.sell_gift_card().await;
        self.attempt(set_customer(MEMBER)).await;
        self.attempt(scan_quantity("TOWELS", 4)).await;
        self.finish().await;
        self.leave(false).await
    }

    /// Makes one random visit. Fails if the register is left with a sale that it cannot get rid of.
    pub async fn visit(&mut self) -> TrailVerdict {
        self.accepts_risk = self.chance(300);
        if self.chance(400)
            && let Some(ticket) = self.take_ticket()
        {
            return self.resume(ticket).await;
        }
        if self.chance(100) {
            self.void_receipt().await;
        } else {
            self.fill_cart().await;
            self.pay().await;
        }
        self.leave(false).await
    }

    /// Finishes this store's suspended sales and returns every item. Fails unless the store allows all of it.
    pub async fn return_everything(&mut self) -> TrailVerdict {
        self.finish_tickets().await?;
        let mut lines: BTreeMap<usize, Vec<ReturnedLine>> = BTreeMap::new();
        for (place, line, _) in self.household().trail.unreturned() {
            let line = line.number;
            let quantity = None;
            (lines.entry(place).or_default()).push(ReturnedLine { line, quantity });
        }
        let last = lines.keys().next_back().copied();
        for (place, lines) in lines {
            let receipt = self.household().receipts[place].barcode.clone();
            self.attempt(return_lines(receipt, lines)).await;
            if Some(place) == last || self.chance(400) {
                self.finish().await;
                self.leave(false).await?;
            }
        }
        let household = self.household();
        match household.trail.unreturned().first() {
            None => Ok(()),
            Some((place, line, _)) => Err(self.with_refusals(&format!(
                "the customer cannot return line {} of {}",
                line.number, household.trail.sales[*place]
            ))),
        }
    }

    /// Finishes or cancels this store's suspended sales. Fails if one remains.
    pub async fn finish_tickets(&mut self) -> TrailVerdict {
        let tickets = Vec::from_iter(std::iter::from_fn(|| self.take_ticket()));
        let mut verdict = Ok(());
        for ticket in tickets {
            verdict = verdict.and(self.resume(ticket).await);
        }
        let household = self.household();
        let store = self.checkout.store();
        match household.tickets.iter().find(|it| it.store == store) {
            None => verdict,
            Some(HeldTicket { number, .. }) => Err(self.with_refusals(&format!(
                "the customer cannot finish sale {number} or get the deposit back"
            ))),
        }
    }

    fn with_refusals(&self, fault: &str) -> String {
        let refusals = self
            .refusals
            .iter()
            .map(Refusal::to_string)
            .sorted()
            .dedup()
            .join(" | ");
        format!("{fault}; the register said: {refusals}")
    }

    fn take_ticket(&mut self) -> Option<HeldTicket> {
        let mut household = self.household();
        let store = self.checkout.store();
        let place = household.tickets.iter().position(|it| it.store == store)?;
        Some(household.tickets.remove(place))
    }

    async fn resume(&mut self, held: HeldTicket) -> TrailVerdict {
        if !self.attempt(resume_sale(&held.number)).await {
            self.household().tickets.push(held);
            return Ok(());
        }
        let wants_to_cancel = held.is_canceled || self.chance(400);
        // A refund that was already paid out cannot always be taken back.
        let tenders = self.cart.as_ref().map_or(&[][..], |cart| &cart.tenders);
        let is_canceled = wants_to_cancel && tenders.iter().all(|minor| *minor > 0);
        if !is_canceled {
            self.finish().await;
        } else if !tenders.is_empty() {
            self.household().count("canceled deposits");
        }
        self.leave(is_canceled).await
    }

    async fn void_receipt(&mut self) {
        let receipt = {
            let receipts = &self.household().receipts;
            let recent = &receipts[receipts.len().saturating_sub(3)..];
            self.rng.pick(recent).barcode.clone()
        };
        let reason = "rung up by mistake".to_owned();
        let void = Command::Return(ReturnCommand::VoidReceipt { receipt, reason });
        self.attempt(void).await;
        self.finish().await;
    }

    async fn fill_cart(&mut self) {
        self.maybe_repeat_return().await;
        // Early visits buy, so that later ones have several receipts to return from.
        let receipts = self.household().receipts.len() as u64;
        if self.chance((250 * receipts).min(900).saturating_sub(250)) {
            for _ in 0..self.rng.between(1, 3) {
                self.add_returns().await;
            }
        }
        if self.chance(120) {
            self.add_unreceipted_return().await;
        }
        let is_member = self.chance(500) && self.attempt(set_customer(MEMBER)).await;
        let has_returns = self.cart.as_ref().is_some_and(|cart| cart.has_returns);
        if !has_returns || self.chance(550) {
            for _ in 0..self.rng.between(1, 3) {
                self.buy_item().await;
            }
        }
        if self.chance(80) {
            self.sell_gift_card().await;
        }
        if is_member && self.chance(120) {
            let payment = Command::Tender(TenderCommand::PayAccount { amount: None });
            self.attempt(payment).await;
        }
        let lines = self.cart.as_ref().map_or(0, |cart| cart.lines);
        if lines > 1 && self.chance(80) {
            let line = self.rng.between(1, lines.into()) as u32;
            let void = Command::Line(LineCommand::VoidLine { line });
            self.attempt(void).await;
        }
        if has_returns && self.chance(60) {
            let reason = "the card is lost".to_owned();
            let allow = Command::Return(ReturnCommand::OverrideRefundMethod { reason });
            self.attempt(allow).await;
        }
    }

    /// Returns some lines of a recent receipt, either whole or in part.
    async fn add_returns(&mut self) {
        let command = {
            let household = self.household();
            let unreturned = household.trail.unreturned();
            if unreturned.is_empty() {
                return;
            }
            let recent = &unreturned[unreturned.len().saturating_sub(8)..];
            let (place, first, _) = *self.rng.pick(recent);
            let mut lines = Vec::new();
            for (_, line, left) in unreturned.iter().filter(|(of, ..)| *of == place) {
                if line.number == first.number || self.chance(400) {
                    let part = if line.milli % 1000 == 0 { "1" } else { "0.2" };
                    let is_part = *left > 1000 && self.chance(600);
                    let line = line.number;
                    let quantity = is_part.then(|| part.to_owned());
                    lines.push(ReturnedLine { line, quantity });
                }
            }
            let held = &household.receipts[place];
            let is_gift = self.chance(150);
            let code = [&held.barcode, &held.gift_barcode][usize::from(is_gift)];
            return_lines(code.clone(), lines)
        };
        if self.attempt(command.clone()).await {
            self.household().last_return = Some((command, self.checkout.store()));
        }
    }

    /// Sometimes tries the latest return again, which may be finished or still open at another register.
    async fn maybe_repeat_return(&mut self) {
        let Some((command, store)) = self.household().last_return.clone() else {
            return;
        };
        let is_elsewhere = store != self.checkout.store();
        if self.chance(if is_elsewhere { 700 } else { 200 }) {
            self.household().count("repeated returns");
            self.attempt(command).await;
        }
    }

    async fn add_unreceipted_return(&mut self) {
        let command = if self.chance(350) {
            ReturnCommand::BottleReturn {
                code: "COLA".to_owned(),
                quantity: Some(self.rng.between(1, 24).to_string()),
            }
        } else {
            ReturnCommand::ReturnUnreceipted {
                code: (*self.rng.pick(&["TOWELS", "EGGS"])).to_owned(),
                quantity: None,
                price: None,
                serial: None,
                document: Some("passport X1".to_owned()),
                reason: "unwanted".to_owned(),
                restock: false,
            }
        };
        self.attempt(Command::Return(command)).await;
    }

    async fn sell_gift_card(&mut self) {
        let number = self.household().new_number("G");
        self.attempt(fixtures::gift_card_sale(&number)).await;
    }

    async fn buy_item(&mut self) {
        let code = *self.rng.pick(&ITEMS);
        let quantity = match code {
            "BANANAS" => format!("1.{:03}", self.rng.between(1, 999)),
            _ => self.rng.between(1, 3).to_string(),
        };
        if code == "WINE" {
            let confirm = Command::Item(ItemCommand::ConfirmAge { years: AGE_MIN });
            self.attempt(confirm).await;
        }
        self.attempt(scan_quantity(code, quantity)).await;
    }
}

fn return_lines(receipt: String, lines: Vec<ReturnedLine>) -> Command {
    Command::Return(ReturnCommand::ReturnLines {
        receipt,
        lines,
        reason: "unwanted".to_owned(),
        restock: false,
        serials: Vec::new(),
    })
}
