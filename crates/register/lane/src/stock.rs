//! Answers the requests about stock: price checks, lists, levels in other stores, delivery notes and stock tasks.

mod labels;
mod tasks;

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use admin::{Actor, Permit};
use api::{LaneProblem, ListedStock, StockList, StockListKind, StockTaskReply, request};
use catalog::{ItemId, Permission, RecordId, Reference};
use devices::Document;
use ledger::{StoreView, TableError};
use model::{PriceCheck, Refusal, StockInStore, StockTask};
use parking_lot::Mutex;
use tokio::sync::Semaphore;
use wire::HqStockRequest;

use crate::access::{AccessControl, Caller};
use crate::head_office::stock::{refresh_stores, request};
use crate::shared::Answer;
use crate::store::Store;

/// The maximum number of rows in a list.
const ROWS_MAX: usize = 500;
const PAGE_ROWS: usize = 1000;
/// How long a price check waits for head office. A later response is kept for the next check.
const LOOKUP_TIMEOUT: Duration = Duration::from_millis(300);
/// How long a grid of variants waits for head office, and the most variants that it asks about.
const GRID_TIMEOUT: Duration = Duration::from_secs(3);
const GRID_ITEMS_MAX: usize = 100;
/// How long the list of transfers waits for head office's list of stores.
const STORES_TIMEOUT: Duration = Duration::from_secs(1);
/// The number of items whose stock in other stores is remembered.
const LOOKUPS_KEPT: usize = 2000;
/// While this many lookups are unanswered, a price check neither asks head office nor waits for it.
const LOOKUPS_IN_FLIGHT_MAX: usize = 4;

/// Head office's last answer about an item, and the monotonic time at which it arrived.
type Lookup = (ItemId, Duration, Vec<StockInStore>);

/// The latest answers about stock in other stores, oldest first.
#[derive(Clone)]
pub(crate) struct StockLookups {
    answers: Arc<Mutex<VecDeque<Lookup>>>,
    in_flight: Arc<Semaphore>,
}

impl Default for StockLookups {
    fn default() -> StockLookups {
        StockLookups {
            answers: Arc::default(),
            in_flight: Arc::new(Semaphore::new(LOOKUPS_IN_FLIGHT_MAX)),
        }
    }
}

impl StockLookups {
    fn record(&self, item: ItemId, now: Duration, stores: Vec<StockInStore>) {
        let mut lookups = self.answers.lock();
        lookups.retain(|(known, ..)| *known != item);
        if lookups.len() == LOOKUPS_KEPT {
            lookups.pop_front();
        }
        lookups.push_back((item, now, stores));
        debug_assert!(lookups.len() <= LOOKUPS_KEPT);
    }

    fn get(&self, item: &ItemId, now: Duration) -> Vec<StockInStore> {
        let known = self
            .answers
            .lock()
            .iter()
            .find(|(known, ..)| known == item)
            .cloned();
        let (_, at, mut stores) = known.unwrap_or((item.clone(), now, Vec::new()));
        for store in &mut stores {
            store.age_s = store.age_s.saturating_add(now.saturating_sub(at).as_secs());
        }
        stores
    }
}

fn listed(
    store: &StoreView<'_>,
    id: ItemId,
    lot: Option<String>,
) -> Result<ListedStock, TableError> {
    let item = store.item(&id);
    let milli = match &lot {
        Some(lot) => store.lot_milli(&id, lot)?.unwrap_or(0),
        None => store.stock_milli(&id)?,
    };
    Ok(ListedStock {
        min_milli: item.as_ref().and_then(|item| item.selling.min_stock_milli),
        description: item.map_or_else(|| id.number().to_owned(), |item| item.description),
        item: id,
        lot,
        milli,
    })
}

/// Checks prices, lists stock and carries out stock tasks.
pub struct Stock {
    pub(crate) store: Arc<Store>,
    pub(crate) access: Arc<AccessControl>,
    pub(crate) peripherals: Arc<peripherals::Peripherals>,
    pub(crate) lookups: StockLookups,
}

impl request::stock::Handler for Stock {
    type Caller = Caller;
    type Error = LaneProblem;

    /// If head office does not respond quickly, its last answer is used.
    async fn check_price(&self, _: &Caller, code: String) -> Answer<Box<PriceCheck>> {
        let mut check = self.store.check_price(&code)?;
        self.ask_head_office(vec![check.item.clone()], LOOKUP_TIMEOUT)
            .await;

        let now = self.store.core.clock.monotonic_time();
        check.other_stores = self.lookups.get(&check.item, now);
        Ok(Box::new(check))
    }

    async fn check_other_stores(&self, _: &Caller, codes: Vec<String>) -> Answer<Vec<Option<i64>>> {
        let items: Vec<ItemId> = self.store.try_with_context(|ctx| {
            let codes = codes.iter().take(GRID_ITEMS_MAX);
            codes
                .map(|code| Ok(sale::look_up_item(code, ctx)?.0.id))
                .collect()
        })?;
        self.ask_head_office(items.clone(), GRID_TIMEOUT).await;

        let now = self.store.core.clock.monotonic_time();
        let total = |item| {
            let levels = self.lookups.get(item, now).into_iter();
            levels
                .map(|store| store.milli.max(0))
                .reduce(i64::saturating_add)
        };
        Ok(items.iter().map(total).collect())
    }

