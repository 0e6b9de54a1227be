//! The local API's endpoints for prices and gift card balances.

use api::QueryReply;
use axum::extract::Path;
use axum::http::StatusCode;
use lane::QueryCaller::Register;
use model::{PriceCheck, PromotionVerdict};
use money::Money;
use schemars::JsonSchema;
use serde::Serialize;

use super::{ApiError, Json, JsonResult, Route, Shared};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::get(
            "/v1/prices/{code}",
            "Returns the current unit price at this lane for any scannable code. This does \
             not change the sale, and nobody needs to be signed in. If a sale is open, its \
             prices, promotions and customer apply.",
            price,
        ),
        Route::get(
            "/v1/why",
            "Explains why each promotion that matches the open sale's lines was or was not \
             applied.",
            why,
        ),
        Route::get(
            "/v1/gift-cards/{number}",
            "Returns a gift card's balance, as far as this lane knows.",
            gift_card,
        ),
    ]
}

async fn price(lane: Shared, Path(code): Path<String>) -> JsonResult<PriceCheck> {
    ask!(lane, Register, api::Query::Price { code }, QueryReply::Price(it) => Ok(Json(*it)))
}

async fn why(lane: Shared) -> JsonResult<Vec<ExplainedVerdict>> {
    let verdicts =
        ask!(lane, Register, api::Query::ExplainPrice, QueryReply::ExplainPrice(all) => all);
    let explained = verdicts.into_iter().map(|verdict| ExplainedVerdict {
        explanation: verdict.why.to_string(),
        verdict,
    });
    Ok(Json(explained.collect()))
}

/// A promotion verdict with a human-readable explanation.
#[derive(Serialize, JsonSchema)]
struct ExplainedVerdict {
    #[serde(flatten)]
    verdict: PromotionVerdict,
    explanation: String,
}

async fn gift_card(lane: Shared, Path(number): Path<String>) -> JsonResult<GiftCard> {
    match lane.checkout.gift_card_balance(&number).await {
        Err(problem) if problem.is_unknown_gift_card() => {
            Err(ApiError(StatusCode::NOT_FOUND, problem))
        }
        balance => Ok(Json(GiftCard {
            number,
            balance: balance?,
        })),
    }
}

/// A gift card and its balance.
#[derive(Serialize, JsonSchema)]
struct GiftCard {
    number: String,
    balance: Money,
}
