//! `lanemesh enroll`: connects a running store to head office.

use std::path::PathBuf;

use clap::Args;
use serde_json::json;

use super::access::{AuthArgs, into_user_error};
use crate::report::Report;

#[derive(Args)]
pub struct EnrollStoreArgs {
    /// The data directory of any running lane of the store.
    dir: PathBuf,
    /// A code from `lanemesh hq enroll`. If the store is enrolled and head office has moved, its new URL.
    code: String,
    /// Join even though the chain changes some of the store's items, promotions or settings.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    auth: AuthArgs,
}

pub async fn run(args: &EnrollStoreArgs) -> anyhow::Result<Report> {
    let client = args.auth.authorized_client(&args.dir).await?;
    let url = client
        .enroll(&args.code, args.yes)
        .await
        .map_err(into_user_error)?;

    let text = format!(
        "The store is enrolled with head office at {url}\nAll lanes start syncing now. Check with: \
         lanemesh status {}",
        args.dir.display()
    );
    Ok(Report::ok(text, json!({ "hq": url })))
}
