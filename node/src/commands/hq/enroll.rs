//! `lanemesh hq enroll`, `keys` and `revoke`: decide which stores and lanes head office accepts.

use anyhow::{Context as _, Result};
use clap::Args;
use hq::{KeyStanding, LaneKeySummary, StoreSummary};
use hq_http::{EnrollmentCode, EnrollmentCodeRequest, IssuedEnrollmentCode, RevocationRequest};
use ledger::{LaneId, StoreId};
use serde_json::json;

use super::HqConnection;
use super::publications::find_store;
use crate::report::Report;

#[derive(Args)]
pub struct HqEnrollArgs {
    #[command(flatten)]
    office: HqConnection,
    /// The store's name.
    #[arg(long, required_unless_present = "store")]
    name: Option<String>,
    /// The region of a new store.
    #[arg(long, conflicts_with = "store")]
    region: Option<String>,
    /// The name or id of a store that needs to enroll again. Redeeming the code replaces its keys.
    #[arg(long)]
    store: Option<String>,
    /// The URL at which the store reaches head office [default: head office's `--public-url`].
    #[arg(long, value_name = "URL")]
    url: Option<String>,
    /// Leave out the fingerprint of head office's certificate. Use this if a proxy presents another one.
    #[arg(long)]
    no_pin: bool,
}

#[derive(Args)]
pub struct HqKeysArgs {
    #[command(flatten)]
    office: HqConnection,
    /// The store's name or id.
    #[arg(long)]
    store: String,
}

#[derive(Args)]
pub struct HqRevokeArgs {
    #[command(flatten)]
    keys: HqKeysArgs,
    /// The id of the lane whose key to revoke, as listed by `lanemesh hq keys`.
    #[arg(long, value_name = "ID", required_unless_present = "all_lanes")]
    lane: Option<LaneId>,
    /// Revoke the store and the keys of all its lanes.
    #[arg(long, conflicts_with = "lane")]
    all_lanes: bool,
}

/// Prints only the code on stdout, so that a script can capture it.
pub fn enroll(args: &HqEnrollArgs) -> Result<Report> {
    let store = args.store.as_ref().map(|it| find_store(&args.office, it));
    let request = EnrollmentCodeRequest {
        name: args.name.clone(),
        region: args.region.clone(),
        store: store.transpose()?,
        url: args.url.clone(),
        no_pin: args.no_pin,
    };
    let issued: IssuedEnrollmentCode = args.office.post("/v1/enrollment-codes", &request)?;
    let code: EnrollmentCode = issued.code.parse()?;
    eprintln!(
        "This code enrolls one store within 24 hours. At the store, run `lanemesh enroll LANE_DIR \
         CODE`."
    );
    if code.address().is_loopback() {
        eprintln!(
            "It points to {}, which works only on this machine. For a store elsewhere, pass --url.",
            code.address().url()
        );
    }
    for warning in &issued.warnings {
        eprintln!("Warning: {warning}");
    }

    Ok(Report::success(&issued.code, json!(issued)))
}

pub fn keys(args: &HqKeysArgs) -> Result<Report> {
    let store = find_store(&args.office, &args.store)?;
    let keys = args.office.list(&format!("/v1/keys?store={store}"))?;
    Ok(describe_keys(store, &keys))
}

fn describe_keys(store: StoreId, keys: &[LaneKeySummary]) -> Report {
    let lines = keys.iter().map(|key| {
        let origin = match key.endorsed_by {
            Some(endorser) => format!("endorsed by {}", endorser.short()),
            None => "enrolled with a code".to_owned(),
        };
        format!("{}  {:9}  {origin}", key.lane, key.standing)
    });
    let mut lines = Vec::from_iter(lines);

    if !keys.iter().any(|key| key.standing.is_active()) {
        lines.push(format!(
            "No key is active, so the store cannot sync. If it is still in use, enroll it again with \
             a code from `lanemesh hq enroll --store {store}`."
        ));
    }

    Report::success(lines.join("\n"), json!({ "keys": keys }))
}

pub fn revoke(args: &HqRevokeArgs) -> Result<Report> {
    let office = &args.keys.office;
    let store = find_store(office, &args.keys.store)?;
    let request = RevocationRequest {
        store,
        lane: args.lane,
        all_lanes: args.all_lanes,
    };
    office.post::<()>("/v1/revocations", &request)?;

    let mut report = describe_revocation(office, store).context(
        "the revocation has taken effect, but the store's remaining registers could not be listed. \
         Run this command again to see them",
    )?;

    if args.lane.is_some() {
        report.text += "\n\nUnless a manager has retired it at another register, the store will undo its changes to staff \
                        that head office lacks, and those that depend on them. Earlier PINs may then work again.\n\
                        Once the store is online, have it check its staff and replace its PINs.";
    }
    Ok(report)
}

/// Lists the keys, because revoking one can suspend others, and the lanes that remain, because a thief may have one
/// of them.
fn describe_revocation(office: &HqConnection, store: StoreId) -> Result<Report> {
    let keys: Vec<LaneKeySummary> = office.list(&format!("/v1/keys?store={store}"))?;
    let remaining = remaining_lanes(office, store, &keys)?;

    let mut report = describe_keys(store, &keys);
    if !remaining.is_empty() {
        report.text += "\n\nA stolen register may have joined again with another id and key, or added others. These \
                        remain in the store.\nAsk the store which registers it has, and revoke the rest:";
        for (lane, name) in &remaining {
            report.text += &format!("\n{lane}  {name}");
        }
    }
    report.json["remaining"] = remaining.iter().map(|(lane, _)| json!(lane)).collect();
    Ok(report)
}

/// Returns the lanes that are neither retired nor revoked, and how the store knows them.
fn remaining_lanes(
    office: &HqConnection,
    store: StoreId,
    keys: &[LaneKeySummary],
) -> Result<Vec<(LaneId, String)>> {
    let stores: Vec<StoreSummary> = office.list("/v1/stores")?;
    let summary = stores.iter().filter(|it| it.store == store);
    let lanes = Vec::from_iter(summary.flat_map(|it| &it.lanes));

    let name = |id| match lanes.iter().find(|lane| lane.lane == id && lane.number > 0) {
        Some(lane) => format!("register {} ({})", lane.number, lane.name),
        None => "has not synced yet".to_owned(),
    };
    let remains = |key: &&LaneKeySummary| {
        matches!(key.standing, KeyStanding::Active | KeyStanding::Suspended)
    };
    Ok(keys
        .iter()
        .filter(remains)
        .map(|key| (key.lane, name(key.lane)))
        .collect())
}
