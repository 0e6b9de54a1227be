//! The SQL interface that both database engines implement.
//!
//! One SQL text serves SQLite and PostgreSQL. Parameters are written `$1`, `$2` and so on, and the only column
//! types are `BIGINT`, `TEXT` and `BYTEA`. All calls block, so they run on the database workers.

use std::cell::Cell;

use ledger::{EntryHash, LaneId, StoreId};
use model::BusinessDay;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::HqError;

/// Builds the parameters of a statement. The arguments are borrowed.
#[macro_export]
macro_rules! params {
    ($($value:expr),* $(,)?) => {
        ::std::vec::Vec::<$crate::sql::SqlValue>::from([
            $($crate::sql::ToSqlValue::to_sql_value(&$value)),*
        ])
    };
}
pub use params;

/// A parameter, or a column of a result.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SqlValue {
    Null,
    Integer(i64),
    Text(String),
    Bytes(Vec<u8>),
}

/// Whether a transaction may change the database.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TxMode {
    /// Reads one consistent snapshot.
    Read,
    /// Reads committed data and may lock rows. The commit is durable.
    Write,
}

/// One connection to a database engine. It is used by one worker at a time.
///
/// Implementations report a deadlock as [`HqError::Contended`], a lost connection as
/// [`HqError::Unavailable`], and other failures as [`HqError::Database`] or [`HqError::Storage`].
pub trait SqlConnection: Send {
    /// Runs `body` once in a transaction. Commits if it succeeds, and otherwise rolls back and returns its
    /// error.
    fn transact(
        &self,
        mode: TxMode,
        body: &mut dyn FnMut() -> Result<(), HqError>,
    ) -> Result<(), HqError>;

    /// Runs statements that are separated by semicolons and have no parameters.
    fn execute_script(&self, sql: &str) -> Result<(), HqError>;

    /// Runs a statement once for each list of parameters, in order and in one round trip. Returns the total
    /// number of rows changed.
    fn execute_each(&self, sql: &str, params: &[Vec<SqlValue>]) -> Result<u64, HqError>;

    /// Runs a query once for each list of parameters, in order and in one round trip. Returns all rows.
    fn query_each(&self, sql: &str, params: &[Vec<SqlValue>]) -> Result<Vec<SqlRow>, HqError>;

    /// Removes overwritten data from the engine's log, if the engine allows that. No transaction may be open.
    fn empty_log(&self) -> Result<(), HqError> {
        Ok(())
    }

    /// Inserts rows in bulk. Fails if a key already exists.
    fn insert_rows(
        &self,
        table: &str,
        columns: &[&str],
        rows: &[Vec<SqlValue>],
    ) -> Result<(), HqError>;
}

/// An open transaction.
pub struct Tx<'a> {
    connection: &'a dyn SqlConnection,
    needs_rollback: Cell<bool>,
}

impl<'a> Tx<'a> {
    /// Wraps a connection on which a transaction is open.
    pub fn new(connection: &'a dyn SqlConnection) -> Tx<'a> {
        Tx {
            connection,
            needs_rollback: Cell::new(false),
        }
    }

    /// Returns the connection, for statements that are built at run time.
    pub fn connection(&self) -> &'a dyn SqlConnection {
        self.needs_rollback.set(true);
        self.connection
    }

    /// Returns whether any statement has written or failed.
    pub(crate) fn needs_rollback(&self) -> bool {
        self.needs_rollback.get()
    }

    /// Runs a statement and returns the number of rows changed.
    pub fn execute(&self, sql: &'static str, params: Vec<SqlValue>) -> Result<u64, HqError> {
        self.connection().execute_each(sql, &[params])
    }

    /// Runs a statement once for each list of parameters, in one round trip.
    pub fn execute_each(
        &self,
        sql: &'static str,
        params: Vec<Vec<SqlValue>>,
    ) -> Result<u64, HqError> {
        if params.is_empty() {
            return Ok(0);
        }
        self.connection().execute_each(sql, &params)
    }

    pub fn query<T>(
        &self,
        sql: &'static str,
        params: Vec<SqlValue>,
        map: impl FnMut(&SqlRow) -> Result<T, HqError>,
    ) -> Result<Vec<T>, HqError> {
        self.query_each(sql, vec![params], map)
    }

