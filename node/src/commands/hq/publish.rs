//! `lanemesh hq publish`: distributes data from head office to its stores.
//!
//! Files are parsed locally, in the same way as by `lanemesh import`, and head office merges their rows
//! with its records into one publication.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, Result};
use catalog::{FilePart, RecordWrite, Settings};
use clap::Args;
use hq::{PreviewFinding, PublicationPreview, PublishScope};
use hq_http::{PublicationUpload, PublishResponse};
use lane_http::import::{ImportReport, ImportSource, read_parts};
use money::Currency;
use reqwest::Method;
use serde_json::json;

use super::HqConnection;
use crate::commands::import::{
    CONFIRM_THRESHOLD, describe_import, infer_toml_kind, read_column_map, read_import_file,
};
use crate::commands::{is_confirmed, is_interactive};
use crate::production::SystemRandom;
use crate::report::Report;

#[derive(Args)]
pub struct PublishArgs {
    /// The files to publish, in any format that `lanemesh import` accepts. They take effect together.
    /// If two of them set the same field, the later one wins.
    #[arg(required = true)]
    files: Vec<PathBuf>,
    #[command(flatten)]
    office: HqConnection,
    /// Publish only to this store, by name or id. Can be repeated [default: all stores, including
    /// future ones].
    #[arg(long)]
    store: Vec<String>,
    /// Publish only to the stores in this region. Can be repeated.
    #[arg(long, value_name = "NAME")]
    region: Vec<String>,
    /// Start at this time, such as 2026-11-27T06:00. Without an offset, it is each store's local time.
    #[arg(long, value_name = "TIME")]
    at: Option<String>,
    /// The kind of data in all the files, as for `lanemesh import` [default: inferred from each file's header
    /// or name].
    #[arg(long)]
    kind: Option<String>,
    /// The currency of prices [default: the currency in a preceding settings file, or else USD].
    #[arg(long)]
    currency: Option<Currency>,
    /// A file that maps columns to fields, as for `lanemesh import`.
    #[arg(long, value_name = "FILE")]
    map: Option<PathBuf>,
    /// The location whose columns count, as for `lanemesh import`.
    #[arg(long, value_name = "NAME")]
    location: Option<String>,
    /// Show the changes compared with earlier publications, without publishing anything.
    #[arg(long)]
    dry_run: bool,
    /// Do not ask for confirmation before changing many records, clearing any field, or making a
    /// likely mistake.
    #[arg(long)]
    yes: bool,
}

pub fn publish(args: &PublishArgs) -> Result<Report> {
    let (records, files) = read(args)?;
    anyhow::ensure!(
        !catalog::value_contains_card_data(&records),
        "something in the files looks like a payment card number, which is never stored: remove it and try again"
    );
    if records.is_empty() {
        return Ok(report(args, None, files));
    }
    let mut upload = PublicationUpload::new(&records)?;
    upload.starts_at = args.at.clone();
    let regions = args.region.iter().cloned().map(PublishScope::Region);
    let stores = super::publications::find_stores(&args.office, &args.store)?;
    let scopes = Vec::from_iter(regions.chain(stores.into_iter().map(PublishScope::Store)));
    if !scopes.is_empty() {
        upload.scopes = scopes;
    }
    let asks = !args.dry_run && !args.yes && is_interactive();
    upload.is_confirmed = args.yes || asks;

    // Head office gets only the rows, so it cannot ask about the columns.
    let doubts = Vec::from_iter(files.iter().flat_map(|it| it.warnings.iter().cloned()));
    anyhow::ensure!(
        doubts.is_empty() || upload.is_confirmed || args.dry_run,
        "{} Nothing was published: to go ahead, add --yes",
        doubts.join(" ")
    );

    let mut send = |dry_run| {
        upload.dry_run = dry_run;
        let body = wire::encode(&upload)
            .context("nothing was published, because the files are too large: split them")?;
        args.office.run(async |client| {
            let request = client.request(Method::POST, "/v1/publications").body(body);
            Ok(client.json::<PublishResponse>(request).await?)
        })
    };
    if asks {
        let mut preview = send(true)?.preview;
        preview.questions.extend(doubts);
        confirm(&preview)?;
    }
    Ok(report(args, Some(send(args.dry_run)?), files))
}

/// Asks before publishing changes that are often mistakes.
fn confirm(preview: &PublicationPreview) -> Result<()> {
    let is_unusual = !preview.cleared.is_empty() || !preview.questions.is_empty();
    if is_unusual || preview.changed >= CONFIRM_THRESHOLD {
        anyhow::ensure!(
            is_confirmed(&preview_text(preview), "Go ahead?")?,
            "nothing was published"
        );
    }
    Ok(())
}

