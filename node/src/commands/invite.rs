//! `lanemesh invite`: generates a code that a new lane can use to join the store.

use std::path::Path;

use serde_json::json;

use super::access::{AuthArgs, into_user_error};
use crate::report::Report;

pub fn run(dir: &Path, auth: &AuthArgs) -> anyhow::Result<Report> {
    let invitation = super::runtime()?.block_on(async {
        auth.authorized_client(dir)
            .await?
            .invite()
            .await
            .map_err(into_user_error)
    })?;
    let address = invitation.addresses.first().cloned().unwrap_or_default();
    let text = format!(
        "Code for one lane, valid for {} minutes:\n\n    {}\n\nOn the new lane: lanemesh \
         join DIR --code {}\nIf multicast is blocked, add: --peer {address}",
        invitation.valid_minutes, invitation.code, invitation.code,
    );
    let json = json!({
        "code": invitation.code,
        "valid_minutes": invitation.valid_minutes,
        "addresses": invitation.addresses,
    });
    Ok(Report::ok(text, json))
}
