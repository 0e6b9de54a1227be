//! `lanemesh printer`: shows the status of a lane's receipt printer and manages its print jobs.

use std::path::PathBuf;

use anyhow::anyhow;
use catalog::Language;
use clap::Args;
use lane_http::{ClientError, LaneClient};
use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::report::Report;

#[derive(Debug, Args)]
pub struct PrinterArgs {
    /// The data directory of a running lane.
    pub dir: PathBuf,
    /// Print the receipt with this number, which may be from any lane.
    #[arg(long, value_name = "NUMBER")]
    pub receipt: Option<String>,
    /// Print a gift receipt, without prices, for this receipt.
    #[arg(long, value_name = "NUMBER")]
    pub gift_receipt: Option<String>,
    /// Print the card slip for this receipt.
    #[arg(long, value_name = "NUMBER")]
    pub card_slip: Option<String>,
    /// Reprint the store credit issued with this receipt.
    #[arg(long, value_name = "NUMBER")]
    pub store_credit: Option<String>,
    /// Print the ticket of a suspended sale.
    #[arg(long, value_name = "NUMBER")]
    pub ticket: Option<String>,
    /// Print one of this lane's Z reports.
    #[arg(long, value_name = "NUMBER")]
    pub report_z: Option<u64>,
    /// Cancel a queued print job.
    #[arg(long, value_name = "JOB")]
    pub cancel: Option<u64>,
    /// Redirect all queued jobs to the lane with this number, or to the first lane that can print them.
    #[arg(long, value_name = "LANE", num_args = 0..=1)]
    pub redirect: Option<Option<u32>>,
}

pub fn run(args: &PrinterArgs) -> anyhow::Result<Report> {
    super::runtime()?.block_on(printer(args))
}

async fn printer(args: &PrinterArgs) -> anyhow::Result<Report> {
    let client = LaneClient::from_dir(&args.dir)?;
    let requests = [
        args.receipt.as_ref().map(|id| json!({ "receipt": id })),
        args.gift_receipt
            .as_ref()
            .map(|id| json!({ "gift-receipt": id })),
        args.card_slip.as_ref().map(|id| json!({ "card-slip": id })),
        args.store_credit
            .as_ref()
            .map(|id| json!({ "store-credit": id })),
        args.ticket.as_ref().map(|slip| json!({ "ticket": slip })),
        args.report_z.map(|number| json!({ "report-z": number })),
    ];
    for job in requests.into_iter().flatten() {
        client.print(&job).await.map_err(into_print_error)?;
    }
    if let Some(number) = args.cancel {
        client
            .cancel_print_job(number)
            .await
            .map_err(into_print_error)?;
    }
    let mut text = String::new();
    let mut sent = Value::Null;
    if let Some(lane) = args.redirect {
        let to = client
            .redirect_print_jobs(lane)
            .await
            .map_err(into_print_error)?;
        text = format!("{}\n", to.localize(Language::English));
        sent = serde_json::to_value(&to)?;
    }
    let view = client.get_json("/v1/printer").await?;
    let mut json = view.clone();
    if !sent.is_null() {
        json["sent"] = sent;
    }
    text.push_str(&describe(&view));
    Ok(Report::ok(text, json))
}

/// Converts a client error for display. If the lane refused to print, only its message is kept, so that the
/// lane is not reported as unreachable.
fn into_print_error(error: ClientError) -> anyhow::Error {
    match error {
        ClientError::Failed { status, message }
            if status == StatusCode::NOT_FOUND || status == StatusCode::CONFLICT =>
        {
            anyhow!(message)
        }
        other => other.into(),
    }
}

fn describe(view: &Value) -> String {
    let printer = &view["printer"];
    let mut text = match (printer["name"].as_str(), printer["error"].as_str()) {
        (None, _) => {
            "This lane has no printer: start it with --printer, such as --printer 192.168.1.50."
                .to_owned()
        }
        (Some(name), None) => format!("The printer {name} is ready."),
        (Some(name), Some(reason)) => format!("The printer {name} is not printing: {reason}."),
    };
    let jobs = view["jobs"].as_array().map_or(&[][..], Vec::as_slice);
    for job in jobs {
        text.push_str(&format!(
            "\n  {:>3}  {}",
            job["number"].as_u64().unwrap_or_default(),
            job["title"].as_str().unwrap_or_default(),
        ));
    }
    if jobs.is_empty() {
        text.push_str(" No print jobs are queued.");
    }
    text
}