pub(super) fn time_text(ms: u64) -> String {
    let time = jiff::Timestamp::from_millisecond(i64::try_from(ms).unwrap_or(i64::MAX));
    time.map_or_else(|_| ms.to_string(), |time| time.to_string())
}

fn finding_text(PreviewFinding { count, examples }: &PreviewFinding) -> String {
    let more = if *count > examples.len() as u64 {
        ", …"
    } else {
        ""
    };
    match count {
        0 => "none".to_owned(),
        _ => format!("{count} ({}{more})", examples.join(", ")),
    }
}

fn preview_text(preview: &PublicationPreview) -> String {
    let mut lines = vec![
        format!("Stores: {}.", finding_text(&preview.stores)),
        format!(
            "Records: {} new, {} changed, {} unchanged.",
            preview.new, preview.changed, preview.unchanged
        ),
    ];
    let fields = |label: &str, counts: &BTreeMap<String, u64>| {
        let counts = Vec::from_iter(counts.iter().map(|(field, n)| format!("{field} ({n})")));
        (!counts.is_empty()).then(|| format!("{label}: {}.", counts.join(", ")))
    };
    lines.extend(fields("Changed", &preview.changes));
    lines.extend(fields("Cleared", &preview.cleared));
    lines.extend_from_slice(&preview.skipped.examples);
    lines.extend_from_slice(&preview.questions);
    lines.join("\n")
}

/// Reports what was published and which rows of each file were skipped.
fn report(
    args: &PublishArgs,
    response: Option<PublishResponse>,
    files: Vec<ImportReport>,
) -> Report {
    let (number, starts_ms) = response
        .as_ref()
        .map_or((None, None), |it| (it.number, it.starts_ms));
    // Customers take effect without a numbered publication.
    let has_customers = response.as_ref().is_some_and(|it| {
        !args.dry_run && it.preview.new + it.preview.changed + it.preview.unchanged > 0
    });
    let (headline, outcome) = match (number, starts_ms) {
        (None, _) if has_customers => ("Published to all stores.".to_owned(), "published"),
        (None, _) => ("Nothing was published.".to_owned(), "would be published"),
        (Some(number), None) => (format!("Published as number {number}."), "published"),
        (Some(number), Some(ms)) => {
            let time = time_text(ms);
            (
                format!("Scheduled for {time} as number {number}."),
                "scheduled",
            )
        }
    };
    let (preview, differing) = response.map(|it| (it.preview, it.differing)).unzip();
    let differing = differing.unwrap_or_default();
    let mut lines = vec![headline];
    if differing.count > 0 {
        lines.push(format!(
            "Stores that keep another value: {}.",
            finding_text(&differing)
        ));
    }
    lines.extend(preview.as_ref().map(preview_text));

    // Head office does not say which file the rows that it has left out came from.
    let left_out = preview.as_ref().map_or(0, |it| it.skipped.count);
    let outcome = if left_out == 0 { outcome } else { "read" };
    for (file, report) in args.files.iter().zip(&files) {
        lines.push(describe_import(file, report, outcome));
    }
    if left_out > 0 {
        lines.push(format!("Rows that head office left out: {left_out}."));
    }

    let is_complete = left_out == 0 && files.iter().all(|report| report.rows_skipped == 0);
    let json = json!({
        "number": number,
        "starts_ms": starts_ms,
        "preview": preview,
        "differing": differing,
        "files": files,
    });
    Report::from_rows(is_complete, lines.join("\n"), json)
}

/// Reads the records of each file, in order.
fn read(args: &PublishArgs) -> Result<(Vec<FilePart>, Vec<ImportReport>)> {
    let mut currency = args.currency.unwrap_or(Settings::default().currency);
    let mut records = Vec::new();
    let mut reports = Vec::new();
    for file in &args.files {
        let (found, report) = read_file(args, file, currency)
            .with_context(|| format!("nothing was published, because of {}", file.display()))?;
        for record in &found {
            if let (FilePart::Settings(text), None) = (record, args.currency)
                && let Ok((write, _)) = catalog::merge_settings(&Settings::default(), text.as_str())
                && write.states("currency")
                && let RecordWrite::Settings(settings, _) = write
            {
                currency = settings.currency;
            }
        }
        records.extend(found);
        reports.push(report);
    }
    Ok((records, reports))
}

fn read_file(
    args: &PublishArgs,
    file: &Path,
    currency: Currency,
) -> Result<(Vec<FilePart>, ImportReport)> {
    let bytes = read_import_file(file)?;
    let source = ImportSource {
        kind: args.kind.clone().or_else(|| infer_toml_kind(file)),
        bytes: bytes.into(),
        layout: catalog::FileLayout {
            map: read_column_map(args.map.as_deref())?,
            location: args.location.clone(),
            skips_pins: false,
        },
        ..ImportSource::default()
    };
    Ok(read_parts(&source, currency, Arc::new(SystemRandom))?)
}
