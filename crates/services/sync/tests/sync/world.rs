//! A single-threaded simulation of a store, its lanes and head office, in virtual time.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use async_trait::async_trait;
use futures::FutureExt;
use futures::channel::oneshot;
use futures::executor::LocalPool;
use futures::future::{BoxFuture, RemoteHandle, join3};
use futures::task::LocalSpawnExt;
use ledger::{Entry, EntryHash, Fact, Head, Hlc, LaneId, Seq, StoreId};
use providers::{Clock, Random};
use sync::{
    CommittedStateError, Downloader, DownloaderDeps, HqLinkError, LinkResult, PeerSyncReports,
    PublicationSink, SyncLink, SyncRole, UploadSource, UploadStatus, Uploader, UploaderDeps,
    UploaderHandle,
};
use tokio::sync::watch;
use wire::{
    ChunkHash, Heads, HqAck, HqBatch, HqChunk, HqChunkSource, HqJournal, HqJournals, HqManifest,
    HqPublication, HqRoster, journals_digest,
};

const STORE: StoreId = StoreId([7; 16]);
pub const START_MS: u64 = 1_795_773_600_000;

const SIGNATURE: ledger::LaneSignature = ledger::LaneSignature([9; 64]);

type Journals = BTreeMap<LaneId, Vec<Entry>>;

pub fn lane_id(lane: usize) -> LaneId {
    LaneId([lane as u8 + 1; 16])
}

fn head_of(journal: &[Entry]) -> Head {
    journal.last().map(Entry::head).unwrap_or_default()
}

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
        START_MS + self.monotonic_time().as_millis() as u64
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
struct SeededRandom(Mutex<fastrand::Rng>);

impl Random for SeededRandom {
    fn fill(&self, bytes: &mut [u8]) {
        self.0.lock().unwrap().fill(bytes);
    }
}

/// The fault to inject into one delivery.
#[derive(Clone, Copy)]
pub enum Fault {
    /// The batch is lost.
    Lost,
    /// The batch arrives, but the response is lost.
    AckLost,
    /// The batch is lost, and the request never completes.
    Hangs,
    Refused,
}

/// A fake head office and the line to it. Like the real one, it stores only entries that continue a journal.
#[derive(Default)]
pub struct FakeHq {
    pub held: Journals,
    pub faults: VecDeque<Fault>,
    /// The lanes whose requests are never answered.
    pub offline: BTreeSet<usize>,
    /// The line's bytes per second and round trip.
    pub line: Option<(usize, Duration)>,
    /// A journal whose entries are not stored.
    pub refused: Option<LaneId>,
    /// The sender of each batch with entries that arrived, and the total size of those entries.
    pub senders: Vec<usize>,
    pub bytes: usize,
    pub duplicates: u64,
    pub pause_ms: Option<u16>,
    /// The sender of each heartbeat that arrived.
    pub heartbeats: Vec<usize>,
    /// The number of batches and polls that were sent.
    pub calls: usize,
    /// Changing this breaks the open polls.
    pub restarts: u32,
    /// Whether an offline lane's poll hangs instead of failing.
    pub is_silent: bool,
    /// The numbers of all publications, in order.
    pub published: Vec<u64>,
    /// The number of upcoming publication requests that will fail.
    pub requests_to_lose: u32,
    /// The `after` argument of each publication request.
    pub requests: Vec<u64>,
    /// The chunks of every publication.
    pub chunks: Vec<HqChunk>,
    /// The number of chunk requests so far.
    pub chunk_requests: usize,
    /// Which chunk request gets a damaged response, counting from 1.
    pub damaged_response: usize,
}

impl FakeHq {
    fn ingest(&mut self, sender: usize, batch: HqBatch) -> HqAck {
        self.senders
            .extend((!batch.entries.is_empty()).then_some(sender));
        self.bytes += batch.entries.len();
        let mut entries = batch.entries.unpack(STORE).unwrap();
        assert_eq!(ledger::take_unsigned_tails(&mut entries), []);
        for entry in entries {
            let journal = self.held.entry(entry.lane).or_default();
            self.duplicates += u64::from(entry.seq <= journal.len() as u64);
            if entry.seq == journal.len() as u64 + 1 && self.refused != Some(entry.lane) {
                journal.push(entry);
            }
        }
        let held = self.held.iter().filter(|(_, journal)| !journal.is_empty());
        let journals = HqJournals::from_iter(held.map(|(lane, journal)| {
            let journal = HqJournal {
                head: head_of(journal),
                ..HqJournal::default()
            };
            (*lane, journal)
        }));
        // No journal forks here, so head office holds every probe.
        HqAck {
            journals: (batch.expected != Some(journals_digest(&journals))).then_some(journals),
            found: batch.probes.into_iter().rev().collect(),
            pause_ms: self.pause_ms,
        }
    }
}

