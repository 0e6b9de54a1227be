//! A row translated into Lanemesh's fields and formats, regardless of which system exported it.

use std::borrow::Cow;
use std::collections::BTreeMap;

use money::Currency;
use serde::{Deserialize, Serialize};

use super::header::Header;
use super::rows::Row;
use super::text::{cell_text, normalize_amount, normalize_number, yes_or_no};
use super::{ImportKind, ImportProblem, PinHasher};
use crate::Employee;
use crate::card_data::{CODE_FIELDS, code_contains_card_data, contains_card_data};

/// The maximum number of characters of a cell to show in an error message.
const SHOWN_CHARS_MAX: usize = 60;
/// The maximum length of a cell, in characters.
pub(super) const TEXT_CHARS_MAX: usize = 200;
/// The fields that a variant inherits from its parent product when its own are empty.
const INHERITED: [&str; 9] = [
    "active",
    "gift_card",
    "description",
    "department",
    "brand",
    "tax",
    "tax_flag",
    "taxable",
    "weighed",
];

pub(super) type CellTexts = BTreeMap<Cow<'static, str>, String>;

/// The changes that one row makes to a record. A missing field is left unchanged, and an empty field is
/// cleared.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RowPatch {
    pub(super) kind: ImportKind,
    /// The 1-based line number in the file.
    pub(super) row: u64,
    pub(super) currency: Currency,
    /// Whether the row was exported by another system.
    pub(super) is_foreign: bool,
    /// The cell values by field. PINs are already hashed.
    pub(super) cells: CellTexts,
}

impl RowPatch {
    /// Returns a field's value, or an empty string if the row lacks the field.
    pub(super) fn get(&self, field: &str) -> &str {
        // A row has few fields and most names differ in length, so a linear scan is faster than a tree
        // lookup.
        let cell = self.cells.iter().find(|(name, _)| *name == field);
        cell.map_or("", |(_, text)| text)
    }

    pub(super) fn has(&self, field: &str) -> bool {
        self.cells.contains_key(field)
    }

    pub(super) fn set(&mut self, field: &'static str, text: impl Into<String>) {
        self.cells.insert(field.into(), text.into());
    }

    /// Returns the value of a free-text field, checking its length.
    pub(super) fn text(&self, field: &str) -> Result<&str, ImportProblem> {
        match self.get(field) {
            text if text.chars().count() > TEXT_CHARS_MAX => Err(self.problem(
                field,
                format!("it is longer than {TEXT_CHARS_MAX} characters"),
            )),
            text => Ok(text),
        }
    }

    /// Like [`Self::text`], but fails if the field is empty.
    pub(super) fn required(&self, field: &str) -> Result<&str, ImportProblem> {
        match self.text(field)? {
            "" => Err(self.problem(field, "it is empty")),
            text => Ok(text),
        }
    }

    /// Parses a yes/no field. An empty field means no.
    pub(super) fn flag(&self, field: &str) -> Result<bool, ImportProblem> {
        yes_or_no(self.get(field)).ok_or_else(|| self.problem(field, "write yes or no"))
    }

    /// Parses a list of at most `max` entries separated by `;`. `why` is the error message if `read` fails.
    pub(super) fn list<T>(
        &self,
        field: &str,
        max: usize,
        why: &str,
        read: impl Fn(&str) -> Option<T>,
    ) -> Result<Vec<T>, ImportProblem> {
        let texts = self.get(field).split(';').map(str::trim);
        let read: Option<Vec<T>> = texts.filter(|text| !text.is_empty()).map(read).collect();
        match read {
            Some(list) if list.len() <= max => Ok(list),
            Some(_) => Err(self.problem(field, format!("write at most {max}"))),
            None => Err(self.problem(field, why)),
        }
    }

