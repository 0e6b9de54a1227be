//! CSV files with a header become records.
//!
//! Rows are read as they are asked for, so a file of any size needs little memory beyond the ids and codes seen
//! so far. A wrong row becomes an `ImportProblem` with its line and column, and the rows after it are still
//! read. So is the rest of a damaged file, as long as it still has lines.
//!
//! What the importer does not do: it does not open or decompress files, and never puts a PIN into a problem.
//!
//! There are two steps, because head office takes the first and each store the second: a row becomes a
//! [`RowPatch`], and a [`Merger`] lays that over what the store holds. IMPORTING.md is the guide.

mod header;
mod merge;
mod patch;
mod people;
mod reference;
mod rows;
mod selling;
mod taxes;
mod text;
mod units;
mod words;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::Read;

use money::Currency;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{DepartmentId, Record, Reference, TaxCategory};
use header::Header;
pub use merge::{ImportSummary, Merger, merge_settings};
pub use patch::RowPatch;
use patch::Translator;
use rows::{Row, Rows};
use text::PlainText;

/// The most variations that wait for their product.
const POSTPONED_MAX: usize = 10_000;

/// The field that a column means, by the column's name; empty to leave it out. Other columns are guessed.
pub type ColumnMap = BTreeMap<String, String>;

/// How a column is read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ColumnUse {
    pub column: String,
    /// Empty if it is left out.
    pub field: String,
    /// Its cell in the first row of a file of goods.
    pub example: String,
}

/// Turns an employee's PIN into an argon2id hash in PHC string format. Given by the caller, because
/// this crate has no randomness for the salt.
pub type MapPin = Box<dyn FnMut(&str) -> String + Send>;

/// What kind of records a file has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ImportKind {
    Items,
    Departments,
    Taxes,
    Employees,
    Customers,
    Recalls,
}

impl ImportKind {
    /// The kinds, in the order in which a header is tried against them.
    pub const ALL: [ImportKind; 6] = [
        ImportKind::Employees,
        ImportKind::Customers,
        ImportKind::Taxes,
        ImportKind::Recalls,
        ImportKind::Items,
        ImportKind::Departments,
    ];

    /// Whether a record is of the file's own kind, and not one that its rows mention, such as a department.
    pub fn is(self, record: &Record) -> bool {
        matches!(
            (self, record),
            (ImportKind::Items, Record::Item(_))
                | (ImportKind::Departments, Record::Department(_))
                | (ImportKind::Taxes, Record::Tax(_))
                | (ImportKind::Employees, Record::Employee(_))
                | (ImportKind::Customers, Record::Customer(_))
                | (ImportKind::Recalls, Record::Recall(_))
        )
    }

    /// The word for it in messages and on the command line, such as `items`.
    pub fn name(self) -> &'static str {
        match self {
            ImportKind::Items => "items",
            ImportKind::Departments => "departments",
            ImportKind::Taxes => "taxes",
            ImportKind::Employees => "employees",
            ImportKind::Customers => "customers",
            ImportKind::Recalls => "recalls",
        }
    }
}

impl fmt::Display for ImportKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// One mistake in a row; a row may have several. Never holds a PIN.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ImportProblem {
    /// The line of the file at which the row begins, from 1.
    pub row: u64,
    /// The column as the header names it, where one column is at fault.
    pub column: Option<String>,
    /// The cell's text, shortened; empty if it could be a PIN.
    pub value: String,
    pub message: String,
}

impl ImportProblem {
    fn of_row(row: u64, message: impl Into<String>) -> ImportProblem {
        ImportProblem {
            row,
            column: None,
            value: String::new(),
            message: message.into(),
        }
    }
}

impl fmt::Display for ImportProblem {
    /// `line 7, price '1,5': ...`
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}", self.row)?;
        if let Some(column) = &self.column {
            write!(f, ", {column}")?;
        }
        if !self.value.is_empty() {
            write!(f, " '{}'", self.value)?;
        }
        write!(f, ": {}", self.message)
    }
}

/// Everything that is wrong with one row; never empty.
struct Problems(Vec<ImportProblem>);

