//! The records of a small fictional store.

use catalog::{
    Customer, Department, Employee, Gtin, Item, ItemCode, KitChoice, PhotoFile, Record, Role,
    SellingOptions, Settings, TaxId, Tier,
};
use itertools::{Itertools, iproduct};
use money::{Currency, Money, Rate, Unit};

pub const STORE_NAME: &str = "Harbour Street Market";

/// The number of the gift card that `@gift-balance` gives $25.00.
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

/// Returns an item's barcode: a store-internal GTIN-13 with prefix 20.
pub fn barcode(item: &str) -> String {
    let digits: u64 = format!("20{:0>10}", item).parse().expect("digits only");
    format!("{digits}{}", Gtin::check_digit(digits))
}

pub fn usd(text: &str) -> Money {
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

pub fn items() -> Vec<Item> {
    ITEMS.iter().map(item).collect()
}

pub fn special_item(id: &'static str, edit: fn(&mut SellingOptions)) -> Item {
    let mut special = item(&(id, "", "grocery", "25.00"));
    special.description = format!("Special {id}");
    edit(&mut special.selling);
    special
}

/// Returns more items without barcodes than fit on any screen.
pub fn many_tiles() -> Vec<Item> {
    let departments = ["cheese", "dairy", "drinks", "grocery", "sweets"];

    let mut items = Vec::new();
    for (number, department) in (0..40).zip(departments.iter().cycle()) {
        let mut more = item(&("4053", "", department, "1.00"));
        more.id.0 = format!("7{number:03}");
        more.description = format!("Special {number}");
        more.codes.clear();
        items.push(more.clone());

        more.id.0 = format!("8{number:03}");
        more.department = "produce".into();
        more.description = format!("Seasonal fruit {number}");
        items.push(more);
    }
    items
}

/// Returns a product without barcodes, in each of two colors and these sizes.
pub fn cardigan(sizes: &[&str]) -> Vec<Item> {
    let mut items = Vec::new();
    for (position, (color, &size)) in (0..).zip(iproduct!(["Navy", "Heather Gray"], sizes)) {
        let variant = catalog::Variant {
            product: "cardigan".into(),
            name: "Merino Wool Shawl Collar Cardigan".to_owned(),
            options: Vec::from([color, size].map(|value| (String::new(), value.to_owned()))),
            position,
        };

        let id = format!("C{position}");
        let mut item = testkit::journals::item(&id, 8900, &[&format!("i:{id}")]);
        item.tax = "food".into();
        item.department = "produce".into();
        item.description = variant.description();
        item.selling.variant = Some(Box::new(variant));
        items.push(item);
    }
    items
}

pub fn cardigan_photo() -> PhotoFile {
    PhotoFile::new(include_bytes!("cardigan.jpg").to_vec()).expect("a small JPEG file")
}

/// Returns an employee. The simulator does not hash PINs.
pub fn employee(id: &str, name: &str, role: Role, pin: &str) -> Record {
    Record::Employee(Employee {
        id: id.into(),
        name: name.to_owned(),
        role,
        pin_hash: pin.to_owned(),
        left: false,
    })
}

/// Returns more cashiers than fit on one page of the sign-in screen.
pub fn large_staff() -> Vec<Record> {
    let first = ["Nia", "Tomás", "Priya", "Jonas", "Amélie", "Wei"];
    let last = ["Fairweather", "Okafor", "Lind", "Haddad"];

    let names = iproduct!(last, first).map(|(last, first)| format!("{first} {last}"));
    (301..)
        .zip(names)
        .map(|(id, name)| employee(&id.to_string(), &name, Role::Cashier, "1234"))
        .collect()
}

pub fn customer(has_account: bool) -> Record {
    let mut customer = Customer {
        name: "Eva Lind".to_owned(),
        tier: Tier::Gold,
        phone: Some("555-0123".to_owned()),
        ..Customer::new("900017".into())
    };
    customer.detail.on_account = has_account;
    Record::Customer(customer)
}

pub fn settings() -> Settings {
    let mut settings = Settings {
        store_name: STORE_NAME.to_owned(),
        address: vec!["12 Quay Street".to_owned()],
        ..Settings::default()
    };
    settings.mail.server = "smtp.example.com".to_owned();
    settings.mail.from = "store@example.com".to_owned();
    settings
}

/// Returns all that the store opens with. It has promotions only if it has the items and the currency that they name.
pub fn records(settings: Settings, items: Vec<Item>) -> Vec<Record> {
    let has_promotions = settings.currency == Currency::USD && items.len() == ITEMS.len();
    let mut records = vec![
        Record::Settings(settings),
        employee("101", "Ann Miller", Role::Cashier, "1234"),
        employee("201", "Sam Ortega", Role::Supervisor, "2222"),
        employee("401", "Mia Novak", Role::Manager, "4444"),
        customer(false),
    ];

    for (id, name, percent) in [("food", "Food", "2.25"), ("standard", "Sales tax", "8.25")] {
        let rate = Rate::parse_percent(percent).expect("a literal rate");
        records.push(Record::Tax(testkit::journals::tax(id, name, rate)));
    }
    for id in items.iter().map(|item| &item.department).sorted().dedup() {
        let (first, rest) = id.0.split_at(1);
        records.push(Record::Department(Department {
            id: id.clone(),
            name: first.to_uppercase() + rest,
        }));
    }
    records.extend(items.into_iter().map(Record::Item));

    if has_promotions {
        records.extend(Record::promotions(PROMOTIONS).expect("valid promotions"));
    }
    records
}
