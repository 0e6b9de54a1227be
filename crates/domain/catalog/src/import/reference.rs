//! Imports item, department and recall rows.

use i18n::{Note, row};
use itertools::Itertools;
use money::{Money, Rate, Unit, UnitPrice};

use super::selling::selling;
use super::text::has_three_decimals;
use super::units::parse_unit;
use super::words::{display_name, format_package_size, slugify};
use super::{ImportProblem, Problems, RowPatch, SeenKeys, both};
use crate::{
    CodeError, Department, DepartmentId, Item, ItemCode, ItemId, Recall, Record, SellingOptions,
    TaxCategory,
};

/// The tax category for items that do not specify one.
pub(super) const NO_TAX: &str = "none";

/// Returns the records for an item row. If this is the first row to mention the item's department or tax,
/// their records come before the item's.
pub(super) fn item(cells: &RowPatch, seen: &mut SeenKeys) -> Result<Vec<Record>, Problems> {
    let named = both(
        item_number(cells),
        both(department_named(cells, "department"), description(cells)),
    );
    let details = both(cells.text("brand"), both(cells.text("tax"), age_min(cells)));
    let sold = selling(cells).and_then(|selling| {
        let priced = priced(cells, selling.open_price)?;
        let floor = floor(cells, priced.price.ceiling)?;
        if selling.gift_card && priced.sold_by.is_measured() {
            return cells.refuse("gift_card", row::MEASURED_GIFT_CARD);
        }
        if selling.is_deposit && (priced.sold_by.is_measured() || priced.deposit.is_some()) {
            return cells.refuse("is_deposit", row::MEASURED_DEPOSIT);
        }
        Ok((priced, SellingOptions { floor, ..selling }))
    });
    let ((own, (department, description)), ((brand, (tax, age_min)), (priced, selling))) =
        both(named, both(details, sold))?;
    let tax = match slugify(tax).as_str() {
        "" => NO_TAX.into(),
        tax => tax.into(),
    };
    let item = Item {
        id: ItemId::from(own),
        description,
        department: department.id.clone(),
        brand: Some(brand.to_owned()).filter(|brand| !brand.is_empty()),
        sold_by: priced.sold_by,
        price: priced.price.ceiling,
        tax,
        age_min,
        deposit: priced.deposit,
        codes: priced.codes.iter().map(|(_, code)| code.clone()).collect(),
        selling,
        archived: false,
        price_excess: priced.price.excess,
    };
    if !item.has_valid_price() {
        return cells.refuse("price", row::FRACTIONAL_PRICE);
    }
    let mut keys = vec![("item_id", ItemCode::internal(own).key())];
    for (field, code) in &priced.codes {
        keys.push((field, code.key()));
    }
    seen.insert_unique(cells, &keys)?;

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
    Ok(records)
}

/// Returns whether `text` is a valid item number. Any characters are allowed, because a scan is first looked
/// up verbatim.
pub(super) fn is_item_number(text: &str) -> bool {
    (1..=crate::code::INTERNAL_CHARS_MAX).contains(&crate::number_in(text).chars().count())
        && !is_rounded(text)
}

/// Returns whether a spreadsheet has turned a long number into something like `4.00638E+12`.
pub(super) fn is_rounded(text: &str) -> bool {
    text.to_uppercase().contains("E+") && text.replace(',', ".").parse::<f64>().is_ok()
}

fn item_number(cells: &RowPatch) -> Result<&str, ImportProblem> {
    match cells.required_text("item_id")? {
        text if is_item_number(text) => Ok(text),
        text if is_rounded(text) => cells.refuse("item_id", row::ROUNDED),
        _ => cells.refuse("item_id", row::WRITE_ITEM_NUMBER),
    }
}

/// Parses a code in its stored form, in which `i:` marks an internal code.
pub(super) fn parse_code(text: &str) -> Result<ItemCode, CodeError> {
    match text.strip_prefix("i:").filter(|own| is_item_number(own)) {
        Some(own) => Ok(ItemCode::internal(own)),
        None => ItemCode::parse(text),
    }
}

