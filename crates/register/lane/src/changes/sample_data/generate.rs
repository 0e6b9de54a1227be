//! Builds the sample records for a country and a language.

use std::collections::BTreeMap;

use catalog::{
    Country, Customer, Department, DepartmentId, Item, ItemCode, Language, Record, SellingOptions,
    StoreTag, TaxCategory, TaxId,
};
use money::{Money, Rate, Unit};

use crate::changes::setup::NO_TAX;
use crate::store::sample_marker::MARKER;

/// The items, with their prices in US cents per piece or per kilogram. `-` stands for an empty cell.
const ITEMS: &str = include_str!("items.tsv");
/// The names of the departments, offers and customers.
const NAMES: &str = include_str!("names.tsv");

const DEPARTMENTS: [&str; 6] = [
    "produce",
    "bakery",
    "dairy",
    "pantry",
    "drinks",
    "household",
];
/// Each offer's group of items, and its terms. No offer has an amount, so they work in any currency.
const OFFERS: [(&str, &str); 4] = [
    ("avocado", "cheapest = { of = 3 }"),
    ("yogurt", "steps = [{ units = 4, percent_off = 20 }]"),
    ("wine", "steps = [{ units = 6, percent_off = 10 }]"),
    (
        "bakery",
        "percent_off = 10\ntiers = [\"basic\", \"silver\", \"gold\"]",
    ),
];
const CUSTOMER_COUNT: u32 = 2;
const GRAMS_PER_POUND: i64 = 454;

/// Returns the sample departments, items, offers and customers. `taxes` are the store's tax categories.
pub fn records(
    tag: StoreTag,
    country: Country,
    language: Language,
    taxes: &[TaxCategory],
) -> Vec<Record> {
    let items = (1..).zip(rows(ITEMS));
    let items = items
        .filter_map(|(number, row)| item(item_id(tag, number), &row, country, language, taxes));
    (departments(language).map(Record::Department))
        .chain(items.map(Record::Item))
        .chain(customers(tag, language).map(Record::Customer))
        .chain(Record::promotions(&promotions(language)).expect("the sample offers are TOML"))
        .collect()
}

pub fn departments(language: Language) -> impl Iterator<Item = Department> {
    DEPARTMENTS.into_iter().map(move |key| Department {
        id: DepartmentId::from_name(name(key, language)),
        name: name(key, language).to_owned(),
    })
}

pub fn customers(tag: StoreTag, language: Language) -> impl Iterator<Item = Customer> {
    (1..=CUSTOMER_COUNT).map(move |number| Customer {
        name: name(&format!("customer-{number}"), language).to_owned(),
        ..Customer::new(tag.id(&format!("SAMPLE-C{number}")))
    })
}

/// Returns the ids that sample items can have.
pub fn item_ids(tag: StoreTag) -> impl Iterator<Item = catalog::ItemId> {
    (1..)
        .zip(rows(ITEMS))
        .map(move |(number, _)| item_id(tag, number))
}

fn item_id(tag: StoreTag, number: u32) -> catalog::ItemId {
    tag.id(&format!("SAMPLE-{number:02}"))
}

fn rows(table: &'static str) -> impl Iterator<Item = Vec<&'static str>> {
    table.lines().skip(1).map(|row| row.split('\t').collect())
}

fn name(key: &str, language: Language) -> &'static str {
    let row = rows(NAMES).find(|row| row[0] == key);
    row.map_or("", |row| row[1 + language as usize])
}

/// Builds an item. Returns `None` for alcohol in a country whose age limits are unknown.
fn item(
    id: catalog::ItemId,
    row: &[&str],
    country: Country,
    language: Language,
    taxes: &[TaxCategory],
) -> Option<Item> {
    let [department, plu, sold_by, cents, class, offer, names @ ..] = row else {
        return None;
    };

    let age_min = match *class {
        "beer" => Some(country.drinking_ages()?.beer_and_wine),
        "spirits" => Some(country.drinking_ages()?.spirits),
        _ => None,
    };

    let cents: i64 = cents.parse().ok()?;
    let (sold_by, cents) = match (*sold_by, country.weight_unit()) {
        ("each", _) => (Unit::Each, cents),
        (_, Unit::Pound) => (Unit::Pound, cents * GRAMS_PER_POUND / 10_000 * 10 + 9),
        (_, unit) => (unit, cents),
    };

    Some(Item {
        id,
        description: names[language as usize].to_owned(),
        department: DepartmentId::from_name(name(department, language)),
        brand: None,
        sold_by,
        price: local_price(cents, country),
        tax: tax_of(class, country, taxes),
        age_min,
        deposit: None,
        codes: ItemCode::parse_plu(plu).into_iter().collect(),
        selling: SellingOptions {
            attributes: BTreeMap::from([(MARKER.to_owned(), (*offer).to_owned())]).into(),
            ..SellingOptions::default()
        },
        archived: false,
        price_excess: 0,
    })
}

