//! Changes from the back office that wait until someone other than their author approves them.

use std::collections::BTreeSet;

use admin::{Actor, AdminCommand, Permit, Question};
use catalog::RecordWrite;
use serde::{Deserialize, Serialize};

use super::log::PublicationLock;
use super::plan::{PublishPlan, PublishedChange, headline};
use super::scopes::{pack, unpack};
use super::{PublishOutcome, PublishRequest, PublishScope};
use crate::access::authorize;
use crate::sql::{Cbor, Tx, params};
use crate::{HeadOffice, Result, bail};

/// The maximum number of drafts that wait for approval.
const WAITING_MAX: usize = 200;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DraftState {
    Waiting,
    Published(Box<PublishOutcome>),
    Declined,
}

/// A draft, without its records.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PublicationDraft {
    /// The idempotency key of the request.
    pub id: String,
    pub actor: Actor,
    pub scope: PublishScope,
    pub headline: Option<PublishedChange>,
    pub records: u64,
    pub starts_at: Option<String>,
    pub submitted_ms: u64,
    /// The likely mistakes that the author has confirmed.
    pub questions: Vec<Question>,
    /// The permits that an approver needs.
    pub permits: BTreeSet<Permit>,
    pub state: DraftState,
}

impl PublicationDraft {
    /// Returns the publication that the draft became.
    pub fn number(&self) -> Option<u64> {
        match &self.state {
            DraftState::Published(outcome) => outcome.number,
            DraftState::Waiting | DraftState::Declined => None,
        }
    }
}

fn approval_limit(tx: &Tx<'_>) -> Result<Option<u64>> {
    tx.fetch_opt("SELECT records FROM approval_limit", params![])
}

fn waiting(tx: &Tx<'_>) -> Result<Vec<PublicationDraft>> {
    let sql = "SELECT summary FROM draft WHERE is_waiting = 1";
    tx.decode(sql, params![])
}

fn find(tx: &Tx<'_>, id: &str) -> Result<Option<PublicationDraft>> {
    let sql = "SELECT summary FROM draft WHERE id = $1";
    tx.decode_opt(sql, params![id])
}

fn contents(tx: &Tx<'_>, id: &str) -> Result<(Vec<RecordWrite>, Vec<PublishedChange>)> {
    unpack(tx.fetch_one("SELECT contents FROM draft WHERE id = $1", params![id])?)
}

/// Stores a request as a draft if it needs approval, and returns the draft's id. Programs are not limited.
///
/// A single promotion can change every price, and a single employee can be a manager of every store, so those
/// exceed any limit.
pub(super) fn hold(
    tx: &Tx<'_>,
    request: &PublishRequest,
    plan: &PublishPlan,
    customers: usize,
    now_ms: u64,
) -> Result<Option<String>> {
    let Some(limit) = approval_limit(tx)? else {
        return Ok(None);
    };
    let records = plan.record_count() + customers as u64;
    let is_sensitive = [Permit::Promotions, Permit::Security, Permit::Staff]
        .iter()
        .any(|permit| plan.permits.contains(permit));
    if !request.actor.name.starts_with("user:") || (records <= limit && !is_sensitive) {
        return Ok(None);
    }

    // A draft is kept forever, so it must not hold personal details.
    let can_wait = request.is_form && customers == 0;
    let (id, scope) = match (&request.idempotency, &request.scopes[..]) {
        (Some((id, _)), [scope]) if can_wait => (id, scope),
        _ => bail!(
            Forbidden,
            "a change to promotions, to staff or to more than {limit} records needs a second \
             person's approval: make it in the back office"
        ),
    };

    if waiting(tx)?.len() >= WAITING_MAX {
        bail!(
            Conflict,
            "{WAITING_MAX} changes are waiting: approve or decline them first"
        );
    }

    let draft = PublicationDraft {
        id: id.clone(),
        actor: request.actor.clone(),
        scope: scope.clone(),
        headline: headline(&plan.changes).cloned(),
        records,
        starts_at: request.change.starts.clone(),
        submitted_ms: now_ms,
        questions: plan.questions.clone(),
        permits: plan.permits.clone(),
        state: DraftState::Waiting,
    };
    tx.execute(
        "INSERT INTO draft (id, is_waiting, summary, contents) VALUES ($1, 1, $2, $3)
         ON CONFLICT DO NOTHING",
        params![id, Cbor(&draft), pack(&(&plan.decided, &plan.changes))?],
    )?;
    tx.audit(&request.actor.name, "draft.submit", id, now_ms)?;
    Ok(Some(draft.id))
}

impl HeadOffice {
    /// Approves or declines a draft. A draft that is no longer waiting is returned unchanged.
    pub async fn decide_draft(
        &self,
        id: String,
        actor: Actor,
        is_approved: bool,
        now_ms: u64,
    ) -> Result<PublicationDraft> {
        self.write(move |tx| {
            let mut lock = PublicationLock::acquire(tx)?;
            let Some(mut draft) = find(tx, &id)? else {
                bail!(NotFound, "there is no such draft");
            };
            for permit in &draft.permits {
                authorize(tx, &actor, *permit, &draft.scope)?;
            }
            if draft.state != DraftState::Waiting {
                return Ok(draft);
            }

            if !is_approved {
                draft.state = DraftState::Declined;
                tx.audit(&actor.name, "draft.decline", &id, now_ms)?;
            } else if actor.name == draft.actor.name {
                bail!(
                    Forbidden,
                    "someone other than its author must approve a change"
                );
            } else {
                let mut request = PublishRequest {
                    actor: draft.actor.clone(),
                    scopes: vec![draft.scope.clone()],
                    is_form: true,
                    ..PublishRequest::new("", Vec::new())
                };
                request.change.command = AdminCommand::Import(contents(tx, &id)?.0);
                request.change.starts.clone_from(&draft.starts_at);

                let customers = crate::customers::PublishedCustomers::default();
                let (plan, mut outcome) = request.plan(tx, &customers, lock.stamp(now_ms))?;
                request.commit(&mut lock, plan, Some(&actor), &mut outcome, now_ms)?;
                draft.state = DraftState::Published(Box::new(outcome));
                tx.audit(&actor.name, "draft.approve", &id, now_ms)?;
            }

            let sql = "UPDATE draft SET is_waiting = 0, summary = $2 WHERE id = $1";
            tx.execute(sql, params![id, Cbor(&draft)])?;
            Ok(draft)
        })
        .await
    }

    pub async fn draft(&self, id: String) -> Result<Option<PublicationDraft>> {
        self.read(move |tx| find(tx, &id)).await
    }

    pub async fn draft_changes(&self, id: String) -> Result<Vec<PublishedChange>> {
        self.read(move |tx| Ok(contents(tx, &id)?.1)).await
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
        actor: Actor,
        limit: Option<u64>,
        now_ms: u64,
    ) -> Result<()> {
        self.write(move |tx| {
            authorize(tx, &actor, Permit::Admin, &PublishScope::Chain)?;
            PublicationLock::acquire(tx)?;
            tx.execute("DELETE FROM approval_limit", params![])?;
            let rows = limit.map(|limit| params![limit]);
            tx.execute_each(
                "INSERT INTO approval_limit (id, records) VALUES (1, $1)",
                rows,
            )?;
            let detail = limit.map_or("none".to_owned(), |limit| format!("{limit} records"));
            tx.audit(&actor.name, "set-approval-limit", &detail, now_ms)
        })
        .await
    }
}
