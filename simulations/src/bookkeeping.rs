//! A trading day in two stores, each watched by an independent [`Bookkeeper`].
//!
//! The staff sell, take returns, receive late deliveries, count shelves and drawers, and sometimes work with a
//! register's cable pulled. In the end, every lane and head office must show the bookkeeper's figures.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use futures::future::try_join_all;
use itertools::Itertools;
use ledger::StoreBooks;
use model::{
    AccountClass, CartEvent, Command, CountedCash, DrawerCommand, Event, PaymentMethod,
    ReturnCommand, ReturnedLine, StockOperation, Tally,
};
use money::Money;
use oracle::{At, Bookkeeper, Figure, Line, Origin, Payment, Place, Sums, Tax, UnitCost};
use tokio::time::{Instant, sleep};

use crate::cashier::LaneCheckout;
use crate::checks::{self, Check, Discrepancies, wait_until_settled};
use crate::commands::{CASH, find_receipt, move_stock, pay_part_with, scan_quantity, void_cart};
use crate::faults::links_between;
use crate::fixtures;
use crate::random::SimRng;
use crate::shoppers::SimCheckout as _;
use crate::store::Store;

const TAXED_ITEMS: [&str; 3] = ["SOAP", "TOWELS", "CARD"];
const UNTAXED_ITEMS: [&str; 2] = ["BREAD", "MILK"];
const FLOAT_MINOR: i64 = 20_000;
/// The time between two tasks in a store, in milliseconds.
const PAUSE_MS: (u64, u64) = (50, 600);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How long head office may take to hear of the last change in stock.
const STOCK_REPORT_MAX: Duration = Duration::from_secs(40);
/// The time within which the leader must have posted a count of the safe.
const SAFE_POSTED_MAX: Duration = Duration::from_secs(10);

/// A line that was paid in cash and can still be returned.
struct Returnable {
    barcode: String,
    origin: Origin,
}

/// A store with its staff and its bookkeeper.
struct Shop {
    store: Arc<Store>,
    registers: Vec<LaneCheckout>,
    books: Bookkeeper,
    rng: SimRng,
    day: String,
    returnable: Vec<Returnable>,
    /// The register whose cable is pulled.
    unplugged: Option<usize>,
}

/// The stores of a run with a bookkeeper.
pub struct BookkeeperRun {
    shops: Vec<Shop>,
}

fn typed(minor: i64) -> String {
    Money::from_minor(minor, fixtures::currency()).to_string()
}

/// Returns the number of the gift card that a store sells when it opens.
fn gift_card(store: usize) -> String {
    format!("G-BOOKS-{store}")
}

fn payment(kind: &str, amount: i64) -> Payment {
    Payment {
        kind: kind.to_owned(),
        amount,
        tip: 0,
    }
}

impl Shop {
    async fn open(store: Arc<Store>, index: usize, rng: &SimRng) -> Result<Shop> {
        let rng = rng.fork(&format!("staff of store {index}"));
        let mut registers = Vec::new();
        for slot in store.slots() {
            let rng = rng.fork(&slot.name);
            registers.push(LaneCheckout::open(store.clone(), index, slot, &rng).await);
        }

        let (_, process) = store.leader().context("the store has no leader")?;
        let day = process.view().now.business_day();
        let mut shop = Shop {
            store,
            registers,
            books: Bookkeeper::default(),
            rng,
            day: day.to_string(),
            returnable: Vec::new(),
            unplugged: None,
        };

        for register in 0..shop.registers.len() {
            shop.open_drawer(register, FLOAT_MINOR).await?;
        }
        for item in TAXED_ITEMS.into_iter().chain(UNTAXED_ITEMS) {
            shop.receive(0, item).await?;
        }
        shop.sell_gift_card(&gift_card(index)).await?;
        Ok(shop)
    }

    fn at(&self, register: usize) -> At {
        At {
            day: self.day.clone(),
            register: register as u32,
            ..At::default()
        }
    }

    fn between(&mut self, low: u64, high: u64) -> i64 {
        self.rng.between(low, high) as i64
    }

    async fn send(&mut self, register: usize, command: Command) -> Result<Vec<Event>> {
        let response = self.registers[register].send(command.clone()).await;
        response.map_err(|refusal| anyhow!("{command:?} was refused: {refusal}"))
    }

