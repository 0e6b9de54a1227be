//! Simulates head office and the WAN link to it.
//!
//! Head office runs its real SQLite database in a process that can be killed and restarted. The process may
//! be killed immediately or mid-operation, with or without a power cut.
//!
//! The WAN goes up and down, for the whole store or for one lane. It has a limited bandwidth, and it loses
//! requests and responses. A lost response is the interesting case,
//! because head office has received the batch but the store does not know that. A response that arrives after
//! the timeout is equivalent to a lost one.
//!
//! Invariant: everything that head office has acknowledged stays in its database across restarts.

mod uploads;

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use anyhow::{Result, bail};
use async_trait::async_trait;
use hq::{HeadOffice, HqError, PublicationSummary, PublishRequest};
use ledger::{Entry, LaneId, Revocation, Seq, StoreId};
use parking_lot::{Mutex, MutexGuard};
use providers::{Clock, PeerId};
use serde::Serialize;
use sync::{HqLink, HqLinkError, LinkResult, SyncLink};
use tokio::sync::watch;
use tokio::task::coop::unconstrained;
use tokio::time::{Instant, sleep};
use wire::{
    ChunkHash, HqAck, HqBatch, HqChunk, HqLaneKeys, HqManifest, HqPoll, HqPollResponse, HqReceipt,
    HqReservationRequest, HqReservationResponse, HqStockRequest,
};

use crate::clock::SimClock;
use crate::disk::{ManualWorkers, SimDevice, SimDisk, WorkerMode};
use crate::network::SimEndpoint;
use crate::random::SimRng;
use crate::scenario::{Range, WanSpec};
use crate::store::CrashKind;
use crate::wan::{WanDirection, WanLine};

pub use uploads::simulate_uploads;

/// How long a lost request takes to fail, in milliseconds. Some values in this range exceed the uploader's
/// own timeout and some do not.
const TIMEOUT_MS: (u64, u64) = (500, 15_000);

/// The maximum number of polls for one database request. This is far more than any request needs.
const POLLS_MAX: usize = 10_000;

type FirstStart = Box<dyn FnOnce() -> Mutex<Option<Process>> + Send>;

/// The simulated head office and its WAN link.
pub struct SimHeadOffice {
    device: SimDevice,
    /// The running process, if any. The first one starts on first use, because a standalone store needs none.
    process: LazyLock<Mutex<Option<Process>>, FirstStart>,
    pub clock: SimClock,
    pub line: WanLine,
    inner: Mutex<Inner>,
}

/// One incarnation of head office.
struct Process {
    store: HeadOffice,
    /// The database workers. The caller polls them, so that a request takes no virtual time.
    workers: ManualWorkers,
    disk: Arc<SimDisk>,
    /// The kind of crash to simulate when the process reaches its limit on disk operations.
    crash_kind: CrashKind,
    /// Set when the process is killed for reaching its limit on disk operations.
    has_died: Arc<AtomicBool>,
    /// Wakes the long polls after each request. They fail when the process is dropped.
    signal: watch::Sender<()>,
}

impl Process {
    /// Starts head office on the device. `run` is the incarnation number. On failure, returns an error
    /// message for the operator.
    fn start(device: &SimDevice, run: u32) -> Result<Process> {
        let workers = Arc::default();
        let has_died = Arc::new(AtomicBool::new(false));
        let dies = has_died.clone();
        let disk = Arc::new(SimDisk::new(
            &format!("hq-{run}"),
            device,
            WorkerMode::Manual(Arc::clone(&workers)),
            move || dies.store(true, Ordering::Relaxed),
        ));
        let opened = HeadOffice::open(disk.clone())?;
        if let Some(quarantined) = opened.quarantined {
            bail!("{quarantined}");
        }
        Ok(Process {
            store: opened
                .hq
                .with_verifier(Arc::new(crate::lane_key::SimLaneKey::default())),
            workers,
            disk,
            crash_kind: CrashKind::Killed,
            has_died,
            signal: watch::Sender::new(()),
        })
    }

    fn has_died(&self) -> bool {
        self.has_died.load(Ordering::Relaxed)
    }

