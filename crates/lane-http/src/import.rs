//! Brings reference data into a running store: CSV, promotions and settings files become committed
//! changes.
//!
//! Good rows are not lost for a bad one: what is wrong is reported with its row and column, the
//! rest takes effect.

use std::collections::BTreeSet;
use std::io::{Cursor, Read};

use axum::body::Bytes;
use catalog::{
    ColumnMap, ColumnUse, Import, ImportKind, ImportProblem, ImportSummary, Record, Reference,
    Settings,
};
use flate2::read::MultiGzDecoder;
use futures::stream::{FuturesOrdered, StreamExt};
use lane::vet;
use lane::{Lane, LaneError, ProposeFailure};
use ledger::{Outcome, Proposal, StoreView};
use money::Currency;
use promotions::{CompiledBook, PromotionFile};
use providers::SharedRandom;
use schemars::JsonSchema;
use serde::Serialize;

use crate::pins;

/// Records in one committed change.
const RECORDS_PER_CHANGE: usize = 500;
/// Problems reported; more are only counted.
const PROBLEMS_MAX: usize = 1000;
/// The largest file once it is unpacked, so that a gzip bomb ends early.
const UNPACKED_BYTES_MAX: u64 = 512 * 1024 * 1024;
/// The same for settings and promotions, which are read whole.
const TEXT_BYTES_MAX: u64 = 8 * 1024 * 1024;

/// A file to import.
#[derive(Default)]
pub struct ImportSource {
    pub map: ColumnMap,
    /// Only say what would change.
    pub dry_run: bool,
    /// `items`, `departments`, `taxes`, `employees`, `customers`, `recalls`, `promotions` or
    /// `settings`; by
    /// the header where it is left out.
    pub kind: Option<String>,
    pub author: String,
    /// The file, gzip or plain.
    pub bytes: Bytes,
}

/// What became of a file.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub struct ImportReport {
    /// What the file held.
    pub kind: String,
    /// Rows that took effect; for promotions and settings, files.
    pub imported: u64,
    /// The book version since which all of it holds.
    pub version: u64,
    pub problems: Vec<ImportProblem>,
    /// Rows that did not take effect.
    pub rows_left_out: u64,
    /// Problems found, several of one row included, more than `problems` holds where there are very many.
    pub problem_count: u64,
    pub ignored_columns: Vec<String>,
    /// How each column was read.
    pub columns: Vec<ColumnUse>,
    pub summary: ImportSummary,
    /// Letters in the names of items that receipts cannot show: no font on the lane's computer has them.
    pub missing_letters: String,
    /// What took effect but is probably a mistake, such as a name in a promotion that matches nothing.
    pub warnings: Vec<String>,
    #[serde(skip)]
    last_left_out: Option<u64>,
}

impl ImportReport {
    fn count(&mut self, (rows, outcome): Changed) -> Result<(), ImportError> {
        let imported = self.imported;
        match outcome.map_err(|failure| ImportError::Failed { failure, imported })? {
            Outcome::Refused { reason } => return Err(ImportError::Refused { reason, imported }),
            Outcome::Changed { version } => self.version = self.version.max(version.0),
            _ => {}
        }
        self.imported += rows;
        Ok(())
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
         recalls, promotions or settings"
    )]
    UnknownKind(String),
    #[error("the settings file cannot be used: {0}")]
    Settings(String),
    #[error("the file cannot be read: {0}")]
    Unreadable(#[from] std::io::Error),
    #[error(transparent)]
    Lane(#[from] LaneError),
    #[error("{reason} ({imported} records took effect before that)")]
    Refused { reason: String, imported: u64 },
    #[error("{failure} ({imported} records took effect before that)")]
    Failed {
        failure: ProposeFailure,
        imported: u64,
    },
}

/// Imports a file. `progress` is called with the number of records that took effect so far.
pub async fn import(
    lane: &Lane,
    source: ImportSource,
    progress: &mut (dyn FnMut(u64) + Send),
) -> Result<ImportReport, ImportError> {
    let report = match source.kind.as_deref() {
        Some("promotions") => import_promotions(lane, &source).await,
        Some("settings") => import_settings(lane, &source).await,
        Some(name) => import_rows(lane, &source, Some(rows_called(name)?), progress).await,
        None => import_rows(lane, &source, None, progress).await,
    }?;
    lane.book_shown(report.version).await;
    Ok(report)
}

/// Fails at its limit, where `Take` would end in the middle of a row.
struct Bounded<R>(std::io::Take<R>);

impl<R: Read> Read for Bounded<R> {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        match self.0.limit() {
            0 => Err(std::io::Error::other("it is too large once it is unpacked")),
            _ => self.0.read(buffer),
        }
    }
}

