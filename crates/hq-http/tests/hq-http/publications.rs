//! Tests for publishing reference data through head office.

use catalog::{Department, Record};
use hq::{PublicationProgress, Publications};
use hq_http::HttpHqLink;
use ledger::StoreId;
use reqwest::{Client, StatusCode};
use sync::HqLink;
use wire::{HQ_PUBLICATION_RECORDS_MAX, HqPublishRequest, HqRecord};

use crate::office::Office;
use crate::test_store::TestStore;

const ONE: StoreId = StoreId([1; 16]);
const TWO: StoreId = StoreId([2; 16]);

fn record(name: &str) -> HqRecord {
    let department = Department {
        id: "grocery".into(),
        name: name.to_owned(),
    };
    HqRecord::from_record(&Record::Department(department)).unwrap()
}

/// Publishes the given number of records, and returns the publication number or the error message.
pub async fn publish(
    office: &Office,
    stores: Option<Vec<StoreId>>,
    records: usize,
) -> Result<u64, String> {
    let records = vec![record("Grocery"); records];
    send(office, stores, "Ada", records).await
}

async fn send(
    office: &Office,
    stores: Option<Vec<StoreId>>,
    author: &str,
    records: Vec<HqRecord>,
) -> Result<u64, String> {
    let publish = HqPublishRequest {
        author: author.to_owned(),
        stores,
        records,
    };
    let client = Client::builder().no_proxy().build().unwrap();
    let request = client.post(office.url("/v1/publications"));
    let request = request.bearer_auth(office.running.token());
    let response = request.body(wire::encode(&publish).unwrap()).send().await;
    let response = response.unwrap();
    let status = response.status();
    let value: serde_json::Value = response.json().await.unwrap();
    match status {
        StatusCode::OK => Ok(value["number"].as_u64().unwrap()),
        _ => Err(value["error"].as_str().unwrap().to_owned()),
    }
}

fn link(office: &Office) -> HttpHqLink {
    HttpHqLink::new(&office.url(""), office.running.token()).unwrap()
}

/// Returns the number of the store's first publication that is newer than `after`.
async fn next(office: &Office, store: StoreId, after: u64) -> Option<u64> {
    let next = link(office).next_publication(store, after).await.unwrap();
    next.map(|publication| publication.number)
}

async fn listed(office: &Office) -> Publications {
    let response = office.get("/v1/publications").send().await.unwrap();
    response.json().await.unwrap()
}

#[tokio::test]
async fn a_store_receives_only_its_own_publications_in_order() {
    let office = Office::open().await;
    assert_eq!(next(&office, ONE, 0).await, None);
    assert_eq!(publish(&office, None, 1).await, Ok(1));
    assert_eq!(publish(&office, Some(vec![TWO]), 1).await, Ok(2));
    assert_eq!(publish(&office, Some(vec![ONE, ONE]), 2).await, Ok(3));
    assert_eq!(publish(&office, None, 1).await, Ok(4));
    let check = async |store, expected: &[u64]| {
        let mut taken = vec![0];
        while let Some(number) = next(&office, store, *taken.last().unwrap()).await {
            taken.push(number);
        }
        assert_eq!(taken[1..], *expected);
    };
    check(ONE, &[1, 3, 4]).await;
    check(TWO, &[1, 2, 4]).await;
    // A store created later gets every publication that targets all stores.
    check(StoreId([3; 16]), &[1, 4]).await;
}

#[tokio::test]
async fn publications_and_store_progress_survive_a_restart() {
    let office = Office::open().await;
    let mut fixture = TestStore::new(1, 1);
    fixture.sell_some(1);
    office.deliver(&fixture.full_batch()).await;
    assert_eq!(publish(&office, None, 3).await, Ok(1));
    assert_eq!(publish(&office, Some(vec![TWO]), 1).await, Ok(2));
    next(&office, fixture.store, 1).await;
    next(&office, TWO, 0).await;

    let office = Office::open_in(office.close().await).await;
    let listed = listed(&office).await;
    let rows = listed.publications.iter();
    let rows: Vec<_> = rows
        .map(|p| (p.number, p.records, p.stores.clone()))
        .collect();
    assert_eq!(rows, [(1, 3, None), (2, 1, Some(vec![TWO]))]);
    let progress = |store: &PublicationProgress| (store.store, store.last, store.applied);
    let stores: Vec<_> = listed.stores.iter().map(progress).collect();
    assert_eq!(stores, [(fixture.store, 1, 1), (TWO, 2, 0)]);
    let ack = link(&office).deliver(fixture.full_batch()).await.unwrap();
    assert_eq!(
        ack.published, 1,
        "each acknowledgment reports the latest publication"
    );
}

#[tokio::test]
async fn never_reuses_a_number_that_a_store_has_applied() {
    let office = Office::open().await;
    // Simulate restoring head office from a backup: a store has applied publication 5, but head office has no
    // record of it.
    assert_eq!(next(&office, ONE, 5).await, None);
    assert_eq!(publish(&office, None, 1).await, Ok(6));
    assert_eq!(next(&office, ONE, 5).await, Some(6));
}

#[tokio::test]
async fn rejects_invalid_publications() {
    let office = Office::open().await;
    let check = async |stores, author: &str, records, expected: &str| {
        let message = send(&office, stores, author, records).await.unwrap_err();
        assert!(message.contains(expected), "{message}");
    };
    let one = || vec![record("Grocery")];
    check(None, "Ada", Vec::new(), "there are no records").await;
    let many = vec![record("Grocery"); HQ_PUBLICATION_RECORDS_MAX + 1];
    check(None, "Ada", many, "more than 500").await;
    let large = vec![record(&"x".repeat(1024 * 1024))];
    check(None, "Ada", large, "bytes, more than").await;
    check(None, "", one(), "the author must have").await;
    check(Some(Vec::new()), "Ada", one(), "target stores is empty").await;
    let later = vec![HqRecord(vec![1, 0x61, b'x'])];
    check(None, "Ada", later, "upgrade head office").await;
    assert!(listed(&office).await.publications.is_empty());
}
