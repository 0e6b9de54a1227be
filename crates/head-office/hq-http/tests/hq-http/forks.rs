//! Tests forked journals with the real uploader and the real head office.

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use hq::{EntryPage, ForkSummary};
use ledger::{Entry, Epoch, Fact, Head, LaneId, Seq};
use providers::{Clock, Random};
use sync::{
    CommittedStateError, SyncLink, SyncProblem, SyncRole, UploadSource, UploadStatus, Uploader,
    UploaderDeps,
};
use tokio::sync::watch;
use wire::{Heads, HqJournals, HqRoster};

use crate::office::TestHq;
use crate::test_store::TestStore;

struct Machine(Instant);

impl Clock for Machine {
    fn wall_ms(&self) -> u64 {
        0
    }

    fn monotonic_time(&self) -> Duration {
        self.0.elapsed()
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'static, ()> {
        Box::pin(tokio::time::sleep(duration))
    }
}

impl Random for Machine {
    fn fill(&self, bytes: &mut [u8]) {
        bytes.fill(7);
    }
}

impl UploadSource for TestStore {
    fn heads(&self) -> Heads {
        self.lanes
            .iter()
            .map(|(lane, head)| (lane.lane, *head))
            .collect()
    }

    fn read(
        &self,
        lane: LaneId,
        from: Seq,
        entries_max: usize,
        _: usize,
    ) -> Result<Vec<Entry>, CommittedStateError> {
        let entries = self
            .committed
            .iter()
            .filter(|entry| entry.lane == lane && entry.seq >= from);
        Ok(entries.take(entries_max).cloned().collect())
    }

    /// Signs for every lane, which stands in for the signatures that replicas arrive with.
    fn sign(&self, entries: &mut [Entry]) {
        for (lane, _) in &self.lanes {
            ledger::sign_entries(self.store, lane.lane, &self.key(lane.lane), entries);
        }
    }

    fn committed_head(&self, lane: LaneId) -> Option<(Epoch, Head)> {
        Some((Epoch::FIRST, *self.heads().get(&lane)?))
    }

    fn roster(&self) -> HqRoster {
        self.batch(1, 0).roster.unwrap()
    }

    fn role(&self) -> SyncRole {
        SyncRole::Member
    }

    fn save(&self, _: &HqJournals) {}
}

/// Flushes `store`'s journals from one of its lanes. Returns the outcome and the lane's status.
async fn flush(office: &TestHq, store: &TestStore, lane: usize) -> (bool, UploadStatus) {
    let machine = Arc::new(Machine(Instant::now()));
    let commits = watch::Sender::new(0);
    let peers = watch::Sender::default();
    let (uploader, handle) = Uploader::new(UploaderDeps {
        store: store.store,
        lane: store.lane(lane),
        source: Arc::new(store.clone()),
        saved: HqJournals::new(),
        link: Arc::new(office.lane_link(store.store, store.lane(lane)).await),
        clock: machine.clone(),
        random: machine,
        commits: commits.subscribe(),
        peers: peers.subscribe(),
    });
    tokio::spawn(uploader.run());
    let is_complete = handle.flush().await;
    (is_complete, handle.status.borrow().clone())
}

/// Returns the amount that head office counts for each lane, and the forks of the first lane.
async fn summary(office: &TestHq) -> (Vec<i64>, Vec<ForkSummary>) {
    let totals = office
        .totals("")
        .await
        .into_iter()
        .map(|row| row.total.sales.total);
    (
        totals.collect(),
        office.stores().await.remove(0).lanes.remove(0).forks,
    )
}

#[tokio::test]
async fn a_fork_is_kept_and_reported_until_another_lane_confirms_it() {
    // The real branch is shorter than the clone's, equally long, or longer.
    for real_sales in [2, 5, 9] {
        let office = TestHq::open().await;
        let mut real = TestStore::new(1, 2);
        for _ in 0..20 {
            real.sell(0, 1);
        }
        let mut clone = real.clone();
        for _ in 0..5 {
            clone.sell(0, 1_000);
        }
        assert!(flush(&office, &clone, 0).await.0);
        for _ in 0..real_sales {
            real.sell(0, 10);
        }
        real.sell(1, 7);

        // A lane's own word is not enough, because it could be the clone.
        let (is_complete, status) = flush(&office, &real, 0).await;
        assert!(!is_complete);
        assert_eq!(status.problem, Some(SyncProblem::Forked(real.lane(0))));
        assert_eq!(status.sales, real_sales);
        assert_eq!(status.missing_from[&real.lane(0)], 21);
        let (totals, forks) = summary(&office).await;
        assert_eq!(totals, [5_020, 7], "the other journal is not blocked");
        assert_eq!(
            (forks.len(), forks[0].from, forks[0].sales),
            (1, 21, real_sales)
        );

        real.sell(0, 10);
        let (is_complete, status) = flush(&office, &real, 1).await;
        assert!(is_complete, "{status:?}");
        assert_eq!(
            (status.sales, Vec::from_iter(status.forks.into_keys())),
            (0, vec![real.lane(0)])
        );
        let expected = [20 + 10 * (real_sales as i64 + 1), 7];
        let (totals, forks) = summary(&office).await;
        assert_eq!(
            (totals, forks.len(), forks[0].sales),
            (expected.to_vec(), 1, 5)
        );
        office.assert_journal(&real, 0, 100).await;

        // The displaced branch still grows as evidence, but does not count again in this epoch.
        clone.sell(0, 1_000);
        assert!(!flush(&office, &clone, 1).await.0);
        assert_eq!(summary(&office).await.0, expected);
        let path = format!(
            "/v1/lanes/{}/entries?store={}&fork={}",
            real.lane(0),
            real.store,
            forks[0].id
        );
        let page: EntryPage = office.fetch(&path).await;
        let kept = page
            .entries
            .iter()
            .map(|entry| entry.to_entry(real.lane(0)));
        assert_eq!(Vec::from_iter(kept), clone.committed[20..]);
        office.assert_no_quarantine().await;
    }
}

