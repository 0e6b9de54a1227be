//! `lanemesh price` and `lanemesh promotions`: test promotion files before they go live.
//!
//! These commands work entirely from files and do not need a running lane.

use std::collections::BTreeMap;
use std::io::{Cursor, Read};
use std::path::{Path, PathBuf};

use anyhow::{Context, bail};
use catalog::{Import, ImportKind, Item, ItemId, Record, Settings};
use clap::{Args, Subcommand};
use flate2::read::MultiGzDecoder;
use jiff::Timestamp;
use jiff::fmt::temporal::Pieces;
use jiff::tz::{Offset, TimeZone};
use money::{Currency, Money};
use promotions::{
    CheckItem, CompiledBook, Instant, PromotionFile, PromotionFileProblem, SaleLocation, check,
};
use serde_json::json;

use crate::report::{Exit, Report};

mod past;
mod price;
mod replay;

pub use price::{PriceArgs, price};
use replay::PromotionsTryArgs;

/// The maximum number of problems and findings in the text output. `--json` lists all of them.
const PROBLEMS_SHOWN_MAX: usize = 40;

#[derive(Debug, Subcommand)]
pub enum PromotionsCommand {
    /// Find promotions that are invalid, unreachable, shadowed or unprofitable.
    Check(PromotionsCheckArgs),
    /// Replay past baskets and report each promotion's cost and sales.
    Try(PromotionsTryArgs),
}

#[derive(Debug, Args)]
pub struct PromotionsCheckArgs {
    /// The promotion file (TOML).
    pub file: PathBuf,
    /// The items to check the promotions against (plain or gzipped CSV).
    #[arg(long)]
    pub catalog: Option<PathBuf>,
    /// The items' costs (CSV with the columns `item` and `cost`), used to find sales below cost.
    #[arg(long, requires = "catalog")]
    pub costs: Option<PathBuf>,
    /// The currency of all amounts.
    #[arg(long, default_value = "USD")]
    pub currency: Currency,
}

pub fn run(command: &PromotionsCommand) -> anyhow::Result<Report> {
    match command {
        PromotionsCommand::Check(args) => run_check(args),
        PromotionsCommand::Try(args) => replay::run(args),
    }
}

/// Parses a time, defaulting to now. A time without an offset is interpreted in `zone`.
fn parse_time(text: Option<&str>, zone: &TimeZone) -> anyhow::Result<Instant> {
    let Some(text) = text else {
        let now = Timestamp::now();
        return instant(now, zone.to_offset(now));
    };
    let wrong = || format!("'{text}' is not a time: write one like 2026-11-27 09:00:00");
    let pieces = Pieces::parse(text).ok().with_context(wrong)?;
    let wall = pieces
        .date()
        .to_datetime(pieces.time().with_context(wrong)?);
    let at = match pieces.to_numeric_offset() {
        Some(offset) => offset.to_timestamp(wall)?,
        None => zone.to_timestamp(wall)?,
    };
    // A `Z` suffix identifies the instant, but not the store's UTC offset.
    let stated = if text.ends_with(['Z', 'z']) {
        None
    } else {
        pieces.to_numeric_offset()
    };
    instant(at, stated.unwrap_or(zone.to_offset(at)))
}

fn instant(at: Timestamp, offset: Offset) -> anyhow::Result<Instant> {
    let unix_ms = u64::try_from(at.as_millisecond());
    Ok(Instant {
        unix_ms: unix_ms.context("times before 1970 are not supported")?,
        offset_minutes: offset.seconds() / 60,
    })
}

fn settings(path: &Path) -> anyhow::Result<Settings> {
    toml::from_slice(&read(path)?)
        .with_context(|| format!("{} is not a settings file", path.display()))
}

/// Returns the time zone from the store's settings. Without settings, uses the first zone that a promotion
/// specifies, or else this computer's zone.
fn zone(settings: Option<&Settings>, file: &PromotionFile) -> anyhow::Result<TimeZone> {
    let named = file
        .promotions
        .iter()
        .find_map(|promotion| promotion.when.zone.as_ref());
    let Some(name) = settings.map(|settings| &settings.time_zone).or(named) else {
        return Ok(TimeZone::system());
    };
    TimeZone::get(name)
        .with_context(|| format!("'{name}' is not a time zone: write one such as Europe/Berlin"))
}