impl From<ImportProblem> for Problems {
    fn from(problem: ImportProblem) -> Problems {
        Problems(vec![problem])
    }
}

/// Both values, or all mistakes of both, so that a row has to be corrected only once.
fn both<A, B>(
    one: Result<A, impl Into<Problems>>,
    other: Result<B, impl Into<Problems>>,
) -> Result<(A, B), Problems> {
    match (one, other) {
        (Ok(one), Ok(other)) => Ok((one, other)),
        (Err(one), Err(other)) => {
            let (mut problems, more) = (one.into(), other.into());
            problems.0.extend(more.0);
            Err(problems)
        }
        (Err(one), Ok(_)) => Err(one.into()),
        (Ok(_), Err(other)) => Err(other.into()),
    }
}

/// The ids and codes of a file so far, to find duplicates.
#[derive(Default)]
struct Seen {
    /// The row of each id, and of each code's key, by its hash: a million rows take little memory that way.
    rows: BTreeMap<u64, u64>,
    departments: BTreeSet<DepartmentId>,
    no_tax: bool,
    recalls: BTreeMap<String, crate::Recall>,
}

/// The records of a CSV file, read as they are asked for. As an iterator it reads for an empty store.
pub struct Import<R: Read> {
    rows: std::iter::Peekable<Rows<PlainText<R>>>,
    /// Variations that stand before their product, and are read last.
    postponed: VecDeque<Row>,
    header: Header,
    columns: Vec<ColumnUse>,
    translator: Translator,
    merger: Merger,
    pending: VecDeque<Result<Record, ImportProblem>>,
}

impl<R: Read> Import<R> {
    /// Reads the header at once and the rows as they are asked for. Without `kind` the header says
    /// what the rows are. Prices are in `currency`.
    pub fn new(
        reader: R,
        kind: Option<ImportKind>,
        currency: Currency,
        map_pin: MapPin,
    ) -> Import<R> {
        Import::mapped(reader, kind, currency, map_pin, &ColumnMap::new())
    }

    /// The same where somebody has said what columns mean.
    pub fn mapped(
        reader: R,
        kind: Option<ImportKind>,
        currency: Currency,
        map_pin: MapPin,
        map: &ColumnMap,
    ) -> Import<R> {
        let mut rows = Rows::new(PlainText::new(reader));
        let header = Header::read(&mut rows, kind, map);
        let translator = Translator {
            currency,
            delimiter: rows.delimiter,
            map_pin,
            products: BTreeMap::new(),
        };
        let mut rows = rows.peekable();
        // A file of unknown kind may hold PINs.
        let is_goods = kind == Some(ImportKind::Items) || header.place("price").is_some();
        let first = rows
            .peek()
            .and_then(|row| row.as_ref().ok())
            .filter(|_| is_goods);
        let example = |place: usize| {
            first
                .and_then(|row| row.cells.get(place))
                .map(|cell| text::cell_text(cell).chars().take(40).collect())
        };
        let columns = header
            .names
            .iter()
            .zip(&header.fields)
            .enumerate()
            .map(|(place, (name, field))| ColumnUse {
                column: name.clone(),
                field: field.unwrap_or_default().to_owned(),
                example: example(place).unwrap_or_default(),
            })
            .collect();
        Import {
            pending: header.problem.iter().cloned().map(Err).collect(),
            rows,
            postponed: VecDeque::new(),
            header,
            columns,
            translator,
            merger: Merger::default(),
        }
    }

    /// Sets the store's tax categories, which rows may name.
    pub fn with_taxes(mut self, taxes: Vec<TaxCategory>) -> Self {
        self.merger = Merger::new(taxes);
        self
    }

    /// What the rows are; `None` where the header cannot be used.
    pub fn kind(&self) -> Option<ImportKind> {
        self.header.problem.is_none().then_some(self.header.kind)
    }

    pub fn columns(&self) -> &[ColumnUse] {
        &self.columns
    }

    /// The columns that are not understood and are left out.
    pub fn ignored_columns(&self) -> Vec<String> {
        self.columns
            .iter()
            .filter(|used| used.field.is_empty())
            .map(|used| used.column.clone())
            .collect()
    }

