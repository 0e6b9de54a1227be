//! Decides when a running lane makes a backup: after every end of day, after a day without one, and on request.
//!
//! The decision depends only on the state and the last result, so a backup that a shutdown prevented is made at the
//! next start.

use std::sync::Arc;
use std::time::Duration;

use api::BackupDestination;
use backup::{BackupError, WrittenBackup};
use providers::{SharedDisk, timeout};
use replica::Tasks;
use tokio::sync::{Mutex, watch};

use super::job::Job;
use super::records::{BackupRecords, Occasion, Trouble};
use super::{BackupMedia, on_worker, peers, update};
use crate::shared::Core;

const POLL_INTERVAL: Duration = Duration::from_secs(5);
const RETRY_DELAY_MIN: Duration = Duration::from_secs(30);
const RETRY_DELAY_MAX: Duration = Duration::from_hours(1);
/// How long a closing lane waits for a backup that is due.
const FINISH_TIMEOUT: Duration = Duration::from_secs(7);

#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Activity {
    /// Whether a person is waiting for a backup that has not started yet.
    is_requested: bool,
    /// Whether the schedule must be checked without delay.
    is_woken: bool,
    percent_done: Option<u8>,
}

pub(crate) struct BackupService {
    pub(super) media: Option<Arc<dyn BackupMedia>>,
    pub(super) records: watch::Sender<BackupRecords>,
    /// Held while the records are being changed.
    pub(super) saving: Arc<Mutex<()>>,
    activity: watch::Sender<Activity>,
}

impl BackupService {
    pub fn open(media: Option<Arc<dyn BackupMedia>>, disk: &SharedDisk) -> Arc<BackupService> {
        let records = media.as_ref().map(|_| BackupRecords::load(disk));
        Arc::new(BackupService {
            media,
            records: watch::Sender::new(records.unwrap_or_default()),
            saving: Arc::default(),
            activity: watch::Sender::default(),
        })
    }

    pub(crate) fn records(&self) -> BackupRecords {
        self.records.borrow().clone()
    }

    pub(super) fn request(&self) {
        self.activity
            .send_modify(|it| it.is_requested = self.media.is_some());
    }

    pub(super) fn percent_done(&self) -> Option<u8> {
        let activity = *self.activity.borrow();
        activity.percent_done.or(activity.is_requested.then_some(0))
    }

    async fn wait_for(&self, condition: fn(&Activity) -> bool) {
        drop(self.activity.subscribe().wait_for(condition).await);
    }

    pub(super) async fn idle(&self) {
        self.wait_for(|it| *it == Activity::default()).await;
    }
}

pub(crate) fn start(core: &Core, service: &Arc<BackupService>, tasks: &mut Tasks) {
    if let Some(media) = service.media.clone() {
        let scheduler = Scheduler {
            service: service.clone(),
            core: core.clone(),
            media,
            retries: Vec::new(),
        };
        tasks.spawn(peers::exchange(core.clone(), service.clone()));
        tasks.spawn(scheduler.run());
    }
}

/// Completes the backup of a lane that is switched off right after its end of day.
pub(crate) async fn finish(core: &Core, service: &Arc<BackupService>) {
    if !service.records().targets().is_empty() {
        service.activity.send_modify(|it| it.is_woken = true);
        core.timeout(FINISH_TIMEOUT, service.idle()).await;
    }
}

/// The pause after an attempt. An end of day cuts it short.
struct Retry {
    destination: BackupDestination,
    marker: String,
    delay: Duration,
    until: Duration,
}

struct Scheduler {
    service: Arc<BackupService>,
    core: Core,
    media: Arc<dyn BackupMedia>,
    retries: Vec<Retry>,
}

