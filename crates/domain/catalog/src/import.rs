//! Imports records from CSV files that have a header row.
//!
//! Rows are read lazily, so memory use stays low for a file of any size. It grows mainly with the ids and
//! codes seen so far. An invalid row produces an `ImportProblem` with its line and column, and the import
//! continues with the next row. A corrupted file is handled in the same way, as long as it can still be split
//! into lines.
//!
//! The importer does not open or decompress files, and never includes a PIN in an `ImportProblem`.
//!
//! An import has two steps. First, a row is translated into a [`RowPatch`]. Then a [`Merger`] applies the
//! patch to the store's data, which yields [writes](crate::RecordWrite). The steps are separate so that a client can
//! translate the rows, and hash their PINs, before it sends them to head office.
//! The user guide is `node/docs/operations/importing.md`.

mod balances;
mod column_words;
mod contents;
mod header;
mod languages;
mod locations;
mod merge;
mod patch;
mod people;
mod plan;
mod reference;
mod rows;
mod selling;
mod taxes;
mod text;
mod units;
mod variants;
mod words;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::Read;
use std::iter::{Chain, Peekable};

use i18n::{Language, Note, row};
use itertools::Itertools;
use money::Currency;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{DepartmentId, Record, RecordSection, TaxCategory};
use header::Header;
use patch::Translator;
use rows::{Row, Rows};
use text::PlainTextReader;

pub use balances::{BalanceOwner, ImportedBalance, OPENING_BALANCE_MAX};
pub use header::HeaderFault;
pub use locations::ALL_LOCATIONS;
pub use merge::{
    ImportSummary, ImportedStock, Merger, default_tax, general_tax, merge_settings,
    usually_includes_tax,
};
pub use patch::RowPatch;
pub use plan::{FilePart, ImportPlan, ImportReport};
pub use words::slugify;

/// The maximum number of variants that can be postponed until their parent product has been read.
const POSTPONED_MAX: usize = 10_000;
/// The maximum number of different start times in one file. Each becomes a change set or a publication.
pub const START_TIMES_MAX: usize = 100;
/// The maximum number of rows with a start time in one file. They are kept in memory until the others are read.
const DATED_ROWS_MAX: usize = 250_000;

/// Maps column names to field names. A column mapped to an empty name is ignored. If a column is not in the
/// map, its field is guessed from its name.
pub type ColumnMap = BTreeMap<String, String>;

/// What a person has said about a file's columns.
#[derive(Clone, Debug, Default)]
pub struct FileLayout {
    pub map: ColumnMap,
    /// Which of several locations is this store, or [`ALL_LOCATIONS`] to add up their quantities.
    pub location: Option<String>,
    /// Whether to leave a column of PINs unread.
    pub skips_pins: bool,
}

/// Describes how a column is interpreted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ColumnMapping {
    pub column: String,
    /// The field that the column maps to, or empty if the column is ignored.
    pub field: String,
    /// The column's value in the first row. Only set for item files.
    pub example: String,
}

/// Hashes an employee's PIN with argon2id and returns a PHC string. The caller provides this function because
/// this crate has no source of randomness for the salt.
pub type PinHasher = Box<dyn FnMut(&str) -> String + Send>;

/// The purpose of a file, which decides the fields that it can change.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    strum::IntoStaticStr,
    strum::Display,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum ImportKind {
    /// The catalog. Quantities count only for items that have no stock yet.
    Items,
    /// The prices and costs of items that exist.
    Prices,
    /// A supplier's codes, case sizes and costs for items that exist.
    SupplierPrices,
    /// The quantities on hand of items that exist.
    Count,
    /// The quantities and costs of items that have arrived. They produce only [`ImportPlan::stock`].
    Delivery,
    Departments,
    Taxes,
    Employees,
    Customers,
    Recalls,
    /// Opening balances of gift cards. They produce no records: see [`Import::take_balances`].
    GiftCards,
}

