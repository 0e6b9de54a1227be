//! `lanemesh token` and `lanemesh badge`, and how other commands name a manager or a token.

use std::io::IsTerminal;
use std::path::{Path, PathBuf};

use anyhow::{Context, anyhow, bail};
use clap::Args;
use lane_http::{Authorization, ClientError, LaneClient};
use reqwest::StatusCode;
use serde_json::{Value, json};

use super::pin::{self, PinArg};
use crate::report::Report;

#[derive(Debug, Args)]
pub struct AuthorArgs {
    /// A manager's number [default: asked for, once the store has a manager].
    #[arg(long)]
    manager: Option<String>,
    #[command(flatten)]
    pin: PinArg,
    /// File with a program's token from `lanemesh token`, instead of a manager.
    #[arg(long, value_name = "FILE", conflicts_with = "manager")]
    token_file: Option<PathBuf>,
}

impl AuthorArgs {
    /// A client that the lane lets change the store.
    pub async fn client(&self, dir: &Path) -> anyhow::Result<LaneClient> {
        let client = LaneClient::of_folder(dir)?;
        let manager = |number: &str| {
            let pin = pin::read(self.pin.pin_file.as_deref())?;
            anyhow::Ok(Authorization::Manager(number.trim().into(), pin))
        };
        let given = if let Some(file) = &self.token_file {
            let token = std::fs::read_to_string(file)
                .with_context(|| format!("{} cannot be read", file.display()))?;
            Authorization::Token(token.trim().to_owned())
        } else if let Some(number) = &self.manager {
            manager(number)?
        } else if refusal(&client).await?.is_none() {
            return Ok(client);
        } else if std::io::stdin().is_terminal() {
            eprint!("Manager's number: ");
            let mut number = String::new();
            std::io::stdin().read_line(&mut number)?;
            manager(&number)?
        } else {
            bail!(
                "only a manager may do this: add --manager NUMBER --pin-file FILE, or --token-file FILE"
            );
        };
        let client = client.authorized(given);
        match refusal(&client).await? {
            None => Ok(client),
            Some(_) if self.token_file.is_some() => {
                bail!("this token is unknown or revoked: issue one with `lanemesh token`")
            }
            Some(message) => bail!(message),
        }
    }
}

async fn refusal(client: &LaneClient) -> anyhow::Result<Option<String>> {
    match client.json("/v1/author").await {
        Ok(_) => Ok(None),
        Err(ClientError::Failed {
            status: StatusCode::FORBIDDEN,
            message,
        }) => Ok(Some(message)),
        Err(other) => Err(explained(other)),
    }
}

/// A lane that refuses is running, so its reason is all there is to say.
pub fn explained(error: ClientError) -> anyhow::Error {
    match error {
        ClientError::Failed { message, .. } => anyhow!(message),
        other => other.into(),
    }
}

#[derive(Debug, Args)]
struct Issuing {
    /// The folder of a running lane of the store.
    dir: PathBuf,
    /// A manager's number.
    #[arg(long)]
    manager: String,
    #[command(flatten)]
    pin: PinArg,
    /// Revoke it instead of issuing a new one.
    #[arg(long)]
    revoke: bool,
}

impl Issuing {
    /// The report's text is the bare secret, so that it can be redirected to a file.
    fn run(&self, path: &str, scopes: &[String]) -> anyhow::Result<Report> {
        let client = LaneClient::of_folder(&self.dir)?;
        let pin = pin::read(self.pin.pin_file.as_deref())?;
        let body =
            json!({ "manager": self.manager, "pin": pin, "scopes": scopes, "revoke": self.revoke });
        let mut answer = super::runtime()?
            .block_on(client.post(path, &body))
            .map_err(explained)?;
        answer["ok"] = Value::Bool(true);
        let text = answer["secret"].as_str().unwrap_or("Revoked.").to_owned();
        Ok(Report::done(text, answer))
    }
}

#[derive(Debug, Args)]
pub struct TokenArgs {
    #[command(flatten)]
    issuing: Issuing,
    /// The program's name, as the journal will show it.
    name: String,
    /// What it may change, separated by commas: catalog, customers, employees, promotions, settings, invite.
    #[arg(long, value_delimiter = ',', required_unless_present = "revoke")]
    scope: Vec<String>,
}

pub fn token(args: &TokenArgs) -> anyhow::Result<Report> {
    args.issuing
        .run(&format!("/v1/tokens/{}", args.name), &args.scope)
}

#[derive(Debug, Args)]
pub struct BadgeArgs {
    #[command(flatten)]
    issuing: Issuing,
    /// The employee's number.
    number: String,
    /// Also write the badge as a PDF file with its barcode.
    #[arg(long, value_name = "FILE", conflicts_with = "revoke")]
    out: Option<PathBuf>,
}

pub fn badge(args: &BadgeArgs) -> anyhow::Result<Report> {
    let report = args
        .issuing
        .run(&format!("/v1/employees/{}/badge", args.number), &[])?;
    if let Some(file) = &args.out {
        std::fs::write(file, devices::badge_pdf(&args.number, &report.text)).with_context(
            || {
                format!(
                    "{} cannot be written: issue the badge again",
                    file.display()
                )
            },
        )?;
    }
    Ok(report)
}
