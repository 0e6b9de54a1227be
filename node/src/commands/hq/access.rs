//! `lanemesh hq user`, `token`, `login`, `logout` and `audit`.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use clap::{Args, Subcommand};
use hq::{
    AccessScope, AuditRecord, HqToken, HqTokenRequest, IssuedHqToken, OperatorAccount, OperatorRole,
};
use hq_http::{HqAddress, OperatorClient};
use itertools::Itertools;
use serde_json::{Value, json};

use super::connection::{HqConnection, Session};
use crate::commands::{is_interactive, join_lines, read_secret, runtime};
use crate::report::Report;

const WHOLE_CHAIN: &str = "the whole chain";

#[derive(Subcommand)]
pub enum HqUserCommand {
    /// Add an account, and show the secret for its authenticator app.
    Add {
        /// The name to sign in with, in lowercase.
        name: String,
        /// One of viewer, publisher, manager and admin.
        #[arg(long)]
        role: OperatorRole,
        /// Limit the role to the stores of this region [default: the whole chain].
        #[arg(long)]
        region: Option<String>,
        /// Read the password from the first line of this file [default: prompt].
        #[arg(long, value_name = "FILE")]
        password_file: Option<PathBuf>,
        #[command(flatten)]
        office: HqConnection,
    },
    /// List the accounts.
    List(HqConnection),
    /// Remove an account, and end its sessions and tokens.
    Remove {
        /// The name of the account.
        name: String,
        #[command(flatten)]
        office: HqConnection,
    },
}

#[derive(Subcommand)]
pub enum HqTokenCommand {
    /// Create a token and print it. It cannot be shown again.
    Create {
        /// The name of the program, in lowercase.
        name: String,
        /// One or more of read, journals, publish, stores and metrics, separated by commas.
        #[arg(long, required = true, value_delimiter = ',')]
        scope: Vec<AccessScope>,
        /// Limit the token to the stores of this region [default: the whole chain].
        #[arg(long)]
        region: Option<String>,
        /// The number of days until the token expires, at most 366.
        #[arg(long, default_value_t = 90)]
        days: u32,
        #[command(flatten)]
        office: HqConnection,
    },
    /// List tokens and operators' sessions.
    List(HqConnection),
    /// Revoke a token or end a session, with immediate effect.
    Revoke {
        /// The id that `list` shows.
        id: String,
        #[command(flatten)]
        office: HqConnection,
    },
}

#[derive(Args)]
pub struct HqLoginArgs {
    /// The name of your account.
    name: String,
    /// The URL of head office. To pin its own certificate, append `#` and the fingerprint from the file
    /// `address` in its data directory.
    #[arg(long, value_name = "URL")]
    to: HqAddress,
    /// Read the password from the first line of this file [default: prompt].
    #[arg(long, value_name = "FILE")]
    password_file: Option<PathBuf>,
    /// The six digits that your authenticator app shows [default: prompt].
    #[arg(long)]
    code: Option<String>,
}

#[derive(Args)]
pub struct HqAuditArgs {
    /// Show only the records that follow the one with this number.
    #[arg(long, value_name = "NUMBER", default_value_t = 0)]
    after: u64,
    #[command(flatten)]
    office: HqConnection,
}

pub fn user(command: &HqUserCommand) -> Result<Report> {
    match command {
        HqUserCommand::Add {
            name,
            role,
            region,
            password_file,
            office,
        } => {
            let account = OperatorAccount {
                name: name.clone(),
                role: *role,
                region: region.clone(),
            };
            add_user(&account, password_file.as_deref(), office)
        }
        HqUserCommand::List(office) => {
            let users: Vec<OperatorAccount> = office.list("/v1/users")?;
            let line = |user: &OperatorAccount| {
                format!(
                    "{}: {} for {}",
                    user.name,
                    user.role,
                    user.region.as_deref().unwrap_or(WHOLE_CHAIN)
                )
            };
            let text = join_lines(users.iter().map(line), "There are no accounts.");
            Ok(Report::success(text, json!({ "users": users })))
        }
        HqUserCommand::Remove { name, office } => {
            delete(office, "/v1/users", name)?;
            let text = format!(
                "Removed {name}, and ended their sessions and the tokens that they created."
            );
            Ok(Report::done(text))
        }
    }
}

fn add_user(
    account: &OperatorAccount,
    password_file: Option<&Path>,
    office: &HqConnection,
) -> Result<Report> {
    let password = read_password(password_file)?;
    if password_file.is_none() {
        let repeated = prompt("Repeat the password", "--password-file")?;
        ensure!(
            repeated == password,
            "the passwords differ, so no account was added"
        );
    }
    let body = json!({ "account": account, "password": password });
    let added: Value = office.post("/v1/users", &body)?;
    let text = format!(
        "Added {}. Enter this secret in an authenticator app now, because it is not shown again:\n{}",
        account.name,
        added["totp_secret"].as_str().unwrap_or_default(),
    );
    Ok(Report::success(text, added))
}

