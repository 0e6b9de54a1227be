//! The store's goods, and the secrets that must not leak.

use anyhow::{Result, ensure};
use catalog::{Gtin, ItemCode, Record, Role};
use simulations::fixtures;

pub const PIN: &str = "739184";
pub const BADGE: &str = "9931415926535897932384";
pub const JUNK: [&str; 3] = ["zqxj#4~kv", "zqxj kv", "https://zqxj.example/7"];
pub const LICENSE: &str =
    "@\nANSI 636000090002DL00410278DLDAQT00000001\nDCSEXAMPLE\nDBB06061990\nDAG1 SAMPLE ST";
const SECRETS: [&str; 7] = [
    PIN,
    BADGE,
    "zqxj",
    "T00000001",
    "AMPLE",
    "06061990",
    "1990-06",
];

/// The first three items are ordinary. The cashier voids `SOAP` and discounts `VASE`, and customers return `SHIRT`.
pub const ITEMS: [&str; 14] = [
    "BREAD",
    "COLA",
    "TOWELS",
    "SOAP",
    "VASE",
    "SHIRT",
    "WINE",
    "BANANAS",
    "FLOWERS",
    "PHONE",
    "GIFT",
    "AVOCADO",
    "SWEATER-M",
    "SWEATER-L",
];
/// The avocado's code, which is also a plausible amount.
pub const PLU: &str = "4046";
const PROMOTIONS: &str = "schema = 1
promotion = [{ id = 'c', name = 'Coupon', total_amount_off = '1.00', coupon = 'SAVE-1' }]";

pub fn barcode(item: &str) -> String {
    if item == "AVOCADO" {
        return PLU.to_owned();
    }

    let digits = 400_638_133_300 + ITEMS.iter().position(|id| *id == item).unwrap() as u64;
    format!("{digits}{}", Gtin::check_digit(digits))
}

pub fn records() -> Vec<Record> {
    let items = (1..).zip(ITEMS).map(|(n, id)| {
        let mut item = fixtures::item(id, 237 * n, if n < 8 { "standard" } else { "none" });
        item.codes = vec![ItemCode::parse(&barcode(id)).unwrap()];
        item.selling.open_price = id == "FLOWERS";
        item.selling.ask_serial = id == "PHONE";
        item.selling.gift_card = id == "GIFT";
        if id == "AVOCADO" {
            item.codes = vec![ItemCode::parse_plu(PLU).unwrap()];
        }
        item.selling.variant = id.strip_prefix("SWEATER-").map(|size| {
            Box::new(catalog::Variant {
                product: "sweater".into(),
                name: "sweater".to_owned(),
                options: vec![("Size".to_owned(), size.to_owned())],
                position: n as u32,
            })
        });
        Record::Item(item)
    });

    let department = Record::Department(catalog::Department {
        id: "all".into(),
        name: "Goods".to_owned(),
    });
    let mut cashier = fixtures::employee("7", "Kim", Role::Manager);
    if let Record::Employee(employee) = &mut cashier {
        PIN.clone_into(&mut employee.pin_hash);
    }
    Vec::from_iter(
        items
            .chain(Record::promotions(PROMOTIONS).unwrap())
            .chain([cashier, department]),
    )
}

pub fn check_secrets(place: &str, text: &str) -> Result<()> {
    for secret in SECRETS {
        ensure!(!text.contains(secret), "{secret} is in the {place}");
    }
    Ok(())
}
