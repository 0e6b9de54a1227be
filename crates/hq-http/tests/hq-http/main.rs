//! End-to-end tests of head office with a real server, database and sockets.

mod forks;
mod link;
mod office;
mod publications;
mod receipts;
mod test_store;
mod witness;

use std::fs;
use std::sync::Arc;

use hq::{OfflineHq, TotalsFilter};
use hq_http::{HttpHqLink, ServeError, serve};
use ledger::{DayTotal, Fact, LaneId, StoreId};
use money::Currency;
use office::{Office, config};
use reqwest::StatusCode;
use sync::{HqLink, HqLinkError as LinkError};
use test_store::{DAY, TestStore};
use wire::MESSAGE_BYTES_MAX;

/// Asserts that head office holds exactly the store's journals.
async fn assert_holds(office: &Office, fixture: &TestStore, lanes: usize) {
    for lane in 0..lanes {
        let held = office.journal(fixture.store, fixture.lane(lane), 7).await;
        assert_eq!(held, fixture.journal(lane), "lane {lane}");
    }
    let stores = office.stores().await;
    let store = stores.iter().find(|s| s.store == fixture.store).unwrap();
    assert_eq!(store.entries, fixture.committed.len() as u64);
}

fn cash(receipts: u64, total: i64) -> DayTotal {
    DayTotal {
        receipts,
        gross: total,
        total,
        tenders: [("cash".to_owned(), total)].into(),
        ..DayTotal::zero(Currency::USD)
    }
}

#[tokio::test]
async fn ingesting_batches_is_idempotent() {
    let office = Office::open().await;
    let mut store = TestStore::new(1, 3);
    assert_eq!(office.deliver(&store.full_batch()).await, 0);
    store.sell_some(30);
    let steps = [
        ((1, 10), 10),
        ((1, 10), 10),
        ((5, 12), 12),
        ((1, 3), 12),
        ((13, 30), 30),
        ((1, 30), 30),
        ((31, 40), 30),
    ];
    for ((from, to), held) in steps {
        let got = office.deliver(&store.batch(from, to)).await;
        assert_eq!(got, held, "after {from} to {to}");
    }
    assert_holds(&office, &store, 3).await;
    assert!(office.quarantined().await.is_empty());
    let totals = office.totals("").await;
    let receipts: u64 = totals.iter().map(|row| row.total.receipts).sum();
    assert_eq!(receipts, 30, "no receipt counts twice");
}

#[tokio::test]
async fn entries_after_a_gap_are_ignored_without_blocking_other_journals() {
    let office = Office::open().await;
    let mut store = TestStore::new(1, 2);
    store.sell_some(10);
    assert_eq!(office.deliver(&store.batch(3, 10)).await, 0);
    assert_eq!(office.deliver(&store.batch(1, 4)).await, 4);
    assert_eq!(office.deliver(&store.batch(6, 10)).await, 7);
    assert!(office.quarantined().await.is_empty());
    assert_eq!(office.deliver(&store.batch(5, 10)).await, 10);
    assert_holds(&office, &store, 2).await;
}

#[tokio::test]
async fn a_restart_keeps_the_heads_the_token_and_the_data() {
    let office = Office::open().await;
    let token = office.running.token().to_owned();
    let mut store = TestStore::new(1, 2);
    store.sell_some(6);
    office.deliver(&store.full_batch()).await;
    let totals = office.totals("").await;

    let office = Office::open_in(office.close().await).await;
    assert_eq!(office.running.token(), token);
    assert_eq!(office.running.quarantined(), None);
    assert_eq!(office.deliver(&store.batch(1, 0)).await, 6);
    assert_eq!(office.totals("").await, totals);
    store.sell_some(6);
    assert_eq!(office.deliver(&store.batch(7, 12)).await, 12);
    assert_holds(&office, &store, 2).await;
}

