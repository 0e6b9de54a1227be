//! Raises and clears alerts.
//!
//! An alert covers the stores of one region that developed the same problem at about the same time. It
//! produces one message when it is raised, and one when its last store has recovered. A store is in at most
//! one open alert for each cause.
//!
//! Any number of processes may check. A check takes a turn, reads the stores without holding a lock, and
//! writes its result only if no later check has finished.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use itertools::Itertools;
use ledger::StoreId;
use model::{BusinessDay, LocalTime};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use wire::LaneFault;

use super::days::{Completeness, DayFindingKind};
use super::facts::{StoreFacts, store_ids};
use super::outbox::{self, NoticeBody};
use super::{DAY_MS, MINUTE_MS, parse_cursor};
use crate::sql::{Cbor, Tx, params};
use crate::{HeadOffice, Paged, Result, page_limit};

/// The shortest time between two checks, across all processes.
pub const ALERT_CHECK_INTERVAL: Duration = Duration::from_secs(30);
/// How long a store may be silent, or may take to apply a publication.
const PATIENCE_MS: u64 = 10 * MINUTE_MS;
/// How long a lane's fault must last. Stores whose problems began within this time share an alert.
const SETTLE_MS: u64 = 2 * MINUTE_MS;
/// The local hour by which the previous day must be complete.
const DAY_DUE_HOUR: u8 = 6;
/// An alert about an incomplete day ends without a message after this long, because some days never complete.
const DAY_ALERT_LIFETIME_MS: u64 = 7 * DAY_MS;
/// The number of stores that one read transaction covers.
const STORES_PER_READ: usize = 100;
/// The number of stores that a message describes individually.
const DETAILS_MAX: usize = 50;

#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case", tag = "kind")]
pub enum AlertCause {
    Silent,
    IncompleteDay {
        day: BusinessDay,
    },
    Publication,
    Clock,
    Disk,
    /// A journal forked, or an entry was quarantined, within the last day.
    Journal,
    /// A lane has changed unusually many customers within the last day.
    Customers,
    /// Entries that were repudiated within the last day had added to gift cards or points.
    Repudiation,
}

#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ChainAlert {
    pub id: u64,
    pub cause: AlertCause,
    pub region: String,
    pub message: String,
    /// One line about each of the first 50 stores.
    pub details: Vec<String>,
    /// The stores that the alert was raised for.
    pub stores: Vec<StoreId>,
    /// The stores that have not recovered.
    pub remaining: Vec<StoreId>,
    /// The stores as the message names them, such as "38 stores in North".
    pub subject: String,
    pub raised_ms: u64,
    pub ended_ms: Option<u64>,
}

/// A problem that one store has now.
struct Problem {
    store: StoreId,
    name: String,
    region: String,
    cause: AlertCause,
    since: LocalTime,
    /// The problem raises an alert at this time. `None` only keeps an alert open, because the store is silent
    /// or the problem is reported in another way.
    due_ms: Option<u64>,
    detail: String,
}

/// The inputs that all stores of a check share.
struct Check {
    number: u64,
    now_ms: u64,
    watching_ms: u64,
    /// The days that each store has an open alert for.
    open_days: BTreeSet<(StoreId, BusinessDay)>,
    /// The stores that lack a publication, and since when.
    unapplied: BTreeMap<StoreId, u64>,
}

