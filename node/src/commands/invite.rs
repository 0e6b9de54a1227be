//! `lanemesh invite`: generates a code that a new lane can use to join the store.

use std::path::Path;

use serde_json::json;

use super::access::{AuthArgs, into_user_error};
use crate::report::Report;

pub async fn run(dir: &Path, auth: &AuthArgs) -> anyhow::Result<Report> {
    let client = auth.authorized_client(dir).await?;
    let invitation = client.invite().await.map_err(into_user_error)?;

    let address = invitation.addresses.first().cloned().unwrap_or_default();
    let text = format!(
        "Code for one lane, valid for {} minutes:\n\n    {}\n\nOn the new lane: lanemesh \
         join DIR --code {}\nIf multicast is blocked, add: --peer {address}",
        invitation.valid_minutes, invitation.code, invitation.code,
    );
    Ok(Report::ok(text, json!(invitation)))
}
