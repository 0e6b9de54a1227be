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
    /// The resource's name, or its number once it has been bought.
    pub resource: String,
    /// When to present the resource, or `None` to buy it.
    pub at: Option<Instant>,
    /// Receives the resource's number if the action succeeded.
    pub done: oneshot::Sender<String>,
}

async fn send(
    store: &Store,
    lane: usize,
    action: ScriptedAction,
    resource: &str,
    at: Option<Instant>,
) -> Option<String> {
    let (done, answer) = oneshot::channel();
    let counter = store.customers.queue(&format!("lane-{lane}"))?;
    counter
        .send(Visit::Scripted(ScriptedRequest {
            action,
            resource: resource.to_owned(),
            at,
            done,
        }))
        .await
        .ok()?;
    answer.await.ok()
}

pub async fn play(store: Arc<Store>, mut rng: SimRng) {
    let (opened, store, scenario) = (Instant::now(), store.as_ref(), &store.scenario);
    let parts = || scenario.customers.iter().map(toml::Spanned::get_ref);
    let homes: BTreeMap<_, _> = parts()
        .rev()
        .map(|part| ((part.action, &part.resource), part.lanes[0]))
        .collect();
    let bought = homes
        .iter()
        .map(|((action, label), lane)| send(store, *lane, *action, label, None));
    let resources: BTreeMap<_, _> = homes
        .keys()
        .zip(join_all(Vec::from_iter(bought)).await)
        .collect();
    let mut customers = Vec::new();
    for part in parts() {
        let mut draw = |(low, high)| Duration::from_millis(rng.between(low, high));
        let after = draw(scenario.start_ms(part.at));
        let number = resources[&(part.action, &part.resource)]
            .as_deref()
            .unwrap_or_default();
        let (mut at, mut visits) = (opened + after, Vec::new());
        for lane in &part.lanes {
            visits.push(send(store, *lane, part.action, number, Some(at)));
            at += draw(part.interval_ms);
        }
        customers.push(async move {
            sleep_until(opened + after.saturating_sub(QUEUE_AHEAD)).await;
            let got = join_all(visits).await.into_iter().flatten().count();
            let label = format!(
                "{} succeeded at {got} of lanes {:?}",
                part.resource, part.lanes
            );
            if part.successes.is_none_or(|gets| gets == got) {
                store.timeline.note("customer", label)
            } else {
                store.timeline.violation(Check::Expected, "customer", label)
            }
        });
    }
    join_all(customers).await;
}
