//! `lanemesh hq publish` and `lanemesh hq publications`: distribute data from head office to its stores.
//!
//! Files are parsed locally, in the same way as by `lanemesh import`, and head office receives the resulting
//! records. Data that is too large for one publication is sent as several, in order, and each takes effect on
//! its own.

use std::io::IsTerminal;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, bail};
use catalog::{Record, Settings};
use clap::Args;
use hq::{PublicationProgress, PublicationSummary, Publications};
use hq_http::HttpHqLink;
use lane_http::import::{ImportReport, ImportSource, read_records};
use ledger::StoreId;
use money::Currency;
use reqwest::{RequestBuilder, Response};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use wire::{HQ_PUBLICATION_RECORDS_MAX, HqPublishRequest, HqRecord};

use super::preview::Preview;
use crate::commands::import::{
    confirm_large_import, describe_import, infer_toml_kind, read_column_map, read_import_file,
};
use crate::production::SystemRandom;
use crate::report::{Exit, Report};

/// The maximum total size of the records in one publication, chosen so that it can be sent over a slow
/// connection. A single larger record is sent on its own.
const PUBLICATION_BYTES_MAX: usize = 256 * 1024;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

/// The arguments that identify a head office.
#[derive(Debug, Args)]
pub struct HeadOfficeArgs {
    /// The URL of head office, such as `http://hq.example:7800`.
    #[arg(long = "to", value_name = "URL")]
    pub url: String,
    /// The file that contains head office's token (`hq-token` in its data directory).
    #[arg(long)]
    pub token_file: PathBuf,
}

#[derive(Debug, Args)]
pub struct PublishArgs {
    /// The files to publish, in any format that `lanemesh import` accepts. They take effect in the order
    /// given.
    #[arg(required = true)]
    pub files: Vec<PathBuf>,
    #[command(flatten)]
    pub office: HeadOfficeArgs,
    /// Publish only to the store with this id, as shown by `lanemesh status --json`. Can be repeated
    /// [default: all stores, including future ones].
    #[arg(long, value_name = "ID")]
    pub store: Vec<String>,
    /// The kind of data in all the files, as for `lanemesh import` [default: inferred from each file's header
    /// or name].
    #[arg(long)]
    pub kind: Option<String>,
    /// The currency of prices [default: the currency in a preceding settings file, or else USD].
    #[arg(long)]
    pub currency: Option<Currency>,
    /// A file that maps columns to fields, as for `lanemesh import`.
    #[arg(long, value_name = "FILE")]
    pub map: Option<PathBuf>,
    /// The author's name, as shown in the list of publications.
    #[arg(long, default_value = "head office")]
    pub author: String,
    /// Show the changes compared with earlier publications, without publishing anything.
    #[arg(long)]
    pub dry_run: bool,
    /// Do not ask for confirmation before changing many records or clearing any field.
    #[arg(long)]
    pub yes: bool,
}

pub fn publish(args: &PublishArgs) -> anyhow::Result<Report> {
    crate::commands::reject_card_data(&args.author)?;
    let stores = stores(&args.store)?;
    let (records, mut reports) = read(args)?;
    let mut all = records.iter().flatten();
    if let Some(reason) = all.find_map(lane::validation::card_data_error) {
        anyhow::bail!(reason);
    }
    // Publish each file separately, so that its rows are merged with the results of the earlier files.
    let files = records
        .iter()
        .map(|file| split_into_publications(file))
        .collect::<anyhow::Result<Vec<_>>>()?;
    let office = HeadOfficeClient::new(&args.office)?;
    // Without `--store`, preview against an unused store id. Such a store has received only the publications
    // addressed to all stores.
    let first = stores.iter().flatten().next();
    let store = first.copied().unwrap_or(StoreId([0xff; 16]));
    let link = HttpHqLink::new(&office.url, &office.token)?;
    let preview = office.runtime.block_on(Preview::load(&link, store));
    let mut preview = preview.context("nothing was published")?;
    for (parts, report) in files.iter().zip(&mut reports) {
        for records in parts {
            report
                .summary
                .merge(preview.apply_records(records.clone())?);
        }
    }
    if args.dry_run {
        return Ok(report(args, &[], reports));
    }
    if !args.yes && std::io::stdin().is_terminal() {
        for (file, report) in args.files.iter().zip(&reports) {
            confirm_large_import(file, &json!(report)).context("nothing was published")?;
        }
    }
    let parts = files.concat();
    let count = parts.len();
    let mut numbers: Vec<u64> = Vec::new();
    for records in parts {
        let publish = HqPublishRequest {
            author: args.author.clone(),
            stores: stores.clone(),
            records,
        };
        let number = office
            .publish(&publish)
            .with_context(|| match &numbers[..] {
                [] => {
                    "no publication was confirmed: run `lanemesh hq publications` to see what was \
             published"
                        .to_owned()
                }
                done => format!(
                    "only {} of {count} parts were confirmed as published (numbers {} to {}); \
                 publish the files again",
                    done.len(),
                    done[0],
                    done[done.len() - 1]
                ),
            })?;
        numbers.push(number);
    }
    Ok(report(args, &numbers, reports))
}

