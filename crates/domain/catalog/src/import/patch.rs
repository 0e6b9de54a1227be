//! A row translated into Lanemesh's fields and formats, regardless of which system exported it.

use std::borrow::Cow;
use std::collections::BTreeMap;

use i18n::{Note, Text, row};
use itertools::Itertools;
use money::Currency;
use serde::{Deserialize, Serialize};

use super::header::Header;
use super::rows::Row;
use super::text::{
    decode_cell, normalize_amount, normalize_number, normalize_price, normalize_quantity,
    parse_yes_no, with_leading_sign,
};
use super::variants::PLACEHOLDERS;
use super::{ImportKind, ImportProblem, PinHasher};
use crate::Employee;
use crate::card_data::{CODE_FIELDS, code_contains_card_data, contains_card_data};

/// The maximum number of characters to show when an error message quotes a cell.
const SHOWN_CHARS_MAX: usize = 60;
/// The maximum length of a cell, in characters.
pub(super) const TEXT_CHARS_MAX: usize = 200;
/// The fields that a variant inherits from its parent product if it leaves them empty.
pub(super) const INHERITED_FIELDS: [&str; 10] = [
    "active",
    "ebt_eligible",
    "gift_card",
    "description",
    "department",
    "brand",
    "tax",
    "tax_flag",
    "taxable",
    "weighed",
];

/// The field that marks the rows of a file whose taxes are levied by different authorities.
pub(super) const BY_AUTHORITY: &str = "taxes_by_authority";

/// The field that says what a delivery's cost column is named after, if anything: `unit` or `case`.
pub(super) const COST_PER: &str = "cost_per";

/// The field that marks a row without a price, in a file that is not in Lanemesh's own format although it has a
/// `department` column.
pub(super) const LACKS_ITEM_ID: &str = "lacks_item_id";

pub(super) type CellTexts = BTreeMap<Cow<'static, str>, String>;

/// The changes that one row makes to a record. A missing field is left unchanged, and an empty field is
/// cleared.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RowPatch {
    pub kind: ImportKind,
    /// The 1-based line number in the file.
    pub row: u64,
    pub currency: Currency,
    /// Whether the row was exported by another system.
    pub is_foreign: bool,
    /// The cell values by field. PINs are already hashed.
    pub cells: CellTexts,
}

impl RowPatch {
    /// The field that holds the local time at which a row takes effect, such as `2027-03-01T00:00`. Rows that
    /// take effect immediately lack it.
    pub const VALID_FROM: &str = "valid_from";

    /// Returns the names of the columns that the row has.
    pub fn columns(&self) -> impl Iterator<Item = &str> {
        self.cells.keys().map(|name| &**name)
    }

    /// Returns a field's value, or an empty string if the row lacks the field.
    pub fn get(&self, field: &str) -> &str {
        // A row has few fields and most names differ in length, so a linear scan is faster than a tree
        // lookup.
        let cell = self.cells.iter().find(|(name, _)| *name == field);
        cell.map_or("", |(_, text)| text)
    }

    /// Returns the barcode by which a row finds its item. In a catalog, an item number takes precedence.
    pub fn barcode_key(&self) -> Option<crate::ItemCode> {
        if !self.kind.is_about_items()
            || (self.kind == ImportKind::Items && self.has_value("item_id"))
        {
            return None;
        }

        let first = self.get("gtin").split(';').next()?;
        let padded = crate::Gtin::parse(&format!("{first:0>13}")).map(crate::ItemCode::Gtin);
        crate::ItemCode::parse(first)
            .or(padded)
            .ok()
            .filter(|_| !first.is_empty())
    }

    /// Returns whether the row has the columns that a new record needs.
    pub fn is_complete(&self) -> bool {
        let has = |wanted: &str| self.columns().any(|column| column.starts_with(wanted));
        match self.kind {
            ImportKind::Items => has("price") && (has("description") || has("product_type")),
            ImportKind::Employees => has("name") && has("role") && has("pin"),
            other => !other.is_about_items(),
        }
    }

    pub(super) fn has_field(&self, field: &str) -> bool {
        self.cells.contains_key(field)
    }

    /// Returns whether the row has this field and it is not empty.
    pub(super) fn has_value(&self, field: &str) -> bool {
        !self.get(field).is_empty()
    }

    pub(super) fn set(&mut self, field: &'static str, text: impl Into<String>) {
        self.cells.insert(field.into(), text.into());
    }

    /// Returns the value of a free-text field, checking its length.
    pub(super) fn text(&self, field: &str) -> Result<&str, ImportProblem> {
        match self.get(field) {
            text if text.chars().count() > TEXT_CHARS_MAX => self.refuse(
                field,
                row::TooLong {
                    max: TEXT_CHARS_MAX,
                }
                .note(),
            ),
            text => Ok(text),
        }
    }

