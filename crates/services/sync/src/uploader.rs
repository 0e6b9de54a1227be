//! Uploads this lane's journals to head office, and decides whether this lane is the one to do so.
//!
//! The leader always tries to sync. Any other lane tries unless a peer has recently reported that it is
//! syncing successfully. If several lanes succeed, all but the leader or the one with the lowest id stop. A
//! lane also takes a turn if entries that it holds make no progress, because the syncing lane may lack them.
//!
//! Invariants:
//! - Each batch starts at the heads that head office last reported, never at what was sent.
//! - Only one batch with entries is in flight at a time.
//! - After a failure, the lane sends empty batches until one is answered. These overlap, so that the lane
//!   notices quickly when the line returns, and still tolerates a slow response.
//! - The syncing lane keeps the store's long poll open. If that fails or finds unexpected heads, the lane sends
//!   a batch, even an empty one. Only batches decide whether head office is reachable.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use ledger::{Entry, Head, LaneId, Seq, StoreId};
use providers::{SharedClock, SharedRandom, timeout};
use tokio::sync::{mpsc, oneshot, watch};
use wire::{
    Heads, HqAck, HqBatch, HqHeartbeat, HqJournals, HqNews, HqPollResponse, HqRoster, HqSyncReport,
    PackedEntries, journals_digest,
};

use crate::backlog::Backlog;
use crate::line::LineEstimate;
use crate::poll::Poller;
use crate::spans::end_at_signatures;
use crate::{CommittedStateError, HqLinkError, SyncLink, SyncProblem, UploadStatus};

/// How long new entries accumulate before they are looked at.
const BATCH_DELAY: Duration = Duration::from_millis(250);
/// The delay between pages while a long backlog is being counted.
const COUNT_DELAY: Duration = Duration::from_millis(5);
/// The longest time between two steps, and the interval between the syncing lane's reports to its peers.
const STEP_INTERVAL: Duration = Duration::from_secs(1);
/// The interval between the reports of a lane that is trying to sync without success.
const FAILING_REPORT_INTERVAL: Duration = Duration::from_secs(5);
/// How long a peer's report that it is syncing stays valid.
const REPORT_LIFETIME: Duration = Duration::from_secs(3);
/// How long entries may wait for the syncing peer before this lane uploads them itself.
const PEER_PATIENCE: Duration = Duration::from_secs(4);
/// How often a lane with no entries to send looks for a new roster or a fork to report.
const IDLE_INTERVAL: Duration = Duration::from_secs(8);
/// The delay after the first failure. It doubles with each further failure, up to [`RETRY_DELAY_MAX`].
const RETRY_DELAY_MIN: Duration = Duration::from_millis(250);
const RETRY_DELAY_MAX: Duration = Duration::from_secs(3);
/// The timeout for an empty batch after a failure. Together with the retry delay, it bounds the number of
/// requests in flight.
const QUERY_TIMEOUT: Duration = Duration::from_secs(20);
/// How long the first request may go unanswered before head office is reported as unreachable.
const FIRST_RESPONSE_TIME: Duration = Duration::from_secs(4);
/// How often head office's heads are saved while they change.
const SAVE_INTERVAL: Duration = Duration::from_secs(30);
/// A flush fails after this many consecutive failures, or after this long without a response. The shorter
/// time applies if head office was already unreachable.
const FLUSH_FAILURES_MAX: u32 = 3;
const FLUSH_PATIENCE: Duration = Duration::from_secs(8);
const FLUSH_PATIENCE_SHORT: Duration = Duration::from_secs(1);
const FLUSHES_MAX: usize = 16;

