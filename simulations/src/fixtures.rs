//! The simulated store's reference data: items, promotions, settings, employees and customers.

use std::collections::BTreeMap;

use catalog::{
    ConflictRule, Customer, CustomerDetail, CustomerId, Department, Employee, Item, ItemId,
    Permission, PointsValue, Record, RecordKind, Role, Settings, TaxCategory, TenderKind,
};
use model::{Command, ReturnCommand};
use money::{Currency, Money, Rate, Unit};

use crate::commands::sell_item;
use crate::money_trail::Eligibility;
use crate::own_store;
use crate::random::SimRng;
use crate::scenario::{Errand, OfferHours, Scenario};

/// The PIN of every employee. The simulated PIN check compares plain text.
pub const PIN: &str = "2468";
pub const CASHIER_IDS: [&str; 2] = ["101", "102"];
/// The employee id of the supervisor, who approves restricted commands.
pub const SUPERVISOR_ID: &str = "201";
/// The employee id of the manager, who closes the day.
pub const MANAGER_ID: &str = "301";
/// Existing customers who may buy on account.
pub const CUSTOMER_IDS: [&str; 6] = ["701", "702", "703", "704", "705", "706"];
/// The item that is sold by the kilogram.
const WEIGHED_ITEM: &str = "BANANAS";
/// The item that requires an age check.
const RESTRICTED_ITEM: &str = "WINE";
/// The minimum age for the restricted item.
pub const AGE_MIN: u8 = 18;
/// A code that matches no item.
pub const UNKNOWN_CODE: &str = "NO-SUCH-ITEM";
/// The gift card item. Its price is loaded onto the card.
pub const GIFT_CARD_ITEM: &str = "GIFT";
/// The item with serial numbers. Only errands sell it, and nobody returns it.
pub const SERIAL_ITEM: &str = "ERRAND-PHONE";
/// The item in a sale that two lanes may both complete. Nobody returns it, because the store voids one of them.
pub const CONTESTED_ITEM: &str = "ERRAND-LAMP";
/// The item that errands receive from another store. It is never sold.
pub const SHIPPED_ITEM: &str = "ERRAND-CRATE";
/// The item of which errands receive only one. Nobody returns it with a receipt.
pub const RARE_ITEM: &str = "ERRAND-VASE";
/// The item that errands receive at varying costs.
pub const DELIVERED_ITEM: &str = "ERRAND-COFFEE";

/// The items sold by the unit, as (item id, price in cents, tax category).
const UNIT_ITEMS: [(&str, i64, &str); 10] = [
    ("BREAD", 349, "none"),
    ("MILK", 189, "none"),
    ("EGGS", 425, "none"),
    ("PASTA", 175, "none"),
    ("SAUCE", 260, "none"),
    ("SOAP", 310, "standard"),
    ("TOWELS", 899, "standard"),
    ("COLA", 125, "standard"),
    ("WINE", 1199, "standard"),
    ("CARD", 499, "included"),
];

pub const ITEMS_MAX: usize = 1_000_000;
/// The item with a bottle deposit, and the deposit in cents.
const DEPOSIT: (&str, i64) = ("COLA", 10);
/// The price per kilogram of the weighed item, in cents.
const WEIGHED_CENTS: i64 = 152;
/// The price of a gift card, in cents.
const GIFT_CARD_CENTS: i64 = 2_000;

/// The items that EBT may pay for in a store with [`StoreRules::Restricted`].
const EBT_ITEMS: [&str; 7] = [
    "BREAD",
    "MILK",
    "EGGS",
    "PASTA",
    "SAUCE",
    "COLA",
    WEIGHED_ITEM,
];
/// The most that a return without a receipt refunds in cash in such a store, in cents.
pub const UNRECEIPTED_CASH_MAX_MINOR: i64 = 300;

/// The restrictions that a store puts on its tenders.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StoreRules {
    /// The settings that the product ships with, which do not accept EBT.
    Default,
    /// EBT pays for food, vouchers do not pay for wine, and a return without a receipt refunds little cash.
    Restricted,
}

impl StoreRules {
    pub fn of(scenario: &Scenario) -> StoreRules {
        if scenario.shoppers {
            StoreRules::Restricted
        } else {
            StoreRules::Default
        }
    }

