//! Keeps a store's general tax in one piece after it has joined a chain.
//!
//! The chain's items name the tax `standard`. A store whose general tax has another id gets a copy under that id, and
//! its owner sees the two as one tax.

use std::collections::BTreeSet;

use catalog::{Record, RecordSection, RecordWrite, TaxCategory, TaxId};
use money::Rate;

/// Returns the other record of a tax that a store has twice.
pub fn twin_of<'a>(tax: &TaxCategory, all: &'a [TaxCategory]) -> Option<&'a TaxCategory> {
    all.iter().find(|other| {
        (tax.id.0 == TaxId::STANDARD) != (other.id.0 == TaxId::STANDARD)
            && (&other.name, other.rate) == (&tax.name, tax.rate)
    })
}

/// Returns the writes that repeat each change of one of `all` the taxes for its twin.
pub fn follow_twins(writes: &[RecordWrite], all: &[TaxCategory]) -> Vec<RecordWrite> {
    let written = Vec::from_iter(
        writes
            .iter()
            .filter(|it| it.key().0 == RecordSection::Taxes),
    );

    let mut followers = Vec::new();
    for write in &written {
        let Some(old) = all.iter().find(|it| it.id.0 == write.key().1) else {
            continue;
        };
        let new = match write.apply(Some(&Record::Tax(old.clone()))) {
            Some(Record::Tax(new)) if new != *old => new,
            _ => continue,
        };

        // The store's own version of a tax that came with an item is the one that is charged. Their name ties the two.
        let own = old.own_version(all);
        let twin = own.or(twin_of(old, all));
        let is_changed = |it: &TaxCategory| it.id == old.id || Some(it) == twin;
        let is_untied = |sent: &&TaxCategory| {
            new.name != old.name && sent.own_version(all).is_some_and(is_changed)
        };

        for other in twin.into_iter().chain(all.iter().filter(is_untied)) {
            if written.iter().all(|it| it.key().1 != other.id.0) {
                followers.push(Record::Tax(new.with_id(&other.id)).into());
            }
        }
    }
    followers
}

/// Returns the taxes that go on charging a rate which `old` gives up when it becomes `new`. `all` has a store's taxes.
///
/// Names prove nothing here. A file may call the general tax `23%`, and one authority may be a part of several taxes.
pub fn taxes_left_behind<'a>(
    old: &TaxCategory,
    new: &TaxCategory,
    all: &'a [TaxCategory],
) -> Vec<&'a TaxCategory> {
    let given_up = &levied_rates(old) - &levied_rates(new);

    all.iter()
        .filter(|other| other.id != new.id && other.own_version(all).is_none())
        .filter(|other| !levied_rates(other).is_disjoint(&given_up))
        .collect()
}

/// Returns a tax's rate and those of its authorities, without zero.
fn levied_rates(tax: &TaxCategory) -> BTreeSet<Rate> {
    let parts = tax.parts.iter().map(|part| part.rate);
    parts
        .chain([tax.rate])
        .filter(|rate| *rate != Rate::ZERO)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_standard_tax_and_its_exact_copy_are_twins() {
        let tax = |id: &str, name: &str, percent| TaxCategory {
            id: id.into(),
            name: name.to_owned(),
            rate: Rate::from_percent(percent),
            ..sale::untaxed(catalog::Language::English)
        };
        let all = [
            tax("standard", "Sales", 5),
            tax("state", "Sales", 5),
            tax("food", "Food", 5),
            tax("old", "Sales", 4),
        ];

        let twins = all
            .each_ref()
            .map(|it| twin_of(it, &all).map(|twin| twin.id.0.as_str()));
        assert_eq!(twins, [Some("state"), Some("standard"), None, None]);
    }
}
