//! Tests uploads, segments, group commit, and the lists that are derived from the journals.

use std::assert_matches;
use std::fs;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, mpsc};

use futures::FutureExt;
use hq::sql::params;
use hq::{HqError, OfflineHq, Paged, QuarantinedEntry, StoreSummary, TotalRow};
use ledger::{CLUSTER_VERSION, DayFigures, Fact, LaneId, StoreId};
use money::Currency;
use reqwest::Method;
use sync::{HqLink, SyncLink};
use wire::MESSAGE_BYTES_MAX;

use crate::office::{OTHER, TestHq, assert_contains, is_on_sqlite, temp_dir};
use crate::test_store::{DAY, TestStore};

/// Asserts that head office holds exactly the store's journals.
async fn assert_holds(office: &TestHq, fixture: &TestStore) {
    for lane in 0..fixture.lanes.len() {
        office.assert_journal(fixture, lane, 7).await;
    }

    let stores = office.stores().await;
    let store = stores.iter().find(|s| s.store == fixture.store).unwrap();
    assert_eq!(store.entries, fixture.committed.len() as u64);
}

fn receipt_count(totals: &[TotalRow]) -> u64 {
    totals.iter().map(|row| row.total.sales.receipts).sum()
}

fn cash(receipts: u64, total: i64) -> DayFigures {
    DayFigures {
        sales: model::Figures {
            receipts,
            gross: total,
            net: total,
            exempt: total,
            total,
            ..model::Figures::default()
        },
        tenders: [(model::TenderKind::Cash, total)].into(),
        ..DayFigures::zero(Currency::USD)
    }
}

#[tokio::test]
async fn ingesting_batches_is_idempotent() {
    let office = TestHq::open().await;
    let mut store = TestStore::new(1, 3);
    assert_eq!(office.upload(&store).await, 0);
    store.sell_some(30);
    let steps = [
        (1, 10, 10),
        (1, 10, 10),
        (5, 12, 12),
        (1, 3, 12),
        (13, 30, 30),
        (1, 30, 30),
        (31, 40, 30),
    ];
    for (from, to, held) in steps {
        let got = office.deliver(store.batch(from, to)).await;
        assert_eq!(got, held, "after {from} to {to}");
    }
    assert_holds(&office, &store).await;
    office.assert_no_quarantine().await;
    let totals = office.totals("").await;
    assert_eq!(receipt_count(&totals), 30, "no receipt counts twice");
}

#[tokio::test]
async fn entries_after_a_gap_are_ignored_without_blocking_other_journals() {
    let office = TestHq::open().await;
    let store = TestStore::with_sales(1, 2, 10);
    assert_eq!(office.deliver(store.batch(3, 10)).await, 0);
    assert_eq!(office.deliver(store.batch(1, 4)).await, 4);
    assert_eq!(office.deliver(store.batch(6, 10)).await, 7);
    office.assert_no_quarantine().await;
    assert_eq!(office.deliver(store.batch(5, 10)).await, 10);
    assert_holds(&office, &store).await;
}

#[tokio::test]
async fn a_restart_keeps_the_heads_the_token_and_the_data() {
    let office = TestHq::open().await;
    let token = office.token().to_owned();
    let mut store = TestStore::with_sales(1, 2, 6);
    office.upload(&store).await;
    let totals = office.totals("").await;

    let office = office.restart().await;
    assert_eq!(office.token(), token);
    assert_eq!(office.running.quarantined(), None);
    assert_eq!(office.deliver(store.batch(1, 0)).await, 6);
    assert_eq!(office.totals("").await, totals);
    store.sell_some(6);
    assert_eq!(office.deliver(store.batch(7, 12)).await, 12);
    assert_holds(&office, &store).await;
}

