//! `/metrics`, `/healthz` and `/readyz`. Each describes one process.

use std::time::{Duration, Instant};

use admin::Permit;
use axum::Json;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::http::header::CONTENT_TYPE;
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::registry::Registry;
use serde_json::{Value, json};

use super::limits::Admission;
use super::{AppState, JsonResult, Problem, Routes};

const READY_TIMEOUT: Duration = Duration::from_secs(2);

type Labels<const N: usize> = [(&'static str, String); N];

/// A response extension that names the route which produced it.
#[derive(Clone, Copy)]
pub(super) struct RoutePattern(pub &'static str);

pub(crate) struct Metrics {
    pub entries: Counter,
    pub connections: Gauge,
    pub evictions: Counter,
    pub body_bytes: Gauge,
    requests: Family<Labels<2>, Counter>,
    durations: Family<Labels<1>, Histogram>,
    registry: Registry,
}

impl Metrics {
    pub fn new() -> Metrics {
        let mut metrics = Metrics {
            entries: Counter::default(),
            connections: Gauge::default(),
            evictions: Counter::default(),
            body_bytes: Gauge::default(),
            requests: Family::default(),
            durations: Family::new_with_constructor(|| {
                Histogram::new(exponential_buckets(0.001, 4.0, 9))
            }),
            registry: Registry::with_prefix("lanemesh_hq"),
        };
        let registry = &mut metrics.registry;
        registry.register(
            "entries",
            "Journal entries received from stores",
            metrics.entries.clone(),
        );
        registry.register(
            "connections",
            "Open connections",
            metrics.connections.clone(),
        );
        registry.register(
            "evictions",
            "Connections closed to make room for new ones",
            metrics.evictions.clone(),
        );
        registry.register(
            "body_bytes",
            "Memory for large request bodies and unsent responses",
            metrics.body_bytes.clone(),
        );
        registry.register("requests", "Requests answered", metrics.requests.clone());
        registry.register(
            "request_duration_seconds",
            "Time to answer a request, including the wait of a long poll",
            metrics.durations.clone(),
        );
        metrics
    }
}

pub(crate) fn routes(routes: &mut Routes) {
    routes.get(
        "/metrics",
        Permit::Metrics,
        "Returns this process's metrics in the OpenMetrics text format.",
        metrics,
    );
    routes.unguarded("/healthz", get(async || Json(json!({ "ok": true }))));
    routes.unguarded("/readyz", get(ready));
}

/// Counts and times a request. The label is the route's pattern, so clients cannot create new series.
pub(super) async fn observe(
    State(state): State<AppState>,
    request: Request,
    next: Next,
) -> Response {
    let started = Instant::now();
    let response = next.run(request).await;
    let route = response.extensions().get::<RoutePattern>();
    let route = ("route", route.map_or("other", |route| route.0).to_owned());
    let status = ("status", response.status().as_str().to_owned());
    let metrics = &state.metrics;
    let seconds = started.elapsed().as_secs_f64();
    metrics
        .requests
        .get_or_create(&[route.clone(), status])
        .inc();
    metrics.durations.get_or_create(&[route]).observe(seconds);
    response
}

async fn metrics(State(state): State<AppState>) -> Result<Response, Problem> {
    let mut text = String::new();
    prometheus_client::encoding::text::encode(&mut text, &state.metrics.registry)
        .map_err(Problem::internal)?;
    let content_type = "application/openmetrics-text; version=1.0.0; charset=utf-8";
    Ok(([(CONTENT_TYPE, content_type)], text).into_response())
}

async fn ready(State(state): State<AppState>, admission: Admission) -> JsonResult<Value> {
    let check = async {
        let _turn = admission.turn().await;
        state.hq.check_database().await
    };

    match tokio::time::timeout(READY_TIMEOUT, check).await {
        Ok(Ok(())) => Ok(Json(json!({ "ok": true }))),
        _ => Err(Problem::new(
            StatusCode::SERVICE_UNAVAILABLE,
            "Head office cannot reach its database: see its log for the reason.",
        )),
    }
}