impl ImportKind {
    /// All kinds, in the order in which they are matched against a header.
    pub const ALL: [ImportKind; 11] = [
        ImportKind::Employees,
        ImportKind::GiftCards,
        ImportKind::Customers,
        ImportKind::Taxes,
        ImportKind::Recalls,
        ImportKind::Items,
        ImportKind::Departments,
        ImportKind::Prices,
        ImportKind::Count,
        ImportKind::Delivery,
        ImportKind::SupplierPrices,
    ];

    /// Returns whether each row is about an item.
    pub fn is_about_items(self) -> bool {
        matches!(
            self,
            ImportKind::Items
                | ImportKind::Prices
                | ImportKind::SupplierPrices
                | ImportKind::Count
                | ImportKind::Delivery
        )
    }

    /// Returns the kind of record that a row of this file describes. An item file also creates departments, for
    /// example, but only in passing.
    pub fn section(self) -> Option<RecordSection> {
        match self {
            ImportKind::Items | ImportKind::Prices | ImportKind::SupplierPrices => {
                Some(RecordSection::Items)
            }
            ImportKind::Count | ImportKind::Delivery => Some(RecordSection::Stock),
            ImportKind::Departments => Some(RecordSection::Departments),
            ImportKind::Taxes => Some(RecordSection::Taxes),
            ImportKind::Employees => Some(RecordSection::Employees),
            ImportKind::Customers => Some(RecordSection::Customers),
            ImportKind::Recalls => Some(RecordSection::Recalls),
            ImportKind::GiftCards => None,
        }
    }

    /// Returns the name used in messages and on the command line, such as `items`.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// An error in a row. A row may have several. Never contains a PIN.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ImportProblem {
    /// The 1-based line number at which the row starts, or 0 if the message names the record instead.
    pub row: u64,
    /// The column's name in the header, if the error concerns a single column.
    pub column: Option<String>,
    /// The cell's text, truncated. Empty if it could be a PIN.
    pub value: String,
    pub message: String,
    /// The sentences of `message`, for other languages. Empty if the message exists only in English.
    #[serde(skip)]
    pub sentences: Vec<Note>,
}

impl ImportProblem {
    /// Creates a problem whose message exists only in English.
    pub fn untranslated(row: u64, message: impl Into<String>) -> ImportProblem {
        ImportProblem {
            row,
            column: None,
            value: String::new(),
            message: message.into(),
            sentences: Vec::new(),
        }
    }

    fn for_row(row: u64, message: impl Into<Note>) -> ImportProblem {
        let note: Note = message.into();
        let mut problem =
            ImportProblem::untranslated(row, note.localize_verbatim(Language::English));
        problem.sentences.push(note);
        problem
    }

    /// Returns the message of a [`RowPatch::field_problem`], which always has one sentence.
    fn hint(&self) -> Note {
        self.sentences[0].clone()
    }

    /// Returns whether an earlier row has the same id or code.
    fn is_duplicate(&self) -> bool {
        self.sentences
            .iter()
            .any(|it| it.argument("earlier").is_some())
    }

    fn message_in(&self, language: Language) -> String {
        if self.sentences.is_empty() {
            return self.message.clone();
        }
        self.sentences
            .iter()
            .map(|it| it.localize_verbatim(language))
            .join(". ")
    }

    /// Formats the problem as `line 7, price '1,5': ...`.
    pub fn localize(&self, language: Language) -> String {
        let message = self.message_in(language);
        if self.row == 0 {
            return message;
        }

        let mut cell = String::new();
        if let Some(column) = &self.column {
            cell += &format!(", {column}");
        }
        if !self.value.is_empty() {
            cell += &format!(" '{}'", self.value);
        }

        let line = self.row;
        row::Problem {
            line,
            cell,
            message,
        }
        .note()
        .localize_verbatim(language)
    }
}

impl fmt::Display for ImportProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.localize(Language::English))
    }
}

/// All errors in one row. Never empty.
#[derive(Default)]
struct Problems(Vec<ImportProblem>);

impl Problems {
    /// Returns the value. If there is a problem instead, records it and returns a placeholder.
    fn check<T: Default>(&mut self, result: Result<T, ImportProblem>) -> T {
        result
            .map_err(|problem| self.0.push(problem))
            .unwrap_or_default()
    }