/// The codes and amounts of a row, which are validated together.
struct PricedFields {
    codes: Vec<(&'static str, ItemCode)>,
    price: UnitPrice,
    sold_by: Unit,
    deposit: Option<Money>,
}

fn priced(cells: &RowPatch, open_price: bool) -> Result<PricedFields, Problems> {
    let costs = both(price(cells), deposit(cells));
    let (codes, ((field, price, sold_by), deposit)) = both(codes(cells), costs)?;
    let is_embedded = |(_, code): &(_, ItemCode)| matches!(code, ItemCode::Embedded(_));
    if price.ceiling.is_zero() && !open_price && !codes.iter().any(is_embedded) {
        return cells.refuse(field, row::ZERO_PRICE);
    }
    if deposit.is_some() && sold_by.is_measured() {
        return cells.refuse("deposit", row::WEIGHED_WITH_DEPOSIT);
    }
    Ok(PricedFields {
        codes,
        price,
        sold_by,
        deposit,
    })
}

/// Reads the item's minimum price.
fn floor(cells: &RowPatch, price: Money) -> Result<Option<Money>, Problems> {
    let text = cells.text("floor")?;
    match Money::parse(text, cells.currency) {
        _ if text.is_empty() => Ok(None),
        Ok(floor) if floor.minor() > 0 && floor <= price => Ok(Some(floor)),
        _ => cells.refuse("floor", row::WRITE_FLOOR),
    }
}

fn department_named(cells: &RowPatch, field: &str) -> Result<Department, ImportProblem> {
    let (id, name) = id_and_name(cells, field)?;
    Ok(Department {
        id: DepartmentId(id),
        name,
    })
}

/// Derives an id and a display name from a cell.
pub(super) fn id_and_name(
    cells: &RowPatch,
    field: &str,
) -> Result<(String, String), ImportProblem> {
    let text = cells.required_text(field)?;
    let id = slugify(text);
    if id.is_empty() {
        return cells.refuse(field, row::NO_LETTER);
    }
    Ok((id, display_name(text)))
}

/// Returns the row's description, or builds one from the product type, brand and size.
fn description(cells: &RowPatch) -> Result<String, ImportProblem> {
    let stated = cells.text("description")?;
    if !stated.is_empty() {
        return Ok(stated.to_owned());
    }
    let base_name = match cells.text("product_type")? {
        "" => {
            let department = cells.text("department")?;
            let id = cells.text("item_id")?;
            format!("{} {id}", display_name(department))
        }
        product_type => display_name(product_type),
    };
    let parts = [
        base_name,
        display_name(cells.text("brand")?),
        format_package_size(cells.text("package_size")?),
    ];
    Ok(parts.iter().filter(|part| !part.is_empty()).join(", "))
}

/// Returns every code in the row, with the column it came from.
fn codes(cells: &RowPatch) -> Result<Vec<(&'static str, ItemCode)>, Problems> {
    let mut problems = Problems::default();
    let mut codes = Vec::new();
    for field in ["gtin", "plu", "codes"] {
        let parse = if field == "plu" {
            ItemCode::parse_plu
        } else {
            parse_code
        };
        let texts = cells
            .get(field)
            .split(';')
            .map(str::trim)
            .filter(|text| !text.is_empty());
        let parsed: Result<Vec<_>, _> = texts.map(parse).collect();
        let parsed = parsed.map_err(|error| cells.field_problem(field, code_error_hint(&error)));

        for code in problems.check(parsed) {
            if !codes.iter().any(|(_, known)| *known == code) {
                codes.push((field, code));
            }
        }
    }

    problems.finish()?;
    Ok(codes)
}

/// Explains how to fix an invalid code in a file. The error's own message is for cashiers and says to scan
/// again.
fn code_error_hint(error: &CodeError) -> Note {
    match error {
        CodeError::WrongCheckDigit { text, expected } => {
            row::WrongCheckDigit { text, expected }.note()
        }
        CodeError::NotAPlu(_) => row::NOT_A_PLU.note(),
        CodeError::NotACode(text) if is_rounded(text) => row::ROUNDED.note(),
        _ => row::WRITE_CODES.note(),
    }
}

/// Returns the name of the price column, the price, and the unit that the price refers to.
fn price(cells: &RowPatch) -> Result<(&'static str, UnitPrice, Unit), ImportProblem> {
    let stated = match cells.text("sold_by")? {
        "" => None,
        text if let Some(unit) = parse_unit(text) => Some(unit),
        _ => {
            return cells.refuse("sold_by", row::WRITE_UNIT);
        }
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
            return cells.refuse(field, row::TWO_PRICES);
        }
    }
    let Some((field, sold_by)) = found else {
        return cells.refuse("price", row::NO_PRICE);
    };
    if stated.is_some_and(|stated| stated != sold_by) {
        let message = row::OtherUnit {
            field,
            column: "sold_by",
        }
        .note();
        return cells.refuse("sold_by", message);
    }
    Ok((field, unit_price(cells, field, sold_by)?, sold_by))
}

