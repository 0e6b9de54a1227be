//! The tiles that sell an item with one touch.
//!
//! By default, a department shows its items that have no barcode. A manager can replace that list, and can
//! choose favorites. Those lists are settings, so every register shows the same tiles. The
//! window lists the rest of a department after them.

use std::collections::BTreeMap;

use admin::ItemIndex;
use api::{DepartmentTiles, ItemMatch, StoreGoods, TileCatalog};
use catalog::{DepartmentId, Item, ItemId, Reference, TaxId};
use ledger::StoreView;
use replica::LaneError;

use super::{Items, photo_of, to_item_match};
use crate::store::PAGE_SIZE;

/// The maximum number of catalog pages to read for default tiles, taxes and age limits.
const CATALOG_PAGES_MAX: usize = 20;

/// A summary of the items in one department.
#[derive(Default)]
struct Survey {
    taxes: BTreeMap<TaxId, usize>,
    ages: Vec<Option<u8>>,
    without_barcode: Vec<Item>,
}

impl Survey {
    fn add(&mut self, item: Item) {
        // A gift card is never taxed, so it says nothing about its neighbors.
        if !item.selling.gift_card {
            *self.taxes.entry(item.tax.clone()).or_default() += 1;
        }
        self.ages.push(item.age_min);
        if !item.has_barcode() {
            self.without_barcode.push(item);
        }
    }
}

/// Returns up to [`TileCatalog::TILES_MAX`] tiles. A product shows the first photo that any of its variants has.
pub(super) fn to_tiles<'a>(
    ids: impl IntoIterator<Item = &'a ItemId>,
    index: &ItemIndex,
    store: &StoreView<'_>,
) -> Vec<ItemMatch> {
    let ids = ids.into_iter().take(TileCatalog::TILES_MAX);
    let items = ids.filter_map(|id| store.item(id).filter(|item| !item.archived));
    let mut tiles = api::group_variants(&Vec::from_iter(items), "", &|item| {
        to_item_match(item, store)
    });

    for tile in &mut tiles {
        if let (Some(product), None) = (&tile.product, tile.photo) {
            let mut variants = index.variants_of(product).iter();
            tile.photo = variants.find_map(|id| photo_of(id, store));
        }
    }
    tiles
}

impl Items {
    pub(super) async fn tile_catalog(&self) -> Result<TileCatalog, LaneError> {
        let index = self.refresh_index().await?;
        let mut goods = StoreGoods::default();
        let mut surveys = self.survey_departments(&mut goods).await?;
        self.store.view_tentative(|store| {
            let settings = store.settings();
            let departments = store.departments()?.into_iter().map(|department| {
                let survey = surveys.remove(&department.id).unwrap_or_default();
                let arranged = settings.tiles.get(&department.id).cloned();
                let ids = arranged
                    .unwrap_or_else(|| TileCatalog::default_tiles(survey.without_barcode.iter()));
                let category = catalog::Category::new(&department.id, None);
                let defaults = settings.defaults_of(&category);
                let most_common = survey.taxes.into_iter().max_by_key(|(_, count)| *count);
                DepartmentTiles {
                    tiles: to_tiles(&ids, &index, store),
                    categories: index.subcategories(&category),
                    products: index.products_in(&category).count(),
                    tax: defaults.tax.or(most_common.map(|(tax, _)| tax)),
                    age_min: defaults
                        .age_min
                        .or(sale::usual_age_min(survey.ages))
                        .filter(|years| *years > 0),
                    id: department.id,
                    name: department.name,
                }
            });
            let favorites = settings
                .tiles
                .get(&DepartmentId::from(TileCatalog::FAVORITES));
            Ok(TileCatalog {
                departments: departments.collect(),
                favorites: favorites.map_or_else(Vec::new, |ids| to_tiles(ids, &index, store)),
                default_tax: Some(sale::default_tax(store)),
                goods,
            })
        })
    }

    async fn survey_departments(
        &self,
        goods: &mut StoreGoods,
    ) -> Result<BTreeMap<DepartmentId, Survey>, LaneError> {
        let mut surveys: BTreeMap<DepartmentId, Survey> = BTreeMap::new();
        let mut after = None;
        for _ in 0..CATALOG_PAGES_MAX {
            let page = self
                .store
                .view_tentative(|store| store.items_after(after.as_ref(), PAGE_SIZE))?;
            let Some(last) = page.last() else {
                return Ok(surveys);
            };
            after = Some(last.id.clone());
            for item in page.into_iter().filter(|item| !item.archived) {
                goods.add(&item);
                surveys
                    .entry(item.department.clone())
                    .or_default()
                    .add(item);
            }
            tokio::task::yield_now().await;
        }

        // The rest of the catalog may have items of any kind.
        goods.has_deposits = true;
        goods.has_perishables = true;
        Ok(surveys)
    }
}
