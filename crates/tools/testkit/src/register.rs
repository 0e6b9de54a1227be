//! A test fixture: a small store with one register. The same data is also in `testkit/shop`, as files that a
//! real lane can import. Commands use the syntax of `testkit::syntax`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use catalog::{
    Attributes, BookVersion, Customer, CustomerDetail, CustomerId, Department, DepartmentId,
    Employee, EmployeeId, Item, ItemCode, ItemId, KitChoice, KitPart, Recall, Reference, Role,
    SellingOptions, Settings, TaxCategory, TaxHoliday, TaxId, TaxPart, TaxThreshold, Tier,
};
use model::{
    BusinessDay, CardRequest, Cart, CartEvent, Command, CustomerEvent, DrawerEvent, Event,
    LaneAtClose, LaneId, LimitedResource, LocalTime, OpenSale, PriceCheck, PromotionUses,
    PurchaseHistory, Receipt, ReceiptCode, Refusal, Register, SaleEvent, SoldReceipt, StoreId,
    Totals,
};
use money::{Currency, Money, Quantity, Rate, Unit};
use promotions::{CompiledBook, PromotionFile};
use sale::{
    Context, DecideError, Lookups, Need, Reservations, StoreQueries, decide, evolve,
    handle_card_response, price_cart, price_check, refusal_events,
};

pub use crate::journals::usd;
use crate::scenario::ScenarioTarget;
use crate::syntax::{command, format_event, parse_terminal_response};
use crate::totals::assert_receipt_balances;

pub const LANE: LaneId = LaneId([0xa0; 16]);
/// The id of the test store, chosen so that its receipt numbers end in the store mark `K7QF`.
pub const STORE: StoreId = StoreId([0x99, 0xee, 0xf0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]);

const PROMOTIONS: &str = include_str!("../shop/promotions.toml");

/// The store's reference data as import files.
pub const FILES: [&str; 6] = [
    include_str!("../shop/taxes.csv"),
    include_str!("../shop/departments.csv"),
    include_str!("../shop/items.csv"),
    include_str!("../shop/employees.csv"),
    include_str!("../shop/customers.csv"),
    include_str!("../shop/recalls.csv"),
];

/// Asserts that a result is the given variant of [`Refusal`].
#[macro_export]
macro_rules! assert_refused {
    ($result:expr, $variant:ident) => {
        match $result {
            Err(model::Refusal::$variant { .. }) => {}
            other => panic!("expected {}, got {other:?}", stringify!($variant)),
        }
    };
}

/// Compiles a promotion file with prices in dollars.
pub fn promotion_book(text: &str) -> CompiledBook {
    let file = PromotionFile::parse(text).unwrap();
    CompiledBook::compile(&file, Currency::USD).unwrap()
}

pub fn at(second: u64) -> LocalTime {
    LocalTime {
        // 2026-11-27 05:00 local time.
        unix_ms: 1_795_773_600_000 + second * 1000,
        offset_minutes: -300,
    }
}

/// The store's reference data.
pub struct TestCatalog {
    /// Tax categories in addition to the built-in ones.
    pub taxes: Vec<TaxCategory>,
    /// The price of bread before each of these versions, in ascending order.
    pub bread_before: Vec<(BookVersion, Money)>,
    pub version: BookVersion,
    pub items: Vec<Item>,
    pub settings: Settings,
    /// Employees who no longer work at the store.
    pub former_employees: BTreeSet<EmployeeId>,
}

fn item(id: &str, code: &str, unit: Unit, minor: i64, tax: &str) -> Item {
    Item {
        description: id.to_owned(),
        sold_by: unit,
        tax: TaxId::from(tax),
        ..crate::journals::item(id, minor, &[code])
    }
}

/// Creates a food item with an internal code and custom selling rules.
fn special_item(
    id: &str,
    unit: Unit,
    minor: i64,
    configure: impl FnOnce(&mut SellingOptions),
) -> Item {
    let mut item = item(id, &format!("i:{id}"), unit, minor, "food");
    configure(&mut item.selling);
    item
}

fn kit_part(item: &str, milli: i64) -> KitPart {
    KitPart {
        item: item.into(),
        milli,
    }
}

