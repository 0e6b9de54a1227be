//! The local API's access control endpoints: managers, badges and program tokens.

use std::collections::BTreeSet;

use admin::Actor;
use api::{BackOfficeReply, BackOfficeRequest, LaneProblem, QueryReply};
use axum::extract::{FromRequestParts, Path};
use axum::http::StatusCode;
use axum::http::request::Parts;
use catalog::{EmployeeId, TokenScope};
use lane::QueryCaller::Verified;
use lane::{Authorization, Lane};
use model::Pin;
use openapi::{DescribeRequest, Operation};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{ApiError, Json, JsonResult, Route, Shared, verify_manager};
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
        Route::get(
            "/v1/tokens",
            "Lists the programs' tokens that still work.",
            tokens,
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
pub(super) struct Author(pub Actor);

impl FromRequestParts<Lane> for Author {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, lane: &Lane) -> Result<Author, ApiError> {
        if let Some(program) = parts.extensions.remove::<Actor>() {
            return Ok(Author(program));
        }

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
        match lane.access.authorize(&credentials).await {
            Ok(author) => Ok(Author(author)),
            Err(problem @ LaneProblem::Refused { .. }) => {
                Err(ApiError(StatusCode::FORBIDDEN, problem))
            }
            Err(problem) => Err(problem.into()),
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

async fn author(Author(author): Author) -> JsonResult<String> {
    Ok(Json(author.name))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct EnrollStoreRequest {
    /// An enrollment code, or the new URL of the head office that the store is enrolled with.
    code: String,
}

/// Returns head office's URL.
async fn enroll(
    lane: Shared,
    Author(author): Author,
    Json(request): Json<EnrollStoreRequest>,
) -> JsonResult<String> {
    let query = api::Query::Enroll { code: request.code };
    ask!(lane, Verified(author), query, QueryReply::Enrolled(url) => Ok(Json(url)))
}

async fn office_access(
    lane: Shared,
    Author(author): Author,
    Json(request): Json<BackOfficeRequest>,
) -> JsonResult<BackOfficeReply> {
    let query = api::Query::BackOffice { request };
    ask!(lane, Verified(author), query, QueryReply::BackOffice(reply) => Ok(Json(reply)))
}

async fn office_link(lane: Shared, Author(author): Author) -> JsonResult<String> {
    ask!(lane, Verified(author), api::Query::OfficeLink, QueryReply::Issued(link) => Ok(Json(link.0)))
}

async fn tokens(lane: Shared, Author(author): Author) -> JsonResult<Vec<api::IssuedToken>> {
    ask!(lane, Verified(author), api::Query::Tokens, QueryReply::Tokens(all) => Ok(Json(all)))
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
    lane: Shared,
    Path(employee): Path<EmployeeId>,
    Json(request): Json<CredentialRequest>,
) -> JsonResult<IssuedCredential> {
    let query = api::Query::Badge {
        employee,
        revoke: request.revoke,
    };
    update_credential(&lane, query, request).await
}

async fn token(
    lane: Shared,
    Path(name): Path<String>,
    Json(request): Json<CredentialRequest>,
) -> JsonResult<IssuedCredential> {
    if name.len() > NAME_BYTES_MAX || (request.scopes.is_empty() && !request.revoke) {
        let message =
            format!("Give the token a name of at most {NAME_BYTES_MAX} characters, and a scope.");
        return Err(LaneProblem::invalid(message).into());
    }
    let scopes = if request.revoke {
        BTreeSet::new()
    } else {
        request.scopes.clone()
    };
    update_credential(&lane, api::Query::Token { name, scopes }, request).await
}

async fn update_credential(
    lane: &Lane,
    query: api::Query,
    request: CredentialRequest,
) -> JsonResult<IssuedCredential> {
    let manager = verify_manager(lane, &request.manager.0, request.pin).await?;
    let secret = match lane.answer(manager, query).await? {
        QueryReply::Issued(secret) => Some(secret.0),
        _ => None,
    };
    Ok(Json(IssuedCredential { secret }))
}
