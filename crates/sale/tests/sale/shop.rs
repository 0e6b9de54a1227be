//! A small shop and a register in it. What the shop knows stands in `tests/shop` once more, as files that
//! a lane imports. Commands are written as `testkit::words` reads them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use catalog::{
    Attributes, BookVersion, Customer, CustomerDetail, CustomerId, Department, DepartmentId,
    Employee, EmployeeId, Import, Item, ItemCode, ItemId, KitChoice, KitPart, PriceSince, Recall,
    Record, Reference, Role, Selling, Settings, TaxCategory, TaxHoliday, TaxId, TaxPart,
    TaxThreshold, Tier,
};
use money::{Currency, Money, Quantity, Rate, Unit};
use promotions::{CompiledBook, PromotionFile};
use sale::{
    BusinessDay, Cart, CartId, Command, Context, Event, LaneAtClose, LaneId, LocalTime, Lookups,
    Need, PriceCheck, PromotionUses, PurchaseHistory, Receipt, ReceiptCode, Refusal, Register,
    Rights, SoldReceipt, StoreId, StoreQueries, Totals, Undecided, account_key, card_answered,
    card_charged, decide, events_of_refusal, evolve, points_key, price, price_check,
};
use testkit::words::{command, said_by_terminal, said_later};

pub const LANE: LaneId = LaneId([0xa0; 16]);
/// Its mark is `K7QF`.
pub const STORE: StoreId = StoreId([0x99, 0xee, 0xf0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]);

const PROMOTIONS: &str = include_str!("../shop/promotions.toml");

/// The files that say what the shop knows.
const FILES: [&str; 6] = [
    include_str!("../shop/taxes.csv"),
    include_str!("../shop/departments.csv"),
    include_str!("../shop/items.csv"),
    include_str!("../shop/employees.csv"),
    include_str!("../shop/customers.csv"),
    include_str!("../shop/recalls.csv"),
];

pub fn usd(minor: i64) -> Money {
    Money::from_minor(minor, Currency::USD)
}

pub fn at(second: u64) -> LocalTime {
    LocalTime {
        // 2026-11-27 05:00 in the shop.
        unix_ms: 1_795_773_600_000 + second * 1000,
        offset_minutes: -300,
    }
}

/// What the shop knows.
pub struct Books {
    pub version: BookVersion,
    pub items: Vec<Item>,
    pub settings: Settings,
    /// Employees who have left.
    pub left: BTreeSet<EmployeeId>,
}

fn item(id: &str, code: &str, unit: Unit, minor: i64, tax: &str) -> Item {
    Item {
        id: ItemId::from(id),
        description: id.to_owned(),
        department: DepartmentId::from("grocery"),
        brand: None,
        sold_by: unit,
        price: usd(minor),
        earlier_prices: Vec::new(),
        price_since: BookVersion(1),
        tax: TaxId::from(tax),
        age_min: None,
        deposit: None,
        codes: vec![ItemCode::parse(code).unwrap()],
        selling: Default::default(),
    }
}

/// Food with a number of its own that is sold in a way of its own.
fn with(id: &str, unit: Unit, minor: i64, how: impl FnOnce(&mut Selling)) -> Item {
    let mut item = item(id, &format!("i:{id}"), unit, minor, "food");
    how(&mut item.selling);
    item
}

fn kit_part(item: &str, milli: i64) -> KitPart {
    KitPart {
        item: item.into(),
        milli,
    }
}

