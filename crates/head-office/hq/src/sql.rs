//! The SQL interface that both database engines implement.
//!
//! One SQL text serves SQLite and PostgreSQL. Parameters are written `$1`, `$2` and so on, and the only column
//! types are `BIGINT`, `TEXT` and `BYTEA`. All calls block, so they run on the database workers.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;

use ledger::StoreId;
pub(crate) use reports::sql_row;
use reports::value::Columns;
pub use reports::value::{Cbor, FromSqlRow, FromSqlValue, SqlValue, ToSqlValue};
pub use reports::{DISTINCT_KEYS, params};
use serde::de::DeserializeOwned;

use crate::{HqError, Result};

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
    fn transact(&self, mode: TxMode, body: &mut dyn FnMut() -> Result<()>) -> Result<()>;

    /// Runs statements that are separated by semicolons and have no parameters.
    fn execute_script(&self, sql: &str) -> Result<()>;

    /// Runs a statement once for each list of parameters, in order and in one round trip. Returns the total
    /// number of rows changed. An engine may combine the executions. See [`DISTINCT_KEYS`].
    fn execute_each(&self, sql: &str, params: &[Params]) -> Result<u64>;

    /// Runs a query once for each list of parameters, in order and in one round trip. Returns all rows.
    fn query_each(&self, sql: &str, params: &[Params]) -> Result<Vec<SqlRow>>;

    /// Removes overwritten data from the engine's log, if the engine allows that. No transaction may be open.
    fn empty_log(&self) -> Result<()> {
        Ok(())
    }

    /// Inserts rows in bulk. Fails if a key already exists.
    fn insert_rows(&self, table: &str, columns: &[&str], rows: &[Params]) -> Result<()>;
}

/// A row of a query's result.
pub type SqlRow = Vec<SqlValue>;

/// The parameters of one execution of a statement.
pub type Params = Vec<SqlValue>;

/// The lists of parameters for each statement that has yet to run.
type Deferred = BTreeMap<&'static str, Vec<Params>>;

/// An open transaction.
pub struct Tx<'a> {
    connection: &'a dyn SqlConnection,
    needs_rollback: Cell<bool>,
    /// `None` outside [`Tx::deferring`].
    deferred: RefCell<Option<Deferred>>,
}

impl<'a> Tx<'a> {
    /// Wraps a connection on which a transaction is open.
    pub fn new(connection: &'a dyn SqlConnection) -> Tx<'a> {
        Tx {
            connection,
            needs_rollback: Cell::new(false),
            deferred: RefCell::default(),
        }
    }

    /// Returns the connection, for statements that are built at run time.
    pub fn connection(&self) -> &'a dyn SqlConnection {
        debug_assert!(
            self.deferred
                .borrow()
                .as_ref()
                .is_none_or(Deferred::is_empty),
            "no statement overtakes a deferred one"
        );
        self.needs_rollback.set(true);
        self.connection
    }

    /// Returns whether any statement has written or failed.
    pub(crate) fn needs_rollback(&self) -> bool {
        self.needs_rollback.get()
    }

    /// Runs a statement and returns the number of rows changed.
    pub fn execute(&self, sql: &'static str, params: Params) -> Result<u64> {
        self.execute_each(sql, [params])
    }

    /// Runs a statement once for each list of parameters, in one round trip.
    pub fn execute_each(
        &self,
        sql: &'static str,
        params: impl IntoIterator<Item = Params>,
    ) -> Result<u64> {
        let params = Vec::from_iter(params);
        if params.is_empty() {
            return Ok(0);
        }
        self.run_deferred()?;
        self.connection().execute_each(sql, &params)
    }

    /// Like [`Tx::execute`], without the row count.
    pub fn run(&self, sql: &'static str, params: Params) -> Result<()> {
        self.run_each(sql, [params])
    }

    pub fn run_each(
        &self,
        sql: &'static str,
        params: impl IntoIterator<Item = Params>,
    ) -> Result<()> {
        self.execute_each(sql, params).map(drop)
    }

    /// Runs `body`, and lets its calls to [`Tx::defer`] share round trips.
    pub(crate) fn deferring(&self, body: impl FnOnce() -> Result<()>) -> Result<()> {
        self.needs_rollback.set(true);
        self.deferred.replace(Some(Deferred::new()));
        let outcome = body().and_then(|()| self.run_deferred());
        self.deferred.take();
        outcome
    }

