//! `lanemesh export`: exports the journal entries that one lane holds, including its replicas of other lanes'
//! entries. The JSON lines format contains every entry. The CSV and ARTS POSLog formats contain receipts,
//! suspended and voided sales, and drawer operations. The accounting formats contain sums of postings, and can
//! also be exported from head office.
//!
//! Only the output file is written. The journal is read from a consistent snapshot, even while the lane is
//! running. An entry that this release cannot decode is exported as raw bytes in JSON lines, and omitted from
//! CSV and POSLog.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, bail};
use catalog::{EmployeeId, Reference};
use clap::{Args, ValueEnum};
use jiff::Timestamp;
use lane::{Identity, LANE_FILE};
use ledger::{
    CountedReceipts, Ed25519Verifier, Entry, Fact, Hlc, LaneId, LaneKeys, Seq, StoreView,
};
use model::{
    BusinessDay, Cart, DrawerEvent, Event, LineTotal, LocalTime, Register, SaleEvent, SessionEvent,
};
use money::{Money, Quantity};
use sale::evolve;
use serde_json::{Value, json};
use storage::{OfflineJournal, OfflineState, SegmentId, SegmentPresence, StorageError};

mod books;
mod poslog;
mod table;

use poslog::PosLog;

/// The maximum number of entries to read at a time.
const PAGE_ENTRIES: usize = 1_000;
const PAGE_BYTES: usize = 4 * 1024 * 1024;

/// How long to wait for a running lane to fetch its sealed history.
const FETCH_WAIT: Duration = Duration::from_secs(10);
const FETCH_POLL_INTERVAL: Duration = Duration::from_millis(100);
const STILL_FETCHING: &str = "this lane has not fetched all of the store's history yet. Leave it running and \
    try again, or export from another lane";

/// Maps lane ids to lane numbers.
type LaneNumbers = BTreeMap<LaneId, u32>;

#[derive(Debug, Args)]
pub struct ExportArgs {
    /// The lane's data directory. The lane may be running.
    #[arg(required_unless_present = "hq", conflicts_with_all = ["hq", "store"])]
    pub dir: Option<PathBuf>,
    /// Export the books of every store from head office instead: its data directory, or its URL.
    #[arg(long)]
    pub hq: Option<String>,
    /// The file containing an operator's token with the scope read, if --hq is a URL.
    #[arg(long, requires = "hq")]
    pub hq_token_file: Option<PathBuf>,
    /// Export only this store from head office, given by id or name.
    #[arg(long)]
    pub store: Option<String>,
    /// The file to write. Defaults to standard output.
    #[arg(long)]
    pub out: Option<PathBuf>,
    /// Export only this lane's journal, given by id or number. Defaults to all journals.
    #[arg(long)]
    pub lane: Option<String>,
    /// The output format.
    #[arg(long, value_enum, default_value = "json-lines")]
    pub format: ExportFormat,
    /// Export only this business day, such as 2026-11-27. Applies to every format except JSON lines.
    #[arg(long, conflicts_with_all = ["from", "to"])]
    pub day: Option<BusinessDay>,
    /// The first business day of the accounting entries.
    #[arg(long, value_name = "DAY")]
    pub from: Option<BusinessDay>,
    /// The last business day of the accounting entries.
    #[arg(long, value_name = "DAY")]
    pub to: Option<BusinessDay>,
    /// Also export accounting entries for days that the store has not closed. --day implies this.
    #[arg(long)]
    pub include_open: bool,
    /// Take the account numbers from this settings file instead of the store's settings.
    #[arg(long, value_name = "FILE")]
    pub settings: Option<PathBuf>,
}

