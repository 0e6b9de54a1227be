//! An in-memory lane for the examples and tests. It applies the real rules and prices to a small fictional
//! store, but has no journal, network or peers.

// Each example or test uses only part of this module.
#![allow(dead_code)]

pub mod back_office;
mod backup;
mod changes;
pub mod devices;
pub mod items;
mod reports;
pub mod script;
pub mod setup;
pub mod staff;

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use api::{
    CommandOutput, CustomerMatch, CustomerProfile, HqStatus, ItemMatch, LanePort, LaneProblem,
    LaneStatus, LaneView, Mode, PeerStatus, PrinterStatus, Query, QueryReply, ReceiptLookup,
    RequestId, SuspendedSaleSummary, Update, format_unit_price,
};
use catalog::{
    BookVersion, Customer, CustomerField, CustomerId, Department, DepartmentId, Employee,
    EmployeeId, Gtin, Item, ItemCode, ItemId, KitChoice, Language, RecordId, Reference, Settings,
    TaxCategory, TaxId, Tier,
};
use model::{
    ApprovalRequest, Command, Event, LaneId, LocalTime, Pin, Receipt, Refusal, Register, SaleEvent,
    SoldReceipt, StoreId,
};
use money::{Currency, Money, Rate, Unit};
use promotions::CompiledBook;
use sale::{Context, Reservations, decide_without_fetching, evolve, price_cart, price_check};

/// The fixed time used by the fake lane: a Friday morning.
pub const NOW: LocalTime = LocalTime {
    unix_ms: 1_795_783_620_000,
    offset_minutes: -300,
};

/// The number of the only gift card that has a balance.
pub const GIFT_CARD: &str = "6035710000000001";

/// An item's id, description, department and price.
type Row = (&'static str, &'static str, &'static str, &'static str);

#[rustfmt::skip]
const ITEMS: &[Row] = &[
    ("10001", "Whole wheat bread 500 g", "bakery", "2.79"),
    ("10002", "Milk 1 l", "dairy", "1.09"),
    ("10003", "Yogurt strawberry 150 g", "dairy", "0.89"),
    ("10004", "Butter 250 g", "dairy", "2.49"),
    ("10005", "Cola 0.5 l", "drinks", "1.49"),
    ("10006", "Mineral water 1.5 l", "drinks", "0.69"),
    ("10007", "Red wine Rioja 0.75 l", "wine", "7.99"),
    ("10008", "Lager 0.33 l", "wine", "1.29"),
    ("10009", "Dark chocolate 70 % 100 g", "sweets", "2.29"),
    ("10010", "Coffee beans 500 g", "grocery", "8.99"),
    ("10011", "Extra virgin olive oil from the southern hills, cold pressed, 750 ml", "grocery", "14.90"),
    ("10012", "Spaghetti 500 g", "grocery", "1.19"),
    ("10013", "Toothpaste 75 ml", "household", "2.95"),
    ("10014", "Dish soap 500 ml", "household", "1.85"),
    ("10015", "Gouda mature, sliced", "cheese", "12.90"),
    ("10016", "Bunch of flowers", "household", "0.00"),
    ("10017", "Kettle 1.7 l", "household", "39.90"),
    ("10018", "Butter and coffee", "grocery", "6.00"),
    ("4011", "Bananas", "produce", "1.99"),
    ("4131", "Apples Fuji", "produce", "3.49"),
    ("4087", "Tomatoes Roma", "produce", "2.99"),
    ("4053", "Lemon", "produce", "0.59"),
    ("4225", "Avocado", "produce", "1.49"),
    ("4562", "Carrots", "produce", "1.79"),
    ("4060", "Broccoli", "produce", "3.49"),
    ("4093", "Onions", "produce", "1.49"),
    ("4023", "Grapes, red", "produce", "4.99"),
    ("4072", "Potatoes", "produce", "1.29"),
    ("4430", "Pineapple", "produce", "3.99"),
    ("4317", "Watermelon", "produce", "0.99"),
    ("3601", "Croissant", "bakery", "1.60"),
    ("3602", "Baguette", "bakery", "2.20"),
    ("3603", "Pretzel", "bakery", "1.20"),
    ("3604", "Blueberry muffin", "bakery", "2.40"),
];