    /// Like [`Tx::execute_each`], but may wait for the next statement that is not deferred. Different deferred
    /// statements run in any order, so each must have a table to itself.
    pub(crate) fn defer(
        &self,
        sql: &'static str,
        params: impl IntoIterator<Item = Params>,
    ) -> Result<()> {
        let params = Vec::from_iter(params);
        if !params.is_empty()
            && let Some(deferred) = self.deferred.borrow_mut().as_mut()
        {
            deferred.entry(sql).or_default().extend(params);
            return Ok(());
        }
        self.run_each(sql, params)
    }

    fn run_deferred(&self) -> Result<()> {
        let deferred = self.deferred.borrow_mut().as_mut().map(std::mem::take);
        for (sql, params) in deferred.into_iter().flatten() {
            self.connection.execute_each(sql, &params)?;
        }
        Ok(())
    }

    /// Returns all rows, each as a single column, a tuple of columns or a struct.
    pub fn fetch<T: FromSqlRow>(&self, sql: &'static str, params: Params) -> Result<Vec<T>> {
        self.fetch_each(sql, [params])
    }

    /// Runs a query once for each list of parameters, in one round trip, and returns all rows.
    pub fn fetch_each<T: FromSqlRow>(
        &self,
        sql: &'static str,
        params: impl IntoIterator<Item = Params>,
    ) -> Result<Vec<T>> {
        let rows = self.rows(sql, &Vec::from_iter(params))?;
        rows.into_iter().map(read_row).collect()
    }

    /// Like [`Tx::fetch`], for a statement that is built at run time.
    pub fn fetch_built<T: FromSqlRow>(&self, sql: &str, params: &[SqlValue]) -> Result<Vec<T>> {
        let rows = self.connection().query_each(sql, &[params.to_vec()])?;
        rows.into_iter().map(read_row).collect()
    }

    /// Returns the first row, if there is one.
    pub fn fetch_opt<T: FromSqlRow>(&self, sql: &'static str, params: Params) -> Result<Option<T>> {
        let rows = self.rows(sql, &[params])?;
        rows.into_iter().next().map(read_row).transpose()
    }

    /// Returns the first row. Fails if there is none.
    pub fn fetch_one<T: FromSqlRow>(&self, sql: &'static str, params: Params) -> Result<T> {
        self.fetch_opt(sql, params)?
            .ok_or_else(|| HqError::Database(format!("no row was found by {sql}")))
    }

    /// Like [`Tx::fetch`], and converts each row.
    pub fn query<R: FromSqlRow, T>(
        &self,
        sql: &'static str,
        params: Params,
        convert: impl FnMut(R) -> T,
    ) -> Result<Vec<T>> {
        Ok(self.fetch(sql, params)?.into_iter().map(convert).collect())
    }

    /// Decodes the CBOR in the first column of each row.
    pub fn decode<T: DeserializeOwned>(&self, sql: &'static str, params: Params) -> Result<Vec<T>> {
        self.decode_each(sql, [params])
    }

    pub fn decode_each<T: DeserializeOwned>(
        &self,
        sql: &'static str,
        params: impl IntoIterator<Item = Params>,
    ) -> Result<Vec<T>> {
        let rows = self.fetch_each(sql, params)?;
        Ok(rows.into_iter().map(Cbor::into_inner).collect())
    }

    pub fn decode_opt<T: DeserializeOwned>(
        &self,
        sql: &'static str,
        params: Params,
    ) -> Result<Option<T>> {
        Ok(self.fetch_opt(sql, params)?.map(Cbor::into_inner))
    }

    pub fn exists(&self, sql: &'static str, params: Params) -> Result<bool> {
        Ok(!self.rows(sql, &[params])?.is_empty())
    }

    fn rows(&self, sql: &str, params: &[Params]) -> Result<Vec<SqlRow>> {
        if params.is_empty() {
            return Ok(Vec::new());
        }
        self.run_deferred()?;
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
        rows: Vec<Params>,
    ) -> Result<()> {
        if rows.is_empty() {
            return Ok(());
        }
        self.run_deferred()?;
        self.connection().insert_rows(table, columns, &rows)
    }

    /// Locks a store's row until the transaction ends. Fails with [`HqError::UnknownStore`] if the store has
    /// never enrolled.
    pub fn lock_store(&self, store: StoreId) -> Result<()> {
        let lock = "SELECT enrolled_ms FROM store WHERE store = $1 FOR UPDATE";
        self.exists(lock, params![store])?
            .then_some(())
            .ok_or(HqError::UnknownStore(store))
    }
}

fn read_row<T: FromSqlRow>(row: SqlRow) -> Result<T> {
    T::read(&mut Columns::new(row)).map_err(|error| HqError::Database(error.0))
}
