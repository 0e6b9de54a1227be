//! Kits: their fixed components and the customer's choices.
//!
//! Stock is tracked for the components rather than the kit, so the line records them. An item that must not
//! be sold on its own cannot be sold in a kit either. A component may itself be a kit. The components' age
//! limits, deposits, lots, serial numbers and taxes apply to the kit at any depth.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{Item, ItemId, KitChoice, KitPart, RecordId, SellingOptions};
use model::{KitTax, LineTax, Refusal};
use money::{Money, Quantity, Unit};

use crate::cart::barcodes::find_item;
use crate::cart::items::FoundItem;
use crate::cart::scan::line_tax;
use crate::input::check_line_cost;
use crate::{Context, Result};

/// The maximum number of components that are visited for one kit, at all depths. This also ends the search in
/// a kit that contains itself.
const NESTED_PARTS_MAX: usize = 500;

/// A component at any depth, with its quantity per outermost kit.
struct NestedPart {
    part: KitPart,
    item: Item,
}

fn invalid(kit: &Item) -> Refusal {
    let description = kit.description.clone();
    Refusal::KitInvalid { description }
}

/// Looks up a component, or the item that it was merged into. A kit is not sold without one, because its age limit and
/// deposit would be unknown.
fn component(kit: &Item, part: &KitPart, ctx: &Context<'_>) -> Result<Item> {
    let found = ctx.reference.current_item(&part.item);
    found.ok_or_else(|| Refusal::LinkedMissing {
        description: kit.description.clone(),
        item: part.item.number().to_owned(),
    })
}

/// Returns the components of as much of `item` as `part` holds.
fn inner_parts(item: &Item, part: &KitPart) -> impl Iterator<Item = KitPart> {
    item.selling.kit.iter().map(|inner| KitPart {
        item: inner.item.clone(),
        milli: inner.milli.saturating_mul(part.milli) / 1000,
    })
}

/// Returns `parts`, followed by the components of those that are kits themselves.
fn expand(kit: &Item, parts: &[KitPart], ctx: &Context<'_>) -> Result<Vec<NestedPart>> {
    let mut queue = parts.to_vec();
    let mut found = Vec::new();

    while let Some(mut part) = queue.get(found.len()).cloned() {
        let item = component(kit, &part, ctx)?;
        part.item = item.id.clone();
        queue.extend(inner_parts(&item, &part));

        // Nobody is asked for the choices of an inner kit.
        if queue.len() > NESTED_PARTS_MAX || !item.selling.choices.is_empty() {
            return Err(invalid(kit));
        }
        found.push(NestedPart { part, item });
    }

    Ok(found)
}

/// Returns the fixed components of these items at every depth. They inherit the lot in their kit's code.
pub(crate) fn nested_parts<'a>(
    kits: impl Iterator<Item = &'a FoundItem>,
    ctx: &Context<'_>,
) -> Result<Vec<FoundItem>> {
    let mut all = Vec::new();
    for kit in kits {
        let parts = expand(&kit.item, &kit.item.selling.kit, ctx)?;
        for item in parts.into_iter().map(|part| part.item) {
            let mut part = FoundItem::from_item(item);
            part.marks.lot.clone_from(&kit.marks.lot);
            part.read_as.clone_from(&kit.read_as);
            all.push(part);
        }
    }
    Ok(all)
}

/// Replaces the kits among `parts` with their components, which leaves the items that have stock.
pub(crate) fn flatten(kit: &Item, parts: &[KitPart], ctx: &Context<'_>) -> Result<Vec<KitPart>> {
    let mut flat: Vec<KitPart> = Vec::new();
    for NestedPart { part, item } in expand(kit, parts, ctx)? {
        if item.selling.is_kit() {
            continue;
        }
        match flat.iter_mut().find(|known| known.item == part.item) {
            Some(known) => known.milli = known.milli.saturating_add(part.milli),
            None => flat.push(part),
        }
    }
    Ok(flat)
}