#[tokio::test]
async fn totals_match_the_receipts() {
    let office = TestHq::open().await;
    let mut first = TestStore::new(1, 2);
    let mut second = TestStore::new(2, 1);
    first.commit(0, Fact::LaneClosed);
    first.sell(0, 1000);
    first.sell(0, 250);
    first.sell(1, 99);
    first.sell_on(1, "2026-11-28", 1);
    second.sell(0, 5);
    for store in [&first, &second] {
        // Deliver two batches, so that the second one has to read and update the stored totals.
        office.deliver(store.batch(1, 2)).await;
        office.deliver(store.batch(3, 9)).await;
    }
    let check = async |query: &str, expected: &[(u8, &str, u32, DayFigures)]| {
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
    check("?from=2026-11-28", &all[2..3]).await;
    check(&format!("?store={}&to={DAY}", first.store), &all[..2]).await;
}

#[tokio::test]
async fn two_stores_never_mix() {
    let office = TestHq::open().await;
    // The two stores even use the same lane ids.
    let first = TestStore::with_sales(1, 2, 8);
    let second = TestStore::with_sales(2, 2, 5);
    assert_eq!(office.deliver(first.batch(1, 4)).await, 4);
    assert_eq!(office.upload(&second).await, 5);
    assert_eq!(office.deliver(first.batch(5, 8)).await, 8);
    assert_holds(&office, &first).await;
    assert_holds(&office, &second).await;
    // A batch that claims to be from one store but contains another store's entries is not accepted.
    let foreign = TestStore::new(3, 2).batch_of(&first.committed);
    assert_eq!(office.deliver(foreign).await, 0);
    let stores = office.stores().await;
    let third = &stores[2];
    assert_eq!((third.entries, third.quarantined), (0, 2));
    assert!(office.quarantined().await[0].reason.contains("belongs to"));
}

#[tokio::test]
async fn quarantines_entries_that_break_a_chain_without_blocking_others() {
    let office = TestHq::open().await;
    let store = TestStore::with_sales(1, 3, 9);
    let mut entries = store.committed.clone();
    // Lane 2's second entry is corrupted, and lane 3's third entry is labeled with the wrong lane.
    entries[4].bytes[40] ^= 1;
    entries[8].lane = LaneId([9; 16]);
    let batch = store.batch_of(&entries);
    assert_eq!(office.deliver(batch.clone()).await, 6);
    for (lane, count) in [(0, 3), (1, 1), (2, 2)] {
        assert_eq!(office.journal(&store, lane, 9).await.len(), count);
    }
    let quarantined = || async {
        let rows = office.quarantined().await;
        rows.iter()
            .map(|e| (e.lane.0[0], e.seq, e.stored))
            .collect::<Vec<_>>()
    };
    // The entries that follow a gap are left for the store to send again.
    let expected = [(2, 2, false)];
    assert_eq!(quarantined().await, expected);
    office.deliver(batch).await;
    assert_eq!(
        quarantined().await,
        expected,
        "a repeated entry is quarantined only once"
    );
    // Once the intact entries are uploaded, each lane's hash chain continues from where it stopped.
    assert_eq!(office.upload(&store).await, 9);
    assert_holds(&office, &store).await;
    assert_eq!(receipt_count(&office.totals("").await), 9);
}

#[tokio::test]
async fn a_lane_downloads_a_journal_page_by_page() {
    let office = TestHq::open().await;
    let mut store = TestStore::new(1, 1);
    let link = office.link(store.store).await;
    let id = store.store;
    let lane = store.lane(0);
    assert_eq!(link.fetch_entries(id, lane, 1).await, Ok(Vec::new()));
    (0..1_100).for_each(|_| store.commit(0, Fact::LaneClosed));
    office.upload(&store).await;
    for (from, range) in [
        // A page ends at its last signed entry.
        (1, 0..900),
        (901, 900..1_100),
        (1_101, 0..0),
        (u64::MAX, 0..0),
    ] {
        let page = link.fetch_entries(id, lane, from).await.unwrap();
        assert_eq!(page, store.committed[range]);
    }
}

#[tokio::test]
async fn an_entry_of_a_later_release_is_stored_and_reported() {
    let office = TestHq::open().await;
    let mut store = TestStore::new(1, 1);
    let later = CLUSTER_VERSION + 1;
    store.commit_with_version(0, later, Fact::LaneClosed);
    store.sell(0, 100);
    assert_eq!(office.upload(&store).await, 2);
    assert_holds(&office, &store).await;
    assert_eq!(office.totals("").await[0].total, cash(1, 100));
    let quarantined = office.only_quarantined().await;
    assert!(quarantined.stored);
    assert_contains(quarantined.reason, &format!("version {later}"));
}

#[tokio::test]
async fn an_uncountable_receipt_is_stored_and_reported() {
    let office = TestHq::open().await;
    let mut store = TestStore::new(1, 1);
    store.sell(0, 100);
    store.sell(0, i64::MAX - 50);
    store.sell(0, 100);
    assert_eq!(office.upload(&store).await, 3);
    assert_holds(&office, &store).await;
    assert_eq!(office.totals("").await[0].total, cash(2, 200));
    let quarantined = office.only_quarantined().await;
    assert!(quarantined.stored);
    assert!(quarantined.reason.contains("too large"));
}

#[tokio::test]
async fn concurrent_batches_of_one_store_are_serialized() {
    let office = TestHq::open().await;
    let store = TestStore::with_sales(1, 3, 60);
    let upload = async |size: u64| {
        let mut held = 0;
        while held < 60 {
            let after = office.deliver(store.batch(held + 1, held + size)).await;
            assert!(after > held, "every response advances a head");
            held = after;
        }
    };

    futures::future::join_all([1, 2, 3, 5, 7, 11].map(upload)).await;
    assert_holds(&office, &store).await;
}

#[tokio::test]
async fn the_http_link_works_against_the_server() {
    let office = TestHq::open().await;
    let store = TestStore::with_sales(1, 1, 3);
    let link = office.link(store.store).await;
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
}

#[tokio::test]
async fn invalid_batches_get_descriptive_errors() {
    let office = TestHq::open().await;
    let fixture = TestStore::with_sales(1, 1, 4);
    let link = office.link(fixture.store).await;
    let batches = format!("v1/stores/{}/batches", fixture.store);
    let check = async |body: Vec<u8>, status: u16, expected: &str| {
        let (got, message) = link.send_raw(Method::POST, &batches, body).await.unwrap();
        let message = String::from_utf8_lossy(&message);
        assert_eq!(got, status, "{message}");
        assert_contains(&message, expected);
    };
    let good = wire::encode(&fixture.full_batch()).unwrap();
    check(Vec::new(), 400, "it is empty").await;
    check(b"garbage".to_vec(), 400, "format 103").await;
    check(good[..good.len() / 2].to_vec(), 400, "cannot be read").await;
    check(vec![1; MESSAGE_BYTES_MAX + 1], 413, "").await;
    let mut other = fixture.full_batch();
    other.store = OTHER;
    check(
        wire::encode(&other).unwrap(),
        400,
        "The batch belongs to store",
    )
    .await;
    let crowd = fixture.batch_of(&vec![fixture.committed[0].clone(); 2_001]);
    check(wire::encode(&crowd).unwrap(), 400, "more than 2000 entries").await;
    assert_eq!(office.upload(&fixture).await, 4);
    assert_holds(&office, &fixture).await;
}

#[tokio::test]
async fn invalid_queries_get_descriptive_errors() {
    let office = TestHq::open().await;
    let fixture = TestStore::with_sales(1, 1, 4);
    let id = "00".repeat(16);
    let lane = format!("/v1/lanes/{}/entries", fixture.lane(0));
    let store = format!("?store={}", fixture.store);
    office.deliver(fixture.batch(1, 1)).await;
    for (path, status, expected) in [
        ("/v1/stores/7/batches", 405, "OpenAPI"),
        ("/v1/totals?store=7", 400, "'7' is not a valid id"),
        ("/v1/totals?day=yesterday", 400, "not a valid date"),
        (
            &format!("/v1/totals?from={DAY}&to=2026-01-01"),
            400,
            "before it starts",
        ),
        (&format!("/v1/totals?day={DAY}&to={DAY}"), 400, "not both"),
        ("/v1/totals?after=7", 400, "cursor"),
        (&format!("{lane}{store}&fork=1"), 404, "no fork"),
        ("/v1/totals?shop=7", 400, "unknown field"),
        (&lane, 400, "missing field `store`"),
        (&format!("{lane}{store}&from=x"), 400, "from"),
        (&format!("{lane}?store={id}"), 404, "check the id"),
        (&format!("/v1/lanes/{id}/entries{store}"), 404, "no lane"),
        ("/v2/stores", 404, "begin with /v1/"),
    ] {
        let response = office.get(path).send().await.unwrap();
        assert_eq!(response.status(), status, "{path}");
        let message = response.text().await.unwrap();
        assert!(message.contains(expected), "{path}: {message}");
    }
    // The server still works after all of these errors.
    assert_eq!(office.upload(&fixture).await, 4);
    assert_holds(&office, &fixture).await;
}

#[tokio::test]
async fn a_damaged_database_is_quarantined_and_refilled() {
    if !is_on_sqlite() {
        return;
    }
    let check = async |damage: fn(&std::path::Path), expected: &str| {
        let office = TestHq::open().await;
        let store = TestStore::with_sales(1, 2, 20);
        office.upload(&store).await;
        let dir = office.close().await;
        damage(&dir.path().join("hq.db"));

        let office = TestHq::open_in(dir).await;
        let notice = office.running.quarantined().unwrap();
        assert_contains(&notice, expected);
        assert_eq!(office.deliver(store.batch(1, 0)).await, 0);
        assert_eq!(office.upload(&store).await, 20);
        assert_holds(&office, &store).await;
    };
    check(
        |file| fs::write(file, "not a database at all, but long enough").unwrap(),
        "quarantined as hq.db.damaged-1",
    )
    .await;
    check(|file| fs::remove_file(file).unwrap(), "it was deleted").await;
    check(|file| fs::write(file, "").unwrap(), "it was emptied").await;
}

#[tokio::test]
async fn the_database_can_be_read_whether_or_not_the_server_is_running() {
    if !is_on_sqlite() {
        return;
    }
    let office = TestHq::open().await;
    let store = TestStore::with_sales(1, 2, 10);
    office.upload(&store).await;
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
        let totals = database.totals(None).unwrap();
        assert_eq!(receipt_count(&totals), 10);
        assert!(database.quarantined_entries(None).unwrap().is_empty());
    };
    read(office.dir.path());
    // Simulate a killed head office, which leaves its write-ahead log behind.
    let killed = temp_dir();
    for file in ["hq.db", "hq.db-wal"] {
        fs::copy(office.dir.path().join(file), killed.path().join(file)).unwrap();
    }
    read(killed.path());
    let dir = office.close().await;
    read(dir.path());
    let nothing = temp_dir();
    assert!(OfflineHq::open(nothing.path()).is_err());
}