impl ExportArgs {
    /// Returns the lane's data directory and identity.
    fn lane_dir(&self) -> Result<(&Path, Identity)> {
        let dir = self.dir.as_deref();
        let dir = dir.context("--hq requires --format journal, quickbooks, xero or liabilities")?;
        let bytes = storage::read_checked_offline(dir, LANE_FILE).with_context(|| {
            let dir = dir.display();
            format!("{dir} is not a lane's data directory (for head office, use --hq)")
        })?;
        Ok((dir, Identity::parse(bytes)?))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ExportFormat {
    /// Every journal entry.
    JsonLines,
    /// Receipts, suspended and voided sales, and drawer counts, with one row per line and tender.
    Csv,
    /// The same plus cash movements, as ARTS POSLog 6 (XML).
    Poslog,
    /// One balanced accounting entry for each store and business day, as CSV.
    Journal,
    /// The accounting entries, for import into QuickBooks Online.
    Quickbooks,
    /// The accounting entries, for import into Xero as manual journals.
    Xero,
    /// The gift cards, store credit, deposits and points that each store owes, as CSV.
    Liabilities,
}

/// Runs the export and returns a JSON summary, or null if the export itself went to standard output.
pub fn export(args: &ExportArgs) -> Result<Value> {
    use ExportFormat::{Csv, JsonLines, Poslog};
    if !matches!(args.format, JsonLines | Csv | Poslog) {
        return books::export_books(args);
    }
    let (dir, identity) = args.lane_dir()?;
    check_journal_options(args)?;
    let (state, journal) = open_snapshots(dir)?;
    let records = match &state {
        Some(state) => StoreView::new(state.tables()).lanes()?,
        None => Vec::new(),
    };
    let mut numbers = LaneNumbers::from([(identity.lane, identity.number)]);
    numbers.extend(records.iter().map(|lane| (lane.lane, lane.number)));

    let mut lanes: Vec<LaneId> = journal
        .heads()?
        .into_keys()
        .chain(numbers.keys().copied())
        .collect();
    if let Some(wanted) = &args.lane {
        let lane = resolve_lane(wanted, &numbers)?;
        lanes.retain(|held| *held == lane);
    }
    // Lanes that are known only from replicas have no number and come last.
    lanes.sort_by_key(|lane| (numbers.get(lane).copied().unwrap_or(u32::MAX), *lane));

    lanes.dedup();
    let entries = Entries {
        journal,
        state,
        lanes,
        numbers,
        keys: LaneKeys::of_lanes(identity.store, &records),
        day: args.day,
    };
    let mut summary = write_output(args, |out| match args.format {
        Csv => write_table(out, &entries),
        Poslog => write_poslog(
            out,
            &entries,
            &Store::load(entries.state.as_ref(), &identity)?,
        ),
        _ => write_lines(out, &entries),
    })?;
    if !summary.is_null() {
        summary["lanes"] = entries.lanes.len().into();
    }
    Ok(summary)
}

/// Opens a lane's state and journal. If the lane is fetching sealed history, first waits briefly for that.
fn open_snapshots(dir: &Path) -> Result<(Option<OfflineState>, OfflineJournal)> {
    let started = Instant::now();
    loop {
        // Sealing moves entries from the state to the journal, so the state is opened first.
        let state = OfflineState::open(dir);
        let journal = OfflineJournal::open(dir)
            .context("there is no journal to export; the lane may never have been started")?;
        let state = match state {
            Ok(state) => state,
            Err(error) => {
                eprintln!("Receipts of other lanes may be missing: {error}");
                return Ok((None, journal));
            }
        };

        let may_wait = dir.join(api::API_ADDRESS_FILE).exists() && started.elapsed() < FETCH_WAIT;
        if !may_wait || !lacks_sealed_history(&state, &journal)? {
            return Ok((Some(state), journal));
        }
        std::thread::sleep(FETCH_POLL_INTERVAL);
    }
}

fn lacks_sealed_history(state: &OfflineState, journal: &OfflineJournal) -> Result<bool> {
    let store = StoreView::new(state.tables());
    let heads = journal.heads()?;
    for record in store.lanes()? {
        let held = heads.get(&record.lane).copied().unwrap_or_default();
        if held.next_seq < store.sealed_head(record.lane)?.next_seq {
            return Ok(true);
        }
    }

    Ok(!journal.list_segments(SegmentPresence::Missing)?.is_empty())
}

/// Writes an export to the output file and returns a JSON summary, or writes it to standard output and returns
/// null.
fn write_output(
    args: &ExportArgs,
    export: impl FnOnce(&mut dyn Write) -> Result<ExportCounts>,
) -> Result<Value> {
    let Some(file) = &args.out else {
        let count = ignore_broken_pipe(export(&mut BufWriter::new(io::stdout().lock())))?;
        print_summary(&count, args.format, None);
        return Ok(Value::Null);
    };
    let count = write_atomically(file, export)?;
    print_summary(&count, args.format, Some(file));
    Ok(json!({
        "ok": true,
        "file": file.display().to_string(),
        "entries": count.entries,
        "unreadable": count.unreadable,
    }))
}

/// Resolves a lane id or number.
fn resolve_lane(text: &str, numbers: &LaneNumbers) -> Result<LaneId> {
    if let Ok(lane) = text.parse() {
        return Ok(lane);
    }
    let number: u32 = text.parse().map_err(|_| {
        anyhow!("'{text}' is neither a lane number nor a lane id of 32 hexadecimal digits")
    })?;
    match numbers.iter().find(|(_, known)| **known == number) {
        Some((lane, _)) => Ok(*lane),
        None => bail!("there is no lane {number}: run `lanemesh status` to list the lanes"),
    }
}

#[derive(Default)]
struct ExportCounts {
    /// The number of entries or transactions exported.
    entries: u64,
    /// Entries that this release cannot read.
    unreadable: u64,
}

fn print_summary(count: &ExportCounts, format: ExportFormat, file: Option<&PathBuf>) {
    let to = file.map_or(String::new(), |file| format!(" to {}", file.display()));
    let (noun, unreadable_note) = match format {
        ExportFormat::JsonLines => (
            "entries",
            "of them cannot be read by this release and were exported as raw bytes",
        ),
        ExportFormat::Csv => ("receipts and other records", UNREADABLE_NOTE),
        ExportFormat::Poslog => ("transactions", UNREADABLE_NOTE),
        ExportFormat::Journal | ExportFormat::Quickbooks | ExportFormat::Xero => {
            ("accounting entries", UNREADABLE_NOTE)
        }
        ExportFormat::Liabilities => ("stores", UNREADABLE_NOTE),
    };
    eprintln!("{} {noun} exported{to}.", count.entries);
    if count.unreadable > 0 {
        eprintln!("{} {unreadable_note}.", count.unreadable);
    }
}

const UNREADABLE_NOTE: &str =
    "entries cannot be read by this release or are invalid, and were omitted";

/// Refuses the options that do not apply to the format of a journal export.
fn check_journal_options(args: &ExportArgs) -> Result<()> {
    if args.from.or(args.to).is_some() || args.include_open || args.settings.is_some() {
        bail!(
            "--from, --to, --include-open and --settings require --format journal, quickbooks or xero"
        );
    }
    if args.day.is_some() && args.format == ExportFormat::JsonLines {
        bail!("--day requires --format csv, --format poslog or an accounting format");
    }
    Ok(())
}

/// The store's identification in a POSLog.
struct Store {
    /// The store number assigned by head office, or else the store id.
    number: String,
    name: String,
}

impl Store {
    /// Reads the store's number and name from the lane's state. Falls back to the store id if the lane
    /// has no usable state, which [`open_snapshots`] has reported.
    fn load(state: Option<&OfflineState>, identity: &Identity) -> Result<Store> {
        let read = |store: &StoreView<'_>| Ok(store.settings());
        let settings = state.map(|state| StoreView::query(state.tables(), read));
        let settings = settings.transpose()?.unwrap_or_default();

        let numbered = Some(settings.store_number.clone()).filter(|number| !number.is_empty());
        Ok(Store {
            number: numbered.unwrap_or_else(|| identity.store.to_string()),
            name: settings.store_name.clone(),
        })
    }
}

/// A register event with its context.
struct RegisterEvent<'a> {
    /// The lane number, or 0 if it is unknown.
    lane: u32,
    seq: Seq,
    /// The register's state before the event.
    before: &'a Register,
    event: &'a Event,
}

impl RegisterEvent<'_> {
    /// Returns the event's time and, if recorded, the employee. Returns `None` for events that are not
    /// exported.
    fn time_and_employee(&self) -> Option<(LocalTime, Option<&EmployeeId>)> {
        let cashier = self.before.cashier.as_ref();
        let cashier = cashier.map(|cashier| &cashier.employee);
        match self.event {
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                Some((receipt.priced_at, Some(&receipt.cashier)))
            }
            Event::Session(SessionEvent::SignedIn { employee, at, .. }) => {
                Some((*at, Some(employee)))
            }
            Event::Session(SessionEvent::SignedOut { at }) => Some((*at, None)),
            Event::Sale(SaleEvent::CartVoided { at, .. }) => Some((*at, cashier)),
            Event::Sale(SaleEvent::Resumed { at, .. } | SaleEvent::Surrendered { at, .. }) => {
                Some((*at, cashier))
            }
            Event::Card(model::CardEvent::CardWrittenOff { at, .. }) => Some((*at, None)),
            Event::Sale(SaleEvent::Suspended { by, at, .. })
            | Event::Drawer(
                DrawerEvent::NoSale { by, at, .. }
                | DrawerEvent::CashMoved { by, at, .. }
                | DrawerEvent::TenderDropped { by, at, .. }
                | DrawerEvent::TenderCorrected { by, at, .. }
                | DrawerEvent::DrawerCounted { by, at, .. }
                | DrawerEvent::DrawerOpened { by, at, .. },
            ) => Some((*at, Some(by))),
            _ => None,
        }
    }

    /// Returns the business day that the event belongs to.
    fn business_day(&self) -> Option<BusinessDay> {
        let (at, _) = self.time_and_employee()?;
        let of_sale = match self.event {
            Event::Sale(SaleEvent::CartVoided { .. }) => {
                self.before.cart.as_ref().map(|cart| &cart.day)
            }
            _ => self.before.day.as_ref(),
        };
        let day = self.event.posting_day().or(of_sale.copied());
        Some(day.unwrap_or_else(|| at.business_day()))
    }

    /// Returns the count of each tender in the drawer. Empty unless the event is a drawer count.
    fn tender_counts(&self) -> Vec<TenderCount<'_>> {
        let Event::Drawer(DrawerEvent::DrawerCounted {
            pieces,
            counted,
            expected,
            others,
            ..
        }) = self.event
        else {
            return Vec::new();
        };
        let own = TenderCount {
            tender: model::TenderKind::Cash,
            pieces,
            counted: *counted,
            expected: *expected,
        };
        let others = others.iter().map(|(of, pile)| TenderCount {
            tender: of.item_kind().0,
            pieces: &pile.pieces,
            counted: pile.counted,
            expected: pile.expected,
        });
        std::iter::once(own).chain(others).collect()
    }

    /// Returns the sale that this event suspended or voided, if any.
    fn unpaid_sale(&self) -> Option<UnpaidSale<'_>> {
        match self.event {
            Event::Sale(SaleEvent::Suspended { ticket, open, .. }) => Some(UnpaidSale {
                cart: open,
                ticket: Some(ticket),
                reason: None,
            }),
            Event::Sale(SaleEvent::CartVoided { cart, reason, .. }) => {
                let open = self.before.cart.as_ref();
                Some(UnpaidSale {
                    cart: open.filter(|open| open.id == *cart)?,
                    ticket: None,
                    reason: Some(reason),
                })
            }
            _ => None,
        }
    }
}