const WEIGHED: &[&str] = &[
    "10015", "4011", "4131", "4087", "4562", "4060", "4093", "4023", "4072", "4317",
];

const PROMOTIONS: &str = r#"
schema = 1

[[promotion]]
id = "cola-week"
name = "Cola: 3 for 3.50"
n_for = { units = 3, price = "3.50" }
items = ["10005"]

[[promotion]]
id = "fruit-friday"
name = "Fruit Friday 20 % off"
percent_off = 20
departments = ["produce"]

[[promotion]]
id = "gold-coffee"
name = "Gold card: coffee 1.50 off"
amount_off = "1.50"
items = ["10010"]
tiers = ["gold"]

[[promotion]]
id = "butter-coupon"
name = "Butter coupon"
amount_off = "1.00"
items = ["10004"]
coupon = "SPRING"

[[promotion]]
id = "cash-soap"
name = "Dish soap for cash"
amount_off = "0.50"
items = ["10014"]
tender = "cash"
"#;

fn eva_lind() -> CustomerMatch {
    let fields = [
        (CustomerField::Name, "Eva Lind"),
        (CustomerField::Phone, "555-0123"),
        (CustomerField::Tier, "gold"),
    ];
    CustomerMatch {
        customer: "900017".into(),
        savings: None,
        fields: fields.map(|(field, text)| (field, text.to_owned())).into(),
    }
}

/// Returns whether a command moves money, or sets a price, a weight or a count.
pub fn commits_value(command: &Command) -> bool {
    const NAMES: [&str; 14] = [
        "cash-drop",
        "close-day",
        "close-store",
        "correct-tender",
        "count-drawer",
        "custom-amount",
        "discount",
        "open-drawer",
        "override-price",
        "pay-in",
        "pay-out",
        "refund-amount",
        "set-quantity",
        "void-receipt",
    ];
    debug_assert!(NAMES.iter().all(|name| Command::NAMES.contains(name)));

    match command {
        Command::Item(model::ItemCommand::Sell {
            code,
            quantity,
            price,
            serial,
            ..
        }) => quantity.is_some() || price.is_some() || (serial.is_some() && code == "20160"),
        _ => NAMES.contains(&command.name()) || command.name().starts_with("tender"),
    }
}

/// Returns an item's barcode: a store-internal GTIN-13 with prefix 20.
pub fn barcode(item: &str) -> String {
    let digits: u64 = format!("20{:0>10}", item).parse().expect("digits only");
    format!("{digits}{}", Gtin::check_digit(digits))
}

#[derive(Default)]
struct Store {
    staff: staff::FakeStaff,
    items: Vec<Item>,
    edits: u64,
    /// The PIN in the latest change to an employee. This store does not hash PINs.
    new_pin: Option<Pin>,
    /// The prices that were replaced, each with the version that replaced it, oldest first.
    old_prices: Vec<(BookVersion, ItemId, Money)>,
    settings: Settings,
}

fn usd(text: &str) -> Money {
    Money::parse(text, Currency::USD).expect("a literal amount")
}

fn item(&(id, description, department, price): &Row) -> Item {
    // Items with a four-digit number are sold by PLU and have no barcode.
    let code = if id.len() > 4 {
        ItemCode::parse(&barcode(id))
    } else {
        ItemCode::parse_plu(id)
    };
    let mut item = Item {
        description: description.to_owned(),
        department: department.into(),
        sold_by: if WEIGHED.contains(&id) {
            Unit::Kilogram
        } else {
            Unit::Each
        },
        tax: TaxId::from(match department {
            "drinks" | "wine" | "household" => "standard",
            _ => "food",
        }),
        age_min: (department == "wine").then_some(18),
        deposit: (department == "drinks").then(|| usd("0.25")),
        codes: vec![code.expect("a literal code")],
        ..testkit::journals::item(id, usd(price).minor(), &[])
    };

    // Some items need extra input.
    match id {
        "10016" => item.selling.open_price = true,
        "10017" => item.selling.ask_serial = true,
        "10018" => {
            let of = vec!["10004".into(), "10010".into()];
            item.selling.choices = vec![KitChoice { pieces: 2, of }];
        }
        _ => {}
    }
    item
}

impl Reference for Store {
    fn departments(&self) -> Vec<Department> {
        self.items
            .iter()
            .filter_map(|item| self.department(&item.department))
            .collect()
    }

