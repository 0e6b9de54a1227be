//! `lanemesh export`: all that a lane holds of the store's journals, as copies or applied: every entry
//! as JSON lines, or receipts, sales that were put aside or given up and drawer work as a table (CSV) or as
//! ARTS POSLog.
//!
//! Nothing is written but the file asked for; the journal is read as of one moment, also while the
//! lane runs. An entry that this release cannot read is exported as its bytes, and left out of tables
//! and logs of receipts.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context, anyhow, bail};
use catalog::{EmployeeId, Reference};
use clap::{Args, ValueEnum};
use jiff::Timestamp;
use lane::{Identity, LANE_FILE};
use ledger::{Entry, Fact, Hlc, LaneId, Seq, StoreView};
use money::{Money, Quantity};
use sale::{BusinessDay, Cart, Event, LineTotal, LocalTime, Register, Signing, evolve};
use serde_json::{Value, json};
use storage::{OfflineJournal, OfflineState};

mod poslog;
mod table;

use poslog::{PosLog, Workstation};
use table::CsvTable;

/// Entries read at a time, and their bytes.
const PAGE_ENTRIES: usize = 1_000;
const PAGE_BYTES: usize = 4 * 1024 * 1024;

/// Lane numbers by lane.
type Numbers = BTreeMap<LaneId, u32>;

#[derive(Debug, Args)]
pub struct ExportArgs {
    /// The lane's folder, running or not.
    pub dir: PathBuf,
    /// File to write; standard output without it.
    #[arg(long)]
    pub out: Option<PathBuf>,
    /// Only this lane's journal (its id or number); without it, every journal held.
    #[arg(long)]
    pub lane: Option<String>,
    /// What to write: every entry as JSON lines; or receipts, sales that were put aside or voided and what
    /// was in the drawer, as CSV with a row for each line and tender, or as ARTS POSLog 6 (XML), which also has
    /// movements of cash.
    #[arg(long, value_enum, default_value = "json-lines")]
    pub format: ExportFormat,
    /// Only this business day, such as 2026-11-27; for CSV and POSLog.
    #[arg(long)]
    pub day: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ExportFormat {
    JsonLines,
    Csv,
    Poslog,
}

/// Answers what was written, for a program; nothing where standard output has the export itself.
pub fn export(args: &ExportArgs) -> anyhow::Result<Value> {
    let path = args.dir.join(LANE_FILE);
    let bytes = std::fs::read(&path)
        .with_context(|| format!("{} is no lane's folder", args.dir.display()))?;
    let identity = Identity::parse(bytes)?;
    let day = day(args)?;
    let numbers = numbers(&args.dir, &identity);
    let journal = OfflineJournal::open(&args.dir)
        .context("there is no journal to export, as in a lane that has never run")?;
    let state = OfflineState::open(&args.dir)
        .inspect_err(|error| eprintln!("Receipts of other lanes may be missing: {error}"))
        .ok();
    let mut lanes: Vec<LaneId> = journal
        .heads()?
        .into_keys()
        .chain(numbers.keys().copied())
        .collect();
    if let Some(wanted) = &args.lane {
        let lane = lane_named(wanted, &numbers)?;
        lanes.retain(|held| *held == lane);
    }
    // Lanes of which only copies are known come last.
    lanes.sort_by_key(|lane| (numbers.get(lane).copied().unwrap_or(u32::MAX), *lane));

    lanes.dedup();
    let entries = Entries {
        journal: &journal,
        state: state.as_ref(),
        lanes: &lanes,
        numbers: &numbers,
    };
    let export = |out: &mut dyn Write| match args.format {
        ExportFormat::JsonLines => write_lines(out, &entries),
        ExportFormat::Csv => write_table(out, &entries, day.as_ref()),
        ExportFormat::Poslog => {
            let store = Store::of(&args.dir, &identity);
            write_poslog(out, &entries, &store, day.as_ref())
        }
    };
    match &args.out {
        None => {
            let count = closed_early(export(&mut BufWriter::new(io::stdout().lock())))?;
            say(&count, args.format, None);
            Ok(Value::Null)
        }
        Some(file) => {
            let count = write_whole(file, export)?;
            say(&count, args.format, Some(file));
            Ok(json!({
                "ok": true,
                "file": file.display().to_string(),
                "lanes": lanes.len(),
                "entries": count.entries,
                "unreadable": count.unreadable,
            }))
        }
    }
}

/// What the store calls its lanes; this lane alone where its state cannot be read.
fn numbers(dir: &Path, identity: &Identity) -> Numbers {
    let mut numbers = Numbers::from([(identity.lane, identity.number)]);
    let lanes = OfflineState::open(dir)
        .ok()
        .and_then(|state| StoreView::new(state.tables()).lanes().ok());
    let lanes = lanes.into_iter().flatten();
    numbers.extend(lanes.map(|lane| (lane.lane, lane.number)));
    numbers
}

/// The lane of an id or a number.
fn lane_named(text: &str, numbers: &Numbers) -> anyhow::Result<LaneId> {
    if let Ok(lane) = text.parse::<LaneId>() {
        return Ok(lane);
    }
    let number: u32 = text.parse().map_err(|_| {
        anyhow!("'{text}' is neither a lane's number nor its id of 32 hexadecimal digits")
    })?;
    match numbers.iter().find(|(_, known)| **known == number) {
        Some((lane, _)) => Ok(*lane),
        None => bail!("this lane knows no lane {number}: see `lanemesh status` for the numbers"),
    }
}

#[derive(Default)]
struct Count {
    /// Entries, or receipts and what else there is a transaction for.
    entries: u64,
    /// Entries that this release cannot read.
    unreadable: u64,
}

fn say(count: &Count, format: ExportFormat, file: Option<&PathBuf>) {
    let to = file.map_or(String::new(), |file| format!(" to {}", file.display()));
    let (what, became) = match format {
        ExportFormat::JsonLines => (
            "entries",
            "of them cannot be read by this release; they are there as bytes",
        ),
        ExportFormat::Csv => ("receipts, unpaid sales and counts", UNREAD),
        ExportFormat::Poslog => ("transactions", UNREAD),
    };
    eprintln!("{} {what} exported{to}.", count.entries);
    if count.unreadable > 0 {
        eprintln!("{} {became}.", count.unreadable);
    }
}

const UNREAD: &str = "entries cannot be read by this release and are left out";

/// The business day that is asked for.
fn day(args: &ExportArgs) -> anyhow::Result<Option<BusinessDay>> {
    let Some(text) = &args.day else {
        return Ok(None);
    };
    if args.format == ExportFormat::JsonLines {
        bail!("--day is for receipts: add --format csv or --format poslog");
    }
    let day = BusinessDay(text.clone());
    match day.is_date() {
        true => Ok(Some(day)),
        false => bail!("'{text}' is no day: write one like 2026-11-27"),
    }
}

/// What a log of receipts says of the store.
struct Store {
    number: String,
    name: String,
}

impl Store {
    /// As the lane's state has it; by its id alone where that cannot be read.
    fn of(dir: &Path, identity: &Identity) -> Store {
        let state = OfflineState::open(dir).ok();
        let settings = state.map(|state| StoreView::new(state.tables()).settings());
        let settings = settings.unwrap_or_default();
        let numbered = Some(settings.store_number.clone()).filter(|number| !number.is_empty());
        Store {
            number: numbered.unwrap_or_else(|| identity.store.to_string()),
            name: settings.store_name.clone(),
        }
    }
}

/// Something that happened on a register.
struct Happened<'a> {
    /// The number of its lane; 0 where that is not known.
    lane: u32,
    seq: Seq,
    /// The register before it.
    before: &'a Register,
    event: &'a Event,
}

