//! Asks before an undo or a withdrawal changes more than prices, names and promotions.
//!
//! Nobody sees the values that come back, as they would in a file or a form. Each record is therefore compared before and
//! after, and any field of an item or an employee that is not known to be harmless raises a question.

use std::collections::BTreeMap;

use catalog::{Employee, Item, ItemId, ItemValue, Record, Reference, Settings, TaxCategory};
use i18n::{Note, admin};

use super::{NAMES_MAX, list, list_sale_terms, review_released_lots, review_separation};

const HARMLESS_FIELDS: [&str; 3] = ItemValue::fields(["description", Record::PRICE, "brand"]);
/// The fields that have a question of their own.
const NAMED_FIELDS: [&str; 4] = ItemValue::fields(["tax", "age_min", "deposit", "linked"]);

/// Reviews records that return to earlier values. Each pair has a record as it is now, and as it will be. `earlier`
/// describes the linked items that `state` no longer has.
pub fn review_reversal(
    pairs: &[(Record, Record)],
    earlier: &[&Item],
    state: &dyn Reference,
) -> Vec<Note> {
    let mut notes = Vec::new();
    let mut edited = Vec::new();
    let mut items = Vec::new();
    let mut people = Vec::new();
    for pair in pairs {
        match pair {
            (Record::Item(old), Record::Item(new)) if !new.archived => {
                if old.archived {
                    items.push(&old.description);
                    notes.extend(review_separation(new, state));
                } else {
                    edited.push((old, new));
                }
            }
            (Record::Employee(old), Record::Employee(new))
                if !new.left && !has_same_access(old, new) =>
            {
                people.push(&old.name);
            }
            (Record::Tax(old), Record::Tax(new)) if old.with_rates_of(new) != *old => {
                let question = admin::WithdrawsRate {
                    name: &old.name,
                    old: old.rate,
                    new: new.rate,
                };
                notes.push(question.note());
            }
            (Record::Recall(old), Record::Recall(new))
                if let Some(item) = state.item(&old.item) =>
            {
                let released = old.without(new);
                if !released.is_lifted() {
                    notes.extend(review_released_lots(&item.description, &[released]));
                }
            }
            (Record::Settings(old), Record::Settings(new)) if loosens_rules(old, new) => {
                notes.push(admin::WITHDRAWS_SETTINGS.note());
            }
            _ => {}
        }
    }

    if !people.is_empty() {
        let (count, names) = (people.len(), list(&people));
        notes.push(admin::WithdrawalRestoresAccess { count, names }.note());
    }
    if !items.is_empty() {
        let (count, names) = (items.len(), list(&items));
        notes.push(admin::WithdrawalRestoresItems { count, names }.note());
    }

    notes.extend(review_terms(&edited, earlier, state));
    notes
}

/// Asks about the rates among the same `pairs` that go back while another of a store's `taxes` keeps them.
pub fn review_reversed_rates(pairs: &[(Record, Record)], taxes: &[TaxCategory]) -> Vec<Note> {
    let reversed = Vec::from_iter(pairs.iter().filter_map(|pair| match pair {
        (Record::Tax(old), Record::Tax(new)) if old != new => Some((old, new)),
        _ => None,
    }));

    reversed
        .iter()
        .flat_map(|(old, new)| crate::taxes_left_behind(old, new, taxes))
        .filter(|kept| reversed.iter().all(|(old, _)| old.id != kept.id))
        .map(|kept| {
            let question = admin::TaxKeepsRate {
                name: &kept.name,
                rate: kept.rate,
            };
            question.note()
        })
        .collect()
}

/// Returns whether something may become possible that the settings have ruled out.
fn loosens_rules(old: &Settings, new: &Settings) -> bool {
    old.not_sold.iter().any(|ban| !new.not_sold.contains(ban))
        || old.tenders != new.tenders
        || old.categories != new.categories
        || old.return_periods != new.return_periods
        || old.permissions != new.permissions
        || old.role_limits != new.role_limits
}

fn has_same_access(old: &Employee, new: &Employee) -> bool {
    let renamed = Employee {
        name: old.name.clone(),
        ..new.clone()
    };
    renamed == *old
}

/// Asks about the items that stay on sale, but on other terms.
fn review_terms(edited: &[(&Item, &Item)], earlier: &[&Item], state: &dyn Reference) -> Vec<Note> {
    let earlier = BTreeMap::from_iter(earlier.iter().map(|it| (&it.id, *it)));
    let linked_item = |id: &ItemId| state.item(id).or_else(|| earlier.get(id).copied().cloned());

    let mut unchecked = Vec::new();
    let mut recharged = Vec::new();
    let mut converted = Vec::new();
    let mut others = Vec::new();
    for &(old, new) in edited {
        let name = &old.description;
        let fields = Record::Item(old.clone()).changed_fields(&Record::Item(new.clone()));

        if new.age_min < old.age_min {
            unchecked.push(name);
        }

        // Two ids may name the same tax.
        if fields.iter().any(|it| NAMED_FIELDS.contains(&&**it)) {
            let same_age = Item {
                age_min: old.age_min.max(new.age_min),
                ..new.clone()
            };
            let describe = |item: &Item| list_sale_terms(item, state.tax(&item.tax), &linked_item);

            if describe(old) != describe(&same_age) {
                recharged.push((name, describe(old), describe(new)));
            }
        }

        if new.sold_by != old.sold_by {
            converted.push(admin::UnitChanged { name }.note());
        }

        let is_covered =
            |field: &str| HARMLESS_FIELDS.contains(&field) || NAMED_FIELDS.contains(&field);
        if !fields.iter().all(|it| is_covered(it)) {
            others.push(name);
        }
    }

    let mut notes = Vec::new();
    if let Some(name) = unchecked.first() {
        let count = unchecked.len();
        notes.push(admin::WithdrawsAge { count, name }.note());
    }
    if let Some((name, old, new)) = recharged.first() {
        let count = recharged.len();
        notes.push(
            admin::WithdrawsTerms {
                count,
                name,
                old,
                new,
            }
            .note(),
        );
    }
    if !others.is_empty() {
        let (count, names) = (others.len(), list(&others));
        notes.push(admin::WithdrawsOtherValues { count, names }.note());
    }

    notes.extend(converted.into_iter().take(NAMES_MAX));
    notes
}
