//! Runs SQL that is written for PostgreSQL on SQLite.

use rusqlite::types::{Assign, ValueRef};
use rusqlite::{Connection, ToSql, params_from_iter};

use crate::value::SqlValue;

/// Translates from PostgreSQL's dialect. Row locks are dropped, because there is only one writer.
pub fn translate(sql: &str) -> String {
    sql.replace('$', "?")
        .replace("BYTEA", "BLOB")
        .replace("FOR UPDATE", "")
        .replace("/* WITHOUT ROWID */", "WITHOUT ROWID")
}

/// Runs a statement once for each list of parameters, and returns all rows.
pub fn query_each(
    connection: &Connection,
    sql: &str,
    params: &[Vec<SqlValue>],
) -> rusqlite::Result<Vec<Vec<SqlValue>>> {
    let mut statement = connection.prepare_cached(&translate(sql))?;
    let columns = statement.column_count();
    let mut found = Vec::new();
    for params in params {
        let mut rows = statement.query(params_from_iter(params))?;
        while let Some(row) = rows.next()? {
            let values = (0..columns).map(|column| read_value(row, column));
            found.push(values.collect::<Result<_, _>>()?);
        }
    }
    Ok(found)
}

fn read_value(row: &rusqlite::Row<'_>, column: usize) -> rusqlite::Result<SqlValue> {
    Ok(match row.get_ref(column)? {
        ValueRef::Null => SqlValue::Null,
        ValueRef::Integer(_) | ValueRef::Real(_) => SqlValue::Integer(row.get(column)?),
        ValueRef::Text(_) => SqlValue::Text(row.get(column)?),
        ValueRef::Blob(bytes) => SqlValue::Bytes(bytes.to_vec()),
    })
}

impl ToSql for SqlValue {
    fn to_sql(&self, to: Assign) -> rusqlite::Result<()> {
        match self {
            SqlValue::Null => rusqlite::types::Null.to_sql(to),
            SqlValue::Integer(number) => number.to_sql(to),
            SqlValue::Text(text) => text.to_sql(to),
            SqlValue::Bytes(bytes) => bytes.to_sql(to),
        }
    }
}