pub fn read(path: &Path) -> anyhow::Result<Vec<u8>> {
    std::fs::read(path).with_context(|| format!("cannot read {}", path.display()))
}

/// Reads a file, decompressing it if it is gzipped.
fn read_decompressed(path: &Path) -> anyhow::Result<Vec<u8>> {
    const GZIP: [u8; 2] = [0x1f, 0x8b];
    let bytes = read(path)?;
    if !bytes.starts_with(&GZIP) {
        return Ok(bytes);
    }
    let mut text = Vec::new();
    let result = MultiGzDecoder::new(Cursor::new(bytes)).read_to_end(&mut text);
    result.with_context(|| format!("{} is not a valid gzip file", path.display()))?;
    Ok(text)
}

/// Reads the records of a plain or gzipped CSV file, skipping invalid rows.
fn records(path: &Path, kind: ImportKind, currency: Currency) -> anyhow::Result<Vec<Record>> {
    let reader = Cursor::new(workbook::to_csv(&read_decompressed(path)?).into_owned());
    let no_pins = Box::new(|_: &str| String::new());
    let records = Import::new(Box::new(reader), Some(kind), currency, no_pins);
    Ok(records.filter_map(Result::ok).collect())
}

pub fn items(path: &Path, currency: Currency) -> anyhow::Result<BTreeMap<ItemId, Item>> {
    let records = records(path, ImportKind::Items, currency)?.into_iter();
    let items = records.filter_map(|record| match record {
        Record::Item(item) => Some((item.id.clone(), item)),
        _ => None,
    });
    let items: BTreeMap<ItemId, Item> = items.collect();
    if items.is_empty() {
        bail!(
            "{} contains no items: it needs a header and rows",
            path.display()
        );
    }
    Ok(items)
}

type Compiled = Result<(PromotionFile, CompiledBook), Vec<PromotionFileProblem>>;

fn book(path: &Path, currency: Currency) -> anyhow::Result<Compiled> {
    let text = String::from_utf8(read(path)?)
        .with_context(|| format!("{} is not text", path.display()))?;
    Ok(PromotionFile::parse(&text).and_then(|file| {
        let book = CompiledBook::compile(&file, currency)?;
        Ok((file, book))
    }))
}

fn problems_report(path: &Path, problems: &[PromotionFileProblem]) -> Report {
    let mut text = format!("{} cannot be used:", path.display());
    for problem in problems.iter().take(PROBLEMS_SHOWN_MAX) {
        text.push_str(&format!("\n  {problem}"));
    }
    Report {
        text,
        json: json!({ "ok": false, "problems": problems }),
        exit: Exit::Failed,
    }
}

/// Reads the column `item` and the column named by `value` from a CSV file. `file_label` identifies the file
/// in error messages.
fn read_item_column(
    path: &Path,
    file_label: &str,
    value: &str,
) -> anyhow::Result<Vec<(ItemId, String)>> {
    let mut rows = csv::ReaderBuilder::new()
        .trim(csv::Trim::All)
        .from_path(path)
        .with_context(|| format!("cannot read {}", path.display()))?;
    let headers = rows.headers();
    let headers = headers.with_context(|| format!("the {file_label} has no header"))?;
    let column = |name: &str| {
        let place = headers.iter().position(|title| title == name);
        place.with_context(|| format!("the {file_label} has no column '{name}'"))
    };
    let item = column("item")?;
    let value = column(value)?;
    let read = rows.records().zip(1_u32..).map(|(row, number)| {
        let row =
            row.with_context(|| format!("row {number} of the {file_label} cannot be read"))?;
        let cell = |place| row.get(place).unwrap_or_default().to_owned();
        Ok((ItemId(cell(item)), cell(value)))
    });
    read.collect()
}

