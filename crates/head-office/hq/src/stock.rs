//! Stock across the chain: the levels that stores report, and the transfers that head office passes on.
//!
//! Head office stores the results of each store's ledger and computes no stock of its own. It accepts a
//! transfer's shipment only from the sender, and its receipt only from the receiver.

mod allocation;
mod orders;
mod summary;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use catalog::{ItemCode, ItemId, RecordSection};
use itertools::Itertools;
use ledger::StoreId;
use model::{BusinessDay, ChainStore, StockDayTotals, StockInStore, StockTransfer, WaitingLabels};
use wire::{
    HQ_STOCK_ORDERS_MAX, HQ_STOCK_ROWS_MAX, HQ_STOCK_TRANSFERS_MAX, HqStockReport, HqStockRequest,
    HqStockResponse, HqTopic,
};

use crate::sql::{Cbor, Tx, params};
use crate::store_records::copies_of;
use crate::{HeadOffice, Paged, Result, bail};

pub use allocation::AllocationRequest;
pub use orders::{PurchaseOrderRequest, RequestedOrderLine};
pub use summary::SummedStock;

/// The maximum number of other stores in the list sent to a store. Those in its own region come first.
const STORES_MAX: usize = 2000;
/// The maximum number of stores in a price check.
const LOOKUP_STORES_MAX: usize = 20;
/// How often an idle store's confirmation is saved. Its other reports only read.
const CONFIRM_INTERVAL_MS: u64 = 25_000;
/// The maximum length of an item id in bytes. PostgreSQL cannot index much longer keys.
const ITEM_BYTES_MAX: usize = 1024;

/// Returns the changes in the value of a store's stock on one day, as the store last reported them.
pub(crate) fn day_totals(
    tx: &Tx<'_>,
    store: StoreId,
    day: &BusinessDay,
) -> Result<Option<StockDayTotals>> {
    let sql = "SELECT totals FROM stock_day WHERE store = $1 AND day = $2";
    tx.decode_opt(sql, params![store, day])
}

/// Returns the latest report of each store that has the shelf price guarantee.
pub(crate) fn waiting_labels(tx: &Tx<'_>) -> Result<BTreeMap<StoreId, WaitingLabels>> {
    let rows = tx.query(
        "SELECT store, document FROM waiting_labels",
        params![],
        |(store, Cbor(labels))| (store, labels),
    )?;
    Ok(rows.into_iter().collect())
}

pub(crate) fn region_of(tx: &Tx<'_>, store: StoreId) -> Result<Option<String>> {
    let sql = "SELECT region FROM store WHERE store = $1";
    tx.fetch_opt(sql, params![store])
}

fn other_stores(tx: &Tx<'_>, store: StoreId) -> Result<Vec<ChainStore>> {
    let sql = "SELECT store, name FROM store WHERE store <> $1 AND revoked_ms = 0
               ORDER BY CASE WHEN region = $2 THEN 0 ELSE 1 END, name, store LIMIT $3";
    let region = region_of(tx, store)?.unwrap_or_default();
    tx.query(sql, params![store, region, STORES_MAX], |(store, name)| {
        ChainStore { store, name }
    })
}

/// Returns the stock of some items and of their copies in each store that has any of them, with the store's region.
fn levels_of(tx: &Tx<'_>, items: &[ItemId], now_ms: u64) -> Result<Vec<(String, StockInStore)>> {
    let sql = "SELECT s.region, s.store, s.name, l.milli, l.reported_ms, r.confirmed_ms FROM stock_level l
        JOIN store s ON s.store = l.store JOIN stock_report r ON r.store = l.store
        WHERE l.item = $1 AND s.revoked_ms = 0";
    let copies: BTreeSet<ItemId> = items
        .iter()
        .map(|it| copies_of(tx, it))
        .flatten_ok()
        .try_collect()?;
    let rows = tx.fetch_each::<(String, StoreId, String, i64, u64, u64)>(
        sql,
        copies.iter().map(|id| params![id.0]),
    )?;

    let mut levels = BTreeMap::new();
    for (region, store, name, milli, reported_ms, confirmed_ms) in rows {
        let age_s = now_ms.saturating_sub(reported_ms.max(confirmed_ms)) / 1000;
        let (_, level) = levels.entry(store).or_insert((
            region,
            StockInStore {
                store,
                name,
                milli: 0,
                age_s,
            },
        ));
        level.milli = level.milli.saturating_add(milli);
    }
    Ok(levels.into_values().collect())
}

