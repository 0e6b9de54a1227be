//! Finds the terms of sale that a new store would lack, because only the older stores have set them.
//!
//! A store keeps its own minimum age, deposit and tax for the chain's items, so head office can go for years without
//! stating any. That first matters when a store opens that has none.

use std::collections::BTreeMap;

use admin::{AdminState, Question};
use catalog::{CategoryDefaults, Item, Reference, StatedTerms, TaxId};
use itertools::Itertools;

use super::scopes::{PublishScope, ScopeStore};
use super::state::ScopeState;
use crate::sql::Tx;
use crate::{HeadOffice, Result};

/// The number of stores that are compared. The oldest have had their own items for the longest time.
pub(super) const COMPARED_STORES_MAX: usize = 4;
/// How long a store may need after joining to merge its items and upload them.
const SETTLING_MS: u64 = 10 * 60_000;
/// The number of different terms that are named, and of items for each.
const KINDS_MAX: usize = 10;
const NAMES_MAX: usize = 10;

/// Returns the terms on which `store` sells one of the chain's items, if a store without any of its own would differ.
fn own_terms(chains: &Item, published: &ScopeState<'_>, store: &ScopeState<'_>) -> Option<String> {
    // The barcode may sell an item of the store's own, such as a kit.
    let records: &dyn Reference = store;
    let barcodes = chains.codes.iter().filter(|it| it.is_universal());
    let mut holders = barcodes.filter_map(|code| store.item_by_code(code));
    let sold = holders
        .find(|it| !it.archived)
        .or_else(|| store.item(&chains.id));

    let mut own = admin::with_terms_of_parts(&sold.filter(|it| !it.archived)?, &|id| {
        records.current_item(id)
    });
    let chains = &admin::with_terms_of_parts(chains, &|id| published.item(id));

    // A store applies its defaults to an item as it arrives, which is not a write of its own.
    let [defaults, published] =
        [store, published].map(|it| it.settings.defaults_of(&own.category()));
    let defaults = defaults.without(StatedTerms {
        tax: published.tax.is_some(),
        age_min: published.age_min.is_some() || store.has_published(&own.id, "age_min"),
        ebt: published.ebt.is_some(),
    });

    own.age_min = own.age_min.or(defaults.age_min.filter(|years| *years > 0));
    if own.tax.0 == TaxId::STANDARD
        && !store.has_published(&own.id, "tax")
        && let Some(tax) = defaults.tax
    {
        own.tax = tax;
    }

    let rate_of = |id: &TaxId| store.tax(id).map(|it| it.rate);
    let has_own_tax = chains.tax.0 == TaxId::STANDARD && rate_of(&own.tax) != rate_of(&chains.tax);
    let differs = has_own_tax
        || (own.age_min.is_some() && chains.age_min.is_none())
        || (admin::has_surcharge(&own) && !admin::has_surcharge(chains));

    let [ebt, chains_ebt] = [&own, chains].map(|it| CategoryDefaults::of(it).ebt);
    let has_own_ebt = ebt.or(defaults.ebt) == Some(true) && chains_ebt.is_none();

    if has_own_ebt {
        Some(format!("{}, EBT", admin::describe_sale_terms(&own, store)))
    } else {
        differs.then(|| admin::describe_sale_terms(&own, store))
    }
}

/// Points out the taxes that the chain's items have, and that only the older stores know.
fn review_missing_taxes(items: &[Item], published: &ScopeState<'_>) -> Option<i18n::Note> {
    let is_missing = |it: &&Item| !it.tax.is_untaxed() && published.tax(&it.tax).is_none();
    let untaxable = Vec::from_iter(items.iter().filter(is_missing));
    let taxes = untaxable.iter().map(|it| &it.tax).unique();

    let warning = i18n::admin::NewStoreLacksTaxes {
        count: untaxable.len(),
        name: &untaxable.first()?.description,
        taxes: taxes.take(NAMES_MAX).join(", "),
    };
    Some(warning.note())
}

/// Points out the taxes that adopted items have brought from their stores.
fn review_inherited_taxes(items: &[Item], published: &ScopeState<'_>) -> Vec<i18n::Note> {
    let mut by_tax = BTreeMap::<_, Vec<_>>::new();
    for item in items.iter().filter(|it| it.tax.at_home().is_some()) {
        by_tax.entry(&item.tax).or_default().push(&item.description);
    }

    let warnings = by_tax.into_iter().filter_map(|(id, names)| {
        let tax = published.tax(id)?;
        let warning = i18n::admin::NewStoreInheritsTax {
            tax: format!("{} ({})", tax.name, tax.rate),
            count: names.len(),
            name: names[0],
            id,
        };
        Some(warning.note())
    });
    warnings.take(KINDS_MAX).collect()
}

