//! `lanemesh retire`: permanently removes a lane from the store.

use std::path::PathBuf;

use anyhow::anyhow;
use clap::Args;
use lane_http::LaneClient;
use ledger::LoggedChangeSet;
use model::LocalTime;
use serde_json::json;

use super::pin::PinArg;
use crate::report::Report;

#[derive(Args)]
pub struct RetireArgs {
    /// The data directory of a running lane.
    dir: PathBuf,
    /// The number or id of the lane to remove, as shown by `lanemesh status`.
    lane: String,
    /// The manager's employee number.
    #[arg(long)]
    manager: String,
    #[command(flatten)]
    pin: PinArg,
}

pub async fn run(args: &RetireArgs) -> anyhow::Result<Report> {
    let client = LaneClient::from_dir(&args.dir)?;
    let status = client.status().await?;
    let is_target = |lane: &&api::PeerStatus| {
        lane.number.to_string() == args.lane || lane.lane.to_string() == args.lane
    };
    let lane = status.lanes.iter().find(is_target).ok_or_else(|| {
        anyhow!(
            "this store has no lane '{}': use its number or id, as shown by `lanemesh status`",
            args.lane
        )
    })?;
    let pin = args.pin.read()?;
    let backups = client
        .backup_status()
        .await
        .unwrap_or_default()
        .destinations;
    let retired = client.retire_lane(lane.lane, &args.manager, &pin.0).await;
    let changes = retired.map_err(super::access::into_user_error)?;

    let mut text = format!(
        "Lane {} ({}) was removed from the store. Its sales still count. If its machine \
         is found, it must join again as a new lane.\n{}",
        lane.number,
        lane.name,
        describe_changes(&changes)
    );
    let sponsored = Vec::from_iter(
        status
            .lanes
            .iter()
            .filter(|it| it.sponsor == Some(lane.lane)),
    );
    if !sponsored.is_empty() {
        text += "\nIt admitted these lanes, which stay in the store. Retire any that is not yours:";
        text.extend(
            sponsored
                .iter()
                .map(|it| format!("\n  {} ({})", it.number, it.name)),
        );
    }

    let is_its_own =
        |it: &api::DestinationStatus| it.lane_name == lane.name && it.this_lane == lane.this_lane;
    if !backups.is_empty() && backups.iter().all(is_its_own) {
        text += "\nWarning: no other lane makes backups. Add a destination with `lanemesh backup`.";
    }

    let json = json!({
        "lane": lane.lane,
        "number": lane.number,
        "name": lane.name,
        "changes": changes,
        "sponsored": Vec::from_iter(sponsored.iter().map(|it| it.number)),
    });
    Ok(Report::ok(text, json))
}

fn describe_changes(changes: &[LoggedChangeSet]) -> String {
    if changes.is_empty() {
        return "It made no changes to items, employees, tokens or settings.".to_owned();
    }
    let mut text = "Its changes stay in effect. If it was lost or stolen, check them. \
                    `lanemesh export` has the old and new values."
        .to_owned();
    for set in changes {
        let at = LocalTime::utc(set.at_ms);
        text += &format!(
            "\n  {at} UTC, by {}: {}",
            i18n::without_store_tags(&set.author),
            set.changed.join(", ")
        );
        if set.more > 0 {
            text += &format!(" and {} more", set.more);
        }
    }
    text
}
