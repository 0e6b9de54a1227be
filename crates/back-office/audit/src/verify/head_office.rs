//! Reads head office's records, either from its data directory or over HTTP.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use hq::{
    EntryPage, LaneSummary, OfflineHq, PAGE_ENTRIES_MAX, QuarantinedEntry, StoreSummary, TotalRow,
};
use hq_http::{OperatorClient, OperatorError};
use ledger::{LaneId, Seq, StoreBooks, StoreId};
use model::BusinessDay;
use tokio::runtime::Runtime;

use super::tally::TotalsByDay;

/// The maximum number of attempts to get a consistent snapshot over HTTP. An attempt fails if head office
/// receives entries between its requests.
const TRIES_MAX: u32 = 50;
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// A read-only client for head office.
pub struct HqReader {
    pub name: String,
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
    pub fn new(location: &str, token_file: Option<&Path>) -> Result<HqReader> {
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

    /// Checks the integrity of head office's database file, if it is local.
    pub fn check_file(&self) -> Result<()> {
        match &self.source {
            Source::Dir(dir) => Ok(OfflineHq::open(dir)?.check_integrity()?),
            Source::Address(_) => Ok(()),
        }
    }

    /// Returns head office's current records for a store. They are empty if the store is unknown.
    pub fn read_snapshot(&self, store: StoreId) -> Result<HqSnapshot> {
        match &self.source {
            Source::Dir(dir) => {
                // Reopen the database each time to get a fresh snapshot in one transaction.
                let hq = OfflineHq::open(dir)?;
                Ok(HqSnapshot {
                    lanes: lanes_of(hq.stores()?, store),
                    totals: by_day(hq.totals(Some(store))?),
                    quarantined: hq.quarantined_entries(Some(store))?,
                })
            }
            Source::Address(address) => address.snapshot(store),
        }
    }

    pub fn read_stores(&self) -> Result<Vec<StoreSummary>> {
        Ok(match &self.source {
            Source::Dir(dir) => OfflineHq::open(dir)?.stores()?,
            Source::Address(at) => at.runtime.block_on(at.client.list("/v1/stores"))?,
        })
    }

    /// Returns a store's books for the days from `from` to `to`, inclusive.
    pub fn read_books(
        &self,
        store: StoreId,
        from: Option<BusinessDay>,
        to: Option<BusinessDay>,
    ) -> Result<StoreBooks> {
        let page = |from| -> Result<StoreBooks> {
            let range = day_parameter("from", from) + &day_parameter("to", to);
            let path = format!("/v1/books?store={store}{range}");
            Ok(match &self.source {
                Source::Dir(dir) => OfflineHq::open(dir)?.books(store, from, to)?,
                Source::Address(at) => at.runtime.block_on(at.client.get(&path))?,
            })
        };
        let mut books = page(from)?;
        while books.next.is_some() {
            let more = page(books.next)?;
            books.days.extend(more.days);
            books.next = more.next;
        }
        Ok(books)
    }

    pub fn read_liabilities(
        &self,
        store: StoreId,
        to: Option<BusinessDay>,
    ) -> Result<hq::StoreLiabilities> {
        let path = format!("/v1/liabilities?store={store}{}", day_parameter("to", to));
        Ok(match &self.source {
            Source::Dir(dir) => OfflineHq::open(dir)?.liabilities(store, to)?,
            Source::Address(at) => at.runtime.block_on(at.client.get(&path))?,
        })
    }

    /// Returns a page of a lane's entries.
    pub fn read_entries(&self, store: StoreId, lane: LaneId, from: Seq) -> Result<EntryPage> {
        let path =
            format!("/v1/lanes/{lane}/entries?store={store}&from={from}&limit={PAGE_ENTRIES_MAX}");
        Ok(match &self.source {
            Source::Dir(dir) => {
                OfflineHq::open(dir)?.lane_entries(store, lane, from, PAGE_ENTRIES_MAX)?
            }
            Source::Address(at) => at.runtime.block_on(at.client.get(&path))?,
        })
    }
}

fn day_parameter(name: &str, day: Option<BusinessDay>) -> String {
    day.map_or(String::new(), |day| format!("&{name}={day}"))
}

fn token(file: Option<&Path>) -> Result<String> {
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
    rows.into_iter()
        .map(|row| ((row.day, row.lane), row.total))
        .collect()
}

impl Address {
    fn snapshot(&self, store: StoreId) -> Result<HqSnapshot> {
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
        let client = &self.client;
        let path = |list| format!("/v1/{list}?store={store}");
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
