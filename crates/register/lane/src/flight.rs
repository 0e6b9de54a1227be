//! The flight recorder: observes this lane, and collects the recordings of the store's lanes.
//!
//! Only a worker of its own touches the files. Events reach it through a bounded queue that nobody waits for,
//! so a slow, full or damaged disk costs records, and never a sale.

mod requests;

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use api::{LaneStatus, LaneView, PeerStatus};
use catalog::OfflinePolicy;
use futures::future::{BoxFuture, join_all};
use parking_lot::Mutex;
use providers::{PeerId, SharedClock, StreamClass, timeout};
use recording::{
    FlightBundle, FlightEvent, FlightFiles, FlightLog, FlightPolicy, FlightStatus, LaneRecording,
    PULSE_MS,
};
use serde_bytes::ByteBuf;
use tokio::sync::{mpsc, oneshot, watch};
use wire::{LaneRequest, LaneResponse};

use crate::{Core, Lane, LaneDeps, Shared};

const QUEUE_MAX: usize = 1024;
const PULSE_INTERVAL: Duration = Duration::from_millis(PULSE_MS);
/// A longer time between two pulses means that the process was not running.
const PAUSE_MIN: Duration = Duration::from_millis(1500);
/// How long a lane may take to return one day of its recording.
const READ_TIMEOUT: Duration = Duration::from_secs(5);
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

enum Job {
    Record(u64, FlightEvent),
    Pulse(u64),
    Read(u64, oneshot::Sender<Vec<u8>>),
}

pub struct FlightRecorder {
    clock: SharedClock,
    jobs: mpsc::Sender<Job>,
    dropped: Arc<AtomicU32>,
    /// The last request, if it was refused.
    refused: Mutex<Option<requests::FlightRequestKey>>,
}

impl FlightRecorder {
    pub fn open(parts: &LaneDeps) -> Option<Arc<FlightRecorder>> {
        let files = parts.recording.clone()?;
        let (jobs, queue) = mpsc::channel(QUEUE_MAX);
        let dropped = Arc::<AtomicU32>::default();
        let worker = Box::pin(work(files, queue, dropped.clone()));
        parts.providers.disk.spawn_worker("recorder", worker);
        Some(Arc::new(FlightRecorder {
            clock: parts.providers.clock.clone(),
            jobs,
            dropped,
            refused: Mutex::default(),
        }))
    }

    /// Returns whether the queue had room for the event.
    pub fn record(&self, event: FlightEvent) -> bool {
        let is_queued = self
            .jobs
            .try_send(Job::Record(self.clock.wall_ms(), event))
            .is_ok();
        self.dropped
            .fetch_add((!is_queued).into(), Ordering::Relaxed);
        is_queued
    }

    /// Waits briefly for the worker to write [`FlightEvent::Closed`] and exit.
    pub async fn finish(&self) {
        timeout(self.clock.as_ref(), CLOSE_TIMEOUT, self.jobs.closed()).await;
    }

    async fn read_day(&self, day: u64) -> Option<Vec<u8>> {
        let (reply, bytes) = oneshot::channel();
        self.jobs.try_send(Job::Read(day, reply)).ok()?;
        timeout(self.clock.as_ref(), READ_TIMEOUT, bytes)
            .await?
            .ok()
    }

    async fn watch(self: Arc<Self>, core: Core, mut view: watch::Receiver<Arc<LaneView>>) {
        let mut status = None;
        let mut policy = None;
        let mut book_version = None;
        let mut pulsed_at = self.clock.monotonic_time();
        let mut pulsed_ms = self.clock.wall_ms();
        let mut pulse = self.clock.sleep(Duration::ZERO);
        loop {
            let is_due = tokio::select! {
                biased;
                () = &mut pulse => true,
                changed = view.changed() => if changed.is_err() { return } else { false },
            };
            let is_late = self.clock.monotonic_time() > pulsed_at + PAUSE_MIN;
            if is_late {
                drop(
                    self.jobs
                        .try_send(Job::Record(pulsed_ms + PULSE_MS / 2, FlightEvent::Paused)),
                );
                status = None;
            }
            if is_due || is_late {
                pulsed_at = self.clock.monotonic_time();
                pulsed_ms = self.clock.wall_ms();
                drop(self.jobs.try_send(Job::Pulse(pulsed_ms)));
                pulse = self.clock.sleep(PULSE_INTERVAL);
            }
            let current = view.borrow_and_update().clone();
            let version = current.status.book_version;
            if book_version.replace(version) != Some(version)
                && let Some(new) = read_policy(&core)
            {
                self.record_change(&mut policy, FlightEvent::Policy(new));
            }
            self.record_change(&mut status, FlightEvent::Status(summarize(&current.status)));
        }
    }

    fn record_change(&self, last: &mut Option<FlightEvent>, event: FlightEvent) {
        if last.as_ref() != Some(&event) && self.record(event.clone()) {
            *last = Some(event);
        }
    }
}

