//! Turns typed fields into items and tiles.
//!
//! Adding never replaces an item: a new item gets an unused number, and a code that already means something is
//! refused.

use std::collections::BTreeMap;

use catalog::{
    Attributes, Category, CategoryDefaults, CodeRules, Department, DepartmentId, Item, ItemCode,
    ItemId, NetQuantity, Record, RecordId, Reference, ScannedCode, ScannedItem, SellingOptions,
    Settings, StatedTerms,
};
use itertools::Itertools;
use model::{LocalTime, Pin, Reason, Refusal, truncate_text};
use money::{Currency, Money, Quantity, UnitCost, UnitPrice};

use crate::validation::Coupons;
use crate::{AdminRefusal, AdminState, DecisionSite, ItemFields, ItemFlag};

/// The key of the favorites among the tiles in the settings.
pub const FAVORITES: &str = "favorites";
/// The maximum number of tiles per department, and of favorites.
pub const TILES_MAX: usize = 96;

impl ItemFlag {
    pub fn of(self, options: &mut SellingOptions) -> &mut bool {
        match self {
            ItemFlag::OpenPrice => &mut options.open_price,
            ItemFlag::AskSerial => &mut options.ask_serial,
            ItemFlag::ByLot => &mut options.by_lot,
            ItemFlag::NotReturnable => &mut options.not_returnable,
            ItemFlag::Fee => &mut options.fee,
            ItemFlag::GiftCard => &mut options.gift_card,
        }
    }
}

/// Returns an item that has the default of every field, and no number yet.
pub fn blank_item(taxes: &[catalog::TaxCategory], currency: Currency) -> Item {
    let tax = catalog::default_tax(taxes);
    Item {
        tax: tax.as_deref().unwrap_or("none").into(),
        ..Item::blank("".into(), currency)
    }
}

/// Returns unused item numbers. They usually have seven or nine digits, which no barcode or PLU code has.
pub(crate) fn unused_ids(state: &dyn AdminState) -> impl Iterator<Item = ItemId> {
    let site = state.site();
    let coupons = Coupons::new(state);
    let numbers = (1..u64::MAX).map(move |count| match site {
        DecisionSite::Lane(lane) => format!("9{lane:02}{count:04}"),
        DecisionSite::HeadOffice { seed } => {
            format!("8{:08}", seed.wrapping_add(count) % 100_000_000)
        }
    });
    numbers
        .filter(move |number| holder(number, state).is_none() && !state.is_reserved_code(number))
        .filter(move |number| !coupons.contains(number))
        .map(move |number| (state as &dyn Reference).new_id(&number))
}

/// Returns whether a number looks like one that a lane has chosen. Every store counts through the same ones.
pub fn is_generated_number(number: &str) -> bool {
    let is_numeric = number.bytes().all(|it| it.is_ascii_digit());
    is_numeric && number.len() == 7 && number.starts_with('9')
}

/// Returns the changed or new item, preceded by any department or tax that it needs, and followed by its cost
/// and its tile.
pub(crate) fn save(
    id: Option<ItemId>,
    fields: &ItemFields,
    state: &dyn AdminState,
) -> Result<Vec<Record>, AdminRefusal> {
    let settings = state.settings();
    let is_new = id.is_none();
    let mut item = match id {
        Some(id) => {
            let numbered = || state.item(&(state as &dyn Reference).item_id(&id.0));
            state
                .item(&id)
                .or_else(numbered)
                .ok_or_else(|| unknown_code(&id.0))?
        }
        None => Item {
            id: new_id(fields, state)?,
            ..blank_item(&state.taxes(), settings.currency)
        },
    };
    set_fields(&mut item, fields)?;

    item.codes
        .retain(|code| !fields.remove_codes.contains(code));
    for text in fields.add_codes.iter().filter(|it| !it.trim().is_empty()) {
        let code = unused_code(text.trim(), &item, state)
            .map_err(|why| AdminRefusal::rule("codes", why))?;
        if !item.codes.contains(&code) {
            item.codes.push(code);
        }
    }

    let mut records = Vec::new();
    if is_new || fields.department.is_some() {
        let department = find_department(fields.department.as_deref().unwrap_or(""), state)?;
        item.department = department.id.clone();
        if state.department(&department.id).is_none() {
            records.push(Record::Department(department));
        }
    }
    if is_new {
        let stated = StatedTerms {
            tax: fields.tax.is_some(),
            age_min: fields.age_min.is_some(),
            ebt: CategoryDefaults::of(&item).ebt.is_some(),
        };
        settings
            .defaults_of(&item.category())
            .without(stated)
            .apply(&mut item);
    }
    if (is_new || fields.tax.is_some()) && state.tax(&item.tax).is_none() {
        // Head office may name a tax that only the stores define.
        let untaxed = sale::untaxed(settings.language);
        if untaxed.id == item.tax {
            records.push(Record::Tax(untaxed));
        } else if matches!(state.site(), DecisionSite::Lane(_)) {
            let tax = truncate_text(&item.tax.0);
            return Err(AdminRefusal::rule("tax", Refusal::TaxMissing { tax }));
        }
    }
    records.push(Record::Item(item.clone()));

    if let Some(text) = &fields.cost
        && !text.is_empty()
    {
        let cost = UnitCost::parse(text, settings.currency)
            .ok_or_else(|| AdminRefusal::invalid("cost", i18n::admin::BAD_COST.note()))?;
        records.push(cost_record(&item.id, cost));
    }

    // In a department that nobody has arranged, the item gets a tile by default.
    let arranged = settings.tiles.get(&item.department);
    if is_new && !item.has_barcode() && arranged.is_some_and(|it| it.len() < TILES_MAX) {
        let mut settings = settings.as_ref().clone();
        settings
            .tiles
            .entry(item.department)
            .or_default()
            .push(item.id);
        records.push(Record::Settings(settings));
    }
    Ok(records)
}

