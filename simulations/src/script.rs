//! Plays the scripted customers of a scenario.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep_until};

use crate::checks::Check;
use crate::customers::Visit;
use crate::random::Dice;
use crate::scenario::Deed;
use crate::store::Store;

/// How long before their moment customers queue, so that the cashier has finished the sale before.
const QUEUES_FOR: Duration = Duration::from_secs(12);

/// What a scripted customer wants of one cashier.
#[derive(Debug)]
pub struct Errand {
    pub does: Deed,
    /// The thing's name, or its number once it was bought.
    pub what: String,
    /// When it is presented; `None` to buy it.
    pub at: Option<Instant>,
    /// Told the thing's number if it worked.
    pub done: oneshot::Sender<String>,
}

async fn send(
    store: &Store,
    lane: usize,
    does: Deed,
    what: &str,
    at: Option<Instant>,
) -> Option<String> {
    let (done, answer) = oneshot::channel();
    let counter = store.customers.counter(&format!("lane-{lane}"))?;
    counter
        .send(Visit::Scripted(Errand {
            does,
            what: what.to_owned(),
            at,
            done,
        }))
        .await
        .ok()?;
    answer.await.ok()
}

pub async fn play(store: Arc<Store>, mut dice: Dice) {
    let (opened, store, scenario) = (Instant::now(), store.as_ref(), &store.scenario);
    let parts = || scenario.customers.iter().map(toml::Spanned::get_ref);
    let homes: BTreeMap<_, _> = parts()
        .rev()
        .map(|part| ((part.does, &part.what), part.lanes[0]))
        .collect();
    let bought = homes
        .iter()
        .map(|((does, what), lane)| send(store, *lane, *does, what, None));
    let things: BTreeMap<_, _> = homes
        .keys()
        .zip(join_all(Vec::from_iter(bought)).await)
        .collect();
    let mut customers = Vec::new();
    for part in parts() {
        let mut draw = |(low, high)| Duration::from_millis(dice.between(low, high));
        let after = draw(scenario.first_ms(part.at));
        let number = things[&(part.does, &part.what)]
            .as_deref()
            .unwrap_or_default();
        let (mut at, mut visits) = (opened + after, Vec::new());
        for lane in &part.lanes {
            visits.push(send(store, *lane, part.does, number, Some(at)));
            at += draw(part.apart_ms);
        }
        customers.push(async move {
            sleep_until(opened + after.saturating_sub(QUEUES_FOR)).await;
            let got = join_all(visits).await.into_iter().flatten().count();
            let what = format!(
                "{} worked at {got} of the lanes {:?}",
                part.what, part.lanes
            );
            match part.gets.is_none_or(|gets| gets == got) {
                true => store.timeline.note("customer", what),
                false => store.timeline.violation(Check::Expected, "customer", what),
            }
        });
    }
    join_all(customers).await;
}
