//! Lists employees, and replaces a manager's forgotten PIN with the store's recovery code.
//!
//! A recovery is a change set, so it needs no quorum. Employees are never deleted, so their past actions
//! stay attributed to them.

use std::collections::BTreeSet;

use api::{EmployeeSummary, LaneProblem, QueryReply, RecoveryCode};
use catalog::{Employee, EmployeeId, Record};
use ledger::{Credential, CredentialHolder, Edit};
use model::{Pin, Refusal};

use crate::Lane;
use crate::register::inputs::Input;
use crate::replies::unavailable;

impl Lane {
    fn employees(&self) -> Result<Vec<Employee>, LaneProblem> {
        Ok(self.view_tentative(|store| store.employees())?)
    }

    /// Returns the employee with this id, even if they have left.
    pub fn find_employee(&self, id: &EmployeeId) -> Result<Employee, LaneProblem> {
        let found = self.employees()?.into_iter().find(|one| one.id == *id);
        let employee = id.to_string();
        found.ok_or_else(|| self.refusal_problem(Refusal::UnknownEmployee { employee }))
    }

    /// Lists the employees by name. Only a manager sees those who have left.
    pub(crate) fn list_employees(&self) -> Result<QueryReply, LaneProblem> {
        let is_manager = self.require_permit(admin::Permit::Staff).is_ok();
        let mut all = self.employees()?;
        all.retain(|one| is_manager || !one.left);
        all.sort_by_key(|one| (one.left, one.name.to_lowercase()));
        let all = all.into_iter().map(EmployeeSummary::from);
        Ok(QueryReply::Employees(all.collect()))
    }

    pub(crate) fn hash_new_pin(&self, pin: &Pin) -> Result<String, LaneProblem> {
        pin.check_new().map_err(|why| self.refusal_problem(why))?;
        Ok((self.shared.pin_hasher)(
            pin,
            self.providers().random.as_ref(),
        ))
    }

    /// Creates a recovery code on behalf of `author`, who must already be authorized. The previous code stops
    /// working.
    pub async fn issue_recovery_code(&self, author: &str) -> Result<String, LaneProblem> {
        let code = self.edit_with_new_code(Edit::new(author, Vec::new())).await;
        code.map(|code| code.0)
    }

    /// Journals an edit and a new recovery code in one change set.
    async fn edit_with_new_code(&self, mut edit: Edit) -> Result<RecoveryCode, LaneProblem> {
        let code = RecoveryCode::from_random(self.providers().random.next_id());
        let credential = Credential::new(&code.normalized(), BTreeSet::new());
        edit.credentials = vec![(CredentialHolder::Recovery, Some(credential))];
        self.edit(edit).await.map_err(unavailable)?;
        Ok(code)
    }

    fn is_recovery_code(&self, code: &RecoveryCode) -> Result<bool, LaneProblem> {
        let secret = code.normalized();
        let holder = self.view_tentative(|store| store.credential_holder(&secret))?;
        Ok(holder == Some(CredentialHolder::Recovery))
    }

    /// Sets a manager's PIN with the recovery code, and returns the code that replaces it.
    pub(crate) async fn recover_pin(
        &self,
        code: &RecoveryCode,
        employee: EmployeeId,
        pin: &Pin,
    ) -> Result<QueryReply, LaneProblem> {
        let _turn = self.shared.recovery_turn.lock().await;
        let pin_hash = self.hash_new_pin(pin)?;
        // Journal the use of the code first, so that a crash cannot hide it.
        let attempt = Input::RecoverPin {
            employee: employee.clone(),
            is_code_correct: self.is_recovery_code(code)?,
        };
        self.shared.register.submit(attempt).await?;
        let changed = Employee {
            pin_hash,
            ..self.find_employee(&employee)?
        };
        let edit = Edit::new(employee.0, vec![Record::Employee(changed)]);
        Ok(QueryReply::RecoveryCode(
            self.edit_with_new_code(edit).await?,
        ))
    }

    /// Prints the current recovery code. The caller supplies it, because the store has only its hash.
    pub(crate) async fn print_recovery_code(
        &self,
        code: RecoveryCode,
    ) -> Result<QueryReply, LaneProblem> {
        if !self.is_recovery_code(&code)? {
            return Err(self.refusal_problem(Refusal::WrongRecoveryCode));
        }
        let view = self.shared.view.borrow().clone();
        let key = self.recovery_key().map(|key| key.0);
        let document = devices::recovery_code_document(
            &code.0,
            key.as_deref(),
            &view.store_name,
            view.language,
        );
        self.print_secret(document).await?;
        Ok(QueryReply::Printing)
    }
}