/// The content of a file, unpacked where it is gzip.
fn open(bytes: &Bytes) -> Box<dyn Read + Send> {
    const GZIP: [u8; 2] = [0x1f, 0x8b];
    let reader = Cursor::new(bytes.clone());
    match bytes.starts_with(&GZIP) {
        true => Box::new(Bounded(
            MultiGzDecoder::new(reader).take(UNPACKED_BYTES_MAX),
        )),
        false => Box::new(reader),
    }
}

async fn import_rows(
    lane: &Lane,
    source: &ImportSource,
    kind: Option<ImportKind>,
    progress: &mut (dyn FnMut(u64) + Send),
) -> Result<ImportReport, ImportError> {
    let (currency, taxes) = lane.read(|tables| {
        let store = StoreView::new(tables);
        Ok((store.settings().currency, store.taxes()?))
    })?;
    let (rows, report) = open_rows(source, kind, currency, lane.providers().random.clone());
    let kind = rows.kind();
    // The next rows are read while the store agrees on these.
    let (sender, mut batches) = tokio::sync::mpsc::channel(1);
    let (reader, rows) = (lane.clone(), rows.with_taxes(taxes));
    let reading = tokio::task::spawn_blocking(move || read_batches(&reader, rows, report, &sender));
    let mut done = ImportReport::default();
    // Each item stands in a file once, so the order of their batches does not matter.
    let in_flight = if kind == Some(ImportKind::Items) {
        2
    } else {
        1
    };
    let mut changes = FuturesOrdered::new();
    loop {
        tokio::select! {
            Some(records) = batches.recv(), if changes.len() < in_flight => {
                changes.push_back(change(lane, source, kind, records));
            }
            Some(changed) = changes.next() => {
                done.count(changed)?;
                progress(done.imported);
            }
            else => break,
        }
    }
    let read = reading.await.map_err(std::io::Error::other)??;
    Ok(ImportReport {
        imported: done.imported,
        version: done.version,
        ..read
    })
}

fn read_batches(
    lane: &Lane,
    mut rows: Import<Box<dyn Read + Send>>,
    mut report: ImportReport,
    batches: &tokio::sync::mpsc::Sender<Vec<Record>>,
) -> Result<ImportReport, LaneError> {
    let mut letters = BTreeSet::new();
    loop {
        let records = lane.read(|tables| {
            let store = StoreView::new(tables);
            let records = next_records(|| rows.next_for(&store), &mut report);
            store.check().map(|()| records)
        })?;
        letters.extend(records.iter().flat_map(foreign_letters));
        if records.is_empty() || batches.blocking_send(records).is_err() {
            report.missing_letters = devices::missing_letters(&String::from_iter(letters));
            report.summary = rows.summary();
            return Ok(report);
        }
    }
}

/// The letters of an item's name that not every printer has.
fn foreign_letters(record: &Record) -> impl Iterator<Item = char> {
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
) -> (Import<Box<dyn Read + Send>>, ImportReport) {
    let map_pin = Box::new(move |pin: &str| pins::hash(pin, random.as_ref()));
    let rows = Import::mapped(open(&source.bytes), kind, currency, map_pin, &source.map);
    let mut report = ImportReport::new(rows.kind().map_or("unknown", ImportKind::name));
    report.ignored_columns = rows.ignored_columns();
    report.columns = rows.columns().to_vec();
    (rows, report)
}

fn next_records(
    mut next: impl FnMut() -> Option<Result<Record, ImportProblem>>,
    report: &mut ImportReport,
) -> Vec<Record> {
    let mut records = Vec::with_capacity(RECORDS_PER_CHANGE);
    while records.len() < RECORDS_PER_CHANGE {
        match next() {
            Some(Ok(record)) => records.push(record),
            Some(Err(problem)) => {
                // All problems of a row come one after the other.
                if report.last_left_out.replace(problem.row) != Some(problem.row) {
                    report.rows_left_out += 1;
                }
                report.problem_count += 1;
                if report.problems.len() < PROBLEMS_MAX {
                    report.problems.push(problem);
                }
            }
            None => break,
        }
    }
    records
}

/// How many rows were proposed, and what the store said.
type Changed = (u64, Result<Outcome, ProposeFailure>);

