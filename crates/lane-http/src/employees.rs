//! Changes an employee's PIN, or records that an employee has left. All other employee changes are made
//! through imports.
//!
//! Like imports, these changes are change sets and need no quorum. Employees are never deleted, so
//! their past actions stay attributed to them.

use api::LaneProblem;
use catalog::{Employee, EmployeeId, Record, Role};
use lane::Lane;
use ledger::{Edit, StoreView};
use model::{Pin, Refusal};

use crate::pins;

/// Changes an employee's PIN after verifying the current PIN.
pub async fn change_pin(
    lane: &Lane,
    number: &EmployeeId,
    pin: &Pin,
    new_pin: &Pin,
) -> Result<(), LaneProblem> {
    let employee = lane.authenticate(number, pin, Role::Cashier).await?;
    if !Employee::is_valid_pin(&new_pin.0) {
        return Err(refused(lane, Refusal::BadPin));
    }
    let changed = Employee {
        pin_hash: pins::hash(&new_pin.0, lane.providers().random.as_ref()),
        ..employee
    };
    save(lane, number, changed).await
}

/// Records that an employee has left, as confirmed by a manager. Fails if the employee is the last manager.
pub async fn deactivate_employee(
    lane: &Lane,
    number: &EmployeeId,
    manager: &EmployeeId,
    pin: &Pin,
) -> Result<(), LaneProblem> {
    let manager = &lane.authenticate(manager, pin, Role::Manager).await?.id;
    let employees = lane.read_tentative(|tables| StoreView::new(tables).employees());
    let employees = employees.map_err(|error| unavailable(&error))?;
    let Some(employee) = employees.iter().find(|known| known.id == *number) else {
        let employee = number.to_string();
        return Err(refused(lane, Refusal::UnknownEmployee { employee }));
    };
    if employees
        .iter()
        .filter(|known| known.is_active_manager())
        .all(|known| known.id == *number)
    {
        return Err(refused(lane, Refusal::LastManager));
    }
    let left = Employee {
        left: true,
        ..employee.clone()
    };
    // Revoke the badge, so that it does not work again if the employee is rehired.
    lane.revoke_credential(
        manager.clone(),
        ledger::CredentialHolder::Employee(number.clone()),
    )
    .await?;
    save(lane, manager, left).await
}

fn refused(lane: &Lane, refusal: Refusal) -> LaneProblem {
    LaneProblem::from_refusal(refusal, lane.view().borrow().language)
}

fn unavailable(error: &dyn std::fmt::Display) -> LaneProblem {
    LaneProblem::Unavailable {
        message: error.to_string(),
    }
}

/// Journals an employee's updated record.
async fn save(lane: &Lane, by: &EmployeeId, employee: Employee) -> Result<(), LaneProblem> {
    let edit = Edit::new(by.to_string(), vec![Record::Employee(employee)]);
    lane.edit(edit)
        .await
        .map(drop)
        .map_err(|error| unavailable(&error))
}
