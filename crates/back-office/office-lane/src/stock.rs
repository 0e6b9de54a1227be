//! Keeps a copy of the store's stock levels. After a sale, only the items that it moved are read again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use api::StockList;
use catalog::{BookVersion, ItemId, Reference};
use ledger::{Fact, Holder, LaneId, Seq, StockLevel, StoreView};
use model::{
    BusinessDay, Event, LimitedResource, LocalTime, PurchaseOrder, StockDayTotals, StockEvent,
    StockTask, StockTaskLine,
};
use office::host::StockHost;
use office::pages::stock::{LabelsInStore, SiteStock};
use office::{Cx, OfficeResult};
use parking_lot::Mutex;
use reports::ReportScope;

use crate::LaneOffice;

/// How long an item may stay unsold after its first delivery, before it counts as not selling.
const NEW_STOCK_MS: u64 = 21 * 24 * 3_600_000;

const PAGE_ROWS: usize = 1024;
const TRANSFERS_MAX: usize = 500;
/// After more new entries than this in one journal, reading all levels is faster.
const NEW_ENTRIES_MAX: u64 = 2000;
/// All levels are read this often, because sales rates age, and committing entries can change the value of a variance.
const RELOAD_INTERVAL: Duration = Duration::from_secs(900);

/// The next sequence number of each journal.
type Heads = BTreeMap<LaneId, Seq>;

struct Cached {
    stock: Arc<SiteStock>,
    heads: Heads,
    loaded_at: Instant,
    /// Whether the cost increases include every delivery up to `heads`.
    has_increases: bool,
    /// The reserved and the incoming quantities that `stock` contains.
    promised: BTreeMap<ItemId, (i64, i64)>,
    /// The version of the price book whose merged items `stock` contains.
    version: Option<BookVersion>,
}

#[derive(Default)]
pub(crate) struct StockCache(Mutex<Option<Cached>>);

impl Cached {
    fn set_level(&mut self, item: ItemId, level: &StockLevel, now: LocalTime) {
        let stock = Arc::make_mut(&mut self.stock)
            .items
            .entry(item)
            .or_default();
        stock.milli = level.milli;
        stock.daily_milli = level.daily_sales_milli(now.unix_ms);
        stock.is_new = level
            .stocked_ms
            .is_some_and(|ms| now.unix_ms.saturating_sub(ms) < NEW_STOCK_MS);
        stock.demand = level.demand(now.business_day());
        stock.cost = level.stock.cost;
        stock.minor = level.stock.minor;
    }

    fn set_promised(&mut self, promised: BTreeMap<ItemId, (i64, i64)>) {
        if promised != self.promised {
            for item in self.promised.keys().chain(promised.keys()) {
                let stock = Arc::make_mut(&mut self.stock)
                    .items
                    .entry(item.clone())
                    .or_default();
                (stock.reserved_milli, stock.incoming_milli) =
                    promised.get(item).copied().unwrap_or_default();
            }
            self.promised = promised;
        }
    }
}

impl LaneOffice {
    /// Returns the items that the entries up to `heads` have moved, or `None` if they are not all known.
    fn moved_items(&self, cached: &mut Cached, heads: &Heads) -> Option<BTreeSet<ItemId>> {
        let mut items = BTreeSet::new();
        for (lane, end) in heads {
            let from = *cached.heads.get(lane)?;
            let count = end.checked_sub(from).filter(|it| *it <= NEW_ENTRIES_MAX)? as usize;
            for entry in self
                .entries(*lane, from, count)
                .ok()
                .filter(|it| it.len() == count)?
            {
                let event = match entry.body().ok()?.fact {
                    Fact::Register { event, .. } => event,
                    Fact::ChangeSet(set) if set.stock_import.is_some() => return None,
                    Fact::ChangeSetDue { .. } | Fact::Salvaged { .. } | Fact::StockNews(_) => {
                        return None;
                    }
                    _ => continue,
                };
                items.extend(event.stock_moves().iter().map(|it| it.item.clone()));
                match event {
                    Event::Stock(StockEvent::StockCounted { item, .. }) => items.extend([item]),
                    Event::Stock(StockEvent::StockMoved { .. }) => cached.has_increases = false,
                    Event::Stock(
                        StockEvent::TransferRecorded { .. } | StockEvent::StockCorrected { .. },
                    ) => return None,
                    _ => {}
                }
            }
        }
        Some(items)
    }

