//! Compares new items with the others in their category, which often share terms that are not its defaults.

use std::collections::BTreeSet;

use catalog::{DepartmentId, Item};
use i18n::{Note, admin};

use super::{describe_sale_terms, has_surcharge};
use crate::AdminState;

/// The number of items that stand for a category.
const NEIGHBORS_MAX: usize = 20;
/// The share of a category's items that make a term its usual one.
const USUAL_PERCENT: usize = 75;

/// Asks about `new` items that lack a minimum age, a deposit or a special tax which is usual in their category.
pub fn review_neighbors(new: &[&Item], state: &dyn AdminState) -> Option<Note> {
    // A kit has the terms of its components.
    let is_compared = |item: &&Item| {
        !item.archived && !item.selling.is_kit() && item.department.0 != DepartmentId::OTHER
    };
    let new = Vec::from_iter(new.iter().copied().filter(is_compared));
    if new.is_empty() {
        return None;
    }

    let categories = BTreeSet::from_iter(new.iter().map(|it| it.category()));
    let neighbors = state.items_in(&categories, NEIGHBORS_MAX);

    let settings = state.settings();
    let general = catalog::default_tax(&state.taxes());
    let rate = |item: &Item| state.tax(&item.tax).map(|it| it.rate);

    let mut unusual = new.into_iter().filter_map(|item| {
        let category = item.category();
        let others = neighbors.get(&category)?;
        let usual = |has_term: &dyn Fn(&Item) -> bool| {
            let with_term = Vec::from_iter(others.iter().filter(|it| has_term(it)));
            let is_usual = with_term.len() * 100 >= others.len() * USUAL_PERCENT;
            with_term.first().copied().filter(|_| is_usual)
        };

        // An item that differs from a default was meant to.
        let defaults = settings.defaults_of(&category);
        let lacks_age = item.age_min.or(defaults.age_min).is_none();
        let lacks_deposit = !has_surcharge(item);
        let lacks_tax = defaults.tax.is_none() && general.as_ref() == Some(&item.tax.0);

        let other = [
            lacks_age.then(|| usual(&|it| it.age_min.is_some())),
            lacks_tax.then(|| usual(&|it| rate(it) != rate(item))),
            lacks_deposit.then(|| usual(&has_surcharge)),
        ];
        Some((item, other.into_iter().flatten().flatten().next()?))
    });

    let (item, other) = unusual.next()?;
    let [terms, usual] = [item, other].map(|it| describe_sale_terms(it, state));
    let question = admin::UnlikeNeighbors {
        count: 1 + unusual.count(),
        name: &item.description,
        terms,
        other: &other.description,
        usual,
    };
    Some(question.note())
}