    pub fn eligibility(self, item: &str) -> Eligibility {
        match (self, item) {
            (StoreRules::Restricted, RESTRICTED_ITEM) => Eligibility::Neither,
            (StoreRules::Restricted, _) if EBT_ITEMS.contains(&item) => Eligibility::EbtAndVouchers,
            _ => Eligibility::Vouchers,
        }
    }

    fn apply_to(self, mut settings: Settings) -> Settings {
        if self == StoreRules::Default {
            return settings;
        }
        let filter = |items: &[&str]| catalog::ItemFilter {
            items: items.iter().copied().map(ItemId::from).collect(),
            ..Default::default()
        };
        let tenders = &mut settings.tenders;
        tenders.entry(TenderKind::Ebt).or_default().only = Some(filter(&EBT_ITEMS));
        tenders.entry(TenderKind::Voucher).or_default().except = Some(filter(&[RESTRICTED_ITEM]));
        let unreceipted = &mut settings.unreceipted_returns;
        unreceipted.tenders.insert(TenderKind::StoreCredit);
        unreceipted.cash_max_minor = Some(UNRECEIPTED_CASH_MAX_MINOR);
        settings.tips = true;
        settings
    }
}

pub fn currency() -> Currency {
    own_store::current().map_or(Currency::USD, |own| own.settings.currency)
}

pub fn credit_limit_minor() -> i64 {
    let own = own_store::current().and_then(|own| own.settings.account_limit_minor);
    own.unwrap_or(CREDIT_LIMIT_MINOR)
}

pub fn limited_offers() -> &'static [LimitedOffer] {
    match own_store::current() {
        Some(own) if own.promotions.is_some() => own.limited_offers,
        _ => &LIMITED_OFFERS,
    }
}

pub fn has_account(customer: &CustomerId) -> bool {
    CUSTOMER_IDS.contains(&customer.0.as_str())
}

/// Returns whether an item is ordinary merchandise, as opposed to a gift card or account payment.
pub fn is_merchandise(item: &str) -> bool {
    item == WEIGHED_ITEM
        || UNIT_ITEMS.iter().any(|(id, ..)| *id == item)
        || own_store::current().is_some_and(|own| own.items.contains_key(item))
}

/// Returns an item's tax rate in millionths, and whether the price includes the tax.
pub fn tax_rate_millionths(item: &str) -> (i64, bool) {
    let piece = UNIT_ITEMS.iter().find(|(id, ..)| *id == item);
    let own = own_store::current();
    let own_item = own.as_ref().and_then(|own| own.items.get(item));
    let built_in = piece.map_or("none", |(_, _, tax)| *tax);
    let tax = own_item.map_or(built_in, |item| item.tax.0.as_str());
    if let Some(tax) = own.as_ref().and_then(|own| own.taxes.get(tax)) {
        return (tax.rate.millionths(), tax.included);
    }
    match tax {
        "standard" => (82_500, false),
        "included" => (50_000, true),
        _ => (0, false),
    }
}

/// Returns the price of a built-in item that is sold by the unit, in cents.
pub fn price_minor(item: &str) -> i64 {
    if item == GIFT_CARD_ITEM {
        return GIFT_CARD_CENTS;
    }
    let found = UNIT_ITEMS.iter().find(|(id, ..)| *id == item);
    found.expect("the item is built in").1
}

/// Returns an item's bottle deposit per unit, in cents.
pub fn deposit_minor(item: &str) -> i64 {
    if let Some(own) = own_store::current()
        && let Some(item) = own.items.get(item)
    {
        return item.deposit.map_or(0, Money::minor);
    }
    if item == DEPOSIT.0 { DEPOSIT.1 } else { 0 }
}

/// A "3 for 5.00" promotion whose items can come from several lines.
const PROMOTIONS: &str = r#"schema = 1

[[promotion]]
id = "pasta-night"
name = "Pasta and sauce, 3 for 5.00"
n_for = { units = 3, price = "5.00" }
items = ["PASTA", "SAUCE"]
"#;

