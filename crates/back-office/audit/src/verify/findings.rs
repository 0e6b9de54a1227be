//! The results of a verification, and their text and JSON output.
//!
//! A problem makes the verification fail. A note is only informational.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde_json::{Value, json};

/// The maximum number of problems listed for each check. Any more are only counted.
const PROBLEMS_LISTED_MAX: usize = 100;

/// The checks, in the order in which they are printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AuditCheck {
    DataDirs,
    Files,
    Chains,
    SignedJournals,
    PrintedHeads,
    ReplicasMatch,
    JournalsComplete,
    AppliedEntries,
    Receipts,
    Totals,
    Books,
    Stock,
    Reservations,
    StateHashes,
    Agreement,
    HeadOffice,
    HeadOfficeTotals,
}

impl AuditCheck {
    /// Returns the check's description, which appears in both text and JSON output.
    pub fn description(self) -> &'static str {
        match self {
            AuditCheck::DataDirs => "lane data directories of one store",
            AuditCheck::Files => "database files without damage",
            AuditCheck::Chains => "journal entries in unbroken hash chains",
            AuditCheck::SignedJournals => "copies of entries signed by their lane",
            AuditCheck::PrintedHeads => "printed heads found in their journals",
            AuditCheck::ReplicasMatch => "entries compared with another replica",
            AuditCheck::JournalsComplete => "journals at least as long as their replicas",
            AuditCheck::AppliedEntries => "applied entries without a gap",
            AuditCheck::Receipts => "receipts counted once",
            AuditCheck::Totals => "day totals equal to their receipts",
            AuditCheck::Books => "sets of books in balance",
            AuditCheck::Stock => "stock levels consistent with sales",
            AuditCheck::Reservations => {
                "kinds of reservations with granted = spent + held + returned + reclaimed"
            }
            AuditCheck::StateHashes => "state hashes that match the rows",
            AuditCheck::Agreement => "lanes in agreement on the store's state",
            AuditCheck::HeadOffice => "entries at head office",
            AuditCheck::HeadOfficeTotals => "day totals at head office equal to their receipts",
        }
    }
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

    pub fn report_problem(
        &mut self,
        check: AuditCheck,
        location: &str,
        message: impl Into<String>,
    ) {
        // Make sure that a check with a problem appears in the list of checks.
        self.counts.entry(check).or_default();
        let found = self.found.entry(check).or_default();
        *found += 1;
        if *found <= PROBLEMS_LISTED_MAX {
            self.problems.push(Problem {
                check,
                location: location.to_owned(),
                message: message.into(),
            });
        }
    }

    pub fn add_note(&mut self, text: impl Into<String>) {
        self.notes.push(text.into());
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
    fn listed(&self) -> impl Iterator<Item = Cow<'_, Problem>> {
        let more = self.found.iter().filter_map(|(check, found)| {
            let more = found
                .checked_sub(PROBLEMS_LISTED_MAX)
                .filter(|more| *more > 0)?;
            Some(Cow::Owned(Problem {
                check: *check,
                location: String::new(),
                message: format!("{more} more problems of this kind are not listed."),
            }))
        });
        self.problems.iter().map(Cow::Borrowed).chain(more)
    }

    pub fn to_json(&self) -> Value {
        let checked = self.counts.iter();
        json!({
            "ok": self.is_ok(),
            "checked": checked
                .map(|(check, count)| json!({ "what": check.description(), "count": count }))
                .collect::<Vec<_>>(),
            "problems": self.listed()
                .map(|p| json!({
                    "what": p.check.description(),
                    "where": p.location,
                    "message": p.message,
                }))
                .collect::<Vec<_>>(),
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
            format!("  {mark} {count:>9}  {}", check.description())
        }));
        lines.extend(
            self.journals
                .iter()
                .map(|text| format!("Journal of {text}")),
        );
        lines.extend(self.notes.iter().map(|note| format!("Note: {note}")));
        for problem in self.listed() {
            lines.push(format!("Problem: {}", problem.check.description()));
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