    /// What the rows so far change.
    pub fn summary(&self) -> ImportSummary {
        self.merger.summary()
    }

    /// The next record, merged with what `store` holds.
    pub fn next_for(&mut self, store: &dyn Reference) -> Option<Result<Record, ImportProblem>> {
        self.next_by(|merger, patch| merger.records(patch, Some(store)))
    }

    /// The next [`Record::Row`], checked as far as that is possible without a store.
    pub fn next_row(&mut self) -> Option<Result<Record, ImportProblem>> {
        self.next_by(|merger, patch| {
            merger.check(&patch)?;
            Ok(vec![Record::Row(Box::new(patch))])
        })
    }

    /// The next row, with what other rows add to it.
    fn next_whole_row(&mut self) -> Option<Result<Row, ImportProblem>> {
        loop {
            let mut row = match self.rows.next() {
                Some(Ok(row)) => row,
                Some(problem) => return Some(problem),
                None => self.postponed.pop_front()?,
            };
            if self.translator.lacks_product(&self.header, &row) {
                if self.rows.peek().is_some() && self.postponed.len() < POSTPONED_MAX {
                    self.postponed.push_back(row);
                    continue;
                }
                self.merger.note(
                    row.line,
                    "The file lacks the product of this variation: check its tax and department",
                );
            }
            // Odoo gives each further tax of a product a row of its own.
            let tax = self
                .header
                .odoo_taxes()
                .filter(|tax| row.cells.get(*tax).is_some_and(|cell| !cell.is_empty()));
            while let Some(tax) = tax
                && let Some(Ok(more)) = self
                    .rows
                    .next_if(|more| more.as_ref().is_ok_and(|more| more.has_only(tax)))
            {
                row.cells[tax].push(b';');
                row.cells[tax].extend(&more.cells[tax]);
            }
            return Some(Ok(row));
        }
    }

    fn next_by(
        &mut self,
        make: impl Fn(&mut Merger, RowPatch) -> Result<Vec<Record>, Vec<ImportProblem>>,
    ) -> Option<Result<Record, ImportProblem>> {
        while self.pending.is_empty() && self.header.problem.is_none() {
            let row = self.next_whole_row()?;
            let line = row.as_ref().map_or(0, |row| row.line);
            let made = match row.and_then(|row| self.translator.patch(&self.header, &row)) {
                Ok(Some(patch)) => make(&mut self.merger, patch),
                Ok(None) => {
                    self.merger.note(line, "Skipped, because it is archived or inactive, a picture, or the product above variations");
                    continue;
                }
                Err(problem) => Err(vec![problem]),
            };
            match made {
                Ok(records) => self.pending.extend(records.into_iter().map(Ok)),
                Err(problems) => {
                    for mut problem in problems {
                        if let Some(place) = problem
                            .column
                            .as_deref()
                            .and_then(|field| self.header.place(field))
                        {
                            problem.column = Some(self.header.names[place].clone());
                        }
                        self.pending.push_back(Err(problem));
                    }
                }
            }
        }
        self.pending.pop_front()
    }
}

impl<R: Read> Iterator for Import<R> {
    type Item = Result<Record, ImportProblem>;

    fn next(&mut self) -> Option<Self::Item> {
        self.next_by(|merger, patch| merger.records(patch, None))
    }
}

fn hash(key: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    key.hash(&mut hasher);
    hasher.finish()
}

impl Seen {
    /// Notes the keys of this row, or reports that an earlier row has one of them. A refused row notes nothing.
    fn note(&mut self, cells: &RowPatch, keys: &[(&str, String)]) -> Result<(), ImportProblem> {
        for (field, key) in keys {
            if let Some(earlier) = self.rows.get(&hash(key)) {
                return Err(cells.problem(
                    field,
                    format!("line {earlier} has it already: change one of the two"),
                ));
            }
        }
        for (_, key) in keys {
            self.rows.insert(hash(key), cells.row);
        }
        Ok(())
    }
}
