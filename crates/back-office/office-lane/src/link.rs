//! The [link](api::link) between the back office's process and its lane. Queries and views are JSON, as they are
//! for the window. Rows and journal entries are binary, so they and the link's own messages are CBOR.
//!
//! The lane serves each connection on a thread of its own, one small page at a time, so the
//! low-priority process sets the pace and never occupies a thread that a scan needs.

use std::cell::RefCell;
use std::io::{self, BufReader, Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::sync::Arc;
use std::time::Duration;

use api::Query;
use api::link::{HEADER_BYTES, LinkKey, frame, payload_length};
use lane::AccessCall;
use lane::BrowserForm;
use lane::{Lane, Origin};
use ledger::{LaneId, Row, Seq, Table, TableError, Tables};
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::runtime::Handle;
use tokio::sync::Semaphore;

const PAGE_ROWS: usize = 256;
/// The journal has one reader, which the register shares, so this is kept small.
const PAGE_ENTRIES: usize = 100;
const PAGE_BYTES: usize = 1 << 20;
/// The maximum number of threads. A connection gets one only after it has sent the secret.
const THREADS_MAX: usize = 64;
const IDLE_CONNECTIONS_MAX: usize = 4;
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
/// An open snapshot holds back the lane's checkpoints, so it is closed when it has not been used for this long.
const SNAPSHOT_TIMEOUT: Duration = Duration::from_secs(30);
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(300);

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) enum StateKind {
    Committed,
    Tentative,
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Message {
    /// Opens a snapshot, after which the connection carries [`TableRead`]s. It has no response.
    Snapshot(StateKind),
    /// Asks for the lane's view, as JSON.
    View,
    /// Asks for the heads of the journals that the lane holds.
    Heads,
    Entries {
        lane: LaneId,
        from: Seq,
        limit: usize,
    },
    /// Asks for the vitals of the lanes that respond.
    Vitals { token: String },
    /// Asks for the flight recordings, as JSON.
    Recordings { token: String, period_ms: u64 },
    /// Opens, checks or ends a session.
    Access(AccessCall),
    /// Announces a [`Query`] in the next frame.
    Query(BrowserForm),
}

#[derive(Serialize, Deserialize)]
enum TableRead {
    Get(u8, ByteBuf),
    Scan(u8, ByteBuf, usize),
    /// Closes the snapshot. It has no response.
    End,
}

fn failed(error: impl ToString) -> String {
    error.to_string()
}

struct Connection(BufReader<TcpStream>);

impl Connection {
    fn write(&mut self, payload: &[u8]) -> io::Result<()> {
        self.0.get_mut().write_all(&frame(payload)?)
    }

    fn read(&mut self) -> io::Result<Vec<u8>> {
        let mut header = [0; HEADER_BYTES];
        self.0.read_exact(&mut header)?;
        let mut payload = vec![0; payload_length(header)?];
        self.0.read_exact(&mut payload)?;
        Ok(payload)
    }

    fn send(&mut self, message: &impl Serialize) -> io::Result<()> {
        self.write(&cbor4ii::serde::to_vec(Vec::new(), message).map_err(io::Error::other)?)
    }

    fn receive<T: DeserializeOwned>(&mut self) -> io::Result<T> {
        cbor4ii::serde::from_slice(&self.read()?).map_err(io::Error::other)
    }

    fn ask<T: DeserializeOwned>(&mut self, message: &impl Serialize) -> io::Result<T> {
        self.send(message)?;
        self.receive::<Result<T, String>>()?
            .map_err(io::Error::other)
    }
}

/// Serves the back office's connections in the lane's process, until the future is dropped.
pub async fn serve_link(lane: Lane, listener: tokio::net::TcpListener, key: LinkKey) {
    let threads = Arc::new(Semaphore::new(THREADS_MAX));
    let serve = move |mut stream: tokio::net::TcpStream, slot: acceptor::Slot| {
        let lane = lane.clone();
        let threads = threads.clone();
        async move {
            let secret = tokio::time::timeout(HANDSHAKE_TIMEOUT, stream.read_u128()).await??;
            if secret != u128::from_be_bytes(key.client_secret) {
                return Ok(());
            }
            slot.authenticate("office");

            let permit = threads.acquire_owned().await.map_err(io::Error::other)?;
            stream.write_all(&key.lane_secret).await?;
            let stream = stream.into_std()?;
            let runtime = Handle::current();
            stream.set_nonblocking(false)?;
            stream.set_nodelay(true)?;
            stream.set_write_timeout(Some(SNAPSHOT_TIMEOUT))?;

            let thread = std::thread::Builder::new().name("office".to_owned());
            let serve = move || {
                let _permit = permit;
                // A request that triggers a bug loses its connection, and does not restart the lane.
                ledger::contain_panic(|| {
                    respond(&lane, Connection(BufReader::new(stream)), &runtime)
                })
            };
            thread.spawn(serve).map(drop)
        }
    };
    acceptor::serve(listener, serve).await;
}

fn respond(lane: &Lane, mut office: Connection, runtime: &Handle) -> io::Result<()> {
    loop {
        match office.receive()? {
            Message::Snapshot(kind) => {
                let serve = |tables: &dyn Tables| Ok(serve_snapshot(tables, &mut office));
                let served = match kind {
                    StateKind::Committed => lane.store.read_committed(serve),
                    StateKind::Tentative => lane.store.read_tentative(serve),
                };
                served.map_err(io::Error::other)?
            }
            Message::View => {
                let view = lane.store.view().borrow().clone();
                office.write(&serde_json::to_vec(&*view)?)
            }
            Message::Heads => office.send(&Ok::<_, String>(lane.store.journal().heads())),
            Message::Entries {
                lane: of,
                from,
                limit,
            } => {
                // Entries from the head onward are not durable yet.
                let durable = lane.store.journal().head(of).next_seq.saturating_sub(from);
                let entries = match usize::try_from(durable).unwrap_or(limit).min(limit) {
                    0 => Ok(Vec::new()),
                    limit => {
                        lane.store
                            .journal()
                            .read(of, from, limit.min(PAGE_ENTRIES), PAGE_BYTES)
                    }
                };
                office.send(&entries.map_err(failed))
            }
            Message::Vitals { token } => {
                let vitals = lane
                    .access
                    .require_session(token, office::Permit::View)
                    .map_err(|problem| problem.message().to_owned())
                    .and_then(|()| runtime.block_on(lane.monitoring.vitals()).map_err(failed));
                office.send(&vitals)
            }
            Message::Recordings { token, period_ms } => {
                let allowed = lane
                    .access
                    .require_session(token, office::Permit::Reports)
                    .ok();
                let bundle =
                    allowed.map(|()| runtime.block_on(lane.monitoring.flight_bundle(period_ms)));
                office.write(&serde_json::to_vec(&bundle)?)
            }
            Message::Access(call) => {
                let reply = runtime.block_on(lane.access.office_access(call));
                office.send(&reply.map_err(|problem| problem.message().to_owned()))
            }
            Message::Query(form) => {
                let query = serde_json::from_slice(&office.read()?)?;
                let reply = runtime.block_on(lane.answer(Origin::Browser(form), query));
                office.write(&serde_json::to_vec(&reply)?)
            }
        }?;
    }
}

fn serve_snapshot(tables: &dyn Tables, office: &mut Connection) -> io::Result<()> {
    let table = |number| {
        let found = Table::ALL.into_iter().find(|table| *table as u8 == number);
        found.ok_or(io::ErrorKind::InvalidData)
    };
    office
        .0
        .get_ref()
        .set_read_timeout(Some(SNAPSHOT_TIMEOUT))?;
    loop {
        match office.receive()? {
            TableRead::Get(number, key) => {
                let value = tables.get(table(number)?, &key).map_err(failed);
                office.send(&value.map(|value| value.map(ByteBuf::from)))?;
            }
            TableRead::Scan(number, from, limit) => {
                let rows = tables.scan(table(number)?, &from, limit.min(PAGE_ROWS));
                let wrap = |(key, value): Row| (ByteBuf::from(key), ByteBuf::from(value));
                let rows = rows.map(|rows| Vec::from_iter(rows.into_iter().map(wrap)));
                office.send(&rows.map_err(failed))?;
            }
            TableRead::End => return office.0.get_ref().set_read_timeout(None),
        }
    }
}

/// The back office's side of the link. A connection is reused only after a successful exchange.
pub(crate) struct Link {
    key: LinkKey,
    idle: Mutex<Vec<Connection>>,
}

impl Link {
    pub fn new(key: LinkKey) -> Link {
        Link {
            key,
            idle: Mutex::default(),
        }
    }

    fn take(&self) -> io::Result<Connection> {
        if let Some(connection) = self.idle.lock().pop() {
            return Ok(connection);
        }
        let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, self.key.port))?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(RESPONSE_TIMEOUT))?;
        stream.write_all(&self.key.client_secret)?;
        let mut secret = [0; 16];
        stream.read_exact(&mut secret)?;
        if secret != self.key.lane_secret {
            return Err(io::ErrorKind::PermissionDenied.into());
        }
        Ok(Connection(BufReader::new(stream)))
    }

    fn put_back(&self, connection: Connection) {
        let mut idle = self.idle.lock();
        if idle.len() < IDLE_CONNECTIONS_MAX {
            idle.push(connection);
        }
    }

    pub fn ask<T: DeserializeOwned>(&self, message: &Message) -> io::Result<T> {
        let mut connection = self.take()?;
        let response = connection.ask(message)?;
        self.put_back(connection);
        Ok(response)
    }

    /// Sends a message whose response is JSON, with the query that it announces.
    pub fn ask_json<T: DeserializeOwned>(
        &self,
        message: &Message,
        query: Option<&Query>,
    ) -> io::Result<T> {
        let mut connection = self.take()?;
        connection.send(message)?;
        if let Some(query) = query {
            connection.write(&serde_json::to_vec(query)?)?;
        }

        let response = serde_json::from_slice(&connection.read()?)?;
        self.put_back(connection);
        Ok(response)
    }

    pub fn snapshot(&self, kind: StateKind) -> io::Result<RemoteTables<'_>> {
        let mut connection = self.take()?;
        connection.send(&Message::Snapshot(kind))?;
        Ok(RemoteTables {
            link: self,
            connection: RefCell::new(Some(connection)),
        })
    }
}

