//! Audits a store from its files: verifies that nothing was lost, duplicated or altered, and exports sales
//! for other programs.
//!
//! This crate never modifies a lane's data directory or contacts a running lane. Both commands work while the
//! store is running.

mod export;
#[cfg(test)]
mod golden;
mod verify;

pub use export::{ExportArgs, ExportFormat, export};
pub use verify::{Findings, VerifyArgs, verify};
