//! Presents a product with variants as one entry, and then as a grid of its options, such as color by size.

use catalog::{Item, ItemId, Variant, fold_text};
use itertools::Itertools;
use serde::{Deserialize, Serialize};

use crate::ItemMatch;

/// The variants of one product, such as its colors by its sizes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct VariantGrid {
    pub columns: Vec<String>,
    pub rows: Vec<VariantRow>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VariantRow {
    /// Empty if the product has only one option.
    pub label: String,
    /// One cell per column. It is `None` if the product is not sold in that combination.
    pub cells: Vec<Option<ItemMatch>>,
}

/// Describes an item on its own.
type ToMatch<'a> = &'a dyn Fn(&Item) -> ItemMatch;

/// Lists items with one entry per product. If one of the search's `words` names an option, such as a color, or
/// if it found only one variant, that product's variants are listed instead. Tiles have no words.
pub fn group_variants(items: &[Item], words: &str, to_match: ToMatch<'_>) -> Vec<ItemMatch> {
    let words = Vec::from_iter(words.split_whitespace().map(fold_text));
    let names_option = |item: &Item| {
        let label = item
            .selling
            .variant
            .as_ref()
            .map(|it| fold_text(&it.label()));
        let mut values = label.iter().flat_map(|label| label.split([' ', ',']));
        values.any(|value| words.iter().any(|word| value.starts_with(word)))
    };

    let mut entries = Vec::new();
    for item in items {
        let Some(variant) = &item.selling.variant else {
            entries.push(to_match(item));
            continue;
        };

        let variants = Vec::from_iter(items.iter().filter(|it| it.product() == item.product()));
        let is_specific = variants.len() == 1 || variants.iter().any(|it| names_option(it));
        if is_specific && !words.is_empty() {
            entries.push(to_match(item));
        } else if variants[0].id == item.id {
            entries.push(ItemMatch {
                description: variant.name.clone(),
                product: Some(variant.product.clone()),
                ..to_match(item)
            });
        }
    }
    entries
}

impl VariantGrid {
    /// Arranges a product's variants. The columns are the values of its last option, which is usually the size, and
    /// each row is a combination of the other options. Archived variants are left out.
    pub fn new(
        items: &[Item],
        stock_milli: &dyn Fn(&ItemId) -> Option<i64>,
        to_match: ToMatch<'_>,
    ) -> VariantGrid {
        let on_sale = items.iter().filter(|item| !item.archived);
        let variants = on_sale.filter_map(|item| Some((item, item.selling.variant.as_deref()?)));
        let variants = variants.sorted_by_key(|(_, variant)| variant.position);
        let placed = Vec::from_iter(variants.map(|(item, variant)| (item, place(variant))));

        let mut columns = placed
            .iter()
            .map(|(_, (_, column))| column.clone())
            .unique()
            .collect_vec();
        sort_naturally(&mut columns, String::as_str);

        let mut rows: Vec<VariantRow> = Vec::new();
        for (item, (label, column)) in placed {
            let column = columns
                .iter()
                .position(|known| *known == column)
                .expect("every column is listed");

            // A variant that no option tells apart gets a row of its own.
            let is_free = |row: &VariantRow| row.label == label && row.cells[column].is_none();
            let row = rows.iter().position(is_free).unwrap_or_else(|| {
                rows.push(VariantRow {
                    label,
                    cells: vec![None; columns.len()],
                });
                rows.len() - 1
            });
            rows[row].cells[column] = Some(ItemMatch {
                stock_milli: stock_milli(&item.id),
                ..to_match(item)
            });
        }
        sort_naturally(&mut rows, |row| &row.label);

        VariantGrid { columns, rows }
    }

    /// Returns the cells row by row.
    pub fn cells(&self) -> impl Iterator<Item = Option<&ItemMatch>> {
        self.rows
            .iter()
            .flat_map(|row| &row.cells)
            .map(Option::as_ref)
    }
}

/// Returns the labels of a variant's row and column.
fn place(variant: &Variant) -> (String, String) {
    let mut values = Vec::from_iter(variant.options.iter().map(|(_, value)| value.as_str()));
    let column = values.pop().unwrap_or_default();
    (values.join(", "), column.to_owned())
}

/// Sorts sizes from small to large. Values that cannot be compared, such as colors, keep their order.
pub fn sort_naturally<T>(list: &mut [T], value: impl Fn(&T) -> &str) {
    let scales = Vec::from_iter(list.iter().map(|entry| parse_size(value(entry)).0));
    list.sort_by_cached_key(|entry| {
        let (scale, size) = parse_size(value(entry));
        (scales.iter().position(|known| *known == scale), size)
    });
}

/// Splits a value into its scale and its place on that scale. The scale of `EU 38` is `eu`, and that of sizes
/// in letters is `None`. Numbers are in thousandths.
fn parse_size(value: &str) -> (Option<String>, Vec<i64>) {
    let value = value.to_lowercase();
    if let Some(size) = letter_size(&value) {
        return (None, vec![size]);
    }

    let scale = value.chars().filter(char::is_ascii_alphabetic).collect();
    let value = value.replace(',', ".").replace('½', ".5");
    let numbers = value.split(|c: char| !c.is_ascii_digit() && c != '.');
    let numbers = numbers.filter_map(|number| {
        let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
        format!("{whole}{fraction:0<3.3}")
            .parse()
            .ok()
            .filter(|_| !whole.is_empty())
    });
    (Some(scale), numbers.collect())
}

/// Returns the distance from medium of a size such as `xs`, `2xl`, `x-large` or `s/m`.
fn letter_size(value: &str) -> Option<i64> {
    let size = value.split('/').next()?.replace([' ', '-'], "");
    let words = [
        ("extra", "x"),
        ("small", "s"),
        ("medium", "m"),
        ("large", "l"),
    ];
    let size = (words.iter()).fold(size, |size, (word, letter)| size.replace(word, letter));

    let extras = size.trim_end_matches(['s', 'l']);
    let count = match extras.strip_suffix('x').map(str::parse::<u8>) {
        Some(Ok(count)) => i64::from(count),
        _ if extras.chars().all(|c| c == 'x') => extras.len() as i64,
        _ => return (size == "m").then_some(0),
    };
    match &size[extras.len()..] {
        "s" => Some(-1 - count),
        "l" => Some(1 + count),
        "" if count > 0 => Some(1 + count),
        _ => None,
    }
}
