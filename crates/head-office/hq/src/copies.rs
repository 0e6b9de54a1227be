//! Copies one database into another, on either engine. Moves, backups and restores all use this.
//!
//! A copy commits in small steps. When it is resumed, it keeps the rows that still equal the source and
//! replaces the others, so the result is exact even if the source has changed in between.
//!
//! Invariants: a finished copy equals one snapshot of its source, only an empty database or an unfinished
//! copy is overwritten, and head office runs on neither an unfinished copy nor a database that has moved.

use std::path::Path;

use providers::SharedDisk;
use storage::ReadOnlyDatabase;

use crate::migrations::check_version;
use crate::sql::{SqlConnection, SqlValue, Tx, TxMode, params};
use crate::sqlite::{self, HQ_DATABASE, Sqlite};
use crate::workers::write_alone;
use crate::{HqError, MIGRATIONS, Result, SchemaTable, bail, migrate, schema_tables};

/// The approximate size of one step.
const STEP_BYTES: usize = 4 << 20;
/// The maximum number of rows in one step.
const STEP_ROWS_MAX: usize = 1_024;

const INCOMPLETE: &str = "incomplete";
const MOVED: &str = "moved";

/// Opens the SQLite database in a data directory for writing, and creates it if necessary.
pub fn open_sqlite(disk: &SharedDisk) -> Result<Box<dyn SqlConnection>> {
    let (mut connections, _) = sqlite::open(disk)?;
    connections.writers.pop().ok_or(HqError::Closed)
}

/// Opens a snapshot of the SQLite database in a data directory, which may be in use.
pub fn open_sqlite_snapshot(dir: &Path) -> Result<Box<dyn SqlConnection>> {
    let database = ReadOnlyDatabase::open(dir, &HQ_DATABASE)?;
    Ok(Box::new(Sqlite::Offline(database)))
}

/// Fails if the database is an unfinished copy or has moved.
pub(crate) fn check_in_service(connection: &dyn SqlConnection) -> Result<()> {
    connection.transact(TxMode::Read, &mut || {
        check_state(&Tx::new(connection), false)
    })
}

fn state(tx: &Tx<'_>) -> Result<Option<String>> {
    tx.fetch_opt("SELECT state FROM copy_state", params![])
}

fn check_state(tx: &Tx<'_>, may_have_moved: bool) -> Result<()> {
    match state(tx)?.as_deref() {
        None => Ok(()),
        Some(MOVED) if may_have_moved => Ok(()),
        Some(MOVED) => bail!(
            Conflict,
            "this head office has moved to PostgreSQL: pass --database with its URL, or give --hq head office's own URL"
        ),
        Some(_) => bail!(
            Conflict,
            "this database is an unfinished copy: repeat the `lanemesh hq move`, `backup` or \
             `restore` command that was interrupted"
        ),
    }
}

fn set_state(tx: &Tx<'_>, state: &str, attempt: u64) -> Result<()> {
    let upsert = "INSERT INTO copy_state (state, attempt) VALUES ($1, $2)
                  ON CONFLICT (state) DO UPDATE SET attempt = excluded.attempt";
    tx.run(upsert, params![state, attempt])
}

/// One attempt at copying a database.
pub struct DatabaseCopy<'a> {
    pub source: &'a dyn SqlConnection,
    pub target: &'a dyn SqlConnection,
    /// A random number. If two attempts run at once, it fences the earlier one.
    pub attempt: u64,
    /// Whether the target replaces the source, which then refuses to serve.
    pub is_move: bool,
}