    fn load_stock(&self, heads: Heads, now: LocalTime) -> OfficeResult<Cached> {
        let mut cached = Cached {
            stock: Arc::default(),
            heads,
            loaded_at: Instant::now(),
            has_increases: false,
            promised: BTreeMap::new(),
            version: None,
        };
        let mut after = None;
        loop {
            let page = self.read(|store| store.stock_after(after.as_ref(), PAGE_ROWS))?;
            let Some((last, _)) = page.last() else {
                return Ok(cached);
            };
            after = Some(last.clone());
            for (item, level) in page {
                cached.set_level(item, &level, now);
            }
        }
    }

    /// Returns each item's quantity that is reserved for orders, and its quantity in transit to this store.
    fn promised_stock(&self) -> OfficeResult<BTreeMap<ItemId, (i64, i64)>> {
        let (escrows, transfers) =
            self.read(|store| Ok((store.escrows()?, store.open_stock_transfers(TRANSFERS_MAX)?)))?;
        let mut promised = BTreeMap::<ItemId, (i64, i64)>::new();
        for escrow in escrows {
            if let LimitedResource::Stock(item) = escrow.resource {
                let orders = escrow
                    .holdings
                    .into_iter()
                    .filter(|(holder, _)| matches!(holder, Holder::Ticket(_)));
                promised.entry(item).or_default().0 =
                    orders.map(|(_, milli)| milli).fold(0, i64::saturating_add);
            }
        }
        let incoming = transfers.iter().filter(|it| it.to.store == self.store);
        for line in incoming.flat_map(|it| it.shipped_lines()) {
            let (_, milli) = promised.entry(line.item.clone()).or_default();
            *milli = milli.saturating_add(line.quantity.milli());
        }

        // An order or a shipment may name an item that has been merged since.
        self.read(|store| {
            let mut by_current = BTreeMap::<ItemId, (i64, i64)>::new();
            for (item, (reserved, incoming)) in &promised {
                let sums = by_current.entry(store.current_id(item)).or_default();
                *sums = (
                    sums.0.saturating_add(*reserved),
                    sums.1.saturating_add(*incoming),
                );
            }
            Ok(by_current)
        })
    }

    fn current_stock(&self, now: LocalTime, may_reload: bool) -> OfficeResult<Arc<SiteStock>> {
        let mut slot = self.stock.0.lock();
        // The heads are read first, so that the levels are at least as new.
        let lanes = self.read(|store| store.lanes())?;
        let heads = Heads::from_iter(lanes.iter().map(|it| (it.lane, it.head.next_seq)));
        let old = slot
            .take()
            .filter(|old| !may_reload || old.loaded_at.elapsed() < RELOAD_INTERVAL);
        let mut cached =
            match old.and_then(|mut old| Some((self.moved_items(&mut old, &heads)?, old))) {
                Some((moved, mut old)) => {
                    for item in moved {
                        if let Some(level) = self.read(|store| store.stock_level(&item))? {
                            old.set_level(item, &level, now);
                        }
                    }
                    Cached { heads, ..old }
                }
                None => self.load_stock(heads, now)?,
            };
        cached.set_promised(self.promised_stock()?);

        let version = Some(self.read(|store| Ok(store.version()))?);
        if cached.version != version {
            Arc::make_mut(&mut cached.stock)
                .set_replacements(self.read(|store| store.replacements())?);
            cached.version = version;
        }

        if !cached.has_increases {
            self.refresh_reports();
            let cursors = self.follower.file.cursors()?;
            let is_reported = |(lane, end): (&LaneId, &Seq)| {
                cursors.get(lane).map_or(1, |it| it.head.next_seq) >= *end
            };
            if cached.heads.iter().all(is_reported) {
                let stock = Arc::make_mut(&mut cached.stock);
                let scope = ReportScope::Store(self.store);
                self.follower.file.read(&mut |db| {
                    cached.has_increases =
                        stock.find_increases(db, &scope, now.business_day()).is_ok();
                })?;
            }
        }
        Ok(slot.insert(cached).stock.clone())
    }