impl Books {
    fn new() -> Books {
        use Unit::{Each, Kilogram, Pound};
        let mut wine = item("wine", "96385074", Each, 1200, "standard");
        wine.age_min = Some(21);
        wine.department = DepartmentId::from("wine");
        let mut cola = item("cola", "036000291452", Each, 150, "standard");
        cola.deposit = Some(usd(25));
        let mut bread = item("bread", "i:bread", Each, 300, "food");
        bread.price_since = BookVersion(5);
        bread.earlier_prices = vec![PriceSince {
            since: BookVersion(1),
            price: usd(280),
        }];
        Books {
            version: BookVersion(5),
            settings: Settings {
                store_name: "Corner shop".to_owned(),
                ..Settings::default()
            },
            left: BTreeSet::new(),
            items: vec![
                item("milk", "4006381333931", Each, 199, "standard"),
                item("bananas", "4011", Kilogram, 129, "food"),
                item("ham", "e:12345", Kilogram, 899, "food"),
                item("yogurt", "i:yogurt", Each, 100, "food"),
                item("book", "i:book", Each, 1070, "vat"),
                item("gold", "i:gold", Each, 500_000_000_000, "food"),
                item("soup", "i:soup", Each, 100, "food"),
                item("pen", "i:pen", Each, 101, "local"),
                item("shirt", "i:shirt", Each, 6000, "clothes"),
                item("coat", "i:coat", Each, 12000, "clothes"),
                item("ring", "i:ring", Each, 20000, "luxury"),
                item("laptop", "i:laptop", Each, 80000, "school"),
                item("maple", "i:maple", Each, 1120, "contained"),
                with("gift", Each, 0, |s| s.open_price = true),
                with("cheese", Kilogram, 0, |s| s.open_price = true),
                with("phone", Each, 29900, |s| s.ask_serial = true),
                with("bottle", Each, 25, |s| {
                    (s.fee, s.is_deposit) = (true, true);
                }),
                with("water", Each, 90, |s| s.linked = vec!["bottle".into()]),
                with("crate", Each, 900, |s| {
                    s.linked = vec!["bottle".into(), "wine".into()];
                }),
                with("broken", Each, 100, |s| s.linked = vec!["nowhere".into()]),
                with("hamper", Each, 2500, |s| {
                    s.kit = vec![kit_part("milk", 2000), kit_part("bananas", 500)];
                }),
                Item {
                    selling: Selling {
                        by_lot: true,
                        ..Selling::default()
                    },
                    ..item("syrup", "4006381333962", Each, 700, "food")
                },
                with("tea", Each, 400, |s| {
                    s.attributes = Attributes::parse("organic=yes size=xl").unwrap();
                }),
                with("delivery", Each, 500, |s| s.fee = true),
                item("trout", "4006381333955", Kilogram, 2000, "food"),
                with("picnic", Each, 1500, |s| {
                    let choice = |pieces, of: [&str; 2]| KitChoice {
                        pieces,
                        of: of.map(ItemId::from).to_vec(),
                    };
                    s.kit = vec![kit_part("bread", 1000)];
                    s.choices = vec![choice(3, ["yogurt", "milk"]), choice(1, ["wine", "cola"])];
                }),
                with("bad-kit", Each, 900, |s| {
                    s.kit = vec![kit_part("soup", 1000), kit_part("milk", 1000)];
                }),
                with("wine-kit", Each, 3000, |s| {
                    s.kit = vec![kit_part("wine", 2000)]
                }),
                with("nuts", Kilogram, 1000, |s| s.tare_grams = 20),
                with("grapes", Pound, 299, |s| s.tare_grams = 9),
                with("gift-card", Each, 0, |s| {
                    (s.open_price, s.gift_card) = (true, true);
                }),
                with("card-25", Each, 2500, |s| s.gift_card = true),
                with("lamp", Each, 5000, |s| s.floor = Some(usd(4500))),
                with("razor", Each, 500, |s| s.not_returnable = true),
                item("orphan", "i:orphan", Each, 100, "lost"),
                wine,
                cola,
                bread,
            ],
        }
    }
}

/// Taxes that several authorities take: `local` by three, `clothes` from 110.00 a piece, `luxury` of
/// what is above 175.00 a piece, `school` not on the shop's day up to 1000.00 a piece, `contained` in
/// the price.
fn shared_tax(id: &TaxId) -> Option<TaxCategory> {
    let part = |name: &str, percent: &str| TaxPart {
        name: name.to_owned(),
        rate: Rate::parse_percent(percent).unwrap(),
        threshold: None,
        holidays: Vec::new(),
    };
    let (rate, included, mut parts) = match id.0.as_str() {
        "local" => {
            let parts = [("State", "4"), ("County", "0.375"), ("City", "4.5")];
            (
                "8.875",
                false,
                parts.map(|(name, rate)| part(name, rate)).to_vec(),
            )
        }
        "clothes" => ("8.5", false, vec![part("State", "4"), part("City", "4.5")]),
        "luxury" => ("6.25", false, vec![part("State", "6.25")]),
        "school" => ("8.5", false, vec![part("State", "4"), part("City", "4.5")]),
        "contained" => ("12", true, vec![part("Union", "5"), part("Province", "7")]),
        _ => return None,
    };
    match id.0.as_str() {
        "clothes" => parts[1].threshold = Some(TaxThreshold::ExemptBelow(usd(11_000))),
        "luxury" => parts[0].threshold = Some(TaxThreshold::OnlyAbove(usd(17_500))),
        "school" => {
            parts[0].holidays = vec![TaxHoliday {
                first_day: "2026-11-27".to_owned(),
                last_day: "2026-11-27".to_owned(),
                price_max: Some(usd(100_000)),
            }];
        }
        _ => {}
    }
    Some(TaxCategory {
        id: id.clone(),
        name: id.0.clone(),
        rate: Rate::parse_percent(rate).unwrap(),
        included,
        parts,
    })
}