#[tokio::test]
async fn a_replica_that_is_only_behind_is_not_a_fork() {
    let office = TestHq::open().await;
    let mut store = TestStore::with_sales(1, 2, 10);
    let behind = store.clone();
    store.sell(0, 1);
    assert!(flush(&office, &store, 0).await.0);
    let (is_complete, status) = flush(&office, &behind, 1).await;
    assert_eq!(
        (
            is_complete,
            status.sales,
            Vec::from_iter(status.forks.into_keys())
        ),
        (true, 0, Vec::new())
    );
}

#[tokio::test]
async fn a_lane_cannot_confirm_a_branch_of_its_own_journal() {
    let office = TestHq::open().await;
    let mut real = TestStore::new(1, 2);
    real.sell(0, 1);
    let mut thief = real.clone();
    real.sell_on(0, "2026-11-28", 1_000);
    thief.sell(0, 5);
    office.upload(&real).await;
    let batch = thief.confirming_batch(Epoch::FIRST);
    for (lane, totals) in [(0, vec![1, 1_000]), (1, vec![6])] {
        let link = office.lane_link(real.store, real.lane(lane)).await;
        link.deliver(batch.clone()).await.unwrap();
        assert_eq!(summary(&office).await.0, totals, "confirmed by lane {lane}");
    }
}

#[tokio::test]
async fn a_displaced_branch_returns_only_in_a_later_epoch() {
    let office = TestHq::open().await;
    let mut real = TestStore::new(1, 2);
    real.sell(0, 1);
    let mut clone = real.clone();
    real.sell(0, 10);
    clone.sell(0, 100);
    office.upload(&real).await;
    let link = office.lane_link(real.store, real.lane(1)).await;
    let first = Epoch::FIRST;
    let second = Epoch::FIRST.next(2);
    for (side, epoch, total) in [
        (&clone, first, 101),
        (&real, first, 101),
        (&real, second, 11),
        (&clone, first, 11),
        (&clone, second, 11),
    ] {
        let batch = side.confirming_batch(epoch);
        link.deliver(batch).await.unwrap();
        assert_eq!(summary(&office).await.0, [total], "in epoch {epoch}");
    }
}

#[tokio::test]
async fn a_salvaged_sale_counts_once_whichever_branch_arrives_first() {
    let mut base = TestStore::new(1, 2);
    base.sell(0, 1);
    let mut clone = base.clone();
    clone.sell(0, 1_000);
    let mut real = base.clone();
    real.sell(0, 10);

    // The second lane salvages the losing branch twice, and the winning one as well.
    let lost = clone.committed[1].clone();
    let chosen = real.committed[1].clone();
    let unsalvaged = real.clone();
    for entry in [lost.clone(), chosen, lost] {
        let mut span = [entry];
        ledger::sign_entries(real.store, real.lane(0), &real.key(real.lane(0)), &mut span);
        real.commit(1, Fact::salvage(&span, None));
    }

    // It also makes up a sale, which does not count.
    let mut thief = base.clone();
    thief.sell(0, 10_000);
    let forged = &mut thief.committed[1..];
    ledger::sign_entries(real.store, real.lane(0), &real.key(real.lane(1)), forged);
    real.commit(1, Fact::salvage(forged, None));

    let mut only_salvaged = real.clone();
    only_salvaged.committed.remove(1);
    only_salvaged.lanes[0].1 = base.lanes[0].1;

    // The store's choice of a branch travels with the next upload.
    let mut later = real.clone();
    later.sell(0, 100);

    for first in [&clone, &unsalvaged, &only_salvaged] {
        let office = TestHq::open().await;
        flush(&office, first, 0).await;
        flush(&office, &real, 0).await;
        assert!(flush(&office, &later, 1).await.0);
        assert_eq!(summary(&office).await.0, [1_111]);
    }
}