    /// Fails if any problem was recorded.
    fn finish(self) -> Result<(), Problems> {
        if self.0.is_empty() { Ok(()) } else { Err(self) }
    }
}

impl From<ImportProblem> for Problems {
    fn from(problem: ImportProblem) -> Problems {
        Problems(vec![problem])
    }
}

/// Combines two results. If both failed, returns the errors from both, so that the user can correct a row in
/// one pass.
fn both<A, B>(
    one: Result<A, impl Into<Problems>>,
    other: Result<B, impl Into<Problems>>,
) -> Result<(A, B), Problems> {
    match (one, other) {
        (Ok(one), Ok(other)) => Ok((one, other)),
        (Err(one), Err(other)) => Err(Problems([one.into().0, other.into().0].concat())),
        (Err(one), Ok(_)) => Err(one.into()),
        (Ok(_), Err(other)) => Err(other.into()),
    }
}

/// The ids and codes seen so far in a file, used to detect duplicates.
#[derive(Default)]
struct SeenKeys {
    /// Maps the hash of each id or code to the row in which it appeared. Storing only hashes keeps memory use
    /// low even for a million rows.
    rows: BTreeMap<u64, u64>,
    departments: BTreeSet<DepartmentId>,
    no_tax: bool,
    /// Whether a row may repeat a record, because each file has been checked by itself.
    allows_repeats: bool,
    recalls: BTreeMap<String, crate::Recall>,
}

type RowsAhead = std::vec::IntoIter<Result<Row, ImportProblem>>;

/// Lazily reads the records of a CSV file. The `Iterator` implementation assumes that the store has no
/// records yet.
pub struct Import<R: Read> {
    rows: Peekable<Chain<RowsAhead, Rows<PlainTextReader<R>>>>,
    /// Variants that appear before their parent product. They are processed last.
    postponed: VecDeque<Row>,
    /// The rows that have a `valid_from`, by that time.
    dated: BTreeMap<String, VecDeque<RowPatch>>,
    /// The remaining rows of the start time that is being read.
    group: VecDeque<RowPatch>,
    header: Header,
    columns: Vec<ColumnMapping>,
    /// For each column, whether any row so far had data in it.
    is_filled: Vec<bool>,
    translator: Translator,
    merger: Merger,
    /// The header's problem, or the rest of the results of the last row.
    pending: VecDeque<Result<Record, ImportProblem>>,
}

impl<R: Read> Import<R> {
    /// Reads the header immediately and the rows lazily. If `kind` is `None`, it is inferred from the header.
    /// Prices are in `currency`.
    pub fn new(
        reader: R,
        kind: Option<ImportKind>,
        currency: Currency,
        hash_pin: PinHasher,
    ) -> Import<R> {
        Import::with_layout(reader, kind, currency, hash_pin, &FileLayout::default())
    }

    /// Like [`Import::new`], but with what a person has said about the columns.
    pub fn with_layout(
        reader: R,
        kind: Option<ImportKind>,
        currency: Currency,
        hash_pin: PinHasher,
        layout: &FileLayout,
    ) -> Import<R> {
        let mut rows = Rows::new(PlainTextReader::new(reader));
        let (header, ahead) = Header::read(&mut rows, kind, layout);
        let translator = Translator {
            currency,
            delimiter: rows.delimiter,
            map_pin: hash_pin,
            products: BTreeMap::new(),
            option_names: BTreeMap::new(),
            above: Vec::new(),
        };
        let mut rows = ahead.into_iter().chain(rows).peekable();
        // Show example values only for item files, because a file of unknown kind may contain PINs.
        let is_item_file = kind.is_some_and(ImportKind::is_about_items) || header.has("price");
        let first = match rows.peek() {
            Some(Ok(row)) if is_item_file => Some(row),
            _ => None,
        };
        let example = |index: usize| {
            Some(format!(
                "{:.40}",
                text::decode_cell(first?.cells.get(index)?)
            ))
        };
        let columns = header
            .names
            .iter()
            .zip(&header.fields)
            .enumerate()
            .map(|(index, (name, field))| ColumnMapping {
                column: name.clone(),
                field: field.unwrap_or_default().to_owned(),
                example: example(index).unwrap_or_default(),
            })
            .collect();
        Import {
            pending: header.problem.iter().cloned().map(Err).collect(),
            rows,
            postponed: VecDeque::new(),
            dated: BTreeMap::new(),
            group: VecDeque::new(),
            is_filled: vec![false; header.names.len()],
            header,
            columns,
            translator,
            merger: Merger::default(),
        }
    }