    async fn list(&self, caller: &Caller, kind: StockListKind) -> Answer<StockList> {
        let core = &self.store.core;
        let mut list = StockList::default();

        match kind {
            StockListKind::Transfers => {
                if let Some(link) = core.hq.link() {
                    let refresh = refresh_stores(&self.store.register, link.as_ref());
                    core.timeout(STORES_TIMEOUT, refresh).await;
                }

                let (stores, mut open) = self.read_stock(|store| {
                    Ok((store.other_stores()?, store.open_stock_transfers(ROWS_MAX)?))
                })?;
                if !caller
                    .actor()
                    .may(Permit::Selling(Permission::ReceiveStock))
                {
                    let steps = open.iter_mut().filter_map(|one| one.shipped.as_mut());
                    steps
                        .flat_map(|step| &mut step.lines)
                        .for_each(|line| line.cost = None);
                }

                list.stores = stores;
                (list.outgoing, list.incoming) =
                    (open.into_iter()).partition(|one| one.from.store == core.identity.store);
            }
            StockListKind::Recounts => {
                list.items = self.read_stock(|store| {
                    let recounts = store.recounts(ROWS_MAX)?.into_iter();
                    recounts
                        .map(|(item, lot)| listed(store, item, lot))
                        .collect()
                })?;
            }
            StockListKind::Low => list.items = self.low_stock().await?,
        }

        Ok(list)
    }

    async fn print_labels(&self, _: &Caller, images: Vec<catalog::Bitmap>) -> Answer<()> {
        let document = devices::label::receipt_document(images, self.store.locale());
        let title = self.store.localize(i18n::label::TITLE).to_owned();
        match self.peripherals.print.print(title, document).await {
            Ok(_) => Ok(()),
            Err(error) => Err(LaneProblem::conflict(error.localize(self.store.locale()))),
        }
    }

    async fn perform(&self, caller: &Caller, task: Box<StockTask>) -> Answer<Box<StockTaskReply>> {
        tasks::perform(self, caller.browser()?.clone(), *task)
            .await
            .map(Box::new)
    }
}

impl Stock {
    fn read_stock<T>(
        &self,
        read: impl FnOnce(&StoreView<'_>) -> Result<T, TableError>,
    ) -> Answer<T> {
        self.store
            .query(|queries| read(&queries.store))
            .map_err(LaneProblem::internal)
    }

    async fn low_stock(&self) -> Answer<Vec<ListedStock>> {
        let mut low = Vec::new();
        let mut after = None;
        loop {
            after = self.read_stock(|store| {
                let page = store.items_after(after.as_ref(), PAGE_ROWS)?;
                for item in page.iter().filter(|item| !item.archived) {
                    if let Some(min) = item.selling.min_stock_milli
                        && store.stock_milli(&item.id)? <= min
                    {
                        low.push(listed(store, item.id.clone(), None)?);
                    }
                }
                Ok(page.get(PAGE_ROWS - 1).map(|last| last.id.clone()))
            })?;
            if after.is_none() || low.len() >= ROWS_MAX {
                low.truncate(ROWS_MAX);
                return Ok(low);
            }
            // Let scans run between the pages of a large catalog.
            self.store.core.clock.sleep(Duration::from_millis(1)).await;
        }
    }

    /// Lays out the delivery note of a transfer that has been shipped, and returns it with its title.
    pub fn delivery_note(&self, reader: &Actor, number: &str) -> Answer<(String, Document)> {
        // The QR codes contain costs.
        self.store
            .check_permit(reader, Permit::Selling(Permission::TransferStock))?;

        let locale = self.store.settings()?.locale();
        let note = self.read_stock(|store| {
            let describe = |id: &ItemId| {
                store
                    .item(id)
                    .map_or_else(|| id.number().to_owned(), |it| it.description)
            };
            let shipped = store
                .stock_transfer(number)?
                .filter(|it| !it.shipped_lines().is_empty());
            Ok(shipped.map(|it| devices::delivery_note_document(&it, &describe, locale)))
        })?;
        let Some(note) = note else {
            let number = model::truncate_text(number);
            let unknown = Refusal::UnknownTransfer { number };
            self.store.confirm_missing(&unknown)?;
            return self.store.refuse(unknown);
        };
        let title = i18n::printout::DeliveryNote { number }.localize(locale);
        Ok((title, note))
    }
}

impl Stock {
    /// Asks for these items' stock in other stores. Answers that arrive after `timeout` are kept for the next check.
    async fn ask_head_office(&self, items: Vec<ItemId>, timeout: Duration) {
        let core = &self.store.core;
        let Some(link) = core.hq.link() else {
            return;
        };
        let Ok(permit) = self.lookups.in_flight.clone().try_acquire_owned() else {
            return;
        };

        let own = core.clone();
        let answers = self.lookups.clone();
        let lookup = providers::spawn(async move {
            let _permit = permit;
            for item in items {
                let asked = HqStockRequest::LookUp(item.clone());
                let Some(response) = request(&own, link.as_ref(), asked).await else {
                    return;
                };
                answers.record(item, own.clock.monotonic_time(), response.levels);
            }
        });
        core.timeout(timeout, lookup).await;
    }
}
