//! A single-threaded simulation of a store, its lanes and head office, in virtual time.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use futures::FutureExt;
use futures::channel::oneshot;
use futures::executor::{LocalPool, LocalSpawner};
use futures::future::BoxFuture;
use futures::task::LocalSpawnExt;
use ledger::{Entry, Epoch, LaneId, StoreId};
use providers::{Clock, Random};
use sync::{
    CommittedState, CommittedStateError, Downloader, DownloaderDeps, HqLink, HqLinkError,
    PublicationSink, StoreIdentity, UploadStatus, Uploader, UploaderDeps,
};
use tokio::sync::watch;
use wire::{
    HQ_BATCH_ENTRIES_MAX, HoldReturnRequest, HoldReturnResponse, HqAck, HqBatch, HqLane,
    HqPublication, HqReceipt,
};

pub const STORE: StoreId = StoreId([7; 16]);

/// A clock that advances only when all tasks are waiting.
#[derive(Default)]
struct VirtualClock(Mutex<Timers>);

#[derive(Default)]
struct Timers {
    now: Duration,
    next_id: u64,
    waiting: BTreeMap<(Duration, u64), oneshot::Sender<()>>,
}

impl Clock for VirtualClock {
    fn wall_ms(&self) -> u64 {
        self.monotonic_time().as_millis() as u64
    }

    fn monotonic_time(&self) -> Duration {
        self.0.lock().unwrap().now
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'static, ()> {
        let (wake, woken) = oneshot::channel();
        let mut timers = self.0.lock().unwrap();
        let key = (timers.now + duration, timers.next_id);
        timers.next_id += 1;
        timers.waiting.insert(key, wake);
        Box::pin(async move {
            woken.await.expect("timers are kept until they fire");
        })
    }
}

impl VirtualClock {
    /// Fires the next timer that is due by `end`.
    fn advance(&self, end: Duration) -> bool {
        let mut timers = self.0.lock().unwrap();
        let Some(next) = timers.waiting.first_entry().filter(|e| e.key().0 <= end) else {
            timers.now = end;
            return false;
        };
        let ((at, _), wake) = next.remove_entry();
        timers.now = at;
        // The sleeper may have been dropped.
        let _ = wake.send(());
        true
    }
}

/// A simple deterministic generator, so that jitter is nonzero but reproducible.
struct CountingRandom(Mutex<u64>);

impl Random for CountingRandom {
    fn fill(&self, bytes: &mut [u8]) {
        let mut count = self.0.lock().unwrap();
        *count = count
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(99);
        bytes.fill((*count >> 32) as u8);
    }
}

/// The fault to inject into one delivery.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// No fault: both the batch and the response arrive.
    Arrives,
    /// The batch is lost.
    Lost,
    /// The batch arrives, but the response is lost.
    AckLost,
    /// The batch is lost, and the request never completes.
    Hangs,
    /// The batch arrives when the test releases it, even if the sender has given up.
    Held,
    Refused,
}

/// A fake head office. Like the real one, it accepts only entries that continue from its cursor.
#[derive(Default)]
pub struct FakeHq {
    pub held: Vec<(u64, Entry)>,
    pub faults: VecDeque<Fault>,
    /// The number of entries in each attempted delivery, in order.
    pub tried: Vec<usize>,
    /// The number of batches that left a gap after head office's cursor.
    pub gaps: u64,
    /// Overrides the cursor that head office reports.
    pub reported_cursor: Option<u64>,
    /// If set, head office stores nothing and reports an unchanged cursor.
    pub accepts_nothing: bool,
    /// The numbers of all publications, in order.
    pub published: Vec<u64>,
    /// The number of upcoming publication requests that will fail.
    pub requests_to_lose: u32,
    /// The `after` argument of each publication request.
    pub requests: Vec<u64>,
    in_flight: VecDeque<(HqBatch, oneshot::Sender<HqAck>)>,
}

