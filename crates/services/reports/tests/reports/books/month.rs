//! Generates a month in a store whose staff make mistakes. Each step is entered at a register, and told to the
//! bookkeeper in physical terms. No amount that a register computes reaches the bookkeeper.

mod stock;

use std::collections::BTreeMap;
use std::ops::Range;

use catalog::{Item, KitPart, Record, Settings, TaxCategory, TenderRule};
use fastrand::Rng;
use jiff::ToSpan;
use jiff::civil::{Date, date};

use model::format_milli;
use money::{Currency, Rate, Unit};
use oracle::{
    At, Bookkeeper, DeliveryId, Line, Origin, Payment, Place, Receipt, Sums, Tax, UnitCost,
};
use testkit::journals::{self, usd};

use super::compare::Differences;
use super::store::{REGISTERS, Store, manager};

/// The share of days on which the store opens. It keeps a month short enough to run thousands.
const OPEN_PERCENT: u32 = 20;
const FLOAT: i64 = 20_000;
const FOOD: &str = "food";
const TAXES: [&str; 2] = ["standard", "reduced"];
/// The item that has a promotion, and the amount off each piece.
pub const PROMOTED: (&str, i64) = ("mug", 50);

#[derive(Clone, Copy)]
pub struct Product {
    pub id: &'static str,
    department: &'static str,
    price: i64,
    is_weighed: bool,
}

const fn product(id: &'static str, department: &'static str, price: i64) -> Product {
    Product {
        id,
        department,
        price,
        is_weighed: false,
    }
}

impl Product {
    fn unit(self) -> Unit {
        if self.is_weighed {
            Unit::Kilogram
        } else {
            Unit::Each
        }
    }
}

/// A kit, and the components of one.
pub const KIT: Product = product("gift-set", "gifts", 5999);
const KIT_PARTS: [(&str, i64); 2] = [("lamp", 1000), ("mug", 2000)];

