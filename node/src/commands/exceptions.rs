//! `lanemesh exceptions`: what a person has to look at, and what was decided.

use std::path::PathBuf;

use clap::Args;
use lane_http::LaneClient;
use ledger::Settlement;
use serde_json::{Value, json};

use super::access::explained;
use super::pin::{self, PinArg};
use crate::report::Report;

#[derive(Debug, Args)]
pub struct ExceptionsArgs {
    /// The folder of a running lane of the store.
    dir: PathBuf,
    /// Also list those that are settled.
    #[arg(long)]
    all: bool,
    /// Settle the exception with this number.
    #[arg(long, value_name = "NUMBER", requires_all = ["decision", "manager"])]
    settle: Option<u64>,
    /// What was done about it, such as "written off".
    #[arg(long, requires = "settle")]
    decision: Option<String>,
    /// Where head office's change of a record was held back: let it take effect.
    #[arg(long, requires = "settle")]
    take_published: bool,
    /// A manager's number.
    #[arg(long)]
    manager: Option<String>,
    #[command(flatten)]
    pin: PinArg,
}

pub fn run(args: &ExceptionsArgs) -> anyhow::Result<Report> {
    let (runtime, client) = (super::runtime()?, LaneClient::of_folder(&args.dir)?);
    if let Some(number) = args.settle {
        let pin = pin::read(args.pin.pin_file.as_deref())?;
        let body = json!({ "manager": args.manager, "pin": pin, "decision": args.decision,
            "takes_published": args.take_published });
        let path = format!("/v1/exceptions/{number}/settle");
        runtime
            .block_on(client.post(&path, &body))
            .map_err(explained)?;
        return Ok(Report::done(
            format!("Exception {number} is settled."),
            json!({ "ok": true, "number": number }),
        ));
    }
    let mut list: Vec<Value> =
        serde_json::from_value(runtime.block_on(client.json("/v1/exceptions"))?)?;
    list.retain(|one| args.all || one["settled"].is_null());
    let text = match list.is_empty() {
        true => "Nothing to look at.".to_owned(),
        false => Vec::from_iter(list.iter().map(describe)).join("\n"),
    };
    Ok(Report::done(
        text,
        json!({ "ok": true, "exceptions": list }),
    ))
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
