//! `lanemesh employee`: changes an employee's PIN or records that they have left.

use std::path::PathBuf;

use anyhow::anyhow;
use catalog::EmployeeId;
use clap::{Args, Subcommand};
use lane_http::{ClientError, LaneClient};
use reqwest::StatusCode;
use serde_json::json;

use super::pin::{self, PinArg};
use crate::report::Report;

#[derive(Debug, Args)]
pub struct EmployeeArgs {
    /// The data directory of a running lane.
    pub dir: PathBuf,
    /// The employee's number.
    pub number: String,
    #[command(subcommand)]
    pub change: EmployeeChange,
}

#[derive(Debug, Subcommand)]
pub enum EmployeeChange {
    /// Change the employee's PIN.
    Pin {
        #[command(flatten)]
        pin: PinArg,
        /// Read the new PIN from this file [default: prompt].
        #[arg(long, value_name = "FILE")]
        new_pin_file: Option<PathBuf>,
    },
    /// Record that the employee has left, which revokes their access.
    Leave {
        /// The manager's employee number.
        #[arg(long)]
        manager: String,
        #[command(flatten)]
        pin: PinArg,
    },
}

pub fn run(args: &EmployeeArgs) -> anyhow::Result<Report> {
    super::runtime()?.block_on(change(args))
}

async fn change(args: &EmployeeArgs) -> anyhow::Result<Report> {
    let client = LaneClient::from_dir(&args.dir)?;
    let employee = EmployeeId(args.number.clone());
    let (changed, text) = match &args.change {
        EmployeeChange::Pin {
            pin: old,
            new_pin_file,
        } => {
            let old = pin::read(old.pin_file.as_deref())?;
            let new = pin::read_with_label("new PIN", new_pin_file.as_deref())?;
            let changed = client.change_pin(&employee, &old, &new).await;
            (changed, format!("Changed the PIN of employee {employee}."))
        }
        EmployeeChange::Leave { manager, pin: file } => {
            let pin = pin::read(file.pin_file.as_deref())?;
            let manager = EmployeeId(manager.clone());
            let left = client.deactivate_employee(&employee, &manager, &pin).await;
            (
                left,
                format!("Employee {employee} has left and no longer has access."),
            )
        }
    };
    changed.map_err(|error| match error {
        ClientError::Failed { status, message } if status == StatusCode::CONFLICT => {
            anyhow!(message)
        }
        other => other.into(),
    })?;
    Ok(Report::success(
        text,
        json!({ "ok": true, "employee": employee }),
    ))
}
