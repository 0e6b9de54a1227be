//! A test fixture: a small store with one register. Its data comes from the files in `testkit/shop`, which a
//! real lane can also import. Commands use the syntax of `testkit::syntax`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock};

use catalog::{
    BookVersion, Customer, CustomerId, Department, DepartmentId, Employee, EmployeeId, Import,
    Item, ItemCode, ItemId, Recall, Record, RecordId, Reference, Settings, TaxCategory, TaxId,
};
use model::{
    BusinessDay, Cart, CartEvent, Command, CustomerEvent, DrawerEvent, Event, LaneAtClose, LaneId,
    LimitedResource, LocalTime, OpenSale, PriceCheck, PromotionUses, PurchaseHistory, Receipt,
    ReceiptCode, Refusal, Register, SaleEvent, SoldReceipt, StoreId, TakeoverSource, Totals,
};
use money::{Currency, Money, Quantity};
use promotions::{CompiledBook, PromotionFile};
use sale::{
    Context, DecideError, Lookups, Need, Reservations, StoreQueries, decide, evolve,
    handle_card_response, price_cart, price_check, refusal_events,
};

use crate::scenario::ScenarioTarget;
use crate::syntax::{command, format_event, parse_terminal_response};
use crate::totals::assert_receipt_balances;

pub use crate::journals::usd;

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

/// Decides a command or a terminal's response with the data at hand.
pub fn decide_step(
    register: &Register,
    text: &str,
    context: &Context<'_>,
) -> Result<Vec<Event>, Refusal> {
    let Some(response) = text.strip_prefix("terminal ") else {
        return sale::decide_without_fetching(register, &command(text), context);
    };

    let (number, response) = parse_terminal_response(register, response);
    handle_card_response(register, number, &response, context)
}

/// Rebuilds a register from its journal.
pub fn replay(events: &[Event]) -> Register {
    let mut register = Register::default();
    for event in events {
        evolve(&mut register, event);
    }
    register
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

static RECORDS: LazyLock<Vec<Record>> = LazyLock::new(|| {
    let import = |text: &'static str| {
        Import::new(
            text.as_bytes(),
            None,
            Currency::USD,
            Box::new(str::to_owned),
        )
    };
    FILES
        .into_iter()
        .flat_map(import)
        .map(Result::unwrap)
        .collect()
});

