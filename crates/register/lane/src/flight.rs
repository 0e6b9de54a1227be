//! The flight recorder: observes this lane, and collects the recordings of the store's lanes.
//!
//! Only a worker of its own touches the files. Events reach it through a bounded queue that nobody waits for,
//! so a slow, full or damaged disk costs records, and never a sale.
//!
//! The outage history and the log's lines about outages are derived from the recorded statuses. So are the facts
//! that carry outages to the reports, which outlive the recording and are also read at head office.

mod changes;
pub mod observer;
mod requests;

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use api::{OutageHistory, OutageRecord};
use futures::future::{BoxFuture, join_all};
use ledger::Fact;
use parking_lot::Mutex;
use providers::{PeerId, SharedClock, StreamClass, timeout};
use recording::{
    DAY_MS, FlightBundle, FlightEvent, FlightFiles, FlightLog, LaneRecording, RECORDED_DAYS,
};
use replica::StoreTime;
use serde_bytes::ByteBuf;
use tokio::sync::{mpsc, oneshot};
use wire::{LaneRequest, LaneResponse};

use crate::{Core, Lane, LaneDeps};
use changes::PendingChanges;
pub use requests::{log_refusal, outage_reason};

const QUEUE_MAX: usize = 1024;
/// The maximum number of records in an outage history.
const HISTORY_RECORDS_MAX: usize = 2_000;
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
    never_idles: bool,
    unjournaled: Mutex<PendingChanges>,
    /// The last request, if it was refused.
    refused: Mutex<Option<requests::FlightRequestKey>>,
}

impl FlightRecorder {
    pub fn open(parts: &LaneDeps) -> Arc<FlightRecorder> {
        let (jobs, queue) = mpsc::channel(QUEUE_MAX);
        let dropped = Arc::<AtomicU32>::default();
        let worker = Box::pin(work(parts.recording.clone(), queue, dropped.clone()));
        parts.providers.disk.spawn_worker("recorder", worker);
        Arc::new(FlightRecorder {
            clock: parts.providers.clock.clone(),
            jobs,
            dropped,
            never_idles: parts.recorder_never_idles,
            unjournaled: Mutex::default(),
            refused: Mutex::default(),
        })
    }

    pub fn record(&self, event: FlightEvent) {
        self.record_at(self.clock.wall_ms(), event);
    }

    /// Returns whether the queue had room for the event.
    fn record_at(&self, at_ms: u64, event: FlightEvent) -> bool {
        let is_queued = self.jobs.try_send(Job::Record(at_ms, event)).is_ok();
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

    /// Returns the outages that are not journaled yet, regardless of the rate limit, for a lane that is closing.
    pub fn take_unjournaled(&self) -> Option<Fact> {
        let changes = self.unjournaled.lock().take()?;
        Some(Fact::StatusChanged { changes })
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
            Job::Record(at_ms, event) => {
                log.record(at_ms, event);
                // A death must not be dated before the last record, even if the lane is idle.
                log.pulse(at_ms);
            }
            Job::Pulse(at_ms) => log.pulse(at_ms),
            Job::Read(day, reply) => drop(reply.send(recording::read_day(files.as_ref(), day))),
        }
    }
}

/// Handles [`LaneRequest::Recording`]. The request names a day or none, and the response holds this lane's
/// time and that day's file.
pub async fn answer(core: &Core, request: &[u8]) -> Option<LaneResponse> {
    let bytes = match wire::decode(request).ok()? {
        Some(day) => core.flight.read_day(day).await?,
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
    /// Returns this lane's outage history for the last `days` days, or `None` if the recorder does not respond.
    /// Decoding takes a while, so this must run on a thread of its own.
    pub fn outage_history(&self, days: u32) -> BoxFuture<'_, Option<OutageHistory>> {
        Box::pin(async move {
            let core = &self.core;
            let now_ms = core.clock.wall_ms();
            let since_ms = now_ms.saturating_sub(u64::from(days) * DAY_MS);

            // Read every day, because an outage may have begun before the period.
            let mut lane = LaneRecording {
                until_ms: u64::MAX,
                ..LaneRecording::default()
            };
            for day in recording::recorded_days(now_ms, u64::MAX) {
                lane.add_day(day, &core.flight.read_day(day).await?, 0);
            }

            let mut lines = changes::history(&lane.records, now_ms);
            lines.retain(|line| line.at_ms >= since_ms);
            let excess = lines.len().saturating_sub(HISTORY_RECORDS_MAX);
            let has_gaps = lane
                .records_in(&(since_ms..u64::MAX))
                .iter()
                .any(|record| record.skipped > 0);

            let settings = core.tentative.settings().unwrap_or_default();
            let mut time = StoreTime::default();
            let records = lines.into_iter().skip(excess).map(|line| OutageRecord {
                at: time.local_time(line.at_ms, &settings.time_zone),
                summary: line.summary,
                change: line.change,
            });
            Some(OutageHistory {
                records: records.collect(),
                truncated: excess > 0 || has_gaps || u64::from(days) > RECORDED_DAYS,
            })
        })
    }

    /// Collects at least the last `period_ms` from this lane and from every peer that responds. Decoding takes
    /// a while, so this must run on a thread of its own.
    pub fn flight_bundle(&self, period_ms: u64) -> BoxFuture<'_, FlightBundle> {
        Box::pin(async move {
            let core = &self.core;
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
            let lanes = join_all(fetches).await.into_iter().flatten();
            FlightBundle::new(lanes.collect()).with_deaths_dated_by_peers()
        })
    }
}
