//! `lanemesh office link`, `code` and `phones`: the window's Back office screen, for a lane without a window.

use std::path::PathBuf;

use anyhow::{Result, bail};
use api::{BackOfficeReply, BackOfficeRequest, BrowserRequest};
use clap::{Args, Subcommand};
use lane_http::LaneClient;
use serde_json::json;

use crate::commands::access::{AuthArgs, into_user_error};
use crate::commands::{is_confirmed, is_interactive, pin};
use crate::report::Report;

const UNKNOWN_CODE: &str = "this code is wrong or has expired: get a new one in the browser";

#[derive(Args)]
pub struct ManagedLaneArgs {
    /// The data directory of a running lane.
    dir: PathBuf,
    #[command(flatten)]
    auth: AuthArgs,
}

#[derive(Subcommand)]
pub enum OfficeAccessCommand {
    /// Print an address that opens the back office on this machine, already signed in.
    Link(ManagedLaneArgs),
    /// Enter the code that a browser shows, to sign it in or to approve its change.
    Code {
        #[command(flatten)]
        lane: ManagedLaneArgs,
        /// The six digits.
        code: String,
        /// Read the employee's new PIN from this file, if the change needs one [default: prompt].
        #[arg(long, value_name = "FILE")]
        new_pin_file: Option<PathBuf>,
    },
    /// Turn access from phones and laptops on or off for the whole store, or show its address.
    Phones {
        #[command(flatten)]
        lane: ManagedLaneArgs,
        /// The new setting [default: leave it unchanged].
        #[arg(value_parser = ["on", "off"])]
        setting: Option<String>,
    },
}

pub async fn run(command: &OfficeAccessCommand) -> Result<Report> {
    use OfficeAccessCommand::{Code, Link, Phones};
    let (Link(lane) | Code { lane, .. } | Phones { lane, .. }) = command;
    let client = lane.auth.authorized_client(&lane.dir).await?;
    match command {
        Link(_) => {
            let link = client.office_link().await.map_err(into_user_error)?;
            Ok(Report::ok(&link, json!({ "link": link })))
        }
        Code {
            code, new_pin_file, ..
        } => enter_code(&client, code, new_pin_file.as_deref()).await,
        Phones { setting, .. } => phones(&client, setting.as_ref().map(|it| it == "on")).await,
    }
}

async fn ask(client: &LaneClient, request: BackOfficeRequest) -> Result<BackOfficeReply> {
    client
        .office_access(&request)
        .await
        .map_err(into_user_error)
}

async fn enter_code(
    client: &LaneClient,
    code: &str,
    pin_file: Option<&std::path::Path>,
) -> Result<Report> {
    let code = code.to_owned();
    let found = ask(client, BackOfficeRequest::LookUp { code: code.clone() }).await?;
    let BackOfficeReply::Found { request } = found else {
        bail!(UNKNOWN_CODE);
    };
    let (what, needs_pin) = match &request {
        BrowserRequest::Pairing { device, address } => {
            (format!("Sign in {device} at {address}"), false)
        }
        BrowserRequest::Change {
            author,
            summary,
            needs_pin,
        } => (format!("{summary} (requested by {author})"), *needs_pin),
    };
    let what = i18n::without_store_tags(&what).replace(char::is_control, " ");
    if is_interactive() && !is_confirmed(&what, "Approve?")? {
        ask(client, BackOfficeRequest::Decline { code }).await?;
        bail!("the request was declined");
    }

    if needs_pin && pin_file.is_none() {
        eprintln!("Enter the employee's new PIN.");
    }
    let new_pin = needs_pin.then(|| pin::read("PIN", pin_file)).transpose()?;
    if ask(client, BackOfficeRequest::Confirm { code, new_pin }).await?
        == BackOfficeReply::UnknownCode
    {
        bail!(UNKNOWN_CODE);
    }
    Ok(Report::ok(
        format!("Approved: {what}"),
        json!({ "request": request }),
    ))
}

async fn phones(client: &LaneClient, is_on: Option<bool>) -> Result<Report> {
    let request = is_on.map(|is_on| BackOfficeRequest::SetPhoneAccess { is_on });
    let reply = ask(client, request.unwrap_or(BackOfficeRequest::Status)).await?;
    let BackOfficeReply::Status(status) = reply else {
        bail!("the lane's answer was not understood");
    };
    let text = match &status.phone_url {
        Some(url) => format!("Phone access is on. On the store's network, open {url}"),
        None if status.has_phone_access => {
            "Phone access is on, but this lane has no address yet. Check its network connection."
                .to_owned()
        }
        None => "Phone access is off.".to_owned(),
    };
    Ok(Report::ok(text, json!({ "status": status })))
}