    /// Like [`Self::text`], but fails if the field is empty.
    pub(super) fn required_text(&self, field: &str) -> Result<&str, ImportProblem> {
        match self.text(field)? {
            "" => self.refuse(field, row::EMPTY),
            text => Ok(text),
        }
    }

    /// Parses a yes/no field. An empty field means no.
    pub(super) fn parse_flag(&self, field: &str) -> Result<bool, ImportProblem> {
        parse_yes_no(self.get(field)).ok_or_else(|| self.field_problem(field, row::WRITE_YES_OR_NO))
    }

    /// Returns whether the row says that its item is taxed, if it says anything.
    pub(super) fn taxable(&self) -> Result<Option<bool>, ImportProblem> {
        Ok(match self.get("taxable") {
            "" => None,
            "taxable" => Some(true),
            "none" | "shipping" => Some(false),
            _ => Some(self.parse_flag("taxable")?),
        })
    }

    /// Parses a list of at most `max` entries separated by `;`. `hint` is the error message if `read` fails.
    pub(super) fn parse_list<T>(
        &self,
        field: &str,
        max: usize,
        hint: Text,
        read: impl Fn(&str) -> Option<T>,
    ) -> Result<Vec<T>, ImportProblem> {
        let texts = self.get(field).split(';').map(str::trim);
        let read: Option<Vec<T>> = texts.filter(|text| !text.is_empty()).map(read).collect();
        match read {
            Some(list) if list.len() <= max => Ok(list),
            Some(_) => self.refuse(field, row::WriteAtMost { max }.note()),
            None => self.refuse(field, hint),
        }
    }

    /// Fails with a [`Self::field_problem`].
    pub(super) fn refuse<T, E: From<ImportProblem>>(
        &self,
        field: &str,
        message: impl Into<Note>,
    ) -> Result<T, E> {
        Err(self.field_problem(field, message).into())
    }

    /// Builds an error for a field. For employee files, the error omits any cell that contains a digit,
    /// because a missing comma could have shifted the PIN into that cell. Gift card files are never quoted.
    pub(super) fn field_problem(&self, field: &str, message: impl Into<Note>) -> ImportProblem {
        let text = self.get(field);
        let is_secret = self.kind == ImportKind::Employees
            && text.chars().any(|c| !c.is_alphabetic() && c != ' ');
        let shown = if is_secret || self.kind == ImportKind::GiftCards {
            0
        } else {
            SHOWN_CHARS_MAX
        };
        ImportProblem {
            column: Some(field.to_owned()),
            value: text.chars().take(shown).collect(),
            ..ImportProblem::for_row(self.row, message)
        }
    }
}

/// Turns rows into patches.
pub(super) struct Translator {
    pub currency: Currency,
    pub delimiter: u8,
    pub map_pin: PinHasher,
    /// The fields that variants inherit from each parent product, keyed by the parent's name or id.
    pub products: BTreeMap<String, CellTexts>,
    /// The latest name of the option in each column. Shopify states it only in a product's first row.
    pub option_names: BTreeMap<usize, String>,
    /// The cells of the previous row, if the file has options.
    pub above: Vec<Vec<u8>>,
}