    fn version(&self) -> BookVersion {
        BookVersion(3 + self.edits)
    }

    fn price_at(&self, item: &Item, version: BookVersion) -> money::UnitPrice {
        let mut old = self.old_prices.iter();
        let old = old.find(|(replaced, id, _)| *replaced > version && *id == item.id);
        old.map_or(item.exact_price(), |(.., price)| (*price).into())
    }

    fn item(&self, id: &ItemId) -> Option<Item> {
        self.items.iter().find(|item| item.id == *id).cloned()
    }

    fn item_by_code(&self, code: &ItemCode) -> Option<Item> {
        let found = self.items.iter().find(|item| {
            item.codes.contains(code)
                || [item.id.0.clone(), item.id.exact_code()]
                    .map(ItemCode::Internal)
                    .contains(code)
        });
        found.cloned()
    }

    fn department_items(&self, id: &DepartmentId) -> Vec<Item> {
        let items = self.items.iter().filter(|item| item.department == *id);
        items.cloned().collect()
    }

    fn department(&self, id: &DepartmentId) -> Option<Department> {
        let (first, rest) = id.0.split_at_checked(1)?;
        Some(Department {
            id: id.clone(),
            name: first.to_uppercase() + rest,
        })
    }

    fn tax(&self, id: &TaxId) -> Option<TaxCategory> {
        let (name, rate) = match id.0.as_str() {
            "food" => ("Food", "2.25"),
            "standard" => ("Sales tax", "8.25"),
            _ => return None,
        };
        let rate = Rate::parse_percent(rate).expect("a literal rate");
        Some(testkit::journals::tax(&id.0, name, rate))
    }

    fn badge_holder(&self, code: &str) -> Option<Employee> {
        // In this fake store, a badge code ends in the employee's number.
        self.employee(&code.get(19..)?.into())
    }

    fn employee(&self, id: &EmployeeId) -> Option<Employee> {
        self.staff
            .employees
            .iter()
            .find(|one| one.id == *id)
            .cloned()
    }

    fn customer(&self, id: &CustomerId) -> Option<Customer> {
        (id.0 == "900017").then(|| Customer {
            id: id.clone(),
            name: "Eva Lind".to_owned(),
            tier: Tier::Gold,
            phone: None,
            detail: Default::default(),
        })
    }

    fn settings(&self) -> Arc<Settings> {
        Arc::new(self.settings.clone())
    }
}

impl admin::AdminState for Store {
    fn site(&self) -> admin::DecisionSite {
        admin::DecisionSite::Lane(1)
    }

    fn now(&self) -> LocalTime {
        NOW
    }

    fn taxes(&self) -> Vec<TaxCategory> {
        ["food", "standard"]
            .into_iter()
            .filter_map(|id| self.tax(&id.into()))
            .collect()
    }

    fn employees(&self) -> Vec<Employee> {
        self.staff.employees.clone()
    }

    fn promotions(&self) -> String {
        PROMOTIONS.to_owned()
    }

    fn any_item(&self, is_wanted: &mut dyn FnMut(&Item) -> bool) -> bool {
        self.items.iter().any(is_wanted)
    }

    fn cost(&self, _item: &ItemId) -> Option<money::UnitCost> {
        None
    }

    fn recent_sales(&self, _: usize) -> Vec<Vec<(catalog::ItemId, money::Quantity)>> {
        Vec::new()
    }

    fn is_reserved_code(&self, _: &str) -> bool {
        false
    }

    fn new_pin_hash(&self) -> Option<String> {
        self.new_pin.clone().map(|pin| pin.0)
    }
}

