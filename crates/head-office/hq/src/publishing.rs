//! Publishes reference data to the chain, to regions and to single stores.
//!
//! Head office keeps the current fields of each scope (`state`), and a numbered list of the changes to them
//! (`log`). A store receives a field only from the most specific scope that sets it (`delivery`).

mod dated;
mod delivery;
mod drafts;
mod item_keys;
mod log;
mod patch;
mod preview;
mod rows;
mod state;
mod views;
mod withdrawal;

use std::collections::BTreeSet;

use catalog::Record;
use ledger::StoreId;
use money::Currency;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use delivery::PUBLICATIONS_LOST_MAX;
use delivery::StorePosition;
pub use drafts::{DraftPart, DraftState, PublicationDraft};
use log::{PublicationLock, first_after, latest_number};
pub use log::{PublicationPurpose, PublicationSummary};
use patch::{FieldPatch, PatchKey, Patches};
pub use preview::{PreviewFinding, PublicationPreview};
pub use rows::{RowResult, SubmittedKind, SubmittedRows};
pub use state::PublishScope;
use state::{Buckets, TargetStore, pack, unpack};
pub(crate) use views::stores_with_promotions;
pub use views::{ListedPublication, UpcomingPublication};
pub use withdrawal::WithdrawalOutcome;

use crate::customers::PublishedCustomers;
use crate::sql::{Tx, params};
use crate::{HeadOffice, HqError, Paged, Result};

/// The maximum number of records in one publication.
pub const PUBLICATION_RECORDS_MAX: usize = 250_000;
/// The maximum size of a promotion file or a settings file.
const FILE_BYTES_MAX: usize = 1024 * 1024;
const SCOPES_MAX: usize = 1000;
/// The maximum length of an author's or a region's name, and of an idempotency key.
const NAME_CHARS_MAX: usize = 100;
/// How long an idempotency key is remembered.
const IDEMPOTENCY_MS: u64 = 24 * 3_600_000;

/// How many numbers a restore skips. This is more than head office issues between two backups.
const RESTORE_NUMBERS_SKIPPED: u64 = 1_000_000;

/// A request to publish records, which take effect together.
#[derive(Clone, Debug)]
pub struct PublishRequest {
    /// The caller's name, for the audit log.
    pub actor: String,
    /// The name that stores show.
    pub author: String,
    pub scopes: Vec<PublishScope>,
    pub records: Vec<Record>,
    /// When to publish. Without an offset, this is a local time in the stores' time zone.
    pub starts_at: Option<String>,
    /// Whether to omit the records that the scopes already have with the same values.
    pub skips_unchanged: bool,
    /// Whether to only report what would change.
    pub dry_run: bool,
    /// A key that the caller chose, and a hash of its request. A repeated request returns the first outcome.
    pub idempotency: Option<(String, [u8; 32])>,
}

/// The effect of a request on one record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum RowOutcome {
    Created,
    Changed,
    Unchanged,
    /// The row is invalid, and was left out.
    Rejected,
}

/// The result of a [`PublishRequest`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PublishOutcome {
    /// The publication's number, or `None` if nothing was published. Customers get no number. Each `valid_from` has a publication of its
    /// own, and this is the last number.
    pub number: Option<u64>,
    pub starts_ms: Option<u64>,
    pub preview: PublicationPreview,
    /// The outcome of each record in the request.
    pub rows: Vec<RowOutcome>,
}

/// A store's progress through its publications.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PublicationProgress {
    /// The store's id, in hexadecimal.
    pub store: String,
    pub name: String,
    pub region: String,
    /// The latest publication for the store, or 0 if there is none.
    pub last: u64,
    /// The last publication that the store has applied, by its own report.
    pub applied: u64,
}

fn is_name(text: &str) -> bool {
    (1..=NAME_CHARS_MAX).contains(&text.chars().count()) && !text.contains(char::is_control)
}

impl PublishRequest {
    /// Creates a request that publishes to the whole chain immediately.
    pub fn new(author: &str, records: Vec<Record>) -> PublishRequest {
        PublishRequest {
            actor: author.to_owned(),
            author: author.to_owned(),
            scopes: vec![PublishScope::Chain],
            records,
            starts_at: None,
            skips_unchanged: false,
            dry_run: false,
            idempotency: None,
        }
    }