impl Check {
    fn problems(&self, tx: &Tx<'_>, store: StoreId) -> Result<Vec<Problem>> {
        let facts = StoreFacts::read(tx, store, self.now_ms)?;
        let now_ms = self.now_ms;
        let silent_since = facts.silent_since(tx, now_ms)?;

        let mut problems = Vec::new();
        let mut add = |cause, since_ms: u64, wait_ms: Option<u64>, detail: String| {
            // If head office itself was down, the stores first need time to reconnect.
            let settled_ms = self.watching_ms + SETTLE_MS;
            let due = |wait_ms| since_ms.saturating_add(wait_ms).max(settled_ms);
            problems.push(Problem {
                store,
                name: facts.name.clone(),
                region: facts.region.clone(),
                cause,
                since: facts.local_time(since_ms),
                due_ms: wait_ms.map(due),
                detail,
            })
        };

        if let Some(since_ms) = silent_since {
            let seen = facts.local_time(facts.last_seen_ms).to_iso_string();
            let detail = format!("Last contact at {seen}.");
            add(AlertCause::Silent, since_ms, Some(PATIENCE_MS), detail);
        }

        for (day, is_new_problem, detail) in self.incomplete_days(tx, &facts)? {
            let wait_ms = (is_new_problem && silent_since.is_none()).then_some(0);
            add(AlertCause::IncompleteDay { day }, now_ms, wait_ms, detail);
        }

        if let Some(&since_ms) = self.unapplied.get(&store) {
            // A store that is switched off or has just reconnected has not had time to apply it.
            let sql =
                "SELECT until_ms FROM silence WHERE store = $1 ORDER BY since_ms DESC LIMIT 1";
            let reconnected_ms = tx.fetch_opt(sql, params![store])?;
            let back_ms = reconnected_ms.unwrap_or(facts.enrolled_ms).max(since_ms);
            let wait_ms = back_ms.saturating_add(PATIENCE_MS) - since_ms;
            let wait_ms = facts.is_in_contact(now_ms).then_some(wait_ms);
            let detail = "See `lanemesh hq publications`.".to_owned();
            add(AlertCause::Publication, since_ms, wait_ms, detail);
        }

        let heartbeat = facts.heartbeat.clone().unwrap_or_default();
        for (cause, fault) in [
            (AlertCause::Clock, LaneFault::Clock),
            (AlertCause::Disk, LaneFault::Disk),
        ] {
            let lanes = heartbeat.lanes.iter();
            let faulty = lanes.filter_map(|(number, it)| Some((number, *it.faults.get(&fault)?)));
            let (numbers, since): (Vec<&u32>, Vec<u64>) = faulty.unzip();
            if let Some(since_ms) = since.into_iter().min() {
                let lanes = numbers.iter().map(|it| format!("Lane {it}.")).join(" ");
                add(cause, since_ms, Some(SETTLE_MS), lanes);
            }
        }

        if heartbeat.incident_ms > 0 && now_ms < heartbeat.incident_ms + DAY_MS {
            let detail = "See /v1/quarantine, and the forks in /v1/stores.".to_owned();
            add(AlertCause::Journal, heartbeat.incident_ms, Some(0), detail);
        }

        for it in super::problems::incidents(tx, store, now_ms.saturating_sub(DAY_MS))? {
            let detail = format!("Lane {}: {}", it.lane.short(), it.detail);
            add(it.cause, it.at_ms, Some(0), detail);
        }
        Ok(problems)
    }

    /// Returns the days that should be complete and are not, with whether each one deserves an alert.
    fn incomplete_days(
        &self,
        tx: &Tx<'_>,
        facts: &StoreFacts,
    ) -> Result<Vec<(BusinessDay, bool, String)>> {
        let hour = facts.day_starts_at_hour().max(DAY_DUE_HOUR);
        let now = facts.local_time(self.now_ms);
        let due = now.business_day_starting_at(hour).previous();
        let open = self.open_days.iter().filter(|(id, _)| *id == facts.store);

        let mut found = Vec::new();
        for day in BTreeSet::from_iter(open.map(|(_, day)| *day).chain([due])) {
            let verdict = facts.verdict(tx, day, self.now_ms)?;
            if verdict.reasons.is_empty() {
                continue;
            }

            // A store that is not in contact is either closed or reported as silent.
            let is_expected = verdict.status == Completeness::Partial
                || (facts.is_in_contact(self.now_ms) && facts.heartbeat.is_some());
            let has_own_cause = verdict.reasons.iter().any(|it| {
                !matches!(
                    it.kind,
                    DayFindingKind::Quarantined | DayFindingKind::Forked
                )
            });
            let reasons = verdict.reasons.into_iter().map(|it| it.message).join(" ");
            let is_new_problem = day == due && is_expected && has_own_cause;
            found.push((day, is_new_problem, reasons));
        }
        Ok(found)
    }
}

/// Locks the alerts, destinations and outbox. Returns when the latest check started, and since when checks
/// have been running.
pub(super) fn lock(tx: &Tx<'_>) -> Result<(u64, u64)> {
    tx.execute(
        "INSERT INTO alert_turn (id, checked_ms, watching_ms) VALUES (1, 0, 0)
         ON CONFLICT (id) DO NOTHING",
        params![],
    )?;
    tx.fetch_one(
        "SELECT checked_ms, watching_ms FROM alert_turn WHERE id = 1 FOR UPDATE",
        params![],
    )
}