impl Happened<'_> {
    /// When it was, of what there is something to export; and who did it, where that is said.
    fn at(&self) -> Option<(LocalTime, Option<&EmployeeId>)> {
        let cashier = self.before.cashier.as_ref();
        let cashier = cashier.map(|cashier| &cashier.employee);
        match self.event {
            Event::Completed { receipt, .. } => Some((receipt.priced_at, Some(&receipt.cashier))),
            Event::SignedIn { employee, at, .. } => Some((*at, Some(employee))),
            Event::SignedOut { at } | Event::Signing { at, .. } => Some((*at, None)),
            Event::CartVoided { at, .. } => Some((*at, cashier)),
            Event::NoSale { by, at, .. }
            | Event::Suspended { by, at, .. }
            | Event::CashMoved { by, at, .. }
            | Event::TenderDropped { by, at, .. }
            | Event::DrawerCounted { by, at, .. }
            | Event::DrawerOpened { by, at, .. } => Some((*at, Some(by))),
            _ => None,
        }
    }

    /// The business day that it is of.
    fn day(&self) -> Option<BusinessDay> {
        let (at, _) = self.at()?;
        let of_sale = match self.event {
            Event::Completed { receipt, .. } => Some(&receipt.day),
            Event::Suspended { open, .. } => Some(&open.day),
            Event::CartVoided { .. } => self.before.cart.as_ref().map(|cart| &cart.day),
            Event::Signing {
                what: Signing::Signed { link },
                ..
            } => {
                let last = self.before.last_receipt.as_ref();
                let last = last.filter(|last| Some(&last.id) == link.receipt.as_ref());
                last.map(|last| &last.day)
            }
            _ => self.before.day.as_ref(),
        };
        Some(of_sale.cloned().unwrap_or_else(|| at.business_day()))
    }

    /// What was counted in a drawer, of each kind; nothing where that did not happen.
    fn counted(&self) -> Vec<Counted<'_>> {
        let Event::DrawerCounted {
            pieces,
            counted,
            expected,
            others,
            ..
        } = self.event
        else {
            return Vec::new();
        };
        let own = Counted {
            tender: "cash",
            pieces,
            counted: *counted,
            expected: *expected,
        };
        let others = others.iter().map(|(of, pile)| Counted {
            tender: tender_of_pile(of),
            pieces: &pile.pieces,
            counted: pile.counted,
            expected: pile.expected,
        });
        std::iter::once(own).chain(others).collect()
    }

    /// A sale that ended without a receipt: put aside, or given up.
    fn unpaid(&self) -> Option<Unpaid<'_>> {
        match self.event {
            Event::Suspended { slip, open, .. } => Some(Unpaid {
                cart: open,
                slip: Some(slip),
                reason: None,
            }),
            Event::CartVoided { cart, reason, .. } => {
                let open = self.before.cart.as_ref();
                Some(Unpaid {
                    cart: open.filter(|open| open.id == *cart)?,
                    slip: None,
                    reason: Some(reason),
                })
            }
            _ => None,
        }
    }
}

