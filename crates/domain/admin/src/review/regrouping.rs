//! Finds the rules of a store that stop or start applying to items which get another department, brand or attributes.

use catalog::{Item, ItemFilter, Settings};
use i18n::{Note, admin};
use itertools::Itertools;
use promotions::{CheckItem, PromotionFile};

/// The number of promotions that a question names.
const NAMES_MAX: usize = 5;

/// Returns an item as it is grouped after a merge into the chain's. It keeps what the chain's does not state.
pub fn regrouped(own: &Item, chains: &Item) -> Item {
    let blank = Item::blank(own.id.clone(), own.price.currency());
    let mut item = own.clone();

    if chains.department != blank.department {
        item.department = chains.department.clone();
    }
    if chains.brand.is_some() {
        item.brand.clone_from(&chains.brand);
    }
    if chains.ebt_attribute().is_some() {
        item.set_ebt_attribute(chains.ebt_attribute());
    }
    if !chains.other_attributes().is_empty() {
        item.set_other_attributes(chains.other_attributes());
    }
    if chains.selling.variant.is_some() {
        item.selling.variant.clone_from(&chains.selling.variant);
    }
    item
}

/// Compares each item before and after a change under a store's settings and the text of its promotion file.
pub fn review_regrouping(
    pairs: &[(Item, Item)],
    settings: &Settings,
    promotions: &str,
) -> Vec<Note> {
    let changed = pairs.iter().filter(|(old, new)| old != new).collect_vec();
    let mut notes = Vec::new();

    let leaves_ban = |(old, new): &&&(Item, Item)| {
        let mut banned = settings.not_sold.iter().map(|ban| &ban.goods);
        banned.any(|it| it.matches_item(old) && !it.matches_item(new))
    };
    let mut unbanned = changed.iter().filter(leaves_ban);
    if let Some((old, _)) = unbanned.next() {
        let count = 1 + unbanned.count();
        let name = &old.description;
        notes.push(admin::RegroupedBan { count, name }.note());
    }

    let tenders = settings.tenders.values();
    let filters: Vec<&ItemFilter> = tenders
        .flat_map(|rule| [&rule.only, &rule.except])
        .chain(settings.return_periods.iter().map(|period| &period.items))
        .flatten()
        .collect();
    let mut ruled = changed.iter().filter(|(old, new)| {
        filters
            .iter()
            .any(|it| it.matches_item(old) != it.matches_item(new))
    });
    if let Some((old, _)) = ruled.next() {
        let count = 1 + ruled.count();
        let name = &old.description;
        notes.push(admin::RegroupedRules { count, name }.note());
    }

    // A store keeps only promotions that can be parsed.
    let Ok(file) = PromotionFile::parse(promotions) else {
        return notes;
    };
    let checked = changed
        .iter()
        .map(|(old, new)| {
            (
                old,
                [old, new].map(|it| CheckItem::from_item(it.clone(), None)),
            )
        })
        .collect_vec();
    let affected = file.promotions.iter().filter_map(|offer| {
        let (item, _) = checked
            .iter()
            .find(|(_, [old, new])| offer.tells_apart(old, new))?;
        let question = admin::RegroupedPromotion {
            name: &item.description,
            offer: &offer.name,
        };
        Some(question.note())
    });
    notes.extend(affected.take(NAMES_MAX));
    notes
}
