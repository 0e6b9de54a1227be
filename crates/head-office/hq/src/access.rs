//! Authorization, and the bearer tokens of programs and signed-in operators.
//!
//! Every operation that changes something takes an [`Actor`] and checks its permit and region itself, so the
//! pages and the API cannot differ.
//!
//! Only a token's hash is stored. Every token expires, and it is looked up on every request, so revoking it
//! takes effect at once in every process. A program token never has the `admin` scope, so it cannot outlive
//! its expiration by creating another.

use std::collections::BTreeSet;

use admin::{Access, AccessScope, Actor, Permit, Reach};
use api::request::{Routed, Sender};
use api::{Query, QueryReply};
use itertools::Itertools;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::health::DAY_MS;
use crate::sql::{Cbor, Tx, params, sql_row};
use crate::stock::region_of;
use crate::{HeadOffice, Paged, PublishScope, Result, bail};

const TOKEN_DAYS_MAX: u32 = 366;
const NAME_CHARS_MAX: usize = 64;

/// Fails unless the actor has a permit. The message names the scopes that give it.
fn require_permit(actor: &Actor, permit: Permit) -> Result<()> {
    if actor.may(permit) {
        return Ok(());
    }

    let alternatives = permit.access_scopes().iter();
    let scopes = alternatives
        .map(|all| all.iter().join(" and the "))
        .join(" or the ");
    bail!(
        Forbidden,
        "This request needs the {scopes} scope: ask an admin for access."
    )
}

/// Fails if the actor is limited to another region. The empty region needs access to the whole chain.
fn require_region(actor: &Actor, region: &str) -> Result<()> {
    match &actor.region {
        Some(own) if own != region => bail!(
            Forbidden,
            "Your access is limited to the region {own}: ask an admin for more."
        ),
        _ => Ok(()),
    }
}

/// Fails unless the actor has a permit and its reach. With [`Reach::Region`], the caller must still limit the
/// request to the actor's region.
pub fn require_access(actor: &Actor, access: impl Into<Access>) -> Result<()> {
    let Access(permit, reach) = access.into();
    require_permit(actor, permit)?;

    match reach {
        Reach::Region => Ok(()),
        Reach::Chain => require_region(actor, ""),
    }
}

/// Fails unless the actor has a permit in all of a scope. A regional actor cannot tell an unknown store from
/// one in another region.
pub(crate) fn authorize(
    tx: &Tx<'_>,
    actor: &Actor,
    permit: Permit,
    scope: &PublishScope,
) -> Result<()> {
    require_permit(actor, permit)?;

    let region = match scope {
        PublishScope::Chain => None,
        PublishScope::Region(region) => Some(region.clone()),
        PublishScope::Store(store) => region_of(tx, *store)?,
    };
    require_region(actor, &region.unwrap_or_default())
}

/// Cancels the unused enrollment codes that an actor has issued.
fn cancel_codes(tx: &Tx<'_>, issuer: &str) -> Result<()> {
    let sql = "DELETE FROM enrollment_code WHERE issued_by = $1 AND used_store IS NULL";
    tx.run(sql, params![issuer])
}

/// Ends the sessions and tokens that an actor has created, and the enrollment codes from the actor or from those.
pub(crate) fn end_credentials(tx: &Tx<'_>, issuer: &str) -> Result<()> {
    let sql = "DELETE FROM api_token WHERE created_by = $1
               RETURNING id, name, is_session, scopes, region, created_by, created_ms, expires_ms,
                         revoked_ms";
    for token in tx.fetch::<HqToken>(sql, params![issuer])? {
        cancel_codes(tx, &token.actor().name)?;
    }
    cancel_codes(tx, issuer)
}

/// A request for a program token.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct HqTokenRequest {
    /// The name of the program, for the audit log.
    pub name: String,
    pub scopes: BTreeSet<AccessScope>,
    /// Limits the token to the stores of one region.
    pub region: Option<String>,
    /// The number of days until the token expires, from 1 to 366.
    pub days: u32,
}

/// The description of a token, without its secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HqToken {
    pub id: String,
    /// The name of the program, or of the account if this is a session.
    pub name: String,
    pub is_session: bool,
    pub scopes: BTreeSet<AccessScope>,
    /// The region that the token is limited to, or null for the whole chain.
    pub region: Option<String>,
    pub created_by: String,
    pub created_ms: u64,
    pub expires_ms: u64,
    pub revoked_ms: Option<u64>,
}