/// Returns an item's stock in other stores: first those that have any, and among them those in the same region.
fn look_up(tx: &Tx<'_>, store: StoreId, item: &ItemId, now_ms: u64) -> Result<Vec<StockInStore>> {
    let own_region = region_of(tx, store)?;
    let mut levels = levels_of(tx, std::slice::from_ref(item), now_ms)?;

    levels.retain(|(_, level)| level.store != store);
    levels.sort_by_key(|(region, level)| {
        (
            level.milli <= 0,
            Some(region) != own_region.as_ref(),
            Reverse(level.milli),
        )
    });
    Ok(levels
        .into_iter()
        .map(|(_, level)| level)
        .take(LOOKUP_STORES_MAX)
        .collect())
}

/// Returns the response to a report, and when the store last confirmed its levels.
fn report_status(tx: &Tx<'_>, store: StoreId) -> Result<(HqStockResponse, u64)> {
    let sql = "SELECT token, confirmed_ms FROM stock_report WHERE store = $1";
    let known = tx.fetch_opt(sql, params![store])?;
    let (previous_token, confirmed_ms) = known.unwrap_or((0, 0));
    let sql = "SELECT document FROM stock_transfer WHERE store = $1 AND is_news = 1
               ORDER BY number LIMIT $2";
    let response = HqStockResponse {
        previous_token,
        orders: orders::news(tx, store)?,
        transfers: tx.decode(sql, params![store, HQ_STOCK_TRANSFERS_MAX])?,
        ..HqStockResponse::default()
    };
    Ok((response, confirmed_ms))
}

fn save_report(
    tx: &Tx<'_>,
    store: StoreId,
    report: &HqStockReport,
    now_ms: u64,
) -> Result<HqStockResponse> {
    let sql = "INSERT INTO stock_level (store, item, unit, milli, daily_milli, reported_ms, cost, currency, value_minor,
                 sold_milli, days_in_stock)
               VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11) ON CONFLICT (store, item) DO UPDATE
               SET unit = $3, milli = $4, daily_milli = $5, reported_ms = $6, cost = $7, currency = $8,
                   value_minor = $9,
                 sold_milli = $10, days_in_stock = $11";
    let levels = report
        .levels
        .iter()
        .filter(|it| it.item.0.len() <= ITEM_BYTES_MAX);
    let items = levels.clone().map(|it| it.item.0.as_str()).collect();
    let levels = levels.map(|it| {
        params![
            store,
            it.item.0,
            Cbor(it.unit),
            it.stock.milli,
            it.daily_milli,
            now_ms,
            it.stock.cost.map_or(0, |cost| cost.scaled),
            it.stock
                .cost
                .map_or(String::new(), |cost| cost.currency.to_string()),
            it.stock.minor,
            it.demand.sold_milli,
            it.demand.days_in_stock
        ]
    });
    tx.changing_stock(store, Some(&items), || tx.execute_each(sql, levels))?;

    crate::books::keep_closes(tx, store, &report.valid_closes)?;

    let sql = "INSERT INTO stock_day (store, day, totals) VALUES ($1, $2, $3)
               ON CONFLICT (store, day) DO UPDATE SET totals = $3";
    let days = report
        .days
        .iter()
        .map(|(day, totals)| params![store, day, Cbor(totals)]);
    tx.execute_each(sql, days)?;
    orders::save_reported(tx, store, &report.orders)?;
    match &report.labels {
        Some(labels) if labels.is_guaranteed => {
            let sql = "INSERT INTO waiting_labels (store, document) VALUES ($1, $2)
                       ON CONFLICT (store) DO UPDATE SET document = $2";
            tx.execute(sql, params![store, Cbor(labels)])?;
        }
        Some(_) => {
            _ = tx.execute(
                "DELETE FROM waiting_labels WHERE store = $1",
                params![store],
            )?
        }
        None => {}
    }

    for copy in &report.transfers {
        // One unusable transfer must not hold up the store's other data.
        if copy.validate().is_ok()
            && let Some(partner) = copy.partner_of(store)
            && region_of(tx, partner.store)?.is_some()
        {
            pass_on(tx, store, partner.store, copy)?;
        }
    }
    let (response, confirmed_ms) = report_status(tx, store)?;
    let confirmed_ms = if report.is_complete {
        now_ms
    } else {
        confirmed_ms
    };
    let sql = "INSERT INTO stock_report (store, token, confirmed_ms) VALUES ($1, $2, $3)
               ON CONFLICT (store) DO UPDATE SET token = $2, confirmed_ms = $3";
    tx.execute(sql, params![store, report.token, confirmed_ms])?;
    Ok(response)
}

