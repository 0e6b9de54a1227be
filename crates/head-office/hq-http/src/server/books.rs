//! Routes for bookkeeping: each store's books and liabilities, and the settlement between stores.

use admin::{Access, Permit, Reach};
use axum::Json;
use axum::extract::Query;
use hq::{StoreLiabilities, StoreSettlement};
use ledger::{StoreBooks, StoreId};
use model::BusinessDay;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Caller, JsonResult, Routes};

pub(crate) fn routes(routes: &mut Routes) {
    routes.get(
        "/v1/books",
        Access::BOOKS,
        "Returns the net postings of a store's business days.",
        books,
    );
    routes.get(
        "/v1/liabilities",
        Access::BOOKS,
        "Returns the gift cards, store credit, points and deposits that a store owes.",
        liabilities,
    );
    routes.get(
        "/v1/settlement",
        Access(Permit::Costs, Reach::Chain),
        "Returns the gift card balances and points that each pair of stores has exchanged.",
        settlement,
    );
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

async fn books(caller: Caller, Query(query): Query<BooksQuery>) -> JsonResult<StoreBooks> {
    caller.require_store(query.store).await?;
    let books = caller.hq.books(query.store, query.from, query.to);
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
    caller: Caller,
    Query(query): Query<LiabilitiesQuery>,
) -> JsonResult<StoreLiabilities> {
    caller.require_store(query.store).await?;
    Ok(Json(caller.hq.liabilities(query.store, query.to).await?))
}

#[derive(Serialize, JsonSchema)]
struct ChainSettlement {
    /// Whether every amount that a store has received is also in the sender's journal.
    is_balanced: bool,
    pairs: Vec<StoreSettlement>,
}

async fn settlement(caller: Caller) -> JsonResult<ChainSettlement> {
    let pairs = caller.hq.settlements().await?;
    let is_balanced = pairs.iter().all(|pair| pair.unmatched == 0);
    Ok(Json(ChainSettlement { is_balanced, pairs }))
}
