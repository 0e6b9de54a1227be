//! `lanemesh employee`: changes an employee's PIN or records that they have left.

use std::path::PathBuf;

use catalog::EmployeeId;
use clap::{Args, Subcommand};
use lane_http::LaneClient;
use serde_json::json;

use super::access::into_user_error;
use super::pin::{self, PinArg};
use crate::report::Report;

#[derive(Args)]
pub struct EmployeeArgs {
    /// The data directory of a running lane.
    dir: PathBuf,
    /// The employee's number.
    number: String,
    #[command(subcommand)]
    change: EmployeeChange,
}

#[derive(Subcommand)]
pub enum EmployeeChange {
    /// Change the employee's PIN.
    Pin {
        /// Reset the PIN as the manager with this employee number, without the employee's current PIN.
        #[arg(long)]
        manager: Option<String>,
        /// Read the manager's PIN, or without --manager the employee's current PIN, from the first line of
        /// this file, or from stdin if it is `-` [default: prompt].
        #[arg(long, value_name = "FILE")]
        pin_file: Option<PathBuf>,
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

pub async fn run(args: &EmployeeArgs) -> anyhow::Result<Report> {
    let client = LaneClient::from_dir(&args.dir)?;
    let employee = EmployeeId(args.number.clone());
    let (changed, text) = match &args.change {
        EmployeeChange::Pin {
            manager,
            pin_file,
            new_pin_file,
        } => {
            let label = if manager.is_some() {
                "manager's PIN"
            } else {
                "current PIN"
            };
            let pin = pin::read(label, pin_file.as_deref())?;
            let new = pin::read("new PIN", new_pin_file.as_deref())?;
            let manager = manager.clone().map(EmployeeId);
            let changed = client.change_pin(&employee, manager.as_ref(), &pin, &new);
            (changed, format!("Changed the PIN of employee {employee}."))
        }
        EmployeeChange::Leave { manager, pin } => {
            let pin = pin.read()?;
            let manager = EmployeeId(manager.clone());
            let left = client.deactivate_employee(&employee, &manager, &pin);
            (
                left,
                format!("Employee {employee} has left and no longer has access in this store."),
            )
        }
    };
    changed.await.map_err(into_user_error)?;
    Ok(Report::ok(text, json!({ "employee": employee })))
}
