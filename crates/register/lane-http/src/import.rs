//! Imports reference data into a running store by turning CSV, promotion and settings files into change
//! sets. Each file becomes one change set, so it takes effect completely or not at all. Rows with a
//! `valid_from` become one more change set for each date.
//!
//! A bad row does not prevent good rows from being imported. Each problem is reported with its row and
//! column, and the other rows take effect.

use std::collections::BTreeSet;
use std::io::{Cursor, Read};

use axum::body::Bytes;
use catalog::{
    ColumnMap, ColumnMapping, Import, ImportKind, ImportProblem, ImportSummary, ImportedBalance,
    Record, Reference, Settings,
};
use flate2::read::MultiGzDecoder;
use futures::future::BoxFuture;
use lane::validation;
use lane::{EditError, Lane, LaneError};
use ledger::Edit;
use money::Currency;
use promotions::{CompiledBook, PromotionFile};
use providers::SharedRandom;
use schemars::JsonSchema;
use serde::Serialize;

use crate::pins;

/// The number of records that are read between progress reports.
const RECORDS_PER_BATCH: usize = 500;
/// The maximum number of problems listed in a report. Further problems are only counted.
const PROBLEMS_MAX: usize = 1000;
/// The maximum decompressed file size, which protects against gzip bombs.
const UNPACKED_BYTES_MAX: u64 = 512 * 1024 * 1024;
/// The maximum decompressed size of a settings or promotion file, which is read into memory whole.
const TEXT_BYTES_MAX: u64 = 8 * 1024 * 1024;

/// A file to import.
#[derive(Default)]
pub struct ImportSource {
    pub map: ColumnMap,
    /// If true, only reports what would change.
    pub dry_run: bool,
    /// When the import takes effect, or `None` for immediately. See [`validation::parse_start_time`].
    pub starts_at: Option<String>,
    /// One of `items`, `departments`, `taxes`, `employees`, `customers`, `recalls`, `gift-cards`,
    /// `promotions` or `settings`. If omitted, the kind is detected from the header row.
    pub kind: Option<String>,
    pub author: String,
    /// The file's contents, plain or gzip-compressed.
    pub bytes: Bytes,
}

/// The result of an import.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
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
    /// Warnings about data that was imported but is probably a mistake, such as a name in a promotion that
    /// matches nothing.
    pub warnings: Vec<String>,
    #[serde(skip)]
    last_skipped_row: Option<u64>,
}

impl ImportReport {
    fn add_problem(&mut self, problem: ImportProblem) {
        // A row's problems are reported consecutively.
        if self.last_skipped_row.replace(problem.row) != Some(problem.row) {
            self.rows_skipped += 1;
        }
        self.problem_count += 1;
        if self.problems.len() < PROBLEMS_MAX {
            self.problems.push(problem);
        }
    }

    pub(crate) fn new(kind: &str) -> ImportReport {
        ImportReport {
            kind: kind.to_owned(),
            ..ImportReport::default()
        }
    }
}

#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    #[error(
        "'{0}' cannot be imported: choose items, departments, taxes, employees, customers, \
         recalls, gift-cards, promotions or settings"
    )]
    UnknownKind(String),
    #[error("the settings file cannot be used: {0}")]
    Settings(String),
    #[error("the file cannot be read: {0}")]
    Unreadable(#[from] std::io::Error),
    #[error(transparent)]
    Lane(#[from] LaneError),
    #[error("{0}")]
    StartTime(String),
    #[error(transparent)]
    Edit(#[from] EditError),
}

/// Imports a file. `progress` is called with the number of records read so far.
pub fn import<'a>(
    lane: &'a Lane,
    source: ImportSource,
    progress: &'a mut (dyn FnMut(u64) + Send),
) -> BoxFuture<'a, Result<ImportReport, ImportError>> {
    Box::pin(parse_and_commit(lane, source, progress))
}

