//! Reads head office's records, either from its data directory or over HTTP.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, anyhow, bail};
use hq::{
    EntryPage, LaneSummary, OfflineHq, PAGE_ENTRIES_MAX, QuarantinedEntry, StoreSummary, TotalRow,
    TotalsFilter,
};
use ledger::{LaneId, Seq, StoreId};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use tokio::runtime::Runtime;

use super::tally::TotalsByDay;

/// The timeout for one request to head office.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// The maximum number of attempts to get a consistent snapshot over HTTP. An attempt fails if head office
/// receives entries between its requests.
const TRIES_MAX: u32 = 50;
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// A read-only client for head office.
pub struct HeadOffice {
    name: String,
    source: Source,
}

enum Source {
    Dir(PathBuf),
    Address(Address),
}

struct Address {
    runtime: Runtime,
    http: reqwest::Client,
    url: String,
    token: String,
}

/// A consistent snapshot of head office's records for one store.
#[derive(Default)]
pub struct HqSnapshot {
    pub lanes: BTreeMap<LaneId, LaneSummary>,
    pub totals: TotalsByDay,
    pub quarantined: Vec<QuarantinedEntry>,
}

impl HeadOffice {
    /// Creates a client. `location` is a data directory or an HTTP URL. The access token is read from
    /// `token_file` if given, and otherwise from the first lane directory that contains a token.
    pub fn new(
        location: &str,
        token_file: Option<&Path>,
        lanes: &[PathBuf],
    ) -> anyhow::Result<HeadOffice> {
        let source = if location.starts_with("http://") || location.starts_with("https://") {
            Source::Address(Address {
                runtime: Runtime::new().context("cannot start the async runtime")?,
                http: reqwest::Client::builder()
                    .timeout(REQUEST_TIMEOUT)
                    .build()?,
                url: location.trim_end_matches('/').to_owned(),
                token: token(token_file, lanes)?,
            })
        } else {
            Source::Dir(PathBuf::from(location))
        };
        Ok(HeadOffice {
            name: format!("head office ({location})"),
            source,
        })
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    /// Checks the integrity of head office's database file, if it is local.
    pub fn check_file(&self) -> anyhow::Result<()> {
        match &self.source {
            Source::Dir(dir) => Ok(OfflineHq::open(dir)?.check_integrity()?),
            Source::Address(_) => Ok(()),
        }
    }

    /// Returns head office's current records for a store. They are empty if the store is unknown.
    pub fn read_snapshot(&self, store: StoreId) -> anyhow::Result<HqSnapshot> {
        match &self.source {
            Source::Dir(dir) => {
                // Reopen the database each time to get a fresh snapshot in one transaction.
                let hq = OfflineHq::open(dir)?;
                Ok(HqSnapshot {
                    lanes: lanes_of(hq.stores()?, store),
                    totals: by_day(hq.totals(&TotalsFilter {
                        store: Some(store),
                        day: None,
                    })?),
                    quarantined: hq.quarantined_entries(Some(store))?,
                })
            }
            Source::Address(address) => address.snapshot(store),
        }
    }

    /// Returns a page of a lane's entries.
    pub fn read_entries(
        &self,
        store: StoreId,
        lane: LaneId,
        from: Seq,
    ) -> anyhow::Result<EntryPage> {
        match &self.source {
            Source::Dir(dir) => {
                Ok(OfflineHq::open(dir)?.lane_entries(store, lane, from, PAGE_ENTRIES_MAX)?)
            }
            Source::Address(address) => address.get(&format!(
                "/v1/lanes/{lane}/entries?store={store}&from={from}&limit={PAGE_ENTRIES_MAX}"
            )),
        }
    }
}

/// Reads head office's token from `file`, or else from a lane's data directory.
fn token(file: Option<&Path>, lanes: &[PathBuf]) -> anyhow::Result<String> {
    let read = |path: &Path| std::fs::read_to_string(path).map(|text| text.trim().to_owned());
    if let Some(file) = file {
        return read(file)
            .with_context(|| format!("head office's token in {} cannot be read", file.display()));
    }
    let known = lanes.iter().map(|lane| lane.join(hq::TOKEN_FILE));
    known
        .filter_map(|path| read(&path).ok())
        .next()
        .ok_or_else(|| {
            anyhow!("none of these lanes has head office's token: pass it with --hq-token-file")
        })
}

fn lanes_of(stores: Vec<StoreSummary>, store: StoreId) -> BTreeMap<LaneId, LaneSummary> {
    let summary = stores.into_iter().find(|summary| summary.store == store);
    let lanes = summary.map(|summary| summary.lanes).unwrap_or_default();
    lanes.into_iter().map(|lane| (lane.lane, lane)).collect()
}

fn by_day(rows: Vec<TotalRow>) -> TotalsByDay {
    // Skip days on which no receipt could be counted.
    rows.into_iter()
        .filter(|row| row.total.receipts > 0)
        .map(|row| ((row.day, row.lane), row.total))
        .collect()
}

#[derive(Deserialize)]
struct Stores {
    stores: Vec<StoreSummary>,
}

#[derive(Deserialize)]
struct TotalRows {
    totals: Vec<TotalRow>,
}

#[derive(Deserialize)]
struct QuarantinedEntries {
    quarantined: Vec<QuarantinedEntry>,
}

impl Address {
    fn snapshot(&self, store: StoreId) -> anyhow::Result<HqSnapshot> {
        for _ in 0..TRIES_MAX {
            let before: Stores = self.get("/v1/stores")?;
            let totals: TotalRows = self.get(&format!("/v1/totals?store={store}"))?;
            let after: Stores = self.get("/v1/stores")?;
            let lanes = lanes_of(before.stores, store);
            // The three responses form a consistent snapshot as long as head office received no entries
            // between them.
            if lanes == lanes_of(after.stores, store) {
                let quarantined: QuarantinedEntries =
                    self.get(&format!("/v1/quarantine?store={store}"))?;
                return Ok(HqSnapshot {
                    lanes,
                    totals: by_day(totals.totals),
                    quarantined: quarantined.quarantined,
                });
            }
            std::thread::sleep(RETRY_DELAY);
        }
        bail!(
            "it is receiving entries faster than they can be checked; verify again at a quieter \
         time"
        )
    }

    fn get<T: DeserializeOwned>(&self, path: &str) -> anyhow::Result<T> {
        let request = self.http.get(format!("{}{path}", self.url));
        let request = request.bearer_auth(&self.token);
        self.runtime.block_on(async {
            let response = request
                .send()
                .await
                .map_err(|error| anyhow!("it does not respond: {}", format_error_chain(&error)))?;
            let status = response.status();
            let bytes = response.bytes().await?;
            if !status.is_success() {
                let body: serde_json::Value = serde_json::from_slice(&bytes).unwrap_or_default();
                let body = body["error"].as_str().unwrap_or_default();
                bail!("it responded with {status}. {body}");
            }
            serde_json::from_slice(&bytes).context("the response is not from a head office server")
        })
    }
}

/// Formats an error with its chain of causes.
fn format_error_chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        text.push_str(&format!(": {cause}"));
        source = cause.source();
    }
    text
}
