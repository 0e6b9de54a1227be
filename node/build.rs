//! Records the commit of this build, and its date.

use std::process::Command;

/// Holds `COMMIT YYYY-MM-DD`. Set it to build outside a Git checkout.
const VARIABLE: &str = "LANEMESH_COMMIT";

fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    output.status.success().then(|| text.trim().to_owned())
}

fn checked_out_commit() -> Option<String> {
    // HEAD's log changes with every commit and checkout.
    let log = git(&["rev-parse", "--git-path", "logs/HEAD"])?;
    if std::path::Path::new(&log).exists() {
        println!("cargo::rerun-if-changed={log}");
    }

    git(&["log", "-1", "--abbrev=10", "--format=%h %cs"])
}

fn main() {
    let commit = std::env::var(VARIABLE).ok().or_else(checked_out_commit);
    let commit = commit.as_deref().unwrap_or("unknown");

    println!("cargo::rerun-if-env-changed={VARIABLE}");
    println!("cargo::rustc-env=LANEMESH_BUILD={commit}");
}
