//! Lays what a file says over what the store holds. Silence is not deletion: only an empty cell clears a field.

mod codes;
mod tax_names;

use std::collections::BTreeMap;

use money::{Currency, Unit};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::patch::TEXT_CHARS_MAX;
use super::words::slug;
use super::{ImportKind, ImportProblem, Problems, RowPatch, Seen, people, reference};
use crate::code::INTERNAL_CHARS_MAX;
use crate::{CustomerField, Item, ItemCode, Record, Reference, Settings, TaxCategory};

/// Where goods go that name no department.
pub(super) const OTHER_DEPARTMENT: &str = "Other";
/// The most different notes of one file.
const NOTES_MAX: usize = 200;
const PRICES: [&str; 3] = ["price", "price_per_kg", "price_per_lb"];

/// What a file changes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ImportSummary {
    pub new: u64,
    pub changed: u64,
    pub unchanged: u64,
    /// How many records get another value, by field.
    pub changes: BTreeMap<String, u64>,
    /// How many records lose their value, by field.
    pub losses: BTreeMap<String, u64>,
    /// What was assumed or should be looked at, a sentence each.
    pub notes: Vec<String>,
}

/// Makes records of the rows of one file.
#[derive(Default)]
pub struct Merger {
    seen: Seen,
    taxes: Vec<TaxCategory>,
    /// The standard tax, or the only one, before the file added any.
    usual_tax: Option<String>,
    summary: ImportSummary,
    /// With the first line and the number of rows.
    notes: BTreeMap<String, (u64, u64)>,
    /// Whether the file has shown that it keeps UPCs without their check digit.
    lacks_check_digits: bool,
}

