//! `lanemesh hq stock`, `transfers` and `allocate`.

use ::hq::AllocationRequest;
use anyhow::Result;
use catalog::{ItemId, RecordId};
use clap::Args;
use model::{StockInStore, StockTransfer, StockTransferStage, format_milli};
use serde_json::json;

use super::HqConnection;
use crate::commands::join_lines;
use crate::report::Report;

#[derive(Args)]
pub struct HqStockArgs {
    /// The item number.
    item: String,
    #[command(flatten)]
    office: HqConnection,
}

#[derive(Args)]
pub struct HqTransfersArgs {
    /// Include transfers that were received or declined.
    #[arg(long)]
    all: bool,
    #[command(flatten)]
    office: HqConnection,
}

#[derive(Args)]
pub struct HqAllocateArgs {
    /// The name or id of the store whose stock is divided.
    warehouse: String,
    /// The days of supply that each store should have afterward.
    #[arg(long, default_value_t = 14)]
    days: u32,
    /// Supply only this store, by name or id. Can be repeated.
    #[arg(long)]
    store: Vec<String>,
    /// Allocate only this item number. Can be repeated.
    #[arg(long)]
    item: Vec<String>,
    /// Show the transfers without creating them.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    office: HqConnection,
}

pub fn stock(args: &HqStockArgs) -> Result<Report> {
    let item = String::from_iter(args.item.bytes().map(|byte| format!("%{byte:02X}")));
    let path = format!("/v1/stock/{item}");
    let stores: Vec<StockInStore> = args.office.list(&path)?;
    let lines = stores.iter().map(|store| {
        let age = match store.age_s {
            0..120 => format!("{} s", store.age_s),
            120..7200 => format!("{} min", store.age_s / 60),
            _ => format!("{} h", store.age_s / 3600),
        };
        format!(
            "{}: {} (as of {age} ago)",
            store.name,
            format_milli(store.milli)
        )
    });
    let if_empty = format!("No store has received or counted item {}.", args.item);
    let text = join_lines(lines, &if_empty);
    Ok(Report::ok(text, json!({ "stores": stores })))
}

fn describe(transfer: &StockTransfer) -> String {
    let stage = match transfer.stage() {
        StockTransferStage::Requested => "requested",
        StockTransferStage::Shipped => "in transit",
        StockTransferStage::Received => "received",
        StockTransferStage::Declined => "declined",
    };
    let from = &transfer.from.name;
    let to = &transfer.to.name;
    let mut lines = vec![format!("{}: {from} to {to}, {stage}", transfer.number)];
    for line in transfer.lines() {
        let lot = line
            .lot
            .as_ref()
            .map_or(String::new(), |lot| format!(", lot {lot}"));
        let cost = line.cost.map_or(String::new(), |cost| {
            format!(" at {cost} {}", cost.currency)
        });
        lines.push(format!(
            "  {} of item {}{lot}{cost}",
            line.quantity,
            line.item.number()
        ));
    }
    for one in transfer.differences() {
        let [shipped, received] = [one.shipped_milli, one.received_milli].map(format_milli);
        lines.push(format!(
            "  Item {}: {shipped} shipped, but {received} received",
            one.item.number()
        ));
    }
    lines.join("\n")
}

fn report(transfers: &[StockTransfer], when_empty: &str, footer: &str) -> Report {
    let mut text = join_lines(transfers.iter().map(describe), when_empty);
    if !transfers.is_empty() {
        text += footer;
    }
    Report::ok(text, json!({ "transfers": transfers }))
}

pub fn transfers(args: &HqTransfersArgs) -> Result<Report> {
    let path = format!("/v1/stock-transfers?all={}", args.all);
    let transfers: Vec<StockTransfer> = args.office.list(&path)?;
    let when_empty = if args.all {
        "No transfers."
    } else {
        "No open transfers."
    };
    Ok(report(&transfers, when_empty, ""))
}

pub fn allocate(args: &HqAllocateArgs) -> Result<Report> {
    let request = AllocationRequest {
        warehouse: args.warehouse.clone(),
        days: args.days,
        stores: args.store.clone(),
        items: args.item.iter().cloned().map(ItemId).collect(),
        dry_run: args.dry_run,
    };
    let transfers: Vec<StockTransfer> = args.office.post("/v1/allocations", &request)?;
    let footer = if args.dry_run {
        "\nNothing was created. Run this without --dry-run to request these transfers."
    } else {
        "\nThe warehouse will find these requests in its back office, under Stock › Transfers."
    };
    let when_empty = "Nothing to allocate: the stores have enough of what they sell, or the warehouse has none of it.";
    Ok(report(&transfers, when_empty, footer))
}