    /// Runs a database request without advancing virtual time. Returns `None` if the process crashes during
    /// the request. Nothing here yields to the runtime, so its cooperative budget must not apply.
    fn query<T>(&self, query: impl AsyncFnOnce(&HeadOffice) -> T) -> Option<T> {
        let mut query = pin!(unconstrained(query(&self.store)));
        let mut workers = self.workers.lock();
        let mut cx = Context::from_waker(Waker::noop());
        for _ in 0..POLLS_MAX {
            if self.has_died() {
                return None;
            }
            if let Poll::Ready(response) = query.as_mut().poll(&mut cx) {
                return (!self.has_died()).then_some(response);
            }
            workers.retain_mut(|worker| pin!(unconstrained(worker)).poll(&mut cx).is_pending());
        }
        panic!("head office's database did not respond");
    }
}

impl Drop for Process {
    /// Breaks the reference cycle between the workers and the disk.
    fn drop(&mut self) {
        self.workers.lock().clear();
    }
}

#[derive(Default)]
struct Inner {
    rng: SimRng,
    wan: WanSpec,
    /// The number of faults that are currently keeping the WAN down.
    down: u32,
    /// The same number for the WAN connection of each machine, by network location.
    down_at: BTreeMap<PeerId, u32>,
    /// The number of times that a lane's request was handled.
    requests: u64,
    /// When the last one was handled, and the longest time between two.
    silence: Option<(Instant, Duration)>,
    /// The number of entries in each store's journals at the most recent acknowledgment.
    acknowledged: BTreeMap<StoreId, u64>,
    /// The largest number of entries ever acknowledged for each lane.
    acknowledged_max: BTreeMap<LaneId, Seq>,
    /// The number of the last publication.
    published: u64,
    /// The extra response latency, in milliseconds.
    extra_delay_ms: Option<Range>,
    /// The number of processes started so far.
    runs: u32,
    /// The stores that are waiting for head office to restart, so that they can enroll.
    unenrolled: Vec<StoreId>,
}

impl SimHeadOffice {
    /// Creates a head office with an empty database and its own `clock`.
    pub fn open(clock: SimClock, wan: WanSpec, rng: SimRng) -> Arc<SimHeadOffice> {
        let device = SimDevice::new(rng.fork("device"));
        let empty = device.clone();
        let first_start = move || {
            let process = Process::start(&empty, 1).expect("head office starts on an empty disk");
            Mutex::new(Some(process))
        };

        let inner = Inner {
            rng,
            wan,
            runs: 1,
            ..Inner::default()
        };
        Arc::new(SimHeadOffice {
            device,
            process: LazyLock::new(Box::new(first_start)),
            clock,
            line: WanLine::new(wan.bits_per_s.map(u64::from)),
            inner: Mutex::new(inner),
        })
    }

    /// Kills the process if it is running.
    pub fn kill(&self, crash_kind: CrashKind) {
        if let Some(process) = self.process.lock().take() {
            process.disk.mark_dead();
            drop(process);
            self.device.apply_crash(crash_kind);
        }
    }

    /// Kills the process after `operations` more disk operations.
    pub fn kill_after_ops(&self, operations: u64, crash_kind: CrashKind) {
        if let Some(process) = &mut *self.process.lock() {
            process.crash_kind = crash_kind;
            process.disk.kill_after_ops(operations);
        }
    }

    /// Starts a new process unless one is running. Fails if the process does not start or has lost
    /// acknowledged entries.
    pub fn start(&self) -> Result<()> {
        if self.process.lock().is_some() {
            return Ok(());
        }
        self.lock().runs += 1;
        let run = self.lock().runs;
        let acknowledged = self.lock().acknowledged.clone();
        *self.process.lock() = Some(Process::start(&self.device, run)?);
        self.enroll_waiting_stores();
        let stores = self.query(async |store| store.stores().await)?;
        let listed = self.publications()?;
        self.lock().published = listed.last().map_or(0, |last| last.number);
        for (id, acknowledged) in acknowledged {
            let held = stores
                .iter()
                .find(|store| store.store == id)
                .map_or(0, |store| store.entries);
            if held < acknowledged {
                bail!(
                    "it acknowledged {acknowledged} entries, but its database holds only \
                     {held}"
                );
            }
        }
        Ok(())
    }

