//! Reads the columns that make an item a variant of a product.

use itertools::Itertools;

use super::RowPatch;
use super::header::Header;
use super::patch::{INHERITED_FIELDS, Translator};
use super::rows::Row;
use super::text::decode_cell;
use super::words::slugify;
use crate::{ProductId, Variant};

/// The option values that Square and Shopify give a product without variants.
pub(super) const PLACEHOLDERS: [&str; 2] = ["Regular", "Default Title"];

impl Translator {
    /// Completes a row that has an option but no name from the row above. A spreadsheet states a merged cell
    /// only in its first row. Prices, codes and stock are never shared.
    pub(super) fn fill_merged_cells(&mut self, header: &Header, row: &mut Row) {
        if !header.has("option") || !header.has("description") || header.has("parent") {
            return;
        }

        let mut cells = row.cells.iter().enumerate().zip(&header.fields);
        let has_option = cells
            .clone()
            .any(|((_, cell), field)| *field == Some("option") && !cell.trim_ascii().is_empty());
        let is_new_product = cells.any(|((place, cell), field)| match *field {
            _ if cell.trim_ascii().is_empty() => false,
            Some("group") => self.above.get(place) != Some(cell),
            other => other == Some("description"),
        });

        if has_option && !is_new_product {
            let is_shared =
                |field| matches!(field, "group" | "option") || INHERITED_FIELDS.contains(&field);
            for ((cell, above), field) in row.cells.iter_mut().zip(&self.above).zip(&header.fields)
            {
                if cell.trim_ascii().is_empty() && field.is_some_and(is_shared) {
                    cell.clone_from(above);
                }
            }
        }
        self.above.clone_from(&row.cells);
    }

    /// Restates another system's option columns in Lanemesh's own.
    pub(super) fn link_variant(&mut self, header: &Header, row: &Row, patch: &mut RowPatch) {
        let mut options = Vec::new();
        for (place, (field, cell)) in header.fields.iter().zip(&row.cells).enumerate() {
            let text = || decode_cell(cell).replace([';', '='], " ");
            match *field {
                _ if cell.trim_ascii().is_empty() => {}
                Some("option_name") => _ = self.option_names.insert(place + 1, text()),
                Some("option") if !PLACEHOLDERS.contains(&text().as_str()) => {
                    // A column such as `Size` is named after its option, unlike `Variation Name`.
                    let column =
                        Some(&header.names[place]).filter(|name| !name.contains([' ', '_']));
                    let name = self.option_names.get(&place).or(column);
                    options.push(format!("{}={}", name.map_or("", String::as_str), text()));
                }
                _ => {}
            }
        }

        let parent = self.products.get(patch.get("parent"));
        let name = match parent.and_then(|parent| parent.get("description")) {
            Some(name) => name.clone(),
            // WooCommerce also lists the attributes of products without variants.
            None if patch.has_field("row_type") => return,
            None => patch.get("description").to_owned(),
        };
        if !options.is_empty() && !name.is_empty() {
            patch.set("variant_of", name);
            patch.set(
                "variant_group",
                [patch.get("group"), patch.get("parent")].concat(),
            );
            patch.set("variant_options", options.join(";"));
        }
    }
}

/// Reads a row's variant. Variants keep the order of the file unless it states another.
pub(super) fn read(cells: &RowPatch) -> Option<Box<Variant>> {
    let name = cells.get("variant_of");
    let options = cells.get("variant_options");
    if name.is_empty() || options.is_empty() {
        return None;
    }

    let product = match cells.get("variant_group") {
        "" => slugify(name),
        group => group.to_owned(),
    };
    let options = options.split(';').map(|option| {
        let (name, value) = option.split_once('=').unwrap_or(("", option));
        (name.trim().to_owned(), value.trim().to_owned())
    });
    Some(Box::new(Variant {
        product: ProductId(product),
        name: name.to_owned(),
        options: options.collect(),
        position: cells
            .get("variant_order")
            .parse()
            .unwrap_or(cells.row as u32),
    }))
}

pub(super) fn options_text(variant: &Variant) -> String {
    let mut options = variant
        .options
        .iter()
        .map(|(name, value)| format!("{name}={value}"));
    options.join(";").trim_start_matches('=').replace(";=", ";")
}