/// Reports what was published and which rows of each file were skipped.
fn report(args: &PublishArgs, numbers: &[u64], reports: Vec<ImportReport>) -> Report {
    let text = match (numbers.first(), numbers.last()) {
        (Some(first), Some(last)) if first == last => format!("Published as number {first}."),
        (Some(first), Some(last)) => format!("Published as numbers {first} to {last}."),
        _ => "Nothing was published.".to_owned(),
    };
    let skipped: u64 = reports.iter().map(|report| report.rows_skipped).sum();
    let mut lines = vec![text];
    for (file, report) in args.files.iter().zip(&reports) {
        lines.push(describe_import(
            file,
            &json!(report),
            if args.dry_run {
                "would be published"
            } else {
                "published"
            },
        ));
    }
    Report {
        text: lines.join("\n"),
        json: json!({ "ok": skipped == 0, "numbers": numbers, "files": reports }),
        exit: match skipped {
            0 => Exit::Done,
            _ => Exit::RowsSkipped,
        },
    }
}

fn stores(ids: &[String]) -> anyhow::Result<Option<Vec<StoreId>>> {
    let parsed: Result<Vec<StoreId>, _> = ids.iter().map(|id| id.parse()).collect();
    let parsed = parsed.context("--store takes the id of a store")?;
    Ok((!parsed.is_empty()).then_some(parsed))
}

/// Reads the records of each file, in order.
fn read(args: &PublishArgs) -> anyhow::Result<(Vec<Vec<Record>>, Vec<ImportReport>)> {
    let mut currency = args.currency.unwrap_or(Settings::default().currency);
    let (mut records, mut reports) = (Vec::new(), Vec::new());
    for file in &args.files {
        let (found, report) = read_file(args, file, currency)
            .with_context(|| format!("nothing was published, because of {}", file.display()))?;
        for record in &found {
            if let (Record::SettingsPatch(text), None) = (record, args.currency) {
                let so_far = Settings {
                    currency,
                    ..Settings::default()
                };
                currency = lane::validation::merged_settings(&so_far, text)
                    .map_or(currency, |(merged, _)| merged.currency);
            }
        }
        records.push(found);
        reports.push(report);
    }
    Ok((records, reports))
}

fn read_file(
    args: &PublishArgs,
    file: &Path,
    currency: Currency,
) -> anyhow::Result<(Vec<Record>, ImportReport)> {
    let bytes = read_import_file(file)?;
    let source = ImportSource {
        kind: args.kind.clone().or_else(|| infer_toml_kind(file)),
        author: args.author.clone(),
        bytes: bytes.into(),
        map: read_column_map(args.map.as_deref())?,
        dry_run: false,
        starts_at: None,
    };
    Ok(read_records(&source, currency, Arc::new(SystemRandom))?)
}

