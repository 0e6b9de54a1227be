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

#[derive(Debug, Args)]
pub struct RetireArgs {
    /// The data directory of a running lane.
    pub dir: PathBuf,
    /// The number or id of the lane to remove, as shown by `lanemesh status`.
    pub lane: String,
    /// The manager's employee number.
    #[arg(long)]
    pub manager: String,
    #[command(flatten)]
    pub pin: PinArg,
}

pub fn run(args: &RetireArgs) -> anyhow::Result<Report> {
    super::runtime()?.block_on(retire(args))
}

async fn retire(args: &RetireArgs) -> anyhow::Result<Report> {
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
    let pin = super::pin::read(args.pin.pin_file.as_deref())?;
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
    let is_its_own =
        |it: &api::DestinationStatus| it.lane_name == lane.name && it.this_lane == lane.this_lane;
    if !backups.is_empty() && backups.iter().all(is_its_own) {
        text.push_str(
            "\nWarning: no other lane makes backups. Add a destination with `lanemesh backup`.",
        );
    }

    let json = json!({
        "lane": lane.lane,
        "number": lane.number,
        "name": lane.name,
        "changes": changes,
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
        let at = LocalTime {
            unix_ms: set.at_ms,
            offset_minutes: 0,
        };
        text.push_str(&format!(
            "\n  {at} UTC, by {}: {}",
            set.author,
            set.changed.join(", ")
        ));
        if set.more > 0 {
            text.push_str(&format!(" and {} more", set.more));
        }
    }
    text
}
