//! A blocking connection that reconnects between transactions.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::error::Error as _;
use std::pin::pin;
use std::time::{Duration, Instant};

use futures::future::try_join_all;
use futures::{SinkExt, TryStreamExt};
use hq::sql::{Params, SqlConnection, SqlRow, TxMode};
use hq::{HqError, Result};
use tokio::runtime::{Builder, Runtime};
use tokio_postgres::error::{Severity, SqlState};
use tokio_postgres::types::{FromSql, Type};
use tokio_postgres::{Client, Error, Statement};

use crate::PostgresAddress;
use crate::bulk::{self, Server};
use crate::values::{Argument, Column, copy_data};

/// The time allowed for connecting, and for starting a transaction on a connection that has been idle.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// The time allowed for a response. It exceeds `statement_timeout`, so it expires only if the server is gone.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(40);
/// The time allowed for a migration, which may have to index a large table.
const SCRIPT_TIMEOUT: Duration = Duration::from_hours(24);
/// The number of SQL texts whose prepared statements are cached.
const CACHED_STATEMENTS_MAX: usize = 1_024;

/// The idle timeout releases the locks of a process that has frozen or lost its network. Commits must be
/// durable, because stores are told that their entries are safe.
const SESSION_SETTINGS: &str = "
    SET statement_timeout = '30s';
    SET idle_in_transaction_session_timeout = '20s';
    SET client_min_messages = error;
    SELECT set_config('synchronous_commit', 'on', false)
    WHERE current_setting('synchronous_commit') = 'off'";

/// One connection to PostgreSQL. Its methods block, so they must not run on an async runtime.
pub struct PostgresConnection {
    address: PostgresAddress,
    session: RefCell<Option<Session>>,
    /// The first failure in the open transaction. PostgreSQL would turn its `COMMIT` into a silent rollback.
    failure: RefCell<Option<HqError>>,
    /// After a slow attempt to connect, transactions fail at once until this time, so that queues drain.
    reconnect_at: Cell<Instant>,
}

/// A live connection. Dropping it closes the socket.
struct Session {
    client: Client,
    server: Server,
    /// Each SQL text is prepared once for each combination of parameter types.
    statements: HashMap<String, Vec<(Vec<Type>, Statement)>>,
    /// Drives the connection during a call. It is `None` only while the session is being dropped.
    runtime: Option<Runtime>,
}

