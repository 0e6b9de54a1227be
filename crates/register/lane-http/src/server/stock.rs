//! The local API's stock endpoints.

use std::collections::BTreeMap;

use admin::Permit;
use api::{StockList, StockListKind, request};
use axum::extract::{Path, Query};
use catalog::{ItemId, Permission, Reference};
use ledger::{StockLevel, StoreView};
use model::{BusinessDay, StockDayTotals};
use money::{Unit, UnitCost};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Json, JsonResult, Route, Sender, Shared, find_item};

/// The maximum number of rows in one response.
const ROWS_MAX: usize = 1000;
const SEE_COSTS: Permit = Permit::Selling(Permission::ReceiveStock);

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::get_direct(
            "/v1/stock",
            Permit::Public,
            "Returns a page of stock levels for all items whose stock has ever changed, \
             ordered by item number. The last page has fewer rows than `limit`.",
            stock,
        ),
        Route::get_direct(
            "/v1/stock/{code}",
            Permit::Public,
            "Returns an item's stock level and latest count by GTIN, PLU, store code or item number.",
            stock_of,
        ),
        Route::get(
            "/v1/stock-lists/{list}",
            "Returns up to 500 rows of a list. `transfers` has the chain's other stores and the open \
             transfers, `recounts` the items to count again, and `low` the items that are running low.",
            stock_list,
        ),
        Route::get_direct(
            "/v1/stock-days/{day}",
            SEE_COSTS,
            "Returns a business day's cost of sales, shrinkage and other changes in the value of \
             stock. Needs an employee who may receive stock.",
            stock_day,
        ),
    ]
}

/// An item's stock level, as far as this lane knows. Quantities are in thousandths of the unit.
#[derive(Serialize, JsonSchema)]
struct StockRow {
    item: ItemId,
    /// Empty if the item is no longer in the catalog.
    description: String,
    unit: Option<Unit>,
    /// It is negative if more was sold than received, and null until the item is received or counted.
    stock_milli: Option<i64>,
    /// The level at which the item is running low.
    #[serde(skip_serializing_if = "Option::is_none")]
    min_stock_milli: Option<i64>,
    /// The moving average cost. It is omitted if it is unknown, or if the employee may not receive stock.
    #[serde(skip_serializing_if = "Option::is_none")]
    cost: Option<UnitCost>,
    /// For items tracked by lot, the stock of each lot.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    lots: BTreeMap<String, i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    latest_count: Option<LatestCount>,
}

#[derive(Serialize, JsonSchema)]
struct LatestCount {
    day: BusinessDay,
    counted_milli: i64,
    /// The counted quantity less the expected one. It is null for the count that opened the stock.
    variance_milli: Option<i64>,
    needs_recount: bool,
}

impl StockRow {
    fn new(
        store: &StoreView<'_>,
        id: ItemId,
        level: Option<StockLevel>,
        with_cost: bool,
    ) -> StockRow {
        let item = store.item(&id);
        StockRow {
            item: id,
            unit: item.as_ref().map(|item| item.sold_by),
            min_stock_milli: item.as_ref().and_then(|item| item.selling.min_stock_milli),
            description: item.map_or(String::new(), |item| item.description),
            stock_milli: level.as_ref().and_then(|level| level.milli),
            cost: if with_cost {
                level.and_then(|level| level.stock.average())
            } else {
                None
            },
            lots: BTreeMap::new(),
            latest_count: None,
        }
    }
}

async fn stock_of(lane: Shared, Path(code): Path<String>) -> JsonResult<StockRow> {
    let item = find_item(&lane, &code)?.id;
    let with_cost = lane.access.require_permit(SEE_COSTS).is_ok();
    let row = lane.store.query(|queries| {
        let store = &queries.store;
        Ok(StockRow {
            lots: store.lots(&item, ROWS_MAX)?,
            latest_count: store.latest_count(&item, None)?.map(|count| LatestCount {
                day: count.day,
                counted_milli: count.counted_milli,
                variance_milli: count.variance_milli,
                needs_recount: count.needs_recount,
            }),
            ..StockRow::new(store, item.clone(), store.stock_level(&item)?, with_cost)
        })
    })?;
    Ok(Json(row))
}

#[derive(Deserialize, JsonSchema)]
struct StockQuery {
    /// If set, the page starts after this item.
    after: Option<ItemId>,
    /// The page size. The default and maximum is 1000.
    limit: Option<usize>,
}

async fn stock(lane: Shared, Query(query): Query<StockQuery>) -> JsonResult<Vec<StockRow>> {
    let limit = query.limit.unwrap_or(ROWS_MAX).clamp(1, ROWS_MAX);
    let with_cost = lane.access.require_permit(SEE_COSTS).is_ok();
    let rows = lane.store.query(|queries| {
        let store = &queries.store;
        let records: &dyn catalog::Reference = store;
        let after = query.after.as_ref().map(|id| {
            records
                .item(id)
                .map_or_else(|| records.item_id(&id.0), |it| it.id)
        });
        let page = store.stock_after(after.as_ref(), limit)?.into_iter();
        let rows = page.map(|(id, level)| StockRow::new(store, id, Some(level), with_cost));
        Ok(rows.collect())
    })?;
    Ok(Json(rows))
}

async fn stock_list(lane: Sender, Path(list): Path<StockListKind>) -> JsonResult<StockList> {
    Ok(Json(lane.ask(request::StockList { list }).await?))
}

#[derive(Serialize, JsonSchema)]
struct StockDayReport {
    #[serde(flatten)]
    changes: StockDayTotals,
    /// The value of all stock at the end of the day, at cost and in minor units.
    inventory_value: i64,
}

async fn stock_day(lane: Shared, Path(day): Path<BusinessDay>) -> JsonResult<StockDayReport> {
    let report = lane.store.query(|queries| {
        Ok(StockDayReport {
            changes: queries.store.stock_day(&day)?,
            inventory_value: queries.store.inventory_value_minor(&day)?,
        })
    })?;
    Ok(Json(report))
}
