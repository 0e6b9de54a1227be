//! The local API's access control endpoints: managers, badges and program tokens.

use std::collections::BTreeSet;
use std::sync::Arc;

use api::{BackOfficeReply, BackOfficeRequest, LaneProblem};
use axum::extract::{FromRequestParts, Path, State};
use axum::http::StatusCode;
use axum::http::request::Parts;
use catalog::{EmployeeId, Role, TokenScope};
use lane::Authorization;
use ledger::CredentialHolder;
use model::Pin;
use openapi::{DescribeRequest, Operation};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{ApiError, Json, Route, ServerState, Shared, to_api_error};
use crate::client::{MANAGER_HEADER, PIN_HEADER, TOKEN_HEADER};

const NAME_BYTES_MAX: usize = 40;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::get(
            "/v1/author",
            "Verifies a manager's credentials or a token, and returns the author name under \
             which their changes are journaled.",
            author,
        ),
        Route::post(
            "/v1/employees/{number}/badge",
            "Issues or revokes an employee's badge. A new badge replaces the previous one.",
            badge,
        ),
        Route::post(
            "/v1/tokens/{name}",
            "Issues or revokes a program's token. A new token replaces the previous one.",
            token,
        ),
        Route::post(
            "/v1/enrollment",
            "Enrolls the store with head office, or changes head office's address. This needs a \
             manager: no token is sufficient.",
            enroll,
        ),
        Route::post(
            "/v1/office/access",
            "Answers the code that a browser shows, or turns phone access to the back office on or off. \
             This needs a manager: no token is sufficient.",
            office_access,
        ),
        Route::post(
            "/v1/office/links",
            "Returns an address that signs a browser on this machine in to the back office. This needs a \
             manager: no token is sufficient.",
            office_link,
        ),
    ]
}

/// The manager or program that sent a request, as authenticated by the request's headers.
pub(super) struct Author(pub String);

impl FromRequestParts<Arc<ServerState>> for Author {
    type Rejection = ApiError;

    async fn from_request_parts(
        parts: &mut Parts,
        local: &Arc<ServerState>,
    ) -> Result<Author, ApiError> {
        let headers = [MANAGER_HEADER, PIN_HEADER, TOKEN_HEADER].map(|name| {
            let value = parts.headers.get(name)?;
            Some(String::from_utf8_lossy(value.as_bytes()).into_owned())
        });
        let credentials = match headers {
            [_, _, Some(token)] => Authorization::Token(token),
            [manager, Some(pin), _] => {
                Authorization::Manager(EmployeeId(manager.unwrap_or_default()), Pin(pin))
            }
            _ => Authorization::None,
        };
        match local.lane.authorize(&credentials).await {
            Ok(author) => Ok(Author(author)),
            Err(problem @ LaneProblem::Refused { .. }) => {
                Err(ApiError(StatusCode::FORBIDDEN, problem))
            }
            Err(problem) => Err(to_api_error(problem)),
        }
    }
}

impl DescribeRequest for Author {
    fn describe(operation: &mut Operation<'_>) {
        for (name, about) in [
            (
                MANAGER_HEADER,
                "A manager's employee number. If the store has managers, a request without \
                 this or a token gets a 403 response.",
            ),
            (PIN_HEADER, "That manager's PIN or badge."),
            (TOKEN_HEADER, "A program's token, instead of a manager."),
        ] {
            operation.add_parameter(
                "header",
                name,
                false,
                json!({ "type": "string", "description": about }),
            );
        }
    }
}

async fn author(_: Shared, Author(author): Author) -> Result<Json<String>, ApiError> {
    Ok(Json(author))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct EnrollStoreRequest {
    /// An enrollment code, or the new URL of the head office that the store is enrolled with.
    code: String,
}

/// Returns head office's URL.
async fn enroll(
    State(local): Shared,
    Author(author): Author,
    Json(request): Json<EnrollStoreRequest>,
) -> Result<Json<String>, ApiError> {
    let url = local.lane.enroll_as(&author, &request.code).await;
    url.map(Json).map_err(to_api_error)
}

async fn office_access(
    State(local): Shared,
    Author(author): Author,
    Json(request): Json<BackOfficeRequest>,
) -> Result<Json<BackOfficeReply>, ApiError> {
    let reply = local.lane.back_office_request(&author, request).await;
    reply.map(Json).map_err(to_api_error)
}

async fn office_link(
    State(local): Shared,
    Author(author): Author,
) -> Result<Json<String>, ApiError> {
    let link = local.lane.office_link(&author).await;
    link.map(Json).map_err(to_api_error)
}

/// A manager's request to issue or revoke a badge or a token.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct CredentialRequest {
    manager: EmployeeId,
    pin: Pin,
    /// The kinds of data that the token may change.
    #[serde(default)]
    scopes: BTreeSet<TokenScope>,
    #[serde(default)]
    revoke: bool,
}

#[derive(Serialize, JsonSchema)]
struct IssuedCredential {
    /// The secret, which is shown only once. It is null after a revocation.
    secret: Option<String>,
}

async fn badge(
    State(local): Shared,
    Path(number): Path<EmployeeId>,
    Json(request): Json<CredentialRequest>,
) -> Result<Json<IssuedCredential>, ApiError> {
    update_credential(&local, CredentialHolder::Employee(number), request).await
}

async fn token(
    State(local): Shared,
    Path(name): Path<String>,
    Json(request): Json<CredentialRequest>,
) -> Result<Json<IssuedCredential>, ApiError> {
    if name.len() > NAME_BYTES_MAX || (request.scopes.is_empty() && !request.revoke) {
        let message =
            format!("Give the token a name of at most {NAME_BYTES_MAX} characters, and a scope.");
        return Err(ApiError(
            StatusCode::CONFLICT,
            LaneProblem::Unavailable { message },
        ));
    }
    update_credential(&local, CredentialHolder::Program(name), request).await
}

async fn update_credential(
    local: &ServerState,
    holder: CredentialHolder,
    request: CredentialRequest,
) -> Result<Json<IssuedCredential>, ApiError> {
    let lane = &local.lane;
    let manager = lane.authenticate(&request.manager, &request.pin, Role::Manager);
    let manager = manager.await.map_err(to_api_error)?.id;
    if !request.revoke {
        let secret = lane.issue_credential(manager, holder, request.scopes).await;
        let secret = Some(secret.map_err(to_api_error)?);
        return Ok(Json(IssuedCredential { secret }));
    }
    if lane
        .revoke_credential(manager, holder)
        .await
        .map_err(to_api_error)?
    {
        return Ok(Json(IssuedCredential { secret: None }));
    }
    let message = "There is no such badge or token. Check the number or name.".to_owned();
    Err(ApiError(
        StatusCode::NOT_FOUND,
        LaneProblem::Unavailable { message },
    ))
}