/// Parses a non-negative price, which may include a fraction of a minor unit.
fn unit_price(cells: &RowPatch, field: &str, sold_by: Unit) -> Result<UnitPrice, ImportProblem> {
    let text = cells.get(field).replace(',', ".");
    let Some(price) = UnitPrice::parse(&text, cells.currency)
        .ok()
        .filter(|it| it.is_fractional())
    else {
        return amount(cells, field).map(UnitPrice::from);
    };
    // A liter of fuel costs 1.759, but a sofa costs 1,759.
    if has_three_decimals(&text) && !sold_by.is_measured() {
        return cells.refuse(field, row::AMBIGUOUS_PRICE);
    }
    Ok(price)
}

/// Parses a non-negative amount.
fn amount(cells: &RowPatch, field: &str) -> Result<Money, ImportProblem> {
    let wrong = |_| {
        let message = row::WriteAmount {
            currency: cells.currency,
        }
        .note();
        cells.field_problem(field, message)
    };
    let amount = Money::parse(cells.text(field)?, cells.currency).map_err(wrong)?;
    if has_three_decimals(cells.get(field)) && cells.currency.minor_digits() < 3 {
        return cells.refuse(field, row::AMBIGUOUS_AMOUNT);
    }
    if amount.is_negative() {
        return cells.refuse(field, row::NEGATIVE);
    }
    Ok(amount)
}

fn age_min(cells: &RowPatch) -> Result<Option<u8>, ImportProblem> {
    let text = cells.text("age_min")?;
    match text.strip_suffix('+').unwrap_or(text) {
        "" | "0" => Ok(None),
        text if let Ok(age @ 1..=99) = text.parse() => Ok(Some(age)),
        _ => cells.refuse("age_min", row::WRITE_AGE),
    }
}

fn deposit(cells: &RowPatch) -> Result<Option<Money>, ImportProblem> {
    if cells.text("deposit")?.is_empty() {
        return Ok(None);
    }
    let deposit = amount(cells, "deposit")?;
    Ok((!deposit.is_zero()).then_some(deposit))
}

pub(super) fn department(cells: &RowPatch, seen: &mut SeenKeys) -> Result<Vec<Record>, Problems> {
    let field = "department_id";
    let (mut department, name) = both(department_named(cells, field), cells.text("name"))?;
    if !name.is_empty() {
        department.name = name.to_owned();
    }
    seen.insert_unique(cells, &[(field, department.id.0.clone())])?;
    Ok(vec![Record::Department(department)])
}

/// Reads a recall row, which names an item and its lots. `*` means all lots. The lots are added to any that
/// are already recalled. An empty `recalled_lots` cell cancels the item's recall.
pub(super) fn recall(
    cells: &RowPatch,
    existing: Option<Recall>,
    seen: &mut SeenKeys,
) -> Result<Recall, Problems> {
    let field = "recalled_lots";
    let (id, reason) = both(item_number(cells), cells.text("reason"))?;
    if !cells.has_field(field) {
        return cells.refuse(field, row::WRITE_LOTS);
    }
    let text = cells.get(field);
    let before = if text.is_empty() {
        None
    } else {
        seen.recalls.get(id).cloned().or(existing)
    };
    let mut recall = before.unwrap_or_else(|| Recall::lifted(id.into()));
    recall.reason = reason.to_owned();

    // A comma may be part of a lot number or may separate two lot numbers, so recall the lots under both
    // interpretations.
    for lot in text.split(';').chain(text.split([';', ','])).map(str::trim) {
        recall.all_lots |= lot == "*";
        if !matches!(lot, "" | "*") && !recall.lots.iter().any(|known| known == lot) {
            recall.lots.push(lot.to_owned());
        }
        if recall.lots.len() > Recall::LOTS_MAX {
            return cells.refuse(field, row::TOO_MANY_LOTS);
        }
    }

    seen.recalls.insert(id.to_owned(), recall.clone());
    Ok(recall)
}
