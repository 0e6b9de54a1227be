//! `lanemesh import`: imports a file into a running store.

use std::io::IsTerminal;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use catalog::{ColumnMap, ColumnMapping, ImportReport, ImportSummary};
use clap::Args;
use devices::Bitmap;
use itertools::Itertools;
use serde_json::json;

use crate::report::Report;

/// The maximum number of problems in the text output. `--json` lists all of them.
const PROBLEMS_SHOWN_MAX: usize = 20;
/// The number of changed records at which an interactive user is asked to confirm.
pub const CONFIRM_THRESHOLD: u64 = 100;
/// The setting whose value may be a file name.
const LOGO_SETTING: &str = "receipt_logo";

#[derive(Args)]
pub struct ImportArgs {
    /// The data directory of a running lane.
    dir: PathBuf,
    /// The file to import: CSV, gzipped CSV or .xlsx with a header row, or a promotions or settings file in TOML.
    file: PathBuf,
    /// What the file holds: items, prices, count, departments, taxes, employees, customers, recalls, gift-cards,
    /// card-results, promotions or settings [default: inferred from the content].
    #[arg(long)]
    kind: Option<String>,
    /// Which of the file's locations is this store, or `all` to add up their quantities.
    #[arg(long, value_name = "NAME")]
    location: Option<String>,
    /// Show what would change, without changing anything.
    #[arg(long)]
    dry_run: bool,
    /// When the import takes effect, such as 2026-11-27T06:00 in the store's time zone [default:
    /// immediately].
    #[arg(long, value_name = "TIME")]
    starts_at: Option<String>,
    /// A TOML file that maps columns to fields. If the file does not exist, a suggested mapping is written to
    /// it and nothing is imported.
    #[arg(long, value_name = "FILE")]
    map: Option<PathBuf>,
    /// Do not ask for confirmation of likely mistakes, of changes to many records, or of cleared fields.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    auth: super::access::AuthArgs,
}

pub fn run(args: &ImportArgs) -> Result<Report> {
    let bytes = read_import_file(&args.file)?;
    let kind = args.kind.clone().or_else(|| infer_toml_kind(&args.file));
    let to_propose = args.map.as_deref().filter(|file| !file.exists());
    let map = serde_json::to_string(&read_column_map(
        args.map.as_deref().filter(|file| file.exists()),
    )?)?;
    let runtime = super::runtime()?;
    let client = runtime.block_on(args.auth.authorized_client(&args.dir))?;
    let is_interactive = super::is_interactive();
    let send = |dry_run: bool| {
        let mut options = vec![
            ("map", map.as_str()),
            (
                "confirm",
                if args.yes || is_interactive {
                    "true"
                } else {
                    "false"
                },
            ),
            ("dry_run", if dry_run { "true" } else { "false" }),
        ];
        options.extend(kind.as_deref().map(|kind| ("kind", kind)));
        options.extend(args.location.as_deref().map(|name| ("location", name)));
        options.extend(args.starts_at.as_deref().map(|time| ("starts_at", time)));

        // Progress is shown only on a terminal.
        let mut is_shown = false;
        let mut show_progress = |done: u64| {
            if std::io::stderr().is_terminal() {
                is_shown = true;
                eprint!("\r{done} records …");
            }
        };
        let report = runtime.block_on(client.import_with_options(
            &options,
            bytes.clone(),
            &mut show_progress,
        ));
        if is_shown {
            eprint!("\r                        \r");
        }
        anyhow::Ok(serde_json::from_value::<ImportReport>(report?)?)
    };
    let dry_run = args.dry_run || to_propose.is_some();
    if !dry_run && !args.yes && is_interactive {
        confirm_large_import(&args.file, &send(true)?)?;
    }
    let report = send(dry_run)?;
    let outcome = match &args.starts_at {
        _ if dry_run => "would take effect".to_owned(),
        Some(time) => format!("will take effect at {time}"),
        None if report.scheduled > 0 => "imported".to_owned(),
        None => "took effect".to_owned(),
    };
    let mut text = describe_import(&args.file, &report, &outcome);
    if let Some(file) = to_propose {
        text += &propose_map(file, &report)?;
    }
    Ok(Report::from_rows(
        report.problem_count == 0,
        text,
        json!(report),
    ))
}

/// Asks the user to confirm if the import has likely mistakes, or would change many records or clear any field.
fn confirm_large_import(file: &Path, preview: &ImportReport) -> Result<()> {
    let summary = &preview.summary;
    if !preview.warnings.is_empty()
        || summary.changed >= CONFIRM_THRESHOLD
        || !summary.cleared.is_empty()
    {
        let summary = describe_import(file, preview, "would take effect");
        anyhow::ensure!(
            super::is_confirmed(&summary, "Go ahead?")?,
            "nothing was changed"
        );
    }
    Ok(())
}

pub fn read_column_map(file: Option<&Path>) -> Result<ColumnMap> {
    let Some(file) = file else {
        return Ok(ColumnMap::new());
    };
    let read = || anyhow::Ok(toml::from_str(&std::fs::read_to_string(file)?)?);
    read().with_context(|| format!("cannot read the map {}", file.display()))
}