/// Starts a check, unless another process has just started one.
fn take_turn(tx: &Tx<'_>, now_ms: u64) -> Result<Option<Check>> {
    let (checked_ms, mut watching_ms) = lock(tx)?;
    // The difference is absolute, so that a clock that was once ahead does not suspend all alerts.
    let pause = Duration::from_millis(now_ms.abs_diff(checked_ms));
    if pause < ALERT_CHECK_INTERVAL {
        return Ok(None);
    }

    if pause > Duration::from_millis(PATIENCE_MS / 2) {
        watching_ms = now_ms;
    }
    let number = tx.fetch_one(
        "UPDATE alert_turn SET checked_ms = $1, watching_ms = $2, started = started + 1
         WHERE id = 1 RETURNING started",
        params![now_ms, watching_ms],
    )?;

    let mut open_days = BTreeSet::new();
    for alert in open_alerts(tx)? {
        if let AlertCause::IncompleteDay { day } = alert.cause {
            open_days.extend(alert.remaining.iter().map(|store| (*store, day)));
        }
    }

    Ok(Some(Check {
        number,
        now_ms,
        watching_ms,
        open_days,
        unapplied: BTreeMap::new(),
    }))
}

fn open_alerts(tx: &Tx<'_>) -> Result<Vec<ChainAlert>> {
    let select = "SELECT alert FROM alert WHERE ended_ms = 0 ORDER BY id";
    tx.decode(select, params![])
}

fn save(tx: &Tx<'_>, alert: &ChainAlert) -> Result<()> {
    tx.run(
        "INSERT INTO alert (id, region, ended_ms, alert) VALUES ($1, $2, $3, $4)
         ON CONFLICT (id) DO UPDATE SET ended_ms = excluded.ended_ms, alert = excluded.alert",
        params![
            alert.id,
            alert.region,
            alert.ended_ms.unwrap_or(0),
            Cbor(alert)
        ],
    )
}

/// Updates the open alerts to match `problems`, and queues their messages. `stores` are the stores that
/// were checked, in order.
fn reconcile(tx: &Tx<'_>, stores: &[StoreId], problems: &[Problem], now_ms: u64) -> Result<()> {
    debug_assert!(stores.is_sorted(), "the stores are searched by bisection");

    let mut unreported = BTreeMap::from_iter(problems.iter().map(|it| ((it.cause, it.store), it)));
    for mut alert in open_alerts(tx)? {
        let cause = alert.cause;
        let before = alert.remaining.len();

        let remaining = &mut alert.remaining;
        remaining.retain(|store| unreported.remove(&(cause, *store)).is_some());
        let is_day = matches!(cause, AlertCause::IncompleteDay { .. });
        if remaining.is_empty() || (is_day && now_ms > alert.raised_ms + DAY_ALERT_LIFETIME_MS) {
            alert.ended_ms = Some(now_ms);
        }

        // A store that was revoked has not recovered, so there is no good news to send.
        let is_checked = |store| stores.binary_search(store).is_ok();
        if alert.remaining.is_empty() && alert.stores.iter().all(is_checked) {
            let body = NoticeBody::Cleared {
                message: recovery_message(&alert),
                alert: alert.clone(),
            };
            outbox::announce(tx, &alert.region, &body, now_ms)?;
        }

        if alert.remaining.len() < before || alert.ended_ms.is_some() {
            save(tx, &alert)?;
        }
    }

    let mut groups: BTreeMap<_, Vec<&Problem>> = BTreeMap::new();
    for problem in unreported.into_values() {
        let key = (problem.cause, &problem.region);
        groups.entry(key).or_default().push(problem);
    }

    for mut group in groups.into_values() {
        let is_due = |it: &Problem, at_ms| it.due_ms.is_some_and(|due_ms| due_ms <= at_ms);
        if group.iter().any(|it| is_due(it, now_ms)) {
            // Stores lose a shared line a few seconds apart. Do not report the later ones separately.
            group.retain(|it| is_due(it, now_ms + SETTLE_MS));
            group.sort_by_key(|it| it.since.unix_ms);
            let id = tx.fetch_one("SELECT coalesce(max(id), 0) + 1 FROM alert", params![])?;
            let alert = new_alert(id, &group, now_ms);
            save(tx, &alert)?;
            outbox::announce(tx, &group[0].region, &NoticeBody::Raised { alert }, now_ms)?;
        }
    }
    Ok(())
}