/// The uploader's access to its lane.
pub trait UploadSource: Send + Sync + 'static {
    /// Returns the durable head of every journal on this lane.
    fn heads(&self) -> Heads;
    /// Reads a journal starting at `from`. The first entry is returned even if it exceeds `bytes_max`.
    fn read(
        &self,
        lane: LaneId,
        from: Seq,
        entries_max: usize,
        bytes_max: usize,
    ) -> Result<Vec<Entry>, CommittedStateError>;
    /// Returns the end of the edits of a peer's open cart that have yet to reach this lane's journal.
    fn buffered_end(&self, _lane: LaneId) -> Option<Seq> {
        None
    }
    /// If the entries before `next_seq` are sealed, returns the nearest end of a segment that is not after it.
    /// Unlike a read, this is cheap and works without the segment.
    fn sealed_position(&self, _lane: LaneId, _next_seq: Seq) -> Option<Head> {
        None
    }
    /// Signs those of `entries` that are this lane's own. See [`ledger::sign_entries`].
    fn sign(&self, entries: &mut [Entry]);
    /// Returns the head of a journal in the committed state and that state's epoch, if they are known.
    fn committed_head(&self, lane: LaneId) -> Option<(ledger::Epoch, Head)>;
    fn roster(&self) -> HqRoster;
    /// Returns the store's health, if the lane knows it.
    fn heartbeat(&self) -> Option<HqHeartbeat> {
        None
    }
    fn awaits_card_results(&self) -> bool {
        false
    }
    /// Takes note of head office's current time.
    fn record_time(&self, _unix_ms: u64) {}
    fn role(&self) -> SyncRole;
    /// Saves head office's heads, so that the lane can tell what is missing if it restarts without a WAN.
    fn save(&self, journals: &HqJournals);
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SyncRole {
    /// The leader of a quorum.
    Leader,
    Member,
    /// The process is a clone, or its journal has forked from the store's. It uploads nothing.
    Excluded,
}

/// The latest report from each peer, with the monotonic time at which it arrived.
pub type PeerSyncReports = BTreeMap<LaneId, (Duration, HqSyncReport)>;

pub struct UploaderDeps {
    pub store: StoreId,
    pub lane: LaneId,
    pub source: Arc<dyn UploadSource>,
    /// The value last passed to [`UploadSource::save`].
    pub saved: HqJournals,
    pub link: Arc<dyn SyncLink>,
    pub clock: SharedClock,
    pub random: SharedRandom,
    /// A value that changes whenever a local journal does. The uploader stops when the sender is dropped.
    pub commits: watch::Receiver<u64>,
    pub peers: watch::Receiver<PeerSyncReports>,
}

/// The outputs of a running [`Uploader`].
#[derive(Clone)]
pub struct UploaderHandle {
    pub status: watch::Receiver<UploadStatus>,
    /// The result of the store's long poll, or `None` unless this lane or a peer is syncing.
    pub news: watch::Receiver<Option<HqNews>>,
    /// The same, but `None` unless this lane is the one that is syncing.
    pub own_news: watch::Receiver<Option<HqNews>>,
    /// Each new value must be sent to all peers.
    pub report: watch::Receiver<HqSyncReport>,
    flushes: mpsc::Sender<oneshot::Sender<bool>>,
}

impl UploaderHandle {
    /// Uploads now, whatever this lane's role. Returns `true` once head office has confirmed that it counts
    /// every local entry, and `false` if it is unreachable or a journal is forked or stuck.
    pub fn flush(&self) -> BoxFuture<'_, bool> {
        Box::pin(async move {
            let (reply, outcome) = oneshot::channel();
            self.flushes.send(reply).await.is_ok() && outcome.await.unwrap_or(false)
        })
    }
}

/// The upload task, which runs on every lane.
pub struct Uploader {
    deps: UploaderDeps,
    status: watch::Sender<UploadStatus>,
    /// Whether this lane is syncing for the store and reaches head office.
    is_syncing: bool,
    poller: Poller,
    news: watch::Sender<Option<HqNews>>,
    own_news: watch::Sender<Option<HqNews>>,
    report: watch::Sender<HqSyncReport>,
    flush_requests: mpsc::Receiver<oneshot::Sender<bool>>,
    flushes: Vec<Flush>,
    backlog: Backlog,
    line: LineEstimate,
    in_flight: FuturesUnordered<BoxFuture<'static, (Sent, Result<HqAck, HqLinkError>)>>,
    contact: Contact,
    /// When head office reported the heads in `backlog`, in monotonic milliseconds. It is negative if a peer
    /// heard them before this process started, and `None` if they were loaded from disk.
    heard_ms: Option<i128>,
    /// The roster that head office is known to have.
    roster: Option<HqRoster>,
    /// Whether this lane is taking a turn although a peer is syncing.
    is_helping: bool,
    started_at: Duration,
    next_step: Duration,
    next_report: Duration,
    next_save: Duration,
}