impl Reference for Books {
    fn version(&self) -> BookVersion {
        self.version
    }

    fn item(&self, id: &ItemId) -> Option<Item> {
        self.items.iter().find(|item| item.id == *id).cloned()
    }

    fn item_by_code(&self, code: &ItemCode) -> Option<Item> {
        let found = self.items.iter().find(|item| item.codes.contains(code));
        found.cloned()
    }

    fn department(&self, _: &DepartmentId) -> Option<Department> {
        None
    }

    fn tax(&self, id: &TaxId) -> Option<TaxCategory> {
        if let Some(shared) = shared_tax(id) {
            return Some(shared);
        }
        let (percent, included) = match id.0.as_str() {
            "standard" => (8, false),
            "vat" => (7, true),
            "food" => (0, false),
            _ => return None,
        };
        Some(TaxCategory {
            id: id.clone(),
            name: id.0.clone(),
            rate: Rate::from_percent(percent),
            included,
            parts: Vec::new(),
        })
    }

    fn employee(&self, id: &EmployeeId) -> Option<Employee> {
        let (name, role) = match id.0.as_str() {
            "101" => ("Ada", Role::Cashier),
            "102" => ("Barbara", Role::Supervisor),
            "103" => ("Chien", Role::Manager),
            _ => return None,
        };
        Some(Employee {
            id: id.clone(),
            name: name.to_owned(),
            role,
            pin_hash: "1111".to_owned(),
            left: self.left.contains(id),
        })
    }

    fn customer(&self, id: &CustomerId) -> Option<Customer> {
        let tier = match id.0.as_str() {
            "700" => Tier::Gold,
            "701" | "702" => Tier::Basic,
            _ => return None,
        };
        Some(Customer {
            id: id.clone(),
            name: "Grace".to_owned(),
            tier,
            phone: None,
            detail: CustomerDetail {
                on_account: tier == Tier::Gold,
                exemption: (id.0 == "702").then(|| "EX-17".to_owned()),
                groups: ["club".to_owned()].into(),
                ..CustomerDetail::default()
            },
        })
    }

    /// Lot L7 of milk and all of the soup were recalled.
    fn recall(&self, id: &ItemId) -> Option<Recall> {
        let (all_lots, lots) = match id.0.as_str() {
            "milk" => (false, vec!["L7".to_owned()]),
            "soup" => (true, Vec::new()),
            _ => return None,
        };
        Some(Recall {
            item: id.clone(),
            all_lots,
            lots,
            reason: "glass was found in it".to_owned(),
        })
    }

    fn settings(&self) -> Arc<Settings> {
        Arc::new(self.settings.clone())
    }
}