    /// Waits until the connected registers hold each other's entries, as the bookkeeper assumes.
    async fn wait_for_replicas(&self) {
        loop {
            let mut heads = Vec::new();
            for (register, slot) in self.store.slots().iter().enumerate() {
                if self.unplugged != Some(register) {
                    heads.push(
                        slot.process()
                            .map(|process| process.lane.store.journal().heads()),
                    );
                }
            }
            if heads.iter().all(|held| held.is_some() && *held == heads[0]) {
                return;
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Pulls a register's cable, or plugs in the one that was pulled.
    fn toggle_cable(&mut self, register: usize) {
        let was_pulled = self.unplugged.take();
        let slots = self.store.slots();
        let own = &slots[was_pulled.unwrap_or(register)].location;

        let links = links_between(own, &self.store.locations());

        if was_pulled.is_some() {
            self.store.fabric.heal_all(&links);
            self.store.office.restore_wan_at(own);
        } else {
            self.store.fabric.cut_all(&links);
            self.store.office.cut_wan_at(own);
            self.unplugged = Some(register);
        }
    }

    async fn work_until(&mut self, until: Instant) -> Result<()> {
        while Instant::now() < until {
            sleep(self.rng.millis(PAUSE_MS)).await;
            self.wait_for_replicas().await;

            let register = self.rng.pick_index(self.registers.len());
            let item = *self.rng.pick(&[&TAXED_ITEMS[..], &UNTAXED_ITEMS].concat());
            let is_connected = self.unplugged.is_none();
            match self.rng.between(1, 16) {
                1 | 2 => self.receive(register, item).await?,
                3 => self.count_shelf(register, item).await?,
                4 | 5 if is_connected => self.take_return(register).await?,
                6 => self.drop_cash(register).await?,
                7 => self.change_shift(register).await?,
                8 => self.toggle_cable(register),
                _ => self.sell(register).await?,
            }
        }

        if let Some(register) = self.unplugged {
            self.toggle_cable(register);
        }
        Ok(())
    }

    /// Receives so few units that the item often sells out before its next delivery is entered.
    async fn receive(&mut self, register: usize, item: &str) -> Result<()> {
        let units = self.between(2, 12);
        let price = fixtures::price_minor(item) as u64;
        let amount = self.between(price / 3, price * 2 / 3);

        let delivery = move_stock(
            item,
            units.to_string(),
            StockOperation::Receive { reference: None },
            Some(typed(amount)),
        );
        self.send(register, delivery).await?;

        let milli = 1000;
        let cost = Some(UnitCost { amount, milli });
        self.books
            .deliver(&self.at(register), item, units * milli, cost);
        Ok(())
    }

    /// Counts a shelf from which a unit may have been stolen.
    async fn count_shelf(&mut self, register: usize, item: &str) -> Result<()> {
        let (milli, _) = self.books.on_hand(item).context("the item is tracked")?;
        let units = (milli / 1000 - self.between(0, 1)).max(0);

        let count = move_stock(item, units.to_string(), StockOperation::Count, None);
        self.send(register, count).await?;

        self.books
            .count_stock(&self.at(register), item, units * 1000);
        Ok(())
    }

    async fn sell_gift_card(&mut self, number: &str) -> Result<()> {
        self.send(0, fixtures::gift_card_sale(number)).await?;
        self.send(0, CASH).await?;

        let amount = fixtures::price_minor(fixtures::GIFT_CARD_ITEM);
        let receipt = oracle::Receipt {
            gift_cards: amount,
            payments: vec![payment("cash", amount)],
            ..oracle::Receipt::default()
        };
        self.books.receipt(&self.at(0), &receipt);
        Ok(())
    }

    async fn scan(&mut self, register: usize, item: &str) -> Result<Line> {
        let units = self.between(1, 3);
        self.send(register, scan_quantity(item, units)).await?;

        let (millionths, is_included) = fixtures::tax_rate_millionths(item);
        let price = fixtures::price_minor(item) * units;
        let line = Line {
            item: item.to_owned(),
            milli: units * 1000,
            price,
            exempt: if millionths == 0 { price } else { 0 },
            tax: Tax {
                millionths,
                is_included,
                ..Tax::default()
            },
            ..Line::default()
        };
        Ok(line.taxed())
    }

    /// Sells two items. The customer may first try the gift card of either store, and pays the rest in cash.
    async fn sell(&mut self, register: usize) -> Result<()> {
        let mut lines = Vec::new();
        for items in [&TAXED_ITEMS[..], &UNTAXED_ITEMS] {
            let item = *self.rng.pick(items);
            lines.push(self.scan(register, item).await?);
        }
        let due: i64 = lines.iter().map(Line::paid).sum();

        let mut from_card = 0;
        if self.rng.chance_permille(250) {
            let number = gift_card(self.rng.pick_index(2));
            let tender = pay_part_with(PaymentMethod::GiftCard { number }, typed(100));
            let response = self.registers[register].send(tender).await;
            let is_tender = |it: &Event| matches!(it, Event::Cart(CartEvent::Tendered { .. }));
            if response.is_ok_and(|events| events.iter().any(is_tender)) {
                from_card = 100;
            }
        }

        let events = self.send(register, CASH).await?;
        let printed = find_receipt(&events).context("no receipt was printed")?;
        if from_card == 0 {
            let line = self.between(1, 2) as u32;
            self.returnable.push(Returnable {
                barcode: printed.barcode(),
                origin: Origin {
                    receipt: printed.id.to_string(),
                    line,
                    is_restocked: self.rng.chance_permille(700),
                },
            });
        }

        let receipt = oracle::Receipt {
            number: printed.id.to_string(),
            lines,
            payments: vec![
                payment("gift-card", from_card),
                payment("cash", due - from_card),
            ],
            ..oracle::Receipt::default()
        };
        self.books.receipt(&self.at(register), &receipt);
        Ok(())
    }

    /// Refunds one unit. A register that cannot reserve the receipt sends the customer away.
    async fn take_return(&mut self, register: usize) -> Result<()> {
        let Some(Returnable { barcode, origin }) = self.returnable.pop() else {
            return Ok(());
        };

        let command = ReturnCommand::ReturnLines {
            receipt: barcode,
            lines: vec![ReturnedLine {
                line: origin.line,
                quantity: Some("1".to_owned()),
            }],
            reason: "unwanted".to_owned(),
            restock: origin.is_restocked,
            serials: Vec::new(),
        };
        let checkout = &mut self.registers[register];
        if checkout.send(Command::Return(command)).await.is_err() {
            return Ok(());
        }
        if checkout.send(CASH).await.is_err() {
            let void = void_cart("the refund was refused");
            return self.send(register, void).await.map(drop);
        }

        let line = self.books.refund(origin, 1000);
        let receipt = oracle::Receipt {
            payments: vec![payment("cash", -line.paid())],
            lines: vec![line],
            ..oracle::Receipt::default()
        };
        self.books.receipt(&self.at(register), &receipt);
        Ok(())
    }

    async fn drop_cash(&mut self, register: usize) -> Result<()> {
        let minor = self.between(100, 2_000);
        let amount = typed(minor);
        let drop = DrawerCommand::CashDrop { amount, kind: None };
        self.send(register, Command::Drawer(drop)).await?;

        self.books
            .carry(&self.at(register), Place::Drawer, Place::Safe, minor);
        Ok(())
    }

    async fn open_drawer(&mut self, register: usize, found: i64) -> Result<()> {
        let float = typed(found);
        let open = Command::Drawer(DrawerCommand::OpenDrawer { float });
        self.send(register, open).await?;

        let at = self.at(register);
        let added = found - self.books.cash_in_drawer(at.register);
        self.books.open_drawer(&at, (-added).max(0), added.max(0));
        Ok(())
    }

    /// Counts a drawer that may be short, and sometimes mistypes the count first. Returns the cash that stays.
    async fn count_drawer(&mut self, register: usize) -> Result<i64> {
        let at = self.at(register);
        let counted = self.books.cash_in_drawer(at.register) - 25 * self.between(0, 2);
        let stays = counted.min(FLOAT_MINOR);
        let count = |minor: i64| {
            Command::Drawer(DrawerCommand::CountDrawer {
                counted: vec![CountedCash {
                    value: typed(1),
                    pieces: minor as u32,
                    kind: None,
                }],
                stays: Some(typed(stays)),
            })
        };

        if self.rng.chance_permille(300) {
            self.send(register, count(counted * 10)).await?;
            self.books.count_drawer(&at, counted * 10, stays);
            self.books.recount_drawer(&at, counted, stays);
        } else {
            self.books.count_drawer(&at, counted, stays);
        }
        self.send(register, count(counted)).await?;
        Ok(stays)
    }

    async fn change_shift(&mut self, register: usize) -> Result<()> {
        let stays = self.count_drawer(register).await?;
        let missing = 100 * self.between(0, 1);
        self.open_drawer(register, stays - missing).await
    }

    async fn end_day(&mut self) -> Result<()> {
        for register in 0..self.registers.len() {
            self.count_drawer(register).await?;
            let close = Command::Drawer(DrawerCommand::CloseDay);
            self.send(register, close).await?;
        }

        let counted = self.books.cash_in_safe().max(0) + 100 * self.between(0, 3);
        let count = DrawerCommand::CountSafe {
            amount: typed(counted),
        };
        self.wait_for_replicas().await;
        self.send(0, Command::Drawer(count)).await?;
        self.books.count_safe(&self.at(0), counted);
        sleep(SAFE_POSTED_MAX).await;

        let close = Command::Drawer(DrawerCommand::CloseStore { day: None });
        self.send(0, close).await.map(drop)
    }

    /// Compares every lane and head office with the bookkeeper.
    async fn check(&self) -> Result<()> {
        let expected = self.books.sum(|_| true);

        for (slot, process) in self.store.running_lanes() {
            let (books, tallies) = process.lane.store.view_committed(|store| {
                let day = self.day.parse().expect("the day was formatted");
                Ok((store.books(None, None)?, store.tallies(&day)?))
            })?;
            let books = books.context("the lane has no books")?;
            let mut tally = Tally::default();
            tallies.iter().for_each(|(_, more)| tally.merge(more));

            let wrong = compare_export(&books, &expected).or(compare_report(&tally, &expected));
            slot.judge(Check::Books, wrong);
        }

        let deadline = Instant::now() + STOCK_REPORT_MAX;
        loop {
            let id = self.store.id;
            let books = self
                .store
                .office
                .query(async |hq| hq.books(id, None, None).await)?;
            let wrong = compare_export(&books, &expected);
            if wrong.is_none() || Instant::now() >= deadline {
                self.store.timeline.judge(Check::Books, "hq", wrong);
                return Ok(());
            }
            sleep(10 * POLL_INTERVAL).await;
        }
    }
}

/// Describes the figures that differ from the bookkeeper's.
fn compare(source: &str, found: &[(Figure, i64)], expected: &Sums) -> Option<String> {
    let wrong = found
        .iter()
        .filter(|(figure, it)| *it != expected[*figure])
        .map(|(figure, found)| format!("{figure:?} is {found} instead of {}", expected[*figure]))
        .join(", ");
    (!wrong.is_empty()).then(|| format!("in the {source}, {wrong}"))
}

fn compare_export(books: &StoreBooks, expected: &Sums) -> Option<String> {
    use AccountClass as C;

    let debit = |accounts: &[C]| -> i64 {
        books
            .days
            .iter()
            .flat_map(|day| day.changes.iter())
            .filter(|change| accounts.contains(&change.account))
            .map(|change| change.debit)
            .sum()
    };
    let sales = [C::Sales, C::Returns, C::Voids, C::Discounts];
    let found = [
        (Figure::Net, -debit(&sales)),
        (Figure::Tax, -debit(&[C::Tax])),
        (Figure::Cost, debit(&[C::CostOfSales])),
        (Figure::Inventory, debit(&[C::Inventory])),
        (Figure::Purchases, -debit(&[C::AccruedPurchases])),
        (Figure::Shrinkage, debit(&[C::Shrinkage])),
        (Figure::Drawers, debit(&[C::Cash])),
        (Figure::Safe, debit(&[C::Safe])),
        (Figure::ChangeFund, debit(&[C::ChangeFund])),
        (Figure::Bank, debit(&[C::Bank])),
        (Figure::OverShort, -debit(&[C::OverShort])),
    ];
    compare("export", &found, expected)
}

fn compare_report(tally: &Tally, expected: &Sums) -> Option<String> {
    let sales = &tally.sales;
    let found = [
        (Figure::Receipts, sales.receipts as i64),
        (Figure::Total, sales.total),
        (Figure::Gross, sales.gross),
        (Figure::Returns, sales.returns),
        (Figure::Net, sales.net),
        (Figure::Taxable, sales.taxable),
        (Figure::Exempt, sales.exempt),
        (Figure::Tax, sales.tax),
        (Figure::GiftCardsSold, sales.gift_cards),
        (Figure::Drops, tally.drops.amount),
        (Figure::OverShort, tally.over_short.amount),
    ];
    compare("day's report", &found, expected)
}

impl BookkeeperRun {
    /// Opens the second store, and starts the day in both.
    pub async fn open(first: Arc<Store>, rng: &SimRng) -> Result<BookkeeperRun> {
        let second = first.create_second_store();
        second.create_first_lane().await?;

        let mut shops = Vec::new();
        for (index, store) in [first, second].into_iter().enumerate() {
            wait_until_settled(std::slice::from_ref(&store), POLL_INTERVAL).await;
            shops.push(Shop::open(store, index, rng).await?);
        }
        Ok(BookkeeperRun { shops })
    }

    pub async fn work_until(&mut self, until: Instant) -> Result<()> {
        let days = self.shops.iter_mut().map(|shop| shop.work_until(until));
        try_join_all(days).await.map(drop)
    }

    /// Closes the day, runs the checks and shuts down the second store. Call this after all faults have ended.
    pub async fn finish_and_check(mut self) -> Result<Discrepancies> {
        for shop in &mut self.shops {
            shop.end_day().await?;
        }

        let mut tally = Discrepancies::default();
        for shop in &self.shops {
            let store = &shop.store;
            wait_until_settled(std::slice::from_ref(store), POLL_INTERVAL).await;
            shop.check().await?;
            tally = checks::check_receipts_only(store, &store.acknowledged_sales(), tally)?;
        }

        let second = &self.shops[1].store;
        let sales = second.acknowledged_sales().len() as u64;
        (self.shops[0].store).counters.lock().sales_in_chain = sales;
        second.close_lanes().await;
        Ok(tally)
    }
}