/// Points out the published rates that all of `stores` have replaced with the same other one, as after a change of the law.
fn review_replaced_rates(
    items: &[Item],
    published: &ScopeState<'_>,
    stores: &[ScopeStore],
) -> Vec<i18n::Note> {
    let ids = items.iter().map(|it| &it.tax).unique();
    let warnings = ids.filter_map(|id| {
        let tax = published.tax(id)?;
        let charged = stores
            .iter()
            .filter_map(|it| published.tax_in(it.store, id));
        let rate = charged.map(|it| it.rate).all_equal_value().ok()?;

        let warning = i18n::admin::NewStoreOldRate {
            name: &tax.name,
            old: tax.rate,
            new: rate,
        };
        (rate != tax.rate).then(|| warning.note())
    });
    warnings.take(KINDS_MAX).collect()
}

fn review(tx: &Tx<'_>, region: &str, now_ms: u64) -> Result<Vec<Question>> {
    let published = ScopeState::of_new_store(tx, region, now_ms)?;
    let mut items = Vec::new();
    published.any_item(&mut |item| {
        items.extend((!item.archived).then(|| item.clone()));
        false
    });
    published.check()?;
    if items.is_empty() {
        return Ok(Vec::new());
    }

    let mut currencies = items.iter().map(|it| it.price.currency());
    let unsellable = currencies.find(|it| *it != published.settings.currency);
    let unsellable = unsellable.map(|it| {
        i18n::admin::NewStoreLacksCurrency {
            currency: it.code(),
        }
        .note()
    });

    let untaxable = review_missing_taxes(&items, &published);
    let inherited = review_inherited_taxes(&items, &published);

    // The law is most likely to be the same in the store's own region.
    let mut stores = ScopeStore::in_scope(tx, &PublishScope::Chain)?;
    if stores.iter().any(|it| it.region == region) && !region.is_empty() {
        stores.retain(|it| it.region == region);
    }
    stores.sort_by_key(|it| it.enrolled_ms);

    stores.truncate(COMPARED_STORES_MAX);

    let replaced = review_replaced_rates(&items, &published, &stores);
    published.check()?;

    let is_settling = |it: &&ScopeStore| now_ms < it.enrolled_ms + SETTLING_MS;
    let unknown = stores
        .iter()
        .filter(is_settling)
        .map(|it| &it.name)
        .collect_vec();
    let unknown = (!unknown.is_empty()).then(|| {
        let stores = super::identities::list(unknown);
        i18n::admin::NewStoreUnchecked { stores }.note()
    });

    let mut by_terms = BTreeMap::<_, Vec<_>>::new();
    for store in &stores {
        let own = published.of_store(store.store)?;
        own.load_catalog();

        items.retain(|item| {
            let Some(terms) = own_terms(item, &published, &own) else {
                return true;
            };
            let names = by_terms.entry(terms).or_default();
            names.push(item.description.clone());
            false
        });
        own.check()?;
    }

    let largest_first = by_terms
        .into_iter()
        .sorted_by_key(|(_, names)| std::cmp::Reverse(names.len()));
    let mut notes = Vec::from_iter(largest_first.map(|(terms, names)| {
        let warning = i18n::admin::NewStoreLacksTerms {
            count: names.len(),
            names: names.iter().take(NAMES_MAX).join(", "),
            terms,
        };
        warning.note()
    }));

    if notes.len() > KINDS_MAX {
        let count = notes.split_off(KINDS_MAX).len();
        notes.push(i18n::admin::MoreQuestions { count }.note());
    }

    let all = unsellable
        .into_iter()
        .chain(untaxable)
        .chain(inherited)
        .chain(replaced)
        .chain(notes)
        .chain(unknown);
    Ok(all.map(Question).collect())
}

impl HeadOffice {
    /// Returns a warning for each minimum age, deposit, special tax or EBT term that the older stores have given the chain's items
    /// themselves, and that a new store in `region` would therefore lack. `region` is empty for none.
    pub async fn review_new_store(&self, region: &str, now_ms: u64) -> Result<Vec<Question>> {
        let region = super::indexable(region);
        self.read(move |tx| review(tx, &region, now_ms)).await
    }
}
