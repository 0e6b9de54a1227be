//! `lanemesh import`.

use std::io::{IsTerminal, Write};
use std::path::{Path, PathBuf};

use anyhow::Context;
use catalog::{ColumnMap, ColumnUse, ImportSummary};
use clap::Args;
use devices::Picture;
use serde_json::Value;

use crate::report::{Exit, Report};

/// Problems printed for a person; `--json` has them all.
const PROBLEMS_SHOWN: usize = 20;
/// From this many changed records on, a person at a terminal is asked first.
const LARGE: u64 = 100;
/// The setting that may name a file.
const LOGO: &str = "receipt_logo";

#[derive(Debug, Args)]
pub struct ImportArgs {
    /// The folder of a running lane.
    pub dir: PathBuf,
    /// CSV with a header (gzip or plain), or a promotions or settings file (TOML).
    pub file: PathBuf,
    /// items, departments, taxes, employees, customers, recalls, promotions or settings [default: by the
    /// file's content].
    #[arg(long)]
    pub kind: Option<String>,
    /// Say what would change, and change nothing.
    #[arg(long)]
    pub dry_run: bool,
    /// What the columns mean (TOML). If the file is not there, a proposal is written to it and nothing is imported.
    #[arg(long, value_name = "FILE")]
    pub map: Option<PathBuf>,
    /// Do not ask before many records change or any loses something.
    #[arg(long)]
    pub yes: bool,
    #[command(flatten)]
    pub author: super::access::AuthorArgs,
}

pub fn run(args: &ImportArgs) -> anyhow::Result<Report> {
    let bytes = content(&args.file)?;
    let kind = args.kind.clone().or_else(|| kind_of(&args.file));
    let to_propose = args.map.as_deref().filter(|file| !file.exists());
    let map = serde_json::to_string(&read_map(args.map.as_deref().filter(|file| file.exists()))?)?;
    let runtime = super::runtime()?;
    let client = runtime.block_on(args.author.client(&args.dir))?;
    let send = |dry_run: bool| {
        let mut options = vec![
            ("map", map.as_str()),
            ("dry_run", if dry_run { "true" } else { "false" }),
        ];
        options.extend(kind.as_deref().map(|kind| ("kind", kind)));
        let mut meter = Meter::default();
        let report = runtime
            .block_on(client.import_with(&options, bytes.clone(), &mut |done| meter.show(done)));
        meter.clear();
        report
    };
    let dry_run = args.dry_run || to_propose.is_some();
    if !dry_run && !args.yes && std::io::stdin().is_terminal() {
        confirm(&args.file, &send(true)?)?;
    }
    let report = send(dry_run)?;
    let mut text = describe(
        &args.file,
        &report,
        if dry_run {
            "would take effect"
        } else {
            "took effect"
        },
    );
    if let Some(file) = to_propose {
        text += &propose_map(file, &report)?;
    }
    let count = report["problem_count"].as_u64().unwrap_or(0);
    let mut json = report.clone();
    json["ok"] = Value::Bool(count == 0);
    Ok(Report {
        text,
        json,
        exit: match count {
            0 => Exit::Done,
            _ => Exit::RowsLeftOut,
        },
    })
}

fn summary_of(report: &Value) -> ImportSummary {
    serde_json::from_value(report["summary"].clone()).unwrap_or_default()
}

/// Asks a person before many records change or any loses something.
pub fn confirm(file: &Path, preview: &Value) -> anyhow::Result<()> {
    let summary = summary_of(preview);
    if summary.changed >= LARGE || !summary.losses.is_empty() {
        eprint!(
            "{}\nGo ahead? [y/N] ",
            describe(file, preview, "would take effect")
        );
        let mut answer = String::new();
        std::io::stdin().read_line(&mut answer)?;
        anyhow::ensure!(answer.starts_with(['y', 'Y']), "nothing was changed");
    }
    Ok(())
}

pub fn read_map(file: Option<&Path>) -> anyhow::Result<ColumnMap> {
    let Some(file) = file else {
        return Ok(ColumnMap::new());
    };
    let read = || anyhow::Ok(toml::from_str(&std::fs::read_to_string(file)?)?);
    read().with_context(|| format!("the map {} cannot be read", file.display()))
}

/// Writes how the columns were read, to be corrected and kept.
fn propose_map(file: &Path, report: &Value) -> anyhow::Result<String> {
    let mut columns: Vec<ColumnUse> = serde_json::from_value(report["columns"].clone())?;
    let mut seen = std::collections::BTreeSet::new();
    columns.retain(|used| seen.insert(used.column.clone()));
    let mut map = "# Column = field: item_id, description, price, gtin, department, tax, stock … Empty leaves it out.\n".to_owned();
    for ColumnUse {
        column,
        field,
        example,
    } in columns
    {
        map += &format!("{} = \"{field}\"  # {example}\n", Value::from(column));
    }
    std::fs::write(file, &map).with_context(|| format!("{} cannot be written", file.display()))?;
    Ok(format!(
        "\n\n{map}\nThis is now in {}. Correct it, then run the same command again.",
        file.display()
    ))
}

fn summary_text(summary: &ImportSummary) -> String {
    let ImportSummary {
        new,
        changed,
        unchanged,
        ..
    } = summary;
    let counts = (changed + unchanged > 0)
        .then(|| format!("\n{new} new, {changed} changed, {unchanged} unchanged."));
    let changes = summary
        .changes
        .iter()
        .map(|(field, count)| format!("\n  {field}: {count} changed"));
    let losses = summary
        .losses
        .iter()
        .map(|(field, count)| format!("\n  {field}: {count} REMOVED"));
    let notes = summary.notes.iter().map(|note| format!("\n{note}"));
    counts
        .into_iter()
        .chain(changes)
        .chain(losses)
        .chain(notes)
        .collect()
}

