//! The stock that the scope's stores have reported.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use api::StockList;
use catalog::ItemId;
use model::{BusinessDay, OrderStage, PurchaseOrder, StockDayTotals, StockInStore, StockTaskLine};
use office::host::StockHost;
use office::pages::stock::{ItemStock, LabelsInStore, SiteStock};
use office::{Cx, OfficeResult};
use parking_lot::Mutex;
use reports::ReportScope;

use crate::{ChainOffice, now_ms, stores_in_scope, wait};

const STORES_MAX: usize = 10_000;
/// The number of a store's latest orders that the pages know.
const ORDERS_MAX: usize = 200;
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

        // Stores report only the items whose stock they track.
        for (item, cost) in self.records_of(crate::publish_scope(cx))?.costs.iter() {
            stock
                .items
                .entry(item.clone())
                .or_default()
                .cost
                .get_or_insert(*cost);
        }

        stock.add_incoming(&wait(self.hq.open_stock_transfers(scope.clone(), false))?);
        if let ReportScope::Store(store) = scope {
            for (item, demand) in wait(self.hq.recent_demand(*store))? {
                stock.items.entry(item).or_default().demand = demand;
            }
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
        }

        let merged = wait(self.hq.merged_items(crate::publish_scope(cx)))?.into_iter();
        stock.set_replacements(
            merged
                .map(|(old, new)| (ItemId(old), ItemId(new)))
                .collect(),
        );

        Ok(stock)
    }
}

fn only_store(cx: &Cx) -> OfficeResult<model::StoreId> {
    match cx.site.scope {
        ReportScope::Store(store) => Ok(store),
        ReportScope::Region(_) | ReportScope::Chain => Err(cx.invalid("orders-choose-store")),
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

    fn purchase_orders(
        &self,
        cx: &Cx,
        offset: usize,
        limit: usize,
    ) -> OfficeResult<Vec<PurchaseOrder>> {
        let latest = wait(
            self.hq
                .latest_purchase_orders(only_store(cx)?, ORDERS_MAX.min(offset + limit)),
        )?;
        Ok(latest.into_iter().skip(offset).collect())
    }

    fn purchase_order(&self, cx: &Cx, id: &str) -> OfficeResult<Option<PurchaseOrder>> {
        Ok(self
            .purchase_orders(cx, 0, ORDERS_MAX)?
            .into_iter()
            .find(|it| it.id == id))
    }

    fn on_order(&self, cx: &Cx) -> OfficeResult<BTreeMap<ItemId, i64>> {
        let placed = self
            .purchase_orders(cx, 0, ORDERS_MAX)?
            .into_iter()
            .filter(|it| it.stage == OrderStage::Placed);
        let mut all = BTreeMap::<ItemId, i64>::new();
        for line in placed.flat_map(|it| it.lines) {
            let milli = all.entry(line.item.clone()).or_default();
            *milli = milli.saturating_add(line.outstanding_milli());
        }
        Ok(all)
    }

    fn start_order(
        &self,
        cx: &Cx,
        supplier: &str,
        lines: Vec<StockTaskLine>,
    ) -> OfficeResult<String> {
        let lines = lines.into_iter().map(|line| hq::RequestedOrderLine {
            item: line.item.0,
            quantity: model::format_milli(line.milli),
            cost: None,
        });
        let request = hq::PurchaseOrderRequest {
            // A form that is sent again has the same number.
            number: format!("PO-{:.8}", cx.form_id().to_uppercase()),
            supplier: supplier.to_owned(),
            lines: lines.collect(),
        };
        let actor = crate::actor(cx);
        Ok(wait(
            self.hq
                .place_purchase_order(only_store(cx)?, request, &actor, now_ms()),
        )?
        .id)
    }

    fn waiting_labels(&self, cx: &Cx) -> OfficeResult<Vec<LabelsInStore>> {
        let mut reports = wait(self.hq.waiting_labels())?;
        let stores = stores_in_scope(cx)?.into_iter();
        Ok(stores
            .filter_map(|it| {
                Some(LabelsInStore {
                    store: it.store,
                    waiting: reports.remove(&it.store)?,
                    name: it.name,
                })
            })
            .collect())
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