/// The lane's state, shared between the window's [`LanePort`] and the controlling [`Handle`].
#[derive(Default)]
pub struct FakeLaneState {
    store: Store,
    book: CompiledBook,
    pub register: Register,
    pub day: reports::FakeDay,
    /// The lane's mode, unless it is connected.
    pub trouble: Option<Mode>,
    pub hq: HqStatus,
    pub printer: Option<PrinterStatus>,
    pub devices: api::DeviceSetup,
    pub lane_count: u32,
    /// The lanes that are unreachable, in addition to those that `mode` implies.
    pub down_lanes: Vec<u32>,
    pub open_sales: Vec<SuspendedSaleSummary>,
    pub warnings: Vec<String>,
    /// The lanes that the store is waiting for.
    pub waiting_for: Vec<u32>,
    /// The lane that the store opened without.
    pub unheard_lane: Option<u32>,
    pub exceptions: u64,
    /// Whether the store has yet to be set up.
    is_new: bool,
    /// While set, commands are queued in `deferred` instead of being answered.
    pub is_paused: bool,
    /// While set, every command fails with this problem.
    pub problem: Option<LaneProblem>,
    pub deferred: Vec<(RequestId, Command)>,
    updates: Vec<Update>,
    /// The commands that were executed, in order.
    pub executed: Vec<Command>,
    /// The input with which the store was set up.
    pub new_store: Option<api::NewStore>,
    /// The names of all commands and queries received, regardless of their outcome.
    pub received: Vec<&'static str>,
    /// Completed receipts and suspended sales, used to answer queries.
    receipts: Vec<Receipt>,
    /// Holds the receipts for returns.
    shared: testkit::register::FakeStoreState,
    suspended_sales: Vec<SuspendedSaleSummary>,
    /// Whether the lane has an integrated card terminal.
    pub has_terminal: bool,
    /// Pending approval requests from other lanes.
    pub peer_approval_requests: Vec<ApprovalRequest>,
}

/// Presents a suspended sale as if it were open on an unreachable lane.
fn as_open_on_dead_lane(suspended: &SuspendedSaleSummary) -> SuspendedSaleSummary {
    let cart = model::CartId {
        lane: LaneId([2; 16]),
        number: 1,
    };
    let at = api::OpenSaleLocation {
        lane: 2,
        cart,
        lane_name: "Lane 2".to_owned(),
        is_reachable: false,
        items: 7,
    };
    SuspendedSaleSummary {
        open_at: Some(at),
        due: Some(usd("18.74")),
        ..suspended.clone()
    }
}

/// Lets a test inspect and change the state of the fake lane.
#[derive(Clone)]
pub struct Handle(pub Rc<RefCell<FakeLaneState>>);

impl LanePort for Handle {
    fn submit(&mut self, ticket: RequestId, command: Command) {
        self.0.borrow_mut().submit(ticket, command);
    }

    fn send_query(&mut self, request_id: RequestId, query: Query) {
        let mut lane = self.0.borrow_mut();
        lane.received.push(query.name());
        let reply = lane.run_query(query);
        lane.publish_view();
        lane.updates.push(Update::Reply { request_id, reply });
    }

    fn poll_updates(&mut self) -> Vec<Update> {
        std::mem::take(&mut self.0.borrow_mut().updates)
    }
}

impl Handle {
    pub fn new() -> Handle {
        let state = FakeLaneState {
            store: Store {
                items: ITEMS.iter().map(item).collect(),
                settings: Settings {
                    store_name: "Harbour Street Market".to_owned(),
                    address: vec!["12 Quay Street".to_owned()],
                    ..Settings::default()
                },
                ..Store::default()
            },
            book: testkit::register::promotion_book(PROMOTIONS),
            hq: HqStatus {
                configured: true,
                address: Some("https://hq.example:7800".to_owned()),
                ..HqStatus::default()
            },
            lane_count: 3,
            has_terminal: true,
            ..FakeLaneState::default()
        };
        Handle(Rc::new(RefCell::new(state)))
    }
}

impl FakeLaneState {
    pub fn set_language(&mut self, language: Language) {
        self.store.settings.language = language;
    }

    /// Moves the store to another currency and locale. It then sells only item 10001, at this price.
    pub fn relocate(&mut self, price: Money, locale: catalog::Locale) {
        let settings = &mut self.store.settings;
        settings.currency = price.currency();
        settings.language = locale.language;
        settings.country = locale.country;

        self.store.items.truncate(1);
        self.store.items[0].set_price(price.into());
        self.book = CompiledBook::default();
    }

    /// Sends the window a new view. Before setup, there is none.
    pub fn publish_view(&mut self) {
        if !self.is_new {
            self.updates.push(Update::View(Arc::new(self.view())));
        }
    }