    /// Enrolls a store. If head office is down, this happens when it restarts.
    pub fn enroll(&self, store: StoreId) {
        self.lock().unenrolled.push(store);
        self.enroll_waiting_stores();
    }

    /// Reports the transfers of a store that is not enrolled. The report is lost if head office is down.
    pub fn report_transfers(&self, store: StoreId, transfers: Vec<model::StockTransfer>) {
        let request = HqStockRequest::Report(wire::HqStockReport {
            transfers,
            ..Default::default()
        });
        let now_ms = self.clock.wall_ms();
        drop(self.try_query(async |db| db.handle_stock(store, request, now_ms).await));
    }

    fn enroll_waiting_stores(&self) {
        let mut waiting = std::mem::take(&mut self.lock().unenrolled);
        waiting.retain(|store| {
            let profile = wire::HqStoreProfile {
                store: *store,
                currency: String::new(),
                time_zone: String::new(),
                lanes: HqLaneKeys::default(),
            };
            let name = format!("Store {}", store.short());
            let enrolled =
                self.try_query(async |db| db.enroll_directly(&name, "", profile, 0).await);
            !matches!(enrolled, Some(Ok(())))
        });
        self.lock().unenrolled = waiting;
    }

    /// Sets the extra response latency. `None` removes it.
    pub fn set_extra_delay(&self, extra_delay_ms: Option<Range>) {
        self.lock().extra_delay_ms = extra_delay_ms;
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock()
    }

    /// Takes the WAN down. Calls stack, so the WAN is up again only after a matching number of `restore_wan`
    /// calls.
    pub fn cut_wan(&self) {
        self.lock().down += 1;
    }

    pub fn restore_wan(&self) {
        self.lock().down -= 1;
    }

    /// Like [`SimHeadOffice::cut_wan`], but for the machine at one network location.
    pub fn cut_wan_at(&self, location: &PeerId) {
        *self.lock().down_at.entry(location.clone()).or_default() += 1;
    }

    pub fn is_wan_up_at(&self, location: &PeerId) -> bool {
        let inner = self.lock();
        inner.down == 0
            && inner
                .down_at
                .get(location)
                .is_none_or(|faults| *faults == 0)
    }

    pub fn restore_wan_at(&self, location: &PeerId) {
        *self.lock().down_at.entry(location.clone()).or_default() -= 1;
    }

    fn record_request(&self) {
        let mut inner = self.lock();
        let longest = inner.silence.map(|(at, longest)| at.elapsed().max(longest));
        inner.silence = Some((Instant::now(), longest.unwrap_or_default()));
        inner.requests += 1;
    }

    /// Returns the longest time for which no lane's request has arrived.
    pub fn longest_silence(&self) -> Duration {
        self.lock()
            .silence
            .map_or(Duration::ZERO, |(_, longest)| longest)
    }

    /// Returns the number of lanes' requests that have been handled so far.
    pub fn request_count(&self) -> u64 {
        self.lock().requests
    }

    /// Returns how many entries of each of a store's journals are in the database, or `None` if head office
    /// is down.
    pub fn journal_lengths(&self, store: StoreId) -> Option<BTreeMap<LaneId, Seq>> {
        let stores = self.query_quietly(async |db| db.stores().await)?.ok()?;
        let own = stores.into_iter().filter(|summary| summary.store == store);
        let lanes = own.flat_map(|summary| summary.lanes);
        Some(lanes.map(|lane| (lane.lane, lane.entries)).collect())
    }

    /// Returns the largest number of a lane's entries that head office has ever acknowledged.
    pub fn acknowledged_of_lane(&self, lane: LaneId) -> Seq {
        self.lock()
            .acknowledged_max
            .get(&lane)
            .copied()
            .unwrap_or(0)
    }

    /// Returns the number of a store's entries that head office held at its most recent acknowledgment.
    pub fn acknowledged_entries(&self, store: StoreId) -> u64 {
        self.lock().acknowledged.get(&store).copied().unwrap_or(0)
    }