    /// Sets the store's tax categories, which rows may refer to by name.
    pub fn with_taxes(mut self, taxes: Vec<TaxCategory>) -> Self {
        let (language, today) = (self.merger.language, self.merger.today);
        self.merger = Merger::new(taxes);
        self.merger.today = today;
        self.with_language(language)
    }

    /// Gives new items without a tax the general one of each store that receives them. Call it after
    /// [`Import::with_taxes`].
    pub fn for_several_stores(mut self) -> Self {
        self.merger.default_tax = Some(crate::TaxId::STANDARD.to_owned());
        self.merger.is_for_chain = true;
        self
    }

    /// Sets the store's date. Gift cards that expired before it are skipped.
    pub fn with_date(mut self, today: jiff::civil::Date) -> Self {
        self.merger.today = Some(today);
        self
    }

    /// Names the supplier who has sent the file, whose codes then identify items. Call this after
    /// [`Import::with_taxes`].
    pub fn with_supplier(mut self, supplier: Option<String>) -> Self {
        self.merger.supplier = supplier;
        self
    }

    /// Sets the language of the summary's notes. For problems, see [`ImportProblem::localize`].
    pub fn with_language(mut self, language: Language) -> Self {
        self.merger.language = language;
        self
    }

    /// Returns the kind of records in the file, or `None` if the header is invalid.
    pub fn kind(&self) -> Option<ImportKind> {
        self.header.problem.is_none().then_some(self.header.kind)
    }

    pub fn columns(&self) -> &[ColumnMapping] {
        &self.columns
    }

    /// Returns why the header cannot be used, if it cannot.
    pub fn header_fault(&self) -> Option<&HeaderFault> {
        self.header.fault.as_ref()
    }

    /// Returns the locations that the file has quantities for, if there are several.
    pub fn locations(&self) -> &[String] {
        match &self.header.locations[..] {
            [_] => &[],
            several => several,
        }
    }

    /// Returns whether the columns are those of an invoice, whose prices are costs.
    pub fn resembles_invoice(&self) -> bool {
        self.header.resembles_invoice()
    }

    /// Returns the columns that are not used, although the rows read so far have data in them.
    pub fn ignored_columns(&self) -> Vec<String> {
        let columns = self.columns.iter().zip(&self.is_filled);
        let ignored = columns.filter(|(column, is_filled)| **is_filled && column.field.is_empty());
        ignored.map(|(it, _)| it.column.clone()).collect()
    }

    /// Summarizes the changes made by the rows read so far.
    pub fn summary(&self) -> ImportSummary {
        let mut summary = self.merger.summary();
        let guesses = self.header.guesses.iter();
        summary
            .notes
            .extend(guesses.map(|it| it.localize_verbatim(self.merger.language)));
        summary
    }

    /// Continues with the rows that have the next `valid_from`, and returns that local time. Such rows are held
    /// back, so call this whenever the records run out, until it returns `None`.
    pub fn next_start_time(&mut self) -> Option<String> {
        let start;
        (start, self.group) = self.dated.pop_first()?;
        // Forget the ids and codes seen so far, because a record may have one row for each start time.
        self.merger.seen = SeenKeys::default();
        Some(start)
    }

    /// Removes and returns the opening balances in the rows read so far.
    pub fn take_balances(&mut self) -> Vec<ImportedBalance> {
        std::mem::take(&mut self.merger.balances)
    }

    /// Returns the line and the note for each unreadable optional field that was left out.
    pub fn into_omissions(self) -> Vec<(u64, String)> {
        self.merger.omissions
    }

