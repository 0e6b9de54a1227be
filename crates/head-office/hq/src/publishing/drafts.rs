//! Changes that are submitted in the back office.
//!
//! A draft is published at once, unless it exceeds the approval limit. Then it waits until someone other than
//! its author approves it. A draft also keeps the values that it replaces, so that withdrawing it can restore
//! those that head office had never published.

use catalog::Record;
use serde::{Deserialize, Serialize};

use super::log::{PublicationLock, PublicationPurpose, PublicationSummary};
use super::patch::{FieldPatch, Patches, RecordSection};
use super::state::{Buckets, lineage, pack, unpack};
use super::{PublicationPreview, PublishRequest, PublishScope, WithdrawalOutcome, withdrawal};
use crate::customers::PublishedCustomers;
use crate::sql::{Cbor, Tx, params};
use crate::{HeadOffice, HqError, Result, audit};

/// The maximum number of drafts that wait for approval.
const WAITING_MAX: usize = 200;

/// The records that a draft publishes to one scope.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct DraftPart {
    pub scope: PublishScope,
    pub records: Vec<Record>,
    /// The previous values, as far as they are known.
    pub replaced: Vec<Record>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DraftState {
    Waiting,
    /// `numbers` has the publication of each part.
    Published {
        numbers: Vec<u64>,
        approver: Option<String>,
    },
    Declined {
        by: String,
    },
}

/// A draft, without its records.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PublicationDraft {
    /// Chosen by the caller. Submitting an id again returns the first draft.
    pub id: String,
    /// The author's name in the audit log.
    pub actor: String,
    pub author: String,
    /// The scope that contains all parts.
    pub scope: PublishScope,
    /// The names of the first few records.
    pub title: String,
    pub records: u64,
    /// See [`PublishRequest::starts_at`].
    pub starts_at: Option<String>,
    pub submitted_ms: u64,
    pub preview: PublicationPreview,
    pub state: DraftState,
}

pub(super) fn approval_limit(tx: &Tx<'_>) -> Result<Option<u64>> {
    tx.fetch_opt("SELECT records FROM approval_limit", params![])
}

fn waiting(tx: &Tx<'_>) -> Result<Vec<PublicationDraft>> {
    let sql = "SELECT summary FROM draft WHERE number = 0 AND is_waiting = 1";
    tx.query(sql, params![], |row| row.cbor(0))
}

fn find(tx: &Tx<'_>, id: &str) -> Result<Option<PublicationDraft>> {
    let sql = "SELECT summary FROM draft WHERE id = $1";
    tx.query_opt(sql, params![id], |row| row.cbor(0))
}

fn parts(tx: &Tx<'_>, id: &str) -> Result<Vec<DraftPart>> {
    let sql = "SELECT parts FROM draft WHERE id = $1";
    tx.query_one(sql, params![id], |row| unpack(row.get(0)?))
}

impl PublicationDraft {
    /// Returns the publications that the draft became. The last one is for the draft's own scope.
    pub fn numbers(&self) -> &[u64] {
        match &self.state {
            DraftState::Published { numbers, .. } => numbers,
            DraftState::Waiting | DraftState::Declined { .. } => &[],
        }
    }

    /// Returns the draft that a publication is part of. A draft's numbers are consecutive.
    pub(super) fn of(tx: &Tx<'_>, number: u64) -> Result<Option<PublicationDraft>> {
        let sql = "SELECT summary FROM draft WHERE number >= $1 ORDER BY number LIMIT 1";
        let next = tx.fetch_opt::<Cbor<Self>>(sql, params![number])?;
        Ok(next
            .map(|it| it.0)
            .filter(|it| it.numbers().contains(&number)))
    }

    fn request(&self, part: &DraftPart) -> Result<PublishRequest> {
        let request = PublishRequest {
            actor: self.actor.clone(),
            scopes: vec![part.scope.clone()],
            starts_at: self.starts_at.clone(),
            ..PublishRequest::new(&self.author, part.records.clone())
        };
        let problem = request.problem().map(HqError::BadPublication);
        problem.map_or(Ok(request), Err)
    }