/// Returns the deposit on one piece of an item. A kit without a deposit of its own has those of its `parts`.
pub(crate) fn deposit(item: &Item, parts: &[KitPart], ctx: &Context<'_>) -> Result<Option<Money>> {
    if item.deposit.is_some() || parts.is_empty() {
        return Ok(item.deposit);
    }

    // This refuses a kit that contains itself.
    expand(item, parts, ctx)?;

    let mut minor = 0_i64;
    for part in parts {
        let component = component(item, part, ctx)?;

        let inner = deposit(
            &component,
            &Vec::from_iter(inner_parts(&component, part)),
            ctx,
        )?;

        // Weighed goods come in one container.
        let pieces = match (component.deposit, component.sold_by) {
            (Some(_), Unit::Each) => part.milli / 1000,
            _ => 1,
        };
        if let Some(each) = inner {
            minor = minor.saturating_add(each.minor().saturating_mul(pieces));
        }
    }

    let total = Money::from_minor(minor, item.price.currency());
    check_line_cost(Quantity::each(1), item.price, Some(total)).map_err(|_| invalid(item))?;
    Ok((minor > 0).then_some(total))
}

/// Returns one item for each serial number that a kit needs. The result is empty unless a component needs one.
pub(crate) fn serialized_units(
    kit: &Item,
    parts: &[KitPart],
    ctx: &Context<'_>,
) -> Result<Vec<Item>> {
    let mut units = Vec::new();
    for NestedPart { part, item } in expand(kit, parts, ctx)? {
        if item.selling.ask_serial {
            let count = usize::try_from(part.milli / 1000).unwrap_or(0);
            if count > SellingOptions::PARTS_MAX - units.len() {
                return Err(invalid(kit));
            }
            units.extend(std::iter::repeat_n(item, count));
        }
    }

    if kit.selling.ask_serial && !units.is_empty() {
        units.insert(0, kit.clone());
    }
    Ok(units)
}

/// Returns the tax of an item with the flattened components `parts`, and the list of their taxes if they differ.
///
/// A price cannot both include and exclude tax, so a kit with both kinds of component keeps its own tax.
pub(crate) fn taxes(
    item: &Item,
    parts: &[KitPart],
    ctx: &Context<'_>,
) -> Result<(LineTax, Vec<KitTax>)> {
    let mut taxes: Vec<KitTax> = Vec::new();
    for part in parts {
        let component = component(item, part, ctx)?;
        let tax = line_tax(&component, ctx)?;
        let [minor, milli] = [component.price.minor(), part.milli].map(i64::unsigned_abs);
        let weight = minor.saturating_mul(milli) / 1000;
        match taxes.iter_mut().find(|known| known.tax == tax) {
            Some(known) => known.weight = known.weight.saturating_add(weight),
            None => taxes.push(KitTax { tax, weight }),
        }
    }

    // A component without tax fits either kind of price.
    let is_taxed = |one: &&KitTax| one.tax.rate.millionths() > 0;
    let kinds = BTreeSet::from_iter(taxes.iter().filter(is_taxed).map(|one| one.tax.included));
    if taxes.is_empty() || kinds.len() > 1 || taxes.len() > SellingOptions::PARTS_MAX {
        return Ok((line_tax(item, ctx)?, Vec::new()));
    }

    taxes.sort_by_key(|one| !is_taxed(&one));
    let first = taxes[0].tax.clone();
    Ok((first, if taxes.len() > 1 { taxes } else { Vec::new() }))
}

/// Looks up the items chosen for a kit, one code per piece. Refuses unless they match the kit's choices
/// exactly.
pub(crate) fn chosen_items(
    item: &Item,
    code: &str,
    codes: &[String],
    ctx: &Context<'_>,
) -> Result<Vec<FoundItem>> {
    let choices = &item.selling.choices;
    let mut remaining: Vec<u32> = choices.iter().map(|choice| choice.pieces).collect();
    let mut chosen_items = Vec::new();

    for code in codes {
        let found = find_item(code.trim(), ctx)?;
        let is_found = |id: &ItemId| {
            let meant = ctx.reference.current_item(id);
            meant.is_some_and(|it| it.id == found.item.id)
        };

        let place = choices.iter().position(|one| one.of.iter().any(is_found));
        match place {
            Some(place) if remaining[place] > 0 => remaining[place] -= 1,
            _ => {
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