    fn problem(&self) -> Option<String> {
        let is_too_large = |record: &Record| match record {
            Record::Promotions(text) | Record::SettingsPatch(text) => text.len() > FILE_BYTES_MAX,
            Record::Row(row) => row.cells.values().map(String::len).sum::<usize>() > FILE_BYTES_MAX,
            _ => false,
        };
        let key = self.idempotency.as_ref().map(|(key, _)| key);
        let is_dated = |record: &Record| matches!(record, Record::Row(row) if !row.get(catalog::RowPatch::VALID_FROM).is_empty());
        Some(if self.records.is_empty() && !self.skips_unchanged {
            "there are no records".to_owned()
        } else if self.records.len() > PUBLICATION_RECORDS_MAX {
            format!("there are more than {PUBLICATION_RECORDS_MAX} records: split them")
        } else if self.records.iter().any(is_too_large) {
            format!("a record has more than {FILE_BYTES_MAX} bytes")
        } else if self.starts_at.is_some() && self.records.iter().any(is_dated) {
            "rows with valid_from cannot be scheduled as well: omit the start time".to_owned()
        } else if !is_name(&self.author) || key.is_some_and(|key| !is_name(key)) {
            format!("an author or an idempotency key must have 1 to {NAME_CHARS_MAX} characters")
        } else if !(1..=SCOPES_MAX).contains(&self.scopes.len()) {
            format!("name 1 to {SCOPES_MAX} scopes")
        } else if self.scopes.len() > 1 && self.scopes.contains(&PublishScope::Chain) {
            "the chain cannot be combined with other scopes".to_owned()
        } else {
            return None;
        })
    }

    /// Returns what this request would do, and the changes to publish.
    fn plan(&self, tx: &Tx<'_>, now_ms: u64) -> Result<(PublishOutcome, Patches)> {
        let stores = TargetStore::within(tx, &self.scopes)?;
        let starts_at = self.starts_at.as_deref();
        let starts_ms = starts_at.map(|text| parse_start(text, &stores, now_ms));
        let mut plan = preview::plan(tx, self)?;
        for store in &stores {
            plan.preview.stores.add(&store.name);
        }
        let outcome = PublishOutcome {
            number: None,
            starts_ms: starts_ms.transpose().map_err(HqError::BadPublication)?,
            preview: plan.preview,
            rows: plan.rows,
        };
        Ok((outcome, plan.changes))
    }

    /// Returns the outcome of an earlier request with the same idempotency key.
    fn earlier_outcome(&self, tx: &Tx<'_>, now_ms: u64) -> Result<Option<PublishOutcome>> {
        let Some((key, digest)) = &self.idempotency else {
            return Ok(None);
        };
        let expired = params![now_ms.saturating_sub(IDEMPOTENCY_MS)];
        tx.execute(
            "DELETE FROM publish_request WHERE received_ms < $1",
            expired,
        )?;
        let sql =
            "SELECT digest, outcome FROM publish_request WHERE actor = $1 AND request_key = $2";
        tx.query_opt(sql, params![self.actor, key], |row| {
            if row.get::<[u8; 32]>(0)? == *digest {
                return unpack(row.get(1)?);
            }
            let reason = "this idempotency key was used for a different request, so nothing was \
                          published: use a new key";
            Err(HqError::Conflict(reason.to_owned()))
        })
    }

    /// Returns the size that is compared with the approval limit. A promotion file exceeds every limit, because
    /// it can change every price.
    fn approval_size(&self) -> u64 {
        if self
            .records
            .iter()
            .any(|it| matches!(it, Record::Promotions(_)))
        {
            return u64::MAX;
        }
        self.records.len() as u64
    }

    /// Keeps operators from avoiding an approval by using the API. Programs are not limited.
    fn check_approval_limit(&self, tx: &Tx<'_>, size: u64) -> Result<()> {
        if self.actor.starts_with("user:")
            && let Some(limit) = drafts::approval_limit(tx)?
            && size > limit
        {
            return Err(HqError::Forbidden(format!(
                "a change to promotions or to more than {limit} records needs a second person's \
                 approval: make it in the back office"
            )));
        }
        Ok(())
    }

