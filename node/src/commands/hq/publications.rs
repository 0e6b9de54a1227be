//! `lanemesh hq publications`, `withdraw` and `region`: inspect and manage what has been published.

use clap::Args;
use hq::{PublicationProgress, PublicationPurpose, PublicationSummary, WithdrawalOutcome};
use hq_http::{RegionRequest, RegionResponse};
use ledger::StoreId;
use serde_json::json;

use super::HqConnection;
use super::publish::{finding_text, time_text};
use crate::report::Report;

#[derive(Debug, Args)]
pub struct HqWithdrawArgs {
    /// The publication's number, as shown by `lanemesh hq publications`.
    pub number: u64,
    #[command(flatten)]
    pub office: HqConnection,
}

#[derive(Debug, Args)]
pub struct HqRegionArgs {
    /// The region's name, or "" for none.
    pub region: String,
    /// The store's id, as shown by `lanemesh hq publications`.
    #[arg(long, value_name = "ID")]
    pub store: StoreId,
    #[command(flatten)]
    pub office: HqConnection,
}

pub fn list(office: &HqConnection) -> anyhow::Result<Report> {
    let (publications, stores): (Vec<PublicationSummary>, Vec<PublicationProgress>) =
        office.run(async |client| {
            let publications = client.list("/v1/publications").await?;
            Ok((publications, client.list("/v1/publication-progress").await?))
        })?;
    let mut lines = Vec::from_iter(publications.iter().map(publication_line));
    if lines.is_empty() {
        lines.push("Nothing was published.".to_owned());
    }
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
    let scopes = Vec::from_iter(publication.scopes.iter().map(ToString::to_string)).join(", ");
    let note = match publication.purpose {
        _ if publication.is_withdrawn => " (withdrawn)".to_owned(),
        PublicationPurpose::Change => String::new(),
        PublicationPurpose::Scheduled {
            started_as: Some(started),
            ..
        } => format!(" (started as {started})"),
        PublicationPurpose::Scheduled { starts_ms, .. } => {
            format!(" (starts at {})", time_text(starts_ms))
        }
        PublicationPurpose::Withdrawal { of } => format!(" (withdraws {of})"),
        PublicationPurpose::Restoration { of } => format!(" (restores the values before {of})"),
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

pub fn withdraw(args: &HqWithdrawArgs) -> anyhow::Result<Report> {
    let path = format!("/v1/publications/{}/withdrawal", args.number);
    let outcome: WithdrawalOutcome = args.office.post(&path, &())?;
    let mut text = match outcome.number {
        Some(number) => format!("Withdrawn. Publication {number} restores the previous values."),
        None => "Withdrawn before it started.".to_owned(),
    };
    if outcome.kept.count > 0 {
        text += &format!(
            "\nRecords with fields that head office had not published before: {}. Stores keep the \
             withdrawn values of those fields until you publish others.",
            finding_text(&outcome.kept)
        );
    }
    let json = json!({ "number": outcome.number, "kept": outcome.kept });
    Ok(Report::ok(text, json))
}

pub fn region(args: &HqRegionArgs) -> anyhow::Result<Report> {
    let path = format!("/v1/stores/{}/region", args.store);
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
