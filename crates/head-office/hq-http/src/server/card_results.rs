//! The webhook at which a card provider reports the results of card payments.

use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::NoContent;

use super::limits::Admission;
use super::{AppState, Problem, Routes, now_ms};

/// A merchant can have the provider add many fields to each event.
const WEBHOOK_BYTES_MAX: usize = 64 * 1024;
const EXPIRY_INTERVAL: Duration = Duration::from_secs(3600);

pub(crate) fn routes(routes: &mut Routes) {
    for webhook in card_providers::webhooks() {
        let summary = "Take a webhook that the card provider has signed, for the results of offline card payments.";
        routes.post_without_token(webhook.path, WEBHOOK_BYTES_MAX, summary, receive);
    }
    routes.every("expire card results", EXPIRY_INTERVAL, |state| async move {
        state.hq.expire_card_results(now_ms()).await
    });
}

/// Responds only once the results are on disk, because a provider repeats a webhook only until it is accepted.
async fn receive(
    State(state): State<AppState>,
    admission: Admission,
    Json(webhook): Json<serde_json::Value>,
) -> Result<NoContent, Problem> {
    let Some(results) = state.card_webhook.and_then(|verify| verify(webhook)) else {
        let message = "The webhook's signature is not valid. Start head office with --webhook-key, and \
                       give it this webhook's HMAC key.";
        return Err(Problem::new(StatusCode::UNAUTHORIZED, message));
    };

    let _turn = admission.turn().await;
    state.hq.record_card_results(results, now_ms()).await?;
    Ok(NoContent)
}
