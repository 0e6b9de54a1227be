//! The part of the local API about customers. It needs someone signed in, and the journal says who looked.

use api::{CustomerFound, CustomerKnown, PurchaseSummary};
use axum::Json;
use axum::extract::{Path, Query, State};
use catalog::CustomerId;
use i18n::missing;
use schemars::JsonSchema;
use serde::Deserialize;

use super::{Failure, Route, Shared, failure, not_found, unavailable};

/// The most receipts of one answer.
const RECEIPTS_MAX: usize = 100;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::get(
            "/v1/customers",
            "Finds customers, 30 at most, in the order of their numbers.",
            search,
        ),
        Route::get(
            "/v1/customers/{number}",
            "Looks up a customer by the number on the loyalty card. Two customers who were merged \
             are one.",
            customer,
        ),
        Route::get(
            "/v1/customers/{number}/receipts",
            "Answers a page of what a customer bought, the newest receipt first. The last page \
             has fewer receipts than `limit`.",
            receipts,
        ),
    ]
}

#[derive(Deserialize, JsonSchema)]
struct CustomerQuery {
    /// A customer's number, the last digits of a telephone number, at least four, an e-mail address, or words of a
    /// name.
    search: String,
}

async fn search(
    State(local): Shared,
    Query(query): Query<CustomerQuery>,
) -> Result<Json<Vec<CustomerFound>>, Failure> {
    local
        .lane
        .find_customers(&query.search)
        .await
        .map(Json)
        .map_err(failure)
}

async fn customer(
    State(local): Shared,
    Path(number): Path<CustomerId>,
) -> Result<Json<CustomerKnown>, Failure> {
    local
        .lane
        .viewing(vec![number.clone()])
        .await
        .map_err(failure)?;
    match local.lane.customer(&number).map_err(unavailable)? {
        Some(known) => Ok(Json(known)),
        None => Err(not_found(&local, missing::CUSTOMER)),
    }
}

#[derive(Deserialize, JsonSchema)]
struct ReceiptsQuery {
    /// The receipt after which the page begins.
    after: Option<String>,
    /// 100 at most, which is also the default.
    limit: Option<usize>,
}

async fn receipts(
    State(local): Shared,
    Path(number): Path<CustomerId>,
    Query(query): Query<ReceiptsQuery>,
) -> Result<Json<Vec<PurchaseSummary>>, Failure> {
    local
        .lane
        .viewing(vec![number.clone()])
        .await
        .map_err(failure)?;
    let limit = query.limit.unwrap_or(RECEIPTS_MAX).clamp(1, RECEIPTS_MAX);
    let page = local.lane.query(|queries| {
        queries
            .store
            .receipts_of(&number, query.after.as_deref(), limit)
    });
    let page = page.map_err(unavailable)?;
    let page = page.ok_or_else(|| not_found(&local, missing::CUSTOMER))?;
    let page = page.into_iter().map(PurchaseSummary::from);
    Ok(Json(page.collect()))
}