/// What the lane knows of suspended sales: its own and those of other lanes.
#[derive(Default)]
pub struct Known {
    pub doubts_date: bool,
    pub suspended: BTreeMap<String, Cart>,
    pub unshared_receipts: u64,
    pub receipts: BTreeMap<String, SoldReceipt>,
    pub credit_minor: BTreeMap<String, i64>,
    pub coupons: BTreeMap<String, String>,
    pub histories: BTreeMap<CustomerId, PurchaseHistory>,
    pub stock_milli: BTreeMap<ItemId, i64>,
    pub lots_milli: BTreeMap<(ItemId, String), i64>,
    pub unreceipted_minor: BTreeMap<(BusinessDay, String), i64>,
    /// How often promotions were given on other lanes; below zero, what came back.
    pub given_elsewhere: BTreeMap<String, i64>,
    /// Customers of whom something was said; those who are gone are none.
    pub customers: BTreeMap<CustomerId, Option<Customer>>,
    /// Customers who were found to be others.
    pub stands_for: BTreeMap<CustomerId, CustomerId>,
    /// Business days of the store that were closed.
    pub closed: BTreeSet<BusinessDay>,
    /// The other lanes of the store.
    pub lanes: Vec<LaneAtClose>,
    /// Receipts about which head office was asked in vain.
    pub unanswered: BTreeSet<String>,
    /// What head office keeps for whichever sale is open, by receipt and line.
    pub kept_milli: BTreeMap<(String, u32), i64>,
    /// Serial numbers that another lane has taken back.
    pub pieces_back: BTreeSet<String>,
}

impl Known {
    fn learn(&mut self, event: &Event, books: &Books) {
        for moved in event.stock_moves() {
            let milli = i64::try_from(moved.milli).unwrap();
            *self.stock_milli.entry(moved.item.clone()).or_default() += milli;
            if let Some(lot) = moved.lot {
                let lot = (moved.item.clone(), lot.to_owned());
                *self.lots_milli.entry(lot).or_default() += milli;
            }
        }
        match event {
            Event::Suspended { slip, open, .. } => {
                self.suspended.insert(slip.clone(), open.as_ref().clone());
            }
            Event::Resumed { slip, .. } => {
                self.suspended.remove(slip);
            }
            Event::Completed { receipt, .. } => self.learn_receipt(receipt),
            Event::StoreClosed { day, .. } => {
                self.closed.insert(day.clone());
            }
            Event::CustomerKept {
                customer, fields, ..
            } => {
                let known = self.customer(books, customer);
                let mut known = known.unwrap_or_else(|| Customer::new(customer.clone()));
                for (field, text) in fields {
                    known.set(*field, text).unwrap();
                }
                self.customers.insert(customer.clone(), Some(known));
            }
            Event::CustomersMerged { from, into, .. } => {
                self.stands_for.insert(from.clone(), into.clone());
            }
            Event::CustomerErased { customer, .. } => {
                self.customers.insert(customer.clone(), None);
            }
            _ => {}
        }
    }
}

impl Known {
    fn learn_receipt(&mut self, receipt: &Receipt) {
        self.unshared_receipts += 1;
        for line in &receipt.lines {
            let of = line.detail.returned.as_ref();
            if let Some(of) = of.filter(|of| of.unreceipted.is_none()) {
                let source = self.receipts.get_mut(&of.receipt).unwrap();
                let before = source.receipt.points_back(&source.returned_milli);
                *source.returned_milli.entry(of.line).or_default() += line.quantity.milli();
                let back = source.receipt.points_back(&source.returned_milli) - before;
                if let Some(customer) = &source.receipt.customer {
                    let points = self.credit_minor.entry(points_key(customer));
                    *points.or_default() -= back;
                }
            }
        }
        for (key, minor) in receipt.unreceipted() {
            let sum = self.unreceipted_minor.entry((receipt.day.clone(), key));
            *sum.or_default() += minor;
        }
        for (key, added) in receipt.credit_moves() {
            *self.credit_minor.entry(key).or_default() += added;
        }
        for (customer, added) in receipt.account_moves() {
            *self.credit_minor.entry(account_key(customer)).or_default() += added;
        }
        for (of, tender, minor) in receipt.refunds() {
            let source = self.receipts.get_mut(of).unwrap();
            *source.refunded_minor.entry(tender).or_default() += minor;
        }
        for key in receipt.used_once() {
            self.coupons.insert(key, receipt.id.clone());
        }
        if let Some(voids) = &receipt.detail.voids {
            let voided = self.receipts.get_mut(&voids.receipt).unwrap();
            voided.receipt.detail.voided_by = Some(receipt.id.clone());
            self.coupons.retain(|key, _| !voids.frees.contains(key));
        }
        if let Some(customer) = &receipt.customer {
            let history = self.histories.entry(customer.clone()).or_default();
            history.add(receipt);
            let points = self.credit_minor.entry(points_key(customer));
            *points.or_default() += receipt.totals.points_total();
        }
        for (customer, spent) in receipt.points_spent() {
            *self.credit_minor.entry(points_key(customer)).or_default() -= spent;
        }
        let sold = SoldReceipt::new(receipt.clone());
        self.receipts.insert(receipt.id.clone(), sold);
    }
}