struct FakeLink {
    hq: Arc<Mutex<FakeHq>>,
    lane: usize,
    clock: Arc<VirtualClock>,
}

impl FakeLink {
    fn hq(&self) -> MutexGuard<'_, FakeHq> {
        self.hq.lock().unwrap()
    }
}

fn line_down() -> HqLinkError {
    HqLinkError::Unreachable("the line is down".to_owned())
}

#[async_trait]
impl SyncLink for FakeLink {
    async fn deliver(&self, batch: HqBatch) -> LinkResult<HqAck> {
        let (fault, line) = {
            let mut hq = self.hq();
            hq.calls += 1;
            let offline = hq.offline.contains(&self.lane).then_some(Fault::Hangs);
            (offline.or_else(|| hq.faults.pop_front()), hq.line)
        };
        if let Some((rate, round_trip)) = line {
            let transfer = Duration::from_secs_f64(batch.entries.len() as f64 / rate as f64);
            self.clock.sleep(round_trip + transfer).await;
        }

        match fault {
            None => Ok(self.hq().ingest(self.lane, batch)),
            Some(Fault::Lost) => Err(line_down()),
            Some(Fault::Refused) => Err(HqLinkError::Refused("the token is wrong".to_owned())),
            Some(Fault::AckLost) => {
                self.hq().ingest(self.lane, batch);
                Err(line_down())
            }
            Some(Fault::Hangs) => std::future::pending().await,
        }
    }

    async fn next_publication(&self, store: StoreId, after: u64) -> LinkResult<Option<HqManifest>> {
        assert_eq!(store, STORE);
        let mut hq = self.hq();
        hq.requests.push(after);
        if hq.requests_to_lose > 0 || hq.offline.contains(&self.lane) {
            hq.requests_to_lose = hq.requests_to_lose.saturating_sub(1);
            return Err(line_down());
        }

        let next = hq.published.iter().find(|number| **number > after);
        let hashes = hq.chunks.iter().map(HqChunk::hash);
        Ok(next.map(|number| HqManifest {
            number: *number,
            at_ms: 0,
            author: "Ada".to_owned(),
            chunks: hashes.map(HqChunkSource::Stored).collect(),
        }))
    }

    async fn poll(&self, store: StoreId, poll: wire::HqPoll) -> LinkResult<wire::HqPollResponse> {
        let until = self.clock.monotonic_time() + Duration::from_millis(poll.wait_ms);
        let mut response = wire::HqPollResponse::default();
        let restarts = {
            let mut hq = self.hq();
            hq.calls += 1;
            hq.heartbeats.extend(poll.heartbeat.map(|_| self.lane));
            let held = hq
                .ingest(self.lane, HqBatch::empty(store))
                .journals
                .unwrap();
            response.has_other_journals =
                poll.expected.is_some_and(|it| it != journals_digest(&held));
            hq.restarts
        };

        loop {
            {
                let hq = self.hq();
                let is_offline = hq.offline.contains(&self.lane);
                if hq.restarts != restarts || (is_offline && !hq.is_silent) {
                    return Err(line_down());
                }

                response.versions.topics[wire::HqTopic::Publications as usize] =
                    hq.published.len() as u64;
                let has_news = response.has_other_journals || response.versions != poll.seen;
                if !is_offline && (has_news || self.clock.monotonic_time() >= until) {
                    return Ok(response);
                }
            }
            self.clock.sleep(Duration::from_millis(250)).await;
        }
    }

    async fn fetch_chunk(&self, _: StoreId, hash: ChunkHash) -> LinkResult<HqChunk> {
        let mut hq = self.hq();
        hq.chunk_requests += 1;
        let found = hq.chunks.iter().find(|chunk| chunk.hash() == hash);
        let mut chunk = found.unwrap().clone();
        chunk.0[0] ^= u8::from(hq.chunk_requests == hq.damaged_response);
        Ok(chunk)
    }
}

/// The store's committed state, the same for every lane.
#[derive(Default)]
pub struct FakeStore {
    /// The numbers of the applied publications, in order.
    pub publications: Vec<u64>,
    /// The chunks of the last applied publication.
    pub chunks: Vec<HqChunk>,
    /// Whether the lanes do not know their store yet, because they have not applied its creation.
    pub is_unknown: bool,
    pub apply_failures: u32,
    /// The number of attempts to apply a publication out of order.
    pub refused: u32,
}