    fn commit(
        &self,
        tx: &Tx<'_>,
        customers: &PublishedCustomers,
        now_ms: u64,
    ) -> Result<PublishOutcome> {
        let mut lock = PublicationLock::acquire(tx)?;
        if let Some(outcome) = self.earlier_outcome(tx, now_ms)? {
            return Ok(outcome);
        }
        start_due(&mut lock, now_ms)?;
        let (mut outcome, mut changes) = self.plan(tx, now_ms)?;
        let stores = TargetStore::within(tx, &self.scopes)?;
        let announced = dated::split_off_future(&mut changes, &stores, now_ms)?;
        customers.publish(tx, self, &mut outcome, now_ms)?;
        if !changes.is_empty() {
            let purpose = match outcome.starts_ms {
                None => PublicationPurpose::Change,
                Some(starts_ms) => PublicationPurpose::Scheduled {
                    starts_ms,
                    started_as: None,
                },
            };
            let draft = PublicationSummary::draft(purpose, &self.author, &self.scopes, now_ms);
            let number = lock.append(draft, changes)?;
            let detail = format!("publication {number}");
            crate::audit::record(tx, &self.actor, "publish", &detail, now_ms)?;
            outcome.number = Some(number);
        }
        for (starts_ms, changes) in announced {
            let purpose = PublicationPurpose::Change;
            let draft = PublicationSummary::draft(purpose, &self.author, &self.scopes, now_ms);
            let number = lock.append(draft, changes)?;
            let sql = "INSERT INTO publication_schedule (number, starts_ms) VALUES ($1, $2)";
            tx.execute(sql, params![number, starts_ms])?;
            let detail = format!("publication {number}");
            crate::audit::record(tx, &self.actor, "publish", &detail, now_ms)?;
            outcome.number = Some(number);
        }
        if let Some((key, digest)) = &self.idempotency {
            tx.execute(
                "INSERT INTO publish_request (actor, request_key, digest, received_ms, outcome)
                 VALUES ($1, $2, $3, $4, $5)",
                params![self.actor, key, digest, now_ms, pack(&outcome)?],
            )?;
        }
        Ok(outcome)
    }
}

/// Parses a start time into Unix milliseconds. The error is a human-readable reason.
fn parse_start(text: &str, stores: &[TargetStore], now_ms: u64) -> Result<u64, String> {
    let time = text.parse::<jiff::Timestamp>().or_else(|_| {
        let local: jiff::civil::DateTime = text.parse().map_err(|_| {
            format!("'{text}' is not a start time: write one such as 2026-11-27T06:00")
        })?;
        let in_zone = |store: &TargetStore| Some(local.in_tz(&store.time_zone).ok()?.timestamp());
        match Vec::from_iter(BTreeSet::from_iter(stores.iter().map(in_zone)))[..] {
            [Some(time)] => Ok(time),
            _ => Err(format!(
                "the stores' time zones differ or are not known yet: publish to each region \
                 separately, or add an offset, as in {text}-05:00"
            )),
        }
    })?;
    let ms = u64::try_from(time.as_millisecond()).ok();
    ms.filter(|ms| *ms > now_ms)
        .ok_or_else(|| format!("the start time {text} has passed: omit it to publish now"))
}

/// Returns the patch that removes all promotions.
fn no_promotions() -> Result<(PatchKey, FieldPatch)> {
    FieldPatch::from_record(&Record::Promotions("schema = 1\n".to_owned()))
}

fn due_numbers(tx: &Tx<'_>, now_ms: u64) -> Result<Vec<u64>> {
    tx.fetch(
        "SELECT number FROM publication_schedule WHERE starts_ms <= $1 ORDER BY starts_ms, number",
        params![now_ms],
    )
}

