//! What a verification checked and found, and how it is printed.
//!
//! Problems decide about success; notes tell what a person should know and is no fault.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde_json::{Value, json};

/// The most problems listed of one check; the others are counted.
const PROBLEMS_LISTED_MAX: usize = 100;

/// The checks, in the order in which they are printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AuditCheck {
    Folders,
    Files,
    Chains,
    SameEverywhere,
    JournalsWhole,
    AppliedEntries,
    Receipts,
    Totals,
    Stock,
    Rights,
    StateHashes,
    Agreement,
    HeadOffice,
    HeadOfficeTotals,
    Signatures,
}

impl AuditCheck {
    /// What was checked, as people and programs read it.
    pub fn what(self) -> &'static str {
        match self {
            AuditCheck::Folders => "lane folders of one store",
            AuditCheck::Files => "database files without damage",
            AuditCheck::Chains => "journal entries in unbroken hash chains",
            AuditCheck::SameEverywhere => "entries compared with another holder's",
            AuditCheck::JournalsWhole => "journals that end no earlier than anyone's copy",
            AuditCheck::AppliedEntries => "applied entries without a gap",
            AuditCheck::Receipts => "receipts counted once",
            AuditCheck::Totals => "day totals equal to their receipts",
            AuditCheck::Stock => "stock figures equal to the sales",
            AuditCheck::Rights => {
                "kinds of rights with granted = spent + held + returned + reclaimed"
            }
            AuditCheck::StateHashes => "state hashes equal to the rows",
            AuditCheck::Agreement => "lanes in agreement on the store's state",
            AuditCheck::HeadOffice => "entries at head office",
            AuditCheck::HeadOfficeTotals => "day totals at head office equal to their receipts",
            AuditCheck::Signatures => "receipts and voided sales signed in unbroken chains",
        }
    }
}

#[derive(Clone)]
struct Problem {
    check: AuditCheck,
    place: String,
    message: String,
}

/// Everything that was checked, and what came of it.
#[derive(Default)]
pub struct Findings {
    counts: BTreeMap<AuditCheck, u64>,
    problems: Vec<Problem>,
    /// How many problems each check has, listed or not.
    found: BTreeMap<AuditCheck, usize>,
    notes: Vec<String>,
}

impl Findings {
    /// Says that `n` more things were checked, with whatever outcome.
    pub fn checked(&mut self, check: AuditCheck, n: u64) {
        *self.counts.entry(check).or_default() += n;
    }

    pub fn problem(&mut self, check: AuditCheck, place: &str, message: impl Into<String>) {
        // What went wrong was looked at.
        self.counts.entry(check).or_default();
        let found = self.found.entry(check).or_default();
        *found += 1;
        if *found <= PROBLEMS_LISTED_MAX {
            self.problems.push(Problem {
                check,
                place: place.to_owned(),
                message: message.into(),
            });
        }
    }

    pub fn note(&mut self, text: impl Into<String>) {
        self.notes.push(text.into());
    }

    /// Whether nothing was found wrong.
    pub fn is_sound(&self) -> bool {
        self.problems.is_empty()
    }

    /// The problems, and of each check how many more there are than are listed.
    fn listed(&self) -> impl Iterator<Item = Cow<'_, Problem>> {
        let more = self.found.iter().filter_map(|(check, found)| {
            let more = found
                .checked_sub(PROBLEMS_LISTED_MAX)
                .filter(|more| *more > 0)?;
            Some(Cow::Owned(Problem {
                check: *check,
                place: String::new(),
                message: format!("{more} more problems of this kind are not listed."),
            }))
        });
        self.problems.iter().map(Cow::Borrowed).chain(more)
    }

    /// For a program.
    pub fn json(&self) -> Value {
        let checked = self.counts.iter();
        json!({
            "ok": self.is_sound(),
            "checked": checked
                .map(|(check, count)| json!({ "what": check.what(), "count": count }))
                .collect::<Vec<_>>(),
            "problems": self.listed()
                .map(|p| json!({
                    "what": p.check.what(),
                    "where": p.place,
                    "message": p.message,
                }))
                .collect::<Vec<_>>(),
            "notes": self.notes,
        })
    }

    /// For a person.
    pub fn text(&self) -> String {
        let mut lines = vec!["Checked:".to_owned()];
        lines.extend(self.counts.iter().map(|(check, count)| {
            let mark = match self.found.get(check) {
                None => "ok",
                Some(_) => "NO",
            };
            format!("  {mark} {count:>9}  {}", check.what())
        }));
        lines.extend(self.notes.iter().map(|note| format!("Note: {note}")));
        for problem in self.listed() {
            lines.push(format!("Problem: {}", problem.check.what()));
            if !problem.place.is_empty() {
                lines.push(format!("  in {}", problem.place));
            }
            lines.push(format!("  {}", problem.message));
        }
        lines.push(match self.found.values().sum::<usize>() {
            0 => "Nothing is lost, doubled or changed.".to_owned(),
            1 => "One problem was found.".to_owned(),
            n => format!("{n} problems were found."),
        });
        lines.join("\n")
    }
}