/// The promotion that awards points to loyalty customers.
const POINTS: &str = r#"
[[promotion]]
id = "points"
name = "A point for every dollar"
points_per = { points = 1, spend = "1.00" }
"#;

/// The id and the item of the promotion that applies during a scenario's `timed_offers`.
pub const TIMED_OFFER: (&str, &str) = ("happy-hour", "EGGS");

/// The code of the single-use coupons, which is also the id of their promotion.
pub const COUPON_CODE: &str = "THANKS";

const COUPONS: &str = r#"
[[promotion]]
id = "THANKS"
name = "2.00 off with the coupon"
total_amount_off = "2.00"
coupon = "THANKS"
limit = { basket = 1 }
"#;

/// The credit limit for each customer account, in cents. Only some scenarios enforce a credit limit.
pub const CREDIT_LIMIT_MINOR: i64 = 4_000;

/// Ten points are worth half a dollar.
const POINTS_WORTH: PointsValue = PointsValue {
    step: 10,
    value_minor: 50,
};

/// A promotion with a redemption limit.
#[derive(Debug)]
pub struct LimitedOffer {
    pub promotion: &'static str,
    pub item: &'static str,
    price: &'static str,
    pub times: u32,
    /// Whether the limit is store-wide rather than per customer.
    pub is_store_wide: bool,
}

/// The limited promotions: one with a low store-wide limit, one with a high store-wide limit, and one with a
/// per-customer limit.
pub const LIMITED_OFFERS: [LimitedOffer; 3] = [
    LimitedOffer {
        promotion: "first-soaps",
        item: "SOAP",
        price: "1.00",
        times: 8,
        is_store_wide: true,
    },
    LimitedOffer {
        promotion: "first-towels",
        item: "TOWELS",
        price: "4.00",
        times: 50,
        is_store_wide: true,
    },
    LimitedOffer {
        promotion: "two-breads",
        item: "BREAD",
        price: "1.50",
        times: 2,
        is_store_wide: false,
    },
];

impl LimitedOffer {
    /// Describes a limit in a store's own promotions file, which already defines the items and the price.
    pub fn of_own_store(promotion: &'static str, times: u32, is_store_wide: bool) -> LimitedOffer {
        LimitedOffer {
            promotion,
            item: "",
            price: "",
            times,
            is_store_wide,
        }
    }

    fn to_toml(&self) -> String {
        let LimitedOffer {
            promotion,
            item,
            price,
            times,
            is_store_wide,
        } = self;
        let whose = if *is_store_wide { "store" } else { "customer" };
        format!(
            r#"
[[promotion]]
id = "{promotion}"
name = "{promotion}"
price = "{price}"
items = ["{item}"]
limit = {{ {whose} = {times} }}
"#
        )
    }
}

fn promotions(scenario: &Scenario) -> String {
    let mut file = format!("{PROMOTIONS}{POINTS}");
    if !scenario.timed_offers.is_empty() {
        let (id, item) = TIMED_OFFER;
        let times = OfferHours::toml_line("times", &scenario.timed_offers);
        file.push_str(&format!(
            "[[promotion]]\nid = '{id}'\nname = 'Half price'\npercent_off = 50\n\
             items = ['{item}']\n{times}"
        ));
    }
    if scenario.limited_promotions {
        for offer in &LIMITED_OFFERS {
            file.push_str(&offer.to_toml());
            if offer.is_store_wide {
                file.push_str(&OfferHours::toml_line("times", &scenario.doorbuster_hours));
            }
        }
    }
    if let Some(own) = &scenario.own_store
        && let Some(text) = &own.promotions
    {
        file.clone_from(text);
    }
    if scenario.all_tenders {
        file.push_str(COUPONS);
        file.extend(scenario.recorded.iter().flat_map(|it| it.coupons()));
    }
    file
}

pub fn item(id: &str, cents: i64, tax: &str) -> Item {
    Item {
        id: ItemId::from(id),
        description: id.to_lowercase(),
        department: "all".into(),
        brand: None,
        sold_by: if id == WEIGHED_ITEM {
            Unit::Kilogram
        } else {
            Unit::Each
        },
        price: Money::from_minor(cents, currency()),
        tax: tax.into(),
        age_min: (id == RESTRICTED_ITEM).then_some(AGE_MIN),
        deposit: (id == DEPOSIT.0).then(|| Money::from_minor(DEPOSIT.1, currency())),
        codes: Vec::new(),
        selling: Default::default(),
        archived: false,
        price_excess: 0,
    }
}

