//! Decides which questions to ask about a valid change. It asks only about what the change itself introduces.
//!
//! `effect` asks about its size. This module adds the mistakes that have no size, such as a name that matches nothing.

pub(crate) mod dependents;
mod effect;
pub(crate) mod neighbors;
mod references;
pub(crate) mod regrouping;
pub(crate) mod reversal;
pub(crate) mod scheduled;
pub(crate) mod units;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use catalog::{
    CategoryDefaults, Item, ItemFilter, ItemId, ItemValue, PromotionRecord, Recall, RecallIssuer,
    Record, RecordId, Reference, Settings, TaxCategory, TaxId,
};
use i18n::{Note, admin};
use itertools::Itertools;
use money::{Rate, UnitCost};
use promotions::{CheckItem, FindingKind, PromotionFile, UnknownNames};
use sale::stock_review::{KnownStock, cost_of_one, review_cost_jump, review_margin};

use crate::{Actor, AdminState, Change, DecisionSite, Permit, Question, companions};

/// No country's general sales tax or VAT is higher.
const USUAL_TAX_PERCENT_MAX: u32 = 30;
/// District taxes start at 0.25%. A lower rate is probably a fraction, such as 0.08 for 8%.
const USUAL_TAX_MILLIONTHS_MIN: i64 = 2500;
/// The number of promotions that are tried on every item's price. A larger file only has its names looked up.
const PRICED_PROMOTIONS_MAX: usize = 5;
/// A promotion is ended on purpose by making yesterday its last day, in whichever time zone.
const JUST_ENDED_MS: u64 = 4 * 24 * 3600 * 1000;
/// The number of questions that are listed. Any others are only counted.
const QUESTIONS_MAX: usize = 20;
/// The number of items that a question names.
const NAMES_MAX: usize = 10;

/// Reviews a change. `offers` holds its new and changed promotions.
pub(crate) fn review(
    actor: &Actor,
    change: &Change,
    offers: &PromotionFile,
    applies_defaults: bool,
    state: &dyn AdminState,
) -> Vec<Question> {
    let records = Vec::from_iter(&change.records);
    let mut notes = effect::review(change, offers, state);
    notes.extend(review_records(&records, actor, state));
    notes.extend(review_promotions(offers, actor, state));
    notes.extend(review_taken_numbers(&records, state));

    let mut new = Vec::from_iter(written_items(&records).into_values());
    new.retain(|it| state.item(&it.id).is_none());
    notes.extend(neighbors::review_neighbors(&new, state));

    notes.extend(review_new_product(&records, state));
    notes.extend(review_new_variants(&records, state));
    notes.extend(review_categories(&records, applies_defaults, state));
    notes.extend(review_set_apart(&records, state));
    notes.extend(review_shipped_goods(&records, state));
    notes.extend(review_passed_barcodes(&records, state));
    notes.extend(units::review(&change.records, state));
    notes.extend(references::review(&change.records, state));
    notes.extend(companions::review(&change.records, state));
    notes.extend(dependents::review(&change.records, state));
    notes.dedup();

    shortened(notes).into_iter().map(Question).collect()
}

fn review_records(records: &[&Record], actor: &Actor, state: &dyn AdminState) -> Vec<Note> {
    let mut notes = Vec::new();
    // An item's cost follows the item.
    let mut latest: Option<&Item> = None;
    for (place, &record) in records.iter().enumerate() {
        match record {
            Record::Item(item) => {
                notes.extend(review_gift_card(item, state));
                notes.extend(review_edit(item, state));
                notes.extend(review_merge(item, state));
                notes.extend(review_separation(item, state));
                latest = Some(item);

                let has_new_cost = matches!(
                    records.get(place + 1),
                    Some(Record::Stock { item: id, cost: Some(_), .. }) if *id == item.id
                );
                if !has_new_cost
                    && let Some(old) = state.item(&item.id)
                    && old.price != item.price
                {
                    let cost = stored_cost(item, actor, state);
                    notes.extend(cost.and_then(|cost| review_margin(item, cost)));
                }
            }
            Record::Stock {
                item,
                cost: Some(cost),
                ..
            } => {
                let changed = latest.filter(|it| it.id == *item).cloned();
                let Some(item) = changed.or_else(|| state.item(item)) else {
                    continue;
                };
                notes.extend(review_margin(&item, *cost));

                let old = stored_cost(&item, actor, state);
                notes.extend(old.and_then(|old| review_cost_jump(&item, *cost, old)));
            }
            Record::Tax(tax) if state.tax(&tax.id).is_none_or(|old| old.rate != tax.rate) => {
                notes.extend(review_tax(&tax.name, tax.rate));
                notes.extend(review_equal_rates(tax, records, state));
                notes.extend(review_first_rate(tax, state));
            }
            Record::Promotion(new) if state.is_from_head_office(record) => {
                notes.extend(review_chain_promotion(new, state))
            }
            Record::Employee(new) if state.is_from_head_office(record) => {
                let is_restricted = state.employee(&new.id).is_some_and(|old| new.revokes(&old));
                notes.extend(
                    is_restricted.then(|| admin::AccessOnlyHere { name: &new.name }.note()),
                );
            }
            Record::Recall(recall) if recall.is_lifted() => {
                notes.extend(review_lift(&recall.item, &records[place..], state))
            }
            Record::Recall(recall) => notes.extend(review_recall(recall, state)),
            Record::Settings(settings) => notes.extend(review_settings(settings, state)),
            _ => {}
        }
    }
    notes
}

