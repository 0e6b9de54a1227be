//! Reads head office's records, either from its data directory or over HTTP.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, bail};
use hq::{
    EntryPage, LaneSummary, OfflineHq, PAGE_ENTRIES_MAX, QuarantinedEntry, StoreSummary, TotalRow,
    TotalsFilter,
};
use hq_http::{OperatorClient, OperatorError};
use ledger::{LaneId, Seq, StoreId};
use tokio::runtime::Runtime;

use super::tally::TotalsByDay;

/// The maximum number of attempts to get a consistent snapshot over HTTP. An attempt fails if head office
/// receives entries between its requests.
const TRIES_MAX: u32 = 50;
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// A read-only client for head office.
pub struct HqReader {
    name: String,
    source: Source,
}

enum Source {
    Dir(PathBuf),
    Address(Box<Address>),
}

struct Address {
    runtime: Runtime,
    client: OperatorClient,
}

/// A consistent snapshot of head office's records for one store.
#[derive(Default)]
pub struct HqSnapshot {
    pub lanes: BTreeMap<LaneId, LaneSummary>,
    pub totals: TotalsByDay,
    pub quarantined: Vec<QuarantinedEntry>,
}

impl HqReader {
    /// Creates a client. `location` is a data directory, or a URL, which needs an operator's token.
    pub fn new(location: &str, token_file: Option<&Path>) -> anyhow::Result<HqReader> {
        let source = if location.starts_with("http://") || location.starts_with("https://") {
            Source::Address(Box::new(Address {
                runtime: Runtime::new().context("cannot start the async runtime")?,
                client: OperatorClient::new(&location.parse()?, &token(token_file)?)?,
            }))
        } else {
            Source::Dir(PathBuf::from(location))
        };
        Ok(HqReader {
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
                        ..TotalsFilter::default()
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
            Source::Address(address) => {
                let path = format!(
                    "/v1/lanes/{lane}/entries?store={store}&from={from}&limit={PAGE_ENTRIES_MAX}"
                );
                Ok(address.runtime.block_on(address.client.get(&path))?)
            }
        }
    }
}

fn token(file: Option<&Path>) -> anyhow::Result<String> {
    let file = file.context(
        "head office's URL needs an operator's token with the scopes read and journals: pass it with \
         --hq-token-file",
    )?;
    std::fs::read_to_string(file)
        .with_context(|| format!("the token in {} cannot be read", file.display()))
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

impl Address {
    fn snapshot(&self, store: StoreId) -> anyhow::Result<HqSnapshot> {
        for _ in 0..TRIES_MAX {
            if let Some(snapshot) = self.runtime.block_on(self.try_snapshot(store))? {
                return Ok(snapshot);
            }
            std::thread::sleep(RETRY_DELAY);
        }
        bail!(
            "it is receiving entries faster than they can be checked; verify again at a quieter \
             time"
        )
    }

    /// Returns `None` if head office received entries between the requests.
    async fn try_snapshot(&self, store: StoreId) -> Result<Option<HqSnapshot>, OperatorError> {
        let (client, path) = (&self.client, |list| format!("/v1/{list}?store={store}"));
        let lanes = lanes_of(client.list(&path("stores")).await?, store);
        let totals = by_day(client.list(&path("totals")).await?);
        if lanes != lanes_of(client.list(&path("stores")).await?, store) {
            return Ok(None);
        }
        Ok(Some(HqSnapshot {
            lanes,
            totals,
            quarantined: client.list(&path("quarantine")).await?,
        }))
    }
}
