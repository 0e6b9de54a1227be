//! `lanemesh exceptions`: lists and settles exceptions that need review.

use std::path::PathBuf;

use anyhow::bail;
use clap::Args;
use lane_http::{Authorization, ClientError, LaneClient};
use ledger::Settlement;
use reqwest::StatusCode;
use serde_json::{Value, json};

use super::access::into_user_error;
use super::pin::PinArg;
use crate::report::Report;

#[derive(Args)]
pub struct ExceptionsArgs {
    /// The data directory of a running lane.
    dir: PathBuf,
    /// Include exceptions that are already settled.
    #[arg(long)]
    all: bool,
    /// Settle the exception with this number.
    #[arg(long, value_name = "NUMBER", requires_all = ["decision", "manager"])]
    settle: Option<u64>,
    /// A description of how the exception was settled, such as "written off".
    #[arg(long, requires = "settle")]
    decision: Option<String>,
    /// If the exception is about a held-back change from head office, apply that change.
    #[arg(long, requires = "settle")]
    accept_published: bool,
    /// The manager's employee number.
    #[arg(long)]
    manager: Option<String>,
    #[command(flatten)]
    pin: PinArg,
}

pub async fn run(args: &ExceptionsArgs) -> anyhow::Result<Report> {
    let mut client = LaneClient::from_dir(&args.dir)?;
    if let Some(number) = args.settle {
        let pin = args.pin.read()?;
        let body = json!({ "manager": args.manager, "pin": pin, "decision": args.decision,
            "accept_published": args.accept_published });
        let path = format!("/v1/exceptions/{number}/settle");
        client.post(&path, &body).await.map_err(into_user_error)?;
        return Ok(Report::ok(
            format!("Exception {number} is settled."),
            json!({ "number": number }),
        ));
    }

    if let Some(number) = &args.manager {
        let manager = Authorization::Manager(number.as_str().into(), args.pin.read()?);
        client = client.with_authorization(manager);
    }
    let list = match client.get_json("/v1/exceptions").await {
        Err(ClientError::Failed {
            status: StatusCode::FORBIDDEN,
            ..
        }) if args.manager.is_none() => {
            bail!("sign in at the register as a supervisor, or add --manager NUMBER")
        }
        list => list.map_err(into_user_error)?,
    };

    let mut list: Vec<Value> = serde_json::from_value(list)?;
    list.retain(|one| args.all || one["settled"].is_null());
    let text = super::join_lines(list.iter().map(describe), "No open exceptions.");
    Ok(Report::ok(text, json!({ "exceptions": list })))
}

fn describe(exception: &Value) -> String {
    let [headline, message] =
        ["headline", "message"].map(|part| exception[part].as_str().unwrap_or_default());
    let mut text = format!("{}. {headline}\n   {message}", exception["number"]);
    if let Ok(Settlement { by, at, decision }) =
        serde_json::from_value(exception["settled"].clone())
    {
        let who = if by.starts_with("lane ") || by == Settlement::BY_RULE {
            ""
        } else {
            "employee "
        };
        text += &format!("\n   Settled by {who}{by}, {at}: {decision}");
    }
    text
}
