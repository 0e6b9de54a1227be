//! Adds and changes employees. They are never deleted, so their past actions stay attributed to them.

use catalog::{Employee, Record, RecordId, Reference};
use model::Refusal;

use crate::items::single_line;
use crate::{AdminRefusal, AdminState, DecisionSite, EmployeeEdit};

/// The PIN hash of an employee who has not chosen a PIN yet. No PIN matches it.
pub const NO_PIN: &str = Employee::NO_PIN;
const NAME_CHARS_MAX: usize = 60;

pub(crate) fn save(edit: EmployeeEdit, state: &dyn AdminState) -> Result<Record, AdminRefusal> {
    let name = single_line("name", &edit.name)?
        .ok_or_else(|| AdminRefusal::rule("name", Refusal::EmployeeNameNeeded))?;

    let all = state.employees();
    let before = all.iter().find(|one| Some(&one.id) == edit.id.as_ref());
    if let (Some(id), None) = (&edit.id, before) {
        let employee = id.to_string();
        return Err(AdminRefusal::rule(
            "",
            Refusal::UnknownEmployee { employee },
        ));
    }

    let is_store = matches!(state.site(), DecisionSite::Lane(_));
    let pin_hash = match (&edit.pin, before) {
        (Some(pin), _) => {
            pin.check_new()
                .map_err(|why| AdminRefusal::rule("pin", why))?;
            state.new_pin_hash()
        }
        (None, Some(before)) => Some(before.pin_hash.clone()),
        (None, None) if is_store => None,
        (None, None) => Some(NO_PIN.to_owned()),
    };
    let employee = Employee {
        id: edit.id.unwrap_or_else(|| {
            (state as &dyn Reference).new_id(&unused_number(&all, state.site()))
        }),
        name: name.chars().take(NAME_CHARS_MAX).collect(),
        role: edit.role,
        pin_hash: pin_hash.ok_or_else(|| AdminRefusal::rule("pin", Refusal::BadPin))?,
        left: !edit.is_active,
    };

    // Head office asks instead, because each of its stores has other managers.
    let managers = all.iter().filter(|one| one.is_active_manager());
    let is_only_manager = before.is_some() && managers.eq(before);
    if is_store && is_only_manager && !employee.is_active_manager() {
        return Err(AdminRefusal::rule("role", Refusal::LastManager));
    }
    Ok(Record::Employee(employee))
}

fn unused_number(all: &[Employee], site: DecisionSite) -> String {
    let mut numbers = (1..=all.len() as u64 + 1).map(|count| match site {
        DecisionSite::Lane(lane) => format!("{lane}{count:02}"),
        DecisionSite::HeadOffice { seed } => (1_000_000 + seed % 8_000_000 + count).to_string(),
    });
    let unused = numbers.find(|number| all.iter().all(|one| one.id.number() != number));
    unused.expect("there are more candidates than employees")
}
