//! Imports reference data into a running store by turning CSV, promotion and settings files into change
//! sets. Each file becomes one change set, so it takes effect completely or not at all. Rows with a
//! `valid_from` become one more change set for each date.
//!
//! A bad row does not prevent good rows from being imported. Each problem is reported with its row and
//! column, and the other rows take effect.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Cursor, Read};

use admin::{Actor, AdminCommand, AdminRefusal, AdminRequest, Decision, Permit};
use api::{AdminReply, LaneProblem};
use axum::body::Bytes;
use catalog::{
    EmployeeValue, FileLayout, FilePart, Import, ImportKind, ImportPlan, ImportProblem, ItemValue,
    PromotionRecord, Record, RecordWrite, Reference, Settings,
};
use flate2::read::MultiGzDecoder;
use futures::future::BoxFuture;
use lane::{EditError, Lane, LaneError, validation};
use model::Pin;
use money::Currency;
use promotions::{CompiledBook, PromotionFile};
use providers::SharedRandom;

use crate::pins;

pub use catalog::ImportReport;

/// The kind of an acquirer's report, which holds the results of offline card payments.
pub(crate) const CARD_RESULTS: &str = "card-results";
/// The number of records that are read between progress reports.
const RECORDS_PER_BATCH: usize = 500;
/// The maximum number of rows, which limits the memory that an import needs.
const ROWS_MAX: u64 = 1_000_000;
/// The maximum decompressed file size, which protects against gzip bombs.
const UNPACKED_BYTES_MAX: u64 = 512 * 1024 * 1024;
/// The maximum decompressed size of a settings or promotion file, which is read into memory whole.
const TEXT_BYTES_MAX: u64 = 8 * 1024 * 1024;

/// A file to import.
#[derive(Default)]
pub struct ImportSource {
    pub layout: FileLayout,
    /// If true, only reports what would change.
    pub dry_run: bool,
    /// When the import takes effect, or `None` for immediately. See [`validation::parse_start_time`].
    pub starts_at: Option<String>,
    /// One of `items`, `prices`, `count`, `departments`, `taxes`, `employees`, `customers`, `recalls`, `gift-cards`,
    /// `card-results`, `promotions` or `settings`. If omitted, the kind is detected from the header row.
    pub kind: Option<String>,
    /// Whether to import the file even if it has likely mistakes.
    pub is_confirmed: bool,
    /// The file's contents, plain or gzip-compressed.
    pub bytes: Bytes,
}

#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    #[error(
        "'{0}' cannot be imported: choose items, prices, count, departments, taxes, employees, customers, \
         recalls, gift-cards, card-results, promotions or settings"
    )]
    UnknownKind(String),
    #[error(
        "the file is a supplier's invoice, so nothing was changed. Upload it in the back office, under \
         Stock and Receive. If it is a catalog, add --kind items"
    )]
    Delivery,
    #[error("the file has more than {ROWS_MAX} rows, so nothing was changed: split it")]
    TooManyRows,
    #[error("the settings file cannot be used: {0}")]
    Settings(String),
    #[error("the file cannot be read: {0}")]
    Unreadable(#[from] io::Error),
    #[error(transparent)]
    Lane(#[from] LaneError),
    #[error("{0}")]
    StartTime(String),
    #[error(transparent)]
    Edit(#[from] EditError),
    #[error("{0}")]
    Refused(AdminRefusal),
    #[error("{0}")]
    Unavailable(String),
    #[error("{}\nNothing was changed. To import the file anyway, add --yes, or confirm=true in the API.", .0.join("\n"))]
    Unconfirmed(Vec<String>),
}

type Result<T> = std::result::Result<T, ImportError>;

impl From<LaneProblem> for ImportError {
    fn from(problem: LaneProblem) -> ImportError {
        ImportError::Unavailable(problem.message().to_owned())
    }
}

/// Imports a file. `progress` is called with the number of records read so far.
pub fn import<'a>(
    lane: &'a Lane,
    actor: &'a Actor,
    source: ImportSource,
    progress: &'a mut (dyn FnMut(u64) + Send),
) -> BoxFuture<'a, Result<ImportReport>> {
    Box::pin(async move {
        let is_report = match &source.kind {
            Some(kind) => kind == CARD_RESULTS,
            None => card_report(&source.bytes).is_some(),
        };
        if is_report {
            return import_card_results(lane, actor, source).await;
        }

        let import = FileImport {
            lane: lane.clone(),
            actor: actor.clone(),
            source,
        };

        let (sender, mut counts) = tokio::sync::mpsc::channel(1);
        let reading = tokio::task::spawn_blocking(move || {
            let mut plan = import.read(&|count| _ = sender.blocking_send(count))?;
            import.review(&mut plan)?;
            Ok::<_, ImportError>((import, plan))
        });
        while let Some(count) = counts.recv().await {
            progress(count);
        }
        let (import, mut plan) = reading.await.map_err(io::Error::other)??;

        if !import.source.dry_run && !import.source.is_confirmed && !plan.report.warnings.is_empty()
        {
            return Err(ImportError::Unconfirmed(plan.report.warnings));
        }
        import.open_balances(&mut plan).await?;
        import.commit(plan).await
    })
}