/// Says what a store releases by lifting its recall of an item, and that head office's stays. The `later` records of the
/// change may recall some lots again.
fn review_lift(id: &ItemId, later: &[&Record], state: &dyn AdminState) -> Vec<Note> {
    let records: &dyn Reference = state;
    let Some(item) = records.current_item(id) else {
        return Vec::new();
    };

    let name = &item.description;
    let (mut own, published): (Vec<_>, Vec<_>) = records
        .recalls_of(&item)
        .partition(|it| it.issuer == RecallIssuer::Store);
    let stays = published.first().map(|it| {
        admin::RecallStays {
            name,
            reason: &it.reason,
        }
        .note()
    });

    for record in later {
        if let Record::Recall(again) = record
            && again.item == item.id
        {
            own = own.iter().map(|old| old.without(again)).collect();
        }
    }
    own.retain(|it| !it.is_lifted());

    review_released_lots(name, &own)
        .into_iter()
        .chain(stays)
        .collect()
}

/// Asks about a recall that may leave its goods on sale.
fn review_recall(recall: &Recall, state: &dyn AdminState) -> Option<Note> {
    let item = (state as &dyn Reference).current_item(&recall.item)?;
    if item.archived {
        return Some(
            admin::RecallsArchived {
                name: &item.description,
            }
            .note(),
        );
    }

    // Head office asks for each store.
    match state.site() {
        DecisionSite::Lane(_) => review_unchecked_lots(recall, &item),
        DecisionSite::HeadOffice { .. } => None,
    }
}

/// Points out that a recall of single lots does not stop an item whose lot the registers do not ask for.
pub fn review_unchecked_lots(recall: &Recall, item: &Item) -> Option<Note> {
    let is_unchecked =
        !recall.all_lots && !recall.is_lifted() && !item.selling.by_lot && !item.archived;
    is_unchecked.then(|| {
        admin::LotsUnchecked {
            name: &item.description,
        }
        .note()
    })
}

/// Asks before the lots of these recalls of one item go back on sale.
pub fn review_released_lots(name: &str, released: &[Recall]) -> Option<Note> {
    if released.is_empty() {
        return None;
    }

    let lots = BTreeSet::from_iter(released.iter().flat_map(Recall::listed_lots));
    let mut reasons = released
        .iter()
        .map(|it| &it.reason)
        .unique()
        .take(NAMES_MAX);
    let question = admin::LiftsRecall {
        name,
        count: lots.len(),
        lots: lots.iter().take(QUESTIONS_MAX).join(", "),
        reasons: reasons.join("; "),
    };
    Some(question.note())
}

/// Asks about a store's promotion that has the id of another one from head office, and would replace it.
fn review_chain_promotion(new: &PromotionRecord, state: &dyn AdminState) -> Option<Note> {
    let old = PromotionRecord::split(&state.promotions())?
        .into_iter()
        .find(|it| it.id == new.id)?;

    let question = admin::ReplacesChainPromotion {
        id: &new.id,
        ours: new.name(),
        theirs: old.name(),
    };
    (!new.is_removed() && new.name() != old.name()).then(|| question.note())
}

fn review_tax(name: &str, rate: Rate) -> Option<Note> {
    if rate > Rate::from_percent(USUAL_TAX_PERCENT_MAX) {
        return Some(admin::HighTax { name, rate }.note());
    }
    let is_low = (1..USUAL_TAX_MILLIONTHS_MIN).contains(&rate.millionths());
    is_low.then(|| admin::LowTax { name, rate }.note())
}

/// Asks about a tax that rises from zero, and does not relate to prices as the general tax does.
fn review_first_rate(new: &TaxCategory, state: &dyn AdminState) -> Option<Note> {
    if state.tax(&new.id)?.rate != Rate::ZERO {
        return None;
    }
    let general = state.tax(&TaxId(catalog::default_tax(&state.taxes())?))?;

    let mut example = None;
    state.any_item(&mut |item| {
        example = (item.tax == new.id && !item.archived).then(|| item.description.clone());
        example.is_some()
    });
    review_tax_inclusion(&example?, new, &general)
}

/// Asks about a new rate that misses another tax with the old one.
fn review_equal_rates(
    new: &TaxCategory,
    records: &[&Record],
    state: &dyn AdminState,
) -> Option<Note> {
    // Head office asks for each store, once it has any.
    if matches!(state.site(), DecisionSite::HeadOffice { .. }) && state.store_count() > 0 {
        return None;
    }

    let is_written = |id: &TaxId| {
        records
            .iter()
            .any(|it| matches!(it, Record::Tax(tax) if tax.id == *id))
    };
    let old = state.tax(&new.id)?;
    let all = state.taxes();
    let missed = crate::taxes_left_behind(&old, new, &all)
        .into_iter()
        .find(|it| !is_written(&it.id))?;

    let question = admin::TaxKeepsRate {
        name: &missed.name,
        rate: missed.rate,
    };
    Some(question.note())
}

/// Returns an item's current cost. A question states the cost, so the actor must be allowed to see it.
fn stored_cost(item: &Item, actor: &Actor, state: &dyn AdminState) -> Option<UnitCost> {
    if !actor.may(Permit::Costs) {
        return None;
    }
    state.cost(&item.id)
}

/// Returns the goods of each sales ban, under their current ids.
pub fn banned_goods(records: &dyn Reference) -> Vec<ItemFilter> {
    let settings = records.settings();
    let bans = settings.not_sold.iter();
    bans.map(|ban| ban.goods.with_current_ids(records))
        .collect()
}

/// Asks about an edit that changes what an item's stock counts, or that frees it from a sales ban.
fn review_edit(item: &Item, state: &dyn AdminState) -> Option<Note> {
    let old = state.item(&item.id)?;
    let name = &item.description;
    // Head office does not know whether the stores have any stock.
    let may_have_stock =
        || matches!(state.site(), DecisionSite::HeadOffice { .. }) || state.has_stock(&item.id);
    if old.sold_by != item.sold_by && may_have_stock() {
        return Some(admin::UnitChanged { name }.note());
    }

    let settings = state.settings();
    let mut banned = settings.not_sold.iter().map(|ban| &ban.goods);
    banned
        .any(|it| it.matches_item(&old) && !it.matches_item(item))
        .then(|| admin::LeavesBan { name }.note())
}