/// This lane's own contact with head office. It is reset when the lane stops trying.
#[derive(Default)]
struct Contact {
    /// Whether the last request was answered.
    is_up: bool,
    error: Option<HqLinkError>,
    /// Whether a batch with entries failed. In that case, the response to a query does not clear `error`.
    has_lost_entries: bool,
    is_draining: bool,
    /// The number of queries since the last successful batch.
    queries: u32,
    first_query: Option<Duration>,
    /// The earliest time for the next request.
    not_before: Duration,
    /// Whether to send a batch even if it is empty.
    is_batch_due: bool,
    /// The end of the current [`IDLE_INTERVAL`].
    idle_until: Duration,
}

/// A batch in flight.
#[derive(Default)]
struct Sent {
    at: Duration,
    is_query: bool,
    packed_bytes: usize,
    is_full: bool,
    roster: Option<HqRoster>,
    expected: HqJournals,
    /// The first entry of each journal in the batch.
    first: BTreeMap<LaneId, Seq>,
    /// The head of each journal that was probed.
    probed: Heads,
}

struct Flush {
    reply: oneshot::Sender<bool>,
    since: Duration,
    give_up_at: Duration,
    failures: u32,
}

enum Event {
    Tick,
    Committed,
    Polled(Option<HqPollResponse>),
    Flush(oneshot::Sender<bool>),
    Responded(Box<(Sent, Result<HqAck, HqLinkError>)>),
}

fn millis(time: Duration) -> i128 {
    time.as_millis() as i128
}

impl Uploader {
    pub fn new(deps: UploaderDeps) -> (Uploader, UploaderHandle) {
        let now = deps.clock.monotonic_time();
        let (flushes, flush_requests) = mpsc::channel(FLUSHES_MAX);
        let mut uploader = Uploader {
            status: watch::Sender::default(),
            is_syncing: false,
            poller: Poller::default(),
            news: watch::Sender::default(),
            own_news: watch::Sender::default(),
            report: watch::Sender::default(),
            flush_requests,
            flushes: Vec::new(),
            backlog: Backlog::new(deps.lane, deps.saved.clone()),
            line: LineEstimate::new(),
            in_flight: FuturesUnordered::new(),
            contact: Contact::default(),
            heard_ms: None,
            roster: None,
            is_helping: false,
            started_at: now,
            next_step: now,
            next_report: now,
            next_save: now,
            deps,
        };
        uploader.backlog.refresh(&*uploader.deps.source, now);
        uploader.publish_status(None);
        let handle = UploaderHandle {
            status: uploader.status.subscribe(),
            news: uploader.news.subscribe(),
            own_news: uploader.own_news.subscribe(),
            report: uploader.report.subscribe(),
            flushes,
        };
        (uploader, handle)
    }

    /// Runs until the sender of `commits` is dropped.
    pub async fn run(mut self) {
        while let Some(event) = self.select().await {
            self.apply(event);
        }
    }

    async fn select(&mut self) -> Option<Event> {
        let pause = self
            .next_step
            .saturating_sub(self.deps.clock.monotonic_time());
        tokio::select! {
            biased;
            Some(done) = self.in_flight.next() => Some(Event::Responded(Box::new(done))),
            response = self.poller.response() => Some(Event::Polled(response)),
            Some(reply) = self.flush_requests.recv() => Some(Event::Flush(reply)),
            () = self.deps.clock.sleep(pause) => Some(Event::Tick),
            Ok(()) = self.deps.peers.changed() => Some(Event::Tick),
            // There is no need to wake up for a commit if the next step is near.
            changed = self.deps.commits.changed(), if pause > BATCH_DELAY => {
                changed.ok().map(|()| Event::Committed)
            }
        }
    }

