//! Operator accounts and sign-in.
//!
//! An attempt is counted in the database before its password is checked, so concurrent requests and additional
//! head office processes do not give an attacker more guesses. Hashing is slow, so the caller runs
//! [`OperatorPassword`]'s methods between transactions, on a thread that may block.

use std::collections::BTreeSet;
use std::str::FromStr;

use admin::{Actor, Permit};
use argon2::Argon2;
use argon2::password_hash::{PasswordHasher, PasswordVerifier, phc::PasswordHash};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::access::{
    Secret, check_name, check_region, end_credentials, issue, optional_region, require_access,
};
use crate::sql::{Cbor, params, sql_row};
use crate::{AccessScope, HeadOffice, HqError, HqToken, IssuedHqToken, Paged, Result, bail};

/// The name of a session that was started with the admin token. No account can have it.
pub const ADMIN_SESSION_NAME: &str = "Administrator";

const PASSWORD_CHARS_MIN: usize = 12;
const PASSWORD_CHARS_MAX: usize = 256;
const SESSION_MS: u64 = 12 * 60 * 60 * 1000;

/// After this many attempts in a row, the next must wait. The delay then doubles with each attempt.
const ATTEMPTS_WITHOUT_DELAY: u32 = 5;
const FIRST_DELAY_MS: u64 = 30_000;
const DELAY_MS_MAX: u64 = 15 * 60 * 1000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, strum::Display)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum OperatorRole {
    /// Has the `read` scope.
    Viewer,
    /// Has the `read` and `publish` scopes.
    Publisher,
    /// Has the `read`, `journals`, `publish` and `stores` scopes.
    Manager,
    /// Has every scope, always for the whole chain.
    Admin,
}

impl OperatorRole {
    fn scopes(self) -> BTreeSet<AccessScope> {
        use AccessScope::{Journals, Publish, Read, Stores};
        match self {
            OperatorRole::Viewer => [Read].into(),
            OperatorRole::Publisher => [Read, Publish].into(),
            OperatorRole::Manager => [Read, Journals, Publish, Stores].into(),
            OperatorRole::Admin => AccessScope::ALL.into(),
        }
    }
}

impl FromStr for OperatorRole {
    type Err = serde::de::value::Error;