async fn parse_and_commit(
    lane: &Lane,
    source: ImportSource,
    progress: &mut (dyn FnMut(u64) + Send),
) -> Result<ImportReport, ImportError> {
    let settings = lane.settings()?;
    let now_ms = lane.providers().clock.wall_ms();
    let parse = |text| validation::parse_start_time(text, &settings.time_zone, now_ms);
    let starts_ms = source.starts_at.as_deref().map(parse).transpose();
    let mut edit = Edit {
        starts_ms: starts_ms.map_err(ImportError::StartTime)?,
        ..Edit::new(&source.author, Vec::new())
    };
    let mut report = match source.kind.as_deref() {
        Some("promotions") => import_promotions(lane, &source, &mut edit).await?,
        Some("settings") => import_settings(lane, &source, &mut edit).await?,
        name => {
            let kind = name.map(parse_kind).transpose()?;
            return import_rows(lane, &source, kind, edit, progress).await;
        }
    };
    commit(lane, &source, edit, &mut report).await?;
    Ok(report)
}

async fn commit(
    lane: &Lane,
    source: &ImportSource,
    mut edit: Edit,
    report: &mut ImportReport,
) -> Result<(), ImportError> {
    if source.dry_run {
        let reasons = lane.view_tentative(|store| store.remove_unusable(&mut edit.records))?;
        if let Some(reason) = reasons.into_iter().next() {
            return Err(EditError::Refused(reason).into());
        }
    } else if !edit.records.is_empty() {
        let is_immediate = edit.starts_ms.is_none();
        let version = lane.edit(edit).await?;
        if is_immediate {
            report.version = version.0;
        }
    }
    Ok(())
}

/// A reader that fails when it reaches its size limit. A plain `Take` would silently stop in the middle of a
/// row.
struct Bounded<R>(std::io::Take<R>);

impl<R: Read> Read for Bounded<R> {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        match self.0.limit() {
            0 => Err(std::io::Error::other("it is too large once it is unpacked")),
            _ => self.0.read(buffer),
        }
    }
}

/// Opens a file's contents, decompressing them if they are gzip.
fn open(bytes: &Bytes) -> Box<dyn Read + Send> {
    const GZIP: [u8; 2] = [0x1f, 0x8b];
    let reader = Cursor::new(bytes.clone());
    if bytes.starts_with(&GZIP) {
        Box::new(Bounded(
            MultiGzDecoder::new(reader).take(UNPACKED_BYTES_MAX),
        ))
    } else {
        Box::new(reader)
    }
}

type FileRows = Import<Box<dyn Read + Send>>;

/// Imports the rows that take effect with `first`, and then those of each `valid_from`.
async fn import_rows(
    lane: &Lane,
    source: &ImportSource,
    kind: Option<ImportKind>,
    mut first: Edit,
    progress: &mut (dyn FnMut(u64) + Send),
) -> Result<ImportReport, ImportError> {
    let (settings, taxes) = lane.view_tentative(|store| Ok((store.settings(), store.taxes()?)))?;
    let random = lane.providers().random.clone();
    let (rows, mut report) = open_rows(source, kind, settings.currency, random);
    let fields = report
        .columns
        .iter()
        .map(|column| Record::field_of_column(&column.field));
    first.stated = fields.map(str::to_owned).collect();
    let mut rows = rows.with_taxes(taxes);
    let mut edit = first.clone();
    let mut scheduled = None;
    let mut notes = Vec::new();
    loop {
        let before = report.imported;
        (rows, report) = read_group(lane, rows, report, &mut edit, progress).await?;
        let count = report.imported - before;
        if let Some(start) = scheduled.take()
            && count > 0
        {
            report.scheduled += count;
            notes.push(format!("Rows that take effect on {start}: {count}."));
        }
        notes.extend(import_balances(lane, source, &rows.take_balances(), &mut report).await?);
        commit(lane, source, edit, &mut report).await?;
        let Some(start) = rows.next_start_time() else {
            break;
        };
        let ms = validation::valid_from_ms(&start, &settings.time_zone)
            .map_err(ImportError::StartTime)?;
        let is_later = ms > first.starts_ms.unwrap_or(lane.providers().clock.wall_ms());
        edit = first.clone();
        if is_later {
            edit.starts_ms = Some(ms);
            scheduled = Some(start.replace('T', " "));
        }
    }
    report.summary = rows.summary();
    report.summary.notes.extend(notes);
    Ok(report)
}