/// A snapshot of the lane's tables.
pub(crate) struct RemoteTables<'a> {
    link: &'a Link,
    /// This is `None` after a failure.
    connection: RefCell<Option<Connection>>,
}

impl RemoteTables<'_> {
    fn ask<T: DeserializeOwned>(&self, read: &TableRead) -> Result<T, TableError> {
        let error = |reason| TableError {
            action: "read",
            reason,
        };
        let mut connection = self
            .connection
            .take()
            .ok_or_else(|| error("an earlier read failed".to_owned()))?;
        let response = connection.ask(read).map_err(failed).map_err(error)?;
        self.connection.replace(Some(connection));
        Ok(response)
    }
}

impl Drop for RemoteTables<'_> {
    fn drop(&mut self) {
        if let Some(mut connection) = self.connection.take()
            && connection.send(&TableRead::End).is_ok()
        {
            self.link.put_back(connection);
        }
    }
}

impl Tables for RemoteTables<'_> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, TableError> {
        let value: Option<ByteBuf> = self.ask(&TableRead::Get(table as u8, ByteBuf::from(key)))?;
        Ok(value.map(ByteBuf::into_vec))
    }

    fn scan(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Row>, TableError> {
        let mut rows: Vec<Row> = Vec::new();
        while rows.len() < limit {
            let from = rows
                .last()
                .map_or(from.to_vec(), |(key, _)| [key.as_slice(), &[0]].concat());
            let read = TableRead::Scan(table as u8, ByteBuf::from(from), limit - rows.len());
            let page: Vec<(ByteBuf, ByteBuf)> = self.ask(&read)?;
            let is_last = page.len() < PAGE_ROWS;
            rows.extend(
                page.into_iter()
                    .map(|(key, value)| (key.into_vec(), value.into_vec())),
            );
            if is_last {
                break;
            }
        }
        Ok(rows)
    }
}