impl StoreQueries for Known {
    fn is_back(&self, piece: &sale::Scarce, _: Option<&str>) -> bool {
        matches!(piece, sale::Scarce::Serial { serial, .. } if self.pieces_back.contains(serial))
    }

    fn doubts_date(&self) -> bool {
        self.doubts_date
    }

    fn customer(&self, reference: &dyn Reference, id: &CustomerId) -> Option<Customer> {
        match (self.stands_for.get(id), self.customers.get(id)) {
            (Some(other), _) => self.customer(reference, other),
            (None, Some(known)) => known.clone(),
            (None, None) => reference.customer(id),
        }
    }

    fn receipt(&self, id: &str) -> Option<SoldReceipt> {
        self.receipts.get(id).cloned()
    }

    fn is_unanswered(&self, receipt: &str) -> bool {
        self.unanswered.contains(receipt)
    }

    fn kept_milli(&self, _cart: CartId, receipt: &str, line: u32) -> Option<i64> {
        self.kept_milli.get(&(receipt.to_owned(), line)).copied()
    }

    fn store_closed(&self, day: &BusinessDay) -> bool {
        self.closed.contains(day)
    }

    fn lanes(&self, _day: &BusinessDay) -> Vec<LaneAtClose> {
        self.lanes.clone()
    }

    fn credit_minor(&self, number: &str) -> Option<i64> {
        self.credit_minor.get(number).copied()
    }

    fn coupon_used(&self, single: &str) -> Option<String> {
        self.coupons.get(single).cloned()
    }

    fn bought(&self, customer: &CustomerId, items: &BTreeSet<ItemId>) -> BTreeMap<ItemId, u32> {
        let mut bought: BTreeMap<ItemId, u32> = BTreeMap::new();
        let theirs = self
            .receipts
            .values()
            .filter(|sold| sold.receipt.customer.as_ref() == Some(customer));
        let changes = theirs.flat_map(|sold| {
            [
                sold.receipt.bought(),
                sold.receipt
                    .bought_change(&BTreeMap::new(), &sold.returned_milli),
            ]
        });
        for (item, pieces) in changes.flatten() {
            if items.contains(item) {
                let sum = bought.entry(item.clone()).or_default();
                *sum = sum.saturating_add_signed(i32::try_from(pieces).unwrap());
            }
        }
        bought.retain(|_, pieces| *pieces > 0);
        bought
    }

    fn history(&self, customer: &CustomerId) -> PurchaseHistory {
        let mut history = self.histories.get(customer).cloned().unwrap_or_default();
        for sold in self
            .receipts
            .values()
            .filter(|sold| sold.receipt.customer.as_ref() == Some(customer))
        {
            history.take_back(&sold.receipt, &BTreeMap::new(), &sold.returned_milli);
        }
        history
    }

    fn unreceipted_minor(&self, day: &BusinessDay, key: &str) -> i64 {
        let sum = self.unreceipted_minor.get(&(day.clone(), key.to_owned()));
        sum.copied().unwrap_or(0)
    }

    fn stock_milli(&self, item: &ItemId) -> Option<i64> {
        self.stock_milli.get(item).copied()
    }

    fn lot_milli(&self, item: &ItemId, lot: &str) -> Option<i64> {
        let lot = (item.clone(), lot.to_owned());
        self.lots_milli.get(&lot).copied()
    }

    fn given(
        &self,
        promotions: &[&str],
        day: &BusinessDay,
        customer: Option<&CustomerId>,
    ) -> Vec<PromotionUses> {
        let given = promotions.iter().map(|id| {
            let mut given = PromotionUses::default();
            let receipts = self.receipts.values().map(|sold| &sold.receipt);
            for receipt in receipts {
                let to_customer = customer.is_some() && receipt.customer.as_ref() == customer;
                for (_, times) in receipt.totals.times().filter(|(of, _)| of == id) {
                    given.add(times, receipt.day == *day, to_customer);
                }
            }
            let elsewhere = self.given_elsewhere.get(*id).copied().unwrap_or(0);
            given.before.store = given.before.store.saturating_add_signed(elsewhere);
            given.before.day = given.before.day.saturating_add_signed(elsewhere);
            given
        });
        given.collect()
    }