fn tax(id: &str, percent: &str, included: bool) -> Record {
    Record::Tax(TaxCategory {
        id: id.into(),
        name: format!("{id} tax"),
        rate: Rate::parse_percent(percent).expect("the rate is valid"),
        included,
        parts: Vec::new(),
    })
}

pub fn employee(id: &str, name: &str, role: Role) -> Record {
    Record::Employee(Employee {
        id: id.into(),
        name: name.to_owned(),
        role,
        pin_hash: PIN.to_owned(),
        left: false,
    })
}

/// Returns the store settings. Supervisors may void abandoned sales.
fn settings(scenario: &Scenario) -> Settings {
    let built_in = Settings {
        // The checks work out each line's tax on its own.
        tax_rounding: catalog::TaxRounding::Line,
        offline: Box::new(scenario.offline_policy.to_settings()),
        // With this rule, no publication is held back for a manager.
        conflicts: BTreeMap::from([(RecordKind::Prices, ConflictRule::HeadOffice)]),
        permissions: BTreeMap::from([(Permission::VoidSale, Role::Supervisor)]),
        points: POINTS_WORTH,
        offline_cards: scenario.offline_cards(),
        // Simulated cashiers wait for hours without leaving their lane. A shutdown still locks it.
        lock_after_minutes: 0,
        account_limit_minor: scenario.all_tenders.then_some(CREDIT_LIMIT_MINOR),
        // A low limit makes cashiers ask for approval within a short run.
        unverified_limit_minor: Some(1000),
        ..Settings::default()
    };
    match &scenario.own_store {
        Some(own) => Settings {
            conflicts: built_in.conflicts,
            lock_after_minutes: built_in.lock_after_minutes,
            ..own.settings.clone()
        },
        None => scenario
            .override_settings(&built_in)
            .expect("the scenario was validated"),
    }
}

fn customer(id: &str) -> Record {
    let detail = CustomerDetail {
        on_account: true,
        ..CustomerDetail::default()
    };
    Record::Customer(Customer {
        name: format!("Customer {id}"),
        detail,
        ..Customer::new(id.into())
    })
}

fn gift_card() -> Record {
    let mut card = item(GIFT_CARD_ITEM, GIFT_CARD_CENTS, "none");
    card.selling.gift_card = true;
    Record::Item(card)
}

/// Returns the initial reference data for a new store.
pub fn initial_records(scenario: &Scenario) -> Vec<Record> {
    let mut records = vec![
        Record::Settings(StoreRules::of(scenario).apply_to(settings(scenario))),
        Record::Department(Department {
            id: "all".into(),
            name: "All".to_owned(),
        }),
        employee(CASHIER_IDS[0], "Ada", Role::Cashier),
        employee(CASHIER_IDS[1], "Ben", Role::Cashier),
        employee(SUPERVISOR_ID, "Cleo", Role::Supervisor),
        employee(MANAGER_ID, "Dora", Role::Manager),
        tax("none", "0", false),
        tax("standard", "8.25", false),
        tax("included", "5", true),
        Record::Item(item(WEIGHED_ITEM, WEIGHED_CENTS, "none")),
    ];
    records.extend(UNIT_ITEMS.map(|(id, cents, tax)| Record::Item(item(id, cents, tax))));
    records.extend(
        Record::promotions(&promotions(scenario))
            .into_iter()
            .flatten(),
    );
    records.extend(scenario.recorded.iter().flat_map(|it| it.items()));
    records.push(gift_card());
    if !scenario.errands.is_empty() {
        let mut phone = item(SERIAL_ITEM, 900, "none");
        phone.selling.ask_serial = true;
        records.extend(
            [
                phone,
                item(CONTESTED_ITEM, 1_200, "none"),
                item(SHIPPED_ITEM, 100, "none"),
            ]
            .map(Record::Item),
        );
    }
    if scenario.errands.contains(&Errand::LastUnit) {
        records.push(Record::Item(item(RARE_ITEM, 700, "none")));
    }
    if scenario.errands.contains(&Errand::Delivery) {
        records.push(Record::Item(item(DELIVERED_ITEM, 950, "none")));
    }
    records.extend(CUSTOMER_IDS.map(customer));
    if let Some(own) = &scenario.own_store {
        records.retain(|record| match record {
            Record::Tax(tax) => !own.taxes.contains_key(tax.id.0.as_str()),
            Record::Item(item) => !own.items.contains_key(item.id.0.as_str()),
            _ => true,
        });
        records.extend_from_slice(&own.records);
    }
    records
}