impl Drop for Session {
    fn drop(&mut self) {
        // Unlike a plain drop, this is allowed on any thread.
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

impl Session {
    fn open(address: &PostgresAddress) -> Result<Session, String> {
        let runtime = Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(|error| error.to_string())?;
        let connect = Box::pin(async {
            let client = address.connect().await?;
            client.batch_execute(SESSION_SETTINGS).await?;

            let select = "SELECT FROM pg_extension WHERE extname = 'citus'";
            let server = match client.query_opt(select, &[]).await? {
                Some(_) => Server::Citus,
                None => Server::Postgres,
            };
            Ok((client, server))
        });
        match run_within(&runtime, CONNECT_TIMEOUT, connect) {
            Ok((client, server)) => Ok(Session {
                client,
                server,
                statements: HashMap::new(),
                runtime: Some(runtime),
            }),
            Err(failure) => {
                // A name lookup may still be running.
                runtime.shutdown_background();
                Err(failure.reason)
            }
        }
    }
}

/// A failed call to the server.
struct Failure {
    reason: String,
    code: Option<SqlState>,
    is_connection_lost: bool,
}

impl From<Error> for Failure {
    fn from(error: Error) -> Failure {
        let (reason, is_connection_lost) = match (error.as_db_error(), error.source()) {
            // The error's detail is left out, because it quotes the values of rows.
            (Some(error), _) => (
                error.message().to_owned(),
                error.parsed_severity() != Some(Severity::Error)
                    // After a failover, the server may have become a standby.
                    || *error.code() == SqlState::READ_ONLY_SQL_TRANSACTION,
            ),
            (None, Some(cause)) => (format!("{error}: {cause}"), cause.is::<std::io::Error>()),
            (None, None) => (error.to_string(), error.is_closed()),
        };
        Failure {
            reason,
            code: error.code().cloned(),
            is_connection_lost,
        }
    }
}

impl Failure {
    fn into_error(self, is_script: bool) -> HqError {
        let reason = self.reason;
        match self.code.as_ref().map_or("", SqlState::code) {
            _ if self.is_connection_lost => {
                tracing::warn!("lost the connection to PostgreSQL: {reason}");
                unreachable_database()
            }
            // A serialization failure or a deadlock.
            "40001" | "40P01" => HqError::Contended(reason),
            // Another process has created the same table at the same time.
            "23505" | "42P07" | "42710" if is_script => HqError::Contended(reason),
            // A timeout, a full disk or a lack of memory.
            code if code.starts_with("57") || code.starts_with("53") => HqError::Unavailable(
                format!("the database is overloaded ({reason}): try again in a moment"),
            ),
            _ => HqError::Database(reason),
        }
    }
}

fn unreachable_database() -> HqError {
    HqError::Unavailable("head office cannot reach its database: try again in a moment".to_owned())
}

fn run_within<T>(
    runtime: &Runtime,
    timeout: Duration,
    call: impl Future<Output = Result<T, Error>>,
) -> Result<T, Failure> {
    match runtime.block_on(async { tokio::time::timeout(timeout, call).await }) {
        Ok(result) => Ok(result?),
        Err(_) => Err(Failure {
            reason: format!("no response within {} seconds", timeout.as_secs()),
            code: None,
            is_connection_lost: true,
        }),
    }
}

impl PostgresConnection {
    pub fn open(address: &PostgresAddress) -> Result<PostgresConnection> {
        let session = Session::open(address).map_err(|reason| {
            HqError::Unavailable(format!(
                "cannot connect to PostgreSQL ({reason}): check the database URL, and that the \
                 server is running"
            ))
        })?;
        Ok(PostgresConnection {
            address: address.clone(),
            session: RefCell::new(Some(session)),
            failure: RefCell::new(None),
            reconnect_at: Cell::new(Instant::now()),
        })
    }

    /// Runs one exchange with the server. Closes the session if the connection is no longer usable.
    fn call<T>(
        &self,
        timeout: Duration,
        call: impl AsyncFnOnce(&Client) -> Result<T, Error>,
    ) -> Result<T> {
        let mut session = self.session.borrow_mut();
        let Some(Session {
            client,
            runtime: Some(runtime),
            ..
        }) = session.as_ref()
        else {
            return Err(unreachable_database());
        };
        run_within(runtime, timeout, call(client)).map_err(|failure| {
            if failure.is_connection_lost {
                *session = None;
            }
            let error = failure.into_error(timeout == SCRIPT_TIMEOUT);
            self.failure.borrow_mut().get_or_insert(error).clone()
        })
    }

    fn run(&self, timeout: Duration, sql: &str) -> Result<()> {
        self.call(timeout, async |client| client.batch_execute(sql).await)
    }

    /// Starts a transaction, on a new connection if the old one turns out to be broken.
    fn begin(&self, mode: TxMode) -> Result<()> {
        let begin = match mode {
            TxMode::Read => "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY",
            TxMode::Write => "BEGIN ISOLATION LEVEL READ COMMITTED",
        };
        self.failure.take();
        if self.run(CONNECT_TIMEOUT, begin).is_ok() {
            return Ok(());
        }
        self.failure.take();
        self.session.take();
        let started = Instant::now();
        if started < self.reconnect_at.get() {
            return Err(unreachable_database());
        }
        let session = Session::open(&self.address).map_err(|reason| {
            tracing::warn!("cannot reconnect to PostgreSQL: {reason}");
            self.reconnect_at.set(Instant::now() + started.elapsed());
            unreachable_database()
        })?;
        self.session.replace(Some(session));
        self.run(CONNECT_TIMEOUT, begin)
    }

    /// Prepares to run `sql` for each list of parameters. Returns the executions in order.
    fn plan<'a>(
        &self,
        sql: &str,
        params: &'a [Params],
    ) -> Result<Vec<(Statement, Vec<Argument<'a>>)>> {
        let server = self.session.borrow().as_ref().map(|session| session.server);

        let mut planned = Vec::new();
        for executions in bulk::plan(server.ok_or_else(unreachable_database)?, sql, params) {
            let statement = self.prepare(&executions.sql, executions.types)?;
            let arguments = executions.arguments.into_iter();
            planned.extend(arguments.map(|list| (statement.clone(), list)));
        }
        Ok(planned)
    }

    fn prepare(&self, sql: &str, types: Vec<Type>) -> Result<Statement> {
        if let Some(session) = self.session.borrow().as_ref()
            && let Some(variants) = session.statements.get(sql)
            && let Some((_, statement)) = variants.iter().find(|(known, _)| *known == types)
        {
            return Ok(statement.clone());
        }
        let prepare = async |client: &Client| client.prepare_typed(sql, &types).await;
        let statement = self.call(RESPONSE_TIMEOUT, prepare)?;
        let mut kinds = statement.columns().iter().map(|column| column.type_());
        if let Some(kind) = kinds.find(|kind| !Column::accepts(kind)) {
            return Err(HqError::Database(format!(
                "a column of type {kind} needs a CAST in {sql}"
            )));
        }
        if let Some(session) = self.session.borrow_mut().as_mut() {
            if session.statements.len() >= CACHED_STATEMENTS_MAX {
                session.statements.clear();
            }
            let variants = session.statements.entry(sql.to_owned()).or_default();
            variants.push((types, statement.clone()));
        }
        Ok(statement)
    }
}

impl SqlConnection for PostgresConnection {
    fn transact(&self, mode: TxMode, body: &mut dyn FnMut() -> Result<()>) -> Result<()> {
        self.begin(mode)?;
        let outcome = body().and_then(|()| self.failure.take().map_or(Ok(()), Err));
        if outcome.is_ok() {
            return self.run(RESPONSE_TIMEOUT, "COMMIT");
        }
        if self.run(RESPONSE_TIMEOUT, "ROLLBACK").is_err() {
            self.session.take();
        }
        outcome
    }

