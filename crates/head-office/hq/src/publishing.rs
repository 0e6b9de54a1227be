//! Publishes reference data to the chain, to regions and to single stores.
//!
//! A request is decided by the shared rules and becomes writes to its scopes' layers (`plan`). Head office keeps
//! the writes that stand (`slots`) and a numbered list of publications (`log`), which stores receive at once
//! (`delivery`). Each store chooses among the layers and starts scheduled writes itself. Head office repeats that
//! choice to show a scope's records (`state`) and the stores that differ (`effects`).

pub(crate) mod adoption;
mod delivery;
mod drafts;
mod effects;
mod files;
mod identities;
mod log;
mod moving;
mod opening;
mod overrides;
mod pilots;
mod plan;
mod records;
mod rows;
mod scopes;
mod sent_taxes;
mod slots;
mod state;
mod unreached;
mod vat;
mod views;
mod withdrawal;

use std::collections::BTreeSet;

use admin::{Access, Actor, AdminCommand, AdminRequest, Permit};
use catalog::{FilePart, ImportKind, LayerWrite, Record, RecordWrite};
use itertools::Itertools;
use ledger::StoreId;
use money::Currency;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::access::{authorize, require_access};
use crate::customers::PublishedCustomers;
use crate::sql::{Tx, params};
use crate::{HeadOffice, HqError, Paged, Result, bail};
use delivery::StorePosition;
use log::{PublicationLock, first_after, latest_number};
use plan::PublishPlan;
use scopes::{pack, unpack};

pub use delivery::PUBLICATIONS_LOST_MAX;
pub use drafts::{DraftState, PublicationDraft};
pub use effects::{EffectStage, KeptValue, StoreEffect};
pub use log::{PublicationPurpose, PublicationSummary};
pub use plan::{PreviewFinding, PublicationPreview, PublishedChange};
pub(crate) use records::{indexable, indexable_key};
pub use rows::{RowResult, SubmittedKind, SubmittedRows};
pub use scopes::{PublishScope, ScopeStore};
pub(crate) use slots::OwnWrite;
pub(crate) use state::latest_settings;
pub use views::{ListedPublication, RecordsUpdate, RecordsVersion, UpcomingRecord};
pub use withdrawal::WithdrawalOutcome;

/// The maximum number of records in one publication. Each counts once for every scope.
pub const PUBLICATION_RECORDS_MAX: usize = 250_000;
/// The maximum size of a promotion file or a settings file.
const FILE_BYTES_MAX: usize = 1024 * 1024;
const SCOPES_MAX: usize = 1000;
/// The maximum length of a region's name, and of an idempotency key.
const NAME_CHARS_MAX: usize = 100;
/// How long an idempotency key is remembered.
const IDEMPOTENCY_MS: u64 = 24 * 3_600_000;

/// How many numbers a restore skips. This is more than head office issues between two backups.
const RESTORE_NUMBERS_SKIPPED: u64 = 1_000_000;

/// A request to publish records, which take effect together.
#[derive(Clone, Debug)]
pub struct PublishRequest {
    pub actor: Actor,
    pub scopes: Vec<PublishScope>,
    pub change: AdminRequest,
    /// Files to publish together with `change`.
    pub files: Vec<FilePart>,
    /// Whether the request comes from a page. It then waits for approval if it needs any.
    pub is_form: bool,
    /// Whether to omit the records that the scopes already have with the same values.
    pub skips_unchanged: bool,
    /// Whether to only report what would change.
    pub dry_run: bool,
    /// A key that the caller chose, and a hash of its request. A repeated request returns the first outcome.
    pub idempotency: Option<(String, [u8; 32])>,
}

