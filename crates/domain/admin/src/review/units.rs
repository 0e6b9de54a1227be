//! Asks about a new unit, because nothing that was stated in the old one is converted.

use catalog::{Item, Record};
use i18n::{Note, admin};
use promotions::{CheckItem, Day, PromotionFile};

use super::{NAMES_MAX, written_items};
use crate::AdminState;

/// Returns the items that `records` give another unit than they have in `state`.
pub fn converted_items<'a>(records: &'a [Record], state: &dyn AdminState) -> Vec<&'a Item> {
    let written = written_items(&Vec::from_iter(records)).into_values();
    written
        .filter(|new| {
            state
                .item(&new.id)
                .is_some_and(|old| old.sold_by != new.sold_by)
        })
        .collect()
}

pub(super) fn review(records: &[Record], state: &dyn AdminState) -> Vec<Note> {
    let converted = converted_items(records, state);
    if converted.is_empty() {
        return Vec::new();
    }

    // A price always comes with its unit, so a scheduled one would take the old unit back.
    let scheduled = state.scheduled_among(&converted.iter().map(|it| &it.id).collect());
    let taken_back = converted.iter().filter(|it| scheduled.contains(&it.id));

    taken_back
        .map(|it| {
            admin::UnitScheduled {
                name: &it.description,
            }
            .note()
        })
        .chain(review_promoted_units(&converted, state))
        .collect()
}

/// Names the current and future promotions whose meaning changes with the unit of one of these items.
pub fn review_promoted_units(converted: &[&Item], state: &dyn AdminState) -> Vec<Note> {
    if converted.is_empty() {
        return Vec::new();
    }

    // A store keeps only promotions that can be parsed.
    let Ok(file) = PromotionFile::parse(&state.promotions()) else {
        return Vec::new();
    };

    let today = Day::local(state.now().into());
    let checked = converted
        .iter()
        .map(|it| (&it.description, CheckItem::from_item(Item::clone(it), None)));
    let checked = Vec::from_iter(checked);

    let running = file
        .promotions
        .iter()
        .filter(|it| it.when.days().1.is_none_or(|last| last >= today));
    let notes = running.filter_map(|offer| {
        let (name, _) = checked
            .iter()
            .find(|(_, it)| offer.depends_on_unit_of(it))?;
        let offer = &offer.name;
        Some(admin::UnitInPromotion { offer, name }.note())
    });
    notes.take(NAMES_MAX).collect()
}