#[tokio::test]
async fn totals_match_the_receipts() {
    let office = Office::open().await;
    let (mut first, mut second) = (TestStore::new(1, 2), TestStore::new(2, 1));
    first.commit(0, Fact::LaneClosed);
    first.sell(0, DAY, 1000);
    first.sell(0, DAY, 250);
    first.sell(1, DAY, 99);
    first.sell(1, "2026-11-28", 1);
    second.sell(0, DAY, 5);
    for store in [&first, &second] {
        // Deliver two batches, so that the second one has to read and update the stored totals.
        office.deliver(&store.batch(1, 2)).await;
        office.deliver(&store.batch(3, 9)).await;
    }
    let check = async |query: &str, expected: &[(u8, &str, u32, DayTotal)]| {
        let rows = office.totals(query).await;
        let days: Vec<String> = rows.iter().map(|r| r.day.to_string()).collect();
        let got: Vec<_> = rows
            .iter()
            .zip(&days)
            .map(|(r, day)| (r.store.0[0], day.as_str(), r.lane_number, r.total.clone()))
            .collect();
        assert_eq!(got, expected, "{query}");
    };
    let all = [
        (1, DAY, 1, cash(2, 1250)),
        (1, DAY, 2, cash(1, 99)),
        (1, "2026-11-28", 2, cash(1, 1)),
        (2, DAY, 1, cash(1, 5)),
    ];
    check("", &all).await;
    check(&format!("?store={}", first.store), &all[..3]).await;
    check("?day=2026-11-28", &all[2..3]).await;
    check(&format!("?store={}&day={DAY}", second.store), &all[3..]).await;
    check("?day=1999-01-01", &[]).await;
}

#[tokio::test]
async fn two_stores_never_mix() {
    let office = Office::open().await;
    // The two stores even use the same lane ids.
    let (mut first, mut second) = (TestStore::new(1, 2), TestStore::new(2, 2));
    first.sell_some(8);
    second.sell_some(5);
    assert_eq!(office.deliver(&first.batch(1, 4)).await, 4);
    assert_eq!(office.deliver(&second.full_batch()).await, 5);
    assert_eq!(office.deliver(&first.batch(5, 8)).await, 8);
    assert_holds(&office, &first, 2).await;
    assert_holds(&office, &second, 2).await;
    // A batch that claims to be from one store but contains another store's entries is not accepted.
    let foreign = TestStore::new(3, 2).batch_of(&first.committed);
    assert_eq!(office.deliver(&foreign).await, 0);
    let stores = office.stores().await;
    let third = &stores[2];
    assert_eq!((third.entries, third.quarantined), (0, 2));
    assert!(office.quarantined().await[0].reason.contains("belongs to"));
}

#[tokio::test]
async fn quarantines_entries_that_break_a_chain_without_blocking_others() {
    let office = Office::open().await;
    let mut store = TestStore::new(1, 3);
    store.sell_some(9);
    let mut entries = store.committed.clone();
    // Lane 2's second entry is corrupted, and lane 3's third entry is labeled with the wrong lane.
    entries[4].bytes[40] ^= 1;
    entries[8].lane = LaneId([9; 16]);
    let batch = store.batch_of(&entries);
    assert_eq!(office.deliver(&batch).await, 6);
    assert_eq!(office.journal(store.store, store.lane(0), 9).await.len(), 3);
    assert_eq!(office.journal(store.store, store.lane(1), 9).await.len(), 1);
    assert_eq!(office.journal(store.store, store.lane(2), 9).await.len(), 2);
    let quarantined = || async {
        let rows = office.quarantined().await;
        rows.iter()
            .map(|e| (e.lane.0[0], e.seq, e.stored))
            .collect::<Vec<_>>()
    };
    // The entries that follow a gap are left for the store to send again.
    let expected = [(2, 2, false)];
    assert_eq!(quarantined().await, expected);
    office.deliver(&batch).await;
    assert_eq!(
        quarantined().await,
        expected,
        "a repeated entry is quarantined only once"
    );
    // Once the intact entries are uploaded, each lane's hash chain continues from where it stopped.
    assert_eq!(office.deliver(&store.full_batch()).await, 9);
    assert_holds(&office, &store, 3).await;
    let receipts: u64 = office
        .totals("")
        .await
        .iter()
        .map(|r| r.total.receipts)
        .sum();
    assert_eq!(receipts, 9);
}

