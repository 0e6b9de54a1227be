//! Reads the CSV, JSON and promotion files that other systems send, with a result for each row.

use std::collections::BTreeMap;

use catalog::{FilePart, Import, ImportKind};
use itertools::Itertools;
use money::Currency;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::{PUBLICATION_RECORDS_MAX, RowOutcome};
use crate::{HqError, Result, bail};

/// The columns that a price list may have.
const PRICE_COLUMNS: [&str; 7] = [
    "item_id",
    "valid_from",
    "gtin",
    "price",
    "price_per_kg",
    "price_per_lb",
    "sold_by",
];

/// The kind of record in a request's rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SubmittedKind {
    Items,
    /// Items, of which only the prices may change.
    Prices,
    Customers,
}

/// The result for one row of a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RowResult {
    /// The line in a CSV file, or the position in a JSON array. Both start at 1.
    pub row: u64,
    pub outcome: RowOutcome,
    /// Why the row was rejected, or which of its optional fields were left out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<String>,
}

/// The valid records of a request, and the problems in its rows.
#[derive(Debug, Default)]
pub struct SubmittedRows {
    pub records: Vec<FilePart>,
    /// The doubts about the columns, which must be confirmed.
    pub questions: Vec<admin::Question>,
    /// The row of each record.
    rows: Vec<u64>,
    problems: BTreeMap<u64, Vec<String>>,
}

impl SubmittedRows {
    /// Reads a CSV file. Rows that describe nothing to sell, such as images, have no result.
    pub fn from_csv(
        kind: SubmittedKind,
        bytes: &[u8],
        currency: Currency,
    ) -> Result<SubmittedRows> {
        let mut rows = SubmittedRows::default();
        rows.read_csv(kind, &workbook::to_csv(bytes), currency, |line| line)
            .map_err(HqError::BadPublication)?;
        Ok(rows)
    }

    /// Reads a JSON array of objects. Their members are the columns of a CSV file, and `null` clears a field.
    pub fn from_json(
        kind: SubmittedKind,
        bytes: &[u8],
        currency: Currency,
    ) -> Result<SubmittedRows> {
        let objects: Vec<Map<String, Value>> = serde_json::from_slice(bytes).map_err(|error| {
            let line = error.line();
            let column = error.column();
            HqError::BadPublication(format!(
                "the body is not a JSON array of objects (line {line}, column {column})"
            ))
        })?;
        if objects.len() > PUBLICATION_RECORDS_MAX {
            return Err(HqError::BadPublication(too_many_rows()));
        }

        // Objects with the same members become one CSV file, so that a missing member changes nothing.
        let mut files: BTreeMap<String, (String, Vec<u64>)> = BTreeMap::new();
        let mut rows = SubmittedRows::default();
        for (object, place) in objects.into_iter().zip(1..) {
            let header = csv_line(object.keys().map(|name| Some(name.clone())));
            let Some((header, line)) = header.zip(csv_line(object.values().map(cell_text))) else {
                rows.add_problem(place, "a value is an object or has a line break".to_owned());
                continue;
            };
            let (file, places) = files.entry(header.clone()).or_insert((header, Vec::new()));
            file.push_str(&line);
            places.push(place);
        }

        for (file, places) in files.into_values() {
            let place_of =
                |line: u64| places[(line.saturating_sub(2) as usize).min(places.len() - 1)];
            let start = rows.rows.len();
            let outcome = rows.read_csv(kind, file.as_bytes(), currency, place_of);

            let read = std::collections::BTreeSet::from_iter(&rows.rows[start..]);
            let unread = places.iter().filter(|place| !read.contains(place));
            let reason = outcome.err().unwrap_or_else(|| "it is empty".to_owned());
            for place in unread {
                let problems = rows.problems.entry(*place);
                problems.or_insert_with(|| vec![reason.clone()]);
            }
        }

        // If two objects set the same field, the later one wins.
        let numbered = rows.rows.into_iter().zip(rows.records);
        (rows.rows, rows.records) = numbered.sorted_by_key(|(row, _)| *row).unzip();
        Ok(rows)
    }

