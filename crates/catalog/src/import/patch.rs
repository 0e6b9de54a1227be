//! A row in our own fields and spellings, whichever system wrote it.

use std::borrow::Cow;
use std::collections::BTreeMap;

use money::Currency;
use serde::{Deserialize, Serialize};

use super::header::Header;
use super::rows::Row;
use super::text::{cell_text, plain_amount, plain_number, yes_or_no};
use super::{ImportKind, ImportProblem, MapPin};
use crate::Employee;
use crate::card_data::{CODE_FIELDS, code_holds_card_data, holds_card_data};

/// The most characters of a cell that an error message shows.
const SHOWN_CHARS_MAX: usize = 60;
/// The most characters of a cell.
pub(super) const TEXT_CHARS_MAX: usize = 200;
/// What a variation takes from its product where it says nothing itself.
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

/// What one row of a file says about a record. A field that it lacks stays as it is; an empty one is cleared.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RowPatch {
    pub(super) kind: ImportKind,
    /// The line of the file, from 1.
    pub(super) row: u64,
    pub(super) currency: Currency,
    /// Whether another system wrote it.
    pub(super) is_foreign: bool,
    /// A PIN is here as its hash.
    pub(super) cells: CellTexts,
}

impl RowPatch {
    /// Empty where the row has no such field.
    pub(super) fn get(&self, field: &str) -> &str {
        // A row has few fields, and most names differ in length: faster than a search by order.
        let cell = self.cells.iter().find(|(name, _)| *name == field);
        cell.map_or("", |(_, text)| text)
    }

    pub(super) fn has(&self, field: &str) -> bool {
        self.cells.contains_key(field)
    }

    pub(super) fn set(&mut self, field: &'static str, text: impl Into<String>) {
        self.cells.insert(field.into(), text.into());
    }

    /// The text of a field that is kept as it is written.
    pub(super) fn text(&self, field: &str) -> Result<&str, ImportProblem> {
        match self.get(field) {
            text if text.chars().count() > TEXT_CHARS_MAX => Err(self.problem(
                field,
                format!("it is longer than {TEXT_CHARS_MAX} characters"),
            )),
            text => Ok(text),
        }
    }

    /// The same where it must not be empty.
    pub(super) fn needed(&self, field: &str) -> Result<&str, ImportProblem> {
        match self.text(field)? {
            "" => Err(self.problem(field, "it is empty")),
            text => Ok(text),
        }
    }

    /// Whether a field says yes; no where it is empty.
    pub(super) fn yes(&self, field: &str) -> Result<bool, ImportProblem> {
        yes_or_no(self.get(field)).ok_or_else(|| self.problem(field, "write yes or no"))
    }

    /// The entries of a field, at most `most`, separated by `;`. `why` is the problem if `read` fails.
    pub(super) fn list<T>(
        &self,
        field: &str,
        most: usize,
        why: &str,
        read: impl Fn(&str) -> Option<T>,
    ) -> Result<Vec<T>, ImportProblem> {
        let texts = self.get(field).split(';').map(str::trim);
        let read: Option<Vec<T>> = texts.filter(|text| !text.is_empty()).map(read).collect();
        match read {
            Some(list) if list.len() <= most => Ok(list),
            Some(_) => Err(self.problem(field, format!("write at most {most}"))),
            None => Err(self.problem(field, why)),
        }
    }

    /// A problem with a field. Of employees no cell with a digit is shown: where a comma is missing, the PIN is in
    /// another column.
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
    pub map_pin: MapPin,
    /// What products hand down to their variations, by the name under which those refer to them.
    pub products: BTreeMap<String, CellTexts>,
}

impl Translator {
    /// None for a row that is nothing to sell: a picture, the product above variations, or an archived item.
    pub fn patch(&mut self, header: &Header, row: &Row) -> Result<Option<RowPatch>, ImportProblem> {
        let (has, wants) = (row.cells.len(), header.names.len());
        let is_short = has < wants && header.kind == ImportKind::Employees;
        if is_short || row.cells.iter().skip(wants).any(|cell| !cell.is_empty()) {
            let why = format!(
                "the row has {has} cells and the header {wants}: is a comma missing, or not in quotes?"
            );
            return Err(ImportProblem::of_row(row.line, why));
        }
        if row.swallows_rows(wants, self.delimiter) {
            let why = "a quote is opened in this row and closed in a later one, so all rows up to there are left out: \
                       close it, or remove it";
            return Err(ImportProblem::of_row(row.line, why));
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
            let text = self.spelled(field, name, cell_text(cell));
            let holds = if CODE_FIELDS.contains(&field) {
                code_holds_card_data
            } else {
                holds_card_data
            };
            if holds(&text) {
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
        let is_picture = patch.has("group")
            && ["description", "item_id", "gtin", "price", "option"]
                .iter()
                .all(|field| patch.get(field).is_empty());
        self.inherit(&mut patch);
        if is_picture
            || matches!(patch.get("row_type"), "variable" | "grouped")
            || patch.yes("archived")?
            || is_inactive(patch.get("active"))
        {
            return Ok(None);
        }
        fold_item(&mut patch)?;
        Ok(Some(patch))
    }

    /// Whether a row is a variation of a product that has not been read yet.
    pub fn lacks_product(&self, header: &Header, row: &Row) -> bool {
        let cell = |field| {
            header
                .place(field)
                .and_then(|place| row.cells.get(place))
                .map(|cell| cell_text(cell))
        };
        cell("row_type").is_some_and(|kind| kind.starts_with("variation"))
            && cell("parent").is_some_and(|parent| !self.products.contains_key(&parent))
    }

    /// What cannot be read stays as it is, and is refused with the rest of the row.
    fn spelled(&mut self, field: &str, column: &str, text: String) -> String {
        let comma_is_decimal = self.delimiter != b',';
        match field {
            "price" | "local_price" | "price_per_kg" | "price_per_lb" | "deposit" | "floor" => {
                plain_amount(&text, self.currency, comma_is_decimal).unwrap_or(text)
            }
            "stock"
                if !comma_is_decimal
                    && !text.starts_with("0,")
                    && text.split(',').nth(1).is_some_and(|group| group.len() == 3) =>
            {
                text.replace(',', "")
            }
            "rate" | "stock" => plain_number(text.trim_end_matches(['%', ' '])).unwrap_or(text),
            "pin" if Employee::may_have_pin(&text) => (self.map_pin)(&text),
            "pin" => String::new(),
            "tax_flag" if text.is_empty() => text,
            "tax_flag" if yes_or_no(&text) == Some(false) => "none".to_owned(),
            "tax_flag" => column.trim_start_matches("Tax - ").replace(['"', ';'], ""),
            "option" if matches!(text.as_str(), "Regular" | "Default Title") => String::new(),
            // What WooCommerce and Lightspeed R call the standard tax.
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
        // WooCommerce lists the attributes of every product, and most variations have theirs in their name.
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
            // Such variations follow their product at once.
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

/// Folds the fields that only other systems have into ours.
fn fold_item(patch: &mut RowPatch) -> Result<(), ImportProblem> {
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
        _ => Some(patch.yes("taxable")?),
    };
    match taxable {
        Some(false) => patch.set("tax", ""),
        Some(true) if patch.get("tax").is_empty() => patch.set("tax", "yes"),
        _ => {}
    }
    if patch.is_foreign && patch.has("department") {
        // The end of a path such as `All / Drinks`.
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