    /// Queries the database. Panics unless head office is running and survives the request.
    pub fn query<T>(&self, query: impl AsyncFnOnce(&HeadOffice) -> T) -> T {
        self.try_query(query).expect("head office is running")
    }

    /// Queries the database. Returns `None` if head office is down or crashes during the request.
    pub(crate) fn try_query<T>(&self, query: impl AsyncFnOnce(&HeadOffice) -> T) -> Option<T> {
        self.process.lock().as_ref()?.signal.send_replace(());
        self.query_quietly(query)
    }

    /// Like [`SimHeadOffice::try_query`], but wakes no long poll.
    fn query_quietly<T>(&self, query: impl AsyncFnOnce(&HeadOffice) -> T) -> Option<T> {
        let (response, crash_kind) = {
            let process = self.process.lock();
            let process = process.as_ref()?;
            let response = process.query(query);
            (response, process.has_died().then_some(process.crash_kind))
        };
        if let Some(crash_kind) = crash_kind {
            self.kill(crash_kind);
        }
        response
    }

    /// Handles a request that came over the WAN. `query` also receives head office's time.
    fn respond<T>(
        &self,
        query: impl AsyncFnOnce(&HeadOffice, u64) -> Result<T, HqError>,
    ) -> LinkResult<T> {
        let now_ms = self.clock.wall_ms();
        let result = self.try_query(async |db| query(db, now_ms).await);
        result
            .ok_or_else(not_running)?
            .map_err(|error| HqLinkError::Refused(error.to_string()))
    }

    fn ingest(&self, batch: HqBatch) -> LinkResult<HqAck> {
        let id = batch.store;
        let ack = self.respond(async |db, now_ms| db.ingest(batch, now_ms).await)?;
        // Compact as early as possible, so that crashes and forks meet merged segments.
        let compacted = self.try_query(async |store| store.compact().await);
        compacted.and_then(Result::ok).ok_or_else(not_running)?;
        let stores = self.try_query(async |store| store.stores().await);
        let stores = stores.and_then(Result::ok).ok_or_else(not_running)?;
        let mut inner = self.lock();
        for store in stores.iter().filter(|store| store.store == id) {
            inner.acknowledged.insert(id, store.entries);
            for lane in &store.lanes {
                let max = inner.acknowledged_max.entry(lane.lane).or_default();
                *max = lane.entries.max(*max);
            }
        }
        Ok(ack)
    }

    /// Publishes records and returns the publication number. The publication may be stored even if this
    /// fails.
    pub fn publish(&self, publish: PublishRequest) -> LinkResult<u64> {
        let number = self.respond(async |db, now_ms| db.publish(publish, now_ms).await)?;
        // Customers do not get a publication number.
        let Some(number) = number.number else {
            return Ok(self.last_publication_number());
        };
        self.lock().published = number;
        Ok(number)
    }

    /// Withdraws a publication, unless head office is down or refuses.
    pub fn withdraw(&self, number: u64) {
        let actor = PublishRequest::new("head office", Vec::new()).actor;
        let _ = self.respond(async |db, now_ms| db.withdraw(number, &actor, true, now_ms).await);
    }

    /// Returns all publications. Head office must be running.
    pub fn publications(&self) -> Result<Vec<PublicationSummary>, HqError> {
        let page = self.query(async |db| db.publications(None, 0, 1_000_000).await)?;
        Ok(page.items)
    }

    /// Returns the number of the last publication that head office confirmed, or 0 if there is none.
    pub fn last_publication_number(&self) -> u64 {
        self.lock().published
    }

    async fn poll(&self, store: StoreId, poll: &HqPoll) -> Option<HqPollResponse> {
        let now_ms = self.clock.wall_ms();
        let recorded = self.query_quietly(async |db| db.record_poll(store, poll, now_ms).await);
        let has_other_journals = recorded?.ok()?;

        let signal = self.process.lock().as_ref()?.signal.subscribe();
        let read = || {
            let versions = self.query_quietly(async |db| db.versions(store).await);
            std::future::ready(versions.unwrap_or(Err(HqError::Closed)))
        };
        hq::hold_poll(poll, has_other_journals, signal, read)
            .await
            .ok()
    }
}

