//! Asks about the effect of a change on kits, and on items that are linked to others.
//!
//! Each such item is judged before and after the change, so it does not matter which of the items involved is edited.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{Item, ItemId, Record, Reference};
use i18n::{Note, admin};
use itertools::Itertools;
use money::Money;

/// A likely mistake in how an item is sold together with others.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Flaw {
    /// A component or a linked item is off sale, which stops the sale of this one.
    ArchivedPart,
    /// A kit adds its components' deposits to its own linked fee.
    DoubledFee,
    /// A kit does not charge the fee that is linked to a component.
    MissedFee,
}

/// Finds the item that an id stands for, following merges.
type Lookup<'a> = &'a dyn Fn(&ItemId) -> Option<Item>;

fn items_in(records: &[Record]) -> impl Iterator<Item = &Item> {
    records.iter().filter_map(|record| match record {
        Record::Item(item) => Some(item),
        _ => None,
    })
}

fn has_companions(item: &Item) -> bool {
    item.selling.companions().next().is_some()
}

fn is_fee(item: &Item) -> bool {
    item.selling.fee || item.selling.is_deposit
}

fn linked_fee(item: &Item, find: Lookup<'_>) -> Option<Item> {
    item.selling.linked.iter().filter_map(find).find(is_fee)
}

/// Returns a kit's components and choices at any depth. A deposit on an inner kit stands for those of its contents.
fn charged_parts(kit: &Item, find: Lookup<'_>) -> Vec<Item> {
    let contents = |of: &Item| {
        let companions = of.selling.companions();
        Vec::from_iter(
            companions
                .filter(|id| !of.selling.linked.contains(id))
                .cloned(),
        )
    };

    let mut parts = Vec::new();
    let mut waiting = contents(kit);
    let mut seen = BTreeSet::from([kit.id.clone()]);
    while let Some(id) = waiting.pop() {
        if seen.insert(id.clone())
            && let Some(part) = find(&id)
        {
            if part.deposit.is_none() {
                waiting.extend(contents(&part));
            }
            parts.push(part);
        }
    }
    parts
}

/// Returns an item with the minimum age and the deposit that a register derives from its components, if it is a kit.
pub fn with_terms_of_parts(item: &Item, find: &dyn Fn(&ItemId) -> Option<Item>) -> Item {
    /// This also ends the search in a kit that contains itself.
    const DEPTH_MAX: usize = 4;

    fn derive(mut kit: Item, find: Lookup<'_>, depth: usize) -> Item {
        if depth == DEPTH_MAX {
            return kit;
        }

        let mut deposits = Vec::new();
        for part in &kit.selling.kit {
            let Some(component) = find(&part.item) else {
                continue;
            };

            let component = derive(component, find, depth + 1);
            kit.age_min = kit.age_min.max(component.age_min);
            deposits.extend(
                component
                    .deposit
                    .map(|it| it.minor().saturating_mul(part.milli / 1000)),
            );
        }

        let total = deposits.into_iter().reduce(i64::saturating_add);
        let currency = kit.price.currency();
        kit.deposit = kit
            .deposit
            .or(total.map(|minor| Money::from_minor(minor, currency)));
        kit
    }

    derive(item.clone(), find, 0)
}

/// Returns an item's flaws, each with the other item that it is about.
fn flaws_of(item: &Item, find: Lookup<'_>) -> Vec<(Flaw, Item)> {
    if item.archived {
        return Vec::new();
    }

    let components = item.selling.kit.iter().map(|it| &it.item);
    let needed = components.chain(&item.selling.linked).filter_map(find);
    let archived = needed.filter(|it| it.archived);
    let mut flaws = Vec::from_iter(archived.map(|part| (Flaw::ArchivedPart, part)));

    if item.deposit.is_none() {
        let parts = charged_parts(item, find);

        if let Some(fee) = linked_fee(item, find) {
            if parts.iter().any(|it| it.deposit.is_some()) {
                flaws.push((Flaw::DoubledFee, fee));
            }
        } else if let Some(fee) = parts.iter().find_map(|it| linked_fee(it, find)) {
            flaws.push((Flaw::MissedFee, fee));
        }
    }
    flaws
}

/// Returns whether a change can matter to the items that contain one of its items, or are linked to one.
pub fn concerns_dependents(records: &[Record], state: &dyn Reference) -> bool {
    items_in(records).any(|new| {
        state.item(&new.id).is_some_and(|old| {
            (new.archived && !old.archived)
                || new.deposit.is_some() != old.deposit.is_some()
                || is_fee(new) != is_fee(&old)
                || !new.selling.companions().eq(old.selling.companions())
        })
    })
}

/// Asks about the flaws that `records` give to `dependents`, which are as the change leaves them.
pub fn review_dependents(
    records: &[Record],
    dependents: &[Item],
    state: &dyn Reference,
) -> Vec<Note> {
    let written = BTreeMap::from_iter(items_in(records).map(|it| (&it.id, it)));
    let before = |id: &ItemId| state.current_item(id);
    let after = |id: &ItemId| {
        let stored = before(id);
        let id = stored.as_ref().map_or(id, |it| &it.id);

        match written.get(id) {
            Some(new) => new.replacement().map_or(Some(Item::clone(new)), before),
            None => stored,
        }
    };

    let mut found = BTreeMap::<_, Vec<_>>::new();
    for item in dependents {
        let stored = state.item(&item.id);
        let known = Vec::from_iter(stored.iter().flat_map(|old| flaws_of(old, &before)));

        for (flaw, other) in flaws_of(item, &after) {
            let is_known = match flaw {
                // `companions` asks about adding a part that is off sale already.
                Flaw::ArchivedPart => before(&other.id).is_none_or(|it| it.archived),
                Flaw::DoubledFee | Flaw::MissedFee => known
                    .iter()
                    .any(|(old, it)| *old == flaw && it.id == other.id),
            };
            if !is_known {
                found.entry(flaw).or_default().push((item, other));
            }
        }
    }

    let questions = found.into_iter().map(|(flaw, all)| {
        let count = all.iter().map(|(item, _)| &item.id).dedup().count();
        let (item, other) = &all[0];
        let [name, other] = [&item.description, &other.description];

        match flaw {
            Flaw::ArchivedPart => admin::ArchivesPart {
                count,
                name,
                part: other,
            }
            .note(),
            Flaw::DoubledFee => admin::KitChargesBoth {
                count,
                name,
                fee: other,
            }
            .note(),
            Flaw::MissedFee => admin::KitMissesFee {
                count,
                name,
                fee: other,
            }
            .note(),
        }
    });
    questions.collect()
}

/// Reviews a change for its own items, and for any stored ones that depend on them.
pub(super) fn review(records: &[Record], state: &dyn crate::AdminState) -> Vec<Note> {
    let written = items_in(records).filter(|it| has_companions(it));
    let mut dependents = Vec::from_iter(written.cloned());

    if concerns_dependents(records, state) {
        let written = BTreeSet::from_iter(items_in(records).map(|it| &it.id));
        state.any_item(&mut |stored| {
            if has_companions(stored) && !written.contains(&stored.id) {
                dependents.push(stored.clone());
            }
            false
        });
    }

    if dependents.is_empty() {
        return Vec::new();
    }
    review_dependents(records, &dependents, state)
}