    fn apply(&mut self, event: Event) {
        let now = self.deps.clock.monotonic_time();
        match event {
            Event::Committed => {
                self.next_step = self.next_step.min(now + BATCH_DELAY);
                return;
            }
            Event::Tick => {}
            Event::Polled(response) => {
                self.contact.is_batch_due |=
                    response.as_ref().is_none_or(|it| it.has_other_journals);
                self.poller.on_response(&self.deps, response);
            }
            Event::Flush(reply) => self.start_flush(reply, now),
            Event::Responded(done) => match *done {
                (sent, Ok(ack)) => self.on_ack(sent, ack, now),
                (sent, Err(error)) => self.on_failure(sent, error, now),
            },
        }
        self.step(now);
    }

    fn step(&mut self, now: Duration) {
        self.deps.commits.mark_unchanged();
        self.learn_from_peers();
        let is_counting = self.backlog.refresh(&*self.deps.source, now);
        self.next_step = now
            + if is_counting {
                COUNT_DELAY
            } else {
                STEP_INTERVAL
            };
        let role = self.deps.source.role();
        let peer = self.syncing_peer(now);
        let is_my_turn = self.is_my_turn(role, peer, now);
        let is_overdue = self.backlog.longest_wait(now) >= PEER_PATIENCE;
        let is_stalled = peer.is_some_and(|peer| !peer.is_draining) && is_overdue;
        self.is_helping =
            !is_my_turn && (is_stalled || (self.is_helping && self.contact.is_draining));
        let has_failed = self.contact.error.is_some();
        let ended = self.flushes.extract_if(.., |flush| {
            let is_hopeless =
                flush.failures >= FLUSH_FAILURES_MAX || (has_failed && now >= flush.give_up_at);
            is_hopeless || role == SyncRole::Excluded || flush.reply.is_closed()
        });
        ended.for_each(|flush| flush.finish(false));
        let is_needed = is_my_turn || self.is_helping || !self.flushes.is_empty();
        // A lane that has just finished a turn still has news for its peers.
        let has_news = is_needed || self.contact.is_up;
        if is_needed && role != SyncRole::Excluded {
            self.send_if_due(now);
        } else {
            self.in_flight.clear();
            self.contact = Contact::default();
        }
        let is_syncing = is_my_turn && self.contact.is_up && self.contact.error.is_none();
        let has_changed = std::mem::replace(&mut self.is_syncing, is_syncing) != is_syncing;
        if has_changed {
            // Peers answer the first report with their health. Until then, they would be reported as lost.
            self.poller = Poller::new(now + STEP_INTERVAL);
            tracing::info!(
                is_syncing,
                "this lane's role in syncing with head office changed"
            );
        }
        if is_syncing {
            self.poller
                .send_if_due(&self.deps, &self.backlog.remote, &self.line);
        }

        self.publish_news(peer);
        if has_changed || (has_news && now >= self.next_report) {
            self.publish_report(role, now);
        }
        self.publish_status(
            is_syncing
                .then_some(self.deps.lane)
                .or(peer.map(|peer| peer.lane)),
        );
        if now >= self.next_save || self.status.borrow().syncing_lane.is_none() {
            self.save(now);
        }
    }

    /// Adopts head office's heads from a peer that heard them more recently.
    fn learn_from_peers(&mut self) {
        let reports = self.deps.peers.borrow_and_update();
        let total = |journals: &HqJournals| {
            let ends = journals.values().map(|journal| journal.head.next_seq);
            ends.fold(0, u64::saturating_add)
        };
        for (arrived, report) in reports.values() {
            let heard_ms = report.age_ms.map(|age| millis(*arrived) - i128::from(age));
            let is_newer = match (heard_ms, self.heard_ms) {
                (None, None) => total(&report.journals) > total(&self.backlog.remote),
                (theirs, mine) => theirs > mine,
            };
            // A lane that is in contact itself ignores what may be an echo of its own earlier report.
            let is_echo =
                self.contact.is_up && total(&report.journals) < total(&self.backlog.remote);
            if is_newer && !is_echo {
                self.heard_ms = heard_ms;
                self.backlog.remote.clone_from(&report.journals);
            }
        }
    }