    fn suspended(&self, slip: &str) -> Option<Cart> {
        self.suspended.get(slip).cloned()
    }

    fn unshared_receipts(&self) -> u64 {
        self.unshared_receipts
    }
}

/// A register, and everything that ever happened on it.
pub struct Lane {
    pub shared: Known,
    pub books: Books,
    pub promotions: CompiledBook,
    /// The newest ones, where they are others.
    pub newest: Option<CompiledBook>,
    /// Whether the lane is cut off from the store.
    pub cut_off: bool,
    /// What it was granted before that.
    pub shares: Vec<sale::Share>,
    pub register: Register,
    pub journal: Vec<Event>,
    pub now: LocalTime,
    pub terminal: Option<&'static str>,
    /// What is on the scale; `None` where there is nothing, or no scale.
    pub on_scale: Option<Quantity>,
    /// `None` where it cannot be reached; then what the lane knows of it stays as it is.
    pub head_office: Option<HeadOffice>,
    /// All that was fetched for commands.
    pub fetched: Vec<Need>,
}

/// What head office says when it is asked.
#[derive(Clone, Default)]
pub struct HeadOffice {
    /// Receipts by their codes.
    pub receipts: BTreeMap<String, SoldReceipt>,
    /// How much it still holds of any line, in thousandths.
    pub left_milli: i64,
}

impl Lane {
    pub fn new() -> Lane {
        let file = PromotionFile::parse(PROMOTIONS).unwrap();
        Lane {
            shared: Known::default(),
            books: Books::new(),
            promotions: CompiledBook::compile(&file, Currency::USD).unwrap(),
            newest: None,
            cut_off: false,
            shares: Vec::new(),
            register: Register::default(),
            journal: Vec::new(),
            now: at(0),
            terminal: Some("T1"),
            on_scale: None,
            head_office: None,
            fetched: Vec::new(),
        }
    }

    /// A lane on which all that was done, with nothing refused. The commands are separated by `/`.
    pub fn after(commands: &str) -> Lane {
        let mut lane = Lane::new();
        lane.all(commands);
        lane
    }

    pub fn all(&mut self, commands: &str) {
        for text in commands.split('/').map(str::trim).filter(|t| !t.is_empty()) {
            if let Err(refusal) = self.submit(text) {
                panic!("'{text}' was refused: {refusal}");
            }
        }
    }

    /// Carries out a command. Whatever comes of it, the register is the fold of its journal.
    pub fn submit(&mut self, text: &str) -> Result<Vec<Event>, Refusal> {
        self.now.unix_ms += 1000;
        if matches!(text, "cut off" | "together") {
            self.cut_off = text == "cut off";
            return Ok(Vec::new());
        }
        let context = self.context();
        if let Some(said) = text.strip_prefix("terminal ") {
            let (number, answer) = said_by_terminal(&self.register, said);
            let decision = card_answered(&self.register, number, &answer, &context);
            self.keep(decision.clone().unwrap_or_default());
            return decision;
        }
        if let Some(said) = text.strip_prefix("later ") {
            let (stored, answer) = said_later(&self.register, said);
            let decision = card_charged(&self.register, &stored, &answer, &context);
            self.keep(decision.clone().unwrap_or_default());
            return decision;
        }
        let command = command(text);
        let decision = self.decided(&command);
        let events = match &decision {
            Ok(events) => events.clone(),
            Err(refusal) => events_of_refusal(&self.register, &command, refusal, &self.context()),
        };
        assert!(
            decision.is_err() || !events.is_empty(),
            "a command that is carried out leaves a trace"
        );
        self.keep(events);
        decision
    }

    /// Decides as a lane does: what is needed is fetched, and the command decided again.
    fn decided(&mut self, command: &Command) -> Result<Vec<Event>, Refusal> {
        let mut lookups = Lookups::default();
        loop {
            let context = Context {
                lookups: Some(&lookups),
                ..self.context()
            };
            match decide(&self.register, command, &context) {
                Ok(events) => return Ok(events),
                Err(Undecided::Refused(refusal)) => return Err(refusal),
                Err(Undecided::Needs(needs)) => {
                    needs.iter().for_each(|need| self.ask_head_office(need));
                    self.fetched.extend(needs.iter().cloned());
                    lookups.fetched(needs, self.on_scale);
                }
            }
        }
    }