    fn from_str(text: &str) -> Result<OperatorRole, Self::Err> {
        OperatorRole::deserialize(serde::de::value::StrDeserializer::new(text))
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OperatorAccount {
    pub name: String,
    pub role: OperatorRole,
    /// The region that the role applies to, or null for the whole chain.
    #[serde(default)]
    pub region: Option<String>,
}

sql_row!(OperatorAccount {
    name,
    role: Cbor::into_inner,
    region: optional_region
});

/// An Argon2id password hash in PHC format.
#[derive(Clone)]
pub struct OperatorPassword(String);

impl OperatorPassword {
    pub fn has_valid_length(password: &str) -> bool {
        (PASSWORD_CHARS_MIN..=PASSWORD_CHARS_MAX).contains(&password.chars().count())
    }

    /// Hashes a new password with a random salt. This takes 19 MiB and tens of milliseconds.
    pub fn new(password: &str, salt: [u8; 16]) -> Result<OperatorPassword> {
        if !OperatorPassword::has_valid_length(password) {
            bail!(
                Invalid,
                "a password must have {PASSWORD_CHARS_MIN} to {PASSWORD_CHARS_MAX} characters"
            );
        }
        let failed = |error| HqError::Invalid(format!("the password cannot be hashed: {error}"));

        let hash = Argon2::default().hash_password_with_salt(password.as_bytes(), &salt);
        Ok(OperatorPassword(hash.map_err(failed)?.to_string()))
    }

    /// Checks a password. Without a hash it fails after the same amount of work, so that the response time
    /// does not reveal which accounts exist.
    pub fn matches(hash: Option<&OperatorPassword>, password: &str) -> bool {
        let argon2 = Argon2::default();
        let password = password.as_bytes();
        let Some(hash) = hash.and_then(|hash| PasswordHash::new(&hash.0).ok()) else {
            let mut output = [0; 32];
            let _ = argon2.hash_password_into(password, &[0; 16], &mut output);
            std::hint::black_box(output);
            return false;
        };
        argon2.verify_password(password, &hash).is_ok()
    }
}

/// The two secrets with which an operator signs in.
#[derive(Clone)]
pub struct OperatorCredentials {
    pub password: OperatorPassword,
    pub totp_secret: [u8; 20],
}

impl HeadOffice {
    pub async fn add_operator(
        &self,
        actor: &Actor,
        account: OperatorAccount,
        credentials: OperatorCredentials,
        now_ms: u64,
    ) -> Result<()> {
        require_access(actor, Permit::Admin)?;

        check_name(&account.name)?;
        check_region(account.region.as_deref())?;
        if account.role == OperatorRole::Admin && account.region.is_some() {
            bail!(
                Invalid,
                "an admin cannot be limited to a region: use the manager role"
            );
        }
        let actor = actor.clone();
        self.write(move |tx| {
            let OperatorAccount { name, role, region } = &account;
            let added = tx.execute(
                "INSERT INTO account (name, role, region, password_hash, totp_secret, totp_step,
                                      attempts, retry_ms, created_ms)
                 VALUES ($1, $2, $3, $4, $5, 0, 0, 0, $6) ON CONFLICT (name) DO NOTHING",
                params![
                    name,
                    Cbor(role),
                    region.clone().unwrap_or_default(),
                    credentials.password.0,
                    credentials.totp_secret,
                    now_ms
                ],
            )?;
            if added == 0 {
                bail!(
                    Conflict,
                    "the account {name} exists: remove it first to replace it"
                );
            }
            let region = region.as_deref().unwrap_or("the chain");
            let detail = format!("{name} as {role} for {region}");
            tx.audit(&actor.name, "user.add", &detail, now_ms)
        })
        .await
    }

    /// Removes an account and ends its sessions, tokens and enrollment codes.
    pub async fn remove_operator(&self, actor: &Actor, name: String, now_ms: u64) -> Result<()> {
        require_access(actor, Permit::Admin)?;

        check_name(&name)?;
        let actor = actor.clone();
        self.write_revocation(move |tx| {
            if tx.execute("DELETE FROM account WHERE name = $1", params![name])? == 0 {
                bail!(
                    NotFound,
                    "there is no account {name}: see `lanemesh hq user list`"
                );
            }
            end_credentials(tx, &format!("user:{name}"))?;
            tx.audit(&actor.name, "user.remove", &name, now_ms)
        })
        .await
    }

    pub async fn operators(&self, after: String, limit: usize) -> Result<Paged<OperatorAccount>> {
        let rows = self.read(move |tx| {
            tx.fetch::<OperatorAccount>(
                "SELECT name, role, region FROM account WHERE name > $1 ORDER BY name LIMIT $2",
                params![after, limit + 1],
            )
        });
        Ok(Paged::from_rows(rows.await?, limit, |last| {
            last.name.clone()
        }))
    }

    /// Starts a session with every scope, after the caller has checked the admin token.
    pub async fn start_admin_session(
        &self,
        actor: &Actor,
        random: [u8; 32],
        now_ms: u64,
    ) -> Result<IssuedHqToken> {
        require_access(actor, Permit::Admin)?;

        let secret = Secret::generate(random);
        let token = HqToken {
            id: secret.id.clone(),
            name: ADMIN_SESSION_NAME.to_owned(),
            is_session: true,
            scopes: OperatorRole::Admin.scopes(),
            region: None,
            created_by: actor.name.clone(),
            created_ms: now_ms,
            expires_ms: now_ms + SESSION_MS,
            revoked_ms: None,
        };
        self.write(move |tx| issue(tx, &secret, token.clone(), "user.sign-in"))
            .await
    }

    /// Ends the sessions, tokens and enrollment codes that came from an admin token, whose actor is named `issuer`.
    pub async fn end_admin_credentials(&self, issuer: &'static str, now_ms: u64) -> Result<()> {
        self.write_revocation(move |tx| {
            end_credentials(tx, issuer)?;
            end_credentials(tx, &format!("user:{ADMIN_SESSION_NAME}"))?;

            let detail = "its sessions, tokens and enrollment codes have ended";
            tx.audit(issuer, "admin-token.replace", detail, now_ms)
        })
        .await
    }

    /// Counts and audits a sign-in attempt, and returns the credentials to check. Returns `None` if the account
    /// does not exist or must still wait after earlier attempts.
    pub async fn begin_sign_in(
        &self,
        name: String,
        now_ms: u64,
    ) -> Result<Option<OperatorCredentials>> {
        if check_name(&name).is_err() {
            return Ok(None);
        }

        self.write(move |tx| {
            let found: Option<(u32, _, _)> = tx.fetch_opt(
                "SELECT attempts, password_hash, totp_secret FROM account
                 WHERE name = $1 AND retry_ms <= $2 FOR UPDATE",
                params![name, now_ms],
            )?;
            let Some((attempts, hash, totp_secret)) = found else {
                return Ok(None);
            };

            let attempts = attempts.saturating_add(1);
            let retry_ms = delay_ms(attempts).map_or(0, |delay| now_ms + delay);
            tx.execute(
                "UPDATE account SET attempts = $1, retry_ms = $2 WHERE name = $3",
                params![attempts, retry_ms, name],
            )?;

            let detail = format!("{name}, attempt {attempts}");
            tx.audit("anonymous", "user.sign-in-attempt", &detail, now_ms)?;
            Ok(Some(OperatorCredentials {
                password: OperatorPassword(hash),
                totp_secret,
            }))
        })
        .await
    }

    /// Starts a session after the caller has checked the password, and the code for the time step `totp_step`.
    /// Returns `None` if that code was already used, or if the account was replaced in the meantime.
    pub async fn finish_sign_in(
        &self,
        name: String,
        checked: OperatorCredentials,
        totp_step: u64,
        random: [u8; 32],
        now_ms: u64,
    ) -> Result<Option<IssuedHqToken>> {
        let secret = Secret::generate(random);
        self.write(move |tx| {
            let accepted = tx.execute(
                "UPDATE account SET totp_step = $1, attempts = 0, retry_ms = 0
                 WHERE name = $2 AND password_hash = $3 AND totp_step < $1",
                params![totp_step, name, checked.password.0],
            )?;
            if accepted == 0 {
                return Ok(None);
            }

            let sql = "DELETE FROM api_token WHERE is_session = 1 AND expires_ms <= $1";
            tx.execute(sql, params![now_ms])?;

            let sql = "SELECT name, role, region FROM account WHERE name = $1";
            let account: OperatorAccount = tx.fetch_one(sql, params![name])?;

            let token = HqToken {
                id: secret.id.clone(),
                name: account.name,
                is_session: true,
                scopes: account.role.scopes(),
                region: account.region,
                created_by: format!("user:{name}"),
                created_ms: now_ms,
                expires_ms: now_ms + SESSION_MS,
                revoked_ms: None,
            };
            issue(tx, &secret, token, "user.sign-in").map(Some)
        })
        .await
    }
}

/// Returns how long an account must wait after this many attempts in a row.
fn delay_ms(attempts: u32) -> Option<u64> {
    let doublings = attempts.checked_sub(ATTEMPTS_WITHOUT_DELAY)?;
    let factor = 2_u64.saturating_pow(doublings);
    Some(FIRST_DELAY_MS.saturating_mul(factor).min(DELAY_MS_MAX))
}
