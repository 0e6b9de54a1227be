//! Creates a product's variants: one item for each combination of its options.

use catalog::{Item, ItemId, ProductId, Record, Variant, fold_text};
use itertools::Itertools;
use serde::{Deserialize, Serialize};

use crate::{AdminRefusal, AdminState, ItemFields, items};

const VARIANTS_MAX: usize = 250;

/// A product as it was typed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProductFields {
    /// Any variant of an existing product, or an item that becomes a product's first variant.
    pub item: Option<ItemId>,
    /// The fields in which new variants differ from `item`. The description is the product's name.
    pub shared: ItemFields,
    /// Each option's name and values, in order. An option without values is ignored.
    pub options: Vec<(String, Vec<String>)>,
}

type Combination = Vec<(String, String)>;

/// Returns the records of every combination. Existing variants keep their numbers, codes, prices and stock.
///
/// `inherited_costs` receives the costs that new variants take from an existing one, unless a cost was typed.
pub(crate) fn save(
    fields: &ProductFields,
    inherited_costs: &mut Vec<Record>,
    state: &dyn AdminState,
) -> Result<Vec<Record>, AdminRefusal> {
    let combinations = combine(&fields.options).ok_or_else(|| {
        AdminRefusal::invalid(
            "values-1",
            i18n::admin::BadOptions { max: VARIANTS_MAX }.note(),
        )
    })?;

    let mut records = items::save(fields.item.clone(), &fields.shared, state)?;
    let model = records.iter().find_map(|record| match record {
        Record::Item(item) => Some(item.clone()),
        _ => None,
    });
    let model = model.expect("saving an item returns its record");
    items::check_item(&model)?;
    let cost = records.iter().find_map(|record| match record {
        Record::Stock { cost, .. } => *cost,
        _ => None,
    });
    records.retain(|record| matches!(record, Record::Department(_) | Record::Tax(_)));

    let mut existing = Vec::new();
    let product = if let Some(own) = &model.selling.variant {
        state.any_item(&mut |item| {
            if item.product() == Some(&own.product) {
                existing.push(item.clone());
            }
            false
        });
        own.product.clone()
    } else {
        existing.extend(state.item(&model.id));
        ProductId(model.id.0.clone())
    };

    let mut sources = std::iter::once(&model).chain(&existing);
    let known_cost = sources.find_map(|item| state.cost(&item.id));

    let is_repriced = state
        .item(&model.id)
        .is_none_or(|old| old.exact_price() != model.exact_price());
    let variants = existing.clone();
    let mut ids = items::unused_ids(state);
    for (options, position) in combinations.into_iter().zip(0..) {
        let mut item = match existing.iter().position(|item| fits(item, &options)) {
            Some(place) => existing.remove(place),
            None => {
                let id = ids.next().expect("item numbers never run out");
                if cost.is_none() {
                    let usual = usual_value(&variants, &options, |it| state.cost(&it.id)).flatten();
                    inherited_costs.extend(
                        usual
                            .or(known_cost)
                            .map(|cost| items::cost_record(&id, cost)),
                    );
                }
                let mut new = Item {
                    id,
                    codes: Vec::new(),
                    archived: false,
                    ..model.clone()
                };
                if !is_repriced
                    && let Some(price) = usual_value(&variants, &options, Item::exact_price)
                {
                    new.set_price(price);
                }
                new
            }
        };
        let variant = Variant {
            product: product.clone(),
            name: model.description.clone(),
            options,
            position,
        };
        item.description = variant.description();
        item.selling.variant = Some(Box::new(variant));

        let costed = cost.map(|cost| items::cost_record(&item.id, cost));
        records.push(Record::Item(item));
        records.extend(costed);
    }
    Ok(records)
}

/// Returns the price or the cost that all variants with one of a combination's values have, as a large size costs more in every color.
fn usual_value<T: PartialEq>(
    variants: &[Item],
    combination: &Combination,
    value_of: impl Fn(&Item) -> T,
) -> Option<T> {
    combination.iter().find_map(|(_, value)| {
        let has_value = |item: &&Item| {
            let mut own = item.selling.variant.iter().flat_map(|it| &it.options);
            !item.archived && own.any(|(_, other)| fold_text(other) == fold_text(value))
        };
        variants
            .iter()
            .filter(has_value)
            .map(&value_of)
            .all_equal_value()
            .ok()
    })
}

/// Returns every combination of values, or `None` if there are none or too many.
fn combine(options: &[(String, Vec<String>)]) -> Option<Vec<Combination>> {
    // These characters separate the options in a file.
    let clean = |text: &str| text.replace([';', '='], " ").trim().to_owned();

    let mut combinations = vec![Combination::new()];
    for (name, values) in options {
        let values = values
            .iter()
            .map(|value| clean(value))
            .filter(|value| !value.is_empty())
            .unique_by(|value| fold_text(value))
            .collect_vec();
        if values.is_empty() {
            continue;
        }
        if combinations.len() * values.len() > VARIANTS_MAX {
            return None;
        }

        for start in std::mem::take(&mut combinations) {
            for value in &values {
                combinations.push([start.clone(), vec![(clean(name), value.clone())]].concat());
            }
        }
    }
    (!combinations[0].is_empty()).then_some(combinations)
}

/// Returns whether an item has a combination's values. It has any value of an option that is being added.
fn fits(item: &Item, combination: &Combination) -> bool {
    let own = item.selling.variant.iter().flat_map(|it| &it.options);
    own.enumerate().all(|(place, (name, value))| {
        let named = combination
            .iter()
            .find(|(other, _)| other == name && !name.is_empty());
        named
            .or(combination.get(place))
            .is_some_and(|(_, other)| fold_text(other) == fold_text(value))
    })
}
