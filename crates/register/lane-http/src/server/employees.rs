//! The local API's employee endpoints.

use axum::extract::{Path, State};
use axum::response::NoContent;
use catalog::EmployeeId;
use model::Pin;
use schemars::JsonSchema;
use serde::Deserialize;

use super::{ApiError, Json, Route, Shared};
use crate::employees;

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
    State(local): Shared,
    Path(number): Path<EmployeeId>,
    Json(body): Json<NewPin>,
) -> Result<NoContent, ApiError> {
    let changed = employees::change_pin(
        &local.lane,
        &number,
        body.manager.as_ref(),
        &body.pin,
        &body.new_pin,
    )
    .await;
    changed?;
    Ok(NoContent)
}

/// The credentials of the manager who confirms that an employee has left.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct LeaveRequest {
    /// A manager's employee number.
    manager: EmployeeId,
    pin: Pin,
}

async fn leave(
    State(local): Shared,
    Path(number): Path<EmployeeId>,
    Json(LeaveRequest { manager, pin }): Json<LeaveRequest>,
) -> Result<NoContent, ApiError> {
    let left = employees::deactivate_employee(&local.lane, &number, &manager, &pin).await;
    left?;
    Ok(NoContent)
}
