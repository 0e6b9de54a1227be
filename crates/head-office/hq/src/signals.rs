//! Signals wake the long polls of stores, in every head office process.
//!
//! A signal is a counter that a transaction increments together with the change that it announces. Each
//! process polls the counters. A signal has no content, so waking a store unnecessarily is harmless.
//! A poll that wakes reads the versions of its store's topics, and responds if they have changed.

use std::collections::BTreeMap;
use std::time::Duration;

use ledger::StoreId;
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};
use wire::{HQ_HEARTBEAT_INTERVAL, HqBatch, HqPoll, HqPollResponse, HqTopic, HqVersions};

use crate::sql::{Tx, params};
use crate::{HeadOffice, HqError, Result};

/// The key of the counter that concerns every store. It is shorter than a store id.
const EVERY_STORE: &[u8] = b"*";
/// The number of topics that end a poll at once. The later ones can change all the time in a large chain, so they
/// raise no signal, and end a poll only once it is [`ROUTINE_DELAY`] old.
const URGENT_TOPICS: usize = HqTopic::Stores as usize;
const ROUTINE_DELAY: Duration = Duration::from_secs(3);

impl Tx<'_> {
    /// Wakes the long polls of `store` once the transaction commits.
    pub(crate) fn signal(&self, store: StoreId, topic: HqTopic) -> Result<()> {
        increment(self, &store.0, topic)
    }

    /// Wakes the long polls of every store once the transaction commits. Ingest must not call this, because it
    /// locks a row that all stores share.
    pub(crate) fn signal_all(&self, topic: HqTopic) -> Result<()> {
        increment(self, EVERY_STORE, topic)
    }
}

fn increment(tx: &Tx<'_>, key: &[u8], topic: HqTopic) -> Result<()> {
    let topic = topic as usize;
    if topic < URGENT_TOPICS {
        let sql = "INSERT INTO signal (store, raised) VALUES ($1, 1)
                   ON CONFLICT (store) DO UPDATE SET raised = signal.raised + 1";
        tx.execute(sql, params![key])?;
    }

    let sql = "INSERT INTO topic_version (store, topic, version) VALUES ($1, $2, 1)
               ON CONFLICT (store, topic) DO UPDATE SET version = topic_version.version + 1";
    tx.run(sql, params![key, topic])
}

/// Holds a long poll until there is news or its time is up. `has_other_journals` is the result of
/// [`HeadOffice::record_poll`], and `read` calls [`HeadOffice::versions`]. `signal` closes when head office stops.
pub async fn hold_poll<F: Future<Output = Result<HqVersions>>>(
    poll: &HqPoll,
    has_other_journals: bool,
    mut signal: watch::Receiver<()>,
    read: impl Fn() -> F,
) -> Result<HqPollResponse> {
    let wanted = HqTopic::CardResults as usize + usize::from(poll.awaits_card_results);
    let began = Instant::now();
    let mut until = began + Duration::from_millis(poll.wait_ms).min(HQ_HEARTBEAT_INTERVAL);
    loop {
        let versions = read().await?;
        if versions.topics[..wanted] != poll.seen.topics[..wanted] {
            until = until.min(began + ROUTINE_DELAY);
        }

        let is_urgent = versions.topics[..URGENT_TOPICS] != poll.seen.topics[..URGENT_TOPICS];
        if is_urgent || has_other_journals || Instant::now() >= until {
            return Ok(HqPollResponse {
                versions,
                has_other_journals,
                unix_ms: None,
            });
        }

        // The store must see a failure, because the next process may have a restored database.
        if let Ok(Err(_)) = timeout_at(until, signal.changed()).await {
            return Err(HqError::Closed);
        }
    }
}

/// The counters that one process has seen.
#[derive(Debug, Default)]
pub struct SeenSignals {
    counters: BTreeMap<Vec<u8>, i64>,
    /// The versions of the topics that raise no signal, and when to read them again.
    routine: Vec<u64>,
    routine_due: Option<Instant>,
}

/// The stores whose long polls should check for news.
#[derive(Debug, PartialEq, Eq)]
pub enum RaisedSignals {
    Stores(Vec<StoreId>),
    All,
}

impl HeadOffice {
    /// Records a poll's heartbeat, and returns whether the store's journals differ from those that it expects.
    pub async fn record_poll(&self, store: StoreId, poll: &HqPoll, now_ms: u64) -> Result<bool> {
        if poll.expected.is_none() {
            return Ok(false);
        }

        let batch = HqBatch {
            expected: poll.expected,
            heartbeat: poll.heartbeat.clone(),
            ..HqBatch::empty(store)
        };
        Ok(self.ingest(batch, now_ms).await?.journals.is_some())
    }

    pub async fn versions(&self, store: StoreId) -> Result<HqVersions> {
        self.read(move |tx| {
            let mut versions = HqVersions::default();
            let sql = "SELECT topic, version FROM topic_version WHERE store IN ($1, $2)";
            for (topic, version) in tx.fetch::<(usize, u64)>(sql, params![store, EVERY_STORE])? {
                if let Some(sum) = versions.topics.get_mut(topic) {
                    *sum += version;
                }
            }

            let sql = "SELECT sent FROM transfer WHERE sender = $1 AND due_ms > 0 UNION ALL
                       SELECT sent FROM transfer WHERE receiver = $1 AND sent > received AND is_wanted = 1
                       LIMIT 1";
            versions.has_open_transfers = tx.exists(sql, params![store])?;
            Ok(versions)
        })
        .await
    }

    /// Returns the signals that were raised since the previous call with `seen`.
    pub async fn poll_signals(&self, seen: &mut SeenSignals) -> Result<RaisedSignals> {
        if seen.routine_due.is_none_or(|due| Instant::now() >= due) {
            seen.routine_due = Some(Instant::now() + ROUTINE_DELAY);
            let sql =
                "SELECT version FROM topic_version WHERE store = $1 AND topic >= $2 ORDER BY topic";
            let routine = self.read(move |tx| tx.fetch(sql, params![EVERY_STORE, URGENT_TOPICS]));
            if std::mem::replace(&mut seen.routine, routine.await?) != seen.routine {
                return Ok(RaisedSignals::All);
            }
        }

        let seen_sum: i64 = seen.counters.values().sum();
        let read = move |tx: &Tx<'_>| {
            // Counters only grow, so an unchanged sum means that no counter has changed.
            let sql = "SELECT CAST(coalesce(sum(raised), 0) AS BIGINT) FROM signal";
            let sum: i64 = tx.fetch_one(sql, params![])?;
            if sum == seen_sum {
                return Ok(None);
            }
            let sql = "SELECT store, raised FROM signal";
            Ok(Some(BTreeMap::from_iter(tx.fetch(sql, params![])?)))
        };
        let Some(counters) = self.read(read).await? else {
            return Ok(RaisedSignals::Stores(Vec::new()));
        };
        let before = std::mem::replace(&mut seen.counters, counters);
        let changed = (seen.counters.iter()).filter(|(key, now)| before.get(*key) != Some(now));
        let stores = changed.map(|(key, _)| key.as_slice().try_into().ok().map(StoreId));
        let stores: Option<Vec<StoreId>> = stores.collect();
        Ok(stores.map_or(RaisedSignals::All, RaisedSignals::Stores))
    }
}