sql_row!(HqToken {
    id,
    name,
    is_session,
    scopes: Cbor::into_inner,
    region: optional_region,
    created_by,
    created_ms,
    expires_ms,
    revoked_ms: |ms: u64| (ms != 0).then_some(ms)
});

impl HqToken {
    /// Returns the token's permits, and the name under which its changes are audited.
    pub fn actor(&self) -> Actor {
        let name = if self.is_session {
            format!("user:{}", self.name)
        } else {
            format!("token:{}:{}", self.name, self.id)
        };
        Actor::operator(name, &self.scopes, self.region.clone())
    }
}

/// A new token. Head office cannot show the secret again.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct IssuedHqToken {
    /// The value to send as `Authorization: Bearer SECRET`.
    pub secret: String,
    pub token: HqToken,
}

/// A token's secret, and the values that are stored in its place.
pub(crate) struct Secret {
    pub text: String,
    pub id: String,
    hash: blake3::Hash,
}

impl Secret {
    /// The prefix lets secret scanners recognize a leaked token.
    pub fn generate(random: [u8; 32]) -> Secret {
        Secret::new(format!("lmhq_{}", hex::encode(random)))
    }

    fn new(text: String) -> Secret {
        let hash = blake3::hash(text.as_bytes());
        let id = hex::encode(&hash.as_bytes()[..8]);
        Secret { text, id, hash }
    }
}

/// The sender of one of the requests in [`api::request`].
#[derive(Clone)]
pub struct RequestOrigin {
    pub(crate) actor: Actor,
    pub(crate) now_ms: u64,
}

impl HeadOffice {
    /// Answers a request that lanes answer as well, if its declaration allows that.
    pub async fn answer(&self, query: Query, actor: Actor, now_ms: u64) -> Result<QueryReply> {
        let declared = query.access();
        require_access(&actor, Access(declared.permit, Reach::Chain))?;

        let is_allowed = declared.allows(Sender::ChainOperator);
        let origin = RequestOrigin { actor, now_ms };
        match query.route() {
            Routed::Directory(call) if is_allowed => call.serve(self, &origin).await,
            _ => bail!(NotFound, "only a store can do this"),
        }
    }

    /// Creates a program token from 32 random bytes.
    pub async fn create_token(
        &self,
        actor: &Actor,
        request: HqTokenRequest,
        random: [u8; 32],
        now_ms: u64,
    ) -> Result<IssuedHqToken> {
        require_access(actor, Permit::Admin)?;

        check_name(&request.name)?;
        check_region(request.region.as_deref())?;
        if request.scopes.is_empty() || request.scopes.contains(&AccessScope::Admin) {
            bail!(
                Invalid,
                "a token needs at least one scope, and only operators can have the admin scope"
            );
        }
        if !(1..=TOKEN_DAYS_MAX).contains(&request.days) {
            bail!(
                Invalid,
                "a token must expire after 1 to {TOKEN_DAYS_MAX} days"
            );
        }
        let secret = Secret::generate(random);
        let token = HqToken {
            id: secret.id.clone(),
            name: request.name,
            is_session: false,
            scopes: request.scopes,
            region: request.region,
            created_by: actor.name.clone(),
            created_ms: now_ms,
            expires_ms: now_ms + u64::from(request.days) * DAY_MS,
            revoked_ms: None,
        };
        self.write(move |tx| issue(tx, &secret, token.clone(), "token.create"))
            .await
    }

    /// Returns the token with this secret, or `None` if it is unknown, expired or revoked.
    pub async fn find_token(&self, secret: &str, now_ms: u64) -> Result<Option<HqToken>> {
        let secret = Secret::new(secret.to_owned());
        let sql = "SELECT id, name, is_session, scopes, region, created_by, created_ms, expires_ms,
                          revoked_ms
                   FROM api_token WHERE id = $1 AND hash = $2 AND revoked_ms = 0 AND expires_ms > $3";

        self.queues
            .look_up(move |tx| {
                tx.fetch_opt(sql, params![secret.id, secret.hash.as_bytes(), now_ms])
            })
            .await
    }

    /// Lists tokens and sessions in the order of their ids.
    pub async fn tokens(&self, after: String, limit: usize) -> Result<Paged<HqToken>> {
        let rows = self.read(move |tx| {
            tx.fetch::<HqToken>(
                "SELECT id, name, is_session, scopes, region, created_by, created_ms, expires_ms,
                        revoked_ms
                 FROM api_token WHERE id > $1 ORDER BY id LIMIT $2",
                params![after, limit + 1],
            )
        });
        Ok(Paged::from_rows(rows.await?, limit, |last| last.id.clone()))
    }

