//! What the simulated store sells, and who works there.

use std::collections::BTreeMap;

use catalog::{
    ConflictRule, Customer, CustomerDetail, CustomerId, CutOffPolicy, CutOffRule, Department,
    Employee, EmployeeId, Item, ItemCode, ItemId, Permission, PointsWorth, Record, RecordKind,
    RightKind, Role, Selling, Settings, TaxCategory,
};
use money::{Currency, Money, Rate, Unit};
use sale::Command;

use crate::random::Dice;
use crate::scenario::Scenario;

const CURRENCY: Currency = Currency::USD;
/// The one PIN of everybody; the simulated check compares texts.
pub const PIN: &str = "2468";
/// They take turns at the lanes.
pub const CASHIERS: [&str; 2] = ["101", "102"];
/// Approves what cashiers may not do.
pub const SUPERVISOR: &str = "201";
/// Closes the day.
pub const MANAGER: &str = "301";
/// Customers whom the store has known for long; they may buy on account.
pub const CUSTOMERS: [&str; 6] = ["701", "702", "703", "704", "705", "706"];
/// Sold by the kilogram.
const WEIGHED: &str = "BANANAS";
/// Needs a look at the buyer's age.
const RESTRICTED: &str = "WINE";
/// The years that the restricted item needs.
pub const AGE_MIN: u8 = 18;
/// No item has this code.
pub const UNKNOWN_CODE: &str = "NO-SUCH-ITEM";
/// What it costs is loaded onto a card.
pub const GIFT_CARD: &str = "GIFT";