/// Asks about an edit that makes a store's item the same goods as the chain's with its number, which then replaces it.
fn review_merge(item: &Item, state: &dyn AdminState) -> Option<Note> {
    let is_store = matches!(state.site(), DecisionSite::Lane(_));
    let old = state.item(&item.id).filter(|_| is_store)?;
    if old.description == item.description && old.codes == item.codes && old.sold_by == item.sold_by
    {
        return None;
    }

    let number = item.id.number();
    let others = [Some(ItemId::from(number)), state.other_stores_item(number)];
    let chains = others
        .iter()
        .flatten()
        .filter_map(|id| state.item(id))
        .find(|it| {
            it.id != item.id
                && !it.archived
                && it.is_same_goods(item)
                && !it.is_same_goods(&old)
                && state.is_from_head_office(&Record::Item(it.clone()))
        })?;

    let [ours, theirs] =
        [&old, &chains].map(|it| format!("{} ({})", it.description, it.exact_price()));
    Some(
        admin::MergesStoreItems {
            count: 1,
            ours,
            theirs,
        }
        .note(),
    )
}

/// Asks about an edit that takes a merge back. The other item keeps the terms that it has gained, because they may be
/// right for both: two beers with one barcode both need the age check.
pub(crate) fn review_separation(item: &Item, records: &dyn Reference) -> Option<Note> {
    if item.archived {
        return None;
    }

    let merged = records.item(&item.id)?;
    let chains = records.current_item(merged.replacement()?)?;
    let question = admin::SeparatesMerged {
        ours: &item.description,
        theirs: &chains.description,
        terms: describe_sale_terms(&chains, records),
    };
    Some(question.note())
}

/// Asks about a store's new items that take their numbers from another store's goods.
fn review_taken_numbers(records: &[&Record], state: &dyn AdminState) -> Option<Note> {
    let tag = state.store_tag()?;
    let mut taken = records.iter().filter_map(|record| {
        let Record::Item(new) = record else {
            return None;
        };
        if !tag.owns(&new.id) || state.item(&new.id).is_some() {
            return None;
        }

        let old = state.item(&state.other_stores_item(new.id.number())?)?;
        (!old.archived && !old.is_same_goods(new)).then_some((old, new))
    });

    let (old, new) = taken.next()?;
    let question = admin::TakesCode {
        count: 1 + taken.count(),
        code: new.id.number(),
        ours: &old.description,
        theirs: &new.description,
    };
    Some(question.note())
}

/// Asks about a store's items that take a barcode from another, but not its terms. Head office asks for each store.
fn review_passed_barcodes(records: &[&Record], state: &dyn AdminState) -> Vec<Note> {
    if !matches!(state.site(), DecisionSite::Lane(_)) {
        return Vec::new();
    }

    let mut pairs = Vec::new();
    for new in written_items(records)
        .into_values()
        .filter(|it| !it.archived)
    {
        let known = state.item(&new.id).map_or(Vec::new(), |old| old.codes);
        let barcodes = new
            .codes
            .iter()
            .filter(|it| it.is_universal() && !known.contains(it));
        let mut holders = barcodes.filter_map(|code| state.item_by_code(code));

        if let Some(old) = holders.find(|it| it.id != new.id) {
            pairs.push((old, new.clone()));
        }
    }
    review_successors(&pairs, state)
}

/// Asks about the items that are sold on other terms than those whose barcodes they take. Each pair has the earlier item
/// first.
pub fn review_successors(pairs: &[(Item, Item)], records: &dyn Reference) -> Vec<Note> {
    let mut by_terms = BTreeMap::<_, Vec<_>>::new();
    for (old, new) in pairs {
        let terms = [old, new].map(|it| describe_sale_terms(it, records));
        if terms[0] != terms[1] {
            by_terms.entry(terms).or_default().push(&old.description);
        }
    }

    let notes = by_terms.into_iter().map(|([old, new], names)| {
        let (count, names) = (names.len(), list(&names));
        admin::SuccessorTerms {
            count,
            names,
            old,
            new,
        }
        .note()
    });
    shortened(notes.collect())
}

/// Points out that a recall or new terms of sale do not follow the goods that other stores have received.
fn review_shipped_goods(records: &[&Record], state: &dyn AdminState) -> Option<Note> {
    let has_new_terms = |new: &Item| {
        state.item(&new.id).is_some_and(|old| {
            old.age_min < new.age_min
                || (&old.tax, old.deposit, &old.selling.linked)
                    != (&new.tax, new.deposit, &new.selling.linked)
        })
    };

    // Head office also knows which of its own items it has sent along with a shipment.
    let is_head_office = matches!(state.site(), DecisionSite::HeadOffice { .. });
    let may_have_copies = |item: &Item| is_head_office || item.id.is_from_a_store();

    let changed = BTreeSet::from_iter(records.iter().filter_map(|record| match record {
        Record::Recall(recall) if !recall.is_lifted() => Some(&recall.item),
        Record::Item(item) if may_have_copies(item) && has_new_terms(item) => Some(&item.id),
        _ => None,
    }));
    if changed.is_empty() {
        return None;
    }

    let shipped = state.shipped_elsewhere(&changed);
    let note = admin::ShippedElsewhere {
        count: shipped.iter().map(|(item, _)| item).dedup().count(),
        name: state.item(&shipped.first()?.0)?.description,
        stores: shipped
            .iter()
            .map(|(_, store)| store)
            .unique()
            .take(QUESTIONS_MAX)
            .join(", "),
    };
    Some(note.note())
}