/// The drawer count for one kind of tender.
struct TenderCount<'a> {
    tender: model::TenderKind,
    /// The (denomination, count) pairs. Empty if only the total was counted.
    pieces: &'a [(Money, u32)],
    counted: Money,
    expected: Money,
}

/// A sale that was suspended or voided, and so has no receipt.
struct UnpaidSale<'a> {
    cart: &'a Cart,
    /// The suspend ticket, if the sale was suspended.
    ticket: Option<&'a str>,
    /// The reason, if the sale was voided.
    reason: Option<&'a str>,
}

impl UnpaidSale<'_> {
    /// Returns a line's total, if the sale has stored totals.
    fn line_total(&self, line: u32) -> Option<&LineTotal> {
        let totals = &self.cart.document.as_ref()?.totals;
        totals.lines.iter().find(|total| total.line == line)
    }
}

/// Formats a quantity without its unit.
fn quantity_without_unit(quantity: Quantity) -> String {
    let text = quantity.to_string();
    let number = text.split(' ').next().unwrap_or_default();
    number.to_owned()
}

/// Treats a broken pipe as success, because the reader has simply stopped reading.
fn ignore_broken_pipe(exported: Result<ExportCounts>) -> Result<ExportCounts> {
    match exported {
        Err(error)
            if error
                .downcast_ref::<io::Error>()
                .is_some_and(|error| error.kind() == io::ErrorKind::BrokenPipe) =>
        {
            Ok(ExportCounts::default())
        }
        other => other,
    }
}