/// What was counted of one kind.
struct Counted<'a> {
    /// The kind of tender, as receipts name it.
    tender: &'static str,
    /// Value of one piece and how many of them; none where only the sum was counted.
    pieces: &'a [(Money, u32)],
    counted: Money,
    expected: Money,
}

/// The kind of tender that lies in a pile which is not the store's own cash: the others are named by a currency.
fn tender_of_pile(of: &str) -> &'static str {
    match of {
        "cheque" => "cheque",
        "voucher" => "voucher",
        _ => "foreign-cash",
    }
}

/// A sale without a receipt.
struct Unpaid<'a> {
    cart: &'a Cart,
    /// Set where it was put aside.
    slip: Option<&'a str>,
    /// Why it was given up.
    reason: Option<&'a str>,
}

impl Unpaid<'_> {
    /// What a line costs, as far as that was worked out.
    fn total(&self, line: u32) -> Option<&LineTotal> {
        let totals = &self.cart.kept.as_ref()?.totals;
        totals.lines.iter().find(|total| total.line == line)
    }
}

/// A quantity without its unit.
fn bare(quantity: Quantity) -> String {
    let text = quantity.to_string();
    let number = text.split(' ').next().unwrap_or_default();
    number.to_owned()
}

/// Whoever closes our output has read enough.
fn closed_early(exported: anyhow::Result<Count>) -> anyhow::Result<Count> {
    match exported {
        Err(error)
            if error
                .downcast_ref::<io::Error>()
                .is_some_and(|error| error.kind() == io::ErrorKind::BrokenPipe) =>
        {
            Ok(Count::default())
        }
        other => other,
    }
}

/// Writes a file whole or not at all.
fn write_whole(
    file: &Path,
    write: impl FnOnce(&mut dyn Write) -> anyhow::Result<Count>,
) -> anyhow::Result<Count> {
    let mut name = file.file_name().context("--out names no file")?.to_owned();
    name.push(".new");
    let temporary = file.with_file_name(name);
    let failed = || format!("{} cannot be written", file.display());
    let mut out = BufWriter::new(File::create(&temporary).with_context(failed)?);
    let written = write(&mut out).and_then(|count| {
        let file_out = out.into_inner().map_err(io::IntoInnerError::into_error)?;
        file_out.sync_all()?;
        std::fs::rename(&temporary, file)?;
        Ok(count)
    });
    if written.is_err() {
        // What is there is of no use to anyone; that it stays harms no one either.
        let _ = std::fs::remove_file(&temporary);
    }
    written.with_context(failed)
}

/// The entries to export.
struct Entries<'a> {
    journal: &'a OfflineJournal,
    state: Option<&'a OfflineState>,
    lanes: &'a [LaneId],
    numbers: &'a Numbers,
}