impl TestCatalog {
    fn new() -> TestCatalog {
        let mut items = Vec::new();
        for record in RECORDS.iter() {
            if let Record::Item(mut item) = record.clone() {
                // An item without a barcode is scanned by its id.
                if item.codes.is_empty() {
                    item.codes.push(ItemCode::Internal(item.id.0.clone()));
                }
                items.push(item);
            }
        }

        TestCatalog {
            version: BookVersion(5),
            bread_before: vec![(BookVersion(5), usd(280))],
            settings: Settings {
                store_name: "Corner shop".to_owned(),
                ..Settings::default()
            },
            former_employees: BTreeSet::new(),
            items,
            taxes: Vec::new(),
        }
    }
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
        let is_meant = |item: &&Item| {
            item.codes.contains(code) || *code == ItemCode::Internal(item.id.exact_code())
        };
        self.items.iter().find(is_meant).cloned()
    }

    fn department_items(&self, id: &DepartmentId) -> Vec<Item> {
        let items = self.items.iter().filter(|item| item.department == *id);
        items.cloned().collect()
    }

    fn each_item(&self, visit: &mut dyn FnMut(&Item)) {
        self.items.iter().for_each(visit);
    }

    fn department(&self, id: &DepartmentId) -> Option<Department> {
        (id.0 == "wine").then(|| Department {
            id: id.clone(),
            name: "Wine".to_owned(),
        })
    }

    fn tax(&self, id: &TaxId) -> Option<TaxCategory> {
        let built_in = RECORDS.iter().filter_map(|record| match record {
            Record::Tax(tax) => Some(tax),
            _ => None,
        });
        built_in
            .chain(&self.taxes)
            .rfind(|tax| tax.id == *id)
            .cloned()
    }

    fn employee(&self, id: &EmployeeId) -> Option<Employee> {
        RECORDS.iter().find_map(|record| match record {
            Record::Employee(one) if one.id == *id => Some(Employee {
                left: self.former_employees.contains(id),
                ..one.clone()
            }),
            _ => None,
        })
    }

    fn customer(&self, id: &CustomerId) -> Option<Customer> {
        RECORDS.iter().find_map(|record| match record {
            Record::Customer(one) if one.id == *id => Some(one.clone()),
            _ => None,
        })
    }

    fn recall(&self, id: &ItemId, issuer: catalog::RecallIssuer) -> Option<Recall> {
        RECORDS.iter().find_map(|record| match record {
            Record::Recall(one) if one.item == *id && one.issuer == issuer => Some(one.clone()),
            _ => None,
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
    pub is_terminal_down: bool,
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
    /// The receipts whose card payments were declined later.
    pub declined: BTreeSet<String>,
}

impl FakeStoreState {
    fn add_stock_value(&mut self, event: &Event) {
        use model::StockEvent::{StockCounted, StockMoved};
        match event {
            Event::Stock(StockMoved {
                item,
                milli,
                cost,
                operation,
                ..
            }) if operation.changes_stock() => {
                let stock = self.stock_values.entry(item.clone()).or_default();
                cost.map(|cost| stock.set_cost(cost));
                match cost {
                    Some(cost) => stock.add(*milli, cost.value_minor(*milli)),
                    None => _ = stock.adjust(*milli),
                }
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
            Event::Drawer(model::DrawerEvent::TenderCorrected {
                receipt,
                correction,
                ..
            }) => self
                .receipts
                .get_mut(receipt.as_str())
                .unwrap()
                .receipt
                .correct(correction),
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

impl sale::LiveQueries for FakeStoreState {
    fn recorded(&self) -> &dyn StoreQueries {
        self
    }

    fn missing_lanes(&self) -> Vec<u32> {
        vec![2]
    }

    fn is_terminal_down(&self) -> bool {
        self.is_terminal_down
    }

    fn is_date_uncertain(&self) -> bool {
        self.is_date_uncertain
    }

    fn receipt(&self, id: &str) -> Option<SoldReceipt> {
        self.receipts.get(id).cloned()
    }

    fn is_unanswered(&self, receipt: &str) -> bool {
        self.unanswered.contains(receipt)
    }

    fn lane_day_statuses(&self, _day: &BusinessDay) -> Vec<LaneAtClose> {
        self.lanes.clone()
    }

    fn unreplicated_receipts(&self) -> u64 {
        self.unreplicated_receipts
    }

    fn is_unconfirmed(&self, resource: &LimitedResource) -> bool {
        matches!(resource, LimitedResource::Refund(id) if self.elsewhere.contains(id.as_str()))
    }

    fn open_sale(&self, lane: u32) -> Option<OpenSale> {
        self.open_sale
            .clone()
            .filter(|open| open.from.number == lane)
    }
}

impl StoreQueries for FakeStoreState {
    fn is_charge_declined(&self, charge: &model::CardTenderRef) -> bool {
        self.declined.contains(charge.receipt.as_str())
    }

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

    fn is_serial_returned(&self, piece: &LimitedResource, _: Option<&str>) -> bool {
        matches!(piece, LimitedResource::Serial { serial, .. } if self.returned_serials.contains(serial))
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

    fn unclosed_days(&self) -> Vec<(BusinessDay, u64)> {
        let days = self.receipts_by_day.clone().into_iter();
        days.filter(|(day, _)| !self.closed.contains(day)).collect()
    }

    fn is_store_closed(&self, day: &BusinessDay) -> bool {
        self.closed.contains(day)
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
                    given.before.store += u64::from(times);
                    if receipt.day == *day {
                        given.before.day += u64::from(times);
                    }
                    if receipt.day == *day && to_customer {
                        given.before.customer_day += u64::from(times);
                    }
                    if to_customer {
                        given.customer += times;
                    }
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

    fn stock_value(&self, item: &ItemId) -> model::StockValue {
        self.stock_values.get(item).copied().unwrap_or_default()
    }

    fn chain_stores(&self) -> Vec<model::ChainStore> {
        let store = model::StoreId([0x4e; 16]);
        let name = "North".to_owned();
        vec![model::ChainStore { store, name }]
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
    /// The receipts that head office can supply, by their codes. Empty if it is unreachable.
    pub head_office: BTreeMap<String, SoldReceipt>,
    /// The external data that commands have requested so far.
    pub fetched: Vec<Need>,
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
            head_office: BTreeMap::new(),
            fetched: Vec::new(),
        }
    }

    /// Creates a lane and runs the `/`-separated commands, panicking if any is refused.
    pub fn after(commands: &str) -> Lane {
        Lane::new().then(commands)
    }

    pub fn run(&mut self, commands: &str) {
        for text in crate::scenario::commands(commands) {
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

    #[track_caller]
    pub fn assert_refuses(&mut self, command: &str, expected: Refusal) {
        assert_eq!(self.submit(command), Err(expected), "{command}");
    }

    /// Runs commands that complete a sale, and checks its total.
    #[track_caller]
    pub fn assert_pays(&mut self, commands: &str, minor: i64) {
        assert_eq!(
            self.complete_sale(commands).totals.total,
            usd(minor),
            "{commands}"
        );
    }

    /// Runs commands, and checks the discount on the open sale.
    #[track_caller]
    pub fn assert_discount(&mut self, commands: &str, minor: i64) {
        self.run(commands);
        assert_eq!(self.totals().discount, usd(minor), "{commands}");
    }

    /// Returns the latest receipt.
    #[track_caller]
    pub fn receipt(&self) -> &Receipt {
        self.register.last_receipt.as_ref().expect("a receipt")
    }

    #[track_caller]
    pub fn cart(&self) -> &Cart {
        self.register.cart.as_ref().expect("an open sale")
    }

    /// Returns the total of the last receipt.
    #[track_caller]
    pub fn paid_minor(&self) -> i64 {
        self.receipt().totals.total.minor()
    }

    /// Like [`Lane::run`], for a lane that is being set up.
    pub fn then(mut self, commands: &str) -> Lane {
        self.run(commands);
        self
    }

    pub fn with_promotions(mut self, text: &str) -> Lane {
        self.promotions = promotion_book(text);
        self
    }

    pub fn with_settings(mut self, text: &str) -> Lane {
        self.reference.settings = toml::from_str(text).unwrap();
        self
    }

    /// Offers the open sale of `other` for a takeover, as that of lane 2.
    pub fn offer_takeover(&mut self, other: &Lane, steps: u64, has_card: bool) {
        let from = TakeoverSource {
            lane: LaneId([2; 16]),
            number: 2,
            steps,
            has_card,
        };
        self.shared.open_sale = Some(OpenSale {
            from,
            cart: other.cart().clone(),
            card: None,
        });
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
        if text.starts_with("terminal ") {
            let decision = decide_step(&self.register, text, &self.context());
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
                    self.fetched.extend(needs.clone());
                    lookups.record_fetched(needs, self.on_scale);
                }
            }
        }
    }

    fn ask_head_office(&mut self, need: &Need) {
        if let Need::Receipt(code) = need
            && let Some(sold) = self.head_office.get(code)
        {
            let name = ReceiptCode::to_local_id(code, STORE);
            self.shared.receipts.insert(name, sold.clone());
        }
    }

    pub fn context(&self) -> Context<'_> {
        Context {
            latest_book: self.newest.as_ref().unwrap_or(&self.promotions),
            lane_name: "Lane 3",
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
            ..Context::new(
                &self.reference,
                &self.shared,
                &self.promotions,
                self.now,
                STORE,
                LANE,
                3,
            )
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
        price_cart(self.cart(), &self.promotions, self.now, Currency::USD)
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
        let differs = self.register != replay(&self.journal);
        differs.then(|| "the register is not the fold of its journal".to_owned())
    }
}