type Store<'a> = Option<&'a dyn Reference>;
type Fields = Vec<(&'static str, String)>;

impl Merger {
    /// For a store with these tax categories.
    pub fn new(taxes: Vec<TaxCategory>) -> Merger {
        Merger {
            usual_tax: tax_names::usual_tax(&taxes),
            taxes,
            ..Merger::default()
        }
    }

    /// What the rows so far change.
    pub fn summary(&self) -> ImportSummary {
        let notes = self.notes.iter().map(|(note, at)| match at {
            (line, 1) => format!("{note} (line {line})."),
            (line, rows) => format!("{note} ({rows} rows, from line {line})."),
        });
        ImportSummary {
            notes: notes.collect(),
            ..self.summary.clone()
        }
    }

    pub(super) fn note(&mut self, line: u64, note: &str) {
        let has_room = self.notes.len() < NOTES_MAX || self.notes.contains_key(note);
        let note = if has_room {
            note
        } else {
            "There are more notes: correct these and import again"
        };
        self.notes.entry(note.to_owned()).or_insert((line, 0)).1 += 1;
    }

    /// The problems of the fields that a row has. Those that it lacks, a store may have.
    pub(super) fn check(&mut self, patch: &RowPatch) -> Result<(), Vec<ImportProblem>> {
        let mut whole = patch.clone();
        if !whole.has("description") {
            whole.set("description", "");
        }
        // What there is to note depends on the store.
        let notes = std::mem::take(&mut self.notes);
        let mut problems = self.records(whole, None).err().unwrap_or_default();
        self.notes = notes;
        problems.retain(|problem| {
            problem
                .column
                .as_ref()
                .is_some_and(|field| patch.has(field))
        });
        if problems.is_empty() {
            Ok(())
        } else {
            Err(problems)
        }
    }

    /// The records of one row, in the order in which they must take effect.
    pub fn records(
        &mut self,
        mut patch: RowPatch,
        store: Option<&dyn Reference>,
    ) -> Result<Vec<Record>, Vec<ImportProblem>> {
        if patch.kind == ImportKind::Items {
            self.read_barcodes(&mut patch, store);
            identify(&mut patch, store);
        }
        let old = store.and_then(|store| held(&patch, store));
        let before = old.as_ref().map(fields);
        let stated: Vec<_> = before
            .iter()
            .flat_map(|_| patch.cells.keys().cloned())
            .collect();
        let is_stated = |field: &str| stated.iter().any(|name| name == field);
        for (field, text) in before.iter().flatten() {
            let is_replaced = match *field {
                "price" => PRICES.into_iter().any(is_stated),
                "sold_by" => {
                    PRICES[1..].iter().any(|field| !patch.get(field).is_empty())
                        || (is_stated("weighed")
                            && patch.yes("weighed") == Ok(false)
                            && matches!(text.as_str(), "kg" | "lb"))
                }
                // Other systems say so in the price column.
                "open_price" => {
                    patch.is_foreign
                        && !matches!(patch.get("price"), "" | "0")
                        && is_stated("price")
                }
                "description" => is_stated("product_type") && !patch.is_foreign,
                _ => false,
            };
            if !is_stated(field) && !is_replaced {
                patch.set(field, text);
            }
        }
        let made = match (patch.kind, &old) {
            (ImportKind::Items, Some(Record::Item(old))) => self.item(&mut patch, Some(old), store),
            (ImportKind::Items, _) => self.item(&mut patch, None, store),
            (ImportKind::Departments, _) => reference::department(&patch, &mut self.seen),
            (ImportKind::Taxes, Some(Record::Tax(old))) if !is_stated("parts") => {
                self.tax_with_old_parts(&mut patch, old)
            }
            (ImportKind::Taxes, _) => self.tax(&mut patch),
            (ImportKind::Employees, _) => people::employee(&patch, &mut self.seen),
            (ImportKind::Customers, _) => people::customer(&patch, &mut self.seen),
            (ImportKind::Recalls, _) => self.recall(&mut patch, store),
        };
        let records = made.map_err(|Problems(problems)| problems)?;
        for record in records.iter().filter(|record| patch.kind.is(record)) {
            self.note_overlaps(patch.row, record, store);
            match &before {
                Some(before) => self.summary.count(before, &fields(record)),
                None => self.summary.new += 1,
            }
        }
        Ok(records)
    }

    /// A recall notice names goods by their barcode as often as by their number.
    fn recall(&mut self, patch: &mut RowPatch, store: Store<'_>) -> Result<Vec<Record>, Problems> {
        let named = patch.get("item_id");
        let by_code = |store: &dyn Reference| store.item_by_code(&reference::any_code(named).ok()?);
        match store.map(|store| store.item(&named.into()).or_else(|| by_code(store))) {
            Some(Some(item)) => patch.set("item_id", item.id.0),
            Some(None) => self.note(
                patch.row,
                &format!(
                    "The store has no item {named}, so this recall stops nothing: check the number"
                ),
            ),
            None => {}
        }
        let held = store.and_then(|store| store.recall(&patch.get("item_id").into()));
        reference::recall(patch, held, &mut self.seen)
    }

    fn tax_with_old_parts(
        &mut self,
        patch: &mut RowPatch,
        old: &TaxCategory,
    ) -> Result<Vec<Record>, Problems> {
        let mut records = self.tax(patch)?;
        if let [Record::Tax(tax)] = &mut records[..] {
            if tax.rate != old.rate && !old.parts.is_empty() {
                return Err(patch
                    .problem(
                        "rate",
                        "this tax has parts: give their new rates in the column parts",
                    )
                    .into());
            }
            tax.parts.clone_from(&old.parts);
        }
        Ok(records)
    }

    /// What a row says is on hand, in thousandths.
    fn stock_milli(&mut self, patch: &RowPatch) -> Option<i64> {
        let text = patch.get("stock");
        // Square writes "No" where it does not count, and WooCommerce "parent" where the product is counted.
        if matches!(text.to_lowercase().as_str(), "" | "no" | "parent") {
            return None;
        }
        let (whole, decimals) = text.split_once('.').unwrap_or((text, ""));
        let milli = format!("{whole}{decimals:0<3.3}").parse().ok();
        if milli.is_none() {
            self.note(
                patch.row,
                "The stock is not understood and stays as it is: write a number such as 12 or 2.5",
            );
        }
        milli
    }

    /// Fills in what a row of items leaves open, and notes it.
    fn complete(&mut self, patch: &mut RowPatch) -> Result<(), ImportProblem> {
        if !patch.has("department") {
            patch.set("department", OTHER_DEPARTMENT);
        }
        if let Some((end, _)) = patch.get("description").char_indices().nth(TEXT_CHARS_MAX) {
            patch.set("description", patch.get("description")[..end].to_owned());
            self.note(patch.row, "The description was cut to 200 characters");
        }
        if patch.yes("weighed")? && matches!(patch.get("sold_by"), "" | "each") {
            let unit = if patch.currency == Currency::USD {
                "lb"
            } else {
                "kg"
            };
            patch.set("sold_by", unit);
            self.note(
                patch.row,
                &format!("The price is taken to be per {unit}; a column sold_by can say otherwise"),
            );
        }
        if !patch.get("sale_price").is_empty() {
            self.note(
                patch.row,
                "Has a sale price and is sold at its regular price: write a promotion for the sale",
            );
        }
        if patch.yes("alcohol")? && patch.get("age_min").is_empty() {
            self.note(
                patch.row,
                "Contains alcohol and is sold without an age check: add a column age_min",
            );
        }
        Ok(())
    }

    fn item(
        &mut self,
        patch: &mut RowPatch,
        old: Option<&Item>,
        store: Store<'_>,
    ) -> Result<Vec<Record>, Problems> {
        if !patch.has("description") && !patch.has("product_type") {
            return Err(patch
                .problem(
                    "item_id",
                    "the store has no such item, and a new one needs a description",
                )
                .into());
        }
        self.complete(patch)?;
        let twin = store
            .filter(|_| old.is_none() && patch.has("other_id"))
            .and_then(|store| store.item(&patch.get("other_id").into()));
        if let Some(twin) = twin.filter(|twin| twin.description == patch.get("description")) {
            let (old, new) = (twin.id, patch.get("item_id"));
            self.note(patch.row, &format!("New item {new} may be item {old}, which came in without a SKU and keeps its old price"));
        }
        let stock = self.stock_milli(patch);
        let new_tax = match store {
            Some(_) => self.name_tax(patch, old)?,
            None => None,
        };
        let mut records = reference::item(patch, patch.currency, &mut self.seen)?;
        let is_counted =
            matches!(records.last(), Some(Record::Item(item)) if item.sold_by == Unit::Each);
        if is_counted && stock.is_some_and(|milli| milli % 1000 != 0) {
            self.note(
                patch.row,
                "Stock is no whole number of pieces: write thousands without a point or comma",
            );
        }
        // What the store has already keeps its name.
        records.retain(|record| match (record, store) {
            (Record::Department(new), Some(store)) => store.department(&new.id).is_none(),
            (Record::Tax(new), Some(store)) => store.tax(&new.id).is_none(),
            _ => true,
        });
        if let Some(tax) = new_tax {
            let how = if tax.included {
                "included in"
            } else {
                "added to"
            };
            self.note(
                patch.row,
                &format!("New tax category {}: {}, {how} prices", tax.id, tax.rate),
            );
            self.taxes.push(tax.clone());
            records.insert(0, Record::Tax(tax));
        }
        if let Some(milli) = stock {
            self.note(patch.row, "Stock on hand is set to the file's number");
            records.push(Record::Stock {
                item: patch.get("item_id").into(),
                milli,
            });
        }
        Ok(records)
    }
}

impl ImportSummary {
    /// Adds what further rows change.
    pub fn add(&mut self, more: ImportSummary) {
        self.new += more.new;
        self.changed += more.changed;
        self.unchanged += more.unchanged;
        for (all, more) in [
            (&mut self.changes, more.changes),
            (&mut self.losses, more.losses),
        ] {
            for (field, count) in more {
                *all.entry(field).or_default() += count;
            }
        }
        self.notes.extend(more.notes);
        self.notes.truncate(NOTES_MAX);
    }

    fn count(&mut self, before: &Fields, after: &Fields) {
        *(if before == after {
            &mut self.unchanged
        } else {
            &mut self.changed
        }) += 1;
        for (_, (field, now)) in before
            .iter()
            .zip(after)
            .filter(|(before, after)| before != after)
        {
            let counts = if now.is_empty() {
                &mut self.losses
            } else {
                &mut self.changes
            };
            *counts.entry((*field).to_owned()).or_default() += 1;
        }
    }
}

/// Gives a row without an item number one: that of the item with its barcode, or else whatever names it best.
fn identify(patch: &mut RowPatch, store: Store<'_>) {
    if !patch.get("item_id").is_empty() || (patch.has("item_id") && !patch.is_foreign) {
        return;
    }
    let barcode = patch.get("gtin").split(';').next().unwrap_or_default();
    let known = reference::any_code(barcode)
        .ok()
        .and_then(|code| store?.item_by_code(&code));
    // Two products may have one title, but never one handle.
    let name = match patch.get("group") {
        "" => slug(patch.get("description")),
        handle => slug(&format!("{handle} {}", patch.get("option"))),
    };
    let names = [
        patch.get("other_id"),
        barcode.trim_start_matches("i:"),
        &name,
    ];
    let best = names
        .into_iter()
        .find(|name| !name.is_empty())
        .unwrap_or_default();
    // Variations differ at the end.
    let end = best
        .chars()
        .skip(best.chars().count().saturating_sub(INTERNAL_CHARS_MAX));
    // A barcode that only says which item is meant leaves that item's other barcodes alone.
    let is_only_key = known.is_some() && !patch.has("item_id") && !patch.get("gtin").contains(';');
    let id: String = known.map_or_else(|| end.collect(), |item| item.id.0);
    if is_only_key {
        patch.cells.remove("gtin");
    }
    patch.set("item_id", id);
}

/// The record that a row is about.
fn held(patch: &RowPatch, store: &dyn Reference) -> Option<Record> {
    match patch.kind {
        ImportKind::Items => store.item(&patch.get("item_id").into()).map(Record::Item),
        ImportKind::Departments => store
            .department(&slug(patch.get("department_id")).as_str().into())
            .map(Record::Department),
        ImportKind::Taxes => store
            .tax(&slug(patch.get("tax_id")).as_str().into())
            .map(Record::Tax),
        ImportKind::Employees => store
            .employee(&patch.get("employee_id").into())
            .map(Record::Employee),
        ImportKind::Customers => store
            .customer(&patch.get("customer_id").into())
            .map(Record::Customer),
        ImportKind::Recalls => None,
    }
}

fn yes(is_so: bool) -> String {
    if is_so { "yes" } else { "" }.to_owned()
}

fn joined<T: ToString>(parts: impl IntoIterator<Item = T>, between: &str) -> String {
    Vec::from_iter(parts.into_iter().map(|part| part.to_string())).join(between)
}

/// A record as a row would state it.
fn fields(record: &Record) -> Fields {
    match record {
        Record::Item(item) => item_fields(item),
        Record::Department(department) => vec![("name", department.name.clone())],
        Record::Tax(tax) => vec![
            ("name", tax.name.clone()),
            ("rate", tax.rate.to_string()),
            ("included", yes(tax.included)),
        ],
        Record::Employee(person) => vec![
            ("name", person.name.clone()),
            ("role", format!("{:?}", person.role)),
            ("pin", person.pin_hash.clone()),
            ("left", yes(person.left)),
        ],
        Record::Customer(customer) => CustomerField::ALL
            .map(|field| (field.name(), customer.text(field)))
            .into(),
        _ => Fields::new(),
    }
}

fn item_fields(item: &Item) -> Fields {
    let how = &item.selling;
    let codes = |field: &'static str| {
        let all = item.codes.iter().map(|code| match code {
            ItemCode::Gtin(gtin) => ("gtin", gtin.to_string()),
            ItemCode::Plu(plu) => ("plu", plu.to_string()),
            other => ("codes", other.key()),
        });
        (
            field,
            joined(
                all.filter(|(of, _)| *of == field).map(|(_, text)| text),
                ";",
            ),
        )
    };
    let kit = how.kit.iter().map(|part| {
        format!(
            "{} x {}.{:03}",
            part.item,
            part.milli / 1000,
            part.milli % 1000
        )
    });
    let choices = how
        .choices
        .iter()
        .map(|choice| format!("{} of {}", choice.pieces, joined(&choice.of, " ")));
    let attributes = how
        .attributes
        .iter()
        .map(|(name, is)| format!("{name}={is}"));
    let unit = match item.sold_by {
        Unit::Each => "each",
        unit => unit.symbol(),
    };
    let tax = Some(&item.tax).filter(|tax| tax.0 != reference::NO_TAX);
    vec![
        ("description", item.description.clone()),
        ("department", item.department.0.clone()),
        ("brand", joined(&item.brand, "")),
        ("price", item.price.to_string()),
        ("sold_by", unit.to_owned()),
        ("tax", joined(tax, "")),
        ("age_min", joined(item.age_min, "")),
        ("deposit", joined(item.deposit, "")),
        codes("gtin"),
        codes("plu"),
        codes("codes"),
        ("open_price", yes(how.open_price)),
        ("ask_serial", yes(how.ask_serial)),
        ("not_returnable", yes(how.not_returnable)),
        ("linked", joined(&how.linked, ";")),
        ("kit", joined(kit, ";")),
        ("choose", joined(choices, ";")),
        ("tare", how.tare_grams.to_string()),
        ("floor", joined(how.floor, "")),
        ("gift_card", yes(how.gift_card)),
        ("attributes", joined(attributes, " ")),
        ("fee", yes(how.fee)),
        ("is_deposit", yes(how.is_deposit)),
        ("by_lot", yes(how.by_lot)),
    ]
}