/// Creates both rows of a transfer unless they exist. Returns the number of new rows.
fn create_transfer(tx: &Tx<'_>, transfer: &StockTransfer, is_news: bool) -> Result<u64> {
    let sql = "INSERT INTO stock_transfer (store, number, is_sender, is_open, is_news, document)
               VALUES ($1, $2, $3, 1, $4, $5) ON CONFLICT DO NOTHING";
    let rows =
        [(transfer.from.store, true), (transfer.to.store, false)].map(|(store, is_sender)| {
            params![store, transfer.number, is_sender, is_news, Cbor(transfer)]
        });
    tx.execute_each(sql, rows)
}

/// Merges a store's copy of a transfer, and marks it as news for each store that lacks a step.
fn pass_on(tx: &Tx<'_>, store: StoreId, partner: StoreId, copy: &StockTransfer) -> Result<()> {
    // A store must not overwrite a transfer between other stores by reusing its number.
    let is_same = |known: &StockTransfer| {
        (known.from.store, known.to.store) == (copy.from.store, copy.to.store)
    };
    let rows = [store, partner].map(|store| params![store, copy.number]);
    let sql = "SELECT document FROM stock_transfer WHERE store = $1 AND number = $2";
    if !tx.decode_each(sql, rows)?.iter().all(is_same) {
        return Ok(());
    }

    create_transfer(tx, &copy.without_steps(), false)?;
    let lock = "SELECT document FROM stock_transfer WHERE store = $1 AND number = $2 FOR UPDATE";
    let Cbor::<StockTransfer>(mut merged) =
        tx.fetch_one(lock, params![copy.from.store, copy.number])?;

    let mut news = vec![(store, copy.clone().merge(&merged, partner))];
    if merged.merge(copy, store) {
        news.push((partner, true));
        tx.signal(partner, HqTopic::Stock)?;
    }

    let sql = "UPDATE stock_transfer SET is_open = $3, is_news = $4, document = $5
               WHERE store = $1 AND number = $2";
    let rows = news.into_iter().map(|(store, is_news)| {
        params![
            store,
            merged.number,
            merged.is_open(),
            is_news,
            Cbor(&merged)
        ]
    });
    tx.run_each(sql, rows)
}

impl HeadOffice {
    /// Handles a request from `store` about stock. Repeating a request is harmless.
    pub async fn handle_stock(
        &self,
        store: StoreId,
        request: HqStockRequest,
        now_ms: u64,
    ) -> Result<HqStockResponse> {
        let mut response = HqStockResponse::default();
        match request {
            HqStockRequest::Report(report) => {
                return self.report_stock(store, report, now_ms).await;
            }
            HqStockRequest::Stores => {
                response.stores = self.read(move |tx| other_stores(tx, store)).await?;
            }
            HqStockRequest::LookUp(item) => {
                response.levels = self
                    .read(move |tx| look_up(tx, store, &item, now_ms))
                    .await?;
            }
        }
        Ok(response)
    }

    async fn report_stock(
        &self,
        store: StoreId,
        report: HqStockReport,
        now_ms: u64,
    ) -> Result<HqStockResponse> {
        let rows = report.levels.len().max(report.days.len());
        if rows > HQ_STOCK_ROWS_MAX
            || report.transfers.len() > HQ_STOCK_TRANSFERS_MAX
            || report.orders.len() > HQ_STOCK_ORDERS_MAX
            || report
                .labels
                .as_ref()
                .is_some_and(|it| it.labels.len() > WaitingLabels::REPORTED_MAX)
        {
            bail!(Invalid, "the stock report has too many rows");
        }
        if rows == 0
            && report.transfers.is_empty()
            && report.orders.is_empty()
            && report.labels.is_none()
        {
            let (response, confirmed_ms) = self.read(move |tx| report_status(tx, store)).await?;
            let is_fresh = now_ms.saturating_sub(confirmed_ms) < CONFIRM_INTERVAL_MS;
            // Levels that head office may lack must not be confirmed.
            if (is_fresh && report.valid_closes.is_empty())
                || response.previous_token != report.token
            {
                return Ok(response);
            }
        }
        let transfers = report.transfers.clone();
        let response = self
            .write(move |tx| save_report(tx, store, &report, now_ms))
            .await?;

        self.introduce_transferred_items(store, &transfers, now_ms)
            .await?;
        Ok(response)
    }