impl Scheduler {
    async fn run(mut self) {
        let service = self.service.clone();
        let clock = self.core.clock.clone();
        loop {
            let woken = service.wait_for(|it| it.is_requested || it.is_woken);
            timeout(clock.as_ref(), POLL_INTERVAL, woken).await;
            let running = Activity {
                percent_done: Some(0),
                ..Activity::default()
            };
            let is_requested = service.activity.send_replace(running).is_requested;
            let mut result = self.back_up_due(is_requested).await;
            service.activity.send_modify(|it| it.percent_done = None);
            if !self.core.time.is_in_doubt() {
                result = result.and(
                    update(&self.core, &service, |it| {
                        it.note_running(Some(clock.wall_ms()))
                    })
                    .await,
                );
            }
            if let Err(error) = result {
                tracing::debug!(%error, "failed to save the backup status");
            }
        }
    }

    async fn back_up_due(&mut self, is_requested: bool) -> Result<(), BackupError> {
        let mut saved = Ok(());
        for target in self.service.records().targets() {
            let core = &self.core;
            let service = &self.service;
            let destination = &target.destination;
            let records = service.records();

            let at_ms = core.clock.wall_ms();
            let now = core.tentative.view(|store| records.occasion(store, at_ms));
            // If the state is unreadable, the backup fails and reports that.
            let now = now.unwrap_or(Occasion {
                at_ms,
                marker: String::new(),
            });

            let retry = self
                .retries
                .iter()
                .find(|it| it.destination == *destination && it.marker == now.marker);
            let is_paused = retry.is_some_and(|it| core.clock.monotonic_time() < it.until);
            if !is_requested && (is_paused || !target.is_due(&now)) {
                continue;
            }

            let result = self
                .back_up(&records, destination.clone(), at_ms, is_requested)
                .await;

            // Looking for a drive is cheap, so a backup starts soon after it is plugged in.
            let is_absent = result == Err(Trouble::Absent);
            let delay = match retry {
                Some(retry) if !is_absent => (retry.delay * 2).min(RETRY_DELAY_MAX),
                _ => RETRY_DELAY_MIN,
            };
            debug_assert!((RETRY_DELAY_MIN..=RETRY_DELAY_MAX).contains(&delay));
            let is_complete = result.as_ref().is_ok_and(|it| it.segments_missing == 0);

            saved = saved.and(
                update(core, service, |records| {
                    records.record(destination, &now, result)
                })
                .await,
            );

            self.retries.retain(|it| it.destination != *destination);
            if !is_complete || saved.is_err() {
                let until = core.clock.monotonic_time() + delay;
                self.retries.push(Retry {
                    destination: destination.clone(),
                    marker: now.marker,
                    delay,
                    until,
                });
            }
        }
        saved
    }

    async fn back_up(
        &self,
        records: &BackupRecords,
        destination: BackupDestination,
        now_ms: u64,
        is_thorough: bool,
    ) -> Result<WrittenBackup, Trouble> {
        // A clone would share its blobs with the original, and a member may be pruning those of a lane that left.
        if self.core.fault.borrow().is_some() {
            return Err(Trouble::Other(
                "this lane is no longer part of the store".to_owned(),
            ));
        }

        let key = records.key().ok_or(Trouble::NoKey)?.clone();
        let core = self.core.clone();
        let service = self.service.clone();
        let media = self.media.clone();
        // The worker stops at its next blob once this task has been aborted.
        let (_running, stopped) = watch::channel(());

        let work = async move {
            media.yield_to_sales();
            let progress = |percent| {
                service
                    .activity
                    .send_modify(|it| it.percent_done = Some(percent));
                stopped.has_changed().map(drop).map_err(BackupError::failed)
            };
            let job = Job {
                source: &core,
                identity: &core.identity,
                disk: &core.disk,
                signer: core.key.as_ref(),
                customers: &core.customers.db,
                hq: core.hq.enrollment(),
                now_ms,
                is_thorough,
                progress: &progress,
            };
            job.run(media.as_ref(), &destination, &key).await
        };

        Ok(on_worker(&self.core.disk, work).await?)
    }
}