    /// Reads a promotion file, which is accepted or refused as a whole.
    pub fn from_promotions(bytes: &[u8]) -> Result<SubmittedRows> {
        let Ok(text) = str::from_utf8(bytes) else {
            bail!(BadPublication, "the file is not UTF-8");
        };
        if text.trim().is_empty() {
            bail!(BadPublication, "the file is empty");
        }

        Ok(SubmittedRows {
            records: vec![FilePart::Promotions(text.to_owned())],
            rows: vec![1],
            ..SubmittedRows::default()
        })
    }

    /// Adds the rows of a CSV file. `row_of` maps its lines to the rows of the request. Fails if the header
    /// is invalid.
    fn read_csv(
        &mut self,
        kind: SubmittedKind,
        bytes: &[u8],
        currency: Currency,
        row_of: impl Fn(u64) -> u64,
    ) -> Result<(), String> {
        let import_kind = match kind {
            SubmittedKind::Items | SubmittedKind::Prices => ImportKind::Items,
            SubmittedKind::Customers => ImportKind::Customers,
        };
        // Neither kind of row has a PIN.
        let mut import = Import::new(
            bytes,
            Some(import_kind),
            currency,
            Box::new(|_| String::new()),
        );
        if import.kind().is_none() {
            let problem = import.next_row().and_then(|it| it.err()?.pop());
            return Err(problem.map_or("the header is invalid".to_owned(), |it| it.message));
        }
        let is_allowed = |field: &str| match kind {
            SubmittedKind::Prices => PRICE_COLUMNS.contains(&field),
            _ => !field.is_empty(),
        };
        if let Some(unknown) = import.columns().iter().find(|it| !is_allowed(&it.field)) {
            return Err(format!(
                "'{}' is not a field of this request",
                unknown.column
            ));
        }
        while let Some(next) = import.next_row() {
            match next {
                Ok(row) => {
                    self.rows.push(row_of(row.row));
                    self.records.push(FilePart::Row(row));
                }
                Err(problems) => {
                    for problem in problems {
                        let column = problem.column.map(|name| format!("{name}: "));
                        let reason = column.unwrap_or_default() + &problem.message;
                        self.add_problem(row_of(problem.row), reason);
                    }
                }
            }
            if self.rows.len() + self.problems.len() > PUBLICATION_RECORDS_MAX {
                return Err(too_many_rows());
            }
        }

        let questions = import.header_questions().iter().cloned();
        self.questions.extend(questions.map(admin::Question));

        for (line, note) in import.into_omissions() {
            self.add_problem(row_of(line), note);
        }
        Ok(())
    }

    fn add_problem(&mut self, row: u64, reason: String) {
        self.problems.entry(row).or_default().push(reason);
    }

    /// Returns the result of each row in order, given the outcome of each record.
    pub fn into_results(mut self, outcomes: Vec<RowOutcome>) -> Vec<RowResult> {
        let mut results = Vec::new();
        for (row, outcome) in self.rows.into_iter().zip(outcomes) {
            let mut problems = self.problems.remove(&row).unwrap_or_default();
            if outcome == RowOutcome::Rejected {
                problems.push(
                    "the record is unknown or invalid, or the customer was erased or merged".into(),
                );
            }
            results.push(RowResult {
                row,
                outcome,
                problems,
            });
        }
        for (row, problems) in self.problems {
            results.push(RowResult {
                row,
                outcome: RowOutcome::Rejected,
                problems,
            });
        }

        results.sort_by_key(|result| result.row);
        results
    }
}

fn too_many_rows() -> String {
    format!("there are more than {PUBLICATION_RECORDS_MAX} rows: split them")
}

fn cell_text(value: &Value) -> Option<String> {
    match value {
        Value::Null => Some(String::new()),
        Value::Bool(is) => Some(if *is { "yes" } else { "no" }.to_owned()),
        Value::Number(number) => Some(number.to_string()),
        Value::String(text) => Some(text.clone()),
        Value::Array(values) => {
            let texts: Option<Vec<_>> = values.iter().map(cell_text).collect();
            Some(texts?.join(";"))
        }
        Value::Object(_) => None,
    }
}

/// Joins cells into exactly one line, or returns `None` if that is not possible.
fn csv_line(cells: impl Iterator<Item = Option<String>>) -> Option<String> {
    let quoted = cells.map(|cell| {
        let cell = cell.filter(|text| !text.contains(char::is_control))?;
        Some(format!("\"{}\"", cell.replace('"', "\"\"")))
    });
    Some(quoted.collect::<Option<Vec<_>>>()?.join(",") + "\n")
}
