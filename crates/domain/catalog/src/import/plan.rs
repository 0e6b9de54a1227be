//! Reads a whole file into the changes that it asks for. Every front end imports through this module.

use itertools::Itertools;
use std::collections::BTreeMap;
use std::io::Read;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    ColumnMapping, Import, ImportKind, ImportProblem, ImportSummary, ImportedBalance,
    ImportedStock, RowPatch,
};
use crate::{RecordWrite, Reference};

/// The maximum number of problems listed in a report. Further problems are only counted.
const PROBLEMS_MAX: usize = 1000;

/// A part of a file that has not been compared with any store's records yet. Head office turns it into writes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FilePart {
    Row(RowPatch),
    /// A settings file in TOML.
    Settings(String),
    /// A promotion file, which replaces the promotions of its scope.
    Promotions(String),
}

/// The changes that a file asks for.
#[derive(Default)]
pub struct ImportPlan {
    /// The writes by their local start time. Those without one come first.
    pub writes: BTreeMap<Option<String>, Vec<RecordWrite>>,
    pub balances: Vec<ImportedBalance>,
    /// The lines of a count or a delivery.
    pub stock: Vec<ImportedStock>,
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
    /// The reasons why rows were skipped, and why an imported item lacks its price, tax or other terms of sale.
    pub problems: Vec<ImportProblem>,
    /// The number of rows that were not imported.
    pub rows_skipped: u64,
    /// The total number of problems, which can exceed the length of `problems`. A row can have several
    /// problems.
    pub problem_count: u64,
    /// The columns that hold data, but were not used.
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
        self.list(problem);
    }

    /// Lists a problem without counting its row as skipped.
    fn list(&mut self, problem: ImportProblem) {
        self.problem_count += 1;
        if self.problems.len() < PROBLEMS_MAX {
            self.problems.push(problem);
        }
    }

    fn add_problems(&mut self, problems: Vec<ImportProblem>) {
        for problem in problems {
            self.add_problem(problem);
        }
    }

    /// Counts records that were read, but broke one of the store's rules, as skipped rows.
    pub fn skip(&mut self, reasons: Vec<String>) {
        for reason in reasons {
            self.imported = self.imported.saturating_sub(1);
            self.last_skipped_row = None;
            self.add_problem(ImportProblem::untranslated(0, reason));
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
    /// Adds up to `limit` rows to `plan`, and returns whether the plan is complete. A bad cell of an item or an
    /// employee is left out with a note, and the rest of its row counts.
    pub fn read_into(
        &mut self,
        plan: &mut ImportPlan,
        store: &dyn Reference,
        limit: usize,
    ) -> bool {
        self.merger.is_lenient = true;
        for _ in 0..limit {
            match self.next_with(|merger, row| merger.write_row(row, store)) {
                Some(Ok(writes)) => {
                    let has_line = !self.merger.stock.is_empty();
                    plan.report.imported += u64::from(has_line || !writes.is_empty());
                    plan.stock.append(&mut self.merger.stock);
                    for mut problem in self.merger.take_bad_cells() {
                        self.name_column(&mut problem);
                        plan.report.list(problem);
                    }

                    let start = plan.writes.keys().next_back().cloned().flatten();
                    plan.writes.entry(start).or_default().extend(writes);
                }
                Some(Err(problems)) => plan.report.add_problems(problems),
                None => {
                    let Some(start) = self.next_start_time() else {
                        plan.balances = self.take_balances();
                        plan.writes.retain(|_, writes| !writes.is_empty());
                        // A second location may turn up only after many rows.
                        if self.header_fault().is_some() {
                            plan.writes.clear();
                            plan.stock.clear();
                            plan.report.imported = 0;
                        }
                        let questions = self
                            .header
                            .questions
                            .iter()
                            .cloned()
                            .chain(self.merger.questions());
                        plan.report.warnings.extend(
                            questions
                                .map(|it| it.localize(self.merger.language))
                                .unique(),
                        );
                        self.complete(&mut plan.report);
                        return true;
                    };
                    plan.writes.insert(Some(start), Vec::new());
                }
            }
        }
        false
    }

    /// Reads the whole file without a store's records.
    pub fn into_parts(mut self) -> (Vec<FilePart>, ImportReport) {
        self.merger.is_lenient = true;

        let mut parts = Vec::new();
        let mut report = ImportReport::default();
        while let Some(next) = self.next_row() {
            match next {
                Ok(row) => parts.push(FilePart::Row(row)),
                Err(problems) => report.add_problems(problems),
            }
        }

        if self.header_fault().is_some() {
            parts.clear();
        }

        let questions = self.header_questions().iter();
        report.warnings = questions
            .map(|it| it.localize(self.merger.language))
            .collect();
        report.imported = parts.len() as u64;
        self.complete(&mut report);
        (parts, report)
    }

    /// Returns the doubts about the columns, which nobody who gets only the rows can have.
    pub fn header_questions(&self) -> &[i18n::Note] {
        &self.header.questions
    }

    fn complete(&self, report: &mut ImportReport) {
        report.kind = self.kind().map_or("unknown", ImportKind::name).to_owned();
        report.ignored_columns = self.ignored_columns();
        report.columns = self.columns.clone();
        report.summary = self.summary();
    }
}
