//! The part of the local API about what goods cost and what gift cards hold.

use axum::Json;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use money::Money;
use sale::{PriceCheck, PromotionVerdict, Refusal};
use schemars::JsonSchema;
use serde::Serialize;

use super::{Failure, Route, Shared, refused, unavailable};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::get(
            "/v1/prices/{code}",
            "Answers what one of what a code stands for costs now at this lane. It can be any \
             code that can be scanned. No sale is changed, and nobody has to be signed in. If a \
             sale is open, its prices and promotions apply, and its customer.",
            price,
        ),
        Route::get(
            "/v1/why",
            "Says of each promotion that the lines of the open sale are about why it is given, or \
             is not.",
            why,
        ),
        Route::get(
            "/v1/gift-cards/{number}",
            "Answers what a gift card holds, as far as this lane knows.",
            gift_card,
        ),
    ]
}

async fn price(
    State(local): Shared,
    Path(code): Path<String>,
) -> Result<Json<PriceCheck>, Failure> {
    match local.lane.price_check(&code).map_err(unavailable)? {
        Ok(check) => Ok(Json(check)),
        Err(refusal) => Err(refused(&local, StatusCode::CONFLICT, refusal)),
    }
}

async fn why(State(local): Shared) -> Result<Json<Vec<WhyRow>>, Failure> {
    match local.lane.why().map_err(unavailable)? {
        Some(verdicts) => Ok(Json(verdicts.into_iter().map(WhyRow::of).collect())),
        None => Err(refused(&local, StatusCode::CONFLICT, Refusal::NoSale)),
    }
}

/// A verdict, and the same in words.
#[derive(Serialize, JsonSchema)]
struct WhyRow {
    #[serde(flatten)]
    verdict: PromotionVerdict,
    words: String,
}

impl WhyRow {
    fn of(verdict: PromotionVerdict) -> WhyRow {
        let words = verdict.why.to_string();
        WhyRow { verdict, words }
    }
}

async fn gift_card(
    State(local): Shared,
    Path(number): Path<String>,
) -> Result<Json<GiftCard>, Failure> {
    match local
        .lane
        .gift_card_balance(&number)
        .await
        .map_err(super::failure)?
    {
        Some(holds) => Ok(Json(GiftCard { number, holds })),
        None => {
            let refusal = Refusal::UnknownGiftCard { number };
            Err(refused(&local, StatusCode::NOT_FOUND, refusal))
        }
    }
}

/// A gift card and what it holds.
#[derive(Serialize, JsonSchema)]
struct GiftCard {
    number: String,
    holds: Money,
}