    /// Returns the peer with the best claim among those that are syncing.
    fn syncing_peer(&self, now: Duration) -> Option<SyncingPeer> {
        let reports = self.deps.peers.borrow();
        reports
            .iter()
            .filter(|(_, (arrived, report))| report.is_syncing && now < *arrived + REPORT_LIFETIME)
            .map(|(lane, (_, report))| SyncingPeer {
                is_follower: !report.is_leader,
                lane: *lane,
                is_draining: report.is_draining,
            })
            .min()
    }

    fn is_my_turn(&self, role: SyncRole, peer: Option<SyncingPeer>, now: Duration) -> bool {
        match (role, peer) {
            (SyncRole::Excluded, _) => false,
            (SyncRole::Leader, _) => true,
            // A new process first listens for a syncing peer, and for the verdict that it is a clone.
            (SyncRole::Member, None) => now >= self.started_at + REPORT_LIFETIME,
            (SyncRole::Member, Some(peer)) => {
                self.is_syncing && peer.is_follower && self.deps.lane < peer.lane
            }
        }
    }

    fn send_if_due(&mut self, now: Duration) {
        let contact = &mut self.contact;
        if !contact.is_up && now >= *contact.first_query.get_or_insert(now) + FIRST_RESPONSE_TIME {
            contact
                .error
                .get_or_insert(HqLinkError::timed_out(FIRST_RESPONSE_TIME));
        }
        if now >= contact.not_before && !contact.is_up {
            contact.queries += 1;
            contact.not_before =
                now + retry_delay(contact.queries + 1, self.deps.random.next_u64());
            let sent = Sent {
                is_query: true,
                expected: self.backlog.remote.clone(),
                ..Sent::default()
            };
            self.send(HqBatch::empty(self.deps.store), sent, now);
        } else if now >= contact.not_before && self.in_flight.is_empty() {
            if now >= contact.idle_until {
                let source = &*self.deps.source;
                contact.idle_until = now + IDLE_INTERVAL;
                contact.is_batch_due |= contact.is_draining
                    || self.roster != Some(source.roster())
                    || !self.backlog.committed_heads(source).is_empty();
            }

            let is_forced = self.is_helping || !self.flushes.is_empty() || contact.error.is_some();
            if is_forced || contact.is_batch_due || self.backlog.has_work(now, false) {
                contact.is_batch_due = false;
                self.send_batch(now);
            }
        }
        if now < self.contact.not_before {
            self.next_step = self.next_step.min(self.contact.not_before);
        }
    }

    fn send_batch(&mut self, now: Duration) {
        let source = self.deps.source.clone();
        let is_flushing = !self.flushes.is_empty();
        let bytes_max = self.line.plain_bytes();
        let (wanted, has_more) = self
            .backlog
            .next_entries(&*source, now, is_flushing, bytes_max);
        let (packed, entries, is_full) = self.pack(wanted, has_more, now);
        let batch = HqBatch {
            entries: packed,
            probes: self.backlog.probes(&*source, now),
            committed: self.backlog.committed_heads(&*source),
            ..HqBatch::empty(self.deps.store)
        };
        let mut sent = Sent {
            packed_bytes: batch.entries.len(),
            is_full,
            expected: self.backlog.remote_after(&entries),
            ..Sent::default()
        };
        for entry in &entries {
            sent.first.entry(entry.lane).or_insert(entry.seq);
        }
        for (lane, head) in &batch.probes {
            sent.probed.entry(*lane).or_insert(*head);
        }
        if sent.is_full && !entries.is_empty() {
            let plain_bytes = entries.iter().map(|entry| entry.bytes.len()).sum();
            self.line.record_ratio(plain_bytes, sent.packed_bytes);
        }
        self.contact.is_draining |= sent.is_full;
        self.send(batch, sent, now);
    }

