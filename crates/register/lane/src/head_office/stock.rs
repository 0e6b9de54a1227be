//! Reports the store's stock to head office, and journals head office's news about transfers and other stores.
//!
//! The syncing lane compares the tentative state with what it has already reported, and sends the rows that
//! differ. It keeps that record only in memory, so a lane that starts syncing reports everything once.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use catalog::{BookVersion, ItemId, Reference};
use ledger::{Fact, Head, LaneId, StockNews, StoreView, TableError};
use model::{BusinessDay, StockDayTotals};
use recording::DAY_MS;
use sync::{HqLink, TopicWatch, UploaderHandle};
use wire::{
    HQ_STOCK_ORDERS_MAX, HQ_STOCK_ROWS_MAX, HQ_STOCK_TRANSFERS_MAX, HqStockLevel, HqStockReport,
    HqStockRequest, HqStockResponse, HqTopic,
};

use super::{merging, orders};
use crate::register::handle::RegisterHandle;
use crate::shared::{Core, next_entry};

/// The pause between two comparisons, and the additional pause for each page of items that the last one read.
const PAUSE: Duration = Duration::from_secs(2);
const PAUSE_PER_PAGE: Duration = Duration::from_secs(1);
/// The additional pause after a report with changes, which limits the load of busy stores on head office.
const PAUSE_AFTER_CHANGES: Duration = Duration::from_secs(3);
/// How soon the store confirms its levels after activity that has changed none of them. The next sale's report
/// usually comes first.
const CONFIRM_DELAY: Duration = Duration::from_secs(60);
/// How soon the store tries again after a failure.
const RETRY_DELAY: Duration = Duration::from_secs(10);
/// How often an idle store confirms its levels. Other stores are shown the age of the last confirmation.
const CONFIRM_INTERVAL: Duration = Duration::from_mins(15);
/// The time between two fetches of the list of stores that nobody has asked for. It grows with the chain, all of whose
/// stores fetch the list when one joins.
const STORES_INTERVAL_PER_STORE: Duration = Duration::from_secs(5);
const STORES_INTERVAL_MAX: Duration = Duration::from_secs(600);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
const TRANSFER_PAGE_ROWS: usize = 1000;

