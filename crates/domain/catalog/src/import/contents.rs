//! Recognizes columns by their contents when their names are unknown.
//!
//! A wrong guess could charge a wrong amount, so a field is assigned only if exactly one column fits it. The report
//! lists every guess.

use i18n::row;
use itertools::Itertools;

use super::header::Header;
use super::rows::Row;
use super::text::{decode_cell, normalize_number};
use super::units::parse_unit;
use super::{ColumnMap, ImportKind};
use crate::{Gtin, is_email};

/// The number of rows that are examined.
pub(super) const SAMPLE_ROWS: usize = 200;

impl Header {
    /// Assigns fields to the columns that neither their names nor `map` explain.
    pub(super) fn recognize_contents(&mut self, sample: &[&Row], map: &ColumnMap) {
        // A first row that holds numbers is data, which must not be lost as a header.
        if self
            .names
            .iter()
            .any(|name| normalize_number(name).is_some())
        {
            return;
        }

        let columns = Vec::from_iter((0..self.names.len()).map(|place| {
            let cells = sample.iter().filter_map(|row| row.cells.get(place));
            Vec::from_iter(
                cells
                    .map(|cell| decode_cell(cell))
                    .filter(|text| !text.is_empty()),
            )
        }));
        let wanted: &[&'static str] = match self.kind {
            ImportKind::Customers => &["email", "phone"],
            ImportKind::Items if !self.is_foreign => &[],
            // An amount may also be a weight or a cost, so it never changes the prices of numbered items.
            ImportKind::Items if !self.has("item_id") && self.missing_field().is_some() => {
                &["gtin", "sold_by", "price", "description"]
            }
            ImportKind::Items => &["gtin", "sold_by"],
            ImportKind::Prices
            | ImportKind::SupplierPrices
            | ImportKind::Count
            | ImportKind::Delivery => &["gtin"],
            _ => &[],
        };
        for &field in wanted {
            let fitting = (0..columns.len())
                .filter(|&place| {
                    self.fields[place].is_none()
                        && !map.contains_key(&self.names[place])
                        && fits(field, &columns[place])
                })
                .collect_vec();
            if let [place] = fitting[..]
                && !self.has(field)
            {
                self.fields[place] = Some(field);
                self.guesses.push(
                    row::GuessedColumn {
                        column: &self.names[place],
                        field,
                    }
                    .note(),
                );
            }
        }

        let has_other_key = self.has("other_id") && self.has("gtin");
        if let Some(place) = self.column_index("item_id")
            && columns[place].is_empty()
            && sample.len() < SAMPLE_ROWS
            && has_other_key
            && !map.contains_key(&self.names[place])
        {
            self.fields[place] = None;
        }
    }
}

/// Returns whether a column's filled cells look like values of `field`. A few may be mistyped.
fn fits(field: &str, cells: &[String]) -> bool {
    let is_value = |text: &&String| match field {
        "gtin" => text.len() > 10 && Gtin::parse(&format!("{text:0>12}")).is_ok(),
        "sold_by" => parse_unit(text).is_some(),
        "price" => {
            let number = text.trim_matches(['$', '€', '£', ' ']);
            number.contains(['.', ',']) && normalize_number(number).is_some()
        }
        "email" => is_email(text),
        "phone" => {
            let digits = text.replace(['+', '-', '(', ')', ' '], "");
            (9..text.len()).contains(&digits.len()) && digits.parse::<u64>().is_ok()
        }
        _ => text.matches(char::is_alphabetic).count() * 2 > text.chars().count(),
    };

    // A column with only measures is more likely a shipping weight's unit, or the sizes M and L.
    let units = cells.iter().filter_map(|text| parse_unit(text));
    if field == "sold_by" && units.map(|it| it.is_measured()).all_equal() {
        return false;
    }
    cells.iter().filter(is_value).count() * 5 > cells.len() * 3
}
