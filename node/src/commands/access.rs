//! `lanemesh token` and `lanemesh badge`, plus the arguments with which other commands authorize as a manager
//! or with a token.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow, bail};
use clap::Args;
use lane_http::{Authorization, ClientError, LaneClient};
use reqwest::StatusCode;
use serde_json::json;

use super::pin::PinArg;
use crate::report::Report;

#[derive(Args)]
pub struct AuthArgs {
    /// The manager's employee number [default: prompt, if the store has a manager].
    #[arg(long)]
    manager: Option<String>,
    #[command(flatten)]
    pin: PinArg,
    /// Authorize with the token in this file (see `lanemesh token`) instead of as a manager.
    #[arg(long, value_name = "FILE", conflicts_with = "manager")]
    token_file: Option<PathBuf>,
}

impl AuthArgs {
    /// Returns a client that is authorized to change the store.
    pub async fn authorized_client(&self, dir: &Path) -> Result<LaneClient> {
        let token = self.token_file.as_ref().map(|file| {
            std::fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))
        });
        let client = LaneClient::with_token(dir, token.transpose()?)?;
        let manager = |number: &str| {
            let pin = self.pin.read()?;
            anyhow::Ok(Authorization::Manager(number.trim().into(), pin))
        };
        let authorization = if self.token_file.is_some() {
            Authorization::None
        } else if let Some(number) = &self.manager {
            manager(number)?
        } else if authorization_error(&client).await?.is_none() {
            return Ok(client);
        } else if super::is_interactive() {
            manager(&super::prompt("Manager's number:")?)?
        } else {
            bail!(
                "only a manager may do this: add --manager NUMBER --pin-file FILE, or --token-file FILE"
            );
        };
        let client = client.with_authorization(authorization);
        match authorization_error(&client).await? {
            None => Ok(client),
            Some(_) if self.token_file.is_some() => {
                bail!("this token is unknown or revoked: issue one with `lanemesh token`")
            }
            Some(message) => bail!(message),
        }
    }
}

async fn authorization_error(client: &LaneClient) -> Result<Option<String>> {
    match client.get_json("/v1/author").await {
        Ok(_) => Ok(None),
        Err(ClientError::Failed {
            status: StatusCode::FORBIDDEN | StatusCode::UNAUTHORIZED,
            message,
        }) => Ok(Some(message)),
        Err(other) => Err(into_user_error(other)),
    }
}

/// Converts a client error for display. If the lane refused the request, only the lane's message is kept,
/// since the connection itself worked.
pub fn into_user_error(error: ClientError) -> anyhow::Error {
    match error {
        ClientError::Failed { message, .. } => anyhow!(message),
        other => other.into(),
    }
}

#[derive(Args)]
struct CredentialArgs {
    /// The data directory of a running lane.
    dir: PathBuf,
    /// The manager's employee number.
    #[arg(long)]
    manager: String,
    #[command(flatten)]
    pin: PinArg,
    /// Revoke the existing credential instead of issuing a new one.
    #[arg(long)]
    revoke: bool,
}

impl CredentialArgs {
    /// Issues or revokes the credential. The report's text is only the secret, so that it can be redirected
    /// to a file.
    async fn run(&self, path: &str, scopes: &[String]) -> Result<Report> {
        let client = LaneClient::from_dir(&self.dir)?;
        let pin = self.pin.read()?;
        let body =
            json!({ "manager": self.manager, "pin": pin, "scopes": scopes, "revoke": self.revoke });
        let response = client.post(path, &body).await.map_err(into_user_error)?;
        let text = response["secret"].as_str().unwrap_or("Revoked.").to_owned();
        Ok(Report::ok(text, response))
    }
}

#[derive(Args)]
pub struct TokenArgs {
    #[command(flatten)]
    credential: CredentialArgs,
    /// The name of the program that will use the token, as recorded in the journal.
    #[arg(required_unless_present = "list")]
    name: Option<String>,
    /// List the tokens that still work.
    #[arg(long, conflicts_with_all = ["name", "revoke"])]
    list: bool,
    /// The token's scopes, separated by commas: catalog, customers, employees, promotions, settings, invite.
    #[arg(long, value_delimiter = ',', required_unless_present_any = ["revoke", "list"])]
    scope: Vec<String>,
}

pub async fn token(args: &TokenArgs) -> Result<Report> {
    let credential = &args.credential;
    if let Some(name) = &args.name {
        return credential
            .run(&format!("/v1/tokens/{name}"), &args.scope)
            .await;
    }

    let pin = credential.pin.read()?;
    let manager = Authorization::Manager(credential.manager.as_str().into(), pin);
    let client = LaneClient::from_dir(&credential.dir)?.with_authorization(manager);
    let tokens = client
        .get_json("/v1/tokens")
        .await
        .map_err(into_user_error)?;

    let mut text = "Tokens:".to_owned();
    for token in tokens.as_array().into_iter().flatten() {
        text += &format!(
            "\n  {} {}, issued by {}",
            token["name"],
            token["scopes"],
            i18n::without_store_tags(&token["issued_by"].to_string())
        );
    }
    Ok(Report::ok(
        text.replace('"', ""),
        json!({ "tokens": tokens }),
    ))
}

#[derive(Args)]
pub struct BadgeArgs {
    #[command(flatten)]
    credential: CredentialArgs,
    /// The employee's number.
    number: String,
    /// Also write the badge, with its barcode, to a PDF file.
    #[arg(long, value_name = "FILE", conflicts_with = "revoke")]
    out: Option<PathBuf>,
}

pub async fn badge(args: &BadgeArgs) -> Result<Report> {
    let report = args
        .credential
        .run(&format!("/v1/employees/{}/badge", args.number), &[])
        .await?;
    if let Some(file) = &args.out {
        std::fs::write(file, devices::render_badge_pdf(&args.number, &report.text))
            .with_context(|| format!("cannot write {}: issue the badge again", file.display()))?;
    }
    Ok(report)
}
