//! Tests of the cursor feeds.

use std::cell::Cell;
use std::collections::BTreeSet;

use model::{CustomerEvent, DrawerEvent, Event};
use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::access::regional_client;
use crate::office::TestHq;
use crate::receipts::{line, three_branches};
use crate::sharing::load_card;
use crate::test_store::{TIME, TestStore};

/// Reads a feed to its end in small pages, and advances `cursor`.
async fn read(office: &TestHq, feed: &str, cursor: &mut Option<String>) -> Vec<Value> {
    let mut lines = Vec::new();
    loop {
        let after = cursor.iter().map(|cursor| format!("&after={cursor}"));
        let path = format!("/v1/feed/{feed}?limit=7{}", String::from_iter(after));
        let response = office.get(&path).send().await.unwrap();
        assert_eq!(response.status(), StatusCode::OK);
        let header = |name: &str| response.headers()[name].to_str().unwrap().to_owned();
        let has_more = header("lanemesh-more") == "true";
        *cursor = Some(header("lanemesh-cursor"));
        let text = response.text().await.unwrap();
        lines.extend(text.lines().map(|line| line.parse::<Value>().unwrap()));
        if !has_more {
            return lines;
        }
    }
}

#[tokio::test]
async fn readers_get_every_receipt_once_while_stores_upload() {
    let office = TestHq::open().await;
    // Stores 1 and 17 share a shard.
    let stores = [1, 2, 17].map(|id| TestStore::new(id, 2));
    let uploading = Cell::new(stores.len());
    let upload = async |mut store: TestStore| {
        for count in [1, 3, 60, 2, 1, 3] {
            store.sell_some(count);
            office.upload(&store).await;
        }
        uploading.set(uploading.get() - 1);
    };
    let follow = async || {
        let mut cursor = None;
        let mut lines = Vec::new();
        loop {
            let is_last = uploading.get() == 0;
            lines.extend(read(&office, "receipts", &mut cursor).await);
            if is_last {
                return Vec::from_iter(lines.iter().map(Value::to_string));
            }
        }
    };
    let uploads = futures::future::join_all(stores.map(upload));
    let (_, first, second) = tokio::join!(uploads, follow(), follow());
    for lines in [first, second] {
        assert_eq!((lines.len(), BTreeSet::from_iter(&lines).len()), (210, 210));
    }
}

#[tokio::test]
async fn each_feed_has_its_own_events_without_bearer_codes() {
    let (office, [mut a, mut b, _]) = three_branches().await;
    a.sell(|receipt| {
        load_card(receipt, "GC-77001234", 500);
        receipt.detail.secret = Some("9XW2M4TB".to_owned());
    })
    .await;
    let erased = CustomerEvent::CustomerErased {
        customer: "900".into(),
        reason: "requested".to_owned(),
        by: "101".into(),
        at: TIME,
    };
    a.commit(Event::Customer(erased)).await;
    let no_sale = DrawerEvent::NoSale {
        reason: "requested".to_owned(),
        by: "101".into(),
        at: TIME,
    };
    a.commit(Event::Drawer(no_sale)).await;
    let code = a.code();
    b.sell(|receipt| receipt.lines = vec![line(2, Some(&code))])
        .await;

    let text = async |feed| Value::from(read(&office, feed, &mut None).await).to_string();
    let receipts = text("receipts").await;
    assert!(receipts.contains("\"1234\"") && !receipts.contains("GC-77001234"));
    assert!(!receipts.contains("9XW2M4TB"));
    assert!(text("customers").await.contains("customer-erased"));
    let exceptions = text("exceptions").await;
    assert!(exceptions.contains("no-sale") && exceptions.contains("returned than was sold"));
    let stock = read(&office, "stock", &mut None).await;
    let moved = stock.iter().map(|line| line["moves"][0]["milli"].as_i64());
    assert_eq!(BTreeSet::from_iter(moved), [Some(-1000), Some(2000)].into());
}

#[tokio::test]
async fn a_cursor_that_the_feed_did_not_issue_is_refused() {
    let office = TestHq::open().await;
    let mut cursor = None;
    read(&office, "stock", &mut cursor).await;
    let cursor = cursor.unwrap();
    let ahead = cursor.replacen(".0", ".1", 1);
    for (path, expected) in [
        (format!("receipts?after={cursor}"), StatusCode::BAD_REQUEST),
        (format!("stock?after={ahead}"), StatusCode::CONFLICT),
        ("employees".to_owned(), StatusCode::NOT_FOUND),
    ] {
        let request = office.get(&format!("/v1/feed/{path}"));
        assert_eq!(office.expect_failure(request).await.0, expected, "{path}");
    }
}

#[tokio::test]
async fn a_regional_token_reads_only_its_own_stores() {
    let office = TestHq::open().await;
    let stores = [1, 2].map(|id| TestStore::with_sales(id, 1, 1));
    for (store, region) in stores.iter().zip(["North", "South"]) {
        office.enroll_in(region, region, store.store, 1).await;
        office.hq().ingest(store.full_batch(), 1).await.unwrap();
    }

    let client = regional_client(&office, &[hq::AccessScope::Journals], "South").await;
    let only_line: Value = client.get("/v1/feed/receipts").await.unwrap();
    assert_eq!(only_line["store"], json!(stores[1].store));
}
