//! The local API's access control endpoints: managers, badges and program tokens.

use std::collections::BTreeSet;

use admin::Actor;
use api::{BackOfficeReply, BackOfficeRequest, LaneProblem, request};
use axum::extract::{FromRef, FromRequestParts, Path};
use axum::http::StatusCode;
use axum::http::request::Parts;
use catalog::{EmployeeId, TokenScope};
use lane::Authorization;
use model::Pin;
use openapi::{DescribeRequest, Operation};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::routing::Requests;
use super::{ApiError, Json, JsonResult, Route, Sender};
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

impl<S: Sync> FromRequestParts<S> for Author
where
    Requests: FromRef<S>,
{
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Author, ApiError> {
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
        match Requests::from_ref(state).authorize(&credentials).await {
            Ok(author) => Ok(Author(author)),
            Err(problem @ LaneProblem::Refused { .. }) => {
                Err(ApiError(StatusCode::FORBIDDEN, Box::new(problem)))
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
    /// Whether to join even though the chain changes some of the store's records. Without this, such a request is
    /// refused with a list of the differences.
    #[serde(default)]
    confirm: bool,
}

/// Returns head office's URL.
async fn enroll(
    lane: Sender,
    Author(author): Author,
    Json(request): Json<EnrollStoreRequest>,
) -> JsonResult<String> {
    let request = request::Enroll {
        code: request.code,
        is_confirmed: request.confirm,
    };
    match lane.ask_as(author, request).await? {
        api::EnrollReply::Enrolled(url) => Ok(Json(url)),
        api::EnrollReply::Question(differences) => {
            const UNCONFIRMED: &str = "Nothing was changed. To join the chain on these terms, add --yes, or \"confirm\": true in the API.";

            let locale = i18n::Language::English;
            let mut lines = Vec::from_iter(differences.iter().map(|it| it.localize(locale)));
            lines.push(UNCONFIRMED.to_owned());
            Err(api::LaneProblem::invalid(lines.join("\n")).into())
        }
    }
}

async fn office_access(
    lane: Sender,
    Author(author): Author,
    Json(request): Json<BackOfficeRequest>,
) -> JsonResult<BackOfficeReply> {
    Ok(Json(
        lane.ask_as(author, request::BackOffice { request }).await?,
    ))
}

async fn office_link(lane: Sender, Author(author): Author) -> JsonResult<String> {
    Ok(Json(lane.ask_as(author, request::OfficeLink {}).await?.0))
}

async fn tokens(lane: Sender, Author(author): Author) -> JsonResult<Vec<api::IssuedToken>> {
    Ok(Json(lane.ask_as(author, request::Tokens {}).await?))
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
    lane: Sender,
    Path(employee): Path<EmployeeId>,
    Json(request): Json<CredentialRequest>,
) -> JsonResult<IssuedCredential> {
    let manager = lane.manager(&request.manager.0, request.pin).await?;
    let secret = if request.revoke {
        lane.ask_as(manager, request::RevokeBadge { employee })
            .await?;
        None
    } else {
        Some(
            lane.ask_as(manager, request::IssueBadge { employee })
                .await?
                .0,
        )
    };
    Ok(Json(IssuedCredential { secret }))
}

async fn token(
    lane: Sender,
    Path(name): Path<String>,
    Json(request): Json<CredentialRequest>,
) -> JsonResult<IssuedCredential> {
    if name.len() > NAME_BYTES_MAX || (request.scopes.is_empty() && !request.revoke) {
        let message =
            format!("Give the token a name of at most {NAME_BYTES_MAX} characters, and a scope.");
        return Err(LaneProblem::invalid(message).into());
    }

    let manager = lane.manager(&request.manager.0, request.pin).await?;
    let secret = if request.revoke {
        lane.ask_as(manager, request::RevokeToken { name }).await?;
        None
    } else {
        let scopes = request.scopes;
        Some(
            lane.ask_as(manager, request::IssueToken { name, scopes })
                .await?
                .0,
        )
    };
    Ok(Json(IssuedCredential { secret }))
}