    /// Keeps the copy current once a page has used it, so that later pages have little to catch up on.
    pub(crate) fn refresh_stock(&self) {
        let is_used = self.stock.0.lock().is_some();
        if is_used
            && let Err(error) = self
                .view()
                .and_then(|view| self.current_stock(view.now, true))
        {
            tracing::warn!(%error, "failed to update the stock levels");
        }
    }
}

impl StockHost for LaneOffice {
    fn stock(&self, cx: &Cx) -> OfficeResult<Arc<SiteStock>> {
        self.current_stock(cx.site.now, false)
    }

    fn stock_by_store(&self, _: &Cx, _: &ItemId) -> OfficeResult<Vec<model::StockInStore>> {
        Ok(Vec::new())
    }

    fn stock_days(
        &self,
        _: &Cx,
        first: BusinessDay,
        last: BusinessDay,
    ) -> OfficeResult<Vec<(BusinessDay, StockDayTotals)>> {
        let mut days = self.read(|store| store.stock_days())?;
        days.retain(|(day, _)| (first..=last).contains(day));
        Ok(days)
    }

    fn stock_transfers(&self, _: &Cx) -> OfficeResult<StockList> {
        let (stores, open) = self.read(|store| {
            Ok((
                store.other_stores()?,
                store.open_stock_transfers(TRANSFERS_MAX)?,
            ))
        })?;
        let (outgoing, incoming) = open.into_iter().partition(|it| it.from.store == self.store);
        Ok(StockList {
            stores,
            outgoing,
            incoming,
            items: Vec::new(),
        })
    }

    fn purchase_orders(
        &self,
        _: &Cx,
        offset: usize,
        limit: usize,
    ) -> OfficeResult<Vec<PurchaseOrder>> {
        let mut sheets = self.read(|store| store.worksheets())?;
        sheets.sort_by_key(|it| std::cmp::Reverse(it.at.unix_ms));

        let orders = sheets
            .iter()
            .filter(|it| it.order_stage().is_some())
            .skip(offset)
            .take(limit);
        let orders = orders.map(|sheet| self.read(|store| store.order_quantities(sheet, &sheets)));
        orders.filter_map(Result::transpose).collect()
    }

    fn purchase_order(&self, _: &Cx, id: &str) -> OfficeResult<Option<PurchaseOrder>> {
        self.read(|store| store.purchase_order(id))
    }

    fn on_order(&self, _: &Cx) -> OfficeResult<BTreeMap<ItemId, i64>> {
        self.read(|store| store.on_order_milli())
    }

    fn start_order(
        &self,
        cx: &Cx,
        supplier: &str,
        lines: Vec<StockTaskLine>,
    ) -> OfficeResult<String> {
        let supplier = supplier.to_owned();
        let started = cx.perform(StockTask::Order { supplier, lines })?.sheet;
        started.ok_or_else(|| office::OfficeError::unavailable("no order was started"))
    }

    fn waiting_labels(&self, cx: &Cx) -> OfficeResult<Vec<LabelsInStore>> {
        let mut search = self.read(|store| ledger::WaitingSearch::new(store, cx.site.now))?;
        while self.read(|store| search.advance(store))? {}

        let waiting = search.finish();
        let own = waiting.is_guaranteed.then(|| LabelsInStore {
            store: self.store,
            name: cx.site.name.clone(),
            waiting,
        });
        Ok(Vec::from_iter(own))
    }

    fn read_ledger(&self, _: &Cx, read: &mut dyn FnMut(&StoreView<'_>)) -> OfficeResult<()> {
        self.read(|store| {
            read(store);
            Ok(())
        })
    }
}