/// Imports the opening balances of a file, and returns a note about them.
async fn import_balances(
    lane: &Lane,
    source: &ImportSource,
    balances: &[ImportedBalance],
    report: &mut ImportReport,
) -> Result<Option<String>, ImportError> {
    if balances.is_empty() {
        return Ok(None);
    }
    if source.starts_at.is_some() {
        let reason = "balances cannot be scheduled: import the file without a start time";
        return Err(ImportError::StartTime(reason.to_owned()));
    }
    let opened = lane
        .import_balances(&source.author, balances, source.dry_run)
        .await?;
    if report.kind == ImportKind::GiftCards.name() {
        report.imported += opened.new;
    }
    let new = opened.new;
    let repeated = opened.repeated;
    for problem in opened.problems {
        report.add_problem(problem);
    }
    Ok(Some(format!(
        "Opening balances: {new} new, {repeated} imported earlier."
    )))
}

/// Adds the records of one start time to `edit`.
async fn read_group(
    lane: &Lane,
    rows: FileRows,
    report: ImportReport,
    edit: &mut Edit,
    progress: &mut (dyn FnMut(u64) + Send),
) -> Result<(FileRows, ImportReport), ImportError> {
    let kind = rows.kind();
    let mut imported = report.imported;
    let (sender, mut batches) = tokio::sync::mpsc::channel(1);
    let reader = lane.clone();
    let reading = tokio::task::spawn_blocking(move || read_batches(&reader, rows, report, &sender));
    while let Some(records) = batches.recv().await {
        let is_row = |record: &&Record| kind.is_none_or(|kind| kind.matches(record));
        imported += records.iter().filter(is_row).count() as u64;
        edit.records.extend(records);
        progress(imported);
    }
    let (rows, report) = reading.await.map_err(std::io::Error::other)??;
    Ok((rows, ImportReport { imported, ..report }))
}

fn read_batches(
    lane: &Lane,
    mut rows: FileRows,
    mut report: ImportReport,
    batches: &tokio::sync::mpsc::Sender<Vec<Record>>,
) -> Result<(FileRows, ImportReport), LaneError> {
    let mut characters = BTreeSet::from_iter(report.missing_characters.chars());
    loop {
        let records = lane.view_tentative(|store| {
            let records = next_records(|| rows.next_merged_record(store), &mut report);
            store.check_read_errors().map(|()| records)
        })?;
        characters.extend(records.iter().flat_map(non_ascii_characters));
        if records.is_empty() || batches.blocking_send(records).is_err() {
            report.missing_characters = devices::missing_characters(&String::from_iter(characters));
            return Ok((rows, report));
        }
    }
}

/// Returns the non-ASCII characters in an item's name, which some printers may not support.
fn non_ascii_characters(record: &Record) -> impl Iterator<Item = char> {
    let name = match record {
        Record::Item(item) => item.description.as_str(),
        _ => "",
    };
    name.chars().filter(|c| !c.is_ascii())
}

fn open_rows(
    source: &ImportSource,
    kind: Option<ImportKind>,
    currency: Currency,
    random: SharedRandom,
) -> (FileRows, ImportReport) {
    let map_pin = Box::new(move |pin: &str| pins::hash(pin, random.as_ref()));
    let rows = Import::with_column_map(open(&source.bytes), kind, currency, map_pin, &source.map);
    let mut report = ImportReport::new(rows.kind().map_or("unknown", ImportKind::name));
    report.ignored_columns = rows.ignored_columns();
    report.columns = rows.columns().to_vec();
    (rows, report)
}

fn next_records(
    mut next: impl FnMut() -> Option<Result<Record, ImportProblem>>,
    report: &mut ImportReport,
) -> Vec<Record> {
    let mut records = Vec::with_capacity(RECORDS_PER_BATCH);
    while records.len() < RECORDS_PER_BATCH {
        match next() {
            Some(Ok(record)) => records.push(record),
            Some(Err(problem)) => report.add_problem(problem),
            None => break,
        }
    }
    records
}

fn read_text(source: &ImportSource) -> Result<String, ImportError> {
    let mut text = String::new();
    Bounded(open(&source.bytes).take(TEXT_BYTES_MAX)).read_to_string(&mut text)?;
    if text.trim().is_empty() {
        Err(std::io::Error::other("it is empty, so nothing was changed").into())
    } else {
        Ok(text)
    }
}