#[tokio::test]
async fn a_lane_downloads_a_journal_page_by_page() {
    let office = Office::open().await;
    let mut store = TestStore::new(1, 1);
    let link = HttpHqLink::new(&office.url(""), office.running.token()).unwrap();
    let (id, lane) = (store.store, store.lane(0));
    assert_eq!(link.fetch_entries(id, lane, 1).await, Ok(Vec::new()));
    (0..1_100).for_each(|_| store.commit(0, Fact::LaneClosed));
    office.deliver(&store.full_batch()).await;
    for (from, range) in [
        (1, 0..1_000),
        (1_001, 1_000..1_100),
        (1_101, 0..0),
        (u64::MAX, 0..0),
    ] {
        let page = link.fetch_entries(id, lane, from).await.unwrap();
        assert_eq!(page, store.committed[range]);
    }
}

#[tokio::test]
async fn an_entry_of_a_later_release_is_stored_and_reported() {
    let office = Office::open().await;
    let mut store = TestStore::new(1, 1);
    let later = ledger::CLUSTER_VERSION + 1;
    store.commit_with_version(0, later, Fact::LaneClosed);
    store.sell(0, DAY, 100);
    assert_eq!(office.deliver(&store.full_batch()).await, 2);
    assert_holds(&office, &store, 1).await;
    assert_eq!(office.totals("").await[0].total, cash(1, 100));
    let quarantined = office.quarantined().await;
    assert_eq!(quarantined.len(), 1);
    assert!(quarantined[0].stored);
    let format = format!("version {later}");
    assert!(quarantined[0].reason.contains(&format));
}

#[tokio::test]
async fn an_uncountable_receipt_is_stored_and_reported() {
    let office = Office::open().await;
    let mut store = TestStore::new(1, 1);
    store.sell(0, DAY, 100);
    store.sell(0, DAY, i64::MAX - 50);
    store.sell(0, DAY, 100);
    assert_eq!(office.deliver(&store.full_batch()).await, 3);
    assert_holds(&office, &store, 1).await;
    assert_eq!(office.totals("").await[0].total, cash(2, 200));
    let quarantined = office.quarantined().await;
    assert_eq!((quarantined.len(), quarantined[0].stored), (1, true));
    assert!(quarantined[0].reason.contains("too large"));
}

#[tokio::test]
async fn concurrent_batches_of_one_store_are_serialized() {
    let office = Arc::new(Office::open().await);
    let mut store = TestStore::new(1, 3);
    store.sell_some(60);
    let store = Arc::new(store);
    let mut uploaders = tokio::task::JoinSet::new();
    for size in [1, 2, 3, 5, 7, 11] {
        let (office, store) = (office.clone(), store.clone());
        uploaders.spawn(async move {
            let mut held = 0;
            while held < 60 {
                let after = office.deliver(&store.batch(held + 1, held + size)).await;
                assert!(after > held, "every response advances a head");
                held = after;
            }
        });
    }
    while let Some(uploaded) = uploaders.join_next().await {
        uploaded.unwrap();
    }
    assert_holds(&office, &store, 3).await;
}

#[tokio::test]
async fn the_http_link_works_against_the_server() {
    let office = Office::open().await;
    let mut store = TestStore::new(1, 1);
    store.sell_some(3);
    let link = HttpHqLink::new(&office.url(""), office.running.token()).unwrap();
    let journals = link
        .deliver(store.full_batch())
        .await
        .unwrap()
        .journals
        .unwrap();
    assert_eq!(journals[&store.lane(0)].head, store.lanes[0].1);
    let mut again = store.batch(1, 0);
    again.expected = Some(wire::journals_digest(&journals));
    assert_eq!(link.deliver(again).await.unwrap().journals, None);
    let stranger = HttpHqLink::new(&office.url(""), "not-the-token").unwrap();
    let refusal = stranger.deliver(store.full_batch()).await;
    assert!(
        matches!(&refusal, Err(LinkError::Refused(reason)) if reason.contains("hq-token")),
        "{refusal:?}"
    );
}