    /// Signs and packs the `wanted` entries, dropping the newest ones if they compress much worse than
    /// expected. Also returns the packed entries, and whether more are waiting.
    fn pack(
        &mut self,
        mut wanted: Vec<Entry>,
        mut is_full: bool,
        now: Duration,
    ) -> (PackedEntries, Vec<Entry>, bool) {
        loop {
            let mut entries = wanted.clone();
            let source = &*self.deps.source;
            for (lane, error) in end_at_signatures(source, &mut entries, is_full) {
                self.backlog.skip(lane, error.to_string(), now);
            }
            match PackedEntries::pack(self.deps.store, &entries) {
                Ok(packed) if wanted.len() <= 1 || packed.len() <= 2 * self.line.packed_bytes() => {
                    return (packed, entries, is_full);
                }
                Err(error) if wanted.len() == 1 => {
                    self.backlog.skip(wanted[0].lane, error.to_string(), now)
                }
                _ => {}
            }
            wanted.truncate(wanted.len() / 2);
            is_full = true;
        }
    }

    fn send(&mut self, mut batch: HqBatch, mut sent: Sent, now: Duration) {
        let roster = Some(self.deps.source.roster());
        sent.roster = roster.filter(|roster| Some(roster) != self.roster.as_ref());
        sent.at = now;
        batch.roster = sent.roster.clone();
        batch.expected = Some(journals_digest(&sent.expected));
        let limit = if sent.is_query {
            QUERY_TIMEOUT
        } else {
            self.line.timeout(sent.packed_bytes)
        };
        let link = self.deps.link.clone();
        let clock = self.deps.clock.clone();
        self.in_flight.push(Box::pin(async move {
            let response = timeout(&*clock, limit, link.deliver(batch)).await;
            (sent, response.unwrap_or(Err(HqLinkError::timed_out(limit))))
        }));
    }

    fn on_ack(&mut self, sent: Sent, ack: HqAck, now: Duration) {
        let pause = ack.pause();
        // Only other queries can be in flight, and they are no longer needed.
        self.in_flight.clear();
        self.line
            .record_success(sent.packed_bytes, sent.is_full, now.saturating_sub(sent.at));
        // Unexpected heads may mean that head office was restored from a backup.
        if ack.journals.is_some() {
            self.roster = None;
            self.poller.exceptions.clear();
        }
        self.roster = sent.roster.or(self.roster.take());
        self.backlog.remote = ack.journals.unwrap_or(sent.expected);
        self.backlog
            .record_found(&sent.probed, &sent.first, &ack.found);
        self.backlog.refresh(&*self.deps.source, now);
        self.backlog.check_progress(&sent.first, now);
        self.heard_ms = Some(millis(now));
        self.next_report = now;
        let contact = &mut self.contact;
        contact.is_up = true;
        contact.first_query = None;
        contact.idle_until = now + IDLE_INTERVAL;
        if !(sent.is_query && contact.has_lost_entries) {
            if contact.error.take().is_some() {
                tracing::info!("head office is reachable again");
            }
            contact.has_lost_entries = false;
            contact.queries = 0;
            contact.not_before = now;
        }
        if !sent.is_query {
            contact.is_draining = sent.is_full;
            self.backlog.restart_waits();
        } else if self.flushes.is_empty() && self.deps.source.role() != SyncRole::Leader {
            // Other lanes may have reached head office at the same moment. Give their reports time to arrive.
            contact.not_before = contact.not_before.max(now + BATCH_DELAY);
        }
        if !sent.is_full && self.flushes.is_empty() {
            contact.not_before = contact.not_before.max(sent.at + pause);
        }
        self.advance_flushes(sent.at, now);
    }

    fn on_failure(&mut self, sent: Sent, error: HqLinkError, now: Duration) {
        if self.contact.error.is_none() {
            tracing::warn!("upload to head office failed: {error}");
        }
        if sent.packed_bytes > 0 {
            self.line.record_failure();
            self.contact.has_lost_entries = true;
            if failpoints::is("upload-assumed-delivered") {
                self.backlog.remote = sent.expected;
            }
        }
        let contact = &mut self.contact;
        if !sent.is_query {
            contact.not_before =
                now + retry_delay(contact.queries + 1, self.deps.random.next_u64());
        }
        contact.is_up = false;
        contact.is_draining = false;
        contact.error = Some(error);
        self.roster = None;
        for flush in &mut self.flushes {
            flush.failures += u32::from(sent.at >= flush.since);
        }
    }