    fn execute_script(&self, sql: &str) -> Result<()> {
        // Text columns sort by bytes, as in SQLite, whatever the database's locale is.
        let sql = sql
            .replace(" TEXT", " TEXT COLLATE \"C\"")
            .replace(" AS TEXT COLLATE \"C\"", " AS TEXT");
        self.run(
            SCRIPT_TIMEOUT,
            &format!("SET LOCAL statement_timeout = 0; {sql}"),
        )
    }

    fn execute_each(&self, sql: &str, params: &[Params]) -> Result<u64> {
        let planned = self.plan(sql, params)?;
        self.call(RESPONSE_TIMEOUT, async |client| {
            // Each request is sent when its future is first polled, which pipelines them in order.
            let requests = planned.iter().map(|(statement, list)| {
                client.execute_raw(statement, list.iter().map(Argument::as_sql))
            });
            Ok(try_join_all(requests).await?.into_iter().sum())
        })
    }

    fn query_each(&self, sql: &str, params: &[Params]) -> Result<Vec<SqlRow>> {
        let planned = self.plan(sql, params)?;
        self.call(RESPONSE_TIMEOUT, async |client| {
            let requests = planned.iter().map(|(statement, list)| async move {
                let rows = client.query_raw(statement, list.iter().map(Argument::as_sql));
                rows.await?.try_collect::<Vec<_>>().await
            });
            let rows = try_join_all(requests).await?.into_iter().flatten();
            rows.map(|row| {
                let values = (0..row.len()).map(|index| Ok(row.try_get::<_, Column>(index)?.0));
                values.collect::<Result<SqlRow, Error>>()
            })
            .collect()
        })
    }

    fn insert_rows(&self, table: &str, columns: &[&str], rows: &[Params]) -> Result<()> {
        let columns = columns.join(", ");
        let copy = format!("COPY {table} ({columns}) FROM STDIN (FORMAT binary)");
        let statement = self.prepare(&copy, Vec::new())?;
        self.call(RESPONSE_TIMEOUT, async |client| {
            let mut sink = pin!(client.copy_in(&statement).await?);
            sink.send(copy_data(rows)).await?;
            sink.finish().await.map(drop)
        })
    }
}
