//! The local API's customer endpoints. They require a signed-in employee, and each access is journaled.

use admin::Permit;
use api::{CustomerMatch, CustomerProfile, PurchaseSummary, request};
use axum::extract::{Path, Query};
use catalog::CustomerId;
use schemars::JsonSchema;
use serde::Deserialize;

use super::{Json, JsonResult, Route, Sender, Shared};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::get(
            "/v1/customers",
            "Searches for customers and returns up to 30, ordered by number.",
            search,
        ),
        Route::get(
            "/v1/customers/{number}",
            "Looks up a customer by loyalty card number. Merged customers are returned as one.",
            customer,
        ),
        Route::get_direct(
            "/v1/customers/{number}/receipts",
            Permit::View,
            "Returns a page of a customer's purchases, newest receipt first. The last page \
             has fewer receipts than `limit`.",
            receipts,
        ),
    ]
}

#[derive(Deserialize, JsonSchema)]
struct CustomerQuery {
    /// The text to search for. It can be a customer number, an email address, words from a name, or the last
    /// four or more digits of a phone number.
    search: String,
}

async fn search(
    lane: Sender,
    Query(query): Query<CustomerQuery>,
) -> JsonResult<Vec<CustomerMatch>> {
    Ok(Json(
        lane.ask(request::Customers { text: query.search }).await?,
    ))
}

async fn customer(lane: Sender, Path(number): Path<CustomerId>) -> JsonResult<CustomerProfile> {
    Ok(Json(
        *lane.ask(request::Customer { customer: number }).await?,
    ))
}

#[derive(Deserialize, JsonSchema)]
struct ReceiptsQuery {
    /// If set, the page starts after this receipt.
    after: Option<String>,
    /// The page size. The default and maximum is 100.
    limit: Option<usize>,
    /// Whether to fetch the latest 100 purchases in other stores from head office instead.
    #[serde(default)]
    other_stores: bool,
}

async fn receipts(
    lane: Shared,
    Path(number): Path<CustomerId>,
    Query(query): Query<ReceiptsQuery>,
) -> JsonResult<Vec<PurchaseSummary>> {
    let viewer = lane.access.require_permit(Permit::View)?;
    if query.other_stores {
        return Ok(Json(
            lane.customers.purchases_elsewhere(&viewer, &number).await?,
        ));
    }
    let page =
        lane.customers
            .customer_purchases(&viewer, &number, query.after.as_deref(), query.limit);
    Ok(Json(page.await?))
}
