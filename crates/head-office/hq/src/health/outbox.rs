//! The destinations of alerts, and the durable queue of messages for each one.
//!
//! A message is queued in the transaction that raises or clears its alert. A process leases a destination to
//! send its oldest message, so messages arrive in order and only one process sends at a time. A message is
//! repeated only if its sender cannot record the outcome, and then has the same id.

use std::collections::{BTreeMap, BTreeSet};

use admin::{Actor, Permit};
use catalog::MailServer;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::alerts::{ChainAlert, lock};
use super::{DAY_MS, MINUTE_MS, printable};
use crate::access::require_access;
use crate::sql::{Cbor, Tx, params};
use crate::{Feed, HeadOffice, Paged, Result, bail, page_limit};

const DESTINATIONS_MAX: usize = 100;
const NAME_BYTES_MAX: usize = 64;
const ERROR_CHARS_MAX: usize = 300;
/// How long a process has to send a message before another one may try.
const LEASE_MS: u64 = 5 * MINUTE_MS;
/// The delay after the first failure. It doubles with each further failure.
const RETRY_MS_MIN: u64 = 5_000;
const RETRY_MS_MAX: u64 = 15 * MINUTE_MS;
/// A message that fails when it is this old is dropped.
const NOTICE_LIFETIME_MS: u64 = 3 * DAY_MS;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum AlertChannel {
    Email {
        server: MailServer,
        to: Vec<String>,
    },
    Webhook {
        url: String,
        /// The feeds to announce whenever they grow.
        #[serde(default)]
        feeds: Vec<Feed>,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AlertDestination {
    pub channel: AlertChannel,
    /// Limits the alerts to one region.
    #[serde(default)]
    pub region: Option<String>,
}

/// A destination and the state of its queue. It never includes the secret.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DestinationSummary {
    pub name: String,
    pub destination: AlertDestination,
    pub queued: u64,
    /// The number of messages that were given up on.
    pub dropped: u64,
    /// Why the latest attempt failed, if it did.
    pub error: Option<String>,
}

/// A message. It serializes as the `type` and `data` of a Standard Webhooks payload.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(tag = "type", content = "data")]
pub enum NoticeBody {
    #[serde(rename = "alert.raised")]
    Raised { alert: ChainAlert },
    #[serde(rename = "alert.cleared")]
    Cleared { message: String, alert: ChainAlert },
    #[serde(rename = "feed.grown")]
    FeedsGrown { feeds: Vec<Feed> },
    /// The first message to every destination, which shows that it works.
    #[serde(rename = "destination.saved")]
    Saved { name: String },
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct AlertNotice {
    pub at_ms: u64,
    pub body: NoticeBody,
}

/// A leased message. Pass it to [`HeadOffice::finish_delivery`] after trying to send it.
#[derive(Clone)]
pub struct AlertDelivery {
    /// Identifies the message across attempts.
    pub id: String,
    pub name: String,
    pub channel: AlertChannel,
    /// The mail password or the webhook's signing secret.
    pub secret: String,
    pub notice: AlertNotice,
    number: u64,
    lease: (u64, u64),
}

type FeedHeads = BTreeMap<Feed, u64>;

#[derive(Serialize, Deserialize)]
struct Destination {
    settings: AlertDestination,
    secret: String,
    created_ms: u64,
    /// The number of messages that have ever been queued, and the number that are still queued.
    last_number: u64,
    queued: u64,
    dropped: u64,
    /// The end of the current lease or retry delay.
    due_ms: u64,
    /// Counts the leases, so that the holder of an expired one changes nothing.
    leases: u64,
    failures: u32,
    error: Option<String>,
    /// The head of each feed at its last announcement.
    announced: FeedHeads,
}

fn destinations(tx: &Tx<'_>) -> Result<BTreeMap<String, Destination>> {
    let select = "SELECT name, record FROM alert_destination";
    let rows = tx.query(select, params![], |(name, Cbor(record))| (name, record))?;
    Ok(rows.into_iter().collect())
}

impl Destination {
    fn save(&self, tx: &Tx<'_>, name: &str) -> Result<()> {
        tx.run(
            "INSERT INTO alert_destination (name, record) VALUES ($1, $2)
             ON CONFLICT (name) DO UPDATE SET record = excluded.record",
            params![name, Cbor(self)],
        )
    }

    fn queue(&mut self, tx: &Tx<'_>, name: &str, body: NoticeBody, at_ms: u64) -> Result<()> {
        self.last_number += 1;
        self.queued += 1;
        tx.execute(
            "INSERT INTO outbox (destination, number, notice) VALUES ($1, $2, $3)",
            params![name, self.last_number, Cbor(AlertNotice { at_ms, body })],
        )?;
        self.save(tx, name)
    }

    fn feeds(&self) -> &[Feed] {
        match &self.settings.channel {
            AlertChannel::Webhook { feeds, .. } => feeds,
            AlertChannel::Email { .. } => &[],
        }
    }

    /// Returns the feeds that have grown since they were last announced, with their heads.
    fn grown_feeds(&self, heads: &FeedHeads) -> FeedHeads {
        let mut grown = heads.clone();
        grown.retain(|feed, head| {
            self.feeds().contains(feed) && *head > self.announced.get(feed).copied().unwrap_or(0)
        });
        grown
    }

    fn has_work(&self, heads: &FeedHeads, now_ms: u64) -> bool {
        // A time further ahead than any delay was set by a wrong clock.
        let is_due = self.due_ms <= now_ms || self.due_ms > now_ms + 2 * RETRY_MS_MAX;
        is_due && (self.queued > 0 || !self.grown_feeds(heads).is_empty())
    }

    fn lease(
        &mut self,
        tx: &Tx<'_>,
        name: &str,
        heads: &FeedHeads,
        now_ms: u64,
    ) -> Result<AlertDelivery> {
        // Feeds are announced only when the queue is empty, so a dead receiver does not make it grow.
        if self.queued == 0 {
            let grown = self.grown_feeds(heads);
            let feeds = grown.keys().copied().collect();
            self.announced.extend(grown);
            self.queue(tx, name, NoticeBody::FeedsGrown { feeds }, now_ms)?;
        }

        debug_assert!(self.queued > 0, "a lease is for the oldest message");
        self.leases += 1;
        self.due_ms = now_ms + LEASE_MS;
        self.save(tx, name)?;

        let (number, Cbor::<AlertNotice>(notice)) = tx.fetch_one(
            "SELECT number, notice FROM outbox WHERE destination = $1 ORDER BY number LIMIT 1",
            params![name],
        )?;
        Ok(AlertDelivery {
            // The time keeps ids unique after a backup has been restored.
            id: format!("msg_{name}_{}_{number}", notice.at_ms),
            name: name.to_owned(),
            channel: self.settings.channel.clone(),
            secret: self.secret.clone(),
            notice,
            number,
            lease: (self.created_ms, self.leases),
        })
    }
}

/// Queues a message about an alert for every destination that covers its region. The caller holds the lock.
pub(super) fn announce(tx: &Tx<'_>, region: &str, body: &NoticeBody, now_ms: u64) -> Result<()> {
    for (name, mut destination) in destinations(tx)? {
        let only = destination.settings.region.as_ref();
        if only.is_none_or(|only| only == region) {
            destination.queue(tx, &name, body.clone(), now_ms)?;
        }
    }
    Ok(())
}

impl HeadOffice {
    /// Creates or replaces a destination, and queues a test message. Messages that are already queued are kept.
    ///
    /// The secret is always replaced with the settings, so a password never goes to a server other than the one
    /// that it was entered for.
    pub async fn save_alert_destination(
        &self,
        actor: &Actor,
        name: &str,
        settings: AlertDestination,
        secret: String,
        now_ms: u64,
    ) -> Result<()> {
        require_access(actor, Permit::Admin)?;

        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
        if !(1..=NAME_BYTES_MAX).contains(&name.len()) || !name.bytes().all(is_allowed) {
            bail!(
                Invalid,
                "a destination's name must have 1 to {NAME_BYTES_MAX} letters, digits or hyphens"
            );
        }
        let actor = actor.clone();
        let name = name.to_owned();
        self.write(move |tx| {
            lock(tx)?;
            let mut all = destinations(tx)?;
            let old = all.remove(&name);
            if all.len() >= DESTINATIONS_MAX {
                bail!(
                    Conflict,
                    "there are {DESTINATIONS_MAX} destinations: remove one first"
                );
            }
            let count = |field: fn(&Destination) -> u64| old.as_ref().map_or(0, field);
            let mut destination = Destination {
                settings: settings.clone(),
                secret: secret.clone(),
                created_ms: now_ms,
                last_number: count(|old| old.last_number),
                queued: count(|old| old.queued),
                dropped: count(|old| old.dropped),
                due_ms: 0,
                leases: count(|old| old.leases),
                failures: 0,
                error: None,
                announced: BTreeMap::new(),
            };
            destination.queue(tx, &name, NoticeBody::Saved { name: name.clone() }, now_ms)?;
            tx.audit(&actor.name, "save-alert-destination", &name, now_ms)
        })
        .await
    }

    /// Removes a destination and its queued messages.
    pub async fn remove_alert_destination(
        &self,
        actor: &Actor,
        name: &str,
        now_ms: u64,
    ) -> Result<()> {
        require_access(actor, Permit::Admin)?;

        let actor = actor.clone();
        let name = name.to_owned();
        self.write(move |tx| {
            lock(tx)?;
            if tx.execute(
                "DELETE FROM alert_destination WHERE name = $1",
                params![name],
            )? == 0
            {
                bail!(
                    NotFound,
                    "there is no destination named {name}: check the name"
                );
            }
            tx.execute("DELETE FROM outbox WHERE destination = $1", params![name])?;
            tx.audit(&actor.name, "remove-alert-destination", &name, now_ms)
        })
        .await
    }

    pub async fn alert_destinations(
        &self,
        after: Option<&str>,
        limit: Option<usize>,
    ) -> Result<Paged<DestinationSummary>> {
        let limit = page_limit(limit);
        let all = self.read(destinations).await?.into_iter();
        let all = all.filter(|(name, _)| Some(name.as_str()) > after);
        let rows = all.take(limit + 1).map(|(name, it)| DestinationSummary {
            name,
            destination: it.settings,
            queued: it.queued,
            dropped: it.dropped,
            error: it.error,
        });
        Ok(Paged::from_rows(rows.collect(), limit, |last| {
            last.name.clone()
        }))
    }

    /// Leases the next message of every destination that has one and is neither leased nor waiting to retry.
    pub async fn lease_deliveries(&self, now_ms: u64) -> Result<Vec<AlertDelivery>> {
        let all = self.read(destinations).await?;
        let feeds = BTreeSet::from_iter(all.values().flat_map(Destination::feeds).copied());
        let mut heads = FeedHeads::new();
        if !feeds.is_empty() {
            self.advance_feeds().await?;
            let read = self.read(move |tx| {
                let head = |feed: &Feed| Ok((*feed, crate::feeds::head(tx, *feed)?));
                feeds.iter().map(head).collect()
            });
            heads = read.await?;
        }
        // This is polled, and there is usually nothing to do. Avoid taking the lock to find that out.
        if !all.values().any(|it| it.has_work(&heads, now_ms)) {
            return Ok(Vec::new());
        }
        self.write(move |tx| {
            lock(tx)?;
            let all = destinations(tx)?.into_iter();
            let due = all.filter(|(_, it)| it.has_work(&heads, now_ms));
            due.map(|(name, mut it)| it.lease(tx, &name, &heads, now_ms))
                .collect()
        })
        .await
    }

    /// Records the outcome of an attempt, and releases the lease. `error` must not contain secrets.
    pub async fn finish_delivery(
        &self,
        delivery: AlertDelivery,
        error: Option<String>,
        now_ms: u64,
    ) -> Result<()> {
        self.write(move |tx| {
            lock(tx)?;
            let found = destinations(tx)?.remove(&delivery.name);
            let Some(mut it) = found.filter(|it| (it.created_ms, it.leases) == delivery.lease)
            else {
                return Ok(());
            };

            let is_expired = now_ms > delivery.notice.at_ms + NOTICE_LIFETIME_MS;
            if error.is_none() || is_expired {
                let delete = "DELETE FROM outbox WHERE destination = $1 AND number = $2";
                let deleted = tx.execute(delete, params![delivery.name, delivery.number])?;
                it.queued -= deleted;
                it.dropped += deleted * u64::from(error.is_some());
                it.failures = 0;
                it.due_ms = 0;
            } else {
                it.due_ms = now_ms + (RETRY_MS_MIN << it.failures.min(16)).min(RETRY_MS_MAX);
                it.failures += 1;
            }

            it.error = error.as_ref().map(|text| printable(text, ERROR_CHARS_MAX));
            it.save(tx, &delivery.name)
        })
        .await
    }
}