impl FakeHq {
    pub fn cursor(&self) -> u64 {
        self.reported_cursor.unwrap_or(self.held.len() as u64)
    }

    fn ingest(&mut self, batch: HqBatch) -> HqAck {
        assert_eq!(batch.store, STORE);
        assert!(batch.entries.len() <= HQ_BATCH_ENTRIES_MAX);
        for entry in &batch.entries {
            assert!(batch.lanes.iter().any(|l| l.lane == entry.entry.lane));
        }
        if !self.accepts_nothing {
            let cursor = self.held.len() as u64;
            if batch.entries.first().is_some_and(|e| e.global > cursor + 1) {
                self.gaps += 1;
            } else {
                let new = batch.entries.into_iter().filter(|e| e.global > cursor);
                self.held.extend(new.map(|e| (e.global, e.entry)));
            }
        }
        HqAck {
            cursor: self.cursor(),
            published: self.published.last().copied().unwrap_or(0),
        }
    }
}

#[derive(Clone, Default)]
struct FakeLink(Arc<Mutex<FakeHq>>);

#[async_trait]
impl HqLink for FakeLink {
    async fn request_reservations(
        &self,
        _: StoreId,
        _: wire::HqReservationRequest,
    ) -> Result<wire::HqReservationResponse, HqLinkError> {
        unreachable!("neither the uploader nor the downloader requests reservations")
    }

    async fn deliver(&self, batch: HqBatch) -> Result<HqAck, HqLinkError> {
        let unreachable = || HqLinkError::Unreachable("the line is down".to_owned());
        let late = {
            let mut hq = self.0.lock().unwrap();
            hq.tried.push(batch.entries.len());
            match hq.faults.pop_front().unwrap_or(Fault::Arrives) {
                Fault::Arrives => return Ok(hq.ingest(batch)),
                Fault::Lost => return Err(unreachable()),
                Fault::Refused => {
                    return Err(HqLinkError::Refused("the token is wrong".to_owned()));
                }
                Fault::AckLost => {
                    hq.ingest(batch);
                    return Err(unreachable());
                }
                Fault::Hangs => None,
                Fault::Held => {
                    let (sender, receiver) = oneshot::channel();
                    hq.in_flight.push_back((batch, sender));
                    Some(receiver)
                }
            }
        };
        match late {
            Some(receiver) => receiver.await.map_err(|_| unreachable()),
            None => std::future::pending().await,
        }
    }

    async fn next_publication(
        &self,
        store: StoreId,
        after: u64,
    ) -> Result<Option<HqPublication>, HqLinkError> {
        assert_eq!(store, STORE);
        let mut hq = self.0.lock().unwrap();
        hq.requests.push(after);
        let next = hq.published.iter().find(|number| **number > after);
        let next = next.map(|number| HqPublication {
            number: *number,
            at_ms: 0,
            author: "Ada".to_owned(),
            records: Vec::new(),
        });
        if hq.requests_to_lose > 0 {
            hq.requests_to_lose -= 1;
            return Err(HqLinkError::Unreachable("the line is down".to_owned()));
        }
        Ok(next)
    }

    async fn fetch_receipt(&self, _: StoreId, _: &str) -> Result<Option<HqReceipt>, HqLinkError> {
        unreachable!("neither the uploader nor the downloader looks up receipts")
    }

    async fn hold_return(
        &self,
        _: StoreId,
        _: HoldReturnRequest,
    ) -> Result<HoldReturnResponse, HqLinkError> {
        unreachable!("neither the uploader nor the downloader holds returns")
    }
}

/// The store's committed state, the same for every lane.
#[derive(Default)]
pub struct FakeStore {
    pub entries: Vec<Entry>,
    pub cursor: u64,
    pub cursor_failures: u32,
    pub recovered: bool,
    /// The numbers of the applied publications, in order.
    pub publications: Vec<u64>,
    /// Whether the lanes do not know their store yet, because they have not applied its creation.
    pub is_unknown: bool,
    pub apply_failures: u32,
    /// The number of attempts to apply a publication out of order.
    pub refused: u32,
    applied: Option<watch::Sender<u64>>,
}

