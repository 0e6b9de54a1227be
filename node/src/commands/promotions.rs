//! `lanemesh price` and `lanemesh promotions`: test promotion files before they go live.
//!
//! These commands work entirely from files and do not need a running lane.

use std::collections::BTreeMap;
use std::io::{Cursor, Read};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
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

use crate::report::Report;

mod past;
mod price;
mod replay;

pub use price::{PriceArgs, price};
use replay::PromotionsTryArgs;

/// The maximum number of problems and findings in the text output. `--json` lists all of them.
const PROBLEMS_SHOWN_MAX: usize = 40;

#[derive(Subcommand)]
pub enum PromotionsCommand {
    /// Find promotions that are invalid, unreachable, shadowed or unprofitable.
    Check(PromotionsCheckArgs),
    /// Replay past baskets and report each promotion's cost and sales.
    Try(PromotionsTryArgs),
}

#[derive(Args)]
pub struct PromotionsCheckArgs {
    /// The promotion file (TOML).
    file: PathBuf,
    /// The items to check the promotions against (plain or gzipped CSV).
    #[arg(long)]
    catalog: Option<PathBuf>,
    /// The items' costs (CSV with the columns `item` and `cost`), used to find sales below cost.
    #[arg(long, requires = "catalog")]
    costs: Option<PathBuf>,
    /// The currency of all amounts.
    #[arg(long, default_value = "USD")]
    currency: Currency,
}

pub fn run(command: &PromotionsCommand) -> Result<Report> {
    match command {
        PromotionsCommand::Check(args) => run_check(args),
        PromotionsCommand::Try(args) => replay::run(args),
    }
}