fn not_running() -> HqLinkError {
    HqLinkError::Unreachable("head office is not running".to_owned())
}

/// One lane's connection to head office.
pub struct SimHqLink {
    pub office: Arc<SimHeadOffice>,
    pub end: Arc<SimEndpoint>,
}

impl SimHqLink {
    fn is_up(&self) -> bool {
        self.end.is_plugged_in() && self.office.is_wan_up_at(&self.end.location)
    }

    /// Sends a message one way over the WAN. If it is lost, this fails after a timeout.
    async fn transmit(&self, direction: WanDirection, bytes: usize) -> LinkResult<()> {
        let ends = match direction {
            WanDirection::ToHeadOffice => [Some(&self.end.location), None],
            WanDirection::ToStore => [None, Some(&self.end.location)],
        };
        crate::live::record_message(ends, &direction, bytes);
        let (delay, lost) = {
            let mut inner = self.office.lock();
            let wan = inner.wan;
            let delay = inner.rng.millis(wan.delay_ms);
            let lost_permille = match direction {
                WanDirection::ToHeadOffice => wan.lost_requests_permille,
                WanDirection::ToStore => wan.lost_responses_permille,
            };
            (delay, inner.rng.chance_permille(lost_permille))
        };
        let was_up = self
            .office
            .line
            .carry(direction, bytes, || self.is_up())
            .await;
        sleep(delay).await;
        if was_up && !lost && self.is_up() {
            return Ok(());
        }

        let wait = self.office.lock().rng.millis(TIMEOUT_MS);
        sleep(wait).await;
        Err(HqLinkError::Unreachable(
            "no response over the simulated WAN".to_owned(),
        ))
    }

    /// Waits for head office's extra latency, with a 50% chance. This is called both before and after head
    /// office handles a request.
    async fn maybe_delay(&self) {
        let delay = {
            let mut inner = self.office.lock();
            let Some(range_ms) = inner.extra_delay_ms else {
                return;
            };
            if inner.rng.chance_permille(500) {
                return;
            }
            inner.rng.millis(range_ms)
        };
        sleep(delay).await;
    }

    /// Simulates one call over the WAN. Every request to head office goes through this function.
    ///
    /// `handle` runs at head office if the request arrives. `request_bytes` and `response_bytes` give the
    /// sizes of the two bodies on the wire.
    async fn call<T: Serialize>(
        &self,
        request_bytes: usize,
        handle: impl Future<Output = LinkResult<T>>,
    ) -> LinkResult<T> {
        self.transmit(WanDirection::ToHeadOffice, request_bytes)
            .await?;
        self.maybe_delay().await;
        let response = handle.await;
        self.office.record_request();
        let bytes = response.as_ref().map_or(0, encoded_len);
        self.maybe_delay().await;
        self.transmit(WanDirection::ToStore, bytes).await?;
        response
    }

    /// Like [`SimHqLink::call`], for a request that head office answers with one query.
    async fn request<T: Serialize>(
        &self,
        bytes: usize,
        query: impl AsyncFnOnce(&HeadOffice, u64) -> Result<T, HqError>,
    ) -> LinkResult<T> {
        self.call(bytes, async { self.office.respond(query) }).await
    }
}

/// Returns the size of a message on the wire.
fn encoded_len<T: Serialize>(message: &T) -> usize {
    wire::encode(message).map_or(wire::MESSAGE_BYTES_MAX, |bytes| bytes.len())
}

/// Connects a simulated lane to the only head office there is. Simulated stores are enrolled from the start.
pub struct SimHqConnector(pub Arc<SimHqLink>);

#[async_trait]
impl lane::HqConnector for SimHqConnector {
    fn connect(&self, _: &str) -> LinkResult<Arc<dyn HqLink>> {
        Ok(self.0.clone())
    }

    async fn enroll(&self, _: lane::EnrollAttempt<'_>) -> Result<String, lane::EnrollError> {
        let reason = "the simulated head office issues no codes";
        Err(lane::EnrollError::Invalid(reason.to_owned()))
    }
}

