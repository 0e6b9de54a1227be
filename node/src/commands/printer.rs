//! `lanemesh printer`: shows the status of a lane's receipt printer and manages its print jobs.

use std::path::PathBuf;

use catalog::Language;
use clap::Args;
use lane_http::LaneClient;
use serde_json::{Value, json};

use super::access::into_user_error;
use crate::report::Report;

#[derive(Args)]
pub struct PrinterArgs {
    /// The data directory of a running lane.
    dir: PathBuf,
    /// Print the receipt with this number, which may be from any lane.
    #[arg(long, value_name = "NUMBER")]
    receipt: Option<String>,
    /// Print a gift receipt, without prices, for this receipt.
    #[arg(long, value_name = "NUMBER")]
    gift_receipt: Option<String>,
    /// Print the card slip for this receipt.
    #[arg(long, value_name = "NUMBER")]
    card_slip: Option<String>,
    /// Reprint the store credit issued with this receipt.
    #[arg(long, value_name = "NUMBER")]
    store_credit: Option<String>,
    /// Print the ticket of a suspended sale.
    #[arg(long, value_name = "NUMBER")]
    ticket: Option<String>,
    /// Print one of this lane's Z reports.
    #[arg(long, value_name = "NUMBER")]
    report_z: Option<u64>,
    /// Cancel a queued print job.
    #[arg(long, value_name = "JOB")]
    cancel: Option<u64>,
    /// Redirect all queued jobs to the lane with this number, or to the first lane that can print them.
    #[arg(long, value_name = "LANE", num_args = 0..=1)]
    redirect: Option<Option<u32>>,
}

pub async fn run(args: &PrinterArgs) -> anyhow::Result<Report> {
    let client = LaneClient::from_dir(&args.dir)?;
    for (kind, number) in [
        ("receipt", json!(args.receipt)),
        ("gift-receipt", json!(args.gift_receipt)),
        ("card-slip", json!(args.card_slip)),
        ("store-credit", json!(args.store_credit)),
        ("ticket", json!(args.ticket)),
        ("report-z", json!(args.report_z)),
    ] {
        if !number.is_null() {
            let job = json!({ kind: number });
            client.print(&job).await.map_err(into_user_error)?;
        }
    }

    if let Some(number) = args.cancel {
        client
            .cancel_print_job(number)
            .await
            .map_err(into_user_error)?;
    }
    let mut text = String::new();
    let mut sent = Value::Null;
    if let Some(lane) = args.redirect {
        let to = client
            .redirect_print_jobs(lane)
            .await
            .map_err(into_user_error)?;
        text = format!("{}\n", to.localize(Language::English));
        sent = json!(to);
    }
    let mut view = client.get_json("/v1/printer").await?;
    if !sent.is_null() {
        view["sent"] = sent;
    }
    text += &describe(&view);
    Ok(Report::ok(text, view))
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
        text += &format!(
            "\n  {:>3}  {}",
            job["number"].as_u64().unwrap_or_default(),
            job["title"].as_str().unwrap_or_default(),
        );
    }
    if jobs.is_empty() {
        text += " No print jobs are queued.";
    }
    text
}