    fn ask_head_office(&mut self, need: &Need) {
        let Some(office) = &self.head_office else {
            return;
        };
        match need {
            Need::Right(_) | Need::Journal(_) | Need::Elsewhere { .. } | Need::Weight => {}
            Need::Receipt(code) => {
                let name = ReceiptCode::name(code, STORE);
                let told = office.receipts.get(code).cloned();
                self.shared.receipts.extend(told.map(|sold| (name, sold)));
            }
            Need::HoldReturn { goods, .. } => {
                let held = goods.iter().map(|of| {
                    let line = (ReceiptCode::name(&of.receipt, STORE), of.line);
                    (line, of.milli.min(office.left_milli))
                });
                self.shared.kept_milli.extend(held);
            }
        }
    }

    pub fn context(&self) -> Context<'_> {
        Context {
            reference: &self.books,
            book: &self.promotions,
            newest: self.newest.as_ref().unwrap_or(&self.promotions),
            in_training: false,
            now: self.now,
            store: STORE,
            lane: LANE,
            lane_number: 3,
            lane_name: "Lane 3",
            queries: &self.shared,
            lookups: None,
            rights: match self.cut_off {
                true => Rights::of(&self.shares, true),
                false => Rights::SOLE,
            },
            terminal: self.terminal,
            // Scenarios spell out the numbers of credit notes; coupons only have to differ.
            keyed_hash: &|text| {
                text.strip_prefix("coupon")
                    .unwrap_or_default()
                    .bytes()
                    .map(u64::from)
                    .sum()
            },
            pin_matches: &|employee, pin| employee.pin_hash == pin.0,
        }
    }

    /// What one of what a code stands for costs.
    pub fn price_check(&self, code: &str) -> Result<PriceCheck, Refusal> {
        price_check(&self.register, code, &self.context())
    }

    pub fn keep(&mut self, events: Vec<Event>) {
        for event in &events {
            evolve(&mut self.register, event);
            self.shared.learn(event, &self.books);
            if let (Event::RightsHeld { drawn, .. }, [share]) = (event, &mut self.shares[..]) {
                share.right.units -= drawn.iter().map(|part| part.right.units).sum::<i64>();
            }
        }
        self.journal.extend(events);
    }

    /// What the open cart costs now.
    pub fn totals(&self) -> Totals {
        let cart = self.register.cart.as_ref().unwrap();
        price(cart, &self.promotions, self.now, Currency::USD)
    }
}

/// A lane's process imports what the shop knows from files: they say the same.
#[test]
fn the_files_of_the_shop_say_what_its_books_say() {
    let books = Books::new();
    let mut found = BTreeSet::new();
    for text in FILES {
        let pins = Box::new(str::to_owned);
        for record in Import::new(text.as_bytes(), None, Currency::USD, pins) {
            match record.unwrap() {
                Record::Item(mut item) => {
                    let known = books.item(&item.id).unwrap();
                    // Its own number finds an item by itself, and old prices are not imported.
                    let own = ItemCode::Internal(item.id.0.clone());
                    if known.codes.contains(&own) {
                        item.codes.push(own);
                    }
                    item.price_since = known.price_since;
                    item.earlier_prices.clone_from(&known.earlier_prices);
                    assert_eq!(item, known);
                    found.insert(item.id);
                }
                // The register only passes them on.
                Record::Department(_) => {}
                Record::Tax(tax) => assert_eq!(Some(&tax), books.tax(&tax.id).as_ref()),
                Record::Employee(who) => assert_eq!(Some(&who), books.employee(&who.id).as_ref()),
                Record::Customer(who) => assert_eq!(Some(&who), books.customer(&who.id).as_ref()),
                Record::Recall(recall) => {
                    assert_eq!(Some(&recall), books.recall(&recall.item).as_ref());
                }
                other => panic!("{other:?}"),
            }
        }
    }
    let all: BTreeSet<ItemId> = books.items.into_iter().map(|item| item.id).collect();
    assert_eq!(found, all);
}
