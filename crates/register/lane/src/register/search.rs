//! Searches for items by name, department or code, and for customers by their contact details.
//!
//! Item search ignores case and accents. It tolerates one typo per word, and lists the best matches first.

use std::collections::BTreeMap;
use std::sync::Arc;

use admin::ItemIndex;
use api::{ItemMatch, format_unit_price};
use catalog::{Customer, CustomerId, Item, ItemCode, ItemId, Reference};
use ledger::StoreView;
use replica::TentativeReader;
use tokio::sync::Mutex;

use crate::{Lane, LaneError};

/// The number of items read at a time, so that searching a large catalog does not block other tasks for long.
pub const PAGE_SIZE: usize = 1000;
/// The maximum number of items or customers that one search returns.
const RESULTS_MAX: usize = 30;
/// The maximum number of items that are read in order to list their products.
const VARIANT_RESULTS_MAX: usize = 300;

/// The item index, which is cached between keystrokes.
#[derive(Default)]
pub struct ItemSearch {
    cached: Mutex<Option<Arc<ItemIndex>>>,
    /// Held while a new index is being built. Searches use the old index in the meantime.
    building: Mutex<()>,
    /// Held while an item or the tiles are edited, so that two new items never get the same number or code.
    pub(crate) editing: Mutex<()>,
}

impl Lane {
    pub(crate) async fn find_items(
        &self,
        words: &str,
        with_archived: bool,
    ) -> Result<Vec<ItemMatch>, LaneError> {
        let index = self.item_index().await?;
        self.view_tentative(|store| {
            let items = matching_items(&index, store, words, RESULTS_MAX, with_archived);
            let found = Vec::from_iter(items.iter().map(|item| to_item_match(item, store)));
            store.check_read_errors().map(|()| found)
        })
    }

    /// Searches for items on sale, and lists a product with variants once.
    pub(crate) async fn find_products(&self, words: &str) -> Result<Vec<ItemMatch>, LaneError> {
        let index = self.item_index().await?;
        self.view_tentative(|store| {
            let mut items = matching_items(&index, store, words, RESULTS_MAX, false);
            // The variants of two products could fill the list.
            if items.len() == RESULTS_MAX && items.iter().any(|item| item.product().is_some()) {
                items = matching_items(&index, store, words, VARIANT_RESULTS_MAX, false);
            }

            let mut found = api::group_variants(&items, words, &|item| to_item_match(item, store));
            found.truncate(RESULTS_MAX);
            store.check_read_errors().map(|()| found)
        })
    }

    pub(crate) async fn variants(
        &self,
        choice: &api::VariantChoice,
    ) -> Result<Vec<ItemMatch>, LaneError> {
        let index = self.item_index().await?;
        self.view_tentative(|store| {
            let ids = index.variants_of(&choice.product);
            let items = Vec::from_iter(ids.iter().filter_map(|id| store.item(id)));
            let stock = |id: &ItemId| sale::StoreQueries::stock_milli(store, id);
            let found = choice.next_entries(&items, &stock, &|item| to_item_match(item, store));
            store.check_read_errors().map(|()| found)
        })
    }

    async fn item_index(&self) -> Result<Arc<ItemIndex>, LaneError> {
        let cached = self.items.cached.lock().await.clone();
        if let Some(cached) = cached
            && self.items.building.try_lock().is_err()
        {
            return Ok(cached);
        }
        self.refresh_index().await
    }

    /// Returns an up-to-date index, rebuilding it if necessary.
    pub(crate) async fn refresh_index(&self) -> Result<Arc<ItemIndex>, LaneError> {
        let _building = self.items.building.lock().await;
        let version = self.view_tentative(|store| Ok(store.version()))?;
        let cached = self.items.cached.lock().await.clone();
        if let Some(cached) = cached.filter(|cached| cached.version == version) {
            return Ok(cached);
        }
        let language = self.settings()?.language;
        let mut index = ItemIndex::new(version, language);
        let mut after = None;
        loop {
            let page = self.view_tentative(|store| store.items_after(after.as_ref(), PAGE_SIZE))?;
            let Some(last) = page.last() else {
                break;
            };
            after = Some(last.id.clone());
            page.iter().for_each(|item| index.push(item));
            tokio::task::yield_now().await;
        }
        let index = Arc::new(index);
        *self.items.cached.lock().await = Some(index.clone());
        Ok(index)
    }
}

fn matching_items(
    index: &ItemIndex,
    store: &StoreView<'_>,
    words: &str,
    limit: usize,
    with_archived: bool,
) -> Vec<Item> {
    // An exact code comes before the many barcodes that merely contain its digits.
    let own = ItemCode::Internal(words.trim().to_owned());
    let mut codes = [own].into_iter().chain(ItemCode::parse(words));
    let exact = codes.find_map(|code| store.item_by_code(&code));
    let exact_id = exact.as_ref().map(|item| item.id.clone());

    let ids = index.find(words, limit, with_archived);
    let others = ids.iter().filter(|id| Some(*id) != exact_id.as_ref());
    let items = exact
        .into_iter()
        .chain(others.filter_map(|id| store.item(id)));
    let items = items.filter(|item| with_archived || !item.archived);
    items.take(limit).collect()
}

/// Returns up to [`RESULTS_MAX`] customers that match `words`, ordered by number. An exact match on the
/// customer number is always included.
pub async fn find_customers(
    tentative: &TentativeReader,
    words: &str,
) -> Result<Vec<Customer>, LaneError> {
    let number = CustomerId(words.trim().to_owned());
    // The number may be an alias left behind when two customers were merged.
    let by_number = tentative.view(|store| store.resolve_customer(&number))?;
    let by_number = by_number.map(|customer| (customer.id.clone(), customer));
    let mut found = BTreeMap::from_iter(by_number);
    let mut after = None;
    while found.len() < RESULTS_MAX {
        after = tentative.view(|store| {
            let mut page = store.customer_records_after(after.as_ref(), PAGE_SIZE)?;
            let customers = page.iter().filter_map(ledger::CustomerRecord::customer);
            for matching in customers.filter(|customer| customer.matches_search(words)) {
                // An alias keeps its details, and leads to the customer that it was merged into.
                if found.len() < RESULTS_MAX
                    && let Some(customer) = store.resolve_customer(&matching.id)?
                {
                    found.insert(customer.id.clone(), customer);
                }
            }
            Ok(page.pop().map(|last| last.id))
        })?;
        if after.is_none() {
            break;
        }
        tokio::task::yield_now().await;
    }
    Ok(found.into_values().collect())
}

/// Builds an item's search result, including the code that a cashier enters to sell the item.
pub fn to_item_match(item: &Item, store: &StoreView<'_>) -> ItemMatch {
    let plu = item.codes.iter().find_map(|code| match code {
        ItemCode::Plu(plu) => Some(plu.to_string()),
        _ => None,
    });
    let department = store.department(&item.department);
    ItemMatch {
        code: plu.unwrap_or_else(|| item.id.0.clone()),
        description: item.description.clone(),
        department: department.map_or_else(|| item.department.0.clone(), |named| named.name),
        price: format_unit_price(item.exact_price(), item.sold_by, catalog::Locale::default()),
        unit_price: item.exact_price(),
        unit: item.sold_by,
        archived: item.archived,
        variants: None,
        stock_milli: None,
    }
}
