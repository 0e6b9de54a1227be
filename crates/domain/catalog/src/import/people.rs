//! Imports employee and customer rows.

use super::RowPatch;
use super::{ImportProblem, Problems, SeenKeys, both};
use crate::{Customer, CustomerField, CustomerId, Employee, EmployeeId, ItemCode, Record, Role};

pub(super) fn parse_employee(
    cells: &RowPatch,
    seen: &mut SeenKeys,
) -> Result<Vec<Record>, Problems> {
    let role = cells
        .required_text("role")
        .and_then(|role| match role.to_lowercase().as_str() {
            "cashier" => Ok(Role::Cashier),
            "supervisor" => Ok(Role::Supervisor),
            "manager" => Ok(Role::Manager),
            _ => Err(cells.field_problem("role", "write cashier, supervisor or manager")),
        });
    let pin = cells.required_text("pin").map_err(|_| {
        cells.field_problem(
            "pin",
            "a PIN has 4 to 8 digits and no pattern such as 0000 or 1234",
        )
    });
    let left = cells.parse_flag("left");
    let named = both(id(cells, "employee_id"), cells.required_text("name"));
    let ((id, name), (role, (pin, left))) = both(named, both(role, both(pin, left)))?;
    seen.insert_unique(cells, &[("employee_id", id.clone())])?;
    Ok(vec![Record::Employee(Employee {
        id: EmployeeId(id),
        name: name.to_owned(),
        role,
        pin_hash: pin.to_owned(),
        left,
    })])
}

pub(super) fn customer(cells: &RowPatch, seen: &mut SeenKeys) -> Result<Vec<Record>, Problems> {
    let mut customer = Customer::new(CustomerId(String::new()));
    let mut result: Result<(), Problems> = Ok(());
    for field in CustomerField::ALL {
        let set = cells.text(field.name()).and_then(|text| {
            let set = customer.set_field(field, text);
            set.map_err(|error| cells.field_problem(field.name(), error.hint))
        });
        result = both(result, set).map(|_| ());
    }
    let (id, ()) = both(id(cells, "customer_id"), result)?;
    seen.insert_unique(cells, &[("customer_id", id.clone())])?;
    customer.id = CustomerId(id);
    Ok(vec![Record::Customer(customer)])
}

/// Reads an id, which follows the rules for internal codes so that it is easy to type and fits on a card.
fn id(cells: &RowPatch, field: &str) -> Result<String, ImportProblem> {
    let text = cells.required_text(field)?;
    match ItemCode::parse_internal(text) {
        Ok(_) => Ok(text.to_owned()),
        Err(_) => Err(cells.field_problem(field, "write at most 48 letters, digits and dashes")),
    }
}
