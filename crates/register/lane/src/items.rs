//! Searches for items by name, department or code.
//!
//! Item search ignores case and accents. It tolerates one typo per word, and lists the best matches first.

mod tiles;

use std::cmp::Reverse;
use std::sync::Arc;
use std::time::Duration;

use admin::ItemIndex;
use api::{
    CategoryPage, ItemDetails, ItemMatch, LaneProblem, VariantGrid, format_unit_price, request,
};
use catalog::{
    Category, Item, ItemCode, ItemId, PhotoDigest, PhotoFile, ProductId, RecordId, Reference,
};
use ledger::StoreView;
use replica::LaneError;
use tokio::sync::Mutex;

use crate::access::Caller;
use crate::shared::Answer;
use crate::store::{PAGE_SIZE, Store};

/// The maximum number of items that one search returns.
const RESULTS_MAX: usize = 30;
/// The maximum number of items that are read in order to list their products.
const VARIANT_RESULTS_MAX: usize = 300;

/// The size of the largest catalog that is indexed between two keystrokes, so that a search can wait for it.
const AWAITED_INDEX_ITEMS_MAX: usize = 10_000;

/// The maximum number of unknown barcodes in one response.
const UNKNOWN_CODES_MAX: usize = 200;

/// Finds items. Its index is cached between keystrokes.
pub struct Items {
    pub(crate) store: Arc<Store>,
    pub(crate) cached: Mutex<Option<Arc<ItemIndex>>>,
    /// Held while a new index is being built. Searches of a large catalog use the old index in the meantime.
    pub(crate) building: Mutex<()>,
}

impl request::items::Handler for Items {
    type Caller = Caller;
    type Error = LaneProblem;

    async fn search(&self, _: &Caller, text: String) -> Answer<Vec<ItemMatch>> {
        Ok(self.find_items(&text, false).await?)
    }

    async fn photo(&self, _: &Caller, digest: PhotoDigest) -> Answer<Option<PhotoFile>> {
        Ok(self.store.core.read_photos(vec![digest]).await.pop())
    }

    async fn keep_photo(&self, _: &Caller, file: PhotoFile) -> Answer<()> {
        self.store
            .core
            .keep_photos(vec![file])
            .await
            .map_err(LaneProblem::internal)
    }

    async fn search_products(&self, _: &Caller, text: String) -> Answer<Vec<ItemMatch>> {
        Ok(self.find_products(&text).await?)
    }

    async fn search_catalog(&self, _: &Caller, text: String) -> Answer<Vec<ItemMatch>> {
        Ok(self.find_items(&text, true).await?)
    }

    async fn browse(&self, _: &Caller, category: Category, start: usize) -> Answer<CategoryPage> {
        let index = self.item_index().await?;
        let mut products = Vec::from_iter(index.products_in(&category));
        products.sort_unstable();

        let ids = products.iter().skip(start).map(|(_, id)| id);
        Ok(self.store.view_tentative(|store| {
            let page = CategoryPage {
                categories: index.subcategories(&category),
                products: tiles::to_tiles(ids, &index, store),
                total: products.len(),
            };
            store.check_read_errors().map(|()| page)
        })?)
    }

    async fn variants(&self, _: &Caller, product: ProductId) -> Answer<VariantGrid> {
        let index = self.item_index().await?;
        Ok(self.store.view_tentative(|store| {
            let ids = index.variants_of(&product);
            let items = Vec::from_iter(ids.iter().filter_map(|id| store.item(id)));
            let stock = |id: &ItemId| sale::StoreQueries::stock_milli(store, id);
            let grid = VariantGrid::new(&items, &stock, &|item| to_item_match(item, store));
            store.check_read_errors().map(|()| grid)
        })?)
    }

    async fn details(&self, _: &Caller, code: String) -> Answer<Box<ItemDetails>> {
        self.store.try_with_context(|ctx| {
            let (item, quantity, lot) = sale::look_up_item(&code, ctx)?;
            let lot = if item.selling.by_lot { lot } else { None };
            let stock_milli = match &lot {
                Some(lot) => ctx.queries.lot_milli(&item.id, lot),
                None => ctx.queries.stock_milli(&item.id),
            };
            Ok(Box::new(ItemDetails {
                item,
                stock_milli,
                quantity,
                lot,
            }))
        })
    }

    async fn match_lines(
        &self,
        _: &Caller,
        code: String,
        lines: Vec<model::Line>,
    ) -> Answer<Vec<u32>> {
        self.store
            .try_with_context(|ctx| Ok(sale::match_lines(&code, &lines, ctx)))
    }

    async fn tiles(&self, _: &Caller) -> Answer<api::TileCatalog> {
        Ok(self.tile_catalog().await?)
    }

