//! Gives items the defaults of their categories.
//!
//! Defaults are copied into each item, so that an item says everything about how it is sold.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{
    Category, CategoryDefaults, Item, Record, RecordField, RecordSection, RecordWrite, Settings,
    StatedTerms, TaxId,
};
use i18n::Note;
use itertools::Itertools;

use crate::AdminState;

/// Returns the settings with a category's new defaults, and the items that change with them. An item keeps a term in
/// which it differed from the previous default.
pub(crate) fn set_defaults(
    category: Category,
    defaults: CategoryDefaults,
    state: &dyn AdminState,
) -> Vec<Record> {
    let mut after = Settings::clone(&state.settings());
    if defaults.ebt == Some(true) {
        after.accept_ebt();
    }

    // Each spelling would be a field of its own.
    let key = Category::parse(&category.to_string().to_lowercase());
    after.categories.insert(key, defaults);
    after
        .categories
        .retain(|_, it| *it != CategoryDefaults::default());

    let mut records = followers(&after, state);
    records.push(Record::Settings(after));
    records
}

/// Returns an item on sale with these defaults, or `None` if it has them all.
pub fn with_defaults(item: &Item, defaults: &CategoryDefaults) -> Option<Item> {
    let mut changed = item.clone();
    defaults.apply(&mut changed);

    // EBT pays only for the items that are marked.
    let terms = |it: &Item| {
        let own = CategoryDefaults::of(it);
        (own.tax, own.age_min, own.ebt == Some(true))
    };
    (!item.archived && terms(&changed) != terms(item)).then_some(changed)
}

/// Points out a store's own `items` that lack a default which the chain sets. Only the chain's items follow those.
pub fn review_own_items<'i>(
    items: impl Iterator<Item = &'i Item>,
    before: &Settings,
    after: &Settings,
) -> Vec<Note> {
    let mut by_category = BTreeMap::<_, Vec<_>>::new();
    for item in items {
        let [old, new] = [before, after].map(|it| it.defaults_of(&item.category()));
        if with_defaults(item, &new.changed_from(&old)).is_some() {
            let names = by_category.entry(item.category()).or_default();
            names.push(&item.description);
        }
    }

    let notes = by_category.into_iter().map(|(category, names)| {
        let note = i18n::admin::OwnItemsLackDefaults {
            category: category.to_string(),
            count: names.len(),
            name: names[0],
        };
        note.note()
    });
    notes.collect()
}

/// Returns the items of a category that lack any of their defaults, with those defaults.
pub(crate) fn apply_defaults(category: &Category, state: &dyn AdminState) -> Vec<Record> {
    let settings = state.settings();

    let mut records = Vec::new();
    state.any_item(&mut |item| {
        if category.contains(item) {
            let defaults = settings.defaults_of(&item.category());
            records.extend(with_defaults(item, &defaults).map(Record::Item));
        }
        false
    });
    records
}

/// Returns the items that change with the defaults in `after`.
fn followers(after: &Settings, state: &dyn AdminState) -> Vec<Record> {
    let before = state.settings();
    let has_tax = |it: &Category| after.categories.get(it).is_some_and(|it| it.tax.is_some());

    // Items are compared with the others that take their tax from the same default.
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    state.any_item(&mut |item| {
        let category = item.category();
        if before.defaults_of(&category) != after.defaults_of(&category) {
            let source = category.lineage().find(has_tax);
            groups.entry(source).or_default().push(item.clone());
        }
        false
    });

    groups
        .into_values()
        .flat_map(|items| follow_defaults(items, after, state))
        .collect()
}

/// Returns those of a category's `items` that change with the defaults in `after`.
fn follow_defaults(items: Vec<Item>, after: &Settings, state: &dyn AdminState) -> Vec<Record> {
    let before = state.settings();

    // Without an earlier default, the items that differ from most others were set apart. The store's tax breaks a tie.
    let stores_tax = catalog::default_tax(&state.taxes()).map(TaxId);
    let counts = items.iter().map(|it| &it.tax).sorted().dedup_with_count();
    let usual_tax = counts
        .max_by_key(|(count, tax)| (*count, Some(*tax) == stores_tax.as_ref()))
        .map(|(_, tax)| tax.clone());

    let mut records = Vec::new();
    for item in items {
        let [mut old, new] = [&*before, after].map(|it| it.defaults_of(&item.category()));
        old.tax = old.tax.or_else(|| usual_tax.clone());

        let mut changed = item.clone();
        followed(&CategoryDefaults::of(&item), &old, new).apply(&mut changed);
        records.extend((changed != item).then_some(Record::Item(changed)));
    }
    records
}

