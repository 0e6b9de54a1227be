//! A test fixture that runs head office on a free local port, with a client for it.

use std::path::Path;
use std::sync::Mutex;

use hq::sql::SqlConnection;
use hq::{EntryPage, HeadOffice, HqConnections, HqError, QuarantinedEntry, StoreSummary, TotalRow};
pub use hq_http::now_ms;
use hq_http::{HqConfig, HttpHqLink, RequestSigner, RunningHq, serve};
use ledger::{LaneId, StoreId};
use reqwest::{Client, Method, RequestBuilder, StatusCode};
use serde::de::DeserializeOwned;
use serde_json::Value;
use sync::{HqLink, SyncLink};
use tempfile::TempDir;
use wire::{HqBatch, HqLaneKey, HqLaneKeys, HqStoreProfile};

use crate::postgres::{connect, write};
use crate::test_store::TestStore;

#[derive(derive_more::Deref)]
pub struct TestHq {
    pub dir: TempDir,
    #[deref]
    pub running: RunningHq,
    client: Client,
}

pub fn config(dir: &Path) -> HqConfig {
    HqConfig {
        database: testkit::postgres::database_for(dir),
        ..HqConfig::new(dir, ([127, 0, 0, 1], 0).into())
    }
}

pub const STORE: StoreId = StoreId([1; 16]);
pub const OTHER: StoreId = StoreId([2; 16]);

/// The lane that signs the requests of [`TestHq::link`]. It is the first lane of every test store.
pub const SIGNING_LANE: LaneId = LaneId([1; 16]);

pub fn secret_key(store: StoreId, lane: LaneId) -> Vec<u8> {
    [store.0, lane.0].concat()
}

pub fn lane_key(store: StoreId, lane: LaneId) -> HqLaneKey {
    let signer = RequestSigner::new(&secret_key(store, lane)).unwrap();
    let peer = signer.peer().to_owned();
    HqLaneKey { lane, peer }
}

pub fn active_keys(store: StoreId, lanes: &[LaneId]) -> HqLaneKeys {
    HqLaneKeys {
        active: lanes.iter().map(|lane| lane_key(store, *lane)).collect(),
        retired: Vec::new(),
    }
}

pub fn store_profile(store: StoreId, lanes: &[LaneId]) -> HqStoreProfile {
    HqStoreProfile {
        store,
        currency: "USD".to_owned(),
        time_zone: "UTC".to_owned(),
        lanes: active_keys(store, lanes),
    }
}

pub fn disk(dir: &Path) -> providers::SharedDisk {
    std::sync::Arc::new(storage::FileDisk::new(dir).unwrap())
}

/// Opens head office without a server, on the engine under test.
pub async fn open_database(dir: &Path, disk: providers::SharedDisk) -> hq::OpenedHq {
    let database = testkit::postgres::database_for(dir);
    let open = tokio::task::spawn_blocking(move || match database {
        Some(url) => HeadOffice::open_with(&disk, hq_postgres::connect(&url)?),
        None => HeadOffice::open(disk),
    });
    open.await.unwrap().unwrap()
}

/// Runs a test that makes one call at a time against an empty head office, on the engine under test.
///
/// A PostgreSQL schema and its connections take longer to create than such a test takes to run. So this opens few
/// connections, and empties the schema for the next test.
pub async fn with_empty_hq(test: impl AsyncFnOnce(HeadOffice)) {
    static EMPTY_DATABASES: Mutex<Vec<String>> = Mutex::new(Vec::new());

    let dir = temp_dir();
    let reused = EMPTY_DATABASES.lock().unwrap().pop();
    let database = reused.or_else(|| testkit::postgres::database_for(dir.path()));

    let disk = disk(dir.path());
    let url = database.clone();
    let open = tokio::task::spawn_blocking(move || {
        let Some(url) = url else {
            return HeadOffice::open(disk);
        };
        let one = || vec![Box::new(connect(&url)) as Box<dyn SqlConnection>];
        let connections = HqConnections {
            lookups: one(),
            readers: one(),
            writers: one(),
            uploaders: one(),
        };
        HeadOffice::open_with(&disk, connections)
    });
    let opened = open.await.unwrap().unwrap();

    test(opened.hq).await;
    opened.closed.wait().await;

    let Some(url) = database else { return };
    let empty = tokio::task::spawn_blocking(move || {
        let tables = hq::schema_tables().into_iter();
        let script = String::from_iter(tables.map(|it| format!("DELETE FROM {};", it.name)));
        write(&connect(&url), |tx| tx.connection().execute_script(&script)).unwrap();
        EMPTY_DATABASES.lock().unwrap().push(url);
    });
    empty.await.unwrap();
}

pub fn temp_dir() -> TempDir {
    tempfile::tempdir().unwrap()
}

/// Returns whether a test that applies only to SQLite can run, and prints a notice if not.
pub fn is_on_sqlite() -> bool {
    let is_postgres = testkit::postgres::is_selected();
    if is_postgres {
        testkit::notice("this test applies only to SQLite");
    }
    !is_postgres
}

#[track_caller]
pub fn assert_contains(text: impl std::fmt::Display, expected: &str) {
    assert!(text.to_string().contains(expected), "{text}");
}

#[track_caller]
pub fn assert_status<T: std::fmt::Debug>(result: Result<T, hq_http::OperatorError>, status: u16) {
    assert_eq!(result.unwrap_err().status, Some(status));
}

impl TestHq {
    pub async fn open() -> TestHq {
        TestHq::open_in(temp_dir()).await
    }

    pub async fn open_in(dir: TempDir) -> TestHq {
        TestHq::open_with(dir, |_| {}).await
    }

