//! The webhook at which Adyen reports the results of card payments.

use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::NoContent;

use super::{AppState, Problem, Routes, now_ms};
use crate::AdyenWebhook;

/// A merchant can have Adyen add many fields to each event.
const WEBHOOK_BYTES_MAX: usize = 64 * 1024;
const EXPIRY_INTERVAL: Duration = Duration::from_secs(3600);

pub(crate) fn routes(routes: &mut Routes) {
    routes.post_without_token(
        "/v1/webhooks/adyen",
        WEBHOOK_BYTES_MAX,
        "Take a standard webhook that Adyen has signed, for the results of offline card payments.",
        receive,
    );
    routes.every("expire card results", EXPIRY_INTERVAL, |state| async move {
        state.hq.expire_card_results(now_ms()).await
    });
}

/// Responds only once the results are on disk, because Adyen repeats a webhook only until it is accepted.
async fn receive(
    State(state): State<AppState>,
    Json(webhook): Json<AdyenWebhook>,
) -> Result<NoContent, Problem> {
    let Some(results) = state.adyen_keys.and_then(|keys| keys.verify(webhook)) else {
        let message = "The webhook's signature is not valid. Start head office with --adyen-key, and \
                       give it this webhook's HMAC key.";
        return Err(Problem::new(StatusCode::UNAUTHORIZED, message));
    };

    state.hq.record_card_results(results, now_ms()).await?;
    Ok(NoContent)
}
