//! Rows that are items, departments and recalls.

use money::{Currency, Money, Rate, Unit};

use super::RowPatch;
use super::selling::selling;
use super::units::unit_named;
use super::words::{nice, size, slug};
use super::{ImportProblem, Problems, Seen, both};
use crate::{
    BookVersion, CodeError, Department, DepartmentId, Item, ItemCode, ItemId, Recall, Record,
    Selling, TaxCategory, TaxId,
};

/// The tax of items for which no tax is stated.
pub(super) const NO_TAX: &str = "none";

/// An item, after its department and tax where it is the first in the file to name them.
pub(super) fn item(
    cells: &RowPatch,
    currency: Currency,
    seen: &mut Seen,
) -> Result<Vec<Record>, Problems> {
    let named = both(
        own_number(cells),
        both(department_named(cells), description(cells)),
    );
    let told = both(cells.text("brand"), both(cells.text("tax"), age_min(cells)));
    let sold = selling(cells).and_then(|selling| {
        let priced = priced(cells, selling.open_price, currency)?;
        let floor = floor(cells, priced.price, currency)?;
        if selling.gift_card && priced.sold_by.is_measured() {
            let why = "a gift card is sold by the piece";
            return Err(cells.problem("gift_card", why).into());
        }
        if selling.is_deposit && (priced.sold_by.is_measured() || priced.deposit.is_some()) {
            let why = "a deposit is sold by the piece, and has none itself";
            return Err(cells.problem("is_deposit", why).into());
        }
        Ok((priced, Selling { floor, ..selling }))
    });
    let ((own, (department, description)), ((brand, (tax, age_min)), (priced, selling))) =
        both(named, both(told, sold))?;
    let tax = match slug(tax) {
        none if none.is_empty() => TaxId::from(NO_TAX),
        tax => TaxId(tax),
    };
    let Priced {
        codes,
        price,
        sold_by,
        deposit,
    } = priced;
    let item = Item {
        id: ItemId::from(own),
        description,
        department: department.id.clone(),
        brand: Some(brand.to_owned()).filter(|brand| !brand.is_empty()),
        sold_by,
        price,
        earlier_prices: Vec::new(),
        price_since: BookVersion::default(),
        tax,
        age_min,
        deposit,
        codes: codes.iter().map(|(_, code)| code.clone()).collect(),
        selling,
    };
    let mut keys = vec![("item_id", ItemCode::Internal(own.to_owned()).key())];
    keys.extend(codes.iter().map(|(field, code)| (*field, code.key())));
    seen.note(cells, &keys)?;
    Ok(with_what_it_names(item, department, seen))
}

/// An item's own number may have any letters: a scan is first looked up exactly as it is.
pub(super) fn is_item_number(text: &str) -> bool {
    (1..=crate::code::INTERNAL_CHARS_MAX).contains(&text.chars().count()) && !is_rounded(text)
}

/// Whether a spreadsheet has written a long number as `4.00638E+12`.
fn is_rounded(text: &str) -> bool {
    text.to_uppercase().contains("E+") && text.replace(',', ".").parse::<f64>().is_ok()
}

const ROUNDED: &str =
    "a spreadsheet has rounded this number: format the column as text and export it again";

fn own_number(cells: &RowPatch) -> Result<&str, ImportProblem> {
    match cells.needed("item_id")? {
        text if is_item_number(text) => Ok(text),
        text if is_rounded(text) => Err(cells.problem("item_id", ROUNDED)),
        _ => Err(cells.problem("item_id", "write at most 48 characters")),
    }
}

/// A code as the store keeps it.
pub(super) fn any_code(text: &str) -> Result<ItemCode, CodeError> {
    match text.strip_prefix("i:").filter(|own| is_item_number(own)) {
        Some(own) => Ok(ItemCode::Internal(own.to_owned())),
        None => ItemCode::parse(text),
    }
}

