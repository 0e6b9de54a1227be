//! Downloads head office's publications and applies them to the store while this lane is syncing.
//!
//! Invariants:
//! - Each request asks for the next publication after the last one that the store applied. That position
//!   always comes from the store's own state, never from what head office or a peer reported.
//! - A publication is applied only when all of its chunks have arrived and match their hashes.
//! - A download is completed even if another lane takes over, because a slow download can itself make this
//!   lane's uploads time out.
//! - Publications never delay the upload of sales, which runs in a separate task.
//!
//! This module does not decide how a publication is applied, and keeps no state on disk.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use ledger::StoreId;
use providers::{SharedClock, SharedRandom, timeout};
use tokio::sync::watch;
use wire::{ChunkHash, HqChunk, HqChunkSource, HqManifest, HqNews, HqPublication, HqTopic};

use crate::uploader::retry_delay;
use crate::{CommittedStateError, HqLinkError, SyncLink, TopicWatch};

/// How often the store's position is read without news. It goes back if a journal with a publication is lost.
const REVIEW_INTERVAL: Duration = Duration::from_secs(15);

/// The pause while a new lane does not know its store yet.
const UNKNOWN_STORE_DELAY: Duration = Duration::from_secs(1);

/// The longest pause after a failure.
const BACKOFF_MAX: Duration = Duration::from_secs(10);

/// The timeout for one request, which allows for a very slow line. The link detects a dead line much sooner.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5 * 60);

/// The timeout for applying a publication, for each of its chunks.
const APPLY_TIMEOUT: Duration = Duration::from_secs(12);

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
    pub link: Arc<dyn SyncLink>,
    pub clock: SharedClock,
    pub random: SharedRandom,
    /// See [`crate::UploaderHandle::own_news`].
    pub news: watch::Receiver<Option<HqNews>>,
}

/// The download task. It runs on every lane but is active only on the one that is syncing.
pub struct Downloader {
    deps: DownloaderDeps,
    /// The chunks of the publication that is being downloaded, so that a retry continues where it stopped.
    chunks: BTreeMap<ChunkHash, HqChunk>,
    /// The number of consecutive failed attempts.
    failures: u32,
    /// The publication that head office has confirmed to be its last.
    latest: Option<u64>,
}

#[derive(Debug, thiserror::Error)]
enum DownloadError {
    #[error(transparent)]
    Link(#[from] HqLinkError),
    #[error(transparent)]
    State(#[from] CommittedStateError),
    #[error("head office sent publication {number} when asked for the one after {after}")]
    OutOfOrder { number: u64, after: u64 },
    #[error("chunk {0} does not match its hash")]
    WrongChunk(ChunkHash),
    #[error("it did not take effect within {0:?}")]
    TimedOut(Duration),
}

impl Downloader {
    pub fn new(deps: DownloaderDeps) -> Downloader {
        Downloader {
            deps,
            chunks: BTreeMap::new(),
            failures: 0,
            latest: None,
        }
    }

    pub async fn run(mut self) {
        let clock = self.deps.clock.clone();
        let mut topic = TopicWatch::new(&self.deps.news, HqTopic::Publications);
        while topic.connected().await {
            if topic.mark_seen() {
                self.latest = None;
            }

            match self.download_next().await {
                Ok(pause) => {
                    self.failures = 0;
                    timeout(clock.as_ref(), pause, topic.changed()).await;
                }
                Err(error) => {
                    // A change of role ends the pause, so that a lane asks at once when its WAN returns.
                    let pause = self.on_failure(&error);
                    let stopped = self.deps.news.wait_for(Option::is_none);
                    if timeout(clock.as_ref(), pause, stopped).await.is_some() {
                        self.failures = 0;
                    }
                }
            }
        }
    }

    /// Applies the store's next publication, if there is one. Returns how long to pause afterward.
    async fn download_next(&mut self) -> Result<Duration, DownloadError> {
        let Some((store, after)) = self.deps.sink.last_applied()? else {
            return Ok(UNKNOWN_STORE_DELAY);
        };
        if self.latest == Some(after) {
            return Ok(REVIEW_INTERVAL);
        }

        let request = self.deps.link.next_publication(store, after);
        let Some(manifest) = self.within_timeout(request).await? else {
            self.chunks.clear();
            self.latest = Some(after);
            return Ok(REVIEW_INTERVAL);
        };
        let number = manifest.number;
        if number <= after {
            return Err(DownloadError::OutOfOrder { number, after });
        }
        // Another lane may have applied the publication while this one was waiting.
        if self.deps.sink.last_applied()? != Some((store, after)) {
            return Ok(Duration::ZERO);
        }
        let publication = self.fetch_chunks(store, manifest).await?;
        let count = u32::try_from(publication.chunks.len()).unwrap_or(u32::MAX);
        let limit = APPLY_TIMEOUT * count.max(1);
        let applied = self.deps.sink.apply_publication(after, publication);
        let applied = timeout(self.deps.clock.as_ref(), limit, applied).await;
        applied.ok_or(DownloadError::TimedOut(limit))??;
        tracing::info!("applied head office publication {number}");
        Ok(Duration::ZERO)
    }

    /// Fetches the chunks of a manifest that this lane lacks.
    async fn fetch_chunks(
        &mut self,
        store: StoreId,
        manifest: HqManifest,
    ) -> Result<HqPublication, DownloadError> {
        self.chunks
            .retain(|hash, _| manifest.chunks.contains(&HqChunkSource::Stored(*hash)));
        let mut chunks = Vec::new();
        for source in manifest.chunks {
            chunks.push(match source {
                HqChunkSource::Inline(chunk) => chunk,
                HqChunkSource::Stored(hash) => self.fetch_chunk(store, hash).await?,
            });
        }
        Ok(HqPublication {
            number: manifest.number,
            author: manifest.author,
            at_ms: manifest.at_ms,
            chunks,
        })
    }

    async fn fetch_chunk(
        &mut self,
        store: StoreId,
        hash: ChunkHash,
    ) -> Result<HqChunk, DownloadError> {
        if let Some(chunk) = self.chunks.get(&hash) {
            return Ok(chunk.clone());
        }
        let request = self.deps.link.fetch_chunk(store, hash);
        let chunk = self.within_timeout(request).await?;
        if chunk.hash() != hash {
            return Err(DownloadError::WrongChunk(hash));
        }
        self.failures = 0;
        self.chunks.insert(hash, chunk.clone());
        Ok(chunk)
    }

    async fn within_timeout<T>(
        &self,
        request: impl Future<Output = Result<T, HqLinkError>>,
    ) -> Result<T, HqLinkError> {
        let response = timeout(self.deps.clock.as_ref(), REQUEST_TIMEOUT, request).await;
        response.unwrap_or(Err(HqLinkError::timed_out(REQUEST_TIMEOUT)))
    }

    /// Logs a failure and returns the backoff. Reporting an unreachable head office to the cashier is the
    /// uploader's job.
    fn on_failure(&mut self, error: &DownloadError) -> Duration {
        match self.failures {
            0 => tracing::warn!("could not download or apply a head office publication: {error}"),
            _ => tracing::debug!("could not download or apply a head office publication: {error}"),
        }
        self.failures = self.failures.saturating_add(1);
        let pause = retry_delay(self.failures, self.deps.random.next_u64());
        (pause * self.failures.div_ceil(3)).min(BACKOFF_MAX)
    }
}
