//! Runs the Python scripts in `judges`, which use the official Stripe SDK and the official rules of EN 16931.
//!
//! `LANEMESH_JUDGES` names a directory with the packages `stripe`, `factur-x` and `saxonche` from PyPI.

use std::ffi::OsStr;
use std::process::Command;

use serde_json::Value;

/// Returns the JSON that a script prints. If the packages are missing, calls [`crate::skip`] and returns `None`.
pub fn run(script: &str, argument: impl AsRef<OsStr>) -> Option<Value> {
    let Some(packages) = std::env::var_os("LANEMESH_JUDGES") else {
        crate::skip("LANEMESH_JUDGES (see tests/README.md)");
        return None;
    };

    let output = Command::new("python3")
        .arg(format!("{}/judges/{script}", env!("CARGO_MANIFEST_DIR")))
        .arg(argument)
        .env("PYTHONPATH", packages)
        .output()
        .unwrap();
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    Some(serde_json::from_slice(&output.stdout).unwrap())
}