/// Describes problems that share their cause and region. The oldest one comes first.
fn new_alert(id: u64, problems: &[&Problem], now_ms: u64) -> ChainAlert {
    let first = problems[0];
    debug_assert!(problems.iter().all(|it| it.cause == first.cause));
    debug_assert!(problems.iter().all(|it| it.region == first.region));

    let (subject, have) = match (problems.len(), first.region.as_str()) {
        (1, _) => (first.name.clone(), "has"),
        (count, "") => (format!("{count} stores"), "have"),
        (count, region) => (format!("{count} stores in {region}"), "have"),
    };

    let time = first.since.to_civil();
    let mut since = format!("{}:{:02}", time.hour(), time.minute());
    let now = LocalTime {
        unix_ms: now_ms,
        ..first.since
    };
    if now.business_day() != first.since.business_day() {
        since += &format!(" on {}", time.date());
    }

    let message = match first.cause {
        AlertCause::Silent => format!("{subject} {have} been offline since {since}."),
        AlertCause::IncompleteDay { day } => format!("{day} is still incomplete for {subject}."),
        AlertCause::Publication => {
            format!("{subject} {have} not applied a publication that was due at {since}.")
        }
        AlertCause::Clock => format!("{subject} {have} had a wrong clock since {since}."),
        AlertCause::Disk => format!("{subject} {have} had a full or failing disk since {since}."),
        AlertCause::Journal => {
            format!("{subject} {have} a forked journal or a quarantined entry.")
        }
        AlertCause::Customers => format!("{subject} {have} changed unusually many customers."),
        AlertCause::Repudiation => format!("{subject} {have} repudiated gift cards or points."),
    };

    let details = problems.iter().take(DETAILS_MAX);
    let stores = Vec::from_iter(problems.iter().map(|it| it.store));
    ChainAlert {
        id,
        cause: first.cause,
        region: first.region.clone(),
        message,
        details: Vec::from_iter(details.map(|it| format!("{}: {}", it.name, it.detail))),
        remaining: stores.clone(),
        stores,
        subject,
        raised_ms: now_ms,
        ended_ms: None,
    }
}

fn recovery_message(alert: &ChainAlert) -> String {
    let subject = &alert.subject;
    let (are, have) = match alert.stores.len() {
        1 => ("is", "has"),
        _ => ("are", "have"),
    };
    match alert.cause {
        AlertCause::Silent => format!("{subject} {are} no longer offline."),
        AlertCause::IncompleteDay { day } => format!("{day} is now complete for {subject}."),
        AlertCause::Publication => format!("{subject} {have} applied all publications."),
        AlertCause::Clock => format!("{subject} {are} no longer reporting a wrong clock."),
        AlertCause::Disk => format!("{subject} {are} no longer reporting a disk problem."),
        AlertCause::Journal => {
            format!("{subject} {have} had no new fork or quarantined entry for a day.")
        }
        AlertCause::Customers | AlertCause::Repudiation => {
            format!("{subject} {have} had no further incident for a day.")
        }
    }
}

impl HeadOffice {
    /// Raises and clears alerts, and queues their messages. It does nothing if any process has checked within
    /// [`ALERT_CHECK_INTERVAL`].
    pub async fn check_alerts(&self, now_ms: u64) -> Result<()> {
        let Some(mut check) = self.write(move |tx| take_turn(tx, now_ms)).await? else {
            return Ok(());
        };

        let stores = self.read(|tx| store_ids(tx, None, None, usize::MAX));
        let stores = stores.await?;
        let unapplied = self.read(crate::publishing::unapplied).await?;
        check.unapplied.extend(unapplied);
        let check = std::sync::Arc::new(check);

        let mut problems = Vec::new();
        for stores in stores.chunks(STORES_PER_READ) {
            let check = check.clone();
            let stores = stores.to_vec();
            let read = self.read(move |tx| {
                let found = stores.iter().map(|store| check.problems(tx, *store));
                found.collect::<Result<Vec<_>>>()
            });
            problems.extend(read.await?.into_iter().flatten());
        }

        self.write(move |tx| {
            // A slow check must not overwrite the result of a later one.
            let finish = "UPDATE alert_turn SET finished = $1 WHERE id = 1 AND finished < $1";
            if tx.execute(finish, params![check.number])? == 0 {
                return Ok(());
            }
            reconcile(tx, &stores, &problems, now_ms)
        })
        .await
    }

    /// Lists the alerts for `region`, or for all regions, newest first.
    pub async fn alerts(
        &self,
        region: Option<String>,
        include_ended: bool,
        after: Option<&str>,
        limit: Option<usize>,
    ) -> Result<Paged<ChainAlert>> {
        let before = parse_cursor(after)?.unwrap_or(u64::MAX);
        let ended_ms_max = if include_ended { u64::MAX } else { 0 };
        let limit = page_limit(limit);
        self.read(move |tx| {
            let rows: Vec<ChainAlert> = tx.decode(
                "SELECT alert FROM alert
                 WHERE id < $1 AND ended_ms <= $2 AND (CAST($3 AS TEXT) IS NULL OR region = $3)
                 ORDER BY id DESC LIMIT $4",
                params![before, ended_ms_max, region, limit + 1],
            )?;
            Ok(Paged::from_rows(rows, limit, |last| last.id))
        })
        .await
    }
}