/// Asks about a new item that is named like a gift card, but would be taxed and load no balance.
fn review_gift_card(item: &Item, state: &dyn AdminState) -> Option<Note> {
    let name = product_name(item);
    let term = model::TenderKind::GiftCard.localize(state.settings().language);
    let is_named_so = name
        .trim_matches(|c: char| !c.is_alphabetic())
        .eq_ignore_ascii_case(term);
    if !is_named_so || item.selling.gift_card || state.item(&item.id).is_some() {
        return None;
    }
    Some(admin::NotAGiftCard { name }.note())
}

/// Asks about items whose category changes their tax, minimum age or EBT term, or fails to when they move.
fn review_categories(
    records: &[&Record],
    applies_defaults: bool,
    state: &dyn AdminState,
) -> Vec<Note> {
    let settings = state.settings();
    let sets_defaults = applies_defaults
        || records
            .iter()
            .any(|it| matches!(it, Record::Settings(new) if new.categories != settings.categories));
    if settings.categories.is_empty() && !sets_defaults {
        return Vec::new();
    }

    let mut changed = Vec::new();
    let mut kept = Vec::new();
    for record in records {
        let Record::Item(new) = record else { continue };
        let Some(old) = state
            .item(&new.id)
            .filter(|old| sets_defaults || old.category() != new.category())
        else {
            continue;
        };

        let [old_terms, terms] = [&old, new].map(CategoryDefaults::of);
        let [old_defaults, defaults] = [&old, new].map(|it| settings.defaults_of(&it.category()));
        if terms != old_terms {
            // A tax may have several ids.
            let [before, after] = [&old_terms, &terms].map(|it| describe_terms(it, state));
            let is_included = |item: &Item| state.tax(&item.tax).map(|it| it.included);

            if before != after || is_included(&old) != is_included(new) {
                changed.push((new, before, after));
            }
        }
        if old.category() == new.category() {
            continue;
        }
        if is_unexpected(&terms.tax, &old_defaults.tax, &defaults.tax)
            || is_unexpected(
                &terms.age_min,
                &old_defaults.age_min,
                &defaults.age_min.filter(|years| *years > 0),
            )
            || is_unexpected(&terms.ebt, &old_defaults.ebt, &defaults.ebt)
        {
            kept.push((new, describe_terms(&terms, state)));
        }
    }

    let changed = changed.first().map(|(item, old, new)| {
        admin::MovedTerms {
            count: changed.len(),
            name: &item.description,
            old,
            new,
        }
        .note()
    });
    let kept = kept.first().map(|(item, terms)| {
        admin::KeptTerms {
            count: kept.len(),
            name: &item.description,
            terms,
        }
        .note()
    });
    changed.into_iter().chain(kept).collect()
}

/// Asks about the items that keep their own terms although their category gets new defaults.
fn review_set_apart(records: &[&Record], state: &dyn AdminState) -> Option<Note> {
    let before = state.settings();
    let after = records.iter().find_map(|record| match record {
        Record::Settings(after) if after.categories != before.categories => Some(after),
        _ => None,
    })?;
    let written = written_items(records);

    let mut kept = Vec::new();
    state.any_item(&mut |stored| {
        let item = written.get(&stored.id).copied().unwrap_or(stored);
        let [old, new] = [&*before, after].map(|it| it.defaults_of(&item.category()));

        let mut following = item.clone();
        new.changed_from(&old).apply(&mut following);
        if following != *item && !item.archived {
            kept.push(item.clone());
        }
        false
    });

    let first = kept.first()?;
    let terms = describe_terms(&CategoryDefaults::of(first), state);
    Some(
        admin::SetApart {
            count: kept.len(),
            name: &first.description,
            terms,
        }
        .note(),
    )
}

fn written_items<'a>(records: &[&'a Record]) -> BTreeMap<&'a ItemId, &'a Item> {
    let items = records.iter().filter_map(|record| match record {
        Record::Item(item) => Some((&item.id, item)),
        _ => None,
    });
    items.collect()
}

/// Returns whether a moved item's term differs from its new category's, or is left over from the old one.
fn is_unexpected<T: PartialEq>(
    term: &Option<T>,
    old_default: &Option<T>,
    default: &Option<T>,
) -> bool {
    match default {
        Some(_) => term != default,
        None => term.is_some() && term == old_default,
    }
}

/// Lists terms in a form that needs no translation, such as `Sales tax 8%, 21+, EBT`.
fn describe_terms(terms: &CategoryDefaults, state: &dyn AdminState) -> String {
    let tax = terms.tax.as_ref().map(|id| {
        state
            .tax(id)
            .map_or_else(|| id.0.clone(), |it| it.name_with_rate())
    });
    let age = terms.age_min.map(|years| format!("{years}+"));
    let ebt = (terms.ebt == Some(true)).then(|| "EBT".to_owned());
    tax.into_iter().chain(age).chain(ebt).join(", ")
}

/// Gives the chain's item the terms that it will have in the store whose item is merged into it. The store keeps those
/// that the chain does not state. `item_of` looks up a linked item of either side.
pub fn keep_unstated_terms(
    own: &Item,
    chains: &mut Item,
    is_stated: &dyn Fn(&str) -> bool,
    item_of: &dyn Fn(&ItemId) -> Option<Item>,
) {
    let [tax, age, deposit, linked] = ItemValue::fields(["tax", "age_min", "deposit", "linked"]);

    let mut own = own.clone();
    own.yield_deposit_to(chains, item_of);

    if !is_stated(tax) {
        chains.tax.clone_from(&own.tax);
    }
    if chains.age_min.is_none() && !is_stated(age) {
        chains.age_min = own.age_min;
    }
    if chains.deposit.is_none() && !is_stated(deposit) {
        chains.deposit = own.deposit;
    }
    if chains.selling.linked.is_empty() && !is_stated(linked) {
        chains.selling.linked.clone_from(&own.selling.linked);
    }
}

