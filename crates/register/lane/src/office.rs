//! Carries out the requests of the back office, which runs in a separate process.
//!
//! That process faces the network, so the lane checks the session and the employee's role itself.

pub mod access;
pub mod attention;
pub mod changes;
pub mod customers;
pub mod lanes;
pub mod receipts;
pub mod staff;
pub mod stock;

use api::LaneProblem;
use catalog::{Employee, Role};
use ledger::{AuditAction, Fact};
use serde::{Deserialize, Serialize};

use crate::{EditError, Lane, LaneError};

/// A request from one area of the back office.
#[derive(Serialize, Deserialize)]
pub enum OfficeRequest {
    Access(access::AccessCall),
    Changes(changes::ChangesCall),
    Customers(customers::CustomerCall),
    Lanes(lanes::LanesCall),
    Staff(staff::StaffCall),
    Attention(attention::AttentionCall),
    Stock(model::StockTask),
    Receipts(receipts::ReceiptCall),
    RemoveSampleData,
    /// Returns the number and [`wire::LaneVitals`] of each lane that responds.
    Vitals,
    /// Returns an [`api::BackupStatus`].
    Backups,
    /// Returns a [`recording::FlightBundle`].
    Recordings {
        period_ms: u64,
    },
}

/// The reason why the lane did not carry out a request.
#[derive(Debug, Serialize, Deserialize)]
pub enum OfficeFault {
    /// The session is unknown, expired or revoked.
    SignedOut,
    /// The employee's role does not allow the request.
    Forbidden,
    /// The request breaks a rule, which the text explains to the user.
    Refused(String),
    /// A technical failure.
    Failed(String),
    /// Nobody has approved the request at a register.
    Unapproved(access::ApprovalStop),
}

impl From<LaneProblem> for OfficeFault {
    fn from(problem: LaneProblem) -> OfficeFault {
        match problem {
            LaneProblem::Refused { message, hint, .. } => {
                OfficeFault::Refused(format!("{message} {hint}").trim_end().to_owned())
            }
            LaneProblem::Stopped { message } | LaneProblem::Unavailable { message } => {
                match i18n::only_details(&message) {
                    Some(details) => OfficeFault::Failed(details.to_owned()),
                    None => OfficeFault::Refused(i18n::without_details(&message)),
                }
            }
        }
    }
}

impl From<LaneError> for OfficeFault {
    fn from(error: LaneError) -> OfficeFault {
        OfficeFault::Failed(error.to_string())
    }
}

impl From<EditError> for OfficeFault {
    fn from(error: EditError) -> OfficeFault {
        match error {
            EditError::Refused(reason) => OfficeFault::Refused(reason),
            EditError::Failed(_) => OfficeFault::Failed(error.to_string()),
        }
    }
}

/// The response to a request, as JSON. Each request documents its type.
pub type OfficeReply = Result<String, OfficeFault>;

fn reply(value: &impl Serialize) -> OfficeReply {
    serde_json::to_string(value).map_err(|error| OfficeFault::Failed(error.to_string()))
}

/// The verified sender of a request.
pub(crate) struct OfficeCaller {
    pub employee: Employee,
    pub token: String,
    /// Identifies the submitted form. It is the same at every lane, and safe to journal.
    pub form: String,
}

impl OfficeCaller {
    fn require(&self, role: Role) -> Result<(), OfficeFault> {
        if self.employee.role < role {
            return Err(OfficeFault::Forbidden);
        }
        Ok(())
    }

    /// Returns the fact that marks the form as submitted. See [`Lane::once`].
    pub fn form_fact(&self) -> Fact {
        Fact::Audit {
            by: self.employee.id.0.clone(),
            action: AuditAction::SubmittedForm(self.form.clone()),
        }
    }
}

impl Lane {
    /// Carries out a request for the session with this token. It may compute for a long time, so it must
    /// run on a thread of its own.
    pub async fn handle_office(
        &self,
        token: &str,
        form: &str,
        request: OfficeRequest,
    ) -> OfficeReply {
        let caller = || self.office_caller(token, form);
        match request {
            OfficeRequest::Access(call) => reply(&self.office_access(call).await?),
            OfficeRequest::Changes(call) => changes::handle(self, &caller()?, call).await,
            OfficeRequest::Customers(call) => customers::handle(self, &caller()?, call).await,
            OfficeRequest::Staff(call) => staff::handle(self, &caller()?, call).await,
            OfficeRequest::Backups => caller().and_then(|_| reply(&self.backup_status()?)),
            OfficeRequest::Recordings { period_ms } => {
                caller()?;
                reply(&self.flight_bundle(period_ms).await)
            }
            OfficeRequest::RemoveSampleData => {
                let caller = caller()?;
                caller.require(Role::Manager)?;
                self.remove_sample_data(caller.employee.id).await?;
                reply(&())
            }
            OfficeRequest::Vitals => lanes::vitals(self, &caller()?).await,
            OfficeRequest::Receipts(call) => receipts::handle(self, &caller()?, call).await,
            OfficeRequest::Attention(call) => attention::handle(self, &caller()?, call).await,
            OfficeRequest::Stock(task) => stock::handle(self, caller()?, task).await,
            OfficeRequest::Lanes(call) => lanes::handle(self, &caller()?, call).await,
        }
    }

    fn office_caller(&self, token: &str, form: &str) -> Result<OfficeCaller, OfficeFault> {
        let user = self.office_user(token)?.ok_or(OfficeFault::SignedOut)?;
        let access::OfficeUser { id, name, role } = user;
        // The browser chooses the id. Letters cannot be mistaken for a card number.
        let hash = blake3::hash(format!("{id}/{form}").as_bytes());
        let letters = hash.as_bytes()[..24]
            .iter()
            .map(|byte| char::from(b'a' + byte % 26));
        Ok(OfficeCaller {
            employee: Employee {
                id,
                name,
                role,
                pin_hash: String::new(),
                left: false,
            },
            token: token.to_owned(),
            form: letters.collect(),
        })
    }

    /// Runs `action`, or returns `None` if a journal that this lane holds shows that the form was already
    /// submitted. An action that must not be repeated after a crash journals [`OfficeCaller::form_fact`] in
    /// the same write as its own facts.
    async fn once<T>(
        &self,
        caller: &OfficeCaller,
        action: impl Future<Output = Result<T, OfficeFault>>,
    ) -> Result<Option<T>, OfficeFault> {
        let _turn = self.shared.form_turn.lock().await;
        let is_submitted = || self.view_tentative(|store| store.is_form_submitted(&caller.form));
        if is_submitted()? {
            return Ok(None);
        }
        let result = action.await?;
        if !is_submitted()? {
            let written = self.shared.register.append_facts(vec![caller.form_fact()]);
            written.await.map_err(OfficeFault::Failed)?;
        }
        let seq = self.journal().head(self.identity().lane).next_seq - 1;
        self.shared.flush_signal.flush(seq);
        crate::edits::wait_until_applied(&self.shared.core, seq).await;
        Ok(Some(result))
    }
}