/// Publishes the scheduled publications whose time has come. Each gets a new number, because stores have
/// passed its old one.
fn start_due(lock: &mut PublicationLock<'_>, now_ms: u64) -> Result<()> {
    let tx = lock.tx;
    for number in due_numbers(tx, now_ms)? {
        let sql = "SELECT starts_ms FROM publication_schedule WHERE number = $1";
        let due_ms = tx.fetch_one(sql, params![number])?;
        tx.execute(
            "DELETE FROM publication_schedule WHERE number = $1",
            params![number],
        )?;
        let mut scheduled = PublicationSummary::load(tx, number)?;
        if scheduled.purpose == PublicationPurpose::Change {
            dated::start(lock, &scheduled, due_ms)?;
            continue;
        }
        let changes = scheduled.changes(tx)?;
        if let PublicationPurpose::Scheduled {
            starts_ms,
            started_as,
        } = &mut scheduled.purpose
        {
            let author = &scheduled.author;
            let scopes = &scheduled.scopes;
            let purpose = PublicationPurpose::Change;
            let draft = PublicationSummary::draft(purpose, author, scopes, *starts_ms);
            *started_as = Some(lock.append(draft, changes)?);
        }
        scheduled.update(tx)?;
    }
    Ok(())
}

/// Prepares a restored backup for publishing, and returns the scheduled publications that this cancels.
///
/// Stores may have applied numbers that the backup lacks, so those are skipped. A schedule that is already
/// due has started, and may have been withdrawn or superseded since, so it must not start again.
pub(crate) fn resume_after_restore(tx: &Tx<'_>, now_ms: u64) -> Result<Vec<u64>> {
    let mut lock = PublicationLock::acquire(tx)?;
    lock.issued += RESTORE_NUMBERS_SKIPPED;
    lock.reserve(lock.issued)?;
    let due = due_numbers(tx, now_ms)?;
    for number in &due {
        let summary = PublicationSummary::load(tx, *number)?;
        if summary.purpose == PublicationPurpose::Change {
            dated::retire(&lock, &summary)?;
            tx.execute(
                "DELETE FROM publication_schedule WHERE number = $1",
                params![*number],
            )?;
        } else {
            withdrawal::withdraw(&mut lock, *number, "restore", now_ms)?;
        }
    }
    Ok(due)
}

/// Returns the stores that have a publication to apply, each with the time since which it has been waiting.
pub(crate) fn unapplied(tx: &Tx<'_>) -> Result<Vec<(StoreId, u64)>> {
    let mut waiting = Vec::new();
    for store in TargetStore::all(tx)? {
        let next = first_after(tx, &store, StorePosition::load(tx, store.store)?.applied)?;
        waiting.extend(next.map(|(_, since_ms)| (store.store, since_ms.max(store.enrolled_ms))));
    }
    Ok(waiting)
}

impl HeadOffice {
    /// Publishes, schedules or previews records.
    pub async fn publish(
        &self,
        mut request: PublishRequest,
        now_ms: u64,
    ) -> Result<PublishOutcome> {
        request.scopes.sort();
        request.scopes.dedup();
        // A value that is unchanged now may have changed by the start time.
        request.skips_unchanged &= request.starts_at.is_none();
        if let Some(problem) = request.problem() {
            return Err(HqError::BadPublication(problem));
        }
        let size = request.approval_size();
        let customers = PublishedCustomers::take(&mut request)?;
        if request.dry_run {
            self.read(move |tx| {
                let (mut outcome, _) = request.plan(tx, now_ms)?;
                customers.publish(tx, &request, &mut outcome, now_ms)?;
                Ok(outcome)
            })
            .await
        } else {
            self.write(move |tx| {
                request.check_approval_limit(tx, size)?;
                request.commit(tx, &customers, now_ms)
            })
            .await
        }
    }

    /// Publishes the scheduled publications whose time has come. Every process calls this periodically.
    pub async fn start_due_publications(&self, now_ms: u64) -> Result<()> {
        if self
            .read(move |tx| due_numbers(tx, now_ms))
            .await?
            .is_empty()
        {
            return Ok(());
        }
        self.write(move |tx| start_due(&mut PublicationLock::acquire(tx)?, now_ms))
            .await
    }