/// `old` with the settings that `named` has. Tables are merged, and an empty one goes back to its defaults.
pub fn merge_settings(
    old: &Settings,
    named: serde_json::Map<String, Value>,
) -> Result<(Settings, ImportSummary), serde_json::Error> {
    fn merge(old: &mut Value, named: serde_json::Map<String, Value>) {
        for (name, value) in named {
            // A card brand may be spelled otherwise than before.
            if let Some(old) = old.as_object_mut() {
                old.retain(|other, _| {
                    *other == name || crate::plain_brand(other) != crate::plain_brand(&name)
                });
            }
            match value {
                Value::Object(table) if table.is_empty() => {
                    _ = old.as_object_mut().map(|old| old.remove(&name))
                }
                Value::Object(table) if old[&name].is_object() => merge(&mut old[&name], table),
                value => old[&name] = value,
            }
        }
    }
    let (before, names) = (json!(old), Vec::from_iter(named.keys().cloned()));
    let mut merged = before.clone();
    merge(&mut merged, named);
    let settings: Settings = serde_json::from_value(merged)?;
    let after = json!(settings);
    let losses = names
        .iter()
        .map(|name| (name.clone(), rules_lost(&before[name], &after[name])))
        .filter(|(_, lost)| *lost > 0)
        .collect();
    let changes = names
        .into_iter()
        .filter(|name| before[name] != after[name])
        .map(|name| (name, 1))
        .collect();
    Ok((
        settings,
        ImportSummary {
            changes,
            losses,
            changed: u64::from(before != after),
            unchanged: u64::from(before == after),
            ..ImportSummary::default()
        },
    ))
}

/// How many rules of a list or a table are gone, such as a sales ban that a new list does not repeat.
fn rules_lost(before: &Value, after: &Value) -> u64 {
    let lost = match before {
        Value::Array(rules) => {
            let is_kept = |rule| after.as_array().is_some_and(|now| now.contains(rule));
            rules
                .iter()
                .filter(|rule| rule.is_object() && !is_kept(rule))
                .count()
        }
        Value::Object(rules) => rules
            .keys()
            .filter(|name| after[name].is_null())
            .filter(|name| !before[name].is_null())
            .count(),
        _ => 0,
    };
    lost as u64
}
