//! The store's one long poll, and the subscriptions through which other tasks wait for its news.
//!
//! Invariant: a task notes its topic's version before it sends its request, so it never misses a change.

use std::collections::BTreeSet;
use std::future::pending;
use std::time::Duration;

use futures::future::BoxFuture;
use providers::timeout;
use tokio::sync::watch;
use wire::{
    HQ_HEARTBEAT_INTERVAL, HqException, HqHeartbeat, HqJournals, HqNews, HqPoll, HqPollResponse,
    HqTopic, journals_digest,
};

use crate::UploaderDeps;
use crate::line::LineEstimate;
use crate::uploader::retry_delay;

/// How soon a lane that could not report its health tries again.
const HEARTBEAT_RETRY_DELAY: Duration = Duration::from_secs(8);

/// The polls of a lane, for as long as it is syncing.
#[derive(Default)]
pub(crate) struct Poller {
    pub news: Option<HqNews>,
    in_flight: Option<BoxFuture<'static, Option<HqPollResponse>>>,
    /// The number of consecutive failures.
    failures: u32,
    not_before: Duration,
    next_heartbeat: Duration,
    /// The exceptions that head office has, unless the poll in flight fails.
    pub exceptions: BTreeSet<HqException>,
}

impl Poller {
    pub fn new(first_heartbeat: Duration) -> Poller {
        Poller {
            next_heartbeat: first_heartbeat,
            ..Poller::default()
        }
    }

    /// Sends the next poll if none is in flight. `remote` holds head office's last known heads.
    pub fn send_if_due(&mut self, deps: &UploaderDeps, remote: &HqJournals, line: &LineEstimate) {
        let now = deps.clock.monotonic_time();
        if self.in_flight.is_some() || now < self.not_before {
            return;
        }

        let mut poll = HqPoll::default();
        if now >= self.next_heartbeat {
            poll.expected = Some(journals_digest(remote));
            poll.heartbeat = deps.source.heartbeat();
            self.next_heartbeat = now + HEARTBEAT_RETRY_DELAY;
        }

        let mut bytes = 0;
        if let Some(HqHeartbeat { exceptions, .. }) = &mut poll.heartbeat {
            self.next_heartbeat = now + HQ_HEARTBEAT_INTERVAL;
            self.exceptions.retain(|it| exceptions.contains(it));
            exceptions.retain(|it| !self.exceptions.contains(it));
            exceptions.truncate(HqException::PER_HEARTBEAT_MAX);
            self.exceptions.extend(exceptions.iter().cloned());
            bytes = exceptions.iter().map(|it| it.0.len()).sum();
        }

        // The first poll of a session does not wait, and neither does one that occupies head office's memory.
        if let Some(news) = self.news
            && self.failures == 0
            && bytes == 0
        {
            poll.seen = news.versions;
            poll.awaits_card_results = deps.source.awaits_card_results();
            poll.wait_ms = (self.next_heartbeat - now).as_micros().div_ceil(1000) as u64;
        }

        let limit = Duration::from_millis(poll.wait_ms) + line.timeout(bytes);
        let store = deps.store;
        let link = deps.link.clone();
        let clock = deps.clock.clone();
        self.in_flight = Some(Box::pin(async move {
            let response = link.poll(store, poll);
            timeout(clock.as_ref(), limit, response).await?.ok()
        }));
    }

    /// Waits for the poll in flight, and returns `None` if it fails. This is cancel safe.
    pub async fn response(&mut self) -> Option<HqPollResponse> {
        match &mut self.in_flight {
            Some(response) => response.await,
            None => pending().await,
        }
    }

    pub fn on_response(&mut self, deps: &UploaderDeps, response: Option<HqPollResponse>) {
        self.in_flight = None;
        let Some(response) = response else {
            let now = deps.clock.monotonic_time();
            self.failures += 1;
            self.not_before = now + retry_delay(self.failures, deps.random.next_u64());
            self.next_heartbeat = now;
            self.exceptions.clear();
            return;
        };

        let versions = response.versions;
        let continued = self.news.filter(|news| {
            let mut pairs = news.versions.topics.iter().zip(&versions.topics);
            self.failures == 0 && pairs.all(|(old, new)| old <= new)
        });
        let session = continued.map_or_else(|| deps.random.next_u64(), |news| news.session);
        self.news = Some(HqNews { session, versions });
        self.failures = 0;

        if let Some(unix_ms) = response.unix_ms {
            deps.source.record_time(unix_ms);
        }
    }
}

/// One task's subscription to a topic. Losing or regaining the long poll also counts as a change.
pub struct TopicWatch {
    news: watch::Receiver<Option<HqNews>>,
    topic: HqTopic,
    seen: Option<(u64, u64)>,
}

impl TopicWatch {
    pub fn new(news: &watch::Receiver<Option<HqNews>>, topic: HqTopic) -> TopicWatch {
        TopicWatch {
            news: news.clone(),
            topic,
            seen: None,
        }
    }

    /// Waits until there is a long poll. Returns `false` if the uploader has stopped.
    pub async fn connected(&mut self) -> bool {
        self.news.wait_for(Option::is_some).await.is_ok()
    }

    pub fn is_connected(&self) -> bool {
        self.news.borrow().is_some()
    }

    /// Notes the current version, and returns whether it has changed.
    pub fn mark_seen(&mut self) -> bool {
        let current = self.news.borrow().map(|news| news.version(self.topic));
        std::mem::replace(&mut self.seen, current) != current
    }

    /// Waits until the version differs from the one last noted.
    pub async fn changed(&mut self) {
        let differs = |news: &Option<HqNews>| news.map(|it| it.version(self.topic)) != self.seen;
        if self.news.wait_for(differs).await.is_err() {
            pending().await
        }
    }
}
