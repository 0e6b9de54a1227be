//! The interface to a database engine, and helpers for building and reading queries.

use itertools::Itertools;

use crate::value::{Columns, FromSqlRow, SqlValue, ToSqlValue};
use crate::{ReportScope, RowRange};

/// A failure of the database that holds the reports.
#[derive(Clone, Debug, thiserror::Error)]
#[error("the report database failed: {0}")]
pub struct ReportError(pub String);

pub(crate) type Result<T> = std::result::Result<T, ReportError>;

/// Marks an `INSERT` with `ON CONFLICT DO UPDATE` whose lists of parameters all have different keys. An engine can then
/// write them with one statement.
pub const DISTINCT_KEYS: &str = "/* distinct keys */";

/// An open transaction on SQLite or PostgreSQL. Parameters are written `$1`, `$2` and so on.
pub trait ReportDb {
    /// Runs a statement once for each list of parameters, and returns all rows. Blocks.
    fn run(&self, sql: &str, params: Vec<Vec<SqlValue>>) -> Result<Vec<Vec<SqlValue>>>;

    /// Returns whether the database has the table `report_sum`, which the totals of a region or the chain need.
    fn has_sums(&self) -> bool {
        false
    }
}

impl ToSqlValue for ReportScope {
    fn to_sql_value(&self) -> SqlValue {
        match self {
            ReportScope::Chain => "chain".to_sql_value(),
            ReportScope::Region(name) => format!("region:{name}").to_sql_value(),
            ReportScope::Store(store) => store.to_sql_value(),
        }
    }
}

pub(crate) fn query_each<T: FromSqlRow>(
    db: &dyn ReportDb,
    sql: &str,
    params: Vec<Vec<SqlValue>>,
) -> Result<Vec<T>> {
    if params.is_empty() {
        return Ok(Vec::new());
    }
    let rows = db.run(sql, params)?.into_iter();
    rows.map(|row| Columns::new(row).take()).collect()
}

/// Runs a statement that returns no rows once for each list of parameters.
pub(crate) fn execute_each(db: &dyn ReportDb, sql: &str, params: Vec<Vec<SqlValue>>) -> Result<()> {
    query_each::<bool>(db, sql, params).map(drop)
}

/// Inserts complete rows. `conflict` is an `ON CONFLICT` clause, in which the existing row is `t`, or empty.
pub(crate) fn insert(
    db: &dyn ReportDb,
    table: &str,
    conflict: &str,
    rows: Vec<Vec<SqlValue>>,
) -> Result<()> {
    let Some(first) = rows.first() else {
        return Ok(());
    };

    let places = (1..=first.len()).map(|at| format!("${at}")).join(", ");
    let sql = format!("INSERT INTO {table} AS t VALUES ({places}) {conflict}");
    db.run(&sql, rows).map(drop)
}

/// Like [`insert`], for rows whose keys are all different.
pub(crate) fn insert_distinct(
    db: &dyn ReportDb,
    table: &str,
    conflict: &str,
    rows: Vec<Vec<SqlValue>>,
) -> Result<()> {
    insert(db, table, &format!("{DISTINCT_KEYS} {conflict}"), rows)
}

/// Returns the `ON CONFLICT` clause that adds the columns `amounts` to the existing row `t`.
pub(crate) fn add_on_conflict(key: &str, amounts: &[&str]) -> String {
    let sums = amounts
        .iter()
        .map(|name| format!("{name} = t.{name} + excluded.{name}"))
        .join(", ");
    format!("ON CONFLICT ({key}) DO UPDATE SET {sums}")
}

/// Adds complete rows to a rollup. Their keys must be distinct, and sorted so that writers cannot deadlock.
pub fn add_rows(
    db: &dyn ReportDb,
    table: &str,
    key: &str,
    amounts: &[&str],
    rows: Vec<Vec<SqlValue>>,
) -> Result<()> {
    insert_distinct(db, table, &add_on_conflict(key, amounts), rows)
}

/// The parameters of a query under construction.
#[derive(Default)]
pub(crate) struct Bindings(pub Vec<SqlValue>);

impl Bindings {
    /// Adds a parameter and returns its placeholder.
    pub fn bind(&mut self, value: impl ToSqlValue) -> String {
        self.0.push(value.to_sql_value());
        format!("${}", self.0.len())
    }

    /// Adds parameters and returns the list of their placeholders.
    pub fn bind_all(&mut self, values: impl IntoIterator<Item = impl ToSqlValue>) -> String {
        values.into_iter().map(|value| self.bind(value)).join(", ")
    }

    /// Returns the condition that limits the table `t` to a scope.
    pub fn scope(&mut self, scope: &ReportScope) -> String {
        match scope {
            // Listing the stores lets the planner use keys that begin with the store.
            ReportScope::Chain => "t.store IN (SELECT store FROM store)".to_owned(),
            ReportScope::Region(name) => format!(
                "t.store IN (SELECT store FROM store WHERE region = {})",
                self.bind(name)
            ),
            ReportScope::Store(store) => format!("t.store = {}", self.bind(store)),
        }
    }

    /// Returns the table `t` that has a scope's totals, with the start of a `WHERE` clause.
    pub fn totals(&mut self, scope: &ReportScope) -> String {
        match scope {
            ReportScope::Store(_) => format!("report_total t WHERE {}", self.scope(scope)),
            _ => format!("report_sum t WHERE scope = {}", self.bind(scope)),
        }
    }

    pub fn range(&mut self, range: RowRange) -> String {
        let [limit, offset] =
            [range.limit, range.offset].map(|rows| self.bind(rows.min(RowRange::ALL.limit)));
        format!("LIMIT {limit} OFFSET {offset}")
    }

    pub fn query<T: FromSqlRow>(self, db: &dyn ReportDb, sql: &str) -> Result<Vec<T>> {
        query_each(db, sql, vec![self.0])
    }
}

/// Makes text from a journal or a request fit in an index, and come back from the database unchanged.
pub(crate) fn key_text(text: &str) -> String {
    const KEY_BYTES_MAX: usize = 400;
    text[..text.floor_char_boundary(KEY_BYTES_MAX)].replace(['\0', '\n'], " ")
}
