//! Keeps a store's general tax in one piece after it has joined a chain.
//!
//! The chain's items name the tax `standard`. A store whose general tax has another id gets a copy under that id, and
//! its owner sees the two as one tax.

use catalog::{Record, RecordSection, RecordWrite, TaxCategory, TaxId};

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

#[cfg(test)]
mod tests {
    use money::Rate;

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
