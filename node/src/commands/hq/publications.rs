//! `lanemesh hq publications`, `withdraw` and `region`: inspect and manage what has been published.

use anyhow::Result;
use clap::Args;
use hq::{
    PublicationProgress, PublicationPurpose, PublicationSummary, StoreSummary, WithdrawalOutcome,
};
use hq_http::{RegionRequest, RegionResponse};
use ledger::StoreId;
use serde_json::json;

use super::HqConnection;
use crate::report::Report;

#[derive(Args)]
pub struct HqWithdrawArgs {
    /// The publication's number, as shown by `lanemesh hq publications`.
    number: u64,
    /// Go ahead even if items go off sale, a minimum age falls, or a store's only manager stays.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    office: HqConnection,
}

#[derive(Args)]
pub struct HqRegionArgs {
    /// The region's name, or "" for none.
    region: String,
    /// The store's name or id.
    #[arg(long)]
    store: String,
    /// Go ahead even if the store's items, taxes, staff or settings change.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    office: HqConnection,
}

pub fn list(office: &HqConnection) -> Result<Report> {
    let publications: Vec<PublicationSummary> = office.list("/v1/publications")?;
    let stores: Vec<PublicationProgress> = office.list("/v1/publication-progress")?;
    let mut lines = vec![crate::commands::join_lines(
        publications.iter().map(publication_line),
        "Nothing was published.",
    )];
    lines.extend(stores.iter().map(store_line));
    let json = json!({ "publications": publications, "stores": stores });
    Ok(Report::ok(lines.join("\n"), json))
}

fn publication_line(publication: &PublicationSummary) -> String {
    let PublicationSummary {
        number,
        author,
        records,
        ..
    } = publication;
    let scopes = itertools::join(&publication.scopes, ", ");
    let note = match publication.purpose {
        _ if publication.is_withdrawn => " (withdrawn)".to_owned(),
        PublicationPurpose::Change => publication
            .starts_at
            .as_ref()
            .map(|start| format!(" (starts at {start})"))
            .unwrap_or_default(),
        PublicationPurpose::Withdrawal { of } => format!(" (withdraws {of})"),
        PublicationPurpose::Arrival => " (items from another store)".to_owned(),
        PublicationPurpose::CatchUp => " (repeats current values)".to_owned(),
    };
    format!("{number:>6}  {records} records by {author}, for {scopes}{note}")
}

fn store_line(store: &PublicationProgress) -> String {
    let progress = match (store.applied, store.last) {
        (applied, last) if applied > last => format!(
            "has applied {applied}, which head office does not know about: if head office was \
             restored from a backup, publish the lost changes again"
        ),
        (applied, last) if applied == last => format!("is up to date at {applied}"),
        (applied, last) => format!("has applied {applied}; {last} is pending"),
    };
    format!("{} ({}): {progress}", store.name, store.store)
}

pub fn withdraw(args: &HqWithdrawArgs) -> Result<Report> {
    let path = format!(
        "/v1/publications/{}/withdrawal?confirm={}",
        args.number, args.yes
    );
    let WithdrawalOutcome {
        number,
        repeated_by,
    } = args.office.post(&path, &())?;

    let mut text = format!("Withdrawn. Publication {number} restores the previous values.");
    for later in &repeated_by {
        text += &format!(
            "\nPublication {later} repeats some of its items or values, so those stay. Withdraw it too, or publish the values that you want."
        );
    }
    Ok(Report::ok(
        text,
        json!({ "number": number, "repeated_by": repeated_by }),
    ))
}

/// Returns the id of each store that is given by its name or id. A name selects a revoked store only if no
/// other store has it.
pub(super) fn find_stores(office: &HqConnection, names: &[String]) -> Result<Vec<StoreId>> {
    if let Ok(ids) = names.iter().map(|name| name.parse::<StoreId>()).collect() {
        return Ok(ids);
    }

    let stores: Vec<StoreSummary> = office.list("/v1/stores")?;
    let find = |name: &String| {
        let mut named = Vec::from_iter(stores.iter().filter(|it| {
            it.store.to_string() == *name || it.name.to_lowercase() == name.to_lowercase()
        }));
        if named.iter().any(|it| !it.is_revoked) {
            named.retain(|it| !it.is_revoked);
        }

        match named[..] {
            [one] => Ok(one.store),
            [] => anyhow::bail!("no store is named '{name}': see `lanemesh hq status`"),
            _ => anyhow::bail!(
                "several stores are named '{name}': use an id from `lanemesh hq status`"
            ),
        }
    };
    names.iter().map(find).collect()
}

/// Like [`find_stores`], for one store.
pub(super) fn find_store(office: &HqConnection, name: &str) -> Result<StoreId> {
    Ok(find_stores(office, &[name.to_owned()])?[0])
}

pub fn region(args: &HqRegionArgs) -> Result<Report> {
    let store = find_store(&args.office, &args.store)?;
    let path = format!("/v1/stores/{store}/region?confirm={}", args.yes);
    let region = args.region.clone();
    let RegionResponse { number } = args
        .office
        .run(async |client| Ok(client.put(&path, &RegionRequest { region }).await?))?;
    let text = match number {
        Some(number) => format!("Moved. Publication {number} sends the store its new values."),
        None => "Moved.".to_owned(),
    };
    Ok(Report::ok(text, json!({ "number": number })))
}