/// Starts recording the status of a lane that has finished starting.
pub fn start(shared: &Shared) {
    if let Some(recorder) = shared.core.flight.clone() {
        shared
            .tasks
            .clone()
            .spawn(recorder.watch(shared.core.clone(), shared.view.clone()));
    }
}

async fn work(
    files: Arc<dyn FlightFiles>,
    mut queue: mpsc::Receiver<Job>,
    dropped: Arc<AtomicU32>,
) {
    let mut log = FlightLog::open(files.clone());
    while let Some(job) = queue.recv().await {
        log.count_skipped(dropped.swap(0, Ordering::Relaxed));
        match job {
            Job::Record(at_ms, FlightEvent::Closed) => {
                return log.record(at_ms, FlightEvent::Closed);
            }
            Job::Record(at_ms, event) => log.record(at_ms, event),
            Job::Pulse(at_ms) => log.pulse(at_ms),
            Job::Read(day, reply) => drop(reply.send(recording::read_day(files.as_ref(), day))),
        }
    }
}

fn read_policy(core: &Core) -> Option<FlightPolicy> {
    let settings = core.tentative.settings().ok()?;
    let offline = OfflinePolicy {
        // The default depends on the currency, which is not recorded.
        risk_max_minor: settings
            .offline
            .risk_limit_minor(settings.currency)
            .try_into()
            .ok(),
        ..(*settings.offline).clone()
    };
    let cards_max_minor = settings.offline_cards.total_limit_minor(settings.currency);
    Some(FlightPolicy {
        offline,
        cards_max_minor: Some(cards_max_minor),
    })
}

fn summarize(status: &LaneStatus) -> FlightStatus {
    let numbers = |test: fn(&PeerStatus) -> bool| {
        let mut numbers = Vec::from_iter(
            status
                .lanes
                .iter()
                .filter(|it| test(it))
                .map(|it| it.number),
        );
        numbers.sort_unstable();
        numbers
    };
    FlightStatus {
        mode: crate::outages::mode_kind(&status.mode),
        leader: numbers(|it| it.leader).pop(),
        voters: numbers(|it| it.voter),
        up: numbers(|it| it.reachable && !it.this_lane),
        lost: numbers(|it| !it.reachable && !it.switched_off),
        off: numbers(|it| it.switched_off),
        hq_down: status.hq.problem.is_some(),
    }
}

/// Handles [`LaneRequest::Recording`]. The request names a day or none, and the response holds this lane's
/// time and that day's file.
pub async fn answer(core: &Core, request: &[u8]) -> Option<LaneResponse> {
    let bytes = match wire::decode(request).ok()? {
        Some(day) => core.flight.as_ref()?.read_day(day).await?,
        None => Vec::new(),
    };
    let response = wire::encode(&(core.clock.wall_ms(), ByteBuf::from(bytes))).ok()?;
    Some(LaneResponse::Recording(response.into()))
}

async fn ask(core: &Core, peer: &PeerId, day: Option<u64>) -> Option<(u64, ByteBuf)> {
    let request = wire::encode(&day).ok()?;
    let response = if *peer == core.network.local_peer() {
        answer(core, &request).await?
    } else {
        let request = LaneRequest::Recording(request.into());
        core.rpc
            .call(peer, StreamClass::Snapshot, request, READ_TIMEOUT)
            .await
            .ok()?
    };
    match response {
        LaneResponse::Recording(bytes) => wire::decode(&bytes).ok(),
        _ => None,
    }
}

async fn fetch(core: &Core, number: u32, peer: PeerId, period_ms: u64) -> Option<LaneRecording> {
    // Opening the stream can delay the request, but the response takes only about a millisecond.
    let (their_ms, _) = ask(core, &peer, None).await?;
    let until_ms = core.clock.wall_ms();
    let shift_ms = until_ms.wrapping_sub(their_ms).cast_signed();
    let mut lane = LaneRecording {
        number,
        until_ms,
        ..LaneRecording::default()
    };
    for day in recording::recorded_days(their_ms, period_ms) {
        lane.add_day(day, &ask(core, &peer, Some(day)).await?.1, shift_ms);
    }
    Some(lane)
}

impl Lane {
    /// Collects at least the last `period_ms` from this lane and from every peer that responds. Decoding takes
    /// a while, so this must run on a thread of its own.
    pub fn flight_bundle(&self, period_ms: u64) -> BoxFuture<'_, FlightBundle> {
        Box::pin(async move {
            let core = &self.shared.core;
            let members = self.view_committed(|store| store.lanes());
            let members = members.into_iter().flatten().filter(|it| it.is_member());
            let mut lanes = Vec::from_iter(members.map(|it| (it.number, PeerId(it.peer))));
            let connected = core.network.connected_peers();
            lanes.retain(|(number, peer)| {
                *number != core.identity.number && connected.contains(peer)
            });
            lanes.push((core.identity.number, core.network.local_peer()));
            let fetches = lanes
                .into_iter()
                .map(|(number, peer)| fetch(core, number, peer, period_ms));
            FlightBundle::new(join_all(fetches).await.into_iter().flatten().collect())
        })
    }
}