fn split_into_publications(records: &[Record]) -> anyhow::Result<Vec<Vec<HqRecord>>> {
    let mut parts: Vec<Vec<HqRecord>> = Vec::new();
    let mut bytes = 0;
    for record in records {
        let record = HqRecord::from_record(record)?;
        bytes += record.0.len();
        match parts.last_mut() {
            Some(part)
                if part.len() < HQ_PUBLICATION_RECORDS_MAX && bytes <= PUBLICATION_BYTES_MAX =>
            {
                part.push(record);
            }
            _ => {
                bytes = record.0.len();
                parts.push(vec![record]);
            }
        }
    }
    Ok(parts)
}

pub fn publications(args: &HeadOfficeArgs) -> anyhow::Result<Report> {
    let listed: Publications = HeadOfficeClient::new(args)?.publications()?;
    let mut lines: Vec<String> = listed.publications.iter().map(publication_line).collect();
    if lines.is_empty() {
        lines.push("Nothing was published.".to_owned());
    }
    lines.extend(listed.stores.iter().map(store_line));
    let json = json!({
        "ok": true,
        "publications": listed.publications,
        "stores": listed.stores,
    });
    Ok(Report::success(lines.join("\n"), json))
}

fn publication_line(publication: &PublicationSummary) -> String {
    let PublicationSummary {
        number,
        author,
        records,
        ..
    } = publication;
    let stores = match &publication.stores {
        None => "every store".to_owned(),
        Some(stores) => {
            let ids: Vec<String> = stores.iter().map(StoreId::to_string).collect();
            ids.join(", ")
        }
    };
    format!("{number:>6}  {records} records by {author}, for {stores}")
}

fn store_line(store: &PublicationProgress) -> String {
    let name = match store.name.as_str() {
        "" => "a store that has sent nothing yet",
        name => name,
    };
    let progress = match (store.applied, store.last) {
        (taken, last) if taken > last => format!(
            "has applied {taken}, which head office does not know about: if head office was \
             restored from a backup, publish again"
        ),
        (taken, last) if taken == last => format!("is up to date at {taken}"),
        (taken, last) => format!("has applied {taken}; {last} is pending"),
    };
    format!("{name} ({}): {progress}", store.store)
}

struct HeadOfficeClient {
    runtime: tokio::runtime::Runtime,
    http: reqwest::Client,
    url: String,
    token: String,
}

#[derive(Deserialize)]
struct Published {
    number: u64,
}

impl HeadOfficeClient {
    fn new(args: &HeadOfficeArgs) -> anyhow::Result<HeadOfficeClient> {
        let token = std::fs::read_to_string(&args.token_file);
        let token = token.with_context(|| {
            let file = args.token_file.display();
            format!("cannot read head office's token from {file}")
        })?;
        Ok(HeadOfficeClient {
            runtime: crate::commands::runtime()?,
            http: reqwest::Client::builder()
                .timeout(REQUEST_TIMEOUT)
                .build()?,
            url: args.url.trim_end_matches('/').to_owned(),
            token: token.trim().to_owned(),
        })
    }

    fn publish(&self, publish: &HqPublishRequest) -> anyhow::Result<u64> {
        let request = self.http.post(format!("{}/v1/publications", self.url));
        let published: Published = self.send(request.body(wire::encode(publish)?))?;
        Ok(published.number)
    }

    fn publications(&self) -> anyhow::Result<Publications> {
        self.send(self.http.get(format!("{}/v1/publications", self.url)))
    }

    fn send<T: DeserializeOwned>(&self, request: RequestBuilder) -> anyhow::Result<T> {
        let request = request.bearer_auth(&self.token);
        self.runtime.block_on(async {
            let response = request.send().await;
            read_response(response.with_context(|| format!("{} does not respond", self.url))?).await
        })
    }
}

async fn read_response<T: DeserializeOwned>(response: Response) -> anyhow::Result<T> {
    let status = response.status();
    let bytes = response.bytes().await?;
    if status.is_success() {
        return serde_json::from_slice(&bytes).context("the response is not from a head office");
    }
    let body: Value = serde_json::from_slice(&bytes).unwrap_or_default();
    let body = body["error"].as_str().unwrap_or_default();
    bail!("head office answered {status}. {body}")
}
