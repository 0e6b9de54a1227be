//! Adds and edits items from a register. Edits are change sets, so they need no quorum.
//!
//! Adding never replaces an item: a new item gets a number that only this lane assigns, and a code that
//! already means something is refused. Editing writes only the fields that were named.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use api::{ItemChanges, ItemDetails, LaneProblem, NewItem, QueryReply, UnknownBarcode};
use catalog::{
    Department, DepartmentId, Item, ItemId, Permission, Record, SellingOptions, TaxCategory,
    fold_text,
};
use ledger::Edit;
use model::{Reason, Refusal, truncate_text};
use money::{Money, Unit, UnitPrice};
use sale::Context;

use crate::Lane;
use crate::replies::unavailable;

/// The maximum number of unknown barcodes in one response.
const UNKNOWN_CODES_MAX: usize = 200;

impl Lane {
    /// Runs a computation that may be refused on the tentative state.
    pub(crate) fn try_with_context<T>(
        &self,
        compute: impl FnOnce(&Context<'_>) -> Result<T, Refusal>,
    ) -> Result<T, LaneProblem> {
        let result = self.with_context(|_, ctx| compute(ctx));
        let result = result.map_err(unavailable)?;
        result.map_err(|refusal| self.refusal_problem(refusal))
    }

    pub(crate) fn item_details(&self, code: &str) -> Result<QueryReply, LaneProblem> {
        self.try_with_context(|ctx| {
            let (item, quantity, lot) = sale::look_up_item(code, ctx)?;
            let lot = if item.selling.by_lot { lot } else { None };
            let stock_milli = match &lot {
                Some(lot) => ctx.queries.lot_milli(&item.id, lot),
                None => ctx.queries.stock_milli(&item.id),
            };
            Ok(QueryReply::Item(Box::new(ItemDetails {
                item,
                stock_milli,
                quantity,
                lot,
            })))
        })
    }

    pub(crate) async fn add_item(&self, new: NewItem) -> Result<QueryReply, LaneProblem> {
        let _turn = self.shared.items.editing.lock().await;
        let (author, departments) = self.begin_item_edit(Permission::AddItem)?;
        let (id, edit) = self.try_with_context(|ctx| {
            let blank = blank_item(ctx);
            let changes = ItemChanges {
                description: Some(new.description),
                price: Some(new.price),
                sold_by: new.sold_by,
                department: Some(new.department.unwrap_or_default()),
                tax: Some(new.tax.unwrap_or_else(|| blank.tax.clone())),
                age_min: new.age_min,
                add_codes: Vec::from_iter(Some(new.code).filter(|code| !code.trim().is_empty())),
                ..ItemChanges::default()
            };
            let (item, mut edit) = apply_changes(blank, &changes, &departments, ctx)?;
            add_tile(&item, &mut edit, ctx);
            Ok((item.id, edit))
        })?;
        self.finish_item_edit(&id, Edit { author, ..edit }).await
    }

    pub(crate) async fn edit_item(
        &self,
        id: &ItemId,
        changes: &ItemChanges,
    ) -> Result<QueryReply, LaneProblem> {
        let _turn = self.shared.items.editing.lock().await;
        let (author, departments) = self.begin_item_edit(Permission::EditItem)?;
        let (_, edit) = self.try_with_context(|ctx| {
            let item = ctx.reference.item(id).ok_or_else(|| Refusal::UnknownCode {
                scanned: truncate_text(&id.0),
            })?;
            apply_changes(item, changes, &departments, ctx)
        })?;
        self.finish_item_edit(id, Edit { author, ..edit }).await
    }

    /// Returns the author of an edit that needs `permission`.
    pub(crate) fn permitted_author(&self, permission: Permission) -> Result<String, LaneProblem> {
        let settings = self.settings()?;
        let role = settings.required_role(permission);
        Ok(self.require_role(role)?.employee.0)
    }

    fn begin_item_edit(
        &self,
        permission: Permission,
    ) -> Result<(String, Vec<Department>), LaneProblem> {
        let author = self.permitted_author(permission)?;
        if self.working_register().is_training {
            return Err(self.refusal_problem(Refusal::InTraining));
        }
        let departments = self.view_tentative(|store| store.departments())?;
        Ok((author, departments))
    }

    async fn finish_item_edit(&self, id: &ItemId, edit: Edit) -> Result<QueryReply, LaneProblem> {
        if !edit.stated.is_empty() {
            self.edit(edit).await.map_err(unavailable)?;
        }
        self.item_details(&id.0)
    }

    pub(crate) fn unknown_codes(&self) -> Result<QueryReply, LaneProblem> {
        self.permitted_author(Permission::AddItem)?;
        let mut sold = self.view_tentative(|store| store.unknown_codes())?;
        sold.sort_by_key(|record| Reverse(record.at.unix_ms));
        self.try_with_context(|ctx| {
            let unknown = sold
                .into_iter()
                .filter(|record| sale::look_up_item(&record.code, ctx).is_err());
            let rows = unknown
                .take(UNKNOWN_CODES_MAX)
                .map(|record| UnknownBarcode {
                    code: record.code,
                    sales: record.sales,
                    at: record.at,
                    price: record.price,
                    department: record.department,
                    tax: record.tax,
                });
            Ok(QueryReply::UnknownCodes(rows.collect()))
        })
    }
}

/// Returns an item with an unused number. The number contains the lane's number, so lanes that cannot reach
/// each other never choose the same one. It usually has seven digits, which no barcode or PLU code has.
fn blank_item(ctx: &Context<'_>) -> Item {
    let lane = ledger::short_lane_number(ctx.lane_number);
    let numbers = (1..=u32::MAX).map(|count| format!("9{lane:02}{count:04}"));
    let mut unused = numbers.filter(|number| sale::unused_item_code(number, false, ctx).is_ok());
    Item {
        id: ItemId(unused.next().unwrap_or_default()),
        description: String::new(),
        department: DepartmentId::OTHER.into(),
        brand: None,
        sold_by: Unit::Each,
        price: Money::zero(ctx.reference.settings().currency),
        tax: sale::default_tax(ctx.reference),
        age_min: None,
        deposit: None,
        codes: Vec::new(),
        selling: SellingOptions::default(),
        archived: false,
        price_excess: 0,
    }
}

/// Parses a minimum stock level into thousandths. An empty text means that there is none.
fn parse_min_stock(text: &str, unit: money::Unit) -> Result<Option<i64>, Refusal> {
    Ok(match text.trim() {
        "" => None,
        "0" => Some(0),
        text => Some(
            money::Quantity::parse(text, unit)
                .map_err(Refusal::bad_quantity)?
                .milli(),
        ),
    })
}

/// Returns the changed item, and an edit that writes its changed fields and any department or tax it lacks.
fn apply_changes(
    mut item: Item,
    changes: &ItemChanges,
    departments: &[Department],
    ctx: &Context<'_>,
) -> Result<(Item, Edit), Refusal> {
    let mut texts = changes.description.iter().chain(&changes.department);
    if texts.any(|text| catalog::contains_card_data(text)) {
        return Err(Refusal::CardData);
    }
    let old = Record::Item(item.clone());
    let mut records = Vec::new();
    if let Some(name) = &changes.description {
        item.description = single_line(name).ok_or(Refusal::ItemNameNeeded)?;
    }
    if let Some(text) = &changes.price {
        change_price(&mut item, text)?;
    }
    if let Some(unit) = changes.sold_by.filter(|unit| *unit != item.sold_by) {
        let how = &item.selling;
        if how.gift_card || how.is_deposit || how.ask_serial || item.deposit.is_some() {
            return Err(Refusal::bad_quantity(Reason::SoldByThePiece));
        }
        item.sold_by = unit;
    }
    if let Some(text) = &changes.department {
        let department = find_department(text, departments, ctx)?;
        item.department = department.id.clone();
        records
            .extend((!departments.contains(&department)).then_some(Record::Department(department)));
    }
    if let Some(tax) = &changes.tax {
        if ctx.reference.tax(tax).is_none() {
            records.push(Record::Tax(zero_tax(tax, ctx)?));
        }
        item.tax = tax.clone();
    }
    if let Some(text) = &changes.min_stock {
        item.selling.min_stock_milli = parse_min_stock(text, item.sold_by)?;
    }
    if let Some(years) = changes.age_min {
        item.age_min = (years > 0).then_some(years);
    }
    item.codes
        .retain(|code| !changes.remove_codes.contains(code));
    for text in &changes.add_codes {
        let code = sale::unused_item_code(text, item.sold_by.is_weight(), ctx)?;
        if !item.codes.contains(&code) {
            item.codes.push(code);
        }
    }
    item.archived = changes.archived.unwrap_or(item.archived);
    let new = Record::Item(item.clone());
    let fields = old.compare_fields(&new).into_iter();
    let changed = fields.filter_map(|(field, differs)| differs.then(|| field.into_owned()));
    let stated = BTreeSet::from_iter(changed);
    records.push(new);
    let edit = Edit {
        records,
        stated,
        only_stated: true,
        ..Edit::default()
    };
    Ok((item, edit))
}

fn change_price(item: &mut Item, text: &str) -> Result<(), Refusal> {
    let currency = item.price.currency();
    item.set_price(UnitPrice::parse(text, currency).map_err(Refusal::bad_amount)?);
    if !item.has_valid_price() {
        item.set_price(
            Money::parse(text, currency)
                .map_err(Refusal::bad_amount)?
                .into(),
        );
    }
    if item.price.is_negative() {
        return Err(Refusal::bad_amount(Reason::Negative(item.price)));
    }
    Ok(())
}

/// Collapses white space, removes control characters and limits the length. Returns `None` if nothing is left.
fn single_line(text: &str) -> Option<String> {
    let words = Vec::from_iter(text.split_whitespace()).join(" ");
    Some(truncate_text(&words.replace(char::is_control, ""))).filter(|text| !text.is_empty())
}

/// Returns the department with this id or name, or a new one with this name.
fn find_department(
    text: &str,
    departments: &[Department],
    ctx: &Context<'_>,
) -> Result<Department, Refusal> {
    let wanted = match single_line(text) {
        Some(name) => Department {
            id: DepartmentId::from_name(&name),
            name,
        },
        None => Department {
            id: DepartmentId::OTHER.into(),
            name: other_items(ctx),
        },
    };
    let by_id = |id: &str| departments.iter().find(|known| known.id.0 == id);
    let has_name = |known: &&Department| fold_text(&known.name) == fold_text(&wanted.name);
    let known = by_id(text)
        .or_else(|| departments.iter().find(has_name))
        .or_else(|| by_id(&wanted.id.0));
    match known {
        Some(known) => Ok(known.clone()),
        None if wanted.id.0.is_empty() => Err(Refusal::UnknownDepartment),
        None => Ok(wanted),
    }
}

fn other_items(ctx: &Context<'_>) -> String {
    let language = ctx.reference.settings().language;
    i18n::store::OTHER_ITEMS.localize(language).to_owned()
}

/// Returns the category for untaxed items, which a store without any taxes lacks. Any other unknown category
/// is refused.
fn zero_tax(id: &catalog::TaxId, ctx: &Context<'_>) -> Result<TaxCategory, Refusal> {
    let tax = sale::untaxed(ctx.reference.settings().language);
    let missing = || Refusal::TaxMissing {
        tax: truncate_text(&id.0),
    };
    Some(tax).filter(|tax| tax.id == *id).ok_or_else(missing)
}

/// Gives a new item without a barcode a tile, if a manager has arranged its department. Otherwise, it gets one
/// by default.
fn add_tile(item: &Item, edit: &mut Edit, ctx: &Context<'_>) {
    let mut settings = ctx.reference.settings().as_ref().clone();
    if let Some(tiles) = settings.tiles.get_mut(&item.department)
        && !item.has_barcode()
        && tiles.len() < api::TileCatalog::TILES_MAX
    {
        tiles.push(item.id.clone());
        edit.stated.insert(crate::tiles::SETTING.to_owned());
        edit.records.push(Record::Settings(settings));
    }
}