#[tokio::test]
async fn lists_are_paged_without_losing_or_repeating_rows() {
    let office = TestHq::open().await;
    for id in 1..=3 {
        let mut store = TestStore::new(id, 2);
        for day in ["2026-11-26", DAY, "2026-11-28"] {
            for lane in 0..2 {
                store.sell_on(lane, day, 100);
                store.commit_with_version(lane, CLUSTER_VERSION + 1, Fact::LaneClosed);
            }
        }
        office.upload(&store).await;
    }
    let hq = office.hq();
    let totals = hq.totals(None).await.unwrap();
    let quarantined = hq.quarantined_entries(None).await.unwrap();
    assert_eq!((totals.len(), quarantined.len()), (18, 18));
    for limit in [1, 3, 6, 18] {
        let path = |list: &str| format!("/v1/{list}limit={limit}");
        let stores: Vec<StoreSummary> = office.list(&path("stores?")).await;
        assert_eq!(stores, hq.stores().await.unwrap());
        assert_eq!(office.list::<TotalRow>(&path("totals?")).await, totals);
        let listed: Vec<QuarantinedEntry> = office.list(&path("quarantine?")).await;
        assert_eq!(listed, quarantined);
        let range = path(&format!("totals?from={DAY}&to={DAY}&"));
        let expected = totals.iter().filter(|row| row.day.to_string() == DAY);
        assert_eq!(
            office.list::<TotalRow>(&range).await,
            Vec::from_iter(expected.cloned())
        );
    }
    let page: Paged<TotalRow> = office.fetch("/v1/totals?limit=5").await;
    assert_eq!((page.items.len(), page.next.is_some()), (5, true));
}

