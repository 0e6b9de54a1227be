//! The embedded SQLite engine: one writer, and separate connections for reads.
//!
//! Invariant: a database found damaged at startup is quarantined, never overwritten.

use providers::SharedDisk;
use reports::sqlite::{query_each, translate};
use rusqlite::{Connection, params_from_iter};
use storage::{
    Database, DatabaseConnection, DatabaseKind, Durability, QuarantinedFile, ReadOnlyDatabase,
    open_database, skip_verification, transact,
};

use crate::migrations::MIGRATION_TABLE;
use crate::sql::{Params, SqlConnection, SqlRow, TxMode};
use crate::{HqConnections, Result};

/// The number of read connections, apart from the one for lookups.
const READERS: usize = HqConnections::READERS_MIN;
/// The number of prepared statements cached per connection.
const CACHED_STATEMENTS_MAX: usize = 256;

/// The database file. Head office's migrations have their own table, which PostgreSQL uses too.
pub(crate) const HQ_DATABASE: DatabaseKind = DatabaseKind {
    file: "hq.db",
    application_id: 0x4c4d_4851,
    migrations: &[],
    schema: MIGRATION_TABLE,
    durability: Durability::EachCommit,
    auto_checkpoint_pages: 4_000,
    has_page_checksums: false,
    cache_kib: 32 * 1024,
    verify: skip_verification,
};

pub(crate) fn open(disk: &SharedDisk) -> Result<(HqConnections, Option<QuarantinedFile>)> {
    let (database, writer, quarantined) = open_database(disk, &HQ_DATABASE, None)?;
    // This costs no extra writes. Without it, a table's first page keeps a copy of its rows when it splits.
    let zeroed = writer.pragma_update(None, "secure_delete", "FAST");
    zeroed.map_err(|error| database.classify_error("open", &error))?;
    let wrap = |connection: DatabaseConnection| -> Box<dyn SqlConnection> {
        connection.set_prepared_statement_cache_capacity(CACHED_STATEMENTS_MAX);
        Box::new(Sqlite::Live(database.clone(), connection))
    };
    let readers = (0..READERS).map(|_| database.connect_reader().map(wrap));
    let connections = HqConnections {
        lookups: vec![wrap(database.connect_reader()?)],
        readers: readers.collect::<Result<_, _>>()?,
        writers: vec![wrap(writer)],
        uploaders: Vec::new(),
    };
    Ok((connections, quarantined))
}

pub(crate) enum Sqlite {
    Live(Database, DatabaseConnection),
    /// A connection that reads one snapshot for as long as it is open.
    Offline(ReadOnlyDatabase),
}

impl Sqlite {
    fn run<T>(&self, run: impl FnOnce(&Connection) -> rusqlite::Result<T>) -> Result<T> {
        Ok(match self {
            Sqlite::Live(database, connection) => {
                run(connection).map_err(|error| database.classify_error("use", &error))?
            }
            Sqlite::Offline(database) => {
                run(database.connection()).map_err(|error| database.classify_error(&error))?
            }
        })
    }

    /// Checks every page of the database file.
    pub fn check_integrity(&self) -> Result<()> {
        Ok(match self {
            Sqlite::Live(database, _) => database.check_pages(),
            Sqlite::Offline(database) => database.check_integrity(),
        }?)
    }

    fn run_cached(&self, sql: &str) -> Result<()> {
        self.run(|connection| connection.prepare_cached(sql)?.execute([]).map(drop))
    }
}

impl SqlConnection for Sqlite {
    fn transact(&self, mode: TxMode, body: &mut dyn FnMut() -> Result<()>) -> Result<()> {
        match (self, mode) {
            (Sqlite::Live(_, connection), TxMode::Write) => transact(connection, body),
            (Sqlite::Live(_, connection), TxMode::Read) => {
                self.run_cached("BEGIN")?;
                let outcome = body();
                if !connection.is_autocommit() {
                    self.run_cached("ROLLBACK")?;
                }
                outcome
            }
            (Sqlite::Offline(_), _) => body(),
        }
    }

    fn empty_log(&self) -> Result<()> {
        match self {
            Sqlite::Live(database, connection) => Ok(database.empty_log(connection)?),
            Sqlite::Offline(_) => Ok(()),
        }
    }

    fn execute_script(&self, sql: &str) -> Result<()> {
        self.run(|connection| connection.execute_batch(&translate(sql)))
    }

    fn execute_each(&self, sql: &str, params: &[Params]) -> Result<u64> {
        self.run(|connection| {
            let mut statement = connection.prepare_cached(&translate(sql))?;
            let execute = |params| Ok(statement.execute(params_from_iter(params))? as u64);
            params.iter().map(execute).sum()
        })
    }

    fn query_each(&self, sql: &str, params: &[Params]) -> Result<Vec<SqlRow>> {
        self.run(|connection| query_each(connection, sql, params))
    }

    fn insert_rows(&self, table: &str, columns: &[&str], rows: &[Params]) -> Result<()> {
        let names = columns.join(", ");
        let values = vec!["?"; columns.len()].join(", ");
        let insert = format!("INSERT INTO {table} ({names}) VALUES ({values})");
        self.execute_each(&insert, rows).map(drop)
    }
}