/// The codes and amounts of a row, which must fit together.
struct Priced {
    codes: Vec<(&'static str, ItemCode)>,
    price: Money,
    sold_by: Unit,
    deposit: Option<Money>,
}

fn priced(cells: &RowPatch, open_price: bool, currency: Currency) -> Result<Priced, Problems> {
    let costs = both(price(cells, currency), deposit(cells, currency));
    let (codes, ((field, price, sold_by), deposit)) = both(codes(cells), costs)?;
    let is_embedded = |(_, code): &(_, ItemCode)| matches!(code, ItemCode::Embedded(_));
    if price.is_zero() && !open_price && !codes.iter().any(is_embedded) {
        let why = "a price of 0 would give it away; only items with an e: code or an open price may have it";
        return Err(cells.problem(field, why).into());
    }
    if deposit.is_some() && sold_by.is_measured() {
        let why = "what is sold by weight has no deposit per piece";
        return Err(cells.problem("deposit", why).into());
    }
    Ok(Priced {
        codes,
        price,
        sold_by,
        deposit,
    })
}

/// The least that the item may cost.
fn floor(cells: &RowPatch, price: Money, currency: Currency) -> Result<Option<Money>, Problems> {
    let floor = match cells.text("floor")? {
        "" => return Ok(None),
        text => Money::parse(text, currency).ok(),
    };
    let why = "write an amount such as 2.49, over zero and at most the price";
    let sound = floor.filter(|floor| !floor.is_zero() && !floor.is_negative() && *floor <= price);
    match sound {
        Some(floor) => Ok(Some(floor)),
        None => Err(cells.problem("floor", why).into()),
    }
}

fn with_what_it_names(item: Item, department: Department, seen: &mut Seen) -> Vec<Record> {
    let mut records = Vec::new();
    if item.tax.0 == NO_TAX && !seen.no_tax {
        seen.no_tax = true;
        records.push(Record::Tax(TaxCategory {
            id: item.tax.clone(),
            name: "No tax".to_owned(),
            rate: Rate::ZERO,
            included: false,
            parts: Vec::new(),
        }));
    }
    if seen.departments.insert(department.id.clone()) {
        records.push(Record::Department(department));
    }
    records.push(Record::Item(item));
    records
}

fn department_named(cells: &RowPatch) -> Result<Department, ImportProblem> {
    let text = cells.needed("department")?;
    named(text).ok_or_else(|| cells.problem("department", "it has no letter or digit"))
}

fn named(text: &str) -> Option<Department> {
    let id = slug(text);
    (!id.is_empty()).then(|| Department {
        id: DepartmentId(id),
        name: nice(text),
    })
}

/// The description, or one made of type, brand and size.
fn description(cells: &RowPatch) -> Result<String, ImportProblem> {
    let stated = cells.text("description")?;
    if !stated.is_empty() {
        return Ok(stated.to_owned());
    }
    let what = match cells.text("product_type")? {
        "" => {
            let (department, id) = (cells.text("department")?, cells.text("item_id")?);
            format!("{} {id}", nice(department))
        }
        product_type => nice(product_type),
    };
    let parts = [
        what,
        nice(cells.text("brand")?),
        size(cells.text("package_size")?),
    ];
    let filled: Vec<String> = parts.into_iter().filter(|part| !part.is_empty()).collect();
    Ok(filled.join(", "))
}

/// Every code of the row with its column.
fn codes(cells: &RowPatch) -> Result<Vec<(&'static str, ItemCode)>, Problems> {
    type Parse = fn(&str) -> Result<ItemCode, CodeError>;
    let columns: [(&'static str, Parse); 3] = [
        ("gtin", any_code),
        ("plu", ItemCode::parse_plu),
        ("codes", any_code),
    ];
    let mut codes: Result<Vec<(&'static str, ItemCode)>, Problems> = Ok(Vec::new());
    for (field, parse) in columns {
        let texts = cells
            .get(field)
            .split(';')
            .map(str::trim)
            .filter(|text| !text.is_empty());
        let parsed: Result<Vec<_>, ImportProblem> = texts
            .map(|text| {
                let code = parse(text).map_err(|e| cells.problem(field, advice(&e)))?;
                Ok((field, code))
            })
            .collect();
        codes = both(codes, parsed).map(|(mut known, more)| {
            for (field, code) in more {
                if !known.iter().any(|(_, other)| *other == code) {
                    known.push((field, code));
                }
            }
            known
        });
    }
    codes
}

/// What to do about a wrong code in a file; a cashier would be told to scan it again.
fn advice(error: &CodeError) -> String {
    match error {
        CodeError::WrongCheckDigit { text, expected } => {
            format!("the check digit of {text} does not match: it would be {expected}. If the label is so, write i:{text}")
        }
        CodeError::NotAPlu(_) => {
            "PLU codes run from 3000 to 4999, with an 8 or a 9 in front for some: write other short codes into the column codes".to_owned()
        }
        CodeError::NotACode(text) if is_rounded(text) => ROUNDED.to_owned(),
        _ => "write codes like 4006381333931, 4011, HAM-2 or e:12345, several divided by ;".to_owned(),
    }
}

/// The column with the price, the price, and the unit that it is for.
fn price(
    cells: &RowPatch,
    currency: Currency,
) -> Result<(&'static str, Money, Unit), ImportProblem> {
    let stated = match cells.text("sold_by")? {
        "" => None,
        text => Some(unit_named(text).ok_or_else(|| {
            cells.problem(
                "sold_by",
                "write each, kg, lb, m, l or h, and the price of one of them",
            )
        })?),
    };
    let mut found = None;
    for (field, unit) in [
        ("price", stated.unwrap_or(Unit::Each)),
        ("price_per_kg", Unit::Kilogram),
        ("price_per_lb", Unit::Pound),
    ] {
        if cells.text(field)?.is_empty() {
            continue;
        }
        if found.replace((field, unit)).is_some() {
            return Err(cells.problem(field, "there are two prices: leave one out"));
        }
    }
    let Some((field, sold_by)) = found else {
        return Err(cells.problem("price", "there is no price"));
    };
    if stated.is_some_and(|stated| stated != sold_by) {
        let message =
            format!("the price is in {field}: leave sold_by out, or write the price there");
        return Err(cells.problem("sold_by", message));
    }
    Ok((field, amount(cells, field, currency)?, sold_by))
}

/// An amount that is not negative.
fn amount(cells: &RowPatch, field: &str, currency: Currency) -> Result<Money, ImportProblem> {
    let wrong = |_| {
        let message = format!("write an amount such as 12.34, as {currency} has it");
        cells.problem(field, message)
    };
    let amount = Money::parse(cells.text(field)?, currency).map_err(wrong)?;
    let decimals = cells
        .get(field)
        .split_once('.')
        .map(|(_, decimals)| decimals.len());
    if decimals == Some(3) && currency.minor_digits() < 3 {
        return Err(cells.problem(
            field,
            "the point may mark thousands: write it without one, or with two decimals",
        ));
    }
    if amount.is_negative() {
        return Err(cells.problem(field, "it is below zero"));
    }
    Ok(amount)
}

fn age_min(cells: &RowPatch) -> Result<Option<u8>, ImportProblem> {
    match cells.text("age_min")? {
        "" | "0" => Ok(None),
        text => match text.parse() {
            Ok(age @ 1..=99) => Ok(Some(age)),
            _ => Err(cells.problem("age_min", "write whole years from 1 to 99, or nothing")),
        },
    }
}

fn deposit(cells: &RowPatch, currency: Currency) -> Result<Option<Money>, ImportProblem> {
    if cells.text("deposit")?.is_empty() {
        return Ok(None);
    }
    let deposit = amount(cells, "deposit", currency)?;
    Ok(Some(deposit).filter(|deposit| !deposit.is_zero()))
}

pub(super) fn department(cells: &RowPatch, seen: &mut Seen) -> Result<Vec<Record>, Problems> {
    let field = "department_id";
    let department = cells.needed(field).and_then(|text| {
        named(text).ok_or_else(|| cells.problem(field, "it has no letter or digit"))
    });
    let (mut department, name) = both(department, cells.text("name"))?;
    if !name.is_empty() {
        department.name = name.to_owned();
    }
    seen.note(cells, &[(field, department.id.0.clone())])?;
    Ok(vec![Record::Department(department)])
}

/// Goods that must not be sold: an item and its lots, or `*` for all of it. They are added to the lots that are
/// recalled already. Only an empty cell lifts the item's recall.
pub(super) fn recall(
    cells: &RowPatch,
    held: Option<Recall>,
    seen: &mut Seen,
) -> Result<Vec<Record>, Problems> {
    let field = "recalled_lots";
    let (id, reason) = both(own_number(cells), cells.text("reason"))?;
    if !cells.has(field) {
        return Err(cells.problem(field, "write the lots, or * for all").into());
    }
    let text = cells.get(field);
    let before = seen
        .recalls
        .get(id)
        .cloned()
        .or(held)
        .filter(|_| !text.is_empty());
    let (mut all_lots, mut lots) = before
        .map(|old| (old.all_lots, old.lots))
        .unwrap_or_default();
    // A comma may be part of a lot, or stand between two.
    for lot in text.split(';').chain(text.split([';', ','])).map(str::trim) {
        all_lots |= lot == "*";
        if !matches!(lot, "" | "*") && !lots.iter().any(|known| known == lot) {
            lots.push(lot.to_owned());
        }
        if lots.len() > Recall::LOTS_MAX {
            return Err(cells.problem(field, "recall all of it with *").into());
        }
    }
    let recall = Recall {
        item: ItemId::from(id),
        all_lots,
        lots,
        reason: reason.to_owned(),
    };
    seen.recalls.insert(id.to_owned(), recall.clone());
    Ok(vec![Record::Recall(recall)])
}