    /// Returns the next row, validated as far as possible without a store's data. Rows that have a `valid_from`
    /// come last.
    pub fn next_row(&mut self) -> Option<Result<RowPatch, Vec<ImportProblem>>> {
        let check = |merger: &mut Merger, mut patch: RowPatch| {
            if patch.kind == ImportKind::GiftCards {
                let hint =
                    "a balance must exist in only one store: import gift cards there instead";
                return Err(vec![ImportProblem::untranslated(patch.row, hint)]);
            }
            if patch.kind == ImportKind::Delivery {
                let hint = "a delivery arrives at one store: upload it there, under Stock";
                return Err(vec![ImportProblem::untranslated(patch.row, hint)]);
            }

            let balances = ["points", "balance"].map(|field| patch.cells.remove(field));
            if balances.iter().flatten().any(|text| !text.is_empty()) {
                merger.add_note(patch.row, row::BALANCES_NOT_PUBLISHED);
            }

            merger.separate_namesake(&mut patch);
            merger.validate(&patch)?;
            Ok(patch)
        };

        loop {
            match self.next_with(check) {
                None => drop(self.next_start_time()?),
                next => return next,
            }
        }
    }

    /// Passes the next row of the current start time to `make`. Problems name their columns as the file does.
    fn next_with<T>(
        &mut self,
        make: impl FnOnce(&mut Merger, RowPatch) -> Result<T, Vec<ImportProblem>>,
    ) -> Option<Result<T, Vec<ImportProblem>>> {
        if self.header.problem.is_some() {
            return Some(Err(vec![self.pending.pop_front()?.err()?]));
        }

        let mut made = match self.next_patch()? {
            Ok(patch) => make(&mut self.merger, patch),
            Err(problem) => Err(vec![problem]),
        };
        for problem in made.as_mut().err().into_iter().flatten() {
            self.name_column(problem);
        }
        Some(made)
    }

    /// Replaces a problem's field with the name that the file has for it.
    fn name_column(&self, problem: &mut ImportProblem) {
        if let Some(field) = &problem.column
            && let Some(index) = self.header.column_index(field)
        {
            problem.column = Some(self.header.names[index].clone());
        }
    }

    /// Returns the next row, combined with its continuation rows.
    fn next_whole_row(&mut self) -> Option<Result<Row, ImportProblem>> {
        loop {
            let mut row = match self.rows.next() {
                Some(Ok(row)) => row,
                Some(Err(problem)) => return Some(Err(self.with_remains(problem))),
                None => self.postponed.pop_front()?,
            };
            for (is_filled, cell) in self.is_filled.iter_mut().zip(&row.cells) {
                *is_filled |= !cell.trim_ascii().is_empty();
            }

            self.header.note_location(&row);
            if let Some(fault) = &self.header.fault {
                let problem = ImportProblem::untranslated(row.line, fault.to_string());
                self.header.problem = Some(problem.clone());
                return Some(Err(problem));
            }
            if self.header.is_other_location(&row) {
                self.merger.add_note(row.line, row::OTHER_LOCATION);
                continue;
            }

            if self.translator.is_missing_parent(&self.header, &row) {
                if self.rows.peek().is_some() && self.postponed.len() < POSTPONED_MAX {
                    self.postponed.push_back(row);
                    continue;
                }
                self.merger.add_note(row.line, row::NO_PARENT);
            }
            self.translator.fill_merged_cells(&self.header, &mut row);

            // Odoo exports each additional tax of a product as a separate row.
            let tax = self
                .header
                .odoo_tax_column()
                .filter(|tax| row.cells.get(*tax).is_some_and(|cell| !cell.is_empty()));
            while let Some(tax) = tax
                && let Some(Ok(more)) = self
                    .rows
                    .next_if(|more| more.as_ref().is_ok_and(|more| more.has_only_cell(tax)))
            {
                row.cells[tax].push(b';');
                row.cells[tax].extend(&more.cells[tax]);
            }
            return Some(Ok(row));
        }
    }