fn card_report(bytes: &Bytes) -> Option<cards::ResultReport> {
    const HEADER_BYTES_MAX: u64 = 8192;

    let mut header = Vec::new();
    // A damaged file is reported when it is read in full.
    _ = MultiGzDecoder::new(&bytes[..])
        .take(HEADER_BYTES_MAX)
        .read_to_end(&mut header);
    card_providers::report_of(bytes).or_else(|| card_providers::report_of(&header))
}

async fn import_card_results(
    lane: &Lane,
    actor: &Actor,
    source: ImportSource,
) -> Result<ImportReport> {
    actor.require(Permit::Edit).map_err(ImportError::Refused)?;
    if source.starts_at.is_some() {
        let reason = "card results cannot be scheduled: import the file without a start time";
        return Err(ImportError::StartTime(reason.to_owned()));
    }

    let kind = card_report(&source.bytes).ok_or_else(|| {
        io::Error::other(
            "it is not a card provider's report: download the payment accounting report as CSV",
        )
    })?;
    let reading = tokio::task::spawn_blocking(move || (kind.read)(&mut open(&source.bytes)));
    let results = reading.await.map_err(io::Error::other)??;

    let mut report = ImportReport::new(CARD_RESULTS);
    report.imported = lane
        .changes
        .import_card_results(&actor.name, results, source.dry_run)
        .await?;
    Ok(report)
}

struct FileImport {
    lane: Lane,
    actor: Actor,
    source: ImportSource,
}

impl FileImport {
    /// Even a preview reveals the store's records, so this is checked before a file is merged with them.
    fn require(&self, permit: Permit) -> Result<()> {
        self.actor.require(permit).map_err(ImportError::Refused)
    }

    fn read(&self, progress: &dyn Fn(u64)) -> Result<ImportPlan> {
        let settings = self.lane.store.settings()?;
        match self.source.kind.as_deref() {
            Some("promotions") => {
                self.require(Permit::Promotions)?;
                let text = read_text(&self.source)?;
                self.replace_promotions(&text, settings.currency)
            }
            Some("settings") => {
                self.require(Permit::Settings)?;
                read_settings(&settings, &read_text(&self.source)?)
            }
            kind => self.read_rows(
                kind.map(parse_kind).transpose()?,
                settings.currency,
                progress,
            ),
        }
    }

    /// Reads a promotion file, which replaces the store's own promotions.
    fn replace_promotions(&self, text: &str, currency: Currency) -> Result<ImportPlan> {
        let mut plan = ImportPlan {
            report: check_promotions(text, currency),
            ..ImportPlan::default()
        };
        if plan.report.imported == 0 {
            return Ok(plan);
        }

        let (summary, own) = self.lane.store.view_tentative(|store| {
            Ok((
                validation::summarize_promotion_changes(store, text)?,
                store.own_promotions()?,
            ))
        })?;
        let records = PromotionRecord::expand(text, &own)
            .ok_or_else(|| io::Error::other("it is not TOML"))?;

        plan.report.summary = summary;
        plan.writes.insert(
            None,
            records
                .into_iter()
                .map(|it| Record::Promotion(it).into())
                .collect(),
        );
        Ok(plan)
    }