fn write_atomically(
    file: &Path,
    write: impl FnOnce(&mut dyn Write) -> Result<ExportCounts>,
) -> Result<ExportCounts> {
    let mut name = file
        .file_name()
        .context("--out must name a file")?
        .to_owned();
    name.push(".new");
    let temporary = file.with_file_name(name);
    let failed = || format!("{} cannot be written", file.display());
    let mut out = BufWriter::new(File::create(&temporary).with_context(failed)?);
    let written = write(&mut out).and_then(|count| {
        out.into_inner().map_err(io::Error::from)?.sync_all()?;
        std::fs::rename(&temporary, file)?;
        Ok(count)
    });
    if written.is_err() {
        // The partial file is useless, but failing to remove it is harmless.
        let _ = std::fs::remove_file(&temporary);
    }
    written.with_context(failed)
}

/// The entries to export.
struct Entries {
    journal: OfflineJournal,
    state: Option<OfflineState>,
    lanes: Vec<LaneId>,
    numbers: LaneNumbers,
    keys: LaneKeys,
    day: Option<BusinessDay>,
}

impl Entries {
    /// Calls `each` for every entry, lane by lane, with the lane number if it is known.
    fn for_each(&self, mut each: impl FnMut(&Entry, Option<u32>) -> Result<()>) -> Result<()> {
        for &lane in &self.lanes {
            let number = self.numbers.get(&lane).copied();
            let mut next = 1;
            loop {
                let page = match self.journal.read(lane, next, PAGE_ENTRIES, PAGE_BYTES) {
                    Err(StorageError::SegmentMissing(id)) if self.is_before_day(&id) => {
                        next = id.end.next_seq;
                        continue;
                    }
                    Err(StorageError::SegmentMissing(id))
                        if self
                            .journal
                            .list_segments(SegmentPresence::Missing)?
                            .contains(&id) =>
                    {
                        bail!(STILL_FETCHING)
                    }
                    Err(error @ StorageError::SegmentMissing(_)) => bail!(
                        "{error}. Export a recent day with --day, or set history_days to 0 and wait until \
                         `lanemesh status` shows that the lane has fetched its history"
                    ),
                    page => page?,
                };
                let Some(last) = page.last() else {
                    break;
                };
                next = last.seq + 1;
                for entry in &page {
                    each(entry, number)?;
                }
            }
            self.for_each_applied(lane, next, |entry| each(entry, number))?;
        }
        Ok(())
    }