    /// Builds an error for a field. In employee files, a cell that contains a digit is never shown, because a
    /// missing comma shifts the PIN into another column.
    pub(super) fn problem(&self, field: &str, message: impl Into<String>) -> ImportProblem {
        let text = self.get(field);
        let is_secret = self.kind == ImportKind::Employees
            && text.chars().any(|c| !c.is_alphabetic() && c != ' ');
        let shown = if is_secret { 0 } else { SHOWN_CHARS_MAX };
        ImportProblem {
            row: self.row,
            column: Some(field.to_owned()),
            value: text.chars().take(shown).collect(),
            message: message.into(),
        }
    }
}

/// Turns rows into patches.
pub(super) struct Translator {
    pub currency: Currency,
    pub delimiter: u8,
    pub map_pin: PinHasher,
    /// The fields that parent products pass on to their variants, keyed by the name that the variants use to
    /// refer to the parent.
    pub products: BTreeMap<String, CellTexts>,
}

impl Translator {
    /// Translates a row. Returns `None` if the row is not a sellable item: an image, the parent of variants,
    /// or an archived item.
    pub fn patch(&mut self, header: &Header, row: &Row) -> Result<Option<RowPatch>, ImportProblem> {
        let (has, wants) = (row.cells.len(), header.names.len());
        let is_short = has < wants && header.kind == ImportKind::Employees;
        if is_short || row.cells.iter().skip(wants).any(|cell| !cell.is_empty()) {
            let why = format!(
                "the row has {has} cells but the header has {wants}: is a comma missing, or \
                 not in quotes?"
            );
            return Err(ImportProblem::for_row(row.line, why));
        }
        if row.swallows_rows(wants, self.delimiter) {
            let why = "a quote is opened in this row and closed in a later one, so all rows up to \
             there are skipped: close it, or remove it";
            return Err(ImportProblem::for_row(row.line, why));
        }
        let mut patch = RowPatch {
            kind: header.kind,
            row: row.line,
            currency: self.currency,
            is_foreign: header.is_foreign,
            cells: CellTexts::new(),
        };
        for ((field, name), cell) in header.fields.iter().zip(&header.names).zip(&row.cells) {
            let Some(field) = *field else { continue };
            let text = self.normalize(field, name, cell_text(cell));
            let contains_card = if CODE_FIELDS.contains(&field) {
                code_contains_card_data
            } else {
                contains_card_data
            };
            if contains_card(&text) {
                return Err(patch.problem(
                    field,
                    "it looks like a payment card number, which is never stored: remove it",
                ));
            }
            let all = patch.cells.entry(field.into()).or_default();
            if !all.is_empty() && !text.is_empty() {
                all.push(';');
            }
            all.push_str(&text);
        }
        if header.kind != ImportKind::Items {
            return Ok(Some(patch));
        }
        let is_image = patch.has("group")
            && ["description", "item_id", "gtin", "price", "option"]
                .iter()
                .all(|field| patch.get(field).is_empty());
        self.inherit(&mut patch);
        if is_image
            || matches!(patch.get("row_type"), "variable" | "grouped")
            || patch.flag("archived")?
            || is_inactive(patch.get("active"))
        {
            return Ok(None);
        }
        convert_foreign_fields(&mut patch)?;
        Ok(Some(patch))
    }

    /// Returns whether the row is a variant whose parent product has not been read yet.
    pub fn is_missing_parent(&self, header: &Header, row: &Row) -> bool {
        let cell = |field| {
            header
                .column_index(field)
                .and_then(|place| row.cells.get(place))
                .map(|cell| cell_text(cell))
        };
        cell("row_type").is_some_and(|kind| kind.starts_with("variation"))
            && cell("parent").is_some_and(|parent| !self.products.contains_key(&parent))
    }