/// The effect of a request on one record.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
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
    /// The publication's number, or `None` if nothing was published. Customers get no number.
    pub number: Option<u64>,
    /// The id of the draft, if the request waits for approval.
    pub draft: Option<String>,
    /// The time at which a scheduled publication starts in the first of its stores.
    pub starts_ms: Option<u64>,
    /// The stores that keep other values.
    pub differing: PreviewFinding,
    pub preview: PublicationPreview,
    /// The outcome of each of the request's [`FilePart`]s.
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
    /// Creates a confirmed request with every permit, which publishes to the whole chain immediately.
    pub fn new(author: &str, records: Vec<Record>) -> PublishRequest {
        let writes = records.into_iter().map(RecordWrite::from).collect();
        PublishRequest {
            actor: Actor::unrestricted(author),
            scopes: vec![PublishScope::Chain],
            change: AdminRequest::new(AdminCommand::Import(writes)).confirmed(),
            files: Vec::new(),
            is_form: false,
            skips_unchanged: false,
            dry_run: false,
            idempotency: None,
        }
    }

    /// Like [`Self::new`], for files.
    pub fn of_files(author: &str, files: Vec<FilePart>) -> PublishRequest {
        PublishRequest {
            files,
            ..PublishRequest::new(author, Vec::new())
        }
    }

    /// Returns whether the request has a person's files. Those are mostly edited exports, whereas a program states
    /// everything that a scope is to have.
    fn has_persons_files(&self) -> bool {
        !self.files.is_empty() && !self.skips_unchanged
    }

    fn problem(&self) -> Option<String> {
        let count = self.files.len()
            + match &self.change.command {
                AdminCommand::Import(writes) => writes.len(),
                AdminCommand::SaveRecords(records) => records.len(),
                _ => 1,
            };
        let is_gift_card =
            |it: &FilePart| matches!(it, FilePart::Row(row) if row.kind == ImportKind::GiftCards);
        let is_dated = |it: &FilePart| matches!(it, FilePart::Row(row) if !row.get(catalog::RowPatch::VALID_FROM).is_empty());
        let is_too_large = |part: &FilePart| match part {
            FilePart::Promotions(text) | FilePart::Settings(text) => text.len() > FILE_BYTES_MAX,
            FilePart::Row(row) => {
                row.cells.values().map(String::len).sum::<usize>() > FILE_BYTES_MAX
            }
        };
        let key = self.idempotency.as_ref().map(|(key, _)| key);

        Some(if count == 0 && !self.skips_unchanged && !self.is_form {
            "there are no records".to_owned()
        } else if count * self.scopes.len() > PUBLICATION_RECORDS_MAX {
            format!("there are more than {PUBLICATION_RECORDS_MAX} records: split them")
        } else if self.files.iter().any(is_gift_card) {
            "gift cards are imported in one store, not published".to_owned()
        } else if self.files.iter().any(is_too_large) {
            format!("a record has more than {FILE_BYTES_MAX} bytes")
        } else if self.change.starts.is_some() && self.files.iter().any(is_dated) {
            "rows with valid_from cannot be scheduled as well: omit the start time".to_owned()
        } else if key.is_some_and(|key| !is_name(key)) {
            format!("an idempotency key must have 1 to {NAME_CHARS_MAX} characters")
        } else if !(1..=SCOPES_MAX).contains(&self.scopes.len()) {
            format!("name 1 to {SCOPES_MAX} scopes")
        } else if self.scopes.len() > 1 && self.scopes.contains(&PublishScope::Chain) {
            "the chain cannot be combined with other scopes".to_owned()
        } else {
            return None;
        })
    }

    /// Decides the request. `stamp` has the number and the time that its publication would get.
    fn plan(
        &self,
        tx: &Tx<'_>,
        customers: &PublishedCustomers,
        mut stamp: LayerWrite,
    ) -> Result<(PublishPlan, PublishOutcome)> {
        for scope in &self.scopes {
            authorize(tx, &self.actor, Permit::Edit, scope)?;
        }
        let stores = ScopeStore::within(tx, &self.scopes)?;

        stamp.starts.clone_from(&self.change.starts);
        let mut plan = PublishPlan::new(tx, self, &stamp)?;
        for store in &stores {
            plan.preview.stores.add(&store.name);
        }

        plan.questions.extend(customers.review(tx, &self.actor)?);
        plan.questions.extend(customers.review_renamed(tx, self)?);

        let has_passed = |store: &&ScopeStore| stamp.in_zone(&store.time_zone).ms <= stamp.at_ms;
        if stamp.starts.is_some()
            && let Some(store) = stores.iter().find(has_passed)
        {
            plan.questions
                .push(admin::Question::start_passed(&store.name));
        }
        if !(plan.questions.is_empty() || self.change.is_confirmed || self.dry_run) {
            return Err(HqError::Question(plan.questions));
        }
        let questions = plan
            .questions
            .iter()
            .map(|it| it.localize(catalog::Language::English));
        plan.preview.questions = questions.collect();

        let starts = stores.iter().map(|it| stamp.in_zone(&it.time_zone).ms);
        let outcome = PublishOutcome {
            number: None,
            draft: None,
            starts_ms: starts.filter(|ms| *ms > stamp.at_ms).min(),
            differing: PreviewFinding::default(),
            preview: std::mem::take(&mut plan.preview),
            rows: std::mem::take(&mut plan.rows),
        };
        Ok((plan, outcome))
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
        match tx.fetch_opt::<([u8; 32], _)>(sql, params![self.actor.name, key])? {
            None => Ok(None),
            Some((earlier, outcome)) if earlier == *digest => unpack(outcome).map(Some),
            Some(_) => bail!(
                Conflict,
                "this idempotency key was used for a different request, so nothing was \
                          published: use a new key"
            ),
        }
    }

    /// Publishes a plan, unless it changes nothing.
    fn commit(
        &self,
        lock: &mut PublicationLock<'_>,
        mut plan: PublishPlan,
        approver: Option<&Actor>,
        outcome: &mut PublishOutcome,
        now_ms: u64,
    ) -> Result<()> {
        if plan.writes.is_empty() {
            return Ok(());
        }

        let tx = lock.tx;
        let author = &self.actor.name;
        let summary = PublicationSummary {
            records: plan.record_count(),
            starts_at: self.change.starts.clone(),
            approver: approver.map(|it| it.name.clone()),
            permits: plan.permits.clone(),
            ..lock.summary(
                PublicationPurpose::Change,
                author,
                self.scopes.clone(),
                now_ms,
            )
        };
        let number = summary.number;
        let writes = plan.save(tx, number)?;
        lock.append(&summary, &writes, &plan.changes)?;
        outcome.number = Some(number);

        let keys = effects::changed_keys(&summary, writes);
        for effect in effects::Recipients::load(tx, now_ms)?.effects(tx, &summary, &keys, now_ms)? {
            if !effect.differences.is_empty() {
                outcome.differing.add(&effect.name);
            }
        }
        tx.audit(author, "publish", &format!("publication {number}"), now_ms)
    }

    fn submit(
        &self,
        tx: &Tx<'_>,
        customers: &PublishedCustomers,
        now_ms: u64,
    ) -> Result<PublishOutcome> {
        let mut lock = PublicationLock::acquire(tx)?;
        if let Some(outcome) = self.earlier_outcome(tx, now_ms)? {
            return Ok(outcome);
        }

        let (plan, mut outcome) = self.plan(tx, customers, lock.stamp(now_ms))?;
        outcome.draft = drafts::hold(tx, self, &plan, customers.count(), now_ms)?;
        if outcome.draft.is_none() {
            customers.publish(tx, self, &mut outcome, now_ms)?;
            self.commit(&mut lock, plan, None, &mut outcome, now_ms)?;
        }

        if let Some((key, digest)) = &self.idempotency {
            tx.execute(
                "INSERT INTO publish_request (actor, request_key, digest, received_ms, outcome)
                 VALUES ($1, $2, $3, $4, $5)",
                params![self.actor.name, key, digest, now_ms, pack(&outcome)?],
            )?;
        }
        Ok(outcome)
    }
}

