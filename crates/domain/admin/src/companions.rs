//! Finds the items that a change names as components, choices or linked items.
//!
//! A row may name an item that a later row creates, so this is settled for the whole change.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use catalog::{
    Item, ItemCode, ItemId, ItemValue, Record, RecordId, RecordSection, RecordWrite, Reference,
    Relink,
};
use i18n::{Note, admin};
use itertools::Itertools;

use crate::AdminState;

/// The fields that name other items.
pub const COMPANION_FIELDS: [&str; 3] = ItemValue::fields(["kit", "choose", "linked"]);

/// Points each reference that matches no item at the one that has it as a number or a code, in the change or before it.
pub(crate) fn resolve(writes: &mut [RecordWrite], state: &dyn AdminState) {
    let refers = |write: &RecordWrite| {
        matches!(write, RecordWrite::Item(..)) && COMPANION_FIELDS.iter().any(|it| write.states(it))
    };
    if !writes.iter().any(refers) {
        return;
    }

    let mut written = BTreeSet::new();
    let mut codes = BTreeMap::new();
    for write in &*writes {
        let (RecordSection::Items, id) = write.key() else {
            continue;
        };

        if let RecordWrite::Item(id, values) = write {
            for value in values {
                if let ItemValue::Codes(all) = value {
                    codes.extend(all.iter().map(|code| (code.clone(), id.clone())));
                }
            }
        }
        written.insert(ItemId(id));
    }

    let records: &dyn Reference = state;
    let numbered = LazyCell::new(|| written.iter().into_group_map_by(|id| id.number()));
    let exists = |id: &ItemId| written.contains(id) || state.item(id).is_some();

    let find = |number: &str, main: &ItemId| {
        let in_change = || {
            let others = numbered.get(number)?.iter().filter(|id| **id != main);
            others.exactly_one().ok().map(|id| ItemId::clone(id))
        };
        let in_catalog = || Some(records.item_id(number)).filter(|id| id != main && exists(id));
        let by_code = || {
            let code = ItemCode::parse(number).ok()?;
            let stored = || state.item_by_code(&code).map(|it| it.id);
            codes.get(&code).cloned().or_else(stored)
        };

        in_change().or_else(in_catalog).or_else(by_code)
    };

    for write in writes.iter_mut().filter(|it| refers(it)) {
        let main = ItemId(write.key().1);
        let old = state.item(&main);

        // A tag is written on purpose, and what the item has already is an id.
        let is_guess = |id: &ItemId| {
            *id == records.new_id::<ItemId>(id.number())
                && old
                    .as_ref()
                    .is_none_or(|it| !it.selling.companions().contains(id))
        };
        let relink = Relink {
            item: &|id| {
                let is_open = is_guess(id) && (*id == main || !exists(id));
                let meant = is_open.then(|| find(id.number(), &main));
                meant.flatten().unwrap_or_else(|| id.clone())
            },
            product: &Clone::clone,
            department: &Clone::clone,
            customer: &Clone::clone,
        };
        relink.write(write);
    }
}

/// Asks about items that a change makes depend on themselves, or on an item that is not on sale.
pub(crate) fn review(records: &[Record], state: &dyn Reference) -> Option<Note> {
    review_missing_companions(records, &|item, id| {
        let is_known = |old: Item| old.selling.companions().contains(id);
        let is_off_sale = state.current_item(id).is_none_or(|it| it.archived);

        is_off_sale && !state.item(&item.id).is_some_and(is_known)
    })
}

/// Asks about the items that need another which `is_missing` for them, and which the change does not write.
pub fn review_missing_companions(
    records: &[Record],
    is_missing: &dyn Fn(&Item, &ItemId) -> bool,
) -> Option<Note> {
    let items = records.iter().filter_map(|record| match record {
        Record::Item(item) if !item.archived => Some(item),
        _ => None,
    });
    let written = LazyCell::new(|| BTreeSet::from_iter(items.clone().map(|it| &it.id)));

    let mut incomplete = items.clone().filter_map(|item| {
        let is_lacking =
            |id: &&ItemId| **id == item.id || (!written.contains(id) && is_missing(item, id));
        Some((item, item.selling.companions().find(is_lacking)?))
    });

    let (item, missing) = incomplete.next()?;
    let question = admin::LacksCompanion {
        count: 1 + incomplete.count(),
        name: &item.description,
        number: missing.number(),
    };
    Some(question.note())
}
