//! Routes for operator accounts, sessions, program tokens and the audit log.

use std::sync::Arc;

use admin::{Actor, Permit};
use axum::Json;
use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use axum::response::NoContent;
use hq::{
    AuditRecord, HqToken, HqTokenRequest, IssuedHqToken, OperatorAccount, OperatorCredentials,
    OperatorPassword, Paged, page_limit,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::budgets::Turn;
use super::{AppState, Caller, JsonResult, PageQuery, Problem, Routes, now_ms, random_bytes};
use crate::totp;

/// The maximum number of requests that are hashing a password or waiting to.
const HASHING_QUEUE_MAX: usize = 8;

/// Lets one request at a time hash a password. Anyone can try to sign in, so this must take neither more than
/// one core nor more than a few connections.
pub(super) struct HashingQueue {
    places: Arc<Semaphore>,
    turn: Arc<Semaphore>,
}

impl HashingQueue {
    pub fn new() -> HashingQueue {
        HashingQueue {
            places: Arc::new(Semaphore::new(HASHING_QUEUE_MAX)),
            turn: Arc::new(Semaphore::new(1)),
        }
    }

    async fn wait_for_turn(&self) -> Result<Turn, Problem> {
        let turn = self.turn.clone().acquire_owned().await;
        turn.map_err(Problem::internal)
    }

    /// Limits the strangers in the queue.
    fn take_place(&self) -> Result<OwnedSemaphorePermit, Problem> {
        self.places
            .clone()
            .try_acquire_owned()
            .map_err(|_| Problem::busy())
    }
}

pub(crate) fn routes(routes: &mut Routes) {
    use Permit::{Admin, View};
    routes.post("/v1/users", Admin, "Adds an operator account.", add_user);
    routes.get("/v1/users", Admin, "Lists operator accounts.", users);
    routes.delete(
        "/v1/users/{name}",
        Admin,
        "Removes an operator account and ends its sessions and tokens.",
        remove_user,
    );
    routes.post_without_token(
        "/v1/sessions",
        super::limits::SMALL_BODY_BYTES,
        "Signs an operator in for 12 hours.",
        sign_in,
    );
    routes.post(
        "/v1/sessions/admin",
        Admin,
        "Exchanges the admin token for a session of 12 hours.",
        admin_session,
    );
    routes.delete(
        "/v1/sessions/current",
        View,
        "Revokes the token that this request carries.",
        sign_out,
    );
    routes.post(
        "/v1/tokens",
        Admin,
        "Creates a program token.",
        create_token,
    );
    routes.get("/v1/tokens", Admin, "Lists tokens and sessions.", tokens);
    routes.delete(
        "/v1/tokens/{id}",
        Admin,
        "Revokes a token or ends a session.",
        revoke_token,
    );
    routes.get(
        "/v1/audit",
        Admin,
        "Lists changes, oldest first.",
        audit_log,
    );
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewUser {
    account: OperatorAccount,
    /// From 12 to 256 characters.
    password: String,
}

#[derive(Serialize, JsonSchema)]
pub struct AddedUser {
    /// The Base32 secret for the operator's authenticator app. Head office does not show it again.
    pub totp_secret: String,
    /// The same secret as an `otpauth:` URI.
    pub totp_uri: String,
}

async fn add_user(
    State(state): State<AppState>,
    caller: Caller,
    Json(NewUser { account, password }): Json<NewUser>,
) -> JsonResult<AddedUser> {
    let added = create_user(&state, &caller.actor, account, password);
    added.await.map(Json)
}

pub(super) async fn create_user(
    state: &AppState,
    actor: &Actor,
    account: OperatorAccount,
    password: String,
) -> Result<AddedUser, Problem> {
    let salt = random_bytes()?;
    let secret = random_bytes()?;
    let turn = state.hashing.wait_for_turn().await?;
    let credentials = OperatorCredentials {
        password: hash(turn, move || OperatorPassword::new(&password, salt)).await??,
        totp_secret: secret,
    };
    let totp_secret = totp::base32(&secret);
    let name = &account.name;
    let totp_uri = format!("otpauth://totp/Lanemesh:{name}?secret={totp_secret}&issuer=Lanemesh");
    state
        .hq
        .add_operator(actor, account, credentials, now_ms())
        .await?;
    Ok(AddedUser {
        totp_secret,
        totp_uri,
    })
}

async fn users(
    State(state): State<AppState>,
    Query(page): Query<PageQuery>,
) -> JsonResult<Paged<OperatorAccount>> {
    let after = page.after.unwrap_or_default();
    let limit = page_limit(page.limit);
    Ok(Json(state.hq.operators(after, limit).await?))
}

async fn remove_user(caller: Caller, Path(name): Path<String>) -> Result<NoContent, Problem> {
    caller
        .hq
        .remove_operator(&caller.actor, name, now_ms())
        .await?;
    Ok(NoContent)
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct SignIn {
    name: String,
    password: String,
    /// The six digits that the operator's authenticator app shows.
    code: String,
}

async fn sign_in(
    State(state): State<AppState>,
    Json(request): Json<SignIn>,
) -> JsonResult<IssuedHqToken> {
    start_session(&state, request.name, request.password, request.code)
        .await
        .map(Json)
}

async fn admin_session(caller: Caller) -> JsonResult<IssuedHqToken> {
    // An operator could otherwise approve their own changes under this second name.
    if caller.token.is_some() {
        let message = "This request needs the admin token: sign in with your password instead.";
        return Err(Problem::new(StatusCode::FORBIDDEN, message));
    }
    let session = caller
        .hq
        .start_admin_session(&caller.actor, random_bytes()?, now_ms());
    Ok(Json(session.await?))
}

pub(super) async fn start_session(
    state: &AppState,
    name: String,
    password: String,
    code: String,
) -> Result<IssuedHqToken, Problem> {
    // One message for every cause reveals neither which accounts exist nor which factor was right.
    let refused = || {
        let message = "The name, password or code is wrong, or there were too many attempts. Try \
                       again with a new code. After five failures, wait for up to 15 minutes.";
        Problem::new(StatusCode::UNAUTHORIZED, message)
    };
    let _place = state.hashing.take_place()?;
    // Taking the turn first also limits the rate at which strangers can cause writes.
    let turn = state.hashing.wait_for_turn().await?;
    let credentials = state.hq.begin_sign_in(name.clone(), now_ms()).await?;
    let stored = credentials.as_ref().map(|known| known.password.clone());
    let matches = hash(turn, move || {
        OperatorPassword::matches(stored.as_ref(), &password)
    })
    .await?;
    if !matches {
        return Err(refused());
    }

    let credentials = credentials.ok_or_else(refused)?;
    let step = totp::verify(&credentials.totp_secret, &code, now_ms()).ok_or_else(refused)?;
    let session = state
        .hq
        .finish_sign_in(name, credentials, step, random_bytes()?, now_ms());
    session.await?.ok_or_else(refused)
}

/// Runs `work` on a blocking thread, which keeps the turn even if the client disconnects.
async fn hash<T: Send + 'static>(
    turn: Turn,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Problem> {
    let task = tokio::task::spawn_blocking(move || {
        let _turn = turn;
        work()
    });
    task.await.map_err(Problem::internal)
}

async fn sign_out(caller: Caller) -> Result<NoContent, Problem> {
    let id = caller.token.ok_or_else(|| {
        Problem::bad_request("To replace the admin token, delete its file and restart head office.")
    })?;
    caller.hq.revoke_token(&caller.actor, id, now_ms()).await?;
    Ok(NoContent)
}

async fn create_token(
    caller: Caller,
    Json(request): Json<HqTokenRequest>,
) -> JsonResult<IssuedHqToken> {
    let issued = caller
        .hq
        .create_token(&caller.actor, request, random_bytes()?, now_ms());
    Ok(Json(issued.await?))
}

async fn tokens(
    State(state): State<AppState>,
    Query(page): Query<PageQuery>,
) -> JsonResult<Paged<HqToken>> {
    let after = page.after.unwrap_or_default();
    let limit = page_limit(page.limit);
    Ok(Json(state.hq.tokens(after, limit).await?))
}

async fn revoke_token(caller: Caller, Path(id): Path<String>) -> Result<NoContent, Problem> {
    caller.hq.revoke_token(&caller.actor, id, now_ms()).await?;
    Ok(NoContent)
}

async fn audit_log(
    State(state): State<AppState>,
    Query(page): Query<PageQuery>,
) -> JsonResult<Paged<AuditRecord>> {
    let after = page.after.as_deref().map_or(Ok(0), str::parse);
    let after = after.map_err(|_| Problem::bad_request("`after` must be a record's number."))?;
    Ok(Json(
        state.hq.audit_log(after, page_limit(page.limit)).await?,
    ))
}
