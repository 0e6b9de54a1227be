//! The routes and background tasks for store health, completeness and alerts.

use std::time::Duration;

use admin::{Access, Actor, Permit};
use axum::Json;
use axum::extract::{Path, Query, State};
use axum::response::NoContent;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use hq::{
    AlertChannel, AlertDelivery, AlertDestination, ChainAlert, DayVerdict, DaysQuery,
    DestinationSummary, HeadOffice, HqError, Paged, StoreHealthSummary, StoreOutage,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    AppState, Caller, JsonResult, PageQuery, Problem, Routes, now_ms, parse_id, random_bytes,
};
use crate::alerts::{send_alert, validate, webhook_secret};

/// How often the outbox is polled. A webhook gets at most one message in this time.
const OUTBOX_INTERVAL: Duration = Duration::from_secs(1);

pub(crate) fn routes(routes: &mut Routes) {
    use Permit::Admin;
    let destination = "/v1/alert-destinations/{name}";
    routes.get(
        "/v1/store-health",
        Access::STORES,
        "List the state of each store and its lanes.",
        stores,
    );
    routes.get(
        "/v1/outages/{store}",
        Access::STORES,
        "List a store's past outages, newest first.",
        outages,
    );
    routes.get(
        "/v1/days",
        Access::STORES,
        "List the completeness of each store's days.",
        days,
    );
    routes.get(
        "/v1/alerts",
        Access::STORES,
        "List alerts, newest first.",
        alerts,
    );
    routes.get(
        "/v1/alert-destinations",
        Admin,
        "List where alerts are sent.",
        destinations,
    );
    routes.put(
        destination,
        Admin,
        "Create or replace a destination, and send it a test message.",
        save,
    );
    routes.delete(
        destination,
        Admin,
        "Remove a destination and its queued messages.",
        remove,
    );
    routes.every(
        "check alerts",
        hq::ALERT_CHECK_INTERVAL,
        |state| async move { state.hq.check_alerts(now_ms()).await },
    );
    routes.every("send alerts", OUTBOX_INTERVAL, |state| {
        drain_outbox(state.hq)
    });
}

/// Sends messages until none is in flight. A slow receiver does not delay the others.
async fn drain_outbox(hq: HeadOffice) -> Result<(), HqError> {
    let mut attempts = FuturesUnordered::new();
    loop {
        match hq.lease_deliveries(now_ms()).await {
            Ok(leased) => attempts.extend(leased.into_iter().map(|it| attempt(&hq, it))),
            Err(error) if attempts.is_empty() => return Err(error),
            Err(error) => tracing::warn!("failed to read the outbox: {error}"),
        }
        let all_done = async { while attempts.next().await.is_some() {} };
        if tokio::time::timeout(OUTBOX_INTERVAL, all_done)
            .await
            .is_ok()
        {
            return Ok(());
        }
    }
}

async fn attempt(hq: &HeadOffice, delivery: AlertDelivery) {
    let name = delivery.name.clone();
    let error = send_alert(&delivery, now_ms()).await.err();
    if let Some(error) = &error {
        tracing::warn!("failed to send a message to the alert destination {name}: {error}");
    }
    if let Err(error) = hq.finish_delivery(delivery, error, now_ms()).await {
        tracing::warn!("a message to the alert destination {name} may be sent again: {error}");
    }
}

async fn stores(
    caller: Caller,
    Query(page): Query<PageQuery>,
) -> JsonResult<Paged<StoreHealthSummary>> {
    let after = page.after.as_deref();
    let found = caller
        .hq
        .store_health(caller.region(), after, page.limit, now_ms());
    Ok(Json(found.await?))
}

async fn outages(
    caller: Caller,
    Path(store): Path<String>,
    Query(page): Query<PageQuery>,
) -> JsonResult<Paged<StoreOutage>> {
    let store = parse_id(&store)?;
    let after = page.after.as_deref();
    caller.require_store(store).await?;
    Ok(Json(
        caller.hq.store_outages(store, after, page.limit).await?,
    ))
}

async fn days(caller: Caller, Query(query): Query<DaysQuery>) -> JsonResult<Paged<DayVerdict>> {
    Ok(Json(
        caller
            .hq
            .day_verdicts(caller.region(), query, now_ms())
            .await?,
    ))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct AlertsQuery {
    /// Whether to include alerts that have ended.
    #[serde(default)]
    all: bool,
    /// The `next` value of the previous page.
    after: Option<String>,
    limit: Option<usize>,
}

async fn alerts(caller: Caller, Query(query): Query<AlertsQuery>) -> JsonResult<Paged<ChainAlert>> {
    let after = query.after.as_deref();
    let found = caller
        .hq
        .alerts(caller.region(), query.all, after, query.limit);
    Ok(Json(found.await?))
}

async fn destinations(
    State(state): State<AppState>,
    Query(page): Query<PageQuery>,
) -> JsonResult<Paged<DestinationSummary>> {
    let after = page.after.as_deref();
    Ok(Json(state.hq.alert_destinations(after, page.limit).await?))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct DestinationRequest {
    channel: AlertChannel,
    /// Limits the alerts to one region.
    region: Option<String>,
    /// The password for a mail server. It must be given again whenever the destination is saved.
    password: Option<String>,
}

#[derive(Serialize, JsonSchema)]
struct SavedDestination {
    /// A webhook's new signing secret. It is not shown again.
    secret: Option<String>,
}

async fn save(
    caller: Caller,
    Path(name): Path<String>,
    Json(request): Json<DestinationRequest>,
) -> JsonResult<SavedDestination> {
    let settings = AlertDestination {
        channel: request.channel,
        region: request.region,
    };
    let secret =
        save_destination(&caller.hq, &caller.actor, &name, settings, request.password).await?;
    Ok(Json(SavedDestination { secret }))
}

pub(super) async fn save_destination(
    hq: &HeadOffice,
    actor: &Actor,
    name: &str,
    settings: AlertDestination,
    password: Option<String>,
) -> Result<Option<String>, Problem> {
    validate(&settings.channel, password.is_some())
        .map_err(|reason| Problem::bad_request(format!("nothing was saved: {reason}")))?;
    let secret = match settings.channel {
        AlertChannel::Webhook { .. } => Some(webhook_secret(random_bytes()?)),
        AlertChannel::Email { .. } => None,
    };
    let stored = secret.clone().or(password).unwrap_or_default();
    hq.save_alert_destination(actor, name, settings, stored, now_ms())
        .await?;
    Ok(secret)
}

async fn remove(caller: Caller, Path(name): Path<String>) -> Result<NoContent, Problem> {
    caller
        .hq
        .remove_alert_destination(&caller.actor, &name, now_ms())
        .await?;
    Ok(NoContent)
}
