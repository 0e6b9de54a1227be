//! A test fixture that runs head office on a free local port, with a client for it.

use std::net::SocketAddr;
use std::path::Path;

use hq::{EntryPage, QuarantinedEntry, StoreSummary, TotalRow};
use hq_http::{HqConfig, RunningHq, serve};
use ledger::{LaneId, StoreId};
use reqwest::{Client, RequestBuilder, StatusCode};
use serde::de::DeserializeOwned;
use serde_json::Value;
use tempfile::TempDir;
use wire::{HqAck, HqBatch};

pub struct Office {
    pub dir: TempDir,
    pub running: RunningHq,
    client: Client,
}

pub fn config(dir: &Path) -> HqConfig {
    HqConfig {
        dir: dir.to_owned(),
        listen: SocketAddr::from(([127, 0, 0, 1], 0)),
    }
}

impl Office {
    pub async fn open() -> Office {
        Office::open_in(tempfile::tempdir().unwrap()).await
    }

    pub async fn open_in(dir: TempDir) -> Office {
        let running = serve(config(dir.path())).await.unwrap();
        let client = Client::builder().no_proxy().build().unwrap();
        Office {
            dir,
            running,
            client,
        }
    }

    /// Stops the server and returns its data directory.
    pub async fn close(self) -> TempDir {
        self.running.shutdown().await;
        self.dir
    }

    pub fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.running.local_addr())
    }

    pub fn post(&self, store: StoreId, body: Vec<u8>) -> RequestBuilder {
        let url = self.url(&format!("/v1/stores/{store}/batches"));
        self.client.post(url).body(body)
    }

    /// Delivers a batch and returns the number of entries up to the acknowledged heads.
    pub async fn deliver(&self, batch: &HqBatch) -> u64 {
        let body = wire::encode(batch).unwrap();
        let request = self.post(batch.store, body);
        let response = request.bearer_auth(self.running.token()).send().await;
        let response = response.unwrap();
        assert_eq!(response.status(), StatusCode::OK);
        let bytes = response.bytes().await.unwrap();
        let ack: HqAck = wire::decode_compressed(&bytes).unwrap();
        let journals = ack.journals.unwrap();
        journals
            .values()
            .map(|journal| journal.head.next_seq - 1)
            .sum()
    }

    pub fn get(&self, path: &str) -> RequestBuilder {
        let request = self.client.get(self.url(path));
        request.bearer_auth(self.running.token())
    }

    async fn json<T: DeserializeOwned>(&self, path: &str, field: &str) -> T {
        let response = self.get(path).send().await.unwrap();
        assert_eq!(response.status(), StatusCode::OK, "{path}");
        let mut value: Value = response.json().await.unwrap();
        serde_json::from_value(value[field].take()).unwrap()
    }

    pub async fn stores(&self) -> Vec<StoreSummary> {
        self.json("/v1/stores", "stores").await
    }

    pub async fn totals(&self, query: &str) -> Vec<TotalRow> {
        self.json(&format!("/v1/totals{query}"), "totals").await
    }

    pub async fn quarantined(&self) -> Vec<QuarantinedEntry> {
        self.json("/v1/quarantine", "quarantined").await
    }

    /// Fetches a lane's whole journal, page by page.
    pub async fn journal(&self, store: StoreId, lane: LaneId, limit: usize) -> Vec<(u64, Vec<u8>)> {
        let mut journal = Vec::new();
        let mut from = Some(1);
        while let Some(seq) = from {
            let path = format!("/v1/lanes/{lane}/entries?store={store}&from={seq}&limit={limit}");
            let response = self.get(&path).send().await.unwrap();
            let page: EntryPage = response.json().await.unwrap();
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
