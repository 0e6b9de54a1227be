//! Rows that are employees and customers.

use super::RowPatch;
use super::{ImportProblem, Problems, Seen, both};
use crate::{Customer, CustomerField, CustomerId, Employee, EmployeeId, ItemCode, Record, Role};

pub(super) fn employee(cells: &RowPatch, seen: &mut Seen) -> Result<Vec<Record>, Problems> {
    let role = cells
        .needed("role")
        .and_then(|role| match role.to_lowercase().as_str() {
            "cashier" => Ok(Role::Cashier),
            "supervisor" => Ok(Role::Supervisor),
            "manager" => Ok(Role::Manager),
            _ => Err(cells.problem("role", "write cashier, supervisor or manager")),
        });
    let pin = cells
        .needed("pin")
        .map_err(|_| cells.problem("pin", "a PIN has 4 to 8 digits and nothing else"));
    let left = cells.yes("left");
    let named = both(id(cells, "employee_id"), cells.needed("name"));
    let ((id, name), (role, (pin, left))) = both(named, both(role, both(pin, left)))?;
    seen.note(cells, &[("employee_id", id.clone())])?;
    Ok(vec![Record::Employee(Employee {
        id: EmployeeId(id),
        name: name.to_owned(),
        role,
        pin_hash: pin.to_owned(),
        left,
    })])
}

pub(super) fn customer(cells: &RowPatch, seen: &mut Seen) -> Result<Vec<Record>, Problems> {
    let mut customer = Customer::new(CustomerId(String::new()));
    let mut told: Result<(), Problems> = Ok(());
    for field in CustomerField::ALL {
        let set = cells.text(field.name()).and_then(|text| {
            let set = customer.set(field, text);
            set.map_err(|error| cells.problem(field.name(), error.why))
        });
        told = both(told, set).map(|_| ());
    }
    let (id, ()) = both(id(cells, "customer_id"), told)?;
    seen.note(cells, &[("customer_id", id.clone())])?;
    customer.id = CustomerId(id);
    Ok(vec![Record::Customer(customer)])
}

/// An id must be easy to type and fit on a card, like an internal code.
fn id(cells: &RowPatch, field: &str) -> Result<String, ImportProblem> {
    let text = cells.needed(field)?;
    match ItemCode::parse_internal(text) {
        Ok(_) => Ok(text.to_owned()),
        Err(_) => Err(cells.problem(field, "write at most 48 letters, digits and dashes")),
    }
}