/// Points out an item whose `tax` is added to its price in a store whose `general` one is included in prices, or the reverse.
pub fn review_tax_inclusion(name: &str, tax: &TaxCategory, general: &TaxCategory) -> Option<Note> {
    if tax.rate == money::Rate::ZERO || general.rate == money::Rate::ZERO {
        return None;
    }

    match (tax.included, general.included) {
        (false, true) => Some(
            admin::TaxOnTop {
                name,
                tax: &tax.name,
            }
            .note(),
        ),
        (true, false) => Some(
            admin::TaxAbsorbed {
                name,
                tax: &tax.name,
            }
            .note(),
        ),
        _ => None,
    }
}

/// Returns whether an item adds a deposit or a linked item to its price. Stores charge a deposit in either way.
pub fn has_surcharge(item: &Item) -> bool {
    item.deposit.is_some() || !item.selling.linked.is_empty()
}

/// Points out the goods for which only the store's item has a minimum age or a surcharge, with a note for each such term.
/// Each pair has the store's item first. They need not be merged.
pub fn terms_only_in_store(
    pairs: &[(Item, Item)],
    item_of: &dyn Fn(&ItemId) -> Option<Item>,
) -> Vec<Note> {
    let mut by_terms = BTreeMap::<_, Vec<&str>>::new();
    for (own, chains) in pairs {
        let age = if chains.age_min.is_none() {
            own.age_min
        } else {
            None
        };
        let mut terms = Vec::from_iter(age.map(|years| format!("{years}+")));
        if !has_surcharge(chains) {
            terms.extend(list_surcharges(own, item_of));
        }

        if !terms.is_empty() {
            let names = by_terms
                .entry((Reverse(age), terms.join(", ")))
                .or_default();
            names.push(&own.description);
        }
    }

    let notes = by_terms.into_iter().map(|((_, terms), names)| {
        let names = names.into_iter().sorted().dedup().collect_vec();

        let note = admin::TermsOnlyInStore {
            count: names.len(),
            names: list(&names),
            terms,
        };
        note.note()
    });
    shortened(notes.collect())
}

/// Lists the first few names.
fn list(names: &[impl std::fmt::Display]) -> String {
    let more = if names.len() > NAMES_MAX { ", …" } else { "" };
    names.iter().take(NAMES_MAX).join(", ") + more
}

/// Replaces the notes that nobody would read with their number.
fn shortened(mut notes: Vec<Note>) -> Vec<Note> {
    if notes.len() > QUESTIONS_MAX {
        let count = notes.split_off(QUESTIONS_MAX).len();
        notes.push(admin::MoreQuestions { count }.note());
    }
    notes
}

/// Lists an item's tax, minimum age, deposit and linked items in a form that needs no translation, such as
/// `Liquor 10%, 21+, +0.10, +1.50 Crate`.
pub fn describe_sale_terms(item: &Item, records: &dyn Reference) -> String {
    list_sale_terms(item, records.tax(&item.tax), &|id| records.item(id))
}

fn list_sale_terms(
    item: &Item,
    tax: Option<TaxCategory>,
    item_of: &dyn Fn(&ItemId) -> Option<Item>,
) -> String {
    let tax = tax.map_or_else(|| item.tax.0.clone(), |it| it.name_with_rate());
    let age = item.age_min.map(|years| format!("{years}+"));

    let surcharges = list_surcharges(item, item_of);
    [tax].into_iter().chain(age).chain(surcharges).join(", ")
}

fn list_surcharges(item: &Item, item_of: &dyn Fn(&ItemId) -> Option<Item>) -> Vec<String> {
    let deposit = item.deposit.map(|amount| format!("+{amount}"));
    let linked = item.selling.linked.iter().map(|id| match item_of(id) {
        Some(added) => format!("+{} {}", added.exact_price(), added.description),
        None => format!("+#{}", id.number()),
    });

    deposit.into_iter().chain(linked).collect()
}

/// Names the changes besides the price that merging each pair's first item into its second makes. `scheduled` has the
/// items with changes that have yet to start. `tax_of` looks up a tax in the store that has created an item, and `item_of` a
/// linked item of either side.
pub fn merge_effects<'a>(
    pairs: &'a [(Item, Item)],
    scheduled: &BTreeSet<ItemId>,
    tax_of: &dyn Fn(&ItemId, &TaxId) -> Option<TaxCategory>,
    item_of: &dyn Fn(&ItemId) -> Option<Item>,
) -> Vec<Note> {
    let terms = |it: &'a Item| {
        let deposit = it.deposit.map(money::Money::minor);
        (&it.tax, it.age_min, deposit, &it.selling.linked)
    };
    let store_of = |own: &'a Item| own.id.0.strip_prefix(own.id.number());

    let mut kinds = BTreeMap::<_, Vec<_>>::new();
    for (own, chains) in pairs
        .iter()
        .filter(|(own, chains)| terms(own) != terms(chains))
    {
        let kind = (store_of(own), terms(own), terms(chains));
        kinds.entry(kind).or_default().push((own, chains));
    }

    // Two ids may name the same tax.
    let changed = kinds.values().filter_map(|same| {
        let (own, chains) = same[0];
        let [old, new] =
            [own, chains].map(|it| list_sale_terms(it, tax_of(&own.id, &it.tax), item_of));
        let is_changed = old != new;

        let note = admin::MergedTerms {
            count: same.len(),
            name: &own.description,
            old,
            new,
        };
        is_changed.then(|| note.note())
    });

    let mut notes = shortened(changed.collect());

    let mut by_store = BTreeMap::<_, Vec<&str>>::new();
    for (own, chains) in pairs {
        by_store
            .entry((&chains.id, store_of(own)))
            .or_default()
            .push(&own.description);
    }
    by_store.retain(|_, names| names.len() > 1);
    let joined = by_store.values().next().map(|names| {
        admin::JoinsItems {
            count: by_store.len(),
            one: names[0],
            other: names[1],
        }
        .note()
    });

    let mut by_item = BTreeMap::<_, Vec<&str>>::new();
    for (own, chains) in pairs {
        let names = by_item.entry((&own.id, &own.description)).or_default();
        names.push(&chains.description);
    }
    by_item.retain(|_, names| names.len() > 1);
    let split = by_item.iter().next().map(|((_, name), names)| {
        admin::SplitsItem {
            count: by_item.len(),
            name: *name,
            one: names[0],
            other: names[1],
        }
        .note()
    });

    let mut pending = pairs.iter().filter(|(own, _)| scheduled.contains(&own.id));
    let dropped = pending.next().map(|(own, _)| {
        admin::DropsScheduled {
            count: 1 + pending.count(),
            name: &own.description,
        }
        .note()
    });

    let mut unlike = pairs
        .iter()
        .filter(|(own, chains)| !own.is_named_like(&chains.description));
    let unlike = unlike.next().map(|(own, chains)| {
        admin::MergesUnlike {
            count: 1 + unlike.count(),
            ours: &own.description,
            theirs: &chains.description,
        }
        .note()
    });

    let mut floored = pairs.iter().filter_map(|(own, chains)| {
        let is_kept = chains.selling.floor.is_none();
        Some((&own.description, own.selling.floor.filter(|_| is_kept)?))
    });
    let floored = floored.next().map(|(name, floor)| {
        let count = 1 + floored.count();
        admin::KeepsFloor { count, name, floor }.note()
    });

    let archived = pairs
        .iter()
        .filter(|(own, _)| own.archived && own.replacement().is_none());
    let archived = Vec::from_iter(archived.map(|(own, _)| &own.description).unique());
    if !archived.is_empty() {
        let (count, names) = (archived.len(), list(&archived));
        notes.push(admin::MergesArchived { count, names }.note());
    }

    notes.extend(
        [unlike, joined, split, dropped, floored]
            .into_iter()
            .flatten(),
    );
    notes
}

