//! Authenticates operators and programs, and checks their scopes and regions.

use admin::{Access, Actor};
use axum::body::Bytes;
use axum::extract::{FromRequest, FromRequestParts, Request, State};
use axum::http::header::AUTHORIZATION;
use axum::http::request::Parts;
use axum::http::{HeaderMap, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use ledger::StoreId;

use super::budgets::Party;
use super::limits::Admission;
use super::{AppState, Problem, now_ms};
use crate::ADMIN_TOKEN_FILE;

/// The operator or program that sent a request.
///
/// The handler of a route with [`admin::Reach::Region`] must limit its response to the caller's region, or pass
/// the actor to an operation that does.
#[derive(Clone)]
pub(crate) struct Caller {
    pub hq: hq::HeadOffice,
    pub actor: Actor,
    /// The id of the token, or `None` for the admin token.
    pub token: Option<String>,
}

impl Caller {
    /// Returns the region that the caller is limited to, or `None` for the whole chain.
    pub fn region(&self) -> Option<String> {
        self.actor.region.clone()
    }

    /// Checks access to a store. A regional caller cannot tell an unknown store from one in another region.
    pub async fn require_store(&self, store: StoreId) -> Result<(), Problem> {
        let scope = hq::PublishScope::Store(store);
        Ok(self.hq.require_scope(&self.actor, scope).await?)
    }
}

impl FromRequestParts<AppState> for Caller {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &AppState) -> Result<Caller, Problem> {
        let caller = parts.extensions.get::<Caller>().cloned();
        caller.ok_or_else(|| Problem::internal("a route without a scope asked for its caller"))
    }
}

/// The access that a route requires.
#[derive(Clone)]
pub(super) struct Guard {
    pub state: AppState,
    pub access: Access,
}

/// Checks the bearer token before the request's body is read, and again just before its handler runs. The caller decides
/// how long the wait in between is, and could otherwise hold a request until after a revocation.
pub(super) async fn authorize(
    State(guard): State<Guard>,
    request: Request,
    next: Next,
) -> Result<Response, Problem> {
    let (mut parts, body) = request.into_parts();
    let caller = authenticate(&guard.state, &parts.headers).await?;
    hq::require_access(&caller.actor, guard.access)?;

    let admission = Admission::of(&parts.extensions)?;
    admission.identify(match caller.token {
        Some(_) => Party::Operator(caller.actor),
        None => Party::AdminToken,
    })?;
    let body = match Bytes::from_request(Request::from_parts(parts.clone(), body), &()).await {
        Ok(body) => body,
        Err(rejection) => return Ok(rejection.into_response()),
    };
    let turn = admission.turn().await;

    let caller = authenticate(&guard.state, &parts.headers).await?;
    hq::require_access(&caller.actor, guard.access)?;

    parts.extensions.insert(caller);

    // The task keeps the turn if the caller disconnects, because the database goes on working for them.
    let handled = tokio::spawn(async move {
        let _turn = turn;
        next.run(Request::from_parts(parts, body.into())).await
    });
    handled.await.map_err(Problem::internal)
}

async fn authenticate(state: &AppState, headers: &HeaderMap) -> Result<Caller, Problem> {
    let refused = || {
        let message = "The token is missing, wrong, expired or revoked: sign in with `lanemesh hq \
                       login`, or send a token from `lanemesh hq token create` as 'Authorization: \
                       Bearer …'.";
        Problem::new(StatusCode::UNAUTHORIZED, message)
    };
    let offered = offered_token(headers).ok_or_else(refused)?;

    let (actor, token) = if state.admin_token.matches(offered) {
        (Actor::unrestricted(ADMIN_TOKEN_FILE), None)
    } else {
        let token = state.hq.find_token(offered, now_ms()).await?;
        let token = token.ok_or_else(refused)?;
        (token.actor(), Some(token.id))
    };
    Ok(Caller {
        hq: state.hq.clone(),
        actor,
        token,
    })
}

fn offered_token(headers: &HeaderMap) -> Option<&str> {
    let value = headers.get(AUTHORIZATION)?.to_str().ok()?;
    let (scheme, token) = value.split_once(' ')?;
    scheme
        .eq_ignore_ascii_case("bearer")
        .then_some(token.trim())
}