/// Checks that stores can read a start time. They would take any other text to mean now.
fn check_start(text: &str) -> Result<()> {
    let write = LayerWrite {
        starts: Some(text.to_owned()),
        ..LayerWrite::default()
    };
    if text.len() > NAME_CHARS_MAX || write.in_zone("UTC").ms == 0 {
        bail!(
            BadPublication,
            "'{text:.40}' is not a start time: write one such as 2026-11-27T06:00"
        );
    }
    Ok(())
}

/// Prepares a restored backup for publishing. Stores may have applied numbers that it lacks, so those are skipped.
pub(crate) fn resume_after_restore(tx: &Tx<'_>) -> Result<()> {
    let mut lock = PublicationLock::acquire(tx)?;
    lock.issued += RESTORE_NUMBERS_SKIPPED;
    lock.reserve(lock.issued)
}

/// Returns the stores that have a publication to apply, each with the time since which it has been waiting.
pub(crate) fn unapplied(tx: &Tx<'_>) -> Result<Vec<(StoreId, u64)>> {
    let mut waiting = Vec::new();
    for store in ScopeStore::all(tx)? {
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
        if let Some(start) = &request.change.starts {
            check_start(start)?;
        }
        if let Some(problem) = request.problem() {
            return Err(HqError::BadPublication(problem));
        }

        let customers = PublishedCustomers::take(&mut request)?;
        if request.dry_run {
            self.read(move |tx| {
                let stamp = LayerWrite {
                    at_ms: now_ms,
                    ..LayerWrite::default()
                };
                let (_, mut outcome) = request.plan(tx, &customers, stamp)?;
                customers.publish(tx, &request, &mut outcome, now_ms)?;
                Ok(outcome)
            })
            .await
        } else {
            self.write(move |tx| request.submit(tx, &customers, now_ms))
                .await
        }
    }

    /// Moves a store to a region, or to none if `region` is empty. Returns the number of the publication that
    /// gives the store the new region's values, if one is needed.
    pub async fn set_region(
        &self,
        store: StoreId,
        region: &str,
        actor: &Actor,
        now_ms: u64,
    ) -> Result<Option<u64>> {
        if !region.is_empty() && !is_name(region) {
            bail!(
                Invalid,
                "a region's name has at most {NAME_CHARS_MAX} printable characters"
            );
        }
        let region = region.to_owned();
        let actor = actor.clone();
        self.write(move |tx| {
            require_access(&actor, Access::REGIONS)?;
            let mut lock = PublicationLock::acquire(tx)?;
            let old = ScopeStore::load(tx, store)?.region;
            if old == region {
                return Ok(None);
            }

            for (name, sign) in [(&old, -1), (&region, 1)] {
                let scope = reports::ReportScope::Region(name.clone());
                tx.reports(|db| reports::add_to_sums(db, store, &scope, sign))?;
            }
            let update = "UPDATE store SET region = $2 WHERE store = $1";
            tx.changing_stock(store, None, || tx.execute(update, params![store, region]))?;
            tx.signal(store, wire::HqTopic::Publications)?;
            let detail = format!("store {store} from '{old}' to '{region}'");
            tx.audit(&actor.name, "set-region", &detail, now_ms)?;

            // The store no longer receives the old region's publications. It may have missed withdrawals there,
            // and the end of its own pilots.
            let [old, new] = [old, region.clone()].map(PublishScope::Region);
            let void = tx.decode(
                "SELECT body FROM published_write WHERE scope IN ($1, $2, $3)
                 ORDER BY number, place",
                params![old, new, PublishScope::Store(store)],
            )?;
            lock.catch_up(&ScopeStore::load(tx, store)?, void, &actor.name, now_ms)
        })
        .await
    }

    /// Returns the currency of the stores in `scopes`, or `None` unless they have exactly one.
    pub async fn currency_of(&self, scopes: Vec<PublishScope>) -> Result<Option<Currency>> {
        let stores = self.read(move |tx| ScopeStore::within(tx, &scopes)).await?;
        let codes = stores.iter().map(|store| store.currency.as_str());
        let code = codes.filter(|code| !code.is_empty()).all_equal_value();
        Ok(code.ok().and_then(|code| code.parse().ok()))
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
            let rows = tx.decode::<PublicationSummary>(
                "SELECT summary FROM publication WHERE number > $1 ORDER BY number LIMIT $2",
                params![after, limit + 1],
            )?;
            let mut page = Paged::from_rows(rows, limit, |last| last.number);
            if let Some(region) = &region {
                let stores = ScopeStore::all(tx)?;
                let own = stores.iter().filter(|store| store.region == *region);
                let visible = BTreeSet::from_iter(own.flat_map(ScopeStore::scopes));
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
            let stores = ScopeStore::all(tx)?.into_iter().filter(|store| {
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