async fn import_promotions(
    lane: &Lane,
    source: &ImportSource,
    edit: &mut Edit,
) -> Result<ImportReport, ImportError> {
    let currency = lane.view_tentative(|store| Ok(store.settings().currency))?;
    let (text, mut report) = read_promotions(source, currency)?;
    if let Some(text) = text {
        report
            .warnings
            .extend(crate::unknown_names::check_promotions(lane, &text).await?);
        report.summary =
            lane.view_tentative(|store| validation::summarize_promotion_changes(store, &text))?;
        edit.records.push(Record::Promotions(text));
        report.imported = 1;
    }
    Ok(report)
}

/// Reads and validates a promotion file. The text is `None` if the report lists errors.
fn read_promotions(
    source: &ImportSource,
    currency: Currency,
) -> Result<(Option<String>, ImportReport), ImportError> {
    let text = read_text(source)?;
    let mut report = ImportReport::new("promotions");
    let checked = PromotionFile::parse(&text).and_then(|file| {
        report.warnings.extend(
            promotions::likely_mistakes(&file, currency)
                .iter()
                .map(ToString::to_string),
        );
        CompiledBook::compile(&file, currency)
    });
    let Err(problems) = checked else {
        return Ok((Some(text), report));
    };
    report.problem_count = problems.len() as u64;
    report.rows_skipped = report.problem_count;
    report.problems = problems
        .into_iter()
        .take(PROBLEMS_MAX)
        .map(|problem| ImportProblem {
            row: u64::from(problem.line),
            column: None,
            value: String::new(),
            message: format!("{}: {}", problem.message, problem.hint),
        })
        .collect();
    Ok((None, report))
}

async fn import_settings(
    lane: &Lane,
    source: &ImportSource,
    edit: &mut Edit,
) -> Result<ImportReport, ImportError> {
    let old = lane.settings()?;
    let text = read_text(source)?;
    let (settings, summary) = read_settings(&old, &text)?;
    let report = ImportReport {
        imported: 1,
        summary,
        warnings: crate::unknown_names::check_settings(lane, &settings).await?,
        ..ImportReport::new("settings")
    };
    edit.stated = validation::named_settings(&text);
    edit.records.push(Record::Settings(settings));
    Ok(report)
}

fn read_settings(old: &Settings, text: &str) -> Result<(Settings, ImportSummary), ImportError> {
    let (settings, summary) =
        validation::merged_settings(old, text).map_err(ImportError::Settings)?;
    match validation::settings_error(&settings) {
        Some(wrong) => Err(ImportError::Settings(wrong)),
        None => Ok((settings, summary)),
    }
}

/// Reads a whole file without a running lane, so that head office can publish it. Each store later merges the
/// rows with its own data. In the returned report, `imported` is the number of rows read.
pub fn read_records(
    source: &ImportSource,
    currency: Currency,
    random: SharedRandom,
) -> Result<(Vec<Record>, ImportReport), ImportError> {
    let kind = match source.kind.as_deref() {
        Some("promotions") => {
            let (text, mut report) = read_promotions(source, currency)?;
            report.imported = u64::from(text.is_some());
            return Ok((text.into_iter().map(Record::Promotions).collect(), report));
        }
        Some("settings") => {
            let mut report = ImportReport::new("settings");
            report.imported = 1;
            let text = read_text(source)?;
            read_settings(&Settings::default(), &text)?;
            return Ok((vec![Record::SettingsPatch(text)], report));
        }
        Some(name) => Some(parse_kind(name)?),
        None => None,
    };
    let (mut rows, mut report) = open_rows(source, kind, currency, random);
    let mut all = Vec::new();
    loop {
        let mut records = next_records(|| rows.next_row_record(), &mut report);
        if records.is_empty() {
            report.summary.notes = rows.summary().notes;
            return Ok((all, report));
        }
        report.imported += records.len() as u64;
        all.append(&mut records);
    }
}

fn parse_kind(name: &str) -> Result<ImportKind, ImportError> {
    let mut kinds = ImportKind::ALL.into_iter();
    let kind = kinds.find(|kind| kind.name() == name);
    kind.ok_or_else(|| ImportError::UnknownKind(name.to_owned()))
}
