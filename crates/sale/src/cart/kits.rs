//! Kits: their fixed components and the customer's choices.
//!
//! Stock is tracked for the components rather than the kit, so the line records them. An item that must not
//! be sold on its own cannot be sold in a kit either.

use std::collections::BTreeMap;

use catalog::{Item, ItemId, KitChoice, SellingOptions};
use model::Refusal;

use crate::Context;
use crate::cart::barcodes::find_item;
use crate::cart::items::FoundItem;

/// Returns the kit's fixed components that exist in the catalog.
pub(crate) fn fixed_parts(item: &Item, ctx: &Context<'_>) -> Vec<FoundItem> {
    let parts = item.selling.kit.iter().take(SellingOptions::PARTS_MAX);
    let parts = parts.filter_map(|part| ctx.reference.item(&part.item));
    parts.map(FoundItem::from_item).collect()
}

/// Looks up the items chosen for a kit, one code per piece. Refuses unless they match the kit's choices
/// exactly.
pub(crate) fn chosen_items(
    item: &Item,
    code: &str,
    codes: &[String],
    ctx: &Context<'_>,
) -> Result<Vec<FoundItem>, Refusal> {
    let choices = &item.selling.choices;
    let mut remaining: Vec<u32> = choices.iter().map(|choice| choice.pieces).collect();
    let mut chosen_items = Vec::new();
    for code in codes {
        let found = find_item(code.trim(), ctx)?;
        let place = choices
            .iter()
            .position(|one| one.of.contains(&found.item.id));
        match place
            .and_then(|place| remaining.get_mut(place))
            .filter(|remaining| **remaining > 0)
        {
            Some(remaining) => *remaining -= 1,
            None => {
                return Err(Refusal::InvalidKitChoice {
                    description: item.description.clone(),
                    chosen: found.item.description,
                });
            }
        }
        chosen_items.push(found);
    }
    match choices
        .iter()
        .zip(remaining)
        .find(|(_, remaining)| *remaining > 0)
    {
        Some((choice, pieces)) => Err(Refusal::ChoiceNeeded {
            scanned: code.to_owned(),
            description: item.description.clone(),
            pieces,
            of: Box::new(choice_names(choice, ctx)),
        }),
        None => Ok(chosen_items),
    }
}

fn choice_names(choice: &KitChoice, ctx: &Context<'_>) -> BTreeMap<ItemId, String> {
    let name = |id: &ItemId| {
        let item = ctx.reference.item(id);
        let name = item.map_or_else(|| id.to_string(), |item| item.description);
        (id.clone(), name)
    };
    choice
        .of
        .iter()
        .take(SellingOptions::PARTS_MAX)
        .map(name)
        .collect()
}
