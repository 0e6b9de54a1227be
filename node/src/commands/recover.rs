//! `lanemesh recover`: continues a store without the lanes that it is waiting for.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::bail;
use api::{LaneView, Mode};
use clap::Args;
use lane_http::LaneClient;
use ledger::Epoch;
use serde_json::json;

use super::access::into_user_error;
use super::pin::PinArg;
use super::prompt;
use crate::report::Report;

/// How long a lane that has just lost its quorum may take to name the absent lanes.
const DIAGNOSIS_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a lane may still report a quorum that it has lost.
const QUORUM_LOSS_DELAY: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Args)]
pub struct RecoverArgs {
    /// The data directory of a running lane.
    dir: PathBuf,
    /// Do not ask for confirmation.
    #[arg(long)]
    yes: bool,
    /// The manager's employee number [default: prompt].
    #[arg(long)]
    manager: Option<String>,
    #[command(flatten)]
    pin: PinArg,
}

pub async fn run(args: &RecoverArgs, json: bool) -> anyhow::Result<Report> {
    let client = LaneClient::from_dir(&args.dir)?;
    let view = wait_for_diagnosis(&client).await?;
    eprintln!("{}", describe_risk(&view));
    let can_prompt = !json && super::is_interactive();
    if !args.yes && !can_prompt {
        let text = "Nothing was changed. Add --yes to continue.".to_owned();
        let json = json!({
            "ok": false,
            "error": "nothing was changed: add --yes to continue",
            "waiting_for": view.status.waiting_for,
            "daily_risk_limit": view.daily_risk_limit,
        });
        return Ok(Report::from_check(false, text, json));
    }
    if !args.yes && prompt("Continue without them? Type yes:")? != "yes" {
        bail!("nothing was changed");
    }
    let manager = match &args.manager {
        Some(manager) => manager.clone(),
        None if can_prompt => prompt("Manager's number (empty if the store has no manager):")?,
        None => String::new(),
    };
    let pin = match manager.as_str() {
        "" => String::new(),
        _ => args.pin.read()?.0,
    };
    let continued = client.continue_without_lanes(&manager, &pin).await;
    let without = continued.map_err(into_user_error)?;
    let epoch = Epoch::of(client.status().await?.term).number();
    let text = format!(
        "The store continues in epoch {epoch}. The absent lanes rejoin automatically when they \
         are switched on. If one is gone for good, remove it with `lanemesh retire`."
    );
    let json = json!({ "epoch": epoch, "without": without });
    Ok(Report::ok(text, json))
}

/// Returns the lane's view once it names lanes that the store can continue without.
async fn wait_for_diagnosis(client: &LaneClient) -> anyhow::Result<LaneView> {
    let started = Instant::now();
    loop {
        let view = client.view().await?;
        let mode = &view.status.mode;
        if view.status.can_continue() {
            return Ok(view);
        } else if *mode == Mode::Connected && started.elapsed() >= QUORUM_LOSS_DELAY {
            bail!(
                "the store is working, so nothing was changed. To remove a lane that is gone for \
                 good, use `lanemesh retire`"
            );
        } else if started.elapsed() >= DIAGNOSIS_TIMEOUT {
            bail!(
                "this lane ({mode}) is not waiting for any other lane, so nothing was changed. \
                 See `lanemesh status` for its warnings"
            );
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn describe_risk(view: &LaneView) -> String {
    if view.status.waiting_for.is_empty() {
        return format!(
            "{} opened without: {}\n\n\
             Switch those lanes on once if you can. If you confirm that they are off, the daily limit \
             of {} {} ends.\nGift cards, coupons and refunds that were last used there could then be \
             accepted again.\n",
            view.store_name,
            view.status.unheard_lane_names().join(", "),
            view.daily_risk_limit,
            view.currency,
        );
    }

    format!(
        "{} is waiting for: {}\n\n\
         Switch those lanes on or reconnect them if you can. If you continue without them:\n\
         - The lanes that are running become a working store, without a restart.\n\
         - No recorded sale is discarded. The absent lanes add their last sales when they return.\n\
         - Until then, gift cards, coupons and refunds that were used there could be accepted\n  \
         again, up to {} {} per lane per day.\n",
        view.store_name,
        view.status.awaited_lane_names().join(", "),
        view.daily_risk_limit,
        view.currency,
    )
}