#[async_trait]
impl SyncLink for SimHqLink {
    async fn deliver(&self, batch: HqBatch) -> LinkResult<HqAck> {
        let bytes = encoded_len(&batch);
        self.call(bytes, async { self.office.ingest(batch) }).await
    }

    async fn poll(&self, store: StoreId, poll: HqPoll) -> LinkResult<HqPollResponse> {
        let handle = async { self.office.poll(store, &poll).await.ok_or_else(not_running) };
        self.call(encoded_len(&poll), handle).await
    }

    async fn next_publication(&self, store: StoreId, after: u64) -> LinkResult<Option<HqManifest>> {
        self.request(0, async |db, now_ms| {
            db.next_publication(store, after, now_ms).await
        })
        .await
    }

    async fn fetch_chunk(&self, _: StoreId, hash: ChunkHash) -> LinkResult<HqChunk> {
        self.request(0, async |db, _| db.publication_chunk(hash).await)
            .await
    }
}

#[async_trait]
impl HqLink for SimHqLink {
    /// Simulated requests are not signed, so there is nothing to endorse. Rosters carry the journals' keys.
    async fn report_lanes(&self, _: StoreId, _: HqLaneKeys) -> LinkResult<Vec<Revocation>> {
        Ok(Vec::new())
    }

    async fn fetch_receipt(&self, store: StoreId, code: &str) -> LinkResult<Option<HqReceipt>> {
        self.request(code.len(), async |db, now_ms| {
            db.find_receipt(store, code, now_ms).await
        })
        .await
    }

    async fn fetch_fork(
        &self,
        store: StoreId,
        lane: LaneId,
        fork: i64,
        from: Seq,
    ) -> LinkResult<Vec<Entry>> {
        let page = self
            .request(0, async |db, _| {
                db.packed_entries(store, lane, fork, from).await
            })
            .await?;
        page.unpack(store)
            .map_err(|error| HqLinkError::Refused(error.to_string()))
    }

    async fn sync_customers(
        &self,
        store: StoreId,
        request: wire::HqCustomerSync,
    ) -> LinkResult<wire::HqCustomerPage> {
        let bytes = encoded_len(&request);
        // Simulated requests are not signed, and the lane only labels the audit records.
        self.request(bytes, async |db, now_ms| {
            db.sync_customers(store, LaneId([0; 16]), request, now_ms)
                .await
        })
        .await
    }

    async fn customer_purchases(
        &self,
        store: StoreId,
        numbers: Vec<catalog::CustomerId>,
    ) -> LinkResult<Vec<wire::HqPurchase>> {
        let bytes = encoded_len(&numbers);
        self.request(bytes, async |db, _| {
            db.customer_purchases(store, numbers).await
        })
        .await
    }

    async fn request_stock(
        &self,
        store: StoreId,
        request: HqStockRequest,
    ) -> LinkResult<wire::HqStockResponse> {
        let bytes = encoded_len(&request);
        self.request(bytes, async |db, now_ms| {
            db.handle_stock(store, request, now_ms).await
        })
        .await
    }

    async fn exchange_photos(
        &self,
        _: StoreId,
        request: wire::HqPhotoRequest,
    ) -> LinkResult<wire::HqPhotoResponse> {
        let bytes = encoded_len(&request);
        self.request(bytes, async |db, _| db.exchange_photos(request).await)
            .await
    }

    async fn witness(
        &self,
        store: StoreId,
        request: ledger::WitnessRequest,
    ) -> LinkResult<ledger::WitnessRecord> {
        let bytes = encoded_len(&request);
        self.request(bytes, async |db, now_ms| {
            db.witness(store, request, now_ms).await
        })
        .await
    }

    async fn request_reservations(
        &self,
        store: StoreId,
        request: HqReservationRequest,
    ) -> LinkResult<HqReservationResponse> {
        let bytes = encoded_len(&request);
        self.request(bytes, async |db, now_ms| {
            db.handle_reservations(store, request, now_ms).await
        })
        .await
    }
}