/// Asks about a change that gives an employee's number to somebody else, who would share their history, and their PIN or
/// their place. A form shows whom it renames, but not that a former employee's PIN is kept.
pub(crate) fn review_renamed_staff(
    change: &Change,
    is_file: bool,
    state: &dyn AdminState,
) -> Option<Question> {
    change.records.iter().find_map(|record| {
        let Record::Employee(written) = record else {
            return None;
        };
        let stored = state.employee(&written.id)?;

        let [old, new] = [&stored, written].map(|it| catalog::fold_text(&it.name));
        let is_same_person = old.split_whitespace().next() == new.split_whitespace().next();
        if is_same_person || stored.pin_hash == crate::NO_PIN {
            return None;
        }

        let [old, new] = [&stored.name, &written.name];
        let keeps_pin = stored.pin_hash == written.pin_hash;
        let note = if stored.left && keeps_pin {
            admin::RenamedLeaver { old, new }.note()
        } else if !is_file || stored.left || written.left {
            return None;
        } else if keeps_pin {
            admin::RenamedEmployee { old, new }.note()
        } else {
            admin::ReplacedEmployee { old, new }.note()
        };
        Some(Question(note))
    })
}

/// Asks about a file that lets people who have left sign in again, as an old staff list does.
pub(crate) fn review_returning_staff(change: &Change, state: &dyn AdminState) -> Option<Question> {
    let returning = change.records.iter().filter_map(|record| match record {
        Record::Employee(new) if !new.left && state.employee(&new.id)?.left => Some(&new.name),
        _ => None,
    });
    let names = returning.collect_vec();

    let question = admin::WithdrawalRestoresAccess {
        count: names.len(),
        names: list(&names),
    };
    (!names.is_empty()).then(|| Question(question.note()))
}

/// Asks about a file that sets people's PINs again, as an old staff list does.
pub(crate) fn review_reset_pins(change: &Change, state: &dyn AdminState) -> Option<Question> {
    let mut reset = change.records.iter().filter_map(|record| {
        let Record::Employee(new) = record else {
            return None;
        };
        let old = state.employee(&new.id)?;

        let is_replaced = old.pin_hash != crate::NO_PIN && old.pin_hash != new.pin_hash;
        (is_replaced && !new.left).then_some(&new.name)
    });

    let name = reset.next()?;
    let count = 1 + reset.count();
    Some(Question(admin::ResetsPins { count, name }.note()))
}

/// Asks about a form that turns an item into other goods, which would take over its stock and its history.
pub(crate) fn review_reused_item(change: &Change, state: &dyn AdminState) -> Option<Question> {
    change.records.iter().find_map(|record| {
        let Record::Item(new) = record else {
            return None;
        };
        let old = state.item(&new.id).filter(|old| old.is_unrelated_to(new))?;

        let question = admin::ReusedItem {
            old: &old.description,
            new: &new.description,
        };
        Some(Question(question.note()))
    })
}

/// Returns each item that a change writes and that exists already, before and after.
fn edited_items<'a>(change: &'a Change, state: &dyn AdminState) -> Vec<(Item, &'a Item)> {
    let records = Vec::from_iter(&change.records);
    let written = written_items(&records).into_values();
    written
        .filter_map(|new| Some((state.item(&new.id)?, new)))
        .collect()
}

/// Asks about a file that ends an item's age check, deposit or special tax, as an old export or an empty cell does.
pub(crate) fn review_ended_terms(change: &Change, state: &dyn AdminState) -> Option<Question> {
    let general = catalog::default_tax(&state.taxes());
    let rate = |item: &Item| state.tax(&item.tax).map(|it| it.rate);

    let mut ended = edited_items(change, state)
        .into_iter()
        .filter(|(old, new)| {
            (old.age_min.is_some() && new.age_min.is_none())
                || (old.deposit.is_some() && new.deposit.is_none())
                || (has_surcharge(old) && !has_surcharge(new))
                || (old.tax != new.tax
                    && general.as_ref() == Some(&new.tax.0)
                    && rate(old) != rate(new))
        });

    let (old, new) = ended.next()?;
    let name = &new.description;
    let [old, new] = [&old, new].map(|it| describe_sale_terms(it, state));
    let question = admin::EndsTerms {
        count: 1 + ended.count(),
        name,
        old,
        new,
    };
    Some(Question(question.note()))
}

