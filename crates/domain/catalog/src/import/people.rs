//! Imports employee and customer rows.

use i18n::row;

use super::{ImportProblem, Problems, RowPatch, SeenKeys, both};
use crate::{Customer, CustomerField, CustomerId, Employee, EmployeeId, ItemCode, Record, Role};

pub(super) fn parse_employee(
    cells: &RowPatch,
    seen: &mut SeenKeys,
) -> Result<Vec<Record>, Problems> {
    let role = cells.required_text("role").and_then(|role| {
        let known = role.to_lowercase().parse::<Role>();
        known.or_else(|_| cells.refuse("role", row::WRITE_ROLE))
    });
    let pin = cells
        .required_text("pin")
        .map_err(|_| cells.field_problem("pin", row::BAD_PIN));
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

/// Leaves out the fields that cannot be read, and numbers a customer who has no number.
pub(super) fn complete_customer(patch: &mut RowPatch, merger: &mut super::Merger) {
    if let Ok(born) = patch.get("birthday").parse::<jiff::civil::Date>() {
        patch.set("birthday", format!("{:02}-{:02}", born.month(), born.day()));
    }

    let mut customer = Customer::new("".into());
    for field in CustomerField::ALL {
        if let Err(error) = customer.set_field(field, patch.get(field.name()))
            && patch
                .cells
                .remove(field.name())
                .is_some_and(|text| !text.is_empty())
        {
            merger.leave_out(patch.row, field.name(), error.hint);
        }
    }

    if !patch.has_value("customer_id") {
        name_after_contact(patch);

        // The number is an FNV-1a hash, so that importing the file again, in any release, adds nobody.
        let contact = customer
            .email_key()
            .or(customer.phone_key())
            .unwrap_or_default();
        let identity = crate::fold_text(patch.get("name")) + &contact;
        let hash = super::stable_hash(&identity);
        patch.set("customer_id", format!("C{:011}", hash % 100_000_000_000));
    }
}

/// Lists a customer who has no name under their email address or phone number.
pub(super) fn name_after_contact(patch: &mut RowPatch) {
    let names = ["name", "email", "phone"].map(|field| patch.get(field).to_owned());
    patch.set(
        "name",
        names
            .into_iter()
            .find(|name| !name.is_empty())
            .unwrap_or_default(),
    );
}

pub(super) fn customer(cells: &RowPatch, seen: &mut SeenKeys) -> Result<Vec<Record>, Problems> {
    let mut problems = Problems::default();
    let id = problems.check(id(cells, "customer_id"));
    let mut customer = Customer::new(CustomerId(id.clone()));
    for field in CustomerField::ALL {
        let set = cells.text(field.name()).and_then(|text| {
            let set = customer.set_field(field, text);
            set.map_err(|error| cells.field_problem(field.name(), error.hint))
        });
        problems.check(set);
    }
    problems.finish()?;

    seen.insert_unique(cells, &[("customer_id", id)])?;
    Ok(vec![Record::Customer(customer)])
}

/// Reads an id, which follows the rules for internal codes so that it is easy to type and fits on a card.
fn id(cells: &RowPatch, field: &str) -> Result<String, ImportProblem> {
    let text = cells.required_text(field)?;
    match ItemCode::parse_internal(crate::number_in(text)) {
        Ok(_) => Ok(text.to_owned()),
        Err(_) => cells.refuse(field, row::WRITE_ID),
    }
}
