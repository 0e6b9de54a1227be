//! Identifies the employee behind a request from the back office, and applies each of its forms once.
//!
//! The back office runs in a separate process that faces the network, so the lane checks the session and the
//! employee's role itself.

use admin::Actor;
use api::LaneProblem;
use catalog::{Employee, Locale, Role};
use ledger::{AuditAction, Fact, FormOrigin};
use model::Refusal;
use replica::LaneError;
use serde::{Deserialize, Serialize};
use tokio::sync::MutexGuard;

use super::AccessControl;
use super::sessions::OfficeUser;
use crate::shared::Answer;
use crate::store::edits::wait_until_applied;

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
#[derive(Clone)]
pub struct OfficeCaller {
    pub actor: Actor,
    pub employee: Employee,
    pub token: String,
    /// Identifies the submitted form. It is the same at every lane, and safe to journal.
    pub form: String,
    pub summary: String,
    pub asks_pin: bool,
}

/// Refuses a browser, which words the refusal in its own language.
pub(crate) fn forbidden(needs: Role) -> LaneProblem {
    LaneProblem::from_refusal(Refusal::NotAllowed { needs }, Locale::default())
}

impl OfficeCaller {
    /// Returns the mark with which a change set shows that the form was submitted.
    pub fn form_origin(&self) -> FormOrigin {
        FormOrigin {
            id: self.form.clone(),
            ..FormOrigin::default()
        }
    }

    /// Returns the fact that marks the form as submitted. See [`AccessControl::once`].
    pub fn form_fact(&self) -> Fact {
        Fact::Audit {
            by: self.employee.id.0.clone(),
            action: AuditAction::SubmittedForm(self.form.clone()),
        }
    }
}

impl AccessControl {
    /// Checks that a browser's session is valid and has a permit.
    pub fn require_session(&self, token: String, permit: admin::Permit) -> Answer<()> {
        let caller = self.office_caller(BrowserForm {
            token,
            ..BrowserForm::default()
        })?;
        self.store.check_permit(&caller.actor, permit)
    }

    pub(crate) fn office_caller(&self, form: BrowserForm) -> Answer<OfficeCaller> {
        let OfficeUser { id, name, role } = self.signed_in_user(&form.token)?;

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
            actor: Actor::employee(&employee, &*self.store.settings()?),
            employee,
            token: form.token,
            form: letters.collect(),
            summary: form.summary,
            asks_pin: form.asks_pin,
        })
    }

    /// Waits until no other form is being carried out. Returns `None` if a journal that this lane holds shows that
    /// the caller's form was already submitted.
    pub(crate) async fn begin_form(
        &self,
        caller: &OfficeCaller,
    ) -> Answer<Option<MutexGuard<'_, ()>>> {
        let turn = self.form_turn.lock().await;
        self.store.core.tentative.refresh_changes()?;

        Ok((!self.is_submitted(caller)?).then_some(turn))
    }

    fn is_submitted(&self, caller: &OfficeCaller) -> Result<bool, LaneError> {
        self.store
            .view_tentative(|store| store.is_form_submitted(&caller.form))
    }

    /// Runs `action` and marks the form as submitted, or returns `None` if it already was. An action that must not be
    /// repeated after a crash journals [`OfficeCaller::form_fact`] in the same write as its own facts.
    pub(crate) async fn once<T>(
        &self,
        caller: &OfficeCaller,
        action: impl Future<Output = Answer<T>>,
    ) -> Answer<Option<T>> {
        let Some(_turn) = self.begin_form(caller).await? else {
            return Ok(None);
        };

        let result = action.await?;
        if !self.is_submitted(caller)? {
            let written = self.store.register.append_facts(vec![caller.form_fact()]);
            written.await.map_err(|error| self.store.try_later(error))?;
        }

        let seq = self.store.core.own_head().next_seq - 1;
        self.store.register.flush_signal.flush(seq);
        wait_until_applied(&self.store.core, seq).await;
        Ok(Some(result))
    }
}