    async fn unknown_codes(&self, _: &Caller) -> Answer<Vec<model::UnknownBarcode>> {
        let mut sold = self.store.view_tentative(|store| store.unknown_codes())?;
        sold.sort_by_key(|record| Reverse(record.at.unix_ms));
        self.store.try_with_context(|ctx| {
            let unknown = sold
                .into_iter()
                .filter(|record| sale::look_up_item(&record.code, ctx).is_err());
            let rows = unknown.take(UNKNOWN_CODES_MAX);
            Ok(rows.collect())
        })
    }
}

impl Items {
    pub(crate) async fn find_items(
        &self,
        words: &str,
        with_archived: bool,
    ) -> Result<Vec<ItemMatch>, LaneError> {
        let index = self.item_index().await?;
        self.store.view_tentative(|store| {
            let items = matching_items(&index, store, words, RESULTS_MAX, with_archived);
            let found = Vec::from_iter(items.iter().map(|item| to_item_match(item, store)));
            store.check_read_errors().map(|()| found)
        })
    }

    /// Searches for items on sale, and lists a product with variants once.
    pub(crate) async fn find_products(&self, words: &str) -> Result<Vec<ItemMatch>, LaneError> {
        let index = self.item_index().await?;
        self.store.view_tentative(|store| {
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

    async fn item_index(&self) -> Result<Arc<ItemIndex>, LaneError> {
        let cached = self.cached.lock().await.clone();
        if let Some(cached) = cached
            && cached.item_count() > AWAITED_INDEX_ITEMS_MAX
            && self.building.try_lock().is_err()
        {
            return Ok(cached);
        }
        self.refresh_index().await
    }

    /// Returns an up-to-date index, rebuilding it if necessary.
    pub(crate) async fn refresh_index(&self) -> Result<Arc<ItemIndex>, LaneError> {
        let _building = self.building.lock().await;
        let version = self.store.view_tentative(|store| Ok(store.version()))?;
        let cached = self.cached.lock().await.clone();
        if let Some(cached) = cached.filter(|cached| cached.version == version) {
            return Ok(cached);
        }
        let language = self.store.settings()?.language;
        let mut index = ItemIndex::new(version, language);
        let mut after = None;
        loop {
            let page = self
                .store
                .view_tentative(|store| store.items_after(after.as_ref(), PAGE_SIZE))?;
            let Some(last) = page.last() else {
                break;
            };
            after = Some(last.id.clone());
            page.iter().for_each(|item| index.push(item));
            tokio::task::yield_now().await;
        }
        let index = Arc::new(index);
        *self.cached.lock().await = Some(index.clone());
        Ok(index)
    }

    /// Keeps the search index up to date, so that a cashier's first keystroke never waits for indexing. Runs
    /// until the lane closes.
    pub async fn maintain_search_index(&self) {
        /// The delay before indexing, which lets startup or an import in progress finish first.
        const SETTLE_DELAY: Duration = Duration::from_secs(1);

        let mut view = self.store.view();
        loop {
            let version = view.borrow().status.book_version;
            self.store.core.clock.sleep(SETTLE_DELAY).await;
            let has_settled = view.borrow().status.book_version == version;
            if has_settled && let Err(error) = self.refresh_index().await {
                tracing::warn!(%error, "failed to index the items");
            }
            let changed = view.wait_for(|view| view.status.book_version != version);
            if changed.await.is_err() {
                return;
            }
        }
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

/// Returns the digest of an item's photo. An item whose record cannot be read is still listed, without its photo.
fn photo_of(item: &ItemId, store: &StoreView<'_>) -> Option<PhotoDigest> {
    store.photo(item).ok()?.digest
}

/// Builds an item's search result, including the code that a cashier enters to sell the item.
pub fn to_item_match(item: &Item, store: &StoreView<'_>) -> ItemMatch {
    let plus = item
        .codes
        .iter()
        .filter(|code| matches!(code, ItemCode::Plu(_)));
    let mut short_codes = plus
        .map(ItemCode::to_printed)
        .chain([item.id.number().to_owned()]);
    let sells_item = |text: &String| {
        let mut readings = [ItemCode::internal(text)]
            .into_iter()
            .chain(ItemCode::parse_plu(text));
        readings
            .find_map(|code| store.item_by_code(&code))
            .is_some_and(|sold| sold.id == item.id)
    };

    let price = store.charged_price_at(item, store.version());
    let department = store.department(&item.department);
    ItemMatch {
        code: short_codes
            .find(sells_item)
            .unwrap_or_else(|| item.id.exact_code()),
        description: item.description.clone(),
        department: department.map_or_else(|| item.department.0.clone(), |named| named.name),
        price: format_unit_price(price, item.sold_by, catalog::Locale::default()),
        unit_price: price,
        unit: item.sold_by,
        archived: item.archived,
        product: None,
        is_open_price: item.selling.open_price,
        photo: photo_of(&item.id, store),
        stock_milli: None,
    }
}
