//! What is changed of employees besides importing them: that somebody chooses another PIN, and that
//! somebody has left.
//!
//! The store agrees on both, as on everything that is imported, so they need the lanes to be together.
//! Nobody is taken out of the books: what they did stays theirs.

use api::Problem;
use catalog::{Employee, EmployeeId, Record, Role};
use lane::Lane;
use ledger::{Outcome, Proposal, StoreView};
use sale::{Pin, Refusal};

use crate::pins;

/// Gives somebody another PIN, who proves the one they have.
pub async fn change_pin(
    lane: &Lane,
    number: &EmployeeId,
    pin: &Pin,
    new_pin: &Pin,
) -> Result<(), Problem> {
    let employee = lane.prove(number, pin, Role::Cashier).await?;
    if !Employee::may_have_pin(&new_pin.0) {
        return Err(refused(lane, Refusal::BadPin));
    }
    let changed = Employee {
        pin_hash: pins::hash(&new_pin.0, lane.providers().random.as_ref()),
        ..employee
    };
    keep(lane, number, changed).await
}

/// Notes that somebody has left, on a manager's word. The last manager stays.
pub async fn leave(
    lane: &Lane,
    number: &EmployeeId,
    manager: &EmployeeId,
    pin: &Pin,
) -> Result<(), Problem> {
    let manager = &lane.prove(manager, pin, Role::Manager).await?.id;
    let employees = lane.read(|tables| StoreView::new(tables).employees());
    let employees = employees.map_err(|error| unavailable(&error))?;
    let Some(employee) = employees.iter().find(|known| known.id == *number) else {
        let employee = number.to_string();
        return Err(refused(lane, Refusal::UnknownEmployee { employee }));
    };
    if employees
        .iter()
        .filter(|known| known.manages())
        .all(|known| known.id == *number)
    {
        return Err(refused(lane, Refusal::LastManager));
    }
    let left = Employee {
        left: true,
        ..employee.clone()
    };
    // Otherwise the old badge would work again if they were rehired.
    lane.revoke(
        manager.clone(),
        ledger::CredentialHolder::Employee(number.clone()),
    )
    .await?;
    keep(lane, manager, left).await
}

fn refused(lane: &Lane, refusal: Refusal) -> Problem {
    Problem::refused(refusal, lane.view().borrow().language)
}

fn unavailable(error: &dyn std::fmt::Display) -> Problem {
    Problem::Unavailable {
        message: error.to_string(),
    }
}

/// Has the store agree on what is known of an employee.
async fn keep(lane: &Lane, by: &EmployeeId, employee: Employee) -> Result<(), Problem> {
    let record = Record::Employee(employee);
    let command = Proposal::Reference {
        at_ms: lane.providers().clock.wall_ms(),
        author: by.to_string(),
        records: vec![record],
    };
    match lane.propose(&command).await {
        Ok(Outcome::Changed { .. }) => Ok(()),
        Ok(Outcome::Refused { reason }) => Err(unavailable(&reason)),
        Ok(other) => Err(unavailable(&format!("The store answered with {other:?}."))),
        Err(failure) => Err(unavailable(&failure)),
    }
}
