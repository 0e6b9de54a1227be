//! `lanemesh verify`: checks the integrity of a store's data.

use std::io::IsTerminal;

use audit::VerifyArgs;

use crate::report::Report;

pub fn run(args: &VerifyArgs) -> anyhow::Result<Report> {
    let findings = audit::verify(args, |progress| {
        if std::io::stderr().is_terminal() {
            eprintln!("{progress}");
        }
    })?;
    let text = findings.to_text();
    let json = findings.to_json();
    Ok(Report::from_check(findings.is_ok(), text, json))
}
