//! `lanemesh hq enroll`, `keys` and `revoke`: decide which stores and lanes head office accepts.

use anyhow::Result;
use clap::Args;
use hq::LaneKeySummary;
use hq_http::{EnrollmentCode, EnrollmentCodeRequest, IssuedEnrollmentCode, RevocationRequest};
use ledger::LaneId;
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
    let path = format!("/v1/keys?store={}", find_store(&args.office, &args.store)?);
    let keys: Vec<LaneKeySummary> = args.office.list(&path)?;
    let lines = keys.iter().map(|key| {
        let origin = match key.endorsed_by {
            Some(endorser) => format!("endorsed by {}", endorser.short()),
            None => "enrolled with a code".to_owned(),
        };
        format!("{}  {:9}  {origin}", key.lane, key.standing)
    });
    let text = Vec::from_iter(lines).join("\n");
    Ok(Report::success(text, json!({ "keys": keys })))
}

/// Lists the keys afterwards, because revoking one can suspend others.
pub fn revoke(args: &HqRevokeArgs) -> Result<Report> {
    let office = &args.keys.office;
    let request = RevocationRequest {
        store: find_store(office, &args.keys.store)?,
        lane: args.lane,
        all_lanes: args.all_lanes,
    };
    office.post::<()>("/v1/revocations", &request)?;
    keys(&args.keys)
}