struct FakeCommitted(Arc<Mutex<FakeStore>>);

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
        store.chunks = publication.chunks;
        Ok(())
    }
}

/// A lane's disk and role, and the channels into its uploader.
#[derive(Default)]
struct FakeLane {
    index: usize,
    journals: Mutex<Journals>,
    saved: Mutex<HqJournals>,
    is_leader: Mutex<bool>,
    commits: watch::Sender<u64>,
    peers: watch::Sender<PeerSyncReports>,
}

impl UploadSource for FakeLane {
    fn heads(&self) -> Heads {
        let journals = self.journals.lock().unwrap();
        journals
            .iter()
            .map(|(lane, journal)| (*lane, head_of(journal)))
            .collect()
    }

    fn read(
        &self,
        lane: LaneId,
        from: Seq,
        entries_max: usize,
        _: usize,
    ) -> Result<Vec<Entry>, CommittedStateError> {
        let journal = &self.journals.lock().unwrap()[&lane][from as usize - 1..];
        Ok(journal.iter().take(entries_max).cloned().collect())
    }

    fn sign(&self, entries: &mut [Entry]) {
        for entry in entries
            .iter_mut()
            .filter(|entry| entry.lane == lane_id(self.index))
        {
            entry.signature = Some(SIGNATURE);
        }
    }

    fn committed_head(&self, _: LaneId) -> Option<(ledger::Epoch, Head)> {
        None
    }

    fn roster(&self) -> HqRoster {
        HqRoster::default()
    }

    fn heartbeat(&self) -> Option<wire::HqHeartbeat> {
        Some(wire::HqHeartbeat::default())
    }

    fn role(&self) -> SyncRole {
        if *self.is_leader.lock().unwrap() {
            SyncRole::Leader
        } else {
            SyncRole::Member
        }
    }

    fn save(&self, journals: &HqJournals) {
        self.saved.lock().unwrap().clone_from(journals);
    }
}

#[derive(Default)]
pub struct World {
    pub hq: Arc<Mutex<FakeHq>>,
    pub store: Arc<Mutex<FakeStore>>,
    /// The distance between the signed entries of a replica.
    pub span: u64,
    /// Every entry that any lane has written.
    written: Journals,
    lanes: Vec<Arc<FakeLane>>,
    /// Each lane's process, which stops when it is dropped.
    processes: BTreeMap<usize, (UploaderHandle, RemoteHandle<()>)>,
    clock: Arc<VirtualClock>,
    pool: LocalPool,
}

impl World {
    /// Creates a store with `lanes` lanes and no leader.
    pub fn new(lanes: usize) -> World {
        let mut world = World {
            lanes: (0..lanes)
                .map(|index| {
                    Arc::new(FakeLane {
                        index,
                        ..FakeLane::default()
                    })
                })
                .collect(),
            span: 1,
            ..World::default()
        };
        (0..lanes).for_each(|lane| world.restart(lane));
        world
    }

    /// Starts a new process for a lane.
    pub fn restart(&mut self, lane: usize) {
        let source = self.lanes[lane].clone();
        let clock = self.clock.clone();
        let link = Arc::new(FakeLink {
            hq: self.hq.clone(),
            lane,
            clock: clock.clone(),
        });
        let random = Arc::new(SeededRandom(Mutex::new(fastrand::Rng::with_seed(
            lane as u64,
        ))));
        source.peers.send_replace(PeerSyncReports::new());
        let saved = source.saved.lock().unwrap().clone();
        let (uploader, handle) = Uploader::new(UploaderDeps {
            store: STORE,
            lane: lane_id(lane),
            saved,
            link: link.clone(),
            clock: clock.clone(),
            random: random.clone(),
            commits: source.commits.subscribe(),
            peers: source.peers.subscribe(),
            source,
        });
        let downloader = Downloader::new(DownloaderDeps {
            sink: Arc::new(FakeCommitted(self.store.clone())),
            link,
            clock: clock.clone(),
            random,
            news: handle.own_news.clone(),
        });
        let mut reports = handle.report.clone();
        let mut peers = self.lanes.clone();
        peers.remove(lane);
        let send_reports = async move {
            while reports.changed().await.is_ok() {
                let report = (clock.monotonic_time(), reports.borrow().clone());
                for peer in &peers {
                    peer.peers
                        .send_modify(|all| drop(all.insert(lane_id(lane), report.clone())));
                }
            }
        };
        let process = join3(uploader.run(), downloader.run(), send_reports).map(drop);
        let process = self.pool.spawner().spawn_local_with_handle(process);
        self.processes.insert(lane, (handle, process.unwrap()));
    }