#[derive(Clone)]
struct FakeCommitted(Arc<Mutex<FakeStore>>);

#[async_trait]
impl CommittedState for FakeCommitted {
    fn store_identity(&self) -> Result<Option<StoreIdentity>, CommittedStateError> {
        let recovered = Epoch { number: 2, mark: 7 };
        Ok(Some(StoreIdentity {
            id: STORE,
            name: "Corner shop".to_owned(),
            epoch: if self.0.lock().unwrap().recovered {
                recovered
            } else {
                Epoch::FIRST
            },
        }))
    }

    fn lanes(&self) -> Result<Vec<HqLane>, CommittedStateError> {
        Ok((1..=3).map(hq_lane).collect())
    }

    fn hq_cursor(&self) -> Result<u64, CommittedStateError> {
        Ok(self.0.lock().unwrap().cursor)
    }

    fn entries_after(
        &self,
        after: u64,
        limit: usize,
    ) -> Result<Vec<(u64, Entry)>, CommittedStateError> {
        let store = self.0.lock().unwrap();
        let numbered = (1..).zip(store.entries.iter().cloned());
        Ok(numbered
            .filter(|(global, _)| *global > after)
            .take(limit)
            .collect())
    }

    async fn advance_cursor(&self, cursor: u64) -> Result<(), CommittedStateError> {
        let mut store = self.0.lock().unwrap();
        if store.cursor_failures > 0 {
            store.cursor_failures -= 1;
            return Err(CommittedStateError("no quorum".to_owned()));
        }
        if cursor > store.entries.len() as u64 {
            return Err(CommittedStateError("not an entry of this store".to_owned()));
        }
        store.cursor = store.cursor.max(cursor);
        store.applied.as_ref().unwrap().send_modify(|n| *n += 1);
        Ok(())
    }
}

#[async_trait]
impl PublicationSink for FakeCommitted {
    fn last_applied(&self) -> Result<Option<(StoreId, u64)>, CommittedStateError> {
        let store = self.0.lock().unwrap();
        let last = store.publications.last().copied().unwrap_or(0);
        Ok((!store.is_unknown).then_some((STORE, last)))
    }

    async fn apply_publication(
        &self,
        after: u64,
        publication: HqPublication,
    ) -> Result<(), CommittedStateError> {
        let mut store = self.0.lock().unwrap();
        if store.apply_failures > 0 {
            store.apply_failures -= 1;
            return Err(CommittedStateError("no quorum".to_owned()));
        }
        if store.publications.last().copied().unwrap_or(0) != after {
            store.refused += 1;
            return Err(CommittedStateError("not what is next".to_owned()));
        }
        store.publications.push(publication.number);
        Ok(())
    }
}

fn hq_lane(number: u8) -> HqLane {
    HqLane {
        lane: LaneId([number; 16]),
        number: u32::from(number),
        name: format!("Lane {number}"),
    }
}

pub struct World {
    pub hq: Arc<Mutex<FakeHq>>,
    pub store: Arc<Mutex<FakeStore>>,
    pub status: Vec<watch::Receiver<UploadStatus>>,
    leading: Vec<watch::Sender<bool>>,
    applied: watch::Sender<u64>,
    clock: Arc<VirtualClock>,
    pool: LocalPool,
    ended: Arc<Mutex<usize>>,
}

impl World {
    /// Creates a store with `lanes` lanes and no leader.
    pub fn new(lanes: usize) -> World {
        let (applied, watched) = watch::channel(0);
        let mut world = World {
            hq: Arc::default(),
            store: Arc::default(),
            status: Vec::new(),
            leading: Vec::new(),
            applied: applied.clone(),
            clock: Arc::default(),
            pool: LocalPool::new(),
            ended: Arc::default(),
        };
        world.store.lock().unwrap().applied = Some(applied);
        let spawner = world.pool.spawner();
        for _ in 0..lanes {
            world.start_lane(&spawner, watched.clone());
        }
        world
    }

