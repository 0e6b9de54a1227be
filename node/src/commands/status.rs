//! `lanemesh status`: shows a lane's status.

mod disk_use;

use std::path::Path;

use api::{LaneView, PeerStatus};
use lane_http::LaneClient;
use ledger::Epoch;
use serde_json::json;

use crate::report::Report;

pub async fn run(dir: &Path) -> anyhow::Result<Report> {
    let client = LaneClient::from_dir(dir)?;
    let view = client.view().await?;
    // A lane that cannot read its state must still show the rest of its status.
    let backup = client.backup_status().await.ok();

    let is_encrypted = platform::machine::is_encrypted(dir);
    let disk_use = disk_use::DataDirUse::measure(dir).ok();
    let json = json!({
        "storage": disk_use,
        "disk_encrypted": is_encrypted,
        "store": view.store,
        "store_name": view.store_name,
        "lane": view.lane,
        "lane_number": view.lane_number,
        "lane_name": view.lane_name,
        "status": view.status,
        "backup": backup,
    });
    let mut text = describe(&view);
    text.extend(backup.map(|it| format!("\n{}", super::backup::describe_status(&it))));
    text.extend(disk_use.map(|disk_use| format!("\n{disk_use}")));
    if is_encrypted == Some(false) {
        text += "\nnote: The data directory is not on a LUKS-encrypted disk. Anyone who takes this machine can \
             read its customers and gift card numbers. See \"Security\" in the manual.";
    }
    Ok(Report::ok(text, json))
}

fn describe_head_office(hq: &api::HqStatus) -> String {
    if !hq.configured {
        return "not set up: connect it with `lanemesh enroll`".to_owned();
    }
    let mut text = match (hq.lag_entries, &hq.problem) {
        (0, None) => "is up to date".to_owned(),
        (0, Some(_)) => "was up to date at the last contact".to_owned(),
        (entries, _) => format!("lacks {} sales, {entries} entries", hq.lag_sales),
    };
    text.extend(hq.lag_since.map(|since| format!(" since {since}")));
    text.extend(hq.problem.iter().map(|problem| format!(": {problem}")));
    text.extend(
        hq.syncing_lane
            .iter()
            .map(|lane| format!(" · {lane} is syncing")),
    );
    text.extend(hq.address.iter().map(|url| format!(" · {url}")));
    if hq.quarantined_entries > 0 {
        text += &format!(
            "\nentries quarantined at head office: {}; ask head office to review them",
            hq.quarantined_entries
        );
    }
    for lane in &hq.forked_lanes {
        text += &format!(
            "\nthe journal of {lane} forked; head office keeps the other branch as evidence"
        );
    }
    text
}

/// Shows the lane's outage history for the last `days` days.
pub async fn history(dir: &Path, days: u32) -> anyhow::Result<Report> {
    let history = LaneClient::from_dir(dir)?.outages(days).await?;
    let mut lines = Vec::from_iter(history.records.iter().map(|record| {
        let at = record.at.to_civil().strftime("%Y-%m-%d %H:%M:%S");
        format!("{at}  {}", record.summary)
    }));
    if history.truncated {
        let note = "Some changes may be left out. The back office lists all outages.";
        lines.insert(0, note.to_owned());
    } else if lines.is_empty() {
        lines.push("Nothing changed in this period.".to_owned());
    }
    Ok(Report::ok(lines.join("\n"), json!(history)))
}

fn describe(view: &LaneView) -> String {
    let status = &view.status;
    let mut text = format!(
        "{} · {} (lane {}) · {}\n",
        view.store_name, view.lane_name, view.lane_number, status.mode,
    );
    text += &format!(
        "leader {} · epoch {} · term {} · applied {} of {} · journal {} · unreplicated {} \
         entries, {} sales\n",
        status.leader.as_deref().unwrap_or("none"),
        Epoch::of(status.applied_index).number(),
        Epoch::offset_of(status.term),
        Epoch::offset_of(status.applied_index),
        Epoch::offset_of(status.committed_index),
        status.journal_seq,
        status.unreplicated_entries,
        status.unreplicated_sales,
    );
    text += &format!(
        "{} items · book version {} · {} receipts · {} exceptions · head office {}\n",
        status.items,
        status.book_version,
        status.receipts,
        status.exceptions,
        describe_head_office(&status.hq),
    );
    let published = status.hq.published;
    if published > 0 {
        text += &format!("head office publication {published} is in effect\n");
    }
    text.extend(status.lanes.iter().map(describe_lane));
    if !status.waiting_for.is_empty() {
        text += &format!(
            "waiting for {} to be switched on or repaired: if that is not possible, see `lanemesh recover`\n",
            status.awaited_lane_names().join(", ")
        );
    }
    if let Some(printer) = &status.printer {
        text += &format!(
            "printer {} · {} jobs queued{}\n",
            printer.name.as_deref().unwrap_or("none"),
            printer.waiting,
            (printer.error.as_ref()).map_or(String::new(), |error| format!(": {error}")),
        );
    }
    for warning in &status.warnings {
        text += &format!("note: {warning}\n");
    }
    text.trim_end().to_owned()
}

fn describe_lane(lane: &PeerStatus) -> String {
    let presence = if lane.reachable {
        "reachable"
    } else if lane.switched_off {
        "switched off"
    } else {
        "not reachable"
    };
    format!(
        "  {:>2}  {:<16} {presence}{}{}\n",
        lane.number,
        lane.name,
        if lane.leader { ", leader" } else { "" },
        if lane.voter { ", voter" } else { "" },
    )
}
