//! Downloads head office's publications and applies them to the store while this lane is syncing.
//!
//! Invariants:
//! - Each request asks for the next publication after the last one that the store applied. That position
//!   always comes from the store's own state, never from what head office or a peer reported.
//! - Only one operation is in flight at a time: a request, a write or a pause. A request is completed
//!   even if another lane takes over, because a slow download can itself make this lane's uploads time out.
//! - Publications never delay the upload of sales, which runs in a separate task.
//!
//! This module does not decide how a publication is applied, and keeps no state on disk.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use futures::future::BoxFuture;
use ledger::StoreId;
use providers::{SharedClock, SharedRandom, timeout};
use tokio::sync::watch;
use wire::HqPublication;

use crate::uploader::retry_delay;
use crate::{CommittedStateError, HqLink, HqLinkError, UploadStatus};

/// The interval for polling head office. Every batch acknowledgment also reports the latest publication, so
/// polling is only a fallback.
const POLL_INTERVAL: Duration = Duration::from_secs(20);

/// The timeout for downloading a publication, which allows for a very slow line. The link detects a dead line
/// much sooner.
const DOWNLOAD_TIMEOUT: Duration = Duration::from_secs(20 * 60);

/// The timeout for applying a publication.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(12);

/// The downloader's access to the store's state on this lane.
#[async_trait]
pub trait PublicationSink: Send + Sync + 'static {
    /// Returns the store id and the number of the last applied publication, or `None` if this lane does not
    /// know its store yet.
    fn last_applied(&self) -> Result<Option<(StoreId, u64)>, CommittedStateError>;
    /// Journals the publication that follows number `after`, and waits until it is in effect on this lane.
    async fn apply_publication(
        &self,
        after: u64,
        publication: HqPublication,
    ) -> Result<(), CommittedStateError>;
}

pub struct DownloaderDeps {
    pub sink: Arc<dyn PublicationSink>,
    pub link: Arc<dyn HqLink>,
    pub clock: SharedClock,
    pub random: SharedRandom,
    /// Whether this lane is syncing for the store. The downloader stops when the sender is dropped.
    pub is_syncing: watch::Receiver<bool>,
    /// The uploader's status, which includes head office's latest publication number. The downloader stops
    /// when the sender is dropped.
    pub upload_status: watch::Receiver<UploadStatus>,
}

/// The download task. It runs on every lane but is active only on the one that is syncing.
pub struct Downloader {
    sink: Arc<dyn PublicationSink>,
    link: Arc<dyn HqLink>,
    clock: SharedClock,
    random: SharedRandom,
    is_syncing: watch::Receiver<bool>,
    upload_status: watch::Receiver<UploadStatus>,
    /// The operation in flight, or `None` while this lane is not syncing.
    work: Option<BoxFuture<'static, Event>>,
    /// Whether the current operation is a pause.
    is_paused: bool,
    /// Whether the current operation is a pause that a new publication may interrupt.
    is_idle: bool,
    /// The latest publication number that head office had announced at the time of the last request.
    announced: u64,
    /// The number of consecutive failed attempts.
    failures: u32,
}

enum Event {
    Syncing(bool),
    UploadStatusChanged,
    Responded {
        after: u64,
        response: Result<Option<HqPublication>, HqLinkError>,
    },
    Applied {
        number: u64,
        response: Result<(), CommittedStateError>,
    },
    PauseElapsed,
}

impl Downloader {
    pub fn new(deps: DownloaderDeps) -> Downloader {
        Downloader {
            sink: deps.sink,
            link: deps.link,
            clock: deps.clock,
            random: deps.random,
            is_syncing: deps.is_syncing,
            upload_status: deps.upload_status,
            work: None,
            is_paused: false,
            is_idle: false,
            announced: 0,
            failures: 0,
        }
    }

    /// Runs until the sender of `is_syncing` or `upload_status` is dropped.
    pub async fn run(mut self) {
        self.request_next();
        while let Some(event) = self.select().await {
            self.apply(event);
        }
    }