/// Asks about a settings file that leaves out a sales ban, which may be a store's own or a wider scope's.
pub(crate) fn review_ended_bans(change: &Change, state: &dyn AdminState) -> Option<Question> {
    let new = change.records.iter().find_map(|record| match record {
        Record::Settings(new) => Some(&new.not_sold),
        _ => None,
    })?;

    let old = &state.settings().not_sold;
    let count = old.iter().filter(|ban| !new.contains(ban)).count();
    (count > 0).then(|| Question(admin::EndsBans { count }.note()))
}

/// Asks about a file that takes a code off an item, as a row does that means other goods with the same number.
pub(crate) fn review_lost_codes(change: &Change, state: &dyn AdminState) -> Option<Question> {
    let edited = edited_items(change, state);
    let mut lost = edited.iter().filter_map(|(old, new)| {
        let code = old.codes.iter().find(|it| !new.codes.contains(it))?;
        (!new.archived).then_some((old, code))
    });

    let (item, code) = lost.next()?;
    let question = admin::LosesCode {
        count: 1 + lost.count(),
        name: &item.description,
        code: code.to_printed(),
    };
    Some(Question(question.note()))
}

/// Asks about a file that gives an item a code which another keeps too, so that it stops selling that one.
pub(crate) fn review_moved_codes(change: &Change, state: &dyn AdminState) -> Option<Question> {
    let records = Vec::from_iter(&change.records);
    let written = written_items(&records);

    // Between the chain's items and a store's, head office asks, and the same goods are merged.
    let is_moved = |holder: &Item, item: &Item| {
        let [is_holder_local, is_local] = [holder, item].map(|it| it.id.is_from_a_store());
        match state.site() {
            DecisionSite::Lane(_) => is_holder_local == is_local || !holder.is_same_goods(item),
            DecisionSite::HeadOffice { .. } => !is_holder_local && !is_local,
        }
    };

    let mut moved = Vec::new();
    for &item in written.values().filter(|it| !it.archived) {
        let old_codes = state.item(&item.id).map_or(Vec::new(), |old| old.codes);

        for code in item.codes.iter().filter(|it| !old_codes.contains(it)) {
            let Some(holder) = state.item_by_code(code) else {
                continue;
            };

            let after = written.get(&holder.id).copied().unwrap_or(&holder);
            let keeps_code = !after.archived && after.codes.contains(code);
            if holder.id != item.id && keeps_code && is_moved(&holder, item) {
                moved.push((code, holder.description, &item.description));
                break;
            }
        }
    }

    let (code, ours, theirs) = moved.first()?;
    let question = admin::TakesCode {
        count: moved.len(),
        code: code.to_printed(),
        ours,
        theirs,
    };
    Some(Question(question.note()))
}

/// Asks about a store's file that changes what the chain's items sell for, as its catalog from before joining does.
pub(crate) fn review_chain_items(change: &Change, state: &dyn AdminState) -> Option<Question> {
    let describe = |item: &Item| {
        let terms = describe_sale_terms(item, state);
        format!("{} ({terms})", item.exact_price())
    };

    let mut changed = edited_items(change, state)
        .into_iter()
        .filter(|(old, new)| {
            old != *new
                && describe(old) != describe(new)
                && state.is_from_head_office(&Record::Item(old.clone()))
        });

    let (old, new) = changed.next()?;
    let question = admin::ChangesChainItems {
        count: 1 + changed.count(),
        name: &old.description,
        old: describe(&old),
        new: describe(new),
    };
    Some(Question(question.note()))
}

/// Asks about a new variant that its product has already, or that escapes a sales ban on the other variants.
fn review_new_variants(records: &[&Record], state: &dyn AdminState) -> Vec<Note> {
    let written = written_items(records);

    let mut added = BTreeMap::<_, Vec<&Item>>::new();
    for item in written.values().filter(|it| !it.archived) {
        if let Some(product) = item.product()
            && state.item(&item.id).is_none()
        {
            added.entry(product).or_default().push(item);
        }
    }
    if added.is_empty() {
        return Vec::new();
    }

    let bans = banned_goods(state);
    let is_banned = |item: &Item| bans.iter().any(|it| it.matches_item(item));
    let mut notes = Vec::new();
    state.any_item(&mut |stored| {
        let other = written.get(&stored.id).copied().unwrap_or(stored);
        for new in other
            .product()
            .and_then(|product| added.get(product))
            .into_iter()
            .flatten()
        {
            let name = &new.description;
            let note = if other.archived {
                continue;
            } else if other.description == *name {
                admin::DuplicateProduct { name }.note()
            } else if is_banned(other) && !is_banned(new) {
                admin::LeavesBan { name }.note()
            } else {
                continue;
            };
            if !notes.contains(&note) {
                notes.push(note);
            }
        }
        notes.len() > QUESTIONS_MAX
    });
    notes
}

/// Asks about a new product whose name is already in use.
fn review_new_product(records: &[&Record], state: &dyn AdminState) -> Option<Note> {
    let items = records.iter().filter_map(|record| match record {
        Record::Item(item) => Some(item),
        _ => None,
    });

    let mut added = BTreeMap::new();
    let mut extended = BTreeSet::new();
    for (item, variant) in items.filter_map(|it| Some((it, it.selling.variant.as_ref()?))) {
        if state.item(&item.id).is_none() {
            added.insert(&variant.product, variant.name.as_str());
        } else {
            extended.insert(&variant.product);
        }
    }
    added.retain(|product, _| !extended.contains(product));
    if added.is_empty() {
        return None;
    }

    let mut used = BTreeSet::new();
    state.any_item(&mut |item| {
        if let Some(product) = item.product() {
            added.remove(product);
        }
        if !item.archived {
            used.insert(product_name(item).to_lowercase());
        }
        false
    });
    let name = added
        .into_values()
        .find(|name| used.contains(&name.to_lowercase()))?;
    Some(admin::DuplicateProduct { name }.note())
}