/// Returns a price of the right order of magnitude in the country's currency. Where the currency's unit is
/// small, the price is rounded up to a tenth of a dollar's worth, so that it has no fraction.
fn local_price(cents: i64, country: Country) -> Money {
    let dollar_minor = country.currency.approx_minor_for_usd(1);
    let has_small_unit = dollar_minor > 10_i64.pow(country.currency.minor_digits());
    let cents = if has_small_unit {
        (cents + 9) / 10 * 10
    } else {
        cents
    };
    Money::from_minor((cents * dollar_minor / 100).max(1), country.currency)
}

/// Returns the tax category for a class of items. Food has the standard rate unless it is known to have another.
fn tax_of(class: &str, country: Country, taxes: &[TaxCategory]) -> TaxId {
    let rate = match (class, country.vat()) {
        ("staple", Some(vat)) => Some(vat.staples),
        ("grocery", Some(vat)) => Some(vat.groceries),
        ("staple" | "grocery", None) if country.adds_sales_tax() => Some(Rate::ZERO),
        _ => None,
    };
    if rate == Some(Rate::ZERO) {
        return NO_TAX.into();
    }
    let tax = taxes.iter().find(|tax| Some(tax.rate) == rate);
    tax.map_or_else(|| TaxId::STANDARD.into(), |tax| tax.id.clone())
}

/// Returns the promotion file. Every offer selects its items by the marker alone.
fn promotions(language: Language) -> String {
    let offers = OFFERS.map(|(group, terms)| {
        let name = name(&format!("offer-{group}"), language);
        format!(
            "\n[[promotion]]\nid = \"sample-{group}\"\nname = \"{name}\"\n{terms}\n\
             attributes = {{ {MARKER} = [\"{group}\"] }}\n"
        )
    });
    format!("schema = 1\n{}", offers.concat())
}

#[cfg(test)]
mod tests {
    use promotions::{CompiledBook, PromotionFile};

    use super::*;
    use crate::changes::setup::new_taxes;

    fn sample(code: &str, language: Language) -> (Vec<Item>, Vec<TaxCategory>) {
        let country = Country::find(code).unwrap();
        let rates = country
            .vat()
            .map_or(vec![Rate::from_percent(8)], |vat| vat.rates);
        let taxes = new_taxes(&rates, true, language.into());
        let mut items = Vec::new();
        for record in records(StoreTag::new(1), country, language, &taxes) {
            assert!(record.validate().is_ok(), "{code}: {record:?}");
            match record {
                Record::Item(item) => items.push(item),
                Record::Promotion(offer) => {
                    let file = PromotionFile::parse(&::promotions::assemble(&[offer])).unwrap();
                    CompiledBook::compile(&file, country.currency).unwrap();
                }
                _ => {}
            }
        }
        (items, taxes)
    }

    #[test]
    fn sample_data_fits_the_country() {
        let check = |code: &str, language: Language, expected: &str| {
            let (items, taxes) = sample(code, language);
            let beer = items.iter().find(|item| item.age_min.is_some());
            let described = items.first().into_iter().chain(beer).map(|item| {
                let rate = taxes.iter().find(|tax| tax.id == item.tax).unwrap().rate;
                let price = api::format_unit_price(
                    item.exact_price(),
                    item.sold_by,
                    catalog::Locale::default(),
                );
                format!("{} {price} {rate} {:?}", item.description, item.age_min)
            });
            assert_eq!(described.collect::<Vec<_>>().join("; "), expected);
        };
        check(
            "DE",
            Language::German,
            "Bananen 1.79 /kg 7% None; Bier, Pils 1.59 19% Some(16)",
        );
        check(
            "US",
            Language::English,
            "Bananas 0.89 /lb 0% None; Beer, lager 1.59 8% Some(21)",
        );
        check(
            "FR",
            Language::French,
            "Bananes 1.79 /kg 5.5% None; Bière blonde 1.59 20% Some(18)",
        );
        check(
            "MX",
            Language::Spanish,
            "Plátanos 18.00 /kg 0% None; Cerveza rubia 16.00 16% Some(18)",
        );
        check("JP", Language::English, "Bananas 180 /kg 8% None");
        check(
            "DK",
            Language::English,
            "Bananas 18.00 /kg 25% None; Beer, lager 16.00 25% Some(18)",
        );
        check("SA", Language::English, "Bananas 18.00 /kg 8% None");
    }

    #[test]
    fn sample_data_is_valid_in_every_country_and_language() {
        for (country, language) in Country::all().zip(Language::ALL.into_iter().cycle()) {
            let (items, _) = sample(country.code, language);
            if country.drinking_ages().is_some() {
                assert_eq!(items.len(), item_ids(StoreTag::new(1)).count());
            }
        }
    }
}