    /// Normalizes a cell's value. A value that cannot be parsed is left as it is, and is reported later with
    /// the row's other errors.
    fn normalize(&mut self, field: &str, column: &str, text: String) -> String {
        let comma_is_decimal = self.delimiter != b',';
        match field {
            "price" | "local_price" | "price_per_kg" | "price_per_lb" | "deposit" | "floor" => {
                normalize_amount(&text, self.currency, comma_is_decimal).unwrap_or(text)
            }
            "stock"
                if !comma_is_decimal
                    && !text.starts_with("0,")
                    && text.split(',').nth(1).is_some_and(|group| group.len() == 3) =>
            {
                text.replace(',', "")
            }
            "rate" | "stock" => normalize_number(text.trim_end_matches(['%', ' '])).unwrap_or(text),
            "pin" if Employee::is_valid_pin(&text) => (self.map_pin)(&text),
            "pin" => String::new(),
            "tax_flag" if text.is_empty() => text,
            "tax_flag" if yes_or_no(&text) == Some(false) => "none".to_owned(),
            "tax_flag" => column.trim_start_matches("Tax - ").replace(['"', ';'], ""),
            "option" if matches!(text.as_str(), "Regular" | "Default Title") => String::new(),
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
        let is_variation = patch.get("description").is_empty() || !patch.get("parent").is_empty();
        let product = ["parent", "group"]
            .iter()
            .find_map(|field| self.products.get(patch.get(field)));
        // WooCommerce lists the attributes of every product, but most variants already include them in their
        // name.
        let name = patch.get("description");
        let has_own_name = product.is_none_or(|product| {
            !name.is_empty() && product.get("description").is_none_or(|of| of != name)
        });
        if patch.has("row_type") && has_own_name {
            patch.cells.remove("option");
        }
        if let Some(product) = product.filter(|_| is_variation) {
            for field in INHERITED {
                if let Some(text) = product.get(field).filter(|_| patch.get(field).is_empty()) {
                    patch.set(field, text);
                }
            }
        } else if !patch.get("group").is_empty() {
            // These variants immediately follow their parent, so only the latest parent is kept.
            self.products = [(patch.get("group").to_owned(), patch.cells.clone())].into();
        } else if patch.get("row_type") == "variable" {
            let names = [
                patch.get("item_id").to_owned(),
                format!("id:{}", patch.get("other_id")),
            ];
            self.products.extend(
                names
                    .into_iter()
                    .filter(|name| !name.is_empty())
                    .map(|name| (name, patch.cells.clone())),
            );
        }
    }
}

fn is_inactive(status: &str) -> bool {
    matches!(status.to_lowercase().as_str(), "archived" | "draft")
        || (!status.is_empty() && yes_or_no(status) == Some(false))
}

/// Converts the fields that only other systems have into Lanemesh's fields.
fn convert_foreign_fields(patch: &mut RowPatch) -> Result<(), ImportProblem> {
    if !patch.get("option").is_empty() && patch.has("description") {
        patch.set(
            "description",
            format!(
                "{}, {}",
                patch.get("description"),
                patch.get("option").replace(';', ", ")
            ),
        );
    }
    if let Some(local) = patch
        .cells
        .remove("local_price")
        .filter(|price| !price.is_empty())
    {
        patch.set("price", local);
    }
    if patch.get("price").eq_ignore_ascii_case("variable") {
        patch.set("price", "0");
        patch.set("open_price", "yes");
    }
    if let Some(flags) = patch.cells.remove("tax_flag") {
        patch.set(
            "tax",
            Vec::from_iter(flags.split(';').filter(|tax| *tax != "none")).join(";"),
        );
    }
    let taxable = match patch.get("taxable") {
        "" => None,
        "taxable" => Some(true),
        "none" | "shipping" => Some(false),
        _ => Some(patch.flag("taxable")?),
    };
    match taxable {
        Some(false) => patch.set("tax", ""),
        Some(true) if patch.get("tax").is_empty() => patch.set("tax", "yes"),
        _ => {}
    }
    if patch.is_foreign && patch.has("department") {
        // Use the last segment of a path such as `All / Drinks`.
        let last = patch
            .get("department")
            .rsplit('>')
            .next()
            .and_then(|path| path.rsplit(" / ").next());
        let last = last
            .map(str::trim)
            .filter(|name| !name.is_empty())
            .unwrap_or(super::merge::OTHER_DEPARTMENT)
            .to_owned();
        patch.set("department", last);
    }
    Ok(())
}