#[tokio::test]
async fn the_store_is_told_how_many_entries_were_quarantined() {
    let office = TestHq::open().await;
    let mut store = TestStore::new(1, 1);
    store.commit_with_version(0, CLUSTER_VERSION + 1, Fact::LaneClosed);
    let link = office.link(store.store).await;
    for _ in 0..2 {
        let journals = link.deliver(store.full_batch()).await.unwrap().journals;
        assert_eq!(journals.unwrap()[&store.lane(0)].quarantined, 1);
    }
}

#[tokio::test]
async fn compaction_merges_small_segments_and_keeps_every_entry() {
    let office = TestHq::open().await;
    let mut store = TestStore::new(1, 1);
    (0..1_310).for_each(|_| store.commit(0, Fact::LaneClosed));
    for from in (1..1_300).step_by(50) {
        office.deliver(store.batch(from, from + 49)).await;
    }
    let hq = office.hq();
    let (first, second) = tokio::join!(hq.compact(), hq.compact());
    assert!(first.is_ok() && second.is_ok(), "{first:?} {second:?}");
    let count = hq.read(|tx| tx.fetch_one("SELECT count(*) FROM segment", params![]));
    assert_eq!(count.await.ok(), Some(2_u64));
    // This batch overlaps a merged segment.
    assert_eq!(office.deliver(store.batch(1_290, 1_310)).await, 1_310);
    assert_eq!(hq.compact().await.unwrap(), 0);
    office.assert_journal(&store, 0, 333).await;
}