    /// Whether a segment ended before the day to export began, in any time zone.
    fn is_before_day(&self, id: &SegmentId) -> bool {
        const OFFSET_MINUTES_MAX: i32 = 14 * 60;
        let Some((state, day)) = self.state.as_ref().zip(self.day) else {
            return false;
        };
        // A segment whose time cannot be read is not skipped, so nothing is left out.
        let sealed = StoreView::new(state.tables()).segments_from(id.lane, id.end.next_seq - 1, 1);
        sealed.into_iter().flatten().any(|segment| {
            let end = LocalTime {
                unix_ms: segment.last_ms,
                offset_minutes: OFFSET_MINUTES_MAX,
            };
            end.business_day() < day
        })
    }

    /// Calls `each` for a lane's entries in the store state, from sequence number `next` on. These entries
    /// may be missing from the local journal if the lane that wrote them left before replicating them here.
    fn for_each_applied(
        &self,
        lane: LaneId,
        mut next: Seq,
        mut each: impl FnMut(&Entry) -> Result<()>,
    ) -> Result<()> {
        let Some(state) = &self.state else {
            return Ok(());
        };
        let store = StoreView::new(state.tables());
        if next < store.sealed_head(lane)?.next_seq {
            bail!(STILL_FETCHING);
        }

        let end = store.lane(lane)?.map_or(0, |record| record.head.next_seq);
        let mut after = 0;
        while next < end {
            let page = store.entries_after(after, PAGE_ENTRIES)?;
            after = page
                .last()
                .with_context(|| {
                    format!("entry {next} of lane {lane} is missing: run `lanemesh verify`")
                })?
                .0;
            for (_, entry) in &page {
                if (entry.lane, entry.seq) == (lane, next) {
                    each(entry)?;
                    next += 1;
                }
            }
        }
        Ok(())
    }