pub const PRODUCTS: [Product; 4] = [
    product("lamp", "home", 5000),
    product("mug", "home", 799),
    product("milk", FOOD, 199),
    Product {
        is_weighed: true,
        ..product("cheese", FOOD, 1299)
    },
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Country {
    UnitedStates,
    WithVat,
}

impl Country {
    pub fn tax(self, is_reduced: bool) -> Tax {
        let rates = match self {
            Country::UnitedStates => [88_750, 22_500],
            Country::WithVat => [200_000, 55_000],
        };
        Tax {
            name: TAXES[usize::from(is_reduced)].to_owned(),
            millionths: rates[usize::from(is_reduced)],
            is_included: self == Country::WithVat,
        }
    }

    /// Returns the settings and the taxes.
    pub fn records(self) -> Vec<Record> {
        let mut ebt = TenderRule::default();
        (ebt.only.get_or_insert_default().departments).insert(FOOD.into());
        let settings = Settings {
            tips: true,
            offline_cards: catalog::OfflineCards {
                sum_max_minor: Some(10_000_000),
            },
            // The bookkeeper works out each line's tax on its own.
            tax_rounding: catalog::TaxRounding::Line,
            tenders: [(model::TenderKind::Ebt, ebt)].into(),
            ..Settings::default()
        };

        let taxes = [false, true].map(|is_reduced| {
            let tax = self.tax(is_reduced);
            Record::Tax(TaxCategory {
                id: tax.name.as_str().into(),
                name: tax.name,
                rate: Rate::from_millionths(tax.millionths).unwrap(),
                included: tax.is_included,
                parts: Vec::new(),
            })
        });
        [&[Record::Settings(settings)], &taxes[..]].concat()
    }

    /// Returns the store that every month starts from.
    pub fn store(self) -> Store {
        let item = |id: &str, price| journals::item(id, price, &[&format!("i:{id}")]);
        let mut records = self.records();

        records.extend(PRODUCTS.map(|product| {
            let tax = self.tax(product.department == FOOD);

            Record::Item(Item {
                department: product.department.into(),
                tax: tax.name.as_str().into(),
                sold_by: product.unit(),
                ..item(product.id, product.price)
            })
        }));

        let mut kit = Item {
            department: KIT.department.into(),
            ..item(KIT.id, KIT.price)
        };
        kit.selling.kit = KIT_PARTS
            .map(|(item, milli)| KitPart {
                item: item.into(),
                milli,
            })
            .into();
        records.push(Record::Item(kit));

        let mut gift_card = item("gift-card", 0);
        gift_card.selling.gift_card = true;
        gift_card.selling.open_price = true;
        records.push(Record::Item(gift_card));

        let (id, off) = PROMOTED;
        records.extend(Record::promotions(&format!(
            "schema = 1\n[[promotion]]\nid = '{id}'\nname = 'Sale'\namount_off = '{}'\nitems = ['{id}']",
            usd(off))).unwrap());
        Store::new(records)
    }
}

/// A receipt in a customer's pocket.
struct Purchase {
    at: At,
    receipt: Receipt,
    /// The payments other than EBT that have not been refunded, in the order of refunds.
    funds: Vec<Payment>,
    gift_card: Option<usize>,
}

/// Returns whether a refund has gone to the terminal. That of a declined payment must not, unless a partition has kept the
/// bank's answer from the register.
fn is_terminal_asked(store: &Store, register: u32, is_declined: bool) -> bool {
    let is_asked = store.register(register).cards.in_flight.is_some();
    assert!(
        is_asked != is_declined || store.is_partitioned(),
        "the terminal was asked: {is_asked}, and the payment was declined: {is_declined}"
    );
    is_asked
}

/// A gift card in a customer's pocket. The customer overlooks refunds to it.
struct GiftCard {
    register: u32,
    balance: i64,
}

#[derive(Default)]
struct Desk {
    /// The trading day that the drawer serves, until it is counted.
    drawer_day: Option<Date>,
    is_confirmed: bool,
    float: i64,

    /// The first note that its next Z report covers.
    period_start: usize,
}

pub struct Month {
    pub store: Store,
    pub books: Bookkeeper,
    pub differences: Differences,
    /// The figures of each day, as the register that first closed it knew them.
    pub closes: BTreeMap<String, Sums>,
    country: Country,
    rng: Rng,
    today: Date,
    trading_days: Vec<Date>,
    desks: [Desk; 2],
    /// The number of notes that were made before the current partition.
    shared_notes: usize,
    purchases: Vec<Purchase>,
    gift_cards: Vec<GiftCard>,
    /// The offline card payments that the bank has not paid, with their registers.
    unpaid: Vec<(u32, model::OfflineCardPayment)>,
    typos: Vec<stock::Typo>,
    arrivals: Vec<stock::Arrival>,
    orders: Vec<stock::Order>,
}

/// Converts ten-thousandths of a dollar per unit.
fn unit_cost(scaled: i64) -> UnitCost {
    UnitCost {
        amount: scaled,
        milli: 100_000,
    }
}

pub fn typed_cost(scaled: i64) -> money::UnitCost {
    let currency = Currency::USD;
    money::UnitCost { scaled, currency }
}

fn payment(kind: &str, amount: i64) -> Payment {
    Payment {
        kind: kind.to_owned(),
        amount,
        tip: 0,
    }
}

impl Month {
    pub fn generate(country: Country, store: Store, seed: u64) -> Month {
        let mut rng = Rng::with_seed(seed);
        let first = date(2026, 12, 1) + rng.i64(0..90).days();
        let mut month = Month {
            store,
            books: Bookkeeper::default(),
            differences: Differences::default(),
            closes: BTreeMap::new(),
            country,
            rng,
            today: first,
            trading_days: Vec::new(),
            desks: Default::default(),
            shared_notes: 0,
            purchases: Vec::new(),
            gift_cards: Vec::new(),
            unpaid: Vec::new(),
            typos: Vec::new(),
            arrivals: Vec::new(),
            orders: Vec::new(),
        };
        for product in PRODUCTS {
            month.books.shelve(product.id, product.department);
        }

        month.books.bundle(KIT.id, &KIT_PARTS);

        let mut was_open = false;
        for number in 0..=30 {
            month.today = first + number.days();
            // Several mistakes only show if the store opens again the next morning.
            let percent = if was_open { 40 } else { OPEN_PERCENT / 2 };
            was_open = number % 30 == 0 || month.chance(percent);
            if was_open {
                month.trade();
                month.close(number == 30);
            }
        }
        month
    }

    fn chance(&mut self, percent: u32) -> bool {
        self.rng.u32(0..100) < percent
    }

    fn any_milli(&mut self, product: Product, units: Range<i64>) -> i64 {
        let grams = if product.is_weighed {
            self.rng.i64(0..1000)
        } else {
            0
        };
        self.rng.i64(units) * 1000 + grams
    }

    fn any_cost(&mut self, product: Product) -> i64 {
        product.price * self.rng.i64(40..80) + self.rng.i64(0..100)
    }

    fn desk(&mut self, register: u32) -> &mut Desk {
        &mut self.desks[register as usize - 1]
    }

    fn at(&self, register: u32) -> At {
        At {
            day: self.today.to_string(),
            hour: self.store.now.to_civil().hour().unsigned_abs(),
            register,
            cashier: manager(register).id.0,
        }
    }

    /// Returns the place of a drawer's count.
    fn at_drawer(&mut self, register: u32) -> At {
        let day = self.desk(register).drawer_day;

        At {
            day: day.unwrap_or(self.today).to_string(),
            ..self.at(register)
        }
    }

    fn trade(&mut self) {
        self.store.wait_until(self.today.at(7, 0, 0, 0));
        for register in REGISTERS {
            self.open(register);
        }
        self.trading_days.push(self.today);

        for hour in 8..21 {
            self.store.wait_until(self.today.at(hour, 0, 0, 0));
            let register = self.rng.u32(1..=2);
            let product = PRODUCTS[self.rng.usize(0..PRODUCTS.len())];

            match self.rng.u32(0..100) {
                _ if hour == 8 => REGISTERS.into_iter().for_each(|it| self.sell(it)),
                _ if !self.unpaid.is_empty() && self.chance(15) => self.hear_from_bank(register),
                0..14 => self.sell(register),
                14..22 => self.take_return(register),
                22..24 => self.void(register),
                24..27 => self.sell_gift_card(register),
                27..62 | 77..90 => self.work_on_stock(register, product),
                62..72 => self.move_cash(register),
                72..77 => self.toggle_partition(register),
                90..94 => self.move_cash(register),
                94..98 => self.count_safe(register),
                _ => {}
            }
            REGISTERS.into_iter().for_each(|it| self.store.lead(it));
        }
    }

    fn open(&mut self, register: u32) {
        let is_first_day = self.trading_days.is_empty();
        if is_first_day {
            let sign_in = format!("in {} 7391", manager(register).id);
            self.store.run(register, &sign_in);
        }

        // A drawer that was forgotten last night is counted now, or else serves another day.
        if self.desk(register).drawer_day.is_some() {
            if self.chance(50) {
                return;
            }
            self.count_drawer(register);
        }

        let stayed = self.books.cash_in_drawer(register);
        self.desk(register).drawer_day = Some(self.today);
        if stayed > 0 && self.chance(20) {
            self.desk(register).float = stayed;
            return;
        }

        // A drawer that was emptied gets its float from the safe, and a busy day needs a larger one.
        let (missing, from_safe) = match self.rng.u32(0..10) {
            _ if stayed == 0 => (0, FLOAT),
            0 | 1 => (self.rng.i64(0..1000).min(stayed - 1), 0),
            2 => (0, FLOAT / 2),
            _ => (0, 0),
        };
        let found = stayed - missing + from_safe;
        self.store.run(register, &format!("drawer {}", usd(found)));
        self.books
            .open_drawer(&self.at(register), missing, from_safe);
        self.desk(register).float = found;
        self.desk(register).is_confirmed = true;
    }

    /// Returns the cash that someone finds, which is sometimes not what should be there.
    fn slightly_off(&mut self, expected: i64) -> i64 {
        let over = self.rng.i64(-1000..500);
        (expected + if self.chance(30) { over } else { 0 }).max(1)
    }

    fn toggle_partition(&mut self, register: u32) {
        if !self.store.is_partitioned() {
            self.store.partition();

            self.shared_notes = self.books.notes().len();
            return;
        }

        self.store.reunite(register);
        self.store.lead(register);
    }

    /// Returns whether a register may deal with something that `owner` recorded.
    fn reaches(&self, register: u32, owner: u32) -> bool {
        register == owner || !self.store.is_partitioned()
    }

    /// Scans an item as line `number`, and sometimes discounts it.
    fn scan(&mut self, register: u32, number: usize, product: Product) -> Line {
        let milli = self.any_milli(product, 1..4);
        let scan = format!("scan {} x {}", product.id, format_milli(milli));
        self.store.run(register, &scan);

        let mut discount = 0;
        if product.id == PROMOTED.0 {
            discount = PROMOTED.1 * milli / 1000;
        } else if self.chance(25) {
            discount = self.rng.i64(1..100) * (milli / 1000);
            self.store
                .run(register, &format!("off {number} {} dented", usd(discount)));
        }
        self.line(product, milli, discount)
    }

    fn line(&self, product: Product, milli: i64, discount: i64) -> Line {
        Line {
            item: product.id.to_owned(),
            department: product.department.to_owned(),
            milli,
            price: oracle::share(product.price, milli, 1000),
            discount,
            tax: self.country.tax(product.department == FOOD),
            ..Line::default()
        }
    }

    fn sell(&mut self, register: u32) {
        let mut products = [&PRODUCTS[..], &[KIT]].concat();
        self.rng.shuffle(&mut products);
        let count = self.rng.usize(1..=2);
        let has_ebt = self.country == Country::UnitedStates && self.chance(25);

        let mut lines = Vec::new();
        for (number, product) in (1..).zip(&products[..count]) {
            let mut line = self.scan(register, number, *product);
            if has_ebt && product.department == FOOD {
                line.exempt = line.price - line.discount;
            }
            lines.push(line.taxed());
        }

        let mut payments = Vec::new();
        let ebt: i64 = lines.iter().map(|line| line.exempt).sum();
        if ebt > 0 {
            self.store.run(register, "with ebt");
            payments.push(payment("ebt", ebt));
        }

        let due = lines.iter().map(Line::paid).sum::<i64>() - ebt;
        let (funds, gift_card) = self.pay(register, due);
        payments.extend(funds.clone());

        let receipt = Receipt {
            lines,
            payments,
            ..Receipt::default()
        };
        let receipt = self.finish(register, receipt);
        self.purchases.push(Purchase {
            at: self.at(register),
            receipt,
            funds,
            gift_card,
        });
    }

    /// Pays the rest of a sale. Returns the payments, and the gift card among them.
    fn pay(&mut self, register: u32, mut due: i64) -> (Vec<Payment>, Option<usize>) {
        if due == 0 {
            return (Vec::new(), None);
        }

        if self.chance(35) {
            let tip = self.rng.i64(-500..800).max(0);
            self.store.run(register, "with card");
            if tip == 0 && self.chance(60) {
                self.approve_offline(register, due);
            } else {
                self.approve(register, tip);
            }

            let card = payment("card", due);
            return (vec![Payment { tip, ..card }], None);
        }

        let mut payments = Vec::new();
        let is_usable = |card: &GiftCard| card.balance > 0 && self.reaches(register, card.register);
        let gift_card = self.gift_cards.iter().position(is_usable);
        if let Some(number) = gift_card {
            let spent = due.min(self.gift_cards[number].balance);
            self.store.run(
                register,
                &format!("with gift-card G-{number} {}", usd(spent)),
            );
            self.gift_cards[number].balance -= spent;
            payments.push(payment("gift-card", spent));
            due -= spent;
        }

        if due > 0 {
            let handed_over = due + self.rng.i64(-1000..2000).max(0);
            self.store
                .run(register, &format!("cash {}", usd(handed_over)));
            payments.push(payment("cash", due));
        }
        (payments, gift_card)
    }

    fn approve(&mut self, register: u32, tip: i64) {
        let response = match tip {
            0 => "terminal approves".to_owned(),
            _ => format!("terminal tips {}", usd(tip)),
        };
        self.store.run(register, &response);
    }

    fn approve_offline(&mut self, register: u32, amount: i64) {
        self.store.run(register, "terminal stores");

        let receipt = self.store.register(register).last_receipt.clone().unwrap();
        self.books
            .approve_offline(&self.at(register), &receipt.id, amount);
        self.unpaid
            .extend(receipt.offline_card_payments().map(|it| (register, it)));
    }

    /// Passes on the bank's answer about an offline payment. It may repeat a decline, or pay on a later attempt.
    fn hear_from_bank(&mut self, register: u32) {
        let index = self.rng.usize(0..self.unpaid.len());
        let (owner, payment) = self.unpaid[index].clone();
        if !self.reaches(register, owner) {
            return;
        }

        let is_paid = self.chance(35);
        self.books
            .hear_from_bank(&self.at(register), &payment.source.receipt, is_paid);
        let outcome = if is_paid {
            self.unpaid.remove(index);
            let amount = payment.card.approval.amount;
            model::CardOutcome::Approved {
                psp_reference: "PSP".to_owned(),
                amount,
            }
        } else {
            model::CardOutcome::Declined {
                reason: "Refused".to_owned(),
            }
        };

        let settled = model::CardEvent::CardSettled {
            payment: Box::new(payment),
            outcome,
            at: self.store.now,
        };
        self.store.record(
            register,
            journals::register_fact(model::Event::Card(settled)),
        );
    }

    /// Tells the bookkeeper about the sale that has just ended.
    fn finish(&mut self, register: u32, mut receipt: Receipt) -> Receipt {
        let state = self.store.register(register);
        assert!(
            state.cart.is_none(),
            "{}the sale is not paid",
            self.store.story
        );
        receipt.number = state.last_receipt.as_ref().unwrap().id.to_string();

        self.books.receipt(&self.at(register), &receipt);
        self.desk(register).drawer_day = Some(self.today);
        receipt
    }

    fn sell_gift_card(&mut self, register: u32) {
        let balance = self.rng.i64(1..6) * 1000;
        let number = self.gift_cards.len();
        let sell = format!("sell gift-card at {} no G-{number}", usd(balance));
        self.store.run(register, &sell);
        self.store.run(register, "cash");

        self.gift_cards.push(GiftCard { register, balance });
        let receipt = Receipt {
            gift_cards: balance,
            payments: vec![payment("cash", balance)],
            ..Receipt::default()
        };
        self.finish(register, receipt);
    }

    fn take_return(&mut self, register: u32) {
        if self.purchases.is_empty() {
            return;
        }

        let index = self.rng.usize(0..self.purchases.len());
        let purchase = &self.purchases[index];
        let number = purchase.receipt.number.clone();
        let line = self.rng.u32(1..=purchase.receipt.lines.len() as u32);
        let kept = self.books.kept_milli(&number, line);
        if kept == 0 || !self.reaches(register, purchase.at.register) {
            return;
        }

        let milli = kept.min(self.rng.i64(1..=3) * 1000);
        let is_restocked = self.chance(80);
        let damaged = if is_restocked { "" } else { "damaged" };
        let text = format!("return {number} {line} x {} {damaged}", format_milli(milli));
        self.store.run(register, &text);

        let origin = Origin {
            receipt: number,
            line,
            is_restocked,
        };
        let line = self.books.refund(origin, milli);
        if line.exempt == 0 && self.chance(30) {
            return self.exchange(register, index, line);
        }

        let receipt = Receipt {
            payments: self.refund(register, index, &line),
            lines: vec![line],
            ..Receipt::default()
        };
        self.finish(register, receipt);
    }

    /// Sells something dearer together with a return, which pays for part of it.
    fn exchange(&mut self, register: u32, index: usize, returned: Line) {
        let product = if returned.item == KIT.id {
            PRODUCTS[0]
        } else {
            KIT
        };
        let milli = (returned.paid() / product.price + 1) * 1000;
        self.store.run(
            register,
            &format!("scan {} x {}", product.id, format_milli(milli)),
        );
        self.store.run(register, "cash");
        let sold = self.line(product, milli, 0).taxed();

        let receipt = Receipt {
            payments: vec![payment("cash", sold.paid() - returned.paid())],
            lines: vec![returned, sold],
            ..Receipt::default()
        };
        self.finish(register, receipt);

        // The bookkeeper has no rule for which payments an exchange uses up, so nothing else of that receipt comes back.
        self.purchases.remove(index);
    }

    /// Pays a returned line back to what paid for it.
    fn refund(&mut self, register: u32, index: usize, line: &Line) -> Vec<Payment> {
        if line.exempt > 0 {
            self.store.run(register, "with ebt");
            return vec![payment("ebt", -line.paid())];
        }

        let at = self.at(register);
        let purchase = &mut self.purchases[index];
        let mut owed = line.paid();
        let mut refunds = Vec::new();
        for fund in &mut purchase.funds {
            let part = owed.min(fund.amount);
            if part == 0 {
                continue;
            }
            owed -= part;
            fund.amount -= part;
            refunds.push(payment(&fund.kind, -part));
            if fund.kind == "card" {
                self.books.refund_card(&at, &purchase.receipt.number, part);
            }

            match (fund.kind.as_str(), purchase.gift_card) {
                ("card", _) => {
                    self.store.run(register, "with card");
                    let is_declined = self.books.is_declined(&purchase.receipt.number);
                    if is_terminal_asked(&self.store, register, is_declined) {
                        self.store.run(register, "terminal approves");
                    }
                }
                ("gift-card", Some(number)) => self
                    .store
                    .run(register, &format!("with gift-card G-{number}")),
                _ => self.store.run(register, "cash"),
            }
        }
        refunds
    }

    /// Voids the latest sale, if it was made today and nothing was returned.
    fn void(&mut self, register: u32) {
        let Some(Purchase { at, receipt, .. }) = self.purchases.last() else {
            return;
        };
        let mut sold = (1..).zip(&receipt.lines);
        let is_whole =
            sold.all(|(line, it)| self.books.kept_milli(&receipt.number, line) == it.milli);
        if !is_whole || at.day != self.today.to_string() || !self.reaches(register, at.register) {
            return;
        }

        let mut receipt = receipt.clone();
        let is_own = at.register == register;
        self.store.run(
            register,
            &format!("void receipt {} mistake", receipt.number),
        );
        if let Some(card) = receipt.payments.iter().find(|it| it.kind == "card") {
            // A reversal covers the whole charge, whereas another terminal refunds the tip on top.
            if is_terminal_asked(
                &self.store,
                register,
                self.books.is_declined(&receipt.number),
            ) {
                self.approve(register, if is_own { 0 } else { card.tip });
            }
            self.books
                .refund_card(&self.at(register), &receipt.number, card.amount);
        }

        receipt.is_void = true;
        for (number, line) in (1..).zip(&mut receipt.lines) {
            line.returned = Some(Origin {
                receipt: receipt.number.clone(),
                line: number,
                is_restocked: true,
            });
        }
        for payment in &mut receipt.payments {
            payment.amount = -payment.amount;
            payment.tip = -payment.tip;
        }
        self.finish(register, receipt);
    }

    fn move_cash(&mut self, register: u32) {
        use Place::*;

        let own = [Drawer, Safe][self.rng.usize(0..2)];
        let other = [Drawer, Safe, Bank, Tips, Expense, Income][self.rng.usize(0..6)];
        let (from, to) = if self.chance(70) {
            (own, other)
        } else {
            (other, own)
        };

        let minor = self.rng.i64(1..5000);
        let can_use_drawer =
            self.desk(register).is_confirmed && minor <= self.books.cash_in_drawer(register);
        if from == to || ([from, to].contains(&Drawer) && !can_use_drawer) {
            return;
        }

        let text = usd(minor);
        let command = match (from, to) {
            (Income, Drawer) => format!("pay in {text} commission"),
            (Drawer, Expense) => format!("pay out {text} stamps"),
            (Drawer, Safe) => format!("drop {text}"),
            _ => format!("move {text} {from:?} {to:?} errand").to_lowercase(),
        };
        self.store.run(register, &command);
        self.books.carry(&self.at(register), from, to, minor);
    }

    /// Counts the safe, which during a partition holds cash that the register has not heard of.
    fn count_safe(&mut self, register: u32) {
        let counted = self.slightly_off(self.books.cash_in_safe());
        for typed in [counted * 10, counted]
            .into_iter()
            .skip(usize::from(self.chance(80)))
        {
            self.store.run(register, &format!("safe {}", usd(typed)));
            self.books.count_safe(&self.at(register), typed);
        }
    }

    /// Enters a count, and returns the cash that stays in the drawer.
    fn enter_count(&mut self, register: u32, counted: i64) -> i64 {
        let mut text = format!("count {}x1", usd(counted));
        let mut stays = self.desk(register).float;
        if self.chance(30) {
            stays = self.rng.i64(-200..300).max(0) * 100;
            text += &format!(" stays {}", usd(stays));
        }

        self.store.run(register, &text);
        stays.min(counted)
    }

    fn count_drawer(&mut self, register: u32) {
        let at = self.at_drawer(register);
        let counted = self.slightly_off(self.books.cash_in_drawer(register));

        let is_mistyped = self.chance(20);
        let typed = if is_mistyped { counted * 10 } else { counted };
        let stays = self.enter_count(register, typed);
        self.books.count_drawer(&at, typed, stays);

        if is_mistyped {
            let stays = self.enter_count(register, counted);
            self.books.recount_drawer(&at, counted, stays);
        }

        let desk = self.desk(register);
        desk.drawer_day = None;
        desk.is_confirmed = false;
    }

    /// Ends a trading day. On the last one, nobody forgets anything.
    fn close(&mut self, is_last: bool) {
        let evening = self.today.at(22, 0, 0, 0);
        let delay = if self.chance(30) { 135 } else { 0 };
        self.store.wait_until(evening + delay.minutes());

        let closer = self.rng.u32(1..=2);
        if is_last && self.store.is_partitioned() {
            self.toggle_partition(closer);
        }

        for register in REGISTERS {
            if is_last || self.chance(75) {
                self.close_register(register);
            }
        }
        for register in REGISTERS {
            let is_in_charge = register == closer || self.store.is_partitioned();
            if is_in_charge && (is_last || self.chance(75)) {
                self.close_store(register);
            }
        }

        // A drawer may still be counted after the store has closed its day.
        for register in REGISTERS {
            if self.desk(register).drawer_day.is_some() && self.chance(50) {
                self.close_register(register);
            }
        }
    }

    fn close_register(&mut self, register: u32) {
        self.count_drawer(register);
        self.store.run(register, "close day");

        let start = self.desk(register).period_start;
        let is_covered = |note: &oracle::Note| note.at.register == register && note.number >= start;
        let name = format!("register {register}'s Z report on {}", self.today);
        let period = &self.store.register(register).period;
        self.differences
            .compare_tally(&name, period, &self.books, &is_covered);

        self.store.run(register, "z");
        self.desk(register).period_start = self.books.notes().len();
    }

    fn close_store(&mut self, register: u32) {
        self.store.run(register, "close store");

        for day in self.trading_days.iter().map(Date::to_string) {
            if !self.closes.contains_key(&day) {
                let known = self.books.sum(|note| {
                    let is_shared = note.number < self.shared_notes;
                    note.at.day == day && (is_shared || self.reaches(register, note.at.register))
                });
                self.closes.insert(day, known);
            }
        }
    }
}
