//! Runs the scripted customers of a scenario.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep_until};

use crate::checks::Check;
use crate::customers::Visit;
use crate::random::SimRng;
use crate::scenario::ScriptedAction;
use crate::store::Store;

/// How early scripted customers join the queue, so that the cashier can finish the previous sale in time.
const QUEUE_AHEAD: Duration = Duration::from_secs(12);

/// A scripted customer's request to one cashier.
#[derive(Debug)]
pub struct ScriptedRequest {
    pub action: ScriptedAction,
    /// The resource's name in the scenario. Once the resource is bought, this holds its card, receipt or
    /// ticket number instead.
    pub resource: String,
    /// When to present the resource, or `None` to buy it.
    pub at: Option<Instant>,
    /// Receives the resource's card, receipt or ticket number if the action succeeded.
    pub done: oneshot::Sender<String>,
}

async fn send(
    store: &Store,
    lane: usize,
    action: ScriptedAction,
    resource: &str,
    at: Option<Instant>,
) -> Option<String> {
    let (done, response) = oneshot::channel();
    let counter = store.customers.queue_sender(&format!("lane-{lane}"))?;
    counter
        .send(Visit::Scripted(ScriptedRequest {
            action,
            resource: resource.to_owned(),
            at,
            done,
        }))
        .await
        .ok()?;
    response.await.ok()
}

pub async fn run_script(store: Arc<Store>, mut rng: SimRng) {
    let opened = Instant::now();
    let store = store.as_ref();
    let scenario = &store.scenario;
    let specs = || scenario.customers.iter().map(toml::Spanned::get_ref);
    let homes: BTreeMap<_, _> = specs()
        .rev()
        .map(|spec| ((spec.action, &spec.resource), spec.lanes[0]))
        .collect();
    let bought = homes
        .iter()
        .map(|((action, label), lane)| send(store, *lane, *action, label, None));
    let resources: BTreeMap<_, _> = homes
        .keys()
        .zip(join_all(Vec::from_iter(bought)).await)
        .collect();
    let mut customers = Vec::new();
    for spec in specs() {
        let after = rng.millis(scenario.start_range_ms(spec.at));
        let number = resources[&(spec.action, &spec.resource)]
            .as_deref()
            .unwrap_or_default();
        let mut at = opened + after;
        let mut visits = Vec::new();
        for lane in &spec.lanes {
            visits.push(send(store, *lane, spec.action, number, Some(at)));
            at += rng.millis(spec.interval_ms);
        }
        customers.push(async move {
            sleep_until(opened + after.saturating_sub(QUEUE_AHEAD)).await;
            let got = join_all(visits).await.into_iter().flatten().count();
            let label = format!(
                "{} succeeded at {got} of lanes {:?}",
                spec.resource, spec.lanes
            );
            if spec.successes.is_some() {
                store.timeline.record_judged(Check::Expected, 1);
                let untried = format!(
                    "{} was never bought, so nobody could spend it",
                    spec.resource
                );
                let untried = number.is_empty().then_some(untried);
                store.timeline.judge(Check::Exercised, "customer", untried);
            }
            if spec.successes.is_none_or(|gets| gets == got) {
                store.timeline.record_event("customer", label)
            } else {
                store
                    .timeline
                    .record_violation(Check::Expected, "customer", label)
            }
        });
    }
    join_all(customers).await;
}