    /// Starts head office with a changed configuration.
    pub async fn open_with(dir: TempDir, change: impl FnOnce(&mut HqConfig)) -> TestHq {
        let mut config = config(dir.path());
        change(&mut config);
        let running = serve(config).await.unwrap();
        let client = running.address().client().unwrap().build().unwrap();
        TestHq {
            dir,
            running,
            client,
        }
    }

    pub async fn restart(self) -> TestHq {
        TestHq::open_in(self.close().await).await
    }

    /// Stops the server and returns its data directory.
    pub async fn close(self) -> TempDir {
        self.running.shutdown().await;
        self.dir
    }

    pub fn url(&self, path: &str) -> String {
        format!("{}{path}", self.running.url())
    }

    /// Returns the link of a store's first lane. The store is enrolled on first use.
    pub async fn link(&self, store: StoreId) -> HttpHqLink {
        let profile = store_profile(store, &[SIGNING_LANE]);
        let name = format!("Shop {}", store.short());
        match self.hq().enroll_directly(&name, "", profile, 1).await {
            Ok(()) | Err(HqError::Conflict(_)) => self.unenrolled_link(store, SIGNING_LANE),
            Err(error) => panic!("{error}"),
        }
    }

    /// Enrolls a store that has no keys.
    pub async fn enroll_in(&self, region: &str, name: &str, store: StoreId, at_ms: u64) {
        self.hq()
            .enroll_directly(name, region, store_profile(store, &[]), at_ms)
            .await
            .unwrap();
    }

    /// Returns the link of any lane, after the store's first lane has endorsed it.
    pub async fn lane_link(&self, store: StoreId, lane: LaneId) -> HttpHqLink {
        let lanes = active_keys(store, &[lane]);
        let first = self.link(store).await;
        first.report_lanes(store, lanes).await.unwrap();
        self.unenrolled_link(store, lane)
    }

    /// Returns a link with a lane's key, without telling head office about it.
    pub fn unenrolled_link(&self, store: StoreId, lane: LaneId) -> HttpHqLink {
        HttpHqLink::new(self.address(), &secret_key(store, lane)).unwrap()
    }

    /// Starts a request without credentials.
    pub fn anonymous(&self, method: Method, path: &str) -> RequestBuilder {
        self.client.request(method, self.url(path))
    }

    /// Delivers a batch and returns the number of entries up to the acknowledged heads.
    pub async fn deliver(&self, batch: HqBatch) -> u64 {
        let link = self.link(batch.store).await;
        let ack = link.deliver(batch).await.unwrap();
        let journals = ack.journals.unwrap();
        journals
            .values()
            .map(|journal| journal.head.next_seq - 1)
            .sum()
    }

    pub fn get(&self, path: &str) -> RequestBuilder {
        self.anonymous(Method::GET, path).bearer_auth(self.token())
    }

    /// Delivers all of a store's entries.
    pub async fn upload(&self, store: &TestStore) -> u64 {
        self.deliver(store.full_batch()).await
    }

    pub async fn fetch<T: DeserializeOwned>(&self, path: &str) -> T {
        self.operator().get(path).await.unwrap()
    }

    pub async fn submit<T: DeserializeOwned>(&self, path: &str, body: &impl serde::Serialize) -> T {
        self.operator().post(path, body).await.unwrap()
    }

    pub async fn assert_no_quarantine(&self) {
        assert_eq!(self.quarantined().await, []);
    }

    /// Returns the quarantined entry, of which there must be exactly one.
    pub async fn only_quarantined(&self) -> QuarantinedEntry {
        let [entry] = self.quarantined().await.try_into().unwrap();
        entry
    }

    /// Fetches every page of a list.
    pub async fn list<T: DeserializeOwned>(&self, path: &str) -> Vec<T> {
        self.operator().list(path).await.unwrap()
    }

    pub async fn stores(&self) -> Vec<StoreSummary> {
        self.list("/v1/stores").await
    }

    pub async fn totals(&self, query: &str) -> Vec<TotalRow> {
        self.list(&format!("/v1/totals{query}")).await
    }

    pub async fn quarantined(&self) -> Vec<QuarantinedEntry> {
        self.list("/v1/quarantine").await
    }

    /// Asserts that head office holds exactly the store's copy of a lane's journal.
    pub async fn assert_journal(&self, store: &TestStore, lane: usize, limit: usize) {
        let held = self.journal(store, lane, limit).await;
        assert_eq!(held, store.journal(lane), "lane {lane}");
    }

    /// Fetches a lane's whole journal, page by page.
    pub async fn journal(
        &self,
        store: &TestStore,
        lane: usize,
        limit: usize,
    ) -> Vec<(u64, Vec<u8>)> {
        let lane = store.lane(lane);
        let store = store.store;

        let mut journal = Vec::new();
        let mut from = Some(1);
        while let Some(seq) = from {
            let path = format!("/v1/lanes/{lane}/entries?store={store}&from={seq}&limit={limit}");
            let page: EntryPage = self.fetch(&path).await;
            assert!(page.entries.len() <= limit);
            for entry in page.entries {
                assert_eq!(entry.hash, entry.to_entry(lane).hash());
                journal.push((entry.seq, entry.bytes));
            }
            from = page.next;
        }
        journal
    }

    /// Sends a request that is expected to fail, and returns the status and error message.
    pub async fn expect_failure(&self, request: RequestBuilder) -> (StatusCode, String) {
        let response = request.send().await.unwrap();
        let status = response.status();
        let value: Value = response.json().await.unwrap();
        (status, value["error"].as_str().unwrap().to_owned())
    }
}