    /// Moves a store to a region, or to none if `region` is empty. Returns the number of the publication that
    /// gives the store the new region's values, if one is needed.
    pub async fn set_region(
        &self,
        store: StoreId,
        region: &str,
        actor: &str,
        now_ms: u64,
    ) -> Result<Option<u64>> {
        if !region.is_empty() && !is_name(region) {
            let reason =
                format!("a region's name has at most {NAME_CHARS_MAX} printable characters");
            return Err(HqError::Invalid(reason));
        }
        let region = region.to_owned();
        let actor = actor.to_owned();
        self.write(move |tx| {
            let mut lock = PublicationLock::acquire(tx)?;
            let old = TargetStore::load(tx, store)?.region;
            if old == region {
                return Ok(None);
            }
            tx.execute(
                "UPDATE store SET region = $2 WHERE store = $1",
                params![store, region],
            )?;
            let detail = format!("store {store} from '{old}' to '{region}'");
            crate::audit::record(tx, &actor, "set-region", &detail, now_ms)?;
            let regions = [old, region.clone()].map(PublishScope::Region);
            let affected = Buckets::all().combine(tx, &regions)?;
            if affected.is_empty() {
                return Ok(None);
            }
            let purpose = PublicationPurpose::CatchUp;
            let scopes = [PublishScope::Store(store)];
            let draft = PublicationSummary::draft(purpose, &actor, &scopes, now_ms);
            lock.append(draft, affected).map(Some)
        })
        .await
    }

    /// Returns the currency of the stores in `scopes`, or `None` unless they have exactly one.
    pub async fn currency_of(&self, scopes: Vec<PublishScope>) -> Result<Option<Currency>> {
        let stores = self
            .read(move |tx| TargetStore::within(tx, &scopes))
            .await?;
        let codes = stores.iter().map(|store| store.currency.as_str());
        let codes = BTreeSet::from_iter(codes.filter(|code| !code.is_empty()));
        if codes.len() != 1 {
            return Ok(None);
        }
        Ok(codes.first().and_then(|code| code.parse().ok()))
    }

    pub async fn publication(&self, number: u64) -> Result<PublicationSummary> {
        self.read(move |tx| PublicationSummary::load(tx, number))
            .await
    }

    /// Returns a page of the publications after number `after`, oldest first. With a `region`, the page omits
    /// those that concern none of its stores, and other regions' scopes.
    pub async fn publications(
        &self,
        region: Option<String>,
        after: u64,
        limit: usize,
    ) -> Result<Paged<PublicationSummary>> {
        self.read(move |tx| {
            let rows = tx.query(
                "SELECT summary FROM publication WHERE number > $1 ORDER BY number LIMIT $2",
                params![after, limit + 1],
                |row| row.cbor::<PublicationSummary>(0),
            )?;
            let mut page = Paged::from_rows(rows, limit, |last| last.number.to_string());
            if let Some(region) = &region {
                let stores = TargetStore::all(tx)?;
                let own = stores.iter().filter(|store| store.region == *region);
                let visible = BTreeSet::from_iter(own.flat_map(TargetStore::scopes));
                page.items.retain_mut(|one| {
                    one.scopes.retain(|scope| visible.contains(scope));
                    !one.scopes.is_empty()
                });
            }
            Ok(page)
        })
        .await
    }

    /// Returns a page of the stores' progress, in the order of their ids.
    pub async fn publication_progress(
        &self,
        region: Option<String>,
        after: Option<StoreId>,
        limit: usize,
    ) -> Result<Paged<PublicationProgress>> {
        self.read(move |tx| {
            let stores = TargetStore::all(tx)?.into_iter().filter(|store| {
                Some(store.store) > after && region.as_ref().is_none_or(|it| *it == store.region)
            });
            let rows = stores.take(limit + 1).map(|store| {
                Ok(PublicationProgress {
                    last: latest_number(tx, &store)?,
                    applied: StorePosition::load(tx, store.store)?.applied,
                    store: store.store.to_string(),
                    name: store.name,
                    region: store.region,
                })
            });
            let rows = rows.collect::<Result<_>>()?;
            Ok(Paged::from_rows(rows, limit, |last| last.store.clone()))
        })
        .await
    }
}
