//! Shared test utilities. Nothing in this crate is part of a lane.
//!
//! A crate that this one depends on can use it only in `tests/`. Unit tests would see two copies of their types.
//!
//! `LANEMESH_DATA` names a directory of third-party data files. Tests use these files if they are present,
//! and print a notice otherwise.

pub mod amounts;
pub mod browser;
pub mod display;
mod files;
pub mod golden;
pub mod invoices;
pub mod journals;
pub mod judges;
pub mod labels;
pub mod overrides;
pub mod postgres;
pub mod printer;
pub mod register;
pub mod scenario;
pub mod syntax;
pub mod totals;
pub mod wording;

pub use files::{files_under, files_with, once_released};

use std::io::Write;
use std::path::{Path, PathBuf};

/// Reports that the calling test cannot run, because this machine lacks `prerequisite`.
///
/// # Panics
///
/// Panics in CI, where every test must run.
pub fn skip(prerequisite: &str) {
    assert!(
        std::env::var_os("CI").is_none(),
        "this test needs {prerequisite}"
    );
    notice(&format!("SKIPPED, because it needs {prerequisite}"));
}

/// Returns whether the system has CA certificates, and calls [`skip`] if it does not.
pub fn has_ca_certificates() -> bool {
    let bundles = [
        "/etc/ssl/certs/ca-certificates.crt",
        "/etc/pki/tls/certs/ca-bundle.crt",
        "/etc/ssl/cert.pem",
    ];
    let is_found =
        !cfg!(target_os = "linux") || bundles.iter().any(|file| Path::new(file).exists());

    if !is_found {
        skip("CA certificates");
    }
    is_found
}

/// Prints a line about the calling test, which is visible even if the test passes.
pub fn notice(text: &str) {
    let thread = std::thread::current();
    let test = thread.name().unwrap_or_default();

    // The test harness captures `eprintln!`, but not a direct write.
    let _ = writeln!(std::io::stderr(), "note: {test}: {text}");
}

/// Returns the directory named by `LANEMESH_DATA`. If the variable is not set, prints a notice. `fallback`
/// describes what the test does without the data.
pub fn data_dir(fallback: &str) -> Option<PathBuf> {
    let dir = std::env::var_os("LANEMESH_DATA").filter(|dir| !dir.is_empty());
    if dir.is_none() {
        notice(&format!(
            "{fallback}, because LANEMESH_DATA is not set (see testkit's fetch-data.py)"
        ));
    }
    dir.map(PathBuf::from)
}