    /// Revokes a token or ends a session. Repeating this changes nothing.
    pub async fn revoke_token(&self, actor: &Actor, id: String, now_ms: u64) -> Result<()> {
        let actor = actor.clone();
        self.write_revocation(move |tx| {
            let sql =
                "SELECT id, name, is_session, scopes, region, created_by, created_ms, expires_ms,
                              revoked_ms
                       FROM api_token WHERE id = $1 FOR UPDATE";
            let Some(token) = tx.fetch_opt::<HqToken>(sql, params![id])? else {
                bail!(
                    NotFound,
                    "there is no token {id}: see `lanemesh hq token list`"
                );
            };
            let holder = token.actor().name;
            if holder != actor.name {
                require_access(&actor, Permit::Admin)?;
            }
            if token.revoked_ms.is_some() {
                return Ok(());
            }

            if !token.is_session {
                cancel_codes(tx, &holder)?;
            }
            tx.execute(
                "UPDATE api_token SET revoked_ms = $1 WHERE id = $2",
                params![now_ms.max(1), id],
            )?;
            tx.audit(
                &actor.name,
                "token.revoke",
                &format!("{} ({id})", token.name),
                now_ms,
            )
        })
        .await
    }

    /// Fails unless all of a scope lies within the actor's part of the chain. The pages and the API both use this.
    pub async fn require_scope(&self, actor: &Actor, scope: PublishScope) -> Result<()> {
        if actor.region.is_none() {
            return Ok(());
        }

        let actor = actor.clone();
        self.read(move |tx| authorize(tx, &actor, Permit::Public, &scope))
            .await
    }

    /// Checks that the database answers queries.
    pub async fn check_database(&self) -> Result<()> {
        self.queues
            .look_up(|tx| tx.exists("SELECT id FROM audit_head", params![]))
            .await
            .map(drop)
    }
}

/// Stores a token and audits it as `action`.
pub(crate) fn issue(
    tx: &Tx<'_>,
    secret: &Secret,
    token: HqToken,
    action: &str,
) -> Result<IssuedHqToken> {
    tx.execute(
        "INSERT INTO api_token (id, hash, name, is_session, scopes, region, created_by, created_ms,
                                expires_ms, revoked_ms)
         VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, 0)",
        params![
            token.id,
            secret.hash.as_bytes(),
            token.name,
            token.is_session,
            Cbor(&token.scopes),
            token.region.clone().unwrap_or_default(),
            token.created_by,
            token.created_ms,
            token.expires_ms
        ],
    )?;

    let detail = format!(
        "{} ({}) with {} for {}",
        token.name,
        token.id,
        token.scopes.iter().join(", "),
        token.region.as_deref().unwrap_or("the chain")
    );
    tx.audit(&token.created_by, action, &detail, token.created_ms)?;

    Ok(IssuedHqToken {
        secret: secret.text.clone(),
        token,
    })
}

/// Converts a stored region, in which an empty string means the whole chain.
pub(crate) fn optional_region(stored: String) -> Option<String> {
    (!stored.is_empty()).then_some(stored)
}

/// Checks the name of an account or a token. The alphabet keeps names unambiguous in the audit log and in URLs.
pub(crate) fn check_name(name: &str) -> Result<()> {
    let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || "._-@".contains(c);
    let starts_well = name.starts_with(|c: char| c.is_ascii_alphanumeric());
    if starts_well && name.len() <= NAME_CHARS_MAX && name.chars().all(is_allowed) {
        return Ok(());
    }
    bail!(
        Invalid,
        "a name must start with a letter or digit, and have at most {NAME_CHARS_MAX} lowercase \
         letters, digits and the characters . _ - @"
    )
}

/// Rejects an empty region in particular, because it would be stored as access to the whole chain.
pub(crate) fn check_region(region: Option<&str>) -> Result<()> {
    let is_valid = |region: &str| {
        (1..=NAME_CHARS_MAX).contains(&region.chars().count()) && !region.contains(char::is_control)
    };
    if region.is_none_or(is_valid) {
        return Ok(());
    }
    bail!(
        Invalid,
        "a region must have 1 to {NAME_CHARS_MAX} characters: omit it for the whole chain"
    )
}