pub fn token(command: &HqTokenCommand) -> Result<Report> {
    match command {
        HqTokenCommand::Create {
            name,
            scope,
            region,
            days,
            office,
        } => {
            let request = HqTokenRequest {
                name: name.clone(),
                scopes: scope.iter().copied().collect(),
                region: region.clone(),
                days: *days,
            };
            let issued: IssuedHqToken = office.post("/v1/tokens", &request)?;
            // Only the secret is printed, so that it can be redirected to a file.
            Ok(Report::success(&issued.secret, json!(issued)))
        }
        HqTokenCommand::List(office) => {
            let tokens: Vec<HqToken> = office.list("/v1/tokens")?;
            let text = join_lines(tokens.iter().map(describe_token), "There are no tokens.");
            Ok(Report::success(text, json!({ "tokens": tokens })))
        }
        HqTokenCommand::Revoke { id, office } => {
            delete(office, "/v1/tokens", id)?;
            Ok(Report::done(format!("Revoked {id}.")))
        }
    }
}

fn describe_token(token: &HqToken) -> String {
    let kind = if token.is_session { "session" } else { "token" };
    let validity = match token.revoked_ms {
        Some(revoked_ms) => format!("revoked at {}", utc(revoked_ms)),
        None => format!("valid until {}", utc(token.expires_ms)),
    };
    format!(
        "{}  {kind} of {}: {} for {}; created by {}; {validity}",
        token.id,
        token.name,
        token.scopes.iter().join(", "),
        token.region.as_deref().unwrap_or(WHOLE_CHAIN),
        token.created_by,
    )
}

pub fn login(args: &HqLoginArgs) -> Result<Report> {
    let password = read_password(args.password_file.as_deref())?;
    let code = args
        .code
        .clone()
        .map_or_else(|| prompt("Code", "--code"), Ok)?;
    let body = json!({ "name": args.name, "password": password, "code": code });
    let client = OperatorClient::new(&args.to, "")?;
    let issued: IssuedHqToken = runtime()?.block_on(client.post("/v1/sessions", &body))?;
    let session = Session {
        address: args.to.to_string(),
        token: issued.secret,
    };
    session.save()?;
    let text = format!(
        "Signed in as {} until {}.",
        args.name,
        utc(issued.token.expires_ms)
    );
    Ok(Report::success(text, json!(issued.token)))
}

pub fn logout() -> Result<Report> {
    let session = Session::load()?.context("you are not signed in")?;
    let client = session.client()?;
    Session::remove()?;
    let ended = runtime()?.block_on(client.delete("/v1/sessions/current"));
    match ended {
        // Head office responds with 401 if the session has already ended.
        Err(error) if error.status != Some(401) => Err(error)
            .context("the session was deleted here, but head office accepts it until it expires"),
        _ => Ok(Report::done("Signed out.")),
    }
}

pub fn audit(args: &HqAuditArgs) -> Result<Report> {
    let after = Some(args.after.to_string());
    let records: Vec<AuditRecord> = args
        .office
        .run(async |client| Ok(client.list_after("/v1/audit", after).await?))?;
    let line = |record: &AuditRecord| {
        // A detail may quote a store, which must not be able to forge a line or control the terminal.
        let detail = record.detail.replace(char::is_control, " ");
        let at = utc(record.at_ms);
        format!(
            "{}  {at}  {}  {}  {detail}",
            record.number, record.actor, record.action
        )
    };
    let text = join_lines(records.iter().map(line), "There are no records.");
    Ok(Report::success(text, json!({ "records": records })))
}

pub(super) fn delete(office: &HqConnection, collection: &str, name: &str) -> Result<()> {
    ensure!(
        !name.contains(['/', '\\', '?', '#', '%']),
        "'{name}' is not a valid name or id"
    );
    office.run(async |client| Ok(client.delete(&format!("{collection}/{name}")).await?))
}

/// A password is never an argument, because any user on the machine could read it in the process list.
fn read_password(file: Option<&Path>) -> Result<String> {
    let Some(file) = file else {
        return prompt("Password", "--password-file");
    };
    let text = read_secret(file, "password")?;
    Ok(text.lines().next().unwrap_or_default().to_owned())
}

fn prompt(label: &str, option: &str) -> Result<String> {
    ensure!(
        is_interactive(),
        "cannot prompt without a terminal: pass {option}"
    );
    Ok(rpassword::prompt_password(format!("{label}: "))?)
}

fn utc(unix_ms: u64) -> String {
    super::publish::time_text(unix_ms / 1000 * 1000)
}