    /// Makes lane 2 fail in the middle of a sale.
    pub fn fail_lane_2(&mut self) {
        self.down_lanes = vec![2];
        self.open_sales = vec![as_open_on_dead_lane(&SuspendedSaleSummary {
            ticket: String::new(),
            kind: None,
            until: None,
            due: None,
            paid: None,
            customer: None,
            customer_name: None,
            lines: 7,
            first_item: Some("Coffee beans 500 g".to_owned()),
            opened_at: NOW,
            open_at: None,
        })];
    }

    fn continue_as(&mut self, employee: &EmployeeId, pin: &str) -> Result<QueryReply, Refusal> {
        let known = self.store.employee(employee);
        let known = known.filter(|known| known.pin_hash == pin);
        let known = self.store.badge_holder(pin).or(known);
        let needs = catalog::Role::Manager;
        if known.ok_or(Refusal::WrongPin)?.role < needs {
            return Err(Refusal::NotAllowed { needs });
        }
        self.trouble = None;
        self.waiting_for.clear();
        self.unheard_lane = None;
        self.warnings.clear();
        Ok(QueryReply::ContinueWithoutLanes(Vec::new()))
    }

    /// Executes, refuses or defers a command.
    pub fn submit(&mut self, request_id: RequestId, command: Command) {
        self.received.push(command.name());
        if self.is_paused {
            return self.deferred.push((request_id, command));
        }
        if let Some(problem) = self.problem.clone() {
            let result = Err(problem);
            return self
                .updates
                .push(Update::CommandResult { request_id, result });
        }
        let result = match decide_without_fetching(&self.register, &command, &self.context()) {
            Ok(events) => {
                self.apply(&events);
                self.executed.push(command);
                Ok(CommandOutput { seq: 1, events })
            }
            Err(refusal) => {
                let language = self.store.settings.language;
                Err(LaneProblem::from_refusal(refusal, language))
            }
        };
        self.publish_view();
        self.updates
            .push(Update::CommandResult { request_id, result });
    }