    /// Returns the changes in the value of a store's stock on one day, or `None` if it has reported none.
    pub async fn stock_day(
        &self,
        store: StoreId,
        day: BusinessDay,
    ) -> Result<Option<StockDayTotals>> {
        self.read(move |tx| day_totals(tx, store, &day)).await
    }

    /// Returns the latest report of each store that has the shelf price guarantee.
    pub async fn waiting_labels(&self) -> Result<BTreeMap<StoreId, WaitingLabels>> {
        self.read(waiting_labels).await
    }

    /// Returns a page of the stores that stock an item, ordered by id.
    pub async fn stock_of_item(
        &self,
        item: String,
        region: Option<String>,
        (after, limit): (Option<StoreId>, usize),
        now_ms: u64,
    ) -> Result<Paged<StockInStore>> {
        let levels = self.read(move |tx| levels_of(tx, &items_named(tx, &item)?, now_ms));
        let region = region.filter(|it| !it.is_empty());

        let wanted = levels.await?.into_iter().filter(|(of, level)| {
            Some(level.store) > after && region.as_ref().is_none_or(|it| it == of)
        });
        let rows = wanted.map(|(_, level)| level).take(limit + 1).collect();
        Ok(Paged::from_rows(rows, limit, |last| last.store))
    }

    /// Returns a page of the open transfers, or of all transfers, ordered by number. A regional actor gets those
    /// from or to their own stores. Costs are omitted unless the actor may see them.
    pub async fn stock_transfers(
        &self,
        actor: admin::Actor,
        with_closed: bool,
        after: String,
        limit: usize,
    ) -> Result<Paged<StockTransfer>> {
        // Numbers are unique only for each store, but the sender's and the receiver's row have the same document.
        let sql = "SELECT document FROM stock_transfer t WHERE is_sender = 1 AND is_open >= $1 AND number > $2
                   AND ($4 = '' OR EXISTS (SELECT 1 FROM stock_transfer own JOIN store s ON s.store = own.store
                        WHERE s.region = $4 AND own.number = t.number AND own.document = t.document))
                   ORDER BY number LIMIT $3";
        let region = actor.region.clone().unwrap_or_default();
        let rows = self.read(move |tx| {
            tx.decode::<StockTransfer>(sql, params![!with_closed, after, limit + 1, region])
        });
        let mut rows = rows.await?;

        if !actor.may(admin::Permit::Costs) {
            let shipments = rows.iter_mut().flat_map(|it| &mut it.shipped);
            for line in shipments.flat_map(|it| &mut it.lines) {
                line.cost = None;
            }
        }
        Ok(Paged::from_rows(rows, limit, |last| last.number.clone()))
    }
}

/// Returns the items that an id, a number or a barcode means in any store. The chain's own item takes precedence.
fn items_named(tx: &Tx<'_>, text: &str) -> Result<Vec<ItemId>> {
    if tx.exists(
        "SELECT item FROM stock_level WHERE item = $1 LIMIT 1",
        params![text],
    )? {
        return Ok(vec![text.into()]);
    }

    let key = || params![text, RecordSection::Items];
    let is_chains = "SELECT id FROM published_write WHERE id = $1 AND section = $2 LIMIT 1";
    let meanings = "SELECT DISTINCT goods FROM store_record WHERE number = $1 AND section = $2 AND is_active = 1";
    if !tx.exists(is_chains, key())? && tx.fetch::<String>(meanings, key())?.len() > 1 {
        bail!(
            Conflict,
            "stores use {text} for different items: use a barcode, or the id in the address of the item's page"
        );
    }

    let sql = "SELECT DISTINCT id FROM store_record WHERE number = $1 AND section = $2";
    let mut ids = tx.query(sql, params![text, RecordSection::Items], ItemId)?;
    if let Ok(code) = ItemCode::parse(text)
        && code.is_universal()
    {
        for sql in [
            "SELECT item FROM published_code WHERE code = $1",
            "SELECT DISTINCT item FROM store_code WHERE code = $1",
        ] {
            ids.extend(tx.query(sql, params![code.key()], ItemId)?);
        }
    }
    ids.push(text.into());
    Ok(ids)
}
