//! Asks before a number, a code or a name means different things in different stores.

use std::collections::{BTreeMap, BTreeSet};

use admin::Change;
use catalog::{
    Item, ItemCode, PromotionSection, Record, RecordId, RecordSection, Reference, fold_text,
};
use i18n::Note;
use itertools::Itertools;

use super::NAMES_MAX;
use crate::Result;
use crate::publishing::state::ScopeState;

/// Names a store's record and a new one with its id, if they are different things.
pub(super) fn clash(own: &Record, new: &Record) -> Option<[String; 2]> {
    let names = match (own, new) {
        (Record::Item(own), Record::Item(new)) if !own.is_same_goods(new) => {
            [own, new].map(|it| it.description.clone())
        }
        (Record::Promotion(own), Record::Promotion(new))
            if new.section() == PromotionSection::Promotion
                && !own.is_removed()
                && !new.is_removed() =>
        {
            [own, new].map(|it| it.name())
        }
        (Record::Employee(own), Record::Employee(new)) => [own, new].map(|it| it.name.clone()),
        (Record::Tax(own), Record::Tax(new)) if own.is_other_tax(new) => {
            [own, new].map(|it| format!("{} ({})", it.name, it.rate))
        }
        _ => return None,
    };
    (fold_text(&names[0]) != fold_text(&names[1])).then_some(names)
}

/// Returns whether a change gives one of the chain's own numbers to an item or a person that the scope does not have yet.
fn claims_number(record: &Record, state: &ScopeState<'_>) -> bool {
    let (section, id) = record.key();
    let is_numbered = matches!(section, RecordSection::Items | RecordSection::Employees);

    is_numbered
        && catalog::number_in(&id) == id
        && state
            .find(section, &id)
            .is_none_or(|old| clash(&old, record).is_some())
}

/// Asks about new records under an id that a store uses for something else, whether it has created that itself or head
/// office has sent it.
pub(super) fn review_reused_ids(
    records: &[&Record],
    state: &ScopeState<'_>,
) -> Result<Option<Note>> {
    let keys = records.iter().filter_map(|record| match record {
        Record::Item(item) if !item.id.is_from_a_store() => Some(record.key()),
        Record::Promotion(_) => Some(record.key()),
        Record::Tax(_) if state.stores.len() > 1 => Some(record.key()),
        _ => None,
    });
    let mut versions =
        state.versions_in_stores(keys.filter(|(section, id)| !state.is_published(*section, id)))?;

    let claimed = records.iter().filter(|it| claims_number(it, state));
    for record in state.created_in_other_scopes(claimed.map(|it| it.key()))? {
        versions.entry(record.key()).or_default().push(record);
    }

    let mut reused = Vec::new();
    for new in records {
        let key = new.key();
        let clashes = versions
            .get(&key)
            .into_iter()
            .flatten()
            .filter_map(|own| clash(own, new));
        let names = Vec::from_iter(clashes);
        if let Some([_, theirs]) = names.first() {
            let ours = names
                .iter()
                .map(|[ours, _]| ours)
                .unique()
                .take(NAMES_MAX)
                .join(", ");
            reused.push((key.1, ours, theirs.clone()));
        }
    }

    let count = reused.len();
    Ok(reused.first().map(|(number, ours, theirs)| {
        i18n::admin::ReusesNumber {
            count,
            number,
            ours,
            theirs,
        }
        .note()
    }))
}

/// Asks about codes that move to or from an adopted item. Stores choose such codes without asking each other.
pub(super) fn review_taken_codes(items: &[&Item], state: &ScopeState<'_>) -> Option<Note> {
    let mut taken = items.iter().flat_map(|item| {
        item.codes
            .iter()
            .filter(|code| !code.is_universal())
            .filter_map(move |code| {
                let holder = state.item_by_code(code)?;
                let is_taken = holder.id != item.id
                    && (holder.id.is_from_a_store() || item.id.is_from_a_store())
                    && !holder.is_same_goods(item)
                    && state.is_published(RecordSection::Items, &holder.id.0);
                is_taken.then(|| (code.to_printed(), holder.description, &item.description))
            })
    });

    let (code, ours, theirs) = taken.next()?;
    Some(
        i18n::admin::TakesCode {
            count: 1 + taken.count(),
            code,
            ours,
            theirs,
        }
        .note(),
    )
}