    fn apply(&mut self, events: &[Event]) {
        for event in events {
            evolve(&mut self.register, event);
            self.day.add(event);
            match event {
                Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                    let sold = SoldReceipt::new(*receipt.clone());
                    self.shared.receipts.insert(receipt.id.to_string(), sold);
                    self.receipts.push(*receipt.clone())
                }
                Event::Sale(SaleEvent::Suspended { ticket, open, .. }) => self
                    .suspended_sales
                    .push(SuspendedSaleSummary::from_cart(ticket.clone(), open)),
                _ => {}
            }
        }
        self.expire_request();
    }

    fn run_query(&mut self, query: Query) -> Result<QueryReply, LaneProblem> {
        let language = self.store.settings.language;
        let refused = |refusal| LaneProblem::from_refusal(refusal, language);

        Ok(match query {
            Query::Admin { request } => QueryReply::Admin(self.administer(*request)),
            Query::Customers { text } => {
                let eva = "eva lind 900017 5550123".contains(&text.to_lowercase());
                let mut found = eva_lind();
                found.savings =
                    sale::savings_for_customer(&self.register, &found.customer, &self.context());
                QueryReply::Customers(Vec::from_iter(eva.then_some(found)))
            }
            Query::Customer { .. } => QueryReply::Customer(Box::new(CustomerProfile {
                found: eva_lind(),
                receipts: 12,
                spent: usd("412.20"),
                points: 1240,
                owed: usd("0.00"),
            })),
            Query::Purchases { .. } => {
                let all = self.receipts.iter().rev().cloned();
                QueryReply::Purchases(all.map(api::PurchaseSummary::from).collect())
            }
            Query::Receipt { receipt } => {
                let found = self.receipts.iter().find(|known| known.id == receipt);
                let found = found.ok_or(LaneProblem::unavailable(
                    "That receipt was not found at this register.",
                ))?;
                let sold = SoldReceipt::new(found.clone());
                QueryReply::Receipt(Box::new(ReceiptLookup::from(&sold)))
            }
            Query::Receipts { search } => self.search_receipts(&search),
            Query::SuspendedSales => QueryReply::SuspendedSales(self.suspended_sales.clone()),
            Query::OpenSales => QueryReply::OpenSales(
                self.suspended_sales
                    .iter()
                    .map(as_open_on_dead_lane)
                    .chain(self.open_sales.clone())
                    .collect(),
            ),
            Query::GiftCard { number } if number == GIFT_CARD => {
                let balance = usd("25.00");
                QueryReply::GiftCard(balance)
            }
            Query::GiftCard { number } => {
                return Err(refused(Refusal::UnknownGiftCard {
                    number: (&model::BearerCode::from(number)).into(),
                }));
            }
            Query::Price { code } => {
                let check = price_check(&self.register, &code, &self.context());
                QueryReply::Price(Box::new(check.map_err(refused)?))
            }
            Query::ExplainPrice => match &self.register.cart {
                Some(cart) => QueryReply::ExplainPrice(sale::explain_promotions(
                    cart,
                    &self.book,
                    NOW,
                    self.store.settings.currency,
                )),
                None => return Err(refused(Refusal::NoSale)),
            },
            Query::StoreSales { .. } => QueryReply::StoreSales(self.store_sales().into()),
            Query::EndOfDay => QueryReply::EndOfDay(self.end_of_day().into()),
            Query::PrintReport { .. } => QueryReply::PrintReport(1),
            Query::Print { .. } => QueryReply::Print(1),
            Query::PrintRecoveryKey => QueryReply::PrintRecoveryKey(()),
            Query::AccessChanges { .. } => QueryReply::AccessChanges(Vec::new()),

            Query::Email { to, .. } => QueryReply::Email(to),
            Query::RedirectPrintJobs => {
                QueryReply::RedirectPrintJobs("All documents will print at Lane 2.".to_owned())
            }
            Query::Devices { request } => {
                QueryReply::Devices(devices::handle(&mut self.devices, request, language)?)
            }
            Query::BackOffice { request } => back_office::reply(request),
            Query::Backup { request } => backup::reply(request),
            Query::Enroll { .. } => QueryReply::Enroll(api::EnrollReply::Enrolled(String::new())),
            Query::Invite => QueryReply::Invite((setup::JOIN_CODE.to_owned(), 10)),
            Query::ContinueWithoutLanes { employee, pin } => {
                self.continue_as(&employee, &pin.0).map_err(refused)?
            }
            other => self.run_item_query(other).map_err(refused)?,
        })
    }

    fn search_receipts(&self, search: &api::ReceiptSearch) -> QueryReply {
        let locale = self.store.settings.locale();
        let words = model::SearchWord::parse_all(&search.text, locale, &self.store);
        let found = self.receipts.iter().rev().filter(|receipt| {
            search.day.is_none_or(|day| day == receipt.day)
                && model::SearchWord::all_match(&words, receipt, None)
        });
        QueryReply::Receipts(api::ReceiptList {
            receipts: found
                .map(|receipt| api::ListedReceipt::new(receipt, false))
                .collect(),
            next: None,
            is_partial: false,
        })
    }

    fn context(&self) -> Context<'_> {
        Context {
            lane_name: "Lane 1",
            reservations: match self.trouble {
                None => Reservations::UNCONTENDED,
                Some(_) => Reservations::from_shares(&[], true),
            },
            terminal: self.has_terminal.then_some("T1"),
            pin_matches: &|employee, pin| employee.pin_hash == pin.0,
            ..Context::new(
                &self.store,
                &self.shared,
                &self.book,
                NOW,
                StoreId([9; 16]),
                LaneId([1; 16]),
                1,
            )
        }
    }

    fn search(&self, text: &str, with_archived: bool) -> Vec<api::ItemMatch> {
        let found = self.find(text, with_archived);
        found.iter().map(|item| self.to_match(item)).collect()
    }

    fn find(&self, text: &str, with_archived: bool) -> Vec<Item> {
        self.items(&self.index().find(text, usize::MAX, with_archived))
    }

    fn index(&self) -> admin::ItemIndex {
        let mut index = admin::ItemIndex::new(self.store.version(), self.store.settings.language);
        self.store.items.iter().for_each(|item| index.push(item));
        index
    }

    fn items(&self, ids: &[ItemId]) -> Vec<Item> {
        ids.iter().filter_map(|id| self.store.item(id)).collect()
    }

    fn to_match(&self, item: &Item) -> ItemMatch {
        let department = self.store.department(&item.department);
        ItemMatch {
            archived: item.archived,
            code: if item.has_barcode() {
                barcode(&item.id.0)
            } else {
                item.id.to_string()
            },
            description: item.description.clone(),
            department: department.map_or_else(String::new, |of| of.name),
            price: format_unit_price(item.exact_price(), item.sold_by, catalog::Locale::default()),
            unit_price: item.exact_price(),
            unit: item.sold_by,
            product: None,
            is_open_price: item.selling.open_price,
            photo: item.product().map(|_| items::photo().digest()),
            stock_milli: None,
        }
    }

    fn view(&self) -> LaneView {
        let settings = &self.store.settings;
        let register = self.register.redacted();
        let cart = register.cart.as_ref();
        let customer = self.register.active_register().cart.as_ref();
        let customer = customer.and_then(|cart| cart.customer.as_ref());
        let totals = cart.map(|cart| price_cart(cart, &self.book, NOW, settings.currency));
        LaneView {
            customer_name: customer.map(|_| "Eva Lind".to_owned()),
            terminal_prompt: None,
            store: StoreId([9; 16]),
            store_name: settings.store_name.clone(),
            address: settings.address.clone(),
            settings: catalog::WindowSettings::from(settings),
            can_email: true,
            language: settings.language,
            country: settings.country,
            lane: LaneId([1; 16]),
            lane_number: 1,
            lane_name: "Lane 1".to_owned(),
            currency: settings.currency,
            daily_risk_limit: usd("1000.00"),
            now: NOW,
            hints: cart
                .zip(totals.as_ref())
                .map_or(Vec::new(), |(cart, totals)| {
                    sale::promotion_hints(cart, &self.book, NOW, totals)
                }),
            unavailable_promotions: cart.map_or(Vec::new(), |cart| {
                sale::unavailable_promotions(cart, &self.book, NOW, false)
            }),
            newest_total: None,
            tenders: api::TenderOptions::new(settings, self.has_terminal),
            foreign_cash: vec![Currency::EUR],
            offline_cards_left: sale::offline_cards_left(&self.register, settings, 0),
            has_scale: self.devices.scale.is_some(),
            taxes: [("food", "Food"), ("standard", "Sales tax")]
                .map(|(id, name)| (id.into(), name.to_owned()))
                .into(),
            closed_approval: self.store.staff.closed.clone(),
            approvals: {
                let own = self.store.staff.request.iter();
                let own = own.filter(|open| open.is_valid_for(&self.register));
                let own = own.map(|open| open.request.clone());
                own.chain(self.peer_approval_requests.clone()).collect()
            },
            keys: sale::keys(&self.register, totals.as_ref(), &self.context()),
            totals,
            status: self.status(),
            register,
        }
    }

    fn status(&self) -> LaneStatus {
        let mode = self.trouble.clone().unwrap_or(Mode::Connected);
        let is_unreachable = |number| match mode {
            _ if self.down_lanes.contains(&number) => true,
            Mode::Connected | Mode::Stopped { .. } => false,
            Mode::Partial { .. } => number == 3,
            Mode::Offline { .. } => number != 1,
        };

        let lanes = (1..=self.lane_count).map(|number| PeerStatus {
            switched_off: (number == 3 && !self.waiting_for.is_empty())
                || self.unheard_lane == Some(number),
            lane: LaneId([u8::try_from(number).unwrap_or(0); 16]),
            number,
            name: format!("Lane {number}"),
            sponsor: None,
            this_lane: number == 1,
            reachable: !is_unreachable(number),
            unheard: self.unheard_lane == Some(number),
            leader: number == 2 && !is_unreachable(2),
            voter: true,
        });
        LaneStatus {
            mode: mode.clone(),
            term: 4,
            leader: (!is_unreachable(2)).then(|| "Lane 2".to_owned()),
            is_leader: false,
            applied_index: 1042,
            committed_index: 1042,
            state_hash: "5e1f0c".to_owned(),
            journal_seq: 311,
            unreplicated_entries: 0,
            unreplicated_sales: match mode {
                Mode::Offline { unreplicated, .. } => unreplicated,
                _ => 0,
            },
            receipts: self.register.receipts,
            book_version: self.store.version().0,
            items: self.store.items.len() as u64,
            exceptions: self.exceptions,
            offline_cards_minor: 0,
            access_changes: 0,
            lanes: lanes.collect(),
            hq: self.hq.clone(),
            printer: self.printer.clone(),
            waiting_for: self.waiting_for.clone(),
            has_left: false,
            warnings: self.warnings.clone(),
        }
    }
}