/// Parses a time, defaulting to now. A time without an offset is interpreted in `zone`.
fn parse_time(text: Option<&str>, zone: &TimeZone) -> Result<Instant> {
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

fn instant(at: Timestamp, offset: Offset) -> Result<Instant> {
    let unix_ms = u64::try_from(at.as_millisecond());
    Ok(Instant {
        unix_ms: unix_ms.context("times before 1970 are not supported")?,
        offset_minutes: offset.seconds() / 60,
    })
}

/// Returns the location and time zone from the store's settings. Without settings, uses the first zone that a promotion
/// specifies, or else this computer's zone.
fn locate(settings: Option<&Path>, file: &PromotionFile) -> Result<(SaleLocation, TimeZone)> {
    let mut place = SaleLocation::default();
    let mut zone = file
        .promotions
        .iter()
        .find_map(|promotion| promotion.when.zone.clone());
    if let Some(path) = settings {
        let settings: Settings = toml::from_slice(&read(path)?)
            .with_context(|| format!("{} is not a settings file", path.display()))?;
        place.store = Some(settings.store_number).filter(|number| !number.is_empty());
        place.store_groups = settings.store_groups;
        zone = Some(settings.time_zone);
    }

    let zone = match zone {
        Some(name) => TimeZone::get(&name).with_context(|| {
            format!("'{name}' is not a time zone: write one such as Europe/Berlin")
        })?,
        None => TimeZone::system(),
    };
    Ok((place, zone))
}

pub fn read(path: &Path) -> Result<Vec<u8>> {
    std::fs::read(path).with_context(|| format!("cannot read {}", path.display()))
}

/// Reads a file, decompressing it if it is gzipped.
fn read_decompressed(path: &Path) -> Result<Vec<u8>> {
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
fn records(path: &Path, kind: ImportKind, currency: Currency) -> Result<Vec<Record>> {
    let reader = Cursor::new(workbook::to_csv(&read_decompressed(path)?).into_owned());
    let no_pins = Box::new(|_: &str| String::new());
    let records = Import::new(Box::new(reader), Some(kind), currency, no_pins);
    Ok(records.filter_map(Result::ok).collect())
}

pub fn items(path: &Path, currency: Currency) -> Result<BTreeMap<ItemId, Item>> {
    let records = records(path, ImportKind::Items, currency)?.into_iter();
    let items = records.filter_map(|record| match record {
        Record::Item(item) => Some((item.id.clone(), item)),
        _ => None,
    });
    let items = BTreeMap::from_iter(items);
    if items.is_empty() {
        bail!(
            "{} contains no items: it needs a header and rows",
            path.display()
        );
    }
    Ok(items)
}

type Compiled = Result<(PromotionFile, CompiledBook), Vec<PromotionFileProblem>>;

fn book(path: &Path, currency: Currency) -> Result<Compiled> {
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
        text += &format!("\n  {problem}");
    }
    Report::from_check(false, text, json!({ "ok": false, "problems": problems }))
}

/// Reads the column `item` and the column named by `value` from a CSV file. `file_label` identifies the file
/// in error messages.
fn read_item_column(path: &Path, file_label: &str, value: &str) -> Result<Vec<(ItemId, String)>> {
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

fn costs(path: &Path, currency: Currency) -> Result<BTreeMap<ItemId, Money>> {
    let rows = read_item_column(path, "cost file", "cost")?.into_iter();
    let costs = rows.zip(1_u32..).map(|((item, text), number)| {
        let money = Money::parse(&text, currency)
            .with_context(|| format!("row {number} of the cost file: '{text}' is not an amount"))?;
        Ok((item, money))
    });
    costs.collect()
}

fn run_check(args: &PromotionsCheckArgs) -> Result<Report> {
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
    let count = book.len();
    let mut text = match findings.len() {
        0 => format!("{name}: {count} promotions, no problems found."),
        found => format!("{name}: {count} promotions, {found} to review:"),
    };
    for finding in findings.iter().take(PROBLEMS_SHOWN_MAX) {
        text += &format!("\n  {finding}");
    }
    let is_ok = findings.is_empty();
    let json = json!({ "ok": is_ok, "promotions": count, "findings": findings });
    Ok(Report::from_check(is_ok, text, json))
}

#[cfg(test)]
mod tests {
    use tempfile::{NamedTempFile, TempPath};

    use super::*;
    use crate::report::Exit;

    pub fn sample(name: &str) -> PathBuf {
        PathBuf::from(env!("CARGO_MANIFEST_DIR"))
            .join("../crates/tools/harness/sample")
            .join(name)
    }

    /// Writes a file that is deleted when the result is dropped.
    pub fn temp_file(text: &str) -> TempPath {
        let path = NamedTempFile::new().unwrap().into_temp_path();
        std::fs::write(&path, text).unwrap();
        path
    }

    #[test]
    fn checks_a_promotion_file_against_a_catalog() {
        let costs = temp_file("item,cost\n16102,1.00\n");
        let check = |file: &Path, exit: Exit, expected: &str| {
            let report = run_check(&PromotionsCheckArgs {
                file: file.into(),
                catalog: Some(sample("items.csv")),
                costs: Some(costs.to_path_buf()),
                currency: Currency::USD,
            });
            let report = report.unwrap();
            assert_eq!(report.exit, exit, "{}", report.text);
            assert!(report.text.contains(expected), "{}", report.text);
        };
        let clean = " promotions, no problems found";
        check(&sample("promotions.toml"), Exit::Done, clean);
        let wrong = "schema = 1\n[[promotion]]\nid = \"a\"\nname = \"a\"\npercent_of = 5\n";
        let hint = "line 5: unknown key 'percent_of': did you mean percent_off?";
        check(&temp_file(wrong), Exit::Failed, hint);
        let cheap = "schema = 1\n[[promotion]]\nid = \"a\"\nname = \"a\"\nprice = \"0.95\"\nitems = [\"16102\"]\n";
        let finding = "'16102' would sell for 0.95, below its cost of 1.00";
        check(&temp_file(cheap), Exit::Failed, finding);
        let unknown = "schema = 1\n[[promotion]]\nid = \"a\"\nname = \"a\"\npercent_off = 5\nitems = [\"no\"]\n";
        let finding = "the item 'no' is not in the catalog";
        check(&temp_file(unknown), Exit::Failed, finding);
    }
}
