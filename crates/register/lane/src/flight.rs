//! The flight recorder: writes down what this lane observes.
//!
//! Only a worker of its own touches the files. Events reach it through a bounded queue that nobody waits for,
//! so a slow, full or damaged disk costs records, and never a sale.
//!
//! The outage history and the log's lines about outages are derived from the recorded statuses. So are the facts
//! that carry outages to the reports, which outlive the recording and are also read at head office.

pub mod changes;
mod requests;

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use ledger::Fact;
use parking_lot::Mutex;
use providers::{Providers, SharedClock, timeout};
use recording::{FlightEvent, FlightFiles, FlightLog};
use tokio::sync::{mpsc, oneshot};

use changes::PendingChanges;

pub use requests::{log_refusal, outage_reason};

const QUEUE_MAX: usize = 1024;
/// How long a lane may take to return one day of its recording.
pub const READ_TIMEOUT: Duration = Duration::from_secs(5);
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

pub enum Job {
    Record(u64, FlightEvent),
    Pulse(u64),
    Read(u64, oneshot::Sender<Vec<u8>>),
}

pub struct FlightRecorder {
    clock: SharedClock,
    pub jobs: mpsc::Sender<Job>,
    dropped: Arc<AtomicU32>,
    pub never_idles: bool,
    pub unjournaled: Mutex<PendingChanges>,
    /// The last request, if it was refused.
    refused: Mutex<Option<requests::FlightRequestKey>>,
}

impl FlightRecorder {
    pub fn open(
        providers: &Providers,
        files: Arc<dyn FlightFiles>,
        never_idles: bool,
    ) -> Arc<FlightRecorder> {
        let (jobs, queue) = mpsc::channel(QUEUE_MAX);
        let dropped = Arc::<AtomicU32>::default();
        let worker = Box::pin(work(files, queue, dropped.clone()));
        providers.disk.spawn_worker("recorder", worker);
        Arc::new(FlightRecorder {
            clock: providers.clock.clone(),
            jobs,
            dropped,
            never_idles,
            unjournaled: Mutex::default(),
            refused: Mutex::default(),
        })
    }

    pub fn record(&self, event: FlightEvent) {
        self.record_at(self.clock.wall_ms(), event);
    }

    /// Returns whether the queue had room for the event.
    pub fn record_at(&self, at_ms: u64, event: FlightEvent) -> bool {
        let is_queued = self.jobs.try_send(Job::Record(at_ms, event)).is_ok();
        self.dropped
            .fetch_add((!is_queued).into(), Ordering::Relaxed);
        is_queued
    }

    /// Waits briefly for the worker to write [`FlightEvent::Closed`] and exit.
    pub async fn finish(&self) {
        timeout(self.clock.as_ref(), CLOSE_TIMEOUT, self.jobs.closed()).await;
    }

    pub async fn read_day(&self, day: u64) -> Option<Vec<u8>> {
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