/// Asks about codes that sell other goods in only some of the stores: their own, shipped ones, or a narrower scope's.
pub(super) fn review_codes_in_stores(
    items: &[&Item],
    change: &Change,
    state: &ScopeState<'_>,
) -> Result<Vec<Note>> {
    let claims = items.iter().flat_map(|item| {
        let chosen = item.codes.iter().filter(|code| !code.is_universal());
        chosen.map(move |code| (code, *item))
    });
    let claims = claims.collect_vec();

    let codes = || claims.iter().map(|(code, _)| ItemCode::clone(code));
    let created = state.holders_in_stores(codes())?;
    let sent = state.published_holders(codes())?;

    let written = change.records.iter().filter_map(|record| match record {
        Record::Item(item) => Some((&item.id, item)),
        _ => None,
    });
    let written = BTreeMap::from_iter(written);

    // The items that the whole scope has are reviewed elsewhere.
    let mut rivals = Vec::new();
    for &(code, item) in &claims {
        let sent = BTreeSet::from_iter(sent.get(code).into_iter().flatten());
        let all = created.get(code).into_iter().flatten().chain(sent.clone());

        for id in all.unique() {
            if *id != item.id && !state.is_published(RecordSection::Items, &id.0) {
                rivals.push((code, item, id, sent.contains(id)));
            }
        }
    }

    let mut kept = Vec::new();
    let mut moved = Vec::new();
    for store in &state.stores {
        let tag = store.store.tag();
        let mut here = rivals.clone();
        here.retain(|(_, _, id, is_sent)| *is_sent || tag.owns(*id));
        if here.is_empty() {
            continue;
        }

        let home = state.of_store(store.store)?;
        for (code, item, id, _) in here {
            let sells = |it: &Item| !it.archived && it.codes.contains(code);
            let Some(rival) = home.item(id).filter(sells) else {
                continue;
            };

            let is_released = written.get(id).is_some_and(|it| !sells(it));
            let is_known = home.item(&item.id).is_some_and(|it| sells(&it));
            if is_released || is_known || rival.is_same_goods(item) {
                continue;
            }

            let clash = (item, code.to_printed(), rival.description, &store.name);
            if tag.owns(id) && !tag.owns(&item.id) {
                kept.push(clash);
            } else {
                moved.push(clash);
            }
        }
        home.check()?;
    }

    let [kept_count, moved_count] =
        [&kept, &moved].map(|all| all.iter().unique_by(|(item, ..)| &item.id).count());
    let kept = kept.first().map(|(item, code, ours, store)| {
        i18n::admin::CodeTaken {
            count: kept_count,
            store,
            code,
            ours,
            theirs: &item.description,
        }
        .note()
    });
    let moved = moved.first().map(|(item, code, ours, store)| {
        i18n::admin::TakesCode {
            count: moved_count,
            code,
            ours: format!("{ours} ({store})"),
            theirs: &item.description,
        }
        .note()
    });
    Ok(moved.into_iter().chain(kept).collect())
}

/// Points out that an adopted item's number will keep meaning another item of the chain.
pub(super) fn review_namesakes(items: &[&Item], state: &ScopeState<'_>) -> Result<Option<Note>> {
    let section = RecordSection::Items;
    let is_adopted =
        |it: &&&Item| it.id.is_from_a_store() && !state.is_published(section, &it.id.0);
    let adopted = Vec::from_iter(items.iter().filter(is_adopted));
    let numbered = state.numbered_in_stores(section, adopted.iter().map(|it| it.id.number()))?;

    Ok(adopted.iter().find_map(|item| {
        let number = item.id.number();

        // An earlier adopted item keeps its number only while it is on sale.
        let earlier = numbered.get(number).into_iter().flatten();
        let mut earlier = earlier
            .filter(|id| state.is_published(section, id))
            .filter_map(|id| state.item(&id.as_str().into()));
        let chains = state
            .item(&number.into())
            .or_else(|| earlier.find(|it| !it.archived))?;

        // Messages show ids without their tags, so the tag is an argument of its own.
        let question = i18n::admin::SharesNumber {
            number,
            ours: &item.description,
            theirs: &chains.description,
            tag: item.id.tag(),
        };
        Some(question.note())
    }))
}

