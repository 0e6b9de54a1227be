//! The results of a verification, and their text and JSON output.
//!
//! A problem makes the verification fail. A note is only informational.

use std::collections::BTreeMap;

use itertools::Itertools;
use serde_json::{Value, json};

/// The maximum number of problems listed for each check. Any more are only counted.
const PROBLEMS_LISTED_MAX: usize = 100;

/// The checks, in the order in which they are printed. Their descriptions appear in both text and JSON output.
#[derive(Clone, Copy, derive_more::Display, PartialEq, Eq, PartialOrd, Ord)]
pub enum AuditCheck {
    #[display("lane data directories of one store")]
    DataDirs,
    #[display("database files without damage")]
    Files,
    #[display("journal entries in unbroken hash chains")]
    Chains,
    #[display("copies of entries signed by their lane")]
    SignedJournals,
    #[display("printed heads found in their journals")]
    PrintedHeads,
    #[display("entries compared with another replica")]
    ReplicasMatch,
    #[display("journals at least as long as their replicas")]
    JournalsComplete,
    #[display("applied entries without a gap")]
    AppliedEntries,
    #[display("receipts counted once")]
    Receipts,
    #[display("day totals equal to their receipts")]
    Totals,
    #[display("sets of books in balance")]
    Books,
    #[display("stock levels consistent with sales")]
    Stock,
    #[display("kinds of reservations with granted = spent + held + returned + reclaimed")]
    Reservations,
    #[display("state hashes that match the rows")]
    StateHashes,
    #[display("lanes in agreement on the store's state")]
    Agreement,
    #[display("entries at head office")]
    HeadOffice,
    #[display("day totals at head office equal to their receipts")]
    HeadOfficeTotals,
}

#[derive(Clone)]
struct Problem {
    check: AuditCheck,
    location: String,
    message: String,
}

/// The results of a verification: the checks that ran, and the problems and notes that they produced.
#[derive(Default)]
pub struct Findings {
    counts: BTreeMap<AuditCheck, u64>,
    problems: Vec<Problem>,
    /// The number of problems for each check, including unlisted ones.
    found: BTreeMap<AuditCheck, usize>,
    notes: Vec<String>,
    /// For each journal, its length and who else holds it.
    journals: Vec<String>,
}

impl Findings {
    /// Adds `n` to the number of records that `check` has examined, whether or not they passed.
    pub fn record_checked(&mut self, check: AuditCheck, n: u64) {
        *self.counts.entry(check).or_default() += n;
    }

    pub fn report_problem(&mut self, check: AuditCheck, location: &str, message: String) {
        // Make sure that a check with a problem appears in the list of checks.
        self.counts.entry(check).or_default();
        let found = self.found.entry(check).or_default();
        *found += 1;
        if *found <= PROBLEMS_LISTED_MAX {
            self.problems.push(Problem {
                check,
                location: location.to_owned(),
                message,
            });
        }
    }

    pub fn add_note(&mut self, text: String) {
        self.notes.push(text);
    }

    pub(super) fn add_journal(&mut self, text: String) {
        self.journals.push(text);
        self.journals.sort();
    }

    /// Whether no problems were found.
    pub fn is_ok(&self) -> bool {
        self.problems.is_empty()
    }

    /// Returns the problems to print. If a check found more than `PROBLEMS_LISTED_MAX` problems, an extra
    /// item says how many were omitted.
    fn listed(&self) -> Vec<Problem> {
        let mut problems = self.problems.clone();
        for (&check, &found) in &self.found {
            if found > PROBLEMS_LISTED_MAX {
                let more = found - PROBLEMS_LISTED_MAX;
                problems.push(Problem {
                    check,
                    location: String::new(),
                    message: format!("{more} more problems of this kind are not listed."),
                });
            }
        }
        problems
    }

    pub fn to_json(&self) -> Value {
        let checked = self.counts.iter();
        json!({
            "ok": self.is_ok(),
            "checked": checked
                .map(|(check, count)| json!({ "what": check.to_string(), "count": count }))
                .collect_vec(),
            "problems": self.listed().iter()
                .map(|p| json!({
                    "what": p.check.to_string(),
                    "where": p.location,
                    "message": p.message,
                }))
                .collect_vec(),
            "journals": self.journals,
            "notes": self.notes,
        })
    }

    pub fn to_text(&self) -> String {
        let mut lines = vec!["Checked:".to_owned()];
        lines.extend(self.counts.iter().map(|(check, count)| {
            let mark = match self.found.get(check) {
                None => "ok",
                Some(_) => "NO",
            };
            format!("  {mark} {count:>9}  {check}")
        }));
        lines.extend(
            self.journals
                .iter()
                .map(|text| format!("Journal of {text}")),
        );
        lines.extend(self.notes.iter().map(|note| format!("Note: {note}")));
        for problem in self.listed() {
            lines.push(format!("Problem: {}", problem.check));
            if !problem.location.is_empty() {
                lines.push(format!("  in {}", problem.location));
            }
            lines.push(format!("  {}", problem.message));
        }
        lines.push(match self.found.values().sum::<usize>() {
            0 => "Nothing was lost, duplicated or changed.".to_owned(),
            1 => "One problem was found.".to_owned(),
            n => format!("{n} problems were found."),
        });
        lines.join("\n")
    }
}
