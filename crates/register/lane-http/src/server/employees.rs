//! The local API's employee endpoints.

use admin::{Actor, AdminCommand, AdminRequest, EmployeeEdit};
use api::{AdminReply, Query, QueryReply};
use axum::extract::Path;
use axum::response::NoContent;
use catalog::{Employee, EmployeeId, Role};
use lane::{Lane, QueryCaller};
use model::Pin;
use schemars::JsonSchema;
use serde::Deserialize;

use super::{ApiError, Json, ManagerConfirmation, Route, Shared, verify_manager};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::post(
            "/v1/employees/{number}/pin",
            "Changes an employee's PIN, with either their current PIN or a manager's.",
            change_pin,
        ),
        Route::post(
            "/v1/employees/{number}/leave",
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
        let caller = QueryCaller::Verified(Actor::unrestricted(&own.id.0));
        return save(&lane, caller, own, Some(body.new_pin)).await;
    };

    let caller = verify_manager(&lane, &manager.0, body.pin).await?;
    save(
        &lane,
        caller,
        lane.store.find_employee(&number)?,
        Some(body.new_pin),
    )
    .await
}

async fn leave(
    lane: Shared,
    Path(number): Path<EmployeeId>,
    Json(body): Json<ManagerConfirmation>,
) -> Result<NoContent, ApiError> {
    let manager = verify_manager(&lane, &body.manager, body.pin).await?;
    let mut employee = lane.store.find_employee(&number)?;
    employee.left = true;
    save(&lane, manager, employee, None).await
}

async fn save(
    lane: &Lane,
    caller: QueryCaller,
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
    let request = AdminRequest::new(AdminCommand::SaveEmployee(edit)).confirmed();
    match lane.answer(caller, Query::Admin(Box::new(request))).await? {
        QueryReply::Admin(AdminReply::Refusal(refusal)) => {
            Err(lane.store.admin_problem(refusal).into())
        }
        _ => Ok(NoContent),
    }
}