#[tokio::test]
async fn only_the_health_check_works_without_the_token() {
    let office = Office::open().await;
    let mut store = TestStore::new(1, 1);
    store.sell_some(1);
    let body = wire::encode(&store.full_batch()).unwrap();
    let client = reqwest::Client::builder().no_proxy().build().unwrap();
    let lane = format!("/v1/lanes/{}/entries?store={}", store.lane(0), store.store);
    for path in [
        "/v1/stores",
        "/v1/totals",
        "/v1/quarantine",
        &lane,
        "/other",
    ] {
        let (status, message) = office.expect_failure(client.get(office.url(path))).await;
        assert_eq!(status, StatusCode::UNAUTHORIZED, "{path}");
        assert!(message.contains("hq-token"), "{message}");
    }
    let token = office.running.token();
    for wrong in ["", &token[1..], &token.to_uppercase(), "Bearer"] {
        let request = office.post(store.store, body.clone()).bearer_auth(wrong);
        let (status, _) = office.expect_failure(request).await;
        assert_eq!(status, StatusCode::UNAUTHORIZED, "{wrong:?}");
    }
    let health = client.get(office.url("/healthz")).send().await.unwrap();
    assert_eq!(health.status(), StatusCode::OK);
    assert!(office.stores().await.is_empty(), "nothing was ingested");
}

#[cfg(unix)]
#[tokio::test]
async fn only_the_owner_can_read_the_token_file() {
    use std::os::unix::fs::PermissionsExt;
    let office = Office::open().await;
    let file = office.dir.path().join(hq::TOKEN_FILE);
    assert_eq!(fs::read_to_string(&file).unwrap(), office.running.token());
    let mode = fs::metadata(&file).unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o600);
}

#[tokio::test]
async fn invalid_requests_get_descriptive_errors() {
    let office = Office::open().await;
    let mut fixture = TestStore::new(1, 1);
    fixture.sell_some(4);
    let token = office.running.token();
    let check = async |body: Vec<u8>, status: u16, expected: &str| {
        let request = office.post(fixture.store, body).bearer_auth(token);
        let (got, message) = office.expect_failure(request).await;
        assert_eq!(got.as_u16(), status, "{message}");
        assert!(message.contains(expected), "{message}");
    };
    let good = wire::encode(&fixture.full_batch()).unwrap();
    check(Vec::new(), 400, "it is empty").await;
    check(b"garbage".to_vec(), 400, "format 103").await;
    check(good[..good.len() / 2].to_vec(), 400, "cannot be read").await;
    check(vec![1; MESSAGE_BYTES_MAX + 1], 413, "send fewer entries").await;
    let mut other = fixture.full_batch();
    other.store = StoreId([2; 16]);
    check(
        wire::encode(&other).unwrap(),
        400,
        "The batch belongs to store",
    )
    .await;
    let crowd = fixture.batch_of(&vec![fixture.committed[0].clone(); 2_001]);
    check(wire::encode(&crowd).unwrap(), 400, "more than 2000 entries").await;

    let id = "00".repeat(16);
    let lane = format!("/v1/lanes/{}/entries", fixture.lane(0));
    let store = format!("?store={}", fixture.store);
    office.deliver(&fixture.batch(1, 1)).await;
    for (path, status, expected) in [
        ("/v1/stores/7/batches".to_owned(), 405, ""),
        (
            "/v1/totals?store=7".to_owned(),
            400,
            "'7' is not a valid id",
        ),
        ("/v1/totals?shop=7".to_owned(), 400, "unknown field"),
        (lane.clone(), 400, "missing field `store`"),
        (format!("{lane}{store}&from=x"), 400, "from"),
        (format!("{lane}?store={id}"), 404, "check the id"),
        (format!("/v1/lanes/{id}/entries{store}"), 404, "no lane"),
        ("/v2/stores".to_owned(), 404, "begin with /v1/"),
    ] {
        let response = office.get(&path).send().await.unwrap();
        assert_eq!(response.status().as_u16(), status, "{path}");
        let message = response.text().await.unwrap();
        assert!(message.contains(expected), "{path}: {message}");
    }
    // The server still works after all of these errors.
    assert_eq!(office.deliver(&fixture.full_batch()).await, 4);
    assert_holds(&office, &fixture, 1).await;
}

