//! Reads a whole file into the changes that it asks for. Every front end imports through this module.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{ColumnMapping, Import, ImportKind, ImportProblem, ImportSummary, ImportedBalance};
use crate::{Record, Reference};

/// The maximum number of problems listed in a report. Further problems are only counted.
const PROBLEMS_MAX: usize = 1000;

/// The changes that a file asks for.
#[derive(Default)]
pub struct ImportPlan {
    /// The records by their local start time. Those without one come first.
    pub records: BTreeMap<Option<String>, Vec<Record>>,
    /// The fields that the file sets explicitly.
    pub stated: BTreeSet<String>,
    pub balances: Vec<ImportedBalance>,
    pub report: ImportReport,
}

/// The result of an import.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct ImportReport {
    /// The kind of data in the file.
    pub kind: String,
    /// The number of rows imported. For promotions and settings, this counts files.
    pub imported: u64,
    /// The number of those rows that wait for their `valid_from`.
    pub scheduled: u64,
    /// The first price book version that includes the import, or 0 if the import has not taken effect.
    pub version: u64,
    pub problems: Vec<ImportProblem>,
    /// The number of rows that were not imported.
    pub rows_skipped: u64,
    /// The total number of problems, which can exceed the length of `problems`. A row can have several
    /// problems.
    pub problem_count: u64,
    pub ignored_columns: Vec<String>,
    /// How each column was interpreted.
    pub columns: Vec<ColumnMapping>,
    pub summary: ImportSummary,
    /// Characters in item names that cannot be printed on receipts, because no font on the lane's computer
    /// has them.
    pub missing_characters: String,
    /// The likely mistakes, which must be confirmed, such as a name in a promotion that matches nothing.
    pub warnings: Vec<String>,
    #[serde(skip)]
    last_skipped_row: Option<u64>,
}

impl ImportReport {
    pub fn add_problem(&mut self, problem: ImportProblem) {
        // A row's problems are reported consecutively.
        if self.last_skipped_row.replace(problem.row) != Some(problem.row) {
            self.rows_skipped += 1;
        }
        self.problem_count += 1;
        if self.problems.len() < PROBLEMS_MAX {
            self.problems.push(problem);
        }
    }

    /// Counts records that were read, but broke one of the store's rules, as skipped rows.
    pub fn skip(&mut self, reasons: Vec<String>) {
        for reason in reasons {
            self.imported = self.imported.saturating_sub(1);
            self.last_skipped_row = None;
            self.add_problem(ImportProblem::for_row(0, reason));
        }
    }

    pub fn new(kind: &str) -> ImportReport {
        ImportReport {
            kind: kind.to_owned(),
            ..ImportReport::default()
        }
    }
}

impl<R: Read> Import<R> {
    /// Adds up to `limit` records and problems to `plan`, and returns whether the plan is complete. Without a
    /// `store`, the records are rows that have yet to be merged.
    pub fn read_into(
        &mut self,
        plan: &mut ImportPlan,
        store: Option<&dyn Reference>,
        limit: usize,
    ) -> bool {
        for _ in 0..limit {
            let next = match store {
                Some(store) => self.next_merged_record(store),
                None => self.next_row_of_start_time(),
            };
            match next {
                Some(Ok(record)) => {
                    plan.report.imported +=
                        u64::from(store.is_none() || self.header.kind.matches(&record));
                    let start = plan.records.keys().next_back().cloned().flatten();
                    plan.records.entry(start).or_default().push(record);
                }
                Some(Err(problem)) => plan.report.add_problem(problem),
                None => {
                    let Some(start) = self.next_start_time() else {
                        self.complete(plan);
                        return true;
                    };
                    plan.records.insert(Some(start), Vec::new());
                }
            }
        }
        false
    }

    fn complete(&mut self, plan: &mut ImportPlan) {
        let fields = self
            .columns
            .iter()
            .map(|it| Record::field_of_column(&it.field));
        plan.stated = fields.map(str::to_owned).collect();
        plan.balances = self.take_balances();
        plan.records.retain(|_, records| !records.is_empty());

        plan.report.kind = self.kind().map_or("unknown", ImportKind::name).to_owned();
        plan.report.ignored_columns = self.ignored_columns();
        plan.report.columns = self.columns.clone();
        plan.report.summary = self.summary();
    }
}