/// Adds the writes by which items follow the defaults that `writes` change, as a file or an undo may.
pub(crate) fn follow_written_defaults(writes: &mut Vec<RecordWrite>, state: &dyn AdminState) {
    let before = state.settings();
    let after = writes
        .iter()
        .filter(|it| it.key().0 == RecordSection::Settings)
        .find_map(|it| it.apply(Some(&Record::Settings(Settings::clone(&before)))));
    let Some(Record::Settings(mut after)) = after else {
        return;
    };
    if after.categories == before.categories {
        return;
    }

    // An item cannot be sold with a tax that does not exist.
    let places = BTreeMap::from_iter(writes.iter().map(RecordWrite::key).zip(0_usize..));
    let exists = |id: &TaxId| {
        state.tax(id).is_some() || places.contains_key(&(RecordSection::Taxes, id.0.clone()))
    };
    for (category, defaults) in &mut after.categories {
        if defaults.tax.as_ref().is_some_and(|id| !exists(id)) {
            defaults.tax = before
                .categories
                .get(category)
                .and_then(|it| it.tax.clone());
        }
    }

    for new in followers(&after, state) {
        let key = new.key();
        let Some(old) = state.item(&key.1.as_str().into()) else {
            continue;
        };
        let category = old.category();
        let old = Record::Item(old);
        let followed = RecordWrite::select(&new, old.changed_fields(&new));

        let row = places.get(&key).map(|place| &mut writes[*place]);
        let written = row.as_ref().and_then(|it| it.apply(Some(&old)));
        if matches!(written, Some(Record::Item(item)) if item.category() != category) {
            continue;
        }

        // An item's own row decides the fields that it states.
        match (row, followed) {
            (None, followed) => writes.push(followed),
            (Some(RecordWrite::Item(_, stated)), RecordWrite::Item(_, mut values)) => {
                values.retain(|value| stated.iter().all(|it| it.field() != value.field()));
                stated.append(&mut values);
            }
            (Some(_), _) => {}
        }
    }
}

/// Returns those of the `new` defaults that an item with the terms `own` takes over.
fn followed(
    own: &CategoryDefaults,
    old: &CategoryDefaults,
    new: CategoryDefaults,
) -> CategoryDefaults {
    let age = |it: &CategoryDefaults| it.age_min.unwrap_or(0);
    CategoryDefaults {
        tax: new.tax.filter(|_| old.tax.is_none() || own.tax == old.tax),
        age_min: new.age_min.filter(|_| age(own) == age(old)),
        ebt: new.ebt.filter(|_| own.ebt.is_none() || own.ebt == old.ebt),
    }
}

/// Gives an item that moves to another category its defaults, except for the terms that the same change sets.
/// `columns` are the fields that a file states, even with their old values.
pub(crate) fn follow_move(
    before: &Item,
    after: &mut Item,
    columns: &BTreeSet<RecordField>,
    settings: &Settings,
) {
    if settings.categories.is_empty() || before.category() == after.category() {
        return;
    }

    let [old, new] = [before, &*after].map(|item| settings.defaults_of(&item.category()));
    let [own, written] = [before, &*after].map(CategoryDefaults::of);
    let stated = StatedTerms {
        tax: written.tax != own.tax || columns.contains("tax"),
        age_min: written.age_min != own.age_min || columns.contains("age_min"),
        ebt: written.ebt != own.ebt
            || columns.contains("ebt_eligible")
            || columns.contains("attributes"),
    };
    followed(&own, &old, new).without(stated).apply(after);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_moved_item_takes_the_defaults_that_nobody_has_set_apart() {
        let settings = "categories = { food.tax = 'low', wine = { tax = 'high', age_min = 21 }, 'wine > Free'.age_min = 0 }";
        let settings: Settings = toml::from_str(settings).unwrap();

        // Each case has the item's tax, its new subcategory, a file's column, and the resulting terms.
        for (tax, subcategory, column, expected) in [
            ("low", None, "price", ("high", Some(21))),
            ("low", Some("Red"), "price", ("high", Some(21))),
            ("low", Some("FREE"), "price", ("high", None)),
            ("own", None, "price", ("own", Some(21))),
            ("low", None, "tax", ("low", Some(21))),
        ] {
            let before = Item {
                department: "food".into(),
                tax: tax.into(),
                ..crate::blank_item(&[], settings.currency)
            };
            let mut after = Item {
                department: "wine".into(),
                ..before.clone()
            };
            after.selling.subcategory = subcategory.map(str::to_owned);

            follow_move(&before, &mut after, &[column.into()].into(), &settings);

            assert_eq!(
                (after.tax.0.as_str(), after.age_min),
                expected,
                "{tax} {subcategory:?} {column}"
            );
        }
    }
}
