//! `lanemesh price` and `lanemesh promotions`: promotion files tried out before they go live.
//!
//! Works from files alone; no lane need run.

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
use money::{Currency, Money, Quantity};
use promotions::{
    BasketLine, CheckItem, CompiledBook, Instant, Place, PromotionFile, PromotionFileProblem, check,
};
use serde_json::json;

use crate::report::{Exit, Report};

mod given;
mod past;
mod price;
mod replay;

pub use price::{PriceArgs, price};
use replay::PromotionsTryArgs;

/// Lines of problems and findings that are printed for a person; `--json` has them all.
const SHOWN_MAX: usize = 40;

#[derive(Debug, Subcommand)]
pub enum PromotionsCommand {
    /// Find promotions that are wrong, impossible, shadowed or loss-making.
    Check(PromotionsCheckArgs),
    /// Price past baskets and say what each promotion would have cost and moved.
    Try(PromotionsTryArgs),
}

#[derive(Debug, Args)]
pub struct PromotionsCheckArgs {
    /// Promotions (TOML or JSON).
    pub file: PathBuf,
    /// Items to check them with (CSV, gzip or plain).
    #[arg(long)]
    pub catalog: Option<PathBuf>,
    /// What the store pays for its items (CSV with the columns `item` and `cost`), to find what is
    /// sold for less.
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

/// The time that was given, or now. A time without an offset is on the wall clock of `zone`.
fn moment(text: Option<&str>, zone: &TimeZone) -> anyhow::Result<Instant> {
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
    // A `Z` says nothing about the store's own offset.
    let stated = pieces
        .to_numeric_offset()
        .filter(|_| !text.ends_with(['Z', 'z']));
    instant(at, stated.unwrap_or(zone.to_offset(at)))
}

fn instant(at: Timestamp, offset: Offset) -> anyhow::Result<Instant> {
    let unix_ms = u64::try_from(at.as_millisecond());
    Ok(Instant {
        unix_ms: unix_ms.context("a time before 1970 cannot be priced at")?,
        offset_minutes: offset.seconds() / 60,
    })
}

fn settings(path: &Path) -> anyhow::Result<Settings> {
    toml::from_slice(&read(path)?)
        .with_context(|| format!("{} is not a settings file", path.display()))
}

/// The store's time zone: that of its settings, else the first that a promotion names, else this computer's.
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

pub(super) fn read(path: &Path) -> anyhow::Result<Vec<u8>> {
    std::fs::read(path).with_context(|| format!("{} cannot be read", path.display()))
}

/// The bytes of a file, gzip or plain.
fn unpacked(path: &Path) -> anyhow::Result<Vec<u8>> {
    const GZIP: [u8; 2] = [0x1f, 0x8b];
    let bytes = read(path)?;
    if !bytes.starts_with(&GZIP) {
        return Ok(bytes);
    }
    let mut text = Vec::new();
    let unpacked = MultiGzDecoder::new(Cursor::new(bytes)).read_to_end(&mut text);
    unpacked.with_context(|| format!("{} is broken gzip", path.display()))?;
    Ok(text)
}

/// The records of a CSV, gzip or plain; rows that cannot be read are left out.
fn records(path: &Path, kind: ImportKind, currency: Currency) -> anyhow::Result<Vec<Record>> {
    let reader = Cursor::new(unpacked(path)?);
    let no_pins = Box::new(|_: &str| String::new());
    let records = Import::new(Box::new(reader), Some(kind), currency, no_pins);
    Ok(records.filter_map(Result::ok).collect())
}

pub(super) fn items(path: &Path, currency: Currency) -> anyhow::Result<BTreeMap<ItemId, Item>> {
    let records = records(path, ImportKind::Items, currency)?.into_iter();
    let items = records.filter_map(|record| match record {
        Record::Item(item) => Some((item.id.clone(), item)),
        _ => None,
    });
    let items: BTreeMap<ItemId, Item> = items.collect();
    if items.is_empty() {
        bail!(
            "{} holds no item: it needs a header and rows",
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

fn unusable(path: &Path, problems: &[PromotionFileProblem]) -> Report {
    let mut text = format!("{} cannot be used:", path.display());
    for problem in problems.iter().take(SHOWN_MAX) {
        text.push_str(&format!("\n  {problem}"));
    }
    Report {
        text,
        json: json!({ "ok": false, "problems": problems }),
        exit: Exit::Failed,
    }
}

fn line_of(number: u32, item: &Item, quantity: Quantity) -> BasketLine {
    BasketLine {
        brand: item.brand.clone(),
        floor: item.selling.floor,
        attributes: item.selling.attributes.clone(),
        fee: item.selling.fee,
        ..BasketLine::new(
            number,
            item.id.clone(),
            item.department.clone(),
            quantity,
            item.price,
        )
    }
}

/// The columns `item` and `value` of a CSV, which is called `what` where something is wrong with it.
fn of_items(path: &Path, what: &str, value: &str) -> anyhow::Result<Vec<(ItemId, String)>> {
    let mut rows = csv::ReaderBuilder::new()
        .trim(csv::Trim::All)
        .from_path(path)
        .with_context(|| format!("{} cannot be read", path.display()))?;
    let headers = rows.headers();
    let headers = headers.with_context(|| format!("the {what} has no header"))?;
    let column = |name: &str| {
        let place = headers.iter().position(|title| title == name);
        place.with_context(|| format!("the {what} has no column '{name}'"))
    };
    let (item, value) = (column("item")?, column(value)?);
    let read = rows.records().zip(1_u32..).map(|(row, number)| {
        let row = row.with_context(|| format!("row {number} of the {what} cannot be read"))?;
        let cell = |place| row.get(place).unwrap_or_default().to_owned();
        Ok((ItemId(cell(item)), cell(value)))
    });
    read.collect()
}

/// What the store pays for its items.
fn costs(path: &Path, currency: Currency) -> anyhow::Result<BTreeMap<ItemId, Money>> {
    let rows = of_items(path, "file of costs", "cost")?.into_iter();
    let costs = rows.zip(1_u32..).map(|((item, text), number)| {
        let money = Money::parse(&text, currency)
            .with_context(|| format!("row {number} of the costs: '{text}' is no amount"))?;
        Ok((item, money))
    });
    costs.collect()
}

fn run_check(args: &PromotionsCheckArgs) -> anyhow::Result<Report> {
    let (file, book) = match book(&args.file, args.currency)? {
        Ok(book) => book,
        Err(problems) => return Ok(unusable(&args.file, &problems)),
    };
    let items = match &args.catalog {
        Some(catalog) => items(catalog, args.currency)?,
        None => BTreeMap::new(),
    };
    let costs = match &args.costs {
        Some(path) => costs(path, args.currency)?,
        None => BTreeMap::new(),
    };
    let goods: Vec<CheckItem> = items
        .values()
        .map(|item| CheckItem::of(item.clone(), costs.get(&item.id).copied()))
        .collect();
    let findings = check(&file, args.currency, &goods);
    let name = args.file.display();
    let mut text = match findings.as_slice() {
        [] => format!(
            "{name}: {} promotions, nothing to find fault with.",
            book.len()
        ),
        findings => format!(
            "{name}: {} promotions, {} to look at:",
            book.len(),
            findings.len()
        ),
    };
    for finding in findings.iter().take(SHOWN_MAX) {
        text.push_str(&format!("\n  {finding}"));
    }
    Ok(Report {
        text,
        json: json!({
            "ok": findings.is_empty(), "promotions": book.len(), "findings": findings,
        }),
        exit: match findings.is_empty() {
            true => Exit::Done,
            false => Exit::Failed,
        },
    })
}

fn place(settings: Option<Settings>) -> Place {
    let settings = settings.unwrap_or_default();
    Place {
        store: Some(settings.store_number).filter(|number| !number.is_empty()),
        store_groups: settings.store_groups,
        ..Place::default()
    }
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use super::*;

    pub fn sample(name: &str) -> PathBuf {
        PathBuf::from(env!("CARGO_MANIFEST_DIR"))
            .join("../crates/demo/sample")
            .join(name)
    }

    pub fn written(folder: &tempfile::TempDir, name: &str, text: &str) -> PathBuf {
        let path = folder.path().join(name);
        std::fs::write(&path, text).unwrap();
        path
    }

    #[test]
    fn a_file_is_checked_with_and_without_a_catalog() {
        let folder = tempfile::tempdir().unwrap();
        let costs = written(&folder, "costs.csv", "item,cost\n16102,1.00\n");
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
        let sound = " promotions, nothing to find fault with";
        check(sample("promotions.toml"), Exit::Done, sound);
        let wrong = "schema = 1\n[[promotion]]\nid = \"a\"\nname = \"a\"\npercent_of = 5\n";
        let hint = "line 5: 'percent_of' is not understood here: did you mean percent_off?";
        check(written(&folder, "wrong.toml", wrong), Exit::Failed, hint);
        let cheap = "schema = 1\n[[promotion]]\nid = \"a\"\nname = \"a\"\nprice = \"0.95\"\nitems = [\"16102\"]\n";
        let finding = "'16102' is then sold for 0.95, and costs 1.00";
        check(written(&folder, "cheap.toml", cheap), Exit::Failed, finding);
        let unknown = "schema = 1\n[[promotion]]\nid = \"a\"\nname = \"a\"\npercent_off = 5\nitems = [\"no\"]\n";
        let finding = "the item 'no' is not in the catalog";
        check(
            written(&folder, "unknown.toml", unknown),
            Exit::Failed,
            finding,
        );
    }
}