/// Asks about new items with the number of an adopted one. Registers would leave it to that one, and files to the new one.
pub(super) fn review_adopted_numbers(
    items: &[&Item],
    state: &ScopeState<'_>,
) -> Result<Option<Note>> {
    let section = RecordSection::Items;
    let is_new = |it: &&&Item| !it.id.is_from_a_store() && state.item(&it.id).is_none();
    let new = Vec::from_iter(items.iter().filter(is_new));
    let numbered = state.numbered_in_stores(section, new.iter().map(|it| it.id.number()))?;

    let mut taken = new.iter().filter_map(|item| {
        let ids = numbered.get(item.id.number())?.iter();
        let mut others = ids.filter_map(|id| state.item(&id.as_str().into()));

        let adopted = others.find(|it| !it.archived && state.is_chains_item(&it.id))?;
        Some((adopted, item))
    });

    Ok(taken.next().map(|(adopted, new)| {
        i18n::admin::NumberOfAdopted {
            count: 1 + taken.count(),
            number: new.id.number(),
            ours: &adopted.description,
            theirs: &new.description,
        }
        .note()
    }))
}

/// Asks about new items without a barcode whose number keeps selling a store's other goods.
pub(super) fn review_taken_numbers(
    items: &[&Item],
    state: &ScopeState<'_>,
) -> Result<Option<Note>> {
    let section = RecordSection::Items;
    let is_new = |it: &&&Item| !it.has_barcode() && !state.is_published(section, &it.id.0);
    let new = Vec::from_iter(items.iter().filter(is_new));

    let numbered = state.numbered_in_stores(section, new.iter().map(|it| it.id.number()))?;
    let keys = numbered.values().flatten().map(|id| (section, id.clone()));
    let in_stores = state.in_stores(keys)?;

    let mut taken = new.iter().filter_map(|item| {
        let ids = numbered.get(item.id.number())?.iter();
        let mut others = ids.filter(|id| **id != item.id.0);
        others.find_map(|id| {
            // A shipment's item is in the scope even if its own store is not.
            let own = in_stores.get(&(section, id.clone())).cloned();
            match own.or_else(|| state.find(section, id))? {
                Record::Item(own) if !own.is_same_goods(item) => Some((own, item)),
                _ => None,
            }
        })
    });

    Ok(taken.next().map(|(own, new)| {
        i18n::admin::NumberTaken {
            count: 1 + taken.count(),
            number: new.id.number(),
            ours: &own.description,
            theirs: &new.description,
        }
        .note()
    }))
}

/// Asks about new items that a store would sell beside its own item with that name, such as a size that it has added.
pub(super) fn review_taken_names(items: &[&Item], state: &ScopeState<'_>) -> Result<Option<Note>> {
    let is_new = |it: &&&Item| !state.is_published(RecordSection::Items, &it.id.0);
    let new = items
        .iter()
        .filter(is_new)
        .into_group_map_by(|it| it.description.as_str());
    let in_stores = state.in_stores(state.named_in_stores(new.keys().copied())?.into_iter())?;

    // Two barcodes are two products.
    let is_doubled = |own: &Item| {
        let stays_beside = |new: &&&Item| {
            new.id != own.id && !new.is_same_goods(own) && !(new.has_barcode() && own.has_barcode())
        };
        let namesakes = new.get(own.description.as_str());
        !own.archived && namesakes.is_some_and(|all| all.iter().all(stays_beside))
    };
    let written = in_stores.into_values().filter_map(|record| match record {
        Record::Item(own) if is_doubled(&own) => Some(own.id),
        _ => None,
    });
    let written = written.collect_vec();

    // Head office may have renamed or archived an item since its store wrote it.
    for store in &state.stores {
        let mut ids = written
            .iter()
            .filter(|id| store.store.tag().owns(*id))
            .peekable();
        if ids.peek().is_none() {
            continue;
        }

        let home = state.of_store(store.store)?;
        let doubled = ids
            .filter_map(|id| home.item(id))
            .filter(is_doubled)
            .collect_vec();
        home.check()?;

        if let Some(own) = doubled.first() {
            let question = i18n::admin::DoublesStoresItem {
                count: doubled.len(),
                store: &store.name,
                name: &own.description,
                number: own.id.number(),
            };
            return Ok(Some(question.note()));
        }
    }
    Ok(None)
}