/// Returns the records of several changed items, no two of which have the same code.
pub(crate) fn save_all(
    edits: &[(ItemId, ItemFields)],
    state: &dyn AdminState,
) -> Result<Vec<Record>, AdminRefusal> {
    let mut holders = BTreeMap::<ItemCode, Item>::new();
    let mut save_one = |id: &ItemId, fields| {
        let records = save(Some(id.clone()), fields, state)?;
        for record in &records {
            let Record::Item(item) = record else { continue };
            check_item(item)?;

            for code in &item.codes {
                if let Some(other) = holders.insert(code.clone(), item.clone()) {
                    return Err(AdminRefusal::rule(
                        "codes",
                        in_use(&code.to_printed(), other),
                    ));
                }
            }
        }
        Ok(records)
    };

    let saved = edits
        .iter()
        .map(|(id, fields)| save_one(id, fields).map_err(|refusal| refusal.in_item(id)));
    saved.flatten_ok().collect()
}

pub(crate) fn cost_record(item: &ItemId, cost: UnitCost) -> Record {
    Record::Stock {
        item: item.clone(),
        milli: None,
        cost: Some(cost),
    }
}

fn new_id(fields: &ItemFields, state: &dyn AdminState) -> Result<ItemId, AdminRefusal> {
    let Some(number) = fields.number.as_ref().filter(|it| !it.0.is_empty()) else {
        return Ok(unused_ids(state).next().expect("a catalog is finite"));
    };
    match holder(number.number(), state) {
        Some(other) => Err(AdminRefusal::rule("number", in_use(&number.0, other))),
        None => Ok((state as &dyn Reference).new_id(number.number())),
    }
}