async fn change(
    lane: &Lane,
    source: &ImportSource,
    kind: Option<ImportKind>,
    records: Vec<Record>,
) -> Changed {
    let is_row = |record: &&Record| kind.is_none_or(|kind| kind.is(record));
    let (rows, author) = (
        records.iter().filter(is_row).count() as u64,
        source.author.clone(),
    );
    match source.dry_run {
        true => match lane.read(|tables| StoreView::new(tables).no_manager_left(&records)) {
            Ok(Some(reason)) => (rows, Ok(Outcome::Refused { reason })),
            _ => (rows, Ok(Outcome::Done)),
        },
        false => (
            rows,
            lane.commit(&Proposal::Reference {
                author,
                at_ms: lane.providers().clock.wall_ms(),
                records,
            })
            .await,
        ),
    }
}

fn read_text(source: &ImportSource) -> Result<String, ImportError> {
    let mut text = String::new();
    Bounded(open(&source.bytes).take(TEXT_BYTES_MAX)).read_to_string(&mut text)?;
    match text.trim().is_empty() {
        true => Err(std::io::Error::other("it is empty, so nothing was changed").into()),
        false => Ok(text),
    }
}

/// A promotion file takes effect whole or not at all.
async fn import_promotions(
    lane: &Lane,
    source: &ImportSource,
) -> Result<ImportReport, ImportError> {
    let currency = lane.read(|tables| Ok(StoreView::new(tables).settings().currency))?;
    let (text, mut report) = read_promotions(source, currency)?;
    if let Some(text) = text {
        report
            .warnings
            .extend(crate::unknown_names::in_promotions(lane, &text).await?);
        report.summary =
            lane.read(|tables| vet::promotions_replaced(&StoreView::new(tables), &text))?;
        let records = vec![Record::Promotions(text)];
        report.count(change(lane, source, None, records).await)?;
    }
    Ok(report)
}

/// A promotion file's text, unless the report says why it cannot be used.
fn read_promotions(
    source: &ImportSource,
    currency: Currency,
) -> Result<(Option<String>, ImportReport), ImportError> {
    let text = read_text(source)?;
    let mut report = ImportReport::new("promotions");
    let checked = PromotionFile::parse(&text).and_then(|file| {
        report.warnings.extend(
            promotions::slips(&file, currency)
                .iter()
                .map(ToString::to_string),
        );
        CompiledBook::compile(&file, currency)
    });
    let Err(problems) = checked else {
        return Ok((Some(text), report));
    };
    report.problem_count = problems.len() as u64;
    report.rows_left_out = report.problem_count;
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

async fn import_settings(lane: &Lane, source: &ImportSource) -> Result<ImportReport, ImportError> {
    let old = lane.read(|tables| Ok(StoreView::new(tables).settings()))?;
    let (settings, summary) = read_settings(&old, &read_text(source)?)?;
    let mut report = ImportReport {
        summary,
        warnings: crate::unknown_names::in_settings(lane, &settings).await?,
        ..ImportReport::new("settings")
    };
    let records = vec![Record::Settings(settings)];
    report.count(change(lane, source, None, records).await)?;
    Ok(report)
}

fn read_settings(old: &Settings, text: &str) -> Result<(Settings, ImportSummary), ImportError> {
    let (settings, summary) = vet::merged_settings(old, text).map_err(ImportError::Settings)?;
    match vet::unsound(&settings) {
        Some(wrong) => Err(ImportError::Settings(wrong)),
        None => Ok((settings, summary)),
    }
}

/// Reads a whole file where there is no lane, for head office to publish: `report.imported` says how
/// many rows. Each store merges them with what it holds.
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
            return Ok((vec![Record::SomeSettings(text)], report));
        }
        Some(name) => Some(rows_called(name)?),
        None => None,
    };
    let (mut rows, mut report) = open_rows(source, kind, currency, random);
    let mut all = Vec::new();
    loop {
        let mut records = next_records(|| rows.next_row(), &mut report);
        if records.is_empty() {
            report.summary.notes = rows.summary().notes;
            return Ok((all, report));
        }
        report.imported += records.len() as u64;
        all.append(&mut records);
    }
}

fn rows_called(name: &str) -> Result<ImportKind, ImportError> {
    let mut kinds = ImportKind::ALL.into_iter();
    let kind = kinds.find(|kind| kind.name() == name);
    kind.ok_or_else(|| ImportError::UnknownKind(name.to_owned()))
}