impl Translator {
    /// Translates a row. Returns `None` for rows that are not sellable items, such as images and parent
    /// products.
    pub fn translate(
        &mut self,
        header: &Header,
        row: &Row,
    ) -> Result<Option<RowPatch>, ImportProblem> {
        let has = row.cells.len();
        let wants = header.names.len();
        let is_short = has < wants && header.kind == ImportKind::Employees;
        if is_short || row.cells.iter().skip(wants).any(|cell| !cell.is_empty()) {
            let hint = row::CellCount { has, wants }.note();
            return Err(ImportProblem::for_row(row.line, hint));
        }
        if row.contains_other_rows(wants, self.delimiter) {
            return Err(ImportProblem::for_row(row.line, row::LATE_QUOTE));
        }
        let mut patch = RowPatch {
            kind: header.kind,
            row: row.line,
            currency: self.currency,
            is_foreign: header.is_foreign,
            cells: CellTexts::new(),
        };
        for (field, name, cell) in itertools::izip!(&header.fields, &header.english, &row.cells) {
            let Some(field) = *field else { continue };
            let text = self.normalize(field, name, decode_cell(cell));
            let contains_card = if CODE_FIELDS.contains(&field) || field == "gift_card_number" {
                code_contains_card_data
            } else {
                contains_card_data
            };
            if contains_card(&text) {
                return patch.refuse(field, row::CARD_NUMBER);
            }
            let all = patch.cells.entry(field.into()).or_default();
            if !all.is_empty() && !text.is_empty() {
                all.push(';');
            }
            all.push_str(&text);
        }
        normalize_start(&mut patch)?;
        if !header.kind.is_about_items() {
            join_names(&mut patch);
            if header.kind == ImportKind::Employees
                && patch
                    .cells
                    .remove("active")
                    .is_some_and(|it| is_inactive(&it))
            {
                patch.set("left", "yes");
            }
            return Ok(Some(patch));
        }
        let is_image = patch.has_field("group")
            && ["description", "item_id", "gtin", "price", "option"]
                .iter()
                .all(|field| !patch.has_value(field));
        self.inherit(&mut patch);
        patch.cells.remove("option_name");
        self.link_variant(header, row, &mut patch);
        if is_image || matches!(patch.get("row_type"), "variable" | "grouped") {
            return Ok(None);
        }
        let status = patch.cells.remove("active").unwrap_or_default();
        if (patch.has_field("archived") || !status.is_empty())
            && let Ok(is_archived) = patch.parse_flag("archived")
        {
            let is_archived = is_archived || is_inactive(&status);
            patch.set("archived", if is_archived { "yes" } else { "no" });
        }
        if header.has("case_size") || patch.kind == ImportKind::SupplierPrices {
            let basis = [("case", "case carton"), ("unit", "unit each")]
                .into_iter()
                .find(|(_, words)| header.is_named("cost", words));
            patch.set(COST_PER, basis.map_or("", |(basis, _)| basis));
        }
        if header.has("discount") && header.is_named("cost", "net") {
            patch.cells.remove("discount");
        }
        let lacks_price =
            patch.has_field("price") && !patch.get("price").contains(|c| matches!(c, '1'..='9'));
        if header.kind == ImportKind::Items
            && lacks_price
            && !header.is_foreign
            && !header.names.iter().any(|it| it == "item_id")
        {
            patch.set(LACKS_ITEM_ID, "yes");
        }
        if header.has_several_authorities() {
            patch.set(BY_AUTHORITY, "yes");
        }
        convert_foreign_fields(&mut patch);
        Ok(Some(patch))
    }

    /// Returns whether the row is a variant whose parent product has not been read yet.
    pub fn is_missing_parent(&self, header: &Header, row: &Row) -> bool {
        let cell = |field| Some(decode_cell(row.cells.get(header.column_index(field)?)?));
        cell("row_type").is_some_and(|kind| kind.starts_with("variation"))
            && cell("parent").is_some_and(|parent| !self.products.contains_key(&parent))
    }

    /// Normalizes a cell's value. A value that cannot be parsed is left as it is, and is reported later with
    /// the row's other errors.
    fn normalize(&mut self, field: &str, column: &str, text: String) -> String {
        let comma_is_decimal = self.delimiter != b',';
        match field {
            "price" | "local_price" | "price_per_kg" | "price_per_lb" => {
                normalize_price(text, self.currency, comma_is_decimal)
            }
            "balance" => {
                normalize_amount(&with_leading_sign(&text), self.currency, comma_is_decimal)
                    .unwrap_or(text)
            }
            "deposit" | "floor" => {
                normalize_amount(&text, self.currency, comma_is_decimal).unwrap_or(text)
            }
            "cost" | "line_total" => {
                let text = normalize_price(text, self.currency, comma_is_decimal);
                normalize_number(&text).unwrap_or(text)
            }
            "discount" if column.contains('%') && !text.is_empty() && !text.ends_with('%') => {
                text + "%"
            }
            "stock" | "min_stock" => normalize_quantity(text, self.delimiter),
            "rate" => normalize_number(text.trim_end_matches(['%', ' '])).unwrap_or(text),
            "pin" if Employee::is_valid_pin(&text) && !Employee::is_weak_pin(&text) => {
                (self.map_pin)(&text)
            }
            "pin" => String::new(),
            "tax_flag" if text.is_empty() => text,
            "tax_flag" if parse_yes_no(&text) == Some(false) => "none".to_owned(),
            "tax_flag" => column.trim_start_matches("Tax - ").replace(['"', ';'], ""),
            "option" if PLACEHOLDERS.contains(&text.as_str()) => String::new(),
            // The names that WooCommerce and Lightspeed R use for the standard tax.
            "tax"
                if matches!(
                    (column, text.as_str()),
                    ("Tax class", "") | ("Tax Class", "Item")
                ) =>
            {
                "standard".to_owned()
            }
            "tax" if text == "parent" => String::new(),
            _ => text,
        }
    }