    /// Skips the rest of a damaged row. The lines of its long texts would otherwise count as rows of their own.
    fn with_remains(&mut self, mut problem: ImportProblem) -> ImportProblem {
        let width = self.header.names.len();
        let is_remains = |next: &Result<Row, ImportProblem>| {
            next.as_ref()
                .is_ok_and(|row| row.cells.len() * 2 <= width || row.closes_quote())
        };

        let mut last = None;
        for _ in 0..rows::ROW_LINES_MAX {
            let Some(Ok(row)) = self.rows.next_if(is_remains) else {
                break;
            };
            last = Some(row.line);
            if row.closes_quote() {
                break;
            }
        }

        if let Some(last) = last {
            problem.sentences.push(row::Remains { last }.note());
            problem.message = problem.message_in(Language::English);
        }
        problem
    }

    /// Returns the next row of the current start time, and holds back the others.
    fn next_patch(&mut self) -> Option<Result<RowPatch, ImportProblem>> {
        if let Some(patch) = self.group.pop_front() {
            return Some(Ok(patch));
        }
        loop {
            let row = self.next_whole_row()?;
            let line = row.as_ref().map_or(0, |row| row.line);
            let translated = row.and_then(|row| self.translator.translate(&self.header, &row));
            match translated.transpose() {
                Some(Ok(patch)) if patch.has_field(RowPatch::VALID_FROM) => {
                    let start = patch.get(RowPatch::VALID_FROM).to_owned();
                    if self.dated.len() >= START_TIMES_MAX && !self.dated.contains_key(&start) {
                        let hint = row::TooManyDates {
                            max: START_TIMES_MAX,
                        }
                        .note();
                        return Some(patch.refuse(RowPatch::VALID_FROM, hint));
                    }
                    if self.dated.values().map(VecDeque::len).sum::<usize>() >= DATED_ROWS_MAX {
                        let hint = row::TooManyDated {
                            max: DATED_ROWS_MAX,
                        }
                        .note();
                        return Some(patch.refuse(RowPatch::VALID_FROM, hint));
                    }
                    self.dated.entry(start).or_default().push_back(patch);
                }
                Some(Ok(mut patch)) if patch.kind == ImportKind::Customers => {
                    people::complete_customer(&mut patch, &mut self.merger);
                    return Some(Ok(patch));
                }
                Some(patch) => return Some(patch),
                None => {
                    self.merger.add_note(line, row::NOT_AN_ITEM);
                }
            }
        }
    }
}

impl<R: Read> Iterator for Import<R> {
    type Item = Result<Record, ImportProblem>;

    fn next(&mut self) -> Option<Self::Item> {
        while self.pending.is_empty() {
            match self.next_with(|merger, patch| merger.merge_row(patch, None))? {
                Ok(records) => self.pending.extend(records.into_iter().map(Ok)),
                Err(problems) => self.pending.extend(problems.into_iter().map(Err)),
            }
        }
        self.pending.pop_front()
    }
}

fn hash(key: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    key.hash(&mut hasher);
    hasher.finish()
}

/// Returns the 64-bit FNV-1a hash, which is the same in every release.
fn stable_hash(text: &str) -> u64 {
    text.bytes().fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
    })
}

impl SeenKeys {
    fn has_item(&self, id: &str) -> bool {
        self.rows
            .contains_key(&hash(&crate::ItemCode::internal(id).key()))
    }

    /// Records this row's ids and codes. If any of them appeared in an earlier row, fails and records
    /// nothing.
    fn insert_unique(
        &mut self,
        cells: &RowPatch,
        keys: &[(&str, String)],
    ) -> Result<(), ImportProblem> {
        // A row that may repeat its record may also repeat that record's codes.
        let first = keys
            .first()
            .and_then(|(_, id)| self.rows.get(&hash(id)))
            .filter(|_| self.allows_repeats);
        for (field, key) in keys {
            if let Some(earlier) = self.rows.get(&hash(key))
                && Some(earlier) != first
            {
                return cells.refuse(field, row::Duplicate { earlier }.note());
            }
        }
        for (_, key) in keys {
            self.rows.insert(hash(key), cells.row);
        }
        Ok(())
    }
}