/// Sets the fields that do not depend on other records.
fn set_fields(item: &mut Item, fields: &ItemFields) -> Result<(), AdminRefusal> {
    let currency = item.price.currency();
    if let Some(text) = &fields.description {
        item.description = single_line("description", text)?.unwrap_or_default();
    }
    if let Some(text) = &fields.brand {
        item.brand = single_line("brand", text)?;
    }
    if let Some(text) = &fields.price {
        item.set_price(UnitPrice::parse(text, currency).map_err(|_| bad_price(currency))?);
    }
    if let Some(text) = &fields.deposit {
        item.deposit = optional_amount("deposit", text, currency)?;
    }
    if let Some(tax) = &fields.tax {
        item.tax = tax.clone();
    }
    if let Some(years) = fields.age_min {
        item.age_min = (years > 0).then_some(years);
    }
    item.sold_by = fields.sold_by.unwrap_or(item.sold_by);
    item.archived = fields.archived.unwrap_or(item.archived);

    let options = &mut item.selling;
    if let Some(text) = &fields.subcategory {
        options.subcategory =
            single_line("subcategory", text)?.and_then(|it| Category::subcategory(&it));
    }
    if let Some(text) = &fields.net_quantity {
        options.net_quantity = NetQuantity::parse(text);
        if options.net_quantity.is_none() && !text.trim().is_empty() {
            return Err(AdminRefusal::invalid(
                "net_quantity",
                i18n::admin::BAD_NET_QUANTITY.note(),
            ));
        }
    }
    if let Some(text) = &fields.supplier {
        options.supplier = single_line("supplier", text)?;
    }
    if let Some(text) = &fields.supplier_code {
        options.supplier_code = single_line("supplier_code", text)?;
    }
    if let Some(text) = &fields.case_size {
        let refusal = |_| AdminRefusal::invalid("case_size", i18n::row::WRITE_CASE_SIZE.note());
        options.case_size = catalog::Supplier::parse_case_size(text).map_err(refusal)?;
    }
    if let Some(text) = &fields.floor {
        options.floor = optional_amount("floor", text, currency)?;
    }
    if let Some(text) = &fields.min_stock {
        options.min_stock_milli = match text.trim() {
            "" => None,
            "0" => Some(0),
            text => Some(
                Quantity::parse(text, item.sold_by)
                    .map_err(|why| AdminRefusal::rule("min_stock", Refusal::bad_quantity(why)))?
                    .milli(),
            ),
        };
    }
    if let Some(text) = &fields.attributes {
        let refusal = || AdminRefusal::invalid("attributes", i18n::admin::BAD_ATTRIBUTES.note());
        options.attributes = Attributes::parse(text).ok_or_else(refusal)?;
    }
    options.tare_grams = fields.tare_grams.map_or(options.tare_grams, i64::from);
    for (flag, is_set) in &fields.flags {
        *flag.of(options) = *is_set;
    }
    options.fee |= options.is_deposit;
    Ok(())
}

/// Checks that an item's name, price and unit suit the way in which it is sold.
pub fn check_item(item: &Item) -> Result<(), AdminRefusal> {
    if item.description.is_empty() {
        return Err(AdminRefusal::rule("description", Refusal::ItemNameNeeded));
    }

    let options = &item.selling;
    let is_labeled = item
        .codes
        .iter()
        .any(|it| matches!(it, ItemCode::Embedded(_)));
    let lowest_minor = i64::from(!options.open_price && !is_labeled);
    if item.price.minor() < lowest_minor || !item.has_valid_price() {
        return Err(bad_price(item.price.currency()));
    }
    if let Some(price) = options.floor
        && price.minor() > item.price.minor()
    {
        return Err(AdminRefusal::invalid(
            "price",
            i18n::admin::BelowFloor { price }.note(),
        ));
    }

    let needs_pieces =
        options.gift_card || options.is_deposit || options.ask_serial || item.deposit.is_some();
    if needs_pieces && item.sold_by.is_measured() {
        return Err(AdminRefusal::invalid(
            "sold_by",
            i18n::admin::NEEDS_PIECES.note(),
        ));
    }
    Ok(())
}

fn bad_price(currency: Currency) -> AdminRefusal {
    let example = Money::from_minor(349, currency);
    AdminRefusal::invalid("price", i18n::admin::BadPrice { example }.note())
}

/// Parses an amount for which an empty text and zero both mean none.
fn optional_amount(
    field: &str,
    text: &str,
    currency: Currency,
) -> Result<Option<Money>, AdminRefusal> {
    if text.is_empty() {
        return Ok(None);
    }
    let reason = match Money::parse(text, currency) {
        Ok(amount) if amount.is_negative() => Reason::Negative(amount),
        Ok(amount) => return Ok((!amount.is_zero()).then_some(amount)),
        Err(error) => error.into(),
    };
    Err(AdminRefusal::rule(field, Refusal::bad_amount(reason)))
}

/// Collapses white space, removes control characters and limits the length. Returns `None` if nothing is left.
pub(crate) fn single_line(field: &str, text: &str) -> Result<Option<String>, AdminRefusal> {
    if catalog::contains_card_data(text) {
        return Err(AdminRefusal::rule(field, Refusal::CardData));
    }

    let words = text.split_whitespace().join(" ");
    let line = truncate_text(&words.replace(char::is_control, ""));
    Ok((!line.is_empty()).then_some(line))
}

/// Returns the department with this id or name, or a new one with this name.
fn find_department(text: &str, state: &dyn AdminState) -> Result<Department, AdminRefusal> {
    let wanted = match single_line("department", text)? {
        Some(name) if name != DepartmentId::OTHER => Department {
            id: DepartmentId::from_name(&name),
            name,
        },
        _ => Department {
            id: DepartmentId::OTHER.into(),
            name: i18n::store::OTHER_ITEMS
                .localize(state.settings().language)
                .to_owned(),
        },
    };

    let records: &dyn Reference = state;
    let known = records
        .department_named(text)
        .or_else(|| records.department_named(&wanted.name))
        .or_else(|| state.department(&wanted.id));
    Ok(known.unwrap_or(wanted))
}

