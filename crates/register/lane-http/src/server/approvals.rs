//! The local API's endpoints for approval requests.

use admin::Permit;
use api::{CommandOutput, request};
use axum::extract::Path;
use axum::response::NoContent;
use catalog::EmployeeId;
use model::{ApprovalRequest, Command, Pin};
use schemars::JsonSchema;
use serde::Deserialize;

use super::{ApiError, Json, JsonResult, Route, Sender, Shared, to_response};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::get_direct(
            "/v1/approvals",
            Permit::Public,
            "Returns the open approval requests of this lane and of reachable lanes, this \
             lane's first.",
            approvals,
        ),
        Route::post(
            "/v1/approvals",
            "Requests approval of a command at this lane and every reachable one. The \
             command is executed once someone approves it. The request is withdrawn after \
             two minutes, or when anything else is done at this lane.",
            request_approval,
        ),
        Route::post(
            "/v1/approvals/{id}",
            "Approves a request from this lane or another. The PIN is verified at this lane \
             and is not sent to any other.",
            approve,
        ),
        Route::post(
            "/v1/approvals/{id}/decline",
            "Declines a request from this lane or another. This needs the PIN of someone \
             who could approve it.",
            decline,
        ),
        Route::post(
            "/v1/approvals/{id}/withdraw",
            "Withdraws this lane's request from every lane. An approval that arrives later \
             executes nothing.",
            withdraw,
        ),
    ]
}

/// A command that needs approval.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RequestApprovalBody {
    command: Command,
    /// The reason for the request. Only used if the command does not include a reason.
    #[serde(default)]
    reason: String,
}

/// The approver's credentials.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct ApproveBody {
    employee: EmployeeId,
    pin: Pin,
}

async fn approvals(lane: Shared) -> Json<Vec<ApprovalRequest>> {
    Json(lane.checkout.approval_requests())
}

async fn request_approval(
    lane: Sender,
    Json(body): Json<RequestApprovalBody>,
) -> JsonResult<ApprovalRequest> {
    let asked = request::AskApproval {
        command: Box::new(body.command),
        reason: body.reason,
    };
    Ok(Json(*lane.ask(asked).await?))
}

async fn approve(
    lane: Sender,
    Path(id): Path<String>,
    Json(body): Json<ApproveBody>,
) -> JsonResult<CommandOutput> {
    let ApproveBody { employee, pin } = body;
    to_response(lane.ask(request::Approve { id, employee, pin }).await)
}

async fn decline(
    lane: Sender,
    Path(id): Path<String>,
    Json(body): Json<ApproveBody>,
) -> JsonResult<CommandOutput> {
    let ApproveBody { employee, pin } = body;
    to_response(lane.ask(request::Decline { id, employee, pin }).await)
}

async fn withdraw(lane: Sender, Path(id): Path<String>) -> Result<NoContent, ApiError> {
    lane.ask(request::WithdrawApproval { id }).await?;
    Ok(NoContent)
}
