//! Routes for bookkeeping: each store's books and liabilities, and the settlement between stores.

use admin::Permit;
use axum::Json;
use axum::extract::{Query, State};
use hq::{StoreLiabilities, StoreSettlement};
use ledger::{StoreBooks, StoreId};
use model::BusinessDay;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{AppState, Caller, Problem, Routes};

pub(crate) fn routes(routes: &mut Routes) {
    let summary = "Returns the net postings of a store's business days.";
    routes.get("/v1/books", Permit::Costs, summary, books);
    let summary = "Returns the gift cards, store credit, points and deposits that a store owes.";
    routes.get("/v1/liabilities", Permit::Costs, summary, liabilities);
    let summary =
        "Returns the gift card balances and points that each pair of stores has exchanged.";
    routes.get("/v1/settlement", Permit::Costs, summary, settlement);
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct BooksQuery {
    store: StoreId,
    /// The first business day to include.
    from: Option<BusinessDay>,
    /// The last business day to include.
    to: Option<BusinessDay>,
}

async fn books(
    State(state): State<AppState>,
    caller: Caller,
    Query(query): Query<BooksQuery>,
) -> Result<Json<StoreBooks>, Problem> {
    caller.require_store(&state, query.store).await?;
    let books = state.hq.books(query.store, query.from, query.to);
    Ok(Json(books.await?))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct LiabilitiesQuery {
    store: StoreId,
    /// The last business day to include.
    to: Option<BusinessDay>,
}

async fn liabilities(
    State(state): State<AppState>,
    caller: Caller,
    Query(query): Query<LiabilitiesQuery>,
) -> Result<Json<StoreLiabilities>, Problem> {
    caller.require_store(&state, query.store).await?;
    Ok(Json(state.hq.liabilities(query.store, query.to).await?))
}

#[derive(Serialize, JsonSchema)]
struct ChainSettlement {
    /// Whether every amount that a store has received is also in the sender's journal.
    is_balanced: bool,
    pairs: Vec<StoreSettlement>,
}

async fn settlement(
    State(state): State<AppState>,
    caller: Caller,
) -> Result<Json<ChainSettlement>, Problem> {
    caller.require_chain()?;
    let pairs = state.hq.settlements().await?;
    let is_balanced = pairs.iter().all(|pair| pair.unmatched == 0);
    Ok(Json(ChainSettlement { is_balanced, pairs }))
}