/// Item id, price in cents, tax.
const PIECES: [(&str, i64, &str); 10] = [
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

/// More than there are items.
pub const ITEMS_MAX: usize = 100;
/// The item with a bottle deposit, and the deposit in cents.
const DEPOSIT: (&str, i64) = ("COLA", 10);
/// The price per kilogram of what is weighed, in cents.
const WEIGHED_CENTS: i64 = 152;
/// The price of a gift card, in cents.
const GIFT_CARD_CENTS: i64 = 2_000;

/// What an item costs before any change, in cents; 0 for what is not sold here.
pub fn first_price_minor(item: &str) -> i64 {
    let piece = PIECES.iter().find(|(id, ..)| *id == item);
    match piece {
        Some((_, cents, _)) => *cents,
        None if item == WEIGHED => WEIGHED_CENTS,
        None if item == GIFT_CARD => GIFT_CARD_CENTS,
        None => 0,
    }
}

pub fn may_owe(customer: &CustomerId) -> bool {
    CUSTOMERS.contains(&customer.0.as_str())
}

/// Whether it can be had in any quantity, and is not money that is kept for a customer.
pub fn is_goods(item: &str) -> bool {
    item == WEIGHED || PIECES.iter().any(|(id, ..)| *id == item)
}

/// The tax of an item: millionths, and whether the price contains it.
pub fn tax_millionths(item: &str) -> (i64, bool) {
    let piece = PIECES.iter().find(|(id, ..)| *id == item);
    match piece.map(|(_, _, tax)| *tax) {
        Some("standard") => (82_500, false),
        Some("included") => (50_000, true),
        _ => (0, false),
    }
}

/// The bottle deposit on a piece of an item, in cents.
pub fn deposit_minor(item: &str) -> i64 {
    if item == DEPOSIT.0 { DEPOSIT.1 } else { 0 }
}

/// Three for a price: a promotion that spans lines.
const PROMOTIONS: &str = r#"schema = 1

[[promotion]]
id = "pasta-night"
name = "Pasta and sauce, 3 for 5.00"
n_for = { units = 3, price = "5.00" }
items = ["PASTA", "SAUCE"]
"#;

/// What customers with a number earn.
const POINTS: &str = r#"
[[promotion]]
id = "points"
name = "A point for every dollar"
points_per = { points = 1, spend = "1.00" }
"#;

/// The code of coupons that can be used once, and the promotion that they give.
pub const COUPON: &str = "THANKS";

const COUPONS: &str = r#"
[[promotion]]
id = "THANKS"
name = "2.00 off with the coupon"
total_amount_off = "2.00"
coupon = "THANKS"
limit = { basket = 1 }
"#;

/// The most that a customer may owe, in cents, where there is a limit.
pub const OWED_MAX_MINOR: i64 = 4_000;

/// The most that a lane risks on a day, in cents.
const RISK_MAX_MINOR: u32 = 10_000;

/// Ten points are worth half a dollar.
const POINTS_WORTH: PointsWorth = PointsWorth {
    step: 10,
    worth_minor: 50,
};

/// A promotion that is given only so often.
#[derive(Debug)]
pub struct Limit {
    pub promotion: &'static str,
    item: &'static str,
    price: &'static str,
    pub times: u32,
    /// In the whole store; otherwise to each customer.
    pub in_store: bool,
}

/// One of which soon nothing is left, one of which there is something for long, and one for each customer.
pub const LIMITS: [Limit; 3] = [
    Limit {
        promotion: "first-soaps",
        item: "SOAP",
        price: "1.00",
        times: 8,
        in_store: true,
    },
    Limit {
        promotion: "first-towels",
        item: "TOWELS",
        price: "4.00",
        times: 50,
        in_store: true,
    },
    Limit {
        promotion: "two-breads",
        item: "BREAD",
        price: "1.50",
        times: 2,
        in_store: false,
    },
];

impl Limit {
    /// The promotion as a file has it.
    fn written(&self) -> String {
        let Limit {
            promotion,
            item,
            price,
            times,
            in_store,
        } = self;
        let whose = if *in_store { "store" } else { "customer" };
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
    let mut file = PROMOTIONS.to_owned();
    file.push_str(POINTS);
    if scenario.limited_promotions {
        file.extend(LIMITS.iter().map(Limit::written));
    }
    if scenario.every_tender {
        file.push_str(COUPONS);
    }
    file
}

fn item(id: &str, cents: i64, tax: &str) -> Item {
    Item {
        id: ItemId::from(id),
        description: id.to_lowercase(),
        department: "all".into(),
        brand: None,
        sold_by: match id == WEIGHED {
            true => Unit::Kilogram,
            false => Unit::Each,
        },
        price: Money::from_minor(cents, CURRENCY),
        earlier_prices: Vec::new(),
        price_since: Default::default(),
        tax: tax.into(),
        age_min: (id == RESTRICTED).then_some(AGE_MIN),
        deposit: (id == DEPOSIT.0).then(|| Money::from_minor(DEPOSIT.1, CURRENCY)),
        codes: Vec::<ItemCode>::new(),
        selling: Default::default(),
    }
}

fn tax(id: &str, millionths_percent: &str, included: bool) -> Option<Record> {
    let rate = Rate::parse_percent(millionths_percent).ok()?;
    Some(Record::Tax(TaxCategory {
        id: id.into(),
        name: format!("{id} tax"),
        rate,
        included,
        parts: Vec::new(),
    }))
}

fn employee(id: &str, name: &str, role: Role) -> Record {
    Record::Employee(Employee {
        id: EmployeeId::from(id),
        name: name.to_owned(),
        role,
        pin_hash: PIN.to_owned(),
        left: false,
    })
}

/// A supervisor voids what a customer has left at the lane.
fn settings(scenario: &Scenario) -> Settings {
    let rules = match scenario.takes_risks {
        true => BTreeMap::from([(RightKind::Offer, CutOffRule::Accept)]),
        false => BTreeMap::from(
            [RightKind::CustomerLimit, RightKind::Voucher].map(|kind| (kind, CutOffRule::Refuse)),
        ),
    };
    Settings {
        cut_off: Box::new(CutOffPolicy {
            rules,
            risk_max_minor: Some(RISK_MAX_MINOR),
            coupons_need_head_office: false,
        }),
        // The check of prices expects the order of the log.
        conflicts: BTreeMap::from([(RecordKind::Prices, ConflictRule::HeadOffice)]),
        permissions: BTreeMap::from([(Permission::VoidSale, Role::Supervisor)]),
        points: POINTS_WORTH,
        account_limit_minor: scenario.every_tender.then_some(OWED_MAX_MINOR),
        ..Settings::default()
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
    let selling = Selling {
        gift_card: true,
        ..Selling::default()
    };
    Record::Item(Item {
        selling,
        ..item(GIFT_CARD, GIFT_CARD_CENTS, "none")
    })
}

/// The reference data that a new store is given.
pub fn everything(scenario: &Scenario) -> Vec<Record> {
    let mut records = vec![
        Record::Settings(settings(scenario)),
        Record::Department(Department {
            id: "all".into(),
            name: "All".to_owned(),
        }),
        employee(CASHIERS[0], "Ada", Role::Cashier),
        employee(CASHIERS[1], "Ben", Role::Cashier),
        employee(SUPERVISOR, "Cleo", Role::Supervisor),
        employee(MANAGER, "Dora", Role::Manager),
    ];
    records.extend(tax("none", "0", false));
    records.extend(tax("standard", "8.25", false));
    records.extend(tax("included", "5", true));
    records.push(Record::Item(item(WEIGHED, WEIGHED_CENTS, "none")));
    records.extend(PIECES.map(|(id, cents, tax)| Record::Item(item(id, cents, tax))));
    records.push(Record::Promotions(promotions(scenario)));
    records.push(gift_card());
    records.extend(CUSTOMERS.map(customer));
    records
}

/// New prices for some items: the records, and the prices in cents. `number` counts the changes, so
/// that no price is ever set twice and each tells who set it.
pub fn new_prices(dice: &mut Dice, number: usize) -> (Vec<Record>, BTreeMap<ItemId, i64>) {
    let mut pieces = PIECES;
    dice.shuffle(&mut pieces);
    let changed = dice.between(1, 4) as usize;
    let mut records = Vec::new();
    let mut prices = BTreeMap::new();
    for (id, cents, tax) in &pieces[..changed] {
        let cents = cents + 1 + number as i64;
        records.push(Record::Item(item(id, cents, tax)));
        prices.insert(ItemId::from(*id), cents);
    }
    (records, prices)
}

/// An item that a store of this currency cannot sell.
pub fn foreign() -> Record {
    Record::Item(Item {
        price: Money::from_minor(700, Currency::EUR),
        ..item("FOREIGN", 700, "none")
    })
}

/// A code to scan and, for what is not one piece, how much of it. A line of several pieces, where that
/// is known, is not weighed.
pub fn pick(dice: &mut Dice, pieces: Option<u32>) -> (String, Option<String>) {
    match (dice.between(1, 20), pieces) {
        (1, _) => (UNKNOWN_CODE.to_owned(), None),
        (2 | 3, None | Some(1)) => {
            let grams = dice.between(50, 2_500);
            let weight = format!("{}.{:03}", grams / 1000, grams % 1000);
            (WEIGHED.to_owned(), Some(weight))
        }
        (4..=6, None) => {
            let (id, ..) = dice.pick(&PIECES);
            let id = (*id).to_owned();
            (id, Some(dice.between(2, 6).to_string()))
        }
        _ => {
            let (id, ..) = dice.pick(&PIECES);
            let several = pieces.filter(|pieces| *pieces > 1);
            ((*id).to_owned(), several.map(|pieces| pieces.to_string()))
        }
    }
}

pub fn gift_card_sale(number: &str) -> Command {
    Command::Sell {
        code: GIFT_CARD.to_owned(),
        quantity: None,
        price: None,
        serial: Some(number.to_owned()),
        chosen: Vec::new(),
        lot: None,
    }
}

/// Takes the first line of a receipt back.
pub fn whole_return(receipt: &str) -> Command {
    Command::Return {
        receipt: receipt.to_owned(),
        line: 1,
        quantity: None,
        reason: "broken".to_owned(),
        restock: false,
        serial: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario;
    use promotions::{CompiledBook, PromotionFile};

    #[test]
    fn the_promotions_compile_and_every_tax_exists() {
        for scenario in scenario::all().unwrap() {
            let file = PromotionFile::parse(&promotions(&scenario)).unwrap();
            let book = CompiledBook::compile(&file, CURRENCY).unwrap();
            assert_eq!(book.is_limited(), scenario.limited_promotions);
            let taxes = everything(&scenario)
                .iter()
                .filter(|r| matches!(r, Record::Tax(_)))
                .count();
            assert_eq!(taxes, 3);
        }
    }
}