    /// Runs a query once for each list of parameters, in one round trip, and returns all rows.
    pub fn query_each<T>(
        &self,
        sql: &'static str,
        params: Vec<Vec<SqlValue>>,
        map: impl FnMut(&SqlRow) -> Result<T, HqError>,
    ) -> Result<Vec<T>, HqError> {
        self.rows(sql, &params)?.iter().map(map).collect()
    }

    /// Returns the first row, if there is one.
    pub fn query_opt<T>(
        &self,
        sql: &'static str,
        params: Vec<SqlValue>,
        map: impl FnOnce(&SqlRow) -> Result<T, HqError>,
    ) -> Result<Option<T>, HqError> {
        self.rows(sql, &[params])?.first().map(map).transpose()
    }

    /// Returns the first row. Fails if there is none.
    pub fn query_one<T>(
        &self,
        sql: &'static str,
        params: Vec<SqlValue>,
        map: impl FnOnce(&SqlRow) -> Result<T, HqError>,
    ) -> Result<T, HqError> {
        self.query_opt(sql, params, map)?
            .ok_or_else(|| HqError::Database(format!("no row was found by {sql}")))
    }

    fn rows(&self, sql: &str, params: &[Vec<SqlValue>]) -> Result<Vec<SqlRow>, HqError> {
        if params.is_empty() {
            return Ok(Vec::new());
        }
        let rows = self.connection.query_each(sql, params);
        if rows.is_err() || !sql.trim_start().starts_with("SELECT") {
            self.needs_rollback.set(true);
        }
        rows
    }