impl TestCatalog {
    fn new() -> TestCatalog {
        use Unit::{Each, Kilogram, Pound};
        let mut wine = item("wine", "96385074", Each, 1200, "standard");
        wine.age_min = Some(21);
        wine.department = DepartmentId::from("wine");
        let mut cola = item("cola", "036000291452", Each, 150, "standard");
        cola.deposit = Some(usd(25));
        let bread = item("bread", "i:bread", Each, 300, "food");
        TestCatalog {
            version: BookVersion(5),
            bread_before: vec![(BookVersion(5), usd(280))],
            settings: Settings {
                store_name: "Corner shop".to_owned(),
                ..Settings::default()
            },
            former_employees: BTreeSet::new(),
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
                special_item("gift", Each, 0, |s| s.open_price = true),
                special_item("cheese", Kilogram, 0, |s| s.open_price = true),
                special_item("phone", Each, 29900, |s| s.ask_serial = true),
                special_item("bottle", Each, 25, |s| {
                    s.fee = true;
                    s.is_deposit = true;
                }),
                special_item("water", Each, 90, |s| s.linked = vec!["bottle".into()]),
                special_item("crate", Each, 900, |s| {
                    s.linked = vec!["bottle".into(), "wine".into()];
                }),
                special_item("broken", Each, 100, |s| s.linked = vec!["nowhere".into()]),
                special_item("hamper", Each, 2500, |s| {
                    s.kit = vec![kit_part("milk", 2000), kit_part("bananas", 500)];
                }),
                Item {
                    selling: SellingOptions {
                        by_lot: true,
                        ..SellingOptions::default()
                    },
                    ..item("syrup", "4006381333962", Each, 700, "food")
                },
                special_item("tea", Each, 400, |s| {
                    s.attributes = Attributes::parse("organic=yes size=xl").unwrap();
                }),
                special_item("delivery", Each, 500, |s| s.fee = true),
                item("trout", "4006381333955", Kilogram, 2000, "food"),
                special_item("picnic", Each, 1500, |s| {
                    let choice = |pieces, of: [&str; 2]| KitChoice {
                        pieces,
                        of: of.map(ItemId::from).to_vec(),
                    };
                    s.kit = vec![kit_part("bread", 1000)];
                    s.choices = vec![choice(3, ["yogurt", "milk"]), choice(1, ["wine", "cola"])];
                }),
                special_item("bad-kit", Each, 900, |s| {
                    s.kit = vec![kit_part("soup", 1000), kit_part("milk", 1000)];
                }),
                special_item("wine-kit", Each, 3000, |s| {
                    s.kit = vec![kit_part("wine", 2000)]
                }),
                special_item("nuts", Kilogram, 1000, |s| s.tare_grams = 20),
                special_item("grapes", Pound, 299, |s| s.tare_grams = 9),
                special_item("gift-card", Each, 0, |s| {
                    s.open_price = true;
                    s.gift_card = true;
                }),
                special_item("card-25", Each, 2500, |s| s.gift_card = true),
                special_item("lamp", Each, 5000, |s| s.floor = Some(usd(4500))),
                special_item("razor", Each, 500, |s| s.not_returnable = true),
                item("orphan", "i:orphan", Each, 100, "lost"),
                wine,
                cola,
                bread,
            ],
            taxes: Vec::new(),
        }
    }
}