pub(crate) fn product_name(item: &Item) -> &str {
    match &item.selling.variant {
        Some(variant) => &variant.name,
        None => &item.description,
    }
}

/// Returns whether the absence of a name means anything. Head office may leave the catalog to the stores.
fn knows_catalog(state: &dyn AdminState) -> bool {
    matches!(state.site(), DecisionSite::Lane(_)) || state.any_item(&mut |_| true)
}

fn review_promotions(file: &PromotionFile, actor: &Actor, state: &dyn AdminState) -> Vec<Note> {
    if file.promotions.is_empty() {
        return Vec::new();
    }

    let is_priced = file.promotions.len() <= PRICED_PROMOTIONS_MAX;
    let mut names = UnknownNames::new(file);
    let mut items = Vec::new();
    state.any_item(&mut |item| {
        let cost = if is_priced {
            stored_cost(item, actor, state)
        } else {
            None
        };
        let item = CheckItem::from_item(item.clone(), cost.map(cost_of_one));
        names.mark_known(&item);
        if is_priced {
            items.push(item);
        }
        !is_priced && names.is_empty()
    });

    let mut findings = promotions::check(file, state.settings().currency, &items);
    findings.retain(|it| it.kind != FindingKind::Shadowed);
    if items.is_empty() && knows_catalog(state) {
        findings.extend(names.findings());
    }

    let notes = findings.into_iter().filter_map(|found| {
        let promotion = file.promotions.iter().find(|it| it.id == found.promotion)?;
        let name = &promotion.name;
        Some(admin::Promotion { name }.note().followed_by(found.message))
    });

    let mut recently = state.now();
    recently.unix_ms = recently.unix_ms.saturating_sub(JUST_ENDED_MS);
    let ended = file.promotions.iter().filter_map(|promotion| {
        let last = promotion.when.days().1?;
        let note = admin::AlreadyEnded {
            name: &promotion.name,
            day: last.to_date(),
        };
        (last < promotions::Day::local(recently.into())).then(|| note.note())
    });
    notes.chain(ended).collect()
}

fn item_filters(settings: &Settings) -> impl Iterator<Item = &ItemFilter> {
    let rules = settings.tenders.values();
    rules
        .flat_map(|rule| rule.only.iter().chain(&rule.except))
        .chain(settings.not_sold.iter().map(|ban| &ban.goods))
        .chain(settings.return_periods.iter().flat_map(|it| &it.items))
}

/// Checks the tiers, and the names in new sales bans and tender rules, where a typo lets a restricted item be sold.
fn review_settings(settings: &Settings, state: &dyn AdminState) -> Vec<Note> {
    let current = state.settings();
    let mut unknown = BTreeSet::new();
    for filter in item_filters(settings) {
        if item_filters(&current).any(|old| old == filter) || !knows_catalog(state) {
            continue;
        }

        for id in &filter.items {
            if state.item(id).is_none() {
                unknown.insert(id.to_string());
            }
        }

        for id in &filter.departments {
            if state.department(id).is_none() {
                unknown.insert(id.to_string());
            }
        }

        // Categories give items the attribute for EBT.
        let attributes = filter.attributes.iter();
        for (name, value) in
            attributes.filter(|(name, _)| *name != catalog::CategoryDefaults::EBT_ATTRIBUTE)
        {
            if !state
                .any_item(&mut |item| item.selling.attributes.get(name) == Some(value.as_str()))
            {
                unknown.insert(format!("{name}={value}"));
            }
        }
    }
    let mut notes = Vec::from_iter(
        unknown
            .into_iter()
            .map(|name| admin::UnknownName { name }.note()),
    );

    let importer = &current.opening_balances_store;
    if !importer.is_empty() && *importer != settings.opening_balances_store {
        notes.push(admin::BALANCES_ADD_UP.note());
    }

    let tiers = &settings.tiers;
    if *tiers != current.tiers
        && tiers.gold_minor.is_some()
        && tiers.gold_minor <= tiers.silver_minor
    {
        notes.push(admin::TIERS_SWAPPED.note());
    }
    notes
}

/// Asks before items stay on sale, but their shelf labels no longer limit their prices. `replaced` has each record that
/// the change alters, as it is now.
pub(crate) fn review_ended_guarantee(
    change: &Change,
    replaced: &BTreeMap<catalog::RecordKey, Record>,
    state: &dyn AdminState,
) -> Option<Question> {
    let settings = state.settings();
    let mut ended = change.records.iter().filter_map(|record| {
        let (Record::Item(new), Record::Item(old)) = (record, replaced.get(&record.key())?) else {
            return None;
        };
        let is_kept = || {
            settings
                .binding_label(new, &catalog::ShelfLabel::regular(old))
                .is_some()
        };
        (settings.guarantees(old) && !new.archived && !is_kept()).then_some(&new.description)
    });

    let name = ended.next()?;
    Some(Question(
        i18n::admin::GuaranteeEnds {
            count: ended.count() + 1,
            name,
        }
        .note(),
    ))
}

/// Reviews a stock command before a page sends it. See [`sale::stock_review::review_stock`].
pub fn review_stock(
    item: &Item,
    operation: &model::StockOperation,
    milli: i64,
    cost: Option<money::UnitCost>,
    before: KnownStock,
) -> Vec<Question> {
    let notes = sale::stock_review::review_stock(item, operation, milli, cost, before);
    notes.into_iter().map(Question).collect()
}