/// Writes the detected column mapping to a file that the user can correct and reuse.
fn propose_map(file: &Path, report: &ImportReport) -> Result<String> {
    let mut map =
        "# Column = field: item_id, description, price, gtin, department, tax, stock … An empty \
     field ignores the column.\n"
            .to_owned();
    for ColumnMapping {
        column,
        field,
        example,
    } in report.columns.iter().unique_by(|used| &used.column)
    {
        map += &format!("{} = \"{field}\"  # {example}\n", json!(column));
    }
    std::fs::write(file, &map).with_context(|| format!("cannot write {}", file.display()))?;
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
    let mut text = String::new();
    if changed + unchanged > 0 {
        text += &format!("\n{new} new, {changed} changed, {unchanged} unchanged.");
    }
    for (field, count) in &summary.changes {
        text += &format!("\n  {field}: {count} changed");
    }
    for (field, count) in &summary.cleared {
        text += &format!("\n  {field}: {count} REMOVED");
    }
    for note in &summary.notes {
        text += &format!("\n{note}");
    }
    text
}

/// Reads a file for import. If a settings file refers to a logo file next to it, the logo's contents are
/// inlined.
pub fn read_import_file(file: &Path) -> Result<Vec<u8>> {
    let bytes = super::promotions::read(file)?;
    if let Ok(settings) = str::from_utf8(&bytes)
        && settings.contains(LOGO_SETTING)
        && let Ok(table) = settings.parse::<toml::Table>()
        && let Some(toml::Value::String(name)) = table.get(LOGO_SETTING)
        // Base64 data can never end in ".png".
        && name.to_ascii_lowercase().ends_with(".png")
    {
        let path = file.with_file_name(name);
        let logo = std::fs::read(&path)
            .with_context(|| format!("cannot read the logo {}", path.display()))?;
        let logo = Bitmap::from_png(&logo)
            .with_context(|| format!("cannot use {} as the logo", path.display()))?;
        // Replace the value without moving any lines, so that errors elsewhere in the file keep their line
        // numbers.
        let lines = settings.split_inclusive('\n').map(|line| {
            if line.trim_start().starts_with(LOGO_SETTING) {
                line.replacen(name, &logo.to_base64(), 1)
            } else {
                line.to_owned()
            }
        });
        return Ok(String::from_iter(lines).into_bytes());
    }
    Ok(bytes)
}

/// Infers the kind of a TOML file: only promotion files have a `schema` key. Returns `None` for CSV files,
/// whose kind is inferred from their header.
pub fn infer_toml_kind(file: &Path) -> Option<String> {
    let name = file
        .file_name()?
        .to_str()
        .filter(|name| name.ends_with(".toml"))?;
    let is_promotions = |line: &str| {
        ["schema", "[[promotion]]"]
            .iter()
            .any(|start| line.trim_start().starts_with(start))
    };
    // The import itself reports a file that cannot be read.
    let text = std::fs::read_to_string(file).unwrap_or_default();
    Some(
        if name.starts_with("promotions") || text.lines().any(is_promotions) {
            "promotions".to_owned()
        } else {
            "settings".to_owned()
        },
    )
}

/// Describes the result of importing a file. `outcome` is a phrase such as "took effect" that says what
/// happened to the valid rows.
pub fn describe_import(file: &Path, report: &ImportReport, outcome: &str) -> String {
    // Promotions and settings take effect as a whole file.
    let subject = match (report.imported, report.kind.as_str()) {
        (0, _) => "nothing".to_owned(),
        (_, kind @ ("promotions" | "settings")) => format!("the {kind}"),
        (count, kind) => format!("{count} {kind}"),
    };
    let mut text = format!("{}: {subject} {outcome}", file.display());
    if report.version > 0 {
        text += &format!(" (book version {})", report.version);
    }
    text += &format!(".{}", summary_text(&report.summary));

    if !report.ignored_columns.is_empty() {
        text += &format!("\nIgnored columns: {}.", report.ignored_columns.join(", "));
    }
    if !report.missing_characters.is_empty() {
        text += &format!(
            "\nReceipts cannot show {}: install fonts with these characters on the lane's \
             computer, such as fonts-noto-core and fonts-noto-cjk, and restart the lane.",
            report.missing_characters
        );
    }
    for warning in &report.warnings {
        text += &format!("\nWarning: {warning}");
    }

    match report.rows_skipped {
        0 if report.problems.is_empty() => {}
        0 => text += "\nThese cells were left out:",
        1 => text += "\n1 row was skipped:",
        rows => text += &format!("\n{rows} rows were skipped:"),
    }
    for problem in report.problems.iter().take(PROBLEMS_SHOWN_MAX) {
        text += &format!("\n  {problem}");
    }
    if report.problems.len() > PROBLEMS_SHOWN_MAX {
        text += "\n  … (--json lists more)";
    }
    text
}
