//! The stock that the scope's stores have reported.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use api::StockList;
use catalog::ItemId;
use model::{BusinessDay, StockDayTotals, StockInStore};
use office::host::StockHost;
use office::pages::stock::{ItemStock, SiteStock};
use office::{Cx, OfficeResult};
use parking_lot::Mutex;
use reports::ReportScope;

use crate::{ChainOffice, now_ms, stores_in_scope, wait};

const STORES_MAX: usize = 10_000;
const SCOPES_KEPT: usize = 16;
/// A sum is kept this many times as long as it took, which limits the load that a large chain causes.
const LIFETIME_FACTOR: u32 = 30;
const LIFETIME_MIN: Duration = Duration::from_secs(2);

/// The number of stores' own items that are named. Any others are listed by their numbers.
const ADDED_NAMES_MAX: usize = 200_000;

/// The latest sums and the times at which they expire, oldest first.
#[derive(Default)]
pub(crate) struct StockCache(Mutex<Vec<(ReportScope, Instant, Arc<SiteStock>)>>);

impl ChainOffice {
    fn load_stock(&self, cx: &Cx) -> OfficeResult<SiteStock> {
        let scope = &cx.site.scope;
        let mut stock = SiteStock::default();
        for sum in wait(self.hq.summed_stock(scope.clone(), cx.currency()))? {
            let level = ItemStock {
                milli: Some(sum.milli),
                daily_milli: sum.daily_milli,
                cost: sum.cost,
                minor: sum.value_minor,
                ..ItemStock::default()
            };
            stock.items.insert(sum.item, level);
        }
        stock.add_incoming(&wait(self.hq.open_stock_transfers(scope.clone(), false))?);
        if let ReportScope::Store(_) = scope {
            cx.report(|db| stock.find_increases(db, scope, cx.site.today))?;
        } else {
            let added = self.hq.added_records(
                crate::publish_scope(cx),
                catalog::RecordSection::Items,
                "",
                ADDED_NAMES_MAX,
            );
            stock.added_names = wait(added)?
                .into_iter()
                .map(|it| (ItemId(it.id), it.name))
                .collect();

            let merged = wait(self.hq.merged_items(crate::publish_scope(cx)))?.into_iter();
            stock.replacements = merged
                .map(|(old, new)| (ItemId(old), ItemId(new)))
                .collect();
        }
        Ok(stock)
    }
}

impl StockHost for ChainOffice {
    fn stock(&self, cx: &Cx) -> OfficeResult<Arc<SiteStock>> {
        let scope = &cx.site.scope;
        let started = Instant::now();
        if let Some((.., stock)) = self
            .stock
            .0
            .lock()
            .iter()
            .find(|it| it.0 == *scope && it.1 > started)
        {
            return Ok(stock.clone());
        }
        let stock = Arc::new(self.load_stock(cx)?);
        let expires = started + (started.elapsed() * LIFETIME_FACTOR).max(LIFETIME_MIN);
        let mut cache = self.stock.0.lock();
        cache.retain(|it| it.0 != *scope && it.1 > started);
        if cache.len() == SCOPES_KEPT {
            cache.remove(0);
        }
        cache.push((scope.clone(), expires, stock.clone()));
        Ok(stock)
    }

    fn stock_by_store(&self, cx: &Cx, item: &ItemId) -> OfficeResult<Vec<StockInStore>> {
        let region = cx.viewer.actor.region.clone();
        let all = (None, STORES_MAX);
        let page = wait(self.hq.stock_of_item(item.0.clone(), region, all, now_ms()))?;

        let mut levels = BTreeMap::from_iter(page.items.into_iter().map(|it| (it.store, it)));
        let stores = stores_in_scope(cx)?.into_iter();
        Ok(stores.filter_map(|it| levels.remove(&it.store)).collect())
    }

    fn stock_days(
        &self,
        cx: &Cx,
        first: BusinessDay,
        last: BusinessDay,
    ) -> OfficeResult<Vec<(BusinessDay, StockDayTotals)>> {
        wait(
            self.hq
                .summed_stock_days(cx.site.scope.clone(), cx.currency(), first, last),
        )
    }

    fn read_ledger(&self, _: &Cx, _: &mut dyn FnMut(&ledger::StoreView<'_>)) -> OfficeResult<()> {
        Err(office::OfficeError::NotFound)
    }

    fn stock_transfers(&self, cx: &Cx) -> OfficeResult<StockList> {
        let open = |is_sender| {
            wait(
                self.hq
                    .open_stock_transfers(cx.site.scope.clone(), is_sender),
            )
        };
        Ok(StockList {
            outgoing: open(true)?,
            incoming: open(false)?,
            ..StockList::default()
        })
    }
}