fn costs(path: &Path, currency: Currency) -> anyhow::Result<BTreeMap<ItemId, Money>> {
    let rows = read_item_column(path, "cost file", "cost")?.into_iter();
    let costs = rows.zip(1_u32..).map(|((item, text), number)| {
        let money = Money::parse(&text, currency)
            .with_context(|| format!("row {number} of the cost file: '{text}' is not an amount"))?;
        Ok((item, money))
    });
    costs.collect()
}

fn run_check(args: &PromotionsCheckArgs) -> anyhow::Result<Report> {
    let (file, book) = match book(&args.file, args.currency)? {
        Ok(book) => book,
        Err(problems) => return Ok(problems_report(&args.file, &problems)),
    };
    let items = match &args.catalog {
        Some(catalog) => items(catalog, args.currency)?,
        None => BTreeMap::new(),
    };
    let costs = match &args.costs {
        Some(path) => costs(path, args.currency)?,
        None => BTreeMap::new(),
    };
    let check_items: Vec<CheckItem> = items
        .values()
        .map(|item| CheckItem::from_item(item.clone(), costs.get(&item.id).copied()))
        .collect();
    let findings = check(&file, args.currency, &check_items);
    let name = args.file.display();
    let mut text = match findings.as_slice() {
        [] => format!("{name}: {} promotions, no problems found.", book.len()),
        findings => format!(
            "{name}: {} promotions, {} to review:",
            book.len(),
            findings.len()
        ),
    };
    for finding in findings.iter().take(PROBLEMS_SHOWN_MAX) {
        text.push_str(&format!("\n  {finding}"));
    }
    let is_ok = findings.is_empty();
    let json = json!({ "ok": is_ok, "promotions": book.len(), "findings": findings });
    Ok(Report::from_check(is_ok, text, json))
}

fn place(settings: Option<Settings>) -> SaleLocation {
    let settings = settings.unwrap_or_default();
    SaleLocation {
        store: Some(settings.store_number).filter(|number| !number.is_empty()),
        store_groups: settings.store_groups,
        ..SaleLocation::default()
    }
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use super::*;

    pub fn sample(name: &str) -> PathBuf {
        PathBuf::from(env!("CARGO_MANIFEST_DIR"))
            .join("../crates/tools/harness/sample")
            .join(name)
    }

    pub fn write_file(dir: &tempfile::TempDir, name: &str, text: &str) -> PathBuf {
        let path = dir.path().join(name);
        std::fs::write(&path, text).unwrap();
        path
    }

    #[test]
    fn checks_a_promotion_file_against_a_catalog() {
        let dir = tempfile::tempdir().unwrap();
        let costs = write_file(&dir, "costs.csv", "item,cost\n16102,1.00\n");
        let check = |file: PathBuf, exit: Exit, expected: &str| {
            let report = run_check(&PromotionsCheckArgs {
                file,
                catalog: Some(sample("items.csv")),
                costs: Some(costs.clone()),
                currency: Currency::USD,
            });
            let report = report.unwrap();
            assert_eq!(report.exit, exit, "{}", report.text);
            assert!(report.text.contains(expected), "{}", report.text);
        };
        let clean = " promotions, no problems found";
        check(sample("promotions.toml"), Exit::Done, clean);
        let wrong = "schema = 1\n[[promotion]]\nid = \"a\"\nname = \"a\"\npercent_of = 5\n";
        let hint = "line 5: unknown key 'percent_of': did you mean percent_off?";
        check(write_file(&dir, "wrong.toml", wrong), Exit::Failed, hint);
        let cheap = "schema = 1\n[[promotion]]\nid = \"a\"\nname = \"a\"\nprice = \"0.95\"\nitems = [\"16102\"]\n";
        let finding = "'16102' would sell for 0.95, below its cost of 1.00";
        check(write_file(&dir, "cheap.toml", cheap), Exit::Failed, finding);
        let unknown = "schema = 1\n[[promotion]]\nid = \"a\"\nname = \"a\"\npercent_off = 5\nitems = [\"no\"]\n";
        let finding = "the item 'no' is not in the catalog";
        check(
            write_file(&dir, "unknown.toml", unknown),
            Exit::Failed,
            finding,
        );
    }
}
