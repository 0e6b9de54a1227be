//! `lanemesh hq move`, `backup`, `restore` and `citus`. These commands use the database directly.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use clap::Args;
use hq::sql::SqlConnection;
use hq::{DatabaseCopy, open_sqlite, open_sqlite_snapshot};
use hq_postgres::{PostgresAddress, PostgresConnection};
use serde_json::json;

use crate::report::Report;

/// The location of head office's database.
#[derive(Args)]
#[group(required = true, multiple = false)]
pub struct HqDatabaseArgs {
    /// The data directory of a head office that uses SQLite.
    #[arg(long)]
    dir: Option<PathBuf>,
    /// The URL of a PostgreSQL database. The password can be in PGPASSWORD.
    #[arg(long, value_name = "URL")]
    database: Option<String>,
}

#[derive(Args)]
pub struct HqMoveArgs {
    /// The data directory of a head office that uses SQLite and is stopped.
    #[arg(long)]
    dir: PathBuf,
    /// The URL of an empty PostgreSQL database. The password can be in PGPASSWORD.
    #[arg(long, value_name = "URL")]
    database: String,
}

#[derive(Args)]
pub struct HqBackupArgs {
    /// The directory of the backup.
    backup: PathBuf,
    #[command(flatten)]
    office: HqDatabaseArgs,
}

type Connection = Box<dyn SqlConnection>;

impl HqDatabaseArgs {
    fn open(&self, open_dir: fn(&Path) -> Result<Connection>) -> Result<Connection> {
        match (&self.dir, &self.database) {
            (Some(dir), _) => open_dir(dir),
            (None, Some(url)) => connect(url),
            (None, None) => anyhow::bail!("pass --dir or --database"),
        }
    }
}

fn connect(url: &str) -> Result<Connection> {
    let address = PostgresAddress::parse(url)?;
    Ok(Box::new(PostgresConnection::open(&address)?))
}

fn snapshot(dir: &Path) -> Result<Connection> {
    open_sqlite_snapshot(dir).with_context(|| {
        let dir = dir.display();
        format!("{dir} holds no readable head office database, so nothing was copied")
    })
}

/// Opens a directory for writing. Fails if head office is running in it.
fn lock(dir: &Path) -> Result<Connection> {
    let disk =
        crate::production::lock_dir(dir).map_err(|error| anyhow::anyhow!("cannot {error}"))?;
    Ok(open_sqlite(&disk)?)
}

/// Copies all rows and calls `finish`. Returns the number of rows and the result of `finish`.
fn copy(
    source: Connection,
    target: Connection,
    is_move: bool,
    finish: impl FnOnce(DatabaseCopy<'_>) -> Result<(), hq::HqError>,
) -> Result<u64> {
    let attempt =
        getrandom::u32().map_err(|error| anyhow::anyhow!("no random numbers: {error}"))?;
    let copy = DatabaseCopy {
        source: source.as_ref(),
        target: target.as_ref(),
        attempt: attempt.into(),
        is_move,
    };
    let rows = copy.copy_rows()?;
    finish(copy)?;
    Ok(rows)
}

fn report(rows: u64, text: String) -> Report {
    Report::ok(text, json!({ "rows": rows }))
}

pub fn move_to_postgres(args: &HqMoveArgs) -> Result<Report> {
    // Opening the directory for writing would create a database if the path is mistyped.
    drop(snapshot(&args.dir)?);
    let rows = copy(lock(&args.dir)?, connect(&args.database)?, true, |copy| {
        copy.finish()
    })?;
    let text = format!("Moved {rows} rows. From now on, start head office with --database.");
    Ok(report(rows, text))
}

pub fn backup(args: &HqBackupArgs) -> Result<Report> {
    let rows = copy(
        args.office.open(snapshot)?,
        lock(&args.backup)?,
        false,
        |copy| copy.finish(),
    )?;
    let text = format!(
        "Backed up {rows} rows to {}. The backup contains private keys, so keep it secret.",
        args.backup.display()
    );
    Ok(report(rows, text))
}

pub fn restore(args: &HqBackupArgs) -> Result<Report> {
    let source = snapshot(&args.backup)?;
    let target = args.office.open(lock)?;
    let now_ms = || u64::try_from(jiff::Timestamp::now().as_millisecond()).unwrap_or(0);
    let rows = copy(source, target, false, |copy| copy.finish_restore(now_ms()))?;
    let text = format!(
        "Restored {rows} rows. When head office starts, the stores send the entries that it lacks. \
         Repeat any revocations, publications and withdrawals that were made after the backup."
    );
    Ok(report(rows, text))
}

pub fn citus() -> Report {
    let sql = hq::citus_statements();
    Report::success(&sql, json!({ "sql": sql }))
}