fn read<T>(core: &Core, read: impl FnOnce(&StoreView<'_>) -> Result<T, TableError>) -> Option<T> {
    core.tentative.view(read).ok()
}

/// Returns `None` if head office does not respond in time.
pub(crate) async fn request(
    core: &Core,
    link: &dyn HqLink,
    request: HqStockRequest,
) -> Option<HqStockResponse> {
    let response = link.request_stock(core.identity.store, request);
    core.timeout(REQUEST_TIMEOUT, response).await?.ok()
}

async fn journal(register: &RegisterHandle, news: StockNews) -> Option<()> {
    if news != StockNews::default() {
        register
            .append_and_flush(vec![Fact::StockNews(news)])
            .await
            .ok()?;
    }
    Some(())
}

/// Fetches the chain's other stores, and journals how they differ from the known ones.
pub(crate) async fn refresh_stores(register: &RegisterHandle, link: &dyn HqLink) -> Option<()> {
    let core = &register.sources.core;
    let listed = request(core, link, HqStockRequest::Stores).await?.stores;
    let known = read(core, |store| store.other_stores())?;
    let known = BTreeMap::from_iter(known.into_iter().map(|one| (one.store, one.name)));
    let mut stores = BTreeMap::from_iter(known.keys().map(|store| (*store, None)));
    for one in listed {
        stores.insert(one.store, Some(model::truncate_text(&one.name)));
    }
    stores.retain(|store, name| known.get(store) != name.as_ref());
    let transfers = Vec::new();
    journal(register, StockNews { stores, transfers }).await
}

/// The rows that head office has acknowledged.
#[derive(Default)]
struct Reported {
    levels: BTreeMap<ItemId, (model::StockValue, i64, model::RecentDemand)>,
    /// The digest of each order, and the revision at which all were compared.
    orders: BTreeMap<String, u64>,
    orders_revision: Option<u64>,
    /// The price book version and the minute of the last report on labels, and whether it had a guarantee.
    labels: Option<(BookVersion, u64, bool)>,
    days: BTreeMap<BusinessDay, StockDayTotals>,
    /// The valid closes, as of a report that came after their entries.
    valid_closes: Vec<(BusinessDay, LaneId)>,
    /// The digest of each transfer.
    transfers: BTreeMap<String, u64>,
    /// The journal heads and the day at the last complete comparison.
    state: Option<(BTreeMap<LaneId, Head>, u64)>,
}

struct Reporter {
    register: RegisterHandle,
    link: Arc<dyn HqLink>,
    reported: Reported,
    /// The changed levels and days that go with the next report. A sale then takes one request.
    unsent: HqStockReport,
    /// The tokens of the last acknowledged report and of the last one that was sent.
    tokens: [u64; 2],
    /// When to confirm the levels and fetch news, even if nothing has changed.
    confirm_at: Duration,
    /// The price book version that was last searched for duplicates.
    merged: Option<BookVersion>,
}

impl Reporter {
    /// Sends a report and journals the news in the response. Returns `None` if the round has to start over.
    async fn send(&mut self, mut report: HqStockReport) -> Option<()> {
        report.levels.append(&mut self.unsent.levels);
        report.days.append(&mut self.unsent.days);

        let core = &self.register.sources.core;
        let has_rows = report.levels.len()
            + report.days.len()
            + report.transfers.len()
            + report.orders.len()
            + usize::from(report.labels.is_some())
            > 0;
        let accepted = self.tokens;
        let is_first = self.tokens[0] == 0;

        if has_rows {
            let [.., a, b] = core.identity.lane.0;
            let fresh = (core.clock.wall_ms() << 16) | u64::from(u16::from_be_bytes([a, b]));
            self.tokens[1] = fresh.max(self.tokens[1] + (1 << 16)) & (u64::MAX >> 1);
        }
        report.token = self.tokens[usize::from(has_rows)];

        let sent = HqStockRequest::Report(report.clone());
        let response = request(core, self.link.as_ref(), sent).await?;
        self.confirm_at = if report.is_complete {
            core.clock.monotonic_time() + CONFIRM_INTERVAL
        } else {
            Duration::ZERO
        };

        let transfers = response.transfers.into_iter().take(HQ_STOCK_TRANSFERS_MAX);
        let mut transfers = Vec::from_iter(transfers.filter(|copy| copy.validate().is_ok()));
        // Reporting a transfer again tells head office that its news has arrived.
        let announced = Vec::from_iter(transfers.iter().map(|copy| copy.number.clone()));
        transfers.retain(|copy| {
            let known = read(core, |store| store.stock_transfer(&copy.number)).flatten();
            let partner = copy.partner_of(core.identity.store);
            partner.is_some_and(|it| known.is_none_or(|mut known| known.merge(copy, it.store)))
        });
        let stores = BTreeMap::new();
        journal(&self.register, StockNews { stores, transfers }).await?;

        // As with a transfer, reporting an order tells head office that it has arrived.
        for order in response.orders.iter().take(HQ_STOCK_ORDERS_MAX) {
            let facts = read(core, |store| orders::facts_for(store, order))?;
            if !facts.is_empty() {
                self.register.append_and_flush(facts).await.ok()?;
            }
        }

        if !is_first && !accepted.contains(&response.previous_token) {
            self.reported = Reported::default();
            self.tokens[0] = 0;
            return None;
        }

        self.tokens[0] = report.token;
        let reported = &mut self.reported;
        for level in report.levels {
            reported
                .levels
                .insert(level.item, (level.stock, level.daily_milli, level.demand));
        }
        reported.days.extend(report.days);
        for transfer in report.transfers {
            reported
                .transfers
                .insert(transfer.number.clone(), ledger::row_digest(&transfer));
        }
        for order in report.orders {
            reported
                .orders
                .insert(order.id.clone(), ledger::row_digest(&order));
        }
        for order in response.orders {
            reported.orders.remove(&order.id);
            reported.orders_revision = None;
            reported.state = None;
        }
        for number in announced {
            reported.transfers.remove(&number);
            reported.state = None;
        }
        Some(())
    }

    /// Reports the changed levels, and returns the number of full pages that it read.
    async fn report_levels(&mut self, core: &Core) -> Option<u32> {
        let mut after = None;
        let mut pages = 0;
        let mut levels = Vec::new();
        let now_ms = core.clock.wall_ms();
        let today = model::LocalTime::utc(now_ms).business_day();

        loop {
            let mut merged = Vec::new();
            after = read(core, |store| {
                let page = store.stock_after(after.as_ref(), HQ_STOCK_ROWS_MAX / 2)?;
                for (item, level) in page.iter().filter(|(_, level)| level.milli.is_some()) {
                    let daily_milli = level.daily_sales_milli(now_ms);
                    let demand = level.demand(today);
                    if self.reported.levels.get(item) != Some(&(level.stock, daily_milli, demand)) {
                        let known = store.item(item);
                        if level.stock.milli != 0
                            && known.as_ref().is_some_and(|it| it.replacement().is_some())
                        {
                            merged.push(item.clone());
                            continue;
                        }
                        levels.extend(known.map(|item| HqStockLevel {
                            item: item.id,
                            unit: item.sold_by,
                            stock: level.stock,
                            daily_milli,
                            demand,
                        }));
                    }
                }
                Ok(page
                    .get(HQ_STOCK_ROWS_MAX / 2 - 1)
                    .map(|(item, _)| item.clone()))
            })?;

            // A return, a transfer or a register that was offline can still change a merged item's stock.
            merging::move_stock(&self.register, &merged).await;

            if levels.len() >= HQ_STOCK_ROWS_MAX / 2 {
                self.send(HqStockReport {
                    levels: std::mem::take(&mut levels),
                    ..HqStockReport::default()
                })
                .await?;
            }

            if after.is_none() {
                self.unsent.levels = levels;
                return Some(pages / 2);
            }

            pages += 1;
            // Let the lane's other tasks run between pages.
            core.clock.sleep(Duration::from_millis(10)).await;
        }
    }

    async fn report_documents(&mut self, core: &Core) -> Option<()> {
        let mut after = String::new();
        loop {
            let mut page = read(core, |store| {
                store.stock_transfer_digests(&after, TRANSFER_PAGE_ROWS)
            })?;
            let next = page.keys().nth(TRANSFER_PAGE_ROWS - 1).cloned();
            page.retain(|number, digest| self.reported.transfers.get(number) != Some(digest));

            for numbers in Vec::from_iter(page.into_keys()).chunks(HQ_STOCK_TRANSFERS_MAX) {
                let transfers = read(core, |store| {
                    let found = numbers.iter().map(|number| store.stock_transfer(number));
                    found.filter_map(Result::transpose).collect()
                })?;
                self.send(HqStockReport {
                    transfers,
                    ..HqStockReport::default()
                })
                .await?;
            }

            let Some(next) = next else { break };
            after = next;
        }

        let mut days = read(core, |store| store.stock_days())?;
        days.retain(|(day, totals)| self.reported.days.get(day) != Some(totals));
        for days in days.chunks(HQ_STOCK_ROWS_MAX) {
            if !self.unsent.days.is_empty() {
                self.send(HqStockReport::default()).await?;
            }
            self.unsent.days = days.to_vec();
        }
        Some(())
    }

    async fn report_orders(&mut self, core: &Core) -> Option<()> {
        let revision = Some(read(core, |store| store.orders_revision())?);
        if self.reported.orders_revision == revision {
            return Some(());
        }

        self.reported.orders_revision = revision;
        let (sheets, listed) = read(core, orders::reportable)?;
        for sheet in &listed {
            let order = read(core, |store| store.described_order(sheet, &sheets))??;
            if self.reported.orders.get(&order.id) != Some(&ledger::row_digest(&order)) {
                self.send(HqStockReport {
                    orders: vec![order],
                    ..HqStockReport::default()
                })
                .await?;
            }
        }
        Some(())
    }

    /// Reports the waiting labels after every change to the prices, and their cost at most once a minute.
    async fn report_labels(&mut self, core: &Core, version: BookVersion) -> Option<()> {
        let minute = core.clock.wall_ms() / 60_000;
        let reported = self.reported.labels;
        if reported.is_some_and(|it| it.0 == version && (it.1 == minute || !it.2)) {
            return Some(());
        }

        // A store without the guarantee says so once.
        let settings = read(core, |store| Ok(store.settings()))?;
        let state = Some((version, minute, settings.has_guarantee()));
        if !settings.has_guarantee() && reported.is_some_and(|it| !it.2) {
            self.reported.labels = state;
            return Some(());
        }

        let now =
            replica::StoreTime::default().local_time(core.clock.wall_ms(), &settings.time_zone);

        let mut search = read(core, |store| ledger::WaitingSearch::new(store, now))?;
        while read(core, |store| search.advance(store))? {
            core.clock.sleep(Duration::from_millis(10)).await;
        }
        let mut waiting = search.finish();
        waiting.labels.truncate(model::WaitingLabels::REPORTED_MAX);

        let labels = Some(Box::new(waiting));
        self.send(HqStockReport {
            labels,
            ..HqStockReport::default()
        })
        .await?;
        self.reported.labels = state;
        Some(())
    }

    /// Reports all changes and fetches any news. Returns the number of pages of items that it read.
    async fn round(&mut self, core: &Core, is_uploading: bool) -> Option<u32> {
        let version = read(core, |store| Ok(store.version()))?;
        if self.merged != Some(version)
            && let Some((version, merged)) = merging::merge_duplicates(&self.register).await
        {
            self.merged = Some(version);

            // Whatever stock cannot move now is found again with the levels.
            for id in &merged {
                self.reported.levels.remove(id);
            }
            merging::move_stock(&self.register, &merged).await;
        }

        self.unsent = HqStockReport::default();
        let state = Some((core.journal.heads(), core.clock.wall_ms() / DAY_MS));
        let mut pages = 0;
        if self.reported.state != state {
            self.reported.state = state;
            // Levels go first. An allocation in between then counts a shipment twice as gone, not as there.
            pages = self.report_levels(core).await?;
            self.report_documents(core).await?;
            self.report_orders(core).await?;
        }
        self.report_labels(core, version).await?;

        // Head office can act on the valid closes only once it has their entries.
        let valid_closes = Vec::from_iter(read(core, |store| store.valid_closes())?);
        let has_changes =
            self.unsent != HqStockReport::default() || valid_closes != self.reported.valid_closes;

        if has_changes || core.clock.monotonic_time() >= self.confirm_at {
            self.send(HqStockReport {
                valid_closes: valid_closes.clone(),
                is_complete: true,
                ..HqStockReport::default()
            })
            .await?;

            if !is_uploading {
                self.reported.valid_closes = valid_closes;
            }
        }
        Some(pages)
    }
}

/// Exchanges stock with head office whenever this lane is the one that syncs.
pub async fn run(register: RegisterHandle, link: Arc<dyn HqLink>, uploader: UploaderHandle) {
    let core = register.sources.core.clone();
    let mut reporter = Reporter {
        register,
        link,
        reported: Reported::default(),
        unsent: HqStockReport::default(),
        tokens: [0; 2],
        confirm_at: Duration::ZERO,
        merged: None,
    };
    let clock = &core.clock;
    let mut topic = TopicWatch::new(&uploader.own_news, HqTopic::Stock);
    let mut stores = TopicWatch::new(&uploader.own_news, HqTopic::Stores);
    let mut stores_due = Duration::ZERO;
    let mut are_stores_stale = false;

    while topic.connected().await {
        let entry = next_entry(&core);
        let now = clock.monotonic_time();
        if topic.mark_seen() {
            reporter.confirm_at = now;
        }

        are_stores_stale |= stores.mark_seen();
        if are_stores_stale
            && now >= stores_due
            && refresh_stores(&reporter.register, reporter.link.as_ref())
                .await
                .is_some()
        {
            are_stores_stale = false;

            let known = read(&core, |store| store.other_stores());
            let interval = known.map_or(STORES_INTERVAL_MAX, |all| {
                STORES_INTERVAL_PER_STORE * all.len() as u32
            });
            stores_due = now + interval.min(STORES_INTERVAL_MAX);
        }

        let is_uploading = uploader.status.borrow().since_ms.is_some();
        let tokens = reporter.tokens;
        let Some(pages) = reporter.round(&core, is_uploading).await else {
            reporter.reported.state = None;
            reporter.reported.orders_revision = None;
            reporter.confirm_at = now;
            clock.sleep(RETRY_DELAY).await;
            continue;
        };

        let mut pause = PAUSE + PAUSE_PER_PAGE * pages;
        if reporter.tokens != tokens {
            pause += PAUSE_AFTER_CHANGES;
        }
        clock.sleep(pause).await;

        if !is_uploading && reporter.reported.state.is_some() {
            let idle = reporter.confirm_at.saturating_sub(clock.monotonic_time());
            tokio::select! {
                biased;
                () = entry => {}
                () = topic.changed() => {}
                () = stores.changed() => {}
                () = clock.sleep(stores_due.saturating_sub(now)), if are_stores_stale => {}
                () = clock.sleep(idle) => {}
            }
        }
        reporter.confirm_at = reporter
            .confirm_at
            .min(clock.monotonic_time() + CONFIRM_DELAY);
    }
}
