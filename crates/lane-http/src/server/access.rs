//! The part of the local API about who may change the store: managers, badges and the tokens of programs.

use std::collections::BTreeSet;
use std::sync::Arc;

use api::Problem;
use axum::Json;
use axum::extract::{FromRequestParts, Path, State};
use axum::http::StatusCode;
use axum::http::request::Parts;
use catalog::{EmployeeId, Role};
use lane::Authorization;
use ledger::{CredentialHolder, TokenScope};
use sale::Pin;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::description::{Operation, Taken};
use super::{Failure, Local, Route, Shared, failure};
use crate::client::{MANAGER_HEADER, PIN_HEADER, TOKEN_HEADER};

const NAME_BYTES_MAX: usize = 40;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::get(
            "/v1/author",
            "Checks a manager or a token, and answers the name under which their changes are journalled.",
            author,
        ),
        Route::post(
            "/v1/employees/{number}/badge",
            "Issues a badge, replacing the employee's last one, or revokes it.",
            badge,
        ),
        Route::post(
            "/v1/tokens/{name}",
            "Issues a token for a program, replacing its last one, or revokes it.",
            token,
        ),
    ]
}

/// The manager or program that a request's headers prove.
pub(super) struct Author(pub String);

impl FromRequestParts<Arc<Local>> for Author {
    type Rejection = Failure;

    async fn from_request_parts(parts: &mut Parts, local: &Arc<Local>) -> Result<Author, Failure> {
        let headers = [MANAGER_HEADER, PIN_HEADER, TOKEN_HEADER].map(|name| {
            let value = parts.headers.get(name)?;
            Some(String::from_utf8_lossy(value.as_bytes()).into_owned())
        });
        let given = match headers {
            [_, _, Some(token)] => Authorization::Token(token),
            [manager, Some(pin), _] => {
                Authorization::Manager(EmployeeId(manager.unwrap_or_default()), Pin(pin))
            }
            _ => Authorization::None,
        };
        match local.lane.authorize(&given).await {
            Ok(author) => Ok(Author(author)),
            Err(problem @ Problem::Refused { .. }) => Err(Failure(StatusCode::FORBIDDEN, problem)),
            Err(problem) => Err(failure(problem)),
        }
    }
}

impl Taken for Author {
    fn describe(operation: &mut Operation<'_>) {
        for (name, about) in [
            (
                MANAGER_HEADER,
                "A manager's number. A store that has managers answers 403 without one or a token.",
            ),
            (PIN_HEADER, "That manager's PIN or badge."),
            (TOKEN_HEADER, "A program's token, instead of a manager."),
        ] {
            operation.parameter(
                "header",
                name,
                false,
                json!({ "type": "string", "description": about }),
            );
        }
    }
}

async fn author(_: Shared, Author(author): Author) -> Result<Json<String>, Failure> {
    Ok(Json(author))
}

/// A manager's request to issue or revoke a badge or a token.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct CredentialRequest {
    manager: EmployeeId,
    pin: Pin,
    /// What a token may change.
    #[serde(default)]
    scopes: BTreeSet<TokenScope>,
    #[serde(default)]
    revoke: bool,
}

#[derive(Serialize, JsonSchema)]
struct IssuedCredential {
    /// Shown only this once; null after a revocation.
    secret: Option<String>,
}

async fn badge(
    State(local): Shared,
    Path(number): Path<EmployeeId>,
    Json(request): Json<CredentialRequest>,
) -> Result<Json<IssuedCredential>, Failure> {
    set(&local, CredentialHolder::Employee(number), request).await
}

async fn token(
    State(local): Shared,
    Path(name): Path<String>,
    Json(request): Json<CredentialRequest>,
) -> Result<Json<IssuedCredential>, Failure> {
    if name.len() > NAME_BYTES_MAX || (request.scopes.is_empty() && !request.revoke) {
        let message =
            format!("Give the token a name of at most {NAME_BYTES_MAX} letters, and a scope.");
        return Err(Failure(
            StatusCode::CONFLICT,
            Problem::Unavailable { message },
        ));
    }
    set(&local, CredentialHolder::Program(name), request).await
}

async fn set(
    local: &Local,
    holder: CredentialHolder,
    request: CredentialRequest,
) -> Result<Json<IssuedCredential>, Failure> {
    let lane = &local.lane;
    let manager = lane.prove(&request.manager, &request.pin, Role::Manager);
    let manager = manager.await.map_err(failure)?.id;
    if !request.revoke {
        let secret = lane.issue(manager, holder, request.scopes).await;
        let secret = Some(secret.map_err(failure)?);
        return Ok(Json(IssuedCredential { secret }));
    }
    if lane.revoke(manager, holder).await.map_err(failure)? {
        return Ok(Json(IssuedCredential { secret: None }));
    }
    let message = "There is no such badge or token. Check the number or name.".to_owned();
    Err(Failure(
        StatusCode::NOT_FOUND,
        Problem::Unavailable { message },
    ))
}