impl Entries<'_> {
    /// Hands over every entry, lane by lane, with the number of its lane where that is known.
    fn each(
        &self,
        mut each: impl FnMut(&Entry, Option<u32>) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        for lane in self.lanes {
            let mut next = 1;
            loop {
                let page = self.journal.read(*lane, next, PAGE_ENTRIES, PAGE_BYTES)?;
                let Some(last) = page.last() else {
                    break;
                };
                next = last.seq + 1;
                for entry in &page {
                    each(entry, self.numbers.get(lane).copied())?;
                }
            }
            self.applied(*lane, next, |entry| {
                each(entry, self.numbers.get(lane).copied())
            })?;
        }
        Ok(())
    }

    /// Hands over what the store has applied of a lane from `next` on. A lane that is gone sends no more copies.
    fn applied(
        &self,
        lane: LaneId,
        mut next: Seq,
        mut each: impl FnMut(&Entry) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let Some(state) = self.state else {
            return Ok(());
        };
        let store = StoreView::new(state.tables());
        let (end, mut after) = (
            store.lane(lane)?.map_or(0, |record| record.head.next_seq),
            0,
        );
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

    /// Hands over what happened on registers; counts what cannot be read, and that of which `each` says it was
    /// exported.
    fn events(
        &self,
        day: Option<&BusinessDay>,
        mut each: impl FnMut(&Happened<'_>) -> anyhow::Result<bool>,
    ) -> anyhow::Result<Count> {
        let mut count = Count::default();
        let mut registers: BTreeMap<LaneId, Register> = BTreeMap::new();
        self.each(|entry, number| {
            match entry.body() {
                Ok(body) => {
                    if let Fact::Register { event, .. } = &body.fact {
                        let register = registers.entry(entry.lane).or_default();
                        let happened = Happened {
                            lane: number.unwrap_or(0),
                            seq: body.seq,
                            before: register,
                            event,
                        };
                        let wanted = day.is_none_or(|day| happened.day().as_ref() == Some(day));
                        let exported = wanted && each(&happened)?;
                        count.entries += u64::from(exported);
                        evolve(register, event);
                    }
                }
                Err(_) => count.unreadable += 1,
            }
            Ok(())
        })?;
        Ok(count)
    }
}

fn write_lines(out: &mut dyn Write, entries: &Entries<'_>) -> anyhow::Result<Count> {
    let mut count = Count::default();
    entries.each(|entry, number| {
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

fn write_table(
    out: &mut dyn Write,
    entries: &Entries<'_>,
    day: Option<&BusinessDay>,
) -> anyhow::Result<Count> {
    let mut table = CsvTable::begin(out).map_err(io::Error::from)?;
    let count = entries.events(day, |happened| {
        let written = table.event(happened);
        Ok(written.map_err(io::Error::from)?)
    })?;
    table.end()?;
    Ok(count)
}

fn write_poslog(
    out: &mut dyn Write,
    entries: &Entries<'_>,
    store: &Store,
    day: Option<&BusinessDay>,
) -> anyhow::Result<Count> {
    let mut log = PosLog::begin(out)?;
    let count = entries.events(day, |happened| {
        let place = Workstation {
            store: &store.number,
            store_name: &store.name,
            lane: happened.lane,
            seq: happened.seq,
        };
        Ok(log.event(&place, happened)?)
    })?;
    log.end()?.flush()?;
    Ok(count)
}

/// An entry as a line, and whether its content could be read.
fn line(entry: &Entry, number: Option<u32>) -> (Value, bool) {
    let hash = entry.hash().to_string();
    let read = entry
        .body()
        .map_err(|error| error.to_string())
        .and_then(|body| {
            let fact = serde_json::to_value(&body.fact).map_err(|error| error.to_string())?;
            Ok((body.hlc, fact))
        });
    match read {
        Ok((hlc, fact)) => {
            let line = json!({
                "lane": entry.lane,
                "number": number,
                "seq": entry.seq,
                "hash": hash,
                "hlc": hlc,
                "at": moment(hlc),
                "fact": fact,
            });
            (line, true)
        }
        Err(reason) => {
            let bytes: String = entry
                .bytes
                .iter()
                .map(|byte| format!("{byte:02x}"))
                .collect();
            let line = json!({
                "lane": entry.lane,
                "number": number,
                "seq": entry.seq,
                "hash": hash,
                "bytes": bytes,
                "unreadable": reason,
            });
            (line, false)
        }
    }
}

/// The wall clock's part of a stamp, as UTC.
fn moment(hlc: Hlc) -> Option<String> {
    let ms = i64::try_from(hlc.wall_ms).ok()?;
    Some(Timestamp::from_millisecond(ms).ok()?.to_string())
}

#[cfg(test)]
mod tests;
