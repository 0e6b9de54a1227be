//! The local API's stock endpoints.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::{Path, Query, State};
use catalog::{Item, ItemId, Reference};
use i18n::missing;
use money::Unit;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{ApiError, Route, Shared, find_item, not_found, unavailable};

/// The maximum number of rows in one response.
const ROWS_MAX: usize = 1000;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::get(
            "/v1/stock",
            "Returns a page of stock levels for all items whose stock has ever changed, \
             ordered by item number. The last page has fewer rows than `limit`.",
            stock,
        ),
        Route::get(
            "/v1/stock/{code}",
            "Returns an item's stock level by GTIN, PLU, store code or item number.",
            stock_of,
        ),
    ]
}

/// An item's stock level, as far as this lane knows.
#[derive(Serialize, JsonSchema)]
struct StockRow {
    item: ItemId,
    /// Empty if the item is no longer in the catalog.
    description: String,
    unit: Option<Unit>,
    /// The stock in thousandths of the unit. It is negative if more was sold than received, and null if the
    /// item has had no stock movements.
    stock_milli: Option<i64>,
    /// For items tracked by lot, the stock of each lot in thousandths.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    lots: BTreeMap<String, i64>,
}

impl StockRow {
    fn new(item: Option<Item>, id: ItemId, stock_milli: Option<i64>) -> StockRow {
        StockRow {
            item: id,
            unit: item.as_ref().map(|item| item.sold_by),
            description: item.map_or(String::new(), |item| item.description),
            stock_milli,
            lots: BTreeMap::new(),
        }
    }
}

async fn stock_of(
    State(local): Shared,
    Path(code): Path<String>,
) -> Result<Json<StockRow>, ApiError> {
    let item = find_item(&local, &code)?;
    let item = item.ok_or_else(|| not_found(&local, missing::ITEM))?;
    let known = local.lane.query(|queries| {
        let store = &queries.store;
        Ok((
            store.tracked_stock_milli(&item.id)?,
            store.lots(&item.id, ROWS_MAX)?,
        ))
    });
    let (stock, lots) = known.map_err(unavailable)?;
    let id = item.id.clone();
    Ok(Json(StockRow {
        lots,
        ..StockRow::new(Some(item), id, stock)
    }))
}

#[derive(Deserialize, JsonSchema)]
struct StockQuery {
    /// If set, the page starts after this item.
    after: Option<ItemId>,
    /// The page size. The default and maximum is 1000.
    limit: Option<usize>,
}

async fn stock(
    State(local): Shared,
    Query(query): Query<StockQuery>,
) -> Result<Json<Vec<StockRow>>, ApiError> {
    let limit = query.limit.unwrap_or(ROWS_MAX).clamp(1, ROWS_MAX);
    let rows = local.lane.query(|queries| {
        let store = &queries.store;
        let page = store.stock_after(query.after.as_ref(), limit)?;
        let rows = page.into_iter().map(|(id, milli)| {
            let item = store.item(&id);
            StockRow::new(item, id, Some(milli))
        });
        Ok(rows.collect::<Vec<StockRow>>())
    });
    Ok(Json(rows.map_err(unavailable)?))
}