    /// Waits for the next event. Returns `None` once a sender has been dropped.
    async fn select(&mut self) -> Option<Event> {
        let Downloader {
            is_syncing,
            upload_status,
            work,
            ..
        } = self;
        let work = async {
            match work {
                Some(work) => work.await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            biased;
            changed = is_syncing.changed() => {
                changed.ok().map(|()| Event::Syncing(*is_syncing.borrow_and_update()))
            }
            event = work => Some(event),
            changed = upload_status.changed() => changed.ok().map(|()| Event::UploadStatusChanged),
        }
    }

    fn apply(&mut self, event: Event) {
        match event {
            Event::Syncing(is_syncing) => self.on_role_change(is_syncing),
            Event::UploadStatusChanged => self.on_upload_status(),
            Event::Responded { after, response } => {
                self.work = None;
                self.on_response(after, response);
            }
            Event::Applied { number, response } => {
                self.work = None;
                match response {
                    Ok(()) => {
                        tracing::info!("applied head office publication {number}");
                        self.failures = 0;
                        self.request_next();
                    }
                    Err(error) => self.on_failure(&error.to_string()),
                }
            }
            Event::PauseElapsed => {
                self.work = None;
                self.request_next();
            }
        }
    }

    /// Asks for a publication as soon as this lane starts syncing, which includes when its WAN returns.
    fn on_role_change(&mut self, is_syncing: bool) {
        if is_syncing && (self.is_paused || self.work.is_none()) {
            self.work = None;
            self.failures = 0;
            self.request_next();
        }
    }

    /// Handles a change in the upload status. A new publication interrupts an idle pause, but not the backoff
    /// after a failure.
    fn on_upload_status(&mut self) {
        let published = self.upload_status.borrow_and_update().published;
        if self.is_idle && published > self.announced {
            self.work = None;
            self.request_next();
        }
    }

    /// Requests the publication after the last one that the store applied.
    fn request_next(&mut self) {
        if !*self.is_syncing.borrow() {
            return;
        }
        self.announced = self.announced.max(self.upload_status.borrow().published);
        let (store, after) = match self.sink.last_applied() {
            Ok(Some(taken)) => taken,
            Ok(None) => return self.pause(Duration::from_secs(1)),
            Err(error) => return self.on_failure(&error.to_string()),
        };
        let (link, clock) = (self.link.clone(), self.clock.clone());
        self.start_operation(async move {
            let request = link.next_publication(store, after);
            let response = timeout(clock.as_ref(), DOWNLOAD_TIMEOUT, request).await;
            let response = response.unwrap_or(Err(HqLinkError::timed_out(DOWNLOAD_TIMEOUT)));
            Event::Responded { after, response }
        });
    }

    fn on_response(&mut self, after: u64, response: Result<Option<HqPublication>, HqLinkError>) {
        match response {
            Ok(Some(publication)) if publication.number > after => self.propose(after, publication),
            Ok(Some(publication)) => {
                let number = publication.number;
                self.on_failure(&format!(
                    "head office sent publication {number} when asked for the one after {after}"
                ));
            }
            Ok(None) => {
                self.failures = 0;
                // If head office announced a new publication while the request was in flight, the response
                // may be out of date, so ask again.
                let is_newer = self.upload_status.borrow().published > self.announced;
                if is_newer {
                    self.request_next()
                } else {
                    self.pause(POLL_INTERVAL)
                }
            }
            Err(error) => self.on_failure(&error.to_string()),
        }
    }

    fn propose(&mut self, after: u64, publication: HqPublication) {
        let (sink, clock) = (self.sink.clone(), self.clock.clone());
        let number = publication.number;
        self.start_operation(async move {
            let taken = sink.apply_publication(after, publication);
            let response = timeout(clock.as_ref(), ATTEMPT_TIMEOUT, taken).await;
            let timeout_error = || {
                CommittedStateError(format!("it did not take effect within {ATTEMPT_TIMEOUT:?}"))
            };
            let response = response.unwrap_or_else(|| Err(timeout_error()));
            Event::Applied { number, response }
        });
    }

    /// Logs a failure and retries after a backoff. Reporting an unreachable head office to the cashier is the
    /// uploader's job.
    fn on_failure(&mut self, problem: &str) {
        match self.failures {
            0 => tracing::warn!("could not download or apply a head office publication: {problem}"),
            _ => {
                tracing::debug!("could not download or apply a head office publication: {problem}")
            }
        }
        self.failures = self.failures.saturating_add(1);
        let pause = retry_delay(self.failures, self.random.next_u64());
        // Wait longer if it keeps failing, because each attempt may download a large publication.
        let pause = (pause * self.failures.div_ceil(3)).min(POLL_INTERVAL);
        self.pause(pause);
        self.is_idle = false;
    }

    fn pause(&mut self, pause: Duration) {
        let sleep = self.clock.sleep(pause);
        self.start_operation(async move {
            sleep.await;
            Event::PauseElapsed
        });
        (self.is_paused, self.is_idle) = (true, true);
    }

    fn start_operation(&mut self, work: impl Future<Output = Event> + Send + 'static) {
        assert!(
            self.work.is_none(),
            "only one operation is in flight at a time"
        );
        (self.is_paused, self.is_idle) = (false, false);
        self.work = Some(Box::pin(work));
    }
}
