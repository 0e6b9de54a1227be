//! Tests that head office's reports equal the store's own, on both engines.

use std::sync::Arc;

use hq::HeadOffice;
use ledger::{Ed25519LaneKey, LaneId, StoreId};
use reports::ReportScope;
use storage::FileDisk;
use testkit::journals::{DAY, Journal, STORE, lane};
use testkit::postgres::PostgresCluster;
use wire::{HqBatch, HqLaneKey, HqLaneKeys, HqStoreProfile, PackedEntries};

use crate::shop::{SCOPE, Shop, TempReports, assert_same, everything};

fn key(store: StoreId, lane: LaneId) -> Ed25519LaneKey {
    Ed25519LaneKey::from_secret(&[store.0, lane.0].concat()).unwrap()
}

async fn enroll(hq: &HeadOffice, store: StoreId, name: &str, region: &str) {
    let active = ['a', 'b', 'c'].map(lane).map(|lane| HqLaneKey {
        lane,
        peer: key(store, lane).peer().to_owned(),
    });
    let profile = HqStoreProfile {
        store,
        currency: "USD".to_owned(),
        time_zone: "UTC".to_owned(),
        lanes: HqLaneKeys {
            active: active.into(),
            retired: Vec::new(),
        },
    };
    hq.enroll_directly(name, region, profile, 1).await.unwrap();
}

/// Uploads a journal, and reports that the store has committed it.
async fn upload(hq: &HeadOffice, journal: &Journal) {
    let Journal {
        store,
        lane,
        head,
        mut entries,
    } = journal.clone();
    for entries in entries.chunks_mut(500) {
        ledger::sign_entries(store, lane, &key(store, lane), entries);
        let entries = PackedEntries::pack_fast(store, entries).unwrap();
        hq.ingest(
            HqBatch {
                entries,
                ..HqBatch::empty(store)
            },
            1,
        )
        .await
        .unwrap();
    }
    let committed = [(lane, (ledger::Epoch::FIRST, head))].into();
    hq.ingest(
        HqBatch {
            committed,
            ..HqBatch::empty(store)
        },
        1,
    )
    .await
    .unwrap();
}

fn check(hq: &HeadOffice, rival: &HeadOffice) {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let mut shop = Shop::busy();
    let project = || {
        runtime
            .block_on(async { tokio::try_join!(hq.project_reports(), rival.project_reports()) })
            .unwrap()
    };
    let lag = |scope| {
        runtime
            .block_on(hq.report_lag(scope))
            .unwrap()
            .into_values()
            .sum::<u64>()
    };
    let read = |scope| {
        let mut found = Vec::new();
        hq.report_blocking(&mut |db| found = everything(db, &scope).unwrap())
            .unwrap();
        found
    };
    // This backlog takes more than one step.
    for _ in 0..1100 {
        shop.write(0, ledger::Fact::LaneClosed);
    }
    runtime.block_on(enroll(hq, STORE, "Shop", ""));
    for journal in shop.journals.iter().rev() {
        runtime.block_on(upload(hq, journal));
        assert_eq!(lag(SCOPE), journal.entries.len() as u64);
        project();
    }
    assert_same(&read(ReportScope::Chain), &shop.reports().everything());

    // A clone's branch arrives first. It is shorter than the real one, equally long, or longer.
    for (journal, sales) in shop.journals.iter_mut().zip(1..) {
        let mut clone = journal.clone();
        (0..sales).for_each(|_| drop(clone.sell(DAY, &[("roll", 1000, 99_900)])));
        shop.entries
            .extend([100, 200].map(|minor| journal.sell(DAY, &[("roll", 1000, minor)])));
        for branch in [&clone, journal] {
            runtime.block_on(upload(hq, branch));
            project();
        }
        assert_same(&read(SCOPE), &TempReports::of(&shop.entries).everything());
    }

    let mut other = Journal {
        store: StoreId([1; 16]),
        ..Journal::for_lane('a')
    };
    other.sell(DAY, &[("roll", 1000, 5000)]);
    runtime.block_on(enroll(hq, other.store, "Other", "north"));
    runtime.block_on(upload(hq, &other));
    let expected = read(SCOPE);
    let region = ReportScope::Region(String::new());
    runtime.block_on(hq.rebuild_reports(SCOPE)).unwrap();
    assert_eq!(lag(region.clone()), shop.entries.len() as u64);
    project();
    assert_same(&read(SCOPE), &expected);
    assert_same(&read(region), &expected);
    assert_ne!(read(ReportScope::Chain)[0], expected[0]);
}

#[test]
fn sqlite_equals_the_store() {
    let dir = tempfile::tempdir().unwrap();
    let opened = HeadOffice::open(Arc::new(FileDisk::new(dir.path()).unwrap())).unwrap();
    check(&opened.hq, &opened.hq);
}

#[test]
#[ignore = "needs PostgreSQL; run with --include-ignored"]
fn postgres_equals_the_store_with_two_followers() {
    let Some(cluster) = PostgresCluster::shared() else {
        return;
    };
    let dir = tempfile::tempdir().unwrap();
    let url = cluster.database(dir.path());
    let disk = Arc::new(FileDisk::new(dir.path()).unwrap()) as _;
    let [first, second] = [(); 2]
        .map(|()| HeadOffice::open_with(&disk, hq_postgres::connect(&url).unwrap()).unwrap());
    check(&first.hq, &second.hq);
}