    fn publish(&mut self, tx: &Tx<'_>, approver: Option<&str>, now_ms: u64) -> Result<()> {
        let mut numbers = Vec::new();
        for part in parts(tx, &self.id)? {
            // The store may have left the author's region while the draft was waiting.
            if !lineage(tx, &part.scope)?.contains(&self.scope) {
                let reason = "a store has changed its region: make the change again";
                return Err(HqError::Conflict(reason.to_owned()));
            }
            let mut request = self.request(&part)?;
            let customers = PublishedCustomers::take(&mut request)?;
            numbers.extend(request.commit(tx, &customers, now_ms)?.number);
        }
        let approver = approver.map(str::to_owned);
        self.finish(tx, DraftState::Published { numbers, approver })
    }

    fn finish(&mut self, tx: &Tx<'_>, state: DraftState) -> Result<()> {
        self.state = state;
        let number = self.numbers().last().copied().unwrap_or(0);
        let sql = "UPDATE draft SET is_waiting = 0, number = $2, summary = $3 WHERE id = $1";
        tx.execute(sql, params![self.id, number, Cbor(&*self)])
            .map(drop)
    }
}

/// Withdraws a publication, and restores the values that its draft replaced. Withdrawing the last
/// publication of a draft also withdraws its other parts.
pub(super) fn withdraw(
    lock: &mut PublicationLock<'_>,
    number: u64,
    actor: &str,
    now_ms: u64,
) -> Result<WithdrawalOutcome> {
    let Some(draft) = PublicationDraft::of(lock.tx, number)? else {
        return withdrawal::withdraw(lock, number, actor, now_ms);
    };
    let is_whole = draft.numbers().last() == Some(&number);
    let mut outcome = WithdrawalOutcome::default();
    for (own, part) in draft.numbers().iter().zip(parts(lock.tx, &draft.id)?).rev() {
        if *own == number {
            outcome = withdraw_part(lock, *own, &part, actor, now_ms)?;
        } else if is_whole && !PublicationSummary::load(lock.tx, *own)?.is_withdrawn {
            withdraw_part(lock, *own, &part, actor, now_ms)?;
        }
    }
    Ok(outcome)
}

fn withdraw_part(
    lock: &mut PublicationLock<'_>,
    number: u64,
    part: &DraftPart,
    actor: &str,
    now_ms: u64,
) -> Result<WithdrawalOutcome> {
    let tx = lock.tx;
    let mut outcome = withdrawal::withdraw(lock, number, actor, now_ms)?;
    let (withdrawal, scopes) = match (outcome.number, lineage(tx, &part.scope)) {
        (None, _) | (_, Err(HqError::UnknownStore(_))) => return Ok(outcome),
        (Some(withdrawal), scopes) => (withdrawal, scopes?),
    };
    let reverted = PublicationSummary::load(tx, withdrawal)?.changes(tx)?;
    let current = Buckets::of(&reverted).combine(tx, &scopes)?;
    let mut restored = Patches::new();
    for record in &part.replaced {
        let (key, old) = FieldPatch::from_record(record)?;
        let now = current.get(&key);
        let is_lost = |field: &str| match key.0 {
            RecordSection::Promotions => !old.agrees_with(now, field),
            _ => now.is_none_or(|now| !now.fields.contains_key(field)),
        };
        if reverted.contains_key(&key) {
            restored.extend(old.select(is_lost).map(|lost| (key, lost)));
        }
    }
    if !restored.is_empty() {
        outcome.kept.count = outcome.kept.count.saturating_sub(restored.len() as u64);
        let is_restored = |id: &str| restored.keys().any(|key| key.1 == id);
        outcome.kept.examples.retain(|id| !is_restored(id));
        let purpose = PublicationPurpose::Restoration { of: number };
        let scopes = std::slice::from_ref(&part.scope);
        let summary = PublicationSummary::draft(purpose, actor, scopes, now_ms);
        outcome.number = Some(lock.append(summary, restored)?);
    }
    Ok(outcome)
}

