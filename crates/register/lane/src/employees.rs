//! Lists employees, and replaces a manager's forgotten PIN with the store's recovery key.
//!
//! A recovery is a change set, so it needs no quorum. Employees are never deleted, so their past actions
//! stay attributed to them.

use api::{EmployeeSummary, LaneProblem, QueryReply, RecoveryKeyText};
use catalog::{Employee, EmployeeId, Record};
use ledger::Edit;
use model::{Pin, Refusal};

use crate::register::inputs::Input;
use crate::replies::unavailable;
use crate::{Lane, QueryResult};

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
    pub(crate) fn list_employees(&self) -> QueryResult {
        let is_manager = self.require_permit(admin::Permit::Staff).is_ok();
        let mut all = self.employees()?;
        all.retain(|one| is_manager || !one.left);
        all.sort_by_key(|one| (one.left, one.name.to_lowercase()));
        let all = all.into_iter().map(EmployeeSummary::from);
        Ok(QueryReply::Employees(all.collect()))
    }

    pub(crate) fn hash_new_pin(&self, pin: &Pin) -> Result<String, LaneProblem> {
        pin.check_new().map_err(|why| self.refusal_problem(why))?;
        Ok((self.pin_hasher)(pin, self.providers.random.as_ref()))
    }

    /// Sets a manager's PIN with the recovery key.
    pub(crate) async fn recover_pin(
        &self,
        key: &RecoveryKeyText,
        employee: EmployeeId,
        pin: &Pin,
    ) -> QueryResult {
        let pin_hash = self.hash_new_pin(pin)?;
        let records = self.core.backups.records();

        // Journal the use of the key first, so that a crash cannot hide it.
        let attempt = Input::RecoverPin {
            employee: employee.clone(),
            is_code_correct: records.resets_pins(&key.0, &self.employees()?),
        };
        self.register.submit(attempt).await?;

        let changed = Employee {
            pin_hash,
            ..self.find_employee(&employee)?
        };
        let edit = Edit::new(employee.0, vec![Record::Employee(changed)]);
        self.edit(edit).await.map_err(unavailable)?;
        Ok(QueryReply::Acknowledged)
    }

    pub(crate) async fn print_recovery_key(&self, author: &str) -> QueryResult {
        let key = self.reveal_recovery_key(author).await?;
        let view = self.current_view();
        let document = devices::recovery_key_document(&key.0, &view.store_name, view.language);
        self.print_secret(document).await?;
        Ok(QueryReply::Printing)
    }
}