/// Returns the tax categories that are split by authority:
///
///  - `local` has three authorities.
/// - `clothes` has a city tax on pieces that cost 110.00 or more.
/// - `luxury` taxes the amount above 175.00 per piece.
/// - `school` has a tax holiday on the test date for items up to 1000.00.
/// - `contained` is included in the price.
fn multi_part_tax(id: &TaxId) -> Option<TaxCategory> {
    let part = |name: &str, percent: &str| TaxPart {
        name: name.to_owned(),
        rate: Rate::parse_percent(percent).unwrap(),
        threshold: None,
        holidays: Vec::new(),
        compound: false,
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

impl Reference for TestCatalog {
    fn version(&self) -> BookVersion {
        self.version
    }

    fn price_at(&self, item: &Item, version: BookVersion) -> money::UnitPrice {
        if item.id.0 != "bread" {
            return item.exact_price();
        }

        self.bread_before
            .iter()
            .find(|(until, _)| version < *until)
            .map_or(item.exact_price(), |(_, price)| (*price).into())
    }

    fn item(&self, id: &ItemId) -> Option<Item> {
        self.items.iter().find(|item| item.id == *id).cloned()
    }

    fn item_by_code(&self, code: &ItemCode) -> Option<Item> {
        let found = self.items.iter().find(|item| item.codes.contains(code));
        found.cloned()
    }

    fn department_items(&self, id: &DepartmentId) -> Vec<Item> {
        let items = self.items.iter().filter(|item| item.department == *id);
        items.cloned().collect()
    }

    fn department(&self, id: &DepartmentId) -> Option<Department> {
        (id.0 == "wine").then(|| Department {
            id: id.clone(),
            name: "Wine".to_owned(),
        })
    }

    fn tax(&self, id: &TaxId) -> Option<TaxCategory> {
        if let Some(added) = self.taxes.iter().rfind(|tax| tax.id == *id) {
            return Some(added.clone());
        }
        if let Some(shared) = multi_part_tax(id) {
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
            pin_hash: "7391".to_owned(),
            left: self.former_employees.contains(id),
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

/// An in-memory stand-in for the store-wide state.
#[derive(Default)]
pub struct FakeStoreState {
    pub is_date_uncertain: bool,
    /// The sale that is open at another lane.
    pub open_sale: Option<OpenSale>,
    pub suspended: BTreeMap<String, Cart>,
    pub unreplicated_receipts: u64,
    pub receipts: BTreeMap<String, SoldReceipt>,
    pub credit_minor: BTreeMap<String, i64>,
    pub coupons: BTreeMap<String, String>,
    pub histories: BTreeMap<CustomerId, PurchaseHistory>,
    pub stock_milli: BTreeMap<ItemId, i64>,
    /// The items that were received or counted.
    pub stock_values: BTreeMap<ItemId, model::StockValue>,
    pub lots_milli: BTreeMap<(ItemId, String), i64>,
    pub daily_total_minor: BTreeMap<(BusinessDay, String), i64>,
    /// Promotion redemptions at other lanes. Negative values represent returns.
    pub redeemed_elsewhere: BTreeMap<String, i64>,
    /// Customers that were created or edited. Erased customers are `None`.
    pub customers: BTreeMap<CustomerId, Option<Customer>>,
    /// Maps each merged customer to the customer it was merged into.
    pub merged_into: BTreeMap<CustomerId, CustomerId>,
    /// The business days that were closed for the whole store.
    pub closed: BTreeSet<BusinessDay>,
    pub receipts_by_day: BTreeMap<BusinessDay, u64>,
    /// The other lanes in the store.
    pub lanes: Vec<LaneAtClose>,
    /// Receipts for which head office did not respond.
    pub unanswered: BTreeSet<String>,
    /// The receipts that are in another store.
    pub elsewhere: BTreeSet<String>,
    /// Serial numbers that were returned at another lane.
    pub returned_serials: BTreeSet<String>,
}

impl FakeStoreState {
    fn add_stock_value(&mut self, event: &Event) {
        use model::StockEvent::{StockCounted, StockMoved};
        match event {
            Event::Stock(StockMoved {
                item,
                milli,
                booked: Some(booked),
                ..
            }) => {
                let stock = self.stock_values.entry(item.clone()).or_default();
                booked.cost.map(|cost| stock.set_cost(cost));
                stock.add(*milli, booked.minor - booked.correction);
            }
            Event::Stock(StockCounted { item, count, .. }) => {
                let stock = self.stock_values.entry(item.clone()).or_default();
                stock.adjust(count.milli - stock.milli);
            }
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                for line in &receipt.lines {
                    for (moved, minor) in line
                        .stock_moves()
                        .iter()
                        .zip(receipt.line_costs(line.number))
                    {
                        if let Some(stock) = self.stock_values.get_mut(moved.item) {
                            stock.add(moved.milli.try_into().unwrap(), minor.unwrap_or(0));
                        }
                    }
                }
            }
            _ => {}
        }
    }

    fn apply(&mut self, event: &Event, catalog_data: &TestCatalog) {
        self.add_stock_value(event);
        let mut moves = event.stock_moves();
        if let Event::Stock(model::StockEvent::StockCounted {
            item,
            lot,
            count,
            before_milli,
            ..
        }) = event
        {
            let lot = lot.as_deref();
            let milli = (count.milli - before_milli.unwrap_or(0)).into();
            moves.push(model::StockMove { item, lot, milli });
        }
        for moved in moves {
            let milli = i64::try_from(moved.milli).unwrap();
            *self.stock_milli.entry(moved.item.clone()).or_default() += milli;
            if let Some(lot) = moved.lot {
                let lot = (moved.item.clone(), lot.to_owned());
                *self.lots_milli.entry(lot).or_default() += milli;
            }
        }
        match event {
            Event::Sale(SaleEvent::Suspended { ticket, open, .. }) => {
                self.suspended.insert(ticket.clone(), open.as_ref().clone());
            }
            Event::Sale(SaleEvent::Resumed { ticket, .. }) => {
                self.suspended.remove(ticket);
            }
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                *self.receipts_by_day.entry(receipt.day).or_default() += 1;
                self.apply_receipt(receipt);
            }
            Event::Drawer(DrawerEvent::StoreClosed { day, .. }) => {
                self.closed.insert(*day);
            }
            Event::Customer(CustomerEvent::CustomerSaved {
                customer, fields, ..
            }) => {
                let known = self.customer(catalog_data, customer);
                let mut known = known.unwrap_or_else(|| Customer::new(customer.clone()));
                for (field, text) in fields {
                    known.set_field(*field, text).unwrap();
                }
                self.customers.insert(customer.clone(), Some(known));
            }
            Event::Customer(CustomerEvent::CustomersMerged { from, into, .. }) => {
                self.merged_into.insert(from.clone(), into.clone());
            }
            Event::Customer(CustomerEvent::CustomerErased { customer, .. }) => {
                self.customers.insert(customer.clone(), None);
            }
            _ => {}
        }
    }

    fn apply_receipt(&mut self, receipt: &Receipt) {
        self.unreplicated_receipts += 1;
        for (of, taken) in receipt.portions_taken() {
            let sold = self.receipts.get_mut(of.as_str()).unwrap();
            sold.record_return(&taken);
        }
        let unverified = (
            model::unverified_key(&receipt.cashier),
            receipt.unverified_minor(),
        );
        for (key, minor) in receipt.unreceipted_refunds().chain([unverified]) {
            let sum = self.daily_total_minor.entry((receipt.day, key));
            *sum.or_default() += minor;
        }
        for (account, debit) in receipt.postings().iter().flat_map(model::Posting::debits) {
            if let Some(key) = account.balance_key() {
                *self.credit_minor.entry(key).or_default() += account.class().balance_of(debit);
            }
        }
        for key in receipt.single_use_ids() {
            self.coupons.insert(key, receipt.id.to_string());
        }
        if let Some(voids) = &receipt.detail.voids {
            let voided = self.receipts.get_mut(voids.receipt.as_str()).unwrap();
            voided.receipt.detail.voided_by = Some(receipt.id.clone());
            self.coupons.retain(|key, _| !voids.released.contains(key));
        }
        if let Some(customer) = &receipt.customer {
            let history = self.histories.entry(customer.clone()).or_default();
            sale::add_to_history(history, receipt);
        }
        let sold = SoldReceipt::new(receipt.clone());
        self.receipts.insert(receipt.id.to_string(), sold);
    }
}

impl sale::StockQueries for FakeStoreState {
    fn stock_value(&self, item: &ItemId) -> model::StockValue {
        self.stock_values.get(item).copied().unwrap_or_default()
    }

    fn chain_stores(&self) -> Vec<model::ChainStore> {
        let store = model::StoreId([0x4e; 16]);
        let name = "North".to_owned();
        vec![model::ChainStore { store, name }]
    }
}

impl StoreQueries for FakeStoreState {
    fn offline_exposure(&self) -> model::OfflineExposure {
        let receipts = self.receipts.values();
        let waiting = Vec::from_iter(receipts.flat_map(|it| it.receipt.offline_card_payments()));
        model::OfflineExposure {
            payments: waiting.len() as u32,
            minor: waiting
                .iter()
                .map(|it| it.card.approval.amount.minor())
                .sum(),
        }
    }

    fn is_serial_returned(&self, piece: &model::LimitedResource, _: Option<&str>) -> bool {
        matches!(piece, model::LimitedResource::Serial { serial, .. } if self.returned_serials.contains(serial))
    }

    fn is_date_uncertain(&self) -> bool {
        self.is_date_uncertain
    }

    fn is_customer_erased(&self, id: &CustomerId) -> bool {
        matches!(self.customers.get(id), Some(None))
    }

    fn customer(&self, reference: &dyn Reference, id: &CustomerId) -> Option<Customer> {
        match (self.merged_into.get(id), self.customers.get(id)) {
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

    fn unclosed_days(&self) -> Vec<(BusinessDay, u64)> {
        let days = self.receipts_by_day.clone().into_iter();
        days.filter(|(day, _)| !self.closed.contains(day)).collect()
    }

    fn is_store_closed(&self, day: &BusinessDay) -> bool {
        self.closed.contains(day)
    }

    fn books_at_close(&self, _day: &BusinessDay) -> Option<model::ClosedBooks> {
        None
    }

    fn lane_day_statuses(&self, _day: &BusinessDay) -> Vec<LaneAtClose> {
        self.lanes.clone()
    }

    fn credit_minor(&self, number: &str) -> Option<i64> {
        self.credit_minor.get(number).copied()
    }

    fn coupon_redeemed_on(&self, single: &str) -> Option<String> {
        self.coupons.get(single).cloned()
    }

    fn units_bought(
        &self,
        customer: &CustomerId,
        items: &BTreeSet<ItemId>,
    ) -> BTreeMap<ItemId, u32> {
        let mut bought: BTreeMap<ItemId, u32> = BTreeMap::new();
        let theirs = self
            .receipts
            .values()
            .filter(|sold| sold.receipt.customer.as_ref() == Some(customer));
        let changes = theirs.flat_map(|sold| {
            [
                sold.receipt.units_bought(),
                sold.receipt
                    .units_bought_change(&BTreeMap::new(), &sold.returned_milli),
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

    fn purchase_history(&self, customer: &CustomerId) -> PurchaseHistory {
        let mut history = self.histories.get(customer).cloned().unwrap_or_default();
        for sold in self
            .receipts
            .values()
            .filter(|sold| sold.receipt.customer.as_ref() == Some(customer))
        {
            sale::deduct_returns(
                &mut history,
                &sold.receipt,
                &BTreeMap::new(),
                &sold.returned_milli,
            );
        }
        history
    }

    fn daily_total_minor(&self, day: &BusinessDay, key: &str) -> i64 {
        let sum = self.daily_total_minor.get(&(*day, key.to_owned()));
        sum.copied().unwrap_or(0)
    }

    fn stock_milli(&self, item: &ItemId) -> Option<i64> {
        self.stock_milli.get(item).copied()
    }

    fn stock(&self) -> &dyn sale::StockQueries {
        self
    }

    fn lot_milli(&self, item: &ItemId, lot: &str) -> Option<i64> {
        let lot = (item.clone(), lot.to_owned());
        self.lots_milli.get(&lot).copied()
    }

    fn promotion_uses(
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
                for (_, times) in receipt.totals.redemptions().filter(|(of, _)| of == id) {
                    given.add_redemptions(times, receipt.day == *day, to_customer);
                }
            }
            let elsewhere = self.redeemed_elsewhere.get(*id).copied().unwrap_or(0);
            given.before.store = given.before.store.saturating_add_signed(elsewhere);
            given.before.day = given.before.day.saturating_add_signed(elsewhere);
            given
        });
        given.collect()
    }

    fn suspended_sale(&self, ticket: &str) -> Option<Cart> {
        self.suspended.get(ticket).cloned()
    }

    fn unreplicated_receipts(&self) -> u64 {
        self.unreplicated_receipts
    }

    fn unspent_units(&self, _what: &LimitedResource) -> i64 {
        1
    }

    fn is_chain_wide(&self, _what: &LimitedResource) -> bool {
        false
    }

    fn is_held_by_other_store(&self, _what: &LimitedResource) -> bool {
        false
    }

    fn is_unconfirmed(&self, resource: &LimitedResource) -> bool {
        matches!(resource, LimitedResource::Refund(id) if self.elsewhere.contains(id.as_str()))
    }

    fn reserved_by_orders(&self, _item: &ItemId) -> Option<(String, i64)> {
        None
    }

    fn journal_ends(&self) -> Vec<(LaneId, u64)> {
        Vec::new()
    }

    fn open_sale(&self, lane: u32) -> Option<OpenSale> {
        self.open_sale
            .clone()
            .filter(|open| open.from.number == lane)
    }

    fn taken_over_by(&self, _cart: &Cart) -> Option<u32> {
        None
    }

    fn is_card_shared(&self, request: &CardRequest) -> bool {
        request.inherited.is_some()
    }
}

/// A register together with its journal and environment.
pub struct Lane {
    pub shared: FakeStoreState,
    pub reference: TestCatalog,
    pub promotions: CompiledBook,
    /// The latest promotions, if they differ from `promotions`.
    pub newest: Option<CompiledBook>,
    /// Whether the lane is disconnected from the store.
    pub is_offline: bool,
    /// Whether the store has accepted that an absent lane may be spending the same resources.
    pub is_risk_accepted: bool,
    /// Whether the store accepted that on its own, at opening.
    pub is_provisional: bool,
    /// The shares granted to the lane before it went offline.
    pub shares: Vec<model::Share>,
    pub register: Register,
    pub journal: Vec<Event>,
    pub now: LocalTime,
    pub terminal: Option<&'static str>,
    /// The weight on the scale. `None` if the scale is empty or missing.
    pub on_scale: Option<Quantity>,
    /// The simulated head office, or `None` if it is unreachable. In that case the lane keeps the data it
    /// already has.
    pub head_office: Option<HeadOffice>,
    /// The external data that commands have requested so far.
    pub fetched: Vec<Need>,
}

#[derive(Clone, Default)]
pub struct HeadOffice {
    /// Receipts by their codes.
    pub receipts: BTreeMap<String, SoldReceipt>,
}

impl Default for Lane {
    fn default() -> Lane {
        Lane::new()
    }
}

impl Lane {
    pub fn new() -> Lane {
        Lane {
            shared: FakeStoreState::default(),
            reference: TestCatalog::new(),
            promotions: promotion_book(PROMOTIONS),
            newest: None,
            is_offline: false,
            is_risk_accepted: false,
            is_provisional: false,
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

    /// Creates a lane and runs the `/`-separated commands, panicking if any is refused.
    pub fn after(commands: &str) -> Lane {
        let mut lane = Lane::new();
        lane.run(commands);
        lane
    }

    pub fn run(&mut self, commands: &str) {
        for text in commands.split('/').map(str::trim).filter(|t| !t.is_empty()) {
            if let Err(refusal) = self.submit(text) {
                panic!("'{text}' was refused: {refusal}");
            }
        }
    }

    /// Runs commands that complete a sale, and returns the receipt after checking that it balances.
    #[track_caller]
    pub fn complete_sale(&mut self, commands: &str) -> Receipt {
        self.run(commands);
        assert!(self.register.cart.is_none(), "{commands}");
        assert_receipt_balances(self.receipt());
        self.receipt().clone()
    }

    /// Executes a command that must succeed, and describes its events.
    #[track_caller]
    pub fn events_of(&mut self, command: &str) -> Vec<String> {
        let events = self.submit(command).expect(command);
        events.iter().map(format_event).collect()
    }

    /// Executes a command that must be refused, and returns the message.
    #[track_caller]
    pub fn refusal(&mut self, command: &str) -> String {
        self.submit(command).expect_err(command).to_string()
    }

    #[track_caller]
    pub fn assert_refusal_says(&mut self, command: &str, words: &str) {
        let message = self.refusal(command);
        assert!(message.contains(words), "{command}: {message}");
    }

    /// Returns the latest receipt.
    #[track_caller]
    pub fn receipt(&self) -> &Receipt {
        self.register.last_receipt.as_ref().expect("a receipt")
    }

    pub fn item_mut(&mut self, id: &str) -> &mut Item {
        let mut items = self.reference.items.iter_mut();
        items.find(|item| item.id.0 == id).expect(id)
    }

    /// Executes a command and journals the resulting events, including those of a refusal.
    pub fn submit(&mut self, text: &str) -> Result<Vec<Event>, Refusal> {
        self.now.unix_ms += 1000;
        if matches!(text, "cut off" | "together") {
            self.is_offline = text == "cut off";
            return Ok(Vec::new());
        }
        let context = self.context();
        if let Some(rest) = text.strip_prefix("terminal ") {
            let (number, response) = parse_terminal_response(&self.register, rest);
            let decision = handle_card_response(&self.register, number, &response, &context);
            self.append(decision.clone().unwrap_or_default());
            return decision;
        }
        let command = command(text);
        let decision = self.decide_with_lookups(&command);
        let events = match &decision {
            Ok(events) => events.clone(),
            Err(refusal) => refusal_events(&self.register, &command, refusal, &self.context()),
        };
        assert!(
            decision.is_err() || !events.is_empty(),
            "a successful command must produce events"
        );
        self.append(events);
        decision
    }

    /// Decides a command as a real lane does: fetches any missing data and tries again.
    fn decide_with_lookups(&mut self, command: &Command) -> Result<Vec<Event>, Refusal> {
        let mut lookups = Lookups::default();
        loop {
            let context = Context {
                lookups: Some(&lookups),
                ..self.context()
            };
            match decide(&self.register, command, &context) {
                Ok(events) => return Ok(events),
                Err(DecideError::Refused(refusal)) => return Err(refusal),
                Err(DecideError::Needs(needs)) => {
                    needs.iter().for_each(|need| self.ask_head_office(need));
                    self.fetched.extend(needs.iter().cloned());
                    lookups.record_fetched(needs, self.on_scale);
                }
            }
        }
    }

    fn ask_head_office(&mut self, need: &Need) {
        let Some(office) = &self.head_office else {
            return;
        };
        match need {
            Need::Reservation(_)
            | Need::Journal(_)
            | Need::ChainBalance(_)
            | Need::ChainResource { .. }
            | Need::Weight => {}
            Need::Receipt(code) => {
                let name = ReceiptCode::to_local_id(code, STORE);
                let found = office.receipts.get(code).cloned();
                self.shared.receipts.extend(found.map(|sold| (name, sold)));
            }
        }
    }

    pub fn context(&self) -> Context<'_> {
        Context {
            reference: &self.reference,
            book: &self.promotions,
            latest_book: self.newest.as_ref().unwrap_or(&self.promotions),
            in_training: false,
            now: self.now,
            store: STORE,
            lane: LANE,
            lane_number: 3,
            lane_name: "Lane 3",
            queries: &self.shared,
            lookups: None,
            reservations: if self.is_offline || self.is_risk_accepted {
                Reservations::from_shares(&self.shares, self.is_offline)
            } else {
                Reservations::UNCONTENDED
            }
            .at_accepted_risk(self.is_risk_accepted)
            .provisional(self.is_provisional),
            terminal: self.terminal,
            // Scenarios hard-code store credit numbers, so hash to zero for everything except coupons. Coupon
            // secrets only need to be distinct.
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

    /// Returns the price of one unit of the item with this code.
    pub fn price_check(&self, code: &str) -> Result<PriceCheck, Refusal> {
        price_check(&self.register, code, &self.context())
    }

    pub fn append(&mut self, events: Vec<Event>) {
        for event in &events {
            evolve(&mut self.register, event);
            self.shared.apply(event, &self.reference);
            if let (Event::Cart(CartEvent::ReservationsHeld { drawn, .. }), [share]) =
                (event, &mut self.shares[..])
            {
                share.reservation.units -=
                    drawn.iter().map(|part| part.reservation.units).sum::<i64>();
            }
        }
        self.journal.extend(events);
    }

    pub fn totals(&self) -> Totals {
        let cart = self.register.cart.as_ref().unwrap();
        price_cart(cart, &self.promotions, self.now, Currency::USD)
    }
}

impl ScenarioTarget for Lane {
    fn submit(&mut self, text: &str) -> Result<Vec<Event>, Refusal> {
        Lane::submit(self, text)
    }

    fn price_check(&mut self, code: &str) -> Result<PriceCheck, Refusal> {
        Lane::price_check(self, code)
    }

    fn register(&self) -> Register {
        self.register.clone()
    }

    fn totals(&self) -> Option<Totals> {
        self.register.cart.as_ref().map(|_| Lane::totals(self))
    }

    fn invariant_violation(&self) -> Option<String> {
        let mut folded = Register::default();
        self.journal
            .iter()
            .for_each(|event| evolve(&mut folded, event));
        let differs = self.register != folded;
        differs.then(|| "the register is not the fold of its journal".to_owned())
    }
}