    fn inherit(&mut self, patch: &mut RowPatch) {
        let is_variation = !patch.has_value("description") || patch.has_value("parent");
        let product = ["parent", "group"]
            .iter()
            .find_map(|field| self.products.get(patch.get(field)));
        // WooCommerce lists attributes for every product. Most variants already have them in their name, in
        // which case the separate list is not needed.
        let name = patch.get("description");
        let has_own_name = product.is_none_or(|product| {
            !name.is_empty() && product.get("description").is_none_or(|of| of != name)
        });
        if patch.has_field("row_type") && has_own_name {
            patch.cells.remove("option");
        }
        if is_variation && let Some(product) = product {
            for field in INHERITED_FIELDS {
                if !patch.has_value(field)
                    && let Some(text) = product.get(field)
                {
                    patch.set(field, text);
                }
            }
        } else if patch.has_value("group") {
            // Rows with a `group` immediately follow their parent product, so only the latest parent is kept.
            self.products = [(patch.get("group").to_owned(), patch.cells.clone())].into();
        } else if patch.get("row_type") == "variable" {
            let names = [
                patch.get("item_id").to_owned(),
                format!("id:{}", patch.get("other_id")),
            ];
            for name in names {
                if !name.is_empty() {
                    self.products.insert(name, patch.cells.clone());
                }
            }
        }
    }
}

/// Rewrites `valid_from` in a form that sorts by time, or removes it if it is empty.
fn normalize_start(patch: &mut RowPatch) -> Result<(), ImportProblem> {
    let text = match Vec::from_iter(patch.get(RowPatch::VALID_FROM).split('.'))[..] {
        [""] => {
            patch.cells.remove(RowPatch::VALID_FROM);
            return Ok(());
        }
        [day, month, year] => format!("{year}-{month:0>2}-{day:0>2}"),
        _ => patch.get(RowPatch::VALID_FROM).to_owned(),
    };
    // The parser would ignore an offset, so allow no text that is long enough to have one.
    let time = match text.parse::<jiff::civil::DateTime>() {
        Ok(time) if text.len() <= "2027-03-01T00:00:00".len() => time,
        _ => {
            return patch.refuse(RowPatch::VALID_FROM, row::WRITE_START);
        }
    };
    let text = format!("{}T{:02}:{:02}", time.date(), time.hour(), time.minute());
    patch.set(RowPatch::VALID_FROM, text);
    Ok(())
}

/// Combines a person's first and last names. If only one of them has a column, `name` is the other one, as in
/// `Prénom,Nom` or `Nombre,Apellidos`.
fn join_names(patch: &mut RowPatch) {
    let [first, last] = ["first_name", "last_name"].map(|field| patch.cells.remove(field));
    let name = patch.get("name").to_owned();
    if (first.is_none() && last.is_none())
        || (first.is_some() && last.is_some() && !name.is_empty())
    {
        return;
    }
    let parts = [first, Some(name), last].into_iter().flatten();
    patch.set("name", parts.filter(|part| !part.is_empty()).join(" "));
}

pub(super) fn is_inactive(status: &str) -> bool {
    matches!(
        status.to_lowercase().as_str(),
        "archived"
            | "draft"
            | "inactive"
            | "discontinued"
            | "deactivated"
            | "disabled"
            | "blocked"
            | "expired"
            | "terminated"
            | "inaktiv"
            | "inactivo"
            | "inactif"
    ) || (!status.is_empty() && parse_yes_no(status) == Some(false))
}

/// Converts the fields that only other systems have into Lanemesh's fields.
fn convert_foreign_fields(patch: &mut RowPatch) {
    if patch.has_value("option") && patch.has_value("description") {
        patch.set(
            "description",
            format!(
                "{}, {}",
                patch.get("description"),
                patch.get("option").replace(';', ", ")
            ),
        );
    }
    if let Some(local) = patch.cells.remove("local_price")
        && !local.is_empty()
    {
        patch.set("price", local);
    }
    if ["price", "price_type"]
        .iter()
        .any(|field| patch.get(field).eq_ignore_ascii_case("variable"))
    {
        patch.set("price", "0");
        patch.set("open_price", "yes");
    }
    if let Some(flags) = patch.cells.remove("tax_flag") {
        patch.set(
            "tax",
            flags.split(';').filter(|tax| *tax != "none").join(";"),
        );
        if !flags.is_empty() && !patch.has_value("tax") && !patch.has_value("taxable") {
            patch.set("taxable", "no");
        }
    }
    // A cell that cannot be read is reported when the row is merged.
    match patch.taxable().unwrap_or(None) {
        Some(false) => patch.set("tax", ""),
        Some(true) if !patch.has_value("tax") => patch.set("tax", "yes"),
        _ => {}
    }
    if patch.is_foreign && patch.has_field("department") {
        // Odoo writes a path as `All / Drinks / Hot`.
        let path = patch.get("department");
        let path = path
            .strip_prefix("All / ")
            .unwrap_or(path)
            .replace(" / ", ">");
        let path = path.trim_matches([' ', '>']);
        patch.set(
            "department",
            if path.is_empty() {
                super::merge::OTHER_DEPARTMENT
            } else {
                path
            },
        );
    }
}
