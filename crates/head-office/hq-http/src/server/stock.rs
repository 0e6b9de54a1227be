//! Routes for stock levels, transfers, allocation, purchase orders and the photos of items.

use admin::Access;
use axum::Json;
use axum::extract::{Path, Query};
use axum::routing::post;
use hq::{AllocationRequest, Paged, PurchaseOrderRequest, page_limit};
use model::{PurchaseOrder, StockDayTotals, StockInStore, StockTransfer};
use schemars::JsonSchema;
use serde::Deserialize;
use wire::HqStockResponse;

use super::{
    Caller, Cbor, CborResult, JsonResult, PageQuery, Routes, SignedRequest, decode_cbor, now_ms,
    parse_id,
};

/// An order can have a thousand lines.
const ORDERS_PER_PAGE_MAX: usize = 50;

pub(crate) fn routes(routes: &mut Routes) {
    routes.lane("/v1/stores/{store}/stock", post(exchange));
    routes.lane("/v1/stores/{store}/photos", post(exchange_photos));
    routes.get(
        "/v1/stock/{item}",
        Access::STOCK,
        "List an item's stock in each store, with the age of each number.",
        levels,
    );
    routes.get(
        "/v1/stock-days/{store}/{day}",
        Access::BOOKS,
        "Get a store's cost of sales, shrinkage and other changes in the value of its stock on one day.",
        stock_day,
    );
    routes.get(
        "/v1/stock-transfers",
        Access::STOCK,
        "List the transfers that are requested or in transit.",
        transfers,
    );
    routes.get(
        "/v1/stores/{store}/purchase-orders",
        Access::BOOKS,
        "List a store's purchase orders, with what has arrived for each.",
        purchase_orders,
    );
    routes.post(
        "/v1/stores/{store}/purchase-orders",
        Access::ORDERING,
        "Place a purchase order for a store, which then receives its deliveries.",
        place_order,
    );
    routes.post(
        "/v1/allocations",
        Access::ALLOCATION,
        "Divide a warehouse's stock among stores by sales rate, and request the transfers.",
        allocate,
    );
}

async fn exchange(signed: SignedRequest) -> CborResult<HqStockResponse> {
    let request = decode_cbor(&signed.body)?;
    Ok(Cbor(
        signed
            .hq
            .handle_stock(signed.store, request, now_ms())
            .await?,
    ))
}

async fn exchange_photos(signed: SignedRequest) -> CborResult<wire::HqPhotoResponse> {
    let request = decode_cbor(&signed.body)?;
    Ok(Cbor(signed.hq.exchange_photos(request).await?))
}

async fn levels(
    caller: Caller,
    Path(item): Path<String>,
    Query(page): Query<PageQuery>,
) -> JsonResult<Paged<StockInStore>> {
    let after = page.after.as_deref().map(parse_id).transpose()?;
    let page = (after, page_limit(page.limit));
    let levels = caller
        .hq
        .stock_of_item(item, caller.region(), page, now_ms());
    Ok(Json(levels.await?))
}

async fn stock_day(
    caller: Caller,
    Path((store, day)): Path<(String, model::BusinessDay)>,
) -> JsonResult<Option<StockDayTotals>> {
    let store = parse_id(&store)?;
    caller.require_store(store).await?;
    Ok(Json(caller.hq.stock_day(store, day).await?))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct TransfersQuery {
    /// Whether to include the transfers that were received or declined.
    #[serde(default)]
    all: bool,
    /// The value of `next` from the previous page.
    #[serde(default)]
    after: String,
    limit: Option<usize>,
}

async fn transfers(
    caller: Caller,
    Query(query): Query<TransfersQuery>,
) -> JsonResult<Paged<StockTransfer>> {
    let limit = page_limit(query.limit);
    let page = caller
        .hq
        .stock_transfers(caller.actor, query.all, query.after, limit);
    Ok(Json(page.await?))
}

async fn purchase_orders(
    caller: Caller,
    Path(store): Path<String>,
    Query(page): Query<PageQuery>,
) -> JsonResult<Paged<PurchaseOrder>> {
    let store = parse_id(&store)?;
    caller.require_store(store).await?;
    let limit = page_limit(page.limit).min(ORDERS_PER_PAGE_MAX);
    Ok(Json(
        caller
            .hq
            .purchase_orders(store, page.after.unwrap_or_default(), limit)
            .await?,
    ))
}

async fn place_order(
    caller: Caller,
    Path(store): Path<String>,
    Json(request): Json<PurchaseOrderRequest>,
) -> JsonResult<PurchaseOrder> {
    let store = parse_id(&store)?;
    caller.require_store(store).await?;
    Ok(Json(
        caller
            .hq
            .place_purchase_order(store, request, &caller.actor, now_ms())
            .await?,
    ))
}

async fn allocate(
    caller: Caller,
    Json(request): Json<AllocationRequest>,
) -> JsonResult<Vec<StockTransfer>> {
    Ok(Json(
        caller
            .hq
            .allocate_stock(request, &caller.actor, now_ms())
            .await?,
    ))
}
