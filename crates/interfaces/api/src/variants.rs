//! Presents a product with variants as one entry, and then its options one at a time, such as color and size.

use catalog::{Item, ItemId, ProductId, Variant, fold_text};
use itertools::Itertools;
use serde::{Deserialize, Serialize};

use crate::ItemMatch;

/// A product, and the values that were chosen for its first options.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VariantChoice {
    pub product: ProductId,
    pub chosen: Vec<String>,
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
                variants: Some(VariantChoice {
                    product: variant.product.clone(),
                    chosen: Vec::new(),
                }),
                ..to_match(item)
            });
        }
    }
    entries
}

impl VariantChoice {
    /// Lists the values of the next option in their natural order, each with its stock. An option that has only
    /// one value is skipped. `items` are the product's variants.
    pub fn next_entries(
        &self,
        items: &[Item],
        stock_milli: &dyn Fn(&ItemId) -> Option<i64>,
        to_match: ToMatch<'_>,
    ) -> Vec<ItemMatch> {
        let on_sale = items.iter().filter(|item| !item.archived);
        let variants = on_sale.filter_map(|item| Some((item, item.selling.variant.as_deref()?)));
        let mut left =
            Vec::from_iter(variants.filter(|(_, it)| values(it).starts_with(&self.chosen)));
        left.sort_by_key(|(_, variant)| variant.position);

        let value_at = |variant: &Variant, at: usize| values(variant).get(at).cloned();
        let depth = left.iter().map(|(_, it)| it.options.len()).max();
        let differs = |at: &usize| !left.iter().map(|(_, it)| value_at(it, *at)).all_equal();
        let option = (0..depth.unwrap_or(0)).find(differs);

        // A variant that no option tells apart gets an entry of its own.
        let mut groups: Vec<(Option<String>, Vec<_>)> = Vec::new();
        for &(item, variant) in &left {
            let value = option.and_then(|at| value_at(variant, at));
            match groups
                .iter_mut()
                .find(|it| value.is_some() && it.0 == value)
            {
                Some((_, group)) => group.push((item, variant)),
                None => groups.push((value, vec![(item, variant)])),
            }
        }
        sort_naturally(&mut groups, |(value, _)| value.as_deref().unwrap_or(""));

        let entries = groups.into_iter().map(|(_, group)| {
            let (item, variant) = group[0];
            let mut chosen = values(variant);
            if let Some(at) = option.filter(|_| group.len() > 1) {
                chosen.truncate(at + 1);
            }

            let levels = group.iter().filter_map(|(item, _)| stock_milli(&item.id));
            ItemMatch {
                description: chosen.join(", "),
                stock_milli: levels.reduce(i64::saturating_add),
                variants: (group.len() > 1).then(|| VariantChoice {
                    product: self.product.clone(),
                    chosen,
                }),
                ..to_match(item)
            }
        });
        entries.collect()
    }
}

fn values(variant: &Variant) -> Vec<String> {
    Vec::from_iter(variant.options.iter().map(|(_, value)| value.clone()))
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