#[tokio::test]
async fn a_failing_job_does_not_fail_the_others_in_its_group() {
    let office = TestHq::open().await;
    let hq = office.hq();
    let stores = [1, 2, 3, 4].map(|id| TestStore::with_sales(id, 1, 3));
    for store in &stores[..3] {
        office.deliver(store.batch(1, 0)).await;
    }
    // Hold up the writer, so that the next jobs queue up behind it.
    let (release, released) = mpsc::channel::<()>();
    let (entered, mut has_entered) = tokio::sync::mpsc::unbounded_channel();
    let mut blocker = Box::pin(hq.write(move |_| Ok((entered.send(()), released.recv()))));
    assert!((&mut blocker).now_or_never().is_none());
    has_entered.recv().await;
    let runs = Arc::new(AtomicUsize::new(0));
    let rename = |store: StoreId, fails: bool| {
        let runs = runs.clone();
        hq.write(move |tx| {
            runs.fetch_add(1, Ordering::Relaxed);
            tx.execute(
                "UPDATE store SET name = 'Renamed' WHERE store = $1",
                params![store],
            )?;
            if fails {
                return Err(HqError::Conflict("refused".to_owned()));
            }
            Ok(())
        })
    };
    let uploads = stores.iter().map(|store| hq.ingest(store.full_batch(), 1));
    let (kept, failed, acks, ()) = tokio::join!(
        biased;
        rename(stores[0].store, false),
        rename(stores[1].store, true),
        futures::future::join_all(uploads),
        async { drop(release) },
    );
    assert!(kept.is_ok() && matches!(failed, Err(HqError::Conflict(_))));
    assert!(acks[..3].iter().all(Result::is_ok), "{acks:?}");
    assert_matches!(acks[3], Err(HqError::UnknownStore(_)));
    let held = hq.stores().await.unwrap();
    let held = Vec::from_iter(
        held.iter()
            .map(|store| (store.name == "Renamed", store.entries)),
    );
    assert_eq!(held, [(true, 3), (false, 3), (false, 3)]);
    let has_shared_a_transaction = runs.load(Ordering::Relaxed) > 2;
    assert_eq!(has_shared_a_transaction, !testkit::postgres::is_selected());
}

#[tokio::test]
async fn stores_are_asked_to_pause_only_when_uploads_queue() {
    let office = TestHq::open().await;
    let stores = (1..=50).map(|id| ledger::StoreId([id; 16]));
    let mut links = Vec::new();
    for store in stores {
        links.push((store, office.link(store).await));
    }
    let upload = async |number: usize| {
        let (store, link) = &links[number % links.len()];
        link.deliver(wire::HqBatch::empty(*store))
            .await
            .unwrap()
            .pause_ms
    };
    assert_eq!(upload(0).await, None);

    // On a busy machine, the uploads need a longer stall to queue up.
    for stall in [300, 2_000, 10_000].map(std::time::Duration::from_millis) {
        let stall = office.hq().write(move |tx| {
            (1..=50).try_for_each(|id| tx.lock_store(ledger::StoreId([id; 16])))?;
            std::thread::sleep(stall);
            Ok(())
        });
        let uploads = futures::future::join_all((0..100).map(&upload));
        if tokio::join!(stall, uploads).1.iter().any(Option::is_some) {
            return;
        }
    }
    panic!("no store was asked to pause");
}

#[tokio::test]
async fn a_database_of_a_later_release_is_refused() {
    let office = TestHq::open().await;
    let insert = "INSERT INTO migration (version) VALUES (99)";
    office
        .hq()
        .write(|tx| tx.execute(insert, params![]))
        .await
        .unwrap();

    let dir = office.close().await;
    let error = hq_http::serve(crate::office::config(dir.path()))
        .await
        .err()
        .unwrap();
    assert_contains(error, "schema version 99");
}