    fn start_lane(&mut self, spawner: &LocalSpawner, applied: watch::Receiver<u64>) {
        let (leading, is_leader) = watch::channel(false);
        let (uploader, status) = Uploader::new(UploaderDeps {
            committed: Arc::new(FakeCommitted(self.store.clone())),
            link: Arc::new(FakeLink(self.hq.clone())),
            clock: self.clock.clone(),
            random: Arc::new(CountingRandom(Mutex::new(self.leading.len() as u64))),
            is_leader: is_leader.clone(),
            applied,
        });
        let downloader = Downloader::new(DownloaderDeps {
            sink: Arc::new(FakeCommitted(self.store.clone())),
            link: Arc::new(FakeLink(self.hq.clone())),
            clock: self.clock.clone(),
            random: Arc::new(CountingRandom(Mutex::new(self.leading.len() as u64))),
            is_leader,
            upload_status: status.clone(),
        });
        self.leading.push(leading);
        self.status.push(status);
        for task in [uploader.run().boxed_local(), downloader.run().boxed_local()] {
            let ended = self.ended.clone();
            spawner
                .spawn_local(async move {
                    task.await;
                    *ended.lock().unwrap() += 1;
                })
                .unwrap();
        }
    }

    /// Commits `count` more entries of `bytes` bytes each, rotating through the lanes.
    pub fn append_sized(&mut self, count: usize, bytes: usize) {
        let mut store = self.store.lock().unwrap();
        for _ in 0..count {
            let number = store.entries.len() as u64;
            store.entries.push(Entry {
                lane: LaneId([(number % 3) as u8 + 1; 16]),
                seq: number / 3 + 1,
                bytes: vec![number as u8; bytes],
            });
        }
        drop(store);
        self.applied.send_modify(|n| *n += 1);
    }

    pub fn append(&mut self, count: usize) {
        self.append_sized(count, 10);
    }

    /// Sets whether `lane` believes that it is the leader.
    pub fn set_leader(&mut self, lane: usize, leading: bool) {
        self.leading[lane].send_replace(leading);
    }

    pub fn inject_faults(&mut self, faults: &[Fault]) {
        self.hq.lock().unwrap().faults.extend(faults);
    }

    pub fn run_for(&mut self, duration: Duration) {
        let end = self.clock.monotonic_time() + duration;
        self.pool.run_until_stalled();
        while self.clock.advance(end) {
            self.pool.run_until_stalled();
        }
    }

    /// Delivers all held batches to head office.
    pub fn release_held(&mut self) {
        let mut hq = self.hq.lock().unwrap();
        while let Some((batch, sender)) = hq.in_flight.pop_front() {
            let ack = hq.ingest(batch);
            // The sender may have given up.
            let _ = sender.send(ack);
        }
    }

    /// Shuts the lanes down cleanly and returns the number of uploaders and downloaders that stopped.
    pub fn close(mut self) -> usize {
        self.leading.clear();
        self.pool.run_until_stalled();
        *self.ended.lock().unwrap()
    }

    pub fn attempted_batch_sizes(&self) -> Vec<usize> {
        self.hq.lock().unwrap().tried.clone()
    }

    pub fn problem(&self, lane: usize) -> Option<String> {
        self.status[lane].borrow().problem.clone()
    }

    /// Asserts that head office has each of the store's entries once and in order, that no batch left a gap,
    /// and that the store's cursor is up to date.
    pub fn assert_in_sync(&self) {
        let hq = self.hq.lock().unwrap();
        let store = self.store.lock().unwrap();
        let expected: Vec<_> = (1..).zip(store.entries.iter().cloned()).collect();
        assert_eq!(hq.held, expected);
        assert_eq!(store.cursor, store.entries.len() as u64);
        assert_eq!(hq.gaps, 0);
    }
}
