//! Finding items by words of their name, their department or a code, and customers by what they say of
//! themselves.
//!
//! Accents and capitals do not matter. Where nothing has all the words, a letter may be wrong.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use api::{ItemFound, price_with_unit};
use catalog::{Customer, CustomerId, Item, ItemCode, ItemId, Reference};
use ledger::StoreView;
use providers::Clock;
use storage::StateReader;
use tokio::sync::Mutex;

use crate::LaneError;
use crate::register::item_index::ItemIndex;
use crate::tentative::TentativeReader;

/// Items read at a time, so that a search in a large catalog holds up nothing else for long.
pub const PAGE: usize = 1000;
/// The most items, or customers, that one search answers.
const FOUND_MAX: usize = 30;
/// While items change again and again, as in an import, so long the index stays as it is.
const INDEX_KEPT_FOR: Duration = Duration::from_secs(5);

/// Looks for items in an index that is kept from one letter to the next.
#[derive(Default)]
pub struct ItemSearch {
    kept: Mutex<Option<Kept>>,
    /// Held while a new index is made. Searches use the old one meanwhile.
    building: Mutex<()>,
}

#[derive(Clone)]
struct Kept {
    index: Arc<ItemIndex>,
    /// When it was made, by the lane's monotonic clock.
    at: Duration,
}

impl ItemSearch {
    pub async fn find(
        &self,
        state: &StateReader,
        clock: &dyn Clock,
        words: &str,
    ) -> Result<Vec<ItemFound>, LaneError> {
        let index = self.index(state, clock).await?;
        let ids = index.find(words, FOUND_MAX);
        let found = state.read(|tables| {
            let store = StoreView::new(tables);
            let items = ids.iter().filter_map(|id| store.item(id));
            let found: Vec<ItemFound> = items.map(|item| describe(&item, &store)).collect();
            store.check().map(|()| found)
        })??;
        Ok(found)
    }

    async fn index(
        &self,
        state: &StateReader,
        clock: &dyn Clock,
    ) -> Result<Arc<ItemIndex>, LaneError> {
        let kept = self.kept.lock().await.clone();
        match kept.filter(|kept| {
            self.building.try_lock().is_err() || clock.monotonic() < kept.at + INDEX_KEPT_FOR
        }) {
            Some(kept) => Ok(kept.index),
            None => self.refresh(state, clock).await,
        }
    }

    /// The index of the items as they are now.
    pub async fn refresh(
        &self,
        state: &StateReader,
        clock: &dyn Clock,
    ) -> Result<Arc<ItemIndex>, LaneError> {
        let _building = self.building.lock().await;
        let version = state.read(|tables| StoreView::new(tables).version())?;
        let kept = self.kept.lock().await.clone();
        if let Some(kept) = kept.filter(|kept| kept.index.version == version) {
            return Ok(kept.index);
        }
        let mut index = ItemIndex::new(version);
        let mut after: Option<ItemId> = None;
        loop {
            let page =
                state.read(|tables| StoreView::new(tables).items_after(after.as_ref(), PAGE))??;
            let Some(last) = page.last() else {
                break;
            };
            after = Some(last.id.clone());
            page.iter().for_each(|item| index.push(item));
            tokio::task::yield_now().await;
        }
        let index = Arc::new(index);
        *self.kept.lock().await = Some(Kept {
            index: index.clone(),
            at: clock.monotonic(),
        });
        Ok(index)
    }
}

/// The customers who are found by these words, at most [`FOUND_MAX`] and whoever has them as their number, in
/// order of their numbers.
pub async fn customers(
    tentative: &TentativeReader,
    words: &str,
) -> Result<Vec<Customer>, LaneError> {
    let number = CustomerId(words.trim().to_owned());
    // Their number may stand for another one's.
    let by_number = tentative.read(|tables| StoreView::new(tables).customer_of(&number))??;
    let by_number = by_number.map(|customer| (customer.id.clone(), customer));
    let mut found: BTreeMap<CustomerId, Customer> = by_number.into_iter().collect();
    let mut after: Option<CustomerId> = None;
    while found.len() < FOUND_MAX {
        let page = tentative
            .read(|tables| StoreView::new(tables).customers_after(after.as_ref(), PAGE))??;
        let Some(last) = page.last() else {
            break;
        };
        after = Some(last.id.clone());
        let theirs = page
            .into_iter()
            .filter(|customer| customer.is_found_by(words));
        let theirs = theirs.take(FOUND_MAX - found.len());
        found.extend(theirs.map(|customer| (customer.id.clone(), customer)));
        tokio::task::yield_now().await;
    }
    Ok(found.into_values().collect())
}

/// How an item is shown in a list, with the code that sells it.
pub fn describe(item: &Item, store: &StoreView<'_>) -> ItemFound {
    let plu = item.codes.iter().find_map(|code| match code {
        ItemCode::Plu(plu) => Some(plu.to_string()),
        _ => None,
    });
    let department = store.department(&item.department);
    ItemFound {
        code: plu.unwrap_or_else(|| item.id.0.clone()),
        description: item.description.clone(),
        department: department.map_or_else(|| item.department.0.clone(), |named| named.name),
        price: price_with_unit(item.price, item.sold_by),
    }
}