impl HeadOffice {
    /// Stores a draft, and publishes it unless it needs approval. The part for the draft's scope comes last.
    pub async fn submit_draft(
        &self,
        draft: PublicationDraft,
        parts: Vec<DraftPart>,
    ) -> Result<PublicationDraft> {
        let packed = pack(&parts)?;
        let main = parts
            .last()
            .ok_or(HqError::BadPublication("there are no records".into()))?;
        let request = draft.request(main)?;
        // The old prices may be a store's own, which the request's preview does not know.
        let large_changes = super::preview::large_changes(&main.records, &main.replaced)?;
        self.write(move |tx| {
            let now_ms = draft.submitted_ms;
            let mut draft = draft.clone();
            PublicationLock::acquire(tx)?;
            if let Some(earlier) = find(tx, &draft.id)? {
                return Ok(earlier);
            }
            draft.records = request.records.len() as u64;
            draft.preview = request.plan(tx, now_ms)?.0.preview;
            draft.preview.large_price_changes = large_changes.clone();
            tx.execute(
                "INSERT INTO draft (id, is_waiting, number, summary, parts) VALUES ($1, 1, 0, $2, $3)",
                params![draft.id, Cbor(&draft), packed],
            )?;
            if approval_limit(tx)?.is_none_or(|limit| request.approval_size() <= limit) {
                draft.publish(tx, None, now_ms)?;
            } else if waiting(tx)?.len() > WAITING_MAX {
                let reason = format!("{WAITING_MAX} changes are waiting: approve or decline them first");
                return Err(HqError::Conflict(reason));
            } else {
                audit::record(tx, &draft.actor, "draft.submit", &draft.id, now_ms)?;
            }
            Ok(draft)
        })
        .await
    }

    /// Approves or declines a draft. A draft that is no longer waiting is returned unchanged.
    pub async fn decide_draft(
        &self,
        id: String,
        actor: String,
        is_approved: bool,
        now_ms: u64,
    ) -> Result<PublicationDraft> {
        self.write(move |tx| {
            PublicationLock::acquire(tx)?;
            let unknown = || HqError::NotFound("there is no such draft".to_owned());
            let mut draft = find(tx, &id)?.ok_or_else(unknown)?;
            if draft.state != DraftState::Waiting {
                return Ok(draft);
            }
            if !is_approved {
                draft.finish(tx, DraftState::Declined { by: actor.clone() })?;
                audit::record(tx, &actor, "draft.decline", &id, now_ms)?;
            } else if actor == draft.actor {
                let reason = "someone other than its author must approve a change";
                return Err(HqError::Forbidden(reason.to_owned()));
            } else {
                draft.publish(tx, Some(&actor), now_ms)?;
                audit::record(tx, &actor, "draft.approve", &id, now_ms)?;
            }
            Ok(draft)
        })
        .await
    }

    pub async fn draft(&self, id: String) -> Result<Option<PublicationDraft>> {
        self.read(move |tx| find(tx, &id)).await
    }

    pub async fn draft_parts(&self, id: String) -> Result<Vec<DraftPart>> {
        self.read(move |tx| parts(tx, &id)).await
    }

    /// Returns the drafts that wait for approval, oldest first.
    pub async fn waiting_drafts(&self) -> Result<Vec<PublicationDraft>> {
        let mut drafts = self.read(waiting).await?;
        drafts.sort_by_key(|draft| draft.submitted_ms);
        Ok(drafts)
    }

    /// Returns the number of records that an operator may change without approval, if there is a limit.
    pub async fn approval_limit(&self) -> Result<Option<u64>> {
        self.read(approval_limit).await
    }

    pub async fn set_approval_limit(
        &self,
        actor: String,
        limit: Option<u64>,
        now_ms: u64,
    ) -> Result<()> {
        self.write(move |tx| {
            PublicationLock::acquire(tx)?;
            tx.execute("DELETE FROM approval_limit", params![])?;
            let rows = Vec::from_iter(limit.map(|limit| params![limit]));
            tx.execute_each(
                "INSERT INTO approval_limit (id, records) VALUES (1, $1)",
                rows,
            )?;
            let detail = limit.map_or("none".to_owned(), |limit| format!("{limit} records"));
            audit::record(tx, &actor, "set-approval-limit", &detail, now_ms)
        })
        .await
    }
}