    fn start_flush(&mut self, reply: oneshot::Sender<bool>, now: Duration) {
        let is_down = self.contact.error.is_some() && self.status.borrow().syncing_lane.is_none();
        let patience = if is_down {
            FLUSH_PATIENCE_SHORT
        } else {
            FLUSH_PATIENCE
        };
        self.contact.not_before = now;
        self.contact.queries = 0;
        self.flushes.push(Flush {
            reply,
            since: now,
            give_up_at: now + patience,
            failures: 0,
        });
    }

    /// Updates the flushes after a response to a request that was sent at `sent_at`.
    fn advance_flushes(&mut self, sent_at: Duration, now: Duration) {
        for flush in &mut self.flushes {
            flush.give_up_at = now + FLUSH_PATIENCE;
            flush.failures = 0;
        }
        if self.flushes.is_empty() || self.backlog.has_work(now, true) {
            return;
        }
        self.save(now);
        let is_complete = self.backlog.problem().is_none();
        let done = self.flushes.extract_if(.., |flush| sent_at >= flush.since);
        done.for_each(|flush| flush.finish(is_complete));
    }

    fn publish_report(&mut self, role: SyncRole, now: Duration) {
        let is_syncing = self.is_syncing;
        // Steps come a little early or late, so allow for that instead of skipping a whole step.
        self.next_report = now
            + if is_syncing {
                STEP_INTERVAL / 2
            } else {
                FAILING_REPORT_INTERVAL
            };
        let age_ms = self.heard_ms.map(|heard| (millis(now) - heard).max(0));
        self.report.send_replace(HqSyncReport {
            is_syncing,
            is_leader: role == SyncRole::Leader,
            is_draining: self.contact.is_draining,
            journals: self.backlog.remote.clone(),
            age_ms: age_ms.map(|age| u64::try_from(age).unwrap_or(u64::MAX)),
            news: self.poller.news,
        });
    }

    fn publish_news(&self, peer: Option<SyncingPeer>) {
        let own = self.poller.news;
        let any = own.or_else(|| self.deps.peers.borrow().get(&peer?.lane)?.1.news);
        for (channel, news) in [(&self.own_news, own), (&self.news, any)] {
            channel.send_if_modified(|old| std::mem::replace(old, news) != news);
        }
    }

    fn publish_status(&mut self, syncing_lane: Option<LaneId>) {
        let error = self.contact.error.clone().map(SyncProblem::Link);
        let problem = match syncing_lane {
            None => {
                let journal = self.heard_ms.and_then(|_| self.backlog.problem());
                error.or(journal).or(Some(SyncProblem::NotContacted))
            }
            Some(_) if self.is_helping => self.backlog.problem().or(error),
            Some(_) => self.backlog.problem(),
        };
        let status = UploadStatus {
            syncing_lane,
            problem,
            ..self.backlog.status()
        };
        self.status
            .send_if_modified(|old| std::mem::replace(old, status) != *old);
    }

    fn save(&mut self, now: Duration) {
        if self.deps.saved != self.backlog.remote {
            self.deps.saved.clone_from(&self.backlog.remote);
            self.deps.source.save(&self.deps.saved);
            self.next_save = now + SAVE_INTERVAL;
        }
    }
}

/// A peer that is syncing. The smallest value has the best claim.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct SyncingPeer {
    is_follower: bool,
    lane: LaneId,
    is_draining: bool,
}

impl Flush {
    fn finish(self, is_complete: bool) {
        // The caller may have stopped waiting.
        let _ = self.reply.send(is_complete);
    }
}

/// Returns the delay after `failures` consecutive failures. It uses capped exponential backoff with jitter
/// between 50% and 100%, so that the stores of a chain do not all retry at once.
pub fn retry_delay(failures: u32, random: u64) -> Duration {
    let doublings = failures.saturating_sub(1).min(16);
    let whole = (RETRY_DELAY_MIN * 2_u32.pow(doublings)).min(RETRY_DELAY_MAX);
    let half_ms = whole.as_millis() as u64 / 2;
    Duration::from_millis(half_ms + random % (half_ms + 1))
}