/// Reads a code as a register would. A scale label is reduced to the item number within it.
pub fn parse_scan(
    text: &str,
    may_be_label: bool,
    settings: &Settings,
    now: LocalTime,
) -> Result<ScannedItem, Refusal> {
    let rules = CodeRules {
        layouts: if may_be_label {
            &settings.embedded_codes
        } else {
            &[]
        },
        currency: settings.currency,
        this_year: now.year(),
    };

    match ScannedCode::parse(text, &rules) {
        Ok(ScannedCode::Item(scanned)) => Ok(*scanned),
        Ok(ScannedCode::Coupon(_)) => Err(Refusal::NotAnItemCode),
        Err(error) => Err(Refusal::BadCode {
            scanned: truncate_text(text),
            reason: Box::new(error.into()),
        }),
    }
}

/// Returns the item with this number, barcode, PLU code, GS1 code or scale label, and the data in the code.
pub fn look_up(
    text: &str,
    records: &dyn Reference,
    now: LocalTime,
) -> Option<(Item, Option<ScannedItem>)> {
    if let Some(item) = records.item_by_code(&ItemCode::internal(text)) {
        return Some((item, None));
    }

    // As at a register, an item's own barcode takes precedence over a scale label.
    [false, true].into_iter().find_map(|is_label| {
        let scanned = parse_scan(text, is_label, &records.settings(), now).ok()?;
        Some((records.item_by_code(&scanned.code)?, Some(scanned)))
    })
}

/// Returns the item that scanning `text` would sell.
pub(crate) fn holder(text: &str, state: &dyn AdminState) -> Option<Item> {
    let scanned = look_up(text, state, state.now()).map(|(item, _)| item);
    scanned.or_else(|| state.item_by_code(&ItemCode::parse(text).ok()?))
}

/// Returns whether a code identifies a person, a balance or a sale, and so must stay out of the catalog.
pub(crate) fn is_reserved(text: &str, state: &dyn AdminState) -> bool {
    text == model::CUSTOM_AMOUNT_ID
        || Pin(text.to_owned()).is_badge()
        || model::is_suspend_ticket(text)
        || state.is_reserved_code(text)
}

fn unused_code(text: &str, item: &Item, state: &dyn AdminState) -> Result<ItemCode, Refusal> {
    if catalog::code_contains_card_data(text) {
        return Err(Refusal::CardData);
    }
    if let Some(other) = holder(text, state)
        && other.id != item.id
    {
        return Err(in_use(text, other));
    }

    if is_reserved(text, state) {
        return Err(Refusal::NotAnItemCode);
    }
    match parse_scan(
        text,
        item.sold_by.is_weight(),
        &state.settings(),
        state.now(),
    ) {
        // A code can also be typed in its stored form, such as `e:12345`.
        Err(refusal @ Refusal::BadCode { .. }) => ItemCode::parse(text).or(Err(refusal)),
        scanned => Ok(scanned?.code),
    }
}

fn in_use(code: &str, holder: Item) -> Refusal {
    Refusal::CodeInUse {
        scanned: truncate_text(code),
        description: holder.description,
    }
}

fn unknown_code(code: &str) -> AdminRefusal {
    let scanned = truncate_text(code);
    AdminRefusal::rule("item", Refusal::UnknownCode { scanned })
}

pub(crate) fn set_tiles(
    page: DepartmentId,
    codes: Option<Vec<String>>,
    state: &dyn AdminState,
) -> Result<Record, AdminRefusal> {
    if page.0 != FAVORITES && state.department(&page).is_none() {
        return Err(AdminRefusal::rule("", Refusal::UnknownDepartment));
    }

    let mut settings = state.settings().as_ref().clone();
    settings.tiles.remove(&page);
    if let Some(codes) = codes {
        if codes.len() > TILES_MAX {
            let reason = i18n::admin::TilesFull { max: TILES_MAX }.note();
            return Err(AdminRefusal::invalid("item", reason));
        }
        let ids = settings.tiles.entry(page).or_default();
        for code in &codes {
            let item = state
                .item(&code.as_str().into())
                .or_else(|| holder(code, state));
            let item = item.ok_or_else(|| unknown_code(code))?;
            if !ids.contains(&item.id) {
                ids.push(item.id);
            }
        }
    }
    Ok(Record::Settings(settings))
}
