//! The local API's endpoints for prices and gift card balances.

use api::request;
use axum::extract::Path;
use axum::http::StatusCode;
use model::{PriceCheck, PromotionVerdict};
use money::Money;
use schemars::JsonSchema;
use serde::Serialize;

use super::{ApiError, Json, JsonResult, Route, Sender};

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

async fn price(lane: Sender, Path(code): Path<String>) -> JsonResult<PriceCheck> {
    Ok(Json(*lane.ask(request::Price { code }).await?))
}

async fn why(lane: Sender) -> JsonResult<Vec<ExplainedVerdict>> {
    let verdicts = lane.ask(request::ExplainPrice {}).await?;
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

async fn gift_card(lane: Sender, Path(number): Path<String>) -> JsonResult<GiftCard> {
    match lane
        .ask(request::GiftCard {
            number: number.clone(),
        })
        .await
    {
        Err(problem) if problem.is_unknown_gift_card() => {
            Err(ApiError(StatusCode::NOT_FOUND, Box::new(problem)))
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