/// Generates new prices for a few items. Returns the records to apply, and the new prices in cents.
///
/// `number` identifies the price change. It is used to make each price unique, so that a price can be traced
/// back to its change.
pub fn random_prices(rng: &mut SimRng, number: usize) -> (Vec<Record>, BTreeMap<ItemId, i64>) {
    let mut pieces = UNIT_ITEMS;
    rng.shuffle(&mut pieces);
    let changed = rng.between(1, 4) as usize;
    let mut records = Vec::new();
    let mut prices = BTreeMap::new();
    for (id, cents, tax) in &pieces[..changed] {
        let cents = cents + 1 + number as i64;
        records.push(Record::Item(item(id, cents, tax)));
        prices.insert(ItemId::from(*id), cents);
    }
    (records, prices)
}

/// Returns an item in another currency than the store's. A chain may have stores that use it, so only this store
/// rejects it.
pub fn foreign_item() -> Record {
    let other = if currency() == money::Currency::EUR {
        money::Currency::USD
    } else {
        money::Currency::EUR
    };
    Record::Item(Item {
        price: Money::from_minor(700, other),
        ..item("UNKNOWN", 700, UNIT_ITEMS[0].2)
    })
}

/// Picks a random code to scan and a quantity. The quantity is `None` for a single unit. The weighed item is
/// never picked if `pieces` is more than one.
pub fn pick_scan(rng: &mut SimRng, pieces: Option<u32>) -> (String, Option<String>) {
    if let Some(scan) = own_store::current().and_then(|own| own.pick_scan(rng, pieces)) {
        return scan;
    }
    match (rng.between(1, 20), pieces) {
        (1, _) => (UNKNOWN_CODE.to_owned(), None),
        (2 | 3, None | Some(1)) => {
            let grams = rng.between(50, 2_500);
            let weight = format!("{}.{:03}", grams / 1000, grams % 1000);
            (WEIGHED_ITEM.to_owned(), Some(weight))
        }
        (4..=6, None) => {
            let id = rng.pick(&UNIT_ITEMS).0.to_owned();
            (id, Some(rng.between(2, 6).to_string()))
        }
        _ => {
            let (id, ..) = rng.pick(&UNIT_ITEMS);
            let several = pieces.filter(|pieces| *pieces > 1);
            ((*id).to_owned(), several.map(|pieces| pieces.to_string()))
        }
    }
}

pub fn gift_card_sale(number: &str) -> Command {
    sell_item(GIFT_CARD_ITEM.to_owned(), Some(number.to_owned()))
}

/// Builds a command to return the full quantity of a receipt's first line.
pub fn return_first_line(receipt: &str) -> Command {
    Command::Return(ReturnCommand::Return {
        receipt: receipt.to_owned(),
        line: 1,
        quantity: None,
        reason: "broken".to_owned(),
        restock: false,
        serial: None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario;
    use promotions::{CompiledBook, PromotionFile};

    #[test]
    fn the_promotions_compile_and_every_tax_exists() {
        for scenario in scenario::load_built_in().unwrap() {
            let file = PromotionFile::parse(&promotions(&scenario)).unwrap();
            let book = CompiledBook::compile(&file, currency()).unwrap();
            assert_eq!(book.has_cross_basket_limits(), scenario.limited_promotions);
            let taxes = initial_records(&scenario)
                .iter()
                .filter(|r| matches!(r, Record::Tax(_)))
                .count();
            assert_eq!(taxes, 3);
        }
    }
}