    /// Inserts rows in bulk. Fails if a key already exists.
    pub fn insert_rows(
        &self,
        table: &'static str,
        columns: &[&'static str],
        rows: Vec<Vec<SqlValue>>,
    ) -> Result<(), HqError> {
        if rows.is_empty() {
            return Ok(());
        }
        self.connection().insert_rows(table, columns, &rows)
    }

    /// Locks a store's row until the transaction ends. Fails with [`HqError::UnknownStore`] if the store has
    /// never enrolled.
    pub fn lock_store(&self, store: StoreId) -> Result<(), HqError> {
        let lock = "SELECT enrolled_ms FROM store WHERE store = $1 FOR UPDATE";
        self.query_opt(lock, params![store], |_| Ok(()))?
            .ok_or(HqError::UnknownStore(store))
    }
}

/// A row of a query's result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SqlRow(pub Vec<SqlValue>);

impl SqlRow {
    /// Returns a column. Columns are numbered from 0.
    pub fn get<T: FromSqlValue>(&self, column: usize) -> Result<T, HqError> {
        let value = self.0.get(column).and_then(T::from_sql_value);
        value.ok_or_else(|| {
            let expected = std::any::type_name::<T>();
            HqError::Database(format!("column {column} does not hold a valid {expected}"))
        })
    }
}

/// A type that can be a parameter.
pub trait ToSqlValue {
    fn to_sql_value(&self) -> SqlValue;
}

/// A type that can be read from a column.
pub trait FromSqlValue: Sized {
    /// Returns `None` if the value has another type or is out of range.
    fn from_sql_value(value: &SqlValue) -> Option<Self>;
}

/// Stores any serializable value as CBOR in a `BYTEA` column.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cbor<T>(pub T);

impl<T: Serialize> ToSqlValue for Cbor<T> {
    fn to_sql_value(&self) -> SqlValue {
        let bytes = cbor4ii::serde::to_vec(Vec::new(), &self.0);
        SqlValue::Bytes(bytes.expect("stored types always encode"))
    }
}

impl<T: DeserializeOwned> FromSqlValue for Cbor<T> {
    fn from_sql_value(value: &SqlValue) -> Option<Self> {
        cbor4ii::serde::from_slice(value.as_bytes()?).ok().map(Cbor)
    }
}

impl SqlValue {
    fn as_bytes(&self) -> Option<&[u8]> {
        match self {
            SqlValue::Bytes(bytes) => Some(bytes),
            _ => None,
        }
    }
}

impl ToSqlValue for SqlValue {
    fn to_sql_value(&self) -> SqlValue {
        self.clone()
    }
}

impl<T: ToSqlValue + ?Sized> ToSqlValue for &T {
    fn to_sql_value(&self) -> SqlValue {
        T::to_sql_value(self)
    }
}

impl<T: ToSqlValue> ToSqlValue for Option<T> {
    fn to_sql_value(&self) -> SqlValue {
        self.as_ref().map_or(SqlValue::Null, T::to_sql_value)
    }
}

impl<T: FromSqlValue> FromSqlValue for Option<T> {
    fn from_sql_value(value: &SqlValue) -> Option<Self> {
        match value {
            SqlValue::Null => Some(None),
            value => T::from_sql_value(value).map(Some),
        }
    }
}

/// Integers that are too large for a `BIGINT` saturate.
macro_rules! integer_values {
    ($($integer:ty),*) => {$(
        impl ToSqlValue for $integer {
            fn to_sql_value(&self) -> SqlValue {
                SqlValue::Integer(saturate(*self))
            }
        }

        impl FromSqlValue for $integer {
            fn from_sql_value(value: &SqlValue) -> Option<Self> {
                narrow(value)
            }
        }
    )*};
}
integer_values!(i32, i64, u8, u16, u32, u64, usize);

fn saturate(number: impl TryInto<i64>) -> i64 {
    number.try_into().unwrap_or(i64::MAX)
}

fn narrow<T: TryFrom<i64>>(value: &SqlValue) -> Option<T> {
    match value {
        SqlValue::Integer(number) => T::try_from(*number).ok(),
        _ => None,
    }
}

impl ToSqlValue for bool {
    fn to_sql_value(&self) -> SqlValue {
        SqlValue::Integer(i64::from(*self))
    }
}

impl FromSqlValue for bool {
    fn from_sql_value(value: &SqlValue) -> Option<Self> {
        i64::from_sql_value(value).map(|number| number != 0)
    }
}

/// PostgreSQL cannot store NUL in text, so both engines store the replacement character instead.
impl ToSqlValue for str {
    fn to_sql_value(&self) -> SqlValue {
        SqlValue::Text(self.replace('\0', "\u{fffd}"))
    }
}

impl ToSqlValue for String {
    fn to_sql_value(&self) -> SqlValue {
        self.as_str().to_sql_value()
    }
}

impl FromSqlValue for String {
    fn from_sql_value(value: &SqlValue) -> Option<Self> {
        match value {
            SqlValue::Text(text) => Some(text.clone()),
            _ => None,
        }
    }
}

impl ToSqlValue for BusinessDay {
    fn to_sql_value(&self) -> SqlValue {
        SqlValue::Text(self.to_string())
    }
}

impl FromSqlValue for BusinessDay {
    fn from_sql_value(value: &SqlValue) -> Option<Self> {
        String::from_sql_value(value)?.parse().ok()
    }
}

impl ToSqlValue for [u8] {
    fn to_sql_value(&self) -> SqlValue {
        SqlValue::Bytes(self.to_vec())
    }
}

impl ToSqlValue for Vec<u8> {
    fn to_sql_value(&self) -> SqlValue {
        SqlValue::Bytes(self.clone())
    }
}

impl FromSqlValue for Vec<u8> {
    fn from_sql_value(value: &SqlValue) -> Option<Self> {
        value.as_bytes().map(<[u8]>::to_vec)
    }
}

impl<const N: usize> ToSqlValue for [u8; N] {
    fn to_sql_value(&self) -> SqlValue {
        SqlValue::Bytes(self.to_vec())
    }
}

impl<const N: usize> FromSqlValue for [u8; N] {
    fn from_sql_value(value: &SqlValue) -> Option<Self> {
        value.as_bytes()?.try_into().ok()
    }
}

macro_rules! id_values {
    ($($id:ident),*) => {$(
        impl ToSqlValue for $id {
            fn to_sql_value(&self) -> SqlValue {
                self.0.to_sql_value()
            }
        }

        impl FromSqlValue for $id {
            fn from_sql_value(value: &SqlValue) -> Option<Self> {
                FromSqlValue::from_sql_value(value).map($id)
            }
        }
    )*};
}
id_values!(StoreId, LaneId, EntryHash);