#[tokio::test]
async fn a_damaged_database_is_quarantined_and_refilled() {
    let check = async |damage: &dyn Fn(&std::path::Path), expected: &str| {
        let office = Office::open().await;
        let mut store = TestStore::new(1, 2);
        store.sell_some(20);
        office.deliver(&store.full_batch()).await;
        let dir = office.close().await;
        damage(&dir.path().join("hq.db"));

        let office = Office::open_in(dir).await;
        let notice = office.running.quarantined().unwrap();
        assert!(notice.contains(expected), "{notice}");
        assert_eq!(office.deliver(&store.batch(1, 0)).await, 0);
        assert_eq!(office.deliver(&store.full_batch()).await, 20);
        assert_holds(&office, &store, 2).await;
    };
    check(
        &|file| fs::write(file, "not a database at all, but long enough").unwrap(),
        "quarantined as hq.db.damaged-1",
    )
    .await;
    check(&|file| fs::remove_file(file).unwrap(), "it was deleted").await;
    check(&|file| fs::write(file, "").unwrap(), "it was emptied").await;
}

#[tokio::test]
async fn two_servers_cannot_share_a_directory_or_a_port() {
    let office = Office::open().await;
    let same_dir = serve(config(office.dir.path())).await.err().unwrap();
    let message = same_dir.to_string();
    assert!(message.contains("another process is running"), "{message}");

    let dir = tempfile::tempdir().unwrap();
    let mut same_port = config(dir.path());
    same_port.listen = office.running.local_addr();
    let error = serve(same_port).await.err().unwrap();
    assert!(matches!(error, ServeError::PortInUse { .. }));
    let message = error.to_string();
    assert!(message.contains("choose another address"), "{message}");
}

#[tokio::test]
async fn the_database_can_be_read_whether_or_not_the_server_is_running() {
    let office = Office::open().await;
    let mut store = TestStore::new(1, 2);
    store.sell_some(10);
    office.deliver(&store.full_batch()).await;
    let read = |dir: &std::path::Path| {
        let database = OfflineHq::open(dir).unwrap();
        let stores = database.stores().unwrap();
        assert_eq!(stores.len(), 1);
        assert_eq!(stores[0].entries, 10);
        assert_eq!(stores[0].lanes.len(), 2);
        for (lane, summary) in stores[0].lanes.iter().enumerate() {
            let page = database
                .lane_entries(store.store, summary.lane, 1, 100)
                .unwrap();
            let held = page.entries.iter().map(|e| (e.seq, e.bytes.clone()));
            assert_eq!(held.collect::<Vec<_>>(), store.journal(lane));
            assert_eq!(page.next, None);
            assert_eq!(page.entries.last().unwrap().hash, summary.hash);
        }
        let totals = database.totals(&TotalsFilter::default()).unwrap();
        let receipts: u64 = totals.iter().map(|row| row.total.receipts).sum();
        assert_eq!(receipts, 10);
        assert!(database.quarantined_entries(None).unwrap().is_empty());
    };
    read(office.dir.path());
    // Simulate a killed head office, which leaves its write-ahead log behind.
    let killed = tempfile::tempdir().unwrap();
    for file in ["hq.db", "hq.db-wal"] {
        fs::copy(office.dir.path().join(file), killed.path().join(file)).unwrap();
    }
    read(killed.path());
    let dir = office.close().await;
    read(dir.path());
    let nothing = tempfile::tempdir().unwrap();
    assert!(OfflineHq::open(nothing.path()).is_err());
}