impl DatabaseCopy<'_> {
    /// Makes the target equal to a snapshot of the source, and returns the number of rows. The target cannot
    /// be used until [`DatabaseCopy::finish`] is called.
    pub fn copy_rows(&self) -> Result<u64> {
        let mut tables = schema_tables();
        tables.retain(|table| table.name != "copy_state");

        let mut rows = 0;
        self.source.transact(TxMode::Read, &mut || {
            let source = Tx::new(self.source);
            let version = check_version(&source)?;
            if version == 0 {
                bail!(
                    Conflict,
                    "the source is empty, so nothing was copied: choose another"
                );
            }
            if version < MIGRATIONS.len() {
                bail!(
                    Conflict,
                    "the source has an older schema, so nothing was copied: run head office on \
                     it once to migrate it"
                );
            }

            check_state(&source, self.is_move)?;
            self.claim_target(&tables)?;
            for table in &tables {
                rows += self.copy_table(table)?;
            }
            Ok(())
        })?;
        Ok(rows)
    }

    /// Puts the target in service. After a move, it first takes the source out of service.
    pub fn finish(self) -> Result<()> {
        if self.is_move {
            write_alone(self.source, &mut |tx| set_state(tx, MOVED, self.attempt))?;
        }
        self.step(&mut |tx| tx.run("DELETE FROM copy_state", params![]))
    }

    /// Puts a restored backup in service.
    pub fn finish_restore(self, now_ms: u64) -> Result<()> {
        self.step(&mut |tx| {
            crate::customers::resume_after_restore(tx, now_ms)?;
            crate::publishing::resume_after_restore(tx)?;
            tx.run("DELETE FROM copy_state", params![])
        })
    }

    fn claim_target(&self, tables: &[SchemaTable]) -> Result<()> {
        migrate(self.target)?;
        write_alone(self.target, &mut |tx| {
            if state(tx)?.as_deref() != Some(INCOMPLETE) {
                for table in tables {
                    if !read_rows(self.target, table, &[], 1)?.is_empty() {
                        bail!(
                            Conflict,
                            "the destination already holds a head office, so nothing was \
                             changed: choose a new directory or an empty database"
                        );
                    }
                }
                tx.execute("DELETE FROM copy_state", params![])?;
            }
            set_state(tx, INCOMPLETE, self.attempt)
        })
    }

    /// Runs one transaction on the target, unless a later attempt has taken over.
    fn step(&self, body: &mut dyn FnMut(&Tx<'_>) -> Result<()>) -> Result<()> {
        write_alone(self.target, &mut |tx| {
            let lock = "SELECT state FROM copy_state WHERE attempt = $1 FOR UPDATE";
            if !tx.exists(lock, params![self.attempt])? {
                bail!(
                    Conflict,
                    "another command has taken over this copy: let it finish"
                );
            }
            body(tx)
        })
    }

    fn copy_table(&self, table: &SchemaTable) -> Result<u64> {
        let mut after = Vec::new();
        let mut limit = 1;
        let mut count = 0;
        loop {
            let rows = read_rows(self.source, table, &after, limit)?;
            self.step(&mut |_| {
                let found = read_rows(self.target, table, &after, limit)?;
                if found == rows {
                    return Ok(());
                }
                if !found.is_empty() {
                    let delete = format!("DELETE FROM {} {}", table.name, filter(table, &after));
                    self.target
                        .execute_each(&delete, std::slice::from_ref(&after))?;
                }
                self.target.insert_rows(table.name, &table.columns, &rows)
            })?;

            debug_assert!(rows.len() <= limit, "a step is bounded");
            count += rows.len() as u64;
            let Some(last) = rows.get(limit - 1) else {
                return Ok(count);
            };

            let position = |key| table.columns.iter().position(|column| column == key);
            let key = table.primary_key.iter().filter_map(position);
            after = key.map(|index| last[index].clone()).collect();

            // Size the next step by the largest row so far, and let it grow gradually.
            let largest = rows.iter().map(|row| row.iter().map(size).sum()).max();
            limit = (STEP_BYTES / largest.unwrap_or(1)).clamp(1, STEP_ROWS_MAX.min(limit * 4));
        }
    }
}

fn size(value: &SqlValue) -> usize {
    8 + match value {
        SqlValue::Null | SqlValue::Integer(_) => 0,
        SqlValue::Text(text) => text.len(),
        SqlValue::Bytes(bytes) => bytes.len(),
    }
}

/// Returns the clause that selects the rows after a primary key, or all rows if `after` is empty.
fn filter(table: &SchemaTable, after: &[SqlValue]) -> String {
    if after.is_empty() {
        return String::new();
    }
    let values = Vec::from_iter((1..=after.len()).map(|number| format!("${number}")));
    format!(
        "WHERE ({}) > ({})",
        table.primary_key.join(", "),
        values.join(", ")
    )
}

fn read_rows(
    connection: &dyn SqlConnection,
    table: &SchemaTable,
    after: &[SqlValue],
    limit: usize,
) -> Result<Vec<Vec<SqlValue>>> {
    let columns = table.columns.join(", ");
    let key = table.primary_key.join(", ");
    let name = table.name;
    let filter = filter(table, after);
    let last = after.len() + 1;
    let select = format!("SELECT {columns} FROM {name} {filter} ORDER BY {key} LIMIT ${last}");
    connection.query_each(&select, &[[after, &params![limit]].concat()])
}