    /// Calls `each` for every register event. Counts the unreadable entries, and the events for which `each`
    /// returns true.
    fn for_each_event(
        &self,
        mut each: impl FnMut(&RegisterEvent<'_>) -> io::Result<bool>,
    ) -> Result<ExportCounts> {
        let mut count = ExportCounts::default();
        let mut registers = BTreeMap::new();
        let mut receipts = CountedReceipts::default();
        self.for_each(|entry, number| {
            let Ok(body) = entry.verified_body(&self.keys, &Ed25519Verifier) else {
                count.unreadable += 1;
                return Ok(());
            };
            let register: &mut Register = registers.entry(entry.lane).or_default();

            // A salvaged receipt is listed under the entry that salvaged it.
            if let Some(counted) = receipts.admit(&body)
                && let Fact::Register { event, .. } = &counted.fact
            {
                let register_event = RegisterEvent {
                    lane: number.unwrap_or(0),
                    seq: body.seq,
                    before: register,
                    event,
                };
                let wanted = self.day.is_none() || register_event.business_day() == self.day;
                let exported = wanted && each(&register_event)?;
                count.entries += u64::from(exported);
            }

            if let Fact::Register { event, .. } = &body.fact {
                evolve(register, event);
            }
            Ok(())
        })?;
        Ok(count)
    }
}

fn write_lines(out: &mut dyn Write, entries: &Entries) -> Result<ExportCounts> {
    let mut count = ExportCounts::default();
    entries.for_each(|entry, number| {
        count.entries += 1;
        let (line, is_readable) = line(entry, number);
        count.unreadable += u64::from(!is_readable);
        serde_json::to_writer(&mut *out, &line).map_err(io::Error::from)?;
        out.write_all(b"\n")?;
        Ok(())
    })?;
    out.flush()?;
    Ok(count)
}

fn write_table(out: &mut dyn Write, entries: &Entries) -> Result<ExportCounts> {
    let mut table = table::begin(out)?;
    let count = entries.for_each_event(|event| table::write_event(&mut table, event))?;
    table.flush()?;
    Ok(count)
}

fn write_poslog(out: &mut dyn Write, entries: &Entries, store: &Store) -> Result<ExportCounts> {
    let mut log = PosLog::begin();
    let count = entries.for_each_event(|event| {
        let is_written = log.write_event(store, event);
        log.drain(out)?;
        Ok(is_written)
    })?;
    log.finish(out)?;
    Ok(count)
}

/// Converts an entry to a JSON line, and returns whether its body could be decoded.
fn line(entry: &Entry, number: Option<u32>) -> (Value, bool) {
    let mut line = json!({ "lane": entry.lane, "number": number, "seq": entry.seq, "hash": entry.hash().to_string() });

    let read = || {
        let body = entry.decode()?;
        let invalid = body.fact.validate().err();
        let fact = serde_json::to_value(body.fact.redacted())?;
        anyhow::Ok((body.hlc, fact, invalid))
    };
    match read() {
        Ok((hlc, fact, invalid)) => {
            line["hlc"] = json!(hlc);
            line["at"] = format_utc(hlc).into();
            line["fact"] = fact;
            if let Some(invalid) = invalid {
                line["invalid"] = invalid.0.into();
            }
            (line, true)
        }
        Err(reason) => {
            line["bytes"] = hex::encode(&entry.bytes).into();
            line["unreadable"] = reason.to_string().into();
            (line, false)
        }
    }
}

/// Formats the wall-clock part of a timestamp in UTC.
fn format_utc(hlc: Hlc) -> Option<String> {
    let ms = i64::try_from(hlc.wall_ms).ok()?;
    Some(Timestamp::from_millisecond(ms).ok()?.to_string())
}

#[cfg(test)]
mod tests;
