//! Changes an employee's PIN, or records that an employee has left, on behalf of a caller who presents a PIN.

use api::{EmployeeEdit, LaneProblem};
use catalog::{Employee, EmployeeId, Role};
use lane::Lane;
use model::Pin;

/// Changes an employee's PIN. `pin` is the manager's PIN if a manager is named, and otherwise the employee's
/// current PIN.
pub async fn change_pin(
    lane: &Lane,
    number: &EmployeeId,
    manager: Option<&EmployeeId>,
    pin: &Pin,
    new_pin: &Pin,
) -> Result<(), LaneProblem> {
    let author = match manager {
        Some(manager) => lane.authenticate(manager, pin, Role::Manager).await?,
        None => lane.authenticate(number, pin, Role::Cashier).await?,
    };
    let employee = match manager {
        Some(_) => lane.find_employee(number)?,
        None => author.clone(),
    };
    let edit = EmployeeEdit {
        pin: Some(new_pin.clone()),
        ..unchanged(employee)
    };
    lane.save_employee(&author.id, edit).await
}

/// Records that an employee has left, as confirmed by a manager. Fails if the employee is the last manager.
pub async fn deactivate_employee(
    lane: &Lane,
    number: &EmployeeId,
    manager: &EmployeeId,
    pin: &Pin,
) -> Result<(), LaneProblem> {
    let manager = lane.authenticate(manager, pin, Role::Manager).await?;
    let edit = EmployeeEdit {
        is_active: false,
        ..unchanged(lane.find_employee(number)?)
    };
    lane.save_employee(&manager.id, edit).await
}

fn unchanged(employee: Employee) -> EmployeeEdit {
    EmployeeEdit {
        id: Some(employee.id),
        name: employee.name,
        role: employee.role,
        is_active: !employee.left,
        pin: None,
    }
}
