//! Carries out the requests of the back office, which runs in a separate process.
//!
//! That process faces the network, so the lane checks the session and the employee's role itself.

pub mod access;
mod changes;
mod customers;
mod lanes;
mod stock;

use admin::Actor;
use api::{BackupRequest, LaneProblem, Query, QueryReply};
use catalog::{Employee, Locale, Role};
use ledger::{AuditAction, Fact};
use model::Refusal;
use serde::{Deserialize, Serialize};

use crate::{Lane, QueryError, QueryResult};
pub use changes::format_change_id;

/// The session and the form that a browser's query comes from.
#[derive(Default, Serialize, Deserialize)]
pub struct BrowserForm {
    pub token: String,
    /// A change is made at most once for each id.
    pub id: String,
    /// The sentence that a manager reads if the query needs approval at a register.
    pub summary: String,
    /// Whether that manager also types the new PIN of the employee who is saved.
    pub asks_pin: bool,
}

/// The verified sender of a browser's query.
pub(crate) struct OfficeCaller {
    pub actor: Actor,
    employee: Employee,
    token: String,
    /// Identifies the submitted form. It is the same at every lane, and safe to journal.
    form: String,
    summary: String,
    asks_pin: bool,
}

/// Refuses a browser, which words the refusal in its own language.
fn forbidden(needs: Role) -> QueryError {
    LaneProblem::from_refusal(Refusal::NotAllowed { needs }, Locale::default()).into()
}

impl OfficeCaller {
    /// Returns the fact that marks the form as submitted. See [`Lane::once`].
    pub fn form_fact(&self) -> Fact {
        Fact::Audit {
            by: self.employee.id.0.clone(),
            action: AuditAction::SubmittedForm(self.form.clone()),
        }
    }
}

impl Lane {
    /// Adds what only a browser needs to a query: approval at a register, and protection against a form that is
    /// sent twice. A browser cannot make the queries that belong to the register's own screen.
    pub(crate) async fn answer_browser(&self, caller: OfficeCaller, query: Query) -> QueryResult {
        let needs_approval = match query {
            Query::Admin(_) | Query::Undo { .. } | Query::Badge { .. } => {
                return self.change_once(&caller, query).await;
            }
            Query::Stock(task) => return stock::handle(self, caller, *task).await,
            Query::CustomerDesk(call) => return customers::handle(self, &caller, call).await,
            Query::GiftCard { .. }
            | Query::CardResults(_)
            | Query::Backup {
                request: BackupRequest::Status,
            } => return Box::pin(self.dispatch(&caller.actor, query)).await,
            Query::Settle { .. }
            | Query::Review { .. }
            | Query::CopyReceipt { .. }
            | Query::RemoveSampleData => false,
            Query::Invite | Query::Retire { .. } => true,
            _ => return Err(forbidden(Role::Manager)),
        };

        let action = async {
            if needs_approval {
                self.require_office_approval(&caller, &caller.summary, &query)?;
            }
            Box::pin(self.dispatch(&caller.actor, query)).await
        };
        Ok(self
            .once(&caller, action)
            .await?
            .unwrap_or(QueryReply::Acknowledged))
    }

    /// Checks that a browser's session is valid and has a permit.
    pub fn require_session(&self, token: String, permit: admin::Permit) -> Result<(), LaneProblem> {
        let caller = self.office_caller(BrowserForm {
            token,
            ..BrowserForm::default()
        })?;
        self.check_permit(&caller.actor, permit)
    }

    pub(crate) fn office_caller(&self, form: BrowserForm) -> Result<OfficeCaller, LaneProblem> {
        let access::OfficeUser { id, name, role } = self.signed_in_user(&form.token)?;

        // The browser chooses the id. Letters cannot be mistaken for a card number.
        let hash = blake3::hash(format!("{id}/{}", form.id).as_bytes());
        let letters = hash.as_bytes()[..24]
            .iter()
            .map(|byte| char::from(b'a' + byte % 26));

        let employee = Employee {
            id,
            name,
            role,
            pin_hash: String::new(),
            left: false,
        };
        Ok(OfficeCaller {
            actor: Actor::employee(&employee, &*self.settings()?),
            employee,
            token: form.token,
            form: letters.collect(),
            summary: form.summary,
            asks_pin: form.asks_pin,
        })
    }

    /// Runs `action`, or returns `None` if a journal that this lane holds shows that the form was already
    /// submitted. An action that must not be repeated after a crash journals [`OfficeCaller::form_fact`] in
    /// the same write as its own facts.
    async fn once<T>(
        &self,
        caller: &OfficeCaller,
        action: impl Future<Output = Result<T, QueryError>>,
    ) -> Result<Option<T>, QueryError> {
        let _turn = self.form_turn.lock().await;
        let is_submitted = || self.view_tentative(|store| store.is_form_submitted(&caller.form));
        if is_submitted()? {
            return Ok(None);
        }
        let result = action.await?;
        if !is_submitted()? {
            let written = self.register.append_facts(vec![caller.form_fact()]);
            written.await.map_err(QueryError::technical)?;
        }
        let seq = self.core.own_head().next_seq - 1;
        self.register.flush_signal.flush(seq);
        crate::edits::wait_until_applied(&self.core, seq).await;
        Ok(Some(result))
    }
}