/// A file as it is imported: in settings, a logo that is named as a file beside them stands in its place.
pub fn content(file: &Path) -> anyhow::Result<Vec<u8>> {
    let bytes =
        std::fs::read(file).with_context(|| format!("{} cannot be read", file.display()))?;
    let Some(settings) = std::str::from_utf8(&bytes)
        .ok()
        .filter(|text| text.contains(LOGO))
    else {
        return Ok(bytes);
    };
    let named = settings.parse::<toml::Table>().ok().and_then(|table| {
        let logo = table.get(LOGO)?.as_str()?.to_owned();
        // Base64 has no such end.
        logo.to_ascii_lowercase().ends_with(".png").then_some(logo)
    });
    let Some(name) = named else {
        return Ok(bytes);
    };
    let path = file.with_file_name(&name);
    let logo = std::fs::read(&path)
        .with_context(|| format!("the logo {} cannot be read", path.display()))?;
    let logo = Picture::from_png(&logo)
        .with_context(|| format!("{} cannot be the logo", path.display()))?;
    // Line by line, so that what is wrong elsewhere keeps its line.
    let lines =
        settings
            .split_inclusive('\n')
            .map(|line| match line.trim_start().starts_with(LOGO) {
                true => line.replacen(&name, &logo.to_base64(), 1),
                false => line.to_owned(),
            });
    Ok(lines.collect::<String>().into_bytes())
}

/// The kind of a TOML file: only promotions name their schema. CSV files are told by their header.
pub fn kind_of(file: &Path) -> Option<String> {
    let name = file
        .file_name()?
        .to_str()
        .filter(|name| name.ends_with(".toml"))?;
    let is_promotions = |line: &str| {
        ["schema", "[[promotion]]"]
            .iter()
            .any(|start| line.trim_start().starts_with(start))
    };
    let text = std::fs::read_to_string(file).unwrap_or_default();
    Some(
        match name.starts_with("promotions") || text.lines().any(is_promotions) {
            true => "promotions".to_owned(),
            false => "settings".to_owned(),
        },
    )
}

/// What became of a file; `done` is what was done with its good rows.
pub fn describe(file: &Path, report: &Value, done: &str) -> String {
    let count = report["problem_count"].as_u64().unwrap_or(0);
    let kind = report["kind"].as_str().unwrap_or("records");
    // Promotions and settings take effect as a whole file.
    let what = match kind {
        "promotions" | "settings" if report["imported"] == 1 => format!("the {kind}"),
        _ => format!("{} {kind}", report["imported"]),
    };
    let mut text = match report["version"].as_u64() {
        Some(version @ 1..) => {
            format!(
                "{}: {what} {done} (book version {version}).",
                file.display()
            )
        }
        _ if report["imported"] == 0 => format!("{}: nothing {done}.", file.display()),
        _ => format!("{}: {what} {done}.", file.display()),
    };
    text += &summary_text(&summary_of(report));
    if let Some(ignored) = report["ignored_columns"].as_array()
        && !ignored.is_empty()
    {
        let names: Vec<&str> = ignored.iter().filter_map(Value::as_str).collect();
        text.push_str(&format!("\nColumns left out: {}.", names.join(", ")));
    }
    if let Some(letters) = report["missing_letters"]
        .as_str()
        .filter(|letters| !letters.is_empty())
    {
        text.push_str(&format!(
            "\nReceipts cannot show {letters}: install fonts with these letters on the lane's computer, such as \
             fonts-noto-core and fonts-noto-cjk, and start the lane again."
        ));
    }
    let warnings = report["warnings"].as_array().into_iter().flatten();
    for warning in warnings.filter_map(Value::as_str) {
        text.push_str(&format!("\nWarning: {warning}"));
    }
    let problems = report["problems"].as_array().cloned().unwrap_or_default();
    if count > 0 {
        let rows = report["rows_left_out"].as_u64().unwrap_or(count);
        let were = if rows == 1 { "row was" } else { "rows were" };
        text.push_str(&format!("\n{rows} {were} left out:"));
    }
    for problem in problems.iter().take(PROBLEMS_SHOWN) {
        text.push_str(&format!("\n  {}", problem_line(problem)));
    }
    if count as usize > PROBLEMS_SHOWN {
        text.push_str("\n  … (--json lists more)");
    }
    text
}

fn problem_line(problem: &Value) -> String {
    let mut line = format!("line {}", problem["row"]);
    if let Some(column) = problem["column"].as_str() {
        line.push_str(&format!(", {column}"));
    }
    if let Some(value) = problem["value"].as_str().filter(|value| !value.is_empty()) {
        line.push_str(&format!(" '{value}'"));
    }
    format!(
        "{line}: {}",
        problem["message"].as_str().unwrap_or_default()
    )
}

/// Progress on a terminal; silent elsewhere.
#[derive(Default)]
struct Meter {
    shown: bool,
}

impl Meter {
    fn show(&mut self, done: u64) {
        if std::io::stderr().is_terminal() {
            self.shown = true;
            eprint!("\r{done} records …");
            let _ = std::io::stderr().flush();
        }
    }

    fn clear(&self) {
        if self.shown {
            eprint!("\r                        \r");
        }
    }
}