    /// Writes an entry in a lane's journal, and stores it on every lane or `only_at` one.
    pub fn write(&mut self, lane: usize, fact: Fact, only_at: Option<usize>) {
        let journal = self.written.entry(lane_id(lane)).or_default();
        let hlc = Hlc::default().tick(self.clock.wall_ms());
        let entry = head_of(journal).append(1, STORE, lane_id(lane), hlc, fact);

        for (index, holder) in self.lanes.iter().enumerate() {
            if only_at.is_none_or(|only| only == index) {
                let mut journals = holder.journals.lock().unwrap();
                let is_signed = index != lane && entry.seq.is_multiple_of(self.span);
                journals.entry(entry.lane).or_default().push(Entry {
                    signature: is_signed.then_some(SIGNATURE),
                    ..entry.clone()
                });
                holder.commits.send_modify(|commits| *commits += 1);
            }
        }
        journal.push(entry);
    }

    /// Writes an entry of about `bytes` bytes that compresses to half of that.
    pub fn write_noise(&mut self, lane: usize, bytes: usize) {
        let mut hash = self
            .written
            .get(&lane_id(lane))
            .map_or(EntryHash::GENESIS, |journal| head_of(journal).hash);
        let mut reason = String::new();
        while reason.len() < bytes {
            hash = EntryHash::compute(&[&hash.0[..], b"noise"].concat());
            reason.push_str(&hash.to_string());
        }
        self.write(
            lane,
            Fact::SellingResumed {
                reason,
                since_ms: 0,
            },
            None,
        );
    }

    /// Writes `count` entries, rotating through the lanes.
    pub fn append(&mut self, count: usize) {
        (0..count).for_each(|n| self.write(n % self.lanes.len(), Fact::LaneClosed, None));
    }

    /// Sets whether `lane` believes that it is the leader.
    pub fn set_leader(&mut self, lane: usize, is_leader: bool) {
        *self.lanes[lane].is_leader.lock().unwrap() = is_leader;
    }

    pub fn run_for(&mut self, duration: Duration) {
        let end = self.clock.monotonic_time() + duration;
        self.pool.run_until_stalled();
        while self.clock.advance(end) {
            self.pool.run_until_stalled();
        }
    }

    /// Flushes a lane. Returns the outcome and the number of whole seconds that it took.
    pub fn flush(&mut self, lane: usize) -> (bool, u64) {
        let handle = self.processes[&lane].0.clone();
        let started = self.clock.monotonic_time();
        let mut flush = handle.flush();
        loop {
            if let Some(outcome) = (&mut flush).now_or_never() {
                return (outcome, (self.clock.monotonic_time() - started).as_secs());
            }
            self.run_for(Duration::from_millis(10));
        }
    }

    pub fn hq(&self) -> MutexGuard<'_, FakeHq> {
        self.hq.lock().unwrap()
    }

    /// Returns the lanes from which head office has received entries.
    pub fn senders(&self) -> Vec<usize> {
        Vec::from_iter(BTreeSet::from_iter(self.hq().senders.clone()))
    }

    pub fn status(&self, lane: usize) -> UploadStatus {
        self.processes[&lane].0.status.borrow().clone()
    }

    /// Returns the number of entries that head office lacks.
    pub fn missing(&self) -> u64 {
        let count = |journals: &Journals| journals.values().map(Vec::len).sum::<usize>();
        (count(&self.written) - count(&self.hq().held)) as u64
    }

    /// Returns the number of entries that head office lacks according to `lane`.
    pub fn reported_missing(&self, lane: usize) -> u64 {
        let status = self.status(lane);
        let heads = self.lanes[lane].heads();
        heads
            .iter()
            .map(|(lane, head)| status.missing_entries(*lane, head.next_seq))
            .sum()
    }

    /// Runs for `duration`, after which head office must hold every entry.
    #[track_caller]
    pub fn assert_syncs_within(&mut self, duration: Duration) {
        self.run_for(duration);
        self.assert_in_sync();
    }

    #[track_caller]
    pub fn assert_in_sync(&self) {
        assert_eq!(self.hq().held, self.written);
    }
}