    fn read_rows(
        &self,
        kind: Option<ImportKind>,
        currency: Currency,
        progress: &dyn Fn(u64),
    ) -> Result<ImportPlan> {
        let random = self.lane.providers().random.clone();
        let (sender, hashed) = std::sync::mpsc::channel();
        let hash_pin = Box::new(move |pin: &str| {
            let hash = pins::hash(pin, random.as_ref());
            let _ = sender.send((hash.clone(), Pin(pin.to_owned())));
            hash
        });
        let mut rows = Import::with_layout(
            open(&self.source.bytes),
            kind,
            currency,
            hash_pin,
            &self.source.layout,
        )
        .with_taxes(self.lane.store.view_tentative(|store| store.taxes())?)
        .with_date(self.lane.store.current_view().now.business_day().date());
        match rows.kind() {
            Some(ImportKind::Employees) => self.require(Permit::Staff)?,
            Some(ImportKind::Customers | ImportKind::GiftCards) => {
                self.require(Permit::EditCustomers)?
            }
            Some(ImportKind::Delivery) => return Err(ImportError::Delivery),
            Some(kind) if kind.is_about_items() => self.require(Permit::View)?,
            _ => {}
        }

        let mut plan = ImportPlan::default();
        let mut is_complete = false;
        while !is_complete {
            is_complete = self.lane.store.view_tentative(|store| {
                let is_complete = rows.read_into(&mut plan, store, RECORDS_PER_BATCH);
                store.check_read_errors().map(|()| is_complete)
            })?;
            if plan.report.imported + plan.report.rows_skipped > ROWS_MAX {
                return Err(ImportError::TooManyRows);
            }
            progress(plan.report.imported);
        }

        let typed_pins = BTreeMap::from_iter(hashed.try_iter());
        let mut characters = BTreeSet::new();
        for write in plan.writes.values_mut().flatten() {
            match write {
                RecordWrite::Item(_, values) => {
                    for value in values {
                        if let ItemValue::Description(name) = value {
                            characters.extend(name.chars().filter(|c| !c.is_ascii()));
                        }
                    }
                }
                RecordWrite::Employee(id, values) => {
                    let old = self
                        .lane
                        .store
                        .view_tentative(|store| Ok(store.employee(id)))?;
                    for value in values {
                        // A new hash of the same PIN would end the employee's sessions and tokens.
                        if let EmployeeValue::PinHash(hash) = value
                            && let Some((old, pin)) = old.as_ref().zip(typed_pins.get(hash))
                            && pins::verify_pin(old, pin)
                        {
                            hash.clone_from(&old.pin_hash);
                        }
                    }
                }
                _ => {}
            }
        }
        plan.report.missing_characters =
            devices::missing_characters(&String::from_iter(characters));
        Ok(plan)
    }

    /// Decides on the whole file before any of it is saved, and lists the questions in the report.
    fn review(&self, plan: &mut ImportPlan) -> Result<()> {
        let locale = self.lane.store.locale();
        for writes in plan.writes.values() {
            match self
                .lane
                .changes
                .decide_change(&self.actor, request(writes.clone()))?
            {
                Decision::Refusal(refusal) => return Err(ImportError::Refused(refusal)),
                Decision::Question(questions) => plan
                    .report
                    .warnings
                    .extend(questions.iter().map(|it| it.localize(locale))),
                Decision::Change(change) if self.source.dry_run => plan.report.skip(change.skipped),
                Decision::Change(_) => {}
            }
        }
        Ok(())
    }

    async fn open_balances(&self, plan: &mut ImportPlan) -> Result<()> {
        if plan.balances.is_empty() {
            return Ok(());
        }
        if self.source.starts_at.is_some() {
            let reason = "balances cannot be scheduled: import the file without a start time";
            return Err(ImportError::StartTime(reason.to_owned()));
        }

        let opened = self
            .lane
            .changes
            .import_balances(&self.actor, &plan.balances, self.source.dry_run)
            .await?;
        let report = &mut plan.report;
        if report.kind == ImportKind::GiftCards.name() {
            report.imported += opened.new;
        }
        report.summary.notes.push(format!(
            "Opening balances: {} new, {} imported earlier.",
            opened.new, opened.repeated
        ));
        for problem in opened.problems {
            report.add_problem(problem);
        }
        Ok(())
    }

    /// Saves the records of each start time as one change.
    async fn commit(&self, plan: ImportPlan) -> Result<ImportReport> {
        let zone = self.lane.store.settings()?.time_zone.clone();
        let now_ms = self.lane.providers().clock.wall_ms();
        let first_ms = self
            .source
            .starts_at
            .as_deref()
            .map(|text| validation::parse_start_time(text, &zone, now_ms));
        let first_ms = first_ms.transpose().map_err(ImportError::StartTime)?;

        let mut report = plan.report;
        for (valid_from, writes) in plan.writes {
            let mut starts = self.source.starts_at.clone();
            if let Some(start) = valid_from {
                let ms =
                    validation::valid_from_ms(&start, &zone).map_err(ImportError::StartTime)?;
                if ms > first_ms.unwrap_or(now_ms) {
                    starts = Some(start.clone());
                    let kind = parse_kind(&report.kind)?;
                    let count = writes
                        .iter()
                        .filter(|it| Some(it.key().0) == kind.section())
                        .count();
                    report.scheduled += count as u64;
                    report.summary.notes.push(format!(
                        "Rows that take effect on {}: {count}.",
                        start.replace('T', " ")
                    ));
                }
            }
            if self.source.dry_run {
                let unusable = self
                    .lane
                    .store
                    .view_tentative(|store| store.refusal_of(writes))?;
                match unusable {
                    Some(reason) => return Err(EditError::Refused(reason).into()),
                    None => continue,
                }
            }

            let is_immediate = starts.is_none();
            let confirmed = AdminRequest {
                starts,
                ..request(writes).confirmed()
            };
            match self.lane.changes.administer(&self.actor, confirmed).await? {
                AdminReply::Saved(saved) => {
                    if is_immediate {
                        report.version = saved.version.0;
                    }
                    report.skip(saved.skipped);
                }
                AdminReply::Refusal(refusal) => return Err(ImportError::Refused(refusal)),
                AdminReply::Question(_) => return Err(ImportError::Unconfirmed(report.warnings)),
            }
        }
        Ok(report)
    }
}

