//! `lanemesh hq status` and `lanemesh hq days`: which stores are reporting, and which days are complete.

use ::hq::{Completeness, DayVerdict, LaneHealth, StoreCondition, StoreHealthSummary, StoreOutage};
use anyhow::Context;
use clap::Args;
use model::{BusinessDay, LaneContactState};
use serde::Serialize;
use serde_json::json;

use super::HqConnection;
use super::publications::find_store;
use crate::commands::join_lines;
use crate::report::Report;

#[derive(Args)]
pub struct HqStatusArgs {
    #[command(flatten)]
    office: HqConnection,
    /// Show every lane and the past outages of this store, by name or id.
    #[arg(long)]
    store: Option<String>,
}

#[derive(Args)]
pub struct HqDaysArgs {
    #[command(flatten)]
    office: HqConnection,
    /// Show only this store, by name or id.
    #[arg(long)]
    store: Option<String>,
    /// The last day to show, such as 2026-11-27 [default: yesterday].
    #[arg(long)]
    day: Option<BusinessDay>,
    /// The first day to show [default: the last day].
    #[arg(long, value_name = "DAY")]
    from: Option<BusinessDay>,
}

/// Returns the name that an enum value has in the API, as words.
fn label(value: impl Serialize) -> String {
    json!(value).as_str().unwrap_or_default().replace('-', " ")
}

pub fn status(args: &HqStatusArgs) -> anyhow::Result<Report> {
    let only = args.store.as_ref().map(|it| find_store(&args.office, it));
    let only = only.transpose()?;

    args.office.run(async |client| {
        let mut stores: Vec<StoreHealthSummary> = client.list("/v1/store-health").await?;
        if let Some(id) = only {
            let store = stores.iter().find(|store| store.store == id);
            let store = store.with_context(|| format!("there is no store {id}: check the id"))?;
            let outages: Vec<StoreOutage> = client.list(&format!("/v1/outages/{id}")).await?;
            let mut lines = describe_store(store, true);
            lines.extend(outages.iter().map(|outage| {
                let since = outage.since.to_iso_string();
                let until = outage.until.to_iso_string();
                format!("Offline from {since} to {until}.")
            }));
            let json = json!({ "store": store, "outages": outages });
            return Ok(Report::ok(lines.join("\n"), json));
        }
        let days: Vec<DayVerdict> = client.list("/v1/days").await?;
        stores.sort_by_key(|it| (it.activity != StoreCondition::Silent, it.name.clone()));
        let absent = [StoreCondition::Silent, StoreCondition::New];
        let reporting = stores.iter().filter(|it| !absent.contains(&it.activity));
        let complete = [Completeness::Complete, Completeness::Closed];
        let mut lines = vec![format!(
            "{} of {} stores are reporting. Yesterday is complete for {}.",
            reporting.count(),
            stores.len(),
            days.iter()
                .filter(|it| complete.contains(&it.status))
                .count(),
        )];
        lines.extend(stores.iter().flat_map(|it| describe_store(it, false)));
        let json = json!({ "stores": stores, "yesterday": days });
        Ok(Report::ok(lines.join("\n"), json))
    })
}

fn describe_store(store: &StoreHealthSummary, with_all_lanes: bool) -> Vec<String> {
    let mut parts = vec![label(store.activity)];
    if let (StoreCondition::Silent, Some(seen)) = (store.activity, store.last_seen) {
        parts.push(format!("last contact at {}", seen.to_iso_string()));
    }
    for (name, count) in [
        ("unsent sales", store.unsent_sales),
        ("open exceptions", store.open_exceptions),
    ] {
        parts.extend((count > 0).then(|| format!("{name}: {count}")));
    }
    let lanes = store.lanes.iter().filter(|lane| {
        with_all_lanes || !lane.faults.is_empty() || lane.state == LaneContactState::Unreachable
    });
    let heading = format!("{} ({}): {}", store.name, store.store, parts.join(", "));
    itertools::chain([heading], lanes.map(describe_lane)).collect()
}

fn describe_lane(lane: &LaneHealth) -> String {
    let mut parts = vec![label(lane.state)];
    parts.extend((!lane.release.is_empty()).then(|| format!("release {}", lane.release)));
    parts.extend(
        lane.faults
            .iter()
            .map(|fault| format!("fault: {}", label(fault))),
    );
    let count = lane.unreplicated_sales;
    parts.extend((count > 0).then(|| format!("unreplicated sales: {count}")));
    format!("  {}. {}: {}", lane.number, lane.name, parts.join(", "))
}

pub fn days(args: &HqDaysArgs) -> anyhow::Result<Report> {
    let only = args.store.as_ref().map(|it| find_store(&args.office, it));
    let filters = [
        only.transpose()?.map(|store| format!("store={store}")),
        args.from.map(|day| format!("from={day}")),
        args.day.map(|day| format!("to={day}")),
    ];
    let query = itertools::join(filters.iter().flatten(), "&");
    let path = format!("/v1/days?{query}");
    let days: Vec<DayVerdict> = args.office.list(&path)?;
    let mut lines = Vec::new();
    for it in &days {
        let status = label(it.status);
        lines.push(format!(
            "{} {}: {status}, receipts: {}",
            it.day, it.name, it.receipts
        ));
        lines.extend(it.reasons.iter().map(|it| format!("  {}", it.message)));
    }
    let text = join_lines(lines, "No days to show.");
    Ok(Report::ok(text, json!({ "days": days })))
}
