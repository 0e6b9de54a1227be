//! Shared test utilities. Nothing in this crate is part of a lane.
//!
//! `LANEMESH_DATA` names a directory of third-party data files. Tests use these files if they are present,
//! and print a notice otherwise.

pub mod display;
mod files;
pub mod golden;
pub mod overrides;
pub mod postgres;
pub mod scenario;
pub mod syntax;
pub mod totals;

pub use files::files_with;

use std::path::PathBuf;

/// Returns the directory named by `LANEMESH_DATA`. If the variable is not set, prints a notice to standard
/// error. `skipped` describes what the test has to skip without the data.
pub fn data_dir(skipped: &str) -> Option<PathBuf> {
    match std::env::var_os("LANEMESH_DATA") {
        Some(dir) if !dir.is_empty() => Some(PathBuf::from(dir)),
        _ => {
            eprintln!(
                "LANEMESH_DATA is not set: {skipped}. Run crates/tools/testkit/fetch-data.py to \
                 create the files."
            );
            None
        }
    }
}