fn request(writes: Vec<RecordWrite>) -> AdminRequest {
    AdminRequest::new(AdminCommand::Import(writes))
}

/// A reader that fails when it reaches its size limit. A plain `Take` would silently stop in the middle of a
/// row.
struct Bounded<R>(io::Take<R>);

impl<R: Read> Read for Bounded<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match self.0.limit() {
            0 => Err(io::Error::other("it is too large once it is unpacked")),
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
    } else if let std::borrow::Cow::Owned(csv) = workbook::to_csv(bytes) {
        Box::new(Cursor::new(csv))
    } else {
        Box::new(reader)
    }
}

fn read_text(source: &ImportSource) -> Result<String> {
    let mut text = String::new();
    Bounded(open(&source.bytes).take(TEXT_BYTES_MAX)).read_to_string(&mut text)?;
    if text.trim().is_empty() {
        Err(io::Error::other("it is empty, so nothing was changed").into())
    } else {
        Ok(text)
    }
}

/// Checks a promotion file, which is used only if it has no problems.
fn check_promotions(text: &str, currency: Currency) -> ImportReport {
    let mut report = ImportReport::new("promotions");
    let checked =
        PromotionFile::parse(text).and_then(|file| CompiledBook::compile(&file, currency));
    let Err(problems) = checked else {
        report.imported = 1;
        return report;
    };

    for problem in problems {
        let message = format!("{}: {}", problem.message, problem.hint);
        report.add_problem(ImportProblem::untranslated(
            u64::from(problem.line),
            message,
        ));
    }
    report
}

fn read_settings(old: &Settings, text: &str) -> Result<ImportPlan> {
    let (write, summary) = catalog::merge_settings(old, text).map_err(ImportError::Settings)?;
    if let Some(Record::Settings(merged)) = write.apply(Some(&Record::Settings(old.clone())))
        && let Some(wrong) = admin::settings_error(&merged)
    {
        return Err(ImportError::Settings(wrong.to_string()));
    }

    let mut report = ImportReport::new("settings");
    report.imported = 1;
    report.summary = summary;
    Ok(ImportPlan {
        writes: [(None, vec![write])].into(),
        report,
        ..ImportPlan::default()
    })
}

/// Reads a whole file without a running lane, so that head office can publish it. In the returned report,
/// `imported` is the number of rows read.
pub fn read_parts(
    source: &ImportSource,
    currency: Currency,
    random: SharedRandom,
) -> Result<(Vec<FilePart>, ImportReport)> {
    let (parts, mut report) = match source.kind.as_deref() {
        Some("promotions") => {
            let text = read_text(source)?;
            let report = check_promotions(&text, currency);
            (
                Vec::from_iter((report.imported > 0).then_some(FilePart::Promotions(text))),
                report,
            )
        }
        Some("settings") => {
            let text = read_text(source)?;
            let report = read_settings(&Settings::default(), &text)?.report;
            (vec![FilePart::Settings(text)], report)
        }
        kind => {
            let kind = kind.map(parse_kind).transpose()?;
            let hash_pin = Box::new(move |pin: &str| pins::hash(pin, random.as_ref()));
            Import::with_layout(
                open(&source.bytes),
                kind,
                currency,
                hash_pin,
                &source.layout,
            )
            .into_parts()
        }
    };

    // Only head office knows what the file changes.
    report.summary = catalog::ImportSummary {
        notes: report.summary.notes,
        ..Default::default()
    };
    Ok((parts, report))
}

fn parse_kind(name: &str) -> Result<ImportKind> {
    let mut kinds = ImportKind::ALL.into_iter();
    let kind = kinds.find(|kind| kind.name() == name);
    kind.ok_or_else(|| ImportError::UnknownKind(name.to_owned()))
}
