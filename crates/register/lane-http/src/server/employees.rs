//! The local API's employee endpoints.

use admin::{Actor, AdminCommand, AdminRequest, EmployeeEdit, Permit};
use api::{AdminReply, request};
use axum::extract::{FromRef, Path};
use axum::response::NoContent;
use catalog::{Employee, EmployeeId, Role};
use lane::{Lane, Origin};
use model::Pin;
use schemars::JsonSchema;
use serde::Deserialize;

use super::routing::Requests;
use super::{ApiError, Json, ManagerConfirmation, Route, Shared};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::post_direct(
            "/v1/employees/{number}/pin",
            Permit::Public,
            "Changes an employee's PIN, with either their current PIN or a manager's.",
            change_pin,
        ),
        Route::post_direct(
            "/v1/employees/{number}/leave",
            Permit::Public,
            "Records that an employee has left. They lose all permissions but stay on \
             record, and importing them again reactivates them. This requires a manager's \
             confirmation.",
            leave,
        ),
    ]
}

/// A new PIN, and the PIN that authorizes it.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewPin {
    /// The manager who resets the PIN. Omit it if employees change their own PIN.
    #[serde(default)]
    manager: Option<EmployeeId>,
    /// The manager's PIN if a manager is named, and otherwise the employee's current PIN.
    pin: Pin,
    /// The new PIN, which must have 4 to 8 digits and no pattern such as 0000 or 1234.
    new_pin: Pin,
}

async fn change_pin(
    lane: Shared,
    Path(number): Path<EmployeeId>,
    Json(body): Json<NewPin>,
) -> Result<NoContent, ApiError> {
    let Some(manager) = body.manager else {
        // Every employee may change their own PIN, and nothing else is changed here.
        let own = lane
            .access
            .authenticate(&number, &body.pin, Role::Cashier)
            .await?;
        let caller = Actor::unrestricted(&own.id.0);
        return save(&lane, caller, own, Some(body.new_pin)).await;
    };

    let caller = Requests::from_ref(&lane.0)
        .manager(&manager.0, body.pin)
        .await?;
    save(
        &lane,
        caller,
        lane.store
            .find_employee(&lane.store.employee_id(&number)?)?,
        Some(body.new_pin),
    )
    .await
}

async fn leave(
    lane: Shared,
    Path(number): Path<EmployeeId>,
    Json(body): Json<ManagerConfirmation>,
) -> Result<NoContent, ApiError> {
    let manager = Requests::from_ref(&lane.0)
        .manager(&body.manager, body.pin)
        .await?;
    let mut employee = lane
        .store
        .find_employee(&lane.store.employee_id(&number)?)?;
    employee.left = true;
    save(&lane, manager, employee, None).await
}

async fn save(
    lane: &Lane,
    caller: Actor,
    employee: Employee,
    pin: Option<Pin>,
) -> Result<NoContent, ApiError> {
    let edit = EmployeeEdit {
        id: Some(employee.id),
        name: employee.name,
        role: employee.role,
        is_active: !employee.left,
        pin,
    };
    let request = Box::new(AdminRequest::new(AdminCommand::SaveEmployee(edit)).confirmed());
    match lane
        .ask(Origin::Verified(caller), request::Admin { request })
        .await?
    {
        AdminReply::Refusal(refusal) => Err(lane.store.admin_problem(refusal).into()),
        _ => Ok(NoContent),
    }
}
