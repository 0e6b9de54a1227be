//! `lanemesh export`: exports journals, receipts, accounting entries or liabilities.

use audit::ExportArgs;

use crate::report::Report;

pub fn run(args: &ExportArgs) -> anyhow::Result<Report> {
    Ok(Report::success("", audit::export(args)?))
}
